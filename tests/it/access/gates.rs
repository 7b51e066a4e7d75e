//! What `diff` makes of ACLs, and gates on the codes of changes.

use super::{id, log_with, rule};
use crate::cli::{RunOutput, arg, items, kraftlens};
use crate::support::builder::{T, cluster, remove_acl};
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::Value;

fn diff(base: &[RecordBuilder], changes: &[RecordBuilder], options: &str) -> RunOutput {
    let log = log_with(&[base, changes].concat());
    let from = base.len().to_string();
    kraftlens(["diff", arg(log.path()), "--from", &from].into_iter().chain(options.split(' ')))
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
        assert_eq!(diff(&cluster(), &changes, "--ignore topic:t").status, 1, "{pattern}");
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
fn counts_are_of_the_rows_shown() {
    let options = ["diff", "sample-snapshots/demo", "--from", "09:30", "--only", "settings", "-o"];
    for format in [&["text"][..], &["markdown"], &["markdown", "-v"]] {
        let text = kraftlens([&options, format].concat()).out;
        let rows: Vec<&str> = match format {
            ["text"] => text.lines().take_while(|line| !line.is_empty()).collect(),
            _ => text.lines().filter(|line| line.starts_with('|')).skip(2).collect(),
        };
        let high = rows.iter().filter(|row| row.contains(" high ")).count();
        assert!(text.contains(&format!("\n{} changes", rows.len())), "{text}");
        assert!(text.contains(&format!("Risk: {high} high")), "{text}");
    }
}
