//! Reads a log directory's identity and partition directories from disk, without consulting the metadata.

use super::dir_name::{DirName, DirSuffix};
use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Uuid};
use crate::log::{LeaderEpochs, LogOptions, MetaProperties, PartitionMetadata, SideFileError, parse_log_file_offset};
use crate::source::{DirEntry, EntryKind, Files};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The topic id from a directory's `partition.metadata`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TopicIdFile {
    Valid(Uuid),
    /// There is no such file.
    Missing,
    /// The file cannot be parsed, for the given reason.
    Malformed(Box<str>),
    /// The directory was not read, for the given reason.
    Unread(Box<str>),
}

/// Why the `meta.properties` of a log directory is unavailable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IdentityError {
    /// It was not read, which does not affect Kafka.
    Unread(String),
    /// It is invalid, for Kafka too.
    Malformed(String),
}

/// A partition directory on disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionDir {
    pub name: Box<str>,
    topic: usize,
    /// Parsed from the name.
    pub partition: i32,
    /// Parsed from the name.
    pub suffix: Option<DirSuffix>,
    pub topic_id: TopicIdFile,
    /// The last leader epoch in its `leader-epoch-checkpoint`.
    pub leader_epoch: Option<Epoch>,
}

impl PartitionDir {
    /// The topic part of the name.
    pub(crate) fn topic(&self) -> &str {
        self.name.get(..self.topic).unwrap_or_default()
    }
}

#[derive(Clone, Debug)]
pub struct LogDir {
    pub path: Arc<Path>,
    /// Its `meta.properties`; `Ok(None)` if the file is absent.
    pub identity: std::result::Result<Option<MetaProperties>, IdentityError>,
    /// Directories of partitions, by topic and number.
    pub partitions: Vec<PartitionDir>,
    /// Directories that Kafka would not create here.
    pub unexpected_dirs: Vec<Box<str>>,
    /// Files whose names lack the offset that Kafka expects: the first in each partition directory.
    pub misnamed_files: Vec<PathBuf>,
    /// The metadata log, when it is here.
    pub metadata_dir: Option<PathBuf>,
    /// The broker epoch from `.kafka_cleanshutdown`, if the last shutdown was clean and the release records the epoch.
    pub clean_shutdown: Option<i64>,
    /// The partitions that the broker last had here, by its offset files.
    pub checkpointed: BTreeSet<(String, i32)>,
    /// Offset files that Kafka cannot parse.
    pub malformed_checkpoints: Vec<&'static str>,
}

impl LogDir {
    /// Reads a log directory. Symlinks in it are reported, not followed.
    ///
    /// # Errors
    /// If it cannot be listed.
    pub(crate) fn read(path: &Path, options: &LogOptions) -> Result<Self> {
        let storage = options.storage(path)?;
        let entries = storage.entries(path).map_err(|e| Error::io(e, path))?;
        let mut dir = Self {
            path: path.into(),
            identity: read_identity(&storage, &path.join("meta.properties")),
            partitions: Vec::new(),
            unexpected_dirs: Vec::new(),
            misnamed_files: Vec::new(),
            metadata_dir: None,
            clean_shutdown: read_clean_shutdown(&storage, path),
            checkpointed: BTreeSet::new(),
            malformed_checkpoints: Vec::new(),
        };
        for name in ["replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint"]
        {
            const MAX_BYTES: u64 = 4 << 20;
            let file = Some(path.join(name)).filter(|file| !storage.is_link(file) && storage.is_file(file));
            let read = file
                .and_then(|file| storage.head(&file, MAX_BYTES).ok())
                .filter(|(bytes, _)| (bytes.len() as u64) < MAX_BYTES);
            match read.map(|(bytes, _)| parse_offset_checkpoint(&String::from_utf8_lossy(&bytes))) {
                Some(Some(listed)) => dir.checkpointed.extend(listed),
                Some(None) => dir.malformed_checkpoints.push(name),
                None => {}
            }
        }
        for (entry, contents) in read_subdirs(&storage, entries) {
            dir.misnamed_files.extend(contents.misnamed);
            dir.add(entry, contents.topic_id, contents.leader_epoch);
        }
        dir.misnamed_files.sort();
        dir.partitions.sort_by(|a, b| {
            let key = |f: &PartitionDir| (f.partition, f.suffix);
            let topics = a.topic().cmp(b.topic());
            topics.then_with(|| key(a).cmp(&key(b)).then_with(|| a.name.cmp(&b.name)))
        });
        dir.unexpected_dirs.sort();
        Ok(dir)
    }

    fn add(&mut self, entry: DirEntry, topic_id: Option<TopicIdFile>, leader_epoch: Option<Epoch>) {
        let Some(name) = entry.path.file_name() else {
            return;
        };
        let name = name.to_string_lossy();
        match DirName::parse(&name) {
            DirName::Partition { topic, partition, suffix } => {
                // Gone since the listing: a running node renames and deletes directories.
                let Some(topic_id) = topic_id else { return };
                self.partitions.push(PartitionDir {
                    topic: topic.len(),
                    partition,
                    suffix,
                    topic_id,
                    leader_epoch,
                    name: name.into(),
                });
            }
            DirName::Metadata => self.metadata_dir = Some(entry.path),
            // A symlink may point to a file, so report only real directories.
            DirName::Unexpected if entry.kind == EntryKind::Dir => {
                self.unexpected_dirs.push(name.into());
            }
            DirName::Unexpected | DirName::Ignored => {}
        }
    }

