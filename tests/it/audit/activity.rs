//! Rules on the quorum over time, on how the log grows, and on the way from ZooKeeper.

use super::{Example, audited, told_by};
use crate::made::*;
use kraftlens::audit::Parameters;
use kraftlens::record::{Fields, RecordBuilder, fields, record};

fn migration(state: i8) -> RecordBuilder {
    record("ZkMigrationStateRecord", 0).set("ZkMigrationState", state)
}

fn leads(id: i32) -> RecordBuilder {
    record("LeaderChangeMessage", 0).set("LeaderId", id)
}

/// Voters as a LeaderChangeMessage names them.
fn ids(all: &[i32]) -> Vec<Fields> {
    let all = all.iter();
    all.map(|id| fields().set("VoterId", *id)).collect()
}

/// A broker that registers in ZooKeeper mode.
fn migrating(id: i32) -> RecordBuilder {
    broker(id, 3, 21, "a", &[]).set("IsMigratingZkBroker", true)
}

pub(super) fn examples() -> Vec<Example> {
    vec![
        Example {
            rule: "migration-waits",
            breaks: vec![
                feature("metadata.version", 19),
                controller(3001, 3, false).set("ZkMigrationReady", true),
                migrating(2),
                migration(2),
            ],
            tells: &["ZooKeeper migration: PRE_MIGRATION 2023-11-14 22:13:48 0ms 3000 ZooKeeper 2"],
            near: vec![feature("metadata.version", 19), migration(2), migration(3)],
        },
        Example {
            rule: "migration-waits",
            breaks: vec![
                feature("metadata.version", 19),
                migration(2),
                record("BeginTransactionRecord", 0).set("Name", "ZK Migration"),
            ],
            tells: &["ZooKeeper migration: PRE_MIGRATION 2023-11-14 22:13:46 0ms ZooKeeper ZK Migration 2023-11-14 \
                 22:13:47 3000 3001"],
            near: vec![feature("metadata.version", 19), migration(1)],
        },
        Example {
            rule: "migration-dual-write",
            breaks: vec![
                feature("metadata.version", 19),
                controller(3000, 3, false).set("ZkMigrationReady", true),
                controller(3001, 3, false).set("ZkMigrationReady", true),
                migration(1),
            ],
            tells: &["ZooKeeper migration: MIGRATION 2023-11-14 22:13:48 0ms"],
            near: vec![feature("metadata.version", 19), migration(2)],
        },
        Example {
            rule: "migration-never-began",
            breaks: vec![feature("metadata.version", 19), migration(0), migrating(2)],
            tells: &["broker 2: ZooKeeper 2023-11-14 22:13:47 NONE 2023-11-14 22:13:46 1"],
            near: vec![feature("metadata.version", 19), migration(2), migrating(2)],
        },
        Example {
            rule: "migration-left-broker",
            // No migration: another rule tells what is to be done then, and it is the opposite.
            breaks: vec![migrating(3), migration(3)],
            tells: &["broker 3: 2023-11-14 22:13:45 2023-11-14 22:13:46 2"],
            near: vec![migrating(3), migration(0)],
        },
        Example {
            rule: "leader-without-vote",
            breaks: vec![leads(9).set("Voters", ids(&[3000, 3001]))],
            tells: &["leader of epoch 1: 9 3000 3001"],
            near: vec![leads(3001).set("Voters", ids(&[3000, 3001]))],
        },
        Example {
            rule: "replaced-voters",
            breaks: vec![voters(&[(3005, 5, "c5"), (3006, 6, "c6"), (3002, 3, "c2")])],
            tells: &[
                "voter 3000: 2023-11-14 22:13:45 AQEBAQEBAQEBAQEBAQEBAQ",
                "voter 3001: 2023-11-14 22:13:45 AgICAgICAgICAgICAgICAg",
                "voter 3005: 2023-11-14 22:13:45 BQUFBQUFBQUFBQUFBQUFBQ",
                "voter 3006: 2023-11-14 22:13:45 BgYGBgYGBgYGBgYGBgYGBg",
            ],
            // Kafka tolerates that one went and one came.
            near: vec![voters(&[(3005, 5, "c5"), (3001, 2, "c1"), (3002, 3, "c2")])],
        },
        Example {
            rule: "migration-left-broker",
            breaks: vec![migrating(2), migration(3)],
            tells: &["broker 2: 2023-11-14 22:13:45 2023-11-14 22:13:46 2"],
            near: vec![migrating(2), migration(3), broker(2, 3, 21, "a", &[])],
        },
    ]
}

/// What a rule says of records that come at a pace, in seconds, from a level that has snapshots by time.
fn paced(rule: &str, count: i64, pace: i64, record: &RecordBuilder) -> Vec<super::Evidence> {
    let level = (0, feature("metadata.version", 33));
    let rest = (1..count).map(|n| (n * pace, record.clone()));
    let records: Vec<_> = std::iter::once(level).chain(rest).collect();
    told_by(rule, &audited(&records, &Parameters::default()))
}

#[test]
fn a_log_without_snapshots() {
    let rule = "missing-snapshot";
    let idle = record("NoOpRecord", 0);
    assert_eq!(paced(rule, 242, 30, &idle), ["file 00000000000000000000.log: 17.0 KiB 2h"]);
    // Two hours are not more than twice an hour; and nobody writes to the other.
    assert_eq!(paced(rule, 241, 30, &idle), [""; 0]);
    assert_eq!(paced(rule, 10, 3000, &idle), [""; 0]);
}

#[test]
fn a_log_that_grows_fast() {
    let rule = "fast-growth";
    let big = config(2, "t", "note", Some(&"x".repeat(32_000)));
    assert_eq!(paced(rule, 1802, 2, &big), ["file 00000000000000000000.log: 1.3 GiB 1h 100 % ConfigRecord",]);
    assert_eq!(paced(rule, 1202, 3, &big), [""; 0]);
}

#[test]
fn a_time_without_a_controller() {
    let told = |silence: i64| {
        let idle = (0..200).map(|n| (if n < 100 { n } else { n + silence }, record("NoOpRecord", 0)));
        let records: Vec<_> = idle.collect();
        told_by("silent-quorum", &audited(&records, &Parameters::default()))
    };
    assert_eq!(told(59), ["file 00000000000000000000.log: 99 2023-11-14 22:14:59 2023-11-14 22:15:59 1m",]);
    assert_eq!(told(58), [""; 0]);
}

/// Elections at a pace of ten minutes, and not those beside a start of a controller.
#[test]
fn leaders_that_keep_changing_are_told() {
    let told = |count: i64, restarts: bool| {
        let mut records: Vec<_> = (0..).zip(cluster()).collect();
        for n in 1..=count {
            records.push((n * 600, leads(3000 + i32::try_from(n % 2).unwrap())));
            records.extend(restarts.then(|| (n * 600 + 1, controller(3000, 3, false))));
        }
        told_by("frequent-elections", &audited(&records, &Parameters::default())).len()
    };
    assert_eq!([told(6, false), told(5, false), told(6, true)], [1, 0, 0]);
}
