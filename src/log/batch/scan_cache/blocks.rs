//! Spares each node a pass over the records that other nodes have too.
//!
//! Most of a log is older than its snapshot, and is only counted and checked. What that shows about
//! a block of shared batches is kept with the block, for every log that has it.

use super::change_table::ChangeTable;
use crate::base::ids::{Offset, Position};
use crate::log::batch::entry::{Batch, BatchEntry};
use crate::log::batch::header::HEADER_SIZE;
use crate::log::batch::idle::IDLE_RECORD_SIZE;
use crate::log::{Log, LogFile};
use crate::record::{NoOpRecord, UserScramCredentialRecord};
use std::ops::Range;
use std::sync::OnceLock;

/// A log reads the blocks that it has only in part like any other batches.
pub(super) const ENTRIES_PER_BLOCK: usize = 64;

/// Each is found out by the first log that asks.
#[derive(Default)]
pub(super) struct BlockFacts {
    record_counts: OnceLock<Option<Box<[RecordCount]>>>,
    has_masked_secrets: OnceLock<bool>,
    has_sound_records: OnceLock<bool>,
    pub(super) partition_changes: OnceLock<ChangeTable>,
}

impl BlockFacts {
    /// `None` unless these entries are all of one epoch, and have no control record.
    pub(super) fn new(entries: &[BatchEntry]) -> Option<Self> {
        let epoch = entries.first()?.epoch;
        let is_routine = |it: &BatchEntry| it.epoch == epoch && !it.has_flag(BatchEntry::CONTROL);
        entries.iter().all(is_routine).then(Self::default)
    }
}

/// The records of one type in a block.
#[derive(Clone, Copy)]
pub(crate) struct RecordCount {
    pub(crate) api_key: i16,
    pub(crate) records: u64,
    pub(crate) bytes: u64,
}

/// Applicable batches of a segment that follow each other in one epoch, without a control record.
pub(crate) struct SharedBlock<'a> {
    log: &'a Log,
    facts: &'a BlockFacts,
    /// Never empty.
    pub(crate) batch_indexes: Range<usize>,
}

impl<'a> SharedBlock<'a> {
    /// Its batches, with idle runs folded.
    pub(crate) fn batches(&self) -> impl Iterator<Item = Batch<'a>> + use<'a> {
        self.log.folded_batches_in(self.batch_indexes.clone())
    }

    /// `None` if a record is malformed, has no type, or lies outside the offsets of its batch.
    pub(crate) fn record_counts(&self) -> Option<&'a [RecordCount]> {
        self.facts.record_counts.get_or_init(|| count_records(self.batches())).as_deref()
    }

    pub(crate) fn has_masked_secrets(&self) -> bool {
        let find = || self.batches().any(|batch| batch.header.has_masked_secrets());
        *self.facts.has_masked_secrets.get_or_init(find)
    }

    /// Whether decoding each record finds nothing wrong. `check` must depend only on the bytes.
    pub(crate) fn has_sound_records(&self, check: impl FnOnce() -> bool) -> bool {
        self.record_counts().is_some() && *self.facts.has_sound_records.get_or_init(check)
    }
}

fn count_records<'a>(batches: impl Iterator<Item = Batch<'a>>) -> Option<Box<[RecordCount]>> {
    let mut counts: Vec<RecordCount> = Vec::new();
    let mut add = |api_key: i16, records: u64, bytes: u64| match counts
        .iter_mut()
        .find(|count| count.api_key == api_key)
    {
        Some(count) => {
            count.records = count.records.saturating_add(records);
            count.bytes = count.bytes.saturating_add(bytes);
        }
        None => counts.push(RecordCount { api_key, records, bytes }),
    };

    for batch in batches {
        let header = &batch.header;
        if batch.folded_count > 0 {
            let count = batch.folded_count as u64;
            add(NoOpRecord::API_KEY, count, count.saturating_mul(IDLE_RECORD_SIZE));
        }
        if batch.has_only_credentials() {
            let count = header.record_count.unsigned_abs().into();
            let bytes = u64::from(header.length).saturating_sub(HEADER_SIZE as u64);
            add(UserScramCredentialRecord::API_KEY, count, bytes);
            continue;
        }
        for record in batch.records() {
            let record = record.ok()?;
            if !(0..=header.last_offset_delta).contains(&record.offset_delta) {
                return None;
            }
            add(record.api_key()?, 1, record.length.into());
        }
    }
    Some(counts.into())
}

impl Log {
    /// The blocks that end at this exclusive offset or earlier, in order.
    pub(crate) fn shared_blocks_before(&self, end: Offset) -> Vec<SharedBlock<'_>> {
        let mut blocks = Vec::new();
        for file in self.segments() {
            let all = file.shared_ranges.iter().flat_map(|range| range.blocks_before(end));
            blocks.extend(all.filter_map(|(bytes, facts)| self.block_at(file, bytes, facts)));
        }
        blocks
    }

    /// Decodes the partition changes before this exclusive offset, for [`Batch::items`]. If they
    /// are too many, the oldest are left out.
    pub(crate) fn decode_partition_changes_before(&self, end: Offset) {
        /// Enough for half a million changes, or for a million in large batches.
        const MAX_BYTES: usize = 12 << 20;
        if !self.uses_only_builtin_schemas() {
            return;
        }

        let mut byte_count = 0usize;
        for block in self.shared_blocks_before(end).iter().rev() {
            let table =
                block.facts.partition_changes.get_or_init(|| ChangeTable::new(block.batches()));
            byte_count = byte_count.saturating_add(table.byte_count());
            if byte_count > MAX_BYTES {
                return;
            }
        }
    }

    /// All its blocks.
    pub(crate) fn shared_blocks(&self) -> Vec<SharedBlock<'_>> {
        self.shared_blocks_before(Offset(i64::MAX))
    }

    fn block_at<'a>(
        &'a self,
        file: &LogFile,
        bytes: Range<u64>,
        facts: &'a BlockFacts,
    ) -> Option<SharedBlock<'a>> {
        let index_at = |position| self.batch_index_at(file, Position(position));
        let last = index_at(bytes.end.checked_sub(1)?)?;
        let batch_indexes = index_at(bytes.start)?..last.checked_add(1)?;
        let is_applicable =
            self.batch_table.entries(batch_indexes.clone()).all(BatchEntry::may_be_applied);
        is_applicable.then_some(SharedBlock { log: self, facts, batch_indexes })
    }

    /// Like [`Log::folded_batches_in`], without the batches at the `skipped` indexes. Those must be
    /// in order.
    pub(crate) fn folded_batches_except(
        &self,
        indexes: Range<usize>,
        skipped: impl IntoIterator<Item = Range<usize>>,
    ) -> impl Iterator<Item = Batch<'_>> {
        let Range { mut start, end } = indexes;
        let mut kept = Vec::new();
        for range in skipped.into_iter().filter(|it| it.start < end && !it.is_empty()) {
            kept.push(start..range.start);
            start = start.max(range.end);
        }
        kept.push(start..end);
        kept.into_iter().filter(|it| !it.is_empty()).flat_map(|it| self.folded_batches_in(it))
    }
}
