//! What is in a path: which directories hold metadata or partitions, and which files are segments
//! and snapshots.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(super) mod fate;
pub(crate) mod file_type;
pub(crate) mod listing;
pub(crate) mod search;
