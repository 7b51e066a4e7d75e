//! Applies the advice on starts to a finished plan, and to the fixes of every problem.

use super::proof::{Needs, Occasion};
use super::{EarlierSteps, StartAdvisor, StartOrder, wording};
use crate::base::ids::NodeId;
use crate::base::problem::{Fix, FixAction};
use crate::diagnosis::Cause;
use crate::evidence::Cluster;
use crate::plan::describe::starts_all_nodes;
use crate::plan::{Action, Assessment, Condition, Plan, Safety, Step};
use crate::predict::UnknownReason;
use std::collections::BTreeMap;

/// Puts before each start what it needs. No later pass may add a start.
pub(in crate::plan) fn decide_starts(assessment: &mut Assessment) {
    let Assessment { cluster, diagnosis, plan } = assessment;
    let mut advisor = StartAdvisor::new(cluster, diagnosis);
    let mut steps = advisor.decide_steps(plan);
    advisor.guard_other_nodes(plan, &mut steps);

    let mut decided = Vec::new();
    for problem in diagnosis.causes.iter().flat_map(Cause::problems) {
        let starts_nodes = problem.fixes.iter().any(|fix| {
            !fix.nodes_to_start().is_empty() || matches!(fix.action, FixAction::Restart { .. })
        });
        decided.push(starts_nodes.then(|| advisor.decide_fixes(&problem.fixes, plan, cluster)));
    }

    drop(advisor);
    plan.steps = steps;
    let problems = diagnosis.causes.iter_mut().flat_map(Cause::problems_mut);
    for (problem, fixes) in problems.zip(decided) {
        if let Some(fixes) = fixes {
            problem.fixes = fixes;
        }
    }
}

impl StartAdvisor<'_> {
    /// A problem does not start what the verdict or the plan keeps down. Scripts read its fixes
    /// without the plan.
    fn decide_fixes(&mut self, fixes: &[Fix], plan: &Plan, cluster: &Cluster) -> Vec<Fix> {
        let is_forbidden =
            self.diagnosis.verdict.forbids_start() || plan.safety == Safety::DoNotStart;
        let kept_down = cluster.node_ids(plan.nodes_kept_down(cluster).unwrap_or_default());

        let mut earlier = EarlierSteps::default();
        let mut decided = Vec::new();
        for fix in fixes {
            let mut nodes = fix.nodes_to_start().iter();
            let wakes_node = self.restarted_by(fix).iter().any(|id| self.at_rest.contains(id));
            let is_ruled_out = (is_forbidden && wakes_node)
                || nodes.any(|id| is_forbidden || kept_down.contains(id));
            if !is_ruled_out {
                decided.extend(self.advise(fix.clone(), &mut earlier));
            }
        }
        decided
    }

    fn decide_steps(&mut self, plan: &Plan) -> Vec<Step> {
        // Without numbered steps, each problem is shown with its own, and must have all of them.
        let is_one_list = !plan.has_only_advice_steps();
        let mut earlier_by_list = BTreeMap::<usize, EarlierSteps>::new();

        let mut steps = Vec::new();
        for step in &plan.steps {
            let list = match step.action {
                Action::Fix { cause_index, .. } if !is_one_list => cause_index,
                _ => 0,
            };
            let earlier = earlier_by_list.entry(list).or_default();

            match &step.action {
                Action::Fix { .. } => steps.extend(self.decide_fix_step(step, earlier)),
                Action::Start { .. } => self.decide_start(step, plan, earlier, &mut steps),
                // The steps for lost voters go on without these directories, if need be.
                Action::AuditWithBrokers { .. } if plan.replaces_voters() => {
                    steps.push(step.clone());
                }
                Action::AuditWithVoters { voters: ids }
                | Action::AuditWithBrokers { brokers: ids }
                    if step.only_if.is_none() =>
                {
                    earlier.passed.extend(ids);
                    steps.push(step.clone());
                }
                _ => steps.push(step.clone()),
            }
        }
        steps
    }

    /// Appends a step of the plan that starts nodes to `steps`, with what it needs.
    fn decide_start(
        &mut self,
        step: &Step,
        plan: &Plan,
        earlier: &mut EarlierSteps,
        steps: &mut Vec<Step>,
    ) {
        let cluster = self.prover.cluster;
        let (ids, occasion) = self.nodes_started_with(step, plan, cluster);
        for check in self.check_together(&ids, occasion, earlier) {
            insert_check(steps, check, step);
            earlier.checked.extend(&ids);
        }

        earlier.started.extend(step.action.node_ids(cluster));

        // Only the last start can be put off. The steps after an earlier one depend on it.
        let mut order = self.order_for_unknown_setting(&ids);
        let last = starts_like(step, plan).last().unwrap_or(step);
        let last_ids = last.action.node_ids(cluster);
        let has_order = !order.is_circular && order.behind.iter().all(|id| last_ids.contains(id));

        let mut config_checks = Vec::from_iter(self.check_possible_voters(&ids));
        if !has_order {
            config_checks.push(wording::check_controller_configs(cluster, &order.behind));
            order = StartOrder::default();
        }

        let stopped = self.only_stopped(&ids);
        let mut backups = self.back_up_removals(&stopped);
        backups.extend(order.protect_tails(cluster, &plan.loss.tails, &stopped, &last_ids));
        backups.retain(|backup| !has_backup(steps, backup, cluster));

        let mut start = step.clone();
        if !config_checks.is_empty() {
            start.only_if.get_or_insert(Condition::ConfigsChecked);
        } else if self.needs_of_stopped(&ids, occasion).values().any(Needs::has_check) {
            start.only_if.get_or_insert(Condition::Checked);
        } else if let Some(condition) = self.condition_for_missing_proofs(plan) {
            start.only_if.get_or_insert(condition);
        }

        if starts_like(step, plan).next() == Some(step) {
            for check in config_checks.into_iter().chain(backups) {
                insert_check(steps, check, step);
            }
        }
        if step == last {
            steps.extend(start_in_order(&start, step, &order, cluster));
        } else {
            steps.push(start);
        }
    }

    /// What the operator has to confirm in place of the proofs about the files. For a part of a
    /// cluster, the checks ask for more files instead.
    fn condition_for_missing_proofs(&self, plan: &Plan) -> Option<Condition> {
        if plan.safety_of_given_nodes() != Safety::Safe
            || self.diagnosis.outcome.missing_input.is_some()
        {
            return None;
        }

        let reasons =
            Vec::from_iter(self.diagnosis.proofs.doubts_about_files().map(|it| it.reason));
        let is_about_configs = |reason: &UnknownReason| {
            matches!(
                reason,
                UnknownReason::AbsentConfigs
                    | UnknownReason::IncompleteConfigs
                    | UnknownReason::IgnoredConfigs
            )
        };
        let clause = if reasons.iter().all(is_about_configs) {
            return reasons.first().map(|_| Condition::ConfigsUnchanged);
        } else if reasons == [UnknownReason::ControllerAddress] {
            "if the controllers' addresses in each server.properties are right"
        } else {
            "if each node will start on the directories and the config that it last ran with"
        };
        Some(Condition::Other { clause })
    }

    fn decide_fix_step(&mut self, step: &Step, earlier: &mut EarlierSteps) -> Vec<Step> {
        let Action::Fix { cause_index, nodes, fix } = &step.action else { return Vec::new() };

        // These are for any start of the nodes, so they do not take the condition of the restart.
        let guards = self.guard_restart(fix, earlier).into_iter();
        let mut steps =
            Vec::from_iter(guards.map(|it| Step::for_cause(*cause_index, Vec::new(), it)));

        // The step has the condition of the fix. What it asks for must not count for later steps.
        let fixes = match &step.only_if {
            Some(warning @ Condition::Dangerous { .. }) => {
                self.advise(Fix { when: warning.to_when(), ..fix.clone() }, &mut earlier.clone())
            }
            Some(_) => self.advise(fix.clone(), &mut earlier.clone()),
            None => self.advise(fix.clone(), earlier),
        };

        for decided in fixes {
            let is_added = decided.is_precaution() && decided.action != fix.action;
            let nodes = if is_added { Vec::new() } else { nodes.clone() };
            let mut decided = Step::for_cause(*cause_index, nodes, decided);
            if step.only_if.is_some() {
                decided.only_if.clone_from(&step.only_if);
            }
            steps.push(decided);
        }
        steps
    }

    /// The nodes of all steps that start some under the same condition. One check is for all.
    fn nodes_started_with(
        &self,
        start: &Step,
        plan: &Plan,
        cluster: &Cluster,
    ) -> (Vec<NodeId>, Occasion) {
        let mut ids = Vec::new();
        let mut occasion = Occasion::Plan;
        for step in starts_like(start, plan) {
            let Action::Start { nodes } = &step.action else { continue };
            ids.extend(cluster.node_ids(nodes));

            // Whoever reads "all nodes" also starts the brokers whose files were not passed.
            if starts_all_nodes(cluster, nodes) {
                ids.extend(self.prover.image().cluster().brokers().keys().copied().map(NodeId));
                occasion = Occasion::AllNodes;
            }
        }
        (ids, occasion)
    }
}

