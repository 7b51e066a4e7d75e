//! Separates real differences from those that unreadable records would explain.

use super::Difference;
use crate::base::problem::{Defect, Layer};
use crate::image::State;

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
            let first = defect.lost_offsets().map(|(first, _)| first).or(defect.location.offset);
            if log.first_applied_offset() == other_log.first_applied_offset()
                && other.defects().stored().contains(defect)
            {
                Self::Harmless
            } else if log.snapshot().is_some_and(|snapshot| Some(&snapshot.path) == file) {
                Self::MissingObjects
            } else if is_ordered && first.is_some_and(|first| first > other_end) {
                // The records are later than the other state.
                Self::Harmless
            } else {
                Self::AnyDifference
            }
        };

        // A record for an object that does not exist changes no other object.
        let unread = state.lost_records().iter().filter(|it| it.code.layer() != Layer::Image);
        unread.map(assess).max().unwrap_or(Self::Harmless)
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
