//! An assumption or the output of `kafka-configs.sh` proves no start, and removes no guard of a step.

use super::node_files::Cluster;
use super::{Inputs, saved};
use crate::cli::items;
use crate::support::random_history::random::Random;
use crate::support::{project, unpack};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const ASSUMPTIONS: &[&str] = &[
    "defaults",
    "unclean.leader.election.enable=false",
    "unclean.leader.election.enable=true",
    "min.insync.replicas=2",
    "log.retention.ms=-1",
];

/// What decides whether nodes are started, and how.
struct StartAdvice {
    verdict: Value,
    /// Each step with its condition, apart from those that only mend a config.
    steps: BTreeSet<String>,
    /// Those among them that start a node.
    starts: BTreeSet<String>,
}

impl StartAdvice {
    /// `controller` is the one to retire.
    fn read(inputs: &Inputs, controller: i64) -> Self {
        let ask = |question: &[&str]| -> Value {
            let ran = inputs.run(&[question, &["-o", "json"]].concat());
            serde_json::from_str(&ran.out).unwrap_or_default()
        };
        let audit = &ask(&["audit"])["clusters"][0];
        let plan = &audit["plan"];
        let gate = inputs.run(&["verify", "--require-safe-start", "-q"]).status;
        let verdict = json!([audit["start"], plan["safety"], plan["missingInput"], gate]);

        let preflight = ask(&["preflight", "4.3", "--decommission", &controller.to_string()]);
        let mut steps = BTreeSet::new();
        let mut starts = BTreeSet::new();
        for list in [&plan["steps"], &preflight["steps"]].into_iter().filter(|it| it.is_array()) {
            for step in items(list) {
                let action = &step["action"];
                let text = format!("{} if {}", step["summary"], step["onlyIf"]["kind"]);
                if action["kind"] == "start" || action["fix"] == "start" {
                    starts.insert(text.clone());
                }
                // Once the brokers are known to differ, this step asks which value to keep.
                if text.contains("min.insync.replicas") && text.contains("cluster-wide default") {
                    steps.insert("set the cluster-wide min ISR".to_owned());
                } else if action["fix"] != "manual" || !step["onlyIf"].is_null() {
                    steps.insert(text);
                }
            }
        }
        Self { verdict, steps, starts }
    }
}

/// Describes how the law is broken for the cluster at `path`. With a `seed`, its nodes also describe
/// their configs. That is for a cluster without files, which such an output could contradict.
fn check(path: &Path, assumptions: &[&str], seed: Option<u64>) -> Vec<String> {
    let plain = Inputs::new(path);
    let cluster = Cluster::read(&plain);
    let Some(&controller) = cluster.voters.last() else { return Vec::new() };

    let mut variants =
        Vec::from_iter(assumptions.iter().map(|it| plain.with_option("--assume", it)));
    let dir = tempfile::tempdir().unwrap();
    if let Some(seed) = seed {
        let described = dir.path().join("described.txt");
        let files = cluster.draw_files(&plain, &mut Random::new(seed));
        fs::write(&described, files.describe()).unwrap();
        variants.push(plain.with_files(&described));
    }
    compare(&plain, &variants, controller)
}

fn compare(plain: &Inputs, variants: &[Inputs], controller: i64) -> Vec<String> {
    let without = StartAdvice::read(plain, controller);
    assert!(without.verdict[1].is_string(), "{plain:?}");
    let mut failures = Vec::new();
    for inputs in variants {
        let with = StartAdvice::read(inputs, controller);
        if with.verdict != without.verdict {
            failures.push(format!("{inputs:?}: {} becomes {}", without.verdict, with.verdict));
        }
        if inputs.has_option("defaults") && with.starts != without.starts {
            failures.push(format!("{inputs:?}: {:?} become {:?}", without.starts, with.starts));
        }

        // A problem that a describe output shows comes before any start.
        let withholds_starts = !inputs.has_option("--assume") && with.starts.is_empty();
        for step in without.steps.difference(&with.steps) {
            if !(withholds_starts && without.starts.contains(step)) {
                failures.push(format!("{inputs:?} removes the step {step}"));
            }
        }
    }
    failures
}

