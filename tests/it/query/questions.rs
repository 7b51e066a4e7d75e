//! Questions that take one command. The facts of `aged` are in its README.

use super::rows;
use crate::cli::{arg, kraftlens, run_json};
use crate::support::builder::{
    LogBuilder, T, U, WRITE_TIME, broker, cluster, config, feature, partition, partition_change,
    producer_ids, topic, write,
};
use crate::support::{has_facts, sweep};
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::path::Path;

const WHOLE: &str = "sample-snapshots/aged/whole";
const KEPT: &str = "sample-snapshots/aged/kept";
const DEMO: &str = "sample-snapshots/demo/controller-3001";

/// Options are separated by spaces. The condition comes last, after ` where `.
fn command<'a>(name: &'a str, path: &'a str, options: &'a str) -> Vec<&'a str> {
    let (options, condition) = options.split_once("where ").unwrap_or((options, ""));
    let mut args = vec![name, path];
    args.extend(options.split_whitespace());
    if !condition.is_empty() {
        args.extend(["--where", condition]);
    }
    args
}

fn history(path: &str, options: &str) -> Value {
    rows(&command("history", path, options)).into()
}

fn gate(path: &str, options: &str) -> i32 {
    kraftlens([&command("history", path, options)[..], &["--fail-on-match"]].concat()).status
}

fn fencing(broker: i32, is_fenced: bool) -> RecordBuilder {
    record("BrokerRegistrationChangeRecord", 0)
        .set("BrokerId", broker)
        .set("BrokerEpoch", 10i64)
        .set("Fenced", if is_fenced { 1i8 } else { -1i8 })
}

/// Broker 1 holds 150 partitions of `big`, and then `late-0`. It is down twice, for 10 and 20
/// seconds. In the end, broker 2 goes down without any outage.
fn write_outages(dir: &Path) {
    let mut log = LogBuilder::default();
    let at = |seconds: i64| Timestamp(WRITE_TIME.0 + seconds * 1000);
    let mut records = vec![feature("metadata.version", 29), broker(1, 3, 33, "a", &[])];
    records.extend([broker(2, 3, 33, "b", &[]), topic("big", T)]);
    records.extend((0..150).map(|id| partition(T, id, &[1])));
    records.extend([topic("late", U), partition(U, 0, &[1]), partition(U, 1, &[2, 1])]);
    log.append(at(0), &records);
    log.append(at(1), &[producer_ids(1000), producer_ids(2000).set("BrokerId", 2)]);

    for (seconds, leader) in [(100, -1), (110, 1), (200, -1), (220, 1)] {
        let mut records =
            Vec::from_iter((0..150).map(|id| partition_change(id).set("Leader", leader)));
        records.extend([
            partition_change(0).set("TopicId", U).set("Leader", leader),
            fencing(1, leader < 0),
        ]);
        log.append(at(seconds), &records);
    }
    log.append(at(300), &[partition_change(1).set("TopicId", U).set("Leader", 1)]);
    log.append(at(400), &[fencing(2, true)]);
    log.write(dir);
}

#[test]
fn a_query_sees_every_partition() {
    let dir = tempfile::tempdir().unwrap();
    write_outages(dir.path());
    let path = arg(dir.path());

    for condition in ["big-149 in partitionNames", "late in topics"] {
        let events = history(path, &format!("--count-by event where offline > 0 and {condition}"));
        assert_eq!(events, json!([{"event": "broker-down", "count": 2}]), "{condition}");
    }
    let intervals = history(path, "--intervals --count-by interval where late-0 in partitionNames");
    assert_eq!(intervals[0]["count"], 2);
    assert_eq!(gate(path, "where big-150 in partitionNames"), 0);

    // The usual JSON still has only the first 100.
    let events = history(path, "-n 1 where big-149 in partitionNames");
    assert_eq!(events[0]["partitionNames"].as_array().unwrap().len(), 100);
}

#[test]
fn downtime_is_added_up_by_topic_and_by_cause() {
    let dir = tempfile::tempdir().unwrap();
    write_outages(dir.path());
    let path = arg(dir.path());
    let total = |options: &str| {
        history(path, &format!("--intervals --sum durationMs {options} where interval = offline"))
    };

    // Kafka notices a crash only after a timeout.
    let inexact = json!({"durationMs": "at-least"});
    assert_eq!(
        total("--count-by causeObject"),
        json!([{"causeObject": "broker:1", "count": 2, "durationMs": 30_000, "inexact": inexact}])
    );
    assert_eq!(total("--count-by topics --sort -topics -n 1")[0]["topics"], "late");
    assert_eq!(total("--from 2023-11-14T22:16:45Z")[0]["durationMs"], 15_000);

    // The broker was down at the same time, which counts once.
    let both = "--intervals --sum durationMs where interval in (offline, broker-down)";
    assert_eq!(history(path, both)[0]["durationMs"], 30_000);
    assert!(kraftlens(command("history", path, both)).out.contains(">=30s"));

    assert_eq!(gate(path, "--intervals where interval = offline and durationMs > 15s"), 1);
    assert_eq!(gate(path, "--intervals where interval = offline and durationMs > 1m"), 2);
    assert_eq!(gate(path, "--intervals where interval = offline and durationMs < 5s"), 0);
}

