//! Finds the problems in a cluster, groups them by root cause, and ranks them.
//!
//! `info`, `audit`, `verify` and the browser all call [`diagnose`] and only filter its result, so
//! they cannot contradict each other.

mod all_disks;
mod backup;
mod causes;
mod consequences;
mod cross_node;
pub mod explain;
mod headline;
#[cfg(test)]
mod json_schema;
mod node_files;
mod not_checked;
mod replicas;
pub mod rule_runner;
pub(crate) mod rules;
mod situation;

pub use backup::BackupStatus;
pub use causes::cause::{Cause, Scope};
pub use causes::disproved::{Disproof, Disproved};
pub(crate) use causes::filter::{CauseFilter, to_baseline};
pub use node_files::liveness::MaxAge;
pub(crate) use node_files::liveness::describe_running_nodes;
pub use situation::Situation;

use crate::base::problem::{Code, Problem, Problems, Severity};
use crate::base::sort::sorted_by_key;
use crate::evidence::snapshots_and_epochs::{check_snapshot_content, log_and_snapshots_size};
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::history::PointInTime;
use crate::image::{Progress, State};
use crate::predict::{Outcome, QuorumElection, Scenario, StartCondition, has_majority};
use causes::{cause, disproved, links, severity_ranking};
pub(crate) use consequences::{describe_consequence, describe_consequences, describe_objects};
use cross_node::too_new_records;
pub(crate) use headline::count_strayed_messages;
use node_files::{denied, liveness, metadata_files};
pub(crate) use not_checked::SERVER_PROPERTIES_NOT_CHECKED;
use rule_runner::{Audit, AuditOptions};
use std::cmp::Reverse;

/// What a diagnosis takes besides the evidence.
#[derive(Clone, Debug, Default)]
pub struct DiagnoseOptions {
    /// For the rules about the state. Each node's own `server.properties` takes the place of
    /// `server_properties`.
    pub audit_options: AuditOptions,
    /// Whether to fill in [`Diagnosis::disproved`], which takes a diagnosis of each node alone.
    pub lists_disproved: bool,
    /// Whether to decode the records and snapshots that Kafka never loads, however large they are.
    /// This cannot change the plan.
    pub always_reads_every_record: bool,
    /// Whether to leave those out however small they are, because only the plan is wanted.
    pub is_only_for_plan: bool,
    /// Makes an older last record an error.
    pub max_age: Option<MaxAge>,
}

impl DiagnoseOptions {
    fn reads_every_record(&self, node: &Node) -> bool {
        /// About 250,000 partitions.
        const MAX_FULL_DECODE_BYTES: u64 = 32 << 20;
        if self.is_only_for_plan {
            return false;
        }
        self.always_reads_every_record || log_and_snapshots_size(&node.log) <= MAX_FULL_DECODE_BYTES
    }
}

/// Everything that is wrong with one cluster.
#[derive(Debug)]
pub struct Diagnosis {
    /// Whether it ran, was stopped, or never started, according to the copy to keep.
    pub situation: Situation,
    /// A sentence about the nodes that were seen to run, if there are any.
    pub running_nodes_summary: Option<String>,
    /// What endangers records first, then what stops a node, then the rest by severity. Includes
    /// info-level notes.
    pub causes: Vec<Cause>,
    /// The problems that a node only seems to have when it is alone, if they were asked for.
    pub disproved: Vec<Disproved>,
    /// What the files could not show, each as a phrase.
    pub not_checked: Vec<String>,
    /// What happens if all nodes are started as they are.
    pub outcome: Outcome,
    /// The state that the rules judged. After a shutdown, its brokers and partitions are as they
    /// were before.
    pub audited_state: State,
    /// When the last broker left, if the log ends with a shutdown.
    pub shutdown: Option<PointInTime>,
    /// How many objects the baseline of the rules accepted.
    pub baselined_count: u64,
}

