//! Decides every step that starts a stopped broker: in the plan, in each problem's fixes, and in
//! `preflight`.
//!
//! A broker that starts may truncate its replicas, or be elected and have the others truncated. So
//! a start is plain only if `proof` shows that it is harmless. Otherwise a check or a backup comes
//! first. Rules only say which brokers should start; the words are in `wording`.

mod implied;
mod order;
mod proof;
mod steps;
mod wording;

use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Fix, FixAction, Precaution, When};
use crate::diagnosis::Diagnosis;
use crate::evidence::Cluster;
use order::StartOrder;
use proof::{Check, Needs, NeedsByBroker, Occasion, Prover};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

pub(super) use steps::decide_starts;
pub(super) use wording::wait_for_topics;

/// Turns the wish to start brokers into the steps that do so without losing messages.
pub(crate) struct StartAdvisor<'a> {
    diagnosis: &'a Diagnosis,
    prover: Prover<'a>,
    /// See [`implied::find_nodes_at_rest`].
    at_rest: Vec<NodeId>,
}

/// What the steps before a start have already asked for.
#[derive(Clone, Default)]
pub(crate) struct EarlierSteps {
    has_backup: bool,
    /// The backups that are always taken, and the waits before restarts.
    precautions: Vec<Fix>,
    /// The nodes whose log directories they ask for in any case.
    passed: BTreeSet<NodeId>,
    /// The brokers whose start has had its check.
    checked: BTreeSet<NodeId>,
    /// The nodes that they start.
    started: BTreeSet<NodeId>,
}

impl EarlierSteps {
    fn add(&mut self, fix: &Fix) {
        if let FixAction::Precaution { kind: Precaution::Check { to_pass, to_back_up }, .. } =
            &fix.action
            && fix.when.is_none()
            && to_back_up.is_empty()
        {
            self.passed.extend(to_pass);
        }
    }

    /// Those of the `precautions` that are still to be taken. They then count as asked for.
    fn keep_new(&mut self, precautions: impl IntoIterator<Item = Fix>) -> Vec<Fix> {
        let mut new = Vec::from_iter(precautions);
        new.retain(|fix| !self.precautions.iter().any(|it| it == fix || it.includes_backup(fix)));
        self.precautions.extend(new.iter().cloned());
        new
    }

    fn have_asked_for(&self, needs: &Needs<'_>) -> bool {
        let mut to_pass = needs.to_pass().peekable();
        to_pass.peek().is_some() && to_pass.all(|id| self.passed.contains(&id))
    }
}

impl<'a> StartAdvisor<'a> {
    pub(crate) fn new(cluster: &'a Cluster, diagnosis: &'a Diagnosis) -> Self {
        let at_rest = implied::find_nodes_at_rest(cluster, diagnosis);
        Self { diagnosis, prover: Prover::new(cluster, diagnosis), at_rest }
    }

