//! A damaged log: where Kafka truncates it at a start, which batches follow the damage, and which of them are applied.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(super) mod kafka_log_loader;
pub(crate) mod kafka_truncation;
mod resync;
pub(crate) mod salvage;
mod span_crc;
pub(crate) mod trust_mode;
