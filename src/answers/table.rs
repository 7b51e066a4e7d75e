//! The answer to a question about a table: its rows, and the unknowns that could change them.

use super::stopped_cluster::stopped_cluster_note;
use crate::base::answer::{Answer, Conclusion, Doubt};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::Code;
use crate::base::text::{join_and, join_with_noun};
use crate::diagnosis::rule_runner::{AuditOptions, audit, skipped_rules};
use crate::history::Gap;
use crate::image::{FieldSet, State};
use crate::kafka::configs::SUPER_USERS_KEY;
use crate::log::{Log, ServerProperties};
use crate::model::access::{Deciders, Principal};
use crate::model::effective_configs::{EffectiveConfigs, MAIN_TOPIC_KEYS, UnseenConfigs};
use crate::model::{DerivedState, Field, Id, Kind, Object, Replica, Selector, UnknownPast};
use crate::query::table::{Filter, RowIndex, Table, select};
use std::collections::BTreeSet;
use std::sync::Arc;

const INEXACT_TIME_NOTE: &str = "some times are only known to be before a snapshot. They were \
    compared as the time of that snapshot, but may be much earlier";
const FIRST_RECORD_NOTE: &str = "a time that reads \"set by\" counts as null, because that record may \
    repeat an older value. To include such rows, also test for null";
const UNCOMPARED_KEYS_NOTE: &str = "not compared: secrets, unknown keys, and per-node keys \
    such as listeners, racks, paths, key stores and bootstrap servers";

/// What is asked of a table.
#[derive(Clone, Copy)]
pub(crate) struct TableQuestion<'a> {
    pub selector: &'a Selector,
    pub filters: &'a [Filter],
    /// The columns that are printed, counted or sorted by.
    pub used_columns: &'a [&'static Field],
    /// The columns that any option names.
    pub named_columns: &'a [&'static str],
    /// Whether the rows are printed for people, who may not see that a cell is a guess.
    pub is_text: bool,
    /// Whether a matching row fails a check.
    pub is_gate: bool,
    /// Whether the files do not cover the moment, so that the table is of an earlier one.
    pub is_in_gap: bool,
    /// The partition directories, for a table of replicas. `None` for a past moment.
    pub replicas: Option<&'a [Replica]>,
    /// For a table of problems, the doubts about the codes that its conditions name.
    pub about_codes: Option<&'a Answer>,
}

impl TableQuestion<'_> {
    /// The answer that these selected rows give.
    pub(crate) fn answer(&self, table: &Table<'_>, rows: &[RowIndex]) -> Answer {
        let conclusion = match self.is_gate {
            false => Conclusion::Shown,
            true if has_certain_match(table, rows, self) => Conclusion::Failed,
            true => Conclusion::Passed,
        };
        let mut answer = table.state().answer(conclusion);
        answer = answer.with_caveats(find_doubts(table, rows, self));
        answer = answer.with_caveats(find_remarks(table, rows.len(), self));

        if self.is_gate {
            // Even a matching row may vanish with the files. A listing is only flagged for that.
            answer = answer.with_doubts(self.about_codes.into_iter().flat_map(Answer::doubts));
            let has_gaps = !Gap::in_table(table.kind, table.state().image().log()).is_empty();
            if has_gaps || may_hide_match(table, self) {
                answer.add_doubt(Doubt::Unseen);
            }
        } else if self.replicas.unwrap_or_default().iter().any(|replica| replica.is_unreadable) {
            answer.add_doubt(Doubt::UnreadFile);
        }
        answer
    }
}

/// The rows that `selector` names and that pass the filters.
pub(crate) fn select_rows(
    table: &Table<'_>,
    selector: &Selector,
    filters: &[Filter],
) -> Vec<RowIndex> {
    let mut rows = select(table, table.rows(), filters, &|_| true).unwrap_or_default();
    if !matches!(selector, Selector::Kind(_)) {
        let mut cursor = table.cursor();
        rows.retain(|row| cursor.seek(*row).is_some_and(|object| is_named(object, selector)));
    }
    rows
}

