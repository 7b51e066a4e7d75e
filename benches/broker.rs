//! What the checks cost on a broker with 4,000 partitions of 25 segments:
//!
//!     cargo bench --bench broker              # needs Linux, and strace to count the opened files
//!     cargo bench --bench broker -- OTHER     # another build of kraftlens
//!
//! `audit` should take at most 3 times as long as the baseline, which opens each segment and reads
//! 16 KiB of it. On a running node, `info` should open one segment of each partition. Everything is
//! in the page cache, so the bytes say more about a cold disk than the seconds do.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot continue has failed")]

use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::record::{RecordBuilder, fields, record};
use rustix::fs::{FlockOperation, fcntl_lock};
use std::fs::{self, File};
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

const PARTITIONS: i32 = 4000;
const SEGMENTS: i32 = 25;
/// Of one message each. That makes segments of 1 MiB, too large to be read entirely unnoticed.
const BATCHES_PER_SEGMENT: i32 = 1000;
const MESSAGE_BYTES: usize = 1000;
/// What Kafka's default `index.interval.bytes` of 4,096 comes to.
const BATCHES_PER_INDEX_ENTRY: i32 = 4;

const TOPIC_ID: Uuid = Uuid([1; 16]);
const DIRECTORY_ID: Uuid = Uuid([2; 16]);
const CLUSTER_ID: Uuid = Uuid([3; 16]);
const TIME: Timestamp = Timestamp(1_767_225_600_000);

struct Cost {
    seconds: f64,
    bytes: u64,
}

fn main() {
    let other = std::env::args().skip(1).find(|arg| !arg.starts_with("--"));
    let program = other.as_deref().unwrap_or(env!("CARGO_BIN_EXE_kraftlens"));
    let temp = tempfile::tempdir().unwrap();
    let disk = temp.path().join("data");
    write_metadata(&disk);
    write_partitions(&disk);
    let lock = File::create(disk.join(".lock")).unwrap();

    let baseline = measure(|| read_each_segment(&disk));
    println!("baseline, on one core: {:.2} s, {} MiB read", baseline.seconds, baseline.bytes >> 20);

    println!("a node that was killed:");
    report(program, "audit", &disk, &baseline);

    let marker = disk.join(".kafka_cleanshutdown");
    fs::write(&marker, "").unwrap();
    println!("a node that was shut down cleanly:");
    report(program, "audit", &disk, &baseline);
    fs::remove_file(marker).unwrap();

    fcntl_lock(&lock, FlockOperation::NonBlockingLockExclusive).unwrap();
    println!("a running node:");
    for command in ["info", "audit", "verify"] {
        report(program, command, &disk, &baseline);
    }
}

fn report(program: &str, command: &str, disk: &Path, baseline: &Cost) {
    let cost = measure(|| {
        let output = Command::new(program).arg(command).arg(disk).output().unwrap();
        assert!(output.status.success(), "the broker should be healthy: {output:?}");
    });
    let ratio = cost.seconds / baseline.seconds;
    let mebibytes = cost.bytes >> 20;
    print!("  {command:6} {:.2} s, {ratio:.1} baselines, {mebibytes} MiB read", cost.seconds);

    if let Some(count) = count_opened_segments(program, command, disk) {
        print!(", {:.2} segments opened per partition", count as f64 / f64::from(PARTITIONS));
    }
    println!();
}

/// The median of three runs.
fn measure(work: impl Fn()) -> Cost {
    let mut costs = Vec::new();
    for _ in 0..3 {
        let before = bytes_read();
        let start = Instant::now();
        work();
        costs.push(Cost { seconds: start.elapsed().as_secs_f64(), bytes: bytes_read() - before });
    }
    costs.sort_by(|a, b| a.seconds.total_cmp(&b.seconds));
    costs.swap_remove(1)
}

/// By this process and the children that it has waited for. Mapped files do not count.
fn bytes_read() -> u64 {
    let text = fs::read_to_string("/proc/self/io").unwrap();
    text.lines().find_map(|line| line.strip_prefix("rchar: ")?.parse().ok()).unwrap()
}

/// `None` if strace is missing, or may not trace.
fn count_opened_segments(program: &str, command: &str, disk: &Path) -> Option<usize> {
    let mut strace = Command::new("strace");
    strace.args(["-f", "--seccomp-bpf", "-e", "trace=/^open", program, command]).arg(disk);
    let output = strace.output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stderr).matches(".log\"").count())
}

