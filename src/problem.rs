//! What is wrong or odd, recorded with its place while reading continues: damage of the bytes, records
//! that cannot apply, and what audits find, all as one type with one kind of code.

mod code;
mod help;
mod list;

pub use code::{Code, RuleCode};
pub use help::Help;
pub use list::{ByFile, Count, Problems};

use crate::error::{Denied, Place};
use crate::ids::{Epoch, Offset, Position};
use crate::text::named;
use serde::Serialize;
use std::path::Path;

named! {
    /// How much a problem weighs.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    #[cfg_attr(test, derive(schemars::JsonSchema))]
    #[serde(rename_all = "lowercase")]
    pub enum Severity {
        /// Worth knowing, nothing to do.
        Info = "info",
        /// Something is not understood, or lost that was never committed.
        Warning = "warning",
        /// Bytes or state are wrong or lost.
        Error = "error",
    }
}

/// One thing that is wrong or odd. Text fields are plain words; names from the input inside them are
/// raw, and whoever prints escapes them.
#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    /// Its kind.
    pub code: Code,
    /// Its severity.
    pub severity: Severity,
    /// Where it is.
    pub place: Place,
    /// One sentence: what is wrong.
    pub summary: String,
    /// The expected value.
    pub expected: Option<String>,
    /// What is there.
    pub found: Option<String>,
    pub lost: Option<Lost>,
    /// What can be read in or after the place all the same, and is not applied.
    pub offered: Vec<Offered>,
    /// What Kafka does with it at start, in words.
    pub kafka: Option<String>,
    /// The other side of a conflict: place and what is there.
    pub other: Option<(Place, String)>,
    /// For a record at which a controller stops: whether the rest would load without it.
    pub rest_loads: Option<bool>,
    /// The damage that this follows from, and why, when it would not be there otherwise.
    pub because: Option<(Place, String)>,
    /// The objects that it is true of.
    pub evidence: Option<Evidence>,
    /// What follows from it.
    pub consequences: Vec<Consequence>,
    /// What helps: what loses nothing comes first.
    pub steps: Vec<Step>,
}

/// Partitions that a problem harms, counted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consequence {
    /// In a word or two: `offline`.
    pub what: &'static str,
    /// How many partitions.
    pub partitions: u64,
    /// The first of them, where it is known.
    pub first: Option<String>,
}

/// Something to do.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Step {
    /// The condition under which it is right, where one copy of the metadata cannot tell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub when: Option<&'static str>,
    /// An order, or a sentence.
    pub what: String,
}

impl Step {
    /// The rest of the quorum works: what this node lacks can be copied from it.
    pub const LED: &'static str = "the others have a leader";
    /// Whoever starts now takes part in the election.
    pub const LEADERLESS: &'static str = "no leader yet";
    /// The step needs a leader, and there is none now.
    pub const ELECTED: &'static str = "once there is a leader";
    /// What is not here is nowhere.
    pub const ALONE: &'static str = "this is the only copy";
}

/// The objects that a problem is true of: all are counted, the first are named.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Evidence {
    /// How many there are.
    pub count: u64,
    /// The first of them.
    pub objects: Vec<Witness>,
}

/// An object that a problem is true of. Names from the input inside it are raw.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// Its name for people: `partition orders-0`.
    pub object: String,
    /// Its node in the tree: `/image/topics/byName/orders/0`.
    pub path: String,
    /// What is true of it.
    pub what: String,
    /// The record that made it so.
    pub place: Place,
}

/// What a problem costs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lost {
    /// How many records, when a header shows.
    pub records: Option<u64>,
    /// First and last offset, when known.
    pub offsets: Option<(Offset, Offset)>,
    pub bytes: Option<u64>,
}

/// A batch, or the beginning of one, that can be read although no trusted length leads to it, or no
/// CRC vouches for it. It is shown and never applied unasked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Offered {
    /// The byte in the file where it begins.
    pub position: Position,
    /// How many bytes of it are there.
    pub bytes: u64,
    /// Offsets of its first and last record that can be read.
    pub offsets: (Offset, Offset),
    /// Its leader epoch.
    pub epoch: Epoch,
    /// How many of its records are whole.
    pub records: u64,
    /// The stored CRC, when it is that of the bytes; none when it cannot be checked.
    pub crc: Option<u32>,
}

impl Problem {
    /// How many offered batches one problem lists.
    pub const OFFERED: usize = 100;

    /// That the user who asks may not read a file, which says nothing of Kafka.
    pub fn denied(path: &Path, denied: &Denied) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let words = format!("{name} is not read: {denied}");
        Self::new(Code::NotPermitted, Place::file(path), words).step(Denied::ADVICE)
    }

    /// A problem of this code, with the severity that the code has.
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
            other: None,
            rest_loads: None,
            because: None,
            evidence: None,
            consequences: Vec::new(),
            steps: Vec::new(),
        }
    }

    /// With another severity than the code's.
    pub fn severity(mut self, severity: Severity) -> Self {
        self.severity = severity;
        self
    }

    /// With the expected and the actual value.
    pub fn values(mut self, expected: impl Into<String>, found: impl Into<String>) -> Self {
        self.expected = Some(expected.into());
        self.found = Some(found.into());
        self
    }

    pub fn lost(mut self, lost: Lost) -> Self {
        self.lost = Some(lost);
        self
    }

    /// With what can be read all the same, at most [`Problem::OFFERED`] of it.
    pub fn offered(mut self, offered: impl IntoIterator<Item = Offered>) -> Self {
        self.offered = offered.into_iter().take(Self::OFFERED).collect();
        self
    }

    /// With what Kafka does.
    pub fn kafka(mut self, does: impl Into<String>) -> Self {
        self.kafka = Some(does.into());
        self
    }

    /// With the damage that it follows from.
    pub fn because(mut self, place: Place, why: impl Into<String>) -> Self {
        self.because = Some((place, why.into()));
        self
    }

    /// With the objects that it is true of.
    pub fn evidence(mut self, evidence: Evidence) -> Self {
        self.evidence = Some(evidence);
        self
    }

    /// With something to do about it.
    pub fn step(self, what: impl Into<String>) -> Self {
        self.step_when(None, what)
    }

    /// With something to do under a condition.
    pub fn step_when(mut self, when: impl Into<Option<&'static str>>, what: impl Into<String>) -> Self {
        self.steps.push(Step { when: when.into(), what: what.into() });
        self
    }

    /// What it takes of memory, roughly.
    fn bytes(&self) -> usize {
        let texts = [&self.expected, &self.found, &self.kafka];
        let others = [&self.other, &self.because];
        let lengths = texts
            .into_iter()
            .flatten()
            .map(String::len)
            .chain(others.into_iter().flatten().map(|(_, text)| text.len()))
            .chain(self.steps.iter().map(|step| step.what.len()));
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

    /// With the other side of the conflict.
    pub fn against(mut self, place: Place, what: impl Into<String>) -> Self {
        self.other = Some((place, what.into()));
        self
    }
}
