//! Navigation through a log's history: the reachable offsets and the state at each.

mod cache;
mod steps;

pub use steps::StepSize;

use super::rewind::{longest_log, open_log};
use super::{Change, Progress, State};
use crate::base::error::{Error, ErrorKind, Location, Result};
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::ZonedRfc3339;
use crate::log::{
    self, BaseSnapshot, Divergence, Log, LogFollower, LogOptions, Moment, OffsetRange,
};
use crate::source::RecordRef;
use cache::ReplayCache;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

/// Provides the state after any record of a log at low cost. Images are cached, densely near the
/// last requested moment and more sparsely further away, and the records in between are replayed.
/// However a moment is reached, its image equals the one from [`LogOptions::at`]. Before the
/// oldest snapshot, it may be only partly known: see [`super::rewind`].
///
/// Long operations report to [`Progress`], which can cancel them. Images cached up to that point
/// are kept.
#[derive(Debug)]
pub struct Timeline {
    path: PathBuf,
    options: LogOptions,
    /// The open parts of the log, each starting at a different snapshot, in the order they were
    /// opened. Never empty.
    caches: Vec<ReplayCache>,
    available_ranges: OnceLock<Vec<OffsetRange>>,
    follower: Option<LogFollower>,
    /// The last moment that [`poll`](Self::poll) reported.
    last_polled_offset: Option<Offset>,
    /// A truncation that is not reported yet, because the read after it was cancelled.
    pending_divergence: Option<Divergence>,
}

/// How many caches are kept open: each holds an image of its own.
const MAX_CACHES: usize = 2;

/// A state on a timeline.
#[derive(Clone, Debug)]
pub struct TimelinePoint {
    /// The moment: after the record at this offset. -1 is before the first.
    pub offset: Offset,
    /// Whether this is the end of the log.
    pub is_end: bool,
    /// The state at that moment.
    pub state: State,
    /// The changes made by the last step.
    pub last_step_changes: ChangeList,
}

/// The changes made by a range of records.
#[derive(Clone, Debug, Default)]
pub struct ChangeList {
    /// The first [`ChangeList::MAX_CHANGES`] changes in order, each with its record.
    pub first_changes: Vec<(RecordRef, Change)>,
    /// How many changes there were.
    pub total: usize,
    /// The first record whose change is only counted, because the value before it is unknown.
    pub first_partial_record: Option<RecordRef>,
}

impl ChangeList {
    /// The maximum number of changes kept.
    pub(crate) const MAX_CHANGES: usize = 10_000;
}

impl Timeline {
    /// Opens a log, and reads its state at the end, or at the moment that the options name.
    ///
    /// # Errors
    /// Fails like [`Log::open`], or if a log to be followed cannot grow; see [`LogFollower::new`].
    pub fn open(
        path: &Path,
        options: LogOptions,
        progress: &dyn Progress,
    ) -> Result<(Self, TimelinePoint)> {
        let at = options.at;
        let options = LogOptions { at: None, ..options };
        let mut timeline = Self {
            path: path.to_owned(),
            options,
            caches: Vec::new(),
            available_ranges: OnceLock::new(),
            follower: None,
            last_polled_offset: None,
            pending_divergence: None,
        };
        let log = timeline.open_at(at)?;
        if is_unnamed_snapshot(&log) {
            let newest = if at.is_some() { timeline.open_at(None)? } else { log.clone() };
            if newest.is_in_series() {
                return timeline.open_numbered_snapshots(newest, at, progress);
            }
        }
        if at.is_some() && log.is_in_series() {
            // An older copy does not know where the history ends.
            timeline.add_cache(timeline.open_at(None)?, None);
        }
        if timeline.options.follow {
            timeline.follower = Some(LogFollower::new(&log, &timeline.options)?);
        }
        let requested = log.cutoff_offset();
        timeline.add_cache(log, requested);
        let last = timeline.last_offset();
        let offset = requested.map_or(last, |requested| last.map(|last| requested.min(last)));
        let point = timeline.state_at(offset.unwrap_or(Offset(-1)), StepSize::Record, progress)?;
        timeline.last_polled_offset = last;
        let point = point.ok_or_else(|| timeline.out_of_range_error(offset.map(Moment::Offset)))?;
        Ok((timeline, point))
    }

    /// Snapshots that have lost their names have no offsets, so their series numbers them.
    fn open_numbered_snapshots(
        mut self,
        newest: Log,
        at: Option<Moment>,
        progress: &dyn Progress,
    ) -> Result<(Self, TimelinePoint)> {
        let last = newest.available_offsets_in_series().last().map_or(Offset(-1), |it| it.last);
        self.caches.push(ReplayCache::of_numbered_snapshot(Arc::new(newest), last));

        let offset = at.map_or(Ok(last), |at| self.resolve(at))?;
        let point = self.state_at(offset, StepSize::Record, progress)?;
        let point = point.ok_or_else(|| self.out_of_range_error(at))?;
        Ok((self, point))
    }

    fn has_numbered_snapshots(&self) -> bool {
        self.caches.first().is_some_and(|it| it.log.is_in_series() && is_unnamed_snapshot(&it.log))
    }

