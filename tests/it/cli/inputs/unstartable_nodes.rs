//! Directories with which a node fails to start, or starts with only part of its state. Kafka's
//! behavior on each was observed with the classes of 4.4.0: `KafkaRaftLog.createLog`,
//! `RecordsSnapshotReader`, `FileQuorumStateStore`.

use crate::cli::{arg, codes, items, kraftlens, only_cluster, problems, run_json, shows, steps};
use crate::support::{case, has_facts, project};

fn verbose_info(name: &str) -> String {
    kraftlens(["info", "-v", arg(&case(&format!("disks/one-damaged-file/{name}")))]).out
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn startup_blocker_comes_first_with_repair() {
    const SNAPSHOT: &str = "00000000000000000020-0000000001.checkpoint";
    const LOG: &str = "__cluster_metadata-0";
    let later = "12-0000000002.checkpoint";
    for (name, code, file, effect, moved) in [
        // NoSuchElementException: there is no lastContainedLogTimestamp.
        ("checkpoint-empty", "no-footer", SNAPSHOT, "fails-loading", Some(SNAPSHOT)),
        // Kafka opens it: log start 20, log end 40, latest snapshot 20-1, and 5 records read from
        // the snapshot.
        ("checkpoint-without-footer", "no-footer", SNAPSHOT, "loads-partial-snapshot", Some(LOG)),
        // The same, but only 3 of the 5 records are read.
        ("checkpoint-cut", "no-footer", SNAPSHOT, "loads-partial-snapshot", Some(LOG)),
        // IllegalArgumentException: Split operation is only permitted for segments with overflow.
        (
            "segment-named-too-high",
            "name-mismatch",
            "10.log",
            "refuses",
            Some("00000000000000000008.log"),
        ),
        ("checkpoint-of-later-epoch", "snapshot-ahead", later, "drops-log", None),
        ("quorum-state-empty", "bad-side-file", "quorum-state", "refuses", Some("quorum-state")),
        (
            "epochs-short",
            "bad-side-file",
            "leader-epoch-checkpoint",
            "refuses",
            Some("leader-epoch-checkpoint"),
        ),
        (
            "topic-id-empty",
            "bad-side-file",
            "partition.metadata",
            "refuses",
            Some("partition.metadata"),
        ),
        // Error: node ID not found.
        ("identity-empty", "bad-side-file", "meta.properties", "refuses", None),
    ] {
        let path = case(&format!("disks/one-damaged-file/{name}"));
        for command in ["info", "verify"] {
            let cluster = only_cluster(&[command, arg(&path)]);
            let text = kraftlens([command, arg(&path)]).out;
            let (first, [event]) = (problems(&cluster)[0], items(&cluster["copies"][0]["atStart"]))
            else {
                panic!("{cluster}")
            };
            assert!(
                first["code"] == code && first["effect"] == effect && event["effect"] == effect,
                "{cluster}"
            );
            assert!(first["file"].as_str().unwrap().ends_with(file), "{first}");
            // `verify` begins with a count of the problems.
            let headline =
                text.lines().find(|line| command == "info" || line.starts_with("error["));
            assert!(shows(headline.unwrap(), &first["summary"]), "{text}");
            // `info` leaves out the evidence if the steps fill its screen.
            assert!(command == "info" || shows(&text, &first["kafka"]), "{text}");
            if code == "bad-side-file" {
                assert_eq!(has_facts(&text, &[file, "0 bytes"]), name.ends_with("empty"), "{text}");
            }
            let [step] = steps(&cluster, if moved.is_some() { "edit" } else { "fix" })[..] else {
                panic!("{cluster}")
            };
            let edit = &step["action"]["edit"];
            // The text gives the condition of a guarded step once, before all steps.
            let summary = step["summary"].as_str().unwrap();
            let instruction = summary.rsplit("after it stopped, ").next().unwrap();
            // A check before the step may have had the other conditions.
            let start = instruction.find("as the Kafka user").unwrap_or_default();
            let instruction = instruction[start..].into();
            if command == "verify" && moved.is_some() {
                // The paths of an edit are in the shell line below the step.
                let target = edit.get("to").unwrap_or(&edit["paths"][0]);
                let mut moves = text.lines().filter(|line| line.contains(" mv "));
                assert!(moves.any(|line| shows(line, target)), "{text}");
            } else if file == later {
                // `recover` is the way here, so the steps by hand are one flag away.
                let verbose = kraftlens(["audit", "-v", arg(&path)]).out;
                assert!(shows(&text, &"kraftlens recover".into()), "{text}");
                assert!(shows(&verbose, &instruction), "{verbose}");
            } else if text.contains("For the remaining steps, run") {
                // They do not fit on one screen with the rows that identify the files.
                let verbose = kraftlens(["info", "-v", arg(&path)]).out;
                assert!(shows(&verbose, &instruction), "{verbose}");
            } else {
                assert!(shows(&text, &instruction), "{text}");
            }
            let Some(moved) = moved else {
                // Only the operator knows whether the snapshot came from a leader, or which id the
                // node had.
                let advice = if file == later { ["--at 23", "move"] } else { [file, "node.id"] };
                assert!(has_facts(step["summary"].as_str().unwrap(), &advice), "{step}");
                continue;
            };
            assert!(
                edit.get("to").unwrap_or(&edit["paths"][0]).as_str().unwrap().ends_with(moved),
                "{step}"
            );
            // The whole log may be discarded only if a leader has all of it.
            assert!(
                moved != LOG
                    || step["onlyIf"]["kind"] == "leader-has" && step["onlyIf"]["offset"] == 39,
                "{step}"
            );
        }
    }
}

#[test]
fn readable_part_of_only_snapshot_is_shown() {
    for name in ["checkpoint-without-footer", "checkpoint-cut"] {
        let text = verbose_info(name);
        assert!(
            has_facts(&text, &["Note", "00000000000000000020-0000000001.checkpoint", "20"]),
            "{text}"
        );
        assert!(text.contains("metadata.version 4.0-IV3"), "{text}");
    }
}

#[test]
fn log_replaced_by_snapshot_is_readable() {
    let cluster = only_cluster(&[
        "info",
        arg(&case("disks/one-damaged-file/checkpoint-of-later-epoch")),
        "--at",
        "23",
    ]);
    let node = &cluster["copies"][0];
    let first = problems(&cluster)[0];
    assert!(node["offset"] == 23 && node["epoch"] == 1, "{node}");
    assert!(
        first["code"] == "snapshot-ahead"
            && first["firstOffset"] == 12
            && first["lastOffset"] == 23,
        "{first}"
    );
}

#[test]
fn lost_log_differs_from_unwritten_log() {
    for (name, situation, expected, facts) in [
        ("log-deleted", "log-gone", &["missing-end"][..], &[][..]),
        // Until 4.3, `format` wrote the same files for static voters and for a node that joins an
        // existing quorum.
        ("never-started", "never-started", &[], &["node-1", "node-2", "node-3", "quorum unknown"]),
        // The first leader is elected, but has not written the bootstrap records yet.
        ("nothing-written-yet", "awaiting-leader", &[], &["from bootstrap.checkpoint"]),
    ] {
        let cluster =
            only_cluster(&["info", arg(&case(&format!("disks/one-damaged-file/{name}")))]);
        let text = verbose_info(name);
        assert!(cluster["situation"] == situation && codes(&cluster) == expected, "{cluster}");
        assert!(
            facts.iter().all(|fact| shows(&text, &(*fact).into())) && !text.contains("1970"),
            "{text}"
        );
    }
}

#[test]
fn nodes_without_log_are_listed() {
    let dir = tempfile::tempdir().unwrap();
    let nodes = ["nothing-written-yet", "never-started/node-2", "log-deleted", "epochs-short"];
    for (id, name) in (1..).zip(nodes) {
        std::os::unix::fs::symlink(
            case("disks/one-damaged-file").join(name),
            dir.path().join(format!("node-{id}")),
        )
        .unwrap();
    }
    let answer = run_json(&["info", arg(dir.path())]);
    let text = kraftlens(["info", "-v", arg(dir.path())]).out;
    assert!((1..=4).all(|id| text.contains(arg(&dir.path().join(format!("node-{id}"))))), "{text}");
    let found: Vec<&str> = items(&answer["clusters"]).iter().flat_map(codes).collect();
    assert!(found.contains(&"missing-end") && found.contains(&"bad-side-file"), "{found:?}");
    assert!(!text.contains("1970"), "{text}");
}

/// The sample brokers have their metadata log in one of two log directories, three levels down.
#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn unsearched_log_is_not_reported_lost() {
    let samples = project().join("sample-snapshots");
    for path in [samples.join("kafka-4.4.0-dynamic"), samples] {
        let info = run_json(&["info", arg(&path)]);
        let nodes =
            || items(&info["clusters"]).iter().flat_map(|cluster| items(&cluster["copies"]));
        for node in nodes() {
            // A snapshot's offset is in its name, and this one was renamed.
            let is_renamed = node["path"].as_str().unwrap().ends_with("/after.checkpoint");
            assert_eq!(node["offset"].is_null(), is_renamed, "{}", node["path"]);
        }
        let broker = "broker-1/d1/__cluster_metadata-0";
        assert!(
            nodes().any(|node| node["path"].as_str().unwrap().ends_with(broker)),
            "{}",
            path.display()
        );
    }
}

