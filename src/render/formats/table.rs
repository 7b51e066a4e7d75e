//! Prints rows as text, CSV or JSON. Values are written directly into output buffers, in parallel.

use super::caveats::Caveats;
use super::color::Colorizer;
use super::csv::quote_csv_cell;
use super::json::JSON_OUTPUT_VERSION;
use super::parallel::{CHUNK_BYTES, format_chunks_in_parallel, new_chunk_buffer};
use super::rows::RowFormat;
use crate::base::text::{Append as _, display_width, truncate_end, truncate_middle};
use crate::export::tables::CellWriter;
use crate::model::{Column, FieldType, ValueFormat, ValueSink, ValueWriter};
use crate::render::Tone;
use rayon::prelude::*;
use std::io::{self, Write};
use std::ops::Range;

/// Limits, in rows and bytes, on a batch of text rows that share column widths.
const MAX_ROWS_ALIGNED_TOGETHER: usize = 1 << 14;
const MAX_BYTES_ALIGNED_TOGETHER: usize = 2 << 20;
/// The width below which a column is not shrunk on a narrow terminal.
const MIN_COLUMN_WIDTH: usize = 8;
const COLUMN_GAP: usize = 2;

/// Whether a field holds the name of a topic, principal or other resource. If such a name is too
/// long, it loses its middle.
pub(crate) fn is_name_column(field: &str) -> bool {
    ["name", "topic", "resource", "resourceName", "principal", "user", "owner"].contains(&field)
}

/// The format and columns of a table to print.
pub(crate) struct TableWriter<'s> {
    /// What text is truncated to; `None` for a file or a pipe.
    pub(crate) screen_width: Option<usize>,
    pub(crate) paint: Colorizer,
    pub(crate) format: RowFormat,
    /// For a JSON document, the value of `kind` and the key of the row array.
    pub(crate) json_kind_and_key: [&'static str; 2],
    /// Only a JSON document has a place for them.
    pub(crate) caveats: Caveats<'s>,
    pub(crate) columns: &'s [Column],
    pub(crate) reveal: bool,
}

/// A buffer of consecutive formatted rows.
pub(crate) struct RowBuffer<'s> {
    table: &'s TableWriter<'s>,
    text: String,
    /// For a text table, the end position of each cell in `text`.
    cell_ends: Vec<usize>,
    column: usize,
    /// The rows that are not written yet.
    remaining_rows: Range<usize>,
}

/// A position between two cells of a buffer.
#[derive(Clone, Copy, Default)]
pub(crate) struct CellPosition {
    text_len: usize,
    cell_count: usize,
    column: usize,
}

impl RowBuffer<'_> {
    /// The next of `rows` to write, or `None` if the buffer is full.
    pub(crate) fn next_row<'r, T>(&mut self, rows: &'r [T]) -> Option<&'r T> {
        rows.get(self.next_row_index()?)
    }

    /// Appends a cell, and ends the row after its last column.
    #[inline(always)]
    pub(crate) fn push_cell(&mut self, write: impl FnOnce(&mut dyn ValueSink)) {
        let TableWriter { format, columns, reveal, .. } = *self.table;
        let Some(Column(name, kind)) = columns.get(self.column) else {
            return;
        };
        let is_first = self.column == 0;
        let is_last = self.column + 1 == columns.len();
        let from = self.text.len();
        if format == RowFormat::Csv {
            write(&mut ValueWriter::new(&mut self.text, ValueFormat::MachineReadable, reveal));
            if from == self.text.len() {
                // An empty line would not be read as a row.
                if is_first && is_last {
                    self.text.push_str("\"\"");
                }
            } else if !matches!(
                kind,
                FieldType::Number
                    | FieldType::Real
                    | FieldType::Size
                    | FieldType::Time
                    | FieldType::Bool
            ) {
                quote_csv_cell(&mut self.text, from, *kind);
            }
            self.text.push(if is_last { '\n' } else { ',' });
        } else if format == RowFormat::Text {
            write(&mut ValueWriter::new(&mut self.text, ValueFormat::Cell, reveal));
            self.cell_ends.push(self.text.len());
        } else {
            self.text.add(if is_first { "{\"" } else { ",\"" }).add(name).add("\":");
            write(&mut ValueWriter::new(&mut self.text, ValueFormat::Json, reveal));
            if is_last {
                self.text.push_str(if format == RowFormat::Json { "},\n" } else { "}\n" });
            }
        }
        self.column = if is_last { 0 } else { self.column + 1 };
    }

    /// Where the next cell will begin.
    pub(crate) fn position(&self) -> CellPosition {
        CellPosition {
            text_len: self.text.len(),
            cell_count: self.cell_ends.len(),
            column: self.column,
        }
    }

    /// Repeats cells of an earlier row, which must begin at the current column.
    #[inline]
    pub(crate) fn repeat_cells(&mut self, Range { start, end }: &Range<CellPosition>) {
        for cell in start.cell_count..end.cell_count {
            self.cell_ends.push(self.cell_ends[cell] - start.text_len + self.text.len());
        }
        self.text.extend_from_within(start.text_len..end.text_len);
        self.column = end.column;
    }

    fn cells(&self) -> Vec<&str> {
        let from = [0].into_iter().chain(self.cell_ends.iter().copied());
        from.zip(&self.cell_ends).map(|(from, &end)| &self.text[from..end]).collect()
    }
}

