//! Finds the event that a record belongs to.

use crate::base::ids::Offset;
use crate::history::ClusterEvent;

/// Events overlap only if they share a batch or two, so few begin between one and its last record.
const MAX_OVERLAPPING_EVENTS: usize = 16;

/// The first and last offset and the index of each event, in the order of the first.
pub(in crate::history) struct EventFinder(Vec<(Offset, Offset, usize)>);

impl EventFinder {
    /// `events` are not folded, and need not be in order.
    pub(in crate::history) fn new(events: &[ClusterEvent]) -> Self {
        let mut ranges = Vec::new();
        for (index, event) in events.iter().enumerate().filter(|(_, event)| !event.is_silence()) {
            ranges.push((event.start.offset, event.end.offset, index));
        }
        ranges.sort_unstable();
        Self(ranges)
    }

    /// The index of the event that spans an offset. Of several, the one that began last.
    pub(in crate::history) fn find(&self, offset: Offset) -> Option<usize> {
        let begun = &self.0[..self.0.partition_point(|(first, ..)| *first <= offset)];
        let mut nearest = begun.iter().rev().take(MAX_OVERLAPPING_EVENTS);
        nearest.find(|(_, last, _)| offset <= *last).map(|(.., index)| *index)
    }
}
