//! What the files do not show about a state before the oldest snapshot.

use super::partition_fields::UnknownPartitionFields;
use super::resume::TopicNames;
use crate::base::ids::{Offset, Uuid};
use crate::image::state_machine::broker_lists::list_set_by_change;
use crate::image::{BrokerList, ConfigResource, Image, KRAFT_VERSION, QuotaEntity};
use crate::kafka::codes::{
    ConfigResourceType, NO_LEADER_CHANGE, fencing_change, leader_recovery, shutdown_change,
};
use crate::record::{MetadataRecord, PartitionChangeRecord};
use crate::source::RecordRef;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::{BitOr, BitOrAssign};
use std::sync::Arc;

/// Some of the fields that records set separately, in a partition or in a broker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct FieldSet(u16);

impl FieldSet {
    pub(crate) const NONE: Self = Self(0);
    pub(crate) const ALL: Self = Self(u16::MAX);

    pub(crate) const LEADER: Self = Self(1);
    pub(crate) const REPLICAS: Self = Self(1 << 1);
    pub(crate) const ISR: Self = Self(1 << 2);
    pub(crate) const ADDING: Self = Self(1 << 3);
    pub(crate) const REMOVING: Self = Self(1 << 4);
    pub(crate) const ELR: Self = Self(1 << 5);
    pub(crate) const LAST_KNOWN_ELR: Self = Self(1 << 6);
    pub(crate) const DIRECTORIES: Self = Self(1 << 7);
    pub(crate) const RECOVERY: Self = Self(1 << 8);
    pub(crate) const LEADER_EPOCH: Self = Self(1 << 9);
    pub(crate) const PARTITION_EPOCH: Self = Self(1 << 10);
    /// The replicas, and their reassignment.
    pub(crate) const ASSIGNMENT: Self = Self(Self::REPLICAS.0 | Self::ADDING.0 | Self::REMOVING.0);
    /// What decides whether a partition is under-replicated.
    pub(crate) const REPLICATION: Self = Self(Self::REPLICAS.0 | Self::ADDING.0 | Self::ISR.0);

    /// All that only a RegisterBrokerRecord sets, except for the epoch, which every change repeats.
    pub(crate) const REGISTRATION: Self = Self(1 << 11);
    pub(crate) const FENCED: Self = Self(1 << 12);
    pub(crate) const SHUTDOWN: Self = Self(1 << 13);
    pub(crate) const LOG_DIRS: Self = Self(1 << 14);
    pub(crate) const CORDONED_DIRS: Self = Self(1 << 15);
    /// What decides whether a broker is up.
    pub(crate) const PHASE: Self = Self(Self::FENCED.0 | Self::SHUTDOWN.0);

    pub(super) const LISTS: [(BrokerList, Self); 6] = [
        (BrokerList::Replicas, Self::REPLICAS),
        (BrokerList::Isr, Self::ISR),
        (BrokerList::Adding, Self::ADDING),
        (BrokerList::Removing, Self::REMOVING),
        (BrokerList::Elr, Self::ELR),
        (BrokerList::LastKnownElr, Self::LAST_KNOWN_ELR),
    ];

    pub(crate) fn of_list(list: BrokerList) -> Self {
        Self::LISTS.into_iter().find(|(it, _)| *it == list).map_or(Self::ALL, |(_, field)| field)
    }

    pub(crate) fn is_empty(self) -> bool {
        self == Self::NONE
    }

