//! Batches that were decoded once, and where a file has exactly their bytes.

use super::blocks::{BlockFacts, ENTRIES_PER_BLOCK};
use crate::base::ids::{Offset, Position};
use crate::log::batch::entry::{Batch, BatchEntry, slice_or_empty};
use crate::log::batch::header::BatchHeader;
use crate::log::batch::idle::IDLE_BATCH_SIZE;
use crate::log::batch::table::partition_point;
use crate::source::BufferId;
use std::ops::Range;
use std::sync::Arc;

/// Fewer bytes are decoded faster than they are looked up.
const MIN_RANGE_BYTES: u64 = 4 << 10;

/// The ranges copy the entries, so a file of tiny batches shares only its first 10 MiB of them.
const ENTRIES_IN_ANY_FILE: usize = 1 << 18;
const MIN_BYTES_PER_ENTRY: usize = 256;

/// Intact, uncompressed batches with one record for each offset, and no offset left out.
#[derive(Clone)]
pub(crate) struct SharedRange {
    /// With their positions in the file that they were decoded from. They may begin or end with an
    /// idle run.
    decoded: Arc<[BatchEntry]>,
    /// One for each block of those entries, if it has only routine batches.
    blocks: Arc<[Option<BlockFacts>]>,
    /// The bytes of that file that this one has too. They are whole batches.
    part: Range<u64>,
    /// Where this file has them.
    position: u64,
}

impl std::fmt::Debug for SharedRange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{:?}", self.positions())
    }
}

impl SharedRange {
    /// The ranges among the `entries` of a file that lie at these `positions` of its `bytes`.
    pub(super) fn find_all(
        entries: &[BatchEntry],
        positions: Range<u64>,
        bytes: &[u8],
    ) -> Vec<Self> {
        let is_plain = |entry: &BatchEntry| {
            let has_all_offsets = |header: BatchHeader| {
                header.record_count > 0
                    && header.last_offset_delta.checked_add(1) == Some(header.record_count)
            };
            entry.is_readable_by_kafka()
                && !entry.has_flag(BatchEntry::DECOMPRESSED)
                && entry.base_offset >= Offset(0)
                && entry.next_offset() < Offset(i64::MAX)
                && entry.batch(0).header(bytes).is_some_and(has_all_offsets)
        };
        let max_count = (bytes.len() / MIN_BYTES_PER_ENTRY).max(ENTRIES_IN_ANY_FILE);
        let plain: Vec<_> = clip(entries, positions).filter(is_plain).take(max_count).collect();
        let stretches = plain.chunk_by(|one, next| {
            one.end_position() == next.position && one.next_offset() == next.base_offset
        });
        let ranges = stretches.filter_map(|entries| {
            let part = entries.first()?.position.0..entries.last()?.end_position().0;
            let is_large = part.end.saturating_sub(part.start) >= MIN_RANGE_BYTES;
            is_large.then(|| Self {
                decoded: entries.into(),
                blocks: entries.chunks(ENTRIES_PER_BLOCK).map(BlockFacts::new).collect(),
                position: part.start,
                part,
            })
        });
        ranges.collect()
    }

    /// Its bytes in its file.
    pub(super) fn positions(&self) -> Range<u64> {
        self.position..self.position.saturating_add(self.part.end.saturating_sub(self.part.start))
    }

    pub(super) fn moved_to(self, position: Position) -> Self {
        Self { position: position.0, ..self }
    }

    /// How many entries only this range keeps in memory.
    pub(super) fn unshared_count(&self) -> usize {
        if Arc::strong_count(&self.decoded) == 1 { self.decoded.len() } else { 0 }
    }

    /// Its entries, for its file in this buffer.
    pub(super) fn entries(&self, record_buffer: BufferId) -> impl Iterator<Item = BatchEntry> {
        clip(&self.decoded, self.part.clone()).map(move |entry| BatchEntry {
            position: self.position_in_file(entry.position),
            record_buffer,
            ..entry
        })
    }

    /// The blocks that it has in full and that end by this offset, each with its bytes in its file.
    pub(super) fn blocks_before(
        &self,
        end: Offset,
    ) -> impl Iterator<Item = (Range<u64>, &BlockFacts)> {
        let blocks = self.decoded.chunks(ENTRIES_PER_BLOCK).zip(self.blocks.iter());
        blocks.filter_map(move |(entries, facts)| {
            let from = entries.first()?.position;
            let last = entries.last()?;
            let to = last.end_position();
            if from.0 < self.part.start || to.0 > self.part.end || last.next_offset() > end {
                return None;
            }
            Some((self.position_in_file(from).0..self.position_in_file(to).0, facts.as_ref()?))
        })
    }

    /// The header that `file` has where this range has its last batch.
    pub(super) fn last_header(&self, file: &[u8]) -> Option<BatchHeader> {
        let last = self.decoded_batch_at(self.part.end.checked_sub(1)?)?;
        BatchEntry { position: self.position_in_file(last.position), ..last }.header(file)
    }

    /// The rest of it, from the batch that begins at this offset.
    pub(super) fn starting_at(&self, offset: Offset) -> Option<Self> {
        let entry =
            self.decoded.get(self.decoded.partition_point(|it| it.last_offset() < offset))?;
        let first = entry.batch(usize::try_from(offset.0.checked_sub(entry.base_offset.0)?).ok()?);
        (first.base_offset == offset && self.part.contains(&first.position.0)).then(|| Self {
            part: first.position.0..self.part.end,
            position: self.position_in_file(first.position).0,
            ..self.clone()
        })
    }

