//! Facts derived from an image: effective configs, partition availability and leader candidates.

#![deny(clippy::indexing_slicing)]

mod availability;
mod broker_configs;
mod controllers;
mod effective;
mod election;
mod endpoints;
mod invalid_topic_configs;
mod node_history;
mod replica_filter;
mod unclean;

pub use availability::{MIN_ISR, MinIsr, PartitionCounts};
pub use broker_configs::{BrokerConfigs, ConfigAgreement, ConfigLayer, ConfigValue, KeyComparison, ValueGroup};
pub use controllers::{ControllerLifecycle, ControllerState, RangeForm};
pub use effective::{ConfigSource, EffectiveConfigs, Setting};
pub use election::LeaderCandidates;
pub use endpoints::admin_endpoints;
pub use invalid_topic_configs::InvalidTopicConfig;
pub use node_history::{ControllerEvent, EventTime, NodeHistory};
pub use replica_filter::{ReplicaSet, has_duplicates};
pub use unclean::UncleanElections;
