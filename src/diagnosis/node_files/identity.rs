//! Compares the identities of a node's log directories with the registrations and the voters.

use crate::base::error::Location;
use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Code, Problem, Problems, Severity};
use crate::base::text::join_and;
use crate::diagnosis::rule_runner::run_log_dir_rules;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::{LogDir, MetaPropertiesError, registered_dirs};
use crate::evidence::{Node, NodeProfile};
use crate::image::{Image, State, record_location};
use crate::kafka::levels;
use crate::predict::NodeStart;
use crate::predict::partition_dirs::assigned_directory;
use itertools::Itertools as _;

/// A problem in the `meta.properties` of a log directory.
fn meta_properties_problem(code: Code, dir: &LogDir, summary: impl Into<String>) -> Problem {
    Problem::new(code, Location::file(dir.path.join("meta.properties")), summary)
}

/// Notes a `meta.properties` that does not show the directory id, although Kafka starts with it.
pub(super) fn check_directory_id(dir: &LogDir, image: Option<&Image>) -> Option<Problem> {
    if let Err(MetaPropertiesError::Unreadable(reason)) = &dir.meta_properties {
        let summary = format!("cannot read meta.properties: {reason}");
        return Some(meta_properties_problem(Code::UnreadableDirectory, dir, summary));
    }

    let level = image.and_then(|image| image.features().metadata_version());
    let needs_id = level.is_none_or(|(level, _)| level >= levels::DIRECTORY_ASSIGNMENT);
    if dir.properties()?.directory_id.is_some() || !needs_id {
        return None;
    }
    let problem =
        meta_properties_problem(Code::NoDirectoryId, dir, "the log directory has no directory.id");
    Some(problem.kafka_behavior("Kafka 3.7 and later would add one on startup."))
}

/// Compares the log directories of a node with its registrations and the voters.
pub(super) fn check_registration(
    state: &State,
    node: &Node,
    start: &NodeStart,
    problems: &mut Problems,
) {
    let image = state.image();
    let Some(id) = node.id() else { return };
    run_rules(state, node, id, problems);

    // With another broker's disk here, the missing directories are in another machine too.
    let others = image.cluster().brokers().keys().filter(|other| **other != id.0);
    if others.flat_map(|other| registered_dirs(image, *other)).any(|dir| node.has_directory(dir)) {
        return;
    }

    problems.push_all(check_node_id(image, node, id));
    for dir in &node.log_dirs {
        problems.push_all(check_is_registered(image, dir, id, start));
    }
    for (directory, _) in start.disks.iter().filter(|(_, presence)| *presence == Presence::Gone) {
        let summary = format!("the log directory with directory.id {directory} is missing");
        problems.push(Problem::without_location(Code::MissingLogDir, summary).kafka_behavior(
            "Kafka would keep its replicas offline as long as the failed directory is in \
             log.dirs. Once it is removed from log.dirs, Kafka would recreate them in the other \
             directories.",
        ));
    }
}

fn run_rules(state: &State, node: &Node, id: NodeId, problems: &mut Problems) {
    let registered = registered_dirs(state.image(), id.0);
    for dir in node.log_dirs.iter().filter(|dir| dir.properties().is_some()) {
        // A node's only disk gets the metadata at the next start, unless it is one of a broker's
        // other disks.
        let is_new = node.log_dirs.len() == 1
            && dir.partitions.is_empty()
            && dir.directory_id().is_some_and(|directory| !registered.contains(&directory));
        let is_for_metadata = dir.metadata_dir.is_some() || is_new;

        for problem in run_log_dir_rules(state, (id, dir.directory_id()), is_for_metadata) {
            // A problem in the metadata is the same for every directory, so report it once.
            if !problems.stored().contains(&problem) {
                problems.push(problem);
            }
        }
    }
}

fn check_node_id(image: &Image, node: &Node, id: NodeId) -> Option<Problem> {
    let brokers = image.cluster().brokers();
    // Controllers register from 3.7-IV0 on, and leader changes list the voters.
    let lists_all_nodes = image.features().level(levels::METADATA_VERSION)
        >= levels::CONTROLLER_REGISTRATION
        || !image.quorum().leader_history().is_empty();
    let registered = NodeProfile::from_metadata(image, id);
    let is_known = registered.is_broker || registered.is_controller;
    if is_known || !lists_all_nodes || image.log().find_record_loss_defect().is_some() {
        return None;
    }

    let known = brokers.keys().chain(image.cluster().controllers().keys());
    let known = join_and(known.sorted().dedup());
    let expected = if known.is_empty() { "none".to_owned() } else { format!("one of {known}") };
    let summary = format!("node.id {id} does not match any registered broker, controller or voter");
    let problem = meta_properties_problem(Code::UnregisteredNode, node.log_dirs.first()?, summary)
        .expected_found(expected, format!("node.id {id}"))
        .kafka_behavior(
            "Kafka would refuse to start if server.properties has a different node.id. Otherwise, \
             it would register as a new node.",
        );

    // A new node has yet to register. Formatting from 3.7 on writes a directory.id.
    let is_new = node.is_blank() && node.directory_id().is_some();
    Some(if is_new { problem.severity(Severity::Info) } else { problem })
}

fn check_is_registered(
    image: &Image,
    dir: &LogDir,
    id: NodeId,
    start: &NodeStart,
) -> Option<Problem> {
    let directory = dir.directory_id()?;
    let registered = registered_dirs(image, id.0);
    let mut voters = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
    // A separate metadata.log.dir is not in the broker's log.dirs.
    let is_for_metadata = dir.has_only_metadata()
        || voters.any(|voter| voter.id == id && voter.directory_id == directory);
    if registered.is_empty() || registered.contains(&directory) || is_for_metadata {
        return None;
    }

    // A directory that fails is taken out of the registration, but keeps its replicas.
    if let Some(assignment) = find_assignment(image, dir, id, directory) {
        let summary =
            format!("the directory that broker {id} is not using is {}", dir.path.display());
        let mut problem = meta_properties_problem(Code::UnregisteredDirectory, dir, summary)
            .severity(Severity::Info);
        problem.caused_by = Some((assignment, "replicas are still assigned to it".to_owned()));
        return Some(problem);
    }

    let summary = format!("broker {id} has not registered this log directory");
    let problem = meta_properties_problem(Code::UnregisteredDirectory, dir, summary)
        .expected_found(
            format!("one of {}", registered.iter().join(", ")),
            format!("directory.id {directory}"),
        )
        .kafka_behavior("The broker would register it on its next startup.");

    // While a registered disk may be fine elsewhere, this one may just have been added.
    let may_be_added = start.disks.iter().any(|(_, presence)| *presence == Presence::NotGiven);
    Some(if may_be_added { problem.severity(Severity::Info) } else { problem })
}

/// The record of a partition on a disk whose replica is assigned to that disk's `directory` id.
fn find_assignment(image: &Image, disk: &LogDir, id: NodeId, directory: Uuid) -> Option<Location> {
    disk.partitions.iter().find_map(|dir| {
        let partition = image.topics().by_id(dir.valid_topic_id()?)?.partition(dir.partition)?;
        let assigned = assigned_directory(&image.partition_view(partition), id.0)?;
        (assigned == directory).then(|| record_location(image.log(), partition.last_record()))
    })
}
