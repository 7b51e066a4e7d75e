//! The election of a partition's leader. The rules, `whatif` and the prediction of a start all use
//! this one model, and differ only in which brokers are up.
// Kafka: PartitionChangeBuilder.electAnyLeader, isValidNewLeader and canElectLastKnownLeader.

use crate::base::ids::Uuid;
use crate::image::PartitionView;
use crate::model::availability::ReplicaSet;

impl PartitionView<'_> {
    /// The members of the ELR that still have a replica.
    // Kafka: PartitionChangeBuilder.maybePopulateTargetElr also adds the replicas that a
    // reassignment removes, if the new ISR is below min ISR.
    pub(crate) fn eligible_replicas(&self) -> impl Iterator<Item = i32> {
        let replicas = ReplicaSet::new(self.replicas);
        self.elr.iter().filter(move |id| replicas.contains(*id))
    }
}

/// What the controller knows about the messages of a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    InSync,
    /// It has left the ISR with all committed messages (KIP-966).
    Eligible,
    /// It was the leader when the ISR and the ELR became empty.
    LastKnownLeader,
    OutOfSync,
}

impl Standing {
    /// Whether such a replica is elected without an unclean election. `has_isr` says whether any
    /// replica is left in the ISR.
    #[inline]
    pub(crate) fn is_electable(self, has_isr: bool) -> bool {
        match self {
            Self::InSync => true,
            Self::Eligible | Self::LastKnownLeader => !has_isr,
            Self::OutOfSync => false,
        }
    }
}

/// The replica that the controller elects among the `active` ones, which are in replica order.
#[inline]
pub(crate) fn elect<T>(
    mut active: impl Iterator<Item = (T, Standing)> + Clone,
    has_isr: bool,
    allows_unclean: bool,
) -> Option<T> {
    let mut elected = active.clone().find(|(_, standing)| standing.is_electable(has_isr));
    if elected.is_none() && allows_unclean {
        elected = active.next();
    }
    elected.map(|(replica, _)| replica)
}

/// Whether the controller takes a replica's directory to be working, which its election requires.
/// `registered` are the log directories that the broker's registration has left.
// Kafka: DirectoryId.isOnline, as called by ReplicationControlManager's LeaderAcceptor.
#[inline]
pub(crate) fn is_directory_online(directory: Uuid, registered: impl Iterator<Item = Uuid>) -> bool {
    match directory {
        Uuid::ZERO | Uuid::UNASSIGNED => true,
        Uuid::LOST => false,
        _ => {
            let mut registered = registered.peekable();
            registered.peek().is_none() || registered.any(|id| id == directory)
        }
    }
}

/// The standing of each replica of one partition.
pub(crate) struct Standings<'a> {
    isr: ReplicaSet<'a>,
    /// `None` if it is empty, or if the feature is off.
    elr: Option<ReplicaSet<'a>>,
    /// Set only if the ISR is empty.
    last_known_leader: Option<i32>,
}

impl<'a> Standings<'a> {
    #[inline]
    pub(crate) fn new(view: &PartitionView<'a>, is_elr_enabled: bool) -> Self {
        let mut standings =
            Self { isr: ReplicaSet::new(view.isr), elr: None, last_known_leader: None };
        if is_elr_enabled && !view.elr.is_empty() {
            standings.elr = Some(ReplicaSet::new(view.elr));
        }
        if is_elr_enabled && view.isr.is_empty() && view.last_known_elr.len() == 1 {
            standings.last_known_leader = view.last_known_elr.first();
        }
        standings
    }

    #[inline]
    pub(crate) fn of(&self, broker: i32) -> Standing {
        if self.isr.contains(broker) {
            return Standing::InSync;
        }
        match &self.elr {
            Some(elr) if elr.contains(broker) => Standing::Eligible,
            None if self.last_known_leader == Some(broker) => Standing::LastKnownLeader,
            _ => Standing::OutOfSync,
        }
    }

    /// The standings once every broker in the ELR has restarted after an unclean shutdown.
    pub(crate) fn without_elr(self) -> Self {
        Self { elr: None, ..self }
    }
}

/// A partition's replicas grouped by eligibility for leadership. Each list is in replica order.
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
        let standings = Standings::new(view, is_elr_enabled);
        let has_isr = view.isr.iter().any(|id| !has_failed(id));
        for id in view.replicas.iter() {
            let standing = match standings.of(id) {
                // The last replicas to leave the ISR are still complete.
                Standing::InSync if has_failed(id) => Standing::Eligible,
                standing => standing,
            };
            if standing == Standing::LastKnownLeader {
                all.last_known_leader = Some(id);
            }

            let complete = standing.is_electable(has_isr) && standing != Standing::LastKnownLeader;
            if complete && is_active(id) {
                all.electable.push(id);
            } else if complete {
                all.electable_once_active.push(id);
            } else if is_active(id) {
                all.out_of_sync_active.push(id);
            }
        }
        all
    }
}
