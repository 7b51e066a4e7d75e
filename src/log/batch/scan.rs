//! Splits a file into batches and a tail, and reports damage.

use super::header::{BatchHeader, Codec, HEADER_SIZE, MAGIC_POSITION, MIN_SIZE, MIN_SIZE_V2, total_length};
use super::legacy;
use super::limits::{DecompressionLimits, decompress_batch};
use super::records::{RecordParser, Records};
use super::table::{BatchEntry, entry_records, stored_and_computed_crc};
use crate::base::bytes::Cursor;
use crate::base::error::Location;
use crate::base::ids::{Epoch, Offset, Position, Timestamp};
use crate::base::problem::{Code, DataLoss, Defect, Defects, SalvageableBatch, Severity};
use crate::base::text::counted;
use crate::log::salvage::resync::{self, ResyncResult};
use crate::source::{BufferId, Source};
use std::path::Path;
use std::sync::Arc;

/// What comes after the last batch of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Tail {
    None,
    /// Zero bytes.
    Zeros,
    /// A truncated batch, with the fields that are readable.
    Truncated {
        base_offset: Option<Offset>,
        epoch: Option<Epoch>,
        missing: Option<u64>,
        records: Option<u64>,
        last_offset: Option<Offset>,
        /// The number of complete records.
        complete_records: u64,
    },
    /// Other bytes, and why they are not a batch.
    Garbage(String),
}

/// A file read once from end to end.
#[derive(Debug)]
pub(crate) struct FileScan {
    pub(crate) entries: Vec<BatchEntry>,
    pub(crate) scanned_to: Position,
    pub(crate) tail: Tail,
    /// Batches that are in the tail.
    pub(crate) resync: ResyncResult,
    pub(crate) defects: Defects,
}

/// Walks the batches of a file by their lengths.
pub(crate) fn scan(source: &Source, buffer: BufferId, path: &Arc<Path>, limits: &mut DecompressionLimits) -> FileScan {
    resume_scan(source, buffer, path, limits, (Position(0), None))
}

/// Resumes a scan at position `from`. `before` is the preceding batch.
pub(crate) fn resume_scan(
    source: &Source,
    buffer: BufferId,
    path: &Arc<Path>,
    limits: &mut DecompressionLimits,
    (from, before): (Position, Option<&BatchEntry>),
) -> FileScan {
    let bytes = source.bytes(buffer);
    let mut scan = FileScan {
        entries: Vec::new(),
        scanned_to: from,
        tail: Tail::None,
        resync: ResyncResult::default(),
        defects: Defects::default(),
    };
    let mut position = usize::try_from(from.0).unwrap_or(usize::MAX);
    loop {
        let rest = bytes.get(position..).unwrap_or_default();
        let location = || Location::file(Arc::clone(path)).with_position(Position(position as u64));
        let length = match next_step(rest, buffer, scan.entries.last().or(before)) {
            ScanStep::End => break,
            ScanStep::Tail(tail) => {
                scan.tail = tail;
                break;
            }
            ScanStep::Batch(length) => length,
        };
        let batch = rest.get(..length as usize).unwrap_or_default();
        let Some(mut entry) = parse_entry(batch, position, buffer, &location, &mut scan.defects) else {
            scan.tail = Tail::Garbage("its header does not fit its size".into());
            break;
        };
        if !charge_batch(&entry, batch, limits) {
            scan.defects.push(over_budget_defect(&entry, location(), bytes.len()));
            return scan;
        }
        decompress_batch(source, &mut entry, batch, path, &location, limits, &mut scan.defects);
        scan.entries.push(entry);
        position = position.saturating_add(length as usize);
        scan.scanned_to = Position(position as u64);
    }
    search_tail(bytes, position, &mut scan);
    scan
}

