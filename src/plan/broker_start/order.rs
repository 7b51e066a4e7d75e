//! The order in which to start brokers that are down. An offline partition takes the first replica
//! that may lead, and the others truncate their logs to match it.
//!
//! If a topic allows unclean elections, that is any replica. An unknown setting counts as allowed.
//! And a replica that may always lead can lack the last messages, after a crash or with `acks=1`.

use super::wording;
use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Fix};
use crate::evidence::Cluster;
use crate::predict::{ExposedTail, ExposedTopic};
use std::collections::BTreeSet;

/// The brokers that must not be the first to return.
#[derive(Default)]
pub(super) struct StartOrder<'a> {
    /// Each lacks committed messages of a partition that an unclean election could give it.
    pub(super) behind: Vec<NodeId>,
    /// The topics of those partitions that allow unclean elections.
    unclean_topics: Vec<&'a str>,
    /// Whether there is another one, for which the files do not show that.
    has_unknown_setting: bool,
    /// For each of those partitions, the brokers of which one has to start earlier.
    complete_sets: BTreeSet<Vec<NodeId>>,
    /// Whether these topics or the quorum need a broker that is behind, which would then wait for
    /// itself.
    pub(super) is_circular: bool,
    /// The brokers that start after the others, in turns. Empty if the order is circular.
    pub(super) turns: Vec<Turn>,
}

/// Brokers that start together, and the waits before them.
pub(super) struct Turn {
    pub(super) waits: Vec<Fix>,
    pub(super) brokers: Vec<NodeId>,
}

