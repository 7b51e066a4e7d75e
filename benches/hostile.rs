//! Measures each command's CPU time on hostile files of at most 1 MiB. The target is less than two
//! seconds.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot continue has failed")]

#[path = "../tests/support/hostile/mod.rs"]
mod hostile;

fn main() {
    for failure in hostile::check_all() {
        println!("{failure}");
    }
}
