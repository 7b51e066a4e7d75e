//! The tree, the tables, and queries.

mod changes;
pub(crate) mod kafka_tree;
mod meaning;
mod questions;
mod random_queries;

use crate::cli::kraftlens;
use serde_json::Value;

/// The JSON lines of a command that must succeed, without those that describe gaps.
fn rows(args: &[&str]) -> Vec<Value> {
    let output = kraftlens([args, &["-o", "jsonl"]].concat());
    assert!(output.status < 2, "{args:?}: {}", output.err);
    let lines = output.out.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    lines.filter(|row| row.get("gap").is_none()).collect()
}
