//! What people write is read, and nothing is guessed.

use super::*;
use kraftlens::internal::preview::{ChangeFile, MAX_SCRIPT_BYTES};

const CUT: [&str; 1] = ["changed config:TOPIC:ledger/retention.ms [retention-cut]"];

const TICKET: &str = r#"```bash
#!/usr/bin/env bash
set -euo pipefail
# Don't run this twice; it's for "ledger" | nothing else $(really)
HOST=kafka-1
export BOOTSTRAP="${HOST}:9092"

$ kafka-topics.sh --bootstrap-server kafka-1:9092 --describe --topic 'led.*'
kafka-acls --bootstrap-server $BOOTSTRAP --command-config ~/client.properties --list
  "$KAFKA_HOME"/bin/kafka-configs.sh --bootstrap-server="$BOOTSTRAP" \
	--alter --entity-name led\
ger --entity-type=topics \
    --add-config "retention.ms = "'1000'  # one second \
```
"#;

#[track_caller]
fn error(script: &str) -> String {
    ChangeFile::parse(script.as_bytes()).err().expect(script).to_string()
}

#[test]
fn a_ticket_is_read_however_it_was_saved() {
    let cluster = Cluster::new();
    let utf16 = format!("\u{feff}{TICKET}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let variants: [Vec<u8>; 6] = [
        TICKET.into(),
        TICKET.replace('\n', "\r\n").into(),
        format!("\u{feff}{TICKET}").into(),
        TICKET.trim_end_matches(['\n', '`']).into(),
        [b"# M\xfcller\n", TICKET.as_bytes()].concat(),
        utf16,
    ];
    for variant in variants {
        assert_eq!(cluster.changes(variant), CUT);
    }
}

#[test]
fn whatever_a_shell_would_interpret_is_refused_with_its_line() {
    let list = "kafka-topics --list";
    let lines = [
        format!("{list}; {CUT_LEDGER}"),
        format!("{list} && {CUT_LEDGER}"),
        format!("{list} | xargs hunter2"),
        format!("{list} > hunter2"),
        format!("{list} < hunter2"),
        format!("{list} --topic *"),
        format!("{list} --topic a?"),
        format!("{list} --topic [ab]"),
        format!("{list} --topic {{a,--delete}}"),
        format!("{list} --topic $T"),
        format!("{list} --topic \"${{T}}\""),
        format!("{list} $OPTIONS"),
        format!("{list} --bootstrap-server $(hunter2)"),
        format!("{list} --bootstrap-server \"`hunter2`\""),
        format!("{list} --bootstrap-server ${{B:-hunter2}}"),
        format!("{list} --bootstrap-server $'hunter2'"),
        format!("{list} --bootstrap-server --delete"),
        format!("{list} --topic 'hunter2"),
        format!("{list} --delete --topic a"),
        format!("{list} --hunter2"),
        format!("{list} hunter2"),
        format!("{list} \\ \n--topic a"),
        format!("{list} # comment\r{CUT_LEDGER}"),
        format!("B=x {CUT_LEDGER}"),
        "B=/kafka-topics --list".into(),
        format!("sudo {CUT_LEDGER}"),
        "set -e; hunter2".into(),
        "set -n".into(),
        "set -- hunter2".into(),
        "B=x;hunter2".into(),
        "B='x --delete'".into(),
        "PATH=/hunter2".into(),
        "for t in a b".into(),
        "echo hunter2".into(),
        "kafka-reassign-partitions --execute".into(),
        "kafka-topics --del --topic a".into(),
        "kafka-topics --delete --topic a --topic b".into(),
        "kafka-topics --alter --topic a --config retention.ms=1".into(),
        "kafka-configs --alter --topic a --add-config-file hunter2".into(),
        "kafka-configs --alter --topic a --add-config a=1 --add-config b=hunter2".into(),
        "kafka-configs --alter --topic a --add-config a=hunter2 --delete-config a".into(),
        "kafka-configs --alter --entity-type users --add-config a=hunter2".into(),
        "kafka-configs --alter --broker-logger 1 --add-config kafka=DEBUG".into(),
        "kafka-acls --add --producer --operation Read --topic a".into(),
    ];
    for line in lines {
        let message = error(&format!("{CUT_LEDGER} \\\n\n# comment\n{line}\n{CUT_LEDGER}"));
        assert!(message.starts_with("line 4: "), "{line}: {message}");
        assert!(!message.contains("hunter2"), "{message}");
    }
}

#[test]
fn a_windows_line_end_is_refused_where_bash_would_alter_something_else() {
    let cluster = Cluster::new();
    let remove = "kafka-acls --remove --force --topic ledger";
    let address = "--bootstrap-server a:9092";
    let rest = "--deny-principal User:alice";
    let message = error(&format!("set -e\r\n{remove} {address} \\\r\n {rest}\r\n"));
    assert!(message.starts_with("line 2: bash would run only the start"), "{message}");

    for harmless in [
        format!("{remove} {address} \\\n {rest}\r\n"),
        format!("{remove} \\\r\n {address} {rest}\r\n"),
        format!("{remove} {address} {rest} \\\r\n\r\n"),
        format!("kafka-topics {address} --create --topic ledger \\\r\n --if-not-exists\r\n"),
    ] {
        assert!(cluster.changes(&harmless).is_empty(), "{harmless}");
    }
}

