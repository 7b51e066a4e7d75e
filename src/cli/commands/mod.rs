//! One module for each command: its arguments, whose doc comments are the help, and the function that runs it.

pub(crate) mod browse;
pub(crate) mod check;
pub(crate) mod completions;
pub(crate) mod diff;
pub(crate) mod explain;
pub(crate) mod growth;
pub(crate) mod help;
pub(crate) mod history;
pub(crate) mod list;
pub(crate) mod preflight;
pub(crate) mod records;
pub(crate) mod shell;
pub(crate) mod tree;
pub(crate) mod whatif;
