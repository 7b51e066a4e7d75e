//! Reads the batches of one segment of a partition: the last few, or all of them.

use super::batches::aborted_transactions::TransactionScan;
use super::batches::replica_comparison::BatchChecksum;
use super::wrong_epochs::{EpochRun, add_to_runs};
use crate::base::bytes::Cursor;
use crate::base::ids::{Epoch, Offset};
use crate::log::{BatchHeader, HEADER_SIZE, ReadDepth, read_outline};
use crate::source::{FileReader, Storage};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;
use std::path::Path;

/// Twice Kafka's `index.interval.bytes`, so that one read usually has the end of a segment. Of a
/// segment that is no larger, every batch is checked at any depth.
pub(super) const TAIL_READ_BYTES: u64 = 8 << 10;
const FULL_READ_BYTES: u64 = 1 << 20;
/// How many bytes at the end of a segment have their CRC checked. Any other batch counts if it is
/// complete and in sequence.
const TAIL_CRC_BYTES: u64 = 24 << 10;
/// Kafka's default `socket.request.max.bytes`. A greater length is most likely damaged, and must
/// not decide how much memory is used.
const MAX_CHECKED_BATCH_BYTES: u64 = 100 << 20;
/// Further damage in a segment is merged into the last entry.
const MAX_DAMAGE_ENTRIES: usize = 100;
const INDEX_ENTRY_BYTES: u64 = 8;

/// A part of a partition's log that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentDamage {
    /// What is in its place.
    #[serde(rename = "kind")]
    pub kind: DamageKind,
    /// The base offset of its segment.
    #[serde(rename = "segment")]
    pub segment: Offset,
    /// The byte of the segment at which it begins.
    #[serde(rename = "position")]
    pub position: u64,
    /// How many invalid bytes follow from there.
    #[serde(rename = "length")]
    pub length: u64,
    /// The offsets that belong there. Empty at the end of the log, where no neighbor shows them.
    #[serde(rename = "offsets")]
    pub offsets: Range<Offset>,
}

/// What is in the place of damaged messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DamageKind {
    /// Batches with a wrong CRC or offset, and valid ones after them.
    #[serde(rename = "corrupt")]
    Corrupt,
    /// Bytes up to the end of the segment that are no valid batch.
    #[serde(rename = "torn")]
    Torn,
    /// Nothing: the segment is gone, empty or short, and its indexes show that.
    #[serde(rename = "missing")]
    Missing,
}

/// Offsets that one leader wrote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EpochRange {
    /// Its leader epoch.
    #[serde(rename = "epoch")]
    pub epoch: Epoch,
    /// From the first to the last of its batches that were read. It may have written more.
    #[serde(rename = "offsets")]
    pub offsets: Range<Offset>,
}

impl EpochRange {
    /// Adds it to the ranges before it. Epochs never decrease, so one that does is left out.
    pub(super) fn append_to(&self, ranges: &mut Vec<Self>) {
        match ranges.last_mut() {
            Some(last) if last.epoch == self.epoch => last.offsets.end = self.offsets.end,
            Some(last) if last.epoch > self.epoch => {}
            _ => ranges.push(self.clone()),
        }
    }
}

/// A segment, and its place in the log.
pub(super) struct Segment<'a> {
    pub path: &'a Path,
    pub base: Offset,
    /// The base offset of the next segment; `None` for the newest.
    pub next_base: Option<Offset>,
}

/// What the batches of a segment show.
#[derive(Default)]
pub(super) struct SegmentScan {
    pub size: u64,
    /// Whether the CRC of every batch was checked.
    pub is_checked: bool,
    /// The offset after the last valid batch, or the base offset if there is none.
    pub end: Offset,
    /// The offset after the last batch that was written in full, but has a wrong CRC.
    pub corrupt_end: Option<Offset>,
    pub last_epoch: Option<Epoch>,
    pub last_batch: Option<BatchChecksum>,
    pub transactions: TransactionScan,
    pub batch_epochs: Vec<EpochRange>,
    pub epoch_runs: Vec<EpochRun>,
    pub max_producer_id: Option<i64>,
    /// The offset after the last batch without a producer ID.
    pub anonymous_end: Option<Offset>,
    pub max_timestamp: Option<i64>,
    pub damage: Vec<SegmentDamage>,
    /// The offsets that the last valid batch skips.
    pub offset_jump: Option<Range<Offset>>,
    /// The byte at which that batch begins, if it skips any.
    pub offset_jump_position: Option<u64>,
}

