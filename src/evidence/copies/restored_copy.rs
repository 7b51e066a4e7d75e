//! Finds a node whose folder was replaced with an older copy, while the newer one was kept as a
//! backup. Both may have the same `server.properties`, so only the other nodes' places show it.
//!
//! The nodes of a backup were copied together, and so have the same age. An old copy among current
//! nodes is no such backup.

use crate::base::ids::Timestamp;
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::ffi::OsStr;
use std::path::PathBuf;

/// A copy of a node.
pub(crate) struct DatedCopy {
    pub node_id: i32,
    /// The canonical path of the log directory that has its metadata.
    pub place: PathBuf,
    pub last_record: Timestamp,
}

/// The copies that lie among the current copies of other nodes, although their own node has a newer
/// one elsewhere.
pub(crate) fn find_restored_copies(copies: &[DatedCopy]) -> Vec<&DatedCopy> {
    let by_node = copies.iter().into_group_map_by(|copy| copy.node_id);

    // Of copies with the same age, the backup is the one with `backup/` or `.bak` in its path.
    let mut current = Vec::new();
    for group in by_node.values() {
        current.extend(group.iter().copied().max_set_by_key(|copy| {
            (copy.last_record, Reverse(count_words(copy.place.as_os_str())))
        }));
    }

    let mut restored = Vec::new();
    for (id, group) in by_node.iter().filter(|(_, group)| group.len() > 1) {
        let Some(newest) = group.iter().map(|copy| copy.last_record).max() else { continue };
        for neighbor in current.iter().filter(|other| other.node_id != *id) {
            // A folder with several copies of one node is a collection of backups.
            let beside = group.iter().filter(|copy| copy.is_beside(neighbor));
            let Ok(&copy) = beside.exactly_one() else { continue };

            // Nodes stop one after another, so no two logs end at the very same time.
            let time = neighbor.last_record.0;
            if time.abs_diff(newest.0) < time.abs_diff(copy.last_record.0) {
                restored.push(copy);
                break;
            }
        }
    }
    restored
}

impl DatedCopy {
    /// Whether the paths differ in one name only, and that has the same form in both: like
    /// `node-1/data` and `node-2/data`, but unlike `node-1.bak/data` or `backup/node-1/data`.
    fn is_beside(&self, other: &Self) -> bool {
        let names = self.place.iter().zip(&other.place);
        let mut differing = names.filter(|(one, other)| one != other);
        let Some((name, other_name)) = differing.next() else { return false };

        differing.next().is_none()
            && count_words(name) == count_words(other_name)
            && self.place.iter().count() == other.place.iter().count()
    }
}

fn count_words(name: &OsStr) -> usize {
    name.to_string_lossy().split(['/', '.', '-', '_']).count()
}
