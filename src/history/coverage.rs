//! Which periods the files have records of, and the gaps that this leaves in an answer.

use super::log_events::missing_offset_ranges;
use super::{AffectedPartitions, HistoryBounds, PointInTime};
use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::ids::{Offset, Timestamp};
use crate::base::sort::sort_by_key;
use crate::base::text::{HumanDuration, HumanTime, ShortForm, Thousands, counted};
use crate::image::rewind::initial_unknowns;
use crate::kafka::timing::MAX_LAG_MS;
use crate::log::{Log, Moment, Reset};
use crate::model::Kind;
use crate::model::effective_configs::UnseenConfigs;
use serde::Serialize;
use std::collections::BTreeSet;
use std::fmt;

/// The parts of a cluster's life that are on record.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    /// In log order, with at least one offset missing between each two.
    pub stretches: Vec<Stretch>,
    /// The highest offset that is known to be lost. It matters if it is after the last stretch.
    last_lost_offset: Option<Offset>,
    /// Whether its offsets only count snapshots.
    pub(crate) has_ordinal_offsets: bool,
    /// Whether it begins or resumes before a snapshot, where an unknown value may hide an outage.
    pub(crate) may_miss_outages: bool,
    /// The periods in which it is unknown of some partition whether it is online and in sync. Only
    /// a replay sets this.
    pub(crate) unknown_health: Vec<(PointInTime, PointInTime)>,
    /// Only a replay sets this too.
    pub(crate) possible_refusals: PossibleRefusals,
    /// The brokers that may be up or down where it begins or resumes, each with that point.
    pub(super) brokers_of_unknown_phase: Vec<(i32, PointInTime)>,
    /// What is on record from before a reset.
    former: Option<Box<(Reset, Self)>>,
}

/// When partitions refused writes with acks=all only if the brokers' min.insync.replicas, which no
/// input shows, is high enough.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PossibleRefusals {
    /// Oldest first.
    pub periods: Vec<PossibleRefusal>,
    pub unseen: UnseenConfigs,
}

/// A period at each moment of which some of these partitions may have refused writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PossibleRefusal {
    pub start: PointInTime,
    pub end: PointInTime,
    pub partitions: AffectedPartitions,
    /// Whether it may have begun earlier or lasted longer, where there are no records.
    pub is_cut_off: bool,
}

impl PossibleRefusals {
    pub(super) fn prepend(&mut self, earlier: Self) {
        self.periods.splice(0..0, earlier.periods);
        self.unseen.merge(&earlier.unseen);
    }

    /// Says which topics may have refused writes in these periods, and what settles that.
    pub(crate) fn to_doubt<'a>(
        &self,
        periods: impl IntoIterator<Item = &'a PossibleRefusal>,
    ) -> Option<Caveat> {
        let periods = Vec::from_iter(periods);
        let first = HumanTime(periods.first()?.start.time);
        let topics = BTreeSet::from_iter(periods.iter().flat_map(|it| &it.partitions.topics));
        let when = match periods.len() {
            1 => format!("from {first}"),
            count => format!("in {}, first at {first}", counted(count, "period", "periods")),
        };
        let topics = ShortForm::of_examples_with_noun("topic", &Vec::from_iter(topics));
        // Its nodes are those of all periods, and not just of these.
        let unseen = self.unseen.clone().without_nodes();
        let summary = format!(
            "{} may have refused writes with acks=all {when}: {}. {}",
            topics.full(),
            unseen.describe(),
            unseen.help()
        );
        Some(Caveat::doubt(CaveatCode::UnknownConfigs, summary).with_short_forms([topics]))
    }
}

/// Every record after `start`, up to and including `end`. For a bare snapshot the two are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Stretch {
    /// The end of a snapshot, or else the offset before the first record, with that record's time.
    pub start: PointInTime,
    /// The last record.
    pub end: PointInTime,
}

/// A period of which the files have no records. It may reach beyond the period that was asked for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Gap {
    /// The last time on record before it; null if nothing earlier is.
    pub from: Option<Timestamp>,
    /// The first time on record after it; null if nothing later is.
    pub to: Option<Timestamp>,
    /// The first offset that is missing; null if nothing earlier is on record.
    pub first_offset: Option<Offset>,
    /// The last offset that is missing; null if nothing later is on record.
    pub last_offset: Option<Offset>,
}

