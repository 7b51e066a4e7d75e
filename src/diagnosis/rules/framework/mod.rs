//! What a rule is made of, what it gets to see, and how it reports. Every rule file imports this module with `*`.

mod acls;
mod broker_map;
mod brokers;
mod context;
mod decommissions;
pub(crate) mod fixes;
mod partition;
mod placement;
mod rule;
mod violations;

pub(crate) use crate::base::problem::{ConsequenceKind, Fix, RuleCode, Severity};
pub(crate) use crate::image::BrokerState;
pub(crate) use crate::model::Id;
pub(crate) use acls::{Acl, Acls, RedundantAcl};
pub(crate) use broker_map::BrokerMap;
pub(crate) use brokers::DirectoryStatus;
pub(crate) use context::Context;
pub(crate) use decommissions::DecommissionHistory;
pub(crate) use partition::{MissingReplicaCause, PartitionContext};
pub(crate) use placement::{PartitionImpact, PartitionName, Placement, Placements};
pub(crate) use rule::{Check, KeptChanges, Rule};
pub(crate) use violations::{AcceptedObjects, Summary, Violations};
