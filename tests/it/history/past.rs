//! Earlier states are ones that a node had, and times are no more exact than the log.

use super::coverage::DEMO;
use super::one_story::Unpacked;
use crate::cli::{codes, items, kraftlens, only_cluster, run_json};
use crate::support::tree_diff;
use kraftlens::internal::diagnosis::rule_runner::{AuditOptions, audit};
use serde_json::{Value, json};
use std::path::Path;

const TRANSACTIONS: &str = "sample-snapshots/transactions";

fn unpack(name: &str) -> Unpacked {
    Unpacked::new("past.tar.zst", name)
}

/// The batch at offsets 484000-484112 fences broker 2 with its last record.
#[test]
fn an_offset_inside_a_batch_is_moved_to_its_end() {
    assert!(codes(&only_cluster(&["audit", DEMO, "--at", "484017"])).contains(&"broker-down"));
    let diff = run_json(&["diff", DEMO, DEMO, "--from", "484017", "--to", "484017"]);
    assert_eq!(diff["changes"], json!([]));

    // Kafka's tree is exact.
    let tree = kraftlens(["tree", DEMO, "/image/provenance", "--at", "484017", "-o", "kafka"]);
    assert!(tree.out.contains("offset 484017"), "{}", tree.out);
}

/// The batch that ends at offset 484112 takes audit-0 offline.
#[test]
fn a_diff_from_inside_a_batch_includes_that_batch() {
    for (from, status) in [("483999", 1), ("484017", 1), ("484111", 1), ("484112", 0)] {
        let gate = kraftlens(["diff", DEMO, "--from", from, "--fail-on", "partition-offline"]);
        assert_eq!(gate.status, status, "{from}");
    }
}

/// The transactions are at offsets 6-16, 17-24, and from 26 to the end. The last is open.
#[test]
fn a_moment_inside_a_transaction_is_moved_out_of_it() {
    for (at, expected, is_moved) in [
        ("5", 5, false),
        ("6", 16, true),
        ("12", 16, true),
        ("2026-01-01T00:00:01Z", 16, true),
        ("16", 16, false),
        ("20", 24, true),
        ("28", 25, true),
    ] {
        let ran = kraftlens(["cat", TRANSACTIONS, "/image/provenance", "--at", at]);
        let words = Vec::from_iter(ran.out.split_whitespace()).join(" ");
        assert!(words.contains(&format!("offset {expected} ")), "{at}: {}", ran.out);
        assert_eq!(ran.err.contains("is inside"), is_moved, "{at}: {}", ran.err);
    }
}

/// Brokers 4 to 7 are shut down in turn, from 02:55:10 to 02:55:18.
#[test]
fn a_controlled_shutdown_hides_no_outage() {
    let files = unpack("restarts");
    let stopped = files.path("stopped");
    for (at, code, expected) in [
        ("02:55:13.000", "under-replicated-partition", 0),
        ("02:55:14.000", "under-min-isr", 1),
        ("02:55:14.000", "offline-partition", 0),
        ("02:55:16", "offline-partition", 1),
        ("end", "offline-partition", 0),
    ] {
        let ran = kraftlens(["audit", &stopped, "--at", at, "--only", code]);
        assert_eq!(ran.status, expected, "{at} {code}: {}", ran.out);
    }
}

/// Broker 4 was down during the unclean election at 02:54:35, up from 02:54:40, and then shut down.
#[test]
fn a_replica_that_has_truncated_its_log_needs_no_backup() {
    let files = unpack("restarts");
    for (at, needs_backup) in [("02:54:39", true), ("02:55:14", false)] {
        let stopped = files.path("stopped");
        let cluster = only_cluster(&["audit", &stopped, "--at", at]);

        // The answer about a past moment has no fixes, so this asks the rules.
        let dir = cluster["source"]["path"].as_str().unwrap();
        let state = tree_diff::open(Path::new(dir), cluster["source"]["offset"].as_i64());
        let problems = audit(state.image().log(), &AuditOptions::default()).rule_problems;
        let mut fixes = problems.iter().flat_map(|problem| &problem.fixes);
        assert_eq!(fixes.any(|fix| fix.backup_contents().is_some()), needs_backup, "{at}");
    }
}

