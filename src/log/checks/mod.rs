//! The consistency checks that run when a log is opened.

pub(crate) mod continuity;
pub(crate) mod file_names;
pub(super) mod fit;
pub(crate) mod missing_end;
mod missing_records;
mod record_frames;
pub(crate) mod segments;
pub(crate) mod snapshot;
pub(super) mod stretch;
