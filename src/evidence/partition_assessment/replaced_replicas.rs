//! What the partition data shows of replicas whose log directory was replaced. The metadata cannot
//! tell an empty disk from one to which somebody has copied the partitions.

use crate::base::ids::{NodeId, Offset};
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::model::availability::{ReplacedReplica, ReplicaKey};
use std::collections::{BTreeMap, BTreeSet};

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
    let first_listed = log.epochs.first().copied();
    let first_read = log.batch_epochs.first().map(|range| (range.epoch, range.offsets.start));
    match first_listed.or(first_read) {
        _ if log.end_offset == Offset(0) => dir.has_segment().then_some(ReplicaContents::Empty),
        Some((epoch, _)) if epoch < replica.leader_epoch => Some(ReplicaContents::Copied),
        Some((epoch, Offset(0))) if epoch > replica.leader_epoch => Some(ReplicaContents::Empty),
        _ => None,
    }
}
