//! Compares two logs record by record, up to the first difference.

use crate::base::ids::{Epoch, Offset};
use crate::base::problem::Severity;
use crate::diff::{Selection, diff};
use crate::image::State;
use crate::log::{Batch, IDLE_BATCH_SIZE, Log, Record, Records};
use crate::record::masks::eq_ignoring_masks;
use crate::source::RecordRef;
use std::sync::Arc;

/// What two logs have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogOverlap {
    /// The number of identical records.
    pub common_record_count: u64,
    /// Offset and epoch of the last of them.
    pub last_common: Option<(Offset, Epoch)>,
    /// The first record that differs.
    pub first_difference: Option<RecordDifference>,
    /// The first of some differing records that lead to the same state, and after which the logs
    /// agree again. That is no `first_difference`: it happens when the voter list of a static
    /// quorum is changed early in its life.
    pub first_harmless_difference: Option<Offset>,
    /// Whether the logs end in the same batches despite a `first_difference`. They then follow one
    /// leader.
    pub has_same_tail: bool,
}

/// The first offset at which two logs hold different records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordDifference {
    pub offset: Offset,
    /// The record in the left log, and its epoch.
    pub left: (RecordRef, Epoch),
    /// The record in the right log, and its epoch.
    pub right: (RecordRef, Epoch),
}

/// Compares the offset range that both logs cover. Only batches with a valid CRC count.
///
/// Replicas store the leader's batches byte for byte, and the ranges that the scan has found equal
/// are skipped. Elsewhere, whole batches are compared first. If the bytes differ (a log copied
/// record by record, another codec), records are compared by epoch, control flag, timestamp, key
/// and value. Call it through `Node::overlap_with`, which keeps the result.
// Kafka: the fetching replica appends the leader's batches as they are (KafkaRaftClient).
pub fn overlap(left: &Log, right: &Log) -> LogOverlap {
    let mut a = LogCursor::new(left);
    let mut b = LogCursor::new(right);
    let mut overlap = LogOverlap::default();
    loop {
        if a.records.is_none()
            && b.records.is_none()
            && let Some(x) = a.batch
            && let Some(y) = b.batch
            && x.bytes() == y.bytes()
        {
            let shared = x.last_shared_with(&y);
            let more =
                shared.map_or_else(|| count_equal_later_in_runs(&x, &y), |it| it.index - x.index);
            let (later_count, epoch) = shared.map_or((more as i64, x.header.epoch), |last| {
                (last.header.last_offset().0 - x.header.last_offset().0, last.header.epoch)
            });
            let count = u64::try_from(x.header.record_count).unwrap_or(0) + later_count as u64;
            overlap.add_common(count, x.header.last_offset().plus(later_count), epoch);
            a.skip_batches(1 + more);
            b.skip_batches(1 + more);
            continue;
        }

        let Some((x, batch_x)) = a.peek() else { return overlap };
        let Some((y, batch_y)) = b.peek() else { return overlap };
        if x.offset != y.offset {
            // One log starts earlier, or the other is damaged here.
            let behind = if x.offset < y.offset { &mut a } else { &mut b };
            behind.advance_toward(x.offset.max(y.offset));
            continue;
        }
        let epochs = (batch_x.header.epoch, batch_y.header.epoch);
        if records_equal(&x, &batch_x, &y, &batch_y) {
            overlap.add_common(1, x.offset, epochs.0);
        } else {
            let difference = RecordDifference {
                offset: x.offset,
                left: (x.reference, epochs.0),
                right: (y.reference, epochs.1),
            };
            overlap.first_difference.get_or_insert(difference);
            let is_idle = |record: &Record<'_>, batch: &Batch<'_>| {
                batch.header.is_control() || record.is_no_op()
            };
            if epochs.0 != epochs.1 || !is_idle(&x, &batch_x) || !is_idle(&y, &batch_y) {
                let last =
                    left.segments_end().min(right.segments_end()).unwrap_or_default().plus(-1);
                let batches = left.trusted_batch_at(last).zip(right.trusted_batch_at(last));
                overlap.has_same_tail = batches.is_some_and(|(x, y)| {
                    (x.header.base_offset, x.header.epoch) == (y.header.base_offset, y.header.epoch)
                        && have_same_content(&x, &y)
                });

                // Different records can lead to the same state, as when two first leaders have each
                // written the bootstrap records. A different epoch would be a damaged header.
                if let Some((tail, _)) = batches
                    && overlap.has_same_tail
                    && epochs.0 == epochs.1
                    && have_equal_states(&state_at(left, last), &state_at(right, last))
                {
                    overlap.add_common(1, last, tail.header.epoch);
                }
                return overlap;
            }
        }
        a.advance();
        b.advance();
    }
}

/// How many batches after two equal ones are equal too, as far as their idle runs go.
fn count_equal_later_in_runs(x: &Batch<'_>, y: &Batch<'_>) -> usize {
    let (left, _) = x.bytes_to_end_of_run()[x.bytes().len()..].as_chunks::<IDLE_BATCH_SIZE>();
    let (right, _) = y.bytes_to_end_of_run()[y.bytes().len()..].as_chunks::<IDLE_BATCH_SIZE>();
    left.iter().zip(right).take_while(|(one, other)| one == other).count()
}

