//! How records change the cluster state, at the end of a log and at earlier offsets or times.

#[cfg(feature = "cli")]
pub(crate) mod next_release;
pub(crate) mod partitions;
pub(crate) mod random_histories;
#[cfg(feature = "cli")]
mod repeated_credentials;
pub(crate) mod time_travel;
pub(crate) mod timeline;
