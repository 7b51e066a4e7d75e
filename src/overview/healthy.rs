//! The last moment at which nothing was wrong.

use crate::audit::{Audit, Effort, Parameters, is_setting, look};
use crate::diagnosis::Diagnosis;
use crate::ids::Offset;
use crate::image::Progress;
use crate::log::{Base, Batch, Log};
use crate::record::{Frame, NoOpRecord};
use std::sync::Arc;

/// Audits a log as `info` does. None if canceled or unreadable.
fn judge(log: &Log, at: Option<Offset>, progress: &dyn Progress) -> Option<Audit> {
    let mut parameters = Parameters::default();
    parameters.given.earlier = at.is_some();
    let log = log.again(at.or(log.until()), Base::Newest).ok()?;
    look(&Arc::new(log), &parameters, Effort::First, progress)
}

/// What counts as healthy.
struct Health {
    /// Whether to tolerate configuration warnings, which usually predate the incident.
    with_settings: bool,
    /// Whether a broker must be up; true if any is registered at the end.
    with_brokers: bool,
}

impl Health {
    /// Derives the criteria from the problems at the end of the log.
    fn before(end: &Audit) -> Self {
        let problems = Diagnosis::of(end).problems;
        Self {
            with_settings: problems.iter().any(|cause| !is_setting(&cause.problem)),
            with_brokers: !end.judged().image().cluster().brokers().is_empty(),
        }
    }

    fn holds(&self, audit: &Audit) -> bool {
        let mut brokers = audit.state.image().cluster().brokers().values();
        audit.shutdown.is_none()
            && (!self.with_brokers || brokers.any(|broker| !broker.fenced))
            && Diagnosis::of(audit).problems.iter().all(|cause| self.with_settings && is_setting(&cause.problem))
    }
}

/// The last offset at which the diagnosis has no error and no warning, before a shutdown of the whole cluster if the log
/// ends with one. It is found by going back in ever longer steps and then bisecting, not by judging every offset. None
/// when there is no such offset, or when `progress` ended the search.
pub(crate) fn last_healthy(log: &Log, progress: &dyn Progress) -> Option<Offset> {
    /// How many moments are tried between those that long steps leave out.
    const BETWEEN: usize = 16;
    let whole = log.again(log.until(), Base::Earliest).ok()?;
    let from = whole.apply_from();
    let applied = whole.batches().filter(|batch| !batch.in_checkpoint() && batch.counts() && says_anything(batch));
    let applied = applied.map(|batch| (batch.header().base_offset, batch.header().last_offset()));
    let snapshot = whole.checkpoint().map(|_| (from, from.plus(-1)));
    let (begins, moments): (Vec<Offset>, Vec<Offset>) =
        snapshot.into_iter().chain(applied.filter(|(_, last)| *last >= from)).unzip();
    drop(whole);
    let at_end = judge(log, None, progress)?;
    let health = Health::before(&at_end);
    if health.holds(&at_end) {
        return log.end().map(|end| end.plus(-1));
    }
    let is_well_at =
        |at: usize| -> Option<bool> { Some(health.holds(&judge(log, Some(*moments.get(at)?), progress)?)) };
    let mut bad = moments.len().checked_sub(1)?;
    if let Some((shutdown, _)) = &at_end.shutdown {
        bad = moments.partition_point(|moment| *moment < shutdown.begin).min(bad);
    }
    drop(at_end);
    let steps = std::iter::successors(Some(1usize), |step| step.checked_mul(2)).take_while(|step| *step < bad);
    let steps = steps.chain([bad]).map(|step| bad.saturating_sub(step));
    // A cluster is not healthy either while it is being set up.
    let between = (1..BETWEEN).rev().map(|part| bad.saturating_mul(part).checked_div(BETWEEN).unwrap_or(0));
    let mut ill = vec![bad];
    let mut good = None;
    for at in steps.chain(between).filter(|at| *at < bad) {
        if ill.contains(&at) {
            continue;
        }
        if is_well_at(at)? {
            good = Some(at);
            break;
        }
        ill.push(at);
    }
    let mut good = good?;
    let mut bad = ill.into_iter().filter(|at| *at > good).min()?;
    while bad.saturating_sub(good) > 1 {
        let middle = good.midpoint(bad);
        if is_well_at(middle)? {
            good = middle;
        } else {
            bad = middle;
        }
    }
    // The state is the same until the next change, but some rules depend on time.
    let (change, latest) = (moments.get(good).copied()?, begins.get(bad)?.plus(-1));
    let is_well = latest <= change || health.holds(&judge(log, Some(latest), progress)?);
    Some(if is_well { latest.max(change) } else { change })
}

/// False for the NoOp batches of an idle controller.
fn says_anything(batch: &Batch<'_>) -> bool {
    let is_noop = |value: &[u8]| Frame::parse(value).is_ok_and(|frame| frame.api_key == NoOpRecord::API_KEY);
    let mut records = batch.records().map_while(Result::ok);
    batch.header().is_control() || records.any(|record| !is_noop(record.value().unwrap_or_default()))
}
