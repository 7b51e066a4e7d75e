//! The past before the oldest snapshot. The truth is what a node says that has kept everything.

use super::one_story::Unpacked;
use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json};
use crate::support::{case, copy_dir, project};
use serde_json::{Value, json};
use std::collections::BTreeSet;

pub(super) const KEPT: &str = "sample-snapshots/aged/kept";
const HALF: &str = "sample-snapshots/aged/kept-half";
pub(super) const WHOLE: &str = "sample-snapshots/aged/whole";
/// Broker 6 is down, and clicks-0 has no other replica.
pub(super) const OUTAGE: &str = "03:33:30";
/// Every value has been set again, or stays as it is until the snapshot.
const FULLY_KNOWN: &str = "03:34:01";

#[track_caller]
fn find<'a>(rows: &'a Value, key: &str, value: &str) -> &'a Value {
    let found = items(rows).iter().find(|row| row[key] == value);
    found.unwrap_or_else(|| panic!("no {key} is {value} in {rows}"))
}

/// Some partitions have a change of their known fields here, and one of their unknown fields.
#[test]
fn an_unrated_partition_counts_once() {
    let answer = run_json(&["diff", KEPT, "--from", "790", "--to", "900"]);
    let mut changes = Vec::from_iter(items(&answer["changes"]));
    changes.retain(|it| it["unrated"].is_string());
    let names = BTreeSet::from_iter(changes.iter().map(|it| it["object"].as_str()));
    assert!(names.len() < changes.len());

    let text = kraftlens(["diff", KEPT, "--from", "790", "--to", "900"]).out;
    assert!(text.contains(&format!(" {} unrated", names.len())), "{text}");
}

#[test]
fn every_listed_value_is_true_or_marked_as_unknown() {
    let columns = "topic,partition,leader,replicas,isr,elr,leaderEpoch,minIsr,underMinIsr";
    for at in ["678", "03:32:12", "03:32:40", OUTAGE, FULLY_KNOWN] {
        let [kept, whole] = [KEPT, WHOLE]
            .map(|path| run_json(&["list", path, "partitions", "--at", at, "--columns", columns]));
        assert_eq!(kept["damage"], json!([]), "{at}");
        assert!(items(&kept["rows"]).len() > 10, "{at}");

        for row in items(&kept["rows"]) {
            let is_same =
                |it: &&Value| it["topic"] == row["topic"] && it["partition"] == row["partition"];
            let truth = items(&whole["rows"]).iter().find(is_same).unwrap();
            for field in columns.split(',') {
                let is_unknown =
                    row["unknownFields"].as_array().is_some_and(|it| it.contains(&json!(field)));
                let expected = if is_unknown { &Value::Null } else { &truth[field] };
                assert_eq!(&row[field], expected, "{field} at {at}: {row}");
            }
        }
    }
}

#[test]
fn statuses_say_whether_the_answer_is_complete() {
    for (command, expected) in [
        ("list configs", 1),
        ("list acls", 0),
        ("cat topic:orders", 1),
        ("cat ledger-0", 0),
        ("cat config:TOPIC:orders/retention.ms", 1),
        ("info", 0),
        ("info --fail-on error", 2),
        ("audit", 2),
        ("whatif 4", 2),
        ("preflight 4.4", 2),
        ("tree", 1),
        ("tree -o kafka", 2),
        ("tree -o lines", 2),
        ("shell tree -o kafka", 2),
        ("shell ls /image/topics/byName", 0),
        ("ls /image/topics/byName/o*", 0),
    ] {
        let mut args = Vec::from_iter(command.split(' '));
        args.splice(1..1, [KEPT, "--at", OUTAGE]);
        let ran = kraftlens(args);
        assert_eq!(ran.status, expected, "{command}: {}", ran.err);
        assert_eq!(ran.out.is_empty(), expected == 2, "{command}");
    }
}

#[test]
fn a_moment_before_the_segment_gets_no_verdict() {
    let ran = kraftlens(["info", KEPT, "--at", "677"]);
    assert_eq!((ran.status, ran.out.as_str()), (2, ""));
    assert!(ran.err.contains("offset 678"), "{}", ran.err);
    assert_eq!(kraftlens(["info", KEPT, "--at", "678"]).status, 0);
}

