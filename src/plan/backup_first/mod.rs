//! Puts a backup before the advice for partitions that are in danger.
//!
//! Few steps delete messages themselves. Most lead to an election, after which Kafka truncates the
//! replicas of other brokers. So no step is judged by what it says: each one needs the backup,
//! unless its type is exempt.

mod danger;

use super::{Action, Assessment, Condition, Step};
use crate::base::ids::NodeId;
use crate::base::problem::{Fix, FixAction};
use crate::evidence::Cluster;
use danger::Danger;
use itertools::Itertools as _;

/// The cause of a backup that only the plan as a whole needs. No problem is shown with it.
const NO_CAUSE: usize = usize::MAX;

/// Adds the backup to the plan, and to the fixes of each problem that the danger concerns. No later
/// pass may add a step that needs it.
pub(super) fn insert_backups(assessment: &mut Assessment) {
    let Assessment { cluster, diagnosis, plan } = assessment;
    let Some(danger) = Danger::find(cluster, diagnosis) else { return };
    let is_concerned: Vec<bool> =
        diagnosis.causes.iter().map(|cause| danger.concerns(cause, cluster)).collect();
    let guard = BackupGuard {
        cluster,
        has_damaged_replica: danger.has_damaged_replica(),
        backup: danger.backup,
        running: cluster.node_ids(&cluster.running_nodes()),
        has_every_replica: diagnosis.outcome.missing_input.is_none(),
    };

    if plan.has_only_advice_steps() {
        guard.protect_each_cause(&mut plan.steps, &is_concerned);
    } else {
        guard.protect_whole_plan(&mut plan.steps, &is_concerned);
    }

    for (cause, is_concerned) in diagnosis.causes.iter_mut().zip(is_concerned) {
        if is_concerned {
            for problem in cause.problems_mut() {
                guard.protect_fixes(&mut problem.fixes);
            }
        }
    }
    plan.backup = Some(guard.backup);
}

struct BackupGuard<'a> {
    cluster: &'a Cluster,
    backup: Fix,
    /// See [`Danger::has_damaged_replica`].
    has_damaged_replica: bool,
    /// The nodes that were seen to run. To start one of them is to restart it.
    running: Vec<NodeId>,
    /// Whether the typed steps were simulated with every replica.
    has_every_replica: bool,
}

// Which steps need the backup.
impl BackupGuard<'_> {
    fn is_exempt(&self, step: &Step) -> bool {
        let is_dangerous =
            matches!(step.only_if, Some(Condition::Dangerous { .. } | Condition::LossAccepted));
        match &step.action {
            Action::Stop { .. }
            | Action::Backup { .. }
            | Action::AuditWithVoters { .. }
            | Action::AuditWithBrokers { .. }
            | Action::VerifyDeep
            | Action::FindCopy
            | Action::UseOriginal { .. }
            | Action::WaitForLeader { .. } => true,
            Action::Edit { .. } => self.has_every_replica && !is_dangerous,
            Action::Start { nodes } => {
                let is_decided = self.is_decided_start(&self.cluster.node_ids(nodes));
                (self.has_every_replica || is_decided) && !is_dangerous
            }
            Action::Recover { .. } | Action::ReplaceVoter { .. } => false,
            Action::Fix { fix, .. } => match &fix.action {
                FixAction::Inspect { .. }
                | FixAction::Wait(_)
                | FixAction::CatchUp { .. }
                | FixAction::Precaution { .. } => true,
                // If the operator chooses the moment of a stop, it can wait for the backup too.
                FixAction::Stop { .. } => !matches!(step.only_if, Some(Condition::Other { .. })),
                FixAction::Start { nodes, then_run: None, .. } => {
                    self.is_decided_start(nodes) && !is_dangerous
                }
                FixAction::Start { then_run: Some(_), .. }
                | FixAction::BringBack { .. }
                | FixAction::Restart { .. }
                | FixAction::Manual(_)
                | FixAction::EditFiles(_)
                | FixAction::Run { .. }
                | FixAction::Retire { .. }
                | FixAction::ChangeStaticVoters(_)
                | FixAction::Mount(_)
                | FixAction::Format { .. }
                | FixAction::Recover(_)
                | FixAction::RestoreOnlyReplica { .. } => false,
            },
        }
    }

    /// Whether `broker_start` has given this start a proof, a check or a backup. It leaves out the
    /// nodes that are running, and those that it cannot name.
    fn is_decided_start(&self, nodes: &[NodeId]) -> bool {
        !nodes.is_empty() && !nodes.iter().any(|id| self.running.contains(id))
    }

    /// Whether a step already backs up all that is in danger.
    fn is_backup(&self, step: &Step) -> bool {
        match &step.action {
            Action::Fix { fix, .. } => fix.includes_backup(&self.backup),
            action => self.backup.nodes().iter().all(|&id| action.backs_up(id, self.cluster)),
        }
    }
}

