//! The laws of starts. They hold for every assessment that a test makes.

use crate::assessed::{describe, has_imperative};
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::base::problem::{Fix, FixAction, Precaution};
use kraftlens::internal::diagnosis::Situation;
use kraftlens::internal::plan::{Action, Assessment, Step};
use kraftlens::internal::predict::ExposedTail;
use std::collections::BTreeSet;

/// No list of steps starts a broker without the order or the backup that the missing proofs ask
/// for. The plan for a stopped cluster has them even if it leaves the start to the operator.
pub(crate) fn assert_starts_are_guarded(answer: &Assessment) {
    let tails = &answer.diagnosis.outcome.loss.tails;
    for problem in answer.diagnosis.causes.iter().flat_map(|cause| cause.problems()) {
        for (index, fix) in problem.fixes.iter().enumerate() {
            assert_start_is_typed(fix);
            let earlier = problem.fixes[..index].iter();
            let earlier = earlier.filter(|it| it.when.is_none() || it.when == fix.when);
            let taken = Taken::from_fixes(earlier);
            taken.assert_enough_for(&started_by(fix, answer), tails, answer);
        }
    }

    let steps = &answer.plan.steps;
    for (index, step) in steps.iter().enumerate() {
        let earlier = steps[..index].iter();
        let earlier = earlier.filter(|it| it.only_if.is_none() || it.only_if == step.only_if);
        let taken = Taken::from_steps(earlier, answer);
        match &step.action {
            Action::Start { .. } => {
                let nodes = step.action.node_ids(&answer.cluster);
                taken.assert_enough_for(&nodes, &answer.plan.loss.tails, answer);
            }
            Action::Fix { fix, .. } if !steps[..index].iter().any(is_numbered_start) => {
                taken.assert_enough_for(&started_by(fix, answer), tails, answer);
            }
            _ => {}
        }
    }

    if is_stopped(answer) && !steps.is_empty() && !steps.iter().any(is_numbered_start) {
        let all = answer.cluster.nodes.iter().filter_map(|node| node.id());
        let always_taken = steps.iter().filter(|step| step.only_if.is_none());
        Taken::from_steps(always_taken, answer).assert_enough_for(
            &Vec::from_iter(all),
            tails,
            answer,
        );
    }
}

fn is_numbered_start(step: &Step) -> bool {
    matches!(step.action, Action::Start { .. })
}

fn is_stopped(answer: &Assessment) -> bool {
    matches!(answer.diagnosis.situation, Situation::Stopped { .. })
}

fn started_by(fix: &Fix, answer: &Assessment) -> Vec<NodeId> {
    match &fix.action {
        FixAction::Restart { nodes, .. } if is_stopped(answer) => nodes.clone(),
        _ => fix.nodes_to_start().to_vec(),
    }
}

/// Only a typed start gets its precautions.
fn assert_start_is_typed(fix: &Fix) {
    if let FixAction::Manual(text)
    | FixAction::EditFiles(text)
    | FixAction::Run { purpose: text, .. } = &fix.action
    {
        let text = text.to_lowercase();
        let has_start = text.split(". ").any(|it| has_imperative(it, &["start", "restart"]));
        assert!(!has_start, "a start in words: {text}");
    }
}

/// The precautions among some steps.
#[derive(Default)]
struct Taken {
    backed_up: BTreeSet<NodeId>,
    held_back: BTreeSet<NodeId>,
}

impl Taken {
    fn from_fixes<'a>(fixes: impl Iterator<Item = &'a Fix>) -> Self {
        let mut taken = Self::default();
        fixes.for_each(|fix| taken.add(fix));
        taken
    }

    fn from_steps<'a>(steps: impl Iterator<Item = &'a Step>, answer: &Assessment) -> Self {
        let mut taken = Self::default();
        for step in steps {
            match &step.action {
                Action::Fix { fix, .. } => taken.add(fix),
                Action::Backup { paths } => {
                    let nodes = answer.cluster.nodes.iter().filter(|node| {
                        let mut disks = node.log_dirs.iter();
                        disks.all(|disk| paths.iter().any(|path| **path == *disk.path))
                    });
                    taken.backed_up.extend(nodes.filter_map(|node| node.id()));
                }
                _ => {}
            }
        }
        taken
    }

    fn add(&mut self, fix: &Fix) {
        let FixAction::Precaution { kind, .. } = &fix.action else { return };
        match kind {
            Precaution::Backup { brokers, .. } => self.backed_up.extend(brokers),
            Precaution::WaitForLeaders { brokers } => self.held_back.extend(brokers),
            _ => {}
        }
    }

    fn assert_enough_for(&self, nodes: &[NodeId], tails: &[ExposedTail], answer: &Assessment) {
        let running = answer.cluster.nodes.iter().filter(|node| node.is_running());
        let running = Vec::from_iter(running.filter_map(|node| node.id()));
        for id in nodes.iter().filter(|id| !running.contains(id)) {
            for removal in answer.diagnosis.removals.iter().filter(|it| it.brokers.contains(id)) {
                let has_backup = removal.holders.is_subset(&self.backed_up);
                assert!(has_backup, "{id} starts with {:?}: {}", removal.cause, describe(answer));
            }
            for tail in tails.iter().filter(|it| it.lacking.contains(id)) {
                let is_kept = tail.current_leader.is_some()
                    || self.held_back.contains(id)
                    || tail.holders.is_subset(&self.backed_up);
                assert!(is_kept, "{id} could truncate {}: {}", tail.name(), describe(answer));
            }
        }
    }
}
