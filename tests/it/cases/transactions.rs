//! Metadata transactions: ended, aborted, open, and broken.

use super::Case;
use kraftlens::internal::base::problem::{Code, Severity};

fn case(part: &str) -> Case {
    Case::open_log(&format!("records/open-and-broken-transactions/{part}"))
}

#[test]
fn committed_transaction_is_applied() {
    let case = case("a-ended");
    case.assert_no_problems();
    case.assert_topics(&["audit", "before", "orders", "payments"]);
    case.assert_children(
        "/transactions",
        &["0", "1"],
        "the first transaction of every log, and this one",
    );
    case.assert_info_codes(&[]);
    case.assert_info_shows(&["2 committed"]);
}

#[test]
fn aborted_transaction_is_listed_but_not_applied() {
    let case = case("b-aborted");
    case.assert_no_problems();
    case.assert_topics(&["before"]);
    let aborted = case.fields("/transactions/1");
    for (key, value) in
        [("name", "Bootstrap records"), ("state", "aborted"), ("reason", "Controller failover")]
    {
        assert_eq!(aborted[key], value, "{}", case.context(key));
    }
    assert_eq!(aborted["records"], 3, "{}", case.context("records"));
    assert_eq!(aborted["originOffset"], 7, "{}", case.context("where it begins"));
    case.assert_info_codes(&[]);
    case.assert_info_shows(&["1 aborted"]);
}

#[test]
fn open_transaction_is_pending() {
    let case = case("c-open-at-end");
    case.assert_problems(Severity::Error, &[]);
    case.assert_problems(Severity::Warning, &[]);
    case.assert_topics(&["before"]);
    case.assert_provenance(6, 1, "2026-01-01T00:00:00.500Z");
    let open = case.fields("/transactions/1");
    assert_eq!(open["name"], "Bootstrap records", "{}", case.context("name"));
    assert_eq!(open["state"], "open", "{}", case.context("state"));
    assert_eq!(open["records"], 3, "{}", case.context("pending records"));
    assert_eq!(open["originOffset"], 7, "{}", case.context("where it begins"));
    case.assert_info_shows(&["up to offset 6", "3 records pending"]);
}

#[test]
fn nested_begin_is_error() {
    let case = case("d-second-begin");
    let begin = case.sole_problem(Code::BadTransaction, Severity::Error);
    assert_eq!(begin.location.offset.unwrap().0, 11, "{}", case.context("where"));
    let other = begin.conflict.as_ref().unwrap().0.offset.unwrap().0;
    assert_eq!(other, 7, "{}", case.context("the transaction that is open"));
    case.assert_topics(&["audit", "before", "late", "orders", "payments"]);
    case.assert_info_shows_error(&[]);
}

#[test]
fn end_without_begin_is_error() {
    let case = case("e-end-without-begin");
    case.sole_problem(Code::BadTransaction, Severity::Error);
    case.assert_problems(Severity::Error, &[(Code::BadTransaction, 10)]);
    case.assert_topics(&["audit", "before", "orders", "payments"]);
    case.assert_info_shows_error(&[]);
}

#[test]
fn records_after_abort_in_same_batch_warn() {
    let case = case("f-abort-and-more-in-one-batch");
    case.assert_topics(&["before", "late"]);
    case.assert_problems(Severity::Error, &[]);
    let problem = case.sole_problem(Code::RecordsAfterAbort, Severity::Warning);
    let kafka = problem.kafka_behavior.as_deref().unwrap();
    assert!(kafka.contains("apply"), "{}", case.context("how Kafka's image differs"));
    case.assert_info_shows(&[]);
}
