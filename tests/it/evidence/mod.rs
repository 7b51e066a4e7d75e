//! What is found on the disks: nodes, their files, and how their logs relate.

#[cfg(feature = "cli")]
mod aborted_transactions;
pub(crate) mod copies;
pub(crate) mod log_dirs;
#[cfg(feature = "cli")]
mod many_nodes;
pub(crate) mod partition_summary;
pub(crate) mod snapshots_and_epochs;
#[cfg(feature = "cli")]
mod unpacking;
