//! A quick check of an unused snapshot: it must be readable and have a header and a footer. `verify` checks the rest.

use super::batch::{BatchHeader, HEADER};
use super::record::{Frame, Records};
use super::scan::control_type;
use super::table::crc_of;
use crate::error::{Denied, Place};
use crate::ids::Position;
use crate::problem::{Code, Defect, Severity};
use crate::source::{Files, Source};
use std::path::Path;

/// How many trailing bytes to search for the footer batch. Kafka's is 75 bytes.
const END: u64 = 256;

/// Checks the header and footer of a snapshot.
pub(crate) fn glance(storage: &Files, path: &Path) -> Option<Defect> {
    let tell = |code, place, words: &str| {
        let words = format!("{words}, and is ignored for a newer one");
        Some(Defect::new(code, place, words).kafka("loads the newer one"))
    };
    let place = Place::file(path);
    let unreadable = |error: std::io::Error| {
        if let Some(denied) = Denied::of(&error, path) {
            // The state does not depend on it.
            return Some(Defect::denied(path, &denied).severity(Severity::Info));
        }
        let words = format!("the snapshot cannot be read ({error})");
        tell(Code::UnreadableFile, place.clone(), &words)
    };
    let (head, tail, size) = match ends(storage, path) {
        Ok(ends) => ends,
        // A running node may have deleted it since the listing.
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return None,
        Err(error) => return unreadable(error),
    };
    let begins = BatchHeader::parse(&head).is_ok_and(|h| h.magic == 2 && h.is_control());
    if size > 0 && !begins {
        let words = "the snapshot does not begin with its header";
        return tell(Code::NoHeader, place.at(Position(0)), words);
    }
    if !ends_with_footer(&tail) {
        let words = "the snapshot has no footer";
        return tell(Code::NoFooter, place.at(Position(size)), words);
    }
    None
}

fn ends(storage: &Files, path: &Path) -> std::io::Result<(Vec<u8>, Vec<u8>, u64)> {
    let (head, size) = storage.head(path, HEADER)?;
    Ok((head, storage.tail(path, END)?, size))
}

/// Whether the bytes end with a control batch that has a valid CRC and a footer as its last record.
fn ends_with_footer(tail: &[u8]) -> bool {
    (0..tail.len()).any(|at| {
        let whole = tail.get(at..).unwrap_or_default();
        let Ok(header) = BatchHeader::parse(whole) else {
            return false;
        };
        let fits = header.magic == 2 && header.length as usize == whole.len() && header.is_control();
        if !fits || crc_of(whole, 2).is_none_or(|(stored, computed)| stored != computed) {
            return false;
        }
        let frame = Frame::nothing(Source::new().add(Vec::new(), None));
        let records = Records::new(frame, whole, HEADER as usize, header.count);
        let last = records.filter_map(Result::ok).last();
        last.and_then(|record| record.key()).and_then(control_type) == Some(4)
    })
}
