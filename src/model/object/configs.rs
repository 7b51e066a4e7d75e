//! Typed configs for users of the library. They are read through the `value` field, so they are
//! secret exactly when the commands would redact them.

use super::{Object, ObjectData};
use crate::base::text::Escaped;
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::secrets::REDACTED;
use crate::model::{Id, Value};
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// One key of a resource's dynamic configs (Kafka's `ConfigRecord`).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DynamicConfig {
    /// The kind of resource that it belongs to.
    pub resource_type: ConfigResourceType,
    /// A topic name, broker ID, group ID or the like. Empty for the cluster-wide default.
    pub resource_name: Arc<str>,
    /// Such as `retention.ms`.
    pub key: Arc<str>,
    /// The value as it was written, without validation.
    pub value: ConfigValue,
}

/// The value of a config. `Display` escapes it for a terminal. If it is secret, both `Display` and
/// `Debug` print `[redacted]`.
#[derive(Clone, PartialEq, Eq)]
pub struct ConfigValue {
    text: String,
    is_secret: bool,
}

impl ConfigValue {
    /// The text, or `None` if it is secret. When in doubt, a value counts as secret: for example,
    /// text under a broker key that Kafka does not define.
    pub fn as_str(&self) -> Option<&str> {
        (!self.is_secret).then_some(&self.text)
    }

    /// The text, even if it is secret. A masked bundle has no secrets, and gives `[redacted]`.
    pub fn reveal(&self) -> &str {
        &self.text
    }

    fn read(object: &Object<'_>) -> Option<Self> {
        match object.get("value")? {
            Value::Text(text) => Some(Self { text, is_secret: false }),
            Value::Secret(text) => Some(Self { text, is_secret: true }),
            _ => None,
        }
    }
}

impl fmt::Display for ConfigValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", Escaped(self.as_str().unwrap_or(REDACTED)))
    }
}

impl fmt::Debug for ConfigValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.as_str() {
            Some(text) => write!(f, "{text:?}"),
            None => f.write_str(REDACTED),
        }
    }
}

impl Image {
    /// All dynamic configs, ordered by resource type, resource name and key (Kafka's
    /// `ConfigurationsImage`). This includes keys that Kafka 4.2 and later drop on load.
    pub fn dynamic_configs(&self) -> impl Iterator<Item = DynamicConfig> {
        self.configs().iter().flat_map(move |(resource, keys)| {
            keys.iter().filter_map(move |(key, record)| {
                let id = Id::Config(resource.clone(), key.clone());
                let object = Object::new(self.log(), id, ObjectData::SingleRecord(*record));
                Some(DynamicConfig {
                    resource_type: ConfigResourceType(resource.kind),
                    resource_name: resource.name.clone(),
                    key: key.clone(),
                    value: ConfigValue::read(&object)?,
                })
            })
        })
    }

    /// The static configs that a broker reported when it registered, by key (version 5 of
    /// `RegisterBrokerRecord`, from the draft KIP-1326).
    ///
    /// Returns `None` if the broker is not registered or reported no list, as with every released
    /// Kafka. A value is `None` if the broker reported null, because it is sensitive or not set.
    pub fn static_configs(&self, broker_id: i32) -> Option<BTreeMap<String, Option<ConfigValue>>> {
        let broker = self.cluster().brokers().get(&broker_id)?;
        let mut configs = BTreeMap::new();
        for (key, _) in self.records().static_configs(broker)?.iter() {
            let id = Id::StaticConfig(broker_id, key.as_ref().into());
            let object = Object::new(self.log(), id, ObjectData::Broker(broker));
            configs.insert(key.into_owned(), ConfigValue::read(&object));
        }
        Some(configs)
    }
}
