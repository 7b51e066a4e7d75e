//! The messages above the high watermark that a start can truncate.
//!
//! A leader acknowledges a message with `acks=1` before it is committed. So a start may truncate a
//! batch only if it was still being replicated, or if its producer ID shows that it needed
//! `acks=all`.
// Checked with Kafka 4.4.0: after a rolling stop, the start of an eligible replica lost 44 of 409.

use super::election::LeaderElection;
use super::{PartitionStart, offsets_after_start};
use crate::base::ids::{NodeId, Offset};
use crate::base::offset_set::OffsetSet;
use crate::base::sort::sort_by;
use crate::evidence::RunState;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::{LogDir, PartitionDir};
use crate::evidence::partition_assessment::{Replica, ReplicaCopy};
use crate::image::{Partition, Topic};
use crate::log::Log;
use crate::model::availability::{Handover, HandoverSearch, PartitionKey};
use itertools::Itertools as _;
use rayon::prelude::*;
use std::collections::BTreeSet;

/// Their coordinators answer only once a write is committed.
const COORDINATOR_TOPICS: [&str; 3] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state"];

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
    /// The brokers that have such messages.
    pub holders: BTreeSet<NodeId>,
    /// The brokers that could be elected without them.
    pub lacking: BTreeSet<NodeId>,
    /// Those of them that are running, and that the controller is about to elect.
    pub awaiting_election: Vec<NodeId>,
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
}

/// A partition whose replicas end differently.
pub(super) struct UnevenPartition<'a> {
    key: PartitionKey,
    topic: &'a str,
    truncations: Vec<Truncation<'a>>,
    awaiting_election: Vec<i32>,
    sure_leaders: Vec<i32>,
    current_leader: Option<i32>,
}

/// What the election of one broker would cut from the replica of another.
struct Truncation<'a> {
    holder: i32,
    leader: i32,
    disk: &'a LogDir,
    dir: &'a PartitionDir,
    offsets: OffsetSet,
    /// Whether the leader is in the ISR or the ELR.
    is_leader_eligible: bool,
    /// Whether no election was forced, and the leader has its disk, as far as the present shows.
    is_orderly: bool,
    /// Whether every write to this partition waits for the whole ISR.
    needs_all_acks: bool,
}

impl Truncation<'_> {
    fn is_harmless(&self, handover: Handover) -> bool {
        match handover {
            _ if !self.is_orderly => false,
            Handover::WithinIsr => true,
            Handover::AfterLeaderLeft => self.is_leader_eligible && self.was_never_acknowledged(),
            Handover::Unproven => false,
        }
    }

    fn was_never_acknowledged(&self) -> bool {
        if self.needs_all_acks {
            return true;
        }
        let start = self.dir.find_producer_id_start(self.disk);
        start.is_some() && start <= self.offsets.start()
    }
}