/// Whether the totals of a table with this answer are only lower bounds.
pub(crate) fn may_lack_rows(answer: &Answer) -> bool {
    [Doubt::Unseen, Doubt::LostRecords, Doubt::UnreadFile].iter().any(|it| answer.has_doubt(*it))
}

/// Completes the answer for a table that has been sorted, with the `caveats` and `doubts` of its
/// files. `shows_health` is whether its reader may take a shutdown for an outage.
pub(crate) fn with_limits_of_input(
    mut answer: Answer,
    table: &Table<'_>,
    shows_health: bool,
    caveats: &[Caveat],
    doubts: impl IntoIterator<Item = Doubt>,
) -> Answer {
    if shows_health
        && matches!(table.kind, Kind::Topic | Kind::Partition | Kind::Broker)
        && let Some(note) = stopped_cluster_note(table.state().image())
    {
        let summary = format!("{note}; --at last-healthy shows the state before");
        answer.add_caveat(Caveat::remark(CaveatCode::ClusterStopped, summary));
    }
    let answer = answer.with_caveats(remarks_on_times(table));
    answer.with_caveats(caveats.iter().cloned()).with_doubts(doubts)
}

/// Says so if a filter or a sort has compared times that are only bounds.
fn remarks_on_times(table: &Table<'_>) -> Vec<Caveat> {
    let mut remarks = Vec::new();
    if table.has_compared_first_record() {
        remarks.push(Caveat::remark(CaveatCode::InexactTimes, FIRST_RECORD_NOTE));
    }
    if table.has_compared_inexact_time() {
        remarks.push(Caveat::remark(CaveatCode::InexactTimes, INEXACT_TIME_NOTE));
    }
    remarks
}

fn is_named(object: &Object<'_>, selector: &Selector) -> bool {
    selector.names(&object.subject_with_id(object.id().clone()))
}

/// Whether any of the selected rows matches, whatever the values that are unknown.
fn has_certain_match(table: &Table<'_>, rows: &[RowIndex], question: &TableQuestion<'_>) -> bool {
    let mut cursor = table.cursor();
    rows.iter().any(|row| {
        let object = cursor.seek(*row);
        object.is_some_and(|it| Filter::decide_all(question.filters, table, it) == Some(true))
    })
}

/// The unknowns that could change the table.
fn find_doubts(table: &Table<'_>, rows: &[RowIndex], question: &TableQuestion<'_>) -> Vec<Caveat> {
    let mut doubts = Vec::new();
    if question.is_in_gap {
        let summary = "these files do not cover this time, so this is the last known state";
        doubts.push(Caveat::doubt(CaveatCode::MissingRecords, summary));
    }

    if let Some(doubt) = doubt_about_past(table, rows, question) {
        doubts.push(doubt.into());
    } else if has_undecided_row(table, question.selector, question.filters) {
        let summary = "--where depends on unknown values, so rows may be missing or wrongly listed";
        doubts.push(Caveat::doubt(CaveatCode::UndecidedCondition, summary));
    } else if may_lack_row(table, question.selector, question.filters) {
        let summary = "--where could match rows that only a missing server.properties would show";
        doubts.push(Caveat::doubt(CaveatCode::UndecidedCondition, summary));
    }

    if table.kind == Kind::Problem {
        doubts.extend(doubts_about_problems(table, question));
    }
    doubts
}

/// The codes of problems that these conditions ask for. `None` if the table is only shown.
pub(crate) fn asked_codes(filters: &[Filter], is_gate: bool) -> Option<BTreeSet<String>> {
    let codes = filters.iter().flat_map(|filter| filter.texts_asked_of("code"));
    (is_gate || !filters.is_empty()).then(|| codes.map(str::to_owned).collect())
}

