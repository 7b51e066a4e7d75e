//! Which partition of an internal topic holds a group or a transactional ID. Its leader is the
//! coordinator.

use crate::base::text::java_hash;
use crate::kafka::codes::AclResourceType;

/// What a client can ask the coordinator of.
// Kafka: FindCoordinatorRequest.CoordinatorType.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CoordinatorType {
    Group,
    Transaction,
}

impl CoordinatorType {
    pub(crate) const ALL: [Self; 2] = [Self::Group, Self::Transaction];

    /// What comes before the colon in `group:billing`.
    pub(crate) fn prefix(self) -> &'static str {
        match self {
            Self::Group => "group",
            Self::Transaction => "transactional-id",
        }
    }

    pub(crate) fn from_prefix(prefix: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.prefix() == prefix)
    }

    pub(crate) fn noun(self) -> &'static str {
        match self {
            Self::Group => "group",
            Self::Transaction => "transactional ID",
        }
    }

    pub(crate) fn topic(self) -> &'static str {
        match self {
            Self::Group => "__consumer_offsets",
            Self::Transaction => "__transaction_state",
        }
    }

    pub(crate) fn acl_resource_type(self) -> AclResourceType {
        match self {
            Self::Group => AclResourceType::GROUP,
            Self::Transaction => AclResourceType::TRANSACTIONAL_ID,
        }
    }
}

/// The partition that holds `name`. `None` if the topic has no partitions.
// Kafka: partitionFor of GroupCoordinatorService and TransactionStateManager. Utils.abs returns 0
// for Integer.MIN_VALUE.
pub(crate) fn coordinator_partition(name: &str, partition_count: usize) -> Option<i32> {
    let hash = java_hash(name).checked_abs().unwrap_or(0);
    hash.checked_rem(i32::try_from(partition_count).ok()?)
}