/// Runs every check on a cluster. Returns `None` if `progress` cancels.
///
/// The rules about the state run once, on the copy to keep: in the others it may be out of date.
pub fn diagnose(
    cluster: &Cluster,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<Diagnosis> {
    let best = cluster.best_node();
    let (mut audit, replayed) =
        audit_longest_replay(best, &audit_options_for_cluster(cluster, options), progress)?;
    let election = QuorumElection::new(cluster);
    let mut outcome = Outcome::new(&election, &Scenario::default());

    let mut causes = check_nodes(&election, &outcome, &mut audit, replayed.as_ref(), options);
    for problem in audit.rule_problems.iter().cloned() {
        if rule_runner::is_node_rule(problem.code) || is_wrong_voter_list(&problem, options) {
            causes.push(Cause::new(problem, Scope::Node, [cluster.best_node_index]));
        } else {
            causes.push(Cause::new(problem, Scope::State, []));
        }
    }
    if !causes.iter().any(|cause| rule_runner::means_no_quorum_leader(cause.problem.code)) {
        causes.extend(find_isolated_voter(cluster, options));
    }
    add_problems_of_other_copies(cluster, options, &mut causes);
    let misaddressed = cross_node::voter_addresses::check_voter_addresses(cluster, &causes);
    causes.extend(misaddressed);
    record_config_checks(&mut outcome, cluster, &causes);
    if options.audit_options.overrides.active_controller_release.is_some() {
        record_release_checks(&mut outcome, &causes);
    }
    outcome.quorum.has_majority = has_majority(&election, &outcome.nodes);

    let situation = Situation::from_audit(&audit);
    let mut causes = cause::merge_across_nodes(cause::group_by_cause(causes));
    let overrides = &options.audit_options.overrides;
    too_new_records::check_against_releases(cluster, overrides, &mut causes, &mut outcome);
    causes.splice(0..0, replicas::describe_incomplete_replicas(&outcome));
    causes.splice(0..0, all_disks::check_disks(cluster, &outcome));
    causes.splice(0..0, cross_node::check_quorum(&election));
    for cause in &mut causes {
        severity_ranking::adjust_severity(cause, cluster, &situation);
    }
    let mut causes = links::move_symptoms_under_causes(causes);
    node_files::report_interrupted_applies(cluster, &mut causes);
    causes.extend(liveness::note_copy_order(cluster));
    if let Some(max_age) = options.max_age {
        causes.extend(max_age.check(cluster));
    } else {
        causes.extend(liveness::note_cut_off_nodes(cluster));
    }
    severity_ranking::sort_by_harm(&mut causes, &outcome);
    if let Some(first) = causes.first_mut() {
        headline::add_impact(first, cluster, &outcome);
    }

    denied::report_denied_paths(cluster, &mut causes);

    let mut not_checked = not_checked::find_not_checked(cluster, &audit, &outcome);
    if !cluster.nodes.iter().all(|node| options.reads_every_record(node)) {
        not_checked.push("older records that Kafka does not load (use `verify`)".to_owned());
    }
    let audited_state = audit.audited_state().clone();
    let baselined_count = audit.baselined_count;
    let shutdown = audit.shutdown_and_prior_state.as_ref().map(|(found, _)| found.last_event);
    let mut diagnosis = Diagnosis {
        disproved: Vec::new(),
        shutdown,
        situation,
        running_nodes_summary: describe_running_nodes(cluster),
        causes,
        not_checked,
        outcome,
        audited_state,
        baselined_count,
    };
    if options.lists_disproved && cluster.nodes.len() > 1 {
        diagnosis.disproved = disproved::find_disproved(cluster, &diagnosis, options, progress)?;
    }
    Some(diagnosis)
}

/// The problems of each node's own files. `replayed` is the longest replay of the best node's log.
fn check_nodes(
    election: &QuorumElection<'_>,
    outcome: &Outcome,
    audit: &mut Audit,
    replayed: Option<&State>,
    options: &DiagnoseOptions,
) -> Vec<Cause> {
    let cluster = election.cluster;
    let current = cluster.one_copy_per_node();
    let mut causes = Vec::new();
    for (index, mut in_dirs) in node_files::check_log_dirs(cluster, outcome).into_iter().enumerate()
    {
        let node = &cluster.nodes[index];
        let start = &outcome.nodes[index];

        let in_files;
        if index == cluster.best_node_index {
            in_files = metadata_files::check_files(node, start, replayed, options);
            audit.read_problems = in_files.clone();
            audit.read_problems.extend(in_dirs.clone());
        } else {
            let mut state = None;
            if !node.has_shared_log {
                state = metadata_files::reopen_from_earliest(&node.log).map(State::read);
            }
            in_files = metadata_files::check_files(node, start, state.as_ref(), options);
            if node.config.is_some() && (current.contains(&index) || node.has_foreign_config()) {
                let audit_options = audit_options_for(node, options);
                in_dirs
                    .push_all(rule_runner::check_server_properties(node.state(), &audit_options));
            }
        }
        causes.extend(node_causes(election, index, &in_files, &in_dirs));
    }
    causes
}

/// Adds to an outcome what the rules have found out about each node's configuration.
fn record_config_checks(outcome: &mut Outcome, cluster: &Cluster, causes: &[Cause]) {
    let has_fatal_config = causes.iter().any(|cause| cause.fatal_config().is_some());
    for (start, node) in outcome.nodes.iter_mut().zip(&cluster.nodes) {
        if node.config.is_some() && !has_fatal_config {
            start.set_checked(StartCondition::Configuration);
        }
    }

    for cause in causes {
        let problem = &cause.problem;
        if problem.code == Code::SERVER_PROPERTIES && problem.severity == Severity::Error {
            for &node in &cause.nodes {
                outcome.nodes[node]
                    .set_failed(StartCondition::Configuration, problem.defect.clone());
            }
        }
    }
}

/// Adds to an outcome what the rules have found out about the release that was given.
fn record_release_checks(outcome: &mut Outcome, causes: &[Cause]) {
    use rules::features::{old_metadata_version, unsupported_feature};
    let codes = [old_metadata_version::RULE.code(), unsupported_feature::RULE.code()];
    let mut problems = causes.iter().map(|cause| &cause.problem);
    let refusal = problems
        .find(|problem| codes.contains(&problem.code) && problem.severity == Severity::Error);
    for start in &mut outcome.nodes {
        if let Some(problem) = refusal {
            start.set_failed(StartCondition::Release, problem.defect.clone());
        } else if !start.metadata.events.iter().any(|event| event.code.depends_on_release()) {
            start.set_checked(StartCondition::Release);
        }
    }
}

/// The failed elections of a node other than the best. Only records of those epochs clear them.
fn find_isolated_voter(cluster: &Cluster, options: &DiagnoseOptions) -> Option<Cause> {
    let (last_epoch, _) = cluster.best_node().log_end();
    cluster.one_copy_per_node().into_iter().find_map(|index| {
        let node = &cluster.nodes[index];
        let epoch = node.log.side_files().quorum_state.as_ref()?.leader_epoch;
        if index == cluster.best_node_index || epoch <= last_epoch {
            return None;
        }
        let mut problem =
            rule_runner::check_failed_elections(node.state(), &audit_options_for(node, options))?;
        problem.summary = problem.summary.replace("this node", &cluster.node_name(index));
        Some(Cause::new(problem, Scope::State, []))
    })
}

/// The options for the copy to keep, with what the other nodes add.
fn audit_options_for_cluster(cluster: &Cluster, options: &DiagnoseOptions) -> AuditOptions {
    let mut audit_options = audit_options_for(cluster.best_node(), options);
    audit_options.node_configs = cluster.server_properties(&[]);
    if !audit_options.overrides.is_past_state {
        let files = cluster.nodes.iter().flat_map(|node| &node.log.side_files().quorum_state);
        let newest = files.max_by_key(|file| (file.leader_epoch, file.leader_id));
        audit_options.newest_quorum_state = newest.cloned();
    }
    audit_options
}

/// Some rules about the state also read a node's own files, of which the copy to keep knows
/// nothing.
fn add_problems_of_other_copies(
    cluster: &Cluster,
    options: &DiagnoseOptions,
    causes: &mut Vec<Cause>,
) {
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        if index == cluster.best_node_index || !cluster.agrees_with_best(index) {
            continue;
        }

        let current = cluster.best_node().state();
        let audit_options = audit_options_for(node, options);
        for mut problem in rule_runner::check_other_copy(node.state(), current, &audit_options) {
            let mut known = causes.iter().map(|cause| &cause.problem);
            if is_wrong_voter_list(&problem, options) {
                causes.push(Cause::new(problem, Scope::Node, [index]));
            } else if known.all(|it| it.code != problem.code || it.severity < problem.severity) {
                problem.summary = format!("on {}, {}", cluster.node_name(index), problem.summary);
                causes.push(Cause::new(problem, Scope::State, []));
            }
        }
    }
}

