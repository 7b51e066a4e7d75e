//! Risks of new topics and partitions.
//!
//! In a preview, their brokers and even the number of those may be stand-ins. A risk that depends
//! on either is then not certain.

use super::partitions::rate_each_min_isr;
use super::topic_configs::compaction_premise;
use super::{MIN_SAFE_COPIES, Premise, RiskAssessor, RiskCode as R, RiskList};
use crate::base::ids::Uuid;
use crate::image::{BrokerList, StandIns};
use crate::model::availability::MIN_ISR_KEY;
use crate::model::availability::coordinators::CoordinatorTopic;
use crate::model::effective_configs::Config;
use crate::model::effective_configs::keys::{DEFAULT_REPLICATION_FACTOR, MIN_ISR};
use crate::model::known::{Known, KnownPartition, KnownTopic, NotKnown, is_any_true};
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The replicas of a partition, as they are or as they would be with some replication factor.
#[derive(Clone, Copy)]
pub(super) enum Replicas<'a> {
    Of(KnownPartition<'a>),
    WithFactor { stand_in: KnownPartition<'a>, factor: usize, in_sync: usize },
}

impl Replicas<'_> {
    pub(super) fn count(self) -> Known<i32> {
        let count = match self {
            Self::Of(partition) => partition.replication_factor()?,
            Self::WithFactor { factor, .. } => factor,
        };
        Ok(i32::try_from(count).unwrap_or(i32::MAX))
    }

    /// A replica that is being added counts.
    fn is_single(self) -> Known<bool> {
        match self {
            Self::Of(partition) => Ok(partition.replica_count()? == 1),
            Self::WithFactor { factor, .. } => Ok(factor == 1),
        }
    }

    pub(super) fn refuse_writes(self, min_isr: i32) -> Known<bool> {
        match self {
            Self::Of(partition) => partition.refuses_writes(min_isr),
            Self::WithFactor { stand_in, factor, in_sync } => {
                Ok(in_sync < stand_in.required_isr_count(min_isr, factor)?)
            }
        }
    }
}

/// Kafka's choice of the brokers of a new partition, which has `fewest` to `most` replicas.
#[derive(Clone, Copy)]
struct Choice<'a> {
    stand_ins: &'a StandIns,
    fewest: usize,
    most: usize,
}

impl Choice<'_> {
    fn among(self, brokers: &[i32]) -> impl Iterator<Item = i32> {
        brokers.iter().copied().filter(move |broker| self.stand_ins.may_pick(*broker, self.most))
    }

    /// Sorts the candidates' values of a config, of which higher ones do more harm. Each comes with
    /// whether every placement has one at least as high.
    fn rank<T: Copy + Ord>(
        self,
        mut values: Vec<Config<T>>,
        harmless: T,
    ) -> impl Iterator<Item = (Config<T>, bool)> {
        values.sort_by_key(|it| it.known().map_or((harmless, true), |known| (*known, false)));
        values.into_iter().enumerate().map(move |(rank, value)| (value, rank < self.fewest))
    }
}

