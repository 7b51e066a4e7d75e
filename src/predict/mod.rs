//! Predicts what Kafka would do with the evidence: whether a node would start, who could be
//! elected, and what would be lost.
//!
//! Predictions contain no advice, and are tested against real nodes (`tests/data/cases/starts.jsonl`).

pub(crate) mod config_hazards;
mod data_loss;
mod no_segments;
mod node_start;
pub mod outage;
mod outcome;
pub mod partition_dirs;
mod partition_start;
mod quorum_election;
mod retention;
mod startup;
pub mod upgrade;
mod verdict;
mod worst_copies;

pub(crate) use data_loss::admin_changes_since;
pub(crate) use data_loss::data_ahead::find_later_message;
pub use data_loss::data_ahead::{DataAhead, UnknownNumber};
pub use data_loss::{AdminObject, Loss, MessageLoss, ReplicaFate, ReplicaLoss};
pub use node_start::{ConditionStatus, NodeStart, Obstacle, StartChecks, StartCondition};
pub use outcome::{AbsentVoters, Outcome, QuorumOutcome, Scenario, outcome};
pub(crate) use outcome::{metadata_for_node, take_inventory};
pub(crate) use partition_start::exposed_topics::{ExposedTopic, find_exposed_topics};
pub(crate) use partition_start::unclean_setting::unclean_policy_on_start;
pub use partition_start::{
    ExposedTail, IncompleteReplica, PartitionOutcome, ReplicaFault, ReplicaRecovery,
    offsets_after_start,
};
pub use quorum_election::QuorumElection;
pub(crate) use retention::removals::find_removals;
pub use retention::removals::{Removal, RemovalCause};
pub use retention::risky_files::RiskyFile;
pub(crate) use retention::time_retention;
pub use retention::{TopicExpiry, first_topic_to_expire};
pub(crate) use startup::truncated_ranges;
pub use startup::{StartupEvent, StartupPrediction, replay_bugs};
pub use verdict::{MissingInput, NoLoss, Safety, StartFailure, UnknownReason, Verdict, verdict};
pub(crate) use worst_copies::choose_worst_copies;
