//! Which offsets one partition directory has, given its topic's configs and its neighbors.

use super::PartitionKey;
use super::log_start::find_log_starts;
use super::topic_configs::TopicConfigs;
use crate::base::ids::{Epoch, Offset};
use crate::base::offset_set::OffsetSet;
use crate::evidence::inventory::{BrokerInventory, Inventory};
use crate::evidence::log_dirs::{
    Checkpointed, DamageKind, LogDir, PartitionDir, PartitionSummary, WrongEpoch,
};
use crate::evidence::{Assumed, Assumption, NodeIndex, RunState};
use crate::log::ReadDepth;
use crate::model::effective_configs::keys::Limit;
use itertools::Itertools as _;
use std::path::PathBuf;

/// One directory of a partition.
#[derive(Clone, Debug)]
pub struct ReplicaCopy<'a> {
    /// The id of the broker that has it.
    pub broker: i32,
    /// That broker's place among the nodes of the cluster.
    pub node: NodeIndex,
    /// The log directory that it is in.
    pub disk: &'a LogDir,
    /// Its name and topic id.
    pub dir: &'a PartitionDir,
    /// Its segments, as they were read.
    pub summary: &'a PartitionSummary,
    /// Its entries in the checkpoints of that disk. A directory with a suffix has none.
    pub checkpointed: Checkpointed,
    /// The offsets that it has intact. Those that compaction removed count as held.
    pub holds: OffsetSet,
    /// The offsets in whose place it has invalid bytes.
    pub corrupt: OffsetSet,
    /// Offsets that it saw committed, and that a later leader has replaced.
    pub diverged: OffsetSet,
    /// All offsets that a later leader has replaced. They do not count for `holds` and `end`.
    pub replaced_tail: OffsetSet,
    /// Where its log should begin. Kafka removed what came before.
    pub start: Offset,
    /// The offset after its last batch that can be trusted.
    pub end: Offset,
    /// How far its log once went at least, according to its own disk or to its followers. Never
    /// below `end`.
    pub former_end: Offset,
    /// Below this offset, retention deletes its messages too early, because of a wrong time index.
    pub expires_early_below: Option<Offset>,
    /// The leader epoch of its last batch.
    pub last_epoch: Option<Epoch>,
    /// Whether it, or its whole disk, is from before the last run of its broker.
    pub is_outdated: bool,
    /// Whether its checkpointed log start offset is one that the partition never reached.
    /// `checkpointed` lacks that entry then.
    pub has_wrong_log_start: bool,
    /// Whether its segments begin after `start`, and none of its files shows that they ever began
    /// where they do.
    pub(crate) has_unexplained_start: bool,
    /// Whether some of its segments overlap, or may.
    pub(crate) has_overlap: bool,
    /// The harmless explanations on which `holds`, `start` and `is_outdated` rest.
    pub assumptions: Vec<Assumed>,
    /// Whether the lists of epochs of its partition differ, and compaction may explain that.
    pub(super) epochs_may_begin_late: bool,
    /// Whether its newest segment was open, and is meant to be longer than its batches.
    is_preallocated: bool,
}

