//! Adapts an assessment to a running cluster. A problem in the files is reported only if a second
//! read confirms it, and no step stops a node that `whatif` says the cluster needs.

use super::stops::{Interruption, WhatIf, urgently_stopped};
use super::{Action, Assessment, Condition, FileEdit, Plan, Safety, Step};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Downtime, Fix, FixAction, Timing, When};
use crate::diagnosis::{Diagnosis, Scope};
use crate::evidence::{Cluster, NodeIndex, reread_mismatches};
use crate::log::LogOptions;
use crate::predict::{ReplicaFault, Verdict};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

const IF_BACKUP_IS_ENOUGH: &str =
    "if you accept that only the backup keeps the messages that the new leader lacks";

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
    if let Some(probe) = options.internal.live_probe.as_deref() {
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
    // Reading again cannot change a problem in the cluster's state, or a permission error.
    let causes = assessment.diagnosis.actionable_causes();
    let in_files =
        causes.filter(|it| it.scope != Scope::State && it.problem.code != Code::NotPermitted);
    in_files.map(|cause| (cause.problem.code, cause.problem.location.file.clone())).collect()
}

/// Adapts steps that were planned for stopped nodes.
pub(super) fn keep_cluster_running(Assessment { cluster, diagnosis, plan }: &mut Assessment) {
    let running = cluster.running_nodes();
    if running.is_empty() || plan.steps.is_empty() {
        return;
    }

    let files = cluster.server_properties(&[]);
    if let Some(whatif) = WhatIf::with_quorum_to_keep(cluster, diagnosis, &files) {
        let urgent = urgently_stopped(diagnosis);
        let mut to_stop = running_nodes_to_stop(&plan.steps, &running);
        to_stop.retain(|&node| cluster.nodes[node].id().is_none_or(|id| !urgent.contains(&id)));

        let keeper = Keeper { cluster, diagnosis, whatif };
        if let Some(cost) = keeper.cost_of_stopping(&to_stop) {
            keeper.avoid_outage(plan, &to_stop, &cost);
        }
        leave_to_outage(plan);
    }

    let steps = &mut plan.steps;
    let stopped = running_nodes_to_stop(steps, &running);
    steps.retain_mut(|step| {
        let Action::Start { nodes } = &mut step.action else { return true };
        nodes.retain(|node| !running.contains(node) || stopped.contains(node));
        !nodes.is_empty()
    });
}

fn running_nodes_to_stop(steps: &[Step], running: &[NodeIndex]) -> Vec<NodeIndex> {
    let mut nodes = running.to_vec();
    nodes.retain(|node| {
        steps.iter().any(|step| match &step.action {
            Action::Stop { nodes } => nodes.contains(node),
            // Then there is no quorum to keep.
            Action::Recover { .. } => !step.is_for_lost_voters(),
            _ => false,
        })
    });
    nodes
}

/// Keeps a plan from stopping the running nodes that the cluster needs.
struct Keeper<'a> {
    cluster: &'a Cluster,
    diagnosis: &'a Diagnosis,
    whatif: WhatIf<'a>,
}

