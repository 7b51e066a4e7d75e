//! metadata.version and other finalized features.

pub(crate) mod elr_without_feature;
pub(crate) mod old_metadata_version;
pub(crate) mod other_distribution;
pub(crate) mod repeated_feature;
pub(crate) mod unsupported_feature;
