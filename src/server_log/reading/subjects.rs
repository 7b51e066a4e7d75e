//! The nodes, files and objects that a message names.

use super::quote::MAX_QUOTE_BYTES;
use crate::base::ids::{NodeId, Offset};
use crate::server_log::catalog::{Condition, KnownMessage};
use crate::server_log::compile;
use crate::server_log::layout::{Chain, head};
use regex::Regex;
use serde::Serialize;
use std::sync::LazyLock;

/// What a message is about. Where it names several of a kind, the innermost cause decides.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Subjects {
    /// A node in the text, which need not be the one that logged it.
    pub node: Option<NodeId>,
    /// A file or directory, as Kafka saw it.
    pub path: Option<String>,
    /// The name of a topic, or its id.
    pub topic: Option<String>,
    /// A partition of that topic.
    pub partition: Option<i32>,
    /// An offset in that partition, or else in the metadata log.
    pub offset: Option<Offset>,
    /// The key of a config, or the variable of a container that stands for one.
    pub config: Option<String>,
    /// The value that this config must have, or the cluster ID that was expected.
    pub required: Option<String>,
    /// The cluster ID that Kafka read instead.
    #[serde(skip)]
    pub stored_cluster_id: Option<String>,
    /// A level of metadata.version.
    pub level: Option<i16>,
    /// A Java class that Kafka could not load.
    pub class: Option<String>,
    /// The limit that Kafka applied.
    #[serde(skip)]
    pub limit: Option<i64>,
}

/// What to look up in the history of a cluster for an entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Target {
    Node(NodeId),
    /// By name or by ID.
    Topic(String),
    Partition(String, i32),
    Request(DeniedRequest),
}

/// A request as the authorizer logs it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct DeniedRequest {
    /// `User:alice`.
    pub principal: String,
    /// `DESCRIBE_CONFIGS`, or in older releases `DescribeConfigs`.
    pub operation: String,
    pub host: String,
    /// `Topic`, `TransactionalId`.
    pub resource_type: String,
    pub resource_name: String,
}

struct Patterns {
    request: Regex,
    partition_by_id: Regex,
    node: Regex,
    node_with_address: Regex,
    path: Regex,
    partition: Regex,
    topic: Regex,
    offset: Regex,
    config: Regex,
}

static PATTERNS: LazyLock<Patterns> = LazyLock::new(|| {
    let paths = [
        r"(?:^|[ =`'(\[])((?:/[A-Za-z_.]|[A-Z]:\\)[\w.+@/\\-]*)",
        r"(?:file|directory|dir|in:?|is) `?([\w.-]+/[\w.+@/-]+)",
        // Not "Input/output error".
        r"Exception: `?([\w.-]+/[\w.+@/-]+)(?:$|[:`]| \(| ->| is )",
    ];
    let topics = [
        r"[Tt]opic '([\w.-]+)'",
        r"(?:topic named|topic as|TopicRecord for) ([\w.-]*\w)",
        r"topic=([\w.-]+)",
        r"topic creation failed for ([\w.-]+)",
        r"topics:? \[([\w.-]+)",
        r"[Tt]opic ([\w.-]+) (?:currently|not present)",
        // Not the `KafkaError{code=...}` of the Python client.
        r"\B\{([\w.-]+)=[A-Z_]{12}",
        r"(?i:topic (?:with )?id) ([\w-]{22})",
    ];
    let before_partition =
        r"[Pp]artition(?:[ =]|: )|(?:record\(s\)|log|directories) for |records to ";
    // Kafka: StandardAuthorizerData.buildAuditMessage.
    let request = concat!(
        r"Principal = ([ -~]+) is Denied [Oo]peration = (\w+) from host = ([!-~]+) ",
        r"on resource = (\w+):LITERAL:([ -~]+) for request",
    );
    Patterns {
        request: compile(request),
        partition_by_id: compile(r"topicId ([\w-]{22}), partition (\d+)"),
        // Kafka 4.4 writes the connection to a group's coordinator as `node +1`.
        node: compile(r"(?i)\b(?:broker|controller|node|voter)(?: id| with id)? \+?\d+\b"),
        node_with_address: compile(r"connecting to node [!-~]+ \(id: -?\d+"),
        path: compile(&paths.join("|")),
        partition: compile(&format!(r"(?:{before_partition})[\w.-]+-\d+\b")),
        topic: compile(&topics.join("|")),
        offset: compile(r"(?:at|from|start|for|to) offset (\d+)"),
        config: compile(
            r#"(?:[Cc]onfiguration|config name:|failed for) ["`']?([a-z]+\.[a-z.]*[a-z]|listeners)"#,
        ),
    }
});

