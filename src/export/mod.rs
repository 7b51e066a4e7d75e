//! Files for other people and other tools.

mod file;
pub(crate) mod tables;

pub use file::{OutputFile, OutputOptions};