    /// Those of its first batches that `other` begins with too. All bytes count, since the CRC
    /// leaves out the offset and the epoch.
    pub(super) fn equal_part(&self, file: &[u8], other: &[u8]) -> Option<Self> {
        let Range { start, end } = self.positions();
        let equal = count_equal_bytes(slice_or_empty(file, start, end), other) as u64;
        if equal < MIN_RANGE_BYTES {
            return None;
        }

        let end = self.part.start.saturating_add(equal);
        let end = self.decoded_batch_at(end).map_or(end, |differing| differing.position.0);
        (end > self.part.start).then(|| Self { part: self.part.start..end, ..self.clone() })
    }

    fn decoded_batch_at(&self, position: u64) -> Option<BatchEntry> {
        let index = self.decoded.partition_point(|it| it.end_position().0 <= position);
        let entry = self.decoded.get(index)?;
        Some(entry.batch(entry.batch_at(Position(position))?))
    }

    fn position_in_file(&self, decoded: Position) -> Position {
        Position(decoded.0.saturating_sub(self.part.start).saturating_add(self.position))
    }
}

/// The entries at these positions. An idle run that reaches beyond them is shortened.
fn clip(entries: &[BatchEntry], positions: Range<u64>) -> impl Iterator<Item = BatchEntry> {
    let Range { start, end } = positions;
    let first = entries.partition_point(|entry| entry.end_position().0 <= start);
    let inside = entries.iter().skip(first).take_while(move |entry| entry.position.0 < end);
    inside.map(move |entry| {
        if !entry.is_idle_run {
            return *entry;
        }
        let batches_before = |position: u64| {
            let count = position.saturating_sub(entry.position.0) as usize / IDLE_BATCH_SIZE;
            count.min(entry.batch_count())
        };
        let skipped = batches_before(start);
        let run = BatchEntry { is_idle_run: true, ..entry.batch(skipped) };
        run.with_batch_count(batches_before(end).saturating_sub(skipped))
    })
}

/// The length of the common prefix.
fn count_equal_bytes(one: &[u8], other: &[u8]) -> usize {
    /// Slices of this size are compared by `memcmp`.
    const BLOCK_BYTES: usize = 16 << 10;
    // The nodes in an archive have one copy of their common bytes.
    if one.as_ptr() == other.as_ptr() {
        return one.len().min(other.len());
    }

    let mut count = 0usize;
    for (left, right) in one.chunks(BLOCK_BYTES).zip(other.chunks(BLOCK_BYTES)) {
        if left != right {
            return count
                .saturating_add(left.iter().zip(right).take_while(|(a, b)| a == b).count());
        }
        count = count.saturating_add(left.len());
    }
    count
}

impl<'a> Batch<'a> {
    /// The last of the applicable batches from this one on that `other` is known to continue with
    /// too. Every offset up to there has a record. No bytes are compared: the scan has done that.
    pub(crate) fn last_shared_with(&self, other: &Batch<'_>) -> Option<Batch<'a>> {
        let (range, byte_count) = self.rest_of_shared_range()?;
        let (other_range, other_byte_count) = other.rest_of_shared_range()?;
        if !Arc::ptr_eq(&range.decoded, &other_range.decoded)
            || self.header.base_offset != other.header.base_offset
        {
            return None;
        }

        let byte_count = byte_count.min(other_byte_count);
        let count = self.count_applicable(byte_count).min(other.count_applicable(byte_count));
        self.log.batch(self.index.saturating_add(count.checked_sub(1)?))
    }

    /// What is known about the block that it is in.
    pub(super) fn block_facts(&self) -> Option<&'a BlockFacts> {
        let (range, _) = self.rest_of_shared_range()?;
        let has_begun = |block: usize| {
            let first = range.decoded.get(block.saturating_mul(ENTRIES_PER_BLOCK));
            first.is_some_and(|first| first.base_offset <= self.header.base_offset)
        };
        let block = partition_point(0..range.blocks.len(), has_begun).checked_sub(1)?;
        range.blocks.get(block)?.as_ref()
    }

    /// The range that it is in, and how many bytes that has from here on.
    fn rest_of_shared_range(&self) -> Option<(&'a SharedRange, u64)> {
        let position = self.position().0;
        let ranges = &self.file.shared_ranges;
        let range = ranges.get(ranges.partition_point(|it| it.positions().end <= position))?;
        let positions = range.positions();
        positions.contains(&position).then(|| (range, positions.end.saturating_sub(position)))
    }

    /// How many applicable batches follow each other in this many bytes, beginning with this one.
    fn count_applicable(&self, byte_count: u64) -> usize {
        let table = &self.log.batch_table;
        let end = Position(self.position().0.saturating_add(byte_count));
        let in_file = self.index..self.file.batch_indexes.end;
        let inside = self.index..table.partition_point(in_file, |entry| entry.position < end);

        let mut next = self.run_indexes().start;
        for entry in table.entries(inside.clone()).take_while(|entry| entry.may_be_applied()) {
            next = next.saturating_add(entry.batch_count());
        }
        next.min(inside.end).saturating_sub(self.index)
    }
}
