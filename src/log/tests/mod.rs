//! Batches and records, with helpers for the tests below this module.

/// The footer batch of a real snapshot.
pub(super) const FOOTER_BATCH: [u8; 75] = [
    0, 0, 0, 0, 0, 0, 0, 10, // base offset
    0, 0, 0, 63, // size
    0, 0, 0, 0, // epoch
    2, // magic
    0xdf, 0x22, 0xcf, 0xf5, // CRC
    0, 0x20, // attributes: control
    0, 0, 0, 0, // last offset delta
    0, 0, 0x01, 0xa2, 0x2b, 0x0e, 0x11, 0x28, // base timestamp
    0, 0, 0x01, 0xa2, 0x2b, 0x0e, 0x11, 0x28, // max timestamp
    0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, // producer id
    0xff, 0xff, // producer epoch
    0xff, 0xff, 0xff, 0xff, // base sequence
    0, 0, 0, 1,    // record count
    0x1a, // record length 13
    0,    // attributes
    0,    // timestamp delta
    0,    // offset delta
    8, 0, 0, 0, 4, // key: version 0, type 4
    6, 0, 0, 0, // value: version 0, no tags
    0, // no headers
];

use super::batch::entry::BatchEntry;
use super::writer::{
    BatchWriter, SnapshotWriter, control_key, segment_name, snapshot_name, update_crc,
};
use super::{BatchHeader, Codec, FileKind, Log, LogOptions, RecordErrorKind};
use crate::base::error::ErrorKind;
use crate::base::ids::{Epoch, Offset, Position, Timestamp};
use crate::base::problem::{Code, Defect, Defects, Severity};
use std::path::{Path, PathBuf};

mod continuity;
mod directories;

const TIME: Timestamp = Timestamp(1_767_225_600_000);

fn frame_defects(log: &Log) -> Defects {
    // Opening the log must have reported these batches.
    let reported =
        BatchEntry::UNSUPPORTED_MAGIC | BatchEntry::DECOMPRESSION_FAILED | BatchEntry::TRUNCATED;
    let mut defects = Defects::default();
    for batch in log.batches().filter(|batch| !batch.entry.has_flag(reported)) {
        batch.check_frames(&mut defects);
        batch
            .records()
            .filter_map(Result::err)
            .for_each(|error| defects.push(batch.record_error_defect(&error)));
    }
    defects
}

fn batch(base: i64, epoch: i32, values: &[&[u8]]) -> Vec<u8> {
    let empty = BatchWriter::new(Offset(base), Epoch(epoch), TIME);
    let full = values.iter().fold(empty, |b, v| b.record(None, Some(v)));
    let mut out = Vec::new();
    full.write(&mut out);
    out
}

/// A NoOpRecord in its frame.
const NO_OP: &[u8] = &[1, 20, 0, 0];

/// Three batches: offsets base to base + 5, two each.
fn segment(base: i64, epoch: i32) -> Vec<u8> {
    (0..3).flat_map(|n| batch(base + 2 * n, epoch, &[NO_OP, NO_OP])).collect()
}

fn snapshot(epoch: i32) -> SnapshotWriter {
    let mut writer = SnapshotWriter::new(Epoch(epoch), TIME, TIME, &[]);
    writer.push(NO_OP);
    writer
}

struct TestDir(tempfile::TempDir);

impl TestDir {
    /// A metadata directory, by its name.
    fn new() -> Self {
        Self(tempfile::TempDir::with_prefix("__cluster_metadata-0").unwrap())
    }

    /// Any other folder.
    fn folder() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    fn path(&self) -> &Path {
        self.0.path()
    }

    fn put(self, name: &str, bytes: impl AsRef<[u8]>) -> Self {
        std::fs::write(self.path().join(name), bytes).unwrap();
        self
    }

    fn segment(self, base: i64, bytes: impl AsRef<[u8]>) -> Self {
        self.put(&segment_name(Offset(base)), bytes)
    }

