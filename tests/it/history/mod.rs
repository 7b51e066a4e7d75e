//! The history of clusters and objects, and the activity of a log.

pub(crate) mod activity;
pub(crate) mod cluster;
#[cfg(feature = "cli")]
pub(crate) mod object;
