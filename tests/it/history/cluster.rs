//! The events and intervals of a cluster. Offsets of samples are those that kafka-dump-log prints.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{
    LogBuilder, T, U, broker, config, controller, feature, partition, partition_change, topic,
};
use crate::support::random_history::{History, LEVELS};
use crate::support::samples;
use kraftlens::internal::base::ids::{Offset, Timestamp, Uuid};
use kraftlens::internal::history::{ClusterHistory, HistoryOptions, IntervalKind};
use kraftlens::internal::image::State;
use kraftlens::internal::log::{BaseSnapshot, Log, LogOptions, Moment};
use kraftlens::internal::record::{RecordBuilder, fields, record};
use serde_json::{Value, json};
use std::path::Path;
use std::sync::Arc;
use tempfile::TempDir;

/// Builds a log batch by batch. Offsets 0 to 6 set up unfenced brokers 1 to 3, `t-0` on all of
/// them, and `t-1` on broker 3 alone.
struct LogScript {
    log: LogBuilder,
}

impl LogScript {
    fn new() -> Self {
        let mut start = vec![feature("metadata.version", 25)];
        start.extend([1, 2, 3].map(|id| registration(id, 1, &[]).set("Fenced", false)));
        start.extend([topic("t", T), partition(T, 0, &[1, 2, 3]), partition(T, 1, &[3])]);
        Self { log: LogBuilder::default() }.batch_at(0, &start)
    }

    /// Appends a batch with a timestamp `seconds` after the start of the log.
    fn batch_at(mut self, seconds: i64, records: &[RecordBuilder]) -> Self {
        self.log.append(Timestamp(1_767_225_600_000 + seconds * 1000), records);
        self
    }

    fn elect(mut self, seconds: i64, leader: i32, voters: &[i32]) -> Self {
        self.log.epoch.0 += 1;
        let voters: Vec<_> = voters.iter().map(|id| fields().set("VoterId", *id)).collect();
        self.batch_at(
            seconds,
            &[record("LeaderChangeMessage", 0).set("LeaderId", leader).set("Voters", voters)],
        )
    }

    /// A controlled restart that takes a minute.
    fn restart(
        self,
        seconds: i64,
        id: i32,
        effects: &[RecordBuilder],
        recovery: &[RecordBuilder],
    ) -> Self {
        self.batch_at(seconds, &[&[flag(id, "InControlledShutdown", 1)], effects].concat())
            .batch_at(seconds + 5, &[flag(id, "Fenced", 1)])
            .batch_at(seconds + 55, &[registration(id, 2, &[])])
            .batch_at(seconds + 60, &[recovery, &[flag(id, "Fenced", -1)]].concat())
    }

    fn write(self) -> TempDir {
        let directory = tempfile::tempdir().unwrap();
        self.log.write(directory.path());
        directory
    }
}

fn registration(id: i32, process: u8, configs: &[(&str, Option<&str>)]) -> RecordBuilder {
    let directory = Uuid([0x50 + u8::try_from(id).unwrap(); 16]);
    let record = broker(id, 0, 25, "a", configs).set("LogDirs", vec![directory]);
    record.set("IncarnationId", Uuid([process; 16])).set("Fenced", true)
}

fn flag(id: i32, name: &str, value: i8) -> RecordBuilder {
    record("BrokerRegistrationChangeRecord", 1)
        .set("BrokerId", id)
        .set("BrokerEpoch", 10i64)
        .set(name, value)
}

fn leader(partition: i32, leader: i32) -> RecordBuilder {
    partition_change(partition).set("Leader", leader)
}

fn no_op() -> RecordBuilder {
    record("NoOpRecord", 0)
}

fn open(path: &Path) -> Arc<Log> {
    Arc::new(
        Log::open(
            path,
            &LogOptions { base: BaseSnapshot::EarliestWithDeleted, ..LogOptions::default() },
        )
        .unwrap(),
    )
}

fn read(path: &Path) -> ClusterHistory {
    ClusterHistory::replay(&open(path), &HistoryOptions::default(), &()).unwrap()
}

/// Formats each event after the setup records of a [`LogScript`] as `event object`.
fn lines(script: LogScript) -> Vec<String> {
    let history = read(script.write().path());
    let events = history.events.iter().filter(|event| event.start.offset.0 > 6);
    events
        .map(|event| {
            format!("{} {}", event.kind_name(), event.selector_text().unwrap_or_default())
                .trim()
                .to_owned()
        })
        .collect()
}

