//! How a partition and its replicas are doing, for the pages and the rows of the browser.

use crate::base::text::{Thousands, counted, join_with_noun};
use crate::image::{BrokerList, Needs, Partition, Topic};
use crate::model::DerivedState;
use crate::model::availability::ReplicaSet;
use crate::model::known::{Known, KnownPartition, KnownState};
use std::borrow::Borrow;
use std::cell::Cell;

/// The state of a partition, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Health {
    Offline,
    LeaderDown,
    UnderMinIsr,
    UnderReplicated,
    Reassigning,
    /// It is not known to have any of the above, nor to be free of them.
    Unknown,
    InSync,
}

impl Health {
    /// A partition can be in several of these states at once.
    pub(crate) const TROUBLES: [Self; 5] = [
        Self::Offline,
        Self::LeaderDown,
        Self::UnderMinIsr,
        Self::UnderReplicated,
        Self::Reassigning,
    ];

    /// Completes "it is". `lagging_brokers` are those that the partition is waiting for.
    pub(crate) fn describe(self, lagging_brokers: &[i32]) -> String {
        match self {
            Self::Offline => "offline".to_owned(),
            Self::LeaderDown => "led by a broker that is down".to_owned(),
            Self::UnderMinIsr => "below min.insync.replicas: writes with acks=all fail".to_owned(),
            Self::UnderReplicated if lagging_brokers.is_empty() => "under-replicated".to_owned(),
            Self::UnderReplicated => {
                format!("under-replicated on {}", join_with_noun("broker", lagging_brokers))
            }
            Self::Reassigning if lagging_brokers.is_empty() => "being reassigned".to_owned(),
            Self::Reassigning => {
                let brokers = join_with_noun("broker", lagging_brokers);
                format!("being reassigned, and waiting for {brokers} to join the ISR")
            }
            Self::Unknown => "in an unknown state".to_owned(),
            Self::InSync => "online and in sync".to_owned(),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReplicaState {
    Leader,
    InSync,
    BeingAdded,
    OutOfSync,
    BrokerDown,
    Unknown,
}

/// Judges the partitions of a state that may be only partly known.
pub(crate) struct PartitionStates<'s, 'a, D> {
    state: &'s KnownState<'a, D>,
    is_incomplete: bool,
    /// Set as soon as an answer has needed something unknown.
    is_partial: &'s Cell<bool>,
}

impl<'s, 'a, D: Borrow<DerivedState<'a>>> PartitionStates<'s, 'a, D> {
    /// `is_incomplete` says whether the state lacks records.
    pub(crate) fn new(
        state: &'s KnownState<'a, D>,
        is_incomplete: bool,
        is_partial: &'s Cell<bool>,
    ) -> Self {
        Self { state, is_incomplete, is_partial }
    }

    fn known<T>(&self, answer: Known<T>) -> Option<T> {
        if answer.is_err() {
            self.is_partial.set(true);
        }
        answer.ok()
    }

    /// Whether a partition is in one of the [`Health::TROUBLES`].
    pub(crate) fn has_trouble(
        &self,
        partition: KnownPartition<'a>,
        trouble: Health,
    ) -> Known<bool> {
        match trouble {
            Health::Offline => partition.is_offline(),
            Health::LeaderDown => {
                Ok(!partition.is_offline()? && self.is_down(partition.leader()?)?)
            }
            Health::UnderMinIsr => Ok(self.state.unmet_min_isr(partition)?.is_some()),
            Health::UnderReplicated => partition.is_under_replicated(),
            Health::Reassigning => partition.is_reassigning(),
            Health::Unknown | Health::InSync => Ok(false),
        }
    }

    /// The worst state that a partition is known to be in.
    pub(crate) fn health(&self, partition: KnownPartition<'a>) -> Health {
        let mut health = Health::InSync;
        for trouble in Health::TROUBLES {
            match self.known(self.has_trouble(partition, trouble)) {
                Some(true) => return trouble,
                Some(false) => {}
                None => health = Health::Unknown,
            }
        }
        health
    }

    /// Whether its [`Self::health`] is only a warning, although clients may be failing.
    pub(crate) fn may_hide_outage(&self, partition: KnownPartition<'a>) -> bool {
        (partition.is_offline().is_err() || self.state.unmet_min_isr(partition).is_err())
            && matches!(self.health(partition), Health::UnderReplicated | Health::Reassigning)
    }

    /// A broker without a registration is gone, unless that record may be lost.
    fn is_down(&self, broker: i32) -> Known<bool> {
        if self.state.image().has_broker(broker)? {
            Ok(!self.state.image().is_unfenced(broker)?)
        } else {
            Ok(!self.is_incomplete)
        }
    }

    /// `None` if the list is unknown.
    pub(crate) fn replica_set(
        &self,
        partition: KnownPartition<'a>,
        list: BrokerList,
    ) -> Option<ReplicaSet<'a>> {
        self.known(partition.list(list)).map(ReplicaSet::new)
    }

    /// By broker id, the preferred leader first. `None` if the replicas are unknown.
    pub(crate) fn replica_states(
        &self,
        partition: KnownPartition<'a>,
    ) -> Option<Vec<(i32, ReplicaState)>> {
        let replicas = self.known(partition.list(BrokerList::Replicas))?;
        let leader = self.known(partition.leader());
        let in_sync = self.replica_set(partition, BrokerList::Isr);
        let adding = self.replica_set(partition, BrokerList::Adding);
        let is_online = partition.is_offline() == Ok(false);

        let mut states = Vec::new();
        for id in replicas.iter() {
            let is_down = self.known(self.is_down(id));
            let state = match in_sync.as_ref().map(|ids| ids.contains(id)) {
                _ if is_down == Some(true) => ReplicaState::BrokerDown,
                _ if leader == Some(id) => ReplicaState::Leader,
                // An offline partition may keep a broker that is down in its ISR.
                Some(true) if is_online || is_down == Some(false) => ReplicaState::InSync,
                Some(false) if is_known_member(id, adding.as_ref()) => ReplicaState::BeingAdded,
                Some(false) => ReplicaState::OutOfSync,
                Some(true) | None => ReplicaState::Unknown,
            };
            states.push((id, state));
        }
        Some(states)
    }

    /// The brokers that are known to keep a partition in this state.
    pub(crate) fn lagging_brokers(
        &self,
        health: Health,
        partition: KnownPartition<'a>,
    ) -> Vec<i32> {
        match health {
            Health::Reassigning => self.known(partition.awaited_brokers()).unwrap_or_default(),
            Health::UnderReplicated => {
                let mut states = self.replica_states(partition).unwrap_or_default();
                states.retain(|(_, it)| {
                    matches!(it, ReplicaState::OutOfSync | ReplicaState::BrokerDown)
                });
                states.into_iter().map(|(id, _)| id).collect()
            }
            _ => Vec::new(),
        }
    }
}

pub(crate) fn is_known_member(broker: i32, set: Option<&ReplicaSet<'_>>) -> bool {
    set.is_some_and(|set| set.contains(broker))
}

/// How many partitions are known to be in each state. Those that are worse off compare greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Troubles {
    pub(crate) offline: usize,
    pub(crate) under_min_isr: usize,
    pub(crate) under_replicated: usize,
    /// Those that may be in more of these states than they are counted for.
    unknown: usize,
    total: usize,
}

