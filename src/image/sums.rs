//! How many partitions are in which state, kept while the image changes.

use super::partition::Partition;

/// Partitions by what each has at hand; one may count several times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionSums {
    pub all: usize,
    /// Without a leader.
    pub offline: usize,
    /// With fewer in-sync replicas than replicas, those being added left out.
    pub under_replicated: usize,
    /// Being reassigned.
    pub reassigning: usize,
}

// The arithmetic wraps, so that the same type can hold by how much sums change.
impl PartitionSums {
    /// Counts another one.
    #[inline]
    pub(super) fn add(&mut self, partition: &Partition) {
        self.change(partition, usize::wrapping_add);
    }

    /// Counts all that others counted.
    pub(super) fn add_all(&mut self, others: Self) {
        self.all = self.all.wrapping_add(others.all);
        self.offline = self.offline.wrapping_add(others.offline);
        self.under_replicated = self.under_replicated.wrapping_add(others.under_replicated);
        self.reassigning = self.reassigning.wrapping_add(others.reassigning);
    }

    /// Does not count one any more.
    #[inline]
    pub(super) fn remove(&mut self, partition: &Partition) {
        self.change(partition, usize::wrapping_sub);
    }

    #[inline]
    fn change(&mut self, partition: &Partition, by: fn(usize, usize) -> usize) {
        self.all = by(self.all, 1);
        self.offline = by(self.offline, partition.is_offline().into());
        self.under_replicated = by(self.under_replicated, partition.is_under_replicated().into());
        self.reassigning = by(self.reassigning, partition.is_reassigning().into());
    }
}