    /// Opens the log from the right base snapshot for a moment.
    fn open_at(&self, at: Option<Moment>) -> Result<Log> {
        let options =
            LogOptions { at, follow: self.options.follow && at.is_none(), ..self.options.clone() };
        Ok(open_log(&self.path, &options)?.into_partly_known())
    }

    /// Adds a cache for a log that was opened for an offset, or for the end.
    fn add_cache(&mut self, log: Log, requested: Option<Offset>) {
        if self.caches.len() >= MAX_CACHES {
            // When following, and in a series, keep the cache that covers the end of the log.
            let evicted = usize::from(self.follower.is_some() || self.log().is_in_series());
            self.caches.remove(evicted);
        }
        let complete = Arc::new(log.with_cutoff(None));
        self.caches.push(match requested {
            Some(offset) if self.has_numbered_snapshots() => {
                ReplayCache::of_numbered_snapshot(complete, offset)
            }
            _ => ReplayCache::new(complete, requested),
        });
    }

    /// The log as it was when opened or last [polled](Self::poll).
    pub(crate) fn log(&self) -> &Arc<Log> {
        &self.caches[0].log
    }

    /// The offset ranges for which a state is available.
    pub(crate) fn available_ranges(&self) -> &[OffsetRange] {
        self.available_ranges.get_or_init(|| available_ranges(self.log()))
    }

    /// The last moment.
    pub(crate) fn last_offset(&self) -> Option<Offset> {
        if self.has_numbered_snapshots() {
            return self.available_ranges().last().map(|range| range.last);
        }
        self.log().end_offset().map(|end| end.plus(-1))
    }

    /// Resolves a moment to an available offset, clamped to the end of the log.
    ///
    /// # Errors
    /// When the moment is before the earliest available state, or among missing records.
    pub fn resolve(&self, moment: Moment) -> Result<Offset> {
        let ranges = self.available_ranges();
        let too_early = || self.out_of_range_error(Some(moment));
        let last = self.last_offset().unwrap_or(Offset(-1));
        if self.has_numbered_snapshots() {
            // Only their joined history has the numbers.
            let base = BaseSnapshot::EarliestWithDeleted;
            let options = LogOptions { at: Some(moment), base, ..self.options.clone() };
            return Ok(Log::open(&self.path, &options)?.cutoff_offset().unwrap_or(last).min(last));
        }
        if spans_copies(self.log()) {
            return Ok(self.open_at(Some(moment))?.cutoff_offset().unwrap_or(last).min(last));
        }

        let offset = match moment {
            Moment::Offset(offset) => offset.min(last),
            Moment::Time(time) => {
                let in_log = self.log().last_offset_at(moment);
                let in_log =
                    in_log.or_else(|| longest_log(self.log(), None).last_offset_at(moment));
                // A snapshot may cover a time whose log records have been deleted.
                let snapshot = ranges
                    .iter()
                    .rfind(|range| range.first_time.is_some_and(|first| first <= time));
                in_log.max(snapshot.map(|range| range.first)).ok_or_else(too_early)?
            }
        };
        let contains = |range: &OffsetRange| range.first <= offset && offset <= range.last;
        if ranges.iter().any(contains) || offset == last { Ok(offset) } else { Err(too_early()) }
    }

    /// Whether a moment is in a gap between two copies. It then resolves to the state before.
    pub(crate) fn is_in_gap(&self, moment: Moment) -> bool {
        spans_copies(self.log())
            && self.open_at(Some(moment)).is_ok_and(|log| log.gap_after_cutoff().is_some())
    }

    fn out_of_range_error(&self, moment: Option<Moment>) -> Error {
        let describe =
            |offset: Offset, time: Option<Timestamp>| match time.filter(|time| time.0 >= 0) {
                Some(time) => format!("offset {offset}, {}", ZonedRfc3339(time)),
                None => format!("offset {offset}"),
            };
        let message = match (moment, self.available_ranges()) {
            (_, []) => "no state is available".to_owned(),
            (None, [first, ..]) => {
                let first = describe(first.first, first.first_time);
                format!("the earliest available state is at {first}")
            }
            (Some(moment), [.., last]) => {
                let ranges = self.available_ranges().iter();
                let before = |range: &&OffsetRange| match moment {
                    Moment::Offset(offset) => range.first <= offset,
                    Moment::Time(time) => range.first_time.is_some_and(|first| first <= time),
                };
                let next = ranges.clone().find(|range| !before(range)).unwrap_or(last);
                let next = describe(next.first, next.first_time);
                match ranges.clone().rfind(before) {
                    None => format!("the earliest available state is at {next}, after {moment}"),
                    Some(OffsetRange { last, .. }) => {
                        format!(
                            "records are missing from offset {last} to {next}, so {moment} \
                             cannot be shown"
                        )
                    }
                }
            }
        };
        Error::new(ErrorKind::MomentUnavailable(message), Location::file(&*self.path))
    }

