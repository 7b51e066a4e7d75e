//! Defects that only show once a replay is complete.

pub(super) mod final_state;
pub(super) mod root_cause;
mod unsupported_by_level;
