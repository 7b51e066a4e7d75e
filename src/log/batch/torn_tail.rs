//! Tells a batch from the tail of a file, and a torn write from zeros and garbage.

use super::entry::BatchEntry;
use super::header::{
    BatchHeader, Codec, HEADER_SIZE, MIN_SIZE_FIELD, MIN_SIZE_FIELD_V2, has_valid_crc,
    parse_offset_size_magic, total_length,
};
use super::records::{RecordParser, Records};
use crate::base::ids::{Offset, Position};
use crate::base::zeros::is_all_zero;
use crate::source::BufferId;

/// What comes after the last batch of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tail {
    None,
    Zeros,
    /// The beginning of a batch.
    Truncated,
    /// Other bytes, and why they are not a batch. The reason quotes none of them: they may be part
    /// of a secret or a CRC.
    Garbage(&'static str),
}

/// Returns the batch at the start of `rest`, or what is there instead. `previous` is the batch
/// before it.
pub(super) fn next_batch<'a>(
    rest: &'a [u8],
    buffer: BufferId,
    previous: Option<&BatchEntry>,
) -> Result<(BatchHeader, &'a [u8]), Tail> {
    let prefix = parse_offset_size_magic(rest);
    if prefix.is_none_or(|(_, size, _)| size < MIN_SIZE_FIELD) && is_all_zero(rest) {
        return Err(if rest.is_empty() { Tail::None } else { Tail::Zeros });
    }
    let (offset, size, magic) = prefix.ok_or(Tail::Truncated)?;
    if size < MIN_SIZE_FIELD || (magic >= 2 && size < MIN_SIZE_FIELD_V2) {
        return Err(Tail::Garbage("the declared length is too small"));
    }
    if let Some((batch, after)) = rest.split_at_checked(total_length(size) as usize) {
        // Another magic needs more evidence that this is a batch at all.
        if magic != 2 && !has_valid_crc(batch) && !(offset.0 >= 0 && is_batch_or_end(after)) {
            return Err(Tail::Garbage("the magic is not 2"));
        }
        let header = BatchHeader::parse_any_magic(batch);
        return Ok((
            header.map_err(|_| Tail::Garbage("its header does not match its size"))?,
            batch,
        ));
    }
    let expected = previous.filter(|entry| entry.is_valid_v2()).map(BatchEntry::next_offset);
    if magic != 2 || offset.0 < 0 || expected.is_some_and(|expected| expected != offset) {
        return Err(Tail::Garbage("the declared length exceeds the file"));
    }
    // If all its records are present, the batch is not truncated: its length is wrong.
    let is_complete = end_of_records(rest, buffer).is_some_and(|end| end.0 < rest.len() as u64);
    Err(if is_complete {
        Tail::Garbage("the records end before the declared length")
    } else {
        Tail::Truncated
    })
}

fn is_batch_or_end(bytes: &[u8]) -> bool {
    let is_plausible = |(offset, size, magic): (Offset, i32, i8)| {
        offset.0 >= 0 && size >= MIN_SIZE_FIELD && (0..=2).contains(&magic)
    };
    bytes.is_empty() || parse_offset_size_magic(bytes).is_some_and(is_plausible)
}

/// The header and records of the uncompressed batch at the start of `bytes`, regardless of its
/// declared length.
pub(crate) fn uncompressed_records(
    bytes: &[u8],
    buffer: BufferId,
) -> Option<(BatchHeader, Records<'_>)> {
    let header = BatchHeader::parse(bytes)
        .ok()
        .filter(|header| header.codec() == Codec::None && header.record_count > 0)?;
    Some((
        header,
        Records::new(RecordParser::new(&header, buffer), bytes, HEADER_SIZE, header.record_count),
    ))
}

/// Where the declared number of records ends, if they are all readable.
fn end_of_records(bytes: &[u8], buffer: BufferId) -> Option<Position> {
    let (header, mut records) = uncompressed_records(bytes, buffer)?;
    (0..header.record_count)
        .all(|_| matches!(records.next(), Some(Ok(_))))
        .then(|| records.next_position())
}
