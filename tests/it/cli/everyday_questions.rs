//! Everyday questions have an answer at the first try, or an error with the command that works.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{
    self, LogBuilder, T, U, WRITE_TIME, acl, broker, config, feature, partition, partition_change,
    topic,
};
use crate::support::coordinators::assert_coordinators_match;
use crate::support::{case, copy_dir, has_facts, project, sweep, unpack};
use kraftlens::Kind;
use kraftlens::internal::base::ids::{Timestamp, Uuid};
use kraftlens::internal::base::text::Rfc3339;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::fs;
use std::path::Path;
use tempfile::TempDir;

fn write_log(records: &[RecordBuilder]) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    builder::write(dir.path(), records);
    dir
}

fn two_brokers() -> Vec<RecordBuilder> {
    vec![feature("metadata.version", 29), broker(1, 0, 33, "a", &[]), broker(2, 0, 33, "b", &[])]
}

#[test]
fn coordinators_are_those_that_kafka_named() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/coordinators.tar.zst");
    assert_coordinators_match(&unpack(&archive, "cluster", temp.path()));
}

#[test]
fn the_page_of_a_group_has_its_own_partition_acls_and_configs() {
    const GROUP_ACL: i8 = 3;
    const GROUP_CONFIG: i8 = 32;
    let mut records = two_brokers();
    records.extend([
        topic("__consumer_offsets", T),
        partition(T, 0, &[1]),
        partition(T, 1, &[2]),
        partition_change(1).set("Leader", -1),
        acl(Uuid([21; 16]), ("a", 4), ("User:alice", "*"), 3, 3).set("ResourceType", GROUP_ACL),
        config(GROUP_CONFIG, "a", "consumer.session.timeout.ms", Some("50000")),
    ]);
    let dir = write_log(&records);

    // The hashes of these names are 97 and 98.
    let offline = kraftlens(["cat", arg(dir.path()), "group:a"]);
    let online = kraftlens(["cat", arg(dir.path()), "group:b"]);
    assert_eq!([offline.status, online.status], [0, 0]);
    insta::assert_snapshot!(offline.out + "\n" + &online.out);
}

#[test]
fn there_is_no_coordinator_without_its_topic_unless_records_are_missing() {
    let mut records = two_brokers();
    records.extend([topic("__consumer_offsets", T), partition(T, 0, &[1])]);
    let dir = write_log(&records);
    let has_none =
        |name| kraftlens(["cat", arg(dir.path()), name]).out.contains("No coordinator exists yet");
    assert!(has_none("transactional-id:a"));
    assert!(!has_none("group:a"));

    let damaged = kraftlens(["cat", arg(&case("segments/crc-mismatch")), "group:a"]);
    assert!(damaged.out.contains("coordinator is unknown"), "{}", damaged.out);

    // For `access`, this is a prefix.
    assert_eq!(kraftlens(["cat", arg(dir.path()), "group:a*"]).status, 2);
    let refused = kraftlens(["history", arg(dir.path()), "group:a"]);
    assert_eq!(refused.status, 2);
    assert!(refused.err.contains("acl:group:a"), "{}", refused.err);
}

/// Partitions go offline from minute 1 to 3, from 2 to 5, and from 6 to 7.
fn overlapping_outages() -> LogBuilder {
    let mut log = LogBuilder::default();
    let minute = |count: i64| Timestamp(WRITE_TIME.0 + count * 60_000);
    log.append(minute(0), &two_brokers());
    log.append(minute(0), &[topic("t", T), partition(T, 0, &[1]), partition(T, 1, &[2])]);
    log.append(minute(0), &[topic("other", U), partition(U, 0, &[1])]);
    for (time, number, leader) in [(1, 0, -1), (2, 1, -1), (3, 0, 1), (5, 1, 2), (6, 0, -1)] {
        log.append(minute(time), &[partition_change(number).set("Leader", leader)]);
    }
    log.append(minute(7), &[partition_change(0).set("Leader", 1)]);
    log
}

