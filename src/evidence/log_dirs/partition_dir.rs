//! One partition directory: its name, its small files and its listing.

use super::dir_name::{DirName, DirSuffix};
use super::log_dir::LogDir;
use super::ownership::WrongOwner;
use super::partition_summary::{PartitionSummary, is_unflushed};
use super::segment_scan::{Segment, TAIL_READ_BYTES};
use crate::base::error::{Error, Result};
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::log::{
    BUNDLED_PARTITIONS_FILE, LeaderEpochs, PartitionMetadata, ReadDepth, SideFileError, file_name,
    parse_log_file_offset,
};
use crate::source::{DirEntry, EntryKind, FilePermissions, Links, Storage, is_apple_double};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The topic id from a directory's `partition.metadata`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum TopicIdFile {
    /// The file has this id.
    #[serde(rename = "valid")]
    Valid(Uuid),
    /// There is no such file.
    #[default]
    #[serde(rename = "missing")]
    Missing,
    /// The file has no bytes, which Kafka treats differently from other damage.
    #[serde(rename = "empty")]
    Empty,
    /// The file cannot be parsed, for the given reason.
    #[serde(rename = "malformed")]
    Malformed(Box<str>),
    /// The directory was not read, for the given reason.
    #[serde(rename = "unreadable")]
    Unreadable(Box<str>),
    /// In place of the directory there is a link, which was not followed.
    #[serde(rename = "link")]
    Link,
    /// In place of the directory there is a link that leads to none.
    #[serde(rename = "brokenLink")]
    BrokenLink,
}

impl TopicIdFile {
    /// Why the file cannot be parsed, if it was read.
    pub(crate) fn damage(&self) -> Option<&str> {
        match self {
            Self::Empty => Some("it is empty (0 bytes)"),
            Self::Malformed(reason) => Some(reason),
            _ => None,
        }
    }
}

/// A partition directory. A bundle has it as a line of JSON, so the stored name of each field is
/// spelled out, here and in the types within.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartitionDir {
    /// Its file name, such as `orders-0`.
    #[serde(rename = "name")]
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
    #[serde(rename = "topicId")]
    pub topic_id: TopicIdFile,
    /// The last leader epoch in its `leader-epoch-checkpoint`.
    #[serde(rename = "leaderEpoch")]
    pub leader_epoch: Option<Epoch>,
    /// Whether that file could be read, but not parsed.
    #[serde(rename = "hasMalformedEpochs", default, skip_serializing_if = "std::ops::Not::not")]
    pub has_malformed_epochs: bool,
    /// Set if Kafka's user may not write to it, or to its newest segment.
    #[serde(rename = "wrongOwner", default, skip_serializing_if = "Option::is_none")]
    pub wrong_owner: Option<Box<WrongOwner>>,
    /// The name of a file in it that lacks the offset that Kafka expects.
    #[serde(rename = "misnamedFile")]
    pub misnamed_file: Option<Box<str>>,
    /// The bytes in files that are no part of its log, such as `.deleted` and `.cleaned` segments.
    /// `None` if there are no such files.
    #[serde(rename = "leftoverBytes", default, skip_serializing_if = "Option::is_none")]
    pub leftover_bytes: Option<u64>,
    /// Whether it has a `.swap` file. `None` if it has no leftovers, and in a bundle of 0.1.0.
    #[serde(rename = "hasSwapFile", default, skip_serializing_if = "Option::is_none")]
    pub has_swap_file: Option<bool>,
    /// Whether Kafka would trust the offset index of its newest segment, and that is wrong.
    #[serde(rename = "hasWrongOffsetIndex", default, skip_serializing_if = "std::ops::Not::not")]
    pub has_wrong_offset_index: bool,
    /// The size of its segments that Kafka would check after a crash, and that were not read in
    /// full. Zero after a clean shutdown.
    #[serde(rename = "uncheckedBytes", default, skip_serializing_if = "is_zero")]
    pub unchecked_bytes: u64,
    /// In a bundle, the result of `find_producer_id_start`.
    #[serde(rename = "producerIdStart", default, skip_serializing_if = "Option::is_none")]
    pub producer_id_start: Option<Offset>,
    /// The base offset of its newest segment or index, and whether that segment has any bytes.
    #[serde(rename = "newestBaseAndHasBytes")]
    pub(super) newest_base_and_has_bytes: Option<(Offset, bool)>,
    /// What its segments show, if they were read. A bundle also records why that failed.
    #[serde(rename = "bundledLog", serialize_with = "write_summary")]
    #[serde(default, deserialize_with = "read_summary")]
    pub summary: SharedSummary,
}

/// Shared, because every simulated edit copies the directories of a disk.
type SharedSummary = Option<Arc<std::result::Result<PartitionSummary, String>>>;

