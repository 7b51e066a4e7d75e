//! What `diff` makes of ACLs, and gates on the codes of changes.

use super::{id, log_with, rule};
use crate::cli::{RunOutput, arg, items, kraftlens};
use crate::support::builder::{
    T, WRITE_TIME, acl, broker, cluster, config, feature, partition, remove_acl, scram, snapshot,
    topic,
};
use kraftlens::internal::base::ids::{Epoch, Timestamp};
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;

fn diff(base: &[RecordBuilder], changes: &[RecordBuilder], options: &str) -> RunOutput {
    let log = log_with(&[base, changes].concat());
    let from = base.len().to_string();
    let file = crate::diff::default_properties();
    let args = ["diff", arg(log.path()), "--from", &from, "--server-properties", &file];
    kraftlens(args.into_iter().chain(options.split(' ')))
}

#[test]
fn risk_follows_from_the_access_that_opens_or_closes() {
    let base = [
        rule(1, "ALLOW User:alice READ ord*"),
        rule(2, "ALLOW User:alice READ orders"),
        rule(3, "DENY User:* ALL orders-eu"),
        rule(4, "DENY User:eve ALL *"),
    ];
    for (change, expected) in [
        (rule(9, "ALLOW User:bob READ orders"), "acl-opened"),
        (rule(9, "ALLOW User:* DESCRIBE *"), "acl-opened"),
        (rule(9, "ALLOW User:* READ orders"), "acl-opened-widely acl-opened"),
        (rule(9, "ALLOW User:bob WRITE *"), "acl-opened-widely acl-opened"),
        (rule(9, "ALLOW User:alice DESCRIBE orders"), ""),
        (rule(9, "ALLOW User:eve READ orders"), ""),
        (rule(9, "ALLOW User:bob READ orders ::1"), ""),
        (rule(9, "DENY User:bob READ *"), ""),
        (rule(9, "DENY User:alice READ o*"), "acl-closed"),
        (rule(9, "DENY User:* ALL *"), "acl-closed-widely acl-closed"),
        (remove_acl(id(1)), "acl-closed"),
        (remove_acl(id(2)), ""),
        (remove_acl(id(3)), "acl-deny-removed acl-opened"),
        (remove_acl(id(4)), ""),
    ] {
        let answer: Value = serde_json::from_str(&diff(&base, &[change], "-o json").out).unwrap();
        let [change] = items(&answer["changes"]) else { panic!("{answer}") };
        let codes: Vec<_> =
            items(&change["risks"]).iter().map(|it| it["code"].as_str().unwrap()).collect();
        assert_eq!(codes.join(" "), expected, "{change}");
    }
}

#[test]
fn gates_take_codes() {
    let changes =
        [record("RemoveTopicRecord", 0).set("TopicId", T), rule(1, "ALLOW User:eve READ u")];
    for (options, expected) in [
        ("--fail-on topic-removed", 1),
        ("--fail-on acl-closed", 0),
        ("--fail-on acl-closed,acl-opened", 1),
        ("--fail-on high --ignore topic-removed", 0),
        ("--fail-on medium --ignore topic-removed", 1),
        ("--ignore topic-removed,acl-opened", 0),
        ("--ignore acls,topic-removed", 0),
        ("--only topic-removed", 1),
        ("--only acl-opened --fail-on high", 0),
        ("--only acl-closed", 0),
        ("--only acl-closed,acl-opened", 1),
        ("--only acl-opened --ignore acls", 0),
        ("--only acl-closed,topics", 2),
        ("--only acl-opened --ignore acl-opened", 2),
        ("--fail-on topic-remove", 2),
        ("--fail-on acl-opened --ignore acl-opened", 2),
    ] {
        let output = diff(&cluster(), &changes, options);
        assert_eq!(output.status, expected, "{options}: {}{}", output.out, output.err);
    }
}

#[test]
fn ignoring_one_risk_hides_no_other() {
    let changes = [rule(1, "ALLOW User:* ALL *")];
    assert_eq!(diff(&cluster(), &changes, "--ignore acl-opened --fail-on high").status, 1);
}

#[test]
fn topic_is_selected_with_its_acls() {
    for (pattern, expected) in [("t", 1), ("t*", 1), ("*", 1), ("tt", 0)] {
        let changes = [rule(1, &format!("ALLOW User:eve READ {pattern}"))];
        assert_eq!(diff(&cluster(), &changes, "--only topic:t").status, expected, "{pattern}");
        let reaches_others = i32::from(pattern != "t");
        assert_eq!(
            diff(&cluster(), &changes, "--ignore topic:t").status,
            reaches_others,
            "{pattern}"
        );
    }
}

#[test]
fn acl_is_one_row_of_csv() {
    let csv = diff(&cluster(), &[rule(1, "ALLOW User:eve READ pay* 10.0.0.7")], "-o csv").out;
    let rows: Vec<&str> = csv.lines().skip(1).collect();
    assert_eq!(rows.len(), 1, "{csv}");
    for fact in ["User:eve", "ALLOW", "READ", "TOPIC", "pay", "PREFIXED", "10.0.0.7"] {
        assert!(rows[0].contains(fact), "{fact}: {csv}");
    }
}

