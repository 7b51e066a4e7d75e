//! Takes the records before a snapshot back from it, newest first.
//!
//! Going backwards, the first record that sets a field is its last one in the log, so it must agree
//! with the snapshot. If it does not, these are not the records that led to the snapshot.

use super::Base;
use super::unknowns::{BrokerUpdate, FieldSet, Key, SkippedRecord, UnknownObject, Unknowns};
use crate::base::ids::{Offset, Uuid};
use crate::image::replay::context::ReplayResult;
use crate::image::replay::repeats::Repeats;
use crate::image::state_machine::broker_lists::list_set_by_change;
use crate::image::{
    DecodedRecord, Directories, Image, KRAFT_VERSION, Partition, PartitionView, RecordResolver,
    ReplayPass,
};
use crate::kafka::codes::{ConfigResourceType, NO_LEADER, ZkMigrationState, leader_recovery};
use crate::kafka::configs::survives_kafka_replay;
use crate::kafka::levels;
use crate::log::{Batch, BatchItem, Log, PartitionChange, Record, Rewind};
use crate::record::masks::is_mask;
use crate::record::{
    self, ControlRecord, MetadataRecord, PartitionChangeRecord, PartitionRecord, Text, TopicRecord,
    UserScramCredentialRecord,
};
use crate::source::RecordRef;
use foldhash::{HashMap, HashSet};
use std::sync::{Arc, OnceLock};

/// Why a record cannot be undone.
#[derive(Clone, Copy, Debug)]
enum Obstacle {
    /// Its effect is unknown, so nothing before it can be reconstructed.
    Opaque,
    /// The later records and the snapshot do not follow from it.
    Contradiction,
}

type Undone = Result<(), Obstacle>;

fn require(is_consistent: bool) -> Undone {
    if is_consistent { Ok(()) } else { Err(Obstacle::Contradiction) }
}

/// `None` if the snapshot is damaged, no record can be undone, or one contradicts the snapshot.
pub(super) fn undo_records_before_snapshot(log: &Log) -> Option<Rewind> {
    let kind = log.snapshot()?.kind;
    let snapshot_end = kind.snapshot_end()?;
    let last = log.trusted_batch_at(snapshot_end.plus(-1))?;
    if snapshot_end != log.first_applied_offset() || Some(last.header.epoch) != kind.epoch() {
        return None;
    }

    let log = &Arc::new(log.with_cutoff(Some(snapshot_end.plus(-1))));
    let mut undo = Undo::from_snapshot(log)?;
    log.decode_partition_changes_before(snapshot_end);
    match undo.undo_batches(log.segment_batch_indexes().start, &last) {
        Ok(()) => {}
        Err(Obstacle::Contradiction) => return None,
        // A batch or a transaction is half undone. Start over, and stop short of it.
        Err(Obstacle::Opaque) => {
            let first = undo.first_batch?.index;
            undo = Undo::from_snapshot(log)?;
            undo.undo_batches(first, &last).ok()?;
        }
    }
    undo.finish(snapshot_end)
}

/// How the transaction ends whose records are being undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TransactionOutcome {
    Committed,
    Aborted,
}

struct Undo<'a> {
    log: &'a Log,
    image: Image,
    snapshot_result: ReplayResult,
    unknowns: Unknowns,
    transaction: Option<TransactionOutcome>,
    /// The oldest batch so far before which the cluster had a state.
    first_batch: Option<Batch<'a>>,
    /// The oldest record so far that sets a leader or fences a broker, if it may change nothing.
    repeated_leaders: HashMap<(Uuid, i32), RecordRef>,
    repeated_fencings: HashMap<i32, RecordRef>,
    /// The records about partitions of deleted topics, each with the fields that it sets.
    skipped_records: Vec<(Uuid, RecordRef, FieldSet)>,
    /// Going backwards, the last repeat of a credential is its oldest record.
    repeated_credentials: Repeats,
}