impl<'a> PartitionStart<'a> {
    /// `None` if no election truncates a message that the ISR does not account for.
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
            let has_its_disk = self.has_its_disk(leader);
            for copy in replicas.iter().filter_map(|replica| replica.copy.as_ref()) {
                let is_in_isr = view.isr.contains(&copy.broker);
                let is_replicating = has_its_disk && is_in_isr && view.isr.contains(&leader.broker);
                // Without a leader, the election and its truncation are still to come.
                let has_started = self.leader.is_some()
                    && self.is_running(leader.broker)
                    && self.is_running(copy.broker);
                if copy.broker == leader.broker || is_replicating || has_started {
                    continue;
                }

                let offsets = self.find_truncated(copy, leader.copy.as_ref());
                if !offsets.is_empty() {
                    truncations.push(Truncation {
                        holder: copy.broker,
                        leader: leader.broker,
                        disk: copy.disk,
                        dir: copy.dir,
                        offsets,
                        is_leader_eligible: view.isr.contains(&leader.broker)
                            || view.elr.contains(&leader.broker),
                        is_orderly: has_its_disk && (is_in_isr || !partition.is_recovering()),
                        needs_all_acks: self.needs_all_acks(topic, copy.broker),
                    });
                }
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
            sure_leaders: election.sure_leaders(partition),
            current_leader: election.current_leader(partition),
        })
    }

    fn is_running(&self, broker: i32) -> bool {
        self.inventory.brokers.get(&broker).is_some_and(|it| it.run_state == RunState::Running)
    }

    fn has_its_disk(&self, replica: &Replica<'_>) -> bool {
        let broker = self.inventory.brokers.get(&replica.broker);
        let presence = broker.and_then(|broker| broker.disk_presence(replica.directory));
        presence != Some(Presence::Gone) && replica.copy.as_ref().is_some_and(|it| !it.is_outdated)
    }

    // Kafka: up to 3.9, offsets.commit.required.acks can lower that for the offsets of groups.
    fn needs_all_acks(&self, topic: &Topic, broker: i32) -> bool {
        let file = self.inventory.brokers.get(&broker).and_then(|it| it.node.config.as_ref());
        let acks = file.and_then(|file| file.get("offsets.commit.required.acks"));
        COORDINATOR_TOPICS.contains(&&**topic.name()) && acks.is_none_or(|it| it.trim() == "-1")
    }

    /// What `holder` would lose as a follower of `leader`, apart from the committed messages that
    /// the leader lacks. Those make it an incomplete replica.
    fn find_truncated(
        &self,
        holder: &ReplicaCopy<'_>,
        leader: Option<&ReplicaCopy<'_>>,
    ) -> OffsetSet {
        let mut end = Offset(0);
        let mut replaced = holder.replaced_tail.clone();
        if let Some(leader) = leader {
            end = offsets_after_start(leader).end().unwrap_or(leader.start);
            if holder.has_known_epochs() && leader.has_known_epochs() {
                let diverging = holder.offsets_diverging_from(leader, holder.last_epoch);
                replaced = replaced.union(&diverging.below(end));
            }
        }

        let beyond_end = holder.holds.at_or_above(end).without(&self.assessment.committed);
        let kept_from = self.assessment.committed.start().unwrap_or_default();
        beyond_end.union(&replaced).at_or_above(kept_from)
    }
}

/// The tails for which neither `history` nor the batches have a proof, by topic and number. `last`
/// is the offset of the state that the brokers would find.
pub(super) fn find_exposed_tails(
    partitions: Vec<UnevenPartition<'_>>,
    history: &Log,
    last: Offset,
) -> Vec<ExposedTail> {
    if partitions.is_empty() {
        return Vec::new();
    }

    let mut searches = Vec::new();
    let mut ranges = Vec::new();
    for partition in &partitions {
        let start = searches.len();
        for truncation in &partition.truncations {
            searches.push(HandoverSearch::new(partition.key, truncation.holder, truncation.leader));
        }
        ranges.push(start..searches.len());
    }
    HandoverSearch::run_all(&mut searches, history, last);

    let all = partitions.into_par_iter().zip(ranges);
    let mut tails: Vec<_> = all.filter_map(|(it, range)| it.expose(&searches[range])).collect();
    sort_by(&mut tails, |a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    tails
}

impl UnevenPartition<'_> {
    /// There is one of the `searches` for each truncation.
    fn expose(self, searches: &[HandoverSearch]) -> Option<ExposedTail> {
        let all = self.truncations.iter().zip(searches);
        let harmful = all.filter(|(truncation, search)| !truncation.is_harmless(search.result));
        let harmful = Vec::from_iter(harmful.map(|(truncation, _)| truncation));

        let lacking: BTreeSet<NodeId> = harmful.iter().map(|it| NodeId(it.leader)).collect();
        let keeps_all = |id: &NodeId| !lacking.contains(id);
        let (_, partition) = self.key;
        let awaiting = self.awaiting_election.into_iter().map(NodeId);
        Some(ExposedTail {
            topic: self.topic.to_owned(),
            partition,
            message_count: harmful.iter().map(|it| it.offsets.count()).max()?,
            holders: harmful.iter().map(|it| NodeId(it.holder)).collect(),
            awaiting_election: awaiting.filter(|id| !keeps_all(id)).collect(),
            first_leaders: self.sure_leaders.into_iter().map(NodeId).filter(keeps_all).collect(),
            current_leader: self.current_leader.map(NodeId).filter(keeps_all),
            lacking,
        })
    }
}
