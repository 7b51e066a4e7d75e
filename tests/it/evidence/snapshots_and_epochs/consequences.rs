//! Causes and effects: records that cannot be applied because of earlier damage, records that Kafka
//! never reaches at startup, and whether the rest of the log would load.

use super::inputs::{MetadataDir, assert_codes, level, topic};
use super::{Report, describe, report, serious_problems};
use crate::support::{has_facts, project};
use kraftlens::internal::base::ids::{Offset, Uuid};
use kraftlens::internal::base::problem::{CausedBy, Code, Defect, Severity, StartupEffect};
use kraftlens::internal::record::record;

const ERROR: Severity = Severity::Error;
const WARNING: Severity = Severity::Warning;

fn partition(topic: u8) -> Vec<u8> {
    record("PartitionRecord", 0)
        .set("PartitionId", 0)
        .set("TopicId", Uuid([topic; 16]))
        .set("Replicas", vec![1])
        .set("Isr", vec![1])
        .set("Leader", 1)
        .to_bytes()
        .unwrap()
}

fn find_problem(report: &Report, code: Code) -> &Defect {
    let mut all = report.problems.stored().iter();
    all.find(|f| f.code == code).unwrap_or_else(|| panic!("{code}:\n{}", describe(report)))
}

/// The TopicRecord is in a batch with a wrong CRC. That batch is reported as the cause, with the
/// highest severity.
#[test]
fn symptoms_of_skipped_batch_point_to_it() {
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    let bad = dir.segment.len();
    dir.data(1, &[topic("orders", 7)]);
    let flipped = dir.segment.len() - 3;
    dir.data(1, &[partition(7)]);
    dir.data(1, &[partition(9)]);
    dir.segment[flipped] ^= 1;
    let report = dir.report();
    // The flipped bit is in the last byte of the topic id, so neither partition matches the damaged
    // record.
    assert_codes(
        &report,
        &[(ERROR, Code::CrcMismatch), (WARNING, Code::UnknownTopic), (WARNING, Code::UnknownTopic)],
    );
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    dir.data(1, &[topic("orders", 7)]);
    dir.segment[bad + 73] ^= 1; // in the name
    dir.data(1, &[partition(7)]);
    let report = dir.report();
    assert_codes(&report, &[(ERROR, Code::CrcMismatch), (WARNING, Code::UnknownTopic)]);
    let symptom = find_problem(&report, Code::UnknownTopic);
    let CausedBy { location, explanation: why, .. } = symptom.caused_by.as_ref().unwrap();
    assert_eq!(location.position.map(|p| p.0), Some(bad as u64));
    assert_eq!(location.offset, Some(Offset(2)));
    assert!(why.contains("TopicRecord"), "{why}");
    // At startup Kafka truncates the log at the bad batch, so a controller never reaches the
    // partition.
    assert_eq!(symptom.loads_if_record_skipped, None);
    let message = symptom.kafka_behavior.as_deref().unwrap();
    assert!(message.contains("never reach"), "{message}");
    let effects = report.effects();
    assert_eq!(effects, [StartupEffect::Truncates]);
}

#[test]
fn symptoms_of_gap_or_unknown_record_point_to_it() {
    // The batch of the topic is missing.
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    let from = dir.segment.len();
    dir.data(1, &[topic("orders", 7)]);
    dir.segment.truncate(from);
    dir.data(1, &[partition(7)]);
    let report = dir.report();
    assert_codes(&report, &[(ERROR, Code::OffsetGap), (WARNING, Code::UnknownTopic)]);
    let why = &find_problem(&report, Code::UnknownTopic).caused_by.as_ref().unwrap().explanation;
    assert!(why.contains("at offset 2"), "{why}");

    // The TopicRecord has an unknown version.
    let mut later = topic("orders", 7);
    later[2] = 9;
    let mut dir = MetadataDir::new();
    dir.data(1, &[level(), later, partition(7)]);
    let report = dir.report();
    assert_codes(&report, &[(WARNING, Code::UnknownRecordVersion), (WARNING, Code::UnknownTopic)]);
    let location = &find_problem(&report, Code::UnknownTopic).caused_by.as_ref().unwrap().location;
    assert_eq!(location.offset, Some(Offset(2)));

    // An unknown version of another record type does not explain the missing topic.
    let mut dir = MetadataDir::new();
    let broker = vec![1, 0, 9, 0];
    dir.data(1, &[level(), broker, partition(7)]);
    let report = dir.report();
    assert_codes(&report, &[(WARNING, Code::UnknownRecordVersion), (ERROR, Code::UnknownTopic)]);
    assert_eq!(find_problem(&report, Code::UnknownTopic).caused_by, None);

    // Damage after a record does not explain it.
    let mut dir = MetadataDir::new();
    dir.data(1, &[level(), partition(7)]);
    dir.data(1, &[topic("orders", 7)]);
    let end = dir.segment.len() - 3;
    dir.segment[end] ^= 1;
    let report = dir.report();
    assert_codes(&report, &[(ERROR, Code::CrcMismatch), (ERROR, Code::UnknownTopic)]);
    assert_eq!(find_problem(&report, Code::UnknownTopic).caused_by, None);
}

