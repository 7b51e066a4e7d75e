//! A real node writes while its log is followed: through segments and snapshots the state is what it would
//! be if it was read at that moment, and at the end what Kafka makes of the files.

use crate::harness;
use crate::nodes::{kafkas, open, ours};
use kraftlens::image::{Followed, News};
use kraftlens::log::Options;
use std::fs;
use std::time::{Duration, Instant};

/// Topics that the node makes, each with a config; some are deleted.
const ROUNDS: &str = "30";

#[test]
fn a_node_is_followed_while_it_writes() {
    let folder = tempfile::tempdir().unwrap();
    let place = folder.path().join("node");
    let log = place.join("__cluster_metadata-0");
    let node = {
        let place = place.clone();
        std::thread::spawn(move || harness::run(["node".as_ref(), place.as_os_str(), ROUNDS.as_ref()]))
    };
    let begun = Instant::now();
    let mut followed = loop {
        match Followed::open(&log, Options::default()) {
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
        match followed.advance().unwrap() {
            Some(News::More { snapshots, .. }) => snapshots_taken += snapshots.len(),
            Some(News::Other(parted)) => assert!(!parted.is_loss(), "{parted:?}"),
            None if over => break,
            None => {
                std::thread::sleep(Duration::from_millis(5));
                continue;
            }
        }
        steps += 1;
        let state = followed.state();
        assert_eq!(state.defects().kept(), [], "after {steps} steps");
        let at = state.image().provenance().offset.0;
        if steps % 10 == 0 {
            assert_eq!(ours(&state), ours(&open(&log, Some(at))), "at {at}");
        }
    }
    node.join().unwrap();
    assert!(steps > 50, "{steps} steps");
    assert!(snapshots_taken > 0 && followed.log().segments().len() > 2);
    let trees = folder.path().join("trees");
    harness::run(["trees".as_ref(), trees.as_os_str(), log.as_os_str()]);
    let kafka = kafkas(&fs::read_to_string(trees.join("0.jsonl")).unwrap());
    assert_eq!(ours(&followed.state()), kafka);
}
