//! Chooses the copy of the metadata to start from.

mod copy;
mod other_branches;

use super::topic_ids::DirsByTopic;
use super::{EPOCH_MARGIN, NoteCode, Notes, Reason, RecoverOptions, Refusal, TopicDefinition};
use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::base::sort::sort_by_key;
use crate::base::text::serialize_path;
use crate::diff::Action;
use crate::evidence::Cluster;
use crate::image::Image;
use copy::MetadataCopy;
use other_branches::SplitBrain;
use serde::Serialize;
use std::cmp::Reverse;
use std::path::PathBuf;

/// How far the new snapshot is above every known offset.
const OFFSET_MARGIN: i64 = 1000;

/// The copy of the metadata that a repair starts from.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct SourceCopy {
    /// Where it is.
    #[serde(serialize_with = "serialize_path")]
    pub path: PathBuf,
    /// Its last offset.
    pub offset: Offset,
    /// The epoch of that offset.
    pub epoch: Epoch,
    /// When that record was written. Later changes are unknown.
    pub time: Timestamp,
    /// Why it was chosen, for people.
    pub reason: String,
}

/// All copies of the metadata.
#[derive(Default)]
pub(super) struct MetadataCopies<'a> {
    /// The copies that no other one continues, the source first.
    pub branch_tips: Vec<MetadataCopy<'a>>,
    /// The others, the newest first.
    pub superseded: Vec<MetadataCopy<'a>>,
    pub split_brain: Option<SplitBrain<'a>>,
    /// Whether the source may be a new log, of nodes that were started without their metadata.
    pub may_be_begun_after_loss: bool,
    disk_topic_count: usize,
    has_explicit_source: bool,
    /// The highest epoch in any `quorum-state`.
    max_voted_epoch: Option<Epoch>,
}

impl<'a> MetadataCopies<'a> {
    pub(super) fn choose(
        clusters: &'a [Cluster],
        backups: &'a [Cluster],
        dirs: &DirsByTopic<'_>,
        options: &RecoverOptions,
    ) -> Result<Self, Refusal> {
        let nodes = clusters.iter().chain(backups).flat_map(|cluster| &cluster.nodes);
        let votes = nodes.filter_map(|node| node.log.side_files().quorum_state.as_ref());
        let mut copies = Self {
            split_brain: clusters.iter().find_map(SplitBrain::find),
            disk_topic_count: dirs.len(),
            has_explicit_source: options.source_copy.is_some(),
            max_voted_epoch: votes.map(|file| file.leader_epoch).max(),
            ..Self::default()
        };

        for mut copy in most_complete_first(clusters.iter().chain(backups), options)? {
            if copies.branch_tips.iter().any(|tip| copy.is_superseded_by(tip)) {
                copies.superseded.push(copy);
            } else {
                copy.check_no_unknown_records()?;
                copy.prefer_log_to_snapshot();
                copy.match_disk_topics(dirs);
                copies.branch_tips.push(copy);
            }
        }

        // After formatting, the newest log is the one that knows nothing.
        sort_by_key(&mut copies.branch_tips, |copy| {
            Reverse((is_chosen(copy, options), copy.known_disk_topic_count))
        });
        copies.may_be_begun_after_loss =
            copies.source().is_some_and(|source| source.may_be_begun_after_loss(dirs));
        Ok(copies)
    }

