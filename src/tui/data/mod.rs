//! What the views show: the current state, its diagnosis and history, and travel to other moments.

pub(crate) mod context;
pub(crate) mod copy_items;
pub(crate) mod diagnosis;
pub(crate) mod event_history;
pub(crate) mod inputs;
pub(crate) mod liveness;
pub(crate) mod log_position;
pub(crate) mod table_file;
pub(crate) mod time_travel;
pub(crate) mod troubles;
