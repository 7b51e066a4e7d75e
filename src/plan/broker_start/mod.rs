//! Decides every step that starts a stopped broker: in the plan, in each problem's fixes, and in
//! `preflight`.
//!
//! A broker that starts may truncate its replicas, or be elected and have the others truncated. So
//! a start is plain only if `proof` shows that it is harmless. Otherwise a check or a backup comes
//! first. Rules only say which brokers should start; the words are in `wording`.

mod order;
mod proof;
mod steps;
mod verdict;
mod wording;

use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Fix, FixAction, Precaution, When};
use crate::diagnosis::Diagnosis;
use crate::evidence::Cluster;
use crate::predict::{ExposedTopic, find_exposed_topics};
use order::StartOrder;
use proof::{Check, Needs, NeedsByBroker, Occasion, Prover};
use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

pub(super) use steps::decide_starts;
pub(super) use verdict::align_verdict;
pub(super) use wording::wait_for_topics;

/// Turns the wish to start brokers into the steps that do so without losing messages.
pub(crate) struct StartAdvisor<'a> {
    diagnosis: &'a Diagnosis,
    prover: Prover<'a>,
    exposed_topics: OnceCell<Vec<ExposedTopic<'a>>>,
}

/// What the steps before a start have already asked for.
#[derive(Clone, Default)]
pub(crate) struct EarlierSteps {
    has_backup: bool,
    /// The nodes whose log directories they ask for in any case.
    passed: BTreeSet<NodeId>,
    /// The brokers whose start has had its check.
    checked: BTreeSet<NodeId>,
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

    fn have_asked_for(&self, needs: &Needs<'_>) -> bool {
        let mut to_pass = needs.to_pass().peekable();
        to_pass.peek().is_some() && to_pass.all(|id| self.passed.contains(&id))
    }
}

impl<'a> StartAdvisor<'a> {
    pub(crate) fn new(cluster: &'a Cluster, diagnosis: &'a Diagnosis) -> Self {
        Self { diagnosis, prover: Prover::new(cluster, diagnosis), exposed_topics: OnceCell::new() }
    }

    /// The steps that take the place of `fix`, in order. If it starts no node, that is `fix` itself.
    pub(crate) fn advise(&mut self, fix: Fix, earlier: &mut EarlierSteps) -> Vec<Fix> {
        let backup = self.diagnosis.backup_before_start.as_ref();
        earlier.has_backup |= backup.is_some_and(|backup| backup.fix == fix);
        earlier.add(&fix);

        let brokers = fix.nodes_to_start().to_vec();
        if brokers.is_empty() {
            return vec![fix];
        }

        let mut steps = Vec::new();
        if let Some(backup) = backup
            && !earlier.has_backup
            && brokers.iter().any(|id| backup.brokers.contains(id))
        {
            steps.push(backup.fix.clone());
            earlier.has_backup = true;
        }

        // A last resort, for when the other replicas are lost, has a warning instead.
        let when = fix.when;
        if when.is_some_and(When::is_dangerous) {
            steps.push(fix);
            return steps;
        }

        let mut start = Vec::new();
        let mut config_checks = Vec::from_iter(self.check_possible_voters(&brokers));
        if let FixAction::BringBack { how, .. } = fix.action {
            start = self.bring_back(&brokers, how, earlier);
        } else {
            let late = self.order_for_unknown_setting(&brokers).late;
            if !late.is_empty() {
                config_checks.push(wording::check_controller_configs(self.prover.cluster, &late));
            }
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
            earlier.checked.extend(brokers);
        }
        steps
    }

    /// What comes before a step that starts these nodes without saying so, as an upgrade does.
    pub(crate) fn check_first(&mut self, nodes: &[NodeId], earlier: &mut EarlierSteps) -> Vec<Fix> {
        let steps = self.check_together(nodes, Occasion::Advice, earlier);
        earlier.checked.extend(nodes);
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

    fn exposed_topics(&self) -> &[ExposedTopic<'a>] {
        self.exposed_topics.get_or_init(|| {
            let before_shutdown = self.diagnosis.shutdown.map(|_| &self.diagnosis.audited_state);
            find_exposed_topics(self.prover.cluster, before_shutdown.map(|state| state.image()))
        })
    }

    /// The order that the simulation lacks, because it takes an unknown setting for the default.
    fn order_for_unknown_setting(&self, nodes: &[NodeId]) -> StartOrder<'a> {
        let mut stopped = nodes.to_vec();
        stopped.retain(|id| !self.prover.running.contains(id));
        let topics = self.exposed_topics().iter().filter(|topic| !topic.is_setting_known);
        StartOrder::find(self.prover.cluster, topics, &stopped)
    }

    /// A node that runs is only restarted, and needs nothing.
    fn needs_of_stopped(&mut self, nodes: &[NodeId], occasion: Occasion) -> Rc<NeedsByBroker<'a>> {
        let mut stopped = nodes.to_vec();
        stopped.retain(|id| !self.prover.running.contains(id));
        self.prover.find_needs(&stopped, occasion)
    }

    /// Starts each broker as early as it can: those that need nothing, then those that wait for a
    /// leader, then those that need a check, and last those that are behind.
    fn bring_back(
        &mut self,
        brokers: &[NodeId],
        how: BrokerReturn,
        earlier: &EarlierSteps,
    ) -> Vec<Fix> {
        let order = StartOrder::find(self.prover.cluster, self.exposed_topics(), brokers);
        let needs = self.prover.find_needs(brokers, Occasion::Advice);

        let mut plain = Vec::new();
        let mut waiting = Vec::new();
        let mut unproven = Vec::new();
        for &id in brokers {
            let is_late = order.late.contains(&id);
            match needs.get(&id) {
                Some(it) if !it.has_check() && !is_late => waiting.push(id),
                Some(_) => unproven.push(id),
                None if is_late => {}
                None => plain.push(id),
            }
        }

        let mut steps = Vec::new();
        if !plain.is_empty() {
            steps.push(wording::start(&plain, how));
        }

        if !waiting.is_empty() {
            steps.extend(precautions(&waiting, &needs, earlier));
            steps.push(wording::start_afterwards(&waiting, how));
        }

        steps.extend(precautions(&unproven, &needs, earlier));
        unproven.retain(|id| !order.late.contains(id));
        if !unproven.is_empty() {
            steps.push(wording::start_afterwards(&unproven, how));
        }
        steps.extend(order.start_late(self.prover.cluster, how));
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
