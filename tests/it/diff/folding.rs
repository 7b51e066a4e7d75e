//! The headline comes first, changes that differ only in a name share a row, and no row hides a
//! dangerous change.

use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::builder::*;
use kraftlens::internal::base::ids::Uuid;
use kraftlens::internal::record::{RecordBuilder, record};

const LEDGER: &str = "prod.payments.ledger.entry-posted.avro.v1";
const MONTH: &str = "2592000000";
const HOUR: &str = "3600000";
const GATE: &str = "--only settings --fail-on high";
const SERVICES: [&str; 8] =
    ["ledger", "invoice", "gateway", "scheduler", "notifier", "enricher", "audit-trail", "cdc"];

fn id_of(name: &str) -> Uuid {
    let checksum = crc32c::crc32c(name.as_bytes()).to_be_bytes();
    Uuid(std::array::from_fn(|index| checksum[index % 4]))
}

fn create(names: &[impl AsRef<str>]) -> Vec<RecordBuilder> {
    let names = names.iter().map(AsRef::as_ref);
    names.flat_map(|it| [topic(it, id_of(it)), partition(id_of(it), 0, &[1, 2, 3])]).collect()
}

fn delete(names: &[impl AsRef<str>]) -> Vec<RecordBuilder> {
    let ids = names.iter().map(|name| id_of(name.as_ref()));
    ids.map(|id| record("RemoveTopicRecord", 0).set("TopicId", id)).collect()
}

fn retain(names: &[impl AsRef<str>], millis: &str) -> Vec<RecordBuilder> {
    names.iter().map(|name| config(2, name.as_ref(), "retention.ms", Some(millis))).collect()
}

fn allow(user: &str, (name, pattern): (&str, i8), operation: i8) -> RecordBuilder {
    let id = id_of(&format!("{user} {name} {operation}"));
    acl(id, (name, pattern), (&format!("User:{user}"), "*"), operation, 3)
}

/// Compares three brokers that report no configs after `base` with the same after `changes`.
fn diff(base: &[RecordBuilder], changes: &[RecordBuilder], options: &str) -> RunOutput {
    let mut before = vec![feature("metadata.version", 21)];
    before.extend([(1, "a"), (2, "b"), (3, "c")].map(|(id, rack)| broker(id, 3, 21, rack, &[])));
    before.extend_from_slice(base);

    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &[&before, changes].concat());
    let from = (before.len() - 1).to_string();
    let args = ["diff", arg(dir.path()), "--from", &from];
    kraftlens(args.into_iter().chain(options.split_whitespace()))
}

/// With single spaces.
fn rows(ran: &RunOutput) -> Vec<String> {
    let lines = ran.out.lines().map(|line| Vec::from_iter(line.split_whitespace()));
    let rows = lines.filter(|words| words.iter().take(2).any(|it| ["+", "-", "~"].contains(it)));
    rows.map(|words| words.join(" ")).collect()
}

/// A day on which one run of CI ends and three begin, and the ledger's retention is cut.
fn working_day(options: &str) -> RunOutput {
    let prefix = |run: usize| {
        let team = ["pricing", "support", "billing"][run % 3];
        format!("ci.{team}.integration-tests.run-{run}.")
    };
    let topics = |run| SERVICES.map(|service| prefix(run) + service);
    let start = |run| {
        let user = format!("ci-run-{run}");
        let on_groups = allow(&user, (&prefix(run), 4), 3).set("ResourceType", 3i8);
        let access = vec![scram(&user, 2, 1, 4096), allow(&user, (&prefix(run), 4), 2), on_groups];
        [access, create(&topics(run)), retain(&topics(run), HOUR)].concat()
    };
    let revoke = |operation| remove_acl(id_of(&format!("ci-run-81 {} {operation}", prefix(81))));
    let end = [delete(&topics(81)), vec![revoke(2), revoke(3), remove_scram("ci-run-81", 2)]];

    let base = [create(&[LEDGER]), retain(&[LEDGER], MONTH), start(81)].concat();
    let day = [end.concat(), retain(&[LEDGER], HOUR), [82, 83, 84].map(start).concat()].concat();
    diff(&base, &day, options)
}

