//! The problems of one node's files: its metadata directory, whose its log directories are, and
//! whether their partitions fit the metadata.

pub(super) mod defect_fixes;
mod identity;
pub(super) mod metadata_files;
mod missing;
mod owners;
mod partitions;
mod segments;

use crate::base::error::Location;
use crate::base::problem::{Code, Defect, Fix, Problem, Problems, Severity, StartupEffect};
use crate::base::text::{counted, join_with_noun};
use crate::evidence::log_dirs::{
    DirSuffix, LogDir, METADATA_TOPIC, PartitionDir, StateWithDeletedTopics, is_or_was_controller,
    registered_dirs,
};
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::log::file_name;
use crate::predict::partition_dirs::ReplicaInventory;
use itertools::Itertools as _;
use rayon::prelude::*;
use std::sync::Arc;

const FAILED_DIR_BEHAVIOR: &str = "treats the log directory as failed, which can stop the broker";

/// Checks the log directories of every node against the metadata to keep, or against its own if
/// that has diverged.
pub(super) fn check_log_dirs(cluster: &Cluster) -> Vec<(ReplicaInventory, Problems)> {
    let load = |node: &Node| StateWithDeletedTopics::new(node.state(), cluster.log_dirs());
    let best = load(cluster.best_node());
    let diverged = cluster
        .node_indexes()
        .map(|node| (!cluster.agrees_with_best(node)).then(|| load(&cluster.nodes[node])));
    let diverged: Vec<_> = diverged.collect();
    // The checks of each broker go through all partitions of the cluster.
    let nodes = cluster.nodes.par_iter().zip(&diverged).map(|(node, diverged)| {
        let metadata = Some(diverged.as_ref().unwrap_or(&best))
            .filter(|metadata| metadata_applies_to(metadata, node));
        (
            node,
            metadata,
            ReplicaInventory::new(node, metadata.map(|metadata| metadata.state.image())),
        )
    });
    let mut nodes: Vec<_> = nodes.collect();
    let current = cluster.one_copy_per_node();
    let running = nodes.iter_mut().enumerate().filter(|(index, _)| current.contains(index));
    let mut reports: Vec<_> =
        running.filter_map(|(_, (node, _, report))| Some((node.id()?.0, report))).collect();
    ReplicaInventory::mark_lost_if_no_source(&mut reports, best.state.image());
    let checked = nodes.into_par_iter().map(|(node, metadata, report)| {
        let mut problems = check_node_log_dirs(cluster, node, metadata, &report);
        if let Some(metadata) = metadata {
            problems.push_all(check_deleted_topic_data(node, metadata));
            problems.push_all(segments::check_segments(
                cluster,
                node,
                &report,
                metadata.state.image(),
            ));
        }
        (report, problems)
    });
    checked.collect()
}

fn check_node_log_dirs(
    cluster: &Cluster,
    node: &Node,
    metadata: Option<&StateWithDeletedTopics>,
    inventory: &ReplicaInventory,
) -> Problems {
    let mut problems = Problems::default();
    let image = metadata.map(|metadata| metadata.state.image());
    identity::check_dir_identities(node, image, &mut problems);
    if let Some(metadata) = metadata {
        identity::check_registration(&metadata.state, node, inventory, &mut problems);
    }
    node.log_dirs.iter().for_each(|dir| check_dir_entries(node, dir, image, &mut problems));
    match metadata
        .and_then(|metadata| partitions::check_foreign_metadata(node, inventory, metadata))
    {
        Some(problem) => problems.push(problem),
        None => problems.push_all(partitions::check_partition_dirs(node, inventory, metadata)),
    }
    problems.retain_stored(|problem| {
        let is_same = |read: &Defect| {
            read.code == problem.code
                && (read.location.file == problem.location.file
                    || read.code == Code::NoMetaProperties)
        };
        !node.defects().stored().iter().any(is_same)
    });
    if let Some((metadata, id)) = metadata.zip(node.id()) {
        let registered = registered_dirs(metadata.state.image(), id.0);
        missing::check_missing_replicas(node, inventory, &registered, &mut problems);
        if cluster.absent_voters().is_empty() && metadata.missing_records_error().is_none() {
            problems.push_all(check_future_leader_epochs(node, metadata));
        }
        // The other disks may be fine elsewhere, unless the configuration has no others.
        let has_all = node
            .config
            .as_ref()
            .is_some_and(|file| file.metadata_and_log_dirs().len() == node.log_dirs.len());
        if registered.len() > node.log_dirs.len() && !has_all {
            problems.downgrade_to_info(&[Code::MissingLogDir, Code::UnregisteredDirectory]);
        }
    }
    if !cluster.nodes.iter().any(|node| node.has_records())
        && node.log.find_record_loss_defect().is_none()
    {
        problems.push_all(
            check_orphaned_partitions(node).or_else(|| check_formatted_without_log(cluster, node)),
        );
    }

    // A new node has yet to register. Formatting from 3.7 on writes a directory.id.
    if node.is_blank() && node.directory_id().is_some() {
        problems.downgrade_to_info(&[Code::UnregisteredNode]);
    }
    // The broker may have access that this user lacks.
    problems.downgrade_to_info(&[Code::UnreadableDirectory]);
    problems
}

