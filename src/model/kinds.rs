//! The object kinds, with their names, fields, ids, tree paths and lookup in a state. Start here to add a kind.

use super::fields::{Field, brokers, configs, features, files, quorum, security, topics};
use super::{DerivedState, ObjectData, SideFile};
use crate::base::ids::{Epoch, NodeId, Uuid};
use crate::base::text::{Append as _, edit_distance, path};
use crate::image::{Entity, Image, KRAFT_VERSION, METADATA_VERSION, Resource, State, Topic, names};
use crate::kafka::codes::{ConfigResourceType, ScramMechanism};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

macro_rules! kinds {
    ($($kind:ident $name:literal $plural:literal $about:literal $fields:path;)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $(#[doc = $about] $kind,)*
        }

        impl Kind {
            /// All kinds, in diff order.
            pub const ALL: &'static [Self] = &[$(Self::$kind,)*];

            /// The name used in every command and format: `static-config`.
            pub fn name(self) -> &'static str {
                match self { $(Self::$kind => $name,)* }
            }

            /// The plural name: `static-configs`.
            pub fn plural(self) -> &'static str {
                match self { $(Self::$kind => $plural,)* }
            }

            /// A one-line description.
            pub fn about(self) -> &'static str {
                match self { $(Self::$kind => $about,)* }
            }

            fn own_fields(self) -> &'static [Field] {
                match self { $(Self::$kind => $fields,)* }
            }
        }
    };
}

kinds! {
    Provenance "provenance" "provenance" "where the state ends" quorum::PROVENANCE;
    Feature "feature" "features" "finalized features" features::FEATURE;
    Broker "broker" "brokers" "registered brokers" brokers::BROKER;
    Controller "controller" "controllers" "registered controllers, including decommissioned ones" brokers::CONTROLLER;
    Topic "topic" "topics" "topics, including any whose name another topic has taken" topics::TOPIC;
    Partition "partition" "partitions" "partitions of all topics" topics::PARTITION;
    Config "config" "configs" "dynamic configs, one key per row" configs::CONFIG;
    Quota "quota" "quotas" "client quotas, one key per row" configs::QUOTA;
    ProducerIds "producer-ids" "producer-ids" "the next producer id" configs::PRODUCER_IDS;
    Acl "acl" "acls" "access control entries" security::ACL;
    Scram "scram" "scram" "SCRAM credentials" security::SCRAM;
    Token "token" "tokens" "delegation tokens" security::TOKEN;
    Voter "voter" "voters" "voters of the quorum, dynamic or static" quorum::VOTER;
    EpochLeader "epoch-leader" "epoch-leaders" "leaders of the metadata log by epoch" quorum::EPOCH_LEADER;
    ZkMigration "zk-migration" "zk-migration" "the state of the ZooKeeper migration" quorum::ZK_MIGRATION;
    StaticConfig "static-config" "static-configs" "static configs that brokers reported" configs::STATIC_CONFIG;
    EffectiveConfig "effective-config" "effective-configs" "effective configs of each broker, and where they are set" configs::EFFECTIVE_CONFIG;
    ConfigDifference "config-difference" "config-differences" "broker configs that differ between brokers" configs::CONFIG_DIFFERENCE;
    Transaction "transaction" "transactions" "metadata transactions" files::TRANSACTION;
    File "file" "files" "files that were read or ignored, or are beside the log" files::FILE;
    Problem "problem" "problems" "what `audit` finds; in the tree, only what was found while reading" files::PROBLEM;
}