/// For each bad record of these cases: would all later records load if it were skipped?
#[test]
fn each_bad_record_reports_whether_rest_loads() {
    for (case, expected) in [
        ("records/broker-epoch-mismatch/a-change", &[(9_915_570, true)][..]),
        ("records/broker-epoch-mismatch/b-fence-unfence", &[(5, false), (6, true)]),
        ("records/broker-epoch-mismatch/c-never-registered", &[(5, false), (6, false), (7, true)]),
        // The partition at 164 needs the topic that is refused at 163.
        ("copies/two-histories/one-log", &[(163, false)]),
        ("records/old-formats/b-preview-2-8", &[(1, false), (2, false), (3, true)]),
        (
            "records/old-formats/c-withdrawn-records",
            &[(2, false), (3, false), (4, false), (5, true)],
        ),
        ("records/open-and-broken-transactions/d-second-begin", &[(11, true)]),
        ("records/open-and-broken-transactions/e-end-without-begin", &[(10, true)]),
        ("records/open-and-broken-transactions/f-abort-and-more-in-one-batch", &[]),
        ("records/vendor-record-types", &[(6, false), (7, false), (8, false), (9, true)]),
    ] {
        let path = project().join("tests/data/cases").join(case).join("__cluster_metadata-0");
        let report = report(&path);
        let all = report.problems.stored().iter();
        let found: Vec<_> =
            all.filter_map(|f| Some((f.location.offset?.0, f.loads_if_record_skipped?))).collect();
        assert_eq!(found, expected, "{case}:\n{}", describe(&report));
        let step = report.at_start.iter().find(|s| {
            matches!(s.effect, StartupEffect::FailsAtRecord | StartupEffect::FailsAtBatch)
        });
        assert_eq!(
            step.and_then(|s| s.location.offset).map(|o| o.0),
            expected.first().map(|e| e.0),
            "{case}: a node stops at the first of them"
        );
    }
}

/// The expected effects are what KafkaRaftLog of 4.4.0, and then its Raft reader, did with logs
/// damaged in these ways.
#[test]
fn damaged_log_predicts_startup_effect() {
    let build_log = |damage: &dyn Fn(&mut MetadataDir, usize)| {
        let mut dir = MetadataDir::new();
        dir.data(1, &[level()]);
        let position = dir.segment.len();
        dir.data(1, &[topic("orders", 7)]);
        dir.data(1, &[topic("audit", 8)]);
        damage(&mut dir, position);
        dir
    };
    let patched = |position: usize, bytes: &'static [u8]| {
        move |dir: &mut MetadataDir, batch: usize| {
            let location = batch + position;
            dir.segment[location..location + bytes.len()].copy_from_slice(bytes);
            let size = &dir.segment[batch + 8..batch + 12];
            let size = i32::from_be_bytes(size.try_into().unwrap());
            let end = batch + 12 + usize::try_from(size).unwrap();
            kraftlens::internal::log::writer::update_crc(&mut dir.segment[batch..end]);
        }
    };
    let rows: [(&str, MetadataDir, &[StartupEffect]); 9] = [
        ("intact", build_log(&|_, _| {}), &[]),
        ("a decreasing epoch", build_log(&patched(12, &[0, 0, 0, 0])), &[]),
        ("more offsets than records", build_log(&patched(23, &[0, 0, 0, 5])), &[]),
        (
            "fewer records than counted",
            build_log(&patched(57, &[0, 0, 0, 2])),
            &[StartupEffect::FailsAtBatch],
        ),
        (
            "more records than counted",
            build_log(&patched(57, &[0, 0, 0, 0])),
            &[StartupEffect::FailsAtBatch],
        ),
        ("invalid gzip data", build_log(&patched(21, &[0, 1])), &[StartupEffect::FailsAtBatch]),
        ("codec 7", build_log(&patched(21, &[0, 7])), &[StartupEffect::FailsAtBatch]),
        (
            "a flipped bit",
            build_log(&|dir, position| dir.segment[position + 65] ^= 1),
            &[StartupEffect::Truncates],
        ),
        (
            "a truncated batch",
            build_log(&|dir, _| {
                let end = dir.segment.len() - 1;
                dir.segment.truncate(end);
            }),
            &[StartupEffect::Truncates],
        ),
    ];
    for (what, dir, expected) in rows {
        let report = dir.report();
        let effects = report.effects();
        assert_eq!(effects, expected, "{what}: {}", describe(&report));
        assert_eq!(
            serious_problems(&report).is_empty(),
            what == "intact",
            "{what}: {}",
            describe(&report)
        );
    }
    // The CRC does not cover the magic byte: recovery keeps a batch with magic 3, and the reader
    // stops at it.
    let dir = build_log(&|dir, position| dir.segment[position + 16] = 3);
    let effects = dir.report().effects();
    assert_eq!(effects, [StartupEffect::FailsAtBatch]);
    // Invalid side files.
    for (name, text) in [
        ("quorum-state", "{\"leaderId\":"),
        ("leader-epoch-checkpoint", "0\n3\n1 0\n"),
        ("partition.metadata", "garbage"),
        ("partition.metadata", "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAg"),
    ] {
        let dir = build_log(&|_, _| {});
        dir.write_file(name, text);
        let report = dir.report();
        let effects = report.effects();
        assert_eq!(effects, [StartupEffect::Refuses], "{name}: {}", describe(&report));
    }
}

