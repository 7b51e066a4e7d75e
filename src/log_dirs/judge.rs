//! Compares a node's partition directories with the metadata, and finds replicas without a directory.
//!
//! Follows broker startup: `LogManager.loadLog` with the stray rule of `BrokerMetadataPublisher`, then
//! `recoverAbandonedFutureLogs`, then `ReplicaManager`, which creates missing replicas.

use super::known::Known;
use super::log_dir::{Found, LogDir, TopicId};
use super::name::{METADATA, Suffix};
use super::refill::{Refill, Restart};
use crate::ids::Uuid;
use crate::image::{Image, PartitionView};
use crate::log::EMPTY;
use crate::text::named;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::path::PathBuf;

named! {
    /// The classification of a partition directory.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Class {
        /// A replica that belongs here.
        Right = "right",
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
        Unjudged = "unjudged",
    }
}

named! {
    /// What a broker does with a directory at its next start.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum AtStart {
        /// Opens it as the replica.
        Opens = "opens",
        /// Renames it to `-stray`, which takes it out of use.
        PutsAside = "puts-aside",
        Leaves = "leaves",
        Deletes = "deletes",
        /// Promotes the future replica.
        TakesOver = "takes-over",
        /// Continues copying into it.
        GoesOn = "goes-on-copying",
        /// Marks the whole log directory as failed.
        FailsDirectory = "fails-directory",
        /// Does not start.
        Refuses = "refuses",
        /// Cannot be predicted.
        Unknown = "unknown",
    }
}

/// A directory's classification, and what a broker does with it at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Judgement {
    pub class: Class,
    pub at_start: AtStart,
    /// The id that the metadata expects: the current id of the topic with this name, or the assigned directory.
    pub wanted: Option<Uuid>,
}

/// A replica that should be in a log directory and is not.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase")]
pub struct Missing {
    pub topic: String,
    pub topic_id: Uuid,
    pub partition: i32,
    /// The directory that it is assigned to; may be a reserved id.
    pub directory: Uuid,
    /// Whether and how its records are recovered.
    pub refill: Refill,
    /// Whether a future replica replaces it at the next start.
    pub copy: bool,
    /// A `-stray` or `-delete` directory that still has its data.
    #[serde(skip)]
    pub aside: Option<(PathBuf, Suffix)>,
}

/// Replicas assigned to a registered directory that is not among those given.
#[derive(Debug, Default)]
pub(super) struct Elsewhere {
    pub(super) count: u64,
    /// The first few partitions with no other complete replica.
    pub(super) last_copies: Vec<String>,
}

/// What a node's log directories hold and lack.
#[derive(Debug, Default)]
pub(super) struct Judged {
    /// Indexed by log directory, then by partition directory.
    pub(super) folders: Vec<Vec<Judgement>>,
    pub(super) missing: Vec<Missing>,
    pub(super) elsewhere: BTreeMap<Uuid, Elsewhere>,
    pub(super) last_copies: Vec<(Uuid, i32)>,
}

/// Checks the log directories of one node.
pub(super) fn judge(node: Option<i32>, dirs: &[&LogDir], known: Option<&Known>) -> Judged {
    let image = known.map(|known| known.state.image()).zip(node);
    let all = dirs.iter().map(|dir| {
        let judged = |found: &Found| match image {
            Some((image, node)) => one(found, dir.id(), image, node),
            None => alone(found).unwrap_or(UNJUDGED),
        };
        dir.folders.iter().map(judged).collect()
    });
    let mut judged = Judged { folders: all.collect(), ..Judged::default() };
    judged.fail_directories();
    judged.mark_duplicates(dirs);
    if let Some((image, node)) = image
        && image.cluster().brokers().contains_key(&node)
    {
        judged.find_missing(image, node, dirs);
    }
    judged
}

const fn plain(class: Class, at_start: AtStart) -> Judgement {
    Judgement { class, at_start, wanted: None }
}

const UNJUDGED: Judgement = plain(Class::Unjudged, AtStart::Unknown);

