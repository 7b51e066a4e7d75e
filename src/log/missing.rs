//! Detects missing records that the state depends on.

use super::Log;
use crate::problem::{Code, Defect, Severity};

impl Log {
    /// Returns a defect showing that the state may be incomplete because records are missing or unreadable.
    pub fn missing(&self) -> Option<&Defect> {
        let kept = || self.defects().kept().iter();
        let beginning = |f: &&Defect| matches!(f.code, Code::HistoryMissing | Code::StateBeforeUnknown);
        kept().find(beginning).or_else(|| kept().find(|defect| self.hides_records(defect)))
    }

    /// Whether the defect may hide a record. This excludes a truncated snapshot, since Kafka has no more of it either,
    /// and damage to the part of the log that the snapshot covers.
    pub(crate) fn hides_records(&self, defect: &Defect) -> bool {
        let checkpoint = self.checkpoint().map(|file| file.path());
        let in_checkpoint = defect.place.file.as_ref() == checkpoint;
        let elsewhere = match defect.code {
            Code::NoFooter
            | Code::HollowSnapshot
            | Code::MisnamedFile
            | Code::NoIdentity
            | Code::BadSideFile
            | Code::SideFileMismatch => true,
            Code::CutBatch => in_checkpoint,
            _ => false,
        };
        let before = defect.place.offset.is_some_and(|at| at < self.apply_from());
        defect.severity == Severity::Error && !elsewhere && (in_checkpoint || !before)
    }
}
