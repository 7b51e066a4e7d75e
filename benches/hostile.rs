//! What the processors work on files of at most 1 MiB that are made to cost as much as they can, with each
//! command. What was promised: less than two seconds.

#![allow(missing_docs, clippy::unwrap_used, reason = "a bench that cannot go on has failed")]

#[path = "../tests/support/hostile/mod.rs"]
mod hostile;

fn main() {
    for wrong in hostile::check_all() {
        println!("{wrong}");
    }
}
