//! Announces the difference between what a partition must have and what its new leader holds.

use super::{PartitionPlanner, Ranking};
use crate::base::ids::Offset;
use crate::base::offset_set::OffsetSet;
use crate::evidence::log_dirs::DirSuffix;
use crate::evidence::partition_assessment::{PartitionAssessment, ReplicaCopy};
use crate::plan::repair::notes::list_offsets;
use crate::plan::repair::topics::CONSUMER_OFFSETS_TOPIC;
use crate::plan::repair::{Certainty, NoteCode};

impl PartitionPlanner<'_, '_> {
    /// Returns the offsets that were announced.
    pub(super) fn note_losses(
        &mut self,
        assessment: &PartitionAssessment<'_>,
        ranking: &Ranking<'_>,
        leader: Option<&ReplicaCopy<'_>>,
    ) -> OffsetSet {
        let Some(leader) = leader else {
            let item = self.notes.add(NoteCode::NoReplica, &self.subject, "");
            if !ranking.required.is_empty() {
                item.detail = format!("it had at least {}", list_offsets(&ranking.required));
                item.certainty = Some(Certainty::Lost);
            }
            self.note_backups(&ranking.required, assessment);
            self.note_group_offsets();
            return ranking.required.clone();
        };

        // Only the replicas that agree with the leader show how far the present log went.
        let reached = ranking.agreeing.iter().map(|copy| copy.former_end).max().unwrap_or_default();
        let mut replaced = OffsetSet::default();
        let mut has_diverged = false;
        for (copy, offsets) in &ranking.diverged {
            let detail = format!("{} in {}", list_offsets(offsets), copy.path().display());
            // Kafka truncates by epochs, so it has not discarded what differs within one.
            if !ranking.has_conflict && self.has_rejoined_since(copy, assessment, leader) {
                self.notes.add(NoteCode::DiscardedMessages, &self.subject, detail);
            } else {
                self.notes.add(NoteCode::DivergedMessages, &self.subject, detail);
                has_diverged = true;
                if self.copies.split_brain.is_some() {
                    self.notes
                        .add_once(NoteCode::SplitBrainMessages, &format!("broker:{}", copy.broker));
                }
            }
            replaced = replaced.union(offsets);
        }

        let missing = ranking.required.without(&leader.holds);
        let missing = missing.without(&replaced.at_or_above(reached));
        let in_backups = self.note_backups(&missing.at_or_above(leader.end), assessment);
        self.note_missing(&missing.without(&in_backups), leader, ranking);
        let has_open_end = self.note_open_end(assessment, leader);

        if !missing.is_empty() || has_diverged || has_open_end {
            self.note_group_offsets();
        }
        missing.union(&replaced)
    }

    /// Whether a diverged directory is from before its broker followed a later leader. To get back
    /// into the ISR, the broker has truncated those messages itself.
    fn has_rejoined_since(
        &self,
        copy: &ReplicaCopy<'_>,
        assessment: &PartitionAssessment<'_>,
        leader: &ReplicaCopy<'_>,
    ) -> bool {
        let mut in_sync = assessment.replicas.iter().filter(|replica| replica.is_in_sync);
        !self.has_stale_metadata
            && self.copies.split_brain.is_none()
            && copy.highest_epoch() < leader.last_epoch
            && in_sync.any(|replica| replica.broker == copy.broker)
    }

    /// Announces that the log may have gone further than any file proves. Returns whether it may.
    fn note_open_end(
        &mut self,
        assessment: &PartitionAssessment<'_>,
        leader: &ReplicaCopy<'_>,
    ) -> bool {
        if self.may_have_grown_until_deleted(assessment) {
            let detail = format!(
                "broker {} was down or out of sync when the topic was deleted, and its log ends at \
                 offset {}",
                leader.broker, leader.end
            );
            self.notes.add(NoteCode::LastReplica, &self.subject, detail);
            return true;
        }

        if !assessment.is_end_known || self.earlier_brokers.may_hide_messages(assessment) {
            let detail = format!(
                "the new leader is {}, whose log ends at offset {}",
                leader.broker, leader.end
            );
            self.notes.add(NoteCode::LastReplica, &self.subject, detail);
            return true;
        }

        let ambiguous = assessment.copies().filter_map(ambiguous_high_watermark).max();
        let known_end = leader.end.max(assessment.committed.end().unwrap_or_default());
        let offsets = OffsetSet::from(known_end..ambiguous.unwrap_or_default());
        if offsets.is_empty() {
            return false;
        }
        self.notes.add(NoteCode::UnconfirmedEnd, &self.subject, list_offsets(&offsets));
        true
    }