    pub(crate) fn has_any(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    pub(crate) fn without(self, other: Self) -> Self {
        Self(self.0 & !other.0)
    }

    pub(super) fn set_by_partition_change(change: &PartitionChangeRecord<'_>) -> Self {
        let mut fields = Self::NONE;
        for (list, field) in Self::LISTS {
            if list_set_by_change(change, list).is_some() {
                fields |= field;
            }
        }
        if change.leader.value() != NO_LEADER_CHANGE {
            fields |= Self::LEADER;
        }
        if change.directories.value().is_some() {
            fields |= Self::DIRECTORIES;
        }
        if change.leader_recovery_state.value() != leader_recovery::NO_CHANGE {
            fields |= Self::RECOVERY;
        }
        if change.leader_epoch.present().is_some() {
            fields |= Self::LEADER_EPOCH;
        }
        fields
    }
}

impl BitOr for FieldSet {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}

impl BitOrAssign for FieldSet {
    fn bitor_assign(&mut self, other: Self) {
        self.0 |= other.0;
    }
}

/// A record that changes a part of a broker's registration.
pub(super) struct BrokerUpdate {
    pub(super) id: i32,
    pub(super) epoch: i64,
    pub(super) fields: FieldSet,
    /// Only meaningful if `fields` has it.
    pub(super) fenced: bool,
}

impl BrokerUpdate {
    pub(super) fn of(record: &MetadataRecord<'_>) -> Option<Self> {
        let fencing = |id, epoch, fenced| Self { id, epoch, fields: FieldSet::FENCED, fenced };
        let change = match record {
            MetadataRecord::FenceBroker(r) => return Some(fencing(r.id, r.epoch, true)),
            MetadataRecord::UnfenceBroker(r) => return Some(fencing(r.id, r.epoch, false)),
            MetadataRecord::BrokerRegistrationChange(change) => change,
            _ => return None,
        };

        let mut fields = FieldSet::NONE;
        if change.fenced.value() != fencing_change::NONE {
            fields |= FieldSet::FENCED;
        }
        if change.in_controlled_shutdown.value() != shutdown_change::NONE {
            fields |= FieldSet::SHUTDOWN;
        }
        if !change.log_dirs.value().is_empty() {
            fields |= FieldSet::LOG_DIRS;
        }
        if change.cordoned_log_dirs.value().is_some() {
            fields |= FieldSet::CORDONED_DIRS;
        }
        let fenced = change.fenced.value() == fencing_change::FENCE;
        Some(Self { id: change.broker_id, epoch: change.broker_epoch, fields, fenced })
    }
}

/// An object that one record sets or removes as a whole.
///
/// The order of the variants matters, because lookups by kind are ranges of these keys:
/// `topics` needs topics first, and `Needs::Health` needs quotas and credentials last.
/// `knows_nodes`, `has_any_acl` and `has_any_token` each rely on the neighbors of their variants.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Key {
    Topic(Uuid),
    /// Includes kraft.version.
    Feature(Arc<str>),
    Broker(i32),
    Controller(i32),
    Config(ConfigResource, Arc<str>),
    ProducerIds,
    Acl(Uuid),
    Token(Arc<str>),
    Voters,
    Quota(QuotaEntity, Arc<str>),
    Scram(i8, Arc<str>),
}

impl Key {
    pub(crate) fn is_topic(&self) -> bool {
        matches!(self, Self::Topic(_))
    }

    pub(crate) fn is_acl(&self) -> bool {
        matches!(self, Self::Acl(_))
    }

    /// The object that `record` sets or removes as a whole, if there is one.
    #[deny(clippy::wildcard_enum_match_arm, reason = "every record type must be handled")]
    pub(super) fn of(record: &MetadataRecord<'_>) -> Option<Self> {
        use MetadataRecord as R;
        Some(match record {
            R::Topic(r) => Self::Topic(r.topic_id),
            R::RemoveTopic(r) => Self::Topic(r.topic_id),
            R::FeatureLevel(r) if r.name == KRAFT_VERSION => return None,
            R::FeatureLevel(r) => Self::Feature(r.name.to_str().into()),
            R::RegisterBroker(r) => Self::Broker(r.broker_id),
            R::UnregisterBroker(r) => Self::Broker(r.broker_id),
            R::RegisterController(r) => Self::Controller(r.controller_id),
            R::UnregisterController(r) => Self::Controller(r.controller_id),
            R::Config(r) => {
                let name = r.resource_name.to_str().into();
                Self::Config(ConfigResource { kind: r.resource_type, name }, r.name.to_str().into())
            }
            R::ClientQuota(r) => Self::Quota(QuotaEntity::from_record(r), r.key.to_str().into()),
            R::ProducerIds(_) => Self::ProducerIds,
            R::AccessControlEntry(r) => Self::Acl(r.id),
            R::RemoveAccessControlEntry(r) => Self::Acl(r.id),
            R::UserScramCredential(r) => Self::Scram(r.mechanism, r.name.to_str().into()),
            R::RemoveUserScramCredential(r) => Self::Scram(r.mechanism, r.name.to_str().into()),
            R::DelegationToken(r) => Self::Token(r.token_id.to_str().into()),
            R::RemoveDelegationToken(r) => Self::Token(r.token_id.to_str().into()),
            R::Partition(_)
            | R::PartitionChange(_)
            | R::ClearElr(_)
            | R::MirrorTopicStateChange(_)
            | R::FenceBroker(_)
            | R::UnfenceBroker(_)
            | R::BrokerRegistrationChange(_)
            | R::ZkMigrationState(_)
            | R::AccessControl(_)
            | R::NoOp(_)
            | R::BeginTransaction(_)
            | R::EndTransaction(_)
            | R::AbortTransaction(_) => return None,
        })
    }
}

