//! Prices every fix that stops or restarts a node of a running cluster.
//!
//! A rule only says which nodes go down, and why. If that does harm, the steps that avoid it come
//! first: the start of a node that is down, and a wait until it has caught up. Whatever harm is left
//! is in the words of the step. Nothing comes before an urgent stop, except to disable the unclean
//! election that it would set off.

mod cost;
mod election;
mod remedy;

pub(super) use cost::{Interruption, WhatIf};
pub(super) use election::offer_election;

use super::{Action, Assessment, Condition, Step};
use crate::base::ids::NodeId;
use crate::base::problem::{
    Code, DefectSpecialCase, Downtime, Fix, FixAction, MissingVolume, Timing, When,
};
use crate::base::text::join_all_with_noun;
use crate::diagnosis::{Cause, Diagnosis, Situation};
use crate::evidence::Cluster;
use crate::kafka::codes::ZkMigrationState;
use crate::model::nodes::ids::{broker_and_voter_ids, broker_ids};
use cost::Cost;
use remedy::Remedies;
use std::collections::BTreeSet;

const IF_LOSS_IS_ACCEPTED: &str = "if you accept that this loses messages";
const PRICE_IF_UNCLEAN: &str =
    "If the controllers allow unclean elections, this step could also lose messages";
const PRICE_IN_ZOOKEEPER_MODE: &str = "Only ZooKeeper knows which partitions need a broker, so \
    restart one at a time, and only while all replicas are in sync";

/// Prices the stops in the plan, and in the fixes of every problem. The starts must have been
/// decided, because only a proven one may come before a stop.
pub(super) fn price_stops(Assessment { cluster, diagnosis, plan }: &mut Assessment) {
    drop_repeated_urgent_stops(cluster, &mut plan.steps);
    plan.steps.sort_by_key(|step| (!step.prevents_election(), !step.is_urgent_stop()));

    if !has_stop(diagnosis, &plan.steps) || !may_be_running(cluster, diagnosis) {
        return;
    }
    let files = cluster.server_properties(&[]);
    let Some(whatif) = WhatIf::with_quorum_to_keep(cluster, diagnosis, &files) else { return };
    let pricer = Pricer { cluster, diagnosis, whatif };

    // Without numbered steps, each problem is shown with its own, and must have all of them.
    let is_one_list = !plan.has_only_advice_steps();
    plan.steps = pricer.price_steps(std::mem::take(&mut plan.steps), is_one_list);

    let mut priced = Vec::new();
    for (index, cause) in diagnosis.causes.iter().enumerate() {
        priced.extend(cause.problems().map(|problem| pricer.price_fixes(index, &problem.fixes)));
    }
    drop(pricer);
    for (problem, fixes) in diagnosis.causes.iter_mut().flat_map(Cause::problems_mut).zip(priced) {
        problem.fixes = fixes;
    }
}

/// Drops the urgent stop of nodes that are down, if the first step keeps them down anyway. That of
/// a node that may be running stays, because it says not to wait, whatever the price.
fn drop_repeated_urgent_stops(cluster: &Cluster, steps: &mut Vec<Step>) {
    let Some(Step { action: Action::Stop { nodes }, only_if: None }) = steps.first() else {
        return;
    };
    let mut kept_down = nodes.clone();
    kept_down.retain(|&node| cluster.nodes[node].is_known_to_be_down());
    let kept_down = cluster.node_ids(&kept_down);

    steps.retain(|step| {
        let ids = step.fix().map(Fix::nodes).unwrap_or_default();
        let is_repeated = !ids.is_empty() && ids.iter().all(|id| kept_down.contains(id));
        !(step.is_urgent_stop() && is_repeated)
    });
}

/// Prices the stops among fixes that belong to no problem, such as the steps of an upgrade.
pub(super) fn price_other_fixes(assessment: &Assessment, fixes: Vec<Fix>) -> Vec<Fix> {
    let Assessment { cluster, diagnosis, .. } = assessment;
    if !fixes.iter().any(may_stop_nodes) || !may_be_running(cluster, diagnosis) {
        return fixes;
    }
    let files = cluster.server_properties(&[]);
    let Some(whatif) = WhatIf::with_quorum_to_keep(cluster, diagnosis, &files) else {
        return fixes;
    };
    let no_cause = diagnosis.causes.len();
    Pricer { cluster, diagnosis, whatif }.price_fixes(no_cause, &fixes)
}

/// The metadata alone is enough, unless it shows that the cluster is down.
fn may_be_running(cluster: &Cluster, diagnosis: &Diagnosis) -> bool {
    cluster.has_running_node()
        || matches!(diagnosis.situation, Situation::Running { .. } | Situation::SingleFile { .. })
}

