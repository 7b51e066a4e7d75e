//! Walks a log so that a run of idle batches costs as much as one batch.
//!
//! A run is visited as its last batch, and [`Batch::folded_count`] says how many were left out
//! before it. Those differ from it only in their offsets and times. They continue the batch that
//! was visited before, in the same epoch, and with neither a missing offset nor a pause.

use super::entry::{Batch, BatchEntry};
use super::idle::{IDLE_BATCH_SIZE, count_idle_batches};
use super::table::{EntryCursor, partition_point};
use crate::base::ids::{Offset, Timestamp};
use crate::log::Log;
use crate::record::NoOpRecord;
use std::ops::{Range, RangeInclusive};

impl Log {
    /// Like [`Log::batches`], with idle runs folded.
    pub(crate) fn folded_batches(&self) -> FoldedBatches<'_> {
        self.folded_batches_in(0..self.batch_count())
    }

    /// Like [`Log::applicable_batches`], with idle runs folded.
    pub(crate) fn folded_applicable_batches(&self) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        self.folded_batches_in(self.segment_batch_indexes()).filter(Batch::may_be_applied)
    }

    /// The applicable batches of the segments that have any of these offsets, with idle runs
    /// folded. Where offsets are out of order, other batches may lie between them.
    pub(crate) fn folded_batches_with_offsets(
        &self,
        offsets: RangeInclusive<Offset>,
    ) -> impl DoubleEndedIterator<Item = Batch<'_>> {
        let (start, _) = self.split_batches_at_offset(offsets.start().plus(-1));
        let (first_later, straddling) = self.split_batches_at_offset(*offsets.end());
        let end = straddling.last().map_or(first_later, |last| last.saturating_add(1));
        self.folded_batches_in(start..end).filter(Batch::may_be_applied)
    }

    /// The batches with these indexes, with idle runs folded.
    ///
    /// The first and the last of them are always visited. So are those on both sides of
    /// [`Log::first_applied_offset`], and the one at [`Log::cutoff_offset`].
    pub(crate) fn folded_batches_in(&self, indexes: Range<usize>) -> FoldedBatches<'_> {
        let end = indexes.end.min(self.batch_count());
        FoldedBatches {
            log: self,
            first_index: indexes.start,
            remaining: indexes.start..end,
            front: self.batch_table.cursor_at(indexes.start),
            // With a schema from the user, each of these records may be a defect.
            folds_runs: self.uses_only_builtin_schemas()
                || self.schemas().uses_builtin_layout(NoOpRecord::API_KEY, 0),
        }
    }

    /// Each of the batches with these indexes. This spares the search of [`Log::batch`].
    pub(in crate::log) fn batches_in(&self, indexes: Range<usize>) -> FoldedBatches<'_> {
        FoldedBatches { folds_runs: false, ..self.folded_batches_in(indexes) }
    }

    /// Like [`Log::folded_batches_in`], but begins with the first entry that reaches this offset.
    pub(crate) fn folded_batches_from(
        &self,
        indexes: Range<usize>,
        offset: Offset,
    ) -> impl Iterator<Item = Batch<'_>> {
        let first = self.batch_table.entry_of(indexes.start).map_or(0, |(_, run)| run.start);
        let earlier = self.batch_table.entries(indexes.clone());
        let earlier = earlier.take_while(|entry| entry.next_offset() <= offset);
        let start = earlier.map(BatchEntry::batch_count).fold(first, usize::saturating_add);
        self.folded_batches_in(start.max(indexes.start)..indexes.end)
    }

    /// The size of the batches with these indexes, in bytes.
    pub(crate) fn size_of_batches(&self, indexes: Range<usize>) -> usize {
        self.batch_table.byte_count(indexes.start..indexes.end.min(self.batch_count()))
    }

    /// The index that comes `count` batches after `index`, where an idle run counts as one.
    pub(crate) fn skip_folded_batches(&self, index: usize, count: usize) -> usize {
        self.batch_table.skip_entries(index, count)
    }
}

/// See [`Log::folded_batches_in`].
#[derive(Clone)]
pub(crate) struct FoldedBatches<'a> {
    log: &'a Log,
    first_index: usize,
    remaining: Range<usize>,
    front: EntryCursor,
    folds_runs: bool,
}

impl<'a> FoldedBatches<'a> {
    /// The remaining batches that are visited as one with the batch at `index`, and the last of
    /// them if its header can be read. `entry` has that batch, among those at `run`.
    #[inline]
    fn visit(
        &self,
        entry: &BatchEntry,
        run: &Range<usize>,
        index: usize,
    ) -> (Range<usize>, Option<Batch<'a>>) {
        let mut group = index..index.saturating_add(1);
        // The records of a batch that is not applied are reported one by one.
        if entry.is_idle_run && entry.may_be_applied() && self.folds_runs {
            group = self.part_of_run(entry, run, index);
        }

        let last = group.end.saturating_sub(1);
        let batch = self.log.batch_of_entry(entry.batch(last.saturating_sub(run.start)), last);
        let folded_count = last.saturating_sub(group.start);
        (group, batch.map(|batch| Batch { folded_count, ..batch }))
    }

