//! Collects partition events during replay.

use crate::base::ids::Uuid;
use crate::diagnosis::rules::framework::*;
use crate::image::{Change, Partition};
use crate::source::RecordRef;

/// Called on partition changes that are not routine (see `EventFilter::SkipRoutineChanges`). Returns a description of the event, to which
/// the time is appended.
type DetectEvent = fn(&Partition, &Partition) -> Option<String>;

/// Called after the replay: whether the event turned out to be harmless.
type IsHarmless = fn(&Context<'_>, &PartitionEvent) -> bool;

/// Returns a fix step to add to the rule's general advice.
type EventFix = fn(&Context<'_>, &PartitionEvent) -> Option<String>;

/// An event on a partition.
#[derive(Debug)]
pub(super) struct PartitionEvent {
    pub topic: Uuid,
    pub before: Partition,
    /// The partition right after the event.
    pub after: Partition,
    record: RecordRef,
    detail: String,
}

/// Partition events and their records. Keeps only the first ones, since a log may have millions.
#[derive(Debug)]
pub(super) struct PartitionEventWatcher {
    detect: DetectEvent,
    is_harmless: IsHarmless,
    fix: EventFix,
    events: Vec<PartitionEvent>,
    unlisted_events: u64,
}

impl PartitionEventWatcher {
    /// `detect` receives the partition before and after each change.
    pub(super) fn new(detect: DetectEvent, is_harmless: IsHarmless) -> Self {
        Self { detect, is_harmless, fix: |_, _| None, events: Vec::new(), unlisted_events: 0 }
    }

    /// Adds a fix step, taken from the first event for which `fix` returns one.
    pub(super) fn with_fix(self, fix: EventFix) -> Self {
        Self { fix, ..self }
    }

    const MAX_EVENTS: usize = 10_000;
}

impl Watcher for PartitionEventWatcher {
    fn change(&mut self, record: RecordRef, change: &Change) {
        let Change::Partition { topic, before: Some(before), after } = change else {
            return;
        };
        let Some(detail) = (self.detect)(before, after) else {
            return;
        };
        if self.events.len() < Self::MAX_EVENTS {
            self.events.push(PartitionEvent {
                topic: *topic,
                before: before.clone(),
                after: after.clone(),
                record,
                detail,
            });
        } else {
            self.unlisted_events += 1;
        }
    }

    fn finish(self: Box<Self>, context: &Context<'_>, violations: &mut Violations<'_>) {
        let topics = context.image().topics();
        let mut fix = None;
        for event in self.events {
            // Deleted topics no longer matter.
            if topics.by_id(event.topic).is_none() || (self.is_harmless)(context, &event) {
                continue;
            }
            fix = fix.or_else(|| (self.fix)(context, &event));
            let PartitionEvent { topic, after, record, detail, .. } = event;
            violations.add_lazy(|| {
                (Id::Partition(topic, after.id()), Some(record), format!("{detail} {}", context.format_time(record)))
            });
        }
        violations.add_unlisted(self.unlisted_events);
        if let Some(fix) = fix {
            violations.add_fix(fix);
            violations.add_general_advice();
        }
    }
}
