//! Puts each partition's replicas where its data is, and chooses the leader that loses least.

mod assignment;
mod files;
mod join;
mod losses;
mod unread;

pub(crate) use assignment::Assignment;
pub use unread::{ReplicaRole, UnreadReplica};

use super::earlier_brokers::EarlierBrokers;
use super::{Disks, MetadataCopies, NoteCode, Notes, Reason, Refusal, TopicDefinition};
use crate::base::ids::{Epoch, Offset};
use crate::base::offset_set::OffsetSet;
use crate::evidence::inventory::Inventory;
use crate::evidence::log_dirs::{DirSuffix, ReplicaConflicts};
use crate::evidence::partition_assessment::{PartitionAssessment, ReplicaCopy};
use std::cmp::Reverse;

pub(super) struct PartitionPlanner<'p, 'a> {
    pub copies: &'p MetadataCopies<'a>,
    pub brokers: &'p [i32],
    pub disks: &'p mut Disks<'a>,
    pub notes: &'p mut Notes,
    pub topic: &'p TopicDefinition,
    pub number: i32,
    /// The partition as notes name it.
    pub subject: String,
    /// Empty if no metadata has the partition.
    pub old: Assignment,
    /// Whether the metadata proves nothing about where replicas belong.
    pub has_stale_metadata: bool,
    /// Whether its topic was deleted, so that `old` is from before the deletion.
    pub was_deleted: bool,
    pub earlier_brokers: &'p EarlierBrokers,
}

/// The directories of a partition, judged against each other.
#[derive(Default)]
struct Ranking<'c> {
    /// Those on the newest line of history, the new leader first.
    agreeing: Vec<&'c ReplicaCopy<'c>>,
    /// The others, each with the offsets at which it has other messages.
    diverged: Vec<(&'c ReplicaCopy<'c>, OffsetSet)>,
    /// The offsets that the new leader should have.
    required: OffsetSet,
    /// Whether two of them have different messages at one offset and leader epoch.
    has_conflict: bool,
}

/// How good a leader a directory makes. The lowest wins, and the first field counts most.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LeaderRank {
    missing_offsets: u64,
    progress: Reverse<(Option<Epoch>, Offset)>,
    has_replaced_tail: bool,
    is_out_of_use: bool,
    /// Followers drop what is before their leader's start.
    start_offset: Offset,
    has_invalid_bytes: bool,
    unlisted_last_epoch: Option<Epoch>,
    place_among_replicas: usize,
    disk_index: usize,
}

impl PartitionPlanner<'_, '_> {
    pub(super) fn plan(mut self, inventory: &Inventory<'_>) -> Result<Assignment, Refusal> {
        let assessment = self.assess(inventory);
        self.remove_misleading_files(&assessment);
        let ranking = self.rank(&assessment);
        check_overlaps(&ranking)?;
        let leader = self.mend_leader(&ranking);
        let used = match &leader {
            Some(leader) => self.choose_directories(leader, &ranking),
            None => Vec::new(),
        };
        self.note_unknown_epochs(&ranking);
        for copy in used.iter().filter(|copy| copy.has_overlap) {
            self.notes.add(NoteCode::OverlappingSegments, copy.path().display(), "");
        }

        let mut assignment = self.assign(&assessment, &used);
        let announced = self.note_losses(&assessment, &ranking, leader.as_ref());
        assignment.promised = ranking.required.without(&announced);
        Ok(assignment)
    }