    fn snapshot(self, end: i64, epoch: i32, bytes: impl AsRef<[u8]>) -> Self {
        self.put(&snapshot_name(Offset(end), Epoch(epoch)), bytes)
    }

    fn open(&self) -> Log {
        Log::open(self.path(), &LogOptions::default()).unwrap()
    }
}

fn codes(log: &Log) -> Vec<Code> {
    log.defects().stored().iter().map(|defect| defect.code).collect()
}

fn only_defect(log: &Log) -> Defect {
    match log.defects().stored() {
        [one] => one.clone(),
        more => panic!("one problem expected: {more:#?}"),
    }
}

/// Opens a directory with one segment of these bytes.
fn open_segment(bytes: impl AsRef<[u8]>) -> Log {
    TestDir::new().segment(0, bytes).open()
}

#[test]
fn batch_entry_takes_40_bytes() {
    assert_eq!(size_of::<super::BatchEntry>(), 40);
}

#[test]
fn every_range_of_batches_has_the_size_of_its_members() {
    let values = |offset| if offset % 7 == 0 { &[1, 20, 0, 0, 0] } else { NO_OP };
    let log = open_segment(Vec::from_iter(
        (0..16).flat_map(|offset| batch(offset, 1, &[values(offset)])),
    ));
    assert!(log.folded_batches().count() < 16);

    for (start, end) in itertools::iproduct!(0..18, 0..18) {
        let batches = Vec::from_iter((start..end).filter_map(|index| log.batch(index)));
        let size: usize = batches.iter().map(|batch| batch.bytes().len()).sum();
        assert_eq!(log.size_of_batches(start..end), size, "{start}..{end}");

        let positions = log.batches_in(start..end).map(|batch| batch.position());
        assert!(positions.eq(batches.iter().map(|it| it.position())), "{start}..{end}");
    }
}

#[test]
fn another_record_of_the_same_size_is_not_idle() {
    let log = open_segment([batch(0, 1, &[NO_OP]), batch(1, 1, &[&[1, 99, 0, 7]])].concat());
    assert_eq!(Vec::from_iter(log.batches().map(|batch| batch.is_idle())), [true, false]);
}

#[test]
fn header_fields_are_parsed() {
    let header = BatchHeader::parse(&FOOTER_BATCH).unwrap();
    assert_eq!(header.base_offset, Offset(10));
    assert_eq!(header.last_offset(), Offset(10));
    assert_eq!(header.length, 75);
    assert_eq!(header.magic, 2);
    assert_eq!(header.crc, 3_743_600_629);
    assert_eq!(header.max_timestamp, Timestamp(0x01a2_2b0e_1128));
    assert!(header.is_control());
    assert!(!header.is_transactional());
    assert_eq!(header.codec(), Codec::None);
    assert_eq!((header.producer_id, header.producer_epoch, header.base_sequence), (-1, -1, -1));
    assert_eq!(
        (header.record_count, header.last_sequence(), header.delete_horizon()),
        (1, -1, None)
    );
}

#[test]
fn sequences_wrap_to_zero() {
    let mut header = BatchHeader::parse(&FOOTER_BATCH).unwrap();
    header.base_sequence = i32::MAX - 1;
    header.last_offset_delta = 3;
    assert_eq!(header.last_sequence(), 1);
}

#[test]
fn records_have_origin() {
    let dir = TestDir::new().segment(0, segment(0, 7));
    let log = dir.open();
    let last = log.batches().last().unwrap();
    let record = last.records().last().unwrap().unwrap();
    assert_eq!(record.offset, Offset(5));
    assert_eq!(record.value, Some(NO_OP));
    assert_eq!(record.key, None);
    assert_eq!(record.headers().count(), 0);
    let origin = log.origin(record.reference).unwrap();
    assert_eq!((origin.offset, origin.epoch, origin.time), (Offset(5), Epoch(7), TIME));
    assert_eq!(origin.position, record.reference.position());
    assert!(!origin.in_snapshot);
    assert!(log.defects().is_empty() && frame_defects(&log).is_empty());
}

