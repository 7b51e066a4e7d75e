//! `diff --format commands`: the exact arguments that Kafka's tools receive when bash runs the
//! script.

use crate::cli::{arg, kraftlens};
use crate::support::builder::*;
use crate::support::{has_facts, sweep};
use kraftlens::internal::record::{RecordBuilder, record};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

/// The Kafka tools that a generated script may call.
const TOOLS: [&str; 3] = ["kafka-acls.sh", "kafka-configs.sh", "kafka-topics.sh"];

/// A stub for each Kafka tool. It logs its name and arguments, each followed by a NUL, and a second
/// NUL ends the call. For an argument that is a file, it logs the file's content. It fails
/// with the message in `REFUSAL`, if there is one.
const FAKE_TOOL: &str = r#"#!/usr/bin/env bash
{
  printf '%s\0' "${0##*/}"
  for word in "$@"; do
    if [ -f "$word" ]; then cat "$word"; printf '\0'; else printf '%s\0' "$word"; fi
  done
  printf '\0'
} >> "$CALLS"
if [ -n "$REFUSAL" ]; then echo "$REFUSAL" >&2; exit 1; fi
"#;

/// The script that reverts `after` to `before`.
fn script(before: &[RecordBuilder], after: &[RecordBuilder], more: &[&str]) -> String {
    let dir = tempfile::tempdir().unwrap();
    let [a, b] = ["a", "b"].map(|name| dir.path().join(name));
    write(&a, before);
    write(&b, after);
    let mut args = vec!["diff", arg(&a), arg(&b), "--format", "commands"];
    args.extend(more);
    let ran = kraftlens(&args);
    assert_eq!(ran.status, 1, "{}", ran.err);
    ran.out
}

/// Runs a script against the stubs, and returns their calls and its final report. Its status must
/// be 0 without such a report, and 1 with one.
pub(super) fn calls(script: &str, variables: &[(&str, &str)]) -> (Vec<Vec<String>>, String) {
    let dir = tempfile::tempdir().unwrap();
    let tools = dir.path().join("tools");
    std::fs::create_dir(&tools).unwrap();
    for tool in TOOLS {
        let path = tools.join(tool);
        std::fs::write(&path, FAKE_TOOL).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }
    let calls = dir.path().join("calls");
    std::fs::write(&calls, "").unwrap();
    let file = dir.path().join("back.sh");
    std::fs::write(&file, script).unwrap();
    let system = std::env::var("PATH").unwrap();
    let output = Command::new("bash")
        .arg(&file)
        .env_clear()
        .env("PATH", format!("{}:{system}", tools.display()))
        .env("CALLS", &calls)
        .env("BOOTSTRAP", "host:9092")
        .envs(variables.iter().copied())
        .current_dir(dir.path())
        .output()
        .unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    let report = stderr.split_once("not fully restored.\n").map_or("", |(_, report)| report);
    assert_eq!(output.status.code(), Some(i32::from(!report.is_empty())), "{stderr}\n{script}");
    assert!(stderr.chars().all(|c| c == '\n' || !c.is_control()), "{stderr:?}");
    // Only the test's own files exist, so no name was run as a command or created a file.
    let left: Vec<_> = std::fs::read_dir(dir.path()).unwrap().collect();
    assert_eq!(left.len(), 3, "{left:?}");
    let text = std::fs::read_to_string(&calls).unwrap();
    let all = text.split_terminator("\0\0").map(|call| {
        let args = call.split('\0').map(str::to_owned);
        args.collect()
    });
    (all.collect(), report.to_owned())
}

fn after(change: Vec<RecordBuilder>) -> Vec<RecordBuilder> {
    let mut all = cluster();
    all.extend(change);
    all
}

