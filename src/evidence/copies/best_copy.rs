//! Which copy of the metadata to keep: first the history with the best claim, then its newest
//! intact log.

use crate::evidence::copies::{Cluster, CommitProof, LogLineage, NodeIndex, Voters};
use std::cmp::Reverse;

impl Cluster {
    pub(super) fn choose_best_copy(&self) -> NodeIndex {
        let priority = |history: &&LogLineage| {
            let is_rejected =
                self.forks.iter().any(|fork| fork.node_to_discard == Some(history.nodes[0]));
            let has_intact = history.nodes.iter().any(|&node| !self.is_damaged(node));
            // A majority of the voters has records that another history lacks.
            let is_committed = history.commit_proof == Some(CommitProof::Majority)
                && self
                    .fork_offsets(history)
                    .max()
                    .is_some_and(|fork| history.committed_below > fork);
            (has_intact, !is_rejected, if is_committed { history.nodes.len() } else { 0 })
        };
        // Of equal ones `max_by_key` takes the last, and the newest come first.
        let history = self.lineages.iter().rev().max_by_key(priority).unwrap_or(&self.lineages[0]);
        let voters = Voters::from_node(&self.nodes[history.nodes[0]]);
        let rank = |&index: &NodeIndex| {
            let node = &self.nodes[index];
            let start = node
                .log
                .applicable_batches()
                .next()
                .map_or(node.log_end().1, |batch| batch.header.base_offset);
            let extent = (node.has_records(), !self.is_damaged(index), node.log_end());
            (
                extent,
                Reverse(node.damage_error_and_warning_counts()),
                Reverse(start),
                voters.contains(node),
            )
        };
        history.nodes.iter().rev().copied().max_by_key(rank).unwrap_or(0)
    }
}
