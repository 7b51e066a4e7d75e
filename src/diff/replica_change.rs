//! What became of the replicas of a partition, in the words that `diff` and `history` share.

use crate::image::PartitionView;
use std::collections::BTreeSet;
use std::fmt;

/// A change to the assignment of a partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ReplicaChange {
    /// A reassignment began, or got another target.
    ReassignmentStarted,
    ReassignmentFinished,
    /// A reassignment ended with the replicas that it began with.
    ReassignmentCanceled,
    ReplicationFactor {
        old: u16,
        new: u16,
    },
    /// The same brokers in another order, and so perhaps another preferred leader.
    Reordered,
    /// The replicas were set, and the files do not have the earlier ones.
    Unknown,
}

impl ReplicaChange {
    pub(crate) fn replication_factor(old: usize, new: usize) -> Self {
        let [old, new] = [old, new].map(|count| u16::try_from(count).unwrap_or(u16::MAX));
        Self::ReplicationFactor { old, new }
    }

    /// What one record did. `None` if it left the assignment as it was.
    // Kafka: ReplicationControlManager.changePartitionReassignment completes in a single record
    // what needs no new replica. PartitionReassignmentRevert restores the original replicas.
    pub(crate) fn between(before: &PartitionView<'_>, after: &PartitionView<'_>) -> Option<Self> {
        let was_reassigning = !before.adding.is_empty() || !before.removing.is_empty();
        if !after.adding.is_empty() || !after.removing.is_empty() {
            let is_new = !was_reassigning || before.target_replicas() != after.target_replicas();
            return is_new.then_some(Self::ReassignmentStarted);
        }

        let replicas: BTreeSet<i32> = after.replicas.iter().collect();
        let mut original: BTreeSet<i32> = before.replicas.iter().collect();
        for id in before.adding.iter() {
            original.remove(&id);
        }

        if original.len() != replicas.len() {
            Some(Self::replication_factor(original.len(), replicas.len()))
        } else if original != replicas {
            Some(Self::ReassignmentFinished)
        } else if was_reassigning {
            Some(Self::ReassignmentCanceled)
        } else if before.replicas.iter().ne(after.replicas.iter()) {
            Some(Self::Reordered)
        } else {
            None
        }
    }
}

impl fmt::Display for ReplicaChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::ReassignmentStarted => f.write_str("reassignment started"),
            Self::ReassignmentFinished => f.write_str("reassignment finished"),
            Self::ReassignmentCanceled => f.write_str("reassignment canceled"),
            Self::ReplicationFactor { old, new } => write!(f, "replication factor {old} -> {new}"),
            Self::Reordered => f.write_str("replicas reordered"),
            Self::Unknown => f.write_str("replicas changed"),
        }
    }
}
