//! The features other than metadata.version, and the ranges that each release says it supports.

use super::levels::{self, CLUSTER_MIRRORS, METADATA_VERSION};
use super::releases::Release;
use itertools::Itertools as _;

/// The feature that lives in control records and not among feature level records.
pub(crate) const KRAFT_VERSION: &str = "kraft.version";

/// The feature that turns eligible leader replicas on.
pub(crate) const ELR_VERSION: &str = "eligible.leader.replicas.version";

/// The feature that enables share groups (KIP-932).
pub(crate) const SHARE_VERSION: &str = "share.version";

/// A feature of Kafka, without the test features of its own builds.
// Kafka: Feature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Feature {
    /// Its name in records.
    pub name: &'static str,
    /// Its levels above 0, from 1 upwards. Level 0 is off.
    pub levels: &'static [FeatureLevel],
}

/// A level of a feature above 0.
// Kafka: KRaftVersion, TransactionVersion, GroupVersion, EligibleLeaderReplicasVersion,
// ShareVersion, StreamsVersion.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FeatureLevel {
    /// The number in feature level records.
    pub level: i16,
    /// The metadata.version from which new clusters get this level by default. This is not a
    /// minimum: an existing cluster may use the level at a lower metadata.version.
    pub bootstrap_metadata_version: i16,
    /// The first release in which this is a production level; `None` if there is none yet.
    pub production_since: Option<Release>,
    /// The minimum levels of other features that this level requires.
    pub dependencies: &'static [(&'static str, i16)],
}

const fn feature_level(
    level: i16,
    bootstrap_metadata_version: i16,
    since: Release,
) -> FeatureLevel {
    FeatureLevel {
        level,
        bootstrap_metadata_version,
        production_since: Some(since),
        dependencies: &[],
    }
}

/// Every feature that releases up to 4.5 know above level 0, other than metadata.version.
// Kafka: only 4.0 also required metadata.version 21 for kraft.version 1.
pub const FEATURES: &[Feature] = &[
    Feature {
        name: ELR_VERSION,
        levels: &[FeatureLevel {
            dependencies: &[(METADATA_VERSION, 23)],
            ..feature_level(1, 26, Release::new(4, 0))
        }],
    },
    Feature { name: "group.version", levels: &[feature_level(1, 22, Release::new(4, 0))] },
    Feature { name: KRAFT_VERSION, levels: &[feature_level(1, 21, Release::new(3, 9))] },
    // A draft of 4.5 (KIP-1279), where only nodes with unstable.feature.versions.enable support it.
    Feature {
        name: "mirror.version",
        levels: &[FeatureLevel {
            level: 1,
            bootstrap_metadata_version: CLUSTER_MIRRORS,
            production_since: None,
            dependencies: &[(METADATA_VERSION, CLUSTER_MIRRORS)],
        }],
    },
    Feature {
        name: SHARE_VERSION,
        levels: &[
            feature_level(1, 28, Release::new(4, 1)),
            feature_level(2, 31, Release::new(4, 4)),
        ],
    },
    Feature { name: "streams.version", levels: &[feature_level(1, 29, Release::new(4, 2))] },
    Feature {
        name: "transaction.version",
        levels: &[
            feature_level(1, 24, Release::new(4, 0)),
            feature_level(2, 24, Release::new(4, 0)),
        ],
    },
];

impl Feature {
    /// Whether any release has a production level above 0.
    pub(crate) fn is_released(&self) -> bool {
        self.levels.iter().any(|level| level.production_since.is_some())
    }

    /// The level that a new cluster formatted at a metadata.version gets.
    // Kafka: Feature.defaultLevel goes up and stops at the first level that is too new.
    pub(crate) fn default_level(&self, metadata_version: i16) -> i16 {
        let reached =
            self.levels.iter().take_while(|l| l.bootstrap_metadata_version <= metadata_version);
        reached.last().map_or(0, |l| l.level)
    }
}

/// Looks up a feature by name. Returns `None` for metadata.version.
pub(crate) fn feature(name: &str) -> Option<&'static Feature> {
    FEATURES.iter().find(|f| f.name == name)
}

