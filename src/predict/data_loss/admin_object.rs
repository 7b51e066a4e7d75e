//! The objects that a loss names.

use crate::base::ids::Uuid;
use crate::image::{ConfigResource, QuotaEntity};
use crate::kafka::codes::ConfigResourceType;
use crate::model::{Id, RecordSubject};
use serde::{Serialize, Serializer};
use std::fmt;
use std::sync::Arc;

/// Something that an administrator creates or sets, and that no node would write again by itself.
///
/// It is displayed and serialized as commands accept it, such as `topic:orders`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AdminObject {
    /// An ACL, by its ID.
    Acl(Uuid),
    /// One key of the dynamic configs of a resource.
    Config(ConfigResource, Arc<str>),
    /// One key of the client quotas of an entity.
    Quota(QuotaEntity, Arc<str>),
    /// A SCRAM credential.
    Scram {
        /// The name, without `User:`.
        user: Arc<str>,
        /// Kafka's `ScramMechanism` code.
        mechanism: i8,
    },
    /// A topic, by its name, or by its ID if no log has the name.
    Topic(String),
}

impl AdminObject {
    /// `None` for a record about any other kind of object.
    pub(super) fn from_subject(subject: &RecordSubject<'_>) -> Option<Self> {
        match subject.id.clone()? {
            Id::Acl(id) => Some(Self::Acl(id)),
            Id::Config(resource, key) => Some(Self::Config(resource, key)),
            Id::Quota(entity, key) => Some(Self::Quota(entity, key)),
            Id::Scram(mechanism, user) => Some(Self::Scram { user, mechanism }),
            Id::Topic(_) => Some(Self::Topic(subject.name())),
            _ => None,
        }
    }

    /// Its name, if it is a topic.
    pub fn as_topic(&self) -> Option<&str> {
        match self {
            Self::Topic(name) => Some(name),
            _ => None,
        }
    }

    /// The topic that it is, or that it configures.
    pub fn affected_topic(&self) -> Option<&str> {
        match self {
            Self::Config(resource, _) if resource.kind == ConfigResourceType::TOPIC.0 => {
                Some(&resource.name)
            }
            _ => self.as_topic(),
        }
    }
}

impl fmt::Display for AdminObject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = match self.clone() {
            Self::Acl(id) => Id::Acl(id),
            Self::Config(resource, key) => Id::Config(resource, key),
            Self::Quota(entity, key) => Id::Quota(entity, key),
            Self::Scram { user, mechanism } => Id::Scram(mechanism, user),
            Self::Topic(name) => return write!(f, "topic:{name}"),
        };
        f.write_str(&id.selector_text(None))
    }
}

impl Serialize for AdminObject {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
