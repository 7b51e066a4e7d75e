//! What a table cannot show, and whether that could change its rows.

use super::{ListArgs, ListRequest, is_named, select_rows};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::Code;
use crate::base::text::{join_and, join_with_noun};
use crate::cli::context::Context;
use crate::diagnosis::rule_runner::{AuditOptions, audit, skipped_rules};
use crate::history::ObjectName;
use crate::image::State;
use crate::log::{Log, ServerProperties};
use crate::model::access::Principal;
use crate::model::effective_configs::{EffectiveConfigs, MAIN_TOPIC_KEYS};
use crate::model::{DerivedState, Doubt, Id, Kind, Replica, Selector};
use crate::query::table::{Filter, RowIndex, Table};
use crate::render::formats::caveats::Caveats;
use crate::render::formats::rows::RowFormat;
use crate::render::stopped_cluster_note;
use std::collections::BTreeSet;
use std::sync::Arc;

const INEXACT_TIME_NOTE: &str = "some times are only known to be before a snapshot. They were \
    compared as the time of that snapshot, but may be much earlier";
const FIRST_RECORD_NOTE: &str = "a time that reads \"set by\" counts as null, because that record may \
    repeat an older value. To include such rows, also test for null";
const UNCOMPARED_KEYS_NOTE: &str = "not compared: secrets, unknown keys, and per-node keys \
    such as listeners, racks, paths, key stores and bootstrap servers";

/// The unknowns that could change the table. `rows` were selected with the filters of `request`.
pub(super) fn find_doubts(
    table: &Table<'_>,
    rows: &[RowIndex],
    name: &ObjectName,
    request: &ListRequest,
    of_state: Caveats<'_>,
) -> Vec<Caveat> {
    let mut doubts = Vec::new();
    if !of_state.gaps.is_empty() {
        let summary = "these files do not cover this time, so this is the last known state";
        doubts.push(Caveat::doubt(CaveatCode::MissingRecords, summary));
    }

    if let Some(doubt) = doubt_about_past(table, rows, name, request) {
        doubts.push(doubt.into());
    } else if has_undecided_row(table, &name.selector, &request.filters) {
        let summary = "--where depends on unknown values, so rows may be missing or wrongly listed";
        doubts.push(Caveat::doubt(CaveatCode::UndecidedCondition, summary));
    } else if may_lack_row(table, &name.selector, &request.filters) {
        let summary = "--where could match rows that only a missing server.properties would show";
        doubts.push(Caveat::doubt(CaveatCode::UndecidedCondition, summary));
    }
    doubts
}

fn may_lack_row(table: &Table<'_>, selector: &Selector, filters: &[Filter]) -> bool {
    if filters.is_empty() || !Filter::may_match_unlisted_row(filters, table) {
        return false;
    }

    // A user has one row, and a key has one for each broker.
    let brokers = table.derived().broker_configs().broker_ids();
    let rows_per_name = if table.kind == Kind::User { 1 } else { brokers.count() };
    !selector.names_specific_objects() || select_rows(table, selector, &[]).len() < rows_per_name
}

fn has_undecided_row(table: &Table<'_>, selector: &Selector, filters: &[Filter]) -> bool {
    let has_any = table.undecided_row_count() > 0;
    if !has_any || matches!(selector, Selector::Kind(_)) {
        return has_any;
    }

    let mut cursor = table.cursor();
    table.rows().any(|row| {
        cursor.seek(row).is_some_and(|object| {
            is_named(object, selector) && Filter::decide_all(filters, table, object).is_none()
        })
    })
}

/// Whether a row could match if the files that the remarks ask for were here.
pub(super) fn may_hide_match(
    table: &Table<'_>,
    selector: &Selector,
    request: &ListRequest,
    replicas: &[Replica],
) -> bool {
    let filters = &request.filters;
    let may_match = |broker: i32| Filter::may_match_row_of_broker(filters, broker);
    match table.kind {
        Kind::Topic | Kind::Partition | Kind::Broker => {
            may_match_with_other_configs(table, selector, request)
        }
        Kind::StaticConfig | Kind::ConfigDifference => {
            let configs = table.derived().broker_configs();
            configs.broker_ids().any(|id| !configs.knows_static_configs(id) && may_match(id))
        }
        Kind::Replica if replicas.is_empty() => true,
        // The question is about the directories that were passed, unless it names brokers.
        Kind::Replica => {
            is_tested(table, request, &["broker"])
                && unseen_brokers(table.state(), replicas).into_iter().any(may_match)
        }
        _ => false,
    }
}

