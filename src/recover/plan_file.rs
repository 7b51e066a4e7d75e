//! What `recover` saves and `apply` reads.
//!
//! It has no paths, only the names of entries in a log directory, and only such names as Kafka
//! gives.

use super::log_dir_scan::META_PROPERTIES;
use super::refusal::{Reason, Refusal};
use crate::base::ids::{Epoch, Offset};
use crate::base::text::Hex;
use crate::evidence::log_dirs::DirName;
use crate::log::writer::snapshot_name;
use crate::log::{DAMAGED_PLAN_MESSAGE, PlanContainer};
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// How much of the SHA-256 names a plan. With 8 bytes, anybody could make two plans with one id.
const ID_BYTES: usize = 16;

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

    /// Reads the content of a plan file.
    ///
    /// # Errors
    /// When it is something else, is damaged, or names anything that a repair never touches.
    pub fn parse(bytes: &[u8]) -> Result<Self, Refusal> {
        let refuse = |why: &str| {
            Reason::BadPlan.refuse(why, "give the file that `kraftlens recover --out` wrote")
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
