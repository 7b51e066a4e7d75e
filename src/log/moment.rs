//! A point in a log, given as an offset or a time.

use super::batch::header::BatchHeader;
use super::checks::files::ScannedFile;
use crate::base::error::{Error, ErrorKind, Location};
use crate::base::ids::{Offset, Timestamp};
use crate::base::text::Rfc3339;
use crate::source::Source;
use std::fmt;
use std::path::Path;

/// How far to read a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// Just after the record at this offset, even inside a batch. Kafka's snapshot ids are exclusive: our N is their N
    /// + 1.
    Offset(Offset),
    /// Just after the highest-offset record appended at or before this time.
    Time(Timestamp),
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Offset(offset) => write!(f, "offset {offset}"),
            Self::Time(time) => Rfc3339(*time).fmt(f),
        }
    }
}

impl Moment {
    /// Resolves the moment to a log offset. Returns `None` for a time before all batches.
    pub(super) fn last_offset(self, segments: &[ScannedFile], source: &Source) -> Option<Offset> {
        let headers = segments.iter().rev().flat_map(|file| {
            let bytes = source.bytes(file.buffer);
            let applicable = file.scan.entries.iter().rev().filter(|e| e.is_applicable());
            applicable.filter_map(|entry| {
                let position = usize::try_from(entry.position.0).ok()?;
                BatchHeader::parse(bytes.get(position..)?).ok()
            })
        });
        self.last_offset_in(headers)
    }

    /// Resolves the moment to an offset, given batch headers in reverse order.
    pub(super) fn last_offset_in(self, mut newest_first: impl Iterator<Item = BatchHeader>) -> Option<Offset> {
        match self {
            Self::Offset(offset) => Some(offset),
            Self::Time(time) => {
                newest_first.find(|header| header.max_timestamp <= time).map(|header| header.last_offset())
            }
        }
    }

    /// Whether the snapshot is at or before this moment. `last` is the result of [`Moment::last_offset`].
    pub(super) fn includes_snapshot(self, snapshot: &ScannedFile, last: Option<Offset>) -> bool {
        match (self, last, snapshot.kind.end()) {
            (_, Some(last), Some(end)) => end <= last.plus(1),
            (Self::Time(time), None, _) => snapshot.markers.header_time.is_some_and(|h| h <= time),
            _ => false,
        }
    }

    /// The error for a moment before the earliest available state.
    pub(super) fn too_early_error(self, path: &Path, earliest: Option<Offset>) -> Error {
        let available = match earliest {
            Some(offset) => format!("the earliest available state is at offset {offset}"),
            None => "no state is available".to_owned(),
        };
        Error::new(ErrorKind::MomentUnavailable(format!("{self} is not available: {available}")), Location::file(path))
    }
}
