//! The configs of all brokers side by side: what differs between them, and where each value comes
//! from.

use super::resolution::static_setting;
use crate::base::sort::sorted_by_key;
use crate::base::text::{join_and, named};
use crate::image::{ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, ConfigKey};
use crate::kafka::levels::{METADATA_VERSION, NodeRelease};
use crate::kafka::releases::Release;
use crate::kafka::secrets::{self, REDACTED};
use crate::log::ServerProperties;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs, Setting};
use crate::model::nodes::max_metadata_version;
use itertools::Itertools;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::Path;
use std::sync::Arc;

/// What is said of a key that only a plugin could read.
pub(crate) const NOT_READ: &str = "not read by Kafka";

/// The static and dynamic configs of the registered brokers.
///
/// Each static config comes from a broker's registration (KIP-1326, a draft), or else from its
/// `server.properties`. Without either, it is unknown.
#[derive(Clone, Debug)]
pub(crate) struct BrokerConfigs<'a> {
    pub(super) image: &'a Image,
    brokers: BTreeMap<i32, StaticSources<'a>>,
    /// The files of the controllers that are not brokers. They take part only in comparisons.
    controller_files: BTreeMap<i32, &'a ServerProperties>,
    /// Whether secrets are compared and shown like other values.
    pub(crate) reveals_secrets: bool,
}

#[derive(Clone, Debug)]
struct StaticSources<'a> {
    /// `None` if the registration has no such list, which is not the same as an empty one.
    from_registration: Option<BTreeMap<Arc<str>, Setting>>,
    file: Option<&'a ServerProperties>,
}

impl StaticSources<'_> {
    fn keys(&self) -> impl Iterator<Item = &str> {
        let reported = self.from_registration.iter().flat_map(BTreeMap::keys).map(|key| &**key);
        let entries = self.file.into_iter().flat_map(ServerProperties::entries);
        let settings = entries.filter(|(key, value)| secrets::is_setting(key, value));
        reported.chain(settings.map(|(key, _)| key))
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
    /// Not set, and without a default.
    Null,
    /// Neither reported nor in a given file.
    Unknown,
}

/// The brokers that share a value, by ascending id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct BrokersWithValue {
    pub value: ConfigValue,
    pub brokers: Vec<i32>,
}

named! {
    /// How a key compares between brokers, most notable first.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
    pub(crate) enum ConfigAgreement {
        /// Brokers run with different values.
        Differs = "differs",
        /// The static values differ, but are overridden.
        DiffersOverridden = "overridden",
        /// Each node has its own value by nature, like `node.id`.
        PerNode = "per-node",
        Same = "same",
    }
}

