//! Proves from the metadata log that a partition's leader has every committed message of a replica
//! that is down.
//!
//! It does if the partition has had a leader ever since that replica was last in the ISR, and each
//! leader was elected from the ISR. The log is read backwards, and only as far as that takes. What
//! it does not reach is not proven.
// Kafka: Partition.maybeIncrementLeaderHW commits a message only once the whole ISR has it.

use super::{PartitionKey, ReplicaKey};
use crate::base::ids::Offset;
use crate::image::DecodedRecord;
use crate::kafka::codes::{
    NO_LEADER, NO_LEADER_CHANGE, fencing_change, leader_recovery, shutdown_change,
};
use crate::log::{Batch, Log};
use crate::record::{
    Array, BrokerRegistrationChangeRecord, FenceBrokerRecord, MetadataRecord,
    PartitionChangeRecord, PartitionRecord, read_changed_partition,
};
use std::collections::BTreeSet;

/// Those of the `replicas` for which `log` has the proof, as of the record at offset `last`. Their
/// partitions must have a leader there, and must not be recovering.
pub(crate) fn find_continuously_led(
    log: &Log,
    last: Offset,
    replicas: impl IntoIterator<Item = ReplicaKey>,
) -> BTreeSet<ReplicaKey> {
    let mut search = Search::default();
    for (topic, partition, broker) in replicas {
        let replica = OpenReplica { broker, later_leaders: Vec::new(), was_in_isr: false };
        search.open.entry((topic, partition)).or_default().push(replica);
    }

    // A node keeps records from before its oldest snapshot, so that is read where it belongs.
    let mut snapshot_end = real_snapshot_end(log).filter(|end| *end <= last.plus(1));
    let mut read_from = last.plus(1);

    for batch in log.folded_batches_in(log.segment_batch_indexes()).rev() {
        if batch.header.base_offset > last {
            continue;
        }
        let is_next = batch.header.next_offset() >= read_from;
        if search.open.is_empty() || !is_next || !batch.may_be_applied() || batch.is_inferred() {
            break;
        }

        if snapshot_end.take_if(|end| batch.header.last_offset() < *end).is_some() {
            search.read_snapshot(log);
        }
        let Some(records) = search.read_records(&batch, last) else { break };
        search.read_batch(&records);
        read_from = batch.first_covered_offset();
    }

    if snapshot_end.is_some_and(|end| read_from <= end) {
        search.read_snapshot(log);
    }
    search.finish()
}

/// A rewound log dates its snapshot back, although the records in it are those of the later state.
fn real_snapshot_end(log: &Log) -> Option<Offset> {
    match log.rewind() {
        Some(rewind) => Some(rewind.snapshot_end),
        None => log.snapshot()?.kind.snapshot_end(),
    }
}

/// A replica that is not in the ISR of any record that has been read so far.
struct OpenReplica {
    broker: i32,
    /// The leaders that those records elect, and that must be in the next ISR to be read.
    later_leaders: Vec<i32>,
    /// Whether the oldest of those records has taken it out of the ISR.
    was_in_isr: bool,
}

/// What one more record shows about a replica.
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

#[derive(Default)]
struct Search {
    open: foldhash::HashMap<PartitionKey, Vec<OpenReplica>>,
    proven: BTreeSet<ReplicaKey>,
}

impl Search {
    /// The records of a batch up to offset `last` that may be about an open partition, or stop a
    /// broker. `None` if one of them cannot be read.
    fn read_records<'a>(&self, batch: &Batch<'a>, last: Offset) -> Option<Vec<MetadataRecord<'a>>> {
        const WANTED_KEYS: [i16; 4] = [
            PartitionRecord::API_KEY,
            PartitionChangeRecord::API_KEY,
            FenceBrokerRecord::API_KEY,
            BrokerRegistrationChangeRecord::API_KEY,
        ];

        let mut records = Vec::new();
        if batch.header.is_control() || batch.has_only_credentials() {
            return Some(records);
        }
        for record in batch.records() {
            let record = record.ok()?;

            // The search may pass a rolling restart, with millions of changes to other partitions.
            if let Some(partition) = record.value.and_then(read_changed_partition)
                && !self.open.contains_key(&partition)
            {
                continue;
            }
            if record.offset <= last && WANTED_KEYS.contains(&record.api_key()?) {
                let decoded = DecodedRecord::decode(batch.log, &record);
                records.push(decoded.parsed()?.record.clone());
            }
        }
        Some(records)
    }

    fn read_batch(&mut self, records: &[MetadataRecord<'_>]) {
        let stopping: Vec<i32> = records.iter().filter_map(stopping_broker).collect();
        for record in records.iter().rev() {
            match record {
                MetadataRecord::PartitionChange(change) => {
                    let partition = (change.topic_id, change.partition_id);
                    self.update(partition, |replica| replica.see_change(change, &stopping));
                }
                // A replica that has never been in the ISR has no messages of its own.
                MetadataRecord::Partition(created) => {
                    let partition = (created.topic_id, created.partition_id);
                    self.update(partition, |replica| match replica.see_isr(created.isr) {
                        Proof::Open => Proof::Complete,
                        decided => decided,
                    });
                }
                _ => {}
            }
        }
    }

    fn read_snapshot(&mut self, log: &Log) {
        for batch in log.folded_batches_in(0..log.segment_batch_indexes().start) {
            if self.open.is_empty() || !batch.may_be_applied() {
                return;
            }
            for record in self.read_records(&batch, Offset(i64::MAX)).unwrap_or_default() {
                if let MetadataRecord::Partition(state) = record {
                    let partition = (state.topic_id, state.partition_id);
                    self.update(partition, |replica| replica.see_isr(state.isr));
                }
            }
        }
    }

    fn update(&mut self, partition: PartitionKey, mut see: impl FnMut(&mut OpenReplica) -> Proof) {
        let Some(replicas) = self.open.get_mut(&partition) else { return };
        let (topic, number) = partition;
        replicas.retain_mut(|replica| match see(replica) {
            Proof::Complete => {
                self.proven.insert((topic, number, replica.broker));
                false
            }
            Proof::Impossible => false,
            Proof::Open => true,
        });

        if replicas.is_empty() {
            self.open.remove(&partition);
        }
    }

    /// Where no earlier ISR is left, an election that Kafka did not mark as unclean was clean.
    fn finish(mut self) -> BTreeSet<ReplicaKey> {
        for ((topic, number), replicas) in self.open {
            for replica in replicas.iter().filter(|replica| replica.was_in_isr) {
                self.proven.insert((topic, number, replica.broker));
            }
        }
        self.proven
    }
}

/// The broker that a record fences, or puts into controlled shutdown.
fn stopping_broker(record: &MetadataRecord<'_>) -> Option<i32> {
    match record {
        MetadataRecord::FenceBroker(fence) => Some(fence.id),
        MetadataRecord::BrokerRegistrationChange(change) => {
            let is_stopping = change.fenced.value() == fencing_change::FENCE
                || change.in_controlled_shutdown.value() == shutdown_change::IN_CONTROLLED_SHUTDOWN;
            is_stopping.then_some(change.broker_id)
        }
        _ => None,
    }
}
