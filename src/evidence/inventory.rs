//! What must exist according to the metadata, and what the files show of it.
//!
//! A disk or a replica that is not here is only gone if the files prove that. Otherwise it was not
//! given, and may be fine.

use super::disk_age::{disks_behind_replicas, find_outdated_disks};
use super::log_dirs::{AssignedDirs, LogDir, MetaPropertiesError, registered_dirs};
use super::{Cluster, Node, NodeIndex, RunState};
use crate::base::ids::Uuid;
use crate::image::{BrokerList, Image};
use serde::Serialize;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// What the files show of something that must exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Presence {
    /// It is here, and was read.
    Seen,
    /// The files prove that it is not where it belongs.
    Gone,
    /// It is not among the files, and may be fine.
    NotGiven,
    /// It is here, but could not be read. That is neither gone nor fine.
    Unreadable,
}

/// The disks of a cluster's brokers, compared with one state of the metadata.
#[derive(Debug)]
pub struct Inventory<'a> {
    /// The metadata that says what must exist.
    pub image: &'a Image,
    /// The nodes of which a log directory is here, by node id. All others are not given.
    pub brokers: BTreeMap<i32, BrokerInventory<'a>>,
    /// Whether the operator has said that there are no further disks. What is not here is gone
    /// then.
    pub is_complete: bool,
    /// The brokers with a directory of each topic name and partition, assigned or not.
    holders: foldhash::HashMap<(&'a str, i32), Vec<i32>>,
}

/// The disks of one broker.
#[derive(Debug)]
pub struct BrokerInventory<'a> {
    /// Its node id.
    pub id: i32,
    /// Its place among the nodes of the cluster.
    pub index: NodeIndex,
    /// Its files.
    pub node: &'a Node,
    /// Whether it runs, or how it ended.
    pub run_state: RunState,
    /// The directories that it registered, or else those of its replicas. There are none before
    /// 3.7-IV2 (KIP-858).
    pub disks: Vec<(Uuid, Presence)>,
    /// Its log directories that are from before its last run, as after a restore from a backup.
    pub outdated_disks: Vec<&'a LogDir>,
    /// Whether what it lacks cannot have been left out of a copy: its files are in their real
    /// place, or it has lost its metadata log, which nobody would leave out.
    pub(crate) shows_all_files: bool,
    /// Whether its last run was long enough to learn which partitions it leads. Finding out can
    /// take a pass through the log.
    pub(super) had_time_to_lead: OnceLock<bool>,
    /// Whether it lists only leader epochs with messages. Finding out takes a pass over its
    /// partitions.
    pub(super) omits_empty_epochs: OnceLock<bool>,
    /// Its log directories whose age only the other replicas show. Finding out takes a pass over
    /// all partitions.
    pub(super) disks_behind_replicas: OnceLock<Vec<Arc<Path>>>,
    /// The log directories of its other copies, such as backups. Kafka would not open them.
    pub(super) backups: Vec<Backup<'a>>,
}

/// A log directory of another copy of a broker.
#[derive(Clone, Copy, Debug)]
pub(super) struct Backup<'a> {
    pub disk: &'a LogDir,
    /// False for a bundle, which only shows how far each log went.
    pub has_messages: bool,
}

impl<'a> Inventory<'a> {
    /// The inventory of the nodes that a start would run.
    pub fn new(cluster: &'a Cluster, image: &'a Image) -> Self {
        let current = cluster.one_copy_per_node().into_iter();
        Self::of_nodes(current.map(|index| (index, &*cluster.nodes[index])), image)
    }

