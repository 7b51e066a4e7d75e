//! Resolves a defect's location to a batch and a record.

use super::Log;
use super::record::{Record, Records};
use super::table::Batch;
use crate::error::Place;
use crate::ids::Offset;
use crate::source::RecordRef;
use std::sync::{Mutex, PoisonError};

/// Caches the last lookup in a compressed batch. Defects are in log order, so one pass over a batch serves them all.
#[derive(Debug)]
pub(super) struct Found(Mutex<Cursor>);

#[derive(Clone, Copy, Debug)]
struct Cursor {
    /// Index in the batch table.
    batch: usize,
    offset: Offset,
    at: usize,
    index: u32,
    /// How many more records may be scanned. Bounds the work when decreasing offsets force repeated scans.
    left: u32,
}

impl Default for Found {
    fn default() -> Self {
        Self(Mutex::new(Cursor { batch: usize::MAX, offset: Offset(0), at: 0, index: 0, left: 20_000_000 }))
    }
}

impl Log {
    /// Returns the batch at a defect's location, and the record if the location points to one.
    pub fn at_place(&self, place: &Place) -> Option<(Batch<'_>, Option<Record<'_>>)> {
        let (path, position) = (place.file.as_ref()?, place.position?);
        let file = self.files.iter().find(|f| f.path == *path)?;
        let batch = self.batch(self.batch_around(file, position)?)?;
        let at_batch = position == batch.position();
        let record = match (batch.is_inflated(), at_batch) {
            (true, true) => place.offset.and_then(|offset| self.inflated(&batch, offset)),
            (false, false) => {
                let record = RecordRef::new(file.buffer, position);
                record.and_then(|record| self.record(record))
            }
            _ => None,
        };
        Some((batch, record))
    }

    /// Finds a record by offset in a compressed batch.
    fn inflated<'a>(&'a self, batch: &Batch<'a>, offset: Offset) -> Option<Record<'a>> {
        let mut cursor = self.found.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut records: Records<'a> = batch.records();
        if cursor.batch == batch.index() && cursor.offset <= offset {
            records = records.from(cursor.at, cursor.index);
        }
        loop {
            cursor.left = cursor.left.checked_sub(1)?;
            let (at, index) = records.next_at();
            let record = records.next()?.ok()?;
            if record.offset() == offset {
                *cursor = Cursor { batch: batch.index(), offset, at, index, ..*cursor };
                return Some(record);
            }
        }
    }
}
