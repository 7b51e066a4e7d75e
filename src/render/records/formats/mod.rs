//! The formats of `records`, and the walk over batches and records that feeds them.

pub(crate) mod csv;
pub(crate) mod dump_log;
pub(crate) mod filter;
pub(crate) mod formatter;
mod hex_dump;
pub(crate) mod jsonl;
pub(crate) mod text;
pub(crate) mod walk;
