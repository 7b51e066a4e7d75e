//! Rules on the quorum's history, log growth and ZooKeeper migration.

use super::{Example, audit_records, reported_objects};
use crate::support::builder::*;
use kraftlens::internal::diagnosis::rule_runner::AuditOptions;
use kraftlens::internal::record::{Fields, RecordBuilder, fields, record};

fn migration(state: i8) -> RecordBuilder {
    record("ZkMigrationStateRecord", 0).set("ZkMigrationState", state)
}

fn leader_change(id: i32) -> RecordBuilder {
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
            rule: "migration-pending",
            violating: vec![
                feature("metadata.version", 19),
                controller(3001, 3, false).set("ZkMigrationReady", true),
                migrating(2),
                migration(2),
            ],
            expected: &[
                "ZooKeeper migration: PRE_MIGRATION 2023-11-14 22:13:48 0ms 3000 ZooKeeper 2",
            ],
            near_miss: vec![feature("metadata.version", 19), migration(2), migration(3)],
        },
        Example {
            rule: "migration-pending",
            violating: vec![
                feature("metadata.version", 19),
                migration(2),
                record("BeginTransactionRecord", 0).set("Name", "ZK Migration"),
            ],
            expected: &["ZooKeeper migration: PRE_MIGRATION 2023-11-14 22:13:46 0ms ZooKeeper ZK \
                 Migration 2023-11-14 22:13:47 3000 3001"],
            near_miss: vec![feature("metadata.version", 19), migration(1)],
        },
        Example {
            rule: "migration-dual-write",
            violating: vec![
                feature("metadata.version", 19),
                controller(3000, 3, false).set("ZkMigrationReady", true),
                controller(3001, 3, false).set("ZkMigrationReady", true),
                migration(1),
            ],
            expected: &["ZooKeeper migration: MIGRATION 2023-11-14 22:13:48 0ms"],
            near_miss: vec![feature("metadata.version", 19), migration(2)],
        },
        Example {
            rule: "migration-not-enabled",
            violating: vec![feature("metadata.version", 19), migration(0), migrating(2)],
            expected: &["broker 2: ZooKeeper 2023-11-14 22:13:47 NONE 2023-11-14 22:13:46 1"],
            near_miss: vec![feature("metadata.version", 19), migration(2), migrating(2)],
        },
        Example {
            rule: "zk-broker-after-migration",
            // The near miss had no migration. Another rule reports that, with the opposite advice.
            violating: vec![migrating(3), migration(3)],
            expected: &["broker 3: 2023-11-14 22:13:45 2023-11-14 22:13:46 2"],
            near_miss: vec![migrating(3), migration(0)],
        },
        Example {
            rule: "leader-not-a-voter",
            violating: vec![leader_change(9).set("Voters", ids(&[3000, 3001]))],
            expected: &["leader of epoch 1: 9 3000 3001"],
            near_miss: vec![leader_change(3001).set("Voters", ids(&[3000, 3001]))],
        },
        Example {
            rule: "replaced-voters",
            violating: vec![voters(&[(3005, 5, "c5"), (3006, 6, "c6"), (3002, 3, "c2")])],
            expected: &[
                "voter 3000: 2023-11-14 22:13:45 AQEBAQEBAQEBAQEBAQEBAQ",
                "voter 3001: 2023-11-14 22:13:45 AgICAgICAgICAgICAgICAg",
                "voter 3005: 2023-11-14 22:13:45 BQUFBQUFBQUFBQUFBQUFBQ",
                "voter 3006: 2023-11-14 22:13:45 BgYGBgYGBgYGBgYGBgYGBg",
            ],
            // Kafka tolerates one removed and one added voter.
            near_miss: vec![voters(&[(3005, 5, "c5"), (3001, 2, "c1"), (3002, 3, "c2")])],
        },
        Example {
            rule: "zk-broker-after-migration",
            violating: vec![migrating(2), migration(3)],
            expected: &["broker 2: 2023-11-14 22:13:45 2023-11-14 22:13:46 2"],
            near_miss: vec![migrating(2), migration(3), broker(2, 3, 21, "a", &[])],
        },
    ]
}

