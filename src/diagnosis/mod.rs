//! Finds the problems in a cluster, groups them by root cause, and ranks them.
//!
//! `info`, `audit`, `verify` and the browser all call [`diagnose`] and only filter its result, so
//! they cannot contradict each other.

mod causes;
mod consequences;
mod cross_node;
pub(crate) mod explanation;
pub mod findings;
mod headline;
#[cfg(test)]
mod json_schema;
mod node_files;
mod not_checked;
mod proof;
pub mod rule_runner;
pub(crate) mod rules;
mod situation;
pub(crate) mod voter_changes;

pub(crate) use causes::backup_before_start::{
    BackupBeforeStart, MAX_NAMED_PARTITIONS, backup_fix, name_backup_contents,
};
pub use causes::cause::{Cause, Scope};
pub use causes::disproved::{Disproof, Disproved};
pub(crate) use causes::filter::{CauseFilter, to_baseline};
pub use node_files::backup::BackupStatus;
pub use node_files::liveness::MaxAge;
pub(crate) use node_files::liveness::{describe_running_nodes, find_leaderless_nodes};
pub use situation::Situation;

use crate::base::ids::Offset;
use crate::base::problem::{BoundedProblemList, Code, Problems, Severity};
use crate::base::sort::sorted_by_key;
use crate::base::text::Detail;
use crate::evidence::snapshots_and_epochs::{
    FullReplay, PassedChecks, log_and_snapshots_size, reopen_from_earliest, replay_unless_it_agrees,
};
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::history::PointInTime;
use crate::image::rewind::rewind;
use crate::image::{Progress, State};
use crate::log::{Break, Log};
use crate::model::availability::{AvailabilityCounts, ReplacedReplica, ReplicaKey};
use crate::model::effective_configs::UnseenConfigs;
use crate::predict::{NoLoss, Outcome, QuorumElection, Removal, Scenario, Verdict, find_removals};
pub(crate) use causes::start_verdict::needs_absent_votes;
use causes::{cause, disproved, severity_ranking, start_verdict, subjects};
pub(crate) use consequences::{
    availability_consequences, describe_consequence, describe_consequences, describe_objects,
    list_objects,
};
pub(crate) use cross_node::config_files;
pub(crate) use cross_node::rule_causes::does_mask_hide_mistake;
use cross_node::{rule_causes, start_checks};
use findings::{
    ClusterFacts, CopiedWhileRunning, Finding, IncompleteReplicas, InterruptedApply, KilledNode,
    LostUsers, NoSegments, NotPermitted, OldLastRecord, ReplicasDiffer, StrayedTopics,
    TooNewRecord, UnsafeStart,
};
pub(crate) use headline::{Impact, count_by_severity, count_strayed_messages};
use itertools::Itertools as _;
use node_files::{liveness, metadata_files};
pub use not_checked::{NotChecked, Unchecked};
pub(crate) use not_checked::{describe_assumptions, without_older_records};
pub use proof::Proof;
pub(crate) use proof::{MissingProof, Proofs, is_config_whole};
use rayon::prelude::*;
use rule_runner::operations::{Operation, Operations};
use rule_runner::{Audit, AuditOptions, Candidate, UnknownPriorState};
use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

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
#[derive(Clone, Debug)]
pub struct Diagnosis {
    /// Whether it ran, was stopped, or never started, according to the copy to keep.
    pub situation: Situation,
    /// Set if the files cannot show how healthy the cluster was at their last record.
    pub broken_by: Option<Break>,
    /// The changes that have begun and not ended.
    pub operations: Operations,
    /// A sentence about the nodes that were seen to run, if there are any.
    pub running_nodes_summary: Option<String>,
    /// What endangers records first, then what stops a node, then the rest by severity. Includes
    /// info-level notes.
    pub causes: Vec<Cause>,
    /// The problems that a node only seems to have when it is alone, if they were asked for.
    pub disproved: Vec<Disproved>,
    /// What the files could not show, each as a phrase.
    pub not_checked: Vec<NotChecked>,
    /// The static configs that each rule has asked for in vain, by its ID.
    pub(crate) unseen_by_rule: BTreeMap<&'static str, UnseenConfigs>,
    /// Two sentences about [`Cluster::unchecked_data`], which belong in the first lines.
    pub(crate) unchecked_data_lines: Option<[String; 2]>,
    /// Set if loose files are only assumed to be of one cluster. It belongs in the first lines.
    pub(crate) assumed_join: Option<String>,
    /// What happens if all nodes are started as they are.
    pub outcome: Outcome,
    /// Whether that loses committed data, or fails. If it forbids a start, one of the causes is an
    /// error.
    pub simulated: Verdict<NoLoss>,
    /// The same, but it is safe only with every other proof too.
    pub verdict: Verdict<Proof>,
    /// Set exactly if that is unknown.
    pub(crate) doubt: Option<MissingProof>,
    pub(crate) proofs: Proofs,
    /// The worst severity that can hold back a start. No assumption raises it.
    pub(crate) severity_for_start: Option<Severity>,
    /// What a start may remove, although the brokers have kept it so far.
    pub removals: Vec<Removal>,
    /// Set if a broker may have messages that its partitions' leaders lack.
    pub(crate) backup_before_start: Option<BackupBeforeStart>,
    /// The replicas that came back in a new log directory, and are not known to have been copied.
    pub(crate) replaced_replicas: BTreeMap<ReplicaKey, ReplacedReplica>,
    /// The records of all copies that lead up to the copy to keep, as far back as they reach.
    pub(crate) history: Arc<Log>,
    /// The state that the rules judged. After a shutdown, its brokers and partitions are as they
    /// were before.
    pub audited_state: State,
    /// Set if the files do not show how they were.
    pub(crate) unknown_prior_state: Option<UnknownPriorState>,
    /// The partitions of that state. `None` if the files do not show how they were.
    pub(crate) partition_counts: Option<AvailabilityCounts>,
    /// The last offset before a shutdown with which the log ends, for `--at`.
    pub(crate) offset_before_shutdown: Option<Offset>,
    /// When the last broker left, if the log ends with a shutdown.
    pub shutdown: Option<PointInTime>,
    /// Whether the newest `quorum-state` is that of a node that was still looking for a leader.
    pub ends_without_leader: bool,
    /// Whether the files are those of more than one node.
    has_several_nodes: bool,
    /// Those with which it was made.
    pub(crate) options: DiagnoseOptions,
    /// How many objects the baseline of the rules accepted.
    pub baselined_count: u64,
    /// The worst cause, and what a start would cost besides.
    impact: Option<(Cause, Impact)>,
}

