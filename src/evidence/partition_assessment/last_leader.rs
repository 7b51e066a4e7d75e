//! The last leader of a partition, and what its followers prove about its log.

use super::ReplicaCopy;
use crate::base::ids::Epoch;
use crate::evidence::inventory::Inventory;
use crate::image::PartitionView;
use itertools::Itertools as _;

/// The broker that leads a partition where the metadata ends, or did until it went offline.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LastLeader {
    pub(crate) broker: i32,
    /// No other broker has written messages with this epoch.
    pub(crate) epoch: Epoch,
}

impl LastLeader {
    pub(crate) fn of(view: &PartitionView<'_>) -> Option<Self> {
        let epoch = view.partition.leader_epoch();
        if !view.partition.is_offline() {
            return Some(Self { broker: view.partition.leader().0, epoch });
        }

        // Kafka: PartitionChangeBuilder keeps it as the last member of the ISR, or else as the last
        // known leader. Its loss takes one epoch.
        let kept = if view.isr.is_empty() { view.last_known_elr } else { view.isr };
        let broker = kept.iter().exactly_one().ok()?;
        Some(Self { broker, epoch: Epoch(epoch.0.checked_sub(1)?) })
    }

    /// A follower never has more than the leader that it fetched from, so that leader has lost the
    /// rest. Of a leader that may still be running, we may only have an earlier copy.
    pub(super) fn mark_lost_tail(self, inventory: &Inventory<'_>, copies: &mut [ReplicaCopy<'_>]) {
        let in_use = copies.iter().filter(|copy| copy.dir.suffix.is_none());
        let of_epoch = in_use.filter(|copy| copy.last_epoch == Some(self.epoch));
        let Some(fetched) = of_epoch.map(|copy| copy.end).max() else { return };

        for copy in copies {
            if copy.broker == self.broker
                && copy.dir.suffix.is_none()
                && copy.former_end < fetched
                && inventory.brokers[&copy.broker].node.is_known_to_be_down()
            {
                copy.former_end = fetched;
            }
        }
    }
}
