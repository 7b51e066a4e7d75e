//! Puts each partition's replicas where its data is, and makes those with the newest data its
//! leader and ISR.

use super::log_dir_scan::{Replica, TopicReplicas};
use super::nodes::NodePlanner;
use super::notes::{NoteCode, Notes};
use super::source_selection::{EPOCH_MARGIN, MetadataCopies};
use super::topics::{CONSUMER_OFFSETS_TOPIC, TopicDefinition, max_recorded_leader_epoch};
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::evidence::log_dirs::DirSuffix;
use crate::image::PartitionView;
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::ops::Range;

/// The brokers of one partition.
#[derive(Clone, Debug, Default)]
pub(super) struct Assignment {
    pub replicas: Vec<i32>,
    /// Those known to have all acknowledged messages. After the repair, the first one leads.
    pub isr: Vec<i32>,
    /// One for each replica; only set by the repair.
    pub directories: Vec<Uuid>,
    pub leader_epoch: Epoch,
    pub partition_epoch: Epoch,
    is_reassigning: bool,
}

impl Assignment {
    pub(super) fn new(view: &PartitionView<'_>) -> Self {
        Self {
            replicas: view.replicas.iter().collect(),
            isr: view.isr.iter().chain(view.elr.iter()).collect(),
            directories: Vec::new(),
            leader_epoch: view.partition.leader_epoch(),
            partition_epoch: view.partition.partition_epoch(),
            is_reassigning: view.partition.is_reassigning(),
        }
    }
}

pub(super) struct ReplicaPlacer<'a, 'b, 'c> {
    pub copies: &'a MetadataCopies<'b>,
    pub nodes: &'a mut NodePlanner<'c>,
    pub notes: &'a mut Notes,
    /// Whether the metadata proves nothing about where replicas belong.
    pub has_stale_metadata: bool,
}

