//! The unclean elections in a part of the log. A partition that has recovered shows no trace of one.

use super::ElectionLoss;
use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::image::{
    Change, EventFilter, FieldSet, Image, Observer, PartialChange, Partition, PartlyKnown,
    RecordResolver, State,
};
use crate::log::Log;
use crate::source::RecordRef;
use std::collections::HashMap;
use std::sync::Arc;

/// An election that may have lost messages.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PastElection {
    pub(crate) time: Timestamp,
    /// Never [`ElectionLoss::Nothing`].
    pub(crate) loss: ElectionLoss,
}

/// The last one of each partition, by topic ID and number.
pub(crate) type PastElections = HashMap<(Uuid, i32), PastElection>;

/// The elections after `earlier` that lead to `image`, as far as its files have their records.
pub(crate) fn find_past_elections(image: &Image, earlier: &State) -> PastElections {
    let after = earlier.image().provenance().offset;
    let mut log = Arc::clone(image.log());
    if log.first_applied_offset() > after.plus(1) {
        log = image.longest_log();
    }
    if log.segments().is_empty() && !log.is_in_series() {
        return PastElections::new();
    }

    let offsets = after.plus(1)..image.provenance().offset.plus(1);
    earlier.observe_later_records(&log, Finder { log: &log, offsets, found: HashMap::new() }).found
}

struct Finder<'a> {
    log: &'a Log,
    offsets: std::ops::Range<Offset>,
    found: PastElections,
}

impl Finder<'_> {
    fn add(
        &mut self,
        record: RecordRef,
        topic: Uuid,
        [before, after]: [PartlyKnown<'_, Partition>; 2],
    ) {
        let records = RecordResolver::from_log(self.log);
        if let Some(loss) = ElectionLoss::of_partial_change(before, after, records)
            && loss != ElectionLoss::Nothing
            && let Some(partition) = after.get(FieldSet::NONE)
            && let Some(origin) = self.log.origin(record)
            && self.offsets.contains(&origin.offset)
        {
            // A doubtful election must not replace a certain one.
            let election = PastElection { time: origin.time, loss };
            let known = self.found.entry((topic, partition.id())).or_insert(election);
            if loss == ElectionLoss::Possible {
                *known = election;
            }
        }
    }
}

impl Observer for Finder<'_> {
    fn event_filter(&self) -> EventFilter {
        EventFilter::SkipRoutineChanges
    }

    fn on_change(&mut self, record: RecordRef, change: &Change) {
        if let Change::Partition { topic, before: Some(before), after } = change {
            self.add(record, *topic, [PartlyKnown::whole(before), PartlyKnown::whole(after)]);
        }
    }

    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        if let PartialChange::Partition { topic, before: Some(before), after } = change {
            self.add(record, topic, [before, after]);
        }
    }
}
