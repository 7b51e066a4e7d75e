//! Parses the output of `kafka-configs.sh --describe --all --entity-type brokers`.
//!
//! ```text
//! All configs for broker 1 are:
//!   KEY=VALUE sensitive=false synonyms={STATIC_BROKER_CONFIG:KEY=VALUE, DEFAULT_CONFIG:KEY=VALUE}
//! ```
//!
//! Only the static synonym with the line's own key is read. The leading value includes dynamic
//! configs, which even reset `log.retention.hours` to its default. Nothing is quoted, so a value
//! that could be read in two ways is left unknown.
// Kafka: ConfigCommand.describeResourceConfig, ConfigHelper.configSynonyms.

use crate::kafka::admin_commands::DESCRIBE_ALL;
use crate::kafka::configs::{self, Scope};
use crate::kafka::releases::{NEWEST_RELEASE, Release};
use crate::kafka::secrets::REDACTED;
use crate::log::java_text;
use regex::Regex;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

/// More than any cluster has. Nodes are compared in pairs.
pub(super) const MAX_SECTIONS: usize = 2000;
/// Kafka 4.4 prints about 350.
const MAX_KEYS_PER_SECTION: usize = 10_000;

const STATIC_SOURCE: &str = "STATIC_BROKER_CONFIG";

/// Kafka prints these only if they are set. Some of the first three groups are public, but none
/// matters here.
const INTERNAL_KEY_PREFIXES: [&str; 11] = [
    "group.",
    "remote.log.index.",
    "remote.log.manager.",
    "config.providers",
    "log.initial.task.delay.ms",
    "metadata.log.segment.min.bytes",
    "producer.id.expiration.check.interval.ms",
    "server.max.startup.time.ms",
    "unclean.leader.election.interval.ms",
    "unstable.",
    "internal.",
];

/// What the output shows of one node. A bundle stores it like this.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Section {
    pub node_id: i32,
    /// Whether no line is missing, so that a key which it lacks is not set.
    pub is_complete: bool,
    /// The static configs. A value that Kafka hides, or that is ambiguous, is masked.
    pub configs: BTreeMap<String, String>,
}

/// Returns the sections that have any configs. A message quotes nothing of the text.
pub(super) fn parse_sections(text: &str) -> Result<Vec<Section>, String> {
    let mut sections = Vec::new();
    let mut current: Option<SectionReader<'_>> = None;
    let mut has_dynamic_heading = false;
    for (number, line) in (1usize..).zip(java_text::lines(text)) {
        let bare = line.trim_start_matches('\u{feff}').trim();
        if !(bare.contains(" configs for ") && bare.ends_with(" are:")) {
            if let Some(reader) = &mut current {
                reader.add_line(number, line)?;
            }
            continue;
        }

        if let Some(reader) = current.take() {
            sections.push(reader.finish()?);
        }
        has_dynamic_heading |= bare.starts_with("Dynamic configs for broker ");
        let id = bare.strip_prefix("All configs for broker ").map(|it| it.strip_suffix(" are:"));
        current = id.flatten().and_then(|id| id.parse().ok()).map(SectionReader::new);
        if current.is_some() && sections.len() >= MAX_SECTIONS {
            return Err(format!("it has more than {MAX_SECTIONS} nodes; pass one cluster"));
        }
    }
    if let Some(reader) = current {
        sections.push(reader.finish()?);
    }

    if sections.is_empty() && has_dynamic_heading {
        return Err(format!("it has only dynamic configs; add --all, as in `{DESCRIBE_ALL}`"));
    }
    if sections.is_empty() {
        return Err(format!(
            "it has no line \"All configs for broker ID are:\"; pass the unedited output of \
             `{DESCRIBE_ALL} --entity-type brokers`"
        ));
    }
    sections.retain(|section| !section.configs.is_empty());
    if sections.is_empty() {
        return Err(format!(
            "it shows no static configs; run `{DESCRIBE_ALL}` while the brokers are up, as a user who \
             may describe the cluster's configs, and pass its unedited output"
        ));
    }
    Ok(sections)
}

/// The lines of one config. There are several if its value has line breaks.
struct Entry<'a> {
    key: &'a str,
    line_number: usize,
    /// `None` if the first line is not a config's line from end to end, or if the next continue it.
    line: Option<StaticValue<'a>>,
    has_static_synonym: bool,
}

#[derive(Clone, Copy)]
enum StaticValue<'a> {
    Unset,
    Hidden,
    Shown(&'a str),
}

struct SectionReader<'a> {
    node_id: i32,
    entry: Option<Entry<'a>>,
    keys: BTreeSet<&'a str>,
    configs: BTreeMap<String, String>,
    has_unreadable_entry: bool,
}

impl<'a> SectionReader<'a> {
    fn new(node_id: i32) -> Self {
        Self {
            node_id,
            entry: None,
            keys: BTreeSet::new(),
            configs: BTreeMap::new(),
            has_unreadable_entry: false,
        }
    }

    fn add_line(&mut self, line_number: usize, line: &'a str) -> Result<(), String> {
        if let Some((key, rest)) = split_key(line.trim()) {
            let parsed = parse_line(key, rest);
            if parsed.is_some() || line.starts_with("  ") {
                self.finish_entry()?;
                let has_static_synonym = has_static_synonym(line, key);
                self.entry = Some(Entry { key, line_number, line: parsed, has_static_synonym });
                return Ok(());
            }
        }

        // Anything else is a prompt, a blank line or the tool's standard error.
        if line.contains("_CONFIG:") || line.contains("synonyms={") {
            match &mut self.entry {
                Some(entry) => {
                    entry.line = None;
                    entry.has_static_synonym |= has_static_synonym(line, entry.key);
                }
                None => self.has_unreadable_entry = true,
            }
        }
        Ok(())
    }

