//! Chooses the copy of the metadata to start from, and finds what that copy lacks.

use super::log_dir_scan::PartitionDirs;
use super::topics::TopicDefinition;
use super::{NoteCode, Notes, Reason, RecoverOptions, Refusal, SourceCopy};
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::base::problem::Layer;
use crate::base::problem::{Code, Defect, Severity};
use crate::base::sort::sort_by_key;
use crate::diff::{Action, Selection, diff};
use crate::evidence::{Cluster, Evidence, ForkKind, LogEnd, Node, first_difference, overlap};
use crate::image::{Change, Image, RecordResolver, State};
use crate::log::BaseSnapshot;
use crate::model::{Id, Kind};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

/// How far the new snapshot is above every known offset, and above every known epoch.
const OFFSET_MARGIN: i64 = 1000;
pub(super) const EPOCH_MARGIN: i32 = 10;

/// One copy of the metadata.
pub(super) struct MetadataCopy<'a> {
    pub node: &'a Node,
    has_damaged_batch_header: bool,
    /// The point up to which no record is missing.
    complete_until: LogEnd,
    /// The topics on the disks that its log deletes. Only known for the tips of branches.
    pub deleted_but_on_disk: BTreeMap<Uuid, TopicDefinition>,
    /// How many of the topics on the disks it has or deletes.
    known_disk_topic_count: usize,
}

/// All copies of the metadata.
pub(super) struct MetadataCopies<'a> {
    /// The copies that no other one continues, the source first.
    pub branch_tips: Vec<MetadataCopy<'a>>,
    /// The others, the newest first.
    pub superseded: Vec<MetadataCopy<'a>>,
    pub split_brain: Option<SplitBrain<'a>>,
    disk_topic_count: usize,
    has_explicit_source: bool,
    max_quorum_epoch: Epoch,
}

/// Two sides that each had a controller, and so may have given one leader epoch to two brokers.
pub(super) struct SplitBrain<'a> {
    cluster: &'a Cluster,
    /// The last state that they share, if a log still has it.
    last_common_state: Option<State>,
}

impl SplitBrain<'_> {
    pub(super) fn separates(&self, one: &Node, other: &Node) -> bool {
        let side = |node: &Node| {
            let has_node = |index: &usize| std::ptr::eq(&*self.cluster.nodes[*index], node);
            self.cluster.lineages.iter().position(|history| history.nodes.iter().any(has_node))
        };
        side(one) != side(other) || !one.has_records() || !other.has_records()
    }

    pub(super) fn last_common_leader_epoch(&self, topic: Uuid, partition: i32) -> Option<Epoch> {
        Some(
            self.last_common_state
                .as_ref()?
                .image()
                .topics()
                .by_id(topic)?
                .partition(partition)?
                .leader_epoch(),
        )
    }
}

/// Whether a defect keeps records out of a node's state, or is a record that was left out.
fn leaves_state_incomplete(node: &Node, defect: &Defect) -> bool {
    let file = defect.location.file.as_deref();
    let is_in_base = file.is_some() && file == node.log.snapshot().map(|snapshot| &*snapshot.path);
    let last = defect.lost_offsets().map(|(_, last)| last);
    let is_replayed = file.is_some_and(|file| node.log.has_segment(file))
        && (last.is_none() && defect.code.layer() == Layer::Log
            || last
                .or(defect.location.offset)
                .is_none_or(|offset| offset >= node.log.first_applied_offset()));
    let is_missing =
        matches!(defect.code, Code::MissingLogEnd | Code::NoBaseSnapshot | Code::BadArchive);
    let is_serious = defect.severity == Severity::Error
        || defect.lost.is_some()
        || defect.code == Code::LeftoverBytes;
    is_serious && defect.code.is_data_damage() && (is_in_base || is_replayed || is_missing)
}

/// The defects that cost a node records, and the records that it has but cannot apply.
fn lost_and_skipped_records(node: &Node) -> (Vec<&Defect>, Vec<&Defect>) {
    let defects =
        node.defects().stored().iter().filter(|defect| leaves_state_incomplete(node, defect));
    defects.partition(|defect| matches!(defect.code.layer(), Layer::Log | Layer::Record))
}

