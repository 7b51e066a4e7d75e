//! Time buckets (steps), and what was written in each.

use super::Span;
use crate::ids::Timestamp;
use crate::image::TypeTally;
use crate::log::{Batch, control_type};
use crate::record::Frame;
use std::collections::BTreeMap;

/// The type of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// A metadata record by its apiKey.
    Metadata(i16),
    /// A control record by its type.
    Control(i16),
    /// A record whose type cannot be read.
    Unknown,
}

/// What was written in one time bucket.
#[derive(Clone, Debug, Default)]
pub struct Step {
    /// When it begins.
    pub from: Timestamp,
    pub batches: u64,
    /// Record counts and bytes on disk, by type.
    pub types: BTreeMap<Kind, TypeTally>,
}

impl Step {
    /// The total size of the batches on disk.
    pub fn bytes(&self) -> u64 {
        TypeTally::of_all(&self.types).bytes
    }

    /// Records of all types.
    pub fn records(&self) -> u64 {
        TypeTally::of_all(&self.types).records
    }
}

/// Round step lengths in seconds, up to 90 days.
const LENGTHS: [i64; 18] = [
    1, 5, 10, 30, 60, 300, 600, 1800, 3600, 10_800, 21_600, 43_200, 86_400, 172_800, 604_800, 1_209_600, 2_592_000,
    7_776_000,
];
/// The maximum number of steps per span, not counting partial steps at the ends.
const MOST: i64 = 20;

/// Steps of equal length that cover a span, aligned to the Unix epoch.
pub(super) struct Steps {
    length: i64,
    steps: Vec<Step>,
}

impl Steps {
    pub(super) fn new(span: Option<Span>) -> Self {
        let Some(Span { from, to, .. }) = span else {
            return Self { length: 0, steps: Vec::new() };
        };
        let long = to.0.saturating_sub(from.0);
        let fits = |length: &i64| long.checked_div(*length).is_some_and(|steps| steps < MOST);
        let length = LENGTHS
            .iter()
            .map(|seconds| seconds.saturating_mul(1000))
            .find(fits)
            .unwrap_or_else(|| long.checked_div(MOST).unwrap_or(0).saturating_add(1));
        let start = from.0.saturating_sub(from.0.checked_rem_euclid(length).unwrap_or(0));
        let begins = std::iter::successors(Some(start), |at| at.checked_add(length));
        let steps = begins.take_while(|at| *at <= to.0).map(|at| Step { from: Timestamp(at), ..Step::default() });
        Self { length, steps: steps.collect() }
    }

    pub(super) fn length(&self) -> i64 {
        self.length
    }

    /// The step that contains `time`, which must be within the span.
    pub(super) fn at(&mut self, time: Timestamp) -> Option<&mut Step> {
        let after = self.steps.partition_point(|step| step.from <= time);
        self.steps.get_mut(after.checked_sub(1)?)
    }

    pub(super) fn finish(self) -> Vec<Step> {
        self.steps
    }
}

/// Divides a batch's size on disk among its record types.
pub(super) fn shares(batch: &Batch<'_>) -> BTreeMap<Kind, TypeTally> {
    let header = batch.header();
    let mut types: BTreeMap<Kind, TypeTally> = BTreeMap::new();
    let mut all = 0u64;
    for record in batch.records().map_while(Result::ok) {
        let kind = match header.is_control() {
            true => control_type(record.key().unwrap_or_default()).map(Kind::Control),
            false => Frame::parse(record.value().unwrap_or_default()).ok().map(|frame| Kind::Metadata(frame.api_key)),
        };
        let tally = types.entry(kind.unwrap_or(Kind::Unknown)).or_default();
        tally.records = tally.records.saturating_add(1);
        tally.bytes = tally.bytes.saturating_add(record.length().into());
        all = all.saturating_add(record.length().into());
    }
    if types.is_empty() {
        types.insert(Kind::Unknown, TypeTally::default());
    }
    let on_disk = u64::from(header.length);
    let (mut seen, mut given) = (0u64, 0u64);
    for tally in types.values_mut() {
        seen = seen.saturating_add(tally.bytes);
        // Use cumulative shares so that no bytes are lost to rounding.
        let share = u128::from(on_disk).saturating_mul(seen.into());
        let up_to = share.checked_div(all.into()).unwrap_or(on_disk.into());
        let up_to = u64::try_from(up_to).unwrap_or(on_disk);
        tally.bytes = up_to.saturating_sub(given);
        given = up_to;
    }
    types
}

/// Adds one batch's shares to the totals.
pub(super) fn add(all: &mut BTreeMap<Kind, TypeTally>, shares: &BTreeMap<Kind, TypeTally>) {
    for (kind, tally) in shares {
        let sum = all.entry(*kind).or_default();
        sum.records = sum.records.saturating_add(tally.records);
        sum.bytes = sum.bytes.saturating_add(tally.bytes);
    }
}
