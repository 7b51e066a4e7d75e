//! Rules that look for trouble in a state that reads well, each with what it means and what to do.
//!
//! A rule is a file of its own below `rules`, and gives one problem at most: however many objects break
//! it, they are counted and the first are named. Partitions are passed once for all rules together.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod acls;
mod baseline;
mod brokers;
mod by_id;
mod causes;
mod commands;
mod context;
mod hits;
mod look;
mod marks;
mod partitions;
mod past;
mod reported;
mod rules;

pub use crate::image::Standing;
pub use acls::{Acl, Acls};
pub use baseline::{Baseline, NotABaseline};
pub use brokers::{Brokers, Directory};
#[cfg(feature = "cli")]
pub(crate) use commands::server_of as bootstrap_server;
pub use context::{Context, Parameters};
pub use hits::Violations;
pub use look::{Effort, look};
pub use marks::{Marking, Marks};
pub use partitions::{Case, Lacks, Placement, Placements, Shortage};
pub use past::{Befallen, PastOfPartitions};
pub use reported::{Deviation, Drift, Reported, Said, Shadowed};
pub use rules::{REPLICA_DOWN, RULES};

use crate::activity::Shutdown;
use crate::ids::{NodeId, Timestamp, Uuid};
use crate::image::{Change, Hears, Observer, Pass, Progress, State};
use crate::log::{Base, Log};
use crate::problem::{Code, Count, Problem, Problems, RuleCode, Severity, Step};
use crate::source::RecordRef;
use crate::verify::check_epochs;
use std::sync::Arc;

/// What to look for, and all that there is to say about it.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// Its id and its severity. An id stays for ever: baselines and scripts name it.
    pub code: RuleCode,
    /// A few words, without a full stop: "Partitions without a leader".
    pub title: &'static str,
    /// What is said behind a count, of one object and of several: "partition has no leader",
    /// "partitions have no leader".
    pub says: [&'static str; 2],
    /// What it means for the cluster, in whole sentences, also where tools count in another way.
    pub meaning: &'static str,
    /// What to do, in whole sentences.
    pub advice: &'static str,
    /// Where Kafka defines it: classes, KIPs, configs.
    pub kafka: &'static str,
    /// How it looks.
    pub check: Check,
}

/// How a rule looks at a cluster.
#[derive(Clone, Copy, Debug)]
pub enum Check {
    /// It is asked of every partition, in the one pass for all rules.
    Partitions {
        /// Whether a partition breaks it. Asked of millions: what a [`Case`] has at hand first.
        breaks: fn(&Case<'_>) -> bool,
        /// The record that made it so, and what is so. Asked of the first that break it only.
        tell: fn(&Case<'_>) -> (RecordRef, String),
        /// Kinds among those that break it that deserve a count of their own.
        parts: &'static [Part],
    },
    /// It is asked once, when all partitions were passed.
    State(fn(&Context<'_>, &mut Violations<'_>)),
    /// It listens to the log while that is read, and is asked at the end.
    Log(fn() -> Box<dyn Watcher>),
}

/// A kind of partition: "without a leader", and whether a partition is one.
pub type Part = (&'static str, fn(&Case<'_>) -> bool);

/// A rule that needs the way to the state and not only the state. What it does with a change must be little, and what
/// it keeps must not grow with the log.
pub trait Watcher {
    /// A record took effect. Of partitions that are created it does not hear.
    fn change(&mut self, at: RecordRef, change: &Change);

    /// All was read.
    fn finish(self: Box<Self>, context: &Context<'_>, hits: &mut Violations<'_>);
}

/// A state with all that was found in it. Both lists hold what is wanted and no baseline accepts.
#[derive(Debug)]
pub struct Audit {
    pub state: State,
    /// The same state as a node starts with it, where `state` comes from an earlier snapshot or from the log alone.
    pub start: Option<State>,
    /// The shutdown of the whole cluster with which the log ends, and the state as it would be without it: rules are
    /// asked of that.
    pub shutdown: Option<(Shutdown, State)>,
    /// What was found while it was read: damage, records that were not understood or cannot apply.
    pub read: Problems,
    /// What rules found, one each.
    pub ruled: Vec<Problem>,
    /// How many problems of reading, and objects of rules, the baseline accepted.
    pub accepted: u64,
    /// Whether rules were asked.
    pub is_ruled: bool,
    /// How many topics a node loads from a snapshot that is not whole, and how many there are, where those are more.
    pub loads: Option<(usize, usize)>,
}

impl Audit {
    /// A state that no rule was asked of.
    pub fn unruled(state: State) -> Self {
        Self {
            read: state.problems().clone(),
            state,
            start: None,
            shutdown: None,
            ruled: Vec::new(),
            accepted: 0,
            is_ruled: false,
            loads: None,
        }
    }

