//! The events of records that no known state leads up to. Their segments are replayed by
//! themselves, so that a snapshot, or a segment from before a gap, never takes an event out of a
//! history.

use crate::base::ids::Offset;
use crate::diff::{Selection, SelectionTerm};
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, HistoryOptions, Interval, IntervalKind,
};
use crate::image::State;
use crate::log::Log;
use std::collections::HashSet;
use std::ops::Range;
use std::sync::Arc;

impl ClusterHistory {
    /// Adds what the runs of segments before the snapshot and after a gap show by themselves.
    pub(in crate::history) fn add_unreached_records(
        &mut self,
        log: &Log,
        options: &HistoryOptions,
    ) {
        let runs = log.open_unreached_runs();
        if runs.is_empty() {
            return;
        }

        let options = &with_topic_ids(options, log);

        // After a gap, the replay of the whole log has most events already, and knows more names.
        let known: HashSet<_> = self.expanded_events().into_iter().map(identify).collect();
        for (segments, offsets) in runs.into_iter().rev() {
            let Some(run) = Self::replay(&Arc::new(segments), options, &()) else {
                continue;
            };
            if offsets.start < log.first_applied_offset() {
                self.prepend_intervals(&run, offsets.end);
            }
            self.coverage.merge(run.coverage);
            add_new_events(run.events, &offsets, &known, &mut self.events);
        }
        self.events.sort_by_key(|event| event.start.offset);
        self.intervals.sort_by_key(|it| (it.start.offset, !it.began_before_log));
    }
}

/// Segments without a snapshot know a topic only by its ID, so one that is selected by name must be
/// selected by that too.
fn with_topic_ids(options: &HistoryOptions, log: &Log) -> HistoryOptions {
    let mut options = options.clone();
    if options.selection.selects_everything() {
        return options;
    }

    let snapshot_end = log.first_applied_offset().plus(-1);
    let snapshot = State::read(Arc::new(log.with_cutoff(Some(snapshot_end))));
    let Selection { objects, only, ignore, .. } = &mut options.selection;
    for terms in [objects, only, ignore] {
        for term in terms.clone() {
            if let SelectionTerm::Objects(selector) = term
                && let Some(by_id) = selector.by_topic_id(snapshot.image())
            {
                terms.push(SelectionTerm::Objects(by_id));
            }
        }
    }
    options
}

/// The same for one record in any replay. An outdated state can hide a broker's event, and leave
/// only its effects on partitions.
fn identify(event: &ClusterEvent) -> (Offset, bool) {
    (event.start.offset, event.kind == ClusterEventKind::OtherPartitionChanges)
}

/// Adds the events within `offsets` that are not known. A fold is opened if only a part of it is
/// new.
fn add_new_events(
    events: Vec<ClusterEvent>,
    offsets: &Range<Offset>,
    known: &HashSet<(Offset, bool)>,
    into: &mut Vec<ClusterEvent>,
) {
    for event in events {
        if is_new(&event, offsets, known) {
            into.push(event);
        } else if event.is_aggregate() {
            add_new_events(event.children, offsets, known, into);
        }
    }
}

fn is_new(event: &ClusterEvent, offsets: &Range<Offset>, known: &HashSet<(Offset, bool)>) -> bool {
    if event.is_aggregate() {
        return event.children.iter().all(|child| is_new(child, offsets, known));
    }
    let offset = event.start.offset;
    offsets.contains(&offset)
        && !known.contains(&identify(event))
        && !known.contains(&(offset, false))
}

impl ClusterHistory {
    /// Adds what a run of segments shows before this history begins, at offset `end`.
    fn prepend_intervals(&mut self, run: &Self, end: Offset) {
        let Some((first, last)) = run.replayed_range else { return };
        let earlier = run.intervals.iter().filter(|interval| interval.start.offset < end);
        let (mut lasting, ended): (Vec<_>, Vec<_>) =
            earlier.cloned().partition(|it| it.end.offset >= end || it.is_ongoing);

        // What the snapshot shows may have begun in the run, unless a gap lies between them.
        let is_adjacent = last.offset.plus(1) >= end;
        if is_adjacent {
            for interval in self.intervals.iter_mut().filter(|it| it.began_before_log) {
                if let Some(index) = lasting.iter().position(|it| is_about_the_same(it, interval)) {
                    let beginning = lasting.remove(index);
                    interval.start = beginning.start;
                    interval.began_before_log = beginning.began_before_log;
                    interval.follows_crash = beginning.follows_crash;
                    interval.may_be_clean_stop = beginning.may_be_clean_stop;
                } else if matches!(interval.kind, IntervalKind::Broker { .. }) {
                    // No record of the run is about this broker.
                    interval.start = first;
                }
            }
        }
        for mut interval in lasting {
            if interval.is_ongoing && last.offset < end {
                interval.end_at_gap(last);
            }
            self.intervals.push(interval);
        }
        self.intervals.extend(ended);

        let counts = run.offline_counts.iter().filter(|(point, _)| point.offset < end);
        self.offline_counts.splice(0..0, counts.copied());
        self.replayed_range = Some((first, self.replayed_range.map_or(last, |(_, last)| last)));
    }
}

fn is_about_the_same(one: &Interval, other: &Interval) -> bool {
    match (&one.kind, &other.kind) {
        (IntervalKind::Broker { id, .. }, IntervalKind::Broker { id: other_id, .. }) => {
            id == other_id
        }
        _ => one.kind_name() == other.kind_name(),
    }
}
