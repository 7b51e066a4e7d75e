//! Tests on the inputs in tests/data/cases. Expected values come from how an input was made and from
//! what Kafka does with it, never from what this program prints.

mod absent_configs;
mod advice;
mod broker_starts;
mod damage;
mod directories;
mod distributions;
mod grown_topics;
mod joined_clusters;
mod migration;
mod named_files;
mod new_voters;
mod nodes;
mod old_formats;
mod overlapping_segments;
mod promises;
mod proofs;
mod quorum;
mod records;
mod replaced_directories;
mod secrets;
mod settings;
mod state;
mod tails;
mod transactions;
mod truncations;
mod versions;

use crate::cli::{arg, kraftlens, only_cluster};
use crate::support::case as input;
use kraftlens::internal::base::problem::{Code, Defect, Severity};
use kraftlens::internal::base::text::Rfc3339;
use kraftlens::internal::image::State;
use kraftlens::internal::log::{Log, LogOptions};
use kraftlens::internal::model::DerivedState;
use kraftlens::internal::query::tree::{Node, Secrets, Tree};
use serde_json::Value;
use std::sync::Arc;

/// The metadata directory of a case.
const LOG: &str = "__cluster_metadata-0";

/// A test input, with its log and state.
struct Case {
    name: String,
    log: Arc<Log>,
    state: State,
}

impl Case {
    /// Opens the metadata directory inside `dir`.
    fn open_log(dir: &str) -> Self {
        Self::open(&format!("{dir}/{LOG}"))
    }

    /// Opens a path relative to tests/data/cases.
    fn open(path: &str) -> Self {
        let log = Log::open(&input(path), &LogOptions::default());
        let log = Arc::new(log.unwrap_or_else(|error| panic!("{path}: {error}")));
        Self { name: path.to_owned(), log: Arc::clone(&log), state: State::read(log) }
    }

    /// An assertion message: the case name, the checked fact and the problems found.
    fn context(&self, fact: &str) -> String {
        let found = self.state.defects().stored();
        let found: Vec<_> =
            found.iter().map(|f| format!("{} {}: {}", f.severity, f.code, f.summary)).collect();
        format!("{}: {fact}\nproblems: {found:#?}", self.name)
    }

