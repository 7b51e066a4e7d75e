//! Which files of a directory the state is built from, and how other files are handled.

use super::{Case, LOG, contains_all, input};
use crate::cli::{arg, kraftlens, only_cluster};
use crate::support::{copy_dir, walk};
use kraftlens::internal::base::ids::{Epoch, Offset};
use kraftlens::internal::base::problem::{Code, Severity};
use kraftlens::internal::log::FileKind;
use std::path::Path;
use std::time::SystemTime;

#[test]
fn control_records_are_no_damage() {
    let running = Case::open_log("snapshots/healthy-control-records/running");
    running.assert_no_problems();
    running.assert_provenance(273, 1, "2026-01-01T00:01:30Z");
    let snapshot = running.log.snapshot().unwrap();
    assert!(
        snapshot.last_contained_time.is_some() && snapshot.has_footer,
        "{}",
        running.context("header and footer")
    );
    assert_eq!(
        running.field("/quorum/kraft.version", "level"),
        1,
        "{}",
        running.context("kraft.version")
    );
    running.assert_children("/quorum/voters", &["1"], "one voter");
    let voter = running.fields("/quorum/voters/1");
    assert_eq!(voter["directoryId"], "pwCWj9KqQ1CAoT9D8-Vljg", "{}", running.context("voter"));
    assert_eq!(
        voter["endpoints"]["CONTROLLER"]["host"],
        "ctl-1.example",
        "{}",
        running.context("voter's host")
    );
    assert_eq!(
        voter["endpoints"]["CONTROLLER"]["port"],
        9093,
        "{}",
        running.context("voter's port")
    );
    assert_eq!(
        voter["kraftVersion"],
        serde_json::json!({"min": 0, "max": 1}),
        "{}",
        running.context("voter's range")
    );
    running.assert_children(
        "/image/features",
        &["finalized_group.version", "finalized_transaction.version", "metadataVersion"],
        "features",
    );
    assert_eq!(
        running.field("/image/features/metadataVersion", "level"),
        25,
        "{}",
        running.context("level")
    );
    running.assert_children("/image/cluster/brokers", &["1"], "brokers");
    running.assert_children("/image/cluster/controllers", &["1"], "controllers");
    running.assert_topics(&["orders"]);
    let orders = running.fields("/image/topics/byName/orders");
    assert_eq!(orders["id"], "SLv6ZqGcT4a0qgAT-nhGQQ", "{}", running.context("topic id"));
    assert_eq!(orders["partitions"], 2, "{}", running.context("partitions"));
    assert_eq!(running.state.snapshot_tally().record_count(), 13, "{}", running.context("records"));
    let controls: u64 = running.state.snapshot_tally().control().map(|c| c.1.records).sum();
    assert_eq!(controls, 4, "{}", running.context("3 control records and the footer"));
    running.assert_info_codes(&[]);
    running.assert_info_shows(&["up to offset 273", "4.0-IV3 (25)"]);
}

#[test]
fn formatted_node_reports_never_started() {
    let formatted = Case::open_log("snapshots/healthy-control-records/formatted");
    formatted.assert_no_problems();
    assert_eq!(
        formatted.state.image().provenance().offset,
        Offset(-1),
        "{}",
        formatted.context("offset")
    );
    let time = formatted.log.snapshot().unwrap().last_contained_time.unwrap();
    let time = kraftlens::internal::base::text::Rfc3339(time).to_string();
    assert_eq!(time, "2026-01-01T00:00:00Z", "{}", formatted.context("time of the header"));
    formatted.assert_info_shows(&["never started", "bootstrap records"]);
}

#[test]
fn wrong_file_is_identified_by_content() {
    let metadata = "disks/wrong-file-given/__cluster_metadata-0";
    for (path, description) in [
        (format!("{metadata}/00000000000000000017.snapshot"), "producer state snapshot"),
        (format!("{metadata}/00000000000000000000.index"), "offset index"),
        (format!("{metadata}/00000000000000000000.timeindex"), "time index"),
        (format!("{metadata}/leader-epoch-checkpoint"), "leader-epoch-checkpoint"),
        (format!("{metadata}/quorum-state"), "quorum-state"),
        (format!("{metadata}/partition.metadata"), "partition.metadata"),
        ("disks/wrong-file-given/meta.properties".to_owned(), "identity"),
        ("disks/wrong-file-given/empty.log".to_owned(), "empty file"),
        ("disks/wrong-file-given/photo.png".to_owned(), "PNG"),
        ("disks/wrong-file-given/orders-0/00000000000000000000.log".to_owned(), "topic"),
    ] {
        assert_refused(&path, description);
    }
    let dir = "disks/wrong-file-given/wrong-suffix";
    let mut identified = Vec::new();
    for file in walk(&input(dir)) {
        let ran = kraftlens(["info", arg(&file)]);
        assert_eq!((ran.status, ran.out.as_str()), (2, ""), "{file:?} is refused");
        for what in ["PNG", "producer state snapshot", "quorum-state", "offset index"] {
            if ran.err.contains(&format!("a {what}")) || ran.err.contains(&format!("an {what}")) {
                identified.push(what);
            }
        }
    }
    identified.sort_unstable();
    let expected = ["PNG", "offset index", "producer state snapshot", "quorum-state"];
    assert_eq!(identified, expected, "files are identified by content, not by suffix");
    let right = Case::open(&format!("{metadata}/00000000000000000000.log"));
    right.assert_no_problems();
    right.assert_provenance(16, 1, "2026-01-01T00:00:01.250Z");
    assert_eq!(right.log.batch_count(), 6, "{}", right.context("batches"));
}

