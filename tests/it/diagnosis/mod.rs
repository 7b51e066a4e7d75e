//! The problems that are found in a cluster, and their causes.

#[cfg(feature = "cli")]
mod config_claims;
#[cfg(feature = "cli")]
mod config_effects;
mod everyday;
pub(crate) mod expected_answers;
mod findings;
pub(crate) mod invariants;
#[cfg(feature = "cli")]
mod node_files;
#[cfg(feature = "cli")]
mod ordinary_day;
#[cfg(feature = "cli")]
mod partition_counts;
#[cfg(feature = "cli")]
mod quorum_routes;
pub(crate) mod real_advice;
#[cfg(feature = "cli")]
mod removed_voters;
#[cfg(feature = "cli")]
mod replica_contents;
mod rules;
#[cfg(feature = "cli")]
mod running_voters;
#[cfg(feature = "cli")]
mod separate_causes;
#[cfg(feature = "cli")]
pub(crate) mod server_log;
#[cfg(feature = "cli")]
mod server_log_causes;
mod server_log_endings;
mod server_log_layouts;
mod server_log_runs;
#[cfg(feature = "cli")]
mod shared_causes;
#[cfg(feature = "cli")]
mod static_configs;
#[cfg(feature = "cli")]
mod unread_configs;
#[cfg(feature = "cli")]
mod whole_logs;
#[cfg(feature = "cli")]
mod working_cluster;
