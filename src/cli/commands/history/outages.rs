//! `--intervals --only offline`: the intervals in which partitions had one kind of trouble, and
//! their total.

use crate::history::{
    ClusterHistory, Elapsed, HistoryBounds, Interval, IntervalKind, total_duration,
};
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

/// Keeps only the intervals of these kinds, and returns their total. Without any kind, it keeps
/// all, and has no total.
pub(super) fn select(
    kinds: &[OutageKind],
    history: &mut ClusterHistory,
    bounds: HistoryBounds,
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
    let mut total = total_duration(&history.intervals);
    total.may_begin_earlier |= may_miss_outages || has_gap || has_silence;
    Some(total)
}

pub(super) fn describe_total(kinds: &[OutageKind], total: Elapsed) -> String {
    let state = kinds.iter().unique().map(|kind| kind.describe()).join(" or ");
    format!("In total, partitions were {state} {total}. Overlapping intervals count once.")
}