/// Returns how many bytes of a growing file are ready to scan. `bytes` starts at file position `from`.
///
/// A partial last batch is held back; bytes that cannot be a batch are damage and are not. A complete last batch with a
/// bad CRC may still be in flight, so it is held back once, which `doubted` tracks.
pub(crate) fn ready_length(bytes: &[u8], from: Position, pending_bad_crc: &mut Option<Position>) -> usize {
    let mut position = 0usize;
    let mut last = None;
    loop {
        let rest = bytes.get(position..).unwrap_or_default();
        let mut cursor = Cursor::new(rest);
        let prefix = (cursor.i64(), cursor.i32(), cursor.i32(), cursor.i8());
        let (Ok(offset), Ok(size), Ok(_), Ok(magic)) = prefix else {
            break;
        };
        if offset < 0 || size < MIN_SIZE_V2 || magic != 2 {
            if rest.iter().all(|b| *b == 0) {
                break;
            }
            return bytes.len();
        }
        let length = total_length(size) as usize;
        let Some(batch) = rest.get(..length) else {
            break;
        };
        last = Some((position, batch));
        position = position.saturating_add(length);
    }
    if let Some((start, batch)) = last.filter(|_| position == bytes.len())
        && stored_and_computed_crc(batch, 2).is_some_and(|(stored, computed)| stored != computed)
    {
        let here = Some(Position(from.0.saturating_add(start as u64)));
        if *pending_bad_crc != here {
            *pending_bad_crc = here;
            return start;
        }
    }
    *pending_bad_crc = None;
    position
}

/// Charges a batch to the memory budget and returns whether it fits. Compressed records are charged separately.
fn charge_batch(entry: &BatchEntry, batch: &[u8], limits: &DecompressionLimits) -> bool {
    limits.charge_uncompressed_batch(|| {
        let Ok(header) = BatchHeader::parse(batch) else {
            return (0, 0);
        };
        if header.codec() != Codec::None {
            return (0, 0);
        }
        // Most records of an idle log are no-ops, which add nothing to the image.
        let idle = |value: &[u8]| value.starts_with(&NO_OP);
        let frame = RecordParser::new(&header, entry.record_buffer);
        let records = Records::new(frame, batch, HEADER_SIZE as usize, header.count);
        let records = records.map_while(Result::ok);
        let busy = records.filter(|record| !record.value().is_some_and(idle));
        busy.fold((0, 0), |(count, bytes): (u64, u64), record| {
            let more = bytes.saturating_add(u64::from(record.length()));
            (count.saturating_add(1), more)
        })
    })
}

/// Frame version 1, and the key of NoOpRecord.
const NO_OP: [u8; 2] = [1, 20];

fn over_budget_defect(entry: &BatchEntry, location: Location, size: usize) -> Defect {
    let left = (size as u64).saturating_sub(entry.position.0);
    let message = format!(
        "the last {left} bytes are not read: the archive exceeds the memory limit; unpack it and open the directory"
    );
    let lost = DataLoss { records: None, offsets: None, bytes: Some(left) };
    Defect::new(Code::BatchTooLarge, location.with_offset(entry.base_offset), message)
        .lost(lost)
        .kafka("has no such limit")
}

/// Searches for batches after the unreadable bytes.
fn search_tail(bytes: &[u8], position: usize, scan: &mut FileScan) {
    if matches!(scan.tail, Tail::None | Tail::Zeros) {
        return;
    }
    scan.resync = resync::search(bytes, position.saturating_add(1));
    // If another batch follows, this one is not truncated: its length is wrong.
    if let (Tail::Truncated { .. }, Some(first)) = (&scan.tail, scan.resync.batches.first()) {
        scan.tail = Tail::Garbage(format!(
            "the declared length exceeds the file, and a batch begins at byte {}",
            first.position
        ));
    }
}

enum ScanStep {
    End,
    Tail(Tail),
    /// A complete batch of this many bytes.
    Batch(u32),
}

