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

pub(crate) use content::{Content, Step, look};
pub(crate) use line::{Line, Paint, Plain, Stress, kind};
