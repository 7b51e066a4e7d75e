//! Events about objects that were created before the files begin, as in segments without their
//! snapshot. The image cannot apply such a record, but the record still says what happened.

mod fields;
mod partly_known;

pub(crate) use fields::fields_set_by;

use super::HistoryRecorder;
use super::event::{ClusterEventKind, ObjectUpdate, TopicChange};
use super::index::StepKind;
use super::node_changes::BrokerLife;
use super::partitions::PartitionTransition;
use crate::base::ids::{NodeId, Offset, Uuid};
use crate::base::problem::{Code, Defect};
use crate::diff::{Action, ReplicaChange};
use crate::history::EventSubject;
use crate::history::{BrokerChange, BrokerPhase, ControllerChange, PointInTime};
use crate::image::{Change, FieldSet, Partition, PartlyKnown, RecordResolver, VoterSet};
use crate::kafka::codes::{
    ConfigResourceType, NO_LEADER, NO_LEADER_CHANGE, ScramMechanism, fencing_change,
    leader_recovery, shutdown_change,
};
use crate::log::Log;
use crate::model::availability::ElectionLoss;
use crate::model::{Id, KnownSubjects, ObjectKey};
use crate::record::{MetadataRecord, PartitionChangeRecord};
use crate::source::RecordRef;
use foldhash::HashMap;
use std::sync::Arc;

/// Stands for a leader that no record has named.
const UNKNOWN_LEADER: NodeId = NodeId(i32::MAX);

/// What the records so far have shown of the partitions that the image lacks, wholly or in part.
#[derive(Clone, Debug, Default)]
pub(super) struct UnseenPartitions {
    fields: HashMap<(Uuid, i32), KnownFields>,
    /// The broker records of the batch with this index.
    batch_index: Option<usize>,
    broker_records: Vec<(RecordRef, i32, BrokerRecord)>,
    /// How many partitions of the image may or may not be online and in sync.
    unknown_health_count: usize,
    /// The last record that ended such a doubt.
    last_revealing_record: Option<RecordRef>,
    /// The periods of such doubts in the stretches before the current one.
    earlier_periods_of_doubt: Vec<(PointInTime, PointInTime)>,
}

/// `None` until a record sets the field.
#[derive(Clone, Debug, Default)]
pub(super) struct KnownFields {
    leader: Option<NodeId>,
    isr_count: Option<usize>,
    pub(super) isr_record: Option<RecordRef>,
    directories: Option<Vec<Uuid>>,
}

impl KnownFields {
    /// What is known of a partition before or after `change`.
    pub(super) fn of(
        partition: PartlyKnown<'_, Partition>,
        change: &PartitionChangeRecord<'_>,
        records: RecordResolver<'_>,
    ) -> Self {
        let mut directories = None;
        if change.directories.value().is_some()
            && let Some(known) = partition.get(FieldSet::DIRECTORIES)
        {
            directories = Some(records.partition_view(known).directories.iter().collect());
        }
        Self {
            leader: partition.get(FieldSet::LEADER).map(Partition::leader),
            isr_count: partition.get(FieldSet::ISR).map(Partition::isr_count),
            isr_record: partition.get(FieldSet::ISR).map(Partition::isr_record),
            directories,
        }
    }
}

/// What a record says about a broker, whatever its state was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BrokerRecord {
    Registers,
    Unfences,
    BeginsShutdown,
    Fences,
    LosesDirectory,
    Unregisters,
}

impl BrokerRecord {
    fn of(record: &MetadataRecord<'_>) -> Option<(i32, Self)> {
        use MetadataRecord as R;
        let change = match record {
            R::RegisterBroker(r) => return Some((r.broker_id, Self::Registers)),
            R::UnregisterBroker(r) => return Some((r.broker_id, Self::Unregisters)),
            R::FenceBroker(r) => return Some((r.id, Self::Fences)),
            R::UnfenceBroker(r) => return Some((r.id, Self::Unfences)),
            R::BrokerRegistrationChange(change) => change,
            _ => return None,
        };

        let kind = if change.fenced.value() == fencing_change::FENCE {
            Self::Fences
        } else if change.fenced.value() == fencing_change::UNFENCE {
            Self::Unfences
        } else if change.in_controlled_shutdown.value() == shutdown_change::IN_CONTROLLED_SHUTDOWN {
            Self::BeginsShutdown
        } else if !change.log_dirs.value().is_empty() {
            Self::LosesDirectory
        } else {
            return None;
        };
        Some((change.broker_id, kind))
    }
}

