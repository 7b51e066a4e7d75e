//! The precautions for brokers that start although no step starts them.
//!
//! Whoever has mended a stopped cluster starts it next, and the restart of a node that is down is a
//! start. These precautions start nothing themselves, so they can stand beside any problem.

use super::steps::has_backup;
use super::{EarlierSteps, StartAdvisor, StartOrder, wording};
use crate::base::ids::NodeId;
use crate::base::problem::{Code, Fix, FixAction};
use crate::diagnosis::{Cause, Diagnosis, Situation};
use crate::evidence::{Cluster, RunState};
use crate::plan::{Action, Condition, Plan, Safety, Step};

/// The nodes that were passed, and whose files show that they do not run.
pub(super) fn find_nodes_at_rest(cluster: &Cluster, diagnosis: &Diagnosis) -> Vec<NodeId> {
    let is_shut_down = matches!(diagnosis.situation, Situation::Stopped { .. });
    let killed = diagnosis.causes.iter().find(|cause| cause.problem.code == Code::KilledNode);

    let mut nodes = cluster.one_copy_per_node();
    nodes.retain(|&index| match cluster.nodes[index].run_state() {
        RunState::Running => false,
        RunState::Stopped => true,
        RunState::KilledOrCopied | RunState::Unknown => {
            is_shut_down || killed.is_some_and(|cause| cause.nodes.contains(&index))
        }
    });
    cluster.node_ids(&nodes)
}

impl StartAdvisor<'_> {
    /// The nodes that a fix may restart. If it names none, that is any of those that are down.
    pub(super) fn restarted_by(&self, fix: &Fix) -> Vec<NodeId> {
        match &fix.action {
            FixAction::Restart { nodes, .. } if nodes.is_empty() => self.at_rest.clone(),
            FixAction::Restart { nodes, .. } => nodes.clone(),
            _ => Vec::new(),
        }
    }

    /// What comes before `fix`, if it restarts nodes that no earlier step has started.
    pub(super) fn guard_restart(&self, fix: &Fix, earlier: &mut EarlierSteps) -> Vec<Fix> {
        let mut nodes = self.restarted_by(fix);
        nodes.retain(|id| !earlier.started.contains(id));
        earlier.keep_new(self.guard(&nodes, true))
    }

    /// Adds to the decided `steps` what the nodes need that `plan` leaves to the operator.
    pub(super) fn guard_other_nodes(&self, plan: &Plan, steps: &mut Vec<Step>) {
        let cluster = self.prover.cluster;
        let Some(cause) = self.diagnosis.causes.iter().position(Cause::needs_action) else {
            return;
        };
        let mut nodes = self.at_rest.clone();
        for step in plan.steps.iter().filter(|step| is_main_start(step)) {
            let started = step.action.node_ids(cluster);
            nodes.retain(|id| !started.contains(id));
        }

        // Without numbered steps, they go with the first problem, which every page shows.
        let mut shown = steps.clone();
        if plan.has_only_advice_steps() {
            shown.retain(|step| step.cause_index() == Some(cause));
        }

        for fix in self.guard(&nodes, plan.safety != Safety::DoNotStart) {
            let is_backup = fix.asks_for_backup();
            if is_backup && has_backup(&shown, &fix, cluster) {
                continue;
            }
            let step = Step::for_cause(cause, Vec::new(), fix);
            if shown.contains(&step) {
                continue;
            }

            // A wait may be for a broker that one of the steps starts.
            let stops = steps.iter().take_while(|step| is_stop(step));
            let index = if is_backup { stops.count() } else { steps.len() };
            steps.insert(index, step);
        }
    }

    /// The backups and the waits for these nodes, in whatever order the nodes at rest are started.
    /// An order is of no use if the files have to be repaired first.
    fn guard(&self, nodes: &[NodeId], allows_order: bool) -> Vec<Fix> {
        let cluster = self.prover.cluster;
        let mut fixes = self.back_up_removals(nodes);
        if !nodes.iter().any(|id| self.at_rest.contains(id)) {
            return fixes;
        }

        let mut tails = self.diagnosis.outcome.loss.tails.clone();
        tails
            .retain(|it| nodes.iter().any(|id| it.holders.contains(id) || it.lacking.contains(id)));
        if !allows_order {
            fixes.extend(StartOrder::default().protect_tails(cluster, &tails, &self.at_rest, &[]));
            return fixes;
        }

        let mut order = self.order_for_unknown_setting(&self.at_rest);
        if order.is_circular && order.behind.iter().any(|id| nodes.contains(id)) {
            let check = wording::check_controller_configs(cluster, &order.behind);
            fixes.push(wording::before_start_of(&order.behind, check));
        }
        fixes.extend(order.protect_tails(cluster, &tails, &self.at_rest, &self.at_rest));

        for wait in order.turns.into_iter().flat_map(|turn| turn.waits) {
            let late = wait.nodes().to_vec();
            if late.iter().any(|id| nodes.contains(id)) {
                fixes.push(wording::before_start_of(&late, wait));
            }
        }
        fixes
    }
}

/// Whether a step starts nodes, other than as an alternative that may not apply.
fn is_main_start(step: &Step) -> bool {
    match &step.action {
        Action::Fix { fix, .. } => {
            !fix.nodes_to_start().is_empty()
                && matches!(step.only_if, None | Some(Condition::HasLeader))
        }
        Action::Start { .. } => !step.starts_with_loss(),
        _ => false,
    }
}

fn is_stop(step: &Step) -> bool {
    let is_fix = step.fix().is_some_and(|fix| matches!(fix.action, FixAction::Stop { .. }));
    step.only_if.is_none() && (is_fix || matches!(step.action, Action::Stop { .. }))
}
