//! What a reassignment waits for.

use super::ReplicaSet;
use crate::image::PartitionView;

/// The brokers that have to join the ISR before the reassignment of a partition can complete.
/// Empty if there is none.
// Kafka: PartitionReassignmentReplicas.maybeCompleteReassignment always waits for the new replicas.
// Whether it also waits for those that stay depends on the release and on the replication factor,
// but once the new ones are in sync, nothing else can hold it up.
pub(crate) fn brokers_awaited_by_reassignment(view: &PartitionView<'_>) -> Vec<i32> {
    if view.adding.is_empty() && view.removing.is_empty() {
        return Vec::new();
    }

    let in_sync = ReplicaSet::new(view.isr);
    let mut awaited: Vec<i32> = view.adding.iter().filter(|id| !in_sync.contains(*id)).collect();
    if awaited.is_empty() {
        awaited = view.target_replicas();
        awaited.retain(|id| !in_sync.contains(*id));
    }
    awaited
}
