//! The failures of one stream, each with the run that it belongs to, and their order.

use super::endings::{self, MAX_MS_BETWEEN_RETRIES};
use super::runs::{Launch, OpenRun, RunEnding, Runs};
use super::{EarlierCause, LogLine, LoggedFailure, NodeRun, Strength, Timing};
use crate::base::ids::{NodeId, Timestamp};
use crate::server_log::catalog::{CATALOG, KnownMessage, MessageKind};
use crate::server_log::layout::{LogTime, is_before};
use std::cmp::Reverse;

/// How many different unknown errors are kept, besides those that ended a run. The rest is counted.
const MAX_UNKNOWN_ERRORS: usize = 100;
/// The catalog bounds the failures of one node, but a stream can name any number of nodes.
const MAX_FAILURES: usize = 1_000;
/// A failure that was last logged this long before a stop did not cause it. Kafka's timeouts for
/// registering and for reporting a failed disk are much shorter.
const MAX_MS_FROM_CAUSE_TO_STOP: i64 = 10 * 60 * 1000;
/// Kafka: the default of initial.broker.registration.timeout.ms.
const MAX_MS_OF_STARTUP_RETRIES: i64 = 60 * 1000;
/// Every healthy start logs such messages until the other nodes answer.
pub(super) const RETRIED: [MessageKind; 2] = [MessageKind::Peer, MessageKind::Waiting];
/// The messages for an election without a winner. One of them is normal for every election.
const FAILED_ELECTIONS: [&str; 2] = ["no-leader-elected", "no-votes"];
const LOCKED_OUT: &str = "directory-locked";
const OUTLIVED_FATAL_ERROR: &str = "outlived-fatal-error";

/// Sorts the failure to look at first to the front.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// Such a message says less than any failure, even one from before a restart.
    is_harmless: bool,
    timing: Timing,
    strength: Strength,
    line: LogLine,
}

impl Rank {
    pub(super) fn of(failure: &LoggedFailure) -> Self {
        Self {
            is_harmless: failure.is_harmless(),
            timing: failure.timing,
            strength: failure.strength,
            line: failure.line,
        }
    }
}

struct Tracked {
    failure: LoggedFailure,
    /// The run in which it was last logged.
    launch: Launch,
    /// See [`Sighting`].
    form: u64,
    object: u64,
}

impl Tracked {
    fn is_kind(&self, kinds: &[MessageKind]) -> bool {
        self.failure.message.is_some_and(|message| kinds.contains(&message.kind))
    }

    fn is_in(&self, run: &OpenRun) -> bool {
        self.launch.number == run.launch.number
    }

    /// Whether the node of a run logged it, in that run or before.
    fn is_up_to(&self, run: &OpenRun) -> bool {
        (self.is_in(run) || run.launch.is_surely_after(self.launch))
            && may_be_same(self.failure.logged_by, run.node)
    }

    /// Whether it is known if it came before a run or after it.
    fn is_ordered_with(&self, run: &OpenRun) -> bool {
        run.launch.is_surely_after(self.launch) || self.launch.is_surely_after(run.launch)
    }

    fn is_survived_unknown(&self) -> bool {
        self.failure.strength == Strength::UnknownError && !self.failure.has_ended_run
    }

    fn is_like(&self, message: Option<&KnownMessage>, form: u64, node: Option<NodeId>) -> bool {
        let has_same_text = match self.failure.message {
            Some(known) => message.is_some_and(|message| std::ptr::eq(message, known)),
            None => message.is_none() && self.form == form,
        };
        has_same_text && may_be_same(self.failure.logged_by, node)
    }

    fn repeats(&self, other: &Self) -> bool {
        self.is_like(other.failure.message, other.form, other.failure.logged_by)
    }

    /// Counts the entries of a repetition as its own.
    fn absorb(&mut self, other: &Self) {
        self.failure.count += other.failure.count;
        // A replica that has caught up after one truncation may have lost messages in another.
        let is_other_truncation =
            self.is_kind(&[MessageKind::Notice]) && other.launch.time != self.launch.time;
        self.failure.has_other_objects |=
            other.failure.has_other_objects || other.object != self.object || is_other_truncation;
    }

