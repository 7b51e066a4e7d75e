//! Risk codes, worst first.

pub(super) mod list;
mod outcomes;
mod set;
mod sources;
mod thresholds;

pub(crate) use outcomes::{DecidingConfigs, Outcomes};
pub(crate) use set::RiskSet;
pub(crate) use sources::{Aspect, RiskSource, sources_of};

use crate::base::text::named;

named! {
    /// The severity of a risk.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum RiskLevel {
        /// Data is lost or about to be, clients or nodes stop working, or access was opened widely.
        High = "high",
        /// Something is down or about to be removed, or something that others rely on has changed.
        Medium = "medium",
        /// Worth a look.
        Low = "low",
    }
}

macro_rules! codes {
    ($($variant:ident = $name:literal $level:ident, $reason:literal;)*) => {
        named! {
            /// A kind of risk. Ordered by severity, and worst first within a severity. Its name is
            /// stable.
            #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
            #[non_exhaustive]
            pub enum RiskCode {
                $(#[doc = $reason] $variant = $name,)*
            }
        }

        impl RiskCode {
            /// Why such a change matters, without a full stop.
            pub fn reason(self) -> &'static str {
                match self {
                    $(Self::$variant => $reason,)*
                }
            }

            /// How severe such a change is.
            pub fn level(self) -> RiskLevel {
                match self {
                    $(Self::$variant => RiskLevel::$level,)*
                }
            }
        }
    };
}

codes! {
    TopicRecreated = "topic-recreated" High,
        "the name now belongs to a new topic, which has none of the old records";
    TopicRemoved = "topic-removed" High, "the topic's records are deleted with it";
    PartitionRemoved = "partition-removed" High,
        "Kafka never removes partitions from a topic, so metadata was lost or replaced";
    UncleanElection = "unclean-election" High,
        "the new leader was not in the ISR, so any records it lacked are lost";
    DirectoryReplaced = "directory-replaced" High,
        "the only in-sync replica came back in a new log directory, so its records are likely lost";
    PartitionOffline = "partition-offline" High, "without a leader, nothing can be read or written";
    RetentionCut = "retention-cut" High,
        "most of the retained data will be deleted";
    CleanupPolicyAdded = "cleanup-changed" High,
        "records that the former policy kept may be deleted or compacted";
    RemoteStorageDisabled = "remote-storage-disabled" High,
        "records in remote storage are no longer accessible";
    DataDirectoryDropped = "data-directory-dropped" High,
        "the node no longer looks in a directory that had its data";
    ReplicasReduced = "replicas-lost" High, "the replication factor fell below three";
    SingleReplica = "single-replica" High,
        "with a single replica, one failed broker or disk loses the records";
    SingleRack = "single-rack" High, "all replicas are now in one rack";
    RackToleranceLost = "rack-tolerance-lost" High,
        "the loss of one rack would now stop writes with acks=all";
    KeyedPartitionsAdded = "keyed-partitions-added" High,
        "the topic is compacted, and its keys now map to partitions that lack their records";
    UnderMinIsr = "under-min-isr" High,
        "too few replicas are in sync, so writes with acks=all are refused";
    MinIsrAboveReplicas = "min-isr-above-replicas" High,
        "writes with acks=all need every replica to be in sync";
    MinIsrLowered = "min-isr-lowered" High,
        "the leader alone can acknowledge a write with acks=all";
    UncleanElectionEnabled = "unclean-election-enabled" High,
        "a replica that lacks records may be elected, and they are then lost";
    NodeCannotStart = "node-cannot-start" High, "Kafka refuses the node's server.properties";
    CleanerDisabled = "cleaner-disabled" High, "compacted topics grow until the disks are full";
    ExtremeValue = "extreme-value" High, "clients or brokers are unlikely to work with this value";
    QuotaTooLow = "quota-too-low" High, "clients are throttled almost to a standstill";
    NodesCutOff = "nodes-cut-off" High,
        "the nodes can no longer reach each other, log in, or use CLUSTER_ACTION";
    ClientsCutOff = "clients-cut-off" High,
        "clients lose a listener, a SASL mechanism, a protocol or their credentials";
    LockedOut = "locked-out" High,
        "a client can no longer read or write a topic, join a group, or use a transactional ID";
    DenyRemoved = "acl-deny-removed" High, "something that was denied is now allowed";
    AclOpenedWidely = "acl-opened-widely" High,
        "access was granted to all or anonymous users, on all topics, or to administer the cluster";
    AuthorizationChanged = "authorization-changed" High,
        "there is a new super user, access is open by default, or the authorizer or the names of \
         users changed";
    ScramWeakened = "scram-weakened" High,
        "the user's password is easier to break: fewer iterations, or only a weaker mechanism";
    ListenerWeakened = "listener-weakened" High,
        "connections are no longer encrypted or authenticated as they were";
    QuorumTooSmall = "quorum-too-small" High,
        "with fewer than three voters, the quorum stops if one of them does";
    VoterDecommissioned = "voter-decommissioned" High,
        "Kafka can now finalize a feature level that this voter cannot read";
    FeatureLowered = "feature-lowered" High,
        "whatever needs the higher level stops working, and its metadata may be lost";
    ProducerIdsWentBack = "producer-ids-went-back" High, "producer IDs would be reused";
    BrokerRemoved = "broker-removed" High, "the broker was unregistered, but still has replicas";
    RetentionShortened = "retention-shortened" Medium, "records are deleted sooner";
    RetentionIgnored = "retention-ignored" Medium,
        "KAFKA-17584 makes brokers use 7 days in place of a shorter time in their files, which can \
         fill the disks";
    ReplicationLowered = "replication-lowered" Medium, "the records have fewer replicas";
    MinIsrRelaxed = "min-isr-relaxed" Medium, "fewer replicas acknowledge a write with acks=all";
    DefaultWeakened = "default-weakened" Medium,
        "no existing topic inherits this risky value, but new ones will";
    UpgradeIrreversible = "upgrade-irreversible" Medium, "this upgrade cannot be undone";
    VoterRemoved = "voter-removed" Medium, "the quorum has one fewer voter";
    VoterReplaced = "voter-replaced" Medium,
        "the voter's former metadata log is lost, or another node has its ID";
    VoterAdded = "voter-added" Medium, "the quorum has one more voter";
    ReplicaDirectoryLost = "replica-directory-lost" Medium,
        "a replica is in a failed log directory";
    LogDirectoryLost = "log-directory-lost" Medium, "the broker lacks a log directory that it had";
    BrokerFenced = "broker-fenced" Medium, "the broker is down, starting or shutting down";
    IsrShrunk = "isr-shrunk" Medium, "fewer replicas are in sync";
    AllReplicasReplaced = "replicas-replaced" Medium, "all replicas moved to different brokers";
    PartitionsAdded = "partitions-added" Medium,
        "this cannot be undone, and keys map to other partitions than before";
    DefaultReplicationLowered = "default-replication-lowered" Medium,
        "new topics have fewer replicas";
    AclWidened = "acl-opened" Medium, "new access was granted";
    AclClosedWidely = "acl-closed-widely" Medium,
        "access was revoked from all users, on the cluster, or on all resources of a type";
    SecretChanged = "secret-changed" Medium, "a password or key was set, changed or removed";
    SecurityConfigChanged = "security-config-changed" Medium,
        "a security setting of clients or brokers changed";
    ScramPasswordChanged = "scram-changed" Medium,
        "clients or nodes that use it are cut off only if the password is a different one";
    ScramAdded = "scram-added" Medium, "a new user can log in";
    TokenAdded = "token-added" Medium, "anyone who has the token acts as its owner";
    Recommissioned = "controller-recommissioned" Medium,
        "a controller that was decommissioned is back";
    MigrationChanged = "migration-changed" Medium,
        "the migration from ZooKeeper is in a different state";
    AclNarrowed = "acl-closed" Low, "something that was allowed is now refused";
    ScramRemoved = "scram-removed" Low, "the user can no longer log in with this mechanism";
    TokenRemoved = "token-removed" Low, "clients that use the token can no longer log in";
    ConfigChanged = "config-changed" Low, "the effective value changed";
    MessageSizeLowered = "message-size-lowered" Low, "larger batches are refused";
    QuotaTightened = "quota-tightened" Low, "clients may be throttled";
    QuotaLoosened = "quota-loosened" Low, "clients may put more load on the brokers";
    FeatureRaised = "feature-raised" Low, "older releases may not support the new level";
    VoterEndpointChanged = "voter-moved" Low, "the voter has a different address";
    SoftwareOlder = "software-older" Low, "the node runs an older release";
    RackChanged = "rack-changed" Low, "the broker's replicas were placed for its former rack";
    Decommissioned = "controller-decommissioned" Low,
        "a patched Kafka ignores this controller when it checks an upgrade";
    ControllerRemoved = "controller-removed" Low, "the controller's registration is gone";
}

