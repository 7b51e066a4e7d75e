//! The metadata log itself: growth, snapshots, transactions and producer ids.

pub(crate) mod aborted_transaction;
pub(crate) mod fast_growth;
pub(crate) mod missing_snapshot;
pub(crate) mod producer_ids;
pub(crate) mod replaced_log;