/// One key on all brokers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct KeyComparison {
    pub key: Arc<str>,
    pub agreement: ConfigAgreement,
    /// The static values, the most common first. Brokers whose static configs are all unknown are
    /// left out.
    pub static_groups: Vec<BrokersWithValue>,
    /// The values in force, the most common first.
    pub effective_groups: Vec<BrokersWithValue>,
    /// The brokers on which a dynamic config is in force, by its source.
    pub dynamic_overrides: BTreeMap<ConfigSource, Vec<i32>>,
    /// A key with the same meaning that takes precedence on all brokers: `log.retention.ms` for
    /// `log.retention.hours`.
    pub overriding_synonym: Option<&'static str>,
    /// Whether only files set it, and Kafka does not read it from them. A plugin may.
    pub is_unread: bool,
    /// The values of the controllers, if they are not compared with those of the brokers.
    pub controller_groups: Vec<BrokersWithValue>,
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

        let mut controller_files = BTreeMap::new();
        for file in files.iter().filter(|file| file.is_controller()) {
            if let Some(id) = file.node_id().filter(|id| !brokers.contains_key(id)) {
                controller_files.insert(id, file);
            }
        }
        Self { image, brokers, controller_files, reveals_secrets: false }
    }

    /// Ascending.
    pub(crate) fn broker_ids(&self) -> impl Iterator<Item = i32> {
        self.brokers.keys().copied()
    }

    /// `broker`, or `controller` for a node that is nothing else.
    pub(crate) fn role(&self, node: i32) -> &'static str {
        if self.controller_files.contains_key(&node) { "controller" } else { "broker" }
    }

    /// Whether a broker's static value of a key is known, be it the default. An excerpt of a file
    /// says nothing about the keys that it lacks.
    pub(crate) fn knows_static_value(&self, broker: i32, key: &str) -> bool {
        self.brokers.get(&broker).is_some_and(|sources| {
            sources.from_registration.as_ref().is_some_and(|all| all.contains_key(key))
                || sources.file.is_some_and(|file| file.get(key).is_some() || file.is_complete())
        })
    }

    /// The keys that brokers do not all set to the same text. Most keys are the same everywhere,
    /// which is much cheaper to see than with [`Self::compare`].
    pub(crate) fn keys_with_unequal_static_values(&self) -> BTreeSet<&str> {
        let mut known = Vec::from_iter(self.brokers.values());
        known.retain(|sources| sources.from_registration.is_some() || sources.file.is_some());

        let mut keys: BTreeSet<&str> = known.iter().flat_map(|sources| sources.keys()).collect();
        keys.retain(|key| !known.iter().map(|sources| sources.text(key)).all_equal());
        keys
    }

    /// Whether any broker's static value of a key is masked, is a secret in its file, or comes from
    /// a config provider. It could then equal any other value.
    pub(crate) fn has_hidden_static_value(&self, key: &str) -> bool {
        let mut settings = self.broker_ids().filter_map(|id| self.static_setting(id, key));
        settings.any(|setting| {
            if setting.source == ConfigSource::File {
                setting.is_secret_on_broker()
                    || secrets::is_masked_or_from_provider(setting.value.as_deref())
            } else {
                // Reported secrets count as equal anyway.
                setting.is_masked() && !secrets::is_secret_static_config(key, "")
            }
        })
    }

    /// Whether Kafka itself reads a key from a node's file.
    pub(crate) fn is_read(&self, node: i32, key: &str) -> bool {
        if self.reported_static_configs(node).is_some_and(|all| all.contains_key(key)) {
            return true;
        }
        match definition(key) {
            Some(known) if known.is_in_latest_release() => true,
            Some(known) => !self.release(node).is_some_and(|it| known.is_removed_as_of(it)),
            None => configs::is_read_from_file(key),
        }
    }

    /// The release with which a node last registered.
    fn release(&self, node: i32) -> Option<Release> {
        let cluster = self.image.cluster();
        let records = self.image.records();
        let max_level = if let Some(broker) = cluster.brokers().get(&node) {
            let features = records.broker_record(broker.registration)?.features;
            features.iter().find(|it| it.name == *METADATA_VERSION)?.max_supported_version
        } else {
            let controller = cluster.controllers().get(&node)?;
            max_metadata_version(&records.controller_record(controller.registration)?)?
        };
        NodeRelease { max_level }.known()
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

    pub(super) fn file(&self, node: i32) -> Option<&'a ServerProperties> {
        self.controller_files.get(&node).copied().or_else(|| self.brokers.get(&node)?.file)
    }

    /// The keys that are set for a broker anywhere. If its file was given, these include the keys
    /// of all other files.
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
        if self.properties_path(broker).is_some() {
            let files = self.brokers.values().filter_map(|other| other.file);
            for (key, value) in files.flat_map(ServerProperties::entries) {
                if secrets::is_setting(key, value) {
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
        let dynamic = |source, name: &str| {
            (source, EffectiveConfigs::new(self.image, None).dynamic_setting(source, name, key, 1))
        };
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
            (ConfigSource::Default, Setting::kafka_default(ConfigResourceType::BROKER, key)),
        ]
        .map(|(source, setting)| ConfigLayer { source, setting, is_effective: false });
        let applies = |layer: &&mut ConfigLayer| {
            let is_reached = match layer.source {
                ConfigSource::File | ConfigSource::Default => has_file && self.is_read(broker, key),
                _ => true,
            };
            is_reached
                && layer.setting.as_ref().is_some_and(|setting| !setting.is_ignored_by_brokers())
        };
        if let Some(layer) = layers.iter_mut().find(applies) {
            layer.is_effective = true;
        }
        layers
    }

    /// For a key such as `log.roll.ms`, which is null by default: what a broker whose file does not
    /// set it uses instead, in the unit of that key.
    // Kafka: AbstractKafkaConfig.logRollTimeMillis.
    pub(crate) fn setting_of_synonym(&self, broker: i32, key: &str) -> Option<Setting> {
        let topic_config = configs::inheriting_topic_configs(key).next()?;
        if topic_config.broker_synonyms.first() != Some(&key) {
            return None;
        }
        let configs = EffectiveConfigs::new(self.image, self.file(broker));
        let setting =
            configs.inherited_topic_settings(broker, topic_config.name).into_iter().next()?;
        Some(Setting { key: key.to_owned(), ..setting })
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

    /// Like [`Self::display_value`], but values that are hidden only as a precaution still differ:
    /// the second one is `[redacted] (2)`. `hidden_values` collects those of one key.
    fn comparable_value(&self, setting: &Setting, hidden_values: &mut Vec<String>) -> ConfigValue {
        let shown = self.display_value(setting);
        let value = setting.value.as_deref().unwrap_or_default().trim();
        if shown != ConfigValue::Secret
            || secrets::is_evident_secret(ConfigResourceType::BROKER, &setting.key, value)
            || setting.record.is_some_and(|record| !self.image.records().has_valid_crc(record))
        {
            return shown;
        }

        let index = hidden_values.iter().take_while(|other| *other != value).count();
        if index == hidden_values.len() {
            hidden_values.push(value.to_owned());
        }
        if index == 0 { shown } else { ConfigValue::Text(format!("{REDACTED} ({})", index + 1)) }
    }

    /// Compares every key that is set on any node: those that differ first, and then by name.
    pub(crate) fn compare_all(&self) -> Vec<KeyComparison> {
        let mut keys: BTreeSet<_> =
            self.brokers.keys().flat_map(|broker| self.keys(*broker)).collect();
        for (key, value) in self.controller_files.values().flat_map(|file| file.entries()) {
            if secrets::is_setting(key, value) {
                keys.insert(key.into());
            }
        }
        sorted_by_key(keys.into_iter().map(|key| self.compare(key)), |comparison| {
            comparison.agreement
        })
    }

    /// Whether the controllers should have the brokers' value of a key, or differ among themselves.
    fn compares_controllers(&self, key: &str) -> bool {
        let mut hidden_values = Vec::new();
        let mut values = self.controller_files.keys().map(|&id| {
            let default = || Setting::kafka_default(ConfigResourceType::BROKER, key);
            let setting = self.static_setting(id, key).or_else(default)?;
            Some(self.comparable_value(&setting, &mut hidden_values))
        });
        configs::is_compared_across_roles(key) || !values.all_equal()
    }

    /// Compares one key between all brokers, and the controllers if it concerns them.
    pub(crate) fn compare(&self, key: Arc<str>) -> KeyComparison {
        let mut hidden_values = Vec::new();
        let mut statics = Vec::new();
        let mut effective = Vec::new();
        let mut dynamic_overrides: BTreeMap<_, Vec<_>> = BTreeMap::new();

        let mut nodes: BTreeSet<i32> = self.brokers.keys().copied().collect();
        let mut of_controllers = Vec::new();
        if self.compares_controllers(&key) {
            nodes.extend(self.controller_files.keys());
        } else {
            for &id in self.controller_files.keys() {
                let setting =
                    self.effective_setting(id, &key).or_else(|| self.static_setting(id, &key));
                of_controllers
                    .push((id, setting.map_or(ConfigValue::Null, |it| self.display_value(&it))));
            }
        }
        for &broker in &nodes {
            let [per_broker, cluster_default, file, default] = self.layers(broker, &key);
            let static_value = match (&file.setting, &default.setting) {
                (Some(setting), _) => self.comparable_value(setting, &mut hidden_values),
                (None, _) if file.source != ConfigSource::File => ConfigValue::Unknown,
                (None, default) => default
                    .as_ref()
                    .map_or(ConfigValue::Null, |default| self.display_value(default)),
            };
            match [per_broker, cluster_default]
                .into_iter()
                .find(|layer| layer.is_effective)
                .and_then(|layer| layer.setting)
            {
                Some(dynamic) => {
                    dynamic_overrides.entry(dynamic.source).or_default().push(broker);
                    effective.push((broker, self.comparable_value(&dynamic, &mut hidden_values)));
                }
                None => effective.push((broker, static_value.clone())),
            }
            if self.knows_static_configs(broker) {
                statics.push((broker, static_value));
            }
        }
        let static_groups = group_by_value(&key, statics);
        let effective_groups = group_by_value(&key, effective);
        let overriding_synonym = self.overriding_synonym(&key);
        let known = |groups: &[BrokersWithValue]| {
            groups.iter().filter(|group| group.value != ConfigValue::Unknown).count()
        };
        // An unknown value proves no difference, unless another broker was singled out with a
        // dynamic config.
        let differs = known(&effective_groups) > 1
            || (effective_groups.len() > 1
                && dynamic_overrides.contains_key(&ConfigSource::Broker));
        let agreement =
            if configs::is_node_specific(definition(&key).map_or(&key, |known| known.name)) {
                ConfigAgreement::PerNode
            } else if differs && overriding_synonym.is_none() {
                ConfigAgreement::Differs
            } else if differs || known(&static_groups) > 1 {
                ConfigAgreement::DiffersOverridden
            } else {
                ConfigAgreement::Same
            };
        KeyComparison {
            is_unread: dynamic_overrides.is_empty()
                && !nodes.iter().any(|id| self.is_read(*id, &key)),
            controller_groups: group_by_value(&key, of_controllers),
            key,
            agreement,
            static_groups,
            effective_groups,
            dynamic_overrides,
            overriding_synonym,
        }
    }

    // Kafka: AbstractKafkaConfig.logRetentionTimeMillis takes the first of its synonyms that is not
    // null.
    fn overriding_synonym(&self, key: &str) -> Option<&'static str> {
        let synonyms =
            configs::inheriting_topic_configs(key).next()?.broker_synonyms.iter().copied();
        let is_set = |broker: &i32, key: &str| {
            self.effective_setting(*broker, key).is_some_and(|set| set.value.is_some())
        };
        synonyms
            .take_while(|other| *other != key)
            .find(|other| self.brokers.keys().all(|id| is_set(id, other)))
    }
}

