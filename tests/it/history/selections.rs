//! Every command, and the browser, means the same by an object, a path and a time.

use super::coverage::DEMO;
use super::one_story::Unpacked;
use crate::cli::{arg, items, kraftlens, run_json};
use crate::support::builder::{
    self, ALLOW, LogBuilder, STATIC_CONFIGS, WRITE_TIME, acl, broker, cluster, config, quota,
    remove_acl,
};
use crate::support::{samples, sweep};
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::record::RecordBuilder;
use kraftlens::internal::tui::HeadlessApp;
use serde_json::Value;
use std::path::Path;

/// Whether `history`, `diff` and `tree -o lines` show a change to the test cluster, and `records`
/// too if the selection is only an object. They must agree.
#[track_caller]
fn is_shown(change: &RecordBuilder, selection: &str) -> bool {
    let mut records = cluster();
    let before = (records.len() - 1).to_string();
    let at = records.len().to_string();
    records.push(change.clone());
    let dir = tempfile::tempdir().unwrap();
    builder::write(dir.path(), &records);

    let words: Vec<&str> = selection.split(' ').collect();
    let ask = |command: &str, options: &[&str]| {
        let ran = kraftlens([&[command, arg(dir.path())], &words[..], options].concat());
        assert!(ran.status < 2, "{command} {selection}: {}", ran.err);
        ran.out
    };
    let mut answers = vec![
        !ask("diff", &["--from", &before, "-ojsonl"]).is_empty(),
        ask("history", &["--from", &at, "-ocsv"]).lines().count() > 1,
        ask("tree", &["-olines", "--at", &before]) != ask("tree", &["-olines"]),
    ];
    if words.len() == 1 {
        answers.push(!ask("records", &["--from", &at, "-ojsonl"]).is_empty());
        answers.push(!ask("records", &["--from", &at, "--changes"]).is_empty());
    }
    assert!(answers.iter().all(|it| *it == answers[0]), "{selection}: {answers:?}");
    answers[0]
}

fn grant(resource: (&str, i8), principal: &str) -> RecordBuilder {
    acl(Uuid([0x77; 16]), resource, (principal, "*"), 4, 3)
}

#[test]
fn an_object_shows_what_affects_it_but_hides_only_what_it_owns() {
    let default = config(4, "", "message.max.bytes", Some("1"));
    let cases = [
        (remove_acl(ALLOW), "topic:t", "owns"),
        (remove_acl(ALLOW), "user:alice", "owns"),
        (remove_acl(ALLOW), "user:bob", "none"),
        (grant(("t", 4), "User:x"), "topic:t", "affects"),
        (grant(("t", 4), "User:x"), "topic:t*", "owns"),
        (grant(("t", 4), "User:x"), "topic:tx*", "affects"),
        (grant(("*", 3), "User:x"), "acl:topic:nosuch*", "affects"),
        (grant(("*", 3), "User:x"), "topic:?", "affects"),
        (grant(("u", 3), "User:*"), "user:alice", "affects"),
        (quota(&[("user", None)], "consumer_byte_rate", Some(1.0)), "user:alice", "affects"),
        (default.clone(), "topic:t", "affects"),
        (default, "broker:*", "affects"),
        (config(4, "", "num.io.threads", Some("9")), "topic:t", "none"),
    ];
    for (change, object, relation) in sweep::one_in(3, cases) {
        assert_eq!(is_shown(&change, object), relation != "none", "{object} {relation}");
        let is_kept = is_shown(&change, &format!("--ignore {object}"));
        assert_eq!(is_kept, relation != "owns", "{object} {relation}");
    }
}

#[test]
fn an_object_narrows_and_terms_unite() {
    let change = config(2, "t", "retention.ms", Some("1"));
    assert!(is_shown(&change, "topic:t --only settings"));
    assert!(!is_shown(&change, "topic:t --only acls"));
    assert!(!is_shown(&change, "topic:u* --only settings"));
    assert!(is_shown(&change, "--only topic:u* --only value"));
}

