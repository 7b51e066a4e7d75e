//! A view of one object: its data in the image, and its records, which are decoded once on first
//! use.

pub(super) mod changes;
pub(super) mod configs;
pub(super) mod partition_update;
pub(super) mod possible;
pub(super) mod replica;
pub(super) mod side_file;
pub(super) mod unknown;

use super::{Id, Replica};
use crate::base::problem::{Defect, Problem};
use crate::image::{
    Broker, BrokerView, Controller, EpochLeader, FieldSet, Image, Partition, PartitionView,
    Provenance, RecordResolver, ResourceConfigs, Topic, Transaction, Voter,
};
use crate::kafka::codes::ZkMigrationState;
use crate::log::{IgnoredFile, Log, LogFile, Origin, ServerProperties};
use crate::record::{MetadataRecord, Text};
use crate::source::RecordRef;
use std::cell::OnceCell;
use std::sync::Arc;

/// The data that the image stores for an object.
#[derive(Clone, Copy, Debug)]
pub(crate) enum ObjectData<'a> {
    Provenance(Provenance),
    /// A feature level and the record that set it. Level 0 may have no record.
    FeatureLevel(Option<i16>, Option<RecordRef>),
    /// A broker, or one key of its static configs.
    Broker(&'a Broker),
    /// A static config that only a `server.properties` shows.
    ConfigFile(&'a ServerProperties),
    Controller(&'a Controller),
    /// A voter, and the record that contains the voter set.
    Voter(&'a Voter, RecordRef),
    /// A voter of a static quorum, and the leader change that names it; `None` if only
    /// `quorum-state` does.
    StaticVoter(Option<RecordRef>),
    EpochLeader(&'a EpochLeader),
    /// The migration state code.
    ZkMigration(ZkMigrationState, RecordRef),
    Topic(&'a Topic),
    /// A topic for which only the cluster mirror record is available.
    TopicMirrorRecord(Option<RecordRef>),
    /// A partition, and its topic if available.
    Partition(Option<&'a Topic>, &'a Partition),
    Replica(&'a Replica),
    /// An object defined by a single record: a config, ACL, credential or token.
    SingleRecord(RecordRef),
    Quota(f64, RecordRef),
    ProducerIds(Option<i64>, Option<RecordRef>),
    Transaction(&'a Transaction),
    File(&'a LogFile),
    IgnoredFile(&'a IgnoredFile),
    Problem(&'a Defect, Option<&'a Problem>),
    /// Only its ID is known, and it may not even exist.
    Unknown,
    /// No stored data: everything is derived from other objects.
    Derived,
}

impl ObjectData<'_> {
    /// The record that last set it.
    #[inline(always)]
    fn origin_record(self) -> Option<RecordRef> {
        match self {
            Self::FeatureLevel(_, record)
            | Self::ProducerIds(_, record)
            | Self::TopicMirrorRecord(record)
            | Self::StaticVoter(record) => record,
            Self::Broker(broker) => Some(broker.last_record),
            Self::Controller(controller) => Some(controller.registration),
            Self::Voter(_, record)
            | Self::ZkMigration(_, record)
            | Self::SingleRecord(record)
            | Self::Quota(_, record) => Some(record),
            Self::EpochLeader(leader) => Some(leader.record),
            Self::Topic(topic) => Some(topic.record()),
            Self::Partition(_, partition) => Some(partition.last_record()),
            Self::Transaction(transaction) => Some(transaction.begin_record),
            Self::Provenance(_)
            | Self::ConfigFile(_)
            | Self::Derived
            | Self::Unknown
            | Self::Replica(_)
            | Self::Problem(..)
            | Self::File(_)
            | Self::IgnoredFile(_) => None,
        }
    }

    /// The record that fully defines the object, or `None` if no single record does.
    #[inline(always)]
    pub(crate) fn sole_defining_record(self) -> Option<RecordRef> {
        match self {
            Self::Broker(broker) if broker.last_record != broker.registration => None,
            Self::Partition(_, partition)
                if partition.last_record() != partition.creation_record() =>
            {
                None
            }
            Self::Topic(_) | Self::Transaction(_) => None,
            data => data.origin_record(),
        }
    }
}

/// A view of one object, such as a broker or an ACL, that decodes its records lazily.
pub struct Object<'a> {
    log: &'a Log,
    id: Id,
    data: ObjectData<'a>,
    /// Its image, if that has unknowns.
    partial_image: Option<&'a Image>,
    partition: OnceCell<PartitionView<'a>>,
    broker: OnceCell<Option<BrokerView<'a>>>,
    record: OnceCell<Option<MetadataRecord<'a>>>,
    origin: OnceCell<Option<Origin>>,
    /// The min.insync.replicas that its topic sets.
    pub(super) topic_min_isr_override: OnceCell<Option<i32>>,
    /// The configs that its topic sets, which several columns need.
    pub(super) topic_configs: OnceCell<Option<Arc<ResourceConfigs>>>,
}

// The decoded records can include secrets.
impl std::fmt::Debug for Object<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Object")
            .field("id", &self.id)
            .field("data", &self.data)
            .finish_non_exhaustive()
    }
}

impl<'a> Object<'a> {
    pub(crate) fn new(log: &'a Log, id: Id, data: ObjectData<'a>) -> Self {
        Self {
            log,
            id,
            data,
            partial_image: None,
            partition: OnceCell::new(),
            broker: OnceCell::new(),
            record: OnceCell::new(),
            origin: OnceCell::new(),
            topic_min_isr_override: OnceCell::new(),
            topic_configs: OnceCell::new(),
        }
    }

    /// An object of `image`, whose fields say so if they are unknown.
    pub(crate) fn in_image(image: &'a Image, id: Id, data: ObjectData<'a>) -> Self {
        let partial_image = image.unknowns().and(Some(image));
        Self { partial_image, ..Self::new(image.log(), id, data) }
    }

    #[inline]
    pub(crate) fn partial_image(&self) -> Option<&'a Image> {
        self.partial_image
    }

    /// Reuses this object for another partition of the same topic.
    pub(crate) fn reuse_for_partition(&mut self, partition: &'a Partition) {
        if let (Id::Partition(_, number), ObjectData::Partition(_, data)) =
            (&mut self.id, &mut self.data)
        {
            *number = partition.id();
            let before = std::mem::replace(data, partition).last_record();
            let now = partition.last_record();
            self.partition = OnceCell::new();
            match self.origin.get_mut() {
                // Within a snapshot only the position differs.
                Some(Some(origin))
                    if before.buffer() == now.buffer() && self.log.shares_snapshot_origin(now) =>
                {
                    origin.position = now.position();
                }
                _ => self.origin = OnceCell::new(),
            }
        }
    }

    /// What identifies it in a state.
    pub fn id(&self) -> &Id {
        &self.id
    }

    pub(crate) fn data(&self) -> ObjectData<'a> {
        self.data
    }

    pub(crate) fn log(&self) -> &'a Log {
        self.log
    }

    pub(crate) fn records(&self) -> RecordResolver<'a> {
        RecordResolver::from_log(self.log)
    }

    /// The topic itself, or the topic of a partition.
    pub(crate) fn topic(&self) -> Option<&'a Topic> {
        match self.data {
            ObjectData::Topic(topic) | ObjectData::Partition(Some(topic), _) => Some(topic),
            _ => None,
        }
    }

    /// The name of its topic, which may be all that is known of that.
    pub(crate) fn topic_name(&self) -> Option<&'a str> {
        match self.topic() {
            Some(topic) => Some(topic.name()),
            None => Some(self.partial_image?.unknowns()?.topic_name(self.id.topic()?)?),
        }
    }

    #[inline]
    pub(crate) fn partition(&self) -> Option<&'a Partition> {
        match self.data {
            ObjectData::Partition(_, partition) => Some(partition),
            _ => None,
        }
    }

    /// The partition with its broker lists decoded.
    #[inline]
    pub(crate) fn partition_view(&self) -> Option<&PartitionView<'a>> {
        let partition = self.partition()?;
        Some(self.partition.get_or_init(|| self.records().partition_view(partition)))
    }

    /// The broker with its records decoded.
    pub(crate) fn broker(&self) -> Option<&BrokerView<'a>> {
        let ObjectData::Broker(broker) = self.data else { return None };
        self.broker.get_or_init(|| self.records().broker_view(broker)).as_ref()
    }

    /// The decoded record of a single-record object, or a controller's registration.
    pub(crate) fn record(&self) -> Option<&MetadataRecord<'a>> {
        let record = match self.data {
            ObjectData::SingleRecord(record) => record,
            ObjectData::Controller(controller) => controller.registration,
            _ => return None,
        };
        self.record.get_or_init(|| self.records().read(record)).as_ref()
    }

    /// The endpoints that a broker or controller registered: listener name, host, port and security
    /// protocol code.
    pub(crate) fn endpoints(&self) -> Vec<(Text<'a>, Text<'a>, u16, i16)> {
        if let (Some(image), ObjectData::Broker(broker)) = (self.partial_image, self.data)
            && image.known_of_broker(broker).get(FieldSet::REGISTRATION).is_none()
        {
            return Vec::new();
        }

        match (self.broker().map(|broker| &broker.registration), self.record()) {
            (Some(r), _) => {
                r.end_points.iter().map(|e| (e.name, e.host, e.port, e.security_protocol)).collect()
            }
            (_, Some(MetadataRecord::RegisterController(r))) => {
                r.end_points.iter().map(|e| (e.name, e.host, e.port, e.security_protocol)).collect()
            }
            _ => Vec::new(),
        }
    }

    /// The features that a broker or controller registered, each with its lowest and highest
    /// supported level.
    pub(crate) fn feature_ranges(&self) -> Vec<(Text<'a>, i16, i16)> {
        match (self.broker().map(|broker| &broker.registration), self.record()) {
            (Some(r), _) => r
                .features
                .iter()
                .map(|f| (f.name, f.min_supported_version, f.max_supported_version))
                .collect(),
            (_, Some(MetadataRecord::RegisterController(r))) => r
                .features
                .iter()
                .map(|f| (f.name, f.min_supported_version, f.max_supported_version))
                .collect(),
            _ => Vec::new(),
        }
    }

    /// The record that last set it.
    pub(crate) fn origin_record(&self) -> Option<RecordRef> {
        match self.data {
            ObjectData::Broker(broker) if matches!(self.id, Id::StaticConfig(..)) => {
                Some(broker.registration)
            }
            data => data.origin_record(),
        }
    }

    /// The location of the record that last set the object.
    #[inline]
    pub(crate) fn origin(&self) -> Option<&Origin> {
        self.origin.get_or_init(|| self.log.origin(self.origin_record()?)).as_ref()
    }
}
