//! One pass over a log: decodes its records, applies them to an image and collects defects.
// Kafka: MetadataLoader.

pub(super) mod context;
pub(super) mod lost_records;
pub(crate) mod observer;
mod parallel;
mod reader;
pub(super) mod repeats;
pub(super) mod shared;
pub(super) mod stand_ins;
pub(crate) mod state;
pub(crate) mod tally;
pub(crate) mod transactions;
pub(crate) mod unapplied;
