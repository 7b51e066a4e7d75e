//! A condition means what its author meant, or is refused with its place.

use super::rows;
use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::builder::{LogBuilder, T, U, config, feature, partition, topic};
use itertools::Itertools as _;
use kraftlens::internal::base::ids::Timestamp;
use kraftlens::internal::record::record;
use serde_json::{Value, json};
use tempfile::TempDir;

/// 2026-12-07T11:00:00.836Z.
const DELETED_AT: i64 = 1_796_641_200_836;
const HOUR: i64 = 3_600_000;
const DEMO: &str = "sample-snapshots/demo/controller-3001";
const FORTNIGHT: &str = "1209600000";

/// Two days after they were created, `ledger` loses its limit, `clicks` is cut to an hour, and
/// `invoices` is deleted. The log ends an hour later.
struct Story(TempDir);

impl Story {
    fn new() -> Self {
        let of_topic = |name, key, value| config(2, name, key, Some(value));
        let mut log = LogBuilder::default();
        let start = [
            feature("metadata.version", 29),
            topic("invoices", U),
            partition(U, 0, &[1]),
            topic("ledger", T),
            partition(T, 0, &[1]),
            of_topic("ledger", "retention.ms", FORTNIGHT),
            of_topic("clicks", "retention.ms", FORTNIGHT),
        ];
        log.append(Timestamp(DELETED_AT - 48 * HOUR), &start);
        log.append(Timestamp(DELETED_AT), &[record("RemoveTopicRecord", 0).set("TopicId", U)]);
        let edits = [
            of_topic("ledger", "retention.ms", "-1"),
            of_topic("clicks", "retention.ms", "3600000"),
            of_topic("tiered", "local.retention.ms", "-2"),
            config(4, "1", "socket.send.buffer.bytes", Some("-1")),
        ];
        log.append(Timestamp(DELETED_AT + HOUR), &edits);

        let dir = tempfile::tempdir().unwrap();
        log.write(dir.path());
        Self(dir)
    }

    /// `command` has no PATH.
    fn args<'a>(&'a self, command: &'a str, condition: &'a str) -> Vec<&'a str> {
        let mut args = Vec::from_iter(command.split(' '));
        args.insert(1, arg(self.0.path()));
        args.extend(["--where", condition]);
        args
    }

    fn run(&self, command: &str, condition: &str) -> RunOutput {
        kraftlens(self.args(command, condition))
    }

    /// The values of one column in the rows that match.
    fn column(&self, command: &str, column: &str, condition: &str) -> String {
        let rows = rows(&self.args(command, condition));
        rows.iter().map(|row| row[column].to_string().replace('"', "")).join(" ")
    }
}

const DIFF: &str = "diff --from 2026-12-06 --columns resource";

#[test]
fn no_limit_is_the_greatest_value_in_every_condition() {
    let story = Story::new();
    let changes = "history --changes --from 2026-12-06";
    for (command, condition, expected) in [
        ("list configs", "value > 604800000", "ledger"),
        ("list configs", "604800000 < value", "ledger"),
        ("list configs", "value < 604800000", "clicks"),
        ("list configs", "not value <= 604800000 and name = retention.ms", "ledger"),
        ("list configs", "value = -1 and type = TOPIC", "ledger"),
        (DIFF, "after < before", "clicks"),
        (DIFF, "before < after", "ledger"),
        (DIFF, "after >= 3600001", "ledger"),
        (changes, "after < before", "clicks"),
        ("list configs", "name = retention.ms and (value < 0 or value > 7d)", "ledger"),
        ("list configs", "name = retention.ms and value > -1 and value < 7d", "clicks"),
        (DIFF, "name = retention.ms and (after <= 0 or after > 604800000)", "ledger"),
        ("history", "after > before", "ledger"),
    ] {
        assert_eq!(story.column(command, "resource", condition), expected, "{command} {condition}");
    }
}

#[test]
fn other_negative_values_are_no_amounts() {
    let story = Story::new();
    for (condition, expected) in [
        ("value <= 1h", "clicks"),
        ("value > 1G", ""),
        ("value = -2", "tiered"),
        ("name = socket.send.buffer.bytes and value < 0", "1"),
    ] {
        assert_eq!(story.column("list configs", "resource", condition), expected, "{condition}");
    }
    let totals = rows(&story.args("list configs --min value --max value", "type = TOPIC"));
    assert_eq!(totals, [json!({"count": 3, "value.min": "3600000", "value.max": -1})]);
}

