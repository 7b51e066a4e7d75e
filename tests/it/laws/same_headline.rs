//! The text, the JSON, the report and the browser have the same headline and the same doubts.

use super::operator::text;
use super::{Verdict, check_law, disasters_where, has_files};
use crate::cli::{arg, items, kraftlens, only_cluster};
use crate::support::project;
use kraftlens::internal::tui::HeadlessApp;
use regex::Regex;
use serde_json::Value;
use std::path::Path;

/// Only an all-clear of `info` or `audit` has this entry, which points to `verify`.
const OLDER_RECORDS: &str = "older records";

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn all_formats_agree_on_disasters() {
    check_law(30, disasters_where(has_files), |_, site| check_formats(&site.root));
}

#[test]
fn all_formats_agree_on_damaged_files() {
    check_formats(&project().join("sample-snapshots/broken")).unwrap();
}

#[test]
fn all_formats_begin_with_unknown_records() {
    let path = project().join("tests/data/cases/records/one-unknown-record/unknown-type");
    check_formats(&path).unwrap();

    let cluster = only_cluster(&["audit", arg(&path)]);
    assert!(text(&cluster["headline"]).starts_with("The cluster state is incomplete"), "{cluster}");
}

#[test]
fn headline_of_json_has_the_doubt_that_the_text_begins_with() {
    let path = project().join("sample-snapshots/transactions");
    let args = ["audit", arg(&path), "--only", "static-config-drift"];
    let page = kraftlens(args).out;
    let first_line = page.lines().next().unwrap();
    assert!(first_line.starts_with("Cannot tell: "), "{page}");
    assert!(text(&only_cluster(&args)["headline"]).starts_with(first_line));

    // Without that question, there is no doubt.
    let cluster = only_cluster(&["audit", arg(&path)]);
    assert!(!text(&cluster["headline"]).contains("Cannot tell"), "{cluster}");
}

fn check_formats(path: &Path) -> Verdict {
    let clusters = read_clusters("info", path);
    let page = squeeze(&kraftlens(["info", arg(path), "-v"]).out);
    let report = squeeze(&html_to_text(&kraftlens(["report", arg(path), "--out", "-"]).out));
    let audit = squeeze(&kraftlens(["audit", arg(path), "-v"]).out);
    let audited = read_clusters("audit", path);
    require!(clusters.len() == audited.len(), "`info` and `audit` find different clusters");

    for (cluster, audited) in clusters.iter().zip(&audited) {
        for key in ["headline", "notSeen", "caveats", "damage"] {
            require!(cluster[key] == audited[key], "`info` and `audit` differ in {key}");
        }

        let headline = text(&cluster["headline"]);
        require!(page.contains(&squeeze(headline)), "`info` lacks: {headline}");
        require!(report.contains(&squeeze(headline)), "the report lacks: {headline}");
        for doubt in doubts(cluster) {
            require!(audit.contains(&squeeze(doubt)), "`audit` lacks: {doubt}");
            require!(report.contains(&squeeze(subject_of(doubt))), "the report lacks: {doubt}");
        }
    }

    // The browser opens one cluster.
    if let [cluster] = clusters.as_slice() {
        let headline = squeeze(text(&cluster["headline"]));
        require!(page.starts_with(&headline), "`info` does not begin with its headline");
        check_browser(path, cluster)?;
    }
    Ok(())
}

fn check_browser(path: &Path, cluster: &Value) -> Verdict {
    // It has nothing to show of a directory without a log.
    let Ok(mut browser) = HeadlessApp::open_inline(path) else {
        require!(cluster["source"]["offset"].is_null(), "the browser does not open the cluster");
        return Ok(());
    };
    let screen = browser.resize(400, 80).wait_for_screen();

    // A small screen has no other place for an outage that a danger in the files outranks.
    let outage = Regex::new(r"[\d,]+ partitions? (is|are) offline\. ").unwrap();
    let headline = squeeze(text(&cluster["headline"]));
    let mut texts = [screen.as_str().into(), outage.replace(&screen, "")].into_iter();
    require!(texts.any(|it| squeeze(&it).contains(&headline)), "another headline:\n{screen}");

    // An all-clear needs its limits. A problem has its first step in their place.
    if cluster["severity"].is_null() && items(&cluster["plan"]["steps"]).is_empty() {
        for doubt in doubts(cluster) {
            let is_shown = squeeze(&screen).contains(&squeeze(subject_of(doubt)));
            require!(is_shown, "the browser lacks: {doubt}\n{screen}");
        }
    }
    Ok(())
}

fn read_clusters(command: &str, path: &Path) -> Vec<Value> {
    let output = kraftlens([command, arg(path), "-o", "json"]).out;
    let document: Value = serde_json::from_str(&output).unwrap();
    items(&document["clusters"]).to_vec()
}

fn doubts(cluster: &Value) -> impl Iterator<Item = &str> {
    items(&cluster["notSeen"]).iter().map(text).filter(|it| !it.starts_with(OLDER_RECORDS))
}

/// Only `-v` has all that follows, such as codes and long lists of IDs.
fn subject_of(doubt: &str) -> &str {
    doubt.split(|c: char| c == '(' || c.is_ascii_digit()).next().unwrap()
}

/// Drops all that depends on the layout: wrapping, and the marks around a command.
fn squeeze(text: &str) -> String {
    text.chars().filter(|c| !c.is_whitespace() && *c != '`').collect()
}

fn html_to_text(html: &str) -> String {
    let mut text = Regex::new("<[^>]*>").unwrap().replace_all(html, "").into_owned();
    for (entity, character) in [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&amp;", "&")] {
        text = text.replace(entity, character);
    }
    text
}
