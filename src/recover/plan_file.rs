//! What `recover` saves and `apply` reads.
//!
//! It has no paths, only the names of entries in a log directory, and only such names as Kafka
//! gives.
//!
//! A plan has no timestamp and no random ID. The same input always gives the same plan, from
//! directories or from bundles, so a test can tell whether it is still the one that was tried on
//! real Kafka.

use super::{Reason, Refusal};
use crate::base::ids::{Epoch, Offset};
use crate::base::text::Hex;
use crate::log::writer::snapshot_name;
use crate::log::{DAMAGED_PLAN_MESSAGE, Log, PlanContainer};
use crate::plan::repair::{META_PROPERTIES, name_without_suffix, refuse_unreadable};
use itertools::Itertools as _;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;
use std::ops::Range;

/// How much of the SHA-256 names a plan. With 8 bytes, anybody could make two plans with one id.
const ID_BYTES: usize = 16;

/// The file in a partition directory that lists where each leader epoch begins.
pub(super) const EPOCH_CHECKPOINT_FILE: &str = "leader-epoch-checkpoint";

/// The file in a partition directory that has its topic id.
pub(super) const PARTITION_METADATA: &str = "partition.metadata";

/// The indexes of a segment that Kafka rebuilds when they are missing.
pub(super) const INDEX_EXTENSIONS: [&str; 2] = ["index", "timeindex"];

/// The files in which a broker keeps an offset for each partition.
pub(super) const OFFSET_CHECKPOINT_FILES: [&str; 4] = [
    "cleaner-offset-checkpoint",
    "log-start-offset-checkpoint",
    "recovery-point-offset-checkpoint",
    "replication-offset-checkpoint",
];

/// The changes to all nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RecoveryPlan {
    /// The cluster.id of all nodes afterwards.
    pub cluster_id: String,
    /// The end offset of the new snapshot.
    pub end_offset: i64,
    /// Its epoch.
    pub epoch: i32,
    /// Its metadata.version.
    pub metadata_version: i16,
    /// The log directories of all nodes.
    pub disks: Vec<DiskPlan>,
    /// The new snapshot. It has all secrets.
    #[serde(skip)]
    pub snapshot: Vec<u8>,
}

/// The changes to one log directory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct DiskPlan {
    /// Its node's id.
    pub node: i32,
    /// The last component of its path. It only serves to distinguish empty disks.
    pub name: String,
    /// A checksum of its identity, its metadata files and where its partitions end.
    pub checksum: u32,
    /// Whether it gets the new snapshot.
    pub has_metadata: bool,
    /// Small files to replace, with their new text.
    pub files: BTreeMap<String, String>,
    /// Partition directories, indexes and offset checkpoints to take out of Kafka's reach.
    pub set_aside: Vec<String>,
    /// Partition directories that lose their suffix.
    pub restore: Vec<String>,
    /// Segments to replace with a copy that lacks these ranges of bytes, which are in order.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub invalid_bytes: BTreeMap<String, Vec<Range<u64>>>,
    /// Segments that get batches of other replicas, in order. A segment that is absent is created.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub copied_batches: BTreeMap<String, Vec<CopiedBatches>>,
    /// Segments in which the batches with these base offsets get these leader epochs.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub corrected_epochs: BTreeMap<String, Vec<(Offset, Epoch)>>,
    /// Damaged partition directories whose part of the checksum comes from reading every batch,
    /// from the segment with this offset on.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub checked_from: BTreeMap<String, Offset>,
}

/// Batches that go from the plan's file of [messages](super::Messages) into a segment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CopiedBatches {
    /// The byte of the old segment before which they go.
    pub position: u64,
    /// Where they are in the file of messages.
    pub bytes: Range<u64>,
    /// The SHA-256 of these bytes, in hex. Through it, the plan's id covers the messages too.
    pub sha256: String,
}

/// What a path relative to a log directory names.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Entry {
    MetaProperties,
    OffsetCheckpoint,
    PartitionDir,
    PartitionTextFile,
    Segment,
    Index,
    /// A repair never touches it.
    Foreign,
}

impl Entry {
    fn new(path: &str) -> Self {
        match path.split_once('/') {
            None if path == META_PROPERTIES => Self::MetaProperties,
            None if OFFSET_CHECKPOINT_FILES.contains(&path) => Self::OffsetCheckpoint,
            None if name_without_suffix(path).is_some() => Self::PartitionDir,
            Some((dir, file)) if name_without_suffix(dir).is_some() => Self::in_partition(file),
            _ => Self::Foreign,
        }
    }

    fn in_partition(file: &str) -> Self {
        if file == EPOCH_CHECKPOINT_FILE || file == PARTITION_METADATA {
            return Self::PartitionTextFile;
        }
        match file.split_once('.') {
            Some((base, _)) if base.parse::<i64>().is_err() => Self::Foreign,
            Some((_, "log")) => Self::Segment,
            Some((_, extension)) if INDEX_EXTENSIONS.contains(&extension) => Self::Index,
            _ => Self::Foreign,
        }
    }
}

fn are_all<'a>(paths: impl IntoIterator<Item = &'a String>, kinds: &[Entry]) -> bool {
    paths.into_iter().all(|path| kinds.contains(&Entry::new(path)))
}

impl DiskPlan {
    /// The present and the new name of each directory in `restore`.
    pub fn renames(&self) -> impl Iterator<Item = (&str, String)> {
        self.restore.iter().filter_map(|name| Some((name.as_str(), name_without_suffix(name)?)))
    }

