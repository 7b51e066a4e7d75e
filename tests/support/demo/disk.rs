//! The metadata log of the demo, and the directories of the controllers that hold it.

use crate::support::builder::{LogBuilder, snapshot};
use kraftlens::internal::base::ids::{Epoch, Offset, Timestamp, Uuid};
use kraftlens::internal::log::writer::{segment_name, snapshot_name};
use kraftlens::internal::record::RecordBuilder;
use std::collections::BTreeMap;
use std::path::PathBuf;

const CLUSTER_ID: &str = "q1Sh-9_ISia_zwGINzRvyQ";

/// A stable stand-in for a random id.
pub(super) fn uuid(seed: &str) -> Uuid {
    let mut bytes = [0; 16];
    let mut state = seed.bytes().fold(0xcbf2_9ce4_8422_2325u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3) // FNV-1a
    });
    for byte in &mut bytes {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        *byte = (state >> 56) as u8;
    }
    // Kafka: Uuid.randomUuid avoids ids whose text begins with a dash.
    bytes[0] &= 0x7f;
    Uuid(bytes)
}

pub(super) fn directory_id(node: i32) -> Uuid {
    uuid(&format!("directory {node}"))
}

struct Snapshot {
    end: Offset,
    epoch: Epoch,
    bytes: Vec<u8>,
}

pub(super) struct MetadataLog {
    pub(super) builder: LogBuilder,
    pub(super) last_append: Timestamp,
    snapshots: Vec<Snapshot>,
}

impl MetadataLog {
    pub(super) fn new(end: Offset, epoch: Epoch) -> Self {
        Self {
            builder: LogBuilder { end, epoch, batches: Vec::new() },
            last_append: Timestamp(0),
            snapshots: Vec::new(),
        }
    }

    /// Appends the records as one batch.
    pub(super) fn append(&mut self, time: Timestamp, records: &[RecordBuilder]) {
        if !records.is_empty() {
            self.builder.append(time, records);
            self.last_append = time;
        }
    }

    /// Adds a snapshot at the end of the log. `control` is the KRaftVersionRecord and the
    /// VotersRecord.
    pub(super) fn snapshot(
        &mut self,
        time: Timestamp,
        control: [RecordBuilder; 2],
        records: &[RecordBuilder],
    ) {
        let LogBuilder { end, epoch, .. } = self.builder;
        let bytes = snapshot(epoch, self.last_append, time, &[&control, records].concat()).finish();
        self.snapshots.push(Snapshot { end, epoch, bytes });
    }

    /// The end offset of the newest snapshot. A node that joins now fetches it, and its log starts
    /// there.
    pub(super) fn newest_snapshot(&self) -> Option<Offset> {
        self.snapshots.last().map(|snapshot| snapshot.end)
    }

    pub(super) fn first_snapshot(&self) -> Offset {
        self.snapshots[0].end
    }

    /// Drops all batches, as Kafka does with those that a snapshot covers.
    pub(super) fn delete_batches(&mut self) {
        self.builder.batches.clear();
    }

    /// The log directory of a controller that has the log from `start` on, except for the last
    /// `lag` batches.
    pub(super) fn node_files(
        &self,
        node: i32,
        leader: i32,
        start: Offset,
        lag: usize,
    ) -> Vec<(PathBuf, Vec<u8>)> {
        let all = &self.builder.batches;
        let batches = all[..all.len() - lag].iter().filter(|batch| batch.offset >= start);
        let mut segment = Vec::new();
        let mut epochs = BTreeMap::new();
        for batch in batches {
            segment.extend(&batch.bytes);
            epochs.entry(batch.epoch).or_insert(batch.offset);
        }
        let mut epoch_file = format!("0\n{}\n", epochs.len());
        for (epoch, offset) in epochs {
            epoch_file += &format!("{epoch} {offset}\n");
        }
        let quorum_state = format!(
            "{{\"leaderId\":{leader},\"leaderEpoch\":{},\"votedId\":-1,\
             \"votedDirectoryId\":\"{}\",\"data_version\":1}}",
            self.builder.epoch,
            Uuid([0; 16]),
        );
        let mut files = vec![
            (segment_name(start), segment),
            ("leader-epoch-checkpoint".into(), epoch_file.into()),
            ("partition.metadata".into(), "version: 0\ntopic_id: AAAAAAAAAAAAAAAAAAAAAQ".into()),
            ("quorum-state".into(), quorum_state.into()),
        ];
        let snapshots = self.snapshots.iter().filter(|snapshot| snapshot.end >= start);
        files.extend(snapshots.map(|s| (snapshot_name(s.end, s.epoch), s.bytes.clone())));

        let dir = PathBuf::from(format!("controller-{node}"));
        let identity = format!(
            "cluster.id={CLUSTER_ID}\ndirectory.id={}\nnode.id={node}\nversion=1\n",
            directory_id(node)
        );
        let files = files
            .into_iter()
            .map(|(name, bytes)| (dir.join("__cluster_metadata-0").join(name), bytes));
        files.chain([(dir.join("meta.properties"), identity.into())]).collect()
    }
}
