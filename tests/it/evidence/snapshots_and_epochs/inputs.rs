//! Generated directories for one check each: a fault, and its near miss.

use super::{Report, describe, report, serious_problems};
use crate::support::has_facts;
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::base::problem::{Code, Severity};
use kraftlens::internal::log::writer::{BatchWriter, control_key, segment_name};
use kraftlens::internal::record::record;
use std::fs;
use std::path::PathBuf;

pub(super) const TIME: Timestamp = Timestamp(1_700_000_000_000);

/// Builds a metadata directory batch by batch.
pub(super) struct MetadataDir {
    temp: tempfile::TempDir,
    pub(super) segment: Vec<u8>,
    next: i64,
}

impl MetadataDir {
    /// Starts with the leader change that begins epoch 1.
    pub(super) fn new() -> Self {
        let mut dir = Self { temp: tempfile::tempdir().unwrap(), segment: Vec::new(), next: 0 };
        dir.leader(1, 1);
        dir
    }

    pub(super) fn path(&self) -> PathBuf {
        self.temp.path().join("__cluster_metadata-0")
    }

    pub(super) fn batch(&mut self, epoch: i32, build: impl FnOnce(BatchWriter) -> BatchWriter) {
        let batch = build(BatchWriter::new(Offset(self.next), Epoch(epoch), TIME));
        self.next = batch.next_offset().0;
        batch.write(&mut self.segment);
    }

    fn leader(&mut self, epoch: i32, leader: i32) {
        let value = leader_change(leader);
        self.batch(epoch, |b| b.control().record(Some(&control_key(2)), Some(&value)));
    }

    pub(super) fn data(&mut self, epoch: i32, values: &[Vec<u8>]) {
        self.batch(epoch, |b| values.iter().fold(b, |b, value| b.record(None, Some(value))));
    }

    /// Writes the segment and checks the directory.
    pub(super) fn report(&self) -> Report {
        let path = self.path();
        fs::create_dir_all(&path).unwrap();
        fs::write(path.join(segment_name(Offset(0))), &self.segment).unwrap();
        report(&path)
    }

    pub(super) fn write_file(&self, name: &str, bytes: impl AsRef<[u8]>) {
        fs::create_dir_all(self.path()).unwrap();
        fs::write(self.path().join(name), bytes).unwrap();
    }
}

pub(super) fn leader_change(leader: i32) -> Vec<u8> {
    let voter = |id: i32| kraftlens::internal::record::fields().set("VoterId", id);
    record("LeaderChangeMessage", 0)
        .set("LeaderId", leader)
        .set("Voters", vec![voter(1), voter(2)])
        .set("GrantingVoters", vec![voter(leader)])
        .to_bytes()
        .unwrap()
}

pub(super) fn level() -> Vec<u8> {
    record("FeatureLevelRecord", 0)
        .set("Name", "metadata.version")
        .set("FeatureLevel", 25i16)
        .to_bytes()
        .unwrap()
}

pub(super) fn topic(name: &str, id: u8) -> Vec<u8> {
    record("TopicRecord", 0).set("Name", name).set("TopicId", Uuid([id; 16])).to_bytes().unwrap()
}

/// Asserts the severities and codes of all warnings and errors.
#[track_caller]
pub(super) fn assert_codes(report: &Report, expected: &[(Severity, Code)]) {
    let found: Vec<_> = serious_problems(report).into_iter().map(|f| (f.0, f.1)).collect();
    assert_eq!(found, expected, "{}", describe(report));
}

#[track_caller]
pub(super) fn info_count(report: &Report, code: Code) -> u64 {
    let counts = report.problems.counts();
    counts.filter(|c| c.0 == code).map(|c| c.2).sum()
}

/// A log with a leader change at offset 0, a level at 1, and two topics at 2 and 3 in one batch.
/// Also returns the byte positions of the batches.
fn sample_log() -> (MetadataDir, [i32; 3]) {
    let mut dir = MetadataDir::new();
    let second = i32::try_from(dir.segment.len()).unwrap();
    dir.data(1, &[level()]);
    let third = i32::try_from(dir.segment.len()).unwrap();
    dir.data(1, &[topic("orders", 7), topic("audit", 8)]);
    (dir, [0, second, third])
}