    fn finish_entry(&mut self) -> Result<(), String> {
        let Some(entry) = self.entry.take() else { return Ok(()) };
        let Entry { key, line_number, .. } = entry;
        if !self.keys.insert(key) {
            return Err(format!(
                "line {line_number} repeats a config of node {}, so a heading may be missing; pass \
                 the unedited output of `{DESCRIBE_ALL}`",
                self.node_id
            ));
        }
        if self.keys.len() > MAX_KEYS_PER_SECTION {
            let id = self.node_id;
            return Err(format!("node {id} has more than {MAX_KEYS_PER_SECTION} configs"));
        }

        let value = match entry.line {
            Some(StaticValue::Unset) => return Ok(()),
            Some(StaticValue::Shown(value)) => value,
            Some(StaticValue::Hidden) => REDACTED,
            None if entry.has_static_synonym => REDACTED,
            None => {
                self.has_unreadable_entry = true;
                return Ok(());
            }
        };
        self.configs.insert(key.to_owned(), value.to_owned());
        Ok(())
    }

    fn finish(mut self) -> Result<Section, String> {
        self.finish_entry()?;
        let node_id = self.node_id;

        // Kafka: KafkaConfig.populateSynonyms copies either ID to the other, so both look set.
        let ids = ["node.id", "broker.id"].map(|key| self.configs.get(key));
        let named = ids.into_iter().flatten().find_map(|id| id.parse::<i32>().ok());
        if named.is_some_and(|named| named != node_id) {
            return Err(format!(
                "the configs under the heading of node {node_id} have another node.id; pass the \
                 unedited output of `{DESCRIBE_ALL}`"
            ));
        }
        self.configs.remove("broker.id");

        let is_complete = !self.has_unreadable_entry && has_every_key(&self.keys);
        Ok(Section { node_id, is_complete, configs: self.configs })
    }
}

/// Splits `KEY=REST`.
fn split_key(line: &str) -> Option<(&str, &str)> {
    let (key, rest) = line.split_once('=')?;
    let is_key = !key.is_empty() && !key.contains(char::is_whitespace);
    is_key.then_some((key, rest))
}

fn has_static_synonym(line: &str, key: &str) -> bool {
    let mut synonyms = line.split(STATIC_SOURCE).skip(1);
    synonyms.any(|rest| {
        let after_key = rest.strip_prefix(':').and_then(|rest| rest.strip_prefix(key));
        after_key.is_some_and(|rest| rest.starts_with('='))
    })
}

/// Parses what follows `KEY=`, if there is only one way to do so.
fn parse_line<'a>(key: &str, rest: &'a str) -> Option<StaticValue<'a>> {
    static SOURCE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"(^|, )[A-Z_]+_CONFIG:").expect("the pattern is fixed, and a test uses it")
    });

    let (leading_value, rest) = rest.split_once(" sensitive=")?;
    let (is_sensitive, synonyms) = rest.split_once(" synonyms={")?;
    let is_sensitive: bool = is_sensitive.parse().ok()?;
    let synonyms = synonyms.strip_suffix('}')?;
    if leading_value.contains("_CONFIG:") || synonyms.contains(" sensitive=") {
        return None;
    }

    let mut parts = SOURCE.split(synonyms);
    if parts.next() != Some("") {
        return None;
    }
    for (source, synonym) in SOURCE.find_iter(synonyms).zip(parts) {
        let (name, value) = synonym.split_once('=')?;
        if name == key && source.as_str().contains(STATIC_SOURCE) {
            // The console's encoding may have changed a character outside ASCII.
            let is_shown = !is_sensitive && value.is_ascii();
            return Some(if is_shown { StaticValue::Shown(value) } else { StaticValue::Hidden });
        }
    }
    Some(StaticValue::Unset)
}

/// Whether a section has each key that its node must have printed. `grep` and `head` leave no
/// other trace.
fn has_every_key(keys: &BTreeSet<&str>) -> bool {
    const KEY_ONLY_IN_3_9: &str = "alter.config.policy.kraft.compatibility.enable";
    static SINCE_3_3: LazyLock<Vec<&str>> = LazyLock::new(|| {
        // Tiered storage was internal at first.
        let mut keys = keys_printed_since(Release::new(3, 3));
        keys.retain(|key| !key.starts_with("remote.") && !key.starts_with("log.local."));
        keys
    });
    static SINCE_3_9: LazyLock<Vec<&str>> =
        LazyLock::new(|| keys_printed_since(Release::new(3, 9)));

    // Until 4.0, the last keys are those of ZooKeeper.
    let is_before_4_0 = keys.contains("broker.id.generation.enable");
    if is_before_4_0 && !keys.contains("zookeeper.ssl.truststore.type") {
        return false;
    }
    let is_since_3_9 = !is_before_4_0 || keys.contains(KEY_ONLY_IN_3_9);
    let required = if is_since_3_9 { &*SINCE_3_9 } else { &*SINCE_3_3 };
    required.iter().all(|key| keys.contains(key))
}

/// The keys that each release from `oldest` on prints, whether they are set or not.
fn keys_printed_since(oldest: Release) -> Vec<&'static str> {
    let mut keys = Vec::new();
    for config in configs::all().iter().filter(|config| config.scope == Scope::Broker) {
        let is_internal = INTERNAL_KEY_PREFIXES.iter().any(|it| config.name.starts_with(it));
        if config.exists_in_release(oldest)
            && config.exists_in_release(NEWEST_RELEASE)
            && !is_internal
        {
            keys.push(config.name);
        }
    }
    keys
}
