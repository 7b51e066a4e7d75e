//! Substitute record values, re-encoded in a layout that the typed readers support. They are opaque
//! here, and the record keeps its position and origin.

use crate::log::Log;
use crate::source::{BufferId, RecordRef};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{PoisonError, RwLock};

#[derive(Debug, Default)]
pub(crate) struct ReencodedValues {
    /// Lets logs without substitutes skip the lock.
    has_values: AtomicBool,
    by_record: RwLock<BTreeMap<RecordRef, BufferId>>,
}

impl Log {
    /// The record's substitute value, if any.
    #[inline]
    pub(crate) fn reencoded_value(&self, reference: RecordRef) -> Option<&[u8]> {
        if !self.reencoded_values.has_values.load(Ordering::Acquire) {
            return None;
        }
        let by_record = self.reencoded_values.by_record.read();
        let buffer = *by_record.unwrap_or_else(PoisonError::into_inner).get(&reference)?;
        Some(self.buffers.bytes(buffer))
    }

    /// Sets the record's substitute value unless it has one, and returns the value in effect.
    pub(crate) fn get_or_set_reencoded(&self, reference: RecordRef, value: Vec<u8>) -> &[u8] {
        let by_record = self.reencoded_values.by_record.write();
        let mut by_record = by_record.unwrap_or_else(PoisonError::into_inner);
        let buffer = *by_record.entry(reference).or_insert_with(|| self.buffers.add(value));
        self.reencoded_values.has_values.store(true, Ordering::Release);
        self.buffers.bytes(buffer)
    }
}
