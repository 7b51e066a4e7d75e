//! Whether logs end at different offsets only because they were read at different moments.

use crate::evidence::disk_age::has_partition_newer_than;
use crate::evidence::{Cluster, Node, NodeIndex, RunState};
use crate::kafka::timing::MAX_LAG_MS;

/// Copies that are further apart could just as well be disks of which some were restored.
const MAX_COPY_SPREAD_MS: i64 = 10_000;

impl Cluster {
    /// Of the nodes that a start would run, those that run already.
    pub fn running_nodes(&self) -> Vec<NodeIndex> {
        let mut nodes = self.one_copy_per_node();
        nodes.retain(|&node| self.nodes[node].is_running());
        nodes
    }

    /// Whether any node runs, or did so when its bundle was packed.
    pub fn has_running_node(&self) -> bool {
        self.nodes.iter().any(|node| node.is_running())
    }

    /// Whether a node was keeping up with the leader when it was read. What it lacks of the newest
    /// log was then not written yet, or on its way.
    pub(crate) fn is_keeping_up(&self, index: NodeIndex) -> bool {
        let node = &self.nodes[index];
        let is_recent = node.last_record_age_ms().is_some_and(|age| age <= MAX_LAG_MS);
        (is_recent || self.was_copied_earlier(node))
            && self.agrees_with_best(index)
            && !self.is_damaged(index)
    }

    /// Whether the files show that they were copied node by node from a running quorum: a follower
    /// has records that the copy of their author lacks. A loss of power can leave the same, but
    /// then only of records that the leader had not flushed, and so not counted as its own.
    fn was_copied_earlier(&self, node: &Node) -> bool {
        let newest = self.best_node();
        let Some(leader_id) = newest.state().image().last_leader() else { return false };
        let leaders = self.nodes.iter().filter(|other| other.id() == Some(leader_id));
        let Some(leader) = leaders.max_by_key(|leader| leader.log_end()) else { return false };

        leader.log_end() < newest.log_end()
            && [leader, node, newest].into_iter().all(|copy| is_moments_behind(copy, newest))
            // Missing records that the partitions depend on cost too much to be explained away.
            && !self.log_dirs().any(|disk| has_partition_newer_than(disk, node.state().image()))
            && next_producer_id(node) == next_producer_id(newest)
    }
}

/// Whether a node's files were open, and show nothing but a slightly earlier moment than `newest`.
fn is_moments_behind(node: &Node, newest: &Node) -> bool {
    let Some(last) = node.last_record_time() else { return false };
    let (epoch, _) = node.log_end();
    let (newest_epoch, _) = newest.log_end();
    let may_be_copy = node.run_state() == RunState::KilledOrCopied && !node.is_in_place();

    epoch == newest_epoch
        && newest.last_record_time().is_some_and(|it| it.millis_since(last) <= MAX_COPY_SPREAD_MS)
        && (node.is_running() || may_be_copy)
        && node.damage_error_and_warning_counts() == (0, 0)
}

fn next_producer_id(node: &Node) -> Option<i64> {
    node.state().image().next_producer_id().map(|(next, _)| next)
}
