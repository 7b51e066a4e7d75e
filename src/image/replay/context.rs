//! What a pass collects besides the image: record counts and defects.

use super::observer::Observer;
use super::tally::Tally;
use super::unapplied::NewerKafkaRecords;
use crate::base::ids::Offset;
use crate::base::problem::{Code, Defect, Defects, Severity};
use crate::image::conflict::Conflict;
use crate::log::{Batch, Log};
use crate::record::ParsedRecord;
use std::collections::HashSet;

/// The log that a pass reads, and everything that it reports to.
pub(crate) struct ReplayContext<'a> {
    pub(super) log: &'a Log,
    pub(super) batch: Option<Batch<'a>>,
    pub(super) result: &'a mut ReplayResult,
    pub(super) observer: &'a mut dyn Observer,
}

/// The results accumulated during a pass.
#[derive(Clone, Debug)]
pub(crate) struct ReplayResult {
    /// Defects of records. Byte-level defects are stored in the log.
    pub(crate) record_defects: Defects,
    pub(crate) snapshot_tally: Tally,
    pub(crate) log_tally: Tally,
    pub(crate) newer_kafka_records: NewerKafkaRecords,
    /// The first offset in the files, if earlier records are missing.
    history_missing_before: Option<Offset>,
    /// The level of metadata.version last read, in a transaction or not.
    pub(super) last_metadata_version: Option<i16>,
    /// Whether a record that may set that level was not understood.
    pub(super) may_have_missed_version_record: bool,
    /// The (type, version, level) combinations already reported as too new for the level.
    pub(super) reported_too_new_versions: HashSet<(i16, i16, i16)>,
    /// Decides whether a decoded record is applied.
    pub(crate) record_filter: fn(&ParsedRecord<'_>) -> bool,
}

impl ReplayResult {
    /// The initial value, before the first record.
    pub(crate) fn new(log: &Log) -> Self {
        Self {
            record_defects: Defects::default(),
            snapshot_tally: Tally::default(),
            log_tally: Tally::default(),
            newer_kafka_records: NewerKafkaRecords::default(),
            history_missing_before: history_missing_before(log),
            last_metadata_version: None,
            may_have_missed_version_record: damage_may_hide_metadata_version(log),
            reported_too_new_versions: HashSet::new(),
            record_filter: |_| true,
        }
    }

    /// Takes over what reading a snapshot gave, for a replay that begins before it at this level.
    pub(super) fn start_from(&mut self, snapshot: &Self, metadata_version: Option<i16>) {
        self.record_defects = snapshot.record_defects.clone();
        self.snapshot_tally = snapshot.snapshot_tally.clone();
        self.last_metadata_version = metadata_version;
    }

    /// Whether every record that could set metadata.version has been read.
    pub(super) fn has_all_version_records(&self) -> bool {
        self.history_missing_before.is_none() && !self.may_have_missed_version_record
    }
}

impl ReplayContext<'_> {
    /// Reports a record that cannot be applied, or is applied with a warning.
    pub(crate) fn report_conflict(&mut self, conflict: Conflict) {
        let missing_before = match self.result.history_missing_before {
            Some(start) if conflict.may_be_due_to_missing_history() => Some(start),
            _ => None,
        };
        let handle = conflict.offending_record();
        let applied = conflict.is_applied();
        let mut defect = conflict.into_defect(self.log);
        if let Some(start) = missing_before {
            defect.severity = defect.severity.min(Severity::Warning);
            defect.summary.push_str(&format!(
                " (it may date from before offset {start}, and that history is missing)"
            ));
            defect.add_identifying_facts(start);
        }
        self.observer.on_conflict(handle, &defect, applied);

        // The records that this one follows from are missing, which is reported by itself.
        let resumed_at = self.result.history_missing_before;
        let follows_gap = resumed_at.is_some() && defect.location.offset >= resumed_at;
        if !follows_gap {
            self.result.record_defects.push(defect);
        }
    }
}

/// Whether damage may hide a record that sets the level. Missing offsets do not count, because
/// Kafka lacks those records too.
fn damage_may_hide_metadata_version(log: &Log) -> bool {
    let mut all = log.defects().stored().iter();
    all.any(|defect| defect.code != Code::OffsetGap && log.defect_may_hide_records(defect))
}

/// The first offset in the files, if earlier records are missing.
fn history_missing_before(log: &Log) -> Option<Offset> {
    let missing = |defect: &&Defect| matches!(defect.code, Code::PartialLog | Code::NoBaseSnapshot);
    log.defects().stored().iter().find(missing)?.location.offset
}
