//! A node's log directories as they are on disk, and what the metadata says about their owner.
//!
//! The segments of each partition are read into a [`PartitionSummary`].

mod batches;
mod checkpoints;
mod deleted_topics;
mod dir_name;
mod log_dir;
mod ownership;
mod partition_dir;
mod partition_summary;
mod producer_ids;
mod replica_list;
mod segment_overlap;
mod segment_scan;
mod segment_sizes;
mod wrong_epochs;

pub use batches::aborted_transactions::UnindexedAborts;
pub use batches::replica_comparison::BatchChecksum;
pub(crate) use batches::replica_comparison::{DirOnDisk, ReplicaConflicts};
pub(crate) use batches::search::find_batches;
pub(crate) use checkpoints::{
    CLEANER, OFFSET_CHECKPOINTS, parse_offset_checkpoint, read_offset_checkpoint,
};
pub use checkpoints::{Checkpointed, OffsetCheckpoints};
pub(crate) use deleted_topics::{StateWithDeletedTopics, missing_records_error};
pub use dir_name::DirSuffix;
pub(crate) use dir_name::{DirName, METADATA_TOPIC};
pub(crate) use log_dir::CLEAN_SHUTDOWN_FILE;
pub use log_dir::{LogDir, MetaPropertiesError};
pub use ownership::WrongOwner;
pub(crate) use ownership::needed_access;
pub use partition_dir::{PartitionDir, TopicIdFile};
pub use partition_summary::{LateSegment, PartitionSummary};
pub use segment_overlap::SegmentOverlap;
pub use segment_scan::{DamageKind, EpochRange, SegmentDamage};
pub use segment_sizes::SegmentSizes;
pub use wrong_epochs::WrongEpoch;

use crate::base::ids::Uuid;
use crate::image::{BrokerList, Image};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The file in a backup directory of `apply` that leaves it with the last step.
pub(crate) const UNFINISHED_APPLY_MARKER: &str = "new/meta.properties";

/// The directories that a broker registered.
pub(crate) fn registered_dirs(image: &Image, node: i32) -> Vec<Uuid> {
    let broker = image.cluster().brokers().get(&node);
    let view = broker.and_then(|broker| image.broker_view(broker));
    view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect())
}

/// The directories that the replicas of some brokers are assigned to. They outlast a registration.
#[derive(Debug)]
pub(crate) struct AssignedDirs(BTreeMap<i32, BTreeSet<Uuid>>);

impl AssignedDirs {
    /// Takes one pass over the partitions, however many `brokers` there are.
    pub(crate) fn find(image: &Image, brokers: impl IntoIterator<Item = i32>) -> Self {
        let mut dirs = BTreeMap::from_iter(brokers.into_iter().map(|id| (id, BTreeSet::new())));
        let only_broker = match dirs.keys().copied().at_most_one() {
            Ok(None) => return Self(dirs),
            Ok(only) => only,
            Err(_) => None,
        };
        for partition in image.topics().iter().flat_map(|topic| topic.partitions()) {
            // This seldom has to decode the partition.
            let has_replica =
                |id| image.records().is_broker_in_list(partition, BrokerList::Replicas, id);
            if !only_broker.is_none_or(has_replica) {
                continue;
            }
            let view = image.partition_view(partition);
            for (id, dir) in view.replicas.iter().zip(view.directories.iter()) {
                if let Some(dirs) = dirs.get_mut(&id).filter(|_| !dir.is_reserved()) {
                    dirs.insert(dir);
                }
            }
        }
        Self(dirs)
    }

    /// In the order of their IDs.
    pub(crate) fn of(&self, broker: i32) -> impl Iterator<Item = Uuid> {
        self.0.get(&broker).into_iter().flatten().copied()
    }
}
