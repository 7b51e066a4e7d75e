//! What a feature upgrade adds and a downgrade removes.

use super::cluster::FeatureState;
use super::request::{FeatureChange, Request};
use crate::image::{Directories, Image};
use crate::kafka::features::ELR_VERSION;
use crate::kafka::levels::{self, LevelText, METADATA_VERSION};
use crate::model::{Kind, find_data_in_image, ids_in_image};
use crate::record::MetadataRecord;
use serde::Serialize;

/// What downgrading one feature removes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct DowngradeLoss {
    pub feature: String,
    /// What each level above the target introduced, highest first.
    pub capabilities: Vec<&'static str>,
    /// Objects in the state that the target level cannot represent. Kafka refuses such a downgrade of metadata.version
    /// rather than lose them.
    pub objects: Vec<LostObjects>,
}

/// A kind of object that would be lost, and its count.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(crate) struct LostObjects {
    /// A plural noun phrase.
    pub description: &'static str,
    pub count: usize,
}

/// What each level introduced, for features other than metadata.version.
const FEATURE_GATES: &[(&str, i16, &str)] = &[
    (ELR_VERSION, 1, "eligible leader replicas (KIP-966)"),
    ("group.version", 1, "the consumer group protocol of KIP-848"),
    ("share.version", 1, "share groups (KIP-932)"),
    ("share.version", 2, "what 4.4 added to share groups"),
    ("streams.version", 1, "streams groups (KIP-1071)"),
    ("transaction.version", 1, "tagged fields in the records of transactions"),
    ("transaction.version", 2, "the transaction protocol of KIP-890"),
];

/// Returns the loss for each change that lowers a feature.
pub(crate) fn find_losses(image: &Image, cluster: &FeatureState, request: &Request) -> Vec<DowngradeLoss> {
    let lowered = request.changes.iter().filter(|change| (0..cluster.level(&change.feature)).contains(&change.level));
    let loss = |FeatureChange { feature, level: target, .. }: &FeatureChange| {
        let is_lost = |level: i16| *target < level && level <= cluster.level(feature);
        let (capabilities, crossed): (_, Vec<i16>) = if feature == METADATA_VERSION {
            let lost = levels::LEVELS.iter().rev().filter(|row| is_lost(row.level));
            let described = lost.clone().map(|row| row.description).filter(|text| !text.starts_with("nothing"));
            (described.collect(), lost.filter(|row| row.changes_metadata).map(|row| row.level).collect())
        } else {
            let lost = FEATURE_GATES.iter().rev().filter(|(name, level, _)| name == feature && is_lost(*level));
            // Kafka: FeaturesImage.isElrEnabled decides whether an image still writes the ELRs.
            (lost.map(|&(.., text)| text).collect(), Vec::from_iter((feature == ELR_VERSION).then_some(levels::ELR)))
        };
        DowngradeLoss { feature: feature.clone(), capabilities, objects: count_lost_objects(image, &crossed) }
    };
    lowered.map(loss).collect()
}

/// Counts the objects in the state that need one of the `crossed` levels.
fn count_lost_objects(image: &Image, crossed: &[i16]) -> Vec<LostObjects> {
    let mut all = Vec::new();
    let mut add = |description, count| all.extend((count > 0).then_some(LostObjects { description, count }));
    let crosses = |level| crossed.contains(&level);
    let records = image.records();
    if crosses(32) {
        let host = |record| match records.read(record) {
            Some(MetadataRecord::AccessControlEntry(acl)) => acl.host.bytes().contains(&b'/'),
            _ => false,
        };
        add("ACLs with a CIDR range as host", image.acls().iter().filter(|(_, record)| host(*record)).count());
    }
    let brokers = || image.cluster().brokers().values().filter_map(|broker| image.broker(broker));
    let partitions = || image.topics().iter().flat_map(|topic| topic.partitions()).map(|p| image.partition(p));
    if crosses(levels::CORDONED_DIRECTORIES) {
        add("brokers that report cordoned directories", brokers().filter(|b| b.cordoned_dirs.is_some()).count());
    }
    if crosses(levels::ELR) {
        let with_elr = partitions().filter(|view| !view.elr.is_empty() || !view.last_known_elr.is_empty());
        add("partitions with eligible leader replicas", with_elr.count());
    }
    if crosses(17) {
        let with_dirs = partitions().filter(|view| matches!(view.directories, Directories::Listed(_)));
        add("partitions with the directories of their replicas", with_dirs.count());
        add("brokers with the ids of their directories", brokers().filter(|b| !b.log_dirs.is_empty()).count());
    }
    // Topic and partition records exist at every level.
    let has_level = |kind: &&Kind| kind.is_in_kafka_tree() && !matches!(kind, Kind::Topic | Kind::Partition);
    for kind in Kind::ALL.iter().filter(has_level) {
        let ids = ids_in_image(image, *kind);
        let record = ids.first().and_then(|id| find_data_in_image(image, id)?.sole_defining_record());
        if let Some(first) =
            record.and_then(|record| records.min_metadata_version(record)).filter(|first| crosses(first.level))
        {
            add(first.description, ids.len());
        }
    }
    all
}

impl DowngradeLoss {
    /// The lowest metadata.version reachable by a downgrade from `from`.
    pub(crate) fn lowest_reachable(from: i16) -> Option<LevelText> {
        let mut levels = levels::LEVELS.iter().rev();
        let blocker = levels.find(|l| l.level <= from && l.changes_metadata)?;
        Some(LevelText(blocker.level))
    }
}

/// What a request adds: new kinds of metadata, and the levels of other features.
pub(crate) fn gained_capabilities(cluster: &FeatureState, request: &Request) -> Vec<&'static str> {
    let metadata_gates = levels::LEVELS
        .iter()
        .filter(|row| row.changes_metadata)
        .map(|row| (METADATA_VERSION, row.level, row.description));
    let is_reached = |feature: &str, level| {
        cluster.level(feature) < level
            && request.changes.iter().any(|change| *change.feature == *feature && change.level >= level)
    };
    metadata_gates
        .chain(FEATURE_GATES.iter().copied())
        .filter(|(feature, level, _)| is_reached(feature, *level))
        .map(|(.., what)| what)
        .collect()
}