/// The `columns` of each row of `history -o jsonl`.
fn rows(path: &Path, args: &[&str], columns: &[&str]) -> Value {
    let ran = kraftlens([&["history", arg(path), "-o", "jsonl"], args].concat());
    assert!(ran.status < 2, "{}", ran.err);
    let rows = ran.out.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let rows = rows.filter(|row| row["gap"].is_null());
    rows.map(|row| columns.iter().map(|column| row[column].clone()).collect::<Value>()).collect()
}

fn last_healthy(script: LogScript) -> Option<i64> {
    kraftlens::internal::history::find_last_healthy(&open(script.write().path()), &())
        .map(|offset| offset.0)
}

#[test]
fn real_shutdown_has_events_and_effects() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    assert_eq!(
        rows(&path, &["--from", "159"], &["offset", "event", "object", "moved", "offline"]),
        json!([
            [159, "broker-shutting-down", "broker:3", 4, 1],
            [177, "broker-stopped", "broker:3", 0, 0],
            [186, "voter-removed", "voter:3003", 0, 0],
            [195, "controller-unregistered", "controller:3003", 0, 0],
            [197, "broker-shutting-down", "broker:1", 4, 1],
            [213, "broker-shutting-down", "broker:2", 0, 17],
            [231, "broker-stopped", "broker:1", 0, 0],
            [232, "broker-stopped", "broker:2", 0, 0],
        ])
    );
    assert_eq!(
        kraftlens::internal::history::find_last_healthy(&open(&path), &()),
        Some(Offset(158))
    );
}

#[test]
fn effects_within_one_second_go_to_right_broker() {
    // Kafka writes the partition changes before the fencing record, and large sets of them in
    // separate batches.
    let script = LogScript::new()
        .batch_at(10, &[leader(0, 2), flag(1, "Fenced", 1)])
        .batch_at(10, &[leader(1, -1)])
        .batch_at(10, &[flag(3, "Fenced", 1)])
        .batch_at(70, &[leader(1, 3), flag(3, "Fenced", -1)])
        .batch_at(100, &[no_op()]);
    let columns =
        ["offset", "object", "moved", "offline", "online", "offlineMs", "durationMs", "ongoing"];
    assert_eq!(
        rows(script.write().path(), &["--from", "7"], &columns),
        json!([
            [7, "broker:1", 1, 0, 0, null, 90_000, true],
            [9, "broker:3", 0, 1, 0, 60_000, 60_000, false],
            [11, "broker:3", 0, 0, 1, null, null, false],
        ])
    );
}

#[test]
fn unexplained_election_is_separate_event() {
    let unrelated =
        LogScript::new().batch_at(10, &[leader(0, 2)]).batch_at(10, &[flag(3, "Fenced", 1)]);
    assert_eq!(lines(unrelated), ["partitions-changed partition:t-0", "broker-down broker:3"]);
    let too_early =
        LogScript::new().batch_at(10, &[leader(0, 2)]).batch_at(20, &[flag(1, "Fenced", 1)]);
    assert_eq!(lines(too_early), ["partitions-changed partition:t-0", "broker-down broker:1"]);
}

#[test]
fn rolling_restart_folds_into_one_event() {
    let script = || {
        LogScript::new()
            .restart(100, 1, &[leader(0, 2)], &[])
            .batch_at(400, &[leader(0, 1)])
            .restart(500, 3, &[leader(1, -1)], &[leader(1, 3)])
    };
    assert_eq!(lines(script()), ["rolling-restart"]);
    let history = read(script().write().path());
    let rolling = history.events.last().unwrap();
    assert_eq!(rolling.duration.unwrap().ms, 460_000);
    assert_eq!(rolling.effects.offline_names(), ["t-1"]);
    assert_eq!(rolling.effects.offline_duration().unwrap().ms, 60_000);
    assert_eq!(
        Vec::from_iter(rolling.children.iter().map(|child| child.children.len())),
        [4, 0, 4]
    );

    let crash = script()
        .batch_at(600, &[flag(2, "Fenced", 1)])
        .batch_at(610, &[registration(2, 2, &[]), flag(2, "Fenced", -1)]);
    assert_eq!(lines(crash)[..2], ["rolling-restart", "broker-down broker:2"]);
    let hours_apart = LogScript::new().restart(100, 1, &[], &[]).restart(10_000, 2, &[], &[]);
    assert_eq!(lines(hours_apart), ["restart broker:1", "restart broker:2"]);
}

