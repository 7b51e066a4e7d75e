//! Which records are known to be committed.
//!
//! The high watermark is not stored on disk. Two things are certain: a snapshot contains only
//! committed records, and records of the newest epoch that a majority of the voters has are
//! committed (Raft, as `KafkaRaftClient` implements it). Anything else is only a possibility.

use crate::base::ids::{NodeId, Offset};
use crate::base::sort::sorted_by_key;
use crate::evidence::copies::{Cluster, CommitProof, LogLineage, NodeIndex, Voters};
use std::cmp::Reverse;
use std::collections::BTreeMap;

impl Cluster {
    /// The offset below which a history is known to be committed.
    pub(super) fn find_commit_point(&self, history: &LogLineage) -> Option<(Offset, CommitProof)> {
        let newest = &self.nodes[history.nodes[0]];
        let snapshots = history.nodes.iter().filter_map(|&node| self.nodes[node].snapshot_end());
        let mut proofs: Vec<_> = snapshots.map(|end| (end, CommitProof::Snapshot)).collect();
        // Damage may hide a change of the voters.
        let is_current = |node: &&NodeIndex| {
            !self.is_damaged(**node) && self.nodes[**node].log_end().0 == newest.log_end().0
        };
        let voters = Voters::from_node(
            history.nodes.iter().find(is_current).map_or(newest, |&node| &self.nodes[node]),
        );
        let mut ends: BTreeMap<Option<NodeId>, Offset> = BTreeMap::new();
        for (index, node) in self.nodes.iter().enumerate().filter(|(_, node)| voters.contains(node))
        {
            if self.unused_copies.contains(&index) {
                continue;
            }
            let mut end = node.contiguous_end();
            if !history.nodes.contains(&index) {
                end = end.min(self.fork_offsets(history).min().unwrap_or(Offset(0)));
            }
            ends.entry(node.id()).and_modify(|known| *known = end.max(*known)).or_insert(end);
        }
        let ends = sorted_by_key(ends.into_values(), |end| Reverse(*end));
        if ends.len() == voters.ids.len() && ends.len() > 1 {
            proofs.extend(ends.last().map(|end| (*end, CommitProof::AllVoters)));
        }
        let is_of_last_epoch = |end: &&Offset| {
            newest
                .log
                .trusted_batch_at(end.plus(-1))
                .is_some_and(|batch| batch.header.epoch == newest.log_end().0)
        };
        proofs.extend(
            ends.get(voters.majority() - 1)
                .filter(is_of_last_epoch)
                .map(|end| (*end, CommitProof::Majority)),
        );
        proofs.into_iter().filter(|(end, _)| *end > Offset(0)).max_by_key(|(end, _)| *end)
    }
}
