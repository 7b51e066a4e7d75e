//! What follows from a state: the configs in force, how available partitions are, and who may lead them.

#![deny(clippy::indexing_slicing)]

mod availability;
mod effective;
mod election;
mod invalid_topic_configs;
mod replica_filter;
mod unclean;

pub use availability::{MIN_ISR, MinIsr, PartitionCounts};
pub use effective::{ConfigSource, EffectiveConfigs, Setting};
pub use election::Candidates;
pub use invalid_topic_configs::RefusedConfig;
pub use replica_filter::{Among, repeats};
pub use unclean::UncleanElections;
