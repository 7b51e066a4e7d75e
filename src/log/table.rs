//! The batch table: a compact entry per batch, and a full view that is reparsed on demand.

use super::batch::{BatchHeader, CRC_FROM, HEADER};
use super::file::LogFile;
use super::record::{Frame, Record, RecordDefect, RecordFault, Records};
use super::{Log, legacy};
use crate::bytes::crc32c;
use crate::error::Place;
use crate::ids::{Epoch, Offset, Position, Timestamp};
use crate::problem::{Code, Defect, Defects, Lost};
use crate::source::{BufferId, Source};
use std::path::Path;
use std::sync::Arc;

/// Just enough to find a record's batch and know whether it is trusted. The rest is reparsed from the bytes.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Entry {
    pub(crate) base_offset: Offset,
    pub(crate) position: Position,
    pub(crate) file: u32,
    pub(crate) length: u32,
    pub(crate) last_offset_delta: i32,
    pub(crate) epoch: Epoch,
    /// The buffer of the file, or of the decompressed records.
    pub(crate) records: BufferId,
    pub(crate) flags: u8,
}

impl Entry {
    /// The CRC is valid.
    pub(crate) const CRC: u8 = 1;
    pub(crate) const CONTROL: u8 = 2;
    /// Decompressed into a buffer of its own.
    pub(crate) const INFLATED: u8 = 4;
    /// Compressed, and could not be decompressed.
    pub(crate) const ABSENT: u8 = 8;
    /// A magic other than 2.
    pub(crate) const OTHER_MAGIC: u8 = 16;
    /// The trust mode allows its records to be applied.
    pub(crate) const COUNTS: u8 = 32;
    /// Salvaged from the tail, not reached through trusted lengths.
    pub(crate) const OFFERED: u8 = 64;
    /// Truncated.
    pub(crate) const CUT: u8 = 128;

    pub(crate) fn is(&self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    pub(crate) fn is_trusted(&self) -> bool {
        self.is(Self::CRC) && !self.is(Self::OTHER_MAGIC)
    }

    /// Whether it may be applied, regardless of whether the snapshot covers it.
    pub(crate) fn counts(&self) -> bool {
        self.is(Self::COUNTS)
    }

    pub(crate) fn next_offset(&self) -> Offset {
        self.base_offset.plus(i64::from(self.last_offset_delta)).plus(1)
    }

    pub(crate) fn end(&self) -> Position {
        Position(self.position.0.saturating_add(u64::from(self.length)))
    }

    pub(crate) fn header(&self, file: &[u8]) -> Option<BatchHeader> {
        let bytes = slice(file, self.position.0, self.end().0);
        if self.is(Self::OTHER_MAGIC) && bytes.get(16).is_some_and(|m| (*m as i8) < 2) {
            return legacy::parse(bytes).ok();
        }
        BatchHeader::parse(bytes).ok()
    }

    /// Returns the record buffer up to the end of the batch, and the position of the first record.
    pub(crate) fn records<'a>(&self, source: &'a Source) -> (&'a [u8], usize) {
        let bytes = source.bytes(self.records);
        if self.is(Self::INFLATED) {
            return (bytes, 0);
        }
        let start = self.position.0.saturating_add(HEADER);
        (slice(bytes, 0, self.end().0), usize::try_from(start).unwrap_or(usize::MAX))
    }
}

fn slice(bytes: &[u8], from: u64, to: u64) -> &[u8] {
    let range = usize::try_from(from).ok().zip(usize::try_from(to).ok());
    range.and_then(|(from, to)| bytes.get(from..to)).unwrap_or_default()
}

/// Returns the stored and the computed CRC, using the format of `magic`.
pub(crate) fn crc_of(whole: &[u8], magic: i8) -> Option<(u32, u32)> {
    if magic < 2 {
        return Some((legacy::parse(whole).ok()?.crc, legacy::crc(whole)));
    }
    let header = BatchHeader::parse(whole).ok()?;
    Some((header.crc, crc32c(whole.get(CRC_FROM as usize..)?)))
}

