//! Topics and partitions: what happens to them, and which broker event caused it.
//!
//! The log does not link a cause to its effects. The controller writes a controlled shutdown before
//! the partition changes that follow from it, but a fencing, unfencing or registration after them
//! (`ReplicationControlManager.handleBrokerFenced`). So changes wait here until their cause is
//! known.

use super::HistoryRecorder;
use super::effects::Effect;
use super::effects::shared_outages::AbsentReplica;
use super::index::StepKind;
use crate::base::ids::{NodeId, Uuid};
use crate::base::sort::sort_by_key;
use crate::diff::{Action, ReplicaChange};
use crate::history::{
    AffectedPartitions, BrokerChange, ClusterEventKind, IntervalKind, PointInTime, TopicChange,
};
use crate::image::{Change, Partition, PartlyKnown, Topic};
use crate::model::availability::{ElectionLoss, is_unclean_election};
use crate::model::{Id, Kind, RecordSubject};
use crate::record::Text;
use crate::source::RecordRef;
use foldhash::HashMap;
use std::sync::Arc;

/// A cause and its effects are at most this many milliseconds apart.
pub(super) const MAX_CAUSE_DELAY_MS: i64 = 2_000;
/// How many of the latest events are searched for a cause.
pub(super) const MAX_CANDIDATE_CAUSES: usize = 16;

#[derive(Clone, Debug, Default)]
pub(super) struct PartitionTracker {
    topic_names: HashMap<Uuid, Arc<str>>,
    /// The changes whose cause is not known yet, in log order.
    pending_transitions: Vec<RecordedTransition>,
    /// The batch of the first of them.
    pending_since: Option<PointInTime>,
    /// Whether any of them has shrunk an ISR.
    has_pending_shrink: bool,
    /// The absent replicas of the partitions that they take offline.
    pending_absent_replicas: Vec<AbsentReplica>,
    /// The batch in which each broker last lost a leadership, whether that is selected or not.
    last_depositions: HashMap<NodeId, Option<PointInTime>>,
    /// The offline partitions, each with its index in `outages`.
    outage_by_partition: HashMap<(Uuid, i32), usize>,
    outages: Vec<Outage>,
    offline_counts: Vec<(PointInTime, u64)>,
    /// How many partitions have replicas out of sync.
    under_replicated_count: u64,
    /// The lowest such count so far: these have been out of sync since before the log begins.
    preexisting_under_replicated_count: u64,
    /// The open intervals for the preexisting ones, and for those beyond them.
    preexisting_under_replicated_interval: Option<usize>,
    new_under_replicated_interval: Option<usize>,
}

/// A notable change of one partition.
#[derive(Clone, Copy, Debug)]
pub(super) struct PartitionTransition {
    pub(super) old_leader: NodeId,
    pub(super) new_leader: NodeId,
    /// Set if Kafka marked an election as unclean.
    pub(super) election: Option<ElectionLoss>,
    pub(super) has_isr_shrunk: bool,
    /// The ISR has changed, and the files do not have the earlier one.
    pub(super) has_unknown_isr_change: bool,
    pub(super) has_changed_directory: bool,
    /// Its last in-sync replica has come back in a new log directory.
    pub(super) has_replaced_replica: bool,
    pub(super) replica_change: Option<ReplicaChange>,
}

/// A transition, with its partition and its record.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecordedTransition {
    record: RecordRef,
    topic: Uuid,
    partition: i32,
    transition: PartitionTransition,
    /// The record that set the ISR before, if this one has shrunk it.
    former_isr: Option<RecordRef>,
}

impl PartitionTransition {
    pub(super) fn at(self, topic: Uuid, partition: i32, record: RecordRef) -> RecordedTransition {
        RecordedTransition { record, topic, partition, transition: self, former_isr: None }
    }

    pub(super) fn goes_offline(&self) -> bool {
        self.old_leader.0 >= 0 && self.new_leader.0 < 0
    }

    /// Whether people look for it under the name of its topic.
    fn needs_event_for_topic(&self) -> bool {
        self.election.is_some_and(|loss| loss != ElectionLoss::Nothing)
            || self.has_replaced_replica
            || self.replica_change.is_some()
    }

