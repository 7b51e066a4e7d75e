//! Each fact is decided once: all commands and the browser give the same times, causes and names.

use super::coverage::DEMO;
use crate::cli::{items, kraftlens, only_cluster, run_json};
use crate::support::sweep;
use kraftlens::internal::tui::HeadlessApp;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("not a string: {value}"))
}

/// `15:36:19`.
fn clock(time: &Value) -> &str {
    &text(time)[11..19]
}

/// The records that changed each object, by its name.
fn changes_by_object() -> BTreeMap<String, Vec<Value>> {
    let mut changes = BTreeMap::<_, Vec<_>>::new();
    for line in kraftlens(["records", DEMO, "/image", "--changes", "-o", "jsonl"]).out.lines() {
        let event: Value = serde_json::from_str(line).unwrap();
        if event["object"].is_string() && !items(&event["fields"]).is_empty() {
            changes.entry(text(&event["object"]).to_owned()).or_default().push(event.clone());
        }
    }
    changes
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_object_of_the_demo_has_one_story() {
    let mut browser = HeadlessApp::open(Path::new(DEMO)).unwrap();
    let story = run_json(&["history", DEMO]);

    let mut kinds = Vec::new();
    let mut changes = Vec::new();
    let mut partition_changes = BTreeMap::<String, Vec<Value>>::new();

    for (object, events) in changes_by_object() {
        for event in events.iter().filter(|event| event["event"] != "held") {
            if event["kind"] == "partition" {
                let time = text(&event["time"]).to_owned();
                partition_changes.entry(time).or_default().push(event.clone());
            }
            // Partitions change by the hundred, so they are asked about together.
            if event["kind"] != "partition" || object == "partition:audit-0" {
                changes.push((object.clone(), events[0].clone(), event.clone()));
            }
            check_subject(event, items(&story["events"]));
            kinds.push(text(&event["kind"]).to_owned());
        }
    }
    for (object, first, event) in sweep::one_in(10, changes) {
        check_change(&object, &first, &event, &mut browser);
    }
    for events in sweep::one_in(10, partition_changes.values()) {
        check_partition_changes(events);
    }

    for kind in
        ["feature", "broker", "controller", "topic", "partition", "config", "quota", "acl", "scram"]
    {
        assert!(kinds.iter().any(|asked| asked == kind), "{kind}");
    }
}

/// There is no state inside a batch.
fn offset_before_batch(offset: i64) -> String {
    let at = offset.to_string();
    let lines = kraftlens(["records", DEMO, "--from", &at, "--to", &at, "-o", "jsonl"]).out;
    let mut rows = lines.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let batch = rows.find(|row| row["kind"] == "batch" && row["inSnapshot"] == false).unwrap();
    (batch["baseOffset"].as_i64().unwrap() - 1).to_string()
}

/// `first` is the object's first event.
fn check_change(object: &str, first: &Value, event: &Value, browser: &mut HeadlessApp) {
    let offset = event["offset"].as_i64().unwrap();
    let at = offset.to_string();
    let before = offset_before_batch(offset);

    let diff = run_json(&["diff", DEMO, "--from", &before, "--to", &at, "--exact"]);
    let change = items(&diff["changes"]).iter().find(|change| change["object"] == object);
    assert_eq!(change.map(|change| &change["fields"]), Some(&event["fields"]), "{event}");

    if event["event"] == "removed" {
        let ran = kraftlens(["cat", DEMO, object, "-o", "json"]);
        assert!(ran.status != 0 && ran.err.contains(clock(&event["time"])), "{}", ran.err);
        assert!(kraftlens(["cat", DEMO, object]).out.contains(clock(&event["time"])), "{object}");
        return;
    }

    let cat = run_json(&["cat", DEMO, object, "--at", &at]);
    let list = run_json(&["list", DEMO, object, "--at", &at]);
    let node = &cat["entries"][0];
    for fields in [&node["fields"], &list["rows"][0]] {
        assert_eq!(fields["created"], first["time"], "{event}");
        assert_eq!(fields["changed"], event["time"], "{event}");
    }

    browser.press(&format!("t:@{at}<Enter>")).wait_for_screen();
    browser.press(&format!(":cat {}<Enter>a", text(&node["path"]))).wait_for_screen();
    let screen = browser.press("G").wait_for_screen();
    let is_shown = |line: &str| {
        let has_label = line.contains("  created  ") || line.contains("  changed  ");
        has_label && line.contains(clock(&event["time"]))
    };
    assert!(screen.lines().any(is_shown), "{event}: {screen}");
}

/// `events` are all changes of partitions at one time.
fn check_partition_changes(events: &[Value]) {
    let offsets = events.iter().map(|event| event["offset"].as_i64().unwrap());
    let before = offset_before_batch(offsets.clone().min().unwrap());
    let at = offsets.max().unwrap().to_string();

    let list = run_json(&["list", DEMO, "partitions", "--at", &at]);
    let cat = run_json(&["cat", DEMO, "partition:*", "--at", &at]);
    let diff = run_json(&["diff", DEMO, "--from", &before, "--to", &at, "--exact"]);
    for event in events.iter().filter(|event| event["event"] != "removed") {
        let is_same =
            |it: &&Value| it["topic"] == event["topic"] && it["partition"] == event["partition"];
        let row = items(&list["rows"]).iter().find(is_same).unwrap();
        let node = items(&cat["entries"]).iter().map(|node| &node["fields"]).find(is_same).unwrap();
        assert_eq!([&row["changed"], &node["changed"]], [&event["time"]; 2], "{event}");
        assert_eq!(row["offlineReason"], node["offlineReason"], "{event}");

        let change = items(&diff["changes"]).iter().find(is_same).unwrap();
        assert_eq!(change["fields"], event["fields"], "{event}");
    }

    let audit = only_cluster(&["audit", DEMO, "--at", &at]);
    let mut audited_offline_count = 0;
    for cause in items(&audit["problems"]) {
        let is_about_offline = cause["code"] == "offline-partition";
        for consequence in cause["consequences"].as_array().into_iter().flatten() {
            if is_about_offline || consequence["summary"] == "offline" {
                audited_offline_count += consequence["partitions"].as_u64().unwrap();
            }
        }
    }
    let offline = items(&list["rows"]).iter().filter(|row| row["offline"] == true);
    assert_eq!(audited_offline_count, offline.count() as u64, "at {at}: {audit}");
}

/// If the cluster's history has an event for the same record, both have the same subject.
fn check_subject(event: &Value, story: &[Value]) {
    for other in story.iter().filter(|other| other["object"] == event["object"]) {
        let is_same_record =
            other["offset"] == event["offset"] || other["lastOffset"] == event["offset"];
        if !is_same_record || other["event"] == "restart" || other["event"] == "broker-reconfigured"
        {
            continue;
        }

        for key in ["time", "principal", "operation", "resource"] {
            assert_eq!(event[key], other[key], "{key}: {event} {other}");
        }
    }
}

/// By the end of the log, every record is behind a snapshot.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn later_snapshots_hide_no_time() {
    let changes = changes_by_object();
    for kind in ["acl", "scram", "config", "quota", "broker", "controller", "partition"] {
        let mut expected = Vec::new();
        for events in
            changes.values().filter(|it| it[0]["kind"] == kind && it[0]["topic"] != "invoices")
        {
            expected.push(format!("{} {}", events[0]["time"], events.last().unwrap()["time"]));
        }

        let list = run_json(&["list", kind, DEMO]);
        let mut listed: Vec<String> = items(&list["rows"])
            .iter()
            .map(|row| format!("{} {}", row["created"], row["changed"]))
            .collect();
        expected.sort();
        listed.sort();
        assert_eq!(listed, expected, "{kind}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn an_outage_has_one_cause_and_one_severity() {
    let mut browser = HeadlessApp::open(Path::new(DEMO)).unwrap();
    let story = run_json(&["history", DEMO]);
    let outages: Vec<_> =
        items(&story["intervals"]).iter().filter(|it| it["interval"] == "offline").collect();
    assert_eq!(outages.len(), 2);
    for outage in outages {
        assert_eq!(outage["topics"][0], "audit");
        assert_eq!(outage["causeObject"], "broker:2");
    }

    // Broker 2 has shut down, is starting again, and has crashed.
    for at in ["12:45:22", "12:50", "12:51:31", "17:30"] {
        let list = run_json(&["list", "partition:audit-0", DEMO, "--at", at]);
        let reason = text(&list["rows"][0]["offlineReason"]);
        assert!(reason.starts_with("broker 2 "), "{reason}");
        assert!(kraftlens(["cat", DEMO, "partition:audit-0", "--at", at]).out.contains(reason));
        let diff =
            kraftlens(["diff", DEMO, "--from", "12:00", "--to", at, "--only", "topic:audit"]);
        assert!(diff.out.contains(reason), "{}", diff.out);

        let audit = only_cluster(&["audit", DEMO, "--at", at]);
        let problem = &audit["problems"][0];
        // A controlled shutdown is a warning until it has lasted too long.
        let is_planned = at == "12:45:22";
        assert_eq!(problem["severity"], if is_planned { "warning" } else { "error" }, "{at}");
        assert_eq!(problem["subjects"]["objects"][0]["object"], "broker:2");
        assert_eq!(problem["consequences"][0]["firstPartition"], "audit-0");
        // While it is starting again, the summary still says when it went down.
        let while_down = if at == "12:51:31" { "12:50" } else { at };
        let broker = run_json(&["list", "broker:2", DEMO, "--at", while_down]);
        assert!(
            text(&problem["summary"]).contains(clock(&broker["rows"][0]["changed"])),
            "{problem}"
        );

        let screen = browser.press(&format!(":{at}<Enter>")).wait_for_screen();
        assert_eq!(screen.contains("1 error"), !is_planned, "{screen}");
    }

    // The restart of broker 1 takes nothing offline.
    assert_eq!(kraftlens(["audit", DEMO, "--at", "12:27", "--fail-on", "error"]).status, 0);
}

#[test]
fn access_events_have_their_subject_as_fields() {
    let csv = kraftlens(["history", DEMO, "--from", "09:10", "-o", "csv"]).out;
    for fields in [
        "User:billing,ALLOW,WRITE,TOPIC,invoices.v2,LITERAL,*,",
        "User:returns,,,,,,,,returns,SCRAM-SHA-512",
        "User:analytics,,,,,,,,user=analytics,consumer_byte_rate",
    ] {
        assert!(csv.contains(fields), "{fields}: {csv}");
    }
}
