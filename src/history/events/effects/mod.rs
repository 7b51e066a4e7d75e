//! What an event did to partitions: how many, and which.

pub(super) mod possible_refusals;
pub(super) mod shared_outages;

use super::HistoryRecorder;
use crate::base::ids::Uuid;
use crate::diff::ReplicaChange;
use crate::history::durations::{Durations, Elapsed};
use crate::model::{Id, ObjectKey};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

/// How many partitions an event or an interval can name, for each effect.
pub(crate) const MAX_KEPT_NAMES: usize = 100;

/// What an event did to partitions. Each number counts partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PartitionEffects {
    /// Got another leader.
    pub leader_changes: u64,
    /// Lost their leader.
    pub went_offline: u64,
    /// Got a leader after they had been offline.
    pub back_online: u64,
    /// Had an election that may have lost messages.
    pub unclean_elections: u64,
    /// Had a replica moved to another log directory of its broker (KIP-858).
    pub directory_moves: u64,
    /// The counts of the effects that have no field above.
    other_counts: BTreeMap<Effect, u64>,
    /// For the effects that last: how long they did for each partition.
    durations: BTreeMap<Effect, Durations>,
    /// The effects that several parts of the event have, which may count a partition twice.
    summed: BTreeSet<Effect>,
    /// The effects that further partitions may have had, whose state is not known.
    pub(super) lower_bounds: BTreeSet<Effect>,
    /// The first partitions of each effect, in log order.
    pub(super) named: Vec<(Effect, NamedPartition)>,
    /// Every partition of each effect. Empty unless the history names all partitions.
    all: Vec<(Effect, NamedPartition)>,
    /// Whether a partition that is counted belongs to a topic whose name the files lack.
    pub(crate) has_nameless_topic: bool,
    /// The brokers that became the leader of any partition.
    pub(crate) new_leaders: BTreeSet<i32>,
    /// The counts above [`MAX_KEPT_NAMES`] at which every partition was still named, because the
    /// same ones came up again and again.
    fully_named_counts: BTreeMap<Effect, u64>,
    /// Whether a partition that is counted belongs to another topic than the first one.
    pub(super) spans_topics: bool,
    /// Whether a new leader that is counted may be the old one, which no record names.
    pub(super) may_repeat_leaders: bool,
}

/// One of the counts of [`PartitionEffects`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Effect {
    LeaderChange,
    WentOffline,
    BackOnline,
    UncleanElection,
    /// The files do not show whether the election was unclean, or their last leader returned.
    DoubtfulElection,
    /// They got another ISR, and the files do not have the earlier one.
    UnknownIsrChange,
    /// They fell below min.insync.replicas.
    RefusedWrites,
    /// This broker left their ISR, and no broker event explains it.
    LeftIsr(i32),
    Replicas(ReplicaChange),
    DirectoryMove,
    /// Their last in-sync replica came back in a new log directory.
    ReplacedReplica,
}

/// A partition, with the name that its topic had at the time.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct NamedPartition {
    topic: Uuid,
    /// `None` if the topic was created before the files begin.
    topic_name: Option<Arc<str>>,
    pub index: i32,
}

impl NamedPartition {
    pub(crate) fn has_nameless_topic(&self) -> bool {
        self.topic_name.is_none()
    }

    pub(crate) fn topic_name_or_id(&self) -> Arc<str> {
        self.topic_name.clone().unwrap_or_else(|| self.topic.to_string().into())
    }
}

impl HistoryRecorder {
    pub(super) fn named_partition(&self, topic: Uuid, index: i32) -> NamedPartition {
        NamedPartition { topic, topic_name: self.partitions.known_topic_name(topic), index }
    }

    /// Counts a partition under an event.
    pub(super) fn record_effect(&mut self, event: usize, effect: Effect, topic: Uuid, index: i32) {
        let partition = self.named_partition(topic, index);
        self.events[event].effects.record(effect, partition, self.options.names_all_partitions);
    }
}

impl fmt::Display for NamedPartition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.topic_name {
            Some(name) => write!(f, "{name}-{}", self.index),
            None => write!(f, "{}-{}", self.topic, self.index),
        }
    }
}

impl PartitionEffects {
    /// Whether any partition got other replicas, or began to.
    pub(crate) fn changes_replicas(&self) -> bool {
        self.other_counts.keys().any(|effect| matches!(effect, Effect::Replicas(_)))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.named.is_empty()
    }

