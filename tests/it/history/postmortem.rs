//! A line of `history` must be true without its guide. See `tests/data/operations` for the inputs.

use super::one_story::Unpacked;
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{LogBuilder, WRITE_TIME, remove_acl, scram};
use crate::support::{self, project, samples};
use kraftlens::internal::base::ids::{Offset, Timestamp, Uuid};
use kraftlens::internal::cli::run_in_process;
use serde_json::{Value, json};

fn unpack(name: &str) -> Unpacked {
    Unpacked::new("postmortems.tar.zst", name)
}

fn aged(twin: &str) -> String {
    arg(&samples().join("aged").join(twin)).to_owned()
}

fn events(args: &[&str]) -> Vec<Value> {
    items(&run_json(&[&["history"], args].concat())["events"]).to_vec()
}

/// These fields of each event of one kind.
fn fields_of(path: &str, kind: &str, fields: &[&str]) -> Value {
    let events = events(&[path]).into_iter().filter(|it| it["event"] == kind);
    events.map(|it| Value::from_iter(fields.iter().map(|field| it[field].clone()))).collect()
}

#[test]
fn an_outage_belongs_to_the_failure_and_to_the_restart_that_it_met() {
    let files = unpack("freeze-during-roll");
    let frozen = files.path("frozen");
    let outage = ["offline", "offlineIsLowerBound"];
    assert_eq!(fields_of(&frozen, "broker-down", &outage), json!([[2, true]]));
    assert_eq!(fields_of(&frozen, "rolling-restart", &outage), json!([[2, true]]));
    assert_eq!(
        fields_of(&frozen, "restart", &["node", "offline"]),
        json!([[1, 0], [2, 2], [3, 0]])
    );
    assert_eq!(
        fields_of(&files.path("near-miss"), "rolling-restart", &outage),
        json!([[0, false]])
    );

    // A page is made from the index, and not by a replay.
    let page = kraftlens(["cat", &frozen, "events"]).out;
    let summaries = fields_of(&frozen, "rolling-restart", &["summary"]);
    assert!(page.contains(summaries[0][0].as_str().unwrap()), "{page}");
}

#[test]
fn a_kill_is_told_from_a_freeze() {
    let files = unpack("roll-of-kills");
    let unclean = |name| fields_of(&files.path(name), "broker-started-uncleanly", &["node"]);
    assert_eq!(unclean("killed"), json!([[1], [2], [3]]));
    assert_eq!(unclean("near-miss"), json!([]));

    let bounds = |name, kind| fields_of(&files.path(name), kind, &["durationIsLowerBound"]);
    assert_eq!(bounds("killed", "broker-down"), json!([[true], [true], [true]]));
    assert_eq!(bounds("near-miss", "restart"), json!([[false], [false], [false]]));
}

#[test]
fn an_unknown_leader_does_not_count_as_another_one() {
    let files = unpack("same-leader");
    let moved = |twin| fields_of(&files.path(twin), "broker-shutting-down", &["moved"]);
    assert_eq!(moved("whole"), json!([[2]]));
    assert_eq!(moved("kept"), json!([[null]]));
}

#[test]
fn lines_carry_their_doubts() {
    let mut text = String::new();
    for (case, variant, options) in [
        ("freeze-during-roll", "frozen", &["--from", "43"][..]),
        ("roll-of-kills", "killed", &["--only", "brokers"]),
        ("power-loss", "one-came-back-early", &["broker:3"]),
        ("power-loss", "one-came-back-early", &["orders", "--intervals"]),
        ("power-loss", "all-alike", &["orders", "--intervals"]),
        ("same-leader", "kept", &[]),
        ("begins-with-a-start", "kept", &[]),
    ] {
        let files = unpack(case);
        let out = kraftlens([&["history", &files.path(variant)], options].concat()).out;
        text += &format!("# {case}/{variant}\n{out}\n");
    }
    insta::assert_snapshot!(text);
}

/// The diary has the kill of the controller at 16:39:54, and an orderly stop of broker 4 at
/// 16:40:12, just after a reassignment had taken its last leadership.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn an_orderly_stop_is_no_failure() {
    let files = Unpacked::new("walks.tar.zst", "4.4-10/01-absence-4");
    let path = files.path("node-1");
    assert_eq!(fields_of(&path, "broker-down", &["node", "notBefore"]), json!([[4, null]]));
    assert_eq!(fields_of(&path, "broker-started-uncleanly", &["node"]), json!([]));
}