impl Troubles {
    /// For partitions whose state is of no interest, as in a cluster that was shut down.
    pub(crate) fn none(partitions: &[Partition]) -> Self {
        Self { total: partitions.len(), ..Self::default() }
    }

    /// `topic` is `None` for partitions that have lost theirs.
    pub(crate) fn count(
        topic: Option<&Topic>,
        partitions: &[Partition],
        derived: &DerivedState<'_>,
    ) -> Self {
        let image = derived.state().image();
        if let Some(topic) = topic
            && !Needs::Health.are_met_by(image)
        {
            return Self::count_known(topic, partitions, derived);
        }

        // There can be millions of partitions, so the topic's config is looked up only once.
        let min_isr = derived.min_isr();
        let topic_override = topic.and_then(|topic| min_isr.topic_override(topic));
        let mut troubles = Self::none(partitions);
        for partition in partitions {
            let refuses = !partition.is_offline()
                && min_isr.is_under(topic_override, partition) == Some(true);
            troubles.offline += usize::from(partition.is_offline());
            troubles.under_min_isr += usize::from(refuses);
            troubles.under_replicated += usize::from(partition.is_under_replicated());
        }
        troubles
    }

    fn count_known(topic: &Topic, partitions: &[Partition], derived: &DerivedState<'_>) -> Self {
        let state = KnownState::of(derived);
        let mut troubles = Self::none(partitions);
        for partition in partitions {
            let Ok(Some(partition)) = state.image().partition(topic.id(), partition.id()) else {
                continue;
            };
            let offline = partition.is_offline();
            let under_min_isr = state.unmet_min_isr(partition).map(|unmet| unmet.is_some());
            let under_replicated = partition.is_under_replicated();

            troubles.offline += usize::from(offline == Ok(true));
            troubles.under_min_isr += usize::from(under_min_isr == Ok(true));
            troubles.under_replicated += usize::from(under_replicated == Ok(true));
            if offline.is_err() || under_min_isr.is_err() || under_replicated.is_err() {
                troubles.unknown += 1;
            }
        }
        troubles
    }

    /// The worst state that any partition is in: its health, count and name.
    fn worst(self) -> Option<(Health, usize, &'static str)> {
        let states = [
            (Health::Offline, self.offline, "offline"),
            (Health::UnderMinIsr, self.under_min_isr, "under min ISR"),
            (Health::UnderReplicated, self.under_replicated, "under-replicated"),
            (Health::Unknown, self.unknown, "unknown"),
        ];
        states.into_iter().find(|(_, count, _)| *count > 0)
    }

    /// The worst state that any partition is known to be in.
    pub(crate) fn health(self) -> Health {
        self.worst().map_or(Health::InSync, |(health, ..)| health)
    }

    /// `12 partitions`, or `3 of 12 offline`.
    pub(crate) fn describe(self) -> String {
        let total = Thousands(self.total as u64);
        let Some((health, count, state)) = self.worst() else {
            return counted(total, "partition", "partitions");
        };
        let may_be_more = health != Health::Unknown && self.unknown > 0 && count < self.total;
        let bound = if may_be_more { ">=" } else { "" };
        format!("{bound}{} of {total} {state}", Thousands(count as u64))
    }
}
