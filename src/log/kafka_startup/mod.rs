//! What Kafka does to a metadata directory when it starts: which files it deletes, and where it truncates the log.

pub(super) mod recovery;
#[deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]
pub(super) mod truncation;
