//! Measures each command's CPU time on hostile files of at most 1 MiB. The target is less than two
//! seconds, and the bench fails if a command misses it.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot continue has failed")]

#[path = "../tests/support/hostile/mod.rs"]
mod hostile;

use std::time::Duration;

fn main() {
    let failures = hostile::check_all(Duration::from_secs(2));
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
