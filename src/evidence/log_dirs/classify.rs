//! Compares a node's partition directories with the metadata, and finds replicas without a directory.
//!
//! Follows broker startup: `LogManager.loadLog` with the stray rule of `BrokerMetadataPublisher`, then
//! `recoverAbandonedFutureLogs`, then `ReplicaManager`, which creates missing replicas.

use super::dir_name::{DirSuffix, METADATA_TOPIC};
use super::log_dir::{LogDir, PartitionDir, TopicIdFile};
use super::recovery::{BrokerRestart, ReplicaRecovery};
use super::reference_state::ReferenceState;
use crate::base::ids::Uuid;
use crate::base::text::named;
use crate::image::{Image, PartitionView};
use crate::log::EMPTY_FILE_MESSAGE;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;

named! {
    /// The classification of a partition directory.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum DirClass {
        /// A replica that belongs here.
        Expected = "right",
        /// A replica of this broker that is assigned to another of its log directories.
        WrongDirectory = "wrong-directory",
        /// One of several directories of one partition.
        Duplicate = "duplicate",
        /// Its name and its topic id refer to different topics.
        Misnamed = "misnamed",
        /// Belongs to an older topic of the same name, which was deleted and recreated.
        Recreated = "recreated",
        /// The topic is not in the metadata.
        UnknownTopic = "unknown-topic",
        /// The topic has no such partition.
        UnknownPartition = "unknown-partition",
        /// The partition's replicas are on other brokers.
        NotAReplica = "not-a-replica",
        /// Has no `partition.metadata`.
        NoTopicId = "no-topic-id",
        /// Its `partition.metadata` cannot be parsed.
        BadTopicId = "bad-topic-id",
        /// A symlink, or an unreadable directory.
        Unread = "unread",
        /// A future replica, for a move between disks.
        Future = "future",
        /// Renamed to `-stray` by a broker.
        Stray = "stray",
        Delete = "delete",
        /// There is no metadata to compare it with, or its node is unknown.
        Unclassified = "unjudged",
    }
}

named! {
    /// What a broker does with a directory at its next start.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum DirFate {
        /// Opens it as the replica.
        Opens = "opens",
        /// Renames it to `-stray`, which takes it out of use.
        RenamesToStray = "puts-aside",
        Leaves = "leaves",
        Deletes = "deletes",
        /// Promotes the future replica.
        Promotes = "takes-over",
        /// Continues copying into it.
        ContinuesCopying = "goes-on-copying",
        /// Marks the whole log directory as failed.
        FailsDirectory = "fails-directory",
        /// Does not start.
        RefusesToStart = "refuses",
        /// Cannot be predicted.
        Unknown = "unknown",
    }
}

/// A directory's classification, and what a broker does with it at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Classification {
    pub class: DirClass,
    pub fate: DirFate,
    /// The id that the metadata expects: the current id of the topic with this name, or the assigned directory.
    pub expected_id: Option<Uuid>,
}

/// A replica that should be in a log directory and is not.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct MissingReplica {
    pub topic: String,
    pub topic_id: Uuid,
    pub partition: i32,
    /// The directory that it is assigned to; may be a reserved id.
    pub directory: Uuid,
    /// Whether and how its records are recovered.
    pub refill: ReplicaRecovery,
    /// Whether a future replica replaces it at the next start.
    pub copy: bool,
    /// A `-stray` or `-delete` directory that still has its data.
    #[serde(skip)]
    pub renamed_dir: Option<(PathBuf, DirSuffix)>,
}

/// Replicas assigned to a registered directory that is not among those given.
#[derive(Debug, Default)]
pub(super) struct AbsentDirReplicas {
    pub(super) count: u64,
    /// The first few partitions with no other complete replica.
    pub(super) last_copies: Vec<String>,
}

/// What a node's log directories hold and lack.
#[derive(Debug, Default)]
pub(super) struct DiskSurvey {
    /// Indexed by log directory, then by partition directory.
    pub(super) classifications: Vec<Vec<Classification>>,
    pub(super) missing: Vec<MissingReplica>,
    pub(super) absent_dirs: BTreeMap<Uuid, AbsentDirReplicas>,
    pub(super) last_copies: Vec<(Uuid, i32)>,
}