    /// Whether it shows in an event that explains a smaller ISR.
    fn does_more_than_shrink_isr(&self) -> bool {
        self.old_leader != self.new_leader
            || self.has_changed_directory
            || self.has_replaced_replica
            || self.replica_change.is_some()
    }
}

/// Which of the fields of a partition are selected.
pub(super) struct SelectedFields {
    pub(super) leader: bool,
    pub(super) isr: bool,
    pub(super) replicas: bool,
}

/// The partitions that one event took offline.
#[derive(Clone, Debug)]
struct Outage {
    /// `None` for those that were offline where the log begins.
    event_index: Option<usize>,
    interval_index: usize,
    still_offline: u64,
}

/// A recent broker event that may explain transitions.
struct CandidateCause {
    event_index: usize,
    broker: NodeId,
    change: BrokerChange,
}

impl CandidateCause {
    fn explains(&self, change: &PartitionTransition) -> bool {
        use BrokerChange as B;
        let has_new_leader = change.old_leader != change.new_leader;
        match self.change {
            // Only an operator changes the replicas, however soon after a broker's event.
            _ if change.replica_change.is_some() => false,
            B::FirstUp | B::UpAgain | B::Resumed => {
                has_new_leader && change.new_leader == self.broker
            }
            B::FirstRegistered
            | B::Started
            | B::StartedAfterTimeout
            | B::CertificatesReloaded
            | B::UnknownIdUnregistered => false,
            _ if has_new_leader => change.old_leader == self.broker,
            _ => change.has_isr_shrunk,
        }
    }
}

impl PartitionTracker {
    /// Whether transitions have waited for so long that no later record can be their cause.
    pub(super) fn has_expired_transitions(&self, now: PointInTime) -> bool {
        self.pending_since.is_some_and(|first| now.millis_since(first) > MAX_CAUSE_DELAY_MS)
    }

    pub(super) fn was_deposed_in(&self, broker: NodeId, batch_end: Option<PointInTime>) -> bool {
        self.last_depositions.get(&broker) == Some(&batch_end)
    }

    /// The event that took a partition offline, if it still is.
    pub(super) fn cause_of_outage(&self, partition: (Uuid, i32)) -> Option<usize> {
        self.outages[*self.outage_by_partition.get(&partition)?].event_index
    }

    pub(super) fn known_topic_name(&self, topic: Uuid) -> Option<Arc<str>> {
        self.topic_names.get(&topic).cloned()
    }

    /// The ID takes the place of an unknown name.
    pub(super) fn topic_name(&self, topic: Uuid) -> Arc<str> {
        self.known_topic_name(topic).unwrap_or_else(|| topic.to_string().into())
    }
}