    fn set_aside(&mut self) {
        self.failure.timing = self.failure.timing.max(Timing::Earlier);
    }

    /// Whether it shows that its run is in trouble, and not just waiting for the other nodes.
    fn is_serious(&self) -> bool {
        match self.failure.strength {
            Strength::Routine => false,
            Strength::Retry => {
                let times = self.failure.last_time.zip(self.launch.time);
                times.is_none_or(|(last, launch)| {
                    last.wall.millis_since(launch.wall) > MAX_MS_OF_STARTUP_RETRIES
                })
            }
            Strength::Known(_) | Strength::UnknownError | Strength::WrapperOnly => true,
        }
    }
}

impl LoggedFailure {
    fn repeat_at(&mut self, time: Option<LogTime>) {
        self.has_passed = false;
        if is_before(time, self.last_time) {
            return;
        }
        let pause = time.zip(self.last_time).map(|(now, last)| now.wall.millis_since(last.wall));
        if pause.is_some_and(|ms| ms > MAX_MS_BETWEEN_RETRIES) {
            self.first_time = time;
        }
        self.last_time = time;
    }
}

fn may_be_same(one: Option<NodeId>, other: Option<NodeId>) -> bool {
    one.zip(other).is_none_or(|(one, other)| one == other)
}

/// An entry that is a failure, before it has been quoted.
pub(super) struct Sighting {
    pub message: Option<&'static KnownMessage>,
    /// Tells unknown errors apart.
    pub form: u64,
    /// Tells the topics or partitions of one message apart.
    pub object: u64,
    pub strength: Strength,
    pub time: Option<LogTime>,
}

#[derive(Default)]
pub(super) struct Failures {
    all: Vec<Tracked>,
    /// The first of the entries for which there was no room, and how many there are.
    remainder: Option<(LogLine, u64)>,
}

impl Failures {
    /// A repetition is only counted, unless it is the first of a new run or incident.
    pub(super) fn add(
        &mut self,
        sighting: &Sighting,
        run: &OpenRun,
        describe: impl FnOnce() -> LoggedFailure,
    ) {
        // What ended a run stays as it is, whatever the next one logs while it starts.
        let same = self.all.iter().rposition(|tracked| {
            tracked.is_like(sighting.message, sighting.form, run.node)
                && (tracked.is_in(run)
                    || (!tracked.failure.has_ended_run && tracked.is_ordered_with(run)))
        });

        let mut replaced = None;
        if let Some(index) = same {
            let tracked = &mut self.all[index];
            let is_older = tracked.launch.is_surely_after(run.launch);
            let is_current = tracked.is_in(run) && tracked.failure.timing == Timing::Latest;
            if is_older || (is_current && tracked.failure.strength <= sighting.strength) {
                let failure = &mut tracked.failure;
                failure.count += 1;
                failure.has_other_objects |= tracked.object != sighting.object;
                if !is_older {
                    failure.repeat_at(sighting.time);
                }
                return;
            }
            replaced = Some(self.all.remove(index));
        }

        let Sighting { form, object, .. } = *sighting;
        let mut tracked = Tracked { failure: describe(), launch: run.launch, form, object };
        if let Some(replaced) = replaced {
            tracked.absorb(&replaced);
            // An error with which a node gives up continues its retries.
            if replaced.is_in(run) && replaced.failure.timing == Timing::Latest {
                let mut retries = replaced.failure;
                retries.repeat_at(sighting.time);
                tracked.failure.first_time = retries.first_time;
            }
        }
        self.all.push(tracked);
        self.limit_count();
    }

    /// If there are too many failures, keeps only the count of the least useful one.
    fn limit_count(&mut self) {
        let Some(index) = self.find_surplus() else { return };
        let LoggedFailure { line, count, .. } = self.all.remove(index).failure;
        let (first, sum) = self.remainder.unwrap_or((line, 0));
        self.remainder = Some((first.min(line), sum + count));
    }

