//! What Kafka would do with the evidence: whether a node starts, who can be elected, and what that loses.
//!
//! The predictions are tested against real nodes (`tests/cases/starts.jsonl`). They contain no advice.

mod election;
mod loss;
pub mod outage;
mod read_loop;
mod reapplied_records;
pub mod replicas;
mod startup;
pub mod upgrade;

pub use election::Election;
pub(crate) use loss::lost_objects;
pub use loss::{Loss, ReplicaFate, ReplicaLoss};
pub use startup::{StartupEvent, StartupPrediction};
