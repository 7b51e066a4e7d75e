//! Static configs, as brokers report them or as `server.properties` has them.

pub(crate) mod client_push_policy;
pub(crate) mod client_push_size;
pub(crate) mod config_mismatch;
pub(crate) mod no_static_configs;
pub(crate) mod pending_config_change;
pub(crate) mod repeated_config;
pub(crate) mod reported_secret;
pub(crate) mod running_config_mismatch;
pub(crate) mod server_properties;
pub(crate) mod shadowed_static_config;
pub(crate) mod static_config_by_release;
pub(crate) mod static_config_drift;
pub(crate) mod tiered_storage_mismatch;
pub(crate) mod unread_config;
