//! Simulates the loss of parts of a cluster: which partitions lose their leader or fall below min.insync.replicas,
//! which replicas can lead instead, and whether the quorum survives.
//!
//! Follows what the controller does when brokers are fenced or directories fail (`ReplicationControlManager`,
//! `PartitionChangeBuilder`), in one pass over the partitions and without copying the image.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod component;

pub(crate) use component::InvalidComponent;
pub use component::{Component, FailedNodes};

use crate::image::{Image, Partition, PartitionView, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::model::analysis::{ConfigSource, EffectiveConfigs, LeaderCandidates, MinIsr, ReplicaSet, UncleanElections};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How a partition is affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Impact {
    /// unclean.leader.election.enable lets an out-of-sync replica lead. Records that only the others had are lost.
    Loss,
    /// No replica can lead, so it can be neither written nor read.
    NoLeader,
    /// It is already offline, and loses all the complete replicas that it is waiting for.
    LastCopy,
    /// It has a leader, but fewer in-sync replicas than min.insync.replicas: producers with acks=all are rejected.
    UnderMinIsr,
}

/// An affected partition.
#[derive(Clone, Copy, Debug)]
pub struct AffectedPartition<'a> {
    pub topic: &'a Arc<Topic>,
    /// Its state before the failure.
    pub partition: &'a Partition,
    /// The worst effect.
    pub impact: Impact,
    /// The leader after the failure.
    pub leader: Option<i32>,
    /// The effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
}

/// The outcome of a partition's leader election after the failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionOutcome {
    /// The leader after the failure.
    pub leader: Option<i32>,
    /// Whether that leader lacks records.
    pub unclean: bool,
    /// The ISR after the failure, in replica order.
    pub isr: Vec<i32>,
    /// The replicas that could lead.
    pub candidates: LeaderCandidates,
}

/// The quorum of controllers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuorumOutcome {
    /// All voters; empty if unknown.
    pub all: Vec<i32>,
    /// The voters not known to be gone.
    pub remaining: Vec<i32>,
    /// The voters in `left` that may be gone as well: see [`FailedNodes::unknown_rack`].
    pub unknown_rack: Vec<i32>,
    /// The size of a majority.
    pub majority: usize,
    /// Whether the leader is gone; `None` if unknown.
    pub leader_gone: Option<bool>,
}

impl QuorumOutcome {
    /// Whether a majority remains; `None` if unknown.
    pub fn has_majority(&self) -> Option<bool> {
        let certain = self.remaining.len().saturating_sub(self.unknown_rack.len());
        match self.all.len() {
            0 => None,
            _ if self.remaining.len() < self.majority => Some(false),
            _ => (certain >= self.majority).then_some(true),
        }
    }
}

/// A cluster without some of its parts.
#[derive(Debug)]
pub struct Outage<'a> {
    image: &'a Image,
    min_isr: MinIsr<'a>,
    /// Which topics allow unclean leader election.
    pub unclean_elections: UncleanElections<'a>,
    pub failed: FailedNodes,
    elr_enabled: bool,
    /// How many partitions lose a replica.
    pub touched: u64,
    /// How many of these were already offline.
    pub already_offline: u64,
    /// How many partitions each broker takes over.
    pub new_leaders_by_broker: BTreeMap<i32, u64>,
    /// Affected partitions, worst first, then by topic and number. A leader change alone does not count.
    pub affected_partitions: Vec<AffectedPartition<'a>>,
    pub voters: QuorumOutcome,
}

impl<'a> Outage<'a> {
    /// Simulates the loss of `gone`.
    pub fn simulate(configs: EffectiveConfigs<'a>, failed: FailedNodes) -> Self {
        let mut outage = Self::new(configs, failed);
        if outage.failed.brokers.is_empty() && outage.failed.directories.is_empty() {
            return outage;
        }
        for topic in configs.image().topics().iter() {
            for partition in topic.partitions() {
                outage.check_partition(topic, &configs.image().partition(partition));
            }
        }
        outage.affected_partitions.sort_by(worst_first);
        outage
    }

