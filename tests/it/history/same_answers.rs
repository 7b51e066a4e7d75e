//! One fact has one answer in `list`, `cat`, the browser and the report.

use crate::cli::{arg, items, kraftlens};
use crate::support::large::nights::{self, write_night};
use crate::support::{samples, sweep};
use kraftlens::internal::base::ids::Epoch;
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use kraftlens::internal::record::record;
use kraftlens::internal::tui::HeadlessApp;
use regex::Regex;
use serde_json::Value;
use std::path::Path;
use std::sync::LazyLock;

static TIME: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?:[0-9]{4}-[0-9-]{5} )?[0-9]{2}:[0-9:]{5}").unwrap());
static TAGS: LazyLock<Regex> = LazyLock::new(|| Regex::new("(<[^>]*>)+").unwrap());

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

    /// The ID, state and "since" of each node. JSON would leave out a time that is only a bound.
    fn list_nodes(&self, kind: &str) -> Vec<[String; 3]> {
        let table = kraftlens(["list", self.path, kind, "--columns", "id,state,since"]).out;
        let mut nodes = Vec::new();
        for node in self.list(kind) {
            let id = node["id"].to_string();
            let row = table.lines().find(|row| row.split_whitespace().next() == Some(&id));
            let state = node["state"].as_str().unwrap();
            let (_, since) = row.and_then(|row| row.split_once(state)).expect(&table);
            nodes.push([id, state.to_owned(), since.to_owned()]);
        }
        nodes
    }

    fn screen(&mut self, line: &str) -> String {
        self.browser.press(&format!("1:{line}")).wait_for_screen();
        self.browser.press("<Enter>").wait_for_screen()
    }

    /// The line with the state on a page, from `cat` and from the browser.
    fn state_lines(&mut self, subject: &str) -> [String; 2] {
        let printed = kraftlens(["cat", self.path, subject]).out.to_lowercase();
        let shown = self.screen(subject).to_lowercase();
        let title = subject.replace(':', " ");
        [
            state_line(printed.lines().skip_while(|line| *line != title)).expect(&printed),
            state_line(shown.lines().skip_while(|line| !line.contains('┏'))).expect(&shown),
        ]
    }

    /// The lines of the report after a heading, with `|` between their cells.
    fn report_lines(&self, heading: &str) -> impl Iterator<Item = String> {
        let (_, rest) = self.report.split_once(&format!("<h3>{heading}</h3>")).unwrap();
        let (part, _) = rest.split_once("<h3>").unwrap();
        part.lines().map(|line| TAGS.replace_all(line, "|").into_owned())
    }

    /// `kind` is `controller` or `broker`. Returns the "since" of each node.
    fn check_nodes(&mut self, kind: &str, heading: &str) -> Vec<String> {
        let mut all_since = Vec::new();
        let table = self.screen(if kind == "broker" { "nodes" } else { "controllers" });
        let nodes = self.list_nodes(&format!("{kind}s"));
        assert!(nodes.iter().filter(|[_, state, _]| state == "leader").count() <= 1, "{nodes:?}");
        for [id, state, since] in nodes {
            let node = format!("{} {kind} {id}", self.path);

            let cells = Regex::new(&format!(" {id}  +(last )?{state}  ")).unwrap();
            let row = table.lines().find(|line| cells.is_match(line));
            let row = row.unwrap_or_else(|| panic!("{node} is {state}\n{table}"));
            // The time of a broker is on its page, below the table.
            if kind == "controller" {
                assert_same_since(row, &since, &node);
            }

            for line in self.state_lines(&format!("{kind}:{id}")) {
                // A page also says why a broker is fenced.
                let is_starting = state == "down" && line.contains("starting");
                assert!(line.contains(&format!(" {state}")) || is_starting, "{node}: {line}");
                assert_same_since(&line, &since, &node);
            }

            let start = Regex::new(&format!(r"^\|{id}\|(last seen: )?{state}\|")).unwrap();
            let row = self.report_lines(heading).find(|row| start.is_match(row));
            assert_same_since(&row.expect(&node), &since, &node);
            all_since.push(since);
        }
        all_since
    }

    /// `field` is the name of a state in `list`, and `words` its name in a sentence. Returns the
    /// number of partitions that have it.
    fn check_partition_count(&mut self, field: &str, words: &str) -> u64 {
        let what = format!("{} {field}", self.path);
        let count = self.list("partitions").iter().filter(|it| it[field] == true).count() as u64;
        let mut topics = self.list("topics");
        let of_topic = |topic: &Value| topic[field].as_u64().unwrap();
        assert_eq!(topics.iter().map(of_topic).sum::<u64>(), count, "{what}");

        let sentence = format!("([0-9,]+) (?:partitions? )?(?:is|are) {words}");
        let sentence = Regex::new(&sentence).unwrap();
        let stated = |text: &str| -> Option<u64> {
            Some(sentence.captures(text)?[1].replace(',', "").parse().unwrap())
        };
        // A verdict has a count only if that is part of its problem. A shutdown takes the other
        // partitions offline too, but is no problem.
        let overview = self.screen("overview");
        let is_shutdown_left_out = field == "offline" && overview.contains("cluster was shut down");
        for stated in [&overview, &self.report].into_iter().filter_map(|text| stated(text)) {
            let is_right = if is_shutdown_left_out { stated <= count } else { stated == count };
            assert!(is_right, "{what}: {stated} in a verdict, {count} in `list`");
        }
        let counts = self.report_lines("Partitions").collect::<String>().replace(',', "");
        let is_damaged = counts.contains("in the records that were read");
        let shown = if is_damaged { "unknown".to_owned() } else { count.to_string() };
        assert!(counts.to_lowercase().contains(&format!("|{words}|{shown}|")), "{what} {counts}");

        topics.sort_by_key(of_topic);
        let Some(worst) = topics.last() else { return count };
        let pages: Vec<String> = topics.iter().map(topic_selector).collect();
        let mut args = vec!["cat", self.path];
        args.extend(pages.iter().map(String::as_str));
        let printed = kraftlens(args).out;
        let printed: Vec<&str> = printed.split("\n\ntopic ").collect();
        assert_eq!(printed.len(), topics.len(), "{what}");
        for (topic, page) in topics.iter().zip(printed) {
            assert_eq!(stated(page).unwrap_or(0), of_topic(topic), "{what}\n{page}");
        }

        let page = self.screen(&topic_selector(worst));
        assert_eq!(stated(&page).unwrap_or(0), of_topic(worst), "{what}\n{page}");
        self.screen("list partitions");
        let filtered = self.browser.press(&format!("/{field}<Enter>")).wait_for_screen();
        let has_count = filtered.replace(',', "").contains(&format!(": {count} of "));
        assert!(has_count, "{what}\n{filtered}");
        count
    }
}

