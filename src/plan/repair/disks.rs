//! The log directories of all nodes, each with the changes that the repair makes to it.

use super::{
    DiskEdits, NoteCode, Notes, Reason, Refusal, UnreadReplica, refuse_link, refuse_unreadable,
};
use crate::base::ids::Uuid;
use crate::base::sort::sort_by_key;
use crate::base::text::ByteSize;
use crate::evidence::log_dirs::{
    LogDir, MetaPropertiesError, PartitionDir, PartitionSummary, TopicIdFile,
};
use crate::evidence::partition_assessment::ReplicaCopy;
use crate::evidence::{Cluster, Node, RunState, is_packed_twice};
use crate::log::{LogOptions, ServerProperties};
use itertools::Itertools as _;
use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

pub(crate) const META_PROPERTIES: &str = "meta.properties";

/// One log directory.
pub(crate) struct Disk<'a> {
    pub node_id: i32,
    pub node: &'a Arc<Node>,
    /// As it is now.
    pub dir: &'a LogDir,
    pub edits: DiskEdits,
}

/// All log directories.
pub(crate) struct Disks<'a> {
    /// Sorted by node id.
    pub all: Vec<Disk<'a>>,
    /// The copies of partition directories that were given, by the path of their original.
    pub(super) replica_dirs: HashMap<PathBuf, PathBuf>,
    /// The copies of the metadata of which nothing shows the node.
    pub(super) unidentified_copies: Vec<&'a Path>,
    /// The replicas that the repair relies on, and that were not read in full.
    pub unread_replicas: Vec<UnreadReplica>,
}

impl<'a> Disks<'a> {
    pub(super) fn find(
        clusters: &'a [Cluster],
        lost_nodes: &[i32],
        notes: &mut Notes,
    ) -> Result<Self, Refusal> {
        let mut all: Vec<Disk<'a>> = Vec::new();
        let mut unidentified_copies = Vec::new();
        for node in clusters.iter().flat_map(|cluster| &cluster.nodes) {
            check_no_unfinished_apply(node)?;
            if node.run_state() == RunState::Running {
                notes.add(NoteCode::RunningNode, node.path().display(), "");
            }
            if node.id().is_none() && node.log.dir().is_some() {
                unidentified_copies.push(node.path());
            }

            // The server.properties of a lost node may still be here.
            let is_lost = node.id().is_some_and(|id| lost_nodes.contains(&id.0));
            for dir in node.log_dirs.iter().filter(|dir| dir.exists || !is_lost) {
                let disk = Disk::new(node, dir)?;
                if !all.iter().any(|known| known.is_same_as(&disk)) {
                    all.push(disk);
                    note_unchecked_data(dir, notes);
                    note_earlier_backups(dir, node.log.options(), notes);
                }
            }
        }
        sort_by_key(&mut all, |disk| {
            (disk.node_id, disk.dir.path.file_name(), disk.dir.directory_id())
        });
        Ok(Self {
            all,
            replica_dirs: HashMap::new(),
            unidentified_copies,
            unread_replicas: Vec::new(),
        })
    }

    /// Sorted.
    pub(crate) fn node_ids(&self) -> Vec<i32> {
        self.all.iter().map(|disk| disk.node_id).dedup().collect()
    }

    pub(super) fn indexes_of(&self, id: i32) -> Range<usize> {
        let start = self.all.partition_point(|disk| disk.node_id < id);
        let end = self.all.partition_point(|disk| disk.node_id <= id);
        start..end
    }

    pub(crate) fn of_node(&self, id: i32) -> &[Disk<'a>] {
        &self.all[self.indexes_of(id)]
    }

    /// The index of the disk that has a partition directory.
    pub(super) fn index_of(&self, copy: &ReplicaCopy<'_>) -> usize {
        let mut indexes = self.indexes_of(copy.broker);
        indexes
            .find(|&index| self.all[index].dir.path == copy.disk.path)
            .expect("only these disks are assessed")
    }

    pub(super) fn edits_of(&mut self, copy: &ReplicaCopy<'_>) -> &mut DiskEdits {
        let index = self.index_of(copy);
        &mut self.all[index].edits
    }

    pub(super) fn has_partitions(&self, id: i32) -> bool {
        self.of_node(id).iter().any(|disk| !disk.dir.partitions.is_empty())
    }