#[test]
fn overlapping_outages_count_once() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = overlapping_outages();
    log.write(dir.path());
    let path = arg(dir.path());
    let ask = |more: &[&str]| run_json(&[&["history", path, "--intervals"], more].concat());
    let exactly =
        |minutes: i64| json!({"durationMs": minutes * 60_000, "durationIsLowerBound": false});

    let offline = ask(&["--only", "offline"]);
    let kinds = Vec::from_iter(items(&offline["intervals"]).iter().map(|it| &it["interval"]));
    assert_eq!(kinds, ["offline"; 3]);
    assert_eq!(offline["total"], exactly(5));
    assert_eq!(ask(&["t-1", "--only", "offline"])["total"], exactly(3));
    assert_eq!(ask(&["other", "--only", "offline"])["total"], exactly(0));
    assert_eq!(ask(&["--only", "writes-refused"])["intervals"], json!([]));
    assert_eq!(ask(&[])["total"], Value::Null);
    for format in ["text", "markdown"] {
        let text = kraftlens(["history", path, "--intervals", "--only=offline", "-o", format]).out;
        assert!(text.contains("offline for 5m."), "{text}");
    }

    log.append(Timestamp(WRITE_TIME.0 + 480_000), &[partition_change(0).set("Leader", -1)]);
    log.write(dir.path());
    assert_eq!(ask(&["--only", "offline"])["total"]["durationIsLowerBound"], true);
}

#[test]
fn only_the_part_of_an_outage_that_is_in_the_period_counts() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = overlapping_outages();
    log.append(Timestamp(WRITE_TIME.0 + 480_000), &[partition_change(0).set("Leader", -1)]);
    log.append(Timestamp(WRITE_TIME.0 + 600_000), &[partition_change(1).set("Leader", -1)]);
    log.write(dir.path());
    let command = ["history", arg(dir.path()), "--intervals", "--only", "offline"];
    let time = |seconds: i64| Rfc3339(Timestamp(WRITE_TIME.0 + seconds * 1000)).to_string();

    // The records of minutes 2 and 3 have the offsets 9 and 10. The last outages never end.
    for (from, to, seconds, is_lower_bound) in [
        (time(90), time(100), 10, false),
        (time(270), time(390), 60, false),
        (time(30), time(450), 300, false),
        (time(500), time(540), 40, false),
        (time(540), time(700), 60, true),
        ("9".to_owned(), "10".to_owned(), 60, false),
    ] {
        let answer = run_json(&[&command[..], &["--from", &from, "--to", &to]].concat());
        let total = json!({"durationMs": seconds * 1000, "durationIsLowerBound": is_lower_bound});
        assert_eq!(answer["total"], total, "from {from} to {to}");
    }
    assert!(kraftlens([&command[..], &["--from", "9"]].concat()).out.contains("in this period"));
    assert!(!kraftlens(command).out.contains("in this period"));
}

#[test]
fn a_kind_of_outage_is_refused_where_it_would_select_nothing() {
    let dir = tempfile::tempdir().unwrap();
    overlapping_outages().write(dir.path());
    for (arguments, status) in [
        ("--intervals --only offline,writes-refused,under-replicated", 0),
        ("--only offline", 2),
        ("--intervals --only offline,acls", 2),
        ("--intervals --only offline broker:1", 2),
    ] {
        let args = ["history", arg(dir.path())].into_iter().chain(arguments.split(' '));
        assert_eq!(kraftlens(args).status, status, "{arguments}");
    }
}

/// The code of the problem that explains these server logs.
fn confirmed_code(path: &Path, logs: &[&Path]) -> Value {
    let mut args = vec!["audit", arg(path)];
    for log in logs {
        args.extend(["--server-log", arg(log)]);
    }
    let answer = &run_json(&args)["serverLog"];
    assert_eq!(answer["explained"], answer["cause"].is_object(), "{answer}");
    answer["cause"]["code"].clone()
}

