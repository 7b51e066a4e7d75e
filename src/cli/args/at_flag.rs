//! A point in time as every command takes it: an offset, a time, or the last one at which nothing
//! was wrong.

use super::global::GlobalArgs;
use crate::base::error::ErrorKind;
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::{HumanTime, Rfc3339, TimeSpec};
use crate::cli::exit_status::{Failure, interrupted_error, usage_error};
use crate::cli::output::progress::TerminalProgress;
use crate::history::{
    ClusterEvent, ClusterHistory, HistoryBounds, HistoryOptions, ProblemOnset, last_intact_offset,
};
use crate::log::{AtomicWrite, BaseSnapshot, Moment};
use std::path::Path;

/// The flag of commands that show one state.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub(crate) struct AtArg {
    /// Show the state at this offset or time, or at last-healthy
    ///
    /// A time is RFC 3339 (2026-01-01T14:00:00Z) or a date, and UTC by default. `yesterday 14:00`,
    /// `14:00` and `-2h` are relative to the last record. An offset inside a batch or a transaction
    /// is moved to its end.
    #[arg(
        long,
        value_name = "OFFSET|TIME",
        value_parser = parse_moment,
        allow_hyphen_values = true
    )]
    pub(crate) at: Option<MomentSpec>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MomentSpec {
    Absolute(Moment),
    /// Counted from the last record.
    Relative(TimeSpec),
    /// The last offset before the problems at the end of the log began.
    LastHealthy,
    /// The last record.
    End,
}

/// Parses `--at` or `--to`.
pub(crate) fn parse_moment(text: &str) -> Result<MomentSpec, String> {
    to_moment(text, TimeSpec::parse_inclusive(text).ok())
}

/// Parses `--from`.
pub(crate) fn parse_start(text: &str) -> Result<MomentSpec, String> {
    to_moment(text, text.parse().ok())
}

/// `time` is what the text means if it is a time.
fn to_moment(text: &str, time: Option<TimeSpec>) -> Result<MomentSpec, String> {
    match text {
        "last-healthy" => Ok(MomentSpec::LastHealthy),
        "end" => Ok(MomentSpec::End),
        _ => match (text.parse(), time) {
            (Ok(offset), _) => Ok(MomentSpec::Absolute(Moment::Offset(Offset(offset)))),
            (_, Some(TimeSpec::Exact(time))) => Ok(MomentSpec::Absolute(Moment::Time(time))),
            (_, Some(time)) => Ok(MomentSpec::Relative(time)),
            _ => Err(
                "expected an offset, a time (2026-01-01T14:00:00Z, yesterday, -2h) or last-healthy"
                    .to_owned(),
            ),
        },
    }
}

/// The part of a history to show.
#[derive(Clone, Copy, Debug, clap::Args)]
pub(crate) struct FromToArgs {
    /// Start offset or time, or last-healthy. Relative times (-2h) count from the last record
    #[arg(
        long,
        value_name = "OFFSET|TIME",
        value_parser = parse_start,
        allow_hyphen_values = true
    )]
    pub(crate) from: Option<MomentSpec>,

    /// Stop at this offset or time
    #[arg(
        long,
        value_name = "OFFSET|TIME",
        value_parser = parse_moment,
        allow_hyphen_values = true
    )]
    to: Option<MomentSpec>,
}

impl FromToArgs {
    /// Resolves them against the log at a path.
    pub(crate) fn resolve(
        self,
        path: &Path,
        global: &GlobalArgs,
    ) -> Result<HistoryBounds, Failure> {
        let HistoryBounds { from, to } = resolve_period(self.from, self.to, path, global)?;
        check_from_not_after_to(from, to)?;
        if let Some(Moment::Time(time)) = from
            && from == to
        {
            return Err(usage_error(format!(
                "--from and --to are both {}, so the period is empty. For a whole day, pass the \
                 next day to --to",
                HumanTime(time)
            )));
        }
        // Start after these states, not with the record that led to them.
        let from = match (from, self.from) {
            (Some(Moment::Offset(offset)), Some(MomentSpec::LastHealthy | MomentSpec::End)) => {
                Some(Moment::Offset(offset.plus(1)))
            }
            (from, _) => from,
        };
        let to = match to {
            Some(Moment::Offset(_)) => settle(self.to, to, path, global),
            _ => to,
        };
        Ok(HistoryBounds { from, to })
    }
}

