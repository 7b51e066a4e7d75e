//! One copy of the metadata: how complete it is, and how well it fits the disks.

use crate::base::ids::{Epoch, Offset, Uuid};
use crate::base::problem::{Code, Defect, Layer, Severity};
use crate::evidence::log_dirs::registered_dirs;
use crate::evidence::{LogEnd, Node};
use crate::image::{Change, Image, RecordResolver, State};
use crate::log::BaseSnapshot;
use crate::plan::repair::topic_ids::{DirsByTopic, FoundDir};
use crate::plan::repair::{Reason, Refusal, TopicDefinition};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(in crate::plan::repair) struct MetadataCopy<'a> {
    pub node: &'a Node,
    /// The node's state, or that of its log after [`Self::prefer_log_to_snapshot`].
    pub state: &'a State,
    pub has_damaged_batch_header: bool,
    /// The defects that cost it records.
    pub lost_records: Vec<&'a Defect>,
    /// The records that it has, but cannot apply.
    pub skipped_records: Vec<&'a Defect>,
    /// The point up to which no record is missing.
    pub complete_until: LogEnd,
    /// The topics on the disks that its log deletes. Only known for the tips of branches.
    pub deleted_but_on_disk: BTreeMap<Uuid, TopicDefinition>,
    /// How many of the topics on the disks it has or deletes.
    pub known_disk_topic_count: usize,
}

impl<'a> MetadataCopy<'a> {
    pub(super) fn new(node: &'a Node, has_damaged_batch_header: bool) -> Self {
        let defects = node.defects().stored().iter();
        let (lost_records, skipped_records): (Vec<_>, Vec<_>) = defects
            .filter(|defect| leaves_state_incomplete(node, defect))
            .partition(|defect| matches!(defect.code.layer(), Layer::Log | Layer::Record));

        // Damage to the snapshot takes records from anywhere, and a wrong header hides from where.
        let has_intact_start = !has_damaged_batch_header
            && lost_records.iter().all(|defect| is_in_segments(node, defect));
        let complete_until =
            if has_intact_start { contiguous_end(node) } else { (Epoch(-1), Offset(0)) };

        Self {
            node,
            state: node.state(),
            has_damaged_batch_header,
            lost_records,
            skipped_records,
            complete_until,
            deleted_but_on_disk: BTreeMap::new(),
            known_disk_topic_count: 0,
        }
    }

    /// The quorum has agreed on the log, whereas a snapshot is what one node made of it.
    pub(super) fn prefer_log_to_snapshot(&mut self) {
        if let Some(log) = self.node.contradicting_log() {
            self.state = &log.state;
            self.skipped_records.clear();
        }
    }