impl CellWriter for RowBuffer<'_> {
    #[inline]
    fn next_row_index(&mut self) -> Option<usize> {
        if self.text.len() < CHUNK_BYTES { self.remaining_rows.next() } else { None }
    }

    fn write_cell(&mut self, write: &dyn Fn(&mut dyn ValueSink)) {
        self.push_cell(write);
    }
}

impl TableWriter<'_> {
    /// Prints `row_count` rows. `write` adds the cells of the rows that [`RowBuffer::next_row`]
    /// gives it.
    pub(crate) fn print(
        &self,
        row_count: usize,
        write: &(dyn Fn(&mut RowBuffer<'_>) + Sync),
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let names: Vec<&str> = self.columns.iter().map(|Column(name, _)| *name).collect();
        let mut text =
            TextLayout { table: self, widths: names.iter().map(|name| name.len()).collect() };
        match self.format {
            RowFormat::Text | RowFormat::Jsonl => {}
            RowFormat::Csv => writeln!(out, "{}", names.join(","))?,
            RowFormat::Json => {
                let [kind, list] = self.json_kind_and_key;
                let gaps = serde_json::to_string(self.caveats.gaps)?;
                let contradictions = serde_json::to_string(self.caveats.contradictions)?;
                let damage = serde_json::to_string(self.caveats.damage)?;
                write!(
                    out,
                    "{{\"version\":{JSON_OUTPUT_VERSION},\"kind\":\"{kind}\",\"gaps\":{gaps},\
                     \"contradictions\":{contradictions},\"damage\":{damage},\"{list}\":["
                )?;
                writeln!(out, "{}", if row_count == 0 { "]}" } else { "" })?;
            }
        }
        let make = |range: Range<usize>| {
            let mut buffer = RowBuffer {
                table: self,
                text: new_chunk_buffer(&range),
                cell_ends: Vec::new(),
                column: 0,
                remaining_rows: range,
            };
            write(&mut buffer);
            let end = buffer.remaining_rows.start;
            (buffer, end)
        };
        let mut buffers = Vec::new();
        let mut from = 0;
        let mut bytes = 0;
        format_chunks_in_parallel(0..row_count, &make, &mut |mut buffer: RowBuffer<'_>, end| {
            if self.format != RowFormat::Text {
                if self.format == RowFormat::Json && end == row_count {
                    buffer.text.truncate(buffer.text.len().saturating_sub(",\n".len()));
                    buffer.text.push_str("\n]}\n");
                }
                return out.write_all(buffer.text.as_bytes());
            }
            bytes += buffer.text.len();
            buffers.push(buffer);
            if end < row_count
                && end - from < MAX_ROWS_ALIGNED_TOGETHER
                && bytes < MAX_BYTES_ALIGNED_TOGETHER
            {
                return Ok(());
            }
            text.print(&std::mem::take(&mut buffers), from == 0, out)?;
            from = end;
            bytes = 0;
            Ok(())
        })?;
        match self.format {
            RowFormat::Text if row_count == 0 => text.print(&[], true, out),
            _ => Ok(()),
        }
    }
}

