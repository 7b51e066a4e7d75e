//! Rebuilds the cluster image. Only `state_machine` knows what a metadata record does.
//!
//! An image is self-contained (`Send + Sync + 'static`): it holds an `Arc` of its log, and 8-byte
//! handles into that log instead of copies. Clones share topics and registrations. It contains
//! everything in Kafka's `MetadataImage`, plus what Kafka keeps elsewhere or not at all: the
//! quorum, the ZooKeeper migration, decommissioned controllers, static configs and transactions.

mod change;
mod checks;
mod conflict;
mod decoded;
pub(crate) mod entity_names;
mod live;
mod progress;
mod record_data;
mod record_resolver;
mod replay;
mod retired_records;
pub mod rewind;
mod state_machine;
mod timeline;

pub use change::Change;
pub(crate) use conflict::{Conflict, record_location};
pub(crate) use decoded::{DecodedRecord, parse_error_defect, type_name, unknown_tags_defect};
pub use live::{LiveState, LiveUpdate};
pub use record_resolver::RecordResolver;
pub(crate) use replay::lost_records::is_damage;
pub(crate) use replay::observer::EventFilter;
pub use replay::observer::{NoObserver, Observer};
pub use rewind::PartialChange;
pub(crate) use rewind::{FieldSet, Needs, PartlyKnown, Unknowns};
pub use state_machine::broker_lists::BrokerList;
pub use state_machine::cluster::{Broker, Cluster, Controller};
pub(crate) use state_machine::cluster::{BrokerState, BrokerView};
pub use state_machine::configs::ConfigResource;
pub(crate) use state_machine::configs::{Configs, ResourceConfigs};
pub(crate) use state_machine::features::KRAFT_VERSION;
pub use state_machine::features::{Features, METADATA_VERSION};
pub(crate) use state_machine::interner::Interner;
pub use state_machine::partition::{Directories, Partition, PartitionView};
pub use state_machine::partition_counts::PartitionCounts;
pub(crate) use state_machine::quorum::QuorumKind;
pub use state_machine::quorum::{Endpoint, EpochLeader, Quorum, Voter, VoterSet};
pub(crate) use state_machine::quotas::Quotas;
pub use state_machine::quotas::{Quota, QuotaEntity};
pub(crate) use state_machine::record_map::RecordMap;
pub use state_machine::topics::{Topic, Topics};

pub use progress::Progress;
pub use record_data::{DecodeError, RecordData};
pub(crate) use replay::shared::Resumable;
pub(crate) use replay::stand_ins::StandIns;
pub use replay::state::State;
pub(crate) use replay::state::UnbrokenState;
pub(crate) use replay::state::{PausedPass, ReplayPass};
pub use replay::tally::{Tally, TypeTally};
pub use replay::unapplied::NewerKafkaRecords;
pub use state_machine::transaction::{Transaction, TransactionEnd};
pub(crate) use timeline::available_ranges;
pub use timeline::{StepSize, Timeline, TimelinePoint};

use crate::base::ids::{Epoch, NodeId, Offset, Timestamp, Uuid};
use crate::kafka::codes::ZkMigrationState;
use crate::log::{Batch, Log};
use crate::source::RecordRef;
use std::sync::Arc;

/// How far into the log an image was read (`MetadataProvenance`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Provenance {
    /// The last offset in it, -1 for an empty image.
    pub offset: Offset,
    /// The epoch of that offset.
    pub epoch: Epoch,
    /// When the leader appended it.
    pub time: Timestamp,
}

impl Provenance {
    /// The provenance of an empty image.
    pub(crate) const EMPTY: Self =
        Self { offset: Offset(-1), epoch: Epoch(-1), time: Timestamp(-1) };

    pub(crate) fn in_batch(batch: &Batch<'_>, offset: Offset) -> Self {
        Self { offset, epoch: batch.header.epoch, time: batch.header.max_timestamp }
    }
}