/// All directories of a partition that could be read.
pub(super) fn find_copies<'a>(
    inventory: &Inventory<'a>,
    key: PartitionKey<'_>,
) -> Vec<ReplicaCopy<'a>> {
    let mut copies = Vec::new();
    for id in inventory.holders_of(key.topic, key.partition) {
        let broker = &inventory.brokers[&id];
        for disk in broker.node.log_dirs.iter().filter(|disk| !disk.is_copy_without_segments) {
            copies.extend(
                key.dirs_on(disk).filter_map(|dir| ReplicaCopy::new(broker, disk, dir, key)),
            );
        }
    }

    reject_wrong_log_starts(inventory, &mut copies);

    // The cleaner of any replica counts: a follower copies its leader's gaps, and they outlast a
    // change of cleanup.policy.
    let cleaned = copies.iter().filter_map(|copy| key.checkpointed_on(copy.disk).cleaned).max();
    let lists_differ = copies.iter().any(|copy| copy.summary.epochs != copies[0].summary.epochs);
    let second_highest_end = copies.iter().map(|copy| copy.end).k_largest(2).nth(1);
    let in_segments = offsets_in_segments(&copies);
    for copy in &mut copies {
        let configs = TopicConfigs::new(inventory, copy.broker, key);
        let broker = configs.broker;
        copy.epochs_may_begin_late = lists_differ && configs.may_be_compacted();
        // The high watermark of a follower is its own end, even while it lags.
        let is_ahead = second_highest_end.is_some_and(|end| end < copy.end)
            && copy.checkpointed.high_watermark < Some(copy.end)
            && broker.run_state != RunState::Running;
        copy.remove_unexplained_gaps(&configs, cleaned, &in_segments);
        copy.check_offset_jump(&configs, cleaned, is_ahead);
        copy.check_overlaps(&configs, key.checkpointed_on(copy.disk).cleaned);
        // Kafka: FileRecords.trim runs when a segment is rolled or closed.
        copy.is_preallocated = !copy.summary.damage.is_empty()
            && broker.run_state != RunState::Stopped
            && configs.preallocates();
        if copy.is_preallocated {
            copy.assume(Assumption::Preallocation, OffsetSet::default());
        }
        if copy.dir.suffix.is_none() && key.has_namesake_on(copy.disk) {
            copy.assume(Assumption::EarlierTopic, OffsetSet::default());
        }
        // The end of a running broker's log moves while its files are read.
        if broker.run_state != RunState::Running {
            copy.add_former_end();
            copy.expires_early_below = copy.find_early_expiry(&configs);
        }
    }
    find_log_starts(inventory, key, &mut copies);
    correct_last_epochs(&mut copies);
    copies
}

