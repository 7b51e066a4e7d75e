//! Logs of Confluent Server and AutoMQ.

use crate::cli::{arg, kraftlens};
use crate::support::builder::{cluster, config, feature, write};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, segment_name};
use std::fs;
use tempfile::TempDir;

/// A cluster with this feature, and then one more record value.
fn log_with(feature_name: &str, value: Option<&[u8]>) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let records = [cluster(), vec![feature(feature_name, 1)]].concat();
    write(dir.path(), &records);
    if value.is_some() {
        let path = dir.path().join(segment_name(Offset(0)));
        let mut bytes = fs::read(&path).unwrap();
        let time = Timestamp(1_700_000_001_000);
        let batch = BatchWriter::new(Offset(records.len() as i64), Epoch(1), time);
        batch.record(None, value).write(&mut bytes);
        fs::write(path, bytes).unwrap();
    }
    dir
}

#[test]
fn only_the_own_record_types_of_a_distribution_are_harmless() {
    // Frame version 1, type 501 as a varint, version 0, and no tagged fields.
    let own_type: &[u8] = &[1, 0xf5, 0x03, 0, 0];
    let mut newer_config = config(2, "t", "retention.ms", Some("1")).to_bytes().unwrap();
    newer_config[2] = 1;

    for (feature, value, status) in [
        ("automq.version", own_type, 0),
        ("confluent.metadata.version", own_type, 0),
        ("share.version", own_type, 2),
        ("automq.version", &newer_config[..], 2),
        ("confluent.metadata.version", &newer_config[..], 2),
    ] {
        let [before, after] = [None, Some(value)].map(|value| log_with(feature, value));
        let output = kraftlens(["diff", arg(before.path()), arg(after.path())]);
        assert_eq!(output.status, status, "{feature}: {}", output.err);
    }
}

#[test]
fn upgrades_are_predicted_only_for_apache_kafka() {
    for (feature, name) in
        [("automq.version", "AutoMQ"), ("confluent.metadata.version", "Confluent")]
    {
        let output = kraftlens(["preflight", arg(log_with(feature, None).path()), "4.0"]);
        assert!(output.status == 2 && output.err.contains(name), "{}", output.err);
    }
}