#[test]
fn a_space_after_a_backslash_is_named() {
    for end in [" \n", "\t \r\n"] {
        let message = error(&format!("kafka-topics --delete \\{end} --topic a"));
        assert!(message.starts_with("line 1: a space after a backslash"), "{message}");
    }
}

#[test]
fn quoted_characters_are_plain() {
    let cluster = Cluster::new();
    for (word, name) in [
        ("'a;b|c&<d>*?[e]{f}$g`'", "a;b|c&<d>*?[e]{f}$g`"),
        (r#""a;b \$c\" 'd' e$""#, r#"a;b $c" 'd' e$"#),
        (r"a\;b\*\ c#d", "a;b* c#d"),
    ] {
        let script =
            format!("kafka-configs --alter --client {word} --add-config request_percentage=9");
        let document = cluster.json(script, &[]);
        assert_eq!(document["changes"][0]["resource"], format!("client-id={name}"));
    }
}

#[test]
fn the_gate_never_passes_on_part_of_a_file() {
    let script = "kafka-topics --create --topic a --if-not-exists\nrm -r /var/lib/kafka";
    let output = Cluster::new().preview(script, &["--fail-on", "never"]);
    assert_eq!((output.status, &*output.out), (2, ""));
    assert!(output.err.starts_with("error: FILE, line 2: "), "{}", output.err);
    assert!(output.err.contains("\nhelp: ") && !output.err.contains("/var"), "{}", output.err);
}

#[test]
fn all_commands_must_have_the_same_address() {
    let run = |address: &str| format!("{CUT_LEDGER} --bootstrap-server {address}\n");
    for script in [
        run("a:9092") + &run("b:9092"),
        run("$A") + &run("$B"),
        run("$A") + &run("a:9092"),
        format!("B=a:9092\n{}B=b:9092\n{}", run("$B"), run("$B")),
        run("a:9092") + "kafka-topics --list --bootstrap-server b:9092",
    ] {
        assert!(error(&script).contains("bootstrap address differs from that on line"), "{script}");
    }

    let same = format!("A=a\nB=$A:9092\n{}{}", run("\"${B}\""), run("a:9092"));
    assert_eq!(Cluster::new().changes(same), CUT);
}

#[test]
fn a_file_without_changes_is_refused() {
    for script in ["", "# nothing yet\n", "set -e\nkafka-topics --list\n", r#"{"partitions": []}"#]
    {
        assert_eq!(error(script), "it has no changes");
    }
    let plan = r#"{"object": "topic:ledger", "action": "removed"}"#;
    assert!(error(plan).contains("plan for --expect"));
}

#[test]
fn a_dot_in_the_name_of_an_existing_topic_matches_any_character() {
    let cluster = Cluster::new();
    let deleted =
        |pattern: &str| cluster.changes(format!("kafka-topics --delete --topic {pattern}"));
    let [dash, dot] = ["pay-eu", "pay.eu"].map(|it| format!("removed topic:{it} [topic-removed]"));
    assert_eq!(deleted("pay.eu"), [&*dash, &*dot]);
    assert_eq!(deleted("pay-eu"), [&*dash]);
    assert_eq!(deleted(r"'pay\.eu'"), [&*dot]);
    assert_eq!(deleted("'pay[.]eu'"), [&*dot]);
    assert_eq!(cluster.changes("kafka-topics --alter --topic pay.eu --partitions 2").len(), 2);

    // Only kafka-topics has patterns.
    let config = "kafka-configs --alter --topic pay.eu --add-config segment.ms=600000";
    assert_eq!(cluster.changes(config).len(), 1);

    for pattern in ["'pay.*'", "'a|b'", "a,b", "'pay+'", "'^pay'"] {
        assert!(error(&format!("kafka-topics --delete --topic {pattern}")).contains("a pattern"));
    }
}

#[test]
fn a_script_past_the_limit_is_refused_unread() {
    let cluster = Cluster::new();
    let path = cluster.temp.path().join("large.sh");
    std::fs::write(&path, CUT_LEDGER).unwrap();
    let file = std::fs::File::options().write(true).open(&path).unwrap();
    file.set_len(MAX_SCRIPT_BYTES as u64 + 1).unwrap();

    let before = arg(&cluster.path);
    for options in [&["--preview"][..], &[before, "--expect"]] {
        let output = kraftlens([&["diff", before], options, &[arg(&path)]].concat());
        assert_eq!(output.status, 2);
        assert!(output.err.contains("is larger than 16 MiB"), "{}", output.err);
    }
}

#[test]
fn a_short_script_cannot_stand_for_unlimited_work() {
    let doubling = format!("A=aa\n{}", "A=$A$A\n".repeat(60));
    assert!(error(&doubling).contains("longer than 8 KiB"));

    let clients =
        (0..1001).map(|n| format!(" --allow-principal User:{n} --allow-host h{n}")).join("");
    let output = Cluster::new().preview(format!("kafka-acls --add --topic a{clients}"), &[]);
    assert_eq!(output.status, 2);
    assert!(output.err.contains("line 1: the commands affect more than"), "{}", output.err);
}
