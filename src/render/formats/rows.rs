//! Streams rows in the format that `-o` names.

use super::csv::CsvWriter;
use super::json::{JsonStream, write_line};
use serde::Serialize;
use std::io::{self, Write};

/// The formats of commands that print rows. The doc comments are help text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum RowFormat {
    /// Readable text; the layout may change
    Text,
    /// One JSON document
    Json,
    /// One JSON object per row
    Jsonl,
    /// Comma-separated, for spreadsheets; null and empty look the same
    Csv,
}

/// The formats of commands that print one answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DocumentFormat {
    Text,
    Json,
}

/// Writes rows one at a time.
pub(crate) enum RowWriter {
    Json(JsonStream),
    Jsonl,
    Csv(CsvWriter),
}

impl RowWriter {
    /// Starts a JSON document with the fields of `head` and the list `key`, or CSV with its header. Commands write
    /// their own text, so that format counts as JSON lines here.
    pub(crate) fn begin(
        format: RowFormat,
        (head, key): (&impl Serialize, &str),
        csv_header: &'static str,
        out: &mut dyn Write,
    ) -> io::Result<Self> {
        match format {
            RowFormat::Json => JsonStream::begin(head, key, out).map(Self::Json),
            RowFormat::Text | RowFormat::Jsonl => Ok(Self::Jsonl),
            RowFormat::Csv => CsvWriter::new(csv_header, out).map(Self::Csv),
        }
    }

    pub(crate) fn write(&mut self, row: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
        match self {
            Self::Json(stream) => stream.item(row, out),
            Self::Jsonl => write_line(row, out),
            Self::Csv(csv) => csv.row(row, out),
        }
    }

    /// Ends a JSON document with the fields of `tail`, which may be `()`.
    pub(crate) fn end(self, tail: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
        match self {
            Self::Json(stream) => stream.end(tail, out),
            Self::Jsonl | Self::Csv(_) => Ok(()),
        }
    }
}
