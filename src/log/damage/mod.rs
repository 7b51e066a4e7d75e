//! A damaged log: where Kafka truncates it at a start, which batches follow the damage, and which of them are applied.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(super) mod kafka_recovery;
pub(crate) mod kafka_truncation;
mod resync;
mod span_crc;
pub(crate) mod tail;
pub(crate) mod trust_mode;
