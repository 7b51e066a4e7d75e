//! The same script says afterwards whether exactly its changes happened.

use super::*;

/// The status, and then each deviation with its object and line.
#[track_caller]
fn judge(cluster: &Cluster, script: &str, changes: &[RecordBuilder]) -> String {
    let output = cluster.diff(&[arg(&cluster.after(changes)), "-o", "json", "--expect"], script);
    let document: Value = serde_json::from_str(&output.out).expect(&output.err);
    let mut text = output.status.to_string();
    for row in items(&document["deviations"]) {
        let [deviation, object] = ["deviation", "object"].map(|key| row[key].as_str().unwrap());
        text += &format!(", {deviation} {object} at {}", row["line"]);
    }
    text
}

#[test]
fn a_script_that_ran_is_as_planned() {
    let cluster = Cluster::new();
    let (script, records) = ticket();
    assert_eq!(judge(&cluster, script, &records), "0");
    assert_eq!(judge(&cluster, &cluster.preview(script, &["-o", "json"]).out, &records), "0");

    let extra = [&records[..], &[config(2, "new", "retention.ms", Some("1"))]].concat();
    assert_eq!(judge(&cluster, script, &extra), "1, extra config:TOPIC:new/retention.ms at null");
}

#[test]
fn each_lost_command_is_found_with_its_line() {
    let cluster = Cluster::new();
    let (script, records) = ticket();
    for (index, expected) in [
        (1, "missing config:TOPIC:new/min.insync.replicas at 1"),
        (3, "different topic:new at 1"),
        (4, "missing topic:ledger at 2"),
        (5, "missing topic:pay-eu at 3"),
        (6, "missing config:TOPIC:ledger/retention.ms at 4"),
        (7, "missing quota:user=alice/producer_byte_rate at 5"),
        (8, "missing scram:alice/SCRAM-SHA-512 at 6"),
        (9, "missing acl at 7"),
        (10, "missing acl at 8"),
    ] {
        let mut records = records.clone();
        records.remove(index);
        assert_eq!(judge(&cluster, script, &records), format!("1, {expected}"));
    }
}

#[test]
fn only_a_placement_that_the_script_names_is_checked() {
    let cluster = Cluster::new();
    let created = [topic("new", U), partition(U, 0, &[3, 1]), partition(U, 1, &[1, 2])];
    let judge = |options: &str| {
        judge(&cluster, &format!("kafka-topics --create --topic new {options}"), &created)
    };
    assert_eq!(judge(""), "0");
    assert_eq!(judge("--replica-assignment 3:1,1:2"), "0");
    assert_eq!(judge("--replica-assignment 3:1,2:1"), "1, different partition:new-1 at 1");
    assert_eq!(judge("--replication-factor 3"), "1, different topic:new at 1");
}

#[test]
fn a_recreated_topic_needs_its_deletion_in_the_script() {
    let cluster = Cluster::new();
    let recreated = [remove_topic(T), topic("ledger", U), partition(U, 0, &[3, 1, 2])];
    let create = "kafka-topics --create --topic ledger --if-not-exists --partitions 1";
    let both = format!("kafka-topics --delete --topic ledger\n{create}");
    assert_eq!(judge(&cluster, &both, &recreated), "0");
    assert_eq!(judge(&cluster, create, &recreated), "1, extra topic:ledger at null");
}

#[test]
fn what_a_script_undoes_or_repeats_is_not_missing() {
    let script = format!(
        "{CUT_LEDGER}\n\
         kafka-configs --alter --topic ledger --add-config retention.ms={MONTH}\n\
         kafka-acls --remove --topic ledger\n\
         kafka-acls --add --allow-principal User:alice --operation Read --topic ledger"
    );
    let again = acl(Uuid([0x61; 16]), ("ledger", 3), ("User:alice", "*"), 3, 3);
    assert_eq!(judge(&Cluster::new(), &script, &[remove_acl(ALLOW), again]), "0");
}

#[test]
fn a_refused_command_is_missing() {
    let script = "set -e\nkafka-topics --delete --topic ledge";
    assert_eq!(judge(&Cluster::new(), script, &[]), "1, missing command at 2");
}

#[test]
fn a_password_cannot_be_compared() {
    let cluster = Cluster::new();
    let script = "kafka-configs --alter --user alice --add-config 'SCRAM-SHA-512=[password=x]'";
    let alice = "scram:alice/SCRAM-SHA-512 at 1";
    assert_eq!(
        judge(&cluster, script, &[scram("alice", 2, 3, 4096)]),
        format!("2, unknown {alice}")
    );
    assert_eq!(
        judge(&cluster, script, &[scram("alice", 2, 3, 8192)]),
        format!("1, different {alice}")
    );
    assert_eq!(judge(&cluster, script, &[]), format!("1, missing {alice}"));

    let key = "listener.name.ext.ssl.key.password";
    let same = format!("kafka-configs --alter --broker 1 --add-config {key}=hunter2");
    assert_eq!(judge(&cluster, &same, &[]), format!("2, unknown config:BROKER:1/{key} at 1"));
}

#[test]
fn the_parser_is_that_of_a_preview() {
    let cluster = Cluster::new();
    let script = format!("{CUT_LEDGER}\nkafka-topics --list | wc");
    let output = cluster.diff(&[arg(&cluster.path), "--expect"], &script);
    assert_eq!((output.status, output.err), (2, cluster.preview(&script, &[]).err));
}
