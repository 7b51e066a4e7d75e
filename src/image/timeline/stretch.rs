//! A log from one snapshot on, with cached intermediate images.

use super::{Effects, Progress};
use crate::ids::Offset;
use crate::image::Change;
use crate::image::observer::{NoObserver, Observer};
use crate::image::state::{Paused, State, bytes_of, next_piece};
use crate::log::Log;
use crate::source::RecordRef;
use std::sync::Arc;

/// Images are cached this many batches before the last requested moment.
const KEPT_BEFORE: [usize; 4] = [65_536, 4096, 256, 16];
/// The maximum number of cached images.
const KEPT: usize = 8;

/// A log from one snapshot on.
#[derive(Debug)]
pub(super) struct Stretch {
    log: Arc<Log>,
    /// The starting point: the snapshot's last offset, or the offset before the log's first record.
    base: Offset,
    /// The first available offset; `None` if unknown.
    first: Option<Offset>,
    /// The last offset before any missing records; `None` for the end of the log.
    last: Option<Offset>,
    kept: Vec<Kept>,
}

#[derive(Debug)]
struct Kept {
    /// The batch that comes next.
    next: usize,
    paused: Paused,
}

impl Stretch {
    /// The stretch of a log that was opened for a moment, or for the end.
    pub(super) fn new(log: Arc<Log>, asked: Option<Offset>) -> Self {
        let (base, first) = match log.checkpoint() {
            Some(file) => {
                let base = file.kind().end().map(|end| end.plus(-1));
                (base.unwrap_or(Offset(-1)), base)
            }
            None => {
                let first = log.batch(0).map(|batch| batch.header().base_offset);
                (first.map_or(Offset(-1), |first| first.plus(-1)), first)
            }
        };
        let last = asked.map(|asked| {
            let reach = log.reach();
            let mut around = reach.iter().filter(|r| r.first <= asked && asked <= r.last);
            around.next().map_or(asked, |reach| reach.last)
        });
        Self { log, base, first, last, kept: Vec::new() }
    }

    pub(super) fn log(&self) -> &Arc<Log> {
        &self.log
    }

    /// Switches to a longer version of the log.
    pub(super) fn grow(&mut self, log: Arc<Log>) {
        self.log = log;
    }

    /// Whether the state at `offset` is available in this stretch.
    pub(super) fn holds(&self, offset: Offset) -> bool {
        self.first.is_none_or(|first| first <= offset) && self.last.is_none_or(|last| offset <= last)
    }

    /// Returns the state at `until` or at the end, with the changes after `since`; `None` if `progress` cancels.
    pub(super) fn visit(
        &mut self,
        until: Option<Offset>,
        since: Offset,
        progress: &dyn Progress,
    ) -> Option<(State, Effects)> {
        let log = Arc::clone(&self.log);
        let since = since.max(self.base);
        let (whole, parts) = log.within(since);
        let paused = self.replay(whole, progress)?;
        // If `since` is inside a batch, the records up to it are not part of the step.
        let before = parts.iter().filter_map(|place| log.batch(*place));
        let before = before.filter(|batch| batch.counts() && !batch.in_checkpoint());
        let before = before.flat_map(|batch| batch.records().filter_map(Result::ok));
        let listener = Listener {
            skip: before.filter(|record| record.offset() <= since).count(),
            met: 0,
            effects: Effects::default(),
        };
        let cut = match until {
            Some(_) => Arc::new(log.up_to(until)),
            None => log,
        };
        let mut end = cut.batch_count();
        if let Some(until) = until {
            let (beyond, parts) = cut.within(until);
            end = parts.last().map_or(beyond, |last| last.saturating_add(1));
        }
        let mut pass = paused.go_on(&cut, listener);
        pass.read_batches(whole..end.max(whole));
        let (state, listener) = pass.finish_with();
        Some((state, listener.effects))
    }

    /// Replays up to batch `to` from the nearest cached image, caching more images along the way.
    fn replay(&mut self, to: usize, progress: &dyn Progress) -> Option<Paused> {
        let nearest = self.kept.iter().rfind(|kept| kept.next <= to);
        let (mut at, mut paused) = match nearest {
            Some(kept) => (kept.next, kept.paused.clone()),
            None => (0, Paused::new(&self.log, |_| true)),
        };
        // Always cache the base image, to avoid reading the snapshot again.
        let (base, _) = self.log.within(self.base);
        let before = KEPT_BEFORE.map(|distance| to.saturating_sub(distance));
        let stops = [base].into_iter().chain(before).chain([to]);
        let mut stops: Vec<usize> = stops.filter(|stop| at < *stop && *stop <= to).collect();
        stops.sort_unstable();
        progress.expect(bytes_of(&self.log, at..to));
        for stop in stops {
            while at < stop {
                let piece = next_piece(&self.log, at, stop);
                at = piece.end;
                let bytes = bytes_of(&self.log, piece.clone());
                let mut pass = paused.go_on(&self.log, NoObserver);
                pass.read_batches(piece);
                paused = pass.pause().0;
                if !progress.go_on(bytes) {
                    return None;
                }
            }
            self.keep(at, &paused, to);
        }
        Some(paused)
    }

    /// Caches an image and, if the cache is full, evicts the least useful one. Images stay dense near the last
    /// requested moment and get sparser with distance.
    fn keep(&mut self, next: usize, paused: &Paused, asked: usize) {
        let place = self.kept.partition_point(|kept| kept.next < next);
        if self.kept.get(place).is_some_and(|kept| kept.next == next) {
            return;
        }
        let paused = paused.clone();
        self.kept.insert(place, Kept { next, paused });
        if self.kept.len() <= KEPT {
            return;
        }
        let missed = |place: &usize| {
            let next = |place: usize| self.kept.get(place).map(|kept| kept.next);
            let own = next(*place).unwrap_or(0);
            let before = place.checked_sub(1).and_then(next).unwrap_or(0);
            let after = next(place.saturating_add(1)).unwrap_or(self.log.batch_count());
            let gap = after.saturating_sub(before).saturating_mul(16);
            gap.checked_div(own.abs_diff(asked).saturating_add(1))
        };
        if let Some(least) = (1..self.kept.len()).min_by_key(missed) {
            self.kept.remove(least);
        }
    }
}

/// Collects changes, ignoring the first `skip` records.
struct Listener {
    skip: usize,
    met: usize,
    effects: Effects,
}

impl Observer for Listener {
    fn record(&mut self) {
        self.met = self.met.saturating_add(1);
    }

    fn change(&mut self, at: RecordRef, change: &Change) {
        if self.met <= self.skip || matches!(change, Change::None) {
            return;
        }
        self.effects.all = self.effects.all.saturating_add(1);
        if self.effects.changes.len() < Effects::KEPT {
            self.effects.changes.push((at, change.clone()));
        }
    }
}
