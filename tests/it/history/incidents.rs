//! `audit --server-log` judges each error at its own time. The truth is what was done to the real
//! clusters in `tests/data/operations/past.tar.zst`.

use super::coverage::DEMO;
use super::one_story::Unpacked;
use crate::cli::{arg, command, items, kraftlens, only_cluster, run_json};
use crate::support::builder::{LogBuilder, T, cluster, partition_change};
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::fs;
use tempfile::TempDir;

fn unpack(name: &str) -> Unpacked {
    Unpacked::new("past.tar.zst", name)
}

fn audit(files: &Unpacked, state: &str, log: &str) -> Value {
    run_json(&["audit", &files.path(state), "--server-log", &files.path(log)])["serverLog"].take()
}

/// Audits an edited copy of a log.
fn audit_edited(files: &Unpacked, log: &str, edit: impl Fn(&str) -> String) -> Value {
    let text = fs::read_to_string(files.path(log)).unwrap();
    fs::write(files.path("edited.log"), edit(&text)).unwrap();
    audit(files, "end", "edited.log")
}

/// One line for each incident: its condition, brokers and subjects, and the times of day at which
/// it began and ended.
fn incidents(answer: &Value) -> Vec<String> {
    let clock = |event: &Value| event["time"].as_str().map_or("", |time| &time[11..19]).to_owned();
    let mut lines = Vec::new();
    for incident in items(&answer["incidents"]) {
        lines.push(format!(
            "{} {} {} {}-{}",
            incident["condition"].as_str().unwrap(),
            incident["brokers"],
            incident["entries"][0]["subjects"].to_string().replace('"', ""),
            clock(&incident["since"]),
            clock(&incident["until"]),
        ));
    }
    lines
}

/// The zone of the first incident, and whether it was assumed.
fn zone(answer: &Value) -> Value {
    let entries = &answer["incidents"][0]["entries"][0];
    json!([entries["timeZone"], entries["timeZoneAssumed"]])
}

const REFUSALS: [&str; 2] = [
    "under-min-isr [3,4] [orders-0,orders-1] 16:02:15-16:03:00",
    "under-min-isr [3,5] [payments-0,payments-1] 16:03:20-16:03:54",
];

#[test]
fn refusals_get_the_brokers_that_were_down_at_their_time() {
    let files = unpack("outages");
    // Broker 2 is down only at the end.
    for state in ["end", "healed"] {
        let answer = audit(&files, state, "logs/broker-2.log");
        assert_eq!(incidents(&answer)[..2], REFUSALS);
        assert_eq!(zone(&answer), json!(["UTC+05:30", false]));
        assert_eq!(answer["explained"], true);
        assert_eq!(answer["cause"], Value::Null);

        let entries = &answer["incidents"][0]["entries"][0];
        assert_eq!([&entries["line"], &entries["count"]], [1413, 111]);
    }
}

#[test]
fn answers_read_well() {
    let files = unpack("outages");
    let mut all = String::new();
    for (state, log) in [
        ("end", "logs/broker-2.log"),
        ("end", "logs/broker-4.log"),
        ("healed", "logs/broker-3.log"),
        ("end", "excerpts/denied.log"),
        ("end", "excerpts/timeout-alerts-early.log"),
    ] {
        let ran = kraftlens(["audit", &files.path(state), "--server-log", &files.path(log)]);
        let (answer, _) = ran.out.split_once("\nFound ").unwrap();
        writeln!(all, "=== {log} on {state}\n{answer}").unwrap();
    }
    insta::assert_snapshot!(all);
}

#[test]
fn a_broker_that_is_still_down_is_the_problem_of_the_audit() {
    let files = unpack("outages");
    let answer = audit(&files, "end", "logs/broker-5.log");
    assert_eq!(
        incidents(&answer),
        [
            "node-down [2] [node 2] 16:05:54-",
            "node-down [4] [node 4] 16:02:14-16:02:59",
            "node-down [3] [node 3] 16:02:15-16:02:58",
        ]
    );
    assert_eq!(answer["cause"]["code"], "broker-down");

    // This copy ends before broker 2 was killed.
    let answer = audit(&files, "healed", "logs/broker-3.log");
    assert_eq!(incidents(&answer), [""; 0]);
    assert!(items(&answer["unexplained"]).iter().any(|it| it["reason"] == "not-covered"));
    assert_eq!(answer["covered"][0]["to"].as_str().unwrap()[11..19], *"16:05:40");
}

#[test]
fn refused_connections_do_not_hide_an_error_during_the_outage() {
    let answer = audit_edited(&unpack("outages"), "logs/broker-3.log", |text| {
        format!("{text}[2026-12-31 21:35:55,301] ERROR new\njava.lang.NullPointerException\n")
    });
    assert_eq!(answer["failures"][0]["summary"], "java.lang.NullPointerException");
    assert_eq!(answer["cause"], Value::Null);
    assert_eq!(incidents(&answer), ["node-down [2] [node 2] 16:05:54-"]);
}

