//! Rewrites a segment or snapshot without its secrets, and without any byte that cannot be parsed.
//!
//! Offsets stay, and damage is found between the same batches. Positions stay too, up to the first
//! config whose mask is padded. A compressed batch with a secret, which Kafka never writes, is stored
//! uncompressed.

use crate::base::bytes::{Cursor, put_varlong};
use crate::kafka::secrets::for_each_hidden_part;
use crate::log::writer::update_crc;
use crate::log::{
    BatchEntry, BatchHeader, FileKind, HEADER_SIZE, LOG_OVERHEAD, Log, MASKED_SECRETS_FLAG, Record,
    ScannedFile, SecretChange, Tail,
};
use crate::record::masks::{UNPARSABLE_BYTE, pad_masks};
use crate::record::schema::Schemas;
use crate::record::{ConfigRecord, Frame, UserScramCredentialRecord};
use rayon::prelude::*;
use std::borrow::Cow;
use std::ops::Range;

/// The fields of a damaged batch's header that are kept: offset, length, epoch, attributes, last
/// offset delta, both timestamps, and the record count. The CRC is not among them, since it would
/// confirm a guessed password.
const KEPT_HEADER_FIELDS: [Range<usize>; 8] =
    [0..8, 8..12, 12..16, ATTRIBUTES, 23..27, 27..35, 35..43, 57..61];
const MAGIC_POSITION: usize = 16;
const ATTRIBUTES: Range<usize> = 21..23;

/// The only record in the last batch of a snapshot: a SnapshotFooterRecord of version 0.
const FOOTER_RECORD: [u8; 14] = [0x1a, 0, 0, 0, 8, 0, 0, 0, 4, 6, 0, 0, 0, 0];

/// Returns the masked bytes of a file. The records that `log` has too are marked with what they
/// change.
pub(super) fn mask_log(file: &ScannedFile, log: Option<&Log>, schemas: &Schemas) -> Vec<u8> {
    let bytes = file.bytes();
    let batches: Vec<_> =
        file.entries.par_iter().map(|entry| mask_entry(file, entry, log, schemas)).collect();

    let mut out = Vec::with_capacity(bytes.len());
    let mut end = 0;
    let mut previous = None;
    for (entry, batch) in file.entries.iter().zip(batches) {
        let Some(batch) = batch else { continue };
        out.extend(blank_garbage(&bytes[end..entry.position.0 as usize], previous));
        out.extend_from_slice(&batch);
        end = entry.end_position().0 as usize;
        previous = Some(entry);
    }

    let tail = &bytes[end..];
    if file.tail == Tail::Truncated {
        out.extend(blank_except(tail, &KEPT_HEADER_FIELDS));
    } else {
        out.extend(blank_garbage(tail, previous));
    }
    out
}

/// The masked bytes of a batch, or `None` if the file does not have all of it.
fn mask_entry<'a>(
    file: &'a ScannedFile,
    entry: &BatchEntry,
    log: Option<&Log>,
    schemas: &Schemas,
) -> Option<Cow<'a, [u8]>> {
    if entry.has_flag(BatchEntry::TRUNCATED) {
        return None;
    }
    let bytes = file.bytes();
    let header = entry.header(bytes)?;
    let batch = &bytes[entry.position.0 as usize..entry.end_position().0 as usize];

    if entry.is_idle_run {
        Some(Cow::Borrowed(batch))
    } else if entry.is_readable_by_kafka() {
        Some(mask_batch(file, entry, &header, batch, log, schemas))
    } else {
        Some(Cow::Owned(blank_batch(file, entry, &header, batch)))
    }
}

/// Zeros stay zeros. Anything else becomes bytes that are neither a batch nor text.
fn blank_garbage(bytes: &[u8], previous: Option<&BatchEntry>) -> Vec<u8> {
    /// Offset 0, a length that no file has room for, epoch 0 and magic 0.
    const FALSE_START: [u8; 17] = [0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0, 0];

    let mut out = vec![0; bytes.len()];
    if bytes.iter().all(|byte| *byte == 0) {
        return out;
    }
    out[1..].fill(UNPARSABLE_BYTE);

    // A damaged batch of another magic is only taken for a batch if one seems to follow it.
    let needs_successor = previous.is_some_and(|entry| {
        entry.has_flag(BatchEntry::UNSUPPORTED_MAGIC) && !entry.has_flag(BatchEntry::VALID_CRC)
    });
    if needs_successor {
        // After a short gap, the next batch supplies the rest, as it did in the original.
        let length = out.len().min(FALSE_START.len());
        out[..length].copy_from_slice(&FALSE_START[..length]);
    }
    out
}