/// Whether a row could match if the brokers' unknown configs are not what its cells assume.
fn may_match_with_other_configs(
    table: &Table<'_>,
    selector: &Selector,
    request: &ListRequest,
) -> bool {
    let tests_assumed_min_isr = assumed_min_isr(table, request, false).is_some();
    if !tests_assumed_min_isr && !is_tested(table, request, &["configsDiffer"]) {
        return false;
    }

    let derived = table.derived();
    let configs_differ = table.kind.field("configsDiffer").ok();
    let mut cursor = table.cursor();
    for row in table.rows() {
        let Some(object) = cursor.seek(row) else { continue };
        let mut assumed: Vec<&str> = Vec::new();
        if tests_assumed_min_isr
            && object.topic().is_none_or(|topic| derived.min_isr().topic_override(topic).is_none())
        {
            assumed.extend(["underMinIsr", "atMinIsr"]);
        }
        if let Some(field) = configs_differ
            && field.possible_values(object, derived).is_some()
        {
            assumed.push(field.name);
        }

        if Filter::may_match_with_other_values(&request.filters, table, object, &assumed)
            && (matches!(selector, Selector::Kind(_)) || is_named(object, selector))
        {
            return true;
        }
    }
    false
}

/// Whether `--where` tests any of these columns.
fn is_tested(table: &Table<'_>, request: &ListRequest, columns: &[&str]) -> bool {
    let mut fields = table.kind.fields().filter(|field| columns.contains(&field.name));
    fields.any(|field| request.filters.iter().any(|filter| filter.uses(field)))
}

/// The caveats that do not change the exit status by themselves.
pub(super) fn find_remarks(
    table: &Table<'_>,
    row_count: usize,
    request: &ListRequest,
    args: &ListArgs,
) -> Vec<Caveat> {
    let derived = table.derived();
    let mut remarks = Vec::new();
    match table.kind {
        Kind::Topic | Kind::Partition | Kind::Broker => {
            let shows_table = row_count > 0 && args.format == RowFormat::Text;
            remarks.extend(stopped_cluster(table.state(), args));
            remarks.extend(unknown_topic_defaults(table, request));
            remarks.extend(assumed_min_isr(table, request, shows_table));
        }
        Kind::EffectiveConfig | Kind::ConfigDifference => {
            remarks.extend(refused_thread_count(table.state(), derived.server_properties()));
            remarks.extend(missing_static_configs(derived));
        }
        Kind::Config => remarks.extend(assumed_fallbacks(table, request)),
        Kind::StaticConfig => remarks.extend(missing_static_configs(derived)),
        Kind::Acl | Kind::User
            if row_count > 0 && !derived.authorizer().settings.has_any_authorizer() =>
        {
            let summary = "no authorizer is enabled, so ACLs are not enforced";
            remarks.push(Caveat::remark(CaveatCode::NoEffect, summary));
        }
        _ => {}
    }

    if table.kind == Kind::User && !derived.authorizer().settings.knows_all_super_users() {
        let summary = "super users may be missing; add --server-properties FILE for each node";
        remarks.push(Caveat::remark(CaveatCode::UnknownConfigs, summary));
    }
    if table.kind == Kind::ConfigDifference {
        remarks.push(Caveat::remark(CaveatCode::NotCompared, UNCOMPARED_KEYS_NOTE));
    }
    if table.has_compared_first_record() {
        remarks.push(Caveat::remark(CaveatCode::InexactTimes, FIRST_RECORD_NOTE));
    }
    if table.has_compared_inexact_time() {
        remarks.push(Caveat::remark(CaveatCode::InexactTimes, INEXACT_TIME_NOTE));
    }
    remarks
}

/// Why the table of replicas is incomplete or empty.
pub(super) fn of_replicas(state: &State, replicas: &[Replica], ctx: &Context) -> Option<Caveat> {
    if let count @ 1.. = replicas.iter().filter(|replica| replica.is_unreadable).count() {
        let summary = format!(
            "{count} of the partition directories could not be read; `kraftlens audit` says why"
        );
        return Some(Caveat::doubt(CaveatCode::NotRead, summary));
    }

    let unseen = unseen_brokers(state, replicas);
    let summary = if ctx.at.is_some() {
        "partition directories have no history; remove --at".to_owned()
    } else if replicas.is_empty() {
        "there are no partition directories here; pass a broker's log directory".to_owned()
    } else if unseen.is_empty() {
        return None;
    } else {
        format!(
            "this table has only the partition directories that you passed, and none of {}",
            join_with_noun("broker", &unseen)
        )
    };
    Some(Caveat::remark(CaveatCode::NotRead, summary))
}