#[test]
fn headers_keys_and_times_are_read_and_reported() {
    let mut bytes = segment(0, 1);
    BatchWriter::new(Offset(6), Epoch(1), TIME)
        .record_with_headers(5, Some(b"k"), None, &[(b"a", Some(b"b")), (b"c", None)])
        .write(&mut bytes);
    let log = open_segment(bytes);
    let record = log.batches().last().unwrap().records().next().unwrap().unwrap();
    assert_eq!((record.key, record.value), (Some(&b"k"[..]), None));
    assert_eq!(record.timestamp, Timestamp(TIME.0 + 5));
    let headers: Vec<_> = record.headers().collect();
    assert_eq!(headers, [(&b"a"[..], Some(&b"b"[..])), (&b"c"[..], None)]);
    assert_eq!(log.record(record.reference).unwrap().key, Some(&b"k"[..]));
    let defects = frame_defects(&log);
    assert_eq!(defects.stored()[0].code, Code::UnexpectedRecordForm);
    assert_eq!(defects.stored()[0].location.offset, Some(Offset(6)));
}

#[test]
fn log_append_time_applies_to_every_record() {
    let mut bytes = Vec::new();
    BatchWriter::new(Offset(0), Epoch(1), TIME)
        .add_attributes(8)
        .record_with_headers(9, None, Some(NO_OP), &[])
        .write(&mut bytes);
    let log = open_segment(bytes);
    let record = log.batches().next().unwrap().records().next().unwrap().unwrap();
    assert_eq!(record.timestamp, TIME);
}

#[test]
fn compressed_records_get_own_buffer() {
    let mut bytes = segment(0, 1);
    let start = bytes.len() as u64;
    BatchWriter::new(Offset(6), Epoch(1), TIME)
        .record(None, Some(NO_OP))
        .record(None, Some(NO_OP))
        .compressed(4, |plain| zstd::encode_all(plain, 1).unwrap())
        .write(&mut bytes);
    let log = open_segment(bytes);
    let batch = log.batches().last().unwrap();
    assert!(batch.is_decompressed() && batch.is_trusted());
    let record = batch.records().last().unwrap().unwrap();
    assert_ne!(record.reference.buffer(), log.files()[0].buffer);
    let origin = log.origin(record.reference).unwrap();
    assert_eq!((origin.position, origin.offset), (Position(start), Offset(7)));
}

#[test]
fn oversized_batch_is_not_decompressed() {
    let mut bytes = segment(0, 1);
    BatchWriter::new(Offset(6), Epoch(1), TIME)
        .record(None, Some(&[7; 5000]))
        .compressed(4, |plain| zstd::encode_all(plain, 1).unwrap())
        .write(&mut bytes);
    let dir = TestDir::new().segment(0, bytes);
    let options = LogOptions { max_batch_bytes: 4999, ..LogOptions::default() };
    let log = Log::open(dir.path(), &options).unwrap();
    assert_eq!(only_defect(&log).code, Code::BatchTooLarge);
    let error = log.batches().last().unwrap().records().next().unwrap().unwrap_err();
    assert_eq!(error.kind, RecordErrorKind::NotDecompressed);
}

#[test]
fn unknown_codec_and_bad_compression_are_reported() {
    for codec in [4, 5] {
        let mut bytes = segment(0, 1);
        BatchWriter::new(Offset(6), Epoch(1), TIME)
            .record(None, Some(NO_OP))
            .add_attributes(codec)
            .write(&mut bytes);
        let defect = only_defect(&open_segment(bytes));
        assert_eq!(defect.code, Code::BadCompression);
        assert_eq!(defect.location.offset, Some(Offset(6)));
    }
}

