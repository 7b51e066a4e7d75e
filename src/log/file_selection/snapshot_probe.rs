//! Reads only the first and last bytes of a snapshot that is not used. `verify` checks the rest.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

use crate::base::error::{Location, PermissionDenied};
use crate::base::ids::{Position, Timestamp};
use crate::base::problem::{Code, Defect, Severity};
use crate::base::text::without_errno;
use crate::log::batch::header::{BatchHeader, HEADER_SIZE};
use crate::log::batch::scan::ScannedFile;
use crate::source::{Storage, UnreadReason};
use std::io;
use std::path::Path;

/// How many trailing bytes to search for the footer batch. Kafka's is 75 bytes.
const FOOTER_SEARCH_BYTES: usize = 256;
/// Maximum size of the first batch (header, kraft.version, voters), in bytes.
const MAX_HEADER_BYTES: u64 = 64 << 10;

/// Checks that a snapshot is readable, and has a header and a footer.
pub(crate) fn probe_header_and_footer(storage: &Storage, path: &Path) -> Option<Defect> {
    let probe = || {
        Ok::<_, io::Error>((
            storage.head_and_size(path, HEADER_SIZE as u64)?,
            ends_with_footer(storage, path)?,
        ))
    };
    let is_control = |head: &[u8]| {
        BatchHeader::parse(head).is_ok_and(|header| header.magic == 2 && header.is_control())
    };
    let probed = probe();
    let read_error = probed.as_ref().err().map(without_errno);
    let (code, position, message) = match probed {
        Ok(((head, 1..), _)) if !is_control(&head) => {
            (Code::NoHeader, Some(0), "does not begin with its header".into())
        }
        Ok(((_, size), false)) => (Code::NoFooter, Some(size), "has no footer".into()),
        Ok(_) => return None,
        // A running node may have deleted it since the listing.
        Err(error) if error.kind() == io::ErrorKind::NotFound => return None,
        // Our own limit says nothing about a file that is not needed.
        Err(error) if UnreadReason::of_io(&error) == Some(&UnreadReason::OverLimit) => return None,
        Err(error) => match PermissionDenied::from_io_error(&error, path) {
            // The state does not depend on it.
            Some(denied) => {
                return Some(Defect::permission_denied(path, &denied).severity(Severity::Info));
            }
            None => {
                (Code::UnreadableFile, None, format!("cannot be read ({})", without_errno(&error)))
            }
        },
    };
    let location = Location { position: position.map(Position), ..Location::file(path) };
    let message = format!("an older snapshot {message}");
    let defect =
        Defect::new(code, location, message).identified_by(read_error).severity(Severity::Warning);
    Some(defect.kafka_behavior("Kafka would ignore it and load the newer one."))
}

/// Whether the file ends with a snapshot footer that has a valid CRC.
// Kafka: RecordsSnapshotWriter.freeze writes the footer in a batch of its own.
pub(crate) fn ends_with_footer(storage: &Storage, path: &Path) -> io::Result<bool> {
    let tail = storage.tail(path, FOOTER_SEARCH_BYTES)?;
    let mut batches = (0..tail.len())
        .filter_map(|start| tail.get(start..))
        .filter(|batch| {
            BatchHeader::parse(batch).is_ok_and(|header| header.length as usize == batch.len())
        })
        .map(|batch| ScannedFile::probe(path, batch.to_vec(), MAX_HEADER_BYTES));
    Ok(batches.any(|batch| batch.has_footer && batch.is_intact()))
}

/// The timestamp in a snapshot's header.
pub(crate) fn read_last_contained_time(storage: &Storage, path: &Path) -> Option<Timestamp> {
    ScannedFile::probe(
        path,
        storage.head_and_size(path, MAX_HEADER_BYTES).ok()?.0,
        MAX_HEADER_BYTES,
    )
    .last_contained_time
}
