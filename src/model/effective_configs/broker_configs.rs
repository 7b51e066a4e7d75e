//! The configs of all brokers side by side, and where each value comes from.

use super::resolution::static_setting;
use crate::image::{ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey, THREAD_COUNT_KEYS};
use crate::kafka::releases::{Release, ReleaseRange};
use crate::kafka::secrets::{self, REDACTED};
use crate::log::ServerProperties;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs, Setting};
use crate::model::nodes::possible_releases;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// What is said of a key that only a plugin could read.
pub(crate) const NOT_READ: &str = "not read by Kafka";

/// Stands for any broker. What the log sets for all of them applies even without one.
pub(crate) const NO_NODE: i32 = -1;

/// The static and dynamic configs of the registered brokers.
///
/// Each static config comes from a broker's registration (KIP-1326, a draft), or else from its
/// `server.properties`. Without either, it is unknown.
#[derive(Clone, Debug)]
pub(crate) struct BrokerConfigs<'a> {
    pub(super) image: &'a Image,
    /// Resolves what topics inherit.
    pub(super) effective: EffectiveConfigs<'a>,
    pub(super) brokers: BTreeMap<i32, StaticSources<'a>>,
    /// The files of the other nodes: dedicated controllers, and brokers that have not registered.
    /// They take part only in comparisons.
    pub(super) other_files: BTreeMap<i32, &'a ServerProperties>,
    releases_by_node: BTreeMap<i32, ReleaseRange>,
    /// The releases that any broker may run.
    pub(crate) broker_releases: ReleaseRange,
    /// The keys of the thread pools that brokers start with different sizes.
    uneven_thread_pools: OnceLock<Vec<&'static str>>,
    /// Whether secrets are compared and shown like other values.
    pub(crate) reveals_secrets: bool,
}

#[derive(Clone, Debug)]
pub(super) struct StaticSources<'a> {
    /// `None` if the registration has no such list, which is not the same as an empty one.
    pub(super) from_registration: Option<BTreeMap<Arc<str>, Setting>>,
    file: Option<&'a ServerProperties>,
}

impl StaticSources<'_> {
    fn keys(&self) -> impl Iterator<Item = &str> {
        let reported = self.from_registration.iter().flat_map(BTreeMap::keys).map(|key| &**key);
        reported.chain(self.file.into_iter().flat_map(setting_keys))
    }

    /// The value as it was written. `None` if it is unset or unknown.
    fn text(&self, key: &str) -> Option<&str> {
        match self.from_registration.as_ref().and_then(|all| all.get(key)) {
            Some(reported) => reported.value.as_deref(),
            None => self.file?.get(key),
        }
    }
}

/// One of the four places where a broker looks for a config.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ConfigLayer {
    pub source: ConfigSource,
    /// `None` if the key is not set there, or if that is unknown.
    pub setting: Option<Setting>,
    /// Whether the broker uses this value.
    pub is_effective: bool,
}

/// A broker's value for a key, as far as it may be shown.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum ConfigValue {
    Text(String),
    /// Secrets are not compared, so that not even their equality shows.
    Secret,
    /// Hidden only as a precaution. Within one comparison, equal values have the same number.
    Hidden(usize),
    /// Not set, and without a default.
    Null,
    /// Neither reported nor in a given file.
    Unknown,
}