// Where it goes.
impl BackupGuard<'_> {
    /// Numbered steps are one list. Its first risky step needs the backup, whatever it is for.
    fn protect_whole_plan(&self, steps: &mut Vec<Step>, is_concerned: &[bool]) {
        let Some(first) = steps.iter().position(|step| !self.is_exempt(step)) else { return };

        // The planner asks for a mount before its own backup.
        let is_complete_tar = |step: &Step| {
            matches!(step.action, Action::Backup { .. })
                && step.only_if.is_none()
                && self.is_backup(step)
        };
        if let Some(later) = steps[first..].iter().position(is_complete_tar) {
            return steps[first..=first + later].rotate_right(1);
        }

        let mut risky = vec![first];
        for (index, step) in steps.iter().enumerate().skip(first + 1) {
            let is_unrelated =
                step.cause_index().is_some_and(|it| is_concerned.get(it) == Some(&false));
            if !self.is_exempt(step) && !is_unrelated {
                risky.push(index);
            }
        }
        let is_unconditional = need_one_backup(risky.iter().map(|&index| &steps[index]));
        self.insert_before(steps, &risky, None, is_unconditional);
    }

    /// Without numbered steps, each problem is shown with its own, and must have the backup itself.
    fn protect_each_cause(&self, steps: &mut Vec<Step>, is_concerned: &[bool]) {
        let is_unconditional = need_one_backup(steps.iter().filter(|step| {
            !self.is_exempt(step)
                && step.cause_index().is_some_and(|it| is_concerned.get(it) == Some(&true))
        }));
        for cause in (0..is_concerned.len()).filter(|&cause| is_concerned[cause]) {
            let mut risky = self.find_risky(steps);
            risky.retain(|&index| steps[index].cause_index() == Some(cause));
            self.insert_before(steps, &risky, Some(cause), is_unconditional);
        }

        // A script reads all of them as one list.
        let mut first = self.find_risky(steps);
        first.truncate(1);
        self.insert_before(steps, &first, None, false);
    }

    fn protect_fixes(&self, fixes: &mut Vec<Fix>) {
        let mut steps: Vec<Step> = fixes.drain(..).map(Step::advice).collect();
        let risky = self.find_risky(&steps);
        let is_unconditional = need_one_backup(risky.iter().map(|&index| &steps[index]));
        self.insert_before(&mut steps, &risky, None, is_unconditional);

        fixes.extend(steps.into_iter().filter_map(Step::into_fix));
    }

    fn find_risky(&self, steps: &[Step]) -> Vec<usize> {
        (0..steps.len()).filter(|&index| !self.is_exempt(&steps[index])).collect()
    }

    /// Makes sure that whoever takes one of the `risky` steps has taken a backup. With a `cause`,
    /// only the steps for that cause count.
    fn insert_before(
        &self,
        steps: &mut Vec<Step>,
        risky: &[usize],
        cause: Option<usize>,
        is_unconditional: bool,
    ) {
        let mut inserted = 0;
        for &original_index in risky {
            let index = original_index + inserted;
            let only_if = &steps[index].only_if;
            let has_backup = steps[..index].iter().any(|earlier| {
                (earlier.only_if.is_none() || earlier.only_if == *only_if)
                    && (cause.is_none() || earlier.cause_index() == cause)
                    && self.is_backup(earlier)
            });
            if has_backup {
                continue;
            }

            let mut backup =
                Step::for_cause(cause.unwrap_or(NO_CAUSE), Vec::new(), self.backup.clone());
            // Whoever finds that such a condition is false still has to do something about the loss.
            let is_needed_anyway =
                self.has_damaged_replica && matches!(only_if, Some(Condition::Other { .. }));
            if !(is_unconditional || is_needed_anyway) || is_left_off_pages(&steps[index]) {
                backup.only_if.clone_from(only_if);
            }

            // It takes the place of a smaller backup that is only for this step.
            let smaller = steps[..index].last().filter(|it| it.only_if == *only_if);
            let smaller = smaller.and_then(Step::fix).filter(|it| self.backup.includes_backup(it));
            if only_if.is_some() && smaller.is_some() {
                steps[index - 1] = backup;
                continue;
            }
            steps.insert(index, backup);
            inserted += 1;
        }
    }
}

/// Whether these risky steps have different conditions. One backup without any then does for all.
fn need_one_backup<'a>(risky: impl Iterator<Item = &'a Step>) -> bool {
    let shown = risky.filter(|step| !is_left_off_pages(step));
    !shown.map(|step| &step.only_if).all_equal()
}

/// A step that a page does not show by default must take its backup along.
fn is_left_off_pages(step: &Step) -> bool {
    let is_note = matches!(&step.action, Action::Fix { fix, .. } if fix.as_note().is_some());
    is_note || step.only_if.as_ref().is_some_and(Condition::is_last_resort)
}
