//! Dynamic configs and quotas.

pub(crate) mod connection_limit;
pub(crate) mod dropped_config;
pub(super) mod dynamic_overrides;
pub(crate) mod elr_min_isr;
pub(crate) mod ignored_broker_config;
pub(crate) mod ip_quota_by_name;
pub(crate) mod leftover_throttle;
pub(crate) mod orphan_broker_config;
pub(crate) mod orphan_topic_config;
pub(crate) mod refused_thread_count;
pub(crate) mod refused_topic_config;
