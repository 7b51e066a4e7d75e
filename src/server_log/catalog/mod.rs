//! The messages of Kafka that are known, each with what it can mean. They are in the text files
//! beside this one, whose format docs/dev/extending.md describes.

mod causes;
mod sieve;

pub use causes::PossibleCause;
pub(super) use causes::{Fact, Test};
pub(super) use sieve::Sieve;

use super::compile;
use super::layout::Chain;
use super::reading::RunEnding;
use crate::base::problem::Code;
use crate::base::text::named;
use crate::diagnosis::rule_runner::all_codes;
use crate::diagnosis::rules::partitions::{recovering_partition, unclean_election};
use crate::kafka::configs::checks::Check;
use itertools::Itertools as _;
use regex::Regex;
use serde::Serialize;
use std::cell::LazyCell;
use std::ops::Range;
use std::sync::LazyLock;

/// If several messages match the same text, the first one counts.
const FILES: [&str; 8] = [
    include_str!("machine.txt"),
    include_str!("files.txt"),
    include_str!("records.txt"),
    include_str!("serving.txt"),
    include_str!("requests.txt"),
    include_str!("settings.txt"),
    include_str!("cluster.txt"),
    include_str!("scripts.txt"),
];

/// The parts of a message that a `names` line can mark, each with the text that it takes.
const NAMED_PARTS: [(&str, &str); 10] = [
    ("node", r"\d+"),
    ("topic", r"[\w.-]+"),
    ("partition", r"\d+"),
    ("config", r"[\w.]+"),
    ("variable", r"KAFKA_[A-Z_]+"),
    ("required", r"[\w.,-]+"),
    ("stored", r"[\w-]+"),
    ("level", r"\d+"),
    ("limit", r"\d+"),
    ("class", r"(?:[a-z]\w*\.){2,}[A-Z][\w$]*"),
];

/// A wording without this much text in a row is searched for by itself, and not in INFO entries,
/// because the shortest one sets the speed of the sieve.
const MIN_LITERAL_BYTES: usize = 12;

pub(super) static CATALOG: LazyLock<Catalog> =
    LazyLock::new(|| Catalog::parse().expect("the catalog is a valid constant"));

/// All messages that are known.
pub fn known_messages() -> &'static [KnownMessage] {
    &CATALOG.messages
}

/// Something that Kafka logs or answers, in all its wordings.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct KnownMessage {
    /// Its name. This is not a problem code.
    #[serde(rename = "code")]
    pub id: &'static str,
    /// What part it plays in a log.
    pub kind: MessageKind,
    /// The class that writes it.
    pub source: &'static str,
    /// What has happened, as a sentence.
    pub meaning: &'static str,
    /// Why that can happen, most likely first. Empty for a wrapper.
    pub causes: Vec<PossibleCause>,
    /// Its wordings in lower case, where `*` is any text.
    #[serde(skip)]
    pub patterns: Vec<String>,
    /// If there are any, one of these patterns must be somewhere in the entry or its frames.
    #[serde(skip)]
    pub contexts: Vec<String>,
    /// Where it names its subjects, as groups with the names in [`NAMED_PARTS`].
    #[serde(skip)]
    pub(crate) names: Vec<Regex>,
    /// A mistake in a server.properties explains it only if it is about one of these keys. A
    /// leading `*` is any text.
    #[serde(skip)]
    pub(super) settings: Vec<&'static str>,
    /// The checks of a server.properties that find everything for which Kafka logs it.
    #[serde(skip)]
    pub(crate) checks: Vec<Check>,
    /// What explains it if it held for its subject at its time, the best explanation first.
    #[serde(skip)]
    pub(super) conditions: Vec<Condition>,
    /// What is left if none of these held.
    #[serde(skip)]
    pub(crate) otherwise: Option<&'static str>,
    /// The topic config for which Kafka logs it, and the word that its value then has.
    #[serde(skip)]
    pub(super) topic_config: Option<(&'static str, Option<&'static str>)>,
    /// The IDs of the messages that it follows from, if the node logged them before.
    #[serde(skip)]
    precursors: Vec<&'static str>,
    /// Whether a process logs it if another one of its node is still running.
    #[serde(skip)]
    pub(super) shows_overlap: bool,
    /// Whether Kafka repeats it for as long as its cause lasts.
    #[serde(skip)]
    pub(super) shows_retry: bool,
    /// Whether it reports a moment, and not a state that lasts.
    #[serde(skip)]
    pub(super) shows_moment: bool,
    /// Whether the next election with a winner ends it.
    #[serde(skip)]
    pub(super) shows_election: bool,
    /// Whether a start script prints it, so that it did no harm if Kafka was launched afterwards.
    #[serde(skip)]
    pub(super) shows_setup: bool,
    /// Whether it may repeat a part of a setting that no check covers.
    #[serde(skip)]
    shows_setting: bool,
    /// Set if it is no text, but the way in which a run ended.
    #[serde(skip)]
    pub ending: Option<RunEnding>,
    /// The problems in the files that such an ending leads to.
    #[serde(skip)]
    pub(crate) effects: Vec<Code>,
}

