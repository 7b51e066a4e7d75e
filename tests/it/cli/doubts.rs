//! An unknown changes the exit status exactly where it could change the answer, and a saved answer
//! has its caveats. The README of `sample-snapshots/aged` says what happened in that cluster.

use super::{AUTHORIZER, arg, items, kraftlens, run_json, shows};
use crate::support::builder::{
    T, U, WRITE_TIME, batch_bytes, broker, config, feature, partition, topic, write,
};
use crate::support::{project, unpack};
use kraftlens::internal::base::ids::{Epoch, Offset};
use kraftlens::internal::log::writer::segment_name;
use serde_json::{Value, json};

const WHOLE: &str = "sample-snapshots/aged/whole";
const KEPT: &str = "sample-snapshots/aged/kept";
const KEPT_HALF: &str = "sample-snapshots/aged/kept-half";
const AFTER_ROLL: &str = "sample-snapshots/aged/after-roll";
const NO_MIN_ISR: &str = "sample-snapshots/decommissioned-by-fork/blocked";

fn doubts(answer: &Value) -> Vec<&str> {
    let doubts = items(&answer["caveats"]).iter().filter(|it| it["isDoubt"] == true);
    doubts.map(|it| it["code"].as_str().unwrap()).collect()
}

fn has_caveat(answer: &Value, code: &str) -> bool {
    items(&answer["caveats"]).iter().any(|it| it["code"] == code)
}

/// Checks that the document and the status of `list` agree.
#[track_caller]
fn is_decided(args: &[&str], condition: &str) -> bool {
    let args = [&["list"], args, &["--where", condition]].concat();
    let has_doubt = !doubts(&run_json(&args)).is_empty();
    assert_eq!(kraftlens([&args[..], &["-ocsv"]].concat()).status, i32::from(has_doubt));
    !has_doubt
}

#[test]
fn a_condition_on_an_unknown_config_is_undecided() {
    for (path, table, condition, expected) in [
        (KEPT, "topics", "cleanup.policy = delete", false),
        (KEPT, "topics", "cleanup.policy != delete", false),
        (KEPT, "topics", "cleanup.policy is null", true),
        (KEPT, "topics", "cleanup.policy = delete and name = customers", true),
        (KEPT, "topics", "cleanup.policy = delete or partitions > 0", true),
        (KEPT, "topic:customers", "cleanup.policy = delete", true),
        (KEPT, "topic:orders", "cleanup.policy = delete", false),
        (KEPT, "effective-configs", "name = num.io.threads and value < 9", false),
        (KEPT, "effective-configs", "name = message.max.bytes and value < 9", true),
        (KEPT, "effective-configs", "name contains unclean and value = true", false),
        (KEPT, "effective-configs", "name = my.plugin.url", false),
        (KEPT, "effective-configs", "source = file", false),
        (KEPT, "effective-configs", "source = cluster-default", true),
        (KEPT, "users", "superUser", false),
        (KEPT, "users", "principal = User:nobody", false),
        (KEPT, "users", "principal = User:bob", true),
        (KEPT, "users", "aclCount > 0", true),
        (KEPT, "users", "superUser is null", true),
        (KEPT, "user:bob", "aclCount = 0", true),
        (NO_MIN_ISR, "topics", "min.insync.replicas < 2", false),
        (NO_MIN_ISR, "partitions", "minIsr > 1", false),
        (NO_MIN_ISR, "partitions", "underMinIsr", true),
    ] {
        assert_eq!(is_decided(&[path, table], condition), expected, "{table}: {condition}");
    }
}

#[test]
fn the_files_of_all_nodes_decide_a_condition_on_rows_that_only_they_have() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let cluster = unpack(&archive, "busy/calm", temp.path());
    let conditions =
        [("users", "superUser"), ("effective-configs", "name contains unclean and value = true")];
    for (table, condition) in conditions {
        assert!(is_decided(&[arg(&cluster), table], condition), "{condition}");
        assert!(!is_decided(&[arg(&cluster.join("broker-4")), table], condition), "{condition}");
    }
}

