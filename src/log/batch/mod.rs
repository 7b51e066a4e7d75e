//! The bytes of one file: batch headers, record frames, compression, and the table of all batches.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

pub(crate) mod codec;
pub(crate) mod decompression_limits;
pub(crate) mod entry;
mod folded;
pub(crate) mod header;
pub(crate) mod idle;
pub(super) mod outline;
pub(super) mod record_at_location;
pub(crate) mod records;
pub(super) mod reencoded;
pub(crate) mod scan;
pub(crate) mod scan_cache;
pub(crate) mod table;
pub(crate) mod torn_tail;
