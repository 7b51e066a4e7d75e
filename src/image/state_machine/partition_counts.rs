//! Partition counts by state, maintained as the image changes.

use super::partition::Partition;

/// Partition counts that need no record lookups. One partition can be in several counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionCounts {
    /// All partitions.
    pub total: usize,
    /// Without a leader.
    pub offline: usize,
    /// With fewer in-sync replicas than replicas, not counting replicas being added.
    pub under_replicated: usize,
    /// With replicas being added or removed.
    pub reassigning: usize,
}

// The arithmetic wraps so that this type can also hold a delta.
impl PartitionCounts {
    #[inline]
    pub(crate) fn add(&mut self, partition: &Partition) {
        self.update(partition, usize::wrapping_add);
    }

    /// Adds another set of counts.
    pub(crate) fn merge(&mut self, other: Self) {
        self.total = self.total.wrapping_add(other.total);
        self.offline = self.offline.wrapping_add(other.offline);
        self.under_replicated = self.under_replicated.wrapping_add(other.under_replicated);
        self.reassigning = self.reassigning.wrapping_add(other.reassigning);
    }

    #[inline]
    pub(crate) fn remove(&mut self, partition: &Partition) {
        self.update(partition, usize::wrapping_sub);
    }

    #[inline]
    fn update(&mut self, partition: &Partition, operation: fn(usize, usize) -> usize) {
        self.total = operation(self.total, 1);
        self.offline = operation(self.offline, partition.is_offline().into());
        self.under_replicated =
            operation(self.under_replicated, partition.is_under_replicated().into());
        self.reassigning = operation(self.reassigning, partition.is_reassigning().into());
    }
}
