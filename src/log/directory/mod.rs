//! The files of a metadata directory: finding them, telling what they are, and choosing those that give the state.

pub(crate) mod content;
pub(crate) mod deleted;
pub(crate) mod discovery;
pub(crate) mod listing;
pub(crate) mod open;
pub(crate) mod server_properties;
pub(crate) mod side_files;
pub(crate) mod snapshot_probe;
pub(crate) mod snapshot_selection;
