//! Adds the advice of the problems that the simulated steps leave open.

use super::Planner;
use crate::base::problem::{Code, Fix, Severity};
use crate::base::text::sentence_to_clause;
use crate::diagnosis::rule_runner::means_no_quorum_leader;
use crate::diagnosis::{Cause, Scope};
use crate::evidence::NodeIndex;
use crate::plan::{Action, Condition, FileEdit, Step};

impl Planner<'_> {
    /// What a start depends on goes before it, and what needs a running cluster at the end.
    pub(super) fn add_fixes(&mut self) {
        let first_start =
            self.plan.steps.iter().position(|step| {
                step.only_if.is_some() || matches!(step.action, Action::Start { .. })
            });
        let mut before_start = first_start.unwrap_or(self.plan.steps.len());

        for (cause_index, cause) in self.diagnosis.causes.iter().enumerate() {
            let mut is_after_start = false;
            for fix in self.remaining_fixes(cause) {
                let needs_running_cluster = cause.scope == Scope::State || needs_leader(&fix);
                let implies_start = needs_running_cluster || !fix.brokers_to_start.is_empty();
                if implies_start && self.is_start_forbidden() {
                    continue;
                }
                let Some(step) = self.fix_step(cause_index, fix) else { continue };

                // The fixes of one problem keep their order.
                is_after_start |= needs_running_cluster;
                if is_after_start {
                    self.plan.steps.push(step);
                } else {
                    self.plan.steps.insert(before_start, step);
                    before_start += 1;
                }
            }
        }
    }

    /// Any other fix would change files that the recovery plan depends on.
    pub(super) fn add_steps_to_finish_apply(&mut self) {
        for (cause_index, cause) in self.diagnosis.causes.iter().enumerate() {
            if cause.problem.code != Code::PartlyAppliedPlan {
                continue;
            }
            for fix in &cause.problem.fixes {
                let action =
                    Action::Fix { cause_index, fix: fix.clone(), nodes: cause.nodes.clone() };
                self.push(action, None);
            }
        }
    }

    /// `None` if the numbered steps have the same one already.
    fn fix_step(&self, cause_index: usize, fix: Fix) -> Option<Step> {
        let cause = &self.diagnosis.causes[cause_index];
        let nodes = match cause.scope {
            Scope::Files | Scope::Node => cause.nodes.clone(),
            Scope::Quorum | Scope::State => Vec::new(),
        };
        let is_repeated = self.plan.steps.iter().any(|step| match &step.action {
            Action::Fix { fix: earlier, nodes: earlier_nodes, .. } => {
                *earlier == fix && *earlier_nodes == nodes
            }
            _ => false,
        });
        if is_repeated && !self.plan.has_only_advice_steps() {
            return None;
        }

        let must_wait = needs_leader(&fix) && fix.when.is_none() && self.lacks_leader();
        let only_if = must_wait.then_some(Condition::HasLeader);
        Some(Step { action: Action::Fix { cause_index, nodes, fix }, only_if })
    }

    fn lacks_leader(&self) -> bool {
        self.diagnosis.actionable_causes().any(|cause| {
            means_no_quorum_leader(cause.problem.code)
                || (cause.scope == Scope::Quorum && cause.problem.severity == Severity::Error)
        })
    }

    fn remaining_fixes(&self, cause: &Cause) -> Vec<Fix> {
        if !cause.needs_action() || self.gets_new_identity(cause) || self.gets_its_messages(cause) {
            return Vec::new();
        }

        let mut fixes = cause.problem.fixes.clone();
        // The general advice for a code says less than steps that were made for these nodes.
        if fixes.is_empty()
            && !self.is_covered_by_steps(cause)
            && let Some(help) = cause.problem.code.help()
        {
            fixes.push(Fix::new(sentence_to_clause(help.advice)));
        }

        // The blank disk in the place of a lost one also keeps its broker from starting.
        if cause.problem.code == Code::MissingLogDir
            && let Some(blank) =
                cause.symptoms.iter().find(|symptom| symptom.code == Code::NoMetaProperties)
            && !blank.fixes.is_empty()
        {
            return blank.fixes.clone();
        }
        fixes
    }

    fn gets_new_identity(&self, cause: &Cause) -> bool {
        let is_about_identity = matches!(
            cause.problem.code,
            Code::ClusterIdMismatch | Code::NoMetaProperties | Code::REPLACED_VOTER_DIRECTORY
        ) || (cause.scope == Scope::Files
            && cause
                .problem
                .location
                .file
                .as_ref()
                .is_some_and(|file| file.ends_with("meta.properties")));
        is_about_identity
            && cause.nodes.iter().all(|&node| {
                self.planned_edits().any(|(edited, edit)| {
                    edited == node && matches!(edit, FileEdit::WriteMetaProperties { .. })
                })
            })
    }

    /// Whether a cause endangers messages, and the steps save all of them.
    fn gets_its_messages(&self, cause: &Cause) -> bool {
        let Some(affected) = &cause.problem.affected else { return false };
        let still_loses = self.plan.loss.messages.iter().any(|loss| {
            affected.first_objects.iter().any(|partition| partition.name == loss.partition)
        });
        cause.lost_messages > Some(0) && !still_loses
    }

    fn is_covered_by_steps(&self, cause: &Cause) -> bool {
        if self.plan.has_only_advice_steps() {
            return false;
        }
        match cause.scope {
            Scope::Quorum => true,
            Scope::Files => {
                let mut current =
                    cause.nodes.iter().filter(|node| self.present_nodes.contains(node));
                current.all(|node| self.nodes_covered_by_steps.contains(node))
                    && !cause.problem.code.depends_on_release()
            }
            Scope::Node => {
                let mut moved = self.planned_edits().flat_map(|(_, edit)| edit.moved_away_paths());
                moved.any(|path| Some(&**path) == cause.problem.location.file.as_deref())
            }
            Scope::State => false,
        }
    }

    fn planned_edits(&self) -> impl Iterator<Item = (NodeIndex, &FileEdit)> {
        self.plan.steps.iter().filter_map(|step| match &step.action {
            Action::Edit { node, edit } => Some((*node, edit)),
            _ => None,
        })
    }
}

fn needs_leader(fix: &Fix) -> bool {
    fix.command.as_ref().is_some_and(|command| command.needs_leader)
}
