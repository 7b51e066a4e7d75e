//! Finds the cause that both a logged failure and the files show.
//!
//! The same code is not enough: a problem on another node, in another file, of another topic or
//! from a later time does not explain a message.

use super::catalog::{Condition, KnownMessage, MessageKind};
use super::incidents::{Incident, LogHistory};
use super::reading::{LoggedFailure, Subjects, partition_dir};
use crate::base::ids::{NodeId, Timestamp};
use crate::base::problem::{Code, Problem, Severity, Subject, SubjectId};
use crate::diagnosis::rules::Property;
use crate::diagnosis::rules::configs::orphan_broker_config;
use crate::diagnosis::rules::quorum::no_registrations;
use crate::diagnosis::rules::static_configs::{
    config_mismatch, static_config_drift, unread_config,
};
use crate::diagnosis::rules::topics::no_offsets_topic;
use crate::diagnosis::{Cause, Diagnosis, Scope};
use crate::evidence::log_dirs::METADATA_TOPIC;
use crate::evidence::{Cluster, Node};
use crate::history::silence::MAX_FENCING_DELAY_MS;
use crate::image::{Image, Partition};
use crate::kafka::configs::find_wrong_key;
use crate::log::{Log, file_name};
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};

/// A cause that fits a failure.
#[derive(Clone, Copy)]
pub(crate) struct Confirmation {
    /// Its index in the diagnosis.
    pub index: usize,
    pub certainty: CauseCertainty,
}

/// Whether the files show that a cause held at the time of a failure, and for its subject.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CauseCertainty {
    Possible,
    /// It holds in the last state, but the message was pasted without its time.
    IfCurrent,
    Certain,
}

/// The cause in `diagnosis` that explains a failure.
pub(crate) fn find_confirming_cause(
    failure: &LoggedFailure,
    cluster: &Cluster,
    diagnosis: &Diagnosis,
    history: &LogHistory,
) -> Option<Confirmation> {
    let message = failure.message?;
    let subjects = &failure.subjects;
    let image = diagnosis.audited_state.image();

    if let Some(confirmation) = find_moved_listener(failure, cluster, diagnosis, history) {
        return Some(confirmation);
    }

    let mut candidates = Vec::new();
    for (index, cause) in diagnosis.causes.iter().enumerate() {
        if is_on_other_node(cause, failure, cluster) {
            continue;
        }
        // A problem of the node itself may name only the node that it conflicts with.
        let is_of_logging_node = failure.is_of_startup
            && subjects.topic.is_none()
            && subjects.node == failure.logged_by
            && subjects.node.is_some_and(|id| cluster.node_ids(&cause.nodes).contains(&id))
            && cause.nodes.len() == 1
            && !cause.problem.code.has(Property::Transient);
        for problem in cause.problems() {
            let mut codes = message.codes().chain(message.effects.iter().copied());
            let Some(likelihood) = codes.position(|code| has_code(problem, code)) else {
                continue;
            };
            if is_fault_of_other_node(problem, failure)
                || is_in_other_file(problem, subjects)
                || (!is_of_logging_node && is_about_other_objects(problem, subjects, image))
                || is_about_other_config(problem, message, subjects)
            {
                continue;
            }

            // Files have no history, and a node that fails to start meets the last state.
            let mut timing = TimeMatch::Same;
            if !failure.is_of_startup && !matches!(cause.scope, Scope::Files | Scope::Node) {
                timing = compare_times(problem, failure, image.log(), history);
            }
            if timing == TimeMatch::Other {
                continue;
            }

            candidates.push(Candidate {
                lacks_offset: subjects.offset.is_none()
                    || problem.location.offset != subjects.offset,
                is_only_a_note: !cause.needs_action(),
                likelihood,
                index,
                certainty: find_certainty(problem, failure, timing),
            });
        }
    }
    let best = candidates.into_iter().min()?;
    Some(Confirmation { index: best.index, certainty: best.certainty })
}