/// Reverts each kind of change. The expected calls are written as a person would type them.
#[test]
#[expect(clippy::too_many_lines, reason = "a table of changes")]
fn each_change_is_undone_by_right_tool() {
    let gone = record("RemoveTopicRecord", 0).set("TopicId", T);
    let bootstrap = ["--bootstrap-server", "host:9092"];
    let call = |tool: &str, args: &str| -> Vec<String> {
        let args = args.split(' ').map(str::to_owned);
        let mut all = vec![tool.to_owned()];
        for word in args {
            match word.as_str() {
                "@" => all.extend(bootstrap.map(str::to_owned)),
                _ => all.push(word),
            }
        }
        all
    };
    let acl_args = "--resource-pattern-type literal --allow-principal User:alice --allow-host * \
                --operation Read --force";
    let cases = [
        (
            vec![gone],
            vec![call(
                "kafka-topics.sh",
                "@ --create --topic t --if-not-exists --config cleanup.policy=compact \
                     --config min.insync.replicas=2 --config remote.storage.enable=true \
                     --config retention.ms=86400000 --replica-assignment 1:2:3,2:3:1",
            )],
        ),
        (
            vec![topic("a.b", U), partition(U, 0, &[1])],
            vec![call("kafka-topics.sh", "@ --delete --topic a[.]b --if-exists")],
        ),
        (
            vec![
                config(2, "t", "min.insync.replicas", Some("1")),
                config(2, "t", "flush.ms", Some("1")),
                config(2, "t", "cleanup.policy", Some("compact,delete")),
            ],
            vec![
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type topics --entity-name t --add-config \
                     cleanup.policy=compact",
                ),
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type topics --entity-name t --add-config \
                     min.insync.replicas=2 --delete-config flush.ms",
                ),
            ],
        ),
        (
            vec![
                config(4, "", "unclean.leader.election.enable", None),
                config(4, "1", "log.cleaner.threads", Some("3")),
            ],
            vec![
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type brokers --entity-default --add-config \
                     unclean.leader.election.enable=false",
                ),
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type brokers --entity-name 1 --delete-config \
                     log.cleaner.threads",
                ),
            ],
        ),
        (
            vec![
                quota(&[("user", Some("alice"))], "producer_byte_rate", None),
                quota(
                    &[("user", None), ("client-id", Some("app"))],
                    "request_percentage",
                    Some(5.0),
                ),
            ],
            vec![
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type users --entity-default --entity-type clients \
                     --entity-name app --delete-config request_percentage",
                ),
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type users --entity-name alice --add-config \
                     producer_byte_rate=1000",
                ),
            ],
        ),
        (
            vec![remove_acl(ALLOW), acl(U, ("pay", 4), ("User:eve", "10.0.0.1"), 4, 2)],
            vec![
                call("kafka-acls.sh", &format!("@ --add --topic t {acl_args}")),
                call(
                    "kafka-acls.sh",
                    "@ --remove --topic pay --resource-pattern-type prefixed --deny-principal \
                     User:eve --deny-host 10.0.0.1 --operation Write --force",
                ),
            ],
        ),
        (
            vec![scram("eve", 2, 9, 8192)],
            vec![call(
                "kafka-configs.sh",
                "@ --alter --entity-type users --entity-name eve --delete-config SCRAM-SHA-512",
            )],
        ),
    ];
    for (change, expected) in sweep::one_in(3, cases) {
        let script = script(&cluster(), &after(change), &[]);
        let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
        assert_eq!(actual_calls, expected, "{script}");
        // Only a deleted topic is not what it was: its messages are gone.
        let creates_topic = expected[0].contains(&"--create".to_owned());
        assert_eq!(report.lines().count(), usize::from(creates_topic), "{report}");
    }
}

/// No command moves data or changes a node, even with DELETE=yes.
#[test]
fn what_is_not_a_setting_is_left_over() {
    let fewer_replicas = partition_change(0)
        .set("Replicas", vec![3, 2])
        .set("Isr", vec![3, 2])
        .set("Leader", 3)
        .set("Directories", vec![D1, D1]);
    let four_voters = voters(&[(3000, 1, "c0"), (3001, 2, "c1"), (3002, 3, "c2"), (3003, 4, "c3")]);
    for (change, object) in [
        (vec![fewer_replicas], "topic t"),
        (vec![partition_change(1).set("Leader", 3)], "topic t"),
        (vec![partition(T, 2, &[1])], "topic t"),
        (vec![topic("__consumer_offsets", U), partition(U, 0, &[1])], "topic __consumer_offsets"),
        (vec![feature("group.version", 0)], "feature group.version"),
        (vec![broker(9, 3, 33, "a", &[])], "broker 9"),
        (vec![controller(3009, 3, false)], "controller 3009"),
        (vec![four_voters], "voter 3003"),
        (vec![scram("alice", 1, 7, 8192)], "SCRAM-SHA-256 credential of user alice"),
    ] {
        let script = script(&cluster(), &after(change), &[]);
        let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
        assert_eq!(actual_calls, [] as [Vec<String>; 0], "{script}");
        assert!(report.starts_with(&format!("left over: {object}: ")), "{report}");
    }
}