/// Runs every check on a cluster. Returns `None` if `progress` cancels.
///
/// The rules about the state run once, on the copy to keep: in the others it may be out of date.
pub fn diagnose(
    cluster: &Cluster,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<Diagnosis> {
    cluster.best_node().log.reading().expect_undo();
    let proven = run_checks(cluster, options, progress)?;
    let has_unproven = cluster.has_assumed_configs() || cluster.has_described_configs();
    if options.is_only_for_plan || !has_unproven {
        return Some(proven);
    }

    // Assumptions and described configs can add or settle a problem, but have no say in a start.
    let mut with_unproven = options.clone();
    with_unproven.audit_options.unproven_configs = Some(cluster.static_configs(&[]));
    let mut informed = run_checks(cluster, &with_unproven, progress)?;
    if cluster.has_assumed_configs() && informed.severity_for_start.is_some() {
        let mut without_assumptions = proven.severity_for_start;
        // A file that differs from what its node has described must be looked at before the start.
        if cluster.has_described_configs() {
            with_unproven.audit_options.ignores_assumptions = true;
            with_unproven.lists_disproved = false;
            without_assumptions = run_checks(cluster, &with_unproven, progress)?.severity_for_start;
        }
        informed.severity_for_start = informed.severity_for_start.min(without_assumptions);
    }
    let Diagnosis { simulated, verdict, doubt, proofs, options, .. } = proven;
    Some(Diagnosis { simulated, verdict, doubt, proofs, options, ..informed })
}

fn run_checks(
    cluster: &Cluster,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<Diagnosis> {
    // The rules come first, because a refused configuration is a condition of a start.
    let (mut audit, replayed) = audit_best_node(cluster, options, progress)?;
    let of_rules = rule_causes::check_rules(cluster, &audit, options);
    let too_new = TooNewRecord::find(cluster, &options.audit_options.overrides);
    let release = options.audit_options.overrides.active_controller_release;
    let of_restarts = to_causes(findings::check_restarts(cluster, release), cluster);
    let checks = start_checks::collect(cluster, &of_rules, &of_restarts, too_new.as_ref(), options);

    // What a start would do.
    let election = QuorumElection::new(cluster);
    let scenario = Scenario {
        before_shutdown: Some(audit.audited_state().image()),
        history: Some(&audit.history),
        replaced_replicas: Some(&audit.replaced_replicas),
        checks: Some(&checks),
        tries_unclean_elections: options.audit_options.candidate
            == Some(Candidate::UncleanElections),
        ..Scenario::default()
    };
    let outcome = Outcome::new(&election, &scenario);

    // What is wrong with the cluster, and with each node.
    let mut of_cluster = check_cluster(&election, &outcome, &audit.operations);
    let mut of_nodes =
        check_nodes(&election, &outcome, &audit, replayed.as_ref(), too_new.as_ref(), options);
    let mut situation = Situation::new(&audit, lacks_log_end(&of_nodes, cluster.best_node_index));
    situation.add_nodes_left_running(cluster);
    situation.add_signs_of_earlier_runs(cluster);
    of_nodes.extend(to_causes(too_new, cluster));
    of_nodes.extend(of_rules);
    of_cluster.extend(of_restarts);
    of_cluster.extend(to_causes(NotPermitted::find(cluster, &of_nodes), cluster));

    // Which problem follows from which, and which comes first. Nothing in the files explains a
    // silent node, and it explains nothing in them.
    let mut causes = causes::group(cluster, of_cluster, of_nodes);
    let simulated = start_verdict::judge(&election, scenario, &outcome, &causes);
    start_verdict::grade_lost_directories(&mut causes, &simulated, &outcome);
    causes.extend(to_causes(UnsafeStart::find(cluster, &simulated, &causes), cluster));
    causes.extend(to_causes(CopiedWhileRunning::find(cluster), cluster));
    causes.extend(to_causes(OldLastRecord::find(cluster, options.max_age), cluster));
    causes.extend(to_causes(KilledNode::find(cluster, &outcome, &causes), cluster));
    causes::lossy_election::stop_instead_of_waiting(&mut causes, cluster, &outcome);
    severity_ranking::sort_by_harm(&mut causes, cluster, &outcome);
    causes::copying::put_outage_first(&mut causes, cluster);

    // Whether that is enough to call a start safe.
    let backup_before_start =
        BackupBeforeStart::new(&audit.pending_truncations, audit.state.image());
    let removals = find_removals(cluster, cluster.best_node().state().image());
    let unchecked = not_checked::find_not_checked(cluster, &audit, &outcome, options);
    let proofs = Proofs::gather(&proof::Facts {
        cluster,
        outcome: &outcome,
        causes: &causes,
        situation: &situation,
        before_shutdown: audit.shutdown_and_prior_state.as_ref().map(|(_, state)| state.image()),
        backup_before_start: backup_before_start.as_ref(),
        removals: &removals,
        not_checked: &unchecked,
    });
    let (verdict, doubt) = proofs.judge(&simulated);
    let not_checked = not_checked::complete(proofs.entries(), unchecked, cluster, &verdict);

    let worst = causes.iter().find(|cause| !cause.lists_denied_paths());
    let impact = worst.map(|worst| (worst.clone(), Impact::new(worst, cluster, &outcome)));

    let shutdown = audit.shutdown_and_prior_state.as_ref().map(|(found, _)| found);
    let mut diagnosis = Diagnosis {
        situation,
        broken_by: cluster.find_break().or_else(|| audit.state.find_break()),
        operations: std::mem::take(&mut audit.operations),
        running_nodes_summary: describe_running_nodes(cluster),
        causes,
        disproved: Vec::new(),
        not_checked,
        unseen_by_rule: std::mem::take(&mut audit.unseen_by_rule),
        unchecked_data_lines: not_checked::describe_unchecked_data(cluster),
        assumed_join: cluster.describe_assumed_join(),
        outcome,
        simulated,
        verdict,
        doubt,
        proofs,
        severity_for_start: None,
        removals,
        options: options.clone(),
        backup_before_start,
        replaced_replicas: audit.replaced_replicas.clone(),
        history: Arc::clone(&audit.history),
        audited_state: audit.audited_state().clone(),
        unknown_prior_state: audit.unknown_prior_state.clone(),
        partition_counts: audit.partition_counts,
        offset_before_shutdown: shutdown.map(|found| found.start_offset.plus(-1)),
        shutdown: shutdown.map(|found| found.last_event),
        ends_without_leader: liveness::ends_without_leader(cluster),
        has_several_nodes: cluster.one_copy_per_node().len() > 1,
        baselined_count: audit.baselined_count,
        impact,
    };
    diagnosis.severity_for_start = diagnosis.worst_severity_once_started();
    if options.lists_disproved && cluster.nodes.len() > 1 {
        diagnosis.disproved = disproved::find_disproved(cluster, &diagnosis, options, progress)?;
    }
    Some(diagnosis)
}

fn to_causes(
    findings: impl IntoIterator<Item = impl Into<Finding>>,
    cluster: &Cluster,
) -> Vec<Cause> {
    findings.into_iter().map(|finding| Cause::from_finding(finding, cluster)).collect()
}

/// The problems that only all nodes together show.
fn check_cluster(
    election: &QuorumElection<'_>,
    outcome: &Outcome,
    operations: &Operations,
) -> Vec<Cause> {
    let cluster = election.cluster;
    let facts = ClusterFacts { cluster, voters: &election.voters, election, outcome };

    let mut causes = to_causes(InterruptedApply::find(cluster), cluster);
    causes.extend(to_causes(findings::check_quorum(&facts), cluster));
    causes.extend(to_causes(findings::NoFirstVoter::find(&facts), cluster));
    causes.extend(to_causes(NoSegments::find(&facts), cluster));
    causes.extend(to_causes(StrayedTopics::find(&facts), cluster));
    causes.extend(cause::group_by_disk(IncompleteReplicas::find(&facts, operations), cluster));
    causes.extend(to_causes(ReplicasDiffer::find(&facts), cluster));
    causes
}

/// The problems of each node's own files. `replayed` is the longest replay of the best node's log.
fn check_nodes(
    election: &QuorumElection<'_>,
    outcome: &Outcome,
    audit: &Audit,
    replayed: Option<&FullReplay>,
    too_new: Option<&TooNewRecord>,
    options: &DiagnoseOptions,
) -> Vec<Cause> {
    let cluster = election.cluster;
    let mut causes = Vec::new();
    let of_dirs = node_files::check_log_dirs(cluster, &Situation::from_audit(audit), outcome);
    let passed = PassedChecks::default();
    let of_files = map_nodes(cluster, |index| {
        let node = &cluster.nodes[index];
        let is_checked = node.log.archive_damage().is_none();
        is_checked
            .then(|| check_metadata_files(cluster, index, outcome, replayed, &passed, options))
    });
    for (index, (in_dirs, in_files)) in of_dirs.into_iter().zip(of_files).enumerate() {
        let node = &cluster.nodes[index];

        // Whatever else seems wrong with the contents of such an archive may be fine on the node.
        if let Some(damage) = node.log.archive_damage() {
            let problem = metadata_files::describe_damaged_archive(damage, cluster);
            let cause = Cause::new(problem, Scope::Files, []).with_subjects(cluster);
            if !causes.contains(&cause) {
                causes.push(cause);
            }
            continue;
        }

        let (mut in_files, lost_users) = in_files.unwrap_or_default();
        causes.extend(lost_users);
        if let Some(record) = too_new {
            in_files.retain_stored(|problem| !record.reports(problem));
        }
        causes.extend(node_causes(election, index, &in_files, &in_dirs));
    }
    causes
}

/// The problems of a node's metadata files, and the users that its snapshot has lost.
fn check_metadata_files(
    cluster: &Cluster,
    index: NodeIndex,
    outcome: &Outcome,
    replayed: Option<&FullReplay>,
    passed: &PassedChecks,
    options: &DiagnoseOptions,
) -> (Problems, Vec<Cause>) {
    let node = &cluster.nodes[index];
    let start = &outcome.nodes[index];
    let mut causes = Vec::new();
    let full_replay = if index == cluster.best_node_index {
        replayed.map(Cow::Borrowed)
    } else if node.has_shared_log {
        None
    } else {
        replay_unless_it_agrees(node.state(), passed).map(Cow::Owned)
    };
    let mut in_files =
        metadata_files::check_files(node, start, full_replay.as_deref(), passed, options);
    if let Some(full_replay) = &full_replay {
        for lost in LostUsers::find_in_snapshot(cluster, index, &full_replay.state) {
            in_files.retain_stored(|problem| !lost.reports(problem));
            causes.push(Cause::from_finding(lost, cluster));
        }
    }
    (in_files, causes)
}

/// Calls `check` for each node, on all cores unless two of them draw on the budget of one archive.
fn map_nodes<T: Send>(cluster: &Cluster, check: impl Fn(NodeIndex) -> T + Send + Sync) -> Vec<T> {
    let archives = cluster.nodes.iter().filter_map(|node| node.log.storage().archive());
    if cluster.nodes.len() > 1 && archives.map(|archive| archive.path()).all_unique() {
        cluster.node_indexes().into_par_iter().map(check).collect()
    } else {
        cluster.node_indexes().map(check).collect()
    }
}

/// Whether any of a node's files shows that its log once had more records.
fn lacks_log_end(of_nodes: &[Cause], node: NodeIndex) -> bool {
    let causes = of_nodes.iter().filter(|cause| cause.nodes == [node]);
    causes.flat_map(Cause::problems).any(|problem| problem.code == Code::MissingLogEnd)
}

/// Calls [`audit_all_copies`], with what the other files add.
fn audit_best_node(
    cluster: &Cluster,
    options: &DiagnoseOptions,
    progress: &dyn Progress,
) -> Option<(Audit, Option<FullReplay>)> {
    let mut options = rule_causes::options_for_cluster(cluster, options);
    let (audit, replayed) = audit_all_copies(cluster, &options, progress)?;

    // Only the replay shows which partition directories the rules need to know about.
    let image = audit.state.image();
    options.nothing_to_truncate =
        cluster.replicas_with_nothing_to_truncate(&audit.pending_truncations, image);
    if audit.replaced_replicas.is_empty() && options.nothing_to_truncate.is_empty() {
        return Some((audit, replayed));
    }

    options.replica_contents = cluster.replica_contents(&audit.replaced_replicas, image);
    drop((audit, replayed));
    audit_all_copies(cluster, &options, progress)
}

/// Calls [`audit_longest_replay`] for the copy to keep. That copy ends last, but another one may
/// begin earlier, and have an election that lost messages.
fn audit_all_copies(
    cluster: &Cluster,
    options: &AuditOptions,
    progress: &dyn Progress,
) -> Option<(Audit, Option<FullReplay>)> {
    let node = cluster.best_node();
    let (mut audit, replayed) = audit_longest_replay(node, options, progress)?;

    let counts = audit.audited_state().image().topics().partition_counts();
    let history = if counts.offline == 0 && counts.under_replicated == 0 {
        cluster.join_earlier_records()
    } else {
        cluster.join_histories()
    };
    let Some(history) = history else { return Some((audit, replayed)) };

    // The joined log is not that of one node, so its problems are used only if they add a loss.
    let mut options = options.clone();
    options.node_states.push((node.id(), Arc::clone(node.shared_state())));
    let joined = rule_runner::audit_with_progress(&history, &options, progress)?;
    if joined.state.image().provenance().offset == node.state().image().provenance().offset {
        audit.history = history;
    }
    if joined.shows_more_losses_than(&audit)
        && FullReplay::compare(joined.state.clone(), node.state()).leads_to_loaded_state()
    {
        audit.use_results_of(joined);
    }
    Some((audit, replayed))
}

/// Runs the rules on a node's state. They see as much of its history as is there, unless the newest
/// snapshot contradicts it. Also returns that longer replay, if there was one.
fn audit_longest_replay(
    node: &Node,
    options: &AuditOptions,
    progress: &dyn Progress,
) -> Option<(Audit, Option<FullReplay>)> {
    let earliest = reopen_from_earliest(&node.log);
    let mut with_node_state = options.clone();
    let oldest = earliest.as_ref().unwrap_or(&node.log);
    if earliest.is_some() || oldest.may_be_rewound() {
        with_node_state.node_states.push((node.id(), Arc::clone(node.shared_state())));
    }

    // The records before the oldest snapshot only add dates and past events. Kafka never loads
    // them, so they are left out if anything is wrong with them.
    if oldest.may_be_rewound() && !oldest.defects().has_damaged_records() {
        let rewound = Arc::new(rewind(Log::clone(oldest)));
        if rewound.rewind().is_some() {
            let audit = rule_runner::audit_with_progress(&rewound, &with_node_state, progress)?;
            let replayed = FullReplay::compare(audit.state.clone(), node.state());
            if replayed.leads_to_loaded_state() {
                return Some((audit, earliest.is_some().then_some(replayed)));
            }
        }
    }

    let mut replayed = None;
    if let Some(earliest) = earliest {
        let audit = rule_runner::audit_with_progress(&earliest, &with_node_state, progress)?;
        let compared = FullReplay::compare(audit.state.clone(), node.state());
        if replayed.insert(compared).leads_to_loaded_state() {
            return Some((audit, replayed));
        }
    }

    let audit = rule_runner::audit_with_progress(&node.log, options, progress)?;
    if Arc::ptr_eq(audit.state.image().log(), &node.log) {
        node.cache_state(&audit.state);
    }
    Some((audit, replayed))
}

fn node_causes(
    election: &QuorumElection<'_>,
    node: NodeIndex,
    file_problems: &Problems,
    dir_problems: &BoundedProblemList<Cause>,
) -> Vec<Cause> {
    let mut all = Vec::with_capacity(file_problems.stored().len() + dir_problems.stored().len());
    for problem in metadata_files::apply_startup_effects(file_problems, election, node) {
        all.push(Cause::new(problem, Scope::Files, [node]).with_subjects(election.cluster));
    }
    all.extend(sorted_by_key(dir_problems.stored().to_vec(), |it| Reverse(it.problem.severity)));

    let mut causes = cause::group_by_cause(all);
    for (code, count) in file_problems.unstored_counts().chain(dir_problems.unstored_counts()) {
        if let Some(cause) = causes.iter_mut().find(|it| it.problems().any(|it| it.code == code)) {
            cause.omitted_count += count;
        }
    }
    causes
}

impl Diagnosis {
    /// The causes that need action: warnings and errors.
    pub fn actionable_causes(&self) -> impl Iterator<Item = &Cause> {
        self.causes.iter().filter(|cause| cause.needs_action())
    }

    /// The operations to mention besides the problems. One that is stuck is a problem or has been
    /// given up, and the situation covers a stopped cluster.
    pub(crate) fn operations_in_progress(&self) -> Vec<&Operation> {
        let is_running =
            matches!(self.situation, Situation::Running { .. } | Situation::SingleFile { .. });
        if !is_running || self.broken_by.is_some() {
            return Vec::new();
        }
        self.operations.iter().filter(|operation| !operation.is_stuck()).collect()
    }

    /// What calls for an order or a backup before a start, if the verdict is unknown. Its reason
    /// names only the first missing proof, which may be a harmless one.
    pub(crate) fn risk_on_start(&self) -> Option<&MissingProof> {
        self.doubt.as_ref().and(self.proofs.first_risk())
    }

    /// That risk as a line, if no problem would say so. A running cluster has such risks for a
    /// moment all the time, as before a compaction, so there only an edited limit counts.
    pub fn describe_precaution(&self) -> Option<String> {
        self.describe_precaution_in(Detail::Full)
    }

    pub(crate) fn describe_precaution_in(&self, detail: Detail) -> Option<String> {
        let is_stopped = matches!(self.situation, Situation::Stopped { .. });
        let has_edited_limit = self.removals.iter().any(|it| it.is_edited_limit);
        if !(is_stopped || has_edited_limit) || self.worst_severity().is_some() {
            return None;
        }
        Some(self.risk_on_start()?.explain("A start needs a precaution", detail))
    }

    /// The highest severity among the problems.
    pub fn worst_severity(&self) -> Option<Severity> {
        self.actionable_causes().map(|cause| cause.problem.severity).max()
    }

    /// Like [`Self::worst_severity`], without the problem that a node was killed. That says nothing
    /// about its files, and any start ends it.
    pub(crate) fn worst_severity_once_started(&self) -> Option<Severity> {
        let problems = self.actionable_causes().map(|cause| &cause.problem);
        problems.filter(|it| it.code != Code::KilledNode).map(|it| it.severity).max()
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