/// Reports the files and directories that stop a broker.
fn check_dir_entries(node: &Node, dir: &LogDir, image: Option<&Image>, problems: &mut Problems) {
    let refuses = |problem: Problem| {
        problem.startup_effect(StartupEffect::Refuses, "refuses to start while it is there")
    };
    for path in dir.misnamed_files() {
        let summary =
            format!("{} is not named after its offset, as Kafka requires", file_name(&path));
        problems.push(refuses(Problem::new(Code::MisnamedFile, Location::file(path), summary)));
    }
    for name in &dir.malformed_checkpoints {
        let problem = Problem::new(
            Code::BadSideFile,
            Location::file(dir.path.join(name)),
            format!("{name} is malformed"),
        );
        problems.push(problem.severity(Severity::Error).kafka_behavior(FAILED_DIR_BEHAVIOR));
    }
    // Checked with Kafka 4.4.0: a missing or empty file does no harm.
    for path in dir.malformed_epoch_files() {
        let summary =
            format!("{} is malformed", path.strip_prefix(&dir.path).unwrap_or(&path).display());
        let problem = Problem::new(Code::BadSideFile, Location::file(path), summary)
            .severity(Severity::Error);
        problems.push(
            problem.kafka_behavior(FAILED_DIR_BEHAVIOR).fix(Fix::new(
                "move each malformed leader-epoch-checkpoint out of the log directory",
            )),
        );
    }
    // Kafka: only LogManager rejects other directories, and it does not scan a separate
    // metadata.log.dir.
    let is_skipped = dir.has_only_metadata()
        && image.zip(node.id()).is_some_and(|(image, id)| {
            let registered = registered_dirs(image, id.0);
            let is_separate = !registered.is_empty()
                && dir.directory_id().is_some_and(|id| !registered.contains(&id));
            is_separate
                || is_or_was_controller(image, id) && !image.cluster().brokers().contains_key(&id.0)
        });
    // A renamed metadata directory is reported with its log.
    let is_other = |name: &&str| {
        !is_skipped && (dir.metadata_dir.is_some() || !name.starts_with(METADATA_TOPIC))
    };
    for name in dir.unexpected_dirs.iter().map(AsRef::as_ref).filter(is_other) {
        let summary = format!("directory {name} is not named like a partition");
        problems.push(refuses(Problem::new(
            Code::UnexpectedDirectory,
            Location::file(dir.path.join(name)),
            summary,
        )));
    }
}

/// Whether the metadata is the one that the node's partitions would be compared with.
fn metadata_applies_to(metadata: &StateWithDeletedTopics, node: &Node) -> bool {
    let image = metadata.state.image();
    let voters = image.quorum().voter_ids();
    let is_observer =
        image.log().side_files().meta_properties.as_ref().and_then(|file| file.node_id);
    let is_observer = is_observer.is_some_and(|id| !voters.is_empty() && !voters.contains(&id));
    // A broker catches up with the leader before it looks at its partitions.
    let is_catching_up = is_observer && image.cluster().brokers().is_empty();
    let is_migrating = node.uses_zookeeper() && image.topics().is_empty();
    (image.provenance().offset.0 >= 0 || metadata.missing_records_error().is_some())
        && !is_catching_up
        && !is_migrating
}