#[test]
fn groups_sort_no_limit_last() {
    let story = Story::new();
    let values = |command| story.column(command, "value", "name = retention.ms");
    assert_eq!(values("list configs --count-by value --sort value"), "3600000 -1");
    assert_eq!(values("list configs --count-by value --sort=-value"), "-1 3600000");
}

#[test]
fn quotes_do_not_turn_an_amount_into_text() {
    let story = Story::new();
    for condition in [r#"value < "7d""#, "'7d' > value", "value = '1h'", "value < '604800000'"] {
        assert_eq!(story.column("list configs", "resource", condition), "clicks", "{condition}");
    }
}

#[test]
fn a_value_is_compared_with_its_default() {
    for (condition, expected) in [
        ("value = default", "audit"),
        ("value > default and name = retention.ms and resource ~ pay*", "payments payments.dlq"),
        ("value < default and name = retention.ms and resource ~ {cl,pay}*", "clickstream"),
        ("value = 'default' or value = DEFAULT", ""),
    ] {
        let rows = rows(&["list", DEMO, "configs", "--where", condition]);
        let found = rows.iter().map(|row| row["resource"].as_str().unwrap()).join(" ");
        assert_eq!(found, expected, "{condition}");
    }
}

/// They are one change, whose fields are the keys.
#[test]
fn static_configs_that_are_first_reported_have_their_names_and_units() {
    let diff = ["diff", DEMO, "--from", "482190"];
    let count = |condition| {
        let options = ["--where", "action = reported", "--where", condition, "--columns", "node"];
        rows(&[&diff[..], &options].concat()).len()
    };
    assert_eq!(count("name = log.cleaner.delete.retention.ms and after = 1d"), 3);
    assert_eq!(count("name = log.local.retention.ms and after < 1000"), 0);
}

/// Each condition is marked at `part`, with a message or a hint that has `words`.
fn assert_refused(command: &str, cases: &[(&str, &str, &str)]) {
    let story = Story::new();
    for (condition, part, words) in cases {
        let output = story.run(command, condition);
        assert_eq!((output.status, &*output.out), (2, ""), "{condition}");
        let indent = condition[..condition.rfind(part).unwrap()].chars().count();
        let carets = format!("\n  {}{}\n", " ".repeat(indent), "^".repeat(part.chars().count()));
        assert!(output.err.contains(&carets) && output.err.contains(words), "{}", output.err);
    }
}

#[test]
fn a_value_that_its_key_rules_out_is_refused() {
    assert_refused(
        "list configs",
        &[
            ("value < 604_800_000", "604_800_000", "not a number"),
            ("value != 604_800_000", "604_800_000", "without separators"),
            ("value > unlimited", "unlimited", "not a number"),
            ("value < '7 days'", "'7 days'", "7d"),
            ("name = retention.ms and value < 1G", "1G", "retention.ms cannot have the unit"),
            ("1G > value and name ~ retention.m?", "1G", "a duration"),
            ("name in (segment.bytes, retention.bytes) and not value > 1h", "1h", "bytes as"),
            ("name = min.insync.replicas and value < 1K", "1K", "a plain number"),
            ("name = retention.ms and value = '7 days'", "'7 days'", "-1 is no limit"),
            ("name = unclean.leader.election.enable and value = yes", "yes", "true or false"),
            ("name = cleanup.policy and value != compacted", "compacted", "compact"),
            ("name = retention.ms and value < 0", "0", "value = -1"),
            ("name = retention.ms and value ~ 1h", "1h", "without a unit"),
            ("value > -1", "-1", "value != -1"),
            ("name = retention.ms and value <= 0", "0", "value = -1"),
            ("value < 0 or value < 7d", "0", "value = -1"),
            ("value > -1 or value < 7d", "-1", "value != -1"),
            ("value = −1", "−", "not a hyphen"),
            ("name = retension.ms", "retension.ms", "did you mean retention.ms?"),
            ("name = retention.*", "retention.*", "name ~ retention.*"),
        ],
    );
    assert_refused("list topics", &[("cleanup.policy = Compact", "Compact", "is never")]);
}

