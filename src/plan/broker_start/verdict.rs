//! Keeps the verdict from contradicting the steps.

use crate::base::problem::{Fix, FixAction, Precaution};
use crate::diagnosis::Cause;
use crate::plan::{Action, Assessment, Plan};
use crate::predict::{Unknown, Verdict};

/// A start is not safe while a backup or a check without a condition has to come before it. That
/// also holds if only a note asks for it.
pub(in crate::plan) fn align_verdict(Assessment { diagnosis, plan, .. }: &mut Assessment) {
    if !diagnosis.verdict.shows_no_risk() {
        return;
    }

    let mut problems = diagnosis.causes.iter().flat_map(Cause::problems);
    if diagnosis.backup_before_start.is_some()
        || has_guarded_step(plan)
        || problems.any(|problem| has_guarded_start(&problem.fixes))
    {
        diagnosis.verdict = Verdict::Unknown(Unknown::NeedsPrecaution);
    }
}

fn has_guarded_step(plan: &Plan) -> bool {
    let mut is_guarded = false;
    for step in &plan.steps {
        let is_start = match &step.action {
            Action::Fix { fix, .. } => {
                is_guarded |= step.only_if.is_none() && is_backup_or_check(fix);
                !fix.nodes_to_start().is_empty()
            }
            action => matches!(action, Action::Start { .. }),
        };
        if is_start && is_guarded {
            return true;
        }
    }
    false
}

fn has_guarded_start(fixes: &[Fix]) -> bool {
    let mut guarded = fixes.iter().skip_while(|fix| fix.when.is_some() || !is_backup_or_check(fix));
    guarded.any(|fix| !fix.nodes_to_start().is_empty())
}

fn is_backup_or_check(fix: &Fix) -> bool {
    let FixAction::Precaution { kind, .. } = &fix.action else { return false };
    !matches!(kind, Precaution::WaitForLeaders { .. } | Precaution::DisableUncleanElections)
}
