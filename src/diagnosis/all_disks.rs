//! Faults that show in the same way all over the disks, and so have one explanation.

use super::{Cause, Scope};
use crate::base::ids::{NodeId, Timestamp};
use crate::base::problem::{Code, Fix, Problem, Severity};
use crate::base::text::{HumanTime, Thousands, counted};
use crate::evidence::log_dirs::{DirSuffix, PartitionDir, StateWithDeletedTopics, registered_dirs};
use crate::evidence::{Cluster, NodeIndex};
use crate::history::shutdown::has_broker_files;
use crate::predict::Outcome;
use std::collections::BTreeSet;

pub(super) fn check_disks(cluster: &Cluster, outcome: &Outcome) -> Vec<Cause> {
    let causes = [check_no_segments(cluster, outcome), check_strayed_topics(cluster)];
    causes.into_iter().flatten().collect()
}

fn cause_on(problem: Problem, nodes: impl IntoIterator<Item = NodeIndex>) -> Cause {
    Cause { summary_names_nodes: true, ..Cause::new(problem, Scope::Node, nodes) }
}

fn check_no_segments(cluster: &Cluster, outcome: &Outcome) -> Option<Cause> {
    let mut dirs = cluster.log_dirs().flat_map(|disk| &disk.partitions);
    let has_segment = cluster.nodes.iter().any(|node| !node.log.segments().is_empty())
        || dirs.any(|dir| {
            dir.loaded_summary().is_none_or(|log| log.newest_segment_base_and_size.is_some())
        });
    let gone =
        outcome.loss.messages.iter().map(|loss| loss.gone.count()).fold(0, u64::saturating_add);
    // A repair leaves the metadata without segments.
    let was_repaired = cluster.log_dirs().any(|disk| !disk.recovery_backup_dirs.is_empty());
    if has_segment || was_repaired || (gone == 0 && !has_only_metadata_indexes(cluster)) {
        return None;
    }

    let summary = "there are no .log files here, either for the metadata or for any topic";
    let mut problem = Problem::without_location(Code::NoSegments, summary.to_owned());
    if let Some(id) = only_node_of_cluster(cluster) {
        let mut start = format!("no messages are left to recover. Start node {id}");
        if !cluster.best_node().has_records() {
            start += ", which creates an empty cluster";
        }
        problem = problem
            .kafka_behavior(
                "They were probably left out of this copy, for example by a *.log ignore rule.",
            )
            .fix(Fix::new("copy the log directory again, including its .log files"))
            .fix(Fix::new(start).when("if the originals are gone too").with_nodes_to_start([id]));
    } else {
        let mut lost = "the newest metadata is".to_owned();
        if gone > 0 {
            let messages = counted(Thousands(gone), "message", "messages");
            lost = format!("{messages} and the newest metadata are");
        }
        problem =
            problem.kafka_behavior(format!("Unless they were left out of this copy, {lost} lost."));
    }
    Some(cause_on(problem, cluster.node_indexes()))
}

/// Whether every node is an entire log directory whose metadata log has left its indexes behind.
fn has_only_metadata_indexes(cluster: &Cluster) -> bool {
    cluster.nodes.iter().all(|node| {
        let Some(dir) = node.log.dir() else { return false };
        let files = node.log.storage().list(dir).unwrap_or_default();
        has_broker_files(&node.log)
            && files.iter().any(|file| file.extension().is_some_and(|end| end == "index"))
    })
}

/// The id of the node, if it is the only voter and no other node or disk can have messages.
fn only_node_of_cluster(cluster: &Cluster) -> Option<NodeId> {
    let [node] = cluster.nodes.as_slice() else { return None };
    let id = node.id()?;
    let image = node.state().image();
    let is_only_broker = image.cluster().brokers().keys().all(|broker| *broker == id.0);
    let has_all_disks = registered_dirs(image, id.0).into_iter().all(|dir| node.has_directory(dir))
        && (node.config.is_none() || node.has_all_configured_disks());
    (cluster.voters().ids == [id] && is_only_broker && has_all_disks).then_some(id)
}