impl ReplicaPlacer<'_, '_, '_> {
    pub(super) fn place_topic(
        &mut self,
        topic: &mut TopicDefinition,
        dirs: &TopicReplicas<'_>,
        is_in_metadata: bool,
    ) {
        let last = topic.partitions.keys().chain(dirs.keys()).max().copied().unwrap_or(0);
        for number in 0..=last {
            if is_in_metadata && !topic.partitions.contains_key(&number) {
                self.notes.add(
                    NoteCode::AdoptedPartition,
                    format!("partition:{}-{number}", topic.name),
                    "",
                );
            }
            let assignment =
                self.place_partition(topic, number, dirs.get(&number).map_or(&[], Vec::as_slice));
            topic.partitions.insert(number, assignment);
        }
    }

    #[expect(clippy::too_many_lines, reason = "about to be rewritten")]
    fn place_partition(
        &mut self,
        topic: &TopicDefinition,
        partition_id: i32,
        all: &[Replica<'_>],
    ) -> Assignment {
        let old = topic.partitions.get(&partition_id).cloned().unwrap_or_default();
        let original_name = format!("{}-{partition_id}", topic.name);
        let subject = &format!("partition:{original_name}");
        let rank = |replica: &Replica<'_>| {
            old.replicas.iter().position(|id| *id == replica.broker()).unwrap_or(usize::MAX)
        };
        let mut all = all.to_vec();
        let compacted_below = all
            .iter()
            .filter_map(|own| own.disk.dir.checkpoints.get(own.dir.topic(), partition_id).cleaned)
            .max();
        for own in &mut all {
            own.unexplained_gaps = if topic.may_be_compacted() {
                &[]
            } else {
                own.summary.unexplained_gaps(compacted_below)
            };
        }
        // Among equals the most complete log leads, then the longest: followers drop what is before
        // their leader's start.
        all.sort_by_key(|own| {
            (
                Reverse(own.last_epoch_and_end()),
                own.dir.suffix.is_some(),
                own.lost_ranges()
                    .map(|lost| lost.end.0.abs_diff(lost.start.0))
                    .fold(0, u64::saturating_add),
                own.summary.start_offset,
                own.uncheckpointed_last_epoch(),
                rank(own),
            )
        });
        let mut used = Vec::<Replica<'_>>::new();
        let mut loses_messages = false;
        for replica in &all {
            let leader = &all[0];
            let is_live = replica.dir.suffix.is_none();
            let is_newest = replica.last_epoch_and_end() == leader.last_epoch_and_end();
            let is_assigned = rank(replica) < usize::MAX || old.replicas.is_empty();
            let is_wanted = match replica.dir.suffix {
                _ if used.is_empty() => true,
                // The source of a finished move is stale, but all replicas of a deleted topic look
                // alike.
                Some(DirSuffix::Delete | DirSuffix::Future) => {
                    is_assigned && is_newest && leader.dir.suffix.is_some()
                }
                _ => is_assigned || self.has_stale_metadata,
            };
            if let Some(end) = replica
                .summary
                .end_after_corrupt_batch
                .filter(|end| *end > leader.summary.end_offset)
            {
                let detail =
                    format!("up to offset {} in {}", end.plus(-1), replica.path().display());
                self.notes.add(NoteCode::CorruptBatch, subject, detail);
                loses_messages = true;
            }
            if let Some(from) = self.find_divergence(topic, partition_id, replica, leader) {
                let detail = format!(
                    "offsets {from} to {} in {}",
                    replica.summary.end_offset.plus(-1),
                    replica.path().display()
                );
                self.notes.add(NoteCode::DivergedMessages, subject, detail);
                self.nodes.set_replica_aside(replica);
                loses_messages = true;
            } else if is_wanted && is_unsafe_as_follower(replica, leader) {
                self.notes.add(NoteCode::IncompleteReplica, replica.path().display(), "");
                self.nodes.set_replica_aside(replica);
            } else if is_wanted && used.iter().all(|other| other.broker() != replica.broker()) {
                if *replica.dir.name != *original_name {
                    self.notes.add(NoteCode::RestoredDirectory, replica.path().display(), "");
                    self.nodes.restore_dir_name(replica);
                }
                if let Some(epoch) = replica.uncheckpointed_last_epoch() {
                    self.notes.add(NoteCode::EpochList, replica.path().display(), "");
                    self.nodes.replace_epoch_checkpoint(replica, epoch);
                }
                used.push(*replica);
            } else if is_live || replica.dir.suffix == Some(DirSuffix::Future) {
                self.notes.add(NoteCode::UnusedDirectory, replica.path().display(), "");
                self.nodes.set_replica_aside(replica);
            }
        }
        let replicas = self.choose_brokers(&old, &used, partition_id);
        let isr: Vec<i32> = match used.first() {
            Some(leader) => used
                .iter()
                .filter(|own| own.last_epoch_and_end() == leader.last_epoch_and_end())
                .map(Replica::broker)
                .collect(),
            None => replicas.clone(),
        };
        loses_messages |= self.note_missing_segments(&all, subject)
            | self.note_lost_log_end(&old, &used, subject);
        if loses_messages && topic.name == CONSUMER_OFFSETS_TOPIC {
            self.notes.add(NoteCode::GroupOffsets, subject, "it loses messages");
        }
        if !old.replicas.is_empty() && (replicas != old.replicas || old.is_reassigning) {
            let detail =
                format!("{} -> {}", old.replicas.iter().join(","), replicas.iter().join(","));
            self.notes.add(NoteCode::Replicas, subject, detail);
        }
        if isr.len() < replicas.len() {
            let behind = replicas.iter().filter(|id| !isr.contains(id)).join(",");
            self.notes.add(
                NoteCode::ReplicaBehind,
                subject,
                format!("on {behind}; the leader is {}", isr[0]),
            );
        }
        let directory = |id: &i32| match used.iter().find(|own| own.broker() == *id) {
            Some(replica) => self.nodes.directory_ids[replica.disk_index],
            None => {
                self.nodes.data_dir_ids(*id).into_iter().exactly_one().unwrap_or(Uuid::UNASSIGNED)
            }
        };
        let epoch = all
            .iter()
            .filter_map(Replica::highest_epoch)
            .chain(max_recorded_leader_epoch(self.copies, topic, partition_id))
            .max();
        let leader_epoch =
            Epoch(epoch.map_or(0, |epoch| epoch.0.max(0)).saturating_add(EPOCH_MARGIN));
        Assignment {
            directories: replicas.iter().map(directory).collect(),
            replicas,
            isr,
            leader_epoch,
            partition_epoch: Epoch(old.partition_epoch.0.saturating_add(EPOCH_MARGIN))
                .max(leader_epoch),
            is_reassigning: false,
        }
    }

    /// The brokers with data, and as many of the former ones as it takes to keep the replication
    /// factor.
    fn choose_brokers(
        &self,
        old: &Assignment,
        used: &[Replica<'_>],
        partition_id: i32,
    ) -> Vec<i32> {
        let mut brokers: Vec<i32> = used.iter().map(Replica::broker).collect();
        for id in old.replicas.iter().filter(|id| self.nodes.brokers.contains(id)) {
            if brokers.len() < old.replicas.len() && !brokers.contains(id) {
                brokers.push(*id);
            }
        }
        if brokers.is_empty() {
            let count = old.replicas.len().clamp(1, self.nodes.brokers.len());
            brokers.extend(
                self.nodes
                    .brokers
                    .iter()
                    .cycle()
                    .skip(partition_id as usize % self.nodes.brokers.len())
                    .take(count),
            );
        } else if old.replicas.is_empty() {
            // Spread the preferred leaders.
            let shift = partition_id as usize % brokers.len();
            brokers.rotate_left(shift);
        }
        brokers
            .sort_by_key(|id| old.replicas.iter().position(|own| own == id).unwrap_or(usize::MAX));
        brokers
    }

    /// Announces the messages that the leader, the first of `all`, has lost. Returns whether there
    /// are any.
    fn note_missing_segments(&mut self, all: &[Replica<'_>], subject: &str) -> bool {
        let describe = |lost: Range<Offset>| {
            let other = all.iter().find(|own| own.summary.has_any_offset_in(&lost));
            let rescue = other
                .map(|own| format!(" (some are in {})", own.path().display()))
                .unwrap_or_default();
            format!("{} to {}{rescue}", lost.start, lost.end.plus(-1))
        };
        let ranges = all.iter().take(1).flat_map(Replica::lost_ranges).map(describe).join(", ");
        if !ranges.is_empty() {
            self.notes.add(NoteCode::MissingSegments, subject, format!("offsets {ranges}"));
        }
        !ranges.is_empty()
    }

    /// Announces the newest messages, if no disk has them. Returns whether there may be any.
    fn note_lost_log_end(&mut self, old: &Assignment, used: &[Replica<'_>], subject: &str) -> bool {
        let Some(leader) = used.first() else {
            self.notes.add(NoteCode::NoReplica, subject, "");
            return true;
        };
        let recorded = |own: &Replica<'_>| {
            own.disk.dir.checkpoints.get(own.dir.topic(), own.dir.partition).reached()
        };
        let recorded =
            used.iter().filter(|own| own.dir.suffix.is_none()).filter_map(recorded).max();
        if let Some(end) = recorded.filter(|end| *end > leader.summary.end_offset) {
            self.notes.add(
                NoteCode::ShortLog,
                subject,
                format!("offsets {} to {}", leader.summary.end_offset, end.plus(-1)),
            );
            return true;
        }
        let is_complete = |own: &Replica<'_>| {
            let is_emptied = own.dir.has_lost_newest_segment
                || own.summary.end_offset == Offset(0) && leader.has_messages();
            old.isr.contains(&own.broker()) && !is_emptied
        };
        let is_newer = old.replicas.is_empty() || leader.highest_epoch() > Some(old.leader_epoch);
        let may_be_short =
            !used.iter().any(is_complete) && (!is_newer || leader.dir.has_lost_newest_segment);
        if may_be_short {
            let detail = format!(
                "the new leader is {}, whose log ends at offset {}",
                leader.broker(),
                leader.summary.end_offset
            );
            self.notes.add(NoteCode::LastReplica, subject, detail);
        }
        may_be_short
    }

    /// The first offset of a replica's messages that the leader does not have.
    // Kafka: a follower truncates to the end of the last epoch that it shares with the leader
    // (KIP-101, KIP-279).
    fn find_divergence(
        &self,
        topic: &TopicDefinition,
        partition_id: i32,
        replica: &Replica<'_>,
        leader: &Replica<'_>,
    ) -> Option<Offset> {
        let own = replica.summary;
        let other = leader.summary;
        let split = self
            .copies
            .split_brain
            .as_ref()
            .filter(|split| split.separates(replica.disk.node, leader.disk.node));
        let is_shared = |epoch: &Epoch| {
            split.is_none_or(|split| {
                Some(*epoch) <= split.last_common_leader_epoch(topic.id, partition_id)
            })
        };
        let has = |log: &Replica<'_>, epoch: &Epoch| {
            log.summary.last_epoch == Some(*epoch)
                || log.summary.epochs.iter().any(|(own, _)| own == epoch)
        };
        let epochs = own.epochs.iter().map(|(epoch, _)| *epoch).chain(own.last_epoch);
        let shared = epochs
            .filter(|epoch| {
                Some(*epoch) <= own.last_epoch && has(leader, epoch) && is_shared(epoch)
            })
            .max();
        let end_of = |log: &Replica<'_>, epoch: Epoch| {
            let next = log.summary.epochs.iter().find(|(own, _)| *own > epoch);
            next.map_or(log.summary.end_offset, |(_, start)| log.summary.end_offset.min(*start))
        };
        let common_end =
            shared.map_or(Offset(0), |epoch| end_of(replica, epoch).min(end_of(leader, epoch)));
        // One epoch may have had two leaders. But a replica that copied a compacted log sees epochs
        // begin later.
        let are_comparable = !topic.may_be_compacted()
            && replica.uncheckpointed_last_epoch().or(leader.uncheckpointed_last_epoch()).is_none();
        let epoch_at = |log: &Replica<'_>, offset| {
            log.summary.epochs.iter().rfind(|(_, start)| *start <= offset).map(|own| own.0)
        };
        let starts = own
            .epochs
            .iter()
            .chain(&other.epochs)
            .map(|(_, start)| *start)
            .filter(|_| are_comparable);
        let differs = |start: &Offset| {
            epoch_at(replica, *start).zip(epoch_at(leader, *start)).is_some_and(|(a, b)| a != b)
        };
        let common_end = starts.filter(differs).fold(common_end, Offset::min);
        // What is before the leader's start has expired.
        let from = common_end.max(own.start_offset).max(other.start_offset);
        (!std::ptr::eq(own, other) && from < own.end_offset).then_some(from)
    }
}

/// A follower only fetches what is after its own end, and would hide what it lacks once it leads.
/// And it deletes what is before its leader's start.
// Checked with Kafka 4.4.0: a leader without a middle segment serves the rest, and nothing reports
// the gap.
fn is_unsafe_as_follower(replica: &Replica<'_>, leader: &Replica<'_>) -> bool {
    let starts_later = |one: &Replica<'_>, other: &Replica<'_>| {
        one.summary.lost_prefix().is_some() && one.summary.start_offset > other.summary.start_offset
    };
    let is_corrupt = replica.summary.end_after_corrupt_batch.is_some()
        && !std::ptr::eq(replica.summary, leader.summary);
    let hides_messages = is_corrupt
        || replica.unexplained_gaps.iter().any(|gap| leader.summary.has_any_offset_in(gap));
    starts_later(replica, leader) || starts_later(leader, replica) || hides_messages
}
