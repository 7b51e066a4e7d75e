//! The changes to one log directory, and the directory as it will be after them.

use crate::base::ids::{Epoch, Offset, Uuid};
use crate::base::offset_set::OffsetSet;
use crate::evidence::log_dirs::{
    DamageKind, DirName, DirSuffix, LogDir, PartitionDir, PartitionSummary, SegmentDamage,
    TopicIdFile,
};
use crate::log::{METADATA_DIR, MetaProperties};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::ops::Range;
use std::path::PathBuf;

/// The changes to one log directory. Whatever is replaced or set aside is kept in a backup.
#[derive(Debug, Default)]
pub(crate) struct DiskEdits {
    /// Whether it gets the new snapshot.
    pub has_metadata: bool,
    /// Its new `meta.properties`.
    pub identity: Option<MetaProperties>,
    /// Offset checkpoints to set aside.
    pub malformed_checkpoints: Vec<&'static str>,
    /// The partitions whose checkpointed log start offset is wrong.
    pub wrong_log_starts: Vec<String>,
    /// Partition directories to take out of Kafka's reach.
    pub set_aside: Vec<String>,
    /// Partition directories that lose their suffix.
    pub restore: Vec<String>,
    /// By the present name of the directory.
    pub partitions: BTreeMap<String, PartitionEdits>,
}

/// The changes inside one partition directory.
#[derive(Debug, Default)]
pub(crate) struct PartitionEdits {
    /// For its new `partition.metadata`.
    pub topic_id: Option<Uuid>,
    /// The entries of its new `leader-epoch-checkpoint`.
    pub epochs: Option<Vec<(Epoch, Offset)>>,
    /// The base offsets of the segments whose indexes are set aside, for Kafka to rebuild them.
    pub rebuilt_indexes: BTreeSet<Offset>,
    /// By base offset, the segments that are copied without these ranges of bytes.
    pub invalid_bytes: BTreeMap<Offset, Vec<Range<u64>>>,
    /// By base offset, the segments in which the batches at these offsets get these epochs.
    pub corrected_epochs: BTreeMap<Offset, Vec<(Offset, Epoch)>>,
    /// The batches that it gets from other replicas, by offset.
    pub copies: Vec<BatchCopy>,
}

/// Batches that are copied from another replica.
#[derive(Debug)]
pub(crate) struct BatchCopy {
    /// The partition directory that has them.
    pub source: PathBuf,
    pub offsets: Range<Offset>,
    /// The base offset of the segment that they go into, and the byte. `None` if they become
    /// segments of their own.
    pub place: Option<(Offset, u64)>,
    /// The base offsets of those whose epoch is damaged, each with the right one.
    pub corrected_epochs: Vec<(Offset, Epoch)>,
}

/// The name without its suffix; `None` for anything but a partition directory.
pub(crate) fn name_without_suffix(name: &str) -> Option<String> {
    let DirName::Partition { topic, partition, .. } = DirName::parse(name) else { return None };
    if name.contains(['/', '\\', '\0']) {
        return None;
    }
    Some(format!("{topic}-{partition}"))
}

impl DiskEdits {
    /// Whether nothing changes but the metadata.
    pub(super) fn is_empty(&self) -> bool {
        self.identity.is_none()
            && self.malformed_checkpoints.is_empty()
            && self.wrong_log_starts.is_empty()
            && self.set_aside.is_empty()
            && self.restore.is_empty()
            && self.partitions.is_empty()
    }

    pub(super) fn inside(&mut self, dir: &PartitionDir) -> &mut PartitionEdits {
        self.partitions.entry(dir.name.to_string()).or_default()
    }

    /// Takes a directory out of Kafka's reach, as it is. Kafka leaves a stray alone anyway.
    pub(super) fn set_dir_aside(&mut self, dir: &PartitionDir) {
        self.partitions.remove(&*dir.name);
        if dir.suffix != Some(DirSuffix::Stray) {
            self.set_aside.push(dir.name.to_string());
        }
    }

    /// The names that lose their entries in the offset checkpoints: their log start offset is
    /// wrong, or they pass to another directory, to which Kafka would apply it.
    pub(crate) fn names_with_wrong_checkpoints(&self) -> BTreeSet<String> {
        let set_aside: HashSet<&String> = self.set_aside.iter().collect();
        let restored = self.restore.iter().filter_map(|name| name_without_suffix(name));
        let reused = restored.filter(|name| set_aside.contains(name));
        reused.chain(self.wrong_log_starts.iter().cloned()).collect()
    }

