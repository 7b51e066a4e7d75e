//! A definite answer without the nodes' `server.properties` is the same with them.
//!
//! The files are valid, and may differ between the nodes. Their min ISR is at most a partition's
//! replicas minus one, or 2. A seed varies every other key that the answers rest on.
//! `KRAFTLENS_SEEDS=0-999` tries more generated clusters, and more of the saved ones.

mod cells;
pub(super) mod node_files;
mod questions;
pub(super) mod saved;
mod starts;

use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::random_history::History;
use crate::support::random_history::random::Random;
use crate::support::{case, copy_dir, project, samples, sweep, unpack};
use node_files::Cluster;
use questions::Question;
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

/// A path, and the options that go with it.
#[derive(Clone, Debug)]
pub(super) struct Inputs {
    path: String,
    options: Vec<String>,
}

impl Inputs {
    pub(super) fn new(path: &Path) -> Self {
        Self { path: arg(path).to_owned(), options: Vec::new() }
    }

    fn with_option(&self, name: &str, value: &str) -> Self {
        let mut inputs = self.clone();
        inputs.options.extend([name.to_owned(), value.to_owned()]);
        inputs
    }

    fn has_option(&self, word: &str) -> bool {
        self.options.iter().any(|it| it == word)
    }

    pub(super) fn with_files(&self, path: &Path) -> Self {
        self.with_option("--server-properties", arg(path))
    }

    /// `question` is a command and what follows its path.
    fn run(&self, question: &[impl AsRef<str>]) -> RunOutput {
        let mut words = Vec::from_iter(question.iter().map(AsRef::as_ref));
        words.insert(1, &self.path);
        words.extend(self.options.iter().map(String::as_str));
        kraftlens(words)
    }

    fn rows(&self, kind: &str, columns: &str) -> Vec<Value> {
        let rows = self.run(&["list", kind, "--columns", columns, "-o", "jsonl"]).out;
        rows.lines().map(|row| serde_json::from_str(row).unwrap()).collect()
    }
}

/// What has been asked so far, and how the law was broken.
#[derive(Debug, Default)]
struct Law {
    /// How often each command was definite without the files, and how often it could not tell.
    definite: BTreeMap<String, usize>,
    unknown: BTreeMap<String, usize>,
    /// How often the files were whole ones, and not excerpts.
    whole_files: usize,
    compared_cells: usize,
    /// The cluster and the seed that are being checked.
    subject: String,
    failure_count: usize,
}

impl Law {
    /// Compares the answers about a cluster without files to those with generated ones.
    fn check(&mut self, name: &str, path: &Path, seed: u64) {
        let bare = Inputs::new(path);
        let cluster = Cluster::read(&bare);
        if cluster.brokers.is_empty() {
            return;
        }
        self.subject = format!("{name}, seed {seed}");
        let mut random = Random::new(seed);
        let files = cluster.draw_files(&bare, &mut random);
        self.whole_files += usize::from(files.are_whole);
        let dir = files.write();
        let full = bare.with_files(dir.path());

        let mut all = questions::about_state(&cluster, &mut random);
        all.extend(questions::about_codes(&bare, &full, &mut random));
        self.compare(&all, &bare, &full);

        let (changes, count) = cells::compare(&bare, &full);
        self.compared_cells += count;
        if let Some(first) = changes.first() {
            self.fail(&format!("{first}, as with {} more cells", changes.len() - 1));
        }

        for question in questions::exempt(&cluster, &mut random) {
            self.ask(&question, if random.percent(50) { &full } else { &bare });
        }
    }

    /// Compares the problems of a cluster without its own files to those with them.
    fn check_own_files(&mut self, name: &str, without: &Path, with: &Path) {
        self.subject = format!("{name}, with its own files");
        let bare = Inputs::new(without);
        let full = Inputs::new(with);
        let all = questions::about_codes(&bare, &full, &mut Random::new(0));
        self.compare(&all, &bare, &full);
    }

