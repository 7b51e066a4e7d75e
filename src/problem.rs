//! Problems, recorded with their location while reading continues. Damaged bytes, records that cannot be applied and
//! audit results all share one type and one set of codes.

mod code;
mod help;
mod list;

pub use code::{Code, RuleCode};
pub use help::Help;
pub use list::{ByFile, Count, Problems};

use crate::error::{Denied, Place};
use crate::ids::{Epoch, NodeId, Offset, Position};
use crate::text::{named, shell_word};
use serde::Serialize;
use std::fmt;
use std::path::{Path, PathBuf};

named! {
    /// How serious a problem is.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(rename_all = "lowercase")]
    pub enum Severity {
        /// Worth knowing, nothing to do.
        Info = "info",
        /// Something is not understood, or uncommitted data is lost.
        Warning = "warning",
        /// Bytes or state are wrong or lost.
        Error = "error",
    }
}

named! {
    /// What Kafka does at its next start because of a problem.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(rename_all = "kebab-case")]
    pub enum StartupEffect {
        /// It does not start.
        Refuses = "refuses",
        /// It opens the log and never comes up.
        Hangs = "hangs",
        /// It truncates a segment and deletes all later ones.
        Truncates = "truncates",
        /// It replaces segments with a swap file.
        SwapsSegment = "swaps-segment",
        /// It deletes all segments because a snapshot is ahead of them.
        DropsLog = "drops-log",
        /// It creates an empty log because there is none.
        StartsEmpty = "starts-empty",
        /// It stops while it loads the snapshot.
        FailsLoading = "fails-loading",
        /// It loads an incomplete snapshot as if it were complete.
        LoadsPartialSnapshot = "loads-partial-snapshot",
        /// Its Raft reader stops at a batch.
        FailsReading = "fails-reading",
        /// A controller stops at a record.
        FailsAtRecord = "fails-at-record",
        /// A controller stops, or resigns, after it has loaded the log.
        FailsAfterLoading = "fails-after-loading",
    }
}

/// Something wrong or unusual. Text fields are plain text and contain unescaped names from the input, so escape them
/// when printing.
#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    pub code: Code,
    pub severity: Severity,
    pub place: Place,
    /// One sentence: what is wrong.
    pub summary: String,
    pub expected: Option<String>,
    /// The actual value.
    pub found: Option<String>,
    pub lost: Option<Lost>,
    /// Batches at or after this location that are readable but not applied.
    pub offered: Vec<Offered>,
    /// A description of what Kafka does about it at startup.
    pub kafka: Option<String>,
    /// What it does to the start of a node. Readers set it where they know; a diagnosis completes it.
    pub effect: Option<StartupEffect>,
    /// A file or directory that has the wrong name, and the path at which Kafka expects it.
    pub rename: Option<(PathBuf, PathBuf)>,
    /// Further facts for people, each with a label.
    pub details: Vec<(String, String)>,
    /// The location and description of the other side of a conflict.
    pub other: Option<(Place, String)>,
    /// For a record at which a controller stops: whether the rest would load without it.
    pub rest_loads: Option<bool>,
    /// The location of the damage that caused this problem, and an explanation.
    pub because: Option<(Place, String)>,
    /// The affected objects.
    pub evidence: Option<Evidence>,
    /// The effects on partitions.
    pub consequences: Vec<Consequence>,
    /// Suggested fixes, starting with those that lose no data.
    pub fixes: Vec<Fix>,
}

/// A count of the partitions that a problem affects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consequence {
    pub kind: ConsequenceKind,
    pub partitions: u64,
    /// The first affected partition, if known.
    pub first: Option<String>,
}

/// What a problem does to partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsequenceKind {
    /// They have no leader.
    Offline,
    /// They are below min.insync.replicas, and refuse writes with acks=all.
    TooFewInSync,
    /// They have replicas that are out of sync.
    OutOfSync,
    /// Their leader is fenced or not registered.
    LeaderDown,
    /// They have fewer replicas than min.insync.replicas.
    TooFewReplicas,
    /// They have a replica on a broker that is down.
    ReplicaDown,
    /// Their directories would be renamed to `-stray`.
    Strayed,
    /// Some of a rule's partitions, counted under a label that only people read.
    Group(&'static str),
}

