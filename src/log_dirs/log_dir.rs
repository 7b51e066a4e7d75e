//! Reads a log directory's identity and partition directories from disk, without consulting the metadata.

use super::name::{FolderName, Suffix};
use crate::error::{Denied, Error, Result};
use crate::ids::Uuid;
use crate::log::{METADATA_FOLDER, MetaProperties, Options, PartitionMetadata, Unread, offset_in};
use crate::source::{Entry, EntryKind, Files};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// Files and directories that only a log directory has.
// Kafka: MetaPropertiesEnsemble, LogManager, ReplicaManager, CleanShutdownFileHandler.
const OF_LOG_DIRS: [&str; 7] = [
    "meta.properties",
    "__cluster_metadata-0",
    "recovery-point-offset-checkpoint",
    "log-start-offset-checkpoint",
    "replication-offset-checkpoint",
    "cleaner-offset-checkpoint",
    ".kafka_cleanshutdown",
];

/// Files that only the directory of a partition has.
const OF_PARTITIONS: [&str; 2] = ["partition.metadata", "leader-epoch-checkpoint"];

/// The maximum search depth for log directories, on disk and in an archive. The same as for metadata.
const DEPTH: (u32, u32) = (3, 32);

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
    /// Whether access was denied, so that its contents are unknown.
    pub is_closed: bool,
    /// The partitions that the broker last had here, by its offset files.
    pub listed: BTreeSet<(String, i32)>,
    /// Offset files that Kafka cannot parse.
    pub malformed: Vec<&'static str>,
}

impl LogDir {
    /// Reads a log directory. Symlinks in it are reported, not followed.
    ///
    /// # Errors
    /// If it cannot be listed, or is a partition directory.
    pub fn read(path: &Path, options: &Options) -> Result<Self> {
        let storage = options.storage(path)?;
        let entries = storage.entries(path).map_err(|e| Error::io(e, path))?;
        if is_partition(&entries) {
            let words = "this is the directory of a partition; give the log directory that it is in";
            return Err(Error::io(std::io::Error::other(words), path));
        }
        let mut dir = Self {
            path: path.into(),
            identity: identity(&storage, &path.join("meta.properties")),
            folders: Vec::new(),
            unexpected: Vec::new(),
            misnamed: Vec::new(),
            metadata: None,
            clean_shutdown: clean_shutdown(&storage, path),
            is_closed: false,
            listed: BTreeSet::new(),
            malformed: Vec::new(),
        };
        for name in ["replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint"]
        {
            const LIMIT: u64 = 4 << 20;
            let file = Some(path.join(name)).filter(|file| !is_link(&storage, file) && storage.is_file(file));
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
            dir.add(entry, looked.topic_id);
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

    /// A placeholder for a log directory to which access was denied.
    pub fn closed(path: &Path, denied: &Denied) -> Self {
        Self {
            path: path.into(),
            identity: Err(NoIdentity::Unread(denied.to_string())),
            folders: Vec::new(),
            unexpected: Vec::new(),
            misnamed: Vec::new(),
            metadata: None,
            clean_shutdown: None,
            is_closed: true,
            listed: BTreeSet::new(),
            malformed: Vec::new(),
        }
    }

    fn add(&mut self, entry: Entry, topic_id: Option<TopicId>) {
        let Some(name) = entry.path.file_name() else {
            return;
        };
        let name = name.to_string_lossy();
        match FolderName::parse(&name) {
            FolderName::Partition { topic, partition, suffix } => {
                // Gone since the listing: a running node renames and deletes directories.
                let Some(topic_id) = topic_id else { return };
                self.folders.push(Found { topic: topic.len(), partition, suffix, topic_id, name: name.into() });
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

/// Whether the path is a symlink, which could point anywhere.
fn is_link(storage: &Files, path: &Path) -> bool {
    let metadata = matches!(storage, Files::Disk).then(|| path.symlink_metadata());
    metadata.is_some_and(|read| read.is_ok_and(|m| m.is_symlink()))
}

const LINKED: &str = "it is a link, and links are not followed";

fn identity(storage: &Files, path: &Path) -> std::result::Result<Option<MetaProperties>, NoIdentity> {
    if is_link(storage, path) {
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
    if is_link(storage, &path) {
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
    if is_link(storage, &path) {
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

fn has(entries: &[Entry], names: &[&str]) -> bool {
    let mut all = entries.iter().filter_map(|entry| entry.path.file_name());
    all.any(|name| names.iter().any(|other| name == *other))
}

fn is_partition(entries: &[Entry]) -> bool {
    has(entries, &OF_PARTITIONS) && !has(entries, &OF_LOG_DIRS)
}

/// Finds the log directories at or below a path, sorted by name. An empty directory counts as an unformatted log
/// directory.
///
/// # Errors
/// If the path cannot be listed, or has subdirectories but no log or partition directory.
pub fn log_dirs(path: &Path, options: &Options) -> Result<Vec<PathBuf>> {
    let storage = options.storage(path)?;
    let mut found = Vec::new();
    let below = look(&storage, path, 0, &mut found).map_err(|e| Error::io(e, path))?;
    if below == Below::Other && !found.is_empty() {
        return Ok(found);
    }
    let entries = storage.entries(path).map_err(|e| Error::io(e, path))?;
    let folders = entries.iter().filter(|entry| matches!(entry.kind, EntryKind::Folder | EntryKind::Link));
    let names = folders.filter_map(|entry| Some(entry.path.file_name()?.to_string_lossy()));
    let names: Vec<_> = names.filter(|name| name != "lost+found").collect();
    let is_strange = names.iter().all(|name| FolderName::parse(name) == FolderName::Unexpected);
    if below == Below::Other && is_strange && !names.is_empty() {
        let words = "found no log directory here or below; a log directory has a meta.properties and partition \
                     directories";
        return Err(Error::io(std::io::Error::other(words), path));
    }
    Ok(vec![path.into()])
}

/// What a directory turned out to be.
#[derive(PartialEq, Eq)]
enum Below {
    /// A partition directory, so its parent is a log directory.
    Partition,
    Other,
}

fn look(storage: &Files, folder: &Path, depth: u32, found: &mut Vec<PathBuf>) -> std::io::Result<Below> {
    let mut entries = storage.entries(folder)?;
    if has(&entries, &OF_LOG_DIRS) {
        found.push(folder.into());
        return Ok(Below::Other);
    }
    if has(&entries, &OF_PARTITIONS) {
        // A renamed copy of the metadata does not make its parent a log directory.
        let is_copy = has(&entries, &["quorum-state"]) && !folder.ends_with(METADATA_FOLDER);
        return Ok(if is_copy { Below::Other } else { Below::Partition });
    }
    if depth == if storage.archive().is_some() { DEPTH.1 } else { DEPTH.0 } {
        return Ok(Below::Other);
    }
    entries.retain(|entry| entry.kind == EntryKind::Folder);
    entries.sort_by(|a, b| a.path.cmp(&b.path));
    let before = found.len();
    for entry in entries {
        match look(storage, &entry.path, depth.saturating_add(1), found) {
            Ok(Below::Other) => {}
            Ok(Below::Partition) => {
                // A log directory that lost its own files.
                found.truncate(before);
                found.push(folder.into());
                break;
            }
            // Possibly a log directory: keep it, so that reading it reports the error. Every disk has a lost+found.
            Err(_) if entry.path.file_name().is_none_or(|name| name != "lost+found") => {
                found.push(entry.path);
            }
            Err(_) => {}
        }
    }
    Ok(Below::Other)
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
