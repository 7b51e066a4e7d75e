//! Risks to the records of a partition.

use super::{Difference, Found, RiskCode as R, Risks, Value};
use crate::analysis::MinIsr;
use crate::ids::Uuid;
use crate::image::{Image, Partition, Topic};
use crate::model::Id;
use std::collections::BTreeSet;

/// A partition in one of the two states.
struct Side<'a> {
    image: &'a Image,
    topic: &'a Topic,
    partition: &'a Partition,
}

impl<'a> Side<'a> {
    fn find(image: &'a Image, topic: Uuid, number: i32) -> Option<Self> {
        let topic = image.topics().by_id(topic)?;
        Some(Self { image, topic, partition: topic.partition(number)? })
    }

    /// The replicas that remain after any reassignment.
    fn target(&self) -> Vec<i32> {
        let view = self.image.partition(self.partition);
        let leaving: BTreeSet<i32> = view.removing.iter().collect();
        view.replicas.iter().filter(|id| !leaving.contains(id)).collect()
    }

    /// Its min.insync.replicas, if it has a leader but fewer in-sync replicas than that.
    fn unmet_min_isr(&self, min_isr: &MinIsr<'_>) -> Option<usize> {
        let min = usize::try_from(min_isr.value(self.topic, self.partition).0).ok()?;
        (self.partition.isr_count() < min && !self.partition.is_offline()).then_some(min)
    }
}

pub(super) fn partition(difference: &Difference, topic: Uuid, number: i32, risks: &Risks<'_>, found: &mut Found) {
    let Some(new) = Side::find(risks.after, topic, number) else {
        // A deleted or recreated topic is reported at the topic level.
        return found.add_if(risks.after.topics().by_id(topic).is_some(), R::PartitionRemoved);
    };
    let old = Side::find(risks.before, difference.former.as_ref().and_then(Id::topic).unwrap_or(topic), number);
    // For a different topic with the same name, only the replica count is comparable.
    let same = old.as_ref().filter(|_| difference.former.is_none());
    let differs = |name: &str| difference.field(name).is_some();
    found.add_if(differs("leader") && new.partition.is_offline(), R::PartitionOffline);
    found.add_if(differs("leaderRecoveryState") && new.partition.is_recovering(), R::UncleanElection);
    if differs("isr") {
        let in_sync = new.partition.isr_count();
        if let Some(min) = new.unmet_min_isr(risks.min_isr_after())
            && same.is_none_or(|old| old.unmet_min_isr(risks.min_isr_before()).is_none())
        {
            found.add_with(R::UnderMinIsr, format!("{in_sync} of the {min} required"));
        }
        found.add_if(same.is_some_and(|old| in_sync < old.partition.isr_count()), R::IsrShrunk);
    }
    if let Some(old) = old.as_ref().filter(|_| differs("replicas") || differs("removingReplicas")) {
        let (target, replicas) =
            (new.target(), BTreeSet::from_iter(old.image.partition(old.partition).replicas.iter()));
        found.add_if(target.len() < old.target().len(), R::ReplicasLost);
        let stays = replicas.is_empty() || target.iter().any(|id| replicas.contains(id));
        found.add_if(same.is_some() && !stays, R::ReplicasReplaced);
    }
    if let Some(field) = difference.field("directories").filter(|_| same.is_some()) {
        let lost = |value: &Option<Value>| match value {
            Some(Value::List(all)) => all.iter().filter(|id| **id == Value::Directory(Uuid::LOST)).count(),
            _ => 0,
        };
        found.add_if(lost(&field.after) > lost(&field.before), R::ReplicaDirectoryLost);
    }
}
