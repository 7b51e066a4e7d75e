//! Rules that find problems in a readable state, each with an explanation and advice.
//!
//! Each rule has its own file in `rules` and yields at most one problem, which counts all violating objects and lists
//! the first few. All rules share a single pass over the partitions.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod acls;
mod baseline;
mod brokers;
mod by_id;
mod causes;
mod context;
mod fixes;
mod hits;
mod marks;
mod partitions;
mod past;
mod reported;
mod rules;
mod server_log;

pub use crate::image::Standing;
pub use acls::{Acl, Acls};
pub use baseline::{Baseline, NotABaseline};
pub use brokers::{Brokers, Directory};
pub use causes::symptom_code;
pub use context::{Context, Parameters};
pub use hits::Violations;
pub use marks::{Marking, Marks};
pub use partitions::{Case, Lacks, Placement, Placements, Shortage};
pub use past::{Befallen, PastOfPartitions};
pub use reported::{Deviation, Drift, Reported, Said, Shadowed};
pub use rules::RULES;
pub use server_log::{KnownMessage, recognize};

use crate::activity::Shutdown;
use crate::ids::{NodeId, Timestamp, Uuid};
use crate::image::{Change, Hears, Observer, Pass, Progress, State};
use crate::log::{Base, Log};
use crate::problem::{Code, ConsequenceKind, Defect, Fix, Problem, Problems, RuleCode, Severity};
use crate::source::RecordRef;
use crate::verify::check_epochs;
use std::sync::Arc;

/// An audit check and its documentation.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// The id and severity. An id must never change: baselines and scripts refer to it.
    pub code: RuleCode,
    /// A few words, without a full stop: "Partitions without a leader".
    pub title: &'static str,
    pub says: Summary,
    /// What it means for the cluster, in whole sentences. Mentions if Kafka's tools count differently.
    pub meaning: &'static str,
    /// What to do in general, in whole sentences. It may name a tool, but command lines belong in fixes.
    pub advice: &'static str,
    /// Where Kafka defines it: classes, KIPs, configs.
    pub kafka: &'static str,
    /// What Kafka logs because of it; see [`Code::messages`].
    pub messages: &'static [&'static str],
    pub check: Check,
}

impl Rule {
    /// The code of its problems.
    pub const fn code(&self) -> Code {
        Code::Rule(self.code)
    }
}

