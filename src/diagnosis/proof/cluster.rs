//! The proofs that the whole cluster is here, has no problem, and needs no precaution.

use super::{Facts, MissingProof, Proven};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, FixAction, Precaution};
use crate::base::text::join_with_noun;
use crate::diagnosis::rules::static_configs::config_mismatch;
use crate::diagnosis::{Cause, Situation};
use crate::evidence::{Cluster, NodeIndex};
use crate::predict::{Outcome, UnknownReason};

/// Every voter and every broker with a replica is here, with all of its log directories.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct WholeCluster(());

/// `verify` has nothing against the files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct NoProblems(());

/// No backup or check has to come before a start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct NoPrecaution(());

pub(super) fn prove_whole_cluster(cluster: &Cluster, outcome: &Outcome) -> Proven<WholeCluster> {
    if !cluster.best_node().has_records() && cluster.voters().ids.is_empty() {
        return Err(MissingProof::new(UnknownReason::UnnamedVoters));
    }
    if let Some(missing) = outcome.missing_input {
        return Err(MissingProof::new(UnknownReason::PartOfCluster(missing))
            .settled_by(ask_for_nodes(cluster)));
    }

    let partial = find_nodes_with_absent_log_dirs(cluster, outcome);
    if partial.is_empty() {
        return Ok(WholeCluster(()));
    }
    let nodes = cluster.node_names(&partial);
    let remedy = format!("pass every directory in log.dirs and metadata.log.dir of {nodes}");
    Err(MissingProof::new(UnknownReason::AbsentLogDirs).settled_by(remedy))
}

/// Asking for only the voters would lead to the same answer about the brokers.
fn ask_for_nodes(cluster: &Cluster) -> String {
    let mut absent = cluster.absent_voters();
    absent.extend(find_absent_brokers(cluster));
    absent.sort_unstable();
    absent.dedup();

    if absent.is_empty() || cluster.voters().ids.is_empty() {
        return "pass all log directories of all nodes, with their partitions".to_owned();
    }
    format!("also pass the log directories of {}", join_with_noun("node", &absent))
}

fn find_absent_brokers(cluster: &Cluster) -> Vec<NodeId> {
    let given = cluster.node_ids(&cluster.one_copy_per_node());
    let registered = cluster.best_node().state().image().cluster().brokers().keys();
    registered.copied().map(NodeId).filter(|id| !given.contains(id)).collect()
}

/// The nodes that have configured or registered a log directory which was not passed.
pub(crate) fn find_nodes_with_absent_log_dirs(
    cluster: &Cluster,
    outcome: &Outcome,
) -> Vec<NodeIndex> {
    let mut nodes = cluster.one_copy_per_node();
    nodes.retain(|&index| {
        let node = &cluster.nodes[index];
        let configured = node.config.as_ref().map_or(0, |file| file.metadata_and_log_dirs().len());
        outcome.nodes[index].may_have_more_disks || configured > node.log_dirs.len().max(1)
    });
    nodes
}

pub(super) fn prove_no_problems(cluster: &Cluster, causes: &[Cause]) -> Proven<NoProblems> {
    if causes.iter().any(casts_doubt_on_start) {
        return Err(MissingProof::new(UnknownReason::Problems));
    }

    let mut nodes = cluster.one_copy_per_node();
    nodes.retain(|&index| cluster.nodes[index].lacks_metadata_log());
    if nodes.is_empty() {
        return Ok(NoProblems(()));
    }
    let nodes = cluster.node_names(&nodes);
    let remedy = format!("also pass the directory with the __cluster_metadata-0 of {nodes}");
    Err(MissingProof::new(UnknownReason::AbsentMetadataLog).settled_by(remedy))
}

fn casts_doubt_on_start(cause: &Cause) -> bool {
    // The simulation starts each node on the files that were passed. A node whose settings do not
    // match those of the others may not even find them.
    let has_mismatch =
        cause.problem.code == config_mismatch::RULE.code() || cause.problem.casts_doubt_on_start;
    cause.needs_action() && (cause.concerns_start() || has_mismatch)
}

pub(super) fn prove_no_precaution(facts: &Facts<'_>) -> Proven<NoPrecaution> {
    let doubt = MissingProof::new(UnknownReason::NeedsPrecaution);
    let mut problems = facts.causes.iter().flat_map(Cause::problems);
    if facts.backup_before_start.is_some() || problems.any(|it| has_guarded_start(&it.fixes)) {
        return Err(doubt);
    }

    // Whoever starts a whole cluster also starts the brokers that were not passed, unless a problem
    // says that they are gone. They may have topics that this metadata lacks.
    let absent = find_absent_brokers(facts.cluster);
    let is_cold_start = matches!(facts.situation, Situation::Stopped { .. })
        && !facts.causes.iter().any(Cause::needs_action);
    if is_cold_start && !absent.is_empty() {
        return Err(doubt.settled_by(ask_for_nodes(facts.cluster)));
    }
    Ok(NoPrecaution(()))
}

/// Whether a backup or a check comes before a start. That also counts in a note.
fn has_guarded_start(fixes: &[Fix]) -> bool {
    let mut guarded = fixes.iter().skip_while(|fix| !is_backup_or_check(fix));
    guarded.any(|fix| !fix.nodes_to_start().is_empty())
}

fn is_backup_or_check(fix: &Fix) -> bool {
    let FixAction::Precaution { kind, .. } = &fix.action else { return false };
    match kind {
        // Its condition is one that the files cannot rule out, such as a disk that was replaced.
        Precaution::Check { .. } => true,
        Precaution::Backup { .. } | Precaution::CheckConfigs { .. } => fix.when.is_none(),
        Precaution::WaitForLeaders { .. }
        | Precaution::DisableUncleanElections
        | Precaution::PreventElection { .. } => false,
    }
}

/// A plan has steps for each problem, and takes each precaution. But its simulation does not have
/// Kafka's replay bugs, and so cannot show that their cures work. Nor does it know which of two
/// replicas has the right messages.
pub(super) fn prove_by_steps(causes: &[Cause]) -> (Proven<NoProblems>, NoPrecaution) {
    if causes.iter().any(|it| it.is_replay_bug() || it.problem.code == Code::ReplicasDiffer) {
        return (Err(MissingProof::new(UnknownReason::Problems)), NoPrecaution(()));
    }
    (Ok(NoProblems(())), NoPrecaution(()))
}