    pub(super) fn summaries(&self) -> impl Iterator<Item = &'a PartitionSummary> {
        let dirs = self.all.iter().flat_map(|disk| &disk.dir.partitions);
        dirs.filter_map(PartitionDir::loaded_summary)
    }

    pub(crate) fn server_properties(&self, id: i32) -> Option<&'a ServerProperties> {
        self.of_node(id).iter().find_map(|disk| disk.node.config.as_ref())
    }

    /// The values that the nodes' `server.properties` have for a key.
    pub(crate) fn static_config_values(&self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.all
            .iter()
            .filter_map(move |disk| Some(disk.node.config.as_ref()?.get(key)?.trim_ascii()))
    }

    /// The directory ids of a broker's `log.dirs`, after the repair.
    pub(crate) fn data_dir_ids(&self, id: i32) -> Vec<Uuid> {
        let disks = self.of_node(id);
        let mut ids = Vec::new();
        for disk in disks {
            let is_only_for_metadata =
                disks.len() > 1 && disk.edits.has_metadata && disk.dir.partitions.is_empty();
            if !is_only_for_metadata {
                ids.extend(disk.directory_id());
            }
        }
        ids
    }

    /// The directory id of the disk with a node's metadata, after the repair.
    pub(crate) fn metadata_dir_id(&self, id: i32) -> Uuid {
        let disk = self.of_node(id).iter().find(|disk| disk.edits.has_metadata);
        disk.and_then(Disk::directory_id).unwrap_or(Uuid::ZERO)
    }

    /// A node's log directories after the edits so far, first the one for the metadata.
    pub(crate) fn edited_log_dirs(&self, id: i32) -> Vec<LogDir> {
        let disks = self.of_node(id).iter().sorted_by_key(|disk| !disk.edits.has_metadata);
        disks.map(|disk| disk.edits.simulate(disk.dir)).collect()
    }

    /// One node for each id, with its old metadata and its corrected identities and topic ids.
    pub(super) fn identified_nodes(&self) -> Vec<Arc<Node>> {
        let mut nodes = Vec::new();
        for Disk { node_id, node, .. } in self.all.iter().filter(|disk| disk.edits.has_metadata) {
            let disks = self.of_node(*node_id);
            if disks.iter().all(|disk| Arc::ptr_eq(disk.node, node) && disk.edits.is_empty()) {
                nodes.push(Arc::clone(node));
            } else {
                let config = self.server_properties(*node_id).cloned();
                nodes.push(Arc::new(node.with_log_dirs(self.edited_log_dirs(*node_id), config)));
            }
        }
        nodes
    }

    /// Sets aside what Kafka cannot parse, and what no other edit has taken care of.
    // Checked with Kafka 4.4.0: one such file fails its log directory, but a missing one is
    // harmless.
    pub(super) fn set_malformed_files_aside(&mut self, notes: &mut Notes) {
        for Disk { dir: disk, edits, .. } in &mut self.all {
            for name in &disk.checkpoints.malformed {
                notes.add(NoteCode::MalformedFile, disk.path.join(name).display(), "");
                edits.malformed_checkpoints.push(name);
            }

            // Kafka opens a directory that is out of use too.
            let moved: HashSet<String> =
                edits.set_aside.iter().chain(&edits.restore).cloned().collect();
            for dir in disk.partitions.iter().filter(|dir| dir.suffix.is_some()) {
                let is_malformed = dir.has_malformed_epochs || dir.topic_id.damage().is_some();
                if is_malformed && !moved.contains(&*dir.name) {
                    notes.add(NoteCode::UnusedDirectory, disk.path.join(&*dir.name).display(), "");
                    edits.set_aside.push(dir.name.to_string());
                }
            }
        }
    }
}

