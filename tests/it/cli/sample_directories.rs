//! Whichever directory of the samples a newcomer tries, the answer makes sense.

use super::{arg, codes, items, kraftlens, only_cluster, run_json};
use crate::support::{copy_dir, has_facts, is_data_partition, samples, subdirs, sweep, walk};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

fn has_only_configs(dir: &Path) -> bool {
    dir.ends_with("server-properties") || dir.ends_with("static-configs-by-draft/properties")
}

/// The paths that each have one cluster, as the READMEs of the samples describe them.
fn cluster_dirs() -> Vec<PathBuf> {
    let variants = samples().join("marked-controllers");
    let mut dirs = subdirs(&samples());
    dirs.retain(|dir| *dir != variants && !has_only_configs(dir));
    dirs.extend(subdirs(&variants));
    // Two clusters wrote each of these. Of several states of a node, the rules judge the newest.
    let fork = samples().join("decommissioned-by-fork");
    let draft = samples().join("static-configs-by-draft");
    dirs.retain(|dir| *dir != fork && *dir != draft);
    dirs.extend([fork.join("after"), fork.join("dynamic-restarted")]);
    dirs.extend([draft.join("after"), draft.join("validator-only")]);
    // The two loose snapshots count as one more cluster, whose state is the later one.
    dirs.push(samples().join("after.checkpoint"));
    dirs
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn info_answers_for_every_directory() {
    let files = walk(&samples());
    let mut dirs: BTreeSet<&Path> =
        files.iter().flat_map(|file| file.ancestors().skip(1)).collect();
    dirs.retain(|dir| dir.starts_with(samples()));

    for dir in sweep::one_in(12, dirs) {
        let ran = kraftlens(["info", arg(dir)]);
        if is_data_partition(dir) {
            assert_eq!(ran.status, 2, "{dir:?}");
            assert!(ran.err.contains("\nhelp: "), "{}", ran.err);
            continue;
        }
        assert_eq!(ran.status, 0, "{dir:?}: {}", ran.err);
        assert!(ran.out.lines().count() <= 15, "{}", ran.out);
        if has_only_configs(dir) {
            continue;
        }

        // Unrelated samples are never compared as copies of one cluster.
        let below = cluster_dirs().iter().filter(|cluster| cluster.starts_with(dir)).count();
        let answer = run_json(&["info", arg(dir)]);
        assert_eq!(items(&answer["clusters"]).len(), below.max(1), "{}", ran.out);
        assert!(items(&answer["unreadable"]).is_empty(), "{}", ran.out);
    }
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn samples_have_the_same_problems_together_as_alone() {
    // These are the files of that cluster's brokers.
    let files = samples().join("server-properties");
    let read_alone = |dir: &Path| {
        if dir.ends_with("kafka-4.4.0-dynamic") {
            return only_cluster(&["info", arg(dir), arg(&files)]);
        }
        only_cluster(&["info", arg(dir)])
    };
    let alone = Vec::from_iter(cluster_dirs().iter().map(|dir| read_alone(dir)));
    let mut expected: Vec<_> = alone.iter().map(codes).collect();
    expected.sort();

    let together = run_json(&["info", arg(&samples())]);
    let mut found: Vec<_> = items(&together["clusters"]).iter().map(codes).collect();
    found.sort();

    assert_eq!(found, expected);
}

fn only_note(dir: &Path) -> String {
    let page = kraftlens(["info", arg(dir)]).out;
    let notes: Vec<&str> = page.lines().filter_map(|line| line.strip_prefix("  note: ")).collect();
    assert_eq!(notes.len(), 1, "{page}");
    notes[0].trim().to_owned()
}

/// These ran one after the other with the same cluster.id, the first one last.
const SAME_ID: [&str; 3] = ["kafka-3.9.2-static", "kafka-3.3.2-static", "kafka-4.4.0-dynamic"];

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn clusters_with_one_id_are_each_named_once() {
    let note = only_note(&samples());

    assert!(has_facts(&note, &["newest", SAME_ID[0], "older"]), "{note}");
    for name in SAME_ID {
        assert_eq!(note.matches(name).count(), 1, "{note}");
    }
}

#[test]
fn nodes_are_named_if_their_clusters_share_a_directory() {
    let dir = tempfile::tempdir().unwrap();
    let mut names = Vec::new();
    for cluster in SAME_ID {
        for node in ["controller-3001", "broker-1"] {
            let name = format!("{cluster}-{node}");
            copy_dir(&samples().join(cluster).join(node), &dir.path().join(&name));
            names.push(name);
        }
    }

    let note = only_note(dir.path());
    for name in names {
        assert_eq!(note.matches(&name).count(), 1, "{note}");
    }
}

/// Its nodes wrote the draft records, so they can read them.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn verify_predicts_no_stop_for_the_demo() {
    let ran = kraftlens(["verify", arg(&samples().join("demo"))]);

    assert_eq!(ran.status, 0, "{}", ran.out);
    assert!(!ran.out.contains("stops"), "{}", ran.out);
}
