//! The static configs that a check would have needed. Without `--only`, an audit reports what it
//! finds and lists the rest as not checked, so only an error that a guess may hide is a doubt.

use super::{Check, CheckCommand, depends_on};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::problem::{Code, Severity};
use crate::base::text::{join_and, join_with_noun};
use crate::diagnosis::Diagnosis;
use crate::diagnosis::config_files::{compares_files, reads_only_files};
use crate::diagnosis::rule_runner::AuditOptions;
use crate::diagnosis::rules::brokers::shared_endpoint;
use crate::diagnosis::rules::directory_assignment::ineffective_cordon;
use crate::diagnosis::rules::framework::Rule;
use crate::diagnosis::rules::migration::migration_not_enabled;
use crate::diagnosis::rules::{configs, controllers, security, static_configs, topics, voters};
use crate::image::{Image, Progress};
use crate::kafka::configs::THREAD_COUNT_KEYS;
use crate::log::ServerProperties;
use crate::model::availability::{HIGHEST_UNSEEN_MIN_ISR, MinIsrResolver};
use crate::model::effective_configs::{BrokerConfigs, EffectiveConfigs};
use crate::plan::Assessment;
use std::collections::BTreeSet;

/// Where a rule finds the static configs that it judges.
#[derive(Clone, Copy)]
enum Source {
    /// Each broker's registration, or else its file.
    Brokers,
    BrokerFiles,
    VoterFiles,
    NodeFiles,
}

/// Whether the metadata leaves a rule anything to find.
type Precondition = fn(&Image) -> bool;

/// The rules that find nothing without static configs.
const RULES_OF_CONFIGS: &[(&Rule, Source, Precondition)] = &[
    (&static_configs::client_push_policy::RULE, Source::Brokers, |_| true),
    (&static_configs::client_push_size::RULE, Source::Brokers, |_| true),
    (&static_configs::config_mismatch::RULE, Source::Brokers, |_| true),
    (&static_configs::pending_config_change::RULE, Source::BrokerFiles, |_| true),
    (&static_configs::repeated_config::RULE, Source::NodeFiles, |_| true),
    (&static_configs::server_properties::RULE, Source::NodeFiles, |_| true),
    (&static_configs::shadowed_static_config::RULE, Source::Brokers, |_| true),
    (&static_configs::static_config_drift::RULE, Source::Brokers, |_| true),
    (&static_configs::tiered_storage_mismatch::RULE, Source::Brokers, |_| true),
    (&static_configs::unread_config::RULE, Source::Brokers, |_| true),
    (&configs::refused_thread_count::RULE, Source::Brokers, has_dynamic_thread_count),
    (&controllers::decommissioned_static_voter::RULE, Source::VoterFiles, has_unseen_marked_voter),
    (
        &migration_not_enabled::RULE,
        Source::VoterFiles,
        migration_not_enabled::may_be_enabled_in_files,
    ),
    (&ineffective_cordon::RULE, Source::Brokers, ineffective_cordon::is_level_too_low),
    (&shared_endpoint::RULE, Source::VoterFiles, has_combined_node),
    (&security::missing_inter_broker_user::RULE, Source::BrokerFiles, |_| true),
    (&security::unenforced_acls::RULE, Source::BrokerFiles, |image| !image.acls().is_empty()),
    (&topics::no_offsets_topic::RULE, Source::Brokers, may_lack_internal_topic),
    (&voters::static_voters::RULE, Source::VoterFiles, |_| true),
];

fn has_dynamic_thread_count(image: &Image) -> bool {
    let mut resources = image.configs().for_brokers();
    resources.any(|(_, configs)| THREAD_COUNT_KEYS.iter().any(|key| configs.contains_key(*key)))
}

/// Its broker may be advertised at the port of its controller.
fn has_combined_node(image: &Image) -> bool {
    image.quorum().voter_ids().iter().any(|id| image.cluster().brokers().contains_key(&id.0))
}

/// The log has the list of a static quorum.
fn has_unseen_marked_voter(image: &Image) -> bool {
    let mut controllers = image.cluster().controllers().values();
    image.quorum().voters().is_some() && controllers.any(|it| it.decommission_record.is_some())
}

