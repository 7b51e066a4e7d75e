//! Defects that only show once a replay is complete.

pub(super) mod defect_refinement;
pub(super) mod final_state;
mod unsupported_by_level;
