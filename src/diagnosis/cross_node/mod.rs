//! The rules and the checks of configurations that need more than one node.

pub(super) mod config_conflicts;
pub(crate) mod config_files;
mod contradictions;
mod mistyped_log_dirs;
pub(super) mod rule_causes;
pub(super) mod start_checks;
mod undeleted_topic;
mod unmatched_config;
pub(super) mod voter_addresses;
