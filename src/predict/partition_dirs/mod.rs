//! Compares a node's partition directories with the metadata, and finds replicas without a
//! directory.
//!
//! Follows broker startup: `LogManager.loadLog` with the stray rule of `BrokerMetadataPublisher`,
//! then `recoverAbandonedFutureLogs`, then `ReplicaManager`, which creates missing replicas.

mod missing_replica;

pub use missing_replica::{ElectionRisk, ReplicaRecovery};

use crate::base::ids::Uuid;
use crate::base::text::named;
use crate::evidence::Node;
use crate::evidence::log_dirs::{
    DirSuffix, LogDir, METADATA_TOPIC, PartitionDir, TopicIdFile, registered_dirs,
};
use crate::image::{BrokerList, Image, Partition, PartitionView};
use crate::log::EMPTY_FILE_MESSAGE;
use missing_replica::BrokerRestart;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;

named! {
    /// The classification of a partition directory.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum DirClass {
        /// A replica that belongs here.
        Expected = "expected" => "as expected",
        /// A replica of this broker that is assigned to another of its log directories.
        WrongLogDir = "wrong-directory" => "in another log directory",
        /// One of several directories of one partition.
        Duplicate = "duplicate" => "there twice",
        /// Its name and its topic id refer to different topics.
        Misnamed = "misnamed" => "misnamed",
        /// Belongs to an older topic of the same name, which was deleted and recreated.
        OfRecreatedTopic = "recreated" => "of an older topic with the same name",
        /// The topic is not in the metadata.
        UnknownTopic = "unknown-topic" => "of an unknown topic",
        /// The topic has no such partition.
        UnknownPartition = "unknown-partition" => "of an unknown partition",
        /// The partition's replicas are on other brokers.
        NotAReplica = "not-a-replica" => "of other brokers' partitions",
        /// Has no `partition.metadata`.
        NoTopicId = "no-topic-id" => "without a topic id",
        /// Its `partition.metadata` cannot be parsed.
        BadTopicId = "bad-topic-id" => "with an unreadable topic id",
        /// A symlink, or an unreadable directory.
        Unreadable = "unread" => "not read",
        /// A future replica, for a move between disks.
        Future = "future" => "being copied (-future)",
        /// Renamed to `-stray` by a broker.
        Stray = "stray" => "stray",
        /// Renamed to `-delete` by a broker.
        Delete = "delete" => "to be deleted",
        /// There is no metadata to compare it with, or its node is unknown.
        Unclassified = "unclassified" => "without metadata to compare with",
    }
}

named! {
    /// What a broker does with a directory at its next start.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum DirStartupAction {
        /// Opens it as the replica.
        Opens = "opens",
        /// Renames it to `-stray`, which takes it out of use.
        RenamesToStray = "renames-to-stray",
        /// Leaves it alone.
        Ignores = "leaves",
        /// Deletes it.
        Deletes = "deletes",
        /// Promotes the future replica.
        Promotes = "promotes",
        /// Continues copying into it.
        ContinuesCopying = "continues-copying",
        /// Marks the whole log directory as failed.
        FailsLogDir = "fails-directory",
        /// Does not start.
        RefusesToStart = "refuses",
        /// Cannot be predicted.
        Unknown = "unknown",
    }
}

/// A directory's classification, and what a broker does with it at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DirClassification {
    /// How it fits the metadata.
    pub class: DirClass,
    /// What the broker does with it.
    pub action: DirStartupAction,
    /// The id that the metadata expects: the current id of the topic with this name, or the
    /// assigned directory.
    pub expected_topic_or_dir_id: Option<Uuid>,
}

/// A replica that should be in a log directory, and is not, or not completely.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct MissingReplica {
    /// The name of its topic.
    pub topic: String,
    /// The id of its topic.
    pub topic_id: Uuid,
    /// The partition index.
    pub partition: i32,
    /// The directory that it is assigned to; may be a reserved id.
    pub directory: Uuid,
    /// Whether and how its records are recovered.
    pub recovery: ReplicaRecovery,
    /// Whether a future replica replaces it at the next start.
    pub has_future_replica: bool,
    /// Whether its directory is there, but has lost segments.
    #[serde(rename = "hasDirectory")]
    pub has_incomplete_dir: bool,
    /// Whether the broker's offset checkpoints list it, so that it is not merely on another disk.
    #[serde(skip)]
    pub is_in_offset_checkpoints: bool,
    /// A `-stray` or `-delete` directory that still has its data.
    #[serde(skip)]
    pub stray_or_delete_dir: Option<(PathBuf, DirSuffix)>,
}