fn may_lack_internal_topic(image: &Image) -> bool {
    /// The replication factor of Kafka's internal topics, unless a file lowers it.
    const DEFAULT_FACTOR: usize = 3;
    !image.topics().is_empty()
        && (image.cluster().brokers().len() < DEFAULT_FACTOR
            || image.topics().by_name("__consumer_offsets").is_none())
}

/// A doubt if `--only` names rules that could not read the configs of every node.
pub(super) fn of_selected_rules(check: &Check<'_>, assessment: &Assessment) -> Vec<Caveat> {
    if !check.names_rules() {
        return Vec::new();
    }
    let image = assessment.diagnosis.audited_state.image();
    let is_past = super::is_past(assessment);
    let files = if is_past { Vec::new() } else { assessment.cluster.static_configs(&[]) };
    let is_selected = |code: &str| check.filter.only_codes.contains(code);
    Vec::from_iter(doubt_about_rules(is_selected, image, &files, is_past))
}

/// A doubt if any of the selected rules needs the configs of a node that `files` do not show.
fn doubt_about_rules(
    is_selected: impl Fn(&str) -> bool,
    image: &Image,
    files: &[ServerProperties],
    is_past: bool,
) -> Option<Caveat> {
    let mut codes = Vec::new();
    let mut nodes = BTreeSet::new();
    for (rule, source, precondition) in RULES_OF_CONFIGS {
        let code = rule.code().as_str();
        if !is_selected(code) || !precondition(image) {
            continue;
        }
        let unseen = find_unseen_nodes(*source, image, files);
        if !unseen.is_empty() {
            codes.push(code);
            nodes.extend(unseen);
        }
    }
    if codes.is_empty() {
        return None;
    }

    let help = if is_past {
        "Only the latest state has files"
    } else if files.iter().any(|it| it.node_id().is_some_and(|id| nodes.contains(&id))) {
        "Pass whole files, and not excerpts"
    } else {
        "Pass the files with --server-properties"
    };
    let summary = format!(
        "{} cannot be checked without the server.properties of {}. {help}",
        join_and(codes),
        join_with_noun("node", &Vec::from_iter(nodes))
    );
    Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary))
}

fn find_unseen_nodes(source: Source, image: &Image, files: &[ServerProperties]) -> Vec<i32> {
    // A broker that is gone for good has no file, unless all are down.
    let registered = image.cluster().brokers();
    let is_any_up = registered.values().any(|broker| !broker.fenced);
    let brokers = registered.values().filter(|it| !it.fenced || !is_any_up).map(|it| it.id);
    let voters = image.quorum().voter_ids().into_iter().map(|id| id.0);
    // An excerpt says nothing about the keys that it lacks.
    let whole_files = files.iter().filter(|file| file.is_complete());
    let with_file = BTreeSet::from_iter(whole_files.filter_map(ServerProperties::node_id));
    let lacks_file = |id: &i32| !with_file.contains(id);

    match source {
        Source::Brokers => {
            let configs = BrokerConfigs::new(image, files);
            brokers.filter(|id| configs.may_set_other_keys(*id)).collect()
        }
        Source::BrokerFiles => brokers.filter(lacks_file).collect(),
        Source::VoterFiles => voters.filter(lacks_file).collect(),
        Source::NodeFiles => brokers.chain(voters).filter(lacks_file).collect(),
    }
}

/// A doubt if `--only` names what these files, which come without metadata, cannot show.
pub(super) fn of_lone_files(check: &Check<'_>, files: &[ServerProperties]) -> Option<Caveat> {
    if files.is_empty() || check.least_severity.is_none() {
        return None;
    }

    let codes = &check.filter.only_codes;
    let drift = static_configs::static_config_drift::RULE.code().as_str();
    let of_metadata = Vec::from_iter(codes.iter().filter(|code| !reads_only_files(code)));
    let summary = if !of_metadata.is_empty() {
        format!(
            "{} cannot be checked without the metadata. Also pass a log directory",
            join_and(of_metadata)
        )
    } else if files.len() == 1 && codes.contains(drift) && codes.iter().all(|it| compares_files(it))
    {
        format!("{drift} cannot be checked in one file. Pass those of all nodes")
    } else {
        return None;
    };
    Some(Caveat::doubt(CaveatCode::NotRead, summary))
}

