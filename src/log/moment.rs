//! A point in a log, given as an offset or a time.

use super::batch::entry::BatchEntry;
use super::batch::scan::ScannedFile;
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::ZonedRfc3339;
use std::fmt;

/// How far to read a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// Just after the record at this offset, even inside a batch. Kafka's snapshot ids are
    /// exclusive: our N is their N + 1.
    Offset(Offset),
    /// Just after the highest-offset record appended at or before this time.
    Time(Timestamp),
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Offset(offset) => write!(f, "offset {offset}"),
            Self::Time(time) => ZonedRfc3339(*time).fmt(f),
        }
    }
}

impl Moment {
    /// Resolves the moment to an offset of these segments. `None` for a time before all batches.
    pub(super) fn last_offset_in(self, segments: &[ScannedFile]) -> Option<Offset> {
        let entries =
            segments.iter().flat_map(|file| file.entries.iter().map(|entry| (file.bytes(), entry)));
        self.last_offset_among(entries)
    }

    /// Like [`Self::last_offset_in`], for entries in log order, each with the bytes of its file.
    pub(super) fn last_offset_among<'a>(
        self,
        entries: impl DoubleEndedIterator<Item = (&'a [u8], &'a BatchEntry)>,
    ) -> Option<Offset> {
        let time = match self {
            Self::Offset(offset) => return Some(offset),
            Self::Time(time) => time,
        };
        for (bytes, entry) in entries.rev().filter(|(_, entry)| entry.may_be_applied()) {
            let count = entry.count_batches_before(|batch| {
                batch.header(bytes).is_some_and(|header| header.max_timestamp <= time)
            });
            if let Some(last) = count.checked_sub(1) {
                return entry.batch(last).header(bytes).map(|header| header.last_offset());
            }
        }
        None
    }

    /// Whether the snapshot is at or before this moment. `last_offset` is the result of
    /// [`Moment::last_offset_in`].
    pub(super) fn is_at_or_after_snapshot(
        self,
        snapshot: &ScannedFile,
        last_offset: Option<Offset>,
    ) -> bool {
        match (self, last_offset, snapshot.kind.snapshot_end()) {
            (_, Some(last_offset), Some(end)) => end <= last_offset.plus(1),
            (Self::Time(time), None, _) => snapshot.last_contained_time.is_some_and(|h| h <= time),
            _ => false,
        }
    }

    /// Returns the last offset to apply, or a message if the moment is before the earliest
    /// available state.
    pub(super) fn resolve_cutoff(
        self,
        snapshot: Option<&ScannedFile>,
        segments: &[ScannedFile],
    ) -> Result<Offset, String> {
        let last = self.last_offset_in(segments);
        let first_batch = ScannedFile::applicable_headers(segments).next();
        let first =
            segments.iter().find_map(|file| file.entries.first()).map(|entry| entry.base_offset);
        let (earliest, is_available) = match snapshot {
            Some(file) => (
                file.kind.snapshot_end().map(|end| end.plus(-1)),
                self.is_at_or_after_snapshot(file, last),
            ),
            None => (first, last.is_some() && last >= first),
        };
        if is_available {
            return Ok(last.or(earliest).unwrap_or(Offset(-1)));
        }

        let Some(offset) = earliest else {
            if snapshot.is_some() {
                return Err(format!(
                    "{self} is not available: a snapshot has only one state, and only its \
                     original name gives its offset"
                ));
            }
            return Err(format!("{self} is not available: no state is available"));
        };
        let earliest_time = match snapshot {
            Some(file) => file.last_contained_time,
            None => first_batch.map(|header| header.max_timestamp),
        };
        Err(self.describe_as_too_early(offset, earliest_time))
    }

    /// Says that the earliest state is the later one at `offset` and `time`.
    pub(crate) fn describe_as_too_early(self, offset: Offset, time: Option<Timestamp>) -> String {
        let mut message =
            format!("{self} is not available: the earliest available state is at offset {offset}");
        if let Self::Time(_) = self
            && let Some(time) = time
        {
            message += &format!(", {}", Self::Time(time));
        }
        message
    }
}
