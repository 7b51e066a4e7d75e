//! The object selector syntax shared by all commands: `broker:3`, `topic:orders`, `configs`,
//! `/image/topics/byName/orders/3`.

mod belonging;
pub(super) mod subject;
pub(super) mod suggest;

use super::{
    DerivedState, Id, Kind, KnownSubjects, Object, RecordSubject, find_data_in_image, ids,
    ids_in_image,
};
use crate::base::ids::{NodeId, Uuid};
use crate::base::sort::sort_by;
use crate::base::text::tree_path::{Component, split};
use crate::base::text::{GlobPattern, distance_if_similar};
use crate::image::{Image, KRAFT_VERSION, METADATA_VERSION, State, Topic};
use crate::kafka::codes::{AclResourceType, ConfigResourceType};
use crate::log::ServerProperties;
use crate::model::access::Acl;
use crate::model::availability::coordinators::CoordinatorType;
use itertools::Itertools;
use std::str::FromStr;

/// Help text for the selector syntax.
pub(crate) const SELECTOR_HELP: &str = "\
Objects:
  orders, topic:orders            a topic with its partitions, configs and ACLs
  topic:ID                        one of several topics that had this name
  orders-3, partition:orders-3    one partition
  3, broker:3, controller:3       a node with its configs
  config:TOPIC:orders             the configs of a topic, broker, group, ...
  config:retention.ms             one key of any resource
  user:alice, User:alice          credentials, quotas, ACLs and tokens
  group:G, transactional-id:T     its coordinator and ACLs; only in cat, access
  static-config:3/log.dirs        a key of the configuration file of broker 3
  acl:topic:payments              the ACLs that apply to a topic, group, ...
  feature:metadata.version, acl:ID, token:ID, voter:3, quota:user=alice, ...
  topics, brokers, acls           all of them, with their parts (not for cat)
  /image/topics/byName/orders/3   an entry of the tree, and all below it

Names take the wildcards * ? and {a,b}: 'topic:pay*', 'config:TOPIC:*'.
Without one, a topic, partition or node that the files never mention is an
error.

An object comes after PATH, in cat, list, records, history, tree and diff.
--only and --ignore filter the changes in diff and history. They take the same
names with their kinds, and also fields. An object includes what affects it,
such as a default or an ACL on all topics, but --ignore never drops those.";

/// A selection of objects.
#[derive(Clone, Debug, PartialEq)]
pub enum Selector {
    /// Every object.
    All,
    /// All objects of a kind, and everything that belongs to them.
    Kind(Kind),
    /// A named object and everything that belongs to it. The name is that of `Id::name`, or its
    /// part before or after a slash.
    Named(Kind, NamePattern),
    /// A partition of a topic by name or id.
    Partition(NamePattern, i32),
    /// The ACLs that match a resource by name, prefix or `*`.
    AclsForResource(AclResourceType, NamePattern),
    /// Everything related to a user.
    User(NamePattern),
    /// The quotas of a client id.
    Client(NamePattern),
    /// The nodes that match a path, and their descendants.
    Path(Vec<NamePattern>),
}

/// A name in a selector, possibly with wildcards. It dereferences to the text as typed; `From`
/// takes a text literally.
#[derive(Clone, Debug, PartialEq)]
pub struct NamePattern {
    text: String,
    glob: Option<GlobPattern>,
}

impl NamePattern {
    fn parse(text: &str) -> Self {
        Self { text: text.to_owned(), glob: GlobPattern::new(text) }
    }

    fn matches(&self, name: &str) -> bool {
        self.text == name || self.glob.as_ref().is_some_and(|pattern| pattern.matches(name))
    }

    /// Whether it matches an [`Id::name`], or its part before or after a slash.
    fn matches_id_name(&self, name: &str) -> bool {
        let mut splits = name.match_indices('/').map(|(index, _)| name.split_at(index));
        // A wildcard for a resource must not run on into the key.
        ((self.contains('/') || !name.contains('/')) && self.matches(name))
            || splits.any(|(owner, key)| {
                self.matches(owner) || self.matches(key.get(1..).unwrap_or_default())
            })
    }
}

