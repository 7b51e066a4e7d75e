//! A replica as it is on a broker's disk. The metadata does not have these, so they are supplied.

use crate::base::ids::{Offset, Timestamp, Uuid};
use crate::base::text::named;
use std::path::Path;
use std::sync::Arc;

/// One partition directory. A value is `None` if the files do not show it.
#[derive(Clone, Debug)]
pub(crate) struct Replica {
    pub topic: String,
    pub partition: i32,
    pub topic_id: Option<Uuid>,
    pub broker: Option<i32>,
    /// The log directory.
    pub log_dir: Arc<Path>,
    /// The name of its own directory.
    pub dir_name: Arc<str>,
    pub state: Option<ReplicaState>,
    /// Of its segments, without their indexes.
    pub size_bytes: Option<u64>,
    /// Of the files that are no part of its log.
    pub leftover_bytes: Option<u64>,
    /// Whether values are missing because its files could not be read.
    pub is_unreadable: bool,
    pub start_offset: Option<Offset>,
    /// The offset after its last message.
    pub end_offset: Option<Offset>,
    pub high_watermark: Option<Offset>,
    /// The timestamp of its newest message.
    pub last_write: Option<Timestamp>,
}

named! {
    /// What the metadata, or the suffix of its directory, says about a replica.
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub(crate) enum ReplicaState {
        Leader = "leader",
        InSync = "in-sync",
        OutOfSync = "out-of-sync",
        /// The metadata has no such partition on this broker.
        Unassigned = "unassigned",
        Future = "future",
        Stray = "stray",
        Deleted = "deleted",
    }
}
