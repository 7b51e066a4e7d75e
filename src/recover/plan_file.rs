//! The file that `recover` saves and `apply` reads: a line with a checksum, a line of JSON, and the
//! snapshot.
//!
//! It has no paths, only the names of entries in a log directory, and only such names as Kafka
//! gives.

use super::log_dir_scan::META_PROPERTIES;
use super::refusal::{Reason, Refusal};
use crate::base::bytes::crc32c;
use crate::base::ids::{Epoch, Offset};
use crate::evidence::log_dirs::DirName;
use crate::log::writer::snapshot_name;
use crc32c::crc32c_append;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const MAGIC: &str = "kraftlens recovery plan 1";

/// The file in a partition directory that lists where each leader epoch begins.
pub(super) const EPOCH_CHECKPOINT_FILE: &str = "leader-epoch-checkpoint";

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
    /// Small files to replace, with their new text. Only the list of epochs is inside a partition
    /// directory.
    pub files: BTreeMap<String, String>,
    /// Partition directories to take out of Kafka's reach.
    pub set_aside: Vec<String>,
    /// Partition directories that lose their suffix.
    pub restore: Vec<String>,
}

/// The name without its suffix; `None` for anything but a partition directory.
fn name_without_suffix(name: &str) -> Option<String> {
    let DirName::Partition { topic, partition, .. } = DirName::parse(name) else { return None };
    (!name.contains(['/', '\\', '\0'])).then(|| format!("{topic}-{partition}"))
}

impl DiskPlan {
    /// The present and the new name of each directory in `restore`.
    pub fn renames(&self) -> impl Iterator<Item = (&str, String)> {
        self.restore.iter().filter_map(|name| Some((name.as_str(), name_without_suffix(name)?)))
    }

    fn is_valid(&self) -> bool {
        let mut sources = BTreeSet::new();
        let mut targets = BTreeSet::new();
        let is_replaceable = |name: &String| match name.split_once('/') {
            Some((dir, file)) => {
                file == EPOCH_CHECKPOINT_FILE && name_without_suffix(dir).is_some()
            }
            None => name == META_PROPERTIES || OFFSET_CHECKPOINT_FILES.contains(&&**name),
        };
        self.files.keys().all(is_replaceable)
            && self
                .set_aside
                .iter()
                .chain(&self.restore)
                .all(|name| name_without_suffix(name).is_some() && sources.insert(name))
            && self.renames().all(|(from, to)| from != to && targets.insert(to))
    }
}

impl RecoveryPlan {
    /// The file name of the new snapshot.
    pub fn snapshot_name(&self) -> String {
        snapshot_name(Offset(self.end_offset), Epoch(self.epoch))
    }

    /// A checksum of all of it, by which people and `apply` recognize it.
    pub fn id(&self) -> String {
        format!("{:08x}", crc32c_append(crc32c(&self.json_header()), &self.snapshot))
    }

    fn json_header(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// The content of its file.
    pub fn to_bytes(&self) -> Vec<u8> {
        [format!("{MAGIC} {}\n", self.id()).as_bytes(), &self.json_header(), b"\n", &self.snapshot]
            .concat()
    }

    /// Reads the content of a plan file.
    ///
    /// # Errors
    /// When it is something else, is damaged, or names anything that a repair never touches.
    pub fn parse(bytes: &[u8]) -> Result<Self, Refusal> {
        let refuse = |why: &str| {
            Reason::BadPlan.refuse(why, "give the file that `kraftlens recover --out` wrote")
        };
        let mut parts = bytes.splitn(3, |byte| *byte == b'\n');
        let id =
            parts.next().and_then(|line| line.strip_prefix(MAGIC.as_bytes())?.strip_prefix(b" "));
        let id =
            id.ok_or_else(|| refuse("this is not a recovery plan of this version of kraftlens"))?;
        let plan = serde_json::from_slice(parts.next().unwrap_or_default()).ok();
        let plan =
            plan.map(|plan| Self { snapshot: parts.next().unwrap_or_default().to_vec(), ..plan });
        let plan = plan
            .filter(|plan| plan.id().as_bytes() == id)
            .ok_or_else(|| refuse("the plan is damaged or was edited"))?;
        if plan.end_offset < 0 || plan.epoch < 0 || !plan.disks.iter().all(DiskPlan::is_valid) {
            return Err(refuse("the plan names files that a repair never touches"));
        }
        Ok(plan)
    }
}
