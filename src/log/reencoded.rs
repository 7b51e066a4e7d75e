//! Values that are read in place of those of records: the same record in a layout that the readers above
//! have. What they mean is not known here; the record keeps its place, and so its origin.

use super::Log;
use crate::source::{BufferId, RecordRef};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{PoisonError, RwLock};

#[derive(Debug, Default)]
pub(super) struct StandIns {
    /// Whether there is any, so that logs without one never take the lock.
    any: AtomicBool,
    by_record: RwLock<BTreeMap<RecordRef, BufferId>>,
}

impl Log {
    /// The value that substitutes for that of a record.
    #[inline]
    pub fn stand_in(&self, at: RecordRef) -> Option<&[u8]> {
        if !self.stand_ins.any.load(Ordering::Acquire) {
            return None;
        }
        let by_record = self.stand_ins.by_record.read();
        let buffer = *by_record.unwrap_or_else(PoisonError::into_inner).get(&at)?;
        Some(self.source.bytes(buffer))
    }

    /// Has a value stand in for that of a record, unless one does; the value that does.
    pub fn set_stand_in(&self, at: RecordRef, value: Vec<u8>) -> &[u8] {
        let by_record = self.stand_ins.by_record.write();
        let mut by_record = by_record.unwrap_or_else(PoisonError::into_inner);
        let buffer = *by_record.entry(at).or_insert_with(|| self.source.add(value, None));
        self.stand_ins.any.store(true, Ordering::Release);
        self.source.bytes(buffer)
    }
}