#[test]
fn changes_say_who_led_and_who_got_a_producer_id() {
    let dir = tempfile::tempdir().unwrap();
    write_outages(dir.path());
    let path = arg(dir.path());

    for (id, node) in [(0, 1), (999, 1), (1000, 2)] {
        let condition = format!("field = nextProducerId and before <= {id} and after > {id}");
        let found = history(path, &format!("--changes --columns node where {condition}"));
        assert_eq!(found, json!([{"node": node}]), "{id}");
    }

    let leaders =
        "--changes --columns after where field = leader and topic = late and partition = 0";
    assert_eq!(
        history(path, leaders),
        json!([1, -1, 1, -1, 1].map(|id| json!({"after": (id > 0).then_some(id)})))
    );
    for offline in ["is null", "= -1", "= none"] {
        let outages =
            format!("late --changes --count-by field where field = leader and after {offline}");
        assert_eq!(history(path, &outages)[0]["count"], 2, "{offline}");
    }
    let in_epoch =
        "partition:late-1 --changes --columns leader where field = leaderEpoch and after = 1";
    assert_eq!(history(path, in_epoch), json!([{"leader": 1}]));

    // An ISR is a set, and replicas are not.
    let lists = "--changes --columns field where topic = late and after = (1, 2)";
    assert_eq!(history(path, lists), json!([{"field": "isr"}]));

    let election = &history(path, "where event = partitions-changed")[0];
    assert_eq!(election["newLeaders"], json!([1]));
    assert_eq!(election["summary"], "late-1 gets a new leader (broker 1)");
}

#[test]
fn a_real_history_answers_as_its_story_says() {
    let moved = "--changes --count-by topic,added where field = replicas and action = changed and len(added) > 0";
    assert_eq!(history(WHOLE, moved), json!([{"topic": "customers", "added": 6, "count": 1}]));

    let cuts = "--changes --columns after where topic = ledger and before > 1h and after <= 1d";
    assert_eq!(history(WHOLE, cuts), json!([{"after": "86400000"}, {"after": "3600000"}]));

    let deleted = history(WHOLE, "--columns topic --sort topic --only topic-deleted");
    let names = ["drafts", "invoices", "scratch", "sessions"];
    assert_eq!(deleted, json!(names.map(|name| json!({"topic": name}))));
    let prose = kraftlens(["history", WHOLE, "--only", "topic-deleted"]).out;
    assert!(names.iter().all(|name| prose.contains(name)) && !prose.contains("broker"), "{prose}");

    let moves = run_json(&["history", WHOLE, "--intervals", "--only", "reassignment"]);
    assert_eq!(moves["intervals"][0]["topics"], json!(["customers"]));
    assert_eq!(moves["total"]["durationMs"], moves["intervals"][0]["durationMs"]);
}

/// `kept` has the same records as `whole` from offset 679 on, but no snapshot before them.
#[test]
fn what_is_unknown_never_passes_a_gate_or_fails_it() {
    let cases = [
        ("where event = topic-deleted and topic = invoices", 1, 2),
        ("where event = topic-deleted and topic = scratch", 1, 1),
        ("where event = topic-created and topic = invoices", 0, 0),
        ("--only topic-deleted topic:invoices", 1, 2),
        ("where event = config-changed and topic = ledger and after = 1d", 1, 2),
        ("where event = acl-removed and principal = User:bob", 1, 2),
        ("where event = acl-added and principal = User:bob", 0, 0),
        ("where event = broker-unregistered", 0, 0),
        ("--changes where topic = ledger and before = 30d", 1, 2),
        ("--changes where name = retention.ms and topic = ledger and after = 1h", 1, 1),
        ("--changes where kind = acl and action = removed and principal = User:bob", 1, 2),
        ("--changes where action = removed and topic = invoices and partition = 1", 1, 2),
        ("--changes where field = isr and len(after) > 3", 0, 0),
        ("--changes where record = ClearElrRecord", 1, 2),
        ("--intervals where interval = reassignment and orders in topics", 0, 2),
        ("--intervals where interval = leader and epoch > 99", 0, 0),
    ];
    for (question, of_whole, of_kept) in sweep::one_in(4, cases) {
        assert_eq!(gate(WHOLE, &format!("--from 679 {question}")), of_whole, "{question}");
        assert_eq!(gate(KEPT, question), of_kept, "{question}");
        assert_eq!(kraftlens(command("history", KEPT, question)).status, 0, "{question}");
    }
}

