//! What a node takes a config for: every place where it may be set, the strongest first.

use crate::image::{Image, Resource};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{self, Scope};
use crate::log::ServerProperties;
use crate::source::RecordRef;
use crate::text::named;
use serde::Serialize;
use std::collections::BTreeMap;
use std::sync::Arc;

named! {
    /// Where a config is set, the strongest first.
    // Kafka: ConfigEntry.ConfigSource.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum ConfigSource {
        /// A dynamic config of the topic.
        Topic = "topic",
        /// A dynamic config of the broker.
        Broker = "broker",
        /// The dynamic default of all brokers.
        ClusterDefault = "cluster-default",
        /// What the broker reported of its configuration file.
        BrokerStatic = "broker-static",
        /// A configuration file that was given beside the log.
        File = "file",
        /// Nowhere: Kafka's default.
        Default = "default",
    }
}

impl ConfigSource {
    /// What it is, in words: "the topic".
    pub fn words(self) -> &'static str {
        match self {
            Self::Topic => "the topic",
            Self::Broker => "the leading broker's dynamic config",
            Self::ClusterDefault => "the cluster default",
            Self::BrokerStatic => "the leading broker's static config",
            Self::File => "the given configuration file",
            Self::Default => "Kafka's default",
        }
    }
}

impl Serialize for ConfigSource {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

/// A value at one of the places where a config may be set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting {
    /// The place.
    pub source: ConfigSource,
    /// The key that is set there: for a topic's config it may be the brokers' key for its default.
    pub key: String,
    /// The value, in the unit of the key that was asked for; none for null.
    pub value: Option<String>,
    /// The record that says so, if one does.
    pub record: Option<RecordRef>,
}

impl Setting {
    /// Whether brokers leave out this dynamic config, so that the next place counts.
    fn is_ignored(&self) -> bool {
        let for_all = match self.source {
            ConfigSource::Broker => false,
            ConfigSource::ClusterDefault => true,
            ConfigSource::Topic | ConfigSource::BrokerStatic | ConfigSource::File | ConfigSource::Default => {
                return false;
            }
        };
        self.value.as_ref().is_some_and(|value| configs::ignored(&self.key, value, for_all).is_some())
    }
}

/// The configs of an image as its nodes take them: of every list the first setting counts.
#[derive(Clone, Copy, Debug)]
pub struct EffectiveConfigs<'a> {
    image: &'a Image,
    file: Option<&'a ServerProperties>,
}

impl<'a> EffectiveConfigs<'a> {
    /// Those of an image. `file` substitutes for the configuration file of brokers that report none.
    pub fn of(image: &'a Image, file: Option<&'a ServerProperties>) -> Self {
        Self { image, file }
    }

