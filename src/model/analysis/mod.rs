//! Facts derived from an image: effective configs, partition availability and leader candidates.

#![deny(clippy::indexing_slicing)]

mod admin_endpoints;
mod availability;
mod broker_configs;
mod controllers;
mod effective_configs;
mod invalid_topic_configs;
mod leader_candidates;
mod node_history;
mod replica_set;
mod unclean_election;

pub use admin_endpoints::admin_endpoints;
pub use availability::{MIN_ISR, MinIsr, PartitionCounts};
pub use broker_configs::{BrokerConfigs, ConfigAgreement, ConfigLayer, ConfigValue, KeyComparison, ValueGroup};
pub use controllers::{ControllerLifecycle, ControllerState, RangeForm};
pub use effective_configs::{ConfigSource, EffectiveConfigs, Setting};
pub use invalid_topic_configs::InvalidTopicConfig;
pub use leader_candidates::LeaderCandidates;
pub use node_history::{ControllerEvent, EventTime, NodeHistory};
pub use replica_set::{ReplicaSet, has_duplicates};
pub use unclean_election::UncleanElections;