#[test]
fn one_start_shows_that_a_node_cannot_reach_itself() {
    let dir = case("brokers/cannot-reach-itself");
    let audit = |variant| only_cluster(&["audit", arg(&dir.join(variant))]);
    assert_eq!(codes(&audit("thrice")), ["failed-starts"]);
    assert_eq!(codes(&audit("near-miss")), [] as [&str; 0]);

    let once = audit("once");
    assert_eq!(codes(&once), ["no-registrations"]);
    let fixes = once["problems"][0]["fixes"].to_string();
    assert!(fixes.contains("kafka.example:9093") && !fixes.contains("restart"), "{fixes}");
    assert_eq!(confirmed_code(&dir.join("once"), &[&dir.join("server.log")]), "no-registrations");

    // It had led for 50 seconds then, and may still have been starting.
    let starting = only_cluster(&["audit", arg(&dir.join("once")), "--at", "100"]);
    assert_eq!(codes(&starting), [] as [&str; 0]);
}

#[test]
fn a_quorum_without_a_first_voter_is_an_error_if_all_its_servers_are_here() {
    let dir = case("elections/nobody-is-the-first-voter");
    let nodes = dir.join("nodes");
    for command in ["audit", "verify"] {
        assert_eq!(codes(&only_cluster(&[command, arg(&nodes)])), ["no-voters"]);
        assert_eq!(kraftlens([command, arg(&nodes), "--fail-on", "error"]).status, 1);
    }
    assert_eq!(confirmed_code(&nodes, &[&dir.join("server.log")]), "no-voters");

    // The node that is left out may be the voter.
    let two = [nodes.join("kafka-1"), nodes.join("kafka-2")];
    assert_eq!(kraftlens(["audit", arg(&two[0]), arg(&two[1])]).status, 0);
    assert_eq!(kraftlens(["audit", arg(&dir.join("near-miss"))]).status, 0);

    // So may an address that only one node lists. A node that lists only itself has nobody to join.
    let temp = tempfile::tempdir().unwrap();
    copy_dir(&nodes, temp.path());
    let node = temp.path().join("kafka-2");
    let set_servers = |servers: &str| {
        let text = fs::read_to_string(two[1].join("server.properties")).unwrap();
        let all = "kafka-0.example:9093,kafka-1.example:9093,kafka-2.example:9093";
        fs::write(node.join("server.properties"), text.replace(all, servers)).unwrap();
    };
    set_servers("kafka-2.example:9093,quorum.example:9093");
    assert!(!codes(&only_cluster(&["audit", arg(temp.path())])).contains(&"no-voters"));
    set_servers("kafka-2.example:9093");
    assert_eq!(codes(&only_cluster(&["audit", arg(&node)])), ["no-voters"]);
}

#[test]
fn a_damaged_file_may_have_the_first_voter() {
    for name in ["00000000000000000000.log", "00000000000000000000-0000000000.checkpoint"] {
        let temp = tempfile::tempdir().unwrap();
        copy_dir(&case("elections/nobody-is-the-first-voter").join("nodes"), temp.path());
        let lacks_voters =
            || codes(&only_cluster(&["audit", arg(temp.path())])).contains(&"no-voters");
        assert!(lacks_voters());

        let metadata = temp.path().join("kafka-0/data/__cluster_metadata-0");
        let batches = fs::read(temp.path().join("kafka-0/data/bootstrap.checkpoint")).unwrap();
        fs::write(metadata.join(name), &batches[..70]).unwrap();
        assert!(!lacks_voters(), "{name}");
    }
}

#[test]
fn an_unknown_error_leads_only_if_it_may_have_ended_the_start() {
    let dir = case("brokers/cannot-reach-itself");
    let log = fs::read_to_string(dir.join("server.log")).unwrap();
    let log = log.replace("channel manager timed out", "something new happened");
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, &log).unwrap();
    assert_eq!(confirmed_code(&dir.join("once"), &[file.path()]), "no-registrations");

    // Without the timeout, nothing else says why the node exited.
    let lines = log.lines().filter(|line| !line.contains("Shutting down because"));
    fs::write(&file, Vec::from_iter(lines).join("\n")).unwrap();
    let answer = run_json(&["explain", arg(file.path()), "--reveal"]);
    assert!(has_facts(answer["failures"][0]["summary"].as_str().unwrap(), &["something", "new"]));
}

