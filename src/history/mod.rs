//! Reconstructs what happened in a single pass over the log, either for the cluster
//! ([`ClusterHistory`], as events and intervals) or for selected objects ([`ObjectHistory`], record
//! by record).
//!
//! History starts at offset 0 or at a snapshot, which does not record when its objects were set.
//! For the longest history, replay [`crate::image::rewind::longest_log`].
//! Records that had no effect, later snapshots and missing offsets are events too.

mod cluster;
mod contradiction;
mod coverage;
mod durations;
mod event_subject;
mod events;
pub mod log_activity;
mod log_events;
mod moment;
mod names;
mod object;
mod object_event;
pub(crate) mod rows;
pub mod shutdown;

pub use crate::model::nodes::BrokerPhase;
pub(crate) use cluster::cause_finder::CauseFinder;
pub(crate) use cluster::importance::{
    EventRanking, Importance, MAX_SHORT_LIFE_MS, RankedEvent, changed_object, describe_fold,
    is_short_lived_acl, split_into_folds,
};
pub use cluster::{AffectedPartitions, ClusterHistory, HistoryOptions, IntervalKind, Reassignment};
pub(crate) use cluster::{Interval, total_duration, unwritable_periods, watched};
pub(crate) use contradiction::{Contradiction, ContradictionKind, Version};
pub use coverage::{Coverage, Gap, Stretch};
pub(crate) use coverage::{PossibleRefusal, PossibleRefusals, describe_gaps};
pub(crate) use durations::Elapsed;
pub(crate) use event_subject::EventSubject;
pub(crate) use events::HistoryRecorder;
pub(crate) use events::effects::PartitionEffects;
pub use events::event::PointInTime;
pub(crate) use events::event::{
    BrokerChange, ClusterEvent, ClusterEventKind, ControllerChange, ReleaseChange, TopicChange,
};
pub use events::index::HistoryIndex;
pub(crate) use events::index::focus::Focus;
pub(crate) use events::select::{events_named, has_events_for};
pub(crate) use events::unseen::describe_removal;
pub(crate) use log_activity::silence;
pub use moment::last_healthy::find_last_healthy;
pub(crate) use moment::{MomentError, MomentResolver, MomentSpec, parse_moment, parse_start};
pub(crate) use names::{ObjectName, Presence, ResolvedName, is_mentioned_in_log};
pub use object::ObjectHistory;
pub(crate) use object::record_type_name;
pub use object_event::ObjectEvent;
pub(crate) use object_event::ObjectEventKind;

use crate::base::ids::{Offset, Timestamp};
use crate::log::{BridgedGap, Log, Moment, Reset};
use crate::model::access::Period;
use std::cmp::Ordering;

/// Which part of a history is reported.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HistoryBounds {
    /// The inclusive start.
    pub from: Option<Moment>,
    /// The inclusive end.
    pub to: Option<Moment>,
}

impl HistoryBounds {
    /// The period of one state; `None` means the end of the log.
    pub(crate) fn of_state(at: Option<Moment>) -> Self {
        Self { from: at.or(Some(Moment::Offset(Offset(i64::MAX)))), to: at }
    }

    /// The part of the period that is in the log from before a reset, if there is one.
    pub(crate) fn before_reset(self, reset: &Reset) -> Option<Self> {
        if self.from.is_some_and(|from| !reset.is_after(from)) {
            return None;
        }
        Some(Self { from: self.from, to: self.to.filter(|to| reset.is_after(*to)) })
    }

    /// The last offset of `log` that precedes the period. A snapshot is before any period.
    pub(crate) fn last_offset_before(self, log: &Log) -> Offset {
        let before_history = log.first_applied_offset().plus(-1);
        let before_period = match self.from {
            Some(Moment::Offset(from)) => Some(from.plus(-1)),
            Some(Moment::Time(from)) => {
                log.last_offset_at(Moment::Time(Timestamp(from.0.saturating_sub(1))))
            }
            None => None,
        };
        before_period.map_or(before_history, |offset| offset.max(before_history))
    }

    pub(crate) fn contains(&self, offset: Offset, time: Option<Timestamp>) -> bool {
        let compare = |moment: Moment| match moment {
            Moment::Offset(bound) => Some(offset.cmp(&bound)),
            Moment::Time(bound) => Some(time?.cmp(&bound)),
        };
        self.from.and_then(compare).is_none_or(Ordering::is_ge)
            && self.to.and_then(compare).is_none_or(Ordering::is_le)
    }

    /// Whether a right may have been held within the bounds. A start that is only an upper bound
    /// proves nothing about the time before it.
    pub(crate) fn may_overlap(self, period: Period) -> bool {
        let up_to_end = Self { from: None, ..self };
        let from_start = Self { to: None, ..self };
        let has_begun = period.since.is_none_or(|since| match since.after {
            Some(after) => up_to_end.contains(Offset(-1), Some(after)),
            None => !since.is_exact || up_to_end.contains(since.offset, Some(since.time)),
        });
        has_begun && period.until.is_none_or(|it| from_start.contains(it.offset, Some(it.time)))
    }

    /// Whether a period reaches into the bounds even if it began as late, and ended as early, as
    /// the files allow.
    pub(crate) fn surely_overlaps(self, period: Period) -> bool {
        let up_to_end = Self { from: None, ..self };
        let from_start = Self { to: None, ..self };
        let has_begun = period.since.is_none_or(|it| up_to_end.contains(it.offset, Some(it.time)));
        has_begun
            && !period.may_be_empty()
            && period.until.is_none_or(|until| match until.after {
                Some(after) => from_start.contains(Offset(-1), Some(after)),
                None => from_start.contains(until.offset, Some(until.time)),
            })
    }

    /// Whether a change at an unknown point of a gap may be within the bounds.
    pub(crate) fn overlaps_gap(self, gap: BridgedGap) -> bool {
        let start = PointInTime { offset: gap.first_offset, time: gap.from };
        self.overlaps(start, PointInTime { offset: gap.last_offset, time: gap.to })
    }

    /// Whether anything between two points is within the bounds.
    pub(crate) fn overlaps(self, start: PointInTime, end: PointInTime) -> bool {
        Self { from: None, ..self }.contains(start.offset, Some(start.time))
            && Self { to: None, ..self }.contains(end.offset, Some(end.time))
    }
}

#[cfg(test)]
mod tests {
    use super::{HistoryBounds, Offset, Period, Timestamp};
    use crate::model::nodes::EventTime;

    #[test]
    fn a_right_that_may_have_ended_before_it_began_is_not_certain() {
        let since =
            EventTime { offset: Offset(5), time: Timestamp(50), is_exact: true, after: None };
        for (earliest_end, is_certain) in [(49, false), (50, true)] {
            let after = Some(Timestamp(earliest_end));
            let until =
                EventTime { offset: Offset(9), time: Timestamp(90), is_exact: false, after };
            let period = Period { since: Some(since), until: Some(until) };
            assert_eq!(HistoryBounds::default().surely_overlaps(period), is_certain);
        }
    }
}