/// On real Kafka, a plain start of this cluster lost messages in an unclean election.
#[test]
fn a_start_keeps_its_order_although_unclean_elections_are_said_to_be_off() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/starts.tar.zst");
    let path = unpack(&archive, "unclean-in-a-file/shutdown", dir.path());
    assert!(!StartAdvice::read(&Inputs::new(&path), 1).steps.is_empty());
    assert_eq!(check(&path, &ASSUMPTIONS[..1], Some(0)), [""; 0]);
}

/// The defaults do the same to a cluster with fewer than three brokers.
#[test]
fn a_warning_that_rests_on_an_assumption_holds_back_no_start() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/drills/long-segment.tar.zst");
    let path = unpack(&archive, "long-segment", dir.path());
    saved::remove_config_files(&path);

    let plain = Inputs::new(&path);
    let assumed = plain.with_option("--assume", "offsets.topic.replication.factor=4");
    let starts = StartAdvice::read(&plain, 1).starts;
    assert_eq!(starts.len(), 1);
    assert_eq!(StartAdvice::read(&assumed, 1).starts, starts);
    assert!(assumed.run(&["audit"]).out.contains("warning[no-offsets-topic]"));
}

#[test]
fn beside_a_describe_output_only_its_own_warnings_hold_back_a_start() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/drills/long-segment.tar.zst");
    let path = unpack(&archive, "long-segment", dir.path());
    saved::remove_config_files(&path);

    let strict = "offsets.topic.replication.factor=4";
    let assumed = Inputs::new(&path).with_option("--assume", strict);
    let described = dir.path().join("described.txt");
    for (line, is_started) in [("num.io.threads=8", true), (strict, false)] {
        let mut text = String::new();
        for id in Cluster::read(&assumed).brokers {
            text += &format!("All configs for broker {id} are:\n");
            text += &format!("  {line} sensitive=false synonyms={{STATIC_BROKER_CONFIG:{line}}}\n");
        }
        fs::write(&described, text).unwrap();

        let audit = assumed.with_files(&described).run(&["audit", "-o", "json"]).out;
        assert!(audit.contains("no-offsets-topic"), "{audit}");
        let audit: Value = serde_json::from_str(&audit).unwrap();
        let steps = items(&audit["clusters"][0]["plan"]["steps"]);
        assert_eq!(steps.iter().any(|it| it["action"]["kind"] == "start"), is_started, "{line}");
    }
}

#[test]
fn a_missing_proof_says_why_an_assumption_has_not_settled_it() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/chaos/healthy-clusters.tar.zst");
    let path = unpack(&archive, "single/stopped", dir.path());
    saved::remove_config_files(&path);

    let plain = Inputs::new(&path);
    for (inputs, says_why) in [(plain.with_option("--assume", "defaults"), true), (plain, false)] {
        let ran = inputs.run(&["verify", "--require-safe-start"]);
        assert_eq!(ran.status, 2, "{}", ran.out);
        assert_eq!(ran.out.contains("An assumption cannot prove"), says_why, "{}", ran.out);
    }
}

#[test]
fn a_file_that_allows_unclean_elections_counts_although_its_node_runs_without_them() {
    let dir = tempfile::tempdir().unwrap();
    let archive = project().join("tests/data/answers/starts.tar.zst");
    let folder = unpack(&archive, "unclean-in-a-file", dir.path());
    let plain = Inputs::new(&folder.join("shutdown")).with_files(&folder.join("configs/shutdown"));

    let line = "unclean.leader.election.enable=false";
    let mut text = String::new();
    for id in Cluster::read(&plain).voters {
        text += &format!("All configs for broker {id} are:\n");
        text += &format!("  {line} sensitive=false synonyms={{STATIC_BROKER_CONFIG:{line}}}\n");
    }
    let described = dir.path().join("described.txt");
    fs::write(&described, text).unwrap();
    assert_eq!(compare(&plain, &[plain.with_files(&described)], 1), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_start_and_no_guard_rests_on_what_is_assumed_or_described() {
    let mut failures = Vec::new();
    for (seed, archive, folder) in saved::sample() {
        let dir = tempfile::tempdir().unwrap();
        let path = unpack(&archive, &folder, dir.path());
        let mut random = Random::new(seed);
        let lacks_files = random.percent(70);
        if lacks_files {
            saved::remove_config_files(&path);
        }
        let assumptions = random.sample(ASSUMPTIONS, 2);
        let found = check(&path, &assumptions, lacks_files.then_some(seed));
        failures.extend(found.iter().map(|failure| format!("seed {seed}: {failure}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
