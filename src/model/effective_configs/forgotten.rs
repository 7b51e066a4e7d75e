//! The static defaults of topics that older brokers drop when a dynamic config is set or deleted
//! (KAFKA-17584).

use super::chain::{ConfigChain, ConfigLink, ValueCertainty};
use super::resolution::{broker_synonyms, setting_name};
use super::{ConfigSource, EffectiveConfigs, Setting};
use crate::base::lazy::get_or_init_parallel;
use crate::kafka::configs;
use crate::kafka::releases::{Release, ReleaseRange};
use crate::model::nodes::{DeletedDefault, EventTime, NodeHistory, possible_releases};

/// All patch releases up to this one have the bug.
const LAST_WITHOUT_FIX: Release = Release::new(3, 6);
/// Only the early patch releases up to this one have it, and the log does not tell them apart.
const LAST_WITH_BUG: Release = Release::new(3, 8);

/// The topic configs whose default can be set in hours or minutes, each with its broker config in
/// milliseconds.
pub(crate) const FORGETTABLE_KEYS: [(&str, &str); 2] =
    [("retention.ms", "log.retention.ms"), ("segment.ms", "log.roll.ms")];

/// The default of both keys, which a broker falls back to.
pub(crate) const DEFAULT_DURATION_MS: i64 = 7 * 24 * 3_600_000;

/// Whether a broker that runs one of these releases may have the bug.
pub(crate) fn may_drop_durations(releases: ReleaseRange) -> bool {
    releases.oldest <= LAST_WITH_BUG
}

/// A static config such as `log.retention.hours` that a broker can drop, and then still describes.
#[derive(Debug)]
pub(crate) struct ForgettableSetting {
    /// Its value is in the unit of the topic config.
    pub setting: Setting,
    /// False if it depends on the patch release.
    pub is_certain: bool,
}

/// Where a broker gets one of the [`FORGETTABLE_KEYS`] from, on the oldest release that it may run.
/// Advice must be safe on that one too.
#[derive(Debug)]
pub(crate) enum DurationSource {
    Dynamic,
    /// A static config that the broker has not dropped yet.
    Forgettable(Setting),
    Forgotten(Setting),
    /// One that the bug does not affect.
    Other,
}

impl DurationSource {
    /// The static config that the broker drops on the way from the earlier source to this one.
    pub(crate) fn forgotten_since(self, earlier: &Self) -> Option<Setting> {
        match (earlier, self) {
            (Self::Forgotten(_), _) => None,
            // A deletion leaves no trace in the state, but has the same effect until a restart.
            (Self::Dynamic, Self::Forgettable(setting)) | (_, Self::Forgotten(setting)) => {
                Some(setting)
            }
            _ => None,
        }
    }
}

impl ConfigChain {
    /// The winner, if a broker of this release drops it whenever a default of topics changes.
    // Kafka: DynamicLogConfig.reconfigure of 3.8.0 rebuilds the defaults of topics from the first
    // synonym of each, and removes those whose first synonym is null.
    pub(super) fn forgettable_setting(&self, release: Release) -> Option<ForgettableSetting> {
        let setting = &self.winner()?.setting;
        if release > LAST_WITH_BUG || setting.key == setting_name(&setting.key) {
            return None;
        }
        let topic_config = configs::inheriting_topic_configs(&setting.key).next()?;
        if topic_config.is_default_in(release, setting.value.as_deref()) {
            return None;
        }
        Some(ForgettableSetting {
            setting: setting.clone(),
            is_certain: release <= LAST_WITHOUT_FIX,
        })
    }

    /// Makes it the chain of a broker that may not use what its file says.
    pub(super) fn doubt_file(&mut self, certainty: ValueCertainty) {
        for link in &mut self.links {
            if link.setting.source == ConfigSource::File && link.is_known() {
                link.certainty = certainty;
            }
        }
    }

    /// Makes it the chain of a broker that has dropped its static configs, or may have.
    pub(super) fn forget(&mut self, forgotten: &ForgettableSetting) {
        for link in &mut self.links {
            if !matches!(link.setting.source, ConfigSource::BrokerStatic | ConfigSource::File) {
                continue;
            }
            if forgotten.is_certain {
                link.why_ignored = Some("the broker has dropped it (KAFKA-17584)".to_owned());
            } else if link.is_known() {
                link.certainty = ValueCertainty::UnlessForgotten;
            }
        }
    }
}

