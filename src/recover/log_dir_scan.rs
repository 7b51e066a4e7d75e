//! The log directories as a repair finds them: their partitions, and a checksum that shows later
//! changes.

use super::{NoteCode, Notes, Reason, Refusal};
use crate::base::bytes::crc32c;
use crate::base::ids::{Epoch, Offset, Uuid};
use crate::base::sort::sort_by_key;
use crate::evidence::log_dirs::{
    LogDir, MetaPropertiesError, PartitionDir, PartitionSummary, TopicIdFile,
    UNFINISHED_APPLY_MARKER,
};
use crate::evidence::{Evidence, Node};
use crate::log::{BACKUP_DIR_PREFIX, FileKind, LogOptions, METADATA_DIR, file_name};
use crate::source::Storage;
use crc32c::crc32c_append;
use rayon::prelude::*;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::ops::Range;
use std::path::{Path, PathBuf};

pub(super) const META_PROPERTIES: &str = "meta.properties";
pub(super) const MAX_META_PROPERTIES_BYTES: u64 = 1 << 20;

/// One log directory.
pub(super) struct Disk<'a> {
    pub node_id: i32,
    pub node: &'a Node,
    pub dir: &'a LogDir,
    /// One for each of `dir.partitions`.
    pub summaries: Vec<PartitionSummary>,
}

/// One partition directory.
#[derive(Clone, Copy)]
pub(super) struct Replica<'a> {
    /// An index into the disks.
    pub disk_index: usize,
    pub disk: &'a Disk<'a>,
    pub dir: &'a PartitionDir,
    pub summary: &'a PartitionSummary,
    /// The gaps between its segments that compaction is not known to explain, newest first.
    pub unexplained_gaps: &'a [Range<Offset>],
}

/// The directories of one topic, by partition.
pub(super) type TopicReplicas<'a> = BTreeMap<i32, Vec<Replica<'a>>>;

/// All partition directories.
#[derive(Default)]
pub(super) struct PartitionDirs<'a> {
    pub by_topic: BTreeMap<Uuid, TopicReplicas<'a>>,
    pub without_topic_id: Vec<Replica<'a>>,
}

impl Replica<'_> {
    pub(super) fn broker(&self) -> i32 {
        self.disk.node_id
    }

    pub(super) fn path(&self) -> PathBuf {
        self.disk.dir.path.join(&*self.dir.name)
    }

    pub(super) fn has_messages(&self) -> bool {
        self.summary.end_offset > self.summary.start_offset
    }

    /// The offsets that it should have, and has not.
    pub(super) fn lost_ranges(&self) -> impl Iterator<Item = Range<Offset>> {
        self.summary.lost_prefix().into_iter().chain(self.unexplained_gaps.iter().rev().cloned())
    }

    /// How far its log got. Of two replicas, the greater one has all that was acknowledged.
    pub(super) fn last_epoch_and_end(&self) -> (Option<Epoch>, Offset) {
        // After retention has removed every batch, only the list of epochs shows who wrote the last
        // one.
        let is_expired = self.summary.start_offset > Offset(0) && !self.dir.has_lost_newest_segment;
        let listed = self
            .summary
            .epochs
            .iter()
            .rfind(|(_, start)| is_expired && *start <= self.summary.end_offset);
        (self.summary.last_epoch.or(listed.map(|(epoch, _)| *epoch)), self.summary.end_offset)
    }

    /// The epoch of its last batch, if its list of epochs denies that. A leader on older metadata
    /// cuts that list.
    // Checked with Kafka 4.4.0: the followers of such a leader truncate their logs over and over,
    // and writes time out.
    pub(super) fn uncheckpointed_last_epoch(&self) -> Option<Epoch> {
        let is_listed = |last: &Epoch| {
            self.summary
                .epochs
                .iter()
                .any(|(epoch, start)| epoch == last && *start < self.summary.end_offset)
        };
        self.summary.last_epoch.filter(|last| last.0 >= 0 && !is_listed(last))
    }

    pub(super) fn highest_epoch(&self) -> Option<Epoch> {
        self.summary.epochs.iter().map(|(epoch, _)| *epoch).chain(self.summary.last_epoch).max()
    }
}

