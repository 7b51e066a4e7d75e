//! The parts of a [`Reading`](crate::log::Reading) that are images: that of a snapshot, a state
//! that is handed over, and the checkpoints from which a replay reaches another moment.
//!
//! A copy of an image shares its topics until they change. So one that may never be used is kept
//! only if even a full copy is small.

use super::observer::{NoObserver, Observer};
use super::state::{PausedPass, ReplayPass, State, chunk_end};
use crate::base::ids::Offset;
use crate::image::{Image, Partition, Progress};
use crate::log::Log;
use crate::log::reading::{Part, RecordsKey};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// For the image of a snapshot, and for all checkpoints of one kind of replay.
const MAX_KEPT_BYTES: usize = 12 << 20;
const MAX_CHECKPOINTS: usize = 3;

impl Image {
    /// Roughly what a copy takes once all its topics have changed.
    fn size_of_copy(&self) -> usize {
        const TOPIC_BYTES: usize = 96;
        const ACL_BYTES: usize = 40;
        self.topics.partition_counts().total * size_of::<Partition>()
            + self.topics.len() * TOPIC_BYTES
            + self.acls().len() * ACL_BYTES
    }
}

/// A pass that has read a snapshot, and nothing else.
#[derive(Clone)]
struct LoadedSnapshot(PausedPass);

impl Part for LoadedSnapshot {
    type Key = RecordsKey;
}

impl<'a> ReplayPass<'a, NoObserver> {
    /// A pass that has read the snapshot of a log whose older records may be undone.
    ///
    /// If a node has only one snapshot, both its state and the undo begin with it. Whichever comes
    /// first leaves a copy for the other.
    pub(in crate::image) fn after_snapshot(log: &'a Arc<Log>) -> Self {
        let reading = log.reading();
        if let Some(LoadedSnapshot(paused)) = reading.take(|| log.records_key()) {
            return paused.resume(log, NoObserver);
        }

        // Of many nodes, only one has its records undone.
        let is_first = reading.counts().snapshot_loads == 0;
        let mut pass = PausedPass::at_start(log).resume(log, NoObserver);
        pass.read_batches(0..log.segment_batch_indexes().start);
        if is_first
            && !log.has_other_snapshots()
            && (reading.expects_undo() || pass.replay().image().size_of_copy() <= MAX_KEPT_BYTES)
            && let Some(key) = log.records_key()
        {
            reading.offer(key, LoadedSnapshot(pass.copy_without_log()));
        }
        pass
    }
}

/// A state that one part of a command has read, and another is about to need.
#[derive(Clone)]
struct OfferedState(State);

impl Part for OfferedState {
    type Key = (RecordsKey, Option<Offset>);
}

impl State {
    /// Spares the next [`State::read`] of the same files its replay. It does nothing for a state
    /// that was made in another way.
    pub(crate) fn offer_to_reading(&self) {
        let log = self.image().log();
        if self.is_as_read()
            && let Some(records) = log.records_key()
        {
            let state = self.clone().with_log(Log::placeholder());
            log.reading().offer((records, log.cutoff_offset()), OfferedState(state));
        }
    }

    pub(super) fn take_offered(log: &Arc<Log>) -> Option<Self> {
        let key = || Some((log.records_key()?, log.cutoff_offset()));
        let OfferedState(state) = log.reading().take(key)?;
        Some(state.with_log(Arc::clone(log)))
    }

    /// Tells `observer` of the records of `log` that follow this state. If the state was not read
    /// from the same files, it is told of the earlier records too.
    pub(crate) fn observe_later_records<O: Observer>(&self, log: &Arc<Log>, observer: O) -> O {
        let (paused, next_batch) = match self.next_batch_in(log) {
            Some(next_batch) => {
                log.reading().count(|counts| counts.resumed_replays += 1);
                (PausedPass::with_image(self.image().clone()), next_batch)
            }
            None => (PausedPass::new(log), 0),
        };
        let mut pass = paused.resume(log, observer);
        pass.read_batches(next_batch..log.batch_count());
        pass.pause().1
    }

    /// `None` unless a replay of `log` has this image between two batches.
    fn next_batch_in(&self, log: &Log) -> Option<usize> {
        let own_log = self.image().log();
        let cutoff = own_log.cutoff_offset()?;
        if !self.is_as_read()
            || self.open_transaction().is_some()
            || self.defects().has_damaged_records()
            || own_log.records_key()? != log.records_key()?
        {
            return None;
        }
        let (next_batch, straddling) = log.split_batches_at_offset(cutoff);
        straddling.is_empty().then_some(next_batch)
    }
}

/// An observer whose replay can go on from a checkpoint. What it makes of a record must not depend
/// on the cutoff of the log, so that a moment never shows what came later.
pub(crate) trait Resumable: Observer + Send + Sized + 'static {
    /// What its results depend on, apart from the records.
    type Settings: PartialEq + Send + Sync + 'static;

    /// `None` if this replay must begin at the start.
    fn settings(&self) -> Option<Self::Settings>;

    /// A copy that has [`Log::placeholder`] in place of its log. The two may then share data.
    fn save(&mut self) -> Self;

    /// Roughly how many bytes such a copy takes.
    fn size_of_copy(&self) -> usize;

    /// Whether `saved` has observed all that this one is asked for.
    fn can_restore(&self, _saved: &Self) -> bool {
        true
    }

    /// Takes over what `saved` has observed. This one has observed nothing yet.
    fn restore(&mut self, saved: &Self);
}