/// Checks the log directories of one node.
pub(super) fn classify_dirs(node: Option<i32>, dirs: &[&LogDir], metadata: Option<&ReferenceState>) -> DiskSurvey {
    let image = metadata.map(|metadata| metadata.state.image()).zip(node);
    let all = dirs.iter().map(|dir| {
        let classified = |partition_dir: &PartitionDir| match image {
            Some((image, node)) => classify(partition_dir, dir.directory_id(), image, node),
            None => classify_without_metadata(partition_dir).unwrap_or(UNCLASSIFIED),
        };
        dir.partitions.iter().map(classified).collect()
    });
    let mut classified = DiskSurvey { classifications: all.collect(), ..DiskSurvey::default() };
    classified.fail_directories();
    classified.mark_duplicates(dirs);
    if let Some((image, node)) = image
        && image.cluster().brokers().contains_key(&node)
    {
        classified.find_missing(image, node, dirs);
    }
    classified
}

const fn classification(class: DirClass, fate: DirFate) -> Classification {
    Classification { class, fate, expected_id: None }
}

const UNCLASSIFIED: Classification = classification(DirClass::Unclassified, DirFate::Unknown);

/// Classifies a directory without the metadata, if possible.
fn classify_without_metadata(partition_dir: &PartitionDir) -> Option<Classification> {
    let (class, fate) = match (&partition_dir.topic_id, partition_dir.suffix) {
        (TopicIdFile::Unread(_), _) => (DirClass::Unread, DirFate::Unknown),
        // Kafka: UnifiedLog.initializePartitionMetadata reads the file in every kind of directory. An empty file stops
        // the broker.
        (TopicIdFile::Malformed(why), _) if **why == *EMPTY_FILE_MESSAGE => {
            (DirClass::BadTopicId, DirFate::RefusesToStart)
        }
        (TopicIdFile::Malformed(_), _) => (DirClass::BadTopicId, DirFate::FailsDirectory),
        (_, Some(DirSuffix::Stray)) => (DirClass::Stray, DirFate::Leaves),
        (_, Some(DirSuffix::Delete)) => (DirClass::Delete, DirFate::Deletes),
        // Kafka: BrokerMetadataPublisher.initializeManagers treats a log without a topic id as a stray.
        (TopicIdFile::Missing, Some(DirSuffix::Future)) => (DirClass::Future, DirFate::RenamesToStray),
        (TopicIdFile::Missing, None) => (DirClass::NoTopicId, DirFate::RenamesToStray),
        (TopicIdFile::Valid(_), _) => return None,
    };
    Some(classification(class, fate))
}

fn classify(partition_dir: &PartitionDir, directory: Option<Uuid>, image: &Image, node: i32) -> Classification {
    let named = || image.topics().by_name(partition_dir.topic()).map(|topic| topic.id());
    if let Some(mut classified) = classify_without_metadata(partition_dir) {
        if classified.class == DirClass::NoTopicId {
            classified.expected_id = named();
        }
        return classified;
    }
    let TopicIdFile::Valid(id) = partition_dir.topic_id else {
        return UNCLASSIFIED;
    };
    let is_future = partition_dir.suffix == Some(DirSuffix::Future);
    // Kafka: LogManager.isStrayReplica uses the topic id, not the name.
    let stray = |class, expected_id| Classification {
        class: if is_future { DirClass::Future } else { class },
        fate: DirFate::RenamesToStray,
        expected_id,
    };
    let Some(topic) = image.topics().by_id(id) else {
        return match named() {
            Some(now) => stray(DirClass::Recreated, Some(now)),
            None => stray(DirClass::UnknownTopic, None),
        };
    };
    let Some(partition) = topic.partition(partition_dir.partition) else {
        return stray(DirClass::UnknownPartition, None);
    };
    let view = image.partition(partition);
    let Some(assigned) = assigned_directory(&view, node) else {
        return stray(DirClass::NotAReplica, None);
    };
    let here = directory == Some(assigned);
    if is_future {
        let fate = if here { DirFate::Promotes } else { DirFate::ContinuesCopying };
        return classification(DirClass::Future, fate);
    }
    if **topic.name() != *partition_dir.topic() {
        return classification(DirClass::Misnamed, DirFate::Opens);
    }
    if here || assigned.is_reserved() || directory.is_none() {
        return classification(DirClass::Expected, DirFate::Opens);
    }
    Classification { expected_id: Some(assigned), ..classification(DirClass::WrongDirectory, DirFate::Opens) }
}

/// The directory of the broker's replica; `None` if it has no replica.
fn assigned_directory(view: &PartitionView<'_>, node: i32) -> Option<Uuid> {
    let mut replicas = view.replicas.iter().zip(view.directories.iter());
    replicas.find(|(id, _)| *id == node).map(|(_, dir)| dir)
}

