//! The problems of one node's files: its metadata directory, whose its log directories are, and
//! whether their partitions fit the metadata.

pub(super) mod defect_fixes;
pub(super) mod denied;
mod full_disk;
mod identity;
pub(super) mod liveness;
pub(super) mod metadata_files;
mod obstacles;
mod partitions;
mod retention;

use super::{Cause, Scope, Situation};
use crate::base::error::Location;
use crate::base::problem::{Code, Defect, Fix, FixAction, Problem, Problems, Severity};
use crate::base::text::{HumanTime, counted, join_with_noun};
use crate::evidence::log_dirs::{DirSuffix, PartitionDir, StateWithDeletedTopics};
use crate::evidence::{Cluster, Node, NodeIndex, RunState};
use crate::predict::{
    DataAhead, Outcome, StartCondition, UnknownNumber, find_later_message, metadata_for_node,
};
use itertools::Itertools as _;
use rayon::prelude::*;
use std::sync::Arc;

/// The problems of the log directories of each node, by [`NodeIndex`].
pub(super) fn check_log_dirs(
    cluster: &Cluster,
    situation: &Situation,
    outcome: &Outcome,
) -> Vec<Problems> {
    let may_be_running = may_be_running(cluster, situation);
    let best = StateWithDeletedTopics::new(cluster.best_node().state(), cluster.log_dirs());
    let checked = cluster.node_indexes().into_par_iter().map(|index| {
        let metadata = match metadata_for_node(cluster, index) {
            Some(state) if std::ptr::eq(state, cluster.best_node().state()) => Some(&best),
            Some(state) => Some(&StateWithDeletedTopics::new(state, cluster.log_dirs())),
            None => None,
        };
        check_node_log_dirs(cluster, index, metadata, outcome, may_be_running)
    });
    checked.collect()
}

fn may_be_running(cluster: &Cluster, situation: &Situation) -> bool {
    let best = cluster.best_node();
    let may_be_live_copy = match best.run_state() {
        RunState::KilledOrCopied => !best.is_in_place(),
        RunState::Unknown => cluster.nodes.len() == 1,
        RunState::Running | RunState::Stopped => false,
    };
    cluster.has_running_node()
        || (may_be_live_copy && matches!(situation, Situation::Running { .. }))
}

/// Reports each interrupted `apply`.
pub(super) fn check_interrupted_applies(cluster: &Cluster) -> Vec<Cause> {
    let mut causes = Vec::new();
    for (index, node) in cluster.nodes.iter().enumerate() {
        let Some(dir) = node.interrupted_apply_dir() else { continue };
        let summary = "`kraftlens apply` was interrupted";
        let advice = "run `kraftlens apply` again, with or without --undo. Do not change any \
            files manually";
        let problem = Problem::new(Code::PartlyAppliedPlan, Location::file(dir), summary);
        causes.push(Cause::new(problem.fix(Fix::new(advice)), Scope::Node, [index]));
    }
    causes
}

fn check_node_log_dirs(
    cluster: &Cluster,
    index: NodeIndex,
    metadata: Option<&StateWithDeletedTopics>,
    outcome: &Outcome,
    may_be_running: bool,
) -> Problems {
    let node = &cluster.nodes[index];
    let start = &outcome.nodes[index];
    let image = metadata.map(|metadata| metadata.state.image());
    let mut problems = Problems::default();

    for obstacle in &start.obstacles {
        // The others come from the rules and from the metadata files, which report them.
        let is_about_log_dirs = matches!(
            obstacle.condition,
            StartCondition::Identity
                | StartCondition::SpaceAndRights
                | StartCondition::PartitionDirs
        );
        if is_about_log_dirs && !is_reported_with_metadata(node, &obstacle.defect) {
            problems.push(obstacles::describe_obstacle(
                &obstacle.defect,
                node,
                cluster.profile(index),
                image,
            ));
        }
    }
    for dir in &node.log_dirs {
        problems.push_all(identity::check_directory_id(dir, image));
    }
    if let Some(metadata) = metadata {
        identity::check_registration(&metadata.state, node, start, &mut problems);
        problems.push_all(retention::check_stuck_retention(node, metadata.state.image()));
    }

    match metadata
        .and_then(|metadata| partitions::check_foreign_metadata(node, &start.dirs, metadata))
    {
        Some(problem) => problems.push(problem),
        None => problems.push_all(partitions::check_partition_dirs(node, &start.dirs, metadata)),
    }
    let ahead = outcome.data_ahead.iter().filter(|ahead| ahead.node == index);
    problems.push_all(ahead.map(describe_data_ahead));
    if outcome.data_ahead.is_empty() {
        problems.push_all(check_message_times(cluster, node));
    }
    if let Some(problem) = metadata.and_then(|metadata| check_deleted_topic_data(node, metadata)) {
        // On a running broker this is normal for a minute after each deletion. But whoever stopped
        // the nodes within that minute may be trying to undo it, and the next start ends that
        // chance.
        let severity = if may_be_running { Severity::Info } else { Severity::Warning };
        problems.push(problem.severity(severity));
    }

    let has_metadata = cluster.nodes.iter().any(|node| node.has_records());
    if !has_metadata && node.log.find_record_loss_defect().is_none() {
        problems.push_all(
            check_orphaned_partitions(node).or_else(|| check_formatted_without_log(cluster, node)),
        );
    }

    // The broker may have access that this user lacks.
    problems.downgrade_to_info(&[Code::UnreadableDirectory]);
    // A removed controller that is not started harms no other node.
    if cluster.nodes.len() > 1 {
        problems.downgrade_to_info(&[Code::REMOVED_CONTROLLER]);
    }
    problems
}

