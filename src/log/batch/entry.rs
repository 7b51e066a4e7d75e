//! A compact entry for a batch or a run of idle ones, and a full view that is reparsed on demand.

use super::header::{BatchHeader, HEADER_SIZE};
use super::idle::IDLE_BATCH_SIZE;
use super::records::{Record, RecordParser, Records};
use super::table::partition_point;
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position, Timestamp};
use crate::log::Log;
use crate::log::file::LogFile;
use crate::source::BufferId;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

/// Just enough to find a record's batch and know whether it is trusted. The rest is reparsed from
/// the bytes.
///
/// One entry can stand for a *run* of intact idle batches, whose offsets and bytes it then spans.
/// The first and the last of consecutive idle batches always have entries of their own. So whatever
/// is unusual in a log is next to ordinary entries, and no file begins or ends with a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchEntry {
    pub(crate) base_offset: Offset,
    pub(crate) position: Position,
    pub(crate) file_index: u32,
    pub(crate) length: u32,
    pub(crate) last_offset_delta: i32,
    pub(crate) epoch: Epoch,
    /// The buffer of the file, or of the decompressed records.
    pub(crate) record_buffer: BufferId,
    pub(crate) flags: u8,
    pub(crate) is_idle_run: bool,
    /// See [`Batch::has_only_credentials`].
    pub(crate) has_only_credentials: bool,
}

impl BatchEntry {
    /// The CRC is valid.
    pub(crate) const VALID_CRC: u8 = 1;
    pub(crate) const CONTROL: u8 = 2;
    /// Decompressed into a buffer of its own.
    pub(crate) const DECOMPRESSED: u8 = 4;
    pub(crate) const DECOMPRESSION_FAILED: u8 = 8;
    /// A magic other than 2.
    pub(crate) const UNSUPPORTED_MAGIC: u8 = 16;
    /// The trust mode allows its records to be applied.
    pub(crate) const APPLICABLE: u8 = 32;
    /// Salvaged from the tail, not reached through trusted lengths.
    pub(crate) const SALVAGED: u8 = 64;
    /// Truncated.
    pub(crate) const TRUNCATED: u8 = 128;

    /// Creates the entry for a batch at `position` of a file's buffer. Only the flags that the
    /// header implies are set.
    pub(crate) fn new(header: &BatchHeader, record_buffer: BufferId, position: Position) -> Self {
        let &BatchHeader { base_offset, length, last_offset_delta, epoch, .. } = header;
        let flags = if header.is_control() { Self::CONTROL } else { 0 };
        Self {
            base_offset,
            position,
            file_index: 0,
            length,
            last_offset_delta,
            epoch,
            record_buffer,
            flags,
            is_idle_run: false,
            has_only_credentials: false,
        }
    }

    /// The entry for the `count` idle batches that follow this one, which is idle too.
    pub(super) fn following_idle_run(&self, count: usize) -> Self {
        let base_offset = self.next_offset();
        let position = self.end_position();
        Self { base_offset, position, is_idle_run: true, ..*self }.with_batch_count(count)
    }

    /// This run with another number of batches, at least one.
    pub(super) fn with_batch_count(&self, count: usize) -> Self {
        let length = count.saturating_mul(IDLE_BATCH_SIZE) as u32;
        Self { length, last_offset_delta: count.saturating_sub(1) as i32, ..*self }
    }

    /// How many batches it stands for.
    #[inline]
    pub(crate) fn batch_count(&self) -> usize {
        if self.is_idle_run { (self.last_offset_delta as usize).saturating_add(1) } else { 1 }
    }

    /// The entry of its `nth` batch by itself, counted from 0.
    #[inline]
    pub(crate) fn batch(&self, nth: usize) -> Self {
        if !self.is_idle_run {
            return *self;
        }
        let bytes_before = nth.saturating_mul(IDLE_BATCH_SIZE) as u64;
        Self {
            base_offset: self.base_offset.plus(nth as i64),
            position: Position(self.position.0.saturating_add(bytes_before)),
            length: IDLE_BATCH_SIZE as u32,
            last_offset_delta: 0,
            is_idle_run: false,
            ..*self
        }
    }

    /// An entry for each of its batches.
    pub(crate) fn batches(&self) -> impl DoubleEndedIterator<Item = Self> {
        (0..self.batch_count()).map(|nth| self.batch(nth))
    }

    /// Which of its batches contains a position at or after its start, counted from 0.
    #[inline]
    pub(super) fn batch_at(&self, position: Position) -> Option<usize> {
        if position >= self.end_position() {
            return None;
        }
        if !self.is_idle_run {
            return Some(0);
        }
        Some(position.0.saturating_sub(self.position.0) as usize / IDLE_BATCH_SIZE)
    }

    /// How many of its batches come before some point. Offsets and times never decrease in a run.
    pub(crate) fn count_batches_before(&self, is_before: impl Fn(&Self) -> bool) -> usize {
        partition_point(0..self.batch_count(), |nth| is_before(&self.batch(nth)))
    }

