//! Risks to the records of a partition.

use super::{Difference, RiskAssessor, RiskCode as R, RiskList, Value};
use crate::base::ids::Uuid;
use crate::image::{Image, Partition, Topic};
use crate::model::Id;
use crate::model::analysis::MinIsr;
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

    /// The replicas that remain after any reassignment.
    fn target_replicas(&self) -> Vec<i32> {
        let view = self.image.partition(self.partition);
        let removing: BTreeSet<i32> = view.removing.iter().collect();
        view.replicas.iter().filter(|id| !removing.contains(id)).collect()
    }

    /// Its min.insync.replicas, if it has a leader but fewer in-sync replicas than that.
    fn unmet_min_isr(&self, min_isr: &MinIsr<'_>) -> Option<usize> {
        let min = usize::try_from(min_isr.value(self.topic, self.partition).0).ok()?;
        (self.partition.isr_count() < min && !self.partition.is_offline()).then_some(min)
    }
}

pub(super) fn assess_partition(
    difference: &Difference,
    topic: Uuid,
    number: i32,
    assessor: &RiskAssessor<'_>,
    found: &mut RiskList,
) {
    let Some(new) = PartitionState::find(assessor.after, topic, number) else {
        // A deleted or recreated topic is reported at the topic level.
        return found.add_if(assessor.after.topics().by_id(topic).is_some(), R::PartitionRemoved);
    };
    let old = PartitionState::find(
        assessor.before,
        difference.former_id.as_ref().and_then(Id::topic).unwrap_or(topic),
        number,
    );
    // For a different topic with the same name, only the replica count is comparable.
    let same_topic = old.as_ref().filter(|_| difference.former_id.is_none());
    let differs = |name: &str| difference.field(name).is_some();
    found.add_if(differs("leader") && new.partition.is_offline(), R::PartitionOffline);
    found.add_if(differs("leaderRecoveryState") && new.partition.is_recovering(), R::UncleanElection);
    if differs("isr") {
        let in_sync = new.partition.isr_count();
        if let Some(min) = new.unmet_min_isr(assessor.min_isr_after())
            && same_topic.is_none_or(|old| old.unmet_min_isr(assessor.min_isr_before()).is_none())
        {
            found.add_with(R::UnderMinIsr, format!("{in_sync} of the {min} required"));
        }
        found.add_if(same_topic.is_some_and(|old| in_sync < old.partition.isr_count()), R::IsrShrunk);
    }
    if let Some(old) = old.as_ref().filter(|_| differs("replicas") || differs("removingReplicas")) {
        let (target, replicas) =
            (new.target_replicas(), BTreeSet::from_iter(old.image.partition(old.partition).replicas.iter()));
        found.add_if(target.len() < old.target_replicas().len(), R::ReplicasLost);
        let keeps_a_replica = replicas.is_empty() || target.iter().any(|id| replicas.contains(id));
        found.add_if(same_topic.is_some() && !keeps_a_replica, R::ReplicasReplaced);
    }
    if let Some(field) = difference.field("directories").filter(|_| same_topic.is_some()) {
        let lost = |value: &Option<Value>| match value {
            Some(Value::List(all)) => all.iter().filter(|id| **id == Value::Directory(Uuid::LOST)).count(),
            _ => 0,
        };
        found.add_if(lost(&field.after) > lost(&field.before), R::ReplicaDirectoryLost);
    }
}
