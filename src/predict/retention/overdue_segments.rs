//! Segments that Kafka would have removed by now, had it run with the present
//! `server.properties`. The file has then been edited, and a start deletes messages that the
//! cluster was keeping. Ages count from the broker's last record, so this needs no clock.
// Checked with Kafka 4.4.0: a new time, size and policy left 0, 25 and 26 of 100 messages.

use super::removals::{Removal, RemovalCause};
use crate::base::ids::NodeId;
use crate::evidence::log_dirs::{LogDir, PartitionDir, PartitionSummary};
use crate::evidence::{Cluster, Node};
use crate::image::{Image, Topic};
use crate::model::effective_configs::{
    ConfigSource, EffectiveConfigs, Setting, topic_config_override,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// No log is expected to grow by this many times its size limit between two retention checks.
const MAX_GROWTH_FACTOR: u64 = 100;

/// The settings that would remove such segments when their brokers next start, sorted.
pub(super) fn find_overdue_segments(cluster: &Cluster, image: &Image) -> Vec<Removal> {
    let mut by_setting = BTreeMap::<String, Removal>::new();
    for node in cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]) {
        let Some(broker) = BrokerRetention::new(node, image) else { continue };
        let mut by_topic = foldhash::HashMap::default();
        for (disk, dir) in node.partition_dirs().filter(|(_, dir)| dir.suffix.is_none()) {
            let Some(id) = dir.valid_topic_id() else { continue };
            let known = by_topic.entry(id).or_insert_with(|| {
                image.topics().by_id(id).map(|topic| (topic, broker.for_topic(image, topic)))
            });
            let Some((topic, retention)) = known else { continue };
            let Some(overdue) = broker.check(retention, disk, dir) else { continue };
            let Some(partition) = topic.partition(dir.partition) else { continue };

            let found = by_setting
                .entry(overdue.setting.to_owned())
                .or_insert_with_key(|it| Removal::new(RemovalCause::Retention(it.clone())));
            found.needs_newer_bundle &= overdue.lacks_sizes;
            found.is_written_limit |=
                !overdue.lacks_sizes && broker.has_written_limit(overdue.setting);
            found.add(broker.id, dir, partition, image);
        }
    }
    by_setting.into_values().collect()
}

struct Overdue<'a> {
    setting: &'a str,
    lacks_sizes: bool,
}

/// A topic config that a broker gives to the topics without their own.
struct Inherited {
    key: &'static str,
    value: String,
    /// The line that sets it. `None` for a dynamic config, which the broker has run with.
    in_file: Option<String>,
    /// False if the file only leaves it to the default.
    is_written: bool,
}

impl Inherited {
    /// `file_only` resolves the configs without any metadata.
    fn new(
        configs: &EffectiveConfigs<'_>,
        file_only: &EffectiveConfigs<'_>,
        node: &Node,
        key: &'static str,
    ) -> Option<Self> {
        let broker = node.id()?.0;
        let mut setting = configs.inherited_topic_settings(broker, key).into_iter().next()?;
        // The broker has reported the value that it last ran with, but starts with its file.
        if setting.source == ConfigSource::BrokerStatic {
            setting = file_only.inherited_topic_settings(broker, key).into_iter().next()?;
        }

        let Setting { source, key: name, value, .. } = setting;
        let written = node.config.as_ref()?.get(&name);
        let in_file = match written {
            _ if source < ConfigSource::File => None,
            Some(written) => Some(format!("{name}={}", written.trim())),
            None => Some(format!("the default of {name}")),
        };
        Some(Self { key, value: value?, in_file, is_written: written.is_some() })
    }

    /// The value for a topic, and the line of the file that it comes from.
    fn for_topic(&self, image: &Image, topic: &Topic) -> (String, Option<&str>) {
        match topic_config_override(image, topic, self.key) {
            Some(value) => (value.into_owned(), None),
            None => (self.value.clone(), self.in_file.as_deref()),
        }
    }

    /// The same for a limit. `None` if there is none.
    fn limit_for(&self, image: &Image, topic: &Topic) -> Option<(i64, Option<&str>)> {
        let (value, in_file) = self.for_topic(image, topic);
        let limit: i64 = value.trim().parse().ok()?;
        (limit >= 0).then_some((limit, in_file))
    }
}

