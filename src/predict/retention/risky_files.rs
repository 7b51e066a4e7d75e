//! The files that Kafka trusts as it loads a replica, although they can cost it intact segments.

use super::removals::{Removal, RemovalCause};
use crate::base::ids::NodeId;
use crate::evidence::log_dirs::{DirSuffix, LogDir, PartitionDir};
use crate::evidence::{Cluster, Node};
use crate::image::Image;
use crate::predict::partition_dirs::assigned_directory;
use std::collections::BTreeMap;

/// A kind of such file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RiskyFile {
    /// A `.swap` file, which takes the place of segments.
    // Kafka: LogLoader.load deletes the segments that it covers, and renames it.
    Swap,
    /// A `-future` directory that takes the place of the replica, however far it has got.
    // Kafka: LogManager.recoverAbandonedFutureLogs.
    FutureReplica,
    /// An entry in `log-start-offset-checkpoint` that the replica does not confirm, as when its
    /// directory was restored after a DeleteRecords request.
    // Kafka: LogLoader.load takes that offset, and retention deletes the segments below it.
    LogStart,
    /// An offset index that does not lead to the end of the newest segment.
    // Kafka: LogSegment.readNextOffset then takes the segment for empty.
    OffsetIndex,
    /// An empty time index of the oldest segment.
    // Kafka: LogSegment.largestTimestamp is then the time of the file, which a copy may have reset.
    TimeIndex,
}

impl RiskyFile {
    /// A noun phrase in the plural.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Swap => ".swap files",
            Self::FutureReplica => "-future directories",
            Self::LogStart => "log start offsets",
            Self::OffsetIndex => "offset indexes",
            Self::TimeIndex => "time indexes",
        }
    }
}

pub(super) fn find_risky_files(cluster: &Cluster, image: &Image) -> Vec<Removal> {
    let mut by_kind = BTreeMap::new();
    for node in cluster.one_copy_per_node().into_iter().map(|index| &cluster.nodes[index]) {
        let Some(broker) = node.id() else { continue };
        let is_running = node.is_running();
        for (disk, dir) in node.partition_dirs() {
            if matches!(dir.suffix, Some(DirSuffix::Stray | DirSuffix::Delete)) {
                continue;
            }
            // A running broker changes these files while they are read.
            let mut kinds = Vec::new();
            if dir.has_swap_file == Some(true) || (!is_running && dir.may_have_swap_file()) {
                kinds.push(RiskyFile::Swap);
            }
            if !is_running && replaces_replica(node, broker, disk, dir, image) {
                kinds.push(RiskyFile::FutureReplica);
            }
            if !is_running && has_unconfirmed_log_start(disk, dir) {
                kinds.push(RiskyFile::LogStart);
            }
            if dir.has_wrong_offset_index {
                kinds.push(RiskyFile::OffsetIndex);
            }
            if !is_running && trusts_empty_time_index(disk, dir) {
                kinds.push(RiskyFile::TimeIndex);
            }

            for kind in kinds {
                let topic = image.topics().by_name(dir.topic());
                let Some(partition) = topic.and_then(|it| it.partition(dir.partition)) else {
                    continue;
                };
                let found =
                    by_kind.entry(kind).or_insert_with(|| Removal::new(RemovalCause::File(kind)));
                found.add(broker, dir, partition, image);
                found.needs_newer_bundle &= kind == RiskyFile::Swap && dir.has_swap_file.is_none();
            }
        }
    }
    by_kind.into_values().collect()
}

/// Whether `dir` is a future replica on the assigned disk, and the old replica is still there.
fn replaces_replica(
    node: &Node,
    broker: NodeId,
    disk: &LogDir,
    dir: &PartitionDir,
    image: &Image,
) -> bool {
    if dir.suffix != Some(DirSuffix::Future) {
        return false;
    }
    let topic = dir.valid_topic_id().and_then(|id| image.topics().by_id(id));
    let Some(partition) = topic.and_then(|it| it.partition(dir.partition)) else { return false };
    let assigned = assigned_directory(&image.partition_view(partition), broker.0);
    let mut replicas = node.log_dirs.iter().filter_map(|other| other.find_replica_of(dir));
    assigned.is_some()
        && assigned == disk.directory_id()
        && replicas.any(PartitionDir::may_have_messages)
}

/// After a crash, Kafka rebuilds the indexes of the newest segment.
fn trusts_empty_time_index(disk: &LogDir, dir: &PartitionDir) -> bool {
    let Some(log) = dir.loaded_summary() else { return false };
    let newest = log.newest_segment_base_and_size.map(|(base, _)| base);
    log.empty_time_index.is_some_and(|base| disk.has_clean_shutdown_file || Some(base) != newest)
}

// Kafka: UnifiedLog.maybeIncrementLogStartOffset cuts the list of epochs too. If no message is
// left, the next start empties that list.
fn has_unconfirmed_log_start(disk: &LogDir, dir: &PartitionDir) -> bool {
    let Some(log) = dir.loaded_summary() else { return false };
    let Some(start) = disk.checkpoints.get(dir.topic(), dir.partition).log_start else {
        return false;
    };
    let is_confirmed = match log.epochs.first() {
        Some((_, listed)) => start <= *listed,
        None => start == log.end_offset,
    };
    let has_messages_below = log.start_offset < start.min(log.end_offset);
    dir.suffix.is_none() && has_messages_below && !is_confirmed
}
