//! CSV that is safe to open in a spreadsheet.

use crate::base::text::escape;
use crate::model::FieldType;
use serde::Serialize;
use serde_json::Value as Json;
use std::io::{self, Write};

/// Quotes `text[from..]` as a CSV cell and prevents formula injection. Line breaks are already
/// escaped.
#[inline]
pub(crate) fn quote_csv_cell(text: &mut String, from: usize, kind: FieldType) {
    let cell = &text[from..];
    // A leading apostrophe stops spreadsheets from evaluating a formula. Text that starts with an
    // apostrophe gets one too, so that removing one always restores the original.
    let formula = matches!(cell.as_bytes(), [b'=' | b'+' | b'-' | b'@' | b'\'', ..])
        && cell.parse::<f64>().is_err();
    // In many locales, spreadsheets begin a new cell at a semicolon.
    let quoted = cell.bytes().any(|byte| matches!(byte, b'"' | b',' | b';'));
    let has_quotes =
        quoted && !matches!(kind, FieldType::Numbers | FieldType::Uuids) && cell.contains('"');
    if has_quotes {
        let doubled = cell.replace('"', "\"\"");
        text.truncate(from);
        text.push_str(&doubled);
    }
    if formula {
        text.insert(from, '\'');
    }
    if quoted {
        text.insert(from, '"');
        text.push('"');
    }
}

/// Writes rows that have a JSON form as CSV, one at a time. Lists are joined with commas; null and
/// absent are empty.
pub(crate) struct CsvWriter(Vec<&'static str>);

impl CsvWriter {
    /// Writes the header. Its comma-separated columns are keys of the rows' JSON.
    pub(crate) fn new(header: &'static str, out: &mut dyn Write) -> io::Result<Self> {
        writeln!(out, "{header}").map(|()| Self(header.split(',').collect()))
    }

    pub(crate) fn write_row(&self, row: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
        fn cell(value: &Json) -> String {
            match value {
                Json::Null => String::new(),
                Json::String(text) => text.clone(),
                Json::Array(all) => all.iter().map(cell).collect::<Vec<_>>().join(","),
                value => value.to_string(),
            }
        }
        let row = serde_json::to_value(row)?;
        let cells: Vec<String> =
            self.0.iter().map(|column| row.get(column).map(cell).unwrap_or_default()).collect();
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
        quote_csv_cell(out, from, FieldType::Text);
        out.push(',');
    }
    out.pop();
    out.push('\n');
}
