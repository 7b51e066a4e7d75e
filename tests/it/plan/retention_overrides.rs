//! Changes to dynamic configs that deleted messages on real Kafka, because the broker did not fall
//! back to the retention in its `server.properties`. See tests/data/configs/README.md.

use super::revert::calls;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{self, T, WRITE_TIME, broker, config, feature, partition, topic};
use crate::support::{has_facts, project, sweep, unpack};
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::record::RecordBuilder;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The highest metadata.version of each release.
const KAFKA_3_6: i16 = 14;
const KAFKA_3_7: i16 = 19;
const KAFKA_3_9: i16 = 21;
const KAFKA_4_4: i16 = 33;

const RETENTION: &str = "log.retention.ms";
const TWO_WEEKS: &str = "1209600000";
const NINETY_DAYS: &str = "7776000000";
const WARNING: &str = "shadowed-static-config";

fn real(temp: &TempDir, name: &str) -> PathBuf {
    unpack(&project().join("tests/data/configs/retention.tar.zst"), name, temp.path())
}

fn add_line(node: &Path, line: &str) {
    let file = node.join("server.properties");
    fs::write(&file, fs::read_to_string(&file).unwrap() + "\n" + line).unwrap();
}

/// How many commands the revert script runs without `DELETE=yes`, and how many with it.
fn count_steps(first: &Path, second: &Path) -> [usize; 2] {
    let script = kraftlens(["diff", arg(first), arg(second), "-o", "commands"]).out;
    [calls(&script, &[]), calls(&script, &[("DELETE", "yes")])].map(|(calls, _)| calls.len())
}

fn fails_gate(first: &Path, second: &Path, selection: &str) -> bool {
    let ran = kraftlens(["diff", arg(first), arg(second), "--only", selection, "--fail-on=high"]);
    assert_ne!(ran.status, 2, "{}", ran.err);
    ran.status == 1
}

fn value_without_override(path: &Path) -> String {
    let table = run_json(&["list", arg(path), "configs", "--where", "name = log.retention.ms"]);
    table["rows"][0]["withoutIt"].as_str().unwrap().to_owned()
}

fn warning(path: &Path) -> Option<Value> {
    let cluster = only_cluster(&["audit", arg(path), "--only", WARNING]);
    items(&cluster["problems"]).iter().find(|it| it["severity"] == "warning").cloned()
}

/// The records of broker 1 with the topic `t`, and these after them. Its epoch is 10.
fn records(release: i16, later: &[RecordBuilder]) -> Vec<RecordBuilder> {
    let registration = broker(1, 3, release, "a", &[]);
    let mut all = vec![feature("metadata.version", KAFKA_3_6); 10];
    all.extend([registration, topic("t", T), partition(T, 0, &[1])]);
    all.extend_from_slice(later);
    all
}

/// Writes a node with these records, and with `lines` in its file.
fn write_node(temp: &TempDir, name: &str, records: &[RecordBuilder], lines: &str) -> PathBuf {
    let node = temp.path().join(name);
    builder::write(&node.join("data/__cluster_metadata-0"), records);
    let meta = format!("version=1\nnode.id=1\ncluster.id={T}\n");
    fs::write(node.join("data/meta.properties"), meta).unwrap();

    let sound = fs::read_to_string(project().join("tests/data/configs/broker.properties")).unwrap();
    fs::write(node.join("server.properties"), format!("{sound}node.id=1\n{lines}\n")).unwrap();
    node
}

#[test]
fn deleting_an_override_is_advised_only_if_the_broker_keeps_its_hours() {
    let temp = tempfile::tempdir().unwrap();
    let fixes = |path: &Path| {
        let cluster = only_cluster(&["audit", arg(path), "--only", "static-config-drift"]);
        cluster["problems"][0]["fixes"].to_string()
    };
    assert!(fixes(&real(&temp, "in-hours/fixed-release")).contains("--delete-config"));

    let old = real(&temp, "in-hours/override");
    let withheld = fixes(&old);
    assert!(!withheld.contains("--delete-config"), "{withheld}");
    assert!(withheld.contains("log.retention.ms=2592000000"), "{withheld}");

    add_line(&old.join("n11"), "log.retention.ms=2592000000");
    assert!(fixes(&old).contains("--delete-config"));
}

