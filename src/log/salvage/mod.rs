//! Reading a damaged log: finding batches after the damage, and deciding which ones to apply.

pub(crate) mod resync;
pub(crate) mod span_crc;
pub(crate) mod trust;
