//! `--assume` fills in what no source shows, and nothing else.

use super::guesses::column;
use super::unseen_values::{FILES, Folder};
use super::{arg, command};
use serde_json::json;
use std::fs;

const RETENTION: &str = "retention.ms";
const TWO_DAYS: i64 = 172_800_000;

/// Appends a line to the file of every broker.
fn add_to_files(folder: &Folder, line: &str) {
    for id in 11..=13 {
        let path = folder.path.join(format!("files/broker-{id}.properties"));
        fs::write(&path, fs::read_to_string(&path).unwrap() + line + "\n").unwrap();
    }
}

#[test]
fn an_assumption_fills_any_synonym_and_is_named_if_it_is_used() {
    let folder = Folder::new("guessed");
    let topics =
        "list @/before topics --assume log.retention.hours=1 --assume min.insync.replicas=2";
    assert_eq!(column(&folder, topics, RETENTION), json!([3_600_000, 3_600_000, TWO_DAYS]));

    let (text, json) = folder.expect(&format!("{topics} --columns {RETENTION}"), 0, "");
    assert_eq!(text.err, "note: this answer assumes log.retention.hours=1 (--assume)\n");
    assert_eq!(json["assumedConfigs"], json!(["log.retention.hours=1"]));

    let (_, json) = folder.expect("cat @/before clicks-1 --assume min.insync.replicas=2", 0, "");
    assert_eq!(json["assumedConfigs"], json!(["min.insync.replicas=2"]));
}

#[test]
fn the_defaults_are_those_of_kafka() {
    let folder = Folder::new("guessed");
    let topics = "list @/before topics --assume defaults";
    assert_eq!(column(&folder, topics, RETENTION), json!([604_800_000, 604_800_000, TWO_DAYS]));

    // A value beside them wins.
    let partitions = "list @/before partitions --limit 1 --assume defaults";
    assert_eq!(column(&folder, partitions, "minIsr"), json!([1]));
    assert_eq!(column(&folder, partitions, "minIsrFrom"), json!(["assumed-default"]));
    let both = format!("{partitions} --assume min.insync.replicas=2");
    assert_eq!(column(&folder, &both, "minIsr"), json!([2]));
}

#[test]
fn a_file_wins_over_an_assumption_even_where_it_sets_nothing() {
    let folder = Folder::new("guessed");
    let assumptions = "--assume min.insync.replicas=1 --assume log.cleanup.policy=compact";
    let topics = format!("list @/before topics --limit 1 {FILES} {assumptions}");
    assert_eq!(column(&folder, &topics, "min.insync.replicas"), json!([2]));
    assert_eq!(column(&folder, &topics, "cleanup.policy"), json!(["delete"]));

    let (text, json) = folder.expect(&format!("{topics} --columns min.insync.replicas"), 0, "");
    assert!(text.err.is_empty() && json.get("assumedConfigs").is_none(), "{}", text.err);
}

#[test]
fn a_value_from_a_provider_stays_unknown() {
    let folder = Folder::new("guessed");
    add_to_files(&folder, "log.retention.ms=${file:limits.txt:keep}");
    let topics = format!("list @/before topics {FILES} --assume log.retention.ms=1");
    assert_eq!(column(&folder, &topics, RETENTION), json!([null, null, TWO_DAYS]));

    let err = folder.run(&format!("{topics} --columns {RETENTION}")).err;
    assert!(err.contains("config provider") && !err.contains("--assume"), "{err}");
}

#[test]
fn the_option_that_a_doubt_offers_settles_it() {
    let folder = Folder::new("guessed");
    fs::write(folder.path.join("short.properties"), "log.retention.hours=24\n").unwrap();
    for (option, reason) in [
        ("", "is unknown for nodes 11, 12 and 13. Add"),
        (" --server-properties @/short.properties", "short.properties is incomplete"),
    ] {
        let gate = format!("list @/before topics --where retention.ms<1h --fail-on-match{option}");
        let (text, _) = folder.expect(&gate, 2, "");
        assert!(text.err.contains(reason), "{}", text.err);
        assert_eq!(text.err.matches("--server-properties").count(), 1, "{}", text.err);

        let offered = text.err.split('`').find(|it| it.starts_with("--assume")).unwrap();
        folder.expect(&format!("{gate} {offered}"), 0, "");
    }
}

#[test]
fn an_assumption_decides_a_history() {
    let folder = Folder::new("guessed");
    let gate = "history @/one-down --intervals --only writes-refused --fail-on-match";
    folder.expect(&format!("{gate} --assume defaults"), 0, "");
    let (_, json) = folder.expect(&format!("{gate} --assume min.insync.replicas=2"), 1, "");
    assert_eq!(json["assumedConfigs"], json!(["min.insync.replicas=2"]));
}

