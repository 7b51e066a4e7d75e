//! Conflicts between a record and the state that it is applied to.

use crate::base::error::Location;
use crate::base::problem::{Code, Defect, Severity};
use crate::log::Log;
use crate::source::RecordRef;
use std::hash::Hash;

/// A record that the image rejects, or applies but reports.
#[derive(Clone, Debug)]
pub(crate) struct Conflict(Box<ConflictDetails>);

#[derive(Clone, Debug)]
struct ConflictDetails {
    /// Without locations, which only the log knows.
    defect: Defect,
    record: RecordRef,
    conflicting_record: Option<(RecordRef, String)>,
    is_applied: bool,
}

impl Conflict {
    pub(crate) fn new(code: Code, record: RecordRef, summary: impl Into<String>) -> Self {
        let defect = Defect {
            loads_if_record_skipped: Some(true),
            ..Defect::new(code, Location::default(), summary)
        };
        Self(Box::new(ConflictDetails {
            defect,
            record,
            conflicting_record: None,
            is_applied: false,
        }))
    }

    /// See [`Defect::identified_by`].
    #[track_caller]
    pub(crate) fn identified_by(mut self, facts: impl Hash) -> Self {
        self.0.defect = self.0.defect.identified_by(facts);
        self
    }

    pub(crate) fn expected_found(mut self, expected: impl ToString, found: impl ToString) -> Self {
        self.0.defect = self.0.defect.expected_found(expected, found);
        self
    }

    /// Adds the record that this one conflicts with, and a description of it.
    pub(crate) fn conflicts_with(
        mut self,
        record: RecordRef,
        description: impl Into<String>,
    ) -> Self {
        self.0.conflicting_record = Some((record, description.into()));
        self
    }

    /// Notes that the record was applied anyway.
    pub(crate) fn mark_applied(mut self) -> Self {
        self.0.is_applied = true;
        self
    }

    pub(crate) fn severity(mut self, severity: Severity) -> Self {
        self.0.defect.severity = severity;
        self
    }

    pub(crate) fn kafka_behavior(mut self, behavior: &'static str) -> Self {
        self.0.defect = self.0.defect.kafka_behavior(behavior);
        self
    }

    /// Notes that a controller does not stop at this record.
    pub(crate) fn mark_controller_continues(mut self) -> Self {
        self.0.defect.loads_if_record_skipped = None;
        self
    }

    /// Whether missing records from before the first offset read could explain the conflict.
    pub(crate) fn may_be_due_to_missing_history(&self) -> bool {
        match self.0.defect.code {
            Code::UnknownTopic
            | Code::UnknownPartition
            | Code::UnknownBroker
            | Code::UnknownController
            | Code::UnknownAcl
            | Code::RemovesAbsentObject => true,
            // The end of a transaction that began earlier.
            Code::BadTransaction => self.0.conflicting_record.is_none(),
            _ => false,
        }
    }

    /// Whether the record was applied despite the conflict.
    pub(crate) fn is_applied(&self) -> bool {
        self.0.is_applied
    }

    pub(crate) fn offending_record(&self) -> RecordRef {
        self.0.record
    }

    /// Converts the conflict to a defect, resolving its records to file locations.
    pub(crate) fn into_defect(self, log: &Log) -> Defect {
        let ConflictDetails { mut defect, record, conflicting_record, is_applied } = *self.0;
        defect.location = record_location(log, record);
        if let Some((record, description)) = conflicting_record {
            defect = defect.conflicts_with(record_location(log, record), description);
        }
        let default = if is_applied {
            "A controller would stop at this record. Brokers would apply it."
        } else {
            "A controller would stop at this record. Brokers would skip it."
        };
        if defect.kafka_behavior.is_some() { defect } else { defect.kafka_behavior(default) }
    }
}

/// Returns a record's file, byte position and offset.
pub(crate) fn record_location(log: &Log, record: RecordRef) -> Location {
    log.origin(record).map_or_else(Location::default, |origin| {
        Location::new(&origin.file, origin.position, origin.offset)
    })
}
