//! Which topics come back: those of the source, and those on the disks that nobody deleted.

use super::{Candidate, TopicDefinition, TopicOrigin, TopicPlanner, read_configs};
use crate::base::ids::Uuid;
use crate::base::sort::sort_by_key;
use crate::base::text::{Thousands, counted};
use crate::evidence::log_dirs::DirSuffix;
use crate::kafka::is_legal_topic_name;
use crate::plan::repair::topic_ids::{DirsByTopic, FoundDir};
use crate::plan::repair::{Certainty, MetadataCopies, NoteCode, Reason, Refusal};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// More partitions than this without any trace mean a misnamed directory, not lost disks.
const MAX_MISSING_PARTITIONS: usize = 100_000;

/// How strongly a topic claims its name, the weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    Empty,
    HasMessages,
    ChosenByOperator,
}

impl TopicPlanner<'_, '_> {
    /// One topic of each name, sorted. The directories of all others are set aside.
    pub(super) fn choose_topics<'d>(
        &mut self,
        dirs: &'d DirsByTopic<'d>,
    ) -> Result<Vec<Candidate<'d>>, Refusal> {
        let mut ids: BTreeSet<Uuid> = dirs.keys().copied().collect();
        if let Some(image) = self.copies.source_image() {
            ids.extend(image.topics().iter().map(|topic| topic.id()));
        }

        let mut wanted = Vec::new();
        for id in ids {
            let candidate =
                Candidate::new(self.copies, id, dirs.get(&id).map_or(&[], Vec::as_slice));
            candidate.check_dir_names()?;
            let is_requested =
                self.options.topics_to_undelete.iter().any(|name| candidate.is_called(name));
            if candidate.is_deleted && !is_requested {
                self.leave_deleted(&candidate);
            } else {
                self.note_return(&candidate);
                wanted.push(candidate);
            }
        }
        self.check_options_match(&wanted)?;

        let mut by_name: BTreeMap<String, Vec<Candidate<'_>>> = BTreeMap::new();
        for candidate in wanted {
            by_name.entry(candidate.topic.name.clone()).or_default().push(candidate);
        }
        let mut chosen = Vec::new();
        for namesakes in by_name.into_values() {
            chosen.extend(self.choose_one(namesakes)?);
        }
        check_names_and_numbers(&chosen)?;
        Ok(chosen)
    }

    fn leave_deleted(&mut self, candidate: &Candidate<'_>) {
        self.set_aside(candidate);
        if candidate.has_messages() {
            self.note(NoteCode::DeletedTopic, candidate);
        }
    }

    fn set_aside(&mut self, candidate: &Candidate<'_>) {
        for found in candidate.dirs {
            self.disks.all[found.disk_index].edits.set_dir_aside(found.dir);
        }
    }

    fn note(&mut self, code: NoteCode, candidate: &Candidate<'_>) {
        self.notes.add(code, candidate.topic.note_subject(), candidate.describe());
    }

    fn note_return(&mut self, candidate: &Candidate<'_>) {
        if candidate.was_deleted_anywhere() {
            let subject = candidate.topic.note_subject();
            self.notes.add(NoteCode::GroupOffsets, subject, "Kafka deletes them with the topic");
        }

        // A start on a new log sets every topic aside, so there that is no sign of a deletion.
        let was_strayed_by_new_log = self.copies.source().is_some()
            && self.copies.is_metadata_lost()
            && has_only_suffixes(candidate.dirs, &[DirSuffix::Stray]);
        let is_stray = candidate.origin == TopicOrigin::DisksOnly
            && !was_strayed_by_new_log
            && has_only_suffixes(candidate.dirs, &[DirSuffix::Stray, DirSuffix::Delete]);
        if !candidate.is_deleted && (is_stray || candidate.was_deleted_anywhere()) {
            self.note(NoteCode::StrayTopic, candidate);
        }
        if candidate.origin == TopicOrigin::OtherCopy {
            self.note(NoteCode::RestoredTopic, candidate);
        }
    }

    fn check_options_match(&self, wanted: &[Candidate<'_>]) -> Result<(), Refusal> {
        for name in &self.options.topics_to_undelete {
            if !wanted.iter().any(|topic| topic.was_deleted_anywhere() && topic.is_called(name)) {
                let message = format!(
                    "--undelete {name}: no log directory has a deleted topic with this name or ID"
                );
                let hint = "without the option, the plan lists the deleted topics, and what an \
                     earlier plan has set aside";
                return Err(Reason::InvalidOption.refuse(message, hint));
            }
        }
        for id in &self.options.keep_topic_ids {
            if wanted.iter().all(|candidate| candidate.topic.id != *id) {
                let message = format!("--keep-topic {id}: no topic has this id");
                let hint = "a deleted topic also needs --undelete";
                return Err(Reason::InvalidOption.refuse(message, hint));
            }
        }
        Ok(())
    }

    /// Of topics with one name, an empty one gives way. Between messages only a person can choose.
    fn choose_one<'d>(
        &mut self,
        mut namesakes: Vec<Candidate<'d>>,
    ) -> Result<Option<Candidate<'d>>, Refusal> {
        sort_by_key(&mut namesakes, |candidate| {
            (self.claim(candidate), candidate.origin == TopicOrigin::SourceCopy)
        });
        if let [.., second, first] = namesakes.as_slice()
            && self.claim(second) > Claim::Empty
            && self.claim(second) == self.claim(first)
        {
            let all = namesakes.iter().map(Candidate::describe).join("; ");
            let message = format!("several topics are called {}: {all}", first.topic.name);
            let hint = "choose one with --keep-topic TOPIC_ID; the others are set aside";
            return Err(Reason::NeedsOption.refuse(message, hint));
        }

        let chosen = namesakes.pop();
        for other in &namesakes {
            self.set_aside(other);
            let subject = other.topic.note_subject();
            let item = self.notes.add(NoteCode::NameTaken, subject, other.describe());
            if !other.has_messages() {
                item.certainty = Some(Certainty::MayBeLost);
            }
        }
        Ok(chosen)
    }

    fn claim(&self, candidate: &Candidate<'_>) -> Claim {
        if self.options.keep_topic_ids.contains(&candidate.topic.id) {
            Claim::ChosenByOperator
        } else if candidate.has_messages() {
            Claim::HasMessages
        } else {
            Claim::Empty
        }
    }
}

