//! The `records` command.

use crate::support::{Golden, files, has_facts, project, samples};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name};
use kraftlens::internal::record::record;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

/// Runs `records` in a directory. Returns stdout, stderr and the exit status.
fn records(dir: &Path, args: &[&str]) -> (String, String, i32) {
    let output = Command::new(env!("CARGO_BIN_EXE_kraftlens"))
        .env_clear()
        .current_dir(dir)
        .arg("records")
        .args(args)
        .output()
        .unwrap();
    (
        String::from_utf8(output.stdout).unwrap(),
        String::from_utf8(output.stderr).unwrap(),
        output.status.code().unwrap(),
    )
}

fn dump(golden: &Golden) -> String {
    let name = golden.sample.file_name().unwrap().to_str().unwrap();
    let dir = golden.sample.parent().unwrap();
    let file = format!("./{name}");
    let (out, err, status) = records(dir, &[&file, "--format", "dump-log", "--reveal"]);
    assert_eq!((err.as_str(), status), ("", 0), "{}", golden.sample.display());
    out
}

/// The lines that Kafka 4.4.0 cannot print: it knows no RegisterBrokerRecord version 5.
fn is_exempt(kafka: &str, ours: &str) -> bool {
    kafka.ends_with("skipping. Failed to deserialize record with type 0")
        && ours.contains("{\"type\":\"REGISTER_BROKER_RECORD\",\"version\":5,")
}

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn dump_log_matches_kafka() {
    let mut compared = 0;
    let mut exempt = 0;
    for golden in files("dump.txt") {
        let ours = dump(&golden);
        let kafka = golden.text();
        compared += 1;
        if ours == kafka {
            continue;
        }
        let mut left = ours.split('\n');
        let mut right = kafka.split('\n');
        loop {
            match (left.next(), right.next()) {
                (None, None) => break,
                (Some(a), Some(b)) if a == b => {}
                (Some(a), Some(b)) if is_exempt(b, a) => exempt += 1,
                (a, b) => panic!("{}:\n ours {a:?}\nkafka {b:?}", golden.sample.display()),
            }
        }
    }
    assert_eq!((compared, exempt), (58, 4));
}

#[test]
fn dir_prints_segments_and_uncovered_snapshot() {
    let files_of = |out: &str| -> Vec<String> {
        out.lines()
            .filter_map(|line| line.strip_prefix("Dumping "))
            .map(|path| path.rsplit('/').next().unwrap().to_owned())
            .collect()
    };
    // The log starts at offset 0, so no snapshot is printed.
    let dir = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let (out, err, status) = records(&dir, &["__cluster_metadata-0", "--format", "dump-log"]);
    assert_eq!(files_of(&out), ["00000000000000000000.log"]);
    assert_eq!(err, "");
    let (_, err, _) = records(&dir, &["__cluster_metadata-0", "-v"]);
    assert!(err.contains("ignored: 00000000000000000158-0000000001.checkpoint"), "{err}");
    assert_eq!(status, 0, "{err}");
    // This log starts at 900, so the snapshot is printed too.
    let dir = samples().join("codecs/zstd");
    let (out, err, _) = records(&dir, &[".", "--format", "dump-log", "-v"]);
    assert_eq!(
        files_of(&out),
        ["00000000000000000900-0000000002.checkpoint", "00000000000000000900.log"]
    );
    assert!(!err.contains("ignored"), "{err}");
}

/// Logs on which kafka-dump-log crashes with a stack trace.
const FATAL_TO_KAFKA: [&str; 14] = [
    "18-zeros",
    "bad-gzip",
    "bad-record-length",
    "control-key-short",
    "control-value-cut",
    "control-value-null",
    "count-negative",
    "count-too-high",
    "count-too-low",
    "leader-change-1",
    "record-beyond-batch",
    "record-with-leftover",
    "size-13",
    "unknown-codec",
];

