//! Reads Apache Kafka KRaft metadata logs and snapshots, offline and without changing a byte.
//!
//! Data flows one way, from the bytes of a directory to the screens: each module imports only from
//! the rows above its own (`docs/architecture.md`; a test holds it).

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

// Row 4: schemas and records.
pub mod record;
pub mod schema;

// Row 5: what Kafka's releases know, and what is secret.
pub mod kafka;

// Row 6: what records do.
pub mod image;

// What follows from a state; the objects of a cluster, and their fields.
pub mod analysis;
pub mod model;

// Row 7: answers.
pub mod activity;
pub mod audit;
pub mod carve;
pub mod compare;
pub mod diff;
pub mod history;
pub mod impact;
pub mod log_dirs;
pub mod preflight;
pub mod verify;

// Row 8: nodes and columns, and records as people read them.
#[cfg(feature = "cli")]
mod record_text;
pub mod table;
pub mod tree;

// What is wrong, why, and what to do.
pub mod diagnosis;

// Row 9: answers as people read them.
#[cfg(feature = "cli")]
mod overview;
#[cfg(feature = "cli")]
pub mod page;

// Row 10: the only ones that print.
#[cfg(feature = "cli")]
pub mod cli;
#[cfg(feature = "tui")]
pub mod tui;

// What tests of the library share with those beside it calls it by name.
#[cfg(test)]
extern crate self as kraftlens;