    fn find_surplus(&self) -> Option<usize> {
        let all = self.all.iter().enumerate();
        let unknown = all.clone().filter(|(_, it)| it.is_survived_unknown());
        if unknown.clone().count() > MAX_UNKNOWN_ERRORS {
            // The first and the last errors of a run are those that can have ended it.
            let oldest = unknown.clone().map(|(_, it)| it.launch).min()?;
            let mut of_run = unknown.filter(|(_, it)| it.launch == oldest);
            let middle = of_run.clone().count() / 2;
            return of_run.nth(middle).map(|(index, _)| index);
        }
        if self.all.len() <= MAX_FAILURES {
            return None;
        }

        let least = all.max_by_key(|(_, Tracked { failure, launch, .. })| {
            (failure.strength >= Strength::UnknownError, Reverse(*launch), failure.strength)
        });
        least.map(|(index, _)| index)
    }

    /// Gives the failures of a run what the log shows only after them.
    pub(super) fn complete(&mut self, run: &OpenRun, time: Option<LogTime>) {
        for tracked in self.all.iter_mut().filter(|tracked| tracked.is_in(run)) {
            tracked.launch = run.launch;
            tracked.failure.logged_by = tracked.failure.logged_by.or(run.node);
            tracked.failure.first_time = tracked.failure.first_time.or(time);
            tracked.failure.last_time = tracked.failure.last_time.or(time);
        }
    }

    /// A broker that has registered got past whatever kept it from reaching the controller.
    pub(super) fn set_aside_retries(&mut self, run: &OpenRun) {
        for tracked in &mut self.all {
            if tracked.is_up_to(run) && tracked.is_kind(&RETRIED) {
                tracked.set_aside();
            }
        }
    }

    /// Ends what only a quorum without a leader causes.
    pub(super) fn end_election(&mut self, run: &OpenRun) {
        self.forget(|message| FAILED_ELECTIONS.contains(&message.id), run);
        for tracked in self.all.iter_mut().filter(|tracked| tracked.is_in(run)) {
            let failure = &mut tracked.failure;
            failure.has_passed |= failure.message.is_some_and(|it| it.shows_election);
        }
    }

    /// Gives the errors that seemed to end a run to the process that really died of them. Returns
    /// whether that was only kept out by the lock on the log directory.
    pub(super) fn pass_to_rival(&mut self, run: &OpenRun, rival: Option<Launch>) -> bool {
        let mut was_locked_out = false;
        for tracked in &mut self.all {
            if tracked.is_in(run) && tracked.failure.has_ended_run {
                tracked.launch = rival.unwrap_or(tracked.launch);
                was_locked_out |= tracked.failure.message.is_some_and(|it| it.id == LOCKED_OUT);
            }
        }
        was_locked_out
    }

    /// Drops what is normal while a node starts, unless it ended a run.
    pub(super) fn forget(&mut self, is_normal: impl Fn(&KnownMessage) -> bool, run: &OpenRun) {
        self.all.retain(|tracked| {
            let LoggedFailure { message, has_ended_run, .. } = tracked.failure;
            has_ended_run || !message.is_some_and(&is_normal) || !tracked.is_up_to(run)
        });
    }