#[test]
fn only_a_later_log_of_the_same_node_ends_a_failure() {
    let dir = case("brokers/cannot-reach-itself");
    let failed = dir.join("server.log");
    let file = tempfile::NamedTempFile::new().unwrap();
    let answer_after_start_of = |node: i32| {
        let line = format!(
            "[2027-01-02 22:40:00,000] INFO [KafkaRaftServer nodeId={node}] Kafka Server started\n"
        );
        fs::write(&file, line).unwrap();
        let logs = ["--server-log", arg(file.path()), "--server-log", arg(&failed)];
        run_json(&[&["audit", arg(&dir.join("near-miss"))], &logs[..]].concat())["serverLog"]
            .clone()
    };
    assert_eq!(answer_after_start_of(1)["failed"], false);

    let answer = answer_after_start_of(2);
    assert_eq!(answer["failed"], true);
    assert_eq!([&answer["failures"][0]["log"], &answer["failures"][0]["line"]], [2, 6]);

    let twice = kraftlens(["audit", arg(&dir), "--server-log", "-", "--server-log", "-"]);
    assert_eq!(twice.status, 2);
}

const DEMO: &str = "sample-snapshots/demo/controller-3001";

/// Checks that a command fails, and returns the output of the one that it suggests.
fn follow_hint(args: &[&str]) -> String {
    let refused = kraftlens(args);
    assert_eq!(refused.status, 2, "{args:?}");
    let hint = refused.err.lines().find_map(|line| line.split_once("run: kraftlens "));
    let (_, command) = hint.unwrap_or_else(|| panic!("{args:?}: {}", refused.err));
    let ran = kraftlens(shlex::split(command).unwrap());
    assert_eq!(ran.status, 0, "{command}: {}", ran.err);
    ran.out
}

#[test]
fn each_way_to_ask_for_an_offset_leads_to_its_record() {
    let dir = write_log(&builder::cluster());
    let path = arg(dir.path());
    let expected = kraftlens(["records", path, "--from", "12", "--to", "12", "-o", "jsonl"]).out;
    assert!(expected.contains("remote.storage.enable"), "{expected}");
    for arguments in [
        "12 -o jsonl",
        "--offset 12 -o jsonl",
        "--offset=12 --format=json",
        "--from 12 --to 12 -o json",
    ] {
        let args = Vec::from_iter(["records", path].into_iter().chain(arguments.split(' ')));
        assert_eq!(follow_hint(&args), expected, "{arguments}");
    }

    // This is a broker.
    assert_eq!(kraftlens(["records", path, "2"]).status, 0);
}

#[test]
fn a_kind_in_place_of_a_command_leads_to_its_table() {
    let dir = write_log(&builder::cluster());
    let path = arg(dir.path());
    for kind in Kind::tables().map(Kind::plural) {
        let error = kraftlens([kind, path]).err;
        assert!(error.contains(&format!("kraftlens list {path} {kind}\n")), "{error}");
    }

    let options = ["--where", "partition > 0", "-o", "csv"];
    let expected = kraftlens([&["list", path, "partitions"], &options[..]].concat()).out;
    assert_eq!(follow_hint(&[&["partitions", path], &options[..]].concat()), expected);
    assert!(!kraftlens(["infi", path]).err.contains("list"));
}

