//! A log from one snapshot on, with cached intermediate images.

use super::ChangeList;
use crate::base::ids::Offset;
use crate::image::replay::observer::{NoObserver, Observer};
use crate::image::replay::state::{PausedPass, State};
use crate::image::{Change, PartialChange, Progress};
use crate::log::Log;
use crate::source::RecordRef;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Images are cached this many batches before the last requested moment.
const CACHE_BATCH_DISTANCES: [usize; 4] = [65_536, 4096, 256, 16];
/// The maximum number of cached images.
const MAX_CACHED_PASSES: usize = 8;

/// A log from one snapshot on.
#[derive(Debug)]
pub(super) struct ReplayCache {
    /// It may be replaced by a longer version of itself.
    pub(super) log: Arc<Log>,
    /// The starting point: the snapshot's last offset, or the offset before the log's first record.
    base_state_offset: Offset,
    /// The first available offset; `None` if unknown.
    first_offset: Option<Offset>,
    /// The last offset before any missing records; `None` for the end of the log.
    last_offset: Option<Offset>,
    /// By the index of the batch that comes next.
    paused_passes: BTreeMap<usize, PausedPass>,
}

impl ReplayCache {
    /// Creates an empty cache for a log that was opened for a moment, or for the end.
    pub(super) fn new(log: Arc<Log>, requested: Option<Offset>) -> Self {
        let (base_state_offset, mut first_offset) = match log.snapshot() {
            Some(file) => {
                let base = file.kind.snapshot_end().map(|end| end.plus(-1));
                (base.unwrap_or(Offset(-1)), base)
            }
            None => {
                let first = log.batch(0).map(|batch| batch.header.base_offset);
                (first.map_or(Offset(-1), |first| first.plus(-1)), first)
            }
        };
        let rewound = requested.and_then(|offset| log.resumed_log_at(offset)).unwrap_or(&log);
        if let Some(rewind) = rewound.rewind() {
            first_offset = Some(rewind.first_offset.plus(-1));
        }
        let last_offset = requested.map(|requested| {
            // From the snapshot on, states are read from it.
            if let Some(rewind) = rewound.rewind() {
                return rewind.snapshot_end.plus(-2).max(requested);
            }

            let ranges = log.available_offsets();
            ranges
                .iter()
                .find(|r| r.first <= requested && requested <= r.last)
                .map_or(requested, |range| range.last)
        });
        Self { log, base_state_offset, first_offset, last_offset, paused_passes: BTreeMap::new() }
    }

    /// Creates an empty cache for a snapshot without a name, which stands at `offset` in its
    /// series.
    pub(super) fn of_numbered_snapshot(log: Arc<Log>, offset: Offset) -> Self {
        Self { first_offset: Some(offset), last_offset: Some(offset), ..Self::new(log, None) }
    }

    /// Whether the state at `offset` is available from this cache.
    pub(super) fn contains(&self, offset: Offset) -> bool {
        self.first_offset.is_none_or(|first| first <= offset)
            && self.last_offset.is_none_or(|last| offset <= last)
            && !self.log.omits_record_at(offset)
    }

    /// Returns the state at `until` or at the end, with the changes after `since`; `None` if
    /// `progress` cancels.
    pub(super) fn state_at(
        &mut self,
        until: Option<Offset>,
        since: Offset,
        progress: &dyn Progress,
    ) -> Option<(State, ChangeList)> {
        let log = Arc::clone(&self.log);
        let since = since.max(self.base_state_offset);
        let (first_batch, straddling) = log.split_batches_at_offset(since);
        let paused = self.replay_up_to_batch(first_batch, progress)?;
        // If `since` is inside a batch, the records up to it are not part of the step.
        let before = straddling.iter().filter_map(|index| log.batch(*index));
        let before = before.filter(|batch| batch.may_be_applied() && !batch.in_snapshot());
        let before = before.flat_map(|batch| batch.records().filter_map(Result::ok));
        let collector = ChangeCollector {
            records_to_skip: before.filter(|record| record.offset <= since).count(),
            records_seen: 0,
            changes: ChangeList::default(),
        };
        let cut = match until {
            Some(_) => Arc::new(log.with_cutoff(until)),
            None => log,
        };
        let mut end = cut.batch_count();
        if let Some(until) = until {
            let (beyond, straddling) = cut.split_batches_at_offset(until);
            end = straddling.last().map_or(beyond, |last| last + 1);
        }
        let mut pass = paused.resume(&cut, collector);
        pass.read_batches(first_batch..end.max(first_batch));
        let (state, collector) = pass.finish_with_observer();
        Some((state, collector.changes))
    }

    /// Replays up to batch `to` from the nearest cached image, caching more images along the way.
    fn replay_up_to_batch(&mut self, to: usize, progress: &dyn Progress) -> Option<PausedPass> {
        let (mut position, mut paused) = match self.paused_passes.range(..=to).next_back() {
            Some((&next, paused)) => (next, paused.clone()),
            None => (0, PausedPass::new(&self.log)),
        };
        // Always cache the base image, to avoid reading the snapshot again.
        let (base, _) = self.log.split_batches_at_offset(self.base_state_offset);
        let before = CACHE_BATCH_DISTANCES.map(|distance| to.saturating_sub(distance));
        let stops = [base].into_iter().chain(before).chain([to]);
        let mut stops: Vec<usize> = stops.filter(|stop| position < *stop && *stop <= to).collect();
        stops.sort_unstable();
        progress.set_total(self.log.size_of_batches(position..to));
        for stop in stops {
            let mut pass = paused.resume(&self.log, NoObserver);
            pass.read_in_chunks(position..stop, progress).then_some(())?;
            paused = pass.pause().0;
            position = stop;
            self.insert_pass(position, &paused, to);
        }
        Some(paused)
    }

    /// Caches an image and, if the cache is full, evicts the least useful one. Images stay dense
    /// near the last requested moment and get sparser with distance.
    fn insert_pass(&mut self, next_batch: usize, paused: &PausedPass, requested_batch: usize) {
        self.paused_passes.entry(next_batch).or_insert_with(|| paused.clone());
        if self.paused_passes.len() <= MAX_CACHED_PASSES {
            return;
        }
        let usefulness = |&(before, cached_batch, after): &(usize, usize, usize)| {
            after.saturating_sub(before) * 16 / (cached_batch.abs_diff(requested_batch) + 1)
        };
        let positions = self.paused_passes.keys().copied().chain([self.log.batch_count()]);
        if let Some((_, least, _)) = positions.tuple_windows::<(_, _, _)>().min_by_key(usefulness) {
            self.paused_passes.remove(&least);
        }
    }
}

/// Collects changes, ignoring the first `records_to_skip` records.
struct ChangeCollector {
    records_to_skip: usize,
    records_seen: usize,
    changes: ChangeList,
}

impl Observer for ChangeCollector {
    /// Without its earlier value, a change can only be counted.
    fn on_partial_change(&mut self, record: RecordRef, _: PartialChange<'_>) {
        if self.records_seen > self.records_to_skip {
            self.changes.total += 1;
            self.changes.first_partial_record.get_or_insert(record);
        }
    }

    fn on_record(&mut self) {
        self.records_seen += 1;
    }

    fn on_change(&mut self, handle: RecordRef, change: &Change) {
        if self.records_seen <= self.records_to_skip || matches!(change, Change::None) {
            return;
        }
        self.changes.total += 1;
        if self.changes.first_changes.len() < ChangeList::MAX_CHANGES {
            self.changes.first_changes.push((handle, change.clone()));
        }
    }
}
