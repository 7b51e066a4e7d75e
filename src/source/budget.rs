//! A memory budget for decompression, shared by all readers of one input.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Bytes that are still allowed.
#[derive(Clone, Debug)]
pub struct MemoryBudget(Arc<AtomicU64>);

impl MemoryBudget {
    pub fn new(bytes: u64) -> Self {
        Self(Arc::new(AtomicU64::new(bytes)))
    }

    /// How many bytes are left.
    pub fn left(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Takes `bytes` from the budget. Returns false and takes nothing if too few are left.
    pub fn take(&self, bytes: u64) -> bool {
        let less = |left: u64| left.checked_sub(bytes);
        let order = Ordering::Relaxed;
        self.0.fetch_update(order, order, less).is_ok()
    }

    /// Adds bytes to the budget, possibly beyond its initial size.
    pub fn give(&self, bytes: u64) {
        let more = |left: u64| Some(left.saturating_add(bytes));
        let order = Ordering::Relaxed;
        // Cannot fail: the closure always returns `Some`.
        let _ = self.0.fetch_update(order, order, more);
    }
}

/// One reader's share of a budget, returned on drop.
#[derive(Debug)]
pub struct Lease {
    budget: MemoryBudget,
    taken: AtomicU64,
}

impl Lease {
    pub fn of(budget: MemoryBudget) -> Self {
        Self { budget, taken: AtomicU64::new(0) }
    }

    pub fn budget(&self) -> &MemoryBudget {
        &self.budget
    }

    /// Takes `bytes` from the budget. Returns false and takes nothing if too few are left.
    pub fn take(&self, bytes: u64) -> bool {
        let taken = self.budget.take(bytes);
        if taken {
            self.taken.fetch_add(bytes, Ordering::Relaxed);
        }
        taken
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.budget.give(*self.taken.get_mut());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_reader_took_comes_back_when_it_goes() {
        let budget = MemoryBudget::new(10);
        assert!(budget.take(3));
        let lease = Lease::of(budget.clone());
        assert!(lease.take(5) && !lease.take(3) && lease.take(2));
        assert_eq!(budget.left(), 0);
        drop(lease);
        assert_eq!(budget.left(), 7);
        assert!(!budget.take(8));
        budget.give(u64::MAX);
        assert!(budget.take(u64::MAX));
    }
}
