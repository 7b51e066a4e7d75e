//! Whether a later part of a log has ended a failure.

use super::runs::{Launch, OpenRun, Runs};
use super::{LogLine, LoggedFailure, Strength, Timing};
use crate::base::ids::{NodeId, Timestamp};
use crate::server_log::catalog::MessageKind;
use crate::server_log::layout::is_before;

/// Kafka retries a connection at least every 30 seconds. After a longer silence it has succeeded.
pub(super) const MAX_MS_BETWEEN_RETRIES: i64 = 45 * 1000;
/// Kafka: the default of `retry.backoff.max.ms`, with its jitter.
const MAX_CLIENT_BACKOFF_MS: i64 = 1200;

/// A successful start that does not prove the end of a fatal error.
#[derive(Clone, Copy, Debug)]
pub(crate) enum UnprovenStart {
    /// It is later, but the error may be that of another node.
    OfAnyNode(LogLine),
    /// Its time disagrees with its position, or with what else shows the order.
    OutOfOrder {
        line: LogLine,
        /// How far its time is ahead of that of the error, or 0.
        lead_ms: i64,
    },
}

impl UnprovenStart {
    pub(crate) fn describe(self, error: LogLine) -> String {
        match self {
            Self::OfAnyNode(line) => format!(
                "This error does not name its node, and several nodes can share a log. It is over \
                 only if the same node started at {line}."
            ),
            Self::OutOfOrder { line, .. } if line.log != error.log => format!(
                "The start at {line} has a later time, but the logs suggest that it came before \
                 this error. The clock may have been set back."
            ),
            Self::OutOfOrder { line, .. } => format!(
                "The times in this log go backward, so it is unknown whether the start at {line} \
                 came after this error. If you joined several files, pass them separately."
            ),
        }
    }
}

/// Sets what the runs of its stream show about a failure that was last logged in `launch`.
pub(super) fn complete(failure: &mut LoggedFailure, launch: Launch, runs: &Runs) {
    let kind = failure.message.map(|message| message.kind);
    let run = runs.find(launch);
    if let Some(run) = run {
        failure.broker_epoch = run.broker_epoch;
        failure.end_of_run = run.last_time;
        failure.has_passed |= is_past_moment(run, failure);
        failure.unreachable = find_unreachable(run, failure);
        failure.ceased_before = find_end_of_retries(run, failure);
        failure.is_followed_by_service = (run.last_time_in_service().zip(failure.last_time))
            .is_some_and(|(end, last)| {
                end.wall.millis_since(last.wall) > MAX_CLIENT_BACKOFF_MS + last.uncertainty_ms
            });
    }

    // A refusal that ends a process is that of a tool.
    let is_fatal = failure.has_ended_run && kind != Some(MessageKind::Refusal);
    let is_node_known = run.map_or(failure.logged_by.is_some(), |run| runs.is_node_known(run));
    let time = failure.last_time;
    let is_later = |start: &&OpenRun| {
        start.launch.is_proven_after(launch)
            || (start.launch.is_surely_after(launch) && !is_before(start.launch.time, time))
    };
    if is_fatal && !is_node_known {
        failure.logged_by = None;
        let start = runs.started().filter(is_later).find_map(|run| run.start);
        failure.unproven_start = start.map(|(line, _)| UnprovenStart::OfAnyNode(line));
        return;
    }

    failure.logged_by = failure.logged_by.or(runs.only_node());
    // A start does not bring back what Kafka truncated or set aside.
    if kind == Some(MessageKind::Notice) {
        return;
    }
    let mut starts = runs.started_by(failure.logged_by).filter(is_later);
    if starts.any(|start| !is_clock_contradicted(start, failure, run, runs)) {
        failure.timing = Timing::BeforeSuccessfulStart;
    } else if is_fatal {
        failure.unproven_start = find_start_out_of_order(failure, run, runs);
        // The clock may also have gone back between two runs.
        if let Some((node, time)) = failure.logged_by.zip(time)
            && let Some(step) = runs.find_clock_step(node, failure.line)
            && step.lead_ms(time) > 0
        {
            failure.clock_step = Some(step);
        }
    }
}

/// Whether a start in another log came before a failure, whatever their times say. `run` is that
/// of the failure.
fn is_clock_contradicted(
    start: &OpenRun,
    failure: &LoggedFailure,
    run: Option<&OpenRun>,
    runs: &Runs,
) -> bool {
    let Some((line, _)) = start.start.filter(|(line, _)| line.log != failure.line.log) else {
        return false;
    };
    if line.is_rotated_before(failure.line) {
        return true;
    }
    let Some(run) = run else { return false };

    // Only a second process can be launched and fail while the node is up.
    let is_second_process = failure.message.is_some_and(|message| message.shows_overlap);
    let spans_run = |other: &OpenRun| {
        other.launch.line.log == line.log
            && other.launch.number < start.launch.number
            && is_before(other.start.and_then(|(_, time)| time), run.launch.time)
            && is_before(failure.last_time, other.last_time)
    };
    let can_overlap = failure.has_ended_run && run.has_seen_launch() && !is_second_process;
    start.has_lower_epoch_than(run)
        || start.utc_start.zip(run.utc_start).is_some_and(|(start, failed)| start < failed)
        || (can_overlap && runs.started_by(failure.logged_by).any(spans_run))
}

/// Of the starts whose time and order disagree on whether they follow a failure, the latest.
fn find_start_out_of_order(
    failure: &LoggedFailure,
    run: Option<&OpenRun>,
    runs: &Runs,
) -> Option<UnprovenStart> {
    let disputed = runs.started_by(failure.logged_by).filter(|start| {
        let Some((line, time)) = start.start else { return false };
        let has_later_time = is_before(failure.last_time, time);
        if line.log == failure.line.log {
            let has_earlier_time = is_before(time, failure.last_time);
            return if line > failure.line { has_earlier_time } else { has_later_time };
        }
        has_later_time && is_clock_contradicted(start, failure, run, runs)
    });
    let (line, time) = disputed.filter_map(|start| start.start).max_by_key(|(_, time)| *time)?;
    let lead_ms = time?.wall.millis_since(failure.last_time?.wall).max(0);
    Some(UnprovenStart::OutOfOrder { line, lead_ms })
}

/// Whether it reports a single moment, after which its node went on serving.
fn is_past_moment(run: &OpenRun, failure: &LoggedFailure) -> bool {
    let times = run.last_time_in_service().zip(failure.last_time);
    failure.message.is_some_and(|message| message.shows_moment)
        && times
            .is_some_and(|(end, last)| end.wall.millis_since(last.wall) > MAX_MS_BETWEEN_RETRIES)
}

/// The time before which a retry would have been followed by another.
fn find_end_of_retries(run: &OpenRun, failure: &LoggedFailure) -> Option<Timestamp> {
    let is_error = !matches!(failure.strength, Strength::Retry | Strength::Routine);
    if is_error || !failure.message?.shows_retry {
        return None;
    }
    Some(Timestamp(run.last_time_in_service()?.wall.0.saturating_sub(MAX_MS_BETWEEN_RETRIES)))
}

/// The nodes that a run was still failing to reach at the time of a failure.
fn find_unreachable(run: &OpenRun, failure: &LoggedFailure) -> Vec<NodeId> {
    let is_recent = |last: Option<Timestamp>| {
        let age = failure.last_time.zip(last).map(|(time, last)| time.wall.millis_since(last));
        age.is_none_or(|ms| ms <= MAX_MS_BETWEEN_RETRIES)
    };
    run.unreachable.iter().filter(|(_, last)| is_recent(**last)).map(|(id, _)| *id).collect()
}
