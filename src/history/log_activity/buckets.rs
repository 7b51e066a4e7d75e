//! Time buckets, and what was written in each.

use super::LogSpan;
use crate::base::ids::Timestamp;
use crate::image::TypeTally;
use crate::log::{Batch, BatchItem, Record};
use crate::record::{PartitionChangeRecord, UserScramCredentialRecord};
use std::collections::BTreeMap;

/// The type of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecordType {
    /// A metadata record by its apiKey.
    Metadata(i16),
    /// A control record by its type.
    Control(i16),
    /// A record whose type cannot be read.
    Unknown,
}

impl RecordType {
    pub(crate) fn from_record(batch: &Batch<'_>, record: &Record<'_>) -> Self {
        if batch.header.is_control() {
            record.control_type().map_or(Self::Unknown, Self::Control)
        } else {
            record.api_key().map_or(Self::Unknown, Self::Metadata)
        }
    }
}

/// What was written in one time bucket.
#[derive(Clone, Debug, Default)]
pub struct TimeBucket {
    /// When it begins.
    pub start: Timestamp,
    /// The batches that were written in it.
    pub batch_count: u64,
    /// Record counts and bytes on disk, by type.
    pub tallies_by_type: BTreeMap<RecordType, TypeTally>,
}

impl TimeBucket {
    /// The records of all types, and the size of their batches on disk.
    pub fn total(&self) -> TypeTally {
        TypeTally::sum_of(&self.tallies_by_type)
    }
}

/// Round bucket lengths in seconds, up to 90 days.
const BUCKET_LENGTHS_SECONDS: [i64; 18] = [
    1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800,
    1_209_600, 2_592_000, 7_776_000,
];
/// The maximum number of buckets per span, not counting partial buckets at the ends.
const MAX_BUCKETS: i64 = 20;

/// Empty buckets of equal length that cover a span, aligned to the Unix epoch, and their length in
/// milliseconds.
pub(super) fn empty_buckets(LogSpan { from, to, .. }: LogSpan) -> (Vec<TimeBucket>, i64) {
    let span_ms = to.millis_since(from);
    let mut round_lengths = BUCKET_LENGTHS_SECONDS.iter().map(|seconds| seconds * 1000);
    let length = round_lengths
        .find(|length| span_ms / length < MAX_BUCKETS)
        .unwrap_or(span_ms / MAX_BUCKETS + 1);
    let first = from.0.saturating_sub(from.0.rem_euclid(length));
    let starts =
        std::iter::successors(Some(first), |start| start.checked_add(length)).map(Timestamp);
    (
        starts
            .take_while(|start| *start <= to)
            .map(|start| TimeBucket { start, ..TimeBucket::default() })
            .collect(),
        length,
    )
}

/// The records of a batch by type, each type with its share of the batch's size on disk.
pub(super) type Shares = [(RecordType, TypeTally)];

/// Replaces `shares` with those of this batch, and calls `visit` for its records, except perhaps
/// for credentials and partition changes.
pub(super) fn tally_batch(
    batch: &Batch<'_>,
    shares: &mut Vec<(RecordType, TypeTally)>,
    mut visit: impl FnMut(&Record<'_>),
) {
    shares.clear();
    if batch.has_only_credentials() {
        let records = batch.header.record_count.unsigned_abs().into();
        let tally = TypeTally { records, bytes: batch.header.length.into() };
        return shares.push((RecordType::Metadata(UserScramCredentialRecord::API_KEY), tally));
    }

    for item in batch.items().map_while(Result::ok) {
        let (kind, tally) = match item {
            BatchItem::Changes(run) => (
                RecordType::Metadata(PartitionChangeRecord::API_KEY),
                TypeTally { records: run.count(), bytes: run.byte_count },
            ),
            BatchItem::Record(record) => {
                visit(&record);
                let tally = TypeTally { records: 1, bytes: record.length.into() };
                (RecordType::from_record(batch, &record), tally)
            }
        };
        match shares.binary_search_by_key(&kind, |(kind, _)| *kind) {
            Ok(index) => shares[index].1.merge(tally),
            Err(index) => shares.insert(index, (kind, tally)),
        }
    }
    if shares.is_empty() {
        shares.push((RecordType::Unknown, TypeTally::default()));
    }
    let on_disk = u128::from(batch.header.length);
    let total = shares.iter().map(|(_, tally)| u128::from(tally.bytes)).sum::<u128>();
    let mut seen = 0;
    let mut assigned = 0;
    for (_, tally) in shares {
        seen += u128::from(tally.bytes);
        // Use cumulative shares so that no bytes are lost to rounding.
        let up_to = (on_disk * seen).checked_div(total).unwrap_or(on_disk) as u64;
        tally.bytes = up_to - assigned;
        assigned = up_to;
    }
}

/// Adds a batch and the idle ones that were folded into it, each to the bucket of its time.
pub(super) fn add_to_buckets(buckets: &mut [TimeBucket], batch: &Batch<'_>, shares: &Shares) {
    let begun = buckets.partition_point(|bucket| bucket.start <= batch.header.max_timestamp);
    let mut remaining = batch.idle_count_before().saturating_add(1);
    for bucket in buckets[..begun].iter_mut().rev() {
        let earlier = batch.folded_count_before(bucket.start) as u64;
        let count = remaining - earlier;
        if count > 0 {
            bucket.batch_count += count;
            add_tallies(&mut bucket.tallies_by_type, shares, count);
        }

        remaining = earlier;
        if remaining == 0 {
            return;
        }
    }
}

/// Adds the shares of `count` equal batches to the totals.
pub(super) fn add_tallies(
    total: &mut BTreeMap<RecordType, TypeTally>,
    shares: &Shares,
    count: u64,
) {
    for (kind, share) in shares {
        let tally = TypeTally { records: share.records * count, bytes: share.bytes * count };
        total.entry(*kind).or_default().merge(tally);
    }
}
