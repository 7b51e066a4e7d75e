//! Reads a log directory's identity and partition directories from disk, without consulting the
//! metadata.

use super::checkpoints::OffsetCheckpoints;
use super::dir_name::DirName;
use super::ownership::find_kafka_user;
use super::partition_dir::PartitionDir;
use super::partition_summary::PartitionSummary;
use crate::base::error::{Error, Result};
use crate::base::ids::{Offset, Uuid};
use crate::evidence::Place;
use crate::log::{
    BACKUP_DIR_PREFIX, BUNDLED_PARTITIONS_DIR, LogOptions, MAC_ATTRIBUTES_DIR, MetaProperties,
    ReadDepth, ReadProgress, SideFileError, file_name,
};
use crate::source::{DirEntry, EntryKind, FilePermissions, Links, Storage, Volume};
use rayon::prelude::*;
use std::collections::HashSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Why the `meta.properties` of a log directory is unavailable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MetaPropertiesError {
    /// It was not read, which does not affect Kafka.
    Unreadable(String),
    /// It is invalid, for Kafka too.
    Malformed(String),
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
    /// Links with such names that lead nowhere. In a copy, their targets may have been left out.
    pub(crate) broken_links: Vec<Box<str>>,
    /// The entry of its node's `log.dirs` that it stands for. `None` if there is none.
    pub(crate) place: Option<Place>,
    /// The directories in which `apply` keeps old files, each with the id of its recovery plan.
    pub recovery_backup_dirs: Vec<(String, PathBuf)>,
    /// The metadata log, when it is here.
    pub metadata_dir: Option<PathBuf>,
    /// The broker epoch from `.kafka_cleanshutdown`, if the last shutdown was clean and the release
    /// records the epoch.
    pub clean_shutdown_broker_epoch: Option<i64>,
    /// Whether that file is there. Kafka then trusts the segments and indexes as they are.
    pub has_clean_shutdown_file: bool,
    /// Whether it has a `.lock`, which a clean shutdown removes.
    pub has_lock_file: bool,
    /// Whether Kafka holds that lock, which is so on every disk of a node that was seen to run.
    pub is_locked: bool,
    /// Its file system. A bundle records only a full one, and other archives none.
    pub volume: Option<Volume>,
    /// What the broker last knew about the partitions here.
    pub checkpoints: OffsetCheckpoints,
    /// Whether this is a copy of only the small files: partitions had messages, but none has a
    /// segment or an index.
    pub is_copy_without_segments: bool,
    /// Whether it is from a bundle, which has summaries in place of the partition directories.
    pub(crate) has_only_summaries: bool,
}

impl LogDir {
    /// Whether it has any of the files in which a broker checkpoints its offsets, even an empty one.
    pub(crate) fn has_checkpoint_files(&self) -> bool {
        super::OFFSET_CHECKPOINTS.iter().any(|name| self.storage.is_file(&self.path.join(name)))
    }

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
        let mut entries = match storage.entries(path) {
            Err(error) if !exists && error.kind() != io::ErrorKind::PermissionDenied => Vec::new(),
            entries => entries.map_err(|error| Error::io(error, path))?,
        };
        entries.retain(|entry| matches!(entry.kind, EntryKind::Dir | EntryKind::Link));

