//! What is in a directory: its segments and snapshots, the small files beside them, and the directories below it.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(crate) mod discovery;
pub(crate) mod file_type;
pub(crate) mod listing;
pub(crate) mod server_properties;
pub(crate) mod side_files;
pub(crate) mod snapshot_probe;
