//! The beginning of a plan, for a place that has no room for all of it.

use crate::base::problem::{FixAction, Precaution};
use crate::base::text::{Detail, to_sentence};
use crate::plan::{Action, Assessment, Condition, Step};
use itertools::Itertools as _;

impl Assessment {
    /// What to do first, in a sentence. `None` if there is nothing to do.
    pub fn next_step(&self) -> Option<String> {
        self.describe_next_step(Detail::Full)
    }

    /// The same, with any long list shortened as `detail` asks.
    pub(crate) fn describe_next_step(&self, detail: Detail) -> Option<String> {
        if let Some(summary) = self.plan_summary() {
            return Some(summary);
        }

        let index = self.first_required_step()?;
        if self.is_for_another_problem(index) {
            return Some("`kraftlens audit` lists the steps for each problem.".to_owned());
        }
        Some(self.describe_with_start(index, detail))
    }

    /// Like [`Self::next_step`], for a screen that shows no plan beside it. This always has the
    /// very first step for a problem, even one that has a condition.
    pub(crate) fn describe_first_steps(&self) -> Option<String> {
        let detail = Detail::Overview;
        let first = self.plan.steps.iter().position(Step::is_shown_by_default);
        let Some(first) = first else { return self.describe_next_step(detail) };
        if self.diagnosis.worst_severity().is_none() {
            return self.describe_next_step(detail);
        }

        let step = self.describe_with_start(first, detail);
        let mut sentences = Vec::from_iter(self.plan_summary());
        if !self.plan.has_only_advice_steps() {
            sentences.push(format!("First step: {step}"));
        } else if self.is_for_another_problem(first) {
            return self.describe_next_step(detail);
        } else {
            sentences.push(step);
            // Whoever does not meet its condition needs something to do as well.
            if let Some(required) = self.first_required_step()
                && required > first
                && !self.is_for_another_problem(required)
            {
                sentences.push(self.describe_with_start(required, detail));
            }
        }
        Some(sentences.join(" "))
    }

    fn first_required_step(&self) -> Option<usize> {
        self.plan.steps.iter().position(|step| step.fix().is_none() || !step.asks_operator())
    }

    /// Such a step must not stand below the headline as if it were the advice for that problem.
    fn is_for_another_problem(&self, index: usize) -> bool {
        match self.plan.steps[index].action {
            Action::Fix { cause_index, .. } => cause_index > 0,
            _ => self.diagnosis.actionable_causes().count() > 1,
        }
    }

    /// A step with its condition. A wait says nothing without the start that it is for.
    fn describe_with_start(&self, index: usize, detail: Detail) -> String {
        let count = if self.plan.steps[index].waits_for_leaders() { 2 } else { 1 };
        let steps = self.plan.steps.iter().enumerate().skip(index).take(count);
        let mut texts = steps.map(|(index, step)| {
            to_sentence(&step.shorten(self.plan.describe_step(index, &self.cluster), detail))
        });
        texts.join(" ")
    }
}

impl Step {
    fn is_shown_by_default(&self) -> bool {
        let is_note = self.fix().is_some_and(|fix| fix.as_note().is_some());
        !is_note && !self.only_if.as_ref().is_some_and(Condition::is_last_resort)
    }

    fn waits_for_leaders(&self) -> bool {
        self.fix().is_some_and(|fix| {
            matches!(
                fix.action,
                FixAction::Precaution { kind: Precaution::WaitForLeaders { .. }, .. }
            )
        })
    }
}
