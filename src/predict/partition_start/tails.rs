//! The messages above the saved high watermark that a start can truncate.
//!
//! A leader acknowledges a message with `acks=1` before it is committed. So a start may truncate a
//! batch only if it was still being replicated, or if its producer ID shows that it needed
//! `acks=all`. Neither is a proof if the new leader has crashed: it may have had the batch, and lost
//! it with its page cache.
// Checked with Kafka 4.4.0: after a rolling stop, the start of an eligible replica lost 44 of 409.
// After a power failure, the start of a member of the ISR lost 10 of 21 with acks=all.

use super::election::LeaderElection;
use super::quorum_times::QuorumTimes;
use super::{PartitionStart, offsets_after_start};
use crate::base::ids::{NodeId, Offset, Timestamp};
use crate::base::offset_set::OffsetSet;
use crate::base::sort::sort_by;
use crate::evidence::RunState;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::{LogDir, PartitionDir};
use crate::evidence::partition_assessment::{LastLeader, Replica, ReplicaCopy};
use crate::image::{Image, Partition, PartitionView, Topic};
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
    /// Whether a broker may have lost them in a crash, so that even `acks=all` is no protection.
    pub may_be_committed: bool,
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

/// What the election of one broker would cut from the replica of another.
struct Truncation<'a> {
    holder: i32,
    leader: i32,
    disk: &'a LogDir,
    dir: &'a PartitionDir,
    offsets: OffsetSet,
    /// The latest timestamp of the holder's messages.
    written: Option<Timestamp>,
    /// Whether both are in the ISR, so that the log need not be searched.
    are_both_in_isr: bool,
    /// Whether the leader is running, or has flushed its log at a shutdown.
    is_leader_intact: bool,
    /// Whether the files prove that no leader has committed these offsets.
    is_uncommitted: bool,
    /// Whether the leader is in the ISR or the ELR.
    is_leader_eligible: bool,
    /// Whether no election was forced, and the leader has its disk, as far as the present shows.
    is_orderly: bool,
    /// Whether every write to this partition waits for the whole ISR.
    needs_all_acks: bool,
}

/// What the messages of a truncation may be.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Risk {
    None,
    MayBeAcknowledged,
    MayBeCommitted,
}

impl Truncation<'_> {
    /// There is a `search` unless both brokers are in the ISR.
    fn judge(&self, search: Option<&HandoverSearch>, times: &QuorumTimes<'_>) -> Risk {
        let has_crashed = !self.is_leader_intact || search.is_some_and(|it| it.ends_in_crash);
        if has_crashed && !self.is_uncommitted {
            return Risk::MayBeCommitted;
        }

        let is_harmless = match search.map_or(Handover::WithinIsr, |it| it.result) {
            _ if !self.is_orderly => false,
            Handover::WithinIsr => {
                let left_at = search.and_then(|it| it.left_at);
                self.written.is_some_and(|written| times.was_isr_current(written, left_at))
                    || self.was_never_acknowledged()
            }
            Handover::AfterLeaderLeft => self.was_never_acknowledged(),
            Handover::Unproven => false,
        };
        if is_harmless { Risk::None } else { Risk::MayBeAcknowledged }
    }

    fn was_never_acknowledged(&self) -> bool {
        if !self.is_leader_eligible {
            return false;
        }
        if self.needs_all_acks {
            return true;
        }
        let start = self.dir.find_producer_id_start(self.disk);
        start.is_some() && start <= self.offsets.start()
    }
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
            let has_its_disk = self.has_its_disk(leader);
            for copy in replicas.iter().filter_map(|replica| replica.copy.as_ref()) {
                let is_in_isr = view.isr.contains(&copy.broker);
                // Without a leader, the election and its truncation are still to come.
                let has_started = self.leader.is_some()
                    && self.is_running(leader.broker)
                    && self.is_running(copy.broker);
                if copy.broker == leader.broker || has_started {
                    continue;
                }

                let offsets = self.find_truncated(copy, leader.copy.as_ref());
                if !offsets.is_empty() {
                    truncations.push(Truncation {
                        holder: copy.broker,
                        leader: leader.broker,
                        disk: copy.disk,
                        dir: copy.dir,
                        written: copy.summary.max_timestamp.map(Timestamp),
                        are_both_in_isr: has_its_disk
                            && is_in_isr
                            && view.isr.contains(&leader.broker),
                        is_leader_intact: self.is_running(leader.broker)
                            || leader.copy.as_ref().is_some_and(|it| self.was_flushed(it)),
                        is_uncommitted: self.is_uncommitted(&view, copy, &offsets),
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
            isr: view.isr.iter().collect(),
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

    /// Whether the last run of its broker ended in a clean shutdown. After a crash, a start that
    /// never registers leaves a file with another epoch.
    fn was_flushed(&self, copy: &ReplicaCopy<'_>) -> bool {
        let registration = self.inventory.image.cluster().brokers().get(&copy.broker);
        let epochs = copy.disk.clean_shutdown_broker_epoch.zip(registration.map(|it| it.epoch));
        copy.disk.has_clean_shutdown_file && epochs.is_none_or(|(saved, last)| saved == last)
    }

    /// Whether the files prove that these last `offsets` of `holder` were never committed.
    fn is_uncommitted(
        &self,
        view: &PartitionView<'_>,
        holder: &ReplicaCopy<'_>,
        offsets: &OffsetSet,
    ) -> bool {
        let Some(first) = offsets.start() else { return true };
        let mut copies = self.assessment.replicas.iter().filter_map(|it| it.copy.as_ref());

        // A later leader had all that was committed when it began its epoch.
        let mut epochs = copies.clone().flat_map(|copy| &copy.summary.epochs);
        if epochs.any(|&(epoch, start)| Some(epoch) > holder.last_epoch && start <= first) {
            return true;
        }

        // A leader that shuts down saves its exact high watermark. That says nothing of the messages
        // of earlier leaders, because a new leader begins with the lagging value of a follower.
        let Some(last) = LastLeader::of(view) else { return false };
        let Some(leader) = copies.find(|copy| copy.broker == last.broker) else { return false };
        let mut epochs = leader.summary.epochs.iter();
        self.was_flushed(leader)
            && leader.checkpointed.high_watermark.is_some_and(|saved| saved <= first)
            && epochs.any(|&(epoch, start)| epoch == last.epoch && start <= first)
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
            first_leaders: sure_leaders.into_iter().map(NodeId).filter(keeps_all).collect(),
            current_leader: self.current_leader.map(NodeId).filter(keeps_all),
            lacking,
        })
    }
}