#[test]
fn recreated_topic_keeps_its_messages() {
    let before = after(vec![topic("u", U), partition(U, 0, &[1, 2])]);
    let recreated = after(vec![topic("u", D1), partition(D1, 0, &[3])]);
    let (actual_calls, report) = calls(&script(&before, &recreated, &[]), &[("DELETE", "yes")]);
    assert_eq!(actual_calls, [] as [Vec<String>; 0]);
    assert!(report.lines().count() == 1 && report.contains("topic u: "), "{report}");
}

/// The effect decides: deleting an override of retention needs it, and deleting another does not.
#[test]
fn dangerous_commands_need_delete_yes() {
    let change = vec![
        topic("new", U),
        partition(U, 0, &[1]),
        scram("eve", 2, 9, 8192),
        config(2, "t", "flush.ms", Some("1")),
        config(2, "t", "min.compaction.lag.ms", Some("1000")),
        acl(U, ("x", 3), ("User:eve", "*"), 3, 2),
    ];
    let before = after(vec![config(4, "1", "log.retention.ms", Some("1"))]);
    let script = script(&before, &after(change), &[]);

    let (actual_calls, report) = calls(&script, &[]);
    assert_eq!(actual_calls.len(), 1, "{actual_calls:?}");
    assert!(actual_calls[0].ends_with(&["--delete-config".into(), "flush.ms".into()]));
    let skipped = [
        "topic new",
        "log.retention.ms",
        "min.compaction.lag.ms",
        "User:eve",
        "user eve",
        "--only",
    ];
    assert_eq!(report.lines().count(), skipped.len(), "{report}");
    for (line, object) in report.lines().zip(skipped) {
        assert!(line.contains("DELETE=yes") && line.contains(object), "{report}");
    }

    let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
    assert_eq!((actual_calls.len(), report.as_str()), (6, ""));
}

/// Whether a plain run takes the only step from the second state to the first.
fn runs_plainly(first: &[RecordBuilder], second: &[RecordBuilder]) -> bool {
    let file = ["--server-properties", &crate::diff::default_properties()];
    let script = script(&after(first.to_vec()), &after(second.to_vec()), &file);
    assert_eq!(calls(&script, &[("DELETE", "yes")]).0.len(), 1, "{script}");
    !calls(&script, &[]).0.is_empty()
}

#[test]
fn step_is_guarded_in_the_direction_in_which_it_is_a_risk() {
    let set = |key, value| vec![config(2, "t", key, Some(value))];
    let rate = |limit| vec![quota(&[("user", None)], "producer_byte_rate", Some(limit))];
    let administrator =
        acl(U, ("kafka-cluster", 3), ("User:eve", "*"), 7, 3).set("ResourceType", 4i8);
    let unclean = "unclean.leader.election.enable";
    let cases = [
        (set("retention.ms", "86400000"), set("retention.ms", "80000000")),
        (set("min.insync.replicas", "2"), set("min.insync.replicas", "1")),
        (set(unclean, "false"), set(unclean, "true")),
        (rate(5e7), rate(80.0)),
        (vec![], vec![administrator]),
    ];
    for (safe, risky) in sweep::one_in(3, cases) {
        assert!(runs_plainly(&safe, &risky), "{safe:?}");
        assert!(!runs_plainly(&risky, &safe), "{risky:?}");
    }
}

/// Clients may have come to rely on it, and would be locked out.
#[test]
fn even_a_risky_grant_on_topics_is_only_revoked_under_the_guard() {
    assert!(!runs_plainly(&[], &[acl(U, ("*", 3), ("User:*", "*"), 2, 3)]));

    // The topic stays too, unless the guarded steps are run.
    let grant = acl(D1, ("u", 3), ("User:*", "*"), 2, 3);
    let with_topic = vec![grant.clone(), topic("u", U), partition(U, 0, &[1, 2, 3])];
    for (changes, plain_count) in [(with_topic, 0), (vec![grant], 1)] {
        let file = ["--server-properties", &crate::diff::default_properties()];
        let script = script(&cluster(), &after(changes), &file);
        assert_eq!(calls(&script, &[]).0.len(), plain_count, "{script}");
    }
}

/// The brokers may keep messages for less than even a retention that looks like a drastic cut.
#[test]
fn override_of_retention_stays_unless_the_inherited_value_is_known() {
    let policy = config(2, "t", "cleanup.policy", Some("delete"));
    let inheriting = [policy.clone(), config(2, "t", "retention.ms", None)];
    let cut = [policy, config(2, "t", "retention.ms", Some("43200000"))];
    let without_files = script(&after(inheriting.to_vec()), &after(cut.to_vec()), &[]);
    assert!(without_files.contains("\nguarded 'restore retention.ms"), "{without_files}");

    let default = [config(4, "", "log.retention.ms", Some("604800000"))];
    assert!(runs_plainly(&[&inheriting[..], &default].concat(), &[&cut[..], &default].concat()));
}

