//! A topic that gets its first config and is deleted within one delta leaves that config to the
//! next topic with its name.
// Kafka: since 3.8, ConfigurationsDelta.replay(RemoveTopicRecord) does nothing unless the previous
// image has configs for the topic.

use super::events::{Delta, Event, read_snapshot};
use crate::base::ids::{Offset, Uuid};
use crate::image::Image;
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::configs::survives_kafka_replay;
use crate::kafka::releases::{Release, ReleaseRange};
use crate::kafka::secrets::{REDACTED, is_secret_config};
use crate::log::Log;
use std::collections::{BTreeMap, HashMap, HashSet};

/// A config of a deleted topic that a node would apply to an existing one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OldTopicConfig {
    /// The name of both topics.
    pub topic: String,
    /// Such as `retention.ms`.
    pub key: String,
    /// Redacted if it may be a secret.
    pub value: String,
    /// The offset at which the old topic was deleted.
    pub deletion: Offset,
}

/// The configs that a node has under one topic name.
#[derive(Default)]
struct Configs {
    /// Those that a running node has too.
    current: BTreeMap<String, String>,
    /// Those that have outlived a deletion, with its offset.
    left_over: BTreeMap<String, (String, Offset)>,
}

impl Configs {
    fn is_empty(&self) -> bool {
        self.current.is_empty() && self.left_over.is_empty()
    }
}

/// `image` is the state after the deltas.
pub(super) fn find_old_configs(
    log: &Log,
    deltas: &[Delta<'_>],
    image: &Image,
    releases: ReleaseRange,
) -> Vec<OldTopicConfig> {
    let mut topics = RecreatedTopics::find(deltas, image);
    if topics.configs.is_empty() || releases.newest < Release::new(3, 8) {
        return Vec::new();
    }

    for event in read_snapshot(log) {
        topics.apply(&event);
    }
    for delta in deltas {
        topics.apply_delta(delta);
    }

    let mut found = Vec::new();
    for (topic, configs) in topics.configs {
        for (key, (mut value, deletion)) in configs.left_over {
            if is_secret_config(ConfigResourceType::TOPIC, &key, &value) {
                value = REDACTED.to_owned();
            }
            if survives_kafka_replay(ConfigResourceType::TOPIC, &key) {
                found.push(OldTopicConfig { topic: topic.to_owned(), key, value, deletion });
            }
        }
    }
    found
}

/// The existing topics that were created after a config record with their name.
#[derive(Default)]
struct RecreatedTopics<'a> {
    configs: BTreeMap<&'a str, Configs>,
    /// Includes the IDs of their predecessors.
    names: HashMap<Uuid, &'a str>,
}

impl<'a> RecreatedTopics<'a> {
    fn find(deltas: &'a [Delta<'_>], image: &Image) -> Self {
        let mut topics = Self::default();
        let mut configured = HashSet::new();
        for (_, event) in deltas.iter().flatten() {
            if let Event::TopicConfig { topic, .. } = event {
                configured.insert(topic);
            } else if let Event::CreateTopic(id, name) = event
                && configured.contains(name)
                && image.topics().by_id(*id).is_some()
            {
                topics.configs.insert(name, Configs::default());
            }
        }
        topics
    }

    fn apply_delta(&mut self, delta: &Delta<'_>) {
        let mut had_configs = HashMap::new();
        for (offset, event) in delta {
            let Some(name) = self.name_in(event) else { continue };
            let configs = self.configs.entry(name).or_default();
            let is_in_previous_image = *had_configs.entry(name).or_insert(!configs.is_empty());

            if !matches!(event, Event::DeleteTopic(_)) {
                self.apply(event);
            } else if is_in_previous_image {
                *configs = Configs::default();
            } else {
                for (key, value) in std::mem::take(&mut configs.current) {
                    configs.left_over.insert(key, (value, *offset));
                }
            }
        }
    }

    /// Applies any event but a deletion.
    fn apply(&mut self, event: &Event<'_>) {
        let Some(name) = self.name_in(event) else { return };
        if let Event::CreateTopic(id, _) = event {
            self.names.insert(*id, name);
        } else if let Event::TopicConfig { key, value, .. } = event {
            let configs = self.configs.entry(name).or_default();
            configs.left_over.remove(&**key);
            match value {
                Some(value) => configs.current.insert(key.to_string(), value.to_string()),
                None => configs.current.remove(&**key),
            };
        }
    }

    /// The topic of an event, if it is one of these.
    fn name_in(&self, event: &Event<'_>) -> Option<&'a str> {
        match event {
            Event::CreateTopic(_, topic) | Event::TopicConfig { topic, .. } => {
                self.configs.get_key_value(&**topic).map(|(name, _)| *name)
            }
            Event::DeleteTopic(id) => self.names.get(id).copied(),
            _ => None,
        }
    }
}
