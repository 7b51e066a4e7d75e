//! The summary of a partition directory, on logs as a crash leaves them.

use kraftlens::internal::evidence::log_dirs::PartitionSummary;
use kraftlens::internal::log::writer::{BatchWriter, segment_name, update_crc};
use kraftlens::{Epoch, LogOptions, Offset, Timestamp};
use std::fs;
use std::path::{Path, PathBuf};

const BATCH_BYTES: usize = 5070;

/// The segments are larger than the pieces in which a stream is read.
#[test]
fn stream_gives_the_summary_of_its_directory() {
    let depth = kraftlens::internal::log::ReadDepth::EveryBatch;
    // Nothing, and then bits of the offset, the length, the epoch, the magic and a message.
    for byte in [None, Some(5), Some(7), Some(10), Some(15), Some(16), Some(100)] {
        for batch in [0, 14, 29] {
            let temp = tempfile::tempdir().unwrap();
            let dir = temp.path().join("data/orders-0");
            fs::create_dir_all(&dir).unwrap();
            for path in [write_segment(&dir, 0..30), write_segment(&dir, 30..60)] {
                let mut log = fs::read(&path).unwrap();
                match byte {
                    Some(byte) => log[batch * BATCH_BYTES + byte] ^= 4,
                    None => log.resize(log.len() + batch * BATCH_BYTES, 0),
                }
                fs::write(path, log).unwrap();
            }

            let tar = temp.path().join("data.tar.zst");
            let out = zstd::Encoder::new(fs::File::create(&tar).unwrap(), 1).unwrap().auto_finish();
            crate::cli::inputs::archives::write_tar(&temp.path().join("data"), out);
            let mut options = LogOptions::default();
            options.internal.partition_depth = depth;
            assert_eq!(
                PartitionSummary::read(&tar.join("orders-0"), &options),
                Ok(PartitionSummary::read(&dir, &options).unwrap()),
                "byte {byte:?} of batch {batch}"
            );
        }
    }
}

/// Writes batches of one message each, with an index entry for all but the first, as Kafka does at
/// this size. A batch has the epoch `offset / 10` and the producer id `1000 + offset`.
pub(crate) fn write_segment(dir: &Path, offsets: std::ops::Range<i64>) -> PathBuf {
    let mut log = Vec::new();
    let mut index = Vec::new();
    for offset in offsets.clone() {
        let start = log.len();
        if start > 0 {
            index.extend(((offset - offsets.start) as u32).to_be_bytes());
            index.extend((start as u32).to_be_bytes());
        }
        let batch = BatchWriter::new(Offset(offset), Epoch(offset as i32 / 10), Timestamp(1));
        batch.record(None, Some(&[7; 5000])).write(&mut log);
        log[start + 43..start + 51].copy_from_slice(&(1000 + offset).to_be_bytes());
        update_crc(&mut log[start..]);
        assert_eq!(log.len() - start, BATCH_BYTES);
    }
    index.resize(4096, 0);
    let path = dir.join(segment_name(Offset(offsets.start)));
    fs::write(&path, log).unwrap();
    fs::write(path.with_extension("index"), index).unwrap();
    path
}

/// Adds the time index of a segment from [`write_segment`], and returns the segment's path.
fn with_time_index(segment: PathBuf) -> PathBuf {
    let entry = [&1i64.to_be_bytes()[..], &0u32.to_be_bytes()].concat();
    fs::write(segment.with_extension("timeindex"), entry).unwrap();
    segment
}

pub(crate) fn read(dir: &Path) -> PartitionSummary {
    PartitionSummary::read(dir, &LogOptions::default()).unwrap()
}

#[test]
fn empty_active_segment_takes_the_epoch_of_the_one_before() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(read(dir.path()), PartitionSummary::default());
    with_time_index(write_segment(dir.path(), 5..20));
    write_segment(dir.path(), 20..42);
    write_segment(dir.path(), 42..42);
    fs::write(dir.path().join("leader-epoch-checkpoint"), "0\n2\n4 40\n7 42\n").unwrap();
    let later_segments =
        serde_json::json!({"olderBytes": 0, "newest": [[1, (42 - 20) * BATCH_BYTES], [0, 0]]});
    let summary = read(dir.path());
    assert!(summary.last_batch.is_some());
    let expected = PartitionSummary {
        last_batch: summary.last_batch,
        start_offset: Offset(5),
        end_offset: Offset(42),
        last_epoch: Some(Epoch(4)),
        epochs: vec![(Epoch(4), Offset(40)), (Epoch(7), Offset(42))],
        max_producer_id: Some(1041),
        newest_segment_base_and_size: Some((Offset(42), 0)),
        size_bytes: Some((42 - 5) * BATCH_BYTES as u64),
        later_segments: serde_json::from_value(later_segments).unwrap(),
        max_timestamp: Some(1),
        oldest_segment_timestamp: Some(1),
        ..PartitionSummary::default()
    };
    assert_eq!(summary, expected);
}