    /// The state with the files that a node starts from.
    pub fn shown(&self) -> &State {
        self.start.as_ref().unwrap_or(&self.state)
    }

    /// The state that says how the cluster is: when it was shut down, the newest one with brokers and partitions as they
    /// were before that.
    pub fn judged(&self) -> &State {
        self.shutdown.as_ref().map_or(&self.state, |(_, before)| before)
    }

    /// Adds what another reading of the same files found and this one did not.
    pub fn add(&mut self, problems: Problems, parameters: &Parameters) {
        let new = problems.beyond(self.state.problems());
        let (wanted, accepted) = parameters.accept(&new);
        self.read.extend(wanted);
        self.accepted = self.accepted.saturating_add(accepted);
        self.state.add_problems(new);
    }

    /// Adds what was found beside the log, where it is wanted.
    pub fn add_beside(&mut self, problems: &Problems, parameters: &Parameters) {
        let (wanted, accepted) = parameters.accept(problems);
        self.read.extend(wanted);
        self.accepted = self.accepted.saturating_add(accepted);
    }

    /// All problems that are kept whole, the gravest first; of one severity those of reading first, since
    /// others may follow from them.
    pub fn problems(&self) -> Vec<&Problem> {
        let mut all: Vec<_> = self.read.kept().iter().chain(&self.ruled).collect();
        all.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
        all
    }

    /// How many problems there are of each kind, kept or not.
    pub fn counts(&self) -> Vec<Count> {
        let ruled = self.ruled.iter().map(|rule| Count { code: rule.code, severity: rule.severity, count: 1 });
        self.read.all_counts().into_iter().chain(ruled).collect()
    }

    /// How many problems there are of a severity, kept or not.
    pub fn count(&self, severity: Severity) -> u64 {
        let ruled = self.ruled.iter().filter(|f| f.severity == severity).count();
        self.read.count(severity).saturating_add(ruled as u64)
    }

    /// The greatest severity among them.
    pub fn worst(&self) -> Option<Severity> {
        let ruled = self.ruled.iter().map(|f| f.severity).max();
        self.read.worst().max(ruled)
    }
}

/// Whether a problem is one of this copy, its files and its disk, and not of the cluster that it reports. Who was removed
/// from the voters is seen where copies are compared.
pub fn is_of_copy(problem: &Problem) -> bool {
    let is_own = |(rule, _): &(&Rule, bool)| Code::Rule(rule.code) == problem.code;
    !matches!(problem.code, Code::Rule(_))
        || problem.code.as_str() != "removed-controller" && rules::OF_LOG_DIRS.iter().any(is_own)
}

/// The rule of a code; none for a code of reading.
pub fn rule(code: Code) -> Option<&'static Rule> {
    RULES.iter().copied().find(|rule| Code::Rule(rule.code) == code)
}

/// Whether a problem is no more than a setting that somebody should change.
pub fn is_setting(problem: &Problem) -> bool {
    problem.severity < Severity::Error && rules::OF_SETTINGS.iter().any(|rule| Code::Rule(rule.code) == problem.code)
}

/// Reads a log, also without the shutdown with which it ends. No rule is asked.
pub fn read(log: &Arc<Log>) -> Audit {
    let none = Parameters { only: [String::new()].into(), ..Parameters::default() };
    audit(log, &none)
}

/// Reads a log and asks all rules that are wanted.
pub fn audit(log: &Arc<Log>, parameters: &Parameters) -> Audit {
    before_checkpoint(audit_to_end(log, parameters), parameters)
}

