//! The lifecycle of brokers and controllers, and where they can be reached.

mod admin_endpoints;
mod broker_phase;
mod config_route;
mod controllers;
pub(crate) mod feature_update;
pub(crate) mod ids;
mod node_history;
pub(crate) mod quorum_routes;
mod releases;
mod role;

pub(crate) use admin_endpoints::{
    admin_endpoints, admin_endpoints_without, only_broker_address, voter_address,
};
pub use broker_phase::BrokerPhase;
pub(crate) use config_route::{ConfigRoute, newer_config_tool_needed};
pub(crate) use controllers::unregistered_voters;
pub use controllers::{ControllerLifecycle, ControllerState, FeatureRangeRewrite};
pub use node_history::EventTime;
pub use node_history::{ControllerEvent, NodeHistory};
pub(crate) use node_history::{
    DeletedDefault, format_event_time, format_since, max_metadata_version,
};
pub(crate) use releases::{possible_releases, registered_max_level};
pub use role::NodeRole;
