//! Reads a server log, a stack trace or a tool's output, in one pass and in bounded memory.
//!
//! The entries of each stream show the runs of its nodes, and the innermost cause of each error is
//! looked up in the catalog.

mod analysis;
mod anchors;
mod endings;
mod failures;
mod occurrences;
mod process;
mod quote;
mod reader;
mod runs;
mod steps;
mod subjects;

pub(super) use anchors::{Anchor, AnchorEvent};
pub(crate) use endings::UnprovenStart;
pub(super) use occurrences::{Occurrences, Run, Series};
pub(crate) use reader::{Purpose, ServerLogReader};
pub use runs::{NodeRun, RunEnding};
pub use subjects::Subjects;
pub(super) use subjects::{DeniedRequest, Target, partition_dir};

use super::catalog::{Condition, KnownMessage, MessageKind};
use super::layout::LogTime;
use crate::base::ids::{NodeId, Timestamp};
use crate::base::text::{HumanDuration, capitalize, counted};
use crate::kafka::secrets::REDACTED;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use std::io::{self, BufRead};

/// The failures in a text.
#[derive(Debug)]
pub struct ServerLog {
    /// The one to look at first leads: the most specific failure in the last run that failed,
    /// and of equals the earliest.
    pub failures: Vec<LoggedFailure>,
    /// The runs of each node, oldest first. A client or a tool has none.
    pub runs: Vec<NodeRun>,
    /// The first entry at the level ERROR or FATAL, and how many there are.
    pub errors: Option<(LogLine, u64)>,
    /// Whether any line has a level such as INFO. If not, the text may be anything.
    pub has_log_entries: bool,
    /// The user and group ID that Kafka runs as, if a start script printed them.
    pub user: Option<(u32, u32)>,
    /// The entry that reports a signal, if that is how the last run ended.
    final_signal: Option<LogLine>,
    pub(super) occurrences: Occurrences,
    /// By [`LoggedFailure::process`].
    pub(super) anchors: BTreeMap<usize, Vec<Anchor>>,
}

/// A known message, or an error that is not known. Its texts are shortened, and not escaped.
#[derive(Clone, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct LoggedFailure {
    /// What it means; null if it is not known.
    #[serde(rename = "known")]
    pub message: Option<&'static KnownMessage>,
    /// Its innermost cause. Without `--reveal`, only what is known to be no secret.
    #[serde(rename = "summary")]
    pub text: String,
    /// The message around that, which says what Kafka was doing.
    pub context: Option<String>,
    /// Where its entry begins. After a restart, that is in the last run.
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
    /// An earlier error of the same node that it probably follows from.
    pub earlier_cause: Option<EarlierCause>,
    /// Its innermost cause as it was logged.
    #[serde(skip)]
    pub(super) full_text: FullText,
    /// Whether `--reveal` would show what its innermost cause is.
    #[serde(skip)]
    pub(crate) is_text_hidden: bool,
    /// Whether its run ended with it, or may have.
    #[serde(skip)]
    pub(crate) has_ended_run: bool,
    /// A start that may have ended it, although the log does not prove that.
    #[serde(skip)]
    pub(crate) unproven_start: Option<UnprovenStart>,
    /// The broker epoch with which its run had registered.
    #[serde(skip)]
    pub(super) broker_epoch: Option<i64>,
    /// If Kafka repeats it while its cause lasts: entries before this time have ceased.
    #[serde(skip)]
    pub(super) ceased_before: Option<Timestamp>,
    /// Whether it reports a moment, and the log shows that its node has got past that.
    #[serde(skip)]
    pub(super) has_passed: bool,
    /// The entry at which the clock of its run had gone back before it.
    #[serde(skip)]
    pub(crate) clock_step: Option<ClockStep>,
    /// The time of the first of the entries that lead up to the last one without a pause.
    #[serde(skip)]
    pub(super) first_time: Option<LogTime>,
    /// The time of the last entry of its run.
    #[serde(skip)]
    pub(super) end_of_run: Option<LogTime>,
    /// Whether its node went on serving for longer than a client waits before it tries again.
    #[serde(skip)]
    pub(super) is_followed_by_service: bool,
    /// Whether its other entries name other topics or partitions, or are of another truncation.
    #[serde(skip)]
    pub(super) has_other_objects: bool,
    /// Whether it only counts the errors for which there was no room.
    #[serde(skip)]
    pub(crate) is_remainder: bool,
    /// The nodes that its run could not connect to at that time.
    #[serde(skip)]
    pub(super) unreachable: Vec<NodeId>,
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

/// Text that may have a secret, so not even `Debug` shows it.
#[derive(Clone, Default)]
pub(super) struct FullText(pub String);

impl fmt::Debug for FullText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(REDACTED)
    }
}

/// An error that a later one follows from.
#[derive(Clone, Copy, Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct EarlierCause {
    /// Where it is.
    #[serde(flatten)]
    pub line: LogLine,
    /// What has happened, as a sentence.
    pub meaning: &'static str,
}

/// An entry whose time is well before that of the entry above it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ClockStep {
    line: LogLine,
    /// The time of the entry above it.
    from: Timestamp,
    millis: i64,
}

impl ClockStep {
    /// How far the clock had been ahead of a later entry's time, or 0.
    pub(crate) fn lead_ms(self, time: LogTime) -> i64 {
        self.from.millis_since(time.wall).max(0)
    }

    pub(crate) fn describe(self) -> String {
        format!(
            "The times in this log go backward by {} at {}, so the time of this error is \
             uncertain. Check the clock of that machine. If you joined several files, pass them \
             separately.",
            HumanDuration::in_seconds(self.millis),
            self.line
        )
    }
}