fn audit_to_end(log: &Arc<Log>, parameters: &Parameters) -> Audit {
    let wanted = wanted(parameters);
    Reading::of(log, &wanted, &()).0.judge(&wanted, parameters)
}

/// What an audit says of a log directory by itself, wherever the log is: whose disk it is, and whether a topic wants the
/// place of the metadata log in it.
pub fn of_log_dir(state: &State, own: (NodeId, Option<Uuid>), has_metadata: bool) -> Vec<Problem> {
    let parameters = Parameters::default();
    let mut context = Context::of(state, &parameters);
    context.own = Some(own);
    let asked = rules::OF_LOG_DIRS.iter().filter(|(_, of_metadata)| has_metadata || !of_metadata);
    let problems = asked.filter_map(|(rule, _)| {
        let Check::State(check) = rule.check else { return None };
        let mut hits = context.hits(rule);
        check(&context, &mut hits);
        hits.problem()
    });
    problems.collect()
}

/// As [`audit`], and shows how far the log is read. None when `progress` ended that.
pub fn audit_with_progress(log: &Arc<Log>, parameters: &Parameters, progress: &dyn Progress) -> Option<Audit> {
    let wanted = wanted(parameters);
    let (reading, is_whole) = Reading::of(log, &wanted, progress);
    is_whole.then(|| before_checkpoint(reading.judge(&wanted, parameters), parameters))
}

/// Judges a cluster from an earlier snapshot on, or by the log without one, when it was shut down before the newest was
/// made.
fn before_checkpoint(mut audit: Audit, parameters: &Parameters) -> Audit {
    /// What the end of a log shows of every cluster that was shut down.
    const OF_A_SHUTDOWN: [&str; 4] =
        ["broker-down", "offline-partition", "under-min-isr", "under-replicated-partition"];
    let log = audit.state.image().log();
    let Some(found) = Shutdown::of(log).filter(|found| found.is_in_checkpoint(log)) else {
        return audit;
    };
    let earlier = log.again(log.until(), Base::Before(found.begin)).ok();
    let earlier = earlier.filter(|earlier| earlier.missing().is_none() && !found.is_in_checkpoint(earlier));
    if let Some(earlier) = earlier {
        let earlier = audit_to_end(&Arc::new(earlier), parameters);
        if earlier.shutdown.is_some() {
            (audit.ruled, audit.accepted, audit.shutdown) = (earlier.ruled, earlier.accepted, earlier.shutdown);
        }
        return audit;
    }
    // Nothing says what was wrong before.
    if found.is_end() && audit.state.image().cluster().brokers().values().all(|broker| broker.fenced) {
        for problem in &mut audit.ruled {
            if OF_A_SHUTDOWN.contains(&problem.code.as_str()) {
                problem.severity = Severity::Info;
            }
        }
        audit.shutdown = Some((found, audit.state.clone()));
    }
    audit
}

fn wanted(parameters: &Parameters) -> Vec<&'static Rule> {
    let wanted = |rule: &&Rule| parameters.wants(Code::Rule(rule.code));
    RULES.iter().copied().filter(wanted).collect()
}

/// A log that was read.
struct Reading<'a> {
    pass: Pass<'a, Watchers>,
    /// The shutdown of the whole cluster with which the log ends, and the state without it.
    shutdown: Option<(Shutdown, State)>,
}

