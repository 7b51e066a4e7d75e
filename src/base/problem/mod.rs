//! What is wrong, in two stages that share one set of codes. A reader records a [`Defect`] with its
//! location and continues. Only a diagnosis makes a [`Problem`], which adds what is affected and
//! what to do.

mod code;
mod diagnosed;
pub(crate) mod explanations;
mod fingerprint;
mod fix;
mod list;
mod subject;

pub(crate) use code::Layer;
pub use code::{Code, RuleCode};
pub use diagnosed::{Consequence, ConsequenceKind, Note, Problem};
pub(crate) use explanations::CodeHelp;
pub(crate) use fingerprint::Fingerprint;
pub use fix::{
    BrokerReturn, Command, ConfigEdit, ConfigScope, Downtime, Fix, FixAction, MissingVolume,
    Precaution, Timing, When,
};
pub(crate) use list::Problems;
pub use list::{BoundedProblemList, Defects};
pub(crate) use subject::SubjectRole;
pub use subject::{Subject, SubjectId, Subjects};

use crate::base::error::{Location, PermissionDenied};
use crate::base::ids::{Epoch, Offset, Position};
use crate::base::text::named;
use serde::{Deserialize, Serialize};
use std::hash::Hash;
use std::ops::Range;
use std::path::{Path, PathBuf};

named! {
    /// How serious a problem is.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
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
        #[serde(rename = "fails-loading")]
        FailsInSnapshot = "fails-loading",
        /// It loads an incomplete snapshot as if it were complete.
        LoadsPartialSnapshot = "loads-partial-snapshot",
        /// Its Raft reader stops at a batch.
        #[serde(rename = "fails-reading")]
        FailsAtBatch = "fails-reading",
        /// A controller stops at a record.
        FailsAtRecord = "fails-at-record",
        /// A controller stops, or resigns, after it has loaded the log.
        FailsAfterLoading = "fails-after-loading",
    }
}

/// Something wrong or unusual that a reader found: a fact, without advice. Text fields contain
/// unescaped names from the input, so escape them when printing.
#[derive(Clone, Debug, PartialEq)]
pub struct Defect {
    /// The kind of defect.
    pub code: Code,
    /// How serious it is. This may differ from the default of its code.
    pub severity: Severity,
    /// Where it is.
    pub location: Location,
    /// One sentence: what is wrong.
    pub summary: String,
    /// The value that should be there.
    pub expected: Option<String>,
    /// The actual value.
    pub found: Option<String>,
    /// The data that is lost to it.
    pub lost: Option<DataLoss>,
    /// Batches at or after this location that are readable but not applied.
    pub salvageable_batches: Vec<SalvageableBatch>,
    /// What Kafka would do about it, in one or more complete sentences.
    pub kafka_behavior: Option<String>,
    /// What it does to the start of a node. Readers set it where they know; a diagnosis completes
    /// it.
    pub startup_effect: Option<StartupEffect>,
    /// A file or directory that has the wrong name, and the path at which Kafka expects it.
    pub suggested_rename: Option<(PathBuf, PathBuf)>,
    /// The location and description of the other side of a conflict.
    pub conflict: Option<(Location, String)>,
    /// For a record at which a controller stops: whether the rest would load without it.
    pub loads_if_record_skipped: Option<bool>,
    /// For a record that is ahead of metadata.version: the first level that writes it.
    pub needed_level: Option<i16>,
    /// The damage that caused this defect.
    pub caused_by: Option<CausedBy>,
    /// What sets it apart from other defects of its code.
    pub special_case: Option<DefectSpecialCase>,
    /// Whether it is in a masked bundle, after padding that the file on the node does not have.
    pub(crate) is_position_shifted: bool,
    /// Tells the same fault in another place. `None` if it can be in only one.
    pub(crate) fingerprint: Option<Fingerprint>,
}

/// What a defect follows from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CausedBy {
    /// Where the cause is. The default if it is in no file.
    pub location: Location,
    /// The code of the cause, if it is reported as a problem of its own.
    pub code: Option<Code>,
    /// A clause that says what the cause is.
    pub explanation: String,
}

impl CausedBy {
    pub(crate) fn new(location: Location, explanation: impl Into<String>) -> Self {
        Self { location, code: None, explanation: explanation.into() }
    }

    pub(crate) fn defect(cause: &Defect) -> Self {
        Self { code: Some(cause.code), ..Self::new(cause.location.clone(), &cause.summary) }
    }
}

/// A fact about a defect that its code does not imply, and on which the advice depends.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DefectSpecialCase {
    /// Because of this snapshot Kafka drops a log with records that the snapshot lacks.
    LogDroppedForSnapshot,
    /// The snapshot's contents are older than its name claims.
    RenamedSnapshot,
    /// The last segment ends inside a batch, and before the snapshot.
    CutBeforeSnapshot,
    /// The file is one of the `._*` files in which macOS keeps attributes.
    AppleDouble,
    /// The defect only affects the earlier state that was asked for.
    AffectsOnlyPastState,
    /// The missing state may be in this `*.deleted` snapshot.
    MayBeInDeletedSnapshot(String),
    /// The defect is in a snapshot that Kafka does not load.
    InUnusedSnapshot,
    /// The snapshot lacks a controller's registration that the log has.
    SnapshotLacksController,
    /// A snapshot lacks a credential of this SCRAM mechanism.
    SnapshotLacksUser(i8),
    /// A configured log directory has other things in it, and nothing of Kafka's.
    ForeignLogDir,
}

/// The data lost to a defect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DataLoss {
    /// The number of records, if known.
    pub record_count: Option<u64>,
    /// First and last offset, when known.
    pub first_and_last_offset: Option<(Offset, Offset)>,
    /// The size on disk, if known.
    pub bytes: Option<u64>,
}

