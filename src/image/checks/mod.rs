//! Problems found during a replay, other than conflicts between one record and the image.

pub(crate) mod retired_records;
pub(crate) mod root_cause;
pub(crate) mod shared_directories;
pub(crate) mod unsupported_by_level;