/// A doubt if the check would end otherwise with a stricter min.insync.replicas on the brokers
/// whose value was not seen. The outer `None` is for a cancellation.
pub(super) fn of_min_isr(
    check: &Check<'_>,
    assessment: &Assessment,
    has_failed: bool,
    progress: &dyn Progress,
) -> Option<Option<Caveat>> {
    let Some(mut least) = check.least_severity else { return Some(None) };
    if check.filter.only_codes.is_empty() {
        least = Severity::Error;
    }

    // With a stricter value, at-min-isr can also vanish or be about a full ISR, and a lagging
    // replica can become a symptom.
    let asks_at_min_isr =
        least == Severity::Info && check.filter.only_codes.contains(Code::AT_MIN_ISR.as_str());
    let asks_lag_as_cause = !check.selects_by_symptom
        && check.filter.only_codes.contains(Code::UNDER_REPLICATED_PARTITION.as_str());
    let can_vanish = asks_at_min_isr || asks_lag_as_cause;
    if check.command == CheckCommand::Verify || (has_failed && !can_vanish) {
        return Some(None);
    }
    let leaders = find_leaders_with_guess(assessment, asks_at_min_isr);
    if leaders.is_empty() {
        return Some(None);
    }

    let assume = |options: &mut AuditOptions| options.assumes_stricter_min_isr = true;
    let fails = |diagnosis: &Diagnosis| check.worst_selected(diagnosis) >= Some(least);
    if !depends_on(assessment, assume, fails, progress)? {
        return Some(None);
    }

    let brokers = join_with_noun("broker", &Vec::from_iter(leaders));
    let effect = if asks_at_min_isr {
        "other partitions are at min ISR"
    } else {
        "writes with acks=all fail on the partitions with one in-sync replica"
    };
    let summary = format!(
        "if min.insync.replicas is {HIGHEST_UNSEEN_MIN_ISR} on {brokers}, {effect}. Pass the \
         brokers' files with --server-properties"
    );
    Some(Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary)))
}

/// What a pass of `--only under-min-isr` takes for granted.
pub(super) fn assumption_about_min_isr(
    check: &Check<'_>,
    assessment: &Assessment,
) -> Option<Caveat> {
    if !check.filter.only_codes.contains(Code::UNDER_MIN_ISR.as_str()) {
        return None;
    }
    let image = assessment.diagnosis.audited_state.image();
    let files = assessment.cluster.static_configs(&[]);
    let resolver = MinIsrResolver::from_configs(EffectiveConfigs::from_files(image, &files));
    if !image.cluster().brokers().keys().any(|id| resolver.is_assumed(*id)) {
        return None;
    }
    let summary = format!(
        "this assumes that the brokers' min.insync.replicas is at most {HIGHEST_UNSEEN_MIN_ISR}"
    );
    Some(Caveat::remark(CaveatCode::AssumedConfigs, summary))
}

/// The leaders of the replicated partitions that have one in-sync replica, or with `includes_two`
/// up to two, and whose min.insync.replicas may be higher than was guessed.
fn find_leaders_with_guess(assessment: &Assessment, includes_two: bool) -> BTreeSet<i32> {
    let image = assessment.diagnosis.audited_state.image();
    let mut leaders = BTreeSet::new();
    if !includes_two && image.topics().partition_counts().under_replicated == 0 {
        return leaders;
    }

    let files = assessment.cluster.static_configs(&[]);
    let resolver = MinIsrResolver::from_configs(EffectiveConfigs::from_files(image, &files));
    let most_in_sync = if includes_two { 2 } else { 1 };
    for topic in image.topics().iter() {
        let topic_override = resolver.topic_override(topic);
        for partition in topic.partitions() {
            let leader = partition.leader().0;
            if partition.isr_count() <= most_in_sync
                && partition.replica_count() > 1
                && !partition.is_offline()
                && resolver.stricter_alternative(topic_override, leader).is_some()
            {
                leaders.insert(leader);
            }
        }
    }
    leaders
}
