//! Where Kafka truncates a damaged log when it starts.

use crate::base::error::Location;
use crate::base::ids::Position;
use crate::log::batch::entry::BatchEntry;
use crate::log::batch::scan::ScannedFile;
use crate::log::batch::torn_tail::Tail;

/// Where Kafka would truncate the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Truncation {
    /// The first byte removed, and its offset if known.
    pub location: Location,
    /// The number of later segments deleted.
    pub deleted_segment_count: usize,
}

impl Truncation {
    /// Completes "truncates ...": empty, or such as " and deletes 2 later segments".
    pub(crate) fn describe_deletions(&self) -> String {
        match self.deleted_segment_count {
            0 => String::new(),
            1 => " and delete the later segment".to_owned(),
            n => format!(" and delete {n} later segments"),
        }
    }
}

/// The first batch with a bad CRC or the first tail, and the number of segments up to and including
/// its own.
pub(crate) fn find_first_damage(segments: &[ScannedFile]) -> Option<(usize, Location)> {
    let mut next_offset = None;
    for (count, file) in (1..).zip(segments) {
        for entry in file.entries.iter().filter(|entry| !entry.has_flag(BatchEntry::SALVAGED)) {
            if !entry.has_flag(BatchEntry::VALID_CRC) {
                return Some((
                    count,
                    Location::new(
                        &file.path,
                        entry.position,
                        next_offset.unwrap_or(entry.base_offset),
                    ),
                ));
            }
            next_offset = Some(entry.next_offset());
        }
        if file.tail != Tail::None {
            // Before the first batch, only the file name gives the offset.
            let offset = if next_offset.is_none() && file.tail_start == Position(0) {
                file.kind.base_offset()
            } else {
                next_offset
            };
            return Some((
                count,
                Location { offset, ..file.location().with_position(file.tail_start) },
            ));
        }
    }
    None
}
