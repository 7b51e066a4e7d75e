//! Reading batches, files and directories.

pub(crate) mod follow;
pub(crate) mod samples;
#[cfg(feature = "cli")]
pub(crate) mod trust;
