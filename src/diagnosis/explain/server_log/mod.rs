//! Reads a server log, a stack trace or a tool's output, in one pass and in bounded memory.
//!
//! Lines lose their prefixes, are sorted by the process that wrote them, and are joined into
//! entries. The innermost cause of each entry is looked up in the catalog.

mod clock;
mod entry;
mod occurrences;
mod prefix;
mod process;
mod subjects;

pub(super) use clock::{Anchor, AnchorEvent};
pub use clock::{LogTime, UtcOffset};
pub(super) use occurrences::{Occurrences, Run, Series};
pub use subjects::Subjects;
pub(super) use subjects::{DeniedRequest, Target, partition_dir};

use super::catalog::{Condition, KnownMessage, MessageKind};
use crate::base::ids::NodeId;
use process::Process;
use regex::{Regex, RegexBuilder};
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, BufRead, Read as _};
use std::sync::LazyLock;

/// The rest of a longer line is skipped.
const MAX_LINE_BYTES: usize = 128 << 10;
/// The lines of further containers are read as those of one.
const MAX_PROCESSES: usize = 200;
/// How much of a log is searched for the ID of its node. A start prints all configs before that.
const HEAD_BYTES: u64 = 256 << 10;

/// The failures in a text.
#[derive(Debug)]
pub struct ServerLog {
    /// The one to look at first leads: the most specific failure in the last launch that failed,
    /// and of equals the earliest.
    pub failures: Vec<LoggedFailure>,
    /// Whether any line has a level such as INFO. If not, the text may be anything.
    pub has_log_entries: bool,
    /// The user and group ID that Kafka runs as, if a start script printed them.
    pub user: Option<(u32, u32)>,
    pub(super) occurrences: Occurrences,
    /// By [`LoggedFailure::process`].
    pub(super) anchors: BTreeMap<usize, Vec<Anchor>>,
}

/// A known message, or an error that is not known. Its texts are shortened and without secrets, but
/// not escaped.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct LoggedFailure {
    /// What it means; null if it is not known.
    #[serde(rename = "known")]
    pub message: Option<&'static KnownMessage>,
    /// Its innermost cause.
    #[serde(rename = "summary")]
    pub text: String,
    /// The message around that, which says what Kafka was doing.
    pub context: Option<String>,
    /// Where its entry begins. After a restart, that is in the last launch.
    #[serde(flatten)]
    pub line: LogLine,
    /// How many entries of this process have it.
    pub count: u64,
    /// The node whose log this is, if any line shows that.
    pub logged_by: Option<NodeId>,
    /// What that entry names.
    pub subjects: Subjects,
    /// Whether it still matters at the end of the log.
    pub timing: Timing,
    /// How much it says about the cause.
    #[serde(skip)]
    pub strength: Strength,
    /// Which of the containers or units in the log wrote it.
    #[serde(skip)]
    pub process: usize,
    /// The time of the last entry that has it.
    #[serde(skip)]
    pub last_time: Option<LogTime>,
    /// Whether the node had not come up yet, as far as the log shows.
    #[serde(skip)]
    pub is_of_startup: bool,
}

/// Where an entry begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LogLine {
    /// If several logs were given, which of them it is in, counted from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<usize>,
    /// The line in that log, counted from 1.
    #[serde(rename = "line")]
    pub number: u64,
}

/// `line 12`, or `log 2, line 12`.
impl fmt::Display for LogLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(log) = self.log {
            write!(f, "log {log}, ")?;
        }
        write!(f, "line {}", self.number)
    }
}

/// Where a failure is in the life of its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Timing {
    /// It belongs to the last trouble in the log.
    Latest,
    /// The process survived it, or a later launch failed in another way.
    Earlier,
    /// The node was restarted afterwards, and came up.
    BeforeSuccessfulStart,
}

/// How much an entry says about the cause, most first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Strength {
    /// A known message, or an unknown error that ended the process.
    Known(MessageKind),
    /// An unknown error that the process survived.
    UnknownError,
    /// A warning that another node has not answered. Kafka tries again.
    Retry,
    /// Harmless, or logged as INFO. Healthy clusters log it too.
    Routine,
    /// The line before an exception, without that exception.
    WrapperOnly,
}

impl LoggedFailure {
    /// What explains it if it held at its time.
    pub(crate) fn conditions(&self) -> &'static [Condition] {
        self.message.map_or(&[], |message| &message.conditions)
    }

    pub(crate) fn is_harmless(&self) -> bool {
        self.message.is_some_and(|message| message.kind == MessageKind::Harmless)
    }

    /// Whether both have the same known message.
    pub(crate) fn has_message_of(&self, other: &Self) -> bool {
        self.message.zip(other.message).is_some_and(|(one, other)| one.id == other.id)
    }
}

impl ServerLog {
    /// Reads any bytes to their end.
    ///
    /// # Errors
    /// If `input` cannot be read.
    pub fn read(input: impl BufRead) -> io::Result<Self> {
        let mut reader = ServerLogReader::default();
        reader.add(input, None)?;
        Ok(reader.finish())
    }
}

