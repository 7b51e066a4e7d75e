//! Replays a log and runs the rules on its state.
//!
//! Each rule has its own file in `rules` and yields at most one problem, which counts all violating
//! objects and lists the first few. All rules share a single pass over the partitions.
//!
//! The rules are given an `UnbrokenState`, so none has to allow for missing records. Only the few
//! that are about a single node also run on other states.

mod baseline;
mod counted_partitions;
pub mod operations;
mod options;
mod partition_scan;

pub use super::rules::RULES;
pub(crate) use super::rules::find_rule;
pub(crate) use baseline::AcceptedSubjects;
pub use baseline::Baseline;
pub use options::{AuditOptions, Candidate};

use super::causes::links::demote_rule_symptoms;
use super::rules::framework::{
    Check, CollectedChanges, Context, DecommissionHistory, Rule, Violations,
};
use super::rules::partitions::unclean_election::{self, Election};
use super::rules::{Property, static_configs};
use crate::base::ids::{NodeId, Uuid};
use crate::base::problem::{Code, ConsequenceKind, Defect, Problem, Severity};
use crate::base::sort::sort_by_key;
use crate::evidence::ReplicaContents;
use crate::evidence::snapshots_and_epochs::check_epochs;
use crate::history::shutdown::Shutdown;
use crate::image::{
    Change, EventFilter, Image, Needs, Observer, PartialChange, PartlyKnown, Progress,
    RecordResolver, ReplayPass, Resumable, State, UnbrokenState,
};
use crate::log::{BaseSnapshot, Log, ServerProperties, may_be_log_file};
use crate::model::availability::{
    AvailabilityCounts, DirectoryHistory, PartitionKey, PendingTruncation, ReplacedReplica,
    ReplicaKey, find_pending_truncations, is_unclean_election,
};
use crate::model::effective_configs::UnseenConfigs;
use crate::source::RecordRef;
use operations::{EarlierRegistrations, Operation, Operations, find_crashed_leaders};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A state and its problems. Those of the rules are filtered by the baseline.
#[derive(Debug)]
pub struct Audit {
    /// The state at the end of the log.
    pub state: State,
    /// The longest log that is known to lead to it.
    pub(crate) history: Arc<Log>,
    /// The cluster-wide shutdown at the end of the log, and the state without its records, on which
    /// the rules run.
    pub shutdown_and_prior_state: Option<(Shutdown, State)>,
    /// Set if the files do not show that state, so that another one stands in for it.
    pub(crate) unknown_prior_state: Option<UnknownPriorState>,
    /// A final shutdown before which the replay had no state, or only a partly known one.
    unaudited_shutdown: Option<Shutdown>,
    /// The partitions of the audited state. `None` if the files do not show them.
    pub(crate) partition_counts: Option<AvailabilityCounts>,
    /// The replicas whose right to lead is older than their log directory, unless the partition
    /// data shows that they were copied.
    pub(crate) replaced_replicas: BTreeMap<ReplicaKey, ReplacedReplica>,
    /// The replicas outside the ISR that may have messages which their leader lacks.
    pub(crate) pending_truncations: BTreeMap<ReplicaKey, PendingTruncation>,
    /// Problems found by rules, at most one per rule.
    pub rule_problems: Vec<Problem>,
    /// The static configs that each rule has asked for in vain, by its ID.
    pub(crate) unseen_by_rule: BTreeMap<&'static str, UnseenConfigs>,
    /// The changes that have begun and not ended.
    pub operations: Operations,
    /// How many rule violations the baseline accepted.
    pub baselined_count: u64,
}

/// Why the state before a shutdown is unknown.
#[derive(Clone, Debug)]
pub(crate) enum UnknownPriorState {
    /// The shutdown began before the oldest snapshot.
    Expired,
    /// The files that have it are damaged.
    Damaged(Box<Defect>),
}

impl Audit {
    /// The state that determines cluster health. After a shutdown, this is the latest state with
    /// brokers and partitions as they were before the shutdown.
    pub fn audited_state(&self) -> &State {
        self.shutdown_and_prior_state.as_ref().map_or(&self.state, |(_, before)| before)
    }

    /// Whether it has found elections that may have lost messages, and that `other` has not.
    pub(crate) fn shows_more_losses_than(&self, other: &Self) -> bool {
        let count_elections = |audit: &Self| {
            let mut problems = audit.rule_problems.iter();
            let found = problems.find(|problem| problem.code == unclean_election::RULE.code());
            found.map_or(0, |problem| problem.subjects.count)
        };
        self.pending_truncations.len() > other.pending_truncations.len()
            || self.replaced_replicas.len() > other.replaced_replicas.len()
            || count_elections(self) > count_elections(other)
    }

