//! What a new value of a topic config means for the topics that get it.

use super::configs::Transition;
use super::values::ValueChange;
use super::{Reach, Risk, RiskAssessor, RiskCode, RiskCode as R, RiskList};
use crate::base::text::{Thousands, counted};
use crate::image::{BrokerList, Topic};
use crate::kafka::configs::DangerousConfig;
use crate::model::availability::{MIN_ISR_KEY, refuses_writes};
use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};

/// A topic whose effective value of a config changes.
pub(super) struct TopicChange<'a> {
    pub(super) topic: &'a Arc<Topic>,
    pub(super) values: &'a ValueChange<'a>,
    /// The nodes on which it changes.
    pub(super) nodes: &'a [i32],
}

/// What a new default does to the topics that inherit it.
#[derive(Clone, Debug, Default)]
pub(super) struct InheritedEffect {
    pub(super) risks: Vec<Risk>,
    pub(super) reaches_a_topic: bool,
}

impl RiskAssessor<'_> {
    /// The files of many brokers tend to change alike, so the topics are visited once for all.
    pub(super) fn assess_inherited(&self, transition: Transition, reach: Reach) -> InheritedEffect {
        let mut cache = self.inherited_effects.lock().unwrap_or_else(PoisonError::into_inner);
        let entry = cache.entry((transition, reach));
        entry.or_insert_with_key(|(transition, _)| self.visit_heirs(transition, reach)).clone()
    }

    fn visit_heirs(&self, transition: &Transition, reach: Reach) -> InheritedEffect {
        let values = transition.values();
        let Some(code) = values.rate() else { return InheritedEffect::default() };
        let nodes = &transition.nodes;
        let is_everywhere = nodes.iter().any(|it| self.decides_for_all_topics(*it, values.name))
            || self.broker_ids().iter().all(|broker| nodes.contains(broker));

        let mut topics_by_code = BTreeMap::<RiskCode, u64>::new();
        for topic in self.after.topics().iter() {
            // The topic's own difference has the risk of an override that came or went.
            let inherits = [&self.configs_before, &self.configs_after]
                .iter()
                .all(|configs| configs.topic_override(topic.name(), values.name).is_none());
            if inherits
                && self.before.topics().by_name(topic.name()).is_some()
                && self.is_within(reach, topic)
                && (is_everywhere || self.has_replica_on(topic, nodes))
            {
                let change = TopicChange { topic, values: &values, nodes };
                for code in self.rate_for_topic(&change, code) {
                    *topics_by_code.entry(code).or_default() += 1;
                }
            }
        }

        let mut found = RiskList::default();
        for (&code, &count) in &topics_by_code {
            let topics = counted(Thousands(count), "topic", "topics");
            let effect = values.describe().map(|it| format!("{it} on {topics}"));
            found.add_with_effect(code, effect);
        }
        if topics_by_code.is_empty() {
            let is_on_broker = nodes.iter().any(|node| !self.is_dedicated_controller(*node));
            found.add(match code {
                _ if !is_on_broker => R::ConfigChanged,
                code if code.is_high() => R::DefaultWeakened,
                code => code,
            });
        }
        InheritedEffect { risks: found.0, reaches_a_topic: !topics_by_code.is_empty() }
    }

    fn is_dedicated_controller(&self, node: i32) -> bool {
        self.configs_after.file_of(node).is_some_and(|file| !file.may_be_of_broker())
    }

    pub(super) fn has_replica_on(&self, topic: &Topic, brokers: &[i32]) -> bool {
        let records = self.after.records();
        topic.partitions().iter().any(|partition| {
            brokers.iter().any(|id| records.is_broker_in_list(partition, BrokerList::Replicas, *id))
        })
    }

    /// Takes the risk of the two values, and returns those for a topic with its other configs.
    pub(super) fn rate_for_topic(&self, change: &TopicChange<'_>, code: RiskCode) -> Vec<RiskCode> {
        if change.values.name == MIN_ISR_KEY {
            return self.rate_min_isr(change, code);
        }
        if code == R::ConfigChanged || !self.takes_effect(change) {
            return vec![R::ConfigChanged];
        }

        let ends_unlimited_retention = change.values.name == "retention.bytes"
            && change.values.numbers()[0].is_some_and(|old| old < 0.0)
            && self.limit_of(change, "retention.ms").is_none();
        vec![if ends_unlimited_retention { R::RetentionCut } else { code }]
    }

    /// False if the topic's other configs make the change harmless.
    // Kafka: UnifiedLog.deleteOldSegments, LogCleanerManager.grabFilthiestCompactedLog.
    fn takes_effect(&self, change: &TopicChange<'_>) -> bool {
        let TopicChange { topic, values, nodes } = change;
        let node = nodes.first().copied().unwrap_or_default();

        if let Some(total_key) = values.name.strip_prefix("local.") {
            // A local retention is at most the total one, which is also its default.
            let tiering = self.configs_after.topic_override(topic.name(), "remote.storage.enable");
            let total = self.configs_before.of_topic(topic.name(), node, total_key);
            let local = values.numbers()[1];
            return tiering.is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
                && parse_limit(total).is_none_or(|total| local < Some(total));
        }
        match values.danger {
            Some(DangerousConfig::Retention) => self.has_policy(topic, node, "delete"),
            Some(DangerousConfig::Compaction) => self.has_policy(topic, node, "compact"),
            Some(DangerousConfig::CleanupPolicy) if values.old_items().contains("compact") => {
                let mut limits = ["retention.ms", "retention.bytes"].into_iter();
                limits.any(|key| self.limit_of(change, key).is_some())
            }
            _ => true,
        }
    }

    /// Whether a topic's cleanup.policy in the second state has `delete` or `compact`.
    pub(super) fn has_policy(&self, topic: &Topic, node: i32, policy: &str) -> bool {
        let policies = self.configs_after.of_topic(topic.name(), node, "cleanup.policy");
        policies.is_some_and(|all| all.split(',').any(|item| item.trim() == policy))
    }

    /// A retention of the topic in the second state. `None` if it is unlimited.
    fn limit_of(&self, change: &TopicChange<'_>, key: &str) -> Option<f64> {
        let node = change.nodes.first().copied().unwrap_or_default();
        parse_limit(self.configs_after.of_topic(change.topic.name(), node, key))
    }

    fn rate_min_isr(&self, change: &TopicChange<'_>, code: RiskCode) -> Vec<RiskCode> {
        let [Some(old), Some(new)] = change.values.numbers().map(|it| it.map(|n| n as i32)) else {
            return vec![code];
        };

        let mut codes = Vec::new();
        for partition in change.topic.partitions() {
            let replicas = self.after.records().replication_factor(partition);
            let replicas = i32::try_from(replicas).unwrap_or(i32::MAX);
            let stops_writes = refuses_writes(partition, new, self.after)
                && !refuses_writes(partition, old, self.after);
            for (applies, code) in [
                // A write never waits for more replicas than there are.
                (new < old.min(replicas), code),
                (stops_writes, R::UnderMinIsr),
                (old < new && (old..=new).contains(&replicas), R::MinIsrAboveReplicas),
            ] {
                if applies && !codes.contains(&code) {
                    codes.push(code);
                }
            }
        }
        if codes.is_empty() { vec![R::ConfigChanged] } else { codes }
    }
}

/// `None` for a retention that is unlimited or unknown.
fn parse_limit(value: Option<String>) -> Option<f64> {
    let limit: f64 = value?.trim().parse().ok()?;
    (limit >= 0.0).then_some(limit)
}
