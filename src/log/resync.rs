//! Searches past damage for batches, by header plausibility and CRC. Only the CRC validates the results, so they are
//! reported but not applied by default.

use super::batch::{BatchHeader, CRC_FROM, Codec, HEADER, LEAST_SIZE_V2, MAGIC_AT, total_length};
use super::span_crc::SpanCrc;
use crate::bytes::Cursor;
use crate::ids::Position;
use crate::problem::Offered;

/// What a search found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Resync {
    /// Batches with a valid CRC, in file order; at most [`KEPT`].
    pub(crate) batches: Vec<Offered>,
    /// How many there are, kept or not.
    pub(crate) count: u64,
}

/// How many batches of a file are kept, so that hostile input cannot fill the memory.
const KEPT: usize = 1000;

/// Searches a file starting at position `from`.
pub(crate) fn search(file: &[u8], from: usize) -> Resync {
    search_up_to(file, from, KEPT)
}

/// Searches as [`search`] does and keeps all that it finds.
pub(crate) fn search_all(file: &[u8], from: usize) -> Resync {
    search_up_to(file, from, usize::MAX)
}

fn search_up_to(file: &[u8], from: usize, kept: usize) -> Resync {
    let mut found = Resync::default();
    candidates(file, from, &mut |_| {}, |candidate| {
        let header = candidate.header;
        // Metadata logs are never compacted.
        if candidate.state != State::Whole || header.count <= 0 || !candidate.counts_its_span() {
            return;
        }
        found.count = found.count.saturating_add(1);
        if found.batches.len() < kept {
            found.batches.push(Offered {
                position: Position(candidate.at as u64),
                bytes: candidate.bytes.len() as u64,
                offsets: (header.base_offset, header.last_offset()),
                epoch: header.epoch,
                records: u64::try_from(header.count).unwrap_or(0),
                crc: Some(header.crc),
            });
        }
    });
    found
}

/// Bytes that look like a batch of magic 2.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Candidate<'a> {
    pub(crate) at: usize,
    pub(crate) header: BatchHeader,
    /// Its bytes, possibly truncated.
    pub(crate) bytes: &'a [u8],
    pub(crate) state: State,
}

/// Whether a candidate is intact.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    /// Complete, with a valid CRC.
    Whole,
    /// Complete, but this computed CRC differs from the stored one.
    Wrong(u32),
    /// The input ends inside the batch.
    Cut,
}

impl Candidate<'_> {
    /// Whether it has one record for each offset that it spans.
    pub(crate) fn counts_its_span(&self) -> bool {
        i64::from(self.header.count) == i64::from(self.header.last_offset_delta).saturating_add(1)
    }

    /// Whether it is almost certainly a batch even without a valid CRC: every header field has a value that Kafka
    /// writes, and the first record starts plausibly.
    pub(crate) fn is_convincing(&self) -> bool {
        /// The year 2248.
        const LATEST: i64 = 1 << 43;
        /// More than Kafka puts into one batch.
        const RECORDS: i32 = 1 << 24;
        let h = &self.header;
        let times = [h.base_timestamp.0, h.max_timestamp.0];
        let timed = times.iter().all(|t| (1..LATEST).contains(t)) && times.is_sorted();
        let producer = match h.producer_id {
            -1 => h.producer_epoch == -1 && h.base_sequence == -1,
            id => id >= 0 && h.producer_epoch >= 0 && h.base_sequence >= -1,
        };
        self.counts_its_span()
            && (1..RECORDS).contains(&h.count)
            && h.delete_horizon().is_none()
            && timed
            && producer
            && self.begins_with_a_record()
    }

    /// Whether the body starts with a plausible record or with its codec's magic.
    fn begins_with_a_record(&self) -> bool {
        let records = self.bytes.get(HEADER as usize..).unwrap_or_default();
        match self.header.codec() {
            Codec::None => first_record(records, u64::from(self.header.length)).is_some(),
            Codec::Gzip => records.starts_with(&[0x1f, 0x8b, 8]),
            Codec::Snappy => records.starts_with(b"\x82SNAPPY\0"),
            Codec::Lz4 => records.starts_with(&[0x04, 0x22, 0x4d, 0x18]),
            Codec::Zstd => records.starts_with(&[0x28, 0xb5, 0x2f, 0xfd]),
            Codec::Unknown(_) => false,
        }
    }
}

/// Checks that the fields before the value are plausible for a batch's first record.
fn first_record(records: &[u8], length: u64) -> Option<()> {
    let mut c = Cursor::new(records);
    let size = u64::try_from(c.varint().ok()?).ok()?;
    let attributes = c.i8().ok()?;
    let time_delta = c.varlong().ok()?;
    let offset_delta = c.varint().ok()?;
    let key = c.varint().ok()?;
    let key_fits = i64::from(key) < i64::try_from(size).ok()? && key >= -1;
    (attributes == 0 && time_delta >= 0 && offset_delta == 0 && size < length && key_fits).then_some(())
}

