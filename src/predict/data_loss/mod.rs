//! What a cluster loses if it goes on from a given log: records, objects, and replicas on the
//! brokers' disks.

mod admin_object;
pub(super) mod data_ahead;

pub use admin_object::AdminObject;

use crate::base::ids::Offset;
use crate::base::offset_set::{OffsetRange, OffsetSet};
use crate::base::problem::{Code, Severity};
use crate::base::sort::sort_by_key;
use crate::evidence::log_dirs::{DirSuffix, PartitionDir, StateWithDeletedTopics};
use crate::evidence::{Cluster, ForkKind, Node, NodeIndex, state_changing_records};
use crate::history::shutdown::Shutdown;
use crate::image::{DecodedRecord, State};
use crate::kafka::codes::NO_LEADER_CHANGE;
use crate::model::{Id, KnownSubjects};
use crate::predict::ExposedTail;
use crate::predict::partition_dirs::{
    DirClass, DirClassification, DirClassifications, DirStartupAction,
};
use crate::predict::startup::{StartupPrediction, truncated_ranges};
use crate::record::MetadataRecord;
use serde::Serialize;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// How many lost objects are named.
const MAX_LISTED_OBJECTS: usize = 1000;

/// What is on the disks now, and would be gone or out of use after a start.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Loss {
    /// Ranges of the metadata log, each as first and last offset. Idle records alone are no loss.
    #[serde(serialize_with = "serialize_ranges")]
    #[cfg_attr(test, schemars(with = "OffsetSet"))]
    pub offsets: Vec<(Offset, Offset)>,
    /// The topics, configs, ACLs, users and quotas that the readable ones of those records set, as
    /// `topic:orders`.
    #[cfg_attr(test, schemars(with = "Vec<String>"))]
    pub objects: Vec<AdminObject>,
    /// Partition directories.
    pub replicas: Vec<ReplicaLoss>,
    /// The partitions that lack committed messages, or may after a start. In `__consumer_offsets`
    /// these are group offsets.
    pub messages: Vec<MessageLoss>,
    /// The messages above the saved high watermarks that an election can truncate. They do
    /// not count for [`Self::is_empty`], since nothing shows that they were acknowledged.
    #[serde(skip)]
    pub tails: Vec<ExposedTail>,
    /// Whether the lost records gave out producer ids or leader epochs, or cannot be read. Kafka
    /// then gives out the same ones again, and brokers may acknowledge new messages but drop them
    /// as duplicates.
    #[serde(rename = "endangersNewMessages")]
    pub may_reuse_ids_or_epochs: bool,
}

/// The committed messages that one partition loses. Each range is its first and last offset.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct MessageLoss {
    /// The name of its topic.
    pub topic: String,
    /// Its name, such as `orders-0`.
    pub partition: String,
    /// The offsets that are on none of the disks.
    pub gone: OffsetSet,
    /// The offsets that a disk has now. Whether they are lost depends on which replica leads.
    pub at_risk: OffsetSet,
    /// False if further messages may be gone, and no file shows how many.
    pub is_end_known: bool,
    /// False if something harmless may explain it, such as a copy of a running broker.
    pub is_certain: bool,
}

/// A partition directory whose messages a start takes out of use.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ReplicaLoss {
    /// The index of the node that has it.
    #[serde(rename = "copy")]
    pub node: NodeIndex,
    /// The topic, as the directory's name gives it.
    pub topic: String,
    /// The partition's number.
    pub partition: i32,
    /// The directory.
    #[serde(serialize_with = "crate::base::text::serialize_path")]
    pub path: PathBuf,
    /// What happens to it.
    pub fate: ReplicaFate,
}

/// What a broker does to a partition directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ReplicaFate {
    /// It renames it to `-stray`, because the metadata has no such replica. Releases before 3.7 may
    /// delete it.
    #[serde(rename = "strayed")]
    RenamedToStray,
    /// It finishes deleting it: the topic was deleted, but its `-delete` directory is still there.
    Deleted,
}

fn serialize_ranges<S: serde::Serializer>(
    ranges: &[(Offset, Offset)],
    to: S,
) -> Result<S::Ok, S::Error> {
    to.collect_seq(ranges.iter().copied().map(OffsetRange::from))
}

impl Loss {
    /// Whether a start loses nothing that is on the disks now. Messages may be gone already.
    pub fn is_empty(&self) -> bool {
        self.offsets.is_empty()
            && self.replicas.is_empty()
            && self.messages.iter().all(|loss| loss.at_risk.is_empty() || !loss.is_certain)
    }

