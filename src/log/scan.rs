//! Splits a file into batches and a tail, and reports damage.

use super::batch::{BatchHeader, Codec, HEADER, LEAST_SIZE, LEAST_SIZE_V2, MAGIC_AT, total_length};
use super::expand::{Limits, expand};
use super::legacy;
use super::record::{Frame, Records};
use super::resync::{self, Resync};
use super::table::{Entry, crc_of, records};
use crate::bytes::Cursor;
use crate::error::Place;
use crate::ids::{Epoch, Offset, Position, Timestamp};
use crate::problem::{Code, Defect, Defects, Lost, Offered, Severity};
use crate::source::{BufferId, Source};
use crate::text::counted;
use std::path::Path;
use std::sync::Arc;

/// What comes after the last batch of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Tail {
    None,
    /// Zero bytes.
    Zero,
    /// A truncated batch, with the fields that are readable.
    Cut {
        base_offset: Option<Offset>,
        epoch: Option<Epoch>,
        missing: Option<u64>,
        records: Option<u64>,
        last_offset: Option<Offset>,
        /// The number of complete records.
        whole: u64,
    },
    /// Other bytes, and why they are not a batch.
    Other(String),
}

/// A file read once from end to end.
#[derive(Debug)]
pub(crate) struct Scan {
    pub(crate) entries: Vec<Entry>,
    pub(crate) read_to: Position,
    pub(crate) tail: Tail,
    /// Batches that are in the tail.
    pub(crate) resync: Resync,
    pub(crate) defects: Defects,
}

/// Walks the batches of a file by their lengths.
pub(crate) fn scan(source: &Source, buffer: BufferId, path: &Arc<Path>, limits: &mut Limits) -> Scan {
    scan_on(source, buffer, path, limits, (Position(0), None))
}

/// Resumes a scan at position `from`. `before` is the preceding batch.
pub(crate) fn scan_on(
    source: &Source,
    buffer: BufferId,
    path: &Arc<Path>,
    limits: &mut Limits,
    (from, before): (Position, Option<&Entry>),
) -> Scan {
    let bytes = source.bytes(buffer);
    let mut scan = Scan {
        entries: Vec::new(),
        read_to: from,
        tail: Tail::None,
        resync: Resync::default(),
        defects: Defects::default(),
    };
    let mut at = usize::try_from(from.0).unwrap_or(usize::MAX);
    loop {
        let rest = bytes.get(at..).unwrap_or_default();
        let place = || Place::file(Arc::clone(path)).at(Position(at as u64));
        let length = match step(rest, buffer, scan.entries.last().or(before)) {
            Step::End => break,
            Step::Tail(tail) => {
                scan.tail = tail;
                break;
            }
            Step::Batch(length) => length,
        };
        let whole = rest.get(..length as usize).unwrap_or_default();
        let Some(mut entry) = entry(whole, at, buffer, &place, &mut scan.defects) else {
            scan.tail = Tail::Other("its header does not fit its size".into());
            break;
        };
        if !fits(&entry, whole, limits) {
            scan.defects.push(too_much(&entry, place(), bytes.len()));
            return scan;
        }
        expand(source, &mut entry, whole, path, &place, limits, &mut scan.defects);
        scan.entries.push(entry);
        at = at.saturating_add(length as usize);
        scan.read_to = Position(at as u64);
    }
    search_tail(bytes, at, &mut scan);
    scan
}

/// Returns how many bytes of a growing file are ready to scan. `bytes` starts at file position `from`.
///
/// A partial last batch is held back; bytes that cannot be a batch are damage and are not. A complete last batch with a
/// bad CRC may still be in flight, so it is held back once, which `doubted` tracks.
pub(super) fn whole(bytes: &[u8], from: Position, doubted: &mut Option<Position>) -> usize {
    let mut at = 0usize;
    let mut last = None;
    loop {
        let rest = bytes.get(at..).unwrap_or_default();
        let mut c = Cursor::new(rest);
        let prefix = (c.i64(), c.i32(), c.i32(), c.i8());
        let (Ok(offset), Ok(size), Ok(_), Ok(magic)) = prefix else {
            break;
        };
        if offset < 0 || size < LEAST_SIZE_V2 || magic != 2 {
            if rest.iter().all(|b| *b == 0) {
                break;
            }
            return bytes.len();
        }
        let length = total_length(size) as usize;
        let Some(batch) = rest.get(..length) else {
            break;
        };
        last = Some((at, batch));
        at = at.saturating_add(length);
    }
    if let Some((start, batch)) = last.filter(|_| at == bytes.len())
        && crc_of(batch, 2).is_some_and(|(stored, computed)| stored != computed)
    {
        let here = Some(Position(from.0.saturating_add(start as u64)));
        if *doubted != here {
            *doubted = here;
            return start;
        }
    }
    *doubted = None;
    at
}