impl Kind {
    /// The kind's own fields, followed by those that locate the record that last set the object.
    pub fn fields(self) -> impl Iterator<Item = &'static Field> + Clone {
        let origin: &[Field] = match self {
            Self::File | Self::Problem | Self::Provenance | Self::ConfigDifference => &[],
            _ => files::ORIGIN,
        };
        self.own_fields().iter().chain(origin)
    }

    /// The fields that diffs compare: those that are neither derived nor part of the object's name.
    pub(crate) fn compared_fields(self) -> impl Iterator<Item = &'static Field> {
        self.fields().filter(|field| !field.is_derived() && !field.identity)
    }

    /// Looks up a kind by its singular or plural name.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name || kind.plural() == name)
    }

    /// Looks up a field, ignoring case, hyphens and underscores: `min-isr` finds `minIsr`.
    ///
    /// # Errors
    /// Fails if there is no such field. The error suggests the closest name.
    pub(crate) fn field(self, name: &str) -> Result<&'static Field, UnknownField> {
        let wanted = normalize_name(name);
        if let Some(field) = self.fields().find(|field| normalize_name(field.name) == wanted) {
            return Ok(field);
        }
        let candidates =
            self.fields().filter_map(|field| Some((edit_distance(&wanted, &normalize_name(field.name))?, field.name)));
        let nearest = candidates.min_by_key(|(edits, _)| *edits).map(|(_, name)| name);
        Err(UnknownField { kind: self, name: name.to_owned(), nearest })
    }

    /// Whether objects of this kind appear in diffs and histories.
    pub fn is_compared(self) -> bool {
        !matches!(self, Self::EffectiveConfig | Self::ConfigDifference | Self::Transaction | Self::File | Self::Problem)
    }

    /// Whether objects of this kind change on their own in normal operation.
    pub(crate) fn is_volatile(self) -> bool {
        matches!(self, Self::Provenance | Self::EpochLeader)
    }

    /// Whether Kafka's image tree includes this kind.
    pub(crate) fn is_in_kafka_tree(self) -> bool {
        self.is_compared()
            && !matches!(
                self,
                Self::Provenance | Self::Voter | Self::EpochLeader | Self::ZkMigration | Self::StaticConfig
            )
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

fn normalize_name(name: &str) -> String {
    name.chars().filter(|c| !matches!(c, '-' | '_')).flat_map(char::to_lowercase).collect()
}

/// The error for an unknown field name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnknownField {
    pub kind: Kind,
    /// The name as it was given.
    pub name: String,
    /// The closest existing field name.
    pub nearest: Option<&'static str>,
}

impl fmt::Display for UnknownField {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} have no field {}", self.kind.plural(), self.name)
    }
}

impl std::error::Error for UnknownField {}