#[test]
fn a_min_isr_of_1_is_a_doubt_if_the_topic_inherited_an_unknown_one() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after, file] = ["before", "after", "1.properties"].map(|it| temp.path().join(it));
    let mut records = vec![feature("metadata.version", 29)];
    records.extend([1, 2].map(|id| broker(id, 3, 33, "a", &[])));
    records.extend([topic("replicated", T), partition(T, 0, &[1, 2])]);
    records.extend([topic("single", U), partition(U, 0, &[1])]);
    write(&before, &records);
    let gate = ["diff", arg(&before), arg(&after), "--fail-on=high"];

    for (name, key, value, status) in [
        ("replicated", "retention.ms", "86400000", 2),
        ("single", "min.insync.replicas", "1", 0),
        ("replicated", "min.insync.replicas", "1", 2),
    ] {
        write(&after, &[&records[..], &[config(2, name, key, Some(value))]].concat());
        assert_eq!(kraftlens(gate).status, status, "{name}: {key}");
        let answer = run_json(&gate);
        assert!(answer["caveats"].to_string().contains(key), "{name}: {key}");
        assert_eq!(doubts(&answer).is_empty(), status == 0, "{name}: {key}");
    }

    assert_eq!(kraftlens([&gate[..3], &["--fail-on=topic-removed"]].concat()).status, 0);
    assert!(kraftlens([&gate[..3], &["-ocommands"]].concat()).out.contains("--delete-config"));
    for (default, status) in [(1, 0), (2, 1)] {
        std::fs::write(&file, format!("min.insync.replicas={default}\n")).unwrap();
        let args = [&gate[..], &["--server-properties", arg(&file)]].concat();
        assert_eq!(kraftlens(&args).status, status);
        assert!(!has_caveat(&run_json(&args), "assumed-configs"));
    }
}

#[test]
fn a_default_min_isr_of_1_is_a_doubt_if_a_replicated_topic_inherits_it() {
    let temp = tempfile::tempdir().unwrap();
    let [before, after] = ["before", "after"].map(|it| temp.path().join(it));
    let min_isr = |kind, name, value| config(kind, name, "min.insync.replicas", Some(value));
    let mut records = vec![feature("metadata.version", 29)];
    records.extend([1, 2, 3].map(|id| broker(id, 3, 33, "a", &[])));
    records.extend([topic("replicated", T), partition(T, 0, &[1, 2])]);
    records.extend([topic("single", U), partition(U, 0, &[3])]);
    let gate = ["diff", arg(&before), arg(&after), "--only=settings", "--fail-on=high"];

    for (topic_config, broker, status) in [
        (None, "", 2),
        (None, "1", 2),
        (None, "3", 0),
        (Some(min_isr(2, "replicated", "2")), "", 0),
    ] {
        let records = [&records[..], topic_config.as_slice()].concat();
        write(&before, &records);
        write(&after, &[&records[..], &[min_isr(4, broker, "1")]].concat());
        assert_eq!(kraftlens(gate).status, status, "broker '{broker}'");
        assert_eq!(doubts(&run_json(&gate)).is_empty(), status == 0, "broker '{broker}'");
    }

    // In the batch that enables ELR, the controller writes its own value over that of the brokers.
    write(&before, &records);
    let enabling = [feature("eligible.leader.replicas.version", 1), min_isr(4, "", "1")];
    write(&after, &records);
    let segment = after.join(segment_name(Offset(0)));
    let batch = batch_bytes(Offset(records.len() as i64), Epoch(1), WRITE_TIME, &enabling);
    std::fs::write(&segment, [std::fs::read(&segment).unwrap(), batch].concat()).unwrap();
    assert_eq!(kraftlens(gate).status, 2);
    for (assumption, status) in [("defaults", 0), ("min.insync.replicas=2", 1)] {
        assert_eq!(kraftlens([&gate[..], &["--assume", assumption]].concat()).status, status);
    }
}

