//! Detects missing records that the state depends on.

use super::Log;
use crate::problem::{Code, Problem, Severity};

impl Log {
    /// Returns a problem showing that the state may be incomplete because records are missing or unreadable.
    pub fn missing(&self) -> Option<&Problem> {
        let kept = || self.problems().kept().iter();
        let beginning = |f: &&Problem| matches!(f.code, Code::HistoryMissing | Code::StateBeforeUnknown);
        kept().find(beginning).or_else(|| kept().find(|problem| self.hides_records(problem)))
    }

    /// Whether the problem may hide a record. This excludes a truncated snapshot, since Kafka has no more of it either,
    /// and damage to the part of the log that the snapshot covers.
    pub(crate) fn hides_records(&self, problem: &Problem) -> bool {
        let checkpoint = self.checkpoint().map(|file| file.path());
        let in_checkpoint = problem.place.file.as_ref() == checkpoint;
        let elsewhere = match problem.code {
            Code::NoFooter
            | Code::HollowSnapshot
            | Code::MisnamedFile
            | Code::NoIdentity
            | Code::BadSideFile
            | Code::SideFileMismatch => true,
            Code::CutBatch => in_checkpoint,
            _ => false,
        };
        let before = problem.place.offset.is_some_and(|at| at < self.apply_from());
        problem.severity == Severity::Error && !elsewhere && (in_checkpoint || !before)
    }
}