/// Such a list is a fault of its node: it has to be corrected before a start, and fails `verify`.
fn is_wrong_voter_list(problem: &Problem, options: &DiagnoseOptions) -> bool {
    let is_from_file = options.audit_options.overrides.static_voters.is_none();
    is_from_file && problem.code == Code::STATIC_VOTERS && problem.severity == Severity::Error
}

fn audit_options_for(node: &Node, options: &DiagnoseOptions) -> AuditOptions {
    let mut audit_options = options.audit_options.clone();
    audit_options.overrides.is_past_state |= node.log.cutoff_offset().is_some();
    audit_options.set_server_properties(node.config.clone());
    audit_options
}

/// Runs the rules on a node's state. They see as much of its history as is there, unless the newest
/// snapshot contradicts it. Also returns the state from that longer replay, if there was one.
fn audit_longest_replay(
    node: &Node,
    options: &AuditOptions,
    progress: &dyn Progress,
) -> Option<(Audit, Option<State>)> {
    let mut replayed = None;
    if let Some(earliest) = metadata_files::reopen_from_earliest(&node.log) {
        let audit = rule_runner::audit_with_progress(&earliest, options, progress)?;
        let state = replayed.insert(audit.state.clone());
        let has_same_end =
            state.image().provenance().offset == node.state().image().provenance().offset;
        let agrees =
            || check_snapshot_content(state, node.state()).max_severity() <= Some(Severity::Info);
        if has_same_end && !metadata_files::has_damaged_records(state.defects()) && agrees() {
            return Some((audit, replayed));
        }
    }
    let audit = rule_runner::audit_with_progress(&node.log, options, progress)?;
    node.cache_state(&audit.state);
    Some((audit, replayed))
}

