//! A tree view of a state. `/image` mirrors Kafka's names and nesting; the other top-level
//! directories are ours.
//!
//! This module defines the directories, and `model` the objects in them. Children are created on
//! demand, so two million partitions cost nothing until they are listed.

mod annotation;
mod changed_nodes;
mod completion;
mod kafka_lines;
mod kafka_shell;
mod kafka_text;
mod node;
mod unknown;

pub use crate::base::text::GlobPattern;
pub(crate) use crate::base::text::tree_path::push as push_component;
pub use crate::base::text::tree_path::{Component, quote, split};
pub(crate) use annotation::{Annotation, StatusMark, metadata_version_name};
pub(crate) use completion::{Completions, split_partial_path};
pub use kafka_shell::{KafkaShellTree, read_as_kafka_shell};
pub(crate) use kafka_shell::{ShellEntry, ShellNode};
pub use node::{Node, TopicsBy};

use crate::base::text::{java_cmp, lexicographic_sort_key};
use crate::image::{KRAFT_VERSION, METADATA_VERSION, Partition, State, Topic, entity_names};
use crate::log::ServerProperties;
use crate::model::effective_configs::setting_keys;
use crate::model::{
    DerivedState, Fields, Id, Kind, NamedValue, Object, Value, ids, mechanism_dir_name,
    static_config_ids,
};
use crate::source::RecordRef;
use itertools::Itertools;
use std::borrow::Cow;
use std::collections::HashMap;
use std::path::Path;

/// Finds the child of a directory by its name.
type ChildSearch<'s> = dyn FnMut(&Node, &str) -> Option<Node> + 's;

/// Whether secrets are shown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Secrets {
    /// As `[redacted]`.
    #[default]
    Masked,
    /// In plain text.
    Revealed,
}

/// A tree view of a state.
#[derive(Clone, Copy, Debug)]
pub struct Tree<'a> {
    state: &'a State,
    secrets: Secrets,
    server_properties: &'a [ServerProperties],
}

/// A child node and its unescaped name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Child<'a> {
    /// The last component of its path.
    pub name: Cow<'a, str>,
    /// The child itself.
    pub node: Node,
}

/// The nodes that always exist, as (parent, name, node).
static FIXED_NODES: &[(Node, &str, Node)] = {
    use Node as N;
    &[
        (N::Root, "image", N::Image),
        (N::Root, "quorum", N::Quorum),
        (N::Root, "static-configs", N::StaticConfigs),
        (N::Root, "decommissioned", N::Decommissioned),
        (N::Root, "transactions", N::Objects(Kind::Transaction)),
        (N::Root, "files", N::Objects(Kind::File)),
        (N::Root, "problems", N::Objects(Kind::Problem)),
        (N::Root, "local", N::Local),
        (N::Image, "provenance", N::Object(Id::Provenance)),
        (N::Image, "features", N::Objects(Kind::Feature)),
        (N::Image, "cluster", N::Cluster),
        (N::Image, "topics", N::Topics),
        (N::Image, "configs", N::Configs),
        (N::Image, "clientQuotas", N::Quotas),
        (N::Image, "producerIds", N::ProducerIds),
        (N::Image, "acls", N::Acls),
        (N::Image, "scram", N::Scram),
        (N::Image, "delegationToken", N::Objects(Kind::Token)),
        (N::Cluster, "brokers", N::Objects(Kind::Broker)),
        (N::Cluster, "controllers", N::Objects(Kind::Controller)),
        (N::Topics, "byId", N::TopicsBy(TopicsBy::Id)),
        (N::Topics, "byName", N::TopicsBy(TopicsBy::Name)),
        (N::ProducerIds, "nextProducerId", N::Object(Id::ProducerIds)),
        (N::Acls, "byId", N::Objects(Kind::Acl)),
        (N::Local, "version", N::ProgramVersion),
        (N::Quorum, "voters", N::Objects(Kind::Voter)),
        (N::Quorum, "epoch-leaders", N::Objects(Kind::EpochLeader)),
        (N::Quorum, "zk-migration", N::Object(Id::ZkMigration)),
    ]
};