    /// Takes what the rules have found in a longer history of the same state.
    pub(crate) fn use_results_of(&mut self, other: Self) {
        self.rule_problems = other.rule_problems;
        self.partition_counts = other.partition_counts;
        self.operations = other.operations;
        self.replaced_replicas = other.replaced_replicas;
        self.pending_truncations = other.pending_truncations;
        self.baselined_count = other.baselined_count;
    }
}

/// Whether a rule is about one node, its disks or its configuration, rather than about the cluster.
pub(crate) fn is_node_rule(code: Code) -> bool {
    code == Code::SERVER_PROPERTIES
        || code.has(Property::OfLogDir)
        || code.has(Property::OfMetadataLogDir)
}

/// Every code: those of the rules, then those of the files.
pub(crate) fn all_codes() -> impl Iterator<Item = Code> {
    RULES.iter().map(|rule| rule.code()).chain(Code::ALL.iter().copied())
}

pub(crate) fn code_names() -> Vec<&'static str> {
    all_codes().map(Code::as_str).collect()
}

/// The IDs of the rules that do not run, because they read credentials or quotas that are unknown.
pub(crate) fn skipped_rules(state: &State) -> Vec<&'static str> {
    let skipped = RULES.iter().filter(|rule| rule.reads_unknowns(state.image()));
    skipped.map(|rule| rule.code.id).collect()
}

/// Reads a log and runs the rules.
pub fn audit(log: &Arc<Log>, options: &AuditOptions) -> Audit {
    reaudit_if_shutdown_in_snapshot(audit_in_one_pass(log, options), options)
}

fn audit_in_one_pass(log: &Arc<Log>, options: &AuditOptions) -> Audit {
    replay_and_run_rules(log, options, &()).expect("nothing cancels without a progress reporter")
}

/// Runs the rules about a single log directory, which need not contain the log: who owns the disk,
/// and whether a topic collides with the metadata directory.
pub(crate) fn run_log_dir_rules(
    state: &State,
    identity: (NodeId, Option<Uuid>),
    is_metadata_log_dir: bool,
    files: &[ServerProperties],
) -> Vec<Problem> {
    let options = AuditOptions::default();
    let mut context = options.new_context_for_node_rules(state);
    context.node_and_directory_id = Some(identity);
    context.node_configs = files;
    let selected = RULES.iter().filter(|rule| {
        rule.has(Property::OfLogDir)
            || (is_metadata_log_dir && rule.has(Property::OfMetadataLogDir))
    });
    selected.filter_map(|rule| run_state_rule(rule, &context, &options)?.into_problem()).collect()
}

/// Runs the rule about a node's `server.properties`, without a pass over the partitions.
pub(crate) fn check_server_properties(state: &State, options: &AuditOptions) -> Option<Problem> {
    let context = options.new_context_for_node_rules(state);
    run_state_rule(&static_configs::server_properties::RULE, &context, options)?.into_problem()
}

/// Runs a rule on a `server.properties` whose node's directories were not passed.
pub(super) fn check_file_without_node(
    rule: &'static Rule,
    state: &State,
    options: &AuditOptions,
) -> Option<Problem> {
    let mut context = options.new_context(state.unbroken()?);
    context.has_log_of_node = false;
    run_state_rule(rule, &context, options)?.into_problem()
}

