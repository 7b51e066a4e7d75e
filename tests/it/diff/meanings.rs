//! What Kafka only writes differently after an upgrade is no change.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{self, controller, feature, voters};
use crate::support::{project, samples, unpack};
use kraftlens::internal::record::{RecordBuilder, record};
use std::path::{Path, PathBuf};

fn sample(state: &str) -> PathBuf {
    samples().join("decommissioned-by-fork").join(state)
}

/// `ACTION OBJECT` for each change of these kinds.
fn changes(before: &Path, after: &Path, kinds: &[&str]) -> Vec<String> {
    let diff = run_json(&["diff", arg(before), arg(after)]);
    let mut found = Vec::new();
    for change in items(&diff["changes"]) {
        let [kind, action, object] =
            ["kind", "action", "object"].map(|name| change[name].as_str().unwrap());
        if kinds.contains(&kind) {
            found.push(format!("{action} {object}"));
        }
    }
    found
}

fn changes_between(before: &[RecordBuilder], after: &[RecordBuilder], kind: &str) -> Vec<String> {
    let dirs = [before, after].map(|records| {
        let dir = tempfile::tempdir().unwrap();
        builder::write(dir.path(), &[&[feature("metadata.version", 21)], records].concat());
        dir
    });
    changes(dirs[0].path(), dirs[1].path(), &[kind])
}

#[test]
fn upgrade_changes_neither_voters_nor_brokers() {
    assert_eq!(changes(&sample("marked"), &sample("after"), &["voter", "broker"]), [""; 0]);
    assert_eq!(changes(&sample("after"), &sample("marked"), &["voter", "broker"]), [""; 0]);
}

#[test]
fn voters_that_joined_or_left_on_the_way_are_changes() {
    assert_eq!(
        changes(&sample("still-listed"), &sample("after"), &["voter"]),
        ["removed voter:3000", "added voter:3003"]
    );
}

#[test]
fn new_listener_of_a_controller_is_a_risk_only_if_it_votes() {
    for (voter, status) in [(1, 1), (2, 0)] {
        // SASL_SSL, and then PLAINTEXT.
        let dirs = [3, 0].map(|protocol| {
            let dir = tempfile::tempdir().unwrap();
            let records = [
                feature("metadata.version", 21),
                record("KRaftVersionRecord", 0).set("KRaftVersion", 1),
                voters(&[(voter, 1, "a")]),
                controller(1, protocol, false),
            ];
            builder::write(dir.path(), &records);
            dir
        });
        let ran = kraftlens(["diff", arg(dirs[0].path()), arg(dirs[1].path()), "--fail-on=high"]);
        assert_eq!(ran.status, status, "{}", ran.out);
    }
}

#[test]
fn registered_controllers_stand_in_for_unnamed_static_voters() {
    let before = [controller(1, 3, false)];
    let after = [
        controller(1, 3, false),
        record("KRaftVersionRecord", 0).set("KRaftVersion", 1),
        voters(&[(1, 1, "a"), (2, 2, "b")]),
    ];

    assert_eq!(changes_between(&before, &after, "voter"), ["added voter:2"]);
}

#[test]
fn migration_state_that_is_no_longer_written_is_no_change() {
    let state = |code: i8| [record("ZkMigrationStateRecord", 0).set("ZkMigrationState", code)];
    let count = |before: &[_], after: &[_]| changes_between(before, after, "zk-migration").len();
    const NONE: i8 = 0;
    const MIGRATION: i8 = 1;
    const POST_MIGRATION: i8 = 3;

    assert_eq!(count(&state(NONE), &[]), 0);
    assert_eq!(count(&state(POST_MIGRATION), &[]), 0);
    assert_eq!(count(&state(MIGRATION), &[]), 1);
    assert_eq!(count(&state(NONE), &state(POST_MIGRATION)), 1);
}

#[test]
fn mark_is_described_without_its_ranges() {
    let page = kraftlens(["diff", arg(&sample("blocked")), arg(&sample("marked"))]).out;

    assert!(page.lines().nth(1).unwrap().ends_with("  decommissioned"), "{page}");
}

#[test]
fn script_leaves_the_min_isr_that_elr_needs() {
    let script =
        kraftlens(["diff", arg(&sample("marked")), arg(&sample("after")), "-o", "commands"]);

    assert!(script.out.contains("min.insync.replicas"), "{}", script.out);
    assert!(!script.out.contains("kafka-configs.sh"), "{}", script.out);
    assert!(!script.out.contains("kafka-features.sh"), "{}", script.out);
    assert!(!script.out.contains("remove-controller"), "{}", script.out);
}

#[test]
fn host_of_a_voter_is_a_risk_unless_it_can_be_an_alias() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let [before, after] = ["before", "after"].map(|name| {
        let dir = temp.path().join(name);
        std::fs::create_dir(&dir).unwrap();
        unpack(&archive, "busy/calm/controller-1", &dir)
    });
    let text = std::fs::read_to_string(before.join("server.properties")).unwrap();

    for (host, status) in [("localhost", 1), ("controller-3.example", 1), ("alias.example", 0)] {
        let edited = text.replace("2@controller-2.example", &format!("2@{host}"));
        std::fs::write(after.join("server.properties"), edited).unwrap();
        let ran = kraftlens(["diff", arg(&before), arg(&after), "--fail-on=high"]);
        assert_eq!(ran.status, status, "{host}: {}", ran.out);
    }
}
