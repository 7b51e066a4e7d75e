//! The answer for a cluster that runs: its problems are seen twice, and its steps cost neither the
//! quorum nor the last in-sync replica of a partition.

use super::{Action, Assessment, FileEdit, Safety, Step};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix};
use crate::diagnosis::{Scope, Situation};
use crate::evidence::{Cluster, NodeIndex, reread_mismatches};
use crate::log::LogOptions;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

const IN_AN_OUTAGE: &str = "during a planned outage only";

/// Calls `read_and_assess`, and calls it again for as long as it shows new problems in the files of
/// a cluster that is running on them. `assessments` finds the answers in its result.
///
/// # Errors
/// Those of the last call.
pub fn assess_until_confirmed<T, E>(
    options: &LogOptions,
    mut read_and_assess: impl FnMut() -> Result<T, E>,
    assessments: impl Fn(&T) -> &[Assessment],
) -> Result<T, E> {
    let mut result = read_and_assess();
    if let Some(probe) = options.live_probe.as_deref() {
        reread_mismatches(
            probe,
            &mut result,
            |result| result.iter().flat_map(&assessments).flat_map(find_mismatches).collect(),
            |result, _| *result = read_and_assess(),
        );
    }
    result
}

fn find_mismatches(assessment: &Assessment) -> BTreeSet<(Code, Option<Arc<Path>>)> {
    if !assessment.cluster.nodes.iter().any(|node| node.is_live()) {
        return BTreeSet::new();
    }
    // The state at an offset is one moment, and a permission does not pass.
    let causes = assessment.diagnosis.actionable_causes();
    let in_files =
        causes.filter(|it| it.scope != Scope::State && it.problem.code != Code::NotPermitted);
    in_files.map(|cause| (cause.problem.code, cause.problem.location.file.clone())).collect()
}

/// Adapts steps that were planned for stopped nodes.
pub(super) fn keep_cluster_running(assessment: &mut Assessment) {
    let running = assessment.cluster.running_nodes();
    if running.is_empty() {
        return;
    }

    if has_quorum_to_keep(assessment) {
        let to_stop = running_nodes_to_stop(&assessment.plan.steps, &running);
        if let Some(cost) = cost_of_stopping(&assessment.cluster, &to_stop) {
            avoid_outage(assessment, &to_stop, &cost);
        }
        restrict_fixes(assessment);
    }

    let steps = &mut assessment.plan.steps;
    let stopped = running_nodes_to_stop(steps, &running);
    steps.retain_mut(|step| {
        let Action::Start { nodes } = &mut step.action else { return true };
        nodes.retain(|node| !running.contains(node) || stopped.contains(node));
        !nodes.is_empty()
    });
}

/// Without a leader there is no quorum to keep, and only the repair brings one back. With two
/// histories, each minute adds to what one side will lose.
fn has_quorum_to_keep(Assessment { cluster, diagnosis, .. }: &Assessment) -> bool {
    !matches!(diagnosis.situation, Situation::NoLeader { .. })
        && !diagnosis.has_code(Code::SplitBrain)
        && !diagnosis.has_code(Code::ReformattedVoter)
        && has_majority_without(cluster, &ids_of_stopped_nodes(cluster))
}

fn running_nodes_to_stop(steps: &[Step], running: &[NodeIndex]) -> Vec<NodeIndex> {
    let mut nodes = running.to_vec();
    nodes.retain(|node| {
        steps.iter().any(|step| match &step.action {
            Action::Stop { nodes } => nodes.contains(node),
            Action::Recover { .. } => true,
            _ => false,
        })
    });
    nodes
}

fn ids_of_stopped_nodes(cluster: &Cluster) -> BTreeSet<NodeId> {
    let nodes = cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]);
    nodes.filter(|node| !node.is_running()).filter_map(|node| node.id()).collect()
}

fn has_majority_without(cluster: &Cluster, down: &BTreeSet<NodeId>) -> bool {
    let voters = cluster.voters();
    let remaining = voters.ids.iter().filter(|id| !down.contains(id));
    voters.ids.is_empty() || remaining.count() >= voters.majority()
}

/// What the cluster lacks while these running nodes are down together, as a phrase.
fn cost_of_stopping(cluster: &Cluster, nodes: &[NodeIndex]) -> Option<String> {
    let stopping: BTreeSet<_> = nodes.iter().filter_map(|&node| cluster.nodes[node].id()).collect();
    if stopping.is_empty() {
        return None;
    }

    // Of a voter that is not here, only its broker shows that it is down.
    let image = cluster.best_node().state().image();
    let mut down = &ids_of_stopped_nodes(cluster) | &stopping;
    for id in cluster.absent_voters() {
        if image.cluster().brokers().get(&id.0).is_some_and(|broker| broker.fenced) {
            down.insert(id);
        }
    }
    let stops_voter = cluster.voters().ids.iter().any(|id| stopping.contains(id));
    if stops_voter && !has_majority_without(cluster, &down) {
        return Some("its quorum".to_owned());
    }

    for topic in image.topics().sorted_by_name() {
        for partition in topic.partitions() {
            let isr = image.partition_view(partition).isr;
            if isr.iter().all(|id| down.contains(&NodeId(id)))
                && isr.iter().any(|id| stopping.contains(&NodeId(id)))
            {
                let name = format!("{}-{}", topic.name(), partition.id());
                return Some(format!("the last in-sync replica of {name}"));
            }
        }
    }
    None
}

