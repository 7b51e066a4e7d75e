//! Topic configs whose values prevent brokers from starting.

use crate::image::{ConfigResource, Image};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::topic_value_error;
use crate::source::RecordRef;
use std::borrow::Cow;
use std::sync::Arc;

/// A topic config that a broker of the newest release rejects.
#[derive(Clone, Debug)]
pub(crate) struct InvalidTopicConfig<'a> {
    /// The topic.
    pub resource: &'a ConfigResource,
    pub key: &'a Arc<str>,
    /// The raw value.
    pub value: Cow<'a, str>,
    /// The ConfigRecord.
    pub record: RecordRef,
    /// A description of the allowed values.
    pub reason: String,
}

impl Image {
    /// Returns the configs that prevent every broker of the newest release from starting. A broker
    /// reads the configs of all topics at startup.
    // Kafka: BrokerMetadataPublisher.initializeManagers, LogManager.fetchTopicConfigOverrides.
    pub(crate) fn invalid_topic_configs(&self) -> impl Iterator<Item = InvalidTopicConfig<'_>> {
        let owners = self.configs().iter_where(|key, record| {
            self.config_value(*record).is_some_and(|it| topic_value_error(key, &it).is_some())
        });
        let topics = owners.filter(|(resource, _)| resource.kind == ConfigResourceType::TOPIC.0);
        let all = topics.flat_map(|(resource, configs)| configs.iter().map(move |c| (resource, c)));
        all.filter_map(|(resource, (key, record))| {
            let value = self.config_value(*record)?;
            let reason = topic_value_error(key, &value)?;
            // Configs of deleted topics are not read.
            self.topics().by_name(&resource.name)?;
            Some(InvalidTopicConfig { resource, key, reason, value, record: *record })
        })
    }
}