fn assert_refused(path: &str, description: &str) {
    for command in ["info", "records", "tree"] {
        let ran = kraftlens([command, arg(&input(path))]);
        assert_eq!(ran.status, 2, "{path}: {command} refuses it: {}", ran.err);
        assert_eq!(ran.out, "", "{path}: {command} shows nothing of it");
        assert!(
            ran.err.contains(description),
            "{path}: {command} says {description:?}: {}",
            ran.err
        );
        assert!(!ran.err.contains("corrupt"), "{path}: it is not corrupt");
        assert!(
            contains_all(&ran.err, &["help: ", LOG]),
            "{path}: a hint points to the log: {}",
            ran.err
        );
    }
}

#[test]
fn reading_changes_no_file() {
    let dir = tempfile::tempdir().unwrap();
    let node = dir.path().join("node");
    copy_dir(&input("segments/three-segments-two-snapshots/node"), &node);
    let expected = kraftlens(["info", arg(&node)]);
    assert_eq!(expected.status, 0, "it opens");
    let lock = std::fs::File::create(node.join(".lock")).unwrap();
    lock.lock().unwrap();
    let before = contents(&node);
    let locked = kraftlens(["info", arg(&node)]);
    assert_eq!((locked.status, &locked.out), (0, &expected.out), "a lock changes nothing");
    assert_eq!(contents(&node), before, "reading modifies no file");
    for path in walk(&node) {
        set_read_only(&path);
    }
    let read_only = kraftlens(["info", arg(&node)]);
    assert_eq!(
        (read_only.status, &read_only.out),
        (0, &expected.out),
        "read-only files can be read"
    );
}

fn contents(dir: &Path) -> Vec<(std::path::PathBuf, Vec<u8>, SystemTime)> {
    walk(dir)
        .into_iter()
        .map(|path| {
            let changed = std::fs::metadata(&path).unwrap().modified().unwrap();
            let bytes = std::fs::read(&path).unwrap();
            (path, bytes, changed)
        })
        .collect()
}

fn set_read_only(path: &Path) {
    let mut permissions = std::fs::metadata(path).unwrap().permissions();
    permissions.set_readonly(true);
    std::fs::set_permissions(path, permissions).unwrap();
}

#[test]
fn dir_is_snapshot_plus_later_log() {
    let node = Case::open("segments/three-segments-two-snapshots/node");
    let dir = Case::open_log("segments/three-segments-two-snapshots/node");
    for case in [&node, &dir] {
        case.assert_no_problems();
        case.assert_provenance(20, 2, "2026-01-01T00:00:03.250Z");
        let snapshot = case.log.snapshot().unwrap().kind;
        let used = FileKind::Snapshot { snapshot_end: Offset(16), epoch: Epoch(2) };
        assert_eq!(snapshot, used, "{}", case.context("snapshot that is used"));
        let ignored: Vec<_> = case
            .log
            .ignored_files()
            .iter()
            .filter(|p| p.kind == "checkpoint")
            .map(|p| (p.path.file_name().unwrap().to_str().unwrap(), p.reason.as_str()))
            .collect();
        let older =
            ("00000000000000000008-0000000001.checkpoint", "older than the snapshot in use");
        assert_eq!(ignored, [older], "{}", case.context("ignored snapshot"));
        assert_eq!(
            case.log.first_applied_offset(),
            Offset(16),
            "{}",
            case.context("segments 0 and 8 are not applied")
        );
        case.assert_children("/image/cluster/brokers", &["1", "2"], "brokers");
        assert_eq!(
            case.field("/image/cluster/brokers/1", "epoch"),
            5,
            "{}",
            case.context("broker 1")
        );
        assert_eq!(
            case.field("/image/cluster/brokers/2", "epoch"),
            12,
            "{}",
            case.context("broker 2")
        );
        case.assert_children("/image/cluster/controllers", &["1"], "controllers");
        case.assert_topics(&["audit", "orders"]);
        let orders = case.fields("/image/topics/byName/orders/0");
        for (key, value) in [("replicas", vec![1, 2]), ("isr", vec![1, 2])] {
            assert_eq!(orders[key], serde_json::json!(value), "{}", case.context(key));
        }
        for (key, value) in [("leader", 1), ("leaderEpoch", 0), ("partitionEpoch", 1)] {
            assert_eq!(orders[key], value, "{}", case.context(key));
        }
        case.assert_children("/image/configs", &["TOPIC:orders"], "configs");
        let retention = case.kafka_text("/image/configs/TOPIC:orders/retention.ms");
        assert_eq!(retention.trim(), "7200000", "{}", case.context("retention.ms"));
        let epochs = case.field("/files/leader-epoch-checkpoint", "epochs");
        let expected =
            serde_json::json!([{"epoch": 1, "startOffset": 0}, {"epoch": 2, "startOffset": 11}]);
        assert_eq!(epochs, expected, "{}", case.context("leader epochs"));
        assert_eq!(case.field("/files/meta.properties", "nodeId"), 1, "{}", case.context("node"));
        let cluster = case.field("/files/meta.properties", "clusterId");
        assert_eq!(cluster, "XuKV9HAAQNGKQ3zEPwcnPw", "{}", case.context("cluster"));
        case.assert_info_codes(&[]);
        case.assert_info_shows(&["up to offset 20, epoch 2", "older than the snapshot in use"]);
    }
}

