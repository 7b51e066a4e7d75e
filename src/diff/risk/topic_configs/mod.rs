//! What a new value of a topic config means for the topics that get it.

mod dropped_durations;
mod unseen;

use super::config_view::Resolved;
use super::configs::Transition;
use super::new_partitions::Replicas;
use super::values::ValueChange;
use super::{Assumption, Premise, Reach, RiskAssessor, RiskCode, RiskCode as R, RiskList, RiskSet};
use crate::base::text::{Thousands, counted};
use crate::kafka::configs::{DangerousConfig, Scope, exact_definition};
use crate::model::availability::{MIN_ISR_KEY, highest_unseen_min_isr};
use crate::model::effective_configs::keys::{
    CLEANUP_POLICY, CleanupPolicy, ConfigType as _, Key, Limit, RETENTION_BYTES, RETENTION_MS,
};
use crate::model::effective_configs::{Config, NO_NODE};
use crate::model::known::{Known, KnownTopic, NotKnown, is_any_true};
use itertools::Itertools as _;
use std::cmp::Ordering;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, PoisonError};

const IS_TIERED: Key<bool> = Key::of_topic("remote.storage.enable");
/// One of each kind.
const LIMITS: [Limit; 2] = [Limit::new(0), Limit::NONE];

/// A topic whose effective value of a config changes.
pub(super) struct TopicChange<'a> {
    pub(super) topic: KnownTopic<'a>,
    pub(super) values: &'a ValueChange<'a>,
    /// The nodes on which it changes.
    pub(super) nodes: &'a [i32],
}

/// What a new default does to the topics that inherit it.
#[derive(Clone, Debug)]
pub(super) struct InheritedEffect {
    pub(super) risks: RiskList,
    pub(super) reaches_a_topic: Known<bool>,
    /// `Err` if there may be more risks.
    pub(super) rated: Known<()>,
}

/// The risks of two known values for some topics, given their other configs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct TopicRisks {
    certain: RiskSet,
    /// The risks that depend on the default of another topic config, which is not known.
    dependent: Vec<(RiskCode, Premise)>,
    assumes_delete_policy: bool,
}

impl TopicRisks {
    fn add(&mut self, code: RiskCode, premise: Premise) {
        match premise.holds.known() {
            Some(true) => self.certain.insert(code),
            Some(false) => {}
            None if self.dependent.iter().any(|it| it.0 == code && it.1 == premise) => {}
            None => self.dependent.push((code, premise)),
        }
    }

    fn merge(&mut self, other: Self) {
        self.certain = self.certain.union(other.certain);
        self.assumes_delete_policy |= other.assumes_delete_policy;
        for (code, premise) in other.dependent {
            self.add(code, premise);
        }
    }

    pub(super) fn add_to(self, found: &mut RiskList, effect: impl Fn(RiskCode) -> Option<String>) {
        for code in self.certain.iter() {
            found.add_with_effect(code, effect(code));
        }
        for (code, premise) in &self.dependent {
            found.add_where(premise, *code);
        }
        if self.assumes_delete_policy {
            found.assume(Assumption::DeletePolicy);
        }
    }
}

