//! Compares kraftlens with real Apache Kafka. Needs Java and Maven, so it is separate from the
//! other tests: `.ci/run kafka`. Without them the tests fail instead of being skipped.

#![allow(clippy::unwrap_used, clippy::panic, reason = "a test that cannot continue has failed")]

#[path = "../support/mod.rs"]
mod support;

mod access;
mod configs;
mod coordinators;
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
