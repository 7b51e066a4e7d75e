//! A problem is named for what its own node or replica shows, and only if the log does not explain
//! it. `tests/judges/offline/several_nodes.py` tries many more combinations.

use crate::assessed::{assess_path, codes, find, ids};
use crate::cli::{arg, kraftlens};
use crate::recover::silent_losses::saved;
use crate::support::{copy_dir, project, unpack};
use kraftlens::internal::plan::{Action, Assessment, FileEdit};
use std::fs;
use std::path::{Path, PathBuf};

const METADATA: &str = "data/__cluster_metadata-0";

/// A healthy cluster of `tests/data/chaos`.
fn healthy(name: &str, into: &Path) -> PathBuf {
    unpack(&project().join("tests/data/chaos/healthy-clusters.tar.zst"), name, into)
}

fn nodes_kept_down(answer: &Assessment) -> Vec<i32> {
    let first_stop = answer.plan.steps.iter().find_map(|step| match &step.action {
        Action::Stop { nodes } => Some(nodes),
        _ => None,
    });
    ids(&answer.cluster, first_stop.unwrap())
}

fn files_with_extension(dir: &Path, extension: &str) -> Vec<PathBuf> {
    let mut files: Vec<_> = fs::read_dir(dir).unwrap().map(|it| it.unwrap().path()).collect();
    files.retain(|file| file.extension().is_some_and(|it| it == extension));
    files.sort();
    files
}

#[test]
fn harmless_missing_replica_is_not_hidden_by_a_harmful_one() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = healthy("dynamic/stopped", temp.path());
    fs::remove_dir_all(cluster.join("broker-4/data/orders-3")).unwrap();
    fs::remove_dir_all(cluster.join("broker-6/data/payments-0")).unwrap();

    let answer = assess_path(&cluster);
    let mut named = Vec::new();
    for cause in answer.diagnosis.actionable_causes() {
        named.extend(cause.problem.subjects.listed.iter().map(|it| it.name.as_str()));
    }
    assert_eq!(named, ["payments-0", "orders-3"]);
}

#[test]
fn loss_stands_under_a_problem_only_if_it_is_the_only_one() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = healthy("dynamic/stopped", temp.path());
    copy_dir(&cluster.join("broker-6/data/orders-0"), &cluster.join("broker-6/data/orders-99"));
    let file = cluster.join("broker-5/server.properties");
    fs::write(&file, fs::read_to_string(&file).unwrap() + "\nnum.io.threads=eight\n").unwrap();

    let text = kraftlens(["audit", arg(&cluster)]).out;
    let paragraphs: Vec<&str> = text.split("\n\n").collect();
    let with_loss: Vec<_> = paragraphs.iter().filter(|it| it.contains("could lose")).collect();
    assert_eq!(with_loss.len(), 1, "{text}");
    assert!(!with_loss[0].starts_with("error[") && !with_loss[0].starts_with("warning["), "{text}");
}

#[test]
fn do_not_start_keeps_an_empty_voter_beside_a_lost_broker() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = healthy("dynamic/killed", temp.path());
    fs::remove_dir_all(cluster.join("controller-2").join(METADATA)).unwrap();
    assert!(nodes_kept_down(&assess_path(&cluster)).contains(&2));

    // No start is safe now, because this directory would be renamed.
    copy_dir(&cluster.join("broker-6/data/orders-0"), &cluster.join("broker-6/data/orders-99"));
    let nodes = nodes_kept_down(&assess_path(&cluster));
    assert!(nodes.contains(&2) && nodes.contains(&6), "{nodes:?}");
}

#[test]
fn snapshots_with_different_names_do_not_share_a_fate() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = healthy("static-combined/stopped", temp.path());
    let mut names = Vec::new();
    for node in ["node-1", "node-2", "node-3"] {
        let newest = files_with_extension(&cluster.join(node).join(METADATA), "checkpoint");
        let newest = newest.last().unwrap();
        let mut bytes = fs::read(newest).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0x55;
        fs::write(newest, bytes).unwrap();
        names.push(newest.file_name().unwrap().to_owned());
    }
    names.sort();
    names.dedup();
    assert!(names.len() > 1);

    let answer = assess_path(&cluster);
    let count = codes(&answer).iter().filter(|code| **code == "crc-mismatch").count();
    assert_eq!(count, names.len());
}

#[test]
fn replica_that_lagged_and_was_elected_was_not_restored() {
    let drill = saved("busy/unclean");
    let answer = assess_path(drill.root());
    assert!(find(&answer, "diverged-replica").is_some());
    assert!(find(&answer, "outdated-disk").is_none());
}

#[test]
fn the_disk_with_the_foreign_cluster_id_is_blamed() {
    for (changed, other) in [("data", "data2"), ("data2", "data")] {
        let temp = tempfile::tempdir().unwrap();
        let broker = healthy("dynamic/stopped", temp.path()).join("broker-5");
        let file = broker.join(changed).join("meta.properties");
        let text = fs::read_to_string(&file).unwrap();
        fs::write(&file, text + "\ncluster.id=AAAAAAAABBBBBBBBCCCCCA\n").unwrap();

        let answer = assess_path(broker.parent().unwrap());
        let blamed = find(&answer, "identity-mismatch").unwrap().location.file.as_deref();
        assert_eq!(blamed, Some(&*file), "not {other}");
    }
}

#[test]
fn log_with_a_gap_is_fetched_again() {
    let temp = tempfile::tempdir().unwrap();
    let cluster = healthy("dynamic/stopped", temp.path());
    let dir = cluster.join("broker-4").join(METADATA);
    let segments = files_with_extension(&dir, "log");
    // Without a snapshot after it, Kafka needs every segment.
    for snapshot in files_with_extension(&dir, "checkpoint") {
        fs::remove_file(snapshot).unwrap();
    }
    fs::remove_file(&segments[1]).unwrap();

    let answer = assess_path(&cluster);
    assert!(find(&answer, "offset-gap").is_some());
    let moved_away = FileEdit::MoveAway { paths: vec![dir] };
    let mut actions = answer.plan.steps.iter().map(|step| &step.action);
    assert!(actions.any(|it| matches!(it, Action::Edit { edit, .. } if *edit == moved_away)));
}
