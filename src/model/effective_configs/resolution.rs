//! Effective configs: resolves a key through all its sources, highest precedence first.

use crate::base::text::named;
use crate::image::{ConfigResource, Image, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope, Type};
use crate::kafka::releases::ReleaseRange;
use crate::kafka::secrets::is_masked_value;
use crate::log::ServerProperties;
use crate::model::nodes::possible_releases;
use crate::source::RecordRef;
use itertools::Itertools;
use serde::Serialize;
use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::BTreeMap;

named! {
    /// Where a config is set, highest precedence first.
    // Kafka: ConfigEntry.ConfigSource.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum ConfigSource {
        /// A dynamic config of the topic.
        Topic = "topic" => "the topic",
        /// A dynamic config of the broker.
        Broker = "broker" => "the leading broker's dynamic config",
        /// The dynamic default of all brokers.
        ClusterDefault = "cluster-default" => "the cluster default",
        /// A static config that the broker reported from its configuration file.
        BrokerStatic = "broker-static" => "the leading broker's static config",
        /// A configuration file supplied along with the log.
        File = "file" => "the given configuration file",
        /// Not set anywhere, so Kafka's default applies.
        Default = "default" => "Kafka's default",
    }
}

impl ConfigSource {
    /// Its name in a table, for a value that is not certain.
    pub(crate) fn assumed_name(self) -> &'static str {
        if self == Self::Default { "assumed-default" } else { "assumed-static" }
    }

    /// All results of `name` and [`Self::assumed_name`].
    pub(crate) fn names_with_assumed() -> Vec<&'static str> {
        let assumed = [Self::Default, Self::File].map(Self::assumed_name);
        Self::ALL.map(Self::name).into_iter().chain(assumed).collect()
    }
}

/// A config value from one source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// Where it is set.
    pub source: ConfigSource,
    /// The key used at that source. For a topic config, this may be the broker-level synonym.
    pub key: String,
    /// The value, in the unit of the requested key; `None` for null.
    pub value: Option<String>,
    /// The record that set the value, if any.
    pub record: Option<RecordRef>,
}

impl Setting {
    /// Whether its value was left out of a masked bundle.
    pub(crate) fn is_masked(&self) -> bool {
        self.value.as_deref().is_some_and(is_masked_value)
    }

    pub(crate) fn new(
        source: ConfigSource,
        key: &str,
        value: Option<String>,
        record: Option<RecordRef>,
    ) -> Self {
        Self { source, key: key.to_owned(), value, record }
    }

    /// A static config from a broker's registration.
    pub(crate) fn from_registration(
        key: &str,
        value: Option<Cow<'_, str>>,
        record: Option<RecordRef>,
    ) -> Self {
        Self::new(ConfigSource::BrokerStatic, key, value.map(Cow::into_owned), record)
    }

    /// Whether it is a reported password, which is null whether it is set or not, and so says
    /// nothing.
    fn is_withheld(&self) -> bool {
        self.source == ConfigSource::BrokerStatic
            && self.value.is_none()
            && configs::definition(ConfigResourceType::BROKER, &self.key)
                .is_some_and(|known| known.kind == Type::Password)
    }

    /// Kafka's default for a key in the newest of these releases; `None` if none of them has the
    /// key.
    pub(crate) fn kafka_default(
        resource: ConfigResourceType,
        key: &str,
        releases: ReleaseRange,
    ) -> Option<Self> {
        // Kafka: StandardAuthorizer.getDefaultResult.
        if resource == ConfigResourceType::BROKER && key == configs::ALLOW_EVERYONE_KEY {
            return Some(Self::new(ConfigSource::Default, key, Some("false".to_owned()), None));
        }

        let known = configs::definition(resource, key).filter(|it| it.exists_in_any(releases))?;
        let value = known.default_in(releases.newest).map(str::to_owned);
        Some(Self::new(ConfigSource::Default, key, value, None))
    }

    /// Why a broker ignores this dynamic broker config, and falls back to the next source. `None`
    /// if it applies it, and for any other source.
    pub(crate) fn why_ignored(&self, releases: ReleaseRange) -> Option<String> {
        let is_cluster_default = self.source == ConfigSource::ClusterDefault;
        if !is_cluster_default && self.source != ConfigSource::Broker {
            return None;
        }
        configs::why_broker_ignores(&self.key, self.value.as_ref()?, is_cluster_default, releases)
    }

    /// Whether a broker would use this broker config, if no other took precedence.
    fn is_usable(&self, releases: ReleaseRange) -> bool {
        if self.source != ConfigSource::File {
            return self.why_ignored(releases).is_none();
        }
        let known = configs::definition(ConfigResourceType::BROKER, &self.key);
        known.is_none_or(|known| known.exists_in_any(releases))
    }
}

/// Resolves an image's configs as its nodes do. In each returned list, the first setting is the
/// effective one.
#[derive(Clone, Copy, Debug)]
pub struct EffectiveConfigs<'a> {
    pub(crate) image: &'a Image,
    files: NodeFiles<'a>,
}

