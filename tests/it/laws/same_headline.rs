//! The text, the JSON, the report and the browser have the same headline and the same doubts.

use super::operator::text;
use super::{Verdict, check_law, disasters_where, has_files};
use crate::cli::{arg, items, kraftlens, only_cluster};
use crate::support::{case, samples};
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
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn all_formats_agree_on_damaged_files() {
    check_formats(&samples().join("broken")).unwrap();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn all_formats_mention_a_server_log() {
    let formats = Formats::read(&case("brokers/copied-node-id"));
    assert!(doubts(&formats.info_json[0]).any(|it| it.contains("--server-log")));
    formats.check().unwrap();
}

#[test]
fn law_notices_a_change_in_any_format() {
    // It has a warning, and so both a step and limits.
    let formats = Formats::read(&samples().join("after.checkpoint"));
    formats.check().unwrap();

    let pages: [fn(&mut Formats) -> &mut String; 4] =
        [|it| &mut it.info, |it| &mut it.audit, |it| &mut it.report, |it| &mut it.screens[0]];
    for (index, page) in pages.into_iter().enumerate() {
        let answer = if index == 1 { "Found 2 warnings" } else { "is decommissioned but" };
        for words in [answer, "partition data"] {
            let mut changed = formats.clone();
            *page(&mut changed) = page(&mut changed).replace(words, "something else");
            assert!(changed.check().is_err(), "page {index} may lack: {words}");
        }
    }
}

#[test]
fn several_clusters_get_no_all_clear_if_one_is_in_doubt() {
    let healthy = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let log = samples().join("aged/kept/__cluster_metadata-0");
    let segment = log.join("00000000000000000679.log");

    let headline = "1 of 2 clusters could not be confirmed as healthy.";
    let page = kraftlens(["info", arg(&healthy), arg(&segment)]).out;
    assert!(page.starts_with(headline), "{page}");
    let report = kraftlens(["report", arg(&healthy), arg(&segment), "--out", "-"]).out;
    assert!(report.contains(headline));

    let page = kraftlens(["info", arg(&healthy), arg(&log)]).out;
    assert!(page.starts_with("No problems found in these 2 clusters."), "{page}");
}

#[test]
fn headline_of_json_says_that_a_required_start_is_not_proven() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let args = ["verify", arg(&path), "--require-safe-start"];
    let doubt = "Cannot tell whether a start is safe, because that depends on voters";
    assert!(kraftlens(args).out.starts_with(doubt));
    assert!(text(&only_cluster(&args)["headline"]).starts_with(doubt));
    assert!(text(&only_cluster(&args[..2])["headline"]).starts_with("No problems found."));
}

#[test]
fn all_formats_begin_with_unknown_records() {
    let path = case("records/one-unknown-record/unknown-type");
    check_formats(&path).unwrap();

    let cluster = only_cluster(&["audit", arg(&path)]);
    assert!(text(&cluster["headline"]).starts_with("The cluster state is incomplete"), "{cluster}");
}

#[test]
fn headline_of_json_has_the_doubt_that_the_text_begins_with() {
    let path = samples().join("transactions");
    let args = ["audit", arg(&path), "--only", "static-config-drift"];
    let page = kraftlens(args).out;
    let first_line = page.lines().next().unwrap();
    assert!(first_line.starts_with("Cannot tell: "), "{page}");
    assert!(text(&only_cluster(&args)["headline"]).starts_with(first_line));

    // Without that question, there is no doubt.
    let cluster = only_cluster(&["audit", arg(&path)]);
    assert!(!text(&cluster["headline"]).contains("Cannot tell"), "{cluster}");
}

#[test]
fn pass_has_its_limits_in_the_first_lines_and_a_failure_at_the_end() {
    let healthy = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let with_warning = samples().join("after.checkpoint");
    for args in [
        &["audit", arg(&healthy)][..],
        &["verify", arg(&healthy)],
        &["audit", arg(&with_warning), "--fail-on", "error"],
        &["audit", arg(&with_warning)],
    ] {
        let ran = kraftlens(args);
        assert_eq!(ran.status, i32::from(args.len() == 2 && args[1] == arg(&with_warning)));
        check_place_of_limits(&ran.out, ran.status == 0).unwrap();
        assert!(check_place_of_limits(&ran.out, ran.status != 0).is_err(), "{}", ran.out);
    }
}

