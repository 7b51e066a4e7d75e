//! Files for other people and other tools.

pub mod bundle;
mod output_file;
pub(crate) mod tables;

pub use output_file::{OutputFile, OutputOptions};