impl Segment<'_> {
    pub(super) fn scan(&self, storage: &Storage, depth: ReadDepth) -> io::Result<SegmentScan> {
        self.scan_back_until(storage, depth, |_, scan| scan.last_epoch.is_some())
    }

    /// Reads ever more of its end, until the batches from some offset on show enough.
    pub(super) fn scan_back_until(
        &self,
        storage: &Storage,
        depth: ReadDepth,
        is_enough: impl Fn(Offset, &SegmentScan) -> bool,
    ) -> io::Result<SegmentScan> {
        let file = storage.reader(self.path)?;
        let size = file.size();
        let mut reader = BatchReader::new(file, depth);

        if depth < ReadDepth::EveryBatch
            && size > TAIL_READ_BYTES
            && reader.outline.is_empty()
            && let Ok(index) = storage.reader(&self.path.with_extension("index"))
        {
            let index = OffsetIndex { file: index, base: self.base, segment_size: size };
            // After a crash the last entries may point at lost data.
            for entry in index.ever_earlier_entries() {
                if let Some(header) = reader.header_at(entry.position)?
                    && header.base_offset >= self.base
                    && header.last_offset() <= entry.offset
                {
                    let scan = self.scan_from(&mut reader, entry.position, header.base_offset)?;
                    if is_enough(header.base_offset, &scan) {
                        return Ok(scan);
                    }
                }
            }
        }
        self.scan_from(&mut reader, 0, self.base)
    }

    /// Whether the last entry of its offset index names a batch, and an offset before `end`. `None`
    /// if there is no such entry, or it cannot be read.
    pub(super) fn is_last_index_entry_before(
        &self,
        storage: &Storage,
        end: Offset,
    ) -> Option<bool> {
        let index = storage.reader(&self.path.with_extension("index")).ok()?;
        let last = (index.size() / INDEX_ENTRY_BYTES).checked_sub(1)?;
        let bytes = index.read_at(last * INDEX_ENTRY_BYTES, INDEX_ENTRY_BYTES).ok()?;
        let mut cursor = Cursor::new(&bytes);
        let offset = self.base.plus(i64::from(cursor.u32().ok()?));
        let position = cursor.u32().ok()?;

        let file = storage.reader(self.path).ok()?;
        if offset >= end || u64::from(position) >= file.size() {
            return Some(false);
        }
        // An outline has no header of its own for most batches.
        if file.has_outlined_batch_at(position) {
            return Some(true);
        }
        let header = BatchReader::new(file, ReadDepth::SegmentEnds).header_at(position.into());
        let offsets = self.base..end;
        Some(header.ok().flatten().is_some_and(|it| offsets.contains(&it.base_offset)))
    }

    /// Whether the batch with this offset is intact, and passes `test`. False if the offset index
    /// does not lead near it.
    pub(super) fn has_intact_batch(
        &self,
        storage: &Storage,
        offset: Offset,
        test: impl Fn(&BatchHeader) -> bool,
    ) -> io::Result<bool> {
        /// A follower indexes each fetch only once, and Kafka's default for its size is 1 MiB.
        const MAX_SEARCH_BYTES: u64 = 16 << 20;
        let file = storage.reader(self.path)?;
        // An outline has no header of its own for most batches.
        if !file.outline().is_empty() {
            return Ok(false);
        }

        let mut position = 0;
        if let Ok(index) = storage.reader(&self.path.with_extension("index")) {
            let index = OffsetIndex { file: index, base: self.base, segment_size: file.size() };
            position = index.position_before(offset);
        }

        let limit = position + MAX_SEARCH_BYTES;
        let mut reader = BatchReader::new(file, ReadDepth::SegmentEnds);
        while position < limit
            && let Some(header) = reader.header_at(position)?
            && header.base_offset <= offset
        {
            let length = u64::from(header.length);
            if header.last_offset() >= offset {
                return Ok(test(&header)
                    && length <= MAX_CHECKED_BATCH_BYTES
                    && header.compute_crc(reader.bytes_at(position, length)?) == header.crc);
            }
            position += length;
        }
        Ok(false)
    }

    /// Follows the batches from `position`, where the one with offset `start` is expected.
    // Kafka: LogSegment.recover, which stops at the first invalid batch.
    fn scan_from(
        &self,
        reader: &mut BatchReader,
        mut position: u64,
        start: Offset,
    ) -> io::Result<SegmentScan> {
        let mut scan = SegmentScan { size: reader.file.size(), end: start, ..Default::default() };
        scan.is_checked = reader.depth == ReadDepth::EveryBatch || scan.size <= TAIL_READ_BYTES;
        if position > 0 {
            scan.transactions.skip_batches();
        }
        let mut last_valid_bytes = position..position;

        while let Some((found, header)) = reader.next_batch(position, &mut scan)? {
            let bytes = found..found + u64::from(header.length);
            position = bytes.end;

            // No CRC covers the base offset. If the log goes back after a jump, the jump was wrong.
            if header.base_offset < scan.end
                && let Some(jump) = scan.offset_jump.take()
            {
                scan.epoch_runs.pop_if(|run| run.offset == jump.end);
                scan.end = jump.start;
                last_valid_bytes.end = last_valid_bytes.start;
            }
            if !self.is_in_sequence(&header, scan.end) {
                continue;
            }

            if bytes.start > last_valid_bytes.end {
                let offsets = scan.end..header.base_offset;
                let invalid = last_valid_bytes.end..bytes.start;
                scan.add_damage(self.damage(DamageKind::Corrupt, invalid, offsets));
                scan.transactions.skip_batches();
                scan.end = header.base_offset;
            }
            scan.add_batch(&header);
            if header.is_transactional() {
                reader.add_transactional(&header, found, &mut scan.transactions)?;
            }
            add_to_runs(&mut scan.epoch_runs, self.base, &header);
            last_valid_bytes = bytes;
        }

        if scan.offset_jump.is_some() {
            scan.offset_jump_position = Some(last_valid_bytes.start);
        }
        if last_valid_bytes.end < scan.size {
            let offsets = scan.end..self.next_base.unwrap_or(scan.end);
            scan.damage.push(self.damage(
                DamageKind::Torn,
                last_valid_bytes.end..scan.size,
                offsets,
            ));
        }
        Ok(scan)
    }

    /// Compaction may skip offsets, but never into the next segment.
    fn is_in_sequence(&self, header: &BatchHeader, expected: Offset) -> bool {
        let is_in_segment = self.next_base.is_none_or(|next| header.next_offset() <= next);
        header.last_offset_delta >= 0
            && (header.base_offset == expected || (header.base_offset > expected && is_in_segment))
    }

    fn damage(&self, kind: DamageKind, bytes: Range<u64>, offsets: Range<Offset>) -> SegmentDamage {
        let length = bytes.end - bytes.start;
        SegmentDamage { kind, segment: self.base, position: bytes.start, length, offsets }
    }
}

