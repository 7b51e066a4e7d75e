//! Durations that touch a gap in the records. Anything may have ended there, and begun again, so
//! only the time up to the gap counts, as a lower bound.

mod copies;
pub(super) mod silences;

use super::HistoryRecorder;
use crate::base::ids::Timestamp;
use crate::history::{Coverage, Elapsed, Interval, IntervalKind, PointInTime, Stretch};
use crate::image::Image;
use crate::log::Log;
use crate::source::RecordRef;

/// The stretches of `log`, if it may have more than one.
pub(super) fn find_stretches(log: &Log) -> Vec<Stretch> {
    if log.defects().is_empty() && log.bridged_gaps().is_empty() {
        return Vec::new();
    }
    Coverage::of_log(log).stretches
}

impl HistoryRecorder {
    /// Ends everything that is going on in `stale` with `record`, the last of a gap, and begins
    /// again with `base`, as the history of the later copy alone does.
    pub(super) fn resume_after_gap(&mut self, record: RecordRef, stale: &Image, base: &Image) {
        self.flush_transitions();
        let gap_end = self.log_point_of(record);
        self.forget_nodes(gap_end);
        for topic in stale.topics().iter() {
            self.forget_partitions(record, topic);
        }
        self.end_all_refusals(record);

        self.begin_stretch(PointInTime { offset: gap_end.offset.plus(1), ..gap_end });
        base.announce(self);
    }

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
        // A history begins after its snapshot, and so inside a gap that follows that at once.
        let known = if start == self.history_start { start.offset.plus(-1) } else { start.offset };
        let first = self.stretches.partition_point(|it| it.end.offset < known);
        let gaps = self.stretches[first..].array_windows().map(|[a, b]| (a.end, b.start));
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
            } else if !self.is_superseded_by_resumption(&interval) {
                self.split_at_gaps(interval, &mut parts);
            }
        }
        self.intervals = parts;
    }

    /// Whether an inferred record began it, in a gap after which all intervals begin anew.
    fn is_superseded_by_resumption(&self, interval: &Interval) -> bool {
        let PointInTime { offset, .. } = interval.start;
        interval.end.offset == offset
            && self.log().gap_ending_at(offset).is_some()
            && self.log().resumed_log_at(offset).is_some()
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
