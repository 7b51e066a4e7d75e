//! The feature levels of the repaired cluster, and the versions that a repair refuses.

use super::{MetadataCopies, NoteCode, Notes, Reason, RecoverOptions, Refusal};
use crate::image::{Image, METADATA_VERSION};
use crate::kafka::codes::ZkMigrationState;
use crate::kafka::features::{self, FEATURES, KRAFT_VERSION};
use crate::kafka::levels::{self, Level, MetadataVersionText};
use std::collections::BTreeMap;

/// The levels at which the drills have passed: 3.9-IV0, 4.0-IV3 and 4.4-IV2.
const TESTED_METADATA_VERSIONS: [i16; 3] = [21, 25, 33];

/// The finalized features of the repaired cluster.
pub(crate) struct FeatureLevels {
    pub metadata_version: &'static Level,
    pub other_features: BTreeMap<String, i16>,
    pub is_guess: bool,
}

impl FeatureLevels {
    pub(super) fn choose(
        copies: &MetadataCopies<'_>,
        options: &RecoverOptions,
        notes: &mut Notes,
    ) -> Result<Self, Refusal> {
        let levels = match (image_with_levels(copies, options), &options.fallback_release) {
            (Some(image), None) => Self::from_image(image)?,
            (None, Some(release)) => Self::defaults_of(release)?,
            (Some(_), Some(_)) => {
                let message = "the metadata still has its feature levels";
                return Err(Reason::InvalidOption.refuse(message, "remove --release"));
            }
            (None, None) if options.source_copy.is_some() => {
                let message = if copies.is_source_new() {
                    "the copy passed to --source has none of the topics on disk, so its \
                     metadata.version may not be the cluster's"
                } else {
                    "the copy passed to --source has no metadata.version"
                };
                let hint = "pass the Kafka release that the nodes run with --release VERSION";
                return Err(Reason::NeedsOption.refuse(message, hint));
            }
            (None, None) => {
                let message = "no copy of the metadata shows the cluster's metadata.version";
                let hint = "pass a copy with --backup if you have one. Otherwise, pass the Kafka \
                     release that the nodes run with --release VERSION";
                return Err(Reason::NeedsOption.refuse(message, hint));
            }
        };

        for name in levels.other_features.keys() {
            if !features::feature(name).is_some_and(|feature| feature.is_released()) {
                return Err(refuse_unproven(&format!("the feature {name}")));
            }
        }
        if let Some((ZkMigrationState::MIGRATION | ZkMigrationState::PRE_MIGRATION, _)) =
            copies.source_image().and_then(Image::zk_migration)
        {
            return Err(refuse_unproven("a ZooKeeper migration in progress"));
        }
        levels.announce(notes);
        Ok(levels)
    }

    fn from_image(image: &Image) -> Result<Self, Refusal> {
        let others = image.features().non_metadata_features();
        Ok(Self {
            metadata_version: released_level(image.features().level(METADATA_VERSION))?,
            other_features: others.map(|(name, level, _)| (name.to_string(), level)).collect(),
            is_guess: false,
        })
    }

    fn defaults_of(release: &str) -> Result<Self, Refusal> {
        let named = levels::level_by_name(release).map(|level| level.level);
        let Some(number) = named.or_else(|| levels::max_level_of_release(release)) else {
            let message = format!("there is no release {release}");
            return Err(
                Reason::InvalidOption.refuse(message, "use a release such as 3.9 or 4.0-IV3")
            );
        };

        let mut other_features = BTreeMap::new();
        for feature in FEATURES.iter().filter(|feature| feature.name != KRAFT_VERSION) {
            let level = feature.default_level(number);
            if level > 0 {
                other_features.insert(feature.name.to_owned(), level);
            }
        }
        Ok(Self { metadata_version: released_level(number)?, other_features, is_guess: true })
    }

    fn announce(&self, notes: &mut Notes) {
        let subject = format!("feature:{METADATA_VERSION}");
        let number = self.metadata_version.level;
        if self.is_guess {
            notes.add(NoteCode::FeatureLevels, &subject, MetadataVersionText(number));
            for (name, level) in &self.other_features {
                notes.add(NoteCode::FeatureLevels, format!("feature:{name}"), level);
            }
        }
        if !TESTED_METADATA_VERSIONS.contains(&number) {
            notes.add(NoteCode::UnprovenLevel, &subject, MetadataVersionText(number));
        }
    }
}

/// A log that was begun after the loss has feature levels too, but not those of the data.
fn image_with_levels<'a>(
    copies: &MetadataCopies<'a>,
    options: &RecoverOptions,
) -> Option<&'a Image> {
    if copies.is_source_new() {
        return None;
    }
    // Clients may have created topics in such a log, and then only the operator knows.
    if copies.may_be_begun_after_loss && options.fallback_release.is_some() {
        return None;
    }
    copies.source_image().filter(|image| image.features().metadata_version().is_some())
}

fn released_level(number: i16) -> Result<&'static Level, Refusal> {
    let is_released = levels::latest_level_by_release().any(|(_, latest)| latest >= number);
    match levels::level(number) {
        Some(level) if is_released && number >= levels::MIN_LEVEL_FOR_4X => Ok(level),
        _ => Err(refuse_unproven(&format!("metadata.version {}", MetadataVersionText(number)))),
    }
}

fn refuse_unproven(what: &str) -> Refusal {
    let message = format!("recovery has not been tested with {what}");
    Reason::Unsupported.refuse(message, "for the manual steps, run `kraftlens audit`")
}
