//! A moment of a log that state is asked for, and the offset that it means.

use super::batch::BatchHeader;
use super::chain::Opened;
use crate::error::{Error, ErrorKind, Place};
use crate::ids::{Offset, Timestamp};
use crate::source::Source;
use crate::text::Rfc3339;
use std::fmt;
use std::path::Path;

/// Up to where a log is to be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// After the record at this offset, also inside a batch. Kafka's ids of snapshots are exclusive: our
    /// N is their N + 1.
    Offset(Offset),
    /// After the last record, in the order of offsets, that was not appended later than this.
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
    /// The last offset of the segments that is within it: none when all of them are later.
    pub(super) fn last_offset(self, segments: &[Opened], source: &Source) -> Option<Offset> {
        let headers = segments.iter().rev().flat_map(|file| {
            let bytes = source.bytes(file.buffer);
            let counting = file.scan.entries.iter().rev().filter(|e| e.counts());
            counting.filter_map(|entry| {
                let at = usize::try_from(entry.position.0).ok()?;
                BatchHeader::parse(bytes.get(at..)?).ok()
            })
        });
        self.last_of(headers)
    }

    /// The last offset within it of batches, the last of which comes first.
    pub(super) fn last_of(self, mut newest_first: impl Iterator<Item = BatchHeader>) -> Option<Offset> {
        match self {
            Self::Offset(offset) => Some(offset),
            Self::Time(time) => {
                newest_first.find(|header| header.max_timestamp <= time).map(|header| header.last_offset())
            }
        }
    }

    /// Whether a snapshot represents a state within it. `last` is what [`Moment::last_offset`] says.
    pub(super) fn covers(self, checkpoint: &Opened, last: Option<Offset>) -> bool {
        match (self, last, checkpoint.kind.end()) {
            (_, Some(last), Some(end)) => end <= last.plus(1),
            (Self::Time(time), None, _) => checkpoint.ends.header.is_some_and(|h| h <= time),
            _ => false,
        }
    }

    /// That nothing available is as early as this.
    pub(super) fn too_early(self, path: &Path, earliest: Option<Offset>) -> Error {
        let reach = match earliest {
            Some(offset) => format!("the earliest available state is at offset {offset}"),
            None => "no state is available".to_owned(),
        };
        Error::new(ErrorKind::OutOfReach(format!("{self} is not available: {reach}")), Place::file(path))
    }
}
