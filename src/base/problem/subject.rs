//! What a problem is about. Headlines, baselines and the browser all take it from here.

use crate::base::error::Location;
use crate::base::ids::{NodeId, Offset};
use itertools::Itertools as _;

/// The objects that a problem is about. All are counted, but only the first ones are listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subjects {
    /// How many there are, listed or not.
    pub count: u64,
    /// The first of them.
    pub listed: Vec<Subject>,
}

impl Subjects {
    /// Whether none is left out of the list.
    pub fn are_all_listed(&self) -> bool {
        self.count <= self.listed.len() as u64
    }

    /// The identities of those that are listed.
    pub fn ids(&self) -> impl Iterator<Item = &SubjectId> + Clone {
        self.listed.iter().map(|subject| &subject.id)
    }

    /// Adds a subject, unless it is listed already.
    pub(crate) fn add(&mut self, subject: Subject) {
        if !self.listed.contains(&subject) {
            self.count += 1;
            self.listed.push(subject);
        }
    }
}

/// One object that a problem is about. Names from the input are not escaped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subject {
    /// Which object it is.
    pub id: SubjectId,
    /// If the problem is an event, such as an election or a loss, its offset.
    pub event: Option<Offset>,
    /// If it is a loss, how many offsets it takes. A gap can grow without its end moving.
    pub lost_count: Option<u64>,
    /// If the problem is the value of a config, that value. Never a secret.
    pub(crate) value: Option<Box<str>>,
    /// The display name, such as `broker 2` or `orders-0`.
    pub name: String,
    /// If it is only one registration of a node, which one.
    pub(crate) role: Option<SubjectRole>,
    /// The object as commands accept it, such as `broker:2`, if its identity does not show that.
    pub(crate) selector: Option<Box<str>>,
    /// Its node in the tree, such as `/image/topics/byName/orders/0`. Empty if it has none.
    pub tree_path: String,
    /// What is wrong with it. Empty if the problem's summary says it all.
    pub description: String,
    /// The record or the file that shows it.
    pub location: Location,
}

/// The role in which a node is a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SubjectRole {
    Broker,
    Controller,
}

/// The identity of a subject. It consists of names, so it is the same in every copy of a cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum SubjectId {
    /// The cluster as a whole.
    Cluster,
    /// A node, in any of its roles.
    Node(NodeId),
    /// A topic, by name.
    Topic(String),
    /// A partition, by topic name and number.
    Partition(String, i32),
    /// A partition's directories on some brokers.
    Replicas {
        /// The name of the topic.
        topic: String,
        /// The number of the partition.
        partition: i32,
        /// Sorted. Empty if the node's ID is unknown.
        brokers: Vec<NodeId>,
    },
    /// A config, dynamic or as a broker reports it.
    Config {
        /// The topic or node that has it. `None` for a cluster-wide default or another resource.
        owner: Option<Box<SubjectId>>,
        /// Its key.
        key: String,
    },
    /// A key of `server.properties`, on whichever node.
    Setting(String),
    /// A principal such as `User:alice`, or one of its ACLs or credentials.
    Principal(String),
    /// A file or directory.
    File {
        /// The node that has it, if that is known.
        node: Option<NodeId>,
        /// Its path below the log directory.
        name: String,
    },
    /// Any other object, which only its tree path identifies.
    Other,
}

impl SubjectId {
    /// The nodes that it is, or is on.
    pub fn nodes(&self) -> &[NodeId] {
        match self {
            Self::Node(id) | Self::File { node: Some(id), .. } => std::slice::from_ref(id),
            Self::Replicas { brokers, .. } => brokers,
            Self::Config { owner: Some(owner), .. } => owner.nodes(),
            _ => &[],
        }
    }

    /// The topic that it is, or belongs to.
    pub fn topic(&self) -> Option<&str> {
        match self {
            Self::Topic(topic) | Self::Partition(topic, _) | Self::Replicas { topic, .. } => {
                Some(topic)
            }
            Self::Config { owner: Some(owner), .. } => owner.topic(),
            _ => None,
        }
    }

