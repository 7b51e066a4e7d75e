//! What the partition data shows of replicas whose log directory was replaced. The metadata cannot
//! tell an empty disk from one to which somebody has copied the partitions.

use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
use crate::base::lazy::get_or_init_parallel;
use crate::evidence::log_dirs::{LogDir, PartitionSummary};
use crate::evidence::series::Catalog;
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::log::{LogOptions, PartitionData, ReadDepth};
use crate::model::availability::{ReplacedReplica, ReplicaKey};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::OnceLock;

/// What a replica has after its log directory was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplicaContents {
    /// Messages from before the replacement, so it was copied.
    Copied,
    /// No such messages, but other partitions were copied from the same directory. Either it was
    /// empty already, or the copy is incomplete.
    BesideCopies,
    /// Its log began again at offset 0.
    Empty,
    /// The node's files are those of the original disk.
    OnOriginalDisk,
    /// Its files were not passed, or retention has removed the evidence.
    Unknown,
}

impl ReplicaContents {
    pub(crate) fn suggests_loss(self) -> bool {
        self != Self::Copied
    }
}

impl Cluster {
    /// The contents of each of the `replaced` replicas. `image` names their topics.
    pub(crate) fn replica_contents(
        &self,
        replaced: &BTreeMap<ReplicaKey, ReplacedReplica>,
        image: &Image,
    ) -> BTreeMap<ReplicaKey, ReplicaContents> {
        let nodes = self.one_copy_per_node().into_iter().map(|index| &self.nodes[index]);
        let nodes: BTreeMap<_, _> = nodes.map(|node| (node.id(), node)).collect();

        let mut all = BTreeMap::new();
        let mut copied_directories = BTreeSet::new();
        for (&key, replica) in replaced {
            let (_, _, broker) = key;
            let node = nodes.get(&Some(NodeId(broker)));
            let contents = node.and_then(|node| read_contents(node, key, replica, image));
            if contents == Some(ReplicaContents::Copied) {
                copied_directories.insert(replica.directories.old);
            }
            all.insert(key, contents.unwrap_or(ReplicaContents::Unknown));
        }

        for (contents, replica) in all.values_mut().zip(replaced.values()) {
            if *contents == ReplicaContents::Empty
                && copied_directories.contains(&replica.directories.old)
            {
                *contents = ReplicaContents::BesideCopies;
            }
        }
        all
    }
}

fn read_contents(
    node: &Node,
    (topic_id, partition, _): ReplicaKey,
    replica: &ReplacedReplica,
    image: &Image,
) -> Option<ReplicaContents> {
    let topic = image.topics().by_id(topic_id)?.name();
    let disks = node.log_dirs.iter().filter(|disk| !disk.is_copy_without_segments);
    let dirs = disks.filter_map(|it| Some((it, it.find_replica(topic, topic_id, partition)?)));
    // If both disks were passed, Kafka uses the new one.
    let original = Some(replica.directories.old);
    let (disk, dir) = dirs.min_by_key(|(disk, _)| disk.directory_id() == original)?;
    if disk.directory_id()? == replica.directories.old {
        return Some(ReplicaContents::OnOriginalDisk);
    }

    let log = dir.summarize(disk).ok()?;
    match oldest_epoch(&log) {
        _ if log.end_offset == Offset(0) => dir.has_segment().then_some(ReplicaContents::Empty),
        Some((epoch, _)) if replica.is_copy_if_it_has(epoch) => Some(ReplicaContents::Copied),
        Some((epoch, Offset(0))) if epoch > replica.leader_epoch => Some(ReplicaContents::Empty),
        _ => None,
    }
}

/// The leader epoch of the oldest messages, and where it begins.
fn oldest_epoch(log: &PartitionSummary) -> Option<(Epoch, Offset)> {
    if log.end_offset == Offset(0) {
        return None;
    }
    let first_read = log.batch_epochs.first().map(|range| (range.epoch, range.offsets.start));
    log.epochs.first().copied().or(first_read)
}

/// The partition directories in some paths, for the commands that otherwise read only one log.
/// They are not searched unless a replica has changed its disk.
#[derive(Debug)]
pub(crate) struct PartitionsInPaths {
    paths: Vec<PathBuf>,
    options: LogOptions,
    disks: OnceLock<BTreeMap<Uuid, IndexedDisk>>,
}

#[derive(Debug)]
struct IndexedDisk {
    disk: LogDir,
    /// Where each replica is in `disk.partitions`, by topic ID and partition.
    positions: BTreeMap<(Uuid, i32), usize>,
}

impl IndexedDisk {
    fn new(disk: LogDir) -> Self {
        let mut positions = BTreeMap::new();
        for (position, dir) in disk.partitions.iter().enumerate() {
            if dir.suffix.is_none()
                && let Some(topic) = dir.valid_topic_id()
            {
                positions.insert((topic, dir.partition), position);
            }
        }
        Self { disk, positions }
    }
}

impl PartitionsInPaths {
    pub(crate) fn new(paths: &[PathBuf], options: &LogOptions) -> Self {
        let mut options = options.clone().with_partition_depth(ReadDepth::Listing);
        options.at = None;
        options.internal.live_probe = None;
        options.internal.partition_data = None;
        // The browser may have the terminal by then.
        options.internal.partition_progress = None;
        options.internal.copy_progress = None;
        Self { paths: paths.to_vec(), options, disks: OnceLock::new() }
    }

    fn find_disks(&self) -> BTreeMap<Uuid, IndexedDisk> {
        let evidence = Catalog::find(&self.paths, &self.options).collect_newest(&[], &self.options);
        let mut disks = BTreeMap::new();
        for disk in evidence.clusters.iter().flat_map(Cluster::log_dirs) {
            if !disk.is_copy_without_segments
                && let Some(id) = disk.directory_id()
            {
                disks.insert(id, IndexedDisk::new(disk.clone()));
            }
        }
        disks
    }
}

impl PartitionData for PartitionsInPaths {
    fn oldest_leader_epoch(&self, directory: Uuid, topic: Uuid, partition: i32) -> Option<Epoch> {
        if directory.is_reserved() {
            return None;
        }
        let disks = get_or_init_parallel(&self.disks, || self.find_disks());
        let IndexedDisk { disk, positions } = disks.get(&directory)?;
        let dir = disk.partitions.get(*positions.get(&(topic, partition))?)?;
        let (epoch, _) = oldest_epoch(&dir.summarize(disk).ok()?)?;
        Some(epoch)
    }
}
