//! What a broker checks after a crash: every batch from the recovery point on.
//!
//! A loss of power can leave a hole anywhere in data that was not flushed, and Kafka truncates the
//! log there. The ends of the segments do not show that.

use crate::evidence::log_dirs::LogDir;
use crate::evidence::{Cluster, Node, NodeIndex};
use crate::log::LogOptions;
use std::path::PathBuf;

const DEFAULT_LIMIT_BYTES: u64 = 1 << 30;

/// Unflushed data that Kafka would check on startup, and that was not read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UncheckedData {
    /// The nodes that have it; never empty.
    pub nodes: Vec<NodeIndex>,
    /// The size of those segments in bytes, as far as it is known.
    pub bytes: u64,
    /// The partition directories that cannot be read, even with `--deep`.
    pub unreadable_dirs: Vec<PathBuf>,
}

impl Cluster {
    /// `None` if all was read that the brokers would check on startup.
    pub fn unchecked_data(&self) -> Option<UncheckedData> {
        let mut unchecked = UncheckedData::default();
        for index in self.one_copy_per_node() {
            let node = &self.nodes[index];
            let bytes = unchecked_bytes(&node.log_dirs);
            let unreadable_dirs = find_unreadable_dirs(node);
            if bytes > 0 || !unreadable_dirs.is_empty() {
                unchecked.nodes.push(index);
                unchecked.bytes = unchecked.bytes.saturating_add(bytes);
                unchecked.unreadable_dirs.extend(unreadable_dirs);
            }
        }
        (!unchecked.nodes.is_empty()).then_some(unchecked)
    }
}

fn find_unreadable_dirs(node: &Node) -> Vec<PathBuf> {
    let dirs = node.partition_dirs().filter(|(disk, dir)| dir.is_unreadable_after_crash(disk));
    dirs.map(|(disk, dir)| disk.path.join(&*dir.name)).collect()
}

/// Reads the unflushed segments of all stopped nodes, or of none if they are too large. Reading
/// only some would cost the time, and still leave the verdict unknown.
pub(super) fn check_unflushed_segments(nodes: &mut [Node], options: &LogOptions) {
    if can_check_unflushed_segments(nodes.iter(), options) {
        for disk in nodes.iter_mut().flat_map(|node| &mut node.log_dirs) {
            disk.check_unflushed_segments(options);
        }
    }
}

/// Whether the unflushed segments of these nodes are within the limit of `options`.
pub(crate) fn can_check_unflushed_segments<'a>(
    nodes: impl Iterator<Item = &'a Node>,
    options: &LogOptions,
) -> bool {
    // A bundle has no segments to read.
    let disks = nodes.flat_map(|node| &node.log_dirs).filter(|disk| !disk.has_only_summaries);
    unchecked_bytes(disks) < options.internal.unflushed_bytes_limit.unwrap_or(DEFAULT_LIMIT_BYTES)
}

fn unchecked_bytes<'a>(disks: impl IntoIterator<Item = &'a LogDir>) -> u64 {
    disks.into_iter().map(LogDir::unchecked_bytes).fold(0, u64::saturating_add)
}
