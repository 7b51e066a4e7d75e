//! The batch table: a compact entry per batch, and a full view that is reparsed on demand.

use super::header::{BatchHeader, CRC_START, HEADER_SIZE};
use super::legacy;
use super::records::{Record, RecordError, RecordErrorKind, RecordParser, Records};
use crate::base::bytes::crc32c;
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position, Timestamp};
use crate::base::problem::{Code, DataLoss, Defect, Defects};
use crate::log::Log;
use crate::log::file::LogFile;
use crate::source::{BufferId, Source};
use std::path::Path;
use std::sync::Arc;

/// Just enough to find a record's batch and know whether it is trusted. The rest is reparsed from the bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BatchEntry {
    pub(crate) base_offset: Offset,
    pub(crate) position: Position,
    pub(crate) file: u32,
    pub(crate) length: u32,
    pub(crate) last_offset_delta: i32,
    pub(crate) epoch: Epoch,
    /// The buffer of the file, or of the decompressed records.
    pub(crate) record_buffer: BufferId,
    pub(crate) flags: u8,
}

impl BatchEntry {
    /// The CRC is valid.
    pub(crate) const VALID_CRC: u8 = 1;
    pub(crate) const CONTROL: u8 = 2;
    /// Decompressed into a buffer of its own.
    pub(crate) const DECOMPRESSED: u8 = 4;
    /// Compressed, and could not be decompressed.
    pub(crate) const UNDECODABLE: u8 = 8;
    /// A magic other than 2.
    pub(crate) const OTHER_MAGIC: u8 = 16;
    /// The trust mode allows its records to be applied.
    pub(crate) const APPLICABLE: u8 = 32;
    /// Salvaged from the tail, not reached through trusted lengths.
    pub(crate) const SALVAGED: u8 = 64;
    /// Truncated.
    pub(crate) const TRUNCATED: u8 = 128;

    pub(crate) fn has_flag(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    pub(crate) fn is_trusted(&self) -> bool {
        self.has_flag(Self::VALID_CRC) && !self.has_flag(Self::OTHER_MAGIC)
    }

    /// Whether it may be applied, regardless of whether the snapshot covers it.
    pub(crate) fn is_applicable(&self) -> bool {
        self.has_flag(Self::APPLICABLE)
    }

    pub(crate) fn next_offset(&self) -> Offset {
        self.base_offset.plus(i64::from(self.last_offset_delta)).plus(1)
    }

    pub(crate) fn end(&self) -> Position {
        Position(self.position.0.saturating_add(u64::from(self.length)))
    }

    pub(crate) fn header(&self, file: &[u8]) -> Option<BatchHeader> {
        let bytes = slice(file, self.position.0, self.end().0);
        if self.has_flag(Self::OTHER_MAGIC) && bytes.get(16).is_some_and(|m| (*m as i8) < 2) {
            return legacy::parse(bytes).ok();
        }
        BatchHeader::parse(bytes).ok()
    }

    /// Returns the record buffer up to the end of the batch, and the position of the first record.
    pub(crate) fn record_bytes<'a>(&self, source: &'a Source) -> (&'a [u8], usize) {
        let bytes = source.bytes(self.record_buffer);
        if self.has_flag(Self::DECOMPRESSED) {
            return (bytes, 0);
        }
        let start = self.position.0.saturating_add(HEADER_SIZE);
        (slice(bytes, 0, self.end().0), usize::try_from(start).unwrap_or(usize::MAX))
    }
}

fn slice(bytes: &[u8], from: u64, to: u64) -> &[u8] {
    let range = usize::try_from(from).ok().zip(usize::try_from(to).ok());
    range.and_then(|(from, to)| bytes.get(from..to)).unwrap_or_default()
}

/// Returns the stored and the computed CRC, using the format of `magic`.
pub(crate) fn stored_and_computed_crc(batch: &[u8], magic: i8) -> Option<(u32, u32)> {
    if magic < 2 {
        return Some((legacy::parse(batch).ok()?.crc, legacy::crc(batch)));
    }
    let header = BatchHeader::parse(batch).ok()?;
    Some((header.crc, crc32c(batch.get(CRC_START as usize..)?)))
}

/// The records of a batch in the table.
pub(crate) fn entry_records<'a>(source: &'a Source, file: &[u8], entry: &BatchEntry) -> Records<'a> {
    let Some(header) = entry.header(file) else {
        return Records::unavailable(RecordParser::without_header(entry.record_buffer), 0);
    };
    let frame = RecordParser::new(&header, entry.record_buffer);
    let (bytes, start) = entry.record_bytes(source);
    if entry.has_flag(BatchEntry::UNDECODABLE) || header.magic < 2 {
        return Records::unavailable(frame, start);
    }
    Records::new(frame, bytes, start, header.count)
}

#[derive(Clone, Copy, Debug)]
pub struct Batch<'a> {
    pub(crate) log: &'a Log,
    pub(crate) file: &'a LogFile,
    pub(crate) entry: &'a BatchEntry,
    pub(crate) index: usize,
    pub(crate) header: BatchHeader,
}

impl<'a> Batch<'a> {
    pub fn header(&self) -> &BatchHeader {
        &self.header
    }

