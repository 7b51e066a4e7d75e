//! Two clusters with as much log as Kafka's default retention keeps, about 90 MB. One is large and
//! busy for two days. The other has an ordinary week, in which nearly every batch is idle. Under
//! an operator, that week also has every SCRAM credential again every two minutes.

use super::{END, TIME, set_partition, topic_id, uuid};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::record::{RecordBuilder, fields, record};
use std::collections::HashMap;
use std::path::{Path, PathBuf};

pub(super) const PARTITIONS: u32 = 20;
const WEEK_BROKERS: i32 = 36;
const MINUTE: i64 = 60_000;
const HOUR: i64 = 60 * MINUTE;

/// Kafka's default for `metadata.max.idle.interval.ms`.
pub(crate) const IDLE_INTERVAL_MS: i64 = 500;
/// Leaves a log almost without idle batches, to show what they cost.
pub(crate) const SPARSE_INTERVAL_MS: i64 = 30_000;

/// With this many users, an operator writes 1.5 million records a week.
pub(crate) const OPERATOR_USERS: u32 = 300;

struct Partition {
    replicas: [i32; 3],
    isr: Vec<i32>,
    leader: i32,
    leader_epoch: i32,
    partition_epoch: i32,
}

struct BusyCluster {
    /// How often each broker has started, beginning with broker 1.
    starts: Vec<u64>,
    next_producer_id: i64,
    idle_interval_ms: i64,
    partitions: Vec<Partition>,
    /// The records that an operator keeps writing.
    credentials: Vec<Vec<u8>>,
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

pub(super) fn credential(user: u32) -> RecordBuilder {
    let secret = user.to_be_bytes().repeat(16);
    record("UserScramCredentialRecord", 0)
        .set("Name", &*format!("service-account-{user:04}"))
        .set("Mechanism", 2i8)
        .set("Salt", &secret[..24])
        .set("StoredKey", &secret[..])
        .set("ServerKey", &secret[..])
        .set("Iterations", 4096)
}

fn registration_change(broker: i32, name: &str, value: i8) -> Vec<Vec<u8>> {
    vec![bytes(
        record("BrokerRegistrationChangeRecord", 1).set("BrokerId", broker).set(name, value),
    )]
}

impl BusyCluster {
    fn new(brokers: i32, topics: u32, idle_interval_ms: i64) -> Self {
        let mut partitions = Vec::new();
        for topic in 0..topics as i32 {
            for number in 0..PARTITIONS as i32 {
                let replicas = [0, 1, 2].map(|nth| (topic * 7 + number + nth) % brokers + 1);
                partitions.push(Partition {
                    replicas,
                    isr: replicas.to_vec(),
                    leader: replicas[0],
                    leader_epoch: 0,
                    partition_epoch: 0,
                });
            }
        }
        Self {
            starts: vec![1; brokers as usize],
            next_producer_id: 0,
            idle_interval_ms,
            partitions,
            credentials: Vec::new(),
            log: Vec::new(),
            offset: END,
            time: 0,
        }
    }

    /// All brokers must be up.
    fn write_snapshot(&self, directory: &Path) {
        let now = Timestamp(TIME.0 + self.time);
        let mut snapshot = SnapshotWriter::new(Epoch(3), now, now, &[]);
        let feature = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
        snapshot.push(&bytes(feature.set("FeatureLevel", 25)));
        for (broker, process) in (1..).zip(&self.starts) {
            snapshot.push(&bytes(registration(broker, *process).set("Fenced", false)));
        }
        if self.next_producer_id > 0 {
            snapshot.push(&self.producer_ids());
        }
        for credential in &self.credentials {
            snapshot.push(credential);
        }

        for (topic, partitions) in (0..).zip(self.partitions.chunks(PARTITIONS as usize)) {
            let name = format!("topic-{topic:05}");
            let id = topic_id(topic);
            snapshot.push(&bytes(record("TopicRecord", 0).set("Name", &*name).set("TopicId", id)));
            for (number, partition) in (0..).zip(partitions) {
                let value = record("PartitionRecord", 0)
                    .set("PartitionId", number)
                    .set("TopicId", id)
                    .set("Replicas", partition.replicas.to_vec())
                    .set("Isr", partition.isr.clone())
                    .set("Leader", partition.leader)
                    .set("LeaderEpoch", partition.leader_epoch)
                    .set("PartitionEpoch", partition.partition_epoch);
                snapshot.push(&bytes(value));
            }
        }
        std::fs::create_dir_all(directory).unwrap();
        let path = directory.join(snapshot_name(self.offset, Epoch(3)));
        std::fs::write(path, snapshot.finish()).unwrap();
    }