impl ConsequenceKind {
    /// A few words for people: `offline`.
    pub fn label(self) -> &'static str {
        match self {
            Self::Offline => "offline",
            Self::TooFewInSync => "too few in sync",
            Self::OutOfSync => "out of sync",
            Self::LeaderDown => "led by it",
            Self::TooFewReplicas => "too few replicas",
            Self::ReplicaDown => "a replica is down",
            Self::Strayed => "may become strays",
            Self::Group(label) => label,
        }
    }
}

/// A suggested action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Fix {
    /// The condition under which the fix applies, if the files are not enough to decide.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub when: Option<&'static str>,
    /// An instruction. It does not repeat the command.
    pub action: String,
    /// The command that carries it out.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<Command>,
    /// The brokers that it starts. A start can truncate or stray replicas, so a plan has to know.
    #[serde(skip)]
    pub starts_brokers: Vec<NodeId>,
}

/// A command line. `Display` quotes it for a POSIX shell.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Command {
    /// The program and its arguments, unquoted.
    pub argv: Vec<String>,
    /// Whether it times out while the quorum has no leader.
    pub needs_leader: bool,
}

impl Command {
    /// A command that works without a running cluster: `Command::local(["mv", from, to])`.
    pub fn local(argv: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { argv: argv.into_iter().map(Into::into).collect(), needs_leader: false }
    }
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<_> = self.argv.iter().map(|word| shell_word(word)).collect();
        f.write_str(&words.join(" "))
    }
}

impl Fix {
    /// Creates a fix without a condition or a command.
    pub fn new(action: impl Into<String>) -> Self {
        Self { when: None, action: action.into(), command: None, starts_brokers: Vec::new() }
    }

    /// Sets the condition.
    pub fn when(self, when: impl Into<Option<&'static str>>) -> Self {
        Self { when: when.into(), ..self }
    }

    /// Sets the command.
    pub fn command(self, command: impl Into<Option<Command>>) -> Self {
        Self { command: command.into(), ..self }
    }

    /// Sets the brokers that it starts.
    pub fn starting(self, brokers: impl IntoIterator<Item = NodeId>) -> Self {
        Self { starts_brokers: brokers.into_iter().collect(), ..self }
    }

    /// The rest of the quorum works: what this node lacks can be copied from it.
    pub const LED: &'static str = "the others have a leader";
    /// A node that starts now takes part in the election.
    pub const LEADERLESS: &'static str = "no leader yet";
}

/// The objects that a problem affects. All are counted, but only the first few are listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    pub count: u64,
    /// The first few objects.
    pub objects: Vec<Witness>,
    /// Whether the problem's summary already describes the only object.
    pub is_in_summary: bool,
}

/// An object that a problem affects. Names from the input are not escaped.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The display name, such as `partition orders-0`.
    pub object: String,
    /// Its node in the tree: `/image/topics/byName/orders/0`.
    pub path: String,
    /// What is wrong with the object.
    pub what: String,
    /// The record that caused it.
    pub place: Place,
}

/// The data lost to a problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lost {
    /// The number of records, if known.
    pub records: Option<u64>,
    /// First and last offset, when known.
    pub offsets: Option<(Offset, Offset)>,
    pub bytes: Option<u64>,
}

/// A complete or partial batch that is readable, but is not reachable through a trusted length or lacks a valid CRC. It
/// is shown, but only applied on request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Offered {
    /// The byte in the file where it begins.
    pub position: Position,
    /// The number of bytes present.
    pub bytes: u64,
    /// Offsets of its first and last record that can be read.
    pub offsets: (Offset, Offset),
    /// Its leader epoch.
    pub epoch: Epoch,
    /// The number of complete records.
    pub records: u64,
    /// The stored CRC if it matches the bytes; `None` if it cannot be checked.
    pub crc: Option<u32>,
}

impl Problem {
    /// How many offered batches one problem lists.
    pub const OFFERED: usize = 100;

