//! Filters over a real state: a 3.9 cluster that was upgraded, and the sample with static configs.

use super::Filter;
use crate::image::State;
use crate::log::{Log, LogOptions};
use crate::model::Kind;
use crate::query::table::{Table, select};
use std::path::Path;
use std::sync::Arc;

fn sample(name: &str) -> State {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("sample-snapshots");
    let log = Log::open(&samples.join(name), &LogOptions::default()).unwrap();
    State::read(Arc::new(log))
}

/// The values of a field in the rows that a filter keeps.
fn selected(state: &State, kind: Kind, field: &str, filter: &str) -> Vec<String> {
    let table = Table::new(state, kind, false);
    let field = kind.field(field).unwrap();
    let rows =
        select(&table, table.rows(), &[Filter::parse(filter, kind).unwrap()], &|_| true).unwrap();
    rows.iter()
        .map(|row| table.comparable_value(field, table.cursor().seek(*row).unwrap()).to_line())
        .collect()
}

#[test]
fn each_operator_selects_expected_brokers() {
    let state = sample("static-configs");
    for (filter, ids) in [
        ("id = 3", "3"),
        ("id == 3", "3"),
        ("ID != 3", "1 2 4 5"),
        ("id <> 3", "1 2 4 5"),
        ("id < 3", "1 2"),
        ("id <= 3", "1 2 3"),
        ("id > 3 and id < 5", "4"),
        ("3 <= id", "3 4 5"),
        ("id >= 2.5", "3 4 5"),
        ("id in (1, 4, 9)", "1 4"),
        ("id not in (1, 4, 9)", "2 3 5"),
        ("id not in ()", "1 2 3 4 5"),
        ("not id = 3", "1 2 4 5"),
        ("id = 1 or id = 2 and rack = nowhere", "1"),
        ("(id = 1 or id = 2) and rack = nowhere", ""),
        // A bare word compared with text is a literal, even though brokers have a `fenced` field.
        ("state = fenced", ""),
        ("state = active and not fenced", "1 2 3 4 5"),
        ("fenced = false", "1 2 3 4 5"),
        ("fenced = yes", ""),
        ("rack = 'rack-1'", "1 4"),
        ("rack ~ rack-*", "1 2 3 4 5"),
        ("rack ~ 'rack-{0,2}'", "2 3 5"),
        ("rack ~ rack-1", "1 4"),
        ("rack !~ '*1'", "2 3 5"),
        ("rack =~ '^RACK'", ""),
        ("rack =~ \"(?i)^RACK-[12]$\"", "1 2 4 5"),
        ("rack contains k-0", "3"),
        ("rack not contains k-0", "1 2 4 5"),
        // Broker 5 registered with an older version, which has no static configs.
        ("staticConfigs is null", "5"),
        ("static-configs = null", "5"),
        ("static_configs is not null", "1 2 3 4"),
        ("staticConfigs != 232", "5"),
        ("staticConfigs < 1000", "1 2 3 4"),
        ("staticConfigs > 1000", ""),
        ("staticConfigsSize > 1K", "1 2 3 4"),
        ("staticConfigsSize > 1.5GiB", ""),
        ("len(endpoints) = 1", "1 2 3 4 5"),
        ("len(endpoints) < len(features)", "1 2 3 4 5"),
        ("endpoints ~ '* broker-2.*'", "2"),
        ("epoch = 100 or 104 = epoch", "4"),
        ("originTime >= 2026-01-01T00:00:00Z", "1 2 3 4 5"),
        ("originTime < 2026-01-01T00:00:00Z", ""),
        ("originTime > 1700000000000", "1 2 3 4 5"),
        ("id = id", "1 2 3 4 5"),
        ("id > leads and epoch >= id", "1 2 3 4 5"),
    ] {
        let found = selected(&state, Kind::Broker, "id", filter).join(" ");
        assert_eq!(found, ids, "{filter}");
    }
}