/// Blanks all but these header fields and the magic. A field that is no small number may be text,
/// and is replaced.
fn blank_except(batch: &[u8], fields: &[Range<usize>]) -> Vec<u8> {
    let mut out = vec![UNPARSABLE_BYTE; batch.len()];
    for field in fields.iter().filter(|field| field.start < batch.len()) {
        let field = field.start..field.end.min(batch.len());
        match batch[field.start] {
            0 | 0xff => out[field.clone()].copy_from_slice(&batch[field]),
            _ => out[field].fill(1),
        }
    }
    if let Some(magic) = batch.get(MAGIC_POSITION) {
        out[MAGIC_POSITION] = *magic;
    }
    out
}

/// Blanks a batch whose records cannot be trusted or read. Its CRC stays as valid or invalid as it
/// was.
fn blank_batch(
    file: &ScannedFile,
    entry: &BatchEntry,
    header: &BatchHeader,
    batch: &[u8],
) -> Vec<u8> {
    let (fields, crc_field) = if header.magic >= 2 {
        (&KEPT_HEADER_FIELDS[..], 17..21)
    } else {
        (&KEPT_HEADER_FIELDS[..1], 12..16)
    };
    let mut out = blank_except(batch, fields);
    // The length has led to this batch's end, and a valid CRC proves the rest of the header.
    let verified_range = if entry.is_valid_v2() { 0..HEADER_SIZE } else { 8..LOG_OVERHEAD };
    out[verified_range.clone()].copy_from_slice(&batch[verified_range]);
    // Kafka checks no CRC in bootstrap.checkpoint, and starts if this feature is there.
    const VERSION_FEATURE: &[u8] = b"metadata.version";
    if file.kind == FileKind::Bootstrap
        && let Some(start) = memchr::memmem::find(batch, VERSION_FEATURE)
    {
        out[start..start + VERSION_FEATURE.len()].copy_from_slice(VERSION_FEATURE);
    }

    // Even in a damaged batch, the footer decides which snapshot is used. It holds no data.
    let is_last = file.entries.last().is_some_and(|last| last.position == entry.position);
    if file.has_footer && is_last && batch.len() == HEADER_SIZE + FOOTER_RECORD.len() {
        // Without the control flag, the record is no footer.
        out[ATTRIBUTES].copy_from_slice(&batch[ATTRIBUTES]);
        out[HEADER_SIZE..].copy_from_slice(&FOOTER_RECORD);
    }

    let crc = header.compute_crc(&out);
    out[crc_field].copy_from_slice(
        &if entry.has_flag(BatchEntry::VALID_CRC) { crc } else { !crc }.to_be_bytes(),
    );
    out
}

fn mask_batch<'a>(
    file: &ScannedFile,
    entry: &BatchEntry,
    header: &BatchHeader,
    raw: &'a [u8],
    log: Option<&Log>,
    schemas: &Schemas,
) -> Cow<'a, [u8]> {
    let (buffer, start) = entry.record_buffer_and_start(file.source.bytes(entry.record_buffer));
    let original = &buffer[start..];
    let mut masked = original.to_vec();
    let mut masker = Masker { original, masked: &mut masked, schemas };
    let mut padded_records = Vec::new();
    // A running node may have replaced the batch since the file was read.
    let log = log.filter(|log| {
        log.trusted_batch_at(header.base_offset).is_some_and(|batch| batch.bytes() == raw)
    });
    for record in entry.records(buffer, header) {
        match record {
            Ok(record) => {
                masker.mask_record(&record, header.is_control());
                masker.mark_record(&record, buffer, log);
                if !header.is_control() {
                    padded_records.extend(masker.pad_record(&record, start));
                }
            }
            Err(error) => {
                let mut rest = Cursor::at(buffer, error.position.0 as usize);
                let end =
                    error.length.map_or(buffer.len(), |length| rest.position() + length as usize);
                // A valid length leads to the next record.
                let _ = error.length.map(|_| rest.varint());
                masker.fill(buffer.get(rest.position()..end).unwrap_or_default(), UNPARSABLE_BYTE);
            }
        }
    }

    let mut out = raw[..HEADER_SIZE].to_vec();
    let mut copied = 0;
    for (range, padded) in padded_records {
        out.extend(&masked[copied..range.start]);
        out.extend(padded);
        copied = range.end;
    }
    out.extend(&masked[copied..]);
    if out[HEADER_SIZE..] == *original {
        return Cow::Borrowed(raw);
    }
    const CODEC_BITS: i16 = 7;
    let size = (out.len() - LOG_OVERHEAD) as u32;
    out[8..LOG_OVERHEAD].copy_from_slice(&size.to_be_bytes());
    out[ATTRIBUTES]
        .copy_from_slice(&(header.attributes & !CODEC_BITS | MASKED_SECRETS_FLAG).to_be_bytes());
    update_crc(&mut out);
    Cow::Owned(out)
}