/// Whether the files of `log` lack the records before them.
pub(crate) fn lacks_earlier_records(log: &Log) -> bool {
    let mut defects = log.defects().stored().iter();
    defects.any(|defect| matches!(defect.code, Code::PartialLog | Code::NoBaseSnapshot))
}

/// Whether a record had no effect, as when it removes an object that is not in the image.
pub(crate) fn changes_nothing(change: &Change) -> bool {
    matches!(
        change,
        Change::None
            | Change::Broker { before: None, after: None, .. }
            | Change::Controller { before: None, after: None, .. }
    )
}

/// Whether a record was refused only because its object is not in the image.
pub(crate) fn is_about_unknown_object(defect: &Defect) -> bool {
    matches!(
        defect.code,
        Code::UnknownTopic | Code::UnknownPartition | Code::UnknownBroker | Code::UnknownAcl
    )
}

/// What happened, if a record removes an object other than a broker. It has no more than the key.
pub(crate) fn describe_removal(record: &MetadataRecord<'_>) -> Option<String> {
    use MetadataRecord as R;
    Some(match record {
        R::RemoveTopic(r) => describe_topic_deletion(r.topic_id),
        R::RemoveAccessControlEntry(r) => format!("ACL removed: ID {}", r.id),
        R::RemoveDelegationToken(r) => format!("token {}: removed", r.token_id.to_str()),
        R::RemoveUserScramCredential(r) => {
            let mechanism = ScramMechanism(r.mechanism).display_name();
            format!("user {} can no longer log in with {mechanism}", r.name.to_str())
        }
        R::UnregisterController(r) => {
            format!("controller {} {}", r.controller_id, ControllerChange::Unregistered.label())
        }
        R::Config(r) if r.value.is_none() => {
            let kind = ConfigResourceType(r.resource_type).display_name().to_lowercase();
            let resource = match &*r.resource_name.to_str() {
                "" => format!("of every {kind}"),
                name if r.resource_type == ConfigResourceType::TOPIC.0 => name.to_owned(),
                name => format!("{kind} {name}"),
            };
            format!("config {resource}: {} no longer set", r.name.to_str())
        }
        R::ClientQuota(r) if r.remove => {
            let id = KnownSubjects::default().record_subject(record).id?;
            format!("quota {} no longer set", id.name(None))
        }
        _ => return None,
    })
}

pub(super) fn describe_topic_deletion(id: Uuid) -> String {
    format!("topic ID {id} deleted")
}

impl BrokerLife {
    /// Like [`Self::advance`], for a record about a broker that is not in the image.
    fn advance_unseen(&mut self, record: BrokerRecord) -> Option<BrokerChange> {
        use BrokerPhase as P;
        let (phase, change) = match (record, self.phase) {
            (BrokerRecord::Registers, _) => return None,
            (BrokerRecord::LosesDirectory, _) => return Some(BrokerChange::DirectoryFailed),
            (BrokerRecord::Unregisters, _) => {
                *self = Self::default();
                return Some(BrokerChange::Unregistered);
            }
            (BrokerRecord::Unfences, None) => (P::Up, BrokerChange::FirstUp),
            (BrokerRecord::Unfences, _) => (P::Up, BrokerChange::UpAgain),
            (BrokerRecord::BeginsShutdown, _) => (P::ShuttingDown, BrokerChange::ShuttingDown),
            (BrokerRecord::Fences, Some(P::ShuttingDown | P::StoppedCleanly)) => {
                (P::StoppedCleanly, BrokerChange::StoppedCleanly)
            }
            (BrokerRecord::Fences, _) => (P::Down, BrokerChange::Down),
        };

        self.has_been_up = true;
        let is_repeated = self.phase.replace(phase) == Some(phase);
        if is_repeated { None } else { Some(change) }
    }
}

/// What happened, if a record is about a broker that is not in the image.
pub(crate) fn describe_broker_step(
    record: &MetadataRecord<'_>,
    lives: &mut std::collections::HashMap<i32, BrokerLife>,
) -> Option<String> {
    let (id, kind) = BrokerRecord::of(record)?;
    let change = lives.entry(id).or_default().advance_unseen(kind)?;
    Some(format!("broker {id} {}", change.label()))
}

