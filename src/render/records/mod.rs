//! Human-readable rendering of records: the one-line summary, the byte breakdown and redaction.

pub(crate) mod byte_fields;
mod decoded_record;
mod fields;
pub(crate) mod formats;
mod line;
pub(crate) mod redaction;
#[cfg(test)]
mod tests;
pub(crate) mod transactions;

pub(crate) use decoded_record::{RecordContent, RecordContext, with_record};
pub(crate) use line::{RecordLine, describe_all_fields, describe_value, record_type_label};
