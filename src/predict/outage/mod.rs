//! Simulates the loss of parts of a cluster: which partitions lose their leader or fall below
//! min.insync.replicas, which replicas can lead instead, and whether the quorum survives.
//!
//! Follows what the controller does when brokers are fenced or directories fail
//! (`ReplicationControlManager`, `PartitionChangeBuilder`), in one pass over the partitions and
//! without copying the image.

mod component;
mod quorum;

pub use component::{Component, FailedComponents};
pub use quorum::QuorumOutcome;
pub(crate) use quorum::find_shared_voter_address;

use crate::image::{Image, Partition, PartitionView, Topic};
use crate::kafka::features::ELR_VERSION;
use crate::model::availability::{
    LeaderCandidates, MinIsrResolver, ReplicaSet, UncleanElectionPolicy,
};
use crate::model::effective_configs::{ConfigSource, EffectiveConfigs};
use serde::Serialize;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// How a partition is affected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Impact {
    /// unclean.leader.election.enable lets an out-of-sync replica lead. Records that only the
    /// others had are lost.
    #[serde(rename = "loss")]
    UncleanElection,
    /// No replica can lead, so it can be neither written nor read.
    NoLeader,
    /// It is already offline, and loses all the complete replicas that it is waiting for.
    #[serde(rename = "last-copy")]
    LosesLastReplica,
    /// It has a leader, but fewer in-sync replicas than min.insync.replicas: producers with
    /// acks=all are rejected.
    UnderMinIsr,
}

/// An affected partition.
#[derive(Clone, Copy, Debug)]
pub struct AffectedPartition<'a> {
    /// Its topic.
    pub topic: &'a Arc<Topic>,
    /// Its state before the failure.
    pub partition: &'a Partition,
    /// The worst effect.
    pub impact: Impact,
    /// The leader after the failure.
    pub leader_after: Option<i32>,
    /// The effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
}

/// The outcome of a partition's leader election after the failure.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ElectionOutcome {
    /// The leader after the failure.
    pub leader: Option<i32>,
    /// Whether that leader lacks records.
    pub is_unclean: bool,
    /// The ISR after the failure, in replica order.
    pub isr: Vec<i32>,
    /// The replicas that could lead.
    pub candidates: LeaderCandidates,
}

/// A cluster without some of its parts.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Outage<'a> {
    #[serde(skip)]
    image: &'a Image,
    #[serde(skip)]
    min_isr: MinIsrResolver<'a>,
    /// Which topics allow unclean leader election.
    #[serde(skip)]
    pub unclean_policy: UncleanElectionPolicy<'a>,
    #[serde(skip)]
    elr_enabled: bool,
    /// What fails.
    pub failed: FailedComponents,
    /// How many partitions lose a replica.
    #[serde(rename = "touched")]
    pub partitions_losing_replica: u64,
    /// How many of these were already offline.
    pub already_offline: u64,
    /// How many partitions are affected in each way. An impact without partitions is left out.
    #[serde(rename = "impacts")]
    pub counts_by_impact: BTreeMap<Impact, u64>,
    /// How many partitions each broker takes over.
    #[cfg_attr(test, schemars(with = "BTreeMap<String, u64>"))]
    pub new_leaders_by_broker: BTreeMap<i32, u64>,
    /// Affected partitions, worst first, then by topic and number. A leader change alone does not
    /// count.
    #[serde(skip)]
    pub affected_partitions: Vec<AffectedPartition<'a>>,
    /// What becomes of the quorum.
    #[serde(rename = "voters")]
    pub quorum: QuorumOutcome,
}

impl<'a> Outage<'a> {
    /// Simulates the loss of `failed`.
    pub fn simulate(configs: EffectiveConfigs<'a>, failed: FailedComponents) -> Self {
        let mut outage = Self::new(configs, failed);
        if outage.failed.brokers.is_empty() && outage.failed.directories.is_empty() {
            return outage;
        }
        for topic in configs.image.topics().iter() {
            for partition in topic.partitions() {
                outage.check_partition(topic, &configs.image.partition_view(partition));
            }
        }
        outage.affected_partitions.sort_by(compare_worst_first);
        outage
    }

