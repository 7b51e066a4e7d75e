//! The batches and records of every sample file, compared with what Kafka's own classes read.

use crate::support::{files, samples, trees};
use kraftlens::internal::base::error::ErrorKind;
use kraftlens::internal::base::ids::{Epoch, NodeId, Offset};
use kraftlens::internal::base::problem::{Defects, Severity};
use kraftlens::internal::log::{FileKind, Log, LogOptions};
use serde_json::Value;
use std::path::Path;

#[test]
fn batches_and_record_offsets_match_kafka() {
    let mut batches = 0;
    for file in files("records.jsonl") {
        let log = Log::open(&file.sample, &LogOptions::default()).unwrap();
        let mut found = Vec::new();
        let mut defects = Defects::default();
        for batch in log.batches() {
            assert!(batch.is_trusted());
            batch.check_frames(&mut defects);
            let h = &batch.header;
            found.push(format!(
                "batch {} to {} epoch {} at {} size {} control {} codec {} crc {} count {}",
                h.base_offset,
                h.last_offset(),
                h.epoch,
                h.max_timestamp,
                h.length,
                h.is_control(),
                h.codec(),
                h.crc,
                h.record_count
            ));
            for record in batch.records() {
                let record = record.unwrap();
                found.push(format!("record {} at {}", record.offset, record.timestamp));
                let reread = log.record(record.reference).unwrap();
                assert_eq!(reread.value, record.value);
                assert_eq!(reread.offset, record.offset);
                assert_eq!(log.batch_of_record(record.reference).unwrap().index, batch.index);
            }
        }
        let expected: Vec<_> = file.text().lines().map(line).collect();
        assert_eq!(found, expected, "{}", file.name());
        assert!(defects.is_empty(), "{}", file.name());
        batches += log.batch_count();
    }
    assert!(batches > 1000, "{batches} batches in all samples");
}

fn line(line: &str) -> String {
    let json: Value = serde_json::from_str(line).unwrap();
    let text = |name: &str| json[name].as_str().unwrap().to_owned();
    if json.get("batch").is_none() {
        return format!("record {} at {}", json["offset"], json["timestamp"]);
    }
    assert_eq!(json["valid"], true);
    format!(
        "batch {} to {} epoch {} at {} size {} control {} codec {} crc {} count {}",
        json["batch"],
        json["lastOffset"],
        json["epoch"],
        json["timestamp"],
        json["size"],
        json["control"],
        text("codec"),
        json["crc"],
        json["count"]
    )
}

#[test]
fn sample_dirs_have_no_damage() {
    for tree in trees() {
        let log = Log::open(&tree.sample, &LogOptions::default()).unwrap();
        let worst = log.defects().max_severity();
        assert!(worst <= Some(Severity::Info), "{}: {:?}", tree.name(), log.defects().stored());
    }
}

#[test]
fn dir_of_nodes_lists_its_metadata_dirs() {
    let nodes = samples().join("kafka-4.4.0-dynamic");
    let found =
        crate::assessed::evidence(std::slice::from_ref(&nodes), &[]).clusters.remove(0).nodes;
    let names: Vec<_> =
        found.iter().map(|node| node.log.dir().unwrap().strip_prefix(&nodes).unwrap()).collect();
    let expected = [
        "broker-1/d1/__cluster_metadata-0",
        "controller-3001/__cluster_metadata-0",
        "controller-3002/__cluster_metadata-0",
        "controller-3003/__cluster_metadata-0",
    ];
    assert_eq!(names, expected.map(Path::new));
    let error = Log::open(&nodes, &LogOptions::default()).unwrap_err();
    assert!(
        matches!(error.kind(), ErrorKind::MultipleMetadataDirs { dirs, .. } if dirs.len() == 4)
    );
}

#[test]
fn node_dir_gives_state_and_identity() {
    let node = samples().join("kafka-4.3.1-dynamic/controller-3001");
    let log = Log::open(&node, &LogOptions::default()).unwrap();
    let snapshot = log.snapshot().unwrap();
    let kind = FileKind::Snapshot { snapshot_end: Offset(9012), epoch: Epoch(2) };
    assert_eq!(snapshot.kind, kind);
    assert_eq!(log.first_applied_offset(), Offset(9012));
    assert_eq!(log.end_offset(), Some(Offset(9017)));
    let bases: Vec<_> = log.segments().iter().map(|s| s.kind).collect();
    let base = |base| FileKind::Segment { base_offset: Offset(base) };
    assert_eq!(bases, [base(4635), base(6570)]);
    let side = log.side_files();
    assert_eq!(side.meta_properties.as_ref().unwrap().node_id, Some(NodeId(3001)));
    assert_eq!(side.quorum_state.as_ref().unwrap().leader_epoch, Epoch(2));
    let deleted = log.ignored_files().iter().filter(|p| p.reason == "to be deleted").count();
    assert_eq!(deleted, 13);
}

#[test]
fn data_topic_log_is_rejected() {
    let dir = samples().join("kafka-3.3.2-static/broker-1/d1/orders-1");
    for path in [dir.clone(), dir.join("00000000000000000000.log")] {
        let error = Log::open(&path, &LogOptions::default()).unwrap_err();
        assert!(matches!(error.kind(), ErrorKind::NotMetadata { .. }), "{error}");
    }
}
