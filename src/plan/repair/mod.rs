//! Chooses a repair with new metadata: the copy to start from, the nodes, the topics, the leader of
//! each partition, and the changes to the disks. `recover` writes and proves what is chosen here.
//!
//! Which messages exist, and which were committed, comes from the assessment of each partition.
//! Whatever the repair cannot keep or has to guess becomes a [`Note`], and whatever it cannot do
//! safely a [`Refusal`].

mod disks;
mod earlier_brokers;
mod edits;
mod features;
mod nodes;
mod notes;
mod offer;
mod partitions;
mod preparation;
mod refusal;
mod replica_dirs;
mod source;
mod topic_ids;
mod topics;

pub(crate) use disks::{Disk, META_PROPERTIES, read_summaries};
pub(crate) use edits::{BatchCopy, DiskEdits, PartitionEdits, name_without_suffix};
pub use notes::{Certainty, Note, NoteCode, NoteItem, NoteSection};
pub(crate) use notes::{Notes, list_offsets};
pub use offer::SimplerRepair;
pub(super) use offer::offer_repair;
pub use partitions::{ReplicaRole, UnreadReplica};
pub use preparation::Preparation;
pub use refusal::{Reason, Refusal};
pub(crate) use refusal::{refuse_link, refuse_unreadable};
pub use source::SourceCopy;
pub(crate) use topics::TopicDefinition;

use crate::base::ids::{Epoch, Offset, Uuid};
use crate::evidence::{Cluster, ReplicaContents};
use crate::image::Image;
use crate::model::availability::DirectoryHistory;
use disks::Disks;
use features::FeatureLevels;
use nodes::Members;
use source::MetadataCopies;
use std::path::PathBuf;
use topics::TopicPlanner;

/// How far each new epoch is above every known one.
const EPOCH_MARGIN: i32 = 10;
/// How far the next producer id is above every known one. It covers ids that were handed out but
/// are in no log's end.
const PRODUCER_ID_MARGIN: i64 = 1_000_000;

/// What only the operator knows.
#[derive(Clone, Debug, Default)]
pub struct RecoverOptions {
    /// Names or ids of deleted topics to bring back.
    pub topics_to_undelete: Vec<String>,
    /// Of several topics with one name, the one to keep.
    pub keep_topic_ids: Vec<Uuid>,
    /// Keys of dynamic configs to remove from all resources.
    pub drop_configs: Vec<String>,
    /// The release or metadata.version to use if no copy has a feature level.
    pub fallback_release: Option<String>,
    /// Nodes that will never return with their disks.
    pub lost_nodes: Vec<i32>,
    /// Whether the retention in outdated metadata is known to be right.
    pub keep_retention: bool,
    /// The copy to start from, instead of the best one.
    pub source_copy: Option<PathBuf>,
    /// Copies of partition directories, of which the bundles have only a summary.
    pub replica_dirs: Vec<PathBuf>,
    /// How many bytes of flushed segments to read at most. `None` means 8 GiB.
    pub read_limit_bytes: Option<u64>,
}

/// The cluster as it will be, and how its disks get there.
pub(crate) struct Repair<'a> {
    pub source: Option<SourceCopy>,
    pub source_image: Option<&'a Image>,
    /// The state that has the former voters. The source may lack them.
    pub quorum_image: Option<&'a Image>,
    pub cluster_id: String,
    /// The end offset and the epoch of the new snapshot.
    pub snapshot_id: (Offset, Epoch),
    pub features: FeatureLevels,
    pub members: Members,
    pub disks: Disks<'a>,
    /// Sorted by name.
    pub topics: Vec<TopicDefinition>,
    pub next_producer_id: i64,
    pub notes: Notes,
    /// What it assumes that the operator has done.
    preparations: Vec<Preparation>,
}

impl Repair<'_> {
    pub(crate) fn partition_count(&self) -> usize {
        self.topics.iter().map(|topic| topic.partitions.len()).sum()
    }
}

/// The state in an earlier plan looks complete, whatever that plan lost or guessed.
fn check_no_recovery_plan(clusters: &[Cluster]) -> Result<(), Refusal> {
    let mut nodes = clusters.iter().flat_map(|cluster| &cluster.nodes);
    let Some(plan) = nodes.find(|node| node.log.is_recovery_plan()) else { return Ok(()) };

    let message = format!("{} is a recovery plan, not a copy of a node", plan.path().display());
    let hint = "pass the files that it was created from, or run it with `kraftlens apply`";
    Err(Reason::InvalidOption.refuse(message, hint))
}