impl RiskAssessor<'_> {
    /// The files of many brokers tend to change alike, so the topics are visited once for all.
    pub(super) fn assess_inherited(&self, transition: Transition, reach: Reach) -> InheritedEffect {
        let mut cache = self.inherited_effects.lock().unwrap_or_else(PoisonError::into_inner);
        let entry = cache.entry((transition, reach));
        entry.or_insert_with_key(|(transition, _)| self.rate_default(transition, reach)).clone()
    }

    fn rate_default(&self, transition: &Transition, reach: Reach) -> InheritedEffect {
        let mut risks = RiskList::default();
        let mut has_heir = false;
        let highest_min_isr = || {
            *self.highest_min_isr.get_or_init(|| highest_min_isr_of(self.after.topics().flatten()))
        };
        let rated =
            transition.rate_each_case(&highest_min_isr, &mut risks, &mut |values, found| {
                self.visit_heirs(transition, values, reach, found, &mut has_heir)
            });
        let reaches_a_topic = if has_heir { Ok(true) } else { rated.and(Ok(false)) };
        InheritedEffect { risks, reaches_a_topic, rated }
    }

    /// Rates one case of a transition. Sets `has_heir` if it changes the value of a topic.
    fn visit_heirs(
        &self,
        transition: &Transition,
        values: &ValueChange<'_>,
        reach: Reach,
        found: &mut RiskList,
        has_heir: &mut bool,
    ) -> Known<()> {
        let Some(code) = values.rate() else { return Ok(()) };
        let nodes = &transition.nodes;
        let is_everywhere = nodes.iter().any(|it| self.decides_for_all_topics(*it, values.name))
            || self.broker_ids().iter().all(|broker| nodes.contains(broker));

        let mut visit = |topic: KnownTopic<'_>, risks: &mut TopicRisks| {
            if !self.is_heir(topic, transition, is_everywhere)? {
                return Ok(());
            }
            *has_heir = true;
            self.rate_for_topic(&TopicChange { topic, values, nodes }, code, risks)
        };
        let mut all = TopicRisks::default();
        let mut topics_by_code = BTreeMap::<RiskCode, u64>::new();
        let mut rated = Ok(());
        for topic in self.topics_within(reach) {
            let mut risks = TopicRisks::default();
            rated = rated.and(topic.and_then(|topic| visit(topic, &mut risks)));
            for code in risks.certain.iter() {
                *topics_by_code.entry(code).or_default() += 1;
            }
            all.merge(risks);
        }

        let bound = if rated.is_ok() { "" } else { "at least " };
        all.add_to(found, |code| {
            let topics = counted(Thousands(*topics_by_code.get(&code)?), "topic", "topics");
            Some(format!("{} on {bound}{topics}", values.describe()?))
        });
        if !*has_heir && rated.is_ok() {
            let is_on_broker = nodes.iter().any(|node| !self.is_dedicated_controller(*node));
            found.add(match code {
                _ if !is_on_broker => R::ConfigChanged,
                code if code.is_high() => R::DefaultWeakened,
                code => code,
            });
        }
        rated
    }

    fn is_heir(
        &self,
        topic: KnownTopic<'_>,
        transition: &Transition,
        is_everywhere: bool,
    ) -> Known<bool> {
        if !self.inherits(topic, transition.config)? {
            return Ok(false);
        }
        if transition.is_by_name
            && let Some(config) = exact_definition(Scope::Topic, transition.config)
        {
            return Ok(self.transitions_by_name(config, Some(topic))?.contains(transition));
        }
        if is_everywhere { Ok(true) } else { topic.has_replica_on(&transition.nodes) }
    }

    fn is_dedicated_controller(&self, node: i32) -> bool {
        self.configs_after.file_of(node).is_some_and(|file| !file.may_be_of_broker())
    }

    /// Whether a topic inherits a config in both states. The topic's own difference has the risk of
    /// an override that came or went.
    pub(super) fn inherits(&self, topic: KnownTopic<'_>, key: &str) -> Known<bool> {
        let sides = [&self.configs_before, &self.configs_after].into_iter();
        let overrides = sides.map(|configs| Ok(configs.topic_override(topic, key)?.is_some()));
        Ok(!self.is_new(topic)? && !is_any_true(overrides)?)
    }

    /// Takes the risk of the two values, and adds those for a topic with its other configs.
    pub(super) fn rate_for_topic(
        &self,
        change: &TopicChange<'_>,
        code: RiskCode,
        risks: &mut TopicRisks,
    ) -> Known<()> {
        if change.values.name == MIN_ISR_KEY {
            return self.rate_min_isr(change, code, risks);
        }
        if code == R::ConfigChanged || change.values.danger.is_none() {
            risks.certain.insert(code);
            return Ok(());
        }

        // Each replica has the other configs from its own broker.
        let groups = self.cleanup_groups();
        let mut rated = Ok(());
        let mut is_on_replica = false;
        if groups.len() > 1 {
            for (outcome, nodes) in self.differing_outcomes(change, code, groups) {
                match (change.topic.has_replica_on(&nodes), outcome) {
                    (Ok(false), _) => continue,
                    (Ok(true), Ok(on_nodes)) => risks.merge(on_nodes),
                    _ => rated = Err(NotKnown),
                }
                is_on_replica = true;
            }
        }
        if !is_on_replica {
            let node = change.nodes.first().copied().unwrap_or(NO_NODE);
            risks.merge(self.rate_on_node(change, code, node)?);
        }
        rated
    }

    /// The brokers, grouped by the defaults that [`Self::rate_on_node`] reads.
    pub(super) fn cleanup_groups(&self) -> &[Vec<i32>] {
        self.cleanup_groups.get_or_init(|| {
            let mut groups = HashMap::<_, Vec<i32>>::new();
            for broker in self.broker_ids() {
                let mut defaults = Vec::new();
                for key in [CLEANUP_POLICY.name, RETENTION_MS.name, RETENTION_BYTES.name] {
                    for configs in [&self.configs_before, &self.configs_after] {
                        let default = configs.default_of_topics(broker, key).ok();
                        defaults.push(default.map(|it| Arc::clone(&it.reading)));
                    }
                }
                groups.entry(defaults).or_default().push(broker);
            }
            groups.into_values().sorted().collect()
        })
    }

    /// The risk on each group of the changed nodes. Empty if it is the same on all, so that the
    /// topic's replicas need not be visited.
    fn differing_outcomes(
        &self,
        change: &TopicChange<'_>,
        code: RiskCode,
        groups: &[Vec<i32>],
    ) -> Vec<(Known<TopicRisks>, Vec<i32>)> {
        let mut outcomes = Vec::new();
        for group in groups {
            let mut nodes = group.clone();
            nodes.retain(|node| change.nodes.contains(node));
            if let Some(&node) = nodes.first() {
                outcomes.push((self.rate_on_node(change, code, node), nodes));
            }
        }
        if outcomes.iter().map(|(outcome, _)| outcome).all_equal() {
            outcomes.clear();
        }
        outcomes
    }

    fn rate_on_node(
        &self,
        change: &TopicChange<'_>,
        code: RiskCode,
        node: i32,
    ) -> Known<TopicRisks> {
        let mut risks = TopicRisks::default();
        let mut takes_effect = self.takes_effect(change, node)?;

        // Hardly any broker compacts by default, so this is said once, and not in every row.
        if change.values.danger == Some(DangerousConfig::Retention)
            && !change.values.name.starts_with("local.")
            && takes_effect.holds.is_fillable()
        {
            takes_effect = Premise::known(true);
            risks.assumes_delete_policy = true;
        }
        if takes_effect.holds.known() != Some(&true) {
            risks.certain.insert(R::ConfigChanged);
            risks.add(code, takes_effect);
            return Ok(risks);
        }

        let is_first_size_limit = change.values.name == RETENTION_BYTES.name
            && change.values.numbers()[0].is_some_and(|old| old < 0.0);
        if is_first_size_limit {
            let kept_everything = self.has_limit(change.topic, node, RETENTION_MS)?.map(|it| !it);
            risks.add(
                R::RetentionCut,
                Premise::new(
                    kept_everything,
                    "the brokers' log.retention.ms is unlimited",
                    "the brokers limit the retention time",
                ),
            );
        }
        if !risks.certain.contains(R::RetentionCut) {
            risks.certain.insert(code);
        }
        Ok(risks)
    }

    /// It does not hold if the topic's other configs make the change harmless.
    // Kafka: UnifiedLog.deleteOldSegments, LogCleanerManager.grabFilthiestCompactedLog.
    fn takes_effect(&self, change: &TopicChange<'_>, node: i32) -> Known<Premise> {
        let TopicChange { topic, values, .. } = *change;
        match (values.name, values.danger) {
            ("local.retention.ms", _) => self.lowers_local_limit(change, node, RETENTION_MS),
            ("local.retention.bytes", _) => self.lowers_local_limit(change, node, RETENTION_BYTES),
            (_, Some(DangerousConfig::Retention)) => Ok(Premise::new(
                self.test_policy(topic, node, |policy| policy.deletes)?,
                "the brokers' log.cleanup.policy includes delete",
                "the brokers' log.cleanup.policy is compact",
            )),
            (_, Some(DangerousConfig::Compaction)) => self.compacts(topic, node),
            (_, Some(DangerousConfig::CleanupPolicy)) if values.was_compacting() => {
                self.has_any_limit(topic, node)
            }
            _ => Ok(Premise::known(true)),
        }
    }

    /// A local retention is at most the total one, which is also its default.
    fn lowers_local_limit(
        &self,
        change: &TopicChange<'_>,
        node: i32,
        total_key: Key<Limit>,
    ) -> Known<Premise> {
        let tiering = self.configs_after.topic_override(change.topic, IS_TIERED.name)?;
        let resource = change.topic.config_resource();
        let total = self.configs_before.of_topic(&resource, node, total_key.name)?;
        if tiering.and_then(|text| IS_TIERED.parse(&text)) != Some(true) {
            return Ok(Premise::known(false));
        }

        let local = change.values.numbers()[1];
        let is_longer = |total: &Limit| total.get().is_none_or(|total| local < Some(total as f64));
        Ok(Premise::new(
            total.reading.test(total_key, LIMITS, is_longer),
            "the brokers' total retention is longer",
            "the brokers' total retention is no longer than that",
        ))
    }

    /// Whether a topic is compacted on a node in the second state.
    pub(super) fn compacts(&self, topic: KnownTopic<'_>, node: i32) -> Known<Premise> {
        Ok(compaction_premise(self.test_policy(topic, node, |policy| policy.compacts)?))
    }

    fn test_policy(
        &self,
        topic: KnownTopic<'_>,
        node: i32,
        test: fn(&CleanupPolicy) -> bool,
    ) -> Known<Config<bool>> {
        let policy = self.value_after(topic, node, CLEANUP_POLICY.name)?;
        Ok(policy.reading.test(CLEANUP_POLICY, CleanupPolicy::all_values(), test))
    }

    fn has_any_limit(&self, topic: KnownTopic<'_>, node: i32) -> Known<Premise> {
        let limits = [RETENTION_MS, RETENTION_BYTES].map(|key| self.has_limit(topic, node, key));
        if limits.contains(&Ok(true.into())) {
            return Ok(Premise::known(true));
        }
        let [by_time, by_size] = limits;
        Ok(Premise::new(
            Config::any([by_time?, by_size?]),
            "the brokers limit the retention",
            "the brokers' retention is unlimited",
        ))
    }

    /// Whether a retention of the topic is limited in the second state.
    fn has_limit(&self, topic: KnownTopic<'_>, node: i32, key: Key<Limit>) -> Known<Config<bool>> {
        let limit = self.value_after(topic, node, key.name)?;
        Ok(limit.reading.test(key, LIMITS, |limit| *limit != Limit::NONE))
    }

    fn value_after(&self, topic: KnownTopic<'_>, node: i32, key: &str) -> Known<Arc<Resolved>> {
        self.configs_after.of_topic(&topic.config_resource(), node, key)
    }

    fn rate_min_isr(
        &self,
        change: &TopicChange<'_>,
        code: RiskCode,
        risks: &mut TopicRisks,
    ) -> Known<()> {
        let [Some(old), Some(new)] = change.values.numbers().map(|it| it.map(|n| n as i32)) else {
            risks.certain.insert(code);
            return Ok(());
        };

        let mut rate = |code, test: &dyn Fn(Replicas<'_>) -> Known<bool>| {
            self.has_partition_where(change.topic, test).map(|premise| risks.add(code, premise))
        };
        let rated = match new.cmp(&old) {
            // A write never waits for more replicas than there are.
            Ordering::Less => rate(code, &|it| Ok(new < it.count()?)),
            Ordering::Equal => Ok(()),
            Ordering::Greater => {
                let needs_all = |it: Replicas<'_>| Ok((old..=new).contains(&it.count()?));
                let stops =
                    |it: Replicas<'_>| Ok(it.refuse_writes(new)? && !it.refuse_writes(old)?);
                rate(R::MinIsrAboveReplicas, &needs_all).and(rate(R::UnderMinIsr, &stops))
            }
        };

        if rated.is_ok() && risks.certain.is_empty() {
            risks.certain.insert(R::ConfigChanged);
        }
        rated
    }
}

pub(super) fn compaction_premise(compacts: Config<bool>) -> Premise {
    if let Some(known) = compacts.known() {
        return Premise::known(*known);
    }
    let if_true = format!("{} log.cleanup.policy includes compact", compacts.describe_owner());
    Premise::new(compacts, if_true, "the brokers' log.cleanup.policy is delete")
}

/// The highest min ISR that the brokers of these topics are taken to have, if it was not seen.
pub(super) fn highest_min_isr_of<'t>(topics: impl IntoIterator<Item = KnownTopic<'t>>) -> i32 {
    let partitions = topics.into_iter().flat_map(KnownTopic::partitions);
    let most_replicas = partitions.filter_map(|it| it.replication_factor().ok()).max();
    highest_unseen_min_isr(most_replicas.unwrap_or(0))
}
