//! Dynamic configs (`ConfigurationsDelta`): maps each resource and key to the ConfigRecord that set
//! it.
//!
//! Keys that Kafka 4.2 and later drop on load are kept here, because they are in the log.

use super::record_map::KeyValuesByOwner;
use crate::image::Image;
use crate::image::change::Change;
use crate::kafka::codes::ConfigResourceType;
use crate::record::{ConfigRecord, MetadataRecord};
use crate::source::RecordRef;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What a config belongs to. An empty name is the default of the type.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ConfigResource {
    /// `ConfigResource.Type` code: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group.
    pub kind: i8,
    /// Its name: a topic, a node id, a group, ...
    pub name: Arc<str>,
}

pub(crate) type ResourceConfigs = BTreeMap<Arc<str>, RecordRef>;

/// Dynamic configs by resource and key.
pub(crate) type Configs = KeyValuesByOwner<ConfigResource, RecordRef>;

impl Configs {
    /// The configs of each broker, and the cluster default.
    pub(crate) fn for_brokers(
        &self,
    ) -> impl Iterator<Item = (&ConfigResource, &Arc<ResourceConfigs>)> {
        let first = ConfigResource { kind: ConfigResourceType::BROKER.0, name: Arc::default() };
        self.iter_from(first)
            .take_while(|(resource, _)| resource.kind == ConfigResourceType::BROKER.0)
    }

    pub(crate) fn for_topic(&self, name: &Arc<str>) -> Option<&ResourceConfigs> {
        self.get(&ConfigResource { kind: ConfigResourceType::TOPIC.0, name: name.clone() })
            .map(Arc::as_ref)
    }

    // Kafka: ConfigurationDelta.replay: null deletes, an empty string is a value.
    pub(crate) fn set(&mut self, handle: RecordRef, record: &ConfigRecord<'_>) -> Change {
        let name = match self.last_owner() {
            Some(last) if record.resource_name == *last.name => Arc::clone(&last.name),
            _ => record.resource_name.to_str().into(),
        };
        let resource = ConfigResource { kind: record.resource_type, name };
        let key = self.intern_key(&record.name.to_str());
        let after = record.value.is_some().then_some(handle);
        let before = self.replace(&resource, &key, after);
        if before.is_none() && after.is_none() {
            return Change::None;
        }
        Change::Config { resource, key, before, after }
    }

    // Kafka: ConfigurationControlManager.deleteTopicConfigs; the image loaders of brokers do so
    // only for configs that an earlier flush knew (ConfigurationsDelta.replay(RemoveTopicRecord)).
    pub(crate) fn remove_topic(&mut self, name: &Arc<str>) -> Option<Arc<ResourceConfigs>> {
        self.remove_owner(&ConfigResource { kind: ConfigResourceType::TOPIC.0, name: name.clone() })
    }
}

impl Image {
    /// Reads a config's value from the record that [`Configs`] refers to.
    pub(crate) fn config_value(&self, handle: RecordRef) -> Option<Cow<'_, str>> {
        match self.records().read(handle)? {
            MetadataRecord::Config(record) => Some(record.value?.to_str()),
            _ => None,
        }
    }
}
