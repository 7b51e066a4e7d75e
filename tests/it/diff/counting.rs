//! What counts as one change, and how changes are grouped and ordered.

use crate::cli::{RunOutput, arg, items, kraftlens};
use crate::support::builder::{
    D1, D2, T, U, cluster, config, partition, partition_change, producer_ids, topic, write,
};
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const UNCLEAN: &str = "unclean.leader.election.enable";

/// Compares the small cluster after `base` with the same after `changes`.
fn diff(base: &[RecordBuilder], changes: &[RecordBuilder], options: &str) -> RunOutput {
    let dir = tempfile::tempdir().unwrap();
    let before = [&cluster(), base].concat();
    write(dir.path(), &[&before, changes].concat());
    let from = (before.len() - 1).to_string();
    let args = ["diff", arg(dir.path()), "--from", &from];
    kraftlens(args.into_iter().chain(options.split_whitespace()))
}

fn changes_as_json(changes: &[RecordBuilder], options: &str) -> Vec<Value> {
    let ran = diff(&[], changes, &format!("{options} -o json"));
    let answer: Value = serde_json::from_str(&ran.out).expect(&ran.err);
    assert_eq!(answer["total"], items(&answer["changes"]).len());
    items(&answer["changes"]).to_vec()
}

fn objects(changes: &[RecordBuilder], options: &str) -> Vec<String> {
    let all = changes_as_json(changes, options);
    all.iter().map(|change| change["object"].as_str().unwrap().to_owned()).collect()
}

/// The lines of the text, without the headline and the scope.
fn rows(ran: &RunOutput) -> String {
    let lines = Vec::from_iter(ran.out.lines().filter(|line| !line.is_empty()));
    lines[1..lines.len() - 1].join("\n")
}

fn risky_topic() -> Vec<RecordBuilder> {
    vec![
        topic("u", U),
        partition(U, 0, &[1, 2, 3]),
        partition(U, 1, &[2, 3, 1]),
        config(2, "u", "retention.ms", Some("1000")),
        config(2, "u", UNCLEAN, Some("true")),
    ]
}

#[test]
fn routine_differences_count_only_with_exact() {
    let list = |field, ids: &[i32]| partition_change(0).set(field, ids.to_vec());
    let directory = |id: Uuid| partition_change(0).set("Directories", vec![D1, id, D1]);
    let elr = "EligibleLeaderReplicas";
    for (before, after, is_change) in [
        (list("Isr", &[1, 2, 3]), list("Isr", &[1, 3, 2]), false),
        (list("Isr", &[1, 2]), list("Isr", &[1, 3]), true),
        (list(elr, &[2, 3]), list(elr, &[3, 2]), false),
        (list(elr, &[2, 3]), list(elr, &[3]), true),
        (list("Isr", &[1, 2, 3]), list("Replicas", &[1, 3, 2]), true),
        (directory(Uuid::UNASSIGNED), directory(D2), false),
        (directory(Uuid::ZERO), directory(D2), false),
        (directory(Uuid::UNASSIGNED), directory(Uuid::LOST), true),
        (directory(Uuid::LOST), directory(D2), true),
        (directory(D1), directory(D2), true),
        (directory(D1), directory(Uuid::UNASSIGNED), true),
        (producer_ids(6000), producer_ids(7000), false),
    ] {
        let base = [before];
        let changes = [after];
        let usual = diff(&base, &changes, "");
        assert_eq!(usual.status, i32::from(is_change), "{changes:?}: {}{}", usual.out, usual.err);

        let exact =
            diff(&base, &changes, "--exact --only isr,elr,replicas,directories,nextProducerId");
        assert_eq!(exact.status, 1, "{changes:?}: {}", exact.err);
    }
}

#[test]
fn producer_ids_that_went_up_count_if_they_are_asked_for() {
    for (options, expected) in [
        ("--only producer-ids", 1),
        ("--only nextProducerId", 1),
        ("--only /image/producerIds", 1),
        ("--only image", 1),
        ("--ignore topics", 0),
    ] {
        assert_eq!(diff(&[], &[producer_ids(6000)], options).status, expected, "{options}");
    }
}

#[test]
fn lines_do_not_depend_on_the_order_of_an_isr() {
    let lines = |isr: Vec<i32>| {
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), &[cluster(), vec![partition_change(0).set("Isr", isr)]].concat());
        kraftlens(["tree", arg(dir.path()), "-o", "lines"]).out
    };
    assert_eq!(lines(vec![1, 2, 3]), lines(vec![1, 3, 2]));
    assert_ne!(lines(vec![1, 2, 3]), lines(vec![1, 2]));
}

