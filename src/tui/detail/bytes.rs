//! A hex view of a record next to its fields, with linked selection.
//!
//! ```text
//! 49 bytes at byte 4711 of 00000000000000000000.log
//! partitionId         3
//! topicId             Kw2VS5wuTUquOQK7Rq2PBQ
//! leader              2
//! ── 4749, 4 bytes ────────────
//! 4735  be 12 1a 04 01 04 00 00
//! 4743  00 02 00 00 00 03 00 00  …
//! ```

use crate::base::text::{counted, display_width, escape};
use crate::image::State;
use crate::model::{Fields, Value};
use crate::query::tree::Secrets;
use crate::render::records::byte_fields::{ByteField, record_fields};
use crate::render::records::redaction::REDACTED;
use crate::source::RecordRef;
use crate::tui::keys::{Command, line_delta};
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use crate::tui::widgets::truncate::truncate_start;
use crate::tui::{file_name, theme};
use ratatui::style::Modifier;
use std::ops::Range;

/// Bytes per line; the first that fits is used.
const BYTES_PER_LINE: [usize; 3] = [16, 8, 4];

const GAP: usize = 2;

/// Larger records are not decoded, to keep the browser responsive.
const MAX_RECORD_BYTES: u32 = 1 << 18;

/// How an area is shared.
#[derive(Clone, Copy, Debug, Default)]
struct HexLayout {
    /// Bytes in a line.
    bytes_per_line: usize,
    /// Lines of bytes.
    rows: usize,
    /// Lines of fields.
    fields: usize,
}

#[derive(Clone, Debug)]
struct DecodedField {
    /// Whether it is one of the record rather than of its frame.
    is_data: bool,
    /// Escaped, as is what it says.
    name: String,
    value: String,
    /// Its bytes, counted from the first one of the record.
    span: Range<usize>,
    has_parts: bool,
}

#[derive(Clone, Debug)]
pub(super) struct HexView {
    record_ref: RecordRef,
    /// How many there are and where, escaped.
    location: String,
    /// The byte of the file, or of the decompressed records, that it begins with.
    start: u64,
    /// None for those of a secret.
    bytes: Vec<Option<u8>>,
    fields: Vec<DecodedField>,
    /// The selected field.
    list: ListCursor,
    /// The selected byte, which is one of that field.
    cursor: usize,
    /// The first line of bytes on the screen.
    top: usize,
    layout: HexLayout,
}

impl HexView {
    /// Those of the record at a handle; none when it cannot be read.
    pub(super) fn load(state: &State, record_ref: RecordRef, secrets: Secrets) -> Option<Self> {
        let log = state.image().log();
        let (batch, found) = (log.record_batch(record_ref)?, log.record(record_ref)?);
        if found.length() > MAX_RECORD_BYTES {
            return None;
        }
        let parts = record_fields(&batch, &found, secrets == Secrets::Revealed);
        let start = record_ref.position().0;
        let mut bytes: Vec<Option<u8>> = batch.record_bytes(&found).iter().copied().map(Some).collect();
        let mut fields = Vec::with_capacity(parts.len());
        for part in parts {
            let from = usize::try_from(part.position.saturating_sub(start)).unwrap_or(usize::MAX);
            let span = from..from.saturating_add(part.length);
            let is_secret = part.bytes.is_none();
            if is_secret && let Some(bytes) = bytes.get_mut(span.clone()) {
                bytes.fill(None);
            }
            let name = part.path.strip_prefix("data.");
            fields.push(DecodedField {
                is_data: name.is_some(),
                name: escape(name.unwrap_or(&part.path)).into_owned(),
                value: if is_secret { REDACTED.to_owned() } else { part.text },
                span,
                has_parts: part.has_children,
            });
        }
        let length = counted(bytes.len() as u64, "byte", "bytes");
        let file = escape(&file_name(batch.file().path())).into_owned();
        let location = match batch.is_decompressed() {
            true => {
                format!("{length} at byte {start} of the decompressed batch at byte {} of {file}", batch.position())
            }
            false => format!("{length} at byte {start} of {file}"),
        };
        let mut pane = Self {
            record_ref,
            location,
            start,
            bytes,
            fields,
            list: ListCursor::default(),
            cursor: 0,
            top: 0,
            layout: HexLayout::default(),
        };
        // Start at the payload, not the frame.
        let first = pane.fields.iter().position(|field| field.is_data);
        pane.list.fit(pane.fields.len(), 0);
        pane.list.begin_at(first.unwrap_or(0));
        pane.select(pane.list.cursor());
        Some(pane)
    }