impl<'a> Disk<'a> {
    fn new(node: &'a Arc<Node>, dir: &'a LogDir) -> Result<Self, Refusal> {
        let of_other_disk = node.log_dirs.iter().find_map(LogDir::node_id);
        let Some(node_id) = dir.node_id().or(node.id().map(|id| id.0)).or(of_other_disk) else {
            let message =
                format!("{}: the node ID is unknown without a meta.properties", dir.path.display());
            let hint = "put the node's server.properties next to it";
            return Err(Reason::MissingNodeOrDisk.refuse(message, hint));
        };
        if dir.is_foreign() {
            let message =
                format!("{} is not empty, and has no file of Kafka's", dir.path.display());
            let hint = format!("correct log.dirs in the server.properties of node {node_id}");
            return Err(Reason::Inconsistent.refuse(message, hint));
        }
        if dir.is_copy_without_segments {
            let reason = "the segments of its partitions are missing from this copy";
            return Err(refuse_unreadable(&dir.path, reason));
        }
        if let Some(file) = &node.config
            && ServerProperties::is_link_in_log_dir(&dir.storage, &file.path)
        {
            return Err(refuse_link(&file.path));
        }
        read_summaries(dir)?;
        Ok(Self { node_id, node, dir, edits: DiskEdits::default() })
    }

    /// Whether two bundles have one disk in the same state, as if each disk of a node was bundled.
    fn is_same_as(&self, other: &Self) -> bool {
        // Brokers go on writing while the quorum is dead, so equal metadata does not prove it.
        let [summaries, other_summaries] =
            [self, other].map(|disk| disk.dir.partitions.iter().map(PartitionDir::loaded_summary));
        self.node_id == other.node_id
            && is_packed_twice(self.dir, other.dir)
            && self.node.log_end() == other.node.log_end()
            && summaries.eq(other_summaries)
    }

    /// Its directory id after the repair. There may be none before 3.7-IV2.
    pub(super) fn directory_id(&self) -> Option<Uuid> {
        match &self.edits.identity {
            Some(identity) => identity.directory_id,
            None => self.dir.directory_id(),
        }
    }
}

/// The summary of each partition directory. Refuses if any part of the disk was not read: it may
/// have the newest messages.
pub(crate) fn read_summaries(disk: &LogDir) -> Result<Vec<&PartitionSummary>, Refusal> {
    if let Err(MetaPropertiesError::Unreadable(reason)) = &disk.meta_properties {
        return Err(refuse_unreadable(&disk.path.join(META_PROPERTIES), reason));
    }

    let mut summaries = Vec::new();
    for dir in &disk.partitions {
        if dir.is_link() {
            return Err(refuse_link(&disk.path.join(&*dir.name)));
        }
        if let TopicIdFile::Unreadable(reason) = &dir.topic_id {
            return Err(refuse_unreadable(&disk.path.join(&*dir.name), reason));
        }
        let Some(summary) = dir.loaded_summary() else {
            let reason = dir.summarize(disk).err();
            let reason = reason.as_deref().unwrap_or("its segments were not read");
            return Err(refuse_unreadable(&disk.path.join(&*dir.name), reason));
        };
        if let Some(name) = &summary.linked_file {
            return Err(refuse_link(&disk.path.join(&*dir.name).join(&**name)));
        }
        if let Some(name) = summary.ignored_segment_name() {
            let path = disk.path.join(&*dir.name).join(name);
            let message = format!("{} is a broken link, or not a regular file", path.display());
            let hint = "mount the disk that it points to, or put the segment in its place. If the \
                 segment is lost, move the link out of the log directory and create a new plan";
            return Err(Reason::Unreadable.refuse(message, hint));
        }
        summaries.push(summary);
    }
    Ok(summaries)
}

/// Some of the node's entries would be in a backup directory, where a repair does not see them.
fn check_no_unfinished_apply(node: &Node) -> Result<(), Refusal> {
    let Some(path) = node.interrupted_apply_dir() else { return Ok(()) };
    let message = format!("`kraftlens apply` was interrupted in {}", path.display());
    Err(Reason::Inconsistent.refuse(message, "run it again there, with or without --undo"))
}

/// `recover` itself reads all unflushed segments that are here.
fn note_unchecked_data(disk: &LogDir, notes: &mut Notes) {
    let bytes = disk.unchecked_bytes();
    if bytes > 0 && disk.has_only_summaries {
        notes.add(NoteCode::UncheckedData, disk.path.display(), ByteSize(bytes));
    }
}

fn note_earlier_backups(disk: &LogDir, options: &LogOptions, notes: &mut Notes) {
    for (_, backup) in &disk.recovery_backup_dirs {
        let Ok(old) = LogDir::read(&backup.join("old"), options) else { continue };
        for dir in old.partitions.iter().filter(|dir| dir.may_have_messages()) {
            notes.add(NoteCode::SetAsideEarlier, old.path.join(&*dir.name).display(), "");
        }
    }
}