impl SegmentScan {
    fn add_batch(&mut self, header: &BatchHeader) {
        // Before magic 2, a compressed batch shows only its last offset.
        let jumps = header.magic == 2 && header.base_offset > self.end;
        self.offset_jump = jumps.then_some(self.end..header.base_offset);
        self.end = header.next_offset();
        self.last_epoch = Some(header.epoch);
        self.last_batch = BatchChecksum::of(header);
        EpochRange { epoch: header.epoch, offsets: header.base_offset..self.end }
            .append_to(&mut self.batch_epochs);
        self.max_timestamp = self.max_timestamp.max(Some(header.max_timestamp.0));
        if header.producer_id >= 0 {
            self.max_producer_id = self.max_producer_id.max(Some(header.producer_id));
        }
        if header.producer_id < 0 || header.producer_epoch < 0 {
            self.anonymous_end = Some(self.end);
        }
    }

    /// A kill leaves no batch of full length with a wrong CRC, so this one may have been
    /// acknowledged. Its header counts the messages twice, and either number may be the damage.
    fn add_corrupt_batch(&mut self, header: &BatchHeader) {
        let expected = self.corrupt_end.map_or(self.end, |end| end.max(self.end));
        if header.base_offset == expected {
            let count = header.record_count.min(header.last_offset_delta.saturating_add(1));
            self.corrupt_end = Some(expected.plus(i64::from(count.max(1))));
        }
    }

    fn add_damage(&mut self, damage: SegmentDamage) {
        match self.damage.get_mut(MAX_DAMAGE_ENTRIES - 1) {
            Some(last) => {
                last.offsets.end = damage.offsets.end;
                last.length = damage.position + damage.length - last.position;
            }
            None => self.damage.push(damage),
        }
    }
}

