//! What a difference may mean, worst first.

use crate::text::named;

named! {
    /// How much is at stake.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Danger {
        /// Data is lost or about to be, or access is open that was not.
        High = "high",
        /// Something is down, or will go, or was changed that others rely on.
        Medium = "medium",
        /// Worth a look.
        Low = "low",
    }
}

macro_rules! codes {
    ($($(#[$doc:meta])* $variant:ident = $name:literal $danger:ident;)*) => {
        /// A kind of risk; the order is by danger, and of one danger the worst first.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[non_exhaustive]
        pub enum RiskCode {
            $($(#[$doc])* $variant,)*
        }

        impl RiskCode {
            /// All of them, in their order.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// Its name in JSON: it stays.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }

            /// How much is at stake.
            pub fn danger(self) -> Danger {
                match self {
                    $(Self::$variant => Danger::$danger,)*
                }
            }
        }
    };
}

codes! {
    /// A topic was deleted and created again: what was in it is gone.
    TopicRecreated = "topic-recreated" High;
    /// A topic was deleted.
    TopicRemoved = "topic-removed" High;
    /// A topic has fewer partitions, which Kafka never does to one.
    PartitionRemoved = "partition-removed" High;
    /// A leader was elected that lacked records.
    UncleanElection = "unclean-election" High;
    /// A partition has no leader.
    PartitionOffline = "partition-offline" High;
    /// A partition has fewer replicas.
    ReplicasLost = "replicas-lost" High;
    /// A partition has fewer in-sync replicas than its min.insync.replicas.
    UnderMinIsr = "under-min-isr" High;
    /// min.insync.replicas is lower.
    MinIsrLowered = "min-isr-lowered" High;
    /// Leaders that lack records may be elected.
    UncleanElectionEnabled = "unclean-election-enabled" High;
    /// An ACL that denied is gone.
    DenyRemoved = "acl-deny-removed" High;
    /// An ACL allows more.
    AclOpened = "acl-opened" High;
    /// What checks access was changed: the authorizer, superusers, what holds without ACLs.
    AuthorizationChanged = "authorization-changed" High;
    /// A SCRAM credential is easier to break.
    ScramWeakened = "scram-weakened" High;
    /// A listener no longer encrypts, or no longer asks who comes.
    ListenerWeakened = "listener-weakened" High;
    /// A voter is gone.
    VoterRemoved = "voter-removed" High;
    /// A voter has another disk.
    VoterReplaced = "voter-replaced" High;
    /// There is one more voter.
    VoterAdded = "voter-added" High;
    /// A feature is at a lower level.
    FeatureLowered = "feature-lowered" High;
    /// Producer ids will be given out twice.
    ProducerIdsWentBack = "producer-ids-went-back" High;
    /// A broker is gone of which replicas are left.
    BrokerRemoved = "broker-removed" High;
    /// Data is deleted sooner, or of another kind.
    RetentionShortened = "retention-shortened" Medium;
    /// What is kept of a topic is decided otherwise.
    CleanupChanged = "cleanup-changed" Medium;
    /// Data in remote storage is no longer reached.
    RemoteStorageDisabled = "remote-storage-disabled" Medium;
    /// A replica is in a log directory that failed.
    ReplicaDirectoryLost = "replica-directory-lost" Medium;
    /// A broker lacks a log directory that it had.
    LogDirectoryLost = "log-directory-lost" Medium;
    /// A broker no longer takes part.
    BrokerFenced = "broker-fenced" Medium;
    /// Fewer replicas are in sync.
    IsrShrunk = "isr-shrunk" Medium;
    /// None of the replicas is where it was.
    ReplicasReplaced = "replicas-replaced" Medium;
    /// New topics have fewer replicas.
    DefaultReplicationLowered = "default-replication-lowered" Medium;
    /// A password or a key is another.
    SecretChanged = "secret-changed" Medium;
    /// A setting of security was changed.
    SecurityConfigChanged = "security-config-changed" Medium;
    /// A user has another SCRAM password.
    ScramChanged = "scram-changed" Medium;
    /// A user may log in who could not.
    ScramAdded = "scram-added" Medium;
    /// A delegation token is there that was not.
    TokenAdded = "token-added" Medium;
    /// A controller that was decommissioned is back.
    Recommissioned = "controller-recommissioned" Medium;
    /// The ZooKeeper migration is at another point.
    MigrationChanged = "migration-changed" Medium;
    /// Someone may do less.
    AclClosed = "acl-closed" Low;
    /// A user can no longer log in by a mechanism.
    ScramRemoved = "scram-removed" Low;
    /// A delegation token is gone.
    TokenRemoved = "token-removed" Low;
    /// Messages are refused that were taken.
    MessageSizeLowered = "message-size-lowered" Low;
    /// A client is held back that was not, or more.
    QuotaTightened = "quota-tightened" Low;
    /// A client is no longer held back, or less.
    QuotaLoosened = "quota-loosened" Low;
    /// A feature is at a higher level, from which it cannot go back.
    FeatureRaised = "feature-raised" Low;
    /// A voter is reached elsewhere.
    VoterMoved = "voter-moved" Low;
    /// A node runs older software.
    SoftwareOlder = "software-older" Low;
    /// A broker is in another rack than its replicas were placed by.
    RackChanged = "rack-changed" Low;
    /// A controller was decommissioned.
    Decommissioned = "controller-decommissioned" Low;
    /// A controller is gone.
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