/// The identity of an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Id {
    /// The last offset, epoch and time of the state.
    Provenance,
    /// Includes metadata.version and kraft.version.
    Feature(Arc<str>),
    Broker(i32),
    Controller(i32),
    Voter(i32),
    EpochLeader(Epoch),
    ZkMigration,
    Topic(Uuid),
    /// Topic id and partition number.
    Partition(Uuid, i32),
    Config(Resource, Arc<str>),
    /// A key of a broker's configuration file.
    StaticConfig(i32, Arc<str>),
    /// The effective value of a broker config, wherever it is set.
    EffectiveConfig(i32, Arc<str>),
    /// A broker config key, compared between all brokers.
    ConfigDifference(Arc<str>),
    Quota(Entity, Arc<str>),
    ProducerIds,
    Acl(Uuid),
    /// Mechanism code and user name.
    Scram(i8, Arc<str>),
    Token(Arc<str>),
    /// A file that was read, as an index into [`Log::files`](crate::log::Log::files).
    File(usize),
    /// An ignored file, as an index into [`Log::ignored_files`](crate::log::Log::ignored_files).
    IgnoredFile(usize),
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
            Self::Config(..) => Kind::Config,
            Self::StaticConfig(..) => Kind::StaticConfig,
            Self::EffectiveConfig(..) => Kind::EffectiveConfig,
            Self::ConfigDifference(_) => Kind::ConfigDifference,
            Self::Quota(..) => Kind::Quota,
            Self::ProducerIds => Kind::ProducerIds,
            Self::Acl(_) => Kind::Acl,
            Self::Scram(..) => Kind::Scram,
            Self::Token(_) => Kind::Token,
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
    pub fn topic_name<'a>(&self, image: &'a Image) -> Option<&'a str> {
        let topic = image.topics().by_id(self.topic()?)?;
        image.topics().is_reachable_by_name(topic).then(|| &**topic.name())
    }

    /// The unescaped name without the kind: `orders-0`, `3`, `TOPIC:orders/retention.ms`. `topic` is the topic name, if
    /// known.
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
                match topic {
                    Some(name) => out.add(name),
                    None => out.id(*id),
                };
                if let Self::Partition(_, number) = self {
                    out.add("-").number(*number);
                }
                return;
            }
            Self::Provenance | Self::ZkMigration | Self::ProducerIds => String::new(),
            Self::Feature(name) | Self::Token(name) | Self::ConfigDifference(name) => name.to_string(),
            Self::Broker(id) | Self::Controller(id) | Self::Voter(id) => id.to_string(),
            Self::EpochLeader(epoch) => epoch.to_string(),
            Self::Config(resource, key) => {
                format!("{}:{}/{key}", ConfigResourceType(resource.kind), resource.name)
            }
            Self::StaticConfig(broker, key) | Self::EffectiveConfig(broker, key) => format!("{broker}/{key}"),
            Self::Quota(entity, key) => format!("{}/{key}", entity_name(entity)),
            Self::Acl(id) => id.to_string(),
            Self::Scram(mechanism, user) => format!("{user}/{}", ScramMechanism(*mechanism)),
            Self::SideFile(file) => file.name().to_owned(),
            Self::File(n) | Self::IgnoredFile(n) | Self::Problem(n) | Self::Transaction(n) => n.to_string(),
        };
        out.push_str(&name);
    }

    /// An unescaped description: `partition orders-0`, `broker 3`, `config retention.ms of topic orders`.
    pub(crate) fn describe(&self, topic: Option<&str>) -> String {
        let kind = self.kind().name();
        match self {
            Self::Provenance | Self::ProducerIds => kind.replace('-', " "),
            Self::ZkMigration => "ZooKeeper migration".to_owned(),
            Self::Config(resource, key) => {
                let resource_type = ConfigResourceType(resource.kind).readable().to_string();
                let resource_type = resource_type.to_lowercase().replace('_', " ");
                match &*resource.name {
                    "" => format!("{kind} {key} of every {resource_type}"),
                    name => format!("{kind} {key} of {resource_type} {name}"),
                }
            }
            Self::StaticConfig(broker, key) => format!("static config {key} of broker {broker}"),
            Self::EffectiveConfig(broker, key) => format!("effective config {key} of broker {broker}"),
            Self::Quota(entity, key) => format!("{kind} {key} of {}", entity_name(entity)),
            Self::Scram(mechanism, user) => {
                format!("{} credential of user {user}", ScramMechanism(*mechanism).readable())
            }
            Self::EpochLeader(epoch) => format!("leader of epoch {epoch}"),
            Self::Acl(id) => format!("ACL {id}"),
            _ => format!("{kind} {}", self.name(topic)),
        }
    }

    /// The tree path, quoted where needed. Topics are addressed by name if `topic` is given, otherwise by id. Files,
    /// problems and transactions are addressed by index.
    pub fn path(&self, topic: Option<&str>) -> String {
        let mut path = String::from("/");
        self.visit_path(topic, &mut |name| {
            path::push(&mut path, name);
            true
        });
        path
    }

    /// The last component of the tree path, unescaped.
    pub(crate) fn leaf(&self) -> String {
        let mut leaf = String::new();
        self.visit_path(None, &mut |name| {
            name.clone_into(&mut leaf);
            true
        });
        leaf
    }

    /// Passes each component of the tree path to `take` until it returns false. Returns whether all were accepted.
    pub(super) fn visit_path(&self, topic: Option<&str>, visit: &mut dyn FnMut(&str) -> bool) -> bool {
        let mut visit_all = |names: &[&str]| names.iter().all(|name| visit(name));
        match self {
            Self::Provenance => visit_all(&["image", "provenance"]),
            Self::Feature(name) if **name == *METADATA_VERSION => visit_all(&["image", "features", "metadataVersion"]),
            Self::Feature(name) if **name == *KRAFT_VERSION => visit_all(&["quorum", KRAFT_VERSION]),
            Self::Feature(name) => visit_all(&["image", "features", &format!("finalized_{name}")]),
            Self::Broker(id) | Self::EffectiveConfig(id, _) => {
                visit_all(&["image", "cluster", "brokers", &id.to_string()])
            }
            Self::ConfigDifference(_) => visit_all(&["static-configs"]),
            Self::Controller(id) => visit_all(&["image", "cluster", "controllers", &id.to_string()]),
            Self::Voter(id) => visit_all(&["quorum", "voters", &id.to_string()]),
            Self::EpochLeader(epoch) => visit_all(&["quorum", "epoch-leaders", &epoch.to_string()]),
            Self::ZkMigration => visit_all(&["quorum", "zk-migration"]),
            // Format lazily: there can be millions of these, and most are rejected early.
            Self::Topic(id) | Self::Partition(id, _) => {
                visit_all(&["image", "topics"])
                    && match topic {
                        Some(name) => visit_all(&["byName", name]),
                        None => visit_all(&["byId"]) && visit_all(&[&id.to_string()]),
                    }
                    && match self {
                        Self::Partition(_, number) => visit_all(&[&number.to_string()]),
                        _ => true,
                    }
            }
            Self::Config(resource, key) => visit_all(&["image", "configs", &names::resource(resource), key]),
            Self::StaticConfig(broker, key) => visit_all(&["static-configs", &broker.to_string(), key]),
            Self::Quota(entity, key) => visit_all(&["image", "clientQuotas", &names::entity(entity), key]),
            Self::ProducerIds => visit_all(&["image", "producerIds", "nextProducerId"]),
            Self::Acl(id) => visit_all(&["image", "acls", "byId", &id.to_string()]),
            Self::Scram(mechanism, user) => visit_all(&["image", "scram", &mechanism_name(*mechanism), user]),
            Self::Token(id) => visit_all(&["image", "delegationToken", id]),
            Self::File(n) | Self::IgnoredFile(n) => visit_all(&["files", &n.to_string()]),
            Self::SideFile(file) => visit_all(&["files", file.name()]),
            Self::Problem(n) => visit_all(&["problems", &n.to_string()]),
            Self::Transaction(n) => visit_all(&["transactions", &n.to_string()]),
        }
    }

    /// Whether Kafka's image tree includes this object. It omits quotas of default entities, credentials with unknown
    /// mechanisms, and everything outside the image.
    // Kafka: ClientQuotasImageNode, ScramImageNode.
    pub fn is_in_kafka_tree(&self) -> bool {
        match self {
            Self::Feature(name) => **name != *KRAFT_VERSION,
            Self::Quota(entity, _) => !entity.is_empty() && entity.parts().all(|(_, name)| name.is_some()),
            Self::Scram(mechanism, _) => ScramMechanism(*mechanism).name().is_some(),
            _ => self.kind().is_in_kafka_tree(),
        }
    }
}