    fn compare(&mut self, questions: &[Question], bare: &Inputs, full: &Inputs) {
        for question in questions {
            let without = self.ask(question, bare);
            let counts = if without.status == 2 { &mut self.unknown } else { &mut self.definite };
            *counts.entry(question[0].clone()).or_default() += 1;
            if without.status == 2 {
                continue;
            }

            let with = self.ask(question, full);
            if with.status != without.status {
                self.fail(&format!(
                    "{question:?}\nwithout files, {}: {}{}\nwith them, {}: {}{}",
                    without.status, without.out, without.err, with.status, with.out, with.err
                ));
            }
        }
    }

    /// No check may pass with a first line that says otherwise.
    fn ask(&mut self, question: &Question, inputs: &Inputs) -> RunOutput {
        let ran = inputs.run(question);
        let first = ran.out.lines().next().unwrap_or_default().to_lowercase();
        let is_worried = first.starts_with("unknown")
            || ["cannot tell", "could be lost"].iter().any(|phrase| first.contains(phrase));
        let is_prose = !["list", "history"].contains(&question[0].as_str());
        if ran.status == 0 && is_prose && is_worried {
            self.fail(&format!("{question:?} passes with: {first}"));
        }
        ran
    }

    fn fail(&mut self, message: &str) {
        println!("{}: {message}\n", self.subject);
        self.failure_count += 1;
    }

    /// Each of `commands` must have been definite at times, and unable to tell at others.
    #[track_caller]
    fn assert_holds(&self, commands: &[&str]) {
        assert_eq!(self.failure_count, 0, "the counterexamples are above");
        if sweep::requested_seeds().is_some() {
            return;
        }
        for command in commands {
            let has_both =
                self.definite.contains_key(*command) && self.unknown.contains_key(*command);
            assert!(has_both, "{command}: {self:?}");
        }
    }
}

#[test]
fn the_files_change_no_definite_answer_about_a_saved_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/unseen.tar.zst");
    let guessed = unpack(&archive, "guessed", dir.path());
    let paths = [
        guessed.join("before"),
        guessed.join("one-down"),
        unpack(&archive, "starred-group", dir.path()).join("group"),
        samples().join("before.checkpoint"),
        samples().join("decommissioned-by-fork/blocked"),
        case("partitions/min-isr-too-high-and-replica-lags/one-lags"),
    ];

    let mut law = Law::default();
    for (index, path) in (0..).zip(&paths).take(sweep::quick_or_full(2, paths.len())) {
        for round in 0..sweep::quick_or_full(1, 40) {
            law.check(arg(path), path, 100 * index + round);
        }
    }
    assert!(law.whole_files > 0 && law.compared_cells > 0, "{law:?}");
    law.assert_holds(sweep::quick_or_full(
        &["audit", "list"],
        &["access", "audit", "history", "list", "whatif"],
    ));
}

