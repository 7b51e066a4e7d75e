//! One assessment of each partition: how far it was committed, and which disk has which offsets.
//!
//! Every statement about missing messages rests on this, in a diagnosis and in a repair.

pub(super) mod assumption;
mod committed;
mod divergence;
mod last_leader;
mod log_start;
mod misplaced;
mod old_disks;
pub(super) mod replaced_replicas;
mod replica_copy;
pub(crate) mod topic_configs;
mod truncation;

pub(crate) use last_leader::LastLeader;
pub use replica_copy::ReplicaCopy;

use super::Assumption;
use super::disk_age::{lacks_last_epoch, omits_empty_epochs};
use super::inventory::{BrokerInventory, Inventory, Presence};
use super::log_dirs::{Checkpointed, DirSuffix, LogDir, PartitionDir};
use crate::base::ids::{Offset, Uuid};
use crate::base::offset_set::OffsetSet;
use crate::image::PartitionView;

/// What all disks together show of one partition.
#[derive(Debug)]
pub struct PartitionAssessment<'a> {
    /// The offsets that were committed, and that retention has not removed.
    pub committed: OffsetSet,
    /// False if more may have been committed: every in-sync replica is gone, outdated or damaged
    /// at its end, and no high watermark is left. In a repair, a malformed checkpoint counts too.
    pub is_end_known: bool,
    /// One for each assigned broker. If the metadata lacks the partition, one for each broker that
    /// has it in use.
    pub replicas: Vec<Replica<'a>>,
    /// Its other directories: `-stray`, `-delete`, duplicates, and those on other brokers.
    pub spare_copies: Vec<ReplicaCopy<'a>>,
    /// The directories with its name that have the log of another partition. Their replicas are
    /// gone.
    pub misplaced: Vec<ReplicaCopy<'a>>,
}

/// A replica that must exist.
#[derive(Debug)]
pub struct Replica<'a> {
    /// The id of its broker.
    pub broker: i32,
    /// The directory id that it is assigned to, which may be a reserved one.
    pub directory: Uuid,
    /// Whether the controller counts on it to have every committed message: it is in the ISR, or an
    /// eligible leader replica (KIP-966).
    pub is_in_sync: bool,
    /// What the files show of it.
    pub presence: Presence,
    /// The directory that the broker would open. It is there exactly if the replica is seen.
    pub copy: Option<ReplicaCopy<'a>>,
    /// That directory, if its segments could not be read.
    pub unread_dir: Option<&'a PartitionDir>,
    /// The high watermark in its broker's checkpoints, which outlives the directory.
    pub high_watermark: Option<Offset>,
    /// The log directory of another copy of its broker that has committed messages beyond its end.
    /// `high_watermark` covers them.
    pub newer_backup: Option<&'a LogDir>,
}

impl<'a> PartitionAssessment<'a> {
    /// All its directories that were read, those of the replicas first.
    pub fn copies(&self) -> impl Iterator<Item = &ReplicaCopy<'a>> {
        let in_use = self.replicas.iter().filter_map(|replica| replica.copy.as_ref());
        in_use.chain(&self.spare_copies)
    }

    /// The committed offsets that are on some disk.
    pub fn existing(&self) -> OffsetSet {
        self.committed.without(&self.gone())
    }

    /// The committed offsets that are on none of the disks that were read.
    pub fn gone(&self) -> OffsetSet {
        self.copies().fold(self.committed.clone(), |rest, copy| rest.without(&copy.holds))
    }
}

impl Replica<'_> {
    /// Whether the files do not show what it has.
    pub fn is_unknown(&self) -> bool {
        matches!(self.presence, Presence::NotGiven | Presence::Unreadable)
    }
}

/// Identifies a partition. Directories and checkpoints have the name of its topic.
#[derive(Clone, Copy)]
struct PartitionKey<'k> {
    topic: &'k str,
    topic_id: Uuid,
    partition: i32,
    /// Whether other metadata than that of the inventory has its topic compacted.
    is_compacted: bool,
}

