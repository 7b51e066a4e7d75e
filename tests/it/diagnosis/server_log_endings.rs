//! When an error in a server log is over, and that the first line and the exit status agree on it.

use super::server_log::read;
use super::whole_logs::Story;
use crate::cli::{arg, kraftlens};
use crate::support::project;
use kraftlens::internal::server_log::Timing;
use std::fs;
use std::path::Path;

const LAUNCH: &str = "INFO Registered signal handlers for TERM, INT, HUP";
const STARTING: &str = "INFO [BrokerServer id=1] Starting broker";
const STARTED: &str = "INFO [KafkaRaftServer nodeId=1] Kafka Server started";
const SIGNAL: &str = "INFO Terminating process due to signal SIGTERM";
const FATAL: &str = "ERROR Encountered fatal fault\njava.io.IOException: No space left on device";
const BAD_CONFIG: &str = "ERROR Exiting Kafka due to fatal exception\n\
     org.apache.kafka.common.config.ConfigException: Missing required configuration \"node.id\"";

const GOOD_RUN: &[&str] = &[LAUNCH, STARTING, STARTED];
const BAD_RUN: &[&str] = &[LAUNCH, STARTING, FATAL];

/// Entries a second apart, from a minute such as `12:30`.
fn entries(minute: &str, texts: &[&str]) -> String {
    let numbered = texts.iter().enumerate();
    let lines = numbered.map(|(at, text)| format!("[2026-01-01 {minute}:{at:02},000] {text}\n"));
    lines.collect()
}

fn is_over(log: &str) -> bool {
    read(log)[0].timing == Timing::BeforeSuccessfulStart
}

/// The exit status and the page of an audit with these logs.
fn audit(files: &Path, logs: &[&str]) -> (i32, String) {
    audit_named(files, &["0.log", "1.log", "2.log"], logs)
}

fn audit_named(files: &Path, names: &[&str], logs: &[&str]) -> (i32, String) {
    let dir = tempfile::tempdir().unwrap();
    let paths = Vec::from_iter(names.iter().map(|name| dir.path().join(name)));
    let mut args = vec!["audit", arg(files)];
    for (path, log) in paths.iter().zip(logs) {
        fs::write(path, log).unwrap();
        args.extend(["--server-log", arg(path)]);
    }
    let ran = kraftlens(args);
    (ran.status, ran.out)
}

#[test]
fn a_start_ends_an_error_only_if_its_position_and_its_time_are_later() {
    let failed = entries("12:30", BAD_RUN);
    assert!(is_over(&(failed.clone() + &entries("12:40", GOOD_RUN))));
    for log in [
        entries("12:40", GOOD_RUN) + &failed,
        entries("19:00", GOOD_RUN) + &failed,
        entries("12:40", GOOD_RUN) + &entries("12:30", &[FATAL]),
        failed.clone() + &entries("12:20", GOOD_RUN),
        // The same error has been survived before.
        entries("12:35", &["ERROR No space left on device"])
            + &entries("12:40", GOOD_RUN)
            + &failed,
        entries("12:35", BAD_RUN) + &entries("12:40", GOOD_RUN) + &failed,
    ] {
        assert!(!is_over(&log), "{log}");
        assert!(kraftlens(["explain", &log]).out.contains("go backward"), "{log}");
    }
}

#[test]
fn the_last_failed_run_leads_after_the_end_of_summer_time() {
    let port = "ERROR Encountered fatal fault\njava.net.BindException: Address already in use";
    let log = entries("02:50", BAD_RUN) + &entries("02:10", &[LAUNCH, STARTING, port]);
    assert_eq!(read(&log)[0].message.unwrap().id, "port-in-use");
}

