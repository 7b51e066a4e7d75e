//! Remembers the batches that were decoded, so that no range of a log is decoded twice.
//!
//! A log is opened several times, and the other nodes have the same batches, in segments that begin
//! elsewhere. So a file is remembered as a list of [`SharedRange`]s. A new file is compared with the
//! known ones, once, and only the bytes that none of them has are decoded.

mod blocks;
mod change_table;
mod shared_range;
mod shared_scan;

pub(crate) use blocks::SharedBlock;
pub(crate) use change_table::{BatchItem, BatchItems, ChangeRun, PartitionChange};
pub(crate) use shared_range::SharedRange;

use super::header::{BatchHeader, parse_offset_size_magic};
use super::scan::ScannedFile;
use crate::source::{Bytes, FileVersion, Storage};
use std::cell::OnceCell;
use std::collections::VecDeque;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// A smaller file is not remembered.
const MIN_FILE_SIZE: u64 = 64 << 10;

/// A smaller file is read again in less than a millisecond, which is safer than its version.
const MIN_SIZE_TO_TRUST_VERSION: usize = 1 << 20;

const MAX_FILES: usize = 2048;

/// For all files together. That is 20 MiB.
const MAX_DECODED_ENTRIES: usize = 1 << 19;

/// The files that a reading has scanned.
#[derive(Default)]
pub(crate) struct ScanCache {
    /// The oldest first.
    scans: Mutex<VecDeque<Arc<CachedScan>>>,
}

/// The batches of a file that are intact and uncompressed. Any others have defects or buffers that
/// belong to one log, so they are always read again.
pub(crate) struct CachedScan {
    path: Arc<Path>,
    version: FileVersion,
    /// The file itself or its archive, and the version that it had.
    file_on_disk: (Arc<Path>, Option<FileVersion>),
    /// The file's content, for as long as a log uses it.
    bytes: Weak<Bytes>,
    /// In the order of the file.
    ranges: Arc<[SharedRange]>,
    /// That of the last batch in `ranges`.
    last_header: BatchHeader,
    /// How many entries of `ranges` were decoded from this file.
    decoded_entry_count: usize,
}

impl CachedScan {
    /// The mapping that was scanned, if it is still there.
    pub(crate) fn mapping(&self) -> Option<Arc<Bytes>> {
        self.bytes.upgrade().filter(|bytes| matches!(**bytes, Bytes::Mapped(_)))
    }

    /// The ranges that a later reading of the same file can take without looking at them.
    pub(crate) fn ranges_of(&self, bytes: &[u8]) -> &[SharedRange] {
        let is_trusted = bytes.len() >= MIN_SIZE_TO_TRUST_VERSION && self.has_last_batch(bytes);
        if is_trusted { &self.ranges } else { &[] }
    }

    /// A follower may have truncated its log after the version was taken.
    fn has_last_batch(&self, bytes: &[u8]) -> bool {
        self.ranges.last().and_then(|last| last.last_header(bytes)) == Some(self.last_header)
    }

    /// The bytes that were scanned. A mapping shows later changes, so its file must have had none.
    fn unchanged_bytes(&self) -> Option<Arc<Bytes>> {
        let bytes = self.bytes.upgrade()?;
        let (path, then) = &self.file_on_disk;
        (Storage::Disk.version(path) == *then && self.has_last_batch(&bytes)).then_some(bytes)
    }
}

/// The result of [`CachedScan::unchanged_bytes`], once it has been asked for.
type ScannedBytes = OnceCell<Option<Arc<Bytes>>>;

/// The known files that one new file is compared with.
struct References(Vec<(Arc<CachedScan>, ScannedBytes)>);

impl References {
    /// The known batches that `bytes` begins with. Forgets the files that end before them.
    fn find_equal_range(&mut self, bytes: &[u8]) -> Option<SharedRange> {
        let (offset, ..) = parse_offset_size_magic(bytes)?;
        self.0.retain(|(scan, _)| scan.last_header.last_offset() >= offset);
        self.0.iter().find_map(|(scan, scanned_bytes)| {
            let range = scan.ranges.iter().find_map(|range| range.starting_at(offset))?;
            range.equal_part(scanned_bytes.get_or_init(|| scan.unchanged_bytes()).as_ref()?, bytes)
        })
    }
}

impl ScanCache {
    /// The scan of this version of a file. One that has grown may have changed anywhere.
    pub(crate) fn find(&self, path: &Path, version: FileVersion) -> Option<Arc<CachedScan>> {
        let scans = self.lock();
        let scan = scans.iter().find(|scan| scan.path.as_os_str() == path.as_os_str())?;
        (version == scan.version).then(|| Arc::clone(scan))
    }

    /// Remembers a scan from the start of a file, and forgets the oldest ones if there are too
    /// many.
    pub(crate) fn insert(&self, file: &ScannedFile, version: FileVersion, storage: &Storage) {
        let last_header = file.shared_ranges.last().and_then(|it| it.last_header(file.bytes()));
        let Some(last_header) = last_header else { return };
        let file_on_disk = match storage.archive() {
            Some(archive) => (Arc::clone(archive.path()), Storage::Disk.version(archive.path())),
            None => (Arc::clone(&file.path), Some(version)),
        };
        let mut scan = CachedScan {
            path: Arc::clone(&file.path),
            version,
            file_on_disk,
            bytes: Arc::downgrade(&file.source.share(file.buffer)),
            ranges: Arc::clone(&file.shared_ranges),
            last_header,
            decoded_entry_count: file.shared_ranges.iter().map(SharedRange::unshared_count).sum(),
        };

        let mut scans = self.lock();
        match scans.iter_mut().find(|it| it.path.as_os_str() == scan.path.as_os_str()) {
            Some(earlier) => {
                scan.decoded_entry_count =
                    scan.decoded_entry_count.max(earlier.decoded_entry_count);
                *earlier = Arc::new(scan);
            }
            None => scans.push_back(Arc::new(scan)),
        }
        let is_too_large = |scans: &VecDeque<Arc<CachedScan>>| {
            let entry_count: usize = scans.iter().map(|scan| scan.decoded_entry_count).sum();
            scans.len() > MAX_FILES || (scans.len() > 1 && entry_count > MAX_DECODED_ENTRIES)
        };
        while is_too_large(&scans) {
            scans.pop_front();
        }
    }

    fn references(&self) -> References {
        let scans = self.lock();
        let in_use = scans.iter().filter(|scan| scan.bytes.strong_count() > 0);
        References(in_use.map(|scan| (Arc::clone(scan), OnceCell::new())).collect())
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Arc<CachedScan>>> {
        self.scans.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
