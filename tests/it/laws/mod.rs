//! Laws of the verdicts and of the repair, on generated disasters.
//!
//! A seed damages a healthy cluster that Kafka wrote. The commands are judged by facts that need
//! neither Kafka nor our own code, above all by the acknowledged messages on the disks. A failure
//! keeps its files. `KRAFTLENS_SEEDS=17` repeats it, and `KRAFTLENS_SEEDS=0-999` searches for more.

/// Ends a law with a counterexample unless the condition is true.
macro_rules! require {
    ($condition:expr, $($message:tt)+) => {
        let is_met: bool = $condition;
        if !is_met {
            return Err(format!($($message)+));
        }
    };
}

mod acknowledged;
mod cluster;
mod disaster;
mod examples;
mod faults;
mod layouts;
mod links;
mod operations;
mod operator;
mod removals;
mod repairs;
mod same_headline;
mod settings;
mod typed_files;
mod unseen_files;
mod unseen_gate;
mod verdicts;

use crate::support::{numbers, sweep};
use acknowledged::{Offsets, describe};
use disaster::Disaster;
use operator::Site;
use std::env;

/// The error describes how a law is broken.
type Verdict = Result<(), String>;

/// The full run checks this many times as many disasters as the quick one.
const FULL_RUN_FACTOR: usize = 15;

/// Checks a law on the first `count` disasters that meet its premise.
fn check_law(
    count: usize,
    generate: impl Fn(u64) -> Option<Disaster>,
    law: impl Fn(&Disaster, &Site) -> Verdict,
) {
    let mut count = sweep::quick_or_full(count.div_ceil(FULL_RUN_FACTOR), count);
    let mut seeds = 0..=u64::MAX;
    if let Ok(range) = env::var("KRAFTLENS_SEEDS") {
        let bounds = numbers(&range);
        seeds = bounds[0]..=bounds[bounds.len() - 1];
        count = usize::MAX;
    }

    let mut failures = Vec::new();
    for disaster in seeds.filter_map(generate).take(count) {
        let seed = disaster.seed;
        let temp = tempfile::TempDir::with_prefix(format!("seed-{seed}-")).unwrap();
        let site = Site::new(temp.path().join("cluster"), &disaster.damaged, &disaster);
        if let Err(message) = law(&disaster, &site) {
            // The law may have changed its copy.
            let kept = temp.keep().join("damaged");
            disaster.damaged.write(&kept);
            let events = disaster.events.join("; ");
            failures.push(format!("seed {seed}: {message}\n  {events}\n  {}", kept.display()));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Generates the disasters that meet a premise.
fn disasters_where(premise: impl Fn(&Disaster) -> bool) -> impl Fn(u64) -> Option<Disaster> {
    move |seed| Some(Disaster::generate(seed)).filter(&premise)
}

/// Whether any file is left to judge.
fn has_files(disaster: &Disaster) -> bool {
    disaster.damaged.disks().any(|disk| !disk.dirs.is_empty())
}

fn require_none(offsets: &Offsets, partition: &str, complaint: &str) -> Verdict {
    require!(offsets.is_empty(), "{partition}: {} {complaint}", describe(offsets));
    Ok(())
}
