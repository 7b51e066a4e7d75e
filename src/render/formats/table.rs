//! Prints rows as text, CSV or JSON. Values are written directly into output buffers, in parallel.

use super::caveats::{Envelope, EnvelopeTail};
use super::color::Colorizer;
use super::csv::quote_csv_cell;
use super::fit::{COLUMN_GAP, Content, FittedColumn, choose_columns, dropped_columns, set_widths};
use super::parallel::{CHUNK_BYTES, format_chunks_in_parallel, new_chunk_buffer};
use super::rows::{RowFormat, RowWriter, end_document};
use crate::base::text::{Append as _, display_width};
use crate::export::tables::CellWriter;
use crate::model::{Column, FieldType, Kind, ValueFormat, ValueSink, ValueWriter};
use crate::render::{Tone, wrap_text};
use rayon::prelude::*;
use serde::Serialize;
use std::io::{self, Write};
use std::ops::Range;

/// Limits, in rows and bytes, on a batch of text rows that share column widths.
const MAX_ROWS_ALIGNED_TOGETHER: usize = 1 << 14;
const MAX_BYTES_ALIGNED_TOGETHER: usize = 2 << 20;

/// The format and columns of a table to print.
pub(crate) struct TableWriter<'s> {
    /// What text is truncated to; `None` for a file or a pipe.
    pub(crate) screen_width: Option<usize>,
    pub(crate) paint: Colorizer,
    pub(crate) format: RowFormat,
    /// For a JSON document, the value of `kind` and the key of the row array.
    pub(crate) json_kind_and_key: [&'static str; 2],
    /// Only a JSON document has a place for it.
    pub(crate) envelope: Option<&'s Envelope<'s>>,
    pub(crate) columns: &'s [Column<&'s str>],
    /// For the default columns of a kind: that kind, and the columns that a narrow terminal may
    /// drop, the least important first.
    pub(crate) optional_columns: Option<(Kind, &'s [&'static str])>,
    pub(crate) reveal: bool,
}

#[derive(Serialize)]
struct DocumentHeader<'s> {
    kind: &'static str,
    #[serde(flatten)]
    envelope: Option<Envelope<'s>>,
}

#[derive(Serialize)]
struct DocumentTail<T> {
    #[serde(flatten)]
    tail: T,
    #[serde(flatten)]
    envelope: Option<EnvelopeTail>,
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

    /// Adds a key to the row that has just ended. Only JSON has room for it.
    pub(crate) fn add_json_key(&mut self, name: &str, write: impl FnOnce(&mut dyn ValueSink)) {
        let end = match self.table.format {
            RowFormat::Json => "},\n",
            RowFormat::Jsonl => "}\n",
            RowFormat::Text | RowFormat::Csv => return,
        };
        self.text.truncate(self.text.len().saturating_sub(end.len()));
        self.text.add(",\"").add(name).add("\":");
        write(&mut ValueWriter::new(&mut self.text, ValueFormat::Json, self.table.reveal));
        self.text.push_str(end);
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
        let kind = self.optional_columns.map(|(kind, _)| kind);
        let mut progress = TableProgress::new(self.columns, kind);
        self.begin(out)?;
        self.write(&mut progress, row_count, write, out)?;
        self.end(progress, &(), out)
    }

    /// Prints what precedes the rows. Text gets its heading with the first rows.
    pub(super) fn begin(&self, out: &mut dyn Write) -> io::Result<()> {
        match self.format {
            RowFormat::Text | RowFormat::Jsonl => Ok(()),
            RowFormat::Csv => {
                let names: Vec<&str> = self.columns.iter().map(|Column(name, _)| *name).collect();
                writeln!(out, "{}", names.join(","))
            }
            RowFormat::Json => {
                let [kind, list] = self.json_kind_and_key;
                let head = DocumentHeader { kind, envelope: self.envelope.map(Envelope::head) };
                RowWriter::begin(RowFormat::Json, (&head, list), "", out).map(drop)
            }
        }
    }