/// What KafkaRaftLog of 4.4.0 kept of three segments when the first was damaged: with its index, as
/// on a node, and without, as in many copies.
#[test]
fn truncation_deletes_later_segments() {
    let mut damaged = MetadataDir::new();
    damaged.data(1, &[level()]);
    let position = damaged.segment.len();
    damaged.data(1, &[topic("orders", 7)]);
    let intact = damaged.segment.clone();
    let later = |dir: &mut MetadataDir| {
        dir.segment.clear();
        dir.data(1, &[topic("audit", 8)]);
        dir.data(1, &[topic("payments", 9)]);
        std::mem::take(&mut dir.segment)
    };
    let segment = later(&mut damaged);
    damaged.write_file("00000000000000000003.log", segment);
    let lost = |report: &Report| {
        let [step] = &report.at_start[..] else {
            panic!("{}", describe(report));
        };
        assert_eq!(step.effect, StartupEffect::Truncates);
        let offsets = step.lost.as_ref().and_then(|lost| lost.first_and_last_offset);
        (offsets.map(|(from, to)| (from.0, to.0)), step.description.clone())
    };
    let mut flipped = intact.clone();
    flipped[position + 65] ^= 1;
    let zeros = [&intact[..], &[0; 40]].concat();
    for (bytes, lost_offsets) in
        [(intact[..intact.len() - 3].to_vec(), (2, 4)), (flipped, (2, 4)), (zeros, (3, 4))]
    {
        damaged.segment = bytes;
        let (offsets, message) = lost(&damaged.report());
        assert_eq!(offsets, Some(lost_offsets), "{message}");
        assert!(has_facts(&message, &["keep", "later"]), "{message}");
        assert!(has_facts(&message, &["00000000000000000000.index"]), "{message}");
    }
    damaged.write_file("00000000000000000000.index", "");
    let (_, message) = lost(&damaged.report());
    assert!(has_facts(&message, &["delete", "later"]), "{message}");
}

/// Intact batches that can only be found by scanning past the damage are truncated too.
#[test]
fn truncation_loses_salvageable_batches() {
    let mut dir = MetadataDir::new();
    dir.data(1, &[level()]);
    let position = dir.segment.len();
    dir.data(1, &[topic("orders", 7)]);
    dir.data(1, &[topic("audit", 8)]);
    dir.segment[position + 8] = 0x7f; // a length that leads nowhere
    let report = dir.report();
    assert_codes(&report, &[(ERROR, Code::NotABatch)]);
    let lost = report.at_start[0].lost.as_ref().unwrap();
    // Both topics are lost, because the log is truncated before the damaged batch.
    assert_eq!(lost.first_and_last_offset, Some((Offset(2), Offset(3))));
}

#[test]
fn recreated_topic_loses_its_partitions() {
    for (name, rest_loads, topics) in
        [("orders", Some(true), &["orders"][..]), ("audit", None, &["audit", "orders"])]
    {
        let mut dir = MetadataDir::new();
        dir.data(1, &[level(), topic("orders", 7), partition(7)]);
        dir.data(1, &[topic(name, 7)]);
        let report = dir.report();
        assert_codes(&report, &[(ERROR, Code::DuplicateTopicId)]);
        let problem = find_problem(&report, Code::DuplicateTopicId);
        assert_eq!(problem.loads_if_record_skipped, rest_loads, "{name}");
        let named = problem
            .summary
            .split(|c: char| !c.is_alphabetic())
            .filter(|word| ["orders", "audit"].contains(word));
        assert_eq!(named.collect::<Vec<_>>(), topics, "{}", problem.summary);
        assert!(problem.summary.ends_with(" 1 partition"), "{}", problem.summary);
    }
}