/// The records of a batch, and the copy of them that is being masked.
struct Masker<'a> {
    original: &'a [u8],
    masked: &'a mut [u8],
    schemas: &'a Schemas,
}

impl Masker<'_> {
    /// The bytes of the copy that correspond to a slice of the original.
    fn masked_slice(&mut self, part: &[u8]) -> &mut [u8] {
        let start = part.as_ptr().addr().wrapping_sub(self.original.as_ptr().addr());
        self.masked.get_mut(start..start.saturating_add(part.len())).unwrap_or_default()
    }

    fn fill(&mut self, part: &[u8], byte: u8) {
        self.masked_slice(part).fill(byte);
    }

    fn mask_record(&mut self, record: &Record<'_>, is_control: bool) {
        for_each_hidden_part(record, is_control, self.schemas, &mut |part, byte| {
            self.fill(part, byte);
        });

        let value = record.value.unwrap_or_default();
        let masked = self.masked_slice(value);
        if !is_control && masked != value && masked.first() == Some(&1) {
            masked[0] = Frame::MASKED_FRAME_VERSION;
        }
    }

    /// Where a masked record is in the copy, and its bytes with the masks padded. `None` if it has
    /// none to pad. `start` is the position of the batch's first record.
    fn pad_record(&mut self, record: &Record<'_>, start: usize) -> Option<(Range<usize>, Vec<u8>)> {
        let value = pad_masks(self.masked_slice(record.value?))?;
        let position = (record.reference.position().0 as usize).checked_sub(start)?;
        let range = position..position + record.length as usize;

        // The length, then the attributes, both deltas and the key.
        let mut cursor = Cursor::new(self.masked.get(range.clone())?);
        cursor.varint().ok()?;
        let body_start = cursor.position();
        cursor.take(1).and_then(|_| cursor.varlong()).and_then(|_| cursor.varint()).ok()?;
        cursor.varint().and_then(|_| cursor.take(record.key.map_or(0, <[u8]>::len))).ok()?;
        let mut body = cursor.bytes_since(body_start).to_vec();

        // The value, and the headers after it.
        cursor.varint().and_then(|length| cursor.take(length as usize)).ok()?;
        put_varlong(&mut body, value.len() as i64);
        body.extend(value);
        body.extend(cursor.rest());

        let mut padded = Vec::new();
        put_varlong(&mut padded, body.len() as i64);
        padded.extend(body);
        Some((range, padded))
    }

    /// Notes what a record changes, if it has just been masked. `buffer` is the one that it is in.
    fn mark_record(&mut self, record: &Record<'_>, buffer: &[u8], log: Option<&Log>) {
        let value = record.value.unwrap_or_default();
        let can_have_mark = matches!(
            record.api_key(),
            Some(ConfigRecord::API_KEY | UserScramCredentialRecord::API_KEY)
        );
        if !can_have_mark || self.masked_slice(value).first() == value.first() {
            return;
        }

        let change = log.and_then(|log| log.secret_changes().at(record.offset));
        // The attributes follow the length.
        let mut cursor = Cursor::at(buffer, record.reference.position().0 as usize);
        if let Ok(attributes) = cursor.varint().and_then(|_| cursor.take(1)) {
            self.fill(attributes, SecretChange::to_mark(change));
        }
    }
}
