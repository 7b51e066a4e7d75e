//! `--intervals --only offline`: the intervals in which partitions had one kind of trouble, and
//! their total.

use crate::base::ids::Timestamp;
use crate::history::{
    ClusterHistory, Elapsed, HistoryBounds, Interval, IntervalKind, total_duration,
};
use crate::log::{Log, Moment};
use itertools::Itertools as _;

/// A term of `--only` that selects intervals.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum OutageKind {
    Offline,
    WritesRefused,
    UnderReplicated,
}

impl OutageKind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Offline => "offline",
            Self::WritesRefused => "writes-refused",
            Self::UnderReplicated => "under-replicated",
        }
    }

    pub(super) fn parse(term: &str) -> Option<Self> {
        // That is its name in JSON.
        if term == "out-of-sync" {
            return Some(Self::UnderReplicated);
        }
        let all = [Self::Offline, Self::WritesRefused, Self::UnderReplicated];
        all.into_iter().find(|kind| kind.name() == term)
    }

    fn of(interval: &Interval) -> Option<Self> {
        match interval.kind {
            IntervalKind::PartitionsOffline(_) => Some(Self::Offline),
            IntervalKind::WritesRefused(_) => Some(Self::WritesRefused),
            IntervalKind::UnderReplicated { .. } => Some(Self::UnderReplicated),
            _ => None,
        }
    }

    /// Completes "partitions were".
    fn describe(self) -> &'static str {
        match self {
            Self::Offline => "offline",
            Self::WritesRefused => "refusing writes with acks=all",
            Self::UnderReplicated => "under-replicated",
        }
    }
}

/// Keeps only the intervals of these kinds, and returns their total within the bounds. Without
/// any kind, it keeps all, and has no total.
pub(super) fn select(
    kinds: &[OutageKind],
    history: &mut ClusterHistory,
    bounds: HistoryBounds,
    log: &Log,
    may_miss_outages: bool,
) -> Option<Elapsed> {
    if kinds.is_empty() {
        return None;
    }

    // The records before the log begins are no part of the question, unless the period has them.
    let gaps = history.coverage.gaps(bounds);
    let has_gap = gaps.iter().any(|gap| gap.from.is_some() || bounds.from.is_some());
    let has_silence =
        history.intervals.iter().any(|it| it.kind == IntervalKind::ClusterStateUnknown);

    history.intervals.retain(|it| OutageKind::of(it).is_some_and(|kind| kinds.contains(&kind)));
    let clipped = Vec::from_iter(history.intervals.iter().filter_map(|it| clip(it, bounds, log)));
    let has_left_out = clipped.len() < history.intervals.len();

    let mut total = total_duration(&clipped);
    total.may_begin_earlier |= may_miss_outages || has_gap || has_silence || has_left_out;
    Some(total)
}

/// The interval with its times cut to the bounds. `None` if it crosses one whose time is unknown.
fn clip(interval: &Interval, bounds: HistoryBounds, log: &Log) -> Option<Interval> {
    let from_start = HistoryBounds { to: None, ..bounds };
    let up_to_end = HistoryBounds { from: None, ..bounds };
    let mut clipped = interval.clone();

    // What is unknown about a part that is cut off does not make the rest inexact.
    if let Some(from) = bounds.from
        && !from_start.contains(interval.start.offset, Some(interval.start.time))
    {
        clipped.start.time = time_of(from, log)?;
        clipped.not_before = None;
        clipped.began_before_log = false;
        clipped.follows_crash = false;
    }
    if let Some(to) = bounds.to
        && !up_to_end.contains(interval.end.offset, Some(interval.end.time))
    {
        clipped.end.time = time_of(to, log)?;
        clipped.is_ongoing = false;
        clipped.ends_at_gap = false;
    }
    Some(clipped)
}

fn time_of(moment: Moment, log: &Log) -> Option<Timestamp> {
    match moment {
        Moment::Time(time) => Some(time),
        Moment::Offset(offset) => Some(log.trusted_batch_at(offset)?.header.max_timestamp),
    }
}

pub(super) fn describe_total(
    kinds: &[OutageKind],
    total: Elapsed,
    bounds: HistoryBounds,
) -> String {
    let state = kinds.iter().unique().map(|kind| kind.describe()).join(" or ");
    let period = if bounds == HistoryBounds::default() { "" } else { " in this period" };
    let mut text = format!(
        "In total, partitions were {state} {total}{period}. Overlapping intervals count once."
    );
    if leaves_out_offline_time(kinds) {
        text += " Time spent offline is not included; to count it, add --only offline.";
    }
    text
}

/// An offline partition takes no writes either, but has an interval of another kind.
pub(super) fn leaves_out_offline_time(kinds: &[OutageKind]) -> bool {
    kinds.contains(&OutageKind::WritesRefused) && !kinds.contains(&OutageKind::Offline)
}