#[test]
fn value_without_an_override_depends_on_the_release() {
    let temp = tempfile::tempdir().unwrap();
    for (name, may_drop) in [("override", true), ("default", true), ("fixed-release", false)] {
        let value = value_without_override(&real(&temp, &format!("in-hours/{name}")));
        assert!(value.starts_with("2592000000"), "{value}");
        assert_eq!(value.contains("KAFKA-17584"), may_drop, "{name}: {value}");
    }

    // No patch release of 3.6 has the fix.
    let overridden = records(KAFKA_3_6, &[config(4, "1", RETENTION, Some(TWO_WEEKS))]);
    let node = write_node(&temp, "3.6", &overridden, "log.retention.hours=720");
    assert!(value_without_override(&node).starts_with("604800000"));
}

#[test]
fn audit_warns_of_the_brokers_that_a_deletion_has_reached() {
    let temp = tempfile::tempdir().unwrap();
    for (name, count) in [("override-deleted", 1), ("default-deleted", 2)] {
        let problem = warning(&real(&temp, &format!("in-hours/{name}"))).unwrap();
        assert_eq!(items(&problem["subjects"]["objects"]).len(), count, "{problem}");
    }
    let untouched = only_cluster(&["audit", arg(&real(&temp, "in-hours/no-default"))]);
    assert!(!codes(&untouched).contains(&WARNING));
}

#[test]
fn deletion_counts_until_the_broker_restarts() {
    let temp = tempfile::tempdir().unwrap();
    let set_and_delete = |key| vec![config(4, "", key, Some("2000000")), config(4, "", key, None)];
    let size = set_and_delete("message.max.bytes");
    let restart = broker(1, 3, KAFKA_3_7, "a", &[]).set("BrokerEpoch", 15i64);

    for (name, release, later, line, is_reported) in [
        ("deleted", KAFKA_3_7, size.clone(), "", true),
        ("restarted", KAFKA_3_7, [size.clone(), vec![restart]].concat(), "", false),
        ("fixed-release", KAFKA_3_9, size.clone(), "", false),
        ("same-as-the-file", KAFKA_3_7, size, "message.max.bytes=2000000", false),
        ("not-for-topics", KAFKA_3_7, set_and_delete("max.connections"), "", false),
    ] {
        let lines = format!("log.retention.hours=720\n{line}");
        let node = write_node(&temp, name, &records(release, &later), &lines);
        assert_eq!(warning(&node).is_some(), is_reported, "{name}");
    }
}

#[test]
fn deletion_is_found_before_the_only_snapshot() {
    let temp = tempfile::tempdir().unwrap();
    let change = [config(4, "", RETENTION, Some(TWO_WEEKS)), config(4, "", RETENTION, None)];
    let all = records(KAFKA_3_7, &change);
    let node = write_node(&temp, "node", &all, "log.retention.hours=720");

    let epoch = builder::state(&all).image().provenance().epoch;
    let name = format!("data/__cluster_metadata-0/{:020}-{:010}.checkpoint", all.len(), epoch.0);
    let state = &records(KAFKA_3_7, &[])[9..];
    let snapshot = builder::snapshot(epoch, WRITE_TIME, WRITE_TIME, state).finish();
    fs::write(node.join(name), snapshot).unwrap();
    assert!(warning(&node).is_some());
}

/// Writes a node whose only snapshot has these records, and whose log has been deleted.
fn write_aged_node(
    temp: &TempDir,
    name: &str,
    end: u32,
    state: &[RecordBuilder],
    line: &str,
) -> PathBuf {
    let node = write_node(temp, name, state, line);
    let dir = node.join("data/__cluster_metadata-0");
    fs::remove_file(dir.join(format!("{:020}.log", 0))).unwrap();
    let epoch = builder::state(state).image().provenance().epoch;
    let time = Timestamp(WRITE_TIME.0 + i64::from(end));
    let snapshot = builder::snapshot(epoch, time, time, &state[9..]).finish();
    fs::write(dir.join(format!("{end:020}-{:010}.checkpoint", epoch.0)), snapshot).unwrap();
    node
}