#[test]
fn every_format_has_the_same_count() {
    let run = |options: &str| {
        let args = ["diff", "sample-snapshots/demo/controller-3001", "--from", "09:30"];
        kraftlens(args.into_iter().chain(options.split_whitespace())).out
    };
    let answer: Value = serde_json::from_str(&run("-o json")).unwrap();
    let changes = items(&answer["changes"]);
    let high = changes.iter().filter(|change| change["risks"][0]["level"] == "high").count();
    assert_eq!(answer["total"], changes.len());
    assert_eq!(run("-o jsonl").lines().count(), changes.len());

    let csv = run("-o csv");
    let in_csv: BTreeSet<_> = csv.lines().skip(1).map(|row| row.split(',').nth(4)).collect();
    assert_eq!(in_csv.len(), changes.len());

    for options in ["", "-v", "-o markdown", "-o markdown -v"] {
        let text = run(options);
        assert!(text.starts_with(&format!("Found {} changes.", changes.len())), "{text}");
        assert!(text.contains(&format!("Risk: {high} high")), "{text}");

        let is_row = |line: &&str| {
            line.starts_with("| ") || matches!(line.get(7..10), Some(" + " | " - " | " ~ "))
        };
        let rank = |row: &str| {
            let levels = [" high ", " medium ", " low "];
            levels
                .iter()
                .position(|level| format!(" {row}").contains(level))
                .unwrap_or(levels.len())
        };
        let header_rows = if options.contains("markdown") { 2 } else { 0 };
        let table =
            text.lines().skip_while(|line| header_rows > 0 && !line.starts_with("| object"));
        let ranks: Vec<usize> = table.skip(header_rows).filter(is_row).map(rank).collect();
        assert!(ranks.is_sorted() && ranks[0] == 0 && ranks.contains(&3), "{text}");
    }
}

#[test]
fn a_new_topic_is_one_change_with_its_contents() {
    let changes = changes_as_json(&risky_topic(), "");
    let [change] = &changes[..] else { panic!("{changes:?}") };
    assert_eq!(change["risks"][0]["code"], "unclean-election-enabled");
    for field in [
        json!({"name": "partitions", "after": 2}),
        json!({"name": "configs.retention.ms", "after": "1000"}),
    ] {
        assert!(items(&change["fields"]).contains(&field), "{change}");
    }
}

#[test]
fn a_deleted_topic_is_one_change_with_its_contents() {
    let changes = changes_as_json(&[record("RemoveTopicRecord", 0).set("TopicId", T)], "");
    let [change] = &changes[..] else { panic!("{changes:?}") };
    for field in [
        json!({"name": "partitions", "before": 2}),
        json!({"name": "configs.cleanup.policy", "before": "compact"}),
    ] {
        assert!(items(&change["fields"]).contains(&field), "{change}");
    }
}

#[test]
fn parts_stay_separate_if_their_topic_does_not_stand_for_them() {
    let partitions = ["partition:u-0", "partition:u-1"];
    let configs = ["config:TOPIC:u/retention.ms", "config:TOPIC:u/unclean.leader.election.enable"];
    assert_eq!(objects(&risky_topic(), "--only partitions"), partitions);
    assert_eq!(objects(&risky_topic(), "--only configs"), configs);
    assert_eq!(objects(&risky_topic(), "--only unclean-election-enabled"), configs[1..]);
    assert_eq!(
        objects(&risky_topic(), "--only topics --exact"),
        [&["topic:u"][..], &partitions, &configs].concat()
    );

    let mut offline = risky_topic();
    offline.push(partition_change(1).set("TopicId", U).set("Leader", -1));
    assert_eq!(objects(&offline, ""), ["topic:u", "partition:u-1"]);
}

#[test]
fn gates_see_the_risks_of_a_new_topic_as_selected() {
    for (options, expected) in [
        ("--fail-on high", 1),
        ("--fail-on high --only topic:u", 1),
        ("--fail-on high --only settings", 1),
        ("--fail-on high --only configs", 1),
        ("--fail-on high --ignore configs", 0),
        ("--fail-on retention-shortened", 0),
        ("--fail-on high --ignore unclean-election-enabled", 0),
        // The topic is still new.
        ("--ignore unclean-election-enabled", 1),
    ] {
        assert_eq!(diff(&[], &risky_topic(), options).status, expected, "{options}");
    }
}

#[test]
fn rows_that_differ_only_in_broker_ids_become_one() {
    let change = |number, field, value: i32| partition_change(number).set(field, value);
    let list = |number, field, ids: &[i32]| partition_change(number).set(field, ids.to_vec());
    let on_brokers = |key, values: [&str; 3]| {
        let ids = ["1", "2", "3"].into_iter().zip(values);
        ids.map(|(id, value)| config(4, id, key, Some(value))).collect::<Vec<_>>()
    };
    let mut many_configs = risky_topic();
    for key in ["flush.ms", "flush.messages", "delete.retention.ms"] {
        many_configs.push(config(2, "u", key, Some("9")));
    }

    let mut text = String::new();
    for changes in [
        vec![change(0, "Leader", 2), change(1, "Leader", 3)],
        vec![list(0, "Isr", &[1, 2]), list(1, "Isr", &[2, 3])],
        vec![list(0, "Replicas", &[1, 2, 4]), list(1, "Replicas", &[2, 3, 5])],
        on_brokers("num.io.threads", ["4", "4", "5"]),
        on_brokers(UNCLEAN, ["true"; 3]),
        many_configs,
    ] {
        text += &(rows(&diff(&[], &changes, "")) + "\n\n");
    }
    insta::assert_snapshot!(text);
}

#[test]
fn the_end_of_a_reassignment_is_named() {
    let assignment = |replicas: &[i32], adding: &[i32]| {
        partition_change(0)
            .set("Replicas", replicas.to_vec())
            .set("Directories", vec![D1; replicas.len()])
            .set("AddingReplicas", adding.to_vec())
    };
    let started = [assignment(&[1, 2, 3, 4], &[4])];
    let finished = assignment(&[1, 2, 3, 4], &[]).set("Isr", vec![1, 2, 3, 4]);
    let canceled = assignment(&[1, 2, 3], &[]);

    let text = [finished, canceled].map(|end| rows(&diff(&started, &[end], ""))).join("\n\n");
    insta::assert_snapshot!(text);
}
