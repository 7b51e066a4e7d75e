//! What the views show: the current state, its diagnosis and history, and travel to other moments.

pub(crate) mod context;
pub(crate) mod events;
pub(crate) mod health;
pub(crate) mod inputs;
pub(crate) mod moment;
pub(crate) mod time_travel;