        let lock_file = path.join(".lock");
        let live_probe = options.internal.live_probe.as_ref();
        let mut dir = Self {
            path: path.into(),
            exists,
            kafka_user: find_kafka_user(&storage, path),
            meta_properties: if exists {
                read_meta_properties(&storage, &path.join("meta.properties"))
            } else {
                Ok(None)
            },
            partitions: Vec::new(),
            unexpected_dirs: Vec::new(),
            broken_links: Vec::new(),
            place: None,
            recovery_backup_dirs: Vec::new(),
            metadata_dir: None,
            clean_shutdown_broker_epoch: read_clean_shutdown_epoch(&storage, path),
            has_clean_shutdown_file: storage.is_file(&path.join(CLEAN_SHUTDOWN_FILE)),
            has_lock_file: storage.is_file(&lock_file),
            is_locked: live_probe.is_some_and(|it| it.is_locked(&lock_file)),
            volume: storage.volume(path),
            // They come first, so that on a running broker they are not ahead of the segments.
            checkpoints: OffsetCheckpoints::read(&storage, path),
            is_copy_without_segments: false,
            has_only_summaries: false,
            storage,
        };
        dir.read_partitions(&mut entries, options)?;
        dir.add_other_dirs(&entries);
        dir.is_copy_without_segments = dir.has_only_small_files();
        Ok(dir)
    }

    /// Reads the partition directories, or takes the summaries of a bundle out of `entries`.
    fn read_partitions(&mut self, entries: &mut Vec<DirEntry>, options: &LogOptions) -> Result<()> {
        let mut depth = options.internal.partition_depth;
        // A node that does not run may be started next.
        if depth == ReadDepth::NewestSegment && !self.is_locked {
            depth = ReadDepth::SegmentEnds;
        }

        let progress = if depth == ReadDepth::Listing {
            None
        } else {
            options.internal.partition_progress.as_deref()
        };
        if let Some(progress) = progress {
            progress.add_to_total(entries.len() as u64);
        }
        let dirs = entries.par_iter().filter_map(|entry| {
            let dir = PartitionDir::read(self, entry, depth);
            if let Some(progress) = progress {
                progress.advance();
            }
            dir
        });
        self.partitions = dirs.collect();

        // Beside real partitions, those of a bundle are a foreign directory like any other.
        let bundled = entries.iter().position(|entry| entry.path.ends_with(BUNDLED_PARTITIONS_DIR));
        if let Some(index) = bundled
            && self.partitions.is_empty()
        {
            let entry = entries.swap_remove(index);
            self.partitions = PartitionDir::read_bundled(&self.storage, &entry.path)?;
            self.has_only_summaries = true;
        }
        self.sort_partitions();
        Ok(())
    }

    /// The sum of [`PartitionDir::unchecked_bytes`]. Zero while the broker runs.
    pub(crate) fn unchecked_bytes(&self) -> u64 {
        if self.is_locked {
            return 0;
        }
        self.partitions.iter().map(|dir| dir.unchecked_bytes).fold(0, u64::saturating_add)
    }

    /// Reads every batch that Kafka would check after a crash, however long that takes.
    pub(crate) fn check_unflushed_segments(&mut self, options: &LogOptions) {
        if self.unchecked_bytes() == 0 || self.has_only_summaries {
            return;
        }

        let progress = options.internal.partition_progress.as_deref();
        if let Some(progress) = progress {
            let unchecked = self.partitions.iter().filter(|dir| dir.unchecked_bytes > 0);
            progress.add_to_total(unchecked.count() as u64);
        }
        let mut partitions = std::mem::take(&mut self.partitions);
        partitions.par_iter_mut().filter(|dir| dir.unchecked_bytes > 0).for_each(|dir| {
            if let Some(checked) = dir.with_unflushed_segments_checked(self) {
                *dir = checked;
            }
            if let Some(progress) = progress {
                progress.advance();
            }
        });
        self.partitions = partitions;
    }

    /// Reads every batch of those of its partition directories that are among `paths`.
    pub(crate) fn read_every_batch(
        &mut self,
        paths: &HashSet<PathBuf>,
        progress: Option<&dyn ReadProgress>,
    ) {
        self.partitions.par_iter_mut().for_each(|dir| {
            let path = self.path.join(&*dir.name);
            if !paths.contains(&path) {
                return;
            }
            let summary = PartitionSummary::load(&self.storage, &path, ReadDepth::EveryBatch, None);
            dir.summary = Some(Arc::new(summary));
            dir.unchecked_bytes = 0;
            if let Some(progress) = progress {
                progress.advance();
            }
        });
    }

    /// Establishes the order that [`Self::dirs_named`] relies on.
    pub(crate) fn sort_partitions(&mut self) {
        fn key(dir: &PartitionDir) -> impl Ord {
            (dir.topic(), dir.partition, dir.suffix, &dir.name)
        }
        self.partitions.sort_by(|a, b| key(a).cmp(&key(b)));
    }

    fn add_other_dirs(&mut self, entries: &[DirEntry]) {
        for entry in entries {
            let name = file_name(&entry.path);
            if let Some(rest) = name.strip_prefix(BACKUP_DIR_PREFIX)
                && let Some((plan, _)) = rest.split_once('-')
            {
                self.recovery_backup_dirs.push((plan.to_owned(), entry.path.clone()));
            }
            match DirName::parse(&name) {
                DirName::Metadata => self.metadata_dir = Some(entry.path.clone()),
                // The Finder adds it to each zip.
                DirName::Unexpected
                    if name == MAC_ATTRIBUTES_DIR && self.storage.archive().is_some() => {}
                // Kafka: LogManager.loadLogs calls File.isDirectory, which follows links.
                DirName::Unexpected if self.storage.is_dir(&entry.path) => {
                    self.unexpected_dirs.push(name.into());
                }
                DirName::Unexpected if self.storage.is_broken_link(&entry.path) => {
                    self.broken_links.push(name.into());
                }
                _ => {}
            }
        }
        self.unexpected_dirs.sort();
        self.broken_links.sort();
        self.recovery_backup_dirs.sort();
    }

    fn has_only_small_files(&self) -> bool {
        if self.partitions.iter().any(|dir| dir.newest_base_and_has_bytes.is_some()) {
            return false;
        }
        let mut in_use = self
            .partitions
            .iter()
            .filter(|dir| dir.suffix.is_none() && dir.valid_topic_id().is_some());
        in_use
            .any(|dir| self.checkpoints.get(dir.topic(), dir.partition).reached() > Some(Offset(0)))
    }

    /// The directories with the name of a partition, whatever their suffix and topic id.
    pub(crate) fn dirs_named(&self, topic: &str, partition: i32) -> &[PartitionDir] {
        let key = (topic, partition);
        let start = self.partitions.partition_point(|dir| (dir.topic(), dir.partition) < key);
        let rest = &self.partitions[start..];
        let count = rest.iter().take_while(|dir| (dir.topic(), dir.partition) == key).count();
        &rest[..count]
    }

    /// The directory in use here for a partition.
    pub(crate) fn find_replica(
        &self,
        topic: &str,
        id: Uuid,
        partition: i32,
    ) -> Option<&PartitionDir> {
        let mut dirs = self.dirs_named(topic, partition).iter();
        dirs.find(|dir| dir.suffix.is_none() && dir.valid_topic_id() == Some(id))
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

    /// Whether it has subdirectories, but no file of Kafka's. A `server.properties` can name any
    /// directory on the machine, so nothing in such a one may be moved. A new volume has only
    /// `lost+found`.
    pub(crate) fn is_foreign(&self) -> bool {
        let has_kafka_file = self.meta_properties != Ok(None)
            || self.metadata_dir.is_some()
            || !self.recovery_backup_dirs.is_empty()
            || self.checkpoints != OffsetCheckpoints::default()
            || self.partitions.iter().any(|dir| {
                dir.valid_topic_id().is_some() || dir.newest_base_and_has_bytes.is_some()
            });
        let has_other_dir = self.unexpected_dirs.iter().any(|name| &**name != "lost+found")
            || self.misnamed_files().next().is_some();
        has_other_dir && !has_kafka_file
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

pub(crate) const CLEAN_SHUTDOWN_FILE: &str = ".kafka_cleanshutdown";

fn read_meta_properties(
    storage: &Storage,
    path: &Path,
) -> std::result::Result<Option<MetaProperties>, MetaPropertiesError> {
    MetaProperties::load(storage, path).map_err(|unread| match unread {
        SideFileError::Denied(denied) => MetaPropertiesError::Unreadable(denied.to_string()),
        SideFileError::Link(reason) => MetaPropertiesError::Unreadable(reason),
        SideFileError::Invalid(reason) => MetaPropertiesError::Malformed(reason),
    })
}

/// The broker epoch in the clean shutdown file.
// Kafka: CleanShutdownFileHandler.read.
fn read_clean_shutdown_epoch(storage: &Storage, log_dir: &Path) -> Option<i64> {
    /// Kafka writes some 30 bytes.
    const MAX_BYTES: u64 = 4096;
    let bytes = storage.read(&log_dir.join(CLEAN_SHUTDOWN_FILE), MAX_BYTES, Links::Refuse).ok()?;
    let content: serde_json::Value = serde_json::from_slice(&bytes).ok()?;
    content.get("brokerEpoch")?.as_i64()
}