/// Classifies the start of `rest`. `before` is the preceding batch.
fn next_step(rest: &[u8], buffer: BufferId, before: Option<&BatchEntry>) -> ScanStep {
    if rest.is_empty() {
        return ScanStep::End;
    }
    let prefix = (|| {
        let mut cursor = Cursor::new(rest);
        let offset = Offset(cursor.i64().ok()?);
        let size = cursor.i32().ok()?;
        cursor.i32().ok()?;
        Some((offset, size, cursor.i8().ok()?))
    })();
    let suspicious = prefix.is_none_or(|(_, size, _)| size < MIN_SIZE);
    if suspicious && rest.iter().all(|b| *b == 0) {
        return ScanStep::Tail(Tail::Zeros);
    }
    let Some((offset, size, magic)) = prefix else {
        return ScanStep::Tail(parse_truncated_batch(rest, buffer, before));
    };
    if size < MIN_SIZE || (magic >= 2 && size < MIN_SIZE_V2) {
        return ScanStep::Tail(Tail::Garbage(format!("batch size {size}")));
    }
    let length = total_length(size);
    if u64::from(length) <= rest.len() as u64 {
        let is_followed_by_batch = rest.get(length as usize..).is_some_and(starts_batch);
        return if magic == 2 || has_valid_crc(rest, length, magic) || (is_followed_by_batch && offset.0 >= 0) {
            ScanStep::Batch(length)
        } else {
            ScanStep::Tail(Tail::Garbage(format!("magic {magic}")))
        };
    }
    let expected = before.filter(|e| e.is_trusted()).map(BatchEntry::next_offset);
    if magic != 2 || offset.0 < 0 || expected.is_some_and(|e| e != offset) {
        return ScanStep::Tail(Tail::Garbage(format!(
            "{length} bytes declared, {} left, at offset {offset}",
            rest.len()
        )));
    }
    match actual_length_if_overstated(rest, buffer) {
        Some(end) => ScanStep::Tail(Tail::Garbage(format!("{length} bytes declared, but its records end after {end}"))),
        None => ScanStep::Tail(parse_truncated_batch(rest, buffer, before)),
    }
}

/// Whether these bytes can be the beginning of a batch, or are the end of the file.
fn starts_batch(bytes: &[u8]) -> bool {
    if bytes.is_empty() {
        return true;
    }
    let mut cursor = Cursor::new(bytes);
    cursor.i64().is_ok_and(|offset| offset >= 0)
        && cursor.i32().is_ok_and(|size| size >= MIN_SIZE)
        && cursor.i32().is_ok()
        && cursor.i8().is_ok_and(|magic| (0..=2).contains(&magic))
}

fn has_valid_crc(rest: &[u8], length: u32, magic: i8) -> bool {
    let batch = rest.get(..length as usize).unwrap_or_default();
    stored_and_computed_crc(batch, magic).is_some_and(|(stored, computed)| stored == computed)
}

/// Returns the real size of a batch whose declared length exceeds the file although all its records are present. Such a
/// batch has a wrong length and is not truncated.
fn actual_length_if_overstated(rest: &[u8], buffer: BufferId) -> Option<usize> {
    let header = BatchHeader::parse(rest).ok()?;
    if header.codec() != Codec::None || header.count <= 0 {
        return None;
    }
    let frame = RecordParser::new(&header, buffer);
    let mut records = Records::new(frame, rest, HEADER_SIZE as usize, header.count);
    for _ in 0..header.count {
        records.next()?.ok()?;
    }
    let end = usize::try_from(records.next_position().0).ok()?;
    (end < rest.len()).then_some(end)
}

/// Parses what remains of a truncated batch.
fn parse_truncated_batch(rest: &[u8], buffer: BufferId, before: Option<&BatchEntry>) -> Tail {
    let mut cursor = Cursor::new(rest);
    let base_offset = cursor.i64().ok().map(Offset);
    let missing = cursor.i32().ok().map(|size| u64::from(total_length(size)).saturating_sub(rest.len() as u64));
    let delta = Cursor::at(rest, 23).i32().ok().filter(|d| *d >= 0);
    let count = Cursor::at(rest, 57).i32().ok().filter(|n| *n >= 0);
    let expected = before.filter(|e| e.is_trusted()).map(BatchEntry::next_offset);
    let base_offset = base_offset.or(expected);
    Tail::Truncated {
        base_offset,
        epoch: cursor.i32().ok().map(Epoch),
        missing,
        records: count.map(|n| n as u64),
        complete_records: count_complete_records(rest, buffer),
        last_offset: base_offset.zip(delta).map(|(base, d)| base.plus(i64::from(d))),
    }
}