    /// Whether any of these flags is set.
    pub(crate) fn has_flag(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    pub(crate) fn is_valid_v2(&self) -> bool {
        self.has_flag(Self::VALID_CRC) && !self.has_flag(Self::UNSUPPORTED_MAGIC)
    }

    /// Whether Kafka's Raft reader accepts it. Other magics and bad compression pass recovery, but
    /// stop the reader.
    pub(crate) fn is_readable_by_kafka(&self) -> bool {
        self.is_valid_v2() && !self.has_flag(Self::DECOMPRESSION_FAILED)
    }

    /// Whether it may be applied, regardless of whether the snapshot covers it.
    pub(crate) fn may_be_applied(&self) -> bool {
        self.has_flag(Self::APPLICABLE)
    }

    pub(crate) fn last_offset(&self) -> Offset {
        self.base_offset.plus(i64::from(self.last_offset_delta))
    }

    pub(crate) fn next_offset(&self) -> Offset {
        self.last_offset().plus(1)
    }

    pub(crate) fn end_position(&self) -> Position {
        Position(self.position.0.saturating_add(u64::from(self.length)))
    }

    pub(crate) fn header(&self, file: &[u8]) -> Option<BatchHeader> {
        BatchHeader::parse_any_magic(slice_or_empty(file, self.position.0, self.end_position().0))
            .ok()
    }

    /// Returns the `bytes` of the record buffer up to the end of the batch, and the position of the
    /// first record.
    pub(crate) fn record_buffer_and_start<'a>(&self, bytes: &'a [u8]) -> (&'a [u8], usize) {
        if self.has_flag(Self::DECOMPRESSED) {
            return (bytes, 0);
        }
        let start = self.position.0.saturating_add(HEADER_SIZE as u64);
        (
            slice_or_empty(bytes, 0, self.end_position().0),
            usize::try_from(start).unwrap_or(usize::MAX),
        )
    }

    /// Iterates over the records of the batch that has this header.
    pub(crate) fn records<'a>(&self, record_buffer: &'a [u8], header: &BatchHeader) -> Records<'a> {
        let parser = RecordParser::new(header, self.record_buffer);
        let (bytes, start) = self.record_buffer_and_start(record_buffer);
        if self.has_flag(Self::DECOMPRESSION_FAILED) || header.magic < 2 {
            return Records::not_decompressed(parser, start);
        }
        Records::new(parser, bytes, start, header.record_count)
    }
}

/// The bytes `from..to`; empty if they are out of bounds.
pub(crate) fn slice_or_empty(bytes: &[u8], from: u64, to: u64) -> &[u8] {
    if from.max(to) <= bytes.len() as u64 {
        bytes.get(from as usize..to as usize).unwrap_or_default()
    } else {
        &[]
    }
}

/// A record batch of a segment or snapshot (Kafka's `DefaultRecordBatch`).
///
/// [`Log::batches`] includes damaged batches, so check [`Batch::is_trusted`] before you rely on
/// one.
#[derive(Clone, Copy)]
pub struct Batch<'a> {
    pub(crate) log: &'a Log,
    pub(crate) file: &'a LogFile,
    /// Never a run.
    pub(crate) entry: BatchEntry,
    /// How many idle batches were left out right before it; see [`Log::folded_batches_in`].
    pub(crate) folded_count: usize,
    /// Its index among all batches of the log, from 0.
    pub index: usize,
    /// Its header.
    pub header: BatchHeader,
}

impl fmt::Debug for Batch<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Batch")
            .field("location", &self.location())
            .field("header", &self.header)
            .finish_non_exhaustive()
    }
}

impl<'a> Batch<'a> {
    /// Where it begins in the file, in bytes.
    pub fn position(&self) -> Position {
        self.entry.position
    }

