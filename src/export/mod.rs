//! Writes files for other people and tools, such as bundles and Parquet tables.

pub mod bundle;
mod output_file;
mod output_guard;
pub(crate) mod tables;

pub use output_file::{OutputFile, OutputOptions};
pub(crate) use output_file::{remove_partial_files, try_remove_partial_files};
pub(crate) use output_guard::OutputGuard;
