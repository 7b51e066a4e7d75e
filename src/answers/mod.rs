//! One answer for each question that a command asks, with its doubts.
//!
//! The first line, the JSON, the exit status, the report and the browser all derive from these
//! values, so they cannot disagree. Nothing here reads arguments or prints.

pub(crate) mod access;
pub(crate) mod check;
pub(crate) mod dead_node;
pub(crate) mod diff;
pub(crate) mod history;
pub(crate) mod maintenance;
pub(crate) mod other_nodes;
pub(crate) mod records;
pub(crate) mod share;
pub(crate) mod table;
