//! One partition, with what the partition rules ask about it.

use super::{Context, DirectoryStatus, PartitionName};
use crate::image::{BrokerState, Partition, PartitionView, Topic};
use crate::model::availability::{LeaderCandidates, ReplicaSet, refuses_writes, workable_min_isrs};
use crate::model::effective_configs::ConfigSource;
use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The input of a partition rule.
#[derive(Debug)]
pub struct PartitionContext<'a> {
    /// The cluster. Its per-broker counts are not filled in yet.
    pub context: &'a Context<'a>,
    /// Its topic.
    pub topic: &'a Arc<Topic>,
    /// Its leader, epochs and counts.
    pub state: &'a Partition,
    /// The replica lists.
    pub view: PartitionView<'a>,
    /// The leader's effective min.insync.replicas, and its source.
    pub min_isr: (i32, ConfigSource),
    faulty_dir_bits: u8,
    degradation_cause: OnceCell<DegradationCause>,
}

/// Why replicas of a partition are missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DegradationCause {
    /// No replica is missing.
    NotDegraded,
    /// Their brokers are down, which is reported as the cause.
    BrokerDown,
    /// Their brokers are unreachable because they registered another broker's address.
    SharedAddress,
    /// Their brokers have just started.
    CatchingUp,
    /// Their brokers are up.
    Unexplained,
}

impl<'a> PartitionContext<'a> {
    /// `topic_min_isr` is the topic's min.insync.replicas override, if any.
    #[inline(always)]
    pub(crate) fn new(
        context: &'a Context<'a>,
        topic: &'a Arc<Topic>,
        state: &'a Partition,
        topic_min_isr: Option<i32>,
    ) -> Self {
        let view = context.image().records().partition_view(state);
        let faulty_dir_bits = context.brokers.faulty_dir_bits(&view);
        let mut min_isr = context.min_isr.resolve(topic_min_isr, state.leader().0);
        if let Some(candidates) = context.candidate_min_isrs
            && topic_min_isr.is_none()
            && let Some(&candidate) = candidates.get(&state.leader().0)
        {
            min_isr.0 = candidate.min(*workable_min_isrs(state, context.image()).end());
        }
        Self {
            context,
            topic,
            state,
            view,
            min_isr,
            faulty_dir_bits,
            degradation_cause: OnceCell::new(),
        }
    }

    /// The context of each of these partitions, which are grouped by topic.
    pub(crate) fn of_each(
        context: &'a Context<'a>,
        partitions: &'a [(&'a Arc<Topic>, &'a Partition)],
    ) -> impl Iterator<Item = Self> {
        partitions.chunk_by(|(a, _), (b, _)| Arc::ptr_eq(a, b)).flat_map(move |of_topic| {
            let min_isr = context.min_isr.topic_override(of_topic[0].0);
            of_topic.iter().map(move |(topic, state)| Self::new(context, topic, state, min_isr))
        })
    }

