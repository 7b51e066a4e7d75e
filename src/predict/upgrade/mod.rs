//! Whether the active controller would accept a change of feature levels or the retirement of a controller, which
//! nodes block it, and whether the nodes would start on the target release.
//!
//! Follows `FeatureControlManager.updateFeatures` of 4.4.0 with `QuorumFeatures`, `ClusterControlManager` and, for
//! kraft.version, `LeaderState`. Only registrations matter, not whether a node is alive. Kafka stops at the first
//! blocking node; this module reports all of them.
//!
//! Models both stock and patched Kafka. Only the latter ignores the registrations of decommissioned controllers.

mod blocker;
mod cluster;
mod configs;
mod decide;
mod loss;
mod node;
mod notes;
mod request;
mod retire;
#[cfg(test)]
pub(crate) mod tests;

pub use crate::kafka::tools::UpgradeType;
pub(crate) use blocker::{Blocker, BlockerCause, NodeStatus, find_blockers};
pub(crate) use cluster::FIRST_KRAFT_UPGRADE_RELEASE;
pub use cluster::{ClusterFeatures, ClusterOverrides, RangeSource, VoterSource};
pub(crate) use configs::{ConfigProblem, StaticConfigCheck};
pub(crate) use decide::Condition;
pub use decide::{FeatureVerdict, KafkaVariant, Refusal, decide_feature_updates};
pub(crate) use loss::{DowngradeLoss, find_losses, gained_capabilities};
pub use node::BlockingNode;
pub(crate) use node::{RegisteredNode, format_nodes, release_ranges};
pub(crate) use notes::{Note, collect_notes};
pub(crate) use request::RetirementKind;
pub use request::{FeatureChange, Request};
pub(crate) use retire::{Retirement, RetirementOutcome};
