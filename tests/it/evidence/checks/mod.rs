//! The checks of a node's metadata files: every kind of damage at its place, and nothing on what is sound.

mod consequences;
mod controllers;
mod file_names;
mod inputs;
mod missing_files;
mod old_records;
mod snapshot_content;
mod snapshots;
mod startup;

use crate::support::{project, samples, trees};
use kraftlens::internal::base::problem::{Code, Defect, Defects, Severity, StartupEffect};
use kraftlens::internal::evidence::Node;
use kraftlens::internal::evidence::checks::check_every_record;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::predict::{Startup, StartupEvent};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

/// What the checks find in a directory, before a diagnosis ranks it, and what Kafka would do with it.
struct Report {
    problems: Defects,
    at_start: Vec<StartupEvent>,
    batches: usize,
}

impl Report {
    fn is_sound(&self) -> bool {
        self.problems.max_severity() <= Some(Severity::Info)
    }

    fn is_damaged(&self) -> bool {
        self.problems.is_damaged()
    }

    fn effects(&self) -> Vec<StartupEffect> {
        self.at_start.iter().map(|event| event.effect).collect()
    }
}

fn report(path: &Path) -> Report {
    let log = Log::open(path, &LogOptions::default()).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let node = Node::from_log(Arc::new(log));
    let mut problems = node.defects().clone();
    problems.extend(check_every_record(&node.log).without(&problems));
    Report { problems, at_start: Startup::predict(&node).events, batches: node.log.batch_count() }
}

/// What was found, with byte and offset; -1 where there is none.
fn all_problems(report: &Report) -> Vec<(Severity, Code, i64, i64)> {
    let all = report.problems.stored().iter();
    let location = |f: &Defect| {
        let byte = f.location.position.map_or(-1, |p| i64::try_from(p.0).unwrap());
        (byte, f.location.offset.map_or(-1, |o| o.0))
    };
    all.map(|f| (f.severity, f.code, location(f).0, location(f).1)).collect()
}

/// What weighs more than a remark.
fn serious_problems(report: &Report) -> Vec<(Severity, Code, i64, i64)> {
    let mut all = all_problems(report);
    all.retain(|f| f.0 > Severity::Info);
    all
}

fn describe(report: &Report) -> String {
    let all = report.problems.stored().iter();
    let lines: Vec<_> = all.map(|f| format!("{} {} {}: {}", f.severity, f.code, f.location, f.summary)).collect();
    lines.join("\n")
}

/// Files of running and stopped nodes of 3.3.2 to 4.4.0, read by Kafka without a word.
#[test]
fn files_written_by_kafka_have_no_serious_problem() {
    let mut paths: Vec<_> = trees().into_iter().map(|tree| tree.sample).collect();
    for node in ["kafka-3.3.2-static/broker-1/d1", "kafka-3.9.2-static/controller-3002"] {
        paths.push(samples().join(node));
    }
    for codec in ["gzip", "lz4", "none", "snappy", "zstd"] {
        paths.push(samples().join("codecs").join(codec));
    }
    let mut checked = 0;
    for path in paths {
        // A mark on a live voter breaks a rule, and its bytes are sound.
        if path.ends_with("marked-live-voter") {
            continue;
        }
        let report = report(&path);
        assert!(report.is_sound(), "{}:\n{}", path.display(), describe(&report));
        assert!(report.batches > 0, "{}", path.display());
        checked += 1;
    }
    assert!(checked > 15, "{checked} samples");
}

/// The metadata directory of a case, and what is found in it: weight, code, byte, offset.
type Expected = (&'static str, &'static [(Severity, Code, i64, i64)]);