/// Reads batches at any position, many with one system call.
pub(super) struct BatchReader {
    file: FileReader,
    depth: ReadDepth,
    buffer: Vec<u8>,
    buffer_position: u64,
    /// By position, the intact batches of which a stream has left only the headers.
    outline: BTreeMap<u64, BatchHeader>,
}

impl BatchReader {
    pub(super) fn new(file: FileReader, depth: ReadDepth) -> Self {
        if file.size() > TAIL_CRC_BYTES {
            file.spare_page_cache();
        }
        let outline = read_outline(file.outline()).collect();
        Self { file, depth, buffer: Vec::new(), buffer_position: 0, outline }
    }

    /// Fewer than `length` bytes at the end of the file.
    fn bytes_at(&mut self, position: u64, length: u64) -> io::Result<&[u8]> {
        let buffer_end = self.buffer_position + self.buffer.len() as u64;
        if position < self.buffer_position || position + length > buffer_end {
            let reads_all = self.depth == ReadDepth::EveryBatch;
            let least = if reads_all { FULL_READ_BYTES } else { TAIL_READ_BYTES };
            self.buffer = self.file.read_at(position, length.max(least))?;
            self.buffer_position = position;
        }
        let rest = &self.buffer[(position - self.buffer_position) as usize..];
        Ok(&rest[..rest.len().min(length as usize)])
    }

    /// `None` unless a complete batch begins there.
    pub(super) fn header_at(&mut self, position: u64) -> io::Result<Option<BatchHeader>> {
        const MIN_LEGACY_BATCH_BYTES: u64 = 26;
        if let Some(header) = self.outline.get(&position) {
            return Ok(Some(*header));
        }

        let bytes = self.bytes_at(position, HEADER_SIZE as u64)?;
        let Ok(header) = BatchHeader::parse_any_magic(bytes) else { return Ok(None) };
        let min_length = match header.magic {
            0 | 1 => MIN_LEGACY_BATCH_BYTES,
            2 => HEADER_SIZE as u64,
            _ => return Ok(None),
        };
        let length = u64::from(header.length);
        let is_complete = length >= min_length && position + length <= self.file.size();
        Ok(is_complete.then_some(header))
    }

    fn add_transactional(
        &mut self,
        header: &BatchHeader,
        position: u64,
        transactions: &mut TransactionScan,
    ) -> io::Result<()> {
        /// Kafka's markers have 78 bytes.
        const MAX_MARKER_BYTES: u32 = 128;
        if self.outline.contains_key(&position) {
            transactions.add_outlined(header);
        } else if header.is_control() {
            let batch = self.bytes_at(position, header.length.min(MAX_MARKER_BYTES).into())?;
            transactions.add_marker(header, header.is_abort_marker(batch));
        } else {
            transactions.add_messages(header);
        }
        Ok(())
    }

    /// The first batch from `position` on whose CRC is not wrong, and where it begins.
    fn next_batch(
        &mut self,
        mut position: u64,
        scan: &mut SegmentScan,
    ) -> io::Result<Option<(u64, BatchHeader)>> {
        let mut first_invalid = None;
        while let Some(header) = self.header_at(position)? {
            if !self.has_wrong_crc(&header, position)? {
                return Ok(Some((position, header)));
            }
            scan.add_corrupt_batch(&header);
            first_invalid.get_or_insert(position);
            position += u64::from(header.length);
        }
        self.search_batch(first_invalid.unwrap_or(position), scan.end)
    }

    /// Tries every byte after a damaged header, whose length cannot lead to the next batch. The log
    /// has got as far as the offset `end`.
    fn search_batch(
        &mut self,
        damaged: u64,
        end: Offset,
    ) -> io::Result<Option<(u64, BatchHeader)>> {
        /// Bounds the time that bytes can take which only look like headers.
        const MAX_WRONG_CRCS: usize = 16;
        let size = self.file.size();
        let limit = match self.depth {
            ReadDepth::EveryBatch => size,
            _ => size.min(damaged + TAIL_CRC_BYTES),
        };

        let mut wrong_crcs = 0;
        let mut from = damaged + 1;
        while let Some(position) = self.find_magic(from..limit)? {
            from = position + 1;
            let Some(header) = self.header_at(position)? else { continue };
            let length = u64::from(header.length);
            // Kafka: the offsets of a segment are at most 2^31 apart.
            let is_plausible = (end..end.plus(i32::MAX.into())).contains(&header.base_offset);
            if !is_plausible || length > MAX_CHECKED_BATCH_BYTES {
                continue;
            }

            // A message may contain a batch. But then the rest of its record follows.
            if position + length < size && self.header_at(position + length)?.is_none() {
                continue;
            }
            if header.compute_crc(self.bytes_at(position, length)?) == header.crc {
                return Ok(Some((position, header)));
            }
            wrong_crcs += 1;
            if wrong_crcs == MAX_WRONG_CRCS {
                break;
            }
        }
        Ok(None)
    }

