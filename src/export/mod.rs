//! Files for other people and other tools.

pub mod bundle;
mod file;
pub(crate) mod tables;

pub use file::{OutputFile, OutputOptions};
