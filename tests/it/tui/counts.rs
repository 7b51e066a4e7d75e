//! `#` groups the rows of a table as `--count-by` does.

use crate::cli::{arg, kraftlens};
use crate::support::builder::*;
use kraftlens::internal::tui::HeadlessApp;
use serde_json::{Value, json};
use tempfile::TempDir;

/// Brokers 1 and 4 share a rack. Follower 3 leaves an ISR twice, and 2 once.
fn open(keys: &[&str]) -> (HeadlessApp, String, TempDir) {
    let mut records = cluster();
    records.extend([broker(4, 3, 33, "a", &[]), topic("u", U), partition(U, 0, &[4, 1])]);
    for isr in [vec![1, 2], vec![1, 2, 3], vec![1, 2], vec![1, 2, 3], vec![1, 3]] {
        records.push(partition_change(0).set("Isr", isr));
    }
    let dir = tempfile::tempdir().unwrap();
    write(dir.path(), &records);

    let mut browser = HeadlessApp::open(dir.path()).unwrap();
    let mut screen = browser.resize(80, 24).wait_for_screen();
    for keys in keys {
        screen = browser.press(keys).wait_for_screen();
    }
    (browser, screen, dir)
}

fn parse_rows(lines: &str) -> Vec<Value> {
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Checks that the groups are those of the command that `$` shows, and returns them.
fn groups(browser: &HeadlessApp) -> Vec<Value> {
    let command = browser.command_line().unwrap() + " -o jsonl";
    assert!(command.contains("--count-by"), "{command}");
    let output = kraftlens(&shlex::split(&command).unwrap()[1..]);
    let shown = parse_rows(&browser.saved_rows().unwrap());
    assert_eq!(shown, parse_rows(&output.out), "{command}\n{}", output.err);
    shown
}

#[test]
fn brokers_by_rack_add_up_their_replicas() {
    let (mut browser, screen, _dir) = open(&["4", "#rack<Enter>"]);
    assert!(screen.contains("Brokers by rack"), "{screen}");
    assert_eq!(
        groups(&browser)[0],
        json!({"rack": "a", "count": 2, "leads": 2, "replicaCount": 4})
    );

    browser.press("<Enter>").wait_for_screen();
    let brokers = parse_rows(&browser.saved_rows().unwrap());
    assert_eq!(Vec::from_iter(brokers.iter().map(|it| it["id"].clone())), [1, 4]);

    let screen = browser.press("<Esc><Esc>").wait_for_screen();
    assert!(screen.contains("Brokers") && !screen.contains("by rack"), "{screen}");
}

#[test]
fn groups_have_only_the_rows_that_the_filter_leaves() {
    let keys = [":partitions", "<Enter>", "/topic = u", "<Enter>", "#replicas<Enter>"];
    let (browser, _, _dir) = open(&keys);
    assert_eq!(Vec::from_iter(groups(&browser).iter().map(|it| it["replicas"].clone())), [1, 4]);
}

#[test]
fn groups_follow_a_move_in_time() {
    let before_broker_4 = format!(":@{}", cluster().len() - 1);
    let (browser, _, _dir) = open(&["4", "#rack<Enter>", &before_broker_4, "<Enter>"]);
    assert!(groups(&browser).iter().all(|group| group["count"] == 1));
}

#[test]
fn the_timeline_shows_which_follower_flaps_most() {
    let keys = ["2", "/field = isr and len(removed) > 0", "<Enter>", "#removed<Enter>"];
    let (browser, _, _dir) = open(&keys);
    assert_eq!(
        groups(&browser),
        [json!({"removed": 3, "count": 2}), json!({"removed": 2, "count": 1})]
    );
}

#[test]
fn a_secret_stays_masked_in_its_group() {
    let (browser, screen, dir) = open(&["5", "<Tab>", "#value<Enter>"]);
    assert!(screen.contains("by value") && screen.contains("required"), "{screen}");
    assert!(!screen.contains("hunter2") && !browser.saved_rows().unwrap().contains("hunter2"));
    assert!(browser.command_line().unwrap().contains(arg(dir.path())));
}

#[test]
fn only_a_column_of_a_table_can_be_chosen() {
    let (_, screen, _dir) = open(&["4", "#rak<Enter>"]);
    assert!(screen.contains("no column has this name"), "{screen}");
    let (_, screen, _dir) = open(&["7", "#"]);
    assert!(screen.contains("nothing to count here"), "{screen}");
}

#[test]
fn a_column_that_is_computed_only_on_request_can_be_counted() {
    for column in ["overrides", "canStop"] {
        let (browser, screen, _dir) = open(&["4", &format!("#{column}<Enter>")]);
        assert!(screen.contains(&format!("Brokers by {column}")), "{screen}");
        assert!(!groups(&browser).is_empty());
    }
}
