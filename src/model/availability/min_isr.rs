//! Each partition's effective min.insync.replicas, and whether it has that many in sync.

use crate::image::{Image, Partition, Topic};
use crate::kafka::codes::ConfigResourceType;
use crate::kafka::levels::{CONTROLLER_REGISTRATION, METADATA_VERSION};
use crate::model::effective_configs::keys::MIN_ISR;
use crate::model::effective_configs::{
    Config, ConfigChain, ConfigSource, EffectiveConfigs, NO_NODE, PerBroker, UnseenConfigs,
    topic_config_override,
};
use std::collections::HashMap;
use std::ops::RangeInclusive;
use std::sync::OnceLock;

/// The config key, which is the same for topics and brokers.
pub(crate) const MIN_ISR_KEY: &str = "min.insync.replicas";

/// The highest value that a leader is taken to have if its config was not seen. With a higher one,
/// every restart would stop writes, so allowing for that would put every restart in doubt.
pub(crate) fn highest_unseen_min_isr(replica_count: usize) -> i32 {
    i32::try_from(replica_count.saturating_sub(1)).unwrap_or(i32::MAX).max(2)
}

/// The unseen values with which a partition could take writes while one of its brokers restarts,
/// and 2 if it has a second replica.
#[inline]
pub(crate) fn workable_min_isrs(partition: &Partition, image: &Image) -> RangeInclusive<i32> {
    // Kafka: Partition.effectiveMinIsr also counts a replica that is still being added.
    if partition.replica_count() <= 1 {
        return 1..=1;
    }
    1..=highest_unseen_min_isr(replication_factor(partition, image))
}

#[inline]
fn replication_factor(partition: &Partition, image: &Image) -> usize {
    if partition.is_reassigning() {
        image.records().replication_factor(partition)
    } else {
        partition.replica_count()
    }
}

/// The effective min.insync.replicas of each partition, as far as the log shows.
// Kafka: KafkaConfigSchema.resolveEffectiveTopicConfig, evaluated on the leader, as for its metric.
#[derive(Debug)]
pub struct MinIsrResolver<'a> {
    configs: EffectiveConfigs<'a>,
    has_topic_overrides: bool,
    broker_overrides: HashMap<i32, (i32, ConfigSource), foldhash::fast::RandomState>,
    cluster_fallback: (i32, ConfigSource),
    defaults: OnceLock<PerBroker<Config<i32>>>,
    sources: OnceLock<PerBroker<(ConfigSource, bool)>>,
}

impl<'a> MinIsrResolver<'a> {
    /// For a cluster whose files are unknown.
    pub fn new(image: &'a Image) -> Self {
        Self::from_configs(EffectiveConfigs::from_files(image, &[]))
    }

    /// Reads the value of each broker. Where no input shows it, [`Self::resolve`] gives the lowest.
    pub fn from_configs(configs: EffectiveConfigs<'a>) -> Self {
        Self::read(configs, inherited_min_isr)
    }

    /// For the guard of a step, which another broker's file may make stricter.
    pub(crate) fn for_guard(configs: EffectiveConfigs<'a>) -> Self {
        Self::read(configs, |configs, leader| {
            first_min_isr(&configs.inherited_chain(leader, MIN_ISR_KEY))
        })
    }