/// How a rule's problem is summarized, with a singular and a plural phrase.
#[derive(Clone, Copy, Debug)]
pub enum Summary {
    /// The count, then the phrase: "ACL duplicates an older one".
    Counted([&'static str; 2]),
    /// A few objects by name or many as a count of the noun, then the phrase. With "broker" and "are down", that is
    /// "brokers 1 and 2 are down" or "12 brokers are down".
    Named(&'static str, [&'static str; 2]),
}

/// How a rule is evaluated.
#[derive(Clone, Copy, Debug)]
pub enum Check {
    /// Runs on every partition, in the shared pass.
    Partitions {
        /// Whether a partition violates the rule. Called millions of times, so test the cheap [`Case`] fields first.
        breaks: fn(&Case<'_>) -> bool,
        /// Returns the responsible record and a description. Called only for violations that are listed or looked up in
        /// a baseline.
        tell: fn(&Case<'_>) -> (RecordRef, String),
        /// Categories of violations that are counted separately.
        parts: &'static [Part],
        /// Adds fixes after the pass, in place of the rule's general advice.
        fixes: Option<fn(&Context<'_>, &mut Violations<'_>)>,
    },
    /// Runs once, after the partition pass.
    State(fn(&Context<'_>, &mut Violations<'_>)),
    /// Observes changes during replay and reports at the end.
    Log(fn() -> Box<dyn Watcher>),
}

/// A category of partitions: its kind and its predicate.
pub type Part = (ConsequenceKind, fn(&Case<'_>) -> bool);

/// A rule that needs the history as well as the final state. It must do little work per change, and its memory use must
/// not grow with the log.
pub trait Watcher {
    /// Called when a record takes effect, except for new partitions and routine changes: see [`Hears::Notable`].
    fn change(&mut self, at: RecordRef, change: &Change);

    /// Called at the end of the replay.
    fn finish(self: Box<Self>, context: &Context<'_>, hits: &mut Violations<'_>);
}

/// A state and its problems. Both lists are filtered by code, and that of the rules also by the baseline.
#[derive(Debug)]
pub struct Audit {
    pub state: State,
    /// The cluster-wide shutdown at the end of the log, and the state without its records, on which the rules run.
    pub shutdown: Option<(Shutdown, State)>,
    /// Problems found while reading: damage, and records that cannot be decoded or applied.
    pub read: Problems,
    /// Problems found by rules, at most one per rule.
    pub ruled: Vec<Problem>,
    /// How many rule violations the baseline accepted.
    pub accepted: u64,
}

impl Audit {
    /// The state that determines cluster health. After a shutdown, this is the latest state with brokers and partitions
    /// as they were before the shutdown.
    pub fn judged(&self) -> &State {
        self.shutdown.as_ref().map_or(&self.state, |(_, before)| before)
    }

    /// All retained problems, most severe first. Within a severity, read problems come first because they may cause the
    /// others.
    pub fn problems(&self) -> Vec<&Problem> {
        let mut all: Vec<_> = self.read.kept().iter().chain(&self.ruled).collect();
        all.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
        all
    }

    /// The highest severity of any problem.
    pub fn worst(&self) -> Option<Severity> {
        let ruled = self.ruled.iter().map(|f| f.severity).max();
        self.read.worst().max(ruled)
    }
}

/// Whether a rule is about one node, its disks or its configuration, rather than about the cluster.
pub fn is_about_node(code: Code) -> bool {
    let of_log_dirs = rules::OF_LOG_DIRS.iter().map(|(rule, _)| *rule);
    of_log_dirs.chain([rules::OF_CONFIG]).any(|rule| Code::Rule(rule.code) == code)
}

/// Every code: those of the rules, then those of the files.
pub fn codes() -> impl Iterator<Item = Code> {
    RULES.iter().map(|rule| rule.code()).chain(Code::ALL.iter().copied())
}

/// Returns the rule for a code, or `None` for a read problem.
pub fn rule(code: Code) -> Option<&'static Rule> {
    RULES.iter().copied().find(|rule| rule.code() == code)
}

/// Whether a problem with this code means that there is no active controller, so that admin commands time out.
pub fn means_no_leader(code: Code) -> bool {
    rules::OF_NO_LEADER.iter().any(|rule| rule.code() == code)
}

/// Reads a log and detects a final shutdown, without running any rules.
pub fn read(log: &Arc<Log>) -> Audit {
    let none = Parameters { only: [String::new()].into(), ..Parameters::default() };
    audit(log, &none)
}

/// Reads a log and runs the selected rules.
pub fn audit(log: &Arc<Log>, parameters: &Parameters) -> Audit {
    before_checkpoint(audit_to_end(log, parameters), parameters)
}

fn audit_to_end(log: &Arc<Log>, parameters: &Parameters) -> Audit {
    let wanted = wanted(parameters);
    Reading::of(log, &wanted, &()).0.judge(&wanted, parameters)
}

/// Runs the rules about a single log directory, which need not contain the log: who owns the disk, and whether a topic
/// collides with the metadata directory.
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

/// Runs the rule about a node's `server.properties`, without a pass over the partitions.
pub fn check_config(state: &State, parameters: &Parameters) -> Option<Problem> {
    let Check::State(check) = rules::OF_CONFIG.check else { return None };
    let context = Context::of(state, parameters);
    let mut hits = context.hits(rules::OF_CONFIG);
    check(&context, &mut hits);
    hits.problem()
}

/// Like [`audit`], but reports progress. Returns `None` if `progress` cancels.
pub fn audit_with_progress(log: &Arc<Log>, parameters: &Parameters, progress: &dyn Progress) -> Option<Audit> {
    let wanted = wanted(parameters);
    let (reading, is_whole) = Reading::of(log, &wanted, progress);
    is_whole.then(|| before_checkpoint(reading.judge(&wanted, parameters), parameters))
}

/// If the shutdown began before the newest snapshot, repeats the audit from an earlier snapshot or the log alone.
fn before_checkpoint(mut audit: Audit, parameters: &Parameters) -> Audit {
    /// Problems that every cluster has after a shutdown.
    const OF_A_SHUTDOWN: [Code; 4] =
        [Code::BROKER_DOWN, Code::OFFLINE_PARTITION, Code::UNDER_MIN_ISR, Code::UNDER_REPLICATED_PARTITION];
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
    // The state before the shutdown is unknown.
    if found.is_end(audit.state.image()) && audit.state.image().cluster().brokers().values().all(|broker| broker.fenced)
    {
        for problem in &mut audit.ruled {
            if OF_A_SHUTDOWN.contains(&problem.code) {
                problem.severity = Severity::Info;
            }
        }
        let mut state = audit.state.clone();
        if let Some((down, earliest)) = already_down(log, &found, parameters) {
            audit.ruled.retain(|problem| problem.code != down.code);
            audit.ruled.insert(0, down);
            state = earliest;
        }
        audit.shutdown = Some((found, state));
    }
    audit
}

/// Brokers that are down in the earliest known state and took no part in the shutdown, which had begun by then.
fn already_down(log: &Log, shutdown: &Shutdown, parameters: &Parameters) -> Option<(Problem, State)> {
    let first = log.again(log.until(), Base::Earliest).ok()?.apply_from().plus(-1);
    let Audit { state, ruled, .. } = audit_to_end(&Arc::new(log.again(Some(first), Base::Newest).ok()?), parameters);
    let mut down = ruled.into_iter().find(|p| p.code == Code::BROKER_DOWN && p.severity > Severity::Info)?;
    // The shutdown has already shrunk ISRs.
    down.consequences.retain(|follows| follows.kind == ConsequenceKind::Offline);
    let brokers = state.image().cluster().brokers();
    let is_separate = brokers.values().all(|broker| !broker.fenced || !shutdown.brokers.contains_key(&broker.id));
    is_separate.then_some((down, state))
}

fn wanted(parameters: &Parameters) -> Vec<&'static Rule> {
    let wanted = |rule: &&Rule| parameters.wants(rule.code());
    RULES.iter().copied().filter(wanted).collect()
}

/// A log that was read.
struct Reading<'a> {
    pass: Pass<'a, Watchers>,
    /// The cluster-wide shutdown at the end of the log, and the state without its records.
    shutdown: Option<(Shutdown, State)>,
}

impl<'a> Reading<'a> {
    /// Reads a log. The flag is false if `progress` canceled the read.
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
        state.add_defects(check_epochs(&state));
        let (judged, now) = match &self.shutdown {
            Some((shutdown, without)) => (without, shutdown.time),
            None => (&state, state.image().provenance().time),
        };
        let (ruled, accepted) = judge((judged, now), watchers, wanted, parameters);
        let mut read = state.defects().clone();
        read.retain_codes(|code| parameters.wants(code));
        Audit { state, shutdown: self.shutdown, read: read.convert(), ruled, accepted }
    }
}

/// Runs the rules on a state at time `now`. Returns the problems and the number of objects the baseline accepted.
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
    all.iter_mut().for_each(|hits| hits.add_partition_fixes(&context));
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
            if rules::OF_ABSENCE.iter().any(|r| r.code() == problem.code) {
                doubt(problem, missing);
            }
        }
    }
    let place = |code| RULES.iter().position(|rule| rule.code() == code);
    ruled.sort_by_key(|problem| place(problem.code));
    causes::link(&mut ruled, state.defects(), &context);
    (ruled, accepted)
}

/// Downgrades a problem about an absent object to info, because the object may be in the missing records.
fn doubt(problem: &mut Problem, missing: &Defect) {
    let why = match missing.code {
        Code::HistoryMissing | Code::StateBeforeUnknown => {
            "the missing object may predate the log, whose beginning is lost"
        }
        _ => "the missing object may be in unreadable records",
    };
    problem.severity = Severity::Info;
    problem.because = Some((missing.place.clone(), why.to_owned()));
    let what = "Check a complete copy before you act on this.".to_owned();
    problem.fixes = vec![Fix::new(what)];
}

/// The observers of a replay.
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
        Hears::Notable
    }

    fn change(&mut self, at: RecordRef, change: &Change) {
        self.marks.change(at, change);
        for (_, watcher) in &mut self.of_rules {
            watcher.change(at, change);
        }
    }
}