/// Kafka 4.4.0's ConfigDef parses `True` as true, and real nodes started with that line.
#[test]
fn a_condition_reads_the_value_of_a_config_as_kafka_does() {
    const UNCLEAN: &str = "unclean.leader.election.enable";
    let temp = tempfile::tempdir().unwrap();
    let [log, file] = ["log", "1.properties"].map(|it| temp.path().join(it));
    let mut records = vec![feature("metadata.version", 29), broker(1, 3, 33, "a", &[])];
    records.extend([topic("orders", T), partition(T, 0, &[1])]);
    records.push(config(2, "orders", UNCLEAN, Some("True")));
    records.push(config(2, "orders", "preallocate", Some("False")));
    records.push(config(2, "orders", "cleanup.policy", Some("delete, compact")));
    write(&log, &records);
    let lines = "node.id=1\nprocess.roles=broker\nunclean.leader.election.enable=True\n\
        allow.everyone.if.no.acl.found=True\nsuper.users=User:Admin\n";
    std::fs::write(&file, lines).unwrap();

    for (table, key, test, matches) in [
        ("configs", UNCLEAN, "value = true", true),
        ("configs", UNCLEAN, "value in (TRUE, 1)", true),
        ("configs", UNCLEAN, "value ~ Tr*", true),
        ("configs", "preallocate", "value != false", false),
        ("configs", "preallocate", "value !~ false", false),
        ("configs", "cleanup.policy", "value = 'compact,delete'", true),
        ("configs", "cleanup.policy", "value = compact", false),
        ("topics", "orders", "cleanup.policy = 'delete,compact'", true),
        ("static-configs", UNCLEAN, "value = true", true),
        ("effective-configs", UNCLEAN, "value = true and static = true", true),
        ("effective-configs", "allow.everyone.if.no.acl.found", "value = true", true),
        ("effective-configs", "super.users", "value = User:Admin", true),
        ("effective-configs", "super.users", "value = user:admin", false),
    ] {
        let condition = format!("name = {key} and {test}");
        let list = ["list", arg(&log), table, "--server-properties", arg(&file)];
        let gate = kraftlens([&list[..], &["--where", &condition, "--fail-on-match"]].concat());
        assert_eq!(gate.status, i32::from(matches), "{table}: {condition}: {}", gate.err);
    }
}

/// metrics inherits its retention time and policy, and has replicas on other brokers too.
#[test]
fn one_broker_decides_that_a_topic_is_unsafe_but_not_that_it_is_safe() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("server.properties");
    let lines = "node.id=6\nprocess.roles=broker,controller\nlog.retention.ms=3600000\n\
        log.cleanup.policy=delete\n";
    std::fs::write(&file, lines).unwrap();

    for (condition, expected) in [
        ("retention.ms < 1d", true),
        ("retention.ms > 1h", true),
        ("retention.ms = -1", true),
        ("retention.ms < 1h", false),
        ("retention.ms = 3600000", false),
        ("retention.ms in (5, 7200000)", false),
        ("cleanup.policy contains delete", true),
        ("cleanup.policy = compact", true),
        ("cleanup.policy ~ compact*", false),
    ] {
        let args = [KEPT, "topic:metrics", "--server-properties", arg(&file)];
        assert_eq!(is_decided(&args, condition), expected, "{condition}");
    }
}

/// The password of bob is older than the records, and the last other one was set at 03:33:52.
#[test]
fn an_upper_bound_decides_only_a_comparison_with_a_later_time() {
    let table = [KEPT, "scram"];
    assert!(!is_decided(&table, "changed < 2027-01-01T03:30:00"));
    assert!(!is_decided(&table, "changed > 2027-01-01T03:33:00"));
    assert!(is_decided(&table, "changed > 2027-01-01T03:34:00"));
    assert!(is_decided(&[WHOLE, "scram"], "changed < 2027-01-01T03:30:00"));

    let old = run_json(&["list", KEPT, "scram", "--where", "changed < 2027-01-01T03:34:00"]);
    assert_eq!(items(&old["rows"]).len(), 3);
}