/// What a rule reports for a log that repeats `record` every `pace` seconds, at a level with
/// time-based snapshots.
fn audit_paced(
    rule: &str,
    count: i64,
    pace: i64,
    record: &RecordBuilder,
) -> Vec<super::ReportedObject> {
    let level = (0, feature("metadata.version", 33));
    let rest = (1..count).map(|n| (n * pace, record.clone()));
    let records: Vec<_> = std::iter::once(level).chain(rest).collect();
    reported_objects(rule, &audit_records(&records, &AuditOptions::default()))
}

#[test]
fn bytes_from_before_a_restart_make_no_snapshot_overdue() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "metadata.log.max.record.bytes.between.snapshots=1000").unwrap();
    let config = kraftlens::internal::log::ServerProperties::read_from_disk(file.path()).unwrap();
    let options = AuditOptions { server_properties: Some(config), ..AuditOptions::default() };

    let mut records = vec![(0, feature("metadata.version", 33))];
    records.extend((1..40).map(|second| (second, record("NoOpRecord", 0))));
    assert_eq!(reported_objects("missing-snapshot", &audit_records(&records, &options)).len(), 1);

    records[30].1 = controller(1, 0, false);
    assert!(reported_objects("missing-snapshot", &audit_records(&records, &options)).is_empty());
}

#[test]
fn picked_files_make_no_snapshot_overdue() {
    let demo = crate::support::samples().join("demo/controller-3001/__cluster_metadata-0");
    let temp = tempfile::tempdir().unwrap();
    for (folder, expected_count) in [("ticket", 0), ("__cluster_metadata-0", 1)] {
        let dir = temp.path().join(folder);
        std::fs::create_dir(&dir).unwrap();
        for name in ["00000000000000482185-0000000005.checkpoint", "00000000000000482185.log"] {
            std::fs::copy(demo.join(name), dir.join(name)).unwrap();
        }

        let audit = super::audit(&super::open(&dir), &AuditOptions::default());
        assert_eq!(reported_objects("missing-snapshot", &audit).len(), expected_count, "{folder}");
    }
}

#[test]
fn overdue_snapshot_is_reported() {
    let rule = "missing-snapshot";
    let idle = record("NoOpRecord", 0);
    assert_eq!(audit_paced(rule, 242, 30, &idle), ["file 00000000000000000000.log: 17.0 KiB 2h"]);
    // Exactly two hours is not more than twice the one-hour interval, and the second log is almost
    // never written to.
    assert_eq!(audit_paced(rule, 241, 30, &idle), [""; 0]);
    assert_eq!(audit_paced(rule, 10, 3000, &idle), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn fast_growth_is_reported() {
    let rule = "fast-growth";
    let big = config(2, "t", "note", Some(&"x".repeat(32_000)));
    assert_eq!(
        audit_paced(rule, 1802, 2, &big),
        ["file 00000000000000000000.log: 1.3 GiB 1h 100% ConfigRecord",]
    );
    assert_eq!(audit_paced(rule, 1202, 3, &big), [""; 0]);
}

#[test]
fn minute_without_records_is_reported() {
    let find = |gap_seconds: i64| {
        let idle =
            (0..200).map(|n| (if n < 100 { n } else { n + gap_seconds }, record("NoOpRecord", 0)));
        let records: Vec<_> = idle.collect();
        reported_objects(
            "no-controller-activity",
            &audit_records(&records, &AuditOptions::default()),
        )
    };
    assert_eq!(
        find(59),
        ["file 00000000000000000000.log: 99 2023-11-14 22:14:59 2023-11-14 22:15:59 1m",]
    );
    assert_eq!(find(58), [""; 0]);
}

/// One election every ten minutes. Elections that coincide with a controller start do not count.
#[test]
fn frequent_elections_are_reported_unless_restarts_explain_them() {
    let find = |count: i64, restarts: bool| {
        let mut records: Vec<_> = (0..).zip(cluster()).collect();
        for n in 1..=count {
            records.push((n * 600, leader_change(3000 + i32::try_from(n % 2).unwrap())));
            records.extend(restarts.then(|| (n * 600 + 1, controller(3000, 3, false))));
        }
        reported_objects("frequent-elections", &audit_records(&records, &AuditOptions::default()))
            .len()
    };
    assert_eq!([find(6, false), find(5, false), find(6, true)], [1, 0, 0]);
}
