//! How much of an archive's memory budget it takes to open the logs of a bundle.

use crate::log::ScannedFile;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// How often a command may have one log open at the same time, such as for its present state, its
/// history, and the state that Kafka would load. Each time is charged for.
const MAX_OPEN_LOGS: u64 = 6;

#[derive(Default)]
pub(super) struct ReadingCost {
    segments: u64,
    /// A log has only one snapshot open.
    largest_snapshot_by_dir: BTreeMap<PathBuf, u64>,
    /// The reader compresses older snapshots, and pays again when it needs them.
    snapshot_bytes: u64,
}

impl ReadingCost {
    /// Adds a segment or snapshot that is packed as `name`.
    pub(super) fn add(&mut self, name: &Path, file: &ScannedFile) {
        let cost = file.cost_in_archive();
        if !file.kind.is_snapshot() {
            self.segments += cost;
            return;
        }

        let dir = name.parent().unwrap_or(name);
        let largest = self.largest_snapshot_by_dir.entry(dir.to_owned()).or_default();
        *largest = cost.max(*largest);
        self.snapshot_bytes += file.size;
    }

    /// In bytes.
    pub(super) fn total(&self) -> u64 {
        let snapshots: u64 = self.largest_snapshot_by_dir.values().sum();
        (self.segments + snapshots) * MAX_OPEN_LOGS + self.snapshot_bytes
    }
}