#[test]
fn a_remark_is_in_the_document_and_keeps_the_status() {
    let one_broker = "sample-snapshots/kafka-4.4.0-dynamic/broker-1";
    for (args, code) in [
        (&["list", KEPT, "topics", "--columns=name,retention.ms"][..], "unknown-configs"),
        (&["list", KEPT, "users"], "unknown-configs"),
        (&["list", KEPT, "scram", "--sort=changed"], "inexact-times"),
        (&["list", KEPT, "config-differences"], "not-compared"),
        (&["list", NO_MIN_ISR, "partitions", "--where=underMinIsr"], "assumed-configs"),
        (&["list", one_broker, "replicas", "--where=broker = 2"], "not-read"),
        (
            &[
                "access",
                WHOLE,
                "User:contractor",
                "topic:ledger",
                "--operation=write",
                "--from=03:32:00",
            ],
            "assumed-configs",
        ),
    ] {
        assert!(has_caveat(&run_json(args), code), "{args:?}");
        assert_eq!(kraftlens(args).status, 0, "{args:?}");
    }
}

#[test]
fn a_table_for_a_time_that_the_files_lack_is_in_doubt() {
    assert_eq!(kraftlens(["list", WHOLE, "topics", "--at=2027-01-02"]).status, 1);
    assert_eq!(kraftlens(["list", WHOLE, "topics", "--at=03:33:00"]).status, 0);
}

/// An older ACL, which let bob write to ledger, is removed at 03:32:03.
#[test]
fn a_list_of_rights_is_in_doubt_where_one_request_is_decided() {
    for (question, on_kept, on_whole) in [
        ("topic:ledger --operation=write --from=03:32:00", 2, 0),
        ("topic:ledger --from=03:32:00", 1, 0),
        ("topic:ledger --operation=write --from=03:32:10", 0, 0),
        ("User:contractor topic:ledger --operation=write --from=03:32:00", 0, 0),
        ("User:bob topic:ledger --operation=write --from=03:32:00", 2, 0),
        ("User:mallory topic:ledger --operation=write --at=03:32:00", 1, 1),
        // DELETE on the cluster would allow it, despite the DENY on all topics.
        ("User:mallory topic:ledger --operation=delete --at=03:32:00", 2, 1),
    ] {
        let statuses = [KEPT, WHOLE].map(|path| {
            kraftlens(["access", path, AUTHORIZER].into_iter().chain(question.split(' '))).status
        });
        assert_eq!(statuses, [on_kept, on_whole], "{question}");
    }

    let before_the_files = ["access", AFTER_ROLL, "topic:ledger", "--from=0", AUTHORIZER];
    assert_eq!(doubts(&run_json(&before_the_files)), ["missing-records"]);
    assert_eq!(kraftlens(before_the_files).status, 1);
}

#[test]
fn a_period_is_the_same_however_it_is_spelled() {
    let question = ["access", WHOLE, "User:dave", "topic:refunds", "--operation=write", AUTHORIZER];
    assert_eq!(run_json(&question)["answer"], "no");
    for period in ["--from=start", "--from=0", "--from=2027-01-01", "--to=end"] {
        assert_eq!(run_json(&[&question[..], &[period]].concat())["answer"], "yes", "{period}");
    }
}

#[test]
fn a_saved_history_has_its_caveat_with_any_filter() {
    for filter in [&["broker:6"][..], &["payments", "--intervals"], &["--only=configs"]] {
        let args = [&["history", KEPT], filter].concat();
        let caveat = &run_json(&args)["caveats"][0];
        assert_eq!(caveat["code"], "unknown-past", "{filter:?}");

        let markdown = kraftlens([&args[..], &["-omarkdown"]].concat());
        assert!(shows(&markdown.out, &caveat["summary"]), "{filter:?}");
        assert_eq!(markdown.status, 0);
    }
    assert_eq!(run_json(&["history", WHOLE])["caveats"], json!([]));
    assert_eq!(run_json(&["history", KEPT_HALF, "--from=1000"])["caveats"], json!([]));
}

#[test]
fn a_saved_answer_names_an_archive_that_was_not_read() {
    let dir = tempfile::tempdir().unwrap();
    crate::support::copy_dir(AFTER_ROLL.as_ref(), &dir.path().join("node-6"));
    std::fs::write(dir.path().join("node-5.tar.xz"), b"\xfd7zXZ\0 and more").unwrap();

    for (command, operand) in [
        ("list", "topics"),
        ("history", "orders"),
        ("access", "topic:orders"),
        ("ls", "/"),
        ("diff", KEPT),
    ] {
        assert!(
            has_caveat(&run_json(&[command, arg(dir.path()), operand]), "not-read"),
            "{command}"
        );
        assert!(!has_caveat(&run_json(&[command, AFTER_ROLL, operand]), "not-read"), "{command}");
    }
}