    /// Simulates the loss of each broker separately, in a single pass over the partitions. Keyed by broker id.
    pub fn simulate_each_broker(configs: EffectiveConfigs<'a>) -> BTreeMap<i32, Self> {
        let image = configs.image();
        let ids = image.cluster().brokers().keys();
        let outage =
            |id: &i32| Some((*id, Self::new(configs, FailedNodes::resolve(image, &[Component::Node(*id)]).ok()?)));
        let mut all: BTreeMap<i32, Self> = ids.filter_map(outage).collect();
        for topic in image.topics().iter() {
            for partition in topic.partitions() {
                let view = image.partition(partition);
                for id in view.replicas.iter() {
                    if let Some(outage) = all.get_mut(&id) {
                        outage.check_partition(topic, &view);
                    }
                }
            }
        }
        for outage in all.values_mut() {
            outage.affected_partitions.sort_by(worst_first);
        }
        all
    }

    /// The initial value, before any partition is checked.
    fn new(configs: EffectiveConfigs<'a>, failed: FailedNodes) -> Self {
        let image = configs.image();
        let mut others = image.features().others();
        Self {
            image,
            min_isr: MinIsr::from_configs(configs),
            unclean_elections: UncleanElections::new(configs),
            elr_enabled: others.any(|(name, level, _)| **name == *ELR_VERSION && level > 0),
            touched: 0,
            already_offline: 0,
            new_leaders_by_broker: BTreeMap::new(),
            affected_partitions: Vec::new(),
            voters: predict_quorum(image, &failed),
            failed,
        }
    }

    fn check_partition(&mut self, topic: &'a Arc<Topic>, view: &PartitionView<'a>) {
        let partition = view.partition;
        if !self.replica_failures(view).any(|(_, lost)| lost) {
            return;
        }
        self.touched = self.touched.saturating_add(1);
        let outcome = self.elect(topic, view);
        let min_isr = self.min_isr.value(topic, partition);
        let is_under_min_isr = |count: usize| i32::try_from(count).unwrap_or(i32::MAX) < min_isr.0;
        let leader = outcome.leader;
        let impact = if partition.is_offline() {
            self.already_offline = self.already_offline.saturating_add(1);
            if !self.takes_last_copy(view, &outcome.candidates) {
                return;
            }
            match outcome.unclean {
                true => Impact::Loss,
                false => Impact::LastCopy,
            }
        } else {
            let keeps_leader = leader == Some(partition.leader().0);
            if let (false, Some(next)) = (keeps_leader, leader) {
                let count = self.new_leaders_by_broker.entry(next).or_default();
                *count = count.saturating_add(1);
            }
            match leader {
                None => Impact::NoLeader,
                Some(_) if outcome.unclean => Impact::Loss,
                // A partition that was already below the minimum is no worse off.
                Some(_) if is_under_min_isr(outcome.isr.len()) && !is_under_min_isr(partition.isr_count()) => {
                    Impact::UnderMinIsr
                }
                Some(_) => return,
            }
        };
        self.affected_partitions.push(AffectedPartition { topic, partition, impact, leader, min_isr });
    }

    /// Whether all replicas that may lead a partition without loss are gone.
    fn takes_last_copy(&self, view: &PartitionView<'a>, candidates: &LeaderCandidates) -> bool {
        let complete = candidates.ready.iter().chain(&candidates.inactive);
        let complete: BTreeSet<i32> = complete.chain(&candidates.last_known).copied().collect();
        let mut replicas = self.replica_failures(view).filter(|(id, _)| complete.contains(id));
        // The last running member of the ELR is the only one that can be elected now.
        let eligible = ReplicaSet::new(view.elr);
        let is_up = |id: &i32| self.image.cluster().brokers().get(id).is_some_and(|broker| !broker.fenced);
        let mut running = self
            .replica_failures(view)
            .filter(|(id, _)| self.elr_enabled && eligible.contains(*id) && is_up(id))
            .peekable();
        !complete.is_empty() && replicas.all(|(_, lost)| lost)
            || candidates.ready.is_empty() && running.peek().is_some() && running.all(|(_, lost)| lost)
    }

    /// Each replica, and whether it is gone.
    fn replica_failures(&self, view: &PartitionView<'a>) -> impl Iterator<Item = (i32, bool)> {
        let replicas = view.replicas.iter().zip(view.directories.iter());
        replicas.map(|(id, directory)| {
            let lost = self.failed.brokers.contains(&id) || self.failed.directories.contains(&directory);
            (id, lost)
        })
    }