#[test]
fn each_excerpt_gets_its_own_cause_in_an_assumed_zone() {
    let files = unpack("outages");
    let election = "unclean-election [] [alerts-0] 16:04:47-16:05:05";
    for (name, expected_zone, expected) in [
        ("connection-early", "UTC+05:30", "node-down [3] [node 3] 16:02:15-16:02:58"),
        ("connection-late", "UTC+05:30", "node-down [2] [node 2] 16:05:54-"),
        ("deleted-client", "UTC-05:00", "no-topic [] [topic clicks] 16:05:26-"),
        ("denied-client", "UTC-05:00", "denied [] [topic invoices] -16:05:20"),
        ("denied", "UTC+05:30", "denied [] [User:billing] -16:05:20"),
        ("high-watermark", "UTC+05:30", election),
        ("truncation", "UTC+05:30", election),
        ("refused", "UTC+05:30", "under-min-isr [3,4] [orders-0] 16:02:15-16:02:59"),
        ("refused-client", "UTC-05:00", "under-min-isr [3,4] [orders-1] 16:02:15-16:03:00"),
        ("timeout-orders", "UTC-05:00", "under-min-isr [3,4] [orders-0] 16:02:15-16:02:59"),
        ("timeout-alerts-early", "UTC-05:00", "leader-down [4] [alerts-0] 16:02:14-16:02:14"),
        ("timeout-alerts-late", "UTC-05:00", "offline [4] [alerts-0] 16:04:32-16:04:47"),
    ] {
        let answer = audit(&files, "end", &format!("excerpts/{name}.log"));
        assert_eq!(incidents(&answer), [expected], "{name}");
        assert_eq!(zone(&answer), json!([expected_zone, true]), "{name}");
        assert_eq!(answer["explained"], false, "{name}");
    }
}

#[test]
fn another_time_or_subject_explains_nothing() {
    let files = unpack("outages");
    for (name, from, to) in [
        // Broker 2 is down at the end, and has a replica of each of these.
        ("timeout-orders", "11:02:17", "11:01:57"),
        ("timeout-orders", "orders-0", "payments-0"),
        ("refused", ",558]", ",558Z]"),
        ("connection-early", "node 3", "node 2"),
        ("denied", "21:35:11", "21:35:41"),
        ("deleted-client", "clicks", "orders"),
        ("truncation", "alerts-0", "orders-0"),
    ] {
        let log = format!("excerpts/{name}.log");
        let answer = audit_edited(&files, &log, |text| text.replace(from, to));
        assert_eq!(incidents(&answer), [""; 0], "{name}: {to}");
        assert_eq!(answer["explained"], false, "{name}: {to}");
    }

    // With a known zone, a problem that began later is not even a possible cause.
    let answer = audit_edited(&files, "excerpts/connection-early.log", |text| {
        text.replace("node 3", "node 2").replace(",878]", ",878+05:30]")
    });
    assert_eq!(answer["cause"], Value::Null);
}

