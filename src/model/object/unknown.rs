//! Which objects and fields are unknown in a state before the oldest snapshot. A derived field is
//! unknown if anything that it needs is.

use crate::base::caveat::{Caveat, CaveatCode};
use crate::base::text::{Thousands, counted, join_and};
use crate::image::rewind::{Key, UnknownObject};
use crate::image::{Broker, ConfigResource, FieldSet, Image, Needs, Partition, Topic, Unknowns};
use crate::kafka::codes::ConfigResourceType;
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::{MAIN_TOPIC_KEYS, topic_config_override};
use crate::model::known::KnownImage;
use crate::model::{DerivedState, Field, Id, Kind, Object, ObjectData, Value};
use std::collections::BTreeMap;
use std::fmt;

/// How to get an answer in place of "unknown".
pub(crate) const OLDER_SNAPSHOT_HELP: &str =
    "to go further back, also pass an older snapshot from another node or a backup";

/// How unknown values from before the oldest snapshot affect an answer. The greater includes the
/// lesser.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum UnknownPast {
    Values,
    /// A list may also lack entries.
    Entries,
}

/// The caveat of such an answer, as a clause.
impl fmt::Display for UnknownPast {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Values => "this is before the oldest snapshot, so some values may be unknown (?)",
            Self::Entries => {
                "before the oldest snapshot, values may be unknown (?) and entries missing"
            }
        })
    }
}

impl From<UnknownPast> for Caveat {
    fn from(doubt: UnknownPast) -> Self {
        Self::doubt(CaveatCode::UnknownPast, doubt.to_string())
    }
}

impl Key {
    /// `None` for the voters, which are unknown only all together.
    pub(crate) fn to_id(&self) -> Option<Id> {
        Some(match self.clone() {
            Self::Topic(id) => Id::Topic(id),
            Self::Feature(name) => Id::Feature(name),
            Self::Broker(id) => Id::Broker(id),
            Self::Controller(id) => Id::Controller(id),
            Self::Config(resource, name) => Id::Config(resource, name),
            Self::Quota(entity, name) => Id::Quota(entity, name),
            Self::ProducerIds => Id::ProducerIds,
            Self::Acl(id) => Id::Acl(id),
            Self::Scram(mechanism, user) => Id::Scram(mechanism, user),
            Self::Token(id) => Id::Token(id),
            Self::Voters => return None,
        })
    }

    fn from_id(id: &Id) -> Option<Self> {
        Some(match id.clone() {
            Id::Topic(id) | Id::Partition(id, _) => Self::Topic(id),
            Id::Feature(name) => Self::Feature(name),
            Id::Broker(id) | Id::StaticConfig(id, _) => Self::Broker(id),
            Id::Controller(id) => Self::Controller(id),
            Id::Config(resource, name) => Self::Config(resource, name),
            Id::Quota(entity, name) => Self::Quota(entity, name),
            Id::ProducerIds => Self::ProducerIds,
            Id::Acl(id) => Self::Acl(id),
            Id::Scram(mechanism, user) => Self::Scram(mechanism, user),
            Id::Token(id) => Self::Token(id),
            Id::Voter(_) => Self::Voters,
            _ => return None,
        })
    }

    fn kind(&self) -> Kind {
        self.to_id().map_or(Kind::Voter, |id| id.kind())
    }
}

impl Kind {
    /// What must be known of a state to list these objects.
    pub(crate) fn table_needs(self) -> Needs {
        match self {
            Self::EffectiveConfig | Self::ConfigDifference => Needs::BrokerConfigs,
            Self::Problem => Needs::Health,
            _ => Needs::Nothing,
        }
    }
}

impl Unknowns {
    /// Set if nothing but its ID is known of an object.
    pub(crate) fn object(&self, id: &Id) -> Option<UnknownObject> {
        self.objects().get(&Key::from_id(id)?).copied()
    }

    /// Whether anything about an object is unknown. A topic includes its replicas and configs.
    pub(crate) fn affects(&self, id: &Id, image: &Image) -> bool {
        match id {
            _ if self.object(id).is_some() => true,
            Id::Broker(id) => !self.of_broker(*id).is_empty(),
            Id::StaticConfig(id, _) => self.of_broker(*id).has_any(FieldSet::REGISTRATION),
            Id::Partition(topic, number) => !self.of_partition(*topic, *number).is_empty(),
            Id::Topic(id) => image.topics().by_id(*id).is_some_and(|topic| {
                let mut unknown =
                    topic.partitions().iter().map(|it| self.of_partition(*id, it.id()));
                self.topic_config_keys(topic).next().is_some()
                    || unknown.any(|fields| fields.has_any(FieldSet::ASSIGNMENT))
            }),
            _ => false,
        }
    }

