//! Applies the records that are about something unknown, which they then make known.

use super::undo::removes_object;
use super::unknowns::{BrokerUpdate, FieldSet, Key, UnknownObject, Unknowns};
use crate::base::ids::Uuid;
use crate::image::{
    Broker, Change, Conflict, EventFilter, Image, KRAFT_VERSION, METADATA_VERSION, Observer,
    Partition, RecordResolver, Topic,
};
use crate::record::{MetadataRecord, PartitionChangeRecord};
use crate::source::RecordRef;
use std::sync::Arc;

/// The effect of a record on an object that was not fully known before it.
#[derive(Clone, Copy, Debug)]
pub enum PartialChange<'a> {
    /// The record sets a whole object. The change has no `before`, but the object may have existed,
    /// and even with the same value.
    Set(&'a Change),
    /// The record changes a partition.
    Partition {
        /// The topic's id.
        topic: Uuid,
        /// `None` for a partition that the replay begins with.
        before: Option<PartlyKnown<'a, Partition>>,
        /// The fields that the record sets are known.
        after: PartlyKnown<'a, Partition>,
    },
    /// The record leaves a broker like this, or the replay begins with it.
    Broker(PartlyKnown<'a, Broker>),
    /// The record is all that is known: it removes an unknown object, or is about a partition of a
    /// topic whose name is unknown.
    Unseen,
}

/// A partition or a broker with placeholders in some fields.
#[derive(Debug)]
pub struct PartlyKnown<'a, T> {
    object: &'a T,
    unknown: FieldSet,
}

impl<T> Clone for PartlyKnown<'_, T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for PartlyKnown<'_, T> {}

impl<'a, T> PartlyKnown<'a, T> {
    /// An object of which everything is known.
    pub(crate) fn whole(object: &'a T) -> Self {
        Self { object, unknown: FieldSet::NONE }
    }

    /// The object, for reading these fields. `None` if any of them is unknown.
    pub(crate) fn get(self, fields: FieldSet) -> Option<&'a T> {
        if self.unknown.has_any(fields) { None } else { Some(self.object) }
    }
}

impl PartlyKnown<'_, Partition> {
    pub(crate) fn id(self) -> i32 {
        self.object.id()
    }

    /// Whether it has no leader. That can be known even if the leader is not.
    pub(crate) fn is_offline(self, records: RecordResolver<'_>) -> Option<bool> {
        if let Some(partition) = self.get(FieldSet::LEADER) {
            return Some(partition.is_offline());
        }

        // Only a partition with a leader gets a new ISR, and no record has set the leader since.
        let partition = self.get(FieldSet::ISR)?;
        let is_isr_new = !records.is_in_snapshot(partition.isr_record());
        if is_isr_new && partition.isr_count() > 0 { Some(false) } else { None }
    }

    /// The brokers that are known to be in its ISR, its ELR or its last known ELR.
    pub(crate) fn complete_replicas(self, records: RecordResolver<'_>) -> Vec<i32> {
        let known =
            (FieldSet::ISR | FieldSet::ELR | FieldSet::LAST_KNOWN_ELR).without(self.unknown);
        let view = records.partition_view(self.object);
        let lists = FieldSet::LISTS.into_iter().filter(|(_, field)| known.has_any(*field));
        lists.flat_map(|(list, _)| view.list(list)).collect()
    }
}

impl PartlyKnown<'_, Broker> {
    pub(crate) fn id(self) -> i32 {
        self.object.id
    }
}

/// Whether a record was applied. If not, it is about nothing unknown.
type Redone = Result<bool, Conflict>;

