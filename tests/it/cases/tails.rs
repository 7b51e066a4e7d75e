//! A crash or a lost quorum can leave acknowledged messages on only some members of the ISR.
//! tests/data/answers/README.md says what Kafka did with these clusters.

use super::absent_configs::outline;
use super::broker_starts::{audit, broker_down_fixes};
use super::proofs::{assert_safe, assert_unproven, gate, set};
use crate::assessed::{assess_path, describe};
use crate::cli::{arg, codes, kraftlens};
use crate::running::FakeKafka;
use crate::support::{project, subdirs, unpack};
use kraftlens::internal::plan::Assessment;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

const REASON: &str = "uncommitted-messages";

/// A folder of tests/data/answers/tails.tar.zst.
fn saved(name: &str) -> (TempDir, PathBuf) {
    let temp = tempfile::tempdir().unwrap();
    let dir = unpack(&project().join("tests/data/answers/tails.tar.zst"), name, temp.path());
    (temp, dir)
}

/// Makes these the nodes' own files. No process has their locks, so the nodes are down.
fn put_in_place(dir: &Path) {
    for node in subdirs(dir) {
        set(&node, &format!("log.dirs={}", node.join("data").display()));
    }
}

fn assess_an_hour_later(dir: &Path, running: &[i32]) -> Assessment {
    let mut now = assess_path(dir).cluster.best_node().last_record_time().unwrap();
    now.0 += 60 * 60 * 1000;
    FakeKafka::at(running, now).assess(dir)
}

#[test]
fn copy_with_a_short_member_of_the_isr_gets_a_backup_and_no_error() {
    for (name, holders) in [("short-follower", "4 and 6"), ("short-leader", "5 and 6")] {
        let (_temp, dir) = saved(&format!("power-failure/{name}"));
        let gate = kraftlens(["verify", arg(&dir), "--require-safe-start"]);
        assert_eq!(gate.status, 2);
        for fact in ["10 messages", "acks=all", &format!("back up orders-0 on brokers {holders}")] {
            assert!(gate.out.contains(fact), "{}", gate.out);
        }

        let audit = kraftlens(["audit", arg(&dir)]);
        assert!(audit.status == 0 && !audit.out.contains("back up"), "{}", audit.out);
    }
}

#[test]
fn bundles_of_a_short_member_of_the_isr_are_not_safe_either() {
    let (_temp, dir) = saved("power-failure/short-follower");
    assert_unproven(&dir, REASON);
}

#[test]
fn crash_with_equal_replicas_is_safe() {
    let (_temp, dir) = saved("power-failure/equal");
    assert_safe(&dir);
}

#[test]
fn killed_nodes_with_a_short_follower_start_together_after_a_backup() {
    let (_temp, dir) = saved("power-failure/short-follower");
    put_in_place(&dir);
    assert_eq!(gate(&[&dir]), json!([2, REASON]));

    let answer = audit(&dir, &["."]);
    assert_eq!(codes(&answer), ["killed-node"]);
    assert_eq!(outline(&answer)[..2], ["backup [4,6]", "start [1,4,5,6]"]);
}

#[test]
fn running_brokers_may_have_come_back_from_a_crash_while_the_controller_is_down() {
    let (_temp, dir) = saved("power-failure/short-follower");
    put_in_place(&dir);
    let answer = assess_an_hour_later(&dir, &[4, 5, 6]);
    let first_step = serde_json::to_value(&answer.plan.steps[0].action).unwrap();
    assert_eq!(first_step["fix"], "backup", "{}", describe(&answer));

    assert_eq!(assess_an_hour_later(&dir, &[1, 4, 5, 6]).diagnosis.outcome.loss.tails, []);
}

#[test]
fn copy_of_the_controller_counts_as_down_once_the_running_brokers_get_no_records() {
    let (_temp, dir) = saved("power-failure/short-follower");
    let answer = assess_an_hour_later(&dir, &[4, 5, 6]);
    let first_step = serde_json::to_value(&answer.plan.steps[0].action).unwrap();
    assert_eq!(first_step["fix"], "backup", "{}", describe(&answer));

    let now = answer.cluster.best_node().last_record_time().unwrap();
    assert_eq!(FakeKafka::at(&[4, 5, 6], now).assess(&dir).diagnosis.outcome.loss.tails, []);
}

