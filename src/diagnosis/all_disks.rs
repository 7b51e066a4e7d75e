//! Faults that show in the same way all over the disks, and so have one explanation.

use super::{Cause, Scope};
use crate::base::ids::{Timestamp, Uuid};
use crate::base::problem::{Code, Fix, FixAction, Note, Problem, Severity};
use crate::base::text::{HumanTime, Thousands, counted, join_all_with_noun};
use crate::evidence::log_dirs::{DirSuffix, PartitionDir, StateWithDeletedTopics};
use crate::evidence::{Cluster, NodeIndex};
use crate::predict::{NoSegments, Outcome};
use std::collections::{BTreeMap, BTreeSet};

pub(super) fn check_disks(cluster: &Cluster, outcome: &Outcome) -> Vec<Cause> {
    let causes = [check_no_segments(cluster, outcome), check_strayed_topics(cluster)];
    causes.into_iter().flatten().collect()
}

fn cause_on(problem: Problem, nodes: impl IntoIterator<Item = NodeIndex>) -> Cause {
    Cause { summary_names_nodes: true, ..Cause::new(problem, Scope::Node, nodes) }
}

fn check_no_segments(cluster: &Cluster, outcome: &Outcome) -> Option<Cause> {
    let no_segments = outcome.no_segments?;
    let summary = "there are no .log files here, either for the metadata or for any topic";
    let mut problem = Problem::without_location(Code::NoSegments, summary.to_owned());
    if let NoSegments::OnOnlyNode(id) = no_segments {
        let mut start = format!("no messages are left to recover. In that case, start node {id}");
        if !cluster.best_node().has_records() {
            start += ", which creates an empty cluster";
        }
        problem = problem
            .kafka_behavior(
                "They were probably left out of this copy, for example by a *.log ignore rule.",
            )
            .fix(Fix::new("copy the log directory again, including its .log files"))
            .fix(Fix::start([id], start).when("if the originals are gone too"));
    } else {
        let counts = outcome.loss.messages.iter().map(|loss| loss.gone.count());
        let gone = counts.fold(0, u64::saturating_add);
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
        let messages = count_messages(strays.iter().map(|(_, dir)| *dir));
        let evidence = format!(
            "The brokers renamed {replicas} of {topics} to *-stray. They hold {messages} from \
             before the new log."
        );
        problem.notes.push(Note::Remark(evidence));
        let mut keep = "do not remove the *-stray directories".to_owned();
        if !all_exist {
            keep += " or recreate the topics";
        }
        problem.fixes = vec![Fix::new(keep), Fix::new(advise_against_next_loss(cluster))];
    }
    problem.fixes.push(FixAction::Recover(advise_restoring(cluster, &strays)).into());
    Some(cause_on(problem, nodes))
}

/// `recover` has to be told which topic to keep if clients have created one of the same name since.
fn advise_restoring(cluster: &Cluster, strays: &[(NodeIndex, &PartitionDir)]) -> String {
    let topics = cluster.best_node().state().image().topics();
    let mut earlier_ids = BTreeMap::new();
    let mut current_ids = BTreeSet::new();
    for (_, dir) in strays.iter().filter(|(_, dir)| dir.may_have_messages()) {
        if let Some(current) = topics.by_name(dir.topic())
            && let Some(id) = dir.valid_topic_id()
            && id != current.id()
        {
            earlier_ids.insert(dir.topic(), id);
            current_ids.insert(current.id());
        }
    }

    let mut advice = "to restore them, stop all nodes and run `kraftlens recover`".to_owned();
    if earlier_ids.is_empty() {
        return advice;
    }
    advice += " with";
    for id in earlier_ids.values() {
        advice += &format!(" --keep-topic={id}");
    }

    let dirs = cluster.log_dirs().flat_map(|disk| &disk.partitions);
    let current =
        dirs.filter(|dir| dir.valid_topic_id().is_some_and(|id| current_ids.contains(&id)));
    let names: Vec<&str> = earlier_ids.into_keys().collect();
    format!(
        "{advice}. That would set aside the current {}, with {}",
        join_all_with_noun("topic", &names),
        count_messages(current)
    )
}

/// `3 messages`, going by the longest replica of each partition.
fn count_messages<'a>(dirs: impl Iterator<Item = &'a PartitionDir>) -> String {
    let mut longest: BTreeMap<(Option<Uuid>, i32), u64> = BTreeMap::new();
    for dir in dirs {
        if let Some(log) = dir.loaded_summary() {
            let count = longest.entry((dir.valid_topic_id(), dir.partition)).or_default();
            *count = log.end_offset.0.abs_diff(log.start_offset.0).max(*count);
        }
    }
    counted(Thousands(longest.into_values().fold(0, u64::saturating_add)), "message", "messages")
}

/// Adds a likely cause to the failed starts of combined nodes: a broker that was up when a topic was
/// deleted, and still has its directory.
// Kafka: a broker whose only log directory fails stops, and a failed rename counts (KAFKA-1194).
pub(super) fn explain_failed_starts(mut problem: Problem, cluster: &Cluster) -> Problem {
    let metadata = StateWithDeletedTopics::new(cluster.best_node().state(), cluster.log_dirs());
    let brokers = metadata.state.image().cluster().brokers();
    let undeleted = cluster.nodes.iter().find_map(|node| {
        let broker = brokers.get(&node.id()?.0).filter(|broker| !broker.fenced)?;
        node.partition_dirs().map(|(_, dir)| dir).find(|dir| {
            let deleted = dir.valid_topic_id().and_then(|id| metadata.deleted_topics.get(&id));
            let origin = deleted.and_then(|topic| topic.deletion_origin.as_ref());
            dir.suffix.is_none() && origin.is_some_and(|origin| origin.offset.0 > broker.epoch)
        })
    });
    let Some(dir) = undeleted else { return problem };

    problem.summary = format!("since topic {} was deleted, {}", dir.topic(), problem.summary);
    let cause = format!(
        "{} is still on disk, so the broker probably cannot rename it. This is a known problem on \
         Windows and on network shares.",
        dir.name
    );
    problem.notes.push(Note::Remark(cause));
    let action = format!(
        "move the directories of topic {} out of the log directory of each stopped node",
        dir.topic()
    );
    problem.fix(Fix::new(action).when("if the error is about renaming a directory"))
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
