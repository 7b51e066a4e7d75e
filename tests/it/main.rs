//! The integration tests, as one binary: each file of this directory is a module listed here.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on has failed")]

mod assessed;
#[cfg(feature = "cli")]
mod cases;
#[cfg(feature = "cli")]
mod cli;
#[allow(dead_code, reason = "the other test binary uses the rest")]
#[path = "../demo/mod.rs"]
mod demo;
mod diagnosis;
mod diff;
mod evidence;
mod history;
#[cfg(all(feature = "cli", not(feature = "exhaustive")))]
#[path = "../hostile/mod.rs"]
mod hostile;
mod image;
#[path = "../large/mod.rs"]
mod large;
mod log;
#[path = "../made/mod.rs"]
mod made;
mod model;
#[path = "../nodes/mod.rs"]
mod nodes;
mod plan;
mod predict;
mod project;
mod query;
#[path = "../quorum/mod.rs"]
mod quorum;
#[allow(dead_code, reason = "the other test binary uses all of it")]
#[path = "../history/mod.rs"]
mod random_history;
mod record;
mod render;
#[path = "../started/mod.rs"]
mod started;
mod support;
#[cfg(all(unix, feature = "tui"))]
mod tui;
#[path = "../../fuzz/src/zip.rs"]
mod zip;
