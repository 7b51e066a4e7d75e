//! Checks of the repository as a whole.

mod case_index;
#[cfg(feature = "cli")]
pub(crate) mod demo_sample;
#[cfg(feature = "cli")]
mod doc_commands;
pub(crate) mod doc_examples;
mod doc_references;
pub(crate) mod fuzz;
pub(crate) mod layers;
pub(crate) mod module_list;
pub(crate) mod runbook;
mod samples;