#[test]
fn reason_for_an_unknown_is_on_the_page_or_else_on_stderr() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let args = ["verify", arg(&path), "--require-safe-start"];
    let doubt = "annot tell whether a start is safe";
    let page = kraftlens(args);
    assert_eq!((page.status, page.out.matches(doubt).count(), &*page.err), (2, 1, ""));

    for flag in ["--quiet", "--format=csv"] {
        let ran = kraftlens(args.into_iter().chain([flag]));
        assert!(ran.status == 2 && ran.err.contains(doubt), "{flag}: {}", ran.err);
    }
}

#[test]
fn first_line_is_no_pass_if_strict_fails() {
    let path = case("segments/half-written-last-batch/a");
    let path = arg(&path);
    for args in [
        &["audit", path, "--fail-on", "error"][..],
        &["info", path],
        &["access", path],
        &["diff", path, path, "--fail-on", "high", "-o", "markdown"],
    ] {
        let strict = kraftlens(args.iter().copied().chain(["--strict"]));
        assert_eq!(strict.status, 2, "{args:?}");
        let lenient = kraftlens(args);
        // Whatever else keeps it from passing is in its first line already.
        let first_line = strict.out.lines().next().unwrap();
        assert_eq!(first_line.contains("Fails --strict"), lenient.status == 0, "{}", strict.out);
        assert!(!lenient.out.contains("--strict"), "{}", lenient.out);
    }
}

#[test]
fn browser_has_the_limits_of_a_past_moment() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let mut browser = HeadlessApp::open_inline(&path).unwrap();
    browser.resize(300, 50).wait_for_screen();
    let screen = browser.press("L").wait_for_screen();
    assert!(
        screen.contains("Not checked: other nodes and partition data at that time."),
        "{screen}"
    );
}

fn check_formats(path: &Path) -> Verdict {
    Formats::read(path).check()
}

/// What each format says about the same files.
#[derive(Clone)]
struct Formats {
    info_json: Vec<Value>,
    audit_json: Vec<Value>,
    verify_json: Vec<Value>,
    info: String,
    audit: String,
    verify: String,
    /// Whether `audit` and `verify` exit with 0.
    passes: [bool; 2],
    report: String,
    /// The browser's overview, and the details of its first problem. Empty if it does not open.
    screens: Vec<String>,
}

impl Formats {
    fn read(path: &Path) -> Self {
        let mut screens = Vec::new();
        if let Ok(mut browser) = HeadlessApp::open_inline(path) {
            screens.push(browser.resize(900, 150).wait_for_screen());
            screens.push(browser.press("<Enter>").wait_for_screen());
        }
        let audit = kraftlens(["audit", arg(path), "-v"]);
        let verify = kraftlens(["verify", arg(path)]);
        Self {
            passes: [audit.status == 0, verify.status == 0],
            info_json: read_clusters("info", path),
            audit_json: read_clusters("audit", path),
            verify_json: read_clusters("verify", path),
            info: kraftlens(["info", arg(path), "-v"]).out,
            audit: audit.out,
            verify: verify.out,
            report: html_to_text(&kraftlens(["report", arg(path), "--out", "-"]).out),
            screens,
        }
    }

    fn check(&self) -> Verdict {
        let clusters = &self.info_json;
        require!(clusters.len() == self.audit_json.len(), "`audit` finds other clusters");
        for (cluster, audited) in clusters.iter().zip(&self.audit_json) {
            for key in ["headline", "notSeen", "caveats", "damage"] {
                require!(cluster[key] == audited[key], "`info` and `audit` differ in {key}");
            }
            self.check_pages(cluster)?;
        }

        // The browser opens one cluster, and only a page about one begins with its answer.
        let ([cluster], [verified]) = (clusters.as_slice(), self.verify_json.as_slice()) else {
            let first_line = self.info.lines().next().unwrap_or_default();
            require!(has(&self.report, first_line), "the report lacks: {first_line}");
            return Ok(());
        };
        let headline = squeeze(text(&cluster["headline"]));
        require!(squeeze(&self.info).starts_with(&headline), "`info` begins with something else");
        check_opening(&self.audit, &self.audit_json[0])?;
        check_opening(&self.verify, verified)?;
        check_place_of_limits(&self.audit, self.passes[0])?;
        check_place_of_limits(&self.verify, self.passes[1])?;
        if cluster["severity"] != "error" {
            require_doubts("`info`", &self.info, doubts(cluster))?;
        }
        self.check_browser(cluster)
    }

