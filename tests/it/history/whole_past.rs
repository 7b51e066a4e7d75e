//! An answer about the past uses all records that were passed, and claims no more than they show.

use crate::cli::{arg, codes, kraftlens, only_cluster};
use crate::support::builder::{
    self, LogBuilder, WRITE_TIME, acl, broker, config, feature, partition, topic,
};
use crate::support::{project, samples, unpack};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::snapshot_name;
use kraftlens::internal::record::{RecordBuilder, record};
use std::path::PathBuf;
use std::time::{Duration, UNIX_EPOCH};
use tempfile::{TempDir, tempdir};

const BROKER_CONFIG: i8 = 4;
const MIGRATION: i8 = 1;
const PRE_MIGRATION: i8 = 2;
const POST_MIGRATION: i8 = 3;

fn saved(name: &str, into: &TempDir) -> PathBuf {
    unpack(&project().join("tests/data/history/logs.tar.zst"), name, into.path())
}

fn history(records: &[RecordBuilder], options: &[&str]) -> String {
    let dir = tempdir().unwrap();
    builder::write(dir.path(), records);
    let output = kraftlens([&["history", arg(dir.path()), "-v"], options].concat());
    assert_eq!(output.status, 0, "{}", output.err);
    output.out
}

fn new_topic(name: &str, id: u8) -> [RecordBuilder; 2] {
    [topic(name, Uuid([id; 16])), partition(Uuid([id; 16]), 0, &[1])]
}

#[test]
fn audit_finds_a_healed_unclean_election_in_the_log_of_any_node() {
    let temp = tempdir().unwrap();
    let nodes = saved("healed-election", &temp);
    assert_eq!(codes(&only_cluster(&["audit", arg(&nodes)])), ["unclean-election"]);
    assert_eq!(kraftlens(["audit", arg(&nodes.join("controller-1"))]).status, 0);
}

#[test]
fn counts_after_a_gap_are_lower_bounds() {
    let temp = tempdir().unwrap();
    let crash = |name: &str, options: &[&str], words: &str| {
        let path = saved(name, &temp);
        let out = kraftlens([&["history", arg(&path), "--from", "197"], options].concat()).out;
        out.lines().find(|line| line.contains(words)).unwrap().to_owned()
    };

    let exact = crash("without-gap", &[], "broker 5 down");
    assert!(exact.contains(": 9 partitions refuse writes"), "{exact}");
    assert!(exact.contains("too, 6 partitions were offline"), "{exact}");

    let bound = crash("with-gap", &[], "broker 5 down");
    assert!(bound.contains(": at least 8 partitions refuse writes"), "{bound}");
    assert!(bound.contains("too, at least 5 partitions were offline"), "{bound}");

    let interval = crash("with-gap", &["--intervals"], "refusing writes");
    assert!(interval.contains("at least 8 partitions refusing"), "{interval}");
    // Each partition that went offline has a record of its own.
    let known = crash("with-gap", &[], "broker 4 down for");
    assert!(known.contains(": 7 partitions go offline"), "{known}");
}

#[test]
fn topic_has_the_changes_of_a_default_on_one_broker() {
    let mut records = vec![feature("metadata.version", 29), broker(1, 3, 33, "a", &[])];
    records.extend(new_topic("orders", 7));
    records.push(config(BROKER_CONFIG, "1", "log.retention.ms", Some("60000")));
    records.push(config(BROKER_CONFIG, "1", "num.io.threads", Some("9")));

    let out = history(&records, &["topic:orders"]);
    assert!(out.contains("log.retention.ms=60000"), "{out}");
    assert!(!out.contains("num.io.threads"), "{out}");
}

fn migration_state(state: i8) -> RecordBuilder {
    record("ZkMigrationStateRecord", 0).set("ZkMigrationState", state)
}

fn zk_broker() -> RecordBuilder {
    broker(1, 3, 33, "a", &[]).set("IsMigratingZkBroker", true)
}

#[test]
fn migration_without_a_transaction_creates_nothing() {
    // Kafka 3.5 marks the beginning. Kafka 3.4 does not, and has the two states swapped.
    for (level, beginning, end) in [
        (11, migration_state(PRE_MIGRATION), MIGRATION),
        (8, zk_broker(), MIGRATION),
        (8, zk_broker(), PRE_MIGRATION),
    ] {
        let mut records = vec![feature("metadata.version", level), beginning];
        records.extend(new_topic("orders", 7));
        records.push(acl(Uuid([1; 16]), ("orders", 3), ("User:billing", "*"), 3, 3));
        records.push(migration_state(end));
        records.extend(new_topic("later", 8));

        let out = history(&records, &[]);
        for line in ["topic orders migrated", "ACL migrated", "topic later created"] {
            assert!(out.contains(line), "{line}: {out}");
        }
    }
}

