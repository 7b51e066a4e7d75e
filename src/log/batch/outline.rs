//! The outline of a topic's segment: the headers of its intact batches, with those that simply
//! follow each other merged into one. It shows a check as much as the batches themselves.

use super::header::{BatchHeader, HEADER_SIZE, LOG_OVERHEAD, TRANSACTIONAL_FLAG};
use crate::source::Outlined;
use itertools::Itertools as _;

/// Far more than a segment has leaders.
const MAX_OUTLINE_BYTES: usize = 1000 * HEADER_SIZE;

/// The attribute of a header whose batches abort a transaction with messages. Kafka uses only the
/// lower byte.
const ABORT_FLAG: i16 = 0x2000;

/// Adds the batch at the start of `bytes` to an outline.
pub(crate) fn add_to_outline(outline: &mut Vec<u8>, bytes: &[u8]) -> Outlined {
    let Ok(mut header) = BatchHeader::parse(bytes) else { return Outlined::NeedsMore };
    let length = header.length as usize;
    if header.magic != 2 || length < HEADER_SIZE || outline.len() >= MAX_OUTLINE_BYTES {
        return Outlined::Refused;
    }
    let Some(batch) = bytes.get(..length) else { return Outlined::NeedsMore };
    if header.compute_crc(batch) != header.crc {
        return Outlined::Refused;
    }

    if header.is_abort_marker(batch) && follows_its_messages(outline, &header) {
        header.attributes |= ABORT_FLAG;
    }
    merge_last_two(outline, &header);
    write_header(outline, &header);
    Outlined::Bytes(length)
}

/// An outline forgets which producers have open transactions, but its last header is never merged.
fn follows_its_messages(outline: &[u8], marker: &BatchHeader) -> bool {
    parse_headers(outline).next_back().is_some_and(|last| {
        let has_messages = last.is_transactional() && !last.is_control() && last.record_count > 0;
        has_messages && last.producer_id == marker.producer_id
    })
}

/// Whether the batches of an outlined header are known to abort a transaction with messages.
pub(crate) fn has_outlined_abort(header: &BatchHeader) -> bool {
    header.attributes & ABORT_FLAG != 0
}

/// The headers of an outline, each with the byte of the segment at which its first batch begins.
pub(crate) fn read_outline(outline: &[u8]) -> impl Iterator<Item = (u64, BatchHeader)> {
    parse_headers(outline).scan(0u64, |end, header| {
        let start = *end;
        *end = start.saturating_add(header.length.into());
        Some((start, header))
    })
}

fn parse_headers(outline: &[u8]) -> impl DoubleEndedIterator<Item = BatchHeader> {
    outline.as_chunks::<HEADER_SIZE>().0.iter().filter_map(|bytes| BatchHeader::parse(bytes).ok())
}

/// No CRC covers offsets and epochs. So two headers are only merged once their neighbors on both
/// sides confirm them.
fn merge_last_two(outline: &mut Vec<u8>, next: &BatchHeader) -> Option<()> {
    let (second, first, before) = parse_headers(outline).rev().next_tuple()?;
    let is_in_order = [before, first, second, *next].is_sorted_by(|one, other| {
        one.last_offset_delta >= 0 && one.next_offset() <= other.base_offset
    });
    // An epoch with a single batch is suspect, so its first batch stays apart from the others.
    if !is_in_order || before.epoch != first.epoch || first.epoch != second.epoch {
        return None;
    }

    let last_offset_delta = second.last_offset().0.checked_sub(first.base_offset.0)?;
    let merged = BatchHeader {
        length: first
            .length
            .checked_add(second.length)
            .filter(|sum| i32::try_from(*sum).is_ok())?,
        attributes: first.attributes | (second.attributes & (TRANSACTIONAL_FLAG | ABORT_FLAG)),
        last_offset_delta: last_offset_delta.try_into().ok()?,
        max_timestamp: first.max_timestamp.max(second.max_timestamp),
        producer_id: first.producer_id.max(second.producer_id),
        // It is negative if any of the batches has no producer ID.
        producer_epoch: first.producer_epoch.min(second.producer_epoch),
        record_count: first.record_count.saturating_add(second.record_count),
        ..first
    };
    outline.truncate(outline.len().saturating_sub(2 * HEADER_SIZE));
    write_header(outline, &merged);
    Some(())
}

fn write_header(out: &mut Vec<u8>, header: &BatchHeader) {
    out.extend(header.base_offset.0.to_be_bytes());
    out.extend(header.length.saturating_sub(LOG_OVERHEAD as u32).to_be_bytes());
    out.extend(header.epoch.0.to_be_bytes());
    out.extend(header.magic.to_be_bytes());
    out.extend(header.crc.to_be_bytes());
    out.extend(header.attributes.to_be_bytes());
    out.extend(header.last_offset_delta.to_be_bytes());
    out.extend(header.base_timestamp.0.to_be_bytes());
    out.extend(header.max_timestamp.0.to_be_bytes());
    out.extend(header.producer_id.to_be_bytes());
    out.extend(header.producer_epoch.to_be_bytes());
    out.extend(header.base_sequence.to_be_bytes());
    out.extend(header.record_count.to_be_bytes());
}