struct Checkpoint<O> {
    pass: PausedPass,
    observer: O,
    bytes: usize,
}

/// By the index of the batch that comes next.
struct Checkpoints<O>(Mutex<BTreeMap<usize, Checkpoint<O>>>);

impl<O: Resumable> Part for Checkpoints<O> {
    type Key = (RecordsKey, O::Settings);
}

impl<O: Resumable> Checkpoints<O> {
    /// `None` unless the reading keeps them for such a replay.
    fn of(log: &Log, observer: &O) -> Option<Arc<Self>> {
        if !log.reading().keeps_moments() || log.segments().is_empty() {
            return None;
        }
        let key = (log.records_key()?, observer.settings()?);
        log.reading().get_or_build(key, || Some(Self(Mutex::default())))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<usize, Checkpoint<O>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Begins at the last checkpoint up to the batch at `limit`, and returns its index too.
    fn resume<'a>(
        &self,
        log: &'a Arc<Log>,
        mut observer: O,
        limit: usize,
    ) -> (usize, ReplayPass<'a, O>) {
        let checkpoints = self.lock();
        let found = checkpoints.range(..=limit).rfind(|(_, it)| observer.can_restore(&it.observer));
        let Some((&index, checkpoint)) = found else {
            return (0, ReplayPass::new(log, observer));
        };
        log.reading().count(|counts| counts.resumed_replays += 1);
        observer.restore(&checkpoint.observer);
        (index, checkpoint.pass.clone().resume(log, observer))
    }

    fn save(&self, index: usize, pass: &mut ReplayPass<'_, O>) {
        let bytes = pass.replay().image().size_of_copy() + pass.observer().size_of_copy();
        if bytes > MAX_KEPT_BYTES {
            return;
        }

        // A later moment is soon reached from this checkpoint, but an earlier one is not.
        let mut checkpoints = self.lock();
        checkpoints.remove(&index);
        while checkpoints.len() >= MAX_CHECKPOINTS
            || checkpoints.values().map(|it| it.bytes).sum::<usize>() + bytes > MAX_KEPT_BYTES
        {
            if checkpoints.range(index..).next().is_some() {
                checkpoints.pop_last();
            } else {
                checkpoints.pop_first();
            }
        }
        let observer = pass.observer().save();
        checkpoints.insert(index, Checkpoint { pass: pass.copy_without_log(), observer, bytes });
    }
}

impl<'a, O: Resumable> ReplayPass<'a, O> {
    /// A pass that has read the log to its end.
    pub(crate) fn read_all_from_checkpoint(log: &'a Arc<Log>, observer: O) -> Self {
        if log.reading().keeps_moments() {
            return Self::read_from_checkpoint(log, observer, log.batch_count(), &())
                .expect("nothing cancels without a progress reporter");
        }

        let mut pass = Self::new(log, observer);
        pass.read_all();
        pass
    }

    /// A pass that has read the batches before the one at `end`, as [`Self::read_unless_canceled`]
    /// would from the start. `None` if canceled.
    pub(crate) fn read_from_checkpoint(
        log: &'a Arc<Log>,
        observer: O,
        end: usize,
        progress: &dyn Progress,
    ) -> Option<Self> {
        let Some(checkpoints) = Checkpoints::of(log, &observer) else {
            let mut pass = Self::new(log, observer);
            return pass.read_unless_canceled(0..end, progress).then_some(pass);
        };

        let limit = match log.cutoff_offset() {
            Some(cutoff) => log.split_batches_at_offset(cutoff).0.min(end),
            None => end,
        };
        let (mut position, mut pass) = checkpoints.resume(log, observer, limit);
        progress.set_total(log.size_of_batches(position..log.batch_count()));
        for stop in checkpoint_indexes(log, position..limit, pass.observer()) {
            pass.read_in_chunks(position..stop, progress).then_some(())?;
            checkpoints.save(stop, &mut pass);
            position = stop;
        }
        pass.read_in_chunks(position..end, progress).then_some(pass)
    }
}

/// Where to save checkpoints among these batches: halfway, and shortly before their end. A pass
/// pauses there in any case, so its observer sees no difference.
fn checkpoint_indexes(log: &Log, batches: Range<usize>, observer: &dyn Observer) -> Vec<usize> {
    let mut pauses = Vec::new();
    let mut index = chunk_end(log, batches.start, observer.event_filter());
    while index < batches.end {
        pauses.push(index);
        index = chunk_end(log, index, observer.event_filter());
    }

    match pauses.as_slice() {
        [] => Vec::new(),
        [only] => vec![*only],
        [earlier @ .., last] => vec![earlier[earlier.len() / 2], *last],
    }
}
