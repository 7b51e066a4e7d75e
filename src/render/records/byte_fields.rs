//! Breaks batch headers and records down into fields, with their bytes, decoded values and
//! redaction.

use super::redaction::{self, should_redact_field};
use crate::base::text::{Escaped, JavaDouble, counted};
use crate::log::{Batch, Record};
use crate::record::Frame;
use crate::record::byte_labels::{LabeledSpan, SpanValue, label_bytes};
use crate::record::dynamic::Value;

/// The fields of a batch header of magic 2: name, first byte, length.
// Kafka: DefaultRecordBatch.
const HEADER_FIELDS: [(&str, usize, usize); 13] = [
    ("baseOffset", 0, 8),
    ("batchLength", 8, 4),
    ("partitionLeaderEpoch", 12, 4),
    ("magic", 16, 1),
    ("crc", 17, 4),
    ("attributes", 21, 2),
    ("lastOffsetDelta", 23, 4),
    ("baseTimestamp", 27, 8),
    ("maxTimestamp", 35, 8),
    ("producerId", 43, 8),
    ("producerEpoch", 51, 2),
    ("baseSequence", 53, 4),
    ("recordsCount", 57, 4),
];

/// A field with its bytes.
#[derive(Clone, Debug)]
pub(crate) struct ByteField<'a> {
    /// The unescaped field path.
    pub(crate) field_path: String,
    /// The start position in the buffer.
    pub(crate) position: u64,
    pub(crate) length: usize,
    /// `None` if redacted.
    pub(crate) unredacted_bytes: Option<&'a [u8]>,
    /// The decoded value, escaped; empty if there is none.
    pub(crate) value_text: String,
    /// Whether it consists of the parts that follow.
    pub(crate) has_children: bool,
}

/// The fields of a batch header; empty for magic 0 and 1.
pub(crate) fn header_fields<'a>(batch: &Batch<'a>, reveal: bool) -> Vec<ByteField<'a>> {
    if batch.header.magic < 2 {
        return Vec::new();
    }
    let to_field = |&(path, start, length): &(&str, usize, usize)| {
        let is_hidden = path == "crc" && redaction::shown_crc(batch, reveal).is_none();
        let unredacted_bytes =
            if is_hidden { None } else { batch.bytes().get(start..start + length) };
        let number = unredacted_bytes.unwrap_or_default().iter().enumerate();
        // All fields are signed except the CRC.
        let value = number.fold(0i64, |sum, (n, byte)| match n {
            0 if path != "crc" => i64::from(*byte as i8),
            _ => sum << 8 | i64::from(*byte),
        });
        ByteField {
            field_path: path.to_owned(),
            position: batch.position().0 + start as u64,
            length,
            unredacted_bytes,
            value_text: if is_hidden { String::new() } else { value.to_string() },
            has_children: false,
        }
    };
    HEADER_FIELDS.iter().map(to_field).collect()
}

/// The fields of a record, starting with its length. Positions are relative to its buffer.
pub(crate) fn record_fields<'a>(
    batch: &Batch<'a>,
    record: &Record<'_>,
    reveal: bool,
) -> Vec<ByteField<'a>> {
    let has_valid_crc = batch.has_valid_crc();
    let is_control = batch.header.is_control();
    let value = record.value.unwrap_or_default();
    let frame = Frame::parse(value).ok();
    let key = frame.map(|frame| frame.api_key);
    let schemas = batch.log.schemas();
    let hides_value = !is_control
        && (redaction::redacts_entire_value(has_valid_crc, key, value)
            || frame.is_some_and(|frame| redaction::reuses_secret_api_key(schemas, &frame)));
    let bytes = batch.record_bytes(record);
    let start = record.reference.position().0;
    let to_field = |label: LabeledSpan<'_>| {
        let field = bytes.get(label.span.clone());
        let hidden = !reveal && should_redact_span(&label, hides_value, has_valid_crc);
        ByteField {
            position: start + label.span.start as u64,
            length: label.span.len(),
            unredacted_bytes: if hidden { None } else { field },
            value_text: match label.value {
                SpanValue::Unreadable(why) => why.to_owned(),
                _ if hidden => String::new(),
                _ => describe(&label),
            },
            has_children: label.has_children,
            field_path: label.path,
        }
    };
    label_bytes(bytes, is_control, schemas).into_iter().map(to_field).collect()
}

/// Whether to redact a span. Framing and non-secret fields are shown unless the whole value is
/// hidden.
fn should_redact_span(label: &LabeledSpan<'_>, hides_value: bool, has_valid_crc: bool) -> bool {
    let in_value = label.depth > 0 || label.path == "value";
    if hides_value && in_value {
        return true;
    }
    match (label.field, label.value) {
        (_, SpanValue::Number(_) | SpanValue::Value(Value::Null)) => false,
        (Some((data, index)), _) => should_redact_field(&data, index),
        // With a bad CRC, what looks like the framing of a tag may be a part of another record.
        (None, _) if label.path.ends_with("(tags)") => !has_valid_crc && label.span.len() > 1,
        (None, _) => !label.path.ends_with("(present)"),
    }
}

fn describe(label: &LabeledSpan<'_>) -> String {
    match label.value {
        SpanValue::None => String::new(),
        SpanValue::Number(n) => n.to_string(),
        SpanValue::Unreadable(why) => why.to_owned(),
        SpanValue::Value(value) => match value {
            Value::Null => "null".to_owned(),
            Value::Bool(b) => b.to_string(),
            Value::Int(n) => n.to_string(),
            Value::Uint16(n) => n.to_string(),
            Value::Float(n) => JavaDouble(n).to_string(),
            Value::Uuid(id) => id.to_string(),
            Value::Text(text) => format!("\"{}\"", Escaped(&text.to_str())),
            Value::Array(list) if list.is_empty() => "no items".to_owned(),
            Value::Array(list) => counted(list.len(), "item", "items"),
            Value::Bytes(_) | Value::Struct(_) => String::new(),
        },
    }
}