impl PartitionKey<'_> {
    /// Its directories on a disk. One in use that lacks a valid topic id counts by its name.
    fn dirs_on(self, disk: &LogDir) -> impl Iterator<Item = &PartitionDir> {
        disk.dirs_named(self.topic, self.partition).iter().filter(move |dir| {
            dir.valid_topic_id().map_or(dir.suffix.is_none(), |id| id == self.topic_id)
        })
    }

    fn is_checkpointed_on(self, disk: &LogDir) -> bool {
        // The first lookup is the cheaper one, and rules out most disks.
        disk.checkpoints.get(self.topic, self.partition).high_watermark.is_some()
            && self.checkpointed_on(disk).high_watermark.is_some()
    }

    /// Its entries in the checkpoints of a disk, unless they may be those of an earlier topic with
    /// the same name.
    fn checkpointed_on(self, disk: &LogDir) -> Checkpointed {
        if self.has_namesake_on(disk) {
            return Checkpointed::default();
        }
        disk.checkpoints.get(self.topic, self.partition)
    }

    /// Whether a disk has a directory of an earlier topic with the same name.
    fn has_namesake_on(self, disk: &LogDir) -> bool {
        disk.dirs_named(self.topic, self.partition).iter().any(|dir| {
            dir.suffix != Some(DirSuffix::Stray)
                && dir.valid_topic_id().is_some_and(|id| id != self.topic_id)
        })
    }
}

impl<'a> Inventory<'a> {
    /// Assesses a partition, which the metadata need not have. It reads no file.
    pub fn assess(&self, topic: &str, topic_id: Uuid, partition: i32) -> PartitionAssessment<'a> {
        let known =
            self.image.topics().by_id(topic_id).and_then(|topic| topic.partition(partition));
        let Some(known) = known else {
            return self.assess_unassigned(topic, topic_id, partition, false);
        };

        let key = PartitionKey { topic, topic_id, partition, is_compacted: false };
        let view = self.image.partition_view(known);
        let replicas = assigned_replicas(&view);
        let mut copies = replica_copy::find_copies(self, key);
        if let Some(leader) = LastLeader::of(&view) {
            leader.mark_lost_tail(self, &mut copies);
        }
        if replicas.len() == 1 {
            for copy in &mut copies {
                let broker = &self.brokers[&copy.broker];
                if !lacks_last_epoch(self, broker, copy.dir) {
                    continue;
                }
                if omits_empty_epochs(self, broker) {
                    copy.assume(Assumption::EpochsWithoutMessages, OffsetSet::default());
                } else {
                    copy.is_outdated = true;
                }
            }
        }
        self.assess_replicas(key, replicas, copies)
    }

    /// Assesses a partition by the disks alone, because its assignment is unknown or outdated.
    pub(crate) fn assess_unassigned(
        &self,
        topic: &str,
        topic_id: Uuid,
        partition: i32,
        is_compacted: bool,
    ) -> PartitionAssessment<'a> {
        let key = PartitionKey { topic, topic_id, partition, is_compacted };
        let copies = replica_copy::find_copies(self, key);

        // Nothing shows which replicas were in sync.
        let mut replicas = Vec::new();
        for (&id, broker) in &self.brokers {
            let is_in_use =
                copies.iter().any(|copy| copy.broker == id && copy.dir.suffix.is_none());
            if is_in_use || broker.node.log_dirs.iter().any(|disk| key.is_checkpointed_on(disk)) {
                replicas.push(Replica::not_given(id, Uuid::UNASSIGNED, false));
            }
        }
        self.assess_replicas(key, replicas, copies)
    }

    /// Whether a running broker has a replica of a partition without a leader. Nothing is written
    /// to that, although another broker may just have reported a new directory for its own.
    fn is_at_rest(
        &self,
        broker: &BrokerInventory<'_>,
        key: PartitionKey<'_>,
        copies: &[ReplicaCopy<'_>],
    ) -> bool {
        let topic = self.image.topics().by_id(key.topic_id);
        let partition = topic.and_then(|topic| topic.partition(key.partition));
        broker.node.is_running()
            && partition.is_some_and(|partition| partition.is_offline())
            && copies.iter().any(|copy| copy.broker == broker.id && copy.dir.suffix.is_none())
    }

    fn assess_replicas(
        &self,
        key: PartitionKey<'_>,
        mut replicas: Vec<Replica<'a>>,
        mut copies: Vec<ReplicaCopy<'a>>,
    ) -> PartitionAssessment<'a> {
        let mut misplaced = Vec::new();
        if copies.iter().any(|copy| misplaced::contradicts(copy.summary, copies[0].summary)) {
            (misplaced, copies) = copies.into_iter().partition(|copy| self.is_misplaced(copy.dir));
        }

        for replica in &mut replicas {
            if let Some(broker) = self.brokers.get(&replica.broker)
                && (!broker.node.is_changing(key.topic_id, key.partition)
                    || self.is_at_rest(broker, key, &copies))
            {
                replica.locate(broker, key, &mut copies);
            }
            if replica.presence == Presence::Unreadable
                && misplaced.iter().any(|copy| copy.broker == replica.broker)
            {
                replica.presence = Presence::Gone;
                replica.unread_dir = None;
            }
            if self.is_complete && replica.presence == Presence::NotGiven {
                replica.presence = Presence::Gone;
            }
        }

        old_disks::doubt_only_replica(self, &mut replicas);
        old_disks::add_newer_backups(self, key, &mut replicas);
        committed::mark_diverged(&mut replicas);
        // A repair sets such a file aside. Until then, the diagnosis reports the file itself.
        let loses_end = self.is_complete && committed::is_end_in_malformed_checkpoint(&replicas);
        PartitionAssessment {
            committed: committed::committed_offsets(&replicas, &copies),
            is_end_known: !loses_end && committed::is_end_known(&replicas, &copies),
            replicas,
            spare_copies: copies,
            misplaced,
        }
    }
}