fn definition(key: &str) -> Option<&'static ConfigKey> {
    configs::definition(ConfigResourceType::BROKER, key)
}

/// Groups brokers by value: known values first, then the largest group, then Kafka's default.
fn group_by_value(key: &str, values: Vec<(i32, ConfigValue)>) -> Vec<BrokersWithValue> {
    let by_value = values.into_iter().map(|(broker, value)| (value, broker)).into_group_map();
    let groups = by_value.into_iter().map(|(value, brokers)| BrokersWithValue { value, brokers });
    sorted_by_key(groups, |BrokersWithValue { value, brokers }| {
        let is_default = match (value, definition(key)) {
            (ConfigValue::Text(text), Some(definition)) => definition.is_default(text),
            _ => false,
        };
        (
            *value == ConfigValue::Unknown,
            Reverse(brokers.len()),
            !is_default,
            brokers.first().copied(),
        )
    })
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

impl KeyComparison {
    /// The values to show side by side: the static ones, or those in force if the static ones
    /// explain nothing.
    pub(crate) fn displayed_groups(&self) -> &[BrokersWithValue] {
        if self.static_groups.len() > 1 { &self.static_groups } else { &self.effective_groups }
    }

    /// What the brokers run with: `differs`, `2 everywhere: cluster default`,
    /// `overridden by log.retention.ms`.
    pub(crate) fn describe_effective(&self) -> String {
        if self.is_unread {
            return NOT_READ.to_owned();
        }
        if let Some(synonym) = self.overriding_synonym {
            return format!("overridden by {synonym}");
        }
        let overriding =
            self.dynamic_overrides.get(&ConfigSource::Broker).map_or(&[][..], Vec::as_slice);
        match (self.agreement, self.effective_groups.as_slice()) {
            (_, [all]) if !overriding.is_empty() => {
                format!("{} everywhere: dynamic on {}", all.value, join_and(overriding))
            }
            (_, [all]) if !self.dynamic_overrides.is_empty() => {
                format!("{} everywhere: cluster default", all.value)
            }
            (_, [all]) => format!("{} everywhere", all.value),
            (ConfigAgreement::PerNode, _) => "per node".to_owned(),
            (ConfigAgreement::Differs, groups) if !overriding.is_empty() => {
                let dynamic = groups.iter().filter_map(|group| {
                    let brokers: Vec<_> = group
                        .brokers
                        .iter()
                        .copied()
                        .filter(|id| overriding.contains(id))
                        .collect();
                    (!brokers.is_empty())
                        .then(|| BrokersWithValue { value: group.value.clone(), brokers })
                });
                format!("differs: dynamic {}", join_and(dynamic))
            }
            (ConfigAgreement::Differs, _) => "differs".to_owned(),
            (_, groups) => join_and(groups),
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
            Self::Secret => REDACTED,
            Self::Null => "not set",
            Self::Unknown => "not reported",
        })
    }
}

/// `8 (1, 2)`, or `8 (998 nodes)`.
impl fmt::Display for BrokersWithValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const MAX_LISTED: usize = 6;
        if self.brokers.len() > MAX_LISTED {
            return write!(f, "{} ({} nodes)", self.value, self.brokers.len());
        }
        write!(f, "{} ({})", self.value, self.brokers.iter().format(", "))
    }
}
