//! What makes a change a high risk, in words. `docs/risks.md` is generated from these.

use super::RiskCode;

impl RiskCode {
    /// Which changes have this risk, without a full stop. Only the high risks have a threshold.
    pub fn threshold(self) -> Option<&'static str> {
        self.data_threshold()
            .or_else(|| self.availability_threshold())
            .or_else(|| self.access_threshold())
    }

    fn data_threshold(self) -> Option<&'static str> {
        Some(match self {
            Self::TopicRecreated => "A topic is deleted and created again",
            Self::TopicRemoved => "A topic is deleted",
            Self::PartitionRemoved => "A topic has fewer partitions",
            Self::UncleanElection => {
                "A partition had an unclean election. If it has recovered, the second state's log \
                 must have that election"
            }
            Self::DirectoryReplaced => {
                "The only in-sync replica has a new log directory. Without the records between the \
                 two states, this is reported only for a single replica, which may also have been \
                 moved or copied there"
            }
            Self::RetentionCut => {
                "A retention, `min.compaction.lag.ms` or the retention of offsets falls to a tenth \
                 or less, or stops being unlimited. A first `retention.bytes` of 10 GiB or more is \
                 medium, unless the topic kept everything, and so is any local retention. It is \
                 also high if KAFKA-17584 makes a broker drop a retention of more than seven days"
            }
            Self::CleanupPolicyAdded => {
                "A topic's policy gains `compact`, or gains `delete` with a limited retention"
            }
            Self::RemoteStorageDisabled => "Remote storage is disabled",
            Self::DataDirectoryDropped => {
                "The metadata directory changes, or `log.dirs` loses a directory that is not known \
                 to be empty"
            }
            Self::ReplicasReduced => "The replicas of a partition fall below three",
            Self::SingleReplica => {
                "A new topic on three or more brokers has one replica, or a default falls to one"
            }
            Self::KeyedPartitionsAdded => {
                "A compacted topic, such as `__consumer_offsets`, gains partitions"
            }
            Self::MinIsrLowered => "`min.insync.replicas` falls to 1",
            Self::UncleanElectionEnabled => "Unclean elections become allowed",
            Self::FeatureLowered => "A feature level falls",
            Self::ProducerIdsWentBack => "The next producer ID falls",
            _ => return None,
        })
    }

    fn availability_threshold(self) -> Option<&'static str> {
        Some(match self {
            Self::PartitionOffline => "A partition loses its leader",
            Self::SingleRack => "The replicas of a partition, or all brokers, end up in one rack",
            Self::RackToleranceLost => {
                "A partition could lose any rack and still meet its `min.insync.replicas`, and \
                 after a reassignment it cannot"
            }
            Self::UnderMinIsr => "A partition falls under its min ISR",
            Self::MinIsrAboveReplicas => {
                "`min.insync.replicas` reaches the replication factor, also on a new topic that \
                 inherits it"
            }
            Self::NodeCannotStart => "A `server.properties` has a new mistake that Kafka refuses",
            Self::CleanerDisabled => "The log cleaner is disabled",
            Self::ExtremeValue => {
                "A value leaves its working range. For example, messages are limited to less than \
                 64 KiB, segments to less than 8 MiB or a minute, connections to less than 200 (20 \
                 per IP), or replication to less than 1 KiB/s. A timeout is below a tenth of \
                 Kafka's default, or another limit is at a thousandth"
            }
            Self::QuotaTooLow => {
                "A quota falls to a hundredth, or below 100 kB/s, 2% of a thread, 2 connections a \
                 second or 0.1 mutations a second"
            }
            Self::QuorumTooSmall => "The voters fall below three",
            Self::VoterDecommissioned => {
                "A controller is decommissioned or unregistered while it is a voter"
            }
            Self::BrokerRemoved => "A broker with replicas is unregistered",
            _ => return None,
        })
    }

    fn access_threshold(self) -> Option<&'static str> {
        Some(match self {
            Self::NodesCutOff => {
                "The nodes' own user loses its credential or `CLUSTER_ACTION`, or their password \
                 may no longer match. A broker or voter can no longer reach the voters; an unknown \
                 address does not count. An open cluster is closed without a super user or an ACL \
                 for `CLUSTER_ACTION`"
            }
            Self::ClientsCutOff => {
                "A listener has no successor with its port, protocol and SASL mechanisms, or moves \
                 to loopback or another broker's address. Most users are deleted"
            }
            Self::LockedOut => {
                "Any user can no longer read or write a remaining topic. A client loses its last \
                 group or transactional ID, or all users are denied one"
            }
            Self::DenyRemoved => "A DENY that had an effect is removed",
            Self::AclOpenedWidely => {
                "`User:*` or `User:ANONYMOUS` may do more than describe. A user may do more than \
                 describe and create on the cluster or on all topics"
            }
            Self::AuthorizationChanged => {
                "A super user is added, access is open by default, or the authorizer or the \
                 mapping of principals is replaced"
            }
            Self::ScramWeakened => {
                "A credential has fewer iterations, or only a weaker mechanism is left"
            }
            Self::ListenerWeakened => {
                "Encryption or authentication gets weaker, or a node gets its first PLAINTEXT \
                 listener"
            }
            _ => return None,
        })
    }
}
