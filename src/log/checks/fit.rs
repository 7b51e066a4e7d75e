//! Whether files that carry no cluster ID can be parts of one log. Along a log, epochs and times
//! never go back, and a snapshot has the epoch and the time of its last record.

use crate::base::ids::{Epoch, Offset, Timestamp};
use crate::log::{Batch, FileKind, Log, LogFile};
use crate::source::decompressed_name;
use std::cmp::Ordering;
use std::path::Path;

/// Clocks differ between leaders, and Kafka 3.5 dates a snapshot slightly after its last batch.
const MAX_SKEW_MS: i64 = 60_000;

/// What two files show about each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fit {
    /// They have the same epoch and time at one offset.
    Confirmed,
    Possible,
    /// No log has both.
    Contradicted,
}

impl Fit {
    /// One contradiction outweighs any agreement.
    pub(in crate::log) fn of_all(fits: &[Self]) -> Self {
        let decisive = [Self::Contradicted, Self::Confirmed];
        decisive.into_iter().find(|fit| fits.contains(fit)).unwrap_or(Self::Possible)
    }
}

/// The last record of a batch or snapshot.
#[derive(Clone, Copy)]
pub(in crate::log) struct LogPoint {
    offset: Offset,
    epoch: Epoch,
    time: Timestamp,
}

impl LogPoint {
    fn of_batch(Batch { header, .. }: Batch<'_>) -> Self {
        Self { offset: header.last_offset(), epoch: header.epoch, time: header.max_timestamp }
    }

    /// `None` unless a running cluster wrote it, and its name has its offset.
    pub(in crate::log) fn of_snapshot(kind: FileKind, time: Option<Timestamp>) -> Option<Self> {
        let end = kind.snapshot_end().filter(|end| end.0 > 0)?;
        let time = time.filter(|time| time.0 > 0)?;
        Some(Self { offset: end.plus(-1), epoch: kind.epoch()?, time })
    }

    fn can_precede(self, later: Self) -> bool {
        self.epoch <= later.epoch && self.time.millis_since(later.time) <= MAX_SKEW_MS
    }

    fn fit_with(self, other: Self) -> Fit {
        let is_possible = match self.offset.cmp(&other.offset) {
            Ordering::Less => self.can_precede(other),
            Ordering::Greater => other.can_precede(self),
            Ordering::Equal if self.epoch == other.epoch && self.time == other.time => {
                return Fit::Confirmed;
            }
            Ordering::Equal => self.can_precede(other) && other.can_precede(self),
        };
        if is_possible { Fit::Possible } else { Fit::Contradicted }
    }
}

impl Log {
    /// Compares its snapshot and the ends of its segments with another log, and the reverse.
    pub(crate) fn fit_with(&self, other: &Self) -> Fit {
        let mut fits = Vec::new();
        for (one, other) in [(self, other), (other, self)] {
            for point in one.snapshot_point().into_iter().chain(one.segment_ends()) {
                fits.push(other.fit_of_segments(point));
                fits.extend(other.snapshot_point().map(|it| it.fit_with(point)));
            }
        }
        Fit::of_all(&fits)
    }

    /// Compares a point with the batch at its offset, or else with the ends of the segments.
    pub(in crate::log) fn fit_of_segments(&self, point: LogPoint) -> Fit {
        if let Some(batch) = self.trusted_batch_at(point.offset) {
            return LogPoint { offset: point.offset, ..LogPoint::of_batch(batch) }.fit_with(point);
        }
        let fits: Vec<Fit> = self.segment_ends().map(|end| end.fit_with(point)).collect();
        Fit::of_all(&fits)
    }

    /// Its snapshot and its first segment, if they are loose files of different folders that are
    /// not confirmed to belong together.
    pub(crate) fn assumed_join(&self) -> Option<[&Path; 2]> {
        let snapshot = self.snapshot().filter(|file| !file.kind.is_bootstrap())?;
        let segment = self.segments().first()?;
        if self.dir.is_some() || self.join_index.is_some() || snapshot.folder() == segment.folder()
        {
            return None;
        }
        let fit = self.snapshot_point().map(|point| self.fit_of_segments(point));
        (fit != Some(Fit::Confirmed)).then_some([&snapshot.path, &segment.path])
    }

    fn snapshot_point(&self) -> Option<LogPoint> {
        let file = self.snapshot()?;
        LogPoint::of_snapshot(file.kind, file.last_contained_time)
    }

    fn segment_ends(&self) -> impl Iterator<Item = LogPoint> {
        let mut batches = self.applicable_batches();
        [batches.next(), batches.next_back()].into_iter().flatten().map(LogPoint::of_batch)
    }
}

impl LogFile {
    /// The folder that it is in. A compressed file is read as `x.log.gz/x.log`, and is no folder.
    pub(crate) fn folder(&self) -> Option<&Path> {
        let parent = self.path.parent()?;
        if self.path.file_name() == Some(decompressed_name(parent).as_os_str()) {
            return parent.parent();
        }
        Some(parent)
    }
}