fn avoid_outage(assessment: &mut Assessment, to_stop: &[NodeIndex], cost: &str) {
    let Assessment { cluster, plan, .. } = assessment;
    if plan.safety == Safety::Safe
        && let Some(steps) = plan_rolling_repair(cluster, &plan.steps)
    {
        plan.steps = steps;
        return;
    }

    // What is left keeps stopped nodes down, saves their files, and gathers evidence.
    plan.steps.retain_mut(|step| match &mut step.action {
        Action::Stop { nodes } => {
            nodes.retain(|node| !to_stop.contains(node));
            !nodes.is_empty() && step.only_if.is_none()
        }
        Action::Backup { .. } | Action::AuditWithVoters { .. } | Action::Fix { .. } => true,
        _ => false,
    });

    let names = cluster.node_names(to_stop);
    let keep = Fix::new(format!("keep {names} running, or the cluster will lose {cost}"));
    let repair =
        Fix::new(format!("stop {names}, and run `kraftlens audit` again for the next steps"));
    plan.steps.insert(0, advice_step(keep));
    plan.steps.push(advice_step(repair.when(IN_AN_OUTAGE)));
    if plan.safety == Safety::Safe {
        plan.safety = Safety::Unknown;
    }
}

/// The same edits, on one node after the other. `None` if they depend on each other, or if the
/// cluster cannot do without one of these nodes.
fn plan_rolling_repair(cluster: &Cluster, steps: &[Step]) -> Option<Vec<Step>> {
    let mut rolling = Vec::new();
    let mut edits = Vec::new();
    let mut fixes = Vec::new();
    for step in steps {
        match &step.action {
            Action::Fix { .. } => fixes.push(step.clone()),
            _ if step.only_if.is_some() => return None,
            Action::Backup { .. } => rolling.push(step.clone()),
            Action::Edit { node, edit } if is_independent(edit) => edits.push((*node, step)),
            Action::Stop { .. } | Action::Start { .. } => {}
            _ => return None,
        }
    }
    if edits.is_empty() {
        return None;
    }

    let wait = Fix::new("wait until it has caught up and all of its replicas are back in the ISR");
    for node in edits.iter().map(|(node, _)| *node).unique() {
        if cost_of_stopping(cluster, &[node]).is_some() {
            return None;
        }
        rolling.push(Step { action: Action::Stop { nodes: vec![node] }, only_if: None });
        for (_, edit) in edits.iter().filter(|(edited, _)| *edited == node) {
            rolling.push(Step::clone(edit));
        }
        rolling.push(Step { action: Action::Start { nodes: vec![node] }, only_if: None });
        rolling.push(advice_step(wait.clone()));
    }
    rolling.append(&mut fixes);
    Some(rolling)
}

/// Whether an edit is safe while the other nodes continue.
fn is_independent(edit: &FileEdit) -> bool {
    let forgets_vote = edit.moved_away_paths().iter().any(|path| path.ends_with("quorum-state"));
    !forgets_vote && !matches!(edit, FileEdit::CopyLog { .. })
}

/// The advice of a problem is written without regard to which nodes run.
fn restrict_fixes(Assessment { cluster, diagnosis, plan }: &mut Assessment) {
    for step in &mut plan.steps {
        let Action::Fix { cause_index, nodes, fix } = &mut step.action else { continue };
        if fix.needs_outage {
            fix.action = format!("{IN_AN_OUTAGE}: {}", fix.action);
            continue;
        }

        // A replica can only be repaired while its broker is down.
        let cause = diagnosis.causes.get(*cause_index);
        if cause.is_none_or(|cause| cause.lost_messages.is_none()) {
            continue;
        }
        let running = nodes.iter().copied().filter(|&node| cluster.nodes[node].is_running());
        if let Some(cost) = running.clone().find_map(|node| cost_of_stopping(cluster, &[node])) {
            fix.action += &format!(", but {IN_AN_OUTAGE}, because the cluster would lose {cost}");
        } else if running.count() > 1 {
            fix.action += ", one broker at a time, and wait until each is back in the ISR";
        }
    }
}

/// A step that is shown with the first problem.
fn advice_step(fix: Fix) -> Step {
    Step { action: Action::Fix { cause_index: 0, nodes: Vec::new(), fix }, only_if: None }
}
