//! What Kafka's log recovery does with a damaged log at a start.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(super) mod log_loader;
pub(crate) mod truncation;
