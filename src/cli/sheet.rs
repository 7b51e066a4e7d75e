//! Prints rows as text, CSV or JSON. Values are written directly into output buffers, in parallel.

use super::console::{Console, Tone};
use super::json::VERSION;
use super::list::ListFormat;
use super::pieces::{LONG, in_order, room_for};
use crate::model::{Field, Form, Line, Sink, Type};
use crate::text::{Append as _, display_width, escape};
use rayon::prelude::*;
use serde::Serialize;
use serde_json::Value as Json;
use std::io::{self, Write};
use std::ops::Range;

/// Limits, in rows and bytes, on a batch of text rows that share column widths.
const BATCH: usize = 1 << 14;
const BATCH_BYTES: usize = 8 << 20;
/// The width below which a column is not shrunk on a narrow terminal.
const NARROWEST: usize = 8;
const GAP: usize = 2;

/// The name and the type of a column.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Column(pub(crate) &'static str, pub(crate) Type);

impl From<&Field> for Column {
    fn from(field: &Field) -> Self {
        Self(field.name, field.kind)
    }
}

/// The format and columns of a table to print.
pub(crate) struct Sheet<'s> {
    pub(crate) format: ListFormat,
    /// For a JSON document, the value of `kind` and the key of the row array.
    pub(crate) document: [&'static str; 2],
    pub(crate) columns: &'s [Column],
    pub(crate) reveal: bool,
}

/// A buffer of consecutive formatted rows.
pub(crate) struct Page<'s> {
    sheet: &'s Sheet<'s>,
    text: String,
    /// For a text table, the end position of each cell in `text`.
    ends: Vec<usize>,
    column: usize,
    /// The rows that are not written yet.
    rows: Range<usize>,
}

/// A place between two cells of a page.
#[derive(Clone, Copy, Default)]
pub(crate) struct Mark {
    text: usize,
    ends: usize,
    column: usize,
}

#[allow(clippy::arithmetic_side_effects, reason = "positions in a buffer of our own")]
impl Page<'_> {
    /// The next of `rows` to write, or `None` if the page is complete.
    pub(crate) fn next<'r, T>(&mut self, rows: &'r [T]) -> Option<&'r T> {
        if self.text.len() < LONG { rows.get(self.rows.next()?) } else { None }
    }

    /// Appends a cell, and ends the row after its last column.
    #[inline(always)]
    pub(crate) fn cell(&mut self, write: impl FnOnce(&mut dyn Sink)) {
        let Sheet { format, columns, reveal, .. } = *self.sheet;
        let Some(Column(name, kind)) = columns.get(self.column) else {
            return;
        };
        let (is_first, is_last) = (self.column == 0, self.column + 1 == columns.len());
        let from = self.text.len();
        if format == ListFormat::Csv {
            write(&mut Line::new(&mut self.text, Form::Plain, reveal));
            if from == self.text.len() {
                // An empty line would not be read as a row.
                if is_first && is_last {
                    self.text.push_str("\"\"");
                }
            } else if !matches!(kind, Type::Number | Type::Real | Type::Size | Type::Time | Type::Bool) {
                guard(&mut self.text, from, *kind);
            }
            self.text.push(if is_last { '\n' } else { ',' });
        } else if format == ListFormat::Text {
            write(&mut Line::new(&mut self.text, Form::Cell, reveal));
            self.ends.push(self.text.len());
        } else {
            self.text.add(if is_first { "{\"" } else { ",\"" }).add(name).add("\":");
            write(&mut Line::new(&mut self.text, Form::Json, reveal));
            if is_last {
                self.text.push_str(if format == ListFormat::Json { "},\n" } else { "}\n" });
            }
        }
        self.column = if is_last { 0 } else { self.column + 1 };
    }

    /// Where the next cell will begin.
    pub(crate) fn mark(&self) -> Mark {
        Mark { text: self.text.len(), ends: self.ends.len(), column: self.column }
    }

    /// Repeats cells of an earlier row, which must begin at the current column.
    #[inline]
    pub(crate) fn again(&mut self, Range { start, end }: &Range<Mark>) {
        for cell in start.ends..end.ends {
            self.ends.extend(self.ends.get(cell).map(|end| end - start.text + self.text.len()));
        }
        self.text.extend_from_within(start.text..end.text);
        self.column = end.column;
    }

    fn cells(&self) -> Vec<&str> {
        let from = [0].into_iter().chain(self.ends.iter().copied());
        from.zip(&self.ends).map(|(from, &end)| self.text.get(from..end).unwrap_or_default()).collect()
    }
}

