//! Reads a log directory's identity and partition directories from disk, without consulting the metadata.

use super::name::{FolderName, Suffix};
use crate::error::{Error, Result};
use crate::ids::{Epoch, Uuid};
use crate::log::{LeaderEpochs, MetaProperties, Options, PartitionMetadata, Unread, offset_in};
use crate::source::{Entry, EntryKind, Files};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The topic id from a directory's `partition.metadata`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TopicId {
    Of(Uuid),
    /// There is no such file.
    Missing,
    /// The file cannot be parsed, for the given reason.
    Bad(Box<str>),
    /// The directory was not read, for the given reason.
    Unread(Box<str>),
}

/// Why the `meta.properties` of a log directory is unavailable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NoIdentity {
    /// It was not read, which does not affect Kafka.
    Unread(String),
    /// It is invalid, for Kafka too.
    Bad(String),
}

/// A partition directory on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub name: Box<str>,
    topic: usize,
    /// Parsed from the name.
    pub partition: i32,
    /// Parsed from the name.
    pub suffix: Option<Suffix>,
    pub topic_id: TopicId,
    /// The last leader epoch in its `leader-epoch-checkpoint`.
    pub leader_epoch: Option<Epoch>,
}

impl Found {
    /// The topic part of the name.
    pub fn topic(&self) -> &str {
        self.name.get(..self.topic).unwrap_or_default()
    }
}

#[derive(Clone, Debug)]
pub struct LogDir {
    pub path: Arc<Path>,
    /// Its `meta.properties`; `Ok(None)` if the file is absent.
    pub identity: std::result::Result<Option<MetaProperties>, NoIdentity>,
    /// Directories of partitions, by topic and number.
    pub folders: Vec<Found>,
    /// Directories that Kafka would not create here.
    pub unexpected: Vec<Box<str>>,
    /// Files whose names lack the offset that Kafka expects: the first in each partition directory.
    pub misnamed: Vec<PathBuf>,
    /// The metadata log, when it is here.
    pub metadata: Option<PathBuf>,
    /// The broker epoch from `.kafka_cleanshutdown`, if the last shutdown was clean and the release records the epoch.
    pub clean_shutdown: Option<i64>,
    /// The partitions that the broker last had here, by its offset files.
    pub listed: BTreeSet<(String, i32)>,
    /// Offset files that Kafka cannot parse.
    pub malformed: Vec<&'static str>,
}

impl LogDir {
    /// Reads a log directory. Symlinks in it are reported, not followed.
    ///
    /// # Errors
    /// If it cannot be listed.
    pub fn read(path: &Path, options: &Options) -> Result<Self> {
        let storage = options.storage(path)?;
        let entries = storage.entries(path).map_err(|e| Error::io(e, path))?;
        let mut dir = Self {
            path: path.into(),
            identity: identity(&storage, &path.join("meta.properties")),
            folders: Vec::new(),
            unexpected: Vec::new(),
            misnamed: Vec::new(),
            metadata: None,
            clean_shutdown: clean_shutdown(&storage, path),
            listed: BTreeSet::new(),
            malformed: Vec::new(),
        };
        for name in ["replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint"]
        {
            const LIMIT: u64 = 4 << 20;
            let file = Some(path.join(name)).filter(|file| !storage.is_link(file) && storage.is_file(file));
            let read =
                file.and_then(|file| storage.head(&file, LIMIT).ok()).filter(|(bytes, _)| (bytes.len() as u64) < LIMIT);
            match read.map(|(bytes, _)| listed(&String::from_utf8_lossy(&bytes))) {
                Some(Some(listed)) => dir.listed.extend(listed),
                Some(None) => dir.malformed.push(name),
                None => {}
            }
        }
        for (entry, looked) in looked_into(&storage, entries) {
            dir.misnamed.extend(looked.misnamed);
            dir.add(entry, looked.topic_id, looked.leader_epoch);
        }
        dir.misnamed.sort();
        dir.folders.sort_by(|a, b| {
            let key = |f: &Found| (f.partition, f.suffix);
            let topics = a.topic().cmp(b.topic());
            topics.then_with(|| key(a).cmp(&key(b)).then_with(|| a.name.cmp(&b.name)))
        });
        dir.unexpected.sort();
        Ok(dir)
    }

    fn add(&mut self, entry: Entry, topic_id: Option<TopicId>, leader_epoch: Option<Epoch>) {
        let Some(name) = entry.path.file_name() else {
            return;
        };
        let name = name.to_string_lossy();
        match FolderName::parse(&name) {
            FolderName::Partition { topic, partition, suffix } => {
                // Gone since the listing: a running node renames and deletes directories.
                let Some(topic_id) = topic_id else { return };
                self.folders.push(Found {
                    topic: topic.len(),
                    partition,
                    suffix,
                    topic_id,
                    leader_epoch,
                    name: name.into(),
                });
            }
            FolderName::Metadata => self.metadata = Some(entry.path),
            // A symlink may point to a file, so report only real directories.
            FolderName::Unexpected if entry.kind == EntryKind::Folder => {
                self.unexpected.push(name.into());
            }
            FolderName::Unexpected | FolderName::IgnoredFile => {}
        }
    }

    /// Its directory id, when it has one.
    pub fn id(&self) -> Option<Uuid> {
        self.properties()?.directory_id
    }

    /// The node id in its `meta.properties`.
    pub fn node(&self) -> Option<i32> {
        self.properties()?.node_id.map(|id| id.0)
    }

