//! Writers of machine-readable formats.

pub(crate) mod chunks;
