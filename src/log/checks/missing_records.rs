//! Detects missing records that the state depends on.

use crate::base::problem::{Code, Defect, Severity};
use crate::log::Log;

impl Log {
    /// Returns a defect showing that the state may be incomplete because records are missing or
    /// unreadable.
    pub(crate) fn find_record_loss_defect(&self) -> Option<&Defect> {
        let stored = || self.defects().stored().iter();
        let lacks_start =
            |defect: &&Defect| matches!(defect.code, Code::PartialLog | Code::NoBaseSnapshot);
        stored()
            .find(lacks_start)
            .or_else(|| stored().find(|defect| self.defect_may_hide_records(defect)))
    }

    /// Whether the defect may hide a record. This excludes a truncated snapshot, since Kafka has no
    /// more of it either, and damage to the part of the log that the snapshot covers.
    pub(crate) fn defect_may_hide_records(&self, defect: &Defect) -> bool {
        let snapshot = self.snapshot().map(|file| &file.path);
        let in_snapshot = defect.location.file.as_ref() == snapshot;
        let is_unrelated = match defect.code {
            Code::NoFooter
            | Code::EmptySnapshot
            | Code::MisnamedFile
            | Code::NoMetaProperties
            | Code::BadSideFile
            | Code::SideFileMismatch => true,
            Code::TruncatedBatch => in_snapshot,
            _ => false,
        };
        let is_covered =
            defect.location.offset.is_some_and(|offset| offset < self.first_applied_offset());
        defect.severity == Severity::Error && !is_unrelated && (in_snapshot || !is_covered)
    }
}
