//! Stepping through a timeline.

use super::Timeline;
use crate::base::ids::Offset;
use crate::image::Progress;
use crate::image::rewind::longest_log;
use crate::log::{Batch, Record};
use itertools::Either;

/// How far a step goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StepSize {
    /// To the next record, skipping the NoOpRecords that an active controller writes every half
    /// second.
    Record,
    /// To the end of the next batch (one write by the controller) that has more than NoOpRecords.
    Batch,
}

impl Timeline {
    /// Returns the offset one step away; `None` if there is none in that direction or `progress`
    /// cancels.
    pub fn step(
        &self,
        from: Offset,
        step_size: StepSize,
        forward: bool,
        progress: &dyn Progress,
    ) -> Option<Offset> {
        let mut joined = None;
        if super::spans_copies(self.log()) {
            joined = Some(longest_log(self.log(), None));
        }
        let log = joined.as_ref().unwrap_or(self.log());

        let all = log.segment_batch_indexes();
        let (beyond, _) = log.split_batches_at_offset(from);
        let batches = if forward {
            Either::Left(log.folded_batches_in(beyond..all.end))
        } else {
            Either::Right(log.folded_batches_in(all.start..beyond + 1).rev())
        };
        let mut found = None;
        for batch in batches.filter(Batch::may_be_applied) {
            found = find_step_target(batch, from, step_size, forward);
            if found.is_some() {
                break;
            }
            if !progress.advance(0) {
                return None;
            }
        }
        let ranges = self.available_ranges();
        let ends = ranges.iter().flat_map(|range| [range.first, range.last]);
        let log_end = if forward { self.last_offset() } else { None };
        let ends = ends.chain(log_end);
        let is_available = |offset: &Offset| {
            ranges.iter().any(|range| (range.first..=range.last).contains(offset))
        };
        // The start and end of an available range are always valid stops.
        nearest_offset(from, forward, ends.chain(found.filter(is_available)))
    }
}

/// The offset nearest to `from` in the given direction.
fn nearest_offset(
    from: Offset,
    forward: bool,
    moments: impl Iterator<Item = Offset>,
) -> Option<Offset> {
    if forward {
        moments.filter(|moment| *moment > from).min()
    } else {
        moments.filter(|moment| *moment < from).max()
    }
}

/// Where a step stops in a batch: at its next record other than a NoOpRecord, or at its end if it
/// has such a record.
fn find_step_target(
    batch: Batch<'_>,
    from: Offset,
    step_size: StepSize,
    forward: bool,
) -> Option<Offset> {
    let mut offsets = non_noop_records(batch).map(|record| record.offset);
    match step_size {
        StepSize::Record => nearest_offset(from, forward, offsets),
        StepSize::Batch => nearest_offset(
            from,
            forward,
            offsets.next().map(|_| batch.header.last_offset()).into_iter(),
        ),
    }
}

/// The records of a batch, except NoOpRecords.
fn non_noop_records(batch: Batch<'_>) -> impl Iterator<Item = Record<'_>> {
    let control = batch.header.is_control();
    batch.records().filter_map(Result::ok).filter(move |record| control || !record.is_no_op())
}