#[test]
fn lists_and_ids_can_be_searched() {
    let state = sample("kafka-4.4.0-dynamic/controller-3001");
    let all = selected(&state, Kind::Partition, "replicas", "partition >= 0");
    let with_3 = all.iter().filter(|list| list.split(", ").any(|id| id == "3"));
    let with_3: Vec<_> = with_3.cloned().collect();
    assert!(!with_3.is_empty() && with_3.len() < all.len());
    for filter in ["3 in replicas", "replicas contains 3", "not (3 not in replicas)"] {
        let found = selected(&state, Kind::Partition, "replicas", filter);
        assert_eq!(found, with_3, "{filter}");
    }
    let exact = selected(&state, Kind::Partition, "replicas", "replicas = (3, 2, 1)");
    assert!(!exact.is_empty() && exact.iter().all(|list| list == "3, 2, 1"));
    let first = "preferredLeader in replicas and preferredLeader not in removingReplicas";
    let led = selected(&state, Kind::Partition, "replicas", first);
    assert_eq!(led.len(), all.len());
    let id = "topicId = Kw2VS5wuTUquOQK7Rq2PBQ and directories contains LOST";
    assert_eq!(selected(&state, Kind::Partition, "topic", id), [""; 0]);
    let id = "topicId = Kw2VS5wuTUquOQK7Rq2PBQ and partition = 0";
    assert_eq!(selected(&state, Kind::Partition, "topic", id), ["orders"]);
}

/// Every displayed form of null also works in filters.
#[test]
fn every_displayed_form_of_null_is_accepted() {
    let state = sample("kafka-4.4.0-dynamic/controller-3001");
    let count = |filter: &str| selected(&state, Kind::Partition, "partition", filter).len();
    for filter in [
        "leader is null",
        "leader is none",
        "leader = NONE",
        "leader = -",
        "leader = -1",
        "-1 = leader",
        "leader in (-1, 7)",
        "not leader != -1",
        "removingReplicas is null",
        "removingReplicas = none",
        "partition != -1",
    ] {
        assert_eq!(count(filter), 19, "{filter}");
    }
    for filter in ["replicas is null", "leader != -1", "replicaCount = -1"] {
        assert_eq!(count(filter), 0, "{filter}");
    }
    // For a text field, `none` is an ordinary string.
    assert_eq!(count("topic = none"), 0);
    assert_eq!(count("topic != none"), 19);
}

#[test]
fn errors_have_message_and_span() {
    for (filter, wrong, message) in [
        ("ledaer = 3", "ledaer", "partitions have no field ledaer"),
        ("offline and ledaer = 3", "ledaer", "partitions have no field ledaer"),
        ("leader = three", "three", "three is not a number"),
        ("leader = topic", "topic", "topic is text, but the other side is a number"),
        ("leader <", "", "a field or value was expected here"),
        ("", "", "a field or value was expected here"),
        ("leader", "leader", "leader is a number: a comparison is missing"),
        ("leader 3", "3", "an operator was expected here"),
        ("offline is", "", "null was expected here"),
        ("offline yes", "yes", "an operator was expected here"),
        ("offline > no", ">", "yes or no has no order"),
        ("isr > 3", ">", "a list of numbers has no order"),
        ("isr = 3", "3", "3 is not a list of numbers"),
        ("isr in (1, 2)", "isr", "this is a list of numbers"),
        ("leader in isr or 3 in topic", "topic", "topic is text, not a list"),
        ("len(topic) = 3", "topic", "topic is text, not a list"),
        ("leader ~ 3*", "~", "leader is a number, but patterns match only text"),
        ("topic =~ '('", "'('", "not a regular expression: unclosed group"),
        ("topic = 'x", "'x", "unclosed quote"),
        ("(leader = 3", "(", "unclosed parenthesis"),
        ("leader = 3)", ")", "unexpected text after the condition"),
        ("partition in (1, x)", "x", "x is not a number"),
        ("partition in (1", "(", "unclosed parenthesis"),
        ("originTime > soon", "soon", "soon is not a time"),
        ("topicId = soon", "soon", "soon is not an ID"),
        ("leader ! 3", "!", "! is not an operator"),
        ("leader = =", "=", "a field or value was expected here, not ="),
    ] {
        let error = Filter::parse(filter, Kind::Partition).unwrap_err();
        assert_eq!(error.message, message, "{filter}");
        assert_eq!(&filter[error.span.clone()], wrong, "{filter}");
    }
    let error = Filter::parse("offline and ledaer = 3", Kind::Partition).unwrap_err();
    assert_eq!(error.hint.as_deref(), Some("did you mean leader?"));
    let (text, carets) = error.text_and_carets();
    assert_eq!(text, "offline and ledaer = 3");
    assert_eq!(carets, "            ^^^^^^");
}

