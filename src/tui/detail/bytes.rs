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

use crate::base::text::{counted, display_width, escape, truncate_start};
use crate::image::State;
use crate::log::file_name;
use crate::model::{Fields, Value};
use crate::query::tree::Secrets;
use crate::render::records::byte_fields::{ByteField, record_fields};
use crate::render::records::redaction::REDACTED;
use crate::source::RecordRef;
use crate::tui::keymap::{Command, line_delta};
use crate::tui::theme;
use crate::tui::widgets::canvas::Canvas;
use crate::tui::widgets::cursor::ListCursor;
use ratatui::style::Modifier;
use std::ops::Range;

/// Bytes per line; the first that fits is used.
const BYTES_PER_LINE_OPTIONS: [usize; 3] = [16, 8, 4];

const COLUMN_GAP: usize = 2;

/// Larger records are not decoded, to keep the browser responsive.
const MAX_DECODED_RECORD_SIZE: u32 = 1 << 18;

#[derive(Clone, Debug)]
struct DecodedField {
    /// Escaped, as is the value.
    name: String,
    value: String,
    /// Its bytes, counted from the first one of the record.
    span: Range<usize>,
    has_children: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct HexView {
    /// How many there are and where, escaped.
    location_text: String,
    /// The byte of the file, or of the decompressed records, that it begins with.
    record_position: u64,
    /// None for those of a secret.
    masked_bytes: Vec<Option<u8>>,
    fields: Vec<DecodedField>,
    /// The selected field.
    field_cursor: ListCursor,
    /// The selected byte, which is one of that field.
    selected_byte: usize,
    /// The first line of bytes on the screen.
    top_byte_line: usize,
    /// Bytes in a line.
    bytes_per_line: usize,
    /// Lines of bytes.
    byte_lines: usize,
    /// Lines of fields.
    field_lines: usize,
}

impl HexView {
    /// Those of the record at a handle; none when it cannot be read.
    pub(super) fn load(state: &State, record_ref: RecordRef, secrets: Secrets) -> Option<Self> {
        let log = state.image().log();
        let batch = log.batch_of_record(record_ref)?;
        let found = log.record(record_ref)?;
        if found.length > MAX_DECODED_RECORD_SIZE {
            return None;
        }
        let parts = record_fields(&batch, &found, secrets == Secrets::Revealed);
        let record_position = record_ref.position().0;
        let mut masked_bytes: Vec<Option<u8>> =
            batch.record_bytes(&found).iter().copied().map(Some).collect();
        // Start at the payload, not the frame.
        let first = parts.iter().position(|part| part.field_path.starts_with("data.")).unwrap_or(0);
        let mut fields = Vec::with_capacity(parts.len());
        for part in parts {
            let from = usize::try_from(part.position.saturating_sub(record_position))
                .unwrap_or(usize::MAX);
            let span = from..from.saturating_add(part.length);
            let is_secret = part.unredacted_bytes.is_none();
            if is_secret && let Some(bytes) = masked_bytes.get_mut(span.clone()) {
                bytes.fill(None);
            }

            fields.push(DecodedField {
                name: escape(part.field_path.trim_prefix("data.")).into_owned(),
                value: if is_secret { REDACTED.to_owned() } else { part.value_text },
                span,
                has_children: part.has_children,
            });
        }
        let length = counted(masked_bytes.len() as u64, "byte", "bytes");
        let file = escape(&file_name(&batch.file.path)).into_owned();
        let inside = batch
            .is_decompressed()
            .then(|| format!(" of the decompressed batch at byte {}", batch.position()));
        let location_text =
            format!("{length} at byte {record_position}{} of {file}", inside.unwrap_or_default());
        let mut view =
            Self { location_text, record_position, masked_bytes, fields, ..Self::default() };
        view.field_cursor.resize(view.fields.len(), 0);
        view.field_cursor.select_at_top(first);
        view.select_field(first);
        Some(view)
    }

    fn select_field(&mut self, field: usize) {
        self.field_cursor.select(field);
        let selected = self.fields.get(self.field_cursor.cursor());
        self.selected_byte = selected.map_or(0, |field| field.span.start);
    }

    /// Goes to a byte, and with it to the field that it belongs to.
    fn select_byte(&mut self, byte: usize) {
        self.selected_byte = byte.min(self.masked_bytes.len().saturating_sub(1));
        let inside =
            |field: &DecodedField| !field.has_children && field.span.contains(&self.selected_byte);
        if let Some(field) = self.fields.iter().position(inside) {
            self.field_cursor.select(field);
        }
    }

    pub(super) fn try_handle(&mut self, command: Command, height: usize) -> bool {
        match command {
            Command::Left if self.selected_byte == 0 => return false,
            Command::Left => self.select_byte(self.selected_byte - 1),
            Command::Right => self.select_byte(self.selected_byte + 1),
            _ => match line_delta(command, height / 2) {
                Some(by) => self.select_field(self.field_cursor.cursor().saturating_add_signed(by)),
                None => return false,
            },
        }
        true
    }

    /// A click on a field or on a byte.
    pub(super) fn click(&mut self, (column, line): (usize, usize)) {
        let Self { bytes_per_line, field_lines, .. } = *self;
        if (1..=field_lines).contains(&line) && self.field_cursor.try_select_screen_line(line - 1) {
            self.select_field(self.field_cursor.cursor());
        }
        let byte = column
            .checked_sub(self.position_digits() + COLUMN_GAP)
            .map(|x| x / 3)
            .filter(|byte| *byte < bytes_per_line);
        if let (Some(byte), Some(row)) = (byte, line.checked_sub(field_lines + 2)) {
            self.select_byte((self.top_byte_line + row) * bytes_per_line + byte);
        }
    }