fn has_stop(diagnosis: &Diagnosis, steps: &[Step]) -> bool {
    let of_problems = diagnosis.causes.iter().flat_map(Cause::problems).flat_map(|it| &it.fixes);
    of_problems.chain(steps.iter().filter_map(Step::fix)).any(may_stop_nodes)
}

fn may_stop_nodes(fix: &Fix) -> bool {
    matches!(fix.action, FixAction::Stop { .. } | FixAction::Restart { .. }) || changes_disk(fix)
}

fn changes_disk(fix: &Fix) -> bool {
    matches!(fix.action, FixAction::EditFiles(_) | FixAction::Mount(MissingVolume::OriginalDisk))
}

/// What the steps before a stop have done, whichever conditions the operator finds to be true.
#[derive(Default)]
struct Progress {
    started: BTreeSet<i32>,
    /// The nodes that an earlier problem on the page starts in any case.
    started_elsewhere: BTreeSet<i32>,
    caught_up: BTreeSet<i32>,
    restarted: BTreeSet<i32>,
    stopped: BTreeSet<i32>,
}

struct Pricer<'a> {
    cluster: &'a Cluster,
    diagnosis: &'a Diagnosis,
    whatif: WhatIf<'a>,
}

impl Pricer<'_> {
    fn price_fixes(&self, cause_index: usize, fixes: &[Fix]) -> Vec<Fix> {
        let steps = fixes.iter().map(|fix| Step::for_cause(cause_index, Vec::new(), fix.clone()));
        self.price_steps(steps.collect(), false).into_iter().filter_map(Step::into_fix).collect()
    }

    fn price_steps(&self, steps: Vec<Step>, is_one_list: bool) -> Vec<Step> {
        let mut priced = Vec::new();
        for mut step in steps {
            if let Some(stop) = self.stop_for_edit(&step, &priced, is_one_list) {
                let does_harm = self.push_priced(stop, &mut priced, is_one_list);
                if does_harm && let Some(stop) = priced.last_mut() {
                    // The damage is done, so its repair can wait for a better time.
                    stop.only_if.get_or_insert(Condition::Other { clause: Fix::IN_AN_OUTAGE });
                    step.only_if.clone_from(&stop.only_if);
                }
            }

            // In one list, a start that has been moved up before a stop is not repeated.
            let is_start = step.fix().is_some_and(|fix| !fix.nodes_to_start().is_empty());
            let is_repeated =
                is_start && priced.iter().any(|it| it.fix() == step.fix() && it.only_if.is_none());
            if !(is_one_list && is_repeated) {
                self.push_priced(step, &mut priced, is_one_list);
            }
        }
        priced
    }

    /// The stop that a step needs if it changes the replicas of a running broker.
    fn stop_for_edit(&self, step: &Step, earlier: &[Step], is_one_list: bool) -> Option<Step> {
        let Action::Fix { cause_index, fix, .. } = &step.action else { return None };
        let cause = self.diagnosis.causes.get(*cause_index)?;
        let is_about_replicas = cause.incomplete_replicas().is_some()
            || matches!(
                cause.problem.code,
                Code::OverlappingSegments | Code::MissingTransactionIndex | Code::ReplicasDiffer
            );
        if !is_about_replicas || !changes_disk(fix) {
            return None;
        }

        let mut running = cause.nodes.clone();
        running.retain(|&node| self.cluster.nodes[node].is_running());
        let stopped = self.progress_before(step, earlier, is_one_list).stopped;
        let mut ids = self.cluster.node_ids(&running);
        ids.retain(|id| !stopped.contains(&id.0));
        if ids.is_empty() {
            return None;
        }

        let instruction = format!(
            "stop {} for the next step. Audit again afterwards to see how to start safely",
            join_all_with_noun("broker", &ids)
        );
        Some(step.preceded_by(Fix::stop(Downtime::ForRepair, ids, instruction)))
    }

    fn progress_before(&self, step: &Step, earlier: &[Step], is_one_list: bool) -> Progress {
        let mut progress = Progress::default();
        for other in earlier {
            let is_taken = other.only_if.is_none() || other.only_if == step.only_if;
            if !is_one_list && other.cause_index() != step.cause_index() {
                if let Some(fix) = other.fix()
                    && other.only_if.is_none()
                {
                    progress.started_elsewhere.extend(fix.nodes_to_start().iter().map(|id| id.0));
                }
                continue;
            }
            if !is_taken {
                continue;
            }

            let ids = other.action.node_ids(self.cluster).into_iter().map(|id| id.0);
            match (&other.action, other.fix().map(|fix| &fix.action)) {
                (Action::Start { .. }, _) | (_, Some(FixAction::Start { .. })) => {
                    for id in ids {
                        progress.stopped.remove(&id);
                        progress.started.insert(id);
                    }
                }
                (Action::Stop { .. }, _) | (_, Some(FixAction::Stop { .. })) => {
                    progress.stopped.extend(ids);
                }
                (_, Some(FixAction::Restart { .. })) => progress.restarted.extend(ids),
                (_, Some(FixAction::CatchUp { .. })) => progress.caught_up.extend(ids),
                _ => {}
            }
        }
        progress
    }

    /// Appends a step. If it takes nodes down, it gets its price, and what comes before it.
    /// Returns whether it still does harm.
    fn push_priced(&self, mut step: Step, steps: &mut Vec<Step>, is_one_list: bool) -> bool {
        self.include_repetitions(&mut step);
        let Some(mut interruption) = step.fix().and_then(interruption_by) else {
            steps.push(step);
            return false;
        };
        if interruption.nodes.is_empty() && interruption.is_rolling {
            interruption.nodes = self.possible_nodes(&step).iter().map(|id| id.0).collect();
        }
        if interruption.nodes.is_empty() && self.awaits_topics_from_zookeeper() {
            step.set_price(Some(PRICE_IN_ZOOKEEPER_MODE.to_owned()));
            steps.push(step);
            return false;
        }
        let progress = self.progress_before(&step, steps, is_one_list);
        interruption.caught_up.clone_from(&progress.caught_up);
        interruption.restarted.clone_from(&progress.restarted);

        let is_urgent = step.fix().is_some_and(Fix::is_urgent_stop);
        if is_urgent {
            // Other problems do not wait either, so their nodes are down at the same time.
            interruption.nodes.extend(urgently_stopped(self.diagnosis).iter().map(|id| id.0));
        }

        let mut cost = self.whatif.cost_of_stopping(&interruption);
        if is_urgent {
            step.set_price(cost.effect.as_ref().map(|it| format!("Do not wait, although {it}")));
            // A stopped leader keeps its messages until it starts again.
            let backup = cost.backup().map(|backup| step.preceded_by(backup));
            steps.push(step);
            steps.extend(backup);
            return cost.effect.is_some();
        }

        // The step before it has said what a planned outage is for.
        let is_in_outage = step.only_if == Some(Condition::Other { clause: Fix::IN_AN_OUTAGE });
        let remedies = Remedies { diagnosis: self.diagnosis, whatif: &self.whatif };
        if !self.lets_broker_start(&step)
            && let Some(remedy) = remedies.find(&interruption, &cost, &progress)
        {
            if is_in_outage && remedy.cost.effect.is_none() {
                step.only_if = None;
            }
            steps.extend(remedy.fixes.into_iter().map(|fix| step.preceded_by(fix)));
            interruption.caught_up = remedy.caught_up;
            cost = remedy.cost;
        }

        if !is_in_outage {
            let hope = remedies.find_uncertain(&interruption, &cost);
            step.set_price(describe_price(&step, &interruption, &cost, &hope));
        }
        if let Some(backup) = cost.backup() {
            step.only_if.get_or_insert(When::Dangerous(IF_LOSS_IS_ACCEPTED).into());
            steps.push(step.preceded_by(backup));
        }
        steps.push(step);
        cost.effect.is_some()
    }

    fn awaits_topics_from_zookeeper(&self) -> bool {
        let migration = self.diagnosis.audited_state.image().zk_migration();
        migration.is_some_and(|(state, _)| state == ZkMigrationState::PRE_MIGRATION)
    }

    /// Whether a step mends what keeps some broker from starting. A wait before it could be for
    /// that very broker, and would never end.
    fn lets_broker_start(&self, step: &Step) -> bool {
        let cause = step.cause_index().and_then(|index| self.diagnosis.causes.get(index));
        cause.is_some_and(|cause| {
            matches!(cause.problem.code, Code::SharedDirectoryId | Code::REFUSED_TOPIC_CONFIG)
        })
    }

    /// The nodes that a step may take down if it names none. It then costs what the worst one does.
    fn possible_nodes(&self, step: &Step) -> Vec<NodeId> {
        let image = self.diagnosis.audited_state.image();
        let cause = step.cause_index().and_then(|index| self.diagnosis.causes.get(index));
        let Some(cause) = cause else { return Vec::new() };

        if cause.problem.special_case == Some(DefectSpecialCase::SnapshotLacksController) {
            return image.quorum().voter_ids();
        }
        match cause.problem.code {
            Code::SharedDirectoryId | Code::RecordsAfterAbort | Code::REFUSED_TOPIC_CONFIG => {
                broker_ids(image)
            }
            // Until a migration has copied the topics, only ZooKeeper knows what a broker is for.
            _ if image.topics().iter().next().is_none() => Vec::new(),
            _ => broker_and_voter_ids(image),
        }
    }

    /// A problem that several nodes have is shown once, so its restart is for all of them.
    fn include_repetitions(&self, step: &mut Step) {
        let Action::Fix { cause_index, fix, .. } = &mut step.action else { return };
        let FixAction::Restart { nodes, instruction } = &mut fix.action else { return };
        let Some(cause) = self.diagnosis.causes.get(*cause_index) else { return };

        for other in cause.problems().flat_map(|problem| &problem.fixes) {
            if let FixAction::Restart { nodes: more, instruction: text } = &other.action
                && text == instruction
            {
                nodes.extend(more);
            }
        }
        nodes.sort_unstable();
        nodes.dedup();
    }
}