/// Runs some of the rules that need only the final state, without a pass over the partitions.
pub(super) fn run_state_rules(
    rules: &[&'static Rule],
    state: &State,
    options: &AuditOptions,
) -> Vec<Problem> {
    let Some(state) = state.unbroken() else { return Vec::new() };
    let context = options.new_context(state);
    rules
        .iter()
        .filter_map(|rule| run_state_rule(rule, &context, options)?.into_problem())
        .collect()
}

/// Runs the rule about a node's own quorum-state, of which no other copy knows.
pub(crate) fn check_failed_elections(state: &State, options: &AuditOptions) -> Option<Problem> {
    let context = options.new_context(state.unbroken()?);
    run_state_rule(&super::rules::quorum::failed_elections::RULE, &context, options)?.into_problem()
}

/// Runs the rules about a node's own snapshots, and compares its static voters with the `current`
/// state.
pub(crate) fn check_other_copy(
    copy: &State,
    current: &State,
    options: &AuditOptions,
) -> Vec<Problem> {
    use super::rules::{metadata_log::missing_snapshot, voters::static_voters};
    let mut problems = Vec::new();
    for (rule, state) in [(&missing_snapshot::RULE, copy), (&static_voters::RULE, current)] {
        let Some(state) = state.unbroken() else { continue };
        let context = options.new_context(state).for_node(copy.image().log());
        problems.extend(run_state_rule(rule, &context, options).and_then(Violations::into_problem));
    }
    problems
}

/// Runs the rules on a state without its history, such as one that no log has yet.
pub(crate) fn check_state(state: &State, options: &AuditOptions) -> Vec<Problem> {
    judge(state, None, &LogRuleObserver::new(), options).problems
}

/// Runs a rule, if it needs only the final state.
fn run_state_rule<'a>(
    rule: &'static Rule,
    context: &Context<'a>,
    options: &'a AuditOptions,
) -> Option<Violations<'a>> {
    let Check::State(check) = rule.check else { return None };
    let is_unwanted = options.skips_isolated_notes && rule.has(Property::IsolatedNote);
    if is_unwanted || rule.reads_unknowns(context.image()) {
        return None;
    }

    let mut violations = options.new_violations(rule, context.image());
    check(context, &mut violations);
    violations.check_config_edits(context);
    Some(violations)
}

/// Like [`audit`], but reports progress. Returns `None` if `progress` cancels.
pub(crate) fn audit_with_progress(
    log: &Arc<Log>,
    options: &AuditOptions,
    progress: &dyn Progress,
) -> Option<Audit> {
    Some(reaudit_if_shutdown_in_snapshot(replay_and_run_rules(log, options, progress)?, options))
}

/// If the shutdown began before the newest snapshot, repeats the audit from an earlier snapshot or
/// the log alone.
fn reaudit_if_shutdown_in_snapshot(mut audit: Audit, options: &AuditOptions) -> Audit {
    let log = audit.state.image().log();
    if log.find_break().is_some() {
        return audit;
    }
    let Some(found) = audit.unaudited_shutdown.take() else {
        return audit;
    };
    let earlier =
        log.reopen(log.cutoff_offset(), BaseSnapshot::NewestUpTo(found.start_offset)).ok();
    let damage = earlier.as_ref().and_then(find_damaged_file).cloned();
    let earlier = earlier
        .filter(|earlier| earlier.find_break().is_none() && !found.began_before_snapshot(earlier));
    if let Some(earlier) = earlier {
        let mut earlier = audit_in_one_pass(&Arc::new(earlier), options);
        if earlier.shutdown_and_prior_state.is_some() {
            audit.shutdown_and_prior_state = earlier.shutdown_and_prior_state.take();
            audit.use_results_of(earlier);
        }
        return audit;
    }
    // The state before the shutdown is unknown.
    if found.is_likely_deliberate(audit.state.image())
        && audit.state.image().cluster().brokers().values().all(|broker| broker.fenced)
    {
        for problem in audit
            .rule_problems
            .iter_mut()
            .filter(|problem| problem.code.has(Property::FollowsShutdown))
        {
            problem.severity = Severity::Info;
        }
        let mut state = audit.state.clone();
        if let Some((down, earliest)) = find_outage_before_shutdown(log, &found, options) {
            audit.rule_problems.retain(|problem| problem.code != down.code);
            audit.rule_problems.insert(0, down);
            state = earliest;
        }
        audit.operations.add_shutdown(&found);
        audit.shutdown_and_prior_state = Some((found, state));
        audit.partition_counts = None;
        audit.unknown_prior_state = Some(match damage {
            Some(defect) => UnknownPriorState::Damaged(Box::new(defect)),
            None => UnknownPriorState::Expired,
        });
    }
    audit
}

/// An error in a segment or a snapshot. That the log does not go back far enough is none.
fn find_damaged_file(log: &Log) -> Option<&Defect> {
    log.defects().stored().iter().find(|defect| {
        let is_in_log_file = defect.location.file.as_deref().is_some_and(may_be_log_file);
        defect.severity == Severity::Error && defect.code != Code::NoBaseSnapshot && is_in_log_file
    })
}

/// The shutdown at the end of a log. Once the start after it is stuck, it no longer explains why
/// partitions are offline.
fn detect_shutdown(log: &Log) -> Option<Shutdown> {
    Shutdown::detect(log).filter(|found| !Operation::from_shutdown(found).is_stuck())
}

