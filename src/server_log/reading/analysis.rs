//! What the text of an entry says, whichever run wrote it and when.

use super::subjects::{find_logging_node, find_object};
use crate::base::ids::NodeId;
use crate::server_log::catalog::{CATALOG, Identified, KnownMessage, MessageKind};
use crate::server_log::compile;
use crate::server_log::layout::{Chain, Entry, Level, reports_death};
use foldhash::fast::FixedState;
use regex::Regex;
use std::borrow::Cow;
use std::hash::{BuildHasher as _, Hash as _, Hasher as _};
use std::sync::LazyLock;

/// How many words tell unknown errors apart.
const MAX_FORM_WORDS: usize = 16;

static FATAL: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        "Exiting Kafka|Encountered fatal fault|Fatal error during \\w+ startup|Received a fatal \
         error|Shutdown broker because|Shutting down because|Exception in thread \"main\"|Halting \
         (?:Kafka|broker)|Stopping the server as it|Stopped due to fatal error|Unable to \
         propagate directory failure",
    )
});
// Kafka: ControllerServer.startup reports its errors as "caught exception".
static STARTUP_FAILED: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        "Exiting Kafka|Fatal error during \\w+ startup|Received a fatal error|Exception in thread \
         \"main\"|fatal fault: (?:caught exception|Error starting)",
    )
});

pub(super) struct Analysis<'a> {
    /// The message and its exceptions, innermost first.
    pub chain: Vec<Cow<'a, str>>,
    pub found: Option<Identified<'static>>,
    /// The node that wrote it.
    pub node: Option<NodeId>,
    /// Whether it has the words with which a process ends.
    pub is_fatal: bool,
    pub entry: &'a Entry,
}

impl<'a> Analysis<'a> {
    pub(super) fn new(entry: &'a Entry) -> Self {
        let text = &entry.text;
        let chain = entry.cause_chain();
        Self {
            found: CATALOG.identify(&chain, &[text, &entry.frames]),
            chain,
            node: find_logging_node(text),
            is_fatal: match entry.level {
                Level::Debug | Level::Info => false,
                Level::Warn | Level::Error => FATAL.is_match(text),
                Level::Absent => FATAL.is_match(text) || reports_death(text),
            },
            entry,
        }
    }

    pub(super) fn message(&self) -> Option<&'static KnownMessage> {
        self.found.map(|found| found.message)
    }

    pub(super) fn kind(&self) -> Option<MessageKind> {
        self.message().map(|message| message.kind)
    }

    /// Whether only a startup ends with its words.
    pub(super) fn ends_startup(&self) -> bool {
        self.is_fatal && STARTUP_FAILED.is_match(&self.entry.text)
    }

    /// Whether the process had not even begun its startup.
    pub(super) fn precedes_startup(&self) -> bool {
        let message = self.chain.last().map_or("", |message| message);
        self.is_fatal && message.ends_with("Exiting Kafka due to fatal exception")
    }

    /// Equal for unknown errors that differ only in their values.
    pub(super) fn form(&self) -> u64 {
        match (self.found, self.chain.first()) {
            (None, Some(cause)) => hash_form(cause),
            _ => 0,
        }
    }

    /// Equal for the same topic or partition, where the files can show that its trouble is over.
    pub(super) fn object(&self) -> u64 {
        self.message().map_or(0, |message| hash_object(message, &self.chain))
    }
}

/// A word with a digit is a value, such as an offset, a partition or an ID.
fn hash_form(text: &str) -> u64 {
    let mut hasher = FixedState::default().build_hasher();
    let words = text.split(' ').filter(|word| !word.bytes().any(|byte| byte.is_ascii_digit()));
    for word in words.take(MAX_FORM_WORDS) {
        word.hash(&mut hasher);
    }
    hasher.finish()
}

fn hash_object(message: &KnownMessage, chain: &Chain<'_>) -> u64 {
    if message.kind != MessageKind::Notice && !message.names_topic() {
        return 0;
    }
    FixedState::default().hash_one(find_object(message, chain))
}
