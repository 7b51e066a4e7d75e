//! What the partition data shows of replicas that were down during an election which may have lost
//! messages.

use super::{PartitionAssessment, ReplicaCopy};
use crate::base::ids::Epoch;
use crate::evidence::Cluster;
use crate::evidence::inventory::{Inventory, Presence};
use crate::image::Image;
use crate::model::availability::{PendingTruncation, ReplicaKey};
use std::collections::{BTreeMap, BTreeSet};

impl Cluster {
    /// Those of the `pending` replicas whose files show that they have nothing to truncate.
    pub(crate) fn replicas_with_nothing_to_truncate(
        &self,
        pending: &BTreeMap<ReplicaKey, PendingTruncation>,
        image: &Image,
    ) -> BTreeSet<ReplicaKey> {
        let mut found = BTreeSet::new();
        if pending.is_empty() {
            return found;
        }

        let inventory = Inventory::new(self, image);
        for (&key, truncation) in pending {
            let (topic_id, partition, broker) = key;
            let Some(topic) = image.topics().by_id(topic_id) else { continue };
            if !inventory.brokers.contains_key(&broker) {
                continue;
            }

            let assessment = inventory.assess(topic.name(), topic_id, partition);
            if has_nothing_to_truncate(&assessment, broker, truncation.last_old_epoch) {
                found.insert(key);
            }
        }
        found
    }
}

fn has_nothing_to_truncate(
    assessment: &PartitionAssessment<'_>,
    broker: i32,
    last_old_epoch: Epoch,
) -> bool {
    let Some(replica) = assessment.replicas.iter().find(|it| it.broker == broker) else {
        return false;
    };
    let Some(copy) = &replica.copy else { return replica.presence == Presence::Gone };
    if copy.is_outdated || !copy.replaced_tail.is_empty() {
        return false;
    }

    // It has no messages, or it has already fetched some from the new leader.
    if copy.holds.is_empty() || copy.last_epoch > Some(last_old_epoch) {
        return true;
    }

    // A copy of the leader from before the election does not show what the leader has now.
    let is_current = |other: &&ReplicaCopy<'_>| other.highest_epoch() > Some(last_old_epoch);
    let in_sync = assessment.replicas.iter().filter(|it| it.is_in_sync);
    let mut leaders = in_sync.filter_map(|it| it.copy.as_ref()).filter(is_current);
    leaders.any(|leader| copy.offsets_diverging_from(leader, Some(last_old_epoch)).is_empty())
}
