//! The state and the diagnosis that the lines of a prompt share. Unlike the parts of a
//! [`Reading`](crate::log::Reading), they outlive a change of the files, so that answers agree.

use crate::answers::input::AssessedClusters;
use crate::base::caveat::Caveat;
use crate::base::error::Error;
use crate::base::ids::Timestamp;
use crate::base::messages::MessageQueue;
use crate::image::State;
use crate::log::{Moment, ServerProperties};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

/// Only lines with the flags of the shell get one, so the flags are not among its keys.
#[derive(Debug, Default)]
pub(crate) struct KeptAnswers {
    /// The flag says whether the command shows byte positions.
    states: Slots<(PathBuf, Option<Moment>, bool), State>,
    server_properties: Slots<(PathBuf, Option<Moment>), Vec<ServerProperties>>,
    assessments: Slots<String, AssessedClusters>,
    /// The log directories on disk that its diagnoses have read.
    log_dirs: Mutex<BTreeSet<Arc<Path>>>,
    /// When the first of them began.
    diagnosed_at: OnceLock<Timestamp>,
    was_used: AtomicBool,
    was_diagnosis_used: AtomicBool,
}

/// The first value and the latest one. Each may hold all nodes, so there is no room for more.
#[derive(Debug)]
struct Slots<K, V>(Mutex<Vec<Slot<K, V>>>);

#[derive(Debug)]
struct Slot<K, V> {
    key: K,
    value: V,
    /// What was said about the inputs when it was read. Every answer from it says that again.
    remarks: Vec<Caveat>,
}

impl<K, V> Default for Slots<K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: PartialEq, V> Slots<K, V> {
    fn lock(&self) -> MutexGuard<'_, Vec<Slot<K, V>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn insert(&self, slot: Slot<K, V>) {
        let mut slots = self.lock();
        slots.truncate(1);
        slots.push(slot);
    }
}

impl KeptAnswers {
    pub(crate) fn has_assessment(&self) -> bool {
        !self.assessments.lock().is_empty()
    }

    /// Whether it has supplied anything since the last call.
    pub(crate) fn take_was_used(&self) -> bool {
        self.was_used.swap(false, Ordering::Relaxed)
    }

    pub(crate) fn note_use_of_diagnosis(&self) {
        self.was_diagnosis_used.store(true, Ordering::Relaxed);
    }

    /// If an earlier diagnosis has been used since the last call, when that was made.
    pub(crate) fn take_time_of_used_diagnosis(&self) -> Option<Timestamp> {
        if !self.was_diagnosis_used.swap(false, Ordering::Relaxed) {
            return None;
        }
        self.diagnosed_at.get().copied()
    }

    pub(crate) fn log_dirs(&self) -> MutexGuard<'_, BTreeSet<Arc<Path>>> {
        self.log_dirs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn state(
        &self,
        key: (PathBuf, Option<Moment>, bool),
        notes: &MessageQueue,
        read: impl FnOnce() -> Result<State, Error>,
    ) -> Result<State, Error> {
        self.get_or_read(&self.states, key, notes, |it| Some(it.clone()), read)
    }

    pub(super) fn server_properties(
        &self,
        key: (PathBuf, Option<Moment>),
        notes: &MessageQueue,
        read: impl FnOnce() -> Vec<ServerProperties>,
    ) -> Vec<ServerProperties> {
        let read = || Ok::<_, !>(read());
        let Ok(files) =
            self.get_or_read(&self.server_properties, key, notes, |it| Some(it.clone()), read);
        files
    }

    pub(super) fn assessment<E>(
        &self,
        key: String,
        notes: &MessageQueue,
        read: impl FnOnce() -> Result<AssessedClusters, E>,
    ) -> Result<AssessedClusters, E> {
        let mut is_new = false;
        let assessed =
            self.get_or_read(&self.assessments, key, notes, AssessedClusters::try_clone, || {
                is_new = true;
                self.diagnosed_at.get_or_init(Timestamp::now);
                read().inspect(|assessed| self.note_log_dirs(assessed))
            });
        if !is_new {
            self.note_use_of_diagnosis();
        }
        assessed
    }

    fn note_log_dirs(&self, assessed: &AssessedClusters) {
        let nodes = assessed.clusters.iter().flat_map(|it| &it.cluster.nodes);
        let dirs = nodes.flat_map(|node| &node.log_dirs);
        let on_disk = dirs.filter(|dir| dir.exists && dir.storage.archive().is_none());
        self.log_dirs().extend(on_disk.map(|dir| Arc::clone(&dir.path)));
    }

    /// `copy` returns `None` for a value that cannot be kept.
    fn get_or_read<K: PartialEq, V, E>(
        &self,
        slots: &Slots<K, V>,
        key: K,
        notes: &MessageQueue,
        copy: impl Fn(&V) -> Option<V>,
        read: impl FnOnce() -> Result<V, E>,
    ) -> Result<V, E> {
        if let Some(slot) = slots.lock().iter().find(|slot| slot.key == key)
            && let Some(value) = copy(&slot.value)
        {
            self.was_used.store(true, Ordering::Relaxed);
            slot.remarks.iter().for_each(|remark| notes.push_caveat(remark.clone()));
            return Ok(value);
        }

        let value = read()?;
        if let Some(copy) = copy(&value) {
            slots.insert(Slot { key, value: copy, remarks: notes.caveats() });
        }
        Ok(value)
    }
}
