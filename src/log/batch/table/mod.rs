//! The table of all batches of a log. A batch index counts every batch, although a run of idle ones
//! has a single entry.

pub(crate) mod chunked_list;
mod padding;
pub(crate) mod secret_changes;
pub(crate) mod transactions;

use super::entry::BatchEntry;
use super::idle::IDLE_BATCH_SIZE;
use crate::base::ids::{Offset, Position};
use chunked_list::ChunkedList;
use std::ops::{Range, RangeInclusive};
use std::sync::OnceLock;

/// The entries of all files, in order. Clones share their data.
#[derive(Clone, Debug)]
pub(crate) struct BatchTable {
    entries: ChunkedList<BatchEntry>,
    /// One for each entry that is a run.
    runs: ChunkedList<RunIndexes>,
    /// The offsets of the migration from ZooKeeper in these batches, once somebody has asked.
    migration: OnceLock<Option<RangeInclusive<Offset>>>,
}

#[derive(Clone, Debug)]
struct RunIndexes {
    entry_index: usize,
    batch_indexes: Range<usize>,
}

/// The entry that a forward walk has reached. It saves a binary search for each batch.
#[derive(Clone, Copy)]
pub(super) struct EntryCursor {
    entry_index: usize,
    first_batch_index: usize,
}

impl BatchTable {
    pub(crate) fn new() -> Self {
        Self { entries: ChunkedList::new(), runs: ChunkedList::new(), migration: OnceLock::new() }
    }

    /// The number of batches.
    pub(crate) fn len(&self) -> usize {
        self.first_batch_index(self.entries.len())
    }

    /// Adds entries at the end. Clones of the table are not affected.
    pub(crate) fn append(&mut self, entries: Vec<BatchEntry>) {
        let mut runs = Vec::new();
        let mut start = self.len();
        for (entry_index, entry) in (self.entries.len()..).zip(&entries) {
            let end = start.saturating_add(entry.batch_count());
            if entry.is_idle_run {
                runs.push(RunIndexes { entry_index, batch_indexes: start..end });
            }
            start = end;
        }
        self.entries.append(entries);
        self.runs.append(runs);
        self.migration.take();
    }

    /// A table of only the first `count` batches.
    pub(crate) fn truncated(&self, count: usize) -> Self {
        let mut kept: Vec<BatchEntry> = self.entries(0..count).copied().collect();
        let last_start = self.first_batch_index(kept.len().saturating_sub(1));
        if let Some(run) = kept.pop_if(|last| last.is_idle_run) {
            // A file never ends in a run.
            let last = count.saturating_sub(last_start).saturating_sub(1);
            if last > 0 {
                kept.push(run.with_batch_count(last));
            }
            kept.push(run.batch(last));
        }

        let mut table = Self::new();
        table.append(kept);
        table
    }

    /// The entry of one batch by itself.
    #[inline]
    pub(crate) fn get(&self, index: usize) -> Option<BatchEntry> {
        let (entry, batch_indexes) = self.entry_of(index)?;
        Some(entry.batch(index.saturating_sub(batch_indexes.start)))
    }

    /// The entry that has a batch, and the indexes of all its batches.
    #[inline]
    pub(crate) fn entry_of(&self, index: usize) -> Option<(&BatchEntry, Range<usize>)> {
        let (entry_index, batch_indexes) = self.locate(index);
        Some((self.entries.get(entry_index)?, batch_indexes))
    }

    /// A cursor at the entry that has a batch.
    pub(super) fn cursor_at(&self, index: usize) -> EntryCursor {
        let (entry_index, batch_indexes) = self.locate(index);
        EntryCursor { entry_index, first_batch_index: batch_indexes.start }
    }

    /// Like [`Self::entry_of`], for a batch that is not before the cursor. The cursor moves there.
    #[inline]
    pub(super) fn advance_to(
        &self,
        cursor: &mut EntryCursor,
        index: usize,
    ) -> Option<(&BatchEntry, Range<usize>)> {
        loop {
            let entry = self.entries.get(cursor.entry_index)?;
            let end = cursor.first_batch_index.saturating_add(entry.batch_count());
            if index < end {
                return Some((entry, cursor.first_batch_index..end));
            }

            cursor.entry_index = cursor.entry_index.saturating_add(1);
            cursor.first_batch_index = end;
        }
    }