named! {
    /// Something that holds for a while, and that the metadata log shows.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(rename_all = "kebab-case")]
    pub(crate) enum Condition {
        /// The node was not up as a broker, or had fallen silent as the active controller.
        NodeDown = "node-down",
        /// The partition had no leader.
        Offline = "offline",
        /// Its leader had failed or was shutting down, and had not been replaced yet.
        LeaderDown = "leader-down",
        /// It refused writes with acks=all.
        UnderMinIsr = "under-min-isr",
        /// It had replicas outside the ISR.
        UnderReplicated = "under-replicated",
        /// It had an unclean election, and not all replicas had caught up with the new leader.
        UncleanElection = "unclean-election",
        /// The topic did not exist.
        NoTopic = "no-topic",
        /// No ACL allowed the request, or one denied it.
        Denied = "denied",
    }
}

/// What part a message plays in a log. Those that say most about a failure come first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum MessageKind {
    /// It says what is wrong with the node that logs it.
    Failure,
    /// It is about that node too, but another message may say more.
    General,
    /// It says why two nodes cannot work together. A successful start ends it.
    Peer,
    /// Kafka has dropped or ignored something, and continues.
    Notice,
    /// A request was refused.
    Refusal,
    /// An answer has not come. This is normal for a while at a start.
    Waiting,
    /// A healthy cluster logs it too, so it is no failure by itself.
    Harmless,
    /// It only introduces the exception that follows it.
    Wrapper,
}

pub(super) struct Catalog {
    messages: Vec<KnownMessage>,
    /// The longest literal of each of `patterns`.
    sieve: Sieve,
    patterns: Vec<PatternId>,
    /// Those whose literals are too short for the sieve.
    short_patterns: Vec<PatternId>,
}

/// The index of a message, and that of one of its patterns.
type PatternId = (usize, usize);

/// A message in a chain of causes.
#[derive(Clone, Copy)]
pub(super) struct Identified<'a> {
    pub message: &'a KnownMessage,
    /// 0 for the innermost cause.
    pub depth: usize,
}

impl Catalog {
    /// The error is the paragraph that is malformed.
    fn parse() -> Result<Self, &'static str> {
        let mut messages = Vec::new();
        for paragraph in FILES.iter().flat_map(|file| file.split("\n\n")) {
            if !paragraph.starts_with('#') {
                messages.push(KnownMessage::parse(paragraph).ok_or(paragraph)?);
            }
        }