impl<T: Into<String>> From<T> for NamePattern {
    fn from(text: T) -> Self {
        Self { text: text.into(), glob: None }
    }
}

impl std::ops::Deref for NamePattern {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

/// The directories in the tree that hold objects of a state, whether or not there are any.
const OBJECT_TREE_DIRS: &[(&[&str], Kind)] = &[
    (&["image", "provenance"], Kind::Provenance),
    (&["image", "features"], Kind::Feature),
    (&["image", "cluster", "brokers"], Kind::Broker),
    (&["image", "cluster", "controllers"], Kind::Controller),
    (&["image", "topics", "byName"], Kind::Topic),
    (&["image", "topics", "byId"], Kind::Topic),
    (&["image", "topics", "byName"], Kind::Partition),
    (&["image", "topics", "byId"], Kind::Partition),
    (&["image", "configs"], Kind::Config),
    (&["image", "clientQuotas"], Kind::Quota),
    (&["image", "producerIds"], Kind::ProducerIds),
    (&["image", "acls", "byId"], Kind::Acl),
    (&["image", "scram"], Kind::Scram),
    (&["image", "delegationToken"], Kind::Token),
    (&["quorum", KRAFT_VERSION], Kind::Feature),
    (&["quorum", "voters"], Kind::Voter),
    (&["quorum", "epoch-leaders"], Kind::EpochLeader),
    (&["quorum", "zk-migration"], Kind::ZkMigration),
    (&["static-configs"], Kind::StaticConfig),
];

fn object_dirs_along_path(
    path: &[NamePattern],
) -> impl Iterator<Item = &'static (&'static [&'static str], Kind)> {
    OBJECT_TREE_DIRS
        .iter()
        .filter(|(dir, _)| path.iter().zip(*dir).all(|(part, name)| part.matches(name)))
}

fn is_number_or_wildcard(name: &NamePattern) -> bool {
    name.glob.is_some() || name.parse::<i32>().is_ok()
}

/// A bare word that is not a kind is parsed as a topic name or id.
impl FromStr for Selector {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.starts_with('/') {
            return Ok(Self::from_path(text));
        }
        let Some((kind, name)) =
            text.split_once([':', ' ']).map(|(kind, name)| (kind, name.trim()))
        else {
            return Ok(match Kind::from_name(text) {
                Some(kind) => Self::Kind(kind),
                None if matches!(text, METADATA_VERSION | KRAFT_VERSION) => {
                    Self::Named(Kind::Feature, text.into())
                }
                None => Self::Named(Kind::Topic, NamePattern::parse(text)),
            });
        };
        match kind {
            "user" | "User" => return Ok(Self::User(NamePattern::parse(name))),
            "client" => return Ok(Self::Client(NamePattern::parse(name))),
            _ if CoordinatorType::from_prefix(kind).is_some() => {
                return Err(format!(
                    "only cat and access take {kind}:{name}; to select its ACLs, use \
                     acl:{kind}:{name}"
                ));
            }
            _ => {}
        }
        let Some(kind) = Kind::from_name(&kind.to_ascii_lowercase()) else {
            let known =
                Kind::ALL.iter().filter(|kind| kind.appears_in_diffs()).map(|kind| kind.name());
            let all = known.clone().chain(["user", "client"]);
            let near =
                all.filter_map(|known| Some((distance_if_similar(kind, known)?, known))).min();
            return Err(match near {
                Some((_, near)) => format!("there is no kind {kind}; did you mean {near}:{name}?"),
                None => format!("there is no kind {kind}; use one of {}", known.format(", ")),
            });
        };
        let syntax_error =
            |example: &str| Err(format!("{kind}:{name} has the wrong form; write it as {example}"));
        let parsed = NamePattern::parse(name);
        match kind {
            _ if name.is_empty() => Ok(Self::Kind(kind)),
            Kind::Partition => match name
                .rsplit_once(['-', '/'])
                .and_then(|(topic, n)| Some((topic, n.parse().ok()?)))
            {
                Some((topic, number)) => Ok(Self::Partition(NamePattern::parse(topic), number)),
                None if parsed.glob.is_some() => Ok(Self::Named(kind, parsed)),
                None => syntax_error("partition:orders-3"),
            },
            Kind::Broker | Kind::Controller | Kind::Voter | Kind::EpochLeader
                if !is_number_or_wildcard(&parsed) =>
            {
                syntax_error(&format!("{kind}:3"))
            }
            Kind::StaticConfig
                if !name
                    .split('/')
                    .next()
                    .is_some_and(|id| is_number_or_wildcard(&NamePattern::parse(id))) =>
            {
                syntax_error("static-config:3/log.dirs")
            }
            Kind::Acl if name != "*" && name.parse::<Uuid>().is_err() => {
                let resource = name.split_once(':').and_then(|(resource, name)| {
                    let resource_type =
                        AclResourceType::from_name(&normalize_resource_type(resource))?;
                    Some(Self::AclsForResource(resource_type, NamePattern::parse(name)))
                });
                resource.map_or_else(|| syntax_error("acl:topic:payments"), Ok)
            }
            Kind::Config => {
                let (resource, rest) = name.split_once(':').unzip();
                let resource =
                    NamePattern::parse(&normalize_resource_type(resource.unwrap_or(name)));
                let types = ConfigResourceType::ALL.iter().filter_map(|known| known.name());
                let is_type = types.chain(["UNKNOWN"]).any(|known| resource.matches(known));
                match rest {
                    Some(rest) if is_type => {
                        Ok(Self::Named(kind, NamePattern::parse(&format!("{}:{rest}", &*resource))))
                    }
                    Some(_) => syntax_error("config:TOPIC:orders"),
                    None if is_type && parsed.glob.is_none() => {
                        syntax_error(&format!("'config:{}:*'", &*resource))
                    }
                    None => Ok(Self::Named(kind, parsed)),
                }
            }
            _ => Ok(Self::Named(kind, parsed)),
        }
    }
}

