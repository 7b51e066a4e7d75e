//! Questions about single batches of a partition, beyond where its log begins and ends.

pub(super) mod aborted_transactions;
pub(super) mod replica_comparison;
pub(super) mod search;
