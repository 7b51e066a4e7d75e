//! Stepping through a timeline.

use super::Timeline;
use crate::base::ids::Offset;
use crate::image::Progress;
use crate::log::{Batch, Log, Record};

/// How far a step goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepSize {
    /// To the next record, skipping the NoOpRecords that an active controller writes every half second.
    Record,
    /// To the end of the next batch (one write by the controller) that has more than NoOpRecords.
    Batch,
}

impl Timeline {
    /// Returns the offset one step away; `None` if there is none in that direction or `progress` cancels.
    pub fn step(&self, from: Offset, step_size: StepSize, forward: bool, progress: &dyn Progress) -> Option<Offset> {
        let log = self.log()?;
        let ranges = self.available_ranges();
        let ends = ranges.iter().flat_map(|range| [range.first, range.last]);
        let ends = ends.chain(self.last_offset().filter(|_| forward));
        let is_available = |offset: &Offset| ranges.iter().any(|range| (range.first..=range.last).contains(offset));
        let found = find_step_offset(log, from, step_size, forward, progress)?;
        // The start and end of an available range are always valid stops.
        nearest_offset(from, forward, ends.chain(found.filter(is_available)))
    }
}

/// The offset nearest to `from` in the given direction.
fn nearest_offset(from: Offset, forward: bool, moments: impl Iterator<Item = Offset>) -> Option<Offset> {
    if forward { moments.filter(|moment| *moment > from).min() } else { moments.filter(|moment| *moment < from).max() }
}

/// Finds the next record other than a NoOpRecord, or the end of the next batch that has one. Returns `Some(None)` if
/// there is none, and `None` if cancelled.
fn find_step_offset(
    log: &Log,
    from: Offset,
    step_size: StepSize,
    forward: bool,
    progress: &dyn Progress,
) -> Option<Option<Offset>> {
    let first = log.segments().first().map(|file| file.batch_indexes.start);
    let first = first.unwrap_or(log.batch_count());
    let (beyond, _) = log.split_batches_at(from);
    let find_stop = |batch: Batch<'_>| match step_size {
        StepSize::Record => nearest_offset(from, forward, non_noop_records(batch).map(|record| record.offset)),
        _ => {
            let last = batch.header.last_offset();
            let beyond = if forward { last > from } else { last < from };
            (beyond && non_noop_records(batch).next().is_some()).then_some(last)
        }
    };
    let search = |batches: &mut dyn Iterator<Item = usize>| {
        for index in batches {
            let found = log.batch(index).filter(Batch::may_be_applied).and_then(find_stop);
            if found.is_some() {
                return Some(found);
            }
            if !progress.advance(0) {
                return None;
            }
        }
        Some(None)
    };
    if forward {
        search(&mut (beyond..log.batch_count()))
    } else {
        search(&mut (first..(beyond + 1).min(log.batch_count())).rev())
    }
}

/// The first offset of the step that ends at a moment.
pub(super) fn step_start(log: &Log, end: Offset, step_size: StepSize) -> Offset {
    match (step_size, log.trusted_batch_at(end)) {
        (StepSize::Batch, Some(batch)) => batch.header.base_offset,
        _ => end,
    }
}

/// The records of a batch, except NoOpRecords.
fn non_noop_records(batch: Batch<'_>) -> impl Iterator<Item = Record<'_>> {
    let control = batch.header.is_control();
    batch.records().filter_map(Result::ok).filter(move |record| control || !record.is_no_op())
}