    /// At a fatal error, marks what cannot have led to it.
    pub(super) fn set_aside_survived(
        &mut self,
        run: &OpenRun,
        fatal: Option<&KnownMessage>,
        stop: Option<Timestamp>,
        was_running: bool,
    ) {
        use MessageKind::{Failure, Notice, Refusal, Waiting};
        let fatal_kind = fatal.map(|message| message.kind);

        // A general error or a timeout may be the consequence of an earlier error. So may an
        // unknown one during a startup, which ends at its first error.
        let has_its_cause = fatal_kind == Some(Failure) || (fatal_kind.is_none() && was_running);
        // Trouble with other nodes can end a startup, but a running node only keeps trying.
        let has_survived_retries = was_running && fatal_kind != Some(Waiting);

        for tracked in self.all.iter_mut().filter(|tracked| tracked.is_up_to(run)) {
            let failure = &tracked.failure;
            let age = stop.zip(failure.last_time).map(|(stop, last)| stop.millis_since(last.wall));
            let is_retried = tracked.is_kind(&RETRIED);
            let max_age =
                if is_retried { MAX_MS_BETWEEN_RETRIES } else { MAX_MS_FROM_CAUSE_TO_STOP };
            let is_old = age.is_some_and(|ms| ms > max_age);

            let is_related = match (fatal, failure.message) {
                (Some(fatal), Some(earlier)) => {
                    fatal.id == earlier.id || (tracked.is_in(run) && fatal.can_follow(earlier))
                }
                (fatal, earlier) => fatal.is_none() && earlier.is_none(),
            };
            if is_old
                || (has_its_cause && !is_related)
                || (is_retried && has_survived_retries)
                || tracked.is_kind(&[Notice, Refusal])
            {
                tracked.set_aside();
            }
        }
    }

    /// A start ends at its first error, so an unknown one ranks like a known failure. The errors
    /// after it come from components that it left half initialized.
    pub(super) fn promote_earliest_error(&mut self, run: &OpenRun) {
        let errors = self.all.iter_mut().filter(|tracked| {
            tracked.is_in(run)
                && tracked.failure.timing == Timing::Latest
                && tracked.failure.strength <= Strength::UnknownError
                && !tracked.is_kind(&[MessageKind::Waiting, MessageKind::Wrapper])
        });
        if let Some(earliest) = errors.min_by_key(|tracked| tracked.failure.line)
            && earliest.failure.message.is_none()
        {
            earliest.failure.strength = Strength::Known(MessageKind::Failure);
        }
    }

    /// Marks what may have ended a run, so that it is never dropped.
    pub(super) fn mark_as_fatal(&mut self, run: &OpenRun) {
        for tracked in self.all.iter_mut().filter(|tracked| tracked.is_in(run)) {
            let failure = &mut tracked.failure;
            let is_error = !matches!(failure.strength, Strength::Retry | Strength::Routine);
            failure.has_ended_run |= is_error && failure.timing == Timing::Latest;
        }

        // A crash loop is one failure.
        let is_new = |it: &Tracked| it.is_in(run) && it.failure.has_ended_run;
        let (mut new, old): (Vec<_>, Vec<_>) = self.all.drain(..).partition(is_new);
        for tracked in old {
            let is_replaced = tracked.failure.has_ended_run && tracked.is_up_to(run);
            let repetition = new.iter_mut().find(|it| {
                it.failure.logged_by == tracked.failure.logged_by && it.repeats(&tracked)
            });
            match repetition {
                Some(repetition) if is_replaced => repetition.absorb(&tracked),
                _ => self.all.push(tracked),
            }
        }
        self.all.append(&mut new);
    }

    /// Of the failures that repeat each other, keeps the one that matters most.
    fn merge_repetitions(&mut self) {
        let mut all = std::mem::take(&mut self.all);
        all.sort_by_key(|tracked| Rank::of(&tracked.failure));
        for tracked in all {
            match self.all.iter_mut().find(|kept| kept.repeats(&tracked)) {
                Some(kept) => kept.absorb(&tracked),
                None => self.all.push(tracked),
            }
        }
    }