/// The registered brokers that have none of these replicas.
fn unseen_brokers(state: &State, replicas: &[Replica]) -> Vec<i32> {
    let seen: BTreeSet<i32> = replicas.iter().filter_map(|replica| replica.broker).collect();
    let mut unseen = Vec::from_iter(state.image().cluster().brokers().keys().copied());
    unseen.retain(|id| !seen.contains(id));
    unseen
}

/// After a shutdown, everything looks offline.
fn stopped_cluster(state: &State, args: &ListArgs) -> Option<Caveat> {
    let asks_for_offline = args.filters.iter().any(|filter| filter.contains("offline"));
    if args.format != RowFormat::Text && !asks_for_offline {
        return None;
    }
    let note = stopped_cluster_note(state.image())?;
    let summary = format!("{note}; --at last-healthy shows the state before");
    Some(Caveat::remark(CaveatCode::ClusterStopped, summary))
}

/// Set if an unknown value is in the table, or could add a row to it or change its order.
fn doubt_about_past(
    table: &Table<'_>,
    rows: &[RowIndex],
    name: &ObjectName,
    request: &ListRequest,
) -> Option<Doubt> {
    let image = table.state().image();
    let unknowns = image.unknowns()?;
    if table.kind == Kind::Problem && !skipped_rules(table.state()).is_empty() {
        return Some(Doubt::Entries);
    }

    // A topic or an ACL of which only the ID is known may match any name that nothing else has.
    let has_nameless =
        matches!(table.kind, Kind::Topic | Kind::Acl) && unknowns.ids(table.kind).next().is_some();
    let selector = &name.selector;
    let is_one_object = selector.names_topic_or_node() && selector.exists_in(image);
    if has_undecided_row(table, selector, &request.filters)
        || ((has_nameless || unknowns.may_hide(table.kind)) && !is_one_object)
    {
        return Some(Doubt::Entries);
    }

    let mut fields = request.count_by.map_or_else(|| request.columns.clone(), |field| vec![field]);
    fields.extend(request.sort.iter().map(|(field, _)| *field));
    let mut cursor = table.cursor();
    let has_unknown_value = rows.iter().any(|row| {
        cursor.seek(*row).is_some_and(|object| {
            unknowns.object(object.id()).is_some()
                || is_possibly_later_user(object.id(), table.derived())
                || !object.unknown_fields(fields.iter().copied(), table.derived()).is_empty()
        })
    });
    has_unknown_value.then_some(Doubt::Values)
}

/// Whether a user is listed only for a credential or quota that may have been created later.
fn is_possibly_later_user(id: &Id, derived: &DerivedState<'_>) -> bool {
    let Id::User(principal) = id else { return false };
    let Some(user) = derived.users().get(principal) else { return false };
    let has_unknowns = !user.unknown_mechanisms.is_empty() || !user.unknown_quotas.is_empty();
    has_unknowns
        && user.logins.is_empty()
        && user.quotas.is_empty()
        && derived.authorizer().acls.with_principal(&Principal::new(principal)).next().is_none()
}

/// Names the brokers whose unknown static configs a column depends on.
fn unknown_topic_defaults(table: &Table<'_>, request: &ListRequest) -> Option<Caveat> {
    let image = table.state().image();
    let mut keys = Vec::new();
    let mut brokers = BTreeSet::new();
    for key in MAIN_TOPIC_KEYS {
        if !request.named_columns.iter().any(|name| [key, "configsDiffer"].contains(name)) {
            continue;
        }
        let defaults = table.derived().topic_defaults();
        let unknown = Vec::from_iter(defaults.unknown_brokers(key));
        // A topic that a filter has left out may be the very one that it was meant to find.
        let mut values =
            image.topics().iter().map(|topic| defaults.of_topic(image, topic).get(key));
        if !unknown.is_empty()
            && !defaults.keys_with_unknown_past.contains(key)
            && values.any(|value| value.has_unknown_broker)
        {
            keys.push(key);
            brokers.extend(unknown);
        }
    }
    if keys.is_empty() {
        return None;
    }
    let summary = format!(
        "it is unknown which {} topics inherit from {}; use --server-properties to pass the \
         complete files",
        join_and(keys),
        join_with_noun("broker", &Vec::from_iter(brokers))
    );
    Some(Caveat::remark(CaveatCode::UnknownConfigs, summary))
}