#[test]
fn info_has_the_open_outages_and_the_first_state_that_can_be_audited() {
    let answer = run_json(&["info", KEPT, "--at", OUTAGE]);
    assert_eq!(answer["clusters"], json!([]));
    let outages = &answer["partlyKnown"]["outages"];
    assert_eq!(find(outages, "interval", "broker-down")["node"], 6);
    assert_eq!(find(outages, "interval", "offline")["partitionNames"], json!(["clicks-0"]));

    let first = answer["partlyKnown"]["firstKnownOffset"].to_string();
    let [kept, whole] = [KEPT, WHOLE].map(|path| only_cluster(&["audit", path, "--at", &first]));
    assert_eq!(codes(&kept), codes(&whole));
}

#[test]
fn info_names_the_cluster_of_a_partly_known_state() {
    let text = kraftlens(["info", KEPT, "--at", OUTAGE]).out;
    // As in its meta.properties.
    assert!(text.contains("YWdlZC1jbHVzdGVyLTAwMQ"), "{text}");
}

#[test]
fn an_older_snapshot_of_another_node_is_used() {
    let cluster = only_cluster(&["audit", KEPT, HALF, "--at", OUTAGE]);
    assert!(codes(&cluster).contains(&"broker-down"));
}

#[test]
fn a_snapshot_from_before_the_segment_hides_none_of_its_states() {
    let older = format!("{WHOLE}/__cluster_metadata-0/00000000000000000572-0000000001.checkpoint");
    for at in [OUTAGE, "1060"] {
        let answer = run_json(&["info", KEPT, &older, "--at", at]);
        assert_eq!(find(&answer["partlyKnown"]["outages"], "interval", "broker-down")["node"], 6);
    }
    assert_eq!(kraftlens(["info", KEPT, &older, "--at", "600"]).status, 2);
}

#[test]
fn history_does_not_call_a_first_record_an_addition() {
    let history = run_json(&["history", KEPT, "topic:ledger", "--only", "configs"]);
    let events = items(&history["events"]).iter().filter(|it| it["name"] == "retention.ms");
    let found = Vec::from_iter(events.map(|it| json!([it["event"], it["before"], it["after"]])));
    assert_eq!(
        found,
        [json!(["config-set", null, "86400000"]), json!(["config-changed", "86400000", "3600000"])]
    );
}

#[test]
fn a_gate_does_not_pass_what_it_cannot_rate() {
    let status = |path, from, only| {
        kraftlens([
            "diff",
            path,
            "--from",
            from,
            "--to",
            "03:32:50",
            "--only",
            only,
            "--fail-on",
            "high",
        ])
        .status
    };
    // The retention of ledger is cut at 03:31:52, and bob loses WRITE at 03:32:03.
    for only in ["config:TOPIC:ledger", "acls"] {
        assert_eq!(status(WHOLE, "678", only), 1, "{only}");
        assert_eq!(status(KEPT, "678", only), 2, "{only}");
        assert_eq!(status(KEPT, "03:32:12", only), 0, "{only}");
    }
    assert_eq!(status(KEPT, "678", "topics"), 1);

    let diff = run_json(&["diff", KEPT, "--from", "678", "--only", "acls"]);
    assert_eq!(find(&diff["changes"], "action", "removed")["unrated"], "certain");
    let removed = find(&diff["changes"], "action", "removed")["object"].as_str().unwrap();
    let rest = run_json(&["diff", KEPT, "--from", "678", "--only", "acls", "--ignore", removed]);
    assert!(items(&rest["changes"]).iter().all(|change| change["object"] != removed));
    assert_eq!(find(&rest["changes"], "action", "added")["risks"][0]["code"], "acl-opened");
    assert_eq!(kraftlens(["diff", KEPT, "--from", "678", "-o", "commands"]).status, 2);
}

/// drafts gets a config at 03:32:00, and is deleted at 03:32:59.
#[test]
fn a_topic_that_is_deleted_by_its_id_takes_its_configs_along() {
    let diff = run_json(&["diff", KEPT, "--from", "03:32:01", "--only", "settings"]);
    assert!(items(&diff["changes"]).iter().all(|change| change["resource"] != "drafts"));
    assert_eq!(
        find(&diff["changes"], "object", "topic:r7gzeyuhRPqZacA1tJ_cTQ")["action"],
        "removed"
    );
}

/// payments refused writes while its min.insync.replicas is unknown.
#[test]
fn a_topic_that_may_have_refused_writes_is_not_shown_as_writable() {
    for path in [KEPT, WHOLE] {
        assert_eq!(kraftlens(["cat", path, "payments"]).out.contains("writable"), path == WHOLE);
        let notes = kraftlens(["history", path, "payments", "--intervals"]).err;
        assert_eq!(notes.contains("may be missing"), path == KEPT);
    }
}

