//! `explain` and `audit --server-log` with Kafka's own messages.

use crate::cli::inputs::stdin::run_with_stdin;
use crate::cli::{arg, items, kraftlens, run_json};
use crate::diagnosis::server_log::{exception_line, json_rows, read, recording};
use crate::support::recorded_starts::starts;
use crate::support::{case, copy_dir, sweep};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Exceptions of general parsers. Only their wrappers and frames say what was being read, and the
/// recorded starts have neither.
const UNSPECIFIC: [&str; 6] = [
    "For input string",
    "Input byte[]",
    "Illegal base64",
    "Last unit",
    "JsonParseException",
    "File ended prematurely",
];

fn is_specific(message: &str) -> bool {
    !UNSPECIFIC.iter().any(|text| message.contains(text))
}

fn audit_with_log(path: &Path, log: &str) -> Value {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, log).unwrap();
    let ran = kraftlens(["audit", arg(path), "--server-log", arg(file.path()), "-o", "json"]);
    serde_json::from_str(&ran.out).unwrap_or_default()
}

fn confirmed_code(path: &Path, log: &str) -> Option<String> {
    let answer = audit_with_log(path, log);
    assert!(answer["serverLog"]["failures"][0]["known"].is_object(), "{log}");
    answer["serverLog"]["cause"]["code"].as_str().map(str::to_owned)
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_files_of_each_failed_start_explain_its_message() {
    let mut wrong = Vec::new();
    let mut seen = BTreeSet::new();
    for start in sweep::one_in(8, starts()) {
        let Some(line) = exception_line(&start.kafka) else { continue };
        if !is_specific(&line) || !seen.insert(line.clone()) {
            continue;
        }

        let answer = audit_with_log(&start.path, &line);
        let Some(cluster) = answer["serverLog"]["cluster"].as_u64() else {
            wrong.push(format!("{}: {line}", start.name));
            continue;
        };
        let first = &answer["clusters"][cluster as usize]["problems"][0];
        for (key, value) in answer["serverLog"]["cause"].as_object().unwrap() {
            assert_eq!(&first[key], value, "{}", start.name);
        }
    }
    assert!(wrong.is_empty() && seen.len() > sweep::quick_or_full(0, 30), "{}", wrong.join("\n"));
}

#[test]
fn the_message_of_each_failed_chaos_start_lists_a_cause_of_the_audit() {
    let mut wrong = Vec::new();
    let mut compared = 0;
    for row in json_rows("tests/data/chaos/verdicts.jsonl") {
        let found = items(&row["audit"]["codes"]);
        for fault in row["plain"]["faults"].as_object().unwrap().values() {
            // Without an exception, the row only says that a node waited or exited.
            let fault = fault.as_str().unwrap_or_default();
            if found.is_empty() || !fault.contains("Exception") || !is_specific(fault) {
                continue;
            }

            // A row has no symptoms, and this cause has the missing meta.properties as one.
            if found.contains(&"too-few-voters".into()) && fault.contains("meta.properties") {
                continue;
            }

            compared += 1;
            let mut listed = read(fault)[0].message.into_iter().flat_map(|known| known.codes());
            if !listed.any(|code| found.contains(&code.as_str().into())) {
                wrong.push(format!("seed {}: {found:?}: {fault}", row["seed"]));
            }
        }
    }
    assert!(wrong.is_empty() && compared > 0, "{}", wrong.join("\n"));
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn sound_files_give_no_all_clear_beside_an_error() {
    let data = case("disks/no-free-byte/data");
    let audit = ["audit", arg(&data), "--server-log", "-"];
    for log in [&recording("disk-full"), "ERROR something new", "not a log"] {
        for format in ["text", "json", "csv", "junit"] {
            let ran = run_with_stdin(&[&audit[..], &["-o", format]].concat(), log.as_bytes());
            let all = ran.out + &ran.err;
            assert_eq!(ran.status, 1, "{all}");
            assert!(
                all.contains("server log")
                    && (all.contains("checked") || all.contains("does not cover"))
                    && !all.contains("No problem"),
                "{all}"
            );
        }
    }
    assert_eq!(run_with_stdin(&audit, recording("healthy").as_bytes()).status, 0);
}

#[test]
fn the_same_problem_in_another_place_explains_nothing() {
    let scratch = tempfile::tempdir().unwrap();
    let data = scratch.path().join("data");
    copy_dir(&case("disks/no-free-byte/data"), &data);
    fs::create_dir(data.join("lost+found")).unwrap();
    fs::write(data.join("replication-offset-checkpoint"), "x\n").unwrap();

    for (id, code, name) in [
        ("unexpected-directory", "unexpected-directory", "lost+found"),
        ("malformed-side-file", "bad-side-file", "replication-offset"),
    ] {
        // The files are those of node 0, and the recordings those of node 1.
        let log = recording(id).replace("=1]", "=0]");
        assert_eq!(confirmed_code(&data, &log).as_deref(), Some(code));
        assert_eq!(confirmed_code(&data, &recording(id)), None);
        assert_eq!(confirmed_code(&data, &log.replace(name, "other")), None);
    }

    fs::write(scratch.path().join("server.properties"), "node.id=0\nnum.io.threads=0\n").unwrap();
    let log = recording("invalid-setting");
    assert_eq!(confirmed_code(scratch.path(), &log).as_deref(), Some("server-properties"));
    assert_eq!(confirmed_code(scratch.path(), &log.replace(".io.", ".network.")), None);
    assert_eq!(confirmed_code(scratch.path(), &recording("advertised-listener")), None);
}

#[test]
fn a_broker_that_is_down_explains_only_its_own_trouble() {
    // Brokers 100 to 102 are down, and 0 to 2 are up.
    let node = case("brokers/retired-with-their-partitions/not-moved");
    let log = recording("no-quorum-leader");
    let to_stopped = log.replace("to node 1 ", "to node 101 ");
    assert_eq!(confirmed_code(&node, &to_stopped).as_deref(), Some("broker-down"));
    assert_eq!(confirmed_code(&node, &log), None);
}

#[test]
fn pasted_text_may_be_folded_and_unknown_text_fails() {
    let folded = "Tried to change broker 3, but the given epoch, 5, did not\n   match the current \
         broker epoch, 4";
    let failure = &run_json(&["explain", folded])["failures"][0];
    assert_eq!(failure["known"]["causes"][0]["code"], "broker-epoch-mismatch");
    assert_eq!(failure["subjects"]["node"], 3);

    for unknown in ["Something new", "java.io.IOException: new", "Error starting LogManager"] {
        assert_eq!(kraftlens(["explain", unknown]).status, 2, "{unknown}");
    }
}

/// Whether a start loses data depends on the files of all nodes, which only a plan has seen.
#[test]
fn no_advice_orders_a_start() {
    let imperative =
        regex::Regex::new(r"(?i)(^|[.,:;]\s|\b(and|or|then|otherwise) )start (?<object>\w+)")
            .unwrap();
    let all = crate::cli::run_json(&["explain"]);
    for group in ["rules", "reading"] {
        for explanation in crate::cli::items(&all[group]) {
            let advice = explanation["advice"].as_str().unwrap();
            for order in imperative.captures_iter(advice) {
                assert_eq!(&order["object"], "no", "{}: {advice}", explanation["code"]);
            }
        }
    }
}

#[test]
fn advice_comes_in_short_steps() {
    let all = run_json(&["explain"]);
    for explanation in items(&all["rules"]).iter().chain(items(&all["reading"])) {
        for step in explanation["advice"].as_str().unwrap().lines() {
            assert!(step.split(' ').count() <= 45, "{}: {step}", explanation["code"]);
        }
    }

    let text = kraftlens(["explain", "broker-down"]).out;
    assert_eq!(text.matches("help:").count(), 5, "{text}");
}

/// The same code is an error in one cluster and a warning in another.
#[test]
fn explanation_names_no_severity() {
    let text = kraftlens(["explain", "broker-down"]).out;
    assert!(text.starts_with("broker-down: ") && !text.contains("warning"), "{text}");
    assert!(run_json(&["explain", "broker-down"])["rules"][0]["severity"].is_null());

    // A risk of `diff` always has the same level.
    assert_eq!(run_json(&["explain", "locked-out"])["risks"][0]["level"], "high");
}
