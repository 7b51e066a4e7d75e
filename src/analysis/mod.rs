//! Facts derived from an image: effective configs, partition availability and leader candidates.

#![deny(clippy::indexing_slicing)]

mod availability;
mod effective;
mod election;
mod endpoints;
mod invalid_topic_configs;
mod replica_filter;
mod unclean;

pub use availability::{MIN_ISR, MinIsr, PartitionCounts};
pub use effective::{ConfigSource, EffectiveConfigs, Setting};
pub use election::Candidates;
pub use endpoints::admin_endpoints;
pub use invalid_topic_configs::RefusedConfig;
pub use replica_filter::{Among, repeats};
pub use unclean::UncleanElections;
