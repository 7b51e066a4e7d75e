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
        for list in [&plan["steps"], &preflight["steps"]].into_iter().filter(|it| it.is_array()) {
            for step in items(list) {
                if step["action"]["fix"] != "manual" || !step["onlyIf"].is_null() {
                    steps.insert(format!("{} if {}", step["summary"], step["onlyIf"]["kind"]));
                }
            }
        }
        Self { verdict, steps }
    }
}

/// Describes how the law is broken for the cluster at `path`.
fn check(path: &Path, assumptions: &[&str], seed: u64) -> Vec<String> {
    let plain = Inputs::new(path);
    let cluster = Cluster::read(&plain);
    let Some(&controller) = cluster.voters.last() else { return Vec::new() };

    let dir = tempfile::tempdir().unwrap();
    let described = dir.path().join("described.txt");
    fs::write(&described, cluster.draw_files(&plain, &mut Random::new(seed)).describe()).unwrap();
    let mut variants = vec![plain.with_files(&described)];
    variants.extend(assumptions.iter().map(|text| plain.with_option("--assume", text)));

    let without = StartAdvice::read(&plain, controller);
    assert!(without.verdict[1].is_string(), "{plain:?}");
    let mut failures = Vec::new();
    for inputs in variants {
        let with = StartAdvice::read(&inputs, controller);
        if with.verdict != without.verdict {
            failures.push(format!("{inputs:?}: {} becomes {}", without.verdict, with.verdict));
        }
        for step in without.steps.difference(&with.steps) {
            failures.push(format!("{inputs:?} removes the step {step}"));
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
    assert_eq!(check(&path, &ASSUMPTIONS[..1], 0), [""; 0]);
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn no_start_and_no_guard_rests_on_what_is_assumed_or_described() {
    let mut failures = Vec::new();
    for (seed, archive, folder) in saved::sample() {
        let dir = tempfile::tempdir().unwrap();
        let path = unpack(&archive, &folder, dir.path());
        let mut random = Random::new(seed);
        if random.percent(70) {
            saved::remove_config_files(&path);
        }
        let assumptions = random.sample(ASSUMPTIONS, 2);
        let found = check(&path, &assumptions, seed);
        failures.extend(found.iter().map(|failure| format!("seed {seed}: {failure}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