/// Reports the `-stray` directories of partitions that the metadata has neither kept nor deleted.
fn check_strayed_topics(cluster: &Cluster) -> Option<Cause> {
    let mut strays: Vec<(NodeIndex, &PartitionDir)> = Vec::new();
    for index in cluster.one_copy_per_node() {
        let dirs = cluster.nodes[index].partition_dirs().map(|(_, dir)| (index, dir));
        strays.extend(dirs.filter(|(_, dir)| dir.suffix == Some(DirSuffix::Stray)));
    }
    if strays.len() < 2 || !cluster.best_node().has_records() {
        return None;
    }

    let metadata = StateWithDeletedTopics::new(cluster.best_node().state(), cluster.log_dirs());
    strays.retain(|(_, dir)| metadata.has_no_trace_of(dir));
    if !strays.iter().any(|(_, dir)| dir.may_have_messages()) {
        return None;
    }

    // A node that ran on its own before it joined has strays of topics that the cluster has too.
    // That is a warning about this node.
    let topics = metadata.state.image().topics();
    let all_exist = strays.iter().all(|(_, dir)| topics.by_name(dir.topic()).is_some());
    let brokers = cluster.nodes.iter().filter(|node| node.partition_dirs().next().is_some());
    if all_exist && brokers.count() > 1 && strays.iter().all(|(node, _)| *node == strays[0].0) {
        return None;
    }

    let topics: BTreeSet<&str> = strays.iter().map(|(_, dir)| dir.topic()).collect();
    let topics = counted(Thousands(topics.len() as u64), "topic", "topics");
    let replicas = counted(Thousands(strays.len() as u64), "replica", "replicas");
    let summary = format!(
        "the brokers renamed {replicas} of {topics} to *-stray because they are not in the metadata"
    );

    // In records that are no longer here, the topics may have been deleted on purpose.
    let severity = if metadata.has_full_history { Severity::Error } else { Severity::Warning };
    let mut problem =
        Problem::without_location(Code::StrayDirectory, summary).severity(severity).kafka_behavior(
            "The messages are still in the *-stray directories. Kafka does not serve them, and \
             never deletes them.",
        );

    let mut nodes: BTreeSet<NodeIndex> = strays.iter().map(|(node, _)| *node).collect();
    if let Some(begin) = find_new_beginning(cluster, &metadata, &strays) {
        nodes.extend(cluster.one_copy_per_node());
        problem.summary =
            format!("the cluster lost its metadata and began a new log at {}", HumanTime(begin));
        let evidence = format!(
            "The brokers renamed {replicas} of {topics} to *-stray. The messages in them are \
             older than the new log."
        );
        problem.labeled_facts.push(("set aside".to_owned(), evidence));
        let mut keep = "do not remove the *-stray directories".to_owned();
        if !all_exist {
            keep += " or recreate the topics";
        }
        problem.fixes = vec![Fix::new(keep), Fix::new(advise_against_next_loss(cluster))];
    }
    let restore = Fix::new("to restore them, stop all nodes and run `kraftlens recover`");
    problem.fixes.push(restore.needing_outage().running_recover());
    Some(cause_on(problem, nodes))
}

/// The time of the log's very first record, if the strays are from before it.
fn find_new_beginning(
    cluster: &Cluster,
    metadata: &StateWithDeletedTopics,
    strays: &[(NodeIndex, &PartitionDir)],
) -> Option<Timestamp> {
    if !metadata.has_full_history {
        return None;
    }
    let log = cluster.best_node().state().image().longest_log();
    let begin = log.batches().next()?.header.base_timestamp;

    // Producers set these times, so a few may be wrong.
    let times: Vec<i64> =
        strays.iter().filter_map(|(_, dir)| dir.loaded_summary()?.max_timestamp).collect();
    let older_count = times.iter().filter(|time| (0..begin.0).contains(*time)).count();
    (older_count * 2 > times.len()).then_some(begin)
}

fn advise_against_next_loss(cluster: &Cluster) -> &'static str {
    if cluster.log_dirs().any(|disk| disk.has_only_metadata()) {
        "make sure that metadata.log.dir is on a persistent volume, especially on the \
         controllers, or this will happen again at the next shutdown"
    } else {
        "find out what removed __cluster_metadata-0 on the controllers, or it may happen again"
    }
}
