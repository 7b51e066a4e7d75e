//! Tests each audit rule with a violation and a near miss.

mod brokers;
mod cases;
mod commands;
mod configs;
mod controllers;
mod counts;
mod dangerous_advice;
mod operations;
mod outages;
mod partitions;
mod quorum_and_migration;
mod safe_advice;
mod security;
mod shutdowns;

use crate::support::builder::{LogBuilder, WRITE_TIME, cluster, write};
use crate::support::{case, large};
use kraftlens::internal::base::ids::{Timestamp, Uuid};
use kraftlens::internal::base::problem::{Problem, Severity};
use kraftlens::internal::diagnosis::rule_runner::{Audit, AuditOptions, RULES, audit};
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::record::RecordBuilder;
use std::path::Path;
use std::sync::Arc;

/// Records that a rule must report, and records that it must not. They follow those of [`cluster`],
/// one per second.
struct Example {
    rule: &'static str,
    violating: Vec<RecordBuilder>,
    /// The objects that the rule must report, in the format that [`ReportedObject`] is compared
    /// with.
    expected: &'static [&'static str],
    /// Similar records that do not violate the rule.
    near_miss: Vec<RecordBuilder>,
}

/// An object that a rule reports, and what it says about it.
#[derive(Debug, PartialEq)]
struct ReportedObject {
    object: String,
    detail: String,
}

/// Compares with `OBJECT: FACT FACT ...`. Facts must appear in order and include every number,
/// whatever the wording.
impl PartialEq<&str> for ReportedObject {
    fn eq(&self, expected: &&str) -> bool {
        fn tokens(text: &str) -> impl Iterator<Item = &str> {
            text.split([' ', ',', ';', ':', '(', ')']).filter(|token| !token.is_empty())
        }
        let Some(facts) = expected.strip_prefix(&format!("{}:", self.object)) else { return false };
        let is_number = |token: &&str| token.contains(|c: char| c.is_ascii_digit());
        let mut found = tokens(&self.detail);
        tokens(facts).all(|fact| found.any(|token| token == fact))
            && tokens(facts).filter(is_number).eq(tokens(&self.detail).filter(is_number))
    }
}

