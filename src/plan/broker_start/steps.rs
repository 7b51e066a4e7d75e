//! Applies the advice on starts to a finished plan, and to the fixes of every problem.

use super::proof::{Needs, Occasion};
use super::{EarlierSteps, StartAdvisor};
use crate::base::ids::NodeId;
use crate::base::problem::Fix;
use crate::diagnosis::Cause;
use crate::evidence::Cluster;
use crate::plan::describe::starts_all_nodes;
use crate::plan::{Action, Assessment, Condition, Plan, Safety, Step};
use std::collections::BTreeMap;

/// Puts before each start what it needs. No later pass may add a start.
pub(in crate::plan) fn decide_starts(assessment: &mut Assessment) {
    let Assessment { cluster, diagnosis, plan } = assessment;
    let mut advisor = StartAdvisor::new(cluster, diagnosis);
    let steps = advisor.decide_steps(plan, cluster);

    let mut decided = Vec::new();
    for problem in diagnosis.causes.iter().flat_map(Cause::problems) {
        let starts_nodes = problem.fixes.iter().any(|fix| !fix.nodes_to_start().is_empty());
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
            if !nodes.any(|id| is_forbidden || kept_down.contains(id)) {
                decided.extend(self.advise(fix.clone(), &mut earlier));
            }
        }
        decided
    }

    fn decide_steps(&mut self, plan: &Plan, cluster: &Cluster) -> Vec<Step> {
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
                Action::Start { .. } => {
                    let (ids, occasion) = self.nodes_started_with(step, plan, cluster);
                    let mut start = step.clone();
                    for check in self.check_together(&ids, occasion, earlier) {
                        insert_check(&mut steps, check, &start);
                        earlier.checked.extend(&ids);
                    }
                    if self.needs_of_stopped(&ids, occasion).values().any(Needs::has_check) {
                        start.only_if.get_or_insert(Condition::Checked);
                    }
                    steps.push(start);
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

    fn decide_fix_step(&mut self, step: &Step, earlier: &mut EarlierSteps) -> Vec<Step> {
        let Action::Fix { cause_index, nodes, fix } = &step.action else { return Vec::new() };

        // The step has the condition of the fix. What it asks for must not count for later steps.
        let fixes = match &step.only_if {
            Some(warning @ Condition::Dangerous { .. }) => {
                self.advise(Fix { when: warning.to_when(), ..fix.clone() }, &mut earlier.clone())
            }
            Some(_) => self.advise(fix.clone(), &mut earlier.clone()),
            None => self.advise(fix.clone(), earlier),
        };

        let mut steps = Vec::new();
        for decided in fixes {
            let is_added = decided.is_precaution() && decided.action != fix.action;
            let nodes = if is_added { Vec::new() } else { nodes.clone() };
            let mut decided = Step::for_cause(*cause_index, nodes, decided);
            if decided.only_if.is_none() {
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
        for step in plan.steps.iter().filter(|step| step.only_if == start.only_if) {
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

/// Adds the check for `start` before the edits that lead up to it, since it may call for others.
fn insert_check(steps: &mut Vec<Step>, check: Fix, start: &Step) {
    let edits = steps.iter().rev().take_while(|step| {
        matches!(step.action, Action::Edit { .. }) && step.only_if == start.only_if
    });
    let index = steps.len() - edits.count();
    steps.insert(index, Step { only_if: start.only_if.clone(), ..Step::advice(check) });
}
