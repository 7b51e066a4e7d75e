//! The objects of a plan, named without the IDs that Kafka generates.

use super::Mistake;
use super::line::Entry;
use crate::base::ids::Uuid;
use crate::diff::Difference;
use crate::diff::selection::compared_kinds;
use crate::image::entity_names::quota_shell_name;
use crate::image::{ConfigResource, Image, QuotaEntity};
use crate::kafka::codes::{
    AclOperation, AclPatternType, AclPermissionType, AclResourceType, ConfigResourceType,
    ScramMechanism,
};
use crate::model::access::{Acl, AclBinding};
use crate::model::{AclPattern, Id, Kind, ObjectKey, RecordSubject};
use crate::record::Text;
use std::fmt;

/// The fields of an ACL.
pub(super) const ACL_KEYS: [&str; 7] = [
    "principal",
    "permissionType",
    "operation",
    "resourceType",
    "resourceName",
    "patternType",
    "host",
];

/// An object, as it is known in a rehearsal and in the real cluster alike.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Target {
    Topic(String),
    Partition(String, i32),
    Acl(AclBinding),
    Other(Id),
}

impl Target {
    /// `images` are the two that were compared.
    pub(super) fn of(difference: &Difference, [before, after]: [&Image; 2]) -> Self {
        let topic = |id: &Uuid| difference.topic_name.clone().unwrap_or_else(|| id.to_string());
        match &difference.id {
            Id::Topic(id) => Self::Topic(topic(id)),
            Id::Partition(id, number) => Self::Partition(topic(id), *number),
            Id::Acl(_) => {
                let sides = [(after, difference.after_record), (before, difference.before_record)];
                let mut sides = sides.into_iter();
                let acl =
                    sides.find_map(|(image, record)| Acl::read(image.records(), record?, false));
                acl.map_or_else(|| Self::Other(difference.id.clone()), |it| Self::Acl(it.binding))
            }
            id => Self::Other(id.clone()),
        }
    }

    pub(super) fn topic_config(topic: &str, key: &str) -> Self {
        let resource = ConfigResource { kind: ConfigResourceType::TOPIC.0, name: topic.into() };
        Self::Other(Id::Config(resource, key.into()))
    }

    /// Splits the `object` of a change into its kind and its name.
    pub(super) fn split(object: &str) -> Result<(Kind, &str), Mistake> {
        let (kind, name) = object.trim().split_once(':').unwrap_or((object.trim(), ""));
        if let Some(kind) = compared_kinds().find(|it| it.name().eq_ignore_ascii_case(kind)) {
            // A user's name may begin with white space.
            return Ok((kind, if kind == Kind::Scram { name } else { name.trim_start() }));
        }

        let kinds: Vec<&str> = compared_kinds().map(Kind::name).collect();
        let mistake = Mistake::new(format!("'{object}' does not begin with a kind of object"));
        if !object.contains(':') {
            return Err(mistake.with_help("write it as in topic:orders or partition:orders-3"));
        }
        Err(mistake.with_choices(kind, &kinds))
    }