#[test]
fn a_removal_by_id_is_an_uncertain_event_in_every_format() {
    let kept = aged("kept");
    let of_whole = events(&[&aged("whole"), "User:bob", "--only", "acls"]);
    let removal = of_whole.iter().find(|it| it["event"] == "acl-removed").unwrap();
    assert_eq!(removal["uncertain"], false);

    let uncertainty = |options: &[&str]| {
        let all = events(&[&[&*kept], options].concat());
        all.iter().find(|it| it["offset"] == removal["offset"]).map(|it| it["uncertain"] == true)
    };
    assert_eq!(uncertainty(&["User:bob"]), Some(true));
    assert_eq!(uncertainty(&["--only", "acls"]), Some(false));
    assert_eq!(uncertainty(&["User:bob", "--only", "scram"]), None);
    assert_eq!(uncertainty(&["User:bob", "--ignore", "settings"]), None);
    assert_eq!(uncertainty(&["--ignore", removal["object"].as_str().unwrap()]), None);

    let clock = &removal["time"].as_str().unwrap()[11..19];
    for format in ["text", "markdown", "csv"] {
        let out = kraftlens(["history", &kept, "User:bob", "-o", format]).out;
        assert!(out.lines().any(|it| it.contains(clock) && it.contains("uncertain")), "{out}");
    }
}

#[test]
fn a_topic_that_existed_all_along_was_not_the_deleted_one() {
    for (name, may_be_deleted) in [("topic:invoices", true), ("topic:payments", false)] {
        let all = events(&[&aged("kept"), name]);
        assert_eq!(all.iter().any(|it| it["event"] == "topic-deleted"), may_be_deleted, "{name}");
    }
}

#[test]
fn only_a_terminal_folds_many_uncertain_removals() {
    let mut log = LogBuilder { end: Offset(100), ..LogBuilder::default() };
    log.append(WRITE_TIME, &[scram("bob", 1, 1, 8192)]);
    for minute in 1..=20u8 {
        let time = Timestamp(WRITE_TIME.0 + i64::from(minute) * 60_000);
        log.append(time, &[remove_acl(Uuid([minute; 16]))]);
    }
    let dir = tempfile::tempdir().unwrap();
    log.write(dir.path());

    for is_terminal in [true, false] {
        let (_, out, _) = run_in_process(["history", arg(dir.path()), "User:bob"], is_terminal);
        let out = String::from_utf8(out).unwrap();
        assert_eq!(out.contains("20 removals"), is_terminal, "{out}");
        assert_eq!(out.contains(&Uuid([7; 16]).to_string()), !is_terminal, "{out}");
    }
}

#[test]
fn markdown_says_that_outages_may_be_missing() {
    for (twin, may_miss) in [("kept", true), ("whole", false)] {
        let out = kraftlens(["history", &aged(twin), "payments", "--intervals", "-omarkdown"]).out;
        assert_eq!(out.contains("may be missing"), may_miss, "{out}");
    }
}

#[test]
fn text_says_that_outages_may_be_missing_only_if_asked_about_them() {
    let kept = aged("kept");
    for (question, may_miss) in [
        ("payments --intervals", true),
        ("payments --to 1100", true),
        ("partition:clicks-0", true),
        ("--only partitions", true),
        ("payments", false),
        ("--intervals --only no-leader", false),
    ] {
        let ran = kraftlens(["history", &kept].into_iter().chain(question.split(' ')));
        assert_eq!(ran.err.contains("outages may be missing before"), may_miss, "{question}");
    }
}

/// The log ends 6s after broker 4 went down. One of its partitions is back by then.
#[test]
fn an_outage_that_lasts_as_long_as_its_cause_has_no_duration_of_its_own() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let node = support::unpack(&archive, "busy/unclean/controller-1", dir.path());
    let out = kraftlens(["history", arg(&node)]).out;
    let line_of = |title| out.lines().find(|line| line.contains(title)).unwrap();

    let last = line_of("broker 4 down for");
    assert!(last.contains("7 partitions go offline"), "{last}");
    assert_eq!(last.matches("for at least").count(), 1, "{last}");
    // These writes were refused for less time than broker 5 has been down.
    assert!(line_of("broker 5 down for").contains("acks=all, the longest for"), "{out}");
}

#[test]
fn only_important_selects_the_rows_that_are_marked_so() {
    let path = aged("whole");
    let all = run_json(&["history", &path]);
    let short = run_json(&["history", &path, "--only", "important"]);
    let marked = items(&all["events"]).iter().filter(|it| it["important"] == true);
    let selected = items(&short["events"]);
    assert!(marked.map(|it| &it["summary"]).eq(selected.iter().map(|it| &it["summary"])));
    assert!((1..items(&all["events"]).len()).contains(&selected.len()));
    assert_eq!(short["intervals"], all["intervals"]);

    for other in ["--only=acls", "--intervals"] {
        assert_eq!(kraftlens(["history", &path, "--only", "important", other]).status, 2);
    }
}