/// A condition on problems has the doubts of `audit` with `--only` or `--fail-on`.
fn doubts_about_problems(table: &Table<'_>, question: &TableQuestion<'_>) -> Vec<Caveat> {
    let mut doubts =
        Vec::from_iter(question.about_codes.into_iter().flat_map(Answer::caveats).cloned());
    let depends_on_min_isr = question.is_gate || is_tested(table, question, &["severity"]);
    if doubts.is_empty() && depends_on_min_isr {
        doubts.extend(find_possible_refusals(table.derived()).to_doubt());
    }
    doubts
}

/// The unseen values on which it depends whether some partition refuses writes.
fn find_possible_refusals(derived: &DerivedState<'_>) -> UnseenConfigs {
    let image = derived.state().image();
    let topics = image.topics();
    let min_isr = derived.min_isr();
    let mut unseen = UnseenConfigs::default();
    if topics.partition_counts().under_replicated == 0 {
        return unseen;
    }
    for topic in topics.iter() {
        let topic_override = min_isr.topic_override(topic);
        for partition in topic.partitions().iter().filter(|it| it.is_under_replicated()) {
            // Before the oldest snapshot, an unknown field holds a later value.
            let partition = image.known_of_partition(topic.id(), partition);
            if let Some(known) = partition.get(FieldSet::LEADER | FieldSet::REPLICATION) {
                min_isr.refuses_writes(topic_override, known).open(&mut unseen);
            }
        }
    }
    unseen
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
fn may_hide_match(table: &Table<'_>, question: &TableQuestion<'_>) -> bool {
    let replicas = question.replicas.unwrap_or_default();
    let may_match = |broker: i32| Filter::may_match_row_of_broker(question.filters, broker);
    match table.kind {
        Kind::Topic => may_match_if_configs_differ(table, question),
        Kind::StaticConfig | Kind::ConfigDifference => {
            let configs = table.derived().broker_configs();
            configs.broker_ids().any(|id| configs.may_set_other_keys(id) && may_match(id))
        }
        Kind::Replica if replicas.is_empty() => true,
        // The question is about the directories that were passed, unless it names brokers.
        Kind::Replica => {
            is_tested(table, question, &["broker"])
                && unseen_brokers(table.state(), replicas).into_iter().any(may_match)
        }
        _ => false,
    }
}

/// Whether a topic could match if the brokers' unknown configs differ. The column is an empty list
/// then, which a test for null would take at its word.
fn may_match_if_configs_differ(table: &Table<'_>, question: &TableQuestion<'_>) -> bool {
    let Ok(field) = table.kind.field("configsDiffer") else { return false };
    if !is_tested(table, question, &[field.name]) {
        return false;
    }

    let mut cursor = table.cursor();
    table.rows().any(|row| {
        cursor.seek(row).is_some_and(|object| {
            field.possible_values(object, table.derived()).is_some()
                && Filter::may_match_with_other_values(
                    question.filters,
                    table,
                    object,
                    &[field.name],
                )
                && is_named(object, question.selector)
        })
    })
}

/// Whether `--where` tests any of these columns.
fn is_tested(table: &Table<'_>, question: &TableQuestion<'_>, columns: &[&str]) -> bool {
    let mut fields = table.kind.fields().filter(|field| columns.contains(&field.name));
    fields.any(|field| question.filters.iter().any(|filter| filter.uses(field)))
}

/// The caveats that do not change the exit status by themselves.
fn find_remarks(table: &Table<'_>, row_count: usize, question: &TableQuestion<'_>) -> Vec<Caveat> {
    let derived = table.derived();
    let mut remarks = Vec::new();
    match table.kind {
        Kind::Topic | Kind::Partition | Kind::Broker => {
            let shows_table = row_count > 0 && question.is_text;
            let unknown = unknown_configs(table, question, shows_table);
            remarks.extend(unknown.or_else(|| bound_of_min_isr(table, question)));
            remarks.extend(differing_topic_configs(table, question));
            remarks.extend(unknown_stop_verdicts(derived));
        }
        Kind::EffectiveConfig | Kind::ConfigDifference => {
            remarks.extend(refused_thread_count(table.state(), derived.server_properties()));
            remarks.extend(missing_static_configs(derived));
        }
        Kind::Replica => remarks.extend(of_replicas(table.state(), question.replicas)),
        Kind::Config => remarks.extend(assumed_fallbacks(table, question)),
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
        let mut unseen = derived.authorizer().settings.unseen(Deciders::Both);
        unseen.retain_keys(|key| key == SUPER_USERS_KEY);
        remarks.extend(unseen.to_remark());
    }
    if table.kind == Kind::ConfigDifference {
        remarks.push(Caveat::remark(CaveatCode::NotCompared, UNCOMPARED_KEYS_NOTE));
    }
    remarks
}

/// Says where to find out why `canStop` is unknown, if that column was asked for.
fn unknown_stop_verdicts(derived: &DerivedState<'_>) -> Option<Caveat> {
    let verdicts = derived.stop_verdicts()?;
    let mut unknown = Vec::from_iter(derived.state().image().cluster().brokers().keys());
    unknown.retain(|id| !verdicts.contains_key(id));
    let first = unknown.first()?;
    let summary = format!(
        "canStop is unknown for {}; `kraftlens whatif PATH {first}` says why",
        join_with_noun("broker", &unknown)
    );
    Some(Caveat::remark(CaveatCode::UndecidedCondition, summary))
}

/// Why the table of replicas is incomplete or empty.
fn of_replicas(state: &State, replicas: Option<&[Replica]>) -> Option<Caveat> {
    let Some(replicas) = replicas else {
        let summary = "partition directories have no history; remove --at";
        return Some(Caveat::remark(CaveatCode::NotRead, summary));
    };
    if let count @ 1.. = replicas.iter().filter(|replica| replica.is_unreadable).count() {
        let summary = format!(
            "{count} of the partition directories could not be read; `kraftlens audit` says why"
        );
        return Some(Caveat::doubt(CaveatCode::NotRead, summary));
    }

    let unseen = unseen_brokers(state, replicas);
    let summary = if replicas.is_empty() {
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

/// Set if an unknown value is in the table, or could add a row to it or change its order.
fn doubt_about_past(
    table: &Table<'_>,
    rows: &[RowIndex],
    question: &TableQuestion<'_>,
) -> Option<UnknownPast> {
    let image = table.state().image();
    let unknowns = image.unknowns()?;
    if table.kind == Kind::Problem && !skipped_rules(table.state()).is_empty() {
        return Some(UnknownPast::Entries);
    }

    // A topic or an ACL of which only the ID is known may match any name that nothing else has.
    let has_nameless =
        matches!(table.kind, Kind::Topic | Kind::Acl) && unknowns.ids(table.kind).next().is_some();
    let selector = question.selector;
    let is_one_object = selector.names_topic_or_node() && selector.exists_in(image);
    if has_undecided_row(table, selector, question.filters)
        || ((has_nameless || unknowns.may_hide(table.kind)) && !is_one_object)
    {
        return Some(UnknownPast::Entries);
    }

    let fields = question.used_columns;
    let mut cursor = table.cursor();
    let has_unknown_value = rows.iter().any(|row| {
        cursor.seek(*row).is_some_and(|object| {
            unknowns.object(object.id()).is_some()
                || is_possibly_later_user(object.id(), table.derived())
                || !object.unknown_fields(fields.iter().copied(), table.derived()).is_empty()
        })
    });
    has_unknown_value.then_some(UnknownPast::Values)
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

/// Says what would settle the cells that depend on unknown static configs.
fn unknown_configs(
    table: &Table<'_>,
    question: &TableQuestion<'_>,
    shows_table: bool,
) -> Option<Caveat> {
    let derived = table.derived();
    let image = table.state().image();
    let mut unseen = UnseenConfigs::default();
    for key in named_topic_configs(table, question) {
        let Some(column) = derived.topic_column(key) else { continue };
        // A topic that a filter has left out may be the very one that it was meant to find.
        let mut cells = image.topics().iter().map(|topic| column.of_topic(image, topic));
        if !column.unseen.is_empty() && cells.any(|cell| cell.has_unknown_broker) {
            unseen.merge(&column.unseen);
        }
    }

    let is_asked = |name: &str| {
        let is_used = question.used_columns.iter().any(|field| field.name == name);
        question.named_columns.contains(&name) || (shows_table && is_used)
    };
    if is_asked("minIsr") || is_asked("atMinIsr") {
        unseen.merge(&unseen_min_isr(derived));
    } else if is_asked("underMinIsr") {
        unseen.merge(&find_possible_refusals(derived));
    }
    unseen.to_remark()
}

/// The topic configs that the named columns show or compare.
fn named_topic_configs(table: &Table<'_>, question: &TableQuestion<'_>) -> BTreeSet<&'static str> {
    let mut keys = BTreeSet::new();
    for field in table.kind.queried_fields().filter(|it| question.named_columns.contains(&it.name))
    {
        if field.is_named_after_config() {
            keys.insert(field.name);
        } else if field.name == "configsDiffer" {
            keys.extend(MAIN_TOPIC_KEYS);
        }
    }
    keys
}

/// The brokers whose min.insync.replicas is unknown, unless every topic has its own.
fn unseen_min_isr(derived: &DerivedState<'_>) -> UnseenConfigs {
    let image = derived.state().image();
    let min_isr = derived.min_isr();
    let mut unseen = UnseenConfigs::default();
    if image.topics().iter().any(|it| min_isr.topic_override(it).is_none()) {
        for id in image.cluster().brokers().keys() {
            min_isr.inherited(*id).open_all(&mut unseen);
        }
    }
    unseen
}

/// What a condition on `underMinIsr` takes for granted, if no cell is unknown.
fn bound_of_min_isr(table: &Table<'_>, question: &TableQuestion<'_>) -> Option<Caveat> {
    let is_relevant =
        is_tested(table, question, &["underMinIsr"]) && !unseen_min_isr(table.derived()).is_empty();
    let summary = "this assumes that the brokers' min.insync.replicas is at most 2, or below a \
        partition's replication factor";
    is_relevant.then(|| Caveat::remark(CaveatCode::AssumedConfigs, summary))
}

/// Names the configs of topics that have no least safe value, and on which the brokers disagree.
fn differing_topic_configs(table: &Table<'_>, question: &TableQuestion<'_>) -> Option<Caveat> {
    let image = table.state().image();
    let mut keys = named_topic_configs(table, question);
    keys.retain(|key| {
        let column = table.derived().topic_column(key);
        !MAIN_TOPIC_KEYS.contains(key)
            && column.is_some_and(|column| {
                column.depends_on_replicas()
                    && image.topics().iter().any(|topic| column.of_topic(image, topic).differs)
            })
    });
    if keys.is_empty() {
        return None;
    }
    let summary = format!(
        "some topics inherit {} from brokers that disagree; `kraftlens list PATH \
         effective-configs` shows them",
        join_and(keys)
    );
    Some(Caveat::remark(CaveatCode::UnknownConfigs, summary))
}

/// Set if `withoutIt` is shown or tested, and takes a value from a file.
fn assumed_fallbacks(table: &Table<'_>, question: &TableQuestion<'_>) -> Option<Caveat> {
    const COLUMN: &str = "withoutIt";
    let files = table.derived().server_properties();
    let is_shown = question.used_columns.iter().any(|field| field.name == COLUMN);
    if files.is_empty() || !(is_shown || is_tested(table, question, &[COLUMN])) {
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
    let mut options = AuditOptions::default();
    options.set_static_configs(files.to_vec());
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

    for file in derived.server_properties().iter().filter(|file| file.is_utf16()) {
        let summary =
            format!("ignored {}: it is in UTF-16; convert it to UTF-8", file.path.display());
        remarks.push(Caveat::remark(CaveatCode::NotRead, summary));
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
