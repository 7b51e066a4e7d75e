//! What an election that Kafka marked as unclean has cost. Every command asks here.

use crate::image::{Partition, RecordResolver};

/// Whether the election from which a partition is recovering lost messages.
///
/// Kafka also marks a partition as RECOVERING when its leader merely returns after a crash. What
/// that crash itself lost shows only in the replicas' files.
// Kafka: PartitionChangeBuilder.tryElection, LeaderRecoveryState.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ElectionLoss {
    /// The only replica, or the last known leader, was elected again.
    Nothing,
    /// No record shows whether the new leader was the last known one.
    Unknown,
    /// A replica was elected that was not known to have all messages.
    Possible,
}

impl ElectionLoss {
    /// `None` unless the partition is recovering.
    #[inline]
    pub(crate) fn of(partition: &Partition, records: RecordResolver<'_>) -> Option<Self> {
        if !partition.is_recovering() {
            return None;
        }
        if partition.replica_count() == 1 || partition.has_reelected_last_leader() {
            return Some(Self::Nothing);
        }

        let election = partition.leader_record();
        if records.is_in_snapshot(election) || records.is_inferred(election) {
            return Some(Self::Unknown);
        }
        Some(Self::Possible)
    }

    /// Whether a partition is recovering from an election that may have lost messages.
    #[inline]
    pub(crate) fn cannot_be_ruled_out(partition: &Partition, records: RecordResolver<'_>) -> bool {
        matches!(Self::of(partition, records), Some(Self::Unknown | Self::Possible))
    }

    /// What the partition is recovering from, as a noun phrase without an article.
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::Nothing => "re-election of its last leader",
            Self::Unknown => "unclean election: these files do not show whether messages were lost",
            Self::Possible => "unclean election: messages may be lost",
        }
    }
}