#[test]
fn bad_crc_marks_batch_and_reading_continues() {
    let mut bytes = segment(0, 1);
    let position = bytes.len() / 3 + 64;
    bytes[position] ^= 1;
    let log = open_segment(bytes);
    let trusted: Vec<_> = log.batches().map(|b| b.is_trusted()).collect();
    assert_eq!(trusted, [true, false, true]);
    let defect = only_defect(&log);
    assert_eq!(defect.code, Code::CrcMismatch);
    assert_eq!(defect.lost.unwrap().first_and_last_offset, Some((Offset(2), Offset(3))));
    assert_eq!(log.segments_end(), Some(Offset(6)));
}

#[test]
fn truncated_last_batch_is_warning_with_lost_range() {
    let bytes = segment(0, 1);
    let last = bytes.len() / 3 * 2;
    let cut = |left: usize| only_defect(&open_segment(&bytes[..last + left]));
    let lost = |left: usize| {
        let defect = cut(left);
        assert_eq!((defect.code, defect.severity), (Code::TruncatedBatch, Severity::Warning));
        assert_eq!(defect.location.position, Some(Position(last as u64)));
        let lost = defect.lost.unwrap();
        assert_eq!(lost.bytes, Some(left as u64));
        (lost.record_count, lost.first_and_last_offset)
    };
    assert_eq!(lost(20), (None, None));
    assert_eq!(lost(40), (None, Some((Offset(4), Offset(5)))));
    assert_eq!(lost(70), (Some(2), Some((Offset(4), Offset(5)))));
    assert!(cut(70).summary.contains(&format!("70 of {} bytes", bytes.len() / 3)));
}

#[test]
fn truncation_before_later_segment_is_error() {
    let bytes = segment(0, 1);
    let log =
        TestDir::new().segment(0, &bytes[..bytes.len() - 10]).segment(6, segment(6, 1)).open();
    let defect = only_defect(&log);
    assert_eq!((defect.code, defect.severity), (Code::TruncatedBatch, Severity::Error));
    assert_eq!(defect.lost.unwrap().first_and_last_offset, Some((Offset(4), Offset(5))));
    assert_eq!(log.segments_end(), Some(Offset(12)));
}

#[test]
fn trailing_zeros_differ_from_zeros_before_batch() {
    let intact = segment(0, 1);
    let tail = |zeros: usize| [intact.clone(), vec![0; zeros]].concat();
    for zeros in [1, 10, 17, 18, 4096] {
        let defect = only_defect(&open_segment(tail(zeros)));
        assert_eq!((defect.code, defect.severity), (Code::ZeroTail, Severity::Warning));
        assert_eq!(defect.lost.unwrap().bytes, Some(zeros as u64));
    }
    let hole = [tail(4096), batch(9, 1, &[NO_OP])].concat();
    let left = (hole.len() - intact.len()) as u64;
    let defect = only_defect(&open_segment(hole));
    assert_eq!(defect.code, Code::NotABatch);
    assert_eq!(defect.lost.unwrap().bytes, Some(left));
    assert_eq!(defect.salvageable_batches[0].first_and_last_offset, (Offset(9), Offset(9)));
}

#[test]
fn short_batch_followed_by_another_is_not_truncation() {
    // The second batch ends early and a third follows. The second one's length points past the end
    // of the file.
    let mut bytes = batch(0, 1, &[NO_OP]);
    let complete = batch(1, 1, &[NO_OP, NO_OP]);
    let third = batch(3, 1, &[NO_OP]);
    let position = bytes.len() as u64;
    for missing in [1, 20] {
        bytes.extend(&complete[..complete.len() - missing]);
        let mut file = bytes.clone();
        file.extend(&third[..]);
        // Truncation looks like a bad CRC unless the declared length exceeds the rest of the file.
        file[position as usize + 8..position as usize + 12].copy_from_slice(&4000i32.to_be_bytes());
        let log = open_segment(&file);
        let hole = only_defect(&log);
        assert_eq!((hole.code, hole.severity), (Code::NotABatch, Severity::Error));
        assert_eq!(hole.location.position, Some(Position(position)));
        let salvageable: Vec<_> = hole
            .salvageable_batches
            .iter()
            .map(|o| (o.first_and_last_offset.0, o.complete_record_count))
            .collect();
        assert_eq!(salvageable, [(Offset(3), 1)]);
        let lost = hole.lost.unwrap();
        assert_eq!(lost.first_and_last_offset, Some((Offset(1), Offset(2))));
        assert_eq!(log.batch_count(), 1, "the salvageable batch is not applied");
        bytes.truncate(position as usize);
    }
}

