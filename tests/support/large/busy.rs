//! A large, busy cluster: two days of log, about as much as Kafka's default retention keeps (90
//! MB).
//!
//! It has 50 brokers, 200,000 partitions and two NoOp records a second. On the first day all
//! brokers restart in turn. An hour before the end brokers 1, 2 and 3 die, and partitions go
//! offline.

use super::{END, TIME, set_partition, topic_id, uuid};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::record::{RecordBuilder, fields, record};
use std::collections::HashMap;
use std::path::Path;

const BROKERS: i32 = 50;
const TOPICS: u32 = 10_000;
const PARTITIONS: u32 = 20;
const HOUR: i64 = 3_600_000;

struct Partition {
    replicas: [i32; 3],
    isr: Vec<i32>,
    leader: i32,
}

struct BusyCluster {
    partitions: Vec<Partition>,
    log: Vec<u8>,
    offset: Offset,
    /// Milliseconds since the snapshot.
    time: i64,
}

fn bytes(record: RecordBuilder) -> Vec<u8> {
    record.to_bytes().unwrap()
}

fn registration(broker: i32, process: u64) -> RecordBuilder {
    let endpoint = fields()
        .set("Name", "PLAINTEXT")
        .set("Host", &*format!("broker-{broker}"))
        .set("Port", 9092u16);
    let range = fields()
        .set("Name", "metadata.version")
        .set("MinSupportedVersion", 7)
        .set("MaxSupportedVersion", 25);
    record("RegisterBrokerRecord", 1)
        .set("BrokerId", broker)
        .set("IncarnationId", uuid(process, broker as u64))
        .set("EndPoints", vec![endpoint])
        .set("Features", vec![range])
}

fn registration_change(broker: i32, name: &str, value: i8) -> Vec<Vec<u8>> {
    vec![bytes(
        record("BrokerRegistrationChangeRecord", 1).set("BrokerId", broker).set(name, value),
    )]
}

impl BusyCluster {
    fn write(&mut self, values: &[Vec<u8>]) {
        for values in values.chunks(5000) {
            let batch = BatchWriter::new(self.offset, Epoch(3), Timestamp(TIME.0 + self.time));
            values
                .iter()
                .fold(batch, |batch, value| batch.record(None, Some(value)))
                .write(&mut self.log);
            self.offset = self.offset.plus(values.len() as i64);
        }
    }

    fn idle_until(&mut self, time: i64) {
        let no_op = [bytes(record("NoOpRecord", 0))];
        while self.time < time {
            self.time += 500;
            self.write(&no_op);
        }
    }

    /// Applies `change` to the partitions on a broker, and returns the records for those that it
    /// changed.
    fn change(&mut self, broker: i32, change: impl Fn(&mut Partition)) -> Vec<Vec<u8>> {
        let mut values = Vec::new();
        let mut encoded = HashMap::new();
        for (index, partition) in
            (0..).zip(&mut self.partitions).filter(|(_, p)| p.replicas.contains(&broker))
        {
            let before = (partition.isr.clone(), partition.leader);
            change(partition);
            let isr = Some(partition.isr.clone()).filter(|isr| *isr != before.0);
            let leader = Some(partition.leader).filter(|leader| *leader != before.1);
            if isr.is_some() || leader.is_some() {
                let value = encoded.entry((isr.clone(), leader)).or_insert_with(|| {
                    let record =
                        record("PartitionChangeRecord", 0).set("Leader", leader.unwrap_or(-2));
                    bytes(isr.into_iter().fold(record, |record, isr| record.set("Isr", isr)))
                });
                set_partition(value, topic_id(index / PARTITIONS), index % PARTITIONS);
                values.push(value.clone());
            }
        }
        values
    }

    fn leave(&mut self, broker: i32) -> Vec<Vec<u8>> {
        self.change(broker, |partition| {
            let others: Vec<i32> =
                partition.isr.iter().copied().filter(|id| *id != broker).collect();
            if partition.leader == broker {
                partition.leader = others.first().copied().unwrap_or(-1);
            }
            if !others.is_empty() {
                partition.isr = others;
            }
        })
    }

    fn restart(&mut self, broker: i32) {
        let left =
            [registration_change(broker, "InControlledShutdown", 1), self.leave(broker)].concat();
        let in_sync = self.change(broker, |partition| partition.isr.push(broker));
        let elected = self.change(broker, |partition| partition.leader = partition.replicas[0]);
        let registered = vec![bytes(registration(broker, 2))];
        let fenced = registration_change(broker, "Fenced", 1);
        let unfenced = registration_change(broker, "Fenced", -1);
        for (values, seconds) in
            [(left, 5), (fenced, 60), (registered, 5), (unfenced, 30), (in_sync, 200), (elected, 0)]
        {
            self.write(&values);
            self.idle_until(self.time + seconds * 1000);
        }
    }
}

/// Writes the snapshot and the log into `directory`.
pub(crate) fn write(directory: &Path) {
    let mut cluster = BusyCluster { partitions: Vec::new(), log: Vec::new(), offset: END, time: 0 };
    let mut snapshot = SnapshotWriter::new(Epoch(3), TIME, TIME, &[]);
    snapshot.push(&bytes(
        record("FeatureLevelRecord", 0).set("Name", "metadata.version").set("FeatureLevel", 25),
    ));
    (1..=BROKERS)
        .for_each(|broker| snapshot.push(&bytes(registration(broker, 1).set("Fenced", false))));
    for topic in 0..TOPICS {
        let name = format!("topic-{topic:05}");
        snapshot.push(&bytes(
            record("TopicRecord", 0).set("Name", &*name).set("TopicId", topic_id(topic)),
        ));
        for number in 0..PARTITIONS as i32 {
            let replicas =
                [0, 1, 2].map(|replica| (topic as i32 * 7 + number + replica) % BROKERS + 1);
            let partition = record("PartitionRecord", 0)
                .set("PartitionId", number)
                .set("TopicId", topic_id(topic));
            let partition =
                partition.set("Replicas", replicas.to_vec()).set("Isr", replicas.to_vec());
            snapshot.push(&bytes(
                partition.set("Leader", replicas[0]).set("LeaderEpoch", 0).set("PartitionEpoch", 0),
            ));
            cluster.partitions.push(Partition {
                replicas,
                isr: replicas.to_vec(),
                leader: replicas[0],
            });
        }
    }
    cluster.idle_until(10 * HOUR);
    (1..=BROKERS).for_each(|broker| cluster.restart(broker));
    for broker in 1..=3 {
        cluster.idle_until(47 * HOUR + i64::from(broker - 1) * 10_000);
        let fenced = [cluster.leave(broker), registration_change(broker, "Fenced", 1)].concat();
        cluster.write(&fenced);
    }
    cluster.idle_until(48 * HOUR);
    std::fs::create_dir_all(directory).unwrap();
    std::fs::write(directory.join(snapshot_name(END, Epoch(3))), snapshot.finish()).unwrap();
    std::fs::write(directory.join(segment_name(END)), cluster.log).unwrap();
}
