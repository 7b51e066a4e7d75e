//! The checks of a node's metadata files report each kind of damage at its location, and nothing
//! for intact files.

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
use kraftlens::internal::evidence::snapshots_and_epochs::{PassedChecks, check_every_record};
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::predict::{StartupEvent, StartupPrediction};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// What the checks find in a directory, before a diagnosis ranks it, and what Kafka would do with
/// it.
struct Report {
    problems: Defects,
    at_start: Vec<StartupEvent>,
    batches: usize,
}

impl Report {
    fn is_healthy(&self) -> bool {
        self.problems.max_severity() <= Some(Severity::Info)
    }

    fn is_damaged(&self) -> bool {
        self.problems.has_damage_errors()
    }

    fn effects(&self) -> Vec<StartupEffect> {
        self.at_start.iter().map(|event| event.effect).collect()
    }
}

fn report(path: &Path) -> Report {
    let log = Log::open(path, &LogOptions::default())
        .unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let node = Node::from_log(Arc::new(log));
    let mut problems = node.defects().clone();
    problems.extend(check_every_record(&node.log, &PassedChecks::default()).without(&problems));
    Report {
        problems,
        at_start: StartupPrediction::predict(&node).events,
        batches: node.log.batch_count(),
    }
}

/// The severity, code, byte position and offset of each problem, with -1 for a missing position or
/// offset.
fn all_problems(report: &Report) -> Vec<(Severity, Code, i64, i64)> {
    let all = report.problems.stored().iter();
    let location = |f: &Defect| {
        let byte = f.location.position.map_or(-1, |p| i64::try_from(p.0).unwrap());
        (byte, f.location.offset.map_or(-1, |o| o.0))
    };
    all.map(|f| (f.severity, f.code, location(f).0, location(f).1)).collect()
}

/// The warnings and errors.
fn serious_problems(report: &Report) -> Vec<(Severity, Code, i64, i64)> {
    let mut all = all_problems(report);
    all.retain(|f| f.0 > Severity::Info);
    all
}

fn describe(report: &Report) -> String {
    let all = report.problems.stored().iter();
    let lines: Vec<_> =
        all.map(|f| format!("{} {} {}: {}", f.severity, f.code, f.location, f.summary)).collect();
    lines.join("\n")
}

/// Files of running and stopped nodes of 3.3.2 to 4.4.0, which Kafka reads without complaint.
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
        let report = report(&path);
        assert!(report.is_healthy(), "{}:\n{}", path.display(), describe(&report));
        assert!(report.batches > 0, "{}", path.display());
        checked += 1;
    }
    assert!(checked > 15, "{checked} samples");
}

/// A case, and the problems in its metadata directory: severity, code, byte position, offset.
type Expected = (&'static str, &'static [(Severity, Code, i64, i64)]);

