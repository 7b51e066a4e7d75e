//! What the pass over all partitions counts for the rules about brokers.

use crate::image::Topic;
use std::fmt;

/// A partition, by topic and number. It is displayed as `orders-0`.
#[derive(Clone, Copy, Debug)]
pub struct PartitionName<'a>(pub &'a Topic, pub i32);

impl fmt::Display for PartitionName<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.0.name(), self.1)
    }
}

/// Counts of the partitions that reference a broker.
#[derive(Clone, Copy, Debug, Default)]
pub struct BrokerPartitionCounts<'a> {
    /// Partitions with a replica on it.
    pub replicas: u64,
    /// Partitions that have it in the ISR.
    pub in_sync: u64,
    /// Partitions that it leads.
    pub leaderships: u64,
    /// Partitions that have it in the ELR or last known ELR.
    pub in_elr_or_last_known: u64,
    /// Partitions whose reassignment adds or removes it.
    pub reassigning: u64,
    /// The first partition that references it.
    pub first_partition: Option<PartitionName<'a>>,
    /// Offline partitions that are waiting for it.
    pub offline_until_start: u64,
    /// The first of them.
    pub first_offline_until_start: Option<PartitionName<'a>>,
}

impl<'a> BrokerPartitionCounts<'a> {
    /// Merges the counts from later partitions.
    pub(crate) fn merge(&mut self, next: BrokerPartitionCounts<'a>) {
        self.replicas += next.replicas;
        self.in_sync += next.in_sync;
        self.leaderships += next.leaderships;
        self.in_elr_or_last_known += next.in_elr_or_last_known;
        self.reassigning += next.reassigning;
        self.offline_until_start += next.offline_until_start;
        self.first_partition = self.first_partition.or(next.first_partition);
        self.first_offline_until_start =
            self.first_offline_until_start.or(next.first_offline_until_start);
    }

    /// Whether a partition may need this broker as its leader, or for records that other replicas
    /// lack.
    pub(crate) fn is_in_isr_or_elr(&self) -> bool {
        self.in_sync > 0 || self.leaderships > 0 || self.in_elr_or_last_known > 0
    }
}
