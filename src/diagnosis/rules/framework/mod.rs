//! What a rule is made of, what it gets to see, and how it reports. Every rule file imports this
//! module with `*`, so it also re-exports what several rules need from elsewhere.

mod broker_index;
mod configs;
mod context;
mod decommissions;
pub(crate) mod fixes;
mod partition_context;
mod placement;
mod rack_index;
mod rule;
mod truncations;
mod violations;

pub(crate) use broker_index::{DirectoryStatus, has_reported_failure};
pub(crate) use configs::NodeSet;
pub(crate) use context::Context;
pub(crate) use decommissions::DecommissionHistory;
pub(crate) use fixes::{
    IF_ACL_MAY_APPLY, IF_NODE_GONE, add_empty_brokers_fact, add_remove_voter_fixes,
    add_restart_preparations, add_retire_controller_fixes, broker_config_warning,
    can_unregister_controllers, config_change_fixes, delete_config_fix, describe_quorum_margin,
    enable_authorizer_fix, explain_by_refill, lost_data_fix, unregister_broker_fix,
};
pub(crate) use partition_context::{DegradationCause, PartitionContext};
pub(crate) use placement::{BrokerPartitionCounts, PartitionName};
pub(crate) use rule::{Check, CollectedChanges, Property, Rule, rule};
pub(crate) use truncations::{
    advise_backup_after_replacement, advise_backup_after_unclean_election,
};
pub(crate) use violations::{SummaryTemplate, Violations};

pub(crate) use crate::base::ids::{Epoch, NodeId, Offset, Uuid};
pub(crate) use crate::base::problem::{
    BrokerReturn, Code, ConsequenceKind, Downtime, Fix, FixAction, RuleCode, Severity, Subject,
    SubjectId,
};
pub(crate) use crate::base::text::{
    ByteSize, HumanDuration, HumanTime, ShortForm, Thousands, counted, join_all_with_noun,
    join_and, join_examples, join_examples_with_noun, join_with_noun,
};
pub(crate) use crate::diagnosis::rule_runner::operations::{OperationKind, Presence};
pub(crate) use crate::history::BrokerPhase;
pub(crate) use crate::history::log_activity::LeaderElection;
pub(crate) use crate::history::shutdown::{Shutdown, stopped_voters_if_no_quorum};
pub(crate) use crate::image::{Broker, BrokerState, Change, ConfigResource, Partition, Topic};
pub(crate) use crate::kafka::admin_commands::{AdminCommand, ConfigChange};
pub(crate) use crate::kafka::codes::{
    AclOperation, AclResourceType, ConfigResourceType, ZkMigrationState,
};
pub(crate) use crate::kafka::features::{ELR_VERSION, KRAFT_VERSION};
pub(crate) use crate::kafka::levels::{self, METADATA_VERSION, MetadataVersionText};
pub(crate) use crate::model::Id;
pub(crate) use crate::model::availability::{AvailabilityCounts, ReplicaSet};
pub(crate) use crate::model::effective_configs::ConfigSource;
pub(crate) use crate::model::effective_configs::keys::Key;
pub(crate) use crate::model::nodes::NodeRole;
pub(crate) use crate::model::nodes::ids::{broker_and_voter_ids, broker_ids, to_node_ids};
pub(crate) use crate::record::MetadataRecord;
pub(crate) use crate::source::RecordRef;
pub(crate) use itertools::Itertools as _;
pub(crate) use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
pub(crate) use std::sync::Arc;