#[test]
fn several_files_are_ordered_by_their_times() {
    let story = Story::recorded("first-start");
    let is_over = |logs: &[&str]| {
        let logs = Vec::from_iter(logs.iter().map(|log| log.replace("[2026", "[2126")));
        let logs = Vec::from_iter(logs.iter().map(String::as_str));
        audit(&story.dir.join("cluster"), &logs).0 == 0
    };
    let failed = entries("12:30", BAD_RUN);
    let started = entries("13:10", GOOD_RUN);
    assert!(is_over(&[&failed, &started]) && is_over(&[&started, &failed]));

    // A rolled file continues the run of the file before it, which need not be its own.
    let crashed = entries("14:00", &["INFO [ReplicaManager broker=1] Serving", FATAL]);
    assert!(!is_over(&[&entries("11:00", GOOD_RUN), &crashed, &started]));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_start_in_another_file_ends_nothing_if_the_files_show_that_it_came_first() {
    let story = Story::recorded("first-start");
    let status = |names: [&str; 2], failed: &str, started: &str| {
        let logs = [failed, started].map(|log| log.replace("[2026", "[2126"));
        let (status, page) = audit_named(&story.dir.join("cluster"), &names, &[&logs[0], &logs[1]]);
        assert_eq!(page.contains("suggest"), status == 1, "{page}");
        status
    };
    let failed = entries("12:30", BAD_RUN);
    let started = entries("12:40", GOOD_RUN);
    for rotated in ["server.log.1", "server.log.2126-01-01-12"] {
        assert_eq!(status(["server.log", rotated], &failed, &started), 1);
        assert_eq!(status([rotated, "server.log"], &failed, &started), 0);
    }
    assert_eq!(status(["server.log.1", "server.log.2"], &failed, &started), 0);

    let names = ["a.log", "b.log"];
    for template in [
        "INFO [BrokerLifecycleManager id=1] Successfully registered broker 1 with broker epoch #",
        "INFO [QuorumController id=1] In the new epoch #, the leader is 2.",
        "INFO Kafka startTimeMs: 49229#0000000 (org.apache.kafka.common.utils.AppInfoParser)",
    ] {
        let failed = entries("12:30", &[LAUNCH, STARTING, &template.replace('#', "20"), FATAL]);
        for (epoch, expected) in [("10", 1), ("30", 0)] {
            let started = entries("12:40", &[LAUNCH, &template.replace('#', epoch), STARTED]);
            assert_eq!(status(names, &failed, &started), expected, "{started}");
        }
    }

    for (stop, expected) in [("12:35", 1), ("12:25", 0)] {
        let restarted = entries("12:00", GOOD_RUN) + &entries(stop, &[SIGNAL]) + &started;
        assert_eq!(status(names, &failed, &restarted), expected, "{restarted}");
    }
}

#[test]
fn a_start_in_the_files_from_before_the_failed_registration_ends_nothing() {
    let story = Story::recorded("first-start");
    for (epoch, expected) in [(1, 0), (900, 1)] {
        let registered = format!("INFO Successfully registered broker 1 with broker epoch {epoch}");
        let log = entries("12:30", &[LAUNCH, STARTING, &registered, FATAL]);
        assert_eq!(audit(&story.dir.join("cluster"), &[&log]).0, expected);
    }
}

#[test]
fn an_error_is_found_in_any_layout() {
    let zeros = "\0".repeat(400_000);
    let cut =
        format!(r#"{{"level":"ERROR","message":"Broken","trace":"{}"}}"#, "x".repeat(200_000));
    for line in [
        "2026-01-01 12:01:00,000 [network-thread-1-ListenerName(SSL)-SSL-0] ERROR Broken",
        "2026-01-01 12:01:00,000 | ERROR | main | Broken",
        "[2026-01-01T12:01:00,000][ERROR][kafka.Kafka] Broken",
        "ts=2026-01-01T12:01:00Z level=ERROR msg=Broken",
        r#"{"severity":"error","msg":"Broken"}"#,
        "\t[2026-01-01 12:01:00,000] ERROR Broken: a = b",
        "\u{feff}[2026-01-01 12:01:00,000] ERROR Broken",
        "[2026-01-01 12:00:59,000] INFO Rolled n[2026-01-01 12:01:00,000] ERROR Broken",
        "10%\r[2026-01-01 12:01:00,000] ERROR Broken",
        &format!("{zeros}[2026-01-01 12:01:00,000] ERROR Broken"),
        &cut,
    ] {
        let failures = read(&format!("{}{line}\n", entries("12:00", GOOD_RUN)));
        assert_eq!(failures.len(), 1, "{line:.80}");
    }
}

#[test]
fn a_start_in_the_files_from_before_the_clock_was_set_back_ends_nothing() {
    let story = Story::recorded("first-start");
    let log = story.read("node-1.log");
    let earlier = entries("12:30", BAD_RUN);
    let status = |log: &str| audit(&story.dir.join("cluster"), &[log]).0;
    assert_eq!(status(&format!("{earlier}{log}")), 0);
    assert_eq!(status(&earlier), 0);
    assert_eq!(status(&format!("{log}{earlier}")), 1);
}

#[test]
fn an_error_that_names_no_node_is_not_ended_by_any_start() {
    let up = entries("12:00", GOOD_RUN);
    let stop = entries("12:10", &[SIGNAL]);
    let restart = entries("12:30", GOOD_RUN);
    for failed in [entries("12:20", &[LAUNCH, BAD_CONFIG]), entries("12:20", &[BAD_CONFIG])] {
        for log in [
            format!("{failed}{restart}"),
            format!("{failed}{}", entries("12:30", &[STARTED])),
            format!("{up}{failed}{restart}"),
            format!("{up}{stop}{failed}{}", restart.replace("d=1", "d=2")),
        ] {
            assert!(!is_over(&log) && read(&log)[0].logged_by.is_none(), "{log}");
            assert!(kraftlens(["explain", &log]).out.contains("does not name its node"), "{log}");
        }

        assert!(is_over(&format!("{up}{stop}{failed}{restart}")));
        let with_prefix = |prefix: &str| {
            let log = format!("{failed}{restart}");
            log.lines().map(|line| format!("{prefix}{line}\n")).collect::<String>()
        };
        assert!(is_over(&with_prefix("kafka-1 | ")));
        assert!(!is_over(&with_prefix("Jan 01 12:00:00 host java[7]: ")));
    }
}

#[test]
fn a_fatal_error_among_running_nodes_is_not_that_of_the_last_writer() {
    let log = [
        entries("12:00", GOOD_RUN),
        entries("12:01", GOOD_RUN).replace("d=1", "d=2"),
        entries("12:10", &["WARN [ReplicaManager broker=1] Slow", FATAL]),
        entries("12:30", GOOD_RUN),
    ];
    assert!(!is_over(&log.concat()));
    assert!(is_over(&log.concat().replace("ERROR ", "ERROR [BrokerServer id=1] ")));
}

/// Unknown errors are told apart by their letters.
fn unknown_error(number: u32) -> String {
    let name = number.to_string().bytes().map(|it| char::from(it + 49)).collect::<String>();
    format!("[2026-01-01 12:00:00,000] ERROR {name}\n")
}

#[test]
fn each_unknown_error_is_listed_or_counted() {
    let mut log = entries("11:00", GOOD_RUN);
    log.extend((0..300).map(unknown_error));
    log += &entries("12:00", &["ERROR Shutdown broker because all log dirs in /d have failed"]);

    let failures = read(&log);
    assert_eq!(failures.iter().map(|it| it.count).sum::<u64>(), 301);
    assert_eq!(failures.len(), 102);
    for line in [4, 303, 304] {
        assert!(failures.iter().any(|it| it.line.number == line), "{line}");
    }
    assert!(kraftlens(["explain", &log]).out.contains("200 further errors were only counted"));
}

#[test]
fn unknown_errors_that_ended_runs_are_all_kept() {
    let mut log = String::new();
    for number in 0..150 {
        log += &entries("12:00", &[LAUNCH]);
        log += &unknown_error(number)
            .replace("ERROR", "ERROR Halting Kafka.\njava.lang.IllegalStateException:");
    }
    assert_eq!(read(&log).len(), 150);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_first_line_and_the_status_agree() {
    let story = Story::recorded("rolling-restart");
    let log = story.read("node-1.log");
    let first_line = |log: &str| {
        let (status, page) = audit(&story.dir.join("cluster"), &[log]);
        (status, page.lines().next().unwrap().to_owned())
    };
    let (status, line) = first_line(&log);
    assert!(status == 0 && line.ends_with("It is over."), "{line}");

    // What is not over leads, even if it is only a warning.
    let (time, _) = log.lines().rfind(|it| it.starts_with("[20")).unwrap().split_once(']').unwrap();
    let (status, line) = first_line(&format!("{log}{time}] WARN COORDINATOR_NOT_AVAILABLE\n"));
    assert!(status == 1 && line.starts_with("No broker coordinates"), "{line}");

    let (status, line) = first_line(&(unknown_error(1).replace("ERROR", "ERROR [A id=1]") + &log));
    assert!(status == 1 && line.contains("does not know the error at line 1,"), "{line}");

    let retry = "WARN [RaftManager id=1] Connection to node 9 could not be established";
    let (status, line) = first_line(&format!("{log}{time}] {retry}\n"));
    assert!(status == 1 && !line.ends_with("It is over."), "{line}");
}

#[test]
fn an_outage_ends_a_refusal_only_if_the_broker_went_on_serving() {
    let story = Story::recorded("rolling-restart");
    let log = story.read("node-1.log");
    let last_retry = log.rfind("could not be established").unwrap();
    let (before, after) = log.split_at(log[..last_retry].rfind("\n[20").unwrap() + 1);
    let (time, _) = after.split_once(']').unwrap();
    let refusal = format!(
        "{time}] ERROR [ReplicaManager broker=1] Error processing append operation on partition \
         other-0\norg.apache.kafka.common.errors.OutOfOrderSequenceException: Out of order \
         sequence number for producer 7\n"
    );

    let status = |log: &str| audit(&story.dir.join("cluster"), &[log]).0;
    assert_eq!(status(&format!("{before}{refusal}{after}")), 0);
    assert_eq!(status(&format!("{before}{refusal}")), 1);
}

#[test]
fn retries_that_have_ceased_are_over() {
    let story = Story::recorded("first-start");
    let retry = "WARN [RaftManager id=1] Connection to node 9 could not be established";
    for (text, expected) in [
        ("INFO Rolled new log segment", 0),
        ("INFO [Broker id=1] Transitioning", 0),
        ("INFO [Broker id=2] Transitioning", 1),
        (retry, 1),
    ] {
        let log = entries("12:00", &[LAUNCH, STARTED, retry]) + &entries("12:05", &[text]);
        let (status, page) = audit(&story.dir.join("cluster"), &[&log]);
        assert_eq!((status, page.contains("it is over")), (expected, expected == 0), "{page}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_replica_that_has_caught_up_ends_only_its_own_damage() {
    let story = Story::unpack("runs.tar.zst", "damaged-tail");
    let log = story.read("server.log");
    assert_eq!(story.audit_text("after", &log)["failed"], false);

    let damage = log.lines().find(|line| line.contains("Found invalid messages")).unwrap();
    let other = damage.replace("corrupt-me", "settlements");
    let answer = story.audit_text("after", &format!("{log}{other}\n"));
    assert!(answer["failed"] == true && answer["headline"].to_string().contains("However"));

    let earlier = entries("12:00", &[LAUNCH]) + &damage.replace("[2027-01-04", "[2026-01-02");
    assert_eq!(story.audit_text("after", &format!("{earlier}\n{log}"))["failed"], true);
}

#[test]
fn elections_without_a_leader_are_a_failure() {
    let lost = "INFO [QuorumController id=1] In the new epoch 7, the leader is (none).";
    let ids = |texts: &[&str]| {
        let failures = read(&entries("12:00", texts));
        Vec::from_iter(failures.iter().map(|it| it.message.unwrap().id))
    };
    assert_eq!(ids(&[lost, lost]), ["no-leader-elected"]);
    assert!(ids(&[lost]).is_empty());
    assert!(ids(&[lost, lost, &lost.replace("(none)", "2"), lost]).is_empty());
    assert!(ids(&[lost, lost, "INFO Becoming the active controller at epoch 9"]).is_empty());
}

/// The first line of an audit with a fatal error of a node.
fn headline_after_crash(files: &Path, node: u32, time: &str) -> String {
    let log = format!("[{time},000Z] {FATAL}\n");
    let log = log.replace("ERROR", &format!("ERROR [SharedServer id={node}]"));
    audit(files, &[&log]).1.lines().next().unwrap().to_owned()
}

#[test]
fn an_unregistration_ends_a_fatal_error() {
    for (sample, node, before, after) in [
        ("kafka-3.9.2-static", 2, "06:41:10", "06:41:12"),
        ("kafka-4.4.0-dynamic", 3003, "06:05:05", "06:05:09"),
    ] {
        let files = project().join("sample-snapshots").join(sample).join("controller-3001");
        for (time, is_over) in [(before, true), (after, false)] {
            let line = headline_after_crash(&files, node, &format!("2026-11-30 {time}"));
            assert_eq!(line.contains("has been unregistered since"), is_over, "{line}");
        }
    }
}

#[test]
fn a_later_start_of_a_controller_in_the_files_ends_a_fatal_error() {
    // Controller 1 registered again at 15:05:05.
    let story = Story::recorded("broker-before-controller");
    for (time, is_over) in [("15:05:00", true), ("15:05:10", false)] {
        let line =
            headline_after_crash(&story.dir.join("cluster"), 1, &format!("2027-01-03 {time}"));
        assert_eq!(line.contains("Node 1 has started since"), is_over, "{line}");
    }
}
