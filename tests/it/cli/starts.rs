//! Directories with which a node does not come up, or not with all of its state. What Kafka does with each was
//! seen with the classes of 4.4.0: `KafkaRaftLog.createLog`, `RecordsSnapshotReader`, `FileQuorumStateStore`.

use super::{arg, kraftlens};
use crate::support::project;

fn told(command: &str, case: &str) -> (i32, String) {
    let path = project().join("tests/cases/starts").join(case);
    let all: &[&str] = if command == "info" { &["--all"] } else { &[] };
    let ran = kraftlens([&[command, arg(&path)], all].concat());
    let words = format!("{} {}", ran.out, ran.err);
    let words: Vec<_> = words.split_whitespace().collect();
    (ran.status, words.join(" "))
}

#[test]
fn what_hinders_a_start_is_told_by_verify_and_first_by_info() {
    for (case, words, cure) in [
        // NoSuchElementException: there is no lastContainedLogTimestamp.
        (
            "checkpoint-empty",
            "Kafka stops while it loads 00000000000000000020-0000000001.checkpoint",
            "move it out of the directory",
        ),
        // Opened: start 20, end 40, latest 20-1, and 5 records of the snapshot.
        (
            "checkpoint-without-footer",
            "Kafka silently loads what is there of 00000000000000000020-0000000001.checkpoint",
            "",
        ),
        // The same, and 3 of the 5 records.
        ("checkpoint-cut", "Kafka silently loads what is there of 00000000000000000020-0000000001.checkpoint", ""),
        // IllegalArgumentException: Split operation is only permitted for segments with overflow.
        ("segment-named-too-high", "he segment is named 10 but begins at offset 8", "to 00000000000000000008.log"),
        ("checkpoint-of-later-epoch", "Kafka deletes the whole log", "move it away"),
        ("quorum-state-empty", "uorum-state cannot be parsed: it is empty (0 bytes)", "move quorum-state away"),
        ("epochs-short", "leader-epoch-checkpoint cannot be parsed", "elete leader-epoch-checkpoint"),
        ("topic-id-empty", "partition.metadata cannot be parsed: it is empty (0 bytes)", "elete partition.metadata"),
        // Error: node ID not found.
        ("identity-empty", "meta.properties cannot be parsed: it is empty (0 bytes)", "ecreate meta.properties"),
    ] {
        for command in ["verify", "info"] {
            let (_, all) = told(command, case);
            assert!(all.contains(words), "{command} {case}: {words}\n{all}");
            assert!(all.contains(cure), "{command} {case}: {cure}\n{all}");
        }
        let (_, all) = told("info", case);
        assert!(!all.contains("Nothing is wrong"), "{case}\n{all}");
    }
}

#[test]
fn what_is_there_of_the_only_checkpoint_is_shown() {
    for case in ["checkpoint-without-footer", "checkpoint-cut"] {
        let (status, all) = told("info", case);
        assert_eq!(status, 1, "{all}");
        assert!(all.contains("objects may be missing"), "{all}");
        assert!(all.contains("metadata.version 4.0-IV3"), "{all}");
        let (_, all) = told("verify", case);
        assert!(!all.contains("refuses to start"), "{all}");
    }
}

#[test]
fn a_log_that_a_checkpoint_replaces_can_be_looked_at() {
    let path = project().join("tests/cases/starts/checkpoint-of-later-epoch");
    let ran = kraftlens(["info", "--all", arg(&path), "--at", "23"]);
    assert!(ran.out.contains("up to offset 23, epoch 1"), "{}", ran.out);
    let words: Vec<_> = ran.out.split_whitespace().collect();
    let told = words.join(" ").contains("Kafka deletes the whole log");
    assert!(told && !ran.out.contains("Nothing is wrong"), "{}", ran.out);
}

