//! The laws of stops and restarts. They hold for every assessment that a test makes.

use crate::assessed::{describe, has_imperative};
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::base::problem::{Downtime, FixAction, Precaution};
use kraftlens::internal::plan::{Action, Assessment, Step};

pub(crate) fn assert_stops_are_sound(answer: &Assessment) {
    assert_stops_are_typed(answer);

    let steps = &answer.plan.steps;
    for (index, step) in steps.iter().enumerate() {
        let Some(FixAction::Stop { nodes, downtime, instruction }) = fix_of(step) else { continue };
        if *downtime == Downtime::Urgent {
            let is_first = steps[..index].iter().all(|it| fix_of(it).is_some_and(is_urgent));
            assert!(is_first, "a step delays an urgent stop: {}", describe(answer));
        }

        let stays_down = matches!(
            downtime,
            Downtime::ForGood | Downtime::AfterReassignment | Downtime::OutOfService
        );
        let goes_on = instruction.contains("audit")
            || nodes
                .iter()
                .all(|&id| steps[index..].iter().any(|it| leads_to_start(it, id, answer)));
        assert!(stays_down || goes_on, "nothing follows step {index}: {}", describe(answer));
    }
}

fn fix_of(step: &Step) -> Option<&FixAction> {
    if let Action::Fix { fix, .. } = &step.action { Some(&fix.action) } else { None }
}

/// While unclean elections are enabled, a stop would itself set one off.
fn is_urgent(action: &FixAction) -> bool {
    matches!(
        action,
        FixAction::Stop { downtime: Downtime::Urgent, .. }
            | FixAction::Precaution { kind: Precaution::PreventElection { .. }, .. }
    )
}

/// Only a typed stop or restart is priced.
fn assert_stops_are_typed(answer: &Assessment) {
    let problems = answer.diagnosis.causes.iter().flat_map(|cause| cause.problems());
    let of_problems = problems.flat_map(|problem| &problem.fixes).map(|fix| &fix.action);
    for action in of_problems.chain(answer.plan.steps.iter().filter_map(fix_of)) {
        if let FixAction::Manual(text) | FixAction::Run { purpose: text, .. } = action {
            let text = text.to_lowercase();
            let has_stop = text.split(". ").any(|it| has_imperative(it, &["stop", "restart"]));
            assert!(!has_stop, "a stop in words: {text}");
        }
    }
}

/// Whether a step starts a node, or asks for the audit or the recovery that will.
fn leads_to_start(step: &Step, id: NodeId, answer: &Assessment) -> bool {
    match (&step.action, fix_of(step)) {
        (Action::Start { .. }, _) | (_, Some(FixAction::Start { .. })) => {
            step.action.node_ids(&answer.cluster).contains(&id)
        }
        (Action::Recover { .. }, _) | (_, Some(FixAction::Recover(_))) => true,
        (_, Some(FixAction::Precaution { kind, .. })) => matches!(kind, Precaution::Check { .. }),
        (Action::Fix { fix, .. }, _) => fix.text().contains("`kraftlens audit`"),
        _ => false,
    }
}
