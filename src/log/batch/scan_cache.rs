//! Remembers the batches of the large files that were scanned last.
//!
//! A command opens one log several times: from its newest snapshot for the state, from its oldest
//! for the history, and at other offsets. Only the first of these reads a file's batches. If a
//! running node has appended to it since, only the new ones are read.

use super::entry::BatchEntry;
use super::header::BatchHeader;
use super::scan::ScannedFile;
use crate::log::file_selection::rewound::{Rewind, RewindKey};
use crate::source::{Bytes, FileVersion};
use std::collections::VecDeque;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// A smaller file is scanned in less than a millisecond.
const MIN_FILE_SIZE: u64 = 1 << 20;
const MAX_FILES: usize = 64;
/// For all files together. That is 10 MiB.
const MAX_ENTRIES: usize = 1 << 18;

/// The files that were scanned, so that each is scanned once while a command runs.
#[derive(Clone, Default)]
pub struct ScanCache {
    scans: Arc<Mutex<VecDeque<Arc<CachedScan>>>>,
    last_rewind: Arc<Mutex<Option<CachedRewind>>>,
}

type CachedRewind = (RewindKey, Option<Arc<Rewind>>);

impl std::fmt::Debug for ScanCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ScanCache").finish_non_exhaustive()
    }
}

/// The batches at the start of a file that are intact and uncompressed. Any others have defects or
/// buffers that belong to one log, so they are always read again.
pub(crate) struct CachedScan {
    path: Arc<Path>,
    version: FileVersion,
    /// The file's content, for as long as a log uses it.
    bytes: Weak<Bytes>,
    entries: Vec<BatchEntry>,
    last_header: BatchHeader,
}

impl CachedScan {
    /// The mapping that was scanned, if it is still there and has all of this version.
    pub(crate) fn mapping(&self, version: FileVersion) -> Option<Arc<Bytes>> {
        let bytes = self.bytes.upgrade()?;
        (version == self.version && matches!(*bytes, Bytes::Mapped(_))).then_some(bytes)
    }

    /// The entries, if `bytes` still has their last batch. A follower may have truncated its log,
    /// and then appended more than it had before.
    pub(crate) fn entries_of(&self, bytes: &[u8]) -> &[BatchEntry] {
        let last_header = self.entries.last().and_then(|last| last.header(bytes));
        if last_header == Some(self.last_header) { &self.entries } else { &[] }
    }
}

impl ScanCache {
    /// The result of `undo`, which is not called again while the key stays the same.
    pub(crate) fn rewind(
        &self,
        key: RewindKey,
        undo: impl FnOnce() -> Option<Arc<Rewind>>,
    ) -> Option<Arc<Rewind>> {
        let lock = || self.last_rewind.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((last_key, rewind)) = &*lock()
            && *last_key == key
        {
            return rewind.clone();
        }

        let rewind = undo();
        *lock() = Some((key, rewind.clone()));
        rewind
    }

    /// The scan of this version of a file, or of a shorter one that it has grown from.
    pub(crate) fn find(&self, path: &Path, version: FileVersion) -> Option<Arc<CachedScan>> {
        let scans = self.lock();
        let scan = scans.iter().find(|scan| *scan.path == *path)?;
        let is_usable = version == scan.version || version.has_grown_from(scan.version);
        is_usable.then(|| Arc::clone(scan))
    }

    /// Remembers a scan from the start of a file, and forgets the oldest ones if there are too
    /// many.
    pub(crate) fn insert(&self, file: &ScannedFile, version: FileVersion) {
        let is_plain = |entry: &&BatchEntry| {
            entry.is_readable_by_kafka() && !entry.has_flag(BatchEntry::DECOMPRESSED)
        };
        if file.size < MIN_FILE_SIZE || file.entries.len() > MAX_ENTRIES {
            return;
        }
        let entries: Vec<BatchEntry> = file.entries.iter().take_while(is_plain).copied().collect();
        let Some(last_header) = entries.last().and_then(|last| last.header(file.bytes())) else {
            return;
        };
        let scan = CachedScan {
            path: Arc::clone(&file.path),
            version,
            bytes: Arc::downgrade(&file.source.share(file.buffer)),
            entries,
            last_header,
        };

        let mut scans = self.lock();
        scans.retain(|other| other.path != scan.path);
        scans.push_front(Arc::new(scan));
        scans.truncate(MAX_FILES);
        while scans.iter().map(|scan| scan.entries.len()).sum::<usize>() > MAX_ENTRIES {
            scans.pop_back();
        }
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Arc<CachedScan>>> {
        self.scans.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
