//! Reports the partition changes that a rule kept during the replay.

use crate::diagnosis::rules::framework::*;

/// How many events a rule keeps. A log may have millions.
pub(super) const MAX_KEPT_EVENTS: usize = 10_000;

/// A change to an existing partition.
pub(super) struct PartitionEvent<'a> {
    pub topic: Uuid,
    pub before: &'a Partition,
    pub after: &'a Partition,
}

impl<'a> PartitionEvent<'a> {
    pub(super) fn from_change(change: &'a Change) -> Option<Self> {
        let Change::Partition { topic, before: Some(before), after } = change else { return None };
        Some(Self { topic: *topic, before, after })
    }
}

/// Adds each event for which `describe` returns a text, with its time, and counts those that were
/// not kept.
pub(super) fn report_partition_events(
    context: &Context<'_>,
    kept: &CollectedChanges,
    violations: &mut Violations<'_>,
    mut describe: impl FnMut(&PartitionEvent<'_>) -> Option<String>,
) {
    for (record, change) in &kept.changes {
        // Deleted topics no longer matter.
        if let Some(event) = PartitionEvent::from_change(change)
            && context.image().topics().by_id(event.topic).is_some()
            && let Some(detail) = describe(&event)
        {
            let id = Id::Partition(event.topic, event.after.id());
            violations.add_lazy(|| {
                (id, Some(*record), format!("{detail} {}", context.format_at(*record)))
            });
        }
    }
    violations.add_unlisted(kept.omitted_count);
}