#[test]
#[cfg_attr(not(feature = "exhaustive"), ignore = "slow")]
fn dump_log_matches_kafka_on_odd_logs_and_continues_after_its_crash() {
    let mut seen = BTreeSet::new();
    for entry in fs::read_dir(project().join("tests/data/dump-log")).unwrap() {
        let dir = entry.unwrap().path();
        if !dir.is_dir() {
            continue;
        }
        let name = dir.file_name().unwrap().to_str().unwrap().to_owned();
        let kafka = fs::read_to_string(dir.join("dump.txt")).unwrap();
        let file = "./00000000000000000000.log";
        let (ours, ..) = records(&dir, &[file, "--format", "dump-log", "--reveal"]);
        if name == "magic-0-and-1" {
            // The batch headers are shown, but not the records.
            let headers = kafka.lines().filter(|line| !line.starts_with("| "));
            assert!(
                ours.lines()
                    .filter(|line| !line.starts_with("kraftlens: records of magic"))
                    .eq(headers),
                "{ours}"
            );
        } else if !FATAL_TO_KAFKA.contains(&name.as_str()) {
            assert_eq!(ours, kafka, "{name}");
            assert!(!ours.contains("kraftlens: "), "{name}");
        } else {
            let more = ours.strip_prefix(&kafka);
            let more = more.unwrap_or_else(|| panic!("{name}:\n{ours}\nkafka:\n{kafka}"));
            // Of these logs, kraftlens can decode only leader-change-1. For the others it reports
            // the error.
            let count = more.matches("; kafka-dump-log ends here\n").count();
            match name.as_str() {
                "leader-change-1" => assert!(more.starts_with(" LeaderChange: {\"version\":1,")),
                "bad-gzip" => assert!(more.starts_with("kraftlens: records could not be")),
                _ => assert_eq!(count, 1, "{name}: {more}"),
            }
        }
        seen.insert(name);
    }
    assert_eq!(seen.len(), 27);
}

/// The offsets of the records in the jsonl output.
fn offsets(dir: &Path, args: &[&str]) -> Vec<i64> {
    let (out, ..) = records(dir, &[args, &["--format", "jsonl"]].concat());
    out.lines()
        .map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap())
        .filter(|line| line["kind"] == "record")
        .map(|line| line["offset"].as_i64().unwrap())
        .collect()
}

#[test]
fn records_are_chosen_by_type_object_offset_and_time() {
    let dir = samples().join("kafka-4.4.0-dynamic/controller-3001");
    let chosen = |args: &[&str]| offsets(&dir, &[&["__cluster_metadata-0"], args].concat());
    assert_eq!(chosen(&["--type", "LEADER_CHANGE"]), [0]);
    assert_eq!(chosen(&["--type", "voters,kraft_version", "--to", "2"]), [1, 2]);
    // Topic doomed is created at offset 47 with two partitions, and again at 140 with another id.
    let doomed = chosen(&["doomed", "--to", "141"]);
    // 10, 53 and 56 set a default, 55 clears the ELR of all topics, and 96 is an ACL on this one.
    assert_eq!(doomed, [10, 47, 48, 49, 50, 53, 55, 56, 78, 81, 96, 104, 140, 141]);
    assert_eq!(chosen(&["partition:doomed-0", "--to", "141"]), [47, 49, 55, 78, 104, 140, 141]);
    let by_id = ["h0c3gPOFT_u_beeZgf7pJw", "--type", "RemoveTopicRecord"];
    assert_eq!(chosen(&by_id), [104]);
    assert_eq!(chosen(&["broker:3", "--to", "30"]), [10, 13, 18, 22]);
    assert_eq!(chosen(&["controller:3002", "--to", "30"]), [2, 15]);
    assert_eq!(chosen(&["config:TOPIC:payments", "--to", "60"]), [41, 51, 52]);
    assert_eq!(chosen(&["user:alice", "--to", "100"]), [93, 95, 98, 99, 100]);
    assert_eq!(chosen(&["--from", "12", "--to", "14"]), [12, 13, 14]);
    let times = ["--from", "2026-11-30T06:04:46.613Z", "--to", "2026-11-30T06:04:46.65Z"];
    assert_eq!(chosen(&times), [12, 13, 14, 15]);
    // All records of a snapshot count as its last offset.
    let dir = samples().join("codecs/none");
    assert!(offsets(&dir, &[".", "--to", "898"]).is_empty());
    let last = offsets(&dir, &[".", "--from", "899", "--to", "899"]);
    assert!(last.len() > 10 && last.iter().all(|offset| *offset == 899));
}

