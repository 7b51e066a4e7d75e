//! `records --changes`. Expected values come from `records` and from Kafka's own dump of the
//! samples.

use crate::cli::{arg, kraftlens};
use crate::support::{builder, has_facts, samples};
use kraftlens::internal::record::record;
use serde_json::Value;
use std::path::Path;

fn events_of(path: &Path, args: &[&str]) -> Vec<Value> {
    let mut all = vec!["records", arg(path), "--changes"];
    all.extend(args);
    all.extend(["--format", "jsonl"]);
    let ran = kraftlens(&all);
    assert_eq!((ran.status, ran.err.as_str()), (0, ""), "{args:?}");
    ran.out.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// `offset event object field=before>after ...` of each event that is about the object.
fn event_lines(events: &[Value]) -> Vec<String> {
    let object_events = events.iter().filter(|e| e.get("object").is_some());
    object_events
        .map(|e| {
            let mut line = format!("{} {}", e["offset"], e["event"].as_str().unwrap());
            line.push_str(&format!(" {}", e["object"].as_str().unwrap()));
            for f in e["fields"].as_array().unwrap() {
                let side = |key: &str| f.get(key).map_or(String::new(), Value::to_string);
                let name = f["name"].as_str().unwrap();
                line.push_str(&format!(" {name}={}>{}", side("before"), side("after")));
            }
            line
        })
        .collect()
}

fn dynamic() -> std::path::PathBuf {
    samples().join("kafka-4.4.0-dynamic/controller-3001")
}

/// Offsets and values as kafka-dump-log prints them for this segment.
#[test]
fn partition_changes_are_listed_by_field() {
    let events = events_of(&dynamic(), &["partition:orders-0", "--from", "161"]);
    assert_eq!(
        event_lines(&events),
        [
            "161 changed partition:orders-0 leader=3>2 isr=[3,2,1]>[2,1] leaderEpoch=0>1 \
             partitionEpoch=3>4",
            "200 changed partition:orders-0 isr=[2,1]>[2] elr=[]>[1] partitionEpoch=4>5",
            "218 changed partition:orders-0 leader=2>null isr=[2]>[] elr=[1]>[1,2] \
             lastKnownElr=[]>[2] leaderEpoch=1>2 partitionEpoch=5>6",
        ]
    );
    assert_eq!(
        (events[0]["originEpoch"].as_i64(), events[0]["originLeader"].as_i64()),
        (Some(1), Some(3001))
    );
    assert_eq!(events[0]["originPosition"], 13492);
    assert_eq!(events[0]["record"], "PartitionChangeRecord");
    assert_eq!(events[0]["time"], "2026-11-30T06:04:57.781Z");
}

#[test]
fn topic_is_followed_across_deletion() {
    let events = events_of(&dynamic(), &["topic:doomed"]);
    let all = event_lines(&events);
    let topics: Vec<_> = all.iter().filter(|line| line.contains(" topic:")).collect();
    assert_eq!(
        topics,
        [
            "47 created topic:doomed name=>\"doomed\" id=>\"h0c3gPOFT_u_beeZgf7pJw\" \
             mirrorName=>null mirrorDesiredState=>null",
            "104 removed topic:doomed name=\"doomed\"> id=\"h0c3gPOFT_u_beeZgf7pJw\"> \
             mirrorName=null> mirrorDesiredState=null>",
            "140 created topic:doomed name=>\"doomed\" id=>\"Z4pS2SXlSPaVgLIDo2SYVw\" \
             mirrorName=>null mirrorDesiredState=>null",
        ]
    );
    assert!(
        all.contains(&"48 created config:TOPIC:doomed/retention.bytes value=>\"1048576\"".into())
    );
    // Configs and partitions that were deleted with the topic are reported only when they are
    // selected.
    let is_removed = |object: &str, with: &str| {
        let all = event_lines(&events_of(&dynamic(), &[object]));
        all.iter().any(|line| line.starts_with(&format!("104 removed {with}")))
    };
    assert!(!is_removed("topic:doomed", "config:") && !is_removed("topic:doomed", "partition:"));
    assert!(is_removed(
        "config:TOPIC:doomed",
        "config:TOPIC:doomed/retention.bytes value=\"1048576\">"
    ));
    assert!(is_removed("/image/topics/byName/doomed/1", "partition:doomed-1"));
    // Selecting by id excludes the recreated topic.
    let by_id = event_lines(&events_of(&dynamic(), &["h0c3gPOFT_u_beeZgf7pJw"]));
    assert!(by_id.last().unwrap().starts_with("104 removed topic:"), "{by_id:?}");
}

#[test]
fn snapshots_are_noted_where_they_were_taken() {
    let events = events_of(&dynamic(), &["broker:2"]);
    let notes: Vec<_> = events
        .iter()
        .filter(|e| e["event"] == "snapshot")
        .map(|e| e["offset"].as_i64().unwrap())
        .collect();
    assert_eq!(notes, [80, 158]);
    let offsets: Vec<_> = events.iter().map(|e| e["offset"].as_i64().unwrap()).collect();
    assert!(offsets.is_sorted(), "{offsets:?}");
}

#[test]
fn controllers_are_decommissioned_and_come_back() {
    let dir = samples().join("marked-controllers/static-quorum-log");
    let events = events_of(&dir, &["/decommissioned/3003"]);
    let all = event_lines(&events);
    let changes: Vec<_> = all.iter().filter(|line| line.contains(" changed ")).collect();
    let starts = [
        "10 changed controller:3003 ",
        "11 changed controller:3003 ",
        "12 changed controller:3003 ",
    ];
    assert!(changes.iter().zip(starts).all(|(line, start)| line.starts_with(start)), "{all:?}");
    let sides = ["=false>true", "=true>false", "=false>true"];
    assert!(
        changes
            .iter()
            .zip(sides)
            .all(|(line, sides)| line.contains(&format!("decommissioned{sides}"))),
        "{all:?}"
    );
    assert_eq!(changes.len(), 3);
    let first = events.iter().find(|event| event["offset"] == 10).unwrap();
    assert_eq!(first["originLeader"], 3002);
}

#[test]
fn snapshot_objects_have_no_time() {
    let dir = samples().join("marked-controllers/marked-live-voter");
    let events = events_of(&dir, &["/image/cluster/controllers/3003"]);
    assert!(event_lines(&events)[0].starts_with("4999 held controller:3003 decommissioned=>true "));
    assert_eq!(events[0]["time"], Value::Null);
    assert_eq!(events[0]["originLeader"], Value::Null);
}

/// The log starts at 4635 and the oldest snapshot ends at 6489. The records in between are reported
/// too.
#[test]
fn records_before_snapshot_are_reported() {
    let copy = crate::history::cluster::copy_of_retained_log(|name| !name.ends_with(".deleted"));
    let dir = copy.path().to_owned();
    let ran = kraftlens(["records", arg(&dir), "--type", "partition", "--format", "jsonl"]);
    let old = ran
        .out
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap())
        .find(|r| r["kind"] == "record" && r["inSnapshot"] == false);
    let old = old.expect("a partition was created in the log");
    assert!(old["offset"].as_i64().unwrap() < 6489);
    let events = events_of(&dir, &[old["object"].as_str().unwrap()]);
    assert_eq!(events[0]["event"], "created");
    assert!(events.iter().any(|it| it["event"] == "created" && it["offset"] == old["offset"]));
    assert!(events.iter().all(|it| it["event"] != "held"));
}

