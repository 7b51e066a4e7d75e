//! Retention goes by the clock, so it goes on while Kafka is stopped. A start on an old backup
//! deletes the very messages that somebody restored it for.

mod overdue_segments;
pub(super) mod removals;
pub(super) mod risky_files;

use crate::base::ids::Timestamp;
use crate::evidence::Cluster;
use crate::evidence::log_dirs::PartitionDir;
use crate::image::Image;
use crate::model::effective_configs::EffectiveConfigs;
use crate::model::effective_configs::keys::{CLEANUP_POLICY, RETENTION_MS};
use itertools::Itertools as _;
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

    // A topic is empty once the last of its partitions is.
    let partitions = find_partitions(cluster, image);
    let by_topic = partitions.iter().chunk_by(|((topic, _), _)| *topic);
    let mut expiries = Vec::new();
    for (topic, group) in &by_topic {
        let all: Option<Vec<_>> = group.map(|(_, partition)| partition.expiry(topic)).collect();
        expiries.extend(all.into_iter().flatten().max_by_key(|expiry| expiry.time));
    }
    expiries.into_iter().min_by_key(|expiry| expiry.time)
}

/// What the replicas of a partition with messages show.
#[derive(Default)]
struct PartitionAge {
    /// The timestamp of its newest message, in milliseconds since 1970.
    newest: i64,
    /// Any of its brokers may lead, and the followers delete what the leader has deleted.
    shortest: Option<Retention>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Retention {
    pub(crate) millis: i64,
    /// Whether a `server.properties` that is not here may have another value.
    pub(crate) is_assumed: bool,
}

impl PartitionAge {
    fn expiry(&self, topic: &str) -> Option<TopicExpiry> {
        let Retention { millis, is_assumed } = self.shortest?;
        let time = Timestamp(self.newest.saturating_add(millis));
        Some(TopicExpiry { topic: topic.to_owned(), time, retention_ms: millis, is_assumed })
    }
}

/// By topic and number.
fn find_partitions<'a>(
    cluster: &'a Cluster,
    image: &Image,
) -> BTreeMap<(&'a str, i32), PartitionAge> {
    let mut partitions = BTreeMap::<_, PartitionAge>::new();
    for index in cluster.one_copy_per_node() {
        let node = &cluster.nodes[index];
        let configs = EffectiveConfigs::new(image, node.config.as_ref());
        let broker = node.id().map_or(-1, |id| id.0);

        let mut by_topic = BTreeMap::new();
        for (_, dir) in node.partition_dirs() {
            let Some(time) = newest_timestamp(dir, image) else { continue };
            let find = || time_retention(&configs, broker, dir.topic());
            let retention = *by_topic.entry(dir.topic()).or_insert_with(find);

            let partition = partitions.entry((dir.topic(), dir.partition)).or_default();
            partition.newest = partition.newest.max(time);
            partition.shortest = [partition.shortest, retention].into_iter().flatten().min();
        }
    }
    partitions
}

/// `None` unless the directory is in use, and has messages with a timestamp.
fn newest_timestamp(dir: &PartitionDir, image: &Image) -> Option<i64> {
    if dir.suffix.is_some() || image.topics().by_id(dir.valid_topic_id()?).is_none() {
        return None;
    }
    dir.loaded_summary()?.retention_timestamp().filter(|time| *time >= 0)
}

/// The effective `retention.ms` of a topic on a broker. `None` if its segments never expire.
pub(crate) fn time_retention(
    configs: &EffectiveConfigs<'_>,
    broker: i32,
    topic: &str,
) -> Option<Retention> {
    if !configs.get_for_topic(CLEANUP_POLICY, topic, broker).unless_hidden()?.deletes {
        return None;
    }
    let limit = configs.get_for_topic(RETENTION_MS, topic, broker);
    let is_assumed = limit.known().is_none();
    Some(Retention { millis: limit.unless_hidden()?.get()?, is_assumed })
}
