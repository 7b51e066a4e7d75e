//! Leader election candidates of a partition.

use super::Among;
use crate::image::PartitionView;

/// A partition's replicas grouped by eligibility for leadership. Each list is in replica order.
// Kafka: PartitionChangeBuilder.electAnyLeader and isValidNewLeader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Candidates {
    /// Active replicas with all records. The controller elects the first one.
    pub ready: Vec<i32>,
    /// Inactive replicas with all records. Any of them can lead once it is back.
    pub awaited: Vec<i32>,
    /// The last known leader, if no replica is known to have all records.
    pub last_known: Option<i32>,
    /// Active replicas that may lack records. Electing one is an unclean election.
    pub unclean: Vec<i32>,
}

impl Candidates {
    /// Classifies the replicas of a partition. `active` says whether a broker is neither fenced nor in controlled
    /// shutdown, `elr` whether eligible leader replicas are enabled.
    pub fn of(view: &PartitionView<'_>, elr: bool, active: impl Fn(i32) -> bool) -> Self {
        Self::without(view, elr, active, |_| false)
    }

    /// Like `of`, but assumes that the `gone` replicas have left the ISR.
    pub fn without(
        view: &PartitionView<'_>,
        elr: bool,
        active: impl Fn(i32) -> bool,
        gone: impl Fn(i32) -> bool,
    ) -> Self {
        let mut all = Self::default();
        let (in_sync, eligible) = (Among::of(view.isr), Among::of(view.elr));
        // The ELR is used once the ISR is empty, and then includes the replicas that left the ISR.
        let some_stay = view.isr.iter().any(|id| !gone(id));
        for id in view.replicas.iter() {
            let complete = match some_stay {
                true => in_sync.has(id) && !gone(id),
                false => in_sync.has(id) || (elr && eligible.has(id)),
            };
            match (complete, active(id)) {
                (true, true) => all.ready.push(id),
                (true, false) => all.awaited.push(id),
                (false, true) => all.unclean.push(id),
                (false, false) => {}
            }
        }
        // Kafka: PartitionChangeBuilder.canElectLastKnownLeader requires exactly one entry.
        if elr && view.isr.is_empty() && view.elr.is_empty() && view.last_known_elr.len() == 1 {
            all.last_known = view.last_known_elr.first();
        }
        all
    }
}
