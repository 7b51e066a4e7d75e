//! Reads a log directory's identity and partition directories from disk, without consulting the
//! metadata.

use super::dir_name::{DirName, DirSuffix};
use super::ownership::{WrongOwner, find_kafka_user};
use super::partition_summary::PartitionSummary;
use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::log::{
    BACKUP_DIR_PREFIX, BUNDLED_PARTITIONS_DIR, BUNDLED_PARTITIONS_FILE, LeaderEpochs, LogOptions,
    MetaProperties, PartitionMetadata, SideFileError, file_name, parse_log_file_offset,
};
use crate::source::{DirEntry, EntryKind, FilePermissions, Storage};
use rayon::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The offset files that a broker reads when it loads a log directory.
pub(crate) const OFFSET_CHECKPOINTS: [&str; 3] = [
    "replication-offset-checkpoint",
    "recovery-point-offset-checkpoint",
    "log-start-offset-checkpoint",
];

/// The topic id from a directory's `partition.metadata`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum TopicIdFile {
    /// The file has this id.
    Valid(Uuid),
    /// There is no such file.
    #[default]
    Missing,
    /// The file cannot be parsed, for the given reason.
    Malformed(Box<str>),
    /// The directory was not read, for the given reason.
    Unreadable(Box<str>),
    /// In place of the directory there is a link that leads to none.
    BrokenLink,
}

/// Why the `meta.properties` of a log directory is unavailable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MetaPropertiesError {
    /// It was not read, which does not affect Kafka.
    Unreadable(String),
    /// It is invalid, for Kafka too.
    Malformed(String),
}

/// A partition directory. A bundle has it as a line of JSON.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PartitionDir {
    /// Its file name, such as `orders-0`.
    pub name: Box<str>,
    #[serde(skip)]
    topic_len: usize,
    /// Parsed from the name.
    #[serde(skip)]
    pub partition: i32,
    /// Parsed from the name.
    #[serde(skip)]
    pub suffix: Option<DirSuffix>,
    /// What its `partition.metadata` says.
    pub topic_id: TopicIdFile,
    /// The last leader epoch in its `leader-epoch-checkpoint`.
    pub leader_epoch: Option<Epoch>,
    /// Whether that file could be read, but not parsed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_malformed_epochs: bool,
    /// Set if Kafka's user may not write to it, or to its newest segment.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wrong_owner: Option<Box<WrongOwner>>,
    /// The name of a file in it that lacks the offset that Kafka expects.
    pub misnamed_file: Option<Box<str>>,
    /// The base offset of its newest segment or index, and whether that segment has any bytes.
    pub(super) newest_base_and_has_bytes: Option<(Offset, bool)>,
    /// How many segments it has on disk; 0 in a bundle.
    #[serde(skip)]
    segment_count: usize,
    /// Whether its log is known to end before an offset that the broker has checkpointed.
    #[serde(skip)]
    pub ends_before_checkpoint: bool,
    /// Whether the size of its newest segment alone shows that.
    #[serde(skip)]
    pub has_lost_newest_segment: bool,
    /// What its segments show, if they were read. A bundle also records why that failed.
    #[serde(rename = "bundledLog")]
    pub summary: Option<Box<std::result::Result<PartitionSummary, String>>>,
}

impl PartitionDir {
    /// The topic part of the name.
    pub(crate) fn topic(&self) -> &str {
        &self.name[..self.topic_len]
    }

    pub(crate) fn valid_topic_id(&self) -> Option<Uuid> {
        if let TopicIdFile::Valid(id) = self.topic_id { Some(id) } else { None }
    }

    /// Whether it may have messages. Only its newest segment is looked at.
    pub(crate) fn may_have_messages(&self) -> bool {
        self.newest_base_and_has_bytes
            .is_some_and(|(base, has_bytes)| has_bytes || base > Offset(0))
    }

    /// Its partition's entry in one of the offset checkpoints of its log directory.
    pub(crate) fn checkpoint_entry_in(
        &self,
        offsets: &BTreeMap<(String, i32), Offset>,
    ) -> Option<Offset> {
        offsets.get(&(self.topic().to_owned(), self.partition)).copied()
    }

    /// Its summary, if its segments were read with the directory.
    pub(crate) fn loaded_summary(&self) -> Option<&PartitionSummary> {
        self.summary.as_deref()?.as_ref().ok()
    }