impl EffectiveConfigs<'_> {
    /// The static default of a topic config, if the broker can replace it with Kafka's.
    pub(crate) fn forgettable_setting(&self, broker: i32, key: &str) -> Option<ForgettableSetting> {
        let name = broker_synonyms(key).first()?;
        self.with_statics(broker, name, |node| {
            // Every audit asks this of every broker, and most have the fix.
            if node.releases.newest > LAST_WITH_BUG {
                return None;
            }
            self.configured(node, name).forgettable_setting(node.releases.newest)
        })
    }

    /// The static default of a topic config, if the broker has dropped it or may have.
    pub(crate) fn dropped_setting(&self, broker: i32, key: &str) -> Option<Setting> {
        let forgettable = self.forgettable_setting(broker, key)?;
        self.has_seen_new_topic_default(broker).then_some(forgettable.setting)
    }

    /// The first change to a default of topics since a broker with the bug registered. It has then
    /// dropped what its file had at that time, which no later edit of the file undoes.
    pub(crate) fn find_default_change_on_old_broker(&self, broker: i32) -> Option<EventTime> {
        let epoch = self.image.cluster().brokers().get(&broker)?.epoch;
        if !may_drop_durations(possible_releases(self.image, broker)) {
            return None;
        }

        let unedited = self.without_edits();
        let mut times = Vec::new();
        for record in unedited.changed_topic_defaults(broker).filter_map(|it| it.record) {
            times.extend(self.image.log().origin(record).as_ref().map(EventTime::from));
        }
        if let Some(history) = self.read_history()
            && let Some(deleted) = self.find_deleted_topic_default(history, broker)
        {
            times.push(deleted.time);
        }
        times.into_iter().filter(|time| time.offset.0 > epoch).min_by_key(|time| time.offset)
    }

    /// The change that made a broker drop its hours, if `setting` is the line that corrects that.
    /// The file does not show whether the line is older than the broker's process.
    pub(crate) fn find_change_awaiting_restart(
        &self,
        broker: i32,
        setting: &Setting,
    ) -> Option<EventTime> {
        let is_correction = setting.source == ConfigSource::File
            && setting.key == "log.retention.ms"
            && setting.value != Some(DEFAULT_DURATION_MS.to_string());
        if !is_correction {
            return None;
        }
        // A default in a snapshot may be much older than the process.
        self.find_default_change_on_old_broker(broker).filter(|time| time.is_exact)
    }

    /// Whether a deletion that the log no longer has may have made a broker drop its retention.
    pub(crate) fn may_have_dropped_retention_earlier(&self, broker: i32) -> bool {
        matches!(self.duration_source(broker, "retention.ms"), DurationSource::Forgettable(_))
            && self.has_started_before_log(broker)
    }

    /// Whether the log lacks some of the records since a broker registered.
    pub(super) fn has_started_before_log(&self, broker: i32) -> bool {
        let Some(broker) = self.image.cluster().brokers().get(&broker) else { return false };
        let next_offset = broker.epoch.saturating_add(1);
        self.read_history().is_some_and(|history| history.first_unbroken_offset().0 > next_offset)
    }

    fn read_history(&self) -> Option<&NodeHistory> {
        Some(get_or_init_parallel(self.history?, || NodeHistory::read(self.image)))
    }

    /// `key` is the topic config.
    pub(crate) fn duration_source(&self, broker: i32, key: &str) -> DurationSource {
        let Some(name) = broker_synonyms(key).first() else { return DurationSource::Other };
        self.with_statics(broker, name, |node| {
            let chain = self.configured(node, name);
            if chain.winner().is_some_and(ConfigLink::is_dynamic) {
                return DurationSource::Dynamic;
            }
            let Some(forgettable) = chain.forgettable_setting(node.releases.oldest) else {
                return DurationSource::Other;
            };
            match self.find_changed_topic_default(broker) {
                Some(_) => DurationSource::Forgotten(forgettable.setting),
                None => DurationSource::Forgettable(forgettable.setting),
            }
        })
    }

    /// Whether a default of topics has changed while the broker's current process was running.
    pub(super) fn has_seen_new_topic_default(&self, broker: i32) -> bool {
        // An edit that deletes the default does not bring back what the broker has dropped.
        let mut states = [*self, self.without_edits()].into_iter();
        if states.any(|configs| configs.find_changed_topic_default(broker).is_some()) {
            return true;
        }

        let Some(history) = self.read_history() else { return false };
        self.find_deleted_topic_default(history, broker).is_some()
    }

    /// The first default of topics that was deleted while the broker's current process was running.
    pub(crate) fn find_deleted_topic_default<'h>(
        &self,
        history: &'h NodeHistory,
        broker: i32,
    ) -> Option<&'h DeletedDefault> {
        // Kafka: a broker's epoch is the offset of its registration.
        let epoch = self.image.cluster().brokers().get(&broker)?.epoch;
        let file = self.file(broker);

        let deletions = history.deleted_defaults(broker).filter(|deleted| {
            // The broker sees no change if its file has the same text.
            let in_file = file.and_then(|file| file.get(&deleted.key));
            let repeats_file = in_file.is_some() && in_file == deleted.former_value.as_deref();
            deleted.time.offset.0 > epoch && !repeats_file
        });
        deletions.min_by_key(|deleted| deleted.time.offset)
    }

    /// The first of [`Self::changed_topic_defaults`].
    pub(crate) fn find_changed_topic_default(&self, broker: i32) -> Option<Setting> {
        self.changed_topic_defaults(broker).next()
    }

    /// The dynamic configs that give topics a default, and do not just repeat the broker's file.
    // Kafka: DynamicBrokerConfig.processReconfiguration compares the texts that were set.
    fn changed_topic_defaults(&self, broker: i32) -> impl Iterator<Item = Setting> {
        let keys = configs::all().iter().filter_map(|known| known.broker_synonyms.first());
        keys.filter_map(move |key| {
            let settings = self.broker_settings(broker, key);
            let first = settings.first()?;
            let repeats_file = settings
                .iter()
                .any(|it| it.source == ConfigSource::File && it.value == first.value);
            (first.source < ConfigSource::BrokerStatic && !repeats_file).then(|| first.clone())
        })
    }
}