impl RiskCode {
    pub(crate) fn is_high(self) -> bool {
        self.level() == RiskLevel::High
    }

    /// Whether someone who asks for this risk also means `other`.
    pub(crate) fn includes(self, other: Self) -> bool {
        let milder = match other {
            // A topic that was created again was also removed.
            Self::TopicRecreated => Self::TopicRemoved,
            Self::RetentionCut => Self::RetentionShortened,
            Self::ReplicasReduced => Self::ReplicationLowered,
            Self::SingleRack => Self::RackToleranceLost,
            Self::MinIsrLowered => Self::MinIsrRelaxed,
            Self::KeyedPartitionsAdded => Self::PartitionsAdded,
            Self::QuotaTooLow => Self::QuotaTightened,
            Self::UpgradeIrreversible => Self::FeatureRaised,
            _ => other,
        };
        self == other || self == milder
    }

    /// What a comparison of two states cannot show about this risk, and what can.
    pub(crate) fn limitation(self) -> Option<&'static str> {
        match self {
            Self::UncleanElection => Some(
                "If the partition has since recovered, `diff` finds the election only in the log \
                 of the second state, and a snapshot has no log. To find every one, run `kraftlens audit --baseline` or \
                 `kraftlens history`.",
            ),
            Self::PartitionOffline | Self::UnderMinIsr | Self::BrokerFenced | Self::IsrShrunk => {
                Some(
                    "`diff` compares two states, so it misses an outage that began and ended between \
                 them. To list those, run `kraftlens history --intervals`.",
                )
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn codes_are_ordered_by_level_and_have_unique_names() {
        assert!(RiskCode::ALL.is_sorted());
        assert!(RiskCode::ALL.is_sorted_by_key(|code| code.level()));
        let names: BTreeSet<_> = RiskCode::ALL.iter().map(|code| code.name()).collect();
        assert_eq!(names.len(), RiskCode::ALL.len());
    }
}
