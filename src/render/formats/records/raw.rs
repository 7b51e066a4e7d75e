//! `--raw`: every byte of a batch header or record, next to the field it encodes.

use crate::base::text::{Append, Escaped, Hex};
use crate::log::Batch;
use crate::record::json::add_string;
use crate::render::Tone;
use crate::render::formats::paint::Paint;
use crate::render::records::RecordContext;
use crate::render::records::byte_fields::{ByteField, header_fields, record_fields};
use crate::render::records::redaction::REDACTED;
use std::fmt::Write as _;

/// Bytes per line.
const BYTES_PER_LINE: usize = 12;

pub(super) fn header_text(batch: &Batch<'_>, paint: Paint, out: &mut String) {
    header_fields(batch).iter().for_each(|part| write_line(part, paint, out));
}

/// `,"raw":[...]` of a header.
pub(super) fn header_json(batch: &Batch<'_>, out: &mut String) {
    write_json_parts(&header_fields(batch), out.add(",\"raw\":"));
}

pub(super) fn record_text(step: &RecordContext<'_, '_>, reveal: bool, paint: Paint, out: &mut String) {
    if step.batch.is_decompressed() {
        let text = "    positions are relative to the decompressed batch";
        out.add(&paint.text(Tone::Dim, text)).add("\n");
    }
    let parts = record_fields(step.batch, step.record, reveal);
    parts.iter().for_each(|part| write_line(part, paint, out));
}

/// `,"raw":{"in":...,"fields":[...]}` of a record.
pub(super) fn record_json(step: &RecordContext<'_, '_>, reveal: bool, out: &mut String) {
    let buffer = match step.batch.is_decompressed() {
        true => "decompressed",
        false => "file",
    };
    out.add(",\"raw\":{\"in\":\"").add(buffer).add("\",\"fields\":");
    write_json_parts(&record_fields(step.batch, step.record, reveal), out);
    out.push('}');
}

fn write_line(part: &ByteField<'_>, paint: Paint, out: &mut String) {
    let mut text = format!("    {:>8} {:>5}  ", part.position, part.length);
    let chunks = match part.bytes {
        None => vec![REDACTED.to_owned()],
        Some(_) if part.has_children => vec![String::new()],
        Some(bytes) => bytes.chunks(BYTES_PER_LINE).map(|chunk| Hex(chunk).to_string()).collect(),
    };
    let mut chunks = chunks.into_iter();
    let width = BYTES_PER_LINE.saturating_mul(2);
    // Writing into a String cannot fail.
    let _ = write!(text, "{:<width$}  {}", chunks.next().unwrap_or_default(), Escaped(&part.path));
    if !part.text.is_empty() {
        text.add(" = ").add(&part.text);
    }
    out.add(text.trim_end()).add("\n");
    for chunk in chunks {
        let text = format!("    {:14}  {chunk}", "");
        out.add(&paint.text(Tone::Dim, text)).add("\n");
    }
}

fn write_json_parts(parts: &[ByteField<'_>], out: &mut String) {
    out.push('[');
    for (n, part) in parts.iter().enumerate() {
        add_string(out.add(if n == 0 { "{\"path\":" } else { ",{\"path\":" }), &part.path);
        out.add(",\"position\":").number(part.position).add(",\"length\":").number(part.length);
        match part.bytes {
            // The subfields carry the bytes and are redacted individually.
            _ if part.has_children => out.add(",\"hex\":null}"),
            Some(bytes) => out.add(",\"hex\":\"").add(&Hex(bytes).to_string()).add("\"}"),
            None => out.add(",\"hex\":\"").add(REDACTED).add("\"}"),
        };
    }
    out.push(']');
}