fn examples() -> Vec<Example> {
    [
        partitions::examples(),
        brokers::examples(),
        controllers::examples(),
        configs::examples(),
        security::examples(),
        quorum_and_migration::examples(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Audits records that are appended at these times, in seconds.
fn audit_records(records: &[(i64, RecordBuilder)], parameters: &AuditOptions) -> Audit {
    let timed =
        records.iter().map(|(second, record)| (Timestamp(WRITE_TIME.0 + second * 1000), record));
    let temp = tempfile::tempdir().unwrap();
    let dir = temp.path().join("__cluster_metadata-0");
    std::fs::create_dir(&dir).unwrap();
    LogBuilder::from_timed(timed).write(&dir);
    let audit = audit(&open(&dir), parameters);
    audit.rule_problems.iter().for_each(crate::assessed::assert_drastic_advice_has_condition);
    audit
}

fn open(path: &Path) -> Arc<Log> {
    Arc::new(Log::open(path, &LogOptions::default()).unwrap())
}

fn audit_case(name: &str) -> Audit {
    audit(&open(&case(name)), &AuditOptions::default())
}

/// All problems, worst first. Within a severity, read problems come first.
fn problems(audit: &Audit) -> Vec<Problem> {
    let defects = audit.state.defects().stored().iter().cloned();
    let mut all: Vec<Problem> = defects.map(Problem::from).collect();
    all.extend_from_slice(&audit.rule_problems);
    all.sort_by_key(|problem| std::cmp::Reverse(problem.severity));
    all
}

/// The errors and warnings, worst first.
fn alarms(audit: &Audit) -> Vec<(Severity, &'static str)> {
    let all = problems(audit).into_iter().filter(|problem| problem.severity > Severity::Info);
    all.map(|problem| (problem.severity, problem.code.as_str())).collect()
}

/// Checks the errors and warnings of cases.
fn assert_alarms(cases: &[(&str, &[(Severity, &str)])]) {
    let found = cases.iter().map(|(name, expected)| (name, alarms(&audit_case(name)), expected));
    let wrong: Vec<_> = found.filter(|(_, found, expected)| found != *expected).collect();
    assert!(wrong.is_empty(), "case, found, expected: {wrong:#?}");
}

fn problem<'a>(audit: &'a Audit, code: &str) -> &'a Problem {
    audit
        .rule_problems
        .iter()
        .find(|problem| problem.code.as_str() == code)
        .unwrap_or_else(|| panic!("no {code}"))
}

/// All fixes of a problem as one text.
fn fixes(problem: &Problem) -> String {
    problem.fixes.iter().map(|fix| format!("{}\n", fix.text())).collect()
}

/// What a rule reports for the base cluster followed by `more`, one record per second.
fn reported(rule: &str, more: &[RecordBuilder]) -> Vec<ReportedObject> {
    let records: Vec<_> = (0..).zip(cluster().into_iter().chain(more.iter().cloned())).collect();
    reported_objects(rule, &audit_records(&records, &AuditOptions::default()))
}

fn reported_objects(rule: &str, audit: &Audit) -> Vec<ReportedObject> {
    let found = audit.rule_problems.iter().filter(|f| f.code.as_str() == rule);
    let mut objects = Vec::new();
    for problem in found {
        for subject in &problem.subjects.listed {
            // The only subject has no description if the summary says it all.
            let detail = if subject.description.is_empty() {
                &problem.summary
            } else {
                &subject.description
            };
            objects.push(ReportedObject { object: subject.name.clone(), detail: detail.clone() });
        }
    }
    objects
}

/// Like [`reported`], without what the rule already reports for the base cluster.
fn newly_reported(rule: &str, more: &[RecordBuilder]) -> Vec<ReportedObject> {
    let before = reported(rule, &[]);
    let mut reported = reported(rule, more);
    reported.retain(|object| !before.contains(object));
    reported
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn rules_report_violations_and_ignore_near_misses() {
    let mut wrong = String::new();
    for example in examples() {
        let rule = example.rule;
        let reported = newly_reported(rule, &example.violating);
        let near_miss = newly_reported(rule, &example.near_miss);
        if reported != example.expected {
            wrong += &format!("{rule} reports {reported:#?}\ninstead of {:#?}\n", example.expected);
        }
        if !near_miss.is_empty() {
            wrong += &format!("{rule} reports a near miss: {near_miss:#?}\n");
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

/// Rules that an [`Example`] cannot cover. They have their own tests beside the examples, or cases
/// elsewhere in tests/it/diagnosis.
const TESTED_ELSEWHERE: &[&str] = &[
    "old-metadata-version",
    "server-properties",
    "single-rack",
    "renamed-voters",
    "leftover-throttle",
    "joining-controller",
    "missing-inter-broker-user",
    "config-mismatch",
    "unread-config",
    "repeated-config",
    "pending-config-change",
    "running-config-mismatch",
    "decommissioned-voter",
    "tiered-storage-mismatch",
    "failed-elections",
    "failed-starts",
    "refused-thread-count",
    "connection-limit",
    "shared-node-id",
    "missing-bootstrap-user",
    "lost-majority",
    "leader-without-followers",
    "no-registrations",
    "foreign-log-directory",
    "replaced-log",
    "stale-broker",
    "frequent-elections",
    "stalled-voter",
    "skipped-migration",
    "reserved-topic",
    "unreplicated-offsets",
    "no-offsets-topic",
    "grown-coordinator-topic",
    "two-voters",
    "stopped-voter",
    "replaced-voter-directory",
    "removed-controller",
    "decommissioned-static-voter",
    "static-voters",
    "unenforced-acls",
    "missing-snapshot",
    "fast-growth",
    "no-controller-activity",
];

#[test]
fn every_rule_has_example() {
    let examples = examples();
    for rule in RULES {
        let id = rule.code.id;
        let has_one = examples.iter().any(|example| example.rule == id);
        assert!(has_one || TESTED_ELSEWHERE.contains(&id), "{id}");
    }
}

#[test]
fn replaced_voter_directory_is_reported() {
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &cluster());
    let reported = |directory: u8| {
        let id = Uuid([directory; 16]);
        let identity = format!("version=1\nnode.id=3000\ncluster.id=c\ndirectory.id={id}\n");
        std::fs::write(dir.path().join("meta.properties"), identity).unwrap();
        let log = Arc::new(Log::open(dir.path(), &LogOptions::default()).unwrap());
        reported_objects("replaced-voter-directory", &audit(&log, &AuditOptions::default()))
    };
    assert_eq!(reported(1), [""; 0]);
    assert_eq!(
        reported(9),
        ["voter 3000: directory.id CQkJCQkJCQkJCQkJCQkJCQ AQEBAQEBAQEBAQEBAQEBAQ"]
    );
}

/// Each thread checks some of the topics, and the results are merged in name order.
#[test]
fn result_is_independent_of_thread_count() {
    let dir = tempfile::tempdir().unwrap();
    let path = large::write_snapshot_with_shrunk_isr(dir.path(), 300, 4, 250);
    let log = Arc::new(Log::open(&path, &LogOptions::default()).unwrap());
    let found = |threads| {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
        pool.install(|| audit(&log, &AuditOptions::default())).rule_problems
    };
    let one = found(1);
    let count = |id| {
        one.iter().find(|problem| problem.code.as_str() == id).map(|problem| problem.subjects.count)
    };
    assert_eq!(count("unavailable-partition"), Some(1200));
    assert_eq!(count("unregistered-broker"), Some(100));
    assert_eq!(found(8), one);
}