    /// The steps that take the place of `fix`, in order. If it starts no node, that is `fix` itself.
    pub(crate) fn advise(&mut self, fix: Fix, earlier: &mut EarlierSteps) -> Vec<Fix> {
        let backup = self.diagnosis.backup_before_start.as_ref();
        earlier.has_backup |= backup.is_some_and(|backup| backup.fix == fix);
        earlier.add(&fix);

        let brokers = fix.nodes_to_start().to_vec();
        if brokers.is_empty() {
            let mut steps = self.guard_restart(&fix, earlier);
            steps.push(fix);
            return steps;
        }

        let mut steps = Vec::new();
        if let Some(backup) = backup
            && !earlier.has_backup
            && brokers.iter().any(|id| backup.brokers.contains(id))
        {
            steps.push(backup.fix.clone());
            earlier.has_backup = true;
        }

        // What a step with a condition asks for must not count for the later ones.
        let mut asked = earlier.clone();
        if earlier.has_backup {
            asked.precautions.extend(backup.map(|backup| backup.fix.clone()));
        }
        let mut start = asked.keep_new(self.back_up_removals(&brokers));
        start.extend(asked.keep_new(self.back_up_contested(&brokers)));

        // A last resort, for when the other replicas are lost, has a warning instead of checks and
        // an order. That warning is not about the messages that these backups keep.
        let when = fix.when;
        if when.is_some_and(When::is_dangerous) {
            start.extend(asked.keep_new(self.back_up_tails(&brokers)));
            steps.extend(start.into_iter().map(|backup| Fix { when, ..backup }));
            steps.push(fix);
            return steps;
        }

        let mut config_checks = Vec::from_iter(self.check_possible_voters(&brokers));
        if let FixAction::BringBack { how, .. } = fix.action {
            start.extend(self.bring_back(&brokers, how, &mut asked));
        } else {
            let behind = self.order_for_unknown_setting(&brokers).behind;
            if !behind.is_empty() {
                config_checks.push(wording::check_controller_configs(self.prover.cluster, &behind));
            }
            start.extend(asked.keep_new(self.back_up_tails(&brokers)));
            start.extend(self.check_together(&brokers, Occasion::Advice, earlier));
            start.push(fix);
        }

        if !config_checks.is_empty() {
            for step in start.iter_mut().filter(|step| !step.is_precaution()) {
                step.when = Some(When::Clause(Fix::IF_NO_RISK));
            }
        }
        for mut step in config_checks.into_iter().chain(start) {
            step.when = when.or(step.when);
            steps.push(step);
        }

        if when.is_none() {
            earlier.checked.extend(&brokers);
            earlier.started.extend(brokers);
            earlier.precautions = asked.precautions;
        }
        steps
    }

    /// What comes before a step that starts these nodes without saying so, as an upgrade does.
    pub(crate) fn check_first(&mut self, nodes: &[NodeId], earlier: &mut EarlierSteps) -> Vec<Fix> {
        let mut steps = earlier.keep_new(self.back_up_removals(nodes));
        steps.extend(earlier.keep_new(self.back_up_tails(nodes)));
        steps.extend(self.check_together(nodes, Occasion::Advice, earlier));
        earlier.checked.extend(nodes);
        earlier.started.extend(nodes);
        steps
    }

    /// What comes before nodes that have to start together, as voters do.
    fn check_together(
        &mut self,
        nodes: &[NodeId],
        occasion: Occasion,
        earlier: &EarlierSteps,
    ) -> Vec<Fix> {
        let needs = self.needs_of_stopped(nodes, occasion);
        let brokers: Vec<NodeId> = needs.keys().copied().collect();
        precautions(&brokers, &needs, earlier)
    }

    fn check_possible_voters(&self, nodes: &[NodeId]) -> Option<Fix> {
        let possible = self.prover.cluster.possible_new_voters();
        let is_started = |id: &NodeId| nodes.contains(id) && !self.prover.running.contains(id);
        possible.iter().any(is_started).then(|| wording::check_possible_voters(&possible))
    }

    /// A node that runs is only restarted, and needs nothing.
    fn only_stopped(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        nodes.iter().copied().filter(|id| !self.prover.running.contains(id)).collect()
    }

