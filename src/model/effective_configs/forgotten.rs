//! The static defaults of topics that older brokers drop when they apply a dynamic config
//! (KAFKA-17584).

use super::chain::{Certainty, ConfigChain};
use super::resolution::{NodeStatics, broker_synonyms, setting_name};
use super::{ConfigSource, EffectiveConfigs, Setting};
use crate::kafka::configs;
use crate::kafka::releases::{Release, ReleaseRange};

/// All patch releases up to this one have the bug.
const LAST_WITHOUT_FIX: Release = Release::new(3, 6);
/// Only the early patch releases up to this one have it, and the log does not tell them apart.
const LAST_WITH_BUG: Release = Release::new(3, 8);

/// The topic configs whose default can be set in hours or minutes, each with its broker config in
/// milliseconds.
pub(crate) const FORGETTABLE_KEYS: [(&str, &str); 2] =
    [("retention.ms", "log.retention.ms"), ("segment.ms", "log.roll.ms")];

/// A static config such as `log.retention.hours` that a broker still describes, but does not apply.
#[derive(Debug)]
pub(crate) struct ForgottenSetting {
    /// Its value is in the unit of the topic config.
    pub setting: Setting,
    /// The dynamic config that made the broker drop it.
    pub trigger: Setting,
    /// False if it depends on the patch release.
    pub is_certain: bool,
}

impl ForgottenSetting {
    pub(super) fn apply_to(&self, chain: &mut ConfigChain) {
        for link in &mut chain.links {
            if !matches!(link.setting.source, ConfigSource::BrokerStatic | ConfigSource::File) {
                continue;
            }
            if self.is_certain {
                link.why_ignored = Some("the broker has dropped it (KAFKA-17584)".to_owned());
            } else if link.is_known() {
                link.certainty = Certainty::Assumed;
            }
        }
    }
}

impl EffectiveConfigs<'_> {
    /// The static default of a topic config that a broker has replaced with Kafka's, or may have.
    pub(crate) fn forgotten_setting(&self, broker: i32, key: &str) -> Option<ForgottenSetting> {
        let name = broker_synonyms(key).first()?;
        self.with_statics(broker, name, |node| {
            self.find_forgotten(node, &self.configured(node, name))
        })
    }

    /// Like [`Self::forgotten_setting`], on the oldest release that the broker may run. Advice must
    /// be safe on that one too.
    pub(crate) fn possibly_forgotten_setting(&self, broker: i32, key: &str) -> Option<Setting> {
        let name = broker_synonyms(key).first()?;
        self.with_statics(broker, name, |node| {
            let oldest =
                NodeStatics { releases: ReleaseRange::only(node.releases.oldest), ..*node };
            let forgotten = self.find_forgotten(&oldest, &self.configured(&oldest, name))?;
            Some(forgotten.setting)
        })
    }

    // Kafka: DynamicLogConfig.reconfigure of 3.8.0 rebuilds the defaults of topics from the first
    // synonym of each, and removes those whose first synonym is null.
    pub(super) fn find_forgotten(
        &self,
        node: &NodeStatics<'_>,
        chain: &ConfigChain,
    ) -> Option<ForgottenSetting> {
        let releases = node.releases;
        let setting = &chain.winner()?.setting;
        if releases.newest > LAST_WITH_BUG || setting.key == setting_name(&setting.key) {
            return None;
        }
        let topic_config = configs::inheriting_topic_configs(&setting.key).next()?;
        if topic_config.is_default_in(releases.newest, setting.value.as_deref()) {
            return None;
        }

        Some(ForgottenSetting {
            setting: setting.clone(),
            trigger: self.find_changed_topic_default(node.id)?,
            is_certain: releases.newest <= LAST_WITHOUT_FIX,
        })
    }

    /// A dynamic config that gives topics a default, and does not just repeat the broker's file.
    // Kafka: DynamicBrokerConfig.processReconfiguration compares the texts that were set.
    fn find_changed_topic_default(&self, broker: i32) -> Option<Setting> {
        for &key in configs::all().iter().filter_map(|known| known.broker_synonyms.first()) {
            let settings = self.broker_settings(broker, key);
            let Some(first) = settings.first() else { continue };
            let repeats_file = settings
                .iter()
                .any(|it| it.source == ConfigSource::File && it.value == first.value);
            if first.source < ConfigSource::BrokerStatic && !repeats_file {
                return Some(first.clone());
            }
        }
        None
    }
}