fn read_each_segment(disk: &Path) {
    let mut buffer = [0; 16 << 10];
    for partition in 0..PARTITIONS {
        let dir = partition_dir(disk, partition);
        for segment in 0..SEGMENTS {
            let path = dir.join(segment_name(base_offset(segment)));
            File::open(path).unwrap().read_exact(&mut buffer).unwrap();
        }
    }
}

fn partition_dir(disk: &Path, partition: i32) -> PathBuf {
    disk.join(format!("events-{partition}"))
}

fn base_offset(segment: i32) -> Offset {
    Offset((segment * BATCHES_PER_SEGMENT).into())
}

fn write_metadata(disk: &Path) {
    let mut writer = SnapshotWriter::new(Epoch(1), TIME, TIME, &[]);
    let mut push = |record: RecordBuilder| writer.push(&record.to_bytes().unwrap());
    push(record("FeatureLevelRecord", 0).set("Name", "metadata.version").set("FeatureLevel", 21));
    let broker = record("RegisterBrokerRecord", 3).set("BrokerId", 1).set("Fenced", false);
    let feature = fields()
        .set("Name", "metadata.version")
        .set("MinSupportedVersion", 7)
        .set("MaxSupportedVersion", 21);
    push(broker.set("LogDirs", [DIRECTORY_ID]).set("Features", [feature]));

    push(record("TopicRecord", 0).set("Name", "events").set("TopicId", TOPIC_ID));
    for number in 0..PARTITIONS {
        let partition = record("PartitionRecord", 1)
            .set("TopicId", TOPIC_ID)
            .set("PartitionId", number)
            .set("Replicas", [1])
            .set("Isr", [1])
            .set("Leader", 1)
            .set("LeaderEpoch", 0)
            .set("PartitionEpoch", 0)
            .set("Directories", [DIRECTORY_ID]);
        push(partition);
    }

    let dir = disk.join("__cluster_metadata-0");
    let end = Offset(10_000);
    fs::create_dir_all(&dir).unwrap();
    fs::write(dir.join(snapshot_name(end, Epoch(1))), writer.finish()).unwrap();
    fs::write(dir.join(segment_name(end)), []).unwrap();

    let identity =
        format!("version=1\ncluster.id={CLUSTER_ID}\nnode.id=1\ndirectory.id={DIRECTORY_ID}\n");
    fs::write(disk.join("meta.properties"), identity).unwrap();
}

/// The files of all partitions are hard links to those of the first.
fn write_partitions(disk: &Path) {
    let first = partition_dir(disk, 0);
    fs::create_dir(&first).unwrap();
    let topic_id = format!("version: 0\ntopic_id: {TOPIC_ID}");
    fs::write(first.join("partition.metadata"), topic_id).unwrap();
    fs::write(first.join("leader-epoch-checkpoint"), "0\n1\n0 0\n").unwrap();
    for segment in 0..SEGMENTS {
        write_segment(&first, base_offset(segment));
    }

    let files: Vec<_> = fs::read_dir(&first).unwrap().map(Result::unwrap).collect();
    for partition in 1..PARTITIONS {
        let dir = partition_dir(disk, partition);
        fs::create_dir(&dir).unwrap();
        for file in &files {
            fs::hard_link(file.path(), dir.join(file.file_name())).unwrap();
        }
    }

    let mut checkpoint = format!("0\n{PARTITIONS}\n");
    for partition in 0..PARTITIONS {
        checkpoint += &format!("events {partition} {}\n", base_offset(SEGMENTS));
    }
    fs::write(disk.join("replication-offset-checkpoint"), &checkpoint).unwrap();
    fs::write(disk.join("recovery-point-offset-checkpoint"), &checkpoint).unwrap();
}

fn write_segment(dir: &Path, base: Offset) {
    let mut segment = Vec::new();
    let mut index = Vec::new();
    for delta in 0..BATCHES_PER_SEGMENT {
        if delta > 0 && delta % BATCHES_PER_INDEX_ENTRY == 0 {
            index.extend(delta.to_be_bytes());
            index.extend((segment.len() as i32).to_be_bytes());
        }
        let batch = BatchWriter::new(base.plus(delta.into()), Epoch(0), TIME);
        batch.record(None, Some(&[7; MESSAGE_BYTES])).write(&mut segment);
    }

    // All messages have the same time, so the only entry is that of the first.
    let time_index = [&TIME.0.to_be_bytes()[..], &0_i32.to_be_bytes()].concat();
    let path = dir.join(segment_name(base));
    fs::write(path.with_extension("timeindex"), time_index).unwrap();
    fs::write(path.with_extension("index"), index).unwrap();
    fs::write(path, segment).unwrap();
}