#[test]
fn next_segment_bounds_lost_range() {
    let mut bytes = segment(0, 1);
    let second = bytes.len() / 3;
    bytes[second..].fill(0xee);
    let log = TestDir::new().segment(0, bytes).segment(6, segment(6, 1)).open();
    let defect = only_defect(&log);
    assert_eq!(defect.code, Code::NotABatch);
    assert_eq!(defect.location.offset, Some(Offset(2)));
    assert_eq!(defect.lost.unwrap().first_and_last_offset, Some((Offset(2), Offset(5))));
    assert_eq!(log.batches().filter(|b| b.is_trusted()).count(), 4);
}

#[test]
fn overstated_length_is_not_truncation() {
    let mut bytes = segment(0, 1);
    let second = bytes.len() / 3;
    bytes[second + 9] = 1; // 65536 bytes more
    let defect = only_defect(&open_segment(bytes));
    assert_eq!((defect.code, defect.severity), (Code::NotABatch, Severity::Error));
}

#[test]
fn reading_continues_after_unsupported_magic() {
    for magic in [0, 1, 3, 6, 0x82] {
        let mut bytes = segment(0, 1);
        let second = bytes.len() / 3;
        bytes[second + 16] = magic;
        let log = open_segment(bytes);
        let trusted: Vec<_> = log.batches().map(|b| b.is_trusted()).collect();
        assert_eq!(trusted, [true, false, true], "magic {magic}");
        assert!(codes(&log).contains(&Code::UnsupportedMagic), "magic {magic}");
    }
}

#[test]
fn magic_1_message_uses_legacy_crc() {
    // offset 6
    let mut message = vec![0, 0, 0, 0, 0, 0, 0, 6];
    message.extend([0, 0, 0, 24]); // size
    message.extend([0; 4]); // CRC, below
    message.extend([1, 0]); // magic, attributes
    message.extend(TIME.0.to_be_bytes());
    message.extend([0xff; 4]); // no key
    message.extend([0, 0, 0, 2, 7, 8]); // value
    let mut crc = flate2::Crc::new();
    crc.update(&message[16..]);
    message[12..16].copy_from_slice(&crc.sum().to_be_bytes());
    let log = open_segment([segment(0, 1), message].concat());
    assert_eq!(only_defect(&log).code, Code::UnsupportedMagic);
    let batch = log.batches().last().unwrap();
    assert!(batch.has_valid_crc() && !batch.is_trusted());
    assert_eq!(batch.header.base_offset, Offset(6));
    assert_eq!(batch.header.max_timestamp, TIME);
}

#[test]
fn gaps_overlaps_epochs_and_names_are_checked() {
    let gap = only_defect(&open_segment([segment(0, 1), batch(8, 1, &[NO_OP])].concat()));
    assert_eq!(gap.code, Code::OffsetGap);
    assert_eq!(gap.lost.unwrap().first_and_last_offset, Some((Offset(6), Offset(7))));
    let overlap = only_defect(&open_segment([segment(0, 1), batch(5, 1, &[NO_OP])].concat()));
    assert_eq!(overlap.code, Code::OffsetOverlap);
    let epoch = only_defect(&open_segment([segment(0, 3), batch(6, 2, &[NO_OP])].concat()));
    assert_eq!(epoch.code, Code::EpochDecreases);
    let missing = TestDir::new().segment(0, segment(0, 1)).segment(8, segment(8, 1)).open();
    assert_eq!(codes(&missing), [Code::OffsetGap]);
    let name = TestDir::new().segment(0, segment(2, 1)).open();
    assert_eq!(codes(&name), [Code::SegmentNameMismatch]);
}