impl<'a> Undo<'a> {
    fn from_snapshot(log: &'a Arc<Log>) -> Option<Self> {
        let pass = ReplayPass::after_snapshot(log);
        let snapshot_result = pass.result().clone();
        let state = pass.finish();
        if state.damage().next().is_some() || state.unbroken().is_none() {
            return None;
        }

        let image = state.into_image();
        let mut brokers = image.cluster.brokers().values();
        let are_static_configs_reported =
            brokers.any(|it| image.records().static_configs(it).is_some());
        Some(Self {
            log,
            image,
            snapshot_result,
            unknowns: Unknowns { are_static_configs_reported, ..Unknowns::default() },
            transaction: None,
            first_batch: None,
            repeated_leaders: HashMap::default(),
            repeated_fencings: HashMap::default(),
            skipped_records: Vec::new(),
            repeated_credentials: Repeats::default(),
        })
    }

    fn finish(mut self, snapshot_end: Offset) -> Option<Rewind> {
        let first = self.first_batch?;
        let first = first.folded().next().unwrap_or(first);
        self.remove_possible_leftovers();

        for object in self.unknowns.objects.values_mut() {
            if let Some(oldest) = self.repeated_credentials.end_run(self.log, object.next_record) {
                object.next_record = oldest;
            }
        }

        let mut possible_repeats: HashSet<_> = self.repeated_leaders.into_values().collect();
        possible_repeats.extend(self.repeated_fencings.into_values());
        for object in self.unknowns.objects.values() {
            // Kafka: a broker's epoch is the offset at which that process first registered.
            let is_new_process = matches!(self.image.records().read(object.next_record), Some(MetadataRecord::RegisterBroker(r)) if r.broker_epoch >= first.header.base_offset.0);
            if !object.exists && !is_new_process {
                possible_repeats.insert(object.next_record);
            }
        }

        // A topic whose creation was found has its name, and its records can be applied.
        let mut skipped = Vec::new();
        for (topic, handle, fields) in self.skipped_records {
            if self.unknowns.is_nameless(topic) {
                skipped.push(SkippedRecord {
                    topic,
                    offset: self.log.origin(handle)?.offset,
                    fields,
                });
            }
        }
        self.unknowns.skipped_records = Arc::new(skipped);

        // The log keeps its base, so the base must not keep the log.
        self.image.log = Log::placeholder();
        self.image.set_unknowns(Box::new(self.unknowns));
        let base =
            Base { image: self.image, result: self.snapshot_result, first_known: OnceLock::new() };
        Some(Rewind {
            first_offset: first.header.base_offset,
            first_epoch: first.header.epoch,
            first_time: first.header.max_timestamp,
            snapshot_end,
            possible_repeats,
            base: Box::new(base),
        })
    }

    /// Kafka can leave the configs of a deleted topic in a snapshot. If one of these records
    /// deletes a topic, they may be those of that one: unknown before it, and gone after it.
    fn remove_possible_leftovers(&mut self) {
        if !self.unknowns.has_nameless_topic() {
            return;
        }
        let resources = self.image.configs.iter().map(|(resource, _)| resource);
        let leftovers = resources.filter(|resource| self.image.lacks_topic_of(resource));
        for name in Vec::from_iter(leftovers.map(|resource| Arc::clone(&resource.name))) {
            self.image.configs.remove_topic(&name);
        }
    }

    /// Goes back from `last` to the batch with the index `first`, or to a gap or damage.
    fn undo_batches(&mut self, first: usize, last: &Batch<'_>) -> Undone {
        let mut end = self.log.first_applied_offset();
        let mut items = Vec::new();
        for batch in self.log.folded_batches_in(first..last.index + 1).rev() {
            if !batch.is_trusted() || !batch.may_be_applied() || batch.header.next_offset() != end {
                break;
            }
            end = batch.first_covered_offset();

            items.clear();
            for item in batch.items() {
                items.push(item.map_err(|_| Obstacle::Opaque)?);
            }
            self.undo_batch(&batch, &items)?;
            if self.transaction.is_none() {
                self.first_batch = Some(batch);
            }
        }

        if self.transaction.is_some() { Err(Obstacle::Opaque) } else { Ok(()) }
    }

