//! The integration tests, as one binary: each file of this directory is a module listed here.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on has failed")]

mod assessed;
#[cfg(feature = "cli")]
mod cases;
#[cfg(feature = "cli")]
mod cli;
mod diagnosis;
mod diff;
mod evidence;
#[cfg(feature = "cli")]
mod export;
mod history;
#[cfg(all(feature = "cli", not(feature = "exhaustive")))]
#[path = "../support/hostile/mod.rs"]
mod hostile;
mod image;
mod log;
mod model;
mod plan;
mod predict;
mod project;
mod query;
mod record;
#[cfg(feature = "cli")]
mod recover;
mod render;
#[path = "../support/mod.rs"]
mod support;
#[cfg(feature = "cli")]
mod tui;
#[path = "../../fuzz/src/zip.rs"]
mod zip;