    /// Turns the way in which a run ended into a failure, unless an error in it says more.
    fn add_ending(&mut self, run: &OpenRun, summary: &NodeRun, stream: usize) {
        let Some(message) = CATALOG.find_by_ending(summary.ending) else { return };
        let mut of_run = self.all.iter().filter(|tracked| {
            tracked.is_in(run)
                && tracked.failure.timing == Timing::Latest
                && !tracked.is_kind(&[MessageKind::Notice, MessageKind::Refusal])
                && !tracked.failure.is_harmless()
        });
        // The lock has kept the second process out, and its own message says so.
        let has_better_reason = match summary.ending {
            RunEnding::Overlapping => !of_run.any(|tracked| {
                tracked.failure.message.is_some_and(|found| message.can_follow(found))
            }),
            _ => of_run.next().is_some(),
        };
        if has_better_reason || !run.has_begun_startup {
            return;
        }

        let (line, time) = run.signal.unwrap_or((summary.line, run.last_time));
        let mut failure = LoggedFailure::of_run(message, summary, line, stream);
        failure.last_time = time;
        self.all.push(Tracked { failure, launch: run.launch, form: 0, object: 0 });
        self.mark_as_fatal(run);
    }

    /// Reports that a run has shared its files with a process that died.
    fn add_overlap(&mut self, run: &OpenRun, summary: &NodeRun, stream: usize) {
        let Some(line) = run.outlived_other_process else { return };
        let Some(message) = CATALOG.find_by_id(OUTLIVED_FATAL_ERROR) else { return };
        let failure = LoggedFailure {
            text: "went on starting after a fatal error, without a new launch".to_owned(),
            // Only a later start checks the files again.
            last_time: run.last_time,
            ..LoggedFailure::of_run(message, summary, line, stream)
        };
        self.all.push(Tracked { failure, launch: run.launch, form: 0, object: 0 });
    }

    /// Finds the earlier error of its node that each notice follows from. Kafka repairs its files
    /// when it starts, so one from before the previous start is too old.
    fn link_earlier_causes(&mut self, runs: &Runs) {
        for index in 0..self.all.len() {
            let Tracked { failure, launch, .. } = &self.all[index];
            let Some(message) = failure.message.filter(|it| it.kind == MessageKind::Notice) else {
                continue;
            };
            let starts = runs.started_by(failure.logged_by).map(|run| run.launch);
            let previous_start = starts.filter(|start| start < launch).max().unwrap_or_default();

            let earlier = self.all.iter().filter(|other| {
                (previous_start..*launch).contains(&other.launch)
                    && other.failure.logged_by == failure.logged_by
            });
            let causes = earlier.filter_map(|other| {
                let cause = other.failure.message.filter(|cause| message.can_follow(cause))?;
                Some(EarlierCause { line: other.failure.line, meaning: cause.meaning })
            });
            self.all[index].failure.earlier_cause = causes.max_by_key(|cause| cause.line);
        }
    }

    pub(super) fn finish(
        mut self,
        runs: &Runs,
        stream: usize,
    ) -> (Vec<LoggedFailure>, Vec<NodeRun>) {
        self.all.retain(|Tracked { failure, .. }| {
            let is_election = failure.message.is_some_and(|it| FAILED_ELECTIONS.contains(&it.id));
            !(is_election && failure.strength == Strength::Routine && failure.count == 1)
        });

        let closed = runs.close();
        for (run, summary) in &closed {
            self.add_ending(run, summary, stream);
            self.add_overlap(run, summary, stream);
        }
        for Tracked { failure, launch, .. } in &mut self.all {
            endings::complete(failure, *launch, runs);
        }

        // The log of a crash loop often ends in a run that has not failed yet.
        for index in 0..self.all.len() {
            let Tracked { failure, launch, .. } = &self.all[index];
            let has_failed_since = self.all.iter().any(|later| {
                later.launch > *launch
                    && later.is_serious()
                    && may_be_same(later.failure.logged_by, failure.logged_by)
                    // A start that was cut short says less than the error before it.
                    && (later.failure.run_ending().is_none() || !failure.has_ended_run)
            });
            if has_failed_since {
                self.all[index].set_aside();
            }
        }

        self.merge_repetitions();
        self.link_earlier_causes(runs);
        let mut failures = Vec::from_iter(self.all.into_iter().map(|tracked| tracked.failure));
        if let Some((line, count)) = self.remainder {
            failures.push(LoggedFailure::of_remainder(line, count, stream));
        }
        (failures, closed.into_iter().map(|(_, summary)| summary).collect())
    }
}
