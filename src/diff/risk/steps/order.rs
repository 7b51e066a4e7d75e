//! Tells whether a step of a revert would keep less, for a moment, than both of its ends do.
//!
//! A limit deletes nothing without its cleanup policy. So a topic can be safe in both states, and
//! lose its messages while it has the policy of one and the limit of the other.

use crate::diff::risk::config_view::{ConfigView, Filling, Resolved};
use crate::diff::risk::steps::ConfigStep;
use crate::image::{ConfigResource, State};
use crate::kafka::codes::ConfigResourceType;
use crate::log::ServerProperties;
use crate::model::effective_configs::NO_NODE;
use crate::model::effective_configs::keys::{
    CLEANUP_POLICY, CleanupPolicy, Key, Limit, RETENTION_BYTES, RETENTION_MS,
};
use crate::model::known::{Known, KnownImage};
use itertools::iproduct;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Whether a limit applies under a policy.
type Applies = fn(CleanupPolicy) -> bool;

/// Each limit on what a topic keeps.
const LIMITS: [(Key<Limit>, Applies); 5] = [
    (RETENTION_MS, |policy| policy.deletes),
    (RETENTION_BYTES, |policy| policy.deletes),
    (Key::of_topic("min.compaction.lag.ms"), |policy| policy.compacts),
    (Key::of_topic("max.compaction.lag.ms"), |policy| policy.compacts),
    (Key::of_topic("delete.retention.ms"), |policy| policy.compacts),
];

/// A cluster before a revert, after it, and after the steps that were taken so far.
#[derive(Debug)]
pub(crate) struct StepOrder<'a> {
    start: ConfigView<'a>,
    end: ConfigView<'a>,
    current: ConfigView<'a>,
    /// One broker for each distinct set of defaults.
    brokers: Vec<i32>,
}

impl<'a> StepOrder<'a> {
    /// `steps` are all that the revert is to take, in any order.
    pub(crate) fn new<'s>(
        state: &'a State,
        files: &'a [ServerProperties],
        steps: impl IntoIterator<Item = (&'s ConfigResource, ConfigStep<'s>)>,
    ) -> Self {
        let view = || ConfigView::new(KnownImage::new(state.image()), files, Filling::NONE);
        let mut order = Self { start: view(), end: view(), current: view(), brokers: Vec::new() };
        for (resource, (key, value)) in steps {
            order.end.edit(resource, key, value);
        }
        order.brokers = order.distinct_brokers();
        order
    }

    /// Takes these steps together and returns true, unless a topic would then keep less than at
    /// both ends.
    pub(crate) fn try_steps(
        &mut self,
        resource: &ConfigResource,
        steps: &[ConfigStep<'_>],
    ) -> bool {
        let former = steps.iter().map(|(key, _)| self.current.dynamic_value(resource, key));
        let Ok(former) = former.collect::<Known<Vec<_>>>() else { return false };
        self.edit(resource, steps.iter().copied());

        let is_safe = if resource.kind == ConfigResourceType::TOPIC.0 {
            self.keeps_enough(resource)
        } else {
            let mut topics = self.start.image.topics().flatten();
            topics.all(|topic| self.keeps_enough(&topic.config_resource()))
        };
        if !is_safe {
            let undo = steps.iter().zip(&former).map(|((key, _), value)| (*key, value.as_deref()));
            self.edit(resource, undo);
        }
        is_safe
    }

    fn edit<'s>(&mut self, resource: &ConfigResource, steps: impl Iterator<Item = ConfigStep<'s>>) {
        for (key, value) in steps {
            self.current.edit(resource, key, value);
        }
        if resource.kind == ConfigResourceType::BROKER.0 {
            self.brokers = self.distinct_brokers();
        }
    }

    fn views(&self) -> [&ConfigView<'a>; 3] {
        [&self.start, &self.current, &self.end]
    }

    fn distinct_brokers(&self) -> Vec<i32> {
        let mut brokers = self.start.image.possible_broker_ids();
        if brokers.is_empty() {
            brokers.push(NO_NODE);
        }

        let mut seen = BTreeSet::new();
        brokers.retain(|&broker| {
            let keys = LIMITS.map(|(key, _)| key.name).into_iter().chain([CLEANUP_POLICY.name]);
            let defaults = iproduct!(keys, self.views()).map(|(key, view)| {
                let default = view.default_of_topics(broker, key).ok()?;
                Some((default.reading.text.clone(), default.reading.is_unseen()))
            });
            seen.insert(Vec::from_iter(defaults))
        });
        brokers
    }

    /// A topic that the revert creates has no messages to lose.
    fn keeps_enough(&self, topic: &ConfigResource) -> bool {
        if matches!(self.start.image.topic_named(&topic.name), Ok(None)) {
            return true;
        }
        iproduct!(&self.brokers, LIMITS).all(|(&broker, (key, applies))| {
            let Ok(policies) = self.values(topic, broker, CLEANUP_POLICY.name) else {
                return false;
            };
            let Ok(limits) = self.values(topic, broker, key.name) else { return false };
            is_never_below_both_ends(&policies, applies, key, &limits)
        })
    }

    /// At the start, now and at the end.
    fn values(&self, topic: &ConfigResource, broker: i32, key: &str) -> Known<[Arc<Resolved>; 3]> {
        let [start, current, end] = self.views().map(|view| view.of_topic(topic, broker, key));
        Ok([start?, current?, end?])
    }
}

/// An unseen value is the same at all three times, and is tried at both of its extremes.
fn is_never_below_both_ends(
    policies: &[Arc<Resolved>; 3],
    applies: Applies,
    key: Key<Limit>,
    limits: &[Arc<Resolved>; 3],
) -> bool {
    let extremes = [Limit::new(0), Limit::new(i64::MAX)];
    iproduct!([true, false], extremes).all(|(has_unseen_policy, unseen_limit)| {
        let kept = |time: usize| {
            let is_limited = if policies[time].reading.is_unseen() {
                has_unseen_policy
            } else {
                policies[time].text().and_then(|it| CLEANUP_POLICY.parse(it)).is_some_and(applies)
            };
            match &limits[time] {
                _ if !is_limited => Limit::NONE,
                limit if limit.reading.is_unseen() => unseen_limit,
                limit => limit.text().and_then(|text| key.parse(text)).unwrap_or(Limit::NONE),
            }
        };
        let [start, current, end] = [0, 1, 2].map(kept);
        current >= start.min(end)
    })
}