#[test]
fn only_index_past_log_end_shows_missing_segment() {
    // Kafka deletes an index that has no segment.
    let (dir, _) = sample_log();
    dir.write_file("00000000000000000001.index", [0, 0, 0, 1, 0, 0, 0, 1]);
    assert_codes(&dir.report(), &[]);
    // An index at the end of the log shows that its segment existed when the node ran.
    let (dir, _) = sample_log();
    dir.write_file("00000000000000000004.index", [0, 0, 0, 1, 0, 0, 0, 1]);
    assert_codes(&dir.report(), &[(Severity::Warning, Code::MissingLogEnd)]);
}

#[test]
fn epochs_agree_with_leader_epoch_checkpoint() {
    // Epoch 1 from 0, epoch 3 from 4; the log ends at 6.
    let build_log = || {
        let (mut dir, _) = sample_log();
        dir.leader(3, 2);
        dir.data(3, &[topic("late", 9)]);
        dir
    };
    for (entries, wrong, note_count) in [
        ("0\n2\n1 0\n3 4\n", false, 0),
        // A leader that has not written yet.
        ("0\n3\n1 0\n3 4\n4 6\n", false, 0),
        // Not yet flushed.
        ("0\n1\n1 0\n", false, 1),
        ("", false, 1),
        ("0\n2\n1 0\n3 5\n", true, 0),
        ("0\n2\n1 0\n2 4\n", true, 1),
        // Kafka removes entries that are before the log start.
        ("0\n1\n3 4\n", false, 0),
    ] {
        let dir = build_log();
        dir.write_file("leader-epoch-checkpoint", entries);
        let report = dir.report();
        let expected: &[_] =
            if wrong { &[(Severity::Warning, Code::SideFileMismatch)] } else { &[] };
        assert_codes(&report, expected);
        let all = info_count(&report, Code::SideFileMismatch);
        assert_eq!(all, u64::from(wrong) + note_count, "{entries:?}: {}", describe(&report));
    }
}

