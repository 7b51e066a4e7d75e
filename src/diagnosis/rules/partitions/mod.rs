//! Partition leaders and in-sync replicas.

pub(crate) mod at_min_isr;
pub(crate) mod decreasing_epoch;
pub(crate) mod invalid_partition;
pub(crate) mod offline_partition;
mod partition_event;
pub(crate) mod recovering_partition;
mod shared_broker;
pub(crate) mod single_rack;
pub(crate) mod unavailable_partition;
pub(crate) mod unclean_election;
pub(crate) mod under_min_isr;
pub(crate) mod under_replicated_partition;