/// Brokers that are down in the earliest known state and took no part in the shutdown, which had
/// begun by then.
fn find_outage_before_shutdown(
    log: &Log,
    shutdown: &Shutdown,
    options: &AuditOptions,
) -> Option<(Problem, State)> {
    let first = log
        .reopen(log.cutoff_offset(), BaseSnapshot::Earliest)
        .ok()?
        .first_applied_offset()
        .plus(-1);
    let Audit { state, rule_problems, .. } =
        audit_in_one_pass(&Arc::new(log.reopen(Some(first), BaseSnapshot::Newest).ok()?), options);
    let mut down = rule_problems
        .into_iter()
        .find(|p| p.code == Code::BROKER_DOWN && p.severity > Severity::Info)?;
    down.is_before_shutdown = true;
    // The shutdown has already shrunk ISRs.
    down.consequences.retain(|consequence| consequence.kind == ConsequenceKind::Offline);
    let brokers = state.image().cluster().brokers();
    let is_separate = brokers
        .values()
        .all(|broker| !broker.fenced || !shutdown.stopped_brokers.contains_key(&broker.id));
    is_separate.then_some((down, state))
}

/// Replays a log, setting aside the state before a final shutdown, and runs the rules. `None` if
/// `progress` cancels.
fn replay_and_run_rules(
    log: &Arc<Log>,
    options: &AuditOptions,
    progress: &dyn Progress,
) -> Option<Audit> {
    let log = &log.without_detached_records().map_or_else(|| Arc::clone(log), Arc::new);
    let observer = LogRuleObserver { log: Some(Arc::clone(log)), ..LogRuleObserver::new() };
    let mut shutdown = None;
    let mut unaudited_shutdown = detect_shutdown(log);
    let in_log = unaudited_shutdown.take_if(|found| !found.began_before_snapshot(log));
    let batch_index = in_log.as_ref().map_or(log.batch_count(), |found| found.first_batch_index);
    let mut pass = ReplayPass::read_from_checkpoint(log, observer, batch_index, progress)?;
    if let Some(found) = in_log {
        if !Needs::Health.are_met_by(pass.replay().image()) {
            unaudited_shutdown = Some(found);
        } else if found.stopped_entire_cluster(pass.replay().image()) {
            let state = pass.preview_filtered_state(batch_index, |parsed| {
                !Shutdown::may_have_caused(&parsed.record)
            });
            shutdown = Some((found, state));
        }
    }
    if !pass.read_unless_canceled(batch_index..log.batch_count(), progress) {
        return None;
    }
    let (mut state, mut watchers) = pass.finish_with_observer();
    if watchers.has_dropped_directory {
        watchers.replaced_replicas = DirectoryHistory::replay(log).replaced_replicas();
    }
    watchers.find_pending_truncations(state.image(), options);
    state.add_defects(check_epochs(&state));

    // One broker that returns does not make a restart out of the crash of the others.
    if shutdown.as_ref().is_some_and(|(found, _)| found.has_reregistered_broker())
        && !find_crashed_leaders(state.image()).is_empty()
    {
        shutdown = None;
    }
    let mut results = match &shutdown {
        Some((shutdown, before)) => {
            let options =
                AuditOptions { latest_state: Some(Arc::new(state.clone())), ..options.clone() };
            judge(before, Some(shutdown), &watchers, &options)
        }
        None => judge(&state, None, &watchers, options),
    };
    if let Some((shutdown, _)) = &shutdown {
        results.operations.add_shutdown(shutdown);
    }
    Some(Audit {
        state,
        history: Arc::clone(log),
        shutdown_and_prior_state: shutdown,
        unaudited_shutdown,
        unknown_prior_state: None,
        partition_counts: results.partition_counts,
        replaced_replicas: watchers.replaced_replicas,
        pending_truncations: watchers.pending_truncations,
        rule_problems: results.problems,
        unseen_by_rule: results.unseen_by_rule,
        operations: results.operations,
        baselined_count: results.baselined_count,
    })
}

#[derive(Default)]
struct RuleResults {
    problems: Vec<Problem>,
    unseen_by_rule: BTreeMap<&'static str, UnseenConfigs>,
    partition_counts: Option<AvailabilityCounts>,
    operations: Operations,
    /// How many objects the baseline accepted.
    baselined_count: u64,
}

