//! The answer of a command that takes records as they are, and builds no state from them.

use crate::base::answer::{Answer, Doubt};
use crate::base::problem::{Code, Defect, Defects};
use crate::history::{Coverage, HistoryBounds};
use crate::image::{State, is_damage};
use crate::log::{Log, LogFile, Moment, TrustMode};

/// `defects` are those of `log`, and those found in reading its `files` within `bounds`.
pub(crate) fn answer(
    log: &Log,
    files: &[LogFile],
    bounds: HistoryBounds,
    defects: &Defects,
) -> Answer {
    let mut answer = Answer::shown().with_defects(defects);
    let is_lost = |defect| loses_records_of(defect, files) && may_be_within(defect, bounds);
    if log.trust_mode() != TrustMode::AllReadable && defects.stored().iter().any(is_lost) {
        answer.add_doubt(Doubt::LostRecords);
    }
    answer
}

/// Puts an answer in doubt if no record was shown because the files have none of that period.
pub(crate) fn check_period(
    answer: &mut Answer,
    coverage: &Coverage,
    bounds: HistoryBounds,
    has_shown_any: bool,
) {
    if !has_shown_any && !coverage.covers_any(bounds) {
        answer.add_doubt(Doubt::NotCovered);
    }
}

/// For what the records within `bounds` did to an object. `state` is what they have led to.
pub(crate) fn answer_about_changes(
    state: &State,
    coverage: &Coverage,
    bounds: HistoryBounds,
    defects: &Defects,
) -> Answer {
    let mut answer = Answer::shown().with_defects(defects).with_doubts(state.doubt());
    check_period(&mut answer, coverage, bounds, false);
    answer
}

fn loses_records_of(defect: &Defect, files: &[LogFile]) -> bool {
    // Only a state needs the records before the first file.
    if matches!(defect.code, Code::PartialLog | Code::NoBaseSnapshot) || !is_damage(defect) {
        return false;
    }
    let Some(path) = &defect.location.file else { return true };
    files.iter().any(|file| file.path == *path)
}

/// A damaged batch has no time that could be trusted, so only offsets rule it out.
fn may_be_within(defect: &Defect, bounds: HistoryBounds) -> bool {
    let Some((first, last)) = defect.lost_offsets() else { return true };
    let is_before = matches!(bounds.from, Some(Moment::Offset(from)) if last < from);
    let is_after = matches!(bounds.to, Some(Moment::Offset(to)) if first > to);
    !is_before && !is_after
}