/// Counts the complete records at the start of an uncompressed batch.
fn count_complete_records(rest: &[u8], buffer: BufferId) -> u64 {
    let Ok(header) = BatchHeader::parse(rest) else {
        return 0;
    };
    if header.codec() != Codec::None || header.count <= 0 {
        return 0;
    }
    let frame = RecordParser::new(&header, buffer);
    let records = Records::new(frame, rest, HEADER_SIZE as usize, header.count);
    records.map_while(Result::ok).count() as u64
}

const KAFKA_TRUNCATES: &str = "truncates the segment here and deletes all later segments";

fn parse_entry(
    batch: &[u8],
    position: usize,
    buffer: BufferId,
    location: &impl Fn() -> Location,
    defects: &mut Defects,
) -> Option<BatchEntry> {
    let magic = *batch.get(MAGIC_POSITION)? as i8;
    let header = if magic < 2 { legacy::parse(batch).ok()? } else { BatchHeader::parse(batch).ok()? };
    let (stored, computed) = stored_and_computed_crc(batch, magic)?;
    let mut flags = 0;
    if header.is_control() {
        flags |= BatchEntry::CONTROL;
    }
    if stored == computed {
        flags |= BatchEntry::VALID_CRC;
    } else if magic == 2 {
        let lost = DataLoss {
            records: u64::try_from(header.count).ok(),
            offsets: Some((header.base_offset, header.last_offset())),
            bytes: Some(batch.len() as u64),
        };
        defects.push(
            Defect::new(
                Code::CrcMismatch,
                location().with_offset(header.base_offset),
                match (header.base_offset, header.last_offset()) {
                    (first, last) if first == last => {
                        format!("the batch with offset {first} is damaged: its CRC is wrong")
                    }
                    // The header itself may be what is damaged.
                    (first, last) if first.plus(i64::from(header.count)) != last.plus(1) => {
                        format!("the batch at offset {first} is damaged: its CRC is wrong")
                    }
                    (first, last) => format!("the batch with offsets {first} to {last} is damaged: its CRC is wrong"),
                },
            )
            .values(computed.to_string(), stored.to_string())
            .lost(lost)
            .kafka(KAFKA_TRUNCATES),
        );
    }
    if magic != 2 {
        flags |= BatchEntry::OTHER_MAGIC;
        defects.push(
            Defect::new(
                Code::UnsupportedMagic,
                location().with_offset(header.base_offset),
                format!("a batch of magic {magic}; metadata logs have 2"),
            )
            .values("2", magic.to_string())
            .lost(DataLoss {
                records: u64::try_from(header.count).ok(),
                offsets: Some((header.base_offset, header.last_offset())),
                bytes: Some(batch.len() as u64),
            })
            .kafka(if stored == computed {
                "its Raft reader stops here"
            } else {
                // The CRC is also wrong for this magic's format.
                KAFKA_TRUNCATES
            }),
        );
    }
    Some(BatchEntry {
        base_offset: header.base_offset,
        position: Position(position as u64),
        file: 0,
        length: header.length,
        last_offset_delta: header.last_offset_delta,
        epoch: header.epoch,
        record_buffer: buffer,
        flags,
    })
}

/// Builds the entry for a batch found by searching; `None` if it is invalid.
pub(crate) fn salvaged_entry(
    source: &Source,
    buffer: BufferId,
    path: &Arc<Path>,
    (position, length): (Position, u64),
    limits: &mut DecompressionLimits,
    defects: &mut Defects,
) -> Option<BatchEntry> {
    let at = usize::try_from(position.0).ok()?;
    let end = at.checked_add(usize::try_from(length).ok()?)?;
    let batch = source.bytes(buffer).get(at..end)?;
    let location = || Location::file(Arc::clone(path)).with_position(position);
    let mut entry = parse_entry(batch, at, buffer, &location, defects)?;
    decompress_batch(source, &mut entry, batch, path, &location, limits, defects);
    Some(entry)
}