/// Quotes `text[from..]` as a CSV cell and prevents formula injection. Line breaks are already escaped.
fn guard(text: &mut String, from: usize, kind: Type) {
    let cell = text.get(from..).unwrap_or_default();
    // A leading apostrophe stops spreadsheets from evaluating a formula. Text that starts with an apostrophe gets one
    // too, so that removing one always restores the original.
    let formula = matches!(cell.as_bytes(), [b'=' | b'+' | b'-' | b'@' | b'\'', ..]) && cell.parse::<f64>().is_err();
    let quoted = cell.bytes().any(|byte| matches!(byte, b'"' | b','));
    let marks = quoted && !matches!(kind, Type::Numbers | Type::Ids) && cell.contains('"');
    if marks {
        let doubled = cell.replace('"', "\"\"");
        text.truncate(from);
        text.push_str(&doubled);
    }
    match (quoted, formula) {
        (true, true) => text.insert_str(from, "\"'"),
        (true, false) => text.insert(from, '"'),
        (false, true) => text.insert(from, '\''),
        (false, false) => {}
    }
    if quoted {
        text.push('"');
    }
}

/// Writes rows that have a JSON form as CSV, one at a time. Lists are joined with commas; null and absent are empty.
pub(crate) struct Csv(&'static [&'static str]);

impl Csv {
    /// Writes the header. `columns` are keys of the rows' JSON.
    pub(crate) fn new(columns: &'static [&'static str], out: &mut dyn Write) -> io::Result<Self> {
        writeln!(out, "{}", columns.join(",")).map(|()| Self(columns))
    }

    pub(crate) fn row(&self, row: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
        fn cell(value: &Json) -> String {
            match value {
                Json::Null => String::new(),
                Json::String(text) => text.clone(),
                Json::Array(all) => all.iter().map(cell).collect::<Vec<_>>().join(","),
                value => value.to_string(),
            }
        }
        let row = serde_json::to_value(row)?;
        let cells: Vec<String> = self.0.iter().map(|column| row.get(column).map(cell).unwrap_or_default()).collect();
        let mut line = String::new();
        add_csv_row(cells.iter().map(|cell| escape(cell)), &mut line);
        out.write_all(line.as_bytes())
    }
}

/// Appends a line of CSV. The cells must already be escaped for a terminal.
pub(crate) fn add_csv_row(cells: impl IntoIterator<Item = impl AsRef<str>>, out: &mut String) {
    for cell in cells {
        let from = out.len();
        out.push_str(cell.as_ref());
        guard(out, from, Type::Text);
        out.push(',');
    }
    out.pop();
    out.push('\n');
}

impl Sheet<'_> {
    /// Prints `rows` rows. `write` adds the cells of the rows that [`Page::next`] gives it.
    pub(crate) fn print(
        &self,
        rows: usize,
        write: &(dyn Fn(&mut Page<'_>) + Sync),
        console: &mut Console<'_>,
    ) -> io::Result<()> {
        let names: Vec<&str> = self.columns.iter().map(|Column(name, _)| *name).collect();
        let mut text = Widths::new(self.columns, console);
        match self.format {
            ListFormat::Text | ListFormat::Jsonl => {}
            ListFormat::Csv => writeln!(console.out, "{}", names.join(","))?,
            ListFormat::Json => {
                let [kind, list] = self.document;
                write!(console.out, "{{\"version\":{VERSION},\"kind\":\"{kind}\",\"{list}\":[")?;
                writeln!(console.out, "{}", if rows == 0 { "]}" } else { "" })?;
            }
        }
        let make = |range: Range<usize>| {
            let mut page = Page { sheet: self, text: room_for(&range), ends: Vec::new(), column: 0, rows: range };
            write(&mut page);
            let end = page.rows.start;
            (page, end)
        };
        let (mut pages, mut from, mut bytes) = (Vec::new(), 0, 0usize);
        in_order(0..rows, &make, &mut |mut page: Page<'_>, end| {
            if self.format != ListFormat::Text {
                if self.format == ListFormat::Json && end == rows {
                    page.text.truncate(page.text.len().saturating_sub(2));
                    page.text.push_str("\n]}\n");
                }
                return console.out.write_all(page.text.as_bytes());
            }
            bytes = bytes.saturating_add(page.text.len());
            pages.push(page);
            if end < rows && end.saturating_sub(from) < BATCH && bytes < BATCH_BYTES {
                return Ok(());
            }
            text.print(&std::mem::take(&mut pages), from == 0, console)?;
            (from, bytes) = (end, 0);
            Ok(())
        })?;
        match self.format {
            ListFormat::Text if rows == 0 => text.print(&[], true, console),
            _ => Ok(()),
        }
    }
}

