//! Brokers that are down, unregistered, shutting down or unreachable.

pub(crate) mod broker_down;
pub(crate) mod early_broker_epoch;
pub(crate) mod flapping_node;
pub(crate) mod gone_broker;
pub(crate) mod shared_endpoint;
mod stalled_reassignments;
pub(crate) mod stopping_broker;
pub(crate) mod stuck_shutdown;
pub(crate) mod unregistered_broker;