    /// Where its log begins and ends, or why that cannot be read.
    pub(crate) fn summarize(
        &self,
        log_dir: &LogDir,
    ) -> std::result::Result<PartitionSummary, String> {
        self.summary.as_deref().cloned().unwrap_or_else(|| {
            PartitionSummary::load(&log_dir.storage, &log_dir.path.join(&*self.name))
        })
    }

    /// Reads the partitions of a bundled log directory from `dir`.
    fn read_bundled(storage: &Storage, dir: &Path) -> Result<Vec<Self>> {
        /// Over a million partitions.
        const MAX_BYTES: u64 = 512 << 20;
        let path = dir.join(BUNDLED_PARTITIONS_FILE);
        let (bytes, _) =
            storage.head_and_size(&path, MAX_BYTES).map_err(|error| Error::io(error, &path))?;
        let complete = |line: serde_json::Result<Self>| {
            let dir = line?;
            let is_plain = |name: &str| !name.contains('/');
            match DirName::parse(&dir.name) {
                DirName::Partition { topic, partition, suffix }
                    if is_plain(&dir.name) && dir.misnamed_file.as_deref().is_none_or(is_plain) =>
                {
                    Ok(Self { topic_len: topic.len(), partition, suffix, ..dir })
                }
                _ => Err(io::Error::other(format!(
                    "{} is not the name of a partition directory",
                    dir.name
                ))),
            }
        };
        let lines = serde_json::Deserializer::from_slice(&bytes).into_iter();
        lines.map(complete).collect::<io::Result<_>>().map_err(|error| Error::io(error, &path))
    }

    /// `None` if it is something else, or is gone since the listing: a running node renames and
    /// deletes directories.
    fn read(
        storage: &Storage,
        entry: &DirEntry,
        kafka_user: Option<FilePermissions>,
    ) -> Option<Self> {
        let name = entry.path.file_name()?.to_string_lossy();
        let DirName::Partition { topic, partition, suffix } = DirName::parse(&name) else {
            return None;
        };
        let mut dir = Self {
            name: name.as_ref().into(),
            topic_len: topic.len(),
            partition,
            suffix,
            topic_id: TopicIdFile::Unreadable(SYMLINK_REASON.into()),
            ..Self::default()
        };
        if entry.kind == EntryKind::Link {
            // An archive cannot show whether a link leads anywhere outside it.
            let is_broken = storage.archive().is_none()
                && storage
                    .list(&entry.path)
                    .is_err_and(|error| error.kind() != io::ErrorKind::PermissionDenied);
            return Some(if is_broken {
                Self { topic_id: TopicIdFile::BrokenLink, ..dir }
            } else {
                dir
            });
        }
        dir.topic_id = read_topic_id(storage, &entry.path)?;
        let epochs = LeaderEpochs::load(storage, &entry.path);
        dir.has_malformed_epochs = matches!(epochs, Err(SideFileError::Invalid(_)))
            && storage.head_and_size(&entry.path.join("leader-epoch-checkpoint"), 1).is_ok();
        dir.leader_epoch = epochs.ok().flatten().and_then(|file| Some(file.entries.last()?.0));
        let mut newest = None;
        for file in storage.entries(&entry.path).unwrap_or_default() {
            let name = file_name(&file.path);
            match parse_log_file_offset(&name) {
                // Kafka: LogLoader and ProducerStateManager throw NumberFormatException, which
                // terminates the broker.
                Some(Err(())) if file.kind == EntryKind::File => {
                    dir.misnamed_file = Some(name.into())
                }
                Some(Ok(base)) if name.ends_with(".log") || name.ends_with(".index") => {
                    dir.segment_count += usize::from(name.ends_with(".log"));
                    newest = newest.max(Some((base, file.path)));
                }
                _ => {}
            }
        }
        let has_bytes = |path: &Path| storage.size(&path.with_extension("log")) > Some(0);
        dir.newest_base_and_has_bytes =
            newest.as_ref().map(|(base, path)| (*base, has_bytes(path)));
        if let Some(user) = kafka_user {
            let files = newest.iter().flat_map(|(_, path)| {
                ["log", "index", "timeindex"].map(|end| path.with_extension(end))
            });
            let mut paths = [entry.path.clone()].into_iter().chain(files);
            dir.wrong_owner =
                paths.find_map(|path| WrongOwner::check(storage, &path, user)).map(Box::new);
        }
        Some(dir)
    }
}