/// Names the leaders whose min.insync.replicas is unknown, unless every topic has its own.
fn assumed_min_isr(table: &Table<'_>, request: &ListRequest, shows_table: bool) -> Option<Caveat> {
    let has_column = |name: &str| request.columns.iter().any(|field| field.name == name);
    let is_shown = shows_table
        && request.count_by.is_none()
        && has_column("minIsr")
        && !has_column("minIsrFrom");
    if !is_shown && !is_tested(table, request, &["minIsr", "underMinIsr", "atMinIsr"]) {
        return None;
    }

    let image = table.state().image();
    let min_isr = table.derived().min_isr();
    let mut brokers = Vec::from_iter(image.cluster().brokers().keys().copied());
    brokers.retain(|id| min_isr.is_assumed(*id));
    if brokers.is_empty() || image.topics().iter().all(|it| min_isr.topic_override(it).is_some()) {
        return None;
    }
    let summary = format!(
        "minIsr is assumed on {}, unless a topic sets it; to confirm, use --server-properties",
        join_with_noun("broker", &brokers)
    );
    Some(Caveat::remark(CaveatCode::AssumedConfigs, summary))
}

/// Set if `withoutIt` is shown or tested, and takes a value from a file.
fn assumed_fallbacks(table: &Table<'_>, request: &ListRequest) -> Option<Caveat> {
    const COLUMN: &str = "withoutIt";
    let files = table.derived().server_properties();
    let is_shown = request.columns.iter().any(|field| field.name == COLUMN);
    if files.is_empty() || !(is_shown || is_tested(table, request, &[COLUMN])) {
        return None;
    }

    let image = table.state().image();
    let resources = image.configs().iter();
    let configs =
        resources.flat_map(|(resource, all)| all.keys().map(move |key| (resource, &**key)));
    let is_assumed = EffectiveConfigs::from_files(image, files).any_falls_back_to_file(configs);
    is_assumed.then(Caveat::files_are_in_use)
}

/// Says which dynamic configs are no longer in force after a restart. Only thread counts depend on
/// earlier values.
fn refused_thread_count(state: &State, files: &[ServerProperties]) -> Option<Caveat> {
    let mut keys =
        state.image().configs().iter().flat_map(|(_, configs)| configs.iter()).map(|(key, _)| key);
    keys.find(|key| key.contains("threads") || key.ends_with("fetchers"))?;
    let options = AuditOptions { node_configs: files.to_vec(), ..AuditOptions::default() };
    let problems = audit(&Arc::new(Log::clone(state.image().log())), &options).rule_problems;
    let refused =
        problems.into_iter().find(|problem| problem.code == Code::REFUSED_THREAD_COUNT)?;
    let summary =
        format!("{}, and ignores the other dynamic configs of the same scope", refused.summary);
    Some(Caveat::remark(CaveatCode::NoEffect, summary))
}

/// Says which brokers' static configs are unknown, and which files belong to no node.
fn missing_static_configs(derived: &DerivedState<'_>) -> Vec<Caveat> {
    let configs = derived.broker_configs();
    let mut remarks = Vec::new();
    let unknown: Vec<_> =
        configs.broker_ids().filter(|id| !configs.knows_static_configs(*id)).collect();
    if !unknown.is_empty() {
        let summary = format!(
            "the static configs of {} are unknown; add --server-properties FILE for each",
            join_with_noun("broker", &unknown)
        );
        remarks.push(Caveat::remark(CaveatCode::UnknownConfigs, summary));
    }

    let mut ignored = Vec::from_iter(derived.server_properties());
    ignored.retain(|file| file.node_id().and_then(|id| configs.file(id)).is_none());
    if !ignored.is_empty() {
        let paths = join_and(ignored.iter().map(|file| file.path.display()));
        let summary = format!("ignored {paths}: node.id or process.roles is missing");
        remarks.push(Caveat::remark(CaveatCode::NotRead, summary));
    }
    remarks
}