/// An object of which only the key is known.
#[derive(Clone, Copy, Debug)]
pub(crate) struct UnknownObject {
    /// If false, it is not even known whether it exists.
    pub exists: bool,
    /// The later record that sets or removes it.
    pub next_record: RecordRef,
}

/// A record about a partition of a topic whose name is unknown. It cannot be applied.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SkippedRecord {
    pub topic: Uuid,
    pub offset: Offset,
    /// The fields that it sets.
    pub fields: FieldSet,
}

/// What an image lacks, or has only a placeholder for.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unknowns {
    /// These are not in the image. A topic stands for its partitions and configs too.
    pub(super) objects: BTreeMap<Key, UnknownObject>,
    pub(super) topic_names: TopicNames,
    /// These brokers and partitions are in the image, with placeholders in the given fields.
    pub(super) brokers: BTreeMap<i32, FieldSet>,
    pub(super) partitions: Arc<UnknownPartitionFields>,
    /// For each partition, the offset of its last ClearElrRecord and its epoch after that. Such a
    /// record changes the epoch only if there is an ELR, so it cannot be counted back across one.
    pub(super) epochs_after_clear: Arc<foldhash::HashMap<(Uuid, i32), (Offset, i32)>>,
    pub(super) skipped_records: Arc<Vec<SkippedRecord>>,
    pub(super) are_static_configs_reported: bool,
}

