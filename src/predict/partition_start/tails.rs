//! The messages above the saved high watermark that a start can truncate, and the brokers that
//! would keep them.

use super::PartitionStart;
use super::election::LeaderElection;
use super::quorum_times::QuorumTimes;
use super::truncation::{Risk, Truncation};
use crate::base::ids::NodeId;
use crate::base::sort::sort_by;
use crate::image::{Image, Partition, Topic};
use crate::log::Log;
use crate::model::availability::{HandoverSearch, PartitionKey};
use itertools::Itertools as _;
use rayon::prelude::*;
use std::collections::BTreeSet;

/// The last messages of a partition, which may have been acknowledged, and which a broker that
/// could be elected lacks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExposedTail {
    /// The name of its topic.
    pub topic: String,
    /// Its number.
    pub partition: i32,
    /// The most that one election would truncate.
    pub message_count: u64,
    /// Whether a broker may have lost them in a crash, so that even `acks=all` is no protection.
    pub may_be_committed: bool,
    /// The brokers that have such messages.
    pub holders: BTreeSet<NodeId>,
    /// The brokers that could be elected without them.
    pub lacking: BTreeSet<NodeId>,
    /// Those of them that are running, and that the controller is about to elect.
    pub awaiting_election: Vec<NodeId>,
    /// Whether one of them may be running, and be elected as soon as there is a quorum.
    pub awaits_quorum: bool,
    /// The brokers that would keep them, and are sure to be elected if they start first.
    pub first_leaders: Vec<NodeId>,
    /// The leader in the metadata, if it would keep them. It may have failed since.
    pub current_leader: Option<NodeId>,
}

impl ExposedTail {
    /// `orders-0`.
    pub fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    /// Whether no order of starts is sure to keep it.
    pub(crate) fn needs_backup(&self) -> bool {
        self.first_leaders.is_empty()
    }
}

/// A partition whose replicas end differently.
pub(super) struct UnevenPartition<'a> {
    key: PartitionKey,
    topic: &'a str,
    truncations: Vec<Truncation<'a>>,
    awaiting_election: Vec<i32>,
    isr: Vec<i32>,
    sure_leaders: Vec<i32>,
    current_leader: Option<i32>,
}

impl<'a> PartitionStart<'a> {
    /// `None` if no election truncates a message above the high watermark.
    pub(super) fn find_uneven_ends(
        &self,
        election: &LeaderElection<'_>,
        topic: &'a Topic,
        partition: &Partition,
    ) -> Option<UnevenPartition<'a>> {
        let replicas = &self.assessment.replicas;
        let ends = replicas.iter().map(|replica| {
            replica.copy.as_ref().map(|copy| (copy.summary.end_offset, copy.last_epoch))
        });
        if ends.into_iter().all_equal() {
            return None;
        }

        let view = self.inventory.image.partition_view(partition);
        let leaders = election.leaders_under_any_config(topic, partition);
        let mut truncations = Vec::new();
        for leader in replicas.iter().filter(|it| leaders.contains(&it.broker) && !it.is_unknown())
        {
            for holder in replicas.iter().filter_map(|replica| replica.copy.as_ref()) {
                truncations.extend(self.find_truncation(election, topic, &view, holder, leader));
            }
        }
        if truncations.is_empty() {
            return None;
        }

        Some(UnevenPartition {
            key: self.id,
            topic: topic.name(),
            truncations,
            awaiting_election: self.awaiting_election.clone(),
            isr: view.isr.iter().collect(),
            sure_leaders: election.sure_leaders(partition),
            current_leader: election.current_leader(partition),
        })
    }
}

/// The tails for which neither `history` nor the batches have a proof, by topic and number.
/// `image` is the state that the brokers would find.
pub(super) fn find_exposed_tails(
    partitions: Vec<UnevenPartition<'_>>,
    history: &Log,
    image: &Image,
) -> Vec<ExposedTail> {
    if partitions.is_empty() {
        return Vec::new();
    }

    let mut searches = Vec::new();
    let mut ranges = Vec::new();
    for partition in &partitions {
        let start = searches.len();
        for truncation in partition.truncations.iter().filter(|it| !it.are_both_in_isr) {
            searches.push(HandoverSearch::new(partition.key, truncation.holder, truncation.leader));
        }
        ranges.push(start..searches.len());
    }
    HandoverSearch::run_all(&mut searches, history, image.provenance().offset);

    let times = QuorumTimes::new(history, image.provenance().time);
    let all = partitions.into_par_iter().zip(ranges);
    let mut tails: Vec<_> =
        all.filter_map(|(it, range)| it.expose(&searches[range], &times)).collect();
    sort_by(&mut tails, |a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    tails
}

impl UnevenPartition<'_> {
    /// There is one of the `searches` for each truncation that is not between members of the ISR.
    fn expose(self, searches: &[HandoverSearch], times: &QuorumTimes<'_>) -> Option<ExposedTail> {
        let mut searches = searches.iter();
        let mut harmful = Vec::new();
        let mut may_be_committed = false;
        for truncation in &self.truncations {
            let search = if truncation.are_both_in_isr { None } else { searches.next() };
            let risk = truncation.judge(search, times);
            may_be_committed |= risk == Risk::MayBeCommitted;
            if risk != Risk::None {
                harmful.push(truncation);
            }
        }

        let lacking: BTreeSet<NodeId> = harmful.iter().map(|it| NodeId(it.leader)).collect();
        let keeps_all = |id: &NodeId| !lacking.contains(id);

        // The controller fences the members of the ISR in any order, and waits for the last one.
        let mut sure_leaders = self.sure_leaders;
        if self.isr.iter().any(|&id| lacking.contains(&NodeId(id))) {
            sure_leaders.retain(|id| !self.isr.contains(id));
        }

        let (_, partition) = self.key;
        let awaiting = self.awaiting_election.into_iter().map(NodeId);
        Some(ExposedTail {
            topic: self.topic.to_owned(),
            partition,
            message_count: harmful.iter().map(|it| it.offsets.count()).max()?,
            may_be_committed,
            holders: harmful.iter().map(|it| NodeId(it.holder)).collect(),
            awaiting_election: awaiting.filter(|id| !keeps_all(id)).collect(),
            awaits_quorum: harmful.iter().any(|it| it.awaits_quorum),
            first_leaders: sure_leaders.into_iter().map(NodeId).filter(keeps_all).collect(),
            current_leader: self.current_leader.map(NodeId).filter(keeps_all),
            lacking,
        })
    }
}