/// Moves a moment out of the batch or the transaction that it is in, with a note. No node ever had
/// the state in between. `moment` is what `spec` was resolved to.
pub(crate) fn settle(
    spec: Option<MomentSpec>,
    moment: Option<Moment>,
    path: &Path,
    global: &GlobalArgs,
) -> Option<Moment> {
    let moment = moment?;
    if spec == Some(MomentSpec::End) {
        return Some(moment);
    }
    let Some((offset, write)) = find_split_write(moment, path, global) else { return Some(moment) };

    let place = if write.is_transaction { "a transaction" } else { "a batch" };
    let (settled, reason) = match write.last {
        _ if spec == Some(MomentSpec::LastHealthy) => (write.before, ", so the state before it"),
        Some(last) => (last, ", so the state at its end"),
        None => (write.before, " that never ends, so the state before it"),
    };
    global.queue_note(format!(
        "offset {offset} is inside {place}{reason} is used (offset {settled})"
    ));
    Some(Moment::Offset(settled))
}

/// Any error is reported when the state is read.
fn find_split_write(
    moment: Moment,
    path: &Path,
    global: &GlobalArgs,
) -> Option<(Offset, AtomicWrite)> {
    let log = global.with_moment(Some(moment)).open_log(path).ok()?;

    // A time after the records of a copy stays one, so that the answer says what is missing.
    let is_after_records = !log.has_records_past_cutoff() || log.gap_after_cutoff().is_some();
    if matches!(moment, Moment::Time(_)) && is_after_records {
        return None;
    }
    let offset = log.cutoff_offset()?;
    Some((offset, log.write_split_by(offset)?))
}

/// Resolves `--from` and `--to` against the log at a path. A time of day in `--to` is the first one
/// after `--from`, if that is a time of day too, or if the period would otherwise be reversed.
pub(crate) fn resolve_period(
    from: Option<MomentSpec>,
    to: Option<MomentSpec>,
    path: &Path,
    global: &GlobalArgs,
) -> Result<HistoryBounds, Failure> {
    let mut bounds = HistoryBounds::default();
    if let Some(from) = from {
        bounds.from = Some(from.resolve_start(path, global)?);
    }
    let Some(to) = to else { return Ok(bounds) };

    if let Some(Moment::Time(start)) = bounds.from
        && let MomentSpec::Relative(spec) = to
        && let Some(next) = spec.first_after(start)
    {
        let log_end = last_record_time(path, global)?;
        let is_from_time_of_day =
            matches!(from, Some(MomentSpec::Relative(TimeSpec::TimeOfDayMs(_))));
        if is_from_time_of_day || spec.resolve(log_end, log_end) < start {
            note_other_day("--to", spec, next, log_end, global);
            return Ok(HistoryBounds { to: Some(Moment::Time(next)), ..bounds });
        }
    }
    Ok(HistoryBounds { to: Some(to.resolve_end(path, global)?), ..bounds })
}

fn note_other_day(
    flag: &str,
    spec: TimeSpec,
    time: Timestamp,
    log_end: Timestamp,
    global: &GlobalArgs,
) {
    if spec.has_moved_to_other_day(time, log_end) {
        global.queue_note(format!(
            "{flag} is taken as {}; the last record is from {}",
            HumanTime(time),
            HumanTime(log_end)
        ));
    }
}

/// Resolves the time of a state. A time of day after the last record means the day before, unless
/// the files begin after that.
fn time_of_state(
    spec: TimeSpec,
    log_end: Timestamp,
    path: &Path,
    global: &GlobalArgs,
) -> Timestamp {
    let time = spec.resolve(log_end, log_end);
    if !spec.has_moved_to_other_day(time, log_end) {
        return time;
    }

    let day_before = global.with_moment(Some(Moment::Time(time))).with_own_queues();
    match day_before.open_log(path) {
        Err(error) if matches!(error.kind(), ErrorKind::MomentUnavailable(_)) => {
            spec.first_after(log_end).unwrap_or(time)
        }
        _ => time,
    }
}

/// Kafka's tools take milliseconds since 1970, where a number is an offset here.
fn note_if_timestamp(moment: Moment, global: &GlobalArgs) {
    /// The years 2001 to 2286. At two records a second, no log gets there.
    const TIMESTAMPS: std::ops::Range<i64> = 1_000_000_000_000..10_000_000_000_000;
    if let Moment::Offset(Offset(number)) = moment
        && TIMESTAMPS.contains(&number)
    {
        let time = Rfc3339(Timestamp(number));
        global.queue_note(format!("{number} is read as an offset; for the time, pass {time}"));
    }
}

