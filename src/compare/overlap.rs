//! Two logs read side by side: up to where they hold the same records, and the first that differs.

use crate::ids::{Epoch, Offset};
use crate::log::{Batch, Log, Record, Records};
use crate::source::RecordRef;

/// What two logs have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overlap {
    /// How many records are in both and are the same.
    pub same: u64,
    /// Offset and epoch of the last of them.
    pub last_common: Option<(Offset, Epoch)>,
    /// The first record that differs.
    pub difference: Option<Difference>,
    /// How many records below the end of both, or below the difference, could be read in one of them
    /// only. A log loses no single records, so these are damage and no difference.
    pub unread: u64,
}

/// The first offset at which two logs hold different records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Difference {
    pub offset: Offset,
    /// The record of the one, and its epoch.
    pub left: (RecordRef, Epoch),
    /// The record of the other, and its epoch.
    pub right: (RecordRef, Epoch),
}

/// Reads both from the later beginning on, as far as both go. Only batches whose CRC holds count.
///
/// Replicas hold the leader's batches byte by byte, so equal batches are compared whole; where the
/// bytes differ (a log copied record by record, another codec) the records decide: epoch, whether
/// control, time, key and value.
// Kafka: the fetching replica appends the leader's batches as they are (KafkaRaftClient).
pub(super) fn overlap(left: &Log, right: &Log) -> Overlap {
    let (mut a, mut b) = (Side::new(left), Side::new(right));
    let mut overlap = Overlap::default();
    loop {
        if a.records.is_none()
            && b.records.is_none()
            && let (Some(x), Some(y)) = (a.batch, b.batch)
            && x.header().base_offset == y.header().base_offset
            && x.bytes() == y.bytes()
        {
            let last = (x.header().last_offset(), x.header().epoch);
            let count = u64::try_from(x.header().count).unwrap_or(0);
            overlap.same = overlap.same.saturating_add(count);
            overlap.last_common = Some(last);
            a.next_batch();
            b.next_batch();
            continue;
        }
        let (Some((x, batch_x)), Some((y, batch_y))) = (a.peek(), b.peek()) else {
            return overlap;
        };
        if x.offset() != y.offset() {
            // Before both have begun, the earlier one only reaches back further.
            let behind = if x.offset() < y.offset() { &mut a } else { &mut b };
            behind.skip();
            if overlap.last_common.is_some() {
                overlap.unread = overlap.unread.saturating_add(1);
            }
            continue;
        }
        if !same(&x, &batch_x, &y, &batch_y) {
            overlap.difference = Some(Difference {
                offset: x.offset(),
                left: (x.reference(), batch_x.header().epoch),
                right: (y.reference(), batch_y.header().epoch),
            });
            return overlap;
        }
        overlap.same = overlap.same.saturating_add(1);
        overlap.last_common = Some((x.offset(), batch_x.header().epoch));
        a.skip();
        b.skip();
    }
}

fn same(x: &Record<'_>, in_x: &Batch<'_>, y: &Record<'_>, in_y: &Batch<'_>) -> bool {
    in_x.header().epoch == in_y.header().epoch
        && in_x.header().is_control() == in_y.header().is_control()
        && x.timestamp() == y.timestamp()
        && x.key() == y.key()
        && x.value() == y.value()
}

/// One of the two, at a batch, and inside it once its records are looked at one by one.
struct Side<'a> {
    batches: Box<dyn Iterator<Item = Batch<'a>> + 'a>,
    batch: Option<Batch<'a>>,
    records: Option<Records<'a>>,
    record: Option<Record<'a>>,
}

impl<'a> Side<'a> {
    fn new(log: &'a Log) -> Self {
        let batches = log.segments().iter().flat_map(|file| log.batches_of(file));
        let mut side =
            Self { batches: Box::new(batches.filter(Batch::counts)), batch: None, records: None, record: None };
        side.next_batch();
        side
    }

    fn next_batch(&mut self) {
        self.batch = self.batches.next();
        self.records = None;
        self.record = None;
    }

    /// The record that comes next, with its batch.
    fn peek(&mut self) -> Option<(Record<'a>, Batch<'a>)> {
        loop {
            let batch = self.batch?;
            if let Some(record) = &self.record {
                return Some((*record, batch));
            }
            let records = self.records.get_or_insert_with(|| batch.records());
            // What cannot be read of a batch is counted as missing by its offset.
            match records.next() {
                Some(Ok(record)) => self.record = Some(record),
                Some(Err(_)) => {}
                None => self.next_batch(),
            }
        }
    }

    /// Goes past the record that was peeked at.
    fn skip(&mut self) {
        self.record = None;
    }
}