    /// Prints some more rows, as in [`Self::print`].
    pub(super) fn write(
        &self,
        progress: &mut TableProgress<'_>,
        row_count: usize,
        write: &(dyn Fn(&mut RowBuffer<'_>) + Sync),
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let TableProgress { columns, has_rows } = progress;
        let mut text = TextLayout { table: self, columns };
        let make = |range: Range<usize>| {
            let mut buffer = RowBuffer {
                table: self,
                text: new_chunk_buffer(&range),
                cell_ends: Vec::with_capacity(range.len() * self.columns.len()),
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
                // The comma is printed with the next row, since the last one has none.
                if self.format == RowFormat::Json {
                    out.write_all(if *has_rows { b",\n" } else { b"\n" })?;
                    buffer.text.truncate(buffer.text.len().saturating_sub(",\n".len()));
                }
                *has_rows = true;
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
            text.print(&std::mem::take(&mut buffers), !*has_rows, out)?;
            *has_rows = true;
            from = end;
            bytes = 0;
            Ok(())
        })
    }

    /// Prints what follows the rows. A JSON document ends with the fields of `tail`.
    pub(super) fn end(
        &self,
        mut progress: TableProgress<'_>,
        tail: &impl Serialize,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        match self.format {
            RowFormat::Jsonl | RowFormat::Csv => Ok(()),
            RowFormat::Json => {
                if progress.has_rows {
                    writeln!(out)?;
                }
                let envelope = self.envelope.map(Envelope::tail);
                end_document(&DocumentTail { tail, envelope }, out)
            }
            RowFormat::Text => {
                let mut text = TextLayout { table: self, columns: &mut progress.columns };
                if !progress.has_rows {
                    text.print(&[], true, out)?;
                }
                text.print_dropped_columns(out)
            }
        }
    }
}

/// What a table that is printed in parts has to remember.
pub(super) struct TableProgress<'n> {
    /// The columns of text output. They are chosen by the first rows, and grow if later rows need
    /// more space.
    columns: Vec<FittedColumn<'n>>,
    has_rows: bool,
}

impl<'n> TableProgress<'n> {
    /// With a `kind`, a narrow table can use the short names of its columns.
    pub(super) fn new(named: &[Column<&'n str>], kind: Option<Kind>) -> Self {
        let mut columns = Vec::new();
        for &Column(name, value_type) in named {
            let content = match value_type {
                _ if value_type.is_numeric() => Content::Number,
                FieldType::Time | FieldType::Uuid | FieldType::Numbers | FieldType::Bool => {
                    Content::Indivisible
                }
                // The table of problems has one line for each.
                _ if name == "summary" && kind.is_none() => Content::Sentence,
                _ => Content::of_text_column(name),
            };
            let short_name = kind.map_or(name, |kind| kind.short_column_name(name));
            columns.push(FittedColumn::new(name, short_name, content));
        }
        Self { columns, has_rows: false }
    }
}

/// Lays out rows as text.
struct TextLayout<'s, 'n> {
    table: &'s TableWriter<'s>,
    columns: &'s mut [FittedColumn<'n>],
}

impl TextLayout<'_, '_> {
    fn measure_cells(&mut self, buffers: &[RowBuffer<'_>]) {
        let count = self.columns.len();
        let widest = |buffer: &RowBuffer<'_>| {
            let mut widths = vec![0; count];
            for row in buffer.cells().chunks(count.max(1)) {
                for (width, cell) in widths.iter_mut().zip(row) {
                    *width = cell_width(cell).max(*width);
                }
            }
            widths
        };
        for widths in buffers.par_iter().map(widest).collect::<Vec<_>>() {
            for (column, width) in self.columns.iter_mut().zip(widths) {
                column.cell_width = column.cell_width.max(width);
            }
        }
    }

    /// Widens the columns as needed and prints the rows, after a header if `prints_header`.
    fn print(
        &mut self,
        buffers: &[RowBuffer<'_>],
        prints_header: bool,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        self.measure_cells(buffers);
        if prints_header
            && let Some(screen_width) = self.table.screen_width
            && let Some((_, optional)) = self.table.optional_columns
        {
            choose_columns(self.columns, optional, screen_width);
        }
        set_widths(self.columns, self.table.screen_width);

        if prints_header {
            let names: Vec<&str> = self.columns.iter().map(|column| column.heading).collect();
            let mut head = String::new();
            self.append_row(&names, &mut head);
            writeln!(out, "{}", self.table.paint.colorize(Tone::Heading, head.trim_end()))?;
        }
        for lines in buffers.par_iter().map(|buffer| self.format_rows(buffer)).collect::<Vec<_>>() {
            out.write_all(lines.as_bytes())?;
        }
        Ok(())
    }

    fn print_dropped_columns(&self, out: &mut dyn Write) -> io::Result<()> {
        let Some(names) = dropped_columns(self.columns) else { return Ok(()) };
        let note = format!("Not shown: {names}. Use --columns, or a wider terminal.");
        for line in wrap_text(&note, self.table.screen_width.unwrap_or(usize::MAX)) {
            writeln!(out, "{}", self.table.paint.colorize(Tone::Dim, line))?;
        }
        Ok(())
    }

    fn format_rows(&self, buffer: &RowBuffer<'_>) -> String {
        let mut lines = String::with_capacity(2 * buffer.text.len());
        for row in buffer.cells().chunks(self.table.columns.len().max(1)) {
            self.append_row(row, &mut lines);
        }
        lines
    }

    fn append_row(&self, cells: &[&str], line: &mut String) {
        // Blanks are written only before a cell: one huge cell in the last column must not cost its
        // width in every row.
        let mut pending_blanks = 0;
        let mut indent = 0;
        let mut continuation = String::new();
        let columns = self.columns.iter().zip(self.table.columns);
        for (&cell, (column, Column(_, kind))) in cells.iter().zip(columns) {
            if !column.is_shown {
                continue;
            }

            let wrapped = column.wrap(cell).unwrap_or_default();
            for text in wrapped.iter().skip(1) {
                continuation += &format!("{}{text}\n", " ".repeat(indent));
            }
            indent += column.width + COLUMN_GAP;

            let cell = wrapped.first().map_or(cell, String::as_str);
            let cell = if self.table.screen_width.is_some() { &column.cut(cell) } else { cell };
            let blanks = column.width.saturating_sub(cell_width(cell));
            let (before, after) = if kind.is_numeric() { (blanks, 0) } else { (0, blanks) };
            line.add_blanks(pending_blanks + before);
            line.push_str(cell);
            pending_blanks = after + COLUMN_GAP;
        }
        line.truncate(line.trim_end_matches(' ').len());
        line.push('\n');
        line.push_str(&continuation);
    }
}

/// The display width of an escaped cell, with a fast path for ASCII.
fn cell_width(cell: &str) -> usize {
    if cell.is_ascii() { cell.len() } else { display_width(cell) }
}