#[test]
fn a_policy_gate_fails_on_a_certain_match_whatever_else_is_unknown() {
    // The min ISR of `other` is in files that are not here.
    let mut records = vec![feature("metadata.version", 21)];
    records.push(record("RegisterBrokerRecord", 3).set("BrokerId", 1).set("Fenced", false));
    records.extend([
        topic("t", T),
        partition(T, 0, &[1]),
        topic("other", U),
        partition(U, 0, &[1]),
    ]);
    records.push(config(2, "t", "min.insync.replicas", Some("2")));
    let dir = write_log(&records);
    let damaged = case("segments/crc-mismatch");
    let broker = project().join("sample-snapshots/kafka-4.4.0-dynamic/broker-1");

    for (path, kind, condition, status) in [
        (dir.path(), "topics", "min.insync.replicas = 2", 1),
        (dir.path(), "topics", "min.insync.replicas < 2", 2),
        (dir.path(), "topics", "min.insync.replicas < 2 and name = t", 0),
        (dir.path(), "effective-configs", "name = num.io.threads and value < 8", 2),
        (dir.path(), "config-differences", "differs", 2),
        (dir.path(), "effective-configs", "source = file", 2),
        (dir.path(), "static-configs", "broker = 1", 2),
        (dir.path(), "static-configs", "broker = 2", 0),
        (dir.path(), "topics", "configsDiffer != null", 2),
        (dir.path(), "topics", "configsDiffer != null and partitions > 1", 0),
        (dir.path(), "topics", "partitions > 1", 0),
        (dir.path(), "partitions", "minIsr > 2", 2),
        (dir.path(), "partitions", "minIsr > 2 and topic = t", 0),
        (dir.path(), "partitions", "underMinIsr and topic = other", 0),
        (dir.path(), "partitions", "atMinIsr and topic = other", 2),
        (Path::new(DEMO), "replicas", "size > 1", 2),
        (&broker, "replicas", "size > 1G", 0),
        (&broker, "replicas", "size > 1G and broker = 1", 0),
        (&broker, "replicas", "broker = 2", 2),
        (&damaged, "topics", "partitions > 0", 1),
        (&damaged, "topics", "partitions > 1000", 2),
    ] {
        let args = ["list", arg(path), kind, "--where", condition];
        let gate = kraftlens([&args[..], &["--fail-on-match"]].concat());
        assert_eq!(gate.status, status, "{kind} --where {condition}: {}", gate.err);
        assert_eq!(gate.out, kraftlens(args).out);
    }
    assert_eq!(kraftlens(["list", arg(dir.path()), "--fail-on-match"]).status, 2);
}

#[test]
fn a_policy_gate_keeps_its_status_if_nobody_reads_the_rows() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut gate = crate::cli::command();
    gate.args(["list", DEMO, "partitions", "--fail-on-match", "-o", "json"]).stdout(writer);
    assert_eq!(gate.output().unwrap().status.code(), Some(1));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_note_that_is_asked_for_is_shown() {
    let path = "sample-snapshots/kafka-3.9.2-static";
    let audit = |more: &[&str]| kraftlens([&["audit", path], more].concat());
    assert!(!audit(&[]).out.contains("[stale-controller]"));

    let passed = audit(&["--only", "stale-controller"]);
    assert_eq!(passed.status, 0);
    assert!(passed.out.contains("[stale-controller]") && passed.out.contains("--fail-on info"));

    let failed = audit(&["--only", "stale-controller", "--fail-on", "info"]);
    assert_eq!(failed.status, 1);
    assert!(!failed.out.contains("--fail-on info"), "{}", failed.out);
}

#[test]
fn completions_have_the_names_that_cat_and_access_take() {
    for command in sweep::one_in(2, ["cat", "access"]) {
        for (typed, prefix) in [("gr", "group:"), ("tr", "transactional-id:")] {
            assert_eq!(kraftlens(["complete", "--", command, DEMO, typed]).out.trim(), prefix);
            assert_eq!(
                kraftlens([command, DEMO, &format!("{prefix}billing"), super::AUTHORIZER]).status,
                0
            );
        }
    }
    assert_eq!(kraftlens(["complete", "--", "ls", DEMO, "gr"]).out, "");
}