/// What a record sets in a partition that is not in the image.
pub(crate) fn describe_partition_change(record: &PartitionChangeRecord<'_>) -> String {
    let mut parts = Vec::new();
    match record.leader.value() {
        NO_LEADER_CHANGE => {}
        NO_LEADER => parts.push("goes offline".to_owned()),
        leader => parts.push(format!("gets leader {leader}")),
    }
    for (name, ids) in [("ISR", record.isr.value()), ("replicas", record.replicas.value())] {
        if let Some(ids) = ids {
            parts.push(format!("gets {name} {:?}", Vec::from_iter(ids)));
        }
    }
    if parts.is_empty() {
        parts.push("changes".to_owned());
    }

    let PartitionChangeRecord { partition_id, topic_id, .. } = record;
    format!("partition {partition_id} of topic ID {topic_id} {}", parts.join(" and "))
}

impl HistoryRecorder {
    /// Adds the event of a record that the image could not apply.
    pub(super) fn unseen_object_changed(&mut self, record_ref: RecordRef) {
        if self.is_loading_initial_state {
            return;
        }
        let log = Arc::clone(self.empty_image.log());
        let Some(record) = RecordResolver::from_log(&log).read(record_ref) else { return };

        if let Some((id, kind)) = BrokerRecord::of(&record) {
            return self.unseen_broker_changed(record_ref, id, kind);
        }
        match &record {
            MetadataRecord::PartitionChange(change) => {
                self.unseen_partition_changed(record_ref, change);
            }
            MetadataRecord::Partition(new) => {
                let Ok(partition) = Partition::from_record(record_ref, new) else { return };
                let fields = KnownFields {
                    leader: Some(partition.leader()),
                    isr_count: Some(partition.isr_count()),
                    isr_record: Some(record_ref),
                    directories: None,
                };
                self.unseen_partitions.fields.insert((new.topic_id, partition.id()), fields);
                if let Some(event) = self.add_partitions_to_event(new.topic_id, &[partition]) {
                    self.events[event].is_object_unseen = true;
                }
            }
            MetadataRecord::RemoveTopic(removal) => {
                self.unseen_topic_deleted(record_ref, removal.topic_id);
            }
            MetadataRecord::UnregisterController(removal) => {
                self.flush_transitions();
                let id = removal.controller_id;
                let kind = ClusterEventKind::Controller(id, ControllerChange::Unregistered);
                self.push_event(kind, record_ref);
            }
            _ => self.unseen_object_removed(record_ref, &record),
        }
    }

    /// The first set of voters in the files does not show who joined or left.
    pub(super) fn unseen_voters_changed(&mut self, record_ref: RecordRef, voters: &VoterSet) {
        if !self.is_loading_initial_state && !self.nodes.has_voters() {
            let mut ids: Vec<i32> = voters.voters.iter().map(|voter| voter.id.0).collect();
            ids.sort_unstable();
            self.push_event(ClusterEventKind::VotersSet(ids), record_ref);
        }
    }

    fn unseen_broker_changed(&mut self, record_ref: RecordRef, id: i32, record: BrokerRecord) {
        let life = self.nodes.broker_lives.entry(id).or_default();
        let old_phase = life.phase;
        let Some(change) = life.advance_unseen(record) else { return };
        let phase = life.phase;

        let change = self.refine_return(id, change, record_ref);
        let kind = ClusterEventKind::Broker(id, change);
        let event = self.push_event(kind, record_ref);
        if change == BrokerChange::Down {
            self.note_doubts_about_failure(id, event);
        }
        self.flush_transitions();

        // Kafka may fence a broker again, so this need not be when its outage began. A first
        // fencing comes with the changes to the broker's partitions.
        let may_be_repeated = old_phase.is_none()
            && record == BrokerRecord::Fences
            && self.is_alone_in_batch(self.log_point_of(record_ref).offset);
        if phase != old_phase && !may_be_repeated {
            self.enter_broker_phase(id, phase, Some(event));
        }
    }

    pub(super) fn is_alone_in_batch(&self, offset: Offset) -> bool {
        let batch = self.log().trusted_batch_at(offset);
        batch.is_some_and(|batch| batch.header.base_offset == batch.header.last_offset())
    }