impl Subjects {
    /// `chain` has the innermost cause first.
    pub(super) fn find(message: Option<&KnownMessage>, chain: &Chain<'_>) -> Self {
        let mut subjects = Self::find_by_usual_wording(chain);
        for pattern in message.iter().flat_map(|message| &message.names) {
            if let Some(found) = first_match(pattern, chain) {
                subjects.set_named(&found);
            }
        }
        subjects
    }

    /// Takes the parts that a `names` line of the catalog has marked.
    fn set_named(&mut self, found: &regex::Captures<'_>) {
        let part = |name| Some(found.name(name)?.as_str());
        if let Some(node) = part("node") {
            self.node = node.parse().ok().map(NodeId);
        }
        if let Some(topic) = part("topic") {
            self.topic = Some(topic.to_owned());
        }
        if let Some(partition) = part("partition") {
            self.partition = partition.parse().ok();
        }
        if let Some(config) = part("config").or(part("variable")) {
            self.config = Some(config.to_owned());
        }
        if let Some(required) = part("required") {
            self.required = Some(required.to_owned());
        }
        if let Some(id) = part("stored") {
            self.stored_cluster_id = Some(id.to_owned());
        }
        if let Some(level) = part("level") {
            self.level = level.parse().ok();
        }
        if let Some(class) = part("class") {
            self.class = Some(class.to_owned());
        }
        if let Some(limit) = part("limit") {
            self.limit = limit.parse().ok();
        }
    }

    /// The texts in a message that are names, and so no secrets.
    pub(super) fn names(&self) -> Vec<String> {
        let texts = [
            &self.path,
            &self.topic,
            &self.config,
            &self.required,
            &self.stored_cluster_id,
            &self.class,
        ];
        let mut names = Vec::from_iter(texts.into_iter().flatten().cloned());
        if let Some((topic, index)) = self.topic.as_ref().zip(self.partition) {
            names.push(format!("{topic}-{index}"));
        }
        names.extend(self.limit.map(|limit| limit.to_string()));
        names
    }

    /// Most messages name their objects in one of a few ways.
    fn find_by_usual_wording(chain: &Chain<'_>) -> Self {
        let path = first_capture(&PATTERNS.path, chain).map(|path| path.trim_end_matches('.'));
        let partition = find_partition(chain).or_else(|| split_partition(partition_dir(path?)?));
        let topic = match partition {
            Some((topic, _)) => Some(topic),
            None => first_capture(&PATTERNS.topic, chain),
        };

        Self {
            node: find_node(chain),
            path: path.map(str::to_owned),
            topic: topic.map(str::to_owned),
            partition: partition.map(|(_, index)| index),
            offset: first_number(&PATTERNS.offset, chain).map(Offset),
            config: first_capture(&PATTERNS.config, chain).map(str::to_owned),
            ..Self::default()
        }
    }
}

impl Target {
    /// `chain` has the innermost cause first. This runs for every entry of the message, so it looks
    /// only for what its conditions are about.
    pub(super) fn find(message: &KnownMessage, chain: &Chain<'_>) -> Option<Self> {
        if message.conditions.contains(&Condition::NodeDown) {
            return find_node(chain).map(Self::Node);
        }

        if message.conditions.contains(&Condition::Denied)
            && let Some(found) = first_match(&PATTERNS.request, chain)
        {
            let (_, [principal, operation, host, resource_type, name]) = found.extract();
            return Some(Self::Request(DeniedRequest {
                principal: principal.to_owned(),
                operation: operation.to_owned(),
                host: host.to_owned(),
                resource_type: resource_type.to_owned(),
                resource_name: name.to_owned(),
            }));
        }

        match find_partition(chain) {
            Some((topic, index)) => Some(Self::Partition(topic.to_owned(), index)),
            None => Some(Self::Topic(first_capture(&PATTERNS.topic, chain)?.to_owned())),
        }
    }
}

