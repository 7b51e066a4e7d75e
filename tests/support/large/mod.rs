//! A deterministic snapshot with many partitions, for benchmarks and memory tests.

#[allow(dead_code, reason = "only benchmarks use it")]
pub(crate) mod acls;
#[allow(dead_code, reason = "only benchmarks use it")]
pub(crate) mod busy;
#[allow(dead_code, reason = "not every benchmark uses it")]
pub(crate) mod nights;
#[allow(dead_code, reason = "only tests use it")]
pub(crate) mod nodes;
#[allow(dead_code, reason = "only benchmarks use it")]
pub(crate) mod script;

use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::record::{OwnedValue, record};
use std::path::{Path, PathBuf};

/// The end offset of the snapshot, and the timestamp of all records.
const END: Offset = Offset(50_000_000);
const TIME: Timestamp = Timestamp(1_767_225_600_000);

fn uuid(high: u64, low: u64) -> Uuid {
    Uuid((u128::from(high) << 64 | u128::from(low)).to_be_bytes())
}

/// The id of a topic by its number.
pub(crate) fn topic_id(topic: u32) -> Uuid {
    uuid(0x5ca1_ab1e, u64::from(topic) + 1000)
}

/// Points an encoded PartitionRecord or PartitionChangeRecord at a partition: far faster than
/// encoding it again.
fn set_partition(value: &mut [u8], topic: Uuid, partition: u32) {
    value[3..7].copy_from_slice(&partition.to_be_bytes());
    value[7..23].copy_from_slice(&topic.0);
}

/// A PartitionRecord with replicas on the leader and the next two brokers.
fn partition_led_by(leader: i32, in_sync: usize) -> Vec<u8> {
    let brokers: Vec<i32> = (0..3).map(|n| (leader + n) % 100).collect();
    let dirs: Vec<OwnedValue> =
        brokers.iter().map(|&b| uuid(0xd12, b as u64 + 1000).into()).collect();
    let value = record("PartitionRecord", 1)
        .set("Isr", brokers[..in_sync].to_vec())
        .set("Replicas", brokers)
        .set("Leader", leader)
        .set("LeaderEpoch", 4)
        .set("PartitionEpoch", 9)
        .set("Directories", OwnedValue::from(dirs));
    value.to_bytes().unwrap()
}

/// Writes the snapshot into `dir` and returns its path. Each partition has three replicas among 100
/// brokers, with directories, as a cluster at 4.0-IV0 writes them.
pub(crate) fn write_snapshot(dir: &Path, topics: u32, partitions: u32) -> PathBuf {
    write_snapshot_with_shrunk_isr(dir, topics, partitions, 0)
}

/// Like [`write_snapshot`], but `shrunk` partitions, spread over all topics, have one replica fewer
/// in their ISR.
pub(crate) fn write_snapshot_with_shrunk_isr(
    dir: &Path,
    topics: u32,
    partitions: u32,
    shrunk: u32,
) -> PathBuf {
    write_snapshot_with_changes(dir, topics, partitions, shrunk, 0)
}

/// Like [`write_snapshot_with_shrunk_isr`], but the shrunk partitions also have their replicas and
/// leader moved by `shift` brokers.
pub(crate) fn write_snapshot_with_changes(
    dir: &Path,
    topics: u32,
    partitions: u32,
    shrunk: u32,
    shift: i32,
) -> PathBuf {
    write_with_brokers(dir, &[], topics, partitions, shrunk, shift)
}

/// Like [`write_snapshot`], but the brokers' registrations come before the topics, as in Kafka's.
/// One partition in 50 is under-replicated, since some rules only look at those.
#[allow(dead_code, reason = "only a benchmark uses it")]
pub(crate) fn write_snapshot_with_brokers(
    dir: &Path,
    topics: u32,
    partitions: u32,
    disks: Disks,
) -> PathBuf {
    let shrunk = topics * partitions / 50;
    write_with_brokers(dir, &registrations(disks), topics, partitions, shrunk, 0)
}

