//! What records do to the state of a cluster, at the end of a log and at earlier moments.

#[cfg(feature = "cli")]
pub(crate) mod next_release;
pub(crate) mod partitions;
pub(crate) mod random_histories;
pub(crate) mod time_travel;
pub(crate) mod timeline;
