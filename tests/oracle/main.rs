//! Compares kraftlens with real Apache Kafka. Needs Java and Maven, so it is apart from the other tests:
//! `cargo test --release --features oracle --test oracle`. Without them it fails: a comparison that was
//! asked for and did not happen has not passed.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot go on has failed")]

#[path = "../support/mod.rs"]
mod support;

mod counts;
mod demo_day;
mod diffs;
mod drills;
mod goldens;
mod harness;
mod histories;
mod live;
mod plans;
mod starts;
mod upgrades;
mod values;
