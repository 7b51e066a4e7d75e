//! `sample-snapshots/demo` is what its script writes, and kraftlens finds the story in it and nothing else.

use crate::cli::{codes, items, json_of, kraftlens};
use crate::demo;
use crate::support::{samples, walk};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

const DEMO: &str = "sample-snapshots/demo";

#[test]
fn the_sample_is_what_the_script_writes() {
    let dir = samples().join("demo");
    let on_disk = || walk(&dir).into_iter().filter(|path| !path.ends_with("README.md"));
    let files = demo::files(demo::SAMPLE);
    let is_current = || {
        let read = |path: PathBuf| (path.strip_prefix(&dir).unwrap().to_owned(), fs::read(&path).unwrap());
        on_disk().map(read).collect::<BTreeMap<_, _>>() == files
    };
    // Other tests are reading the sample, so leave it alone unless it is stale.
    if !is_current() && std::env::var_os("KRAFTLENS_REWRITE").is_some() {
        on_disk().for_each(|path| fs::remove_file(path).unwrap());
        demo::write(demo::SAMPLE, &dir);
    }
    assert!(is_current(), "the sample is stale: run this test with KRAFTLENS_REWRITE=1");
    assert!(files.values().map(Vec::len).sum::<usize>() < 3_000_000);
}

/// The codes of all errors and warnings in a JSON answer.
fn alarms(answer: &Value) -> BTreeSet<&str> {
    items(&answer["clusters"]).iter().flat_map(codes).collect()
}

#[test]
fn audit_finds_only_the_problems_of_the_story() {
    let evening = json_of(&["audit", DEMO]);
    assert_eq!(alarms(&evening), ["broker-down", "removable-controller", "static-config-drift"].into());
    let leader = format!("{DEMO}/controller-3002");
    for (time, expected) in [("09:30", None), ("10:45", Some("gone-controller")), ("11:00", None)] {
        let answer = json_of(&["audit", &leader, "--at", time]);
        assert_eq!(alarms(&answer), expected.into_iter().collect(), "at {time}");
    }
}

#[test]
fn the_old_controller_blocks_the_upgrade_until_it_is_decommissioned() {
    let status =
        |time| kraftlens(["preflight", DEMO, "metadata.version=34", "--reading", "patched", "--at", time]).status;
    assert_eq!((status("10:45"), status("11:00")), (1, 0));
}
