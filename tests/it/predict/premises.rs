//! `whatif` and `preflight` answer on the same evidence as `audit`, and say what a step breaks.

use crate::cli::{arg, items, kraftlens, run_json};
use crate::recover::Drill;
use crate::support::builder::{T, broker, config, feature, partition, topic, write};
use crate::support::case;
use serde_json::json;
use std::fs;

#[test]
fn cluster_that_must_not_start_passes_neither_check() {
    let drill = Drill::new("backup-only-3.9");
    for args in
        [["preflight", arg(drill.root()), "4.0"], ["whatif", arg(drill.root()), "controller:1"]]
    {
        assert_eq!(kraftlens(args).status, 1, "{args:?}");
        let answer = run_json(&args);
        assert!(answer["unsafeBecause"].is_string() && answer["notSeen"].is_array(), "{answer}");
    }
}

#[test]
fn min_isr_in_the_file_beside_the_data_counts() {
    let temp = tempfile::tempdir().unwrap();
    let data = temp.path().join("data");
    let log = data.join("__cluster_metadata-0");
    fs::create_dir_all(&log).unwrap();
    fs::write(data.join("meta.properties"), "version=1\nnode.id=1\ncluster.id=c\n").unwrap();
    write(
        &log,
        &[
            feature("metadata.version", 25),
            broker(1, 3, 25, "a", &[]),
            broker(2, 3, 25, "a", &[]),
            topic("t", T),
            partition(T, 0, &[1, 2]),
        ],
    );

    for (min_isr, impacts) in [(1, json!({})), (2, json!({"under-min-isr": 1}))] {
        let text = format!("node.id=1\nlog.dirs=/data\nmin.insync.replicas={min_isr}\n");
        fs::write(temp.path().join("server.properties"), text).unwrap();
        assert_eq!(run_json(&["whatif", arg(&data), "2"])["answers"][0]["impacts"], impacts);
        let row = kraftlens(["list", arg(&data), "partitions", "-o", "jsonl"]).out;
        assert_eq!(serde_json::from_str::<serde_json::Value>(&row).unwrap()["minIsr"], min_isr);
    }
}

/// Voter 0 runs on a disk that has no vote, and the files of voter 1 are gone.
#[test]
fn majority_is_not_promised_for_voters_that_were_not_seen() {
    let node = case("quorum/two-of-three-run-and-none-leads/node-2");
    let args = ["whatif", arg(&node), "2"];
    assert_eq!(run_json(&args)["answers"][0]["voters"]["notSeen"], json!([0, 1]));
    assert!(!kraftlens(args).out.contains("nothing stops"));

    let broken = node.with_file_name("node-0");
    assert_eq!(
        run_json(&["whatif", arg(&broken), "2"])["answers"][0]["voters"]["hasMajority"],
        false
    );
}

#[test]
fn voters_that_advertise_one_address_must_not_become_dynamic() {
    let dir = case("quorum/dynamic-quorum-of-localhost");
    for (name, is_safe) in [("before", false), ("real-names", true)] {
        let answer = run_json(&["preflight", arg(&dir.join(name)), "kraft.version=1"]);
        assert_eq!(answer["accepted"], true);
        assert_eq!(answer["safe"], is_safe);
    }
    let answer = run_json(&["whatif", arg(&dir.join("raised")), "1"]);
    assert_eq!(answer["answers"][0]["voters"]["hasMajority"], json!(null));
}

#[test]
fn topic_config_that_the_target_release_lacks_is_a_side_effect() {
    let dir = tempfile::tempdir().unwrap();
    let removed = config(2, "t", "message.format.version", Some("3.0"));
    write(
        dir.path(),
        &[feature("metadata.version", 21), broker(1, 3, 25, "a", &[]), topic("t", T), removed],
    );
    for (release, count) in [("3.9", 0), ("4.0", 1), ("4.2", 0)] {
        let answer = run_json(&["preflight", arg(dir.path()), release]);
        assert_eq!(items(&answer["breaks"]).len(), count, "{release}");
    }
}