    /// The objects of a kind of which nothing else is known.
    pub(crate) fn ids(&self, kind: Kind) -> impl Iterator<Item = Id> {
        self.objects().keys().filter_map(Key::to_id).filter(move |id| id.kind() == kind)
    }

    /// Whether there may be objects of a kind of which not even the ID is known.
    pub(crate) fn may_hide(&self, kind: Kind) -> bool {
        match kind {
            Kind::Partition | Kind::Config => self.has_nameless_topic(),
            Kind::Voter => self.objects().contains_key(&Key::Voters),
            Kind::StaticConfig => !self.knows_registrations(),
            Kind::User => self.has_any_acl() || self.has_any_token(),
            _ => false,
        }
    }

    fn topic_config_keys(&self, topic: &Topic) -> impl Iterator<Item = &str> {
        let kind = ConfigResourceType::TOPIC.0;
        self.configs_of(ConfigResource { kind, name: topic.name().clone() }).map(AsRef::as_ref)
    }

    /// Whether all dynamic configs are known that could set a topic's min.insync.replicas.
    pub(crate) fn knows_min_isr_configs(&self, image: &Image, topic: &Topic) -> bool {
        let mut unknown = self.topic_config_keys(topic).chain(self.broker_config_keys());
        sets_min_isr(image, topic) || unknown.all(|key| key != MIN_ISR_KEY)
    }

    /// How many objects of each kind are wholly or partly unknown.
    pub(crate) fn counts(&self) -> BTreeMap<Kind, u64> {
        let mut counts = BTreeMap::from([
            (Kind::Broker, self.brokers().count() as u64),
            (Kind::Partition, self.of_each_partition().count() as u64),
        ]);
        for key in self.objects().keys() {
            *counts.entry(key.kind()).or_default() += 1;
        }
        counts.retain(|_, count| *count > 0);
        counts
    }

    /// A clause that says how much is unknown.
    pub(crate) fn describe(&self) -> String {
        let mut parts = Vec::new();
        for (kind, count) in self.counts() {
            let count = Thousands(count);
            parts.push(match kind {
                Kind::Voter => "the voters".to_owned(),
                Kind::ProducerIds => "the producer IDs".to_owned(),
                Kind::Acl => counted(count, "ACL", "ACLs"),
                Kind::Scram => counted(count, "credential", "credentials"),
                _ => counted(count, kind.name(), kind.plural()),
            });
        }
        let objects = if parts.len() <= 3 {
            join_and(parts)
        } else {
            format!("{} objects", Thousands(self.counts().values().sum()))
        };
        format!("this is before the oldest snapshot, so some values of {objects} are unknown (?)")
    }
}

fn sets_min_isr(image: &Image, topic: &Topic) -> bool {
    image.configs().for_topic(topic.name()).is_some_and(|all| all.contains_key(MIN_ISR_KEY))
}

/// A state with unknowns.
#[derive(Clone, Copy)]
struct Partial<'a> {
    image: &'a Image,
    unknowns: &'a Unknowns,
}

impl Field {
    /// What to show in place of the value, unless that is known.
    #[inline]
    pub(crate) fn unknown_value(
        &self,
        object: &Object<'_>,
        derived: Option<&DerivedState<'_>>,
    ) -> Option<Value> {
        let image = object.partial_image()?;
        Partial { image, unknowns: image.unknowns()? }.unknown_value(self, object, derived)
    }
}

impl Object<'_> {
    /// The names of those of its `fields` that are unknown.
    pub(crate) fn unknown_fields(
        &self,
        fields: impl Iterator<Item = &'static Field>,
        derived: &DerivedState<'_>,
    ) -> Vec<&'static str> {
        let unknown = fields.filter(|field| field.unknown_value(self, Some(derived)).is_some());
        unknown.map(|field| field.name).collect()
    }
}

