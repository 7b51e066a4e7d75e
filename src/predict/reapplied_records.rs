//! Detects records that Kafka applies twice because the snapshot ends inside their batch.

use super::StartupEvent;
use crate::image::DecodedRecord;
use crate::log::{Batch, Log};
use crate::model::Id;
use crate::problem::{Code, StartupEffect};
use crate::record::MetadataRecord;
use std::collections::BTreeMap;

/// What a record does to its object, which determines whether the object must already exist.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Act {
    Creates,
    Needs,
    Removes,
}

fn act(record: &MetadataRecord<'_>) -> Option<(Id, Act)> {
    use MetadataRecord as R;
    Some(match record {
        R::Topic(r) => (Id::Topic(r.topic_id), Act::Creates),
        R::Partition(r) => (Id::Topic(r.topic_id), Act::Needs),
        R::PartitionChange(r) => (Id::Topic(r.topic_id), Act::Needs),
        R::RemoveTopic(r) => (Id::Topic(r.topic_id), Act::Removes),
        R::AccessControlEntry(r) => (Id::Acl(r.id), Act::Creates),
        R::RemoveAccessControlEntry(r) => (Id::Acl(r.id), Act::Removes),
        R::BrokerRegistrationChange(r) => (Id::Broker(r.broker_id), Act::Needs),
        R::UnregisterBroker(r) => (Id::Broker(r.broker_id), Act::Removes),
        // The next id must increase, so repeating the record fails.
        R::ProducerIds(_) => (Id::ProducerIds, Act::Creates),
        _ => return None,
    })
}

/// Finds the first record that cannot be applied twice and so stops a controller.
// Kafka: the Raft client delivers whole batches, starting with the one that contains the snapshot's end. The control
// managers throw if an object already exists or is gone.
pub(super) fn find(log: &Log) -> Option<StartupEvent> {
    let end = log.apply_from();
    log.checkpoint()?;
    let batch = log
        .segments()
        .iter()
        .flat_map(|file| log.batches_of(file))
        .filter(Batch::counts)
        .take_while(|batch| batch.header().base_offset < end)
        .last()
        .filter(|batch| end <= batch.header().last_offset() && !batch.header().is_control())?;
    let records = || {
        let all = batch.records().filter_map(Result::ok);
        all.take_while(|record| record.offset() < end).filter_map(|record| {
            let decoded = DecodedRecord::of(log, &record);
            let reading = decoded.reading()?;
            Some((record, act(&reading.record)?, reading.frame.api_key))
        })
    };
    // Which objects exist in the snapshot, inferred from these records.
    let mut there: BTreeMap<Id, bool> = BTreeMap::new();
    for (_, (key, act), _) in records() {
        match act {
            Act::Needs => {
                there.entry(key).or_insert(true);
            }
            _ => {
                there.insert(key, act == Act::Creates);
            }
        }
    }
    for (record, (key, act), api_key) in records() {
        let is_there = there.insert(key, act != Act::Removes).unwrap_or(true);
        if is_there != (act == Act::Creates) {
            continue;
        }
        let schema = crate::schema::Schemas::builtin().metadata(api_key);
        let name = schema.map_or("record", |schema| schema.name());
        let description = format!(
            "stops as a controller at offset {}: it applies offsets {} to {} again, and a {name} cannot apply twice",
            record.offset(),
            batch.header().base_offset,
            end.plus(-1),
        );
        return Some(StartupEvent {
            effect: StartupEffect::FailsAtRecord,
            code: Code::SnapshotInsideBatch,
            place: batch.record_place(&record),
            description,
            lost: None,
        });
    }
    None
}