impl RiskAssessor<'_> {
    pub(super) fn assess_new_topic(&self, id: Uuid, found: &mut RiskList) -> Known<()> {
        let Some(topic) = self.after.topic(id)? else { return Ok(()) };
        let Some(first) = topic.partitions().next() else { return Ok(()) };
        let rated = self.assess_new_min_isr(topic, found).and(self.assess_new_isr(first, found));

        let is_single = self.has_partition_where(topic, |it| it.is_single())?;
        if is_single.holds.may_be(&true) && self.has_brokers_for_safe_topic()? {
            found.add_where(&is_single, R::SingleReplica);
        }
        rated
    }

    /// For a partition that an existing topic gets.
    pub(super) fn assess_added_partition(
        &self,
        new: KnownPartition<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        let topic = new.topic();
        if self.before.topic(topic.id())?.is_none()
            && (!self.is_cross_cluster || self.is_new(topic)?)
        {
            return Ok(());
        }
        if let Some(coordinator) = CoordinatorTopic::named(topic.name())
            && !self.is_cross_cluster
        {
            found.add_with_reason(R::KeyedPartitionsAdded, coordinator.describe_growth());
            return Ok(());
        }

        let on_replicas = self.compaction_on_replicas(new)?;
        if on_replicas.contains(&Ok(true.into())) {
            found.add(R::KeyedPartitionsAdded);
            return Ok(());
        }

        let on_replicas = on_replicas.into_iter().dedup().collect::<Known<Vec<_>>>()?;
        let is_keyed = on_replicas.into_iter().exactly_one().unwrap_or_else(Config::any);
        found.add(R::PartitionsAdded);
        found.add_where(&compaction_premise(is_keyed), R::KeyedPartitionsAdded);
        Ok(())
    }

    fn compaction_on_replicas(&self, new: KnownPartition<'_>) -> Known<Vec<Known<Config<bool>>>> {
        let compacts = |broker| self.compacts(new.topic(), broker).map(|it| it.holds);
        let replicas = new.list(BrokerList::Replicas)?;
        if !self.is_placed_by_kafka(new) {
            return Ok(replicas.iter().map(compacts).collect());
        }

        let choice = self.choice_of(new.topic(), replicas.len());
        let groups = self.cleanup_groups().iter();
        let brokers = groups.flat_map(|group| choice.among(group).take(choice.fewest));
        let values = choice.rank(brokers.map(compacts).try_collect()?, false);
        let if_chosen = |value: Config<bool>| value.if_chosen("log.cleanup.policy", false);
        Ok(values.map(|(it, is_certain)| Ok(if is_certain { it } else { if_chosen(it) })).collect())
    }

    /// For a partition with an unseen replication factor that replaces one with `former` replicas.
    pub(super) fn assess_unseen_replica_count(&self, former: usize, found: &mut RiskList) {
        let ranges = [
            (1..former.min(MIN_SAFE_COPIES), R::ReplicasReduced),
            (MIN_SAFE_COPIES..former, R::ReplicationLowered),
        ];
        for (factors, code) in ranges {
            found.add_where(&self.is_default_factor_in(&Vec::from_iter(factors)), code);
        }
    }

    /// A topic with fewer replicas than its min.insync.replicas may never take a write.
    pub(super) fn assess_new_isr(
        &self,
        partition: KnownPartition<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        if self.has_unseen_factor(partition.topic()) {
            return self.for_each_min_isr(partition, found, |required, found| {
                let refuses = |it: Replicas<'_>| it.refuse_writes(required);
                let premise = self.has_partition_where(partition.topic(), refuses)?;
                found.add_where(&premise, R::UnderMinIsr);
                Ok(())
            });
        }
        if partition.refuses_writes(i32::MAX) == Ok(false) {
            return Ok(());
        }

        let replicas = partition.replica_count()?;
        self.for_each_min_isr(partition, found, |required, found| {
            if partition.refuses_writes(required)?
                && usize::try_from(required).is_ok_and(|required| replicas < required)
            {
                let details = format!("{replicas} of the {required} required");
                found.add_with_details(R::UnderMinIsr, details);
            }
            Ok(())
        })
    }

    fn assess_new_min_isr(&self, topic: KnownTopic<'_>, found: &mut RiskList) -> Known<()> {
        for (partition, min_isr) in self.min_isrs_on_replicas(topic)? {
            let count = partition.target_replicas()?.len();
            rate_each_min_isr(&min_isr, partition, found, |required, found| {
                if self.has_unseen_factor(topic) {
                    let needs_all = |it: Replicas<'_>| Ok((2..=required).contains(&it.count()?));
                    let premise = self.has_partition_where(topic, needs_all)?;
                    found.add_where(&premise, R::MinIsrAboveReplicas);
                } else if usize::try_from(required).is_ok_and(|required| required >= count) {
                    let reason = format!(
                        "its {MIN_ISR_KEY} needs all {count} replicas, so one restart stops writes \
                         with acks=all"
                    );
                    found.add_with_reason(R::MinIsrAboveReplicas, reason);
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    /// Each different min ISR, with a partition of each size that has it on some replica. Any replica
    /// may become the leader, and then applies its own broker's default.
    fn min_isrs_on_replicas<'t>(
        &self,
        topic: KnownTopic<'t>,
    ) -> Known<Vec<(KnownPartition<'t>, Config<i32>)>> {
        let mut hosts = BTreeMap::new();
        let mut with_choice = None;
        for partition in topic.partitions() {
            let replicas = partition.target_replicas()?;
            match replicas.len() {
                ..2 => {}
                count if self.is_placed_by_kafka(partition) => {
                    with_choice = Some((count, partition))
                }
                count => hosts.extend(replicas.into_iter().map(|id| ((count, id), partition))),
            }
        }

        let mut all = Vec::new();
        let mut seen = Vec::new();
        let mut add = |count: usize, partition, value: Config<i32>, is_certain: bool| {
            if !seen.iter().any(|(size, other)| *size == count && *other == value) {
                seen.push((count, value.clone()));
                all.push((
                    partition,
                    if is_certain { value } else { value.if_chosen(MIN_ISR_KEY, 1) },
                ));
            }
        };
        for ((count, broker), partition) in hosts {
            add(count, partition, self.min_isr_on(topic, broker)?, true);
        }
        if let Some((count, partition)) = with_choice {
            let choice = self.choice_of(topic, count);
            let brokers = self.broker_ids();
            let values = choice.among(&brokers).map(|broker| self.min_isr_on(topic, broker));
            for (value, is_certain) in choice.rank(values.try_collect()?, 1) {
                add(count, partition, value, is_certain);
            }
        }
        Ok(all)
    }

    fn min_isr_on(&self, topic: KnownTopic<'_>, broker: i32) -> Known<Config<i32>> {
        let resolved =
            self.configs_after.of_topic(&topic.config_resource(), broker, MIN_ISR_KEY)?;
        let value = &resolved.reading.value;
        Ok(value.map(|text| text.as_deref().and_then(|it| MIN_ISR.parse(it)).unwrap_or(1)))
    }

    /// Whether any partition of a topic passes a test.
    pub(super) fn has_partition_where(
        &self,
        topic: KnownTopic<'_>,
        test: impl Fn(Replicas<'_>) -> Known<bool>,
    ) -> Known<Premise> {
        if !self.has_unseen_factor(topic) {
            let passes = topic.partitions().map(|partition| test(Replicas::Of(partition)));
            return is_any_true(passes).map(Premise::known);
        }
        let Some(stand_in) = topic.partitions().next() else { return Ok(Premise::known(false)) };

        let running = self.after.stand_ins().running.len();
        let mut factors = Vec::new();
        for factor in 1..=self.broker_ids().len() {
            if test(Replicas::WithFactor { stand_in, factor, in_sync: factor.min(running) })? {
                factors.push(factor);
            }
        }
        Ok(self.is_default_factor_in(&factors))
    }

    /// `factors` are consecutive. Kafka refuses one above the number of brokers.
    fn is_default_factor_in(&self, factors: &[usize]) -> Premise {
        let (Some(&least), Some(&most)) = (factors.first(), factors.last()) else {
            return Premise::known(false);
        };
        let is_within =
            |factor: &i32| usize::try_from(*factor).is_ok_and(|it| least <= it && it <= most);
        let possible = [1, least, most + 1].into_iter().filter(|it| *it <= self.broker_ids().len());
        let possible = Vec::from_iter(possible.filter_map(|it| i32::try_from(it).ok()));

        let configs = self.configs_after.effective();
        let on_nodes = configs.get_for_new_topics(DEFAULT_REPLICATION_FACTOR);
        let holds = Config::any(on_nodes.map(|it| it.map_among(possible.clone(), is_within)));

        let range = match most - least {
            0 => least.to_string(),
            1 => format!("{least} or {most}"),
            _ => format!("{least} to {most}"),
        };
        let opposite = if least == 1 { format!("above {most}") } else { format!("not {range}") };
        let subject = "the nodes' default.replication.factor is";
        Premise::new(holds, format!("{subject} {range}"), format!("{subject} {opposite}"))
    }

    /// Whether it is a previewed topic that gets a replication factor which no input shows.
    pub(super) fn has_unseen_factor(&self, topic: KnownTopic<'_>) -> bool {
        self.after.stand_ins().replication_factors.contains(&topic.id())
    }

    /// `count` is the number of the stand-ins.
    fn choice_of(&self, topic: KnownTopic<'_>, count: usize) -> Choice<'_> {
        let (fewest, most) =
            if self.has_unseen_factor(topic) { (1, usize::MAX) } else { (count, count) };
        Choice { stand_ins: self.after.stand_ins(), fewest, most }
    }

    fn is_placed_by_kafka(&self, partition: KnownPartition<'_>) -> bool {
        self.after.stand_ins().placements.contains(&(partition.topic().id(), partition.id()))
    }

    fn has_brokers_for_safe_topic(&self) -> Known<bool> {
        let mut brokers = self.after.possible_broker_ids();
        if brokers.len() < MIN_SAFE_COPIES {
            return Ok(false);
        }
        brokers.retain(|id| self.after.has_broker(*id) == Ok(true));
        if brokers.len() < MIN_SAFE_COPIES { Err(NotKnown) } else { Ok(true) }
    }
}
