//! Rules that find problems in a readable state, each with an explanation and advice.
//!
//! Each rule has its own file in `rules` and yields at most one problem, which counts all violating objects and lists
//! the first few. All rules share a single pass over the partitions.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod acls;
mod baseline;
mod broker_map;
mod brokers;
mod causes;
mod context;
mod decommissions;
pub(crate) mod fixes;
mod partition_events;
mod partitions;
mod server_log;
mod static_configs;
mod violations;

pub use super::rules::RULES;
pub(crate) use crate::image::BrokerState;
pub(crate) use acls::{Acl, Acls};
pub(crate) use baseline::Baseline;
pub(crate) use brokers::DirectoryStatus;
pub(crate) use causes::symptom_code;
pub use context::AuditOptions;
pub(crate) use context::Context;
pub(crate) use decommissions::DecommissionHistory;
pub(crate) use partition_events::{PartitionEvent, PartitionEventWatcher};
pub(crate) use partitions::{MissingReplicaCause, PartitionContext, PartitionImpact, Placement};
pub(crate) use server_log::KnownMessage;
pub use server_log::find_known_messages;
pub(crate) use static_configs::{ConfigDrift, StaticConfigs};
pub(crate) use violations::Violations;

use crate::base::ids::{NodeId, Timestamp, Uuid};
use crate::base::problem::{Code, ConsequenceKind, Defect, Fix, Problem, Problems, RuleCode, Severity};
use crate::evidence::checks::check_epochs;
use crate::history::activity::Shutdown;
use crate::image::{Change, EventFilter, Observer, Pass, Progress, State};
use crate::log::{BaseSnapshot, Log};
use crate::source::RecordRef;
use std::sync::Arc;

