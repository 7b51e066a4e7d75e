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

use crate::image::State;
use crate::model::{Fields, Value};
use crate::record_text::bytes::{Part, record};
use crate::record_text::secrecy::REDACTED;
use crate::source::RecordRef;
use crate::text::{counted, display_width, escape};
use crate::tree::Secrets;
use crate::tui::file_name;
use crate::tui::fit::cut_start;
use crate::tui::keys::{Command, moved};
use crate::tui::list::List;
use crate::tui::pen::Canvas;
use crate::tui::theme;
use ratatui::style::Modifier;
use std::ops::Range;

/// Bytes per line; the first that fits is used.
const WIDTHS: [usize; 3] = [16, 8, 4];

const GAP: usize = 2;

/// Larger records are not decoded, to keep the browser responsive.
const LARGEST: u32 = 1 << 18;

/// How an area is shared.
#[derive(Clone, Copy, Debug, Default)]
struct Shape {
    /// Bytes in a line.
    each: usize,
    /// Lines of bytes.
    rows: usize,
    /// Lines of fields.
    fields: usize,
}

#[derive(Clone, Debug)]
struct Field {
    /// Whether it is one of the record rather than of its frame.
    is_data: bool,
    /// Escaped, as is what it says.
    name: String,
    says: String,
    /// Its bytes, counted from the first one of the record.
    span: Range<usize>,
    has_parts: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Bytes {
    at: RecordRef,
    /// How many there are and where, escaped.
    place: String,
    /// The byte of the file, or of the decompressed records, that it begins with.
    start: u64,
    /// None for those of a secret.
    bytes: Vec<Option<u8>>,
    fields: Vec<Field>,
    /// The selected field.
    list: List,
    /// The selected byte, which is one of that field.
    cursor: usize,
    /// The first line of bytes on the screen.
    top: usize,
    shape: Shape,
}

impl Bytes {
    /// Those of the record at a handle; none when it cannot be read.
    pub(super) fn of(state: &State, at: RecordRef, secrets: Secrets) -> Option<Self> {
        let log = state.image().log();
        let (batch, found) = (log.batch_of(at)?, log.record(at)?);
        if found.length() > LARGEST {
            return None;
        }
        let parts = record(&batch, &found, secrets == Secrets::Revealed);
        let start = at.position().0;
        let mut bytes: Vec<Option<u8>> = batch.bytes_of(&found).iter().copied().map(Some).collect();
        let mut fields = Vec::with_capacity(parts.len());
        for part in parts {
            let from = usize::try_from(part.position.saturating_sub(start)).unwrap_or(usize::MAX);
            let span = from..from.saturating_add(part.length);
            let is_secret = part.bytes.is_none();
            if is_secret && let Some(bytes) = bytes.get_mut(span.clone()) {
                bytes.fill(None);
            }
            let name = part.path.strip_prefix("data.");
            fields.push(Field {
                is_data: name.is_some(),
                name: escape(name.unwrap_or(&part.path)).into_owned(),
                says: if is_secret { REDACTED.to_owned() } else { part.says },
                span,
                has_parts: part.has_parts,
            });
        }
        let length = counted(bytes.len() as u64, "byte", "bytes");
        let file = escape(&file_name(batch.file().path())).into_owned();
        let place = match batch.is_inflated() {
            true => {
                format!("{length} at byte {start} of the decompressed batch at byte {} of {file}", batch.position())
            }
            false => format!("{length} at byte {start} of {file}"),
        };
        let mut pane =
            Self { at, place, start, bytes, fields, list: List::default(), cursor: 0, top: 0, shape: Shape::default() };
        // Start at the payload, not the frame.
        let first = pane.fields.iter().position(|field| field.is_data);
        pane.list.fit(pane.fields.len(), 0);
        pane.list.begin_at(first.unwrap_or(0));
        pane.select(pane.list.cursor());
        Some(pane)
    }

    pub(super) fn record(&self) -> RecordRef {
        self.at
    }

