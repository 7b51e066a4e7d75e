//! Searches each screen of the browser that a row leads to, and the rows that it would save.

use super::every_output::write_server_properties;
use super::{encodings, write_secrets};
use crate::support::sweep;
use itertools::iproduct;
use kraftlens::internal::tui::HeadlessApp;
use std::fs;
use tempfile::TempDir;

const PROMPTS: [&str; 10] = [
    "broker:1",
    "topic:t",
    "user:alice",
    "configs",
    "scram",
    "static-configs",
    "effective-configs",
    "problems",
    "changes",
    "cat /image/*/*/*",
];
/// Rows from the top, and from the end, where the records that cannot be decoded are.
const ROWS: [&str; 9] = ["g", "gj", "gjj", "gjjjjj", "G", "Gk", "Gkkk", "Gkkkkk", "Gkkkkkkkk"];
const ACTIONS: [&str; 9] = ["a", "d", "H", "r", "b", "c", "t", "D", "<Enter>"];

fn open_node_with_secrets() -> (TempDir, HeadlessApp) {
    let temp = tempfile::tempdir().unwrap();
    write_secrets(&temp.path().join("data/__cluster_metadata-0"));
    let identity = "version=1\nnode.id=1\ncluster.id=c\n";
    fs::write(temp.path().join("data/meta.properties"), identity).unwrap();
    write_server_properties(&temp.path().join("server.properties"));

    let mut browser = HeadlessApp::open_inline(temp.path()).unwrap();
    browser.resize(180, 50).wait_for_screen();
    (temp, browser)
}

/// One in `n` ways to a screen, each with all that it shows.
pub(super) fn visit_screens(browser: &mut HeadlessApp, n: usize) -> Vec<(String, String)> {
    let tabs = iproduct!(1..=8, ["", "<Tab>"]).map(|(tab, panel)| format!("{tab}{panel}"));
    let views = Vec::from_iter(tabs.chain(PROMPTS.map(|line| format!(":{line}<Enter>"))));

    let mut screens = Vec::new();
    for (view, row, action) in sweep::sample(n, iproduct!(&views, ROWS, ACTIONS)) {
        // Without the waits, the layout and the selected row would depend on what has been loaded.
        let (opening, panel) = view.split_at(view.find("<Tab>").unwrap_or(view.len()));
        let mut seen = browser.press(&format!("<Esc><Esc>{opening}")).wait_for_screen();
        if !panel.is_empty() {
            seen += &browser.press(panel).wait_for_screen();
        }
        let (jump, moves) = row.split_at(1);
        browser.press(jump).wait_for_screen();
        if !moves.is_empty() {
            browser.press(moves).wait_for_screen();
        }
        seen += &browser.press(action).wait_for_screen();
        seen += &browser.saved_rows().unwrap_or_default();
        screens.push((format!("{view}{row}{action}"), seen));
    }
    screens
}

/// The keys that lead to a canary, of one in `n` ways.
fn find_leaks(browser: &mut HeadlessApp, n: usize) -> Vec<String> {
    // Only their common start, since a column may cut off the rest.
    let forms = encodings("canary-");
    let mut leaks = Vec::new();
    for (keys, seen) in visit_screens(browser, n) {
        // The view of the bytes has spaces between them.
        let seen = seen.replace(' ', "");
        if forms.iter().any(|form| seen.contains(form)) {
            leaks.push(keys);
        }
    }
    leaks
}

#[test]
fn some_screens_have_secrets_only_once_they_are_revealed() {
    let (_temp, mut browser) = open_node_with_secrets();
    assert_eq!(find_leaks(&mut browser, 100), [""; 0]);

    browser.press("<Esc><Esc>S").wait_for_screen();
    assert!(!find_leaks(&mut browser, 200).is_empty());
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_screen_has_a_secret() {
    let (_temp, mut browser) = open_node_with_secrets();
    assert_eq!(find_leaks(&mut browser, 1), [""; 0]);
}