impl Unknowns {
    pub(super) fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.brokers.is_empty() && self.partitions.is_empty()
    }

    pub(crate) fn objects(&self) -> &BTreeMap<Key, UnknownObject> {
        &self.objects
    }

    /// The topics that the image lacks because they are deleted later, by their IDs. Their records
    /// have no name either, though [`Self::topic_name`] may.
    pub(crate) fn topics(&self) -> impl Iterator<Item = Uuid> {
        // Topics are the first keys.
        self.objects.keys().map_while(|key| match key {
            Key::Topic(id) => Some(*id),
            _ => None,
        })
    }

    /// Whether there is any of [`Self::topics`].
    pub(crate) fn has_nameless_topic(&self) -> bool {
        self.topics().next().is_some()
    }

    /// Those of the whole log, before and after this state.
    pub(crate) fn skipped_records(&self) -> &[SkippedRecord] {
        &self.skipped_records
    }

    /// Whether any registration in the files has static configs, so that an unknown one may too.
    pub(crate) fn are_static_configs_reported(&self) -> bool {
        self.are_static_configs_reported
    }

    pub(crate) fn is_nameless(&self, topic: Uuid) -> bool {
        self.objects.contains_key(&Key::Topic(topic))
    }

    pub(crate) fn of_broker(&self, id: i32) -> FieldSet {
        self.brokers.get(&id).copied().unwrap_or_default()
    }

    pub(crate) fn of_partition(&self, topic: Uuid, number: i32) -> FieldSet {
        self.partitions.get(topic, number)
    }

    /// The partitions that have unknown fields, in no order.
    pub(crate) fn partitions(&self) -> impl Iterator<Item = (Uuid, i32)> {
        self.partitions.iter().map(|(topic, number, _)| (topic, number))
    }

    /// The unknown fields of each partition that has any, in no order.
    pub(crate) fn of_each_partition(&self) -> impl Iterator<Item = FieldSet> {
        self.partitions.iter().map(|(.., fields)| fields)
    }

    /// The brokers in the image that have unknown fields, in order.
    pub(crate) fn brokers(&self) -> impl Iterator<Item = (i32, FieldSet)> {
        self.brokers.iter().map(|(id, fields)| (*id, *fields))
    }

    /// The brokers of which it is unknown whether they are up, or even registered.
    pub(crate) fn brokers_of_unknown_phase(&self) -> BTreeSet<i32> {
        let masked = self.brokers().filter(|(_, fields)| fields.has_any(FieldSet::PHASE));
        let mut ids: BTreeSet<i32> = masked.map(|(id, _)| id).collect();
        for (key, _) in self.objects.range(Key::Broker(i32::MIN)..) {
            let Key::Broker(id) = key else { break };
            ids.insert(*id);
        }
        ids
    }

    /// The keys of a resource's configs that are unknown.
    pub(crate) fn configs_of(&self, resource: ConfigResource) -> impl Iterator<Item = &Arc<str>> {
        let first = Key::Config(resource.clone(), Arc::default());
        self.objects.range(first..).map_while(move |(key, _)| match key {
            Key::Config(owner, name) if *owner == resource => Some(name),
            _ => None,
        })
    }

    /// The keys of an entity's quotas that are unknown.
    pub(crate) fn quotas_of(&self, entity: QuotaEntity) -> impl Iterator<Item = &Arc<str>> {
        let first = Key::Quota(entity.clone(), Arc::default());
        self.objects.range(first..).map_while(move |(key, _)| match key {
            Key::Quota(owner, name) if *owner == entity => Some(name),
            _ => None,
        })
    }

    pub(crate) fn has_any_acl(&self) -> bool {
        let last = self.objects.range(..Key::Token(Arc::default())).next_back();
        last.is_some_and(|(key, _)| key.is_acl())
    }

    pub(crate) fn has_any_token(&self) -> bool {
        self.objects.range(Key::Token(Arc::default())..Key::Voters).next().is_some()
    }

    pub(crate) fn knows_registrations(&self) -> bool {
        let all_ids = Key::Broker(i32::MIN)..=Key::Broker(i32::MAX);
        self.objects().range(all_ids).next().is_none()
            && self.brokers().all(|(_, fields)| !fields.has_any(FieldSet::REGISTRATION))
    }

    /// Whether the features, the registrations and the voters are known.
    pub(crate) fn knows_nodes(&self) -> bool {
        let features_and_nodes = Key::Feature(Arc::default())..=Key::Controller(i32::MAX);
        self.objects().range(features_and_nodes).next().is_none()
            && self.knows_registrations()
            && !self.objects.contains_key(&Key::Voters)
    }

    /// The keys of the unknown configs of brokers, and of their cluster-wide defaults.
    pub(crate) fn broker_config_keys(&self) -> impl Iterator<Item = &str> {
        let kind = ConfigResourceType::BROKER.0;
        let first = Key::Config(ConfigResource { kind, name: Arc::default() }, Arc::default());
        self.objects().range(first..).map_while(move |(key, _)| match key {
            Key::Config(resource, name) if resource.kind == kind => Some(&**name),
            _ => None,
        })
    }

    /// Whether a record about this partition cannot be applied as usual.
    pub(crate) fn concerns_partition(&self, topic: Uuid, number: i32) -> bool {
        !self.of_partition(topic, number).is_empty() || self.is_nameless(topic)
    }

    pub(super) fn set_broker(&mut self, id: i32, fields: FieldSet) {
        if fields.is_empty() {
            self.brokers.remove(&id);
        } else {
            self.brokers.insert(id, fields);
        }
    }

    pub(super) fn set_partition(&mut self, topic: Uuid, number: i32, fields: FieldSet) {
        Arc::make_mut(&mut self.partitions).set(topic, number, fields);
    }

    /// Notes that no topic has this name, so that it has no configs either.
    pub(super) fn forget_topic_configs(&mut self, name: &Arc<str>) {
        let resource = ConfigResource { kind: ConfigResourceType::TOPIC.0, name: name.clone() };
        let names: Vec<_> = self.configs_of(resource.clone()).cloned().collect();
        for name in names {
            self.objects.remove(&Key::Config(resource.clone(), name));
        }
    }
}

impl Image {
    /// Whether these are the configs of a topic name that no topic in the image has.
    pub(crate) fn lacks_topic_of(&self, resource: &ConfigResource) -> bool {
        resource.kind == ConfigResourceType::TOPIC.0
            && self.topics.by_name(&resource.name).is_none()
    }

    /// The partitions that a ClearElrRecord with this topic name is about.
    pub(super) fn partitions_to_clear(&self, name: &str) -> Vec<(Uuid, i32)> {
        let topics: Vec<_> = match name {
            "" => self.topics.iter().collect(),
            name => self.topics.by_name(name).into_iter().collect(),
        };

        let mut all = Vec::new();
        for topic in topics {
            all.extend(topic.partitions().iter().map(|partition| (topic.id(), partition.id())));
        }
        all
    }
}
