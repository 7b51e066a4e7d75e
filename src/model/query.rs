//! The object query syntax shared by all commands: `broker:3`, `topic:orders`, `configs`,
//! `/image/topics/byName/orders/3`.

use super::{About, Id, Kind, Object, TopicNames, entity_name};
use crate::ids::Uuid;
use crate::image::{Image, KRAFT_VERSION, METADATA_VERSION, Resource, State};
use crate::kafka::codes::{AclResourceType, ConfigResourceType};
use crate::record::Text;
use crate::text::path::{Component, split};
use crate::text::{Pattern, distance};
use std::str::FromStr;

/// Help text for the query syntax.
pub const OBJECTS: &str = "\
Objects:
  orders, topic:orders            a topic with its partitions and configs
  topic:ID                        one of several topics that had this name
  partition:orders-3              one partition
  broker:3, controller:3          a node with its configs
  config:TOPIC:orders             the configs of a topic, broker, group, ...
  config:retention.ms             one key of any resource
  user:alice                      credentials, quotas, ACLs and tokens
  static-config:3/log.dirs        a key of the configuration file of broker 3
  acl:topic:payments              the ACLs that apply to a topic, group, ...
  feature:metadata.version, acl:ID, token:ID, voter:3, quota:user=alice, ...
  brokers, voters, epoch-leaders  all of a kind; any kind of `kraftlens list`
  /image/topics/byName/orders/*   entries of the tree, with wildcards";

/// A selection of objects.
#[derive(Clone, Debug, PartialEq)]
pub enum Query {
    Anything,
    /// All objects of a kind.
    Kind(Kind),
    /// A named object and everything that belongs to it. The name is that of [`Id::name`], or its part before or after
    /// a slash.
    Named(Kind, String),
    /// A partition of a topic by name or id.
    Partition(String, i32),
    /// The ACLs that match a resource by name, prefix or `*`.
    Acls(AclResourceType, String),
    /// Everything related to a user.
    User(String),
    /// The quotas of a client id.
    Client(String),
    /// The nodes that match a path, and their descendants.
    Path(Vec<PathPart>),
}

/// A component of a path.
#[derive(Clone, Debug, PartialEq)]
pub enum PathPart {
    /// An exact name.
    Name(String),
    /// This name, or any name that matches the pattern.
    Like(String, Pattern),
}

impl PathPart {
    fn fits(&self, name: &str) -> bool {
        match self {
            Self::Name(own) => own == name,
            Self::Like(own, pattern) => own == name || pattern.matches(name),
        }
    }
}

impl Query {
    /// Parses a tree path.
    pub fn path(text: &str) -> Self {
        let part = |component| match component {
            Component::Exact(name) => PathPart::Name(name),
            Component::Typed(name) => match Pattern::new(&name) {
                Some(pattern) => PathPart::Like(name, pattern),
                None => PathPart::Name(name),
            },
        };
        let mut path: Vec<_> = split(text.strip_suffix("...").unwrap_or(text)).into_iter().map(part).collect();
        // Some objects have several nodes.
        match path.as_slice() {
            [PathPart::Name(first), ..] if first == "decommissioned" => {
                let controllers = ["image", "cluster", "controllers"].map(|name| PathPart::Name(name.to_owned()));
                path.splice(..1, controllers);
            }
            [_, PathPart::Name(topics), _, _, PathPart::Name(field)]
                if topics == "topics" && field.parse::<i32>().is_err() =>
            {
                path.pop();
            }
            _ => {}
        }
        Self::Path(path)
    }
}

/// The error for an invalid query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoQuery(String);

impl std::fmt::Display for NoQuery {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for NoQuery {}

/// A bare word that is not a kind is parsed as a topic name or id.
impl FromStr for Query {
    type Err = NoQuery;

    fn from_str(text: &str) -> Result<Self, NoQuery> {
        if text.starts_with('/') {
            return Ok(Self::path(text));
        }
        let Some((kind, name)) = text.split_once([':', ' ']).map(|(kind, name)| (kind, name.trim())) else {
            return Ok(match Kind::named(text) {
                Some(kind) => Self::Kind(kind),
                None if matches!(text, METADATA_VERSION | KRAFT_VERSION) => Self::Named(Kind::Feature, text.to_owned()),
                None => Self::Named(Kind::Topic, text.to_owned()),
            });
        };
        match kind {
            "user" => return Ok(Self::User(name.to_owned())),
            "client" => return Ok(Self::Client(name.to_owned())),
            _ => {}
        }
        let Some(kind) = Kind::named(&kind.to_ascii_lowercase()) else {
            let known = Kind::ALL.iter().filter(|kind| kind.is_compared()).map(|kind| kind.name());
            let all = known.clone().chain(["user", "client"]);
            let near = all.filter_map(|known| Some((distance(kind, known)?, known))).min();
            return Err(NoQuery(match near {
                Some((_, near)) => format!("there is no kind {kind}; did you mean {near}:{name}?"),
                None => format!("there is no kind {kind}; use one of {}", known.collect::<Vec<_>>().join(", ")),
            }));
        };
        let wrong = |as_in: &str| Err(NoQuery(format!("there is no {kind} {name}; write it as in {as_in}")));
        match kind {
            _ if name.is_empty() => Ok(Self::Kind(kind)),
            Kind::Partition => {
                let parts = name.rsplit_once(['-', '/']).and_then(|(topic, n)| Some((topic, n.parse().ok()?)));
                match parts {
                    Some((topic, number)) => Ok(Self::Partition(topic.to_owned(), number)),
                    None => wrong("partition:orders-3"),
                }
            }
            Kind::Broker | Kind::Controller | Kind::Voter | Kind::EpochLeader if name.parse::<i32>().is_err() => {
                wrong(&format!("{kind}:3"))
            }
            Kind::StaticConfig if name.split('/').next().is_none_or(|id| id.parse::<i32>().is_err()) => {
                wrong("static-config:3/log.dirs")
            }
            Kind::Acl if name.parse::<Uuid>().is_err() => {
                let resource = name.split_once(':').and_then(|(resource, name)| {
                    let resource = AclResourceType::named(&resource.to_ascii_uppercase().replace('-', "_"))?;
                    Some(Self::Acls(resource, name.to_owned()))
                });
                resource.map_or_else(|| wrong("acl:topic:payments"), Ok)
            }
            // Resource types are uppercase, but accepted in any case.
            Kind::Config => Ok(Self::Named(
                kind,
                match name.split_once(':') {
                    Some((of, rest)) => format!("{}:{rest}", of.to_ascii_uppercase()),
                    None => name.to_owned(),
                },
            )),
            _ => Ok(Self::Named(kind, name.to_owned())),
        }
    }
}

impl Query {
    /// Whether the query matches `about`.
    pub fn fits(&self, about: &About<'_>) -> bool {
        let Some(kind) = about.kind else {
            return matches!(self, Self::Anything);
        };
        let topic = || about.topic.map(Text::to_str);
        let is_topic = |name: &str| {
            about.topic.is_some_and(|topic| topic == *name)
                || about.id.as_ref().and_then(Id::topic).is_some_and(|id| name.parse() == Ok(id))
                // An empty name clears the ELR of all topics.
                || (about.id.is_none() && about.topic.is_some_and(Text::is_empty))
        };
        match self {
            Self::Anything => true,
            Self::Kind(wanted) => kind == *wanted,
            Self::Partition(name, number) => match &about.id {
                Some(Id::Partition(_, n)) => n == number && is_topic(name),
                _ => false,
            },
            Self::Named(wanted, name) => match (wanted, &about.id) {
                (Kind::Topic, Some(Id::Config(Resource { kind, name: resource }, _))) => {
                    *kind == ConfigResourceType::TOPIC.0 && (**resource == *name || is_topic(name))
                }
                (Kind::Topic, Some(Id::Topic(_) | Id::Partition(..)) | None) => {
                    matches!(kind, Kind::Topic | Kind::Partition) && is_topic(name)
                }
                (Kind::Broker, Some(Id::Config(resource, _))) => {
                    let kind = ConfigResourceType(resource.kind);
                    matches!(kind, ConfigResourceType::BROKER | ConfigResourceType::BROKER_LOGGER)
                        && *resource.name == **name
                }
                (Kind::Broker, Some(Id::StaticConfig(id, _))) | (Kind::Controller, Some(Id::Voter(id))) => {
                    name.parse() == Ok(*id)
                }
                (Kind::Controller, Some(Id::EpochLeader(_))) => about.whose.as_deref() == Some(name),
                (_, Some(id)) if kind == *wanted => {
                    let own = id.name(topic().as_deref());
                    let rest = own.strip_prefix(name.as_str());
                    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
                        || own.strip_suffix(name.as_str()).is_some_and(|rest| rest.ends_with('/'))
                }
                _ => false,
            },
            Self::Acls(kind, name) => about.guards.is_some_and(|guarded| guarded.holds(*kind, name)),
            Self::User(name) => match &about.id {
                Some(Id::Scram(_, user)) => **user == **name,
                Some(Id::Quota(entity, _)) => entity.part("user") == Some(Some(name)),
                _ => about.whose.as_deref().and_then(|whose| whose.strip_prefix("User:")) == Some(name),
            },
            Self::Client(name) => {
                matches!(&about.id, Some(Id::Quota(entity, _)) if entity.part("client-id") == Some(Some(name)))
            }
            Self::Path(path) => about.id.as_ref().is_some_and(|id| {
                let is_below = |topic: Option<&str>| {
                    let mut path = path.iter();
                    id.descend(topic, &mut |name| path.next().is_none_or(|part| part.fits(name)))
                        && path.next().is_none()
                };
                is_below(None) || topic().is_some_and(|topic| is_below(Some(&topic)))
            }),
        }
    }

    /// Whether the query targets `kind` directly, as opposed to including it as part of another object.
    pub fn is_only(&self, kind: Kind) -> bool {
        match self {
            Self::Kind(own) | Self::Named(own, _) => *own == kind,
            Self::Partition(..) => kind == Kind::Partition,
            Self::Acls(..) => kind == Kind::Acl,
            _ => false,
        }
    }
}

/// The tree paths of the objects that a query such as `topic:orders` names. Empty for kind and path queries.
pub fn paths(query: &Query, state: &State) -> Vec<String> {
    let image = state.image();
    let topic = |name: &str| image.topics().by_name(name).or_else(|| image.topics().by_id(name.parse().ok()?));
    let kinds: &[Kind] = match query {
        Query::Named(Kind::Topic, name) => {
            return topic(name).map(|topic| Id::Topic(topic.id()).path(Some(topic.name()))).into_iter().collect();
        }
        Query::Partition(name, number) => {
            let topic = topic(name).filter(|topic| topic.partition(*number).is_some());
            let path = topic.map(|topic| Id::Partition(topic.id(), *number).path(Some(topic.name())));
            return path.into_iter().collect();
        }
        Query::Named(kind, _) => &[*kind],
        Query::Acls(..) => &[Kind::Acl],
        Query::User(_) | Query::Client(_) => &[Kind::Scram, Kind::Quota, Kind::Acl, Kind::Token],
        Query::Anything | Query::Kind(_) | Query::Path(_) => &[],
    };
    let objects = kinds.iter().flat_map(|kind| super::ids(state, *kind)).filter_map(|id| Object::of(state, id));
    let found = objects.filter(|object| query.fits(&object.about_as(object.id().clone())));
    found.map(|object| object.id().path(None)).collect()
}

/// Suggests up to three similar objects for a query with no match, in unescaped query syntax.
pub fn near(query: &Query, image: &Image, names: &TopicNames<'_>) -> Vec<String> {
    const NEAREST: usize = 3;
    let topics = || names.iter().map(|(_, name)| name.to_str().into_owned());
    let (kind, wanted, known): (_, _, Vec<String>) = match query {
        Query::Partition(topic, _) => match image.topics().by_name(topic) {
            Some(found) => {
                let numbers = found.partitions().iter().take(NEAREST);
                return numbers.map(|p| format!("partition:{topic}-{}", p.id())).collect();
            }
            None => (Kind::Topic, topic.clone(), topics().collect()),
        },
        Query::Named(Kind::Topic, name) => {
            // Prefer objects of other kinds with this exact name.
            let partition = name.rsplit_once('-').and_then(|(topic, n)| {
                image.topics().by_name(topic)?.partition(n.parse().ok()?).map(|_| Kind::Partition)
            });
            let id = name.parse::<i32>().ok();
            let broker = id.filter(|id| image.cluster().brokers().contains_key(id)).map(|_| Kind::Broker);
            let controller = id.filter(|id| image.cluster().controllers().contains_key(id)).map(|_| Kind::Controller);
            let others = [partition, broker, controller].into_iter().flatten();
            let others: Vec<String> = others.map(|kind| format!("{kind}:{name}")).collect();
            if !others.is_empty() {
                return others;
            }
            (Kind::Topic, name.clone(), topics().collect())
        }
        Query::Named(kind, name) => {
            let ids = super::ids_in(image, *kind);
            let by_key = |id: &Id| match id {
                Id::Config(_, key) if !name.contains(':') => key.to_string(),
                Id::Config(resource, _) => format!("{}:{}", ConfigResourceType(resource.kind), resource.name),
                Id::Quota(entity, _) => entity_name(entity),
                Id::Scram(_, user) => user.to_string(),
                id => id.name(None),
            };
            (*kind, name.clone(), ids.iter().map(by_key).collect())
        }
        _ => return Vec::new(),
    };
    let mut near: Vec<_> = known.into_iter().filter_map(|known| Some((distance(&wanted, &known)?, known))).collect();
    near.sort();
    near.dedup();
    near.into_iter().take(NEAREST).map(|(_, name)| format!("{kind}:{name}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn objects_are_named_alike_in_every_command() {
        let named = |kind, name: &str| Ok(Query::Named(kind, name.to_owned()));
        for (text, query) in [
            ("orders", named(Kind::Topic, "orders")),
            ("topic:voters", named(Kind::Topic, "voters")),
            ("partition:my-topic-3", Ok(Query::Partition("my-topic".into(), 3))),
            ("partition orders/0", Ok(Query::Partition("orders".into(), 0))),
            ("broker:3", named(Kind::Broker, "3")),
            ("brokers", Ok(Query::Kind(Kind::Broker))),
            ("producer-ids", Ok(Query::Kind(Kind::ProducerIds))),
            ("config:topic:a:b", named(Kind::Config, "TOPIC:a:b")),
            ("config:retention.ms", named(Kind::Config, "retention.ms")),
            ("user:alice", Ok(Query::User("alice".into()))),
            ("acl:topic:pay:ments", Ok(Query::Acls(AclResourceType::TOPIC, "pay:ments".into()))),
            ("/quorum/voters", Ok(Query::path("/quorum/voters"))),
        ] {
            assert_eq!(text.parse(), query, "{text}");
        }
        for text in ["partition:orders", "broker:x", "acl:x", "what:x", "static-config:x/log.dirs"] {
            assert!(text.parse::<Query>().is_err(), "{text}");
        }
    }
}
