//! What the text of an entry says, whichever run wrote it and when.

use super::compile;
use super::entry::{Entry, reports_death};
use super::subjects::{Subjects, Target, find_logging_node};
use crate::base::ids::NodeId;
use crate::server_log::catalog::{CATALOG, Identified, KnownMessage, MessageKind};
use foldhash::quality::FixedState;
use regex::Regex;
use std::hash::BuildHasher as _;
use std::rc::Rc;
use std::sync::LazyLock;

/// How much text the cache holds before it is emptied.
const MAX_CACHED_BYTES: usize = 256 << 10;

static FATAL: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        "Exiting Kafka|Encountered fatal fault|Fatal error during \\w+ startup|Received a fatal \
         error|Shutdown broker because|Shutting down because|Exception in thread \"main\"|Halting \
         (?:Kafka|broker)|Stopping the server as it|Stopped due to fatal error|Unable to \
         propagate directory failure",
    )
});
static FAILED_BEFORE_STARTUP: LazyLock<Regex> =
    LazyLock::new(|| compile(r"Exiting Kafka due to fatal exception(?: \(|\n)"));
// Kafka: ControllerServer.startup reports its errors as "caught exception".
static STARTUP_FAILED: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        "Exiting Kafka|Fatal error during \\w+ startup|Received a fatal error|Exception in thread \
         \"main\"|fatal fault: (?:caught exception|Error starting)",
    )
});

pub(super) struct Analysis {
    /// The message and its exceptions, innermost first.
    pub chain: Vec<String>,
    pub found: Option<Identified<'static>>,
    /// Equal for the innermost causes that begin alike, but for their digits.
    pub wording: u64,
    /// Equal for the same topic or partition, where the files can show that its trouble is over.
    pub object: u64,
    /// What to look up in the history, if that can explain the message.
    pub target: Option<Target>,
    /// The node that wrote it.
    pub node: Option<NodeId>,
    /// The class that wrote it, if its message is not known.
    pub logger: Option<String>,
    /// Whether it has the words with which a process ends.
    pub is_fatal: bool,
    /// Whether only a startup ends with these words.
    pub ends_startup: bool,
    /// Whether the process had not even begun its startup.
    pub precedes_startup: bool,
}

impl Analysis {
    fn new(entry: &Entry) -> Self {
        let text = &entry.text;
        let chain = entry.cause_chain();
        let found = CATALOG.identify(&chain, &[text, &entry.frames]);
        let with_conditions = found.map(|it| it.message).filter(|it| !it.conditions.is_empty());
        let is_fatal = FATAL.is_match(text) || reports_death(text);
        Self {
            wording: chain.first().map_or(0, |text| hash_wording(text)),
            object: found.map_or(0, |found| hash_object(found.message, &chain)),
            target: with_conditions.and_then(|message| Target::find(message, &chain)),
            chain,
            found,
            node: find_logging_node(text),
            logger: if found.is_none() { entry.logger().map(str::to_owned) } else { None },
            is_fatal,
            ends_startup: is_fatal && STARTUP_FAILED.is_match(text),
            precedes_startup: is_fatal && FAILED_BEFORE_STARTUP.is_match(text),
        }
    }

    pub(super) fn message(&self) -> Option<&'static KnownMessage> {
        self.found.map(|found| found.message)
    }

    pub(super) fn kind(&self) -> Option<MessageKind> {
        self.message().map(|message| message.kind)
    }
}

fn hash_wording(text: &str) -> u64 {
    let letters = Vec::from_iter(text.bytes().filter(|byte| !byte.is_ascii_digit()).take(100));
    FixedState::default().hash_one(letters)
}

fn hash_object(message: &KnownMessage, chain: &[String]) -> u64 {
    if message.kind != MessageKind::Notice && message.names.is_empty() {
        return 0;
    }
    let Subjects { topic, partition, .. } = Subjects::find(Some(message), chain);
    FixedState::default().hash_one((topic, partition))
}

/// A node in trouble repeats a few entries millions of times, so each is analyzed only once.
#[derive(Default)]
pub(super) struct Analyses {
    by_text: foldhash::HashMap<String, Rc<Analysis>>,
    bytes: usize,
    /// Reused, so that a lookup allocates nothing.
    key: String,
}

impl Analyses {
    pub(super) fn of(&mut self, entry: &Entry) -> Rc<Analysis> {
        self.key.clear();
        self.key.extend([&*entry.text, "\0", &entry.frames]);
        if let Some(analysis) = self.by_text.get(&self.key) {
            return Rc::clone(analysis);
        }

        self.bytes += self.key.len();
        if self.bytes > MAX_CACHED_BYTES {
            self.by_text.clear();
            self.bytes = self.key.len();
        }
        let analysis = Rc::new(Analysis::new(entry));
        self.by_text.insert(self.key.clone(), Rc::clone(&analysis));
        analysis
    }
}
