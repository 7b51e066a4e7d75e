//! The second look: a mismatch on a running node counts only if it is still there a moment later.

use crate::evidence::log_dirs::{DamageKind, DirName, LogDir, PartitionDir, TopicIdFile};
use crate::log::{LiveProbe, LogOptions, ReadDepth, file_name};
use crate::source::{DirEntry, EntryKind};
use rayon::prelude::*;
use std::collections::BTreeSet;

/// A busy node has something new to show at every read.
const MAX_REREADS: u32 = 3;

/// Reads `subject` again until it has no mismatch that is seen for the first time. `reread` gets
/// the new ones. Without a mismatch nothing waits, and the result is false.
pub(crate) fn reread_mismatches<T, K: Ord>(
    probe: &dyn LiveProbe,
    subject: &mut T,
    find_mismatches: impl Fn(&T) -> BTreeSet<K>,
    mut reread: impl FnMut(&mut T, &BTreeSet<K>),
) -> bool {
    let mut seen = BTreeSet::new();
    for _ in 0..MAX_REREADS {
        let mut mismatches = find_mismatches(subject);
        mismatches.retain(|mismatch| !seen.contains(mismatch));
        if mismatches.is_empty() {
            break;
        }

        probe.pause();
        reread(subject, &mismatches);
        seen.append(&mut mismatches);
    }
    !seen.is_empty()
}

impl LogDir {
    /// For the disk of a running node: reads the partitions again that have come or gone meanwhile,
    /// or whose files do not fit together. Returns whether there were any.
    pub(crate) fn reread_changed_partitions(&mut self, options: &LogOptions) -> bool {
        let Some(probe) = options.internal.live_probe.as_deref() else { return false };
        let depth = options.internal.partition_depth;
        // Nothing is judged by a mere listing.
        if depth == ReadDepth::Listing {
            return false;
        }
        reread_mismatches(probe, self, Self::find_changed_partitions, |disk, names| {
            disk.reread_partitions(names, depth);
        })
    }

    fn find_changed_partitions(&self) -> BTreeSet<Box<str>> {
        let Ok(entries) = self.storage.entries(&self.path) else { return BTreeSet::new() };
        let mut names = BTreeSet::new();
        for entry in entries.iter().filter(|entry| entry.kind == EntryKind::Dir) {
            let name = file_name(&entry.path);
            if matches!(DirName::parse(&name), DirName::Partition { .. }) {
                names.insert(Box::from(name));
            }
        }

        for dir in self.partitions.iter().filter(|dir| !dir.is_link()) {
            let is_still_there = names.remove(&dir.name);
            if !is_still_there || !is_consistent(dir) {
                names.insert(dir.name.clone());
            }
        }
        names
    }

    fn reread_partitions(&mut self, names: &BTreeSet<Box<str>>, depth: ReadDepth) {
        let dirs = names.par_iter().filter_map(|name| {
            let entry = DirEntry { path: self.path.join(&**name), kind: EntryKind::Dir };
            PartitionDir::read(self, &entry, depth)
        });
        let dirs: Vec<_> = dirs.collect();

        self.partitions.retain(|dir| !names.contains(&dir.name));
        self.partitions.extend(dirs);
        self.sort_partitions();
    }
}

/// Whether the files of a partition are as they are between two changes.
fn is_consistent(dir: &PartitionDir) -> bool {
    let Some(summary) = dir.loaded_summary() else { return false };
    // The newest segment is being written to, and may be preallocated.
    let has_only_open_end = summary.damage.iter().all(|damage| {
        damage.kind == DamageKind::Torn && damage.offsets.start >= summary.end_offset
    });
    matches!(dir.topic_id, TopicIdFile::Valid(_))
        && !dir.has_malformed_epochs
        && dir.denied_last_epoch().is_none()
        && has_only_open_end
        && summary.overlaps.is_empty()
        && summary.unindexed_aborts.is_empty()
        && summary.former_end.is_none()
        && summary.lost_prefix().is_none()
}
