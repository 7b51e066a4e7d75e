//! Screens of a cluster with long names, on which tests run all day.

use crate::support::builder::{
    ALLOW, LogBuilder, T, U, WRITE_TIME, acl, cluster, config, feature, partition, quota,
    remove_acl, remove_scram, scram, topic, write,
};
use crate::support::{project, sweep, unpack};
use kraftlens::internal::base::ids::{Timestamp, Uuid};
use kraftlens::internal::cli::run_in_process;
use kraftlens::internal::record::{RecordBuilder, record};
use kraftlens::internal::tui::HeadlessApp;
use tempfile::TempDir;

const MINUTE_MS: i64 = 60_000;
const TWO_DAYS_MS: i64 = 48 * 60 * MINUTE_MS;

fn remove_topic(id: Uuid) -> RecordBuilder {
    record("RemoveTopicRecord", 0).set("TopicId", id)
}

/// Creates a user with a quota, an ACL and a topic, and deletes them again.
fn test_run(number: u8) -> Vec<RecordBuilder> {
    let name = format!("ci-{number}");
    let id = Uuid([0x80 + number; 16]);
    let user = [("user", Some(name.as_str()))];
    vec![
        scram(&name, 1, 1, 8192),
        quota(&user, "producer_byte_rate", Some(1e7)),
        acl(id, (&name, 4), (&format!("User:{name}"), "*"), 2, 3),
        topic(&name, id),
        config(2, &name, "retention.ms", Some("1000")),
        remove_topic(id),
        remove_acl(id),
        quota(&user, "producer_byte_rate", None),
        remove_scram(&name, 1),
    ]
}

/// Two days after the cluster was set up, `changes` are made between many test runs.
fn open_with_changes(changes: &[RecordBuilder]) -> (TempDir, HeadlessApp) {
    let mut records: Vec<_> = (0..10).flat_map(test_run).collect();
    records.extend_from_slice(changes);
    records.extend((10..60).flat_map(test_run));

    let mut log = LogBuilder::from_timed(cluster().iter().map(|record| (WRITE_TIME, record)));
    for (minute, record) in (0..).zip(records) {
        log.append(Timestamp(WRITE_TIME.0 + TWO_DAYS_MS + minute * MINUTE_MS), &[record]);
    }
    let dir = tempfile::tempdir().unwrap();
    log.write(dir.path());
    let mut browser = HeadlessApp::open(dir.path()).unwrap();
    browser.resize(200, 60).wait_for_screen();
    (dir, browser)
}

#[test]
fn short_lived_objects_are_folded_but_can_be_found() {
    let (_dir, mut browser) = open_with_changes(&[]);
    for tab in ["1", "2"] {
        let screen = browser.press(tab).wait_for_screen();
        assert!(screen.contains(" 539 events") && !screen.contains("ci-58"), "{screen}");
    }
    let screen = browser.press("/ci-17<Enter>").wait_for_screen();
    assert!(screen.contains("topic ci-17 deleted"), "{screen}");

    let screen = browser.press("6").wait_for_screen();
    assert!(screen.contains("60 short-lived") && !screen.contains("ci-1"), "{screen}");
    assert!(browser.press("a").wait_for_screen().contains("User:ci-1 "));
}

#[test]
fn words_narrow_the_timeline() {
    let (_dir, mut browser) = open_with_changes(&[]);
    browser.press("2").wait_for_screen();
    let screen = browser.press("/deleted ci-17<Enter>").wait_for_screen();
    assert!(screen.contains("topic ci-17 deleted"), "{screen}");
    assert!(!screen.contains("ci-17 created") && !screen.contains("ci-18"), "{screen}");
}

#[test]
fn what_is_risky_is_not_folded_even_if_it_was_undone() {
    let retention = |value| config(2, "t", "retention.ms", value);
    let cases = [
        (vec![acl(U, ("*", 3), ("User:eve", "*"), 2, 3), remove_acl(U)], "User:eve"),
        (vec![acl(U, ("t", 3), ("User:eve", "*"), 3, 2), remove_acl(U)], "User:eve"),
        (vec![retention(Some("1234")), retention(None)], "1234"),
        (vec![remove_acl(ALLOW)], "User:alice"),
        (vec![remove_topic(T)], "topic t deleted"),
    ];
    for (changes, text) in sweep::one_in(3, cases) {
        let (_dir, mut browser) = open_with_changes(&changes);
        for tab in ["1", "2"] {
            let screen = browser.press(tab).wait_for_screen();
            // The cluster's own ACLs and configs are listed before the first fold.
            let (_, after_fold) = screen.split_once(" 90 events").expect(&screen);
            assert!(after_fold.contains(text), "{text}: {screen}");
        }
    }
}

#[test]
fn names_get_their_width_before_the_counters_and_stay_distinct() {
    let services = ["gateway", "invoice", "scheduler"];
    let changelog = "KSTREAM-AGGREGATE-STATE-STORE-0000000003-changelog";
    for (suffix, fits) in [("entry-posted.avro.v1", true), (changelog, false)] {
        let names = services.map(|service| format!("prod.eu-west-1.analytics.{service}.{suffix}"));
        let mut records = vec![feature("metadata.version", 29)];
        for (byte, name) in (1..).zip(&names) {
            records.extend([topic(name, Uuid([byte; 16])), partition(Uuid([byte; 16]), 0, &[1])]);
        }
        let dir = tempfile::tempdir().unwrap();
        write(dir.path(), &records);
        let mut browser = HeadlessApp::open(dir.path()).unwrap();

        for keys in ["3", "1:prod"] {
            let screen = browser.resize(80, 24).press(keys).wait_for_screen();
            for (name, service) in names.iter().zip(services) {
                assert_eq!(screen.contains(&format!(" {name}  ")), fits, "{screen}");
                assert!(screen.contains(&format!("analytics.{}", &service[..1])), "{screen}");
            }
        }
    }
}

#[test]
fn history_folds_like_the_browser_but_only_on_a_terminal() {
    let (dir, _) = open_with_changes(&[remove_topic(T)]);
    for (options, is_terminal, is_folded) in [
        (&[][..], true, true),
        (&[], false, false),
        (&["-v"], true, false),
        (&["--ignore", "isr"], true, true),
        (&["--only", "important", "-o", "markdown"], false, true),
        (&["--only", "topics"], true, false),
    ] {
        let args = [&["history", dir.path().to_str().unwrap()], options].concat();
        let out = String::from_utf8(run_in_process(args, is_terminal).1).unwrap();
        assert!(out.contains("topic t deleted"), "{out}");
        assert_eq!(out.contains("ci-17"), !is_folded, "{out}");
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_danger_in_the_files_does_not_hide_an_outage() {
    let temp = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/incident-moments.tar.zst");
    let mut browser = HeadlessApp::open(&unpack(&archive, "busy/offline", temp.path())).unwrap();
    let screen = browser.resize(80, 24).wait_for_screen();
    assert!(screen.contains("7 partitions are"), "{screen}");
}
