//! Pauses in the log that no election ends.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{LogBuilder, WRITE_TIME, feature, producer_ids};
use crate::support::{project, unpack};
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::history::log_activity::LogActivity;
use kraftlens::internal::history::{ClusterHistory, HistoryOptions, IntervalKind};
use kraftlens::internal::record::record;
use std::path::PathBuf;
use tempfile::TempDir;

/// The only node of a real cluster, before and after it was suspended for 3m 9s.
fn frozen_node(moment: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/answers/frozen.tar.zst"), moment, temp.path());
    (temp, dir)
}

/// A log from words: `i5` is an idle record at second 5, `r5` another one, and `|` a new epoch.
fn log_of(script: &str) -> LogBuilder {
    let mut log = LogBuilder::default();
    log.append(WRITE_TIME, &[feature("metadata.version", 25)]);
    for word in script.split(' ') {
        if word == "|" {
            log.epoch.0 += 1;
            continue;
        }
        let (kind, second) = word.split_at(1);
        let second: i64 = second.parse().unwrap();
        let next = if kind == "i" { record("NoOpRecord", 0) } else { producer_ids(second * 1000) };
        log.append(Timestamp(WRITE_TIME.0 + second * 1000), &[next]);
    }
    log
}

/// The first and last second of each time in which the state is unknown.
fn unknown_times(script: &str) -> Vec<[i64; 2]> {
    let history = ClusterHistory::replay(&log_of(script).open(), &HistoryOptions::default(), &());
    let intervals = history.unwrap().intervals.into_iter();
    let unknown = intervals.filter(|it| it.kind == IntervalKind::ClusterStateUnknown);
    unknown.map(|it| [it.start, it.end].map(|end| (end.time.0 - WRITE_TIME.0) / 1000)).collect()
}

#[test]
fn a_minute_without_an_idle_record_is_a_silence() {
    for (script, expected) in [
        ("i1 i2 i3 r63", [3, 63]),
        ("i1 i2 i3 i100 i101 i102 i103 i104", [3, 100]),
        ("i30 i60 i90 i150", [90, 150]),
        ("i120 i240 i360 i900", [360, 900]),
        // Only later records show how often this leader writes.
        ("i1 i200 i201 i202", [1, 200]),
        ("i1 i2 | r3 r200 i201 i202", [3, 200]),
    ] {
        assert_eq!(unknown_times(script), [expected], "{script}");
    }
}

#[test]
fn a_pause_that_is_usual_for_its_leader_is_no_silence() {
    let long_idle_run = Vec::from_iter((1..100).map(|second| format!("i{second}"))).join(" ");
    for script in [
        "i1 i2 i3 i62",
        &long_idle_run,
        "r1 r500 r9000",
        "i120 r239 i240 i361 i482",
        // Idle records were switched off, and began with an upgrade.
        "i1 i2 i3 | r4 r500 r9000",
        "r1 r500 i501 i502",
    ] {
        assert!(unknown_times(script).is_empty(), "{script}");
    }
}

#[test]
fn audit_sees_a_silence_that_idle_records_follow() {
    let log = log_of("i1 i2 i3 i4 i5 i6 i100 i101 i102 i103 i104 i105").open();
    let gaps = LogActivity::from_log(&log).controller_gaps;
    assert_eq!(Vec::from_iter(gaps.iter().map(|gap| gap.to.0 - gap.from.0)), [94_000]);
}

#[test]
fn frozen_node_is_not_shown_as_available() {
    let (_temp, woken) = frozen_node("woken");
    let history = run_json(&["history", arg(&woken)]);
    for (rows, column, name) in
        [("events", "event", "silence"), ("intervals", "interval", "unknown")]
    {
        let found = items(&history[rows]).iter().filter(|row| row[column] == name);
        let seconds = Vec::from_iter(found.map(|row| row["durationMs"].as_i64().unwrap() / 1000));
        assert_eq!(seconds, [189], "{rows}");
    }

    let page = kraftlens(["cat", arg(&woken), "orders"]).out;
    assert!(page.lines().any(|line| line.contains("writable") && line.contains("???")), "{page}");

    let (_temp, before) = frozen_node("near-miss");
    let history = kraftlens(["history", arg(&before), "-o", "json"]).out;
    assert!(!history.contains("\"silence\"") && !history.contains("\"unknown\""), "{history}");
}

#[test]
fn silence_hides_outages_and_no_record() {
    let (_temp, woken) = frozen_node("woken");
    for (question, expected) in [
        ("--intervals --where interval=writes-refused", 2),
        ("--intervals --only offline --to 2027-01-08T19:31:00Z", 2),
        ("--where offline>1", 2),
        ("--intervals --only writes-refused --to 2027-01-08T19:29:10Z", 0),
        ("--intervals --only reassignment", 0),
        ("--where event=topic-deleted", 0),
        ("--where unclean>0", 0),
        ("--only settings --from 2027-01-08T19:29:10Z", 0),
        ("--changes --where kind=acl", 0),
    ] {
        let args = ["history", arg(&woken), "--fail-on-match"].into_iter();
        let ran = kraftlens(args.chain(question.split(' ')));
        assert_eq!(ran.status, expected, "{question}: {}{}", ran.out, ran.err);
    }
}