    fn check_pages(&self, cluster: &Value) -> Verdict {
        let headline = text(&cluster["headline"]);
        require!(!headline.is_empty(), "the JSON has no headline");
        require!(has(&self.info, headline), "`info` lacks: {headline}");
        require!(has(&self.report, headline), "the report lacks: {headline}");
        require_doubts("`audit`", &self.audit, doubts(cluster))?;
        require_doubts("the report", &self.report, doubts(cluster).map(subject_of))
    }

    fn check_browser(&self, cluster: &Value) -> Verdict {
        // It has nothing to show of a directory without a log.
        let [overview, details] = self.screens.as_slice() else {
            require!(cluster["source"]["offset"].is_null(), "the browser does not open");
            return Ok(());
        };

        // A small screen has no other place for an outage that a danger in the files outranks.
        let outage = Regex::new(r"[\d,]+ partitions? (is|are) offline\. ").unwrap();
        let headline = text(&cluster["headline"]);
        let is_shown = has(overview, headline) || has(&outage.replace(overview, ""), headline);
        require!(is_shown, "the browser lacks: {headline}\n{}", trim_lines(overview));

        // An error stands whatever was not checked, so `info` leaves that to `audit` too.
        let screen = if cluster["severity"] == "error" { details } else { overview };
        require_doubts("the browser", screen, doubts(cluster).map(subject_of))
    }
}

/// The first paragraph of `audit` or `verify` counts the problems of its JSON, and forbids a start
/// if the headline there does.
fn check_opening(page: &str, cluster: &Value) -> Verdict {
    let opening = page.split("\n\n").next().unwrap();
    for severity in ["error", "warning"] {
        let listed = items(&cluster["problems"]).iter().filter(|it| it["severity"] == severity);
        let pattern = Regex::new(&format!(r"Found [^.]*?(\d+) {severity}")).unwrap();
        let count: usize = pattern.captures(opening).map_or(0, |it| it[1].parse().unwrap());
        require!(count == listed.count(), "the JSON has another count of {severity}s: {opening}");
    }

    let headline = text(&cluster["headline"]);
    if let Some(warning) = Regex::new(r"^Do not start [^.]*\.").unwrap().find(headline) {
        require!(has(opening, warning.as_str()), "`{opening}` lacks the warning of `{headline}`");
    }
    let is_all_clear = |text: &str| text.starts_with("No problems found");
    require!(!is_all_clear(headline) || !opening.starts_with("Found"), "{headline}\n{opening}");
    Ok(())
}

/// A page has one list. That is in the first paragraph of a pass, and otherwise below all problems.
fn check_place_of_limits(page: &str, is_pass: bool) -> Verdict {
    let Some((above, below)) = page.split_once("Not checked: ") else { return Ok(()) };
    require!(!below.contains("Not checked: "), "there are two lists:\n{page}");
    if is_pass {
        require!(!above.contains("\n\n"), "a pass has its limits too late:\n{page}");
    } else {
        let is_last = !Regex::new(r"(?m)^(error|warning|note)\[").unwrap().is_match(below);
        require!(is_last && above.contains("\n\n"), "the limits do not end the page:\n{page}");
    }
    Ok(())
}

/// Each must follow "Not checked", since a problem or a table may have the same words.
fn require_doubts<'a>(name: &str, page: &str, doubts: impl Iterator<Item = &'a str>) -> Verdict {
    let lists = page.lines().filter_map(|line| Some(line.split_once("Not checked")?.1));
    let lists = Vec::from_iter(lists);
    for doubt in doubts {
        let is_listed = lists.iter().any(|list| has(list, doubt));
        require!(is_listed, "{name} lacks: {doubt}\n{}", trim_lines(page));
    }
    Ok(())
}

fn has(page: &str, words: &str) -> bool {
    squeeze(page).contains(&squeeze(words))
}

fn trim_lines(page: &str) -> String {
    let gaps = Regex::new(r"[ ─━]{2,}").unwrap();
    gaps.replace_all(page, " ").into_owned()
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
    let html = Regex::new("</(a|dd|h2|li)>").unwrap().replace_all(html, "\n");
    let mut text = Regex::new("<[^>]*>").unwrap().replace_all(&html, "").into_owned();
    for (entity, character) in [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&amp;", "&")] {
        text = text.replace(entity, character);
    }
    text
}