/// A broker that has restarted with a dynamic `listeners` config may no longer be where it
/// advertises. That explains the later errors about it, and about the partitions that it leads.
fn find_moved_listener(
    failure: &LoggedFailure,
    cluster: &Cluster,
    diagnosis: &Diagnosis,
    history: &LogHistory,
) -> Option<Confirmation> {
    let is_about_reach = |it: &Condition| matches!(it, Condition::NodeDown | Condition::LeaderDown);
    if !failure.conditions().iter().any(is_about_reach) {
        return None;
    }

    let image = diagnosis.audited_state.image();
    let Subjects { node, topic, partition, .. } = &failure.subjects;
    let topic = topic.as_ref().and_then(|name| image.topics().by_name(name));
    let partition = topic.zip(*partition).and_then(|(topic, index)| topic.partition(index));
    let id = partition.map(Partition::leader).or(*node)?;
    let broker = image.cluster().brokers().get(&id.0)?;

    // A broker's epoch is the offset of its registration.
    let settings = EffectiveConfigs::new(image, None).broker_settings(id.0, "listeners");
    let dynamic = settings.iter().find(|setting| setting.source == ConfigSource::Broker)?;
    if image.log().origin(dynamic.record?)?.offset.0 >= broker.epoch {
        return None;
    }

    let file = cluster.nodes.iter().find(|node| node.id() == Some(id))?.config.as_ref()?;
    let index = diagnosis.causes.iter().position(|cause| {
        let problem = &cause.problem;
        let mut keys = problem.subjects.ids().filter_map(SubjectId::config_key);
        problem.code == Code::SERVER_PROPERTIES
            && keys.any(|key| key == "advertised.listeners")
            && (problem.location.file.as_deref() == Some(&*file.path)
                || cluster.node_ids(&cause.nodes).contains(&id))
    })?;

    let certainty = match history.last_time_of(failure) {
        Some(logged) if logged < image.log().origin(broker.registration)?.time => return None,
        Some(_) => CauseCertainty::Certain,
        None => CauseCertainty::Possible,
    };
    Some(Confirmation { index, certainty })
}

fn find_certainty(problem: &Problem, failure: &LoggedFailure, timing: TimeMatch) -> CauseCertainty {
    if may_spare_partition(problem, failure) {
        return CauseCertainty::Possible;
    }
    if timing == TimeMatch::Same {
        return CauseCertainty::Certain;
    }
    // No record dates this problem, but the topic that the message names still cannot be created.
    if problem.code == no_offsets_topic::RULE.code() && failure.subjects.topic.is_some() {
        return CauseCertainty::Certain;
    }

    // If the history could have explained this message, it would have.
    if failure.last_time.is_none() && failure.conditions().is_empty() {
        return CauseCertainty::IfCurrent;
    }
    CauseCertainty::Possible
}

/// The index of the cause in `diagnosis` that reports an incident.
pub(crate) fn find_cause_of_incident(incident: &Incident, diagnosis: &Diagnosis) -> Option<usize> {
    if !incident.is_lasting() {
        return None;
    }

    let codes = incident.codes();
    let subjects = incident.subjects();
    let is_its_subject = |id: &SubjectId| match id {
        SubjectId::Node(node) => incident.absences().iter().any(|it| it.broker == node.0),
        SubjectId::Partition(topic, number) => subjects.contains(&*format!("{topic}-{number}")),
        SubjectId::Principal(name) => incident.unmatched_principals().contains(name),
        _ => false,
    };
    diagnosis.causes.iter().position(|cause| {
        cause.problems().any(|problem| {
            codes.iter().any(|code| has_code(problem, *code))
                && problem.subjects.ids().any(is_its_subject)
        })
    })
}

/// Whether a cause is about a file, topic, config or offset that a failure names. It need not
/// explain the failure.
pub(crate) fn is_about_named_object(
    cause: &Cause,
    failure: &LoggedFailure,
    cluster: &Cluster,
) -> bool {
    !is_on_other_node(cause, failure, cluster)
        && cause.problems().any(|problem| has_named_object(problem, &failure.subjects))
}

fn has_named_object(problem: &Problem, named: &Subjects) -> bool {
    if let (Some(logged), Some(found)) = (&named.path, &problem.location.file)
        && logged.rsplit(['/', '\\']).next() == Some(&*file_name(found))
        && !is_in_other_file(problem, named)
        // A rule points at a record, whose segment may have the same name as that of a topic.
        && !problem.has_itemized_subjects()
    {
        return true;
    }

    let is_in_metadata_log = named.topic.as_deref().is_none_or(|topic| topic == METADATA_TOPIC);
    if is_in_metadata_log && named.offset.is_some() && problem.location.offset == named.offset {
        return true;
    }

    problem.subjects.ids().any(|id| {
        let is_config = named.config.is_some() && id.config_key() == named.config.as_deref();
        is_config || is_named_topic(id, named)
    })
}

/// If both have a partition, that has to agree too.
fn is_named_topic(id: &SubjectId, named: &Subjects) -> bool {
    let numbers = id.partition().zip(named.partition);
    named.topic.is_some()
        && id.topic() == named.topic.as_deref()
        && numbers.is_none_or(|((_, found), logged)| found == logged)
}

/// Whether a cause is about the node that logged a failure, or the one that it names. A log
/// that names no node is taken to be from the only one that was passed.
pub(crate) fn is_about_its_node(cause: &Cause, failure: &LoggedFailure, cluster: &Cluster) -> bool {
    let mut ids = cluster.node_ids(&cause.nodes);
    for problem in cause.problems() {
        ids.extend(&problem.faulty_nodes);
        ids.extend(problem.subjects.ids().flat_map(SubjectId::nodes));
    }

    let mut logged_by = failure.logged_by;
    if let [only_node] = &cluster.nodes[..] {
        logged_by = logged_by.or(only_node.id());
    }
    [logged_by, failure.subjects.node].iter().flatten().any(|id| ids.contains(id))
}

