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
    /// The running brokers, among which it picks.
    pub(crate) brokers: BTreeSet<i32>,
    /// The topics that get a number of partitions which no input shows.
    pub(crate) partition_counts: BTreeSet<Uuid>,
    /// The same for the replication factor.
    pub(crate) replication_factors: BTreeSet<Uuid>,
}

impl StandIns {
    pub(crate) const NONE: &Self = &Self {
        topics: BTreeSet::new(),
        placements: BTreeSet::new(),
        brokers: BTreeSet::new(),
        partition_counts: BTreeSet::new(),
        replication_factors: BTreeSet::new(),
    };
}
