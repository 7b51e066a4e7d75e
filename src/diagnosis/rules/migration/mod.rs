//! The migration from ZooKeeper (KIP-866).

pub(crate) mod migration_dual_write;
pub(crate) mod migration_left_broker;
pub(crate) mod migration_never_began;
pub(crate) mod migration_waits;
pub(crate) mod shared_node_id;
pub(crate) mod skipped_migration;