/// The steps of the plan that start nodes under the same condition as `start`.
fn starts_like<'p>(start: &Step, plan: &'p Plan) -> impl Iterator<Item = &'p Step> {
    let steps = plan.steps.iter().filter(|step| matches!(step.action, Action::Start { .. }));
    steps.filter(|step| step.only_if == start.only_if)
}

/// Whether one of the steps without a condition already takes this backup.
pub(super) fn has_backup(steps: &[Step], backup: &Fix, cluster: &Cluster) -> bool {
    steps.iter().filter(|step| step.only_if.is_none()).any(|step| match &step.action {
        Action::Fix { fix, .. } => fix.includes_backup(backup),
        action => backup.nodes().iter().all(|&id| action.backs_up(id, cluster)),
    })
}

/// Splits `start` into turns, with waits between them. `planned` is that step as the planner made
/// it.
fn start_in_order(
    start: &Step,
    planned: &Step,
    order: &StartOrder<'_>,
    cluster: &Cluster,
) -> Vec<Step> {
    let Action::Start { nodes } = &start.action else { return Vec::new() };
    let start_where = |is_wanted: &dyn Fn(Option<NodeId>) -> bool| {
        let mut nodes = nodes.clone();
        nodes.retain(|&node| is_wanted(cluster.nodes[node].id()));
        (!nodes.is_empty()).then(|| Step { action: Action::Start { nodes }, ..start.clone() })
    };

    let late = order.late();
    let mut steps = Vec::from_iter(start_where(&|id| id.is_none_or(|id| !late.contains(&id))));
    for turn in &order.turns {
        for wait in &turn.waits {
            steps.push(Step { only_if: planned.only_if.clone(), ..Step::advice(wait.clone()) });
        }
        steps.extend(start_where(&|id| id.is_some_and(|id| turn.brokers.contains(&id))));
    }
    steps
}

/// Adds the check for `start` before the edits that lead up to it, since it may call for others.
fn insert_check(steps: &mut Vec<Step>, check: Fix, start: &Step) {
    let edits = steps.iter().rev().take_while(|step| {
        matches!(step.action, Action::Edit { .. }) && step.only_if == start.only_if
    });
    let index = steps.len() - edits.count();
    steps.insert(index, Step { only_if: start.only_if.clone(), ..Step::advice(check) });
}