    /// Whether the directory had no identity, metadata or partitions. `apply` then needs the node's
    /// `server.properties`.
    pub(crate) fn is_for_empty_dir(&self) -> bool {
        self.checksum == super::checksums::combine_checksums(&BTreeMap::new())
    }

    /// The segments that it writes.
    pub fn written_segments(&self) -> impl Iterator<Item = &String> {
        let mended = self.invalid_bytes.keys().merge(self.corrected_epochs.keys());
        mended.merge(self.copied_batches.keys()).dedup()
    }

    /// Whether it writes a `meta.properties` that says anything but the ids of this cluster, its
    /// node and a directory.
    fn writes_other_identity(&self, cluster_id: &str) -> bool {
        let Some(text) = self.files.get(META_PROPERTIES) else { return false };
        let node_id = Some(crate::base::ids::NodeId(self.node));
        let lines = crate::log::MetaProperties::lines_for(Some(cluster_id), node_id, None);
        let expected = lines.join("\n") + "\n";
        let Some(rest) = text.strip_prefix(&expected) else { return true };
        !rest.split_terminator(['\n', '\r']).all(|line| line.starts_with("directory.id="))
    }

    fn is_valid(&self) -> bool {
        use Entry::{
            Index, MetaProperties, OffsetCheckpoint, PartitionDir, PartitionTextFile, Segment,
        };
        let has_only_known_names =
            are_all(self.files.keys(), &[MetaProperties, OffsetCheckpoint, PartitionTextFile])
                && are_all(&self.set_aside, &[PartitionDir, Index, OffsetCheckpoint])
                && are_all(self.restore.iter().chain(self.checked_from.keys()), &[PartitionDir])
                && are_all(self.written_segments(), &[Segment]);

        let moves_each_once =
            self.files.keys().chain(&self.set_aside).chain(&self.restore).all_unique()
                && self.renames().all(|(from, to)| from != to)
                && self.renames().map(|(_, to)| to).all_unique();
        let has_ordered_ranges = self
            .invalid_bytes
            .values()
            .all(|ranges| ranges.iter().flat_map(|bytes| [bytes.start, bytes.end]).is_sorted());
        let has_ordered_batches = self.copied_batches.values().all(|all| {
            all.is_sorted_by_key(|batches| batches.position)
                && all
                    .iter()
                    .flat_map(|batches| [batches.bytes.start, batches.bytes.end])
                    .is_sorted()
        });
        has_only_known_names && moves_each_once && has_ordered_ranges && has_ordered_batches
    }
}

impl RecoveryPlan {
    /// The file name of the new snapshot.
    pub fn snapshot_name(&self) -> String {
        snapshot_name(Offset(self.end_offset), Epoch(self.epoch))
    }

    /// The first 32 hex digits of the SHA-256 of its file, as `sha256sum` prints them.
    pub fn id(&self) -> String {
        Hex(&Sha256::digest(self.to_bytes())[..ID_BYTES]).to_string()
    }

    fn json_header(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// The content of its file.
    pub fn to_bytes(&self) -> Vec<u8> {
        PlanContainer { header: &self.json_header(), snapshot: &self.snapshot }.to_bytes()
    }

    /// The plan that `log` was read from, checked as far as `apply` can without a disk. `None` for
    /// any other log.
    pub(crate) fn from_log(log: &Log) -> Result<Option<Self>, Refusal> {
        let Some(file) = &log.side_files().recovery_plan else { return Ok(None) };
        let read = log.storage().head_and_size(&file.path, u64::MAX);
        let (bytes, _) = read.map_err(|error| refuse_unreadable(&file.path, error))?;

        let plan = Self::parse(&bytes)?;
        plan.check_new_files()?;
        Ok(Some(plan))
    }

    /// Checks the snapshot and the identities that it would install.
    pub(super) fn check_new_files(&self) -> Result<(), Refusal> {
        let is_intact = |log: Log| log.snapshot().is_some() && !log.defects().has_damage_errors();
        let message = if !self.open_snapshot().is_ok_and(is_intact) {
            "the snapshot in the plan is damaged"
        } else if self.disks.iter().any(|disk| disk.writes_other_identity(&self.cluster_id)) {
            "the plan writes the meta.properties of another cluster or node"
        } else {
            return Ok(());
        };
        Err(Reason::BadPlan.refuse(message, "run `kraftlens recover` again"))
    }

    /// Reads the content of a plan file.
    ///
    /// # Errors
    /// When it is something else, is damaged, or names anything that a repair never touches.
    pub fn parse(bytes: &[u8]) -> Result<Self, Refusal> {
        let refuse = |why: &str| {
            Reason::BadPlan.refuse(why, "pass the file that `kraftlens recover --out` wrote")
        };
        let container = PlanContainer::parse(bytes).map_err(refuse)?;
        let mut plan: Self =
            serde_json::from_slice(container.header).map_err(|_| refuse(DAMAGED_PLAN_MESSAGE))?;
        plan.snapshot = container.snapshot.to_vec();

        // With any other spelling of the JSON, the id would not be that of the file.
        if plan.json_header() != container.header {
            return Err(refuse(DAMAGED_PLAN_MESSAGE));
        }
        if plan.end_offset < 0 || plan.epoch < 0 || !plan.disks.iter().all(DiskPlan::is_valid) {
            return Err(refuse("the plan names files that a repair never touches"));
        }
        Ok(plan)
    }
}