impl DataLoss {
    /// The loss of one record for each offset in the range.
    pub(crate) fn from_offsets(Range { start, end }: Range<Offset>) -> Self {
        let record_count = u64::try_from(end.0.saturating_sub(start.0)).ok();
        Self { record_count, first_and_last_offset: Some((start, end.plus(-1))), bytes: None }
    }

    /// The loss of bytes whose records are unknown.
    pub(crate) fn from_bytes(bytes: u64) -> Self {
        Self { bytes: Some(bytes), ..Self::default() }
    }
}

/// A complete or partial batch that is readable, but is not reachable through a trusted length or
/// lacks a valid CRC. It is shown, but only applied on request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SalvageableBatch {
    /// The byte in the file where it begins.
    pub position: Position,
    /// The number of bytes present.
    pub bytes: u64,
    /// Offsets of its first and last record that can be read.
    pub first_and_last_offset: (Offset, Offset),
    /// Its leader epoch.
    pub epoch: Epoch,
    /// The number of complete records.
    pub complete_record_count: u64,
    /// The stored CRC if it matches the bytes; `None` if it cannot be checked.
    pub verified_crc: Option<u32>,
}

impl Defect {
    /// How many salvageable batches one defect lists.
    pub(crate) const MAX_SALVAGEABLE_BATCHES: usize = 100;

    /// Creates the defect for a file that the current user may not read. Kafka itself may be
    /// unaffected.
    pub(crate) fn permission_denied(path: &Path, denied: &PermissionDenied) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let message = format!("cannot read {name}: {denied}");
        Self::new(Code::NotPermitted, Location::file(path), message).identified_by((name, denied))
    }

    /// Creates a defect with the code's default severity.
    pub(crate) fn new(code: Code, location: Location, summary: impl Into<String>) -> Self {
        Self {
            code,
            severity: code.severity(),
            location,
            summary: summary.into(),
            expected: None,
            found: None,
            lost: None,
            salvageable_batches: Vec::new(),
            kafka_behavior: None,
            startup_effect: None,
            suggested_rename: None,
            conflict: None,
            loads_if_record_skipped: None,
            needed_level: None,
            caused_by: None,
            special_case: None,
            is_position_shifted: false,
            fingerprint: None,
        }
    }

    /// Lets the same fault on several nodes share one heading. `facts` must be all the values that
    /// its text depends on, or that could be false of a node.
    #[track_caller]
    pub(crate) fn identified_by(self, facts: impl Hash) -> Self {
        Self { fingerprint: Some(Fingerprint::new(facts)), ..self }
    }

    /// For whoever changes the text later: adds the values that the change depends on.
    #[track_caller]
    pub(crate) fn add_identifying_facts(&mut self, facts: impl Hash) {
        if let Some(earlier) = self.fingerprint {
            self.fingerprint = Some(Fingerprint::new((earlier, facts)));
        }
    }

    /// Whether one text is true of both, wherever they are. The tests check that on every
    /// diagnosis.
    pub(crate) fn is_same_fault(&self, other: &Self) -> bool {
        self.code == other.code
            && self.fingerprint.is_some()
            && self.fingerprint == other.fingerprint
            && self.kafka_behavior == other.kafka_behavior
    }

    /// Overrides the code's default severity.
    pub(crate) fn severity(self, severity: Severity) -> Self {
        Self { severity, ..self }
    }

    pub(crate) fn expected_found(self, expected: impl ToString, found: impl ToString) -> Self {
        Self { expected: Some(expected.to_string()), found: Some(found.to_string()), ..self }
    }

    pub(crate) fn lost(self, lost: DataLoss) -> Self {
        Self { lost: Some(lost), ..self }
    }

    /// The first and the last offset that it loses, if they are known.
    pub(crate) fn lost_offsets(&self) -> Option<(Offset, Offset)> {
        self.lost.as_ref()?.first_and_last_offset
    }

    pub(crate) fn kafka_behavior(self, behavior: impl Into<String>) -> Self {
        Self { kafka_behavior: Some(behavior.into()), ..self }
    }

    /// Sets what Kafka would do on startup, as a value and in complete sentences.
    pub(crate) fn startup_effect(self, effect: StartupEffect, behavior: impl Into<String>) -> Self {
        Self { startup_effect: Some(effect), ..self.kafka_behavior(behavior) }
    }

    /// Sets the name that a file or directory should have.
    pub(crate) fn suggest_rename(self, path: &Path, correct_name: &str) -> Self {
        Self { suggested_rename: Some((path.into(), path.with_file_name(correct_name))), ..self }
    }

    /// Sets what distinguishes it from other defects of its code.
    pub(crate) fn special_case(self, detail: DefectSpecialCase) -> Self {
        Self { special_case: Some(detail), ..self }
    }

    fn code_and_severity(&self) -> (Code, Severity) {
        (self.code, self.severity)
    }

    /// The approximate memory use in bytes.
    fn memory_size(&self) -> usize {
        let texts = [&self.expected, &self.found, &self.kafka_behavior];
        let lengths = texts.into_iter().flatten().map(String::len);
        let lengths = lengths.chain(self.conflict.iter().map(|(_, text)| text.len()));
        let lengths = lengths.chain(self.caused_by.iter().map(|cause| cause.explanation.len()));
        size_of::<Self>()
            + lengths.sum::<usize>()
            + self.summary.len()
            + self.salvageable_batches.len() * size_of::<SalvageableBatch>()
    }

    /// Sets the other side of the conflict.
    pub(crate) fn conflicts_with(self, location: Location, what: impl Into<String>) -> Self {
        Self { conflict: Some((location, what.into())), ..self }
    }
}
