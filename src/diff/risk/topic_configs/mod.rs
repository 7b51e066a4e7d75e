//! What a new value of a topic config means for the topics that get it.

mod dropped_durations;
pub(super) mod unseen;

use super::config_view::{Resolved, Standing};
use super::configs::Transition;
use super::values::ValueChange;
use super::{Assumption, Reach, RiskAssessor, RiskCode, RiskCode as R, RiskList, RiskSet};
use crate::base::text::{Thousands, counted};
use crate::kafka::configs::{DangerousConfig, Scope, exact_definition};
use crate::model::availability::MIN_ISR_KEY;
use crate::model::effective_configs::NO_NODE;
use crate::model::known::{Known, KnownPartition, KnownTopic, NotKnown, is_any_true};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::sync::PoisonError;
use unseen::{Maybe, broker_key};

const POLICY_KEY: &str = "cleanup.policy";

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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct TopicRisks {
    certain: RiskSet,
    /// The risks that depend on the unseen default of another topic config, and that config.
    possible: Option<(RiskSet, &'static str)>,
    assumes_delete_policy: bool,
}

impl TopicRisks {
    fn add(&mut self, code: RiskCode, applies: Maybe) {
        match applies {
            Maybe::Yes => self.certain.insert(code),
            Maybe::No => {}
            Maybe::DependsOn(key) => {
                self.possible.get_or_insert((RiskSet::default(), key)).0.insert(code);
            }
        }
    }

    fn merge(&mut self, other: Self) {
        self.certain = self.certain.union(other.certain);
        self.assumes_delete_policy |= other.assumes_delete_policy;
        if let Some((codes, key)) = other.possible {
            for code in codes.iter() {
                self.add(code, Maybe::DependsOn(key));
            }
        }
    }

    pub(super) fn add_to(self, found: &mut RiskList, effect: impl Fn(RiskCode) -> Option<String>) {
        for code in self.certain.iter() {
            found.add_with_effect(code, effect(code));
        }
        if let Some((codes, key)) = self.possible {
            for code in codes.iter() {
                found.add_possible(code, broker_key(key));
            }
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
        if self.repeats_min_isr_for_elr(transition) {
            return InheritedEffect { risks, reaches_a_topic: Ok(false), rated: Ok(()) };
        }

        let mut has_heir = false;
        let rated = transition.rate_each_case(&mut risks, &mut |case, found| {
            self.visit_heirs(transition, &case.values(), reach, found, &mut has_heir)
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

    /// Whether it is the expected min ISR, which the controller copies from its own file when it
    /// enables ELR. That is no decision to lower it.
    // Kafka: ConfigurationControlManager.maybeGenerateElrSafetyRecords.
    fn repeats_min_isr_for_elr(&self, transition: &Transition) -> bool {
        transition.config == MIN_ISR_KEY
            && transition.old_standing == Standing::Unseen
            && transition.values().rate().is_none()
            && self.before.has_elr() == Ok(false)
            && self.after.may_have_set_min_isr_with_elr()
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
            return self.rate_min_isr(change, code, &mut risks.certain);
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
    fn cleanup_groups(&self) -> &[Vec<i32>] {
        self.cleanup_groups.get_or_init(|| {
            let mut groups = BTreeMap::<_, Vec<i32>>::new();
            for broker in self.broker_ids() {
                let mut defaults = Vec::new();
                for key in [POLICY_KEY, "retention.ms", "retention.bytes"] {
                    for configs in [&self.configs_before, &self.configs_after] {
                        let default = configs.default_of_topics(broker, key).ok();
                        defaults.push(default.map(|it| (it.value.clone(), it.is_unseen())));
                    }
                }
                groups.entry(defaults).or_default().push(broker);
            }
            groups.into_values().collect()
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

        // Hardly any broker compacts by default, and doubting that would leave every cut unrated.
        if takes_effect == Maybe::DependsOn(POLICY_KEY)
            && change.values.danger == Some(DangerousConfig::Retention)
            && lists_policy(
                &*self.configs_after.of_topic(change.topic, node, POLICY_KEY)?,
                "delete",
            )
        {
            takes_effect = Maybe::Yes;
            risks.assumes_delete_policy = true;
        }
        if takes_effect != Maybe::Yes {
            risks.certain.insert(R::ConfigChanged);
            risks.add(code, takes_effect);
            return Ok(risks);
        }

        let is_first_size_limit = change.values.name == "retention.bytes"
            && change.values.numbers()[0].is_some_and(|old| old < 0.0);
        let mut kept_everything = Maybe::No;
        if is_first_size_limit {
            kept_everything = match self.has_limit(change.topic, node, "retention.ms")? {
                Maybe::Yes => Maybe::No,
                Maybe::No => Maybe::Yes,
                unseen => unseen,
            };
        }
        risks.add(R::RetentionCut, kept_everything);
        if kept_everything != Maybe::Yes {
            risks.certain.insert(code);
        }
        Ok(risks)
    }

    /// No if the topic's other configs make the change harmless.
    // Kafka: UnifiedLog.deleteOldSegments, LogCleanerManager.grabFilthiestCompactedLog.
    fn takes_effect(&self, change: &TopicChange<'_>, node: i32) -> Known<Maybe> {
        let TopicChange { topic, values, .. } = *change;
        match (values.name, values.danger) {
            ("local.retention.ms", _) => self.lowers_local_limit(change, node, "retention.ms"),
            ("local.retention.bytes", _) => {
                self.lowers_local_limit(change, node, "retention.bytes")
            }
            (_, Some(DangerousConfig::Retention)) => self.has_policy(topic, node, "delete"),
            (_, Some(DangerousConfig::Compaction)) => self.has_policy(topic, node, "compact"),
            (_, Some(DangerousConfig::CleanupPolicy)) if values.old_items().contains("compact") => {
                let by_time = self.has_limit(topic, node, "retention.ms");
                let by_size = self.has_limit(topic, node, "retention.bytes");
                if [by_time, by_size].contains(&Ok(Maybe::Yes)) {
                    return Ok(Maybe::Yes);
                }
                Ok(by_time?.or(by_size?))
            }
            _ => Ok(Maybe::Yes),
        }
    }

    /// A local retention is at most the total one, which is also its default.
    fn lowers_local_limit(
        &self,
        change: &TopicChange<'_>,
        node: i32,
        total_key: &'static str,
    ) -> Known<Maybe> {
        let tiering = self.configs_after.topic_override(change.topic, "remote.storage.enable")?;
        let total = self.configs_before.of_topic(change.topic, node, total_key)?;
        if !tiering.is_some_and(|value| value.trim_ascii().eq_ignore_ascii_case("true")) {
            return Ok(Maybe::No);
        }
        if total.is_unknown() {
            return Ok(Maybe::DependsOn(total_key));
        }
        let local = change.values.numbers()[1];
        Ok(Maybe::from_bool(parse_limit(&total).is_none_or(|total| local < Some(total))))
    }

    /// Whether a topic's cleanup.policy in the second state has `delete` or `compact`.
    pub(super) fn has_policy(
        &self,
        topic: KnownTopic<'_>,
        node: i32,
        policy: &str,
    ) -> Known<Maybe> {
        let policies = self.configs_after.of_topic(topic, node, POLICY_KEY)?;
        if policies.is_unknown() {
            return Ok(Maybe::DependsOn(POLICY_KEY));
        }
        Ok(Maybe::from_bool(lists_policy(&policies, policy)))
    }

    /// Whether a retention of the topic is limited in the second state.
    fn has_limit(&self, topic: KnownTopic<'_>, node: i32, key: &'static str) -> Known<Maybe> {
        let limit = self.configs_after.of_topic(topic, node, key)?;
        if limit.is_unknown() {
            return Ok(Maybe::DependsOn(key));
        }
        Ok(Maybe::from_bool(parse_limit(&limit).is_some()))
    }

    fn rate_min_isr(
        &self,
        change: &TopicChange<'_>,
        code: RiskCode,
        codes: &mut RiskSet,
    ) -> Known<()> {
        let [Some(old), Some(new)] = change.values.numbers().map(|it| it.map(|n| n as i32)) else {
            codes.insert(code);
            return Ok(());
        };

        let mut rate = |partition: KnownPartition<'_>| {
            let replicas = i32::try_from(partition.replication_factor()?).unwrap_or(i32::MAX);
            // A write never waits for more replicas than there are.
            if new < old.min(replicas) {
                codes.insert(code);
            }
            if old < new && (old..=new).contains(&replicas) {
                codes.insert(R::MinIsrAboveReplicas);
            }
            if old < new && partition.refuses_writes(new)? && !partition.refuses_writes(old)? {
                codes.insert(R::UnderMinIsr);
            }
            Ok(())
        };
        let mut rated = Ok(());
        for partition in change.topic.partitions() {
            rated = rated.and(rate(partition));
        }

        if rated.is_ok() && codes.is_empty() {
            codes.insert(R::ConfigChanged);
        }
        rated
    }
}

pub(super) fn lists_policy(policies: &Resolved, policy: &str) -> bool {
    policies
        .value
        .as_ref()
        .is_some_and(|all| all.split(',').any(|item| item.trim_ascii() == policy))
}

/// `None` for a retention that is unlimited or unknown.
pub(super) fn parse_limit(limit: &Resolved) -> Option<f64> {
    let limit: f64 = limit.value.as_ref()?.trim_ascii().parse().ok()?;
    (limit >= 0.0).then_some(limit)
}