    /// Creates the problem for a file that the current user may not read. Kafka itself may be unaffected.
    pub fn denied(path: &Path, denied: &Denied) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let words = format!("{name} is not read: {denied}");
        Self::new(Code::NotPermitted, Place::file(path), words).step(Denied::ADVICE)
    }

    /// Creates a problem with the code's default severity.
    pub fn new(code: Code, place: Place, summary: impl Into<String>) -> Self {
        Self {
            code,
            severity: code.severity(),
            place,
            summary: summary.into(),
            expected: None,
            found: None,
            lost: None,
            offered: Vec::new(),
            kafka: None,
            effect: None,
            rename: None,
            details: Vec::new(),
            other: None,
            rest_loads: None,
            because: None,
            evidence: None,
            consequences: Vec::new(),
            fixes: Vec::new(),
        }
    }

    /// Overrides the code's default severity.
    pub fn severity(mut self, severity: Severity) -> Self {
        self.severity = severity;
        self
    }

    /// Sets the expected and the actual value.
    pub fn values(mut self, expected: impl Into<String>, found: impl Into<String>) -> Self {
        self.expected = Some(expected.into());
        self.found = Some(found.into());
        self
    }

    pub fn lost(mut self, lost: Lost) -> Self {
        self.lost = Some(lost);
        self
    }

    /// Sets the readable but unapplied batches, keeping at most [`Problem::OFFERED`].
    pub fn offered(mut self, offered: impl IntoIterator<Item = Offered>) -> Self {
        self.offered = offered.into_iter().take(Self::OFFERED).collect();
        self
    }

    /// Sets what Kafka does.
    pub fn kafka(mut self, does: impl Into<String>) -> Self {
        self.kafka = Some(does.into());
        self
    }

    /// Sets what Kafka does at a start, as a value and as a phrase that completes "Kafka ...".
    pub fn at_start(self, effect: StartupEffect, does: impl Into<String>) -> Self {
        Self { effect: Some(effect), ..self.kafka(does) }
    }

    /// Sets the name that a file or directory should have.
    pub fn misnamed(self, path: &Path, right: &str) -> Self {
        Self { rename: Some((path.into(), path.with_file_name(right))), ..self }
    }

    /// Sets the damage that caused this problem.
    pub fn because(mut self, place: Place, why: impl Into<String>) -> Self {
        self.because = Some((place, why.into()));
        self
    }

    /// Sets the affected objects.
    pub fn evidence(mut self, evidence: Evidence) -> Self {
        self.evidence = Some(evidence);
        self
    }

    /// The consequence of this kind, if it has one.
    pub fn consequence(&self, kind: ConsequenceKind) -> Option<&Consequence> {
        self.consequences.iter().find(|consequence| consequence.kind == kind)
    }

    /// Adds a fix.
    pub fn fix(mut self, fix: Fix) -> Self {
        self.fixes.push(fix);
        self
    }

    /// Adds a suggested action.
    pub fn step(self, what: impl Into<String>) -> Self {
        self.step_when(None, what)
    }

    /// Adds a suggested action that applies under a condition.
    pub fn step_when(mut self, when: impl Into<Option<&'static str>>, what: impl Into<String>) -> Self {
        self.fixes.push(Fix::new(what).when(when));
        self
    }

    /// The approximate memory use in bytes.
    fn bytes(&self) -> usize {
        let texts = [&self.expected, &self.found, &self.kafka];
        let others = [&self.other, &self.because];
        let lengths = texts
            .into_iter()
            .flatten()
            .map(String::len)
            .chain(others.into_iter().flatten().map(|(_, text)| text.len()))
            .chain(self.fixes.iter().map(|fix| fix.action.len()));
        let witnesses = self.evidence.iter().flat_map(|evidence| &evidence.objects);
        let lengths = lengths.chain(witnesses.map(|witness| {
            let texts = [&witness.object, &witness.path, &witness.what].map(String::len);
            texts.into_iter().fold(size_of::<Witness>(), usize::saturating_add)
        }));
        lengths
            .fold(size_of::<Self>(), usize::saturating_add)
            .saturating_add(self.summary.len())
            .saturating_add(self.offered.len().saturating_mul(size_of::<Offered>()))
    }

    /// Sets the other side of the conflict.
    pub fn against(mut self, place: Place, what: impl Into<String>) -> Self {
        self.other = Some((place, what.into()));
        self
    }
}