    pub(crate) fn log(&self) -> &'a Log {
        self.log
    }

    pub(crate) fn file(&self) -> &'a LogFile {
        self.file
    }

    /// Where it begins in the file.
    pub fn position(&self) -> Position {
        self.entry.position
    }

    /// Its index in the batch table.
    pub fn index(&self) -> usize {
        self.index
    }

    /// Its bytes as they are in the file.
    pub fn bytes(&self) -> &'a [u8] {
        let bytes = self.log.source.bytes(self.file.buffer);
        let from = usize::try_from(self.entry.position.0).unwrap_or(usize::MAX);
        let to = usize::try_from(self.entry.end().0).unwrap_or(usize::MAX);
        bytes.get(from..to).unwrap_or_default()
    }

    /// Recomputes the CRC.
    pub(crate) fn computed_crc(&self) -> u32 {
        stored_and_computed_crc(self.bytes(), self.header.magic).map_or(0, |(_, computed)| computed)
    }

    /// Whether the stored CRC matches its bytes.
    pub(crate) fn has_valid_crc(&self) -> bool {
        self.entry.has_flag(BatchEntry::VALID_CRC)
    }

    /// Whether it has magic 2 and a valid CRC, and was reached by following batch lengths.
    pub fn is_trusted(&self) -> bool {
        self.entry.is_trusted() && !self.entry.has_flag(BatchEntry::SALVAGED)
    }

    /// Whether its records may be applied: by default when it is trusted, see
    /// [`Trust`](super::Trust).
    pub fn is_applicable(&self) -> bool {
        self.entry.is_applicable()
    }

    /// Whether it is truncated, so that only its first records are complete.
    pub(crate) fn is_truncated(&self) -> bool {
        self.entry.has_flag(BatchEntry::TRUNCATED)
    }

    /// Whether it is part of a snapshot. Its offsets then mean nothing for the log.
    pub fn in_snapshot(&self) -> bool {
        self.file.kind.is_snapshot()
    }

    /// Whether its records are applied: those of the snapshot, and those of the log from [`Log::apply_from`] on. Also
    /// true for a batch that straddles that offset, so callers must check record offsets.
    pub(crate) fn is_applied(&self) -> bool {
        self.is_applicable() && (self.in_snapshot() || self.header.last_offset() >= self.log.apply_from)
    }

    /// The buffer that its records are in: the file's, or one of its own when it is compressed.
    pub fn record_buffer(&self) -> BufferId {
        self.entry.record_buffer
    }

    /// Whether it is compressed and could be decompressed.
    pub(crate) fn is_decompressed(&self) -> bool {
        self.entry.has_flag(BatchEntry::DECOMPRESSED)
    }

    /// A record's bytes in [`Batch::record_buffer`], including the length prefix.
    pub fn record_bytes(&self, record: &Record<'_>) -> &'a [u8] {
        let (bytes, _) = self.entry.record_bytes(&self.log.source);
        let from = usize::try_from(record.reference().position().0).unwrap_or(usize::MAX);
        let to = from.saturating_add(record.length() as usize);
        bytes.get(from..to).unwrap_or_default()
    }

    /// Iterates over the records. See [`Records`] for how errors are handled.
    pub fn records(&self) -> Records<'a> {
        entry_records(&self.log.source, self.log.source.bytes(self.file.buffer), self.entry)
    }

    pub fn location(&self) -> Location {
        Location::file(Arc::clone(&self.file.path))
            .with_position(self.entry.position)
            .with_offset(self.header.base_offset)
    }

    /// The origin of one of its records.
    pub(crate) fn origin(&self, record: &Record<'_>) -> Origin {
        let in_snapshot = self.in_snapshot();
        let kind = self.file.kind;
        let position = if self.is_decompressed() { self.entry.position } else { record.reference().position() };
        let (offset, epoch, time) = if in_snapshot {
            (
                kind.end().map_or(Offset(-1), |end| end.plus(-1)),
                kind.epoch().unwrap_or(self.header.epoch),
                self.file.header_time.unwrap_or(record.timestamp()),
            )
        } else {
            (record.offset(), self.header.epoch, record.timestamp())
        };
        Origin { file: Arc::clone(&self.file.path), position, offset, epoch, time, in_snapshot }
    }

    /// Returns a defect if the batch is empty, which no metadata writer produces.
    // Kafka: RecordsIterator, "Batch must contain at least one record".
    pub(crate) fn check_not_empty(&self) -> Option<Defect> {
        let is_empty = self.header.count == 0 && self.bytes().len() as u64 == HEADER_SIZE;
        is_empty.then(|| {
            let lost = DataLoss { records: Some(0), offsets: None, bytes: None };
            let message = "a batch without records";
            Defect::new(Code::RecordCountMismatch, self.location(), message)
                .lost(lost)
                .kafka("its Raft reader stops at this batch")
        })
    }

    /// Converts a record fault to a defect.
    pub(crate) fn record_error_defect(&self, record_error_defect: &RecordError) -> Defect {
        let code = match record_error_defect.kind {
            RecordErrorKind::TooFew { .. } | RecordErrorKind::Leftover(_) | RecordErrorKind::NegativeCount(_) => {
                Code::RecordCountMismatch
            }
            RecordErrorKind::NotDecompressed => Code::BadCompression,
            _ => Code::BadRecordFrame,
        };
        let position = if self.is_decompressed() { self.entry.position } else { record_error_defect.position };
        let leftover = matches!(record_error_defect.kind, RecordErrorKind::Leftover(_));
        let index = if leftover { 0 } else { record_error_defect.index };
        let offset = self.header.base_offset.plus(i64::from(index));
        let location = Location::file(Arc::clone(&self.file.path)).with_position(position).with_offset(offset);
        let records = match record_error_defect.kind {
            RecordErrorKind::RecordParser(_) | RecordErrorKind::FrameLeftover(_) => Some(1),
            RecordErrorKind::Leftover(_) => None,
            _ => u64::try_from(i64::from(self.header.count).saturating_sub(record_error_defect.index.into())).ok(),
        };
        let bytes = match record_error_defect.kind {
            RecordErrorKind::Leftover(bytes) => Some(bytes),
            _ => record_error_defect.length.map(u64::from),
        };
        let lost = DataLoss { records, offsets: None, bytes };
        let message = format!("in the batch at byte {}: {record_error_defect}", self.entry.position);
        let defect = Defect::new(code, location, message);
        // Kafka: RecordsIterator reads the declared number of records, and requires at least one.
        if leftover && record_error_defect.index > 0 {
            return defect.kafka("reads only the declared number of records");
        }
        defect.lost(lost).kafka("its Raft reader stops at this batch")
    }

    /// Checks the frames of all records.
    pub(crate) fn check_records(&self, defects: &mut Defects) {
        // These batches cannot be fully parsed, and are already reported.
        if self.entry.has_flag(BatchEntry::OTHER_MAGIC)
            || self.entry.has_flag(BatchEntry::UNDECODABLE)
            || self.entry.has_flag(BatchEntry::TRUNCATED)
        {
            return;
        }
        let mut index = 0i64;
        for record in self.records() {
            match record {
                Ok(record) => self.check_record(index, &record, defects),
                Err(error) => defects.push(self.record_error_defect(&error)),
            }
            index = index.saturating_add(1);
        }
        self.check_offset_span(defects);
    }

    /// Checks the offset delta and form of the batch's `index`th record.
    pub(crate) fn check_record(&self, index: i64, record: &Record<'_>, defects: &mut Defects) {
        if i64::from(record.offset_delta()) != index {
            let found = record.offset_delta().to_string();
            defects.push(
                Defect::new(
                    Code::BadRecordFrame,
                    self.record_location(record),
                    format!("record {index} of the batch has offset delta {found}"),
                )
                .values(index.to_string(), found)
                .kafka("counts the records and ignores the delta"),
            );
        }
        if let Some(form) = self.unexpected_form(record) {
            defects.push(
                Defect::new(Code::UnexpectedRecordForm, self.record_location(record), format!("a record with {form}"))
                    .kafka("its Raft reader stops here"),
            );
        }
    }

    /// Checks that the header's offset range matches its record count.
    pub(crate) fn check_offset_span(&self, defects: &mut Defects) {
        // A batch without records may span offsets only in a compacted topic.
        let spanned = i64::from(self.header.last_offset_delta).saturating_add(1);
        if spanned != i64::from(self.header.count) {
            defects.push(
                Defect::new(
                    Code::RecordCountMismatch,
                    self.location(),
                    format!("{} records declared for {spanned} offsets", self.header.count),
                )
                .values(spanned.to_string(), self.header.count.to_string())
                .kafka("opens the log without an error, and uses the header"),
            );
        }
    }

    pub(crate) fn record_location(&self, record: &Record<'_>) -> Location {
        let origin = self.origin(record);
        Location::file(origin.file).with_position(origin.position).with_offset(record.offset())
    }

    // Kafka: RecordsIterator.
    fn unexpected_form(&self, record: &Record<'_>) -> Option<&'static str> {
        if record.timestamp_delta() != 0 {
            Some("a timestamp delta")
        } else if record.headers().next().is_some() {
            Some("headers")
        } else if self.header.is_control() {
            match (record.key(), record.value()) {
                (None | Some([]), _) => Some("no key in a control batch"),
                (_, None | Some([])) => Some("no value in a control batch"),
                _ => None,
            }
        } else {
            match (record.key(), record.value()) {
                (Some(_), _) => Some("a key in a data batch"),
                // The decoder reports a missing value.
                _ => None,
            }
        }
    }
}

/// Where a record comes from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    pub file: Arc<Path>,
    /// The record's position in the file, or the batch's if it is compressed.
    pub position: Position,
    /// The log offset. For a snapshot record, the snapshot's last contained offset, or -1 if `format` wrote it or its
    /// end is unknown.
    pub offset: Offset,
    /// The epoch of the batch, or of the snapshot.
    pub epoch: Epoch,
    /// The time of the record, or the last contained time of the snapshot.
    pub time: Timestamp,
    /// Whether the record is in a snapshot.
    pub in_snapshot: bool,
}