#[test]
fn guard_extends_to_the_steps_that_rely_on_it() {
    let default = |value| config(4, "", "log.retention.ms", Some(value));
    let other_topic = [topic("u", U), partition(U, 0, &[1, 2, 3])];

    // The default may not fall, for the sake of a topic that the first state does not have.
    let first = after(vec![default("3600000")]);
    let second = after([&other_topic[..], &[default("86400000")]].concat());
    assert_eq!(calls(&script(&first, &second, &[]), &[]).0, [] as [Vec<String>; 0]);

    // The topic would inherit a default that the selection leaves as it is.
    let first = after(vec![default("86400000"), config(2, "t", "retention.ms", None)]);
    let second = after(vec![default("3600000")]);
    assert_eq!(calls(&script(&first, &second, &[]), &[]).0.len(), 2);
    let only_topic = script(&first, &second, &["--only", "config:TOPIC:t"]);
    assert_eq!(calls(&only_topic, &[]).0, [] as [Vec<String>; 0]);

    // Without the DENY, which locks out the only reader, the ALLOW would open the topic.
    let first = after(vec![
        acl(D1, ("t", 3), ("User:*", "*"), 3, 2),
        acl(D2, ("t", 3), ("User:eve", "*"), 3, 3),
    ]);
    assert_eq!(calls(&script(&first, &cluster(), &[]), &[]).0, [] as [Vec<String>; 0]);
}

/// kafka-topics.sh takes no empty value, which a finished reassignment leaves behind.
#[test]
fn empty_config_of_a_deleted_topic_shares_the_guard_of_its_creation() {
    for (replicas, plain_count) in [(&[1, 2, 3][..], 2), (&[1], 0)] {
        let first = after(vec![
            topic("u", U),
            partition(U, 0, replicas),
            config(2, "u", "follower.replication.throttled.replicas", Some("")),
        ]);
        let script = script(&first, &cluster(), &[]);
        assert_eq!(calls(&script, &[]).0.len(), plain_count, "{script}");
        assert_eq!(calls(&script, &[("DELETE", "yes")]).0.len(), 2, "{script}");
    }
}

#[test]
fn script_for_a_topic_changes_no_default() {
    let second = after(vec![config(4, "", "message.max.bytes", Some("2000000"))]);
    let script = script(&cluster(), &second, &["--only", "topic:t"]);
    let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
    assert!(actual_calls.is_empty() && report.contains("message.max.bytes"), "{report}");
}

/// Between two commands, the topic must not inherit the default of one hour.
#[test]
fn retention_is_never_shorter_than_in_both_states() {
    let long_default = after(vec![
        config(4, "", "log.retention.ms", Some("86400000")),
        config(2, "t", "retention.ms", None),
    ]);
    let short_default = after(vec![config(4, "", "log.retention.ms", Some("3600000"))]);
    for (before, after, order) in [
        (&short_default, &long_default, ["topics", "brokers"]),
        (&long_default, &short_default, ["brokers", "topics"]),
    ] {
        let (actual_calls, _) = calls(&script(before, after, &[]), &[("DELETE", "yes")]);
        assert_eq!(Vec::from_iter(actual_calls.iter().map(|call| &call[5])), order);
    }
}

#[test]
fn refused_thread_count_holds_up_no_other_config() {
    let with_threads = |count| config(4, "1", "num.io.threads", Some(count));
    let before = after(vec![with_threads("2")]);
    let throttle = config(4, "1", "leader.replication.throttled.rate", Some("1000"));

    let quadrupled = after(vec![with_threads("8"), throttle.clone()]);
    let (actual_calls, report) = calls(&script(&before, &quadrupled, &[]), &[]);
    assert_eq!(actual_calls.len(), 1, "{actual_calls:?}");
    assert!(has_facts(&report, &["num.io.threads", "8", "2"]), "{report}");

    // A running broker goes from 4 to 2, but after a restart it would have to go there from 8.
    let doubled = after(vec![with_threads("4"), throttle]);
    let (actual_calls, report) = calls(&script(&before, &doubled, &[]), &[]);
    assert_eq!(actual_calls.len(), 1, "{actual_calls:?}");
    assert!(has_facts(&report, &["DELETE=yes", "num.io.threads", "8", "2"]), "{report}");

    let (actual_calls, report) =
        calls(&script(&after(vec![with_threads("6")]), &doubled, &[]), &[]);
    assert_eq!((actual_calls.len(), report.as_str()), (2, ""));
}