fn is_zero(bytes: &u64) -> bool {
    *bytes == 0
}

fn write_summary<S: Serializer>(
    summary: &SharedSummary,
    to: S,
) -> std::result::Result<S::Ok, S::Error> {
    summary.as_deref().serialize(to)
}

fn read_summary<'de, D: Deserializer<'de>>(
    from: D,
) -> std::result::Result<SharedSummary, D::Error> {
    Ok(Option::deserialize(from)?.map(Arc::new))
}

impl PartitionDir {
    /// The topic part of the name.
    pub(crate) fn topic(&self) -> &str {
        &self.name[..self.topic_len]
    }

    pub(crate) fn valid_topic_id(&self) -> Option<Uuid> {
        if let TopicIdFile::Valid(id) = self.topic_id { Some(id) } else { None }
    }

    /// Whether a symbolic link is in the place of the directory. A bundle records that too.
    pub(crate) fn is_link(&self) -> bool {
        matches!(self.topic_id, TopicIdFile::Link | TopicIdFile::BrokenLink)
    }

    /// Whether it may have messages. Only its newest segment is looked at.
    pub(crate) fn may_have_messages(&self) -> bool {
        self.newest_base_and_has_bytes
            .is_some_and(|(base, has_bytes)| has_bytes || base > Offset(0))
    }

    /// Whether Kafka may replace some of its files on startup. A bundle of 0.1.0 does not say what
    /// its leftovers are.
    pub(crate) fn may_have_swap_file(&self) -> bool {
        self.has_swap_file.unwrap_or(self.leftover_bytes.is_some())
    }

    /// Whether it has a segment, even an empty one.
    pub(crate) fn has_segment(&self) -> bool {
        self.newest_base_and_has_bytes.is_some()
    }

    /// The newest leader epoch that its `leader-epoch-checkpoint` proves. A list that contradicts
    /// the last batch proves no more than that batch.
    pub(crate) fn proven_leader_epoch(&self) -> Option<Epoch> {
        match self.denied_last_epoch() {
            Some(last) => self.leader_epoch.min(Some(last)),
            None => self.leader_epoch,
        }
    }