/// Charges a batch to the memory budget and returns whether it fits. Compressed records are charged separately.
fn fits(entry: &Entry, whole: &[u8], limits: &Limits) -> bool {
    limits.take_plain(|| {
        let Ok(header) = BatchHeader::parse(whole) else {
            return (0, 0);
        };
        if header.codec() != Codec::None {
            return (0, 0);
        }
        // Most records of an idle log are no-ops, which add nothing to the image.
        let idle = |value: &[u8]| value.starts_with(&NO_OP);
        let frame = Frame::of(&header, entry.records);
        let records = Records::new(frame, whole, HEADER as usize, header.count);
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

fn too_much(entry: &Entry, place: Place, size: usize) -> Defect {
    let left = (size as u64).saturating_sub(entry.position.0);
    let words = format!(
        "the last {left} bytes are not read: the archive exceeds the memory limit; unpack it and open the directory"
    );
    let lost = Lost { records: None, offsets: None, bytes: Some(left) };
    Defect::new(Code::BatchTooLarge, place.offset(entry.base_offset), words).lost(lost).kafka("has no such limit")
}

/// Searches for batches after the unreadable bytes.
fn search_tail(bytes: &[u8], at: usize, scan: &mut Scan) {
    if matches!(scan.tail, Tail::None | Tail::Zero) {
        return;
    }
    scan.resync = resync::search(bytes, at.saturating_add(1));
    // If another batch follows, this one is not truncated: its length is wrong.
    if let (Tail::Cut { .. }, Some(first)) = (&scan.tail, scan.resync.batches.first()) {
        scan.tail =
            Tail::Other(format!("the declared length exceeds the file, and a batch begins at byte {}", first.position));
    }
}

enum Step {
    End,
    Tail(Tail),
    /// A complete batch of this many bytes.
    Batch(u32),
}

/// Classifies the start of `rest`. `before` is the preceding batch.
fn step(rest: &[u8], buffer: BufferId, before: Option<&Entry>) -> Step {
    if rest.is_empty() {
        return Step::End;
    }
    let prefix = (|| {
        let mut c = Cursor::new(rest);
        let offset = Offset(c.i64().ok()?);
        let size = c.i32().ok()?;
        c.i32().ok()?;
        Some((offset, size, c.i8().ok()?))
    })();
    let suspicious = prefix.is_none_or(|(_, size, _)| size < LEAST_SIZE);
    if suspicious && rest.iter().all(|b| *b == 0) {
        return Step::Tail(Tail::Zero);
    }
    let Some((offset, size, magic)) = prefix else {
        return Step::Tail(cut(rest, buffer, before));
    };
    if size < LEAST_SIZE || (magic >= 2 && size < LEAST_SIZE_V2) {
        return Step::Tail(Tail::Other(format!("batch size {size}")));
    }
    let length = total_length(size);
    if u64::from(length) <= rest.len() as u64 {
        let fits = rest.get(length as usize..).is_some_and(starts_batch);
        return if magic == 2 || known_by_crc(rest, length, magic) || (fits && offset.0 >= 0) {
            Step::Batch(length)
        } else {
            Step::Tail(Tail::Other(format!("magic {magic}")))
        };
    }
    let expected = before.filter(|e| e.is_trusted()).map(Entry::next_offset);
    if magic != 2 || offset.0 < 0 || expected.is_some_and(|e| e != offset) {
        return Step::Tail(Tail::Other(format!("{length} bytes declared, {} left, at offset {offset}", rest.len())));
    }
    match overlong(rest, buffer) {
        Some(end) => Step::Tail(Tail::Other(format!("{length} bytes declared, but its records end after {end}"))),
        None => Step::Tail(cut(rest, buffer, before)),
    }
}

/// Whether these bytes can be the beginning of a batch, or are the end of the file.
fn starts_batch(bytes: &[u8]) -> bool {
    if bytes.is_empty() {
        return true;
    }
    let mut c = Cursor::new(bytes);
    c.i64().is_ok_and(|offset| offset >= 0)
        && c.i32().is_ok_and(|size| size >= LEAST_SIZE)
        && c.i32().is_ok()
        && c.i8().is_ok_and(|magic| (0..=2).contains(&magic))
}

fn known_by_crc(rest: &[u8], length: u32, magic: i8) -> bool {
    let whole = rest.get(..length as usize).unwrap_or_default();
    crc_of(whole, magic).is_some_and(|(stored, computed)| stored == computed)
}

/// Returns the real size of a batch whose declared length exceeds the file although all its records are present. Such a
/// batch has a wrong length and is not truncated.
fn overlong(rest: &[u8], buffer: BufferId) -> Option<usize> {
    let header = BatchHeader::parse(rest).ok()?;
    if header.codec() != Codec::None || header.count <= 0 {
        return None;
    }
    let frame = Frame::of(&header, buffer);
    let mut records = Records::new(frame, rest, HEADER as usize, header.count);
    for _ in 0..header.count {
        records.next()?.ok()?;
    }
    let end = usize::try_from(records.next_position().0).ok()?;
    (end < rest.len()).then_some(end)
}

/// Parses what remains of a truncated batch.
fn cut(rest: &[u8], buffer: BufferId, before: Option<&Entry>) -> Tail {
    let mut c = Cursor::new(rest);
    let base_offset = c.i64().ok().map(Offset);
    let missing = c.i32().ok().map(|size| u64::from(total_length(size)).saturating_sub(rest.len() as u64));
    let delta = Cursor::at(rest, 23).i32().ok().filter(|d| *d >= 0);
    let count = Cursor::at(rest, 57).i32().ok().filter(|n| *n >= 0);
    let expected = before.filter(|e| e.is_trusted()).map(Entry::next_offset);
    let base_offset = base_offset.or(expected);
    Tail::Cut {
        base_offset,
        epoch: c.i32().ok().map(Epoch),
        missing,
        records: count.map(|n| n as u64),
        whole: whole_records(rest, buffer),
        last_offset: base_offset.zip(delta).map(|(base, d)| base.plus(i64::from(d))),
    }
}

/// Counts the complete records at the start of an uncompressed batch.
fn whole_records(rest: &[u8], buffer: BufferId) -> u64 {
    let Ok(header) = BatchHeader::parse(rest) else {
        return 0;
    };
    if header.codec() != Codec::None || header.count <= 0 {
        return 0;
    }
    let frame = Frame::of(&header, buffer);
    let records = Records::new(frame, rest, HEADER as usize, header.count);
    records.map_while(Result::ok).count() as u64
}

const CUTS: &str = "truncates the segment here and deletes all later segments";

fn entry(
    whole: &[u8],
    at: usize,
    buffer: BufferId,
    place: &impl Fn() -> Place,
    defects: &mut Defects,
) -> Option<Entry> {
    let magic = *whole.get(MAGIC_AT)? as i8;
    let header = if magic < 2 { legacy::parse(whole).ok()? } else { BatchHeader::parse(whole).ok()? };
    let (stored, computed) = crc_of(whole, magic)?;
    let mut flags = 0;
    if header.is_control() {
        flags |= Entry::CONTROL;
    }
    if stored == computed {
        flags |= Entry::CRC;
    } else if magic == 2 {
        let lost = Lost {
            records: u64::try_from(header.count).ok(),
            offsets: Some((header.base_offset, header.last_offset())),
            bytes: Some(whole.len() as u64),
        };
        defects.push(
            Defect::new(
                Code::CrcMismatch,
                place().offset(header.base_offset),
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
            .kafka(CUTS),
        );
    }
    if magic != 2 {
        flags |= Entry::OTHER_MAGIC;
        defects.push(
            Defect::new(
                Code::UnsupportedMagic,
                place().offset(header.base_offset),
                format!("a batch of magic {magic}; metadata logs have 2"),
            )
            .values("2", magic.to_string())
            .lost(Lost {
                records: u64::try_from(header.count).ok(),
                offsets: Some((header.base_offset, header.last_offset())),
                bytes: Some(whole.len() as u64),
            })
            .kafka(if stored == computed {
                "its Raft reader stops here"
            } else {
                // The CRC is also wrong for this magic's format.
                CUTS
            }),
        );
    }
    Some(Entry {
        base_offset: header.base_offset,
        position: Position(at as u64),
        file: 0,
        length: header.length,
        last_offset_delta: header.last_offset_delta,
        epoch: header.epoch,
        records: buffer,
        flags,
    })
}

/// Builds the entry for a batch found by searching; `None` if it is invalid.
pub(super) fn batch_at(
    source: &Source,
    buffer: BufferId,
    path: &Arc<Path>,
    (position, length): (Position, u64),
    limits: &mut Limits,
    defects: &mut Defects,
) -> Option<Entry> {
    let at = usize::try_from(position.0).ok()?;
    let end = at.checked_add(usize::try_from(length).ok()?)?;
    let whole = source.bytes(buffer).get(at..end)?;
    let place = || Place::file(Arc::clone(path)).at(position);
    let mut entry = entry(whole, at, buffer, &place, defects)?;
    expand(source, &mut entry, whole, path, &place, limits, defects);
    Some(entry)
}

/// The defect for the tail of a file. `last`: whether no segment follows it; `grows`: whether a running
/// node writes to it.
pub(crate) fn tail_defect(
    scan: &Scan,
    path: &Arc<Path>,
    size: u64,
    (last, grows): (bool, bool),
    after: Option<Offset>,
) -> Option<Defect> {
    let bytes = size.saturating_sub(scan.read_to.0);
    let mut place = Place::file(Arc::clone(path)).at(scan.read_to);
    let mut lost = Lost { records: None, offsets: None, bytes: Some(bytes) };
    if let Some(after) = after {
        place = place.offset(after);
    }
    let defect = match &scan.tail {
        Tail::None => return None,
        // A segment starts with a batch, so the zeros have replaced data.
        Tail::Zero if scan.read_to.0 == 0 => {
            Defect::new(Code::ZeroTail, place, format!("the file contains only zeros ({bytes}): its data is lost"))
                .severity(Severity::Error)
        }
        Tail::Zero => {
            Defect::new(Code::ZeroTail, place, counted(bytes, "zero byte at the end", "zero bytes up to the end"))
        }
        Tail::Cut { base_offset, epoch, missing, records, last_offset, whole } => {
            if let Some(base) = base_offset {
                place = place.offset(*base);
            }
            lost.records = *records;
            lost.offsets = base_offset.zip(*last_offset);
            let there = match missing {
                Some(missing) => format!("{bytes} of {} bytes are there", bytes.saturating_add(*missing)),
                None => counted(bytes, "byte of it is there", "bytes of it are there"),
            };
            let mut summary = format!("the last batch is incomplete: {there}");
            match lost.offsets {
                Some((first, last)) if first == last => summary.push_str(&format!(", offset {first} is lost")),
                Some((first, last)) => summary.push_str(&format!(", offsets {first} to {last} are lost")),
                None => {}
            }
            if *whole > 0 {
                let applied = if applied(scan) { "applied" } else { "not applied" };
                let records = match whole {
                    1 => "its first record is".to_owned(),
                    n => format!("its first {n} records are"),
                };
                summary.push_str(&format!("; {records} whole, and {applied}"));
            }
            if grows {
                summary.push_str("; this is normal in a copy of a running node");
            }
            let mut defect = Defect::new(Code::CutBatch, place, summary);
            if let Some((base, epoch)) = base_offset.zip(*epoch) {
                defect.found = Some(format!("the beginning of a batch of offset {base}, epoch {epoch}"));
                defect.offered = (*whole > 0)
                    .then(|| Offered {
                        position: scan.read_to,
                        bytes,
                        offsets: (base, base.plus(i64::try_from(*whole).unwrap_or(i64::MAX)).plus(-1)),
                        epoch,
                        records: *whole,
                        crc: None,
                    })
                    .into_iter()
                    .collect();
            }
            defect
        }
        Tail::Other(why) => {
            let (offers, next) = resync_words(&scan.resync, applied(scan));
            let mut summary = format!("no batch here ({why}); {offers} {bytes} bytes up to the end");
            if let Some((after, next)) = after.zip(next).filter(|(after, next)| next > after) {
                lost.records = u64::try_from(next.0.saturating_sub(after.0)).ok();
                lost.offsets = Some((after, next.plus(-1)));
                summary = format!(
                    "offsets {after} to {} are missing: no batch here ({why}), but {offers} {bytes} bytes up to the end",
                    next.plus(-1)
                );
            }
            Defect::new(Code::NotABatch, place, summary).offered(scan.resync.batches.iter().copied())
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
fn applied(scan: &Scan) -> bool {
    scan.entries.iter().any(|e| e.is(Entry::OFFERED))
}

/// Describes the batches found in a tail, and returns their first offset.
fn resync_words(found: &Resync, applied: bool) -> (String, Option<Offset>) {
    let (Some(first), Some(last)) = (found.batches.first(), found.batches.last()) else {
        return ("nothing can be read in the".to_owned(), None);
    };
    let applied = if applied { "applied" } else { "not applied" };
    let batches = match found.count {
        1 => format!("a batch with a valid CRC, {applied}, is"),
        n => format!("{n} batches with a valid CRC, {applied}, are"),
    };
    let more = if found.count > found.batches.len() as u64 { " and more" } else { "" };
    let words = format!(
        "{batches} at byte {} (offsets {} to {}{more}) in the",
        first.position, first.offsets.0, last.offsets.1
    );
    (words, Some(first.offsets.0))
}

/// A file's snapshot header and footer, if any.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Ends {
    /// The timestamp in the snapshot header.
    pub(crate) header: Option<Timestamp>,
    pub(crate) footer: bool,
    /// Whether Kafka treats the tail as the end of a snapshot instead of failing.
    pub(crate) quiet: bool,
}

/// Looks at the first record and at the last one.
pub(crate) fn ends(source: &Source, file: &[u8], scan: &Scan) -> Ends {
    let header = scan.entries.first().filter(|e| e.is(Entry::CONTROL)).and_then(|first| {
        let record = records(source, file, first).next()?.ok()?;
        if control_type(record.key()?)? != 3 {
            return None;
        }
        let mut c = Cursor::at(record.value()?, 2);
        Some(Timestamp(c.i64().ok()?))
    });
    // Trailing bytes do not invalidate a footer.
    let footer = scan.entries.last().filter(|e| e.is(Entry::CONTROL)).is_some_and(|last| {
        let record = records(source, file, last).filter_map(Result::ok).last();
        record.and_then(|r| r.key()).and_then(control_type) == Some(4)
    });
    let rest = usize::try_from(scan.read_to.0).ok();
    let rest = rest.and_then(|from| file.get(from..)).unwrap_or_default();
    Ends { header, footer, quiet: is_end(rest) }
}

/// Whether Kafka treats these bytes as the end of a snapshot: they are too short for the offset and size fields, or for
/// the declared size.
// Kafka: ByteBufferLogInputStream.nextBatch, which throws at a size below that of any record and at an unknown magic.
fn is_end(rest: &[u8]) -> bool {
    const LEAST: i32 = 14;
    let mut c = Cursor::new(rest);
    let (Ok(_), Ok(size)) = (c.i64(), c.i32()) else {
        return true;
    };
    let left = c.left();
    let mut magic = Cursor::at(rest, 16);
    let known = magic.i8().map_or(true, |magic| (0..=2).contains(&magic));
    known && size >= LEAST && usize::try_from(size).is_ok_and(|size| size > left)
}

/// The type in the key of a control record: 3 is a snapshot header, 4 a footer.
// Kafka: ControlRecordType.parse treats any non-negative version as 0 and ignores extra bytes.
pub fn control_type(key: &[u8]) -> Option<i16> {
    let mut c = Cursor::new(key);
    let version = c.i16().ok()?;
    let kind = c.i16().ok()?;
    (version >= 0).then_some(kind)
}