    /// The first of these positions at which a header would have magic 2.
    fn find_magic(&mut self, positions: Range<u64>) -> io::Result<Option<u64>> {
        const MAGIC_POSITION: usize = 16;
        const STEP: usize = 1 << 10;
        for start in positions.step_by(STEP) {
            let length = ((STEP + MAGIC_POSITION) as u64).min(self.file.size() - start);
            let magics = self.bytes_at(start, length)?.get(MAGIC_POSITION..).unwrap_or_default();
            if let Some(index) = memchr::memchr(2, magics) {
                return Ok(Some(start + index as u64));
            }
        }
        Ok(None)
    }

    /// False for a batch that is not checked at this depth.
    fn has_wrong_crc(&mut self, header: &BatchHeader, position: u64) -> io::Result<bool> {
        let length = u64::from(header.length);
        let is_checked = match self.depth {
            _ if self.outline.contains_key(&position) => false,
            ReadDepth::EveryBatch => length <= MAX_CHECKED_BATCH_BYTES,
            _ => length <= TAIL_CRC_BYTES && self.is_near_end(position + length)?,
        };
        Ok(is_checked && header.compute_crc(self.bytes_at(position, length)?) != header.crc)
    }

    /// Whether few batches follow. After a crash, the file may go on with any number of zeros.
    fn is_near_end(&mut self, position: u64) -> io::Result<bool> {
        Ok(position + TAIL_CRC_BYTES >= self.file.size() || self.header_at(position)?.is_none())
    }
}

// Kafka: OffsetIndex.
struct OffsetIndex {
    file: FileReader,
    base: Offset,
    segment_size: u64,
}

struct IndexEntry {
    /// The last offset of the batches that were appended together at `position`.
    offset: Offset,
    position: u64,
}

impl OffsetIndex {
    /// `None` for padding, and for an entry that points past the end of the segment.
    fn entry(&self, number: u64) -> Option<IndexEntry> {
        let bytes = self.file.read_at(number * INDEX_ENTRY_BYTES, INDEX_ENTRY_BYTES).ok()?;
        let mut cursor = Cursor::new(&bytes);
        let offset = self.base.plus(i64::from(cursor.u32().ok()?));
        let position = u64::from(cursor.u32().ok()?);
        (1..self.segment_size).contains(&position).then_some(IndexEntry { offset, position })
    }

    fn entry_count(&self) -> u64 {
        // No two entries point at one batch, so an index in use is smaller than its segment.
        let mut end = self.file.size().min(self.segment_size) / INDEX_ENTRY_BYTES;
        if end == 0 || self.entry(end - 1).is_some() {
            return end;
        }

        // The index of an active segment is padded with zeros.
        let mut used = 0;
        while used < end {
            let middle = u64::midpoint(used, end);
            if self.entry(middle).is_some() {
                used = middle + 1;
            } else {
                end = middle;
            }
        }
        used
    }

    /// A byte from which on the segment has the batch with this offset.
    fn position_before(&self, offset: Offset) -> u64 {
        let mut position = 0;
        let mut numbers = 0..self.entry_count();
        while !numbers.is_empty() {
            let middle = u64::midpoint(numbers.start, numbers.end);
            match self.entry(middle) {
                Some(entry) if entry.offset <= offset => {
                    position = entry.position;
                    numbers.start = middle + 1;
                }
                _ => numbers.end = middle,
            }
        }
        position
    }

    /// The last entry, and then earlier ones at doubling distances.
    fn ever_earlier_entries(&self) -> impl Iterator<Item = IndexEntry> {
        let count = self.entry_count();
        let numbers = (0..u64::BITS).map_while(move |step| count.checked_sub(1 << step));
        numbers.filter_map(|number| self.entry(number))
    }
}