impl Coverage {
    /// What to say unless [`Self::covers_any`].
    pub const NOT_COVERED: &str = "these files have no records of this period";

    pub(crate) const MAY_MISS_OUTAGES: &str = "some outages may be missing before the oldest snapshot, where not every ISR and \
         min.insync.replicas is known";

    /// `None` if the offsets of this history only count snapshots that have lost their names.
    pub(crate) fn real_offset(&self, offset: Offset) -> Option<Offset> {
        (!self.has_ordinal_offsets).then_some(offset)
    }

    /// What a replay of `log` passes through: its base snapshot, and the batches that are applied.
    pub fn of_log(log: &Log) -> Self {
        let last_lost_offset = missing_offset_ranges(log).map(|(_, last, _)| last).max();
        let mut coverage = Self {
            last_lost_offset,
            has_ordinal_offsets: log.has_ordinal_offsets(),
            ..Self::default()
        };

        for rewound in log.rewound_logs() {
            let Some((rewind, unknowns)) = rewound.rewind().zip(initial_unknowns(rewound)) else {
                continue;
            };
            let start = PointInTime { offset: rewind.first_offset, time: rewind.first_time };
            coverage.may_miss_outages = true;
            for id in unknowns.brokers_of_unknown_phase() {
                coverage.brokers_of_unknown_phase.push((id, start));
            }
        }

        if let Some(snapshot) = log.snapshot() {
            let offset = snapshot.kind.snapshot_end().map_or(Offset(-1), |end| end.plus(-1));
            let time = snapshot.last_contained_time.unwrap_or(Timestamp(-1));
            let point = PointInTime { offset, time };
            coverage.push(Stretch { start: point, end: point });
        }

        coverage.push_batches(log, log.first_applied_offset());
        coverage
    }

    /// Like [`Self::of_log`], but with the logs that the cluster had before resets.
    pub(crate) fn with_former_logs(log: &Log) -> Self {
        let former = log.former().map(|it| Box::new((it.reset, Self::with_former_logs(&it.log))));
        Self { former, ..Self::of_log(log) }
    }

    /// The stretches of the former logs, followed by its own.
    pub(crate) fn all_stretches(&self) -> Vec<Stretch> {
        let Some((reset, former)) = self.former.as_deref() else { return self.stretches.clone() };
        let start = PointInTime { offset: reset.first_offset.plus(-1), time: reset.to };

        let mut all = former.all_stretches();
        for stretch in self.stretches.iter().filter(|it| it.end.offset >= reset.first_offset) {
            all.push(Stretch { start: stretch.start.max(start), end: stretch.end });
        }
        all
    }

    /// Like [`Self::of_log`], but with the records that are older than the snapshot.
    pub fn of_records(log: &Log) -> Self {
        let mut coverage = Self::default();
        coverage.push_batches(log, Offset(0));
        coverage.merge(Self::of_log(log));
        coverage
    }

    fn push_batches(&mut self, log: &Log, from: Offset) {
        let cutoff = log.cutoff_offset().unwrap_or(Offset(i64::MAX));
        for batch in log.folded_applicable_batches() {
            let first = batch.first_covered_offset().max(from);
            let last = batch.header.last_offset().min(cutoff);
            let time = batch.header.max_timestamp;
            if first <= last || (batch.is_inferred() && last == batch.header.last_offset()) {
                let start = PointInTime { offset: first.plus(-1), time };
                self.push(Stretch { start, end: PointInTime { offset: last, time } });
            }
        }
    }

    /// Adds what another copy of the same log covers.
    pub fn merge(&mut self, other: Self) {
        self.last_lost_offset = self.last_lost_offset.max(other.last_lost_offset);

        let mut stretches = std::mem::take(&mut self.stretches);
        stretches.extend(other.stretches);
        sort_by_key(&mut stretches, |stretch| stretch.start);
        for stretch in stretches {
            self.push(stretch);
        }
    }

    fn push(&mut self, next: Stretch) {
        match self.stretches.last_mut() {
            Some(last) if next.start.offset <= last.end.offset => last.end = last.end.max(next.end),
            _ => self.stretches.push(next),
        }
    }