/// A directory that `log.dirs` or `metadata.log.dir` names.
#[derive(Clone, Debug)]
pub struct LogDir {
    /// As it was given or found.
    pub path: Arc<Path>,
    /// The disk or the archive that it is in.
    pub(crate) storage: Storage,
    /// False if the node's configuration names it, but no directory is at its path.
    pub exists: bool,
    /// The user that Kafka seems to run as, by this disk alone.
    pub(crate) kafka_user: Option<FilePermissions>,
    /// Its `meta.properties`; `Ok(None)` if the file is absent.
    pub meta_properties: std::result::Result<Option<MetaProperties>, MetaPropertiesError>,
    /// Directories of partitions, by topic and number.
    pub partitions: Vec<PartitionDir>,
    /// Directories that Kafka would not create here.
    pub unexpected_dirs: Vec<Box<str>>,
    /// The directories in which `apply` keeps old files, each with the id of its recovery plan.
    pub recovery_backup_dirs: Vec<(String, PathBuf)>,
    /// The metadata log, when it is here.
    pub metadata_dir: Option<PathBuf>,
    /// The broker epoch from `.kafka_cleanshutdown`, if the last shutdown was clean and the release
    /// records the epoch.
    pub clean_shutdown_broker_epoch: Option<i64>,
    /// The partitions that the broker last had here, each with the highest offset in its offset
    /// checkpoints.
    pub checkpointed_offsets: BTreeMap<(String, i32), Offset>,
    /// The partitions that the log cleaner has worked on, each with the offset up to which it got.
    pub cleaner_offsets: BTreeMap<(String, i32), Offset>,
    /// Whether this is a copy of only the small files: partitions had messages, but none has a
    /// segment or an index.
    pub is_copy_without_segments: bool,
    /// Offset files that Kafka cannot parse.
    pub malformed_checkpoints: Vec<&'static str>,
}

impl LogDir {
    /// Reads a log directory. Symlinks in it are reported, not followed.
    ///
    /// # Errors
    /// If it cannot be listed, or the partitions of a bundle cannot be parsed.
    pub(crate) fn read(path: &Path, options: &LogOptions) -> Result<Self> {
        Self::read_or_empty(options.open_storage(path)?, path, options)
    }

    /// Like [`Self::read`], but takes a directory that `storage` does not have as an empty one, as
    /// Kafka does.
    pub(crate) fn read_or_empty(
        storage: Storage,
        path: &Path,
        options: &LogOptions,
    ) -> Result<Self> {
        let exists = storage.is_dir(path);
        let kafka_user = find_kafka_user(&storage, path);
        let mut entries = match storage.entries(path) {
            Err(error) if !exists && error.kind() != io::ErrorKind::PermissionDenied => Vec::new(),
            entries => entries.map_err(|error| Error::io(error, path))?,
        };
        entries.retain(|entry| matches!(entry.kind, EntryKind::Dir | EntryKind::Link));
        let partitions = entries
            .par_iter()
            .with_min_len(500)
            .filter_map(|entry| PartitionDir::read(&storage, entry, kafka_user));
        let mut partitions: Vec<PartitionDir> = partitions.collect();
        // Beside real partitions, those of a bundle are a foreign directory like any other.
        let is_bundled = |entry: &DirEntry| {
            partitions.is_empty() && entry.path.ends_with(BUNDLED_PARTITIONS_DIR)
        };
        if let Some(index) = entries.iter().position(is_bundled) {
            partitions = PartitionDir::read_bundled(&storage, &entries.swap_remove(index).path)?;
        }
        let mut dir = Self {
            path: path.into(),
            storage: storage.clone(),
            exists,
            kafka_user,
            meta_properties: if exists {
                read_meta_properties(&storage, &path.join("meta.properties"))
            } else {
                Ok(None)
            },
            partitions,
            unexpected_dirs: Vec::new(),
            recovery_backup_dirs: Vec::new(),
            metadata_dir: None,
            clean_shutdown_broker_epoch: read_clean_shutdown_epoch(&storage, path),
            checkpointed_offsets: BTreeMap::new(),
            cleaner_offsets: BTreeMap::new(),
            is_copy_without_segments: false,
            malformed_checkpoints: Vec::new(),
        };
        for entry in &entries {
            let name = file_name(&entry.path);
            if let Some((plan, _)) =
                name.strip_prefix(BACKUP_DIR_PREFIX).and_then(|rest| rest.split_once('-'))
            {
                dir.recovery_backup_dirs.push((plan.to_owned(), entry.path.clone()));
            }
            match DirName::parse(&name) {
                DirName::Metadata => dir.metadata_dir = Some(entry.path.clone()),
                // A symlink may point to a file, so report only real directories.
                DirName::Unexpected if entry.kind == EntryKind::Dir => {
                    dir.unexpected_dirs.push(name.into())
                }
                _ => {}
            }
        }
        dir.partitions.sort_by(|a, b| {
            (a.topic(), a.partition, a.suffix, &a.name).cmp(&(
                b.topic(),
                b.partition,
                b.suffix,
                &b.name,
            ))
        });
        dir.unexpected_dirs.sort();
        dir.recovery_backup_dirs.sort();
        dir.read_offset_checkpoints();
        dir.load_partition_summaries(options);
        dir.mark_lost_messages();
        Ok(dir)
    }