/// Every offset at which two logs hold different records, and the last at which they agree.
pub(super) fn all_differences(left: &Log, right: &Log) -> (Vec<RecordDifference>, Option<Offset>) {
    let mut a = LogCursor::new(left);
    let mut b = LogCursor::new(right);
    let mut differences = Vec::new();
    let mut last_common = None;
    while let Some(((x, batch_x), (y, batch_y))) = a.peek().zip(b.peek()) {
        if x.offset == y.offset && records_equal(&x, &batch_x, &y, &batch_y) {
            last_common = Some(x.offset);
        } else if x.offset == y.offset {
            differences.push(RecordDifference {
                offset: x.offset,
                left: (x.reference, batch_x.header.epoch),
                right: (y.reference, batch_y.header.epoch),
            });
        }

        if x.offset <= y.offset {
            a.advance();
        }
        if y.offset <= x.offset {
            b.advance();
        }
    }
    (differences, last_common)
}

fn state_at(log: &Log, last: Offset) -> State {
    State::read(Arc::new(log.with_cutoff(Some(last))))
}

/// Whether two states are known in full, and would give the same snapshot.
pub(super) fn have_equal_states(left: &State, right: &State) -> bool {
    let are_complete = [left, right].iter().all(|state| {
        let log = state.image().log();
        log.find_record_loss_defect().is_none()
            && state.defects().max_severity() < Some(Severity::Error)
            && state.newer_kafka_records().count == 0
    });
    are_complete && diff(left, right, &Selection::for_snapshot_contents(), &mut |_| Err(())).is_ok()
}

impl LogOverlap {
    /// With the left and the right log exchanged.
    pub(super) fn mirrored(&self) -> Self {
        let mirror =
            |it: RecordDifference| RecordDifference { left: it.right, right: it.left, ..it };
        Self { first_difference: self.first_difference.map(mirror), ..self.clone() }
    }

    fn add_common(&mut self, count: u64, last: Offset, epoch: Epoch) {
        self.first_harmless_difference = self
            .first_harmless_difference
            .or(self.first_difference.take().map(|difference| difference.offset));
        self.common_record_count += count;
        self.last_common = Some((last, epoch));
    }
}

fn records_equal(x: &Record<'_>, batch_x: &Batch<'_>, y: &Record<'_>, batch_y: &Batch<'_>) -> bool {
    batch_x.header.epoch == batch_y.header.epoch
        && batch_x.header.is_control() == batch_y.header.is_control()
        && x.timestamp == y.timestamp
        && x.key == y.key
        && (x.value == y.value
            || (batch_x.header.has_masked_secrets() || batch_y.header.has_masked_secrets())
                && eq_ignoring_masks(x.value.unwrap_or_default(), y.value.unwrap_or_default()))
}

/// Whether two batches are the same in all that a CRC covers, except for masks.
pub(super) fn have_same_content(x: &Batch<'_>, y: &Batch<'_>) -> bool {
    /// The bytes of baseOffset, batchLength and partitionLeaderEpoch.
    const BYTES_OUTSIDE_CRC: usize = 16;

    if !x.header.has_masked_secrets() && !y.header.has_masked_secrets() {
        return x.bytes().get(BYTES_OUTSIDE_CRC..) == y.bytes().get(BYTES_OUTSIDE_CRC..);
    }
    let is_same = |(x, y): &(Record<'_>, Record<'_>)| {
        x.timestamp == y.timestamp
            && eq_ignoring_masks(x.value.unwrap_or_default(), y.value.unwrap_or_default())
    };
    let same_count = x.records().flatten().zip(y.records().flatten()).filter(is_same).count();
    [x, y].iter().all(|batch| usize::try_from(batch.header.record_count) == Ok(same_count))
}

/// A cursor over one log that advances by batch, or by record within a batch.
struct LogCursor<'a> {
    log: &'a Log,
    batch: Option<Batch<'a>>,
    records: Option<Records<'a>>,
    record: Option<Record<'a>>,
}

impl<'a> LogCursor<'a> {
    fn new(log: &'a Log) -> Self {
        let mut cursor = Self { log, batch: None, records: None, record: None };
        cursor.go_to_batch(log.segment_batch_indexes().start);
        cursor
    }

    /// Goes to the first applicable batch from this index on.
    fn go_to_batch(&mut self, index: usize) {
        let mut batches = self.log.folded_batches_in(index..self.log.batch_count());
        self.batch = batches.find(Batch::may_be_applied);
        self.records = None;
        self.record = None;
    }

    fn skip_batches(&mut self, count: usize) {
        if let Some(batch) = self.batch {
            self.go_to_batch(batch.index + count);
        }
    }

    /// Consumes the peeked record, and those of its idle run that are before `offset`.
    fn advance_toward(&mut self, offset: Offset) {
        let Some(batch) = self.batch else { return };
        let left_in_run = batch.run_indexes().end - batch.index;
        if left_in_run > 1 {
            let before_offset = offset.0.abs_diff(batch.header.base_offset.0) as usize;
            self.skip_batches(left_in_run.min(before_offset));
        } else {
            self.advance();
        }
    }

    /// The record that comes next, with its batch.
    fn peek(&mut self) -> Option<(Record<'a>, Batch<'a>)> {
        loop {
            let batch = self.batch?;
            if let Some(record) = &self.record {
                return Some((*record, batch));
            }
            let records = self.records.get_or_insert_with(|| batch.records());
            // Skip unreadable records: the caller notices the missing offsets.
            match records.next() {
                Some(Ok(record)) => self.record = Some(record),
                Some(Err(_)) => {}
                None => self.skip_batches(1),
            }
        }
    }

    /// Consumes the peeked record.
    fn advance(&mut self) {
        let is_last = self
            .record
            .take()
            .zip(self.batch)
            .is_some_and(|(r, b)| r.offset == b.header.last_offset());
        // Back at a batch boundary, whole batches can be compared again.
        if is_last {
            self.skip_batches(1);
        }
    }
}
