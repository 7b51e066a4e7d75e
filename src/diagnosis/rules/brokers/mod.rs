//! Brokers that are down, unregistered, shutting down or unreachable.

pub(crate) mod broker_down;
pub(crate) mod flapping_node;
pub(crate) mod future_broker_epoch;
pub(crate) mod shared_endpoint;
pub(crate) mod stale_broker;
pub(crate) mod stalled_reassignments;
pub(crate) mod stopping_broker;
pub(crate) mod unregistered_broker;
