//! Leader election candidates of a partition.

use crate::image::PartitionView;
use crate::model::availability::ReplicaSet;

/// A partition's replicas grouped by eligibility for leadership. Each list is in replica order.
// Kafka: PartitionChangeBuilder.electAnyLeader and isValidNewLeader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaderCandidates {
    /// Active replicas with all records. The controller elects the first one.
    pub electable: Vec<i32>,
    /// Inactive replicas with all records. Any of them can lead once it is back.
    pub electable_once_active: Vec<i32>,
    /// The last known leader, if no replica is known to have all records.
    pub last_known_leader: Option<i32>,
    /// Active replicas that may lack records. Electing one is an unclean election.
    pub out_of_sync_active: Vec<i32>,
}

impl LeaderCandidates {
    /// Classifies the replicas of a partition. `is_active` says whether a broker is neither fenced
    /// nor in controlled shutdown, `is_elr_enabled` whether eligible leader replicas are enabled.
    pub(crate) fn new(
        view: &PartitionView<'_>,
        is_elr_enabled: bool,
        is_active: impl Fn(i32) -> bool,
    ) -> Self {
        Self::with_failed_brokers(view, is_elr_enabled, is_active, |_| false)
    }

    /// Like [`Self::new`], but assumes that the failed replicas have left the ISR.
    pub(crate) fn with_failed_brokers(
        view: &PartitionView<'_>,
        is_elr_enabled: bool,
        is_active: impl Fn(i32) -> bool,
        has_failed: impl Fn(i32) -> bool,
    ) -> Self {
        let mut all = Self::default();
        let in_sync = ReplicaSet::new(view.isr);
        let eligible = ReplicaSet::new(view.elr);
        // The ELR is used once the ISR is empty, and then includes the replicas that left the ISR.
        let isr_survives = view.isr.iter().any(|id| !has_failed(id));
        for id in view.replicas.iter() {
            let complete = if isr_survives {
                in_sync.contains(id) && !has_failed(id)
            } else {
                in_sync.contains(id) || (is_elr_enabled && eligible.contains(id))
            };
            if complete && is_active(id) {
                all.electable.push(id);
            } else if complete {
                all.electable_once_active.push(id);
            } else if is_active(id) {
                all.out_of_sync_active.push(id);
            }
        }
        // Kafka: PartitionChangeBuilder.canElectLastKnownLeader requires exactly one entry.
        if is_elr_enabled
            && view.isr.is_empty()
            && view.elr.is_empty()
            && view.last_known_elr.len() == 1
        {
            all.last_known_leader = view.last_known_elr.first();
        }
        all
    }
}