#[test]
fn a_name_that_cannot_exist_is_refused() {
    assert_refused(
        "history",
        &[
            ("topic = “invoices”", "“", "straight quotes"),
            ("resource != ‘a’", "‘", "straight quotes"),
            ("topic = 'invoices '", "'invoices '", "cannot contain ' '"),
            ("topic in ('a,b')", "'a,b'", "in (a, b)"),
            ("topic = ''", "''", "never empty"),
            ("topic = $TOPIC", "$TOPIC", "the shell"),
            ("topic ~ ^inv*", "^inv*", "regular expression"),
            ("inv* in topics", "inv*", "topics ~ inv*"),
            ("topics not contains inv*", "inv*", "topics ~ inv*"),
            ("topic contains inv*", "inv*", "topic ~ inv*"),
            ("resource = inv*", "inv*", "resource ~ inv*"),
            ("invoices in partitionNames", "invoices", "not a partition"),
            ("object = invoices", "invoices", "topic:orders"),
            ("object ~ inv*", "inv*", "topic:inv*"),
            ("principal = alice", "alice", "User:alice"),
            ("principal != user:alice", "user:alice", "User:alice"),
            ("principal ~ ali*", "ali*", "User:ali*"),
            ("operation = wirte", "wirte", "WRITE"),
            ("event ~ topic-delted*", "topic-delted*", "topic-deleted"),
            ("event !~ Topic-*", "Topic-*", "no value of event"),
            ("event =~ ^deleted", "^deleted", "no value of event"),
            ("type = topic", "type", "no field type"),
            ("event = topic-deleted and name = invoices", "invoices", "the column topic"),
            ("event = broker-down and topic = invoices", "invoices", "NAME in topics"),
            ("kind = acl and topic in (a, b)", "b", "resourceName"),
        ],
    );
    assert_refused("list problems", &[("code = broker-dwn", "broker-dwn", "broker-down")]);
    assert_refused(
        DIFF,
        &[
            ("field = retention.ms", "retention.ms", "name = retention.ms"),
            ("field = configs.retension.ms", "configs.retension.ms", "retention.ms?"),
            ("field = leader and after < 1h", "1h", "a plain number"),
        ],
    );
}

#[test]
fn an_empty_range_is_refused() {
    assert_refused(
        "history",
        &[
            ("offset > 9 and offset < 5", "5", "earlier test of offset"),
            ("offset > 3 and (moved = 0 and 4 > offset)", "4", "earlier test of offset"),
            ("after > 7d and after < 1d", "1d", "the order of the bounds"),
            ("time > -1h and time < -2h", "-2h", "earlier test of time"),
            ("topic = a and topic = b", "b", "topic in (a, b)"),
            ("node in (1, 2) and node > 3", "3", "earlier test of node"),
            ("topic != a or topic != b", "b", "topic not in (a, b)"),
            ("topic in ()", "()", "empty list"),
            ("severity > error", "error", "warning, error"),
            ("node < 0", "0", "node is null"),
            ("durationMs > null", "null", "is not null"),
            ("len(topics) < 0", "0", "never negative"),
        ],
    );
    assert_refused("history --where topic=a", &[("topic = b", "b", "earlier test of topic")]);
}

#[test]
fn a_valid_name_that_is_absent_passes_the_gate() {
    let story = Story::new();
    for (condition, status) in [
        ("topic = invoices", 1),
        ("topics ~ inv*", 1),
        ("resourceType = topic", 1),
        ("topic in (invoices, x) and topic in (invoices, y)", 1),
        ("offset >= 7 and offset <= 7", 1),
        ("name in (retention.ms, retention.bytes) and after < 1G", 0),
        ("kind = topic and (name = invoices or topic = invoices)", 1),
        ("event in (broker-down, topic-deleted) and topic = invoices", 1),
        ("event = broker-down and topic !~ ci.* and topic != a", 0),
        ("name = my.plugin.key and after = 2026_01", 0),
        ("name = metadata.log.max.record.bytes.between.snapshots and after > 10M", 0),
        ("topic = Invoices", 0),
        ("topic = invoices and topic != invoices", 0),
        ("name = my.plugin.key and after = 7d", 0),
        ("name = 'retension.ms'", 0),
        ("principal = User:* or resourceName = * or resourceName = 'a*'", 0),
        ("principal = 'User:O’Brien' or principal = 'user:a' or principal ~ *ali*", 0),
    ] {
        let output = story.run("history --fail-on-match", condition);
        assert_eq!(output.status, status, "{condition}: {}", output.err);
    }
}