/// Resource types are uppercase, but accepted in any case.
fn normalize_resource_type(typed: &str) -> String {
    typed.to_ascii_uppercase().replace('-', "_")
}

impl Selector {
    /// Parses a tree path.
    pub(crate) fn from_path(text: &str) -> Self {
        let part = |component| match component {
            Component::Quoted(name) => NamePattern::from(name),
            Component::Unquoted(name) => NamePattern::parse(&name),
        };
        let mut path: Vec<_> = split(text.trim_suffix("...")).into_iter().map(part).collect();
        // Some objects have several nodes.
        match path.as_slice() {
            [first, ..] if &**first == "decommissioned" => {
                path.splice(..1, ["image", "cluster", "controllers"].map(NamePattern::from));
            }
            [_, topics, _, _, field] if &**topics == "topics" && !is_number_or_wildcard(field) => {
                path.pop();
            }
            _ => {}
        }
        Self::Path(path)
    }

    /// Whether the selector targets `kind` directly, as opposed to including it as part of another
    /// object.
    pub(crate) fn targets_directly(&self, kind: Kind) -> bool {
        match self {
            Self::Kind(selected) | Self::Named(selected, _) => *selected == kind,
            Self::Partition(..) => kind == Kind::Partition,
            Self::AclsForResource(..) => kind == Kind::Acl,
            Self::User(_) => kind == Kind::User,
            _ => false,
        }
    }

