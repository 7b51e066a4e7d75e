//! Partition availability: counts gathered in one pass, and each partition's effective
//! min.insync.replicas.

use crate::image::{Image, Partition, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::{CONTROLLER_REGISTRATION, METADATA_VERSION};
use crate::log::ServerProperties;
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs, topic_config_override};
use rayon::prelude::*;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// The config key, which is the same for topics and brokers.
pub(crate) const MIN_ISR_KEY: &str = "min.insync.replicas";

/// The effective min.insync.replicas of each partition, as far as the log shows.
// Kafka: KafkaConfigSchema.resolveEffectiveTopicConfig, evaluated on the leader, as for its metric.
#[derive(Debug)]
pub struct MinIsrResolver<'a> {
    image: &'a Image,
    has_topic_overrides: bool,
    broker_overrides: HashMap<i32, (i32, ConfigSource), foldhash::fast::RandomState>,
    cluster_fallback: (i32, ConfigSource),
}

impl<'a> MinIsrResolver<'a> {
    /// Reads the per-broker values and the cluster default.
    pub fn new(image: &'a Image) -> Self {
        Self::from_configs(EffectiveConfigs::new(image, None))
    }

    /// Like [`Self::new`], but `configs` may include a configuration file.
    pub fn from_configs(configs: EffectiveConfigs<'a>) -> Self {
        let image = configs.image;
        let for_leader = |id| inherited_min_isr(&configs, id);
        let mut has_topic_overrides = false;
        let mut broker_overrides: HashMap<_, _, _> =
            image.cluster().brokers().keys().map(|&id| (id, for_leader(id))).collect();
        for (resource, configs) in image.configs().iter() {
            match ConfigResourceType(resource.kind) {
                ConfigResourceType::TOPIC => {
                    has_topic_overrides |= configs.contains_key(MIN_ISR_KEY)
                }
                // A broker's configs can outlive its registration.
                ConfigResourceType::BROKER => {
                    if let Ok(id) = resource.name.parse() {
                        broker_overrides.entry(id).or_insert_with(|| for_leader(id));
                    }
                }
                _ => {}
            }
        }
        let cluster_fallback = for_leader(-1);
        broker_overrides.retain(|_, min_isr| *min_isr != cluster_fallback);
        Self { image, has_topic_overrides, broker_overrides, cluster_fallback }
    }

    /// Like [`Self::new`], with each broker's own file. One without is assumed to be like the
    /// others.
    pub(crate) fn from_files(image: &'a Image, files: &'a [ServerProperties]) -> Self {
        let typical = ServerProperties::choose_for_brokers(files);
        let mut resolver = Self::from_configs(EffectiveConfigs::new(image, typical));
        for file in files {
            if let Some(id) = file.node_id() {
                let min_isr = inherited_min_isr(&EffectiveConfigs::new(image, Some(file)), id);
                resolver.broker_overrides.insert(id, min_isr);
            }
        }
        resolver
    }

    /// The topic's own override, if any.
    pub(crate) fn topic_override(&self, topic: &Topic) -> Option<i32> {
        self.has_topic_overrides.then(|| topic_min_isr(self.image, topic))?
    }

    /// Returns the effective value and its source, given the topic's override and the partition's
    /// leader.
    #[inline]
    pub fn resolve(&self, topic_override: Option<i32>, leader: i32) -> (i32, ConfigSource) {
        match topic_override {
            Some(value) => (value, ConfigSource::Topic),
            None => *self.broker_overrides.get(&leader).unwrap_or(&self.cluster_fallback),
        }
    }

    /// The value for a partition, and where it comes from.
    pub fn for_partition(&self, topic: &Topic, partition: &Partition) -> (i32, ConfigSource) {
        self.resolve(self.topic_override(topic), partition.leader().0)
    }
}

/// Whether a partition has a leader that rejects producers with acks=all. `min_isr` is its
/// effective min.insync.replicas.
#[inline]
pub(crate) fn refuses_writes(partition: &Partition, min_isr: i32, image: &Image) -> bool {
    let leader = partition.leader().0;
    !partition.is_offline()
        && partition.isr_count()
            < required_isr_count(min_isr, partition.replica_count(), leader, image)
}

/// How many in-sync replicas `leader` requires for a write with acks=all.
// Kafka: Partition.effectiveMinIsr, which since 3.7 caps the minimum at the number of replicas.
#[inline]
pub(crate) fn required_isr_count(
    min_isr: i32,
    replica_count: usize,
    leader: i32,
    image: &Image,
) -> usize {
    let min_isr = usize::try_from(min_isr).unwrap_or(0);
    if min_isr > replica_count && runs_kafka_3_7_or_later(leader, image) {
        return replica_count;
    }
    min_isr
}

