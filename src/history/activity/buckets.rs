//! Time buckets (steps), and what was written in each.

use super::LogSpan;
use crate::base::ids::Timestamp;
use crate::image::TypeTally;
use crate::log::{Batch, control_type};
use crate::record::Frame;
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

/// What was written in one time bucket.
#[derive(Clone, Debug, Default)]
pub struct TimeBucket {
    /// When it begins.
    pub start: Timestamp,
    pub batch_count: u64,
    /// Record counts and bytes on disk, by type.
    pub types: BTreeMap<RecordType, TypeTally>,
}

impl TimeBucket {
    /// The total size of the batches on disk.
    pub fn bytes(&self) -> u64 {
        TypeTally::sum_of(&self.types).bytes
    }

    /// Records of all types.
    pub fn record_count(&self) -> u64 {
        TypeTally::sum_of(&self.types).records
    }
}

/// Round step lengths in seconds, up to 90 days.
const BUCKET_SECONDS: [i64; 18] = [
    1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800, 1_209_600, 2_592_000,
    7_776_000,
];
/// The maximum number of steps per span, not counting partial steps at the ends.
const MAX_BUCKETS: i64 = 20;

/// Steps of equal length that cover a span, aligned to the Unix epoch.
pub(super) struct TimeBuckets {
    length: i64,
    buckets: Vec<TimeBucket>,
}

impl TimeBuckets {
    pub(super) fn new(span: Option<LogSpan>) -> Self {
        let Some(LogSpan { from, to, .. }) = span else {
            return Self { length: 0, buckets: Vec::new() };
        };
        let span_ms = to.0.saturating_sub(from.0);
        let fits = |length: &i64| span_ms.checked_div(*length).is_some_and(|buckets| buckets < MAX_BUCKETS);
        let length = BUCKET_SECONDS
            .iter()
            .map(|seconds| seconds.saturating_mul(1000))
            .find(fits)
            .unwrap_or_else(|| span_ms.checked_div(MAX_BUCKETS).unwrap_or(0).saturating_add(1));
        let start = from.0.saturating_sub(from.0.checked_rem_euclid(length).unwrap_or(0));
        let begins = std::iter::successors(Some(start), |millis| millis.checked_add(length));
        let buckets = begins
            .take_while(|millis| *millis <= to.0)
            .map(|millis| TimeBucket { start: Timestamp(millis), ..TimeBucket::default() });
        Self { length, buckets: buckets.collect() }
    }

    pub(super) fn length(&self) -> i64 {
        self.length
    }

    /// The step that contains `time`, which must be within the span.
    pub(super) fn bucket_at(&mut self, time: Timestamp) -> Option<&mut TimeBucket> {
        let after = self.buckets.partition_point(|bucket| bucket.start <= time);
        self.buckets.get_mut(after.checked_sub(1)?)
    }

    pub(super) fn finish(self) -> Vec<TimeBucket> {
        self.buckets
    }
}

/// Divides a batch's size on disk among its record types.
pub(super) fn tally_batch(batch: &Batch<'_>) -> BTreeMap<RecordType, TypeTally> {
    let header = batch.header();
    let mut types: BTreeMap<RecordType, TypeTally> = BTreeMap::new();
    let mut total = 0u64;
    for record in batch.records().map_while(Result::ok) {
        let kind = match header.is_control() {
            true => control_type(record.key().unwrap_or_default()).map(RecordType::Control),
            false => {
                Frame::parse(record.value().unwrap_or_default()).ok().map(|frame| RecordType::Metadata(frame.api_key))
            }
        };
        let tally = types.entry(kind.unwrap_or(RecordType::Unknown)).or_default();
        tally.records = tally.records.saturating_add(1);
        tally.bytes = tally.bytes.saturating_add(record.length().into());
        total = total.saturating_add(record.length().into());
    }
    if types.is_empty() {
        types.insert(RecordType::Unknown, TypeTally::default());
    }
    let on_disk = u64::from(header.length);
    let (mut seen, mut assigned) = (0u64, 0u64);
    for tally in types.values_mut() {
        seen = seen.saturating_add(tally.bytes);
        // Use cumulative shares so that no bytes are lost to rounding.
        let share = u128::from(on_disk).saturating_mul(seen.into());
        let up_to = share.checked_div(total.into()).unwrap_or(on_disk.into());
        let up_to = u64::try_from(up_to).unwrap_or(on_disk);
        tally.bytes = up_to.saturating_sub(assigned);
        assigned = up_to;
    }
    types
}

/// Adds one batch's shares to the totals.
pub(super) fn add_tallies(total: &mut BTreeMap<RecordType, TypeTally>, shares: &BTreeMap<RecordType, TypeTally>) {
    for (kind, tally) in shares {
        let sum = total.entry(*kind).or_default();
        sum.records = sum.records.saturating_add(tally.records);
        sum.bytes = sum.bytes.saturating_add(tally.bytes);
    }
}
