//! Compares kraftlens with real Apache Kafka. Needs Java and Maven, so it is apart from the other tests:
//! `cargo test --release --features oracle --test oracle`. Without them it fails: a comparison that was
//! asked for and did not happen has not passed.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on has failed")]

#[allow(dead_code, reason = "the other test binary uses all of it")]
#[path = "../it/support.rs"]
mod support;

#[path = "../history/mod.rs"]
mod random_history;

#[allow(dead_code, reason = "the other test binary uses all of it")]
#[path = "../made/mod.rs"]
mod made;

#[path = "../nodes/mod.rs"]
mod nodes;

#[path = "../started/mod.rs"]
mod started;

#[allow(dead_code, reason = "the other test binary uses the rest")]
#[path = "../demo/mod.rs"]
mod demo;

#[allow(dead_code, reason = "the other test binary uses the rest")]
#[path = "../quorum/mod.rs"]
mod quorum;

mod counts;
mod demo_day;
mod diffs;
mod goldens;
mod harness;
mod histories;
mod live;
mod plans;
mod starts;
mod upgrades;
mod values;
