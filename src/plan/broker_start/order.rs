//! The order in which to start brokers that are down. If a topic allows unclean elections, its
//! offline partitions take whichever replica is back first.
// Kafka: ReplicationControlManager.handleBrokerUnfenced.

use super::proof::Prover;
use super::wording;
use crate::base::ids::NodeId;
use crate::base::problem::{BrokerReturn, Fix};
use crate::image::{Image, Partition};
use crate::kafka::features::ELR_VERSION;
use crate::model::availability::LeaderCandidates;
use std::collections::BTreeSet;

/// The brokers that must not be the first to return.
#[derive(Default)]
pub(super) struct StartOrder<'a> {
    /// Each lacks messages of an offline partition that it could be elected for.
    pub(super) late: BTreeSet<NodeId>,
    /// The topics of those partitions.
    topics: Vec<&'a str>,
    /// Whether an offline partition of these topics has all its complete replicas on those brokers.
    /// They would then wait for themselves.
    is_circular: bool,
}

impl<'a> StartOrder<'a> {
    pub(super) fn find(prover: &Prover<'a>, stopped: &[NodeId]) -> Self {
        let image = prover.image();
        let mut order = Self::default();
        let mut complete_sets = BTreeSet::new();
        if image.topics().partition_counts().offline == 0 {
            return order;
        }

        for topic in image.topics().iter() {
            let mut offline = topic.partitions().iter().filter(|it| it.is_offline()).peekable();
            if offline.peek().is_none() || !prover.allows_unclean_election(topic) {
                continue;
            }

            let mut behind = BTreeSet::new();
            let mut of_topic = BTreeSet::new();
            for partition in offline {
                let complete = complete_replicas(image, partition);
                let replicas = image.partition_view(partition).replicas.iter().map(NodeId);
                behind.extend(replicas.filter(|id| stopped.contains(id) && !complete.contains(id)));
                of_topic.insert(complete);
            }
            if !behind.is_empty() {
                order.late.append(&mut behind);
                order.topics.push(topic.name());
                complete_sets.append(&mut of_topic);
            }
        }

        order.topics.sort_unstable();
        order.is_circular = complete_sets.iter().any(|complete| complete.is_subset(&order.late));
        order
    }

    /// The steps that start the brokers that have had their check, and the late ones.
    pub(super) fn start_after_check(&self, checked: Vec<NodeId>, how: BrokerReturn) -> Vec<Fix> {
        let late = Vec::from_iter(self.late.iter().copied());
        let mut first = checked;
        first.retain(|id| !late.contains(id));

        let mut steps = Vec::new();
        if self.is_circular {
            first.extend(late);
            first.sort_unstable();
            steps.push(wording::disable_unclean_elections(&self.topics));
            steps.push(wording::start_afterwards(&first, how));
            return steps;
        }

        if !first.is_empty() {
            steps.push(wording::start_afterwards(&first, how));
        }
        if !late.is_empty() {
            steps.push(wording::wait_for_topics(&late, &self.topics));
            steps.push(wording::start_afterwards(&late, how));
        }
        steps
    }
}

/// The brokers that an offline partition waits for. That is any replica, if none is known to be
/// complete.
fn complete_replicas(image: &Image, partition: &Partition) -> BTreeSet<NodeId> {
    let view = image.partition_view(partition);
    let is_elr_enabled = image.features().level(ELR_VERSION) > 0;
    let complete = LeaderCandidates::new(&view, is_elr_enabled, |_| false).electable_once_active;
    if complete.is_empty() {
        return view.replicas.iter().map(NodeId).collect();
    }
    complete.into_iter().map(NodeId).collect()
}