    pub(super) fn record(&self) -> RecordRef {
        self.record_ref
    }

    /// What the fields of a record say, without its frame.
    pub(super) fn decode_fields(state: &State, record_ref: RecordRef, secrets: Secrets) -> Option<Fields> {
        let log = state.image().log();
        let length = log.record(record_ref)?.length();
        if length > MAX_RECORD_BYTES {
            return Some(Fields::new().with("bytes", Value::Size(length.into())));
        }
        let parts =
            record_fields(&log.record_batch(record_ref)?, &log.record(record_ref)?, secrets == Secrets::Revealed);
        let mut facts = Fields::new();
        let is_leaf = |part: &ByteField<'_>| !part.has_children && !part.path.ends_with("(count)");
        for part in parts.into_iter().filter(is_leaf) {
            let Some(name) = part.path.strip_prefix("data.") else {
                continue;
            };
            match part.bytes {
                None => facts.add(name.to_owned(), REDACTED),
                Some(_) if part.text.is_empty() => {}
                Some(_) => facts.add(name.to_owned(), part.text),
            }
        }
        Some(facts)
    }

    fn select(&mut self, field: usize) {
        self.list.select(field);
        let selected = self.fields.get(self.list.cursor());
        self.cursor = selected.map_or(0, |field| field.span.start);
    }

    /// Goes to a byte, and with it to the field that it belongs to.
    fn select_byte(&mut self, byte: usize) {
        self.cursor = byte.min(self.bytes.len().saturating_sub(1));
        let inside = |field: &DecodedField| !field.has_parts && field.span.contains(&self.cursor);
        if let Some(field) = self.fields.iter().position(inside) {
            self.list.select(field);
        }
    }

    /// Handles a command. Returns whether it was used.
    pub(super) fn handle(&mut self, command: Command, height: usize) -> bool {
        match command {
            Command::Left if self.cursor == 0 => return false,
            Command::Left => self.select_byte(self.cursor.saturating_sub(1)),
            Command::Right => self.select_byte(self.cursor.saturating_add(1)),
            _ => match line_delta(command, height / 2) {
                Some(by) => self.select(self.list.cursor().saturating_add_signed(by)),
                None => return false,
            },
        }
        true
    }

    /// A click on a field or on a byte.
    pub(super) fn click(&mut self, (column, line): (usize, usize)) {
        if (1..=self.layout.fields).contains(&line) {
            if self.list.select_line(line.saturating_sub(1)) {
                self.select(self.list.cursor());
            }
            return;
        }
        let row = line.checked_sub(self.layout.fields.saturating_add(2));
        let inside = column.checked_sub(self.digits().saturating_add(GAP));
        let byte_column = inside.and_then(|x| x.checked_div(3));
        if let (Some(location), Some(row)) = (byte_column.filter(|index| *index < self.layout.bytes_per_line), row) {
            let row = self.top.saturating_add(row);
            self.select_byte(row.saturating_mul(self.layout.bytes_per_line).saturating_add(location));
        }
    }

    /// Digits of the greatest position.
    fn digits(&self) -> usize {
        let end = self.start.saturating_add(self.bytes.len() as u64);
        end.to_string().len()
    }

