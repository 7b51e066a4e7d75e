//! `sample-snapshots/demo` matches its script, and kraftlens finds the scripted problems and no
//! others.

use crate::cli::{codes, items, kraftlens, run_json};
use crate::support::{demo, samples, walk};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

const DEMO: &str = "sample-snapshots/demo";

#[test]
fn demo_sample_matches_its_script() {
    let dir = samples().join("demo");
    let on_disk = || walk(&dir).into_iter().filter(|path| !path.ends_with("README.md"));
    let files = demo::files(demo::SAMPLE);
    let is_current = || {
        let read =
            |path: PathBuf| (path.strip_prefix(&dir).unwrap().to_owned(), fs::read(&path).unwrap());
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

/// The README diffs these two files.
#[test]
fn loose_snapshots_are_copies_from_the_demo() {
    let files = demo::files(demo::SAMPLE);
    let dir = PathBuf::from("controller-3001/__cluster_metadata-0");
    for (name, end_offset) in [("before.checkpoint", 483_636), ("after.checkpoint", 483_886)] {
        let original = &files[&dir.join(format!("{end_offset:020}-0000000007.checkpoint"))];
        let path = samples().join(name);
        let is_current = || fs::read(&path).is_ok_and(|bytes| bytes == *original);
        if !is_current() && std::env::var_os("KRAFTLENS_REWRITE").is_some() {
            fs::write(&path, original).unwrap();
        }
        assert!(is_current(), "{name} is stale: run this test with KRAFTLENS_REWRITE=1");
    }
}

/// The codes of all errors and warnings in a JSON answer.
fn alarms(answer: &Value) -> BTreeSet<&str> {
    items(&answer["clusters"]).iter().flat_map(codes).collect()
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn demo_audit_finds_only_scripted_problems() {
    let evening = run_json(&["audit", DEMO]);
    assert_eq!(
        alarms(&evening),
        ["broker-down", "decommissioned-controller", "static-config-drift"].into()
    );
    let leader = format!("{DEMO}/controller-3002");
    for (time, expected) in [("09:30", None), ("10:45", Some("stale-controller")), ("11:00", None)]
    {
        let answer = run_json(&["audit", &leader, "--at", time]);
        assert_eq!(alarms(&answer), expected.into_iter().collect(), "at {time}");
    }
}

#[test]
fn old_controller_blocks_upgrade_until_decommissioned() {
    let status = |time| {
        kraftlens(["preflight", DEMO, "metadata.version=34", "--kafka", "patched", "--at", time])
            .status
    };
    assert_eq!((status("10:45"), status("11:00")), (1, 0));
}