/// The range that a release's registrations list for a feature, metadata.version included. Returns
/// `None` if they do not list it, which Kafka reads as 0 to 0, or if the release is unknown.
// Kafka: QuorumFeatures.defaultSupportedFeatureMap leaves out features whose latest level is 0.
pub fn supported_range(name: &str, release: Release) -> Option<(i16, i16)> {
    let latest_metadata = levels::latest_production_level(release)?;
    if name == METADATA_VERSION {
        return Some((levels::lowest_supported_level(release), latest_metadata));
    }
    let released = feature(name)?
        .levels
        .iter()
        .filter(|l| l.production_since.is_some_and(|since| since <= release));
    Some((0, released.map(|l| l.level).max()?))
}

/// Whether a node of this release gets past a record that sets a feature to this level.
// Kafka: FeatureControlManager.replay(FeatureLevelRecord).
pub(crate) fn is_supported(name: &str, level: i16, release: Release) -> bool {
    let (min, max) = supported_range(name, release).unwrap_or((0, 0));
    (min..=max).contains(&level)
}

/// Whether a release refuses any request that names this feature, because it came later. Kafka 3
/// checks no names, and 4.1 knows all of them.
// Kafka: Feature.featureFromName. Checked with 3.9.2 and 4.0.2.
pub(crate) fn is_name_refused(name: &str, release: Release) -> bool {
    release == Release::new(4, 0) && supported_range(name, release).is_none()
}

/// All ranges that a release's registrations list, by name.
pub fn supported_ranges(release: Release) -> impl Iterator<Item = (&'static str, i16, i16)> {
    let names = FEATURES.iter().map(|f| f.name).chain([METADATA_VERSION]).sorted_unstable();
    names.filter_map(move |name| {
        supported_range(name, release).map(|(lowest, latest)| (name, lowest, latest))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(release: Release) -> String {
        let ranges = supported_ranges(release).map(|(n, a, b)| format!("{n}: {a}-{b}"));
        ranges.collect::<Vec<_>>().join(", ")
    }

    // What brokers of these releases wrote into the sample logs.
    #[test]
    fn ranges_match_real_registrations() {
        assert_eq!(text(Release::new(3, 3)), "metadata.version: 1-7");
        assert_eq!(text(Release::new(3, 9)), "kraft.version: 0-1, metadata.version: 1-21");
        assert_eq!(
            text(Release::new(4, 3)),
            "eligible.leader.replicas.version: 0-1, group.version: 0-1, kraft.version: 0-1, \
             metadata.version: 7-30, share.version: 0-1, streams.version: 0-1, \
             transaction.version: 0-2"
        );
        assert_eq!(
            text(Release::new(4, 4)),
            "eligible.leader.replicas.version: 0-1, group.version: 0-1, kraft.version: 0-1, \
             metadata.version: 7-33, share.version: 0-2, streams.version: 0-1, \
             transaction.version: 0-2"
        );
    }

    // Feature.latestProduction of 4.0.0 and 4.1.1.
    #[test]
    fn ranges_match_4_0_to_4_2() {
        let range = |name, minor| supported_range(name, Release::new(4, minor));
        assert_eq!(range(ELR_VERSION, 0), Some((0, 1)));
        assert_eq!(range("share.version", 0), None);
        assert_eq!(range("share.version", 1), Some((0, 1)));
        assert_eq!(range("streams.version", 1), None);
        assert_eq!(range("streams.version", 2), Some((0, 1)));
        assert_eq!(range("no.such", 4), None);
        assert_eq!(range(KRAFT_VERSION, 99), None);
    }

    // Feature.defaultLevel of 4.4.0.
    #[test]
    fn default_levels_match_kafka() {
        let default =
            |name, metadata_version| feature(name).map(|f| f.default_level(metadata_version));
        assert_eq!(default("share.version", 30), Some(1));
        assert_eq!(default("share.version", 33), Some(2));
        assert_eq!(default("transaction.version", 23), Some(0));
        assert_eq!(default("transaction.version", 24), Some(2));
        assert_eq!(default(ELR_VERSION, 25), Some(0));
        assert_eq!(feature(METADATA_VERSION), None);
    }
}
