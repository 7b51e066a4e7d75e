//! A point in time as every command takes it: an offset, a time, or the last one at which nothing
//! was wrong.

use crate::answers::doubts::notes;
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::{HumanTime, TimeSpec};
use crate::cli::context::{Context, InputRequest};
use crate::cli::exit_status::{Failure, interrupted_error, usage_error};
use crate::cli::output::progress::TerminalProgress;
use crate::history::{HistoryBounds, MomentError, MomentResolver};
pub(crate) use crate::history::{MomentSpec, parse_moment, parse_start};
use crate::image::Needs;
use crate::log::{AtomicWrite, Moment};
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
    /// Whether a period was asked for. Its bounds do not show that, since `--from start` is none.
    pub(crate) fn is_given(self) -> bool {
        self.from.is_some() || self.to.is_some()
    }

    /// Whether the period ends before the present.
    pub(crate) fn ends_in_past(self) -> bool {
        is_in_past(self.to)
    }

    /// Resolves them against the log at a path.
    pub(crate) fn resolve(
        self,
        path: &Path,
        input: &InputRequest,
        ctx: &Context,
    ) -> Result<HistoryBounds, Failure> {
        let HistoryBounds { from, to } = resolve_period(self.from, self.to, path, input, ctx)?;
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
            (_, Some(MomentSpec::Start)) => None,
            (from, _) => from,
        };
        let to = match to {
            Some(Moment::Offset(_)) => settle(self.to, to, path, input, ctx),
            _ => to,
        };
        Ok(HistoryBounds { from, to })
    }
}

/// Whether a flag asks about an earlier moment. With `now` or `end`, it asks about the cluster as
/// it is, which the last record of a dead node does not show.
pub(crate) fn is_in_past(spec: Option<MomentSpec>) -> bool {
    spec.is_some_and(|spec| spec != MomentSpec::End)
}

/// Moves a moment out of the batch or the transaction that it is in, with a note. No node ever had
/// the state in between. `moment` is what `spec` was resolved to.
pub(crate) fn settle(
    spec: Option<MomentSpec>,
    moment: Option<Moment>,
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
) -> Option<Moment> {
    move_out_of_write(spec, moment, spec == Some(MomentSpec::LastHealthy), path, input, ctx)
}

/// Like [`settle`], but always moves back, so that a comparison from there skips no record.
pub(crate) fn settle_before(
    spec: Option<MomentSpec>,
    moment: Option<Moment>,
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
) -> Option<Moment> {
    move_out_of_write(spec, moment, true, path, input, ctx)
}

fn move_out_of_write(
    spec: Option<MomentSpec>,
    moment: Option<Moment>,
    moves_back: bool,
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
) -> Option<Moment> {
    let moment = moment?;
    if spec == Some(MomentSpec::End) {
        return Some(moment);
    }
    let Some((offset, write)) = find_split_write(moment, path, input, ctx) else {
        return Some(moment);
    };

    let settled = if moves_back { write.before } else { write.last.unwrap_or(write.before) };
    let is_left_open = !moves_back && write.last.is_none();
    ctx.queue_note(notes::of_split_write(offset, settled, write.is_transaction, is_left_open));
    Some(Moment::Offset(settled))
}

/// Any error is reported when the state is read.
fn find_split_write(
    moment: Moment,
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
) -> Option<(Offset, AtomicWrite)> {
    let input = InputRequest { at: Some(moment), needs: Needs::Nothing, ..input.clone() };
    let log = ctx.open_log(path, &input).ok()?;

    // A time after the records of a copy stays one, so that the answer says what is missing.
    let is_after_records = !log.has_records_past_cutoff() || log.gap_after_cutoff().is_some();
    if matches!(moment, Moment::Time(_)) && is_after_records {
        return None;
    }
    let offset = log.cutoff_offset()?;
    Some((offset, log.write_split_by(offset)?))
}

/// Resolves `--from` and `--to` against the log at a path.
pub(crate) fn resolve_period(
    from: Option<MomentSpec>,
    to: Option<MomentSpec>,
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
) -> Result<HistoryBounds, Failure> {
    with_resolver(path, input, ctx, |resolver| resolver.period(from, to))
}

/// Resolves `--at` against the log at a path.
pub(crate) fn resolve_at(at: MomentSpec, path: &Path, ctx: &Context) -> Result<Moment, Failure> {
    with_resolver(path, &ctx.request(Needs::Everything), ctx, |resolver| resolver.moment(at))
}

/// What relative times count from in the log at a path.
pub(crate) fn last_record_time(path: &Path, ctx: &Context) -> Result<Option<Timestamp>, Failure> {
    Ok(match resolve_at(MomentSpec::Relative(TimeSpec::RelativeMs(0)), path, ctx)? {
        Moment::Time(time) => Some(time),
        Moment::Offset(_) => None,
    })
}

fn with_resolver<T>(
    path: &Path,
    input: &InputRequest,
    ctx: &Context,
    resolve: impl FnOnce(&MomentResolver<'_>) -> Result<T, MomentError>,
) -> Result<T, Failure> {
    let resolver = MomentResolver {
        open_log: &|| ctx.open_log(path, &input.with_moment(None)),
        position: None,
        progress: &TerminalProgress::new("looking for last-healthy", &ctx.interrupted),
        notes: &ctx.notes,
    };
    resolve(&resolver).map_err(|error| match error {
        MomentError::Unreadable(error) => error.into(),
        MomentError::NoSuchMoment(reason) => usage_error(reason),
        MomentError::Canceled => interrupted_error(),
    })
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

#[cfg(test)]
#[test]
fn canceled_search_fails() {
    use crate::image::Progress as _;
    let path = Path::new("tests/data/cases/brokers/cluster-stopped/one-broker-down");
    let ctx = <crate::cli::Cli as clap::Parser>::parse_from(["kraftlens", "info"]).context();
    assert!(resolve_at(MomentSpec::LastHealthy, path, &ctx).is_ok());
    ctx.interrupted.store(true, std::sync::atomic::Ordering::Relaxed);
    assert!(!TerminalProgress::new("", &ctx.interrupted).advance(0));
    assert!(matches!(resolve_at(MomentSpec::LastHealthy, path, &ctx), Err(Failure::Write(_))));
}