#[test]
fn nodes_without_a_log_are_told_from_folders_without_metadata() {
    let (status, all) = told("info", "log-deleted");
    assert_eq!(status, 1, "{all}");
    assert!(all.contains("missing-end"), "{all}");

    let (status, all) = told("info", "never-started");
    assert_eq!(status, 0, "{all}");
    for node in ["node-1", "node-2", "node-3"] {
        assert!(all.contains(node), "{all}");
    }

    // Until 4.3 format wrote the same for static voters and for a node that joins others.
    assert!(all.contains("quorum unknown"), "{all}");

    // The first leader is elected, and has not written what format left for it.
    let (_, all) = told("info", "nothing-written-yet");
    assert!(all.contains("from bootstrap.checkpoint"), "{all}");
}

#[cfg(unix)]
#[test]
fn nodes_without_a_log_are_told_with_those_that_have_one() {
    let starts = project().join("tests/cases/starts");
    let folder = tempfile::tempdir().unwrap();
    for (name, case) in [
        ("node-1", "nothing-written-yet"),
        ("node-2", "never-started/node-2"),
        ("node-3", "log-deleted"),
        ("node-4", "epochs-short"),
    ] {
        std::os::unix::fs::symlink(starts.join(case), folder.path().join(name)).unwrap();
    }
    let ran = kraftlens(["info", "--all", arg(folder.path())]);
    for (node, what) in
        [("node-2", "Formatted, but never started"), ("node-3/__cluster_metadata-0", "The metadata log is gone")]
    {
        let (_, rest) = ran.out.split_once(&format!("{}\n", folder.path().join(node).display())).expect(node);
        assert!(rest.starts_with(what), "{}", ran.out);
    }
    assert!(!ran.out.contains("1970"), "{}", ran.out);
}

/// Brokers of the samples have their log in one of two log dirs, three levels down.
#[test]
fn no_node_is_said_to_have_lost_a_log_that_was_not_looked_for() {
    let samples = project().join("sample-snapshots");
    for path in [samples.join("kafka-4.4.0-dynamic"), samples] {
        let ran = kraftlens(["info", "--all", arg(&path)]);
        for wrong in ["another node, in", "lost its log", "never started"] {
            assert!(!ran.out.contains(wrong), "{}: {wrong}", path.display());
        }
        let broker = "broker-1/d1/__cluster_metadata-0";
        assert!(ran.out.contains(broker), "{}", path.display());
    }
}

/// KafkaRaftLog.createLog drops a log whose newest snapshot, by its name, ends behind it.
#[test]
fn a_renamed_checkpoint_is_told_by_what_it_costs() {
    let sample = project().join("sample-snapshots/kafka-4.4.0-dynamic/controller-3001");
    let folder = tempfile::tempdir().unwrap();
    let copy = folder.path().join("__cluster_metadata-0");
    std::fs::create_dir(&copy).unwrap();
    for entry in std::fs::read_dir(sample.join("__cluster_metadata-0")).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        let name = name.replace("00000000000000000158-", "00000000000000000300-");
        std::fs::copy(&path, copy.join(name)).unwrap();
    }
    let ran = kraftlens(["info", "--all", arg(folder.path())]);
    let words: Vec<_> = ran.out.split_whitespace().collect();
    let words = words.join(" ");
    assert!(words.contains("Kafka deletes the whole log"), "{words}");
}

#[test]
fn an_emptied_metadata_folder_is_no_folder_that_was_not_found() {
    let node = tempfile::tempdir().unwrap();
    let metadata = node.path().join("__cluster_metadata-0");
    std::fs::create_dir(&metadata).unwrap();
    std::fs::write(metadata.join("00000000000000000000.index"), "").unwrap();
    for path in [node.path(), &metadata] {
        let ran = kraftlens(["info", "--all", arg(path)]);
        assert_eq!(ran.status, 1, "{}", ran.err);
        assert!(ran.out.contains("missing-end"), "{}", ran.out);
    }
}
