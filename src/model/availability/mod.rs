//! Whether a partition takes writes, and which replica may become its leader.

mod leader_candidates;
mod min_isr;
mod replica_set;
mod unclean_election;

pub(crate) use leader_candidates::LeaderCandidates;
pub(crate) use min_isr::MIN_ISR_KEY;
pub use min_isr::{AvailabilityCounts, MinIsrResolver};
pub(crate) use replica_set::{ReplicaSet, has_duplicates};
pub(crate) use unclean_election::UncleanElectionPolicy;
