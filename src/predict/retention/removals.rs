//! What Kafka removes from the replicas of a broker as it starts, whoever is elected.

use super::overdue_segments::find_overdue_segments;
use super::risky_files::{RiskyFile, find_risky_files};
use crate::base::ids::NodeId;
use crate::evidence::Cluster;
use crate::evidence::log_dirs::PartitionDir;
use crate::image::{Image, Partition};
use std::collections::BTreeSet;

/// Why a start may remove messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemovalCause {
    /// A setting in the brokers' files that their disks do not agree with, such as
    /// `log.retention.ms=720`.
    Retention(String),
    /// A file beside the segments, which Kafka trusts more than those.
    File(RiskyFile),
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
    /// Whether the cause is a limit in a file that the broker cannot have run with.
    pub(crate) is_edited_limit: bool,
}

impl Removal {
    pub(super) fn new(cause: RemovalCause) -> Self {
        Self {
            cause,
            brokers: BTreeSet::new(),
            partitions: BTreeSet::new(),
            holders: BTreeSet::new(),
            needs_newer_bundle: true,
            is_edited_limit: false,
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
    removals.extend(find_risky_files(cluster, image));
    removals
}