pub(super) fn refuse_unreadable(path: &Path, reason: impl Display) -> Refusal {
    let hint = "give the log directories themselves, or a `kraftlens bundle` of each node, as a \
         user who may read them";
    Reason::Unreadable.refuse(format!("{}: {reason}", path.display()), hint)
}

pub(super) fn refuse_link(path: &Path) -> Refusal {
    let message = format!("{} is a symbolic link, which a repair does not follow", path.display());
    let hint = "if the link is yours, replace it with what it points to; otherwise remove it, and \
         find out who made it";
    Reason::Link.refuse(message, hint)
}

pub(super) fn read_disks(evidence: &Evidence) -> Result<Vec<Disk<'_>>, Refusal> {
    let mut disks = Vec::new();
    for node in evidence.clusters.iter().flat_map(|cluster| &cluster.nodes) {
        let mut paths = node.log_dirs.iter().map(|dir| &*dir.path).chain([node.path()]);
        if let Some(path) = paths.find(|path| has_unfinished_repair(path, node.log.options())) {
            let message = format!("`kraftlens apply` was interrupted in {}", path.display());
            return Err(
                Reason::Inconsistent.refuse(message, "run it again there, with or without --undo")
            );
        }
        for dir in node.log_dirs.iter().filter(|dir| dir.exists) {
            let Some(node_id) = dir.node_id().or(node.id().map(|id| id.0)) else {
                let message =
                    format!("{}: no meta.properties shows which node this is", dir.path.display());
                return Err(Reason::MissingNodeOrDisk
                    .refuse(message, "put the node's server.properties beside it"));
            };
            if dir.is_copy_without_segments {
                return Err(refuse_unreadable(
                    &dir.path,
                    "this copy lacks the segments of its partitions",
                ));
            }
            disks.push(Disk { node_id, node, dir, summaries: summarize_partitions(dir)? });
        }
    }
    sort_by_key(&mut disks, |disk| {
        (disk.node_id, disk.dir.path.file_name(), disk.dir.directory_id())
    });
    Ok(disks)
}

/// Whether some of a directory's entries may be in a backup directory, where a repair would not see
/// them.
fn has_unfinished_repair(dir: &Path, options: &LogOptions) -> bool {
    let Ok(files) = options.open_storage(dir) else { return false };
    let is_backup = |path: &&PathBuf| file_name(path).starts_with(BACKUP_DIR_PREFIX);
    let entries = files.list(dir).unwrap_or_default();
    entries
        .iter()
        .filter(is_backup)
        .any(|backup| files.is_file(&backup.join(UNFINISHED_APPLY_MARKER)))
}

pub(super) fn summarize_partitions(dir: &LogDir) -> Result<Vec<PartitionSummary>, Refusal> {
    if let Err(MetaPropertiesError::Unreadable(reason)) = &dir.meta_properties {
        return Err(refuse_unreadable(&dir.path.join(META_PROPERTIES), reason));
    }
    if let Some(link) = dir.partitions.iter().find(|partition| partition.is_link()) {
        return Err(refuse_link(&dir.path.join(&*link.name)));
    }

    let read = |partition: &PartitionDir| {
        let summary = match &partition.topic_id {
            TopicIdFile::Unreadable(reason) => Err(reason.to_string()),
            _ => partition.summarize(dir),
        };
        summary.map_err(|reason| refuse_unreadable(&dir.path.join(&*partition.name), reason))
    };
    dir.partitions.par_iter().map(read).collect()
}

