//! One answer for each question that a command asks, as plain data: its headline, rows,
//! steps, doubts and status.
//!
//! The first line, the JSON, the exit status, the report and the browser all derive from these
//! values, so they cannot disagree. Nothing here reads arguments or prints.

pub(crate) mod access;
pub(crate) mod check;
pub(crate) mod diff;
pub(crate) mod doubts;
pub(crate) mod history;
pub(crate) mod input;
pub(crate) mod maintenance;
pub(crate) mod other_nodes;
pub(crate) mod partition;
pub(crate) mod records;
pub(crate) mod share;
pub(crate) mod stopped_cluster;
pub(crate) mod table;
pub(crate) mod tree;