#[test]
fn a_later_topic_may_have_had_a_predecessor() {
    let error = |topic, at| kraftlens(["cat", KEPT, topic, "--at", at]).err;
    assert!(error("sessions", "03:31:50").contains("may exist"));
    assert!(error("returns", OUTAGE).contains("does not exist yet"));
}

#[test]
fn a_reassignment_that_names_the_leader_need_not_move_it() {
    let moves = |to| {
        let history = run_json(&["history", KEPT, "customers-0", "--to", to]);
        items(&history["events"]).iter().any(|event| event["moved"] != 0)
    };
    assert!(!moves("03:32:12"));
    assert!(moves("03:32:20"));
}

#[test]
fn leaders_that_may_have_stayed_are_an_upper_bound() {
    let files = Unpacked::new("cleaned.tar.zst", "same-leader");
    let [kept, whole] = ["kept", "whole"].map(|name| kraftlens(["history", &files.path(name)]).out);
    assert!(kept.contains("up to 6 partitions get a new leader"), "{kept}");
    assert!(!whole.contains("up to"), "{whole}");
}

#[test]
fn an_unknown_acl_could_allow_or_deny_anything() {
    let status = |at| {
        kraftlens([
            "access",
            KEPT,
            "User:bob",
            "topic:ledger",
            "--operation=write",
            "--at",
            at,
            crate::cli::AUTHORIZER,
        ])
        .status
    };
    assert_eq!(status("03:32:00"), 2);
    assert_eq!(status("03:32:12"), 1);
}

#[test]
fn audit_finds_an_unclean_election_before_the_snapshot() {
    let files = Unpacked::new("cleaned.tar.zst", "unclean");
    let [kept, whole] = ["kept", "whole"]
        .map(|name| only_cluster(&["audit", &files.path(name), "--only", "unclean-election"]));
    assert_eq!(codes(&kept), ["unclean-election"]);
    assert_eq!(problems(&kept)[0]["summary"], problems(&whole)[0]["summary"]);

    // The only replica of clicks-0 merely came back.
    assert!(!codes(&only_cluster(&["audit", KEPT])).contains(&"unclean-election"));
    assert!(items(&run_json(&["history", KEPT])["events"]).iter().all(|it| it["unclean"] == 0));
}

#[test]
fn nothing_is_rewound_across_damage() {
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&project().join(KEPT), dir.path());
    let segment = dir.path().join("__cluster_metadata-0/00000000000000000679.log");
    let mut bytes = std::fs::read(&segment).unwrap();
    let grant = bytes.windows(10).position(|text| text == b"contractor").unwrap();
    bytes[grant] ^= 1;
    std::fs::write(segment, bytes).unwrap();

    let ran = kraftlens(["list", arg(dir.path()), "acls", "--at", "700"]);
    assert_eq!((ran.status, ran.out.as_str()), (2, ""));
}

#[test]
fn topic_without_a_name_has_not_lost_its_parts() {
    for only in ["configs", "partitions", "topic:sessions"] {
        let period = ["--from", "682", "--to", "682"];
        let ran = kraftlens([&["diff", WHOLE, KEPT, "--only", only][..], &period].concat());
        assert!(
            ran.status == 2
                && ran.out.lines().next().unwrap().ends_with(" unrated.")
                && !ran.out.contains("\nhigh "),
            "{only}: {}{}",
            ran.out,
            ran.err
        );
    }
}

#[test]
fn gate_says_why_it_cannot_rule_out_a_recreated_topic() {
    let period = ["--from", "03:32:04", "--to", "03:32:08"];
    let ran = kraftlens([&["diff", KEPT, "--fail-on", "topic-recreated"][..], &period].concat());
    assert_eq!(ran.status, 2);
    insta::assert_snapshot!(ran.err, @"note: 1 change of high risk may have other risks too, which depend on unknown values; compare with a bundle or snapshot from that time instead");
}

/// Its topic is deleted at offset 23, and the snapshot ends at 29.
#[test]
fn a_leftover_config_is_not_shown_before_the_snapshot_that_has_it() {
    let configs = |variant: &str, at: &str| {
        let path = case("configs/leftover-of-a-deleted-topic").join(variant);
        let ran = kraftlens(["list", arg(&path), "configs", "--at", at]);
        (ran.out.contains("retention.ms"), ran.status)
    };
    for variant in ["kept", "whole", "clean"] {
        assert_eq!(configs(variant, "26"), (false, 0), "{variant}");
    }
    assert_eq!(configs("kept", "20"), (false, 1));
    assert_eq!(configs("kept", "30"), (true, 0));
}
