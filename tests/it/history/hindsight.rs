//! What is said about a change before the oldest snapshot does not depend on what came later.
//! Each generated log has a change at 10:10, and most have another at 10:20.

use super::one_story::Unpacked;
use crate::cli::{codes, items, kraftlens, only_cluster, run_json};
use serde_json::Value;

const AGED: &str = "sample-snapshots/aged/kept";
const PERIOD: [&str; 4] = ["--from", "10:05", "--to", "10:15"];

fn unpack(name: &str) -> Unpacked {
    Unpacked::new("later-changes.tar.zst", name)
}

fn risks(diff: &Value) -> Vec<&str> {
    items(&diff["risks"]).iter().map(|risk| risk["code"].as_str().unwrap()).collect()
}

#[test]
fn a_change_is_unrated_if_its_risk_depends_on_what_was_overwritten() {
    for (name, high_risk) in [
        ("min-isr", Some("min-isr-above-replicas")),
        ("min-isr-harmless", None),
        ("keyed", Some("keyed-partitions-added")),
        ("unregistered", Some("broker-removed")),
        ("rack", Some("single-rack")),
        ("gone-config", Some("retention-cut")),
        ("gone-heir", Some("retention-cut")),
        ("gone-offline", Some("partition-offline")),
        ("deny", Some("locked-out")),
        ("quota", Some("quota-too-low")),
    ] {
        let files = unpack(name);
        let [kept, whole] = ["kept", "whole"].map(|side| {
            let path = files.path(side);
            kraftlens([&["diff", &path, "--fail-on=high", "-ojson"][..], &PERIOD].concat())
        });
        assert_eq!((kept.status, whole.status), (2, high_risk.is_some().into()), "{name}");

        let [kept, whole] = [kept, whole].map(|it| serde_json::from_str::<Value>(&it.out).unwrap());
        assert!(high_risk.is_none_or(|code| risks(&whole).contains(&code)), "{name}");
        assert!(kept["unrated"].is_number(), "{name}");
        assert!(risks(&kept).iter().all(|code| risks(&whole).contains(code)), "{name}");
    }
}

#[test]
fn a_gate_is_decided_if_nothing_unknown_affects_its_selection() {
    for (name, only, status) in [
        ("unrelated", "topic:t", 1),
        ("bystander", "topic:t", 0),
        ("unregistered", "topic:t", 2),
        ("rack", "topic:t", 2),
        ("gone-offline", "settings", 0),
    ] {
        let files = unpack(name);
        let kept = files.path("kept");
        let gate = ["diff", &kept, "--fail-on=high", "--only", only];
        assert_eq!(kraftlens([&gate[..], &PERIOD].concat()).status, status, "{name}");
    }
}

#[test]
fn a_gate_refuses_only_for_an_unknown_that_could_fail_it() {
    for (name, possible, impossible) in [
        ("min-isr", "min-isr-above-replicas", "retention-cut"),
        ("keyed", "keyed-partitions-added", "partition-removed"),
        ("unregistered", "broker-removed", "topic-removed"),
        ("rack", "single-rack", "keyed-partitions-added"),
        ("gone-config", "retention-cut", "min-isr-lowered"),
        ("gone-heir", "retention-shortened", "cleanup-changed"),
        ("gone-offline", "partition-offline", "topic-removed"),
        ("deny", "locked-out", "quota-too-low"),
        ("quota", "quota-too-low", "locked-out"),
    ] {
        let files = unpack(name);
        let kept = files.path("kept");
        for option in ["--fail-on", "--only"] {
            let statuses = [possible, impossible].map(|code| {
                kraftlens([&["diff", &kept, option, code][..], &PERIOD].concat()).status
            });
            assert_eq!(statuses, [2, 0], "{name} {option}");
        }
    }
}

/// bob is granted what he may already do, by an ACL that is removed later.
#[test]
fn a_new_acl_is_rated_by_what_it_allows() {
    let files = unpack("acl");
    let file = ["--server-properties", &crate::diff::default_properties()];
    let diff = run_json(&[&["diff", &files.path("kept")][..], &PERIOD, &file].concat());
    assert!(diff["unrated"].is_null());
    insta::assert_snapshot!(diff["changes"][0]["risks"]);
}

/// The ACL opens every topic, or locks clients out of one whose past is unknown.
#[test]
fn a_risk_of_only_some_static_configs_has_its_condition() {
    let files = unpack("first-acl");
    for side in ["kept", "whole"] {
        let path = files.path(side);
        let diff = run_json(&["diff", &path, "--from=1010", "--to=1018", "--only=acls"]);
        assert_eq!(risks(&diff["changes"][0]), ["acl-opened-widely", "acl-opened"], "{side}");
        let condition = &diff["changes"][0]["risks"][0]["condition"];
        assert_eq!(condition, "unless allow.everyone.if.no.acl.found is true", "{side}");
    }
}