/// Classifies a directory without the metadata, if possible.
fn alone(found: &Found) -> Option<Judgement> {
    let (class, at_start) = match (&found.topic_id, found.suffix) {
        (TopicId::Unread(_), _) => (Class::Unread, AtStart::Unknown),
        // Kafka: UnifiedLog.initializePartitionMetadata reads the file in every kind of directory. An empty file stops
        // the broker.
        (TopicId::Bad(why), _) if **why == *EMPTY => (Class::BadTopicId, AtStart::Refuses),
        (TopicId::Bad(_), _) => (Class::BadTopicId, AtStart::FailsDirectory),
        (_, Some(Suffix::Stray)) => (Class::Stray, AtStart::Leaves),
        (_, Some(Suffix::Delete)) => (Class::Delete, AtStart::Deletes),
        // Kafka: BrokerMetadataPublisher.initializeManagers treats a log without a topic id as a stray.
        (TopicId::Missing, Some(Suffix::Future)) => (Class::Future, AtStart::PutsAside),
        (TopicId::Missing, None) => (Class::NoTopicId, AtStart::PutsAside),
        (TopicId::Of(_), _) => return None,
    };
    Some(plain(class, at_start))
}

fn one(found: &Found, directory: Option<Uuid>, image: &Image, node: i32) -> Judgement {
    let named = || image.topics().by_name(found.topic()).map(|topic| topic.id());
    if let Some(mut judged) = alone(found) {
        if judged.class == Class::NoTopicId {
            judged.wanted = named();
        }
        return judged;
    }
    let TopicId::Of(id) = found.topic_id else {
        return UNJUDGED;
    };
    let is_future = found.suffix == Some(Suffix::Future);
    // Kafka: LogManager.isStrayReplica uses the topic id, not the name.
    let stray = |class, wanted| Judgement {
        class: if is_future { Class::Future } else { class },
        at_start: AtStart::PutsAside,
        wanted,
    };
    let Some(topic) = image.topics().by_id(id) else {
        return match named() {
            Some(now) => stray(Class::Recreated, Some(now)),
            None => stray(Class::UnknownTopic, None),
        };
    };
    let Some(partition) = topic.partition(found.partition) else {
        return stray(Class::UnknownPartition, None);
    };
    let view = image.partition(partition);
    let Some(assigned) = directory_of(&view, node) else {
        return stray(Class::NotAReplica, None);
    };
    let here = directory == Some(assigned);
    if is_future {
        let at_start = if here { AtStart::TakesOver } else { AtStart::GoesOn };
        return plain(Class::Future, at_start);
    }
    if **topic.name() != *found.topic() {
        return plain(Class::Misnamed, AtStart::Opens);
    }
    if here || assigned.is_reserved() || directory.is_none() {
        return plain(Class::Right, AtStart::Opens);
    }
    Judgement { wanted: Some(assigned), ..plain(Class::WrongDirectory, AtStart::Opens) }
}

/// The directory of the broker's replica; `None` if it has no replica.
fn directory_of(view: &PartitionView<'_>, node: i32) -> Option<Uuid> {
    let mut replicas = view.replicas.iter().zip(view.directories.iter());
    replicas.find(|(id, _)| *id == node).map(|(_, dir)| dir)
}

impl Judged {
    /// A partition directory that cannot be opened fails its whole log directory.
    // Kafka: LogDirFailureChannel, ReplicaManager.handleLogDirFailure.
    fn fail_directories(&mut self) {
        for all in &mut self.folders {
            let fails = |judged: &Judgement| judged.at_start == AtStart::FailsDirectory;
            if all.iter().any(fails) {
                all.iter_mut().for_each(|judged| judged.at_start = AtStart::FailsDirectory);
            }
        }
    }

