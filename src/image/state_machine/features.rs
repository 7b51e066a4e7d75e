//! Finalized feature levels (`FeaturesDelta`).

use crate::base::problem::{Code, Severity};
use crate::image::change::Change;
use crate::image::conflict::Conflict;
use crate::kafka::distribution::Distribution;
use crate::kafka::features;
use crate::kafka::levels::{self, MetadataVersionText};
use crate::kafka::releases::NEWEST_RELEASE;
use crate::record::FeatureLevelRecord;
use crate::source::RecordRef;
use std::collections::BTreeMap;
use std::sync::Arc;

pub(crate) use crate::kafka::features::KRAFT_VERSION;
pub use crate::kafka::levels::METADATA_VERSION;

/// Finalized levels, each with the record that set it.
#[derive(Clone, Debug, Default)]
pub struct Features {
    metadata_version: Option<(i16, RecordRef)>,
    non_metadata_features: BTreeMap<Arc<str>, (i16, RecordRef)>,
    /// For each feature and earlier level, the last record that replaced it.
    superseded_levels: BTreeMap<(&'static str, i16), RecordRef>,
}

impl Features {
    /// The distribution that wrote the log, with the feature that shows it and that feature's
    /// record. `None` for Apache Kafka.
    pub(crate) fn distribution(&self) -> Option<(Distribution, &Arc<str>, RecordRef)> {
        self.non_metadata_features()
            .find_map(|(name, _, handle)| Some((Distribution::from_feature(name)?, name, handle)))
    }

    /// The metadata.version level; `None` in a log created by 3.0 to 3.2.
    pub fn metadata_version(&self) -> Option<(i16, RecordRef)> {
        self.metadata_version
    }

    /// The other features, by name. Disabled features (level 0) are omitted.
    pub fn non_metadata_features(&self) -> impl Iterator<Item = (&Arc<str>, i16, RecordRef)> {
        self.non_metadata_features.iter().map(|(name, &(level, record))| (name, level, record))
    }

    /// The earlier levels of Kafka's features that were replayed on the way to this state, as name,
    /// level and the record that replaced it.
    pub(crate) fn superseded_levels(&self) -> impl Iterator<Item = (&'static str, i16, RecordRef)> {
        self.superseded_levels.iter().map(|(&(name, level), &record)| (name, level, record))
    }

    fn supersede(&mut self, name: &'static str, new_level: i16, handle: RecordRef) {
        if let Some((old_level, _)) = self.get(name)
            && old_level != new_level
        {
            self.superseded_levels.insert((name, old_level), handle);
        }
    }

    /// The level of any feature but kraft.version, 0 when off.
    pub fn level(&self, name: &str) -> i16 {
        self.get(name).map_or(0, |(level, _)| level)
    }

    /// The record that set the level of a feature.
    pub(crate) fn record(&self, name: &str) -> Option<RecordRef> {
        self.get(name).map(|(_, record)| record)
    }

    /// Removes a level, and returns the record that set it.
    pub(in crate::image) fn take(&mut self, name: &str) -> Option<RecordRef> {
        let level = if name == METADATA_VERSION {
            self.metadata_version.take()
        } else {
            self.non_metadata_features.remove(name)
        };
        level.map(|(_, record)| record)
    }

    fn get(&self, name: &str) -> Option<(i16, RecordRef)> {
        if name == METADATA_VERSION {
            self.metadata_version
        } else {
            self.non_metadata_features.get(name).copied()
        }
    }

