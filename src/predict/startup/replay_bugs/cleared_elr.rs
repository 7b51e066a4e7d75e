//! A `ClearElrRecord` for all topics fails if its delta has created and deleted a topic
//! (KAFKA-19497). A change of the cluster's min.insync.replicas writes such a record.
// Kafka: TopicsDelta of 4.0.1 to 4.1.2 leaves a deleted topic in createdTopics.

use super::events::{Delta, Event, read_deltas};
use crate::base::ids::{Offset, Uuid};
use crate::kafka::releases::{Release, ReleaseRange};
use crate::log::{FileKind, Log};
use std::collections::{BTreeSet, HashMap};

/// A valid record that a node cannot replay.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FatalRecord {
    /// Its offset.
    pub offset: Offset,
    /// A topic that was created and deleted before it.
    pub topic: String,
    /// The node's release.
    pub release: Release,
}

/// Whether a node is known to run a release with the bug. The log does not show patch releases.
pub(crate) fn fails_to_clear_elrs(releases: ReleaseRange) -> bool {
    (Release::new(4, 0)..Release::new(4, 2)).contains(&releases.newest)
}

pub(super) fn find_fatal_record(
    deltas: &[Delta<'_>],
    releases: ReleaseRange,
) -> Option<FatalRecord> {
    if !fails_to_clear_elrs(releases) {
        return None;
    }

    for delta in deltas {
        let mut topics = CreatedTopics::default();
        for (offset, event) in delta {
            topics.apply(event);
            if matches!(event, Event::ClearAllElrs)
                && let Some(&topic) = topics.deleted.first()
            {
                let topic = topic.to_owned();
                return Some(FatalRecord { offset: *offset, topic, release: releases.newest });
            }
        }
    }
    None
}

/// Whether a topic was created and deleted since the newest snapshot, so that such a record would
/// be fatal if it came next.
pub(crate) fn has_short_lived_topic(log: &Log) -> bool {
    // The log may have been opened from an older snapshot.
    let kinds = log.snapshot_paths().filter_map(|it| FileKind::from_finished_snapshot_path(it));
    let from = kinds.filter_map(|kind| kind.snapshot_end()).max().unwrap_or(Offset(0));

    let deltas = read_deltas(log, from);
    let mut topics = CreatedTopics::default();
    for (_, event) in deltas.iter().flatten() {
        topics.apply(event);
    }
    !topics.deleted.is_empty()
}

#[derive(Default)]
struct CreatedTopics<'a> {
    names: HashMap<Uuid, &'a str>,
    /// Those that were deleted, unless a newer topic has their name.
    deleted: BTreeSet<&'a str>,
}

impl<'a> CreatedTopics<'a> {
    fn apply(&mut self, event: &'a Event<'_>) {
        match event {
            Event::CreateTopic(id, name) => {
                self.names.insert(*id, name);
                self.deleted.remove(&**name);
            }
            Event::DeleteTopic(id) => self.deleted.extend(self.names.get(id)),
            _ => {}
        }
    }
}
