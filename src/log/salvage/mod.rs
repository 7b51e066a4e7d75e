//! Which batches follow the damage in a log, and which of them are applied.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod resync;
mod span_crc;
pub(crate) mod tail;
pub(crate) mod trust_mode;