#[test]
fn a_working_day_fits_15_lines_with_the_ledger_in_the_first_three() {
    let ran = working_day(GATE);
    let text = ran.out + &ran.err;
    assert_eq!(ran.status, 1, "{text}");
    assert!(text.lines().count() <= 15, "{text}");
    assert!(text.lines().take(3).any(|line| line.contains(LEDGER)), "{text}");
    insta::assert_snapshot!(text);
}

#[test]
fn the_approval_of_folded_topics_covers_them_and_no_other() {
    let topics = ["ci.7.a", "ci.7.b", "ci.7.c"];
    let base = create(&topics);
    let planned = delete(&topics[..2]);
    let failed = diff(&base, &planned, GATE);
    assert!(failed.err.contains("`--ignore 'topic:ci.7.{a,b}'`"), "{}", failed.err);

    let approved = format!("{GATE} --ignore topic:ci.7.{{a,b}}");
    assert_eq!(diff(&base, &planned, &approved).status, 0);
    assert_eq!(diff(&base, &delete(&topics), &approved).status, 1);
}

#[test]
fn other_formats_and_verbose_text_have_each_change() {
    assert_eq!(working_day("--only topics -o jsonl").out.lines().count(), 33);
    assert_eq!(rows(&working_day("--only topics -v")).len(), 33);
    assert_eq!(rows(&working_day("--only topics")).len(), 3);
}

#[test]
fn high_risks_fold_only_if_their_names_differ_in_the_last_part() {
    let deleted = |names: &[&str]| rows(&diff(&create(names), &delete(names), ""));
    assert_eq!(
        deleted(&["ci.7.a", "ci.7.b-c", "prod.7.a"]),
        [
            "high - topic prod.7.a deleted, with 1 partition",
            "high - 2 topics ci.7.* deleted, with 1 partition each (* = a and b-c)"
        ]
    );
    for names in [["orders", "payments"], ["ci.7.a", "ci.8.a"], ["_a", "_b"], ["ci.a", "ci.a.b"]] {
        assert_eq!(deleted(&names).len(), 2, "{names:?}");
    }
}

#[test]
fn a_range_of_high_risks_has_only_objects_that_changed() {
    let numbers = (1..=12).chain(14..=30).chain([4711]);
    let mut names = Vec::from_iter(numbers.map(|number| format!("load-{number}")));
    names.extend(["load-balances", "load-031"].map(str::to_owned));
    let found = rows(&diff(&create(&names), &delete(&names), ""));
    let [row] = &found[..] else { panic!("{found:?}") };
    assert!(row.starts_with("high - 32 topics load-* "), "{row}");
    assert!(row.ends_with("(* = balances, 1 to 12, 14 to 30, 031 and 4711)"), "{row}");
}

#[test]
fn a_folded_medium_risk_names_up_to_twenty() {
    let granted = |count: usize| {
        let mut names = Vec::from_iter((1..count).map(|number| format!("a{number:02}")));
        names.push("payments".to_owned());
        let grants = Vec::from_iter(names.iter().map(|name| allow("eve", (name, 3), 4)));
        rows(&diff(&[allow("bob", ("*", 3), 8)], &grants, "")).concat()
    };
    assert!(granted(20).ends_with("a18, a19 and payments}"), "{}", granted(20));
    assert!(granted(22).ends_with("a19, a20 and 2 more}"), "{}", granted(22));
}

#[test]
fn a_name_that_reads_as_a_list_or_a_pattern_keeps_its_row() {
    let names = ["g.a", "g.b", "g.c, d", "g.e and f", "g.{x}", "g.*.y"];
    let grants = names.map(|name| allow("eve", (name, 3), 3).set("ResourceType", 3i8));
    let found = rows(&diff(&[], &grants, ""));
    assert_eq!(found.len(), 5, "{found:?}");
    assert!(found[4].contains("on group g.{a and b}"), "{found:?}");
}

