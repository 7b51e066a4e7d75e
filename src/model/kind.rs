//! The kinds of objects. To add one, start here: the compiler then asks for its id, its lookup and
//! its fields.

use crate::base::text::named;

macro_rules! kinds {
    ($($kind:ident $name:literal $plural:literal $description:literal ;)*) => {
        named! {
            /// A kind of object, in diff order. Each has a set of fields.
            #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
            pub enum Kind {
                $(#[doc = $description] $kind = $name,)*
            }
        }

        impl Kind {
            /// The plural name: `static-configs`.
            pub fn plural(self) -> &'static str {
                match self { $(Self::$kind => $plural,)* }
            }

            /// A one-line description.
            pub fn description(self) -> &'static str {
                match self { $(Self::$kind => $description,)* }
            }
        }
    };
}

kinds! {
    Provenance "provenance" "provenance" "the last record that was applied";
    Feature "feature" "features" "finalized features";
    Broker "broker" "brokers" "registered brokers";
    Controller "controller" "controllers" "registered controllers, including decommissioned ones";
    Topic "topic" "topics" "topics, including any whose name another topic has taken";
    Partition "partition" "partitions" "partitions of all topics";
    Replica "replica" "replicas" "partition directories in the given log directories";
    Config "config" "configs" "dynamic configs, one key per row";
    Quota "quota" "quotas" "client quotas, one key per row";
    ProducerIds "producer-ids" "producer-ids" "the next producer ID";
    Acl "acl" "acls" "access control entries";
    Scram "scram" "scram" "SCRAM credentials";
    Token "token" "tokens" "delegation tokens";
    User "user" "users" "principals, with their logins, quotas and rights";
    Voter "voter" "voters" "voters of the quorum, dynamic or static";
    EpochLeader "epoch-leader" "epoch-leaders" "leaders of the metadata log by epoch";
    ZkMigration "zk-migration" "zk-migration" "the state of the ZooKeeper migration";
    StaticConfig "static-config" "static-configs" "static configs, reported or from files";
    EffectiveConfig "effective-config" "effective-configs"
        "effective configs of each broker, and where they are set";
    ConfigDifference "config-difference" "config-differences"
        "configs that differ between brokers or controllers";
    Transaction "transaction" "metadata-transactions" "metadata transactions";
    File "file" "files" "files that were read or ignored, or are beside the log";
    Problem "problem" "problems"
        "what `audit` finds; in the tree, only what was found while reading";
}

impl Kind {
    /// The kinds that `list` and `export` have a table for.
    pub fn tables() -> impl Iterator<Item = Self> {
        Self::ALL.into_iter().filter(|kind| *kind != Self::Provenance)
    }

    /// Looks up a table by its singular or plural name.
    pub(crate) fn from_table_name(name: &str) -> Option<Self> {
        Self::tables().find(|kind| kind.name() == name || kind.plural() == name)
    }

    /// Looks up a kind by its singular or plural name.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name || kind.plural() == name)
    }

    /// Whether objects of this kind appear in diffs and histories.
    pub fn appears_in_diffs(self) -> bool {
        !matches!(
            self,
            Self::EffectiveConfig
                | Self::ConfigDifference
                | Self::User
                | Self::Replica
                | Self::Transaction
                | Self::File
                | Self::Problem
        )
    }

    /// Whether objects of this kind change on their own in normal operation.
    pub(crate) fn is_volatile(self) -> bool {
        matches!(self, Self::Provenance | Self::EpochLeader)
    }

    /// Whether Kafka's image tree includes this kind.
    pub(crate) fn is_in_kafka_tree(self) -> bool {
        let is_ours = matches!(
            self,
            Self::Voter | Self::EpochLeader | Self::ZkMigration | Self::StaticConfig
        );
        self.appears_in_diffs() && !is_ours && self != Self::Provenance
    }
}

impl Kind {
    /// Whether the rows of this kind can change with the objects of `other`. Most kinds have
    /// columns that are derived from others, but not from who has access.
    pub(crate) fn depends_on(self, other: Self) -> bool {
        match (self, other) {
            (Self::Acl | Self::Scram | Self::Token | Self::Quota, _) => self == other,
            (_, Self::Acl | Self::Scram | Self::Token | Self::Quota) => self == Self::User,
            _ => true,
        }
    }
}