    /// The epoch of its last batch, if its `leader-epoch-checkpoint` contradicts that.
    pub(crate) fn denied_last_epoch(&self) -> Option<Epoch> {
        let log = self.loaded_summary()?;
        log.last_epoch.filter(|last| log.epoch_list_denies(*last))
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
            PartitionSummary::load(
                &log_dir.storage,
                &log_dir.path.join(&*self.name),
                ReadDepth::SegmentEnds,
                None,
            )
        })
    }

    /// Its summary, read again if that covers only the newest segment. `None` if it has no segments
    /// that can be read.
    pub(crate) fn summary_of_all_segments(
        &self,
        log_dir: &LogDir,
    ) -> Option<Cow<'_, PartitionSummary>> {
        let loaded =
            self.loaded_summary().filter(|log| log.newest_segment_base_and_size.is_some())?;
        if loaded.depth < ReadDepth::SegmentEnds {
            let path = log_dir.path.join(&*self.name);
            if let Ok(log) =
                PartitionSummary::load(&log_dir.storage, &path, ReadDepth::SegmentEnds, None)
            {
                return Some(Cow::Owned(log));
            }
        }
        Some(Cow::Borrowed(loaded))
    }

    /// Reads the partitions of a bundled log directory from `dir`.
    pub(super) fn read_bundled(storage: &Storage, dir: &Path) -> Result<Vec<Self>> {
        /// Over a million partitions.
        const MAX_BYTES: u64 = 512 << 20;
        let path = dir.join(BUNDLED_PARTITIONS_FILE);
        let bytes = storage
            .read(&path, MAX_BYTES, Links::Refuse)
            .map_err(|error| Error::io(error, &path))?;

        let lines = serde_json::Deserializer::from_slice(&bytes).into_iter::<Self>();
        let dirs: io::Result<Vec<Self>> = lines.map(|line| line?.with_parsed_name()).collect();
        dirs.map_err(|error| Error::io(error, &path))
    }

    /// Sets the fields that its name implies. A name from a bundle must not lead elsewhere.
    pub(crate) fn with_parsed_name(self) -> io::Result<Self> {
        let has_slash = self.name.contains('/')
            || self.misnamed_file.as_deref().is_some_and(|name| name.contains('/'));
        match DirName::parse(&self.name) {
            DirName::Partition { topic, partition, suffix } if !has_slash => {
                Ok(Self { topic_len: topic.len(), partition, suffix, ..self })
            }
            _ => {
                let message = format!("{} is not the name of a partition directory", self.name);
                Err(io::Error::other(message))
            }
        }
    }

    /// `None` if it is something else, or is gone since the listing: a running node renames and
    /// deletes directories.
    pub(in crate::evidence) fn read(
        disk: &LogDir,
        entry: &DirEntry,
        depth: ReadDepth,
    ) -> Option<Self> {
        let storage = &disk.storage;
        let path = &entry.path;
        let named = Self { name: file_name(path).into(), ..Self::default() };
        let mut dir = named.with_parsed_name().ok()?;
        if entry.kind == EntryKind::Link {
            dir.topic_id = check_link(storage, path);
            return Some(dir);
        }

        dir.topic_id = read_topic_id(storage, path)?;
        if dir.topic_id == TopicIdFile::Missing && crate::log::holds_node(storage, path) {
            return None;
        }
        dir.read_leader_epochs(storage, path);
        let entries = storage.entries(path);
        let segments = dir.read_listing(storage, entries.as_deref().unwrap_or_default());
        if let Some(user) = disk.kafka_user {
            let newest = segments.values().next_back();
            dir.wrong_owner = find_wrong_owner(storage, path, newest, user).map(Box::new);
        }

        let mut checked_from = None;
        if depth < ReadDepth::EveryBatch
            && let Some(recovery_point) = dir.recovery_point(disk)
        {
            dir.unchecked_bytes = count_unflushed_bytes(storage, &segments, recovery_point);
            // The batches of a stream were checked as they went by, so these cost nothing.
            if dir.unchecked_bytes > 0 && segments.values().any(|it| storage.is_excerpt(it)) {
                checked_from = Some(recovery_point);
                dir.unchecked_bytes = 0;
            }
        }

        if depth > ReadDepth::Listing {
            match PartitionSummary::load_listed(storage, path, entries, depth, checked_from) {
                Ok(summary) => dir.summary = Some(Arc::new(Ok(summary))),
                Err(reason) if dir.recovery_point(disk).is_some() => {
                    dir.summary = Some(Arc::new(Err(reason)));
                }
                // A running broker may just have deleted a segment, so this is tried again.
                Err(_) => {}
            }
        }

        if disk.has_clean_shutdown_file && !disk.is_locked {
            dir.has_wrong_offset_index = dir.check_offset_index(storage, &segments) == Some(false);
        }
        Some(dir)
    }

    /// Whether the index of its newest segment leads to the end. `None` if there is nothing to ask.
    fn check_offset_index(
        &self,
        storage: &Storage,
        segments: &BTreeMap<Offset, PathBuf>,
    ) -> Option<bool> {
        // A corrupt batch is no fault of the index, and rebuilding that would cut off the rest.
        let log = self.loaded_summary()?;
        let end = log.end_after_corrupt_batch.unwrap_or(log.end_offset);
        let (&base, path) = segments.last_key_value().filter(|(base, _)| **base < end)?;
        Segment { path, base, next_base: None }.is_last_index_entry_before(storage, end)
    }

    /// From where Kafka would check its log on startup. `None` if it would trust the log, or runs.
    pub(super) fn recovery_point(&self, disk: &LogDir) -> Option<Offset> {
        if disk.has_clean_shutdown_file || disk.is_locked {
            return None;
        }
        // The checkpoint has no entry for a renamed directory. It has not grown since it got its
        // name, so only the newest segment is in doubt.
        if matches!(self.suffix, Some(DirSuffix::Stray | DirSuffix::Delete)) {
            return Some(Offset(i64::MAX));
        }
        Some(disk.checkpoints.get(self.topic(), self.partition).recovery_point.unwrap_or_default())
    }

    /// Whether Kafka would check its log on startup, and we cannot read that log at all.
    pub(in crate::evidence) fn is_unreadable_after_crash(&self, disk: &LogDir) -> bool {
        let is_unreadable = matches!(self.topic_id, TopicIdFile::Link | TopicIdFile::Unreadable(_))
            || self.summary.as_deref().is_some_and(|summary| summary.is_err());
        is_unreadable && self.suffix.is_none() && self.recovery_point(disk).is_some()
    }

    /// The same directory after every batch from its recovery point on was read. `None` if that
    /// fails.
    pub(super) fn with_unflushed_segments_checked(&self, disk: &LogDir) -> Option<Self> {
        let path = disk.path.join(&*self.name);
        let checked_from = self.recovery_point(disk);
        let summary =
            PartitionSummary::load(&disk.storage, &path, ReadDepth::SegmentEnds, checked_from)
                .ok()?;
        Some(Self { summary: Some(Arc::new(Ok(summary))), unchecked_bytes: 0, ..self.clone() })
    }

    fn read_leader_epochs(&mut self, storage: &Storage, path: &Path) {
        match LeaderEpochs::load(storage, path, Links::Refuse) {
            Ok(file) => self.leader_epoch = file.and_then(|file| Some(file.entries.last()?.0)),
            Err(SideFileError::Invalid(_)) => {
                let file = path.join("leader-epoch-checkpoint");
                self.has_malformed_epochs = storage.head_and_size(&file, 1).is_ok();
            }
            Err(SideFileError::Denied(_) | SideFileError::Link(_)) => {}
        }
    }

    /// Returns the paths of its segments by base offset. Of some, only the index may be left.
    fn read_listing(
        &mut self,
        storage: &Storage,
        entries: &[DirEntry],
    ) -> BTreeMap<Offset, PathBuf> {
        let mut segments = BTreeMap::new();
        for file in entries {
            let name = file_name(&file.path);
            if file.kind == EntryKind::File
                && is_leftover(&name)
                && let Some(size) = storage.size(&file.path)
            {
                self.leftover_bytes = Some(self.leftover_bytes.unwrap_or(0).saturating_add(size));
                self.has_swap_file.get_or_insert(false);
            }
            if name.ends_with(".swap") && file.kind != EntryKind::Dir {
                self.has_swap_file = Some(true);
            }
            match parse_log_file_offset(&name) {
                // One step removes all of these, so they must not hide another misnamed file.
                Some(Err(())) if self.misnamed_file.is_some() && is_apple_double(&file.path) => {}
                // Kafka: LogLoader and ProducerStateManager throw NumberFormatException, which
                // terminates the broker.
                Some(Err(())) if file.kind == EntryKind::File => {
                    self.misnamed_file = Some(name.into());
                }
                Some(Ok(base)) if name.ends_with(".log") || name.ends_with(".index") => {
                    segments
                        .entry(base)
                        .or_insert_with(|| file.path.with_file_name(format!("{:020}.log", base.0)));
                }
                _ => {}
            }
        }

        if let Some((base, newest)) = segments.last_key_value() {
            self.newest_base_and_has_bytes = Some((*base, storage.size(newest) > Some(0)));
        }
        segments
    }
}

