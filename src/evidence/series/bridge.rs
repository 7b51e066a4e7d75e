//! Infers the records that lead from one state to a later one, so that every reader of a log sees
//! what changed in a gap. What was changed and changed back in it leaves no trace, and nothing is
//! inferred about an object that is unknown after it.

use crate::base::ids::Position;
use crate::image::rewind::Key;
use crate::image::{Broker, BrokerList, ConfigResource, FieldSet, Image, Partition, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::log::writer::BatchWriter;
use crate::log::{BatchSource, BridgedGap, JoinedBatch, LogFile, MASKED_SECRETS_FLAG};
use crate::model::{Id, Kind, Object, ObjectData, diff_fields};
use crate::record::masks::{eq_ignoring_masks, eq_ignoring_padding};
use crate::record::{RecordBuilder, fields, record};
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::sync::Arc;

/// One batch for each record. `after` is the state of `snapshot`, which may have been rewound.
pub(super) fn infer_batches(
    before: &Image,
    after: &Image,
    snapshot: &LogFile,
    gap: BridgedGap,
) -> Vec<JoinedBatch> {
    let mut bridge = Bridge { before, after, snapshot, gap, batches: Vec::new() };

    // Even if nothing changed, the state is known again from here on.
    bridge.write(&record("NoOpRecord", 0));
    bridge.add_features();
    bridge.add_nodes();
    bridge.add_topics();
    bridge.add_configs();
    bridge.add_quotas();
    bridge.add_acls_and_credentials();
    bridge.batches
}

struct Bridge<'a> {
    before: &'a Image,
    after: &'a Image,
    snapshot: &'a LogFile,
    gap: BridgedGap,
    batches: Vec<JoinedBatch>,
}