impl<'a> Tree<'a> {
    /// Builds nothing yet: nodes are made when they are listed.
    pub fn new(state: &'a State, secrets: Secrets) -> Self {
        Self { state, secrets, server_properties: &[] }
    }

    /// Adds the keys of these files to `/static-configs`. Kafka's `/image` stays as it is.
    #[must_use]
    pub(crate) fn with_server_properties(self, server_properties: &'a [ServerProperties]) -> Self {
        Self { server_properties, ..self }
    }

    pub(crate) fn server_properties(&self) -> &'a [ServerProperties] {
        self.server_properties
    }

    pub(crate) fn state(&self) -> &'a State {
        self.state
    }

    pub(crate) fn reveals_secrets(&self) -> bool {
        self.secrets == Secrets::Revealed
    }

    /// The children of a directory, sorted by name in Java string order as in MetadataShell. The
    /// root lists `image` first, and problems, transactions and epoch leaders stay in numeric
    /// order.
    pub fn children(&self, node: &Node) -> Vec<Child<'a>> {
        let named = |node| Child { name: self.name(&node), node };
        let mut children: Vec<_> = self.child_nodes(node).into_iter().map(named).collect();
        if !matches!(
            node,
            Node::Root | Node::Objects(Kind::Problem | Kind::Transaction | Kind::EpochLeader)
        ) {
            children.sort_by(|a, b| java_cmp(&a.name, &b.name));
        }
        children
    }

    fn child_nodes(&self, node: &Node) -> Vec<Node> {
        let mut children = self.known_child_nodes(node);
        let unknown = self.unknown_child_nodes(node);
        if unknown.is_empty() {
            return children;
        }

        children.extend(unknown);
        children.into_iter().unique().collect()
    }

    fn known_child_nodes(&self, node: &Node) -> Vec<Node> {
        use Node as N;
        let image = self.state.image();
        let objects = |kind| ids(self.state, kind).into_iter().map(N::Object);
        let fixed = FIXED_NODES
            .iter()
            .filter(|(parent, ..)| parent == node)
            .map(|(.., child)| child.clone());
        match node {
            N::Quorum => fixed.chain([N::Object(Id::Feature(KRAFT_VERSION.into()))]).collect(),
            // The filter drops kraft.version, which is listed under /quorum.
            N::Objects(kind) => {
                objects(*kind).filter(|child| self.parent(child) == *node).collect()
            }
            N::TopicsBy(by @ TopicsBy::Id) => {
                image.topics().iter().map(|topic| N::Topic(*by, topic.id())).collect()
            }
            // Already in order, which makes the later sort cheap.
            N::TopicsBy(by @ TopicsBy::Name) => {
                let named = image
                    .topics()
                    .sorted_by_name()
                    .filter(|topic| image.topics().is_reachable_by_name(topic));
                named.map(|topic| N::Topic(*by, topic.id())).collect()
            }
            N::Topic(by, id) => {
                let Some(topic) = image.topics().by_id(*id) else { return Vec::new() };
                let fields =
                    topic_field_names(topic).iter().map(|field| N::TopicField(*by, *id, field));
                fields
                    .chain(topic.partitions().iter().map(|p| N::Partition(*by, *id, p.id())))
                    .collect()
            }
            N::Configs => image
                .configs()
                .iter()
                .map(|(resource, _)| N::ConfigResource(resource.clone()))
                .collect(),
            N::ConfigResource(resource) => {
                let keys =
                    image.configs().get(resource).into_iter().flat_map(|configs| configs.keys());
                keys.map(|key| N::Object(Id::Config(resource.clone(), key.clone()))).collect()
            }
            N::Quotas => {
                image.quotas().iter().map(|(entity, _)| N::QuotaEntity(entity.clone())).collect()
            }
            N::QuotaEntity(entity) => {
                let keys = image.quotas().get(entity).into_iter().flat_map(|quotas| quotas.keys());
                keys.map(|key| N::Object(Id::Quota(entity.clone(), key.clone()))).collect()
            }
            N::Scram => {
                let in_use = image.scram().keys().map(|key| key.0);
                in_use.chain([1, 2]).sorted().dedup().map(N::ScramMechanism).collect()
            }
            N::ScramMechanism(mechanism) => {
                let users = image.scram().keys().filter(|key| key.0 == *mechanism);
                users.map(|(code, user)| N::Object(Id::Scram(*code, user.clone()))).collect()
            }
            N::StaticConfigs => {
                let brokers = image.cluster().brokers().values();
                let reporting = brokers.filter(|it| image.records().static_configs(it).is_some());
                let with_file = self.server_properties.iter().filter_map(ServerProperties::node_id);
                let ids = reporting.map(|broker| broker.id).chain(with_file);
                ids.unique().map(N::BrokerStaticConfigs).collect()
            }
            N::BrokerStaticConfigs(id) => {
                let mut ids = static_config_ids(image, *id);
                let mut files = self.server_properties.iter();
                if let Some(file) = files.find(|file| file.node_id() == Some(*id)) {
                    ids.extend(setting_keys(file).map(|key| Id::StaticConfig(*id, key.into())));
                }
                ids.into_iter().unique().map(N::Object).collect()
            }
            N::Decommissioned => image
                .decommissioned_controllers()
                .map(|(c, _)| N::DecommissionedController(c.id))
                .collect(),
            _ => fixed.collect(),
        }
    }

    /// Looks up a child by name. Also resolves unlisted names: `finalized_X` for any feature, and
    /// numbers that Java's `Integer.valueOf` accepts (`+1`, `01`).
    pub(crate) fn child(&self, node: &Node, name: &str) -> Option<Node> {
        self.child_with(node, name, &mut |node, name| self.search_children(node, name))
    }

    fn search_children(&self, node: &Node, name: &str) -> Option<Node> {
        self.child_nodes(node).into_iter().find(|child| self.name(child) == name)
    }

    /// `search` is for the directories in which a name does not show the key of its child.
    fn child_with(&self, node: &Node, name: &str, search: &mut ChildSearch<'_>) -> Option<Node> {
        use Node as N;
        let topics = self.state.image().topics();
        let number = || name.parse::<i32>().ok();
        let object = match node {
            N::Objects(Kind::Feature) => match name.strip_prefix("finalized_") {
                Some(feature) => Id::Feature(feature.into()),
                // Accept both Kafka's node name and the plain feature name.
                None if name == "metadataVersion" => Id::Feature(METADATA_VERSION.into()),
                None => {
                    let feature = N::Object(Id::Feature(name.into()));
                    return self.child_nodes(node).contains(&feature).then_some(feature);
                }
            },
            N::Objects(Kind::Broker) => Id::Broker(number()?),
            N::Objects(Kind::Controller) => Id::Controller(number()?),
            N::Objects(Kind::Acl) => Id::Acl(name.parse().ok()?),
            N::ConfigResource(resource) => Id::Config(resource.clone(), name.into()),
            N::QuotaEntity(entity) => Id::Quota(entity.clone(), name.into()),
            N::ScramMechanism(mechanism) => Id::Scram(*mechanism, name.into()),
            N::Objects(Kind::Token) => Id::Token(name.into()),
            N::TopicsBy(by @ TopicsBy::Id) => {
                return Some(N::Topic(*by, topics.by_id(name.parse().ok()?)?.id()));
            }
            N::TopicsBy(by @ TopicsBy::Name) => {
                return Some(N::Topic(*by, topics.by_name(name)?.id()));
            }
            N::Topic(by, id) => {
                let topic = topics.by_id(*id)?;
                return match topic_field_names(topic).iter().find(|field| **field == name) {
                    Some(field) => Some(N::TopicField(*by, *id, field)),
                    None => topic.partition(number()?).map(|p| N::Partition(*by, *id, p.id())),
                };
            }
            _ => return search(node, name),
        };
        Object::find(self.state, object.clone()).is_some().then_some(N::Object(object))
    }

    /// The last component of a node's path, unescaped.
    pub(crate) fn name(&self, node: &Node) -> Cow<'a, str> {
        let log = self.state.image().log();
        let file_name = |path: &Path| {
            path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
        };
        if let Node::Topic(TopicsBy::Name, id) = node
            && let Some(topic) = self.state.image().topics().by_id(*id)
        {
            return Cow::Borrowed(topic.name());
        }
        Cow::Owned(match node {
            Node::Root => "/".to_owned(),
            Node::Topic(_, id) => id.to_string(),
            Node::TopicField(_, _, field) => (*field).to_owned(),
            Node::Partition(_, _, id)
            | Node::BrokerStaticConfigs(id)
            | Node::DecommissionedController(id) => id.to_string(),
            Node::ConfigResource(resource) => entity_names::resource_shell_name(resource),
            Node::QuotaEntity(entity) => entity_names::quota_shell_name(entity),
            Node::ScramMechanism(mechanism) => mechanism_dir_name(*mechanism),
            Node::Object(Id::File(n)) => {
                log.files().get(*n).map_or_else(String::new, |file| file_name(&file.path))
            }
            Node::Object(Id::IgnoredFile(n)) => {
                log.ignored_files().get(*n).map_or_else(String::new, |file| file_name(&file.path))
            }
            Node::Object(Id::EffectiveConfig(_, key)) => key.to_string(),
            Node::Object(id) => id.last_path_component(),
            _ => FIXED_NODES
                .iter()
                .find(|(.., child)| child == node)
                .map_or("", |(_, name, _)| name)
                .to_owned(),
        })
    }

    /// The parent directory. The root is its own parent.
    pub(crate) fn parent(&self, node: &Node) -> Node {
        use Node as N;
        match node {
            N::Topic(by, _) => N::TopicsBy(*by),
            N::TopicField(by, id, _) | N::Partition(by, id, _) => N::Topic(*by, *id),
            N::ConfigResource(_) => N::Configs,
            N::QuotaEntity(_) => N::Quotas,
            N::ScramMechanism(_) => N::Scram,
            N::BrokerStaticConfigs(_) => N::StaticConfigs,
            N::DecommissionedController(_) => N::Decommissioned,
            N::Object(id) => match id {
                Id::Provenance => N::Image,
                Id::Feature(name) if **name == *KRAFT_VERSION => N::Quorum,
                Id::ZkMigration => N::Quorum,
                Id::Topic(_) => N::TopicsBy(TopicsBy::Id),
                Id::Partition(id, _) => N::Topic(TopicsBy::Id, *id),
                Id::Config(resource, _) => N::ConfigResource(resource.clone()),
                Id::StaticConfig(id, _) | Id::EffectiveConfig(id, _) => N::BrokerStaticConfigs(*id),
                Id::Quota(entity, _) => N::QuotaEntity(entity.clone()),
                Id::ProducerIds => N::ProducerIds,
                Id::Scram(mechanism, _) => N::ScramMechanism(*mechanism),
                id => N::Objects(id.kind()),
            },
            _ => FIXED_NODES
                .iter()
                .find(|(.., child)| child == node)
                .map_or(N::Root, |(parent, ..)| parent.clone()),
        }
    }

    pub(crate) fn self_and_ancestors(&self, node: &Node) -> impl Iterator<Item = Node> {
        std::iter::successors(Some(node.clone()), move |node| {
            (*node != Node::Root).then(|| self.parent(node))
        })
    }

    /// The node of an object. Topics are addressed by name if the name resolves to them.
    pub fn node_for_object(&self, id: Id) -> Node {
        let by = if id.topic_name_unless_taken(self.state.image()).is_some() {
            TopicsBy::Name
        } else {
            TopicsBy::Id
        };
        match id {
            Id::Topic(id) => Node::Topic(by, id),
            Id::Partition(id, number) => Node::Partition(by, id, number),
            id => Node::Object(id),
        }
    }

    /// The path of a node, quoted where needed so that [`Tree::find`] resolves it.
    pub fn path(&self, node: &Node) -> String {
        if *node == Node::Root {
            return "/".to_owned();
        }
        let mut path = self.path(&self.parent(node));
        push_component(&mut path, &self.name(node));
        path
    }

    /// The nodes that match a path, in listing order. Only wildcards can match more than one.
    pub fn find(&self, path: &str) -> Vec<Node> {
        self.find_with(path, &mut |node, name| self.search_children(node, name))
    }

    /// Like [`Self::find`] for each path, but names the children of a directory only once.
    pub(crate) fn find_all(&self, paths: &[String]) -> Vec<Node> {
        if let [path] = paths {
            return self.find(path);
        }

        let mut directories = HashMap::<Node, HashMap<Cow<'a, str>, Node>>::new();
        let mut search = |node: &Node, name: &str| {
            let children = directories.entry(node.clone()).or_insert_with(|| {
                // Of two children with the same name, the first one stays.
                let children = self.child_nodes(node).into_iter().rev();
                children.map(|child| (self.name(&child), child)).collect()
            });
            children.get(name).cloned()
        };
        paths.iter().flat_map(|path| self.find_with(path, &mut search)).collect()
    }

    fn find_with(&self, path: &str, search: &mut ChildSearch<'_>) -> Vec<Node> {
        let mut found = vec![Node::Root];
        for component in split(path) {
            let (name, pattern) = match &component {
                Component::Quoted(name) => (name, None),
                Component::Unquoted(name) => (name, GlobPattern::new(name)),
            };
            let matching_children =
                |node: &Node| match (self.child_with(node, name, search), &pattern) {
                    (None, Some(pattern)) => {
                        let children = self.children(node).into_iter();
                        children
                            .filter(|child| pattern.matches(&child.name))
                            .map(|child| child.node)
                            .collect()
                    }
                    (child, _) => Vec::from_iter(child),
                };
            found = found.iter().flat_map(matching_children).collect();
        }
        found
    }

    /// The object that the node represents or belongs to.
    pub(crate) fn object(&self, node: &Node) -> Option<Object<'a>> {
        Object::find_with_files(self.state, self.server_properties, node.object_id()?)
    }

    /// Whether a node is a password that its broker has not reported. Its value is unknown.
    pub(crate) fn is_withheld(&self, node: &Node) -> bool {
        matches!(node, Node::Object(Id::StaticConfig(..)))
            && self.object(node).is_some_and(|it| it.is_withheld_config(self.state.image()))
    }

    /// The record that last set a node.
    pub(crate) fn origin_record(&self, node: &Node) -> Option<RecordRef> {
        self.object(node)?.origin_record()
    }

    /// The fields of an object, or the settings of a resource, entity or broker. Empty for other
    /// directories. Secrets are included, and masked on output unless the tree reveals them.
    pub fn fields(&self, node: &Node, derived: &DerivedState<'a>) -> Fields {
        let mut fields = match node {
            Node::ProgramVersion => Fields::new().with("version", env!("CARGO_PKG_VERSION")),
            Node::Object(Id::SideFile(file)) => {
                file.fields(self.state.image().log().side_files()).unwrap_or_default()
            }
            Node::ConfigResource(_) | Node::QuotaEntity(_) | Node::BrokerStaticConfigs(_) => {
                let entry = |Child { name, node }| {
                    let mut value = self.object(&node)?.get("value")?;
                    if self.is_withheld(&node) {
                        value = Value::Unknown;
                    }
                    Some(NamedValue { name: name.into_owned().into(), value })
                };
                self.children(node).into_iter().filter_map(entry).collect()
            }
            _ => self.object(node).map(|object| object.fields(Some(derived))).unwrap_or_default(),
        };
        if self.is_withheld(node) {
            fields = fields.into_iter().map(with_unknown_value).collect();
        }
        if self.reveals_secrets() { fields.revealed() } else { fields }
    }
}

fn with_unknown_value(field: NamedValue) -> NamedValue {
    if field.name == "value" { NamedValue { value: Value::Unknown, ..field } } else { field }
}

/// The topic fields that appear as child nodes, named as in Kafka's tree.
// Kafka: TopicImageNode; the mirror fields exist from 4.5 on.
pub(crate) fn topic_field_names(topic: &Topic) -> &'static [&'static str] {
    let all = &["id", "mirrorDesiredState", "mirrorName", "name"];
    if topic.mirror_record().is_some() { all } else { &["id", "name"] }
}

/// The partitions of a topic in the order of their names: 10 comes before 2.
pub(crate) fn partitions_in_text_order(topic: &Topic) -> Vec<&Partition> {
    let mut all: Vec<&Partition> = topic.partitions().iter().collect();
    all.sort_by_cached_key(|partition| lexicographic_sort_key(partition.id()));
    all
}
