//! Reassignments that wait for a broker that is down. `broker-down` reports them.

use crate::diagnosis::rules::framework::*;

/// A reassignment that adds a replica on a fenced broker.
pub(super) struct StalledReassignment {
    pub(super) partition_name: String,
    /// Whether one of the old replicas is in sync.
    // Kafka: ReplicationControlManager.cancelPartitionReassignment refuses what needs an unclean
    // election.
    pub(super) can_cancel: bool,
    in_sync: Vec<i32>,
}

impl StalledReassignment {
    /// What to do if the broker does not come back.
    pub(super) fn fix(&self) -> Fix {
        let action = if self.can_cancel {
            format!(
                "cancel the reassignment of {} with kafka-reassign-partitions.sh",
                self.partition_name
            )
        } else {
            let name = &self.partition_name;
            let in_sync = join_and(&self.in_sync);
            format!(
                "reassign {name} to a replica set that includes broker {in_sync}. It cannot go \
                 back to its original replicas, because none of them is in the ISR"
            )
        };
        Fix::new(action).when("if it stays down")
    }
}

/// The stalled reassignments of partitions that have a leader, by topic name.
pub(super) fn find_stalled_reassignments(context: &Context<'_>) -> Vec<StalledReassignment> {
    let mut stalled = Vec::new();
    for topic in context.image().topics().sorted_by_name() {
        for partition in topic.partitions().iter().filter(|it| is_stalled(context, it)) {
            let view = context.image().partition_view(partition);
            let adding = ReplicaSet::new(view.adding);
            stalled.push(StalledReassignment {
                partition_name: format!("{}-{}", topic.name(), partition.id()),
                can_cancel: view.isr.iter().any(|id| !adding.contains(id)),
                in_sync: view.isr.iter().collect(),
            });
        }
    }
    stalled
}

/// Whether a partition with a leader is being moved to a broker that is down.
pub(crate) fn is_stalled(context: &Context<'_>, partition: &Partition) -> bool {
    if !partition.is_reassigning() || partition.is_offline() {
        return false;
    }

    let view = context.image().partition_view(partition);
    let in_sync = ReplicaSet::new(view.isr);
    let mut lagging = view.adding.iter().filter(|id| !in_sync.contains(*id));
    lagging.any(|id| context.brokers.state(id) == BrokerState::Fenced)
}
