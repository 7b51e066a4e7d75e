//! Streams rows in the format that `-o` names.

use super::csv::CsvWriter;
use super::json::{Document, JSON_OUTPUT_VERSION};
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
    /// A document with a list that is too long to hold in memory, and what precedes its next item.
    Json(&'static str),
    Jsonl,
    Csv(CsvWriter),
}

impl RowWriter {
    /// Starts a JSON document with the fields of `head` and the list `key`, or CSV with its header.
    /// Commands write their own text, so that format counts as JSON lines here.
    pub(crate) fn begin(
        format: RowFormat,
        (head, key): (&impl Serialize, &str),
        csv_header: &'static str,
        out: &mut dyn Write,
    ) -> io::Result<Self> {
        match format {
            RowFormat::Json => {
                let head =
                    serde_json::to_string(&Document { version: JSON_OUTPUT_VERSION, body: head })?;
                write!(out, "{},\"{key}\":[", head.trim_suffix('}'))?;
                Ok(Self::Json("\n"))
            }
            RowFormat::Text | RowFormat::Jsonl => Ok(Self::Jsonl),
            RowFormat::Csv => CsvWriter::new(csv_header, out).map(Self::Csv),
        }
    }

    pub(crate) fn write(&mut self, row: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
        match self {
            Self::Json(separator) => {
                out.write_all(std::mem::replace(separator, ",\n").as_bytes())?;
                Ok(serde_json::to_writer(out, row)?)
            }
            Self::Jsonl => {
                serde_json::to_writer(&mut *out, row)?;
                writeln!(out)
            }
            Self::Csv(csv) => csv.write_row(row, out),
        }
    }

    /// Ends a JSON document with the fields of `tail`, which may be `()`.
    pub(crate) fn end(self, tail: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
        match self {
            Self::Json(_) => {
                writeln!(out)?;
                end_document(tail, out)
            }
            Self::Jsonl | Self::Csv(_) => Ok(()),
        }
    }
}

/// Closes the list of a JSON document, and ends that with the fields of `tail`.
pub(super) fn end_document(tail: &impl Serialize, out: &mut dyn Write) -> io::Result<()> {
    match serde_json::to_string(tail)?.strip_prefix('{') {
        Some(fields) if fields != "}" => writeln!(out, "],{fields}"),
        _ => writeln!(out, "]}}"),
    }
}
