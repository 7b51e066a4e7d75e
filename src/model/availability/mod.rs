//! Whether a partition takes writes, and which replica may become its leader.

pub(crate) mod coordinators;
mod counts;
mod earlier_changes;
mod election;
mod election_loss;
mod handover;
mod leader_continuity;
mod min_isr;
mod offline_cause;
mod pending_truncation;
mod reassignment;
mod replaced_replica;
mod replica_set;
mod unclean_election;

pub use counts::{AvailabilityCounts, PartitionTally};
pub(crate) use election::{LeaderCandidates, Standing, Standings, elect, is_directory_online};
pub(crate) use election_loss::{ElectionLoss, PastElection, PastElections, find_past_elections};
pub(crate) use handover::{Handover, HandoverSearch};
pub(crate) use leader_continuity::find_continuously_led;
pub use min_isr::MinIsrResolver;
pub(crate) use min_isr::{
    MIN_ISR_KEY, highest_unseen_min_isr, inherited_min_isr, is_at_min_isr, is_under_min_isr,
    refuses_writes, required_isr_count, topic_min_isr, workable_min_isrs,
};
pub(crate) use offline_cause::{OfflineCause, describe_absence, has_lost_directory};
pub(crate) use pending_truncation::{
    PartitionKey, PendingTruncation, TruncationCause, find_pending_truncations, is_unclean_election,
};
pub(crate) use reassignment::brokers_awaited_by_reassignment;
pub(crate) use replaced_replica::{DirectoryChange, DirectoryHistory, ReplacedReplica, ReplicaKey};
pub(crate) use replica_set::{ReplicaSet, has_duplicates};
pub(crate) use unclean_election::{UNCLEAN_ELECTION_KEY, UncleanElectionPolicy};