fn rows_with<'a>(rows: &'a Value, key: &str, value: &str) -> Vec<&'a Value> {
    items(rows).iter().filter(|row| row[key] == value).collect()
}

/// All nodes were dead from 02:56:02 to 02:58:41.
#[test]
fn an_outage_after_a_silence_may_be_as_old_as_the_silence() {
    let files = unpack("restarts");
    let offline_since = |name| {
        let answer = run_json(&["history", &files.path(name), "--intervals"]);
        rows_with(&answer["intervals"], "interval", "offline")[0]["notBefore"].clone()
    };
    assert!(offline_since("disk-full").as_str().unwrap().contains("T02:56:02"));
    assert_eq!(offline_since("stopped"), Value::Null);

    let leader = run_json(&["list", &files.path("disk-full"), "controllers"]);
    let since = &rows_with(&leader["rows"], "state", "leader")[0]["since"];
    assert!(since.as_str().unwrap().contains("T02:58:41"), "{since}");
}

#[test]
fn history_says_what_it_cannot_tell() {
    let files = unpack("restarts");
    let after_silence =
        kraftlens(["history", &files.path("disk-full"), "orders", "--from", "02:58"]);
    // Broker 8 led nothing, and was stopped cleanly.
    let without_leaders = kraftlens(["history", &files.path("upgrade"), "broker:8"]);
    let migration = kraftlens(["history", &unpack("migrated").path(""), "--from", "00:02"]);
    insta::assert_snapshot!([after_silence.out, without_leaders.out, migration.out].join("\n"));
}

#[test]
fn what_a_migration_brought_over_is_older_than_the_migration() {
    let files = unpack("migrated");
    let path = files.path("");
    let topics = run_json(&["list", &path, "topics", "--columns", "name,created,createdBefore"]);
    for (name, is_older) in [("orders", true), ("returns", false)] {
        let topic = rows_with(&topics["rows"], "name", name)[0];
        assert_eq!(topic["createdBefore"].is_string(), is_older, "{topic}");
    }

    let events = run_json(&["history", &path, "--from", "00:02"]);
    let kinds =
        Vec::from_iter(items(&events["events"]).iter().filter_map(|it| it["event"].as_str()));
    assert_eq!(kinds.iter().filter(|kind| kind.ends_with("-migrated")).count(), 5, "{kinds:?}");
    assert_eq!(kinds.last(), Some(&"topic-created"));
}

/// The first ACL is created at 16:05:20, and a broker had registered at 16:05:03.
#[test]
fn a_later_acl_shows_an_authorizer_back_to_the_last_restart() {
    let files = unpack("outages");
    for (at, beginning) in [("16:05:11", "No, unless"), ("16:04:00", "Probably no authorizer")] {
        let question = ["User:billing", "topic:invoices", "--operation", "write", "--at", at];
        let ran = kraftlens([&["access", &files.path("end")][..], &question].concat());
        assert!(ran.status == 2 && ran.out.starts_with(beginning), "{at}: {}", ran.out);
    }
}

/// Broker 6 was fenced during the second 02:54:05.
#[test]
fn the_printed_time_of_an_event_includes_that_event() {
    let files = unpack("restarts");
    let path = files.path("stopped");
    for (at, fenced) in [("2026-12-29 02:54:05 UTC", 1), ("2026-12-29T02:54:05Z", 0)] {
        let brokers = run_json(&["list", &path, "brokers", "--at", at, "--where", "fenced"]);
        assert_eq!(items(&brokers["rows"]).len(), fenced, "{at}");
    }

    let second = ["--from", "02:54:05", "--to", "02:54:05"];
    let diff = run_json(&[&["diff", &path, "--only", "broker:6"], &second[..]].concat());
    assert!(!items(&diff["changes"]).is_empty());
}