/// Chooses the repair of the nodes in `clusters`, which can look like several after formatting.
/// `backups` supply further copies of the metadata, but no messages. The same input gives the same
/// repair.
pub(crate) fn choose_repair<'a>(
    clusters: &'a [Cluster],
    backups: &'a [Cluster],
    options: &RecoverOptions,
) -> Result<Repair<'a>, Refusal> {
    let repair = choose_repair_after_preparations(clusters, backups, options)?;
    match repair.preparations.first() {
        Some(preparation) => Err(preparation.to_refusal()),
        None => Ok(repair),
    }
}

fn choose_repair_after_preparations<'a>(
    clusters: &'a [Cluster],
    backups: &'a [Cluster],
    options: &RecoverOptions,
) -> Result<Repair<'a>, Refusal> {
    check_no_recovery_plan(clusters)?;
    check_no_recovery_plan(backups)?;

    let mut notes = Notes::default();
    let mut disks = Disks::find(clusters, &options.lost_nodes, &mut notes)?;
    nodes::check_machines(&disks)?;
    for path in &options.replica_dirs {
        disks.add_replica_dir(path)?;
    }
    let dirs = topic_ids::index_by_topic(&mut disks, clusters, backups, &mut notes)?;

    nodes::check_backups(backups, &disks, &dirs, options)?;
    let copies = MetadataCopies::choose(clusters, backups, &dirs, options)?;
    let features = FeatureLevels::choose(&copies, options, &mut notes)?;
    let snapshot_id = copies.choose_snapshot_id()?;

    let level = features.metadata_version.level;
    let mut members = Members::assign_roles(&disks, &copies, &options.lost_nodes, &mut notes)?;
    nodes::choose_metadata_disks(&mut disks, copies.source_image())?;
    let preparations = nodes::find_preparations(&disks, &members);
    let cluster_id = nodes::choose_cluster_id(&disks, &copies)?;
    nodes::plan_identities(
        &mut disks,
        &cluster_id,
        snapshot_id,
        level,
        copies.source_image(),
        &mut notes,
    );
    members.plan_quorum(&disks, &copies, level, &mut notes)?;

    let mut planner = TopicPlanner {
        copies: &copies,
        members: &members,
        options,
        backups,
        disks: &mut disks,
        notes: &mut notes,
    };
    let topics = planner.plan(&dirs)?;
    disks.set_malformed_files_aside(&mut notes);
    for cluster in clusters {
        note_replaced_replicas(cluster, &mut notes);
    }

    Ok(Repair {
        source: copies.source_summary(),
        source_image: copies.source_image(),
        quorum_image: copies.image_with_current_voters(),
        next_producer_id: choose_next_producer_id(&copies, &disks)?,
        cluster_id,
        snapshot_id,
        features,
        members,
        disks,
        topics,
        notes,
        preparations,
    })
}

/// A replica on a new disk has kept its place in the ISR, but cannot show where its log ended.
fn note_replaced_replicas(cluster: &Cluster, notes: &mut Notes) {
    let image = cluster.best_node().state().image();
    if image.topics().partition_counts().offline == 0 {
        return;
    }

    let replaced = DirectoryHistory::replay(&image.longest_log()).replaced_replicas();
    for (key, contents) in cluster.replica_contents(&replaced, image) {
        let (topic, partition, broker) = key;
        if matches!(contents, ReplicaContents::Empty | ReplicaContents::BesideCopies)
            && replaced.get(&key).is_some_and(|replica| !replica.has_led)
            && let Some(topic) = image.topics().by_id(topic)
        {
            let subject = format!("partition:{}-{partition}", topic.name());
            let detail = format!("broker {broker} came back with an empty replica");
            notes.add(NoteCode::LastReplica, subject, detail);
        }
    }
}

// Checked with Kafka 4.4.0: brokers acknowledge the messages of a reused producer id, and drop
// them.
fn choose_next_producer_id(copies: &MetadataCopies<'_>, disks: &Disks<'_>) -> Result<i64, Refusal> {
    let used = disks.summaries().filter_map(|summary| summary.max_producer_id);
    let highest = used.fold(copies.next_producer_id(), i64::max);
    if highest > i64::MAX - 2 * PRODUCER_ID_MARGIN {
        let message = format!("no producer IDs are left above {highest}");
        let hint = "a client has made up its own producer ID: find the partition that it wrote to";
        return Err(Reason::Inconsistent.refuse(message, hint));
    }
    Ok(highest + PRODUCER_ID_MARGIN)
}

/// An id that depends only on `seed`, so that planning twice gives one plan.
fn derive_id(seed: &str) -> Uuid {
    let mut bytes = [0; 16];
    for (index, chunk) in bytes.chunks_mut(4).enumerate() {
        let crc = crate::base::bytes::crc32c(seed.repeat(index + 1).as_bytes());
        chunk.copy_from_slice(&crc.to_be_bytes());
    }
    // Kafka: Uuid.randomUuid avoids reserved ids, and those that begin with a hyphen.
    bytes[0] = bytes[0] & 0x7f | 1;
    Uuid(bytes)
}