/// The offsets that the segments of some replica cover. Empty unless a replica has a gap.
fn offsets_in_segments(copies: &[ReplicaCopy<'_>]) -> OffsetSet {
    let mut offsets = OffsetSet::default();
    if copies.iter().all(|copy| copy.summary.gaps.is_empty()) {
        return offsets;
    }

    // Of a running broker, only the newest segment may have been read.
    for copy in copies.iter().filter(|copy| copy.summary.depth >= ReadDepth::SegmentEnds) {
        if copy.dir.suffix.is_none() {
            let gaps = copy.summary.gaps.iter().cloned().collect();
            offsets = offsets.union(&copy.holds.without(&gaps));
        }
    }
    offsets
}

impl<'a> ReplicaCopy<'a> {
    /// `None` if its segments could not be read.
    fn new(
        broker: &BrokerInventory<'a>,
        disk: &'a LogDir,
        dir: &'a PartitionDir,
        key: PartitionKey<'_>,
    ) -> Option<Self> {
        let summary = dir.loaded_summary()?;
        let end = summary.end_offset.max(summary.end_after_corrupt_batch.unwrap_or_default());
        let damaged = summary.damage.iter().map(|damage| damage.offsets.clone()).collect();
        let corrupt = summary.damage.iter().filter(|damage| damage.kind != DamageKind::Missing);
        let checkpointed =
            if dir.suffix.is_none() { key.checkpointed_on(disk) } else { Checkpointed::default() };
        Some(Self {
            broker: broker.id,
            node: broker.index,
            disk,
            dir,
            summary,
            checkpointed,
            holds: OffsetSet::from(summary.start_offset..end).without(&damaged),
            corrupt: corrupt.map(|damage| damage.offsets.clone()).collect(),
            diverged: OffsetSet::default(),
            replaced_tail: OffsetSet::default(),
            start: summary.start_offset,
            end,
            former_end: end,
            expires_early_below: None,
            last_epoch: summary.last_epoch,
            is_outdated: broker.is_outdated(disk),
            has_wrong_log_start: false,
            has_unexplained_start: false,
            has_overlap: false,
            assumptions: Vec::new(),
            epochs_may_begin_late: false,
            is_preallocated: false,
        })
    }

    /// Where it is.
    pub fn path(&self) -> PathBuf {
        self.disk.path.join(&*self.dir.name)
    }

    /// The offsets between its segments that count as held, because compaction may explain them.
    pub(crate) fn presumably_compacted(&self) -> OffsetSet {
        self.holds.intersection(&self.summary.gaps.iter().cloned().collect())
    }

    /// Whether the files show that its log may once have gone further.
    pub fn has_damaged_end(&self) -> bool {
        self.end < self.former_end
            || self.corrupt.end() > Some(self.end)
            || self.summary.damage.iter().any(|damage| {
                let is_padding = self.is_preallocated && damage.kind == DamageKind::Torn;
                damage.offsets.start >= self.end && !is_padding
            })
    }

    /// Its batches with a damaged epoch. That of the last one counts only if another replica has
    /// shown it.
    pub(crate) fn wrong_epochs(&self) -> impl Iterator<Item = &'a WrongEpoch> {
        let all = self.summary.wrong_epochs.iter();
        all.filter(|wrong| !wrong.is_last || self.last_epoch == Some(wrong.listed))
    }

    pub(super) fn assume(&mut self, assumption: Assumption, offsets: OffsetSet) {
        self.assumptions.push(Assumed::new(assumption, self.path()).covering(offsets));
    }

    /// Only compaction leaves offsets out. `cleaned` is how far a cleaner got, and `in_segments`
    /// is what any replica has.
    fn remove_unexplained_gaps(
        &mut self,
        configs: &TopicConfigs<'_>,
        cleaned: Option<Offset>,
        in_segments: &OffsetSet,
    ) {
        if self.summary.gaps.is_empty() {
            return;
        }

        let mut missing: OffsetSet =
            self.summary.unexplained_gaps(cleaned).iter().cloned().collect();
        let mut unconfirmed = OffsetSet::default();
        if configs.may_be_compacted() {
            // Kafka: LogCleanerManager writes its checkpoint only after the last group of segments.
            // Until then, there are `.cleaned` or `.deleted` files.
            let is_being_cleaned =
                self.dir.leftover_bytes.is_some() && configs.broker.run_state != RunState::Stopped;
            if is_being_cleaned {
                missing = OffsetSet::default();
            }
            unconfirmed = missing.without(in_segments);
            missing = missing.intersection(in_segments);
        }
        self.holds = self.holds.without(&missing);

        let excused = self.presumably_compacted();
        for (assumption, offsets) in [
            (Assumption::Compaction, excused.without(&unconfirmed)),
            (Assumption::UnconfirmedCompaction, excused.intersection(&unconfirmed)),
        ] {
            if !offsets.is_empty() {
                self.assume(assumption, offsets);
            }
        }
    }

    /// Finds a last batch whose base offset is wrong, which no CRC shows.
    fn check_offset_jump(
        &mut self,
        configs: &TopicConfigs<'_>,
        cleaned: Option<Offset>,
        is_ahead_of_others: bool,
    ) {
        let Some(jump) = &self.summary.offset_jump else { return };
        // The cleaner never touches the newest segment, so only a follower that lags can end in a
        // jump.
        if Some(jump.end) <= cleaned || (configs.may_be_compacted() && !is_ahead_of_others) {
            return self.assume(Assumption::Compaction, OffsetSet::from(jump.clone()));
        }

        let batch_end = jump.start.plus(self.end.0.saturating_sub(jump.end.0));
        self.corrupt = self.corrupt.union(&OffsetSet::from(jump.start..batch_end));
        self.holds = self.holds.below(jump.start);
        self.end = jump.start;
        self.former_end = batch_end;
    }

    /// Unless this replica's own cleaner explains an overlap, its batches may be misnumbered.
    fn check_overlaps(&mut self, configs: &TopicConfigs<'_>, cleaned: Option<Offset>) {
        for overlap in &self.summary.overlaps {
            self.has_overlap |=
                overlap.is_plausible(configs.may_be_compacted() || cleaned.is_some());
            if configs.may_be_compacted() && overlap.is_explained_by_cleaner(cleaned) {
                // The merged segment is intact, whatever has happened to those that it covers.
                self.holds = self.holds.union(&OffsetSet::from(overlap.segment..overlap.end));
            } else if !overlap.fills_gap {
                let skipped = OffsetSet::from(overlap.skipped.clone());
                self.holds = self.holds.without(&skipped);
                self.corrupt = self.corrupt.union(&skipped);
            }
        }
    }

    /// Takes from the files beside the segments where the log ended.
    fn add_former_end(&mut self) {
        let reached = self.checkpointed.reached().max(self.summary.former_end);
        self.former_end = self.former_end.max(reached.unwrap_or_default());
    }

    fn find_early_expiry(&self, configs: &TopicConfigs<'_>) -> Option<Offset> {
        let mut end = self.summary.stale_prefix_end?;
        // After a crash, Kafka rebuilds the indexes from the recovery point on.
        if !self.disk.has_clean_shutdown_file {
            let (newest, _) = self.summary.newest_segment_base_and_size?;
            end = end.min(newest).min(self.checkpointed.recovery_point?);
        }
        let expires = end > self.summary.start_offset
            && configs.deletes()
            && configs.retention_ms().known() != Some(&Limit::NONE);
        expires.then_some(end)
    }

    fn lists_its_last_epoch(&self) -> bool {
        self.summary.epochs.iter().any(|(epoch, _)| Some(*epoch) == self.last_epoch)
    }
}