/// The state of a cluster (Kafka's `MetadataImage`). Its parts are in
/// [`metadata`](crate::metadata).
#[derive(Clone, Debug)]
pub struct Image {
    log: Arc<Log>,
    provenance: Provenance,
    is_incomplete: bool,
    features: Features,
    cluster: Cluster,
    topics: Topics,
    configs: Configs,
    quotas: Quotas,
    next_producer_id: Option<(i64, RecordRef)>,
    acls: RecordMap<Uuid>,
    scram: RecordMap<(i8, Arc<str>)>,
    delegation_tokens: RecordMap<Arc<str>>,
    quorum: Quorum,
    zk_migration: Option<(ZkMigrationState, RecordRef)>,
    unknowns: Option<Box<Unknowns>>,
    stand_ins: Option<Arc<StandIns>>,
}

impl Image {
    /// Creates an empty image backed by `log`.
    pub(crate) fn empty(log: Arc<Log>) -> Self {
        Self {
            quorum: Quorum::new(log.side_files()),
            log,
            provenance: Provenance::EMPTY,
            is_incomplete: false,
            features: Features::default(),
            cluster: Cluster::default(),
            topics: Topics::default(),
            configs: Configs::default(),
            quotas: Quotas::default(),
            next_producer_id: None,
            acls: RecordMap::default(),
            scram: RecordMap::default(),
            delegation_tokens: RecordMap::default(),
            zk_migration: None,
            unknowns: None,
            stand_ins: None,
        }
    }

    /// The log that the image's handles point into.
    pub fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// Whether records that belong to it could not be applied. An object that is absent from such
    /// an image may still exist.
    pub(crate) fn is_incomplete(&self) -> bool {
        self.is_incomplete
    }

    /// The log that leads to this image from the oldest files. If they cannot be opened again, or
    /// would add nothing, that is [`Self::log`].
    pub(crate) fn longest_log(&self) -> Arc<Log> {
        // The provenance counts neither an election nor a change of voters that follows the last
        // metadata record.
        let election = self.quorum.leader_history().last().map(|it| it.record);
        let voters = self.quorum.voters().map(|it| it.record);
        let origins = election.into_iter().chain(voters).filter_map(|it| self.log.origin(it));
        let last_offset = origins.map(|it| it.offset).fold(self.provenance.offset, Ord::max);

        rewind::longest_log(&self.log, Some(last_offset))
    }

    /// What is unknown about a state before the oldest snapshot; see [`rewind`].
    #[inline]
    pub(crate) fn unknowns(&self) -> Option<&Unknowns> {
        self.unknowns.as_deref()
    }

    /// What Kafka would choose, if this is the preview of a change.
    pub(crate) fn stand_ins(&self) -> &StandIns {
        self.stand_ins.as_deref().unwrap_or(StandIns::NONE)
    }

