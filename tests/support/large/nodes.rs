//! Nodes with the same batches, each of which rolls its segments and takes its snapshot at other
//! offsets. Their logs also begin and end at different ones.

use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp};
use kraftlens::internal::log::writer::{BatchWriter, SnapshotWriter, segment_name, snapshot_name};
use kraftlens::internal::record::record;
use std::fs;
use std::path::{Path, PathBuf};

const EPOCH: Epoch = Epoch(1);
/// The batches at multiples of this offset change a config. The others are idle.
pub(crate) const CHANGE_INTERVAL: usize = 700;

/// One batch for each offset.
#[derive(Clone)]
pub(crate) struct SharedLog {
    pub(crate) batches: Vec<Vec<u8>>,
}

fn time_of(offset: usize) -> Timestamp {
    Timestamp(1_767_225_600_000 + offset as i64 * 500)
}

pub(crate) fn version_record() -> Vec<u8> {
    let feature = record("FeatureLevelRecord", 0).set("Name", "metadata.version");
    feature.set("FeatureLevel", 22).to_bytes().unwrap()
}

/// The value of a record that sets a default of the brokers.
pub(crate) fn config_record(value: usize) -> Vec<u8> {
    let config = record("ConfigRecord", 0).set("ResourceType", 4).set("ResourceName", "");
    let value = (86_400_000 + value).to_string();
    config.set("Name", "log.retention.ms").set("Value", value.as_str()).to_bytes().unwrap()
}

/// The batch that has a record with this value at this offset.
pub(crate) fn batch(offset: usize, value: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let writer = BatchWriter::new(Offset(offset as i64), EPOCH, time_of(offset));
    writer.record(None, Some(value)).write(&mut bytes);
    bytes
}

/// Writes a snapshot with these records, as taken after the offset `last`.
pub(crate) fn write_snapshot(dir: &Path, last: usize, records: &[Vec<u8>]) {
    let mut snapshot = SnapshotWriter::new(EPOCH, time_of(last), time_of(last), &[]);
    for record in records {
        snapshot.push(record);
    }
    let name = snapshot_name(Offset(last as i64 + 1), EPOCH);
    fs::write(dir.join(name), snapshot.finish()).unwrap();
}

impl SharedLog {
    pub(crate) fn new(batch_count: usize) -> Self {
        let no_op = record("NoOpRecord", 0).to_bytes().unwrap();
        let batches = (0..batch_count).map(|offset| match offset {
            0 => batch(offset, &version_record()),
            _ if offset % CHANGE_INTERVAL == 0 => batch(offset, &config_record(offset)),
            _ => batch(offset, &no_op),
        });
        Self { batches: batches.collect() }
    }

    pub(crate) fn size(&self) -> usize {
        self.batches.iter().map(Vec::len).sum()
    }

    /// Writes `root/node-ID`, and returns its metadata directory. Its log has the middle eight
    /// tenths of the offsets in any case, and its snapshot is in the last tenth.
    pub(crate) fn write_node(&self, root: &Path, id: usize) -> PathBuf {
        let node = root.join(format!("node-{id}"));
        let dir = node.join("__cluster_metadata-0");
        fs::create_dir_all(&dir).unwrap();
        let identity = format!("version=1\nnode.id={id}\ncluster.id=YnVzeS1jbHVzdGVyLTAwMg\n");
        fs::write(node.join("meta.properties"), identity).unwrap();

        let tenth = self.batches.len() / 10;
        let pick = |prime: usize, range: usize| (id + 1) * prime % range;
        let first_roll = tenth + pick(104_729, 4 * tenth);
        let second_roll = 5 * tenth + pick(15_485_863, 4 * tenth);
        let bounds = [pick(7_919, tenth), first_roll, second_roll, self.batches.len() - id % 3];
        for pair in bounds.windows(2) {
            let name = segment_name(Offset(pair[0] as i64));
            fs::write(dir.join(name), self.batches[pair[0]..pair[1]].concat()).unwrap();
        }

        let last = 9 * tenth + pick(613, tenth / 2);
        write_snapshot(
            &dir,
            last,
            &[version_record(), config_record(last - last % CHANGE_INTERVAL)],
        );
        dir
    }
}
