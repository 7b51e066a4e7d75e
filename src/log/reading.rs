//! What one process has read, so that nothing is read twice.
//!
//! A command opens one log several times: from its newest snapshot for the state, from its oldest
//! for the history, and at other offsets. All those logs have the same [`Reading`]. It keeps their
//! scans, and the [`Part`]s that the layers above build from them when they are first asked for.
//!
//! The key of a part has the versions of the files, so a changed file never gets an old part.

use super::batch::scan_cache::ScanCache;
use super::{FileKind, Log, MetaProperties, QuorumState, TrustMode};
use crate::base::ids::Offset;
use crate::base::problem::Defect;
use crate::source::{BufferId, FileVersion};
use std::any::Any;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// One reading of the files. Clones share it.
#[derive(Clone, Default)]
pub struct Reading(Arc<Shared>);

#[derive(Default)]
struct Shared {
    scans: ScanCache,
    /// Each is a [`Slot`], and no two have the same type.
    slots: Mutex<Vec<Arc<dyn Any + Send + Sync>>>,
    keeps_moments: AtomicBool,
    expects_undo: AtomicBool,
    counts: Mutex<PassCounts>,
}

/// Something that is built from the records. Only the last one of each type is kept. It must not
/// hold a [`Log`] of its own reading, since neither would ever be freed.
pub(crate) trait Part: Send + Sync + 'static {
    /// All that it depends on.
    type Key: PartialEq + Send + Sync + 'static;
}

struct Slot<P: Part> {
    key: P::Key,
    value: OnceLock<Arc<P>>,
    /// Held while the value is being built.
    builder: Mutex<()>,
}

/// How often the expensive steps were taken.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PassCounts {
    /// Calls of [`Log::open`], which scans only the bytes that are new.
    pub opens: usize,
    /// How often the records of a snapshot were applied.
    pub snapshot_loads: usize,
    /// How often the records before a snapshot were undone.
    pub undos: usize,
    /// The replays that began at a snapshot, or at the oldest record.
    pub replays: usize,
    /// The replays that began at a checkpoint.
    pub resumed_replays: usize,
    /// How often the end of a replay was compared with the newest snapshot.
    pub comparisons: usize,
}

impl PassCounts {
    /// What was done after the counts were `earlier`.
    #[must_use]
    pub fn since(self, earlier: Self) -> Self {
        Self {
            opens: self.opens - earlier.opens,
            snapshot_loads: self.snapshot_loads - earlier.snapshot_loads,
            undos: self.undos - earlier.undos,
            replays: self.replays - earlier.replays,
            resumed_replays: self.resumed_replays - earlier.resumed_replays,
            comparisons: self.comparisons - earlier.comparisons,
        }
    }
}

impl std::fmt::Debug for Reading {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Reading").finish_non_exhaustive()
    }
}

impl Reading {
    /// What has been done with the logs of this reading so far.
    pub fn counts(&self) -> PassCounts {
        *lock(&self.0.counts)
    }

    pub(crate) fn count(&self, add: impl FnOnce(&mut PassCounts)) {
        add(&mut lock(&self.0.counts));
    }

    /// From now on, also keeps what only a further question can use: histories, and the
    /// checkpoints from which other moments are replayed.
    pub fn keep_moments(&self) {
        self.0.keeps_moments.store(true, Ordering::Relaxed);
    }

    pub(crate) fn keeps_moments(&self) -> bool {
        self.0.keeps_moments.load(Ordering::Relaxed)
    }

    /// Says that the old records will be undone, so that even a large snapshot is loaded only once
    /// for that and for the state.
    pub(crate) fn expect_undo(&self) {
        self.0.expects_undo.store(true, Ordering::Relaxed);
    }

    pub(crate) fn expects_undo(&self) -> bool {
        self.0.expects_undo.load(Ordering::Relaxed)
    }

    /// Frees all parts, once a file is known to have changed.
    pub fn discard(&self) {
        lock(&self.0.slots).clear();
    }

    /// Like [`Self::discard`], but it keeps the parts of one type.
    pub(crate) fn discard_all_but<P: Part>(&self) {
        lock(&self.0.slots).retain(|slot| slot.is::<Slot<P>>());
    }

    pub(crate) fn discard_part<P: Part>(&self) {
        lock(&self.0.slots).retain(|slot| !slot.is::<Slot<P>>());
    }

    pub(super) fn scans(&self) -> &ScanCache {
        &self.0.scans
    }