#[test]
fn migration_removes_nothing() {
    let quota = |value| builder::quota(&[("user", Some("bob"))], "producer_byte_rate", value);
    let mut records = vec![feature("metadata.version", 11), migration_state(PRE_MIGRATION)];
    records.extend([quota(Some(1.0)), quota(None), migration_state(MIGRATION)]);

    let out = history(&records, &["--only", "quotas", "-o", "csv"]);
    assert!(out.matches("quota-migrated").count() == 1 && out.contains("quota-removed"), "{out}");
}

#[test]
fn snapshot_shows_whether_a_migration_is_under_way() {
    for (state, end, line) in [
        (PRE_MIGRATION, MIGRATION, "topic orders migrated"),
        (MIGRATION, POST_MIGRATION, "topic orders created"),
    ] {
        let dir = tempdir().unwrap();
        let mut log = LogBuilder { end: Offset(10), ..LogBuilder::default() };
        // A broker that restarts in ZooKeeper mode begins no migration.
        if state == MIGRATION {
            log.append(WRITE_TIME, &[zk_broker()]);
        }
        log.append(WRITE_TIME, &new_topic("orders", 7));
        log.append(WRITE_TIME, &[migration_state(end)]);
        log.write(dir.path());

        let records = [feature("metadata.version", 11), migration_state(state), zk_broker()];
        let snapshot = builder::snapshot(Epoch(1), WRITE_TIME, WRITE_TIME, &records).finish();
        std::fs::write(dir.path().join(snapshot_name(Offset(10), Epoch(1))), snapshot).unwrap();
        let out = kraftlens(["history", arg(dir.path()), "-v"]).out;
        assert!(out.contains(line), "{line}: {out}");
    }
}

#[test]
fn line_for_several_events_gives_their_period() {
    let demo = samples().join("demo");
    for format in ["text", "markdown"] {
        let args = ["history", arg(&demo), "--from", "12:00", "--to", "13:30", "-o", format];
        let out = kraftlens(args).out;
        let line = out.lines().find(|line| line.contains("brokers 1 and 2 restarted")).unwrap();
        assert!(line.contains("12:28:41") && line.contains("12:51:30"), "{line}");
    }
}

#[test]
fn gap_in_a_trail_fails_verify_until_it_is_accepted_or_old() {
    let [first, second] = ["aged/kept", "aged/after-roll"].map(|name| samples().join(name));
    let verify = |options: &[&str]| {
        kraftlens([&["verify", arg(&first), arg(&second)], options].concat()).status
    };
    assert_eq!(codes(&only_cluster(&["verify", arg(&first), arg(&second)])), ["history-gap"]);
    assert_eq!(verify(&[]), 1);

    let temp = tempdir().unwrap();
    let baseline = temp.path().join("baseline.json");
    verify(&["--write-baseline", arg(&baseline)]);
    assert_eq!(verify(&["--baseline", arg(&baseline)]), 0);

    // `verify` goes by the clock, which may not have reached the sample's time.
    const END_OF_GAP: Duration = Duration::from_secs(1_798_774_608);
    if let Ok(age) = (UNIX_EPOCH + END_OF_GAP + Duration::from_secs(40)).elapsed() {
        assert_eq!(verify(&["--max-age", &format!("{}s", age.as_secs())]), 0);
        assert_eq!(verify(&["--max-age", &format!("{}s", age.as_secs() + 3600)]), 1);
    }

    let whole = samples().join("aged/whole");
    assert_eq!(kraftlens(["verify", arg(&whole), arg(&first)]).status, 0);
}

#[test]
fn lag_may_be_a_restart_that_a_recent_snapshot_hides() {
    let id = Uuid([7; 16]);
    let records = [
        feature("metadata.version", 29),
        broker(1, 3, 33, "a", &[]),
        broker(2, 3, 33, "b", &[]).set("LogDirs", vec![Uuid([0x33; 16])]),
        topic("orders", id),
        partition(id, 0, &[1, 2]).set("Isr", vec![1]),
    ];
    for (seconds, is_unknown) in [(30, true), (180, false)] {
        let dir = tempdir().unwrap();
        let mut log = LogBuilder { end: Offset(10), ..LogBuilder::default() };
        for second in 0..seconds {
            log.append(Timestamp(WRITE_TIME.0 + second * 1000), &[record("NoOpRecord", 0)]);
        }
        log.write(dir.path());
        let snapshot = builder::snapshot(Epoch(1), WRITE_TIME, WRITE_TIME, &records).finish();
        std::fs::write(dir.path().join(snapshot_name(Offset(10), Epoch(1))), snapshot).unwrap();

        let out = kraftlens(["audit", arg(dir.path())]).out;
        assert!(out.contains("under-replicated-partition"), "{out}");
        assert_eq!(out.contains("do not show when broker 2 came up"), is_unknown, "{out}");
    }
}