    /// The order that the simulation lacks, because it takes an unknown setting for the default.
    fn order_for_unknown_setting(&self, nodes: &[NodeId]) -> StartOrder<'a> {
        let topics = self.prover.exposed_topics().iter().filter(|topic| !topic.is_setting_known);
        StartOrder::find(self.prover.cluster, topics, &self.only_stopped(nodes))
    }

    /// For nodes that start together, on their files as they are.
    fn back_up_tails(&self, nodes: &[NodeId]) -> Option<Fix> {
        let tails = &self.diagnosis.outcome.loss.tails;
        StartOrder::default().protect_tails(
            self.prover.cluster,
            tails,
            &self.only_stopped(nodes),
            &[],
        )
    }

    /// No order helps against a running broker, which the next controller may elect at any time.
    fn back_up_contested(&self, nodes: &[NodeId]) -> Option<Fix> {
        let mut partitions = BTreeSet::new();
        let mut brokers = BTreeSet::<NodeId>::new();
        for topic in self.prover.exposed_topics() {
            for (partition, holders) in &topic.contested {
                for &id in holders.iter().filter(|id| nodes.contains(id)) {
                    partitions.insert((topic.name, *partition));
                    brokers.insert(id);
                }
            }
        }
        if brokers.is_empty() {
            return None;
        }
        Some(wording::back_up_contested(&partitions, Vec::from_iter(brokers)))
    }

    fn back_up_removals(&self, nodes: &[NodeId]) -> Vec<Fix> {
        let removals = self.diagnosis.removals.iter();
        let affected = removals.filter(|it| nodes.iter().any(|id| it.brokers.contains(id)));
        affected.map(wording::back_up_removal).collect()
    }

    fn needs_of_stopped(&mut self, nodes: &[NodeId], occasion: Occasion) -> Rc<NeedsByBroker<'a>> {
        self.prover.find_needs(&self.only_stopped(nodes), occasion)
    }

    /// Starts each broker as early as it can: those that need nothing, then those that wait for a
    /// leader, then those that need a check, and last those that are behind.
    fn bring_back(
        &mut self,
        brokers: &[NodeId],
        how: BrokerReturn,
        earlier: &mut EarlierSteps,
    ) -> Vec<Fix> {
        let cluster = self.prover.cluster;
        let mut order = StartOrder::find(cluster, self.prover.exposed_topics(), brokers);
        let tails = &self.diagnosis.outcome.loss.tails;
        let mut steps = earlier.keep_new(order.protect_tails(cluster, tails, brokers, brokers));
        let late = order.late();
        let needs = self.prover.find_needs(brokers, Occasion::Advice);

        let mut plain = Vec::new();
        let mut waiting = Vec::new();
        let mut unproven = Vec::new();
        for &id in brokers {
            let is_late = late.contains(&id);
            match needs.get(&id) {
                Some(it) if !it.has_check() && !is_late => waiting.push(id),
                Some(_) => unproven.push(id),
                None if is_late => {}
                None => plain.push(id),
            }
        }

        if !plain.is_empty() {
            steps.push(wording::start(&plain, how));
        }

        if !waiting.is_empty() {
            steps.extend(precautions(&waiting, &needs, earlier));
            steps.push(wording::start_beside_leaders(&waiting, how));
        }

        steps.extend(precautions(&unproven, &needs, earlier));
        unproven.retain(|id| !late.contains(id));
        if !unproven.is_empty() {
            steps.push(wording::start_afterwards(&unproven, how));
        }
        steps.extend(order.start_late(cluster, how));
        steps
    }
}

/// One check and one wait for all these brokers, unless the earlier steps make them needless.
fn precautions(brokers: &[NodeId], needs: &NeedsByBroker<'_>, earlier: &EarlierSteps) -> Vec<Fix> {
    let mut unchecked = BTreeMap::new();
    let mut waiting = Vec::new();
    let mut leaders = BTreeSet::new();
    for &id in brokers {
        let Some(of_broker) = needs.get(&id) else { continue };
        if earlier.checked.contains(&id) {
            continue;
        }

        if of_broker.has_check() && !earlier.have_asked_for(of_broker) {
            unchecked.insert(id, of_broker);
        }
        if !of_broker.awaited_leaders.is_empty() {
            waiting.push(id);
            leaders.extend(&of_broker.awaited_leaders);
        }
    }

    let mut steps = Vec::new();
    if !unchecked.is_empty() {
        let ids = Vec::from_iter(unchecked.keys().copied());
        steps.push(wording::check(&ids, &Check::new(unchecked.into_values())));
    }
    if !waiting.is_empty() {
        steps.push(wording::wait_for_leaders(&waiting, &leaders));
    }
    steps
}
