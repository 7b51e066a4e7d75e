//! Compares each snapshot with the log that it was taken from.

use super::inputs::{MetadataDir, TIME, level, topic};
use super::{describe, report};
use crate::assessed::assess_path;
use crate::support::{case, has_facts, samples};
use kraftlens::internal::base::ids::{Epoch, Offset, Uuid};
use kraftlens::internal::base::problem::{Code, Problem, Severity};
use kraftlens::internal::evidence::snapshots_and_epochs::check_snapshot_content;
use kraftlens::internal::image::State;
use kraftlens::internal::log::writer::SnapshotWriter;
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions};
use kraftlens::internal::record::record;
use std::fs;
use std::path::Path;
use std::sync::Arc;

/// The differences that the diagnosis finds between a directory's newest snapshot and its log.
fn differences(path: &Path) -> Vec<Problem> {
    let answer = assess_path(path);
    let all = answer.diagnosis.causes.iter().flat_map(|cause| cause.problems());
    all.filter(|problem| problem.code == Code::SnapshotDiffersFromLog).cloned().collect()
}

/// Snapshots of 3.3.2, 3.9.2, 4.3.1 and 4.4.0, each with the log that it was taken from.
#[test]
fn real_snapshots_match_their_logs() {
    for (node, unproven) in [
        ("kafka-3.3.2-static/broker-1/d1", 0),
        ("kafka-3.3.2-static/controller-3001", 0),
        ("kafka-3.9.2-static/before-upgrade-controller-3001", 0),
        ("kafka-3.9.2-static/broker-1/d1", 0),
        ("kafka-3.9.2-static/controller-3001", 0),
        ("kafka-3.9.2-static/controller-3002", 0),
        // The log before the first of its three snapshots was deleted.
        ("kafka-4.3.1-dynamic/controller-3001", 1),
        ("kafka-4.4.0-dynamic/broker-1", 0),
        ("kafka-4.4.0-dynamic/controller-3001", 0),
        ("kafka-4.4.0-dynamic/controller-3002", 0),
        ("kafka-4.4.0-dynamic/controller-3003", 0),
    ] {
        let log = Log::open(&samples().join(node), &LogOptions::default()).unwrap();
        // Every snapshot in the directory except those that `format` wrote.
        let ends = log
            .snapshot_paths()
            .filter_map(|path| path.file_name()?.to_str()?.get(..20)?.parse().ok().map(Offset));
        let ends: Vec<_> = ends.filter(|end| end.0 > 0).collect();
        let mut compared = 0;
        for end in &ends {
            let open = |base| Arc::new(log.reopen(Some(end.plus(-1)), base).unwrap());
            let earliest = open(BaseSnapshot::Earliest);
            let newest = open(BaseSnapshot::Newest);
            assert_eq!(newest.first_applied_offset(), *end, "{node}");
            compared += usize::from(earliest.first_applied_offset() < *end);
            let problems = check_snapshot_content(&State::read(earliest), &State::read(newest));
            assert!(problems.is_empty(), "{node}: {problems:?}");
        }
        assert!(
            compared > 0 && compared + unproven == ends.len(),
            "{node}: {compared} of {ends:?}"
        );
    }
}

#[test]
fn controllers_missing_from_snapshot_are_named() {
    // A snapshot at level 14 cannot contain controller registrations.
    for (dir, severity) in [("level-16", Severity::Warning), ("level-14", Severity::Info)] {
        let path = case("snapshots/controllers-missing").join(dir);
        let found = differences(&path);
        assert_eq!(found.len(), 3, "{dir}: {found:?}");
        for (controller, found) in (1..=3).zip(found) {
            assert!(
                has_facts(&found.summary, &["controller", &controller.to_string()]),
                "{}",
                found.summary
            );
            assert_eq!(found.severity, severity);
            let (location, _) = found.conflict.as_ref().unwrap();
            assert_eq!(location.offset.unwrap().0, 4 + controller);
        }
        // The log itself is not reported as damaged.
        assert!(report(&path).is_healthy());
    }
}