#[test]
fn single_segment_has_only_a_note_about_the_earlier_ones() {
    let segment =
        |base: u64| format!("segments/three-segments-two-snapshots/node/{LOG}/{base:020}.log");
    let first = Case::open(&segment(0));
    first.assert_no_problems();
    first.assert_provenance(7, 1, "2026-01-01T00:00:00.500Z");
    for base in [8, 16] {
        // Each has a record for a topic that an earlier segment created.
        let case = Case::open(&segment(base));
        let note = case.sole_problem(Code::PartialLog, Severity::Info);
        let offsets = note.lost.as_ref().and_then(|lost| lost.first_and_last_offset);
        assert_eq!(offsets.map(|(first, last)| (first.0, last.0 + 1)), Some((0, base as i64)));
        case.assert_info_shows(&["metadata.version unknown"]);
    }
}

#[test]
fn log_with_deleted_old_segments_is_complete() {
    let case = Case::open("segments/old-segments-deleted/node");
    case.assert_no_problems();
    case.assert_provenance(57_054_846, 12, "2026-01-01T00:00:30Z");
    let base = FileKind::Snapshot { snapshot_end: Offset(57_054_787), epoch: Epoch(12) };
    assert_eq!(case.log.snapshot().unwrap().kind, base, "{}", case.context("checkpoint"));
    assert_eq!(case.state.log_tally().record_count(), 60, "{}", case.context("log records"));
    let no_ops = case.state.log_tally().metadata().find(|(key, _)| *key == 20).unwrap().1;
    assert_eq!(no_ops.records, 58, "{}", case.context("NoOp records"));
    assert_eq!(
        case.field("/image/features/metadataVersion", "level"),
        21,
        "{}",
        case.context("level")
    );
    case.assert_children("/image/cluster/brokers", &["1", "2", "3"], "brokers");
    for (broker, epoch) in [(1, 56_964_788), (2, 56_964_789), (3, 56_964_790)] {
        let path = format!("/image/cluster/brokers/{broker}");
        assert_eq!(case.field(&path, "epoch"), epoch, "{}", case.context(&path));
    }
    case.assert_children("/image/cluster/controllers", &["101", "102", "103"], "controllers");
    case.assert_topics(&["orders"]);
    case.assert_children("/image/topics/byName/orders", &["0", "1", "id", "name"], "partitions");
    let isr = case.field("/image/topics/byName/orders/1", "isr");
    assert_eq!(isr, serde_json::json!([2, 3, 1]), "{}", case.context("isr set at 57054807"));
    let set = case.field("/image/topics/byName/orders/1", "originOffset");
    assert_eq!(set, 57_054_807, "{}", case.context("origin of that isr"));
    case.assert_children("/image/configs", &["BROKER"], "no topic config is left");
    let threads = case.kafka_text("/image/configs/BROKER/log.cleaner.threads");
    assert_eq!(threads.trim(), "2", "{}", case.context("cluster default"));
    assert_eq!(
        case.kafka_text("/image/producerIds/nextProducerId").trim(),
        "412000",
        "{}",
        case.context("producer id")
    );
    assert_eq!(
        case.field("/quorum/kraft.version", "level"),
        0,
        "{}",
        case.context("kraft.version")
    );
    case.assert_info_codes(&[]);
    case.assert_info_shows(&["Log offsets 57054787-", "node 102"]);
}

