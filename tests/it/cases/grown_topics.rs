//! Partitions that were added to a coordinator's topic. tests/data/answers/README.md says what
//! Kafka did with the saved clusters.

use super::proofs::gate;
use super::settings::saved;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems};
use crate::support::builder::{self, T, feature, partition, topic};
use kraftlens::Timestamp;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;
use std::path::Path;

const CODE: &str = "grown-coordinator-topic";
const DAY_MS: i64 = 24 * 3_600_000;

fn run(command: &str, moment: &str, more: &[&str]) -> (i32, String) {
    let (_temp, dir) = saved(&format!("grown-offsets-topic/{moment}"));
    let ran = kraftlens([&[command, arg(&dir)], more].concat());
    (ran.status, ran.out)
}

#[test]
fn a_growth_gets_a_warning_before_and_after_the_restarts() {
    for (moment, words) in [
        ("changed", "before any broker restarts"),
        ("stopped", "the next start of broker 1 moves consumer groups"),
        ("one-restarted", "different counts: broker 1 with 4, and broker 2 with 7"),
        ("restarted", "partitions 0 to 3"),
    ] {
        let (status, page) = run("audit", moment, &[]);
        assert_eq!(status, 1, "{page}");
        assert!(page.to_lowercase().contains(words), "{page}");
        assert!(page.contains("from 4 to 7 partitions at 2027-01-08 19:16:30 UTC"), "{page}");
    }
}

#[test]
fn the_growth_of_another_topic_gets_none() {
    let (_temp, dir) = saved("grown-offsets-topic/near-miss");
    assert_eq!(codes(&only_cluster(&["audit", arg(&dir)])), [""; 0]);
    assert_eq!(kraftlens(["whatif", arg(&dir), "2"]).status, 0);
}

#[test]
fn only_a_broker_with_the_old_count_is_harmed_by_its_restart() {
    let (status, page) = run("whatif", "changed", &["2"]);
    assert_eq!(status, 1);
    assert!(!page.contains("nothing would stop"), "{page}");
    assert_eq!(run("whatif", "restarted", &["broker:2"]).0, 0);
}

#[test]
fn a_start_after_the_growth_is_not_called_safe() {
    let (_temp, dir) = saved("grown-offsets-topic/stopped");
    assert_ne!(gate(&[&dir])[0], 0);

    let page = kraftlens(["verify", arg(&dir)]).out.to_lowercase();
    let steps = ["keep all consumer groups stopped", "start nodes 1 and 2", "export the affected"];
    assert!(steps.map(|step| page.find(step).expect(&page)).is_sorted(), "{page}");
}

#[test]
fn the_consumers_are_held_back_before_a_numbered_start() {
    let (_temp, dir) = saved("grown-offsets-topic/stopped");
    let files = crate::support::walk(&dir);
    let identity = files.iter().find(|file| file.ends_with("meta.properties")).unwrap();
    std::fs::create_dir(identity.with_file_name("lost+found")).unwrap();

    let page = kraftlens(["audit", arg(&dir)]).out.to_lowercase();
    let steps = [". keep all consumer groups stopped", "start all nodes", "export the affected"];
    assert!(steps.map(|step| page.find(step).expect(&page)).is_sorted(), "{page}");
}

#[test]
fn diff_names_the_groups_and_the_restart() {
    let (_temp, dir) = saved("grown-offsets-topic");
    let ran = kraftlens(["diff", arg(&dir.join("before")), arg(&dir.join("changed"))]);
    let words = "consumer groups could lose their offsets when the brokers restart";
    assert!(ran.out.contains(words), "{}", ran.out);
}

fn registration(broker: i32, epoch: i64) -> RecordBuilder {
    record("RegisterBrokerRecord", 3)
        .set("BrokerId", broker)
        .set("BrokerEpoch", epoch)
        .set("Fenced", false)
}

/// A log in which the topic gets its second partition after a minute. The broker restarts after a
/// day, and the log ends with `last` after `days`.
fn write_growth(dir: &Path, name: &str, days: i64, last: &[RecordBuilder]) {
    let at = |millis: i64| Timestamp(1_700_000_000_000 + millis);
    let first = [
        feature("metadata.version", 21),
        registration(1, 1),
        topic(name, T),
        partition(T, 0, &[1]),
    ];
    let mut log = builder::LogBuilder::default();
    log.append(at(0), &first);
    log.append(at(60_000), &[partition(T, 1, &[1])]);
    if days > 0 {
        log.append(at(DAY_MS), &[registration(1, 5)]);
        log.append(at(days * DAY_MS), last);
    }
    log.write(dir);
}

fn find_problem(cluster: &Value) -> Option<&Value> {
    items(&cluster["problems"]).iter().find(|problem| problem["code"] == CODE)
}

#[test]
fn each_coordinator_topic_is_checked_until_its_old_state_has_expired() {
    for name in ["__consumer_offsets", "__transaction_state", "__share_group_state"] {
        for (days, is_warning) in [(0, true), (2, true), (9, false)] {
            let temp = tempfile::tempdir().unwrap();
            write_growth(temp.path(), name, days, &[record("NoOpRecord", 0)]);
            let cluster = only_cluster(&["audit", arg(temp.path()), "-v"]);
            let problem = find_problem(&cluster).unwrap();
            assert_eq!(problems(&cluster).contains(&problem), is_warning, "{name} after {days}");
        }
    }
}

#[test]
fn neither_a_later_restart_nor_a_broker_that_stays_down_renews_the_warning() {
    for (last, is_warning) in [
        (registration(1, 6), false),
        (registration(2, 0).set("Fenced", true), false),
        (registration(2, 0), true),
    ] {
        let temp = tempfile::tempdir().unwrap();
        write_growth(temp.path(), "__consumer_offsets", 9, &[last]);
        let cluster = only_cluster(&["audit", arg(temp.path()), "-v"]);
        let problem = find_problem(&cluster).unwrap();
        assert_eq!(problems(&cluster).contains(&problem), is_warning, "{problem}");
    }
}