#[test]
fn dead_controller_starts_after_a_backup_if_the_brokers_are_only_copies() {
    for (name, expected) in
        [("short-follower", &["backup [4,6]", "start [1]"][..]), ("equal", &["start [1]"])]
    {
        let (_temp, dir) = saved(&format!("power-failure/{name}"));
        let node = subdirs(&dir).into_iter().find(|it| arg(it).ends_with("-1")).unwrap();
        set(&node, &format!("log.dirs={}", node.join("data").display()));

        let mut steps = outline(&audit(&dir, &["."]));
        steps.retain(|step| step.starts_with("backup") || step.starts_with("start"));
        assert_eq!(steps, expected);
    }
}

#[test]
fn broker_that_runs_beside_later_writes_is_not_waiting_for_the_quorum() {
    // Broker 5 runs, and the writes of node 4 show that the two were not down together.
    let (_temp, dir) = saved("no-quorum/hours");
    put_in_place(&dir);
    let tails = assess_an_hour_later(&dir, &[5]).diagnosis.outcome.loss.tails;
    assert_eq!(tails.len(), 1);
    assert!(!tails[0].may_be_committed && !tails[0].awaits_quorum, "{tails:?}");
}

#[test]
fn short_leader_that_is_down_is_an_error_and_gets_a_copy() {
    let (_temp, dir) = saved("power-failure/short-leader");
    put_in_place(&dir);
    let gate = kraftlens(["verify", arg(&dir), "--require-safe-start"]);
    assert_eq!(gate.status, 1);
    for fact in ["broker 4 lacks 10 messages at the end of orders-0", "replace orders-0"] {
        assert!(gate.out.contains(fact), "{}", gate.out);
    }
}

#[test]
fn short_leader_is_an_error_after_the_partition_has_gone_offline() {
    let (_temp, dir) = saved("simulated/all-fenced");
    assert_eq!(gate(&[&dir]), json!([2, REASON]));

    set(&dir.join("node-1"), &format!("log.dirs={}", dir.join("node-1").display()));
    assert!(codes(&audit(&dir, &["."])).contains(&"missing-replica"));
}

#[test]
fn recovery_is_not_called_needless_if_a_plain_start_needs_a_backup() {
    for (name, is_needless) in [("short-leader", false), ("equal", true)] {
        let (_temp, dir) = saved(&format!("power-failure/{name}"));
        let page = kraftlens(["recover", arg(&dir)]).out;
        assert!(page.contains("This plan restores 2 topics"), "{page}");
        assert_eq!(page.contains("No recovery seems necessary"), is_needless, "{page}");
    }
}

#[test]
fn leader_that_came_back_from_a_crash_does_not_excuse_the_tail_of_its_follower() {
    let (_temp, dir) = saved("simulated/elected-after-crash");
    assert_eq!(gate(&[&dir]), json!([2, REASON]));
    assert_eq!(broker_down_fixes(&audit(&dir, &["."]))[..2], ["backup [1]", "start [1]"]);

    let (_temp, dir) = saved("simulated/elected-after-shutdown");
    assert_eq!(gate(&[&dir]), json!([0, null]));
}

#[test]
fn hours_of_writes_without_a_quorum_get_a_backup_and_no_order() {
    let (_temp, dir) = saved("no-quorum/hours");
    assert_unproven(&dir, REASON);
    assert_eq!(outline(&audit(&dir, &["."])), ["backup [4]", "start [6]"]);
}

#[test]
fn moments_of_writes_without_a_quorum_may_go_if_the_leader_shows_them_uncommitted() {
    let (_temp, dir) = saved("no-quorum/moments");
    assert_safe(&dir);

    // After a crash, the leader's saved high watermark lags too.
    fs::remove_file(dir.join("node-4/data/.kafka_cleanshutdown")).unwrap();
    assert_eq!(gate(&[&dir]), json!([2, REASON]));
}

#[test]
fn writes_that_the_controllers_did_not_see_count_after_later_records_too() {
    for name in ["quorum-regained", "fenced-leader"] {
        let (_temp, dir) = saved(&format!("simulated/{name}"));
        assert_eq!(gate(&[&dir]), json!([2, REASON]), "{name}");
    }
}

#[test]
fn batch_that_was_in_flight_when_its_leader_stopped_may_go() {
    for name in ["quorum-regained-at-once", "crashed-leader"] {
        let (_temp, dir) = saved(&format!("simulated/{name}"));
        assert_eq!(gate(&[&dir]), json!([0, null]), "{name}");
    }
}

#[test]
fn older_bundles_get_the_answers_of_their_folders() {
    let (_temp, dir) = saved("old-bundles");
    assert_eq!(gate(&[&dir.join("short-follower.tar.gz")]), json!([2, REASON]));
    assert_eq!(gate(&[&dir.join("hours.tar.gz")]), json!([2, REASON]));
    assert_eq!(gate(&[&dir.join("moments.tar.gz")]), json!([0, null]));
}