    /// Whether leaders changed, and nothing else.
    pub(crate) fn only_moves_leaders(&self) -> bool {
        !self.is_empty() && self.named.iter().all(|(effect, _)| *effect == Effect::LeaderChange)
    }

    pub(super) fn count(&self, effect: Effect) -> u64 {
        match effect {
            Effect::LeaderChange => self.leader_changes,
            Effect::WentOffline => self.went_offline,
            Effect::BackOnline => self.back_online,
            Effect::UncleanElection => self.unclean_elections,
            Effect::DirectoryMove => self.directory_moves,
            other => self.other_counts.get(&other).copied().unwrap_or(0),
        }
    }

    fn count_mut(&mut self, effect: Effect) -> &mut u64 {
        match effect {
            Effect::LeaderChange => &mut self.leader_changes,
            Effect::WentOffline => &mut self.went_offline,
            Effect::BackOnline => &mut self.back_online,
            Effect::UncleanElection => &mut self.unclean_elections,
            Effect::DirectoryMove => &mut self.directory_moves,
            other => self.other_counts.entry(other).or_default(),
        }
    }

    /// The effects that it has.
    pub(super) fn kinds(&self) -> BTreeSet<Effect> {
        self.named.iter().map(|(effect, _)| *effect).collect()
    }

    /// The brokers that left an ISR without a known cause.
    pub(super) fn lagging_brokers(&self) -> Vec<i32> {
        let brokers = self.other_counts.keys().filter_map(|effect| match effect {
            Effect::LeftIsr(broker) => Some(*broker),
            _ => None,
        });
        brokers.collect()
    }

    /// Whether a partition may be counted twice under this effect.
    pub(super) fn is_summed(&self, effect: Effect) -> bool {
        self.summed.contains(&effect)
    }

    /// Notes how long an effect lasted for some of its partitions.
    pub(super) fn add_duration(&mut self, effect: Effect, duration: impl Into<Durations>) {
        let duration = duration.into();
        let all = self.durations.entry(effect).or_insert(duration);
        *all = all.merge(duration);
    }

    pub(super) fn mark_as_recorded_late(&mut self) {
        for durations in self.durations.values_mut() {
            durations.longest.may_begin_earlier = true;
        }
    }

    pub(super) fn durations(&self, effect: Effect) -> Option<Durations> {
        self.durations.get(&effect).copied()
    }

    /// The longest time for which any of those that went offline was offline.
    pub fn offline_duration(&self) -> Option<Elapsed> {
        Some(self.durations(Effect::WentOffline)?.longest)
    }

    /// Counts a partition.
    pub(super) fn record(&mut self, effect: Effect, partition: NamedPartition, names_all: bool) {
        let first = self.named.first();
        self.spans_topics |= first.is_some_and(|(_, first)| first.topic != partition.topic);
        self.has_nameless_topic |= partition.has_nameless_topic();
        if names_all {
            self.all.push((effect, partition.clone()));
        }
        if self.count(effect) < MAX_KEPT_NAMES as u64 {
            self.named.push((effect, partition));
        }
        *self.count_mut(effect) += 1;
    }

    pub(super) fn add(&mut self, other: &Self) {
        if let (Some((_, first)), Some((_, next))) = (self.named.first(), other.named.first()) {
            self.spans_topics |= first.topic != next.topic;
        }
        self.spans_topics |= other.spans_topics;
        self.may_repeat_leaders |= other.may_repeat_leaders;
        self.summed.extend(&other.summed);
        self.lower_bounds.extend(&other.lower_bounds);
        self.has_nameless_topic |= other.has_nameless_topic;
        self.new_leaders.extend(&other.new_leaders);
        self.all.extend_from_slice(&other.all);

        for effect in other.kinds() {
            // The longest is unknown if that of any part is.
            if let Some(durations) = other.durations(effect)
                && (self.count(effect) == 0 || self.durations.contains_key(&effect))
            {
                self.add_duration(effect, durations);
            } else {
                self.durations.remove(&effect);
            }

            if self.count(effect) > 0 {
                self.summed.insert(effect);
            }
            self.add_names(other, effect);
            *self.count_mut(effect) += other.count(effect);
        }
    }

    /// Whether every partition with this effect is named.
    pub(super) fn names_all(&self, effect: Effect) -> bool {
        let count = self.count(effect);
        count <= MAX_KEPT_NAMES as u64 || self.fully_named_counts.get(&effect) == Some(&count)
    }