        let mut literals = Vec::new();
        let mut patterns = Vec::new();
        let mut short_patterns = Vec::new();
        for (index, message) in messages.iter().enumerate() {
            for (position, literal) in message.longest_literals().enumerate() {
                if literal.len() >= MIN_LITERAL_BYTES {
                    literals.push(literal);
                    patterns.push((index, position));
                } else {
                    short_patterns.push((index, position));
                }
            }
        }
        let sieve = Sieve::new(&literals).ok_or("the literals")?;
        Ok(Self { messages, sieve, patterns, short_patterns })
    }

    /// False if no known message is in the text of an INFO entry.
    pub(super) fn may_match(&self, text: &str) -> bool {
        self.sieve.find_iter(text).next().is_some()
    }

    pub(super) fn find_by_id(&self, id: &str) -> Option<&KnownMessage> {
        self.messages.iter().find(|message| message.id == id)
    }

    pub(super) fn find_by_ending(&self, ending: RunEnding) -> Option<&KnownMessage> {
        self.messages.iter().find(|message| message.ending == Some(ending))
    }

    /// The first message that has a wording in the text, whatever else it requires.
    pub(super) fn find_wording(&self, text: &str) -> Option<&KnownMessage> {
        self.find_wordings(text).next()
    }

    /// Finds the innermost specific message of a chain, or else the innermost general one. `entry`
    /// is all text around the chain.
    pub(super) fn identify(&self, chain: &Chain<'_>, entry: &[&str]) -> Option<Identified<'_>> {
        let entry = LazyCell::new(|| entry.concat().to_ascii_lowercase());
        let has_context = |message: &&KnownMessage| {
            message.contexts.is_empty() || contains_any(&entry, &message.contexts)
        };
        let mut general = None;
        let mut wrapper = None;
        for (depth, text) in chain.iter().enumerate() {
            for message in self.find_wordings(text).filter(has_context) {
                let found = Some(Identified { message, depth });
                match message.kind {
                    MessageKind::General | MessageKind::Waiting => general = general.or(found),
                    // It is an exception to the later messages that match this text.
                    MessageKind::Harmless => {
                        general = general.or(found);
                        break;
                    }
                    MessageKind::Wrapper if depth == 0 => wrapper = found,
                    // A wrapper around an unknown cause is an unknown error.
                    MessageKind::Wrapper => {}
                    _ => return found,
                }
            }
        }
        general.or(wrapper)
    }

    /// The messages that have a wording in a text, in the order of the catalog.
    fn find_wordings<'a>(&'a self, text: &str) -> impl Iterator<Item = &'a KnownMessage> + use<'a> {
        let text = text.to_ascii_lowercase();
        let pattern = |(message, index): PatternId| &*self.messages[message].patterns[index];

        let mut found = Vec::from_iter(self.sieve.find_iter(&text).map(|it| self.patterns[it.0]));
        found.extend(self.short_patterns.iter().filter(|id| text.contains(pattern(**id))));
        found.sort_unstable();
        found.dedup();
        // Without a wildcard, the literal is the whole pattern.
        found.retain(|id| {
            !pattern(*id).contains('*') || find_literals(&text, pattern(*id)).is_some()
        });
        found.into_iter().map(|(message, _)| &self.messages[message])
    }
}

impl KnownMessage {
    /// The problems that it can mean, most likely first.
    pub fn codes(&self) -> impl Iterator<Item = Code> {
        self.causes.iter().filter_map(|cause| cause.code)
    }

    /// Whether the earlier message of a node can be the reason for this one.
    pub(super) fn can_follow(&self, earlier: &Self) -> bool {
        self.precursors.contains(&earlier.id)
    }

    /// Whether Kafka may repeat the value of a setting in it, without saying of which.
    pub(super) fn may_quote_setting(&self) -> bool {
        self.shows_setting
            || !self.checks.is_empty()
            || self.settings.iter().any(|key| key.contains("class"))
    }

    /// Where a text has the words of this message.
    pub(super) fn find_own_words(&self, text: &str) -> Vec<Range<usize>> {
        let text = text.to_ascii_lowercase();
        let patterns = self.patterns.iter().chain(&self.contexts);
        patterns.filter_map(|pattern| find_literals(&text, pattern)).flatten().collect()
    }

    /// The longest part without a wildcard of each pattern.
    fn longest_literals(&self) -> impl Iterator<Item = &str> {
        self.patterns.iter().filter_map(|text| text.split('*').max_by_key(|part| part.len()))
    }

    pub(super) fn names_topic(&self) -> bool {
        self.names.iter().any(|pattern| pattern.capture_names().any(|it| it == Some("topic")))
    }

    /// Its only cause, if that needs no check: the message leaves no other.
    pub(crate) fn sole_cause(&self) -> Option<&PossibleCause> {
        match &self.causes[..] {
            [cause] if cause.test == Test::Outside => Some(cause),
            _ => None,
        }
    }

    pub(super) fn facts(&self) -> impl Iterator<Item = Fact> {
        self.causes.iter().filter_map(|cause| match cause.test {
            Test::Fact(fact) => Some(fact),
            _ => None,
        })
    }

