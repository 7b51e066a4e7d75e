//! Parsing of record frames, and iteration over a batch's records.

use super::header::{BatchHeader, TimestampType};
use crate::base::bytes::{Cursor, CursorError, CursorErrorKind};
use crate::base::ids::{Offset, Position, Timestamp};
use crate::base::text::counted;
use crate::record::{Frame, NoOpRecord};
use crate::source::{BufferId, RecordRef};
use std::fmt;

/// One record of a batch, with its raw key and value (Kafka's `DefaultRecord`).
///
/// [`Batch::decode`](crate::log::Batch::decode) gives its fields. The raw bytes can contain
/// secrets, so `Debug` leaves them out.
#[derive(Clone, Copy)]
pub struct Record<'a> {
    /// The handle of this record.
    pub reference: RecordRef,
    /// The batch's base offset plus the record's delta. In a snapshot, this is local to the file.
    pub offset: Offset,
    /// Its timestamp, according to the batch's timestamp type.
    pub timestamp: Timestamp,
    /// The attributes byte, unused so far.
    pub(crate) attributes: i8,
    /// Its offset, less the batch's base offset.
    pub(crate) offset_delta: i32,
    /// Its time, less the batch's base time. 0 in metadata logs.
    pub(crate) timestamp_delta: i64,
    /// The key; null in data records of metadata logs.
    pub key: Option<&'a [u8]>,
    /// The value; `None` if it is null.
    pub value: Option<&'a [u8]>,
    headers: &'a [u8],
    header_count: u32,
    /// Bytes of the whole frame, its length field included.
    pub(crate) length: u32,
}

impl fmt::Debug for Record<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Record")
            .field("reference", &self.reference)
            .field("offset", &self.offset)
            .field("timestamp", &self.timestamp)
            .field("length", &self.length)
            .finish_non_exhaustive()
    }
}

impl<'a> Record<'a> {
    /// The type of a metadata record; `None` if its value has no frame. Only meaningful outside
    /// control batches.
    #[inline]
    pub(crate) fn api_key(&self) -> Option<i16> {
        Frame::parse(self.value?).ok().map(|frame| frame.api_key)
    }

    /// The type of a control record; `None` if its key is invalid. Only meaningful in control
    /// batches.
    pub(crate) fn control_type(&self) -> Option<i16> {
        crate::record::control_type(self.key?).ok()
    }

    /// Whether it is a NoOpRecord. Only meaningful outside control batches.
    #[inline]
    pub(crate) fn is_no_op(&self) -> bool {
        self.api_key() == Some(NoOpRecord::API_KEY)
    }

    /// The headers: key, and value or null.
    pub fn headers(&self) -> impl Iterator<Item = (&'a [u8], Option<&'a [u8]>)> + use<'a> {
        let mut cursor = Cursor::new(self.headers);
        (0..self.header_count).map_while(move |_| read_header(&mut cursor).ok())
    }
}

fn read_header<'a>(cursor: &mut Cursor<'a>) -> Result<(&'a [u8], Option<&'a [u8]>), CursorError> {
    let length = cursor.varint()?;
    let length = usize::try_from(length).map_err(|_| cursor.error(CursorErrorKind::BadLength))?;
    let key = cursor.take(length)?;
    Ok((key, read_nullable_bytes(cursor)?))
}

/// Reads bytes prefixed by a varint length.
// Kafka: every negative length is null, not only -1.
#[inline]
fn read_nullable_bytes<'a>(cursor: &mut Cursor<'a>) -> Result<Option<&'a [u8]>, CursorError> {
    match usize::try_from(cursor.varint()?) {
        Ok(length) => cursor.take(length).map(Some),
        Err(_) => Ok(None),
    }
}

/// Why a record cannot be read, or why the records of a batch are not what its header says.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct RecordError {
    /// The byte in the buffer of the records (the file, unless the batch is compressed).
    pub position: Position,
    /// How many records of the batch come before it.
    pub index: u32,
    /// The frame's size, if its length is readable and in bounds.
    pub length: Option<u32>,
    /// What is wrong.
    pub kind: RecordErrorKind,
}

