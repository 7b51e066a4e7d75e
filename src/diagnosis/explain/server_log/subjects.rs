//! The nodes, files and objects that a message names.

use super::compile;
use crate::base::ids::{NodeId, Offset};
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
    /// The key of a config.
    pub config: Option<String>,
}

struct Patterns {
    node: Regex,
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
        r"topics: \[([\w.-]+)",
        r"[Tt]opic ([\w.-]+) (?:currently|not present)",
        r"\{([\w.-]+)=[A-Z_]{12}",
        r"(?i:topic (?:with )?id) ([\w-]{22})",
    ];
    let before_partition =
        r"[Pp]artition(?:[ =]|: )|(?:record\(s\)|log|directories) for |records to ";
    Patterns {
        node: compile(r"(?i)\b(?:broker|controller|node|voter)(?: id| with id)? (\d+)\b"),
        path: compile(&paths.join("|")),
        partition: compile(&format!(r"(?:{before_partition})([\w.-]+-\d+)\b")),
        topic: compile(&topics.join("|")),
        offset: compile(r"(?:at|from|start|for|to) offset (\d+)"),
        config: compile(
            r#"(?:[Cc]onfiguration|config name:|failed for) ["`']?([a-z]+\.[a-z.]*[a-z]|listeners)"#,
        ),
    }
});

impl Subjects {
    /// `chain` has the innermost cause first.
    pub(super) fn find(chain: &[String]) -> Self {
        let path = first_capture(&PATTERNS.path, chain).map(|path| path.trim_end_matches('.'));
        let named_partition = first_capture(&PATTERNS.partition, chain);
        let partition = named_partition.or_else(|| partition_dir(path?)).and_then(split_partition);
        let topic = match partition {
            Some((topic, _)) => Some(topic),
            None => first_capture(&PATTERNS.topic, chain),
        };

        Self {
            node: first_number(&PATTERNS.node, chain).map(NodeId),
            path: path.map(str::to_owned),
            topic: topic.map(str::to_owned),
            partition: partition.map(|(_, index)| index),
            offset: first_number(&PATTERNS.offset, chain).map(Offset),
            config: first_capture(&PATTERNS.config, chain).map(str::to_owned),
        }
    }
}

fn first_capture<'a>(pattern: &Regex, chain: &'a [String]) -> Option<&'a str> {
    let found = chain.iter().find_map(|text| pattern.captures(text))?;
    Some(found.iter().skip(1).flatten().next()?.as_str())
}

fn first_number<T: std::str::FromStr>(pattern: &Regex, chain: &[String]) -> Option<T> {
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
// Kafka: LogContext.
pub(super) fn find_logging_node(message: &str) -> Option<NodeId> {
    static CONTEXT: LazyLock<Regex> =
        LazyLock::new(|| compile(r"\[[A-Z][\w =,.-]* (?:id|nodeId|broker|brokerId|replicaId)=\d+"));
    let (_, id) = CONTEXT.find(message)?.as_str().rsplit_once('=')?;
    id.parse().ok().map(NodeId)
}
