//! A sentence that promises no loss must go when its evidence does. These tests quote the words,
//! because the words are the promise.

use crate::cli::{arg, kraftlens};
use crate::support::{case, copy_dir};
use std::fs;
use std::path::Path;

fn says(command: &str, path: &Path, promise: &str) -> bool {
    let output = kraftlens([command, arg(path), "-v"]);
    assert!(output.status < 2, "{}", output.err);
    output.out.contains(promise)
}

#[test]
fn recovery_is_lossless_only_if_the_log_reaches_its_high_watermark() {
    let intact = case("disks/partition-without-topic-id/data");
    let temp = tempfile::tempdir().unwrap();
    let short = temp.path().join("data");
    copy_dir(&intact, &short);
    fs::write(short.join("replication-offset-checkpoint"), "0\n1\norders 0 1000\n").unwrap();

    for (command, promise) in [
        ("info", "can repair this without loss"),
        ("audit", "To recover without loss"),
        ("recover", "No loss was found"),
    ] {
        assert!(says(command, &intact, promise), "{promise}");
        assert!(!says(command, &short, promise), "{promise}");
    }
}

#[test]
fn truncation_is_harmless_only_if_no_valid_batch_follows() {
    let promise = "No complete batch would be lost";
    assert!(says("verify", &case("segments/zero-tail/a"), promise));
    assert!(!says("verify", &case("segments/zero-tail/c"), promise));
}

#[test]
fn replica_is_fetched_again_only_if_its_leader_has_the_messages() {
    let promise = "would fetch the missing data from the leader";
    let temp = tempfile::tempdir().unwrap();
    let nodes = temp.path().join("nodes");
    copy_dir(&case("brokers/copied-node-id/twice"), &nodes);
    fs::remove_dir_all(nodes.join("kafka-3")).unwrap();

    // Broker 2 is not in the ISR.
    let segment = "data/orders-0/00000000000000000000.log";
    fs::write(nodes.join("kafka-2").join(segment), []).unwrap();
    assert!(says("audit", &nodes, promise));
    fs::write(nodes.join("kafka-1").join(segment), []).unwrap();
    assert!(!says("audit", &nodes, promise));
}