/// What is wrong with the records of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum RecordErrorKind {
    /// A record length that cannot be read, is negative, or goes beyond the batch.
    BadLength(CursorError),
    /// A record whose fields cannot be parsed within its length.
    BadFields(CursorError),
    /// Bytes inside a record's length that belong to no field.
    BytesAfterFields(u64),
    /// Fewer records than the header declares.
    TooFewRecords {
        /// The count in the header.
        declared: i32,
    },
    /// Bytes after the last declared record.
    BytesAfterRecords(u64),
    /// A record count below zero.
    NegativeCount(i32),
    /// Records that were not decompressed; the log has a defect that says why.
    NotDecompressed,
}

impl fmt::Display for RecordError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let index = self.index;
        match self.kind {
            RecordErrorKind::BadLength(error) => write!(f, "length of record {index}: {error}"),
            RecordErrorKind::BadFields(error) => {
                write!(f, "record {index}, byte {}: {error}", error.position)
            }
            RecordErrorKind::BytesAfterFields(n) => {
                let n = counted(n, "byte", "bytes");
                write!(f, "record {index} has {n} beyond its last field")
            }
            RecordErrorKind::TooFewRecords { declared } => {
                let declared = counted(declared, "record", "records");
                write!(f, "{declared} declared, {index} found")
            }
            RecordErrorKind::BytesAfterRecords(n) => {
                let n = counted(n, "byte", "bytes");
                let all = counted(index, "declared record", "declared records");
                write!(f, "{n} after the last of {all}")
            }
            RecordErrorKind::NegativeCount(n) => write!(f, "record count {n}"),
            RecordErrorKind::NotDecompressed => f.write_str("records could not be decompressed"),
        }
    }
}

impl std::error::Error for RecordError {}

/// Parses a non-negative zigzag varint of at most three bytes, and returns it with the remaining
/// input.
#[inline(always)]
fn read_short_varint(bytes: &[u8]) -> Option<(u32, &[u8])> {
    let (raw, rest) = match bytes {
        [a, rest @ ..] if *a < 0x80 => (u32::from(*a), rest),
        [a, b, rest @ ..] if *b < 0x80 => (u32::from(*a & 0x7f) | u32::from(*b) << 7, rest),
        [a, b, c, rest @ ..] if *c < 0x80 => {
            (u32::from(*a & 0x7f) | u32::from(*b & 0x7f) << 7 | u32::from(*c) << 14, rest)
        }
        _ => return None,
    };
    (raw & 1 == 0).then_some((raw >> 1, rest))
}

/// Fast path for the value of a typical metadata record. It runs millions of times, so it touches
/// only the start of the frame; the rest was validated when the handle was created.
#[inline]
pub(crate) fn read_value_fast(bytes: &[u8], position: usize) -> Option<&[u8]> {
    let (body_size, rest) = read_short_varint(bytes.get(position..)?)?;
    let [_, 0, rest @ ..] = rest.get(..body_size as usize)? else {
        return None;
    };
    let (_, rest) = read_short_varint(rest)?;
    let [1, rest @ ..] = rest else { return None };
    let (size, rest) = read_short_varint(rest)?;
    let (value, trailer) = rest.split_at_checked(size as usize)?;
    (trailer.len() == 1).then_some(value)
}

/// What the records of one batch share.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RecordParser {
    pub(crate) buffer: BufferId,
    pub(crate) base_offset: Offset,
    pub(crate) base_timestamp: Timestamp,
    /// The timestamp of every record, if the batch uses LogAppendTime.
    pub(crate) append_time: Option<Timestamp>,
}

impl RecordParser {
    pub(crate) fn new(header: &BatchHeader, buffer: BufferId) -> Self {
        let append = header.timestamp_type() == TimestampType::LogAppendTime;
        Self {
            buffer,
            base_offset: header.base_offset,
            base_timestamp: header.base_timestamp,
            append_time: append.then_some(header.max_timestamp),
        }
    }

    /// A placeholder for when no batch header is available.
    pub(crate) fn without_header(buffer: BufferId) -> Self {
        Self { buffer, base_offset: Offset(0), base_timestamp: Timestamp(-1), append_time: None }
    }

