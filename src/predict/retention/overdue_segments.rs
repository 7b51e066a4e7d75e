//! Segments that Kafka would have removed by now, had it run with the present
//! `server.properties`. The file has then been edited, and a start deletes messages that the
//! cluster was keeping. Ages count from the broker's last record, so this needs no clock.
// Checked with Kafka 4.4.0: a new time, size and policy left 0, 25 and 26 of 100 messages.

use super::removals::{Removal, RemovalCause};
use crate::base::ids::{NodeId, Timestamp};
use crate::evidence::log_dirs::{LogDir, PartitionDir, PartitionSummary};
use crate::evidence::{Cluster, Node};
use crate::image::{Image, State, Topic};
use crate::log::{BaseSnapshot, Log, LogOptions, Moment};
use crate::model::effective_configs::keys::{CLEANUP_POLICY, Key, Limit};
use crate::model::effective_configs::{
    ConfigSource, EffectiveConfigs, Setting, topic_config_override,
};
use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::sync::Arc;

/// No log is expected to grow by this many times its size limit between two retention checks.
const MAX_GROWTH_FACTOR: u64 = 100;

/// The settings that would remove such segments when their brokers next start, sorted.
pub(super) fn find_overdue_segments(cluster: &Cluster, image: &Image) -> Vec<Removal> {
    let nodes = cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]);
    let brokers = nodes.filter_map(|node| Some((node, BrokerRetention::new(node, image)?)));
    let brokers = Vec::from_iter(brokers);
    let last_check = brokers.iter().map(|(_, broker)| broker.last_check()).max();
    let earlier = LazyCell::new(|| read_state_before(image.log(), last_check?));

    let mut by_setting = BTreeMap::<String, Removal>::new();
    for (node, broker) in &brokers {
        let before = LazyCell::new(|| BrokerRetention::new(node, earlier.as_ref()?.image()));
        let mut by_topic = foldhash::HashMap::default();
        for (disk, dir) in node.partition_dirs().filter(|(_, dir)| dir.suffix.is_none()) {
            let Some(id) = dir.valid_topic_id() else { continue };
            let known = by_topic.entry(id).or_insert_with(|| {
                image.topics().by_id(id).map(|topic| (topic, broker.for_topic(topic)))
            });
            let Some((topic, retention)) = known else { continue };
            let Some(overdue) = broker.check(retention, disk, dir) else { continue };
            let is_new = || before.as_ref().is_some_and(|it| it.keeps(topic, disk, dir));
            let evidence = match overdue.evidence {
                // That is a purge, which Kafka has not carried out yet.
                Evidence::DynamicLimit if is_new() => continue,
                Evidence::EditedLimit if is_new() => Evidence::Ambiguous,
                evidence => evidence,
            };
            let Some(partition) = topic.partition(dir.partition) else { continue };

            let found = by_setting
                .entry(overdue.setting.to_owned())
                .or_insert_with_key(|it| Removal::new(RemovalCause::Retention(it.clone())));
            found.needs_newer_bundle &= evidence == Evidence::LacksSizes;
            found.is_edited_limit |= evidence == Evidence::EditedLimit;
            found.add(broker.id, dir, partition, image);
        }
    }
    by_setting.into_values().collect()
}

/// `None` if the files do not reach back that far.
fn read_state_before(log: &Log, time: i64) -> Option<State> {
    let at = Some(Moment::Time(Timestamp(time.saturating_sub(1))));
    let options =
        LogOptions { at, base: BaseSnapshot::Newest, follow: false, ..log.options().clone() };
    Some(State::read(Arc::new(Log::open(log.path(), &options).ok()?)))
}

struct Overdue<'a> {
    setting: &'a str,
    evidence: Evidence,
}

/// The strongest comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    /// A check under this limit of the file would have removed those segments.
    EditedLimit,
    /// A running broker can also be in this state for a while.
    Ambiguous,
    /// An older bundle does not have the sizes of the segments.
    LacksSizes,
    /// The limit is in the metadata, so only another cleanup policy can have kept them.
    DynamicLimit,
}

