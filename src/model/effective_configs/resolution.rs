//! Effective configs: resolves a key through all its sources, highest precedence first.

use crate::base::text::named;
use crate::image::{ConfigResource, Image, StaticConfigs, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope};
use crate::kafka::secrets::is_masked_value;
use crate::log::ServerProperties;
use crate::record::Text;
use crate::source::RecordRef;
use itertools::Itertools;
use serde::Serialize;
use std::borrow::Cow;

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
        value: Option<Text<'_>>,
        record: Option<RecordRef>,
    ) -> Self {
        Self::new(
            ConfigSource::BrokerStatic,
            key,
            value.map(|value| value.to_str().into_owned()),
            record,
        )
    }

    /// Kafka's default for a key; `None` if no release defines the key.
    pub(crate) fn kafka_default(resource: ConfigResourceType, key: &str) -> Option<Self> {
        let value = configs::definition(resource, key)?.default_value().map(str::to_owned);
        Some(Self::new(ConfigSource::Default, key, value, None))
    }

    /// Whether brokers ignore this dynamic config and fall back to the next source.
    pub(crate) fn is_ignored_by_brokers(&self) -> bool {
        let is_cluster_default = self.source == ConfigSource::ClusterDefault;
        let is_invalid = |value: &String| {
            configs::why_broker_ignores(&self.key, value, is_cluster_default).is_some()
        };
        (is_cluster_default || self.source == ConfigSource::Broker)
            && self.value.as_ref().is_some_and(is_invalid)
    }
}

/// Resolves an image's configs as its nodes do. In each returned list, the first setting is the
/// effective one.
#[derive(Clone, Copy, Debug)]
pub struct EffectiveConfigs<'a> {
    pub(crate) image: &'a Image,
    fallback_properties: Option<&'a ServerProperties>,
}

impl<'a> EffectiveConfigs<'a> {
    /// `fallback_properties` substitutes for the configuration file of brokers that report none.
    pub fn new(image: &'a Image, fallback_properties: Option<&'a ServerProperties>) -> Self {
        Self { image, fallback_properties }
    }

    /// Whether a node's static configs are known, because it reported them or a file was supplied.
    pub(crate) fn knows_static_configs(&self, node: i32) -> bool {
        self.fallback_properties.is_some() || self.reported_static_configs(node).is_some()
    }

    /// Returns all settings of a broker config, ending with Kafka's default if there is one. Omits
    /// settings that the broker ignores.
    pub fn broker_settings(&self, broker: i32, key: &str) -> Vec<Setting> {
        let mut settings = self.node_settings(broker, &[(key, 1)]);
        settings.retain(|setting| !setting.is_ignored_by_brokers());
        settings.extend(Setting::kafka_default(ConfigResourceType::BROKER, key));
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
        let synonyms = configs::exact_definition(Scope::Topic, key)
            .into_iter()
            .flat_map(|config| &config.broker_synonyms);
        let synonyms = synonyms.map(|&synonym| (synonym, unit_factor(synonym, key))).collect_vec();
        let mut settings = self.node_settings(broker, &synonyms);
        // Topics do not inherit a null broker value.
        settings.retain(|setting| {
            setting.value.is_some() && (broker < 0 || !setting.is_ignored_by_brokers())
        });
        settings.extend(Setting::kafka_default(ConfigResourceType::TOPIC, key));
        settings
    }

    /// Returns a node's settings for any of `keys`, each value multiplied by its key's factor.
    fn node_settings(&self, broker: i32, keys: &[(&str, i64)]) -> Vec<Setting> {
        let dynamic = |source, name: &str| {
            keys.iter().find_map(|&(key, factor)| self.dynamic_setting(source, name, key, factor))
        };
        let per_broker = dynamic(ConfigSource::Broker, &broker.to_string());
        let default = dynamic(ConfigSource::ClusterDefault, "");
        [per_broker, default, self.static_setting(broker, keys)].into_iter().flatten().collect()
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

    /// Looks in the static configs that the broker reported, or in the supplied file if it reported
    /// none.
    fn static_setting(&self, broker: i32, keys: &[(&str, i64)]) -> Option<Setting> {
        let Some((record, reported)) = self.reported_static_configs(broker) else {
            let in_file = keys.iter().find_map(|&(key, factor)| {
                Some((key, scale(self.fallback_properties?.get(key)?, factor)))
            });
            return in_file
                .map(|(key, value)| Setting::new(ConfigSource::File, key, Some(value), None));
        };
        let settings = keys.iter().filter_map(|&(key, factor)| {
            let value = reported.get(key)?.map(|value| scale(&value.to_str(), factor));
            Some(Setting::new(ConfigSource::BrokerStatic, key, value, Some(record)))
        });
        // A node whose log.retention.ms is null uses log.retention.minutes.
        settings.find_or_first(|setting| setting.value.is_some())
    }

    /// A broker's registration and its static configs, if it reported them.
    fn reported_static_configs(&self, broker: i32) -> Option<(RecordRef, StaticConfigs<'a>)> {
        let broker = self.image.cluster().brokers().get(&broker)?;
        Some((broker.registration, self.image.records().static_configs(broker)?))
    }
}

/// The value that a topic itself sets for a key.
pub(crate) fn topic_config_override<'a>(
    image: &'a Image,
    topic: &Topic,
    key: &str,
) -> Option<Cow<'a, str>> {
    image.config_value(*image.configs().for_topic(topic.name())?.get(key)?)
}

/// The factor that converts the unit of the broker key to that of the topic key.
// Kafka: ServerTopicConfigSynonyms and ConfigSynonym.
fn unit_factor(broker_key: &str, topic_key: &str) -> i64 {
    match broker_key.rsplit('.').next() {
        Some("hours") if topic_key.ends_with(".ms") => 3_600_000,
        Some("minutes") if topic_key.ends_with(".ms") => 60_000,
        _ => 1,
    }
}

/// Multiplies a numeric value. Non-numeric values and negative ones (no limit) are not scaled.
// Kafka: AbstractKafkaConfig.logRetentionTimeMillis.
fn scale(value: &str, factor: i64) -> String {
    if factor == 1 {
        return value.to_owned();
    }

    let number = value.trim().parse::<i64>().ok();
    let scaled = number.and_then(|n| if n < 0 { Some(n) } else { n.checked_mul(factor) });
    scaled.map_or_else(|| value.to_owned(), |n| n.to_string())
}
