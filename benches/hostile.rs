//! Measures each command on hostile files of at most 1 MiB. The targets are less than two seconds
//! of CPU time and 47 MiB beside the code, and the bench fails if a command misses one.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot continue has failed")]

#[path = "../tests/support/hostile/mod.rs"]
mod hostile;

use std::time::Duration;

fn main() {
    let limits =
        hostile::Limits { cpu_time: Duration::from_secs(2), memory_kib: hostile::MAX_MEMORY_KIB };
    let failures = hostile::check_all(limits);
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}
