//! What the disks add to the failed starts that a rule has found in the metadata.

use crate::base::problem::{Fix, Note, Problem};
use crate::evidence::Cluster;
use crate::evidence::log_dirs::StateWithDeletedTopics;

/// Adds a likely cause to the failed starts of combined nodes: a broker that was up when a topic
/// was deleted, and still has its directory.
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
    problem.fix(Fix::edit_files(action).when("if the error is about renaming a directory"))
}
