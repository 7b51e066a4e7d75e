//! The node types of the tree.

use crate::base::ids::Uuid;
use crate::image::{ConfigResource, QuotaEntity};
use crate::model::{Id, Kind};

/// The two ways to address a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum TopicsBy {
    /// `/image/topics/byId`: every topic.
    Id,
    /// `/image/topics/byName`: the topics reachable by name.
    Name,
}

/// A tree node: a small key, valid only for the state it came from.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Node {
    /// `/`.
    Root,
    /// `/image`: what Kafka's metadata shell shows.
    Image,
    /// The directory of all objects of a kind.
    Objects(Kind),
    /// `/image/cluster`.
    Cluster,
    /// `/image/topics`.
    Topics,
    /// `/image/topics/byId` or `byName`.
    TopicsBy(TopicsBy),
    /// The directory of one topic.
    Topic(TopicsBy, Uuid),
    /// A topic field that is a separate node in Kafka's tree.
    TopicField(TopicsBy, Uuid, &'static str),
    /// A partition, by topic id and number.
    Partition(TopicsBy, Uuid, i32),
    /// `/image/configs`.
    Configs,
    /// The dynamic configs of one resource.
    ConfigResource(ConfigResource),
    /// `/image/clientQuotas`.
    Quotas,
    /// The quotas of one entity.
    QuotaEntity(QuotaEntity),
    /// `/image/producerIds`.
    ProducerIds,
    /// `/image/acls`.
    Acls,
    /// `/image/scram`.
    Scram,
    /// The users of one mechanism, by its code.
    ScramMechanism(i8),
    /// `/local`: this program.
    Local,
    /// `/local/version`.
    ProgramVersion,
    /// `/quorum`: the state from control records.
    Quorum,
    /// `/static-configs`: the brokers that reported them (KIP-1326).
    StaticConfigs,
    /// The static configs of one broker.
    BrokerStaticConfigs(i32),
    /// `/decommissioned`: decommissioned controllers.
    Decommissioned,
    /// A controller under `/decommissioned`.
    DecommissionedController(i32),
    /// An object that has one place in the tree.
    Object(Id),
}

impl Node {
    /// The object that the node represents or belongs to.
    pub(crate) fn object_id(&self) -> Option<Id> {
        match self {
            Self::Topic(_, id) | Self::TopicField(_, id, _) => Some(Id::Topic(*id)),
            Self::Partition(_, id, number) => Some(Id::Partition(*id, *number)),
            Self::DecommissionedController(id) => Some(Id::Controller(*id)),
            Self::Object(id) => Some(id.clone()),
            _ => None,
        }
    }

    /// Whether the node can have children. A directory may be empty.
    pub fn is_directory(&self) -> bool {
        !matches!(
            self,
            Self::Object(_)
                | Self::Partition(..)
                | Self::TopicField(..)
                | Self::ProgramVersion
                | Self::DecommissionedController(_)
        )
    }
}
