//! A check of a state that lacks records does not pass: what it looks for may be in those records.

use super::{Check, CheckCommand};
use crate::base::problem::{Code, Defect};
use crate::diagnosis::CauseFilter;
use crate::diagnosis::rule_runner::UnknownPriorState;
use crate::plan::Assessment;
use std::collections::BTreeSet;

/// Why a check could not see. The texts are not escaped.
#[derive(Clone, Debug)]
pub(crate) struct BlindSpot {
    pub message: String,
    pub hint: Option<&'static str>,
}

/// Why the check cannot pass, if the user has not accepted that.
pub(super) fn find(check: &Check<'_>, clusters: &[Assessment]) -> Option<BlindSpot> {
    check.least_severity?;

    for assessment in clusters {
        if let Some(reason) = assessment.diagnosis.broken_by
            && check.command != CheckCommand::Verify
        {
            let message = format!("the cluster's health could not be checked, because {reason}");
            return Some(BlindSpot { message, hint: None });
        }

        let damage = damage_to_judged_state(assessment, check.command);
        let Some(first) = damage.first() else { continue };
        if is_in_baseline(check.filter, assessment, &damage) {
            continue;
        }

        let reason = format!("{}: {}", first.location, first.summary);
        let hint = "check another node, or add --include-damaged to judge what can be read";
        return Some(BlindSpot {
            message: format!("the check is incomplete: {reason}"),
            hint: Some(hint),
        });
    }
    None
}

fn damage_to_judged_state(assessment: &Assessment, command: CheckCommand) -> Vec<&Defect> {
    let state = assessment.cluster.best_node().state();
    if state.accepts_damage() {
        return Vec::new();
    }

    let mut damage: Vec<&Defect> = state.damage().collect();
    if command == CheckCommand::Verify {
        // It judges only the files that it was given.
        damage.retain(|defect| defect.code != Code::PartialLog);
    } else if let Some(UnknownPriorState::Damaged(defect)) =
        &assessment.diagnosis.unknown_prior_state
    {
        damage.push(defect);
    }
    damage
}

/// Whether the baseline accepts every problem that reports this damage.
fn is_in_baseline(filter: &CauseFilter, assessment: &Assessment, damage: &[&Defect]) -> bool {
    let codes: BTreeSet<Code> = damage.iter().map(|defect| defect.code).collect();
    let mut reporting = Vec::new();
    for cause in &assessment.diagnosis.causes {
        if cause.problems().any(|problem| codes.contains(&problem.code)) {
            reporting.push(cause);
        }
    }
    !reporting.is_empty() && reporting.iter().all(|cause| filter.is_in_baseline(cause))
}
