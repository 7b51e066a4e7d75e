//! Announces the difference between what a partition must have and what its new leader holds.

use super::{PartitionPlanner, Ranking};
use crate::base::offset_set::OffsetSet;
use crate::evidence::partition_assessment::{PartitionAssessment, ReplicaCopy};
use crate::plan::repair::NoteCode;
use crate::plan::repair::notes::list_offsets;
use crate::plan::repair::topics::CONSUMER_OFFSETS_TOPIC;

impl PartitionPlanner<'_, '_> {
    /// Returns the offsets that were announced.
    pub(super) fn note_losses(
        &mut self,
        assessment: &PartitionAssessment<'_>,
        ranking: &Ranking<'_>,
        leader: Option<&ReplicaCopy<'_>>,
    ) -> OffsetSet {
        let Some(leader) = leader else {
            let detail = match ranking.required.end() {
                Some(end) => format!("it had reached at least offset {}", end.plus(-1)),
                None => String::new(),
            };
            self.notes.add(NoteCode::NoReplica, &self.subject, detail);
            self.note_group_offsets();
            return ranking.required.clone();
        };

        let mut replaced = OffsetSet::default();
        for (copy, offsets) in &ranking.diverged {
            let detail = format!("{} in {}", list_offsets(offsets), copy.path().display());
            self.notes.add(NoteCode::DivergedMessages, &self.subject, detail);
            replaced = replaced.union(offsets);
        }

        let missing = ranking.required.without(&leader.holds).without(&replaced);
        self.note_missing(&missing, leader, ranking);
        if !assessment.is_end_known {
            let detail = format!(
                "the new leader is {}, whose log ends at offset {}",
                leader.broker, leader.end
            );
            self.notes.add(NoteCode::LastReplica, &self.subject, detail);
        }

        let lost = missing.union(&replaced);
        if !lost.is_empty() || !assessment.is_end_known {
            self.note_group_offsets();
        }
        lost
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
            self.notes.add(NoteCode::GroupOffsets, &self.subject, "it loses messages");
        }
    }
}