#[test]
fn node_events_keep_order_within_one_second() {
    let down = |id| flag(id, "Fenced", 1);
    let up = |id| flag(id, "Fenced", -1);
    let flapping = LogScript::new().batch_at(10, &[down(2), up(2), down(2)]);
    assert_eq!(
        lines(flapping),
        ["broker-down broker:2", "broker-up-again broker:2", "broker-down broker:2"]
    );
    assert_eq!(
        lines(LogScript::new().batch_at(10, &[down(1), down(2), up(1), up(2)])),
        ["group", "group"]
    );
    let history = read(&samples().join("marked-controllers/static-quorum-log"));
    let last: Vec<_> = history.events.iter().rev().take(3).map(|event| event.kind_name()).collect();
    assert_eq!(
        last,
        ["controller-decommissioned", "controller-returned", "controller-decommissioned"]
    );
}

/// A broker that leads no partition stops with a single record, like one that crashes.
#[test]
fn clean_shutdown_file_distinguishes_stop_from_crash() {
    let case = crate::support::project()
        .join("tests/data/cases/brokers/unfinished-shutdown/clean-without-topics");
    assert_eq!(read(&case).events.last().unwrap().kind_name(), "broker-stopped");
}

#[test]
fn controller_lifecycle_has_every_event() {
    let unregister = |id: i32| record("UnregisterControllerRecord", 0).set("ControllerId", id);
    let script = LogScript::new()
        .elect(1, 7, &[7])
        .batch_at(10, &[controller(8, 0, false)])
        .elect(100, 7, &[7, 8])
        .elect(200, 7, &[7])
        .batch_at(
            300,
            &[
                controller(8, 0, true),
                controller(8, 0, true),
                controller(8, 0, false),
                unregister(8),
            ],
        )
        .batch_at(400, &[unregister(8), controller(8, 0, true)]);
    let mut events = lines(script);
    events.retain(|line| line.ends_with(":8"));
    let expected = [
        "controller-registered",
        "voter-added",
        "voter-removed",
        "controller-decommissioned",
        "controller-returned",
        "controller-unregistered",
        "controller-unregistered-unknown",
        "controller-decommissioned",
    ];
    assert_eq!(Vec::from_iter(events.iter().map(|line| line.split(' ').next().unwrap())), expected);
}

#[test]
fn restart_shows_changed_static_configs() {
    let configs = |threads, password| {
        [("num.io.threads", Some(threads)), ("ssl.key.password", Some(password))]
    };
    let script = LogScript::new()
        .batch_at(10, &[registration(1, 2, &configs("8", "hush-1"))])
        .batch_at(20, &[registration(1, 3, &configs("8", "hush-1"))])
        .batch_at(30, &[registration(1, 4, &configs("2", "hush-2"))]);
    assert_eq!(
        rows(
            script.write().path(),
            &["--from", "8", "--only", "static-configs"],
            &["offset", "object", "before", "after"]
        ),
        json!([
            [9, "broker:1", null, null],
            [9, "static-config:1/num.io.threads", "8", "2"],
            [9, "static-config:1/ssl.key.password", "[redacted]", "[redacted]"],
        ])
    );
    // In the demo the brokers start reporting static configs at 11:05, which is neither a restart
    // nor a change.
    let demo = samples().join("demo/controller-3001");
    assert_eq!(rows(&demo, &["--to", "12:00", "--only", "brokers"], &["event"]), json!([]));
}