/// The defect for the tail of a file. `last`: whether no segment follows it; `grows`: whether a running
/// node writes to it.
pub(crate) fn tail_defect(
    scan: &FileScan,
    path: &Arc<Path>,
    size: u64,
    (last, may_grow): (bool, bool),
    after: Option<Offset>,
) -> Option<Defect> {
    let bytes = size.saturating_sub(scan.scanned_to.0);
    let mut location = Location::file(Arc::clone(path)).with_position(scan.scanned_to);
    let mut lost = DataLoss { records: None, offsets: None, bytes: Some(bytes) };
    if let Some(after) = after {
        location = location.with_offset(after);
    }
    let defect = match &scan.tail {
        Tail::None => return None,
        // A segment starts with a batch, so the zeros have replaced data.
        Tail::Zeros if scan.scanned_to.0 == 0 => {
            Defect::new(Code::ZeroTail, location, format!("the file contains only zeros ({bytes}): its data is lost"))
                .severity(Severity::Error)
        }
        Tail::Zeros => {
            Defect::new(Code::ZeroTail, location, counted(bytes, "zero byte at the end", "zero bytes up to the end"))
        }
        Tail::Truncated { base_offset, epoch, missing, records, last_offset, complete_records } => {
            if let Some(base) = base_offset {
                location = location.with_offset(*base);
            }
            lost.records = *records;
            lost.offsets = base_offset.zip(*last_offset);
            let present = match missing {
                Some(missing) => format!("{bytes} of {} bytes are there", bytes.saturating_add(*missing)),
                None => counted(bytes, "byte of it is there", "bytes of it are there"),
            };
            let mut summary = format!("the last batch is incomplete: {present}");
            match lost.offsets {
                Some((first, last)) if first == last => summary.push_str(&format!(", offset {first} is lost")),
                Some((first, last)) => summary.push_str(&format!(", offsets {first} to {last} are lost")),
                None => {}
            }
            if *complete_records > 0 {
                let applied = if has_salvaged_entries(scan) { "applied" } else { "not applied" };
                let records = match complete_records {
                    1 => "its first record is".to_owned(),
                    n => format!("its first {n} records are"),
                };
                summary.push_str(&format!("; {records} whole, and {applied}"));
            }
            if may_grow {
                summary.push_str("; this is normal in a copy of a running node");
            }
            let mut defect = Defect::new(Code::TruncatedBatch, location, summary);
            if let Some((base, epoch)) = base_offset.zip(*epoch) {
                defect.found = Some(format!("the beginning of a batch of offset {base}, epoch {epoch}"));
                defect.salvageable = (*complete_records > 0)
                    .then(|| SalvageableBatch {
                        position: scan.scanned_to,
                        bytes,
                        offsets: (base, base.plus(i64::try_from(*complete_records).unwrap_or(i64::MAX)).plus(-1)),
                        epoch,
                        records: *complete_records,
                        crc: None,
                    })
                    .into_iter()
                    .collect();
            }
            defect
        }
        Tail::Garbage(reason) => {
            let (salvageable, next) = describe_resync(&scan.resync, has_salvaged_entries(scan));
            let mut summary = format!("no batch here ({reason}); {salvageable} {bytes} bytes up to the end");
            if let Some((after, next)) = after.zip(next).filter(|(after, next)| next > after) {
                lost.records = u64::try_from(next.0.saturating_sub(after.0)).ok();
                lost.offsets = Some((after, next.plus(-1)));
                summary = format!(
                    "offsets {after} to {} are missing: no batch here ({reason}), but {salvageable} {bytes} bytes up to the end",
                    next.plus(-1)
                );
            }
            Defect::new(Code::NotABatch, location, summary).salvageable(scan.resync.batches.iter().copied())
        }
    };
    let kafka = if last {
        "truncates the segment here at start"
    } else {
        "truncates the segment here at start and deletes all later segments"
    };
    let defect = defect.lost(lost).kafka(kafka);
    Some(if last { defect } else { defect.severity(Severity::Error) })
}

