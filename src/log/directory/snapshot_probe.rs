//! A quick check of an unused snapshot: it must be readable and have a header and a footer. `verify` checks the rest.

use crate::base::error::{Location, PermissionDenied};
use crate::base::ids::Position;
use crate::base::problem::{Code, Defect, Severity};
use crate::log::batch::header::{BatchHeader, HEADER_SIZE};
use crate::log::batch::records::{RecordParser, Records};
use crate::log::batch::scan::control_type;
use crate::log::batch::table::stored_and_computed_crc;
use crate::source::{Files, Source};
use std::path::Path;

/// How many trailing bytes to search for the footer batch. Kafka's is 75 bytes.
const MAX_FOOTER_BYTES: u64 = 256;

/// Checks the header and footer of a snapshot.
pub(crate) fn probe_snapshot(storage: &Files, path: &Path) -> Option<Defect> {
    let report = |code, location, message: &str| {
        let message = format!("{message}, and is ignored for a newer one");
        Some(Defect::new(code, location, message).kafka("loads the newer one"))
    };
    let location = Location::file(path);
    let unreadable = |error: std::io::Error| {
        if let Some(denied) = PermissionDenied::from_io_error(&error, path) {
            // The state does not depend on it.
            return Some(Defect::denied(path, &denied).severity(Severity::Info));
        }
        let message = format!("the snapshot cannot be read ({error})");
        report(Code::UnreadableFile, location.clone(), &message)
    };
    let (head, tail, size) = match read_head_and_tail(storage, path) {
        Ok(ends) => ends,
        // A running node may have deleted it since the listing.
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return None,
        Err(error) => return unreadable(error),
    };
    let has_header = BatchHeader::parse(&head).is_ok_and(|h| h.magic == 2 && h.is_control());
    if size > 0 && !has_header {
        let message = "the snapshot does not begin with its header";
        return report(Code::NoHeader, location.with_position(Position(0)), message);
    }
    if !ends_with_footer(&tail) {
        let message = "the snapshot has no footer";
        return report(Code::NoFooter, location.with_position(Position(size)), message);
    }
    None
}

fn read_head_and_tail(storage: &Files, path: &Path) -> std::io::Result<(Vec<u8>, Vec<u8>, u64)> {
    let (head, size) = storage.head(path, HEADER_SIZE)?;
    Ok((head, storage.tail(path, MAX_FOOTER_BYTES)?, size))
}

/// Whether the bytes end with a control batch that has a valid CRC and a footer as its last record.
fn ends_with_footer(tail: &[u8]) -> bool {
    (0..tail.len()).any(|position| {
        let batch = tail.get(position..).unwrap_or_default();
        let Ok(header) = BatchHeader::parse(batch) else {
            return false;
        };
        let is_control_batch = header.magic == 2 && header.length as usize == batch.len() && header.is_control();
        if !is_control_batch || stored_and_computed_crc(batch, 2).is_none_or(|(stored, computed)| stored != computed) {
            return false;
        }
        let frame = RecordParser::without_header(Source::new().add(Vec::new(), None));
        let records = Records::new(frame, batch, HEADER_SIZE as usize, header.count);
        let last = records.filter_map(Result::ok).last();
        last.and_then(|record| record.key()).and_then(control_type) == Some(4)
    })
}
