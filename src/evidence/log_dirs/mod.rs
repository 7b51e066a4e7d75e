//! A node's log directories as they are on disk, and what the metadata says about their owner.
//!
//! The segments of each partition are read into a [`PartitionSummary`].

mod batch_search;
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

pub(crate) use batch_search::find_batches;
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
use crate::image::Image;

/// The file in a backup directory of `apply` that leaves it with the last step.
pub(crate) const UNFINISHED_APPLY_MARKER: &str = "new/meta.properties";

/// The directories that a broker registered.
pub(crate) fn registered_dirs(image: &Image, node: i32) -> Vec<Uuid> {
    let broker = image.cluster().brokers().get(&node);
    let view = broker.and_then(|broker| image.broker_view(broker));
    view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect())
}
