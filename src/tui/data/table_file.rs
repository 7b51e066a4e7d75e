//! Writes the rows of a view as CSV, JSON lines or Markdown.

use super::context::Context;
use crate::model::{Value, ValueFormat};
use crate::render::formats::{csv, markdown};
use crate::tui::task::TaskProgress;
use serde::Serializer as _;
use std::io::{self, Write};
use std::path::Path;

/// Writes the header and the rows of a view. It runs in the background.
pub(crate) type RowSource = Box<dyn FnOnce(&Context, &mut TableFile<'_>) -> io::Result<()> + Send>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TableFormat {
    Csv,
    JsonLines,
    Markdown,
}

impl TableFormat {
    /// The format that the extension of a file names.
    pub(crate) fn from_path(path: &Path) -> Option<Self> {
        match path.extension()?.to_ascii_lowercase().to_str()? {
            "csv" => Some(Self::Csv),
            "jsonl" | "ndjson" => Some(Self::JsonLines),
            "md" | "markdown" => Some(Self::Markdown),
            _ => None,
        }
    }
}

/// A table that is being written. Texts are given raw.
pub(crate) struct TableFile<'a> {
    format: TableFormat,
    out: &'a mut dyn Write,
    pub(crate) progress: &'a TaskProgress,
    column_names: Vec<String>,
    pub(crate) row_count: u64,
}

impl<'a> TableFile<'a> {
    pub(crate) fn new(
        format: TableFormat,
        out: &'a mut dyn Write,
        progress: &'a TaskProgress,
    ) -> Self {
        Self { format, out, progress, column_names: Vec::new(), row_count: 0 }
    }

    pub(crate) fn write_header(
        &mut self,
        names: impl IntoIterator<Item = impl Into<String>>,
    ) -> io::Result<()> {
        self.column_names = names.into_iter().map(Into::into).collect();
        match self.format {
            TableFormat::Csv => write_csv_row(&self.column_names, self.out),
            TableFormat::JsonLines => Ok(()),
            TableFormat::Markdown => markdown::write_header(&self.column_names, self.out),
        }
    }

    /// Writes a value for each column. Fails if the task was canceled.
    pub(crate) fn write_row(&mut self, values: &[Value]) -> io::Result<()> {
        self.progress.continue_unless_canceled().ok_or(io::ErrorKind::Interrupted)?;
        self.row_count += 1;

        match self.format {
            TableFormat::Csv => {
                let cells = values.iter().map(|value| value.format(ValueFormat::MachineReadable));
                write_csv_row(cells, self.out)
            }
            TableFormat::JsonLines => {
                let fields = self.column_names.iter().zip(values);
                serde_json::Serializer::new(&mut *self.out).collect_map(fields)?;
                writeln!(self.out)
            }
            TableFormat::Markdown => {
                let cells: Vec<String> = values.iter().map(Value::to_line).collect();
                markdown::write_row(&cells, self.out)
            }
        }
    }
}

fn write_csv_row(
    cells: impl IntoIterator<Item = impl AsRef<str>>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let mut line = String::new();
    csv::add_csv_row(cells, &mut line);
    out.write_all(line.as_bytes())
}

/// The value of a text that was escaped for the screen. Control characters stay spelled out.
pub(crate) fn value_of_escaped(text: &str) -> Value {
    Value::Text(text.replace(r"\\", r"\"))
}