#[test]
fn throttle_stays_while_a_reassignment_is_running() {
    let throttle = config(2, "t", "leader.replication.throttled.replicas", Some("*"));
    let moving = crate::support::builder::partition_change(0).set("RemovingReplicas", vec![1]);
    for (changes, call_count) in [(vec![throttle.clone(), moving], 0), (vec![throttle], 1)] {
        let (actual_calls, report) = calls(&script(&after(Vec::new()), &after(changes), &[]), &[]);
        assert_eq!(actual_calls.len(), call_count, "{report}");
    }
}

#[test]
fn report_says_how_to_unlock_a_step_without_deleting_topics() {
    let new_topic = vec![topic("new", D1), partition(D1, 0, &[1, 2, 3])];
    let unlimited = vec![config(2, "t", "retention.ms", Some("-1"))];
    let both = [new_topic.clone(), unlimited.clone()].concat();
    for (changes, has_hint) in [(both, true), (new_topic, false), (unlimited, false)] {
        let (_, report) = calls(&script(&after(Vec::new()), &after(changes), &[]), &[]);
        assert_eq!(report.contains("--only configs,acls"), has_hint, "{report}");
    }
}

/// Without its own retention, the topic would inherit the hour that the first command undoes.
#[test]
fn no_command_runs_after_a_failure() {
    let default = |ms| config(4, "", "log.retention.ms", Some(ms));
    let pinned = config(2, "t", "retention.ms", Some("2592000000"));
    let before = after(vec![default("2592000000"), config(2, "t", "retention.ms", None)]);
    let script = script(&before, &after(vec![default("3600000"), pinned]), &[]);
    assert_eq!(calls(&script, &[]).0.len(), 2);

    let (actual_calls, report) = calls(&script, &[("REFUSAL", "Timed out")]);
    assert_eq!(actual_calls.len(), 1, "{actual_calls:?}");
    assert!(has_facts(&report, &["failed", "log.retention.ms"]), "{report}");
    assert!(has_facts(&report, &["not run", "topic t"]), "{report}");
}

/// The messages are those of Kafka 4.4.0.
#[test]
fn deleting_what_is_gone_is_no_failure() {
    let new_quota = quota(&[("user", Some("eve"))], "request_percentage", Some(5.0));
    for (change, already_gone) in [
        (new_quota, "Invalid config(s): request_percentage"),
        (scram("eve", 2, 9, 8192), "Attempt to delete a user credential that does not exist"),
    ] {
        let script = script(&cluster(), &after(vec![change]), &[]);
        let (_, report) = calls(&script, &[("DELETE", "yes"), ("REFUSAL", already_gone)]);
        assert_eq!(report, "");

        let (_, report) = calls(&script, &[("DELETE", "yes"), ("REFUSAL", "Timed out")]);
        assert!(report.starts_with("failed: ") && report.contains("eve"), "{report}");
    }
}

#[test]
fn config_of_unselected_topic_is_left_over() {
    let with_topic =
        after(vec![topic("u", U), partition(U, 0, &[1]), config(2, "u", "flush.ms", Some("1"))]);
    for (before, after) in [(&cluster(), &with_topic), (&with_topic, &cluster())] {
        let (actual_calls, report) = calls(&script(before, after, &["--only", "configs"]), &[]);
        assert_eq!(actual_calls, [] as [Vec<String>; 0]);
        assert!(report.contains("flush.ms"), "{report}");
    }
}

#[test]
fn allow_is_never_without_the_deny_that_limits_it() {
    let mut with_acls = cluster();
    with_acls.push(acl(D1, ("u", 3), ("User:*", "*"), 3, 3));
    with_acls.push(acl(D2, ("u", 3), ("User:eve", "*"), 3, 2));
    let denies = |before: &[RecordBuilder], after: &[RecordBuilder]| {
        let (calls, _) = calls(&script(before, after, &[]), &[("DELETE", "yes")]);
        Vec::from_iter(calls.iter().map(|call| call.contains(&"--deny-principal".to_owned())))
    };
    assert_eq!(denies(&with_acls, &cluster()), [true, false]);
    assert_eq!(denies(&cluster(), &with_acls), [false, true]);
}