#[test]
fn a_dangerous_change_keeps_its_row_among_harmless_siblings() {
    let names = ["app.a", "app.b", "app.c"];
    let base = [create(&names), retain(&names[..2], "7200000"), retain(&names[2..], MONTH)];
    let found = rows(&diff(&base.concat(), &retain(&names, HOUR), ""));
    let [first, second] = &found[..] else { panic!("{found:?}") };
    assert!(first.starts_with("high ~ config app.c "), "{first}");
    assert!(second.starts_with("medium ~ 2 configs app.* "), "{second}");
}

#[test]
fn no_unrated_change_is_crowded_out() {
    let mut names = Vec::from_iter((0..25).map(|team| format!("team{team}.events")));
    names.extend(["zoo.a", "zoo.b"].map(str::to_owned));
    let found = rows(&diff(&create(&names), &retain(&names, MONTH), ""));
    assert_eq!(found.len(), 26, "{found:?}");
    assert!(found[25].starts_with("unrated + 2 configs zoo.* "), "{found:?}");
}

#[test]
fn harmless_changes_fold_whatever_their_names() {
    let created = |names: &[&str]| rows(&diff(&[], &create(names), ""));
    let message = "1 partition on brokers 1, 2 and 3";
    assert_eq!(created(&["a", "b"]), [format!("+ 2 topics {message}: a and b")]);
    assert_eq!(
        created(&["ci.7.in", "ci.8.in"]),
        [format!("+ 2 topics ci.*.in {message} (* = 7 and 8)")]
    );
}

#[test]
fn grants_to_several_users_fold_only_if_each_resource_has_its_users_number() {
    let granted = |grants: [(&str, &str); 2]| {
        let grants = grants.map(|(user, topic)| allow(user, (topic, 3), 4));
        rows(&diff(&[allow("bob", ("*", 3), 8)], &grants, ""))
    };
    assert_eq!(
        granted([("ci-7", "ci.b.7"), ("ci-8", "ci.a.8")]),
        ["medium + 2 ACLs User:ci-<n> is allowed WRITE on topic ci.{a or b}.<n> (n = 7 and 8)"]
    );
    assert_eq!(
        granted([("ci-7", "ci.7.a"), ("ci-7", "ci.7.b")]),
        ["medium + 2 ACLs User:ci-7 is allowed WRITE on topic ci.7.{a and b}"]
    );
    for other in [("ci-8", "ci.7"), ("ci-8", "ci.88"), ("ci-8", "prod.8"), ("eve", "ci.8")] {
        assert_eq!(granted([("ci-7", "ci.7"), other]).len(), 2, "{other:?}");
    }
}

#[test]
fn a_wildcard_or_a_default_never_folds_with_names() {
    const DESCRIBE: i8 = 8;
    let grants = ["app.a", "app.b", "*"].map(|name| allow("eve", (name, 3), DESCRIBE));
    let found = rows(&diff(&[allow("bob", ("*", 3), DESCRIBE)], &grants, ""));
    let [wide, folded] = &found[..] else { panic!("{found:?}") };
    assert!(wide.contains("+ ACL User:eve is allowed DESCRIBE on topic *"), "{wide}");
    assert!(folded.contains("+ 2 ACLs User:eve is allowed DESCRIBE on topic app.{a and b}"));

    let limit = |user| quota(&[("user", user)], "producer_byte_rate", Some(1e7));
    let found = rows(&diff(&[], &[Some("a"), Some("b"), None].map(limit), ""));
    let [default, folded] = &found[..] else { panic!("{found:?}") };
    assert!(default.contains("+ quota user=<default>: "), "{default}");
    assert!(folded.contains("+ 2 quotas user={a and b}: "), "{folded}");
}

