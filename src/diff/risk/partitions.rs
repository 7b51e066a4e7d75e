//! Risks to the records of a partition.

use super::config_view::ConfigView;
use super::{
    Action, Assumption, Difference, MIN_SAFE_COPIES, RiskAssessor, RiskCode as R, RiskList, Value,
};
use crate::base::ids::Uuid;
use crate::base::lazy::get_or_init_parallel;
use crate::image::BrokerList;
use crate::model::availability::{
    DirectoryChange, ElectionLoss, MIN_ISR_KEY, PastElection, highest_unseen_min_isr,
};
use crate::model::effective_configs::{Config, ConfigSource, NO_NODE};
use crate::model::known::{Known, KnownPartition, KnownState, NotKnown};
use crate::model::{FieldChange, Id};
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The field that stands for an unclean election from which the partition has recovered. It is
/// selected with the recovery state.
pub(in crate::diff) const PAST_ELECTION_FIELD: &str = "leaderRecoveryState.electedAt";

impl RiskAssessor<'_> {
    /// Adds [`PAST_ELECTION_FIELD`], if the log has such an election between the two states.
    pub(in crate::diff) fn add_past_election(&self, difference: &mut Difference) {
        let Id::Partition(topic, number) = difference.id else { return };
        let had_election = difference.old_and_new_numbers("leaderEpoch")[1] > Some(0);
        if !had_election || self.is_cross_cluster || self.before.offset() >= self.after.offset() {
            return;
        }

        let Ok(Some(new)) = self.after.partition(topic, number) else { return };
        let is_evident = difference.field("leaderRecoveryState").is_some()
            && !matches!(new.election_loss(), Ok(None | Some(ElectionLoss::Nothing)));
        if !is_evident && let Some(election) = self.past_election(new) {
            difference.fields.push(FieldChange {
                name: PAST_ELECTION_FIELD.into(),
                before: None,
                after: Some(Value::Time(election.time)),
                is_volatile: false,
            });
        }
    }

    fn past_election(&self, partition: KnownPartition<'_>) -> Option<&PastElection> {
        let find = || self.derived_after.elections_since(&self.derived_before);
        let all = get_or_init_parallel(&self.past_elections, find);
        all.get(&(partition.topic().id(), partition.id()))
    }

    pub(super) fn assess_partition(
        &self,
        difference: &Difference,
        topic: Uuid,
        number: i32,
        found: &mut RiskList,
    ) -> Known<()> {
        let Some(new) = self.after.partition(topic, number)? else {
            found.add(self.rate_removed_partition(difference, topic)?);
            return Ok(());
        };
        found.add_if(difference.action == Action::Recreated, R::TopicRecreated);

        let former_topic = difference.former_id.as_ref().and_then(Id::topic).unwrap_or(topic);
        let old = self.before.partition(former_topic, number)?;
        // For a different topic with the same name, only the replica count is comparable.
        let same_topic = if difference.former_id.is_none() { old } else { None };

        let [was_lost, is_lost] = difference.old_and_new("directories").map(|value| match value {
            Some(Value::List(all)) => {
                all.iter().filter(|id| **id == Value::Directory(Uuid::LOST)).count()
            }
            _ => 0,
        });
        found.add_if(same_topic.is_some() && is_lost > was_lost, R::ReplicaDirectoryLost);

        let differs = |name: &str| difference.field(name).is_some();
        let mut rated = assess_leader(difference, new, found);
        if differs(PAST_ELECTION_FIELD) {
            match self.past_election(new).map(|election| election.loss) {
                Some(ElectionLoss::Possible) => found.add(R::UncleanElection),
                _ => rated = Err(NotKnown),
            }
        }
        if difference.action == Action::Added {
            rated = rated.and(self.assess_added_partition(new, found));
        }
        if differs("isr") {
            rated = rated.and(self.assess_isr(same_topic, new, found));
        }
        if let Some(old) = same_topic
            && differs("directories")
            && !self.is_cross_cluster
        {
            rated = rated.and(self.assess_directories(old, new, found));
        }
        let Some(old) = old else { return rated };
        if self.has_unseen_factor(new.topic()) {
            self.assess_unseen_replica_count(old.target_replicas()?.len(), found);
        } else if differs("replicas") || differs("removingReplicas") {
            rated = rated.and(self.assess_replicas(old, new, same_topic.is_some(), found));
        }
        rated
    }

    /// A partition shares the risk of its topic, or a selection without the topic would pass as
    /// harmless.
    fn rate_removed_partition(&self, difference: &Difference, topic: Uuid) -> Known<R> {
        if self.after.topic(topic)?.is_some() {
            return Ok(R::PartitionRemoved);
        }
        let Some(name) = &difference.topic_name else { return Ok(R::TopicRemoved) };
        Ok(match self.topic_after(name)? {
            None => R::TopicRemoved,
            Some(_) if self.is_cross_cluster => R::PartitionRemoved,
            Some(_) => R::TopicRecreated,
        })
    }

    /// Calls `rate` with the min ISR of a partition in the second state, or with each that it may
    /// have.
    pub(super) fn for_each_min_isr(
        &self,
        partition: KnownPartition<'_>,
        found: &mut RiskList,
        rate: impl Fn(i32, &mut RiskList) -> Known<()>,
    ) -> Known<()> {
        let min_isr = min_isr_of(partition, &self.derived_after, &self.configs_after)?;
        rate_each_min_isr(&min_isr, partition, found, rate)
    }

    fn assess_directories(
        &self,
        old: KnownPartition<'_>,
        new: KnownPartition<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        let former: BTreeMap<i32, Uuid> =
            old.list(BrokerList::Replicas)?.iter().zip(old.directories()?.iter()).collect();
        let replicas = new.list(BrokerList::Replicas)?;
        let is_only_replica = former.len() == 1 && replicas.len() == 1;

        for (broker, directory) in replicas.iter().zip(new.directories()?.iter()) {
            let Some(&former_directory) = former.get(&broker) else { continue };
            let change = DirectoryChange { old: former_directory, new: directory };
            if change.old == change.new
                || change.old.is_reserved()
                || !change.is_replacement(&self.after.log_dirs(broker)?.unwrap_or_default())
            {
                continue;
            }

            // Two states look the same if the replica was moved before its old disk was removed,
            // or has caught up with another leader. Only the records in between tell those apart.
            let history =
                get_or_init_parallel(&self.directory_history, || self.after.directory_history());
            let replaced = history.replaced_replica((new.topic().id(), new.id(), broker));
            if replaced.is_some_and(|it| it.offset > Some(self.before.offset())) {
                found.add(R::DirectoryReplaced);
            } else if is_only_replica && !history.is_complete_after(self.before.offset()) {
                let reason = "the only replica is in a new log directory, so its records are lost \
                              unless it was moved or copied there";
                found.add_with_reason(R::DirectoryReplaced, reason);
            }
        }
        Ok(())
    }

    fn assess_isr(
        &self,
        old: Option<KnownPartition<'_>>,
        new: KnownPartition<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        if self.has_unseen_factor(new.topic()) {
            return self.assess_new_isr(new, found);
        }
        let in_sync = new.isr_count()?;
        if let Some(old) = old {
            found.add_if(in_sync < old.isr_count()?, R::IsrShrunk);
        }

        // With all replicas in sync, the min ISR need not be known.
        if new.refuses_writes(i32::MAX) == Ok(false) {
            return Ok(());
        }
        self.for_each_min_isr(new, found, |min, found| {
            if !new.refuses_writes(min)? {
                return Ok(());
            }
            if let Some(old) = old
                && self.refused_writes_before(old, min)?
            {
                return Ok(());
            }
            found.add_with_details(R::UnderMinIsr, format!("{in_sync} of the {min} required"));
            Ok(())
        })
    }

    /// If its former min ISR is unseen, it is taken to be the `current` one.
    fn refused_writes_before(&self, old: KnownPartition<'_>, current: i32) -> Known<bool> {
        if old.refuses_writes(i32::MAX) == Ok(false) {
            return Ok(false);
        }
        let former = min_isr_of(old, &self.derived_before, &self.configs_before)?;
        old.refuses_writes(former.known().copied().unwrap_or(current))
    }

    fn assess_replicas(
        &self,
        old: KnownPartition<'_>,
        new: KnownPartition<'_>,
        is_same_topic: bool,
        found: &mut RiskList,
    ) -> Known<()> {
        let former = old.target_replicas()?;
        let target = new.target_replicas()?;
        if target.len() < former.len().min(MIN_SAFE_COPIES) {
            found.add(R::ReplicasReduced);
        } else if target.len() < former.len() {
            found.add(R::ReplicationLowered);
            self.for_each_min_isr(new, found, |min_isr, found| {
                let needs_all = usize::try_from(min_isr).is_ok_and(|min| min >= target.len());
                found.add_if(needs_all, R::MinIsrAboveReplicas);
                Ok(())
            })?;
        }
        if !is_same_topic {
            return Ok(());
        }

        let replicas = old.list(BrokerList::Replicas)?;
        let keeps_a_replica = replicas.is_empty() || replicas.iter().any(|id| target.contains(&id));
        found.add_if(!keeps_a_replica, R::AllReplicasReplaced);

        if target.len() > 1 {
            self.assess_racks(&former, &target, new, found)?;
        }
        Ok(())
    }

    fn assess_racks(
        &self,
        former: &[i32],
        target: &[i32],
        new: KnownPartition<'_>,
        found: &mut RiskList,
    ) -> Known<()> {
        let Some(left) = left_after_rack_loss(target, &self.derived_after)? else { return Ok(()) };
        // With one replica in each rack, losing a rack is no worse than losing a broker.
        if left + 1 >= target.len() {
            return Ok(());
        }
        let Some(left_before) = left_after_rack_loss(former, &self.derived_before)? else {
            return Ok(());
        };

        if left == 0 {
            found.add_if(left_before > 0, R::SingleRack);
        } else if left < left_before {
            self.for_each_min_isr(new, found, |min_isr, found| {
                let required = usize::try_from(min_isr).unwrap_or(0);
                found.add_if(left < required && required <= left_before, R::RackToleranceLost);
                Ok(())
            })?;
        }
        Ok(())
    }
}

