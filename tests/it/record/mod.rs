//! Decoding and encoding of records, and their schemas.

pub(crate) mod codegen;
pub(crate) mod decoders;
#[cfg(feature = "cli")]
pub(crate) mod schemas;
