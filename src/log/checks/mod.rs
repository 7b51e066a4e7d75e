//! The consistency checks that run when a log is opened.

pub(crate) mod continuity;
pub(crate) mod file_names;
pub(crate) mod files;
pub(crate) mod missing_end;
pub(crate) mod missing_records;
