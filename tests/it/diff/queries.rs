//! The query options of `diff`, against an evaluation of its unfiltered JSON that shares no code
//! with them.

use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::builder::*;
use crate::support::random_history::History;
use crate::support::{samples, sweep};
use itertools::Itertools as _;
use kraftlens::internal::record::{RecordBuilder, record};
use serde_json::{Value, json};
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::path::Path;

const KEYS: [&str; 8] = ["action", "kind", "object", "topic", "partition", "node", "name", "field"];

fn diff(changes: &[RecordBuilder], options: &[&str]) -> RunOutput {
    let temp = tempfile::tempdir().unwrap();
    let before = temp.path().join("before");
    let after = temp.path().join("after");
    write(&before, &cluster());
    write(&after, &[&cluster(), changes].concat());
    kraftlens([&["diff", arg(&before), arg(&after)], options].concat())
}

fn parse_lines(output: &RunOutput) -> Vec<Value> {
    output.out.lines().map(|line| serde_json::from_str(line).expect(&output.err)).collect()
}

/// Splits the changes of `-o jsonl` into a row for each field that has a value.
fn split_into_rows(changes: &[Value]) -> Vec<Value> {
    let mut rows = Vec::new();
    for change in changes {
        let has_value = |value: &Value| !value.is_null() && *value != json!([]);
        let fields = change["fields"].as_array().unwrap().iter();
        let fields = fields.filter(|it| has_value(&it["before"]) || has_value(&it["after"]));
        let mut names: Vec<Value> = fields.map(|field| field["name"].clone()).collect();
        if change["kind"] == "acl" {
            names = vec![json!("acl")];
        } else if names.is_empty() {
            names.push(Value::Null);
        }

        for name in names {
            let mut row = Value::from_iter(KEYS.map(|key| (key, change[key].clone())));
            row["field"] = name;
            rows.push(row);
        }
    }
    rows
}

struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % limit
    }

    fn pick<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }
}

type Test = Box<dyn Fn(&Value) -> bool>;

/// A condition, and what it means.
fn random_condition(random: &mut Random, rows: &[Value], depth: u32) -> (String, Test) {
    if depth > 0 && random.below(3) > 0 {
        let (left, is_left) = random_condition(random, rows, depth - 1);
        let (right, is_right) = random_condition(random, rows, depth - 1);
        return match random.below(3) {
            0 => (
                format!("({left} and {right})"),
                Box::new(move |it: &Value| is_left(it) && is_right(it)),
            ),
            1 => (
                format!("({left} or {right})"),
                Box::new(move |it: &Value| is_left(it) || is_right(it)),
            ),
            _ => (format!("not ({left})"), Box::new(move |it: &Value| !is_left(it))),
        };
    }

    let key = *random.pick(&KEYS);
    // Some histories have topics with longer names than Kafka allows, which a condition refuses.
    let is_plain = |text: &str| {
        (1..=249).contains(&text.len())
            && text.chars().all(|c| c.is_ascii_alphanumeric() || ".:-_/".contains(c))
    };
    match random.pick(rows)[key].clone() {
        Value::Number(number) => {
            let least = number.as_i64();
            (format!("{key} >= {number}"), Box::new(move |row: &Value| row[key].as_i64() >= least))
        }
        Value::String(text) if is_plain(&text) => {
            (format!("{key} = \"{text}\""), Box::new(move |row: &Value| row[key] == text))
        }
        _ => (format!("{key} is null"), Box::new(move |row: &Value| row[key].is_null())),
    }
}

