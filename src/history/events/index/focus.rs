//! Leaves out of an index what the history of a few objects cannot show.
//!
//! Most events of a busy cluster are about other topics, configs, ACLs, users and quotas. They are
//! not described, and are dropped as soon as they can no longer affect another event.

use crate::base::ids::Uuid;
use crate::diff::for_each_record_diff;
use crate::history::events::HistoryRecorder;
use crate::history::events::partitions::MAX_CANDIDATE_CAUSES;
use crate::history::{ClusterEvent, ClusterEventKind, PointInTime};
use crate::image::Change;
use crate::model::{Id, KnownSubjects, RecordSubject, Selector};

/// The objects whose history will be looked up.
#[derive(Clone, Debug, Default)]
pub(crate) struct Focus {
    pub(crate) selectors: Vec<Selector>,
    pub(crate) topics: Vec<Uuid>,
}

impl ClusterEvent {
    /// Takes the place of an event outside the focus. No other unfolded event is a group.
    pub(in crate::history::events) fn placeholder(point: PointInTime) -> Self {
        Self::new(ClusterEventKind::Group, point)
    }

    pub(in crate::history::events) fn is_placeholder(&self) -> bool {
        self.kind == ClusterEventKind::Group
    }
}

impl HistoryRecorder {
    pub(in crate::history::events) fn is_topic_in_focus(&self, topic: Uuid) -> bool {
        self.focus.as_ref().is_none_or(|focus| focus.topics.contains(&topic))
    }

    /// If a change is about an object outside the focus, whether it is an event.
    pub(in crate::history::events) fn event_outside_focus(&self, change: &Change) -> Option<bool> {
        let focus = self.focus.as_ref()?;
        let (subject, has_come_or_gone) = match change {
            Change::Config { resource, key, before, after } => {
                let id = Id::Config(resource.clone(), key.clone());
                (RecordSubject::of(id), before.is_some() != after.is_some())
            }
            Change::Quota { entity, key, before, after } => {
                let id = Id::Quota(entity.clone(), key.clone());
                (RecordSubject::of(id), before.is_some() != after.is_some())
            }
            Change::AclScramOrToken { before, after } => {
                let record = self.empty_image.records().read(after.or(*before)?)?;
                let subject = KnownSubjects::default().record_subject(&record);
                (subject, before.is_some() != after.is_some())
            }
            _ => return None,
        };
        if focus.selectors.iter().any(|selector| selector.matches(&subject)) {
            return None;
        }

        let mut is_event = has_come_or_gone;
        if !is_event {
            for_each_record_diff(change, &self.empty_image, &mut |_, _| is_event = true);
        }
        Some(is_event)
    }

    /// Call this before an event is added. The latest one stays until then, since the next record
    /// may continue it.
    pub(in crate::history::events) fn drop_last_event_if_outside_focus(&mut self) {
        let Some((last, earlier)) = self.events.split_last() else { return };
        let is_outside = match last.kind {
            ClusterEventKind::Topic { id, .. } => {
                !self.is_topic_in_focus(id) && !last.is_object_unseen && last.effects.is_empty()
            }
            _ => last.is_placeholder(),
        };
        if !is_outside {
            return;
        }

        // The number of events after that of a broker decides whether it can still be a cause.
        let mut recent = earlier.iter().rev().take(MAX_CANDIDATE_CAUSES);
        let follows_broker = recent.any(|it| matches!(it.kind, ClusterEventKind::Broker(..)));
        // The events in a gap share one offset, so their order decides which of them has it.
        if !follows_broker && self.log().gap_ending_at(last.start.offset).is_none() {
            self.events.pop();
        }
    }
}
