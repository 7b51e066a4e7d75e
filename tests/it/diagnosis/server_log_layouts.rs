//! A server log gets the same answer in every layout, and behind every collector.

use super::server_log::{read, recordings};
use super::whole_logs::Story;
use crate::cli::{arg, kraftlens, run_json};
use crate::support::random_history::random::Random;
use crate::support::sweep;
use kraftlens::internal::server_log::{RunEnding, ServerLog, Timing};
use regex::Regex;
use serde_json::{Value, json};
use std::fs;
use std::sync::LazyLock;

/// An entry as Kafka's default layout has written it.
struct Entry<'a> {
    /// `2027-01-08 19:15:02`.
    second: &'a str,
    millis: &'a str,
    level: &'a str,
    logger: &'a str,
    message: &'a str,
    /// Empty, or beginning with a line break.
    trace: &'a str,
}

impl<'a> Entry<'a> {
    /// `None` for output that no logger wrote.
    fn parse(text: &'a str) -> Option<Self> {
        static ENTRY: LazyLock<Regex> = LazyLock::new(|| {
            let logger = r" \(((?:kafka|org|state)\.[A-Za-z0-9.$]+)\)";
            Regex::new(&format!(r"(?s)^\[(.*?),(...)\] ([A-Z]+) (.*?){logger}(\n.*|)$")).unwrap()
        });
        let (_, [second, millis, level, message, logger, trace]) = ENTRY.captures(text)?.extract();
        Some(Self { second, millis, level, logger, message, trace })
    }

    fn iso_time(&self) -> String {
        format!("{}.{}Z", self.second.replace(' ', "T"), self.millis)
    }

    /// The object of Log4j's JsonLayout.
    fn to_object(&self) -> Value {
        let time: jiff::Timestamp = self.iso_time().parse().unwrap();
        let instant =
            json!({"epochSecond": time.as_second(), "nanoOfSecond": time.subsec_nanosecond()});
        json!({
            "instant": instant,
            "level": self.level,
            "loggerName": self.logger,
            "message": self.message,
            "thrown": to_thrown(self.trace),
        })
    }
}

fn to_thrown(trace: &str) -> Value {
    let (outer, cause) = trace.trim().split_once("\nCaused by: ").unwrap_or((trace.trim(), ""));
    if outer.is_empty() {
        return Value::Null;
    }
    let (text, frames) = outer.split_once("\n\t").unwrap_or((outer, ""));
    let (name, message) = text.split_once(": ").map_or((text, None), |it| (it.0, Some(it.1)));
    let frames = frames.lines().filter_map(|line| {
        let (method, _) = line.trim().strip_prefix("at ")?.split_once('(')?;
        let (class, method) = method.rsplit_once('.')?;
        Some(json!({"class": class, "method": method}))
    });
    let frames = Vec::from_iter(frames);
    let cause = to_thrown(cause);
    json!({"name": name, "message": message, "extendedStackTrace": frames, "cause": cause})
}