#[test]
fn wrong_record_counts_are_reported() {
    let intact = batch(0, 1, &[NO_OP, NO_OP]);
    let with_count = |count: i32| {
        let mut bytes = intact.clone();
        bytes[57..61].copy_from_slice(&count.to_be_bytes());
        update_crc(&mut bytes);
        let log = open_segment(bytes);
        let read = log.batches().next().unwrap().records().filter(Result::is_ok).count();
        let codes: Vec<_> = frame_defects(&log).stored().iter().map(|defect| defect.code).collect();
        assert!(codes.iter().all(|c| *c == Code::RecordCountMismatch), "{codes:?}");
        (read, codes.is_empty())
    };
    assert_eq!(with_count(2), (2, true));
    assert_eq!(with_count(1), (1, false));
    assert_eq!(with_count(3), (2, false));
    assert_eq!(with_count(-1), (0, false));
    assert_eq!(with_count(i32::MAX), (2, false));
}

#[test]
fn malformed_record_is_skipped() {
    let mut bytes = batch(0, 1, &[NO_OP, NO_OP]);
    assert_eq!(bytes[66], 8); // length of the first value: 4
    bytes[66] = 4; // now 2, which leaves two bytes over after the header count
    bytes[69] = 0;
    update_crc(&mut bytes);
    let log = open_segment(bytes);
    let batch = log.batches().next().unwrap();
    let mut records = batch.records();
    let error = records.next().unwrap().unwrap_err();
    assert_eq!((error.position, error.kind), (Position(61), RecordErrorKind::BytesAfterFields(2)));
    assert_eq!(records.next().unwrap().unwrap().offset, Offset(1));
    assert!(records.next().is_none());
}

#[test]
fn every_truncation_and_bit_flip_is_reported() {
    let mut bytes = batch(0, 1, &[NO_OP, NO_OP]);
    BatchWriter::new(Offset(2), Epoch(1), TIME)
        .record_with_headers(1, Some(b"k"), Some(NO_OP), &[(b"h", None)])
        .compressed(1, |plain| {
            use std::io::Write as _;
            let level = flate2::Compression::fast();
            let mut encoder = flate2::write::GzEncoder::new(Vec::new(), level);
            encoder.write_all(plain).unwrap();
            encoder.finish().unwrap()
        })
        .write(&mut bytes);
    let dir = TestDir::new();
    let metadata = dir.path().join("__cluster_metadata-0");
    std::fs::create_dir(&metadata).unwrap();
    let file = metadata.join(segment_name(Offset(0)));
    let intact = bytes.len();
    let read = |bytes: &[u8]| {
        // In place, since some file systems wait for the disk when a file is replaced.
        let mut out =
            std::fs::File::options().write(true).create(true).truncate(false).open(&file).unwrap();
        std::io::Write::write_all(&mut out, bytes).unwrap();
        out.set_len(bytes.len() as u64).unwrap();
        let log = Log::open(&metadata, &LogOptions::default()).unwrap();
        let mut all = log.defects().clone();
        all.extend(frame_defects(&log));
        for batch in log.batches() {
            for record in batch.records().flatten() {
                let _ = log.origin(record.reference);
            }
        }
        (log.files()[0].last_batch_end, all)
    };
    for cut in 0..intact {
        let (scanned_to, defects) = read(&bytes[..cut]);
        // The first bytes of an offset are zeros.
        let tail = [Code::TruncatedBatch, Code::ZeroTail];
        let found = defects.stored().iter().any(|defect| tail.contains(&defect.code));
        assert_eq!(found, scanned_to.0 < cut as u64, "cut at {cut}");
    }
    for bit in 0..intact * 8 {
        bytes[bit / 8] ^= 1 << (bit % 8);
        let (_, defects) = read(&bytes);
        assert!(!defects.is_empty(), "a flip of bit {bit} is not reported");
        bytes[bit / 8] ^= 1 << (bit % 8);
    }
}