    /// Its directory id, when it has one.
    pub(crate) fn directory_id(&self) -> Option<Uuid> {
        self.properties()?.directory_id
    }

    /// The node id in its `meta.properties`.
    pub(crate) fn node_id(&self) -> Option<i32> {
        self.properties()?.node_id.map(|id| id.0)
    }

    /// Its `meta.properties`, if present and valid.
    pub(crate) fn properties(&self) -> Option<&MetaProperties> {
        self.identity.as_ref().ok()?.as_ref()
    }
}

const SYMLINK_REASON: &str = "it is a link, and links are not followed";

fn read_identity(storage: &Files, path: &Path) -> std::result::Result<Option<MetaProperties>, IdentityError> {
    if storage.is_link(path) {
        return Err(IdentityError::Unread(SYMLINK_REASON.to_owned()));
    }
    MetaProperties::load(storage, path).map_err(|unread| match unread {
        SideFileError::Denied(denied) => IdentityError::Unread(denied.to_string()),
        SideFileError::Invalid(reason) => IdentityError::Malformed(reason),
    })
}

/// The broker epoch in the clean shutdown file.
// Kafka: CleanShutdownFileHandler.read.
fn read_clean_shutdown(storage: &Files, log_dir: &Path) -> Option<i64> {
    /// Kafka writes some 30 bytes.
    const MAX_BYTES: u64 = 4096;
    let path = log_dir.join(".kafka_cleanshutdown");
    if storage.is_link(&path) {
        return None;
    }
    let (bytes, _) = storage.head(&path, MAX_BYTES).ok()?;
    let content: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
    content.get("brokerEpoch")?.as_i64()
}

/// What was found in a subdirectory of a log directory.
#[derive(Default)]
struct DirContents {
    /// `None` if the directory has disappeared.
    topic_id: Option<TopicIdFile>,
    misnamed: Option<PathBuf>,
    leader_epoch: Option<Epoch>,
}

/// The directories and links of a log directory, with what was found in them.
fn read_subdirs(storage: &Files, entries: Vec<DirEntry>) -> Vec<(DirEntry, DirContents)> {
    /// The reads are I/O-bound, and a disk serves several at once.
    const MAX_THREADS: usize = 8;
    /// Directories per chunk of work.
    const CHUNK_SIZE: usize = 500;
    let mut dirs: Vec<(DirEntry, DirContents)> = entries
        .into_iter()
        .filter(|entry| matches!(entry.kind, EntryKind::Dir | EntryKind::Link))
        .map(|entry| (entry, DirContents::default()))
        .collect();
    let read = |chunk: &mut [(DirEntry, DirContents)]| {
        for (entry, contents) in chunk {
            let is_link = entry.kind == EntryKind::Link;
            contents.topic_id = match is_link {
                true => Some(TopicIdFile::Unread(SYMLINK_REASON.into())),
                false => read_topic_id(storage, &entry.path),
            };
            contents.misnamed = (!is_link).then(|| find_misnamed_file(storage, &entry.path)).flatten();
            let epochs = (!is_link).then(|| LeaderEpochs::load(storage, &entry.path).ok().flatten()).flatten();
            contents.leader_epoch = epochs.and_then(|file| Some(file.entries.last()?.0));
        }
    };
    let threads = (dirs.len() / CHUNK_SIZE).min(MAX_THREADS);
    let chunks = Mutex::new(dirs.chunks_mut(CHUNK_SIZE));
    let next = || {
        let mut chunks = chunks.lock().unwrap_or_else(PoisonError::into_inner);
        chunks.next()
    };
    let work = || {
        while let Some(chunk) = next() {
            read(chunk);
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
    dirs
}

/// Finds a file in a partition directory whose name stops Kafka.
// Kafka: LogLoader and ProducerStateManager throw NumberFormatException, which terminates the broker.
fn find_misnamed_file(storage: &Files, dir: &Path) -> Option<PathBuf> {
    let name = dir.file_name()?.to_string_lossy();
    if !matches!(DirName::parse(&name), DirName::Partition { .. }) {
        return None;
    }
    let entries = storage.entries(dir).ok()?;
    let mut files = entries.into_iter().filter(|entry| entry.kind == EntryKind::File);
    let found = files.find(|entry| {
        let name = entry.path.file_name().unwrap_or_default().to_string_lossy();
        matches!(parse_log_file_offset(&name), Some(Err(())))
    });
    found.map(|entry| entry.path)
}

fn read_topic_id(storage: &Files, dir: &Path) -> Option<TopicIdFile> {
    let path = dir.join("partition.metadata");
    if storage.is_link(&path) {
        return Some(TopicIdFile::Unread(format!("partition.metadata: {SYMLINK_REASON}").into()));
    }
    Some(match PartitionMetadata::load(storage, &path) {
        Ok(Some(read)) => TopicIdFile::Valid(read.topic_id),
        Ok(None) if !storage.is_dir(dir) => return None,
        Ok(None) => TopicIdFile::Missing,
        // The broker may have permissions that this user lacks.
        Err(SideFileError::Denied(denied)) => TopicIdFile::Unread(denied.to_string().into()),
        Err(SideFileError::Invalid(reason)) if storage.head(&path, 1).is_err() => TopicIdFile::Unread(reason.into()),
        Err(SideFileError::Invalid(reason)) => TopicIdFile::Malformed(reason.into()),
    })
}

/// The partitions in an offset file; none if it is malformed.
// Kafka: CheckpointFile.CheckpointReadBuffer, which accepts a file that ends before the count.
fn parse_offset_checkpoint(text: &str) -> Option<Vec<(String, i32)>> {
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