/// An audit check and its documentation.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    /// The id and severity. An id must never change: baselines and scripts refer to it.
    pub code: RuleCode,
    /// A few words, without a full stop: "Partitions without a leader".
    pub title: &'static str,
    pub summary: Summary,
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
    pub(crate) const fn code(&self) -> Code {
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
        /// Whether a partition violates the rule. Called millions of times, so test the cheap [`PartitionContext`] fields first.
        is_violated: fn(&PartitionContext<'_>) -> bool,
        /// Returns the responsible record and a description. Called only for violations that are listed or looked up in
        /// a baseline.
        describe: fn(&PartitionContext<'_>) -> (RecordRef, String),
        /// Categories of violations that are counted separately.
        categories: &'static [Category],
        /// Adds fixes after the pass, in place of the rule's general advice.
        fixes: Option<fn(&Context<'_>, &mut Violations<'_>)>,
    },
    /// Runs once, after the partition pass.
    State(fn(&Context<'_>, &mut Violations<'_>)),
    /// Observes changes during replay and reports at the end.
    Log(fn() -> Box<dyn Watcher>),
}

/// A category of partitions: its kind and its predicate.
pub(crate) type Category = (ConsequenceKind, fn(&PartitionContext<'_>) -> bool);

/// A rule that needs the history as well as the final state. It must do little work per change, and its memory use must
/// not grow with the log.
pub trait Watcher {
    /// Called when a record takes effect, except for new partitions and routine changes: see [`EventFilter::Notable`].
    fn change(&mut self, record: RecordRef, change: &Change);

    /// Called at the end of the replay.
    fn finish(self: Box<Self>, context: &Context<'_>, violations: &mut Violations<'_>);
}

/// A state and its problems. Both lists are filtered by code, and that of the rules also by the baseline.
#[derive(Debug)]
pub struct Audit {
    pub state: State,
    /// The cluster-wide shutdown at the end of the log, and the state without its records, on which the rules run.
    pub shutdown: Option<(Shutdown, State)>,
    /// Problems found while reading: damage, and records that cannot be decoded or applied.
    pub read_problems: Problems,
    /// Problems found by rules, at most one per rule.
    pub rule_problems: Vec<Problem>,
    /// How many rule violations the baseline accepted.
    pub accepted_count: u64,
}

impl Audit {
    /// The state that determines cluster health. After a shutdown, this is the latest state with brokers and partitions
    /// as they were before the shutdown.
    pub fn effective_state(&self) -> &State {
        self.shutdown.as_ref().map_or(&self.state, |(_, before)| before)
    }

    /// All retained problems, most severe first. Within a severity, read problems come first because they may cause the
    /// others.
    pub fn problems(&self) -> Vec<&Problem> {
        let mut all: Vec<_> = self.read_problems.stored().iter().chain(&self.rule_problems).collect();
        all.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
        all
    }
}

/// Whether a rule is about one node, its disks or its configuration, rather than about the cluster.
pub(crate) fn is_about_node(code: Code) -> bool {
    let log_dir_rules = super::rules::LOG_DIR_RULES.iter().map(|(rule, _)| *rule);
    log_dir_rules.chain([super::rules::SERVER_PROPERTIES_RULE]).any(|rule| Code::Rule(rule.code) == code)
}

/// Every code: those of the rules, then those of the files.
pub(crate) fn codes() -> impl Iterator<Item = Code> {
    RULES.iter().map(|rule| rule.code()).chain(Code::ALL.iter().copied())
}

/// Returns the rule for a code, or `None` for a read problem.
pub(crate) fn rule(code: Code) -> Option<&'static Rule> {
    RULES.iter().copied().find(|rule| rule.code() == code)
}

/// Whether a problem with this code means that there is no active controller, so that admin commands time out.
pub(crate) fn means_no_leader(code: Code) -> bool {
    super::rules::NO_LEADER_RULES.iter().any(|rule| rule.code() == code)
}

/// Reads a log and detects a final shutdown, without running any rules.
pub(crate) fn read(log: &Arc<Log>) -> Audit {
    let none = AuditOptions { only: [String::new()].into(), ..AuditOptions::default() };
    audit(log, &none)
}

/// Reads a log and runs the selected rules.
pub fn audit(log: &Arc<Log>, options: &AuditOptions) -> Audit {
    audit_before_shutdown(audit_to_end(log, options), options)
}

fn audit_to_end(log: &Arc<Log>, options: &AuditOptions) -> Audit {
    let selected_rules = selected_rules(options);
    ReplayedLog::read(log, &selected_rules, &()).0.into_audit(&selected_rules, options)
}

/// Runs the rules about a single log directory, which need not contain the log: who owns the disk, and whether a topic
/// collides with the metadata directory.
pub(crate) fn check_log_dir(state: &State, own: (NodeId, Option<Uuid>), has_metadata: bool) -> Vec<Problem> {
    let options = AuditOptions::default();
    let mut context = Context::new(state, &options);
    context.identity = Some(own);
    let selected = super::rules::LOG_DIR_RULES.iter().filter(|(_, needs_metadata)| has_metadata || !needs_metadata);
    let problems = selected.filter_map(|(rule, _)| {
        let Check::State(check) = rule.check else { return None };
        let mut violations = context.new_violations(rule);
        check(&context, &mut violations);
        violations.into_problem()
    });
    problems.collect()
}

/// Runs the rule about a node's `server.properties`, without a pass over the partitions.
pub(crate) fn check_config(state: &State, options: &AuditOptions) -> Option<Problem> {
    let Check::State(check) = super::rules::SERVER_PROPERTIES_RULE.check else { return None };
    let context = Context::new(state, options);
    let mut violations = context.new_violations(super::rules::SERVER_PROPERTIES_RULE);
    check(&context, &mut violations);
    violations.into_problem()
}

/// Like [`audit`], but reports progress. Returns `None` if `progress` cancels.
pub(crate) fn audit_with_progress(log: &Arc<Log>, options: &AuditOptions, progress: &dyn Progress) -> Option<Audit> {
    let selected_rules = selected_rules(options);
    let (reading, is_complete) = ReplayedLog::read(log, &selected_rules, progress);
    is_complete.then(|| audit_before_shutdown(reading.into_audit(&selected_rules, options), options))
}

/// If the shutdown began before the newest snapshot, repeats the audit from an earlier snapshot or the log alone.
fn audit_before_shutdown(mut audit: Audit, options: &AuditOptions) -> Audit {
    /// Problems that every cluster has after a shutdown.
    const SHUTDOWN_SYMPTOMS: [Code; 4] =
        [Code::BROKER_DOWN, Code::OFFLINE_PARTITION, Code::UNDER_MIN_ISR, Code::UNDER_REPLICATED_PARTITION];
    let log = audit.state.image().log();
    let Some(found) = Shutdown::detect(log).filter(|found| found.is_in_snapshot(log)) else {
        return audit;
    };
    let earlier = log.reopen(log.until(), BaseSnapshot::Before(found.start_offset)).ok();
    let earlier = earlier.filter(|earlier| earlier.find_missing_records().is_none() && !found.is_in_snapshot(earlier));
    if let Some(earlier) = earlier {
        let earlier = audit_to_end(&Arc::new(earlier), options);
        if earlier.shutdown.is_some() {
            (audit.rule_problems, audit.accepted_count, audit.shutdown) =
                (earlier.rule_problems, earlier.accepted_count, earlier.shutdown);
        }
        return audit;
    }
    // The state before the shutdown is unknown.
    if found.is_orderly_end(audit.state.image())
        && audit.state.image().cluster().brokers().values().all(|broker| broker.fenced)
    {
        for problem in &mut audit.rule_problems {
            if SHUTDOWN_SYMPTOMS.contains(&problem.code) {
                problem.severity = Severity::Info;
            }
        }
        let mut state = audit.state.clone();
        if let Some((down, earliest)) = find_brokers_down_before(log, &found, options) {
            audit.rule_problems.retain(|problem| problem.code != down.code);
            audit.rule_problems.insert(0, down);
            state = earliest;
        }
        audit.shutdown = Some((found, state));
    }
    audit
}

/// Brokers that are down in the earliest known state and took no part in the shutdown, which had begun by then.
fn find_brokers_down_before(log: &Log, shutdown: &Shutdown, options: &AuditOptions) -> Option<(Problem, State)> {
    let first = log.reopen(log.until(), BaseSnapshot::Earliest).ok()?.apply_from().plus(-1);
    let Audit { state, rule_problems, .. } =
        audit_to_end(&Arc::new(log.reopen(Some(first), BaseSnapshot::Newest).ok()?), options);
    let mut down = rule_problems.into_iter().find(|p| p.code == Code::BROKER_DOWN && p.severity > Severity::Info)?;
    // The shutdown has already shrunk ISRs.
    down.consequences.retain(|consequence| consequence.kind == ConsequenceKind::Offline);
    let brokers = state.image().cluster().brokers();
    let is_separate = brokers.values().all(|broker| !broker.fenced || !shutdown.brokers.contains_key(&broker.id));
    is_separate.then_some((down, state))
}

fn selected_rules(options: &AuditOptions) -> Vec<&'static Rule> {
    let selected_rules = |rule: &&Rule| options.is_selected(rule.code());
    RULES.iter().copied().filter(selected_rules).collect()
}

/// A log that was read.
struct ReplayedLog<'a> {
    pass: Pass<'a, Watchers>,
    /// The cluster-wide shutdown at the end of the log, and the state without its records.
    shutdown: Option<(Shutdown, State)>,
}

