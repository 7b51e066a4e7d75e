//! What Kafka removes from the replicas of a broker as it starts, whoever is elected.

use super::overdue_segments::find_overdue_segments;
use crate::base::ids::NodeId;
use crate::evidence::Cluster;
use crate::evidence::log_dirs::{DirSuffix, PartitionDir};
use crate::image::{Image, Partition};
use std::collections::BTreeSet;

/// Why a start may remove messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemovalCause {
    /// A setting in the brokers' files that their disks do not agree with, such as
    /// `log.retention.ms=720`.
    Retention(String),
    /// `.swap` files, which take the place of segments. Kafka does not check them first.
    // Kafka: LogLoader.load deletes the segments that they cover, and renames them.
    SwapFiles,
}

/// The replicas that may lose messages for one cause.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Removal {
    /// Why.
    pub cause: RemovalCause,
    /// The brokers that would remove them.
    pub brokers: BTreeSet<NodeId>,
    /// Each with the name of its topic, and its number.
    pub(crate) partitions: BTreeSet<(String, i32)>,
    /// The brokers with a replica of those partitions. A follower deletes what its leader has.
    pub holders: BTreeSet<NodeId>,
    /// Whether it takes a newer bundle to tell, for all of those partitions.
    pub(crate) needs_newer_bundle: bool,
}

impl Removal {
    pub(super) fn new(cause: RemovalCause) -> Self {
        Self {
            cause,
            brokers: BTreeSet::new(),
            partitions: BTreeSet::new(),
            holders: BTreeSet::new(),
            needs_newer_bundle: true,
        }
    }

    /// Adds the replica of `partition` that `broker` has in `dir`.
    pub(super) fn add(
        &mut self,
        broker: NodeId,
        dir: &PartitionDir,
        partition: &Partition,
        image: &Image,
    ) {
        self.brokers.insert(broker);
        self.partitions.insert((dir.topic().to_owned(), dir.partition));
        self.holders.extend(image.partition_view(partition).replicas.iter().map(NodeId));
    }
}

pub(crate) fn find_removals(cluster: &Cluster, image: &Image) -> Vec<Removal> {
    let mut removals = find_overdue_segments(cluster, image);
    removals.extend(find_swap_files(cluster, image));
    removals
}

fn find_swap_files(cluster: &Cluster, image: &Image) -> Option<Removal> {
    let mut found = Removal::new(RemovalCause::SwapFiles);
    for node in cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]) {
        let Some(broker) = node.id() else { continue };
        for (_, dir) in node.partition_dirs() {
            if dir.may_have_swap_file()
                && let Some(topic) = image.topics().by_name(dir.topic())
                && let Some(partition) = topic.partition(dir.partition)
                && matches!(dir.suffix, None | Some(DirSuffix::Future))
            {
                found.add(broker, dir, partition, image);
                found.needs_newer_bundle &= dir.has_swap_file.is_none();
            }
        }
    }
    (!found.brokers.is_empty()).then_some(found)
}
