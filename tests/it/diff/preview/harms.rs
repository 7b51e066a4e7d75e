//! Deleted messages do not come back when a later line undoes the change.

use super::*;

const LEDGER: &str = "config:TOPIC:ledger/retention.ms";

/// A command for each step, which is a topic or `default`, and `KEY=VALUE` or a key to delete.
fn script(steps: &[&str]) -> String {
    let command = |step: &&str| {
        let (name, edit) = step.split_once(' ').unwrap();
        let entity =
            if name == "default" { "--broker-defaults" } else { &format!("--topic {name}") };
        let option = if edit.contains('=') { "--add-config" } else { "--delete-config" };
        format!("kafka-configs --alter {entity} {option} {}\n", edit.replace("MONTH", MONTH))
    };
    steps.iter().map(command).collect()
}

#[test]
fn a_topic_that_is_created_again_has_lost_its_messages() {
    let script = format!(
        "kafka-topics --delete --topic ledger\n\
         kafka-topics --create --topic ledger --partitions 2 --replication-factor 3 --config \
         retention.ms={MONTH}"
    );
    assert_eq!(Cluster::new().changes(script), ["recreated topic:ledger [topic-recreated]"]);
}

#[test]
fn a_purge_fails_the_gate_that_selects_it() {
    let cluster = Cluster::new();
    let purge = script(&["ledger retention.ms=1000", "ledger retention.ms=MONTH"]);
    assert_eq!(cluster.changes(&purge), [format!("changed {LEDGER} [retention-cut] from line 1")]);

    let all: [(&[&str], i32); 6] = [
        (&[], 1),
        (&["--only", "topic:ledger"], 1),
        (&["--only", "settings"], 1),
        (&["--only", "topic:pay-eu"], 0),
        (&["--ignore", LEDGER], 0),
        (&["--ignore", "retention-cut"], 0),
    ];
    for (options, status) in all {
        let output = cluster.preview(&purge, &[options, &["--fail-on", "high"]].concat());
        assert_eq!(output.status, status, "{options:?}: {}", output.err);
        assert_eq!(output.out.contains("from line 1"), status == 1, "{}", output.out);
    }
}

#[test]
fn every_way_to_lose_messages_for_a_while_counts() {
    let cluster = Cluster::new();
    let cases: [(&[&str], &str); 7] = [
        (
            &["default log.retention.ms", "ledger retention.ms=1000", "ledger retention.ms"],
            "changed config:TOPIC:ledger/retention.ms [retention-cut] from line 2",
        ),
        (
            &["pay-eu retention.ms=1000", "pay-eu retention.ms"],
            "added config:TOPIC:pay-eu/retention.ms [retention-cut] from line 1",
        ),
        (
            &["ledger cleanup.policy=compact", "ledger cleanup.policy"],
            "added config:TOPIC:ledger/cleanup.policy [cleanup-changed] from line 1",
        ),
        (
            &["default log.retention.ms=1000", "default log.retention.ms=MONTH"],
            "changed config:BROKER:/log.retention.ms [retention-cut] from line 1",
        ),
        // The deepest cut is shown, even if the last value is a cut too.
        (
            &["ledger retention.ms=9000", "ledger retention.ms=1", "ledger retention.ms=86400000"],
            "changed config:TOPIC:ledger/retention.ms [retention-cut] from line 2",
        ),
        // Each step alone is no cut.
        (
            &[
                "ledger retention.ms=1000000000",
                "ledger retention.ms=400000000",
                "ledger retention.ms=160000000",
                "ledger retention.ms=64000000",
                "ledger retention.ms=MONTH",
            ],
            "changed config:TOPIC:ledger/retention.ms [retention-cut] from line 4",
        ),
        // The topic inherits the cut only because its own value is gone for that time.
        (
            &[
                "ledger retention.ms",
                "default log.retention.ms=1000",
                "default log.retention.ms=MONTH",
                "ledger retention.ms=MONTH",
            ],
            "removed config:TOPIC:ledger/retention.ms [retention-cut] from line 1",
        ),
    ];
    for (steps, expected) in cases {
        let changes = cluster.changes(script(steps));
        assert!(changes.iter().any(|line| line == expected), "{steps:?}: {changes:#?}");
    }
}

#[test]
fn enabling_remote_storage_again_does_not_bring_its_messages_back() {
    let cluster =
        Cluster::with(KAFKA_4_1, &[config(2, "ledger", "remote.storage.enable", Some("true"))]);
    let purge = script(&[
        "ledger remote.storage.enable=false,remote.log.delete.on.disable=true",
        "ledger remote.storage.enable=true",
        "ledger remote.log.delete.on.disable",
    ]);
    assert_eq!(
        cluster.changes(purge),
        ["changed config:TOPIC:ledger/remote.storage.enable [remote-storage-disabled] from line 1"]
    );
}

#[test]
fn the_text_says_which_value_is_temporary() {
    let steps = ["ledger retention.ms", "ledger retention.ms=MONTH"];
    let cluster = Cluster::with(KAFKA_4_1, &[config(4, "", "log.retention.ms", Some("1000"))]);
    let text = cluster.preview(script(&steps), &[]).out;
    assert!(text.contains("temporarily, from line 1: retention.ms no longer set"), "{text}");
}

#[test]
fn a_detour_that_loses_nothing_more_is_not_listed() {
    let cluster = Cluster::new();
    let create = "kafka-topics --create --topic new --replica-assignment 1:2:3\n";
    for script in [
        script(&["ledger retention.ms=-1", "ledger retention.ms=MONTH"]),
        script(&["ledger retention.ms", "ledger retention.ms=MONTH"]),
        script(&["ledger min.insync.replicas=3", "ledger min.insync.replicas"]),
        script(&["ledger retention.ms=9000", "ledger retention.ms=1000"]),
        script(&["ledger retention.ms=1000", "ledger retention.ms=1000"]),
        script(&["ledger retention.ms=1000", "default log.retention.ms=-1"]),
        create.to_owned() + &script(&["new retention.ms=1", "new retention.ms"]),
        script(&["ledger retention.ms=1", "ledger retention.ms"])
            + "kafka-topics --delete --topic ledger",
    ] {
        let changes = cluster.changes(&script);
        assert!(!changes.concat().contains("from line"), "{script}: {changes:#?}");
    }
}

#[test]
fn a_default_that_changes_too_often_is_refused() {
    let steps = ["default log.retention.ms=-1", "default log.retention.ms=MONTH"].repeat(51);
    let output = Cluster::new().preview(script(&steps), &[]);
    assert_eq!(output.status, 2);
    assert!(output.err.contains("line 102: the brokers' retention"), "{}", output.err);
}