    fn read(
        configs: EffectiveConfigs<'a>,
        inherit: fn(&EffectiveConfigs<'_>, i32) -> (i32, ConfigSource),
    ) -> Self {
        let image = configs.image;
        let has_sections = configs.files().iter().any(|file| file.described().is_some());
        let for_leader = |id| {
            let (value, source) = inherit(&configs, id);
            if has_sections && let Some(higher) = higher_of_two_sources(&configs.get(MIN_ISR, id)) {
                return (higher, ConfigSource::File);
            }
            (value, source)
        };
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
        let cluster_fallback = for_leader(NO_NODE);
        broker_overrides.retain(|_, min_isr| *min_isr != cluster_fallback);
        Self {
            configs,
            has_topic_overrides,
            broker_overrides,
            cluster_fallback,
            defaults: OnceLock::new(),
            sources: OnceLock::new(),
        }
    }

    /// Whether a partition has a leader that rejects producers with acks=all.
    #[inline]
    pub(crate) fn refuses_writes(
        &self,
        topic_override: Option<i32>,
        partition: &Partition,
    ) -> Config<bool> {
        let refuses = |min: &i32| refuses_writes(partition, *min, self.configs.image);
        match topic_override {
            Some(min) => refuses(&min).into(),
            None => {
                let inherited = self.inherited(partition.leader().0);
                inherited.map_among(workable_min_isrs(partition, self.configs.image), refuses)
            }
        }
    }

    /// Whether a partition is offline or refuses writes. `None` if that takes an unseen value.
    #[inline]
    pub(crate) fn is_under(
        &self,
        topic_override: Option<i32>,
        partition: &Partition,
    ) -> Option<bool> {
        let is_under = |min: &i32| is_under_min_isr(partition, *min, self.configs.image);
        match topic_override {
            Some(min) => Some(is_under(&min)),
            None => {
                let inherited = self.inherited(partition.leader().0);
                inherited.known_among(workable_min_isrs(partition, self.configs.image), is_under)
            }
        }
    }

    /// Like [`Self::is_under`], for having exactly the minimum in sync.
    #[inline]
    pub(crate) fn is_at(&self, topic_override: Option<i32>, partition: &Partition) -> Option<bool> {
        let is_at = |min: &i32| is_at_min_isr(partition, *min);
        match topic_override {
            Some(min) => Some(is_at(&min)),
            None => {
                let highest =
                    highest_unseen_min_isr(replication_factor(partition, self.configs.image));
                self.inherited(partition.leader().0).known_among(1..=highest, is_at)
            }
        }
    }

    /// Where a leader gets the value for topics from, and whether an input shows that.
    pub(crate) fn source(&self, leader: i32) -> (ConfigSource, bool) {
        let find = |broker| {
            let chain = self.configs.inherited_chain(broker, MIN_ISR_KEY).without_guessed_files();
            let Some(link) = chain.winner() else { return (ConfigSource::Default, false) };
            let is_shown = self.inherited(broker).known().is_some() && link.assumed_key.is_none();
            (link.setting.source, is_shown)
        };
        *self
            .sources
            .get_or_init(|| PerBroker::new(self.configs.configured_brokers(), find))
            .of(leader)
    }

    /// The value on a leader for the topics that set none.
    #[inline]
    pub(crate) fn inherited(&self, leader: i32) -> &Config<i32> {
        self.defaults.get_or_init(|| self.configs.get_per_broker(MIN_ISR)).of(leader)
    }

    /// Whether no input shows the value that [`Self::resolve`] gives the topics on this leader.
    #[inline]
    pub(crate) fn is_guessed(&self, leader: i32) -> bool {
        self.inherited(leader).unseen().is_some_and(|unseen| !unseen.is_pending_edit())
    }

    /// The topic's own override, if any.
    pub(crate) fn topic_override(&self, topic: &Topic) -> Option<i32> {
        self.has_topic_overrides.then(|| topic_min_isr(self.configs.image, topic))?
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

/// If a broker runs with another value than its file has, the one that stops writes first.
fn higher_of_two_sources(config: &Config<i32>) -> Option<i32> {
    if !config.unseen()?.is_pending_edit() {
        return None;
    }
    config.open_all(&mut UnseenConfigs::default()).into_iter().max().copied()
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

/// Whether a write with acks=all fails, for lack of a leader or of in-sync replicas.
// Kafka: TopicCommand --under-min-isr-partitions, which does not cap the minimum as the leader
// does.
#[inline]
pub(crate) fn is_under_min_isr(partition: &Partition, min_isr: i32, image: &Image) -> bool {
    partition.is_offline() || refuses_writes(partition, min_isr, image)
}

/// Whether a partition has exactly `min_isr` in-sync replicas.
#[inline]
pub(crate) fn is_at_min_isr(partition: &Partition, min_isr: i32) -> bool {
    usize::try_from(min_isr) == Ok(partition.isr_count())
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
    first_min_isr(&configs.inherited_chain(leader, MIN_ISR_KEY).without_guessed_files())
}

fn first_min_isr(chain: &ConfigChain) -> (i32, ConfigSource) {
    // A value from a config provider is unknown, and the one that it overrides says nothing of it.
    let first = chain.usable().next().map(|link| &link.setting);
    let number = first.and_then(|it| Some((MIN_ISR.parse(it.value.as_deref()?)?, it.source)));
    number.unwrap_or((1, ConfigSource::Default))
}

/// The value that a topic itself sets.
pub(crate) fn topic_min_isr(image: &Image, topic: &Topic) -> Option<i32> {
    MIN_ISR.parse(&topic_config_override(image, topic, MIN_ISR_KEY)?)
}