    fn read_offset_checkpoints(&mut self) {
        const MAX_BYTES: u64 = 4 << 20;
        const CLEANER: &str = "cleaner-offset-checkpoint";
        for name in OFFSET_CHECKPOINTS.into_iter().chain([CLEANER]) {
            let file = Some(self.path.join(name))
                .filter(|file| !self.storage.is_link(file) && self.storage.is_file(file));
            let head = file.and_then(|file| self.storage.head_and_size(&file, MAX_BYTES).ok());
            let Some((bytes, _)) = head.filter(|(bytes, _)| (bytes.len() as u64) < MAX_BYTES)
            else {
                continue;
            };
            let Some(entries) = parse_offset_checkpoint(&String::from_utf8_lossy(&bytes)) else {
                self.malformed_checkpoints.extend((name != CLEANER).then_some(name));
                continue;
            };
            let offsets = if name == CLEANER {
                &mut self.cleaner_offsets
            } else {
                &mut self.checkpointed_offsets
            };
            for (partition, offset) in entries {
                offsets
                    .entry(partition)
                    .and_modify(|known| *known = offset.max(*known))
                    .or_insert(offset);
            }
        }
    }

    /// Comes after the checkpoints, so that on a running broker they are not ahead of the segments.
    fn load_partition_summaries(&mut self, options: &LogOptions) {
        /// Each costs a few seeks.
        const MAX_SEGMENTS: usize = 2_000;
        if options.reads_all_partition_tails
            || self.partitions.iter().map(|dir| dir.segment_count).sum::<usize>() <= MAX_SEGMENTS
        {
            self.partitions.par_iter_mut().filter(|dir| dir.segment_count > 0).for_each(|dir| {
                let summary = PartitionSummary::load(&self.storage, &self.path.join(&*dir.name));
                dir.summary = summary.is_ok().then(|| Box::new(summary));
            });
        }
    }

    // Checked with Kafka 4.4.0: it does not compare a log with its checkpoints, and starts with
    // what is left.
    fn mark_lost_messages(&mut self) {
        let has_segments =
            self.partitions.iter().any(|dir| dir.newest_base_and_has_bytes.is_some());
        for dir in self
            .partitions
            .iter_mut()
            .filter(|dir| dir.suffix.is_none() && dir.valid_topic_id().is_some())
        {
            let (base, has_bytes) = dir.newest_base_and_has_bytes.unwrap_or_default();
            let checkpointed = dir.checkpoint_entry_in(&self.checkpointed_offsets);
            if !has_bytes && checkpointed > Some(base) {
                (dir.has_lost_newest_segment, self.is_copy_without_segments) =
                    (has_segments, !has_segments);
            }
            let end = dir
                .loaded_summary()
                .map(|log| log.end_after_corrupt_batch.unwrap_or_default().max(log.end_offset));
            dir.ends_before_checkpoint =
                dir.has_lost_newest_segment || has_segments && end.is_some() && end < checkpointed;
        }
    }

    /// The directory in use here for the same partition as `other`, which is on another broker or
    /// disk.
    pub(crate) fn find_replica_of(&self, other: &PartitionDir) -> Option<&PartitionDir> {
        let key = (other.topic(), other.partition, None);
        let index = self
            .partitions
            .binary_search_by(|dir| (dir.topic(), dir.partition, dir.suffix).cmp(&key))
            .ok()?;
        Some(&self.partitions[index]).filter(|dir| dir.topic_id == other.topic_id)
    }

