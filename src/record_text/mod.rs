//! Human-readable rendering of records: the one-line summary, the byte breakdown and redaction.

pub(crate) mod bytes;
mod content;
mod fields;
mod line;
pub(crate) mod secrecy;
pub(crate) mod tags;
#[cfg(test)]
mod tests;
pub(crate) mod transactions;

pub(crate) use content::{RecordContent, RecordContext, with_record};
pub(crate) use line::{Emphasis, Highlighter, NoHighlight, RecordLine, record_type_label};
