//! The bytes of one file: batch headers, record frames, compression, and the table of all batches.

pub(crate) mod chunked_list;
pub(crate) mod codec;
pub(crate) mod header;
pub(crate) mod legacy;
pub(crate) mod limits;
pub(crate) mod lz4;
pub(crate) mod records;
pub(crate) mod scan;
pub(crate) mod table;