fn assigned_replicas<'a>(view: &PartitionView<'_>) -> Vec<Replica<'a>> {
    let mut in_sync: Vec<i32> = view.isr.iter().chain(view.eligible_replicas()).collect();
    if in_sync.is_empty() {
        in_sync.extend(view.last_known_elr.iter());
    }
    let assignments = view.replicas.iter().zip(view.directories.iter());
    assignments
        .map(|(broker, directory)| Replica::not_given(broker, directory, in_sync.contains(&broker)))
        .collect()
}

impl<'a> Replica<'a> {
    fn not_given(broker: i32, directory: Uuid, is_in_sync: bool) -> Self {
        let presence = Presence::NotGiven;
        Self {
            broker,
            directory,
            is_in_sync,
            presence,
            copy: None,
            unread_dir: None,
            high_watermark: None,
            newer_backup: None,
        }
    }

    /// Searches the disks of its broker, and takes its directory out of `copies`.
    fn locate(
        &mut self,
        broker: &BrokerInventory<'a>,
        key: PartitionKey<'_>,
        copies: &mut Vec<ReplicaCopy<'a>>,
    ) {
        let disks = &broker.node.log_dirs;
        let current_disks = disks.iter().filter(|disk| !broker.is_outdated(disk));
        self.high_watermark =
            current_disks.filter_map(|disk| key.checkpointed_on(disk).high_watermark).max();

        // Of duplicates, which stop the broker, the operator will keep the fullest.
        let opened = copies
            .iter()
            .enumerate()
            .filter(|(_, copy)| copy.broker == self.broker && self.opens(copy.disk, copy.dir))
            .max_by_key(|(_, copy)| copy.holds.count());
        if let Some((index, _)) = opened {
            self.copy = Some(copies.remove(index));
            self.presence = Presence::Seen;
            return;
        }

        let unread = disks
            .iter()
            .find_map(|disk| Some((disk, key.dirs_on(disk).find(|dir| self.opens(disk, dir))?)));
        self.unread_dir = unread.map(|(_, dir)| dir);
        self.presence = match unread {
            Some((disk, _)) if disk.is_copy_without_segments => Presence::NotGiven,
            Some(_) => Presence::Unreadable,
            None => broker.absent_replica(key.topic, key.partition, self.directory),
        };
    }

    /// Whether the broker takes a directory of this partition as the replica.
    // Kafka: LogManager.recoverAbandonedFutureLogs promotes a future replica on the assigned disk.
    fn opens(&self, disk: &LogDir, dir: &PartitionDir) -> bool {
        match dir.suffix {
            None => true,
            Some(DirSuffix::Future) => disk.directory_id() == Some(self.directory),
            Some(DirSuffix::Stray | DirSuffix::Delete) => false,
        }
    }
}