pub(super) fn index_partitions<'a>(
    disks: &'a [Disk<'a>],
    notes: &mut Notes,
) -> Result<PartitionDirs<'a>, Refusal> {
    let mut dirs = PartitionDirs::default();
    for (disk_index, disk) in disks.iter().enumerate() {
        for (dir, summary) in disk.dir.partitions.iter().zip(&disk.summaries) {
            let replica =
                Replica { disk_index, disk, dir, summary, unexplained_gaps: &summary.gaps };
            match dir.valid_topic_id().filter(|id| *id != Uuid::ZERO) {
                Some(id) => dirs
                    .by_topic
                    .entry(id)
                    .or_default()
                    .entry(dir.partition)
                    .or_default()
                    .push(replica),
                None if !replica.has_messages() => dirs.without_topic_id.push(replica),
                None if dir.suffix.is_some() => {
                    notes.add(NoteCode::UnknownDirectory, replica.path().display(), "")
                }
                None => {
                    let message =
                        format!("{} has messages, but no topic id", replica.path().display());
                    let hint = "copy partition.metadata from another directory of this topic, or \
                         move the directory away";
                    return Err(Reason::Inconsistent.refuse(message, hint));
                }
            }
        }
        for old in disk.dir.recovery_backup_dirs.iter().map(|(_, backup)| backup.join("old")) {
            let Ok(dir) = LogDir::read(&old, disk.node.log.options()) else { continue };
            for partition in dir.partitions.iter().filter(|partition| partition.may_have_messages())
            {
                notes.add(NoteCode::SetAsideEarlier, old.join(&*partition.name).display(), "");
            }
        }
    }
    Ok(dirs)
}

/// A checksum for each entry of a log directory that a plan depends on. A bundle gives the same as
/// its directory.
pub(super) fn entry_checksums(
    dir: &LogDir,
    summaries: &[PartitionSummary],
) -> Result<BTreeMap<String, u32>, Refusal> {
    let files = &dir.storage;
    let partitions = dir.partitions.iter().zip(summaries);
    let mut sums: BTreeMap<String, u32> = partitions
        .map(|(dir, log)| {
            let ends = (
                dir.valid_topic_id(),
                log.start_offset,
                log.end_offset,
                log.last_epoch,
                log.newest_segment_base_and_size,
            );
            (
                dir.name.to_string(),
                log.gaps.iter().map(checksum).fold(checksum(&ends), u32::wrapping_add),
            )
        })
        .collect();
    if let Ok((bytes, _)) =
        files.head_and_size(&dir.path.join(META_PROPERTIES), MAX_META_PROPERTIES_BYTES)
    {
        sums.insert(META_PROPERTIES.to_owned(), crc32c(&bytes));
    }
    let metadata = dir.path.join(METADATA_DIR);
    if files.is_dir(&metadata) {
        let mut paths =
            files.list(&metadata).map_err(|error| refuse_unreadable(&metadata, error))?;
        paths.retain(|path| {
            path.extension()
                .is_some_and(|extension| extension == "log" || extension == "checkpoint")
        });
        let mut by_name = BTreeMap::new();
        for path in paths.iter().filter(|path| files.is_file(path)) {
            let sum =
                FileChecksum::read(files, path).map_err(|error| refuse_unreadable(path, error))?;
            by_name.insert(file_name(path).into_owned(), sum);
        }
        sums.insert(METADATA_DIR.to_owned(), metadata_dir_checksum(&by_name));
    }
    Ok(sums)
}

/// The size in bytes and the CRC-32C of a metadata segment or snapshot.
#[derive(serde::Serialize)]
pub(super) struct FileChecksum {
    pub size: u64,
    pub crc: u32,
}

impl FileChecksum {
    fn read(storage: &Storage, path: &Path) -> std::io::Result<Self> {
        const CHUNK_BYTES: usize = 1 << 20;
        let file = storage.reader(path)?;
        let mut crc = 0;

        // No plan depends on a file with another name, and even an exact bundle may mask it.
        if FileKind::from_name(&file_name(path)).is_some() {
            for position in (0..file.size()).step_by(CHUNK_BYTES) {
                crc = crc32c_append(crc, &file.read_at(position, CHUNK_BYTES as u64)?);
            }
        }
        Ok(Self { size: file.size(), crc })
    }
}

/// The checksum of a metadata directory with segments and snapshots of these names.
pub(super) fn metadata_dir_checksum(files: &BTreeMap<String, FileChecksum>) -> u32 {
    checksum(files)
}

pub(super) fn combine_checksums(sums: &BTreeMap<String, u32>) -> u32 {
    sums.iter().fold(0, |crc, (name, sum)| {
        crc32c_append(crc32c_append(crc, name.as_bytes()), &sum.to_be_bytes())
    })
}

fn checksum(value: &impl serde::Serialize) -> u32 {
    crc32c(&serde_json::to_vec(value).unwrap_or_default())
}
