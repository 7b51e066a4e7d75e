//! Facts derived from an image: effective configs, partition availability and leader candidates.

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

pub(crate) use admin_endpoints::admin_endpoints;
pub(crate) use availability::MIN_ISR;
pub use availability::{AvailabilityCounts, MinIsr};
pub(crate) use broker_configs::{BrokerConfigs, ConfigAgreement, ConfigLayer, ConfigValue, KeyComparison, ValueGroup};
pub use controllers::{ControllerLifecycle, ControllerState, FeatureRangeForm};
pub use effective_configs::{ConfigSource, EffectiveConfigs, Setting};
pub(crate) use leader_candidates::LeaderCandidates;
pub(crate) use node_history::EventTime;
pub use node_history::{ControllerEvent, NodeHistory};
pub(crate) use replica_set::{ReplicaSet, has_duplicates};
pub(crate) use unclean_election::UncleanElectionPolicy;
