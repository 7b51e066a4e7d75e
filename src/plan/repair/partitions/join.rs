//! Completes the log of the new leader with batches that only other replicas have.
//!
//! Kafka cannot do that: a follower only fetches what is after its end, and a leader nothing.

use super::{PartitionPlanner, Ranking};
use crate::base::ids::Offset;
use crate::base::offset_set::OffsetSet;
use crate::evidence::log_dirs::DamageKind;
use crate::evidence::partition_assessment::ReplicaCopy;
use crate::plan::repair::{BatchCopy, NoteCode, ReplicaRole, list_offsets};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

impl PartitionPlanner<'_, '_> {
    /// Returns the leader as it will be.
    pub(super) fn join<'c>(
        &mut self,
        leader: &ReplicaCopy<'c>,
        ranking: &Ranking<'c>,
    ) -> ReplicaCopy<'c> {
        let mut joined = leader.clone();
        // Only replicas on the leader's line of history have the same message at each offset.
        for donor in ranking.agreeing.iter().skip(1) {
            let missing = ranking.required.without(&joined.holds).without(&leader.replaced_tail);
            let offsets = missing.intersection(&donor.holds);
            let Some(end) = offsets.end() else { continue };
            let Some(source) = self.disks.find_segments(donor) else { continue };

            self.disks.rely_on(donor, ReplicaRole::Source);
            self.copy_batches(leader, donor, &source, &offsets);
            let detail = format!(
                "{} from broker {} to broker {}",
                list_offsets(&offsets),
                donor.broker,
                leader.broker
            );
            self.notes.add(NoteCode::JoinedLog, &self.subject, detail);

            joined.holds = joined.holds.union(&offsets);
            if end > joined.end {
                joined.end = end;
                self.extend_epoch_list(&mut joined, donor);
            }
        }
        joined
    }

    fn copy_batches(
        &mut self,
        leader: &ReplicaCopy<'_>,
        donor: &ReplicaCopy<'_>,
        source: &Path,
        offsets: &OffsetSet,
    ) {
        let edits = self.disks.edits_of(leader).inside(leader.dir);
        for offsets in split_at_segments(offsets, leader) {
            let place = find_corrupt_bytes(leader, offsets.start);
            let wrong = donor.wrong_epochs().filter(|wrong| offsets.contains(&wrong.offset));
            let corrected_epochs = wrong.map(|wrong| (wrong.offset, wrong.listed)).collect();
            edits.copies.push(BatchCopy {
                source: source.to_owned(),
                offsets,
                place,
                corrected_epochs,
            });
        }
        edits.copies.sort_by_key(|copy| copy.offsets.start);

        // Kafka may no longer recover this segment, whose indexes a crash leaves unfinished.
        if offsets.end() > Some(leader.end) {
            let newest = leader.summary.newest_segment_base_and_size;
            edits.rebuilt_indexes.extend(newest.map(|(base, _)| base));
        }
    }

    /// Followers truncate their logs by the leader's list, so it has to cover the new end.
    fn extend_epoch_list(&mut self, joined: &mut ReplicaCopy<'_>, donor: &ReplicaCopy<'_>) {
        let edits = self.disks.edits_of(joined).inside(joined.dir);
        let entries = edits.epochs.get_or_insert_with(|| joined.summary.epochs.clone());
        for (epoch, start) in donor.epoch_starts().filter(|(_, start)| *start < joined.end) {
            if entries.last().is_none_or(|(last, _)| *last < epoch) {
                // Kafka: LeaderEpochFileCache.assign drops the epochs in which nothing was written.
                entries.retain(|(_, earlier)| *earlier < start);
                entries.push((epoch, start));
            }
            joined.last_epoch = joined.last_epoch.max(Some(epoch));
        }
    }
}

/// A reader looks for an offset in the last segment that begins at or before it. So no batches may
/// reach across the base offset of a segment, even of an empty one.
fn split_at_segments(offsets: &OffsetSet, leader: &ReplicaCopy<'_>) -> Vec<Range<Offset>> {
    let mut bases: BTreeSet<Offset> = leader.summary.gaps.iter().map(|gap| gap.end).collect();
    bases.insert(leader.summary.start_offset);

    let mut parts = Vec::new();
    for range in offsets.ranges() {
        let inner = bases.range(range.start.plus(1)..range.end).copied();
        let bounds = std::iter::once(range.start).chain(inner).chain([range.end]);
        parts.extend(bounds.tuple_windows().map(|(start, end)| start..end));
    }
    parts
}

/// The segment and the byte at which an offset belongs, if valid batches follow it there.
fn find_corrupt_bytes(leader: &ReplicaCopy<'_>, offset: Offset) -> Option<(Offset, u64)> {
    let mut all = leader.summary.damage.iter();
    let damage =
        all.find(|damage| damage.kind == DamageKind::Corrupt && damage.offsets.contains(&offset))?;
    Some((damage.segment, damage.position))
}