impl<'a> StartOrder<'a> {
    pub(super) fn find<'t>(
        cluster: &Cluster,
        topics: impl IntoIterator<Item = &'t ExposedTopic<'a>>,
        stopped: &[NodeId],
    ) -> Self
    where
        'a: 't,
    {
        let mut order = Self::default();
        let mut late = BTreeSet::<NodeId>::new();
        for topic in topics {
            let mut behind = topic.behind.iter().filter(|id| stopped.contains(id)).peekable();
            if behind.peek().is_none() || topic.leader.is_some_and(|id| !stopped.contains(&id)) {
                continue;
            }

            late.extend(behind);
            order.complete_sets.extend(topic.complete_sets.iter().cloned());
            if topic.is_setting_known {
                order.unclean_topics.push(topic.name);
            } else {
                order.has_unknown_setting = true;
            }
        }
        order.behind = Vec::from_iter(late);

        match order.arrange(cluster, &[], stopped) {
            Some(turns) => order.turns = turns,
            None => order.is_circular = true,
        }
        order
    }

    /// Extends the order so that it keeps these tails, and returns the backup for those that it
    /// cannot keep. Only the `deferrable` ones among the `stopped` brokers can start later.
    pub(super) fn protect_tails(
        &mut self,
        cluster: &Cluster,
        tails: &[ExposedTail],
        stopped: &[NodeId],
        deferrable: &[NodeId],
    ) -> Option<Fix> {
        let mut ordered = Vec::new();
        let mut unprotected = Vec::new();
        let starts_voter = cluster.voters_at_start().ids.iter().any(|id| stopped.contains(id));
        for tail in tails {
            if tail.awaits_quorum && starts_voter {
                unprotected.push(tail);
                continue;
            }

            let is_led = tail.current_leader.is_some_and(|id| !stopped.contains(&id));
            if is_led
                || !stopped.iter().any(|id| tail.holders.contains(id) || tail.lacking.contains(id))
            {
                continue;
            }

            let mut lacking = tail.lacking.iter().filter(|id| stopped.contains(id));
            if !tail.needs_backup() && lacking.all(|id| deferrable.contains(id)) {
                ordered.push(tail);
            } else {
                unprotected.push(tail);
            }
        }

        match self.arrange(cluster, &ordered, stopped) {
            Some(turns) => self.turns = turns,
            None => unprotected.append(&mut ordered),
        }
        (!unprotected.is_empty()).then(|| wording::back_up_tails(&unprotected))
    }

    /// Gives each late broker the first turn in which it cannot be elected too early. `None` if
    /// some have to wait for each other, or the quorum needs them.
    fn arrange(
        &self,
        cluster: &Cluster,
        tails: &[&ExposedTail],
        stopped: &[NodeId],
    ) -> Option<Vec<Turn>> {
        let lacking = tails.iter().flat_map(|tail| &tail.lacking).filter(|id| stopped.contains(id));
        let mut waiting: BTreeSet<NodeId> = lacking.chain(&self.behind).copied().collect();
        if waiting.is_empty() {
            return Some(Vec::new());
        }

        let voters = cluster.voters_at_start();
        let early_votes = voters.ids.iter().filter(|id| !waiting.contains(*id)).count();
        if !voters.ids.is_empty() && early_votes < voters.majority() {
            return None;
        }

        let mut turns = Vec::new();
        while !waiting.is_empty() {
            let has_started = |ids: &Vec<NodeId>| ids.iter().any(|id| !waiting.contains(id));
            let mut ready = waiting.clone();
            if !self.complete_sets.iter().all(has_started) {
                ready.retain(|id| !self.behind.contains(id));
            }
            for tail in tails.iter().filter(|tail| !has_started(&tail.first_leaders)) {
                ready.retain(|id| !tail.lacking.contains(id));
            }
            if ready.is_empty() {
                return None;
            }

            turns.push(self.new_turn(&ready, tails, &waiting));
            waiting = &waiting - &ready;
        }
        Some(turns)
    }

    /// `waiting` are the `brokers` of this turn, and those of the later ones.
    fn new_turn(
        &self,
        brokers: &BTreeSet<NodeId>,
        tails: &[&ExposedTail],
        waiting: &BTreeSet<NodeId>,
    ) -> Turn {
        let mut tails = tails.to_vec();
        tails.retain(|tail| !tail.lacking.is_disjoint(brokers));
        let lacking = tails.iter().flat_map(|tail| tail.lacking.intersection(brokers));
        let lacking: BTreeSet<NodeId> = lacking.copied().collect();
        let leaders = tails.iter().flat_map(|tail| &tail.first_leaders);
        let leaders = &leaders.copied().collect::<BTreeSet<_>>() - waiting;

        let mut waits = Vec::new();
        let behind = Vec::from_iter(self.behind.iter().copied().filter(|id| brokers.contains(id)));
        if !behind.is_empty() && self.has_unknown_setting {
            let complete = self.complete_sets.iter().flatten().copied();
            let complete = &complete.collect::<BTreeSet<_>>() - waiting;
            let is_included =
                complete.is_subset(&leaders) && behind.iter().all(|id| lacking.contains(id));
            if !is_included {
                waits.push(wording::wait_for_complete(&behind, &complete));
            }
        } else if !behind.is_empty() {
            waits.push(wording::wait_for_topics(&behind, &self.unclean_topics));
        }

        if !tails.is_empty() {
            waits.push(wording::wait_for_holders(&lacking, &leaders, &tails));
        }
        Turn { waits, brokers: brokers.iter().copied().collect() }
    }

    /// The brokers that must not start with the first ones.
    pub(super) fn late(&self) -> Vec<NodeId> {
        let in_turns = self.turns.iter().flat_map(|turn| &turn.brokers);
        Vec::from_iter(in_turns.chain(&self.behind).copied().collect::<BTreeSet<_>>())
    }

    /// The steps that start the late brokers, once the others have been started.
    pub(super) fn start_late(&self, cluster: &Cluster, how: BrokerReturn) -> Vec<Fix> {
        let mut steps = Vec::new();
        if !self.is_circular {
            for turn in &self.turns {
                steps.extend(turn.waits.iter().cloned());
                steps.push(wording::start_afterwards(&turn.brokers, how));
            }
            return steps;
        }

        if !self.unclean_topics.is_empty() {
            steps.push(wording::disable_unclean_elections(&self.unclean_topics));
        }
        if self.has_unknown_setting {
            steps.push(wording::check_controller_configs(cluster, &self.behind));
            steps.push(wording::start_if_no_risk(&self.behind, how));
        } else {
            steps.push(wording::start_afterwards(&self.behind, how));
        }
        steps
    }
}
