//! The log directories that brokers register and replicas are assigned to (KIP-858).

pub(crate) mod failed_directory;
pub(crate) mod foreign_directory;
pub(crate) mod foreign_log_directory;
pub(crate) mod ineffective_cordon;
mod offline_disk;
pub(crate) mod removed_directory;
pub(crate) mod replaced_directory;
