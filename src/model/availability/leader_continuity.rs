//! Proves from the metadata log that a partition's leader has every committed message of a replica
//! that is down.
//!
//! It does if the partition has had a leader ever since that replica was last in the ISR, and each
//! leader was elected from the ISR. The log is read backwards, and only as far as that takes. What
//! it does not reach is not proven.
// Kafka: Partition.maybeIncrementLeaderHW commits a message only once the whole ISR has it.

use super::earlier_changes::{Earlier, Question, read_backwards};
use super::{PartitionKey, ReplicaKey};
use crate::base::ids::Offset;
use crate::kafka::codes::{NO_LEADER, NO_LEADER_CHANGE, leader_recovery};
use crate::log::Log;
use crate::record::{Array, PartitionChangeRecord};
use std::collections::BTreeSet;

/// Those of the `replicas` for which `log` has the proof, as of the record at offset `last`. Their
/// partitions must have a leader there, and must not be recovering.
pub(crate) fn find_continuously_led(
    log: &Log,
    last: Offset,
    replicas: impl IntoIterator<Item = ReplicaKey>,
) -> BTreeSet<ReplicaKey> {
    let open = replicas.into_iter().map(|(topic, partition, broker)| OpenReplica {
        partition: (topic, partition),
        broker,
        later_leaders: Vec::new(),
        was_in_isr: false,
        proof: Proof::Open,
    });
    let mut replicas = Vec::from_iter(open);
    read_backwards(log, last, &mut replicas);

    replicas.retain(|replica| match replica.proof {
        Proof::Complete => true,
        Proof::Impossible => false,
        // Where no earlier ISR is left, an election that Kafka did not mark as unclean was clean.
        Proof::Open => replica.was_in_isr,
    });
    replicas.iter().map(|it| (it.partition.0, it.partition.1, it.broker)).collect()
}

/// A replica that is not in the ISR of any record that has been read so far.
struct OpenReplica {
    partition: PartitionKey,
    broker: i32,
    /// The leaders that those records elect, and that must be in the next ISR to be read.
    later_leaders: Vec<i32>,
    /// Whether the oldest of those records has taken it out of the ISR.
    was_in_isr: bool,
    proof: Proof,
}

/// What one more record shows about a replica.
#[derive(PartialEq, Eq)]
enum Proof {
    Complete,
    Impossible,
    Open,
}

impl OpenReplica {
    /// Goes back past a state with this ISR.
    fn see_isr(&mut self, isr: Array<'_, i32>) -> Proof {
        if !self.later_leaders.drain(..).all(|leader| isr.contains(&leader)) {
            return Proof::Impossible;
        }
        if isr.contains(&self.broker) {
            return Proof::Complete;
        }
        self.was_in_isr = false;
        Proof::Open
    }

    /// Goes back past a change. `stopping` are the brokers that its batch fences or shuts down.
    fn see_change(&mut self, change: &PartitionChangeRecord<'_>, stopping: &[i32]) -> Proof {
        let isr = change.isr.value();
        if let Some(isr) = isr
            && let decided @ (Proof::Complete | Proof::Impossible) = self.see_isr(isr)
        {
            return decided;
        }

        let leader = change.leader.value();
        if leader == NO_LEADER || change.leader_recovery_state.value() != leader_recovery::NO_CHANGE
        {
            return Proof::Impossible;
        }
        if leader != NO_LEADER_CHANGE {
            self.later_leaders.push(leader);
        }

        // Kafka: ReplicationControlManager.handleBrokerFenced changes only the partitions that have
        // the broker in their ISR.
        if let Some(isr) = isr
            && stopping.contains(&self.broker)
        {
            // A leader from outside the ISR would be alone in the new one.
            if leader == NO_LEADER_CHANGE || isr.len() > 1 {
                return Proof::Complete;
            }
            self.was_in_isr = true;
        }
        Proof::Open
    }
}

impl Question for OpenReplica {
    fn partition(&self) -> PartitionKey {
        self.partition
    }

    fn see(&mut self, record: Earlier<'_>) -> bool {
        self.proof = match record {
            Earlier::Change(change, batch) => self.see_change(change, &batch.stopping),
            Earlier::Snapshot(state) => self.see_isr(state.isr),
            Earlier::Creation(created) => match self.see_isr(created.isr) {
                // A replica that has never been in the ISR has no messages of its own.
                Proof::Open => Proof::Complete,
                decided => decided,
            },
        };
        self.proof != Proof::Open
    }
}
