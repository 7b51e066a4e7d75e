//! Simulates the loss of parts of a cluster: which partitions lose their leader or fall below min.insync.replicas,
//! which replicas can lead instead, and whether the quorum survives.
//!
//! Follows what the controller does when brokers are fenced or directories fail (`ReplicationControlManager`,
//! `PartitionChangeBuilder`), in one pass over the partitions and without copying the image.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

mod part;

pub use part::{Gone, NotAPart, Part};

use crate::analysis::{Among, Candidates, ConfigSource, EffectiveConfigs, MinIsr, UncleanElections};
use crate::image::{Image, Partition, PartitionView, Topic};
use crate::kafka::features::ELR_VERSION;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How a partition is affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Harm {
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
pub struct Hit<'a> {
    pub topic: &'a Arc<Topic>,
    /// Its state before the failure.
    pub partition: &'a Partition,
    /// The worst effect.
    pub harm: Harm,
    /// The leader after the failure.
    pub leader: Option<i32>,
    /// The effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
}

/// The outcome of a partition's leader election after the failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Chances {
    /// The leader after the failure.
    pub leader: Option<i32>,
    /// Whether that leader lacks records.
    pub unclean: bool,
    /// The ISR after the failure, in replica order.
    pub isr: Vec<i32>,
    /// The replicas that could lead.
    pub candidates: Candidates,
}

/// The quorum of controllers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Voters {
    /// All voters; empty if unknown.
    pub all: Vec<i32>,
    /// The voters not known to be gone.
    pub left: Vec<i32>,
    /// The voters in `left` that may be gone as well: see [`Gone::unplaced`].
    pub unplaced: Vec<i32>,
    /// The size of a majority.
    pub needed: usize,
    /// Whether the leader is gone; `None` if unknown.
    pub leader_gone: Option<bool>,
}

impl Voters {
    /// Whether a majority remains; `None` if unknown.
    pub fn survive(&self) -> Option<bool> {
        let sure = self.left.len().saturating_sub(self.unplaced.len());
        match self.all.len() {
            0 => None,
            _ if self.left.len() < self.needed => Some(false),
            _ => (sure >= self.needed).then_some(true),
        }
    }
}

/// A cluster without some of its parts.
#[derive(Debug)]
pub struct Without<'a> {
    image: &'a Image,
    min_isr: MinIsr<'a>,
    /// Which topics allow unclean leader election.
    pub unclean: UncleanElections<'a>,
    pub gone: Gone,
    elr: bool,
    /// How many partitions lose a replica.
    pub touched: u64,
    /// How many of these were already offline.
    pub leaderless_before: u64,
    /// How many partitions each broker takes over.
    pub takes_over: BTreeMap<i32, u64>,
    /// Affected partitions, worst first, then by topic and number. A leader change alone does not count.
    pub hits: Vec<Hit<'a>>,
    pub voters: Voters,
}

impl<'a> Without<'a> {
    /// Simulates the loss of `gone`.
    pub fn of(configs: EffectiveConfigs<'a>, gone: Gone) -> Self {
        let mut without = Self::unasked(configs, gone);
        if without.gone.brokers.is_empty() && without.gone.directories.is_empty() {
            return without;
        }
        for topic in configs.image().topics().iter() {
            for partition in topic.partitions() {
                without.pass(topic, &configs.image().partition(partition));
            }
        }
        without.hits.sort_by(worst_first);
        without
    }

    /// Simulates the loss of each broker separately, in a single pass over the partitions. Keyed by broker id.
    pub fn each_broker(configs: EffectiveConfigs<'a>) -> BTreeMap<i32, Self> {
        let image = configs.image();
        let ids = image.cluster().brokers().keys();
        let without = |id: &i32| Some((*id, Self::unasked(configs, Gone::of(image, &[Part::Node(*id)]).ok()?)));
        let mut all: BTreeMap<i32, Self> = ids.filter_map(without).collect();
        for topic in image.topics().iter() {
            for partition in topic.partitions() {
                let view = image.partition(partition);
                for id in view.replicas.iter() {
                    if let Some(without) = all.get_mut(&id) {
                        without.pass(topic, &view);
                    }
                }
            }
        }
        for without in all.values_mut() {
            without.hits.sort_by(worst_first);
        }
        all
    }

    /// The initial value, before any partition is checked.
    fn unasked(configs: EffectiveConfigs<'a>, gone: Gone) -> Self {
        let image = configs.image();
        let mut others = image.features().others();
        Self {
            image,
            min_isr: MinIsr::with(configs),
            unclean: UncleanElections::with(configs),
            elr: others.any(|(name, level, _)| **name == *ELR_VERSION && level > 0),
            touched: 0,
            leaderless_before: 0,
            takes_over: BTreeMap::new(),
            hits: Vec::new(),
            voters: quorum(image, &gone),
            gone,
        }
    }

    fn pass(&mut self, topic: &'a Arc<Topic>, view: &PartitionView<'a>) {
        let partition = view.partition;
        if !self.lost(view).any(|(_, lost)| lost) {
            return;
        }
        self.touched = self.touched.saturating_add(1);
        let chances = self.chances_of(topic, view);
        let limit = self.min_isr.value(topic, partition);
        let under = |count: usize| i32::try_from(count).unwrap_or(i32::MAX) < limit.0;
        let leader = chances.leader;
        let harm = if partition.is_offline() {
            self.leaderless_before = self.leaderless_before.saturating_add(1);
            if !self.takes_last_copy(view, &chances.candidates) {
                return;
            }
            match chances.unclean {
                true => Harm::Loss,
                false => Harm::LastCopy,
            }
        } else {
            let leads_on = leader == Some(partition.leader().0);
            if let (false, Some(next)) = (leads_on, leader) {
                let count = self.takes_over.entry(next).or_default();
                *count = count.saturating_add(1);
            }
            match leader {
                None => Harm::NoLeader,
                Some(_) if chances.unclean => Harm::Loss,
                // A partition that was already below the minimum is no worse off.
                Some(_) if under(chances.isr.len()) && !under(partition.isr_count()) => Harm::UnderMinIsr,
                Some(_) => return,
            }
        };
        self.hits.push(Hit { topic, partition, harm, leader, min_isr: limit });
    }