impl<'a> BrokerConfigs<'a> {
    /// Each of `files` belongs to the broker or controller that its `node.id` names.
    pub(crate) fn new(image: &'a Image, files: &'a [ServerProperties]) -> Self {
        let brokers = image.cluster().brokers().values().map(|broker| {
            let setting = |key: &str, value| {
                Setting::from_registration(key, value, Some(broker.registration))
            };
            let reported = image.records().static_configs(broker);
            let from_registration = reported.map(|all| {
                all.iter().map(|(key, value)| ((*key).into(), setting(&key, value))).collect()
            });
            let file = files.iter().find(|file| file.node_id() == Some(broker.id));
            (broker.id, StaticSources { from_registration, file })
        });
        let mut brokers: BTreeMap<_, _> = brokers.collect();

        // Without any registration, only the files say which brokers there are.
        if brokers.is_empty() {
            for file in files.iter().filter(|file| file.is_broker()) {
                if let Some(id) = file.node_id() {
                    brokers.insert(id, StaticSources { from_registration: None, file: Some(file) });
                }
            }
        }

        let mut other_files = BTreeMap::new();
        for file in files.iter().filter(|file| file.is_controller() || file.is_broker()) {
            if let Some(id) = file.node_id().filter(|id| !brokers.contains_key(id)) {
                other_files.insert(id, file);
            }
        }

        let nodes = brokers.keys().chain(other_files.keys());
        let releases_by_node: BTreeMap<_, _> =
            nodes.map(|&id| (id, possible_releases(image, id))).collect();
        let of_brokers = brokers.keys().filter_map(|id| releases_by_node.get(id).copied());
        let broker_releases = of_brokers.reduce(ReleaseRange::union);
        Self {
            image,
            effective: EffectiveConfigs::from_files(image, files),
            broker_releases: broker_releases.unwrap_or_else(|| possible_releases(image, NO_NODE)),
            brokers,
            other_files,
            releases_by_node,
            uneven_thread_pools: OnceLock::new(),
            reveals_secrets: false,
        }
    }

    /// Takes the nodes whose release is not exactly known to run this one, if it is given.
    #[must_use]
    pub(crate) fn assuming_release(mut self, release: Option<Release>) -> Self {
        let Some(release) = release else { return self };
        for releases in self.releases_by_node.values_mut() {
            if releases.oldest != releases.newest {
                *releases = ReleaseRange::only(release);
            }
        }
        self
    }

    /// The releases that a node may run.
    pub(crate) fn releases(&self, node: i32) -> ReleaseRange {
        self.releases_by_node.get(&node).copied().unwrap_or(self.broker_releases)
    }

    /// Ascending.
    pub(crate) fn broker_ids(&self) -> impl Iterator<Item = i32> {
        self.brokers.keys().copied()
    }

    /// The registered brokers, and those that have only a file so far. Ascending.
    pub(crate) fn present_and_future_broker_ids(&self) -> impl Iterator<Item = i32> {
        let unregistered = self.other_files.iter().filter(|(_, file)| file.is_broker());
        self.broker_ids().merge(unregistered.map(|(id, _)| *id))
    }