impl<'a> MetadataCopy<'a> {
    fn new(node: &'a Node, has_damaged_header: bool) -> Self {
        let is_in_segment = |defect: &&Defect| {
            defect.code == Code::MissingLogEnd
                || defect.code != Code::NoBaseSnapshot
                    && defect
                        .location
                        .file
                        .as_deref()
                        .is_some_and(|file| node.log.has_segment(file))
        };
        let complete_until =
            if has_damaged_header || !lost_and_skipped_records(node).0.iter().all(is_in_segment) {
                (Epoch(-1), Offset(0))
            } else {
                let end = node.contiguous_end();
                let epoch = node.log.trusted_batch_at(end.plus(-1)).map(|batch| batch.header.epoch);
                (
                    epoch
                        .max(node.log.snapshot().and_then(|file| file.kind.epoch()))
                        .unwrap_or(Epoch(-1)),
                    end,
                )
            };
        Self {
            node,
            has_damaged_batch_header: has_damaged_header,
            complete_until,
            deleted_but_on_disk: BTreeMap::new(),
            known_disk_topic_count: 0,
        }
    }

    pub(super) fn image(&self) -> &'a Image {
        self.node.state().image()
    }

    /// Whether both come from one cluster's life, and not from before and after formatting.
    fn shares_history(&self, other: &Self) -> bool {
        let shares_topic = self
            .image()
            .topics()
            .iter()
            .any(|own| other.image().topics().by_id(own.id()).is_some());
        shares_topic || overlap(&self.node.log, &other.node.log).common_record_count > 0
    }

    /// Whether `other` has all that this copy has.
    pub(super) fn is_superseded_by(&self, other: &Self) -> bool {
        let end = self.node.log_end();
        let has_same_damage =
            self.complete_until == other.complete_until && self.complete_until.1 > Offset(0);
        (end <= other.complete_until || has_same_damage && end <= other.node.log_end())
            && first_difference(&self.node.log, &other.node.log).is_none()
            && self.shares_history(other)
    }

    fn match_disk_topics(&mut self, dirs: &PartitionDirs<'_>) {
        let image = self.image();
        let unknown =
            dirs.by_topic.keys().filter(|id| image.topics().by_id(**id).is_none()).count();
        if unknown > 0
            && let Ok(log) =
                self.node.log.reopen(None, BaseSnapshot::EarliestWithDeleted).map(Arc::new)
        {
            State::read_with_changes(Arc::clone(&log), &mut |_, change| {
                if let Change::TopicRemoved { before, configs } = change
                    && dirs.by_topic.contains_key(&before.id())
                    && image.topics().by_id(before.id()).is_none()
                {
                    let definition = TopicDefinition::new(
                        RecordResolver::from_log(&log),
                        before,
                        configs.as_deref(),
                    );
                    self.deleted_but_on_disk.insert(before.id(), definition);
                }
            });
        }
        self.known_disk_topic_count =
            dirs.by_topic.len() - unknown + self.deleted_but_on_disk.len();
    }

    fn check_no_unknown_records(&self) -> Result<(), Refusal> {
        let state = self.node.state();
        let has_unknown_fields =
            state.defects().counts().any(|(code, ..)| code == Code::UnknownTag);
        if has_unknown_fields || state.newer_kafka_records().count > 0 {
            let message = format!(
                "{} has records that kraftlens does not understand",
                self.node.path().display()
            );
            let hint = "a repair would drop what they mean; `kraftlens audit -v` shows them, and a \
                 newer kraftlens may know them";
            return Err(Reason::Unsupported.refuse(message, hint));
        }
        Ok(())
    }
}