#[test]
fn times_are_read_as_from_and_to_read_them() {
    let story = Story::new();
    for (test, status) in [
        ("time <= '2026-12-07 11:00:00'", 1),
        ("'2026-12-07 11:00:00 UTC' >= time", 1),
        ("time > '2026-12-07 11:00:00'", 0),
        ("time < '2026-12-07 11:00:00'", 0),
        ("time = '2026-12-07 11:00:00'", 1),
        ("time != '2026-12-07 11:00'", 0),
        ("time = 2026-12-07T11:00:00.835Z", 0),
        ("time in (2026-12-06, 2026-12-07)", 1),
        ("time = yesterday", 0),
        ("time = 11:00", 1),
        ("time < 1796688000000", 1),
        ("time > 0", 1),
        ("time > -61m", 1),
        ("time > -59m", 0),
    ] {
        let output =
            story.run("history --fail-on-match", &format!("event = topic-deleted and {test}"));
        assert_eq!(output.status, status, "{test}: {}", output.err);
    }

    assert_eq!(story.column("list topics", "name", "created < -1d"), "ledger");
    assert_eq!(story.column("list topics", "name", "created > -1d"), "");
    assert_eq!(
        story.column("list topics --at 2026-12-06", "name", "created > -1d"),
        "invoices ledger"
    );
}

#[test]
fn an_ambiguous_time_is_refused() {
    assert_refused(
        "history",
        &[
            ("time < 1796688000", "1796688000", "seconds since 1970"),
            ("time >= 20261208", "20261208", "not a time"),
            ("time <= 2026-12-07", "2026-12-07", "the next day"),
            ("time = -1h", "-1h", "< or >"),
            ("time < 14:00", "14:00", "today 14:00"),
        ],
    );
}

#[test]
fn a_long_list_selects_what_its_tests_do() {
    let story = Story::new();
    let others = (100..1000).join(", ");
    let names = (100..1000).map(|number| format!("t{number}")).join(", ");
    for (list, tests) in [
        (format!("topic in ({names}, ledger)"), "topic = ledger"),
        (format!("topic not in ({names}, ledger)"), "topic != ledger"),
        (format!("offset in (7, {others})"), "offset = 7"),
        (format!("after in (1, 3600000, {others})"), "not (after != 1 and after != 3600000)"),
    ] {
        let expected = rows(&story.args("history --changes", tests));
        assert_ne!(expected, [Value::Null; 0], "{tests}");
        assert_eq!(rows(&story.args("history --changes", &list)), expected, "{tests}");
    }
}

#[test]
fn two_lists_of_names_cannot_be_counted_together() {
    let story = Story::new();
    let output = story.run("history --count-by topics,partitionNames", "offset >= 0");
    assert!(
        output.status == 2 && output.err.contains("topics and partitionNames"),
        "{}",
        output.err
    );
    for command in ["history --count-by topics,event", "history --changes --count-by added,removed"]
    {
        assert_eq!(story.run(command, "offset >= 0").status, 0, "{command}");
    }
}

/// `kept` has only the end of the log that `whole` has.
#[test]
fn totals_before_the_oldest_snapshot_allow_the_truth() {
    let count = |sample: &str, condition: &str| {
        let path = format!("sample-snapshots/aged/{sample}");
        let options = ["--from", "679", "--where", condition, "--max", "offset"];
        rows(&[&["history", &path][..], &options].concat()).remove(0)
    };
    for condition in
        ["event = controller-registered", "event = config-set", "important and kind = quota"]
    {
        let kept = count("kept", condition);
        let whole = count("whole", condition);
        assert!(kept["count"].as_u64() > whole["count"].as_u64(), "{condition}");
        let bound = kept["inexact"]["count"].as_str();
        assert!(bound.is_some_and(|it| it != "at-least"), "{kept}");
    }
}