    /// `broker`, or `controller` for a node that is nothing else.
    pub(crate) fn role(&self, node: i32) -> &'static str {
        let is_controller = self.other_files.get(&node).is_some_and(|file| !file.is_broker());
        if is_controller { "controller" } else { "broker" }
    }

    /// Whether a broker's static value of a key is known, be it the default. An excerpt of a file
    /// says nothing about the keys that it lacks.
    pub(crate) fn knows_static_value(&self, broker: i32, key: &str) -> bool {
        self.reported_static_configs(broker).is_some_and(|all| all.contains_key(key))
            || self.file(broker).is_some_and(|file| file.get(key).is_some() || file.is_complete())
    }

    /// The keys that brokers do not all set to the same text, with their synonyms. Most keys are
    /// the same everywhere, which is much cheaper to see than with [`Self::compare`].
    pub(crate) fn keys_with_unequal_static_values(&self) -> BTreeSet<&str> {
        let mut known = Vec::from_iter(self.brokers.values());
        known.retain(|sources| sources.from_registration.is_some() || sources.file.is_some());
        let mut new_files = Vec::from_iter(self.other_files.values().copied());
        new_files.retain(|file| file.is_broker());

        let mut keys: BTreeSet<&str> = known.iter().flat_map(|sources| sources.keys()).collect();
        keys.extend(new_files.iter().flat_map(|file| setting_keys(file)));
        keys.retain(|key| {
            let texts = known.iter().map(|sources| sources.text(key));
            !texts.chain(new_files.iter().map(|file| file.get(key))).all_equal()
        });
        let synonyms = Vec::from_iter(keys.iter().flat_map(|key| synonyms_of(key)).copied());
        keys.extend(synonyms);
        keys
    }

    /// Whether Kafka itself reads a key from a node's file.
    pub(crate) fn is_read(&self, node: i32, key: &str) -> bool {
        if self.reported_static_configs(node).is_some_and(|all| all.contains_key(key)) {
            return true;
        }
        match definition(key) {
            Some(_) if configs::has_capitalized_listener(key) => false,
            Some(known) => known.exists_in_any(self.releases(node)),
            None => configs::is_read_from_file(key),
        }
    }

    /// Whether a broker reported any static configs, or its file was given.
    pub(crate) fn knows_static_configs(&self, broker: i32) -> bool {
        self.reported_static_configs(broker).is_some() || self.file(broker).is_some()
    }

    /// The static configs in a broker's registration, by key; `None` if it reported none.
    pub(crate) fn reported_static_configs(
        &self,
        broker: i32,
    ) -> Option<&BTreeMap<Arc<str>, Setting>> {
        self.brokers.get(&broker)?.from_registration.as_ref()
    }

    /// The `server.properties` given for a node.
    pub(crate) fn properties_path(&self, node: i32) -> Option<&'a Path> {
        Some(&self.file(node)?.path)
    }

    /// The content of the `server.properties` given for a node.
    pub(crate) fn file(&self, node: i32) -> Option<&'a ServerProperties> {
        self.other_files.get(&node).copied().or_else(|| self.brokers.get(&node)?.file)
    }

    /// The keys that are set for a broker anywhere. If its file was given, these include the keys
    /// that Kafka reads from the files of the other brokers.
    pub(crate) fn keys(&self, broker: i32) -> BTreeSet<Arc<str>> {
        let mut keys: BTreeSet<_> = self
            .reported_static_configs(broker)
            .into_iter()
            .flat_map(BTreeMap::keys)
            .cloned()
            .collect();
        for name in [String::new(), broker.to_string()] {
            let resource = ConfigResource { kind: ConfigResourceType::BROKER.0, name: name.into() };
            keys.extend(
                self.image
                    .configs()
                    .get(&resource)
                    .into_iter()
                    .flat_map(|configs| configs.keys())
                    .cloned(),
            );
        }
        if let Some(file) = self.file(broker) {
            keys.extend(setting_keys(file).map(Arc::from));
            let files = self.brokers.values().filter_map(|other| other.file);
            for key in files.flat_map(setting_keys) {
                if !keys.contains(key) && self.is_read(broker, key) {
                    keys.insert(key.into());
                }
            }
        }
        keys
    }

    /// The four places where a broker looks for a key, highest precedence first: dynamic for this
    /// broker, dynamic for all, static, Kafka's default. None is in force if the static value is
    /// needed but unknown, or if Kafka does not read the key.
    // Kafka: DynamicBrokerConfig.updateCurrentConfig.
    pub(crate) fn layers(&self, broker: i32, key: &str) -> [ConfigLayer; 4] {
        let dynamic =
            |source, name: &str| (source, self.effective.dynamic_setting(source, name, key, 1));
        let static_setting = self.static_setting(broker, key);
        let has_file = self.properties_path(broker).is_some();
        let mut layers = [
            dynamic(ConfigSource::Broker, &broker.to_string()),
            dynamic(ConfigSource::ClusterDefault, ""),
            match static_setting {
                Some(static_setting) => (static_setting.source, Some(static_setting)),
                None if has_file => (ConfigSource::File, None),
                None => (ConfigSource::BrokerStatic, None),
            },
            (ConfigSource::Default, self.default_setting(broker, key)),
        ]
        .map(|(source, setting)| ConfigLayer { source, setting, is_effective: false });
        let applies = |layer: &&mut ConfigLayer| {
            let is_reached = match layer.source {
                ConfigSource::File | ConfigSource::Default => has_file && self.is_read(broker, key),
                _ => true,
            };
            is_reached
                && layer.setting.as_ref().is_some_and(|it| self.why_ignored(broker, it).is_none())
        };
        if let Some(layer) = layers.iter_mut().find(applies) {
            layer.is_effective = true;
        }
        layers
    }

    /// What a node uses if a key is not set: the default of its release, or for
    /// `listener.name.LISTENER.KEY` its value of the bare key.
    // Kafka: AbstractConfig.valuesWithPrefixOverride. ConnectionQuotas applies the limits of a
    // listener in addition to the broker's.
    pub(super) fn default_setting(&self, node: i32, key: &str) -> Option<Setting> {
        if let Some(bare_key) = definition(key).map(|known| known.name)
            && bare_key != key
            && !bare_key.starts_with("max.connection")
            && let Some(setting) = self.effective_setting(node, bare_key)
        {
            return Some(Setting { key: key.to_owned(), ..setting });
        }
        Setting::kafka_default(ConfigResourceType::BROKER, key, self.releases(node))
    }

    /// Why a broker does not apply a dynamic config, as a clause. `None` if it does, and for any
    /// other setting.
    pub(crate) fn why_ignored(&self, broker: i32, setting: &Setting) -> Option<String> {
        if self.is_too_large_a_step(broker, setting) {
            return Some("a thread count can at most be doubled or halved in one step".to_owned());
        }
        setting.why_ignored(self.releases(broker))
    }

    /// Whether a broker cannot go from its static thread count to this cluster default.
    // Kafka: ConfigAdminManager.preprocess validates a default only on the broker that gets the
    // request. If all brokers start with the same count, it was therefore reached in valid steps.
    fn is_too_large_a_step(&self, broker: i32, setting: &Setting) -> bool {
        let key = setting.key.as_str();
        if setting.source != ConfigSource::ClusterDefault || !THREAD_COUNT_KEYS.contains(&key) {
            return false;
        }

        let uneven = self.uneven_thread_pools.get_or_init(|| {
            let is_uneven = |key: &&str| {
                !self.broker_ids().filter_map(|id| self.static_count(id, key)).all_equal()
            };
            THREAD_COUNT_KEYS.into_iter().filter(is_uneven).collect()
        });
        let requested = setting.value.as_deref().and_then(|value| value.trim().parse().ok());
        match (self.static_count(broker, key), requested) {
            (Some(from), Some(to)) => {
                uneven.contains(&key) && !configs::can_resize_thread_pool(from, to)
            }
            _ => false,
        }
    }

    fn static_count(&self, broker: i32, key: &str) -> Option<u32> {
        match self.static_value(broker, key) {
            ConfigValue::Text(text) => text.parse().ok(),
            _ => None,
        }
    }

    /// The value that a node has without dynamic configs, be it the default.
    pub(super) fn static_value(&self, node: i32, key: &str) -> ConfigValue {
        if let Some(setting) = self.static_setting(node, key) {
            return self.display_value(&setting);
        }
        // A node that may be too new for a key may have no default for it either.
        let may_lack_key =
            definition(key).is_some_and(|known| known.is_removed_as_of(self.releases(node).newest));
        if may_lack_key || !self.file(node).is_some_and(ServerProperties::is_complete) {
            return ConfigValue::Unknown;
        }
        self.default_setting(node, key).map_or(ConfigValue::Null, |it| self.display_value(&it))
    }

    /// Whether a broker's effective value, which is from `source`, is only assumed.
    pub(crate) fn is_assumed(&self, broker: i32, key: &str, source: ConfigSource) -> bool {
        if source < ConfigSource::BrokerStatic {
            return false;
        }

        // The state does not show whether the default was changed in several smaller steps.
        let cluster_default =
            self.effective.dynamic_setting(ConfigSource::ClusterDefault, "", key, 1);
        if cluster_default.is_some_and(|it| self.is_too_large_a_step(broker, &it)) {
            return true;
        }
        if let Some(topic_config) = configs::inheriting_topic_configs(key).next()
            && self.effective.forgotten_setting(broker, topic_config.name).is_some()
        {
            return true;
        }
        source == ConfigSource::Default
            && (!self.knows_static_value(broker, key)
                || definition(key).is_some_and(|it| !it.is_default_known(self.releases(broker))))
    }

    /// For a key such as `log.roll.ms`, which is null by default: what a broker whose file does not
    /// set it uses instead, in the unit of that key.
    // Kafka: AbstractKafkaConfig.logRollTimeMillis.
    pub(crate) fn setting_of_synonym(&self, broker: i32, key: &str) -> Option<Setting> {
        let topic_config = configs::inheriting_topic_configs(key).next()?;
        if topic_config.broker_synonyms.first() != Some(&key) {
            return None;
        }
        let setting = self
            .effective
            .inherited_topic_settings(broker, topic_config.name)
            .into_iter()
            .next()?;
        Some(Setting { key: key.to_owned(), ..setting })
    }

    /// Whether a key such as `log.retention.hours` gives way to one such as `log.retention.ms`.
    pub(crate) fn is_overridden_by_synonym(&self, broker: i32, key: &str) -> bool {
        let earlier = synonyms_of(key).iter().take_while(|name| **name != key);
        let mut settings = earlier.filter_map(|name| self.effective_setting(broker, name));
        settings.any(|setting| setting.source != ConfigSource::Default && setting.value.is_some())
    }

    /// The setting that a broker runs with; `None` if that is unknown.
    pub(crate) fn effective_setting(&self, broker: i32, key: &str) -> Option<Setting> {
        self.layers(broker, key).into_iter().find(|layer| layer.is_effective)?.setting
    }

    /// What a node reported for a key, or else what its file sets.
    pub(crate) fn static_setting(&self, broker: i32, key: &str) -> Option<Setting> {
        let reported = self.reported_static_configs(broker).and_then(|all| all.get(key));
        static_setting(key, reported.cloned(), self.file(broker))
    }

    /// Whether a setting's value must be hidden: it is a secret, or its key may be damaged.
    pub(crate) fn should_redact(&self, setting: &Setting) -> bool {
        setting.is_secret_on_broker()
            || setting.record.is_some_and(|record| !self.image.records().has_valid_crc(record))
    }

    /// A setting's value as it is compared and shown.
    pub(crate) fn display_value(&self, setting: &Setting) -> ConfigValue {
        let Some(value) = &setting.value else { return ConfigValue::Null };
        let is_revealed = self.reveals_secrets && !secrets::is_masked_value(value);
        if self.should_redact(setting) && !is_revealed {
            return ConfigValue::Secret;
        }
        let normalized = definition(&setting.key).map(|known| known.normalize(value));
        ConfigValue::Text(normalized.unwrap_or_else(|| value.trim().to_owned()))
    }
}

