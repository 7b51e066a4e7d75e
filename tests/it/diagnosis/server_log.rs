//! The reader of server logs and its catalog, on what a real Kafka printed (tests/data/messages).

use crate::cli::generated_docs::check_generated;
use crate::cli::{arg, kraftlens};
use crate::support::project;
use kraftlens::internal::base::ids::{NodeId, Offset};
use kraftlens::internal::server_log::{
    LogLine, LoggedFailure, MessageKind, ServerLog, Timing, known_messages,
};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::fs;

/// The ID of the message for the fault that was put in, and Kafka's output.
pub(super) fn recordings() -> Vec<(String, String)> {
    let mut all = Vec::new();
    for group in ["settings", "disks", "requests", "cluster"] {
        let text =
            fs::read_to_string(project().join(format!("tests/data/messages/{group}.txt"))).unwrap();
        for part in text.split("=== ").skip(1) {
            let (expected, output) = part.split_once('\n').unwrap();
            all.push((expected.to_owned(), output.to_owned()));
        }
    }
    all
}

pub(crate) fn recording(id: &str) -> String {
    recordings().into_iter().find(|(expected, _)| expected == id).unwrap().1
}

pub(crate) fn read(text: &str) -> Vec<LoggedFailure> {
    ServerLog::read(text.as_bytes()).unwrap().failures
}

pub(crate) fn json_rows(path: &str) -> Vec<Value> {
    let text = fs::read_to_string(project().join(path)).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The exception of a recorded start, if it failed.
pub(crate) fn exception_line(start: &Value) -> Option<String> {
    let fault = &start["fault"];
    Some(format!("{}: {}", fault["class"].as_str()?, fault["message"].as_str()?))
}

fn id(failure: &LoggedFailure) -> &'static str {
    failure.message.map_or("unknown", |message| message.id)
}

fn first_id(text: &str) -> &'static str {
    read(text).first().map_or("healthy", id)
}