#[test]
fn aborted_and_open_transactions_are_reported() {
    let dir = samples().join("transactions");
    let aborted = events_of(&dir, &["partition:dropped-00.topic-000000-1"]);
    assert_eq!(event_lines(&aborted)[1..], ["20 aborted partition:dropped-00.topic-000000-1"]);
    assert_eq!(aborted[0]["note"], "its transaction \"aborted\" was aborted");
    let open = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/data/cases/records/open-and-broken-transactions/c-open-at-end");
    let ran = kraftlens(["records", arg(&open), "--type", "topic", "--format", "jsonl"]);
    let pending: Vec<Value> = ran
        .out
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .filter(|r: &Value| r["transaction"]["state"] == "open")
        .collect();
    let object = pending[0]["object"].as_str().unwrap();
    let ran = kraftlens(["records", arg(&open), object, "--changes", "--format", "jsonl"]);
    assert!(ran.out.contains("\"event\":\"pending\""), "{}", ran.out);
}

#[test]
fn refused_records_are_reported() {
    let dir = tempfile::tempdir().unwrap();
    let fence = |id: i32| record("FenceBrokerRecord", 0).set("Id", id).set("Epoch", 7i64);
    builder::write(dir.path(), &[fence(5)]);
    let ran = kraftlens(["records", arg(dir.path()), "broker:5", "--changes", "--format", "jsonl"]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    let event: Value = serde_json::from_str(ran.out.trim()).unwrap();
    assert_eq!(event["event"], "refused");
    let note = event["note"].as_str().unwrap();
    assert!(note.ends_with("[unknown-broker]"), "{note}");

    let ran = kraftlens(["history", arg(dir.path()), "broker:5", "-o", "csv"]);
    assert!(has_facts(&ran.err, &["1 record", "--changes"]), "{}", ran.err);
}

#[test]
fn unknown_object_exits_2_with_hint() {
    let ran = kraftlens(["history", arg(&dynamic()), "orderz"]);
    assert_eq!(ran.status, 2);
    assert!(ran.err.contains("orderz"), "{}", ran.err);
    assert!(has_facts(&ran.err, &["help:", "topic:orders"]), "{}", ran.err);
    for (name, intended) in [("orders-0", "partition:orders-0"), ("1", "broker:1")] {
        let ran = kraftlens(["history", arg(&dynamic()), name]);
        assert_eq!(ran.status, 0, "{}", ran.err);
        assert_eq!(ran.out, kraftlens(["history", arg(&dynamic()), intended]).out);
    }
}

#[test]
fn changed_secrets_are_masked_but_reported() {
    let dir = tempfile::tempdir().unwrap();
    let config = |value: &str| {
        record("ConfigRecord", 0)
            .set("ResourceType", 4)
            .set("ResourceName", "1")
            .set("Name", "ssl.keystore.password")
            .set("Value", value)
    };
    builder::write(dir.path(), &[config("hush-one"), config("hush-two")]);
    for format in ["text", "json", "jsonl"] {
        let path = arg(dir.path());
        let ran = kraftlens(["history", path, "config:ssl.keystore.password", "--format", format]);
        assert!(!ran.out.contains("hush"), "{}", ran.out);
        assert!(ran.out.contains("[redacted]"), "{}", ran.out);
        let ran = kraftlens(["history", path, "broker:1", "--format", format, "--reveal"]);
        assert!(ran.out.contains("hush-two"), "{}", ran.out);
    }
    let path = arg(dir.path());
    for format in ["text", "jsonl"] {
        let out = kraftlens(["records", path, "broker:1", "--changes", "-o", format]).out;
        assert!(out.contains("[redacted]") && !out.contains("hush"), "{out}");
    }
    let ran = kraftlens(["history", path, "broker:1"]);
    assert!(ran.out.contains("ssl.keystore.password changed"), "{}", ran.out);
}

/// If the state is missing records, the first line of the output is a warning.
#[test]
fn incomplete_history_warns_first() {
    let dir = tempfile::tempdir().unwrap();
    let mut unknown = record("TopicRecord", 0).set("Name", "t").to_bytes().unwrap();
    unknown[2] = 99;
    crate::cli::write_raw_segment(
        dir.path(),
        &[
            record("FeatureLevelRecord", 0)
                .set("Name", "metadata.version")
                .set("FeatureLevel", 25i16)
                .to_bytes()
                .unwrap(),
            unknown,
        ],
    );
    for object in [&[][..], &["feature:metadata.version"]] {
        let mut args = vec!["history", arg(dir.path())];
        args.extend(object);
        let out = kraftlens(&args).out;
        assert!(has_facts(out.lines().next().unwrap(), &["1 unknown"]), "{out}");
    }
}
