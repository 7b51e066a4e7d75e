//! Starts Kafka on a few directories of `tests/data/cases/damaged.jsonl`, and compares the outcome with
//! the recorded one.

use crate::harness;
use crate::support::recorded_starts::starts;

/// Uses controllers of static quorums, each started as the only voter. Each start takes some
/// seconds.
#[test]
fn damaged_controllers_start_as_recorded() {
    const EVERY: usize = 9;
    let is_static_controller =
        |from: &str| from.contains("-static/") && from.contains("controller-");
    let damaged = starts()
        .into_iter()
        .filter(|start| start.kafka["from"].as_str().is_some_and(is_static_controller));
    let mut seen = Vec::new();
    for start in damaged.step_by(EVERY) {
        let outcome = harness::run(["start".as_ref(), start.path.as_os_str()]);
        assert_eq!(outcome.trim(), start.kafka["start"], "{}", start.name);
        seen.push(outcome.trim().to_owned());
    }
    assert!(
        seen.iter().any(|outcome| outcome == "up")
            && seen.iter().any(|outcome| outcome == "failed"),
        "{seen:?}"
    );
}