    fn parse(paragraph: &'static str) -> Option<Self> {
        let mut lines = paragraph.lines();
        let (id, kind, source) = lines.next()?.split(' ').collect_tuple()?;
        let mut message = Self {
            id,
            kind: MessageKind::parse(kind)?,
            source,
            meaning: "",
            causes: Vec::new(),
            patterns: Vec::new(),
            contexts: Vec::new(),
            names: Vec::new(),
            settings: Vec::new(),
            checks: Vec::new(),
            conditions: Vec::new(),
            otherwise: None,
            topic_config: None,
            precursors: Vec::new(),
            shows_overlap: false,
            shows_retry: false,
            shows_moment: false,
            shows_election: false,
            shows_setup: false,
            shows_setting: false,
            ending: None,
            effects: Vec::new(),
        };

        for line in lines {
            let (key, value) = line.split_once(' ')?;
            let value = value.trim();
            match key {
                "text" => message.patterns.push(value.to_ascii_lowercase()),
                "with" => message.contexts.push(value.to_ascii_lowercase()),
                "names" => message.names.push(compile_names(value)?),
                "about" => message.settings.extend(value.split(' ')),
                "check" => {
                    for name in value.split(' ') {
                        message.checks.push(Check::ALL.into_iter().find(|it| it.name() == name)?);
                    }
                }
                "while" => {
                    for name in value.split(' ') {
                        let condition = Condition::ALL.into_iter().find(|it| it.name() == name)?;
                        message.conditions.push(condition);
                    }
                }
                "else" => message.otherwise = Some(value),
                "topic" => {
                    let (key, word) = value.split_once('=').unzip();
                    message.topic_config = Some((key.unwrap_or(value), word));
                }
                "after" => message.precursors.extend(value.split(' ')),
                "shows" if value == "overlap" => message.shows_overlap = true,
                "shows" if value == "retry" => message.shows_retry = true,
                "shows" if value == "moment" => message.shows_moment = true,
                "shows" if value == "election" => message.shows_election = true,
                "shows" if value == "setup" => message.shows_setup = true,
                "shows" if value == "setting" => message.shows_setting = true,
                "run" => {
                    let ending = RunEnding::ALL.into_iter().find(|it| it.name() == value)?;
                    message.ending = Some(ending);
                }
                "harms" => {
                    for name in value.split(' ') {
                        message.effects.push(all_codes().find(|code| code.as_str() == name)?);
                    }
                }
                "means" => message.meaning = value,
                "" => message.causes.last_mut()?.text.extend([" ", value]),
                _ => message.causes.push(PossibleCause::parse(key, value)?),
            }
        }
        Some(message)
    }
}

impl Condition {
    /// The problems under which `audit` reports it.
    pub(crate) fn codes(self) -> Vec<Code> {
        match self {
            Self::NodeDown | Self::LeaderDown => vec![Code::BROKER_DOWN],
            Self::Offline => vec![Code::OFFLINE_PARTITION],
            Self::UnderMinIsr => vec![Code::UNDER_MIN_ISR],
            Self::UnderReplicated => vec![Code::UNDER_REPLICATED_PARTITION],
            Self::UncleanElection => {
                vec![unclean_election::RULE.code(), recovering_partition::RULE.code()]
            }
            Self::NoTopic | Self::Denied => Vec::new(),
        }
    }
}

impl MessageKind {
    fn parse(name: &str) -> Option<Self> {
        Some(match name {
            "failure" => Self::Failure,
            "general" => Self::General,
            "peer" => Self::Peer,
            "notice" => Self::Notice,
            "refusal" => Self::Refusal,
            "waiting" => Self::Waiting,
            "harmless" => Self::Harmless,
            "wrapper" => Self::Wrapper,
            _ => return None,
        })
    }
}

/// Compiles a wording in which `*` is any text, and `{topic}` one of [`NAMED_PARTS`].
fn compile_names(wording: &str) -> Option<Regex> {
    let mut pattern = regex::escape(wording).replace(r"\*", "[ -~]*?");
    for (name, text) in NAMED_PARTS {
        pattern = pattern.replace(&format!(r"\{{{name}\}}"), &format!("(?<{name}>{text})"));
    }
    if pattern.contains(r"\{") {
        return None;
    }
    Some(compile(&pattern))
}

fn contains_any(text: &str, patterns: &[String]) -> bool {
    patterns.iter().any(|pattern| find_literals(text, pattern).is_some())
}

/// Where the parts of a pattern between its wildcards are. `None` if it does not match.
fn find_literals(text: &str, pattern: &str) -> Option<Vec<Range<usize>>> {
    let mut ranges = Vec::new();
    let mut end = 0;
    for literal in pattern.split('*') {
        let start = end + text[end..].find(literal)?;
        end = start + literal.len();
        ranges.push(start..end);
    }
    Some(ranges)
}
