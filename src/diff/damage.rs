//! Separates real differences from those that unreadable records would explain.

use super::Difference;
use crate::image::State;
use crate::problem::{Code, Defect, Severity};

/// The defects that make a state unfit for comparison: damaged files, and records that are missing or not understood.
/// A half-written last batch is not among them, since every copy of a running node may end in one.
pub fn damage(state: &State) -> impl Iterator<Item = &Defect> {
    let is_error = |defect: &Defect| defect.severity == Severity::Error && defect.code.is_damage();
    state.defects().kept().iter().filter(move |defect| is_error(defect) || loses_records(defect, state))
}

fn loses_records(defect: &Defect, state: &State) -> bool {
    match defect.code {
        Code::CutBatch | Code::ZeroTail => defect.severity == Severity::Error,
        // Some types were withdrawn from Kafka and never changed the state.
        Code::UnknownRecordType | Code::UnknownRecordVersion => state.unapplied().records > 0,
        Code::NoFooter
        | Code::HollowSnapshot
        | Code::HistoryMissing
        | Code::StateBeforeUnknown
        | Code::MissingEnd
        | Code::UnreadableFile
        | Code::BadArchive
        | Code::MisnamedFile => true,
        Code::EmptyLog => state.image().log().batch_count() == 0,
        code => code.is_damage() && defect.lost.is_some(),
    }
}

/// What the records that one state lacks can do to a comparison, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Loss {
    /// They cause no difference.
    Harmless,
    /// They were in its snapshot, which has each object once. Objects may be absent, but the others are right.
    Objects,
    /// They were in its log, so any object may be absent, out of date, or there although it was removed.
    Anything,
}

impl Loss {
    /// `same_history` is false if the offsets of the two states are unrelated.
    fn assess(state: &State, other: &State, same_history: bool) -> Self {
        let (log, other_log) = (state.image().log(), other.image().log());
        let other_end = other.image().provenance().offset;
        // A renamed snapshot does not say where it ends.
        let is_ordered = same_history && (other_end.0 >= 0 || other_log.checkpoint().is_none());
        let assess = |defect: &Defect| {
            let file = defect.place.file.as_ref();
            let offsets = defect.lost.as_ref().and_then(|lost| lost.offsets);
            let first = offsets.map(|(first, _)| first).or(defect.place.offset);
            if log.apply_from() == other_log.apply_from() && other.defects().kept().contains(defect) {
                Self::Harmless
            } else if log.checkpoint().is_some_and(|snapshot| Some(snapshot.path()) == file) {
                Self::Objects
            } else if file.and_then(|file| file.extension()).is_some_and(|extension| extension == "checkpoint")
                || offsets.is_some_and(|(_, last)| last < log.apply_from())
                || (is_ordered && first.is_some_and(|first| first > other_end))
            {
                // A snapshot that was not used, records that the snapshot replaces, or records after the other state.
                Self::Harmless
            } else {
                Self::Anything
            }
        };
        let defects = state.defects().kept().iter().filter(|defect| loses_records(defect, state));
        defects.map(assess).max().unwrap_or(Self::Harmless)
    }
}

/// The effect of lost records on the comparison of two states.
#[derive(Clone, Copy, Debug)]
pub(super) struct Losses {
    before: Loss,
    after: Loss,
}

impl Losses {
    pub(super) fn assess(before: &State, after: &State, same_history: bool) -> Self {
        Self { before: Loss::assess(before, after, same_history), after: Loss::assess(after, before, same_history) }
    }

    /// Whether the lost records could be the cause of this difference.
    pub(super) fn may_explain(self, difference: &Difference) -> bool {
        self.before.max(self.after) == Loss::Anything
            || (self.before == Loss::Objects && difference.before.is_none())
            || (self.after == Loss::Objects && difference.after.is_none())
    }
}