/// Replicas assigned to a registered directory that is not among those given.
#[derive(Debug, Default)]
pub(crate) struct AbsentLogDirReplicas {
    pub count: u64,
    /// The first few partitions with no other complete replica.
    pub first_lost_partitions: Vec<String>,
}

/// What a node's log directories hold and lack, compared with the metadata.
#[derive(Debug, Default)]
pub struct ReplicaInventory {
    /// Indexed by log directory, then by partition directory.
    pub classifications: Vec<Vec<DirClassification>>,
    /// Sorted by topic and partition.
    pub missing: Vec<MissingReplica>,
    /// By directory id.
    pub(crate) replicas_by_absent_log_dir: BTreeMap<Uuid, AbsentLogDirReplicas>,
    /// Partitions, as topic id and index, whose only complete replica should be on this node and is
    /// not, while other brokers have incomplete ones.
    pub lost_last_replicas: Vec<(Uuid, i32)>,
}

fn classification(class: DirClass, action: DirStartupAction) -> DirClassification {
    DirClassification { class, action, expected_topic_or_dir_id: None }
}

/// Classifies a directory without the metadata, if possible.
fn classify_without_metadata(partition_dir: &PartitionDir) -> DirClassification {
    let (class, action) = match (&partition_dir.topic_id, partition_dir.suffix) {
        (TopicIdFile::Unreadable(_) | TopicIdFile::BrokenLink, _) => {
            (DirClass::Unreadable, DirStartupAction::Unknown)
        }
        // Kafka: UnifiedLog.initializePartitionMetadata reads the file in every kind of directory.
        // An empty file stops the broker.
        (TopicIdFile::Malformed(why), _) if **why == *EMPTY_FILE_MESSAGE => {
            (DirClass::BadTopicId, DirStartupAction::RefusesToStart)
        }
        (TopicIdFile::Malformed(_), _) => (DirClass::BadTopicId, DirStartupAction::FailsLogDir),
        (_, Some(DirSuffix::Stray)) => (DirClass::Stray, DirStartupAction::Ignores),
        (_, Some(DirSuffix::Delete)) => (DirClass::Delete, DirStartupAction::Deletes),
        // Kafka: BrokerMetadataPublisher.initializeManagers treats a log without a topic id as a
        // stray.
        (TopicIdFile::Missing, Some(DirSuffix::Future)) => {
            (DirClass::Future, DirStartupAction::RenamesToStray)
        }
        (TopicIdFile::Missing, None) => (DirClass::NoTopicId, DirStartupAction::RenamesToStray),
        (TopicIdFile::Valid(_), _) => (DirClass::Unclassified, DirStartupAction::Unknown),
    };
    classification(class, action)
}

fn classify(
    partition_dir: &PartitionDir,
    directory: Option<Uuid>,
    image: &Image,
    node: i32,
) -> DirClassification {
    let named = || image.topics().by_name(partition_dir.topic()).map(|topic| topic.id());
    let classified = classify_without_metadata(partition_dir);
    let id = match partition_dir.topic_id {
        TopicIdFile::Valid(id) if classified.class == DirClass::Unclassified => id,
        _ => {
            let expected_topic_or_dir_id =
                if classified.class == DirClass::NoTopicId { named() } else { None };
            return DirClassification { expected_topic_or_dir_id, ..classified };
        }
    };

    let is_future = partition_dir.suffix == Some(DirSuffix::Future);
    // Kafka: LogManager.isStrayReplica uses the topic id, not the name.
    let stray = |class, expected_topic_or_dir_id| DirClassification {
        class: if is_future { DirClass::Future } else { class },
        action: DirStartupAction::RenamesToStray,
        expected_topic_or_dir_id,
    };
    let Some(topic) = image.topics().by_id(id) else {
        return match named() {
            Some(now) => stray(DirClass::OfRecreatedTopic, Some(now)),
            None => stray(DirClass::UnknownTopic, None),
        };
    };
    let Some(partition) = topic.partition(partition_dir.partition) else {
        return stray(DirClass::UnknownPartition, None);
    };
    let view = image.partition_view(partition);
    let Some(assigned) = assigned_directory(&view, node) else {
        return stray(DirClass::NotAReplica, None);
    };
    let is_assigned_here = directory == Some(assigned);
    if is_future {
        let action = if is_assigned_here {
            DirStartupAction::Promotes
        } else {
            DirStartupAction::ContinuesCopying
        };
        return classification(DirClass::Future, action);
    }
    if **topic.name() != *partition_dir.topic() {
        return classification(DirClass::Misnamed, DirStartupAction::Opens);
    }
    if is_assigned_here || assigned.is_reserved() || directory.is_none() {
        return classification(DirClass::Expected, DirStartupAction::Opens);
    }
    DirClassification {
        expected_topic_or_dir_id: Some(assigned),
        ..classification(DirClass::WrongLogDir, DirStartupAction::Opens)
    }
}