    /// The inventory of these nodes, of which no two have the same id.
    pub fn of_nodes(
        nodes: impl IntoIterator<Item = (NodeIndex, &'a Node)>,
        image: &'a Image,
    ) -> Self {
        let mut inventory = Self {
            image,
            brokers: BTreeMap::new(),
            is_complete: false,
            holders: Default::default(),
        };
        for (index, node) in nodes {
            if let Some(id) = node.id()
                && !node.log_dirs.is_empty()
            {
                inventory.add(BrokerInventory::new(id.0, index, node, image));
            }
        }
        inventory.mark_outdated_disks();
        inventory
    }

    /// Adds other copies of its nodes. They prove what a disk once had.
    pub(crate) fn add_backups(&mut self, nodes: impl IntoIterator<Item = &'a Node>) {
        for node in nodes {
            if let Some(broker) = node.id().and_then(|id| self.brokers.get_mut(&id.0))
                && broker.run_state != RunState::Running
            {
                // A bundle that has both copies was made where both have their segments.
                let is_beside = node.bundled_at == broker.node.bundled_at;
                for disk in &node.log_dirs {
                    let has_messages = is_beside || !disk.has_only_summaries;
                    broker.backups.push(Backup { disk, has_messages });
                }
            }
        }
    }

    fn mark_outdated_disks(&mut self) {
        let by_broker: Vec<_> =
            self.brokers.values().map(|broker| find_outdated_disks(self, broker)).collect();
        for (broker, disks) in self.brokers.values_mut().zip(by_broker) {
            broker.outdated_disks = disks;
        }
    }

    fn add(&mut self, broker: BrokerInventory<'a>) {
        for dir in broker.node.log_dirs.iter().flat_map(|disk| &disk.partitions) {
            let holders = self.holders.entry((dir.topic(), dir.partition)).or_default();
            if holders.last() != Some(&broker.id) {
                holders.push(broker.id);
            }
        }
        self.brokers.insert(broker.id, broker);
    }

    /// Keeps what the same disks proved before their metadata was edited. With a copy of the log,
    /// a blank disk looks like one whose partitions were left out, and a restored one looks
    /// current. So does one whose short replicas were replaced.
    pub(crate) fn keep_proofs_of(&mut self, earlier: &Inventory<'_>) {
        for (id, broker) in &mut self.brokers {
            let Some(before) = earlier.brokers.get(id) else { continue };
            broker.shows_all_files |= before.shows_all_files;
            for (directory, presence) in &mut broker.disks {
                if before.disk_presence(*directory) == Some(Presence::Gone) {
                    *presence = Presence::Gone;
                }
            }

            let mut behind = Vec::new();
            for disk in &broker.node.log_dirs {
                // With its checkpoints, a disk has got all of a newer copy.
                let mut old_disks = before.node.log_dirs.iter();
                if old_disks.any(|old| old.path == disk.path && old.checkpoints != disk.checkpoints)
                {
                    continue;
                }
                if before.is_outdated(disk) && !broker.is_outdated(disk) {
                    broker.outdated_disks.push(disk);
                }
                if disks_behind_replicas(earlier, before).contains(&disk.path) {
                    behind.push(Arc::clone(&disk.path));
                }
            }
            if !behind.is_empty() {
                broker.disks_behind_replicas = behind.into();
            }
        }
    }

    /// The brokers that have a directory with the name of a partition.
    pub(super) fn holders_of(&self, topic: &str, partition: i32) -> Vec<i32> {
        self.holders.get(&(topic, partition)).cloned().unwrap_or_default()
    }

    /// Whether any broker has a partition directory.
    pub(crate) fn has_partitions(&self) -> bool {
        !self.holders.is_empty()
    }
}

impl<'a> BrokerInventory<'a> {
    fn new(id: i32, index: NodeIndex, node: &'a Node, image: &Image) -> Self {
        let run_state = node.run_state();
        let registered = if image.cluster().brokers().contains_key(&id) {
            registered_dirs(image, id)
        } else {
            AssignedDirs::find(image, [id]).of(id).collect()
        };
        let disks = registered.iter().map(|&dir| (dir, disk_presence(node, dir, &registered)));

        let is_original =
            node.config.is_some() || node.log_dirs.iter().any(|disk| disk.has_lock_file);
        let shows_all_files = node.is_in_place() || (is_original && node.log.dir().is_none());
        Self {
            id,
            index,
            node,
            run_state,
            disks: disks.collect(),
            outdated_disks: Vec::new(),
            shows_all_files,
            had_time_to_lead: OnceLock::new(),
            omits_empty_epochs: OnceLock::new(),
            disks_behind_replicas: OnceLock::new(),
            backups: Vec::new(),
        }
    }

    /// `None` if the broker has not registered this directory id.
    pub(crate) fn disk_presence(&self, directory: Uuid) -> Option<Presence> {
        self.disks.iter().find(|(id, _)| *id == directory).map(|(_, presence)| *presence)
    }

