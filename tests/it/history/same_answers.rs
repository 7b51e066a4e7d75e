//! One fact has one answer in `list`, `cat`, the browser and the report.

use crate::cli::{arg, items, kraftlens};
use crate::support::large::nights::{self, write_night};
use crate::support::{samples, sweep};
use kraftlens::internal::tui::HeadlessApp;
use regex::Regex;
use serde_json::Value;
use std::path::Path;

/// The four surfaces of one input. `list` is the one that the others are compared with.
struct Surfaces<'a> {
    path: &'a str,
    browser: HeadlessApp,
    report: String,
}

impl<'a> Surfaces<'a> {
    fn open(path: &'a Path) -> Self {
        let mut browser = HeadlessApp::open(path).unwrap();
        browser.resize(150, 80).wait_for_screen();
        let report = kraftlens(["report", arg(path), "--out", "-"]).out;
        Self { path: arg(path), browser, report }
    }

    fn list(&self, kind: &str) -> Vec<Value> {
        let ran = kraftlens(["list", self.path, kind, "-o", "json"]);
        items(&serde_json::from_str::<Value>(&ran.out).unwrap()["rows"]).to_vec()
    }

    fn screen(&mut self, line: &str) -> String {
        self.browser.press(&format!("1:{line}")).wait_for_screen();
        self.browser.press("<Enter>").wait_for_screen()
    }

    /// The first line of a page, which `cat` and the browser must share.
    fn state_line(&mut self, subject: &str) -> String {
        let page = kraftlens(["cat", self.path, subject]).out;
        let line = page.lines().nth(1).unwrap_or_else(|| panic!("{} {subject}", self.path));
        let screen = self.screen(subject);
        // The browser leaves out the date in its header, if the log has no other.
        let without_date = Regex::new(r"\d{4}-\d\d-\d\d | UTC").unwrap().replace_all(line, "");
        assert!(screen.contains(line) || screen.contains(&*without_date), "{line}\n{screen}");
        line.to_lowercase()
    }

    /// The row of a node in the report, with `|` between its cells.
    fn report_row(&self, heading: &str, id: &Value) -> String {
        let (_, table) = self.report.split_once(&format!("<h3>{heading}</h3>")).unwrap();
        let row = table.lines().find(|row| row.starts_with(&format!("<tr><td>{id}</td>"))).unwrap();
        Regex::new("(<[^>]*>)+").unwrap().replace_all(row, "|").into_owned()
    }

    fn check_controllers(&mut self) {
        for controller in self.list("controllers") {
            let id = &controller["id"];
            let state = controller["state"].as_str().unwrap();
            let since = controller["since"].as_str().map_or("", |time| &time[11..19]);
            let screen = self.screen("controllers");
            let row = screen.lines().find(|line| line.contains(&format!(" {id}  {state}  ")));
            assert!(row.is_some_and(|row| row.contains(since)), "{controller}\n{screen}");

            let line = self.state_line(&format!("controller:{id}"));
            assert!(
                line.contains(&format!(" {state}")) && line.contains(since),
                "{line} {controller}"
            );
            let row = self.report_row("Controllers", id);
            assert!(row.contains(&format!("|{state}|")) && row.contains(since), "{row}");
        }
    }

    fn check_brokers(&mut self) {
        let screen = self.screen("nodes");
        for broker in self.list("brokers") {
            let id = &broker["id"];
            let state = broker["state"].as_str().unwrap();
            let is_listed = screen.lines().any(|line| line.contains(&format!(" {id}  {state} ")));
            assert!(is_listed, "{broker}\n{screen}");
            assert!(self.report_row("Brokers", id).contains(&format!("|{state}|")), "{broker}");

            // A page also says why a broker is fenced.
            let line = self.state_line(&format!("broker:{id}"));
            let is_starting = state == "down" && line.contains("starting");
            assert!(line.contains(state) || is_starting, "{line} {broker}");
        }
    }

    /// Returns how many counts the verdict has.
    fn check_partition_counts(&mut self) -> usize {
        let partitions = self.list("partitions");
        let overview = self.screen("overview");
        let mut stated = 0;
        for (field, pattern) in [
            ("offline", r"(\d+) partitions? (?:is|are) offline"),
            ("underReplicated", r"(\d+) (?:partitions? )?(?:is|are) under-replicated"),
        ] {
            let count = partitions.iter().filter(|partition| partition[field] == true).count();
            let topics = self.list("topics");
            let sum: u64 = topics.iter().map(|topic| topic[field].as_u64().unwrap()).sum();
            assert_eq!(sum, count as u64, "{} {field}", self.path);

            if count > 0 {
                self.screen("list partitions");
                let filtered = self.browser.press(&format!("/{field}<Enter>")).wait_for_screen();
                assert!(filtered.contains(&format!(": {count} of ")), "{filtered}");
            }
            for text in [&overview, &self.report] {
                if let Some(found) = Regex::new(pattern).unwrap().captures(text) {
                    assert_eq!(found[1], count.to_string(), "{} {field}", self.path);
                    stated += 1;
                }
            }
        }
        stated
    }
}

#[test]
fn nodes_and_counts_are_the_same_on_all_surfaces() {
    let temp = tempfile::tempdir().unwrap();
    let nights = temp.path().join("nights");
    let days: Vec<_> = nights::days(4).take(5).collect();
    for number in 1..=days.len() {
        write_night(&nights, number, &days[..number]);
    }

    let mut paths = vec![nights, samples().join("demo")];
    let others = crate::support::small_trees().into_iter().map(|golden| golden.sample);
    paths.extend(sweep::one_in(8, others));

    let mut stated_counts = 0;
    for path in &paths {
        let mut surfaces = Surfaces::open(path);
        surfaces.check_controllers();
        surfaces.check_brokers();
        stated_counts += surfaces.check_partition_counts();
    }
    assert!(stated_counts >= 4, "the demo alone states both counts twice");
}
