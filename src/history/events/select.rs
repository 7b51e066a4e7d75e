//! Puts events and intervals into the terms of a [`Selection`](crate::diff::Selection), which
//! decides about them as it does about a difference.

use super::HistoryRecorder;
use crate::diff::{Action, SelectionTerm, for_each_record_diff};
use crate::history::{
    BrokerChange, ClusterEvent, ClusterEventKind, ControllerChange, Interval, IntervalKind,
    changed_object,
};
use crate::image::Change;
use crate::model::{Id, Kind, RecordSubject, Selector};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Whether any event can be about what a term names.
pub(crate) fn has_events_for(term: &SelectionTerm) -> bool {
    let mut kinds =
        Kind::ALL.into_iter().filter(|kind| kind.appears_in_diffs() && term.can_match(*kind));
    kinds.any(|kind| match (kind, term) {
        (Kind::Provenance | Kind::ProducerIds, _) => false,
        (Kind::Partition, SelectionTerm::Field(name)) => {
            matches!(name.as_str(), "leader" | "isr" | "replicas")
        }
        (Kind::Topic | Kind::EpochLeader, SelectionTerm::Field(_)) => false,
        _ => true,
    })
}

/// The events whose kind has a wanted name, each with its parts. The others are opened, since their
/// parts may be wanted.
pub(crate) fn events_named(
    events: &[ClusterEvent],
    is_wanted: &dyn Fn(&str) -> bool,
) -> Vec<ClusterEvent> {
    let mut selected = Vec::new();
    for log in events.chunk_by(|_, next| !next.is_reset()) {
        let first = selected.len();
        for event in log {
            let is_group = event.kind == ClusterEventKind::Group;
            let members = if is_group { &event.children[..] } else { std::slice::from_ref(event) };
            if members.iter().all(|member| is_wanted(&member.kind_name())) {
                selected.push(event.clone());
            } else {
                selected.extend(events_named(&event.children, is_wanted));
            }
        }
        selected[first..].sort_by_key(|event| event.start.offset);
    }
    selected
}

impl HistoryRecorder {
    /// Whether the object of an event is selected. Its effects on partitions are not considered.
    pub(super) fn selects_event(&self, event: &ClusterEventKind) -> bool {
        use ClusterEventKind as K;
        use ControllerChange::{VoterAdded, VoterRemoved};
        let selection = &self.options.selection;
        let subject = match event {
            K::Election { leader, epoch, .. } => {
                RecordSubject::from_epoch_leader(*epoch, Some(*leader))
            }
            K::Broker(id, _) | K::StaticConfigChange { broker: id } => {
                RecordSubject::of(Id::Broker(*id))
            }
            K::Controller(id, VoterAdded | VoterRemoved) => RecordSubject::of(Id::Voter(*id)),
            K::Controller(id, _) => RecordSubject::of(Id::Controller(*id)),
            K::VotersSet(_) => {
                RecordSubject { kind: Some(Kind::Voter), ..RecordSubject::default() }
            }
            K::Topic { id, .. } => self.subject(Id::Topic(*id)),
            K::OtherObject(update) => update.subject.to_record_subject(update.id.clone()),
            K::MissingOffsets { .. } | K::Reset(_) => return true,
            K::Silence => return self.asks_about_availability(),
            K::OtherPartitionChanges | K::Restart { .. } | K::RollingRestart | K::Group => {
                return false;
            }
        };
        let action = match event {
            K::Broker(_, BrokerChange::Unregistered)
            | K::Controller(_, ControllerChange::Unregistered) => Action::Removed,
            _ => Action::Changed,
        };
        selection.parts_of(&subject, action).has_any(&[])
    }

    /// Selects the event of a node by the fields that its record changed, such as a listener.
    pub(super) fn select_by_fields(&mut self, event: usize, change: &Change) {
        if self.options.selection.selects_everything() {
            return;
        }
        for_each_record_diff(change, &self.empty_image, &mut |difference, is_side_effect| {
            if !is_side_effect {
                self.events[event].is_object_selected =
                    self.options.selection.selects_difference(&difference, &self.empty_image);
            }
        });
    }

