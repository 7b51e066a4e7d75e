//! Whether files lack records that the state rests on.

use super::Log;
use crate::problem::{Code, Problem, Severity};

impl Log {
    /// What says that records are missing or cannot be read which the state rests on: what is absent from the
    /// state may be in them.
    pub fn missing(&self) -> Option<&Problem> {
        let kept = || self.problems().kept().iter();
        let beginning = |f: &&Problem| matches!(f.code, Code::HistoryMissing | Code::StateBeforeUnknown);
        kept().find(beginning).or_else(|| kept().find(|problem| self.hides_records(problem)))
    }

    /// Whether damage may have taken a record. What is left of a snapshot that was cut is all that Kafka has,
    /// too, and what the snapshot represents need not be read in the log.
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