type Layout = fn(&Entry<'_>) -> String;

const STRIMZI: Layout = |Entry { second, level, logger, message, trace, .. }| {
    let class = logger.rsplit('.').next().unwrap();
    format!("{second} {level:5} [main] {class}:53 - {message}{trace}")
};

const LAYOUTS: [Layout; 9] = [
    |Entry { second, millis, level, logger, message, trace }| {
        format!("[{second},{millis}] {level} {message} ({logger}){trace}")
    },
    STRIMZI,
    // Strimzi before Kafka 4.
    |Entry { second, millis, level, logger, message, trace }| {
        format!("{second},{millis} {level} {message} ({logger}) [SIGTERM handler]{trace}")
    },
    // Logback.
    |Entry { second, millis, level, logger, message, trace }| {
        format!("{second}.{millis} [main] {level:5} {logger} - {message}{trace}")
    },
    |it @ Entry { level, logger, message, trace, .. }| {
        format!("{} {level:>5} 1 --- [main] {logger} : {message}{trace}", it.iso_time())
    },
    |it| it.to_object().to_string(),
    |it| format!("{:#}", it.to_object()),
    // ECS.
    |it| {
        let Entry { level, logger, message, trace, .. } = it;
        let object = json!({
            "@timestamp": it.iso_time(), "log.level": level, "log.logger": logger,
            "message": message, "error.stack_trace": trace.trim_start(),
        });
        object.to_string()
    },
    // Logstash.
    |it| {
        let Entry { level, logger, message, trace, .. } = it;
        let object = json!({
            "@timestamp": it.iso_time(), "level": level, "logger_name": logger,
            "message": message, "exception": {"stacktrace": trace.trim_start()},
        });
        object.to_string()
    },
];

const TIME: &str = "2026-01-01T00:00:00.123456789Z";
type Collector = fn(&str) -> String;
const PLAIN: Collector = str::to_owned;

const COLLECTORS: [Collector; 22] = [
    PLAIN,
    |line| format!("{line}\r"),
    |line| line.replace("ERROR", "\x1b[01;31m\x1b[KERROR\x1b[m\x1b[K"),
    |line| format!("kafka-1  | {line}"),
    |line| format!("\x1b[36mkafka_1  |\x1b[0m {TIME} {line}"),
    |line| format!("2026-01-01 00:00:00 {line}"),
    |line| format!("2026-01-01 00:00:00 kafka-1  | {line}"),
    |line| format!("[pod/kafka-0/kafka] {TIME} {line}"),
    |line| format!("shop kafka-0 kafka {TIME} {line}"),
    |line| format!("Jan 01 00:00:00 host-7 kafka-server-start.sh[812]: {line}"),
    |line| format!(" 1月 01 00:00:00 host-7 kafka-server-start.sh[812]: {line}"),
    |line| format!("janv. 01 00:00:00.123456 host-7 java[812]: {line}"),
    |line| format!("Thu 2026-01-01 00:00:00 UTC host-7 java[812]: {line}"),
    |line| format!("[20411.123456] host-7 java[812]: {line}"),
    |line| format!("2026-01-01T00:00:00+0100 host kafka[1]: {}", line.replace('\t', "#011")),
    |line| format!("Jan  1 00:00:00 host-7 kafka: {line}"),
    |line| format!("    17\t{line}"),
    |line| format!("logs/server.log:17:{line}"),
    |line| json!({"log": format!("{line}\n"), "stream": "stdout", "time": TIME}).to_string(),
    |line| format!("{TIME}\t{line}"),
    |line| json!({"MESSAGE": line, "_PID": "812"}).to_string(),
    |line| {
        let (first, second) = line.split_at(line.len() / 2);
        format!("{TIME} stdout P {first}\n{TIME} stdout F {second}")
    },
];

fn split_entries(log: &str) -> Vec<&str> {
    let mut starts = vec![0];
    starts.extend(log.match_indices("\n[20").map(|(at, _)| at + 1));
    // What follows the end of a trace was written by no logger, so no layout changes it.
    static AFTER_TRACE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"\n\t(?:at|\.\.\.) .*\n(java\.|Error )").unwrap());
    starts.extend(AFTER_TRACE.captures_iter(log).map(|found| found.get(1).unwrap().start()));
    starts.sort_unstable();
    starts.push(log.len());
    starts.windows(2).map(|range| log[range[0]..range[1]].trim_end()).collect()
}

fn rewrite(log: &str, layout: Layout, collector: Collector) -> String {
    let mut rewritten = String::new();
    for text in split_entries(log) {
        let text = Entry::parse(text).map_or(text.to_owned(), |entry| layout(&entry));
        rewritten.extend(text.lines().map(|line| collector(line) + "\n"));
    }
    rewritten
}

