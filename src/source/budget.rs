//! A memory budget for decompression, shared by all readers of one input.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// The compressed bytes that the initial budget covers: 1 MiB.
pub(crate) const INPUT_BYTES_IN_INITIAL_BUDGET: u64 = 1 << 20;
/// Budget added per further compressed byte. Metadata compresses about tenfold, and a 100-byte
/// record costs about 700.
pub(crate) const BUDGET_PER_INPUT_BYTE: u64 = 128;

/// Bytes that are still allowed.
#[derive(Clone, Debug)]
pub(crate) struct MemoryBudget(Arc<AtomicU64>);

impl MemoryBudget {
    pub(crate) fn new(bytes: u64) -> Self {
        Self(Arc::new(AtomicU64::new(bytes)))
    }

    /// How many bytes are left.
    pub(crate) fn remaining(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Takes `bytes` from the budget. Returns false and takes nothing if too few are left.
    pub(crate) fn try_take(&self, bytes: u64) -> bool {
        let less = |remaining: u64| remaining.checked_sub(bytes);
        self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, less).is_ok()
    }

    /// Adds bytes to the budget, possibly beyond its initial size.
    pub(crate) fn add(&self, bytes: u64) {
        let more = |remaining: u64| Some(remaining.saturating_add(bytes));
        // Cannot fail: the closure always returns `Some`.
        let _ = self.0.try_update(Ordering::Relaxed, Ordering::Relaxed, more);
    }
}

/// One reader's share of a budget, returned on drop.
#[derive(Debug)]
pub(crate) struct BudgetLease {
    budget: MemoryBudget,
    taken: AtomicU64,
}

impl BudgetLease {
    pub(crate) fn new(budget: MemoryBudget) -> Self {
        Self { budget, taken: AtomicU64::new(0) }
    }

    pub(crate) fn budget(&self) -> &MemoryBudget {
        &self.budget
    }

    /// Takes `bytes` from the budget. Returns false and takes nothing if too few are left.
    pub(crate) fn try_take(&self, bytes: u64) -> bool {
        let taken = self.budget.try_take(bytes);
        if taken {
            self.taken.fetch_add(bytes, Ordering::Relaxed);
        }
        taken
    }
}

impl Drop for BudgetLease {
    fn drop(&mut self) {
        self.budget.add(*self.taken.get_mut());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dropped_lease_returns_its_bytes() {
        let budget = MemoryBudget::new(10);
        assert!(budget.try_take(3));
        let lease = BudgetLease::new(budget.clone());
        assert!(lease.try_take(5) && !lease.try_take(3) && lease.try_take(2));
        assert_eq!(budget.remaining(), 0);
        drop(lease);
        assert_eq!(budget.remaining(), 7);
        assert!(!budget.try_take(8));
        budget.add(u64::MAX);
        assert!(budget.try_take(u64::MAX));
    }
}
