//! Logs without a metadata.version, preview frames, withdrawn records.

use super::{Case, contains_all};
use kraftlens::internal::base::problem::{Code, Severity};
use serde_json::Value;

#[test]
fn kafka_3_0_log_has_no_metadata_version() {
    let case = Case::open_log("records/old-formats/a-release-3-0");
    let level = case.sole_problem(Code::NoMetadataVersion, Severity::Warning);
    assert!(level.summary.contains("not recorded"), "{}", case.context("not recorded"));
    let kafka = level.kafka_behavior.as_deref().unwrap();
    assert!(
        contains_all(kafka, &["3.0-IV1", "would stop", "metadata version is unknown"]),
        "{}",
        case.context("Kafka")
    );
    let recorded = case.field("/image/features/metadataVersion", "level");
    assert_eq!(recorded, Value::Null, "{}", case.context("no level is assumed"));
    case.assert_provenance(5, 1, "2022-01-01T00:00:01Z");
    case.assert_children("/image/cluster/brokers", &["2"], "broker");
    let broker = case.fields("/image/cluster/brokers/2");
    assert_eq!(broker["epoch"], 1, "{}", case.context("epoch of broker 2"));
    assert_eq!(broker["fenced"], false, "{}", case.context("broker 2 is not fenced"));
    case.assert_topics(&["orders"]);
    let partition = case.fields("/image/topics/byName/orders/0");
    assert_eq!(partition["leader"], 2, "{}", case.context("leader"));
    let text = case.kafka_text("/image/topics/byName/orders/0");
    assert!(
        text.contains("directories=[AAAAAAAAAAAAAAAAAAAAAA]"),
        "{}",
        case.context("MIGRATING: its id")
    );
    let producer = case.kafka_text("/image/producerIds/nextProducerId");
    assert_eq!(producer.trim(), "1000", "{}", case.context("next producer id"));
    case.assert_info_shows(&[
        "metadata.version not recorded: Kafka 3.x assumes 3.0-IV1",
        "4.x controller would fail to start",
    ]);
}

#[test]
fn kafka_2_8_preview_records_are_not_applied() {
    let case = Case::open_log("records/old-formats/b-preview-2-8");
    case.assert_problems(Severity::Error, &[1, 2, 3].map(|offset| (Code::PreviewFrame, offset)));
    case.assert_problems(Severity::Warning, &[]);
    for problem in case.problems(Severity::Error) {
        assert!(
            contains_all(&problem.summary, &["2.8 preview", "upgrade"]),
            "{}",
            case.context("summary")
        );
    }
    let batches = case.log.batches().map(|b| {
        assert!(b.is_trusted(), "{}", case.context("CRCs are valid"));
        (b.header.base_offset.0, b.header.last_offset().0)
    });
    assert_eq!(
        batches.collect::<Vec<_>>(),
        [(0, 0), (1, 2), (3, 3)],
        "{}",
        case.context("batches")
    );
    case.assert_topics(&[]);
    case.assert_children("/image/cluster/brokers", &[], "nothing is half decoded");
    case.assert_children("/quorum/epoch-leaders", &["1"], "the leader change at 0 is read");
}

#[test]
fn withdrawn_record_types_are_reported() {
    let case = Case::open_log("records/old-formats/c-withdrawn-records");
    case.assert_problems(
        Severity::Warning,
        &[
            (Code::UnknownRecordType, 2),
            (Code::UnknownRecordType, 3),
            (Code::UnknownRecordType, 4),
            (Code::LeftoverBytes, 5),
        ],
    );
    case.assert_problems(Severity::Error, &[]);
    let found = case.problems(Severity::Warning);
    assert!(found[0].summary.contains("type 16"), "{}", case.context("apiKey 16"));
    assert!(found[1].summary.contains("type 13"), "{}", case.context("apiKey 13"));
    assert!(
        contains_all(&found[2].summary, &["AccessControlRecord", "3.5"]),
        "{}",
        case.context("apiKey 6 is named as in 3.3, and is unknown to 3.5 and later")
    );
    assert!(
        contains_all(&found[3].summary, &["FeatureLevelRecord", "2 bytes"]),
        "{}",
        case.context("2 bytes too many")
    );
    let level = case.field("/image/features/metadataVersion", "level");
    assert_eq!(level, Value::Null, "{}", case.context("the malformed record sets no level"));
    case.assert_topics(&["audit", "orders"]);
    case.assert_info_shows(&["metadata.version unknown"]);
}