    /// Its `meta.properties`, if present and valid.
    pub fn properties(&self) -> Option<&MetaProperties> {
        self.identity.as_ref().ok()?.as_ref()
    }
}

const LINKED: &str = "it is a link, and links are not followed";

fn identity(storage: &Files, path: &Path) -> std::result::Result<Option<MetaProperties>, NoIdentity> {
    if storage.is_link(path) {
        return Err(NoIdentity::Unread(LINKED.to_owned()));
    }
    MetaProperties::load(storage, path).map_err(|unread| match unread {
        Unread::Denied(denied) => NoIdentity::Unread(denied.to_string()),
        Unread::Bad(what) => NoIdentity::Bad(what),
    })
}

/// The broker epoch in the clean shutdown file.
// Kafka: CleanShutdownFileHandler.read.
fn clean_shutdown(storage: &Files, log_dir: &Path) -> Option<i64> {
    /// Kafka writes some 30 bytes.
    const LIMIT: u64 = 4096;
    let path = log_dir.join(".kafka_cleanshutdown");
    if storage.is_link(&path) {
        return None;
    }
    let (bytes, _) = storage.head(&path, LIMIT).ok()?;
    let content: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
    content.get("brokerEpoch")?.as_i64()
}

/// What was found in a subdirectory of a log directory.
#[derive(Default)]
struct Looked {
    /// `None` if the directory has disappeared.
    topic_id: Option<TopicId>,
    misnamed: Option<PathBuf>,
    leader_epoch: Option<Epoch>,
}

/// The directories and links of a log directory, with what was found in them.
fn looked_into(storage: &Files, entries: Vec<Entry>) -> Vec<(Entry, Looked)> {
    /// The reads are I/O-bound, and a disk serves several at once.
    const THREADS: usize = 8;
    /// Directories per chunk of work.
    const PART: usize = 500;
    let mut folders: Vec<(Entry, Looked)> = entries
        .into_iter()
        .filter(|entry| matches!(entry.kind, EntryKind::Folder | EntryKind::Link))
        .map(|entry| (entry, Looked::default()))
        .collect();
    let read = |part: &mut [(Entry, Looked)]| {
        for (entry, looked) in part {
            let is_link = entry.kind == EntryKind::Link;
            looked.topic_id = match is_link {
                true => Some(TopicId::Unread(LINKED.into())),
                false => topic_id(storage, &entry.path),
            };
            looked.misnamed = (!is_link).then(|| misnamed(storage, &entry.path)).flatten();
            let epochs = (!is_link).then(|| LeaderEpochs::load(storage, &entry.path).ok().flatten()).flatten();
            looked.leader_epoch = epochs.and_then(|file| Some(file.entries.last()?.0));
        }
    };
    let threads = (folders.len() / PART).min(THREADS);
    let parts = Mutex::new(folders.chunks_mut(PART));
    let next = || {
        let mut parts = parts.lock().unwrap_or_else(PoisonError::into_inner);
        parts.next()
    };
    let work = || {
        while let Some(part) = next() {
            read(part);
        }
    };
    std::thread::scope(|scope| {
        for _ in 0..threads {
            let thread = std::thread::Builder::new().name("folders".to_owned());
            // If spawning fails, the current thread does the work.
            let _ = thread.spawn_scoped(scope, work);
        }
        work();
    });
    folders
}

/// Finds a file in a partition directory whose name stops Kafka.
// Kafka: LogLoader and ProducerStateManager throw NumberFormatException, which terminates the broker.
fn misnamed(storage: &Files, folder: &Path) -> Option<PathBuf> {
    let name = folder.file_name()?.to_string_lossy();
    if !matches!(FolderName::parse(&name), FolderName::Partition { .. }) {
        return None;
    }
    let entries = storage.entries(folder).ok()?;
    let mut files = entries.into_iter().filter(|entry| entry.kind == EntryKind::File);
    let found = files.find(|entry| {
        let name = entry.path.file_name().unwrap_or_default().to_string_lossy();
        matches!(offset_in(&name), Some(Err(())))
    });
    found.map(|entry| entry.path)
}

fn topic_id(storage: &Files, folder: &Path) -> Option<TopicId> {
    let path = folder.join("partition.metadata");
    if storage.is_link(&path) {
        return Some(TopicId::Unread(format!("partition.metadata: {LINKED}").into()));
    }
    Some(match PartitionMetadata::load(storage, &path) {
        Ok(Some(read)) => TopicId::Of(read.topic_id),
        Ok(None) if !storage.is_dir(folder) => return None,
        Ok(None) => TopicId::Missing,
        // The broker may have permissions that this user lacks.
        Err(Unread::Denied(denied)) => TopicId::Unread(denied.to_string().into()),
        Err(Unread::Bad(what)) if storage.head(&path, 1).is_err() => TopicId::Unread(what.into()),
        Err(Unread::Bad(what)) => TopicId::Bad(what.into()),
    })
}

/// The partitions in an offset file; none if it is malformed.
// Kafka: CheckpointFile.CheckpointReadBuffer, which accepts a file that ends before the count.
fn listed(text: &str) -> Option<Vec<(String, i32)>> {
    let mut lines = text.lines();
    if lines.next().is_some_and(|version| version != "0") {
        return None;
    }
    let count: usize = lines.next().unwrap_or("0").parse().ok()?;
    let entries = lines.map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [topic, partition, offset] if offset.parse::<i64>().is_ok() => {
            Some((topic.to_owned(), partition.parse().ok()?))
        }
        _ => None,
    });
    entries.collect::<Option<Vec<_>>>().filter(|entries| entries.len() == count)
}