    /// Simulates the loss of each broker separately, in a single pass over the partitions. Keyed by
    /// broker id.
    pub fn simulate_each_broker(configs: EffectiveConfigs<'a>) -> BTreeMap<i32, Self> {
        let image = configs.image;
        let ids = image.cluster().brokers().keys();
        let outage = |id: &i32| {
            Some((
                *id,
                Self::new(configs, FailedComponents::resolve(image, &[Component::Node(*id)]).ok()?),
            ))
        };
        let mut all: BTreeMap<i32, Self> = ids.filter_map(outage).collect();
        for topic in image.topics().iter() {
            for partition in topic.partitions() {
                let view = image.partition_view(partition);
                for id in view.replicas.iter() {
                    if let Some(outage) = all.get_mut(&id) {
                        outage.check_partition(topic, &view);
                    }
                }
            }
        }
        for outage in all.values_mut() {
            outage.affected_partitions.sort_by(compare_worst_first);
        }
        all
    }

    /// The initial value, before any partition is checked.
    fn new(configs: EffectiveConfigs<'a>, failed: FailedComponents) -> Self {
        let image = configs.image;
        Self {
            image,
            min_isr: MinIsrResolver::from_configs(configs),
            unclean_policy: UncleanElectionPolicy::new(configs),
            elr_enabled: image.features().level(ELR_VERSION) > 0,
            partitions_losing_replica: 0,
            already_offline: 0,
            counts_by_impact: BTreeMap::new(),
            new_leaders_by_broker: BTreeMap::new(),
            affected_partitions: Vec::new(),
            quorum: QuorumOutcome::predict(image, &failed),
            failed,
        }
    }

    fn check_partition(&mut self, topic: &'a Arc<Topic>, view: &PartitionView<'a>) {
        let partition = view.partition;
        let failed = self.replica_failures(view).filter(|(_, lost)| *lost).count();
        if failed == 0 {
            return;
        }
        self.partitions_losing_replica += 1;

        // Most partitions only lose a follower that they can spare, which needs no election.
        let min_isr = self.min_isr.for_partition(topic, partition);
        let is_under_min_isr = |count: usize| i32::try_from(count).unwrap_or(i32::MAX) < min_isr.0;
        let keeps_leader = !partition.is_offline()
            && self.replica_failures(view).any(|(id, lost)| id == partition.leader().0 && !lost);
        if keeps_leader && !is_under_min_isr(partition.isr_count().saturating_sub(failed)) {
            return;
        }

        let outcome = self.elect_leader(topic, view);
        let leader_after = outcome.leader;
        let impact = if partition.is_offline() {
            self.already_offline += 1;
            if !self.loses_last_replica(view, &outcome.candidates) {
                return;
            }
            if outcome.is_unclean { Impact::UncleanElection } else { Impact::LosesLastReplica }
        } else {
            if let Some(next) = leader_after.filter(|next| *next != partition.leader().0) {
                *self.new_leaders_by_broker.entry(next).or_default() += 1;
            }
            match leader_after {
                None => Impact::NoLeader,
                Some(_) if outcome.is_unclean => Impact::UncleanElection,
                // A partition that was already below the minimum is no worse off.
                Some(_)
                    if is_under_min_isr(outcome.isr.len())
                        && !is_under_min_isr(partition.isr_count()) =>
                {
                    Impact::UnderMinIsr
                }
                Some(_) => return,
            }
        };
        *self.counts_by_impact.entry(impact).or_default() += 1;
        self.affected_partitions.push(AffectedPartition {
            topic,
            partition,
            impact,
            leader_after,
            min_isr,
        });
    }

    /// Whether all replicas that may lead a partition without loss are gone.
    fn loses_last_replica(&self, view: &PartitionView<'a>, candidates: &LeaderCandidates) -> bool {
        let complete = candidates.electable.iter().chain(&candidates.electable_once_active);
        let complete: BTreeSet<i32> =
            complete.chain(&candidates.last_known_leader).copied().collect();
        let mut replicas = self.replica_failures(view).filter(|(id, _)| complete.contains(id));
        // The last running member of the ELR is the only one that can be elected now.
        let eligible = ReplicaSet::new(view.elr);
        let is_up =
            |id: &i32| self.image.cluster().brokers().get(id).is_some_and(|broker| !broker.fenced);
        let is_running =
            |(id, _): &(i32, bool)| self.elr_enabled && eligible.contains(*id) && is_up(id);
        let mut running = self.replica_failures(view).filter(is_running).peekable();
        !complete.is_empty() && replicas.all(|(_, lost)| lost)
            || candidates.electable.is_empty()
                && running.peek().is_some()
                && running.all(|(_, lost)| lost)
    }

