//! Kafka replays the demo's log without a fault, and builds the same tree.

use crate::harness;
use crate::support::{demo, tree_diff};
use std::fs;

#[test]
fn demo_tree_matches_kafka() {
    let dir = tempfile::tempdir().unwrap();
    demo::write(demo::KAFKA_4_4, dir.path());
    // Without the later snapshots, controller 3001 has to replay the whole day.
    let inputs = ["controller-3001", "controller-3002"]
        .map(|node| dir.path().join(node).join("__cluster_metadata-0"));
    let files = crate::support::walk(&inputs[0]);
    for snapshot in
        files.iter().filter(|path| path.extension().is_some_and(|e| e == "checkpoint")).skip(1)
    {
        fs::remove_file(snapshot).unwrap();
    }
    let out = dir.path().join("kafka");
    harness::run(["trees".as_ref(), out.as_path(), &inputs[0], &inputs[1]]);
    for (number, input) in inputs.iter().enumerate() {
        assert_eq!(fs::read_to_string(out.join(format!("{number}.faults"))).unwrap(), "");
        let expected = tree_diff::parse_kafka_tree(
            &fs::read_to_string(out.join(format!("{number}.jsonl"))).unwrap(),
        );
        assert_eq!(
            tree_diff::our_tree(&tree_diff::open(input, None)),
            expected,
            "{}",
            input.display()
        );
    }
}