#[test]
fn selection_keeps_causes_of_selected_objects() {
    let script = LogScript::new()
        .batch_at(
            5,
            &[topic("u", U), config(2, "u", "retention.ms", Some("1")), partition(U, 0, &[2])],
        )
        .batch_at(10, &[leader(1, -1), flag(3, "Fenced", 1)])
        .batch_at(20, &[leader(0, -1).set("TopicId", U), flag(2, "Fenced", 1)])
        .batch_at(30, &[record("RemoveTopicRecord", 0).set("TopicId", U)])
        .write();
    let select = |args: &[&str]| {
        rows(script.path(), &[&["--from", "7"], args].concat(), &["event", "offline"])
    };
    let topic_u_events = json!([
        ["topic-created", 0],
        ["config-added", 0],
        ["broker-down", 1],
        ["topic-deleted", 0],
        ["config-removed", 0]
    ]);
    assert_eq!(select(&["--only", "topic:u"]), topic_u_events);
    assert_eq!(select(&["--only", "broker:3"]), json!([["broker-down", 1]]));
    assert_eq!(select(&["--ignore", "topic:u"]), json!([["broker-down", 1], ["broker-down", 0]]));
    assert_eq!(kraftlens(["history", arg(script.path()), "--only", "topic:v"]).status, 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn csv_matches_json_rows() {
    let demo = samples().join("demo/controller-3001");
    for (args, first) in [(&[][..], "time"), (&["--intervals"], "start"), (&["/image"], "time")] {
        let csv = kraftlens([&["history", arg(&demo), "-o", "csv"], args].concat()).out;
        let header: Vec<&str> = csv.lines().next().unwrap().split(',').collect();
        let json = rows(&demo, args, &header);
        let times = json.as_array().unwrap().iter().map(|row| row[0].as_str().unwrap_or_default());
        assert!(
            csv.lines()
                .filter(|line| !line.contains(",gap,"))
                .map(|line| line.split(',').next().unwrap())
                .eq([first].into_iter().chain(times))
        );
        let is_filled =
            |column: usize| json.as_array().unwrap().iter().any(|row| !row[column].is_null());
        // The demo has no quota for a client id, and no gap.
        assert!(
            (0..header.len())
                .filter(|it| !["clientId", "notBefore"].contains(&header[*it]))
                .all(is_filled),
            "{header:?}"
        );
    }
}

#[test]
fn silence_and_missing_records_are_unknown_intervals() {
    let mut script = LogScript::new()
        .elect(1, 7, &[7])
        .batch_at(2, &[no_op()])
        .elect(5, 8, &[7])
        .batch_at(6, &[no_op()]);
    script = script.elect(1006, 7, &[7]);
    script.log.end.0 += 10;
    let directory = script.batch_at(1100, &[no_op()]).write();
    assert_eq!(
        rows(
            directory.path(),
            &["--intervals", "--from", "8", "--only", "epoch-leaders"],
            &["interval", "durationMs"]
        ),
        json!([
            ["leader", 1000],
            ["no-leader", 3000],
            ["leader", 1000],
            ["no-leader", 1_000_000],
            ["unknown", 1_000_000],
            ["leader", 0],
            ["unknown", 94_000]
        ])
    );
}

#[test]
fn last_healthy_precedes_final_problems() {
    let down = |id| flag(id, "Fenced", 1);
    let up = |id| flag(id, "Fenced", -1);
    assert_eq!(last_healthy(LogScript::new().batch_at(10, &[down(1), up(1)])), Some(8));
    let later_outage = LogScript::new()
        .batch_at(10, &[down(1), up(1), no_op()])
        .batch_at(20, &[leader(1, -1), down(3)]);
    assert_eq!(last_healthy(later_outage), Some(9));
    let overlapping =
        LogScript::new().batch_at(10, &[down(1)]).batch_at(20, &[down(2)]).batch_at(30, &[up(1)]);
    assert_eq!(last_healthy(overlapping), Some(6));
    let slow_follower = || {
        LogScript::new()
            .batch_at(5, &[no_op()])
            .batch_at(10, &[partition_change(0).set("Isr", vec![1, 3])])
    };
    assert_eq!(last_healthy(slow_follower()), Some(7));
    assert_eq!(last_healthy(slow_follower().batch_at(9000, &[leader(1, -1), down(3)])), Some(8));
    let never_up =
        LogScript { log: LogBuilder::default() }.batch_at(0, &[no_op(), registration(1, 1, &[])]);
    assert_eq!(last_healthy(never_up), None);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn ongoing_intervals_match_final_state() {
    let directory = tempfile::tempdir().unwrap();
    let mut checked = 0;
    for seed in 0..LEVELS.count() as u64 {
        let path = directory.path().join(seed.to_string());
        History::new(seed).write(&path);
        let log = open(&path);
        let history = read(&path);
        let image = State::read(Arc::clone(&log)).image().clone();
        assert_eq!(
            history.offline_counts.last().map_or(0, |(_, count)| *count),
            image.topics().partition_counts().offline as u64,
            "{seed}"
        );
        let open = || history.intervals.iter().filter(|interval| interval.is_ongoing);
        assert_eq!(
            open().any(|one| one.kind_name() == "offline"),
            image.topics().partition_counts().offline > 0,
            "{seed}"
        );
        assert_eq!(
            open().any(|one| one.kind_name() == "out-of-sync"),
            image.topics().partition_counts().under_replicated > 0,
            "{seed}"
        );
        for (id, broker) in image.cluster().brokers() {
            let broker_intervals = open().filter(|one| {
                matches!(one.kind, IntervalKind::Broker { id: broker_id, .. }
                    if broker_id == *id)
            });
            let is_up = !broker.fenced && !broker.in_controlled_shutdown;
            assert_eq!(
                Vec::from_iter(broker_intervals.map(|one| one.kind_name() == "broker-up")),
                [is_up],
                "{seed}"
            );
            checked += 1;
        }
        assert!(history.intervals.iter().all(|one| one.start.offset <= one.end.offset), "{seed}");
    }
    assert!(checked > 50, "{checked}");
}

/// A copy of a real directory whose log begins at 4635, and whose `*.deleted` files go back to
/// offset 0.
pub(crate) fn copy_of_retained_log(keep: impl Fn(&str) -> bool) -> TempDir {
    let copy = tempfile::tempdir().unwrap();
    let original = samples().join("kafka-4.3.1-dynamic/controller-3001/__cluster_metadata-0");
    for entry in std::fs::read_dir(original).unwrap().map(Result::unwrap) {
        if keep(entry.file_name().to_str().unwrap()) {
            std::fs::copy(entry.path(), copy.path().join(entry.file_name())).unwrap();
        }
    }
    copy
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn deleted_files_are_used_where_they_connect() {
    let start_offset = |copy: &TempDir| read(copy.path()).replayed_range.unwrap().0.offset.0;
    let all = copy_of_retained_log(|_| true);
    assert_eq!(start_offset(&all), 0);
    assert_eq!(start_offset(&copy_of_retained_log(|name| !name.contains("2478.log"))), 3531);
    assert_eq!(start_offset(&copy_of_retained_log(|name| !name.ends_with(".log.deleted"))), 4835);
    let none = copy_of_retained_log(|name| !name.ends_with(".deleted"));
    assert_eq!(start_offset(&none), 6489);
    assert!(kraftlens(["history", arg(all.path())]).err.contains("*.deleted"));
    assert!(!kraftlens(["history", arg(none.path())]).err.contains("*.deleted"));

    // The state at an offset equals the snapshot that Kafka took there.
    let snapshot = all.path().join("00000000000000002278-0000000001.checkpoint.deleted");
    let ran = kraftlens(["diff", arg(&snapshot), arg(all.path()), "--to", "2277"]);
    assert_eq!(ran.status, 0, "{}{}", ran.out, ran.err);
    let at =
        |offset| LogOptions { at: Some(Moment::Offset(Offset(offset))), ..LogOptions::default() };
    assert!(Log::open(all.path(), &at(7000)).unwrap().deleted_files_note().is_none());
    assert!(Log::open(none.path(), &at(2277)).is_err());

    // Broker 3 went down in the first live segment. Without that, its outage must not hide the
    // later shutdown of the other brokers.
    let healthy = |copy: &TempDir| {
        kraftlens::internal::history::find_last_healthy(&open(copy.path()), &()).unwrap().0
    };
    let later =
        copy_of_retained_log(|name| !name.ends_with(".deleted") && !name.ends_with("4635.log"));
    assert_eq!([&all, &none, &later].map(healthy), [5274, 5274, 6569]);

    let damaged = all.path().join("00000000000000001224.log.deleted");
    let mut bytes = std::fs::read(&damaged).unwrap();
    bytes[50_000] ^= 1;
    std::fs::write(damaged, bytes).unwrap();
    assert_eq!(start_offset(&all), 2928);
    assert!(open(all.path()).defects().stored().is_empty());
}

/// Each process of broker 2 registers three times. The first process counts as the registration,
/// not as a start.
#[test]
fn repeated_registrations_of_one_process_are_one_start() {
    for (name, starts) in [("two-starts", 1), ("six-starts", 5)] {
        let dir = crate::support::case("brokers/several-registrations-per-start").join(name);
        let ran = kraftlens(["history", arg(&dir), "-v", "-o", "csv"]);
        assert_eq!(ran.out.matches(",broker-started,").count(), starts, "{}", ran.out);
    }
}

#[test]
fn writes_are_refused_while_the_isr_is_below_its_minimum() {
    let isr = |brokers: &[i32]| partition_change(0).set("Isr", brokers.to_vec());
    let directory = LogScript::new()
        .batch_at(10, &[config(4, "", "min.insync.replicas", Some("2"))])
        .batch_at(20, &[isr(&[1, 2])])
        .batch_at(30, &[isr(&[1])])
        .batch_at(45, &[isr(&[1, 2])])
        .batch_at(50, &[config(2, "t", "min.insync.replicas", Some("3"))])
        .batch_at(70, &[config(2, "t", "min.insync.replicas", None)])
        .batch_at(80, &[isr(&[1])])
        .batch_at(85, &[record("RemoveTopicRecord", 0).set("TopicId", T)])
        .batch_at(99, &[no_op()])
        .write();

    // t-1 has one replica, and Kafka never asks for more than there are.
    let answer = run_json(&["history", arg(directory.path())]);
    let refused =
        items(&answer["intervals"]).iter().filter(|it| it["interval"] == "writes-refused");
    let found: Value =
        refused.map(|it| json!([it["durationMs"], it["partitions"], it["topics"]])).collect();
    assert_eq!(found, json!([[15_000, 1, ["t"]], [20_000, 1, ["t"]], [5000, 1, ["t"]]]));
}

#[test]
fn minimum_in_server_properties_refuses_writes_too() {
    let isr = |brokers: &[i32]| partition_change(0).set("Isr", brokers.to_vec());
    let directory =
        LogScript::new().batch_at(30, &[isr(&[1])]).batch_at(45, &[isr(&[1, 2])]).write();
    let file = tempfile::NamedTempFile::new().unwrap();

    for (minimum, expected) in [(2, json!([15_000])), (1, json!([]))] {
        std::fs::write(&file, format!("node.id=1\nmin.insync.replicas={minimum}\n")).unwrap();
        let answer =
            run_json(&["history", arg(directory.path()), "--server-properties", arg(file.path())]);
        let refused =
            items(&answer["intervals"]).iter().filter(|it| it["interval"] == "writes-refused");
        let durations: Value = refused.map(|it| it["durationMs"].clone()).collect();
        assert_eq!(durations, expected);
    }

    // An empty answer does not mean that all writes succeeded.
    let args = ["history", arg(directory.path()), "--intervals", "--only=writes-refused"];
    assert!(kraftlens(args).err.contains("--only offline"));
    assert!(!kraftlens([&args[..], &["--only=offline"]].concat()).err.contains("--only offline"));
}

#[test]
fn random_histories_agree_with_their_tables() {
    let mut refusing_count = 0;
    for seed in 0..8 {
        let directory = tempfile::tempdir().unwrap();
        History::new(seed).write(directory.path());
        let path = arg(directory.path());
        let table = run_json(&["list", "partitions", path]);
        let refuses = items(&table["rows"]).iter().any(|row| {
            row["offline"] == false
                && row["underMinIsr"] == true
                && row["isrCount"].as_u64() < row["replicaCount"].as_u64()
        });
        let intervals = read(directory.path()).intervals;
        assert_eq!(
            intervals.iter().any(|it| it.is_ongoing && it.kind_name() == "writes-refused"),
            refuses,
            "{seed}"
        );
        refusing_count += usize::from(refuses);

        // Other topics are applied in bulk for a plain name, but not for a pattern.
        if let Some(name) = table["rows"][0]["topic"].as_str() {
            let [plain, pattern] = [format!("topic:{name}"), format!("topic:{{{name},{name}}}")]
                .map(|object| {
                    kraftlens(["records", path, &object, "--changes", "-o", "jsonl"]).out
                });
            assert_eq!(plain, pattern, "{seed}");
        }
    }
    assert!(refusing_count > 0);
}

#[test]
fn a_partition_waits_for_its_last_replica_in_sync_not_its_first_leader() {
    let directory = LogScript::new()
        .batch_at(10, &[leader(0, 2).set("Isr", vec![2]), flag(1, "Fenced", 1)])
        .batch_at(20, &[leader(0, -1), flag(2, "Fenced", 1)])
        .write();

    let diff =
        kraftlens(["diff", arg(directory.path()), "--from", "6", "--only", "partitions"]).out;
    assert!(diff.contains("broker 2") && !diff.contains("broker 1"), "{diff}");
}

#[test]
fn only_a_move_between_two_disks_is_an_event() {
    let assign = |directory: Uuid| {
        record("PartitionChangeRecord", 1)
            .set("TopicId", T)
            .set("PartitionId", 1)
            .set("Directories", vec![directory])
    };
    let directory = LogScript::new()
        .batch_at(10, &[assign(Uuid::UNASSIGNED)])
        .batch_at(20, &[assign(Uuid([0x53; 16]))])
        .batch_at(30, &[assign(Uuid([0x63; 16]))])
        .batch_at(40, &[assign(Uuid::LOST)])
        .write();

    let events = read(directory.path()).events;
    let moves = events.iter().filter(|event| event.effects.directory_moves > 0);
    assert_eq!(Vec::from_iter(moves.map(|event| event.start.offset)), [Offset(9)]);
}

#[test]
fn the_same_value_is_no_change_and_a_deletion_ends_a_lifetime() {
    let set = |value| [config(2, "t", "retention.ms", value)];
    let directory = LogScript::new()
        .batch_at(10, &set(Some("1")))
        .batch_at(20, &set(None))
        .batch_at(30, &set(Some("1")))
        .batch_at(40, &set(Some("2")))
        .batch_at(50, &set(Some("2")))
        .write();

    for (kind, created) in
        [("configs", "2026-01-01T00:00:30.000Z"), ("topics", "2026-01-01T00:00:00.000Z")]
    {
        let table = run_json(&["list", kind, arg(directory.path())]);
        assert_eq!(table["rows"][0]["created"], created);
        assert_eq!(table["rows"][0]["changed"], "2026-01-01T00:00:40.000Z");
    }
}

#[test]
fn a_duration_is_true_of_each_partition() {
    let offline_until = |seconds: i64| {
        let script = LogScript::new()
            .batch_at(10, &[leader(0, -1), leader(1, -1)])
            .batch_at(70, &[leader(0, 1)])
            .batch_at(seconds, &[leader(1, 3)])
            .batch_at(900, &[no_op()]);
        let dir = script.write();
        [&[][..], &["--intervals"]]
            .map(|args| kraftlens([&["history", arg(dir.path())], args].concat()).out)
    };
    for answer in offline_until(70) {
        assert!(answer.contains("offline for 1m"), "{answer}");
    }
    for answer in offline_until(610) {
        assert!(answer.contains("offline for up to 10m"), "{answer}");
    }
}

#[test]
fn a_replica_that_returns_to_the_isr_has_a_duration() {
    let isr = |ids: &[i32]| partition_change(0).set("Isr", ids.to_vec());
    // The first return comes before the departure has stopped waiting for a cause.
    let script = LogScript::new()
        .batch_at(10, &[isr(&[1, 3])])
        .batch_at(11, &[isr(&[1, 3, 2])])
        .batch_at(1000, &[isr(&[1, 2])])
        .batch_at(1020, &[no_op()]);
    assert_eq!(
        rows(script.write().path(), &["--from", "7"], &["summary"]),
        json!([
            ["broker 2 left the ISR of t-0 for 1s"],
            ["broker 3 left the ISR of t-0 for 20s so far"]
        ])
    );
}

#[test]
fn only_the_election_of_another_replica_is_unclean() {
    let change = || partition_change(0);
    for (elected, is_unclean) in [(1, false), (2, true)] {
        let offline = change().set("Isr", Vec::<i32>::new()).set("LastKnownElr", vec![1]);
        let election = change().set("Isr", vec![elected]).set("LeaderRecoveryState", 1i8);
        let dir = LogScript::new()
            .batch_at(10, &[offline.set("Leader", -1)])
            .batch_at(20, &[election.set("Leader", elected)])
            .write();
        let path = arg(dir.path());

        let events = rows(dir.path(), &["--from", "8"], &["unclean"]);
        assert_eq!(events, json!([[u8::from(is_unclean)]]));
        let diff = run_json(&["diff", path, "--from", "6"]);
        let has_risk = items(&diff["risks"]).iter().any(|it| it["code"] == "unclean-election");
        assert_eq!(has_risk, is_unclean);
        assert_eq!(kraftlens(["cat", path, "t-0"]).out.contains("may be lost"), is_unclean);
        assert_eq!(kraftlens(["audit", path]).out.contains("recovering-partition"), is_unclean);
    }
}

#[test]
fn an_outage_after_a_crash_is_a_lower_bound() {
    let back = [leader(1, 3), flag(3, "Fenced", -1)];
    let crash =
        LogScript::new().batch_at(1, &[leader(1, -1), flag(3, "Fenced", 1)]).batch_at(9, &back);
    let restart = LogScript::new().restart(1, 3, &[leader(1, -1)], &[leader(1, 3)]);
    for (script, is_lower_bound) in [(crash, true), (restart, false)] {
        let dir = script.write();
        for option in ["-v", "--intervals"] {
            let out = kraftlens(["history", arg(dir.path()), option]).out;
            assert_eq!(out.contains("offline for at least"), is_lower_bound, "{out}");
        }
    }
}

#[test]
fn a_broker_is_not_blamed_for_new_replicas() {
    let shrink = leader(0, 2)
        .set("Replicas", vec![2, 3])
        .set("Isr", vec![2, 3])
        .set("Directories", vec![Uuid::ZERO; 2]);
    let script =
        |change| LogScript::new().batch_at(1, &[change]).batch_at(2, &[flag(1, "Fenced", 1)]);
    assert_eq!(lines(script(shrink)), ["partitions-changed partition:t-0", "broker-down broker:1"]);
    assert_eq!(lines(script(leader(0, 2))), ["broker-down broker:1"]);
}

#[test]
fn a_broker_that_was_never_fenced_was_down_all_the_same() {
    let dir = LogScript::new()
        .batch_at(10, &[registration(1, 2, &[])])
        .batch_at(12, &[flag(1, "Fenced", -1)])
        .write();
    let intervals =
        rows(dir.path(), &["broker:1", "--intervals"], &["interval", "durationIsLowerBound"]);
    assert_eq!(intervals[1], json!(["broker-down", true]));
    let events =
        rows(dir.path(), &["--from", "7"], &["event", "durationMs", "durationIsLowerBound"]);
    assert_eq!(events[0], json!(["broker-started-uncleanly", 2000, true]));
}

#[test]
fn missing_records_may_hide_a_controlled_shutdown() {
    let mut script = LogScript::new();
    script.log.end.0 += 10;
    let events = lines(script.batch_at(10, &[registration(1, 2, &[])]));
    assert_eq!(events, ["missing", "broker-started broker:1"]);
}

#[test]
fn only_a_broker_with_a_replica_shares_refused_writes() {
    let isr = |ids: &[i32]| partition_change(0).set("TopicId", U).set("Isr", ids.to_vec());
    for (replicas, severity) in [(&[1, 2][..], json!(null)), (&[1, 2, 3], json!("error"))] {
        let dir = LogScript::new()
            .batch_at(1, &[topic("u", U), partition(U, 0, replicas)])
            .batch_at(2, &[config(2, "u", "min.insync.replicas", Some("2"))])
            .batch_at(10, &[flag(3, "InControlledShutdown", 1), isr(&[1, 2])])
            .batch_at(20, &[isr(&[1])])
            .write();
        let events = rows(dir.path(), &["broker:3", "--from", "7"], &["severity"]);
        assert_eq!(events, json!([[severity]]));
    }
}

/// `doomed` got `retention.bytes` at offset 48. `invoices` never had a config.
#[test]
fn hidden_configs_of_a_deleted_topic_are_not_denied() {
    for (sample, topic, had_none) in [
        ("kafka-4.4.0-dynamic/controller-3001", "doomed", false),
        ("demo/controller-3001", "invoices", true),
    ] {
        let path = samples().join(sample);
        let ran = kraftlens(["history", arg(&path), &format!("partition:{topic}-0")]);
        assert!(ran.out.contains(&format!("topic {topic} deleted")), "{}", ran.out);
        assert_eq!(ran.out.contains("no configs"), had_none, "{}", ran.out);
    }
}
