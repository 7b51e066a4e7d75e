//! The values of a previewed state that only stand in for what Kafka would choose.

use crate::base::ids::Uuid;
use std::collections::BTreeSet;

/// No answer may show these values. A state that was read from files has none.
#[derive(Clone, Debug, Default)]
pub(crate) struct StandIns {
    /// The IDs of new topics.
    pub(crate) topics: BTreeSet<Uuid>,
    /// The partitions whose brokers Kafka picks.
    pub(crate) placements: BTreeSet<(Uuid, i32)>,
    /// The brokers that run when it picks them. If none runs now, the request waits for all.
    pub(crate) running: BTreeSet<i32>,
    /// Whether the brokers are in more than one rack.
    pub(crate) has_racks: bool,
    /// The topics that get a number of partitions which no input shows.
    pub(crate) partition_counts: BTreeSet<Uuid>,
    /// The same for the replication factor.
    pub(crate) replication_factors: BTreeSet<Uuid>,
}

impl StandIns {
    pub(crate) const NONE: &Self = &Self {
        topics: BTreeSet::new(),
        placements: BTreeSet::new(),
        running: BTreeSet::new(),
        has_racks: false,
        partition_counts: BTreeSet::new(),
        replication_factors: BTreeSet::new(),
    };

    /// Whether Kafka may pick a registered broker as one of this many replicas.
    // Kafka: StripedReplicaPlacer. Only the leader has to run, and racks count for more.
    pub(crate) fn may_pick(&self, broker: i32, replicas: usize) -> bool {
        let without_stopped = if self.has_racks { 1 } else { self.running.len() };
        replicas > without_stopped || self.running.contains(&broker)
    }
}