/// Runs the rules that `state` can be given to. With a `shutdown`, it is the state before that.
fn judge(
    state: &State,
    shutdown: Option<&Shutdown>,
    observer: &LogRuleObserver,
    options: &AuditOptions,
) -> RuleResults {
    if let Some(unbroken) = state.unbroken() {
        return run_rules(unbroken, shutdown, observer, options);
    }

    let context = options.new_context_for_node_rules(state);
    let mut results = RuleResults::default();
    for rule in RULES.iter().filter(|rule| is_node_rule(rule.code())) {
        let Some(mut violations) = run_state_rule(rule, &context, options) else { continue };
        results.unseen_by_rule.extend(take_unseen(&mut violations));
        results.baselined_count += violations.baselined_count();
        results.problems.extend(violations.into_problem());
    }
    results
}

fn run_rules(
    state: UnbrokenState<'_>,
    shutdown: Option<&Shutdown>,
    observer: &LogRuleObserver,
    options: &AuditOptions,
) -> RuleResults {
    if options.baseline.is_empty() {
        return run_rules_once(state, shutdown, observer, options);
    }

    // A rule's severity is only known once it has seen all of its subjects.
    let unfiltered = AuditOptions { baseline: Baseline::default(), ..options.clone() };
    let problems = run_rules_once(state, shutdown, observer, &unfiltered).problems;
    let mut options = options.clone();
    options.baseline.forget_milder_forms(&problems);
    run_rules_once(state, shutdown, observer, &options)
}

fn run_rules_once(
    state: UnbrokenState<'_>,
    shutdown: Option<&Shutdown>,
    observer: &LogRuleObserver,
    options: &AuditOptions,
) -> RuleResults {
    let mut context = options.new_context(state);
    if let Some(shutdown) = shutdown {
        context.now = options.now.unwrap_or(shutdown.last_event.time);
        context.is_before_shutdown = true;
    }

    let state = state.get();
    let scan = partition_scan::scan(&context, options);
    context.partition_counts_by_broker = scan.partition_counts_by_broker;
    context.degraded_partitions = scan.degraded_partitions;
    context.unexplained_offline = scan.unexplained_offline;
    context.decommissions = observer.decommissions.clone();
    context.early_elections.clone_from(&observer.early_elections);
    for (&key, &replica) in &observer.replaced_replicas {
        let contents = options.replica_contents.get(&key).unwrap_or(&ReplicaContents::Unknown);
        context.replaced_replicas.insert(key, (replica, *contents));
    }
    context.pending_truncations.clone_from(&observer.pending_truncations);
    context.operations = Operations::find(&context, &observer.earlier_registrations);
    let mut all = scan.violations;
    // Fixes can take another pass over the partitions, and most rules find nothing.
    for violations in all.iter_mut().filter(|violations| !violations.is_empty()) {
        if let Check::Partitions { add_fixes: Some(add_fixes), .. } = violations.rule.check {
            add_fixes(&context, violations);
            violations.check_config_edits(&context);
        }
    }
    all.extend(RULES.iter().filter_map(|rule| run_state_rule(rule, &context, options)));
    for (rule, kept) in &observer.by_rule {
        let Check::Log { check, .. } = rule.check else { continue };
        if rule.reads_unknowns(state.image()) {
            continue;
        }
        let mut violations = options.new_violations(rule, state.image());
        check(&context, kept, &mut violations);
        violations.check_config_edits(&context);
        all.push(violations);
    }
    if state.image().features().distribution().is_some() {
        all.retain(|it| !it.rule.has(Property::ApacheKafkaOnly));
    }
    let unseen_by_rule = all.iter_mut().filter_map(take_unseen).collect();
    let accepted = all.iter().map(Violations::baselined_count).sum();
    let mut rule_problems: Vec<Problem> =
        all.into_iter().filter_map(Violations::into_problem).collect();
    for problem in &mut rule_problems {
        problem.is_before_shutdown = context.is_before_shutdown;
        if options.lists_counted_partitions {
            counted_partitions::list(problem, &context, options);
        }
    }
    let rank = |code| RULES.iter().position(|rule| rule.code() == code);
    sort_by_key(&mut rule_problems, |problem| rank(problem.code));
    RuleResults {
        problems: demote_rule_symptoms(rule_problems, state.defects()),
        unseen_by_rule,
        partition_counts: Some(scan.counts),
        operations: context.operations,
        baselined_count: accepted,
    }
}

