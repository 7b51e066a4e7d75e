//! Facts about Kafka releases: metadata.version levels, features, config definitions and code
//! names. Also has two rules shared by all higher layers: what is secret, and when a controller is
//! decommissioned.
//!
//! Facts only. None of these tables reads a log, and none is needed to read one: records are
//! decoded by the version that each carries.

pub(crate) mod admin_commands;
pub mod codes;
pub mod configs;
pub mod decommission_marker;
pub mod features;
pub mod levels;
pub mod releases;
pub(crate) mod secrets;

pub(crate) const MAX_TOPIC_NAME_LEN: usize = 249;

// Kafka: Topic.validate.
pub(crate) fn is_legal_topic_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..")
        && name.len() <= MAX_TOPIC_NAME_LEN
        && name.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'.' | b'_' | b'-'))
}
