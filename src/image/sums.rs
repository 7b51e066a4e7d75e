//! Partition counts by state, maintained as the image changes.

use super::partition::Partition;

/// Partition counts that need no record lookups. One partition can be in several counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionSums {
    pub all: usize,
    /// Without a leader.
    pub offline: usize,
    /// With fewer in-sync replicas than replicas, not counting replicas being added.
    pub under_replicated: usize,
    pub reassigning: usize,
}

// The arithmetic wraps so that this type can also hold a delta.
impl PartitionSums {
    #[inline]
    pub(super) fn add(&mut self, partition: &Partition) {
        self.change(partition, usize::wrapping_add);
    }

    /// Adds another set of counts.
    pub(super) fn add_all(&mut self, others: Self) {
        self.all = self.all.wrapping_add(others.all);
        self.offline = self.offline.wrapping_add(others.offline);
        self.under_replicated = self.under_replicated.wrapping_add(others.under_replicated);
        self.reassigning = self.reassigning.wrapping_add(others.reassigning);
    }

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