    /// Each replica, and whether it is gone.
    fn replica_failures(&self, view: &PartitionView<'a>) -> impl Iterator<Item = (i32, bool)> {
        let replicas = view.replicas.iter().zip(view.directories.iter());
        replicas.map(|(id, directory)| {
            let lost =
                self.failed.brokers.contains(&id) || self.failed.directories.contains(&directory);
            (id, lost)
        })
    }

    /// Simulates the leader election for a partition.
    pub fn predict_election(&self, topic: &Topic, partition: &'a Partition) -> ElectionOutcome {
        self.elect_leader(topic, &self.image.partition_view(partition))
    }

    // Kafka: ReplicationControlManager.generateLeaderAndIsrUpdates and
    // PartitionChangeBuilder.tryElection.
    fn elect_leader(&self, topic: &Topic, view: &PartitionView<'a>) -> ElectionOutcome {
        let left = self.replica_failures(view).filter(|(_, lost)| !lost);
        let left: Vec<i32> = left.map(|(id, _)| id).collect();
        // Only a malicious log has this many replicas.
        let many: Option<BTreeSet<i32>> = (left.len() > 32).then(|| left.iter().copied().collect());
        let is_left =
            |id| many.as_ref().map_or_else(|| left.contains(&id), |many| many.contains(&id));
        let brokers = self.image.cluster().brokers();
        let active = |id| {
            is_left(id) && brokers.get(&id).is_some_and(|b| !b.fenced && !b.in_controlled_shutdown)
        };
        let candidates =
            LeaderCandidates::with_failed_brokers(view, self.elr_enabled, active, |id| {
                !is_left(id)
            });
        let before = view.partition.leader().0;
        let clean =
            if is_left(before) { Some(before) } else { candidates.electable.first().copied() };
        let unclean = match candidates.out_of_sync_active.first() {
            Some(&id) if clean.is_none() && self.unclean_policy.is_enabled(topic) => Some(id),
            _ => None,
        };

        let in_sync = ReplicaSet::new(view.isr);
        let mut isr: Vec<i32> = left.into_iter().filter(|id| in_sync.contains(*id)).collect();
        // A leader elected from outside the ISR becomes its only member.
        if let Some(elected) = clean.or(unclean).filter(|id| !isr.contains(id)) {
            isr = vec![elected];
        }
        ElectionOutcome {
            leader: clean.or(unclean),
            is_unclean: unclean.is_some(),
            isr,
            candidates,
        }
    }

    /// How many of the complete replicas that failed together are electable when they return.
    /// Brokers are fenced one at a time, and one that leaves while enough others are in sync no
    /// longer counts as complete.
    pub(crate) fn count_electable_on_return(
        &self,
        affected: &AffectedPartition<'_>,
        failed_complete_replicas: usize,
    ) -> usize {
        let wanted = usize::try_from(affected.min_isr.0).unwrap_or(1).max(1);
        failed_complete_replicas.min(if self.elr_enabled { wanted } else { 1 })
    }

    /// Whether partitions are harmed, or the quorum is lost.
    pub fn is_harmful(&self) -> bool {
        !self.affected_partitions.is_empty()
            || self.quorum.has_majority == Some(false)
            || self.quorum.is_at_risk()
    }

    /// Whether a failed broker is fenced already.
    pub(crate) fn includes_fenced_broker(&self) -> bool {
        self.failed
            .brokers
            .iter()
            .any(|id| self.image.cluster().brokers().get(id).is_some_and(|broker| broker.fenced))
    }

    /// Whether the failed brokers run, and can be switched off without harm.
    pub(crate) fn is_safe_to_stop(&self) -> bool {
        !self.is_harmful() && !self.includes_fenced_broker()
    }
}

/// The worst first, then by topic and number.
fn compare_worst_first(a: &AffectedPartition<'_>, b: &AffectedPartition<'_>) -> Ordering {
    (a.impact, a.topic.name(), a.partition.id()).cmp(&(b.impact, b.topic.name(), b.partition.id()))
}
