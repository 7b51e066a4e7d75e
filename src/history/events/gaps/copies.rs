//! The events that no record has, and that only copies from different times show.

use crate::diff::server_properties_differences;
use crate::history::events::HistoryRecorder;
use crate::history::{
    ClusterEvent, ClusterEventKind, ClusterHistory, Coverage, HistoryOptions, PointInTime,
};
use crate::log::{DatedProperties, FormerLog};
use std::collections::HashMap;
use std::sync::Arc;

impl HistoryRecorder {
    /// Adds what changed in a node's `server.properties` from each of its copies to the next.
    pub(in crate::history::events) fn add_server_properties_changes(
        &self,
        history: &mut ClusterHistory,
    ) {
        let point = |copy: &DatedProperties| PointInTime { offset: copy.offset, time: copy.time };
        let mut previous_by_node = HashMap::new();
        for copy in self.log().dated_properties() {
            let Some(previous) = previous_by_node.insert(copy.file.node_id(), copy) else {
                continue;
            };
            if !self.log().is_within_cutoff(copy.offset)
                || !self.options.bounds.overlaps(point(previous), point(copy))
            {
                continue;
            }

            for difference in server_properties_differences(&previous.file, &copy.file) {
                if self.options.selection.selects_difference(&difference, &self.empty_image) {
                    let update = Arc::new(self.object_update(difference, false, false));
                    let event = ClusterEvent {
                        not_before: Some(previous.time),
                        ..ClusterEvent::new(ClusterEventKind::OtherObject(update), point(copy))
                    };
                    let index = history.events.partition_point(|it| it.start.offset <= copy.offset);
                    history.events.insert(index, event);
                }
            }
        }
    }

    /// Puts the history of the former log, and the reset, in place of all that precedes the reset.
    pub(in crate::history::events) fn prepend_former_log(&self, history: &mut ClusterHistory) {
        let Some(FormerLog { reset, log }) = self.log().former() else { return };
        let start = PointInTime { offset: reset.first_offset, time: reset.to };
        let possible_refusals = std::mem::take(&mut history.coverage.possible_refusals);
        history.coverage = Coverage::with_former_logs(self.log());
        history.coverage.possible_refusals = possible_refusals;
        history.events.retain(|event| event.end.offset >= start.offset);
        history.offline_counts.retain(|(point, _)| point.offset >= start.offset);
        history.intervals.retain(|it| it.is_ongoing || it.end.offset > start.offset);
        for interval in history.intervals.iter_mut().filter(|it| it.start.offset < start.offset) {
            interval.start = start;
            interval.began_before_log = false;
        }

        let Some(bounds) = self.options.bounds.before_reset(reset) else { return };
        let options = HistoryOptions { bounds, ..self.options.clone() };
        let Some(mut former) = ClusterHistory::replay(log, &options, &()) else { return };
        for interval in former.intervals.iter_mut().filter(|it| it.is_ongoing) {
            interval.end_at_gap(interval.end);
        }

        // A reset can change any object, so no selection leaves it out.
        if bounds.to.is_none() {
            former.events.push(ClusterEvent::new(ClusterEventKind::Reset(*reset), start));
        } else {
            history.intervals.clear();
        }
        history.coverage.possible_refusals.prepend(former.coverage.possible_refusals);
        history.events.splice(0..0, former.events);
        history.intervals.splice(0..0, former.intervals);
        history.offline_counts.splice(0..0, former.offline_counts);
        if let Some((first, _)) = former.replayed_range {
            history.replayed_range = Some((first, history.replayed_range.map_or(start, |it| it.1)));
        }
    }
}
