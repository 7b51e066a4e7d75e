//! Where the logs of two nodes differ, and why: a split brain, an uncommitted tail, a reset or a
//! damaged header.

pub(super) mod altered;
pub(super) mod damaged_header;
pub(super) mod fork;
pub(super) mod kept_overlaps;
pub(super) mod overlap;
pub(super) mod snapshot_mismatch;