impl HistoryRecorder {
    pub(super) fn subject(&self, id: Id) -> RecordSubject<'_> {
        let name = id.topic().and_then(|topic| self.partitions.topic_names.get(&topic));
        let topic = name.map(|name| Text::new(name.as_bytes()));
        RecordSubject { topic, ..RecordSubject::of(id) }
    }

    fn selects_any_partition<'p>(
        &self,
        topic: Uuid,
        partitions: impl IntoIterator<Item = &'p Partition>,
    ) -> bool {
        let mut subjects =
            partitions.into_iter().map(|it| self.subject(Id::Partition(topic, it.id())));
        subjects.any(|subject| self.options.selection.selects_object(&subject))
    }

    /// Which changes of a partition are counted. A selection without partitions still shows what
    /// its brokers did to all of them.
    pub(super) fn selected_fields(&self, topic: Uuid, partition: i32) -> SelectedFields {
        let selection = &self.options.selection;
        if selection.selects_everything() || !selection.can_select(Kind::Partition) {
            return SelectedFields { leader: true, isr: true, replicas: true };
        }
        let parts =
            selection.parts_of(&self.subject(Id::Partition(topic, partition)), Action::Changed);
        let [leader, isr, replicas] =
            ["leader", "isr", "replicas"].map(|field| parts.has_field(field));
        SelectedFields { leader, isr, replicas }
    }

    pub(super) fn topic_event_kind(
        &self,
        change: TopicChange,
        id: Uuid,
        partition_count: u64,
    ) -> ClusterEventKind {
        ClusterEventKind::Topic {
            change,
            id,
            name: self.partitions.topic_name(id),
            partition_count,
        }
    }

    pub(super) fn name_topic(&mut self, topic: &Topic) {
        self.partitions.topic_names.insert(topic.id(), topic.name().clone());
        self.note_if_name_is_selected(topic.name());
    }

    pub(super) fn topic_created(&mut self, record: RecordRef, topic: &Topic) {
        self.name_topic(topic);
        if !self.is_loading_initial_state {
            self.flush_transitions();
            let is_migrated = self.is_migrated(record);
            let change = if is_migrated { TopicChange::Migrated } else { TopicChange::Created };
            let kind = self.topic_event_kind(change, topic.id(), 0);
            self.push_event(kind, record);
        }
    }

    pub(super) fn topic_deleted(&mut self, record: RecordRef, topic: &Topic, change: &Change) {
        // After a gap, nothing but its name may be known.
        if self.has_unknowns && topic.partitions().is_empty() {
            return self.unseen_object_changed(record);
        }

        self.flush_transitions();
        self.forget_partitions(record, topic);
        if !self.is_loading_initial_state {
            let id = topic.id();
            let kind =
                self.topic_event_kind(TopicChange::Deleted, id, topic.partitions().len() as u64);
            let index = self.push_event(kind, record);
            self.events[index].is_object_selected |=
                self.selects_any_partition(id, topic.partitions());
            if self.is_topic_in_focus(id) {
                self.events[index].children = self.object_events(record, change, true);
            }
            self.events[index].had_no_configs =
                matches!(change, Change::TopicRemoved { configs: None, .. });
        }
    }

    /// Ends the outages, absences and reassignments of a topic's partitions with `record`.
    pub(super) fn forget_partitions(&mut self, record: RecordRef, topic: &Topic) {
        let id = topic.id();
        let point = self.log_point_of(record);
        for partition in topic.partitions() {
            if self.partitions.outage_by_partition.contains_key(&(id, partition.id())) {
                self.index_step(id, partition.id(), record, StepKind::DeletedOffline);
                self.mark_online(id, partition.id(), point);
            }
            self.end_isr_absences((id, partition.id()), record);
            if partition.is_reassigning() {
                self.end_reassignment(id, partition.id(), record, false);
            }
            if partition.is_under_replicated() && self.selected_fields(id, partition.id()).isr {
                self.index_step(id, partition.id(), record, StepKind::UnderReplicated(false));
                self.track_under_replicated(true, false, record);
            }
        }
        self.record_offline_count(point);
    }

    pub(super) fn partitions_created(&mut self, topic: Uuid, partitions: &[Partition]) {
        let event = if self.is_loading_initial_state {
            None
        } else {
            self.add_partitions_to_event(topic, partitions)
        };
        let position = event.map(|index| index as u32);
        if let (Some(event), Some(first), Some(last)) =
            (position, partitions.first(), partitions.last())
        {
            let step = StepKind::Created { event, last: last.id() };
            self.index_step(topic, first.id(), first.creation_record(), step);
        }

        let is_notable = |new: &&Partition| {
            new.is_offline() || new.is_under_replicated() || new.is_reassigning()
        };
        for partition in partitions.iter().filter(is_notable) {
            let selected = self.selected_fields(topic, partition.id());
            let is_under_replicated = selected.isr && partition.is_under_replicated();
            let record = partition.creation_record();
            if is_under_replicated {
                self.index_step(topic, partition.id(), record, StepKind::UnderReplicated(true));
                self.track_under_replicated(false, true, record);
            }
            if selected.replicas && partition.is_reassigning() {
                self.begin_reassignment(topic, partition.id(), record);
            }
            if selected.leader && partition.is_offline() {
                let step = StepKind::CreatedOffline { event: position };
                self.index_step(topic, partition.id(), record, step);
                self.mark_offline(topic, partition.id(), event);
                self.record_offline_count(self.log_point_of(record));
            }
        }
    }

    /// Counts new partitions under the creation of their topic, or as an event of their own.
    /// Returns the event.
    pub(super) fn add_partitions_to_event(
        &mut self,
        id: Uuid,
        partitions: &[Partition],
    ) -> Option<usize> {
        self.flush_transitions();
        let first = partitions.first()?.creation_record();
        let last = self.log_point_of(partitions.last()?.creation_record());
        let is_migrated = self.is_migrated(first);
        let continues = self.last_unemitted_event().is_some_and(|event| {
            let ClusterEventKind::Topic { change, id: topic, partition_count, .. } = event.kind
            else {
                return false;
            };
            topic == id
                && change != TopicChange::Deleted
                && (event.end.time == last.time
                    || partition_count == 0
                    || (change == TopicChange::Migrated && is_migrated))
        });
        if !continues {
            let kind = self.topic_event_kind(TopicChange::PartitionsAdded, id, 0);
            self.push_event(kind, first);
        }
        let has_selected = self.selects_any_partition(id, partitions);
        let event = self.events.last_mut()?;
        if let ClusterEventKind::Topic { partition_count, .. } = &mut event.kind {
            *partition_count += partitions.len() as u64;
        }
        event.extend_to(last, last);
        // New partitions do not affect the older ones of their topic.
        event.is_object_selected = has_selected || (continues && event.is_object_selected);
        Some(self.events.len() - 1)
    }

    pub(super) fn partition_changed(&mut self, topic: Uuid, before: &Partition, after: &Partition) {
        let selected = self.selected_fields(topic, after.id());
        let keeps_replicas = before.is_reassigning() == after.is_reassigning()
            && before.replica_count() == after.replica_count();
        let record = after.last_record();

        if after.isr_count() > before.isr_count() && after.leader() == before.leader() {
            self.flush_pending_shrinks();
        }
        self.track_isr_returns(topic, after);
        if before.leader() != after.leader() && keeps_replicas {
            self.note_deposition(before.leader());
        }
        let is_unclean = selected.leader
            && after.is_recovering()
            && is_unclean_election(
                PartlyKnown::whole(before),
                PartlyKnown::whole(after),
                self.empty_image.records(),
            );
        let is_replaced =
            self.directories.partition_changed(topic, before, after, self.empty_image.records());

        let change = PartitionTransition {
            old_leader: if selected.leader { before.leader() } else { after.leader() },
            new_leader: after.leader(),

            election: is_unclean.then_some(ElectionLoss::Possible),
            has_isr_shrunk: selected.isr
                && keeps_replicas
                && after.isr_count() < before.isr_count(),
            has_unknown_isr_change: false,
            has_changed_directory: selected.replicas
                && !is_replaced
                && self.has_changed_directory(before, after),
            has_replaced_replica: is_replaced && (selected.replicas || selected.leader),
            replica_change: if selected.replicas {
                self.track_reassignment(topic, before, after)
            } else {
                None
            },
        };
        let is_under_replicated = after.is_under_replicated();
        if selected.isr && is_under_replicated != before.is_under_replicated() {
            let step = StepKind::UnderReplicated(is_under_replicated);
            self.index_step(topic, after.id(), record, step);
            self.track_under_replicated(!is_under_replicated, is_under_replicated, record);
        }
        if change.goes_offline() {
            self.note_absent_replicas(topic, after, record);
        }
        self.queue_transition(change, (topic, after.id()), record, Some(before.isr_record()));
    }

    pub(super) fn note_absent_replicas(
        &mut self,
        topic: Uuid,
        offline: &Partition,
        record: RecordRef,
    ) {
        for departure in self.departures_of_replicas(offline) {
            let replica = AbsentReplica { partition: (topic, offline.id()), record, departure };
            self.partitions.pending_absent_replicas.push(replica);
        }
    }

    pub(super) fn note_deposition(&mut self, leader: NodeId) {
        self.partitions.last_depositions.insert(leader, self.current_batch_end);
    }

    /// Begins or ends a reassignment, and returns what the change does to the replicas.
    pub(super) fn track_reassignment(
        &mut self,
        topic: Uuid,
        before: &Partition,
        after: &Partition,
    ) -> Option<ReplicaChange> {
        let change = self.replica_change(before, after);
        let record = after.last_record();
        if after.is_reassigning() {
            if after.last_reassignment_record() == Some(record) || !before.is_reassigning() {
                self.begin_reassignment(topic, after.id(), record);
            }
        } else if before.is_reassigning() {
            let is_canceled = change == Some(ReplicaChange::ReassignmentCanceled);
            self.end_reassignment(topic, after.id(), record, is_canceled);
        }
        change
    }

    /// Lets a notable change wait for its cause. `former_isr` is the record that set the ISR
    /// before.
    pub(super) fn queue_transition(
        &mut self,
        change: PartitionTransition,
        (topic, partition): (Uuid, i32),
        record: RecordRef,
        former_isr: Option<RecordRef>,
    ) {
        let has_new_isr = change.has_isr_shrunk || change.has_unknown_isr_change;
        if has_new_isr || change.does_more_than_shrink_isr() {
            let mut recorded = change.at(topic, partition, record);
            if change.has_isr_shrunk {
                recorded.former_isr = former_isr;
                self.partitions.has_pending_shrink = true;
            }
            self.partitions.pending_transitions.push(recorded);
            self.partitions.pending_since =
                self.partitions.pending_since.or(self.current_batch_end);
        }
    }

    fn replica_change(&self, before: &Partition, after: &Partition) -> Option<ReplicaChange> {
        if after.last_reassignment_record() != Some(after.last_record())
            && before.is_reassigning() == after.is_reassigning()
            && before.creation_record() == after.creation_record()
        {
            return None;
        }
        let image = &self.empty_image;
        ReplicaChange::between(&image.partition_view(before), &image.partition_view(after))
    }

    /// Whether a replica moved between two disks of its broker. Its first assignment is no move,
    /// and neither is the failure of its disk.
    fn has_changed_directory(&self, before: &Partition, after: &Partition) -> bool {
        if before.directories_record() == after.directories_record() {
            return false;
        }

        let before = self.empty_image.partition_view(before);
        let after = self.empty_image.partition_view(after);
        let mut pairs = before.directories.iter().zip(after.directories.iter());
        before.replicas == after.replicas
            && pairs.any(|(old, new)| old != new && !old.is_reserved() && !new.is_reserved())
    }

    /// A replica cannot be seen to return while its departure still waits for a cause.
    pub(super) fn flush_pending_shrinks(&mut self) {
        if self.partitions.has_pending_shrink {
            self.flush_transitions();
        }
    }

    /// Adds each waiting transition to the recent broker event that explains it, or else to an
    /// event without a cause.
    pub(super) fn flush_transitions(&mut self) {
        self.partitions.has_pending_shrink = false;
        let since = self.partitions.pending_since.take().unwrap_or(self.history_start);
        let Some(first) = self
            .partitions
            .pending_transitions
            .first()
            .map(|first| self.log_point_of(first.record))
        else {
            return;
        };
        let recent = self
            .events
            .iter()
            .enumerate()
            .skip(self.emitted_event_count)
            .rev()
            .take(MAX_CANDIDATE_CAUSES);
        let causes = recent.filter_map(|(event_index, recent)| match recent.kind {
            _ if since.millis_since(recent.end) > MAX_CAUSE_DELAY_MS => None,
            ClusterEventKind::Broker(_, BrokerChange::ShuttingDown) if recent.start > first => None,
            ClusterEventKind::Broker(id, change) => {
                Some(CandidateCause { event_index, broker: NodeId(id), change })
            }
            _ => None,
        });
        let mut causes: Vec<CandidateCause> = causes.collect();
        // The fencing that ends a controlled shutdown finds the work done.
        sort_by_key(&mut causes, |cause| cause.change != BrokerChange::ShuttingDown);
        let cause_of = |change: &RecordedTransition| {
            let cause = causes.iter().find(|cause| cause.explains(&change.transition))?;
            Some(cause.event_index)
        };
        let mut transitions = std::mem::take(&mut self.partitions.pending_transitions);
        let topic_of = |change: &RecordedTransition| {
            change.transition.needs_event_for_topic().then_some(change.topic)
        };
        let mut without_cause = HashMap::default();
        for run in
            transitions.chunk_by(|a, b| cause_of(a) == cause_of(b) && topic_of(a) == topic_of(b))
        {
            let first = &run[0];
            let event = cause_of(first).unwrap_or_else(|| {
                *without_cause.entry(topic_of(first)).or_insert_with(|| {
                    self.push_event(ClusterEventKind::OtherPartitionChanges, first.record)
                })
            });
            self.add_transitions_to_event(event, run);
            if cause_of(first).is_none() {
                self.add_isr_departures_to_event(event, run);
            }
        }
        transitions.clear();
        self.partitions.pending_transitions = transitions;

        for replica in std::mem::take(&mut self.partitions.pending_absent_replicas) {
            self.share_offline_partition(replica);
        }
    }

    fn add_isr_departures_to_event(&mut self, index: usize, transitions: &[RecordedTransition]) {
        for &RecordedTransition { record, topic, partition, former_isr, .. } in transitions {
            let Some(former_isr) = former_isr else { continue };
            for broker in self.brokers_that_left_isr(former_isr, record) {
                self.begin_isr_absence((topic, partition), broker, record, index);
            }
        }
    }

    pub(super) fn add_transitions_to_event(
        &mut self,
        index: usize,
        transitions: &[RecordedTransition],
    ) {
        let [first, last] =
            [0, transitions.len() - 1].map(|index| self.log_point_of(transitions[index].record));
        let asks_for_partitions = self.asks_for_partitions();
        let may_repeat_leaders = transitions.iter().any(|it| {
            it.transition.old_leader != it.transition.new_leader
                && self.log().may_be_repeat(it.record)
        });

        let event = &mut self.events[index];
        event.effects.may_repeat_leaders |= may_repeat_leaders;
        event.extend_to(first, last);
        // A smaller ISR is not counted as an effect of the broker event that explains it.
        event.is_object_selected |=
            asks_for_partitions && transitions.iter().any(|it| it.transition.has_isr_shrunk);
        for &RecordedTransition { topic, partition, transition: change, .. } in transitions {
            let was_online = change.old_leader.0 >= 0;
            let is_online = change.new_leader.0 >= 0;
            let effects = [
                (Effect::BackOnline, is_online && !was_online),
                (
                    Effect::LeaderChange,
                    is_online && was_online && change.old_leader != change.new_leader,
                ),
                (Effect::DirectoryMove, change.has_changed_directory),
                (Effect::ReplacedReplica, change.has_replaced_replica),
                (Effect::UncleanElection, change.election == Some(ElectionLoss::Possible)),
                (Effect::DoubtfulElection, change.election == Some(ElectionLoss::Unknown)),
                (Effect::UnknownIsrChange, change.has_unknown_isr_change),
            ];
            if let Some(replicas) = change.replica_change {
                self.record_effect(index, Effect::Replicas(replicas), topic, partition);
            }
            for (effect, applies) in effects {
                if applies {
                    self.record_effect(index, effect, topic, partition);
                }
            }
            if is_online && change.old_leader != change.new_leader {
                self.events[index].effects.new_leaders.insert(change.new_leader.0);
            }
        }
        for &RecordedTransition { record, topic, partition, transition, .. } in transitions {
            let step = StepKind::Transition { event: index as u32, transition };
            self.index_step(topic, partition, record, step);

            let was_online = transition.old_leader.0 >= 0;
            let is_online = transition.new_leader.0 >= 0;
            if was_online && !is_online {
                self.mark_offline(topic, partition, Some(index));
            } else if is_online && !was_online {
                self.mark_online(topic, partition, last);
            }
        }
        self.record_offline_count(first);
    }

    pub(super) fn mark_offline(&mut self, topic: Uuid, partition: i32, event_index: Option<usize>) {
        let outages = &self.partitions.outages;
        if !outages
            .last()
            .is_some_and(|last| last.event_index == event_index && last.still_offline > 0)
        {
            let kind = IntervalKind::PartitionsOffline(AffectedPartitions::default());
            let interval_index = self.open_interval(kind, self.event_start(event_index));
            self.partitions.outages.push(Outage { event_index, interval_index, still_offline: 0 });
        }
        let named = self.named_partition(topic, partition);
        let state = &mut self.partitions;
        let outage = state.outages.len() - 1;
        state.outage_by_partition.insert((topic, partition), outage);
        state.outages[outage].still_offline += 1;

        let interval = &mut self.intervals[state.outages[outage].interval_index];
        if let IntervalKind::PartitionsOffline(affected) = &mut interval.kind {
            affected.add_named(&named, self.options.names_all_partitions);
        }
        if let Some(index) = event_index {
            self.record_effect(index, Effect::WentOffline, topic, partition);
        }
    }

    pub(super) fn mark_online(&mut self, topic: Uuid, partition: i32, point: PointInTime) {
        let Some(index) = self.partitions.outage_by_partition.remove(&(topic, partition)) else {
            return;
        };
        let outage = &mut self.partitions.outages[index];
        outage.still_offline -= 1;
        let Outage { event_index, interval_index, still_offline } = *outage;

        self.add_offline_duration(event_index, point, false);
        let elapsed = self.elapsed(self.intervals[interval_index].start, point, false);
        self.intervals[interval_index].note_recovery_after(elapsed);
        if still_offline == 0 {
            self.close_interval(interval_index, point);
        }
    }

    fn add_offline_duration(&mut self, event: Option<usize>, end: PointInTime, is_ongoing: bool) {
        if let Some(index) = event {
            let elapsed = self.elapsed(self.events[index].start, end, is_ongoing);
            self.events[index].effects.add_duration(Effect::WentOffline, elapsed);
        }
    }

    pub(super) fn record_offline_count(&mut self, point: PointInTime) {
        let counts = &mut self.partitions.offline_counts;
        let count = self.partitions.outage_by_partition.len() as u64;
        counts.pop_if(|(last, _)| *last == point);
        if counts.last().map_or(0, |(_, last)| *last) != count {
            counts.push((point, count));
        }
    }

    /// Opens the interval of the partitions that are out of sync where the log begins.
    pub(super) fn open_preexisting_under_replicated(&mut self) {
        let peak = self.partitions.under_replicated_count;
        self.partitions.preexisting_under_replicated_count = peak;
        self.partitions.preexisting_under_replicated_interval = (peak > 0).then(|| {
            self.open_interval(
                IntervalKind::UnderReplicated { peak_partition_count: peak },
                self.stretch_start,
            )
        });
    }

    pub(super) fn track_under_replicated(
        &mut self,
        was_under_replicated: bool,
        is_under_replicated: bool,
        record: RecordRef,
    ) {
        let count = (self.partitions.under_replicated_count + u64::from(is_under_replicated))
            .saturating_sub(was_under_replicated.into());
        self.partitions.under_replicated_count = count;
        if was_under_replicated == is_under_replicated || self.is_loading_initial_state {
            return;
        }
        if count > self.partitions.preexisting_under_replicated_count {
            let open = self.partitions.new_under_replicated_interval;
            let index = open.unwrap_or_else(|| {
                self.open_interval(
                    IntervalKind::UnderReplicated { peak_partition_count: 0 },
                    self.log_point_of(record),
                )
            });
            self.partitions.new_under_replicated_interval = Some(index);
            if let IntervalKind::UnderReplicated { peak_partition_count } =
                &mut self.intervals[index].kind
            {
                *peak_partition_count = count.max(*peak_partition_count);
            }
            return;
        }
        let state = &mut self.partitions;
        state.preexisting_under_replicated_count = count;
        for index in [
            state.new_under_replicated_interval.take(),
            state.preexisting_under_replicated_interval.take_if(|_| count == 0),
        ] {
            index
                .into_iter()
                .for_each(|index| self.close_interval(index, self.log_point_of(record)));
        }
    }

    /// Returns the number of offline partitions over time.
    pub(super) fn finish_offline_counts(&mut self, end: PointInTime) -> Vec<(PointInTime, u64)> {
        let PartitionTracker { outages, offline_counts, .. } = std::mem::take(&mut self.partitions);
        for outage in outages.into_iter().filter(|outage| outage.still_offline > 0) {
            self.add_offline_duration(outage.event_index, end, true);
        }
        offline_counts
    }
}
