//! Tables and histories do not show Kafka's default, or another broker's value, as a fact.

use super::unseen_values::{FILES, Folder, has_doubt};
use super::{arg, items};
use serde_json::{Value, json};
use std::fs;

const ONE_FILE: &str = "--server-properties @/files/broker-11.properties";
const REFUSALS: &str = "--intervals --only writes-refused --fail-on-match";

pub(super) fn column(folder: &Folder, line: &str, name: &str) -> Value {
    let (_, json) = folder.expect(&format!("{line} --columns {name}"), 0, name);
    items(&json["rows"]).iter().map(|row| row[name].clone()).collect()
}

#[test]
fn a_partition_is_under_min_isr_only_if_every_possible_value_says_so() {
    let folder = Folder::new("guessed");
    let clicks = "list @/one-down partitions --where topic=clicks";
    assert_eq!(column(&folder, clicks, "underMinIsr"), json!([false, null, null]));
    assert_eq!(column(&folder, clicks, "minIsr"), json!([null, null, null]));
    let with_files = format!("{clicks} {FILES}");
    assert_eq!(column(&folder, &with_files, "underMinIsr"), json!([false, true, true]));

    // Broker 11 leads clicks-2, and broker 12 leads clicks-1.
    let with_one = format!("{clicks} {ONE_FILE}");
    assert_eq!(column(&folder, &with_one, "underMinIsr"), json!([false, null, true]));
}

