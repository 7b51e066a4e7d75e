//! Reads Apache Kafka KRaft metadata logs and snapshots, offline and read-only.

#![cfg_attr(not(feature = "tui"), allow(dead_code, unused_imports, reason = "the screens and commands use the rest"))]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

// Read: every input byte, records, batches and directories.
mod base;
mod log;
mod record;
mod source;

// Rebuild: what each release of Kafka knows, and what a record does.
mod image;
mod kafka;

// View: objects, tree and tables, differences, events.
mod diff;
mod history;
mod model;
mod query;

// Judge: what is there, what Kafka would do, what is wrong, what to do.
mod diagnosis;
mod evidence;
mod plan;
mod predict;

// Write: pages and machine-readable formats.
#[cfg(feature = "cli")]
mod render;

// Drive: the only modules that print.
#[cfg(feature = "cli")]
mod cli;
#[cfg(feature = "tui")]
mod tui;

/// For this package's binary, tests, benchmarks and fuzz targets. It is not part of the library's interface.
#[doc(hidden)]
pub mod internal {
    macro_rules! expose {
        ($($module:ident),*) => {
            $(pub mod $module {
                pub use crate::$module::*;
            })*
        };
    }

    expose!(base, source, record, log, kafka, image, model, query, diff, history, evidence, predict, diagnosis, plan);
    #[cfg(feature = "cli")]
    expose!(render, cli);
    #[cfg(feature = "tui")]
    expose!(tui);
}

// Code shared by unit and integration tests refers to the crate by name.
#[cfg(test)]
extern crate self as kraftlens;
