//! `verify` as people and programs read it.

use super::{arg, kraftlens};
use crate::support::{numbers, project, samples};
use serde_json::Value;

fn case(name: &str) -> std::path::PathBuf {
    project().join("tests/cases").join(name).join("__cluster_metadata-0")
}

fn json(path: &std::path::Path) -> Value {
    let ran = kraftlens(["verify", arg(path), "--format", "json"]);
    serde_json::from_str(&ran.out).unwrap_or_else(|error| panic!("{error}: {}", ran.err))
}

/// The facts of the case: where its batch lies, what was stored and computed, what is lost.
#[test]
fn damage_is_told_with_all_that_is_known_of_it() {
    let path = case("BR-09-checksum-fault");
    let ran = kraftlens(["verify", arg(&path)]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    for words in ["1 problem in 4 files", "crc-mismatch", "1531973259", "3200845775"] {
        assert!(ran.out.contains(words), "{words:?}:\n{}", ran.out);
    }

    let ran = kraftlens(["verify", arg(&path), "--format", "json"]);
    assert_eq!(ran.status, 1);
    let answer: Value = serde_json::from_str(&ran.out).unwrap();
    assert_eq!(answer["verdict"], "damaged");
    assert_eq!(answer["checked"]["batches"], 6);
    let file = &answer["files"][0];
    assert_eq!((&file["role"], &file["why"]), (&"used".into(), &Value::Null));
    let problem = &answer["problems"][0];
    assert_eq!(problem["code"], "crc-mismatch");
    assert_eq!(problem["position"], 432);
    assert_eq!(problem["offset"], 6);
    assert_eq!((&problem["expected"], &problem["found"]), (&"1531973259".into(), &"3200845775".into()));
    assert_eq!(
        (&problem["lostRecords"], &problem["lostFrom"], &problem["lostTo"], &problem["lostBytes"]),
        (&2.into(), &6.into(), &7.into(), &169.into())
    );
    let start = &answer["atStart"][0];
    assert_eq!(start["does"], "cuts-log");
    assert_eq!((&start["lostFrom"], &start["lostTo"]), (&6.into(), &12.into()));
}

#[test]
fn what_is_sound_says_so_and_what_was_checked() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let ran = kraftlens(["verify", arg(&path)]);
    assert_eq!((ran.status, ran.err.as_str()), (0, ""));
    let answer = json(&path);
    assert_eq!((&answer["verdict"], &answer["checked"]["files"]), (&"sound".into(), &8.into()));
    assert_eq!((&answer["problems"], &answer["atStart"]), (&Value::Array(vec![]), &Value::Array(vec![])));
}

/// A batch behind a hole is offered; a state that breaks a rule is not called damaged.
#[test]
fn offers_and_rules_are_told_apart_from_damage() {
    let answer = json(&case("BR-10-zero-tail/c"));
    let readable = answer["problems"].as_array().unwrap().iter().find_map(|problem| problem["readable"].get(0));
    let readable = readable.unwrap_or_else(|| panic!("{answer:#}"));
    assert_eq!((&readable["position"], &readable["records"]), (&5428.into(), &2.into()));
    let marked = samples().join("marked-controllers/marked-live-voter");
    assert_eq!(json(&marked)["verdict"], "inconsistent");
}

/// One segment or snapshot is checked by itself, with the indexes beside it.
#[test]
fn a_file_is_checked_by_itself() {
    let node = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let checkpoint = node.join("00000000000000000158-0000000001.checkpoint");
    let answer = json(&checkpoint);
    let checked = &answer["checked"];
    assert_eq!((&checked["files"], &checked["bytes"], &checked["batches"]), (&1.into(), &5677.into(), &3.into()));
    assert_eq!(answer["verdict"], "sound");
}

/// A log without the snapshot that it goes on from: each of thousands of records is about something
/// unknown. All are accounted for, in few lines.
#[test]
fn thousands_of_one_kind_do_not_fill_the_screen() {
    let folder = tempfile::tempdir().unwrap();
    let name = "00000000000000006570.log";
    let log = samples().join("kafka-4.3.1-dynamic/controller-3001/__cluster_metadata-0");
    std::fs::copy(log.join(name), folder.path().join(name)).unwrap();
    let ran = kraftlens(["verify", arg(folder.path())]);
    assert_eq!(ran.status, 1, "{}", ran.err);
    assert!(ran.out.lines().count() < 200, "{}", ran.out);

    let number = |text: &str| text.replace(',', "").parse::<u64>().ok();
    let mut accounted = 0;
    for line in ran.out.lines() {
        let words: Vec<_> = line.split_whitespace().collect();
        accounted += match words.as_slice() {
            ["WARN" | "ERROR", ..] => 1,
            ["and", count, "more", "of", ..] => number(count).unwrap(),
            _ => 0,
        };
    }
    let json = kraftlens(["verify", arg(folder.path()), "--format", "json"]);
    let answer: Value = serde_json::from_str(&json.out).unwrap();
    let counts = answer["counts"].as_array().unwrap().iter();
    let grave = counts.filter(|count| count["severity"] != "info");
    let all: u64 = grave.map(|count| count["count"].as_u64().unwrap()).sum();
    assert!(all > 1000, "{all}");
    assert_eq!(accounted, all, "{}", ran.out);
}

#[test]
fn the_first_line_counts_what_is_listed() {
    let counts = |name| numbers(kraftlens(["verify", arg(&case(name))]).out.lines().next().unwrap());
    assert_eq!(counts("starts/checkpoint-of-later-epoch"), [1, 8, 3]);
    assert_eq!(counts("BR-09-checksum-fault"), [1, 4]);
}