#[test]
fn unknown_enum_value_is_rejected() {
    for filter in ["state = dead", "state != dead", "state in (down, dead)", "state ~ dead"] {
        assert!(
            Filter::parse(filter, Kind::Broker).unwrap_err().hint.unwrap().contains("down"),
            "{filter}"
        );
    }
    for filter in ["state = FENCED", "state ~ 'shut*'", "state is null", "rack = down"] {
        assert!(Filter::parse(filter, Kind::Broker).is_ok(), "{filter}");
    }
}

/// The carets line up with the error even after wide or escaped characters.
#[test]
fn carets_align_by_display_width() {
    let error = Filter::parse("value = '日本\u{1b}' and x = 1", Kind::Config).unwrap_err();
    let (text, carets) = error.text_and_carets();
    assert_eq!(text, "value = '日本\\x1b' and x = 1");
    assert_eq!(carets, "                       ^");
}

#[test]
fn nesting_is_bounded() {
    for (deep, message) in [
        ("not ".repeat(100_000), "nested more than 100 deep"),
        ("(".repeat(100_000), "nested more than 100 deep"),
    ] {
        let error = Filter::parse(&format!("{deep}offline"), Kind::Partition).unwrap_err();
        assert_eq!(error.message, message);
    }
    let wide = format!("offline{}", " or offline and reassigning".repeat(10_000));
    assert!(Filter::parse(&wide, Kind::Partition).is_ok());
    let fits = format!("{}offline{}", "(".repeat(90), ")".repeat(90));
    assert!(Filter::parse(&fits, Kind::Partition).is_ok());
    let large = Filter::parse("topic =~ '(x{1000}){1000}'", Kind::Partition).unwrap_err();
    assert_eq!(large.message, "the regular expression is too large");
}

/// Any input yields a filter or an error whose span is within the input.
#[test]
fn random_texts_never_panic() {
    let parts = [
        "leader",
        "isr",
        "topic",
        "offline",
        "originTime",
        "topicId",
        "len",
        "(",
        ")",
        ",",
        "=",
        "!=",
        "<",
        "<=",
        ">",
        "=~",
        "~",
        "!~",
        "!",
        "and",
        "or",
        "not",
        "in",
        "contains",
        "is",
        "null",
        "3",
        "-1",
        "1e9",
        "x",
        "'",
        "\"",
        "'q'",
        "\"\\",
        "\\",
        " ",
        "日本",
        "\u{0}",
        "\u{1b}[2J",
        "9".repeat(40).leak(),
        "NaN",
        "[",
        "*",
        "{a,b}",
    ];
    let mut seed = 0x9e37_79b9_7f4a_7c15_u64;
    let mut next = |below: usize| {
        seed ^= seed << 13;
        seed ^= seed >> 7;
        seed ^= seed << 17;
        usize::try_from(seed % below as u64).unwrap()
    };
    let mut read = 0;
    for _ in 0..10_000 {
        let count = next(12);
        let text: Vec<&str> = (0..count).map(|_| parts[next(parts.len())]).collect();
        let text = text.join(if next(2) == 0 { " " } else { "" });
        match Filter::parse(&text, Kind::Partition) {
            Ok(_) => read += 1,
            Err(error) => {
                assert!(text.get(error.span.clone()).is_some(), "{text:?} {error:?}");
                let _ = error.text_and_carets();
            }
        }
    }
    assert!(read > 20, "only {read} texts were filters");
}