    /// The files in partition directories whose names stop a broker.
    pub(crate) fn misnamed_files(&self) -> impl Iterator<Item = PathBuf> {
        self.partitions
            .iter()
            .filter_map(|dir| Some(self.path.join(&*dir.name).join(dir.misnamed_file.as_deref()?)))
    }

    /// The lists of leader epochs in partition directories that make the whole log directory fail.
    pub(crate) fn malformed_epoch_files(&self) -> impl Iterator<Item = PathBuf> {
        let dirs = self.partitions.iter().filter(|dir| dir.has_malformed_epochs);
        dirs.map(|dir| self.path.join(&*dir.name).join("leader-epoch-checkpoint"))
    }

    /// Either is then Kafka's user: the files may have been restored as root, or Kafka may run as
    /// root.
    pub(crate) fn has_other_owner_than_its_files(&self) -> bool {
        let owner = self
            .storage
            .permissions(&self.path)
            .filter(|owner| owner.uid != 0 && self.properties().is_some());
        owner.is_some_and(|owner| self.kafka_user.is_none_or(|user| user.uid != owner.uid))
    }

    /// Whether it has neither partitions nor a metadata log.
    pub(crate) fn is_empty(&self) -> bool {
        self.partitions.is_empty() && self.metadata_dir.is_none()
    }

    /// Whether it looks like a separate `metadata.log.dir`.
    pub(crate) fn has_only_metadata(&self) -> bool {
        self.partitions.is_empty() && self.metadata_dir.is_some()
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
        self.meta_properties.as_ref().ok()?.as_ref()
    }
}

const SYMLINK_REASON: &str = "it is a link, and links are not followed";

fn read_meta_properties(
    storage: &Storage,
    path: &Path,
) -> std::result::Result<Option<MetaProperties>, MetaPropertiesError> {
    if storage.is_link(path) {
        return Err(MetaPropertiesError::Unreadable(SYMLINK_REASON.to_owned()));
    }
    MetaProperties::load(storage, path).map_err(|unread| match unread {
        SideFileError::Denied(denied) => MetaPropertiesError::Unreadable(denied.to_string()),
        SideFileError::Invalid(reason) => MetaPropertiesError::Malformed(reason),
    })
}

/// The broker epoch in the clean shutdown file.
// Kafka: CleanShutdownFileHandler.read.
fn read_clean_shutdown_epoch(storage: &Storage, log_dir: &Path) -> Option<i64> {
    /// Kafka writes some 30 bytes.
    const MAX_BYTES: u64 = 4096;
    let path = log_dir.join(".kafka_cleanshutdown");
    if storage.is_link(&path) {
        return None;
    }
    let (bytes, _) = storage.head_and_size(&path, MAX_BYTES).ok()?;
    let content: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
    content.get("brokerEpoch")?.as_i64()
}

fn read_topic_id(storage: &Storage, dir: &Path) -> Option<TopicIdFile> {
    let path = dir.join("partition.metadata");
    if storage.is_link(&path) {
        return Some(TopicIdFile::Unreadable(
            format!("partition.metadata: {SYMLINK_REASON}").into(),
        ));
    }
    Some(match PartitionMetadata::load(storage, &path) {
        Ok(Some(read)) => TopicIdFile::Valid(read.topic_id),
        Ok(None) if !storage.is_dir(dir) => return None,
        Ok(None) => TopicIdFile::Missing,
        // The broker may have permissions that this user lacks.
        Err(SideFileError::Denied(denied)) => TopicIdFile::Unreadable(denied.to_string().into()),
        Err(SideFileError::Invalid(reason)) if storage.head_and_size(&path, 1).is_err() => {
            TopicIdFile::Unreadable(reason.into())
        }
        Err(SideFileError::Invalid(reason)) => TopicIdFile::Malformed(reason.into()),
    })
}

/// The entries of an offset checkpoint; `None` if it is malformed.
// Kafka: CheckpointFile.CheckpointReadBuffer, which accepts a file that ends before the count.
pub(crate) fn parse_offset_checkpoint(text: &str) -> Option<Vec<((String, i32), Offset)>> {
    let mut lines = text.lines();
    if lines.next().is_some_and(|version| version != "0") {
        return None;
    }
    let count: usize = lines.next().unwrap_or("0").parse().ok()?;
    let entries = lines.map(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [topic, partition, offset] => {
            Some(((topic.to_owned(), partition.parse().ok()?), Offset(offset.parse().ok()?)))
        }
        _ => None,
    });
    entries.collect::<Option<Vec<_>>>().filter(|entries| entries.len() == count)
}