/// Column widths for text output. They are based on the first rows and grow if later rows need more
/// space.
struct TextLayout<'s> {
    table: &'s TableWriter<'s>,
    widths: Vec<usize>,
}

impl TextLayout<'_> {
    fn widen_columns(&mut self, buffers: &[RowBuffer<'_>]) {
        let widest = |buffer: &RowBuffer<'_>| {
            let mut widths = self.widths.clone();
            for row in buffer.cells().chunks(widths.len().max(1)) {
                for (width, cell) in widths.iter_mut().zip(row) {
                    *width = (*width).max(cell_width(cell));
                }
            }
            widths
        };
        let wider =
            |a: Vec<usize>, b: Vec<usize>| a.into_iter().zip(b).map(|(a, b)| a.max(b)).collect();
        self.widths = buffers.par_iter().map(widest).reduce(|| self.widths.clone(), wider);
        if let Some(screen_width) = self.table.screen_width {
            self.shrink_to_screen(screen_width);
        }
    }

    /// Shrinks the widest non-numeric columns until the table fits.
    fn shrink_to_screen(&mut self, screen_width: usize) {
        let gaps = self.table.columns.len().saturating_sub(1) * COLUMN_GAP;
        let available = screen_width.saturating_sub(gaps);
        for width in &mut self.widths {
            *width = (*width).min(screen_width.max(MIN_COLUMN_WIDTH));
        }
        while self.widths.iter().sum::<usize>() > available {
            let shrinkable = self.widths.iter_mut().zip(self.table.columns);
            let widest = shrinkable
                .filter(|(width, Column(_, kind))| !kind.is_numeric() && **width > MIN_COLUMN_WIDTH)
                .max_by_key(|(width, _)| **width);
            let Some((width, _)) = widest else {
                break;
            };
            *width -= 1;
        }
    }

    /// Widens the columns as needed and prints the rows, after a header if `prints_header`.
    fn print(
        &mut self,
        buffers: &[RowBuffer<'_>],
        prints_header: bool,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        self.widen_columns(buffers);
        if prints_header {
            let names: Vec<&str> = self.table.columns.iter().map(|Column(name, _)| *name).collect();
            let mut head = String::new();
            self.append_row(&names, &mut head);
            writeln!(out, "{}", self.table.paint.colorize(Tone::Heading, head.trim_end()))?;
        }
        for lines in buffers.par_iter().map(|buffer| self.format_rows(buffer)).collect::<Vec<_>>() {
            out.write_all(lines.as_bytes())?;
        }
        Ok(())
    }

    fn format_rows(&self, buffer: &RowBuffer<'_>) -> String {
        let mut lines = String::new();
        for row in buffer.cells().chunks(self.table.columns.len().max(1)) {
            self.append_row(row, &mut lines);
        }
        lines
    }

    fn append_row(&self, cells: &[&str], line: &mut String) {
        let columns = self.widths.iter().zip(self.table.columns);
        for (n, (&cell, (&width, Column(name, kind)))) in cells.iter().zip(columns).enumerate() {
            let cell = match self.table.screen_width {
                Some(_) if is_name_column(name) => &truncate_middle(cell, width),
                Some(_) => &truncate_end(cell, width),
                None => cell,
            };
            let blanks = width.saturating_sub(cell_width(cell));
            let (before, after) = if kind.is_numeric() { (blanks, 0) } else { (0, blanks) };
            line.extend(std::iter::repeat_n(
                ' ',
                if n == 0 { before } else { before + COLUMN_GAP },
            ));
            line.push_str(cell);

            // One huge cell in the last column must not cost its width in every row.
            if n + 1 < cells.len() {
                line.extend(std::iter::repeat_n(' ', after));
            }
        }
        line.truncate(line.trim_end_matches(' ').len());
        line.push('\n');
    }
}

/// The display width of an escaped cell, with a fast path for ASCII.
fn cell_width(cell: &str) -> usize {
    if cell.is_ascii() { cell.len() } else { display_width(cell) }
}