    pub fn image(&self) -> &'a Image {
        self.image
    }

    /// Whether the configuration file of a node is known: it reported what is in it, or a file was given.
    pub fn knows_file(&self, node: i32) -> bool {
        let registration = self.image.cluster().brokers().get(&node);
        let record = registration.and_then(|broker| self.image.records().broker(broker.registration));
        self.file.is_some() || record.is_some_and(|read| read.static_configs.present().is_some())
    }

    /// Every place where a config of a broker is set, with Kafka's default last if there is one. What the broker
    /// ignores is left out.
    pub fn of_broker(&self, broker: i32, key: &str) -> Vec<Setting> {
        let mut found = self.of_node(broker, &[(key, 1)]);
        found.retain(|setting| !setting.is_ignored());
        found.extend(default(ConfigResourceType::BROKER, key));
        found
    }

    /// What holds for a broker, of each key that is set at any place.
    pub fn set_for_broker(&self, broker: i32) -> BTreeMap<Arc<str>, Setting> {
        let mut found = BTreeMap::new();
        let registration = self.image.cluster().brokers().get(&broker);
        let record = registration.map(|broker| broker.registration);
        let read = record.and_then(|record| self.image.records().broker(record));
        let reported = read.and_then(|registration| registration.static_configs.present());
        for config in reported.iter().flat_map(|all| all.iter()) {
            let key = config.name.to_str();
            found.entry(Arc::from(&*key)).or_insert_with(|| Setting {
                source: ConfigSource::BrokerStatic,
                key: key.into_owned(),
                value: config.value.map(|value| value.to_str().into_owned()),
                record,
            });
        }
        // The stronger place comes later and replaces.
        let id = broker.to_string();
        for (source, name) in [(ConfigSource::ClusterDefault, ""), (ConfigSource::Broker, &id)] {
            let resource = Resource { kind: ConfigResourceType::BROKER.0, name: name.into() };
            let configs = self.image.configs().get(&resource);
            for key in configs.iter().flat_map(|configs| configs.keys()) {
                if let Some(setting) = self.dynamic(source, name, key, 1).filter(|setting| !setting.is_ignored()) {
                    found.insert(Arc::clone(key), setting);
                }
            }
        }
        found
    }

    /// Every place where a config of a topic is set, as this broker has it.
    // Kafka: KafkaConfigSchema.resolveEffectiveTopicConfig.
    pub fn of_topic(&self, topic: &str, broker: i32, key: &str) -> Vec<Setting> {
        let own = self.dynamic(ConfigSource::Topic, topic, key, 1);
        let mut found: Vec<Setting> = own.into_iter().collect();
        found.extend(self.of_any_topic(broker, key));
        found
    }

    /// The same for a topic that sets nothing itself.
    pub fn of_any_topic(&self, broker: i32, key: &str) -> Vec<Setting> {
        let definition = configs::config(Scope::Topic, key);
        let synonyms: Vec<(&str, i64)> = definition
            .into_iter()
            .flat_map(|config| &config.broker_synonyms)
            .map(|&synonym| (synonym, factor(synonym, key)))
            .collect();
        let mut found = self.of_node(broker, &synonyms);
        // A null of a broker says nothing to its topics.
        found.retain(|setting| setting.value.is_some());
        found.extend(default(ConfigResourceType::TOPIC, key));
        found
    }

    /// Where a node has any of these keys; their values are to be multiplied.
    fn of_node(&self, broker: i32, keys: &[(&str, i64)]) -> Vec<Setting> {
        let name = broker.to_string();
        let dynamic = |source, name: &str| {
            let mut found = keys.iter();
            found.find_map(|&(key, factor)| self.dynamic(source, name, key, factor))
        };
        let places = [
            dynamic(ConfigSource::Broker, &name),
            dynamic(ConfigSource::ClusterDefault, ""),
            self.in_file(broker, keys),
        ];
        places.into_iter().flatten().collect()
    }

    fn dynamic(&self, source: ConfigSource, name: &str, key: &str, factor: i64) -> Option<Setting> {
        let kind = match source {
            ConfigSource::Topic => ConfigResourceType::TOPIC,
            _ => ConfigResourceType::BROKER,
        };
        let resource = Resource { kind: kind.0, name: name.into() };
        let record = *self.image.configs().get(&resource)?.get(key)?;
        let value = self.image.config_value(record)?;
        Some(Setting { source, key: key.to_owned(), value: Some(times(&value, factor)), record: Some(record) })
    }

    /// What the configuration file of a broker says: the reported one, else the given one.
    fn in_file(&self, broker: i32, keys: &[(&str, i64)]) -> Option<Setting> {
        let registration = self.image.cluster().brokers().get(&broker);
        let record = registration.map(|broker| broker.registration);
        let read = record.and_then(|record| self.image.records().broker(record));
        let reported = read.and_then(|registration| registration.static_configs.present());
        if let Some(reported) = reported {
            let mut settings = keys.iter().filter_map(|&(key, factor)| {
                let config = reported.iter().find(|c| c.name == *key)?;
                Some(Setting {
                    source: ConfigSource::BrokerStatic,
                    key: key.to_owned(),
                    value: config.value.map(|value| times(&value.to_str(), factor)),
                    record,
                })
            });
            // A node whose log.retention.ms is null uses log.retention.minutes.
            let first = settings.next()?;
            let set = |setting: &Setting| setting.value.is_some();
            return match set(&first) {
                true => Some(first),
                false => Some(settings.find(set).unwrap_or(first)),
            };
        }
        keys.iter().find_map(|&(key, factor)| {
            Some(Setting {
                source: ConfigSource::File,
                key: key.to_owned(),
                value: Some(times(self.file?.get(key)?, factor)),
                record: None,
            })
        })
    }
}

fn default(resource: ConfigResourceType, key: &str) -> Option<Setting> {
    let definition = configs::definition(resource, key)?;
    Some(Setting {
        source: ConfigSource::Default,
        key: key.to_owned(),
        value: definition.default_value().map(str::to_owned),
        record: None,
    })
}

/// How many units of a topic's key are in one of the broker's.
// Kafka: ServerTopicConfigSynonyms and ConfigSynonym.
fn factor(broker_key: &str, topic_key: &str) -> i64 {
    match broker_key.rsplit('.').next() {
        Some("hours") if topic_key.ends_with(".ms") => 3_600_000,
        Some("minutes") if topic_key.ends_with(".ms") => 60_000,
        _ => 1,
    }
}

/// A number times a factor; what is no number stays as it is. Below 0 represents no limit.
// Kafka: AbstractKafkaConfig.logRetentionTimeMillis.
fn times(value: &str, factor: i64) -> String {
    let number = value.trim().parse::<i64>().ok().filter(|_| factor != 1);
    match number.map(|n| if n < 0 { Some(n) } else { n.checked_mul(factor) }) {
        Some(Some(product)) => product.to_string(),
        _ => value.to_owned(),
    }
}