#[test]
fn script_for_another_cluster_names_none_of_its_brokers() {
    let first = [
        feature("metadata.version", 30),
        broker(701, 3, 33, "a", &[]),
        broker(702, 3, 33, "a", &[]),
        topic("t", U),
        partition(U, 0, &[701]),
        partition(U, 1, &[702]),
        topic("refunds", D1),
        partition(D1, 0, &[701, 702]),
        config(2, "refunds", "leader.replication.throttled.replicas", Some("0:701")),
        config(4, "701", "log.cleaner.threads", Some("2")),
    ];
    let file = crate::diff::default_properties();
    let script = script(&first, &cluster(), &["--by-name", "--server-properties", &file]);
    let body = script.split_once("BOOTSTRAP").unwrap().1;
    assert!(!body.contains("701") && !body.contains("702"), "{script}");

    let (actual_calls, report) = calls(&script, &[("OTHER_CLUSTER", "yes")]);
    let create = "--create --topic refunds --if-not-exists --partitions 1 --replication-factor 2";
    assert_eq!(actual_calls[0][3..].join(" "), create);
    assert!(report.contains("topic t: ") && !report.contains("topic refunds"), "{report}");
}

/// Objects that the first state lacks only because it is damaged must not be deleted from the
/// cluster.
#[test]
fn objects_lost_to_damage_are_not_deleted() {
    let dir = tempfile::tempdir().unwrap();
    let [a, b] = ["a", "b"].map(|name| dir.path().join(name));
    let all = after(vec![
        topic("lost-one", U),
        partition(U, 0, &[1]),
        acl(U, ("pay", 4), ("User:eve", "10.0.0.1"), 4, 2),
        config(2, "t", "flush.ms", Some("1")),
    ]);
    write(&a, &all);
    write(&b, &all);
    let segment = a.join("00000000000000000000.log");
    let mut bytes = std::fs::read(&segment).unwrap();
    for word in [&b"lost-one"[..], b"User:eve"] {
        let position = bytes.windows(word.len()).position(|window| window == word);
        bytes[position.unwrap()] ^= 1;
    }
    std::fs::write(&segment, bytes).unwrap();
    let ran = kraftlens(["diff", arg(&a), arg(&b), "--format", "commands"]);
    let head = ran.out.split("remaining=").next().unwrap();
    assert!(has_facts(head, &["WARNING", "first", "damaged"]), "{head}");
    let (actual_calls, report) = calls(&ran.out, &[("DELETE", "yes")]);
    assert!(report.contains("incomplete"), "{report}");
    assert_eq!(actual_calls, [] as [Vec<String>; 0], "{}", ran.out);
    let ran = kraftlens(["diff", arg(&a), arg(&b), "--format", "commands", "--include-damaged"]);
    assert!(ran.status == 2 && !ran.out.contains("\nguarded "), "{}", ran.out);

    // The other way round the script has a warning too.
    let ran = kraftlens(["diff", arg(&b), arg(&a), "--format", "commands"]);
    let head = ran.out.split("remaining=").next().unwrap();
    assert!(has_facts(head, &["WARNING", "second", "damaged"]), "{head}");
}

/// Names that could run commands, end comments, be parsed as options or control a terminal.
const HOSTILE: [&str; 14] = [
    "\"$@\"",
    "\"$file\"",
    "$(touch pwned)",
    "`touch pwned`",
    "'; touch pwned; '",
    "\"; touch pwned; \"",
    "a\ntouch pwned\n",
    "\nEND\ntouch pwned\n",
    "--force",
    "-x y",
    "\\' \\n \\",
    "* ? [a] ~ # ! & | > pwned",
    "\u{1b}[2J\u{202e}\u{7f}\u{85}",
    "näme 漢字 =,[]",
];

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn hostile_names_reach_tools_unchanged() {
    for name in HOSTILE {
        let change = vec![
            quota(
                &[("user", Some(name)), ("client-id", Some(name))],
                "producer_byte_rate",
                Some(1.0),
            ),
            scram(name, 1, 1, 4096),
            config(2, "t", "delete.retention.ms", Some("1")),
        ];
        let mut before = cluster();
        before.extend([
            config(32, name, "consumer.session.timeout.ms", Some(name)),
            config(2, "t", "delete.retention.ms", Some(name)),
            acl(U, (&format!("x{name}x"), 3), (&format!("User:{name}x"), "*"), 3, 3),
        ]);
        let all = after(change);
        let script = script(&before, &all, &[]);
        let is_printable = |c: char| c == '\n' || !c.is_control() && c != '\u{202e}';
        assert!(script.chars().all(is_printable), "{script:?}");
        // The report has the names of the commands that were skipped.
        calls(&script, &[]);
        let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
        assert_eq!(report, "");
        let joined = |option: &str, value: &str| -> Vec<String> {
            if value.starts_with('-') {
                vec![format!("{option}={value}")]
            } else {
                vec![option.to_owned(), value.to_owned()]
            }
        };
        let has = |tool: &str, parts: &[Vec<String>]| {
            let args = parts.concat();
            let is = |call: &&Vec<String>| {
                call[0] == tool && call.windows(args.len()).any(|window| window == args)
            };
            assert!(actual_calls.iter().any(|call| is(&call)), "{args:?} in {actual_calls:?}");
        };
        let kind = |kind: &str| vec!["--entity-type".to_owned(), kind.to_owned()];
        let entity_name = joined("--entity-name", name);
        has(
            "kafka-configs.sh",
            &[kind("users"), entity_name.clone(), kind("clients"), entity_name.clone()],
        );
        has(
            "kafka-configs.sh",
            &[kind("users"), entity_name.clone(), joined("--delete-config", "SCRAM-SHA-256")],
        );
        has("kafka-configs.sh", &[kind("groups"), entity_name]);
        has(
            "kafka-acls.sh",
            &[
                joined("--topic", &format!("x{name}x")),
                joined("--resource-pattern-type", "literal"),
                joined("--allow-principal", &format!("User:{name}x")),
            ],
        );
    }
}