    fn undo_batch(&mut self, batch: &Batch<'a>, items: &[BatchItem<'a>]) -> Undone {
        // Kafka 3.3 writes the configs of a new topic before its TopicRecord. So creations are
        // undone last, unless the batch also deletes a topic, whose name may be the same.
        let mut creations = Vec::new();
        for item in items.iter().rev() {
            let record = match item {
                BatchItem::Changes(run) => {
                    self.undo_partition_changes(run.changes())?;
                    continue;
                }
                BatchItem::Record(record) if batch.header.is_control() => {
                    self.undo_control_record(record)?;
                    continue;
                }
                BatchItem::Record(record) => record,
            };

            let sets_credential = record.api_key() == Some(UserScramCredentialRecord::API_KEY)
                && self.transaction != Some(TransactionOutcome::Aborted);
            if sets_credential && self.repeated_credentials.extend_run(self.log, record) {
                continue;
            }

            let decoded = DecodedRecord::decode(self.log, record);
            let parsed = &decoded.parsed().ok_or(Obstacle::Opaque)?.record;
            if !self.enter_or_leave_transaction(parsed)? {
                continue;
            }

            if let MetadataRecord::RemoveTopic(_) = parsed {
                self.undo_topic_creations(&mut creations)?;
            }
            match parsed {
                MetadataRecord::Topic(topic) => creations.push(*topic),
                _ => self.undo_record(record.reference, parsed, items.len() == 1)?,
            }
            if sets_credential {
                self.repeated_credentials.begin_run(record);
            }
        }
        self.undo_topic_creations(&mut creations)
    }

    /// Returns whether the record took effect.
    fn enter_or_leave_transaction(
        &mut self,
        record: &MetadataRecord<'_>,
    ) -> Result<bool, Obstacle> {
        let next = match record {
            MetadataRecord::EndTransaction(_) => Some(TransactionOutcome::Committed),
            MetadataRecord::AbortTransaction(_) => Some(TransactionOutcome::Aborted),
            MetadataRecord::BeginTransaction(_) => None,
            _ => return Ok(self.transaction != Some(TransactionOutcome::Aborted)),
        };
        require(next.is_some() != self.transaction.is_some())?;
        self.transaction = next;
        Ok(false)
    }

    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    fn undo_record(
        &mut self,
        handle: RecordRef,
        record: &MetadataRecord<'_>,
        is_alone_in_batch: bool,
    ) -> Undone {
        use MetadataRecord as R;
        match record {
            R::PartitionChange(change) => self.undo_partition_change(handle, change),
            R::Partition(partition) => self.undo_partition_creation(handle, partition),
            R::ClearElr(clear) => self.undo_clear_elr(handle, &clear.topic_name.to_str()),
            R::FenceBroker(_) | R::UnfenceBroker(_) | R::BrokerRegistrationChange(_) => {
                let update = BrokerUpdate::of(record).ok_or(Obstacle::Opaque)?;
                self.undo_broker_update(handle, &update, is_alone_in_batch)
            }
            // Kafka never uses the ID of an ACL twice.
            R::AccessControlEntry(acl) => {
                self.take_back(&Key::Acl(acl.id), record)?;
                self.unknowns.objects.remove(&Key::Acl(acl.id));
                Ok(())
            }
            // The controller writes these only for what exists.
            R::RemoveTopic(_)
            | R::RemoveAccessControlEntry(_)
            | R::RemoveUserScramCredential(_)
            | R::RemoveDelegationToken(_)
            | R::UnregisterBroker(_)
            | R::UnregisterController(_) => {
                self.make_unknown(record, UnknownObject { exists: true, next_record: handle })
            }
            R::RegisterBroker(_)
            | R::RegisterController(_)
            | R::Config(_)
            | R::ClientQuota(_)
            | R::FeatureLevel(_)
            | R::ProducerIds(_)
            | R::UserScramCredential(_)
            | R::DelegationToken(_) => {
                self.make_unknown(record, UnknownObject { exists: false, next_record: handle })
            }
            // Every cluster that was born on KRaft records that it is not migrating.
            R::ZkMigrationState(r) if r.zk_migration_state == ZkMigrationState::NONE.0 => {
                self.image.zk_migration = None;
                Ok(())
            }
            // A migration copies objects that existed long before, and mirrors are only a draft.
            R::ZkMigrationState(_) | R::MirrorTopicStateChange(_) => Err(Obstacle::Opaque),
            // These have no effect, or `undo_batch` handles them.
            R::AccessControl(_)
            | R::NoOp(_)
            | R::Topic(_)
            | R::BeginTransaction(_)
            | R::EndTransaction(_)
            | R::AbortTransaction(_) => Ok(()),
        }
    }

    fn undo_control_record(&mut self, record: &Record<'_>) -> Undone {
        let key = record.key.unwrap_or_default();
        let control = record::read_control(key, record.value.unwrap_or_default());
        let quorum = &mut self.image.quorum;
        let (key, is_consistent) = match control.map_err(|_| Obstacle::Opaque)? {
            ControlRecord::LeaderChange(_) => return Ok(()),
            ControlRecord::KRaftVersion(version) => {
                let level = quorum.take_kraft_version().unwrap_or(0);
                (Key::Feature(KRAFT_VERSION.into()), level == version.kraft_version)
            }
            ControlRecord::Voters(set) => {
                let voters = set.voters.iter().map(|it| (it.voter_id, it.voter_directory_id));
                let later = quorum.take_voters();
                let later = later.iter().flat_map(|set| &set.voters);
                let later: HashSet<_> = later.map(|it| (it.id.0, it.directory_id)).collect();
                (Key::Voters, later == voters.collect())
            }
            _ => return Err(Obstacle::Opaque),
        };

        let object = UnknownObject { exists: false, next_record: record.reference };
        let was_unknown = self.unknowns.objects.insert(key, object).is_some();
        require(was_unknown || is_consistent)
    }

    fn make_unknown(&mut self, record: &MetadataRecord<'_>, object: UnknownObject) -> Undone {
        if let MetadataRecord::RegisterBroker(broker) = record {
            self.unknowns.are_static_configs_reported |= broker.static_configs.present().is_some();
        }

        let Some(key) = Key::of(record) else { return Ok(()) };
        self.take_back(&key, record)?;
        if let Some(later) = self.unknowns.objects.insert(key, object) {
            self.repeated_credentials.end_run(self.log, later.next_record);
        }
        Ok(())
    }

    /// Removes an object from the image, provided that it is as `record` left it.
    fn take_back(&mut self, key: &Key, record: &MetadataRecord<'_>) -> Undone {
        if self.unknowns.objects.contains_key(key) {
            return Ok(());
        }

        let image = &mut self.image;
        let handle = match key {
            Key::Topic(id) => return require(image.topics.by_id(*id).is_none()),
            Key::Broker(id) => return self.take_back_broker(*id, record),
            Key::Config(resource, name) => {
                let handle = image.configs.replace(resource, name, None);
                let may_be_deleted =
                    self.unknowns.has_nameless_topic() && image.lacks_topic_of(resource);
                let may_be_dropped =
                    !survives_kafka_replay(ConfigResourceType(resource.kind), name);
                if handle.is_none() && (may_be_deleted || may_be_dropped) {
                    return Ok(());
                }
                handle
            }
            Key::Feature(name) => image.features.take(name),
            Key::Controller(id) => image.cluster.take_controller(*id),
            Key::Quota(entity, name) => {
                image.quotas.replace(entity, name, None).map(|it| it.record)
            }
            Key::ProducerIds => image.next_producer_id.take().map(|(_, handle)| handle),
            Key::Acl(id) => image.acls.remove(id),
            Key::Scram(mechanism, user) => image.scram.remove(&(*mechanism, user.clone())),
            Key::Token(id) => image.delegation_tokens.remove(id),
            Key::Voters => None,
        };

        match handle.and_then(|handle| image.records().read(handle)) {
            Some(in_snapshot) => require(have_same_value(record, &in_snapshot)),
            None => require(removes_object(record)),
        }
    }

    fn take_back_broker(&mut self, id: i32, record: &MetadataRecord<'_>) -> Undone {
        let unknown = self.unknowns.brokers.remove(&id).unwrap_or_default();
        let broker = self.image.cluster.take_broker(id);
        self.repeated_fencings.remove(&id);
        let MetadataRecord::RegisterBroker(registration) = record else {
            return require(broker.is_none());
        };

        let broker = broker.ok_or(Obstacle::Contradiction)?;
        let is_same_process = broker.incarnation == registration.incarnation_id;
        require(broker.epoch == registration.broker_epoch)?;
        require(unknown.has_any(FieldSet::REGISTRATION) || is_same_process)?;
        require(unknown.has_any(FieldSet::FENCED) || broker.fenced == registration.fenced)
    }

    fn undo_broker_update(
        &mut self,
        handle: RecordRef,
        update: &BrokerUpdate,
        is_alone_in_batch: bool,
    ) -> Undone {
        let BrokerUpdate { id, epoch, fields, fenced } = *update;
        if self.unknowns.objects.remove(&Key::Broker(id)).is_some() {
            self.image.cluster.add_blank_broker(id, epoch, handle);
            self.unknowns.set_broker(id, FieldSet::ALL);
        }

        let broker = self.image.cluster.brokers().get(&id).ok_or(Obstacle::Contradiction)?;
        let unknown = self.unknowns.of_broker(id);
        let to_check = fields.without(unknown);
        require(broker.epoch == epoch)?;
        require(!to_check.has_any(FieldSet::FENCED) || broker.fenced == fenced)?;
        require(!to_check.has_any(FieldSet::SHUTDOWN) || broker.in_controlled_shutdown)?;
        self.unknowns.set_broker(id, unknown | fields);

        // Kafka may fence a broker again. The first time comes with changes to its partitions.
        if fenced && is_alone_in_batch {
            self.repeated_fencings.insert(id, handle);
        } else if fields.has_any(FieldSet::PHASE) {
            self.repeated_fencings.remove(&id);
        }
        Ok(())
    }

    fn undo_topic_creations(&mut self, creations: &mut Vec<TopicRecord<'_>>) -> Undone {
        for record in creations.drain(..) {
            let name: Arc<str> = record.name.to_str().into();
            if self.unknowns.objects.remove(&Key::Topic(record.topic_id)).is_none() {
                let topic = self.image.topics.take(record.topic_id);
                require(topic.is_some_and(|it| *it.name() == name && it.partitions().is_empty()))?;
            }

            require(self.image.topics.by_name(&name).is_none())?;
            self.image.configs.remove_topic(&name);
            self.unknowns.forget_topic_configs(&name);
        }
        Ok(())
    }

    fn undo_partition_creation(
        &mut self,
        handle: RecordRef,
        record: &PartitionRecord<'_>,
    ) -> Undone {
        let PartitionRecord { topic_id: topic, partition_id: number, .. } = *record;
        let Some(later) = self.image.topics.take_partition(topic, number) else {
            return self.skip_partition_record(handle, topic, FieldSet::ALL);
        };
        let created = Partition::from_record(handle, record).map_err(|_| Obstacle::Opaque)?;

        let unknown = self.unknowns.of_partition(topic, number);
        self.unknowns.set_partition(topic, number, FieldSet::NONE);
        self.repeated_leaders.remove(&(topic, number));

        let [created, later] = [&created, &later].map(|it| self.image.partition_view(it));
        require(differing_fields(&created, &later).without(unknown).is_empty())
    }

    fn undo_partition_changes(
        &mut self,
        changes: impl DoubleEndedIterator<Item = PartitionChange<'a>>,
    ) -> Undone {
        if self.transaction == Some(TransactionOutcome::Aborted) {
            return Ok(());
        }
        changes.rev().try_for_each(|change| {
            self.undo_partition_change(change.handle, &change.record().ok_or(Obstacle::Opaque)?)
        })
    }

    fn undo_partition_change(
        &mut self,
        handle: RecordRef,
        change: &PartitionChangeRecord<'_>,
    ) -> Undone {
        let PartitionChangeRecord { topic_id: topic, partition_id: number, .. } = *change;
        let fields = FieldSet::set_by_partition_change(change);
        let level = self.image.features.metadata_version().map(|(level, _)| level);
        let Some(partition) = self.image.topics.partition_for_epochs(topic, number) else {
            return self.skip_partition_record(handle, topic, fields);
        };

        let unknown = self.unknowns.of_partition(topic, number);
        let to_check = fields.without(unknown);
        if !to_check.is_empty() {
            let view = RecordResolver::from_log(self.log).partition_view(partition);
            require(!fields_unlike_change(&view, change).has_any(to_check))?;
            self.unknowns.set_partition(topic, number, unknown | fields);
        }
        partition.count_epochs_back(fields.has_any(FieldSet::LEADER));

        if fields.has_any(FieldSet::LEADER) {
            if change.leader.value() != NO_LEADER && may_repeat_leader(fields, level) {
                self.repeated_leaders.insert((topic, number), handle);
            } else {
                self.repeated_leaders.remove(&(topic, number));
            }
        }
        Ok(())
    }

    /// The image may lack a partition only if its topic is deleted later.
    fn skip_partition_record(
        &mut self,
        handle: RecordRef,
        topic: Uuid,
        fields: FieldSet,
    ) -> Undone {
        require(self.unknowns.is_nameless(topic))?;
        self.skipped_records.push((topic, handle, fields));
        Ok(())
    }

    fn undo_clear_elr(&mut self, handle: RecordRef, topic_name: &str) -> Undone {
        let lists = FieldSet::ELR | FieldSet::LAST_KNOWN_ELR;
        let offset = self.log.origin(handle).ok_or(Obstacle::Opaque)?.offset;
        for (topic, number) in self.image.partitions_to_clear(topic_name) {
            let partition = self.image.topics.by_id(topic).and_then(|it| it.partition(number));
            let Some(partition) = partition else { continue };
            let unknown = self.unknowns.of_partition(topic, number);
            require(unknown.has_any(lists) || !partition.has_elr_or_last_known())?;

            if !unknown.has_any(FieldSet::PARTITION_EPOCH) {
                let epochs = Arc::make_mut(&mut self.unknowns.epochs_after_clear);
                epochs.insert((topic, number), (offset, partition.partition_epoch().0));
                let unknown = unknown | lists | FieldSet::PARTITION_EPOCH;
                self.unknowns.set_partition(topic, number, unknown);
            }
        }
        Ok(())
    }
}

