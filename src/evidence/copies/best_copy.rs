//! Which copy of the metadata to keep: first the history with the best claim, then its newest
//! intact log.

use crate::base::ids::Offset;
use crate::evidence::copies::{Cluster, CommitProof, LogLineage, NodeIndex, Voters};
use crate::evidence::snapshots_and_epochs::find_configs_of_only_one;
use crate::evidence::{ForkKind, LogEnd};
use std::cmp::Reverse;

/// The claim of a history to be kept. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct HistoryRank {
    has_intact_copy: bool,
    is_legitimate: bool,
    /// After a split brain, a side without topics is not worth keeping, however many votes it had.
    is_worth_keeping: bool,
    /// Its nodes, if a majority of the voters has records that another history lacks.
    committed_on: usize,
}

/// The worth of one copy within its history. Earlier fields count more.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CopyRank {
    has_records: bool,
    has_intact_records: bool,
    end: LogEnd,
    errors_and_warnings: Reverse<(u64, u64)>,
    may_be_used: bool,
    start: Reverse<Offset>,
    is_voter: bool,
    is_in_log_dirs: bool,
}

impl Cluster {
    pub(super) fn choose_best_copy(&self) -> NodeIndex {
        // Of equal ones `max_by_key` takes the last, and the newest come first.
        let histories = self.lineages.iter().rev();
        let Some(history) = histories.max_by_key(|history| self.rank_history(history)) else {
            return 0;
        };

        let voters = Voters::from_node(&self.nodes[history.nodes[0]]);
        let copies = history.nodes.iter().rev().copied();
        copies.max_by_key(|&index| self.rank_copy(index, &voters)).unwrap_or(0)
    }

    /// The best copy, unless it has configs of a deleted topic that another node lacks. Then it is
    /// an intact copy that reaches as far, if most copies lack them. This reads every state.
    pub(crate) fn best_copy_without_leftover_configs(&self) -> Option<NodeIndex> {
        let best = self.best_node_index;
        let is_as_good = |index: &NodeIndex| {
            self.nodes[*index].log_end() == self.nodes[best].log_end()
                && self.has_intact_records(*index)
                && !self.is_damaged(*index)
        };
        if !self.has_leftover_configs(best) {
            return Some(best);
        }

        // If most copies have a config, it may be the others that are wrong.
        let copies = &self.lineage_of(best).nodes;
        let mut without = copies.clone();
        without
            .retain(|index| self.nodes[*index].has_records() && !self.has_leftover_configs(*index));
        if without.len() * 2 <= copies.len() {
            return None;
        }
        without.into_iter().find(is_as_good)
    }

    fn has_leftover_configs(&self, index: NodeIndex) -> bool {
        let state = self.nodes[index].state();
        let configs = state.image().configs();
        self.lineage_of(index).nodes.iter().any(|other| {
            let differing = find_configs_of_only_one(state, self.nodes[*other].state());
            differing.iter().any(|(resource, key)| {
                configs.get(resource).is_some_and(|configs| configs.contains_key(key))
            })
        })
    }

    fn rank_history(&self, history: &LogLineage) -> HistoryRank {
        let last_fork = self.fork_offsets(history).max();
        let is_committed = history.commit_proof == Some(CommitProof::Majority)
            && last_fork.is_some_and(|fork| history.committed_below > fork);
        let is_split = self.forks.iter().any(|fork| {
            fork.kind == ForkKind::SplitBrain && fork.newest_per_side.contains(&history.nodes[0])
        });
        let has_topics = !self.nodes[history.nodes[0]].state().image().topics().is_empty();
        HistoryRank {
            has_intact_copy: history.nodes.iter().any(|&node| self.has_intact_records(node)),
            is_legitimate: self
                .forks
                .iter()
                .all(|fork| fork.node_to_discard != Some(history.nodes[0])),
            is_worth_keeping: has_topics || !is_split,
            committed_on: if is_committed { history.nodes.len() } else { 0 },
        }
    }

    fn rank_copy(&self, index: NodeIndex, voters: &Voters) -> CopyRank {
        let node = &self.nodes[index];
        let first_batch = node.log.applicable_batches().next();
        CopyRank {
            has_records: node.has_records(),
            has_intact_records: self.has_intact_records(index),
            end: node.log_end(),
            errors_and_warnings: Reverse(node.damage_error_and_warning_counts()),
            may_be_used: !self.unused_copies.contains(&index),
            start: Reverse(first_batch.map_or(node.log_end().1, |batch| batch.header.base_offset)),
            is_voter: voters.contains(node),
            is_in_log_dirs: node.has_configured_name() && self.has_twin(index),
        }
    }

    /// Whether another copy has the same node id.
    fn has_twin(&self, index: NodeIndex) -> bool {
        let id = self.nodes[index].id();
        self.nodes.iter().filter(|node| node.id() == id).count() > 1
    }

    fn has_intact_records(&self, node: NodeIndex) -> bool {
        self.nodes[node].has_reliable_records()
            && self.nodes[node].log.find_break().is_none()
            && !self.damaged_headers.contains_key(&node)
    }
}
