//! What Kafka would do with the evidence: whether a node starts, who can be elected, and what that
//! loses.
//!
//! The predictions are tested against real nodes (`tests/cases/starts.jsonl`). They contain no
//! advice.

mod data_loss;
pub mod outage;
pub mod partition_dirs;
mod quorum_election;
mod startup;
pub mod upgrade;

pub(crate) use data_loss::admin_changes_since;
pub use data_loss::{Loss, ReplicaFate, ReplicaLoss};
pub use quorum_election::QuorumElection;
pub(crate) use startup::truncated_ranges;
pub use startup::{StartupEvent, StartupPrediction};