/// Column widths for text output. They are based on the first rows and grow if later rows need more space.
struct Widths<'s> {
    columns: &'s [Column],
    widths: Vec<usize>,
    screen: Option<usize>,
}

impl<'s> Widths<'s> {
    fn new(columns: &'s [Column], console: &Console<'_>) -> Self {
        // Output to a file or pipe is never truncated.
        let screen = console.terminal.then(terminal_size::terminal_size).flatten();
        let widths = columns.iter().map(|Column(name, _)| name.len()).collect();
        Self { columns, widths, screen: screen.map(|(width, _)| usize::from(width.0)) }
    }

    fn grow(&mut self, pages: &[Page<'_>]) {
        let widest = |page: &Page<'_>| {
            let mut widths = self.widths.clone();
            for row in page.cells().chunks(widths.len().max(1)) {
                for (width, cell) in widths.iter_mut().zip(row) {
                    *width = (*width).max(cell_width(cell));
                }
            }
            widths
        };
        let wider = |a: Vec<usize>, b: Vec<usize>| a.into_iter().zip(b).map(|(a, b)| a.max(b)).collect();
        self.widths = pages.par_iter().map(widest).reduce(|| self.widths.clone(), wider);
        if let Some(screen) = self.screen {
            self.fit(screen);
        }
    }

    /// Shrinks the widest non-numeric columns until the table fits.
    fn fit(&mut self, screen: usize) {
        let gaps = self.columns.len().saturating_sub(1).saturating_mul(GAP);
        let room = screen.saturating_sub(gaps);
        for width in &mut self.widths {
            *width = (*width).min(screen.max(NARROWEST));
        }
        while self.widths.iter().sum::<usize>() > room {
            let cuttable = self.widths.iter_mut().zip(self.columns);
            let widest = cuttable
                .filter(|(width, Column(_, kind))| !kind.is_amount() && **width > NARROWEST)
                .max_by_key(|(width, _)| **width);
            let Some((width, _)) = widest else {
                break;
            };
            *width = width.saturating_sub(1);
        }
    }

    /// Widens the columns as needed and prints the rows, after a header if `is_first`.
    fn print(&mut self, pages: &[Page<'_>], is_first: bool, console: &mut Console<'_>) -> io::Result<()> {
        self.grow(pages);
        if is_first {
            let names: Vec<&str> = self.columns.iter().map(|Column(name, _)| *name).collect();
            let mut head = String::new();
            self.line(&names, &mut head);
            writeln!(console.out, "{}", console.paint.text(Tone::Heading, head.trim_end()))?;
        }
        for lines in pages.par_iter().map(|page| self.lines(page)).collect::<Vec<_>>() {
            console.out.write_all(lines.as_bytes())?;
        }
        Ok(())
    }

    fn lines(&self, page: &Page<'_>) -> String {
        let mut lines = String::new();
        for row in page.cells().chunks(self.columns.len().max(1)) {
            self.line(row, &mut lines);
        }
        lines
    }

    fn line(&self, cells: &[&str], line: &mut String) {
        for (n, ((&cell, &width), Column(_, kind))) in cells.iter().zip(&self.widths).zip(self.columns).enumerate() {
            let cell = match self.screen {
                Some(_) => &cut(cell, width),
                None => cell,
            };
            let blanks = width.saturating_sub(cell_width(cell));
            let (before, after) = if kind.is_amount() { (blanks, 0) } else { (0, blanks) };
            line.extend(std::iter::repeat_n(' ', if n == 0 { before } else { before.saturating_add(GAP) }));
            line.push_str(cell);
            line.extend(std::iter::repeat_n(' ', after));
        }
        line.truncate(line.trim_end_matches(' ').len());
        line.push('\n');
    }
}

/// The display width of an escaped cell, with a fast path for ASCII.
fn cell_width(cell: &str) -> usize {
    if cell.is_ascii() { cell.len() } else { display_width(cell) }
}

/// Truncates text to `width` columns, ending in an ellipsis if shortened.
fn cut(text: &str, width: usize) -> String {
    if display_width(text) <= width {
        return text.to_owned();
    }
    let mut out = String::new();
    for c in text.chars() {
        out.push(c);
        if display_width(&out) >= width {
            out.pop();
            break;
        }
    }
    out.push('…');
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cells_are_cut_by_columns() {
        assert_eq!(cut("orders", 6), "orders");
        assert_eq!(cut("orders-1", 6), "order…");
        assert_eq!(cut("日本日本", 6), "日本…");
        assert_eq!(cut("日本日本", 5), "日本…");
    }
}