#[test]
fn deleted_emptied_and_cut_segments_leave_gaps() {
    let dir = tempfile::tempdir().unwrap();
    let paths = [0, 10, 20, 30, 40, 50, 60].map(|base| write_segment(dir.path(), base..base + 10));
    assert_eq!(read(dir.path()).gaps, []);
    fs::remove_file(&paths[1]).unwrap();
    fs::write(&paths[3], "").unwrap();
    fs::write(&paths[5], &fs::read(&paths[5]).unwrap()[..BATCH_BYTES * 4 + 100]).unwrap();
    let summary = read(dir.path());
    assert_eq!(
        summary.gaps,
        [Offset(54)..Offset(60), Offset(30)..Offset(40), Offset(10)..Offset(20)]
    );
    assert_eq!((summary.start_offset, summary.end_offset), (Offset(0), Offset(70)));
}

#[test]
fn log_ends_at_the_last_valid_batch() {
    type Damage = fn(&mut Vec<u8>);
    let damages: [(Damage, i64); 6] = [
        (|_| {}, 41),
        (|log| log.truncate(log.len() - 1), 40),
        (|log| log.truncate(BATCH_BYTES * 7 + 30), 7),
        (|log| log[BATCH_BYTES * 40 + 100] ^= 1, 40),
        (|log| log[BATCH_BYTES * 22..].fill(0), 22),
        (|log| log.extend([0; 9000]), 41),
    ];
    for (damage, end) in damages {
        let dir = tempfile::tempdir().unwrap();
        let path = write_segment(dir.path(), 0..41);
        let mut log = fs::read(&path).unwrap();
        damage(&mut log);
        fs::write(&path, log).unwrap();
        let summary = read(dir.path());
        assert_eq!(
            (summary.end_offset, summary.last_epoch),
            (Offset(end), Some(Epoch((end as i32 - 1) / 10)))
        );
    }
}

#[test]
fn missing_or_corrupt_index_gives_the_same_summary() {
    let dir = tempfile::tempdir().unwrap();
    let index = with_time_index(write_segment(dir.path(), 0..30)).with_extension("index");
    fs::write(dir.path().join("leader-epoch-checkpoint"), "0\n3\n0 0\n1 10\n2 20\n").unwrap();
    let expected = read(dir.path());
    fs::write(&index, [0, 0, 0, 9, 0, 0, 1, 1].repeat(50)).unwrap();
    assert_eq!(read(dir.path()), expected);
    fs::remove_file(index).unwrap();
    assert_eq!(read(dir.path()), expected);
}

#[test]
fn directory_in_place_of_a_segment_is_skipped_and_named() {
    let dir = tempfile::tempdir().unwrap();
    fs::create_dir(dir.path().join(segment_name(Offset(0)))).unwrap();
    write_segment(dir.path(), 5..8);
    let summary = read(dir.path());
    assert_eq!(summary.start_offset, Offset(5));
    assert_eq!(summary.former_start, Some(Offset(0)));
    assert_eq!(summary.ignored_segment, Some(Offset(0)));
}

#[test]
fn newest_intact_producer_snapshot_counts() {
    let dir = tempfile::tempdir().unwrap();
    write_segment(dir.path(), 0..3);
    let snapshot = |ids: [i64; 2]| {
        let entries = ids.map(|id| [&id.to_be_bytes()[..], &[0x7f; 38]].concat()).concat();
        let body = [&2i32.to_be_bytes()[..], &entries].concat();
        [&[0, 1][..], &crc32c::crc32c(&body).to_be_bytes(), &body].concat()
    };
    fs::write(dir.path().join("00000000000000000002.snapshot"), snapshot([4, 5000])).unwrap();
    fs::write(dir.path().join("00000000000000000003.snapshot"), &snapshot([9000, 4])[..60])
        .unwrap();
    assert_eq!(read(dir.path()).max_producer_id, Some(5000));
}