impl Image {
    /// One of its partitions, with what is known about it.
    pub(crate) fn known_of_partition<'a>(
        &self,
        topic: Uuid,
        partition: &'a Partition,
    ) -> PartlyKnown<'a, Partition> {
        let unknown = self.unknowns().map(|it| it.of_partition(topic, partition.id()));
        PartlyKnown { object: partition, unknown: unknown.unwrap_or_default() }
    }

    /// One of its brokers, with what is known about it.
    pub(crate) fn known_of_broker<'a>(&self, broker: &'a Broker) -> PartlyKnown<'a, Broker> {
        let unknown = self.unknowns().map(|it| it.of_broker(broker.id));
        PartlyKnown { object: broker, unknown: unknown.unwrap_or_default() }
    }

    pub(crate) fn is_known_to_be_fenced(&self, broker: &Broker) -> bool {
        self.known_of_broker(broker).get(FieldSet::FENCED).is_some_and(|broker| broker.fenced)
    }

    pub(crate) fn is_known_to_be_offline(&self, topic: Uuid, partition: &Partition) -> bool {
        self.known_of_partition(topic, partition)
            .get(FieldSet::LEADER)
            .is_some_and(Partition::is_offline)
    }

    pub(super) fn set_unknowns(&mut self, unknowns: Box<Unknowns>) {
        self.unknowns = if unknowns.is_empty() { None } else { Some(unknowns) };
    }

    /// Applies a record if it is about something unknown, and returns whether it is.
    pub(in crate::image) fn redo(
        &mut self,
        handle: RecordRef,
        record: &MetadataRecord<'_>,
        observer: &mut dyn Observer,
    ) -> Redone {
        let Some(mut unknowns) = self.unknowns.take() else { return Ok(false) };
        let result = Redo { image: self, unknowns: &mut unknowns, observer, handle }.apply(record);
        self.set_unknowns(unknowns);
        result
    }

    /// Returns whether a control record has replaced an unknown value.
    pub(in crate::image) fn note_control_change(&mut self, change: &Change) -> bool {
        let key = match change {
            Change::Voters { .. } => Key::Voters,
            Change::KraftVersion { .. } => Key::Feature(KRAFT_VERSION.into()),
            _ => return false,
        };

        let Some(mut unknowns) = self.unknowns.take() else { return false };
        let was_unknown = unknowns.objects.remove(&key).is_some();
        self.set_unknowns(unknowns);
        was_unknown
    }

    /// Reports each object to an observer, as the records of a snapshot would.
    pub(crate) fn announce(&self, observer: &mut dyn Observer) {
        let nothing = Unknowns::default();
        let unknowns = self.unknowns().unwrap_or(&nothing);
        self.announce_settings(&mut |handle, change| observer.on_change(handle, &change));

        for (&id, broker) in self.cluster.brokers() {
            let unknown = unknowns.of_broker(id);
            if unknown.is_empty() {
                let change = Change::Broker { id, before: None, after: Some(broker.clone()) };
                observer.on_change(broker.registration, &change);
            } else if !unknown.has_any(FieldSet::REGISTRATION) {
                let change = PartialChange::Broker(PartlyKnown { object: broker, unknown });
                observer.on_partial_change(broker.registration, change);
            }
        }

        for topic in self.topics.iter() {
            let change = Change::Topic { before: None, after: topic.clone() };
            observer.on_change(topic.record(), &change);
            if observer.event_filter() != EventFilter::NoPartitions {
                announce_partitions(topic, unknowns, observer);
            }
        }
    }

    /// Reports all but the brokers and the topics.
    fn announce_settings(&self, report: &mut dyn FnMut(RecordRef, Change)) {
        if let Some(after) = self.quorum.kraft_version() {
            report(after.1, Change::KraftVersion { before: None, after });
        }
        if let Some(voters) = self.quorum.voters() {
            report(voters.record, Change::Voters { before: None, after: voters.clone() });
        }
        if let Some(level) = self.features.metadata_version() {
            let name = METADATA_VERSION.into();
            report(level.1, Change::Feature { name, before: None, after: Some(level) });
        }
        for (name, level, handle) in self.features.non_metadata_features() {
            let after = Some((level, handle));
            report(handle, Change::Feature { name: name.clone(), before: None, after });
        }
        if let Some(after) = self.zk_migration {
            report(after.1, Change::ZkMigration { before: None, after });
        }
        if let Some(after) = self.next_producer_id {
            report(after.1, Change::ProducerIds { before: None, after });
        }
        for (&id, controller) in self.cluster.controllers() {
            let after = Some(controller.clone());
            report(controller.registration, Change::Controller { id, before: None, after });
        }

        for (resource, configs) in self.configs.iter() {
            for (key, &handle) in configs.iter() {
                let resource = resource.clone();
                let key = key.clone();
                report(handle, Change::Config { resource, key, before: None, after: Some(handle) });
            }
        }
        for (entity, quotas) in self.quotas.iter() {
            for (key, &quota) in quotas.iter() {
                let entity = entity.clone();
                let key = key.clone();
                let after = Some(quota);
                report(quota.record, Change::Quota { entity, key, before: None, after });
            }
        }
        let credentials = self.scram.values().chain(self.delegation_tokens.values());
        for &handle in self.acls.values().chain(credentials) {
            report(handle, Change::AclScramOrToken { before: None, after: Some(handle) });
        }
    }
}

