//! Answers questions about the past of some partitions. The log is read backwards, and only as far
//! as they take.

use super::PartitionKey;
use crate::base::ids::{Offset, Timestamp};
use crate::image::DecodedRecord;
use crate::kafka::codes::{fencing_change, shutdown_change};
use crate::log::{Batch, Log};
use crate::record::{
    BrokerRegistrationChangeRecord, FenceBrokerRecord, MetadataRecord, PartitionChangeRecord,
    PartitionRecord, read_changed_partition,
};

/// A record about one partition.
#[derive(Clone, Copy)]
pub(super) enum Earlier<'a> {
    Change(&'a PartitionChangeRecord<'a>, &'a Circumstances),
    Creation(&'a PartitionRecord<'a>),
    /// The state in a snapshot. Older records may follow.
    Snapshot(&'a PartitionRecord<'a>),
}

/// What the batch of a change says about it.
pub(super) struct Circumstances {
    pub(super) time: Timestamp,
    /// The brokers that the batch fences or shuts down.
    pub(super) stopping: Vec<i32>,
    pub(super) is_controlled_shutdown: bool,
}

pub(super) trait Question {
    fn partition(&self) -> PartitionKey;

    /// Goes back past one more record of its partition. Returns whether that has answered it.
    fn see(&mut self, record: Earlier<'_>) -> bool;
}

/// Shows each question the records of its partition, from the one at offset `last` backwards.
pub(super) fn read_backwards<Q: Question>(log: &Log, last: Offset, questions: &mut [Q]) {
    let mut search = Search { open: foldhash::HashMap::default() };
    for question in questions {
        search.open.entry(question.partition()).or_default().push(question);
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
        search.read_batch(&records, batch.header.max_timestamp);
        read_from = batch.first_covered_offset();
    }

    if snapshot_end.is_some_and(|end| read_from <= end) {
        search.read_snapshot(log);
    }
}

/// A rewound log dates its snapshot back, although the records in it are those of the later state.
fn real_snapshot_end(log: &Log) -> Option<Offset> {
    match log.rewind() {
        Some(rewind) => Some(rewind.snapshot_end),
        None => log.snapshot()?.kind.snapshot_end(),
    }
}

struct Search<'q, Q> {
    open: foldhash::HashMap<PartitionKey, Vec<&'q mut Q>>,
}

impl<Q: Question> Search<'_, Q> {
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

    fn read_batch(&mut self, records: &[MetadataRecord<'_>], time: Timestamp) {
        let circumstances = Circumstances {
            time,
            stopping: records.iter().filter_map(stopping_broker).collect(),
            is_controlled_shutdown: records.iter().any(begins_controlled_shutdown),
        };
        for record in records.iter().rev() {
            match record {
                MetadataRecord::PartitionChange(change) => {
                    let partition = (change.topic_id, change.partition_id);
                    self.show(partition, Earlier::Change(change, &circumstances));
                }
                MetadataRecord::Partition(created) => {
                    let partition = (created.topic_id, created.partition_id);
                    self.show(partition, Earlier::Creation(created));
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
                    self.show((state.topic_id, state.partition_id), Earlier::Snapshot(&state));
                }
            }
        }
    }

    fn show(&mut self, partition: PartitionKey, record: Earlier<'_>) {
        let Some(questions) = self.open.get_mut(&partition) else { return };
        questions.retain_mut(|question| !question.see(record));
        if questions.is_empty() {
            self.open.remove(&partition);
        }
    }
}

/// The broker that a record fences, or puts into controlled shutdown.
fn stopping_broker(record: &MetadataRecord<'_>) -> Option<i32> {
    match record {
        MetadataRecord::FenceBroker(fence) => Some(fence.id),
        MetadataRecord::BrokerRegistrationChange(change) => {
            let is_fenced = change.fenced.value() == fencing_change::FENCE;
            (is_fenced || begins_controlled_shutdown(record)).then_some(change.broker_id)
        }
        _ => None,
    }
}

fn begins_controlled_shutdown(record: &MetadataRecord<'_>) -> bool {
    let MetadataRecord::BrokerRegistrationChange(change) = record else { return false };
    change.in_controlled_shutdown.value() == shutdown_change::IN_CONTROLLED_SHUTDOWN
}
