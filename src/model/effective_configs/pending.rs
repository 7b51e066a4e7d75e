//! What the next restart will change: where a broker's file differs from what it reported.

use super::broker_configs::definition;
use super::comparison::canonical;
use super::resolution::{setting_name, static_setting};
use super::{BrokerConfigs, ConfigSource, ConfigValue, KeyComparison, RACK_KEY, Setting};
use crate::kafka::codes::ConfigResourceType;
use crate::log::ServerProperties;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A static config that a broker would start with, but does not run with.
#[derive(Clone, Debug)]
pub(crate) struct PendingChange {
    pub broker: i32,
    pub key: Arc<str>,
    /// What it reported.
    pub current: Setting,
    /// What its file sets, or else the default.
    pub next: Setting,
    /// `None` if a dynamic config or a synonym keeps the value in use as it is.
    pub effect: Option<EffectiveChange>,
}

/// A change of the value that a broker uses. `None` stands for null.
#[derive(Clone, Debug)]
pub(crate) struct EffectiveChange {
    /// Of the synonyms of a key, the one with the highest precedence. The values are in its unit.
    pub key: Arc<str>,
    pub old: Option<String>,
    pub new: Option<String>,
}

/// What happens once all brokers have restarted.
#[derive(Debug)]
pub(crate) struct NextRestart {
    /// By broker, and then by key.
    pub changes: Vec<PendingChange>,
    /// How the nodes would then compare in the key of each change.
    pub comparisons: BTreeMap<Arc<str>, KeyComparison>,
}

impl BrokerConfigs<'_> {
    /// `None` if no change is known. Secrets and values from a config provider are not compared.
    pub(crate) fn next_restart(&self) -> Option<NextRestart> {
        let mut changes = self.pending_changes();
        if changes.is_empty() {
            return None;
        }

        let restarted = self.after(&changes);
        let mut comparisons = BTreeMap::new();
        for PendingChange { broker, key, effect, .. } in &mut changes {
            let old = self.effective_setting(*broker, key).and_then(|it| it.value);
            let new = restarted.effective_setting(*broker, key).and_then(|it| it.value);
            if old != new {
                *effect = Some(EffectiveChange { key: setting_name(key).into(), old, new });
            }
            comparisons.entry(Arc::clone(key)).or_insert_with(|| restarted.compare(key));
        }
        Some(NextRestart { changes, comparisons })
    }

    /// Without their effects.
    fn pending_changes(&self) -> Vec<PendingChange> {
        let mut changes = Vec::new();
        for (&broker, sources) in &self.brokers {
            let Some(file) = self.file(broker) else { continue };
            let listed = sources.from_registration.iter().flat_map(BTreeMap::values);
            for current in listed.chain(&sources.outdated_rack).unique_by(|it| &it.key) {
                if let Some(next) = self.setting_at_next_start(broker, current, file)
                    && self.are_known_to_differ(current, &next)
                {
                    let key = current.key.as_str().into();
                    let current = current.clone();
                    changes.push(PendingChange { broker, key, current, next, effect: None });
                }
            }
        }
        changes
    }

    fn after(&self, changes: &[PendingChange]) -> Self {
        let mut restarted = self.clone();
        for PendingChange { broker, key, next, .. } in changes {
            let Some(sources) = restarted.brokers.get_mut(broker) else { continue };
            if **key == *RACK_KEY {
                sources.outdated_rack = None;
            }
            if let Some(reported) = &mut sources.from_registration {
                let setting = Setting { source: ConfigSource::BrokerStatic, ..next.clone() };
                reported.insert(Arc::clone(key), setting);
            }
        }
        restarted
    }

    /// `None` if the file does not show it.
    fn setting_at_next_start(
        &self,
        broker: i32,
        current: &Setting,
        file: &ServerProperties,
    ) -> Option<Setting> {
        let key = current.key.as_str();
        if let Some(setting) = static_setting(key, None, Some(file)) {
            return Some(setting);
        }

        // Brokers report their defaults too, and these depend on the release.
        let known = definition(key).filter(|known| known.name == key)?;
        if !file.is_complete() || known.is_default(current.value.as_deref()?) {
            return None;
        }
        Setting::kafka_default(ConfigResourceType::BROKER, key, self.releases(broker))
    }

    fn are_known_to_differ(&self, current: &Setting, next: &Setting) -> bool {
        let [current, next] = [current, next].map(|setting| {
            match canonical(&setting.key, self.display_value(setting)) {
                // A list that is not set may be reported as an empty one.
                ConfigValue::Text(text) if text.is_empty() => ConfigValue::Null,
                value => value,
            }
        });
        current.is_comparable() && next.is_comparable() && current != next
    }
}