    /// The inverse of [`Id::name`]. `path` is where a diff has the object in the tree, or empty.
    pub(super) fn parse(kind: Kind, name: &str, path: &str) -> Result<Self, Mistake> {
        let malformed = || {
            Mistake::new(format!("'{kind}:{name}' does not name one object"))
                .with_help(format!("write it as in {kind}:{}", example_name(kind)))
        };
        let number = |text: &str| text.parse::<i32>().map_err(|_| malformed());
        let owner_and_key =
            || name.rsplit_once('/').filter(|(_, key)| !key.is_empty()).ok_or_else(malformed);
        let id = match kind {
            Kind::ProducerIds => Id::ProducerIds,
            Kind::ZkMigration => Id::ZkMigration,
            _ if name.is_empty() => return Err(malformed()),
            Kind::Topic | Kind::Partition if name.contains(['*', '?', '{']) => {
                return Err(malformed().with_help("a plan has no wildcards; see --ignore"));
            }
            Kind::Topic => return Ok(Self::Topic(name.to_owned())),
            Kind::Partition => {
                let (topic, partition) = name.rsplit_once('-').ok_or_else(malformed)?;
                return Ok(Self::Partition(topic.to_owned(), number(partition)?));
            }
            Kind::Feature => Id::Feature(name.into()),
            Kind::Token => Id::Token(name.into()),
            Kind::Broker => Id::Broker(number(name)?),
            Kind::Controller => Id::Controller(number(name)?),
            Kind::Voter => Id::Voter(number(name)?),
            Kind::StaticConfig => {
                let (node, key) = name.split_once('/').ok_or_else(malformed)?;
                Id::StaticConfig(number(node)?, key.into())
            }
            Kind::Config => {
                let (resource, key) = owner_and_key()?;
                let (type_name, resource) = resource.split_once(':').ok_or_else(malformed)?;
                let kind = parse_code("resource type", type_name, &ConfigResourceType::names())?;
                let kind = ConfigResourceType::from_name(kind).ok_or_else(malformed)?.0;
                Id::Config(ConfigResource { kind, name: resource.into() }, key.into())
            }
            Kind::Quota => {
                let (entity, key) = owner_and_key()?;
                Id::Quota(parse_quota_entity(entity, path).ok_or_else(malformed)?, key.into())
            }
            Kind::Scram => {
                let (user, mechanism) = owner_and_key()?;
                let mechanism = parse_code("mechanism", mechanism, &ScramMechanism::names())?;
                Id::Scram(
                    ScramMechanism::from_name(mechanism).ok_or_else(malformed)?.0,
                    user.into(),
                )
            }
            _ => return Err(malformed()),
        };
        Ok(Self::Other(id))
    }

    /// What `parts` leave out has the default of kafka-acls.sh.
    pub(super) fn parse_acl(parts: &Entry) -> Result<Self, Mistake> {
        let text = |key: &str, default: Option<&'static str>| {
            parts.get(key).map_or(default, |value| value.as_str()).ok_or_else(|| {
                Mistake::new(format!("this ACL has no {key}")).with_help(
                    "an ACL needs a principal, an operation, a resourceType and a resourceName",
                )
            })
        };
        let code = |key: &str, default, names: Vec<&'static str>| {
            parse_code(key, text(key, default)?, &names)
        };

        let principal = text("principal", None)?.into();
        let operation = code("operation", None, AclOperation::names())?;
        let resource_type = code("resourceType", None, AclResourceType::names())?;
        let pattern_type = code("patternType", Some("LITERAL"), AclPatternType::names())?;
        let permission = code("permissionType", Some("ALLOW"), AclPermissionType::names())?;
        let only_name = (resource_type == "CLUSTER").then_some("kafka-cluster");
        Ok(Self::Acl(AclBinding {
            principal,
            resource_type: AclResourceType::from_name(resource_type).unwrap_or_default(),
            resource_name: text("resourceName", only_name)?.into(),
            pattern_type: AclPatternType::from_name(pattern_type).unwrap_or_default(),
            host: text("host", Some("*"))?.into(),
            operation: AclOperation::from_name(operation).unwrap_or_default(),
            permission: AclPermissionType::from_name(permission).unwrap_or_default(),
        }))
    }

    /// An ID of the right kind. What Kafka generates is zero in it.
    pub(super) fn placeholder_id(&self) -> Id {
        match self {
            Self::Topic(_) => Id::Topic(Uuid::ZERO),
            Self::Partition(_, number) => Id::Partition(Uuid::ZERO, *number),
            Self::Acl(_) => Id::Acl(Uuid::ZERO),
            Self::Other(id) => id.clone(),
        }
    }

    pub(super) fn kind(&self) -> Kind {
        self.placeholder_id().kind()
    }

    /// The name of the topic that it is, or is a partition or a config of.
    pub(super) fn topic(&self) -> Option<&str> {
        match self {
            Self::Topic(name) | Self::Partition(name, _) => Some(name),
            Self::Other(Id::Config(resource, _)) => {
                (resource.kind == ConfigResourceType::TOPIC.0).then_some(&*resource.name)
            }
            _ => None,
        }
    }

    /// The resource type and the key of a dynamic or static config.
    pub(super) fn config_key(&self) -> Option<(ConfigResourceType, &str)> {
        match self {
            Self::Other(Id::Config(resource, key)) => {
                Some((ConfigResourceType(resource.kind), key))
            }
            Self::Other(Id::StaticConfig(_, key)) => Some((ConfigResourceType::BROKER, key)),
            _ => None,
        }
    }

    /// The form in which a selection matches it.
    pub(super) fn subject(&self) -> RecordSubject<'_> {
        let mut subject = RecordSubject::of(self.placeholder_id());
        match self {
            Self::Topic(name) | Self::Partition(name, _) => {
                subject.topic = Some(Text::new(name.as_bytes()));
            }
            Self::Acl(binding) => {
                subject.principal_or_leader = Some((*binding.principal).into());
                subject.acl_pattern = Some(pattern_of(binding));
            }
            Self::Other(_) => {}
        }
        subject
    }

    /// How JSON and CSV name it.
    pub(super) fn key(&self) -> ObjectKey {
        if let Self::Acl(_) = self {
            let kind = Kind::Acl.name();
            return ObjectKey { kind, object: kind.to_owned(), ..ObjectKey::default() };
        }
        ObjectKey::new(&self.placeholder_id(), self.topic())
    }
}

