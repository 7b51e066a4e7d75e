//! What the election of one broker would cut from another replica, and whether that is harmless.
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
use crate::base::ids::{Offset, Timestamp};
use crate::base::offset_set::OffsetSet;
use crate::evidence::inventory::Presence;
use crate::evidence::log_dirs::{LogDir, PartitionDir};
use crate::evidence::partition_assessment::{LastLeader, Replica, ReplicaCopy};
use crate::image::{PartitionView, Topic};
use crate::model::availability::{Handover, HandoverSearch};

/// Their coordinators answer only once a write is committed.
const COORDINATOR_TOPICS: [&str; 3] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state"];

/// What the election of one broker would cut from the replica of another.
pub(super) struct Truncation<'a> {
    pub(super) holder: i32,
    pub(super) leader: i32,
    disk: &'a LogDir,
    dir: &'a PartitionDir,
    pub(super) offsets: OffsetSet,
    /// The latest timestamp of the holder's messages.
    written: Option<Timestamp>,
    /// Whether the leader may be back from a crash, and waiting for a controller.
    pub(super) awaits_quorum: bool,
    /// Whether both are in the ISR, so that the log need not be searched.
    pub(super) are_both_in_isr: bool,
    /// Whether the leader has kept running, or has flushed its log at a shutdown.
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
pub(super) enum Risk {
    None,
    MayBeAcknowledged,
    MayBeCommitted,
}

impl Truncation<'_> {
    /// There is a `search` unless both brokers are in the ISR.
    pub(super) fn judge(&self, search: Option<&HandoverSearch>, times: &QuorumTimes<'_>) -> Risk {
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
    /// `None` if `holder` would lose nothing as a follower of `leader`.
    pub(super) fn find_truncation(
        &self,
        election: &LeaderElection<'_>,
        topic: &Topic,
        view: &PartitionView<'_>,
        holder: &ReplicaCopy<'a>,
        leader: &Replica<'_>,
    ) -> Option<Truncation<'a>> {
        let written = holder.summary.max_timestamp.map(Timestamp);
        let awaits_quorum =
            election.may_await_quorum(written) && election.may_be_running(leader.broker);
        let has_kept_running = election.is_running(leader.broker) && !awaits_quorum;

        // Without a leader, the election and its truncation are still to come.
        let has_started =
            self.leader.is_some() && has_kept_running && election.is_running(holder.broker);
        if holder.broker == leader.broker || has_started {
            return None;
        }
        let offsets = self.find_truncated(holder, leader.copy.as_ref());
        if offsets.is_empty() {
            return None;
        }

        let has_its_disk = self.has_its_disk(leader);
        let is_holder_in_isr = view.isr.contains(&holder.broker);
        let is_leader_in_isr = view.isr.contains(&leader.broker);
        Some(Truncation {
            holder: holder.broker,
            leader: leader.broker,
            disk: holder.disk,
            dir: holder.dir,
            written,
            awaits_quorum,
            are_both_in_isr: has_its_disk && is_holder_in_isr && is_leader_in_isr,
            is_leader_intact: has_kept_running
                || leader.copy.as_ref().is_some_and(|copy| self.was_flushed(copy)),
            is_uncommitted: self.is_uncommitted(view, holder, &offsets),
            offsets,
            is_leader_eligible: is_leader_in_isr || view.elr.contains(&leader.broker),
            is_orderly: has_its_disk && (is_holder_in_isr || !view.partition.is_recovering()),
            needs_all_acks: self.needs_all_acks(topic, holder.broker),
        })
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