    /// Digits of the greatest position.
    fn position_digits(&self) -> usize {
        (self.record_position + self.masked_bytes.len() as u64).to_string().len()
    }

    /// Shares an area among fields and bytes, and brings what is selected into both.
    pub(super) fn fit(&mut self, (width, height): (usize, usize)) {
        let fits = |count: &usize| self.position_digits() + COLUMN_GAP + count * 3 <= width + 1;
        let bytes_per_line = BYTES_PER_LINE_OPTIONS.into_iter().find(fits).unwrap_or(1);
        let all = self.masked_bytes.len().div_ceil(bytes_per_line);
        // Two lines are headings.
        let room = height.saturating_sub(2);
        let left = room.saturating_sub(self.fields.len());
        let rows = all.min(left.max(room / 2)).max(1);
        self.bytes_per_line = bytes_per_line;
        self.byte_lines = rows;
        self.field_lines = room.saturating_sub(rows);
        self.field_cursor.resize(self.fields.len(), self.field_lines);
        let row = self.selected_byte / bytes_per_line;
        let lowest = row.saturating_sub(rows - 1);
        self.top_byte_line = self.top_byte_line.clamp(lowest, row).min(all.saturating_sub(rows));
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let Self { bytes_per_line, byte_lines: rows, field_lines, .. } = *self;
        canvas.line_writer(0).write(&self.location_text, theme::DIM);
        self.draw_fields(canvas);
        let span =
            self.fields.get(self.field_cursor.cursor()).map_or(0..0, |field| field.span.clone());
        let length = counted(span.len() as u64, "byte", "bytes");
        let from = self.record_position.saturating_add(span.start as u64);
        let mut writer = canvas.line_writer(field_lines + 1);
        writer.write(&format!("── {length} at {from} "), theme::DIM);
        writer.write(&"─".repeat(writer.remaining_width()), theme::DIM);
        let highlight = theme::selection_style(canvas.focus);
        let style = |is_selected: bool| if is_selected { highlight } else { theme::TEXT };
        for (row, bytes) in
            self.masked_bytes.chunks(bytes_per_line).enumerate().skip(self.top_byte_line).take(rows)
        {
            let indexes = row * bytes_per_line..row * bytes_per_line + bytes.len();
            let mut writer = canvas.line_writer(field_lines + 2 + row - self.top_byte_line);
            writer.write(
                &format!(
                    "{:>1$}  ",
                    self.record_position + indexes.start as u64,
                    self.position_digits()
                ),
                theme::DIM,
            );
            for (index, byte) in indexes.clone().zip(bytes) {
                let cursor = if index == self.selected_byte {
                    Modifier::BOLD | Modifier::UNDERLINED
                } else {
                    Modifier::empty()
                };
                let hex = byte.map_or("**".to_owned(), |byte| format!("{byte:02x}"));
                writer.write(&hex, style(span.contains(&index)).add_modifier(cursor));
                // The gap belongs to the field when the next byte does.
                writer.write(
                    " ",
                    style(span.contains(&index) && index + 1 < span.end.min(indexes.end)),
                );
            }
            writer.skip((bytes_per_line - bytes.len()) * 3 + 1);
            let letter = |byte: &Option<u8>| match byte {
                Some(byte @ 0x20..0x7f) => char::from(*byte),
                Some(_) => '.',
                None => '*',
            };
            if writer.remaining_width() >= bytes.len() {
                writer.write(&bytes.iter().map(letter).collect::<String>(), theme::DIM);
            }
        }
    }

    fn draw_fields(&self, canvas: &mut Canvas<'_>) {
        let shown =
            self.fields.iter().enumerate().skip(self.field_cursor.top()).take(self.field_lines);
        let widest = shown.clone().map(|(_, field)| display_width(&field.name)).max();
        let width = widest.unwrap_or(0).min(usize::from(canvas.area.width) / 2);
        for (line, (index, field)) in (1..).zip(shown) {
            let mut writer = canvas.line_writer(line);
            // Keep the end of a long name.
            writer.write_cell(&truncate_start(&field.name, width), width + COLUMN_GAP, theme::DIM);
            writer.write(&field.value, theme::TEXT);
            if index == self.field_cursor.cursor() {
                canvas.highlight_line(line);
            }
        }
    }
}

/// The fields of a record, without its frame.
pub(super) fn decode_fields(
    state: &State,
    record_ref: RecordRef,
    secrets: Secrets,
) -> Option<Fields> {
    let log = state.image().log();
    let record = log.record(record_ref)?;
    if record.length > MAX_DECODED_RECORD_SIZE {
        return Some(Fields::new().with("bytes", Value::Size(record.length.into())));
    }
    let parts =
        record_fields(&log.batch_of_record(record_ref)?, &record, secrets == Secrets::Revealed);
    let mut facts = Fields::new();
    let is_leaf =
        |part: &ByteField<'_>| !part.has_children && !part.field_path.ends_with("(count)");
    for part in parts.into_iter().filter(is_leaf) {
        let Some(name) = part.field_path.strip_prefix("data.") else {
            continue;
        };
        match part.unredacted_bytes {
            None => facts.add(name.to_owned(), REDACTED),
            Some(_) if part.value_text.is_empty() => {}
            Some(_) => facts.add(name.to_owned(), part.value_text),
        }
    }
    Some(facts)
}