    fn unseen_topic_deleted(&mut self, record_ref: RecordRef, id: Uuid) {
        self.flush_transitions();
        let point = self.log_point_of(record_ref);
        let deleted = self.unseen_partitions.fields.extract_if(|(topic, _), _| *topic == id);
        let mut partitions: Vec<i32> = deleted.map(|((_, partition), _)| partition).collect();
        partitions.sort_unstable();
        for partition in partitions {
            self.index_step(id, partition, record_ref, StepKind::DeletedOffline);
            self.mark_online(id, partition, point);
            self.end_isr_absences((id, partition), record_ref);
            self.end_reassignment(id, partition, record_ref, false);
        }
        self.record_offline_count(point);
        // Until now, it may have had partitions that no record mentions.
        self.unseen_partitions.last_revealing_record = Some(record_ref);

        let kind = self.topic_event_kind(TopicChange::Deleted, id, 0);
        let event = self.push_event(kind, record_ref);
        self.events[event].is_object_unseen = true;
        self.select_if_uncertain(event);
    }

    fn unseen_object_removed(&mut self, record_ref: RecordRef, record: &MetadataRecord<'_>) {
        let Some(description) = describe_removal(record) else { return };
        let Some(id) = KnownSubjects::default().record_subject(record).id else { return };

        let mut subject = EventSubject::new(ObjectKey::new(&id, None), Some(record));
        if let Id::Scram(_, user) = &id {
            subject.principal = Some(format!("User:{user}"));
        }
        let action = Action::Removed;
        let update = ObjectUpdate {
            id,
            subject,
            action,
            acl_risk: None,
            is_migrated: false,
            description,
            before: None,
            after: None,
        };
        self.flush_transitions();
        let event = self.push_event(ClusterEventKind::OtherObject(Arc::new(update)), record_ref);
        self.select_if_uncertain(event);
    }

    fn unseen_partition_changed(
        &mut self,
        record_ref: RecordRef,
        change: &PartitionChangeRecord<'_>,
    ) {
        let key = (change.topic_id, change.partition_id);
        let before = self.unseen_partitions.fields.remove(&key).unwrap_or_default();
        let mut after = before.clone();
        if change.leader.value() != NO_LEADER_CHANGE {
            after.leader = Some(NodeId(change.leader.value()));
        }
        if let Some(isr) = change.isr.value() {
            after.isr_count = Some(isr.len());
            after.isr_record = Some(record_ref);
        }
        if let Some(directories) = change.directories.value() {
            after.directories = Some(directories.iter().collect());
        }

        let mut transition = self.infer_transition(record_ref, change, &before, &after);
        if self.selected_fields(change.topic_id, change.partition_id).replicas {
            transition.replica_change = self.track_unseen_reassignment(record_ref, change);
        }
        self.unseen_partitions.fields.insert(key, after);
        self.queue_transition(transition, key, record_ref, before.isr_record);
    }

    /// What a change means, apart from the replicas, as far as the known fields show that.
    pub(super) fn infer_transition(
        &mut self,
        record_ref: RecordRef,
        change: &PartitionChangeRecord<'_>,
        before: &KnownFields,
        after: &KnownFields,
    ) -> PartitionTransition {
        if let Some(isr) = change.isr.value() {
            let has_grown = before.isr_count.is_some_and(|count| isr.len() > count);
            if has_grown && after.leader == before.leader {
                self.flush_pending_shrinks();
            }
            self.end_isr_absences_of((change.topic_id, change.partition_id), isr, record_ref);
        }

        // Where the earlier value is unknown, the broker record of the same batch may show it.
        let is_first_isr = before.isr_count.is_none() && after.isr_count.is_some();
        let is_first_leader = before.leader.is_none() && after.leader.is_some();
        let mut cause = None;
        if is_first_isr || is_first_leader {
            cause = self.find_cause_in_batch(record_ref, change);
        }

        // Kafka also names the old leader, only to give it a new epoch.
        let may_be_repeat = is_first_leader && self.log().may_be_repeat(record_ref);
        let new_leader = after.leader.unwrap_or(UNKNOWN_LEADER);
        let old_leader = match (before.leader, cause) {
            (Some(leader), _) => leader,
            _ if after.leader.is_none() => new_leader,
            (None, Some((_, BrokerRecord::Unfences))) => NodeId(NO_LEADER),
            (None, Some((broker, _))) => NodeId(broker),
            (None, None) if may_be_repeat => new_leader,
            (None, None) => UNKNOWN_LEADER,
        };
        if old_leader != new_leader && !may_be_repeat && change.replicas.value().is_none() {
            self.note_deposition(old_leader);
        }
        let has_isr_shrunk = match cause {
            Some((_, kind)) if is_first_isr => kind != BrokerRecord::Unfences,
            _ => after.isr_count < before.isr_count,
        };

        let selected = self.selected_fields(change.topic_id, change.partition_id);
        let keeps_replicas = change.replicas.value().is_none()
            && change.adding_replicas.value().is_none()
            && change.removing_replicas.value().is_none();
        // Kafka also starts a recovery when the last leader merely returns.
        let starts_recovery = change.leader_recovery_state.value() == leader_recovery::RECOVERING;
        let is_isr_selected = selected.isr && keeps_replicas;
        PartitionTransition {
            old_leader: if selected.leader { old_leader } else { new_leader },
            new_leader,
            election: (selected.leader && starts_recovery).then_some(ElectionLoss::Unknown),
            has_isr_shrunk: is_isr_selected && has_isr_shrunk,
            has_unknown_isr_change: is_isr_selected
                && is_first_isr
                && cause.is_none()
                && old_leader == new_leader,
            has_changed_directory: selected.replicas
                && keeps_replicas
                && has_moved_directory(before, after),
            has_replaced_replica: false,
            replica_change: None,
        }
    }