#[test]
fn deletion_that_has_left_the_log_is_not_ruled_out() {
    let temp = tempfile::tempdir().unwrap();
    let of_topic = [config(2, "t", "retention.ms", Some("2592000000"))];
    for (name, release, line, status) in [
        ("hours", KAFKA_3_7, "log.retention.hours=720", 2),
        ("fixed-release", KAFKA_3_9, "log.retention.hours=720", 0),
        ("milliseconds", KAFKA_3_7, "log.retention.ms=2592000000", 0),
    ] {
        let write = |end, later: &[RecordBuilder]| {
            write_aged_node(&temp, &format!("{name}-{end}"), end, &records(release, later), line)
        };
        let inheriting = write(100, &[]);
        let overridden = write(200, &of_topic);
        let reverted = write(300, &[]);

        let condition = "--where=retention.ms<14d";
        let table = kraftlens(["list", arg(&reverted), "topics", condition, "--fail-on-match"]);
        assert_eq!(table.status, status, "{name}: {}", table.err);
        // Seven days and thirty give the same answer to these.
        for (condition, status) in [("retention.ms<1d", 0), ("retention.ms>1d", 1)] {
            let args = ["list", arg(&reverted), "topics", "--where", condition, "--fail-on-match"];
            assert_eq!(kraftlens(args).status, status, "{name}: {condition}");
        }
        let gate = kraftlens(["diff", arg(&overridden), arg(&reverted), "--fail-on=high"]);
        assert_eq!(gate.status, status, "{name}: {}{}", gate.out, gate.err);
        let steps = count_steps(&inheriting, &overridden);
        assert_eq!(steps, [usize::from(status == 0), 1], "{name}");
        assert!(warning(&reverted).is_none(), "{name}");
    }
}

#[test]
fn change_that_drops_the_retention_is_a_high_risk() {
    let temp = tempfile::tempdir().unwrap();
    let clusters = real(&temp, "in-hours");
    for (first, second, is_high) in [
        ("no-size-limit", "size-limit", true),
        ("override", "override-deleted", true),
        ("default", "default-deleted", true),
        ("no-default", "default", false),
    ] {
        let fails = fails_gate(&clusters.join(first), &clusters.join(second), "settings");
        assert_eq!(fails, is_high, "{first} to {second}");
    }
}

#[test]
fn side_effect_is_a_high_risk_only_where_it_deletes_messages() {
    let temp = tempfile::tempdir().unwrap();
    let size = config(4, "", "message.max.bytes", Some("2000000"));
    let hours = "log.retention.hours=720";
    let of_topic = |key| vec![config(2, "t", key, Some("2000000000"))];
    let earlier_default = vec![config(4, "", "compression.type", Some("lz4"))];

    for (name, release, earlier, line, is_high) in [
        ("hours", KAFKA_3_7, vec![], hours, true),
        ("unlimited", KAFKA_3_6, vec![], "log.retention.minutes=-1", true),
        ("size-of-topic", KAFKA_3_7, of_topic("max.message.bytes"), hours, true),
        ("fixed-release", KAFKA_3_9, vec![], hours, false),
        ("shorter", KAFKA_3_7, vec![], "log.retention.hours=24", false),
        ("milliseconds", KAFKA_3_7, vec![], "log.retention.ms=2592000000", false),
        ("retention-of-topic", KAFKA_3_7, of_topic("retention.ms"), hours, false),
        ("already-dropped", KAFKA_3_7, earlier_default, hours, false),
    ] {
        let mut all = records(release, &earlier);
        let first = write_node(&temp, &format!("{name}-first"), &all, line);
        all.push(size.clone());
        let second = write_node(&temp, &format!("{name}-second"), &all, line);
        for selection in ["settings", "topic:t"] {
            assert_eq!(fails_gate(&first, &second, selection), is_high, "{name}, {selection}");
        }
    }
}

#[test]
fn script_leaves_out_a_deletion_that_drops_the_retention() {
    let temp = tempfile::tempdir().unwrap();
    let clusters = real(&temp, "in-hours");
    let first = clusters.join("no-default");
    let second = clusters.join("default");
    let script = kraftlens(["diff", arg(&first), arg(&second), "-o", "commands"]).out;
    let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
    assert!(
        actual_calls.is_empty() && has_facts(&report, &["11", "12", "KAFKA-17584"]),
        "{report}"
    );

    for node in ["n11", "n12"] {
        add_line(&second.join(node), "log.retention.ms=2592000000");
    }
    assert_eq!(count_steps(&first, &second), [0, 1]);
}