impl Bridge<'_> {
    /// Whether an object is absent from the later state only because it is unknown there.
    fn is_unknown(&self, key: &Key) -> bool {
        self.after.unknowns().is_some_and(|unknowns| unknowns.objects().contains_key(key))
    }

    fn add_features(&mut self) {
        let Self { before, after, .. } = *self;
        self.copy_if_other_value(
            before.features().metadata_version(),
            after.features().metadata_version(),
        );
        for (name, ..) in before.features().non_metadata_features() {
            if after.features().record(name).is_none()
                && !self.is_unknown(&Key::Feature(name.clone()))
            {
                self.write(&record("FeatureLevelRecord", 0).set("Name", &**name));
            }
        }
        for (name, _, handle) in after.features().non_metadata_features() {
            self.copy_if_changed(before.features().record(name), handle);
        }

        self.copy_if_other_value(before.quorum().kraft_version(), after.quorum().kraft_version());
        self.copy_if_other_value(before.zk_migration(), after.zk_migration());
        self.copy_if_other_value(before.next_producer_id(), after.next_producer_id());
    }

    fn add_nodes(&mut self) {
        let Self { before, after, .. } = *self;
        if let Some(voters) = after.quorum().voters() {
            self.copy_if_changed(before.quorum().voters().map(|it| it.record), voters.record);
        }

        for id in before.cluster().controllers().keys() {
            if !after.cluster().controllers().contains_key(id)
                && !self.is_unknown(&Key::Controller(*id))
            {
                self.write(&record("UnregisterControllerRecord", 0).set("ControllerId", *id));
            }
        }
        for (id, controller) in after.cluster().controllers() {
            let old = before.cluster().controllers().get(id);
            self.copy_if_changed(old.map(|it| it.registration), controller.registration);
        }

        for (id, broker) in before.cluster().brokers() {
            if !after.cluster().brokers().contains_key(id) && !self.is_unknown(&Key::Broker(*id)) {
                let removal = record("UnregisterBrokerRecord", 0).set("BrokerId", *id);
                self.write(&removal.set("BrokerEpoch", broker.epoch));
            }
        }
        for (id, broker) in after.cluster().brokers() {
            let old = before.cluster().brokers().get(id);
            if self.has_broker_changed(old.map(Arc::as_ref), broker) {
                self.copy(broker.registration);
            }
        }
    }

    /// Of a broker that is only partly known, only a new registration is certain.
    fn has_broker_changed(&self, old: Option<&Broker>, new: &Broker) -> bool {
        let known = self.after.known_of_broker(new);
        if known.get(FieldSet::ALL).is_some() {
            return !old.is_some_and(|old| self.is_same_broker(old, new));
        }
        known.get(FieldSet::REGISTRATION).is_some() && old.is_none_or(|old| old.epoch != new.epoch)
    }

    /// A snapshot has a registration with its later changes in one record, so the bytes differ.
    fn is_same_broker(&self, old: &Broker, new: &Broker) -> bool {
        let views = self.before.broker_view(old).zip(self.after.broker_view(new));
        let Some((old_view, new_view)) = views else { return false };
        let old = Object::new(self.before.log(), Id::Broker(old.id), ObjectData::Broker(old));
        let new = Object::new(self.after.log(), Id::Broker(new.id), ObjectData::Broker(new));

        // Kafka: after an upgrade a running broker amends its registration, and keeps its epoch.
        let [old_reports, new_reports] =
            [old_view, new_view].map(|view| view.registration.static_configs.present().is_some());
        old_reports == new_reports && diff_fields(Kind::Broker, Some(&old), Some(&new)).is_empty()
    }

    fn add_topics(&mut self) {
        let Self { before, after, .. } = *self;
        for topic in before.topics().sorted_by_name() {
            if after.topics().by_id(topic.id()).is_none()
                && !self.is_unknown(&Key::Topic(topic.id()))
            {
                self.write(&record("RemoveTopicRecord", 0).set("TopicId", topic.id()));
            }
        }
        for topic in after.topics().sorted_by_name() {
            self.add_topic(before.topics().by_id(topic.id()).map(Arc::as_ref), topic);
        }
    }

    fn add_topic(&mut self, old: Option<&Topic>, new: &Topic) {
        if old.is_none() {
            self.copy(new.record());
        }
        for partition in new.partitions() {
            let old_partition = old.and_then(|topic| topic.partition(partition.id()));
            let known = self.after.known_of_partition(new.id(), partition).get(FieldSet::ALL);
            let has_changed = match old_partition {
                Some(old) => known.is_some_and(|known| !self.is_same_partition(old, known)),
                None => true,
            };
            if has_changed {
                self.copy(partition.creation_record());
            }
        }
        if let Some(mirror) = new.mirror_record() {
            self.copy_if_changed(old.and_then(Topic::mirror_record), mirror);
        }
    }

    fn is_same_partition(&self, old: &Partition, new: &Partition) -> bool {
        let old_view = self.before.partition_view(old);
        let new_view = self.after.partition_view(new);
        let lists =
            [BrokerList::Replicas, BrokerList::Isr, BrokerList::Elr, BrokerList::LastKnownElr];
        old.partition_epoch() == new.partition_epoch()
            && old.leader() == new.leader()
            && lists.into_iter().all(|it| old_view.list(it).iter().eq(new_view.list(it).iter()))
    }

    fn add_configs(&mut self) {
        let Self { before, after, .. } = *self;
        for (resource, configs) in before.configs().iter() {
            if self.is_deleted_topic(resource) {
                continue;
            }
            let remaining = after.configs().get(resource);
            for key in configs.keys() {
                if !remaining.is_some_and(|configs| configs.contains_key(key))
                    && !self.is_unknown(&Key::Config(resource.clone(), key.clone()))
                {
                    let removal = record("ConfigRecord", 0)
                        .set("ResourceType", resource.kind)
                        .set("ResourceName", &*resource.name)
                        .set("Name", &**key)
                        .set("Value", None::<&str>);
                    self.write(&removal);
                }
            }
        }

        for (resource, configs) in after.configs().iter() {
            let old =
                if self.is_deleted_topic(resource) { None } else { before.configs().get(resource) };
            for (key, handle) in configs.iter() {
                self.copy_if_changed(old.and_then(|configs| configs.get(key)).copied(), *handle);
            }
        }
    }

    /// A deleted topic takes its configs with it, even if a new one has its name.
    fn is_deleted_topic(&self, resource: &ConfigResource) -> bool {
        let topic = self.before.topics().by_name(&resource.name);
        resource.kind == ConfigResourceType::TOPIC.0
            && topic.is_some_and(|topic| self.after.topics().by_id(topic.id()).is_none())
    }

    fn add_quotas(&mut self) {
        let Self { before, after, .. } = *self;
        for (entity, quotas) in before.quotas().iter() {
            let remaining = after.quotas().get(entity);
            for key in quotas.keys() {
                if remaining.is_some_and(|quotas| quotas.contains_key(key))
                    || self.is_unknown(&Key::Quota(entity.clone(), key.clone()))
                {
                    continue;
                }
                let parts = entity
                    .parts()
                    .map(|(kind, name)| fields().set("EntityType", kind).set("EntityName", name));
                let removal = record("ClientQuotaRecord", 0).set("Entity", parts.collect_vec());
                self.write(&removal.set("Key", &**key).set("Remove", true));
            }
        }

        for (entity, quotas) in after.quotas().iter() {
            for (key, quota) in quotas.iter() {
                let old = before.quotas().get(entity).and_then(|quotas| quotas.get(key));
                if old.is_none_or(|old| old.value.to_bits() != quota.value.to_bits()) {
                    self.copy(quota.record);
                }
            }
        }
    }

    fn add_acls_and_credentials(&mut self) {
        let Self { before, after, .. } = *self;
        for id in before.acls().keys() {
            if !after.acls().contains_key(id) && !self.is_unknown(&Key::Acl(*id)) {
                self.write(&record("RemoveAccessControlEntryRecord", 0).set("Id", *id));
            }
        }
        for (id, handle) in after.acls() {
            self.copy_if_changed(before.acls().get(id).copied(), *handle);
        }

        for key in before.scram().keys().filter(|key| !after.scram().contains_key(*key)) {
            let (mechanism, user) = key;
            if self.is_unknown(&Key::Scram(*mechanism, user.clone())) {
                continue;
            }
            let removal = record("RemoveUserScramCredentialRecord", 0).set("Name", &**user);
            self.write(&removal.set("Mechanism", *mechanism));
        }
        for (key, handle) in after.scram() {
            self.copy_if_changed(before.scram().get(key).copied(), *handle);
        }

        for id in before.delegation_tokens().keys() {
            if !after.delegation_tokens().contains_key(id)
                && !self.is_unknown(&Key::Token(id.clone()))
            {
                self.write(&record("RemoveDelegationTokenRecord", 0).set("TokenId", &**id));
            }
        }
        for (id, handle) in after.delegation_tokens() {
            self.copy_if_changed(before.delegation_tokens().get(id).copied(), *handle);
        }
    }

    fn copy_if_other_value<T: PartialEq>(
        &mut self,
        old: Option<(T, RecordRef)>,
        new: Option<(T, RecordRef)>,
    ) {
        if let Some((value, handle)) = new
            && old.is_none_or(|(old_value, _)| old_value != value)
        {
            self.copy(handle);
        }
    }

    fn copy_if_changed(&mut self, old: Option<RecordRef>, new: RecordRef) {
        if !old.is_some_and(|old| self.is_same_record(old, new)) {
            self.copy(new);
        }
    }

    fn is_same_record(&self, old: RecordRef, new: RecordRef) -> bool {
        let old_value = self.before.log().record_value(old).unwrap_or_default();
        let new_value = self.after.log().record_value(new).unwrap_or_default();
        if eq_ignoring_padding(old_value, new_value) {
            return true;
        }

        // Masking changes the first byte. Between two masked records, any other difference is real.
        old_value.first() != new_value.first() && eq_ignoring_masks(old_value, new_value)
    }

    /// Adds a record of the snapshot.
    fn copy(&mut self, handle: RecordRef) {
        let log = self.after.log();
        let Some((batch, record)) = log.batch_of_record(handle).zip(log.record(handle)) else {
            return;
        };

        let mut writer = self.new_batch().record(record.key, record.value);
        if batch.header.is_control() {
            writer = writer.control();
        }
        if batch.header.has_masked_secrets() {
            writer = writer.add_attributes(MASKED_SECRETS_FLAG);
        }
        self.push(&writer, batch.origin(&record).position);
    }

    /// Adds a record that no file has.
    fn write(&mut self, record: &RecordBuilder) {
        if let Ok(value) = record.to_bytes() {
            self.push(&self.new_batch().record(None, Some(&value)), Position(0));
        }
    }

    fn new_batch(&self) -> BatchWriter {
        let epoch = self.snapshot.kind.epoch().unwrap_or_default();
        BatchWriter::new(self.gap.last_offset, epoch, self.gap.to)
    }

    fn push(&mut self, writer: &BatchWriter, position: Position) {
        let mut bytes = Vec::new();
        writer.write(&mut bytes);
        self.batches.push(JoinedBatch {
            file: Arc::clone(&self.snapshot.path),
            source: BatchSource { position, first_offset: self.gap.last_offset.plus(1) },
            last_offset: self.gap.last_offset,
            time: self.gap.to,
            bytes: bytes.into(),
        });
    }
}
