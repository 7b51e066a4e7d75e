//! Each directory of a node's log directories against the metadata, and the replicas that have none.
//!
//! Follows what a broker does at its start: `LogManager.loadLog` with the stray rule of
//! `BrokerMetadataPublisher`, then `recoverAbandonedFutureLogs`, then `ReplicaManager`, which makes what is
//! missing.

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
use std::sync::Arc;

named! {
    /// What a directory is.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
    pub enum Class {
        /// A replica that belongs here.
        Right = "right",
        /// A replica of this broker that the metadata has in another of its directories.
        WrongDirectory = "wrong-directory",
        /// One of several directories of one partition.
        Duplicate = "duplicate",
        /// Its name is that of another topic than its topic id.
        Misnamed = "misnamed",
        /// Of an older topic of the name: the topic was deleted and created anew.
        Recreated = "recreated",
        /// Of a topic that the metadata does not have.
        UnknownTopic = "unknown-topic",
        /// Of a partition that its topic does not have.
        UnknownPartition = "unknown-partition",
        /// Of a partition that has its replicas on other brokers.
        NotAReplica = "not-a-replica",
        /// Without a `partition.metadata`.
        NoTopicId = "no-topic-id",
        /// With a `partition.metadata` that does not read.
        BadTopicId = "bad-topic-id",
        /// A link, or a directory that may not be read.
        Unread = "unread",
        /// A copy in the making, for a move between disks.
        Future = "future",
        /// Put aside by a broker.
        Stray = "stray",
        Delete = "delete",
        /// There is no metadata to hold it against, or its node is not known.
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
        /// Makes this copy the replica.
        TakesOver = "takes-over",
        /// Goes on copying into it.
        GoesOn = "goes-on-copying",
        /// Takes its whole log dir for failed.
        FailsDirectory = "fails-directory",
        /// Does not start.
        Refuses = "refuses",
        /// Nothing can be told.
        Unknown = "unknown",
    }
}

/// What a directory is and what becomes of it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Judgement {
    pub class: Class,
    /// What a broker does with it.
    pub at_start: AtStart,
    /// What the metadata has instead: the topic id that the name has now, or the directory that the
    /// replica is assigned to.
    pub wanted: Option<Uuid>,
}

/// A replica that should be in a log directory and is not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Missing {
    pub topic: Arc<str>,
    pub topic_id: Uuid,
    pub partition: i32,
    /// The directory that it is assigned to; may be a reserved id.
    pub directory: Uuid,
    /// What becomes of its records.
    pub refill: Refill,
    /// Whether a copy in the making takes its place at the next start.
    pub copy: bool,
    /// The directory that still has its data, put aside or about to be deleted.
    pub aside: Option<(PathBuf, Suffix)>,
}

/// Replicas that are assigned to a registered directory which is none of these.
#[derive(Debug, Default)]
pub(super) struct Elsewhere {
    pub(super) count: u64,
    /// The first of those whose records nobody else has.
    pub(super) last_copies: Vec<String>,
}

/// What a node's log directories hold and lack.
#[derive(Debug, Default)]
pub(super) struct Judged {
    /// Of each directory of each log directory, in their order.
    pub(super) folders: Vec<Vec<Judgement>>,
    pub(super) missing: Vec<Missing>,
    pub(super) elsewhere: BTreeMap<Uuid, Elsewhere>,
}

/// Judges the log directories of one node.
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

/// What can be said of a directory by itself.
fn alone(found: &Found) -> Option<Judgement> {
    let (class, at_start) = match (&found.topic_id, found.suffix) {
        (TopicId::Unread(_), _) => (Class::Unread, AtStart::Unknown),
        // Kafka: UnifiedLog.initializePartitionMetadata reads it whatever the directory is.
        // At an empty one it stops altogether.
        (TopicId::Bad(why), _) if **why == *EMPTY => (Class::BadTopicId, AtStart::Refuses),
        (TopicId::Bad(_), _) => (Class::BadTopicId, AtStart::FailsDirectory),
        (_, Some(Suffix::Stray)) => (Class::Stray, AtStart::Leaves),
        (_, Some(Suffix::Delete)) => (Class::Delete, AtStart::Deletes),
        // Kafka: BrokerMetadataPublisher.initializeManagers takes a log without a topic id for stray.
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

/// The directory that a broker has a replica in; none when it has no replica.
fn directory_of(view: &PartitionView<'_>, node: i32) -> Option<Uuid> {
    let mut replicas = view.replicas.iter().zip(view.directories.iter());
    replicas.find(|(id, _)| *id == node).map(|(_, dir)| dir)
}

impl Judged {
    /// One directory that cannot be opened takes its whole log directory with it.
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

    /// Goes through all partitions once.
    fn find_missing(&mut self, image: &Image, node: i32, dirs: &[&LogDir]) {
        /// As many are named.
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
                // It is there by its name, and has a problem of its own.
                (_, Class::NoTopicId | Class::BadTopicId | Class::Unread) => {
                    named.insert((found.topic(), found.partition));
                }
                _ => {}
            }
        }
        let here: Vec<Uuid> = dirs.iter().filter_map(|dir| dir.id()).collect();
        let registered = registered(image, node);
        let restart = Restart::of(image, node, dirs);
        // A topic with the name of the metadata log never gets the directory that it wants.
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
                if !here.contains(&directory) && registered.contains(&directory) {
                    let elsewhere = self.elsewhere.entry(directory).or_default();
                    elsewhere.count = elsewhere.count.saturating_add(1);
                    if elsewhere.last_copies.len() < NAMED && restart.refill(topic, &view) == Refill::Lost {
                        elsewhere.last_copies.push(format!("{}-{}", topic.name(), partition.id()));
                    }
                    continue;
                }
                // It may be where nobody looked.
                if dirs.iter().any(|dir| dir.is_closed) {
                    continue;
                }
                self.missing.push(Missing {
                    topic: topic.name().clone(),
                    topic_id: topic.id(),
                    partition: partition.id(),
                    directory,
                    refill: restart.refill(topic, &view),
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