/// Bytes and offsets are those at which the inputs were damaged. In other cases nothing is found.
const CASES: &[Expected] = &[
    (
        "BR-08-log-starts-above-zero/a",
        &[(Severity::Error, Code::StateBeforeUnknown, 0, 100), (Severity::Warning, Code::UnknownTopic, 61, 100)],
    ),
    ("BR-08-log-starts-above-zero/b", &[(Severity::Error, Code::StateBeforeUnknown, 0, 100)]),
    ("BR-08-log-starts-above-zero/d", &[(Severity::Info, Code::SnapshotAhead, -1, -1)]),
    ("BR-09-checksum-fault", &[(Severity::Error, Code::CrcMismatch, 432, 6)]),
    ("BR-10-zero-tail/a", &[(Severity::Warning, Code::ZeroTail, 1332, 17)]),
    ("BR-10-zero-tail/b", &[(Severity::Warning, Code::ZeroTail, 1332, 17)]),
    ("BR-10-zero-tail/c", &[(Severity::Error, Code::NotABatch, 1332, 17)]),
    ("BR-12-half-written-last-batch/a", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("BR-12-half-written-last-batch/a2", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("BR-12-half-written-last-batch/b", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("BR-12-half-written-last-batch/c", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("BR-14-snapshot-inside-a-batch", &[(Severity::Info, Code::SnapshotInsideBatch, 171, 100)]),
    ("BR-16-broker-epoch-mismatch/a-change", &[(Severity::Error, Code::BrokerEpochMismatch, 8390, 9_915_570)]),
    (
        "BR-16-broker-epoch-mismatch/b-fence-unfence",
        &[(Severity::Error, Code::BrokerEpochMismatch, 527, 5), (Severity::Error, Code::BrokerEpochMismatch, 611, 6)],
    ),
    (
        "BR-16-broker-epoch-mismatch/c-never-registered",
        &[
            (Severity::Error, Code::UnknownBroker, 527, 5),
            (Severity::Error, Code::UnknownBroker, 614, 6),
            (Severity::Error, Code::UnknownBroker, 698, 7),
        ],
    ),
    ("BR-17-two-histories/one-log", &[(Severity::Error, Code::DuplicateTopicName, 3540, 163)]),
    (
        "BR-19-level-raised-then-downgraded/b-newer-record",
        &[(Severity::Warning, Code::VersionAheadOfLevel, 20233, 1613)],
    ),
    ("BR-21-old-archives/a-release-3-0", &[(Severity::Warning, Code::NoMetadataVersion, -1, -1)]),
    (
        "BR-21-old-archives/b-preview-2-8",
        &[
            (Severity::Error, Code::PreviewFrame, 152, 1),
            (Severity::Error, Code::PreviewFrame, 186, 2),
            (Severity::Error, Code::PreviewFrame, 287, 3),
        ],
    ),
    (
        "BR-21-old-archives/c-withdrawn-records",
        &[
            (Severity::Warning, Code::UnknownRecordType, 247, 2),
            (Severity::Warning, Code::UnknownRecordType, 321, 3),
            // Type 6 decodes by the schema of 3.3, and no later release than 3.4 knows it.
            (Severity::Warning, Code::UnknownRecordType, 393, 4),
            (Severity::Warning, Code::LeftoverBytes, 489, 5),
        ],
    ),
    ("BR-23-open-and-broken-transactions/c-open-at-end", &[(Severity::Info, Code::OpenTransaction, 588, 7)]),
    ("BR-23-open-and-broken-transactions/d-second-begin", &[(Severity::Error, Code::BadTransaction, 966, 11)]),
    ("BR-23-open-and-broken-transactions/e-end-without-begin", &[(Severity::Error, Code::BadTransaction, 874, 10)]),
    (
        "BR-23-open-and-broken-transactions/f-abort-and-more-in-one-batch",
        &[(Severity::Warning, Code::AbortedTransactionReturns, 999, 12)],
    ),
    (
        "BR-24-very-large-batches",
        &[
            (Severity::Warning, Code::UnknownRecordType, 493, 6),
            (Severity::Warning, Code::UnknownRecordType, 509, 7),
            (Severity::Warning, Code::UnknownRecordType, 529, 8),
            (Severity::Warning, Code::UnknownRecordType, 610, 9),
        ],
    ),
    (
        "BR-39-reserved-directory-ids/c-length-mismatch",
        &[
            (Severity::Error, Code::DirectoryCountMismatch, 828, 9),
            (Severity::Error, Code::DirectoryCountMismatch, 1187, 12),
        ],
    ),
    ("BR-43-effective-broker-config", &[(Severity::Info, Code::DraftVersion, 174, 59)]),
];

#[test]
fn every_case_gives_its_problems_and_no_others() {
    let cases = project().join("tests/cases");
    let files = crate::support::walk(&cases);
    let is_log = |file: &&std::path::PathBuf| {
        let name = file.file_name().unwrap().to_str().unwrap();
        name.ends_with(".log") || name.ends_with(".checkpoint")
    };
    let logs = files.iter().filter(is_log).map(|file| file.parent().unwrap());
    // What is wrong with those in `starts` is told in tests/it/cli/starts.rs.
    let starts = cases.join("starts");
    // Of other cases tests/it/diagnosis.rs has the right answers.
    let others = ["KF-", "NB-", "RF-"];
    let is_other = |dir: &Path| {
        let case = dir.strip_prefix(&cases).unwrap().to_str().unwrap();
        dir.starts_with(&starts) || others.iter().any(|kind| case.starts_with(kind))
    };
    let dirs: BTreeSet<_> = logs.filter(|f| f.ends_with("__cluster_metadata-0") && !is_other(f)).collect();
    let mut met = 0;
    for dir in &dirs {
        let case = dir.parent().unwrap().strip_prefix(&cases).unwrap();
        let row = CASES.iter().find(|row| Path::new(row.0) == case);
        met += usize::from(row.is_some());
        let expected = row.map_or(&[][..], |row| row.1);
        let report = report(dir);
        assert_eq!(all_problems(&report), expected, "{}:\n{}", case.display(), describe(&report));
    }
    assert_eq!(met, CASES.len(), "every row is a case");
    assert!(dirs.len() > 55, "{} folders", dirs.len());
}