/// The size of the segments from the recovery point on, except those that any read covers in full.
fn count_unflushed_bytes(
    storage: &Storage,
    segments: &BTreeMap<Offset, PathBuf>,
    recovery_point: Offset,
) -> u64 {
    let mut total = 0u64;
    let mut next_base = None;
    for (base, path) in segments.iter().rev() {
        if !is_unflushed(next_base, recovery_point) {
            break;
        }
        let Some(size) = storage.size(path) else { continue };
        if size > TAIL_READ_BYTES {
            total = total.saturating_add(size);
        }
        next_base = Some(*base);
    }
    total
}

/// Indexes never count, even renamed ones: they can be sparse, so their size says little.
fn is_leftover(name: &str) -> bool {
    let endings = [".log", ".snapshot", "leader-epoch-checkpoint", "partition.metadata"];
    !name.contains("index") && !endings.iter().any(|ending| name.ends_with(ending))
}

fn read_topic_id(storage: &Storage, dir: &Path) -> Option<TopicIdFile> {
    let path = dir.join("partition.metadata");
    Some(match PartitionMetadata::load(storage, &path) {
        Ok(Some(read)) => TopicIdFile::Valid(read.topic_id),
        Ok(None) if !storage.is_dir(dir) => return None,
        Ok(None) => TopicIdFile::Missing,
        Err(SideFileError::Link(reason)) => {
            TopicIdFile::Unreadable(format!("partition.metadata: {reason}").into())
        }
        // The broker may have permissions that this user lacks.
        Err(SideFileError::Denied(denied)) => TopicIdFile::Unreadable(denied.to_string().into()),
        Err(SideFileError::Invalid(reason)) => match storage.head_and_size(&path, 1) {
            Ok((_, 0)) => TopicIdFile::Empty,
            Ok(_) => TopicIdFile::Malformed(reason.into()),
            Err(_) => TopicIdFile::Unreadable(reason.into()),
        },
    })
}

fn check_link(storage: &Storage, path: &Path) -> TopicIdFile {
    let is_broken = storage.is_broken_link(path)
        || storage.list(path).is_err_and(|error| error.kind() == io::ErrorKind::NotADirectory);
    if is_broken { TopicIdFile::BrokenLink } else { TopicIdFile::Link }
}

/// Checks what Kafka writes to: the directory, and the files of its newest segment.
fn find_wrong_owner(
    storage: &Storage,
    dir: &Path,
    newest_segment: Option<&PathBuf>,
    user: FilePermissions,
) -> Option<WrongOwner> {
    let mut paths = vec![dir.to_owned()];
    if let Some(segment) = newest_segment {
        paths.extend(["log", "index", "timeindex"].map(|end| segment.with_extension(end)));
    }
    paths.iter().find_map(|path| WrongOwner::check(storage, path, user))
}
