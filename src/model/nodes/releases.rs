//! Which release of Kafka a node runs.

use super::max_metadata_version;
use crate::image::Image;
use crate::kafka::levels::{self, METADATA_VERSION, NEXT_RELEASE, NodeRelease};
use crate::kafka::releases::{NEWEST_RELEASE, OLDEST_RELEASE, ReleaseRange};

/// The releases that a node may have run when it last registered. Without a registration, those are
/// all that support the cluster's metadata.version.
pub(crate) fn possible_releases(image: &Image, node: i32) -> ReleaseRange {
    // Its levels say nothing about the releases of Apache Kafka.
    if image.features().distribution().is_some() {
        return ReleaseRange::new(OLDEST_RELEASE, NEXT_RELEASE);
    }
    if let Some(max_level @ 1..) = registered_max_level(image, node) {
        return NodeRelease { max_level }.range();
    }

    let finalized = image.features().metadata_version();
    let oldest = finalized.and_then(|(level, _)| levels::first_release_knowing(level));
    ReleaseRange::new(oldest.unwrap_or(OLDEST_RELEASE), NEWEST_RELEASE)
}

/// The highest metadata.version that a node supported when it last registered.
pub(crate) fn registered_max_level(image: &Image, node: i32) -> Option<i16> {
    let records = image.records();
    if let Some(broker) = image.cluster().brokers().get(&node) {
        let features = records.broker_record(broker.registration)?.features;
        let range = features.iter().filter(|it| it.name == *METADATA_VERSION).last()?;
        return Some(range.max_supported_version);
    }
    let controller = image.cluster().controllers().get(&node)?;
    max_metadata_version(&records.controller_record(controller.registration)?)
}
