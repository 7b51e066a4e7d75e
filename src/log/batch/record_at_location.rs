//! Resolves a defect's location to a batch and a record.

use crate::base::error::Location;
use crate::base::ids::Offset;
use crate::log::Log;
use crate::log::batch::entry::Batch;
use crate::log::batch::records::{Record, Records};
use crate::source::RecordRef;
use std::sync::PoisonError;

/// Caches the last lookup in a compressed batch. Defects are in log order, so one pass over a batch
/// serves them all.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LastLookup {
    /// Index in the batch table.
    batch_index: Option<usize>,
    offset: Offset,
    position: usize,
    record_index: u32,
    /// How many records all lookups have scanned.
    total_scanned_records: u32,
}

/// Bounds the work when decreasing offsets force repeated scans.
const MAX_SCANNED_RECORDS: u32 = 20_000_000;

impl Log {
    /// Returns the batch at a defect's location, and the record if the location points to one.
    pub fn find_at_location(&self, location: &Location) -> Option<(Batch<'_>, Option<Record<'_>>)> {
        let path = location.file.as_ref()?;
        let position = location.position?;
        let file = self.file(path)?;
        let batch = self.batch(self.batch_index_at(file, position)?)?;
        let is_batch_start = position == batch.position();
        let record = if batch.is_decompressed() && is_batch_start {
            // A compressed record has no position of its own, so only its offset identifies it.
            location.offset.and_then(|offset| self.find_decompressed_record(&batch, offset))
        } else if batch.is_decompressed() || is_batch_start {
            None
        } else {
            let record = RecordRef::new(file.buffer, position);
            record.and_then(|record| self.record(record))
        };
        Some((batch, record))
    }

    /// Finds a record by offset in a compressed batch.
    fn find_decompressed_record<'a>(
        &'a self,
        batch: &Batch<'a>,
        offset: Offset,
    ) -> Option<Record<'a>> {
        let mut last = self.last_record_lookup.lock().unwrap_or_else(PoisonError::into_inner);
        let mut records: Records<'a> = batch.records();
        if last.batch_index == Some(batch.index) && last.offset <= offset {
            records = records.resume_at(last.position, last.record_index);
        }
        while last.total_scanned_records < MAX_SCANNED_RECORDS {
            last.total_scanned_records = last.total_scanned_records.saturating_add(1);
            let (position, record_index) = records.resume_point();
            let record = records.next()?.ok()?;
            if record.offset == offset {
                *last = LastLookup {
                    batch_index: Some(batch.index),
                    offset,
                    position,
                    record_index,
                    ..*last
                };
                return Some(record);
            }
        }
        None
    }
}