/// As a plan names it. An ACL has no such name, and is described.
impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self::Acl(binding) = self else { return f.write_str(&self.key().object) };
        let permission = binding.permission.display_name();
        let operation = binding.operation.display_name();
        write!(f, "ACL {permission} {} {operation} on {}", binding.principal, pattern_of(binding))?;
        if &*binding.host != "*" {
            write!(f, " from {}", binding.host)?;
        }
        Ok(())
    }
}

fn pattern_of(binding: &AclBinding) -> AclPattern<'_> {
    AclPattern {
        resource_type: binding.resource_type,
        pattern_type: binding.pattern_type,
        resource_name: Text::new(binding.resource_name.as_bytes()),
    }
}

fn example_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Topic => "orders",
        Kind::Partition => "orders-3",
        Kind::Config => "TOPIC:orders/retention.ms, or config:BROKER:/KEY for all brokers",
        Kind::StaticConfig => "3/num.io.threads",
        Kind::Quota => "user=alice/producer_byte_rate",
        Kind::Scram => "alice/SCRAM-SHA-512",
        Kind::Feature => "metadata.version",
        Kind::Token => "ID",
        _ => "3",
    }
}

/// Kafka's tools write `DESCRIBE_CONFIGS` as `DescribeConfigs`, and `CLIENT_METRICS` as
/// `client-metrics`.
fn parse_code(what: &str, typed: &str, names: &[&'static str]) -> Result<&'static str, Mistake> {
    let letters = |text: &str| text.replace(['_', '-'], "").to_ascii_uppercase();
    let found = names.iter().find(|name| letters(name) == letters(typed));
    found.copied().ok_or_else(|| {
        Mistake::new(format!("there is no {what} '{typed}'")).with_choices(typed, names)
    })
}

/// Parses `user=alice,client-id=<default>`. A user's name may have commas: `user=CN=a,O=b`.
fn parse_quota_entity(text: &str, path: &str) -> Option<QuotaEntity> {
    let mut parts: Vec<(&str, String)> = Vec::new();
    for piece in text.split(',') {
        match piece.split_once('=') {
            Some((kind @ ("user" | "client-id" | "ip"), name)) => parts.push((kind, name.into())),
            _ => parts.last_mut()?.1.extend([",", piece]),
        }
    }

    // Only the path tells the default from a user who is called `<default>`.
    let is_default = |kind: &str, name: &str| {
        let with_name = QuotaEntity::from_parts([(kind, Some(name))]);
        name == "<default>" && !path.contains(&quota_shell_name(&with_name))
    };
    let parts =
        parts.iter().map(|(kind, name)| (*kind, (!is_default(kind, name)).then_some(&**name)));
    Some(QuotaEntity::from_parts(parts))
}