/// The byte positions and offsets are those at which the inputs were damaged.
const CASES: &[Expected] = &[
    ("segments/log-starts-above-zero/a", &[(Severity::Error, Code::NoBaseSnapshot, 0, 100)]),
    ("segments/log-starts-above-zero/b", &[(Severity::Error, Code::NoBaseSnapshot, 0, 100)]),
    ("segments/log-starts-above-zero/d", &[(Severity::Info, Code::SnapshotAhead, -1, -1)]),
    ("segments/crc-mismatch", &[(Severity::Error, Code::CrcMismatch, 432, 6)]),
    ("segments/zero-tail/a", &[(Severity::Warning, Code::ZeroTail, 1332, 17)]),
    ("segments/zero-tail/b", &[(Severity::Warning, Code::ZeroTail, 1332, 17)]),
    ("segments/zero-tail/c", &[(Severity::Error, Code::NotABatch, 1332, 17)]),
    ("segments/half-written-last-batch/a", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("segments/half-written-last-batch/a2", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("segments/half-written-last-batch/b", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("segments/half-written-last-batch/c", &[(Severity::Warning, Code::TruncatedBatch, 940, 12)]),
    ("snapshots/ends-inside-a-batch", &[(Severity::Info, Code::SnapshotInsideBatch, 171, 100)]),
    (
        "records/broker-epoch-mismatch/a-change",
        &[(Severity::Error, Code::BrokerEpochMismatch, 8390, 9_915_570)],
    ),
    (
        "records/broker-epoch-mismatch/b-fence-unfence",
        &[
            (Severity::Error, Code::BrokerEpochMismatch, 527, 5),
            (Severity::Error, Code::BrokerEpochMismatch, 611, 6),
        ],
    ),
    (
        "records/broker-epoch-mismatch/c-never-registered",
        &[
            (Severity::Error, Code::UnknownBroker, 527, 5),
            (Severity::Error, Code::UnknownBroker, 614, 6),
            (Severity::Error, Code::UnknownBroker, 698, 7),
        ],
    ),
    ("copies/two-histories/one-log", &[(Severity::Error, Code::DuplicateTopicName, 3540, 163)]),
    (
        "upgrades/level-raised/b-newer-record",
        &[(Severity::Warning, Code::PrematureRecordVersion, 20233, 1613)],
    ),
    ("records/old-formats/a-release-3-0", &[(Severity::Warning, Code::NoMetadataVersion, -1, -1)]),
    (
        "records/old-formats/b-preview-2-8",
        &[
            (Severity::Error, Code::PreviewFrame, 152, 1),
            (Severity::Error, Code::PreviewFrame, 186, 2),
            (Severity::Error, Code::PreviewFrame, 287, 3),
        ],
    ),
    (
        "records/old-formats/c-withdrawn-records",
        &[
            (Severity::Warning, Code::UnknownRecordType, 247, 2),
            (Severity::Warning, Code::UnknownRecordType, 321, 3),
            // Type 6 decodes by the schema of 3.3, and no later release than 3.4 knows it.
            (Severity::Warning, Code::UnknownRecordType, 393, 4),
            (Severity::Warning, Code::LeftoverBytes, 489, 5),
        ],
    ),
    (
        "records/open-and-broken-transactions/c-open-at-end",
        &[(Severity::Info, Code::OpenTransaction, 588, 7)],
    ),
    (
        "records/open-and-broken-transactions/d-second-begin",
        &[(Severity::Error, Code::BadTransaction, 966, 11)],
    ),
    (
        "records/open-and-broken-transactions/e-end-without-begin",
        &[(Severity::Error, Code::BadTransaction, 874, 10)],
    ),
    (
        "records/open-and-broken-transactions/f-abort-and-more-in-one-batch",
        &[(Severity::Warning, Code::RecordsAfterAbort, 999, 12)],
    ),
    (
        "records/vendor-record-types",
        &[
            (Severity::Warning, Code::UnknownRecordType, 493, 6),
            (Severity::Warning, Code::UnknownRecordType, 509, 7),
            (Severity::Warning, Code::UnknownRecordType, 529, 8),
            (Severity::Warning, Code::UnknownRecordType, 610, 9),
        ],
    ),
    (
        "partitions/reserved-directory-ids/c-length-mismatch",
        &[
            (Severity::Error, Code::DirectoryCountMismatch, 828, 9),
            (Severity::Error, Code::DirectoryCountMismatch, 1187, 12),
        ],
    ),
    ("configs/static-default-and-override", &[(Severity::Info, Code::DraftVersion, 174, 59)]),
];

/// Cases whose metadata files are intact, whatever else is wrong with them.
const WITHOUT_DEFECTS: &[&str] = &[
    "brokers/flapping-registration",
    "brokers/gone-but-registered",
    "brokers/healthy-restarts",
    "configs/default-quotas",
    "disks/identity-mismatch",
    "disks/partition-without-topic-id",
    "disks/partitions-differ-from-metadata",
    "disks/wrong-file-given",
    "migration/broker-left-in-zookeeper-mode",
    "migration/waits-to-begin",
    "partitions/elr-cleared",
    "partitions/offline",
    "quorum/static-or-dynamic",
    "records/acls-and-every-type",
    "records/nearly-empty-cluster",
    "security/tokens-and-secrets",
    "segments/idle-log-of-no-ops",
    "segments/old-segments-deleted",
    "segments/three-segments-two-snapshots",
    "snapshots/controllers-missing",
    "snapshots/healthy-control-records",
    "upgrades/blocked-by-old-controllers",
];

/// The variants that [`CASES`] does not list have no defect.
#[test]
fn cases_have_exactly_their_listed_defects() {
    let cases = project().join("tests/data/cases");
    let with_defects = CASES.iter().map(|row| Path::new(row.0).iter().take(2).collect::<PathBuf>());
    let names: BTreeSet<PathBuf> =
        with_defects.chain(WITHOUT_DEFECTS.iter().map(PathBuf::from)).collect();
    let files: Vec<PathBuf> =
        names.iter().flat_map(|name| crate::support::walk(&cases.join(name))).collect();
    let is_log = |file: &&PathBuf| {
        let name = file.file_name().unwrap().to_str().unwrap();
        name.ends_with(".log") || name.ends_with(".checkpoint")
    };
    let logs = files.iter().filter(is_log).map(|file| file.parent().unwrap());
    let dirs: BTreeSet<_> = logs.filter(|f| f.ends_with("__cluster_metadata-0")).collect();
    let mut matched_rows = 0;
    for dir in &dirs {
        let case = dir.parent().unwrap().strip_prefix(&cases).unwrap();
        let row = CASES.iter().find(|row| Path::new(row.0) == case);
        matched_rows += usize::from(row.is_some());
        let expected = row.map_or(&[][..], |row| row.1);
        let report = report(dir);
        assert_eq!(all_problems(&report), expected, "{}:\n{}", case.display(), describe(&report));
    }
    assert_eq!(matched_rows, CASES.len(), "every row is a case");
    assert!(dirs.len() > 55, "{} directories", dirs.len());
}