    /// Shares an area among fields and bytes, and brings what is selected into both.
    pub(super) fn fit(&mut self, (width, height): (usize, usize)) {
        let needs = |bytes_per_line: &usize| {
            let hex = bytes_per_line.saturating_mul(3);
            self.digits().saturating_add(GAP).saturating_add(hex) <= width.saturating_add(1)
        };
        let bytes_per_line = BYTES_PER_LINE.into_iter().find(needs).unwrap_or(1);
        let all = self.bytes.len().div_ceil(bytes_per_line);
        // Two lines say what follows.
        let room = height.saturating_sub(2);
        let left = room.saturating_sub(self.fields.len());
        let rows = all.min(left.max(room / 2)).max(1);
        self.layout = HexLayout { bytes_per_line, rows, fields: room.saturating_sub(rows) };
        self.list.fit(self.fields.len(), self.layout.fields);
        let row = self.cursor.checked_div(bytes_per_line).unwrap_or(0);
        let lowest = row.saturating_sub(rows.saturating_sub(1));
        self.top = self.top.clamp(lowest, row).min(all.saturating_sub(rows));
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let (dim, text) = (theme::DIM, theme::TEXT);
        canvas.line(0).write(&self.location, dim);
        self.draw_fields(canvas);
        let line = self.layout.fields.saturating_add(1);
        let selected = self.fields.get(self.list.cursor());
        let span = selected.map_or(0..0, |field| field.span.clone());
        let from = self.start.saturating_add(span.start as u64);
        let length = counted(span.len() as u64, "byte", "bytes");
        let mut pen = canvas.line(line);
        pen.write(&format!("── {length} at {from} "), dim);
        let rest = pen.remaining();
        pen.write(&"─".repeat(rest), dim);
        let highlight = theme::selection(theme::Status::Plain, canvas.focus);
        let digits = self.digits();
        let rows = self.bytes.chunks(self.layout.bytes_per_line).enumerate();
        for (line, (row, bytes)) in (line.saturating_add(1)..).zip(rows.skip(self.top)).take(self.layout.rows) {
            let first = row.saturating_mul(self.layout.bytes_per_line);
            let mut pen = canvas.line(line);
            let position = self.start.saturating_add(first as u64).to_string();
            pen.write_cell(&position, digits, true, dim);
            pen.skip(GAP);
            for (index, byte) in (first..).zip(bytes) {
                let mut style = if span.contains(&index) { highlight } else { text };
                if index == self.cursor {
                    style = style.add_modifier(Modifier::BOLD | Modifier::UNDERLINED);
                }
                let hex = byte.map_or("**".to_owned(), |byte| format!("{byte:02x}"));
                pen.write(&hex, style);
                // The gap belongs to the field when the next byte does.
                let next = index.saturating_add(1);
                let joined = span.contains(&index) && span.contains(&next) && next < first.saturating_add(bytes.len());
                pen.write(" ", if joined { highlight } else { text });
            }
            let missing = self.layout.bytes_per_line.saturating_sub(bytes.len());
            pen.skip(missing.saturating_mul(3).saturating_add(1));
            if pen.remaining() >= bytes.len() {
                let letter = |byte: &Option<u8>| match byte {
                    Some(byte @ 0x20..0x7f) => char::from(*byte),
                    Some(_) => '.',
                    None => '*',
                };
                let letters: String = bytes.iter().map(letter).collect();
                pen.write(&letters, dim);
            }
        }
    }

    fn draw_fields(&self, canvas: &mut Canvas<'_>) {
        let (label, text) = (theme::DIM, theme::TEXT);
        let shown = || {
            let all = self.fields.iter().enumerate();
            all.skip(self.list.top()).take(self.layout.fields)
        };
        let widest = shown().map(|(_, field)| display_width(&field.name)).max();
        let max_width = usize::from(canvas.area.width) / 2;
        let width = widest.unwrap_or(0).min(max_width);
        for (line, (index, field)) in (1..).zip(shown()) {
            let mut pen = canvas.line(line);
            // Keep the end of a long name.
            pen.write_cell(&truncate_start(&field.name, width), width, false, label);
            pen.skip(GAP);
            pen.write(&field.value, text);
            if index == self.list.cursor() {
                canvas.select(line);
            }
        }
    }
}
