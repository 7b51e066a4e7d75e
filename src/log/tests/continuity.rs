//! Diagnosing a batch from its neighbors. Each case was compared with KafkaRaftLog of 4.4.0.

use super::*;

/// A log of single-record batches, with one bit flipped in the third.
fn open_with_flipped_bit(byte: usize, bit: u8) -> Log {
    let mut bytes: Vec<u8> = (0..5).flat_map(|n| batch(n, 1, &[NO_OP])).collect();
    let size = batch(0, 1, &[NO_OP]).len();
    bytes[2 * size + byte] ^= bit;
    open_segment(bytes)
}

#[test]
fn wrong_base_offset_is_one_defect_without_loss() {
    // Offset 2 becomes 3, 0, and 2^40 + 2: the last byte, and one in the middle.
    for (byte, bit, offset, kafka) in [
        (7, 1, 3, "open the log"),
        (7, 2, 0, "open the log"),
        (2, 1, (1 << 40) + 2, "refuse to start"),
        (0, 128, i64::MIN + 2, "refuse to start"),
    ] {
        let log = open_with_flipped_bit(byte, bit);
        let defect = only_defect(&log);
        assert_eq!(defect.code, Code::MisnumberedBatch, "{offset}");
        assert_eq!(defect.location.offset, Some(Offset(offset)));
        assert_eq!(defect.expected.as_deref(), Some("2"));
        assert_eq!(defect.lost, None);
        assert!(defect.kafka_behavior.unwrap().contains(kafka), "{offset}");
    }
}

#[test]
fn wrong_base_offset_is_detected_in_first_batch() {
    let mut later = segment(6, 1);
    later[7] ^= 1;
    for log in [
        open_segment([batch(1, 1, &[NO_OP]), batch(1, 1, &[NO_OP])].concat()),
        TestDir::new().segment(0, segment(0, 1)).segment(6, later).open(),
    ] {
        assert_eq!(only_defect(&log).code, Code::MisnumberedBatch);
    }
    // A renamed segment is not a misnumbered batch.
    let renamed = TestDir::new().segment(0, segment(2, 1)).open();
    assert_eq!(codes(&renamed), [Code::SegmentNameMismatch]);
}

#[test]
fn wrong_epoch_blames_outlier_batch() {
    let defect = only_defect(&open_with_flipped_bit(15, 4));
    assert_eq!(defect.code, Code::EpochDecreases);
    assert_eq!(defect.location.offset, Some(Offset(2)));
    assert_eq!(defect.found.as_deref(), Some("5"));
    assert!(defect.kafka_behavior.unwrap().contains("treat 5"));
    // An epoch that spans several batches is considered real.
    let two = [batch(1, 5, &[NO_OP]), batch(2, 5, &[NO_OP]), batch(3, 1, &[NO_OP])];
    let falls = only_defect(&open_segment([batch(0, 1, &[NO_OP]), two.concat()].concat()));
    assert_eq!(falls.location.offset, Some(Offset(3)));
}

#[test]
fn lost_range_is_inferred_from_neighbors() {
    // The last offset delta, and the record count.
    for byte in [26, 60] {
        let defect = only_defect(&open_with_flipped_bit(byte, 16));
        assert_eq!(defect.code, Code::CrcMismatch);
        let lost = defect.lost.unwrap();
        assert_eq!(lost.record_count, Some(1), "byte {byte}");
        assert_eq!(lost.first_and_last_offset, Some((Offset(2), Offset(2))), "byte {byte}");
    }
}

#[test]
fn bytes_after_footer_leave_snapshot_complete() {
    let zeros = [snapshot(1).finish(), vec![0; 512]].concat();
    let other = [snapshot(1).finish(), b"something else, and enough of it".to_vec()].concat();
    for (bytes, code) in [(zeros, Code::ZeroTail), (other, Code::NotABatch)] {
        let log = TestDir::new().snapshot(6, 1, bytes).segment(6, segment(6, 1)).open();
        assert_eq!(only_defect(&log).code, code);
        assert!(log.snapshot().is_some());
    }
}