fn feature(name: &str, level: i16) -> Vec<u8> {
    let record = record("FeatureLevelRecord", 0);
    let record = record.set("Name", name).set("FeatureLevel", level);
    record.to_bytes().unwrap()
}

fn config(key: &str, value: &str) -> Vec<u8> {
    record("ConfigRecord", 0)
        .set("ResourceType", 2i8)
        .set("ResourceName", "orders")
        .set("Name", key)
        .set("Value", value)
        .to_bytes()
        .unwrap()
}

fn partition(isr: Vec<i32>, elr: Option<Vec<i32>>) -> Vec<u8> {
    let record = record("PartitionRecord", 2)
        .set("PartitionId", 0)
        .set("TopicId", Uuid([7; 16]))
        .set("Replicas", vec![1, 2])
        .set("Isr", isr)
        .set("Leader", 1)
        .set("Directories", vec![Uuid([8; 16]), Uuid([9; 16])]);
    let record = match elr {
        Some(elr) => record.set("EligibleLeaderReplicas", elr),
        None => record,
    };
    record.to_bytes().unwrap()
}

/// A directory whose log has a level and the records `log`, and whose snapshot has that level and
/// `snapshot`.
fn dir(log: &[Vec<u8>], snapshot: &[Vec<u8>]) -> MetadataDir {
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    dir.data(1, log);
    let end = 2 + log.len();
    dir.data(1, &[topic("late", 99)]);
    let mut writer = SnapshotWriter::new(Epoch(1), TIME, TIME, &[]);
    writer.push(&level());
    for value in snapshot {
        writer.push(value);
    }
    dir.write_file(&format!("{end:020}-0000000001.checkpoint"), writer.finish());
    let all = dir.report();
    assert!(all.is_healthy(), "{}", describe(&all));
    dir
}

/// Some differences are expected: `PartitionRegistration.toRecord` omits the ELR while the feature
/// is off, and since 4.2 Kafka drops config keys that it does not know.
#[test]
fn expected_snapshot_omissions_are_only_info() {
    let orders = || topic("orders", 7);
    let with_elr = || partition(vec![1], Some(vec![2]));
    let without = || partition(vec![1], None);
    let elr_on = || feature("eligible.leader.replicas.version", 1);
    let object = "orders-0";
    for (log, snapshot, expected) in [
        (vec![orders(), with_elr()], vec![orders(), with_elr()], None),
        (
            vec![orders(), with_elr()],
            vec![orders(), without()],
            Some((Severity::Info, object, "elr 2", "elr none")),
        ),
        (
            vec![elr_on(), orders(), with_elr()],
            vec![elr_on(), orders(), without()],
            Some((Severity::Error, object, "elr 2", "elr none")),
        ),
        // Nothing explains a different ISR.
        (
            vec![orders(), without()],
            vec![orders(), partition(vec![1, 2], None)],
            Some((Severity::Error, object, "isr 1", "isr 1, 2")),
        ),
        (
            vec![orders(), config("message.format.version", "3.0-IV1")],
            vec![orders()],
            Some((Severity::Info, "message.format.version", "", "")),
        ),
        (
            vec![orders(), config("retention.ms", "1000")],
            vec![orders()],
            Some((Severity::Error, "retention.ms", "", "")),
        ),
        (
            vec![orders(), config("retention.ms", "1000")],
            vec![orders(), config("retention.ms", "2000")],
            Some((Severity::Error, "retention.ms", "1000", "2000")),
        ),
    ] {
        let dir = dir(&log, &snapshot);
        let all = differences(&dir.path());
        let message = format!("{all:?}");
        assert_eq!(all.len(), usize::from(expected.is_some()), "{message}");
        let (Some((severity, object, before, after)), Some(found)) = (expected, all.first()) else {
            continue;
        };
        assert_eq!(found.severity, severity, "{message}");
        assert!(found.summary.contains(object), "{message}");
        let contains_text = |text: &Option<String>, part: &str| {
            assert!(text.as_deref().unwrap_or_default().contains(part), "{message}");
        };
        contains_text(&found.expected, before);
        contains_text(&found.found, after);
    }
}