    /// Returns the state after the record at `offset`, with the changes of the step that ends
    /// there. Returns `None` if `progress` cancels.
    ///
    /// # Errors
    /// Fails like [`Log::open`] if the moment is before the part already read or among missing
    /// records. Also fails if the log has since been truncated or replaced.
    pub fn state_at(
        &mut self,
        offset: Offset,
        step_size: StepSize,
        progress: &dyn Progress,
    ) -> Result<Option<TimelinePoint>> {
        let start = match (step_size, self.log().trusted_batch_at(offset)) {
            (StepSize::Batch, Some(batch)) => batch.header.base_offset,
            _ => offset,
        };
        self.state_with_changes_since(offset, start.plus(-1), progress)
    }

    /// Like [`state_at`](Self::state_at), but collects all changes after `since`.
    pub(crate) fn state_with_changes_since(
        &mut self,
        offset: Offset,
        since: Offset,
        progress: &dyn Progress,
    ) -> Result<Option<TimelinePoint>> {
        let known = self.caches.iter().rposition(|s| s.contains(offset));
        let index = match known {
            Some(index) => index,
            None => {
                let is_end = Some(offset) == self.last_offset();
                let at = (!is_end).then_some(Moment::Offset(offset));
                let log = self.open_at(at)?;
                if !spans_copies(self.log()) && !log.is_continuation_of(self.log()) {
                    return Err(Error::new(ErrorKind::LogReplaced, Location::file(&*self.path)));
                }
                self.add_cache(log, at.and(Some(offset)));
                self.caches.len() - 1
            }
        };
        let is_end = self.last_offset().is_none_or(|last| offset >= last);
        let until = (!is_end && !self.has_numbered_snapshots()).then_some(offset);
        let visited = self.caches[index].state_at(until, since, progress);
        Ok(visited.map(|(state, last_step_changes)| TimelinePoint {
            offset,
            is_end,
            state,
            last_step_changes,
        }))
    }

    /// Whether the timeline follows a growing log.
    pub fn is_following(&self) -> bool {
        self.follower.is_some()
    }

    /// Reopens the log in follow mode.
    ///
    /// # Errors
    /// Fails like [`open`](Self::open), leaving the timeline unchanged.
    pub fn reopen_following(&mut self) -> Result<TimelinePoint> {
        let options = LogOptions { follow: true, ..self.options.clone() };
        let (timeline, point) = Self::open(&self.path, options, &())?;
        *self = timeline;
        Ok(point)
    }

    /// Polls once and applies new records. Returns the state at the end, all changes since the last
    /// call, and whether the log diverged. Returns `None` if nothing is new, the timeline does not
    /// [follow](Self::is_following) the log, or `progress` cancels.
    ///
    /// # Errors
    /// Those of [`LogFollower::poll`].
    pub fn poll(
        &mut self,
        progress: &dyn Progress,
    ) -> Result<Option<(TimelinePoint, Option<Divergence>)>> {
        let Some(follower) = &mut self.follower else { return Ok(None) };
        let cache = &mut self.caches[0];
        match follower.poll(&cache.log)? {
            None => {}
            Some(log::LogUpdate::Appended(log)) => {
                self.available_ranges = OnceLock::new();
                cache.log = Arc::new(log);
            }
            Some(log::LogUpdate::Reopened(log, divergence)) => {
                self.available_ranges = OnceLock::new();
                self.caches.clear();
                self.add_cache(log, None);
                self.last_polled_offset = Some(divergence.diverges_at.plus(-1));
                self.pending_divergence = Some(divergence);
            }
        }
        let Some(last) = self.last_offset() else { return Ok(None) };
        let last_polled_offset = self.last_polled_offset;
        if Some(last) == last_polled_offset && self.pending_divergence.is_none() {
            return Ok(None);
        }

        let since = last_polled_offset
            .filter(|last_polled_offset| *last_polled_offset < last)
            .unwrap_or(last.plus(-1));
        let point = self.state_with_changes_since(last, since, progress)?;
        if point.is_some() {
            self.last_polled_offset = Some(last);
        }
        Ok(point.map(|point| (point, self.pending_divergence.take())))
    }
}

/// The offset ranges for which the files of `log`, or its older copies, have a state.
pub(crate) fn available_ranges(log: &Arc<Log>) -> Vec<OffsetRange> {
    let mut ranges =
        if spans_copies(log) { log.available_offsets_in_series() } else { log.available_offsets() };
    let Some(first) = ranges.first_mut().filter(|range| range.first > Offset(0)) else {
        return ranges;
    };

    // The newer copies need not be unpacked.
    let until = spans_copies(log).then_some(first.first);
    if let Some(older) = longest_log(log, until).available_offsets().first()
        && older.last >= first.first
        && (older.first, older.first_time) < (first.first, first.first_time)
    {
        first.first = older.first;
        first.first_time = older.first_time;
    }
    ranges
}

/// Whether it reaches into older copies.
fn spans_copies(log: &Log) -> bool {
    log.is_in_series() && (log.snapshot().is_some() || log.end_offset().is_some())
}

fn is_unnamed_snapshot(log: &Log) -> bool {
    log.snapshot().is_some() && log.end_offset().is_none()
}
