//! Directories with which a node does not come up, or not with all of its state. What Kafka does with each was
//! seen with the classes of 4.4.0: `KafkaRaftLog.createLog`, `RecordsSnapshotReader`, `FileQuorumStateStore`.

use super::{arg, json_of, kraftlens, shows};
use crate::support::{has_facts, project};

fn told(command: &str, case: &str) -> (i32, String) {
    let path = format!("tests/cases/starts/{case}");
    let all: &[&str] = if command == "info" { &["--all"] } else { &[] };
    let ran = kraftlens([&[command, &path], all].concat());
    let words = format!("{} {}", ran.out, ran.err);
    let words: Vec<_> = words.split_whitespace().collect();
    (ran.status, words.join(" "))
}

#[test]
fn what_hinders_a_start_is_told_by_verify_and_first_by_info() {
    let snapshot = "00000000000000000020-0000000001.checkpoint";
    for (case, code, file, does, cure) in [
        // NoSuchElementException: there is no lastContainedLogTimestamp.
        ("checkpoint-empty", "no-footer", snapshot, "stops-loading", &["move"][..]),
        // Opened: start 20, end 40, latest 20-1, and 5 records of the snapshot.
        ("checkpoint-without-footer", "no-footer", snapshot, "loads-part", &["__cluster_metadata-0"]),
        // The same, and 3 of the 5 records.
        ("checkpoint-cut", "no-footer", snapshot, "loads-part", &["__cluster_metadata-0"]),
        // IllegalArgumentException: Split operation is only permitted for segments with overflow.
        (
            "segment-named-too-high",
            "name-mismatch",
            "00000000000000000010.log",
            "refuses",
            &["00000000000000000008.log"],
        ),
        ("checkpoint-of-later-epoch", "snapshot-ahead", "12-0000000002.checkpoint", "drops-log", &["--at 23", "move"]),
        ("quorum-state-empty", "bad-side-file", "quorum-state", "refuses", &["move", "quorum-state"]),
        ("epochs-short", "bad-side-file", "leader-epoch-checkpoint", "refuses", &["delete", "leader-epoch-checkpoint"]),
        ("topic-id-empty", "bad-side-file", "partition.metadata", "refuses", &["delete", "partition.metadata"]),
        // Error: node ID not found.
        ("identity-empty", "bad-side-file", "meta.properties", "refuses", &["meta.properties", "node.id"]),
    ] {
        let path = format!("tests/cases/starts/{case}");
        let (verify, info) = (json_of(&["verify", &path]), json_of(&["info", &path]));
        let [start] = &verify["atStart"].as_array().unwrap()[..] else { panic!("{verify}") };
        assert_eq!(start["does"], does, "{case}");
        let first = &info["copies"][0]["problems"][0];
        assert!(shows(info["copies"][0]["headline"].as_str().unwrap(), &first["summary"]), "{info}");
        assert!(shows(start["what"].as_str().unwrap(), &first["kafka"]), "{start} {first}");
        let verified = verify["problems"].as_array().unwrap().iter().find(|problem| problem["code"] == code);
        for (command, problem) in [("info", first), ("verify", verified.expect(case))] {
            assert_eq!(problem["code"], code, "{case}");
            assert!(problem["file"].as_str().unwrap().ends_with(file), "{problem}");
            let (summary, step) = (&problem["summary"], &problem["fixes"][0]["action"]);
            assert!(has_facts(step.as_str().unwrap(), cure), "{problem}");
            // Only a node without any other way to its state gives up the directory.
            assert_eq!(problem["fixes"][0]["when"].is_string(), does == "loads-part", "{problem}");
            if code == "bad-side-file" {
                assert_eq!(
                    has_facts(summary.as_str().unwrap(), &[file, "0 bytes"]),
                    case.ends_with("empty"),
                    "{problem}"
                );
            }
            let (_, all) = told(command, case);
            assert!([summary, step, &problem["kafka"]].iter().all(|field| shows(&all, field)), "{problem}\n{all}");
        }
    }
}

#[test]
fn what_is_there_of_the_only_checkpoint_is_shown() {
    for case in ["checkpoint-without-footer", "checkpoint-cut"] {
        let (status, all) = told("info", case);
        assert_eq!(status, 1, "{all}");
        let path = format!("tests/cases/starts/{case}");
        let note = &json_of(&["info", &path])["copies"][0]["reading"]["note"];
        assert!(has_facts(note.as_str().unwrap(), &["00000000000000000020-0000000001.checkpoint", "20"]), "{note}");
        assert!(shows(&all, note), "{all}");
        assert!(all.contains("metadata.version 4.0-IV3"), "{all}");
        let verify = json_of(&["verify", &path]);
        assert!(verify["atStart"].as_array().unwrap().iter().all(|step| step["does"] == "loads-part"), "{verify}");
    }
}

#[test]
fn a_log_that_a_checkpoint_replaces_can_be_looked_at() {
    let path = project().join("tests/cases/starts/checkpoint-of-later-epoch");
    let copy = &json_of(&["info", arg(&path), "--at", "23"])["copies"][0];
    assert!(copy["offset"] == 23 && copy["epoch"] == 1, "{copy}");
    let first = &copy["problems"][0];
    assert!(first["code"] == "snapshot-ahead" && first["lostFrom"] == 12 && first["lostTo"] == 23, "{first}");
    assert!(shows(copy["headline"].as_str().unwrap(), &first["kafka"]), "{copy}");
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
    for (node, situation) in [("node-2", "never-started"), ("node-3/__cluster_metadata-0", "log-gone")] {
        let (_, rest) = ran.out.split_once(&format!("{}\n", folder.path().join(node).display())).expect(node);
        let copy = &json_of(&["info", arg(&folder.path().join(node))])["copies"][0];
        assert_eq!(copy["situation"], situation);
        assert!(shows(rest.lines().next().unwrap(), &copy["headline"]), "{}", ran.out);
    }
    assert!(!ran.out.contains("1970"), "{}", ran.out);
}

/// Brokers of the samples have their log in one of two log dirs, three levels down.
#[test]
fn no_node_is_said_to_have_lost_a_log_that_was_not_looked_for() {
    let samples = project().join("sample-snapshots");
    for path in [samples.join("kafka-4.4.0-dynamic"), samples] {
        let info = json_of(&["info", arg(&path)]);
        let copies = info["copies"].as_array().unwrap();
        for copy in copies {
            let situation = copy["situation"].as_str().unwrap();
            assert!(!["log-gone", "never-started"].contains(&situation), "{}", copy["path"]);
        }
        let broker = "broker-1/d1/__cluster_metadata-0";
        assert!(copies.iter().any(|copy| copy["path"].as_str().unwrap().ends_with(broker)), "{}", path.display());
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
    let start = &json_of(&["verify", arg(folder.path())])["atStart"][0];
    assert_eq!(start["does"], "drops-log");
    assert!(shows(&ran.out, &start["what"]), "{}", ran.out);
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