/// The directory of the broker's replica; `None` if it has no replica.
pub(crate) fn assigned_directory(view: &PartitionView<'_>, node: i32) -> Option<Uuid> {
    let mut replicas = view.replicas.iter().zip(view.directories.iter());
    replicas.find(|(id, _)| *id == node).map(|(_, dir)| dir)
}

impl ReplicaInventory {
    /// Compares a node's log directories with `image`, if there is one that applies to them.
    pub(crate) fn new(node: &Node, image: Option<&Image>) -> Self {
        let known =
            if node.log_dirs.is_empty() { None } else { image.zip(node.id().map(|id| id.0)) };
        let classifications = node.log_dirs.iter().map(|dir| {
            let classify = |partition_dir| match known {
                Some((image, id)) => classify(partition_dir, dir.directory_id(), image, id),
                None => classify_without_metadata(partition_dir),
            };
            dir.partitions.iter().map(classify).collect()
        });
        let mut report = Self { classifications: classifications.collect(), ..Self::default() };
        report.mark_failed_log_dirs();
        report.mark_duplicates(&node.log_dirs);
        if let Some((image, id)) =
            known.filter(|(image, id)| image.cluster().brokers().contains_key(id))
        {
            report.find_missing(image, id, &node.log_dirs);
        }
        report
    }