/// Finds all batch candidates starting at `from`. The search resumes after an intact batch, and otherwise at the next
/// byte. `watch` is called periodically with the current position.
///
/// Time is linear for any input: a candidate's CRC has a bounded cost, whatever its declared length (see [`SpanCrc`]).
pub(crate) fn candidates<'a>(
    bytes: &'a [u8],
    from: usize,
    watch: &mut dyn FnMut(u64),
    mut each: impl FnMut(Candidate<'a>),
) {
    const WATCHED: usize = 8 << 20;
    let mut crcs = SpanCrc::new(bytes);
    let mut at = from;
    let mut told = from;
    while let Some(next) = next_magic(bytes, at) {
        at = next;
        if at.saturating_sub(told) >= WATCHED {
            told = at;
            watch(at as u64);
        }
        let Some(candidate) = candidate(bytes, at, &mut crcs) else {
            at = at.saturating_add(1);
            continue;
        };
        let whole = candidate.state == State::Whole;
        at = at.saturating_add(if whole { candidate.bytes.len() } else { 1 });
        each(candidate);
    }
}

/// The first position at or after `at` where a batch would have magic 2.
fn next_magic(file: &[u8], at: usize) -> Option<usize> {
    let magics = file.get(at.checked_add(MAGIC_AT)?..)?;
    at.checked_add(memchr::memchr(2, magics)?)
}

fn candidate<'a>(bytes: &'a [u8], at: usize, crcs: &mut SpanCrc<'_>) -> Option<Candidate<'a>> {
    let rest = bytes.get(at..)?;
    let header = plausible(rest)?;
    let length = header.length as usize;
    let Some(whole) = rest.get(..length) else {
        let state = State::Cut;
        return Some(Candidate { at, header, bytes: rest, state });
    };
    let from = at.checked_add(CRC_FROM as usize)?;
    let computed = crcs.of(from..at.checked_add(length)?)?;
    let state = if computed == header.crc { State::Whole } else { State::Wrong(computed) };
    Some(Candidate { at, header, bytes: whole, state })
}

/// Parses a header if its fields are plausible.
fn plausible(rest: &[u8]) -> Option<BatchHeader> {
    /// Minimum record size: one byte each for the length, five fields and the header count.
    const RECORD: u64 = 7;
    let header = BatchHeader::parse(rest).ok()?;
    let least = total_length(LEAST_SIZE_V2);
    let last = i64::from(header.last_offset_delta);
    let body = u64::from(header.length).saturating_sub(HEADER);
    let count = u64::try_from(header.count).ok()?;
    let fits = header.magic == 2
        && header.length >= least
        && header.base_offset.0 >= 0
        && header.base_offset.0.checked_add(last).is_some()
        && header.epoch.0 >= 0
        && last >= 0
        // Compaction leaves fewer records than offsets.
        && i64::from(header.count) <= last.saturating_add(1)
        && header.attributes & !0x7f == 0
        && !matches!(header.codec(), Codec::Unknown(_))
        && (header.codec() != Codec::None || count.saturating_mul(RECORD) <= body);
    fits.then_some(header)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{Epoch, Offset, Timestamp};
    use crate::log::writer::BatchWriter;

    fn batch(base: i64) -> Vec<u8> {
        let no_op = [1, 20, 0, 0];
        let mut out = Vec::new();
        BatchWriter::new(Offset(base), Epoch(1), Timestamp(5)).record(None, Some(&no_op)).write(&mut out);
        out
    }

    #[test]
    fn finds_what_is_whole_between_what_is_not() {
        let mut file = vec![0; 100];
        file.extend(batch(7));
        let cut = batch(8);
        file.extend(&cut[..50]);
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
    fn bytes_made_to_look_like_batches_do_not_hide_one() {
        let mut file = Vec::new();
        for _ in 0..40_000 {
            let mut head = [0u8; 61];
            head[8..12].copy_from_slice(&1_220_000i32.to_be_bytes());
            head[16] = 2;
            head[60] = 1;
            file.extend(head);
        }
        let at = file.len();
        file.extend(batch(3));
        let found = search(&file, 0);
        let positions: Vec<_> = found.batches.iter().map(|b| b.position.0).collect();
        assert_eq!(positions, [at as u64]);
    }

    #[test]
    fn a_batch_of_which_only_the_crc_is_wrong_is_convincing() {
        let mut wrong = batch(10);
        wrong[18] ^= 1;
        let cut = &batch(11)[..64];
        let zeros = [[0; 16].as_slice(), &[2], &[0; 100]].concat();
        for (bytes, convincing) in [
            (wrong.as_slice(), vec![true]),
            // Its record is cut before its key.
            (cut, vec![false]),
            (&batch(11)[..68], vec![true]),
            (&zeros, vec![]),
        ] {
            let mut found = Vec::new();
            candidates(bytes, 0, &mut |_| {}, |c| found.push(c.is_convincing()));
            assert_eq!(found, convincing, "{bytes:?}");
        }
    }
}
