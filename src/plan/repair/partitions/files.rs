//! Mends the files of a partition directory, so that Kafka serves every message that it holds.

use super::PartitionPlanner;
use crate::base::ids::Offset;
use crate::base::offset_set::OffsetSet;
use crate::evidence::log_dirs::{DamageKind, SegmentDamage, WrongEpoch};
use crate::evidence::partition_assessment::ReplicaCopy;
use crate::log::writer::segment_name;
use crate::plan::repair::NoteCode;
use std::collections::{BTreeMap, BTreeSet};

impl PartitionPlanner<'_, '_> {
    pub(super) fn put_in_use(&mut self, copy: &ReplicaCopy<'_>) {
        let name_in_use = format!("{}-{}", self.topic.name, self.number);
        if *copy.dir.name != *name_in_use {
            self.notes.add(NoteCode::RestoredDirectory, copy.path().display(), "");
            self.disks.edits_of(copy).restore.push(copy.dir.name.to_string());
        }
        self.replace_wrong_epoch_list(copy);
        self.set_wrong_indexes_aside(copy);
    }

    // Checked with Kafka 4.4.0: if the list of a leader denies its last batch, the followers
    // truncate their logs over and over, and writes time out.
    fn replace_wrong_epoch_list(&mut self, copy: &ReplicaCopy<'_>) {
        let entries = match copy.unlisted_last_epoch() {
            // Where the epoch began is unknown, but it wrote the last message.
            Some(epoch) => vec![(epoch, copy.end.plus(-1))],
            None if copy.dir.has_malformed_epochs => Vec::new(),
            None => return,
        };
        self.notes.add(NoteCode::EpochList, copy.path().display(), "");
        self.disks.edits_of(copy).inside(copy.dir).epochs = Some(entries);
    }

    // Kafka: LogLoader.loadSegmentFiles recovers a segment that has no offset index.
    fn set_wrong_indexes_aside(&mut self, copy: &ReplicaCopy<'_>) {
        // Retention takes the age of a segment from its time index.
        let mut segments: BTreeSet<_> = copy.summary.stale_time_indexes.iter().copied().collect();
        // Kafka: LogSegment.readNextOffset looks for the end of the log at the last index entry.
        if copy.has_damaged_end() {
            segments.extend(newest_segment(copy));
        }
        // Kafka truncates a segment at its first invalid batch when it rebuilds the indexes.
        if copy.summary.unread_bytes() == 0 {
            segments.extend(copy.dir.segments_with_unindexed_aborts(copy.disk));
        }

        segments.retain(|&segment| !is_recovered_anyway(copy, segment));
        if !segments.is_empty() {
            self.notes.add(NoteCode::Indexes, copy.path().display(), "");
            self.disks.edits_of(copy).inside(copy.dir).rebuilt_indexes.extend(segments);
        }
    }

    /// Replaces each damaged segment of the new leader with its valid batches. After a crash Kafka
    /// would delete everything behind the damage, and otherwise readers would stop at it.
    pub(super) fn remove_invalid_bytes(&mut self, leader: &ReplicaCopy<'_>, lost: &OffsetSet) {
        // A torn tail is only worth a copy of its segment if committed messages were in it.
        let has_lost_tail = lost.end() > Some(leader.end);
        let mut by_segment = BTreeMap::<Offset, Vec<_>>::new();
        for damage in invalid_parts(leader) {
            if has_lost_tail || !is_cut_off_by_kafka(leader, damage) {
                let bytes = damage.position..damage.position.saturating_add(damage.length);
                by_segment.entry(damage.segment).or_default().push(bytes);
            }
        }
        if let Some(position) = misnumbered_batch_position(leader)
            && let Some((newest, size)) = leader.summary.newest_segment_base_and_size
        {
            let ranges = by_segment.entry(newest).or_default();
            ranges.retain(|bytes| bytes.start < position);
            ranges.push(position..size);
        }

        for (segment, ranges) in by_segment {
            let path = leader.path().join(segment_name(segment));
            self.notes.add(NoteCode::DamagedSegment, path.display(), "");
            let edits = self.disks.edits_of(leader).inside(leader.dir);
            edits.invalid_bytes.insert(segment, ranges);
            edits.rebuilt_indexes.insert(segment);
        }
    }

    // Checked with Kafka 4.4.0: no follower gets past a batch whose epoch is above its leader's,
    // and writes time out.
    pub(super) fn correct_epochs(&mut self, leader: &ReplicaCopy<'_>) {
        for WrongEpoch { segment, offset, listed, .. } in leader.wrong_epochs() {
            let path = leader.path().join(segment_name(*segment));
            self.notes.add(NoteCode::BatchEpoch, path.display(), format!("offset {offset}"));
            let edits = self.disks.edits_of(leader).inside(leader.dir);
            edits.corrected_epochs.entry(*segment).or_default().push((*offset, *listed));
        }
    }
}

/// Whether a directory has invalid bytes that a start does not simply cut off.
pub(super) fn has_lasting_damage(copy: &ReplicaCopy<'_>) -> bool {
    invalid_parts(copy).any(|damage| !is_cut_off_by_kafka(copy, damage))
        || misnumbered_batch_position(copy).is_some()
        || copy.wrong_epochs().next().is_some()
        || copy.last_epoch != copy.summary.last_epoch
}

fn invalid_parts<'a>(copy: &ReplicaCopy<'a>) -> impl Iterator<Item = &'a SegmentDamage> {
    copy.summary.damage.iter().filter(|damage| damage.kind != DamageKind::Missing)
}

/// The byte at which the last batch begins, if the assessment has rejected its offset.
fn misnumbered_batch_position(copy: &ReplicaCopy<'_>) -> Option<u64> {
    let jump = copy.summary.offset_jump.as_ref()?;
    if copy.end > jump.start { None } else { copy.summary.offset_jump_position }
}

/// Whether this is the torn tail that any crash can leave.
fn is_cut_off_by_kafka(copy: &ReplicaCopy<'_>, damage: &SegmentDamage) -> bool {
    damage.kind == DamageKind::Torn
        && Some(damage.segment) == newest_segment(copy)
        && is_recovered_anyway(copy, damage.segment)
}

// Kafka: LogLoader.recoverLog checks the segments from the recovery point on, after a crash.
fn is_recovered_anyway(copy: &ReplicaCopy<'_>, segment: Offset) -> bool {
    let checkpointed = copy.disk.checkpoints.get(copy.dir.topic(), copy.dir.partition);
    let first_recovered = checkpointed.recovery_point.min(newest_segment(copy));
    !copy.disk.has_clean_shutdown_file && Some(segment) >= first_recovered
}

fn newest_segment(copy: &ReplicaCopy<'_>) -> Option<Offset> {
    copy.summary.newest_segment_base_and_size.map(|(base, _)| base)
}
