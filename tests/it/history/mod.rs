//! The history of clusters and objects, and the activity of a log.

pub(crate) mod cluster;
pub(crate) mod log_activity;
#[cfg(feature = "cli")]
pub(crate) mod object;