fn find_node(chain: &Chain<'_>) -> Option<NodeId> {
    const MAX_COORDINATOR_ID: i32 = 1_000_000;
    let id = last_word(&PATTERNS.node_with_address, chain)
        .or_else(|| last_word(&PATTERNS.node, chain))?;
    // A bootstrap server has a negative ID.
    let id = id.parse::<i32>().ok().filter(|id| *id >= 0)?;

    // Kafka: AbstractCoordinator used to count down from the highest ID for its own connection.
    let from_highest = i32::MAX - id;
    Some(NodeId(if from_highest <= MAX_COORDINATOR_ID { from_highest } else { id }))
}

/// The name or the ID of a topic, and the number of a partition.
fn find_partition<'a>(chain: &'a Chain<'_>) -> Option<(&'a str, i32)> {
    if let Some(found) = first_match(&PATTERNS.partition_by_id, chain) {
        let (_, [topic, index]) = found.extract();
        return Some((topic, index.parse().ok()?));
    }
    split_partition(last_word(&PATTERNS.partition, chain)?)
}

/// The topic and the partition that a message is about.
pub(super) fn find_object(
    message: &KnownMessage,
    chain: &Chain<'_>,
) -> (Option<String>, Option<i32>) {
    if !message.names_topic()
        && let Some((topic, index)) = find_partition(chain)
    {
        return (Some(topic.to_owned()), Some(index));
    }
    let subjects = Subjects::find(Some(message), chain);
    (subjects.topic, subjects.partition)
}

/// The end of the first match. This is several times as fast as a group.
fn last_word<'a>(pattern: &Regex, chain: &'a Chain<'_>) -> Option<&'a str> {
    let found = chain.iter().find_map(|text| pattern.find(head(text, MAX_QUOTE_BYTES)))?;
    found.as_str().rsplit([' ', '=']).next()
}

fn first_match<'a>(pattern: &Regex, chain: &'a Chain<'_>) -> Option<regex::Captures<'a>> {
    chain.iter().find_map(|text| pattern.captures(head(text, MAX_QUOTE_BYTES)))
}

fn first_capture<'a>(pattern: &Regex, chain: &'a Chain<'_>) -> Option<&'a str> {
    Some(first_match(pattern, chain)?.iter().skip(1).flatten().next()?.as_str())
}

fn first_number<T: std::str::FromStr>(pattern: &Regex, chain: &Chain<'_>) -> Option<T> {
    first_capture(pattern, chain)?.parse().ok()
}

fn split_partition(name: &str) -> Option<(&str, i32)> {
    let (topic, index) = name.rsplit_once('-')?;
    Some((topic, index.parse().ok()?))
}

/// The name of the partition directory that a file is in. Only the file shows that it is one: a log
/// directory may be called `data-0` too.
pub(crate) fn partition_dir(path: &str) -> Option<&str> {
    let mut names = path.rsplit(['/', '\\']);
    let file = names.next()?;
    let beginnings = ["0000", "leader-epoch-checkpoint", "partition.metadata", "quorum-state"];
    if !beginnings.iter().any(|beginning| file.starts_with(beginning)) {
        return None;
    }
    names.next().filter(|dir| split_partition(dir).is_some())
}

/// The node whose component wrote a message, as in `[BrokerServer id=1]`.
// Kafka: LogContext. With a regex, this would take a seventh of the time for a whole log.
pub(super) fn find_logging_node(message: &str) -> Option<NodeId> {
    const KEYS: [&str; 5] = [" id", " nodeId", " broker", " brokerId", " replicaId"];
    // This bounds the search backward from each key, but leaves room for the name of a topic.
    const MAX_CONTEXT_BYTES: usize = 400;
    let is_of_context =
        |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | ' ' | '=' | ',' | '.' | '-');

    for at in memchr::memchr_iter(b'=', message.as_bytes()) {
        let before =
            &message[message.floor_char_boundary(at.saturating_sub(MAX_CONTEXT_BYTES))..at];
        if !KEYS.iter().any(|key| before.ends_with(key)) {
            continue;
        }
        let start = before.trim_end_matches(is_of_context);
        let context = &before[start.len()..];
        if start.ends_with('[') && context.starts_with(|c: char| c.is_ascii_uppercase()) {
            let value = &message[at + 1..];
            let digit_count = value.bytes().take_while(u8::is_ascii_digit).count();
            if let Ok(id) = value[..digit_count].parse() {
                return Some(NodeId(id));
            }
        }
    }
    None
}