#[test]
fn a_listener_is_a_setting_but_a_restart_is_not() {
    let restart = |protocol| {
        broker(1, protocol, 33, "a", &STATIC_CONFIGS).set("IncarnationId", Uuid([0x66; 16]))
    };
    assert!(is_shown(&restart(0), "--only settings"));
    assert!(!is_shown(&restart(3), "--only settings"));
}

#[test]
fn a_term_that_cannot_apply_is_refused() {
    for args in [
        &["history", DEMO, "--only", "elr"][..],
        &["history", DEMO, "--ignore", "elr"],
        &["history", DEMO, "producer-ids"],
        &["history", DEMO, "user:billing", "--only", "isr"],
        &["diff", DEMO, DEMO, "orders"],
        &["diff", DEMO, DEMO, "topic:ordrs"],
        // A default affects this name too.
        &["records", DEMO, "topic:ordrs"],
    ] {
        assert_eq!(kraftlens(args).status, 2, "{args:?}");
    }
}

#[test]
fn records_counts_the_removals_that_it_cannot_resolve() {
    for (id, is_unknown) in [(ALLOW, false), (Uuid([0x77; 16]), true)] {
        let dir = tempfile::tempdir().unwrap();
        builder::write(dir.path(), &[cluster(), vec![remove_acl(id)]].concat());
        let ran = kraftlens(["records", arg(dir.path()), "user:bob"]);
        assert_eq!(ran.err.contains("1 removal"), is_unknown, "{}", ran.err);
    }
}

#[test]
fn history_marks_the_removals_that_it_cannot_resolve() {
    let dir = tempfile::tempdir().unwrap();
    let mut log = LogBuilder { end: Offset(100), ..LogBuilder::default() };
    log.append(WRITE_TIME, &[remove_acl(ALLOW)]);
    log.write(dir.path());
    for (term, is_noted) in [("user:*", true), ("acls", false), ("quotas", false)] {
        let ran = kraftlens(["history", arg(dir.path()), "--only", term]);
        assert_eq!(ran.out.contains("uncertain"), is_noted, "{term}: {}", ran.out);
    }
}

#[test]
fn a_topic_that_was_deleted_by_its_id_is_not_passed_over() {
    for (copy, is_noted) in [("aged/kept", true), ("aged/whole", false)] {
        let ran =
            kraftlens(["history", arg(&samples().join(copy)), "invoices", "--only", "topics"]);
        assert_eq!(ran.out.contains("uncertain"), is_noted, "{}", ran.out);
    }
}

#[test]
fn start_and_now_are_the_ends_of_the_history() {
    let changes = |period: &[&str]| -> Value {
        run_json(&[&["diff", DEMO], period].concat())["changes"].take()
    };
    let all = changes(&["--from", "start", "--to", "now"]);
    assert!(!items(&all).is_empty());
    assert_eq!(all, changes(&["--from", "482184"]));
}

fn screen(path: &str, keys: &[&str]) -> String {
    let mut browser = HeadlessApp::open(Path::new(path)).unwrap();
    let mut screen = browser.resize(160, 50).wait_for_screen();
    for keys in keys {
        screen = browser.press(keys).wait_for_screen();
    }
    screen
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_browser_knows_what_the_commands_do() {
    let diff = format!(":diff {}<Enter>", arg(&samples().join("demo")));
    for (keys, expected) in [
        (&[":topic:orders<Enter>", "H"][..], "ACL added: User:returns"),
        (&[":12:50<Enter>", "L"], "2026-12-07 12:4"),
        (&[":12:00<Enter>", &diff], "from this one (old)"),
        (&[":offline<Enter>"], "Offline partitions"),
        (&[":urp<Enter>"], "112"),
    ] {
        let screen = screen(DEMO, keys);
        assert!(screen.contains(expected), "{keys:?}: {screen}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_controller_of_a_stopped_combined_node_is_down() {
    let moment = Unpacked::new("moments.tar.zst", "seed-6/03-rolling-restart-2-is-down");
    let screen = screen(&moment.path(""), &[]);
    let down: Vec<_> = screen.lines().filter(|line| line.contains("voter, down")).collect();
    assert!(down.len() == 1 && down[0].contains("✗ 2"), "{screen}");
}