    /// The entries that have any of these batches.
    pub(crate) fn entries(
        &self,
        batches: Range<usize>,
    ) -> impl DoubleEndedIterator<Item = &BatchEntry> + Clone {
        self.entries.range(self.entry_indexes(batches))
    }

    /// The size of these batches in their files.
    pub(crate) fn byte_count(&self, batches: Range<usize>) -> usize {
        if batches.is_empty() {
            return 0;
        }

        // Only a run can reach beyond them.
        let before = batches.start.saturating_sub(self.locate(batches.start).1.start);
        let after = self.locate(batches.end.saturating_sub(1)).1.end.saturating_sub(batches.end);
        let outside = before.saturating_add(after).saturating_mul(IDLE_BATCH_SIZE);
        let lengths = self.entries(batches).map(|entry| entry.length as usize);
        lengths.fold(0, usize::saturating_add).saturating_sub(outside)
    }

    /// The index of the first batch that is `count` entries after the batch at `index`.
    pub(crate) fn skip_entries(&self, index: usize, count: usize) -> usize {
        self.first_batch_index(self.locate(index).0.saturating_add(count))
    }

    /// The index of the batch that contains `position`, among the `batches` of one file.
    #[inline]
    pub(crate) fn index_at(&self, batches: Range<usize>, position: Position) -> Option<usize> {
        let in_file = self.entry_indexes(batches);
        let first = in_file.start;
        let after = self.entries.partition_point(in_file, |entry| entry.position <= position);
        let entry_index = after.checked_sub(1).filter(|index| *index >= first)?;
        let nth = self.entries.get(entry_index)?.batch_at(position)?;
        Some(self.first_batch_index(entry_index).saturating_add(nth))
    }

    /// Like `slice::partition_point` over single batches, but returns an index into the table.
    pub(crate) fn partition_point(
        &self,
        batches: Range<usize>,
        is_before: impl Fn(&BatchEntry) -> bool,
    ) -> usize {
        partition_point(batches, |index| self.get(index).is_some_and(|entry| is_before(&entry)))
    }

    #[inline]
    fn entry_indexes(&self, batches: Range<usize>) -> Range<usize> {
        if batches.is_empty() {
            return 0..0;
        }
        let first = self.locate(batches.start).0;
        let last = self.locate(batches.end.saturating_sub(1)).0;
        first..last.saturating_add(1)
    }

    /// The index of the entry that has a batch, and the indexes of all its batches.
    #[inline]
    fn locate(&self, index: usize) -> (usize, Range<usize>) {
        let alone = index..index.saturating_add(1);
        let Some(run) = self.last_run_where(|run| run.batch_indexes.start <= index) else {
            return (index, alone);
        };
        match index.checked_sub(run.batch_indexes.end) {
            Some(past_run) => (run.entry_index.saturating_add(1).saturating_add(past_run), alone),
            None => (run.entry_index, run.batch_indexes.clone()),
        }
    }

    #[inline]
    fn first_batch_index(&self, entry_index: usize) -> usize {
        let Some(run) = self.last_run_where(|run| run.entry_index < entry_index) else {
            return entry_index;
        };
        let past_run = entry_index.saturating_sub(run.entry_index).saturating_sub(1);
        run.batch_indexes.end.saturating_add(past_run)
    }

    #[inline]
    fn last_run_where(&self, is_before: impl Fn(&RunIndexes) -> bool) -> Option<&RunIndexes> {
        let count = self.runs.len();
        if count == 0 {
            return None;
        }
        self.runs.get(self.runs.partition_point(0..count, is_before).checked_sub(1)?)
    }
}

/// Like `slice::partition_point`, for items that exist only as indexes.
pub(super) fn partition_point(range: Range<usize>, is_before: impl Fn(usize) -> bool) -> usize {
    if range.clone().next_back().is_none_or(&is_before) {
        return range.end;
    }

    let mut base = range.start;
    let mut size = range.len();
    while size > 1 {
        let half = size / 2;
        let middle = base.saturating_add(half);
        if is_before(middle) {
            base = middle;
        }
        size = size.saturating_sub(half);
    }
    if is_before(base) { base.saturating_add(1) } else { base }
}
