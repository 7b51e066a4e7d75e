//! Finds the brokers that were down at once during a rolling restart.

use crate::history::events::event::Overlap;
use crate::history::{
    BrokerPhase, ClusterEvent, ClusterEventKind, Elapsed, Interval, IntervalKind,
};
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// Sets [`ClusterEvent::overlap`] of each rolling restart.
pub(crate) fn mark_overlaps(events: &mut [ClusterEvent], intervals: &[Interval]) {
    let of_brokers = intervals.iter().filter(|it| matches!(it.kind, IntervalKind::Broker { .. }));
    let of_brokers = of_brokers.sorted_by_key(|it| it.start.offset).collect_vec();

    for event in events.iter_mut().filter(|it| it.kind == ClusterEventKind::RollingRestart) {
        let first = of_brokers.partition_point(|it| it.start.offset < event.start.offset);
        let end = of_brokers.partition_point(|it| it.start.offset <= event.end.offset);
        event.overlap = find_largest_overlap(&of_brokers[first..end]).map(Box::new);
    }
}

/// `intervals` are those that begin during the restart, so a broker that crashes counts, and one
/// that has long been gone does not.
fn find_largest_overlap(intervals: &[&Interval]) -> Option<Overlap> {
    let mut down = BTreeSet::new();
    let mut largest: Option<Overlap> = None;
    let mut is_largest_open = false;
    for interval in intervals {
        let IntervalKind::Broker { id, state } = interval.kind else { continue };
        match state {
            // It has either been counted since it stopped, or it is new.
            BrokerPhase::Starting => {}
            BrokerPhase::Up => {
                if down.remove(&id)
                    && is_largest_open
                    && let Some(overlap) = &mut largest
                {
                    overlap.duration = Elapsed {
                        may_begin_earlier: overlap.duration.may_begin_earlier,
                        ..Elapsed::ended(interval.start.millis_since(overlap.start))
                    };
                    is_largest_open = false;
                }
            }
            BrokerPhase::ShuttingDown | BrokerPhase::StoppedCleanly | BrokerPhase::Down => {
                down.insert(id);
                if down.len() > largest.as_ref().map_or(1, |overlap| overlap.brokers.len()) {
                    let brokers = down.iter().copied().collect();
                    let duration = interval.duration();
                    largest = Some(Overlap { brokers, start: interval.start, duration });
                    is_largest_open = true;
                }
            }
        }
    }
    largest
}