    /// Finds partitions that several directories claim.
    // Kafka: LogManager.loadLog throws an IllegalStateException at the second.
    fn mark_duplicates(&mut self, dirs: &[&LogDir]) {
        let mut seen: HashMap<_, &mut Judgement> = HashMap::new();
        for (dir, all) in dirs.iter().zip(&mut self.folders) {
            for (found, judged) in dir.folders.iter().zip(all) {
                let opened = matches!(judged.at_start, AtStart::Opens | AtStart::TakesOver | AtStart::GoesOn);
                if !opened {
                    continue;
                }
                let key = (found.topic(), found.partition, found.suffix);
                let mark = |judged: &mut Judgement| {
                    judged.class = Class::Duplicate;
                    judged.at_start = AtStart::Refuses;
                };
                if let Some(first) = seen.get_mut(&key) {
                    mark(first);
                    mark(judged);
                } else {
                    seen.insert(key, judged);
                }
            }
        }
    }

    /// Finds the replicas without a directory, in one pass over all partitions.
    fn find_missing(&mut self, image: &Image, node: i32, dirs: &[&LogDir]) {
        /// The maximum number of last copies listed per directory.
        const NAMED: usize = 5;
        let (mut present, mut named, mut copies) = (HashSet::new(), HashSet::new(), HashSet::new());
        let mut aside = HashMap::new();
        let folders = dirs.iter().zip(&self.folders);
        let folders = folders.flat_map(|(dir, all)| dir.folders.iter().zip(all).map(move |(f, j)| (dir, f, j)));
        for (dir, found, judged) in folders {
            match (&found.topic_id, judged.class) {
                (TopicId::Of(id), Class::Stray | Class::Delete) => {
                    let suffix = found.suffix.unwrap_or(Suffix::Stray);
                    aside.insert((*id, found.partition), (dir.path.join(&*found.name), suffix));
                }
                (TopicId::Of(id), Class::Right | Class::WrongDirectory | Class::Duplicate) => {
                    present.insert((*id, found.partition));
                }
                (TopicId::Of(id), Class::Future) if judged.at_start == AtStart::TakesOver => {
                    copies.insert((*id, found.partition));
                }
                // Counts as present by name; its problem is reported separately.
                (_, Class::NoTopicId | Class::BadTopicId | Class::Unread) => {
                    named.insert((found.topic(), found.partition));
                }
                _ => {}
            }
        }
        let here: Vec<Uuid> = dirs.iter().filter_map(|dir| dir.id()).collect();
        let registered = registered(image, node);
        let restart = Restart::of(image, node, dirs);
        // A topic named like the metadata log never gets its directory.
        for topic in image.topics().iter().filter(|topic| **topic.name() != *METADATA) {
            for partition in topic.partitions() {
                let view = image.partition(partition);
                let Some(directory) = directory_of(&view, node) else {
                    continue;
                };
                let key = (topic.id(), partition.id());
                if present.contains(&key) || named.contains(&(&**topic.name(), partition.id())) {
                    continue;
                }
                let refill = restart.refill(topic, &view);
                if refill == Refill::Lost && view.replicas.len() > 1 && !copies.contains(&key) {
                    self.last_copies.push(key);
                }
                if !here.contains(&directory) && registered.contains(&directory) {
                    let elsewhere = self.elsewhere.entry(directory).or_default();
                    elsewhere.count = elsewhere.count.saturating_add(1);
                    if elsewhere.last_copies.len() < NAMED && refill == Refill::Lost {
                        elsewhere.last_copies.push(format!("{}-{}", topic.name(), partition.id()));
                    }
                    continue;
                }
                self.missing.push(Missing {
                    topic: topic.name().to_string(),
                    topic_id: topic.id(),
                    partition: partition.id(),
                    directory,
                    refill,
                    copy: copies.contains(&key),
                    aside: aside.get(&key).cloned(),
                });
            }
        }
        self.missing.sort_by(|a, b| (&a.topic, a.partition).cmp(&(&b.topic, b.partition)));
    }
}

/// The directories that a broker registered.
pub fn registered(image: &Image, node: i32) -> Vec<Uuid> {
    let broker = image.cluster().brokers().get(&node);
    let view = broker.and_then(|broker| image.broker(broker));
    view.map_or_else(Vec::new, |view| view.log_dirs.iter().collect())
}