/// A log start offset beyond every log and every high watermark explains no missing message.
// Kafka: UnifiedLog.maybeIncrementLogStartOffset refuses to pass the high watermark.
fn reject_wrong_log_starts(inventory: &Inventory<'_>, copies: &mut [ReplicaCopy<'_>]) {
    let mut reached = copies.iter().filter_map(|copy| copy.checkpointed.high_watermark).max();
    // Without one, the entry may be the last trace of a longer log.
    if reached.is_none() {
        return;
    }
    for copy in &*copies {
        let traced = copy.summary.former_end.max(copy.checkpointed.recovery_point);
        reached = reached.max(traced).max(Some(copy.end));
    }

    for copy in copies.iter_mut().filter(|copy| copy.checkpointed.log_start > reached) {
        if inventory.brokers[&copy.broker].run_state != RunState::Running {
            copy.has_wrong_log_start = true;
            copy.checkpointed.log_start = None;
        }
    }
}

/// Whether any broker compacts a partition, or once did.
pub(super) fn may_be_compacted(inventory: &Inventory<'_>, key: PartitionKey<'_>) -> bool {
    inventory.brokers.values().any(|broker| {
        let configs = TopicConfigs::new(inventory, broker.id, key);
        let mut disks = broker.node.log_dirs.iter();
        configs.may_be_compacted() || disks.any(|disk| key.checkpointed_on(disk).cleaned.is_some())
    })
}

/// No CRC covers the epoch of a batch. One that its own list of epochs lacks is wrong, if a copy
/// with the same list ends in a listed one, at the same offset or later.
fn correct_last_epochs(copies: &mut [ReplicaCopy<'_>]) {
    for index in 0..copies.len() {
        let copy = &copies[index];
        if copy.last_epoch.is_none() || copy.lists_its_last_epoch() {
            continue;
        }
        let listed = copy.summary.epochs.iter().rfind(|(_, start)| *start < copy.end);
        let Some(&entry) = listed else { continue };
        let is_confirmed = copies.iter().any(|other| {
            other.end >= copy.end
                && other.last_epoch == Some(entry.0)
                && other.summary.epochs.contains(&entry)
        });
        if is_confirmed {
            copies[index].last_epoch = Some(entry.0);
        }
    }
}