/// A topic config that a broker gives to the topics without their own.
struct Inherited {
    key: &'static str,
    value: String,
    /// The line that sets it. `None` for a dynamic config, which the broker has run with.
    in_file: Option<String>,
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
        let in_file = match node.config.as_ref()?.get(&name) {
            _ if source < ConfigSource::File => None,
            Some(written) => Some(format!("{name}={}", written.trim())),
            None => Some(format!("the default of {name}")),
        };
        Some(Self { key, value: value?, in_file })
    }

    /// The value that a topic has.
    fn for_topic(&self, image: &Image, topic: &Topic) -> Applied<'_, String> {
        match topic_config_override(image, topic, self.key) {
            Some(value) => Applied { value: value.into_owned(), in_file: None },
            None => Applied { value: self.value.clone(), in_file: self.in_file.as_deref() },
        }
    }

    /// The same for a limit. `None` if there is none.
    fn limit_for(&self, image: &Image, topic: &Topic) -> Option<Applied<'_, i64>> {
        let Applied { value, in_file } = self.for_topic(image, topic);
        Some(Applied { value: Key::<Limit>::of_topic(self.key).parse(&value)?.get()?, in_file })
    }
}

/// A topic's value, with the line of the file that it comes from.
#[derive(Clone, Copy)]
struct Applied<'a, T> {
    value: T,
    in_file: Option<&'a str>,
}

/// The settings of one topic on a broker.
struct TopicRetention<'a> {
    compacts: bool,
    deletes: bool,
    policy_in_file: Option<&'a str>,
    millis: Option<Applied<'a, i64>>,
    bytes: Option<Applied<'a, i64>>,
    /// Zero if it is unknown.
    compaction_lag_ms: i64,
}

const CHECK_INTERVAL: Key<i64> = Key::of_node("log.retention.check.interval.ms");

/// What decides which segments a broker removes at its next start.
struct BrokerRetention<'i> {
    image: &'i Image,
    id: NodeId,
    /// In milliseconds since 1970.
    last_record: i64,
    check_interval_ms: i64,
    policy: Inherited,
    millis: Inherited,
    bytes: Inherited,
    compaction_lag: Inherited,
}

impl<'i> BrokerRetention<'i> {
    /// `None` if the node has no partitions, or its file does not show the settings.
    fn new(node: &Node, image: &'i Image) -> Option<Self> {
        let file = node.config.as_ref().filter(|file| file.is_complete())?;
        node.partition_dirs().next()?;

        let id = node.id()?;
        let configs = EffectiveConfigs::new(image, Some(file));
        let empty = Image::empty(Arc::clone(image.log()));
        let file_only = EffectiveConfigs::new(&empty, Some(file));

        // A broker that has lost its metadata log stopped no later than the others.
        let last_record = node.last_record_time().unwrap_or(image.provenance().time);
        Some(Self {
            image,
            id,
            last_record: last_record.0,
            check_interval_ms: file_only.get(CHECK_INTERVAL, id.0).unless_hidden()?,
            policy: Inherited::new(&configs, &file_only, node, CLEANUP_POLICY.name)?,
            millis: Inherited::new(&configs, &file_only, node, "retention.ms")?,
            bytes: Inherited::new(&configs, &file_only, node, "retention.bytes")?,
            compaction_lag: Inherited::new(&configs, &file_only, node, "min.compaction.lag.ms")?,
        })
    }