#[test]
fn log_start_above_zero_needs_covering_snapshot() {
    let a = Case::open_log("segments/log-starts-above-zero/a");
    a.assert_problems(Severity::Error, &[(Code::NoBaseSnapshot, 100)]);
    a.assert_problems(Severity::Warning, &[]);
    a.assert_topics(&["late"]);
    a.assert_children("/image/configs", &["BROKER"], "the broker default");
    a.assert_info_codes(&["state-before-unknown"]);
    a.assert_info_shows_error(&["before offset 100", "metadata.version unknown"]);

    let b = Case::open_log("segments/log-starts-above-zero/b");
    b.assert_problems(Severity::Error, &[(Code::NoBaseSnapshot, 100)]);
    let hole = b.problems(Severity::Error)[0].lost.as_ref().unwrap();
    assert_eq!(hole.record_count, Some(50), "{}", b.context("how many are missing"));
    assert_eq!(
        hole.first_and_last_offset,
        Some((Offset(50), Offset(99))),
        "{}",
        b.context("which are missing")
    );
    let kafka = b.problems(Severity::Error)[0].kafka_behavior.as_deref().unwrap();
    assert!(
        contains_all(kafka, &["would ignore", "refuse to start"]),
        "{}",
        b.context("what Kafka does")
    );
    b.assert_info_codes(&["state-before-unknown"]);
    b.assert_info_shows_error(&[" 50-99 "]);

    let c = Case::open_log("segments/log-starts-above-zero/c");
    c.assert_no_problems();
    c.assert_provenance(119, 1, "2026-01-01T00:00:01.500Z");
    c.assert_topics(&["late", "orders"]);
    for (key, value) in [("leader", 1), ("leaderEpoch", 1), ("partitionEpoch", 4)] {
        let found = c.field("/image/topics/byName/orders/0", key);
        assert_eq!(found, value, "{}", c.context(key));
    }
    c.assert_info_codes(&[]);
    c.assert_info_shows(&[]);

    let d = Case::open_log("segments/log-starts-above-zero/d");
    let ahead = d.sole_problem(Code::SnapshotAhead, Severity::Info);
    assert!(ahead.summary.contains("120-139"), "{}", d.context("only in the snapshot"));
    assert!(
        ahead.kafka_behavior.as_deref().unwrap().contains(" 140"),
        "{}",
        d.context("where Kafka restarts the log")
    );
    assert_eq!(
        only_cluster(&["verify", arg(&input(&d.name))])["copies"][0]["atStart"][0]["effect"],
        "drops-log"
    );
    let p = d.state.image().provenance();
    assert_eq!((p.offset, p.epoch), (Offset(139), Epoch(2)), "{}", d.context("state as of"));
    d.assert_topics(&["late", "newest", "orders"]);
    d.assert_info_shows(&["up to offset 139, epoch 2"]);
}

#[test]
fn snapshot_inside_batch_applies_only_later_records() {
    let case = Case::open_log("snapshots/ends-inside-a-batch");
    let inside = case.sole_problem(Code::SnapshotInsideBatch, Severity::Info);
    assert!(contains_all(&inside.summary, &["105", "100-109"]), "{}", case.context("which batch"));
    assert_eq!(case.batch_position(inside), 171, "{}", case.context("its position"));
    let p = case.state.image().provenance();
    assert_eq!(p.offset, Offset(110), "{}", case.context("state as of"));
    let payments = case.fields("/image/topics/byName/payments/0");
    assert_eq!(payments["leaderEpoch"], 2, "{}", case.context("104 is not applied twice"));
    assert_eq!(payments["partitionEpoch"], 2, "{}", case.context("104 is not applied twice"));
    let orders = case.fields("/image/topics/byName/orders");
    assert_eq!(orders["id"], "Vccn4kUwQGWw029DSg_b4g", "{}", case.context("the new topic"));
    assert_eq!(orders["partitions"], 1, "{}", case.context("its partition"));
    let policy = case.kafka_text("/image/configs/TOPIC:orders/cleanup.policy");
    assert_eq!(policy.trim(), "compact", "{}", case.context("its config"));
    let retention = case.kafka_text("/image/configs/TOPIC:payments/retention.ms");
    assert_eq!(retention.trim(), "3000", "{}", case.context("105 is applied"));
    case.assert_children("/image/clientQuotas", &["user(alice)"], "quotas");
    let quota = case.names("/image/clientQuotas/user(alice)");
    assert_eq!(quota.len(), 1, "{}", case.context("one quota"));
    let quota = case.field(&format!("/image/clientQuotas/user(alice)/{}", quota[0]), "value");
    assert_eq!(quota, 1024.0, "{}", case.context("quota of alice"));
    case.assert_info_shows_error(&["snapshot-inside-batch"]);
}
