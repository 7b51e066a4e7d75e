//! The nodes: what each represents.

use crate::ids::Uuid;
use crate::image::{Entity, Resource};
use crate::model::{Id, Kind};

/// The two ways to topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum TopicsBy {
    /// `/image/topics/byId`: every topic.
    Id,
    /// `/image/topics/byName`: the topics that names lead to.
    Name,
}

/// A node of the tree: a small key, valid for as long as the state that it was asked of.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Node {
    Root,
    /// `/image`: what Kafka's metadata shell shows.
    Image,
    /// The directory of all objects of a kind.
    Objects(Kind),
    Cluster,
    Topics,
    TopicsBy(TopicsBy),
    Topic(TopicsBy, Uuid),
    /// A field of a topic that Kafka's tree has as a node of its own.
    TopicField(TopicsBy, Uuid, &'static str),
    Partition(TopicsBy, Uuid, i32),
    Configs,
    /// The dynamic configs of one resource.
    Resource(Resource),
    Quotas,
    /// The quotas of one entity.
    Entity(Entity),
    ProducerIds,
    Acls,
    Scram,
    /// The users of one mechanism, by its code.
    Mechanism(i8),
    /// `/local`: this program.
    Local,
    Version,
    /// `/quorum`: what control records say.
    Quorum,
    StaticConfigs,
    BrokerStaticConfigs(i32),
    /// `/decommissioned`: the controllers that were.
    Decommissioned,
    DecommissionedController(i32),
    /// An object that has one place in the tree.
    Object(Id),
}

impl Node {
    /// The object that it is or describes.
    pub fn object(&self) -> Option<Id> {
        match self {
            Self::Topic(_, id) | Self::TopicField(_, id, _) => Some(Id::Topic(*id)),
            Self::Partition(_, id, number) => Some(Id::Partition(*id, *number)),
            Self::DecommissionedController(id) => Some(Id::Controller(*id)),
            Self::Object(id) => Some(id.clone()),
            _ => None,
        }
    }

    /// The kind of the objects in a directory.
    pub fn lists(&self) -> Option<Kind> {
        Some(match self {
            Self::Objects(kind) => *kind,
            Self::Decommissioned => Kind::Controller,
            Self::Topics | Self::TopicsBy(_) => Kind::Topic,
            Self::Configs | Self::Resource(_) => Kind::Config,
            Self::Quotas | Self::Entity(_) => Kind::Quota,
            Self::ProducerIds => Kind::ProducerIds,
            Self::Acls => Kind::Acl,
            Self::Scram | Self::Mechanism(_) => Kind::Scram,
            Self::StaticConfigs | Self::BrokerStaticConfigs(_) => Kind::StaticConfig,
            _ => return None,
        })
    }

    /// Whether it has children. A directory may be empty.
    pub fn is_directory(&self) -> bool {
        !matches!(
            self,
            Self::Object(_)
                | Self::Partition(..)
                | Self::TopicField(..)
                | Self::Version
                | Self::DecommissionedController(_)
        )
    }
}
