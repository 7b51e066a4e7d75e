//! `explain` with Kafka's own messages.

use crate::cli::inputs::stdin::run_with_stdin;
use crate::cli::{arg, kraftlens};
use crate::support::recorded_starts::starts;
use kraftlens::internal::diagnosis::explain::find_server_log_matches;
use serde_json::Value;
use std::collections::BTreeSet;

/// Exceptions of the JDK's parsers, whose messages do not say what was being read.
fn is_generic(fault: &Value) -> bool {
    let message = fault["message"].as_str().unwrap();
    ["For input string", "Input string", "Input byte[]", "Illegal base64", "Last unit"]
        .iter()
        .any(|start| message.starts_with(start))
}

/// For every start that failed, Kafka's message leads to a problem that the audit of the same files
/// reports.
#[test]
fn kafka_errors_map_to_audit_codes() {
    let mut wrong = Vec::new();
    let mut seen = BTreeSet::new();
    for start in starts() {
        let fault = &start.kafka["fault"];
        if fault.is_null() || start.name.starts_with("damaged") && is_generic(fault) {
            continue;
        }
        let line =
            format!("{}: {}", fault["class"].as_str().unwrap(), fault["message"].as_str().unwrap());
        if !seen.insert(line.clone()) {
            continue;
        }
        let codes: Vec<_> = find_server_log_matches(line.as_bytes())
            .unwrap()
            .into_iter()
            .flat_map(|message| message.codes)
            .collect();
        let audit = kraftlens(["audit", arg(&start.path), "-v"]);
        if codes.is_empty()
            || audit.status != 2 && !codes.iter().any(|code| audit.out.contains(code.as_str()))
        {
            wrong.push(format!("{}: {line}: {codes:?}", start.name));
        }
    }
    assert!(wrong.is_empty() && seen.len() > 30, "{}", wrong.join("\n"));
}

const HEALTHY_START: &str = "\
[2026-01-01 00:00:01,100] INFO [MetadataLoader id=1] initializeNewPublishers: the loader is still catching up because we still don't know the high water mark yet. (org.apache.kafka.image.loader.MetadataLoader)
[2026-01-01 00:00:01,200] INFO [MetadataLoader id=1] initializeNewPublishers: the loader is still catching up because we still don't know the high water mark yet. (org.apache.kafka.image.loader.MetadataLoader)
[2026-01-01 00:00:02,000] INFO [MetadataLoader id=1] maybePublishMetadata(LOG_DELTA): The loader finished catching up to the current high water mark of 7 (org.apache.kafka.image.loader.MetadataLoader)
";

#[test]
fn waiting_for_a_leader_counts_only_if_none_came() {
    let healthy = run_with_stdin(&["explain", "-"], HEALTHY_START.as_bytes());
    assert_eq!((healthy.status, healthy.out.as_str()), (2, ""));
    let stuck = format!("{HEALTHY_START}{}", HEALTHY_START.lines().next().unwrap());
    let ran = run_with_stdin(&["explain", "-", "-o", "json"], stuck.as_bytes());
    let message = &serde_json::from_str::<Value>(&ran.out).unwrap()["messages"][0];
    assert_eq!((ran.status, &message["line"], &message["count"]), (0, &4.into(), &1.into()));
    assert!(message["codes"].as_array().unwrap().contains(&"failed-elections".into()), "{message}");
}

#[test]
fn pasted_text_may_be_folded_and_unknown_text_is_refused() {
    let ran = kraftlens([
        "explain",
        "Tried to change broker 3, but the given epoch, 5, did not\n   match the current broker \
         epoch, 4",
    ]);
    assert!(
        ran.status == 0 && ran.out.contains("--rule broker-epoch-mismatch"),
        "{}{}",
        ran.out,
        ran.err
    );
    let unknown = kraftlens(["explain", "java.lang.OutOfMemoryError: Java heap space"]);
    assert!(
        unknown.status == 2 && unknown.out.is_empty() && unknown.err.contains("not known"),
        "{}",
        unknown.err
    );
}

/// Whether a start loses data depends on the files of all nodes, which only a plan has seen.
#[test]
fn no_advice_orders_a_start() {
    let imperative =
        regex::Regex::new(r"(?i)(^|[.,:;] |\b(and|or|then|otherwise) )start (?<object>\w+)")
            .unwrap();
    let all = crate::cli::run_json(&["explain"]);
    for group in ["rules", "reading"] {
        for explanation in crate::cli::items(&all[group]) {
            let advice = explanation["advice"].as_str().unwrap();
            for order in imperative.captures_iter(advice) {
                assert_eq!(&order["object"], "no", "{}: {advice}", explanation["id"]);
            }
        }
    }
}
