//! Object ids, and the names and tree paths that are made from them.

use super::{Kind, SideFile};
use crate::base::ids::{Epoch, Uuid};
use crate::base::text::{Append as _, tree_path};
use crate::image::{
    ConfigResource, Image, KRAFT_VERSION, METADATA_VERSION, QuotaEntity, entity_names,
};
use crate::kafka::codes::{ConfigResourceType, ScramMechanism};
use itertools::Itertools;
use std::sync::Arc;

/// The identity of an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Id {
    /// The last offset, epoch and time of the state.
    Provenance,
    /// Includes metadata.version and kraft.version.
    Feature(Arc<str>),
    /// A broker registration, by node id.
    Broker(i32),
    /// A controller registration, by node id.
    Controller(i32),
    /// A voter of the metadata quorum, by node id.
    Voter(i32),
    /// The leader of the metadata log in one epoch.
    EpochLeader(Epoch),
    /// The state of the migration from ZooKeeper (KIP-866).
    ZkMigration,
    /// A topic, by id: several topics can have had the same name.
    Topic(Uuid),
    /// Topic id and partition number.
    Partition(Uuid, i32),
    /// An index into the supplied replicas, and the name of its directory.
    Replica(u32, Arc<str>),
    /// One key of the dynamic configs of a resource.
    Config(ConfigResource, Arc<str>),
    /// A key of a broker's configuration file.
    StaticConfig(i32, Arc<str>),
    /// The effective value of a broker config, wherever it is set.
    EffectiveConfig(i32, Arc<str>),
    /// A broker config key, compared between all brokers.
    ConfigDifference(Arc<str>),
    /// One key of the client quotas of an entity.
    Quota(QuotaEntity, Arc<str>),
    /// The next producer id.
    ProducerIds,
    /// An access control entry, by its id.
    Acl(Uuid),
    /// Mechanism code and user name.
    Scram(i8, Arc<str>),
    /// A delegation token, by its id.
    Token(Arc<str>),
    /// A principal: `User:alice`.
    User(Arc<str>),
    /// A file that was read, as an index into [`Log::files`](crate::log::Log::files).
    File(usize),
    /// An ignored file, as an index into [`Log::ignored_files`](crate::log::Log::ignored_files).
    IgnoredFile(usize),
    /// A small file beside the log, such as `quorum-state`.
    SideFile(SideFile),
    /// An index into the retained problems.
    Problem(usize),
    /// An index into the log's transactions.
    Transaction(usize),
}

impl Id {
    pub(crate) fn kind(&self) -> Kind {
        match self {
            Self::Provenance => Kind::Provenance,
            Self::Feature(_) => Kind::Feature,
            Self::Broker(_) => Kind::Broker,
            Self::Controller(_) => Kind::Controller,
            Self::Voter(_) => Kind::Voter,
            Self::EpochLeader(_) => Kind::EpochLeader,
            Self::ZkMigration => Kind::ZkMigration,
            Self::Topic(_) => Kind::Topic,
            Self::Partition(..) => Kind::Partition,
            Self::Replica(..) => Kind::Replica,
            Self::Config(..) => Kind::Config,
            Self::StaticConfig(..) => Kind::StaticConfig,
            Self::EffectiveConfig(..) => Kind::EffectiveConfig,
            Self::ConfigDifference(_) => Kind::ConfigDifference,
            Self::Quota(..) => Kind::Quota,
            Self::ProducerIds => Kind::ProducerIds,
            Self::Acl(_) => Kind::Acl,
            Self::Scram(..) => Kind::Scram,
            Self::Token(_) => Kind::Token,
            Self::User(_) => Kind::User,
            Self::File(_) | Self::IgnoredFile(_) | Self::SideFile(_) => Kind::File,
            Self::Problem(_) => Kind::Problem,
            Self::Transaction(_) => Kind::Transaction,
        }
    }

    /// The topic id of a topic or partition.
    pub fn topic(&self) -> Option<Uuid> {
        match self {
            Self::Topic(id) | Self::Partition(id, _) => Some(*id),
            _ => None,
        }
    }