    /// What reading `before` would give after these edits. It opens no file, since a bundle has
    /// only the summaries.
    pub(super) fn simulate(&self, before: &LogDir) -> LogDir {
        let mut disk = before.clone();
        if self.has_metadata {
            disk.metadata_dir = Some(disk.path.join(METADATA_DIR));
        }
        if self.identity.is_some() {
            disk.meta_properties = Ok(self.identity.clone());
        }

        disk.checkpoints.malformed.retain(|name| !self.malformed_checkpoints.contains(name));
        for name in self.names_with_wrong_checkpoints() {
            if let DirName::Partition { topic, partition, .. } = DirName::parse(&name) {
                disk.checkpoints.remove(topic, partition);
            }
        }

        let set_aside: HashSet<&str> = self.set_aside.iter().map(String::as_str).collect();
        let restored: HashSet<&str> = self.restore.iter().map(String::as_str).collect();
        disk.partitions.retain(|dir| !set_aside.contains(&*dir.name));
        for dir in &mut disk.partitions {
            if let Some(edits) = self.partitions.get(&*dir.name) {
                edits.simulate(dir);
            }
            if restored.contains(&*dir.name) {
                dir.name = format!("{}-{}", dir.topic(), dir.partition).into();
                dir.suffix = None;
            }
        }
        disk.sort_partitions();
        disk
    }
}

impl PartitionEdits {
    fn simulate(&self, dir: &mut PartitionDir) {
        let mut summary = dir.loaded_summary().cloned().unwrap_or_default();
        if let Some(id) = self.topic_id {
            dir.topic_id = TopicIdFile::Valid(id);
        }
        if let Some(epochs) = &self.epochs {
            dir.has_malformed_epochs = false;
            dir.leader_epoch = epochs.last().map(|(epoch, _)| *epoch);
            summary.epochs = epochs.clone();
        }

        summary.empty_time_index.take_if(|base| self.rebuilt_indexes.contains(base));
        summary.stale_time_indexes.retain(|base| !self.rebuilt_indexes.contains(base));
        summary.unindexed_aborts.retain(|it| !self.rebuilt_indexes.contains(&it.segment));
        if self.rebuilt_indexes.contains(&summary.start_offset) {
            summary.stale_prefix_end = None;
        }
        self.correct_epochs(&mut summary);
        self.remove_invalid_bytes(&mut summary);
        self.add_copied_batches(&mut summary);
        dir.summary = Some(Ok(summary).into());
    }

    fn correct_epochs(&self, summary: &mut PartitionSummary) {
        for wrong in std::mem::take(&mut summary.wrong_epochs) {
            let mut corrected = self.corrected_epochs.values().flatten();
            if corrected.all(|(offset, _)| *offset != wrong.offset) {
                summary.wrong_epochs.push(wrong);
            } else if wrong.is_last {
                summary.last_epoch = Some(wrong.listed);
            }
        }
    }

    fn remove_invalid_bytes(&self, summary: &mut PartitionSummary) {
        for damage in &mut summary.damage {
            if self.removes(damage.segment, damage.position) {
                damage.kind = DamageKind::Missing;
            }
        }
        if let Some((newest, _)) = summary.newest_segment_base_and_size
            && summary.offset_jump_position.is_some_and(|position| self.removes(newest, position))
            && let Some(jump) = summary.offset_jump.take()
        {
            summary.end_offset = jump.start;
            summary.end_after_corrupt_batch = None;
        }
    }

    fn add_copied_batches(&self, summary: &mut PartitionSummary) {
        let copied: OffsetSet = self.copies.iter().map(|copy| copy.offsets.clone()).collect();
        let Some((start, end)) = copied.start().zip(copied.end()) else { return };
        let old_end = summary.end_after_corrupt_batch.take().unwrap_or(summary.end_offset);

        let beside = [start..summary.start_offset, old_end..end];
        let gaps: OffsetSet = summary.gaps.iter().cloned().chain(beside).collect();
        summary.gaps = gaps.without(&copied).ranges().iter().rev().cloned().collect();
        for damage in std::mem::take(&mut summary.damage) {
            for offsets in OffsetSet::from(damage.offsets.clone()).without(&copied).ranges() {
                summary.damage.push(SegmentDamage { offsets: offsets.clone(), ..damage.clone() });
            }
        }

        summary.start_offset = summary.start_offset.min(start);
        summary.end_offset = old_end.max(end);
        if end > old_end {
            let written = summary.epochs.iter().rfind(|(_, start)| *start < end);
            summary.last_epoch = written.map(|(epoch, _)| *epoch).or(summary.last_epoch);
            summary.offset_jump = None;
        }
    }

    fn removes(&self, segment: Offset, position: u64) -> bool {
        let mut ranges = self.invalid_bytes.get(&segment).into_iter().flatten();
        ranges.any(|bytes| bytes.contains(&position))
    }
}
