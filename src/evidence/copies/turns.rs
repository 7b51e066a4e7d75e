//! Tells one backup job that copies any node from a job on each node. Only in the second case does
//! an old copy mean that something has stopped.

use super::Cluster;
use crate::base::ids::{NodeId, Timestamp};
use crate::kafka::timing::MAX_BACKUP_SPREAD_MS;
use itertools::Itertools as _;

impl Cluster {
    /// Whether the copies show a single job that has moved on from this node to another one. The job
    /// is expected to run at least every `max_age_ms`.
    pub(crate) fn takes_turns(&self, id: NodeId, max_age_ms: i64) -> bool {
        if !self.is_series() || self.nodes.iter().any(|node| node.is_in_place() || node.is_live()) {
            return false;
        }

        let current = self.nodes.iter().filter_map(|it| it.last_record_time().zip(it.id()));
        let older = self.superseded_copies.iter().map(|copy| (copy.last_record, copy.id));
        is_one_job(&current.chain(older).sorted().collect_vec(), id, max_age_ms)
    }
}

/// `copies` has the last record and the node of each copy, oldest first.
fn is_one_job(copies: &[(Timestamp, NodeId)], id: NodeId, max_age_ms: i64) -> bool {
    let Some(index) = copies.iter().rposition(|(_, node)| *node == id) else { return false };
    if index + 1 == copies.len() {
        return false;
    }

    // The job may have been set up differently before.
    let (last, _) = copies[index];
    let memory_ms = max_age_ms.saturating_mul(2);
    let recent =
        &copies[copies.partition_point(|(time, _)| last.millis_since(*time) > memory_ms)..];

    let spread_ms = MAX_BACKUP_SPREAD_MS.min(max_age_ms / 4);
    let mut is_frequent_enough = false;
    for ((time, node), (next_time, next_node)) in recent.iter().tuple_windows() {
        let pause_ms = next_time.millis_since(*time);
        if node != next_node && pause_ms <= spread_ms {
            return false;
        }
        is_frequent_enough |= pause_ms <= max_age_ms;
    }

    // Jobs that run at different hours look like turns, but each is frequent enough by itself.
    let of_node = recent.iter().positions(|(_, node)| *node == id);
    let has_job_of_its_own = of_node.tuple_windows().any(|(one, next)| {
        next > one + 1 && recent[next].0.millis_since(recent[one].0) <= max_age_ms
    });
    is_frequent_enough && !has_job_of_its_own
}
