//! Facts about Kafka releases: metadata.version levels, features, config definitions and the names
//! of numeric codes. This module also defines what counts as a secret, and when a controller counts
//! as decommissioned.
//!
//! These tables never read a log, and are not needed to read one, because each record is decoded
//! according to its own version.

pub(crate) mod admin_commands;
pub mod codes;
pub mod configs;
pub mod decommission_marker;
pub(crate) mod distribution;
pub mod features;
pub(crate) mod hosts;
pub mod levels;
pub mod releases;
pub(crate) mod scram;
pub(crate) mod secrets;
pub(crate) mod timing;

pub(crate) const MAX_TOPIC_NAME_LEN: usize = 249;

/// Internal topics, which brokers create on demand.
// Kafka: org.apache.kafka.common.internals.Topic.INTERNAL_TOPICS.
pub(crate) const INTERNAL_TOPICS: [&str; 3] =
    ["__consumer_offsets", "__transaction_state", "__share_group_state"];

// Kafka: Topic.validate.
pub(crate) fn is_legal_topic_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..")
        && name.len() <= MAX_TOPIC_NAME_LEN
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-'))
}