#[test]
fn incomparable_snapshot_reports_no_difference() {
    let log = [topic("orders", 7)];
    // The snapshot file alone, then a snapshot that ends after its log.
    let intact = dir(&log, &log);
    let name = format!("{:020}-0000000001.checkpoint", 3);
    let file = intact.path().join(&name);
    assert_eq!(differences(&file), []);
    fs::rename(&file, intact.path().join(name.replace('3', "9"))).unwrap();
    assert_eq!(differences(&intact.path()), []);
    // A damaged log may lack what the snapshot has.
    let damaged = dir(&log, &log);
    let mut bytes = damaged.segment.clone();
    bytes[damaged.segment.len() - 150] ^= 1;
    fs::write(damaged.path().join("00000000000000000000.log"), bytes).unwrap();
    assert_eq!(differences(&damaged.path()), []);
}

/// A log that creates three topics, with a snapshot after each. Those at the `wrong` offsets lack the
/// first topic.
fn dir_with_three_snapshots(wrong: &[i64]) -> MetadataDir {
    let topics = [topic("orders", 7), topic("payments", 8), topic("refunds", 9)];
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    for (index, end) in (0..topics.len()).zip(3..) {
        dir.data(1, &topics[index..=index]);
        let mut writer = SnapshotWriter::new(Epoch(1), TIME, TIME, &[]);
        writer.push(&level());
        for value in &topics[usize::from(wrong.contains(&end))..=index] {
            writer.push(value);
        }
        dir.write_file(&format!("{end:020}-0000000001.checkpoint"), writer.finish());
    }
    dir.write_file("00000000000000000000.log", &dir.segment);
    dir
}

#[test]
fn each_older_snapshot_is_compared_with_the_log() {
    use Severity::{Error, Warning};
    /// The end of each snapshot that is reported, and how.
    type Reported = &'static [(i64, Severity)];
    let cases: [(&[i64], Reported); 6] = [
        (&[], &[]),
        (&[3], &[(3, Warning)]),
        (&[4], &[(4, Warning)]),
        (&[3, 4], &[(3, Warning), (4, Warning)]),
        (&[5], &[(5, Error)]),
        // What has lasted until the newest snapshot is one problem.
        (&[3, 4, 5], &[(5, Error)]),
    ];
    for (wrong, expected) in cases {
        let dir = dir_with_three_snapshots(wrong);
        let mut found = Vec::new();
        for problem in differences(&dir.path()) {
            assert!(problem.summary.contains("orders"), "{}", problem.summary);
            let name = problem.location.file.as_deref().unwrap().file_name().unwrap();
            found.push((name.to_str().unwrap()[..20].parse().unwrap(), problem.severity));
        }
        assert_eq!(found, expected, "{wrong:?}");
    }
}

#[test]
fn wrong_older_snapshot_fails_verify_and_forbids_no_start() {
    use crate::cli::{arg, kraftlens, only_cluster};
    let sound = dir_with_three_snapshots(&[]);
    assert_eq!(kraftlens(["verify", arg(&sound.path())]).status, 0);

    let dir = dir_with_three_snapshots(&[4]);
    assert_eq!(kraftlens(["verify", arg(&dir.path())]).status, 1);
    let answer = only_cluster(&["verify", arg(&dir.path())]);
    assert_eq!(answer["start"]["verdict"], "unknown");
    let steps = answer["plan"]["steps"].as_array().unwrap();
    assert!(steps.iter().all(|step| step["action"]["fix"] == "inspect"), "{steps:?}");
}

/// The checks that one node has passed spare another only the same content.
#[test]
fn wrong_older_snapshot_is_found_after_a_sound_node() {
    use kraftlens::internal::evidence::snapshots_and_epochs::{PassedChecks, check_every_record};
    let passed = PassedChecks::default();
    for (wrong, count) in [(&[][..], 0), (&[], 0), (&[4], 1), (&[3], 1)] {
        let dir = dir_with_three_snapshots(wrong);
        let log = Log::open(&dir.path(), &LogOptions::default()).unwrap();
        assert_eq!(check_every_record(&log, &passed).count(Severity::Warning), count, "{wrong:?}");
    }
}