/// The min ISR of a partition on its leader.
fn min_isr_of(
    partition: KnownPartition<'_>,
    state: &KnownState<'_>,
    configs: &ConfigView<'_>,
) -> Known<Config<i32>> {
    let (value, source) = state.min_isr(partition)?;
    if source < ConfigSource::BrokerStatic {
        return Ok(value.into());
    }
    Ok(configs.inherited_min_isr(partition.leader().unwrap_or(NO_NODE)).clone())
}

pub(super) fn rate_each_min_isr(
    min_isr: &Config<i32>,
    partition: KnownPartition<'_>,
    found: &mut RiskList,
    rate: impl Fn(i32, &mut RiskList) -> Known<()>,
) -> Known<()> {
    if let Some(known) = min_isr.known() {
        return rate(*known, found);
    }

    if min_isr.could_be_any() {
        found.assume(Assumption::MinIsrBound);
    }
    let candidates = min_isr.among(1..=highest_unseen_min_isr(partition.replication_factor()?));
    let describe = |meant: &[&i32], _: &[&i32]| {
        let values = meant.iter().sorted().join(" or ");
        format!("{} {MIN_ISR_KEY} is {values}", min_isr.describe_owner())
    };
    found.rate_each(&candidates, describe, |value, found| rate(*value, found))
}

fn assess_leader(
    difference: &Difference,
    new: KnownPartition<'_>,
    found: &mut RiskList,
) -> Known<()> {
    if difference.field("leader").is_some() {
        found.add_if(new.is_offline()?, R::PartitionOffline);
    }
    if difference.field("leaderRecoveryState").is_some()
        && let Some(loss) = new.election_loss()?
    {
        found.add_if(loss != ElectionLoss::Nothing, R::UncleanElection);
    }
    Ok(())
}

/// How many of these brokers are outside the rack that has the most. `None` if one has no rack.
fn left_after_rack_loss(brokers: &[i32], state: &KnownState<'_>) -> Known<Option<usize>> {
    let mut racks = Vec::with_capacity(brokers.len());
    for broker in brokers {
        let Some(rack) = state.rack(*broker)? else { return Ok(None) };
        racks.push(rack);
    }
    racks.sort_unstable();
    let most = racks.into_iter().dedup_with_count().map(|(count, _)| count).max();
    Ok(most.map(|most| brokers.len() - most))
}