/// Nulls come last in both directions.
fn descending(a: &Value, b: &Value) -> Ordering {
    a.is_null().cmp(&b.is_null()).then(b.as_i64().cmp(&a.as_i64()))
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn random_queries_give_what_the_unfiltered_rows_say() {
    let temp = tempfile::tempdir().unwrap();
    let mut selective = 0;
    for seed in 0..sweep::quick_or_full(4, 100) {
        let path = temp.path().join(seed.to_string());
        let history = History::new(seed);
        history.write(&path);
        let from = (history.ends[history.ends.len() / 2] - 1).to_string();
        let diff = |options: &[&str]| {
            kraftlens([&["diff", arg(&path), "--from", &from, "-o", "jsonl"], options].concat())
        };
        let changes = parse_lines(&diff(&[]));
        let all = split_into_rows(&changes);
        let mut random = Random(seed);

        for _ in 0..5 {
            let (condition, is_met) = random_condition(&mut random, &all, 2);
            let context = format!("seed {seed}: {condition}");
            // A part that contradicts itself is refused.
            if diff(&["--where", &condition]).err.contains("no row can match both") {
                continue;
            }

            let mut rows: Vec<Value> = all.iter().filter(|row| is_met(row)).cloned().collect();
            selective += usize::from(!rows.is_empty() && rows.len() < all.len());
            let query = |options: &[&str]| {
                let output = diff(&[&["--where", &condition], options].concat());
                assert_eq!(
                    output.status,
                    i32::from(all.iter().any(&is_met)),
                    "{context}{}",
                    output.err
                );
                parse_lines(&output)
            };
            assert_eq!(split_into_rows(&query(&[])), rows, "{context}");

            let mut groups = BTreeMap::<String, (u64, Option<i64>)>::new();
            for row in &rows {
                let group = groups.entry(format!("{} {}", row["kind"], row["action"])).or_default();
                *group = (group.0 + 1, group.1.max(row["partition"].as_i64()));
            }
            let totals = query(&["--count-by", "kind,action", "--max", "partition"]);
            let totals = totals.iter().map(|it| {
                let name = format!("{} {}", it["kind"], it["action"]);
                (name, (it["count"].as_u64().unwrap(), it["partition"].as_i64()))
            });
            assert_eq!(BTreeMap::from_iter(totals), groups, "{context}");

            let key = *random.pick(&["partition", "node"]);
            rows.sort_by(|a, b| descending(&a[key], &b[key]));
            rows.truncate(7);
            let options = ["--sort", &format!("-{key}"), "-n", "7", "--columns", &KEYS.join(",")];
            assert_eq!(query(&options), rows, "{context}");
        }
    }
    assert!(selective >= 8, "{selective}");
}

fn changes() -> Vec<RecordBuilder> {
    vec![
        topic("new", U),
        partition(U, 0, &[1, 2, 3]),
        config(2, "new", "retention.ms", Some("2592000000")),
        config(2, "t", "retention.ms", Some("3600000")),
        partition_change(0).set("Leader", 2).set("Isr", vec![3, 2]),
        quota(&[("user", Some("alice"))], "producer_byte_rate", Some(2_097_152.0)),
        config(4, "1", "ssl.keystore.password", Some("swordfish")),
        config(2, "t", "min.insync.replicas", Some("1")),
    ]
}

/// The object and the field of each matching row.
fn matches(condition: &str, options: &[&str]) -> String {
    let query = ["--where", condition, "--columns", "object,field", "-o", "csv"];
    let output = diff(&changes(), &[&query, options].concat());
    assert!(output.status < 2, "{}", output.err);
    output.out.lines().skip(1).join(" ")
}

#[test]
fn values_keep_their_types_and_units() {
    assert_eq!(matches("field = isr and len(after) = 2", &[]), "partition:t-0,isr");
    assert_eq!(matches("field = leader and after = 2", &[]), "partition:t-0,leader");
    assert_eq!(matches("after > 7d", &[]), "topic:new,configs.retention.ms");
    assert_eq!(matches("after = 1h", &[]), "config:TOPIC:t/retention.ms,value");
    assert_eq!(matches("after > 1MiB", &[]), "quota:user=alice/producer_byte_rate,value");
}

#[test]
fn a_condition_cannot_guess_a_secret() {
    let found = "config:BROKER:1/ssl.keystore.password,value";
    for condition in ["after = swordfish", "after ~ sw*", "before =~ ^hunt", "after contains fish"]
    {
        assert_eq!(matches(condition, &[]), "", "{condition}");
        assert_eq!(matches(condition, &["--reveal"]), found, "{condition}");
    }
    for options in [["--count-by", "after"], ["--max", "before"], ["--sort", "after"]] {
        for format in ["text", "json", "csv", "markdown"] {
            let output = diff(&changes(), &[&options[..], &["-o", format]].concat());
            assert_eq!(output.status, 1, "{}", output.err);
            assert!(!output.out.contains("swordfish") && !output.out.contains("hunter2"));
        }
    }
}

#[test]
fn only_a_condition_changes_the_status() {
    let status = |options: &[&str]| diff(&changes(), options).status;
    assert_eq!(status(&["--fail-on", "high", "--sort", "risk", "-n", "1"]), 1);
    assert_eq!(status(&["--fail-on", "high", "-n", "0"]), 1);
    assert_eq!(status(&["--fail-on", "high", "--count-by", "kind"]), 1);
    assert_eq!(status(&["--fail-on", "high", "--where", "kind = config"]), 1);
    assert_eq!(status(&["--fail-on", "high", "--where", "kind = quota"]), 0);
    assert_eq!(status(&["--where", "kind = acl"]), 0);
}

#[test]
fn risks_are_ordered_by_their_level() {
    let output = diff(&changes(), &["--sort", "-risk", "--columns", "risk", "-o", "csv"]);
    let levels: Vec<&str> = output.out.lines().skip(1).filter(|it| it.len() > 2).dedup().collect();
    assert_eq!(levels, ["high", "medium", "low"]);
}

#[test]
fn a_script_takes_only_conditions_and_keeps_a_topic_whole() {
    for options in [["--sort", "risk"], ["-n", "1"], ["--count-by", "kind"], ["--columns", "kind"]]
    {
        let output = diff(&changes(), &[&options[..], &["-o", "commands"]].concat());
        assert_eq!((output.status, &*output.out), (2, ""), "{options:?}");
    }

    let deletion = [record("RemoveTopicRecord", 0).set("TopicId", T)];
    let others = [&deletion[..], &changes()[5..7]].concat();
    let steps =
        |output: RunOutput| output.out.lines().filter(|line| !line.starts_with('#')).join("\n");
    let selected = steps(diff(&others, &["--where", "kind = topic", "-o", "commands"]));
    assert_eq!(selected, steps(diff(&deletion, &["-o", "commands"])));
    assert!(selected.contains("cleanup.policy"), "{selected}");
}

#[test]
fn an_unknown_value_that_could_match_is_a_doubt() {
    let [kept, whole] = ["aged/kept", "aged/whole"].map(|it| samples().join(it));
    let diff = |path: &Path, condition: &str, more: &[&str]| {
        kraftlens([&["diff", arg(path), "--from", "1100", "--where", condition], more].concat())
    };
    let unknown = "name = retention.bytes and before = 5";
    assert_eq!(diff(&whole, unknown, &[]).status, 0);
    assert_eq!(diff(&kept, unknown, &[]).status, 2);
    assert_eq!(diff(&kept, "kind = zk-migration", &[]).status, 0);

    let total = diff(&kept, unknown, &["--sum", "node", "-o", "jsonl"]);
    assert_eq!(parse_lines(&total)[0]["inexact"]["count"], "at-least");
}

fn diff_of_kept(options: &[&str]) -> RunOutput {
    let kept = samples().join("aged/kept");
    kraftlens([&["diff", arg(&kept), "--from", "start"], options].concat())
}

/// Topic `invoices` had a retention of 365 days, and the files have only its ID.
#[test]
fn a_topic_deleted_by_its_id_may_have_had_any_config() {
    let status = |condition: &str| diff_of_kept(&["--where", condition]).status;
    assert_eq!(status("field = configs.retention.ms and before > 300d"), 2);
    assert_eq!(status("field = configs.retention.ms and after > 300d and kind = topic"), 0);
    assert_eq!(status("kind = topic and action = removed"), 1);
    assert_eq!(status("kind = topic and action = recreated"), 2);

    let options = ["--where", "action = removed", "--count-by", "kind", "-o", "jsonl"];
    let totals = parse_lines(&diff_of_kept(&options));
    assert!(totals.iter().all(|row| row["inexact"]["count"].is_string()), "{totals:?}");
}

#[test]
fn a_condition_can_ask_for_unrated_changes() {
    assert_eq!(diff_of_kept(&["--where", "risk = unrated"]).status, 1);
    let rated = diff_of_kept(&["--where", "risk != unrated and kind = quota"]);
    assert_eq!((rated.status, &*rated.out), (0, ""));

    // An unrated change may have any level.
    for level in ["risk >= medium", "not (risk >= medium)"] {
        let condition = format!("kind = acl and action = removed and {level}");
        assert_eq!(diff_of_kept(&["--where", &condition]).status, 2, "{level}");
    }
}

#[test]
fn a_deletion_by_id_may_be_the_planned_one() {
    let temp = tempfile::tempdir().unwrap();
    let plan = temp.path().join("plan.jsonl");
    let kept = samples().join("aged/kept");
    let status = |line: &str| {
        std::fs::write(&plan, line).unwrap();
        kraftlens(["diff", arg(&kept), "--from", "718", "--to", "721", "--expect", arg(&plan)])
            .status
    };
    assert_eq!(status(r#"{"object": "topic:invoices", "action": "removed"}"#), 2);
    assert_eq!(status(""), 1);
}

/// In `aged/whole`, some of these topics turn out to be recreated.
#[test]
fn a_count_of_added_topics_is_no_lower_bound_if_earlier_names_are_unknown() {
    let options = ["--where", "kind = topic", "--count-by", "action"];
    let out = diff_of_kept(&options).out;
    let added = out.lines().find(|line| line.starts_with("added")).unwrap();
    assert!(added.contains('~'), "{out}");
}