fn node_causes(
    election: &QuorumElection<'_>,
    node: NodeIndex,
    file_problems: &Problems,
    dir_problems: &Problems,
) -> Vec<Cause> {
    let in_files = metadata_files::apply_startup_effects(file_problems, election, node);
    let in_dirs =
        sorted_by_key(dir_problems.stored().to_vec(), |problem| Reverse(problem.severity))
            .into_iter();
    let file_causes = in_files.into_iter().map(|p| Cause::new(p, Scope::Files, [node]));
    let mut causes = cause::group_by_cause(
        file_causes.chain(in_dirs.map(|p| Cause::new(p, Scope::Node, [node]))),
    );
    for problems in [file_problems, dir_problems] {
        for (code, severity, _) in problems.counts() {
            if let Some(cause) =
                causes.iter_mut().find(|cause| cause.problems().any(|problem| problem.code == code))
            {
                cause.omitted_count += problems.unstored_count((code, severity));
            }
        }
    }
    causes
}

impl Diagnosis {
    /// The causes that need action: warnings and errors.
    pub fn actionable_causes(&self) -> impl Iterator<Item = &Cause> {
        self.causes.iter().filter(|cause| cause.needs_action())
    }

    /// The highest severity among the problems.
    pub fn worst_severity(&self) -> Option<Severity> {
        self.actionable_causes().map(|cause| cause.problem.severity).max()
    }

    /// Whether a problem with this code was found, as a cause or as a symptom.
    pub fn has_code(&self, code: Code) -> bool {
        self.causes.iter().flat_map(Cause::problems).any(|problem| problem.code == code)
    }

    /// The number of partitions without a leader, not counting those of a shutdown.
    pub fn offline_partition_count(&self) -> u64 {
        self.audited_state.image().topics().partition_counts().offline as u64
    }
}