#[test]
fn quorum_state_is_checked_against_log_leaders() {
    let state = |epoch: i32, leader: i32, voters: &str| {
        format!(
            "{{\"clusterId\":\"\",\"leaderId\":{leader},\"leaderEpoch\":{epoch},\
             \"votedId\":-1,\"appliedOffset\":0,\"currentVoters\":[{voters}],\
             \"data_version\":0}}"
        )
    };
    let both = r#"{"voterId":2},{"voterId":1}"#;
    for (text, wrong) in [
        (state(1, 1, both), false),
        (state(1, -1, both), false),
        // An election after which nothing was written.
        (state(5, 2, both), false),
        (state(0, 1, both), true),
        (state(1, 2, both), true),
        // The rule `static-voters` compares the voters.
        (state(1, 1, r#"{"voterId":1}"#), false),
    ] {
        let (dir, _) = sample_log();
        dir.write_file("quorum-state", &text);
        let expected: &[_] =
            if wrong { &[(Severity::Warning, Code::SideFileMismatch)] } else { &[] };
        assert_codes(&dir.report(), expected);
    }
}

#[test]
fn metadata_dir_needs_metadata_topic_id() {
    for (id, wrong) in [("AAAAAAAAAAAAAAAAAAAAAQ", false), ("AAAAAAAAAAAAAAAAAAAAAg", true)] {
        let (dir, _) = sample_log();
        dir.write_file("partition.metadata", format!("version: 0\ntopic_id: {id}\n"));
        let expected: &[_] = if wrong { &[(Severity::Error, Code::SideFileMismatch)] } else { &[] };
        assert_codes(&dir.report(), expected);
    }
}

#[test]
fn epoch_begins_with_one_leader_change() {
    // A new epoch with a leader change and without one, then a second leader change in one epoch:
    // to the same leader, and to another.
    let (mut dir, _) = sample_log();
    dir.leader(2, 2);
    dir.data(2, &[topic("late", 9)]);
    assert_codes(&dir.report(), &[]);

    let (mut dir, _) = sample_log();
    dir.data(2, &[topic("late", 9)]);
    let warning = (Severity::Warning, Code::LeaderChangeMismatch);
    assert_codes(&dir.report(), &[warning]);

    let (mut dir, _) = sample_log();
    dir.leader(1, 1);
    assert_codes(&dir.report(), &[warning]);

    let (mut dir, _) = sample_log();
    dir.leader(1, 2);
    assert_codes(&dir.report(), &[(Severity::Error, Code::LeaderChangeMismatch)]);

    // Damage before the leader change or in it does not make the leader change count as missing.
    for is_leader_change_damaged in [false, true] {
        let (mut dir, [_, second, _]) = sample_log();
        let damaged = if is_leader_change_damaged {
            dir.segment.len()
        } else {
            usize::try_from(second).unwrap()
        };
        dir.leader(2, 2);
        dir.data(2, &[level()]);
        dir.segment[damaged + 62] ^= 1;
        assert_codes(&dir.report(), &[(Severity::Error, Code::CrcMismatch)]);
    }
}

#[test]
fn invalid_utf8_is_reported() {
    let (mut dir, _) = sample_log();
    let mut value = topic("caf\u{e9}", 9);
    dir.data(1, &[value.clone()]);
    assert_codes(&dir.report(), &[]);
    // Replaces the first byte of the two-byte letter, which makes the second invalid.
    let position = value.windows(2).position(|w| w == [0xc3, 0xa9]).unwrap();
    value[position] = b'f';
    let (mut dir, _) = sample_log();
    dir.data(1, &[value]);
    let report = dir.report();
    assert_codes(&report, &[(Severity::Warning, Code::BadUtf8)]);
    let message = &report.problems.stored()[0].summary;
    assert!(
        message.contains("TopicRecord") && has_facts(message, &["byte 3", "value"]),
        "{message}"
    );
}

/// Encodings that Kafka reads and does not write.
#[test]
fn unusual_encodings_are_harmless() {
    let tag = |tags: &[(u32, &[u8])]| {
        let mut value = vec![
            1, 5, 0, // frame: partition change
            0, 0, 0, 0, // partition 0
        ];
        value.extend([7; 16]); // topic id
        value.push(u8::try_from(tags.len()).unwrap());
        for (tag, bytes) in tags {
            value.push(u8::try_from(*tag).unwrap());
            value.push(u8::try_from(bytes.len()).unwrap());
            value.extend(*bytes);
        }
        value
    };
    let partition = record("PartitionRecord", 0)
        .set("PartitionId", 0)
        .set("TopicId", Uuid([7; 16]))
        .set("Replicas", vec![1, 2])
        .set("Isr", vec![1, 2])
        .set("Leader", 1)
        .to_bytes()
        .unwrap();
    let isr: &[u8] = &[2, 0, 0, 0, 1];
    let leader: &[u8] = &[0, 0, 0, 2];
    for value in [
        tag(&[(1, leader), (0, isr)]),
        tag(&[(0, isr), (0, isr)]),
        // apiKey 20 in two bytes
        vec![1, 0x94, 0, 0, 0],
        // the count of tagged fields in two bytes
        vec![1, 20, 0, 0x80, 0],
    ] {
        let (mut dir, _) = sample_log();
        dir.data(1, &[partition.clone(), value]);
        assert_codes(&dir.report(), &[]);
    }
}

#[test]
fn batch_attributes_that_no_leader_sets_are_harmless() {
    // A producer's transaction, a delete horizon, LogAppendTime, and an unused bit.
    for bits in [0x10, 0x40, 0x08, 0x80] {
        let mut dir = MetadataDir::new();
        dir.batch(1, |b| b.add_attributes(bits).record(None, Some(&level())));
        assert_codes(&dir.report(), &[]);
    }
}