    /// The gaps that reach into a period, oldest first. Without `from` the period begins at offset
    /// 0, and without `to` it ends with the last record.
    pub fn gaps(&self, period: HistoryBounds) -> Vec<Gap> {
        let mut own = self.own_gaps(period);
        let Some((reset, former)) = self.former.as_deref() else { return own };
        own.retain(|gap| gap.to.is_none_or(|to| to > reset.to));
        let Some(before) = period.before_reset(reset) else { return own };

        // What follows the former log is unknown only up to the reset.
        let mut gaps = former.gaps(before);
        gaps.retain(|gap| gap.from.is_none() || gap.to.is_some());
        let end = PointInTime { offset: reset.former_last_offset, time: reset.from };
        if before.ends_after(end) {
            gaps.extend(Gap::before_reset(reset));
        }
        gaps.append(&mut own);
        gaps
    }

    fn own_gaps(&self, period: HistoryBounds) -> Vec<Gap> {
        let Some((first, last)) = self.stretches.first().zip(self.stretches.last()) else {
            return vec![Gap::default()];
        };
        let mut gaps = Vec::new();

        // No record precedes offset 0. But a period that is over by then may be about an earlier
        // life of the cluster, on ZooKeeper or before it was formatted again.
        let is_from_birth = first.start.offset < Offset(0) && first.has_records();
        let is_over_before = matches!(period.to, Some(Moment::Time(to)) if to < first.start.time);
        if is_over_before || (!is_from_birth && period.starts_before(first.start)) {
            gaps.push(Gap::between(None, Some(first.start)));
        }

        for (earlier, later) in self.stretches.iter().zip(&self.stretches[1..]) {
            if period.ends_after(earlier.end) && period.starts_before(later.start) {
                gaps.push(Gap::between(Some(earlier.end), Some(later.start)));
            }
        }

        let has_lost_tail = self.last_lost_offset > Some(last.end.offset);
        if period.reaches_past(last.end) || (has_lost_tail && period.ends_after(last.end)) {
            gaps.push(Gap::between(Some(last.end), None));
        }

        if self.has_ordinal_offsets {
            for gap in &mut gaps {
                gap.first_offset = None;
                gap.last_offset = None;
            }
        }
        gaps
    }

    /// False if the files have only snapshots.
    pub(crate) fn has_records(&self) -> bool {
        self.stretches.iter().any(Stretch::has_records)
    }

    /// Whether the files can show any change in a period: they have records of it, or two states
    /// within it. A question without bounds is about whatever they have.
    pub fn covers_any(&self, period: HistoryBounds) -> bool {
        if (period.from.is_none() && period.to.is_none()) || self.gaps(period).is_empty() {
            return true;
        }

        if let Some((reset, former)) = self.former.as_deref()
            && period.before_reset(reset).is_some_and(|before| former.covers_any(before))
        {
            return true;
        }

        let mut state_count = 0;
        for stretch in &self.stretches {
            if !period.overlaps(stretch.start, stretch.end) {
                continue;
            }
            if stretch.has_records() && period.ends_after(stretch.start) {
                return true;
            }
            state_count += 1;
        }
        state_count > 1
    }
}

impl Stretch {
    fn has_records(&self) -> bool {
        self.start.offset < self.end.offset
    }
}

impl HistoryBounds {
    /// Whether it includes records that led to the state at `point`.
    fn starts_before(self, point: PointInTime) -> bool {
        match self.from {
            None => true,
            Some(Moment::Offset(from)) => from <= point.offset,
            Some(Moment::Time(from)) => from < point.time,
        }
    }

    /// Whether it includes records that follow `point`.
    fn ends_after(self, point: PointInTime) -> bool {
        match self.to {
            None => true,
            Some(Moment::Offset(to)) => to > point.offset,
            Some(Moment::Time(to)) => to >= point.time,
        }
    }

    /// Whether one of its bounds is later than the last record.
    fn reaches_past(self, last: PointInTime) -> bool {
        let starts_later = match self.from {
            None => false,
            // The next offset is what `--from end` means: an empty period.
            Some(Moment::Offset(from)) => from > last.offset.plus(1),
            Some(Moment::Time(from)) => from > last.time,
        };
        let ends_later = match self.to {
            None => false,
            Some(Moment::Offset(to)) => to > last.offset,
            Some(Moment::Time(to)) => to.millis_since(last.time) > MAX_LAG_MS,
        };
        starts_later || ends_later
    }
}

