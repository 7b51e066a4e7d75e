//! Retention goes by the clock, so it goes on while Kafka is stopped. A start on an old backup
//! deletes the very messages that somebody restored it for.

use crate::base::ids::Timestamp;
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};
use std::collections::BTreeMap;

/// When retention would have deleted all messages of a topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicExpiry {
    /// Its name.
    pub topic: String,
    /// A start after this time would empty it.
    pub time: Timestamp,
    /// Its effective `retention.ms`.
    pub retention_ms: i64,
    /// Whether that is Kafka's default, which a `server.properties` that is not here may replace.
    pub is_assumed: bool,
}

/// The topic with messages on stopped nodes that a start would empty first. `None` if no such topic
/// expires, or if a node is running. It does not depend on the present time.
// Kafka: UnifiedLog.deleteRetentionMsBreachedSegments compares the largest timestamp of a segment
// with the clock, and deletes the active segment too.
pub fn first_topic_to_expire(cluster: &Cluster, image: &Image) -> Option<TopicExpiry> {
    if !cluster.running_nodes().is_empty() {
        return None;
    }

    // A topic is empty once the last of its replicas is. `None` stands for never.
    let mut by_topic: BTreeMap<&str, Option<TopicExpiry>> = BTreeMap::new();
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        let configs = EffectiveConfigs::new(image, node.config.as_ref());
        let broker = node.id().map_or(-1, |id| id.0);

        for (topic, newest) in newest_timestamps(node, image) {
            let expiry =
                time_retention(&configs, broker, topic).map(|(millis, source)| TopicExpiry {
                    topic: topic.to_owned(),
                    time: Timestamp(newest.saturating_add(millis)),
                    retention_ms: millis,
                    is_assumed: source != ConfigSource::Topic
                        && configs.is_inherited_setting_assumed(broker, "retention.ms"),
                });
            let latest = by_topic.entry(topic).or_insert_with(|| expiry.clone());
            if latest
                .as_ref()
                .is_some_and(|known| expiry.as_ref().is_none_or(|it| it.time > known.time))
            {
                *latest = expiry;
            }
        }
    }
    by_topic.into_values().flatten().min_by_key(|expiry| expiry.time)
}

/// The timestamp of the newest message of each topic on a node, in milliseconds since 1970.
fn newest_timestamps<'a>(node: &'a Node, image: &Image) -> BTreeMap<&'a str, i64> {
    let mut newest = BTreeMap::new();
    for (_, dir) in node.partition_dirs() {
        let is_in_use = dir.suffix.is_none()
            && dir.valid_topic_id().is_some_and(|id| image.topics().by_id(id).is_some());
        if is_in_use
            && let Some(time @ 0..) = dir.loaded_summary().and_then(|log| log.max_timestamp)
        {
            let known = newest.entry(dir.topic()).or_insert(time);
            *known = time.max(*known);
        }
    }
    newest
}

/// The effective `retention.ms` of a topic on a broker, and where it is set. `None` if its segments
/// never expire.
pub(crate) fn time_retention(
    configs: &EffectiveConfigs<'_>,
    broker: i32,
    topic: &str,
) -> Option<(i64, ConfigSource)> {
    let setting = |key| configs.topic_settings(topic, broker, key).into_iter().next();
    if !setting("cleanup.policy")?.value?.contains("delete") {
        return None;
    }
    let retention = setting("retention.ms")?;
    let millis: i64 = retention.value?.trim().parse().ok()?;
    (millis >= 0).then_some((millis, retention.source))
}