    /// The part with this key, which is built if there is none. `build` returns `None` if it is
    /// canceled, and the next caller then tries again.
    pub(crate) fn get_or_build<P: Part>(
        &self,
        key: P::Key,
        build: impl FnOnce() -> Option<P>,
    ) -> Option<Arc<P>> {
        let slot = self.slot::<P>(key);
        // The thread that is building it may need the pool, so a worker of that must never wait.
        let is_worker = rayon::current_thread_index().is_some();
        let _builder =
            if is_worker { slot.builder.try_lock().ok() } else { Some(lock(&slot.builder)) };
        if let Some(value) = slot.value.get() {
            return Some(Arc::clone(value));
        }

        let value = Arc::new(build()?);
        Some(Arc::clone(slot.value.get_or_init(|| value)))
    }

    /// Leaves a part for one later call of [`Self::take`].
    pub(crate) fn offer<P: Part>(&self, key: P::Key, part: P) {
        self.slot::<P>(key).value.get_or_init(|| Arc::new(part));
    }

    /// Removes a part that was offered. `key` is called only if there is one of this type.
    pub(crate) fn take<P: Part + Clone>(&self, key: impl FnOnce() -> Option<P::Key>) -> Option<P> {
        let mut slots = lock(&self.0.slots);
        if !slots.iter().any(|slot| slot.is::<Slot<P>>()) {
            return None;
        }

        let slot = remove_slot::<P>(&mut slots, &key()?)?;
        let value = Arc::clone(slot.value.get()?);
        drop(slot);
        Some(Arc::unwrap_or_clone(value))
    }

    /// Finds or adds a slot. Room is made before the new part is built, which lowers the peak.
    fn slot<P: Part>(&self, key: P::Key) -> Arc<Slot<P>> {
        let mut slots = lock(&self.0.slots);
        let slot = remove_slot::<P>(&mut slots, &key).unwrap_or_else(|| {
            Arc::new(Slot { key, value: OnceLock::new(), builder: Mutex::default() })
        });

        slots.retain(|other| !other.is::<Slot<P>>());
        slots.push(Arc::<Slot<P>>::clone(&slot));
        slot
    }
}

fn remove_slot<P: Part>(
    slots: &mut Vec<Arc<dyn Any + Send + Sync>>,
    key: &P::Key,
) -> Option<Arc<Slot<P>>> {
    let index = slots
        .iter()
        .position(|slot| slot.downcast_ref::<Slot<P>>().is_some_and(|slot| slot.key == *key))?;
    slots.remove(index).downcast().ok()
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Two logs with equal keys have the same records under the same handles, and a replay of either
/// gives the same result. Their cutoffs may differ.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct RecordsKey {
    files: Vec<FileKey>,
    dir: Option<PathBuf>,
    first_applied_offset: Offset,
    is_rewound: bool,
    defects: Vec<Defect>,
    ignored_files: Vec<Arc<Path>>,
    meta_properties: Option<MetaProperties>,
    quorum_state: Option<QuorumState>,
}

#[derive(Clone, Debug, PartialEq)]
struct FileKey {
    path: Arc<Path>,
    version: FileVersion,
    kind: FileKind,
    buffer: BufferId,
    batch_indexes: Range<usize>,
}

impl Log {
    /// The reading that it belongs to, as does every log that is opened from it.
    #[doc(hidden)]
    pub fn reading(&self) -> &Reading {
        &self.options.internal.reading
    }

    /// `None` if no other log can share its parts, as when it is joined from copies or still grows.
    pub(crate) fn records_key(&self) -> Option<RecordsKey> {
        if !self.has_reproducible_handles() || self.options.follow {
            return None;
        }

        let mut files = Vec::with_capacity(self.files.len());
        for file in &self.files {
            files.push(FileKey {
                path: Arc::clone(&file.path),
                version: self.version_of(file.buffer)?,
                kind: file.kind,
                buffer: file.buffer,
                batch_indexes: file.batch_indexes.clone(),
            });
        }
        Some(RecordsKey {
            files,
            dir: self.dir.clone(),
            first_applied_offset: self.first_applied_offset,
            is_rewound: self.rewind.is_some(),
            defects: self.defects.stored().to_vec(),
            ignored_files: self.ignored_files.iter().map(|it| Arc::clone(&it.path)).collect(),
            meta_properties: self.side_files.meta_properties.clone(),
            quorum_state: self.side_files.quorum_state.clone(),
        })
    }

    /// Whether its handles, and what its records mean, depend on nothing but its files.
    pub(super) fn has_reproducible_handles(&self) -> bool {
        let has_compressed_batches = self.buffer_owners.len() > self.files.len();
        !has_compressed_batches
            && self.uses_only_builtin_schemas()
            && self.options.internal.overlay.is_none()
            && self.options.trust == TrustMode::VerifiedOnly
    }

    /// The version that a file had when it was read into this buffer.
    pub(super) fn version_of(&self, buffer: BufferId) -> Option<FileVersion> {
        let index = self.file_versions.binary_search_by_key(&buffer, |(id, _)| *id).ok()?;
        Some(self.file_versions[index].1)
    }
}