#[test]
fn the_zone_comes_from_a_prefix_or_from_the_records() {
    let files = unpack("outages");
    let prefixed = audit_edited(&files, "excerpts/refused.log", |text| {
        text.lines().map(|line| format!("2026-12-31T16:02:18.56Z stdout F {line}\n")).collect()
    });
    assert_eq!(zone(&prefixed), json!(["UTC+05:30", false]));

    // Without the startup, only the ISR updates show the zone.
    let answer = audit_edited(&files, "logs/broker-2.log", |text| {
        text.lines().skip(1100).map(|line| format!("kafka-2  | {line}\n")).collect()
    });
    assert_eq!(incidents(&answer)[..2], REFUSALS);
    assert_eq!(zone(&answer), json!(["UTC+05:30", false]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_client_log_has_several_kinds_of_incidents() {
    let answer = audit(&unpack("outages"), "end", "logs/client.log");
    assert_eq!(zone(&answer), json!(["UTC-05:00", false]));
    assert_eq!(
        incidents(&answer)[..5],
        [
            "no-topic [] [clicks-0,topic clicks] 16:05:26-",
            "unclean-election [] [alerts-0] 16:04:47-16:05:05",
            REFUSALS[0],
            REFUSALS[1],
            "denied [] [topic invoices] -16:05:20",
        ]
    );
}

#[test]
fn a_shutdown_a_pause_a_dead_controller_and_two_acls() {
    let answer = audit(&unpack("more-outages"), "end", "logs/node-4.log");
    assert_eq!(zone(&answer), json!(["UTC-03:30", false]));
    assert_eq!(
        incidents(&answer),
        [
            "denied [] [User:bob] 17:38:09-",
            "node-down [6] [node 6] 17:38:16-",
            "under-min-isr [6] [stock-0] 17:36:04-17:36:27",
            "denied [] [User:alice] 17:36:35-17:36:43",
            "under-min-isr [5] [ledger-0,stock-0] 17:37:00-17:37:16",
            // It ends with a lower min.insync.replicas.
            "under-min-isr [6] [stock-0] 17:38:16-17:38:31",
            "node-down [] [node 1] 17:37:36-17:37:57",
        ]
    );
}

#[test]
fn a_bug_that_makes_each_controller_resign_is_traced_to_its_topic() {
    let files = unpack("resignations");
    for node in 1..=3 {
        let answer = audit(&files, "loop-late", &format!("logs/controller-{node}.log"));
        assert_eq!(answer["failures"][0]["known"]["code"], "deleted-topic-in-isr-index");
        assert_eq!(incidents(&answer)[0], "no-topic [] [topic scratch] 16:06:52-");
        assert_eq!(answer["incidents"][0]["since"]["offset"], 110);
    }

    // The controllers had started less than a minute before.
    for (state, expected) in [("loop", true), ("control", false)] {
        let cluster = only_cluster(&["audit", &files.path(state)]);
        let mut problems = items(&cluster["problems"]).iter();
        assert_eq!(problems.any(|it| it["code"] == "frequent-elections"), expected, "{state}");
    }
}

/// What a controller of that run logged when it was restarted, without the request and the frames.
const RESTART: &str = "\
[2026-12-31 17:09:01,372] INFO Registered signal handlers for TERM, INT, HUP
[2026-12-31 17:09:08,476] INFO [KafkaRaftServer nodeId=1] Kafka Server started
[2026-12-31 17:09:10,250] ERROR [ControllerApis nodeId=1] Unexpected error handling request
org.apache.kafka.common.errors.NotControllerException: The active controller appears to be node 2.
";

#[test]
fn a_redirected_request_hides_no_earlier_fault_and_is_none_itself() {
    let files = unpack("resignations");
    let faults = fs::read_to_string(files.path("logs/controller-1.log")).unwrap();
    let no_leader = RESTART.replace(
        "The active controller appears to be node 2",
        "No controller appears to be active",
    );

    for (text, first, has_failed) in [
        (format!("{faults}{RESTART}"), "deleted-topic-in-isr-index", false),
        (RESTART.to_owned(), "not-active-controller", false),
        (format!("{faults}{no_leader}"), "no-quorum-leader", true),
    ] {
        fs::write(files.path("edited.log"), text).unwrap();
        let answer = audit(&files, "loop-late", "edited.log");
        assert_eq!(answer["failures"][0]["known"]["code"], first);
        assert_eq!(answer["failed"], has_failed, "{first}");
    }
}

#[test]
fn the_return_of_the_last_known_leader_is_logged_as_an_unclean_election() {
    let files = unpack("last-known-leader");
    let answer = audit(&files, "all-killed", "server.log");
    let [incident] = items(&answer["incidents"]) else { panic!("{answer}") };
    assert_eq!(incident["condition"], "unclean-election");
    assert_eq!(incident["entries"][0]["subjects"], json!(["orders-0"]));
    insta::assert_snapshot!(answer["headline"].as_str().unwrap());

    assert_eq!(incidents(&audit(&files, "one-stopped-cleanly", "server.log")), [""; 0]);
}

fn audit_lines(path: &str, log: &str, options: &[&str]) -> Vec<String> {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, log).unwrap();
    let args = [&["audit", path, "--server-log", arg(file.path())], options].concat();
    // A time zone applies to the whole process.
    let output = command().args(args).arg("-ojson").output().unwrap();
    incidents(&serde_json::from_slice::<Value>(&output.stdout).unwrap()["serverLog"])
}

/// Broker 2 of the demo restarts at 12:45 UTC, and fails at 16:57.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn one_outage_is_no_evidence_of_a_time_zone() {
    let line = |clock: &str| {
        format!(
            "[2026-12-07 {clock}:00,000] WARN Connection to node 2 (kafka-2/10.0.0.2:9092) could \
             not be established. Node may not be available. \
             (org.apache.kafka.clients.NetworkClient)\n"
        )
    };
    assert_eq!(audit_lines(DEMO, &line("10:48"), &[]).len(), 0);
    assert_eq!(audit_lines(DEMO, &line("10:48"), &["--time-zone=-02:00"]).len(), 1);
    assert_eq!(audit_lines(DEMO, &(line("10:48") + &line("15:10")), &[]).len(), 2);

    // A zone that was given is not second-guessed.
    assert_eq!(audit_lines(DEMO, &line("12:48"), &[]).len(), 1);
    assert_eq!(audit_lines(DEMO, &line("12:48"), &["--time-zone=+01:00"]).len(), 0);
}

/// A log in which t-0, which needs two in-sync replicas, gets these records at these minutes.
fn log_with(records: Vec<(i64, RecordBuilder)>) -> TempDir {
    let time = |minute: i64| Timestamp(1_767_225_600_000 + minute * 60_000);
    let mut log = LogBuilder::default();
    for record in cluster() {
        log.append(time(0), &[record]);
    }
    for (minute, record) in records {
        log.append(time(minute), &[record]);
    }

    let dir = tempfile::tempdir().unwrap();
    log.write(dir.path());
    dir
}

const REFUSAL_AT_MINUTE_2: &str = "[2026-01-01 00:02:00,000] ERROR [ReplicaManager broker=1] Error \
    processing append operation on partition t-0 (kafka.server.ReplicaManager)\n\
    org.apache.kafka.common.errors.NotEnoughReplicasException: The size of the current ISR \
    Set(1) is insufficient to satisfy the min.isr requirement of 2 for partition t-0\n";

#[test]
fn refused_writes_are_not_over_when_the_partition_goes_offline() {
    let dir = log_with(vec![
        (1, partition_change(0).set("Isr", vec![1])),
        (3, partition_change(0).set("Leader", -1)),
        (4, partition_change(0).set("Leader", 1)),
        (5, partition_change(0).set("Isr", vec![1, 2])),
    ]);
    assert_eq!(
        audit_lines(arg(dir.path()), REFUSAL_AT_MINUTE_2, &[]),
        ["under-min-isr [] [t-0] 00:01:00-00:05:00"]
    );
    let report = kraftlens(["report", arg(dir.path()), "--out", "-"]).out;
    assert!(report.contains("(4m in total)"));
}

#[test]
fn refused_writes_are_over_before_a_separate_outage() {
    let dir = log_with(vec![
        (1, partition_change(0).set("Isr", vec![1])),
        (3, partition_change(0).set("Isr", vec![1, 2])),
        (4, partition_change(0).set("Leader", -1)),
    ]);
    assert_eq!(
        audit_lines(arg(dir.path()), REFUSAL_AT_MINUTE_2, &[]),
        ["under-min-isr [] [t-0] 00:01:00-00:03:00"]
    );
}

#[test]
fn an_outage_is_over_only_if_the_same_write_would_succeed_now() {
    let shrink = || partition_change(0).set("Isr", vec![1]);
    for (last_record, is_over) in [
        (partition_change(0).set("Leader", 2), true),
        (shrink(), false),
        (partition_change(0).set("Leader", -1), false),
        (record("RemoveTopicRecord", 0).set("TopicId", T), false),
    ] {
        let expand = partition_change(0).set("Isr", vec![1, 2]);
        let dir = log_with(vec![(1, shrink()), (3, expand), (5, last_record)]);
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, REFUSAL_AT_MINUTE_2).unwrap();

        let answer = run_json(&["audit", arg(dir.path()), "--server-log", arg(file.path())]);
        assert_eq!(incidents(&answer["serverLog"]), ["under-min-isr [] [t-0] 00:01:00-00:03:00"]);
        assert_eq!(answer["serverLog"]["incidents"][0]["over"], is_over);
    }
}