pub(super) fn setting_keys(file: &ServerProperties) -> impl Iterator<Item = &str> {
    file.entries().filter(|(key, value)| secrets::is_setting(key, value)).map(|(key, _)| key)
}

pub(super) fn definition(key: &str) -> Option<&'static ConfigKey> {
    configs::definition(ConfigResourceType::BROKER, key)
}

/// The broker configs that set the same thing as this one, with itself, highest precedence first.
/// Empty unless topics inherit it.
pub(crate) fn synonyms_of(key: &str) -> &'static [&'static str] {
    configs::inheriting_topic_configs(key).next().map_or(&[], |config| &config.broker_synonyms)
}

impl ConfigValue {
    /// Whether it is known well enough to differ from another value. One that is masked or comes
    /// from a config provider could equal any.
    pub(crate) fn is_comparable(&self) -> bool {
        match self {
            Self::Text(text) => !secrets::is_masked_or_from_provider(Some(text)),
            Self::Hidden(_) | Self::Null => true,
            Self::Secret | Self::Unknown => false,
        }
    }
}

impl Setting {
    /// Whether the value of this broker config is hidden.
    pub(crate) fn is_secret_on_broker(&self) -> bool {
        let Some(value) = &self.value else { return false };
        if self.source == ConfigSource::File {
            secrets::is_secret_property(&self.key, value)
        } else {
            secrets::is_secret_static_config(&self.key, value)
        }
    }
}

impl ConfigLayer {
    /// The name of the layer: `dynamic, this node`, `static`.
    pub(crate) fn label(&self) -> &'static str {
        match self.source {
            ConfigSource::Topic | ConfigSource::Broker => "dynamic, this node",
            ConfigSource::ClusterDefault => "dynamic, all brokers",
            ConfigSource::BrokerStatic | ConfigSource::File => "static",
            ConfigSource::Default => "Kafka default",
        }
    }
}

impl fmt::Display for ConfigValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Text(text) if text.is_empty() => "empty",
            Self::Text(text) => text,
            Self::Secret | Self::Hidden(_) => REDACTED,
            Self::Null => "not set",
            Self::Unknown => "not reported",
        })
    }
}