fn announce_partitions(topic: &Topic, unknowns: &Unknowns, observer: &mut dyn Observer) {
    let id = topic.id();
    let wants_changes = observer.event_filter() == EventFilter::All || observer.watches_topic(id);
    for partition in topic.partitions() {
        let handle = partition.creation_record();
        let unknown = unknowns.of_partition(id, partition.id());
        if !unknown.is_empty() {
            let after = PartlyKnown { object: partition, unknown };
            let change = PartialChange::Partition { topic: id, before: None, after };
            observer.on_partial_change(handle, change);
        } else if wants_changes {
            let change = Change::Partition { topic: id, before: None, after: partition.clone() };
            observer.on_change(handle, &change);
        } else {
            observer.on_new_partitions(id, std::slice::from_ref(partition));
        }
    }
}

/// One record on its way into an image with unknowns.
struct Redo<'a> {
    image: &'a mut Image,
    unknowns: &'a mut Unknowns,
    observer: &'a mut dyn Observer,
    handle: RecordRef,
}

impl Redo<'_> {
    fn apply(&mut self, record: &MetadataRecord<'_>) -> Redone {
        use MetadataRecord as R;
        if let Some(update) = BrokerUpdate::of(record) {
            return self.update_broker(record, &update);
        }

        match record {
            R::Partition(r) if self.unknowns.is_nameless(r.topic_id) => {
                self.report(PartialChange::Unseen)
            }
            R::PartitionChange(change) => self.change_partition(change),
            R::ClearElr(clear) => self.clear_elr(record, &clear.topic_name.to_str()),
            R::Topic(topic) => {
                self.unknowns.forget_topic_configs(&topic.name.to_str().into());
                Ok(false)
            }
            _ => match Key::of(record) {
                Some(key) => self.replace_object(record, &key),
                None => Ok(false),
            },
        }
    }

    fn report(&mut self, change: PartialChange<'_>) -> Redone {
        self.observer.on_partial_change(self.handle, change);
        Ok(true)
    }

    fn replace_object(&mut self, record: &MetadataRecord<'_>, key: &Key) -> Redone {
        let mut unknown_fields = None;
        if let Key::Broker(id) = key {
            unknown_fields = self.unknowns.brokers.remove(id);
        }
        if self.unknowns.objects.remove(key).is_none() && unknown_fields.is_none() {
            return Ok(false);
        }

        if removes_object(record) {
            if let Key::Topic(id) = key
                && let Some(creation) = self.unknowns.topic_names.remove(*id)
            {
                return self.delete_topic_with_name(creation, record);
            }
            match key {
                Key::Topic(_) => self.delete_configs_of_nameless_topic(),
                Key::Broker(id) => _ = self.image.cluster.take_broker(*id),
                _ => {}
            }
            return self.report(PartialChange::Unseen);
        }

        let (mut change, _) = self.image.apply(self.handle, record)?;
        if let Change::Broker { id, .. } = change {
            let fields = unknown_fields.unwrap_or_default();
            let after = self.image.cluster.date_broker_fields(id, fields, self.handle);
            change = Change::Broker { id, before: None, after };
        }
        self.report(PartialChange::Set(&change))
    }

    /// Puts a topic back that is known from before a gap, so that its deletion has the name.
    fn delete_topic_with_name(
        &mut self,
        creation: RecordRef,
        deletion: &MetadataRecord<'_>,
    ) -> Redone {
        let log = Arc::clone(&self.image.log);
        if let Some(record) = RecordResolver::from_log(&log).read(creation) {
            self.image.apply(creation, &record)?;
        }

        let (change, _) = self.image.apply(self.handle, deletion)?;
        self.delete_configs_of_nameless_topic();
        self.observer.on_change(self.handle, &change);
        Ok(true)
    }

    /// A topic is deleted by its ID, but its configs go by its name. While other nameless topics
    /// remain, it is unknown whose configs are gone.
    fn delete_configs_of_nameless_topic(&mut self) {
        let mut in_doubt = Vec::new();
        for (resource, configs) in self.image.configs.iter() {
            if self.image.lacks_topic_of(resource)
                && self.unknowns.topic_id(&resource.name).is_none()
            {
                // What the snapshot still has was not deleted.
                let records = self.image.records();
                let logged = configs.iter().filter(|(_, it)| !records.is_in_snapshot(**it));
                in_doubt.extend(logged.map(|(name, _)| (resource.clone(), name.clone())));
            }
        }
        for (resource, name) in in_doubt {
            self.image.configs.replace(&resource, &name, None);
            let object = UnknownObject { exists: false, next_record: self.handle };
            self.unknowns.objects.insert(Key::Config(resource, name), object);
        }

        if !self.unknowns.has_nameless_topic() {
            self.unknowns.objects.retain(|key, _| match key {
                Key::Config(resource, _) => !self.image.lacks_topic_of(resource),
                _ => true,
            });
        }
    }

    fn update_broker(&mut self, record: &MetadataRecord<'_>, update: &BrokerUpdate) -> Redone {
        let before = self.unknowns.of_broker(update.id);
        if before.is_empty() {
            return Ok(false);
        }

        let unknown = before.without(update.fields);
        self.unknowns.set_broker(update.id, unknown);
        self.image.apply(self.handle, record)?;

        let learned = before.without(unknown);
        match self.image.cluster.date_broker_fields(update.id, learned, self.handle) {
            Some(broker) => {
                self.report(PartialChange::Broker(PartlyKnown { object: &broker, unknown }))
            }
            None => Ok(true),
        }
    }

    fn change_partition(&mut self, change: &PartitionChangeRecord<'_>) -> Redone {
        let PartitionChangeRecord { topic_id: topic, partition_id: number, .. } = *change;
        let unknown_before = self.unknowns.of_partition(topic, number);
        if unknown_before.is_empty() {
            if self.unknowns.is_nameless(topic) {
                return self.report(PartialChange::Unseen);
            }
            return Ok(false);
        }

        let unknown = unknown_before.without(FieldSet::set_by_partition_change(change));
        if unknown != unknown_before {
            self.unknowns.set_partition(topic, number, unknown);
        }

        let Image { topics, log, .. } = &mut *self.image;
        let records = RecordResolver::from_log(log);
        let (before, after) = topics.edit_partition(self.handle, change, |partition| {
            partition.merge_over_placeholders(self.handle, change, records, unknown_before)
        })?;
        self.report(PartialChange::Partition {
            topic,
            before: Some(PartlyKnown { object: &before, unknown: unknown_before }),
            after: PartlyKnown { object: &after, unknown },
        })
    }

    fn clear_elr(&mut self, record: &MetadataRecord<'_>, topic_name: &str) -> Redone {
        let cleared = self.image.partitions_to_clear(topic_name);
        if cleared.is_empty() {
            return Ok(self.unknowns.has_nameless_topic());
        }

        let (mut change, _) = self.image.apply(self.handle, record)?;
        if let Change::ElrCleared { partitions } = &mut change {
            partitions.retain(|(topic, it, _)| !self.unknowns.concerns_partition(*topic, it.id()));
        }

        let epochs = Arc::clone(&self.unknowns.epochs_after_clear);
        let offset = self.image.records().offset(self.handle);
        for (topic, number) in cleared {
            let mut learned = FieldSet::ELR | FieldSet::LAST_KNOWN_ELR;
            if let Some(&(last_clear, epoch)) = epochs.get(&(topic, number))
                && Some(last_clear) == offset
                && let Some(partition) = self.image.topics.partition_for_epochs(topic, number)
            {
                partition.set_partition_epoch(epoch);
                learned |= FieldSet::PARTITION_EPOCH;
            }

            let unknown = self.unknowns.of_partition(topic, number);
            if unknown.has_any(learned) {
                self.unknowns.set_partition(topic, number, unknown.without(learned));
            }
        }
        self.observer.on_change(self.handle, &change);
        Ok(true)
    }
}
