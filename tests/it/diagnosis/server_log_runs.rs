//! A server log as the runs of its nodes, joined with their files, and what it may quote.
//! tests/data/messages/README.md says what was done to each cluster.

use super::server_log::read;
use super::whole_logs::{Story, lead};
use crate::cli::{arg, items, kraftlens, only_cluster, run_json};
use kraftlens::internal::base::ids::NodeId;
use kraftlens::internal::server_log::{RunEnding, ServerLog, Timing};
use serde_json::{Value, json};
use std::fmt::Write as _;
use std::fs;

fn story(name: &str) -> Story {
    Story::unpack("runs.tar.zst", name)
}

fn endings(text: &str) -> Vec<RunEnding> {
    ServerLog::read(text.as_bytes()).unwrap().runs.iter().map(|run| run.ending).collect()
}

fn first_id(text: &str) -> &'static str {
    read(text).first().map_or("healthy", |it| it.message.map_or("unknown", |known| known.id))
}

/// The codes of the warnings and errors in some files.
fn problems(story: &Story, files: &str) -> Vec<String> {
    let cluster = only_cluster(&["audit", arg(&story.dir.join(files))]);
    let all = items(&cluster["problems"]).iter().filter(|it| it["severity"] != "info");
    all.map(|it| it["code"].as_str().unwrap().to_owned()).collect()
}

fn entry(second: u32, text: &str) -> String {
    format!("[2026-01-01 12:00:{second:02},000] {text}\n")
}

const LAUNCH: &str = "INFO Registered signal handlers for TERM, INT, HUP";
const STARTED: &str = "INFO [KafkaRaftServer nodeId=1] Kafka Server started";
const STARTING: &str = "INFO [BrokerServer id=1] Starting broker";
const SIGNAL: &str = "INFO Terminating process due to signal SIGTERM";
const FATAL: &str = "ERROR Encountered fatal fault\njava.io.IOException: No space left on device";

#[test]
fn each_run_has_its_ending() {
    use RunEnding::*;
    for (texts, expected) in [
        (&[LAUNCH, STARTED][..], &[Up][..]),
        (&[LAUNCH, STARTED, SIGNAL, LAUNCH, STARTING], &[ShutDown, Starting]),
        (&[LAUNCH, STARTED, LAUNCH, STARTED], &[NoShutdown, Up]),
        (&[LAUNCH, STARTING, FATAL, LAUNCH, STARTING, SIGNAL], &[Fatal, Interrupted]),
        (&[LAUNCH, STARTING, LAUNCH, STARTED], &[Unfinished, Up]),
    ] {
        let log: String = (0..).zip(texts).map(|(second, text)| entry(second, text)).collect();
        assert_eq!(endings(&log), expected, "{log}");
    }
}

#[test]
fn only_a_start_of_the_same_node_ends_a_fatal_error() {
    let story = story("erased-errors");
    for (log, timing) in [
        ("failed.log", Timing::Latest),
        ("shared.log", Timing::Latest),
        ("own.log", Timing::BeforeSuccessfulStart),
    ] {
        let first = read(&story.read(log)).remove(0);
        assert_eq!(first.message.unwrap().id, "no-quorum-leader", "{log}");
        assert_eq!(first.logged_by, Some(NodeId(4)), "{log}");
        assert_eq!(first.timing, timing, "{log}");
    }
    assert!(read(&story.read("near-miss.log")).is_empty());
}

#[test]
fn a_later_start_in_the_files_ends_a_fatal_error() {
    let story = story("moved-port");
    // Broker 2 came up again at 06:36:30 UTC.
    for (time, is_open) in
        [("06:36:21,000Z", false), ("06:37:00,000Z", true), ("06:36:21,000", true)]
    {
        let log = format!(
            "[2027-01-05 {time}] ERROR [BrokerServer id=2] Fatal error during broker startup\n\
             java.io.IOException: Too many open files"
        );
        let answer = story.audit_text("restarted", &log);
        assert_eq!(answer["failed"], is_open, "{time}");
        assert_eq!(answer["headline"].to_string().contains("has started since"), !is_open);
    }
}