impl DiskSurvey {
    /// A partition directory that cannot be opened fails its whole log directory.
    // Kafka: LogDirFailureChannel, ReplicaManager.handleLogDirFailure.
    fn fail_directories(&mut self) {
        for all in &mut self.classifications {
            let fails = |classified: &Classification| classified.fate == DirFate::FailsDirectory;
            if all.iter().any(fails) {
                all.iter_mut().for_each(|classified| classified.fate = DirFate::FailsDirectory);
            }
        }
    }

    /// Finds partitions that several directories claim.
    // Kafka: LogManager.loadLog throws an IllegalStateException at the second.
    fn mark_duplicates(&mut self, dirs: &[&LogDir]) {
        let mut seen: HashMap<_, &mut Classification> = HashMap::new();
        for (dir, all) in dirs.iter().zip(&mut self.classifications) {
            for (partition_dir, classified) in dir.partitions.iter().zip(all) {
                let opened = matches!(classified.fate, DirFate::Opens | DirFate::Promotes | DirFate::ContinuesCopying);
                if !opened {
                    continue;
                }
                let key = (partition_dir.topic(), partition_dir.partition, partition_dir.suffix);
                let mark = |classified: &mut Classification| {
                    classified.class = DirClass::Duplicate;
                    classified.fate = DirFate::RefusesToStart;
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
    fn find_missing(&mut self, image: &Image, node: i32, dirs: &[&LogDir]) {
        /// The maximum number of last copies listed per directory.
        const MAX_LISTED: usize = 5;
        let (mut present, mut named, mut copies) = (HashSet::new(), HashSet::new(), HashSet::new());
        let mut renamed_dirs = HashMap::new();
        let folders = dirs.iter().zip(&self.classifications);
        let folders = folders.flat_map(|(dir, all)| dir.partitions.iter().zip(all).map(move |(f, j)| (dir, f, j)));
        for (dir, partition_dir, classified) in folders {
            match (&partition_dir.topic_id, classified.class) {
                (TopicIdFile::Valid(id), DirClass::Stray | DirClass::Delete) => {
                    let suffix = partition_dir.suffix.unwrap_or(DirSuffix::Stray);
                    renamed_dirs.insert((*id, partition_dir.partition), (dir.path.join(&*partition_dir.name), suffix));
                }
                (TopicIdFile::Valid(id), DirClass::Expected | DirClass::WrongDirectory | DirClass::Duplicate) => {
                    present.insert((*id, partition_dir.partition));
                }
                (TopicIdFile::Valid(id), DirClass::Future) if classified.fate == DirFate::Promotes => {
                    copies.insert((*id, partition_dir.partition));
                }
                // Counts as present by name; its problem is reported separately.
                (_, DirClass::NoTopicId | DirClass::BadTopicId | DirClass::Unread) => {
                    named.insert((partition_dir.topic(), partition_dir.partition));
                }
                _ => {}
            }
        }
        let here: Vec<Uuid> = dirs.iter().filter_map(|dir| dir.directory_id()).collect();
        let registered_dirs = registered_dirs(image, node);
        let restart = BrokerRestart::new(image, node, dirs);
        // A topic named like the metadata log never gets its directory.
        for topic in image.topics().iter().filter(|topic| **topic.name() != *METADATA_TOPIC) {
            for partition in topic.partitions() {
                let view = image.partition(partition);
                let Some(directory) = assigned_directory(&view, node) else {
                    continue;
                };
                let key = (topic.id(), partition.id());
                if present.contains(&key) || named.contains(&(&**topic.name(), partition.id())) {
                    continue;
                }
                let refill = restart.predict_recovery(topic, &view);
                if refill == ReplicaRecovery::Lost && view.replicas.len() > 1 && !copies.contains(&key) {
                    self.last_copies.push(key);
                }
                if !here.contains(&directory) && registered_dirs.contains(&directory) {
                    let absent_dir = self.absent_dirs.entry(directory).or_default();
                    absent_dir.count = absent_dir.count.saturating_add(1);
                    if absent_dir.last_copies.len() < MAX_LISTED && refill == ReplicaRecovery::Lost {
                        absent_dir.last_copies.push(format!("{}-{}", topic.name(), partition.id()));
                    }
                    continue;
                }
                self.missing.push(MissingReplica {
                    topic: topic.name().to_string(),
                    topic_id: topic.id(),
                    partition: partition.id(),
                    directory,
                    refill,
                    copy: copies.contains(&key),
                    renamed_dir: renamed_dirs.get(&key).cloned(),
                });
            }
        }
        self.missing.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    }
}

/// The directories that a broker registered.
pub(crate) fn registered_dirs(image: &Image, node: i32) -> Vec<Uuid> {
    let broker = image.cluster().brokers().get(&node);
    let view = broker.and_then(|broker| image.broker(broker));
    view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect())
}
