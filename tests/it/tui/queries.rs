//! Conditions, sorting and totals in the timeline and in a diff give what the commands give.

use crate::cli::kraftlens;
use crate::support::project;
use kraftlens::internal::tui::HeadlessApp;
use serde_json::Value;

fn open_demo(keys: &[&str]) -> (HeadlessApp, String) {
    let mut browser = HeadlessApp::open(&project().join("sample-snapshots/demo")).unwrap();
    let mut screen = browser.resize(120, 40).wait_for_screen();
    for keys in keys {
        screen = browser.press(keys).wait_for_screen();
    }
    (browser, screen)
}

fn parse_rows(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Checks that `:w` saves the rows of the command that `$` shows, and returns those.
fn saved_rows(browser: &HeadlessApp) -> Vec<Value> {
    let saved = parse_rows(&browser.saved_rows().unwrap());
    let columns = Vec::from_iter(saved[0].as_object().unwrap().keys().cloned()).join(",");
    let command = format!("{} --columns {columns} -o jsonl", browser.command_line().unwrap());
    let output = kraftlens(&shlex::split(&command).unwrap()[1..]);
    assert_eq!(saved, parse_rows(&output.out), "{command}\n{}", output.err);
    saved
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_condition_in_the_timeline_finds_events_intervals_or_fields() {
    for (condition, option, totals) in [
        ("event = topic-deleted", "--where", "1 topic-deleted"),
        ("interval = offline", "--intervals", "2 offline (>=54m"),
        ("field = leader and topic = audit", "--changes", "3 leader"),
    ] {
        let (browser, screen) = open_demo(&["2", &format!("/{condition}"), "<Enter>"]);
        assert!(screen.contains(totals), "{screen}");
        assert!(browser.command_line().unwrap().contains(option));
        assert!(totals.starts_with(&saved_rows(&browser).len().to_string()));
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_timeline_is_sorted_until_escape() {
    let (mut browser, screen) = open_demo(&["2", "s", "jj<Enter>"]);
    assert!(screen.contains("duration▼"), "{screen}");
    let rows = saved_rows(&browser);
    assert!(rows.iter().map(|row| row["durationMs"].as_i64()).rev().is_sorted());

    let screen = browser.press("<Esc>").wait_for_screen();
    assert!(screen.contains("Timeline: ") && screen.contains("━ up"), "{screen}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_diff_takes_a_condition_and_a_sort() {
    let period = [":14:00..16:00", "<Enter>"];
    let (browser, screen) =
        open_demo(&[period[0], period[1], "/risk >= low", "<Enter>", "s", "j<Enter>"]);
    assert!(screen.contains("2 low"), "{screen}");
    let rows = saved_rows(&browser);
    assert_eq!(rows[0]["object"], "topic:invoices");
    assert_eq!(rows[rows.len() - 1]["risk"], "low");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_wrong_condition_gets_the_nearest_name_and_is_dropped() {
    let (_, screen) = open_demo(&["2", "/intervall = offline and evnt = 1"]);
    assert!(screen.contains("did you mean interval"), "{screen}");
    let (_, screen) = open_demo(&["2", "/interval = ofline", "<Enter>"]);
    assert!(screen.contains("did you mean offline") && screen.contains("Timeline: "), "{screen}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_relative_time_counts_from_the_last_record() {
    let (browser, _) = open_demo(&["2", "/event = broker-down and time > -1h", "<Enter>"]);
    assert_eq!(saved_rows(&browser).len(), 1);
    let (_, screen) = open_demo(&["3", "/name ~ orders* and created < 23:59"]);
    assert!(screen.contains("23:59 is after the last record"), "{screen}");
}

#[test]
fn a_condition_that_cannot_match_is_not_searched_for_as_text() {
    let (_, screen) = open_demo(&["2", "/inv* in topics", "<Enter>"]);
    assert!(screen.contains("wildcards work only after ~"), "{screen}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_filtered_table_shows_its_totals() {
    let (_, screen) = open_demo(&["3", "/name ~ orders*", "<Enter>"]);
    assert!(screen.contains("15 partitions · 45 replicas"), "{screen}");
}

#[test]
fn command_keeps_the_bytes_of_a_folder_name_in_latin1() {
    use std::os::unix::ffi::OsStrExt as _;
    let temp = tempfile::tempdir().unwrap();
    let folder = temp.path().join(std::ffi::OsStr::from_bytes(b"caf\xe9"));
    crate::support::copy_dir(&project().join("sample-snapshots/demo"), &folder);

    let mut browser = HeadlessApp::open(&folder).unwrap();
    browser.wait_for_screen();
    let command = browser.command_line().unwrap();
    assert!(command.contains(r"/caf$'\xe9'"), "{command}");
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_config_has_the_history_of_all_its_layers() {
    let (browser, screen) = open_demo(&["5", "/num.io.threads", "<Enter>", "H"]);
    assert!(screen.contains("num.io.threads 8 -> 2"), "{screen}");
    let command = shlex::split(&browser.command_line().unwrap()).unwrap();
    assert!(kraftlens(&command[1..]).out.contains("num.io.threads 8 -> 2"));

    let (_, screen) = open_demo(&["5", "/num.network.threads", "<Enter>", "H"]);
    assert!(screen.contains("It has no events up to this point."), "{screen}");
}
