//! A few of the damaged directories of `tests/cases/damaged.jsonl` are started again: the table says what Kafka does.

use crate::harness;
use crate::support::recorded_starts::starts;

/// Controllers of static quorums, which start as their own only voter. Each takes a process of some seconds.
#[test]
fn damaged_controllers_start_as_recorded() {
    const EVERY: usize = 9;
    let static_count = |from: &str| from.contains("-static/") && from.contains("controller-");
    let damaged = starts().into_iter().filter(|start| start.kafka["from"].as_str().is_some_and(static_count));
    let mut seen = Vec::new();
    for start in damaged.step_by(EVERY) {
        let ended = harness::run(["start".as_ref(), start.path.as_os_str()]);
        assert_eq!(ended.trim(), start.kafka["start"], "{}", start.name);
        seen.push(ended.trim().to_owned());
    }
    assert!(seen.iter().any(|ended| ended == "up") && seen.iter().any(|ended| ended == "failed"), "{seen:?}");
}
