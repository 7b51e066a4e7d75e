//! Finds the subjects of problems: in the state for a rule, and on the nodes for all others.

use crate::base::ids::{NodeId, Offset};
use crate::base::problem::{Problem, Subject, SubjectId, SubjectRole};
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::log::file_name;
use crate::model::Id;
use crate::model::access::Acl;
use std::path::Path;

/// An object of the state as a subject.
pub(in crate::diagnosis) fn from_object(object: &Id, image: &Image) -> Subject {
    let topic = object.topic_name_unless_taken(image);
    let name = match object {
        Id::Partition(..) => object.name(topic),
        _ => object.describe(topic),
    };
    let subject = Subject::new(identify(object, image)).named(name);
    let selector = object.kind().appears_in_diffs().then(|| object.selector_text(topic).into());
    let role = match object {
        Id::Broker(_) => Some(SubjectRole::Broker),
        Id::Controller(_) => Some(SubjectRole::Controller),
        _ => None,
    };
    Subject { role, selector, tree_path: object.path(topic), ..subject }
}

/// A node in all of its roles. The commands know it as a broker, or else as a controller.
pub(in crate::diagnosis) fn from_node(id: NodeId, image: &Image) -> Subject {
    let mut selector = None;
    if image.cluster().brokers().contains_key(&id.0) {
        selector = Some(Id::Broker(id.0).selector_text(None).into());
    } else if image.cluster().controllers().contains_key(&id.0) {
        selector = Some(Id::Controller(id.0).selector_text(None).into());
    }
    Subject { selector, ..Subject::new(SubjectId::Node(id)) }
}

fn identify(object: &Id, image: &Image) -> SubjectId {
    let topic = object.topic().and_then(|id| image.topics().by_id(id));
    let config = |owner: Option<SubjectId>, key: &str| SubjectId::Config {
        owner: owner.map(Box::new),
        key: key.to_owned(),
    };

    match (object, topic) {
        (Id::Broker(id) | Id::Controller(id) | Id::Voter(id), _) => SubjectId::Node(NodeId(*id)),
        (Id::Topic(_), Some(topic)) => SubjectId::Topic(topic.name().to_string()),
        (Id::Partition(_, number), Some(topic)) => {
            SubjectId::Partition(topic.name().to_string(), *number)
        }
        (Id::Config(resource, key), _) => match ConfigResourceType(resource.kind) {
            ConfigResourceType::TOPIC => {
                config(Some(SubjectId::Topic(resource.name.to_string())), key)
            }
            ConfigResourceType::BROKER => {
                config(resource.name.parse().ok().map(|id| SubjectId::Node(NodeId(id))), key)
            }
            _ => config(None, key),
        },
        (Id::StaticConfig(id, key) | Id::EffectiveConfig(id, key), _) => {
            config(Some(SubjectId::Node(NodeId(*id))), key)
        }
        (Id::ConfigDifference(key), _) => config(None, key),
        (Id::User(principal), _) => SubjectId::Principal(principal.to_string()),
        (Id::Scram(_, user), _) => SubjectId::Principal(format!("User:{user}")),
        (Id::Acl(id), _) => {
            let record = image.acls().get(id);
            let acl = record.and_then(|record| Acl::read(image.records(), *record, false));
            acl.map_or(SubjectId::Other, |it| {
                SubjectId::Principal(it.binding.principal.to_string())
            })
        }
        (Id::EpochLeader(epoch), _) => {
            let leadership = image.quorum().leader_of(*epoch);
            leadership.map_or(SubjectId::Other, |it| SubjectId::Node(it.leader))
        }
        _ => SubjectId::Other,
    }
}

/// Adds the nodes on which a problem was found, and its file or partition directory there. `event`
/// is the offset at which it happened, if its location does not have one.
pub(in crate::diagnosis) fn add_nodes_and_file(
    problem: &mut Problem,
    cluster: &Cluster,
    nodes: &[NodeIndex],
    event: Option<Offset>,
) {
    if problem.has_itemized_subjects() {
        return;
    }
    let last_lost = problem.lost_offsets().map(|(_, last)| last);
    let event = event.or(problem.location.offset).or(last_lost);
    let lost_count =
        problem.lost_offsets().map(|(first, last)| last.0.abs_diff(first.0).saturating_add(1));

    let mut ids = cluster.node_ids(nodes);
    if let Some(path) = problem.location.file.clone() {
        // The nodes of the problem come first, because one may be inside another's directory.
        let candidates = nodes.iter().copied().chain(cluster.node_indexes());
        let owner = candidates.map(|node| &*cluster.nodes[node]).find(|node| owns(node, &path));
        if let Some(id) = identify_file(&path, owner) {
            let location = problem.location.clone();
            problem.subjects.add(Subject { event, lost_count, location, ..Subject::new(id) });
        }
        if ids.is_empty() {
            ids.extend(owner.and_then(Node::id));
        }
    }

    for id in ids {
        let node = from_node(id, cluster.best_node().state().image());
        problem.subjects.add(Subject { event, lost_count, ..node });
    }
    if problem.subjects.count == 0 {
        problem.subjects.add(Subject { event, lost_count, ..Subject::new(SubjectId::Cluster) });
    }

    // A damaged log has thousands of problems, most of them with a single subject.
    problem.subjects.listed.shrink_to_fit();
}

fn owns(node: &Node, path: &Path) -> bool {
    path.starts_with(node.path()) || node.log_dirs.iter().any(|disk| path.starts_with(&disk.path))
}

/// `None` for the directory that stands for the node itself, whose name differs between copies.
fn identify_file(path: &Path, owner: Option<&Node>) -> Option<SubjectId> {
    let mut name = file_name(path).into_owned();
    let Some(node) = owner else { return Some(SubjectId::File { node: None, name }) };

    let mut dirs = path.ancestors().take(2);
    if let Some(dir) = dirs.find_map(|dir| node.find_partition_dir(dir)) {
        let brokers = Vec::from_iter(node.id());
        let topic = dir.topic().to_owned();
        return Some(SubjectId::Replicas { topic, partition: dir.partition, brokers });
    }
    if path == node.path() && !node.log.storage().is_file(path) {
        return None;
    }

    // Each of a node's other log directories has files with the same names.
    let disk = node.log_dirs.iter().find(|disk| path.parent() == Some(&disk.path));
    if let Some(disk) = disk.filter(|disk| *disk.path != *node.path()) {
        name = format!("{}/{name}", file_name(&disk.path));
    }
    Some(SubjectId::File { node: node.id(), name })
}
