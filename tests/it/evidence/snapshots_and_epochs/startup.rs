//! Directories of three segments and two snapshots, damaged in many ways. The expected values are
//! what a 4.4.0 controller did with each: whether it started, and at which offset its log
//! continued.

use super::inputs::{TIME, leader_change, level, topic};
use super::{Report, describe, report};
use kraftlens::internal::base::ids::{Epoch, Offset};
use kraftlens::internal::base::problem::{Code, StartupEffect};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, control_key, segment_name};
use kraftlens::internal::log::{Log, LogOptions, TrustMode};
use std::fs;
use std::path::PathBuf;

/// The log: a leader and a level, three topics in two batches, and one topic in the last segment.
const SEGMENTS: [&str; 3] =
    ["00000000000000000000.log", "00000000000000000002.log", "00000000000000000005.log"];
const OLDER: &str = "00000000000000000002-0000000001.checkpoint";
const NEWEST: &str = "00000000000000000005-0000000001.checkpoint";

struct Node(tempfile::TempDir);

fn batch(base: i64, epoch: i32, values: &[Vec<u8>]) -> Vec<u8> {
    let writer = BatchWriter::new(Offset(base), Epoch(epoch), TIME);
    let mut bytes = Vec::new();
    let all = values.iter();
    all.fold(writer, |b, value| b.record(None, Some(value))).write(&mut bytes);
    bytes
}

fn snapshot(values: &[Vec<u8>]) -> Vec<u8> {
    let mut writer = SnapshotWriter::new(Epoch(1), TIME, TIME, &[]);
    values.iter().for_each(|value| writer.push(value));
    writer.finish()
}

impl Node {
    fn new() -> Self {
        let node = Self(tempfile::tempdir().unwrap());
        fs::create_dir(node.path("")).unwrap();
        let mut first = Vec::new();
        BatchWriter::new(Offset(0), Epoch(1), TIME)
            .control()
            .record(Some(&control_key(2)), Some(&leader_change(1)))
            .write(&mut first);
        first.extend(batch(1, 1, &[level()]));
        let mut second = batch(2, 1, &[topic("a", 1), topic("b", 2)]);
        second.extend(batch(4, 1, &[topic("c", 3)]));
        let third = batch(5, 1, &[topic("d", 4)]);
        for (name, bytes) in SEGMENTS.iter().zip([first, second, third]) {
            node.write(name, bytes);
        }
        node.write(OLDER, snapshot(&[level()]));
        let all = [level(), topic("a", 1), topic("b", 2), topic("c", 3)];
        node.write(NEWEST, snapshot(&all));
        node
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join("__cluster_metadata-0").join(name)
    }

    fn write(&self, name: &str, bytes: impl AsRef<[u8]>) {
        fs::write(self.path(name), bytes).unwrap();
    }

    fn edit(&self, name: &str, edit: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = fs::read(self.path(name)).unwrap();
        edit(&mut bytes);
        self.write(name, bytes);
    }

    fn rename(&self, from: &str, to: &str) {
        fs::rename(self.path(from), self.path(to)).unwrap();
    }

    /// The offset at which the log continues after a start.
    fn log_end(&self) -> i64 {
        let options = LogOptions { trust: TrustMode::AsKafka, ..LogOptions::default() };
        let log = Log::open(&self.path(""), &options).unwrap();
        log.end_offset().unwrap().0
    }
}

/// The size of the batch that begins at `position`.
fn batch_size(bytes: &[u8], position: usize) -> usize {
    let size = &bytes[position + 8..position + 12];
    12 + usize::try_from(i32::from_be_bytes(size.try_into().unwrap())).unwrap()
}

#[track_caller]
fn expect(damage: impl FnOnce(&Node), expected: &[StartupEffect], log_end: i64) -> Report {
    let node = Node::new();
    damage(&node);
    let report = report(&node.path(""));
    assert_eq!(report.effects(), expected, "{}", describe(&report));
    assert_eq!(node.log_end(), log_end, "{}", describe(&report));
    report
}