    /// Resolves the image's handles to records.
    pub(crate) fn records(&self) -> RecordResolver<'_> {
        RecordResolver::from_log(&self.log)
    }

    /// How far into the log the image was read.
    pub fn provenance(&self) -> Provenance {
        self.provenance
    }

    /// Finalized feature levels.
    pub fn features(&self) -> &Features {
        &self.features
    }

    /// Brokers and controllers.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// Topics and partitions.
    pub fn topics(&self) -> &Topics {
        &self.topics
    }

    /// Dynamic configs.
    pub(crate) fn configs(&self) -> &Configs {
        &self.configs
    }

    pub(crate) fn quotas(&self) -> &Quotas {
        &self.quotas
    }

    /// The next producer id to allocate and the record that set it; `None` if none was ever
    /// allocated.
    pub(crate) fn next_producer_id(&self) -> Option<(i64, RecordRef)> {
        self.next_producer_id
    }

    /// ACLs by id.
    pub(crate) fn acls(&self) -> &RecordMap<Uuid> {
        &self.acls
    }

    /// SCRAM credentials by mechanism code and user.
    pub(crate) fn scram(&self) -> &RecordMap<(i8, Arc<str>)> {
        &self.scram
    }

    /// Delegation tokens by id.
    pub(crate) fn delegation_tokens(&self) -> &RecordMap<Arc<str>> {
        &self.delegation_tokens
    }

    /// Whether the quorum is static or dynamic. Falls back to the node's `quorum-state` if records
    /// are missing.
    pub(crate) fn quorum_kind(&self) -> QuorumKind {
        match (self.quorum.kraft_version(), self.quorum.voters()) {
            (Some((0, _)), None) => return QuorumKind::Static,
            (None, None) => {}
            _ => return QuorumKind::Dynamic,
        }
        let log = self.log();
        if log.find_record_loss_defect().is_none() {
            return QuorumKind::Static;
        }
        // Kafka: KRaftVersion.quorumStateVersion.
        match log.side_files().quorum_state.as_ref().map(|file| file.data_version) {
            Some(0) => QuorumKind::Static,
            Some(_) => QuorumKind::Dynamic,
            None => QuorumKind::Unknown,
        }
    }

    /// The kraft.version level: 0 if no record sets it, `None` if that record may be missing.
    pub(crate) fn kraft_version_level(&self) -> Option<i16> {
        let recorded = self.quorum.kraft_version().map(|(level, _)| level);
        recorded.or((self.quorum_kind() == QuorumKind::Static).then_some(0))
    }

    /// The active controller of an epoch. If its election has left the log, `quorum-state` may
    /// still name it.
    pub(crate) fn leader_of_epoch(&self, epoch: Epoch) -> Option<NodeId> {
        if let Some(elected) = self.quorum().leader_of(epoch) {
            return Some(elected.leader);
        }
        let file = self.log().side_files().quorum_state.as_ref()?;
        (file.leader_epoch == epoch && file.leader_id.0 >= 0).then_some(file.leader_id)
    }

    /// The active controller that wrote the last record, if the files show it.
    pub fn last_leader(&self) -> Option<NodeId> {
        let elected = self.quorum().leader_history().last().map(|last| last.leader);
        elected.or_else(|| self.leader_of_epoch(self.provenance().epoch))
    }

    /// Voters, kraft.version, leaders.
    pub fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    /// The state of the ZooKeeper migration, and the record that set it. A log of Kafka 3.4 means
    /// `MIGRATION` and `PRE_MIGRATION` the other way round.
    pub(crate) fn zk_migration(&self) -> Option<(ZkMigrationState, RecordRef)> {
        self.zk_migration
    }

    /// Whether the topics are still only in ZooKeeper (KIP-866).
    pub(crate) fn awaits_migration(&self) -> bool {
        self.zk_migration.is_some_and(|(state, _)| state == ZkMigrationState::PRE_MIGRATION)
    }

    /// Whether nothing has been set yet, ignoring controller registrations and quorum state.
    // Kafka: MetadataImage.isEmpty.
    pub(crate) fn is_empty(&self) -> bool {
        self.one_record_per_kind().next().is_none()
    }

    /// Returns one sample record for each kind of object in Kafka's image, except controllers.
    fn one_record_per_kind(&self) -> impl Iterator<Item = RecordRef> {
        let samples = [
            self.features.metadata_version().map(|(_, handle)| handle),
            self.features.non_metadata_features().next().map(|(.., handle)| handle),
            self.cluster.brokers().values().next().map(|broker| broker.registration),
            self.topics.iter().next().map(|topic| topic.record()),
            self.configs.iter().find_map(|(_, keys)| keys.values().next().copied()),
            self.quotas.iter().find_map(|(_, keys)| keys.values().next()).map(|quota| quota.record),
            self.next_producer_id.map(|(_, handle)| handle),
            self.acls.values().next().copied(),
            self.scram.values().next().copied(),
            self.delegation_tokens.values().next().copied(),
        ];
        samples.into_iter().flatten()
    }

    /// A partition with its lists.
    pub fn partition_view<'a>(&'a self, partition: &'a Partition) -> PartitionView<'a> {
        self.records().partition_view(partition)
    }

    /// Decodes a broker's records. Returns `None` if the file no longer contains them.
    pub(crate) fn broker_view<'a>(&'a self, broker: &'a Broker) -> Option<BrokerView<'a>> {
        self.records().broker_view(broker)
    }

    /// Whether a broker has reported a log directory that takes no new replicas (KIP-1066).
    pub(crate) fn has_cordoned_dirs(&self, broker: &Broker) -> bool {
        let dirs = self.broker_view(broker).and_then(|view| view.cordoned_dirs);
        dirs.is_some_and(|dirs| dirs.iter().next().is_some())
    }

    /// Decommissioned controllers by id, each with the record that decommissioned it.
    pub(crate) fn decommissioned_controllers(
        &self,
    ) -> impl Iterator<Item = (&Arc<Controller>, RecordRef)> {
        self.cluster.controllers().values().filter_map(|c| Some((c, c.decommission_record?)))
    }
}