/// The directory of a SCRAM mechanism in the tree.
pub(crate) fn mechanism_name(code: i8) -> String {
    ScramMechanism(code).name().map_or_else(|| format!("unknown-{code}"), str::to_owned)
}

/// The unescaped name of a quota entity: `user=alice,client-id=<default>`.
pub(crate) fn entity_name(entity: &Entity) -> String {
    let parts = entity.parts().map(|(kind, name)| format!("{kind}={}", name.unwrap_or("<default>")));
    parts.collect::<Vec<_>>().join(",")
}

/// Looks up an object's data in `state`.
pub(crate) fn find_data<'a>(state: &'a State, id: &Id) -> Option<ObjectData<'a>> {
    let image = state.image();
    Some(match id {
        Id::Transaction(n) => ObjectData::Transaction(state.transactions().get(*n)?),
        Id::File(n) => ObjectData::File(image.log().files().get(*n)?),
        Id::IgnoredFile(n) => ObjectData::IgnoredFile(image.log().ignored_files().get(*n)?),
        Id::SideFile(_) => ObjectData::Derived,
        Id::Problem(n) => ObjectData::Problem(state.defects().stored().get(*n)?, state.diagnosed().get(*n)),
        Id::Voter(id) if image.quorum().voters().is_none() => {
            let leader_change = image.quorum().leaders().last().map(|leader| leader.record);
            image.quorum().voter_ids().contains(&NodeId(*id)).then_some(ObjectData::StaticVoter(leader_change))?
        }
        _ => return find_data_in_image(image, id),
    })
}