/// alerts-0 was offline at the time of the first error, which names no partition.
#[test]
fn an_outage_is_not_denied_unless_it_was_looked_up() {
    let files = unpack("outages");
    let answer_for = |entry: &str| {
        fs::write(files.path("edited.log"), entry).unwrap();
        let args = ["audit", &files.path("healed"), "--server-log", &files.path("edited.log")];
        let answer = kraftlens([&args[..], &["-v"]].concat()).out;
        let line = answer.lines().find(|line| line.contains("(offline-partition, "));
        line.expect(&answer).rsplit(", ").next().unwrap().to_owned()
    };

    let coordinator = "[2026-12-31 16:04:40,000Z] WARN The coordinator is not available.";
    assert_eq!(answer_for(coordinator), "needs an audit --at the time of the error)");
    let leader = "[2026-12-31 16:05:35,000Z] WARN Got error produce response on topic-partition \
        orders-0, retrying. Error: NOT_LEADER_OR_FOLLOWER";
    assert_eq!(answer_for(leader), "not found in the files)");
}

#[test]
fn an_outage_ends_with_its_topic() {
    let dir = log_with(vec![
        (1, partition_change(0).set("Isr", vec![1])),
        (3, partition_change(0).set("Leader", -1)),
        (6, record("RemoveTopicRecord", 0).set("TopicId", T)),
    ]);
    assert_eq!(
        audit_lines(arg(dir.path()), REFUSAL_AT_MINUTE_2, &[]),
        ["under-min-isr [] [t-0] 00:01:00-00:06:00"]
    );
}