    /// Compares the metadata of all nodes with `surviving`, the state that the cluster would go on
    /// from, which ends before offset `end`.
    pub(crate) fn add_lost_records(&mut self, cluster: &Cluster, surviving: &State, end: Offset) {
        let mut objects = BTreeSet::new();
        for (index, node) in cluster.nodes.iter().enumerate() {
            let is_dropped = cluster.forks.iter().any(|fork| {
                let side = cluster.lineage_of(index).nodes[0];
                let equals_best = fork.has_equal_states
                    && fork.newest_per_side.contains(&side)
                    && fork.newest_per_side.iter().any(|&node| cluster.agrees_with_best(node));
                equals_best
                    || fork.kind == ForkKind::UncommittedTail && fork.newest_per_side[1] == side
                    || matches!(fork.kind, ForkKind::DiskRolledBack | ForkKind::Reformatted)
                        && fork.node_to_discard == Some(side)
            });
            if is_dropped && !cluster.agrees_with_best(index) {
                continue;
            }

            // A log that diverges loses its records from there on, not only those past the end. That
            // can be the log to keep too, if another history wins the election.
            let has_damaged_header = cluster.damaged_headers.contains_key(&index);
            let mut from = end;
            if !has_damaged_header
                && cluster.lineages.len() > 1
                && let Some(fork) = node.first_difference_from_log(surviving.image().log())
            {
                from = fork.min(end);
            }

            // The offsets in a damaged header mean nothing.
            let own_end = if has_damaged_header { node.contiguous_end() } else { node.log_end().1 };
            let unread = unreadable_offset_ranges(node, has_damaged_header)
                .filter(|(_, last)| *last >= from);
            let unread: Vec<_> = unread.map(|(first, last)| (first.max(from), last)).collect();
            let has_changes = state_changing_records(&node.log, from)
                .any(|record| record.offset < own_end)
                && !is_end_of_shutdown(node, from);
            if from < own_end
                && (has_changes || !unread.is_empty() || node.snapshot_end() > Some(from))
            {
                self.offsets.push((from, own_end.plus(-1)));
                self.may_reuse_ids_or_epochs |= loses_producer_ids_or_epochs(node, from, surviving);
                objects.extend(find_lost_objects(node, from, surviving));
            }
            self.may_reuse_ids_or_epochs |= !unread.is_empty();
            self.offsets.extend(unread);
        }
        self.offsets.sort_unstable();
        self.offsets.dedup_by(|next, last| {
            let touches = next.0 <= last.1.plus(1);
            if touches {
                last.1 = last.1.max(next.1);
            }
            touches
        });
        self.objects = objects.into_iter().collect();
        sort_by_key(&mut self.objects, |object| object.as_topic().is_none());
    }

    /// Compares the partition directories of the current nodes with `surviving`.
    /// `is_metadata_stale` says that this metadata is known to be older than the directories, so
    /// that it proves nothing about where replicas belong.
    pub(super) fn add_lost_replicas(
        &mut self,
        cluster: &Cluster,
        surviving: &State,
        is_metadata_stale: bool,
    ) {
        // No broker follows this metadata before the topics have been copied into it.
        if surviving.image().awaits_migration() {
            return;
        }

        let metadata = StateWithDeletedTopics::new(surviving, cluster.log_dirs());
        for index in cluster.one_copy_per_node() {
            let node = &cluster.nodes[index];
            let starts_empty_cluster =
                node.has_kraft_config() && !cluster.best_node().has_records();
            if node.uses_zookeeper() && !starts_empty_cluster {
                continue;
            }

            let dirs = DirClassifications::new(node, Some(surviving.image()));
            for (disk, dir, classification) in dirs.classified_dirs(&node.log_dirs) {
                // In a running cluster, that is a deletion taking its course.
                if dir.suffix == Some(DirSuffix::Delete) && cluster.has_running_node() {
                    continue;
                }
                if let Some(fate) = find_fate(dir, classification, &metadata, is_metadata_stale) {
                    let topic = dir.topic().to_owned();
                    let path = disk.path.join(&*dir.name);
                    let partition = dir.partition;
                    self.replicas.push(ReplicaLoss { node: index, topic, partition, path, fate });
                }
            }
        }
    }
}

/// What a node's records from offset `from` on have set, and `surviving` lacks.
fn find_lost_objects(node: &Node, from: Offset, surviving: &State) -> BTreeSet<AdminObject> {
    // Most objects were in the missing snapshot, so a list of the others would understate the loss.
    let mut defects = node.log.defects().stored().iter();
    if defects.any(|it| it.code == Code::NoBaseSnapshot && it.location.offset > Some(from)) {
        return BTreeSet::new();
    }

    let mut objects = admin_changes_since(node, from, Some(surviving));
    let lost_topics = node.state().image().topics().iter().filter(|topic| {
        let origin = node.log.origin(topic.record());
        surviving.image().topics().by_id(topic.id()).is_none()
            && origin.is_some_and(|origin| origin.offset >= from)
    });
    for topic in lost_topics.take(MAX_LISTED_OBJECTS) {
        objects.insert(AdminObject::Topic(topic.name().to_string()));
    }
    objects
}

