//! Topic configs with a value at which brokers stop when they start.

use crate::image::{Image, Resource};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::refusal;
use crate::source::RecordRef;
use std::borrow::Cow;
use std::sync::Arc;

/// A config of a topic that a broker of the newest release refuses.
#[derive(Clone, Debug)]
pub struct RefusedConfig<'a> {
    /// The topic.
    pub resource: &'a Resource,
    pub key: &'a Arc<str>,
    /// Its value, as it is.
    pub value: Cow<'a, str>,
    /// The ConfigRecord.
    pub record: RecordRef,
    /// What is allowed, in words.
    pub why: String,
}

impl Image {
    /// The configs that keep every broker of the newest release from starting: it reads those of all topics.
    // Kafka: BrokerMetadataPublisher.initializeManagers, LogManager.fetchTopicConfigOverrides.
    pub fn refused_topic_configs(&self) -> impl Iterator<Item = RefusedConfig<'_>> {
        let topics = self.configs().iter().filter(|(resource, _)| {
            // Configs of a topic that is gone are not read.
            resource.kind == ConfigResourceType::TOPIC.0 && self.topics().by_name(&resource.name).is_some()
        });
        let all = topics.flat_map(|(resource, configs)| configs.iter().map(move |c| (resource, c)));
        all.filter_map(|(resource, (key, record))| {
            let value = self.config_value(*record)?;
            Some(RefusedConfig { resource, key, why: refusal(key, &value)?, value, record: *record })
        })
    }
}