    /// The part of a run around `index` that has no batch inside it that must be visited.
    fn part_of_run(&self, entry: &BatchEntry, run: &Range<usize>, index: usize) -> Range<usize> {
        let index_of = |offset: Offset| {
            let nth = offset.0.saturating_sub(entry.base_offset.0).max(0);
            run.start.saturating_add(usize::try_from(nth).unwrap_or(usize::MAX))
        };
        let first_applied = self.log.first_applied_offset();
        let boundaries = [
            self.remaining.start,
            self.remaining.end,
            self.first_index.saturating_add(1),
            index_of(first_applied),
            index_of(first_applied.plus(1)),
            self.log.cutoff_offset().map_or(run.end, |cutoff| index_of(cutoff.plus(1))),
        ];

        let mut part = run.clone();
        for boundary in boundaries {
            if boundary <= index {
                part.start = part.start.max(boundary);
            } else {
                part.end = part.end.min(boundary);
            }
        }
        part
    }
}

impl<'a> Iterator for FoldedBatches<'a> {
    type Item = Batch<'a>;

    fn next(&mut self) -> Option<Batch<'a>> {
        loop {
            let index = self.remaining.clone().next()?;
            let (entry, run) = self.log.batch_table.advance_to(&mut self.front, index)?;
            let (group, batch) = self.visit(entry, &run, index);
            self.remaining.start = group.end;
            if batch.is_some() {
                return batch;
            }
        }
    }
}

impl DoubleEndedIterator for FoldedBatches<'_> {
    fn next_back(&mut self) -> Option<Self::Item> {
        loop {
            let index = self.remaining.clone().next_back()?;
            let (entry, run) = self.log.batch_table.entry_of(index)?;
            let (group, batch) = self.visit(entry, &run, index);
            self.remaining.end = group.start;
            if batch.is_some() {
                return batch;
            }
        }
    }
}

impl<'a> Batch<'a> {
    /// Whether it is byte for byte what an idle controller writes, and no schema redefines that.
    pub(crate) fn is_idle(&self) -> bool {
        self.header.length as usize == IDLE_BATCH_SIZE
            && self.log.uses_only_builtin_schemas()
            && count_idle_batches(self.bytes()) == 1
    }

    /// How many batches it stands for: itself and those that were folded into it.
    pub(crate) fn count_with_folded(&self) -> u64 {
        (self.folded_count as u64).saturating_add(1)
    }

    /// The size of those batches in bytes.
    pub(crate) fn size_with_folded(&self) -> u64 {
        self.count_with_folded().saturating_mul(self.header.length.into())
    }

    /// The batches that were folded into it, oldest first.
    pub(crate) fn folded(&self) -> impl Iterator<Item = Batch<'a>> + use<'a> {
        let log = self.log;
        self.folded_indexes().filter_map(move |index| log.batch(index))
    }

    /// How many of the batches that were folded into it are older than `time`.
    pub(crate) fn folded_count_before(&self, time: Timestamp) -> usize {
        let is_older =
            |index| self.log.batch(index).is_some_and(|it| it.header.max_timestamp < time);
        let indexes = self.folded_indexes();
        let first = indexes.start;
        partition_point(indexes, is_older).saturating_sub(first)
    }

    fn folded_indexes(&self) -> Range<usize> {
        self.index.saturating_sub(self.folded_count)..self.index
    }

    /// The indexes of the idle run that it is in. Outside a run, that is only its own.
    pub(crate) fn run_indexes(&self) -> Range<usize> {
        let entry = self.log.batch_table.entry_of(self.index);
        entry.map_or(self.index..self.index.saturating_add(1), |(_, indexes)| indexes)
    }

    /// The index of the last batch of its idle run that passes `test`, or else its own. The later
    /// batches that pass must all come before those that fail.
    pub(crate) fn last_index_in_run_where(&self, test: impl Fn(&Batch<'_>) -> bool) -> usize {
        let later = self.index.saturating_add(1)..self.run_indexes().end;
        let passes = |index| self.log.batch(index).is_some_and(|batch| test(&batch));
        partition_point(later, passes).saturating_sub(1)
    }

    /// Its bytes, followed by those of the later batches of its idle run.
    pub(crate) fn bytes_to_end_of_run(&self) -> &'a [u8] {
        let Some((entry, _)) = self.log.batch_table.entry_of(self.index) else { return &[] };
        super::entry::slice_or_empty(&self.file.bytes, self.position().0, entry.end_position().0)
    }
}