/// KafkaRaftLog.createLog drops the log if the newest snapshot's file name has an offset after the
/// end of the log.
#[test]
fn renamed_snapshot_reports_its_effect() {
    let sample = project().join("sample-snapshots/kafka-4.4.0-dynamic/controller-3001");
    let dir = tempfile::tempdir().unwrap();
    let copy = dir.path().join("__cluster_metadata-0");
    std::fs::create_dir(&copy).unwrap();
    for entry in std::fs::read_dir(sample.join("__cluster_metadata-0")).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_name().unwrap().to_str().unwrap();
        let name = name.replace("00000000000000000158-", "00000000000000000300-");
        std::fs::copy(&path, copy.join(name)).unwrap();
    }
    let ran = kraftlens(["info", arg(dir.path())]);
    let start = &only_cluster(&["verify", arg(dir.path())])["copies"][0]["atStart"][0];
    assert_eq!(start["effect"], "drops-log");
    assert!(shows(&ran.out, &start["summary"]), "{}", ran.out);
}

#[test]
fn empty_metadata_dir_reports_missing_log() {
    let node = tempfile::tempdir().unwrap();
    let metadata = node.path().join("__cluster_metadata-0");
    std::fs::create_dir(&metadata).unwrap();
    std::fs::write(metadata.join("00000000000000000000.index"), "").unwrap();
    for path in [node.path(), &metadata] {
        assert_eq!(codes(&only_cluster(&["info", arg(path)])), ["missing-end"]);
    }
}
