//! Files for other people and other tools.

mod file;

pub use file::{OutputFile, OutputOptions};
