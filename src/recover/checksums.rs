//! Checksums that show whether a log directory has changed since a plan was made. A bundle gives
//! the same as its directory.

use super::Refusal;
use crate::base::bytes::crc32c;
use crate::base::ids::Uuid;
use crate::evidence::log_dirs::{LogDir, PartitionSummary};
use crate::log::{FileKind, METADATA_DIR, file_name};
use crate::plan::repair::{META_PROPERTIES, read_summaries, refuse_link, refuse_unreadable};
use crate::source::{Links, Storage};
use crc32c::crc32c_append;
use std::collections::BTreeMap;
use std::path::Path;

pub(super) const MAX_META_PROPERTIES_BYTES: u64 = 1 << 20;

/// A checksum for each entry of a log directory that a plan depends on.
pub(super) fn entry_checksums(disk: &LogDir) -> Result<BTreeMap<String, u32>, Refusal> {
    let mut sums = BTreeMap::new();
    for (dir, summary) in disk.partitions.iter().zip(read_summaries(disk)?) {
        sums.insert(dir.name.to_string(), partition_checksum(dir.valid_topic_id(), summary));
    }

    let identity = disk.path.join(META_PROPERTIES);
    if let Ok(bytes) = disk.storage.read(&identity, MAX_META_PROPERTIES_BYTES, Links::Refuse) {
        sums.insert(META_PROPERTIES.to_owned(), crc32c(&bytes));
    }
    let metadata = disk.path.join(METADATA_DIR);
    check_not_linked(&disk.storage, &disk.path.join("bootstrap.checkpoint"))?;
    check_not_linked(&disk.storage, &metadata)?;
    if disk.storage.is_dir(&metadata) {
        sums.insert(METADATA_DIR.to_owned(), read_metadata_checksum(&disk.storage, &metadata)?);
    }
    Ok(sums)
}

/// The checks read metadata through a link, as Kafka does, but a plan must not be built on it.
fn check_not_linked(storage: &Storage, path: &Path) -> Result<(), Refusal> {
    if storage.is_link(path) && !storage.is_broken_link(path) {
        return Err(refuse_link(path));
    }
    Ok(())
}

pub(super) fn partition_checksum(topic_id: Option<Uuid>, log: &PartitionSummary) -> u32 {
    let newest_segment = log.newest_segment_base_and_size;
    let ends = (topic_id, log.start_offset, log.end_offset, log.last_epoch, newest_segment);
    log.gaps.iter().map(checksum).fold(checksum(&ends), u32::wrapping_add)
}

fn read_metadata_checksum(storage: &Storage, dir: &Path) -> Result<u32, Refusal> {
    let mut by_name = BTreeMap::new();
    for path in storage.list(dir).map_err(|error| refuse_unreadable(dir, error))? {
        check_not_linked(storage, &path)?;
        let extension = path.extension().unwrap_or_default();
        if (extension == "log" || extension == "checkpoint") && storage.is_file(&path) {
            let read = FileChecksum::read(storage, &path);
            let sum = read.map_err(|error| refuse_unreadable(&path, error))?;
            by_name.insert(file_name(&path).into_owned(), sum);
        }
    }
    Ok(metadata_dir_checksum(&by_name))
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
        let file = storage.open(path, Links::Refuse)?;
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