/// Whether the message is about a partition, and the problem only about other nodes.
fn may_spare_partition(problem: &Problem, failure: &LoggedFailure) -> bool {
    let ids = Vec::from_iter(problem.subjects.ids());
    !failure.is_of_startup
        && failure.subjects.partition.is_some()
        && ids
            .iter()
            .all(|id| matches!(id, SubjectId::Node(node) if Some(*node) != failure.logged_by))
}

/// Whether a problem existed when a failure was logged.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TimeMatch {
    Same,
    Other,
    Unknown,
}

fn compare_times(
    problem: &Problem,
    failure: &LoggedFailure,
    log: &Log,
    history: &LogHistory,
) -> TimeMatch {
    // These have held since the cluster was formatted.
    if [Code::NO_VOTERS, no_registrations::RULE.code()].contains(&problem.code) {
        return TimeMatch::Same;
    }

    let Some(logged) = history.last_time_of(failure) else { return TimeMatch::Unknown };
    let Some(recorded) = first_record_time(problem, log) else { return TimeMatch::Unknown };

    // The record of any other problem may only be the last one that shows it.
    let begins_with_record = problem.code.has(Property::Transient)
        || problem.subjects.listed.iter().all(|subject| subject.event.is_some());
    if recorded.millis_since(logged) > MAX_FENCING_DELAY_MS && begins_with_record {
        return TimeMatch::Other;
    }

    // A node logs a fault of its own before the controller hears of it.
    let max_delay_ms = if is_own_fault(failure) { MAX_FENCING_DELAY_MS } else { 0 };
    let had_begun = recorded.millis_since(logged) <= max_delay_ms;

    // If the history could have explained this message, it would have.
    if had_begun && history.covers(logged) && failure.conditions().is_empty() {
        return TimeMatch::Same;
    }
    TimeMatch::Unknown
}

/// `None` if any subject's record has no time, as in a snapshot.
fn first_record_time(problem: &Problem, log: &Log) -> Option<Timestamp> {
    let mut times = Vec::new();
    for Subject { location, .. } in &problem.subjects.listed {
        if !log.has_segment(location.file.as_ref()?) {
            return None;
        }
        times.push(log.trusted_batch_at(location.offset?)?.header.max_timestamp);
    }
    times.into_iter().min()
}

/// The least is the best.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    lacks_offset: bool,
    is_only_a_note: bool,
    /// Its position among the causes of the message.
    likelihood: usize,
    index: usize,
    certainty: CauseCertainty,
}

/// Whether these may be the files of the node that logs under this id.
pub(super) fn may_be_node(node: &Node, id: NodeId) -> bool {
    let configured = node.config.as_ref().and_then(|file| file.node_id());
    configured == Some(id.0) || node.id().is_none_or(|stored| stored == id)
}

fn has_code(problem: &Problem, code: Code) -> bool {
    problem.code == code || problem.consequences.iter().any(|effect| effect.code() == Some(code))
}

fn is_on_other_node(cause: &Cause, failure: &LoggedFailure, cluster: &Cluster) -> bool {
    use MessageKind::{Failure, General, Notice};
    let Some(id) = failure.logged_by else { return false };
    let is_local =
        failure.message.is_some_and(|known| matches!(known.kind, Failure | General | Notice));
    if !is_local || !matches!(cause.scope, Scope::Files | Scope::Node) || cause.nodes.is_empty() {
        return false;
    }
    !cause.nodes.iter().any(|&index| may_be_node(&cluster.nodes[index], id))
}

/// Whether the message says what is wrong with the node that logs it.
fn is_own_fault(failure: &LoggedFailure) -> bool {
    use MessageKind::{Failure, General};
    failure.message.is_some_and(|known| matches!(known.kind, Failure | General))
}

/// A problem of the cluster's state is on no node, but may blame some.
fn is_fault_of_other_node(problem: &Problem, failure: &LoggedFailure) -> bool {
    let blamed = &problem.faulty_nodes;
    is_own_fault(failure)
        && !blamed.is_empty()
        && failure.logged_by.is_some_and(|id| !blamed.contains(&id))
}