#[test]
fn the_fault_that_was_put_in_comes_first() {
    let mut wrong = Vec::new();
    for (expected, output) in recordings() {
        let found = first_id(&output);
        if found != expected {
            wrong.push(format!("{expected}: {found}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// The ID of a message, and an entry with it.
fn written_inputs() -> Vec<(String, String)> {
    let text = fs::read_to_string(project().join("tests/data/messages/written.txt")).unwrap();
    let rows = text.lines().map(|line| line.split_once(' ').unwrap());
    rows.map(|(id, entry)| (id.to_owned(), entry.replace(" | ", "\n"))).collect()
}

#[test]
fn each_written_input_gives_its_message() {
    let mut wrong = Vec::new();
    for (expected, entry) in written_inputs() {
        let found = first_id(&format!("[2026-01-01 12:00:00,000] ERROR {entry}"));
        if found != expected {
            wrong.push(format!("{expected}: {found}"));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn an_info_entry_is_found_wherever_its_words_are() {
    for padding in 0..16 {
        let start = format!("[2026-01-01 12:00:00,000] INFO {}", "x".repeat(padding));
        assert_eq!(first_id(&format!("{start}DUPLICATE_VOTER")), "duplicate-voter");
        assert_eq!(first_id(&format!("{start}too MANY open files")), "too-many-files");
        assert_eq!(first_id(&format!("{start}Too many open file")), "healthy");
    }
}

/// The output of real nodes and clients in an archive of stories.
fn logs_in(archive: &str) -> Vec<String> {
    let file = fs::File::open(project().join(archive)).unwrap();
    let mut archive = tar::Archive::new(zstd::Decoder::new(file).unwrap());
    let mut logs = Vec::new();
    for entry in archive.entries().unwrap().map(Result::unwrap) {
        let path = entry.path().unwrap().display().to_string();
        if (path.ends_with(".log") || path.ends_with(".txt")) && !path.contains("/0000") {
            logs.push(std::io::read_to_string(entry).unwrap());
        }
    }
    logs
}

/// KRAFTLENS_REWRITE=1 regenerates the list.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn most_messages_were_seen_in_a_run_and_the_others_are_listed() {
    let mut texts: BTreeSet<String> = recordings().into_iter().map(|(_, text)| text).collect();
    for file in ["tests/data/cases/starts.jsonl", "tests/data/cases/damaged.jsonl"] {
        texts.extend(json_rows(file).iter().filter_map(exception_line));
    }
    for archive in ["whole-logs", "reports", "runs", "circumstances"] {
        texts.extend(logs_in(&format!("tests/data/messages/{archive}.tar.zst")));
    }
    let seen: BTreeSet<&str> = texts.iter().flat_map(|text| read(text)).map(|f| id(&f)).collect();

    let mut list = String::new();
    for message in known_messages().iter().filter(|message| !seen.contains(message.id)) {
        writeln!(list, "{} {}", message.id, message.source).unwrap();
    }
    assert!(list.lines().count() * 5 < known_messages().len() * 3, "{list}");

    let written = BTreeSet::from_iter(written_inputs().into_iter().map(|(id, _)| id));
    for message in known_messages().iter().filter(|message| message.ending.is_none()) {
        assert!(seen.contains(message.id) || written.contains(message.id), "{}", message.id);
    }
    check_generated("tests/data/messages/not-recorded.txt", &list);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn each_message_is_complete_and_no_other_hides_it() {
    let mut ids = BTreeSet::new();
    let mut hidden = Vec::new();
    for message in known_messages() {
        assert!(ids.insert(message.id), "{}", message.id);
        assert!(message.meaning.ends_with('.'), "{message:?}");
        assert_eq!(message.patterns.is_empty(), message.ending.is_some(), "{message:?}");
        assert_eq!(message.causes.is_empty(), message.kind == MessageKind::Wrapper, "{message:?}");

        // Kafka itself never logs what Kubernetes calls a kill, so no INFO entry has that.
        for pattern in message.patterns.iter().filter(|it| *it != "oomkilled") {
            assert!(pattern.split('*').any(|literal| literal.len() >= 12), "{pattern}");
        }

        let context = message.contexts.first().map_or("", String::as_str);
        for pattern in &message.patterns {
            let found = first_id(&format!("{context} {pattern}"));
            if found != message.id {
                hidden.push(format!("{pattern}: {found}"));
            }
        }
    }
    assert!(hidden.is_empty(), "{hidden:#?}");
}

fn without_line_numbers(text: &str) -> Vec<Value> {
    let mut failures = read(text);
    for failure in &mut failures {
        failure.line = LogLine::default();
    }
    failures.iter().map(|failure| json!(failure)).collect()
}

#[test]
fn containers_that_write_in_turn_are_kept_apart() {
    let failing = recording("disk-full");
    let mut failing = failing.lines();
    let mut mixed = String::new();
    for line in recording("healthy").lines() {
        writeln!(mixed, "a | {}\nb | {line}", failing.next().unwrap_or_default()).unwrap();
    }
    assert_eq!(without_line_numbers(&mixed), without_line_numbers(&recording("disk-full")));
}

const WRAPPER: &str =
    "[2026-01-01 12:00:00,000] ERROR Encountered fatal fault: Error starting LogManager";
const FULL: &str = "java.io.IOException: No space left on device";

#[test]
fn the_innermost_cause_decides() {
    let outer = "kafka.KafkaStorageException: Error while reading checkpoint file /d/x";
    let frame = "\tat kafka.Kafka.main(Kafka.scala:1)";
    let trace = format!("{outer}\n{frame}\nCaused by: {FULL}\n{frame}");
    let config = "ConfigException: Invalid value 1 for configuration segment.bytes";
    for (text, expected) in [
        (WRAPPER.to_owned(), "fatal-error"),
        (format!("{WRAPPER}\njava.lang.IllegalStateException: new"), "unknown"),
        (format!("{WRAPPER}\n{trace}"), "disk-full"),
        (format!("{WRAPPER}\n{trace}").replace(['\n', '\t'], " "), "disk-full"),
        (json!({"level": "ERROR", "message": "x", "stack_trace": trace}).to_string(), "disk-full"),
        (format!("{WRAPPER}\n{outer}\n{frame}\n\tSuppressed: {FULL}"), "unreadable-side-file"),
        (format!("{WRAPPER}\n{config}"), "invalid-topic-config"),
        (config.to_owned(), "invalid-setting"),
        (
            "Could not find or load main class a\nClassNotFoundException: a".into(),
            "missing-main-class",
        ),
        ("INFO Failed to handle fetch from 2 at 5 due to NOT_LEADER_OR_FOLLOWER".into(), "healthy"),
    ] {
        assert_eq!(first_id(&text), expected, "{text}");
    }
}

/// The same log, a century later.
fn later(log: &str) -> String {
    log.replace("[20", "[21")
}

#[test]
fn the_last_launch_that_failed_decides() {
    for (first, last) in [
        ("port-in-use", "disk-full"),
        ("disk-full", "port-in-use"),
        ("disk-full", "invalid-setting"),
        ("missing-roles", "two-node-ids"),
    ] {
        let older = recording(first);
        let newer = later(&recording(last));
        assert_eq!(first_id(&format!("{older}{newer}")), last);
        assert_eq!(first_id(&format!("{newer}{older}")), last);
    }

    let full = recording("disk-full");
    let healthy = later(&recording("healthy"));
    let stuck = recording("inconsistent-cluster-id");
    let (starting, _) = stuck.split_once(" yet.").unwrap();
    assert_eq!(first_id(starting), "no-quorum-leader");
    assert_eq!(first_id(&format!("{starting}\n{healthy}")), "no-quorum-leader");
    let of_same_node = starting.replace("id=3", "id=1");
    assert_eq!(first_id(&format!("{of_same_node}\n{healthy}")), "healthy");
    assert_eq!(first_id(&(full.clone() + &later(starting))), "disk-full");
    assert_eq!(read(&(full + &healthy))[0].timing, Timing::BeforeSuccessfulStart);
}

const DIRECTORY_FAILED: &str =
    "[2026-01-01 12:00:00,000] ERROR Shutdown broker because all log dirs in /data have failed";

#[test]
fn a_failure_long_before_a_stop_is_not_its_cause() {
    for (time, expected) in [("11:59:58", "too-many-files"), ("09:00:00", "log-directory-failed")] {
        let log = format!("[2026-01-01 {time},000] ERROR Too many open files\n{DIRECTORY_FAILED}");
        assert_eq!(first_id(&log), expected);
    }
}

#[test]
fn a_fatal_error_with_its_own_cause_leads() {
    let earlier = "[2026-01-01 11:59:58,000] ERROR Too many open files";
    let failures = read(&format!("{earlier}\n{WRAPPER}\n{FULL}"));
    let found = Vec::from_iter(failures.iter().map(|failure| (id(failure), failure.timing)));
    assert_eq!(found, [("disk-full", Timing::Latest), ("too-many-files", Timing::Earlier)]);
}

fn refused_connection(clock: &str) -> String {
    format!("[2026-01-01 {clock},000] WARN Connection to node 2 could not be established.\n")
}

#[test]
fn retries_lead_only_if_there_is_nothing_else() {
    let retries = refused_connection("11:59:59").repeat(50);
    assert_eq!(first_id(&retries), "no-connection");
    assert_eq!(first_id(&format!("{retries}[2026-01-01 12:00:00,000] ERROR new")), "unknown");

    // The next launch of a crash loop begins with retries. One that keeps retrying got further.
    let launch = "[2026-01-01 12:00:10,000] INFO Registered signal handlers";
    for (clock, expected) in [("12:00:15", "disk-full"), ("12:05:00", "no-connection")] {
        let log = format!("{WRAPPER}\n{FULL}\n{launch}\n{}", refused_connection(clock));
        assert_eq!(first_id(&log), expected);
    }
}

#[test]
fn noise_and_long_lines_do_not_hide_the_failure() {
    let mut log = "\t".repeat(300_000) + "\n";
    for letter in 'a'..='z' {
        writeln!(log, "[2026-01-01 12:00:00,000] ERROR {letter}").unwrap();
    }
    writeln!(log, "{WRAPPER}\njava.lang.IllegalStateException: new").unwrap();

    let failures = read(&log);
    // The earliest error of a failed start leads, and the fatal one is next.
    assert_eq!([failures[0].line.number, failures[1].line.number], [2, 28]);
    assert_eq!(failures.len(), 27);
}

#[test]
fn a_wrapped_info_line_is_one_message_but_a_listed_config_is_none() {
    let start = "[2026-01-01 00:00:00,000] INFO [QuorumController id=1] Unable to register because";
    let wrapped = format!("  {start} the\n  broker does not support version 21");
    assert_eq!(first_id(&wrapped), first_id(&wrapped.replace("\n ", "")));

    let listing =
        "[2026-01-01 00:00:00,000] INFO KafkaConfig values:\n\tx.y = No space left on device";
    assert!(read(listing).is_empty());
}

#[test]
fn subjects_are_named() {
    let full = read(&recording("disk-full")).remove(0);
    assert_eq!(full.logged_by, Some(NodeId(1)));
    assert_eq!(full.subjects.topic.as_deref(), Some("events"));
    assert_eq!(full.subjects.partition, Some(0));
    assert!(full.subjects.path.unwrap().ends_with("/data"));

    let refused = read(&recording("no-quorum-leader")).remove(1);
    assert_eq!(id(&refused), "no-connection");
    assert_eq!(refused.logged_by, Some(NodeId(5)));
    assert_eq!(refused.subjects.node, Some(NodeId(1)));
    assert_eq!(refused.subjects.path, None);

    let setting = read(&recording("invalid-setting")).remove(0);
    assert_eq!(setting.subjects.config.as_deref(), Some("num.io.threads"));

    let record = "ERROR Error loading metadata log record from offset 337\n\
         java.lang.RuntimeException: Unable to find partition SLv6ZqGcT4a0qgAT-nhGQQ:0";
    assert_eq!(read(record)[0].subjects.offset, Some(Offset(337)));
}

#[test]
fn secrets_are_not_quoted() {
    for text in [
        "ERROR Invalid value Module required password=\"hunter2\"; for configuration a.b",
        "ERROR with args '--add-config SCRAM-SHA-256=[password=hunter2]'\njava.io.IOException: x",
        "java.lang.IllegalArgumentException: Value not specified for key 'hunter2' in JAAS config",
        "java.io.IOException: Configuration Error:\n\tLine 4: expected [=], found [hunter2]",
        "java.lang.SecurityException: java.io.IOException: Line 4: expected [;], found [hunter2]",
    ] {
        assert!(!json!(read(text)[0]).to_string().contains("hunter2"), "{text}");
    }
}

const STARTED: &str =
    "[2026-01-01 13:00:00,000] INFO [KafkaRaftServer nodeId=1] Kafka Server started";

#[test]
fn only_a_later_start_of_the_same_process_ends_a_failure() {
    let crash = format!("kafka-0 kafka {WRAPPER}\nkafka-0 kafka {FULL}\n");
    for (pod, hour, timing) in [
        ("kafka-0", "13", Timing::BeforeSuccessfulStart),
        ("kafka-0", "08", Timing::Latest),
        ("kafka-1", "13", Timing::Latest),
    ] {
        let start = format!("{pod} kafka {}\n", STARTED.replace("13", hour));
        for (log, timing) in
            [(format!("{crash}{start}"), timing), (format!("{start}{crash}"), Timing::Latest)]
        {
            assert_eq!(first_id(&log), "disk-full");
            assert_eq!(read(&log)[0].timing, timing, "{log}");
        }
    }
}

#[test]
fn death_that_kafka_could_not_log_is_a_failure() {
    let host = "Jan 01 13:00:00 host";
    let started = format!("{host} java[7]: {STARTED}\n");
    for (line, expected) in [
        ("systemd[1]: kafka.service: Failed with result 'oom-kill'.", "oom-killed"),
        ("systemd[1]: nginx.service: Failed with result 'oom-kill'.", "healthy"),
        ("systemd[1]: kafka.service: Main process exited, code=killed, status=9/KILL", "killed"),
        ("systemd[1]: kafka.service: Main process exited, code=exited, status=143", "healthy"),
        ("kernel: Memory cgroup out of memory: Killed process 7 (java)", "oom-killed"),
        ("kernel: Out of memory: Killed process 8 (python)", "healthy"),
        ("java[7]: # A fatal error has been detected by the Java Runtime", "jvm-crash"),
    ] {
        let log = format!("{started}{host} {line}\n");
        assert_eq!(first_id(&log), expected, "{line}");
        assert!(read(&log).iter().all(|failure| failure.timing == Timing::Latest));
        let restarted = read(&(log + &later(&started)));
        assert!(restarted.iter().all(|failure| failure.timing == Timing::BeforeSuccessfulStart));
    }
}

#[test]
fn errors_of_one_class_are_kept_apart() {
    for (text, expected) in [
        ("java.lang.OutOfMemoryError: unable to create native thread", "too-many-threads"),
        ("java.lang.OutOfMemoryError: unable to create new native thread", "too-many-threads"),
        ("java.lang.OutOfMemoryError: Direct buffer memory", "out-of-direct-memory"),
        ("java.lang.OutOfMemoryError: Java heap space", "out-of-memory"),
        ("java.net.BindException: Permission denied", "port-not-permitted"),
        ("java.io.IOException: Permission denied", "permission-denied"),
    ] {
        assert_eq!(first_id(text), expected);
    }
}

#[test]
fn slash_in_a_sentence_is_no_path() {
    for (cause, path) in [("Input/output error", "/data2"), ("d/x: Input/output error", "d/x")] {
        let log = format!("ERROR Error while loading log dir /data2\njava.io.IOException: {cause}");
        assert_eq!(read(&log)[0].subjects.path.as_deref(), Some(path));
    }
}

#[test]
fn gzipped_log_is_read() {
    let log = crate::support::project().join("tests/data/configs/volume-of-root/server.log");
    let file = tempfile::NamedTempFile::new().unwrap();
    let mut gzip = flate2::write::GzEncoder::new(file.as_file(), flate2::Compression::default());
    std::io::Write::write_all(&mut gzip, &fs::read(&log).unwrap()).unwrap();
    gzip.finish().unwrap();

    let run = kraftlens(["explain", arg(file.path())]);
    let plain = kraftlens(["explain", arg(&log)]);
    assert_eq!((run.status, run.out.lines().next()), (0, plain.out.lines().next()));
}

#[test]
fn input_that_is_no_text_is_refused_with_the_reason() {
    let file = tempfile::NamedTempFile::new().unwrap();
    for (bytes, reason) in
        [(&b""[..], "empty"), (b"E\0R\0R\0", "UTF-16"), (b"PK\x03\x04", "compressed")]
    {
        fs::write(&file, bytes).unwrap();
        let run = kraftlens(["explain", arg(file.path())]);
        assert!(run.status == 2 && run.err.contains(reason), "{}", run.err);
    }
}