#[test]
fn intact_dir_starts() {
    let report = expect(|_| {}, &[], 6);
    assert!(report.problems.is_empty(), "{}", describe(&report));
}

/// "Unknown metadata version for FeaturesImage": Kafka loads the newest snapshot, although the log
/// is complete.
#[test]
fn snapshot_without_first_data_batch_stops_node() {
    for keep in [0, 30] {
        let truncate = |node: &Node| {
            node.edit(NEWEST, |bytes| {
                let header = batch_size(bytes, 0);
                bytes.truncate(header + keep);
            });
        };
        expect(truncate, &[StartupEffect::FailsInSnapshot], 6);
    }
    // If only the footer is missing, the snapshot still has the whole state.
    let truncate = |node: &Node| {
        node.edit(NEWEST, |bytes| {
            let header = batch_size(bytes, 0);
            bytes.truncate(header + batch_size(bytes, header));
        });
    };
    expect(truncate, &[StartupEffect::LoadsPartialSnapshot], 6);
}

/// Kafka treats a tail as the end of the snapshot if it is shorter than a batch's offset and size
/// fields, or shorter than the size that it declares.
#[test]
fn short_tail_after_snapshot_is_ignored() {
    for (tail, expected) in [
        (vec![0; 11], &[][..]),
        (vec![0; 12], &[StartupEffect::FailsInSnapshot]),
        (vec![1; 17], &[]),
        // An invalid magic byte.
        (vec![3; 17], &[StartupEffect::FailsInSnapshot]),
        (vec![0xff; 17], &[StartupEffect::FailsInSnapshot]),
    ] {
        expect(|node| node.edit(NEWEST, |bytes| bytes.extend(&tail)), expected, 6);
    }
}

#[test]
fn only_newest_snapshot_stops_node() {
    let twice = |name: &'static str| {
        move |node: &Node| {
            let all = [level(), topic("a", 1), topic("b", 2), topic("c", 3), topic("a", 1)];
            node.write(name, snapshot(&all));
        }
    };
    expect(twice(OLDER), &[], 6);
    expect(twice(NEWEST), &[StartupEffect::FailsAtRecord], 6);
}

/// "First control record is not a snapshot header".
#[test]
fn segment_named_as_snapshot_is_rejected() {
    let damage = |node: &Node| {
        fs::copy(node.path(SEGMENTS[0]), node.path(NEWEST)).unwrap();
    };
    expect(damage, &[StartupEffect::FailsInSnapshot], 6);
}

#[test]
fn invalid_segment_ends_log() {
    let damage = |node: &Node| node.write(SEGMENTS[1], "1\n0\n1 0\n");
    // Without an index, the segment is recovered on its own, and the later segment is kept.
    expect(damage, &[StartupEffect::Truncates], 5);
    let with_index = |node: &Node| {
        damage(node);
        node.write("00000000000000000002.index", "");
    };
    let report = expect(with_index, &[StartupEffect::Truncates, StartupEffect::DropsLog], 5);
    // The snapshot covers the earlier offsets.
    let lost = report.at_start[0].lost.as_ref().unwrap();
    assert_eq!(lost.first_and_last_offset, Some((Offset(5), Offset(5))));
}

/// The CRC does not cover a batch's base offset. Kafka starts reading at the segment that contains
/// the snapshot's end.
#[test]
fn misnumbered_batch_before_snapshot_is_not_read() {
    let damage = |node: &Node| {
        node.edit(SEGMENTS[1], |bytes| {
            bytes[..8].copy_from_slice(&70i64.to_be_bytes());
        });
    };
    let report = expect(damage, &[], 6);
    let mut all = report.problems.stored().iter();
    assert!(all.any(|f| f.code == Code::MisnumberedBatch));
}

/// `KRaftControlRecordStateMachine` requested offset 4 in an endless loop.
#[test]
fn segment_with_lower_last_offset_is_read_in_loop() {
    let damage = |node: &Node| {
        fs::remove_file(node.path(OLDER)).unwrap();
        fs::remove_file(node.path(NEWEST)).unwrap();
        node.edit(SEGMENTS[1], |bytes| {
            let first = batch_size(bytes, 0);
            bytes.rotate_left(first);
        });
    };
    expect(damage, &[StartupEffect::FailsAtBatch], 6);
}