#[test]
fn a_count_of_guesses_is_inexact() {
    let folder = Folder::new("guessed");
    let counts = |state| {
        let out = folder.run(&format!("list @/{state} partitions --count-by underMinIsr")).out;
        out.split_whitespace().skip(2).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(counts("one-down"), "no >=5 ? >=2");
    assert_eq!(counts("before"), "no 7");
    assert_eq!(column(&folder, "list @/one-down topics", "underMinIsr"), json!([null, 0, 0]));
    assert_eq!(folder.run("list @/before topics").err, "");
}

#[test]
fn one_brokers_retention_is_not_that_of_a_topic() {
    let folder = Folder::new("guessed");
    let topics = format!("list @/before topics {ONE_FILE}");
    assert_eq!(column(&folder, &topics, "retention.ms"), json!([null, null, 172_800_000]));

    let ran = folder.run(&format!("{topics} --columns name,retention.ms"));
    assert!(ran.out.lines().nth(1).unwrap().ends_with('?'), "{}", ran.out);
    assert!(ran.err.contains("log.retention.ms is unknown for nodes 12 and 13"), "{}", ran.err);
    assert!(ran.err.contains("those of other nodes"), "{}", ran.err);

    // No other broker can make it longer than a year.
    let (_, json) = folder.expect(&format!("{topics} --where retention.ms<400d"), 0, "name");
    assert_eq!(items(&json["rows"]).len(), 3);
    let (_, json) = folder.expect(&format!("{topics} --where retention.ms=null"), 0, "name");
    assert_eq!(items(&json["rows"]).len(), 2);
}

#[test]
fn csv_has_an_empty_cell_for_a_guess() {
    let folder = Folder::new("guessed");
    let line = "list @/one-down topics --columns name,underMinIsr,retention.ms -o csv";
    assert_eq!(folder.run(line).out.lines().nth(1), Some("clicks,,"));
}

#[test]
fn an_export_has_null_for_a_guess() {
    let folder = Folder::new("guessed");
    let ran = folder.run("export @/one-down --format jsonl --out @/tables");
    assert_eq!(ran.status, 0, "{}", ran.err);

    let files = crate::support::walk(&folder.path.join("tables"));
    let file = files.iter().find(|path| arg(path).contains("partitions")).unwrap();
    let text = fs::read_to_string(file).unwrap();
    let rows = Vec::from_iter(text.lines().map(|row| serde_json::from_str::<Value>(row).unwrap()));
    assert_eq!(rows.iter().filter(|row| row["underMinIsr"].is_null()).count(), 2);
    assert!(rows.iter().all(|row| row["minIsr"].is_null()));
}

#[test]
fn a_report_keeps_a_topic_whose_count_is_a_guess() {
    let page = Folder::new("guessed").run("report @/one-down --out -").out;
    let (_, affected) = page.split_once("Affected topics").unwrap();
    let row = affected.lines().find(|line| line.contains(">clicks<")).unwrap();
    assert!(affected.contains("3 topics") && row.contains(">?<"), "{row}");
    assert!(page.contains("may have refused writes"));
}

#[test]
fn the_less_safe_value_counts_where_a_broker_runs_with_another_than_its_file() {
    let folder = Folder::of_archive("configs/describe-outputs", "4.4.0");
    let sources = "--server-properties @/describe --server-properties @/files";
    let clicks = format!("list @/controller-9 topic:clicks {sources}");
    assert_eq!(column(&folder, &clicks, "retention.ms"), json!([86_400_000]));

    let hours = "--where broker=3 --where name=log.retention.hours";
    let of_broker = format!("list @/controller-9 effective-configs {hours} {sources}");
    assert_eq!(column(&folder, &of_broker, "value"), json!([null]));
}

#[test]
fn a_history_says_when_writes_may_have_been_refused() {
    let folder = Folder::new("guessed");
    let gate = format!("history @/one-down {REFUSALS}");
    let (text, json) = folder.expect(&gate, 2, "");
    assert!(text.err.contains("topic clicks may have refused writes"), "{}", text.err);
    assert!(has_doubt(&json));
    folder.expect(&format!("{gate} {FILES}"), 1, "");

    let ran = folder.run("history @/one-down --intervals --only writes-refused");
    assert_eq!(ran.status, 0);
    assert!(ran.err.contains("may have refused") && !ran.err.contains("no outages"), "{}", ran.err);
    folder.expect("history @/one-down --where severity=error --fail-on-match", 2, "");
}

#[test]
fn a_history_passes_what_no_min_isr_could_have_stopped() {
    let folder = Folder::new("guessed");
    folder.expect(&format!("history @/before {REFUSALS}"), 0, "");
    folder.expect(&format!("history @/one-down topic:ledger {REFUSALS}"), 0, "");
    folder.expect(&format!("history @/one-down {REFUSALS} --to 30"), 0, "");
    folder.expect("history @/one-down --intervals --only offline --fail-on-match", 0, "");
}

#[test]
fn a_page_draws_possible_refusals_as_unknown() {
    let folder = Folder::new("guessed");
    let lane = |line: &str| {
        let out = folder.run(line).out;
        out.lines().find(|row| row.trim_start().starts_with("writable")).unwrap().to_owned()
    };
    assert!(lane("cat @/one-down clicks-1").ends_with('?'));
    assert!(lane(&format!("cat @/one-down clicks-1 {FILES}")).ends_with('×'));
    assert!(!lane("cat @/one-down ledger-1").contains('?'));
}

#[test]
fn four_replicas_may_need_three_in_sync() {
    let folder = Folder::new("min-isr-of-three");
    let under = "partitions --where underMinIsr --fail-on-match";
    folder.expect(&format!("list @/two-in-sync {under}"), 2, "");
    folder.expect(&format!("list @/two-in-sync {under} {FILES}"), 1, "");
    folder.expect(&format!("history @/two-in-sync {REFUSALS}"), 2, "");

    let (text, _) = folder.expect(&format!("list @/one-down {under}"), 0, "");
    assert!(text.err.contains("below a partition's replication factor"), "{}", text.err);
    folder.expect(&format!("history @/one-down {REFUSALS}"), 0, "");
}

#[test]
fn an_audit_takes_no_min_isr_from_another_brokers_file() {
    let folder = Folder::new("guessed");
    let audit = "audit @/one-down --fail-on error";

    // Broker 13 leads nothing.
    let line = format!("{audit} --server-properties @/files/broker-13.properties");
    let (text, _) = folder.expect(&line, 2, "Cannot tell");
    assert!(!text.out.contains("under min ISR"), "{}", text.out);

    let (text, _) = folder.expect(&format!("{audit} {ONE_FILE}"), 1, "");
    assert!(text.out.contains("1 partition is under min ISR (clicks-2"), "{}", text.out);
}