impl<'a> ReplayedLog<'a> {
    /// Reads a log. The flag is false if `progress` canceled the read.
    fn read(log: &'a Arc<Log>, selected_rules: &[&'static Rule], progress: &dyn Progress) -> (Self, bool) {
        let mut pass = Pass::new(log, Watchers::new(selected_rules));
        let (mut batch_index, mut shutdown) = (0, None);
        if let Some(found) = Shutdown::detect(log).filter(|found| !found.is_in_snapshot(log)) {
            batch_index = found.first_batch;
            if !pass.read_with_progress(0..batch_index, progress) {
                return (Self { pass, shutdown }, false);
            }
            if found.stopped_cluster(pass.replay().image()) {
                let state = pass.finish_filtered(batch_index, |reading| !Shutdown::explains_record(&reading.record));
                shutdown = Some((found, state));
            }
        }
        let is_complete = pass.read_with_progress(batch_index..log.batch_count(), progress);
        (Self { pass, shutdown }, is_complete)
    }

    fn into_audit(self, selected_rules: &[&'static Rule], options: &AuditOptions) -> Audit {
        let (mut state, watchers) = self.pass.finish_with_observer();
        state.add_defects(check_epochs(&state));
        let (effective_state, now) = match &self.shutdown {
            Some((shutdown, without)) => (without, shutdown.time),
            None => (&state, state.image().provenance().time),
        };
        let (rule_problems, accepted) = run_rules((effective_state, now), watchers, selected_rules, options);
        let mut read = state.defects().clone();
        read.retain_codes(|code| options.is_selected(code));
        Audit { state, shutdown: self.shutdown, read_problems: read.convert(), rule_problems, accepted_count: accepted }
    }
}

