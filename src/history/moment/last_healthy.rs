//! When the problems at the end of the log began, and so which offset `--at last-healthy` means.

use crate::base::ids::Offset;
use crate::base::text::HumanTime;
use crate::history::cluster::{ClusterHistory, HistoryOptions, Interval, IntervalKind};
use crate::history::log_events::missing_offset_ranges;
use crate::history::{BrokerPhase, ClusterEvent, MomentError};
use crate::image::Progress;
use crate::image::rewind::longest_log;
use crate::log::{BaseSnapshot, Log};
use std::sync::Arc;

/// The answer to "when did the problems at the end of the log begin".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProblemOnset<'a> {
    /// No broker is down, and no partition is offline or out of sync.
    NoProblem,
    /// They began with this interval.
    StartedWith(&'a Interval),
    /// They began before the log does, like this one, or the cluster never ran.
    BeforeLog(&'a Interval),
}

/// The offset that `last-healthy` means. `None` if there is none, or the search is canceled.
pub fn find_last_healthy(log: &Arc<Log>, progress: &dyn Progress) -> Option<Offset> {
    Some(search_last_healthy(log, log.cutoff_offset(), progress).ok()?.0)
}

/// The last offset before the problems at `cutoff` began, and a clause that says what happened
/// there. A state that lacks damaged or missing records is never healthy.
pub(super) fn search_last_healthy(
    log: &Arc<Log>,
    cutoff: Option<Offset>,
    progress: &dyn Progress,
) -> Result<(Offset, String), MomentError> {
    let mut log = longest_log(log, cutoff);
    let intact_end = last_intact_offset(&log);
    if intact_end.is_some() {
        log = longest_log(&log, intact_end);
    }

    let history = ClusterHistory::replay(&log, &HistoryOptions::default(), progress)
        .ok_or(MomentError::Canceled)?;

    let reason = match history.problem_onset() {
        ProblemOnset::NoProblem if intact_end.is_some() => {
            "just before the first damaged or missing record".to_owned()
        }
        ProblemOnset::NoProblem => {
            "the end of the log, where all brokers are up and in sync".to_owned()
        }
        ProblemOnset::StartedWith(first) => {
            let cause = history
                .cause(first)
                .map_or_else(|| first.title(), ClusterEvent::title_without_duration);
            format!("just before {}: {cause}", HumanTime(first.start.time))
        }
        ProblemOnset::BeforeLog(first) => format!("the first known problem is: {}", first.title()),
    };
    match history.last_healthy_offset(&log) {
        Some(offset) => Ok((offset, reason)),
        None => Err(MomentError::NoSuchMoment(format!("the log shows no healthy state; {reason}"))),
    }
}

/// The offset before the first record that the state lacks because it is damaged or missing. Damage
/// before the newest snapshot does not count.
fn last_intact_offset(log: &Log) -> Option<Offset> {
    missing_offset_ranges(log).next()?;
    let newest = log.reopen(log.cutoff_offset(), BaseSnapshot::Newest).ok()?;
    let (first_lost, ..) = missing_offset_ranges(&newest).next()?;
    Some(first_lost.plus(-1))
}

impl ClusterHistory {
    /// Finds the beginning of the problems that last until the end of the log: brokers that are not
    /// up and offline partitions, or else replicas out of sync. A problem that overlaps one of
    /// these belongs to the same incident. One that is older than the log is ignored if there are
    /// others.
    pub(crate) fn problem_onset(&self) -> ProblemOnset<'_> {
        let started_in_log = || self.intervals.iter().filter(|interval| !interval.began_before_log);
        for is_problem in [Interval::is_outage, Interval::is_under_replicated] {
            let Some(mut first) =
                started_in_log().find(|interval| interval.is_ongoing && is_problem(interval))
            else {
                continue;
            };
            for earlier in started_in_log().rev().filter(|interval| is_problem(interval)) {
                if earlier.start.offset <= first.start.offset
                    && first.start.offset <= earlier.end.offset
                {
                    first = earlier;
                }
            }
            let was_up = |other: &Interval| {
                matches!(other.kind, IntervalKind::Broker { state: BrokerPhase::Up, .. })
                    && (other.began_before_log || other.start.offset < first.start.offset)
            };
            let onset = if self.intervals.iter().any(was_up) {
                ProblemOnset::StartedWith
            } else {
                ProblemOnset::BeforeLog
            };
            return onset(first);
        }
        let mut ongoing = self.intervals.iter().filter(|interval| interval.is_ongoing);
        let preexisting =
            ongoing.find(|interval| interval.is_outage() || interval.is_under_replicated());
        preexisting.map_or(ProblemOnset::NoProblem, ProblemOnset::BeforeLog)
    }

    /// The last offset before the [`Self::problem_onset`], or the end of `log` if there is no
    /// problem.
    pub(crate) fn last_healthy_offset(&self, log: &Log) -> Option<Offset> {
        match self.problem_onset() {
            ProblemOnset::NoProblem => {
                log.cutoff_offset().or(log.end_offset().map(|end| end.plus(-1)))
            }
            ProblemOnset::StartedWith(first) => {
                // No copy has a state inside a gap.
                let gap = log.gap_ending_at(first.start.offset);
                Some(gap.map_or(first.start.offset, |gap| gap.first_offset).plus(-1))
            }
            ProblemOnset::BeforeLog(_) => None,
        }
    }
}

impl Interval {
    /// Whether a broker was not up, or a partition was offline.
    fn is_outage(&self) -> bool {
        match self.kind {
            IntervalKind::Broker { state, .. } => state != BrokerPhase::Up,
            IntervalKind::PartitionsOffline { .. } => true,
            _ => false,
        }
    }

    fn is_under_replicated(&self) -> bool {
        matches!(self.kind, IntervalKind::UnderReplicated { .. })
    }
}