fn write_with_brokers(
    dir: &Path,
    registrations: &[Vec<u8>],
    topics: u32,
    partitions: u32,
    shrunk: u32,
    shift: i32,
) -> PathBuf {
    let interval = (topics * partitions).checked_div(shrunk);
    let mut writer = SnapshotWriter::new(Epoch(3), TIME, TIME, &[]);
    let feature = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    writer.push(&feature.set("FeatureLevel", 22).to_bytes().unwrap());
    for registration in registrations {
        writer.push(registration);
    }

    let mut values: Vec<_> = (0..100)
        .map(|leader| [partition_led_by(leader, 3), partition_led_by((leader + shift) % 100, 2)])
        .collect();
    for topic in 0..topics {
        let id = topic_id(topic);
        let name = format!("team-{:02}.topic-{topic:06}", topic % 50);
        // A TopicRecord: frame, type, version, name, id, no tags.
        writer.push(&[&[1, 2, 0, name.len() as u8 + 1], name.as_bytes(), &id.0, &[0]].concat());
        for partition in 0..partitions {
            let is_shrunk = interval
                .is_some_and(|interval| (topic * partitions + partition).is_multiple_of(interval));
            let value = &mut values[(topic + partition) as usize % 100][usize::from(is_shrunk)];
            set_partition(value, id, partition);
            writer.push(value);
        }
    }
    let path = dir.join(snapshot_name(END, Epoch(3)));
    std::fs::write(&path, writer.finish()).unwrap();
    path
}

/// Writes a log after the snapshot in which each partition changes up to three times, as when its
/// leader restarts: the leader leaves, rejoins the ISR, and is elected again. Consecutive changes
/// belong to different topics.
#[allow(dead_code, reason = "most users of this module need only the snapshot")]
pub(crate) fn write_partition_changes(dir: &Path, topics: &[Uuid], partitions: u32, times: u32) {
    let all = topics.len() as u32 * partitions;
    let mut log = Vec::new();
    let mut batch = None;
    let change = || record("PartitionChangeRecord", 0);
    let steps = [
        change().set("Isr", vec![1, 2]).set("Leader", 1),
        change().set("Isr", vec![1, 2, 0]),
        change().set("Leader", 0),
    ];
    let mut values = steps.map(|change| change.to_bytes().unwrap());
    for n in 0..all * times {
        let value = &mut values[(n / all) as usize];
        let partition = (u64::from(n) * 997 % u64::from(all)) as u32;
        set_partition(value, topics[(partition / partitions) as usize], partition % partitions);
        let open_batch =
            batch.take().unwrap_or_else(|| BatchWriter::new(END.plus(n.into()), Epoch(40), TIME));
        let extended = open_batch.record(None, Some(value));
        match n % 1000 == 999 || n + 1 == all * times {
            true => extended.write(&mut log),
            false => batch = Some(extended),
        }
    }
    std::fs::write(dir.join(segment_name(END)), log).unwrap();
}

/// Which log directory each broker registers.
#[allow(dead_code, reason = "only a benchmark uses it")]
#[derive(Clone, Copy)]
pub(crate) enum Disks {
    /// The one that has its replicas.
    Intact,
    /// A new one, so that every partition has an error.
    Lost,
}

/// Writes a log after the snapshot that registers its brokers.
#[allow(dead_code, reason = "only a benchmark uses it")]
pub(crate) fn write_brokers(dir: &Path, disks: Disks) {
    let mut batch = BatchWriter::new(END, Epoch(3), TIME);
    for registration in registrations(disks) {
        batch = batch.record(None, Some(&registration));
    }

    let mut log = Vec::new();
    batch.write(&mut log);
    std::fs::write(dir.join(segment_name(END)), log).unwrap();
}

/// The RegisterBrokerRecords of 100 brokers in three racks.
#[allow(dead_code, reason = "only a benchmark uses it")]
fn registrations(disks: Disks) -> Vec<Vec<u8>> {
    let first_disk = match disks {
        Disks::Intact => 1000,
        Disks::Lost => 2000,
    };
    let range = kraftlens::internal::record::fields()
        .set("Name", "metadata.version")
        .set("MinSupportedVersion", 7)
        .set("MaxSupportedVersion", 25);
    let mut registrations = Vec::new();
    for id in 0..100 {
        let broker = record("RegisterBrokerRecord", 3)
            .set("BrokerId", id)
            .set("Rack", ["a", "b", "c"][id as usize % 3])
            .set("Fenced", false)
            .set("Features", vec![range.clone()])
            .set("LogDirs", vec![uuid(0xd12, id as u64 + first_disk)]);
        registrations.push(broker.to_bytes().unwrap());
    }
    registrations
}