/// The files that supply the static configs which a broker does not report.
#[derive(Clone, Copy, Debug)]
enum NodeFiles<'a> {
    /// That of whichever node is asked about.
    OfOneNode(Option<&'a ServerProperties>),
    /// Each is that of the node which it names. One that names none stands for all other brokers.
    OfCluster(&'a [ServerProperties]),
}

impl<'a> EffectiveConfigs<'a> {
    /// For questions about one node, whose `server.properties` is `file`.
    pub fn new(image: &'a Image, file: Option<&'a ServerProperties>) -> Self {
        Self { image, files: NodeFiles::OfOneNode(file) }
    }

    /// For questions about any node. `files` are those of any nodes, in any order.
    ///
    /// A broker without a file is assumed to have the topic defaults that most other brokers have.
    pub fn from_files(image: &'a Image, files: &'a [ServerProperties]) -> Self {
        Self { image, files: NodeFiles::OfCluster(files) }
    }

    fn file(&self, node: i32) -> Option<&'a ServerProperties> {
        match self.files {
            NodeFiles::OfOneNode(file) => file,
            NodeFiles::OfCluster(files) => {
                let is_shared =
                    |file: &&ServerProperties| file.node_id().is_none() && file.may_be_of_broker();
                let of_node = files.iter().find(|file| file.node_id() == Some(node));
                of_node.or_else(|| files.iter().find(is_shared))
            }
        }
    }

    /// A broker's file with the most common value of `keys`. A dedicated controller's file is no
    /// evidence of what brokers have.
    fn typical_broker_file(&self, keys: &[(&str, i64)]) -> Option<&'a ServerProperties> {
        let NodeFiles::OfCluster(files) = self.files else { return None };
        let mut files_by_value: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for file in files.iter().filter(|file| file.may_be_of_broker()) {
            let value = keys.iter().find_map(|&(key, factor)| Some(scale(file.get(key)?, factor)));
            files_by_value.entry(value).or_default().push(file);
        }

        // A tie goes to the first value, so that the order of the files does not matter.
        let most = files_by_value.into_values().min_by_key(|files| Reverse(files.len()))?;
        most.first().copied()
    }

    /// Whether a node's static value of a key is known, because it reported that key or its file
    /// was supplied. An excerpt of a file says nothing about the keys that it lacks.
    pub(crate) fn knows_static_config(&self, node: i32, key: &str) -> bool {
        self.file(node).is_some_and(|file| file.get(key).is_some() || file.is_complete())
            || self.reported_setting(node, key).is_some()
    }

    /// Whether the first of [`Self::inherited_topic_settings`] is only assumed, because a static
    /// config that would take precedence is unknown, or the default of the broker's release is.
    pub(crate) fn is_inherited_setting_assumed(&self, broker: i32, key: &str) -> bool {
        let settings = self.inherited_topic_settings(broker, key);
        let Some(effective) = settings.first() else { return false };
        if effective.source < ConfigSource::BrokerStatic {
            return false;
        }
        if effective.source == ConfigSource::Default
            && let Some(known) = configs::exact_definition(Scope::Topic, key)
            && !known.is_default_known(possible_releases(self.image, broker))
        {
            return true;
        }
        if self.forgotten_setting(broker, key).is_some_and(|forgotten| !forgotten.is_certain) {
            return true;
        }

        for &synonym in broker_synonyms(key) {
            if !self.knows_static_config(broker, synonym) {
                return true;
            }
            if effective.source != ConfigSource::Default && effective.key == synonym {
                break;
            }
        }
        false
    }

    /// Returns all settings of a broker config, ending with the default of the broker's release if
    /// there is one. Omits settings that the broker ignores.
    pub fn broker_settings(&self, broker: i32, key: &str) -> Vec<Setting> {
        let releases = possible_releases(self.image, broker);
        let mut settings = self.node_settings(broker, &[(key, 1)], self.file(broker));
        settings.retain(|setting| setting.is_usable(releases));
        settings.extend(Setting::kafka_default(ConfigResourceType::BROKER, key, releases));
        settings
    }

    /// Returns all settings of a topic config, as seen by this broker.
    // Kafka: KafkaConfigSchema.resolveEffectiveTopicConfig.
    pub fn topic_settings(&self, topic: &str, broker: i32, key: &str) -> Vec<Setting> {
        let per_topic = self.dynamic_setting(ConfigSource::Topic, topic, key, 1);
        per_topic.into_iter().chain(self.inherited_topic_settings(broker, key)).collect()
    }

    /// Like [`Self::topic_settings`], for a topic without an override.
    pub fn inherited_topic_settings(&self, broker: i32, key: &str) -> Vec<Setting> {
        let releases = possible_releases(self.image, broker);
        let mut settings = self.configured_topic_defaults(broker, key, releases);
        if let Some(first) = settings.first()
            && self.find_forgotten(broker, key, first, releases).is_some_and(|it| it.is_certain)
        {
            settings.clear();
        }
        settings.extend(Setting::kafka_default(ConfigResourceType::TOPIC, key, releases));
        settings
    }

    /// The broker configs that give a topic config its default, in the unit of that config.
    pub(super) fn configured_topic_defaults(
        &self,
        broker: i32,
        key: &str,
        releases: ReleaseRange,
    ) -> Vec<Setting> {
        let synonyms = broker_synonyms(key).iter();
        let synonyms = synonyms.map(|&synonym| (synonym, unit_factor(synonym, key))).collect_vec();
        let file = self.file(broker).or_else(|| self.typical_broker_file(&synonyms));
        let mut settings = self.node_settings(broker, &synonyms, file);
        // Topics do not inherit a null broker value.
        settings.retain(|setting| {
            setting.value.is_some() && (broker < 0 || setting.is_usable(releases))
        });
        settings
    }

    /// Returns a node's settings for any of `keys`, each value multiplied by its key's factor.
    fn node_settings(
        &self,
        broker: i32,
        keys: &[(&str, i64)],
        file: Option<&ServerProperties>,
    ) -> Vec<Setting> {
        let dynamic = |source, name: &str| {
            keys.iter().find_map(|&(key, factor)| self.dynamic_setting(source, name, key, factor))
        };
        let per_broker = dynamic(ConfigSource::Broker, &broker.to_string());
        let default = dynamic(ConfigSource::ClusterDefault, "");
        let configured = self.static_setting(broker, keys, file);
        [per_broker, default, configured].into_iter().flatten().collect()
    }

    pub(crate) fn dynamic_setting(
        &self,
        source: ConfigSource,
        name: &str,
        key: &str,
        multiplier: i64,
    ) -> Option<Setting> {
        let kind = if source == ConfigSource::Topic {
            ConfigResourceType::TOPIC
        } else {
            ConfigResourceType::BROKER
        };
        let resource = ConfigResource { kind: kind.0, name: name.into() };
        let record = *self.image.configs().get(&resource)?.get(key)?;
        let value = self.image.config_value(record)?;
        Some(Setting::new(source, key, Some(scale(&value, multiplier)), Some(record)))
    }

    /// The first of `keys` that is set statically.
    fn static_setting(
        &self,
        broker: i32,
        keys: &[(&str, i64)],
        file: Option<&ServerProperties>,
    ) -> Option<Setting> {
        let settings = keys.iter().filter_map(|&(key, factor)| {
            let mut setting = static_setting(key, self.reported_setting(broker, key), file)?;
            setting.value = setting.value.map(|value| scale(&value, factor));
            Some(setting)
        });
        // A node whose log.retention.ms is null uses log.retention.minutes.
        settings.find_or_first(|setting| setting.value.is_some())
    }

    fn reported_setting(&self, broker: i32, key: &str) -> Option<Setting> {
        let broker = self.image.cluster().brokers().get(&broker)?;
        let value = self.image.records().static_configs(broker)?.get(key)?;
        Some(Setting::from_registration(key, value, Some(broker.registration)))
    }
}

