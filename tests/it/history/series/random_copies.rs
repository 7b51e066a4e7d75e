//! Cuts a random history into the copies that a backup job might have taken.

use crate::support::random_history::History;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::image::{Change, Image, State};
use kraftlens::internal::log::writer::{SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::record::schema::Schemas;
use kraftlens::internal::record::{
    Fields, OwnedValue, control_type, dynamic, encode_body, put_frame,
};
use std::collections::BTreeMap;
use std::fs;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// A log that never expired.
pub(super) struct CompleteLog {
    log: Log,
    /// 0, and the offsets at which a snapshot may end.
    pub(super) cuts: Vec<i64>,
}

impl CompleteLog {
    pub(super) fn new(seed: u64) -> Self {
        let history = History::new(seed);
        let dir = tempfile::tempdir().unwrap();
        history.write(dir.path());

        let cuts = [&[0], &history.ends[..]].concat();
        Self { log: Log::open(dir.path(), &LogOptions::default()).unwrap(), cuts }
    }

    /// Writes a log directory with these records, and a snapshot at their start.
    pub(super) fn write_copy(&self, dir: &Path, node_id: usize, offsets: Range<i64>) {
        let metadata = dir.join("__cluster_metadata-0");
        fs::create_dir_all(&metadata).unwrap();
        let identity = format!("version=1\ncluster.id=cmFuZG9tLWhpc3RvcnktMQ\nnode.id={node_id}\n");
        fs::write(dir.join("meta.properties"), identity).unwrap();

        let batches = self.log.batches().filter(|it| offsets.contains(&it.header.base_offset.0));
        let segment: Vec<u8> = batches.flat_map(|batch| batch.bytes()).copied().collect();
        fs::write(metadata.join(segment_name(Offset(offsets.start))), segment).unwrap();
        if offsets.start > 0 {
            self.write_snapshot(&metadata, Offset(offsets.start));
        }
    }

    /// The epoch and time of the record before `end`.
    fn last_before(&self, end: Offset) -> (Epoch, Timestamp) {
        let last = self.log.batches().rfind(|batch| batch.header.base_offset < end).unwrap();
        (last.header.epoch, last.header.max_timestamp)
    }

    /// Brokers and partitions get one record each, as in Kafka's snapshots. The other records are
    /// repeated in order, which leads to the same state.
    fn write_snapshot(&self, dir: &Path, end: Offset) {
        let log = Arc::new(self.log.with_cutoff(Some(end.plus(-1))));
        let mut control = BTreeMap::new();
        let mut values = Vec::new();
        let mut folded = Folded::default();
        let state = State::read_with_changes(Arc::clone(&log), &mut |handle, change| {
            let record = log.record(handle).unwrap();
            let value = record.value.unwrap();
            match change {
                Change::None | Change::QuorumLeader { .. } | Change::ElrCleared { .. } => {}
                Change::KraftVersion { .. } | Change::Voters { .. } => {
                    control.insert(control_type(record.key.unwrap()).unwrap(), value);
                }
                Change::Broker { id, .. } => folded.apply(id.to_string(), value),
                Change::Partition { topic, after, .. } => {
                    folded.apply(format!("{topic}-{}", after.id()), value);
                }
                _ => values.push(value.to_vec()),
            }
        });
        values.extend(folded.encode_brokers(state.image()));
        values.extend(folded.encode_partitions(state.image()));

        let (epoch, time) = self.last_before(end);
        let mut writer = SnapshotWriter::new(epoch, time, time, &Vec::from_iter(control));
        for value in values {
            writer.push(&value);
        }
        fs::write(dir.join(snapshot_name(end, epoch)), writer.finish()).unwrap();
    }
}

/// The record that created each broker and partition, with the directories of later ones.
#[derive(Default)]
struct Folded(BTreeMap<String, Fields>);

impl Folded {
    const REGISTER_BROKER: i16 = 0;
    const PARTITION: i16 = 3;

    fn apply(&mut self, object: String, value: &[u8]) {
        let record = dynamic::decode(Schemas::builtin(), value).unwrap();
        let fields = Fields::from(record.data);
        if [Self::REGISTER_BROKER, Self::PARTITION].contains(&record.schema.type_id) {
            self.0.insert(object, fields);
            return;
        }

        for (name, value) in fields.iter() {
            let is_change = match name {
                "Directories" | "CordonedLogDirs" => *value != OwnedValue::Null,
                "LogDirs" => *value != OwnedValue::List(Vec::new()),
                "LeaderRecoveryState" => *value != OwnedValue::Int(-1),
                _ => false,
            };
            if is_change {
                self.0.get_mut(&object).unwrap().put(name, value.clone());
            }
        }
    }

    fn encode_brokers(&self, image: &Image) -> Vec<Vec<u8>> {
        let mut values = Vec::new();
        for (id, broker) in image.cluster().brokers() {
            let fields = self.0[&id.to_string()].clone().set("Fenced", broker.fenced);
            let fields = fields.set("InControlledShutdown", broker.in_controlled_shutdown);
            let registration = image.log().record(broker.registration).unwrap().value.unwrap();
            values.push(encode(Self::REGISTER_BROKER, registration, &fields));
        }
        values
    }

    fn encode_partitions(&self, image: &Image) -> Vec<Vec<u8>> {
        let mut values = Vec::new();
        for topic in image.topics().iter() {
            for partition in topic.partitions() {
                let view = image.partition_view(partition);
                let [elr, last_known_elr] = [view.elr, view.last_known_elr]
                    .map(|list| Some(Vec::from_iter(list.iter())).filter(|ids| !ids.is_empty()));
                let fields = self.0[&format!("{}-{}", topic.id(), partition.id())]
                    .clone()
                    .set("Replicas", Vec::from_iter(view.replicas.iter()))
                    .set("Isr", Vec::from_iter(view.isr.iter()))
                    .set("AddingReplicas", Vec::from_iter(view.adding.iter()))
                    .set("RemovingReplicas", Vec::from_iter(view.removing.iter()))
                    .set("EligibleLeaderReplicas", elr)
                    .set("LastKnownElr", last_known_elr)
                    .set("Leader", partition.leader().0)
                    .set("LeaderEpoch", partition.leader_epoch().0)
                    .set("PartitionEpoch", partition.partition_epoch().0);
                let creation = image.log().record(partition.creation_record()).unwrap();
                values.push(encode(Self::PARTITION, creation.value.unwrap(), &fields));
            }
        }
        values
    }
}

/// In the version of the `original` record, or the first later one that has all the fields.
fn encode(api_key: i16, original: &[u8], fields: &Fields) -> Vec<u8> {
    let schema = Schemas::builtin().metadata(api_key).unwrap();
    let mut versions = i16::from(original[2])..10;
    let encoded = versions.find_map(|it| Some((it, encode_body(schema, it, fields).ok()?)));
    let (version, body) = encoded.unwrap();

    let mut value = Vec::new();
    put_frame(&mut value, api_key, version);
    value.extend(body);
    value
}