    /// Whether it names particular objects without a wildcard, so that matching none of them
    /// suggests a mistake.
    pub(crate) fn names_specific_objects(&self) -> bool {
        match self {
            Self::All | Self::Kind(_) => false,
            Self::Named(_, name) | Self::Partition(name, _) | Self::AclsForResource(_, name) => {
                name.glob.is_none()
            }
            Self::User(name) | Self::Client(name) => name.glob.is_none(),
            Self::Path(path) => {
                path.iter().all(|part| part.glob.is_none())
                    && object_dirs_along_path(path).all(|(dir, _)| dir.len() < path.len())
            }
        }
    }

    /// Whether it names one topic, partition or node, without a wildcard.
    pub(crate) fn names_topic_or_node(&self) -> bool {
        let kinds = [Kind::Topic, Kind::Partition, Kind::Broker, Kind::Controller, Kind::Voter];
        self.names_specific_objects() && kinds.into_iter().any(|kind| self.targets_directly(kind))
    }

    /// Whether it names a topic, or a partition of one, by the topic's ID.
    pub(crate) fn names_topic_by_id(&self) -> bool {
        match self {
            Self::Named(Kind::Topic, name) | Self::Partition(name, _) => {
                name.parse::<Uuid>().is_ok()
            }
            _ => false,
        }
    }

    /// The same topic or partition, named by the ID that the topic has in `image`.
    pub(crate) fn by_topic_id(&self, image: &Image) -> Option<Self> {
        let id_of = |name: &NamePattern| {
            Some(NamePattern::parse(&image.topics().by_name(name)?.id().to_string()))
        };
        match self {
            Self::Named(Kind::Topic, name) => Some(Self::Named(Kind::Topic, id_of(name)?)),
            Self::Partition(name, number) => Some(Self::Partition(id_of(name)?, *number)),
            _ => None,
        }
    }

    /// Whether `image` has what it names. A config that has outlived its broker does not count.
    pub(crate) fn exists_in(&self, image: &Image) -> bool {
        // A static voter need not have a registration.
        let is_voter = |name: &str| {
            name.parse().is_ok_and(|id| image.quorum().voter_ids().contains(&NodeId(id)))
        };
        match self {
            Self::Named(Kind::Topic, name) | Self::Partition(name, _) if name.glob.is_none() => {
                self.look_up_in_topics(image).is_some()
            }
            Self::Named(Kind::Controller | Kind::Voter, name) if is_voter(name) => true,
            Self::Named(kind, _) => self.find_of_kind(image, *kind).next().is_some(),
            _ => self.find(image).next().is_some(),
        }
    }

    /// Finds one topic or partition without visiting the others.
    fn look_up_in_topics(&self, image: &Image) -> Option<Id> {
        match self {
            Self::Named(Kind::Topic, name) => Some(Id::Topic(find_topic(image, name)?.id())),
            Self::Partition(name, number) => {
                let topic = find_topic(image, name)?;
                Some(Id::Partition(topic.id(), topic.partition(*number)?.id()))
            }
            _ => None,
        }
    }

    /// Where the tree has the named objects themselves, for navigation. Empty for a path or a kind.
    pub(crate) fn tree_paths(&self, state: &State, files: &[ServerProperties]) -> Vec<String> {
        let path = |id: &Id| id.path(id.topic_name_unless_taken(state.image()));
        let mut kinds = Kind::ALL.to_vec();
        match self {
            Self::Named(Kind::Topic, name) | Self::Partition(name, _) if name.glob.is_none() => {
                return self.look_up_in_topics(state.image()).iter().map(path).collect();
            }
            // There is only one of each of these, so the kind is its name.
            Self::Kind(kind) if !matches!(kind, Kind::ProducerIds | Kind::ZkMigration) => {
                kinds.clear()
            }
            Self::User(_) | Self::Client(_) => kinds.retain(|kind| self.can_match(*kind)),
            _ => kinds.retain(|kind| self.targets_directly(*kind)),
        }

        let derived = DerivedState::with_server_properties(state, files);
        let ids = kinds.into_iter().flat_map(|kind| match kind {
            Kind::StaticConfig => derived.table_ids(kind),
            Kind::Acl => self.named_acls(state.image()),
            // Their IDs say all, and looking one up takes much longer than testing it.
            Kind::Quota | Kind::Scram if matches!(self, Self::User(_)) => {
                let mut ids = ids(state, kind);
                ids.retain(|id| self.names(&RecordSubject::of(id.clone())));
                ids
            }
            _ => ids(state, kind),
        });
        let objects = ids.filter_map(|id| Object::find_with_files(state, files, id));
        let named = objects.filter(|it| self.names(&it.subject_with_id(it.id().clone())));
        named.map(|object| path(object.id())).collect()
    }

