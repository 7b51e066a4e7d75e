//! Finds the cause that both a logged failure and the files show.
//!
//! The same code is not enough: a problem on another node, in another file or of another topic does
//! not explain a message.

use super::catalog::{KnownMessage, MessageKind};
use super::server_log::{LoggedFailure, Subjects, partition_dir};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Problem, Subject, SubjectId};
use crate::diagnosis::rules::static_configs::{config_mismatch, unread_config};
use crate::diagnosis::rules::topics::no_offsets_topic;
use crate::diagnosis::{Cause, Diagnosis, Scope};
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::kafka::configs::find_wrong_key;
use crate::log::file_name;

/// The index of the cause in `diagnosis` that explains a failure.
pub(crate) fn find_confirming_cause(
    failure: &LoggedFailure,
    cluster: &Cluster,
    diagnosis: &Diagnosis,
) -> Option<usize> {
    let message = failure.message?;
    let subjects = &failure.subjects;

    let mut candidates = Vec::new();
    for (index, cause) in diagnosis.causes.iter().enumerate() {
        if is_on_other_node(cause, failure, cluster) {
            continue;
        }
        for problem in cause.problems() {
            let Some(likelihood) = message.codes().position(|code| has_code(problem, code)) else {
                continue;
            };
            if is_in_other_file(problem, subjects)
                || is_about_other_objects(problem, subjects, diagnosis.audited_state.image())
                || is_about_other_config(problem, message, subjects)
            {
                continue;
            }
            candidates.push(Candidate {
                lacks_offset: subjects.offset.is_none()
                    || problem.location.offset != subjects.offset,
                is_only_a_note: !cause.needs_action(),
                likelihood,
                index,
            });
        }
    }
    Some(candidates.into_iter().min()?.index)
}

/// The least is the best.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    lacks_offset: bool,
    is_only_a_note: bool,
    /// Its position among the causes of the message.
    likelihood: usize,
    index: usize,
}

/// Whether these may be the files of the node that logs under this id.
pub(crate) fn may_be_node(node: &Node, id: NodeId) -> bool {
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
    // Lagging replicas explain a message about a node only if they all point to that node.
    if let Some(node) = subjects.node
        && subjects.topic.is_none()
        && [Code::UNDER_MIN_ISR, Code::UNDER_REPLICATED_PARTITION].contains(&problem.code)
    {
        return !problem.faulty_nodes.contains(&node);
    }

    if !problem.has_itemized_subjects() || !problem.subjects.are_all_listed() {
        return false;
    }
    let mut nodes = Vec::new();
    for id in problem.subjects.ids() {
        if let SubjectId::Node(node) = id {
            nodes.push(*node);
        }
    }
    if let Some(node) = subjects.node
        && subjects.topic.is_none()
        && !nodes.is_empty()
    {
        return !nodes.contains(&node);
    }

    let Some(topic) = subjects.topic.as_ref().and_then(|name| image.topics().by_name(name)) else {
        return false;
    };
    let mut partitions = problem.subjects.ids().filter_map(SubjectId::partition).peekable();
    if partitions.peek().is_some() {
        return !partitions.any(|(name, index)| {
            name == &**topic.name() && subjects.partition.is_none_or(|id| index == id)
        });
    }

    // A broker only explains the trouble of partitions that it has.
    let Some(partition) = subjects.partition.and_then(|index| topic.partition(index)) else {
        return false;
    };
    nodes.retain(|node| image.cluster().brokers().contains_key(&node.0));
    let replicas = image.partition_view(partition).replicas;
    !nodes.is_empty() && !replicas.iter().any(|id| nodes.contains(&NodeId(id)))
}

/// One code covers many settings, so the setting has to agree too.
fn is_about_other_config(problem: &Problem, message: &KnownMessage, subjects: &Subjects) -> bool {
    if [Code::SERVER_PROPERTIES, config_mismatch::RULE.code()].contains(&problem.code) {
        // Such a message is about the node as a whole.
        if message.settings.is_empty() && message.checks.is_empty() && subjects.config.is_none() {
            return false;
        }
        return find_named_setting(problem, message, subjects).is_none();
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
            None => message.kind == MessageKind::Refusal,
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
        || message.settings.iter().any(|setting| match setting.strip_prefix('*') {
            Some(ending) => key.ends_with(ending),
            None => key == *setting,
        })
}
