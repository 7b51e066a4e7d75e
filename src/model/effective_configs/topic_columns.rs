//! The effective value of any topic config, for the table of topics. The main configs have a least
//! safe value where brokers disagree (`topic_values`); no order like that exists for the others.

use super::{BrokerConfigs, ConfigValue, NO_NODE};
use crate::image::{Image, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::{ConfigKey, Type};
use crate::kafka::secrets::is_secret_config;
use crate::log::ServerProperties;
use crate::model::Value;
use crate::model::known::KnownImage;
use itertools::Itertools as _;
use std::sync::OnceLock;

/// What the brokers give a topic that does not set a config. It is resolved once, since there may
/// be a million topics. A value is `None` if it is unknown.
#[derive(Debug)]
pub(crate) struct InheritedConfig {
    config: &'static ConfigKey,
    by_broker: foldhash::HashMap<i32, Option<Value>>,
    of_unregistered: Option<Value>,
    /// Set if all brokers have the same, so that no replica has to be visited.
    unanimous: Option<Option<Value>>,
    /// Whether it depends on a value from before the oldest snapshot.
    pub has_unknown_past: bool,
}

impl InheritedConfig {
    pub(crate) fn new(
        config: &'static ConfigKey,
        configs: &BrokerConfigs<'_>,
        files: &[ServerProperties],
    ) -> Self {
        let view = KnownImage::new(configs.image);
        let history = OnceLock::new();
        let effective = view.effective_configs(files).with_history(&history);
        let mut has_unknown_past = false;
        let mut resolve = |broker| {
            let node = *configs.deciding_nodes(config.name, [broker]).first()?;
            let Ok(link) = view.inherited_link(effective, node, config) else {
                has_unknown_past = true;
                return None;
            };
            match configs.display_value(&link.filter(|link| link.is_known())?.setting) {
                ConfigValue::Text(text) => parse(config, &text),
                ConfigValue::Null => Some(Value::Null),
                _ => None,
            }
        };

        let brokers = view.possible_broker_ids().into_iter();
        let by_broker: foldhash::HashMap<_, _> = brokers.map(|id| (id, resolve(id))).collect();
        let of_unregistered = resolve(NO_NODE);
        let unanimous = by_broker.values().all_equal_value().ok().cloned();
        Self { config, by_broker, of_unregistered, unanimous, has_unknown_past }
    }

    pub(crate) fn depends_on_replicas(&self) -> bool {
        self.unanimous.is_none()
    }

    /// The distinct values that the replicas of a topic use, that of its first replica first.
    pub(crate) fn of_topic(&self, image: &Image, topic: &Topic) -> Vec<Option<Value>> {
        let overrides = image.configs().for_topic(topic.name());
        if let Some(&record) = overrides.and_then(|all| all.get(self.config.name)) {
            let Some(text) = image.config_value(record) else { return vec![None] };
            let is_hidden = !image.records().has_valid_crc(record)
                || is_secret_config(ConfigResourceType::TOPIC, self.config.name, &text);
            return vec![if is_hidden { None } else { parse(self.config, &text) }];
        }
        if let Some(value) = &self.unanimous {
            return vec![value.clone()];
        }

        let mut values = Vec::new();
        for partition in topic.partitions() {
            for id in image.partition_view(partition).replicas.iter() {
                let value = self.by_broker.get(&id).unwrap_or(&self.of_unregistered);
                if !values.contains(value) {
                    values.push(value.clone());
                }
            }
        }
        values
    }
}

/// `None` for a value that is invalid, masked or from a config provider.
fn parse(config: &ConfigKey, text: &str) -> Option<Value> {
    let text = config.canonical(text);
    match config.kind {
        Type::Boolean => text.parse().ok().map(Value::Bool),
        Type::Int | Type::Short | Type::Long => text.parse().ok().map(Value::Int),
        Type::Double => text.parse().ok().map(Value::Real),
        Type::String | Type::List | Type::Class => {
            (!text.contains("${")).then_some(Value::Text(text))
        }
        Type::Password => None,
    }
}