    /// Whether a broker that was in sync has removed its replica of a deleted topic, and none of
    /// those that are left is known to have kept up until the deletion.
    fn may_have_grown_until_deleted(&self, assessment: &PartitionAssessment<'_>) -> bool {
        if !self.was_deleted {
            return false;
        }
        let isr = &self.old.isr;
        let has_kept_up = assessment
            .copies()
            .any(|copy| isr.contains(&copy.broker) && copy.dir.suffix == Some(DirSuffix::Delete));
        let is_one_removed = isr.iter().any(|id| assessment.copies().all(|it| it.broker != *id));
        is_one_removed && !has_kept_up
    }

    /// Names the backups that have some of the `missing` offsets, and returns those.
    fn note_backups(
        &mut self,
        missing: &OffsetSet,
        assessment: &PartitionAssessment<'_>,
    ) -> OffsetSet {
        let mut found = OffsetSet::default();
        for disk in assessment.replicas.iter().filter_map(|replica| replica.newer_backup) {
            let dir = disk.find_replica(&self.topic.name, self.topic.id, self.number);
            let Some(log) = dir.and_then(|dir| dir.loaded_summary()) else { continue };

            let offsets =
                missing.without(&found).at_or_above(log.start_offset).below(log.end_offset);
            if !offsets.is_empty() {
                let detail = format!("{} in {}", list_offsets(&offsets), disk.path.display());
                self.notes.add(NoteCode::OnlyInBackup, &self.subject, detail);
                found = found.union(&offsets);
            }
        }
        found
    }

    fn note_missing(
        &mut self,
        missing: &OffsetSet,
        leader: &ReplicaCopy<'_>,
        ranking: &Ranking<'_>,
    ) {
        let mut missing = missing.clone();
        for copy in &ranking.agreeing {
            let offsets = missing.intersection(&copy.holds);
            if !offsets.is_empty() {
                let place = format!("{} on broker {}", copy.dir.name, copy.broker);
                let detail = format!("{} in {place}", list_offsets(&offsets));
                self.notes.add(NoteCode::OnlyInOtherReplica, &self.subject, detail);
                missing = missing.without(&offsets);
            }
        }

        let absent = missing.without(&leader.corrupt);
        for (code, offsets) in [
            (NoteCode::CorruptBatch, missing.intersection(&leader.corrupt)),
            (NoteCode::MissingSegments, absent.below(leader.end)),
            (NoteCode::ShortLog, absent.at_or_above(leader.end)),
        ] {
            if !offsets.is_empty() {
                self.notes.add(code, &self.subject, list_offsets(&offsets));
            }
        }
    }

    /// Each broker compacts by itself, so a gap that only the leader has proves no loss. Filling it
    /// could bring back keys whose tombstones are gone.
    pub(super) fn note_presumed_compaction(
        &mut self,
        set_aside: &ReplicaCopy<'_>,
        leader: &ReplicaCopy<'_>,
    ) {
        let in_segments = set_aside.holds.without(&set_aside.presumably_compacted());
        let offsets = leader.presumably_compacted().intersection(&in_segments);
        if !offsets.is_empty() {
            let detail = format!("{} in {}", list_offsets(&offsets), set_aside.path().display());
            self.notes.add(NoteCode::Compacted, &self.subject, detail);
        }
    }

    /// Replicas are compared by their epochs. Current metadata gave each to only one leader.
    pub(super) fn note_unknown_epochs(&mut self, ranking: &Ranking<'_>) {
        if self.has_stale_metadata
            && ranking.agreeing.len() > 1
            && let Some(copy) = ranking.agreeing.iter().find(|copy| !copy.has_known_epochs())
        {
            self.notes.add(NoteCode::SameMessages, &self.subject, copy.path().display());
        }
    }

    fn note_group_offsets(&mut self) {
        if self.topic.name == CONSUMER_OFFSETS_TOPIC {
            self.notes.add(NoteCode::GroupOffsets, &self.subject, "");
        }
    }
}

/// The high watermark of a directory that is beside one of a deleted topic with the same name. The
/// checkpoint has no topic ids, so the assessment leaves it out. `None` if it is where the deleted
/// log ended.
// Kafka: ReplicaManager.checkpointHighWatermarks replaces the entry within five seconds.
fn ambiguous_high_watermark(copy: &ReplicaCopy<'_>) -> Option<Offset> {
    if copy.dir.suffix.is_some() || copy.checkpointed.high_watermark.is_some() {
        return None;
    }
    let topic = copy.dir.topic();
    let high_watermark = copy.disk.checkpoints.get(topic, copy.dir.partition).high_watermark?;

    for namesake in copy.disk.dirs_named(topic, copy.dir.partition) {
        if namesake.loaded_summary().is_some_and(|log| log.end_offset == high_watermark) {
            return None;
        }
    }
    Some(high_watermark)
}