/// Finds partitions that have seen leader epochs which the metadata has not handed out yet.
fn check_future_leader_epochs(node: &Node, metadata: &StateWithDeletedTopics) -> Option<Problem> {
    let topics = metadata.state.image().topics();
    let partitions = node
        .log_dirs
        .iter()
        .flat_map(|log_dir| log_dir.partitions.iter().map(move |dir| (log_dir, dir)));
    let mut ahead = partitions.filter_map(|(log_dir, dir)| {
        let expected =
            topics.by_id(dir.valid_topic_id()?)?.partition(dir.partition)?.leader_epoch();
        let epoch = dir.leader_epoch.filter(|epoch| dir.suffix.is_none() && *epoch > expected)?;
        Some((log_dir.path.join(&*dir.name), epoch, expected))
    });
    let (path, epoch, expected) = ahead.next()?;
    let count = counted(ahead.count() + 1, "partition has", "partitions have");
    let summary = "the metadata is older than the partitions on the disks, as after restoring it \
         from a backup";
    let problem = Problem::new(Code::MetadataBehindData, Location::file(path), summary)
        .expected_found(
            format!("leader epoch {expected} at most"),
            format!("leader epoch {epoch}; {count} such an epoch"),
        )
        .kafka_behavior(
            "starts without a warning, strays all newer topics, and may refuse or silently drop \
             new messages",
        );
    Some(problem.fix(Fix::new("copy them again").when("if the nodes were copied while they ran")))
}

/// Reports partitions of which no metadata is here.
fn check_orphaned_partitions(node: &Node) -> Option<Problem> {
    let location = Location::file(node.path());
    let strays = "starts an empty cluster if it is the only controller, and treats all partitions \
         as strays, which 3.4 deletes";
    let zookeeper_fix = Fix::new(
        "start it in ZooKeeper mode (Kafka 3.9 at most), then migrate; do not delete \
         meta.properties or format",
    );
    if node.uses_zookeeper() {
        let summary =
            "this is the log directory of a broker in ZooKeeper mode: its topics are in ZooKeeper";
        let problem = Problem::new(Code::ZookeeperDirectory, location, summary);
        return Some(if node.has_kraft_config() {
            problem.severity(Severity::Error).kafka_behavior(strays).fix(zookeeper_fix)
        } else {
            problem
        });
    }
    node.log_dirs
        .iter()
        .flat_map(|dir| &dir.partitions)
        .find(|partition_dir| partition_dir.suffix.is_none())?;
    let find = "look for __cluster_metadata-0 in metadata.log.dir and the other log.dirs, and \
         give that directory too";
    let restore = Fix::new("restore its old meta.properties, and start it in ZooKeeper mode");
    let mut problem = Problem::new(
        Code::MissingLogEnd,
        location,
        "this log directory has partitions, but no metadata log",
    )
    .kafka_behavior(strays);

    // A node that has a metadata directory has run in KRaft mode, with its metadata here.
    if node.log.dir().is_none() {
        problem.fixes.push(Fix::new(find));
        problem.fixes.push(restore.when("if it used ZooKeeper"));
    }
    Some(problem)
}

/// Reports disks with nothing but `meta.properties`. A new data disk looks the same, but as a
/// backup this is worthless.
fn check_formatted_without_log(cluster: &Cluster, node: &Node) -> Option<Problem> {
    let is_bare = |node: &Arc<Node>| node.log.dir().is_none() && node.log.files().is_empty();
    let problem =
        Problem::new(Code::EmptyLog, Location::file(node.path()), "there is no metadata log here");
    let fix = Fix::new(
        "unless the node is new, look for __cluster_metadata-0 in its other log directories",
    );
    (node.meta_properties().is_some() && cluster.nodes.iter().all(is_bare))
        .then(|| problem.severity(Severity::Warning).fix(fix))
}

/// Reports the messages of deleted topics that are still on the disk: the last chance to undo a
/// mistake.
fn check_deleted_topic_data(node: &Node, metadata: &StateWithDeletedTopics) -> Option<Problem> {
    let is_deleted = |dir: &&PartitionDir| {
        let has_no_topic = dir
            .valid_topic_id()
            .is_some_and(|id| metadata.state.image().topics().by_id(id).is_none());
        dir.suffix == Some(DirSuffix::Delete)
            && dir.may_have_messages()
            && has_no_topic
            && metadata.missing_records_error().is_none()
    };
    let deleted = node.log_dirs.iter().flat_map(|dir| &dir.partitions).filter(is_deleted);
    let topics: Vec<&str> = deleted.map(PartitionDir::topic).sorted().dedup().collect();
    let summary = format!(
        "the messages of the deleted {} are still in -delete directories",
        join_with_noun("topic", &topics)
    );
    let problem = Problem::new(Code::DeletedTopicData, Location::file(node.path()), summary);
    let fix = Fix::new("save a copy of the -delete directories before a broker starts")
        .when("if that was a mistake");
    (!topics.is_empty()).then(|| {
        problem.kafka_behavior("deletes them permanently, a minute after it starts").fix(fix)
    })
}
