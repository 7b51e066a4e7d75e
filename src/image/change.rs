//! What a record did to the image: the object, and what was there before and after.
//!
//! History, follow mode, growth and the browser all consume this stream. A change holds handles and
//! shared data, so it is cheap to create. Consumers compare fields themselves if they need to.

use super::state_machine::cluster::{Broker, Controller};
use super::state_machine::configs::{ConfigResource, ResourceConfigs};
use super::state_machine::partition::Partition;
use super::state_machine::quorum::{EpochLeader, VoterSet};
use super::state_machine::quotas::{Quota, QuotaEntity};
use super::state_machine::topics::Topic;
use crate::base::ids::Uuid;
use crate::kafka::codes::ZkMigrationState;
use crate::source::RecordRef;
use std::sync::Arc;

/// The effect of one record. `before` is `None` for a new object, and `after` for a removed one.
#[allow(missing_docs, reason = "`before` and `after` mean the same in every variant")]
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Change {
    /// No effect, as for a NoOpRecord or the deletion of something that does not exist.
    None,
    /// A finalized feature level.
    Feature {
        /// The feature.
        name: Arc<str>,
        /// The level before, with the record that set it.
        before: Option<(i16, RecordRef)>,
        /// The level after.
        after: Option<(i16, RecordRef)>,
    },
    /// A broker was registered, changed or unregistered.
    Broker {
        /// `node.id`.
        id: i32,
        before: Option<Arc<Broker>>,
        after: Option<Arc<Broker>>,
    },
    /// A controller was registered, decommissioned or unregistered.
    Controller {
        /// `node.id`.
        id: i32,
        before: Option<Arc<Controller>>,
        after: Option<Arc<Controller>>,
    },
    /// A topic was created or replaced.
    Topic { before: Option<Arc<Topic>>, after: Arc<Topic> },
    /// A topic was removed, with its partitions and configs.
    TopicRemoved {
        /// The topic as it was.
        before: Arc<Topic>,
        configs: Option<Arc<ResourceConfigs>>,
    },
    /// A partition was created or changed.
    Partition {
        /// The topic's id.
        topic: Uuid,
        before: Option<Partition>,
        after: Partition,
    },
    /// ELR and last known ELR of these partitions were emptied.
    ElrCleared {
        /// The topic's id, and the partition before and after.
        partitions: Vec<(Uuid, Partition, Partition)>,
    },
    /// A topic was put into a cluster mirror or taken out of it.
    Mirror {
        /// The topic's id.
        topic: Uuid,
        /// The record that set the previous mirror state.
        before: Option<RecordRef>,
        /// The record that sets the new mirror state; `None` if the topic left its mirror.
        after: Option<RecordRef>,
    },
    /// A config was set or deleted.
    Config {
        resource: ConfigResource,
        key: Arc<str>,
        /// The ConfigRecord that set it before.
        before: Option<RecordRef>,
        /// The ConfigRecord that sets it now.
        after: Option<RecordRef>,
    },
    /// A quota was set or removed.
    Quota { entity: QuotaEntity, key: Arc<str>, before: Option<Quota>, after: Option<Quota> },
    /// The next producer id.
    ProducerIds { before: Option<(i64, RecordRef)>, after: (i64, RecordRef) },
    /// An object defined by a single record was set or removed: an ACL, a SCRAM credential, a
    /// delegation token.
    AclScramOrToken {
        /// The record that set it before.
        before: Option<RecordRef>,
        /// The record that sets it now.
        after: Option<RecordRef>,
    },
    /// A control record set kraft.version.
    KraftVersion { before: Option<(i16, RecordRef)>, after: (i16, RecordRef) },
    /// A control record replaced the whole voter set.
    Voters { before: Option<Arc<VoterSet>>, after: Arc<VoterSet> },
    /// A leader began an epoch.
    QuorumLeader { after: Arc<EpochLeader> },
    /// The state of the ZooKeeper migration.
    ZkMigration {
        before: Option<(ZkMigrationState, RecordRef)>,
        after: (ZkMigrationState, RecordRef),
    },
}