#[test]
fn gates_judge_the_value_in_effect() {
    let default = |key, value| config(4, "", key, value);
    let cluster = || [cluster(), vec![topic("u", id(7)), partition(id(7), 0, &[1, 2, 3])]].concat();
    let base = [cluster(), vec![default("log.retention.bytes", Some("-1"))]].concat();
    for (change, gate, expected) in [
        (default("log.retention.ms", Some("60000")), "retention-shortened", 1),
        // Kafka's default is 7 days, from log.retention.hours.
        (default("log.retention.ms", Some("604800000")), "retention-shortened", 0),
        (default("max.connections", Some("0")), "high", 1),
        (default("max.connections", Some("5000")), "high", 0),
        (config(2, "t", "min.insync.replicas", Some("4")), "high", 1),
        (config(2, "t", "min.insync.replicas", Some("3")), "high", 1),
        (config(2, "t", "min.insync.replicas", Some("02")), "high", 0),
    ] {
        let output = diff(&base, &[change], &format!("--fail-on {gate}"));
        assert_eq!(output.status, expected, "{gate}: {}{}", output.out, output.err);
    }

    let base = [cluster(), vec![default("log.retention.ms", Some("9000000000"))]].concat();
    let deletion = [default("log.retention.ms", None)];
    assert_eq!(diff(&base, &deletion, "--fail-on retention-shortened").status, 1);
}

#[test]
fn recreated_topic_was_also_removed() {
    let changes = [record("RemoveTopicRecord", 0).set("TopicId", T), topic("t", id(7))];
    assert_eq!(diff(&cluster(), &changes, "--fail-on topic-removed").status, 1);
}

#[test]
fn nodes_without_authentication_are_not_the_administrator() {
    let [plaintext, sasl_ssl] = [0, 3];
    for (protocol, user, expected) in [
        (plaintext, "User:admin", 0),
        (plaintext, "User:ANONYMOUS", 1),
        (sasl_ssl, "User:admin", 1),
    ] {
        let all = acl(id(1), ("kafka-cluster", 3), (user, "*"), 2, 3).set("ResourceType", 4i8);
        let base = [feature("metadata.version", 29), broker(1, protocol, 33, "a", &[]), all];
        let output = diff(&base, &[remove_acl(id(1))], "--fail-on nodes-cut-off");
        assert_eq!(output.status, expected, "{user}: {}{}", output.out, output.err);
    }
}

/// The logs have no meta.properties.
#[test]
fn masked_password_is_not_compared_with_an_aborted_one() {
    let password = |key| scram("bob", 2, key, 8192);
    for (end, last_key, expected) in [
        ("AbortTransactionRecord", 2, 1),
        ("AbortTransactionRecord", 1, 0),
        ("EndTransactionRecord", 2, 0),
    ] {
        let begin = record("BeginTransactionRecord", 0);
        let records = [password(1), begin, password(2), record(end, 0), password(last_key)];
        let out = tempfile::tempdir().unwrap();
        let [old, new] = [4, 5].map(|count| {
            let log = log_with(&records[..count]);
            let bundle = out.path().join(format!("{count}.tgz"));
            assert_eq!(kraftlens(["bundle", arg(log.path()), "--out", arg(&bundle)]).status, 0);
            bundle
        });
        let output = kraftlens(["diff", arg(&old), arg(&new), "--fail-on=any"]);
        assert_eq!(output.status, expected, "{end} {last_key}: {}{}", output.out, output.err);
    }
}

/// Without meta.properties or a segment, nothing shows that two inputs are of one cluster.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn gate_on_masked_secrets_cannot_pass() {
    let log = tempfile::tempdir().unwrap();
    let bytes = snapshot(Epoch(1), WRITE_TIME, WRITE_TIME, &cluster()).finish();
    std::fs::write(log.path().join("00000000000000000100-0000000001.checkpoint"), bytes).unwrap();
    let out = tempfile::tempdir().unwrap();
    let bundle = out.path().join("masked.tgz");
    assert_eq!(kraftlens(["bundle", arg(log.path()), "--out", arg(&bundle)]).status, 0);

    // No gate on risks passes a second copy of the same moment.
    let later = tempfile::tempdir().unwrap();
    let time = Timestamp(WRITE_TIME.0 + 60_000);
    let bytes = snapshot(Epoch(1), time, time, &cluster()).finish();
    std::fs::write(later.path().join("00000000000000000220-0000000001.checkpoint"), bytes).unwrap();

    for (first, options, expected) in [
        (&*bundle, "--fail-on scram-changed", 2),
        (&*bundle, "--fail-on secret-changed", 2),
        (&*bundle, "--fail-on medium --only topics", 0),
        (&*bundle, "--fail-on high", 0),
        (&*bundle, "--fail-on any", 2),
        (&*bundle, "--only scram-changed", 2),
        (&*bundle, "--only topic-removed", 0),
        (log.path(), "--fail-on scram-changed", 0),
    ] {
        let args = ["diff", arg(first), arg(later.path())].into_iter().chain(options.split(' '));
        assert_eq!(kraftlens(args).status, expected, "{options}");
    }
}

#[test]
fn without_acls_and_settings_there_is_no_verdict() {
    let question = ["User:bob", "topic:t", "--operation", "read", "-o", "json"];
    for (acls, status, enforced) in
        [(vec![], 2, "probably-not"), (vec![rule(1, "ALLOW User:alice READ t")], 2, "assumed")]
    {
        let log = log_with(&acls);
        let output = kraftlens(["access", arg(log.path())].into_iter().chain(question));
        let answer: Value = serde_json::from_str(&output.out).unwrap();
        assert_eq!((output.status, answer["enforced"].as_str()), (status, Some(enforced)));
    }
}