/// The records of a batch in the table.
pub(crate) fn records<'a>(source: &'a Source, file: &[u8], entry: &Entry) -> Records<'a> {
    let Some(header) = entry.header(file) else {
        return Records::absent(Frame::nothing(entry.records), 0);
    };
    let frame = Frame::of(&header, entry.records);
    let (bytes, start) = entry.records(source);
    if entry.is(Entry::ABSENT) || header.magic < 2 {
        return Records::absent(frame, start);
    }
    Records::new(frame, bytes, start, header.count)
}

#[derive(Clone, Copy, Debug)]
pub struct Batch<'a> {
    pub(super) log: &'a Log,
    pub(super) file: &'a LogFile,
    pub(super) entry: &'a Entry,
    pub(super) index: usize,
    pub(super) header: BatchHeader,
}

impl<'a> Batch<'a> {
    pub fn header(&self) -> &BatchHeader {
        &self.header
    }

    pub fn log(&self) -> &'a Log {
        self.log
    }

    pub fn file(&self) -> &'a LogFile {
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
    pub fn computed_crc(&self) -> u32 {
        crc_of(self.bytes(), self.header.magic).map_or(0, |(_, computed)| computed)
    }

    /// Whether the stored CRC matches its bytes.
    pub fn is_crc_right(&self) -> bool {
        self.entry.is(Entry::CRC)
    }

    /// Whether it has magic 2 and a valid CRC, and was reached by following batch lengths.
    pub fn is_trusted(&self) -> bool {
        self.entry.is_trusted() && !self.entry.is(Entry::OFFERED)
    }

    /// Whether its records may be applied: by default when it is trusted, see
    /// [`Trust`](super::Trust).
    pub fn counts(&self) -> bool {
        self.entry.counts()
    }

    /// Whether it is truncated, so that only its first records are complete.
    pub fn is_cut(&self) -> bool {
        self.entry.is(Entry::CUT)
    }

    /// Whether it is part of a snapshot. Its offsets then mean nothing for the log.
    pub fn in_checkpoint(&self) -> bool {
        self.file.kind.is_checkpoint()
    }

    /// Whether its records are applied: those of the snapshot, and those of the log from [`Log::apply_from`] on. Also
    /// true for a batch that straddles that offset, so callers must check record offsets.
    pub fn is_applied(&self) -> bool {
        self.counts() && (self.in_checkpoint() || self.header.last_offset() >= self.log.apply_from)
    }

    /// The buffer that its records are in: the file's, or one of its own when it is compressed.
    pub fn record_buffer(&self) -> BufferId {
        self.entry.records
    }

    /// Whether it is compressed and could be decompressed.
    pub fn is_inflated(&self) -> bool {
        self.entry.is(Entry::INFLATED)
    }

    /// A record's bytes in [`Batch::record_buffer`], including the length prefix.
    pub fn bytes_of(&self, record: &Record<'_>) -> &'a [u8] {
        let (bytes, _) = self.entry.records(&self.log.source);
        let from = usize::try_from(record.reference().position().0).unwrap_or(usize::MAX);
        let to = from.saturating_add(record.length() as usize);
        bytes.get(from..to).unwrap_or_default()
    }

    /// Iterates over the records. See [`Records`] for how errors are handled.
    pub fn records(&self) -> Records<'a> {
        records(&self.log.source, self.log.source.bytes(self.file.buffer), self.entry)
    }

    pub fn place(&self) -> Place {
        Place::file(Arc::clone(&self.file.path)).at(self.entry.position).offset(self.header.base_offset)
    }

    /// The origin of one of its records.
    pub fn origin(&self, record: &Record<'_>) -> Origin {
        let in_checkpoint = self.in_checkpoint();
        let kind = self.file.kind;
        let position = if self.is_inflated() { self.entry.position } else { record.reference().position() };
        let (offset, epoch, time) = if in_checkpoint {
            (
                kind.end().map_or(Offset(-1), |end| end.plus(-1)),
                kind.epoch().unwrap_or(self.header.epoch),
                self.file.header_time.unwrap_or(record.timestamp()),
            )
        } else {
            (record.offset(), self.header.epoch, record.timestamp())
        };
        Origin { file: Arc::clone(&self.file.path), position, offset, epoch, time, in_checkpoint }
    }

    /// Returns a defect if the batch is empty, which no metadata writer produces.
    // Kafka: RecordsIterator, "Batch must contain at least one record".
    pub fn without_records(&self) -> Option<Defect> {
        let bare = self.header.count == 0 && self.bytes().len() as u64 == HEADER;
        bare.then(|| {
            let lost = Lost { records: Some(0), offsets: None, bytes: None };
            let words = "a batch without records";
            Defect::new(Code::RecordCountMismatch, self.place(), words)
                .lost(lost)
                .kafka("its Raft reader stops at this batch")
        })
    }

    /// Converts a record fault to a defect.
    pub fn fault(&self, fault: &RecordFault) -> Defect {
        let code = match fault.what {
            RecordDefect::TooFew { .. } | RecordDefect::Leftover(_) | RecordDefect::NegativeCount(_) => {
                Code::RecordCountMismatch
            }
            RecordDefect::NotInflated => Code::BadCompression,
            _ => Code::BadRecordFrame,
        };
        let position = if self.is_inflated() { self.entry.position } else { fault.at };
        let leftover = matches!(fault.what, RecordDefect::Leftover(_));
        let index = if leftover { 0 } else { fault.index };
        let offset = self.header.base_offset.plus(i64::from(index));
        let place = Place::file(Arc::clone(&self.file.path)).at(position).offset(offset);
        let records = match fault.what {
            RecordDefect::Frame(_) | RecordDefect::FrameLeftover(_) => Some(1),
            RecordDefect::Leftover(_) => None,
            _ => u64::try_from(i64::from(self.header.count).saturating_sub(fault.index.into())).ok(),
        };
        let bytes = match fault.what {
            RecordDefect::Leftover(bytes) => Some(bytes),
            _ => fault.length.map(u64::from),
        };
        let lost = Lost { records, offsets: None, bytes };
        let words = format!("in the batch at byte {}: {fault}", self.entry.position);
        let defect = Defect::new(code, place, words);
        // Kafka: RecordsIterator reads the declared number of records, and requires at least one.
        if leftover && fault.index > 0 {
            return defect.kafka("reads only the declared number of records");
        }
        defect.lost(lost).kafka("its Raft reader stops at this batch")
    }

    /// Checks the frames of all records.
    pub fn check_records(&self, defects: &mut Defects) {
        // These batches cannot be fully parsed, and are already reported.
        if self.entry.is(Entry::OTHER_MAGIC) || self.entry.is(Entry::ABSENT) || self.entry.is(Entry::CUT) {
            return;
        }
        let mut index = 0i64;
        for record in self.records() {
            match record {
                Ok(record) => self.check_record(index, &record, defects),
                Err(fault) => defects.push(self.fault(&fault)),
            }
            index = index.saturating_add(1);
        }
        self.check_span(defects);
    }

    /// Checks the offset delta and form of the batch's `index`th record.
    pub fn check_record(&self, index: i64, record: &Record<'_>, defects: &mut Defects) {
        if i64::from(record.offset_delta()) != index {
            let found = record.offset_delta().to_string();
            defects.push(
                Defect::new(
                    Code::BadRecordFrame,
                    self.record_place(record),
                    format!("record {index} of the batch has offset delta {found}"),
                )
                .values(index.to_string(), found)
                .kafka("counts the records and ignores the delta"),
            );
        }
        if let Some(form) = self.unexpected_form(record) {
            defects.push(
                Defect::new(Code::UnexpectedRecordForm, self.record_place(record), format!("a record with {form}"))
                    .kafka("its Raft reader stops here"),
            );
        }
    }

    /// Checks that the header's offset range matches its record count.
    pub fn check_span(&self, defects: &mut Defects) {
        // A batch without records may span offsets only in a compacted topic.
        let spanned = i64::from(self.header.last_offset_delta).saturating_add(1);
        if spanned != i64::from(self.header.count) {
            defects.push(
                Defect::new(
                    Code::RecordCountMismatch,
                    self.place(),
                    format!("{} records declared for {spanned} offsets", self.header.count),
                )
                .values(spanned.to_string(), self.header.count.to_string())
                .kafka("opens the log without an error, and uses the header"),
            );
        }
    }

    pub fn record_place(&self, record: &Record<'_>) -> Place {
        let origin = self.origin(record);
        Place::file(origin.file).at(origin.position).offset(record.offset())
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
    pub in_checkpoint: bool,
}