    fn producer_ids(&self) -> Vec<u8> {
        let value = record("ProducerIdsRecord", 0).set("BrokerId", 1);
        bytes(value.set("NextProducerId", self.next_producer_id))
    }

    /// Idles, apart from one small change and the credentials every two minutes.
    fn tick_over_until(&mut self, time: i64) {
        while self.time < time {
            self.idle_until(time.min(self.time + 2 * MINUTE));
            self.next_producer_id += 1000;
            self.write(&[self.producer_ids()]);
            self.write(&self.credentials.clone());
        }
    }

    fn crash(&mut self, broker: i32) {
        let fenced = [self.leave(broker), registration_change(broker, "Fenced", 1)].concat();
        self.write(&fenced);
    }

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
            self.time += IDLE_INTERVAL_MS;
            if self.time % self.idle_interval_ms == 0 {
                self.write(&no_op);
            }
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
                partition.partition_epoch += 1;
                partition.leader_epoch += i32::from(leader.is_some());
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
        let process = &mut self.starts[broker as usize - 1];
        *process += 1;
        let registered = vec![bytes(registration(broker, *process))];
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

/// Writes two days of 50 brokers with 200,000 partitions into `directory`. On the first day all
/// brokers restart in turn. An hour before the end brokers 1, 2 and 3 die, and partitions go
/// offline.
pub(crate) fn write(directory: &Path) {
    const BROKERS: i32 = 50;
    let mut cluster = BusyCluster::new(BROKERS, 10_000, IDLE_INTERVAL_MS);
    cluster.write_snapshot(directory);

    cluster.idle_until(10 * HOUR);
    (1..=BROKERS).for_each(|broker| cluster.restart(broker));
    for broker in 1..=3 {
        cluster.idle_until(47 * HOUR + i64::from(broker - 1) * 10_000);
        cluster.crash(broker);
    }
    cluster.idle_until(48 * HOUR);
    std::fs::write(directory.join(segment_name(END)), cluster.log).unwrap();
}

/// Writes a week of 36 brokers into `directory`, and returns the path of its one segment. As after
/// Kafka's retention, only the last three hourly snapshots are there. On the second day all brokers
/// restart in turn. In the last hour, broker 23 dies.
pub(crate) fn write_week(directory: &Path, topics: u32, idle_interval_ms: i64) -> PathBuf {
    run_for_a_week(BusyCluster::new(WEEK_BROKERS, topics, idle_interval_ms), directory, &[])
}

/// Like [`write_week`], with these records at the end.
pub(crate) fn write_changed_week(directory: &Path, topics: u32, changes: &[Vec<u8>]) -> PathBuf {
    run_for_a_week(BusyCluster::new(WEEK_BROKERS, topics, IDLE_INTERVAL_MS), directory, changes)
}

/// Like [`write_week`], with an operator such as Strimzi that keeps setting each user's credential.
pub(crate) fn write_operator_week(directory: &Path, topics: u32, users: u32) -> PathBuf {
    let mut cluster = BusyCluster::new(WEEK_BROKERS, topics, IDLE_INTERVAL_MS);
    cluster.credentials = (0..users).map(credential).map(bytes).collect();
    run_for_a_week(cluster, directory, &[])
}

fn run_for_a_week(mut cluster: BusyCluster, directory: &Path, changes: &[Vec<u8>]) -> PathBuf {
    cluster.tick_over_until(24 * HOUR);
    for broker in 1..=WEEK_BROKERS {
        cluster.restart(broker);
    }
    for hours_left in [2, 1, 0] {
        cluster.tick_over_until((7 * 24 - hours_left) * HOUR);
        cluster.write_snapshot(directory);
    }
    cluster.idle_until(cluster.time + 10 * MINUTE);
    cluster.crash(23);
    cluster.tick_over_until(cluster.time + 30 * MINUTE);
    cluster.write(changes);

    let segment = directory.join(segment_name(END));
    std::fs::write(&segment, cluster.log).unwrap();
    segment
}