/// Runs the rules on a state at time `now`. Returns the problems and the number of objects the baseline accepted.
fn run_rules(
    (state, now): (&State, Timestamp),
    watchers: Watchers,
    selected_rules: &[&'static Rule],
    options: &AuditOptions,
) -> (Vec<Problem>, u64) {
    let mut context = Context::new(state, options);
    context.now = options.now.unwrap_or(now);
    let scan = partitions::scan(&context, selected_rules);
    let mut all = scan.violations;
    (context.placements, context.down_impact, context.shared_address_impact) =
        (scan.placements, scan.down_impact, scan.shared_address_impact);
    context.offline = scan.offline;
    context.decommissions = watchers.decommissions;
    if selected_rules.iter().any(|rule| matches!(rule.check, Check::State(_))) {
        context.static_configs = StaticConfigs::new(state.image(), context.members());
        context.acls = Acls::from_image(state.image());
    }
    all.iter_mut().for_each(|violations| violations.add_partition_fixes(&context));
    for rule in selected_rules {
        if let Check::State(check) = rule.check {
            let mut violations = context.new_violations(rule);
            check(&context, &mut violations);
            all.push(violations);
        }
    }
    for (rule, watcher) in watchers.by_rule {
        let mut violations = context.new_violations(rule);
        watcher.finish(&context, &mut violations);
        all.push(violations);
    }
    let accepted = all.iter().map(Violations::accepted_count).fold(0, u64::saturating_add);
    let mut rule_problems: Vec<Problem> = all.into_iter().filter_map(Violations::into_problem).collect();
    if let Some(missing) = context.missing_records {
        for problem in &mut rule_problems {
            if super::rules::ABSENCE_RULES.iter().any(|r| r.code() == problem.code) {
                downgrade_absence(problem, missing);
            }
        }
    }
    let rank = |code| RULES.iter().position(|rule| rule.code() == code);
    rule_problems.sort_by_key(|problem| rank(problem.code));
    causes::link(&mut rule_problems, state.defects(), &context);
    (rule_problems, accepted)
}

/// Downgrades a problem about an absent object to info, because the object may be in the missing records.
fn downgrade_absence(problem: &mut Problem, missing: &Defect) {
    let why = match missing.code {
        Code::HistoryMissing | Code::StateBeforeUnknown => {
            "the missing object may predate the log, whose beginning is lost"
        }
        _ => "the missing object may be in unreadable records",
    };
    problem.severity = Severity::Info;
    problem.because = Some((missing.location.clone(), why.to_owned()));
    let action = "Check a complete copy before you act on this.".to_owned();
    problem.fixes = vec![Fix::new(action)];
}

/// The observers of a replay.
struct Watchers {
    by_rule: Vec<(&'static Rule, Box<dyn Watcher>)>,
    decommissions: DecommissionHistory,
}

impl Watchers {
    fn new(selected_rules: &[&'static Rule]) -> Self {
        let by_rule = selected_rules.iter().filter_map(|rule| match rule.check {
            Check::Log(watcher) => Some((*rule, watcher())),
            _ => None,
        });
        Self { by_rule: by_rule.collect(), decommissions: DecommissionHistory::default() }
    }
}

impl Observer for Watchers {
    fn event_filter(&self) -> EventFilter {
        EventFilter::Notable
    }

    fn change(&mut self, at: RecordRef, change: &Change) {
        self.decommissions.on_change(at, change);
        for (_, watcher) in &mut self.by_rule {
            watcher.change(at, change);
        }
    }
}
