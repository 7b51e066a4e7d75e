//! Compares a node's partition directories with the metadata.
//!
//! Follows broker startup: `LogManager.loadLog` with the stray rule of `BrokerMetadataPublisher`,
//! then `recoverAbandonedFutureLogs`.

use crate::base::ids::Uuid;
use crate::base::text::named;
use crate::evidence::Node;
use crate::evidence::log_dirs::{DirSuffix, LogDir, PartitionDir, TopicIdFile};
use crate::image::{Image, PartitionView};
use std::collections::HashMap;

named! {
    /// The classification of a partition directory.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum DirClass {
        /// A replica that belongs here.
        Expected = "expected" => "as expected",
        /// A replica of this broker that is assigned to another of its log directories.
        WrongLogDir = "wrong-directory" => "in another log directory",
        /// One of several directories of one partition.
        Duplicate = "duplicate" => "duplicated",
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
        NoTopicId = "no-topic-id" => "without a topic ID",
        /// Its `partition.metadata` cannot be parsed.
        BadTopicId = "bad-topic-id" => "with an unreadable topic ID",
        /// A symlink, or an unreadable directory.
        Unreadable = "unread" => "not read",
        /// A future replica, for a move between disks.
        Future = "future" => "being copied (-future)",
        /// A running broker is creating, moving or deleting it.
        Changing = "changing" => "being created, moved or deleted",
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

/// How each partition directory of a node fits the metadata.
#[derive(Clone, Debug, Default)]
pub struct DirClassifications {
    /// Indexed by log directory, then by partition directory.
    pub classifications: Vec<Vec<DirClassification>>,
}

fn classification(class: DirClass, action: DirStartupAction) -> DirClassification {
    DirClassification { class, action, expected_topic_or_dir_id: None }
}

/// Classifies a directory without the metadata, if possible.
fn classify_without_metadata(partition_dir: &PartitionDir) -> DirClassification {
    let (class, action) = match (&partition_dir.topic_id, partition_dir.suffix) {
        (TopicIdFile::Unreadable(_) | TopicIdFile::Link | TopicIdFile::BrokenLink, _) => {
            (DirClass::Unreadable, DirStartupAction::Unknown)
        }
        // Kafka: UnifiedLog.initializePartitionMetadata reads the file in every kind of directory.
        // An empty file stops the broker.
        (TopicIdFile::Empty, _) => (DirClass::BadTopicId, DirStartupAction::RefusesToStart),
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

fn is_changing(node: &Node, dir: &PartitionDir) -> bool {
    match dir.topic_id {
        TopicIdFile::Valid(id) => dir.suffix.is_none() && node.is_changing(id, dir.partition),
        // Kafka: UnifiedLog writes partition.metadata in the background, or before the first
        // append.
        TopicIdFile::Missing if node.is_running() => !dir.may_have_messages(),
        TopicIdFile::Missing => node.new_partitions.contains_name(dir.topic(), dir.partition),
        _ => false,
    }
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

impl DirClassifications {
    /// Compares a node's log directories with `image`, if there is one that applies to them.
    pub(crate) fn new(node: &Node, image: Option<&Image>) -> Self {
        let mut dirs = Self::default();
        for disk in &node.log_dirs {
            let classified = disk.partitions.iter().map(|dir| match image.zip(node.id()) {
                _ if is_changing(node, dir) => {
                    classification(DirClass::Changing, DirStartupAction::Unknown)
                }
                // ZooKeeper mode needs no topic IDs, and Kafka wrote none before 2.8.
                _ if node.uses_zookeeper()
                    && !node.has_kraft_config()
                    && dir.topic_id == TopicIdFile::Missing =>
                {
                    classification(DirClass::Unclassified, DirStartupAction::Unknown)
                }
                Some((image, id)) => classify(dir, disk.directory_id(), image, id.0),
                None => classify_without_metadata(dir),
            });
            dirs.classifications.push(classified.collect());
        }
        dirs.mark_failed_log_dirs();
        dirs.mark_duplicates(&node.log_dirs);
        dirs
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
}