    /// Whether all replicas that may lead a partition without loss are gone.
    fn takes_last_copy(&self, view: &PartitionView<'a>, candidates: &Candidates) -> bool {
        let complete = candidates.ready.iter().chain(&candidates.awaited);
        let complete: BTreeSet<i32> = complete.chain(&candidates.last_known).copied().collect();
        let mut replicas = self.lost(view).filter(|(id, _)| complete.contains(id));
        // The last running member of the ELR is the only one that can be elected now.
        let eligible = Among::of(view.elr);
        let is_up = |id: &i32| self.image.cluster().brokers().get(id).is_some_and(|broker| !broker.fenced);
        let mut running = self.lost(view).filter(|(id, _)| self.elr && eligible.has(*id) && is_up(id)).peekable();
        !complete.is_empty() && replicas.all(|(_, lost)| lost)
            || candidates.ready.is_empty() && running.peek().is_some() && running.all(|(_, lost)| lost)
    }

    /// Each replica, and whether it is gone.
    fn lost(&self, view: &PartitionView<'a>) -> impl Iterator<Item = (i32, bool)> {
        let replicas = view.replicas.iter().zip(view.directories.iter());
        replicas.map(|(id, directory)| {
            let lost = self.gone.brokers.contains(&id) || self.gone.directories.contains(&directory);
            (id, lost)
        })
    }

    /// Simulates the leader election for a partition.
    pub fn chances(&self, topic: &Topic, partition: &'a Partition) -> Chances {
        self.chances_of(topic, &self.image.partition(partition))
    }

    // Kafka: ReplicationControlManager.generateLeaderAndIsrUpdates and PartitionChangeBuilder.tryElection.
    fn chances_of(&self, topic: &Topic, view: &PartitionView<'a>) -> Chances {
        let left = self.lost(view).filter(|(_, lost)| !lost);
        let left: Vec<i32> = left.map(|(id, _)| id).collect();
        // Only a malicious log has this many replicas.
        let many: Option<BTreeSet<i32>> = (left.len() > 32).then(|| left.iter().copied().collect());
        let is_left = |id| match &many {
            Some(many) => many.contains(&id),
            None => left.contains(&id),
        };
        let brokers = self.image.cluster().brokers();
        let active = |id| is_left(id) && brokers.get(&id).is_some_and(|b| !b.fenced && !b.in_controlled_shutdown);
        let candidates = Candidates::without(view, self.elr, active, |id| !is_left(id));
        let before = view.partition.leader().0;
        let clean = match is_left(before) {
            true => Some(before),
            false => candidates.ready.first().copied(),
        };
        let unclean = candidates.unclean.first().copied();
        let unclean = unclean.filter(|_| clean.is_none() && self.unclean.of_topic(topic));
        let in_sync = Among::of(view.isr);
        let mut isr: Vec<i32> = left.into_iter().filter(|id| in_sync.has(*id)).collect();
        // A leader elected from outside the ISR becomes its only member.
        if let Some(elected) = clean.or(unclean).filter(|id| !isr.contains(id)) {
            isr = vec![elected];
        }
        Chances { leader: clean.or(unclean), unclean: unclean.is_some(), isr, candidates }
    }

    /// How many of `awaited` complete replicas that failed together are electable when they return. Brokers are fenced
    /// one at a time, and one that leaves while enough others are in sync no longer counts as complete.
    pub fn electable(&self, hit: &Hit<'_>, awaited: usize) -> usize {
        let wanted = usize::try_from(hit.min_isr.0).unwrap_or(1).max(1);
        match self.elr {
            true => wanted.min(awaited),
            false => awaited.min(1),
        }
    }

    /// Whether partitions are harmed, or the quorum is lost.
    pub fn is_harmful(&self) -> bool {
        !self.hits.is_empty() || self.voters.survive() == Some(false)
    }

    /// How many partitions change leader.
    pub fn new_leaders(&self) -> u64 {
        self.takes_over.values().sum()
    }

    /// How many partitions are affected in this way.
    pub fn count(&self, harm: Harm) -> u64 {
        self.hits.iter().filter(|hit| hit.harm == harm).count() as u64
    }
}

/// The worst first, then by topic and number.
fn worst_first(a: &Hit<'_>, b: &Hit<'_>) -> Ordering {
    let names = || a.topic.name().cmp(b.topic.name());
    a.harm.cmp(&b.harm).then_with(names).then_with(|| a.partition.id().cmp(&b.partition.id()))
}

// Kafka: VoterSet and LeaderState.updateHighWatermark require more than half of the voters.
fn quorum(image: &Image, gone: &Gone) -> Voters {
    let all = part::voters(image);
    let left = all.iter().filter(|id| !gone.controllers.contains(id));
    let left: Vec<i32> = left.copied().collect();
    let unplaced = left.iter().filter(|id| gone.unplaced.contains(id));
    let leader = image.quorum().leaders().last().map(|last| last.leader.0);
    Voters {
        needed: if all.is_empty() { 0 } else { (all.len() / 2).saturating_add(1) },
        leader_gone: match leader {
            Some(id) if gone.unplaced.contains(&id) => None,
            leader => Some(leader.is_some_and(|id| gone.controllers.contains(&id))),
        },
        unplaced: unplaced.copied().collect(),
        left,
        all,
    }
}