impl Keeper<'_> {
    /// What happens while these running nodes are down together, as a clause. `None` if nothing.
    fn cost_of_stopping(&self, nodes: &[NodeIndex]) -> Option<String> {
        if nodes.is_empty() {
            return None;
        }
        self.whatif.cost_of_stopping(&Interruption::of(&self.cluster.node_ids(nodes))).effect
    }

    fn avoid_outage(&self, plan: &mut Plan, to_stop: &[NodeIndex], cost: &str) {
        if plan.safety_of_given_nodes() == Safety::Safe
            && let Some(steps) = self.plan_rolling_repair(&plan.steps)
        {
            plan.steps = steps;
            return;
        }

        // Keep only the steps that leave the running nodes alone.
        let mut steps = std::mem::take(&mut plan.steps);
        steps.retain_mut(|step| match &mut step.action {
            Action::Stop { nodes } => {
                nodes.retain(|node| !to_stop.contains(node));
                !nodes.is_empty() && step.only_if.is_none()
            }
            // The start that such a fix prepares is gone.
            Action::Fix { .. } => step.only_if != Some(Condition::LossAccepted),
            Action::Backup { .. } | Action::AuditWithVoters { .. } => true,
            _ => false,
        });

        if let Some(nodes) = self.find_brokers_that_only_diverge() {
            // `backup_first` asks for the replicas in danger, instead of every log directory.
            steps.retain(|step| !matches!(step.action, Action::Backup { .. }));
            let only_if = Some(When::Dangerous(IF_BACKUP_IS_ENOUGH).into());
            steps.push(Step { action: Action::Start { nodes }, only_if });
        }

        let names = self.cluster.all_node_names(to_stop);
        let keep = Fix::wait(format!("keep {names} running, or {cost}"));
        let stop = format!("stop {names}, and run `kraftlens audit` again for the next steps");
        let repair = Fix::stop(Downtime::Together, self.cluster.node_ids(to_stop), stop);
        steps.insert(0, Step::advice(keep));
        steps.push(Step::advice(repair.when(Fix::IN_AN_OUTAGE)));
        plan.steps = steps;

        // The plan was safe because of its edits. They are gone, so the verdict on the unchanged files
        // applies again.
        if plan.safety_of_given_nodes() == Safety::Safe {
            plan.loss = self.diagnosis.outcome.loss.clone();
            plan.set_safety(Some(&self.diagnosis.simulated), self.diagnosis);
        }
    }

    /// The stopped brokers that must not start, if all that they would lose is their own messages
    /// that a running leader has replaced. Only an outage could bring those back into the cluster.
    fn find_brokers_that_only_diverge(&self) -> Option<Vec<NodeIndex>> {
        let Verdict::LosesMessages(brokers) = &self.diagnosis.simulated else { return None };
        let outcome = &self.diagnosis.outcome;
        let running = self.cluster.node_ids(&self.cluster.running_nodes());

        let mut harmful = outcome.incomplete_replicas().filter(|(_, it)| it.makes_start_unsafe());
        let only_diverge = harmful.all(|(partition, replica)| {
            let mut leaders = partition.possible_leaders.iter();
            replica.fault == ReplicaFault::Diverged
                && leaders.all(|&id| running.contains(&NodeId(id)))
        });
        let are_stopped = brokers.iter().all(|&node| !self.cluster.nodes[node].is_running());
        (only_diverge && are_stopped && outcome.loss.replicas.is_empty())
            .then(|| brokers.iter().copied().collect())
    }

    /// Rearranges the edits into a rolling restart. Returns `None` if they depend on each other, or if
    /// the cluster cannot do without one of these nodes.
    fn plan_rolling_repair(&self, steps: &[Step]) -> Option<Vec<Step>> {
        let mut rolling = Vec::new();
        let mut edits = Vec::new();
        let mut fixes = Vec::new();
        for step in steps {
            match &step.action {
                Action::Fix { fix, .. } if fix.is_mount() => rolling.push(step.clone()),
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

        for node in edits.iter().map(|(node, _)| *node).unique() {
            if self.cost_of_stopping(&[node]).is_some() {
                return None;
            }
            rolling.push(Step { action: Action::Stop { nodes: vec![node] }, only_if: None });
            for (_, edit) in edits.iter().filter(|(edited, _)| *edited == node) {
                rolling.push(Step::clone(edit));
            }
            rolling.push(Step { action: Action::Start { nodes: vec![node] }, only_if: None });

            let wait = "wait until it has caught up and all of its replicas are back in the ISR";
            let nodes = self.cluster.node_ids(&[node]);
            rolling
                .push(Step::advice(FixAction::CatchUp { nodes, instruction: wait.into() }.into()));
        }
        rolling.append(&mut fixes);
        Some(rolling)
    }
}

/// Whether an edit is safe while the other nodes continue.
fn is_independent(edit: &FileEdit) -> bool {
    let forgets_vote = edit.moved_away_paths().iter().any(|path| path.ends_with("quorum-state"));
    !forgets_vote && !matches!(edit, FileEdit::CopyLog { .. } | FileEdit::RestoreLogDir { .. })
}

/// Marks the fixes that stop the whole cluster, because the rules do not know that it is running.
fn leave_to_outage(plan: &mut Plan) {
    for step in &mut plan.steps {
        if let Action::Fix { fix, .. } = &mut step.action
            && matches!(fix.action, FixAction::ChangeStaticVoters(_) | FixAction::Recover(_))
        {
            fix.timing = Some(Timing::InOutage);
        }
    }
}