/// `None` if a directory stays in use, or if it is the leftover of a change that was asked for.
fn find_fate(
    dir: &PartitionDir,
    classification: &DirClassification,
    metadata: &StateWithDeletedTopics,
    is_metadata_stale: bool,
) -> Option<ReplicaFate> {
    let id = dir.valid_topic_id();
    let has_topic = id.is_some_and(|id| metadata.state.image().topics().by_id(id).is_some());
    if dir.suffix == Some(DirSuffix::Delete) && !has_topic && dir.may_have_messages() {
        return Some(ReplicaFate::Deleted);
    }
    if classification.action != DirStartupAction::RenamesToStray {
        return None;
    }

    // A new follower creates the directory first, and writes the topic ID a moment later.
    let topic = metadata.state.image().topics().by_name(dir.topic());
    let partition = topic.and_then(|topic| topic.partition(dir.partition));
    let is_replicated = partition.is_some_and(|partition| partition.replica_count() > 1);
    if classification.class == DirClass::NoTopicId && is_replicated && !dir.may_have_messages() {
        return None;
    }

    let has_moved = matches!(classification.class, DirClass::NotAReplica | DirClass::Future)
        && !is_metadata_stale;
    let was_deleted = id.is_some_and(|id| metadata.deleted_topics.contains_key(&id));
    if has_moved || was_deleted { None } else { Some(ReplicaFate::RenamedToStray) }
}

/// Whether the records from offset `from` on only fence the brokers of a cluster that was shut
/// down. The next start fences them again.
fn is_end_of_shutdown(node: &Node, from: Offset) -> bool {
    let only_changes_brokers = state_changing_records(&node.log, from).all(|record| {
        let decoded = DecodedRecord::decode(&node.log, &record);
        decoded.record_ignoring_trailing_bytes().is_some_and(|record| {
            matches!(record, MetadataRecord::BrokerRegistrationChange(_))
                && Shutdown::may_have_caused(record)
        })
    });
    only_changes_brokers
        && Shutdown::detect(&node.log).is_some_and(|stop| stop.start_offset <= from)
}

/// Whether a node has given out producer ids that `surviving` has not, or leader epochs from offset
/// `from` on.
// Checked with Kafka 4.4.0: after such a loss, 70 of 80 new messages were acknowledged and could
// not be read.
fn loses_producer_ids_or_epochs(node: &Node, from: Offset, surviving: &State) -> bool {
    let next_producer_id = |state: &State| state.image().next_producer_id().map(|(next, _)| next);
    next_producer_id(node.state()) > next_producer_id(surviving)
        || state_changing_records(&node.log, from).any(|record| {
            match DecodedRecord::decode(&node.log, &record).record_ignoring_trailing_bytes() {
                Some(MetadataRecord::PartitionChange(change)) => {
                    change.leader.value() != NO_LEADER_CHANGE
                }
                _ => false,
            }
        })
}

/// The ranges of offsets that a node once had, and that cannot be read there any more.
fn unreadable_offset_ranges(
    node: &Node,
    has_damaged_header: bool,
) -> impl Iterator<Item = (Offset, Offset)> {
    let is_segment = |file: &std::path::Path| node.log.has_segment(file);
    let defects = node.defects().stored().iter().filter(move |defect| {
        let is_in_log = defect.code == Code::MissingLogEnd
            || defect.location.file.as_deref().is_some_and(is_segment);
        let is_apparent = has_damaged_header && defect.code == Code::OffsetGap;
        defect.severity == Severity::Error
            && defect.code.is_data_damage()
            && is_in_log
            && !is_apparent
    });
    // A truncation also takes the valid batches after the damage, which were not applied if the log
    // ends before them.
    let end = node.log_end().1;
    let startup = StartupPrediction::predict(node);
    let truncated = truncated_ranges(&startup.events).map(|(first, last)| (first.max(end), last));
    let unapplied: Vec<_> =
        truncated.filter(|(first, last)| first <= last && !has_damaged_header).collect();
    defects.filter_map(|defect| defect.lost_offsets()).chain(unapplied)
}

/// What administrators set in a node's records from offset `from` on. Topics that `other` has too
/// are left out.
pub(crate) fn admin_changes_since(
    node: &Node,
    from: Offset,
    other: Option<&State>,
) -> BTreeSet<AdminObject> {
    let names = KnownSubjects::from_image(node.state().image());
    let other_names = other.map(|state| KnownSubjects::from_image(state.image()));
    let mut objects = BTreeSet::new();
    for record in state_changing_records(&node.log, from) {
        let decoded = DecodedRecord::decode(&node.log, &record);
        let Some(record) = decoded.record_ignoring_trailing_bytes() else { continue };
        let mut subject = names.record_subject(record);
        let has = |state: &State| match subject.id {
            Some(Id::Topic(id)) => state.image().topics().by_id(id).is_some(),
            _ => false,
        };
        if has(node.state()) && other.is_some_and(has) {
            continue;
        }
        // The node may have deleted the topic.
        subject.topic =
            subject.topic.or_else(|| other_names.as_ref()?.name(subject.id.as_ref()?.topic()?));
        objects.extend(AdminObject::from_subject(&subject));
        if objects.len() >= MAX_LISTED_OBJECTS {
            break;
        }
    }
    objects
}
