//! Risks to the records of a partition.

use super::{Action, Difference, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::base::ids::Uuid;
use crate::image::{Image, Partition, Topic};
use crate::model::Id;
use crate::model::availability::{ElectionLoss, MinIsrResolver, refuses_writes};
use std::collections::BTreeSet;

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
                found.add(R::PartitionsAdded);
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
            let target = new.target_replicas();
            let replicas =
                BTreeSet::from_iter(old.image.partition_view(old.partition).replicas.iter());
            found.add_if(target.len() < old.target_replicas().len(), R::ReplicasReduced);
            let keeps_a_replica =
                replicas.is_empty() || target.iter().any(|id| replicas.contains(id));
            found.add_if(same_topic.is_some() && !keeps_a_replica, R::AllReplicasReplaced);
        }
        let [was_lost, is_lost] = difference.old_and_new("directories").map(|value| match value {
            Some(Value::List(all)) => {
                all.iter().filter(|id| **id == Value::Directory(Uuid::LOST)).count()
            }
            _ => 0,
        });
        found.add_if(same_topic.is_some() && is_lost > was_lost, R::ReplicaDirectoryLost);
    }
}