/// The files may be copies, so only the last names of the paths are compared.
fn is_in_other_file(problem: &Problem, subjects: &Subjects) -> bool {
    let Some(logged) = &subjects.path else { return false };
    let Some(found) = &problem.location.file else { return false };

    // A rule points at the record that it judged, and a wrong owner is reported for many files.
    if problem.has_itemized_subjects() || matches!(problem.code, Code::WrongOwner | Code::WrongMode)
    {
        return false;
    }
    if let Some(logged_dir) = partition_dir(logged)
        && let Some(found_dir) = partition_dir(&found.to_string_lossy())
        && logged_dir != found_dir
    {
        return true;
    }

    let names_file = match problem.code {
        Code::UnexpectedDirectory | Code::DuplicateDirectory => true,
        Code::BadSideFile => partition_dir(logged).is_some() || logged.ends_with("checkpoint"),
        _ => false,
    };
    names_file && !logged.split(['/', '\\']).any(|name| name == &*file_name(found))
}

fn is_about_other_objects(problem: &Problem, subjects: &Subjects, image: &Image) -> bool {
    // Each such directory is a problem of its own.
    if problem.code == Code::OrphanDirectory && subjects.partition.is_some() {
        return !problem.subjects.ids().any(|id| is_named_topic(id, subjects));
    }
    if !problem.has_itemized_subjects() {
        return false;
    }

    // A state that comes and goes explains only the errors about what it names.
    let must_name_it = problem.code.has(Property::Transient);
    if !must_name_it && !problem.subjects.are_all_listed() {
        return false;
    }

    let ids = Vec::from_iter(problem.subjects.ids());
    if let Some(name) = &subjects.topic {
        let partitions = Vec::from_iter(ids.iter().filter_map(|id| id.partition()));
        let is_named = partitions.iter().any(|(topic, index)| {
            topic == name && subjects.partition.is_none_or(|id| *index == id)
        });
        // The message may have the topic's ID in place of its name.
        let can_compare = !partitions.is_empty() && image.topics().by_name(name).is_some();
        return !is_named && (must_name_it || can_compare);
    }

    let Some(node) = subjects.node else { return false };
    let is_named = ids.contains(&&SubjectId::Node(node)) || problem.faulty_nodes.contains(&node);
    !is_named && (must_name_it || ids.iter().any(|id| matches!(id, SubjectId::Node(_))))
}

/// One code covers many settings, so the setting has to agree too.
fn is_about_other_config(problem: &Problem, message: &KnownMessage, subjects: &Subjects) -> bool {
    if [Code::SERVER_PROPERTIES, config_mismatch::RULE.code()].contains(&problem.code) {
        // A setting that only gets a note causes no error by itself.
        if problem.severity == Severity::Info {
            return true;
        }
        // Such a message is about the node as a whole.
        if message.settings.is_empty() && message.checks.is_empty() && subjects.config.is_none() {
            return false;
        }
        return find_named_setting(problem, message, subjects).is_none();
    }
    if problem.code == static_config_drift::RULE.code() {
        let mut keys = problem.subjects.ids().filter_map(SubjectId::config_key);
        return !keys.any(|key| is_about_setting(message, subjects, key));
    }
    // Such a config has no effect until a broker inherits it.
    if problem.code == orphan_broker_config::RULE.code() {
        return problem.severity == Severity::Info;
    }
    if problem.code == unread_config::RULE.code() {
        let keys = problem.subjects.ids().filter_map(SubjectId::config_key);
        return !keys.filter_map(find_wrong_key).any(|wrong| {
            wrong.meant_keys().iter().any(|key| is_about_setting(message, subjects, key))
        });
    }
    if !problem.has_itemized_subjects() {
        return false;
    }

    // Kafka: the message about too few brokers is the same for every topic.
    let mut ids = problem.subjects.ids();
    if problem.code == no_offsets_topic::RULE.code() {
        return match &subjects.topic {
            Some(topic) => !ids.any(|id| id.topic() == Some(topic)),
            None => message.kind == MessageKind::Refusal || problem.severity == Severity::Info,
        };
    }

    let Some(setting) = &subjects.config else { return false };
    // Kafka leaves out the prefix of a listener.
    problem.subjects.are_all_listed()
        && !ids.filter_map(SubjectId::config_key).any(|key| key.ends_with(setting))
}

/// The first of a problem's mistakes that is about a setting of the message.
pub(crate) fn find_named_setting<'a>(
    problem: &'a Problem,
    message: &KnownMessage,
    subjects: &Subjects,
) -> Option<&'a Subject> {
    problem.subjects.listed.iter().find(|subject| match &subject.id {
        SubjectId::Setting(key) => is_about_setting(message, subjects, key),
        _ => false,
    })
}

pub(super) fn is_about_setting(message: &KnownMessage, subjects: &Subjects, key: &str) -> bool {
    // Kafka leaves out the prefix of a listener.
    let is_named = subjects.config.as_ref().is_some_and(|named| {
        key == named || (key.starts_with("listener.name.") && key.ends_with(named))
    });
    is_named
        || message.settings.iter().any(|setting| match setting.split_once('*') {
            Some((start, ending)) => key.starts_with(start) && key.ends_with(ending),
            None => key == *setting,
        })
}