/// Whether [`metadata_files::check_files`] has the same defect.
fn is_reported_with_metadata(node: &Node, defect: &Defect) -> bool {
    defect.code == Code::WrongOwner
        || node.defects().stored().iter().any(|read| {
            read.code == defect.code
                && (read.location.file == defect.location.file
                    || read.code == Code::NoMetaProperties)
        })
}

fn describe_data_ahead(ahead: &DataAhead) -> Problem {
    let summary =
        "the metadata is older than the partition data, as if it was restored from a backup";
    let problem = Problem::new(Code::MetadataBehindData, Location::file(&*ahead.path), summary)
        .kafka_behavior(
            "Kafka would start without a warning and rename the partitions of all newer topics to \
             *-stray. It could also reject or silently drop new messages.",
        )
        .fix(Fix::new("copy them again").when("if the nodes were copied while running"));

    let count = counted(ahead.count, "partition is", "partitions are");
    match ahead.unknown {
        UnknownNumber::LeaderEpoch { found, current } => problem.expected_found(
            format!("leader epoch {current} or lower"),
            format!("leader epoch {found}; {count} newer than the metadata"),
        ),
        UnknownNumber::ProducerId { found, next } => problem.expected_found(
            format!("producer IDs below {next}"),
            format!("producer ID {found}; {count} newer than the metadata"),
        ),
    }
}

/// Warns of messages from long after the last record. That is all that old metadata leaves to see
/// if no leader or producer has changed since.
fn check_message_times(cluster: &Cluster, node: &Node) -> Option<Problem> {
    let best = cluster.best_node();
    // A running node has current metadata, and an absent voter may have.
    if cluster.has_running_node() || !cluster.absent_voters().is_empty() || !best.has_records() {
        return None;
    }
    let end = best.state().image().provenance().time;
    let (disk, dir, newest) = node.partition_dirs().find_map(|(disk, dir)| {
        let summary = dir.loaded_summary()?;
        let newest = find_later_message([summary].into_iter(), end)?;
        // Older messages come after it, so it was not written at that time.
        let late = summary.late_first_segment.as_ref();
        let is_misdated = late.is_some_and(|late| late.max_timestamp >= newest.0);
        (!is_misdated).then_some((disk, dir, newest))
    })?;

    // With metadata.max.idle.interval.ms=0, the log of a quiet cluster ends long before it stops.
    let mut records = best.log.applicable_batches().rev().flat_map(|batch| batch.records());
    if !records.any(|record| record.is_ok_and(|record| record.is_no_op())) {
        return None;
    }

    let summary = format!(
        "{} has a message from {}, long after the metadata ends",
        dir.name,
        HumanTime(newest)
    );
    let location = Location::file(disk.path.join(&*dir.name));
    let recover = "look for a newer copy, or run `kraftlens recover`, before starting any node";
    let fix =
        Fix::from(FixAction::Recover(recover.to_owned())).when("if the metadata is from a backup");
    let problem = Problem::new(Code::MetadataBehindData, location, summary)
        .severity(Severity::Warning)
        .kafka_behavior(
            "Either the metadata is from a backup, or a producer uses future timestamps. If it is \
             from a backup, Kafka would start without the later changes and apply the old \
             retention settings.",
        )
        .fix(fix);
    Some(problem)
}

/// Reports partitions of which no metadata is here.
fn check_orphaned_partitions(node: &Node) -> Option<Problem> {
    let location = Location::file(node.path());
    let strays = "If this is the only controller, Kafka would start an empty cluster and treat \
        all partitions as strays. Kafka 3.4 deletes strays.";
    let zookeeper_fix = Fix::new(
        "switch it back to ZooKeeper mode (Kafka 3.9 or earlier), then migrate. Do not delete \
         meta.properties or format the directory",
    );
    if node.uses_zookeeper() {
        let summary = "this log directory belongs to a broker in ZooKeeper mode";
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
                pass that directory too";
    let restore = Fix::new("restore its old meta.properties, and switch it back to ZooKeeper mode");
    let mut problem = Problem::new(
        Code::MissingLogEnd,
        location,
        "this log directory has partitions but no metadata log",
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
        "the messages of the deleted {} are still in *-delete directories",
        join_with_noun("topic", &topics)
    );
    let problem = Problem::new(Code::DeletedTopicData, Location::file(node.path()), summary);
    let action = if node.is_running() {
        "back up the *-delete directories immediately"
    } else {
        "back up the *-delete directories before starting any broker. `kraftlens recover \
         --undelete` can restore the topic"
    };
    let fix = Fix::new(action).when("if the deletion was a mistake");
    (!topics.is_empty()).then(|| {
        problem
            .kafka_behavior(
                "Kafka would remove them permanently one minute after the deletion or after \
                 startup.",
            )
            .fix(fix)
    })
}