#[test]
fn a_topic_deleted_by_its_id_may_have_lost_configs() {
    let removal = "where event = config-removed and topic = invoices";
    assert_eq!([gate(WHOLE, removal), gate(KEPT, removal)], [1, 2]);
    assert_eq!(gate(KEPT, "where event = config-removed and node = 9"), 0);
}

#[test]
fn a_total_is_inexact_if_unknown_values_could_change_its_rows() {
    for options in [
        "--count-by event where event ~ config-*",
        "--changes --count-by action",
        "--changes --count-by record where record = RemoveTopicRecord",
        "--changes --count-by record where record = RegisterBrokerRecord",
    ] {
        assert!(history(KEPT, options)[0]["inexact"]["count"].is_string(), "{options}");
        assert!(history(WHOLE, options)[0]["inexact"].is_null(), "{options}");
    }
    assert_eq!(gate(KEPT, "--changes where action = set"), 1);
}

#[test]
fn a_gap_makes_a_total_a_lower_bound() {
    let created = "--count-by event where event = topic-created";
    assert_eq!(history(KEPT, created), json!([{"event": "topic-created", "count": 4}]));
    let since_birth = history(KEPT, &format!("--from 0 {created}"));
    assert_eq!(since_birth[0]["inexact"], json!({"count": "at-least"}));

    assert_eq!(gate(KEPT, "--from 0 where event = broker-unregistered"), 2);
    assert_eq!(gate(KEPT, "--from 0 where event = broker-unregistered and offset >= 679"), 0);
}

#[test]
fn a_segment_without_its_snapshot_invents_no_old_value() {
    let segment = format!("{KEPT}/__cluster_metadata-0/00000000000000000679.log");
    let quota = "--changes --columns action,before,after where kind = quota and after = 3000000";
    let [known] = &rows(&command("history", WHOLE, quota))[..] else { panic!() };
    assert_eq!([&known["action"], &known["before"]], [&json!("changed"), &json!(1_000_000.0)]);
    let [row] = &rows(&command("history", &segment, quota))[..] else { panic!() };
    assert_eq!([&row["action"], &row["unknownFields"]], [&json!("set"), &json!(["before"])]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_run_of_gaps_is_one_line() {
    let dir = tempfile::tempdir().unwrap();
    for entry in Path::new(WHOLE).join("__cluster_metadata-0").read_dir().unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|it| it == "checkpoint") {
            std::fs::copy(&path, dir.path().join(path.file_name().unwrap())).unwrap();
        }
    }
    let lines = |options: &str| {
        let text = kraftlens(command("history", arg(dir.path()), options)).out;
        text.lines().filter(|line| line.starts_with("History is missing")).count()
    };
    let gaps = run_json(&["history", arg(dir.path())])["gaps"].as_array().unwrap().clone();
    let inner = gaps.iter().filter(|gap| gap["from"].is_string() && gap["to"].is_string());
    assert_eq!([lines(""), lines("-o markdown"), lines("-v")], [1, 1, inner.count()]);
}

#[test]
fn a_condition_cannot_guess_a_secret() {
    let dir = tempfile::tempdir().unwrap();
    let key = "ssl.keystore.password";
    write(dir.path(), &[feature("metadata.version", 29), config(4, "1", key, Some("hunter2"))]);
    let path = arg(dir.path());

    for rows in ["", "--changes"] {
        let ask =
            |options: &str| kraftlens(command("history", path, &format!("{rows} {options}"))).out;
        for test in ["= {}2", "~ {}*", "=~ ^{}", "contains {}"] {
            let [right, wrong] = ["hunter", "farmer"].map(|word| test.replace("{}", word));
            assert_eq!(ask(&format!("where after {right}")), ask(&format!("where after {wrong}")));
            assert!(ask(&format!("--reveal where after {right}")).contains(key), "{rows} {right}");
        }
        assert_eq!(ask("where after > hunter"), ask("where after > hunter3"));
        for options in ["--count-by after", "--max after", "--columns after -o json"] {
            let out = ask(options);
            assert!(out.contains("[redacted]") && !out.contains("hunter"), "{out}");
        }
    }
}