/// Values that the tools' parsers would alter or reject get no command.
#[test]
fn unsupported_changes_are_left_over() {
    let mut before = cluster();
    before.extend([
        topic("no such name", U),
        partition(U, 0, &[1]),
        config(2, "t", "message.format.version", Some("2.8")),
        config(2, "t", "a,b", Some("1")),
        config(8, "1", "kafka.server", Some("DEBUG")),
        quota(&[("user", Some(""))], "producer_byte_rate", Some(1.0)),
        quota(&[("user", Some("x"))], "no_such_rate", Some(1.0)),
        quota(&[("user", Some("y"))], "producer_byte_rate", Some(f64::NAN)),
        quota(&[("user", Some("n\0l"))], "producer_byte_rate", Some(1.0)),
        acl(D1, (" t", 3), ("User:a", "*"), 3, 3),
        acl(D2, ("t", 3), ("nobody", "*"), 3, 3),
        // Operation 12 is IdempotentWrite, which is on no topic.
        acl(U, ("t", 3), ("User:a", "*"), 12, 3),
    ]);
    let script = script(&before, &cluster(), &[]);
    let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
    assert_eq!(actual_calls, [] as [Vec<String>; 0], "{script}");
    for (object, reason) in [
        ("topic no such name", "topic name"),
        ("message.format.version", "unknown"),
        ("a,b", "this key"),
        ("kafka.server", "resource type"),
        ("user=:", "entity type"),
        ("no_such_rate", "no such quota"),
        ("user=y", "finite"),
        ("n\\x00l", "NUL"),
        (&D1.to_string(), "spaces"),
        (&D2.to_string(), "TYPE:NAME"),
        (&U.to_string(), "operation"),
    ] {
        let line = report.lines().find(|line| line.contains(object));
        assert!(line.is_some_and(|line| line.contains(reason)), "{object}\n{report}");
    }
}

#[test]
fn secrets_are_restored_only_with_reveal() {
    let change = vec![config(4, "1", "ssl.keystore.password", Some("another"))];
    let masked = script(&cluster(), &after(change.clone()), &[]);
    assert!(!masked.contains("hunter2") && masked.contains("--reveal"), "{masked}");
    let revealed = script(&cluster(), &after(change), &["--reveal"]);
    let (actual_calls, _) = calls(&revealed, &[("DELETE", "yes")]);
    assert!(actual_calls[0].contains(&"ssl.keystore.password=hunter2".to_owned()));
}

