//! A real node writes while its log is followed: through segments and snapshots the state is what it would
//! be if it was read at that moment, and at the end what Kafka makes of the files.

use crate::harness;
use crate::support::live::{open_live, poll_and_apply};
use crate::support::tree_diff::{open, our_tree, parse_kafka_tree};
use kraftlens::internal::image::LiveUpdate;
use std::fs;
use std::time::{Duration, Instant};

/// Topics that the node makes, each with a config; some are deleted.
const ROUNDS: &str = "30";

#[test]
fn live_node_is_followed() {
    let dir = tempfile::tempdir().unwrap();
    let dir_of = dir.path().join("node");
    let log = dir_of.join("__cluster_metadata-0");
    let node = {
        let dir_of = dir_of.clone();
        std::thread::spawn(move || harness::run(["node".as_ref(), dir_of.as_os_str(), ROUNDS.as_ref()]))
    };
    let begun = Instant::now();
    let mut followed = loop {
        match open_live(&log) {
            Ok(followed) => break followed,
            Err(_) if begun.elapsed() < Duration::from_secs(300) && !node.is_finished() => {
                std::thread::sleep(Duration::from_millis(5));
            }
            Err(error) => panic!("{error}"),
        }
    };
    let (mut steps, mut snapshots_taken) = (0, 0);
    loop {
        let over = node.is_finished();
        match poll_and_apply(&mut followed).unwrap() {
            Some(LiveUpdate::Appended { snapshots, .. }) => snapshots_taken += snapshots.len(),
            Some(LiveUpdate::Reopened(parted)) => assert!(!parted.has_truncation_or_gap(), "{parted:?}"),
            None if over => break,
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
