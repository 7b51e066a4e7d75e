//! The migration from ZooKeeper (KIP-866).

pub(crate) mod migration_dual_write;
pub(crate) mod migration_not_enabled;
pub(crate) mod migration_pending;
pub(crate) mod shared_node_id;
pub(crate) mod skipped_migration;
pub(crate) mod zk_broker_after_migration;
