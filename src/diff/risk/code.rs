//! Risk codes, worst first.

use crate::text::named;

named! {
    /// The severity of a risk.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Danger {
        /// Data is lost or about to be, or access was widened.
        High = "high",
        /// Something is down or about to be removed, or something that others rely on has changed.
        Medium = "medium",
        /// Worth a look.
        Low = "low",
    }
}

macro_rules! codes {
    ($($(#[$doc:meta])* $variant:ident = $name:literal $danger:ident;)*) => {
        /// A kind of risk. Ordered by severity, and worst first within a severity.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum RiskCode {
            $($(#[$doc])* $variant,)*
        }

        impl RiskCode {
            /// All codes, in order.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// The stable name used in JSON.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            pub fn danger(self) -> Danger {
                match self {
                    $(Self::$variant => Danger::$danger,)*
                }
            }
        }
    };
}

codes! {
    /// A topic was deleted and recreated, losing its data.
    TopicRecreated = "topic-recreated" High;
    /// A topic was deleted.
    TopicRemoved = "topic-removed" High;
    /// A topic has fewer partitions, although Kafka never removes any.
    PartitionRemoved = "partition-removed" High;
    /// An out-of-sync replica was elected leader.
    UncleanElection = "unclean-election" High;
    /// A partition has no leader.
    PartitionOffline = "partition-offline" High;
    /// A partition has fewer replicas.
    ReplicasLost = "replicas-lost" High;
    /// A partition has fewer in-sync replicas than its min.insync.replicas.
    UnderMinIsr = "under-min-isr" High;
    /// min.insync.replicas is lower.
    MinIsrLowered = "min-isr-lowered" High;
    /// Out-of-sync replicas may now be elected leader.
    UncleanElectionEnabled = "unclean-election-enabled" High;
    /// A DENY ACL was removed.
    DenyRemoved = "acl-deny-removed" High;
    /// An ALLOW ACL was added.
    AclOpened = "acl-opened" High;
    /// Authorization settings changed, such as the authorizer, super users or the default without ACLs.
    AuthorizationChanged = "authorization-changed" High;
    /// A SCRAM credential is easier to break.
    ScramWeakened = "scram-weakened" High;
    /// A listener no longer encrypts or no longer authenticates.
    ListenerWeakened = "listener-weakened" High;
    VoterRemoved = "voter-removed" High;
    /// A voter has a different directory id.
    VoterReplaced = "voter-replaced" High;
    VoterAdded = "voter-added" High;
    /// A feature is at a lower level.
    FeatureLowered = "feature-lowered" High;
    /// Producer ids will be reused.
    ProducerIdsWentBack = "producer-ids-went-back" High;
    /// A broker was unregistered while it still has replicas.
    BrokerRemoved = "broker-removed" High;
    /// Data is deleted sooner.
    RetentionShortened = "retention-shortened" Medium;
    /// cleanup.policy gained `delete` or `compact`.
    CleanupChanged = "cleanup-changed" Medium;
    /// Data in remote storage is no longer accessible.
    RemoteStorageDisabled = "remote-storage-disabled" Medium;
    /// A replica is in a log directory that failed.
    ReplicaDirectoryLost = "replica-directory-lost" Medium;
    /// A broker lost one of its log directories.
    LogDirectoryLost = "log-directory-lost" Medium;
    /// A broker is fenced or shutting down.
    BrokerFenced = "broker-fenced" Medium;
    /// Fewer replicas are in sync.
    IsrShrunk = "isr-shrunk" Medium;
    /// All replicas moved to different brokers.
    ReplicasReplaced = "replicas-replaced" Medium;
    /// New topics have fewer replicas.
    DefaultReplicationLowered = "default-replication-lowered" Medium;
    /// A password or key changed.
    SecretChanged = "secret-changed" Medium;
    SecurityConfigChanged = "security-config-changed" Medium;
    /// A user's SCRAM password changed.
    ScramChanged = "scram-changed" Medium;
    /// A user has a new SCRAM credential.
    ScramAdded = "scram-added" Medium;
    /// A delegation token was issued, or its owner changed.
    TokenAdded = "token-added" Medium;
    /// A controller that was decommissioned is back.
    Recommissioned = "controller-recommissioned" Medium;
    /// The ZooKeeper migration state changed.
    MigrationChanged = "migration-changed" Medium;
    /// An ALLOW ACL was removed, or a DENY ACL added.
    AclClosed = "acl-closed" Low;
    /// A user can no longer log in with a mechanism.
    ScramRemoved = "scram-removed" Low;
    TokenRemoved = "token-removed" Low;
    /// The maximum message size is lower.
    MessageSizeLowered = "message-size-lowered" Low;
    /// A quota was added or lowered.
    QuotaTightened = "quota-tightened" Low;
    /// A quota was removed or raised.
    QuotaLoosened = "quota-loosened" Low;
    /// A feature was upgraded irreversibly.
    FeatureRaised = "feature-raised" Low;
    /// A voter's endpoints changed.
    VoterMoved = "voter-moved" Low;
    /// A node runs older software.
    SoftwareOlder = "software-older" Low;
    /// A broker changed racks after its replicas were placed.
    RackChanged = "rack-changed" Low;
    /// A controller was decommissioned.
    Decommissioned = "controller-decommissioned" Low;
    /// A controller was unregistered.
    ControllerRemoved = "controller-removed" Low;
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn codes_are_ordered_by_danger_and_have_names_of_their_own() {
        assert!(RiskCode::ALL.is_sorted());
        assert!(RiskCode::ALL.is_sorted_by_key(|code| code.danger()));
        let names: BTreeSet<_> = RiskCode::ALL.iter().map(|code| code.name()).collect();
        assert_eq!(names.len(), RiskCode::ALL.len());
    }
}
