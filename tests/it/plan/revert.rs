//! `diff --format commands`: the exact arguments that Kafka's tools receive when bash runs the
//! script.

use crate::cli::{arg, kraftlens};
use crate::support::builder::*;
use crate::support::has_facts;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, record};
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

/// The Kafka tools that a generated script may call.
const TOOLS: [&str; 8] = [
    "kafka-acls.sh",
    "kafka-cluster.sh",
    "kafka-configs.sh",
    "kafka-features.sh",
    "kafka-leader-election.sh",
    "kafka-metadata-quorum.sh",
    "kafka-reassign-partitions.sh",
    "kafka-topics.sh",
];

/// A stub for each Kafka tool. It logs its name and arguments, each followed by a NUL, and a second
/// NUL ends the call. For an argument that is a file, it logs the file's content.
const FAKE_TOOL: &str = r#"#!/usr/bin/env bash
{
  printf '%s\0' "${0##*/}"
  for word in "$@"; do
    if [ -f "$word" ]; then cat "$word"; printf '\0'; else printf '%s\0' "$word"; fi
  done
  printf '\0'
} >> "$CALLS"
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
    // Only a record that Kafka rejects can remove partitions from a topic.
    assert_eq!(
        ran.status,
        if ran.err.contains("duplicate-topic-id") { 2 } else { 1 },
        "{}",
        ran.err
    );
    ran.out
}

