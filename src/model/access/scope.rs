//! Whom and what an ACL, a right or a request is about.

use super::{Authorization, Hosts};
use crate::kafka::codes::{AclOperation, AclPatternType, AclResourceType};
use crate::kafka::is_legal_topic_name;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

// Kafka: Resource.CLUSTER_NAME.
const CLUSTER_NAME: &str = "kafka-cluster";

/// One principal, or all of them.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Principal {
    /// `User:*`. It matches principals of every type, and clients that did not log in.
    Everyone,
    /// `User:alice`.
    Named(Arc<str>),
}

impl Principal {
    /// Takes `TYPE:NAME` as Kafka does: case matters, and `User:*` is the only wildcard.
    pub fn new(text: &str) -> Self {
        Self::from_shared(text.into())
    }

    pub(super) fn from_shared(text: Arc<str>) -> Self {
        if *text == *"User:*" { Self::Everyone } else { Self::Named(text) }
    }

    pub(super) fn covers(&self, other: &Self) -> bool {
        *self == Self::Everyone || self == other
    }

    /// `User:alice` or `everyone`.
    pub(crate) fn describe(&self) -> &str {
        match self {
            Self::Everyone => "everyone",
            Self::Named(name) => name,
        }
    }
}

impl fmt::Display for Principal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Everyone => f.write_str("User:*"),
            Self::Named(name) => f.write_str(name),
        }
    }
}

/// One resource, or all of a type whose names have a prefix. A prefix sorts right before what it
/// covers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Resources {
    /// `ANY` only in [`Self::everything`].
    pub resource_type: AclResourceType,
    /// The name or the prefix. Kafka's wildcard `*` is the empty prefix.
    pub name: Arc<str>,
    /// Whether this is one resource.
    pub is_single: bool,
}

impl Resources {
    /// All resources of all types.
    pub fn everything() -> Self {
        Self { resource_type: AclResourceType::ANY, name: "".into(), is_single: false }
    }

    /// The same resources in parts that each have one type.
    pub(super) fn split_by_type(&self) -> Vec<Self> {
        use AclResourceType as R;
        if self.resource_type != R::ANY {
            return vec![self.clone()];
        }
        let types =
            [R::TOPIC, R::GROUP, R::CLUSTER, R::TRANSACTIONAL_ID, R::DELEGATION_TOKEN, R::USER];
        Vec::from(types.map(|it| Self::from_pattern(it, AclPatternType::LITERAL, "*".into())))
    }

    /// The resource with exactly this name.
    pub fn single(resource_type: AclResourceType, name: &str) -> Self {
        Self { resource_type, name: name.into(), is_single: true }
    }

    /// The cluster.
    pub fn cluster() -> Self {
        Self::single(AclResourceType::CLUSTER, CLUSTER_NAME)
    }

    // Kafka: StandardAuthorizerData.checkSection treats every pattern but LITERAL as a prefix.
    pub(super) fn from_pattern(
        resource_type: AclResourceType,
        pattern_type: AclPatternType,
        name: Arc<str>,
    ) -> Self {
        let is_literal = pattern_type == AclPatternType::LITERAL;
        let resources = if is_literal && *name == *"*" {
            Self { resource_type, ..Self::everything() }
        } else {
            Self { resource_type, name, is_single: is_literal }
        };

        // There is only one cluster, so all patterns that match it mean the same.
        if resource_type == AclResourceType::CLUSTER && resources.covers(&Self::cluster()) {
            return Self::cluster();
        }
        resources
    }

    pub(crate) fn covers(&self, other: &Self) -> bool {
        if self.is_single {
            return self == other;
        }
        let has_type = [AclResourceType::ANY, other.resource_type].contains(&self.resource_type);
        has_type && other.name.starts_with(&*self.name)
    }

    /// Whether ACLs on `*` miss these resources, as they do a group called `*x`.
    // Kafka: StandardAuthorizerData.checkSection sees that `*` is a prefix of such a name, and
    // skips the ACL because it is literal.
    pub fn escapes_wildcard(&self) -> bool {
        self.name.starts_with('*') && (self.name.len() > 1 || !self.is_single)
    }

    /// Those of all resources of a type that ACLs on `*` miss. `None` for any narrower resources,
    /// and for a type whose names cannot begin with a star.
    pub(crate) fn beyond_wildcard(&self) -> Option<Self> {
        use AclResourceType as R;
        let has_free_names = matches!(self.resource_type, R::GROUP | R::TRANSACTIONAL_ID);
        (has_free_names && self.is_entire_type()).then(|| Self { name: "*".into(), ..self.clone() })
    }

    /// Whether these are all resources of their type. The cluster is the only one of its type.
    pub(crate) fn is_entire_type(&self) -> bool {
        match self.resource_type {
            AclResourceType::CLUSTER => !self.is_misnamed_cluster(),
            _ => !self.is_single && self.name.is_empty(),
        }
    }

    /// Whether it has the type of the cluster, but not the name that Kafka asks about.
    pub(crate) fn is_misnamed_cluster(&self) -> bool {
        self.resource_type == AclResourceType::CLUSTER && *self.name != *CLUSTER_NAME
    }

    /// Whether no legal topic name is among these topics, as with the prefix `*`.
    // Kafka: AclControlManager.validateNewAcl does not check the name.
    pub fn is_impossible_topic(&self) -> bool {
        let is_only_legal_as_prefix = matches!(&*self.name, "" | "." | "..");
        self.resource_type == AclResourceType::TOPIC
            && !is_legal_topic_name(&self.name)
            && (self.is_single || !is_only_legal_as_prefix)
    }

    /// Whether any of these resources can exist.
    pub(crate) fn can_exist(&self) -> bool {
        !self.is_misnamed_cluster() && !self.is_impossible_topic()
    }

