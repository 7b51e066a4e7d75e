//! `--raw`: every byte of a batch header or record, next to the field it encodes.

use crate::base::text::{Append, Escaped, Hex};
use crate::log::Batch;
use crate::render::Tone;
use crate::render::formats::color::Colorizer;
use crate::render::records::RecordContext;
use crate::render::records::byte_fields::{ByteField, header_fields, record_fields};
use crate::render::records::redaction::REDACTED;
use std::fmt::Write as _;

const BYTES_PER_LINE: usize = 12;

pub(super) fn write_batch_header(
    batch: &Batch<'_>,
    reveal: bool,
    paint: Colorizer,
    out: &mut String,
) {
    header_fields(batch, reveal).iter().for_each(|field| write_line(field, paint, out));
}

pub(super) fn write_record(
    context: &RecordContext<'_, '_>,
    reveal: bool,
    paint: Colorizer,
    out: &mut String,
) {
    if context.batch.is_decompressed() {
        let text = "    positions are relative to the decompressed batch";
        out.add(&paint.colorize(Tone::Dim, text)).add("\n");
    }
    let fields = record_fields(context.batch, context.record, reveal);
    fields.iter().for_each(|field| write_line(field, paint, out));
}

fn write_line(field: &ByteField<'_>, paint: Colorizer, out: &mut String) {
    let mut text = format!("    {:>8} {:>5}  ", field.position, field.length);
    let chunks = match field.unredacted_bytes {
        None => vec![REDACTED.to_owned()],
        Some(_) if field.has_children => vec![String::new()],
        Some(bytes) => bytes.chunks(BYTES_PER_LINE).map(|chunk| Hex(chunk).to_string()).collect(),
    };
    let mut chunks = chunks.into_iter();
    let width = 2 * BYTES_PER_LINE;
    // Writing into a String cannot fail.
    let _ = write!(
        text,
        "{:<width$}  {}",
        chunks.next().unwrap_or_default(),
        Escaped(&field.field_path)
    );
    if !field.value_text.is_empty() {
        text.add(" = ").add(&field.value_text);
    }
    out.add(text.trim_end()).add("\n");
    for chunk in chunks {
        let text = format!("    {:14}  {chunk}", "");
        out.add(&paint.colorize(Tone::Dim, text)).add("\n");
    }
}
