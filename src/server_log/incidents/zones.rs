//! Ties the clock of a log to that of the metadata.

use super::episodes::Past;
use crate::base::ids::Timestamp;
use crate::server_log::layout::UtcOffset;
use crate::server_log::reading::{Anchor, AnchorEvent};

/// The time zones that the entries of one process show.
#[derive(Debug, Default)]
pub(super) struct KnownZones {
    /// Each with the logged time of the entry that shows it, in that order.
    zones: Vec<(Timestamp, UtcOffset)>,
}

impl KnownZones {
    pub(super) fn new(anchors: &[Anchor], past: &Past) -> Self {
        let mut zones = Vec::new();
        for anchor in anchors {
            if let Some(zone) = find_zone(anchor, past) {
                zones.push((anchor.wall, zone));
            }
        }
        zones.sort_by_key(|(wall, _)| *wall);
        Self { zones }
    }

    /// The zone of the nearest anchor, since a log may span a change to daylight saving time.
    pub(super) fn at(&self, wall: Timestamp) -> Option<UtcOffset> {
        let next = self.zones.partition_point(|(time, _)| *time < wall);
        let neighbors = self.zones[next.saturating_sub(1)..].iter().take(2);
        neighbors.min_by_key(|(time, _)| time.0.abs_diff(wall.0)).map(|(_, zone)| *zone)
    }
}

fn find_zone(anchor: &Anchor, past: &Past) -> Option<UtcOffset> {
    let history = &past.history;
    match &anchor.event {
        AnchorEvent::Start(time) => UtcOffset::between(anchor.wall, *time),
        AnchorEvent::Registration { broker, epoch } => {
            UtcOffset::between(anchor.wall, *history.registrations.get(&(*broker, *epoch))?)
        }
        AnchorEvent::CatchUp(offset) => {
            let batch = past.log.trusted_batch_at(*offset)?;
            UtcOffset::between(anchor.wall, batch.header.max_timestamp)
        }
        AnchorEvent::IsrUpdate { topic, partition, partition_epoch } => {
            // A topic that was created again repeats the epochs.
            let states = history.topics.get(topic)?.partitions.get(partition)?.iter();
            states
                .filter(|it| it.since.is_exact && it.partition_epoch == Some(*partition_epoch))
                .find_map(|state| UtcOffset::between(anchor.wall, state.since.time))
        }
    }
}