    /// `topic`, `transactional id`.
    pub(crate) fn type_noun(&self) -> String {
        self.resource_type.display_name().to_lowercase().replace('_', " ")
    }

    /// The operations that Kafka asks about for such resources; all of them for an unknown type.
    // Kafka: AclEntry.supportedOperations.
    pub fn operations(&self) -> &'static [AclOperation] {
        use AclOperation as O;
        match self.resource_type {
            AclResourceType::TOPIC => &[
                O::READ,
                O::WRITE,
                O::CREATE,
                O::DELETE,
                O::ALTER,
                O::DESCRIBE,
                O::DESCRIBE_CONFIGS,
                O::ALTER_CONFIGS,
            ],
            AclResourceType::GROUP => {
                &[O::READ, O::DELETE, O::DESCRIBE, O::DESCRIBE_CONFIGS, O::ALTER_CONFIGS]
            }
            // ControllerApis.deleteTopics also asks for DELETE, which that list lacks.
            AclResourceType::CLUSTER => &[
                O::CREATE,
                O::DELETE,
                O::ALTER,
                O::DESCRIBE,
                O::CLUSTER_ACTION,
                O::DESCRIBE_CONFIGS,
                O::ALTER_CONFIGS,
                O::IDEMPOTENT_WRITE,
            ],
            AclResourceType::TRANSACTIONAL_ID => &[O::WRITE, O::DESCRIBE, O::TWO_PHASE_COMMIT],
            AclResourceType::DELEGATION_TOKEN => &[O::DESCRIBE],
            AclResourceType::USER => &[O::CREATE_TOKENS, O::DESCRIBE_TOKENS],
            // The first two are ANY and ALL.
            _ => &O::ALL[2..],
        }
    }
}

/// `topic orders`, `topics pay*`, `every topic`, `the cluster` or `everything`.
impl fmt::Display for Resources {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let noun = self.type_noun();
        match self.resource_type {
            AclResourceType::ANY => f.write_str("everything"),
            AclResourceType::CLUSTER => f.write_str("the cluster"),
            _ if self.is_single => write!(f, "{noun} {}", self.name),
            _ if self.name.ends_with('*') => write!(f, "{noun}s with the prefix {}", self.name),
            _ if self.name.is_empty() => write!(f, "every {noun}"),
            _ => write!(f, "{noun}s {}*", self.name),
        }
    }
}

/// Reads `topic:orders`, `group:billing-*`, `topics` or `cluster`.
impl FromStr for Resources {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (noun, name) = text.split_once(':').unwrap_or((text, "*"));
        let noun = noun.to_ascii_uppercase().replace('-', "_");
        let resource_type = match AclResourceType::from_name(noun.trim_end_matches('S')) {
            Some(AclResourceType::CLUSTER) => return Ok(Self::cluster()),
            None if noun == "TOKEN" => AclResourceType::DELEGATION_TOKEN,
            Some(AclResourceType::ANY) | None => {
                return Err(format!(
                    "{text} is not a resource; write topic:NAME, group:NAME, \
                     transactional-id:NAME, token:ID, user:NAME or cluster"
                ));
            }
            Some(known) => known,
        };

        let prefix = name.strip_suffix('*');
        let name = prefix.unwrap_or(name);
        // Other names may contain these characters.
        if resource_type == AclResourceType::TOPIC && name.contains(['*', '?', '{']) {
            return Err(format!("ACLs match by prefix, so {text} can only have a * at its end"));
        }
        Ok(Self { resource_type, name: name.into(), is_single: prefix.is_none() })
    }
}

/// A set of requests, whatever their operation.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Scope {
    /// What they ask for.
    pub resources: Resources,
    /// Who sends them.
    pub principal: Principal,
    /// Where they come from.
    pub hosts: Hosts,
}

/// All requests.
impl Default for Scope {
    fn default() -> Self {
        Self::from(Resources::everything())
    }
}

/// All requests for these resources.
impl From<Resources> for Scope {
    fn from(resources: Resources) -> Self {
        Self { resources, principal: Principal::Everyone, hosts: Hosts::Any }
    }
}

impl Scope {
    /// The requests that are in both, or `None` if there are none.
    pub fn intersection(&self, other: &Self) -> Option<Self> {
        Some(Self {
            principal: narrower(&self.principal, &other.principal, Principal::covers)?,
            resources: narrower(&self.resources, &other.resources, Resources::covers)?,
            hosts: narrower(&self.hosts, &other.hosts, Hosts::covers)?,
        })
    }

    /// The same requests on the cluster, if a right there allows this operation on these resources.
    pub fn on_cluster_for(&self, operation: AclOperation) -> Option<Self> {
        let authorization = Authorization::of(self.resources.resource_type, operation);
        if !authorization.accepts_cluster_right {
            return None;
        }
        Some(Self { resources: Resources::cluster(), ..self.clone() })
    }

    /// Whether it has every user on every host, and all resources of a type.
    pub(crate) fn is_everyone_everywhere(&self) -> bool {
        self.principal == Principal::Everyone
            && self.hosts == Hosts::Any
            && self.resources.is_entire_type()
    }

    /// `topic orders`, or `topic orders from 10.0.0.7`.
    pub(crate) fn describe_resources_and_hosts(&self) -> String {
        match self.hosts {
            Hosts::Any => self.resources.to_string(),
            hosts => format!("{} from {hosts}", self.resources),
        }
    }
}

fn narrower<T: Clone>(one: &T, other: &T, covers: fn(&T, &T) -> bool) -> Option<T> {
    if covers(one, other) {
        Some(other.clone())
    } else if covers(other, one) {
        Some(one.clone())
    } else {
        None
    }
}
