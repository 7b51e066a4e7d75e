//! Which partition of an internal topic holds a group or a transactional ID. Its leader is the
//! coordinator.

use crate::base::text::java_hash;
use crate::kafka::codes::AclResourceType;

/// An internal topic whose partition count decides where a coordinator looks for its state.
// Kafka: BrokerMetadataPublisher gives the coordinators that count only once, on startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CoordinatorTopic {
    pub name: &'static str,
    /// The broker config with which Kafka creates it.
    pub count_key: &'static str,
    /// Whose state it holds, in the plural.
    pub clients: &'static str,
    /// What they keep there.
    pub state: &'static str,
}

pub(crate) const COORDINATOR_TOPICS: [CoordinatorTopic; 3] =
    [CoordinatorTopic::OFFSETS, CoordinatorTopic::TRANSACTIONS, CoordinatorTopic::SHARE_GROUPS];

impl CoordinatorTopic {
    pub(crate) const OFFSETS: Self = Self {
        name: "__consumer_offsets",
        count_key: "offsets.topic.num.partitions",
        clients: "consumer groups",
        state: "offsets",
    };
    pub(crate) const TRANSACTIONS: Self = Self {
        name: "__transaction_state",
        count_key: "transaction.state.log.num.partitions",
        clients: "transactional producers",
        state: "transactions",
    };
    pub(crate) const SHARE_GROUPS: Self = Self {
        name: "__share_group_state",
        count_key: "share.coordinator.state.topic.num.partitions",
        clients: "share groups",
        state: "offsets",
    };

    pub(crate) fn named(name: &str) -> Option<Self> {
        COORDINATOR_TOPICS.into_iter().find(|topic| topic.name == name)
    }

    /// What new partitions do, as a clause.
    pub(crate) fn describe_growth(self) -> String {
        format!("{} could lose their {} when the brokers restart", self.clients, self.state)
    }
}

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
            Self::Group => CoordinatorTopic::OFFSETS.name,
            Self::Transaction => CoordinatorTopic::TRANSACTIONS.name,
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