#[test]
fn a_bad_assumption_is_an_error_that_quotes_no_value() {
    let folder = Folder::new("guessed");
    for (assumption, words) in [
        ("hunter2", "takes KEY=VALUE"),
        ("hunter2=hunter2", "unknown key"),
        ("min.insync.replica=2", "did you mean min.insync.replicas?"),
        ("retention.ms=1", "use log.retention.ms"),
        ("min.insync.replicas=0", "1 or more"),
        ("min.insync.replicas=hunter2", "integer"),
        ("ssl.key.password=hunter2", "is a secret"),
        ("listener.name.a.plain.sasl.jaas.config=hunter2", "is a secret"),
        ("log.retention.ms=${env:hunter2}", "variable"),
        ("authorizer.class.name=StandardAuthorizer", "full class name"),
        ("node.id=1", "each node has its own"),
        ("super.users=hunter2", "must list principals"),
        ("allow.everyone.if.no.acl.found=yes", "true or false"),
        ("log.retention.ms=1 --assume log.retention.hours=1", "two values"),
    ] {
        let ran = folder.run(&format!("info @/before --assume {assumption}"));
        assert_eq!((ran.status, &*ran.out), (2, ""), "{assumption}");
        assert!(ran.err.contains(words) && !ran.err.contains("hunter2"), "{}", ran.err);
    }

    let ran = folder.run("--assume defaults info @/before --assume min.insync.replicas=2");
    assert!(ran.status == 2 && ran.err.contains("after the command"), "{}", ran.err);
}

#[test]
fn commands_that_write_for_a_node_take_no_assumption() {
    let folder = Folder::new("guessed");
    for line in [
        "bundle @/before --out @/written",
        "recover @/before --out @/written",
        "apply @/written --node 1 @/before",
    ] {
        let ran = folder.run(&format!("{line} --assume defaults"));
        assert!(ran.status == 2 && ran.err.contains("do not take --assume"), "{}", ran.err);
        assert!(!folder.path.join("written").exists());
    }
}

#[test]
fn an_assumption_at_the_prompt_holds_for_its_line() {
    let folder = Folder::new("guessed");
    let line = "list topic:ledger --columns retention.ms -o jsonl";
    let script = folder.path.join("script");
    fs::write(&script, format!("{line} --assume log.retention.ms=5\n{line}\n")).unwrap();
    let mut shell = command();
    shell.args(["shell", arg(&folder.path.join("before"))]).stdin(fs::File::open(script).unwrap());
    let out = String::from_utf8(shell.output().unwrap().stdout).unwrap();
    assert_eq!(out, "{\"retention.ms\":5}\n{\"retention.ms\":null}\n");
}

#[test]
fn a_tree_names_the_assumptions_behind_its_fields() {
    let folder = Folder::new("guessed");
    let line = "tree @/before /image/topics/byName/clicks --assume min.insync.replicas=2";
    let (_, json) = folder.expect(line, 0, "");
    assert_eq!(json["assumedConfigs"], json!(["min.insync.replicas=2"]));
}

#[test]
fn a_page_names_only_the_defaults_behind_it() {
    let folder = Folder::new("guessed");
    let ran = folder.run("cat @/before clicks --assume defaults");
    assert!(ran.err.contains("log.cleanup.policy=delete"), "{}", ran.err);

    let ran = folder.run("cat @/before clicks --assume log.segment.bytes=5000000");
    assert!(ran.out.contains("segment.bytes"), "{}", ran.out);
    assert!(ran.err.contains("log.segment.bytes=5000000"), "{}", ran.err);
}

#[test]
fn the_list_of_users_offers_the_assumption_that_settles_it() {
    let folder = Folder::new("guessed");
    let ran = folder.run("list @/before users");
    assert!(ran.err.contains("`--assume super.users=`"), "{}", ran.err);
    let ran = folder.run("list @/before users --assume super.users=");
    assert!(!ran.out.contains('?') && !ran.err.contains("unknown"), "{}{}", ran.out, ran.err);
}

#[test]
fn a_value_from_a_provider_decides_no_gate() {
    let folder = Folder::new("guessed");
    let gate = format!(
        "list @/before effective-configs --where name=min.insync.replicas --where value<2 \
         --fail-on-match {FILES} --assume min.insync.replicas=2"
    );
    folder.expect(&gate, 0, "");
    add_to_files(&folder, "min.insync.replicas=${env:MIN_ISR}");
    folder.expect(&gate, 2, "");
}