    /// Call this before the count of `other` is added.
    fn add_names(&mut self, other: &Self, effect: Effect) {
        let total = self.count(effect) + other.count(effect);
        let added = other.named.iter().filter(|(its, _)| *its == effect);
        if total <= MAX_KEPT_NAMES as u64 {
            return self.named.extend(added.cloned());
        }
        if !self.names_all(effect) {
            return;
        }

        let named = self.named.iter().filter(|(its, _)| *its == effect);
        let mut seen: BTreeSet<_> = named.map(|(_, it)| (it.topic, it.index)).collect();
        for (_, partition) in added {
            if seen.insert((partition.topic, partition.index)) {
                if seen.len() > MAX_KEPT_NAMES {
                    return;
                }
                self.named.push((effect, partition.clone()));
            }
        }
        if other.names_all(effect) {
            self.fully_named_counts.insert(effect, total);
        }
    }

    /// The first partitions with this effect, each once: `orders-3`.
    pub(super) fn names(&self, effect: Effect) -> Vec<String> {
        let named = self.named.iter().filter(|(its, _)| *its == effect);
        named.map(|(_, partition)| partition).unique().map(ToString::to_string).collect()
    }

    /// The first partitions that lost their leader, each once: `orders-3`.
    pub fn offline_names(&self) -> Vec<String> {
        self.names(Effect::WentOffline)
    }

    /// How many got another leader. `None` if the files do not show that for all.
    pub(crate) fn known_leader_changes(&self) -> Option<u64> {
        (!self.may_repeat_leaders).then_some(self.leader_changes)
    }

    /// How many had an unclean election. `None` if the files do not show that for all.
    pub(crate) fn known_unclean_elections(&self) -> Option<u64> {
        (self.count(Effect::DoubtfulElection) == 0).then_some(self.unclean_elections)
    }

    /// The first partitions with an unclean election, each once.
    pub(crate) fn unclean_names(&self) -> Vec<String> {
        self.names(Effect::UncleanElection)
    }

    /// The first partitions with any effect, each once.
    pub(crate) fn partition_names(&self) -> Vec<String> {
        let partitions = self.named.iter().map(|(_, partition)| partition).unique();
        partitions.take(MAX_KEPT_NAMES).map(ToString::to_string).collect()
    }

    /// Every partition that it has kept, with its effect.
    fn kept(&self) -> &[(Effect, NamedPartition)] {
        if self.all.is_empty() { &self.named } else { &self.all }
    }

    /// Like [`Self::partition_names`], but complete if the history names all partitions.
    pub(crate) fn all_partition_names(&self) -> Vec<String> {
        if self.all.is_empty() {
            return self.partition_names();
        }
        self.all.iter().map(|(_, partition)| partition).unique().map(ToString::to_string).collect()
    }

    /// Like [`Self::unclean_names`], but complete if the history names all partitions.
    pub(crate) fn all_unclean_names(&self) -> Vec<String> {
        let unclean = self.kept().iter().filter(|(effect, _)| *effect == Effect::UncleanElection);
        unclean.map(|(_, partition)| partition).unique().map(ToString::to_string).collect()
    }

    /// The topics of its partitions. Complete if the history names all partitions.
    pub(crate) fn all_topics(&self) -> BTreeSet<Arc<str>> {
        self.kept().iter().map(|(_, partition)| partition.topic_name_or_id()).collect()
    }

    /// The IDs of the topics with this effect, if the files have the name of none of them.
    pub(super) fn unnamed_topics(&self, effect: Effect) -> Option<Vec<Uuid>> {
        let mut ids = Vec::new();
        for (_, partition) in self.named.iter().filter(|(its, _)| *its == effect) {
            if partition.topic_name.is_some() {
                return None;
            }
            ids.push(partition.topic);
        }
        Some(ids.into_iter().unique().collect())
    }

    /// The name of the topic, if all partitions belong to one.
    pub(super) fn only_topic(&self) -> Option<&str> {
        let (_, first) = self.named.first()?;
        if self.spans_topics { None } else { first.topic_name.as_deref() }
    }

    /// The partition if there is only one, or else the topic if there is only one.
    pub(super) fn object_key(&self) -> Option<ObjectKey> {
        if self.spans_topics {
            return None;
        }
        let (_, first) = self.named.first()?;
        let id = if self.named.iter().all(|(_, partition)| partition == first) {
            Id::Partition(first.topic, first.index)
        } else {
            Id::Topic(first.topic)
        };
        Some(ObjectKey::new(&id, first.topic_name.as_deref()))
    }
}