    pub(crate) fn is_outdated(&self, disk: &LogDir) -> bool {
        self.outdated_disks.iter().any(|outdated| outdated.path == disk.path)
    }

    /// Whether its files say anything about replicas. A copy of only the metadata does not.
    pub(crate) fn shows_replicas(&self) -> bool {
        self.disks.iter().any(|(_, presence)| *presence == Presence::Gone)
            || self.node.log_dirs.iter().any(|disk| {
                self.is_complete_listing(disk)
                    || disk.checkpoints.reached_offsets().next().is_some()
            })
    }

    /// What the files show of a replica that has no directory. It is assigned to `directory`.
    pub(super) fn absent_replica(&self, topic: &str, partition: i32, directory: Uuid) -> Presence {
        let disks = &self.node.log_dirs;
        let assigned = self.disk_presence(directory);
        // A checkpoint can still name a replica that has moved to another disk.
        if let Some(presence @ (Presence::Gone | Presence::NotGiven)) = assigned {
            return presence;
        }
        if disks.iter().any(|disk| disk.checkpoints.get(topic, partition).reached().is_some()) {
            return Presence::Gone;
        }
        // A running broker may be about to create it.
        if self.run_state == RunState::Running {
            return Presence::NotGiven;
        }

        let was_searched = match disks.iter().find(|disk| disk.directory_id() == Some(directory)) {
            Some(disk) => self.is_complete_listing(disk),
            None => self.has_all_disks() && disks.iter().any(|disk| self.is_complete_listing(disk)),
        };
        if was_searched { Presence::Gone } else { Presence::NotGiven }
    }

    /// Whether a disk has all the partitions that the original has. People often copy only
    /// `meta.properties` and the metadata log.
    fn is_complete_listing(&self, disk: &LogDir) -> bool {
        // Nobody would copy what `apply` set aside, but not the partitions.
        let was_repaired = !disk.recovery_backup_dirs.is_empty();
        let is_unformatted = disk.is_empty() && disk.meta_properties == Ok(None);
        !disk.partitions.is_empty() || self.shows_all_files || is_unformatted || was_repaired
    }

    /// Whether a disk that it needs was not given. Before 3.7-IV2, only its replicas show that.
    pub(crate) fn may_have_more_disks(&self, image: &Image) -> bool {
        if self.has_all_disks() {
            return false;
        }
        if !self.disks.is_empty() {
            return true;
        }
        if !self.shows_replicas() {
            return false;
        }
        let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
        let assigned = partitions.filter(|partition| {
            image.records().is_broker_in_list(partition, BrokerList::Replicas, self.id)
        });
        let in_use = self.node.partition_dirs().filter(|(_, dir)| dir.suffix.is_none());
        assigned.count() > in_use.count()
    }

    /// Whether no further disk can have a replica.
    fn has_all_disks(&self) -> bool {
        if self.disks.is_empty() {
            return self.node.has_all_configured_disks();
        }
        self.disks.iter().all(|(_, presence)| *presence != Presence::NotGiven)
    }
}

/// What the files of a node show of one of the directories that it `registered`.
fn disk_presence(node: &Node, directory: Uuid, registered: &[Uuid]) -> Presence {
    if node.has_directory(directory) {
        return Presence::Seen;
    }
    if node.log_dirs.iter().any(may_be_any_disk) {
        return Presence::Unreadable;
    }

    // It is gone if the node has no place left for it: other disks are in all of them.
    let data_disks = node.log_dirs.iter().filter(|disk| is_data_disk(disk, registered));
    if data_disks.count() >= registered.len() || node.has_all_configured_disks() {
        Presence::Gone
    } else {
        Presence::NotGiven
    }
}

/// Whether a disk is one of the `registered` directories of its broker, or is in the place of one.
pub(crate) fn is_data_disk(disk: &LogDir, registered: &[Uuid]) -> bool {
    match disk.directory_id() {
        Some(id) if registered.contains(&id) => true,
        // A separate metadata.log.dir is never registered.
        _ => !disk.has_only_metadata(),
    }
}

/// Whether a disk has no known directory id, and is not simply blank.
fn may_be_any_disk(disk: &LogDir) -> bool {
    let is_unreadable = matches!(disk.meta_properties, Err(MetaPropertiesError::Unreadable(_)));
    is_unreadable || (disk.directory_id().is_none() && !disk.is_empty())
}