fn runs_kafka_3_7_or_later(broker: i32, image: &Image) -> bool {
    // Every broker supports the finalized level, so most clusters need no registration decoded.
    let finalized = image.features().metadata_version();
    if finalized.is_some_and(|(level, _)| level >= CONTROLLER_REGISTRATION) {
        return true;
    }

    let Some(broker) = image.cluster().brokers().get(&broker) else { return false };
    let Some(record) = image.records().broker_record(broker.registration) else { return false };
    let range = record.features.iter().filter(|it| it.name == *METADATA_VERSION).last();
    range.is_some_and(|range| range.max_supported_version >= CONTROLLER_REGISTRATION)
}

/// The value on a leader for the topics that set none, and its source.
pub(crate) fn inherited_min_isr(
    configs: &EffectiveConfigs<'_>,
    leader: i32,
) -> (i32, ConfigSource) {
    let settings = configs.inherited_topic_settings(leader, MIN_ISR_KEY).into_iter();
    let mut numbers = settings.filter_map(|s| Some((parse_int(&s.value?)?, s.source)));
    numbers.next().unwrap_or((1, ConfigSource::Default))
}

/// The value that a topic itself sets.
pub(crate) fn topic_min_isr(image: &Image, topic: &Topic) -> Option<i32> {
    parse_int(&topic_config_override(image, topic, MIN_ISR_KEY)?)
}

/// Parses the value as Kafka parses an INT config.
fn parse_int(text: &str) -> Option<i32> {
    text.trim().parse().ok()
}

/// Partition counts by condition. One partition can be in several counts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AvailabilityCounts {
    /// All partitions.
    pub partitions: u64,
    /// Without a leader.
    pub offline: u64,
    /// With fewer in-sync replicas than replicas, not counting replicas being added.
    // Kafka: TopicCommand --under-replicated-partitions.
    pub under_replicated: u64,
    /// Without a leader, or with fewer in-sync replicas than min.insync.replicas.
    // Kafka: TopicCommand --under-min-isr-partitions.
    pub under_min_isr: u64,
    /// With exactly min.insync.replicas in-sync replicas.
    pub at_min_isr: u64,
    /// Not led by their first replica, offline ones included.
    pub not_preferred_leader: u64,
    /// With replicas that are being added or removed.
    pub reassigning: u64,
    /// Counts by the source of min.insync.replicas.
    pub min_isr_sources: BTreeMap<ConfigSource, u64>,
}

impl AvailabilityCounts {
    /// Counts all partitions of an image in one pass over them, without reading their records.
    pub fn new(image: &Image) -> Self {
        let min_isr = MinIsrResolver::new(image);
        let topics: Vec<_> = image.topics().iter().collect();
        let count = |mut counts: Self, topic: &Arc<Topic>| {
            let topic_override = min_isr.topic_override(topic);
            for partition in topic.partitions() {
                let leader = partition.leader().0;
                let (min, source) = min_isr.resolve(topic_override, leader);
                let isr = i32::try_from(partition.isr_count()).unwrap_or(i32::MAX);
                let offline = partition.is_offline();
                counts.under_min_isr += u64::from(offline || isr < min);
                counts.at_min_isr += u64::from(isr == min);
                counts.not_preferred_leader += u64::from(!partition.has_preferred_leader());
                *counts.min_isr_sources.entry(source).or_default() += 1;
            }
            counts
        };
        let parts: Vec<_> =
            topics.into_par_iter().with_min_len(1 << 10).fold(Self::default, count).collect();
        let mut min_isr_sources = BTreeMap::new();
        for (source, count) in parts.iter().flat_map(|part| &part.min_isr_sources) {
            *min_isr_sources.entry(*source).or_default() += count;
        }
        let sums = image.topics().partition_counts();
        let sum = |count: fn(&Self) -> u64| parts.iter().map(count).sum();
        Self {
            partitions: sums.total as u64,
            offline: sums.offline as u64,
            under_replicated: sums.under_replicated as u64,
            reassigning: sums.reassigning as u64,
            under_min_isr: sum(|part| part.under_min_isr),
            at_min_isr: sum(|part| part.at_min_isr),
            not_preferred_leader: sum(|part| part.not_preferred_leader),
            min_isr_sources,
        }
    }
}