#[test]
fn unknown_type_or_object_gets_suggestion() {
    let dir = samples().join("transactions");
    for (args, expected) in [
        (["--type", "PARTITON_RECORD"], "PARTITION_RECORD"),
        (["broker:x", "-v"], "broker:3"),
        (["--from", "last week"], "2026-01-01"),
        (["--from=9", "--to=8"], "--to"),
    ] {
        let (out, err, status) = records(&dir, &[&["."], &args[..]].concat());
        assert_eq!((out.as_str(), status), ("", 2));
        assert!(err.contains(expected), "{err}");
    }
}

#[test]
fn text_shows_transactions_and_names_and_folds_noops() {
    let dir = samples().join("transactions");
    let (out, ..) = records(&dir, &["."]);
    let line = |offset: &str| {
        out.lines()
            .find(|line| line.trim_start().starts_with(offset))
            .unwrap_or_else(|| panic!("{offset}: {out}"))
    };
    assert!(line("18  ").ends_with("(aborted transaction \"aborted\")"));
    assert!(line("19  ").contains("partition dropped-00.topic-000000-0  replicas=[0, 1]"));
    assert!(line("27  ").ends_with("(open transaction \"unfinished\")"));
    assert!(!line("7  ").contains("transaction"));
    assert!(out.contains("\nNoOp x 1, offset 25, 2026-01-01T00:00:02Z\n"), "{out}");
    let (out, ..) = records(&dir, &[".", "-v"]);
    assert!(out.contains("\n  25  NoOp\n"), "{out}");

    let dir = samples().join("marked-controllers/option-a");
    let (out, ..) = records(&dir, &[".", "controller:3000"]);
    assert!(out.contains("register controller 3000 decommissioned  "), "{out}");
}

#[test]
fn text_marks_damage() {
    let dir = project().join("tests/data/dump-log");
    let text = |name: &str| records(&dir.join(name), &["00000000000000000000.log"]);
    let (out, err, status) = text("bad-crc");
    assert!(out.contains("CRC wrong!\n"), "{out}");
    let (revealed, ..) = records(&dir.join("bad-crc"), &["00000000000000000000.log", "--reveal"]);
    assert!(revealed.contains("CRC wrong! stored 788759856, computed 788759857"));
    assert!(out.contains("\n? 3  config  [redacted]\n"), "{out}");
    assert!(err.contains("[crc-mismatch]"));
    assert_eq!(status, 1);
    let (out, ..) = text("undecodable");
    for part in [
        "  type 99 version 0: unknown type; 3 bytes: [redacted]",
        "  topic version 9: unknown version; 27 bytes: [redacted]",
        "  topic orders  topicId=AAAAAAAAAAAAAAAAAAAACQ  2 bytes left over: [redacted]",
        "  unregister controller 7  unknown tag 9: [redacted]",
        "  register broker version 6: unknown version; 3 bytes: [redacted]",
    ] {
        assert!(out.contains(part), "{part}\n{out}");
    }
    let (out, ..) = text("cut-batch");
    // The truncated batch repeats an earlier offset instead of the expected one, so it is reported
    // as not-a-batch.
    assert!(has_facts(&out, &["! error:", "40", "[not-a-batch]"]));
}

