//! Compares two logs record by record, up to the first difference.

use crate::ids::{Epoch, Offset};
use crate::log::{Batch, Log, Record, Records};
use crate::source::RecordRef;

/// What two logs have in common.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Overlap {
    /// The number of identical records.
    pub same: u64,
    /// Offset and epoch of the last of them.
    pub last_common: Option<(Offset, Epoch)>,
    /// The first record that differs.
    pub difference: Option<Difference>,
    /// How many records in the shared range were readable in only one log. Logs do not drop individual records, so this
    /// is damage rather than divergence.
    pub unread: u64,
}

/// The first offset at which two logs hold different records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Difference {
    pub offset: Offset,
    /// The record in the left log, and its epoch.
    pub left: (RecordRef, Epoch),
    /// The record in the right log, and its epoch.
    pub right: (RecordRef, Epoch),
}

/// Compares the offset range that both logs cover. Only batches with a valid CRC count.
///
/// Replicas store the leader's batches byte for byte, so whole batches are compared first. If the bytes differ (a log
/// copied record by record, another codec), records are compared by epoch, control flag, timestamp, key and value.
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
            // Before the first common record, this only means that one log starts earlier.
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

/// A cursor over one log that advances by batch, or by record within a batch.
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
            // Skip unreadable records: the caller notices the missing offsets.
            match records.next() {
                Some(Ok(record)) => self.record = Some(record),
                Some(Err(_)) => {}
                None => self.next_batch(),
            }
        }
    }

    /// Consumes the peeked record.
    fn skip(&mut self) {
        self.record = None;
    }
}
