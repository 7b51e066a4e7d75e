//! The parts of an image, each with the code that applies its records.

pub(crate) mod apply;
pub(crate) mod broker_lists;
pub(crate) mod cluster;
pub(crate) mod configs;
pub(crate) mod features;
pub(crate) mod interner;
pub(crate) mod partition;
pub(crate) mod partition_counts;
pub(crate) mod quorum;
pub(crate) mod quotas;
pub(crate) mod record_map;
pub(crate) mod static_configs;
pub(crate) mod topics;
pub(crate) mod transaction;