    /// The ACLs that it names, in the order of [`ids`], which would sort all of them.
    fn named_acls(&self, image: &Image) -> Vec<Id> {
        let records = image.records();
        let mut acls = Vec::new();
        for &record in image.acls().values() {
            let Some(entry) = records.read(record) else { continue };
            if self.names(&KnownSubjects::default().record_subject(&entry)) {
                acls.extend(Acl::read(records, record, false));
            }
        }
        sort_by(&mut acls, |a, b| (&a.binding, a.record).cmp(&(&b.binding, b.record)));
        acls.into_iter().map(|acl| Id::Acl(acl.id)).collect()
    }

    /// The objects of `image` that it [names](Self::names), by kind.
    pub(crate) fn find<'a>(&'a self, image: &'a Image) -> impl Iterator<Item = Id> + 'a {
        let kinds = Kind::ALL.iter().filter(|kind| self.can_match(**kind));
        kinds.flat_map(|kind| self.find_of_kind(image, *kind))
    }

    fn find_of_kind<'a>(&'a self, image: &'a Image, kind: Kind) -> impl Iterator<Item = Id> + 'a {
        ids_in_image(image, kind).into_iter().filter(|id| {
            let object = find_data_in_image(image, id)
                .map(|data| Object::new(image.log(), id.clone(), data));
            object.is_some_and(|object| self.names(&object.subject_with_id(id.clone())))
        })
    }
}

/// The topic with this name, or else with this ID.
pub(crate) fn find_topic<'a>(image: &'a Image, name_or_id: &str) -> Option<&'a Topic> {
    let topics = image.topics();
    let topic = topics.by_name(name_or_id).or_else(|| topics.by_id(name_or_id.parse().ok()?))?;
    Some(topic)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn selectors_parse_and_invalid_ones_fail() {
        let named = |kind, name: &str| Ok(Selector::Named(kind, name.into()));
        for (text, selector) in [
            ("orders", named(Kind::Topic, "orders")),
            ("topic:voters", named(Kind::Topic, "voters")),
            ("partition:my-topic-3", Ok(Selector::Partition("my-topic".into(), 3))),
            ("partition orders/0", Ok(Selector::Partition("orders".into(), 0))),
            ("broker:3", named(Kind::Broker, "3")),
            ("brokers", Ok(Selector::Kind(Kind::Broker))),
            ("producer-ids", Ok(Selector::Kind(Kind::ProducerIds))),
            ("config:topic:a:b", named(Kind::Config, "TOPIC:a:b")),
            ("config:retention.ms", named(Kind::Config, "retention.ms")),
            ("user:alice", Ok(Selector::User("alice".into()))),
            (
                "acl:topic:pay:ments",
                Ok(Selector::AclsForResource(AclResourceType::TOPIC, "pay:ments".into())),
            ),
            ("/quorum/voters", Ok(Selector::from_path("/quorum/voters"))),
        ] {
            assert_eq!(text.parse(), selector, "{text}");
        }
        for text in [
            "partition:orders",
            "broker:x",
            "acl:x",
            "what:x",
            "static-config:x/log.dirs",
            "config:TOPIC",
            "config:topcs:a",
        ] {
            assert!(text.parse::<Selector>().is_err(), "{text}");
        }
    }
}
