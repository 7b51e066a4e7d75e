//! Searches past damage for batches, by header plausibility and CRC. Only the CRC validates the results, so they are
//! reported but not applied by default.

use super::span_crc::SpanCrc;
use crate::base::ids::Position;
use crate::base::problem::SalvageableBatch;
use crate::log::batch::header::{
    BatchHeader, CRC_START, Codec, HEADER_SIZE, MAGIC_POSITION, MIN_SIZE_V2, total_length,
};

/// What a search found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ResyncResult {
    /// Batches with a valid CRC, in file order; at most [`MAX_STORED`].
    pub(crate) batches: Vec<SalvageableBatch>,
    /// How many there are, kept or not.
    pub(crate) count: u64,
}

/// How many batches of a file are kept, so that hostile input cannot fill the memory.
const MAX_STORED: usize = 1000;

/// Searches a file starting at position `from`.
pub(crate) fn search(file: &[u8], from: usize) -> ResyncResult {
    search_up_to(file, from, MAX_STORED)
}

/// Searches as [`search`] does and keeps all that it finds.
pub(crate) fn search_all(file: &[u8], from: usize) -> ResyncResult {
    search_up_to(file, from, usize::MAX)
}

/// Resumes after an intact batch, and otherwise at the next byte. Time is linear for any input: a candidate's CRC has a
/// bounded cost, whatever its declared length (see [`SpanCrc`]).
fn search_up_to(file: &[u8], from: usize, max_stored: usize) -> ResyncResult {
    let (mut found, mut crcs, mut next) = (ResyncResult::default(), SpanCrc::new(file), from);
    while let Some(position) = next_magic(file, next) {
        let intact = intact_batch(file, position, &mut crcs);
        next = position.saturating_add(intact.map_or(1, |header| header.length as usize));
        // Metadata logs are never compacted, so there is a record for each offset.
        let Some(header) = intact.filter(|h| i64::from(h.count) > i64::from(h.last_offset_delta)) else { continue };
        found.count = found.count.saturating_add(1);
        if found.batches.len() < max_stored {
            found.batches.push(SalvageableBatch {
                position: Position(position as u64),
                bytes: header.length.into(),
                offsets: (header.base_offset, header.last_offset()),
                epoch: header.epoch,
                records: u64::try_from(header.count).unwrap_or(0),
                crc: Some(header.crc),
            });
        }
    }
    found
}

/// The first position at or after `at` where a batch would have magic 2.
fn next_magic(file: &[u8], position: usize) -> Option<usize> {
    let magics = file.get(position.checked_add(MAGIC_POSITION)?..)?;
    position.checked_add(memchr::memchr(2, magics)?)
}

/// The header of the batch at a position, if the batch is complete and its CRC is valid.
fn intact_batch(file: &[u8], position: usize, crcs: &mut SpanCrc<'_>) -> Option<BatchHeader> {
    let header = parse_plausible_header(file.get(position..)?)?;
    let end = position.checked_add(header.length as usize).filter(|end| *end <= file.len())?;
    (crcs.checksum(position.checked_add(CRC_START as usize)?..end)? == header.crc).then_some(header)
}

/// Parses a header if its fields are plausible.
fn parse_plausible_header(rest: &[u8]) -> Option<BatchHeader> {
    /// Minimum record size: one byte each for the length, five fields and the header count.
    const MIN_RECORD_SIZE: u64 = 7;
    let header = BatchHeader::parse(rest).ok()?;
    let min_length = total_length(MIN_SIZE_V2);
    let last = i64::from(header.last_offset_delta);
    let body = u64::from(header.length).saturating_sub(HEADER_SIZE);
    let count = u64::try_from(header.count).ok()?;
    let is_plausible = header.magic == 2
        && header.length >= min_length
        && header.base_offset.0 >= 0
        && header.base_offset.0.checked_add(last).is_some()
        && header.epoch.0 >= 0
        && last >= 0
        // Compaction leaves fewer records than offsets.
        && i64::from(header.count) <= last.saturating_add(1)
        && header.attributes & !0x7f == 0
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
        BatchWriter::new(Offset(base), Epoch(1), Timestamp(5)).record(None, Some(&no_op)).write(&mut out);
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
        let found = search(&file, 0);
        let offsets: Vec<_> = found.batches.iter().map(|b| b.offsets.0.0).collect();
        assert_eq!(offsets, [7, 9]);
        assert_eq!(found.batches.first().map(|b| b.position.0), Some(100));
        assert_eq!(found.count, 2);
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
        let found = search(&file, 0);
        let positions: Vec<_> = found.batches.iter().map(|b| b.position.0).collect();
        assert_eq!(positions, [position as u64]);
    }
}