/// All that a log says, but for its line numbers, its milliseconds and the names of its loggers.
fn summarize(text: &str) -> Value {
    let log = ServerLog::read(text.as_bytes()).unwrap();
    let failures = log.failures.iter().map(|it| {
        let quote = it.message.map(|message| (message.id, &it.text));
        json!([quote, it.count, it.logged_by, it.subjects, it.timing])
    });
    let runs = log
        .runs
        .iter()
        .map(|run| json!([run.node, run.ending, run.first_time.map(|time| time.0 / 1000)]));
    json!([Vec::from_iter(failures), Vec::from_iter(runs)])
}

/// A debug build takes seconds for the lists of configs and the routine entries of a whole log.
fn shorten(log: &str) -> String {
    let words = [
        "] ERROR",
        "] WARN",
        "Registered ",
        "tarting ",
        "tarted",
        "egistered broker",
        "signal",
        "finished catching",
        "startTimeMs",
    ];
    let mut entries = split_entries(log);
    entries.retain(|entry| words.iter().any(|word| entry.lines().next().unwrap().contains(word)));
    entries.join("\n") + "\n"
}

fn check_same_answer(name: &str, log: &str, layout: usize, collector: usize) {
    let rewritten = rewrite(log, LAYOUTS[layout], COLLECTORS[collector]);
    assert_eq!(
        summarize(&rewritten),
        summarize(log),
        "{name}: layout {layout}, collector {collector}"
    );
}

#[test]
fn laws_a_layout_changes_no_failure() {
    let recordings = recordings();
    let last_seed = sweep::quick_or_full(COLLECTORS.len() as u64, 3_000);
    for seed in sweep::requested_seeds().unwrap_or(1..=last_seed) {
        let mut random = Random::new(seed);
        let (name, log) = random.pick(&recordings);
        let collector = seed as usize % COLLECTORS.len();
        check_same_answer(
            &format!("seed {seed}, {name}"),
            log,
            random.below(LAYOUTS.len()),
            collector,
        );
    }
}