    fn assess<'i>(&self, inventory: &Inventory<'i>) -> PartitionAssessment<'i> {
        let TopicDefinition { name, id, .. } = self.topic;
        if inventory.image.topics().by_id(*id).is_some() && !self.old.replicas.is_empty() {
            let assessment = inventory.assess(name, *id, self.number);
            // After an election that the metadata lacks, its ISR proves nothing.
            let logged = Some(self.old.leader_epoch);
            let epochs =
                assessment.copies().map(|copy| copy.dir.proven_leader_epoch().max(copy.last_epoch));
            if epochs.flatten().max() <= logged {
                return assessment;
            }
        }
        inventory.assess_unassigned(name, *id, self.number, self.topic.is_compacted())
    }

    fn remove_misleading_files(&mut self, assessment: &PartitionAssessment<'_>) {
        for copy in &assessment.misplaced {
            self.set_aside(NoteCode::MisplacedDirectory, copy);
        }
        for copy in assessment.copies().filter(|copy| copy.has_wrong_log_start) {
            self.notes.add(NoteCode::LogStart, copy.path().display(), "");
            self.disks.edits_of(copy).wrong_log_starts.push(copy.dir.name.to_string());
        }
    }

    fn rank<'c>(&self, assessment: &'c PartitionAssessment<'c>) -> Ranking<'c> {
        let mut ranking = Ranking { required: assessment.committed.clone(), ..Ranking::default() };

        let copies = Vec::from_iter(assessment.copies());
        let dirs = Vec::from_iter(copies.iter().map(|copy| (copy.disk, copy.dir)));
        let conflicts = ReplicaConflicts::find(&dirs);
        let Some(newest_index) = self.find_newest(&copies, &conflicts) else { return ranking };
        let newest = copies[newest_index];
        ranking.has_conflict = conflicts.lowest_offset().is_some();

        for (index, &copy) in copies.iter().enumerate() {
            let mut offsets =
                copy.offsets_diverging_from(newest, self.last_shared_epoch(copy, newest));
            // The epochs do not show where these begin to differ.
            if let Some(offset) = conflicts.offset_between(index, newest_index)
                && offsets.below(offset.plus(1)).is_empty()
            {
                offsets = copy.holds.clone();
            }
            if offsets.is_empty() {
                ranking.agreeing.push(copy);
            } else {
                ranking.diverged.push((copy, offsets));
            }
        }

        // The replicas in use cannot show that what a start took out of use was not committed.
        if newest.dir.suffix.is_some() {
            let tail = newest.holds.at_or_above(ranking.required.end().unwrap_or_default());
            ranking.required = ranking.required.union(&tail);
        }
        ranking.agreeing.sort_by_cached_key(|copy| self.leader_rank(copy, &ranking.required));
        ranking
    }

    /// The last leader decides what is history, as it does in Kafka. But a replica that the majority
    /// contradicts does not count, unless a split brain gave one epoch to two leaders.
    fn find_newest(
        &self,
        copies: &[&ReplicaCopy<'_>],
        conflicts: &ReplicaConflicts,
    ) -> Option<usize> {
        let nothing = OffsetSet::default();
        (0..copies.len()).min_by_key(|&index| {
            let is_outvoted = self.copies.split_brain.is_none() && conflicts.is_outvoted(index);
            (is_outvoted, self.leader_rank(copies[index], &nothing))
        })
    }

    fn leader_rank(&self, copy: &ReplicaCopy<'_>, required: &OffsetSet) -> LeaderRank {
        LeaderRank {
            missing_offsets: required.without(&copy.holds).count(),
            progress: Reverse(copy.progress()),
            has_replaced_tail: !copy.replaced_tail.is_empty(),
            is_out_of_use: copy.dir.suffix.is_some(),
            start_offset: copy.summary.start_offset,
            has_invalid_bytes: files::has_lasting_damage(copy),
            unlisted_last_epoch: copy.unlisted_last_epoch(),
            place_among_replicas: self.old.place_of(copy.broker),
            disk_index: self.disks.index_of(copy),
        }
    }

    /// The highest leader epoch that means the same leader to both directories.
    fn last_shared_epoch(&self, one: &ReplicaCopy<'_>, other: &ReplicaCopy<'_>) -> Option<Epoch> {
        if let Some(split) = &self.copies.split_brain {
            let one = self.disks.all[self.disks.index_of(one)].node;
            let other = self.disks.all[self.disks.index_of(other)].node;
            if split.separates(one, other) {
                return split.last_common_leader_epoch(self.topic.id, self.number);
            }
        }
        Some(Epoch(i32::MAX))
    }

    /// Returns the directory of the new leader as it will be. `None` if no disk has one.
    fn mend_leader<'c>(&mut self, ranking: &Ranking<'c>) -> Option<ReplicaCopy<'c>> {
        let leader = *ranking.agreeing.first()?;
        self.remove_invalid_bytes(leader, &ranking.required.without(&leader.holds));
        self.correct_epochs(leader);
        self.put_in_use(leader);
        self.disks.rely_on(leader, ReplicaRole::Leader);
        Some(self.join(leader, ranking))
    }

    /// Returns the directories that Kafka will open, the leader first. Whatever it would truncate
    /// or delete is set aside.
    fn choose_directories<'c>(
        &mut self,
        leader: &'c ReplicaCopy<'c>,
        ranking: &Ranking<'c>,
    ) -> Vec<&'c ReplicaCopy<'c>> {
        let lost = ranking.required.without(&leader.holds);
        let mut used = vec![leader];
        for &copy in ranking.agreeing.iter().skip(1) {
            let is_wanted = self.is_wanted(copy, leader)
                && used.iter().all(|other| other.broker != copy.broker);
            if is_wanted && can_follow(copy, leader) {
                self.put_in_use(copy);
                self.disks.rely_on(copy, ReplicaRole::Follower);
                used.push(copy);
            } else if is_wanted || !copy.holds.intersection(&lost).is_empty() {
                self.set_aside(NoteCode::IncompleteReplica, copy);
                // The gaps that the join fills are no guess.
                self.note_presumed_compaction(copy, ranking.agreeing[0]);
            } else if matches!(copy.dir.suffix, None | Some(DirSuffix::Future)) {
                self.set_aside(NoteCode::UnusedDirectory, copy);
            }
        }

        for (copy, _) in &ranking.diverged {
            self.disks.edits_of(copy).set_dir_aside(copy.dir);
        }
        used
    }

    fn is_wanted(&self, copy: &ReplicaCopy<'_>, leader: &ReplicaCopy<'_>) -> bool {
        let is_assigned = self.old.replicas.is_empty() || self.old.replicas.contains(&copy.broker);
        match copy.dir.suffix {
            // The source of a finished move is stale, but all replicas of a deleted topic look
            // alike.
            Some(DirSuffix::Delete | DirSuffix::Future) => {
                is_assigned && copy.progress() == leader.progress() && leader.dir.suffix.is_some()
            }
            Some(DirSuffix::Stray) | None => is_assigned || self.has_stale_metadata,
        }
    }

    fn set_aside(&mut self, code: NoteCode, copy: &ReplicaCopy<'_>) {
        self.notes.add(code, copy.path().display(), "");
        self.disks.edits_of(copy).set_dir_aside(copy.dir);
    }
}