/// `None` if a fix takes nothing away from the cluster.
fn interruption_by(fix: &Fix) -> Option<Interruption> {
    let downtime = match fix.action {
        FixAction::Restart { .. } => Downtime::ForRepair,
        FixAction::Stop { downtime, .. } => downtime,
        _ => return None,
    };
    let lasting = Interruption::of(fix.nodes());
    match downtime {
        Downtime::ForRepair => Some(Interruption { is_rolling: true, may_last: false, ..lasting }),
        Downtime::Urgent | Downtime::Together => Some(Interruption { may_last: false, ..lasting }),
        Downtime::ForGood => Some(lasting),
        Downtime::AfterReassignment => Some(Interruption { is_drained: true, ..lasting }),
        Downtime::OutOfService => None,
    }
}

/// The sentences that follow the instruction. With the nodes in `hope`, it would cost less.
fn describe_price(
    step: &Step,
    interruption: &Interruption,
    cost: &Cost<'_>,
    hope: &[i32],
) -> Option<String> {
    let mut sentences = Vec::new();
    if interruption.is_rolling && step.fix().is_some_and(|fix| fix.nodes().len() > 1) {
        let is_restart =
            step.fix().is_some_and(|it| matches!(it.action, FixAction::Restart { .. }));
        sentences.push(if is_restart {
            "Let each node catch up before you restart the next".to_owned()
        } else {
            "Do this for one node at a time, and let each catch up".to_owned()
        });
    }

    if let Some(effect) = &cost.effect {
        let mut sentence = format!("{}, {effect}", while_down(&cost.culprits, "While"));
        if !hope.is_empty() {
            let has = if hope.len() == 1 { "has" } else { "have" };
            let nodes = join_all_with_noun("node", hope);
            sentence += &format!(", unless {nodes} {has} caught up by then");
        }
        sentences.push(sentence);
    }
    if cost.is_lossy_if_unclean {
        sentences.push(PRICE_IF_UNCLEAN.to_owned());
    }
    (!sentences.is_empty()).then(|| sentences.join(". "))
}