    /// The topic and the number of the partition that it is, or belongs to.
    pub fn partition(&self) -> Option<(&str, i32)> {
        match self {
            Self::Partition(topic, partition) | Self::Replicas { topic, partition, .. } => {
                Some((topic, *partition))
            }
            _ => None,
        }
    }

    /// The key of a config or a setting.
    pub fn config_key(&self) -> Option<&str> {
        match self {
            Self::Config { key, .. } | Self::Setting(key) => Some(key),
            _ => None,
        }
    }

    /// The name of the variant in JSON.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            Self::Cluster => "cluster",
            Self::Node(_) => "node",
            Self::Topic(_) => "topic",
            Self::Partition(..) => "partition",
            Self::Replicas { .. } => "replicas",
            Self::Config { .. } => "config",
            Self::Setting(_) => "setting",
            Self::Principal(_) => "principal",
            Self::File { .. } => "file",
            Self::Other => "other",
        }
    }
}

impl Subject {
    /// A subject with its usual name and tree path, and no description.
    pub(crate) fn new(id: SubjectId) -> Self {
        let name = match &id {
            SubjectId::Cluster | SubjectId::Other => "the cluster".to_owned(),
            SubjectId::Node(id) => format!("node {id}"),
            SubjectId::Topic(topic) => format!("topic {topic}"),
            SubjectId::Partition(topic, partition)
            | SubjectId::Replicas { topic, partition, .. } => format!("{topic}-{partition}"),
            SubjectId::Config { key, .. } | SubjectId::Setting(key) => key.clone(),
            SubjectId::Principal(name) | SubjectId::File { name, .. } => name.clone(),
        };
        let tree_path = usual_tree_path(&id);
        let location = Location::default();
        Self {
            id,
            event: None,
            lost_count: None,
            value: None,
            name,
            role: None,
            selector: None,
            tree_path,
            description: String::new(),
            location,
        }
    }

    /// The object as commands accept it, such as `broker:2`. `None` if it is none, like a file.
    pub fn object(&self) -> Option<String> {
        if let Some(selector) = &self.selector {
            return Some(selector.to_string());
        }
        match &self.id {
            SubjectId::Topic(topic) => Some(format!("topic:{topic}")),
            SubjectId::Partition(topic, partition)
            | SubjectId::Replicas { topic, partition, .. } => {
                Some(format!("partition:{topic}-{partition}"))
            }
            _ => None,
        }
    }

    /// Replaces its usual name.
    pub(crate) fn named(self, name: impl Into<String>) -> Self {
        Self { name: name.into(), ..self }
    }

    /// Makes a baseline accept it only with this value.
    pub(crate) fn with_value(self, value: String) -> Self {
        Self { value: Some(value.into()), ..self }
    }

    /// What a baseline knows it by. It has no path of the machine, and none of the problem's words.
    pub(crate) fn baseline_key(&self) -> String {
        let mut key = match &self.id {
            SubjectId::Cluster | SubjectId::File { .. } => self.name.clone(),
            _ if self.tree_path.is_empty() => self.name.clone(),
            _ => self.tree_path.clone(),
        };
        let is_on_nodes = matches!(self.id, SubjectId::Replicas { .. } | SubjectId::File { .. });
        if is_on_nodes && !self.id.nodes().is_empty() {
            key += &format!(" on node {}", self.id.nodes().iter().join(","));
        }

        if let Some(offset) = self.event {
            key += &format!(" at offset {offset}");
        } else if is_on_nodes && let Some(position) = self.location.position {
            key += &format!(" at byte {position}");
        }
        if let Some(count) = self.lost_count {
            key += &format!(" ({count} lost)");
        }
        if let Some(value) = &self.value {
            key += &format!(" = {value}");
        }
        key
    }
}

fn usual_tree_path(id: &SubjectId) -> String {
    use crate::base::text::tree_path::push;
    if let SubjectId::Setting(key) = id {
        return format!("/static-configs/*/{key}");
    }
    let Some(topic) = id.topic() else { return String::new() };

    let mut path = "/image/topics/byName".to_owned();
    push(&mut path, topic);
    if let Some((_, partition)) = id.partition() {
        push(&mut path, &partition.to_string());
    }
    path
}