    /// Keeps the removal of an object that may be a selected one, since only its ID is known.
    pub(super) fn select_if_uncertain(&mut self, index: usize) {
        let event = &self.events[index];
        if event.is_object_selected || event.kind_removed_by_id().is_none() {
            return;
        }
        let Some((id, _)) = changed_object(event) else { return };

        let kind = id.kind();
        let names_another = |selector: &Selector| match selector {
            _ if !selector.names_specific_objects() => false,
            // The topic is older than the files, so no other one has had its name since.
            Selector::Named(Kind::Topic, name) | Selector::Partition(name, _)
                if kind == Kind::Topic =>
            {
                selector.names_topic_by_id() || self.taken_topic_names.contains(&**name)
            }
            Selector::Named(named_kind, _) => *named_kind == kind,
            _ => false,
        };
        self.events[index].is_uncertain =
            self.options.selection.may_select_removal(id, &names_another);
    }

    pub(super) fn note_if_name_is_selected(&mut self, topic: &Arc<str>) {
        for term in self.options.selection.wanted_terms() {
            if let SelectionTerm::Objects(selector) = term
                && let Selector::Named(Kind::Topic, name) | Selector::Partition(name, _) = selector
                && **name == **topic
            {
                self.taken_topic_names.insert(Arc::clone(topic));
            }
        }
    }

    /// Whether the selection has more than settings: who led, and what was up.
    fn asks_about_availability(&self) -> bool {
        const KINDS: [Kind; 3] = [Kind::Partition, Kind::Broker, Kind::EpochLeader];
        let selection = &self.options.selection;
        let is_about_it = |term: &SelectionTerm| match term {
            SelectionTerm::AdminSettings => false,
            SelectionTerm::Field(name) => matches!(name.as_str(), "leader" | "isr" | "fenced"),
            _ => KINDS.into_iter().any(|kind| term.can_match(kind)),
        };
        KINDS.into_iter().any(|kind| selection.can_select(kind))
            && (selection.only.is_empty() || selection.only.iter().any(is_about_it))
    }

    /// Whether particular partitions are asked for, and so every broker event that hits them.
    pub(super) fn asks_for_partitions(&self) -> bool {
        let selection = &self.options.selection;
        selection.wanted_terms().next().is_some() && selection.can_select(Kind::Partition)
    }

    pub(super) fn selects_interval(&self, interval: &Interval) -> bool {
        let selection = &self.options.selection;
        let is_selected = match interval.kind {
            IntervalKind::QuorumLeader { id, epoch } => {
                selection.selects_object(&RecordSubject::from_epoch_leader(epoch, id))
            }
            IntervalKind::NoQuorumLeader => selection.can_select(Kind::EpochLeader),
            IntervalKind::Broker { id, .. } => {
                selection.selects_object(&RecordSubject::of(Id::Broker(id)))
            }
            IntervalKind::PartitionsOffline(_)
            | IntervalKind::WritesRefused(_)
            | IntervalKind::Reassignment(_)
            | IntervalKind::UnderReplicated { .. } => selection.can_select(Kind::Partition),
            IntervalKind::ClusterStateUnknown => true,
        };
        is_selected && self.options.bounds.overlaps(interval.start, interval.end)
    }
}

/// Selects the end of each shutdown that is listed, or it would seem to go on.
pub(super) fn select_returns(events: &mut [ClusterEvent]) {
    let mut absent = BTreeSet::new();
    for event in events {
        let ClusterEventKind::Broker(id, change) = event.kind else { continue };
        match change {
            BrokerChange::ShuttingDown if event.is_object_selected || !event.effects.is_empty() => {
                absent.insert(id);
            }
            BrokerChange::StoppedCleanly => event.is_object_selected |= absent.contains(&id),
            BrokerChange::UpAgain => event.is_object_selected |= absent.remove(&id),
            _ => {}
        }
    }
}