/// Who wrote a log. The logs of one node continue each other, but the start of another node must
/// not end its failure.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Writer {
    Node(NodeId),
    /// The log with this number, which names no node.
    Unnamed(Option<usize>),
}

/// Reads several logs into one [`ServerLog`].
#[derive(Default)]
pub(crate) struct ServerLogReader {
    /// The processes of each writer, by the prefix of their lines.
    processes: BTreeMap<Writer, BTreeMap<String, Process>>,
    user: Option<(u32, u32)>,
    occurrences: Occurrences,
}

impl ServerLogReader {
    /// Reads any bytes to their end. `log` is their [`LogLine::log`].
    pub(crate) fn add(&mut self, mut input: impl BufRead, log: Option<usize>) -> io::Result<()> {
        let mut head = Vec::new();
        input.by_ref().take(HEAD_BYTES).read_to_end(&mut head)?;
        let node = subjects::find_logging_node(&String::from_utf8_lossy(&head));
        let writer = node.map_or(Writer::Unnamed(log), Writer::Node);
        let processes = self.processes.entry(writer).or_default();

        let mut input = head.as_slice().chain(input);
        let mut bytes = Vec::new();
        let mut position = LogLine { log, number: 0 };
        while input.by_ref().take(MAX_LINE_BYTES as u64).read_until(b'\n', &mut bytes)? > 0 {
            if bytes.len() == MAX_LINE_BYTES && !bytes.ends_with(b"\n") {
                input.skip_until(b'\n')?;
            }
            position.number += 1;
            let line = String::from_utf8_lossy(&bytes);
            self.user = find_user(&line).or(self.user);
            let line = line.trim_end_matches(['\r', '\n']);
            add_line(processes, &mut self.occurrences, position, line);
            bytes.clear();
        }

        for process in processes.values_mut() {
            let unfinished = std::mem::take(&mut process.partial_line);
            process.add_line(position, &unfinished, None, &mut self.occurrences);
            process.close_entry(&mut self.occurrences);
        }
        Ok(())
    }

    pub(crate) fn finish(self) -> ServerLog {
        let mut ranked = Vec::new();
        let mut has_log_entries = false;
        let mut anchors = BTreeMap::new();
        for mut process in self.processes.into_values().flat_map(BTreeMap::into_values) {
            has_log_entries |= process.last_entry_line.is_some();
            anchors.insert(process.index, std::mem::take(&mut process.anchors));
            ranked.extend(process.finish());
        }

        ranked.sort_by(|(one, _), (other, _)| one.cmp(other));
        let failures = ranked.into_iter().map(|(_, failure)| failure).collect();
        let Self { user, occurrences, .. } = self;
        ServerLog { failures, has_log_entries, user, occurrences, anchors }
    }
}

/// The output of `id`, with which the logs of the usual container images begin.
fn find_user(line: &str) -> Option<(u32, u32)> {
    static ID: LazyLock<Regex> = LazyLock::new(|| compile(r"\buid=(\d+)[\w().-]* gid=(\d+)"));
    let found = ID.captures(line)?;
    Some((found[1].parse().ok()?, found[2].parse().ok()?))
}

fn add_line(
    processes: &mut BTreeMap<String, Process>,
    occurrences: &mut Occurrences,
    number: LogLine,
    line: &str,
) {
    let mut payload = prefix::unwrap_line(line, |source| processes.contains_key(source));

    // These two write about all programs of a host. Kafka's death belongs to Kafka's own log, where
    // a later start can end it.
    if let Some((host, "systemd" | "kernel")) = payload.source.split_once(' ') {
        if !entry::reports_death(&payload.text) {
            return;
        }
        if let Some(source) = find_last_logger(processes, host) {
            payload.source = source;
        }
    }

    if processes.len() >= MAX_PROCESSES && !processes.contains_key(&payload.source) {
        payload.source.clear();
    }
    let index = number.log.unwrap_or(0) * (MAX_PROCESSES + 1) + processes.len();
    let process = processes.entry(payload.source).or_insert_with(|| Process::new(index));

    if process.partial_line.len() < MAX_LINE_BYTES {
        process.partial_line.push_str(&payload.text);
    }
    if !payload.is_partial {
        for line in std::mem::take(&mut process.partial_line).lines() {
            process.add_line(number, line, payload.time, occurrences);
        }
    }
}

/// The source on a host that was the last to write an entry with a level.
fn find_last_logger(processes: &BTreeMap<String, Process>, host: &str) -> Option<String> {
    let on_host = processes.iter().filter(|(source, _)| source.split(' ').next() == Some(host));
    let loggers = on_host.filter_map(|(source, process)| Some((process.last_entry_line?, source)));
    loggers.max().map(|(_, source)| source.clone())
}

/// Compiles a constant pattern whose classes are ASCII.
pub(super) fn compile(pattern: &str) -> Regex {
    RegexBuilder::new(pattern).unicode(false).build().expect("the pattern is a valid constant")
}