    pub(super) fn source(&self) -> Option<&MetadataCopy<'a>> {
        self.branch_tips.first()
    }

    pub(super) fn source_image(&self) -> Option<&'a Image> {
        self.source().map(MetadataCopy::image)
    }

    /// The state that shows the present voters.
    // Kafka: kraft.version is never lowered, but a broker's snapshot can lack it and the voters.
    pub(super) fn image_with_current_voters(&self) -> Option<&'a Image> {
        let newest = self.newest_with_voter_ids()?;
        if newest.image().quorum().voters().is_some() {
            return Some(newest.image());
        }

        let copies = self.branch_tips.iter().chain(&self.superseded);
        let dynamic = copies
            .filter(|copy| copy.image().quorum().voters().is_some() && copy.agrees_with(newest));
        let with_voters = dynamic.max_by_key(|copy| (copy.complete_until, copy.node.log_end()));
        Some(with_voters.unwrap_or(newest).image())
    }

    /// `--source` chooses the topics, configs and ACLs to keep. It does not undo a later change of
    /// the voters, since a controller that was removed may be about to be retired.
    fn newest_with_voter_ids(&self) -> Option<&MetadataCopy<'a>> {
        let source = self.source()?;
        if !self.has_explicit_source {
            return Some(source);
        }

        let mut newest = source;
        for other in &self.branch_tips[1..] {
            if other.complete_until > newest.complete_until
                && !other.image().quorum().voter_ids().is_empty()
                && other.shares_history(source)
            {
                newest = other;
            }
        }
        Some(newest)
    }

    /// The states of the source, and of the other branch tips that know a topic on the disks.
    pub(super) fn images_matching_disks(&self) -> impl Iterator<Item = &'a Image> {
        let others = self.branch_tips.iter().skip(1).filter(|copy| copy.known_disk_topic_count > 0);
        self.source().into_iter().chain(others).map(MetadataCopy::image)
    }

    /// Whether no copy is from the cluster that wrote the partitions, as after formatting.
    pub(super) fn is_metadata_lost(&self) -> bool {
        self.is_source_new() && self.branch_tips.iter().all(|tip| tip.known_disk_topic_count == 0)
    }

    /// Like [`Self::is_metadata_lost`], for the source alone. `--source` may choose such a copy.
    pub(super) fn is_source_new(&self) -> bool {
        let Some(source) = self.source() else { return true };
        source.known_disk_topic_count == 0 && self.may_be_begun_after_loss
    }

    /// The first producer id that no copy has given out.
    pub(super) fn next_producer_id(&self) -> i64 {
        let logged = self.branch_tips.iter().filter_map(|copy| copy.image().next_producer_id());
        logged.map(|(next, _)| next).fold(0, i64::max)
    }

    /// The highest leader epoch that any copy has given out for a partition.
    pub(super) fn leader_epoch(&self, topic: &TopicDefinition, number: i32) -> Option<Epoch> {
        let topics = self.branch_tips.iter().filter_map(|tip| tip.image().topics().by_id(topic.id));
        let epochs = topics.filter_map(|topic| Some(topic.partition(number)?.leader_epoch()));
        epochs.chain(topic.partitions.get(&number).map(|old| old.leader_epoch)).max()
    }

    /// The end offset and the epoch of the new snapshot.
    pub(super) fn choose_snapshot_id(&self) -> Result<(Offset, Epoch), Refusal> {
        let mut epoch = self.max_voted_epoch.unwrap_or(Epoch(0)).max(Epoch(0));
        let mut end = Offset(0);
        for copy in self.branch_tips.iter().chain(&self.superseded) {
            if !copy.has_damaged_batch_header {
                let (last_epoch, end_offset) = copy.node.log_end();
                epoch = epoch.max(last_epoch);
                end = end.max(end_offset);
            }
        }

        if end.0 > i64::MAX / 2 || epoch.0 > i32::MAX / 2 {
            let message =
                format!("a copy has reached offset {end} or epoch {epoch}, so it must be damaged");
            let hint = "run `kraftlens verify` to find the file, and move it away";
            return Err(Reason::Inconsistent.refuse(message, hint));
        }
        Ok((end.plus(OFFSET_MARGIN), Epoch(epoch.0 + EPOCH_MARGIN)))
    }

    pub(super) fn source_summary(&self) -> Option<SourceCopy> {
        let source = self.source()?;
        let why = match self.branch_tips.get(1) {
            _ if self.has_explicit_source => "it was passed to --source",
            Some(next) if next.known_disk_topic_count < source.known_disk_topic_count => {
                "no other copy has as many topics"
            }
            Some(_) => "no other copy is complete up to a later epoch and offset",
            None if self.superseded.is_empty() => "it is the only copy",
            None => "it has everything that the other copies have",
        };
        let reason = format!(
            "{why}; it has {} of the {} topics on disk",
            source.known_disk_topic_count, self.disk_topic_count
        );

        let last = source.image().provenance();
        let path = source.node.path().to_owned();
        Some(SourceCopy { path, offset: last.offset, epoch: last.epoch, time: last.time, reason })
    }

    /// Announces what the source cannot read or apply, and where it contradicts itself.
    pub(super) fn note_source_damage(&self, notes: &mut Notes) {
        let Some(source) = self.source() else { return };
        for defect in &source.lost_records {
            notes.add_defect(NoteCode::MissingRecords, defect);
        }
        for defect in &source.skipped_records {
            notes.add_defect(NoteCode::SkippedRecord, defect);
        }
        if source.state.open_transaction().is_some() {
            notes.add(NoteCode::SkippedRecord, "the last transaction", "it never ended");
        }

        let Some(log) = source.node.contradicting_log() else { return };
        // Unless the log is complete, its older snapshot may be the wrong one.
        let is_complete = log.state.image().log().first_applied_offset() == Offset(0);
        for difference in &log.differences {
            let (code, detail) = match difference.action {
                Action::Removed => (NoteCode::WrongSnapshot, "the snapshot lacks it"),
                _ if !is_complete => (NoteCode::OnlyInNewestSnapshot, ""),
                Action::Added => (NoteCode::WrongSnapshot, "only the snapshot has it"),
                _ => (NoteCode::WrongSnapshot, "the snapshot has different values"),
            };
            notes.add(code, difference.object_description(), detail);
        }
    }
}

fn is_chosen(copy: &MetadataCopy<'_>, options: &RecoverOptions) -> bool {
    let Some(chosen) = &options.source_copy else { return false };
    let log = &copy.node.log;
    if log.path().starts_with(chosen) {
        return true;
    }

    // The same directory can be spelled in another way than in PATH.
    let place = std::path::absolute(log.storage().canonical(log.path()));
    let chosen = std::path::absolute(log.storage().canonical(chosen));
    place.is_ok_and(|place| chosen.is_ok_and(|chosen| place.starts_with(chosen)))
}

/// The copies that have records. One that the operator has chosen comes before all others.
fn most_complete_first<'a>(
    clusters: impl Iterator<Item = &'a Cluster>,
    options: &RecoverOptions,
) -> Result<Vec<MetadataCopy<'a>>, Refusal> {
    let mut all = Vec::new();
    for cluster in clusters {
        for (index, node) in cluster.nodes.iter().enumerate() {
            if node.has_records() {
                all.push(MetadataCopy::new(node, cluster.damaged_headers.contains_key(&index)));
            }
        }
    }

    if let Some(path) = &options.source_copy
        && all.iter().filter(|copy| is_chosen(copy, options)).count() != 1
    {
        let message = format!("--source {} is not exactly one of the copies", path.display());
        let hint = "pass the directory of one node or backup, as in PATH";
        return Err(Reason::InvalidOption.refuse(message, hint));
    }

    all.sort_by_cached_key(|copy| {
        (
            !is_chosen(copy, options),
            Reverse(copy.complete_until),
            copy.skipped_records.len(),
            Reverse(copy.node.log_end()),
            copy.lost_records.len(),
        )
    });
    Ok(all)
}
