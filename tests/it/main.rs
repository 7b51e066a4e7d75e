//! The integration tests, as one binary: each file of this directory is a module listed here.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on has failed")]

mod activity;
mod assessed;
mod audit;
#[cfg(feature = "cli")]
mod broker_configs;
#[cfg(all(unix, feature = "tui"))]
mod browser;
#[cfg(feature = "cli")]
mod cases;
#[cfg(feature = "cli")]
mod cli;
mod cluster_history;
mod codegen;
mod compare;
#[allow(dead_code, reason = "the other test binary uses the rest")]
#[path = "../demo/mod.rs"]
mod demo;
#[cfg(feature = "cli")]
mod demo_sample;
mod details;
mod diagnosis;
mod diff;
mod every_kind;
mod followed;
mod fuzz;
mod histories;
#[cfg(feature = "cli")]
mod history_command;
#[cfg(all(feature = "cli", not(feature = "exhaustive")))]
#[path = "../hostile/mod.rs"]
mod hostile;
mod impact;
mod invariants;
mod kafka_tree;
#[path = "../large/mod.rs"]
mod large;
mod layers;
mod listed;
mod log_dirs;
mod log_samples;
#[path = "../made/mod.rs"]
mod made;
#[cfg(feature = "cli")]
mod next_release;
#[path = "../nodes/mod.rs"]
mod nodes;
mod partitions;
mod plans;
#[cfg(feature = "cli")]
mod preflight;
#[path = "../quorum/mod.rs"]
mod quorum;
#[allow(dead_code, reason = "the other test binary uses all of it")]
#[path = "../history/mod.rs"]
mod random_history;
mod records;
mod records_command;
mod samples;
#[cfg(feature = "cli")]
mod schemas;
mod shell;
#[path = "../started/mod.rs"]
mod started;
mod starts;
mod support;
mod time_travel;
mod timeline;
#[cfg(feature = "cli")]
mod trust;
mod verify;
#[cfg(feature = "cli")]
mod words;
#[path = "../../fuzz/src/zip.rs"]
mod zip;