impl<'a> Candidate<'a> {
    fn new(copies: &MetadataCopies<'_>, id: Uuid, dirs: &'a [FoundDir<'a>]) -> Self {
        let source = copies.source_image();
        if let Some(topic) = source.and_then(|image| TopicDefinition::from_image(image, id)) {
            return Self { topic, origin: TopicOrigin::SourceCopy, is_deleted: false, dirs };
        }

        let origin = TopicOrigin::OtherCopy;
        let tips = &copies.branch_tips;
        if let Some(topic) = tips.iter().find_map(|tip| tip.deleted_but_on_disk.get(&id)) {
            return Self { topic: topic.clone(), origin, is_deleted: true, dirs };
        }
        for copy in tips.iter().chain(&copies.superseded) {
            if let Some(topic) = TopicDefinition::from_image(copy.image(), id) {
                // A copy that continues this one and lacks the topic has deleted it, even if that
                // record has expired.
                let is_deleted =
                    tips.iter().any(|tip| !tip.has_topic(id) && copy.is_superseded_by(tip));
                return Self { topic, origin, is_deleted, dirs };
            }
        }

        let name = dirs.first().map_or("", |found| found.dir.topic());
        let mut topic = TopicDefinition { name: name.to_owned(), id, ..TopicDefinition::default() };
        // Configs may have been set after a TopicRecord that is lost.
        if let Some(image) = source
            && image.topics().by_name(name).is_none()
        {
            topic.configs = read_configs(image.records(), image.configs().for_topic(&name.into()));
        }
        let is_deleted = has_only_suffixes(dirs, &[DirSuffix::Delete]);
        Self { topic, origin: TopicOrigin::DisksOnly, is_deleted, dirs }
    }

    /// Those in the metadata and on the disks, with repetitions.
    pub(super) fn partition_numbers(&self) -> impl Iterator<Item = i32> {
        let on_disks = self.dirs.iter().map(|found| found.dir.partition);
        self.topic.partitions.keys().copied().chain(on_disks)
    }

    pub(super) fn has_messages(&self) -> bool {
        self.dirs.iter().any(FoundDir::has_messages)
    }

    /// The brokers may have seen a deletion that the remaining metadata lacks.
    fn was_deleted_anywhere(&self) -> bool {
        if self.is_deleted {
            return true;
        }

        let were_all_moved = self.dirs.iter().all(|found| self.is_former_replica(found));
        has_only_suffixes(self.dirs, &[DirSuffix::Delete]) && !were_all_moved
    }

    /// A reassignment also leaves a `-delete` directory, on the broker that gave up the replica.
    fn is_former_replica(&self, found: &FoundDir<'_>) -> bool {
        let Some(assignment) = self.topic.partitions.get(&found.dir.partition) else {
            return false;
        };
        found.disk.node_id().is_some_and(|broker| !assignment.replicas.contains(&broker))
    }

    fn is_called(&self, name_or_id: &str) -> bool {
        self.topic.name == name_or_id || self.topic.id.to_string() == name_or_id
    }

    fn describe(&self) -> String {
        let partitions = self.dirs.chunk_by(|a, b| a.dir.partition == b.dir.partition);
        let sizes = partitions.filter_map(|dirs| dirs.iter().map(FoundDir::offset_count).max());
        let total = Thousands(sizes.fold(0, u64::saturating_add));
        format!("ID {}, up to {}", self.topic.id, counted(total, "message", "messages"))
    }

    fn check_dir_names(&self) -> Result<(), Refusal> {
        let name = &self.topic.name;
        let Some(found) = self.dirs.iter().find(|found| found.dir.topic() != name) else {
            return Ok(());
        };
        let message = format!("{} has the ID of topic {name}", found.path().display());
        let hint = "correct its name or its partition.metadata, or move it away";
        Err(Reason::Inconsistent.refuse(message, hint))
    }
}

fn has_only_suffixes(dirs: &[FoundDir<'_>], suffixes: &[DirSuffix]) -> bool {
    let mut all = dirs.iter().map(|found| found.dir.suffix);
    !dirs.is_empty() && all.all(|suffix| suffix.is_some_and(|suffix| suffixes.contains(&suffix)))
}

fn check_names_and_numbers(candidates: &[Candidate<'_>]) -> Result<(), Refusal> {
    let mut missing = 0;
    for candidate in candidates {
        let numbers: BTreeSet<i32> = candidate.partition_numbers().collect();
        let count = numbers.last().map_or(0, |last| last.unsigned_abs() as usize + 1);
        missing += count.saturating_sub(numbers.len());

        let name = &candidate.topic.name;
        let has_negative = numbers.first().is_some_and(|first| *first < 0);
        if missing > MAX_MISSING_PARTITIONS || has_negative || !is_legal_topic_name(name) {
            let message = format!(
                "Kafka cannot have written the name or the partition numbers of topic {name}"
            );
            let hint = "move its misnamed directories out of the log directories";
            return Err(Reason::Inconsistent.refuse(message, hint));
        }
    }
    Ok(())
}