/// Where an entry begins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct LogLine {
    /// If several logs were given, which of them it is in, counted from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<usize>,
    /// The line in that log, counted from 1.
    #[serde(rename = "line")]
    pub number: u64,
    /// The log that this one was rotated out of, if that was given too.
    #[serde(skip)]
    pub(crate) rotated_from: Option<usize>,
}

impl LogLine {
    /// Whether the names of their files show that this line is the older one.
    fn is_rotated_before(self, other: Self) -> bool {
        self.rotated_from.is_some() && self.rotated_from == other.log
    }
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
    /// The process survived it, or a later run failed in another way.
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
    fn new(message: Option<&'static KnownMessage>, line: LogLine, strength: Strength) -> Self {
        Self {
            message,
            text: String::new(),
            context: None,
            line,
            count: 1,
            logged_by: None,
            subjects: Subjects::default(),
            timing: Timing::Latest,
            earlier_cause: None,
            full_text: FullText::default(),
            is_text_hidden: false,
            has_ended_run: false,
            unproven_start: None,
            broker_epoch: None,
            ceased_before: None,
            has_passed: false,
            clock_step: None,
            first_time: None,
            end_of_run: None,
            is_followed_by_service: false,
            has_other_objects: false,
            is_remainder: false,
            unreachable: Vec::new(),
            strength,
            process: 0,
            last_time: None,
            is_of_startup: false,
        }
    }

    /// The failure that the ending of a run is, although no entry reports one.
    fn of_run(
        message: &'static KnownMessage,
        run: &NodeRun,
        line: LogLine,
        process: usize,
    ) -> Self {
        Self {
            text: run.describe_ending(),
            logged_by: run.node,
            subjects: Subjects { node: run.node, ..Subjects::default() },
            process,
            is_of_startup: true,
            ..Self::new(Some(message), line, Strength::Known(message.kind))
        }
    }

    /// Stands for `count` entries, of which the first is at `line`.
    fn of_remainder(line: LogLine, count: u64, process: usize) -> Self {
        Self {
            text: "further errors, which are too many to list".to_owned(),
            count,
            timing: Timing::Earlier,
            is_remainder: true,
            process,
            ..Self::new(None, line, Strength::WrapperOnly)
        }
    }

    /// `Node 2 was stopped by a signal during startup (6 times).`
    pub(crate) fn describe_run_ending(&self) -> Option<String> {
        let ending = self.run_ending()?;
        let node = self.logged_by.map_or("the node".to_owned(), |id| format!("node {id}"));
        let times = if self.count > 1 { format!(" ({} times)", self.count) } else { String::new() };
        Some(capitalize(&match ending {
            RunEnding::Overlapping if self.is_survived_overlap() => format!(
                "{node} {}{times}, so two of its processes have used its log directory at once.",
                self.text
            ),
            RunEnding::Overlapping => format!(
                "{node} was apparently started while it was already running{times}, so two \
                 processes have used its log directory."
            ),
            RunEnding::Interrupted => format!("{node} was {}{times}.", self.text),
            _ => format!("{node} {}{times}.", self.text),
        }))
    }

    /// What has happened, in a sentence or two. `None` for an unknown error.
    pub(crate) fn describe_meaning(&self) -> Option<String> {
        let meaning = self.message?.meaning;
        let mut text = self.describe_run_ending().unwrap_or_else(|| meaning.to_owned());
        if let Some(EarlierCause { line, meaning }) = self.earlier_cause {
            text += &format!(" The likely cause is at {line}. {meaning}");
        }
        Some(text)
    }

    /// Set if it is the way in which a run ended, and not an entry.
    pub(crate) fn run_ending(&self) -> Option<RunEnding> {
        self.message?.ending
    }

    /// Whether it says that its run went on after another process of its node had died.
    pub(crate) fn is_survived_overlap(&self) -> bool {
        self.run_ending() == Some(RunEnding::Overlapping) && !self.has_ended_run
    }

    /// What explains it if it held at its time.
    pub(crate) fn conditions(&self) -> &'static [Condition] {
        self.message.map_or(&[], |message| &message.conditions)
    }

    pub(crate) fn is_harmless(&self) -> bool {
        !self.has_ended_run && self.message.is_some_and(|it| it.kind == MessageKind::Harmless)
    }

    /// Whether both have the same known message.
    pub(crate) fn has_message_of(&self, other: &Self) -> bool {
        self.message.zip(other.message).is_some_and(|(one, other)| one.id == other.id)
    }
}

impl ServerLog {
    /// Reads any bytes to their end. Its quotes have no secrets.
    ///
    /// # Errors
    /// If `input` cannot be read, or has its newest entry first.
    pub fn read(input: impl BufRead) -> io::Result<Self> {
        let mut reader = ServerLogReader::default();
        reader.add(input, LogLine::default())?;
        Ok(reader.finish())
    }

    /// What can be said of a log without failures: `no errors and no known warnings`.
    pub(crate) fn describe_absence_of_failures(&self) -> String {
        let mut text = match self.errors {
            None => "no errors and no known warnings".to_owned(),
            Some((first, count)) => format!(
                "{} (from {first}), but only of kinds that are normal while a node starts or stops",
                counted(count, "error", "errors")
            ),
        };
        if let Some(run) = self.runs.iter().find(|run| run.ending == RunEnding::Starting) {
            text += &format!(", and ends before the start at {} has finished", run.line);
        } else if let Some(line) = self.final_signal {
            text += &format!(". Kafka did not fail, but was stopped by a signal at {line}");
        }
        text
    }
}
