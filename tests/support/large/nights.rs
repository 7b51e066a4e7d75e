//! Nightly copies of one cluster, as a backup job leaves them. Each has the last two days.
//!
//! On day N, counted from 1, `topic-N` is created at 09:00 and `topic-(N-2)` deleted at 15:00.
//! `User:service-N` may read from 11:00 on, and `User:visitor-N` from 12:00 to 12:10.

use super::{TIME, topic_id, uuid};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::record::{RecordBuilder, fields, record};
use std::fs;
use std::path::{Path, PathBuf};

const MINUTES_PER_DAY: u32 = 1440;
const VOTERS: [i32; 3] = [3001, 3002, 3003];

/// The segment of a day, and the snapshot at its end.
pub(crate) struct Day {
    pub(crate) start: Offset,
    pub(crate) end: Offset,
    pub(crate) segment: Vec<u8>,
    pub(crate) snapshot: Vec<u8>,
}

/// Day 1 is 2026-01-01.
pub(crate) fn time(day: u32, minute: u32) -> Timestamp {
    Timestamp(TIME.0 + i64::from((day - 1) * MINUTES_PER_DAY + minute) * 60_000)
}

/// The days in order, without end. A real leader writes 172,800 NoOpRecords a day.
pub(crate) fn days(no_ops_per_day: u32) -> impl Iterator<Item = Day> {
    (1..).scan(Offset(0), move |start, number| {
        let day = live_a_day(number, *start, no_ops_per_day);
        *start = day.end;
        Some(day)
    })
}

fn live_a_day(day: u32, start: Offset, no_op_count: u32) -> Day {
    let mut requests = vec![
        (540, topic(day)),
        (660, vec![acl("service", day, 1)]),
        (720, vec![acl("visitor", day, 2)]),
        (730, vec![record("RemoveAccessControlEntryRecord", 0).set("Id", uuid(2, day.into()))]),
    ];
    if day == 1 {
        let voters = VOTERS.map(|id| fields().set("VoterId", id));
        let election = record("LeaderChangeMessage", 0).set("LeaderId", VOTERS[0]);
        let election = election.set("Voters", voters.clone()).set("GrantingVoters", voters);
        requests.extend([(0, vec![election]), (0, first_records())]);
    } else if day > 2 {
        let removal = record("RemoveTopicRecord", 0).set("TopicId", topic_id(day - 2));
        requests.push((900, vec![removal]));
    }
    for number in 1..=no_op_count {
        requests
            .push((number * (MINUTES_PER_DAY - 1) / no_op_count, vec![record("NoOpRecord", 0)]));
    }
    requests.sort_by_key(|(minute, _)| *minute);

    let mut segment = Vec::new();
    let mut end = start;
    for (minute, records) in requests {
        let mut batch = BatchWriter::new(end, Epoch(1), time(day, minute));
        for record in records {
            let key = record.control_key().unwrap();
            if key.is_some() {
                batch = batch.control();
            }
            batch = batch.record(key.as_deref(), Some(&record.to_bytes().unwrap()));
        }
        batch.write(&mut segment);
        end = batch.next_offset();
    }
    Day { start, end, segment, snapshot: snapshot(day) }
}

fn snapshot(day: u32) -> Vec<u8> {
    let mut records = first_records();
    records.extend((day.max(2) - 1..=day).flat_map(topic));
    records.extend((1..=day).map(|day| acl("service", day, 1)));

    let midnight = time(day, MINUTES_PER_DAY - 1);
    let mut writer = SnapshotWriter::new(Epoch(1), midnight, midnight, &[]);
    for record in records {
        writer.push(&record.to_bytes().unwrap());
    }
    writer.finish()
}

fn first_records() -> Vec<RecordBuilder> {
    let version = fields().set("Name", "metadata.version").set("MinSupportedVersion", 7);
    let broker = record("RegisterBrokerRecord", 1)
        .set("BrokerId", 1)
        .set("IncarnationId", uuid(3, 1))
        .set("Features", [version.set("MaxSupportedVersion", 14)])
        .set("Fenced", false);
    let level = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    vec![level.set("FeatureLevel", 14), broker]
}

fn topic(day: u32) -> Vec<RecordBuilder> {
    let topic = record("TopicRecord", 0).set("Name", format!("topic-{day}"));
    let partition = record("PartitionRecord", 0)
        .set("PartitionId", 0)
        .set("Replicas", [1])
        .set("Isr", [1])
        .set("Leader", 1)
        .set("LeaderEpoch", 0)
        .set("PartitionEpoch", 0);
    vec![topic.set("TopicId", topic_id(day)), partition.set("TopicId", topic_id(day))]
}

/// Allows reading the topics with the prefix `topic-`.
fn acl(user: &str, day: u32, id: u64) -> RecordBuilder {
    record("AccessControlEntryRecord", 0)
        .set("Id", uuid(id, day.into()))
        .set("ResourceType", 2)
        .set("ResourceName", "topic-")
        .set("PatternType", 4)
        .set("Principal", format!("User:{user}-{day}"))
        .set("Host", "*")
        .set("Operation", 3)
        .set("PermissionType", 3)
}

/// Writes the copy of the last of `days` as `parent/day-NNN`. The voters take turns.
pub(crate) fn write_night(parent: &Path, number: usize, days: &[Day]) -> PathBuf {
    let dir = parent.join(format!("day-{number:03}"));
    let retained = &days[days.len().saturating_sub(3)..];
    write_log_dir(&dir, VOTERS[number % VOTERS.len()], retained);
    if let [oldest, _, _] = retained {
        fs::remove_file(dir.join("__cluster_metadata-0").join(segment_name(oldest.start))).unwrap();
    }
    dir
}

/// Writes a log directory with all files of these days.
pub(crate) fn write_log_dir(dir: &Path, node_id: i32, days: &[Day]) {
    let metadata = dir.join("__cluster_metadata-0");
    fs::create_dir_all(&metadata).unwrap();
    let properties = format!("version=1\ncluster.id=bmlnaHRseS1jb3BpZXMtMQ\nnode.id={node_id}\n");
    fs::write(dir.join("meta.properties"), properties).unwrap();
    for day in days {
        fs::write(metadata.join(segment_name(day.start)), &day.segment).unwrap();
        fs::write(metadata.join(snapshot_name(day.end, Epoch(1))), &day.snapshot).unwrap();
    }
}
