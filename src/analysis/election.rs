//! Who may lead a partition.

use super::Among;
use crate::image::PartitionView;

/// The replicas of a partition by whether they may lead it, each list in the order of the replicas.
// Kafka: PartitionChangeBuilder.electAnyLeader and isValidNewLeader.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Candidates {
    /// Those that have all records and are active: a controller elects the first of them.
    pub ready: Vec<i32>,
    /// Those that have all records and are not active: one that comes back may lead.
    pub awaited: Vec<i32>,
    /// Who led last, when nobody is known to have all records.
    pub last_known: Option<i32>,
    /// Those that are active and lack records: to elect one is an unclean election.
    pub unclean: Vec<i32>,
}

impl Candidates {
    /// Sorts the replicas of a partition. `active` says whether a broker is neither fenced nor in
    /// controlled shutdown, `elr` whether eligible leader replicas are in force.
    pub fn of(view: &PartitionView<'_>, elr: bool, active: impl Fn(i32) -> bool) -> Self {
        Self::without(view, elr, active, |_| false)
    }

    /// The same once some replicas are gone, which makes them leave the ISR.
    pub fn without(
        view: &PartitionView<'_>,
        elr: bool,
        active: impl Fn(i32) -> bool,
        gone: impl Fn(i32) -> bool,
    ) -> Self {
        let mut all = Self::default();
        let (in_sync, eligible) = (Among::of(view.isr), Among::of(view.elr));
        // The ELR counts when the ISR is empty, and those that left the ISR are in it then.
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
        // Kafka: PartitionChangeBuilder.canElectLastKnownLeader: of several none is the last leader.
        if elr && view.isr.is_empty() && view.elr.is_empty() && view.last_known_elr.len() == 1 {
            all.last_known = view.last_known_elr.first();
        }
        all
    }
}
