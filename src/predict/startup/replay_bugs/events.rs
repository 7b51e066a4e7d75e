//! The few records that matter to Kafka's replay bugs.

use crate::base::ids::{Offset, Uuid};
use crate::image::DecodedRecord;
use crate::kafka::codes::ConfigResourceType;
use crate::log::{Batch, Log, Record};
use crate::record::{
    BeginTransactionRecord, ClearElrRecord, ConfigRecord, MetadataRecord, RemoveTopicRecord,
    RemoveUserScramCredentialRecord, TopicRecord, UserScramCredentialRecord,
};
use std::borrow::Cow;

pub(super) enum Event<'a> {
    CreateTopic(Uuid, Cow<'a, str>),
    DeleteTopic(Uuid),
    /// Without a value, the config is deleted.
    TopicConfig {
        topic: Cow<'a, str>,
        key: Cow<'a, str>,
        value: Option<Cow<'a, str>>,
    },
    Credential {
        mechanism: i8,
        user: Cow<'a, str>,
        is_deleted: bool,
    },
    ClearAllElrs,
    BeginTransaction,
}

/// The events that a starting node applies at once, each with its offset.
pub(super) type Delta<'a> = Vec<(Offset, Event<'a>)>;

/// The deltas from offset `from` on. The last one, which may be empty, would get the next record.
// Kafka: the Raft client delivers one segment at a time, and MetadataBatchLoader also ends a delta
// before a transaction.
pub(super) fn read_deltas(log: &Log, from: Offset) -> Vec<Delta<'_>> {
    let mut deltas = Vec::new();
    for segment in log.segments() {
        let mut delta = Delta::new();
        for batch in log.folded_batches_from(segment.batch_indexes.clone(), from) {
            if batch.header.next_offset() <= from {
                continue;
            }
            for (offset, event) in read_batch(log, &batch) {
                if matches!(event, Event::BeginTransaction) {
                    deltas.push(std::mem::take(&mut delta));
                } else if log.is_within_cutoff(offset) {
                    delta.push((offset, event));
                }
            }
        }
        deltas.push(delta);
    }
    deltas
}

/// The events in the snapshot that a node starts from. The log repeats what formatting wrote.
pub(super) fn read_snapshot(log: &Log) -> impl Iterator<Item = Event<'_>> {
    let snapshot = log.snapshot().filter(|file| !file.kind.is_bootstrap());
    let batches = snapshot.into_iter().flat_map(|file| log.file_batches(file));
    batches.flat_map(|batch| read_batch(log, &batch)).map(|(_, event)| event)
}

fn read_batch<'a>(log: &'a Log, batch: &Batch<'a>) -> Delta<'a> {
    if !batch.is_trusted() || batch.header.is_control() {
        return Vec::new();
    }
    let records = batch.records().map_while(Result::ok);
    records.filter_map(|record| Some((record.offset, read_event(log, &record)?))).collect()
}

fn read_event<'a>(log: &'a Log, record: &Record<'a>) -> Option<Event<'a>> {
    const API_KEYS: [i16; 7] = [
        TopicRecord::API_KEY,
        RemoveTopicRecord::API_KEY,
        ConfigRecord::API_KEY,
        UserScramCredentialRecord::API_KEY,
        RemoveUserScramCredentialRecord::API_KEY,
        ClearElrRecord::API_KEY,
        BeginTransactionRecord::API_KEY,
    ];
    // Nearly all records are about partitions, and need not be decoded.
    if !API_KEYS.contains(&record.api_key()?) {
        return None;
    }

    let decoded = DecodedRecord::decode(log, record);
    Some(match &decoded.parsed()?.record {
        MetadataRecord::Topic(it) => Event::CreateTopic(it.topic_id, it.name.to_str()),
        MetadataRecord::RemoveTopic(it) => Event::DeleteTopic(it.topic_id),
        MetadataRecord::Config(it) if it.resource_type == ConfigResourceType::TOPIC.0 => {
            let value = it.value.map(|value| value.to_str());
            Event::TopicConfig { topic: it.resource_name.to_str(), key: it.name.to_str(), value }
        }
        MetadataRecord::UserScramCredential(it) => {
            Event::Credential { mechanism: it.mechanism, user: it.name.to_str(), is_deleted: false }
        }
        MetadataRecord::RemoveUserScramCredential(it) => {
            Event::Credential { mechanism: it.mechanism, user: it.name.to_str(), is_deleted: true }
        }
        MetadataRecord::ClearElr(it) if it.topic_name.bytes().is_empty() => Event::ClearAllElrs,
        MetadataRecord::BeginTransaction(_) => Event::BeginTransaction,
        _ => return None,
    })
}