impl<'a> MetadataCopies<'a> {
    pub(super) fn choose(
        evidence: &'a Evidence,
        backups: &'a Evidence,
        dirs: &PartitionDirs<'_>,
        options: &RecoverOptions,
    ) -> Result<Self, Refusal> {
        let mut all = Vec::new();
        let mut max_quorum_epoch = Epoch(0);
        for cluster in evidence.clusters.iter().chain(&backups.clusters) {
            for (index, node) in cluster.nodes.iter().enumerate() {
                if node.log.is_masked() {
                    let message =
                        format!("{} is masked: its secrets are gone", node.path().display());
                    return Err(
                        Reason::SecretsMasked.refuse(message, "make an exact bundle of this node")
                    );
                }
                let voted = node.log.side_files().quorum_state.as_ref();
                max_quorum_epoch =
                    max_quorum_epoch.max(voted.map_or(Epoch(0), |file| file.leader_epoch));
                let has_damaged_header = cluster.damaged_headers.contains_key(&index);
                all.extend(node.has_records().then(|| MetadataCopy::new(node, has_damaged_header)));
            }
        }
        let is_chosen = |copy: &MetadataCopy<'_>| {
            options.source_copy.as_ref().is_some_and(|path| copy.node.log.path().starts_with(path))
        };
        if let Some(path) = options
            .source_copy
            .as_ref()
            .filter(|_| all.iter().filter(|copy| is_chosen(copy)).count() != 1)
        {
            let message = format!("--source {} is not exactly one of the copies", path.display());
            return Err(Reason::InvalidOption
                .refuse(message, "give the directory of one node or backup, as in PATH"));
        }
        all.sort_by_cached_key(|copy| {
            let damage = Reverse(lost_and_skipped_records(copy.node).1.len());
            Reverse((is_chosen(copy), copy.complete_until, damage, copy.node.log_end()))
        });
        let mut branch_tips = Vec::<MetadataCopy<'_>>::new();
        let mut superseded = Vec::new();
        for mut copy in all {
            if branch_tips.iter().any(|head| copy.is_superseded_by(head)) {
                superseded.push(copy);
            } else {
                copy.check_no_unknown_records()?;
                copy.match_disk_topics(dirs);
                branch_tips.push(copy);
            }
        }
        sort_by_key(&mut branch_tips, |copy| {
            Reverse((is_chosen(copy), copy.known_disk_topic_count))
        });
        let split_brain = evidence.clusters.iter().find_map(|cluster| {
            let forks = cluster.forks.iter().filter(|fork| {
                matches!(fork.kind, ForkKind::SplitBrain | ForkKind::DiskRolledBack)
            });
            let last = forks.map(|fork| fork.last_common).min()?;
            let reopen = |node: &Arc<Node>| node.log.reopen(Some(last?), BaseSnapshot::Newest).ok();
            let last_common_state =
                cluster.nodes.iter().find_map(reopen).map(|log| State::read(Arc::new(log)));
            Some(SplitBrain { cluster, last_common_state })
        });
        let disk_topic_count = dirs.by_topic.len();
        let has_explicit_source = options.source_copy.is_some();
        Ok(Self {
            branch_tips,
            superseded,
            split_brain,
            disk_topic_count,
            has_explicit_source,
            max_quorum_epoch,
        })
    }

    pub(super) fn source(&self) -> Option<&MetadataCopy<'a>> {
        self.branch_tips.first()
    }

    pub(super) fn source_image(&self) -> Option<&'a Image> {
        self.source().map(MetadataCopy::image)
    }

    /// The states of the source, and of the other branch tips that know a topic on the disks.
    pub(super) fn images_matching_disks(&self) -> impl Iterator<Item = &'a Image> {
        let others = self.branch_tips.iter().skip(1).filter(|copy| copy.known_disk_topic_count > 0);
        self.source().into_iter().chain(others).map(MetadataCopy::image)
    }

    /// Whether the metadata of the topics on the disks is gone, as after formatting all nodes.
    pub(super) fn source_lacks_all_disk_topics(&self) -> bool {
        self.source()
            .is_none_or(|source| source.known_disk_topic_count == 0 && self.disk_topic_count > 0)
    }

    /// Whether the disks have topics that the source knows nothing of.
    pub(super) fn source_lacks_any_disk_topic(&self) -> bool {
        self.source().is_none_or(|source| source.known_disk_topic_count < self.disk_topic_count)
    }

    /// The end offset and the epoch of the new snapshot.
    pub(super) fn choose_snapshot_id(&self) -> Result<(Offset, Epoch), Refusal> {
        let copies = self
            .branch_tips
            .iter()
            .chain(&self.superseded)
            .filter(|copy| !copy.has_damaged_batch_header);
        let ends = copies.map(|copy| copy.node.log_end());
        let (epoch, end) = ends.fold((self.max_quorum_epoch, Offset(0)), |max, own| {
            (max.0.max(own.0), max.1.max(own.1))
        });
        if end.0 > i64::MAX / 2 || epoch.0 > i32::MAX / 2 {
            let message =
                format!("a copy has reached offset {end} or epoch {epoch}, which must be damage");
            return Err(Reason::Inconsistent
                .refuse(message, "`kraftlens verify` shows the file: move it away"));
        }
        Ok((end.plus(OFFSET_MARGIN), Epoch(epoch.0 + EPOCH_MARGIN)))
    }

    pub(super) fn source_summary(&self) -> Option<SourceCopy> {
        let source = self.source()?;
        let why = match self.branch_tips.get(1) {
            _ if self.has_explicit_source => "--source names it",
            Some(next) if next.known_disk_topic_count < source.known_disk_topic_count => {
                "no other copy knows as many topics"
            }
            Some(_) => "no other copy is complete up to a later epoch and offset",
            None if self.superseded.is_empty() => "it is the only copy",
            None => "it has all that the other copies have",
        };
        let reason = format!(
            "{why}; it knows {} of the {} topics on the disks",
            source.known_disk_topic_count, self.disk_topic_count
        );
        let last = source.image().provenance();
        let path = source.node.path().display().to_string();
        Some(SourceCopy { path, offset: last.offset, epoch: last.epoch, time: last.time, reason })
    }

    /// Announces what the source cannot read or apply.
    pub(super) fn note_source_damage(&self, notes: &mut Notes) {
        let Some(source) = self.source() else { return };
        let (losses, conflicts) = lost_and_skipped_records(source.node);
        for (code, defects) in
            [(NoteCode::MissingRecords, losses), (NoteCode::SkippedRecord, conflicts)]
        {
            defects
                .into_iter()
                .for_each(|defect| notes.add(code, &defect.location, &defect.summary));
        }
        if source.node.state().open_transaction().is_some() {
            notes.add(NoteCode::SkippedRecord, "the last transaction", "it never ended");
        }
    }

    /// Announces what the other branch tips changed and the source did not. Returns whether a
    /// config is among it.
    pub(super) fn note_diverged_copy_changes(
        &self,
        kept_topics: &BTreeSet<Uuid>,
        notes: &mut Notes,
    ) -> bool {
        let Some((source, others)) = self.branch_tips.split_first() else { return false };
        let mut has_config = false;
        for other in others {
            let shares_history = source.shares_history(other);
            let from = first_difference(&source.node.log, &other.node.log)
                .unwrap_or(source.complete_until.1);
            let from = if shares_history { from.min(source.complete_until.1) } else { Offset(0) };
            let origin = |copy: &MetadataCopy<'_>, record: Option<_>| copy.node.log.origin(record?);
            let Ok(()) = diff(
                source.node.state(),
                other.node.state(),
                &Selection::default(),
                &mut |difference| {
                    let is_reported = match difference.id {
                        Id::Topic(id) => {
                            !kept_topics.contains(&id) && difference.action != Action::Removed
                        }
                        _ => matches!(
                            difference.kind(),
                            Kind::Config
                                | Kind::Acl
                                | Kind::Scram
                                | Kind::Quota
                                | Kind::Token
                                | Kind::Feature
                        ),
                    };
                    let code = if difference.action == Action::Removed {
                        let own = origin(source, difference.before_record);
                        let is_own_change =
                            own.is_some_and(|own| own.offset >= from && !own.in_snapshot);
                        (shares_history && !is_own_change).then_some(NoteCode::NotInOtherCopy)
                    } else {
                        let is_old = origin(other, difference.after_record)
                            .is_some_and(|own| own.offset < from);
                        let is_restored = matches!(&difference.id, Id::Config(resource, _)
                        if source.image().topics().by_name(&resource.name).is_none()
                            && other.image().topics().by_name(&resource.name).is_some_and(|topic| kept_topics.contains(&topic.id())));
                        (!is_old && !is_restored).then_some(NoteCode::OnlyInOtherCopy)
                    };
                    if let Some(code) = code.filter(|_| is_reported) {
                        has_config |= shares_history && difference.kind() == Kind::Config;
                        notes.add(code, difference.selector_text(), other.node.path().display());
                    }
                    Ok::<(), Infallible>(())
                },
            );
        }
        has_config
    }
}
