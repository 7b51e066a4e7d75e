//! Durations that touch a gap in the records. Anything may have ended there, and begun again, so
//! only the time up to the gap counts, as a lower bound.

mod copies;

use super::HistoryRecorder;
use crate::base::ids::Timestamp;
use crate::history::{Coverage, Elapsed, Interval, IntervalKind, PointInTime, Stretch};
use crate::log::Log;

/// The stretches of `log`, if it may have more than one.
pub(super) fn find_stretches(log: &Log) -> Vec<Stretch> {
    if log.defects().is_empty() && log.bridged_gaps().is_empty() {
        return Vec::new();
    }
    Coverage::of_log(log).stretches
}

impl HistoryRecorder {
    /// How long something lasted that began at `start`, and was over at `end` or still going on.
    pub(super) fn elapsed(
        &self,
        start: PointInTime,
        end: PointInTime,
        is_ongoing: bool,
    ) -> Elapsed {
        match self.gaps_between(start, end).next() {
            Some((before, _)) => Elapsed::until_gap(before.millis_since(start)),
            None => Elapsed { is_ongoing, ..Elapsed::ended(end.millis_since(start)) },
        }
    }

    /// The gaps between two records, each as the last point before it and the first after it.
    pub(super) fn gaps_between(
        &self,
        start: PointInTime,
        end: PointInTime,
    ) -> impl Iterator<Item = (PointInTime, PointInTime)> {
        let first = self.stretches.partition_point(|it| it.end.offset < start.offset);
        let gaps = self.stretches[first..].windows(2).map(|pair| (pair[0].end, pair[1].start));
        gaps.take_while(move |(before, _)| before.offset < end.offset)
    }

    /// Ends each interval at the first gap that it reaches. It begins anew after a gap only if a
    /// snapshot shows that it is the case there too.
    pub(super) fn split_intervals_at_gaps(&mut self) {
        if self.stretches.len() < 2 {
            return;
        }

        let mut parts = Vec::new();
        for interval in std::mem::take(&mut self.intervals) {
            if interval.kind == IntervalKind::ClusterStateUnknown {
                parts.push(interval);
            } else {
                self.split_at_gaps(interval, &mut parts);
            }
        }
        self.intervals = parts;
    }

    /// When the first gap between two points begins, if no snapshot shows the state after it.
    pub(super) fn first_unbridged_gap(
        &self,
        from: PointInTime,
        to: PointInTime,
    ) -> Option<Timestamp> {
        let mut gaps = self.gaps_between(from, to);
        let (before, _) =
            gaps.find(|(_, after)| self.log().gap_ending_at(after.offset).is_none())?;
        Some(before.time)
    }

    fn split_at_gaps(&self, mut rest: Interval, parts: &mut Vec<Interval>) {
        // A leader that has the same epoch after a gap has led throughout.
        let is_leader = matches!(rest.kind, IntervalKind::QuorumLeader { .. });

        for (before, after) in self.gaps_between(rest.start, rest.end) {
            let is_bridged = self.log().gap_ending_at(after.offset).is_some();
            if is_leader && is_bridged {
                continue;
            }

            let mut part = rest.clone();
            part.end_at_gap(before.max(rest.start));
            parts.push(part);

            let has_ended_in_gap = rest.end.offset <= after.offset && !rest.is_ongoing;
            if !is_bridged || has_ended_in_gap {
                return;
            }
            rest.start = after;
            rest.not_before = None;
            rest.began_before_log = true;
        }
        parts.push(rest);
    }
}
