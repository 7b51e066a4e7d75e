//! Keeps the archives that were unpacked, so that each is read once while a command runs.

use super::{Archive, ArchiveOptions, Pool};
use crate::source::{FileVersion, STDIN, Storage, checked, is_pipe};
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Piped input can be read only once, so it is cached for the whole process.
static PIPE_CACHE: Mutex<Vec<Arc<Archive>>> = Mutex::new(Vec::new());

static UNPACK_COUNTS: Mutex<BTreeMap<PathBuf, u64>> = Mutex::new(BTreeMap::new());

/// How often this process has unpacked the archive at a path.
pub fn unpack_count(path: &Path) -> u64 {
    lock(&UNPACK_COUNTS).get(path).copied().unwrap_or(0)
}

/// Adds one to [`unpack_count`], and returns the result.
pub(super) fn count_unpacking(path: &Path) -> u64 {
    let mut counts = lock(&UNPACK_COUNTS);
    let count = counts.entry(path.to_owned()).or_default();
    *count = count.saturating_add(1);
    *count
}

/// The archives that were opened, so that each is read once while a command runs.
#[derive(Clone, Default)]
pub struct ArchiveCache {
    archives: Arc<Mutex<CachedArchives>>,
    is_interactive: Arc<AtomicBool>,
}

// The contents can include secrets.
impl std::fmt::Debug for ArchiveCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ArchiveCache").finish_non_exhaustive()
    }
}

#[derive(Default)]
struct CachedArchives {
    by_path: BTreeMap<PathBuf, (ArchiveVersion, Slot)>,
    /// Has the bytes that they share.
    pool: Arc<Pool>,
    /// The memory that they take besides, as a running total.
    unshared_bytes: u64,
}

/// It is locked while its archive is read, so that a second thread waits instead of reading it too.
type Slot = Arc<Mutex<Option<Arc<Archive>>>>;

/// What makes a cached archive stale: its file, and the mapping and budget it was read with.
#[derive(Debug, PartialEq, Eq)]
struct ArchiveVersion {
    file: Option<FileVersion>,
    mmap: bool,
    initial_memory_budget: u64,
    max_unpacked_bytes: u64,
}

impl ArchiveCache {
    /// Whether the archive at this path has been read, or is being read.
    pub(crate) fn has(&self, path: &Path) -> bool {
        lock(&self.archives).by_path.contains_key(path)
    }

    /// Announces that a person will ask more questions, which may need any archive again.
    pub(crate) fn set_interactive(&self) {
        self.is_interactive.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_interactive(&self) -> bool {
        self.is_interactive.load(Ordering::Relaxed)
    }

    /// About how much memory its archives take, in bytes.
    pub(crate) fn kept_bytes(&self) -> u64 {
        let cached = lock(&self.archives);
        cached.pool.kept_bytes().saturating_add(cached.unshared_bytes)
    }

    pub(in crate::source) fn load(
        &self,
        path: &Path,
        options: ArchiveOptions,
    ) -> io::Result<Arc<Archive>> {
        if path == Path::new(STDIN) {
            return load_pipe(path, options);
        }
        if is_pipe(&checked(path.metadata())?) {
            return load_pipe(path, options);
        }

        let version = ArchiveVersion {
            file: Storage::Disk.version(path),
            mmap: options.mmap,
            initial_memory_budget: options.initial_memory_budget,
            max_unpacked_bytes: options.max_unpacked_bytes,
        };
        let slot = lock(&self.archives).slot(path, version);
        let mut slot = lock(&slot);
        if let Some(archive) = &*slot {
            return Ok(Arc::clone(archive));
        }

        // Only the slot is locked meanwhile, so that several archives can be read at once.
        let pool = Arc::clone(&lock(&self.archives).pool);
        let loaded = Archive::load(path, options, pool);
        let mut cached = lock(&self.archives);
        let archive = loaded.inspect_err(|_| drop(cached.by_path.remove(path)))?;
        cached.unshared_bytes = cached.unshared_bytes.saturating_add(archive.unshared_bytes());
        Ok(Arc::clone(slot.insert(Arc::new(archive))))
    }
}

impl CachedArchives {
    /// A stale version is dropped before the new one is read.
    fn slot(&mut self, path: &Path, version: ArchiveVersion) -> Slot {
        match self.by_path.get(path) {
            Some((cached, slot)) if *cached == version => return Arc::clone(slot),
            Some(_) => self.pool = Arc::default(),
            None => {}
        }
        let slot = Slot::default();
        self.by_path.insert(path.to_owned(), (version, Arc::clone(&slot)));
        slot
    }
}

fn load_pipe(path: &Path, options: ArchiveOptions) -> io::Result<Arc<Archive>> {
    let mut piped = lock(&PIPE_CACHE);
    if let Some(archive) = piped.iter().find(|archive| **archive.path() == *path) {
        return Ok(Arc::clone(archive));
    }
    let archive = Arc::new(Archive::read_pipe(path, options)?);
    piped.push(Arc::clone(&archive));
    Ok(archive)
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
