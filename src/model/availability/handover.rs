//! What the metadata log shows of messages that one replica has, and that the next leader lacks.

use super::PartitionKey;
use super::earlier_changes::{Circumstances, Earlier, Question, read_backwards};
use crate::base::ids::{Offset, Timestamp};
use crate::kafka::codes::{NO_LEADER, NO_LEADER_CHANGE, leader_recovery};
use crate::log::Log;
use crate::record::{Array, PartitionChangeRecord};

/// How a partition gets from the replica that holds some messages to a leader without them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Handover {
    /// The leader was in the ISR when the holder last was, or has caught up with a replica that
    /// was.
    WithinIsr,
    /// The holder stayed in the ISR without the leader, and could acknowledge messages by itself.
    AfterLeaderLeft,
    /// In between, an election was forced, a disk was replaced, or a leader came back from a crash.
    /// Or the log does not show it.
    Unproven,
}

/// The handover of a partition from the broker `holder` to the broker `leader`.
pub(crate) struct HandoverSearch {
    partition: PartitionKey,
    holder: i32,
    /// The leader and those before it, until each has been found in an earlier ISR.
    successors: Vec<i32>,
    was_offline: bool,
    has_election: bool,
    has_new_directory: bool,
    /// When the holder left the ISR. `None` if it is still a member.
    pub(crate) left_at: Option<Timestamp>,
    /// Whether the partition is offline because one of the successors has crashed.
    pub(crate) ends_in_crash: bool,
    /// It is [`Handover::Unproven`] until the log shows more.
    pub(crate) result: Handover,
}

impl HandoverSearch {
    pub(crate) fn new(partition: PartitionKey, holder: i32, leader: i32) -> Self {
        Self {
            partition,
            holder,
            successors: vec![leader],
            was_offline: false,
            has_election: false,
            has_new_directory: false,
            left_at: None,
            ends_in_crash: false,
            result: Handover::Unproven,
        }
    }

    /// Finds the results as of the record at offset `last`.
    pub(crate) fn run_all(searches: &mut [Self], log: &Log, last: Offset) {
        read_backwards(log, last, searches);
    }

    fn see_isr(&mut self, isr: Array<'_, i32>) -> bool {
        self.successors.retain(|id| !isr.contains(id));
        if !isr.contains(&self.holder) {
            return false;
        }
        self.conclude();
        true
    }

    fn conclude(&mut self) {
        let is_within_isr = self.successors.is_empty();
        self.result = if is_within_isr { Handover::WithinIsr } else { Handover::AfterLeaderLeft };
    }

    fn see_change(&mut self, change: &PartitionChangeRecord<'_>, batch: &Circumstances) -> bool {
        if let Some(isr) = change.isr.value() {
            if self.see_isr(isr) {
                return true;
            }
            self.left_at = Some(batch.time);
        }

        match change.leader.value() {
            NO_LEADER_CHANGE => {}
            NO_LEADER => {
                self.was_offline = true;
                if self.is_crash_of_successor(batch) {
                    // It has led again with whatever it had left, so its files show no loss.
                    if self.has_election {
                        return true;
                    }
                    self.ends_in_crash = true;
                }
            }
            elected => {
                self.has_election = true;
                self.successors.push(elected);
            }
        }
        // Only the last replica of an offline partition keeps its right to lead on a new disk.
        self.has_new_directory |= change.directories.value().is_some();
        (self.has_new_directory && self.was_offline)
            || change.leader_recovery_state.value() != leader_recovery::NO_CHANGE
    }

    /// For a batch that leaves the partition without a leader. If it stops no broker, the leader has
    /// lost a disk, or has registered again before it was fenced.
    fn is_crash_of_successor(&self, batch: &Circumstances) -> bool {
        let stops_successor = batch.stopping.iter().any(|id| self.successors.contains(id));
        !batch.is_controlled_shutdown && (stops_successor || batch.stopping.is_empty())
    }
}

impl Question for HandoverSearch {
    fn partition(&self) -> PartitionKey {
        self.partition
    }

    fn see(&mut self, record: Earlier<'_>) -> bool {
        match record {
            Earlier::Change(change, batch) => self.see_change(change, batch),
            Earlier::Snapshot(state) => self.see_isr(state.isr),
            Earlier::Creation(created) => {
                // A replica that has never been in the ISR has only fetched from those that were.
                if !self.see_isr(created.isr) {
                    self.conclude();
                }
                true
            }
        }
    }
}
