//! Searches past damage for batches, by header plausibility and CRC. Only the CRC validates the
//! results, so they are reported but not applied by default.

use super::span_crc::SpanCrc;
use crate::base::ids::Position;
use crate::log::batch::header::{
    BatchHeader, CRC_START, Codec, HEADER_SIZE, MAGIC_POSITION, MASKED_SECRETS_FLAG,
    MIN_RECORD_SIZE, MIN_SIZE_FIELD_V2, total_length,
};

/// Finds the intact batches of a file from position `from` on. The search resumes after an intact
/// batch, and otherwise at the next byte. Time is linear for any input: a candidate's CRC has a
/// bounded cost (see [`SpanCrc`]).
pub(super) fn find_intact_batches(
    file: &[u8],
    from: usize,
) -> impl Iterator<Item = (Position, BatchHeader)> {
    let mut crcs = SpanCrc::new(file);
    let mut next = from;
    let candidates = std::iter::from_fn(move || {
        let position = find_header_candidate(file, next)?;
        let intact = parse_intact_header(file, position, &mut crcs);
        next = position.saturating_add(intact.map_or(1, |header| header.length as usize));
        Some(intact.map(|header| (Position(position as u64), header)))
    });
    // Metadata logs are never compacted, so there is a record for each offset.
    candidates.flatten().filter(|(_, header)| header.record_count > header.last_offset_delta)
}

/// The first position at or after `position` where a batch would have magic 2.
fn find_header_candidate(file: &[u8], position: usize) -> Option<usize> {
    let magics = file.get(position.checked_add(MAGIC_POSITION)?..)?;
    position.checked_add(memchr::memchr(2, magics)?)
}

/// The header of the batch at a position, if the batch is complete and its CRC is valid.
fn parse_intact_header(
    file: &[u8],
    position: usize,
    crcs: &mut SpanCrc<'_>,
) -> Option<BatchHeader> {
    let header = parse_plausible_header(file.get(position..)?)?;
    let end = position.checked_add(header.length as usize).filter(|end| *end <= file.len())?;
    (crcs.checksum(position.checked_add(CRC_START)?..end)? == header.crc).then_some(header)
}

/// Parses a header if its fields are plausible.
fn parse_plausible_header(rest: &[u8]) -> Option<BatchHeader> {
    let header = BatchHeader::parse(rest).ok()?;
    let min_length = total_length(MIN_SIZE_FIELD_V2);
    let last = i64::from(header.last_offset_delta);
    let body = u64::from(header.length).saturating_sub(HEADER_SIZE as u64);
    let count = u64::try_from(header.record_count).ok()?;
    let is_plausible = header.magic == 2
        && header.length >= min_length
        && header.base_offset.0 >= 0
        && header.base_offset.0.checked_add(last).is_some()
        && header.epoch.0 >= 0
        && last >= 0
        // Compaction leaves fewer records than offsets.
        && i64::from(header.record_count) <= last.saturating_add(1)
        && header.attributes & !(0x7f | MASKED_SECRETS_FLAG) == 0
        && !matches!(header.codec(), Codec::Unknown(_))
        && (header.codec() != Codec::None || count.saturating_mul(MIN_RECORD_SIZE) <= body);
    is_plausible.then_some(header)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::{Epoch, Offset, Timestamp};
    use crate::log::writer::BatchWriter;

    fn batch(base: i64) -> Vec<u8> {
        let no_op = [1, 20, 0, 0];
        let mut out = Vec::new();
        BatchWriter::new(Offset(base), Epoch(1), Timestamp(5))
            .record(None, Some(&no_op))
            .write(&mut out);
        out
    }

    #[test]
    fn finds_intact_batches_between_damage() {
        let mut file = vec![0; 100];
        file.extend(batch(7));
        let truncated = batch(8);
        file.extend(&truncated[..50]);
        file.extend(batch(9));
        let mut wrong = batch(10);
        wrong[40] ^= 1;
        file.extend(wrong);
        let found: Vec<_> = find_intact_batches(&file, 0)
            .map(|(position, header)| (position.0, header.base_offset.0))
            .collect();
        assert_eq!(found, [(100, 7), (150 + truncated.len() as u64, 9)]);
    }

    /// Overlapping headers that each declare a large body: naive checksumming would cover 50 GB.
    #[test]
    fn fake_headers_do_not_hide_real_batch() {
        let mut file = Vec::new();
        for _ in 0..40_000 {
            let mut head = [0u8; 61];
            head[8..12].copy_from_slice(&1_220_000i32.to_be_bytes());
            head[16] = 2;
            head[60] = 1;
            file.extend(head);
        }
        let position = file.len();
        file.extend(batch(3));
        let positions: Vec<_> =
            find_intact_batches(&file, 0).map(|(position, _)| position.0).collect();
        assert_eq!(positions, [position as u64]);
    }
}