/// A page has its title, its problems and then its state, before the first section.
fn state_line<'p>(page: impl Iterator<Item = &'p str>) -> Option<String> {
    let lines = page.skip(1).map(|line| line.trim_matches(['"', '┃', '▐', ' ']));
    let top = lines.take_while(|line| !line.is_empty());
    top.filter(|line| line.starts_with(['●', '★', '⊘', '!', '✗', '?'])).last().map(str::to_owned)
}

fn topic_selector(topic: &Value) -> String {
    format!("topic:{}", topic["name"].as_str().unwrap())
}

/// Both texts must have the same times, and agree on whether those are exact.
fn assert_same_since(text: &str, listed: &str, node: &str) {
    let message = format!("{node}: `list` has {listed:?}, but there is also {text:?}");
    let is_bound = |text: &str| text.contains("before ") || text.contains("at least ");
    assert_eq!(is_bound(text), is_bound(listed), "{message}");

    assert_eq!(TIME.find_iter(text).count(), TIME.find_iter(listed).count(), "{message}");
    for (time, listed) in TIME.find_iter(text).zip(TIME.find_iter(listed)) {
        // The browser leaves out the date in its header, if the log has no other.
        assert!(listed.as_str().ends_with(time.as_str()), "{message}");
    }
}

/// Five nights. A controller registers in the last one, but only the first shows its election.
fn write_nights(dir: &Path) {
    let days: Vec<_> = nights::days(4).take(5).collect();
    let mut last_copy = dir.to_owned();
    for number in 1..=days.len() {
        last_copy = write_night(dir, number, &days[..number]);
    }

    let end = days[4].end;
    let registration = record("RegisterControllerRecord", 0).set("ControllerId", 3002);
    let mut segment = Vec::new();
    let batch = BatchWriter::new(end, Epoch(1), nights::time(6, 0));
    batch.record(None, Some(&registration.to_bytes().unwrap())).write(&mut segment);
    let path = last_copy.join("__cluster_metadata-0").join(segment_name(end));
    std::fs::write(path, segment).unwrap();
}

fn check_surfaces(path: &Path) {
    let mut surfaces = Surfaces::open(path);
    let controllers = surfaces.check_nodes("controller", "Controllers");
    let brokers = surfaces.check_nodes("broker", "Brokers");
    let offline = surfaces.check_partition_count("offline", "offline");
    let under_replicated = surfaces.check_partition_count("underReplicated", "under-replicated");

    // The answers themselves: see `nights`, and the README of the demo.
    if path.ends_with("nights") {
        assert!(controllers[0].contains("2026-01-01 00:00:00"), "{controllers:?}");
        assert!(brokers[0].contains("2026-01-01 00:00:00"), "{brokers:?}");
    } else if path.ends_with("demo") {
        assert!(brokers[1].contains("2026-12-07 16:57:02"), "{brokers:?}");
        assert_eq!([offline, under_replicated], [1, 112]);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn nodes_and_counts_are_the_same_on_all_surfaces() {
    let temp = tempfile::tempdir().unwrap();
    let nights = temp.path().join("nights");
    write_nights(&nights);

    // Besides each copy by itself, the samples that are a directory of nodes.
    let clusters = ["broken", "kafka-3.3.2-static", "kafka-3.9.2-static", "kafka-4.4.0-dynamic"];
    let mut others = Vec::from(clusters.map(|name| samples().join(name)));
    others.extend(crate::support::small_trees().into_iter().map(|golden| golden.sample));
    let mut paths = vec![nights, samples().join("demo")];
    paths.extend(sweep::one_in(12, others));

    // Each runs to its end, so that one failure hides no other.
    let mut failed = Vec::new();
    for path in &paths {
        if std::panic::catch_unwind(|| check_surfaces(path)).is_err() {
            failed.push(path);
        }
    }
    assert!(failed.is_empty(), "{failed:?}");
}