#[test]
fn a_saved_diff_names_a_file_that_was_not_compared() {
    let dir = tempfile::tempdir().unwrap();
    crate::support::copy_dir(AFTER_ROLL.as_ref(), &dir.path().join("data"));
    let diff = ["diff", KEPT, arg(dir.path())];
    assert!(!has_caveat(&run_json(&diff), "not-compared"));

    let lines = "node.id=6\nprocess.roles=broker,controller\n";
    std::fs::write(dir.path().join("server.properties"), lines).unwrap();
    assert!(has_caveat(&run_json(&diff), "not-compared"));
}

/// sessions is deleted and created again in this period, and KEPT lacks the old topic's name.
#[test]
fn a_saved_diff_has_the_doubt_that_stops_its_gate() {
    let ask = |path, gate| run_json(&["diff", path, "--from=03:32:04", "--to=03:32:08", gate]);
    assert_eq!(doubts(&ask(KEPT, "--fail-on=topic-recreated")), ["unknown-past"]);
    assert!(!has_caveat(&ask(WHOLE, "--fail-on=topic-recreated"), "unknown-past"));

    let unaffected = ask(KEPT, "--fail-on=quota-too-low");
    assert!(has_caveat(&unaffected, "unknown-past"));
    assert!(doubts(&unaffected).is_empty());
}

#[test]
fn the_tree_has_its_doubt_in_the_document() {
    for command in ["ls", "find", "tree", "cat"] {
        let ask = |path| run_json(&[command, path, "/image/topics/byName/*", "--at=03:32:00"]);
        assert_eq!(doubts(&ask(KEPT)), ["unknown-past"], "{command}");
        assert!(doubts(&ask(WHOLE)).is_empty(), "{command}");
    }
}

#[test]
fn directories_get_a_receipt_with_the_period_and_the_gaps_of_their_history() {
    // The first two are of one node, and kept-half is of another.
    for earlier in [KEPT, KEPT_HALF] {
        let receipt = &run_json(&["verify", earlier, AFTER_ROLL])["receipts"][0];
        let [gap] = items(&receipt["gaps"]) else { panic!("{receipt}") };
        assert_eq!([&gap["firstOffset"], &gap["lastOffset"]], [1481, 1499]);
        assert_eq!(receipt["covered"][0]["start"]["offset"], 678);
        assert_eq!(receipt["copies"][0]["firstOffset"], 679);
    }
    assert!(run_json(&["verify", WHOLE, KEPT])["receipts"][0].is_null());
}

#[test]
fn a_saved_answer_says_that_the_log_continues() {
    let dir = "tests/data/cases/segments/three-segments-two-snapshots/node/__cluster_metadata-0";
    let first = format!("{dir}/00000000000000000000.log");
    assert!(has_caveat(&run_json(&["list", &first, "topics"]), "missing-records"));
    assert!(!has_caveat(&run_json(&["list", dir, "topics"]), "missing-records"));
}

#[test]
fn a_saved_diff_says_that_its_states_are_reversed() {
    let before = "sample-snapshots/before.checkpoint";
    let after = "sample-snapshots/after.checkpoint";
    assert!(has_caveat(&run_json(&["diff", after, before]), "reversed-states"));
    assert!(!has_caveat(&run_json(&["diff", before, after]), "reversed-states"));
}

#[test]
fn reversed_states_are_a_doubt_only_for_a_gate_on_risks() {
    let before = "sample-snapshots/before.checkpoint";
    let after = "sample-snapshots/after.checkpoint";
    let is_doubt = |gate, kind| {
        let answer = run_json(&["diff", after, before, "--fail-on", gate, "--only", kind]);
        doubts(&answer).contains(&"reversed-states")
    };
    assert!(is_doubt("high", "topics"));
    assert!(is_doubt("high", "tokens"));
    assert!(!is_doubt("any", "tokens"));
}