/// Values that `--add-config` would alter are passed in a file, escaped so that Java reads them
/// unchanged.
#[test]
fn special_values_are_passed_in_file() {
    let value = "a=b, c [d] \\e\tf\u{e9}\u{1f600}";
    let mut before = cluster();
    before.push(config(4, "1", "a.plugin.key", Some(" x")));
    before.push(config(4, "1", "metric.reporters", Some(value)));
    let script = script(&before, &cluster(), &["--reveal"]);
    let (actual_calls, _) = calls(&script, &[]);
    let file = actual_calls[0].last().unwrap();
    assert_eq!(
        file.as_str(),
        "a.plugin.key=\\ x\n\
         metric.reporters=a=b, c [d] \\\\e\\u0009f\\u00e9\\ud83d\\ude00\n"
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn assignment_that_the_tool_cannot_take_is_left_to_kafka() {
    let uneven = vec![partition(U, 0, &[1, 2]), partition(U, 1, &[2])];
    let on_unregistered_broker = vec![partition(U, 0, &[1, 9])];
    let too_long = Vec::from_iter((0..30_000).map(|id| partition(U, id, &[1, 2])));
    for partitions in [uneven, on_unregistered_broker, too_long] {
        let count = partitions.len();
        let mut before = after(vec![topic("u", U)]);
        before.extend(partitions);
        let script = script(&before, &cluster(), &[]);

        // Two replicas are a high risk under the brokers' min ISR of 2, so the step is guarded.
        assert!(calls(&script, &[]).0.is_empty());
        let (actual_calls, report) = calls(&script, &[("DELETE", "yes")]);
        assert_eq!(actual_calls.len(), 1);
        let layout = format!("--partitions {count} --replication-factor 2");
        assert_eq!(actual_calls[0][7..].join(" "), layout);
        assert!(report.contains("replica assignment"), "{report}");
    }
}

#[test]
fn equal_states_give_no_script() {
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &cluster());
    let path: &Path = dir.path();
    let ran = kraftlens(["diff", arg(path), arg(path), "--format", "commands"]);
    assert_eq!((ran.status, ran.out.as_str()), (0, ""));
}

/// One line per partition would be unreadable for millions of partitions, and would not fit in
/// memory.
#[test]
fn partitions_that_are_left_over_get_one_line_per_topic() {
    let mut before = cluster();
    before.push(topic("u", U));
    before.extend((0..50).map(|id| partition(U, id, &[1, 2]).set("Leader", 2)));
    let mut after = before.clone();
    after.extend((0..50).map(|id| partition_change(id).set("TopicId", U).set("Leader", 1)));
    let (_, report) = calls(&script(&before, &after, &[]), &[]);
    assert!(report.lines().count() == 1 && has_facts(&report, &["u", "leader", "50"]), "{report}");
}

/// On Kafka 3.7.1, any dynamic default of topics made a broker forget log.retention.hours.
#[test]
fn default_is_left_over_if_an_old_broker_would_forget_its_retention() {
    for (level, is_restored) in [(19, false), (21, true)] {
        let old_broker = broker(1, 3, level, "a", &[("log.retention.hours", Some("720"))]);
        let after = vec![feature("metadata.version", 19), old_broker];
        let mut before = after.clone();
        before.push(config(4, "", "compression.type", Some("lz4")));

        let (calls, report) = calls(&script(&before, &after, &[]), &[("DELETE", "yes")]);
        assert_eq!(calls.len(), usize::from(is_restored), "{report}");
        assert_eq!(report.contains("KAFKA-17584"), !is_restored, "{report}");
    }
}

#[test]
fn min_isr_is_left_over_if_the_script_also_deletes_a_topic_on_kafka_4_1() {
    for (level, is_restored) in [(27, false), (29, true)] {
        let before = vec![
            feature("metadata.version", 27),
            feature("eligible.leader.replicas.version", 1),
            broker(1, 3, level, "a", &[]),
            config(4, "", "min.insync.replicas", Some("2")),
        ];
        let mut after = before.clone();
        after.push(config(4, "", "min.insync.replicas", Some("1")));
        after.extend([topic("scratch", U), partition(U, 0, &[1])]);

        let (calls, report) = calls(&script(&before, &after, &[]), &[("DELETE", "yes")]);
        assert_eq!(calls.iter().any(|call| call[0] == "kafka-configs.sh"), is_restored, "{report}");
    }
}

#[test]
fn script_that_is_cut_short_runs_nothing() {
    let [before, after] =
        ["before", "after"].map(|it| crate::support::samples().join(format!("{it}.checkpoint")));
    let script = kraftlens(["diff", arg(&before), arg(&after), "-o", "commands"]).out;
    assert!(!calls(&script, &[]).0.is_empty());

    // Without any tool on the PATH, a step that ran would show as a missing command.
    let first = script.find('{').unwrap() + 1;
    for end in (first..script.rfind('}').unwrap()).rev().step_by(23) {
        let mut bash = Command::new("bash");
        bash.args(["-c", &format!("PATH=\n{}", &script[..end])]).env("BOOTSTRAP", "host:9092");
        let output = bash.output().unwrap();
        let stderr = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success(), "{end}: {stderr}");
        assert!(!stderr.contains("No such file") && !stderr.contains("not found"), "{stderr}");
    }
}
