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
pub use broker_configs::{Agreement, BrokerConfigs, ChainLink, ConfigValue, KeyComparison, ValueGroup};
pub use controllers::{ControllerLife, ControllerState, RangeForm};
pub use effective::{ConfigSource, EffectiveConfigs, Setting};
pub use election::Candidates;
pub use endpoints::admin_endpoints;
pub use invalid_topic_configs::RefusedConfig;
pub use node_history::{LifeEvent, NodeHistory, Since};
pub use replica_filter::{Among, repeats};
pub use unclean::UncleanElections;
