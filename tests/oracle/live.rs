//! Follows the log of a running node across segments and snapshots. The followed state must equal a
//! fresh read at the same offset, and at the end Kafka's own tree of the files.

use crate::harness;
use crate::support::live::{open_live, poll_and_apply};
use crate::support::tree_diff::{open, our_tree, parse_kafka_tree};
use kraftlens::internal::image::LiveUpdate;
use std::fs;
use std::time::{Duration, Instant};

/// The number of topics that the node creates, each with a config. Some are deleted again.
const ROUNDS: &str = "30";

#[test]
fn live_node_is_followed() {
    let dir = tempfile::tempdir().unwrap();
    let node_dir = dir.path().join("node");
    let log = node_dir.join("__cluster_metadata-0");
    let node = {
        let node_dir = node_dir.clone();
        std::thread::spawn(move || {
            harness::run(["node".as_ref(), node_dir.as_os_str(), ROUNDS.as_ref()])
        })
    };
    let started = Instant::now();
    let mut followed = loop {
        match open_live(&log) {
            Ok(followed) => break followed,
            Err(_) if started.elapsed() < Duration::from_secs(300) && !node.is_finished() => {
                std::thread::sleep(Duration::from_millis(5));
            }
            Err(error) => panic!("{error}"),
        }
    };
    let mut steps = 0;
    let mut snapshots_taken = 0;
    loop {
        let has_finished = node.is_finished();
        match poll_and_apply(&mut followed).unwrap() {
            Some(LiveUpdate::Appended { snapshots, .. }) => snapshots_taken += snapshots.len(),
            Some(LiveUpdate::Reopened(reopened)) => {
                assert!(!reopened.has_truncation_or_gap(), "{reopened:?}")
            }
            None if has_finished => break,
            None => {
                std::thread::sleep(Duration::from_millis(5));
                continue;
            }
        }
        steps += 1;
        let state = followed.to_state();
        assert_eq!(state.defects().stored(), [], "after {steps} steps");
        let offset = state.image().provenance().offset.0;
        if steps % 10 == 0 {
            assert_eq!(our_tree(&state), our_tree(&open(&log, Some(offset))), "at {offset}");
        }
    }
    node.join().unwrap();
    assert!(steps > 50, "{steps} steps");
    assert!(snapshots_taken > 0 && followed.log().segments().len() > 2);
    let trees = dir.path().join("trees");
    harness::run(["trees".as_ref(), trees.as_os_str(), log.as_os_str()]);
    let kafka = parse_kafka_tree(&fs::read_to_string(trees.join("0.jsonl")).unwrap());
    assert_eq!(our_tree(&followed.to_state()), kafka);
}
