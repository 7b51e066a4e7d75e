//! Reading a damaged log: finding batches after the damage, and deciding which ones to apply.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod resync;
mod span_crc;
pub(crate) mod tail;
pub(crate) mod trust_mode;