#[test]
fn tables_have_the_columns_of_their_neighbors() {
    let dir = tempfile::tempdir().unwrap();
    let mut records = cluster();
    records.extend([topic("other", U), partition(U, 0, &[2]), partition(U, 1, &[3])]);
    for (resource, value) in [((2, "t"), "2147483647"), ((4, "2"), "1048576"), ((4, ""), "2097152")]
    {
        let key = if resource.0 == 2 { "segment.bytes" } else { "log.segment.bytes" };
        records.push(config(resource.0, resource.1, key, Some(value)));
    }
    records.push(config(2, "other", "retention.ms", Some("-1")));
    write(dir.path(), &records);
    let list = |options: &str| command("list", arg(dir.path()), options).join("\n");
    let table = |options: &str| json!(rows(&Vec::from_iter(list(options).lines())));
    let status = |options: &str| kraftlens(list(options).lines().chain(["--fail-on-match"])).status;

    let spread = table("partitions --columns topic,racks -n 1 where len(racks) > 1");
    assert_eq!(spread, json!([{"topic": "t", "racks": ["a", "b", "c"]}]));
    let overriding = table("brokers --columns id where log.segment.bytes in overrides");
    assert_eq!(overriding, json!([{"id": 2}]));

    assert_eq!(table("topics --columns name where segment.bytes > 1G"), json!([{"name": "t"}]));
    // The brokers of `other` give it 1 and 2 MiB.
    assert_eq!(status("topics where segment.bytes < 3M"), 1);
    assert_eq!(status("topics where segment.bytes = 2M"), 2);
    assert_eq!(status("topics where segment.bytes < 1M"), 0);

    assert_eq!(
        table("topics --columns name --sort -retention.ms -n 1"),
        json!([{"name": "other"}])
    );
    assert_eq!(
        table("topics --min retention.ms --max retention.ms --sum partitions"),
        json!([{"count": 2, "partitions": 4, "retention.ms.min": 86_400_000, "retention.ms.max": -1}])
    );
}

#[test]
fn severities_compare_by_rank() {
    let dir = tempfile::tempdir().unwrap();
    write_outages(dir.path());
    let path = arg(dir.path());
    let worst = history(path, "--max severity --min severity where severity >= warning");
    assert_eq!([&worst[0]["severity.min"], &worst[0]["severity.max"]], ["warning", "error"]);
    assert_eq!(history(path, "--sort -severity -n 1")[0]["severity"], "error");
}

#[test]
fn a_mistake_gets_its_place_and_the_nearest_name() {
    for (options, place, help) in [
        ("where event = topic-delted", "        ^^^^^^^^^^^^", "topic-deleted"),
        ("where offline > 0 and duratonMs > 5m", "                ^^^^^^^^^", "durationMs"),
        ("--changes where field = isrr", "        ^^^^", "isr"),
        ("--changes where field = retention.ms", "        ^^^^^^^^^^^^", "name = retention.ms"),
        ("--intervals where durationMs > 5G", "             ^^", "30s"),
        ("--intervals --count-by topic", "", "topics"),
        ("--changes --count-by record --sort cuont", "", "count"),
        ("--sum event", "", "--count-by event"),
    ] {
        let output = kraftlens(command("history", DEMO, options));
        assert_eq!((output.status, output.out.as_str()), (2, ""), "{options}");
        assert!(has_facts(&output.err, &["help:", help]), "{}", output.err);
        assert!(
            place.is_empty() || output.err.contains(&format!("\n  {place}\n")),
            "{}",
            output.err
        );
    }
}

#[test]
fn only_suggests_the_nearest_kind() {
    for (options, nearest) in
        [("--only topic-delted", "topic-deleted"), ("--intervals --only ofline", "offline")]
    {
        let output = kraftlens(command("history", DEMO, options));
        assert_eq!(output.status, 2);
        assert!(has_facts(&output.err, &["did you mean", nearest]), "{}", output.err);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn help_names_every_column() {
    let help = kraftlens(["history", "--help"]).out;
    for options in ["", "--intervals", "--changes"] {
        for row in history(DEMO, options).as_array().unwrap() {
            for key in row.as_object().unwrap().keys().filter(|key| *key != "unknownFields") {
                assert!(has_facts(&help, &[key]), "{options}: {key}");
            }
        }
    }
}

#[test]
fn an_epoch_rises_even_if_its_value_is_unknown() {
    for copy in ["whole", "kept"] {
        let options = "--changes --columns offset where offset = 774 and field = partitionEpoch";
        let rows = history(&format!("sample-snapshots/aged/{copy}"), options);
        assert_eq!(rows.as_array().unwrap().len(), 1, "{copy}");
    }
}
