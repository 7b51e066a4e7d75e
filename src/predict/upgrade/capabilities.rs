//! What a feature upgrade adds and a downgrade removes.

use super::cluster_features::ClusterFeatures;
use super::request::FeatureChange;
use crate::image::Image;
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels::{self, METADATA_VERSION};
use serde::Serialize;

/// What downgrading one feature removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DowngradeLoss {
    pub feature: String,
    /// What each level above the target introduced, highest first.
    pub capabilities: Vec<&'static str>,
    /// Objects that the downgrade deletes. Empty for metadata.version: Kafka refuses a downgrade
    /// that could lose any.
    pub objects: Vec<LostObjects>,
}

/// A kind of object that would be lost, and its count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct LostObjects {
    /// A plural noun phrase.
    #[serde(rename = "summary")]
    pub description: &'static str,
    pub count: usize,
}

/// What each level introduced, for features other than metadata.version.
const CAPABILITY_BY_LEVEL: &[(&str, i16, &str)] = &[
    (ELR_VERSION, 1, "eligible leader replicas (KIP-966)"),
    ("group.version", 1, "the consumer group protocol of KIP-848"),
    ("share.version", 1, "share groups (KIP-932)"),
    ("share.version", 2, "the share group changes in 4.4"),
    ("streams.version", 1, "streams groups (KIP-1071)"),
    ("transaction.version", 1, "tagged fields in transaction records"),
    ("transaction.version", 2, "the transaction protocol of KIP-890"),
];

/// Returns the loss for each change that lowers a feature.
pub(crate) fn find_downgrade_losses(
    image: &Image,
    cluster: &ClusterFeatures,
    changes: &[FeatureChange],
) -> Vec<DowngradeLoss> {
    let lowered =
        changes.iter().filter(|change| (0..cluster.level(&change.feature)).contains(&change.level));
    let loss = |FeatureChange { feature, level: target, .. }: &FeatureChange| {
        let is_lost = |level: i16| *target < level && level <= cluster.level(feature);
        let capabilities = if feature == METADATA_VERSION {
            let lost = levels::LEVELS.iter().rev().filter(|row| is_lost(row.level));
            lost.filter(|row| !row.is_unused() && !row.only_changes_defaults())
                .map(|row| row.description)
                .collect()
        } else {
            let lost = CAPABILITY_BY_LEVEL
                .iter()
                .rev()
                .filter(|(name, level, _)| name == feature && is_lost(*level));
            lost.map(|&(.., text)| text).collect()
        };
        let objects = if feature == ELR_VERSION { count_partitions_with_elr(image) } else { None };
        DowngradeLoss { feature: feature.clone(), capabilities, objects: Vec::from_iter(objects) }
    };
    lowered.map(loss).collect()
}

// Kafka: FeaturesImage.isElrEnabled decides whether an image still writes the ELRs.
fn count_partitions_with_elr(image: &Image) -> Option<LostObjects> {
    let partitions = image.topics().iter().flat_map(|topic| topic.partitions());
    let count = partitions.filter(|partition| partition.has_elr_or_last_known()).count();
    (count > 0)
        .then_some(LostObjects { description: "partitions with eligible leader replicas", count })
}

/// What these changes add: new kinds of metadata, and the levels of other features.
pub(crate) fn gained_capabilities(
    cluster: &ClusterFeatures,
    changes: &[FeatureChange],
) -> Vec<&'static str> {
    let metadata_gates = levels::LEVELS
        .iter()
        .filter(|row| row.changes_metadata)
        .map(|row| (METADATA_VERSION, row.level, row.description));
    let is_reached = |feature: &str, level| {
        cluster.level(feature) < level
            && changes.iter().any(|change| *change.feature == *feature && change.level >= level)
    };
    let gates = metadata_gates.chain(CAPABILITY_BY_LEVEL.iter().copied());
    gates.filter(|(feature, level, _)| is_reached(feature, *level)).map(|(.., what)| what).collect()
}