/// The settings of one topic on a broker, each with the line of the file that it comes from.
struct TopicRetention<'a> {
    compacts: bool,
    deletes: bool,
    policy_in_file: Option<&'a str>,
    millis: Option<(i64, Option<&'a str>)>,
    bytes: Option<(i64, Option<&'a str>)>,
}

/// What decides which segments a broker removes at its next start.
struct BrokerRetention {
    id: NodeId,
    /// In milliseconds since 1970.
    last_record: i64,
    check_interval_ms: i64,
    policy: Inherited,
    millis: Inherited,
    bytes: Inherited,
}

impl BrokerRetention {
    /// `None` if the node has no partitions, or its file does not show the settings.
    fn new(node: &Node, image: &Image) -> Option<Self> {
        let file = node.config.as_ref().filter(|file| file.is_complete())?;
        node.partition_dirs().next()?;

        let id = node.id()?;
        let configs = EffectiveConfigs::new(image, Some(file));
        let empty = Image::empty(Arc::clone(image.log()));
        let file_only = EffectiveConfigs::new(&empty, Some(file));
        let intervals = file_only.broker_settings(id.0, "log.retention.check.interval.ms");

        // A broker that has lost its metadata log stopped no later than the others.
        let last_record = node.last_record_time().unwrap_or(image.provenance().time);
        Some(Self {
            id,
            last_record: last_record.0,
            check_interval_ms: intervals.first()?.value.as_ref()?.trim().parse().ok()?,
            policy: Inherited::new(&configs, &file_only, node, "cleanup.policy")?,
            millis: Inherited::new(&configs, &file_only, node, "retention.ms")?,
            bytes: Inherited::new(&configs, &file_only, node, "retention.bytes")?,
        })
    }

    fn has_written_limit(&self, setting: &str) -> bool {
        let mut limits = [&self.millis, &self.bytes].into_iter();
        limits.any(|limit| limit.is_written && limit.in_file.as_deref() == Some(setting))
    }

    fn for_topic(&self, image: &Image, topic: &Topic) -> TopicRetention<'_> {
        let (policy, policy_in_file) = self.policy.for_topic(image, topic);
        let policy = policy.to_lowercase();
        TopicRetention {
            compacts: policy.contains("compact"),
            deletes: policy.contains("delete"),
            policy_in_file,
            millis: self.millis.limit_for(image, topic),
            bytes: self.bytes.limit_for(image, topic),
        }
    }

    fn check<'a>(
        &self,
        topic: &TopicRetention<'a>,
        disk: &LogDir,
        dir: &PartitionDir,
    ) -> Option<Overdue<'a>> {
        let log = dir.loaded_summary()?;
        let checkpointed = disk.checkpoints.get(dir.topic(), dir.partition);
        if log.end_offset <= log.start_offset.max(checkpointed.log_start.unwrap_or_default()) {
            return None;
        }
        let policy_in_file = topic.policy_in_file;

        // Kafka: the cleaner takes up a log that it has never cleaned within seconds.
        if let Some(setting) = policy_in_file
            && topic.compacts
            && has_closed_segment(log)
            && checkpointed.cleaned.is_none()
        {
            return Some(Overdue { setting, lacks_sizes: false });
        }
        if !topic.deletes {
            return None;
        }

        if let Some((millis, in_file)) = topic.millis
            && let Some(setting) = in_file.or(policy_in_file)
            && let Some(age) = self.age_of_oldest_segment(log)
        {
            // A mistyped unit gives a retention that is far shorter than the check interval.
            let mut grace_ms = self.check_interval_ms;
            if in_file.is_some() {
                grace_ms = grace_ms.min(millis);
            }
            if age > millis.saturating_add(grace_ms) {
                return Some(Overdue { setting, lacks_sizes: false });
            }
        }
        let (bytes, in_file) = topic.bytes?;
        let setting = in_file.or(policy_in_file)?;
        let limit = bytes.unsigned_abs();
        // Of a running broker, only the newest segment may have been read.
        let log = dir.summary_of_all_segments(disk)?;
        if in_file.is_some() && is_far_above(&log, limit) {
            return Some(Overdue { setting, lacks_sizes: false });
        }
        self.check_size(&log, limit, setting)
    }

    // Kafka: UnifiedLog.deleteRetentionMsBreachedSegments stops at the first segment that it keeps.
    fn age_of_oldest_segment(&self, log: &PartitionSummary) -> Option<i64> {
        let mut oldest = log.max_timestamp;
        if has_closed_segment(log) {
            let indexed = log.late_first_segment.as_ref().map(|it| it.max_timestamp);
            oldest = log.oldest_segment_timestamp.max(indexed);
        }
        oldest.filter(|time| *time >= 0).map(|time| self.last_record.saturating_sub(time))
    }

    // Kafka: UnifiedLog.deleteRetentionSizeBreachedSegments deletes the oldest segment if the
    // others reach the limit by themselves.
    fn check_size<'s>(
        &self,
        log: &PartitionSummary,
        limit: u64,
        setting: &'s str,
    ) -> Option<Overdue<'s>> {
        if !has_closed_segment(log) || log.size_bytes? <= limit {
            return None;
        }
        let Some(later) = &log.later_segments else {
            return Some(Overdue { setting, lacks_sizes: true });
        };

        let last_check = self.last_record.saturating_sub(self.check_interval_ms);
        (later.bytes_before(last_check) >= limit).then_some(Overdue { setting, lacks_sizes: false })
    }
}

/// Whether a limit looks mistyped, however recently the segments were written. That includes 0,
/// under which Kafka deletes even the active segment.
fn is_far_above(log: &PartitionSummary, limit: u64) -> bool {
    let later_bytes = log.later_segments.as_ref().map_or(0, |it| it.bytes_before(i64::MAX));
    later_bytes >= limit.saturating_mul(MAX_GROWTH_FACTOR)
}

fn has_closed_segment(log: &PartitionSummary) -> bool {
    log.newest_segment_base_and_size.is_some_and(|(base, _)| base > log.start_offset)
}
