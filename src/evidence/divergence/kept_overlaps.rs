//! Keeps what two copies have in common, so that no pair is compared twice.

use super::overlap::{LogOverlap, overlap};
use crate::base::ids::Offset;
use crate::evidence::Node;
use crate::log::Log;
use std::collections::HashMap;
use std::hash::{Hash, Hasher};
use std::sync::{Arc, Mutex, PoisonError, Weak};

/// The results of [`overlap`], by the keys of both logs.
#[derive(Debug)]
pub(in crate::evidence) struct KeptOverlaps<K>(Mutex<HashMap<[K; 2], LogOverlap>>);

impl<K> Default for KeptOverlaps<K> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash> KeptOverlaps<K> {
    /// Compares two logs, unless that was done in either order. Logs to which `key_of` gives the
    /// same key must have the same records.
    pub(in crate::evidence) fn compare(
        &self,
        left: &Arc<Log>,
        right: &Arc<Log>,
        key_of: impl Fn(&Arc<Log>) -> K,
    ) -> LogOverlap {
        let kept = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let keys = [key_of(left), key_of(right)];
        if let Some(known) = kept().get(&keys) {
            return known.clone();
        }
        if let Some(known) = kept().get(&[key_of(right), key_of(left)]) {
            return known.mirrored();
        }

        // The lock is not held meanwhile, because a comparison may use the shared thread pool.
        let found = overlap(left, right);
        kept().insert(keys, found.clone());
        found
    }
}

/// Identifies an open log. Being a reference, it keeps any other log from getting that address.
#[derive(Debug)]
pub(in crate::evidence) struct LogAddress(Weak<Log>);

impl LogAddress {
    fn of(log: &Arc<Log>) -> Self {
        Self(Arc::downgrade(log))
    }
}

impl PartialEq for LogAddress {
    fn eq(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0)
    }
}

impl Eq for LogAddress {}

impl Hash for LogAddress {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.0.as_ptr().hash(state);
    }
}

impl Node {
    /// What its log, on the left, has in common with that of `other`.
    pub fn overlap_with(&self, other: &Self) -> LogOverlap {
        // The same one of the two keeps the result, whichever of them asks.
        let keeper = if Arc::as_ptr(&self.log) < Arc::as_ptr(&other.log) { self } else { other };
        keeper.overlaps.compare(&self.log, &other.log, LogAddress::of)
    }

    /// The first offset at which it has another record than `other`.
    pub(crate) fn first_difference_from(&self, other: &Self) -> Option<Offset> {
        Some(self.overlap_with(other).first_difference?.offset)
    }

    /// The same for a log that is no node's, such as the one that a start would leave.
    pub(crate) fn first_difference_from_log(&self, log: &Arc<Log>) -> Option<Offset> {
        Some(self.overlaps.compare(log, &self.log, LogAddress::of).first_difference?.offset)
    }
}