/// Looks up a cluster object's data in `image`.
pub(crate) fn find_data_in_image<'a>(image: &'a Image, id: &Id) -> Option<ObjectData<'a>> {
    let cluster = image.cluster();
    Some(match id {
        Id::Provenance => ObjectData::Provenance(image.provenance()),
        Id::Feature(name) if **name == *METADATA_VERSION => {
            let level = image.features().metadata_version();
            ObjectData::Level(level.map(|(level, _)| level), level.map(|(_, record)| record))
        }
        Id::Feature(name) if **name == *KRAFT_VERSION => {
            let record = image.quorum().kraft_version().map(|(_, record)| record);
            ObjectData::Level(image.kraft_level(), record)
        }
        Id::Feature(name) => ObjectData::Level(Some(image.features().level(name)), image.features().record(name)),
        Id::Broker(id) => ObjectData::Broker(cluster.brokers().get(id)?),
        Id::StaticConfig(id, _) => ObjectData::Broker(cluster.brokers().get(id)?),
        Id::Controller(id) => ObjectData::Controller(cluster.controllers().get(id)?),
        Id::Voter(id) => {
            let set = image.quorum().voters()?;
            // If an id appears twice, the last entry wins.
            ObjectData::Voter(set.voters.iter().rfind(|voter| voter.id.0 == *id)?, set.record)
        }
        Id::EpochLeader(epoch) => ObjectData::EpochLeader(image.quorum().leader_of(*epoch)?),
        Id::ZkMigration => {
            let (code, record) = image.migration()?;
            ObjectData::ZkMigration(code, record)
        }
        Id::Topic(id) => ObjectData::Topic(image.topics().by_id(*id)?),
        Id::Partition(id, number) => {
            let topic = image.topics().by_id(*id)?;
            ObjectData::Partition(Some(topic), topic.partition(*number)?)
        }
        Id::Config(resource, key) => ObjectData::Record(*image.configs().get(resource)?.get(key)?),
        Id::EffectiveConfig(..) | Id::ConfigDifference(_) => ObjectData::Derived,
        Id::Quota(entity, key) => {
            let quota = image.quotas().get(entity)?.get(key)?;
            ObjectData::Quota(quota.value, quota.record)
        }
        Id::ProducerIds => {
            let next = image.producer_ids();
            // Kafka: ProducerIdsImage.EMPTY is -1, and a record can also contain -1.
            ObjectData::ProducerIds(
                next.map(|(next, _)| next).filter(|next| *next != -1),
                next.map(|(_, record)| record),
            )
        }
        Id::Acl(id) => ObjectData::Record(image.acls().get(id)?),
        Id::Scram(mechanism, user) => ObjectData::Record(image.scram().get(&(*mechanism, user.clone()))?),
        Id::Token(id) => ObjectData::Record(image.tokens().get(id)?),
        Id::Transaction(_) | Id::File(_) | Id::IgnoredFile(_) | Id::SideFile(_) | Id::Problem(_) => return None,
    })
}

/// The ids of all objects of a kind, in order.
pub fn ids(state: &State, kind: Kind) -> Vec<Id> {
    let image = state.image();
    match kind {
        Kind::Transaction => (0..state.transactions().len()).map(Id::Transaction).collect(),
        Kind::Problem => (0..state.defects().stored().len()).map(Id::Problem).collect(),
        Kind::File => {
            let read = (0..image.log().files().len()).map(Id::File);
            let side = SideFile::ALL.into_iter().filter(|file| file.content(image.log().side_files()).is_some());
            let ignored = (0..image.log().ignored_files().len()).map(Id::IgnoredFile);
            read.chain(ignored).chain(side.map(Id::SideFile)).collect()
        }
        Kind::EffectiveConfig | Kind::ConfigDifference => DerivedState::new(state).ids(kind),
        // Snapshots do not name static voters, so these are left out of diffs.
        Kind::Voter if image.quorum().voters().is_none() => {
            let voters: BTreeSet<_> = image.quorum().voter_ids().into_iter().collect();
            voters.into_iter().map(|id| Id::Voter(id.0)).collect()
        }
        _ => ids_in_image(image, kind),
    }
}