#[test]
fn an_entry_that_begins_with_an_exception_is_no_line_of_a_trace() {
    let recordings = recordings();
    let (name, log) = recordings.iter().find(|(name, _)| name == "deletion-disabled").unwrap();
    for layout in 0..LAYOUTS.len() {
        // The one before the last wraps each line in JSON.
        check_same_answer(name, log, layout, COLLECTORS.len() - 2);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn laws_a_layout_changes_no_run() {
    let mut random = Random::new(2);
    for (story, log) in [
        (Story::recorded("lost-and-found"), "node-1.log"),
        (Story::recorded("rolling-restart"), "node-2.log"),
        (Story::unpack("runs.tar.zst", "killed-in-recovery"), "server.log"),
        (Story::unpack("runs.tar.zst", "started-twice"), "server.log"),
        (Story::circumstance("first-process-dies"), "node-2.log"),
        (Story::circumstance("clock-set-back"), "node-1.log"),
    ] {
        let text = shorten(&story.read(log));
        for layout in 0..LAYOUTS.len() {
            check_same_answer(arg(&story.dir), &text, layout, random.below(COLLECTORS.len()));
        }
    }
}

fn entry(time: &str, text: &str) -> String {
    format!("[{time}] {text} (kafka.Kafka)\n")
}

#[test]
fn the_run_that_was_unfenced_may_be_the_one_that_failed() {
    let story = Story::recorded("first-start");
    let log = shorten(&story.read("node-1.log"));
    let (before, _) =
        log.split_once("INFO [KafkaRaftServer nodeId=1] Kafka Server started").unwrap();
    let registered = before.lines().find(|line| line.contains("registered broker")).unwrap();
    let (time, _) = registered[1..].split_once(']').unwrap();
    let fatal = entry(time, "ERROR Encountered fatal fault: Address already in use");

    let failed =
        format!("{}\n{fatal}", &before[..before.find(registered).unwrap() + registered.len()]);
    for layout in [LAYOUTS[0], STRIMZI] {
        assert_eq!(story.audit_text("cluster", &rewrite(&failed, layout, PLAIN))["failed"], true);
    }
}

#[test]
fn a_registration_shows_the_zone_in_any_layout() {
    let story = Story::circumstance("clock-set-back");
    let log = shorten(&story.read("node-1.log"));
    let first_run = &log[..log.find("INFO Terminating process").unwrap()];
    let registered = first_run.lines().find(|line| line.contains("registered broker")).unwrap();
    let refused = format!(
        "{} WARN Connection to node 7 could not be established (kafka.Kafka)",
        &registered[..25]
    );

    let excerpt = rewrite(&format!("{registered}\n{refused}\n"), STRIMZI, PLAIN);
    let entries = &story.audit_text("cluster", &excerpt)["unexplained"][0]["entries"];
    assert_eq!([&entries["timeZone"], &entries["timeZoneAssumed"]], [&json!("UTC"), &json!(false)]);
}

const GOOD_RUN: [&str; 3] = [
    "INFO Registered signal handlers for TERM, INT, HUP",
    "INFO [BrokerServer id=1] Starting broker",
    "INFO [KafkaRaftServer nodeId=1] Kafka Server started",
];

fn entries(minute: &str, texts: &[&str]) -> Vec<String> {
    let numbered = texts.iter().enumerate();
    numbered.map(|(at, text)| entry(&format!("2026-01-01 {minute}:{at:02},000"), text)).collect()
}

fn endings(log: &str) -> Vec<RunEnding> {
    ServerLog::read(log.as_bytes()).unwrap().runs.iter().map(|run| run.ending).collect()
}

#[test]
fn a_log_with_its_newest_entry_first_is_refused() {
    let mut lines = entries("12:30", &GOOD_RUN);
    let set_back = lines.concat() + &entries("12:10", &GOOD_RUN).concat();
    assert!(kraftlens(["explain", &set_back]).err.contains("no errors"));

    lines.reverse();
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, lines.concat()).unwrap();
    for subject in [&lines.concat(), arg(file.path())] {
        let ran = kraftlens(["explain", subject]);
        assert!(ran.status == 2 && ran.err.contains("newest entry comes first"), "{}", ran.err);
    }
}

#[test]
fn a_reversed_log_is_refused_without_a_date_of_its_own() {
    for (prefix, suffix) in
        [("", ".000 [main]"), ("01 Jan 2026 ", ""), ("2026-01-01T", "Z h k[1]:")]
    {
        let is_read = |times: [&str; 3]| {
            let log = times.map(|time| format!("{prefix}{time}{suffix} INFO Rolled\n")).concat();
            ServerLog::read(log.as_bytes()).is_ok()
        };
        assert!(!is_read(["12:00:09", "12:00:05", "12:00:01"]), "{prefix}");
        assert!(is_read(["12:00:01", "12:00:05", "12:00:09"]), "{prefix}");
    }
    // These may be of three days.
    assert!(ServerLog::read(&b"20:00:00 INFO a\n12:00:00 INFO b\n04:00:00 INFO c"[..]).is_ok());
}

#[test]
fn a_reversed_log_is_refused_by_its_syslog_times() {
    let read_at = |times: &[&str]| {
        let lines = times.iter().map(|time| format!("{time} host kafka[81]: INFO Rolled\n"));
        ServerLog::read(String::from_iter(lines).as_bytes())
    };
    for mut times in [
        ["Jan  1 02:00:00", "Jan  1 07:00:00", "Jan  1 12:00:00", "Jan  1 12:00:00"],
        ["Jan 01 23:59:58", "Jan 01 23:59:59", "Jan 02 00:00:00", "Jan 02 00:00:01"],
        ["déc. 31 23:59:58", "déc. 31 23:59:59", "janv. 01 00:00:00", "janv. 01 00:00:01"],
    ] {
        assert!(read_at(&times).is_ok(), "{times:?}");
        times.reverse();
        let error = read_at(&times).err().unwrap().to_string();
        assert!(error.contains("newest entry comes first"), "{error}");
    }
    // The end of summer time, and an entry that comes a little earlier each day.
    assert!(read_at(&["Oct 25 02:59:58", "Oct 25 02:00:01", "Oct 25 02:00:02"]).is_ok());
    assert!(read_at(&["Jan 01 12:00:09", "Jan 02 12:00:05", "Jan 03 12:00:01"]).is_ok());
}

#[test]
fn a_level_that_a_collector_has_guessed_does_not_split_a_trace() {
    let trace = "java.io.IOException: No space left on device\n\tat kafka.A.b(A.scala:1)";
    let log = entries("12:30", &["ERROR Exiting Kafka due to fatal exception"]).concat() + trace;
    let wrap = |line: &str| json!({"message": line, "level": "error"}).to_string() + "\n";
    assert_eq!(summarize(&String::from_iter(log.lines().map(wrap))), summarize(&log));

    // Here the objects are the entries.
    let own = json!({"message": "Rolled", "level": "INFO"}).to_string() + "\n";
    assert_eq!(read(&(own + &wrap("java.nio was slow"))).len(), 1);
}

#[test]
fn a_jvm_that_exits_on_a_full_heap_ends_its_run() {
    let up = entries("12:30", &GOOD_RUN).concat();
    let error = "java.lang.OutOfMemoryError: Java heap space";
    assert_eq!(endings(&format!("{up}Terminating due to {error}")), [RunEnding::Fatal]);
    assert_eq!(endings(&format!("{up}Aborting due to {error}")), [RunEnding::Fatal]);
    assert_eq!(endings(&format!("{up}{error}")), [RunEnding::Up]);
}

#[test]
fn a_broker_in_zookeeper_mode_starts() {
    let starting = [GOOD_RUN[0], "INFO [KafkaServer id=1] Start processing authorizer futures"];
    let log = entries("12:30", &starting).concat();
    assert_eq!(endings(&log), [RunEnding::Starting]);

    let started = entries("12:31", &["INFO [KafkaServer id=1] started"]).concat();
    assert_eq!(endings(&(log + &started)), [RunEnding::Up]);
}

#[test]
fn only_a_second_process_goes_on_starting_after_a_fatal_error() {
    let failed = [GOOD_RUN[0], GOOD_RUN[1], "ERROR Encountered fatal fault: File too large"];
    let overlaps = |time: &str, text: &str| {
        let log = entries("12:30", &failed).concat() + &entry(&format!("2026-01-01 {time}"), text);
        read(&log)[0].message.map(|message| message.id) == Some("outlived-fatal-error")
    };
    assert!(overlaps("12:30:09,000", GOOD_RUN[2]));

    // The dying process, its shutdown, and an excerpt that lacks the next launch.
    assert!(!overlaps("12:30:02,100", GOOD_RUN[2]));
    assert!(!overlaps(
        "12:30:09,000",
        "INFO [BrokerServer id=1] Transition from STARTED to SHUTTING_DOWN"
    ));
    assert!(!overlaps("12:40:00,000", GOOD_RUN[2]));
}

#[test]
fn the_death_of_another_program_or_node_shows_no_second_process() {
    let starting = entries("12:30", &GOOD_RUN[..2]).concat();
    let started = entry("2026-01-01 12:30:09,000", GOOD_RUN[2]);
    let overlaps = |log: &str| {
        read(log).iter().any(|it| it.message.is_some_and(|it| it.id == "outlived-fatal-error"))
    };
    let tool = "Exception in thread \"main\" joptsimple.UnrecognizedOptionException: zookeeper";
    let killed = "Out of memory: Killed process 99 (java)";
    for death in [tool, killed] {
        assert!(!overlaps(&format!("{starting}{death}\n{started}")), "{death}");
    }
    let up = entries("12:29", &GOOD_RUN).concat();
    assert!(overlaps(&format!("{up}{starting}{killed}\n{started}")));

    // Node 2 may be the one that has died, so the start of node 1 ends nothing.
    let fatal = entry("2026-01-01 12:30:02,000", "ERROR Encountered fatal fault: File too large");
    let shared = format!("{}{starting}{fatal}{started}", starting.replace("id=1", "id=2"));
    assert!(!overlaps(&shared));
    assert_eq!(read(&shared)[0].timing, Timing::Latest);
}

#[test]
fn a_fatal_error_that_may_be_of_either_process_is_not_over() {
    let fatal = "ERROR Encountered fatal fault: Stale file handle";
    let [launch, starting, started] = GOOD_RUN;
    let progress = "INFO [Partition a-0 broker=1] ISR updated to 1,2";
    for (before, after) in [
        (vec![launch, fatal], vec![starting, started]),
        (vec![launch, starting, started, fatal], vec![progress]),
    ] {
        let log =
            [entries("12:10", &GOOD_RUN), entries("12:30", &before), entries("12:31", &after)];
        assert_eq!(read(&log.concat().concat())[0].timing, Timing::Latest, "{after:?}");
    }
}

#[test]
fn a_script_beside_a_running_node_has_not_kept_it_from_starting() {
    let log = entries("12:30", &GOOD_RUN).concat() + "/topics.sh: line 4: nc: command not found\n";
    assert_eq!(read(&log)[0].message.unwrap().id, "script-failed");
    let later = entries("12:31", &["INFO [Partition a-0 broker=1] Log loaded"]).concat();
    assert!(read(&(log + &later)).is_empty());
}

#[test]
fn the_errors_of_a_start_script_count_only_until_kafka_is_launched() {
    let start = "===> Configuring ...\nRunning in KRaft mode...\n";
    assert!(read(start).is_empty());
    for (error, id) in [
        ("CLUSTER_ID is required.", "no-cluster-id-variable"),
        ("environment variable \"KAFKA_PROCESS_ROLES\" is not set", "missing-variable"),
        ("Log directory /data is already formatted. Use --ignore-formatted", "already-formatted"),
    ] {
        let log = format!("{start}{error}\n");
        assert_eq!(read(&log)[0].message.unwrap().id, id);
        assert!(read(&(log + &entries("12:30", &GOOD_RUN).concat())).is_empty(), "{id}");
    }
    let variable = read("KAFKA_NODE_ID is required.").remove(0).subjects.config;
    assert_eq!(variable.as_deref(), Some("KAFKA_NODE_ID"));
}

#[test]
fn the_error_of_the_system_is_shown_and_any_other_cause_gets_the_hint() {
    let explain = |cause: &str| {
        let message = "ERROR Error while appending records to orders-0 in dir /data";
        kraftlens(["explain", &format!("{message}\njava.io.IOException: {cause}")]).out
    };
    for cause in
        ["Transport endpoint is not connected", "Cannot allocate memory", "Invalid argument"]
    {
        let page = explain(cause);
        assert!(page.contains(cause) && !page.contains("--reveal"), "{page}");
    }
    let page = explain("Tr0ub4dor was refused");
    assert!(page.contains("--reveal") && !page.contains("Tr0ub4dor"), "{page}");

    let unknown = run_json(&["explain", "java.io.IOException: /Tr0ub4dor: Broken pipe"]);
    assert_eq!(unknown["failures"][0]["summary"], "java.io.IOException: Broken pipe");
}

#[test]
fn only_the_context_of_a_component_names_the_node_that_logs() {
    let logger =
        |context: &str| read(&format!("ERROR {context} Broken"))[0].logged_by.map(|id| id.0);
    assert_eq!(logger("[SocketServer listenerType=BROKER, nodeId=12]"), Some(12));
    assert_eq!(logger("é [ReplicaFetcher replicaId=3, leaderId=2, fetcherId=0]"), Some(3));
    for other in ["[Voter] with id=1", "[topic id=1]", "[Topic id=x1]", "Key(a, id=1)"] {
        assert_eq!(logger(other), None, "{other}");
    }
}

#[test]
fn unknown_errors_that_differ_only_in_their_values_are_one() {
    let texts = ["ERROR Lost orders-1 (a3F9)", "ERROR Lost clicks-20 (77bQ)", "ERROR Found it"];
    let failures = read(&entries("12:30", &texts).concat());
    assert_eq!(Vec::from_iter(failures.iter().map(|failure| failure.count)), [2, 1]);
}