    /// The topic's name, if that name resolves to this topic. Two topics can share a name.
    #[doc(hidden)]
    pub fn topic_name_unless_taken<'a>(&self, image: &'a Image) -> Option<&'a str> {
        let id = self.topic()?;
        let Some(topic) = image.topics().by_id(id) else {
            return Some(image.unknowns()?.topic_name(id)?);
        };
        image.topics().is_reachable_by_name(topic).then(|| &**topic.name())
    }

    /// The unescaped name without the kind: `orders-0`, `3`, `TOPIC:orders/retention.ms`. `topic`
    /// is the topic name, if known.
    pub(crate) fn name(&self, topic: Option<&str>) -> String {
        let mut name = String::new();
        self.append_name(topic, &mut name);
        name
    }

    /// Like `name`, but appends to `out`.
    pub(super) fn append_name(&self, topic: Option<&str>, out: &mut String) {
        let name = match self {
            // Avoids allocating: there can be millions of partitions.
            Self::Topic(id) | Self::Partition(id, _) => {
                let out = if let Some(name) = topic { out.add(name) } else { out.add_uuid(*id) };
                if let Self::Partition(_, number) = self {
                    out.add("-").add_number(*number);
                }
                return;
            }
            Self::Provenance | Self::ZkMigration | Self::ProducerIds => String::new(),
            Self::Feature(name)
            | Self::Token(name)
            | Self::ConfigDifference(name)
            | Self::Replica(_, name) => name.to_string(),
            Self::Broker(id) | Self::Controller(id) | Self::Voter(id) => id.to_string(),
            Self::EpochLeader(epoch) => epoch.to_string(),
            Self::Config(resource, key) => {
                format!("{}:{}/{key}", ConfigResourceType(resource.kind), resource.name)
            }
            Self::StaticConfig(broker, key) | Self::EffectiveConfig(broker, key) => {
                format!("{broker}/{key}")
            }
            Self::Quota(entity, key) => format!("{}/{key}", quota_entity_name(entity)),
            Self::Acl(id) => id.to_string(),
            Self::User(name) => name.trim_prefix("User:").to_owned(),
            Self::Scram(mechanism, user) => format!("{user}/{}", ScramMechanism(*mechanism)),
            Self::SideFile(file) => file.name().to_owned(),
            Self::File(n) | Self::IgnoredFile(n) | Self::Problem(n) | Self::Transaction(n) => {
                n.to_string()
            }
        };
        out.push_str(&name);
    }

    /// An unescaped description: `partition orders-0`, `broker 3`,
    /// `config retention.ms of topic orders`.
    pub(crate) fn describe(&self, topic: Option<&str>) -> String {
        let kind = self.kind().name();
        match self {
            Self::Provenance | Self::ProducerIds => kind.replace('-', " "),
            Self::ZkMigration => "ZooKeeper migration".to_owned(),
            Self::Config(resource, key) => {
                let resource_type = ConfigResourceType(resource.kind)
                    .display_name()
                    .to_lowercase()
                    .replace('_', " ");
                match &*resource.name {
                    "" => format!("{kind} {key} of every {resource_type}"),
                    name => format!("{kind} {key} of {resource_type} {name}"),
                }
            }
            Self::StaticConfig(broker, key) => format!("static config {key} of broker {broker}"),
            Self::EffectiveConfig(broker, key) => {
                format!("effective config {key} of broker {broker}")
            }
            Self::Quota(entity, key) => format!("{kind} {key} of {}", quota_entity_name(entity)),
            Self::Scram(mechanism, user) => {
                format!("{} credential of user {user}", ScramMechanism(*mechanism).display_name())
            }
            Self::EpochLeader(epoch) => format!("leader of epoch {epoch}"),
            Self::Acl(id) => format!("ACL {id}"),
            _ => format!("{kind} {}", self.name(topic)),
        }
    }

    /// The tree path, quoted where needed. Topics are addressed by name if `topic` is given,
    /// otherwise by id. Files, problems and transactions are addressed by index.
    pub fn path(&self, topic: Option<&str>) -> String {
        let mut path = String::from("/");
        self.visit_path(topic, &mut |name| {
            tree_path::push(&mut path, name);
            true
        });
        path
    }

    /// The last component of the tree path, unescaped.
    pub(crate) fn last_path_component(&self) -> String {
        let mut leaf = String::new();
        self.visit_path(None, &mut |name| {
            name.clone_into(&mut leaf);
            true
        });
        leaf
    }

    /// Passes each component of the tree path to `visit` until it returns false. Returns whether
    /// all were accepted.
    pub(super) fn visit_path(
        &self,
        topic: Option<&str>,
        visit: &mut dyn FnMut(&str) -> bool,
    ) -> bool {
        let mut visit_all = |names: &[&str]| names.iter().all(|name| visit(name));
        match self {
            Self::Provenance => visit_all(&["image", "provenance"]),
            Self::Feature(name) if **name == *METADATA_VERSION => {
                visit_all(&["image", "features", "metadataVersion"])
            }
            Self::Feature(name) if **name == *KRAFT_VERSION => {
                visit_all(&["quorum", KRAFT_VERSION])
            }
            Self::Feature(name) => visit_all(&["image", "features", &format!("finalized_{name}")]),
            Self::Broker(id) | Self::EffectiveConfig(id, _) => {
                visit_all(&["image", "cluster", "brokers", &id.to_string()])
            }
            Self::ConfigDifference(_) => visit_all(&["static-configs"]),
            Self::Replica(..) => visit_all(&["image", "topics"]),
            Self::User(_) => visit_all(&["image", "scram"]),
            Self::Controller(id) => {
                visit_all(&["image", "cluster", "controllers", &id.to_string()])
            }
            Self::Voter(id) => visit_all(&["quorum", "voters", &id.to_string()]),
            Self::EpochLeader(epoch) => visit_all(&["quorum", "epoch-leaders", &epoch.to_string()]),
            Self::ZkMigration => visit_all(&["quorum", "zk-migration"]),
            // Format lazily: there can be millions of these, and most are rejected early.
            Self::Topic(id) => match topic {
                Some(name) => visit_all(&["image", "topics", "byName", name]),
                None => visit_all(&["image", "topics", "byId"]) && visit(&id.to_string()),
            },
            Self::Partition(id, number) => {
                Self::Topic(*id).visit_path(topic, visit) && visit(&number.to_string())
            }
            Self::Config(resource, key) => {
                visit_all(&["image", "configs", &entity_names::resource_shell_name(resource), key])
            }
            Self::StaticConfig(broker, key) => {
                visit_all(&["static-configs", &broker.to_string(), key])
            }
            Self::Quota(entity, key) => {
                visit_all(&["image", "clientQuotas", &entity_names::quota_shell_name(entity), key])
            }
            Self::ProducerIds => visit_all(&["image", "producerIds", "nextProducerId"]),
            Self::Acl(id) => visit_all(&["image", "acls", "byId", &id.to_string()]),
            Self::Scram(mechanism, user) => {
                visit_all(&["image", "scram", &mechanism_dir_name(*mechanism), user])
            }
            Self::Token(id) => visit_all(&["image", "delegationToken", id]),
            Self::File(n) | Self::IgnoredFile(n) => visit_all(&["files", &n.to_string()]),
            Self::SideFile(file) => visit_all(&["files", file.name()]),
            Self::Problem(n) => visit_all(&["problems", &n.to_string()]),
            Self::Transaction(n) => visit_all(&["transactions", &n.to_string()]),
        }
    }

    /// Whether Kafka's image tree includes this object. It omits quotas of default entities,
    /// credentials with unknown mechanisms, and everything outside the image.
    // Kafka: ClientQuotasImageNode, ScramImageNode.
    #[doc(hidden)]
    pub fn is_in_kafka_tree(&self) -> bool {
        match self {
            Self::Feature(name) => **name != *KRAFT_VERSION,
            Self::Quota(entity, _) => {
                !entity.is_empty() && entity.parts().all(|(_, name)| name.is_some())
            }
            Self::Scram(mechanism, _) => ScramMechanism(*mechanism).name().is_some(),
            _ => self.kind().is_in_kafka_tree(),
        }
    }
}

/// The directory of a SCRAM mechanism in the tree.
pub(crate) fn mechanism_dir_name(code: i8) -> String {
    ScramMechanism(code).name().map_or_else(|| format!("unknown-{code}"), str::to_owned)
}

/// The unescaped name of a quota entity: `user=alice,client-id=<default>`.
pub(crate) fn quota_entity_name(entity: &QuotaEntity) -> String {
    entity.parts().map(|(kind, name)| format!("{kind}={}", name.unwrap_or("<default>"))).join(",")
}