    /// Reads the record at `position`; `None` if it is unreadable. `bytes` must end where the batch
    /// ends.
    #[inline]
    pub(crate) fn read<'a>(&self, bytes: &'a [u8], position: usize) -> Option<Record<'a>> {
        self.read_fast(bytes, position).or_else(|| self.read_general(bytes, position, 0).ok())
    }

    /// Fast path for a typical metadata record: a value, short varints, and no timestamp delta, key
    /// or headers. [`Self::read_general`] handles everything else, including errors.
    // Always inlined: callers use only a few fields of each of millions of records.
    #[inline(always)]
    fn read_fast<'a>(&self, bytes: &'a [u8], position: usize) -> Option<Record<'a>> {
        let start = bytes.get(position..)?;
        let (body_size, rest) = read_short_varint(start)?;
        let body = rest.get(..body_size as usize)?;
        let length = start.len().checked_sub(rest.len())?.checked_add(body.len())?;
        let [attributes, 0, rest @ ..] = body else {
            return None;
        };
        let (offset_delta, rest) = read_short_varint(rest)?;
        let [1, rest @ ..] = rest else { return None };
        let (size, rest) = read_short_varint(rest)?;
        let (value, [0]) = rest.split_at_checked(size as usize)? else {
            return None;
        };
        Some(Record {
            reference: RecordRef::new(self.buffer, Position(position as u64))?,
            offset: self.base_offset.plus(i64::from(offset_delta)),
            timestamp: self.append_time.unwrap_or(self.base_timestamp),
            attributes: *attributes as i8,
            offset_delta: offset_delta as i32,
            timestamp_delta: 0,
            key: None,
            value: Some(value),
            headers: &[],
            header_count: 0,
            length: length as u32,
        })
    }

    fn read_general<'a>(
        &self,
        bytes: &'a [u8],
        position: usize,
        index: u32,
    ) -> Result<Record<'a>, RecordError> {
        let start = Position(position as u64);
        let error = |kind, length| RecordError { position: start, index, length, kind };
        let mut cursor = Cursor::at(bytes, position);
        let size =
            cursor.varint().map_err(|cause| error(RecordErrorKind::BadLength(cause), None))?;
        let body = usize::try_from(size)
            .map_err(|_| cursor.error(CursorErrorKind::BadLength))
            .and_then(|n| cursor.take(n))
            .map_err(|cause| error(RecordErrorKind::BadLength(cause), None))?;
        let end = cursor.position();
        let length = u32::try_from(end.saturating_sub(position)).unwrap_or(u32::MAX);
        // Keep positions relative to the whole buffer.
        let mut cursor =
            Cursor::at(bytes.get(..end).unwrap_or_default(), end.saturating_sub(body.len()));
        self.read_body(&mut cursor, start, length)
            .map_err(|cause| error(RecordErrorKind::BadFields(cause), Some(length)))
            .and_then(|record| match cursor.remaining() {
                0 => Ok(record),
                n => Err(error(RecordErrorKind::BytesAfterFields(n as u64), Some(length))),
            })
    }

    fn read_body<'a>(
        &self,
        cursor: &mut Cursor<'a>,
        start: Position,
        length: u32,
    ) -> Result<Record<'a>, CursorError> {
        let attributes = cursor.i8()?;
        let timestamp_delta = cursor.varlong()?;
        let offset_delta = cursor.varint()?;
        let key = read_nullable_bytes(cursor)?;
        let value = read_nullable_bytes(cursor)?;

        let header_count = cursor.varint()?;
        let header_count =
            u32::try_from(header_count).map_err(|_| cursor.error(CursorErrorKind::BadLength))?;
        let headers = cursor.rest();
        // A header takes two bytes at least.
        cursor.require_remaining(u64::from(header_count).saturating_mul(2), cursor.position())?;
        for _ in 0..header_count {
            read_header(cursor)?;
        }
        let reference =
            RecordRef::new(self.buffer, start).ok_or(cursor.error(CursorErrorKind::BadLength))?;
        Ok(Record {
            reference,
            offset: self.base_offset.plus(i64::from(offset_delta)),
            timestamp: self
                .append_time
                .unwrap_or(Timestamp(self.base_timestamp.0.wrapping_add(timestamp_delta))),
            attributes,
            offset_delta,
            timestamp_delta,
            key,
            value,
            headers,
            header_count,
            length,
        })
    }
}