/// Runs a script against the stubs, and returns their calls and stderr.
fn calls(script: &str, variables: &[(&str, &str)]) -> (Vec<Vec<String>>, String) {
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
    let skipped = stderr.matches("not run without DELETE=yes:").count();
    assert_eq!(output.status.code(), Some(i32::from(skipped > 0)), "{stderr}\n{script}");
    let last_line = stderr.lines().last().unwrap_or_default();
    assert_eq!(last_line.contains(&format!("skipped {skipped} ")), skipped > 0, "{stderr}");
    // Only the test's own files exist, so no name was run as a command or created a file.
    let left: Vec<_> = std::fs::read_dir(dir.path()).unwrap().collect();
    assert_eq!(left.len(), 3, "{left:?}");
    let text = std::fs::read_to_string(&calls).unwrap();
    let all = text.split_terminator("\0\0").map(|call| {
        let args = call.split('\0').map(str::to_owned);
        args.collect()
    });
    (all.collect(), stderr)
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
    for (change, expected) in [
        (
            vec![gone],
            vec![
                call("kafka-topics.sh", "@ --create --topic t --replica-assignment 1:2:3,2:3:1"),
                call(
                    "kafka-configs.sh",
                    "@ --alter --entity-type topics --entity-name t --add-config \
                     cleanup.policy=compact,min.insync.replicas=2,remote.storage.enable=true,\
                     retention.ms=86400000",
                ),
            ],
        ),
        (
            vec![topic("a.b", U), partition(U, 0, &[1])],
            vec![call("kafka-topics.sh", "@ --delete --topic a[.]b")],
        ),
        // Groups would lose their offsets.
        (vec![topic("__consumer_offsets", U), partition(U, 0, &[1])], vec![]),
        (
            vec![
                config(2, "t", "min.insync.replicas", Some("1")),
                config(2, "t", "flush.ms", Some("1")),
                config(2, "t", "cleanup.policy", Some("compact,delete")),
            ],
            vec![call(
                "kafka-configs.sh",
                "@ --alter --entity-type topics --entity-name t --add-config \
                 cleanup.policy=compact,min.insync.replicas=2 --delete-config flush.ms",
            )],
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
        (
            vec![feature("group.version", 0), feature("share.version", 1)],
            vec![
                call("kafka-features.sh", "@ upgrade --feature group.version=1"),
                call("kafka-features.sh", "@ downgrade --feature share.version=0"),
            ],
        ),
        (
            vec![partition_change(1).set("Leader", 3)],
            vec![call(
                "kafka-leader-election.sh",
                "@ --election-type preferred --path-to-json-file \
                 {\"partitions\":[\n{\"topic\":\"t\",\"partition\":1}\n]}\n",
            )],
        ),
        (
            vec![
                partition_change(0)
                    .set("Replicas", vec![3, 2])
                    .set("Isr", vec![3, 2])
                    .set("Directories", vec![D1, D1]),
                // A reassignment in progress is reverted to its original replicas.
                partition_change(1)
                    .set("Replicas", vec![2, 3, 1, 4])
                    .set("Directories", vec![D1, D1, D1, D1])
                    .set("AddingReplicas", vec![4])
                    .set("RemovingReplicas", vec![1]),
            ],
            vec![call(
                "kafka-reassign-partitions.sh",
                "@ --execute --additional --reassignment-json-file \
                 {\"version\":1,\"partitions\":[\n\
                 {\"topic\":\"t\",\"partition\":0,\"replicas\":[1,2,3]},\n\
                 {\"topic\":\"t\",\"partition\":1,\"replicas\":[2,3,1]}\n]}\n",
            )],
        ),
        (
            vec![broker(9, 3, 33, "a", &[]), controller(3009, 3, false)],
            // Controllers can be unregistered from level 33 on.
            vec![call("kafka-cluster.sh", "unregister @ --id 9")],
        ),
        (
            vec![feature("metadata.version", 33), controller(3009, 3, false)],
            vec![call("kafka-cluster.sh", "unregister-controller @ --id 3009")],
        ),
        (
            vec![voters(&[(3000, 1, "c0"), (3001, 2, "c1"), (3002, 3, "c2"), (3003, 4, "c3")])],
            vec![call(
                "kafka-metadata-quorum.sh",
                &format!(
                    "@ remove-controller --controller-id 3003 --controller-directory-id {}",
                    Uuid([4; 16])
                ),
            )],
        ),
        // The only voter is new: Kafka refuses to remove it, or to unregister it.
        (
            vec![
                feature("metadata.version", 33),
                controller(3003, 3, false),
                voters(&[(3003, 4, "c3")]),
            ],
            vec![],
        ),
    ] {
        let script = script(&cluster(), &after(change), &[]);
        let (actual_calls, stderr) = calls(&script, &[("DELETE", "yes")]);
        assert_eq!(actual_calls, expected, "{script}");
        assert_eq!(stderr, "");
    }
}

#[test]
fn deletions_need_delete_yes() {
    let change = vec![
        topic("new", U),
        partition(U, 0, &[1]),
        scram("eve", 2, 9, 8192),
        broker(9, 3, 33, "a", &[]),
        config(2, "t", "flush.ms", Some("1")),
        acl(U, ("x", 3), ("User:eve", "*"), 3, 2),
    ];
    let before = after(vec![
        config(4, "1", "log.retention.ms", Some("1")),
        config(4, "2", "num.io.threads", Some("3")),
    ]);
    let script = script(&before, &after(change), &[]);
    let (actual_calls, stderr) = calls(&script, &[]);
    assert_eq!(actual_calls.len(), 1, "{actual_calls:?}");
    assert!(actual_calls[0].contains(&"num.io.threads=3".to_owned()), "{actual_calls:?}");
    assert!(stderr.contains("flush.ms") && stderr.contains("log.retention.ms"), "{stderr}");
    for tool in ["kafka-topics.sh", "kafka-configs.sh", "kafka-cluster.sh", "kafka-acls.sh"] {
        let line = format!("not run without DELETE=yes: {tool} ");
        assert!(stderr.contains(&line), "{stderr}");
    }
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
    let head = ran.out.split("set -u").next().unwrap();
    assert!(has_facts(head, &["WARNING", "first", "damaged"]), "{head}");
    let (actual_calls, _) = calls(&ran.out, &[("DELETE", "yes")]);
    assert_eq!(actual_calls, [] as [Vec<String>; 0], "{}", ran.out);
    let ran = kraftlens(["diff", arg(&a), arg(&b), "--format", "commands", "--include-damaged"]);
    assert!(ran.status == 2 && !ran.out.contains("\ndestroy "), "{}", ran.out);

    // The other way round the script has a warning too.
    let ran = kraftlens(["diff", arg(&b), arg(&a), "--format", "commands"]);
    let head = ran.out.split("set -u").next().unwrap();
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
        let (actual_calls, stderr) = calls(&script, &[("DELETE", "yes")]);
        assert_eq!(stderr, "");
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

/// Values that the tools' parsers would alter or reject get a comment instead of a command.
#[test]
fn unsupported_changes_become_comments() {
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
    let (actual_calls, _) = calls(&format!("{script}\n"), &[]);
    assert_eq!(actual_calls, [] as [Vec<String>; 0], "{script}");
    for (path, args) in [
        ("/image/topics/byName/no such name", "topic name"),
        ("/image/configs/TOPIC:t/message.format.version", "unknown"),
        ("/image/configs/TOPIC:t/a,b", "this key"),
        ("/image/configs/BROKER_LOGGER:1/kafka.server", ""),
        ("/image/clientQuotas/user()/producer_byte_rate", "entity type"),
        ("/image/clientQuotas/user(x)/no_such_rate", "no such quota"),
        ("/image/clientQuotas/user(y)/producer_byte_rate", "finite"),
        (&format!("/image/acls/byId/{D1}"), "spaces"),
        (&format!("/image/acls/byId/{D2}"), "TYPE:NAME"),
        (&format!("/image/acls/byId/{U}"), "operation"),
    ] {
        let line = script.lines().find(|l| l.starts_with(&format!("# {path}: ")));
        assert!(line.is_some_and(|line| line.contains(args)), "{path}\n{script}");
    }
    assert!(script.contains("n\\x00l'") && script.contains("NUL"), "{script}");
}

#[test]
fn secrets_are_restored_only_with_reveal() {
    let change = vec![config(4, "1", "ssl.keystore.password", Some("another"))];
    let masked = script(&cluster(), &after(change.clone()), &[]);
    assert!(!masked.contains("hunter2") && masked.contains("--reveal"), "{masked}");
    let revealed = script(&cluster(), &after(change), &["--reveal"]);
    let (actual_calls, _) = calls(&revealed, &[]);
    assert!(actual_calls[0].contains(&"ssl.keystore.password=hunter2".to_owned()));
}

/// Values that `--add-config` would alter are passed in a file, escaped so that Java reads them
/// unchanged.
#[test]
fn special_values_are_passed_in_file() {
    let value = "a=b, c [d] \\e\tf\u{e9}\u{1f600}";
    let mut before = cluster();
    before.push(config(4, "1", "listener.name.x.plain.sasl.jaas", Some(" x")));
    before.push(config(4, "1", "metric.reporters", Some(value)));
    let script = script(&before, &cluster(), &["--reveal"]);
    let (actual_calls, _) = calls(&script, &[]);
    let file = actual_calls[0].last().unwrap();
    assert_eq!(
        file.as_str(),
        "listener.name.x.plain.sasl.jaas=\\ x\n\
         metric.reporters=a=b, c [d] \\\\e\\u0009f\\u00e9\\ud83d\\ude00\n"
    );
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn uneven_and_large_assignments_are_restored() {
    // The tool needs the same replica count for all partitions, so a reassignment adds the
    // remaining replicas.
    let mut before = cluster();
    before.extend([topic("u", U), partition(U, 0, &[1, 2, 3]), partition(U, 1, &[2])]);
    let (actual_calls, _) = calls(&script(&before, &cluster(), &[]), &[]);
    assert!(actual_calls[0].contains(&"1,2".to_owned()), "{actual_calls:?}");
    assert!(actual_calls[1].last().unwrap().contains("[1,2,3]"), "{actual_calls:?}");
    // An assignment that is too long for a command-line argument is passed in a file.
    let mut before = cluster();
    before.push(topic("u", U));
    before.extend((0..30_000).map(|id| partition(U, id, &[1, 2])));
    let (actual_calls, _) = calls(&script(&before, &cluster(), &[]), &[]);
    assert_eq!(
        actual_calls[0][3..],
        ["--create", "--topic", "u", "--partitions", "30000", "--replication-factor", "2"]
    );
    let file = actual_calls[1].last().unwrap();
    assert_eq!(file.matches("[1,2]").count(), 30_000);
    // Missing partitions are added again. Extra partitions are kept.
    let less = vec![topic("t", T), partition(T, 0, &[1, 2, 3])];
    let (actual_calls, _) = calls(&script(&cluster(), &after(less), &[]), &[]);
    assert_eq!(
        actual_calls[0][3..],
        ["--alter", "--topic", "t", "--partitions", "2", "--replica-assignment", "1:2:3,2:3:1"]
    );
    let more = script(&cluster(), &after(vec![partition(T, 2, &[1])]), &[]);
    assert!(more.contains("gained 1 partition"), "{more}");
}

#[test]
fn equal_states_give_no_script() {
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &cluster());
    let path: &Path = dir.path();
    let ran = kraftlens(["diff", arg(path), arg(path), "--format", "commands"]);
    assert_eq!((ran.status, ran.out.as_str()), (0, ""));
}

/// One comment per partition would be unreadable for millions of partitions, and would not fit in
/// memory.
#[test]
fn unrestorable_leaders_get_one_comment_per_topic() {
    let mut before = cluster();
    before.push(topic("u", U));
    before.extend((0..50).map(|id| partition(U, id, &[1, 2]).set("Leader", 2)));
    let mut after = before.clone();
    after.extend((0..50).map(|id| partition_change(id).set("TopicId", U).set("Leader", 1)));
    let script = script(&before, &after, &[]);
    let comments: Vec<_> =
        script.lines().filter(|line| line.starts_with("# /image/topics/byName/u")).collect();
    assert!(comments.len() == 1 && has_facts(comments[0], &["0", "49", "preferred"]), "{script}");
}
