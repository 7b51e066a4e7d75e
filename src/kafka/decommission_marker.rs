//! A decommissioned controller is identified by an entry in the Features list of its registration.

/// The name of the entry. No feature of that name exists and none can be finalized.
pub const DECOMMISSIONED_FEATURE: &str = "__decommissioned_controller";

/// The version range written with the entry.
pub(crate) const MARKER_VERSION_RANGE: (i16, i16) = (1, 1);

/// Whether these feature names indicate a decommissioned controller. The range and any duplicates
/// are irrelevant.
pub(crate) fn is_decommissioned<'a>(names: impl IntoIterator<Item = &'a str>) -> bool {
    names.into_iter().any(|name| name == DECOMMISSIONED_FEATURE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn feature_name_alone_means_decommissioned() {
        assert!(is_decommissioned(["metadata.version", "__decommissioned_controller"]));
        assert!(!is_decommissioned(["metadata.version", "decommissioned_controller"]));
        assert!(!is_decommissioned([]));
    }
}
