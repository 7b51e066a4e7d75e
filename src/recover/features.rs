//! The feature levels of the repaired cluster, and the versions that a repair refuses.

use super::{MetadataCopies, NoteCode, Notes, Reason, RecoverOptions, Refusal};
use crate::image::{Image, METADATA_VERSION};
use crate::kafka::codes::ZkMigrationState;
use crate::kafka::features::{self, FEATURES, KRAFT_VERSION};
use crate::kafka::levels::{self, Level, MetadataVersionText};
use std::collections::BTreeMap;

/// The levels at which the drills have passed: 3.9-IV0 and 4.4-IV2.
const TESTED_METADATA_VERSIONS: [i16; 2] = [21, 33];

/// The finalized features of the repaired cluster.
pub(super) struct FeatureLevels {
    pub metadata_version: &'static Level,
    pub other_features: BTreeMap<String, i16>,
    pub is_guess: bool,
}

pub(super) fn choose_feature_levels(
    copies: &MetadataCopies<'_>,
    options: &RecoverOptions,
    notes: &mut Notes,
) -> Result<FeatureLevels, Refusal> {
    let unsupported = |what: String| {
        Reason::Unsupported.refuse(
            format!("a repair is not proven with {what}"),
            "`kraftlens audit` has the steps by hand",
        )
    };
    // A log that was begun after the loss has feature levels too, but not those of the data.
    let is_replaced = copies.source_lacks_all_disk_topics()
        || options.fallback_release.is_some() && copies.source_lacks_any_disk_topic();
    let image = copies
        .source_image()
        .filter(|image| image.features().metadata_version().is_some() && !is_replaced);
    let (number, others): (i16, BTreeMap<String, i16>) = match (image, &options.fallback_release) {
        (Some(image), None) => {
            let others = image
                .features()
                .non_metadata_features()
                .map(|(name, level, _)| (name.to_string(), level));
            (image.features().level(METADATA_VERSION), others.collect())
        }
        (None, Some(release)) => {
            let number = levels::level_by_name(release)
                .map(|level| level.level)
                .or_else(|| levels::max_level_of_release(release));
            let number = number.ok_or_else(|| {
                Reason::InvalidOption.refuse(
                    format!("there is no release {release}"),
                    "give one such as 3.9 or 4.0-IV3",
                )
            })?;
            let defaults = FEATURES
                .iter()
                .map(|feature| (feature.name.to_owned(), feature.default_level(number)));
            (number, defaults.filter(|(name, level)| *level > 0 && name != KRAFT_VERSION).collect())
        }
        (Some(_), Some(_)) => {
            return Err(Reason::InvalidOption
                .refuse("the metadata still has its feature levels", "leave out --release"));
        }
        (None, None) => {
            let hint = "give a copy with --backup if there is one, or else the Kafka release that \
                 the nodes run with --release VERSION";
            return Err(Reason::NeedsOption
                .refuse("no copy of the metadata shows the cluster's metadata.version", hint));
        }
    };
    let is_released = number >= levels::MIN_LEVEL_FOR_4X
        && levels::latest_level_by_release().any(|(_, latest)| latest >= number);
    let metadata_version = levels::level(number)
        .filter(|_| is_released)
        .ok_or_else(|| unsupported(format!("metadata.version {}", MetadataVersionText(number))))?;
    if let Some(name) = others
        .keys()
        .find(|name| !features::feature(name).is_some_and(|feature| feature.is_released()))
    {
        return Err(unsupported(format!("the feature {name}")));
    }
    if copies.source_image().and_then(Image::zk_migration).is_some_and(|(state, _)| {
        matches!(state, ZkMigrationState::MIGRATION | ZkMigrationState::PRE_MIGRATION)
    }) {
        return Err(unsupported("a migration from ZooKeeper under way".to_owned()));
    }
    if image.is_none() {
        notes.add(
            NoteCode::FeatureLevels,
            format!("feature:{METADATA_VERSION}"),
            MetadataVersionText(number),
        );
        others.iter().for_each(|(name, level)| {
            notes.add(NoteCode::FeatureLevels, format!("feature:{name}"), level)
        });
    }
    if !TESTED_METADATA_VERSIONS.contains(&number) {
        notes.add(
            NoteCode::UnprovenLevel,
            format!("feature:{METADATA_VERSION}"),
            MetadataVersionText(number),
        );
    }
    Ok(FeatureLevels { metadata_version, other_features: others, is_guess: image.is_none() })
}
