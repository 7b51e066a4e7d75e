//! How the copies of a cluster's metadata relate, and which one to keep.

use crate::base::problem::Code;
use crate::evidence::{Cluster, ForkKind, NodeIndex};
use crate::plan::Assessment;
use itertools::Itertools as _;

/// How the logs of a cluster relate, if there is no problem between them.
pub(crate) fn describe_agreement(cluster: &Cluster) -> String {
    let count = cluster.nodes.len();
    let best = cluster.best_node();
    let is_one_node =
        best.id().is_some() && cluster.nodes.iter().all(|node| node.id() == best.id());

    // Nothing says whose files are without an ID. They may be two downloads from one node.
    let ids: Option<Vec<_>> = cluster.nodes.iter().map(|node| node.id()).collect();
    let compared = match ids {
        Some(ids) => format!("{} nodes", ids.iter().unique().count()),
        None => format!("{count} copies"),
    };
    if !best.has_records() {
        "None of these nodes has any records.".to_owned()
    } else if is_one_node && cluster.nodes.iter().all(|node| node.log_end() == best.log_end()) {
        format!("These {count} copies of one node end at the same offset.")
    } else if is_one_node {
        format!(
            "These are {count} copies of one node, and {} is the newest intact one.",
            cluster.path_label(cluster.best_node_index)
        )
    } else if cluster.non_overlapping_pairs.len() == count * (count - 1) / 2 && count > 1 {
        "These files do not overlap, so they were not compared.".to_owned()
    } else if !cluster.non_overlapping_pairs.is_empty() {
        "Some of these files do not overlap, so they were not compared.".to_owned()
    } else if cluster.forks.is_empty() {
        format!("The metadata is consistent across {compared}.")
    } else {
        format!(
            "The metadata is consistent across {compared}, except for an uncommitted tail that \
             Kafka would truncate."
        )
    }
}

/// `None` if each of the newest copies has configs that Kafka should have deleted.
pub(crate) fn copy_to_keep(assessment: &Assessment) -> Option<NodeIndex> {
    let cluster = &assessment.cluster;
    let mut problems = assessment.diagnosis.causes.iter().map(|cause| &cause.problem);
    if problems.any(|problem| problem.code == Code::ORPHAN_TOPIC_CONFIG) {
        return cluster.best_copy_without_leftover_configs();
    }
    Some(cluster.best_node_index)
}

/// Names the copy that has all that the others have. Between copies that have diverged, or if
/// a damaged one goes further, the choice loses something and is left to the plan.
pub(super) fn describe_copy_to_keep(assessment: &Assessment) -> Option<String> {
    let cluster = &assessment.cluster;
    let index = copy_to_keep(assessment)?;
    let best = &cluster.nodes[index];
    let has_diverged = cluster.forks.iter().any(|fork| fork.kind != ForkKind::UncommittedTail);
    let is_newest = cluster.nodes.iter().all(|node| node.log_end() <= best.log_end());
    let is_intact = best.has_records() && !cluster.is_damaged(index);
    // A lone segment may be the newest, but it lacks everything older.
    let is_whole = !best.state().image().is_incomplete();
    // If a folder has several logs, it is only a guess which files belong to each.
    let is_guess = best.log.has_segment(best.log.path());
    if has_diverged || !is_newest || !is_intact || !is_whole || is_guess {
        return None;
    }

    let copy = cluster.path_label(index);
    Some(format!("If you keep only one copy of the metadata, keep {copy}."))
}
