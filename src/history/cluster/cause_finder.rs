//! Finds the events with which intervals began.

use super::{ClusterHistory, Interval, IntervalKind};
use crate::base::ids::Offset;
use crate::history::ClusterEvent;
use std::collections::BTreeMap;

/// It takes one pass over the events to make, so that each interval takes none.
pub(crate) struct CauseFinder<'a> {
    /// The events between two resets, each list with the index of its first in the history.
    logs: Vec<(usize, Siblings<'a>)>,
}

/// The events of a log, or the parts of a folded event.
struct Siblings<'a> {
    events: &'a [ClusterEvent],
    /// For each event, the last offset that it or an earlier one reaches.
    reach: Vec<Offset>,
    /// By the index of the folded event.
    parts: BTreeMap<usize, Self>,
}

impl<'a> Siblings<'a> {
    fn new(events: &'a [ClusterEvent]) -> Self {
        let mut reach: Vec<Offset> = Vec::with_capacity(events.len());
        let mut parts = BTreeMap::new();
        for (index, event) in events.iter().enumerate() {
            let end = event.end.offset;
            reach.push(reach.last().map_or(end, |earlier| end.max(*earlier)));
            if event.is_aggregate() {
                parts.insert(index, Self::new(&event.children));
            }
        }
        Self { events, reach, parts }
    }

    /// The unfolded event that spans an offset, and the index of the sibling that it is or is in.
    fn containing(&self, offset: Offset) -> Option<(usize, &'a ClusterEvent)> {
        let events = self.events;
        let started = events.partition_point(|event| event.start.offset <= offset);
        let first = self.reach.partition_point(|reach| *reach < offset);
        let mut spanning = (first..started).rev().filter(|it| offset <= events[*it].end.offset);
        spanning.find_map(|index| match self.parts.get(&index) {
            Some(parts) => Some((index, parts.containing(offset)?.1)),
            None if events[index].is_silence() => None,
            None => Some((index, &events[index])),
        })
    }
}

impl<'a> CauseFinder<'a> {
    /// The event with which an interval began, if the history has it.
    pub(crate) fn of(&self, interval: &Interval) -> Option<&'a ClusterEvent> {
        self.find(interval).map(|(_, cause)| cause)
    }

    /// The index in [`ClusterHistory::events`] of that event, or of the one that it is folded into.
    pub(crate) fn index_of(&self, interval: &Interval) -> Option<usize> {
        self.find(interval).map(|(index, _)| index)
    }

    fn find(&self, interval: &Interval) -> Option<(usize, &'a ClusterEvent)> {
        if interval.began_before_log || interval.kind == IntervalKind::NoQuorumLeader {
            return None;
        }
        let (first, log) = self.logs.iter().rfind(|(_, log)| {
            !log.events[0].is_reset() || log.events[0].start.time <= interval.start.time
        })?;
        let (index, cause) = log.containing(interval.start.offset)?;
        Some((first + index, cause))
    }
}

impl ClusterHistory {
    pub(crate) fn causes(&self) -> CauseFinder<'_> {
        let mut logs = Vec::new();
        let mut first = 0;
        for events in self.events.chunk_by(|_, next| !next.is_reset()) {
            logs.push((first, Siblings::new(events)));
            first += events.len();
        }
        CauseFinder { logs }
    }

    /// The event with which an interval began. For many intervals, use [`Self::causes`].
    pub(crate) fn cause(&self, interval: &Interval) -> Option<&ClusterEvent> {
        self.causes().of(interval)
    }
}