impl<'a> Reading<'a> {
    /// Reads a log, and returns whether it came to the end.
    fn of(log: &'a Arc<Log>, wanted: &[&'static Rule], progress: &dyn Progress) -> (Self, bool) {
        let mut pass = Pass::new(log, Watchers::of(wanted));
        let (mut at, mut shutdown) = (0, None);
        if let Some(found) = Shutdown::of(log).filter(|found| !found.is_in_checkpoint(log)) {
            at = found.batch;
            if !pass.read_with_progress(0..at, progress) {
                return (Self { pass, shutdown }, false);
            }
            if found.is_whole(pass.replay().image()) {
                let state = pass.end_taking(at, |reading| !Shutdown::writes(&reading.record));
                shutdown = Some((found, state));
            }
        }
        let is_whole = pass.read_with_progress(at..log.batch_count(), progress);
        (Self { pass, shutdown }, is_whole)
    }

    fn judge(self, wanted: &[&'static Rule], parameters: &Parameters) -> Audit {
        let (mut state, watchers) = self.pass.finish_with();
        state.add_problems(check_epochs(&state));
        let (judged, now) = match &self.shutdown {
            Some((shutdown, without)) => (without, shutdown.time),
            None => (&state, state.image().provenance().time),
        };
        let (ruled, accepted) = judge((judged, now), watchers, wanted, parameters);
        let (read, passed) = parameters.accept(state.problems());
        Audit {
            state,
            start: None,
            shutdown: self.shutdown,
            read,
            ruled,
            accepted: accepted.saturating_add(passed),
            is_ruled: parameters.only.is_empty() && parameters.ignored.is_empty() && accepted == 0 && passed == 0,
            loads: None,
        }
    }
}

/// Asks rules of a state at a time, and returns how many objects the baseline accepted.
fn judge(
    (state, now): (&State, Timestamp),
    watchers: Watchers,
    wanted: &[&'static Rule],
    parameters: &Parameters,
) -> (Vec<Problem>, u64) {
    let mut context = Context::of(state, parameters);
    context.now = parameters.now.unwrap_or(now);
    let passed = partitions::pass(&context, wanted);
    let mut all = passed.hits;
    (context.placements, context.down, context.address) = (passed.placements, passed.down, passed.address);
    context.offline = passed.offline;
    context.marks = watchers.marks;
    if wanted.iter().any(|rule| matches!(rule.check, Check::State(_))) {
        context.reported = Reported::of(state.image(), context.members());
        context.acls = Acls::of(state.image());
    }
    for rule in wanted {
        if let Check::State(check) = rule.check {
            let mut hits = context.hits(rule);
            check(&context, &mut hits);
            all.push(hits);
        }
    }
    for (rule, watcher) in watchers.of_rules {
        let mut hits = context.hits(rule);
        watcher.finish(&context, &mut hits);
        all.push(hits);
    }
    let accepted = all.iter().map(Violations::accepted).fold(0, u64::saturating_add);
    let mut ruled: Vec<Problem> = all.into_iter().filter_map(Violations::problem).collect();
    if let Some(missing) = context.missing {
        for problem in &mut ruled {
            if rules::OF_ABSENCE.iter().any(|r| Code::Rule(r.code) == problem.code) {
                doubt(problem, missing);
            }
        }
    }
    let place = |code| RULES.iter().position(|rule| Code::Rule(rule.code) == code);
    ruled.sort_by_key(|problem| place(problem.code));
    causes::link(&mut ruled, state.problems(), &context);
    (ruled, accepted)
}

/// Weighs what was concluded from absence as a remark: records are missing.
fn doubt(problem: &mut Problem, missing: &Problem) {
    let why = match missing.code {
        Code::HistoryMissing | Code::StateBeforeUnknown => {
            "the missing object may predate the log, whose beginning is lost"
        }
        _ => "the missing object may be in unreadable records",
    };
    problem.severity = Severity::Info;
    problem.because = Some((missing.place.clone(), why.to_owned()));
    let what = "Check a complete copy before you act on this.".to_owned();
    problem.steps = vec![Step { when: None, what }];
}

/// Those who listen to a reading.
struct Watchers {
    of_rules: Vec<(&'static Rule, Box<dyn Watcher>)>,
    marks: Marks,
}

impl Watchers {
    fn of(wanted: &[&'static Rule]) -> Self {
        let of_rules = wanted.iter().filter_map(|rule| match rule.check {
            Check::Log(watcher) => Some((*rule, watcher())),
            _ => None,
        });
        Self { of_rules: of_rules.collect(), marks: Marks::default() }
    }
}

impl Observer for Watchers {
    fn hears(&self) -> Hears {
        Hears::Changes
    }

    fn change(&mut self, at: RecordRef, change: &Change) {
        self.marks.change(at, change);
        for (_, watcher) in &mut self.of_rules {
            watcher.change(at, change);
        }
    }
}
