//! Files for other people and other tools.

pub mod bundle;
mod output_file;
pub(crate) mod tables;

pub(crate) use output_file::remove_partial_files;
pub use output_file::{OutputFile, OutputOptions};
