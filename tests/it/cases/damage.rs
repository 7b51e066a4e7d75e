//! Segments with corrupt, missing or extra bytes.

use super::{Case, contains_all, input};
use crate::cli::{arg, kraftlens};
use kraftlens::internal::base::ids::{Epoch, Offset, Position};
use kraftlens::internal::base::problem::{Code, Severity};

#[test]
fn flipped_bit_loses_one_batch() {
    let case = Case::open_log("segments/crc-mismatch");
    let fault = case.sole_problem(Code::CrcMismatch, Severity::Error);
    assert_eq!(fault.location.position, Some(Position(432)), "{}", case.context("position"));
    assert_eq!(fault.found.as_deref(), Some("3200845775"), "{}", case.context("stored CRC"));
    assert_eq!(fault.expected.as_deref(), Some("1531973259"), "{}", case.context("computed CRC"));
    let lost = fault.lost.as_ref().unwrap();
    assert_eq!(lost.bytes, Some(169), "{}", case.context("size of the batch"));
    assert_eq!(lost.record_count, Some(2), "{}", case.context("records"));
    assert_eq!(
        lost.first_and_last_offset,
        Some((Offset(6), Offset(7))),
        "{}",
        case.context("offsets")
    );
    assert!(
        fault.kafka_behavior.as_deref().unwrap().contains("would truncate"),
        "{}",
        case.context("Kafka")
    );
    let trusted: Vec<_> = case.batches().iter().map(|b| b.1).collect();
    assert_eq!(trusted, [true, true, false, true, true, true], "{}", case.context("batches"));
    let batch = case.log.batches().nth(2).unwrap();
    assert_eq!(batch.header.epoch, Epoch(1), "{}", case.context("epoch"));
    case.assert_topics(&["audit", "payments"]);
    assert_eq!(
        case.kafka_text("/image/configs/TOPIC:payments/retention.ms").trim(),
        "86400000",
        "{}",
        case.context("batches after it are applied")
    );
    case.assert_info_shows_error(&["byte 432, offset 6"]);
    let ran = kraftlens(["records", arg(&input(&case.name))]);
    for line in ran.out.lines().filter(|l| contains_all(l, &["nrders"])) {
        assert!(line.starts_with('?'), "{}", case.context("its records are marked as untrusted"));
    }
    assert!(ran.out.contains("nrders"), "{}", case.context("its records are listed"));
}

#[test]
fn zero_tail_loses_no_records() {
    for (part, bytes, shown) in [("a", 4096, "4,096"), ("b", 10, "10")] {
        let case = Case::open_log(&format!("segments/zero-tail/{part}"));
        let tail = case.sole_problem(Code::ZeroTail, Severity::Warning);
        assert_eq!(tail.location.position, Some(Position(1332)), "{}", case.context("position"));
        let lost = tail.lost.as_ref().and_then(|l| l.bytes);
        assert_eq!(lost, Some(bytes), "{}", case.context("how many zero bytes"));
        case.assert_provenance(16, 1, "2026-01-01T00:00:01.250Z");
        case.assert_topics(&["audit", "orders", "payments", "refunds"]);
        let partitions = case.state.image().topics().partition_count();
        assert_eq!(partitions, 7, "{}", case.context("partitions"));
        case.assert_info_shows(&[&format!("{shown} zero bytes"), "byte 1332"]);
    }
}

#[test]
fn batch_after_zeros_is_salvageable_but_not_applied() {
    let case = Case::open_log("segments/zero-tail/c");
    let hole = case.sole_problem(Code::NotABatch, Severity::Error);
    assert_eq!(hole.location.position, Some(Position(1332)), "{}", case.context("position"));
    let lost = hole.lost.as_ref().unwrap();
    let missing = Some((Offset(17), Offset(19)));
    assert_eq!(
        (lost.record_count, lost.first_and_last_offset),
        (Some(3), missing),
        "{}",
        case.context("missing offsets")
    );
    let [salvageable] = hole.salvageable_batches[..] else {
        panic!("{}", case.context("one batch is salvageable"));
    };
    assert_eq!(salvageable.position, Position(5428), "{}", case.context("its position"));
    assert_eq!(salvageable.bytes, 168, "{}", case.context("its size"));
    assert_eq!(
        salvageable.first_and_last_offset,
        (Offset(20), Offset(21)),
        "{}",
        case.context("its offsets")
    );
    assert_eq!(
        salvageable.verified_crc,
        Some(2_427_051_340),
        "{}",
        case.context("its CRC is right")
    );
    assert_eq!(salvageable.complete_record_count, 2, "{}", case.context("its records"));
    case.assert_provenance(16, 1, "2026-01-01T00:00:01.250Z");
    case.assert_topics(&["audit", "orders", "payments", "refunds"]);
    case.assert_info_shows_error(&["byte 5428"]);
}

#[test]
fn truncated_batch_reports_lost_bytes_and_records() {
    // Case, bytes present, bytes missing, record count and offsets from the header, intact records.
    let all = Some((Offset(12), Offset(16)));
    for (part, left, missing, records, offsets, intact) in [
        ("a", 20, 372, None, None, 0),
        ("a2", 40, 352, None, all, 0),
        ("b", 177, 215, Some(5), all, 2),
        ("c", 391, 1, Some(5), all, 4),
    ] {
        let case = Case::open_log(&format!("segments/half-written-last-batch/{part}"));
        let truncated = case.sole_problem(Code::TruncatedBatch, Severity::Warning);
        assert_eq!(
            truncated.location.position,
            Some(Position(940)),
            "{}",
            case.context("position")
        );
        let lost = truncated.lost.as_ref().unwrap();
        assert_eq!(lost.bytes, Some(left), "{}", case.context("trailing bytes"));
        let all = format!("{left} of {} bytes", left + missing);
        assert!(truncated.summary.contains(&all), "{}", case.context("missing bytes"));
        assert_eq!(lost.record_count, records, "{}", case.context("record count from the header"));
        assert_eq!(lost.first_and_last_offset, offsets, "{}", case.context("offsets lost"));
        let found = truncated.found.as_deref().unwrap();
        assert!(
            contains_all(found, &["offset 12", "epoch 1"]),
            "{}",
            case.context("base offset and epoch")
        );
        let salvageable: Vec<_> = truncated
            .salvageable_batches
            .iter()
            .map(|o| (o.complete_record_count, o.verified_crc))
            .collect();
        let expected: Vec<_> = (intact > 0).then_some((intact, None)).into_iter().collect();
        assert_eq!(salvageable, expected, "{}", case.context("complete records, untrusted"));
        assert!(
            truncated.summary.contains("running node"),
            "{}",
            case.context("normal for a copy of a running node")
        );
        case.assert_provenance(11, 1, "2026-01-01T00:00:01Z");
        case.assert_topics(&["audit", "orders", "payments"]);
        case.assert_info_shows(&["byte 940"]);
    }
}