/// A broker's static config. What it reported comes first, because its file may have been edited
/// since it started.
pub(super) fn static_setting(
    key: &str,
    reported: Option<Setting>,
    file: Option<&ServerProperties>,
) -> Option<Setting> {
    if let Some(setting) = reported
        && !setting.is_withheld()
    {
        return Some(setting);
    }

    // Kafka: KafkaConfig.populateSynonyms copies either ID to the other.
    let other_name = match key {
        "broker.id" => "node.id",
        "node.id" => "broker.id",
        _ => key,
    };
    let file = file?;
    let value = file.get(key).or_else(|| file.get(other_name))?;
    Some(Setting::new(ConfigSource::File, key, Some(value.to_owned()), None))
}

/// The broker configs that give a topic config its default, highest precedence first.
pub(super) fn broker_synonyms(topic_key: &str) -> &'static [&'static str] {
    configs::exact_definition(Scope::Topic, topic_key).map_or(&[], |known| &known.broker_synonyms)
}

/// The value that a topic itself sets for a key.
pub(crate) fn topic_config_override<'a>(
    image: &'a Image,
    topic: &Topic,
    key: &str,
) -> Option<Cow<'a, str>> {
    image.config_value(*image.configs().for_topic(topic.name())?.get(key)?)
}

/// The factor that converts the unit of a key to that of a synonym that takes precedence.
// Kafka: ServerTopicConfigSynonyms and ConfigSynonym.
pub(crate) fn unit_factor(from_key: &str, to_key: &str) -> i64 {
    let unit_ms = |key: &str| match key.rsplit('.').next() {
        Some("hours") => 3_600_000,
        Some("minutes") => 60_000,
        _ => 1,
    };
    unit_ms(from_key) / unit_ms(to_key)
}

/// Multiplies a numeric value. Non-numeric values and negative ones (no limit) are not scaled.
// Kafka: AbstractKafkaConfig.logRetentionTimeMillis.
pub(crate) fn scale(value: &str, factor: i64) -> String {
    if factor == 1 {
        return value.to_owned();
    }

    let number = value.trim().parse::<i64>().ok();
    let scaled = number.and_then(|n| if n < 0 { Some(n) } else { n.checked_mul(factor) });
    scaled.map_or_else(|| value.to_owned(), |n| n.to_string())
}