/// `while node 4 is down`, with this spelling of its first word.
fn while_down(nodes: &[i32], conjunction: &str) -> String {
    let is = if nodes.len() == 1 { "is" } else { "are" };
    format!("{conjunction} {} {is} down", join_all_with_noun("node", nodes))
}

/// The nodes that a problem stops at once.
pub(super) fn urgently_stopped(diagnosis: &Diagnosis) -> Vec<NodeId> {
    let fixes = diagnosis.actionable_causes().flat_map(|cause| &cause.problem.fixes);
    fixes.filter(|fix| fix.is_urgent_stop()).flat_map(Fix::nodes).copied().collect()
}

impl Step {
    fn is_urgent_stop(&self) -> bool {
        self.only_if.is_none() && self.fix().is_some_and(Fix::is_urgent_stop)
    }

    fn prevents_election(&self) -> bool {
        self.fix().is_some_and(Fix::prevents_election)
    }

    /// A step to put before this one, for the same problem and with the same condition.
    fn preceded_by(&self, fix: Fix) -> Self {
        let step = Self::for_cause(self.cause_index().unwrap_or_default(), Vec::new(), fix);
        Self { only_if: self.only_if.clone(), ..step }
    }

    fn set_price(&mut self, sentences: Option<String>) {
        if let Action::Fix { fix, .. } = &mut self.action {
            fix.timing = sentences.map(Timing::Priced);
        }
    }
}