    pub(in crate::plan::repair) fn image(&self) -> &'a Image {
        self.state.image()
    }

    pub(in crate::plan::repair) fn has_topic(&self, id: Uuid) -> bool {
        self.image().topics().by_id(id).is_some()
    }

    /// Whether both come from one cluster's life, and not from before and after formatting.
    pub(super) fn shares_history(&self, other: &Self) -> bool {
        self.image().topics().iter().any(|topic| other.has_topic(topic.id()))
            || self.node.overlap_with(other.node).common_record_count > 0
    }

    /// Whether `other` has all that this copy has.
    pub(in crate::plan::repair) fn is_superseded_by(&self, other: &Self) -> bool {
        let end = self.node.log_end();
        let has_same_damage =
            self.complete_until == other.complete_until && self.complete_until.1 > Offset(0);
        let is_covered =
            end <= other.complete_until || (has_same_damage && end <= other.node.log_end());
        is_covered && self.agrees_with(other)
    }

    /// Whether both are of one history, and no record of one contradicts the other.
    pub(super) fn agrees_with(&self, other: &Self) -> bool {
        self.node.first_difference_from(other.node).is_none() && self.shares_history(other)
    }

    pub(super) fn match_disk_topics(&mut self, dirs: &DirsByTopic<'_>) {
        let present = dirs.keys().filter(|id| self.has_topic(**id)).count();
        if present < dirs.len() {
            self.find_deleted_topics(dirs);
        }
        self.known_disk_topic_count = present + self.deleted_but_on_disk.len();
    }

    fn find_deleted_topics(&mut self, dirs: &DirsByTopic<'_>) {
        let Ok(log) = self.node.log.reopen(None, BaseSnapshot::EarliestWithDeleted) else { return };
        let log = Arc::new(log);
        State::read_with_changes(Arc::clone(&log), &mut |_, change| {
            if let Change::TopicRemoved { before, configs } = change
                && dirs.contains_key(&before.id())
                && !self.has_topic(before.id())
            {
                let records = RecordResolver::from_log(&log);
                let definition = TopicDefinition::new(records, before, configs.as_deref());
                self.deleted_but_on_disk.insert(before.id(), definition);
            }
        });
    }

    /// Whether it lacks topics on the disks, and nothing shows that it is merely older than they.
    pub(super) fn may_be_begun_after_loss(&self, dirs: &DirsByTopic<'_>) -> bool {
        let unknown = dirs.iter().filter(|(id, _)| !self.has_topic(**id));
        self.known_disk_topic_count < dirs.len()
            && !unknown.flat_map(|(_, dirs)| dirs).any(|found| self.predates(found))
    }

    /// For a directory of a topic that it lacks. If that had been there when its broker registered
    /// in this log, the broker would have renamed it to `-stray`.
    fn predates(&self, found: &FoundDir<'_>) -> bool {
        let Some(broker) = found.disk.node_id() else { return false };
        if found.dir.suffix.is_some() || !self.image().cluster().brokers().contains_key(&broker) {
            return false;
        }

        // But somebody may have renamed it back.
        if let Some((begun, _)) = self.node.time_span()
            && found.dir.loaded_summary().and_then(|summary| summary.max_timestamp) < Some(begun.0)
        {
            return false;
        }
        let registered = registered_dirs(self.image(), broker);
        registered.is_empty()
            || found.disk.directory_id().is_some_and(|id| registered.contains(&id))
    }

    pub(super) fn check_no_unknown_records(&self) -> Result<(), Refusal> {
        let state = self.state;
        let has_unknown_fields =
            state.defects().counts().any(|(code, ..)| code == Code::UnknownTag);
        if has_unknown_fields || state.newer_kafka_records().count > 0 {
            let path = self.node.path().display();
            let message = format!("{path} has records that kraftlens does not understand");
            let hint = "recovery would drop them. To see them, run `kraftlens audit -v`. A newer \
                 kraftlens may understand them";
            return Err(Reason::Unsupported.refuse(message, hint));
        }
        Ok(())
    }
}

/// Whether a defect keeps records out of a node's state, or is a record that was left out.
fn leaves_state_incomplete(node: &Node, defect: &Defect) -> bool {
    // Even where no file shows how far the log went, or the files were only left out.
    if matches!(defect.code, Code::MissingLogEnd | Code::PartialLog) {
        return true;
    }
    let is_serious = defect.severity == Severity::Error
        || defect.lost.is_some()
        || defect.code == Code::LeftoverBytes;
    if !is_serious || !defect.code.is_data_damage() {
        return false;
    }
    if matches!(defect.code, Code::NoBaseSnapshot | Code::BadArchive) {
        return true;
    }

    let Some(file) = defect.location.file.as_deref() else { return false };
    if !node.log.has_segment(file) {
        return node.log.snapshot().is_some_and(|snapshot| *snapshot.path == *file);
    }

    // The snapshot has whatever a segment lacks before it.
    let first_applied = node.log.first_applied_offset();
    match defect.lost_offsets() {
        Some((_, last)) => last >= first_applied,
        None if defect.code.layer() == Layer::Log => true,
        None => defect.location.offset.is_none_or(|offset| offset >= first_applied),
    }
}

fn is_in_segments(node: &Node, defect: &Defect) -> bool {
    match defect.code {
        Code::MissingLogEnd => true,
        Code::NoBaseSnapshot | Code::PartialLog => false,
        _ => defect.location.file.as_deref().is_some_and(|file| node.log.has_segment(file)),
    }
}

fn contiguous_end(node: &Node) -> LogEnd {
    let end = node.contiguous_end();
    let batch_epoch = node.log.trusted_batch_at(end.plus(-1)).map(|batch| batch.header.epoch);
    let snapshot_epoch = node.log.snapshot().and_then(|file| file.kind.epoch());
    (batch_epoch.max(snapshot_epoch).unwrap_or(Epoch(-1)), end)
}
