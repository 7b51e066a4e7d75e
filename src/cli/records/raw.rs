//! `--raw`: every byte of a batch header or record, next to the field it encodes.

use crate::cli::console::{Paint, Tone};
use crate::log::Batch;
use crate::record::json::add_string;
use crate::record_text::Step;
use crate::record_text::bytes::{Part, header, record};
use crate::record_text::secrecy::REDACTED;
use crate::text::{Append, Escaped, Hex};
use std::fmt::Write as _;

/// Bytes per line.
const WIDTH: usize = 12;

pub(super) fn header_text(batch: &Batch<'_>, paint: Paint, out: &mut String) {
    header(batch).iter().for_each(|part| line(part, paint, out));
}

/// `,"raw":[...]` of a header.
pub(super) fn header_json(batch: &Batch<'_>, out: &mut String) {
    objects(&header(batch), out.add(",\"raw\":"));
}

pub(super) fn record_text(step: &Step<'_, '_>, reveal: bool, paint: Paint, out: &mut String) {
    if step.batch.is_inflated() {
        let text = "    positions are relative to the decompressed batch";
        out.add(&paint.text(Tone::Quiet, text)).add("\n");
    }
    let parts = record(step.batch, step.record, reveal);
    parts.iter().for_each(|part| line(part, paint, out));
}

/// `,"raw":{"in":...,"fields":[...]}` of a record.
pub(super) fn record_json(step: &Step<'_, '_>, reveal: bool, out: &mut String) {
    let buffer = match step.batch.is_inflated() {
        true => "decompressed",
        false => "file",
    };
    out.add(",\"raw\":{\"in\":\"").add(buffer).add("\",\"fields\":");
    objects(&record(step.batch, step.record, reveal), out);
    out.push('}');
}

fn line(part: &Part<'_>, paint: Paint, out: &mut String) {
    let mut text = format!("    {:>8} {:>5}  ", part.position, part.length);
    let chunks = match part.bytes {
        None => vec![REDACTED.to_owned()],
        Some(_) if part.has_parts => vec![String::new()],
        Some(bytes) => bytes.chunks(WIDTH).map(|chunk| Hex(chunk).to_string()).collect(),
    };
    let mut chunks = chunks.into_iter();
    let width = WIDTH.saturating_mul(2);
    // Writing into a String cannot fail.
    let _ = write!(text, "{:<width$}  {}", chunks.next().unwrap_or_default(), Escaped(&part.path));
    if !part.says.is_empty() {
        text.add(" = ").add(&part.says);
    }
    out.add(text.trim_end()).add("\n");
    for chunk in chunks {
        let text = format!("    {:14}  {chunk}", "");
        out.add(&paint.text(Tone::Quiet, text)).add("\n");
    }
}

fn objects(parts: &[Part<'_>], out: &mut String) {
    out.push('[');
    for (n, part) in parts.iter().enumerate() {
        add_string(out.add(if n == 0 { "{\"path\":" } else { ",{\"path\":" }), &part.path);
        out.add(",\"position\":").number(part.position).add(",\"length\":").number(part.length);
        match part.bytes {
            // The subfields carry the bytes and are redacted individually.
            _ if part.has_parts => out.add(",\"hex\":null}"),
            Some(bytes) => out.add(",\"hex\":\"").add(&Hex(bytes).to_string()).add("\"}"),
            None => out.add(",\"hex\":\"").add(REDACTED).add("\"}"),
        };
    }
    out.push(']');
}