#[test]
fn unrated_acls_of_one_user_share_a_row_only_if_their_resources_have_one_name() {
    let removed = |user: &str, group: &str| {
        let on_group = allow(user, (group, 3), 3).set("ResourceType", 3i8);
        let base = [allow("app", ("orders", 3), 2), on_group];
        let ids = [id_of("app orders 2"), id_of(&format!("{user} {group} 3"))];
        rows(&diff(&base, &ids.map(remove_acl), ""))
    };
    let [both] = &removed("app", "orders")[..] else { panic!("{:?}", removed("app", "orders")) };
    let start =
        "unrated - 2 ACLs removed: User:app is allowed ALL on topic and READ on group orders;";
    assert!(both.starts_with(start) && both.contains("but high"), "{both}");
    assert_eq!(removed("app", "audit").len(), 2);
    assert_eq!(removed("eve", "orders").len(), 2);
}

#[test]
fn one_undecided_change_takes_four_lines_and_asks_for_the_files_once() {
    let base = create(&["t"]);
    let undecided = diff(&base, &retain(&["t"], MONTH), GATE);
    let text = undecided.out + &undecided.err;
    assert_eq!(undecided.status, 2, "{text}");
    assert!(text.starts_with("Cannot tell whether this passes --fail-on high."), "{text}");
    assert!(text.lines().count() <= 4, "{text}");
    assert_eq!(text.matches("--server-properties").count(), 1, "{text}");

    // Without a gate there is no note, so the page says what would rate it.
    let ungated = diff(&base, &retain(&["t"], MONTH), "");
    let text = ungated.out + &ungated.err;
    assert!(text.starts_with("Found 1 change. Risk: 1 unrated.\n"), "{text}");
    assert!(text.lines().count() <= 4, "{text}");
    assert_eq!(text.matches("--server-properties").count(), 1, "{text}");
}

#[test]
fn a_conditional_failure_still_names_what_its_unrated_changes_depend_on() {
    let grants = vec![allow("bob", ("t", 3), 3), allow("app", ("ci.", 4), 2)];
    let base = [create(&["t"]), grants].concat();
    let changes = [retain(&["t"], HOUR), vec![remove_acl(id_of("app ci. 2"))]].concat();
    let ran = diff(&base, &changes, GATE);
    let text = ran.out + &ran.err;
    assert!(text.contains("assume that the nodes have Kafka's default for"), "{text}");
    assert!(text.contains("Unrated: the risk depends on the nodes' allow."), "{text}");
    assert_eq!(text.matches("--server-properties").count(), 1, "{text}");
}

#[test]
fn a_pass_says_in_its_first_lines_what_it_assumes() {
    let base = [create(&["t"]), vec![allow("app", ("t", 3), 3)]].concat();
    let grant = [allow("other", ("t", 3), 3)];
    let ran = diff(&base, &grant, GATE);
    let lines = Vec::from_iter(ran.out.lines());
    assert!(lines[0].starts_with("Passes --fail-on high. Found 1 change."), "{}", ran.out);
    assert!(lines[1].contains("assume that StandardAuthorizer is enabled"), "{}", ran.out);
    assert_eq!(ran.err, "");

    // Rows for a program have no headline.
    let ran = diff(&base, &grant, &format!("{GATE} -o csv"));
    assert!(ran.err.contains("assume that StandardAuthorizer is enabled"), "{}", ran.err);
}

#[test]
fn the_browser_has_the_headline_and_the_rows_of_the_command() {
    let topics = ["ci.a", "ci.b"];
    let before = [cluster(), create(&topics)].concat();
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &[before.clone(), delete(&topics)].concat());
    let from = (before.len() - 1).to_string();
    let text = kraftlens(["diff", arg(dir.path()), "--from", &from]).out;

    let mut browser = kraftlens::internal::tui::HeadlessApp::open(dir.path()).unwrap();
    browser.resize(80, 24).wait_for_screen();
    browser.press(&format!(":@{from}..{}", before.len() + 1)).wait_for_screen();
    let screen = browser.press("<Enter>").wait_for_screen();
    for shared in ["Found 2 changes. Risk: 2 high.", "- 2 topics ci.*"] {
        assert!(text.contains(shared) && screen.contains(shared), "{text}{screen}");
    }
}
