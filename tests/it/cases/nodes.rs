//! Log directories: which node they belong to, and what they lack.

use super::input;
use crate::cli::{arg, codes, kraftlens, only_cluster};
#[test]
fn log_dir_cases_report_expected_codes() {
    for (case, expected) in [
        ("disks/in-the-wrong-machines/controller-5", &["replaced-voter-directory"][..]),
        ("disks/in-the-wrong-machines/controller-6", &["replaced-voter-directory"]),
        ("disks/in-the-wrong-machines/broker-21", &["foreign-log-directory"]),
        ("disks/in-the-wrong-machines/controller-4", &[]),
        ("quorum/two-of-three-run-and-none-leads/node-0", &["replaced-voter-directory"]),
        ("quorum/two-of-three-run-and-none-leads/node-2", &[]),
        ("disks/topic-named-cluster-metadata/node-1", &["reserved-topic"]),
        ("disks/metadata-log-missing/without-its-log", &["missing-end"]),
        ("disks/metadata-log-missing/just-formatted", &[]),
        ("disks/nested-log-dirs/collected", &[]),
        ("disks/nested-log-dirs/no-identity", &["no-identity"]),
    ] {
        for command in ["verify", "audit"] {
            let mut cluster = only_cluster(&[command, arg(&input(case))]);
            cluster["problems"].as_array_mut().unwrap().retain(|cause| cause["scope"] != "state");
            assert_eq!(codes(&cluster), expected, "{command} {case}");
        }
    }
}

/// A directory that never was a log directory is a usage error, not a broken node.
#[test]
fn unrelated_dir_is_usage_error() {
    let dir = tempfile::tempdir().unwrap();
    // With only lost+found, it is a new, unformatted disk.
    for (name, status) in [("lost+found", 1), ("photos", 2)] {
        std::fs::create_dir(dir.path().join(name)).unwrap();
        assert_eq!(kraftlens(["verify", arg(dir.path())]).status, status, "{name}");
    }
}

#[test]
fn shutdown_is_clean_only_if_the_last_node_closed_its_files() {
    for (variant, how) in [
        ("left-running", "unfinished"),
        ("left-running/n3", "unfinished"),
        ("all-stopped", "clean"),
    ] {
        let path = input("brokers/last-node-left-running").join(variant);
        let answer = only_cluster(&["audit", arg(&path)]);
        assert_eq!(answer["how"], how, "{variant}");
        assert!(crate::cli::codes(&answer).is_empty(), "{variant}");
    }
}