    fn for_topic(&self, topic: &Topic) -> TopicRetention<'_> {
        let Applied { value, in_file } = self.policy.for_topic(self.image, topic);
        let policy = CLEANUP_POLICY.parse(&value).unwrap_or_default();
        let lag = self.compaction_lag.limit_for(self.image, topic);
        TopicRetention {
            compacts: policy.compacts,
            deletes: policy.deletes,
            policy_in_file: in_file,
            millis: self.millis.limit_for(self.image, topic),
            bytes: self.bytes.limit_for(self.image, topic),
            compaction_lag_ms: lag.map_or(0, |lag| lag.value),
        }
    }

    /// Whether nothing of this replica is overdue. The topic may be of a later state.
    fn keeps(&self, topic: &Topic, disk: &LogDir, dir: &PartitionDir) -> bool {
        let topic = self.image.topics().by_id(topic.id());
        topic.is_none_or(|it| self.check(&self.for_topic(it), disk, dir).is_none())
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
        let was_compacted = checkpointed.cleaned.is_some();

        // Kafka: the cleaner takes up a log that it has never cleaned within seconds.
        if let Some(setting) = topic.policy_in_file
            && topic.compacts
            && has_closed_segment(log)
            && !was_compacted
            && !self.is_within_compaction_lag(log, topic.compaction_lag_ms)
        {
            return Some(Overdue { setting, evidence: Evidence::Ambiguous });
        }
        if !topic.deletes {
            return None;
        }

        let blame = |limit: Applied<'a, i64>, evidence| {
            let evidence = match evidence {
                Evidence::EditedLimit if limit.in_file.is_none() && was_compacted => {
                    Evidence::Ambiguous
                }
                Evidence::EditedLimit if limit.in_file.is_none() => Evidence::DynamicLimit,
                evidence => evidence,
            };
            Some(Overdue { setting: limit.in_file.or(topic.policy_in_file)?, evidence })
        };
        let by_age = topic.millis.and_then(|limit| blame(limit, self.check_age(log, limit)?));
        let by_size = topic.bytes.and_then(|limit| {
            limit.in_file.or(topic.policy_in_file)?;
            // Of a running broker, only the newest segment may have been read.
            let log = dir.summary_of_all_segments(disk)?;
            blame(limit, self.check_size(&log, limit)?)
        });
        by_age.into_iter().chain(by_size).min_by_key(|it| it.evidence)
    }

    // Kafka: LogCleanerManager.cleanableOffsets stops at the first segment within the lag.
    fn is_within_compaction_lag(&self, log: &PartitionSummary, lag_ms: i64) -> bool {
        lag_ms > 0 && self.age_of_oldest_segment(log).is_some_and(|age| age < lag_ms)
    }

    /// The earliest time at which the broker can have last checked its logs.
    fn last_check(&self) -> i64 {
        self.last_record.saturating_sub(self.check_interval_ms)
    }

    fn check_age(&self, log: &PartitionSummary, limit: Applied<'_, i64>) -> Option<Evidence> {
        let overdue_ms = self.age_of_oldest_segment(log)?.saturating_sub(limit.value);
        if overdue_ms > self.check_interval_ms {
            return Some(Evidence::EditedLimit);
        }
        // A mistyped unit gives a retention that is far shorter than the check interval.
        (limit.in_file.is_some() && overdue_ms > limit.value).then_some(Evidence::Ambiguous)
    }

    // Kafka: UnifiedLog.deleteRetentionMsBreachedSegments stops at the first segment that it keeps.
    fn age_of_oldest_segment(&self, log: &PartitionSummary) -> Option<i64> {
        let mut oldest = log.retention_timestamp();
        if has_closed_segment(log) {
            let indexed = log.late_first_segment.as_ref().map(|it| it.max_timestamp);
            oldest = log.oldest_segment_timestamp.max(indexed);
        }
        oldest.filter(|time| *time >= 0).map(|time| self.last_record.saturating_sub(time))
    }

    // Kafka: UnifiedLog.deleteRetentionSizeBreachedSegments deletes the oldest segment if the
    // others reach the limit by themselves.
    fn check_size(&self, log: &PartitionSummary, limit: Applied<'_, i64>) -> Option<Evidence> {
        let bytes = limit.value.unsigned_abs();
        if limit.in_file.is_some() && is_far_above(log, bytes) {
            return Some(Evidence::EditedLimit);
        }
        if !has_closed_segment(log) || log.size_bytes? <= bytes {
            return None;
        }
        let Some(later) = &log.later_segments else { return Some(Evidence::LacksSizes) };
        (later.bytes_before(self.last_check()) >= bytes).then_some(Evidence::EditedLimit)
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