    /// Simulates the leader election for a partition.
    pub fn predict_election(&self, topic: &Topic, partition: &'a Partition) -> ElectionOutcome {
        self.elect(topic, &self.image.partition(partition))
    }

    // Kafka: ReplicationControlManager.generateLeaderAndIsrUpdates and PartitionChangeBuilder.tryElection.
    fn elect(&self, topic: &Topic, view: &PartitionView<'a>) -> ElectionOutcome {
        let left = self.replica_failures(view).filter(|(_, lost)| !lost);
        let left: Vec<i32> = left.map(|(id, _)| id).collect();
        // Only a malicious log has this many replicas.
        let many: Option<BTreeSet<i32>> = (left.len() > 32).then(|| left.iter().copied().collect());
        let is_left = |id| match &many {
            Some(many) => many.contains(&id),
            None => left.contains(&id),
        };
        let brokers = self.image.cluster().brokers();
        let active = |id| is_left(id) && brokers.get(&id).is_some_and(|b| !b.fenced && !b.in_controlled_shutdown);
        let candidates = LeaderCandidates::without(view, self.elr_enabled, active, |id| !is_left(id));
        let before = view.partition.leader().0;
        let clean = match is_left(before) {
            true => Some(before),
            false => candidates.ready.first().copied(),
        };
        let unclean = candidates.unclean.first().copied();
        let unclean = unclean.filter(|_| clean.is_none() && self.unclean_elections.is_enabled(topic));
        let in_sync = ReplicaSet::new(view.isr);
        let mut isr: Vec<i32> = left.into_iter().filter(|id| in_sync.contains(*id)).collect();
        // A leader elected from outside the ISR becomes its only member.
        if let Some(elected) = clean.or(unclean).filter(|id| !isr.contains(id)) {
            isr = vec![elected];
        }
        ElectionOutcome { leader: clean.or(unclean), unclean: unclean.is_some(), isr, candidates }
    }

    /// How many of `awaited` complete replicas that failed together are electable when they return. Brokers are fenced
    /// one at a time, and one that leaves while enough others are in sync no longer counts as complete.
    pub(crate) fn electable_count(&self, affected: &AffectedPartition<'_>, awaited: usize) -> usize {
        let wanted = usize::try_from(affected.min_isr.0).unwrap_or(1).max(1);
        match self.elr_enabled {
            true => wanted.min(awaited),
            false => awaited.min(1),
        }
    }

    /// Whether partitions are harmed, or the quorum is lost.
    pub fn is_harmful(&self) -> bool {
        !self.affected_partitions.is_empty() || self.voters.has_majority() == Some(false)
    }

    /// How many partitions change leader.
    pub(crate) fn new_leader_count(&self) -> u64 {
        self.new_leaders_by_broker.values().sum()
    }

    /// How many partitions are affected in this way.
    pub(crate) fn count(&self, impact: Impact) -> u64 {
        self.affected_partitions.iter().filter(|affected| affected.impact == impact).count() as u64
    }
}

/// The worst first, then by topic and number.
fn worst_first(a: &AffectedPartition<'_>, b: &AffectedPartition<'_>) -> Ordering {
    let names = || a.topic.name().cmp(b.topic.name());
    a.impact.cmp(&b.impact).then_with(names).then_with(|| a.partition.id().cmp(&b.partition.id()))
}

// Kafka: VoterSet and LeaderState.updateHighWatermark require more than half of the voters.
fn predict_quorum(image: &Image, failed: &FailedNodes) -> QuorumOutcome {
    let all = component::voters(image);
    let left = all.iter().filter(|id| !failed.controllers.contains(id));
    let left: Vec<i32> = left.copied().collect();
    let unknown_rack = left.iter().filter(|id| failed.unknown_rack.contains(id));
    let leader = image.quorum().leaders().last().map(|last| last.leader.0);
    QuorumOutcome {
        majority: if all.is_empty() { 0 } else { (all.len() / 2).saturating_add(1) },
        leader_gone: match leader {
            Some(id) if failed.unknown_rack.contains(&id) => None,
            leader => Some(leader.is_some_and(|id| failed.controllers.contains(&id))),
        },
        unknown_rack: unknown_rack.copied().collect(),
        remaining: left,
        all,
    }
}