    /// Returns what the record does to the replicas, as far as it shows that by itself.
    pub(super) fn track_unseen_reassignment(
        &mut self,
        record_ref: RecordRef,
        change: &PartitionChangeRecord<'_>,
    ) -> Option<ReplicaChange> {
        let lists = [change.adding_replicas.value(), change.removing_replicas.value()];
        if lists.iter().flatten().any(|ids| !ids.is_empty()) {
            self.begin_reassignment(change.topic_id, change.partition_id, record_ref);
            return Some(ReplicaChange::ReassignmentStarted);
        }
        if lists.iter().all(Option::is_none) && change.replicas.value().is_none() {
            return None;
        }
        self.end_reassignment(change.topic_id, change.partition_id, record_ref, false);
        Some(ReplicaChange::Unknown)
    }

    /// The broker record that led to a change. A controlled shutdown precedes its changes, and the
    /// others follow theirs.
    fn find_cause_in_batch(
        &mut self,
        record_ref: RecordRef,
        change: &PartitionChangeRecord<'_>,
    ) -> Option<(i32, BrokerRecord)> {
        let batch = self.empty_image.log().batch_of_record(record_ref)?;
        let UnseenPartitions { batch_index, broker_records, .. } = &mut self.unseen_partitions;
        if batch_index.replace(batch.index) != Some(batch.index) {
            broker_records.clear();
            for record in batch.records().map_while(Result::ok) {
                if record.api_key() == Some(PartitionChangeRecord::API_KEY) {
                    continue;
                }
                let decoded = self.empty_image.records().read(record.reference);
                if let Some((id, kind)) = decoded.as_ref().and_then(BrokerRecord::of) {
                    broker_records.push((record.reference, id, kind));
                }
            }
        }

        let index = broker_records.partition_point(|it| it.0.position() < record_ref.position());
        let (earlier, later) = broker_records.split_at(index);
        let shutdown = earlier.last().filter(|it| it.2 == BrokerRecord::BeginsShutdown);
        let next = later.first().filter(|it| it.2 != BrokerRecord::BeginsShutdown);
        let leader = change.leader.value();
        let is_in_isr =
            |id: i32| change.isr.value().is_some_and(|isr| isr.iter().any(|it| it == id));
        let mut candidates = shutdown.into_iter().chain(next).map(|&(_, id, kind)| (id, kind));
        candidates.find(|&(id, kind)| match kind {
            BrokerRecord::Unfences => leader == id,
            _ => leader == NO_LEADER || (leader != id && !is_in_isr(id)),
        })
    }
}

/// A replica's first assignment to a directory is no move, and neither is the failure of its disk.
fn has_moved_directory(before: &KnownFields, after: &KnownFields) -> bool {
    let mut pairs = before.directories.iter().flatten().zip(after.directories.iter().flatten());
    pairs.any(|(old, new)| old != new && !old.is_reserved() && !new.is_reserved())
}