/// The records of a batch, in order.
///
/// Iteration continues after a malformed record with a valid length. After an invalid length or a
/// record count mismatch, it yields one error and ends.
#[derive(Clone)]
pub struct Records<'a> {
    parser: RecordParser,
    /// The buffer up to the end of the batch.
    bytes: &'a [u8],
    position: usize,
    index: u32,
    declared_count: i32,
    is_done: bool,
    is_not_decompressed: bool,
}

impl fmt::Debug for Records<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Records")
            .field("position", &self.position)
            .field("index", &self.index)
            .finish_non_exhaustive()
    }
}

impl<'a> Records<'a> {
    /// The records in `bytes` from `position` to their end.
    pub(crate) fn new(
        parser: RecordParser,
        bytes: &'a [u8],
        position: usize,
        declared_count: i32,
    ) -> Self {
        Self {
            parser,
            bytes,
            position,
            index: 0,
            declared_count,
            is_done: false,
            is_not_decompressed: false,
        }
    }

    /// Yields one error and no records.
    pub(crate) fn not_decompressed(parser: RecordParser, position: usize) -> Self {
        Self {
            parser,
            bytes: &[],
            position,
            index: 0,
            declared_count: 0,
            is_done: false,
            is_not_decompressed: true,
        }
    }

    /// Resumes at record number `index`, which starts at position `position`.
    pub(crate) fn resume_at(self, position: usize, index: u32) -> Self {
        Self { position, index, ..self }
    }

    /// The position and index of the next record.
    pub(crate) fn resume_point(&self) -> (usize, u32) {
        (self.position, self.index)
    }

    /// The byte in the buffer where the next record begins.
    pub(crate) fn next_position(&self) -> Position {
        Position(self.position as u64)
    }

    /// Peeks at the next record if it is a typical metadata record.
    #[inline(always)]
    pub(crate) fn peek_fast(&self) -> Option<Record<'a>> {
        if self.is_done || i64::from(self.index) >= i64::from(self.declared_count) {
            return None;
        }
        self.parser.read_fast(self.bytes, self.position)
    }

    /// Moves past the record that [`Self::peek_fast`] gave.
    #[inline(always)]
    pub(crate) fn skip_record(&mut self, record: &Record<'_>) {
        self.index = self.index.saturating_add(1);
        self.position = self.position.saturating_add(record.length as usize);
    }

    #[cold]
    fn finish(&mut self) -> Option<RecordError> {
        self.is_done = true;
        let remaining = self.bytes.len().saturating_sub(self.position) as u64;
        let kind = if self.is_not_decompressed {
            RecordErrorKind::NotDecompressed
        } else if self.declared_count < 0 {
            RecordErrorKind::NegativeCount(self.declared_count)
        } else if i64::from(self.index) < i64::from(self.declared_count) {
            RecordErrorKind::TooFewRecords { declared: self.declared_count }
        } else if remaining > 0 {
            RecordErrorKind::BytesAfterRecords(remaining)
        } else {
            return None;
        };
        Some(RecordError { position: self.next_position(), index: self.index, length: None, kind })
    }

    fn next_general(&mut self) -> Option<Result<Record<'a>, RecordError>> {
        if self.is_done {
            return None;
        }
        if i64::from(self.index) >= i64::from(self.declared_count)
            || self.position >= self.bytes.len()
        {
            return self.finish().map(Err);
        }
        let read = self.parser.read_general(self.bytes, self.position, self.index);
        self.index = self.index.saturating_add(1);
        let length = match &read {
            Ok(record) => Some(record.length),
            Err(error) => error.length,
        };
        match length {
            Some(length) => self.position = self.position.saturating_add(length as usize),
            None => self.is_done = true,
        }
        Some(read)
    }
}

impl<'a> Iterator for Records<'a> {
    type Item = Result<Record<'a>, RecordError>;

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        if let Some(record) = self.peek_fast() {
            self.skip_record(&record);
            return Some(Ok(record));
        }
        self.next_general()
    }
}