    /// Each partition directory in `dirs`, the log directories that this report is about.
    pub(crate) fn classified_dirs<'a>(
        &self,
        dirs: &'a [LogDir],
    ) -> impl Iterator<Item = (&'a LogDir, &'a PartitionDir, &DirClassification)> {
        let dirs = dirs.iter().zip(&self.classifications);
        dirs.flat_map(|(dir, all)| {
            dir.partitions.iter().zip(all).map(move |(partition, class)| (dir, partition, class))
        })
    }

    /// Marks replicas as lost if all brokers that they would be copied from lack them too.
    /// `reports` has broker ids.
    pub(crate) fn mark_lost_if_no_source(reports: &mut [(i32, &mut Self)], image: &Image) {
        let mut lacking = HashSet::new();
        for (id, report) in reports
            .iter()
            .filter(|(_, report)| report.classifications.iter().any(|all| !all.is_empty()))
        {
            let missing = report
                .missing
                .iter()
                .filter(|replica| replica.is_in_offset_checkpoints && !replica.has_future_replica);
            lacking.extend(missing.map(|replica| (replica.topic_id, replica.partition, *id)));
        }
        for replica in reports
            .iter_mut()
            .flat_map(|(_, report)| &mut report.missing)
            .filter(|replica| replica.is_in_offset_checkpoints)
        {
            let partition = image
                .topics()
                .by_id(replica.topic_id)
                .and_then(|topic| topic.partition(replica.partition));
            let Some(view) = partition.map(|partition| image.partition_view(partition)) else {
                continue;
            };
            let mut complete = view.isr.iter().chain(view.elr.iter()).peekable();
            if complete.peek().is_some()
                && complete.all(|id| lacking.contains(&(replica.topic_id, replica.partition, id)))
            {
                replica.recovery = ReplicaRecovery::Lost;
            }
        }
    }

    /// A partition directory that cannot be opened fails its whole log directory.
    // Kafka: LogDirFailureChannel, ReplicaManager.handleLogDirFailure.
    fn mark_failed_log_dirs(&mut self) {
        for all in &mut self.classifications {
            let fails =
                |classified: &DirClassification| classified.action == DirStartupAction::FailsLogDir;
            if all.iter().any(fails) {
                all.iter_mut()
                    .for_each(|classified| classified.action = DirStartupAction::FailsLogDir);
            }
        }
    }

    /// Finds partitions that several directories claim.
    // Kafka: LogManager.loadLog throws an IllegalStateException at the second.
    fn mark_duplicates(&mut self, dirs: &[LogDir]) {
        let mut seen: HashMap<_, &mut DirClassification> = HashMap::new();
        for (dir, all) in dirs.iter().zip(&mut self.classifications) {
            for (partition_dir, classified) in dir.partitions.iter().zip(all) {
                let opened = matches!(
                    classified.action,
                    DirStartupAction::Opens
                        | DirStartupAction::Promotes
                        | DirStartupAction::ContinuesCopying
                );
                if !opened {
                    continue;
                }
                let key = (partition_dir.topic(), partition_dir.partition, partition_dir.suffix);
                let mark = |classified: &mut DirClassification| {
                    classified.class = DirClass::Duplicate;
                    classified.action = DirStartupAction::RefusesToStart;
                };
                if let Some(first) = seen.get_mut(&key) {
                    mark(first);
                    mark(classified);
                } else {
                    seen.insert(key, classified);
                }
            }
        }
    }

    /// Finds the replicas without a directory, in one pass over all partitions.
    fn find_missing(&mut self, image: &Image, node: i32, dirs: &[LogDir]) {
        /// The maximum number of last copies listed per directory.
        const MAX_LISTED: usize = 5;
        let mut present = HashSet::new();
        let mut named = HashSet::new();
        let mut futures = HashSet::new();
        let mut renamed_dirs = HashMap::new();
        let mut incomplete = HashSet::new();
        for (dir, partition_dir, classified) in self.classified_dirs(dirs) {
            match (&partition_dir.topic_id, classified.class) {
                (TopicIdFile::Valid(id), DirClass::Stray | DirClass::Delete) => {
                    let suffix = partition_dir.suffix.unwrap_or(DirSuffix::Stray);
                    renamed_dirs.insert(
                        (*id, partition_dir.partition),
                        (dir.path.join(&*partition_dir.name), suffix),
                    );
                }
                (
                    TopicIdFile::Valid(id),
                    DirClass::Expected | DirClass::WrongLogDir | DirClass::Duplicate,
                ) => {
                    let set = if partition_dir.ends_before_checkpoint {
                        &mut incomplete
                    } else {
                        &mut present
                    };
                    set.insert((*id, partition_dir.partition));
                }
                (TopicIdFile::Valid(id), DirClass::Future)
                    if classified.action == DirStartupAction::Promotes =>
                {
                    futures.insert((*id, partition_dir.partition));
                }
                // Counts as present by name; its problem is reported separately.
                (_, DirClass::NoTopicId | DirClass::BadTopicId | DirClass::Unreadable) => {
                    named.insert((partition_dir.topic(), partition_dir.partition));
                }
                _ => {}
            }
        }
        let found_dirs: Vec<Uuid> = dirs.iter().filter_map(|dir| dir.directory_id()).collect();
        let registered_dirs = registered_dirs(image, node);
        let restart = BrokerRestart::new(image, node, dirs);
        let is_replica = |partition: &&Partition| {
            image.records().is_broker_in_list(partition, BrokerList::Replicas, node)
        };
        // A topic named like the metadata log never gets its directory.
        for topic in image.topics().iter().filter(|topic| **topic.name() != *METADATA_TOPIC) {
            for partition in topic.partitions().iter().filter(is_replica) {
                let view = image.partition_view(partition);
                let Some(directory) = assigned_directory(&view, node) else {
                    continue;
                };
                let key = (topic.id(), partition.id());
                if present.contains(&key) || named.contains(&(&**topic.name(), partition.id())) {
                    continue;
                }
                let recovery = restart.predict_recovery(topic, &view);
                if recovery == ReplicaRecovery::Lost
                    && view.replicas.len() > 1
                    && !futures.contains(&key)
                {
                    self.lost_last_replicas.push(key);
                }
                if !incomplete.contains(&key)
                    && !found_dirs.contains(&directory)
                    && registered_dirs.contains(&directory)
                {
                    let absent_dir = self.replicas_by_absent_log_dir.entry(directory).or_default();
                    absent_dir.count += 1;
                    if absent_dir.first_lost_partitions.len() < MAX_LISTED
                        && recovery == ReplicaRecovery::Lost
                    {
                        absent_dir.first_lost_partitions.push(format!(
                            "{}-{}",
                            topic.name(),
                            partition.id()
                        ));
                    }
                    continue;
                }
                let name = (topic.name().to_string(), partition.id());
                self.missing.push(MissingReplica {
                    is_in_offset_checkpoints: dirs
                        .iter()
                        .any(|dir| dir.checkpointed_offsets.contains_key(&name)),
                    topic: name.0,
                    topic_id: topic.id(),
                    partition: partition.id(),
                    directory,
                    recovery,
                    has_future_replica: futures.contains(&key),
                    has_incomplete_dir: incomplete.contains(&key),
                    stray_or_delete_dir: renamed_dirs.get(&key).cloned(),
                });
            }
        }
        self.missing.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    }
}