#[test]
fn a_second_broker_with_the_same_id_does_not_pass_without_its_file() {
    let with = case("brokers/copied-node-id/twice");
    let dir = tempfile::tempdir().unwrap();
    copy_dir(&with, dir.path());
    assert!(saved::remove_config_files(dir.path()));

    let question = ["audit", "--only", "duplicate-node-id"];
    assert_eq!(Inputs::new(&with).run(&question).status, 1);
    assert_eq!(Inputs::new(dir.path()).run(&question).status, 2);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_files_change_no_definite_answer_about_any_archive() {
    let mut law = Law::default();
    for (seed, archive, folder) in saved::sample() {
        let dir = tempfile::tempdir().unwrap();
        let bare = unpack(&archive, &folder, &dir.path().join("bare"));
        if saved::remove_config_files(&bare) {
            let with = unpack(&archive, &folder, &dir.path().join("whole"));
            law.check_own_files(&folder, &bare, &with);
        }
        law.check(&folder, &bare, seed);
    }
    law.assert_holds(&["audit", "history", "list", "whatif"]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn the_files_change_no_definite_answer_about_a_generated_cluster() {
    let mut law = Law::default();
    let seeds = sweep::requested_seeds().unwrap_or(0..=sweep::quick_or_full(26, 199));
    // In the first two of these, a stricter min ISR turns a problem into a symptom. In the next
    // two, an unclean election would end an outage. In the last, no partition is at min ISR if the
    // leaders differ.
    for seed in seeds.chain([130, 151, 138, 141, 35]) {
        let dir = tempfile::tempdir().unwrap();
        History::new(seed).write(dir.path());
        law.check("a generated cluster", dir.path(), seed);
    }
    law.assert_holds(&["audit", "list", "whatif"]);
}

#[test]
fn a_check_for_too_few_voters_passes_only_with_a_majority() {
    let [first, second] = [3001, 3002].map(|id| samples().join(format!("demo/controller-{id}")));
    let alone = ["audit", "--only", "too-few-voters", arg(&first)];
    assert_eq!(kraftlens(alone).status, 2);
    assert_eq!(kraftlens([&alone[..], &[arg(&second)]].concat()).status, 0);
}

#[test]
fn a_check_of_the_voters_does_not_pass_if_no_file_names_them() {
    let log = samples().join("kafka-3.3.2-static/controller-3001/__cluster_metadata-0");
    let name = "00000000000000000099-0000000001.checkpoint";
    let dir = tempfile::tempdir().unwrap();
    std::fs::copy(log.join(name), dir.path().join(name)).unwrap();

    let status = |code| Inputs::new(&dir.path().join(name)).run(&["audit", "--only", code]).status;
    assert_eq!(["too-few-voters", "split-brain", "stopping-broker"].map(status), [2, 2, 1]);
}

#[test]
fn a_log_that_starts_late_passes_only_with_a_file_that_has_retention_on() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/running/copied-in-turn/node-2.tar.zst");
    let node = unpack(&archive, "node-2", &dir.path().join("bare"));
    let whole = unpack(&archive, "node-2", &dir.path().join("whole"));
    assert!(saved::remove_config_files(&node));

    let question = ["audit", "--only", "missing-segments"];
    assert_eq!(Inputs::new(&node).run(&question).status, 2);
    assert_eq!(Inputs::new(&whole).run(&question).status, 0);

    let excerpt = dir.path().join("excerpt.properties");
    std::fs::write(&excerpt, "node.id=2\nnum.io.threads=4\n").unwrap();
    assert_eq!(Inputs::new(&node).with_files(&excerpt).run(&question).status, 2);
    std::fs::write(&excerpt, "node.id=2\nlog.cleanup.policy=delete\n").unwrap();
    assert_eq!(Inputs::new(&node).with_files(&excerpt).run(&question).status, 0);

    let assumed = Inputs::new(&node).with_option("--assume", "defaults").run(&question);
    assert_eq!(assumed.status, 2);
    assert!(!assumed.out.contains("Add `--assume"), "{}", assumed.out);

    std::fs::write(&excerpt, "node.id=2\nconfig.providers=env\nlog.cleanup.policy=${env:P}\n")
        .unwrap();
    let hidden = Inputs::new(&node).with_files(&excerpt).run(&question);
    assert_eq!(hidden.status, 2);
    assert!(hidden.out.contains("comes from a config provider"), "{}", hidden.out);

    // Near miss: Kafka has recorded the start, so no config can change the answer.
    let checkpoint = node.join("d2/log-start-offset-checkpoint");
    std::fs::write(checkpoint, "0\n1\nexpiring-1 0 10\n").unwrap();
    assert_eq!(Inputs::new(&node).run(&question).status, 0);

    // This topic inherits its retention, and now nothing records its start.
    std::fs::remove_file(node.join("d2/orders-0/leader-epoch-checkpoint")).unwrap();
    let status_with = |(time, size): (&str, &str)| {
        let text = "node.id=2\nconfig.providers=env\nlog.cleanup.policy=delete\n";
        let text = format!("{text}log.retention.bytes={size}\nlog.retention.ms={time}\n");
        std::fs::write(&excerpt, text).unwrap();
        Inputs::new(&node).with_files(&excerpt).run(&question).status
    };
    let limits = [("86400000", "-1"), ("-1", "-1"), ("${env:P}", "-1"), ("86400000", "${env:P}")];
    assert_eq!(limits.map(status_with), [0, 1, 2, 2]);
}