    fn tree(&self) -> Tree<'_> {
        Tree::new(&self.state, Secrets::Masked)
    }

    fn node(&self, path: &str) -> Node {
        let mut found = self.tree().find(path);
        assert_eq!(found.len(), 1, "{}: one node at {path}", self.name);
        found.remove(0)
    }

    /// The text that Kafka's metadata shell prints for a tree node.
    fn kafka_text(&self, path: &str) -> String {
        let text = self.tree().metadata_shell_text(&self.node(path));
        text.unwrap_or_else(|| panic!("{}: {path} has a text", self.name))
    }

    /// The fields of a node.
    fn fields(&self, path: &str) -> Value {
        let derived = DerivedState::new(&self.state);
        serde_json::to_value(self.tree().fields(&self.node(path), &derived)).unwrap()
    }

    /// One field of a node.
    fn field(&self, path: &str, key: &str) -> Value {
        let facts = self.fields(path);
        let fact = facts.get(key);
        fact.unwrap_or_else(|| panic!("{}: {path} has {key}: {facts}", self.name)).clone()
    }

    /// The sorted names of a tree node's children.
    fn names(&self, path: &str) -> Vec<String> {
        let children = self.tree().children(&self.node(path));
        let mut names: Vec<_> = children.into_iter().map(|c| c.name.into()).collect();
        names.sort();
        names
    }

    #[track_caller]
    fn assert_children(&self, path: &str, names: &[&str], fact: &str) {
        assert_eq!(self.names(path), names, "{}", self.context(fact));
    }

    /// Asserts that exactly these topics exist by name, and as many by id.
    #[track_caller]
    fn assert_topics(&self, names: &[&str]) {
        self.assert_children("/image/topics/byName", names, "topics");
        let ids = self.names("/image/topics/byId").len();
        assert_eq!(ids, names.len(), "{}", self.context("as many topics by id"));
    }

    /// Asserts the offset, epoch and time at which the state ends.
    #[track_caller]
    fn assert_provenance(&self, offset: i64, epoch: i32, time: &str) {
        let p = self.state.image().provenance();
        let found = (p.offset.0, p.epoch.0, Rfc3339(p.time).to_string());
        let expected = (offset, epoch, time.to_owned());
        assert_eq!(found, expected, "{}", self.context("state as of"));
    }

    fn problems(&self, severity: Severity) -> Vec<&Defect> {
        let all = self.state.defects().stored();
        all.iter().filter(|f| f.severity == severity).collect()
    }

    /// Asserts that the problems of a severity have exactly these codes and offsets, in this order.
    #[track_caller]
    fn assert_problems(&self, severity: Severity, expected: &[(Code, i64)]) {
        let found: Vec<_> = self
            .problems(severity)
            .into_iter()
            .map(|f| (f.code, f.location.offset.map_or(-1, |o| o.0)))
            .collect();
        let fact = format!("every problem of severity {severity}, with its offset");
        assert_eq!(found, expected, "{}", self.context(&fact));
    }

    /// Asserts that there is no problem of any severity.
    #[track_caller]
    fn assert_no_problems(&self) {
        let found = self.state.defects();
        assert!(found.is_empty(), "{}", self.context("no problems at all"));
    }

    /// Asserts that there is exactly one problem, and returns it.
    #[track_caller]
    fn sole_problem(&self, code: Code, severity: Severity) -> &Defect {
        let all = self.state.defects().stored();
        let found: Vec<_> = all.iter().map(|f| (f.code, f.severity)).collect();
        assert_eq!(found, [(code, severity)], "{}", self.context("one problem"));
        &all[0]
    }

    /// Asserts that `info` reports exactly these problems, and that the state is complete.
    #[track_caller]
    fn assert_info_codes(&self, codes: &[&str]) {
        let cluster = only_cluster(&["info", arg(&input(&self.name))]);
        assert_eq!(crate::cli::codes(&cluster), codes, "{}", self.name);
        assert!(cluster["copies"][0]["incomplete"].is_null(), "{}", self.name);
    }

    /// Asserts that `info -v` succeeds and prints these facts.
    #[track_caller]
    fn assert_info_shows(&self, facts: &[&str]) {
        let ran = kraftlens(["info", "-v", arg(&input(&self.name))]);
        assert_eq!(ran.status, 0, "{}: {}", self.name, ran.err);
        let text = ran.out.split_whitespace().collect::<Vec<_>>().join(" ");
        let missing: Vec<_> = facts.iter().filter(|fact| !text.contains(**fact)).collect();
        assert!(missing.is_empty(), "{}: {missing:?} not in:\n{}", self.name, ran.out);
    }

    /// Like `assert_info_shows`, and asserts that `info` reports an error.
    #[track_caller]
    fn assert_info_shows_error(&self, facts: &[&str]) {
        self.assert_info_shows(facts);
        assert_eq!(
            kraftlens(["info", "--fail-on=error", arg(&input(&self.name))]).status,
            1,
            "{}",
            self.name
        );
    }

    /// The file position of each batch, and whether it is trusted.
    fn batches(&self) -> Vec<(u64, bool)> {
        let batches = self.log.batches();
        batches.map(|b| (b.position().0, b.is_trusted())).collect()
    }

    /// The position of the batch that contains a problem's location.
    fn batch_position(&self, problem: &Defect) -> u64 {
        let (batch, _) =
            self.log.find_at_location(&problem.location).expect("the location is in a batch");
        batch.position().0
    }
}

fn contains_all(text: &str, parts: &[&str]) -> bool {
    parts.iter().all(|word| text.contains(word))
}