/// "Can't create a new in-memory snapshot at epoch 8 because there is already a snapshot with epoch
/// 40".
#[test]
fn snapshot_ahead_of_newer_epoch_prevents_leading() {
    let damage = |node: &Node| {
        node.rename(NEWEST, "00000000000000000040-0000000001.checkpoint");
        node.write(SEGMENTS[2], batch(5, 2, &[topic("d", 4)]));
    };
    expect(damage, &[StartupEffect::FailsAfterLoading], 40);
}

/// "Unknown metadata version for FeaturesImage".
#[test]
fn log_without_beginning_stops_node() {
    let damage = |node: &Node| {
        fs::remove_file(node.path(OLDER)).unwrap();
        fs::remove_file(node.path(NEWEST)).unwrap();
        node.write(SEGMENTS[0], "");
    };
    expect(damage, &[StartupEffect::FailsAtRecord], 6);
}

/// The CRC does not cover a batch's epoch. The log kept its latest epoch, and was not dropped.
#[test]
fn batch_with_earlier_epoch_keeps_log() {
    let damage = |node: &Node| node.write(SEGMENTS[2], batch(5, 0, &[topic("d", 4)]));
    expect(damage, &[], 6);
}

/// A segment's index stores the last offset of each batch.
#[test]
fn segment_name_may_be_any_offset_of_first_batch() {
    for (to, expected) in [(3, &[][..]), (4, &[StartupEffect::Refuses])] {
        expect(|node| node.rename(SEGMENTS[1], &segment_name(Offset(to))), expected, 6);
    }
}

/// Kafka replaced the segment with the `.swap` file, unless a `.cleaned` file began at or before
/// it.
#[test]
fn swap_segment_replaces_others() {
    let swap =
        |node: &Node| node.write("00000000000000000002.log.swap", batch(2, 1, &[topic("e", 5)]));
    expect(swap, &[StartupEffect::SwapsSegment], 6);
    let cleaned = |node: &Node| {
        swap(node);
        node.write("00000000000000000002.log.cleaned", "");
    };
    expect(cleaned, &[], 6);
}

/// "No readable meta.properties files found". Copies often lack the file, so it only counts as
/// missing if other files show that this is a complete log directory.
#[test]
fn log_dir_without_meta_properties_does_not_start() {
    let beside = |node: &Node, name: &str| fs::write(node.0.path().join(name), "").unwrap();
    expect(|node| beside(node, ".lock"), &[StartupEffect::Refuses], 6);
    let both = |node: &Node| {
        beside(node, ".lock");
        let identity = "version=1\nnode.id=1\ncluster.id=c\n";
        fs::write(node.0.path().join("meta.properties"), identity).unwrap();
    };
    expect(both, &[], 6);
}

#[test]
fn truncated_bad_record_does_not_stop_node() {
    for is_truncated in [true, false] {
        let node = Node::new();
        node.edit(SEGMENTS[2], |bytes| {
            *bytes.last_mut().unwrap() ^= u8::from(is_truncated);
            bytes.extend(batch(6, 1, &[vec![1, 99, 0, 0]]));
        });
        assert_eq!(
            report(&node.path("")).effects().contains(&StartupEffect::FailsAtBatch),
            !is_truncated
        );
    }
}

#[test]
fn truncation_deletes_later_segments_only_with_an_index() {
    let damage = |node: &Node| node.write(SEGMENTS[1], "1\n0\n1 0\n");
    let report = expect(damage, &[StartupEffect::Truncates], 5);
    assert!(!report.at_start[0].description.contains("delete"));

    let with_index = |node: &Node| {
        damage(node);
        node.write("00000000000000000002.index", "");
    };
    let report = expect(with_index, &[StartupEffect::Truncates, StartupEffect::DropsLog], 5);
    assert!(report.at_start[0].description.contains("delete"));
}
