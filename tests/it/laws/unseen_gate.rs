//! A gate of `diff` that passes without the nodes' `server.properties` also passes with them, if
//! they are equal in both states.
//!
//! The files may differ between the nodes. A pass may assume only StandardAuthorizer, if it says
//! so, and that the min ISR is at most 2 or below the replication factor. A failure needs no proof:
//! it is what `--assume defaults` gives. `KRAFTLENS_SEEDS=0-999` tries more.

use super::unseen_files::node_files::{Cluster, NodeFiles};
use super::unseen_files::{Inputs, saved};
use crate::cli::{RunOutput, arg, kraftlens};
use crate::support::random_history::History;
use crate::support::random_history::random::Random;
use crate::support::{samples, sweep, unpack, walk};
use serde_json::Value;
use std::path::Path;

const NO_AUTHORIZER: &str = "authorizer.class.name=";
const STANDARD_AUTHORIZER: &str = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

const GATES: [&str; 5] = ["high", "high", "medium", "retention-cut,locked-out", "under-min-isr"];
const SELECTIONS: [&[&str]; 6] = [
    &[],
    &["--only", "settings"],
    &["--only", "settings"],
    &["--by-name"],
    &["--by-name", "--only", "acls,quotas"],
    &["--by-name", "--ignore", "static-configs"],
];

#[derive(Debug, Default)]
struct Law {
    /// How often a gate had each exit status without the files.
    statuses: [usize; 3],
    failures: Vec<String>,
}

impl Law {
    /// Asks about a few single changes in the log of a cluster that has no files.
    fn check(&mut self, name: &str, path: &Path, seed: u64, count: usize) {
        let bare = Inputs::new(path);
        let cluster = Cluster::read(&bare);
        let periods = find_periods(path);
        if cluster.brokers.is_empty() || periods.is_empty() {
            return;
        }

        let mut random = Random::new(seed);
        let files = cluster.draw_files(&bare, &mut random);
        for _ in 0..count {
            let [from, to] = random.pick(&periods);
            let mut gate = vec!["diff", arg(path), "--from", from, "--to", to];
            gate.extend(["--fail-on", *random.pick(&GATES)]);
            gate.extend_from_slice(random.pick(&SELECTIONS));
            if let Err(fault) = self.check_gate(&gate, &files) {
                self.failures.push(format!("{name}, seed {seed}: {gate:?}\n{fault}"));
            }
        }
    }

    fn check_gate(&mut self, gate: &[&str], files: &NodeFiles) -> super::Verdict {
        let run = |options: &[&str]| kraftlens([gate, options].concat());
        let bare = run(&[]);
        self.statuses[usize::try_from(bare.status).unwrap()] += 1;

        if bare.status == 0 {
            let dir = if bare.err.contains("StandardAuthorizer is enabled") {
                with_authorizer(files).write()
            } else {
                files.write()
            };
            let full = run(&["--server-properties", arg(dir.path())]);
            require!(full.status == 0, "{}with the files: {}", show(&bare), show(&full));
        }

        let assumed = run(&["--assume", "defaults"]);
        let both = format!("{}with the defaults: {}", show(&bare), show(&assumed));
        require!(assumed.status != 2 || find_suggestion(&assumed.err).is_none(), "{both}");
        // Two clusters get no verdict from their defaults alone.
        let may_differ = bare.status == 2 && (assumed.status != 1 || gate.contains(&"--by-name"));
        require!(assumed.status == bare.status || may_differ, "{both}");

        if bare.status == 2
            && let Some(options) = find_suggestion(&bare.err)
        {
            let pasted = run(&options);
            let is_settled = pasted.status != 2 || assumed.status == 2;
            require!(is_settled, "{}with that: {}", show(&bare), show(&pasted));
        }
        Ok(())
    }

    #[track_caller]
    fn assert_holds(self) {
        assert!(self.failures.is_empty(), "{}", self.failures.join("\n\n"));
        assert!(self.statuses[0] > 0, "{self:?}");
        assert!(!sweep::is_full() || !self.statuses.contains(&0), "{self:?}");
    }
}

/// The offsets around each event. After many changes, one nearly always trips a gate.
fn find_periods(path: &Path) -> Vec<[String; 2]> {
    let events = kraftlens(["history", arg(path), "-o", "jsonl"]).out;
    let mut periods = Vec::new();
    for line in events.lines() {
        let event: Value = serde_json::from_str(line).unwrap();
        if let Some(first @ 1..) = event["offset"].as_i64() {
            let last = event["lastOffset"].as_i64().unwrap_or(first);
            periods.push([first - 1, last].map(|offset| offset.to_string()));
        }
    }
    periods
}

fn remove_describe_outputs(folder: &Path) {
    for path in walk(folder).iter().filter(|path| path.extension().is_some_and(|it| it == "txt")) {
        std::fs::remove_file(path).unwrap();
    }
}

fn with_authorizer(files: &NodeFiles) -> NodeFiles {
    let mut lines = files.lines.clone();
    for line in lines.values_mut().flatten().filter(|line| *line == NO_AUTHORIZER) {
        line.push_str(STANDARD_AUTHORIZER);
    }
    NodeFiles { lines, are_whole: files.are_whole }
}

/// The words of the `--assume` that a doubt offers.
fn find_suggestion(notes: &str) -> Option<Vec<&str>> {
    let options = notes.split('`').find(|part| part.starts_with("--assume "))?;
    Some(options.split(' ').map(|word| word.trim_matches('\'')).collect())
}

fn show(ran: &RunOutput) -> String {
    format!("status {}\n{}{}", ran.status, ran.out, ran.err)
}

#[test]
fn a_gate_that_passes_without_the_files_passes_with_them() {
    let path = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let mut law = Law::default();
    for seed in 0..sweep::quick_or_full(1, 40) {
        law.check("a sample", &path, seed, sweep::quick_or_full(4, 10));
    }
    law.assert_holds();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_gate_that_passes_on_any_archive_passes_with_the_files() {
    let mut law = Law::default();
    let seeds = sweep::requested_seeds().unwrap_or(0..=sweep::quick_or_full(0, 3));
    for archive in saved::archives() {
        let clusters = saved::clusters(&archive);
        for seed in seeds.clone().take(clusters.len()) {
            let folder = &clusters[(seed as usize * 7919) % clusters.len()];
            let dir = tempfile::tempdir().unwrap();
            let path = unpack(&archive, folder, dir.path());
            saved::remove_config_files(&path);
            remove_describe_outputs(&path);
            let name = format!("{folder} in {}", archive.display());
            law.check(&name, &path, seed + folder.len() as u64, 4);
        }
    }
    law.assert_holds();
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn a_gate_that_passes_on_a_generated_cluster_passes_with_the_files() {
    let mut law = Law::default();
    for seed in sweep::requested_seeds().unwrap_or(0..=sweep::quick_or_full(26, 199)) {
        let dir = tempfile::tempdir().unwrap();
        History::new(seed).write(dir.path());
        law.check("a generated cluster", dir.path(), seed, 8);
    }
    law.assert_holds();
}
