//! The `--ignore` that a failed gate suggests, and those that a gate refuses.

use crate::cli::{RunOutput, arg, items, kraftlens};
use crate::support::builder::*;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::diff::RiskCode;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;

fn diff(base: &[RecordBuilder], changes: &[RecordBuilder], options: &[&str]) -> RunOutput {
    let temp = tempfile::tempdir().unwrap();
    let before = temp.path().join("before");
    let after = temp.path().join("after");
    write(&before, base);
    write(&after, &[base, changes].concat());
    kraftlens([&["diff", arg(&before), arg(&after)], options].concat())
}

/// Returns the suggested terms, after checking that the gate passes with them.
fn approve(base: &[RecordBuilder], changes: &[RecordBuilder], options: &[&str]) -> String {
    let failed = diff(base, changes, options);
    assert_eq!(failed.status, 1, "{}", failed.err);
    let (_, rest) = failed.err.split_once("`--ignore ").expect(&failed.out);
    let terms = shlex::split(rest.split('`').next().unwrap()).unwrap().concat();

    let approved = diff(base, changes, &[options, &["--ignore", &terms]].concat());
    assert_eq!(approved.status, 0, "{terms}: {}{}", approved.out, approved.err);
    assert!(!approved.err.contains("--ignore"), "{}", approved.err);
    terms
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn every_risky_change_can_be_approved() {
    let files = super::default_properties();
    for (changes, codes) in super::risk::changes() {
        // These two make a log invalid, which no --ignore makes up for.
        if !matches!(codes, [] | [RiskCode::PartitionRemoved | RiskCode::ProducerIdsWentBack]) {
            approve(&cluster(), &changes, &["--fail-on", "low", "--server-properties", &files]);
        }
    }
}

#[test]
fn approval_names_only_what_failed() {
    let changes = [
        remove_acl(ALLOW),
        config(2, "t", "min.insync.replicas", Some("1")),
        config(2, "t", "compression.type", Some("zstd")),
        partition(T, 2, &[1, 2, 3]),
        partition(T, 3, &[1, 2, 3]),
        broker(1, 2, 33, "a", &STATIC_CONFIGS),
    ];
    insta::assert_snapshot!(diff(&cluster(), &changes, &["--fail-on", "high"]).err);
    assert!(!diff(&cluster(), &changes, &[]).err.contains("--ignore"));
}

#[test]
fn odd_name_approves_nobody_else() {
    for name in ["*", "CN=a,O=b", "a,eve", "{eve,x}", "it's \"a\\b\"", "a\u{1b}[0m"] {
        let limit = |user| quota(&[("user", Some(user))], "producer_byte_rate", Some(1.0));
        let planned = [scram(name, 2, 1, 8192), limit(name)];
        let terms = approve(&cluster(), &planned, &["--fail-on", "medium"]);

        for other in [scram("eve", 2, 1, 8192), limit("eve")] {
            let output = diff(&cluster(), &[other], &["--fail-on", "medium", "--ignore", &terms]);
            assert_eq!(output.status, 1, "{terms}");
        }
    }
}

#[test]
fn code_is_suggested_if_the_objects_cannot_be() {
    let deletion = [record("RemoveTopicRecord", 0).set("TopicId", T)];
    assert_eq!(approve(&cluster(), &deletion, &["--fail-on", "high"]), "topic:t");
    let only_topic = ["--fail-on", "high", "--only", "topic:t"];
    assert_eq!(approve(&cluster(), &deletion, &only_topic), "topic-removed");

    let grant = |id| acl(Uuid([id; 16]), ("*", 3), (&format!("User:u{id}"), "*"), 2, 3);
    let grants = Vec::from_iter((100..200).map(grant));
    assert_eq!(approve(&cluster(), &grants, &["--fail-on", "high"]), "acl-opened-widely");
}

#[test]
fn approval_says_what_else_it_covers() {
    let deletion = [record("RemoveTopicRecord", 0).set("TopicId", T)];
    let by_name = diff(&cluster(), &deletion, &["--fail-on", "high"]).err;
    let by_code = diff(&cluster(), &deletion, &["--fail-on", "high", "--only", "topic:t"]).err;
    insta::assert_snapshot!(by_name + &by_code);
}

fn is_refused(base: &[RecordBuilder], code: &str, ignored: &str) -> bool {
    let output = diff(base, &[], &["--fail-on", code, "--ignore", ignored]);
    assert_eq!(output.status == 2, output.err.contains("--fail-on"), "{}", output.err);
    output.status == 2
}

#[test]
fn ignore_that_hides_a_named_code_is_refused() {
    for (code, blinding, near_miss) in [
        ("replicas-lost", "replicas", "isr"),
        ("replicas-lost", "partitions", "partition:t-0"),
        ("topic-removed", "topic:*", "topic:ci.*"),
        ("topic-removed", "settings", "partitions"),
        ("topic-removed", "topic-removed", "single-replica"),
        ("acl-opened", "acls", "acl:topic:*"),
        ("scram-added", "users", "user:ci-*"),
        ("retention-cut", "configs,static-configs", "configs"),
    ] {
        assert!(is_refused(&cluster(), code, blinding), "{code} {blinding}");
        assert!(!is_refused(&cluster(), code, near_miss), "{code} {near_miss}");
    }

    // Without static configs in the inputs, only the dynamic ones could show it.
    assert!(is_refused(&[feature("metadata.version", 29)], "retention-cut", "configs"));
}

#[test]
fn only_that_hides_a_named_code_is_refused() {
    for (gate, blinding, near_miss) in [
        ("high,partition-offline", "settings", "settings,leader"),
        ("topic-removed", "acls", "partition:t-0"),
        ("topic-removed", "acl-opened", "topic-recreated"),
        ("broker-removed", "configs", "topic:t"),
        ("acl-opened", "brokers", "user:alice"),
    ] {
        let status = |only| diff(&cluster(), &[], &["--fail-on", gate, "--only", only]).status;
        assert_eq!([blinding, near_miss].map(status), [2, 0], "{gate} {blinding}");
    }
}

/// The refusal has its own table of which changes have which risks. It must agree with the rating.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn ignore_that_leaves_the_evidence_is_accepted() {
    for (changes, _) in super::risk::changes() {
        let output = diff(&cluster(), &changes, &["-o", "json"]);
        let answer: Value = serde_json::from_str(&output.out).unwrap();
        let [change] = items(&answer["changes"]) else { continue };
        let codes = items(&change["risks"]).iter().map(|risk| risk["code"].as_str().unwrap());
        let codes = Vec::from_iter(codes).join(",");

        // A new topic also has the risks of its configs.
        let path = change["path"].as_str().unwrap();
        let mut others = TREE_DIRECTORIES.to_vec();
        others.retain(|directory| !path.starts_with(directory));
        if !codes.is_empty() && !change["object"].as_str().unwrap().starts_with("topic:") {
            assert!(!is_refused(&cluster(), &codes, &others.join(",")), "{codes} {path}");
        }
    }

    for code in RiskCode::ALL {
        assert!(!is_refused(&cluster(), code.name(), "topic:ci.*"), "{code}");
    }
}

const TREE_DIRECTORIES: [&str; 10] = [
    "/image/acls",
    "/image/clientQuotas",
    "/image/cluster/brokers",
    "/image/cluster/controllers",
    "/image/configs",
    "/image/delegationToken",
    "/image/scram",
    "/image/topics",
    "/quorum/voters",
    "/static-configs",
];