/// Whether a change of these fields may name the old leader, only to give it a new epoch.
// Kafka: PartitionChangeBuilder.triggerLeaderEpochBumpForReplicaReassignmentIfNeeded and
// triggerLeaderEpochBumpForIsrShrinkIfNeeded.
fn may_repeat_leader(fields: FieldSet, metadata_version: Option<i16>) -> bool {
    let bumps_on_shrink = metadata_version.is_none_or(|it| it < levels::SHRINK_KEEPS_LEADER_EPOCH);
    !fields.has_any(FieldSet::RECOVERY)
        && (fields.has_any(FieldSet::REPLICAS)
            || (bumps_on_shrink && fields.has_any(FieldSet::ISR)))
}

/// Whether the object of a record's [`Key`] is gone after it.
pub(super) fn removes_object(record: &MetadataRecord<'_>) -> bool {
    use MetadataRecord as R;
    match record {
        R::Config(r) => r.value.is_none(),
        R::ClientQuota(r) => r.remove,
        R::FeatureLevel(r) => r.feature_level == 0,
        R::RemoveTopic(_)
        | R::RemoveAccessControlEntry(_)
        | R::RemoveUserScramCredential(_)
        | R::RemoveDelegationToken(_)
        | R::UnregisterBroker(_)
        | R::UnregisterController(_) => true,
        _ => false,
    }
}

