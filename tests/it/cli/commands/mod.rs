//! One module for each command.

pub(crate) mod audit;
pub(crate) mod explain;
pub(crate) mod info;
pub(crate) mod list;
mod prompt;
pub(crate) mod records;
pub(crate) mod shell;
pub(crate) mod tree;
pub(crate) mod verify;