    /// What the fields of a record say, without its frame.
    pub(super) fn facts(state: &State, at: RecordRef, secrets: Secrets) -> Option<Fields> {
        let log = state.image().log();
        let length = log.record(at)?.length();
        if length > LARGEST {
            return Some(Fields::new().with("bytes", Value::Size(length.into())));
        }
        let parts = record(&log.batch_of(at)?, &log.record(at)?, secrets == Secrets::Revealed);
        let mut facts = Fields::new();
        let says = |part: &Part<'_>| !part.has_parts && !part.path.ends_with("(count)");
        for part in parts.into_iter().filter(says) {
            let Some(name) = part.path.strip_prefix("data.") else {
                continue;
            };
            match part.bytes {
                None => facts.add(name.to_owned(), REDACTED),
                Some(_) if part.says.is_empty() => {}
                Some(_) => facts.add(name.to_owned(), part.says),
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
        let inside = |field: &Field| !field.has_parts && field.span.contains(&self.cursor);
        if let Some(field) = self.fields.iter().position(inside) {
            self.list.select(field);
        }
    }

    /// Handles a command. Returns whether it was used.
    pub(super) fn act(&mut self, command: Command, height: usize) -> bool {
        match command {
            Command::Left if self.cursor == 0 => return false,
            Command::Left => self.select_byte(self.cursor.saturating_sub(1)),
            Command::Right => self.select_byte(self.cursor.saturating_add(1)),
            _ => match moved(command, height / 2) {
                Some(by) => self.select(self.list.cursor().saturating_add_signed(by)),
                None => return false,
            },
        }
        true
    }

    /// A click on a field or on a byte.
    pub(super) fn click(&mut self, (column, line): (usize, usize)) {
        if (1..=self.shape.fields).contains(&line) {
            if self.list.select_line(line.saturating_sub(1)) {
                self.select(self.list.cursor());
            }
            return;
        }
        let row = line.checked_sub(self.shape.fields.saturating_add(2));
        let inside = column.checked_sub(self.digits().saturating_add(GAP));
        let place = inside.and_then(|x| x.checked_div(3));
        if let (Some(place), Some(row)) = (place.filter(|at| *at < self.shape.each), row) {
            let row = self.top.saturating_add(row);
            self.select_byte(row.saturating_mul(self.shape.each).saturating_add(place));
        }
    }

    /// Digits of the greatest position.
    fn digits(&self) -> usize {
        let end = self.start.saturating_add(self.bytes.len() as u64);
        end.to_string().len()
    }

    /// Shares an area among fields and bytes, and brings what is selected into both.
    pub(super) fn fit(&mut self, (width, height): (usize, usize)) {
        let needs = |each: &usize| {
            let hex = each.saturating_mul(3);
            self.digits().saturating_add(GAP).saturating_add(hex) <= width.saturating_add(1)
        };
        let each = WIDTHS.into_iter().find(needs).unwrap_or(1);
        let all = self.bytes.len().div_ceil(each);
        // Two lines say what follows.
        let room = height.saturating_sub(2);
        let left = room.saturating_sub(self.fields.len());
        let rows = all.min(left.max(room / 2)).max(1);
        self.shape = Shape { each, rows, fields: room.saturating_sub(rows) };
        self.list.fit(self.fields.len(), self.shape.fields);
        let row = self.cursor.checked_div(each).unwrap_or(0);
        let lowest = row.saturating_sub(rows.saturating_sub(1));
        self.top = self.top.clamp(lowest, row).min(all.saturating_sub(rows));
    }

    pub(super) fn draw(&self, canvas: &mut Canvas<'_>) {
        let (dim, text) = (theme::DIM, theme::TEXT);
        canvas.line(0).write(&self.place, dim);
        self.draw_fields(canvas);
        let line = self.shape.fields.saturating_add(1);
        let selected = self.fields.get(self.list.cursor());
        let span = selected.map_or(0..0, |field| field.span.clone());
        let from = self.start.saturating_add(span.start as u64);
        let length = counted(span.len() as u64, "byte", "bytes");
        let mut pen = canvas.line(line);
        pen.write(&format!("── {length} at {from} "), dim);
        let rest = pen.left();
        pen.write(&"─".repeat(rest), dim);
        let lit = theme::selection(theme::Status::Plain, canvas.focus);
        let digits = self.digits();
        let rows = self.bytes.chunks(self.shape.each).enumerate();
        for (line, (row, bytes)) in (line.saturating_add(1)..).zip(rows.skip(self.top)).take(self.shape.rows) {
            let first = row.saturating_mul(self.shape.each);
            let mut pen = canvas.line(line);
            let position = self.start.saturating_add(first as u64).to_string();
            pen.write_cell(&position, digits, true, dim);
            pen.skip(GAP);
            for (at, byte) in (first..).zip(bytes) {
                let mut style = if span.contains(&at) { lit } else { text };
                if at == self.cursor {
                    style = style.add_modifier(Modifier::BOLD | Modifier::UNDERLINED);
                }
                let hex = byte.map_or("**".to_owned(), |byte| format!("{byte:02x}"));
                pen.write(&hex, style);
                // The gap belongs to the field when the next byte does.
                let next = at.saturating_add(1);
                let joined = span.contains(&at) && span.contains(&next) && next < first.saturating_add(bytes.len());
                pen.write(" ", if joined { lit } else { text });
            }
            let missing = self.shape.each.saturating_sub(bytes.len());
            pen.skip(missing.saturating_mul(3).saturating_add(1));
            if pen.left() >= bytes.len() {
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
            all.skip(self.list.top()).take(self.shape.fields)
        };
        let widest = shown().map(|(_, field)| display_width(&field.name)).max();
        let most = usize::from(canvas.area.width) / 2;
        let width = widest.unwrap_or(0).min(most);
        for (line, (at, field)) in (1..).zip(shown()) {
            let mut pen = canvas.line(line);
            // Keep the end of a long name.
            pen.write_cell(&cut_start(&field.name, width), width, false, label);
            pen.skip(GAP);
            pen.write(&field.says, text);
            if at == self.list.cursor() {
                canvas.select(line);
            }
        }
    }
}