/// What relative times count from.
fn last_record_time(path: &Path, global: &GlobalArgs) -> Result<Timestamp, Failure> {
    let log = global.with_moment(None).open_log(path)?;
    let last = log.batches().rev().find(|batch| batch.may_be_applied());
    let last =
        last.ok_or_else(|| usage_error("the log has no record to count a relative time from"))?;
    Ok(last.header.max_timestamp)
}

/// Refuses a `--from` that is after the `--to`.
pub(crate) fn check_from_not_after_to(
    from: Option<Moment>,
    to: Option<Moment>,
) -> Result<(), Failure> {
    let Some((from, to)) = from.zip(to) else { return Ok(()) };
    let is_reversed = match (from, to) {
        (Moment::Offset(from), Moment::Offset(to)) => from > to,
        (Moment::Time(from), Moment::Time(to)) => from > to,
        _ => false,
    };

    if is_reversed {
        // Both are named, because a time of day after the last record means the day before.
        let message = format!("--from ({from}) is after --to ({to}), so nothing would be shown");
        return Err(usage_error(message));
    }
    Ok(())
}

impl MomentSpec {
    /// Like [`Self::resolve`] for `--from`, which may be before the files begin. A note says if a
    /// time of day is not on the date of the last record.
    pub(crate) fn resolve_start(self, path: &Path, global: &GlobalArgs) -> Result<Moment, Failure> {
        let Self::Relative(spec) = self else { return self.resolve(path, global) };
        let log_end = last_record_time(path, global)?;
        let time = spec.resolve(log_end, log_end);
        note_other_day("--from", spec, time, log_end, global);
        Ok(Moment::Time(time))
    }

    /// Like [`Self::resolve`] for `--to`, with the same note.
    pub(crate) fn resolve_end(self, path: &Path, global: &GlobalArgs) -> Result<Moment, Failure> {
        let Self::Relative(spec) = self else { return self.resolve(path, global) };
        let log_end = last_record_time(path, global)?;
        let time = time_of_state(spec, log_end, path, global);
        note_other_day("--to", spec, time, log_end, global);
        Ok(Moment::Time(time))
    }

    /// Resolves it against the log at a path.
    pub(crate) fn resolve(self, path: &Path, global: &GlobalArgs) -> Result<Moment, Failure> {
        match self {
            Self::Absolute(moment) => {
                note_if_timestamp(moment, global);
                Ok(moment)
            }
            Self::Relative(time) => {
                let end = last_record_time(path, global)?;
                Ok(Moment::Time(time_of_state(time, end, path, global)))
            }
            Self::End => {
                let log = global.with_moment(None).open_log(path)?;
                Ok(Moment::Offset(log.end_offset().map_or(Offset(-1), |end| end.plus(-1))))
            }
            Self::LastHealthy => {
                let mut log = global
                    .with_moment(None)
                    .open_log_with_base(path, BaseSnapshot::EarliestWithDeleted)?;
                let intact_end = last_intact_offset(&log);
                if intact_end.is_some() {
                    log = log.reopen(intact_end, BaseSnapshot::EarliestWithDeleted)?.into();
                }
                let progress =
                    TerminalProgress::new("looking for last-healthy", &global.interrupted);
                let history = ClusterHistory::replay(&log, &HistoryOptions::default(), &progress)
                    .ok_or_else(interrupted_error)?;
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
                    ProblemOnset::BeforeLog(first) => {
                        format!(
                            "the problem is older than the first state that the files show: {}",
                            first.title()
                        )
                    }
                };
                let offset = history.last_healthy_offset(&log);
                let offset = offset.ok_or_else(|| {
                    usage_error(format!("the log has no healthy state; {reason}"))
                })?;
                global.queue_note(format!("last-healthy is offset {offset}, {reason}"));
                Ok(Moment::Offset(offset))
            }
        }
    }
}

#[cfg(test)]
#[test]
fn canceled_search_fails() {
    use crate::image::Progress as _;
    let path = Path::new("tests/data/cases/brokers/cluster-stopped/one-broker-down");
    let global = <crate::cli::Cli as clap::Parser>::parse_from(["kraftlens", "info"]).global;
    assert!(MomentSpec::LastHealthy.resolve(path, &global).is_ok());
    global.interrupted.store(true, std::sync::atomic::Ordering::Relaxed);
    assert!(!TerminalProgress::new("", &global.interrupted).advance(0));
    assert!(matches!(MomentSpec::LastHealthy.resolve(path, &global), Err(Failure::Write(_))));
}
