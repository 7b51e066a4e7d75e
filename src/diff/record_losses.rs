//! Separates real differences from those that unreadable records would explain.

use super::Difference;
use crate::base::problem::{Code, Defect, Severity};
use crate::image::State;

/// The defects that make a state unfit for comparison: damaged files, and records that are missing
/// or not understood. A half-written last batch is not among them, since every copy of a running
/// node may end in one.
pub(crate) fn damage_defects(state: &State) -> impl Iterator<Item = &Defect> {
    let is_error =
        |defect: &Defect| defect.severity == Severity::Error && defect.code.is_data_damage();
    state
        .defects()
        .stored()
        .iter()
        .filter(move |defect| is_error(defect) || loses_records(defect, state))
}

impl State {
    /// The [defects](State::defects) that can make the image wrong: damaged files, and records that
    /// are missing or not understood. Check that there are none before you rely on it.
    ///
    /// A half-written last batch does not count, since any copy of a running node may end in one.
    pub fn damage(&self) -> impl Iterator<Item = &Defect> {
        damage_defects(self)
    }
}

fn loses_records(defect: &Defect, state: &State) -> bool {
    match defect.code {
        Code::TruncatedBatch | Code::ZeroTail => defect.severity == Severity::Error,
        // Some types were withdrawn from Kafka and never changed the state.
        Code::UnknownRecordType | Code::UnknownRecordVersion => {
            state.newer_kafka_records().count > 0
        }
        Code::NoFooter
        | Code::EmptySnapshot
        | Code::LoneSegment
        | Code::NoBaseSnapshot
        | Code::MissingLogEnd
        | Code::UnreadableFile
        | Code::BadArchive
        | Code::MisnamedFile => true,
        Code::EmptyLog => state.image().log().batch_count() == 0,
        code => code.is_data_damage() && defect.lost.is_some(),
    }
}

/// What the records that one state lacks can do to a comparison, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum LossEffect {
    /// They cause no difference.
    Harmless,
    /// They were in its snapshot, which has each object once. Objects may be absent, but the others
    /// are right.
    MissingObjects,
    /// They were in its log, so any object may be absent, out of date, or there although it was
    /// removed.
    AnyDifference,
}

impl LossEffect {
    /// `same_history` is false if the offsets of the two states are unrelated.
    fn assess(state: &State, other: &State, same_history: bool) -> Self {
        let log = state.image().log();
        let other_log = other.image().log();
        let other_end = other.image().provenance().offset;
        // A renamed snapshot does not say where it ends.
        let is_ordered = same_history && (other_end.0 >= 0 || other_log.snapshot().is_none());
        let assess = |defect: &Defect| {
            let file = defect.location.file.as_ref();
            let offsets = defect.lost_offsets();
            let first = offsets.map(|(first, _)| first).or(defect.location.offset);
            if log.first_applied_offset() == other_log.first_applied_offset()
                && other.defects().stored().contains(defect)
            {
                Self::Harmless
            } else if log.snapshot().is_some_and(|snapshot| Some(&snapshot.path) == file) {
                Self::MissingObjects
            } else if file
                .and_then(|file| file.extension())
                .is_some_and(|extension| extension == "checkpoint")
                || offsets.is_some_and(|(_, last)| last < log.first_applied_offset())
                || (is_ordered && first.is_some_and(|first| first > other_end))
            {
                // A snapshot that was not used, records that the snapshot replaces, or records
                // after the other state.
                Self::Harmless
            } else {
                Self::AnyDifference
            }
        };
        let defects = state.defects().stored().iter().filter(|defect| loses_records(defect, state));
        defects.map(assess).max().unwrap_or(Self::Harmless)
    }
}

/// The effect of lost records on the comparison of two states.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecordLosses {
    before: LossEffect,
    after: LossEffect,
}

impl RecordLosses {
    pub(super) fn assess(before: &State, after: &State, same_history: bool) -> Self {
        Self {
            before: LossEffect::assess(before, after, same_history),
            after: LossEffect::assess(after, before, same_history),
        }
    }

    /// Whether the lost records could be the cause of this difference.
    pub(super) fn may_explain(self, difference: &Difference) -> bool {
        self.before.max(self.after) == LossEffect::AnyDifference
            || (self.before == LossEffect::MissingObjects && difference.before_record.is_none())
            || (self.after == LossEffect::MissingObjects && difference.after_record.is_none())
    }
}
