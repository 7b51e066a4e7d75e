//! File names and side file contents in a metadata directory that can prevent a start. A controller
//! of 4.4.0 was started on each.

use super::inputs::{MetadataDir, level};
use super::{Report, describe};
use kraftlens::internal::base::problem::{Code, Severity, StartupEffect};

fn report_with_file(name: &str, bytes: &[u8]) -> Report {
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    dir.write_file(name, bytes);
    dir.report()
}

fn is_refused(report: &Report) -> bool {
    report.at_start.iter().any(|step| step.effect == StartupEffect::Refuses)
}

/// `NumberFormatException` and `StringIndexOutOfBoundsException` of `LogLoader` and
/// `Snapshots.parse`.
#[test]
fn file_name_without_offset_prevents_start() {
    for name in [
        "backup.log",
        "00000000000000000000 (copy).log",
        "backup.index",
        "backup.snapshot",
        "backup.log.cleaned",
        "backup.checkpoint",
        "40-1.checkpoint",
        "backup.checkpoint.deleted",
        "bootstrap.checkpoint",
    ] {
        let report = report_with_file(name, b"");
        assert!(is_refused(&report), "{name}: {}", describe(&report));
    }
    for name in [
        "backup.log.deleted",
        "backup.LOG",
        "notes.txt",
        "old.part",
        "00000000000000000000.log.bak",
        "00000000000000000000.copy.log",
        "00000000000000000040-0000000001.checkpoint.bak",
    ] {
        let report = report_with_file(name, b"");
        assert!(report.at_start.is_empty(), "{name}: {}", describe(&report));
    }
}

/// Kafka created an empty segment beside `2.log`.
#[test]
fn segment_with_short_name_is_not_loaded() {
    let report = report_with_file("2.log", b"");
    let found = report.problems.stored().iter().find(|f| f.code == Code::MisnamedFile);
    let found = found.unwrap_or_else(|| panic!("{}", describe(&report)));
    assert_eq!(found.severity, Severity::Warning);
    assert!(found.suggested_rename.as_ref().unwrap().1.ends_with("00000000000000000002.log"));
    assert!(!is_refused(&report));
}

#[test]
fn side_files_are_accepted_and_refused_as_in_kafka() {
    let identity = |rest: &str| format!("version=1\nnode.id=1\n{rest}");
    for (name, text, refuses) in [
        // "New epoch entry ... caused truncation of conflicting entries", and Kafka started.
        ("leader-epoch-checkpoint", "0\n2\n5 0\n1 2\n".to_owned(), false),
        ("leader-epoch-checkpoint", "0\n2\n1 0\n1 2\n".to_owned(), false),
        // "Received invalid partition leader epoch entry".
        ("leader-epoch-checkpoint", "0\n1\n-1 0\n".to_owned(), true),
        // "Invalid reserved directory ID".
        ("meta.properties", identity("cluster.id=c\ndirectory.id=AAAAAAAAAAAAAAAAAAAAAA\n"), true),
        ("meta.properties", identity("cluster.id=c\n"), false),
        // "cluster ID not found".
        ("meta.properties", "version=0\nbroker.id=1\n".to_owned(), true),
        ("meta.properties", "version=0\nbroker.id=1\ncluster.id=c\n".to_owned(), false),
    ] {
        let report = report_with_file(name, text.as_bytes());
        assert_eq!(is_refused(&report), refuses, "{text}: {}", describe(&report));
    }
}

/// Kafka truncated the segment at byte 0 and started as a new node.
#[test]
fn zeroed_segment_is_a_loss() {
    let mut dir = MetadataDir::new();
    dir.segment = vec![0; 973];
    let report = dir.report();
    let [problem] = report.problems.stored() else {
        panic!("{}", describe(&report));
    };
    assert_eq!((problem.code, problem.severity), (Code::ZeroTail, Severity::Error));
    let [truncation] = &report.at_start[..] else {
        panic!("{:?}", report.at_start);
    };
    assert_eq!(truncation.effect, StartupEffect::Truncates);
    assert!(truncation.description.contains("new node"), "{}", truncation.description);
}

/// "Batch must contain at least one record". If a batch's count is too low, Kafka reads only that
/// many records.
#[test]
fn batch_without_records_stops_reader() {
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    dir.data(1, &[]);
    let report = dir.report();
    let effects = report.effects();
    assert_eq!(effects, [StartupEffect::FailsAtBatch], "{}", describe(&report));
}
