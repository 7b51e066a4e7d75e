//! `--max-age`: a node or a backup job that has stopped is an error.

use super::{ALL_NODES, FakeKafka, HOUR_MS, LOG_END, open_cluster};
use crate::assessed::{alarms, find, finding};
use crate::cli::{arg, kraftlens, only_cluster, problems};
use crate::recover::Drill;
use crate::support::builder::batch_bytes;
use crate::support::copy_dir;
use kraftlens::internal::base::problem::Severity;
use kraftlens::internal::base::text::Rfc3339;
use kraftlens::internal::diagnosis::findings::Silence;
use kraftlens::internal::record::record;
use kraftlens::{Log, LogOptions, Timestamp};
use std::fs;
use std::path::Path;
use std::sync::Arc;

/// How many nodes are too old, so many hours after the last record of the drill.
fn count_old_nodes(path: &Path, max_age: &str, hours: i64) -> usize {
    let now = Rfc3339(Timestamp(LOG_END.0 + hours * HOUR_MS)).to_string();
    let answer = only_cluster(&["audit", arg(path), "--max-age", max_age, "--now", &now]);
    let all = problems(&answer).into_iter();
    all.filter(|it| it["code"] == "old-last-record" && it["severity"] == "error").count()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_node_is_judged_by_its_newest_copy() {
    let drill = Drill::healthy();
    let backups = tempfile::tempdir().unwrap();
    for copy in ["monday/controller-1", "monday/controller-2", "tuesday/controller-1"] {
        let (_, node) = copy.split_once('/').unwrap();
        copy_dir(&drill.path(node), &backups.path().join(copy));
    }
    let log = Log::open(&backups.path().join("tuesday"), &LogOptions::default()).unwrap();
    let epoch = log.batches().next_back().unwrap().header.epoch;
    let time = Timestamp(LOG_END.0 + 24 * HOUR_MS);
    let batch = batch_bytes(log.end_offset().unwrap(), epoch, time, &[record("NoOpRecord", 0)]);
    let segment = &log.segments().last().unwrap().path;
    fs::write(segment, [fs::read(segment).unwrap(), batch].concat()).unwrap();

    assert_eq!(count_old_nodes(backups.path(), "26h", 25), 0);
    assert_eq!(count_old_nodes(backups.path(), "26h", 27), 1);
    assert_eq!(count_old_nodes(backups.path(), "26h", 50), 1);
    assert_eq!(count_old_nodes(backups.path(), "26h", 51), 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn old_log_fails_every_check_by_the_clock() {
    let node = crate::support::case("disks/copy-of-a-running-broker/complete");
    let commands: [(&[&str], i32); 6] = [
        (&["audit", "--only", "offline-partition"], 1),
        (&["audit"], 1),
        (&["verify"], 1),
        (&["info", "--fail-on", "error"], 1),
        (&["whatif", "1"], 2),
        (&["preflight", "4.4"], 2),
    ];
    for (command, status) in commands {
        let run = |max_age| {
            kraftlens([&[command[0], arg(&node), "--max-age", max_age], &command[1..]].concat())
        };
        assert_eq!(run("30s").status, status, "{command:?}");
        assert!(run("9999w").status < status, "{command:?}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn running_nodes_without_new_records_get_no_all_clear() {
    let drill = open_cluster();
    for (idle_ms, is_fine) in [(5_000, true), (HOUR_MS, false)] {
        let answer = FakeKafka::new(&ALL_NODES, idle_ms).assess(drill.root());
        let expected: &[_] = if is_fine { &[] } else { &[(Severity::Error, "old-last-record")] };
        assert_eq!(alarms(&answer), expected);
    }
}

#[test]
fn growing_log_is_alive_although_this_clock_is_ahead() {
    let drill = Arc::new(open_cluster());
    let kafka = FakeKafka::new(&[1], HOUR_MS);
    let written = Arc::clone(&drill);
    kafka.in_next_pause(move || written.append("controller-1", &[record("NoOpRecord", 0)]));

    let path = drill.path("controller-1");
    assert_eq!(alarms(&kafka.assess(&path)), []);
    assert_eq!(alarms(&kafka.assess(&path)), [(Severity::Error, "old-last-record")]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn voters_that_do_not_run_are_started_if_the_quorum_needs_them() {
    let drill = open_cluster();
    for (running, expected) in [(&[1, 4, 5, 6][..], &[2, 3][..]), (&[1, 2, 4, 5, 6], &[])] {
        let answer = FakeKafka::new(running, HOUR_MS).assess(drill.root());
        let fixes = &find(&answer, "old-last-record").unwrap().fixes;
        let to_start: Vec<i32> = fixes[0].nodes_to_start().iter().map(|id| id.0).collect();
        assert_eq!(to_start, expected);

        let silence = &finding!(answer, OldLastRecord).silence;
        assert_eq!(matches!(silence, Silence::StoppedMajority(_)), !expected.is_empty());
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn limit_also_holds_in_the_shell() {
    let demo = crate::support::samples().join("demo");
    let is_stale = |args: &[&str]| {
        let ran = kraftlens([&["shell", arg(&demo), "verify"], args].concat());
        !ran.out.starts_with("No damage found")
    };
    assert!(is_stale(&["--max-age", "1h"]));
    assert!(!is_stale(&[]));
}