#[test]
fn a_log_with_an_error_line_is_never_said_to_have_none() {
    let retry = "ERROR [RaftManager id=1] Unexpected error INCONSISTENT_CLUSTER_ID in VOTE";
    let survived = [entry(0, LAUNCH), entry(1, retry), entry(2, STARTED)].concat();
    let ran = kraftlens(["explain", &survived]);
    assert!(ran.err.contains("1 error (from line 2)"), "{}", ran.err);

    let story = story("moved-port");
    let unknown = [STARTED, SIGNAL, "ERROR new", LAUNCH, STARTED];
    let log: String = (0..).zip(unknown).map(|(second, text)| entry(second, text)).collect();
    let answer = story.audit_text("before", &log);
    assert_eq!([&answer["failed"], &answer["failures"][0]["line"]], [&json!(true), &json!(3)]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_listener_that_moved_explains_the_errors_since_the_restart() {
    let story = story("moved-port");
    for files in ["changed", "stopped", "restarted"] {
        assert_eq!(problems(&story, files), ["server-properties"], "{files}");
    }
    for files in ["before", "near-miss"] {
        assert!(problems(&story, files).is_empty(), "{files}");
    }

    // Its last line has no time, and the restart before the log began does not explain it.
    let answer = story.audit("restarted", "client.log");
    assert_eq!(lead(&answer), json!(["client-timeout", "server-properties"]));
    assert_eq!([&answer["explained"], &answer["incidents"]], [&json!(true), &json!([])]);
    assert_eq!(story.audit("changed", "client.log")["cause"], Value::Null);

    let verified = kraftlens(["verify", arg(&story.dir.join("stopped"))]).out;
    assert!(!verified.contains("1. Start all nodes."), "{verified}");
}

#[test]
fn a_second_process_is_the_cause_of_the_damage() {
    let story = story("started-twice");
    assert_eq!(lead(&story.audit("twice", "server.log")), json!(["started-twice", "not-a-batch"]));

    let later = story.audit("restarted", "later.log");
    assert_eq!(later["failures"][0]["known"]["code"], "metadata-tail-truncated");
    assert_eq!(later["failures"][0]["earlierCause"]["line"], 489);

    // After a shutdown, it is another program that has the port.
    let log = story.read("server.log");
    let (first, second) = log.split_at(log.find("[2027-01-05 06:22:42,657]").unwrap());
    let stop = format!("[2027-01-05 06:22:42,000] {SIGNAL}");
    assert_eq!(first_id(&format!("{first}{stop}\n{second}")), "port-in-use");
    assert_eq!(first_id(first), "healthy");
}

#[test]
fn signals_during_recovery_explain_a_loop() {
    let story = story("killed-in-recovery");
    let answer = story.audit("loop", "server.log");
    assert_eq!(lead(&answer), json!(["stopped-during-startup", "flapping-node"]));
    assert_eq!(answer["failures"][0]["count"], 6);
    assert!(!story.page("loop", "server.log", &[]).contains("node's server log"));
    assert_eq!(story.audit("near-miss", "near-miss.log")["failed"], false);

    // If only some classes log at INFO level, a shutdown looks the same.
    let log = story.read("server.log");
    let quiet = Vec::from_iter(log.lines().filter(|line| !line.contains("(kafka.")));
    assert_ne!(first_id(&quiet.join("\n")), "stopped-during-startup");
}

#[test]
fn unreachable_nodes_are_compared_with_the_voters() {
    let story = story("removed-voters");
    let answer = story.audit("stuck", "broker-4.log");
    assert_eq!(lead(&answer), json!(["no-quorum-leader", "lost-majority"]));
    assert!(answer["headline"].to_string().contains("Controller 3 is the only voter"), "{answer}");
    assert_eq!(story.audit("near-miss", "broker-4.log")["cause"], Value::Null);

    let answer = story.audit("stuck", "controller-1.log");
    assert_eq!(lead(&answer), json!(["vote-of-former-voter", "side-file-mismatch"]));

    let list = kraftlens(["list", arg(&story.dir.join("stuck/kafka-2")), "controllers"]).out;
    assert!(list.contains("06:32:47"), "{list}");
}

#[test]
fn a_voter_whose_log_stands_still_is_blamed_for_the_elections() {
    let story = story("stalled-voter");
    assert_eq!(problems(&story, "storm"), ["stalled-voter"]);
    assert_eq!(story.audit("storm", "server.log")["cause"]["code"], "stalled-voter");
    assert!(problems(&story, "near-miss").is_empty());
}

#[test]
fn the_files_of_other_nodes_rule_nothing_out() {
    let story = story("unreadable-volume");
    for log in ["format.log", "server.log"] {
        let answer = story.audit("others", log);
        assert_eq!(lead(&answer), json!(["io-error", null]), "{log}");
        assert_eq!(answer["answers"], json!(["not-checked"]), "{log}");
    }

    let complete = Story::reported("new-cluster-id");
    let answer = complete.audit_text("restored", &story.read("format.log"));
    assert_eq!(answer["answers"], json!(["not-found"]));
}

#[test]
fn a_damaged_tail_is_truncated_and_fetched_again() {
    let story = story("damaged-tail");
    let verified = kraftlens(["verify", arg(&story.dir.join("damaged"))]).out;
    assert!(verified.contains("invalid bytes from byte 43738"), "{verified}");
    assert!(!verified.contains("silently") && !verified.contains("were lost"), "{verified}");

    let page = story.page("after", "server.log", &["--deep"]);
    assert!(page.contains("is over") && !page.contains("corrupt-replica"), "{page}");
    assert!(!story.page("damaged", "server.log", &[]).contains("is over"));
}

#[test]
fn a_key_without_its_prefix_is_unread() {
    let story = story("missing-prefix");
    let audit = |files: &str| kraftlens(["audit", arg(&story.dir.join(files))]).out;
    let page = audit("unread");
    assert!(page.contains("[unread-config]") && page.contains("prefix rlmm.config."), "{page}");
    assert!(!audit("near-miss").contains("unread-config"));
}

#[test]
fn colors_encodings_and_line_ends_change_nothing() {
    let story = story("erased-errors");
    let log = story.read("failed.log");
    let utf16 = format!("\u{feff}{log}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let colored = log.replace(" ERROR ", " \x1b[01;31m\x1b[KERROR\x1b[m\x1b[K ").into_bytes();

    let path = story.dir.join("failed.log");
    let plain = kraftlens(["explain", arg(&path)]).out;
    let pasted = log.replace(' ', "\u{a0}").into_bytes();
    for bytes in [utf16, colored, pasted, log.replace('\n', "\r").into_bytes()] {
        fs::write(&path, bytes).unwrap();
        assert_eq!(kraftlens(["explain", arg(&path)]).out, plain);
    }
}

#[test]
fn the_config_of_a_topic_explains_a_rejected_write() {
    let story = Story::reported("connect-topics");
    let log = "ERROR [ReplicaManager broker=1] Error processing append operation on partition \
         connect-cluster-offsets-0\norg.apache.kafka.common.InvalidRecordException: Compacted \
         topic cannot accept message without key in topic partition connect-cluster-offsets-0";
    assert_eq!(story.audit_text("near-miss", log)["answers"], json!(["confirmed"]));
    assert_eq!(story.audit_text("node", log)["answers"], json!(["not-checked"]));
}

#[test]
fn errors_of_a_serving_broker_are_known() {
    for (text, expected) in [
        ("Received request api key OFFSET_FETCH which is not enabled", "wrong-endpoint"),
        (
            "Received request for api with key 1 (Fetch) and unsupported version 2",
            "old-client-protocol",
        ),
        (
            "controller event queue overloaded. Timed out heartbeat from broker 7.",
            "controller-overloaded",
        ),
        ("Error occurred while copying log segments of partition: x:a-0", "remote-copy-failed"),
        ("Timeout expired before graceful shutdown completed", "no-leader-at-shutdown"),
        (
            "Timestamp 1 is out of range. The timestamp should be within [5, 9]",
            "timestamp-out-of-range",
        ),
    ] {
        assert_eq!(first_id(&entry(0, &format!("ERROR {text}"))), expected);
    }
}

const SECRET: &str = "Tr0ub4dor";

#[test]
fn a_quote_has_only_known_words_and_fields() {
    let config = "org.apache.kafka.common.config.ConfigException: Invalid value";
    for text in [
        format!(
            "org.apache.kafka.common.KafkaException: Class a.b.C # key {SECRET} cannot be found"
        ),
        format!("{config} /{SECRET} for configuration ssl.key.password: not /{SECRET}"),
        format!("{config} 8 # {SECRET} for configuration num.io.threads: Not a number"),
        format!("{config} {SECRET} for configuration my.plugin.login"),
        format!("{config} {SECRET}"),
        format!(
            "java.lang.IllegalArgumentException: Unable to parse /{SECRET} to a broker endpoint"
        ),
        format!(
            "ERROR Login as {SECRET} failed\njava.io.IOException: {SECRET}: Too many open files"
        ),
        format!("ERROR Login with /{SECRET} failed\njava.lang.IllegalStateException: {SECRET}"),
        format!("ERROR {SECRET}"),
    ] {
        for format in ["text", "json"] {
            let ran = kraftlens(["explain", &text, "-o", format]);
            assert!(!ran.out.is_empty() && !ran.out.contains(SECRET), "{text}: {}", ran.out);
        }
        assert!(kraftlens(["explain", &text, "--reveal"]).out.contains(SECRET), "{text}");
    }

    let harmless = run_json(&["explain", &format!("{config} -3 for configuration num.io.threads")]);
    assert!(harmless["failures"][0]["summary"].to_string().contains("value -3 for"), "{harmless}");
}

#[test]
fn a_class_is_looked_up_in_server_properties() {
    let dir = tempfile::tempdir().unwrap();
    let [file, log] = ["server.properties", "server.log"].map(|name| dir.path().join(name));
    let audit = |configured: &str, logged: &str| {
        let settings = "process.roles=broker\nnode.id=2\ncontroller.quorum.voters=1@a:9093\n\
             controller.listener.names=CONTROLLER\nlisteners=PLAINTEXT://b:9092";
        fs::write(&file, format!("{settings}\nmetric.reporters={configured}\n")).unwrap();
        let error =
            format!("org.apache.kafka.common.KafkaException: Class {logged} cannot be found");
        fs::write(&log, error).unwrap();
        run_json(&["audit", arg(&file), "--server-log", arg(&log)])
    };

    let class = "com.example.Reporter";
    assert_eq!(audit(class, class)["serverLog"]["explained"], true);
    assert_eq!(audit(class, "com.example.Other")["serverLog"]["explained"], false);

    let with_remark = format!("{class} # key {SECRET}");
    let answer = audit(&with_remark, &with_remark);
    assert!(answer["serverLog"]["explained"] == true && !answer.to_string().contains(SECRET));
}

#[test]
fn odd_lines_cause_no_panic() {
    let lines = [
        "[2026-01-01 12:00:00,000] ERROR Invalid value é for configuration é".to_owned(),
        "[2026-01-01 12:00:00,00é] ERROR for configuration a.b Invalid value ".to_owned(),
        format!("[2026-01-01 12:00:00,000] ERROR {} Too many open files", "é".repeat(70_000)),
        "[2é".repeat(9),
    ];
    for line in &lines {
        for end in (0..line.len().min(90)).chain([line.len()]) {
            let log = ServerLog::read(&line.as_bytes()[..end]).unwrap();
            assert!(log.failures.iter().all(|it| (1..500).contains(&it.text.len())), "{log:?}");
        }
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn answers_about_runs_read_well() {
    let mut all = String::new();
    for (name, files, log) in [
        ("stalled-voter", "storm", "server.log"),
        ("damaged-tail", "after", "server.log"),
        ("unreadable-volume", "others", "server.log"),
        ("moved-port", "restarted", "client.log"),
        ("started-twice", "twice", "server.log"),
        ("started-twice", "restarted", "later.log"),
        ("removed-voters", "stuck", "broker-4.log"),
        ("killed-in-recovery", "loop", "server.log"),
    ] {
        let page = story(name).page(files, log, &[]);
        // The rest is the audit's own answer.
        let ends = ["\nFound ", "\nDo not start", "\nNot checked"].map(|text| page.find(text));
        let end = ends.into_iter().flatten().min().unwrap_or(page.len());
        writeln!(all, "=== {name}: {log} on {files}\n{}", &page[..end]).unwrap();
    }
    insta::assert_snapshot!(all);
}
