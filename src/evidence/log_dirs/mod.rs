//! A node's log directories as they are on disk, and what the metadata says about their owner.
//!
//! Of the messages, only the last few batches of each segment are read, into a
//! [`PartitionSummary`].

mod deleted_topics;
mod dir_name;
mod log_dir;
mod ownership;
mod partition_summary;

pub(crate) use deleted_topics::StateWithDeletedTopics;
pub(crate) use dir_name::{DirName, DirSuffix, METADATA_TOPIC};
pub(crate) use log_dir::{
    LogDir, MetaPropertiesError, OFFSET_CHECKPOINTS, PartitionDir, TopicIdFile,
    parse_offset_checkpoint,
};
pub(crate) use ownership::WrongOwner;
pub use partition_summary::PartitionSummary;

use crate::base::ids::{NodeId, Uuid};
use crate::image::Image;

/// The file in a backup directory of `apply` that leaves it with the last step.
pub(crate) const UNFINISHED_APPLY_MARKER: &str = "new/meta.properties";

/// The directories that a broker registered.
pub(crate) fn registered_dirs(image: &Image, node: i32) -> Vec<Uuid> {
    let broker = image.cluster().brokers().get(&node);
    let view = broker.and_then(|broker| image.broker_view(broker));
    view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect())
}

/// Whether a node is registered as a controller, or is or was a voter.
pub(crate) fn is_or_was_controller(image: &Image, node: NodeId) -> bool {
    let mut past_voters = image.quorum().voter_history().iter().flat_map(|set| &set.voters);
    image.cluster().controllers().contains_key(&node.0)
        || image.quorum().voter_ids().contains(&node)
        || past_voters.any(|voter| voter.id == node)
}
