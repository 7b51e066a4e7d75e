//! Whether the replicas of a partition have the same messages, as far as their last batches show it.
//!
//! A follower appends its leader's batches unchanged, so an offset and a leader epoch stand for the
//! same bytes on every broker. Kafka relies on that, and never compares them.

use crate::base::ids::{Epoch, Offset};
use crate::evidence::log_dirs::partition_summary::PartitionFiles;
use crate::evidence::log_dirs::segment_scan::Segment;
use crate::evidence::log_dirs::{LogDir, PartitionDir};
use crate::log::BatchHeader;
use itertools::Itertools as _;

/// Identifies a batch that is still as its leader wrote it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchChecksum {
    last_offset: Offset,
    epoch: Epoch,
    crc: u32,
}

impl BatchChecksum {
    /// `None` for a batch that the cleaner has rewritten, which each broker does at its own time.
    // Kafka: MemoryRecords.filterTo copies a batch, unless it removes a record or sets the delete
    // horizon.
    pub(in crate::evidence) fn of(header: &BatchHeader) -> Option<Self> {
        let has_all_records = header.last_offset_delta.checked_add(1) == Some(header.record_count);
        if header.epoch.0 < 0 || !has_all_records || header.delete_horizon().is_some() {
            return None;
        }
        Some(Self { last_offset: header.last_offset(), epoch: header.epoch, crc: header.crc })
    }

    /// `other` has the last offset of this one.
    fn contradicts(self, other: Self) -> bool {
        self.epoch == other.epoch && self.crc != other.crc
    }
}

/// A partition directory, with the log directory that it is in.
pub(crate) type DirOnDisk<'a> = (&'a LogDir, &'a PartitionDir);

/// The directories of one partition that have different messages at the same offset and epoch.
#[derive(Debug, Default)]
pub(crate) struct ReplicaConflicts {
    /// Indexes of two directories, the lower one first, and an offset at which they differ.
    pairs: Vec<([usize; 2], Offset)>,
}

impl ReplicaConflicts {
    pub(crate) fn find(dirs: &[DirOnDisk<'_>]) -> Self {
        /// More than any replication factor. The work grows with the square of this.
        const MAX_COMPARED: usize = 16;
        let mut pairs = Vec::new();
        for [one, other] in (0..dirs.len().min(MAX_COMPARED)).array_combinations() {
            if let Some(offset) = find_difference([dirs[one], dirs[other]]) {
                pairs.push(([one, other], offset));
            }
        }
        Self { pairs }
    }

    /// `None` if there is no conflict.
    pub(crate) fn lowest_offset(&self) -> Option<Offset> {
        self.pairs.iter().map(|(_, offset)| *offset).min()
    }

    /// An offset at which these two directories differ.
    pub(crate) fn offset_between(&self, one: usize, other: usize) -> Option<Offset> {
        let sorted = [one.min(other), one.max(other)];
        self.pairs.iter().find(|(pair, _)| *pair == sorted).map(|(_, offset)| *offset)
    }

    /// How many directories contradict this one.
    pub(crate) fn count_against(&self, index: usize) -> usize {
        self.pairs.iter().filter(|(pair, _)| pair.contains(&index)).count()
    }

    /// Whether it contradicts a directory that has fewer against it.
    pub(crate) fn is_outvoted(&self, index: usize) -> bool {
        let opposed = self.pairs.iter().filter(|(pair, _)| pair.contains(&index));
        let mut parties = opposed.flat_map(|(pair, _)| pair);
        parties.any(|&other| self.count_against(other) < self.count_against(index))
    }
}

/// Compares the last batch of the shorter log with the batch that the other has at that offset.
fn find_difference(mut dirs: [DirOnDisk<'_>; 2]) -> Option<Offset> {
    dirs.sort_by_key(|(_, dir)| dir.loaded_summary().map(|log| log.end_offset));
    let [(_, shorter), (disk, longer)] = dirs;
    let logs = [shorter.loaded_summary()?, longer.loaded_summary()?];

    // No CRC covers the offset of a batch, and a bundle has no segments.
    let has_doubtful_offsets =
        logs.iter().any(|log| log.offset_jump.is_some() || !log.overlaps.is_empty());
    if has_doubtful_offsets || disk.has_only_summaries {
        return None;
    }

    let batch = logs[0].last_batch?;
    let is_different = match logs[1].last_batch {
        Some(last) if last.last_offset == batch.last_offset => batch.contradicts(last),
        _ => has_other_batch(disk, longer, batch),
    };
    is_different.then_some(batch.last_offset)
}

/// False if its segments cannot be read, which is a problem of its own.
fn has_other_batch(disk: &LogDir, dir: &PartitionDir, batch: BatchChecksum) -> bool {
    let offset = batch.last_offset;
    let mut damage = dir.loaded_summary().into_iter().flat_map(|log| &log.damage);
    if damage.any(|damage| damage.offsets.contains(&offset)) {
        return false;
    }

    let Ok(files) = PartitionFiles::list(&disk.storage, &disk.path.join(&*dir.name)) else {
        return false;
    };
    let Some((base, path)) = files.segments.iter().rfind(|(base, _)| *base <= offset) else {
        return false;
    };
    let is_other = |header: &BatchHeader| {
        BatchChecksum::of(header).is_some_and(|found| batch.contradicts(found))
    };
    let segment = Segment { path, base: *base, next_base: None };
    segment.has_intact_batch(&disk.storage, offset, is_other).unwrap_or(false)
}