/// Where segments overlap, their names do not say which file has an offset. Such a log can be kept
/// as it is, but no batches can be copied into it, or out of it.
fn check_overlaps(ranking: &Ranking<'_>) -> Result<(), Refusal> {
    let mut copies = ranking.agreeing.iter();
    let Some(copy) = copies.find(|copy| copy.has_overlap) else { return Ok(()) };
    let leader = ranking.agreeing[0];
    if ranking.required.without(&leader.holds).is_empty() && !files::has_lasting_damage(leader) {
        return Ok(());
    }

    let message = format!(
        "{} has overlapping segments, and no replica is known to be complete",
        copy.path().display()
    );
    let hint =
        "see what `kraftlens audit` says about them, or restore that directory from a backup";
    Err(Reason::Inconsistent.refuse(message, hint))
}

/// A follower only fetches what is after its own end, and would hide what it lacks once it leads.
/// And it deletes what is before its leader's start, or after its end.
// Checked with Kafka 4.4.0: a leader without a middle segment serves the rest, and nothing reports
// the gap.
fn can_follow(copy: &ReplicaCopy<'_>, leader: &ReplicaCopy<'_>) -> bool {
    let start = copy.start.max(leader.start);
    copy.end <= leader.end
        && copy.holds.at_or_above(start) == leader.holds.at_or_above(start).below(copy.end)
        && !files::has_lasting_damage(copy)
}