#[test]
fn deleting_the_retention_of_a_topic_is_guarded_while_a_broker_has_dropped_its_own() {
    let temp = tempfile::tempdir().unwrap();
    let clusters = real(&temp, "in-hours");
    let second = clusters.join("dropped-with-override");
    assert_eq!(count_steps(&clusters.join("dropped"), &second), [0, 1]);

    let set = config(4, "", "message.max.bytes", Some("2000000"));
    let deleted = vec![set.clone(), config(4, "", "message.max.bytes", None)];
    let restart = broker(1, 3, KAFKA_3_7, "a", &[]).set("BrokerEpoch", 15i64);
    let cases = [
        ("set", KAFKA_3_7, vec![set.clone()], true),
        ("deleted", KAFKA_3_7, deleted.clone(), true),
        ("set-without-any-fix", KAFKA_3_6, vec![set], true),
        ("deleted-without-any-fix", KAFKA_3_6, deleted.clone(), true),
        ("restarted", KAFKA_3_7, [deleted.clone(), vec![restart]].concat(), false),
        ("fixed-release", KAFKA_3_9, deleted, false),
        ("untouched", KAFKA_3_7, vec![], false),
    ];
    for (name, release, earlier, is_guarded) in sweep::one_in(7, cases) {
        let mut all = records(release, &earlier);
        let write = |moment: &str, records: &[RecordBuilder]| {
            write_node(&temp, &format!("{name}-{moment}"), records, "log.retention.hours=2160")
        };
        let first = write("first", &all);
        all.push(config(2, "t", "retention.ms", Some(NINETY_DAYS)));
        let second = write("second", &all);
        all.push(config(2, "t", "retention.ms", None));
        let reverted = write("reverted", &all);

        assert_eq!(warning(&second).is_some(), is_guarded, "{name}");
        assert_eq!(count_steps(&first, &second), [usize::from(!is_guarded), 1], "{name}");
        assert_eq!(fails_gate(&second, &reverted, "settings"), is_guarded, "{name}");
    }
}

/// The broker does not get its retention back when the script deletes that default.
#[test]
fn guard_of_a_topic_outlasts_the_default_that_dropped_the_retention() {
    let temp = tempfile::tempdir().unwrap();
    let changes = [
        config(4, "", "message.max.bytes", Some("2000000")),
        config(2, "t", "retention.ms", Some(NINETY_DAYS)),
    ];
    for (release, expected) in [(KAFKA_3_7, [1, 2]), (KAFKA_3_9, [2, 2])] {
        let line = "log.retention.hours=2160";
        let first = write_node(&temp, "first", &records(release, &[]), line);
        let second = write_node(&temp, "second", &records(release, &changes), line);
        assert_eq!(count_steps(&first, &second), expected, "{release}");
    }
}

/// Either deletion alone would leave the other override in effect.
#[test]
fn hazard_counts_the_guarded_steps_before_it() {
    let temp = tempfile::tempdir().unwrap();
    let both = ["", "1"].map(|broker| config(4, broker, RETENTION, Some(TWO_WEEKS)));
    for (release, expected) in [(KAFKA_3_7, [0, 1]), (KAFKA_3_9, [0, 2])] {
        let line = "log.retention.hours=720";
        let first = write_node(&temp, "first", &records(release, &[]), line);
        let second = write_node(&temp, "second", &records(release, &both), line);
        assert_eq!(count_steps(&first, &second), expected, "{release}");
    }
}

#[test]
fn deleting_a_retention_of_brokers_is_always_guarded() {
    let temp = tempfile::tempdir().unwrap();
    let clusters = real(&temp, "raised-retention");
    for second in ["default-only", "raised"] {
        assert_eq!(count_steps(&clusters.join("baseline"), &clusters.join(second)), [0, 1]);
    }

    // According to the file, none of these deletions would shorten anything.
    let line = "log.retention.hours=-1";
    let first = write_node(&temp, "first", &records(KAFKA_4_4, &[]), line);
    for (broker, key, value, plain_count) in [
        ("", RETENTION, TWO_WEEKS, 0),
        ("1", "log.retention.bytes", "1000000000", 0),
        ("1", "log.cleanup.policy", "compact,delete", 0),
        ("1", "compression.type", "lz4", 1),
    ] {
        let changed = records(KAFKA_4_4, &[config(4, broker, key, Some(value))]);
        let second = write_node(&temp, "second", &changed, line);
        assert_eq!(count_steps(&first, &second), [plain_count, 1], "{key}");
    }
}

#[test]
fn guard_of_a_topic_assumes_the_worse_of_two_files() {
    let temp = tempfile::tempdir().unwrap();
    let pinned = records(KAFKA_4_4, &[config(2, "t", "retention.ms", Some(NINETY_DAYS))]);
    for (hours, plain_count) in [([720, 2160], 0), ([2160, 720], 0), ([2160, 2400], 1)] {
        let [old, new] = hours.map(|hours| format!("log.retention.hours={hours}"));
        let first = write_node(&temp, "first", &records(KAFKA_4_4, &[]), &old);
        let second = write_node(&temp, "second", &pinned, &new);
        assert_eq!(count_steps(&first, &second), [plain_count, 1], "{hours:?}");
    }
}
