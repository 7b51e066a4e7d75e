//! Risks to the records of a partition.

use super::{Action, Difference, MIN_SAFE_COPIES, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::base::ids::Uuid;
use crate::image::{Image, Partition, Topic};
use crate::model::Id;
use crate::model::availability::{ElectionLoss, MinIsrResolver, refuses_writes};
use std::collections::HashMap;

/// A partition in one of the two states.
struct PartitionState<'a> {
    image: &'a Image,
    topic: &'a Topic,
    partition: &'a Partition,
}

impl<'a> PartitionState<'a> {
    fn find(image: &'a Image, topic: Uuid, number: i32) -> Option<Self> {
        let topic = image.topics().by_id(topic)?;
        Some(Self { image, topic, partition: topic.partition(number)? })
    }

    fn target_replicas(&self) -> Vec<i32> {
        self.image.partition_view(self.partition).target_replicas()
    }

    /// Its min.insync.replicas, if it refuses writes because of that.
    fn unmet_min_isr(&self, min_isr: &MinIsrResolver<'_>) -> Option<i32> {
        let (min, _) = min_isr.for_partition(self.topic, self.partition);
        refuses_writes(self.partition, min, self.image).then_some(min)
    }
}

impl RiskAssessor<'_> {
    pub(super) fn assess_partition(
        &self,
        difference: &Difference,
        topic: Uuid,
        number: i32,
        found: &mut RiskList,
    ) {
        // A partition shares the risk of its topic, or a selection without the topic would pass as
        // harmless.
        let Some(new) = PartitionState::find(self.after, topic, number) else {
            let topics = self.after.topics();
            let has_same_name_topic =
                difference.topic_name.as_ref().is_some_and(|name| topics.by_name(name).is_some());
            if topics.by_id(topic).is_some() || (has_same_name_topic && self.is_cross_cluster) {
                return found.add(R::PartitionRemoved);
            }
            return found.add(if has_same_name_topic {
                R::TopicRecreated
            } else {
                R::TopicRemoved
            });
        };
        found.add_if(difference.action == Action::Recreated, R::TopicRecreated);
        if difference.action == Action::Added {
            let topics = self.before.topics();
            let has_same_name_topic = topics.by_name(new.topic.name()).is_some();
            if topics.by_id(topic).is_some() || (has_same_name_topic && self.is_cross_cluster) {
                // The coordinators' topics are compacted too.
                let is_keyed = self.has_policy(new.topic, new.partition.leader().0, "compact");
                found.add(if is_keyed { R::KeyedPartitionsAdded } else { R::PartitionsAdded });
            }
        }
        let former_topic = difference.former_id.as_ref().and_then(Id::topic).unwrap_or(topic);
        let old = PartitionState::find(self.before, former_topic, number);
        // For a different topic with the same name, only the replica count is comparable.
        let same_topic = if difference.former_id.is_none() { old.as_ref() } else { None };

        let differs = |name: &str| difference.field(name).is_some();
        found.add_if(differs("leader") && new.partition.is_offline(), R::PartitionOffline);
        found.add_if(
            differs("leaderRecoveryState")
                && ElectionLoss::cannot_be_ruled_out(new.partition, self.after.records()),
            R::UncleanElection,
        );
        if differs("isr") {
            let in_sync = new.partition.isr_count();
            if let Some(min) = new.unmet_min_isr(self.derived_after.min_isr())
                && same_topic
                    .is_none_or(|old| old.unmet_min_isr(self.derived_before.min_isr()).is_none())
            {
                found.add_with_details(R::UnderMinIsr, format!("{in_sync} of the {min} required"));
            }
            found.add_if(
                same_topic.is_some_and(|old| in_sync < old.partition.isr_count()),
                R::IsrShrunk,
            );
        }
        if let Some(old) = &old
            && (differs("replicas") || differs("removingReplicas"))
        {
            self.assess_replicas(old, &new, same_topic.is_some(), found);
        }
        let [was_lost, is_lost] = difference.old_and_new("directories").map(|value| match value {
            Some(Value::List(all)) => {
                all.iter().filter(|id| **id == Value::Directory(Uuid::LOST)).count()
            }
            _ => 0,
        });
        found.add_if(same_topic.is_some() && is_lost > was_lost, R::ReplicaDirectoryLost);
    }

    fn assess_replicas(
        &self,
        old: &PartitionState<'_>,
        new: &PartitionState<'_>,
        is_same_topic: bool,
        found: &mut RiskList,
    ) {
        let former = old.target_replicas();
        let target = new.target_replicas();
        if target.len() < former.len() {
            let is_too_few = target.len() < MIN_SAFE_COPIES;
            found.add(if is_too_few { R::ReplicasReduced } else { R::ReplicationLowered });

            let (min_isr, _) = self.derived_after.min_isr().for_partition(new.topic, new.partition);
            let needs_all = usize::try_from(min_isr).is_ok_and(|min| min >= target.len());
            found.add_if(needs_all && !is_too_few, R::MinIsrAboveReplicas);
        }
        if !is_same_topic {
            return;
        }

        let replicas = old.image.partition_view(old.partition).replicas;
        let keeps_a_replica = replicas.is_empty() || replicas.iter().any(|id| target.contains(&id));
        found.add_if(!keeps_a_replica, R::AllReplicasReplaced);

        let [old_racks, new_racks] = self.racks();
        if target.len() > 1 && is_in_one_rack(&target, new_racks) == Some(true) {
            found.add_if(is_in_one_rack(&former, old_racks) == Some(false), R::SingleRack);
        }
    }

    pub(super) fn assess_new_topic(&self, id: Uuid, found: &mut RiskList) {
        let Some(topic) = self.after.topics().by_id(id) else { return };
        let Some(partition) = topic.partitions().iter().next() else { return };
        let replicas = partition.replica_count();
        let could_be_safe = self.after.cluster().brokers().len() >= MIN_SAFE_COPIES;
        found.add_if(replicas == 1 && could_be_safe, R::SingleReplica);

        // A topic with fewer replicas than its min.insync.replicas may never take a write.
        let (required, _) = self.derived_after.min_isr().for_partition(topic, partition);
        if usize::try_from(required).is_ok_and(|required| replicas < required)
            && refuses_writes(partition, required, self.after)
        {
            found
                .add_with_details(R::UnderMinIsr, format!("{replicas} of the {required} required"));
        }
    }
}

/// `None` if it depends on a broker without a rack.
fn is_in_one_rack(brokers: &[i32], racks: &HashMap<i32, String>) -> Option<bool> {
    let (first, others) = brokers.split_first()?;
    let rack = racks.get(first)?;
    for broker in others {
        if racks.get(broker)? != rack {
            return Some(false);
        }
    }
    Some(true)
}