#[test]
fn access_in_a_period_names_todays_nodes_only_beside_others() {
    let ask = |args: &[&str]| {
        let path = "sample-snapshots/kafka-4.4.0-dynamic/controller-3001";
        kraftlens([&["access", path, "--from=100", "--to=157"], args].concat()).out
    };
    assert!(ask(&[]).contains("super.users are unknown. Add"));
    let one_file =
        ["--server-properties", "sample-snapshots/server-properties/broker-1.properties"];
    assert!(ask(&one_file).contains("are unknown for nodes 2, 3"));
}

#[test]
fn a_change_that_may_be_a_high_risk_is_important() {
    for side in ["kept", "whole"] {
        let path = format!("sample-snapshots/aged/{side}");
        let history = kraftlens(["history", &path, "--only=important", "-ojsonl"]).out;
        assert!(history.contains("payments/min.insync.replicas"), "{side}: {history}");
        assert!(history.contains("orders/retention.ms"), "{side}: {history}");
        assert!(!history.contains("message.max.bytes"), "{side}: {history}");
    }
}

/// Two partitions of payments lose a replica. Its min.insync.replicas is first set later.
#[test]
fn an_unrated_change_keeps_the_risks_that_are_known() {
    let status = |side: &str, risk| {
        let path = format!("sample-snapshots/aged/{side}");
        let period = ["--from=03:33:00", "--to=03:33:15"];
        let gate = ["diff", &path, "--only=topic:payments", "--fail-on", risk];
        kraftlens([&gate[..], &period].concat()).status
    };
    assert_eq!(status("whole", "high"), 1);
    assert_eq!(status("kept", "high"), 2);
    assert_eq!(status("kept", "isr-shrunk"), 1);
}

/// At offset 1035, the leaders of t are unknown, so no broker's config could fill in its row.
#[test]
fn a_later_leader_is_not_asked_for_its_config() {
    let files = unpack("later-leader");
    let notes = |args: &[&str]| {
        kraftlens([&["list", &files.path("kept"), "topics"][..], args].concat()).err
    };
    assert!(!notes(&["--at=1035"]).contains("min.insync.replicas"));
    assert!(notes(&[]).contains("min.insync.replicas is unknown for nodes 2 and 4"));
}

#[test]
fn a_later_crash_or_cordon_is_not_mentioned() {
    for (name, command, args) in
        [("leader", "diff", &PERIOD[..]), ("cordon", "list", &["brokers", "--at", "10:05"])]
    {
        let files = unpack(name);
        let [kept, whole] =
            ["kept", "whole"].map(|side| kraftlens([&[command, &files.path(side)], args].concat()));
        assert_eq!((kept.out, kept.err), (whole.out, whole.err), "{name}");
    }
}

#[test]
fn refused_writes_are_found_whether_or_not_the_partition_ends_up_offline() {
    for name in ["history", "history-back"] {
        let files = unpack(name);
        let history = run_json(&["history", &files.path("kept"), "--to", "10:15"]);
        let mut intervals = items(&history["intervals"]).iter();
        let refused = intervals.find(|it| it["interval"] == "writes-refused").unwrap();
        assert_eq!(refused["durationMs"], 120_000, "{name}");
    }
}

/// The password of alice is set at 03:33:52. That of bob is older than the records.
#[test]
fn a_first_kept_record_has_its_time_but_is_no_change() {
    let list = ["list", AGED, "scram", "--columns", "user,changed"];
    insta::assert_snapshot!(kraftlens(list).out, @r"
    user   changed
    alice  set by 2027-01-01 03:33:52 UTC
    bob    before 2027-01-01 03:31:48 UTC
    dave   set by 2027-01-01 03:31:56 UTC
    ");
    assert!(items(&run_json(&list)["rows"]).iter().all(|row| row["changed"].is_null()));

    let count =
        |filter| items(&run_json(&["list", AGED, "scram", "--where", filter])["rows"]).len();
    assert_eq!(count("changed > 2027-01-01T03:32:00"), 0);
    assert_eq!(count("changed = null"), 2);

    let page = kraftlens(["cat", AGED, "metrics"]).out;
    let config = page.lines().find(|line| line.trim_start().starts_with("retention.bytes"));
    assert!(config.unwrap().ends_with("by 2027-01-01 03:33:49 UTC"), "{page}");
}

/// invoices exists at that time, and is deleted later by its ID. No record mentions the other name.
#[test]
fn access_and_cat_agree_on_a_name_that_a_deleted_topic_may_have_had() {
    for topic in ["topic:invoices", "topic:unheard-of"] {
        let cat = kraftlens(["cat", AGED, topic, "--at", "03:31:55"]).err;
        let answer = cat.lines().find_map(|line| line.strip_prefix("error: ")).unwrap();
        assert!(answer.contains("may exist"), "{cat}");
        let access = kraftlens(["access", AGED, topic, "--at", "03:31:55"]).out;
        assert!(access.contains(answer), "{access}");
    }
}

#[test]
fn snapshots_that_kafka_has_deleted_since_are_not_missing() {
    for (name, expected) in [("cleaned", &[][..]), ("never-written", &["missing-snapshot"])] {
        let path = format!("tests/data/cases/snapshots/deleted-by-the-cleaner/{name}");
        assert_eq!(codes(&only_cluster(&["audit", &path, "--at", "03:00"])), expected, "{name}");
    }
}