impl Gap {
    /// The gap between two copies that the time is in for which `log` was opened.
    pub(crate) fn after_cutoff(log: &Log) -> Option<Self> {
        let gap = log.gap_after_cutoff()?;
        let has_offsets = log.end_offset().is_some();
        Some(Self {
            from: Some(gap.from),
            to: Some(gap.to),
            first_offset: has_offsets.then_some(gap.first_offset),
            last_offset: (has_offsets && gap.first_offset <= gap.last_offset)
                .then_some(gap.last_offset),
        })
    }

    /// The gaps that may hide rows of a table about the past, which is read from `log`. Empty for
    /// a kind whose objects are in every snapshot.
    pub(crate) fn in_table(kind: Kind, log: &Log) -> Vec<Self> {
        if !matches!(kind, Kind::EpochLeader | Kind::Transaction) {
            return Vec::new();
        }
        let mut gaps = Coverage::of_records(log).gaps(HistoryBounds::default());
        gaps.retain(|gap| gap.first_offset.is_some() && gap.last_offset.is_some());
        gaps
    }

    /// The gap that `moment` is in, for a `log` that was opened for it: between two copies, or
    /// after the last record.
    pub(crate) fn at_moment(log: &Log, moment: Option<Moment>) -> Option<Self> {
        if let Some(gap) = Self::after_cutoff(log) {
            return Some(gap);
        }
        if moment.is_none() || log.has_records_past_cutoff() {
            return None;
        }

        let last = Coverage::of_log(log).gaps(HistoryBounds { from: None, to: moment }).pop()?;
        let is_after_end =
            last.first_offset.is_some() && last.last_offset.is_none() && last.to.is_none();
        is_after_end.then_some(last)
    }

    /// The time between the last copy of a log and its reset, in which it may have grown.
    pub(crate) fn before_reset(reset: &Reset) -> Option<Self> {
        (reset.to.millis_since(reset.from) > MAX_LAG_MS).then(|| Self {
            from: Some(reset.from),
            to: Some(reset.to),
            first_offset: Some(reset.former_last_offset.plus(1)),
            last_offset: None,
        })
    }

    /// From the end of one stretch to the start of the next.
    pub(crate) fn between(end: Option<PointInTime>, start: Option<PointInTime>) -> Self {
        Self {
            from: end.map(|point| point.time).filter(|time| time.0 > 0),
            to: start.map(|point| point.time).filter(|time| time.0 > 0),
            first_offset: end.map(|point| point.offset.plus(1)),
            last_offset: start.map(|point| point.offset).filter(|offset| offset.0 >= 0),
        }
    }
}

/// A sentence for each gap, oldest first. Unless it `lists_all`, a run of gaps between records
/// shares one.
pub(crate) fn describe_gaps(gaps: &[Gap], lists_all: bool) -> Vec<String> {
    let is_inner = |gap: &Gap| gap.from.is_some() && gap.to.is_some();
    let runs = gaps.chunk_by(|one, next| !lists_all && is_inner(one) && is_inner(next));
    let describe = |run: &[Gap]| match run {
        [Gap { from: Some(from), .. }, .., Gap { to: Some(to), .. }] => {
            let lengths = run.iter().filter_map(|gap| Some(gap.to?.millis_since(gap.from?).max(0)));
            format!(
                "History is missing in {} periods between {} and {}, for {} in total. Use -v to \
                 list them.",
                Thousands(run.len() as u64),
                HumanTime(*from),
                HumanTime(*to),
                HumanDuration(lengths.fold(0, i64::saturating_add))
            )
        }
        _ => run[0].to_string(),
    };
    runs.map(describe).collect()
}

/// A whole sentence, with its period.
impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.from.map(HumanTime), self.to.map(HumanTime)) {
            (Some(from), Some(to)) => write!(f, "History is missing between {from} and {to}")?,
            (Some(from), None) => write!(f, "History ends at {from}")?,
            (None, Some(to)) => write!(f, "History starts at {to}")?,
            (None, None) => f.write_str("Part of the history is missing")?,
        }

        match (self.first_offset, self.last_offset) {
            (Some(first), Some(last)) if first == last => write!(f, " (offset {first})."),
            (Some(first), Some(last)) => write!(f, " (offsets {first}-{last})."),
            (Some(first), None) if first.0 > 0 => write!(f, " (after offset {}).", first.plus(-1)),
            (None, Some(last)) => write!(f, " (no records up to offset {last})."),
            _ => f.write_str("."),
        }
    }
}