/// Like `ids`, but only for kinds that appear in diffs.
pub(crate) fn ids_in_image(image: &Image, kind: Kind) -> Vec<Id> {
    let cluster = image.cluster();
    match kind {
        Kind::Provenance => vec![Id::Provenance],
        Kind::ProducerIds => vec![Id::ProducerIds],
        Kind::Feature => {
            let known = [METADATA_VERSION, KRAFT_VERSION].map(|name| Id::Feature(name.into()));
            known.into_iter().chain(image.features().others().map(|(name, ..)| Id::Feature(name.clone()))).collect()
        }
        Kind::Broker => cluster.brokers().keys().copied().map(Id::Broker).collect(),
        Kind::Controller => cluster.controllers().keys().copied().map(Id::Controller).collect(),
        Kind::Voter => {
            let set = image.quorum().voters().into_iter().flat_map(|set| &set.voters);
            let mut ids: Vec<Id> = set.map(|voter| Id::Voter(voter.id.0)).collect();
            ids.sort();
            ids.dedup();
            ids
        }
        Kind::EpochLeader => {
            let mut ids: Vec<Id> = image.quorum().leaders().iter().map(|l| Id::EpochLeader(l.epoch)).collect();
            ids.sort();
            ids.dedup();
            ids
        }
        Kind::ZkMigration => image.migration().map(|_| Id::ZkMigration).into_iter().collect(),
        Kind::Topic => image.topics().sorted_by_name().map(|topic| Id::Topic(topic.id())).collect(),
        Kind::Partition => {
            let partition_ids = |topic: &Arc<Topic>| {
                let id = topic.id();
                topic.partitions().iter().map(|p| Id::Partition(id, p.id())).collect::<Vec<_>>()
            };
            image.topics().sorted_by_name().flat_map(partition_ids).collect()
        }
        Kind::Config => {
            let all = image.configs().iter();
            all.flat_map(|(resource, keys)| keys.keys().map(|key| Id::Config(resource.clone(), key.clone()))).collect()
        }
        Kind::StaticConfig => cluster.brokers().keys().flat_map(|&id| static_config_ids(image, id)).collect(),
        Kind::Quota => {
            let all = image.quotas().iter();
            all.flat_map(|(entity, keys)| keys.keys().map(|key| Id::Quota(entity.clone(), key.clone()))).collect()
        }
        Kind::Acl => image.acls().iter().map(|(id, _)| Id::Acl(*id)).collect(),
        Kind::Scram => image.scram().iter().map(|((mechanism, user), _)| Id::Scram(*mechanism, user.clone())).collect(),
        Kind::Token => image.tokens().iter().map(|(id, _)| Id::Token(id.clone())).collect(),
        Kind::EffectiveConfig | Kind::ConfigDifference | Kind::Transaction | Kind::File | Kind::Problem => Vec::new(),
    }
}

/// The static configs that a broker reported, sorted by key.
pub(crate) fn static_config_ids(image: &Image, broker: i32) -> Vec<Id> {
    let registration = image.cluster().brokers().get(&broker).map(|broker| broker.registration);
    let record = registration.and_then(|at| image.records().broker(at));
    let configs = record.and_then(|record| record.static_configs.present());
    let keys = configs.into_iter().flat_map(|configs| configs.iter()).map(|config| config.name.to_str().into());
    let mut ids: Vec<Id> = keys.map(|key| Id::StaticConfig(broker, key)).collect();
    ids.sort();
    ids.dedup();
    ids
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashSet;

    #[test]
    fn field_names_are_unique_after_normalization() {
        for kind in Kind::ALL.iter().copied() {
            let mut seen = HashSet::new();
            for field in kind.fields() {
                let name = field.name;
                assert!(seen.insert(normalize_name(name)), "{kind} has two fields {name}");
                assert_eq!(kind.field(name), Ok(field));
                assert!(!field.description.is_empty(), "{name}");
                assert!(name.chars().all(|c| c.is_ascii_alphanumeric()), "{name}");
                // Filter keywords are reserved.
                let reserved = ["and", "or", "not", "in", "is", "null", "contains", "len"];
                assert!(!reserved.contains(&name), "{name}");
            }
            assert!(kind.fields().any(|field| field.usual), "{kind}");
            assert_eq!(Kind::from_name(kind.name()), Some(kind));
            assert_eq!(Kind::from_name(kind.plural()), Some(kind));
        }
        assert_eq!(Kind::Partition.field("Under-Min_ISR").unwrap().name, "underMinIsr");
        assert_eq!(Kind::Partition.field("isrcount2").unwrap_err().nearest, Some("isrCount"));
    }
}