fn take_unseen(violations: &mut Violations<'_>) -> Option<(&'static str, UnseenConfigs)> {
    let unseen = std::mem::take(&mut violations.unseen);
    (!unseen.is_empty()).then_some((violations.rule.code.id, unseen))
}

#[derive(Clone)]
struct LogRuleObserver {
    by_rule: Vec<(&'static Rule, CollectedChanges)>,
    decommissions: DecommissionHistory,
    /// Set during a replay.
    log: Option<Arc<Log>>,
    early_elections: Vec<Election>,
    earlier_registrations: EarlierRegistrations,
    /// Whether it is worth a second replay to find `replaced_replicas`. This one skips most changes.
    has_dropped_directory: bool,
    replaced_replicas: BTreeMap<ReplicaKey, ReplacedReplica>,
    uncleanly_elected: BTreeSet<PartitionKey>,
    pending_truncations: BTreeMap<ReplicaKey, PendingTruncation>,
}

impl LogRuleObserver {
    fn new() -> Self {
        let rules = RULES.iter().filter(|rule| matches!(rule.check, Check::Log { .. }));
        let by_rule = rules.map(|&rule| (rule, CollectedChanges::default())).collect();
        Self {
            by_rule,
            decommissions: DecommissionHistory::default(),
            log: None,
            early_elections: Vec::new(),
            earlier_registrations: EarlierRegistrations::default(),
            has_dropped_directory: false,
            replaced_replicas: BTreeMap::new(),
            uncleanly_elected: BTreeSet::new(),
            pending_truncations: BTreeMap::new(),
        }
    }

    /// `image` is the end of the replay. What the partition data has ruled out is left out.
    fn find_pending_truncations(&mut self, image: &Image, options: &AuditOptions) {
        let replaced = &mut self.replaced_replicas;
        replaced
            .retain(|key, _| options.replica_contents.get(key) != Some(&ReplicaContents::Copied));

        let mut pending = find_pending_truncations(image, &self.uncleanly_elected, replaced);
        pending.retain(|key, _| !options.nothing_to_truncate.contains(key));
        self.pending_truncations = pending;
    }
}

impl Resumable for LogRuleObserver {
    /// Whether there are partition directories to ask.
    type Settings = bool;

    fn settings(&self) -> Option<bool> {
        Some(self.log.as_ref()?.options().internal.partition_data.is_some())
    }

    fn save(&mut self) -> Self {
        Self { log: None, ..self.clone() }
    }

    fn size_of_copy(&self) -> usize {
        let changes: usize = self.by_rule.iter().map(|(_, kept)| kept.changes.len()).sum();
        changes * size_of::<(RecordRef, Change)>()
    }

    fn restore(&mut self, saved: &Self) {
        *self = Self { log: self.log.take(), ..saved.clone() };
    }
}

impl Observer for LogRuleObserver {
    fn on_partial_change(&mut self, record: RecordRef, change: PartialChange<'_>) {
        match (change, &self.log) {
            // A rule takes a change without `before` as it takes a record of a snapshot.
            (PartialChange::Set(change), _) => self.on_change(record, change),
            (PartialChange::Partition { topic, before: Some(before), after }, Some(log)) => {
                let records = RecordResolver::from_log(log);
                if let Some(election) = Election::new(topic, before, after, records) {
                    self.early_elections.push(election);
                    self.uncleanly_elected.insert((topic, after.id()));
                }
            }
            _ => {}
        }
    }

    fn event_filter(&self) -> EventFilter {
        EventFilter::SkipRoutineChanges
    }

    fn on_change(&mut self, record: RecordRef, change: &Change) {
        self.decommissions.on_change(record, change);
        self.earlier_registrations.on_change(change);
        if let Some(log) = &self.log {
            let records = RecordResolver::from_log(log);
            self.has_dropped_directory |= DirectoryHistory::drops_directory(change, records);
            if let Change::Partition { topic, before: Some(before), after } = change
                && is_unclean_election(
                    PartlyKnown::whole(before),
                    PartlyKnown::whole(after),
                    records,
                )
            {
                self.uncleanly_elected.insert((*topic, after.id()));
            }
        }
        for (rule, kept) in &mut self.by_rule {
            match rule.check {
                Check::Log { should_keep, .. } if !should_keep(change) => {}
                Check::Log { max_changes, .. } if kept.changes.len() < max_changes => {
                    kept.changes.push((record, change.clone()))
                }
                _ => kept.omitted_count += 1,
            }
        }
    }
}