/// Whether batches found in the tail are applied.
fn has_salvaged_entries(scan: &FileScan) -> bool {
    scan.entries.iter().any(|e| e.has_flag(BatchEntry::SALVAGED))
}

/// Describes the batches found in a tail, and returns their first offset.
fn describe_resync(found: &ResyncResult, applied: bool) -> (String, Option<Offset>) {
    let (Some(first), Some(last)) = (found.batches.first(), found.batches.last()) else {
        return ("nothing can be read in the".to_owned(), None);
    };
    let applied = if applied { "applied" } else { "not applied" };
    let batches = match found.count {
        1 => format!("a batch with a valid CRC, {applied}, is"),
        n => format!("{n} batches with a valid CRC, {applied}, are"),
    };
    let more = if found.count > found.batches.len() as u64 { " and more" } else { "" };
    let message = format!(
        "{batches} at byte {} (offsets {} to {}{more}) in the",
        first.position, first.offsets.0, last.offsets.1
    );
    (message, Some(first.offsets.0))
}

/// A file's snapshot header and footer, if any.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SnapshotMarkers {
    /// The timestamp in the snapshot header.
    pub(crate) header_time: Option<Timestamp>,
    pub(crate) has_footer: bool,
    /// Whether Kafka treats the tail as the end of a snapshot instead of failing.
    pub(crate) tail_reads_as_eof: bool,
}

/// Looks at the first record and at the last one.
pub(crate) fn find_markers(source: &Source, file: &[u8], scan: &FileScan) -> SnapshotMarkers {
    let header = scan.entries.first().filter(|e| e.has_flag(BatchEntry::CONTROL)).and_then(|first| {
        let record = entry_records(source, file, first).next()?.ok()?;
        if control_type(record.key()?)? != 3 {
            return None;
        }
        let mut cursor = Cursor::at(record.value()?, 2);
        Some(Timestamp(cursor.i64().ok()?))
    });
    // Trailing bytes do not invalidate a footer.
    let footer = scan.entries.last().filter(|e| e.has_flag(BatchEntry::CONTROL)).is_some_and(|last| {
        let record = entry_records(source, file, last).filter_map(Result::ok).last();
        record.and_then(|r| r.key()).and_then(control_type) == Some(4)
    });
    let rest = usize::try_from(scan.scanned_to.0).ok();
    let rest = rest.and_then(|from| file.get(from..)).unwrap_or_default();
    SnapshotMarkers { header_time: header, has_footer: footer, tail_reads_as_eof: reads_as_eof(rest) }
}

/// Whether Kafka treats these bytes as the end of a snapshot: they are too short for the offset and size fields, or for
/// the declared size.
// Kafka: ByteBufferLogInputStream.nextBatch, which throws at a size below that of any record and at an unknown magic.
fn reads_as_eof(rest: &[u8]) -> bool {
    const MIN_BATCH_SIZE: i32 = 14;
    let mut cursor = Cursor::new(rest);
    let (Ok(_), Ok(size)) = (cursor.i64(), cursor.i32()) else {
        return true;
    };
    let left = cursor.remaining();
    let mut magic = Cursor::at(rest, 16);
    let known = magic.i8().map_or(true, |magic| (0..=2).contains(&magic));
    known && size >= MIN_BATCH_SIZE && usize::try_from(size).is_ok_and(|size| size > left)
}

/// The type in the key of a control record: 3 is a snapshot header, 4 a footer.
// Kafka: ControlRecordType.parse treats any non-negative version as 0 and ignores extra bytes.
pub(crate) fn control_type(key: &[u8]) -> Option<i16> {
    let mut cursor = Cursor::new(key);
    let version = cursor.i16().ok()?;
    let kind = cursor.i16().ok()?;
    (version >= 0).then_some(kind)
}