    /// Its bytes as they are in the file, including any secrets.
    pub fn bytes(&self) -> &'a [u8] {
        slice_or_empty(&self.file.bytes, self.entry.position.0, self.entry.end_position().0)
    }

    /// Recomputes the CRC.
    pub(crate) fn computed_crc(&self) -> u32 {
        self.header.compute_crc(self.bytes())
    }

    /// Whether the stored CRC matches its bytes.
    pub fn has_valid_crc(&self) -> bool {
        self.entry.has_flag(BatchEntry::VALID_CRC)
    }

    /// Whether it has magic 2 and a valid CRC, and was reached by following batch lengths.
    pub fn is_trusted(&self) -> bool {
        self.entry.is_valid_v2() && !self.entry.has_flag(BatchEntry::SALVAGED)
    }

    /// Whether its records may be applied: by default when it is trusted, see
    /// [`TrustMode`](crate::log::TrustMode).
    pub fn may_be_applied(&self) -> bool {
        self.entry.may_be_applied()
    }

    /// Whether it is truncated, so that only its first records are complete.
    pub(crate) fn is_truncated(&self) -> bool {
        self.entry.has_flag(BatchEntry::TRUNCATED)
    }

    /// Whether it is intact and uncompressed, and consists of UserScramCredentialRecords. An
    /// operator can fill most of a log with such batches, whose headers are enough to count them.
    pub(crate) fn has_only_credentials(&self) -> bool {
        self.entry.has_only_credentials
    }

    /// Whether it is part of a snapshot. Its offsets then mean nothing for the log.
    pub fn in_snapshot(&self) -> bool {
        self.file.kind.is_snapshot()
    }

    /// Whether its records are applied: those of the snapshot, and those of the log from
    /// [`Log::first_applied_offset`] on. Also true for a batch that straddles that offset, so
    /// callers must check record offsets.
    pub(crate) fn is_applied(&self) -> bool {
        self.may_be_applied()
            && (self.in_snapshot() || self.header.last_offset() >= self.log.first_applied_offset)
    }

    /// The buffer that its records are in: the file's, or one of its own when it is compressed.
    #[doc(hidden)]
    pub fn record_buffer(&self) -> BufferId {
        self.entry.record_buffer
    }

    pub(crate) fn record_buffer_bytes(&self) -> &'a [u8] {
        if self.is_decompressed() {
            self.log.buffers.bytes(self.entry.record_buffer)
        } else {
            &self.file.bytes
        }
    }

    /// Whether it is compressed and could be decompressed.
    pub(crate) fn is_decompressed(&self) -> bool {
        self.entry.has_flag(BatchEntry::DECOMPRESSED)
    }

    /// A record's bytes in [`Batch::record_buffer`], including the length prefix.
    #[doc(hidden)]
    pub fn record_bytes(&self, record: &Record<'_>) -> &'a [u8] {
        let from = record.reference.position().0;
        slice_or_empty(
            self.entry.record_buffer_and_start(self.record_buffer_bytes()).0,
            from,
            from.saturating_add(record.length.into()),
        )
    }

    /// Iterates over the records. See [`Records`] for how errors are handled.
    pub fn records(&self) -> Records<'a> {
        self.entry.records(self.record_buffer_bytes(), &self.header)
    }

    /// Its file, position and base offset.
    pub fn location(&self) -> Location {
        let position = self.position_in_file(self.entry.position);
        Location::new(&self.file.path, position, self.header.base_offset)
    }

    pub(crate) fn origin_offset(&self, record: &Record<'_>) -> Offset {
        let last_contained =
            || self.file.kind.snapshot_end().map_or(Offset(-1), |end| end.plus(-1));
        if self.in_snapshot() { last_contained() } else { record.offset }
    }

    pub(crate) fn origin_epoch(&self) -> Epoch {
        match self.file.kind.epoch() {
            Some(epoch) if self.in_snapshot() => epoch,
            _ => self.header.epoch,
        }
    }

    pub(crate) fn origin_time(&self, record: &Record<'_>) -> Timestamp {
        match self.file.last_contained_time {
            Some(time) if self.in_snapshot() => time,
            _ => record.timestamp,
        }
    }

    /// The origin of one of its records.
    pub(crate) fn origin(&self, record: &Record<'_>) -> Origin {
        let position =
            if self.is_decompressed() { self.entry.position } else { record.reference.position() };
        let offset = self.origin_offset(record);
        let epoch = self.origin_epoch();
        let time = self.origin_time(record);
        Origin {
            file: Arc::clone(&self.file.path),
            position: self.position_in_file(position),
            offset,
            epoch,
            time,
            in_snapshot: self.in_snapshot(),
            after: self.log.gap_ending_at(offset).map(|gap| gap.from),
            is_migrated: !self.in_snapshot() && self.log.is_migrated(record),
            may_be_repeat: self.log.may_be_repeat(record.reference),
        }
    }

    pub(crate) fn record_location(&self, record: &Record<'_>) -> Location {
        Location::new(&self.file.path, self.origin(record).position, record.offset)
    }
}

/// Where a record comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The segment or snapshot.
    pub file: Arc<Path>,
    /// The record's position in the file, or the batch's if it is compressed.
    pub position: Position,
    /// The log offset. For a snapshot record, the snapshot's last contained offset, or -1 if
    /// `format` wrote it or its end is unknown.
    pub offset: Offset,
    /// The epoch of the batch, or of the snapshot.
    pub epoch: Epoch,
    /// The time of the record, or the last contained time of the snapshot.
    pub time: Timestamp,
    /// Whether the record is in a snapshot.
    pub in_snapshot: bool,
    /// Set if the record is only inferred from two states: the time of the earlier one.
    pub after: Option<Timestamp>,
    /// Whether the record is a copy of an older object in ZooKeeper, made by a migration (KIP-866).
    pub is_migrated: bool,
    /// Whether the record may only repeat a value that is older than the files.
    pub may_be_repeat: bool,
}

impl Origin {
    /// Whether a leader wrote the record at this offset and time. For one that is in a snapshot, or
    /// inferred for a gap, they are only upper bounds.
    pub(crate) fn is_logged(&self) -> bool {
        !self.in_snapshot && self.after.is_none()
    }

    /// Whether two records are in the same snapshot.
    #[inline]
    pub(crate) fn are_in_same_snapshot(one: Option<&Self>, other: Option<&Self>) -> bool {
        one.zip(other).is_some_and(|(a, b)| {
            (a.in_snapshot, a.offset, a.epoch, a.time) == (true, b.offset, b.epoch, b.time)
                && Arc::ptr_eq(&a.file, &b.file)
        })
    }
}
