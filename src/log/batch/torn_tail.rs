//! Tells a batch from the tail of a file, and a torn write from zeros and garbage.

use super::entry::BatchEntry;
use super::header::{
    BatchHeader, Codec, HEADER_SIZE, MIN_SIZE_FIELD, MIN_SIZE_FIELD_V2, has_valid_crc, parse_offset_size_magic,
    total_length,
};
use super::records::{RecordParser, Records};
use crate::base::ids::{Offset, Position};
use crate::source::BufferId;

/// What comes after the last batch of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Tail {
    None,
    Zeros,
    /// The beginning of a batch.
    Truncated,
    /// Other bytes, and why they are not a batch.
    Garbage(String),
}

/// Returns the batch at the start of `rest`, or what is there instead. `previous` is the batch before it.
pub(super) fn next_batch<'a>(
    rest: &'a [u8],
    buffer: BufferId,
    previous: Option<&BatchEntry>,
) -> Result<(BatchHeader, &'a [u8]), Tail> {
    let prefix = parse_offset_size_magic(rest);
    if prefix.is_none_or(|(_, size, _)| size < MIN_SIZE_FIELD) && rest.iter().all(|byte| *byte == 0) {
        return Err(if rest.is_empty() { Tail::None } else { Tail::Zeros });
    }
    let (offset, size, magic) = prefix.ok_or(Tail::Truncated)?;
    let garbage = |reason| Tail::Garbage(if begins_with_offset(rest) { reason } else { "no plausible offset".into() });
    if size < MIN_SIZE_FIELD || (magic >= 2 && size < MIN_SIZE_FIELD_V2) {
        return Err(garbage(format!("batch size {size}")));
    }
    let length = total_length(size);
    if let Some((batch, after)) = rest.split_at_checked(length as usize) {
        // Another magic needs more evidence that this is a batch at all.
        if magic != 2 && !has_valid_crc(batch) && !(offset.0 >= 0 && is_batch_or_end(after)) {
            return Err(garbage(format!("magic {magic}")));
        }
        let header = BatchHeader::parse_any_magic(batch);
        return Ok((header.map_err(|_| Tail::Garbage("its header does not fit its size".into()))?, batch));
    }
    let expected = previous.filter(|entry| entry.is_valid_v2()).map(BatchEntry::next_offset);
    if magic != 2 || offset.0 < 0 || expected.is_some_and(|expected| expected != offset) {
        return Err(garbage(format!("{length} bytes declared, {} left, at offset {offset}", rest.len())));
    }
    Err(match end_of_records(rest, buffer).filter(|end| end.0 < rest.len() as u64) {
        // All its records are present, so the batch is not truncated: its length is wrong.
        Some(end) => Tail::Garbage(format!("{length} bytes declared, but its records end after {end}")),
        None => Tail::Truncated,
    })
}

/// Only then may a message quote numbers from bytes that no CRC has verified. Others may be part of a secret.
pub(crate) fn begins_with_offset(bytes: &[u8]) -> bool {
    bytes.starts_with(&[0; 3])
}

fn is_batch_or_end(bytes: &[u8]) -> bool {
    let is_plausible =
        |(offset, size, magic): (Offset, i32, i8)| offset.0 >= 0 && size >= MIN_SIZE_FIELD && (0..=2).contains(&magic);
    bytes.is_empty() || parse_offset_size_magic(bytes).is_some_and(is_plausible)
}

/// The header and records of the uncompressed batch at the start of `bytes`, regardless of its declared length.
pub(crate) fn uncompressed_records(bytes: &[u8], buffer: BufferId) -> Option<(BatchHeader, Records<'_>)> {
    let header =
        BatchHeader::parse(bytes).ok().filter(|header| header.codec() == Codec::None && header.record_count > 0)?;
    Some((header, Records::new(RecordParser::new(&header, buffer), bytes, HEADER_SIZE, header.record_count)))
}

/// Where the declared number of records ends, if they are all readable.
fn end_of_records(bytes: &[u8], buffer: BufferId) -> Option<Position> {
    let (header, mut records) = uncompressed_records(bytes, buffer)?;
    (0..header.record_count).all(|_| matches!(records.next(), Some(Ok(_)))).then(|| records.next_position())
}