#[test]
fn secrets_are_shown_only_on_request() {
    let dir = samples().join("kafka-4.4.0-dynamic/controller-3001/__cluster_metadata-0");
    let golden = files("dump.txt")
        .into_iter()
        .find(|golden| golden.sample == dir.join("00000000000000000000.log"))
        .unwrap()
        .text();
    let mut secrets = Vec::new();
    for payload in golden.lines().filter_map(|line| Some(line.split_once(" payload: ")?.1)) {
        let record: serde_json::Value = serde_json::from_str(payload).unwrap();
        let data = &record["data"];
        let names: &[&str] = match record["type"].as_str().unwrap() {
            "USER_SCRAM_CREDENTIAL_RECORD" => &["salt", "storedKey", "serverKey"],
            "CONFIG_RECORD" if data["name"].as_str().unwrap().ends_with("password") => &["value"],
            _ => continue,
        };
        secrets.extend(names.iter().filter_map(|name| Some(data[name].as_str()?.to_owned())));
    }
    assert_eq!(secrets.len(), 7);
    for format in ["text", "jsonl", "dump-log"] {
        let args = [".", "--format", format];
        let (masked, ..) = records(&dir, &args);
        let (revealed, ..) = records(&dir, &[&args[..], &["--reveal"]].concat());
        assert!(masked.matches("[redacted]").count() >= secrets.len(), "{format}");
        for secret in &secrets {
            assert!(!masked.contains(secret), "{format}: {secret}");
            assert!(revealed.contains(secret), "{format}: {secret}");
        }
    }
}

/// RemoveTopicRecord has only the topic id. The name is in an older snapshot, but not in the
/// newest.
#[test]
fn deleted_topic_is_found_by_name() {
    let dir = tempfile::tempdir().unwrap();
    let id = Uuid([7; 16]);
    let time = Timestamp(1_700_000_000_000);
    let topic = record("TopicRecord", 0).set("Name", "orders").set("TopicId", id);
    for (end, topic) in [(100, Some(topic)), (101, None)] {
        let mut writer = SnapshotWriter::new(Epoch(1), time, time, &[]);
        if let Some(topic) = topic {
            writer.push(&topic.to_bytes().unwrap());
        }
        let name = format!("{end:020}-0000000001.checkpoint");
        fs::write(dir.path().join(name), writer.finish()).unwrap();
    }
    let removal = record("RemoveTopicRecord", 0).set("TopicId", id);
    let mut log = Vec::new();
    BatchWriter::new(Offset(100), Epoch(1), time)
        .record(None, Some(&removal.to_bytes().unwrap()))
        .write(&mut log);
    fs::write(dir.path().join(segment_name(Offset(100))), log).unwrap();

    let (out, err, status) = records(dir.path(), &[".", "topic:orders"]);
    assert_eq!(status, 0, "{err}");
    assert!(out.contains("remove topic orders"), "{out}");
}

#[test]
fn partitions_in_one_batch_are_named_after_their_own_topic() {
    use crate::support::builder::{T, U, partition, topic};
    let numbers = [(T, -1), (T, 10), (T, 2), (U, 3), (T, 4)];
    let mut batch = BatchWriter::new(Offset(0), Epoch(1), Timestamp(1));
    for record in [topic("a-1", T), topic("\"b-", U)]
        .into_iter()
        .chain(numbers.map(|(id, n)| partition(id, n, &[1])))
    {
        batch = batch.record(None, Some(&record.to_bytes().unwrap()));
    }
    let mut bytes = Vec::new();
    batch.write(&mut bytes);
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join(segment_name(Offset(0))), bytes).unwrap();
    let (out, ..) = records(dir.path(), &[".", "-o", "jsonl"]);
    let lines = out.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    let named: Vec<_> =
        lines.filter(|line| line["apiKey"] == 3).map(|line| line["object"].clone()).collect();
    assert_eq!(
        named,
        ["a-1--1", "a-1-10", "a-1-2", "\"b--3", "a-1-4"].map(|name| format!("partition:{name}"))
    );
}