impl Partial<'_> {
    fn unknown_value(
        self,
        field: &Field,
        object: &Object<'_>,
        derived: Option<&DerivedState<'_>>,
    ) -> Option<Value> {
        let is_known = match object.data() {
            _ if field.is_identity => true,
            ObjectData::Unknown if field.is_topic_name() => object.topic_name().is_some(),
            // These follow from the ID.
            ObjectData::Unknown => {
                matches!(field.name, "id" | "user" | "clientId" | "ip" | "defaultFor")
            }
            ObjectData::Broker(broker) => return self.of_broker(field, broker, derived),
            _ if field.is_about_origin() => true,
            ObjectData::Topic(topic) => return self.of_topic(field, topic, derived),
            ObjectData::Partition(Some(topic), partition) => {
                self.knows_of_partition(field.name, topic, partition)
            }
            ObjectData::Partition(None, _) => false,
            _ if !field.depends_on_state() => true,
            _ if field.name == "levelName" => !self.unknowns.may_hide(Kind::Voter),
            _ if matches!(object.id(), Id::Scram(..) | Id::Token(_) | Id::EpochLeader(_)) => true,
            _ => match object.id() {
                Id::User(principal) => derived
                    .is_some_and(|derived| self.knows_of_user(field.name, principal, derived)),
                _ => Needs::BrokerConfigs.are_met_by(self.image),
            },
        };
        (!is_known).then_some(Value::Unknown)
    }

    fn knows_of_user(self, field: &str, principal: &str, derived: &DerivedState<'_>) -> bool {
        let Some(user) = derived.users().get(principal) else { return false };
        let knows_settings = || KnownImage::new(self.image).require_static_configs().is_ok();
        match field {
            "login" => KnownImage::new(self.image).require_logins(user).is_ok(),
            "quotas" => user.unknown_quotas.is_empty(),
            "aclCount" => !self.unknowns.has_any_acl(),
            "superUser" => knows_settings(),
            _ => knows_settings() && !self.unknowns.has_any_acl(),
        }
    }

    fn knows_of_partition(self, field: &str, topic: &Topic, partition: &Partition) -> bool {
        use FieldSet as F;
        let unknown = self.unknowns.of_partition(topic.id(), partition.id());
        let knows_brokers =
            || self.unknowns.knows_registrations() && self.unknowns.brokers().next().is_none();
        let knows_min_isr = || self.knows_min_isr(topic, !unknown.has_any(F::LEADER));

        let needed = match field {
            "directories" if self.image.partition_view(partition).directories.is_listed() => {
                F::DIRECTORIES
            }
            "minIsr" | "minIsrFrom" if knows_min_isr() => F::NONE,
            "atMinIsr" if knows_min_isr() => F::ISR,
            "underMinIsr" | "leaderNotLive" if partition.is_offline() => F::LEADER,
            "underMinIsr" if knows_min_isr() => F::LEADER | F::ISR | F::REPLICAS,
            "racks" if self.unknowns.knows_registrations() => F::REPLICAS,
            "leaderNotLive" if knows_brokers() => F::LEADER,
            "offlineReason" if !partition.is_offline() => F::LEADER,
            "offlineReason" if knows_brokers() => F::ALL,
            _ => {
                return needs_of_partition_field(field)
                    .is_some_and(|needed| !unknown.has_any(needed));
            }
        };
        !unknown.has_any(needed)
    }

    /// An unknown config never falls through to a default.
    fn knows_min_isr(self, topic: &Topic, knows_leader: bool) -> bool {
        if sets_min_isr(self.image, topic) {
            return true;
        }

        let setters = self.image.configs().for_brokers();
        let setters = setters.filter(|(_, configs)| configs.contains_key(MIN_ISR_KEY));
        let is_only_cluster_wide = setters.map(|(resource, _)| &*resource.name).eq([""]);
        self.unknowns.knows_min_isr_configs(self.image, topic)
            && (is_only_cluster_wide || (knows_leader && self.unknowns.knows_registrations()))
    }

    /// Whether all is known that decides a topic's effective value of a config.
    fn knows_topic_value(
        self,
        topic: &Topic,
        key: &str,
        derived: Option<&DerivedState<'_>>,
    ) -> bool {
        if topic_config_override(self.image, topic, key).is_some() {
            return true;
        }

        let Some(inherited) = derived.and_then(|it| it.topic_column(key)) else { return false };
        let mut partitions = topic.partitions().iter();
        self.unknowns.topic_config_keys(topic).all(|unknown| unknown != key)
            && !inherited.has_unknown_past
            && (!inherited.depends_on_replicas()
                || partitions.all(|it| self.knows_of_partition("replicas", topic, it)))
    }

    fn of_topic(
        self,
        field: &Field,
        topic: &Topic,
        derived: Option<&DerivedState<'_>>,
    ) -> Option<Value> {
        let knows = |name, partition| self.knows_of_partition(name, topic, partition);
        let mut partitions = topic.partitions().iter();
        let is_known = match field.name {
            "name" | "id" | "nameTaken" | "partitions" | "mirrorName" | "mirrorDesiredState" => {
                true
            }
            "configs" => self.unknowns.topic_config_keys(topic).next().is_none(),
            "configsDiffer" => {
                MAIN_TOPIC_KEYS.iter().all(|key| self.knows_topic_value(topic, key, derived))
            }
            // A local retention may be that of the whole topic.
            key if field.is_named_after_config() => [key, key.trim_start_matches("local.")]
                .iter()
                .all(|key| self.knows_topic_value(topic, key, derived)),
            "replicationFactor" => partitions
                .next()
                .is_none_or(|first| knows("replicas", first) && knows("addingReplicas", first)),
            // The others add up the field of the same name in each partition.
            name => partitions.all(|partition| knows(name, partition)),
        };
        if is_known {
            return None;
        }

        let is_counted: fn(&Partition) -> bool = match field.name {
            "offline" | "underMinIsr" => Partition::is_offline,
            "underReplicated" => Partition::is_under_replicated,
            "reassigning" => Partition::is_reassigning,
            _ => return Some(Value::Unknown),
        };
        let counted =
            topic.partitions().iter().filter(|it| knows(field.name, it) && is_counted(it));
        Some(at_least(counted.count() as u64))
    }

    fn of_broker(
        self,
        field: &Field,
        broker: &Broker,
        derived: Option<&DerivedState<'_>>,
    ) -> Option<Value> {
        let needed = match field.name {
            "epoch" | Field::CAN_STOP => FieldSet::NONE,
            "fenced" => FieldSet::FENCED,
            "inControlledShutdown" => FieldSet::SHUTDOWN,
            "state" | "since" => FieldSet::PHASE,
            "logDirs" => FieldSet::LOG_DIRS,
            "overrides" if !Needs::BrokerConfigs.are_met_by(self.image) => {
                return Some(Value::Unknown);
            }
            "cordonedLogDirs" => FieldSet::REGISTRATION | FieldSet::CORDONED_DIRS,
            "leads" => {
                let count = derived?.broker_load(broker.id).leader_count;
                return derived?.lacks_in_partitions(FieldSet::LEADER).then(|| at_least(count));
            }
            "replicaCount" => {
                let count = derived?.broker_load(broker.id).replica_count;
                return derived?.lacks_in_partitions(FieldSet::REPLICAS).then(|| at_least(count));
            }
            // These fields of a static config compare it with those of the other brokers.
            "default" | "differs" if !self.unknowns.knows_nodes() => return Some(Value::Unknown),
            _ => FieldSet::REGISTRATION,
        };
        self.unknowns.of_broker(broker.id).has_any(needed).then_some(Value::Unknown)
    }
}

fn at_least(count: u64) -> Value {
    if count == 0 { Value::Unknown } else { Value::AtLeast(count) }
}

/// What a field is made from. `None` if it needs more than its own partition.
pub(super) fn needs_of_partition_field(field: &str) -> Option<FieldSet> {
    use FieldSet as F;
    Some(match field {
        "leader" | "leaderSince" | "offline" => F::LEADER,
        "replicas" | "replicaCount" | "preferredLeader" => F::REPLICAS,
        "isr" | "isrCount" => F::ISR,
        "addingReplicas" => F::ADDING,
        "removingReplicas" => F::REMOVING,
        "elr" => F::ELR,
        "lastKnownElr" => F::LAST_KNOWN_ELR,
        // Without a list, each replica counts as MIGRATING.
        "directories" => F::DIRECTORIES | F::REPLICAS,
        "leaderRecoveryState" => F::RECOVERY,
        "leaderEpoch" => F::LEADER_EPOCH,
        "partitionEpoch" => F::PARTITION_EPOCH,
        "underReplicated" => F::REPLICATION,
        "notPreferredLeader" => F::LEADER | F::REPLICAS,
        "reassigning" => F::ADDING | F::REMOVING,
        _ => return None,
    })
}
