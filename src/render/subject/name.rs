//! What a page is about.

use crate::image::Image;
use crate::kafka::codes::AclResourceType;
use crate::model::access::{AccessFilter, Principal, Resources, Scope};
use crate::model::availability::coordinators::{CoordinatorType, coordinator_partition};
use crate::model::{Id, find_topic};
use crate::query::tree::{Node, Tree};
use std::fmt;
use std::sync::Arc;

/// Something that has a page. Unlike a [`Node`], it has a meaning in every state.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    /// By name or by id.
    Topic(Arc<str>),
    Partition(Arc<str>, i32),
    Broker(i32),
    Controller(i32),
    /// A principal with its type: `User:alice`.
    User(Arc<str>),
    /// A group or a transactional ID. Any name has a page, since the metadata does not list them.
    Coordinated(CoordinatorType, Arc<str>),
}

impl Subject {
    /// Reads what `Display` writes, and `user:alice`. Names have no wildcards.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (kind, name) = text.split_once(':')?;
        Some(match kind {
            "topic" => Self::Topic(name.into()),
            "partition" => {
                let (topic, number) = name.rsplit_once(['-', '/'])?;
                Self::Partition(topic.into(), number.parse().ok()?)
            }
            "broker" => Self::Broker(name.parse().ok()?),
            "controller" => Self::Controller(name.parse().ok()?),
            "user" | "User" => Self::User(format!("User:{name}").into()),
            "principal" => Self::User(name.into()),
            // For `access`, these stand for many names.
            _ if name.is_empty() || name.ends_with('*') => return None,
            _ => Self::Coordinated(CoordinatorType::from_prefix(kind)?, name.into()),
        })
    }

    /// For a group or a transactional ID, the partition whose leader is its coordinator, or the
    /// internal topic if `image` has no such partition. `None` for any other subject.
    pub(crate) fn coordinating_object(&self, image: &Image) -> Option<Self> {
        let Self::Coordinated(kind, name) = self else { return None };
        let count = image.topics().by_name(kind.topic()).map_or(0, |it| it.partitions().len());
        Some(match coordinator_partition(name, count) {
            Some(number) => Self::Partition(kind.topic().into(), number),
            None => Self::Topic(kind.topic().into()),
        })
    }

    /// `None` if the node has no page.
    pub(crate) fn from_node(node: &Node, image: &Image) -> Option<Self> {
        if matches!(node, Node::TopicField(..)) {
            return None;
        }

        let id = node.object_id()?;
        let topic = match id.topic_name_unless_taken(image) {
            Some(name) => Some(Arc::from(name)),
            None => id.topic().map(|id| id.to_string().into()),
        };
        Some(match id {
            Id::Topic(_) => Self::Topic(topic?),
            Id::Partition(_, number) => Self::Partition(topic?, number),
            Id::Broker(id) => Self::Broker(id),
            Id::Controller(id) => Self::Controller(id),
            Id::User(principal) => Self::User(principal),
            _ => return None,
        })
    }

    /// Its node, if the tree has one. A user or a group never has.
    pub(crate) fn node(&self, tree: &Tree<'_>) -> Option<Node> {
        let image = tree.state().image();
        let id = match self {
            Self::Topic(name) => Id::Topic(find_topic(image, name)?.id()),
            Self::Partition(name, number) => Id::Partition(find_topic(image, name)?.id(), *number),
            Self::Broker(id) => Id::Broker(*id),
            Self::Controller(id) => Id::Controller(*id),
            Self::User(_) | Self::Coordinated(..) => return None,
        };
        Some(tree.node_for_object(id)).filter(|node| tree.object(node).is_some())
    }

    /// `topic orders` or `User:alice`, unescaped.
    pub(crate) fn title(&self) -> String {
        match self {
            Self::Topic(name) => format!("topic {name}"),
            Self::Partition(name, number) => format!("partition {name}-{number}"),
            Self::Broker(id) => format!("broker {id}"),
            Self::Controller(id) => format!("controller {id}"),
            Self::User(principal) => principal.to_string(),
            Self::Coordinated(kind, name) => format!("{} {name}", kind.noun()),
        }
    }

    /// Selects the rights of a user, or those on a resource. A topic must be given by its name.
    pub(crate) fn access_filter(&self) -> AccessFilter {
        let scope = match self {
            Self::Topic(name) | Self::Partition(name, _) => {
                Scope::from(Resources::single(AclResourceType::TOPIC, name))
            }
            Self::Broker(_) | Self::Controller(_) => Scope::from(Resources::cluster()),
            Self::User(name) => Scope { principal: Principal::new(name), ..Scope::default() },
            Self::Coordinated(kind, name) => {
                Scope::from(Resources::single(kind.acl_resource_type(), name))
            }
        };
        AccessFilter { scope, operation: None }
    }
}

/// The notation that commands take, unescaped.
impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Topic(name) => write!(f, "topic:{name}"),
            Self::Partition(name, number) => write!(f, "partition:{name}-{number}"),
            Self::Broker(id) => write!(f, "broker:{id}"),
            Self::Controller(id) => write!(f, "controller:{id}"),
            Self::User(principal) if principal.starts_with("User:") => f.write_str(principal),
            Self::User(principal) => write!(f, "principal:{principal}"),
            Self::Coordinated(kind, name) => write!(f, "{}:{name}", kind.prefix()),
        }
    }
}