    pub(crate) fn set(
        &mut self,
        handle: RecordRef,
        record: &FeatureLevelRecord<'_>,
    ) -> Result<(Change, Option<Conflict>), Conflict> {
        let name = record.name.to_str();
        let level = record.feature_level;
        match &*name {
            // Kafka: FeaturesDelta skips it since 4.0; the control records are authoritative.
            KRAFT_VERSION => {
                let message = "a feature level record sets kraft.version, which has no effect";
                let no_effect = Conflict::new(Code::InvalidValue, handle, message)
                    .identified_by(())
                    .severity(Severity::Info)
                    .kafka_behavior("Kafka 4.0 and later would skip it. Kafka 3.9 stored it.")
                    .mark_controller_continues()
                    .mark_applied();
                Ok((Change::None, check_level_supported(handle, &name, level).or(Some(no_effect))))
            }
            METADATA_VERSION => self.set_metadata_version(handle, level),
            _ => {
                let conflict = check_level_supported(handle, &name, level);
                if let Some(known) = features::feature(&name) {
                    self.supersede(known.name, level, handle);
                }
                let name: Arc<str> = name.into();
                let after = (level != 0).then_some((level, handle));
                let before = match after {
                    Some(value) => self.non_metadata_features.insert(name.clone(), value),
                    None => self.non_metadata_features.remove(&name),
                };
                if before.is_none() && after.is_none() {
                    return Ok((Change::None, conflict));
                }
                Ok((Change::Feature { name, before, after }, conflict))
            }
        }
    }

    // Kafka: MetadataVersion.fromFeatureLevel throws for a level that the reading release does not
    // know. We accept any level from 1 up.
    fn set_metadata_version(
        &mut self,
        handle: RecordRef,
        level: i16,
    ) -> Result<(Change, Option<Conflict>), Conflict> {
        if level < 1 {
            let mut conflict = Conflict::new(
                Code::InvalidValue,
                handle,
                "metadata.version is set to an invalid level",
            )
            .identified_by(())
            .expected_found("1 or more", level);
            if let Some((old, record)) = self.metadata_version {
                conflict = conflict
                    .conflicts_with(record, format!("level {old}, which remains in effect"));
            }
            return Err(conflict);
        }
        self.supersede(METADATA_VERSION, level, handle);
        let before = self.metadata_version.replace((level, handle));
        let conflict = match levels::level(level) {
            None => {
                let message =
                    format!("metadata.version {level} is unknown to this version of kraftlens");
                Some(
                    Conflict::new(Code::InvalidValue, handle, message)
                        .identified_by(level)
                        .severity(Severity::Warning)
                        .kafka_behavior(
                            "A release that does not know this level would keep the previous one, \
                             or stop.",
                        ),
                )
            }
            Some(_) if level < levels::MIN_LEVEL_FOR_4X => {
                let version = MetadataVersionText(level);
                let message = format!(
                    "metadata.version {version} is supported by Kafka 3.x, but not by 4.0 or later"
                );
                Some(
                    Conflict::new(Code::UnsupportedLevel, handle, message)
                        .identified_by(level)
                        .expected_found(
                            format!("{} or later", MetadataVersionText(levels::MIN_LEVEL_FOR_4X)),
                            version,
                        )
                        .severity(Severity::Info)
                        .kafka_behavior(
                            "A controller on 4.0 or later would stop at this record. Upgrade the \
                             level on Kafka 3.9 first.",
                        ),
                )
            }
            Some(_) => None,
        };
        let name = Arc::from(METADATA_VERSION);
        Ok((
            Change::Feature { name, before, after: Some((level, handle)) },
            conflict.map(Conflict::mark_applied),
        ))
    }
}

/// Returns a conflict for a level that no release supports, since controllers stop at it. Level 0
/// (off) is always accepted.
// Kafka: FeatureControlManager.replay(FeatureLevelRecord) throws outside the range that its build
// supports.
fn check_level_supported(handle: RecordRef, name: &str, level: i16) -> Option<Conflict> {
    let known = features::feature(name);
    let highest = known.and_then(|feature| feature.levels.last()).map_or(0, |last| last.level);
    if (0..=highest).contains(&level) {
        return None;
    }
    let message = match known {
        Some(_) => {
            format!(
                "level {level} of feature {name:?} is not supported by any release up to {NEWEST_RELEASE}"
            )
        }
        None => format!(
            "feature {name:?} (level {level}) is unknown to every release up to {NEWEST_RELEASE}"
        ),
    };
    let conflict = Conflict::new(Code::UnsupportedLevel, handle, message)
        .identified_by((name, level))
        .expected_found(format!("0 to {highest}"), level)
        .kafka_behavior(
            "A controller would stop at this record unless its build supports the level. Brokers \
             would apply it.",
        )
        .mark_applied();
    Some(conflict)
}
