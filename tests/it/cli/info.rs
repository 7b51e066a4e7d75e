//! The short answer of `info`.

use super::{arg, json_of, kraftlens};
use crate::support::{numbers, project, samples};
use std::path::PathBuf;

#[test]
fn a_cluster_that_is_well_fits_fifteen_lines() {
    let cases = project().join("tests/cases");
    for path in [
        cases.join("RF-01-cluster-that-was-stopped/three-nodes-stopped"),
        cases.join("RF-08-metadata-log-left-out/just-formatted"),
        cases.join("RF-11-last-election-on-one-node/stopped-in-turn"),
        samples().join("kafka-3.9.2-static/before-upgrade-controller-3001"),
        samples().join("kafka-4.3.1-dynamic"),
        samples().join("kafka-4.4.0-dynamic"),
    ] {
        let short = kraftlens(["info", arg(&path)]);
        assert_eq!((short.status, short.err.as_str()), (0, ""), "{}", path.display());
        assert!(short.out.lines().count() <= 15, "{}", short.out);
        let all = kraftlens(["info", arg(&path), "--all"]);
        assert!(all.out.lines().count() > short.out.lines().count(), "{}", path.display());
    }
}

/// Every case and sample as a whole, and every directory directly in it.
#[test]
fn every_case_and_sample_fits_fifteen_lines() {
    let below = |path: &PathBuf| {
        std::fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()).filter(|path| path.is_dir())
    };
    let cases: Vec<PathBuf> = [project().join("tests/cases"), samples()].iter().flat_map(below).collect();
    let parts = cases.iter().flat_map(below).filter(|path| !path.ends_with("__cluster_metadata-0"));
    for path in parts.chain(cases.iter().cloned()) {
        let ran = kraftlens(["info", arg(&path)]);
        assert!(ran.out.lines().count() <= 15, "{}:\n{}", path.display(), ran.out);
    }
}

/// RF-13, RF-14, BR-17: what the records say counts, and not the cluster.id.
#[test]
fn copies_stand_with_those_of_their_cluster() {
    let cases = project().join("tests/cases");
    let shown = |case: &str| kraftlens(["info", arg(&cases.join(case))]).out;
    let rows = |out: &str, copy: &str| -> Vec<String> {
        out.lines().filter(|line| line.starts_with(&format!("  {copy} "))).map(str::to_owned).collect()
    };
    let strangers = shown("RF-13-strangers-with-one-cluster-id");
    let first = strangers.lines().next().unwrap();
    assert!(first.starts_with("1 of 3 clusters") && first.contains("one-quorum-torn/n1"), "{strangers}");
    for alone in ["shop", "office"] {
        assert!(!rows(&strangers, alone)[0].contains("more copy"), "{strangers}");
    }
    assert!(rows(&strangers, "one-quorum-torn/n1")[0].contains("Split brain"), "{strangers}");
    let split = shown("BR-17-two-histories");
    assert!(rows(&split, "controller-2")[0].contains("Split brain"), "{split}");
    // March continues February, and January was before the node was formatted again.
    let again = shown("RF-14-node-formatted-anew");
    assert!(rows(&again, "march")[0].contains("1 more copy"), "{again}");
    assert_eq!(rows(&again, "january").len(), 1, "{again}");
}

/// Voters 2 and 3 of NB-12 would lead without offsets 640 to 899: each copy is sound, and the cluster is not safe.
#[test]
fn several_copies_are_not_well_because_each_of_them_is() {
    let path = project().join("tests/cases/NB-12-an-empty-disk-beside-a-lagging-one");
    let ran = kraftlens(["info", arg(&path)]);
    let cluster = &json_of(&["info", arg(&path)])["comparison"]["clusters"][0];
    assert_eq!(cluster["severity"], "error");
    let headline = cluster["headline"].as_str().unwrap();
    assert_eq!(numbers(headline), [1, 640, 899]);
    assert!(ran.out.starts_with(headline), "{}", ran.out);
}

/// NB-12 with the new disk as Kafka 4.x formats it, as Kafka 3.2 does, and with that of a broker, which has no vote.
#[test]
fn a_disk_that_was_only_formatted_has_a_vote() {
    let case = project().join("tests/cases/NB-12-an-empty-disk-beside-a-lagging-one");
    let bootstrap = "00000000000000000000-0000000000.checkpoint";
    for (id, has_bootstrap, empty) in [(3, true, &[3][..]), (3, false, &[3]), (7, true, &[])] {
        let folder = tempfile::tempdir().unwrap();
        for node in ["controller-1", "controller-2"] {
            std::os::unix::fs::symlink(case.join(node), folder.path().join(node)).unwrap();
        }
        let new = folder.path().join("new");
        std::fs::create_dir(&new).unwrap();
        let identity = std::fs::read_to_string(case.join("controller-3/meta.properties")).unwrap();
        std::fs::write(new.join("meta.properties"), identity.replace("node.id=3", &format!("node.id={id}"))).unwrap();
        if has_bootstrap {
            let checkpoint = case.join("controller-3/__cluster_metadata-0").join(bootstrap);
            std::fs::copy(checkpoint, new.join("bootstrap.checkpoint")).unwrap();
        }
        let ran = kraftlens(["compare", arg(folder.path()), "-o", "json"]);
        let report: serde_json::Value = serde_json::from_str(&ran.out).unwrap();
        let at_stake = &report["clusters"][0]["atStake"];
        assert_eq!(at_stake["empty"].as_array().map_or(&[][..], |all| all.as_slice()), empty, "{}", ran.out);
        let short = kraftlens(["info", arg(folder.path())]);
        assert_eq!(short.out.starts_with("Start node 1 first"), !empty.is_empty(), "{}", short.out);
    }
}
