//! Which segments need a transaction index. Kafka has an entry for each aborted transaction with
//! messages, in the segment of its marker.

use Batch::{Abort, Commit, Emptied, Messages};
use kraftlens::internal::evidence::log_dirs::PartitionSummary;
use kraftlens::internal::log::ReadDepth;
use kraftlens::internal::log::writer::{BatchWriter, control_key, segment_name, update_crc};
use kraftlens::{Epoch, LogOptions, Offset, Timestamp};
use std::fs;
use std::path::Path;

const ENTRY_BYTES: usize = 34;

/// A transactional batch of a producer.
#[derive(Clone, Copy, Debug)]
enum Batch {
    Messages(i64),
    /// As the cleaner leaves a producer's last batch.
    Emptied(i64),
    Abort(i64),
    Commit(i64),
}

impl Batch {
    fn to_bytes(self, offset: i64) -> Vec<u8> {
        let batch = BatchWriter::new(Offset(offset), Epoch(0), Timestamp(1)).add_attributes(0x10);
        let (batch, producer) = match self {
            Messages(id) | Emptied(id) => (batch.record(None, Some(b"message")), id),
            Abort(id) => (batch.control().record(Some(&control_key(0)), Some(&[0; 6])), id),
            Commit(id) => (batch.control().record(Some(&control_key(1)), Some(&[0; 6])), id),
        };

        let mut bytes = Vec::new();
        batch.write(&mut bytes);
        bytes[43..51].copy_from_slice(&producer.to_be_bytes());
        if matches!(self, Emptied(_)) {
            bytes[57..61].fill(0);
        }
        update_crc(&mut bytes);
        bytes
    }
}

/// Each segment gets an offset index, and no transaction index.
fn write_segments(dir: &Path, segments: &[&[Batch]]) {
    let mut offset = 0;
    for batches in segments {
        let path = dir.join(segment_name(Offset(offset)));
        let mut log = Vec::new();
        for batch in *batches {
            log.extend(batch.to_bytes(offset));
            offset += 1;
        }
        fs::write(&path, log).unwrap();
        fs::write(path.with_extension("index"), "").unwrap();
    }
}

fn read(dir: &Path) -> PartitionSummary {
    let mut options = LogOptions::default();
    options.internal.partition_depth = ReadDepth::EveryBatch;
    PartitionSummary::read(dir, &options).unwrap()
}

fn unindexed(dir: &Path) -> Vec<i64> {
    read(dir).unindexed_aborts.iter().map(|aborts| aborts.segment.0).collect()
}

#[test]
fn only_an_aborted_transaction_with_messages_needs_an_entry() {
    let cases: [(&[&[Batch]], &[i64]); 9] = [
        (&[&[Messages(1), Abort(1)]], &[0]),
        (&[&[Messages(1), Messages(2), Commit(2), Abort(1)]], &[0]),
        (&[&[Messages(1)], &[Messages(2)], &[Abort(1)]], &[2]),
        (&[&[Messages(1), Commit(1)]], &[]),
        (&[&[Abort(1)]], &[]),
        (&[&[Messages(1), Abort(2)]], &[]),
        (&[&[Messages(1), Commit(1), Abort(1)]], &[]),
        (&[&[Messages(1)], &[Commit(1)], &[Abort(1)]], &[]),
        (&[&[Emptied(1), Abort(1)]], &[]),
    ];
    for (segments, expected) in cases {
        let dir = tempfile::tempdir().unwrap();
        write_segments(dir.path(), segments);
        assert_eq!(unindexed(dir.path()), expected, "{segments:?}");
    }
}

#[test]
fn missing_segment_may_have_ended_the_transaction() {
    let dir = tempfile::tempdir().unwrap();
    write_segments(dir.path(), &[&[Messages(1)], &[Commit(1)], &[Abort(1)]]);
    fs::remove_file(dir.path().join(segment_name(Offset(1)))).unwrap();
    assert_eq!(unindexed(dir.path()), [0; 0]);
}

#[test]
fn index_needs_an_entry_for_each_transaction() {
    let dir = tempfile::tempdir().unwrap();
    write_segments(dir.path(), &[&[Messages(1), Abort(1), Messages(1), Abort(1)]]);
    let index = dir.path().join(segment_name(Offset(0))).with_extension("txnindex");
    for entry_count in 0..=3 {
        fs::write(&index, vec![0; entry_count * ENTRY_BYTES]).unwrap();
        assert_eq!(unindexed(dir.path()).is_empty(), entry_count >= 2, "{entry_count}");
    }
}

#[test]
fn stream_shows_a_marker_that_follows_its_messages() {
    for (marker, expected) in [(Abort(1), &[10][..]), (Commit(1), &[]), (Abort(2), &[])] {
        let temp = tempfile::tempdir().unwrap();
        let dir = temp.path().join("data/orders-0");
        fs::create_dir_all(&dir).unwrap();
        let committed = [Messages(1), Commit(1)].repeat(5);
        let batches = [&committed[..], &[Messages(1), marker], &committed].concat();
        write_segments(&dir, &[&committed, &batches]);

        let tar = temp.path().join("data.tar.zst");
        let out = zstd::Encoder::new(fs::File::create(&tar).unwrap(), 1).unwrap().auto_finish();
        crate::cli::inputs::archives::write_tar(&temp.path().join("data"), out);
        assert_eq!(unindexed(&tar.join("orders-0")), expected, "{marker:?}");
    }
}