/// Compares two records with the same key. A snapshot may have their lists in another order.
fn have_same_value<'a>(in_log: &MetadataRecord<'a>, in_snapshot: &MetadataRecord<'a>) -> bool {
    use MetadataRecord as R;
    match (in_log, in_snapshot) {
        (R::Config(a), R::Config(b)) => {
            // In a series of bundles, only some may have padded their masks.
            let is_masked = |value: Option<Text<'_>>| value.is_some_and(|it| is_mask(it.bytes()));
            a.value == b.value || (is_masked(a.value) && is_masked(b.value))
        }
        (R::ClientQuota(a), R::ClientQuota(b)) => {
            !a.remove && a.value.to_bits() == b.value.to_bits()
        }
        (R::ProducerIds(a), R::ProducerIds(b)) => a.next_producer_id == b.next_producer_id,
        (R::RegisterController(a), R::RegisterController(b)) => {
            a.incarnation_id == b.incarnation_id
        }
        (R::DelegationToken(a), R::DelegationToken(b)) => {
            a.expiration_timestamp == b.expiration_timestamp
        }
        (a, b) => a == b,
    }
}

fn differing_fields<'a>(one: &PartitionView<'a>, other: &PartitionView<'a>) -> FieldSet {
    let mut fields = FieldSet::NONE;
    for (list, field) in FieldSet::LISTS {
        if one.list(list) != other.list(list) {
            fields |= field;
        }
    }
    if one.partition.leader() != other.partition.leader() {
        fields |= FieldSet::LEADER;
    }
    if one.partition.leader_epoch() != other.partition.leader_epoch() {
        fields |= FieldSet::LEADER_EPOCH;
    }
    if one.partition.partition_epoch() != other.partition.partition_epoch() {
        fields |= FieldSet::PARTITION_EPOCH;
    }
    fields
}

/// The fields in which a partition differs from a change. Only those that it sets are meaningful.
fn fields_unlike_change<'a>(
    view: &PartitionView<'a>,
    change: &PartitionChangeRecord<'a>,
) -> FieldSet {
    let mut fields = FieldSet::NONE;
    for (list, field) in FieldSet::LISTS {
        if list_set_by_change(change, list) != Some(view.list(list)) {
            fields |= field;
        }
    }

    let partition = view.partition;
    if change.leader.value() != partition.leader().0 {
        fields |= FieldSet::LEADER;
    }
    if change.leader_epoch.present() != Some(partition.leader_epoch().0) {
        fields |= FieldSet::LEADER_EPOCH;
    }
    let is_recovering = change.leader_recovery_state.value() == leader_recovery::RECOVERING;
    if is_recovering != partition.is_recovering() {
        fields |= FieldSet::RECOVERY;
    }
    if let Directories::Listed(listed) = view.directories
        && change.directories.value() != Some(listed)
    {
        fields |= FieldSet::DIRECTORIES;
    }
    fields
}
