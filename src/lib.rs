//! Reads Apache Kafka KRaft metadata logs and snapshots, offline and read-only.
//!
//! Data flows one way, from the bytes on disk to the screen. Modules are arranged in rows and never import from a later
//! row. `docs/architecture.md` describes this, and a test enforces it.

// Row 1: places, ids, problems, text.
pub mod error;
pub mod ids;
pub mod problem;
pub mod text;

// Row 2: bytes and where they come from.
pub mod bytes;
pub mod source;

// Row 3: batches, files, directories.
pub mod log;

// Row 4: records (`schema` is in row 2).
pub mod record;
pub mod schema;

// Row 5: facts about Kafka's releases, and what is secret.
pub mod kafka;

// Row 6: applying records.
pub mod image;

// Row 7: analyses of a state, and the object model.
pub mod analysis;
pub mod model;

// Row 8: command logic.
pub mod activity;
pub mod audit;
pub mod diff;
pub mod history;
pub mod impact;
pub mod log_dirs;
pub mod preflight;
pub mod verify;

// Row 9: tree, table and record views.
#[cfg(feature = "cli")]
mod record_text;
pub mod table;
pub mod tree;

// Row 10: what is wrong, why, and what to do.
pub mod diagnosis;
pub mod evidence;
pub mod plan;
pub mod predict;

// Row 11: pages.
#[cfg(feature = "cli")]
pub mod page;

// Row 12: the only modules that print.
#[cfg(feature = "cli")]
pub mod cli;
#[cfg(feature = "tui")]
pub mod tui;

// Code shared by unit and integration tests refers to the crate by name.
#[cfg(test)]
extern crate self as kraftlens;