    /// Its topic and number.
    pub(crate) fn name(&self) -> PartitionName<'a> {
        PartitionName(self.topic, self.state.id())
    }

    /// Why replicas or the leader are missing.
    #[inline]
    pub(crate) fn degradation_cause(&self) -> DegradationCause {
        if !self.state.is_offline() && !self.state.is_under_replicated() {
            return DegradationCause::NotDegraded;
        }
        *self.degradation_cause.get_or_init(|| {
            if self.state.is_offline() {
                self.offline_cause()
            } else {
                self.under_replication_cause()
            }
        })
    }

    fn offline_cause(&self) -> DegradationCause {
        let LeaderCandidates {
            electable,
            electable_once_active,
            out_of_sync_active,
            last_known_leader,
        } = self.leader_candidates();
        let is_stuck = electable.is_empty()
            && !self.will_elect_unclean(&out_of_sync_active)
            && self.lossless_unclean_candidate().is_none();
        let is_away = |id: i32| self.context.brokers.state(id) != BrokerState::Active;
        let waits = if electable_once_active.is_empty() {
            // Kafka elects the last known leader when it returns.
            last_known_leader.is_some_and(is_away)
                || out_of_sync_active.is_empty() && self.view.replicas.iter().any(is_away)
        } else {
            electable_once_active.into_iter().any(is_away)
        };
        if is_stuck && waits { DegradationCause::BrokerDown } else { DegradationCause::Unexplained }
    }

    fn under_replication_cause(&self) -> DegradationCause {
        let brokers = &self.context.brokers;
        // A broker in controlled shutdown is not a problem yet.
        let is_away =
            |id: i32| brokers.is_down(id) || brokers.state(id) == BrokerState::ShuttingDown;
        let mut cause = DegradationCause::BrokerDown;
        for id in self.out_of_sync_replicas().filter(|id| !is_away(*id)) {
            if brokers.shares_address(id) {
                cause = DegradationCause::SharedAddress;
            } else if !self.context.was_just_unfenced_after(id, self.topic.record()) {
                return DegradationCause::Unexplained;
            } else if !self.out_of_sync_replicas().any(is_away) {
                cause = DegradationCause::CatchingUp;
            }
        }
        cause
    }

    /// Whether an unclean election will pick one of these live replicas, which lack records.
    // Kafka: ReplicationControlManager.maybeElectUncleanLeaders runs every few minutes.
    pub(crate) fn will_elect_unclean(&self, out_of_sync_active: &[i32]) -> bool {
        !out_of_sync_active.is_empty() && self.context.unclean_elections.is_enabled(self.topic)
    }

    /// `2 of 3 in sync`.
    pub(crate) fn describe_isr(&self) -> String {
        format!("{} of {} replicas in sync", self.isr_count(), self.state.replica_count())
    }

    /// The replicas that are not in sync, without those that a reassignment adds.
    pub(crate) fn out_of_sync_replicas(&self) -> impl Iterator<Item = i32> {
        let in_sync = ReplicaSet::new(self.view.isr);
        let adding = ReplicaSet::new(self.view.adding);
        self.view.replicas.iter().filter(move |id| !in_sync.contains(*id) && !adding.contains(*id))
    }

    /// Whether the leader rejects producers with acks=all.
    pub(crate) fn rejects_acks_all(&self) -> bool {
        refuses_writes(self.state, self.min_isr.0, self.context.image())
    }

    /// Whether any replica is in a directory with this fault.
    pub(crate) fn has_dir_status(&self, directory: DirectoryStatus) -> bool {
        self.faulty_dir_bits & 1 << directory as u8 != 0
    }

    /// The brokers whose replica is in such a directory.
    pub(crate) fn replicas_with_dir_status(
        &self,
        directory: DirectoryStatus,
    ) -> impl Iterator<Item = i32> {
        let replicas = self.context.brokers.dir_statuses(&self.view);
        replicas.filter_map(move |(broker, status)| (status == directory).then_some(broker))
    }

    /// Describes min.insync.replicas and its source: `2 required by the topic`.
    pub(crate) fn describe_min_isr(&self) -> String {
        let (min, source) = self.min_isr;
        let resolver = &self.context.min_isr;
        let leader = self.state.leader().0;
        let is_assumed = source == ConfigSource::File
            && resolver.inherited(leader).known().is_some()
            && !resolver.source(leader).1;
        format!("{min} required by {}", if is_assumed { "--assume" } else { source.label() })
    }

    /// The replicas that could become leader.
    // Kafka: ReplicationControlManager's LeaderAcceptor also checks the directory.
    pub(crate) fn leader_candidates(&self) -> LeaderCandidates {
        use DirectoryStatus::{Failed, Lost, OnOtherBroker, Removed};
        let gone = [Lost, Failed, Removed, OnOtherBroker]
            .into_iter()
            .filter(|status| self.has_dir_status(*status));
        let without_disk: BTreeSet<i32> =
            gone.flat_map(|status| self.replicas_with_dir_status(status)).collect();
        let active = |id| {
            self.context.brokers.state(id) == BrokerState::Active && !without_disk.contains(&id)
        };
        LeaderCandidates::new(&self.view, self.context.elr_enabled, active)
    }

    /// The replica that an unclean election would choose, if it is in the ELR and so has all
    /// committed records. Kafka consults the ELR only when the ISR is empty.
    pub(crate) fn lossless_unclean_candidate(&self) -> Option<i32> {
        let first = self.leader_candidates().out_of_sync_active.first().copied();
        first.filter(|id| self.context.elr_enabled && ReplicaSet::new(self.view.elr).contains(*id))
    }

    /// The brokers whose return would give an offline partition a leader.
    pub(crate) fn awaited_brokers(&self) -> Vec<i32> {
        let complete = self.leader_candidates().electable_once_active;
        if complete.is_empty() { self.view.replicas.iter().collect() } else { complete }
    }

    /// Whether it has no leader until a broker is back.
    #[inline]
    pub(crate) fn is_offline_until_start(&self) -> bool {
        if !self.state.is_offline() {
            return false;
        }
        if self.degradation_cause() == DegradationCause::BrokerDown {
            return true;
        }
        !self.leader_candidates().electable_once_active.is_empty()
            && self.lossless_unclean_candidate().is_none()
    }

    /// Whether it lacks one of these brokers: as its leader if it is offline, or else in its ISR.
    pub(crate) fn waits_for_any(&self, brokers: &BTreeSet<i32>) -> bool {
        if !self.state.is_offline() {
            return self.out_of_sync_replicas().any(|id| brokers.contains(&id));
        }
        self.is_offline_until_start()
            && self.awaited_brokers().iter().any(|id| brokers.contains(id))
    }

    /// Whether it has a leader, and lacks a replica whose broker is up.
    #[inline]
    pub(crate) fn has_lagging_replica(&self) -> bool {
        !self.state.is_offline() && self.degradation_cause() == DegradationCause::Unexplained
    }

    pub(crate) fn isr_count(&self) -> i32 {
        i32::try_from(self.state.isr_count()).unwrap_or(i32::MAX)
    }
}
