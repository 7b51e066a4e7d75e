//! Splits a record into labeled byte ranges, from its length prefix to its last tag. Those without
//! children cover the record without gaps.

use super::dynamic::{self, List, Struct, Value};
use super::frame::Frame;
use super::value::{Field, SpanSink};
use crate::base::bytes::{Cursor, CursorError, CursorResult};
use crate::base::sort::sort_by_key;
use crate::record::schema::Schemas;
use std::ops::Range;

/// A run of bytes of a record.
#[derive(Clone, Debug)]
pub struct LabeledSpan<'a> {
    /// The label, such as `attributes`, `value.apiKey` or `data.endPoints[0].name`. Bytes outside
    /// any field get a word in parentheses: `(count)` for a list's length, `(tags)` before a tagged
    /// field.
    pub path: String,
    /// The byte range, relative to the start of the record.
    pub span: Range<usize>,
    /// The nesting depth: 0 for the frame.
    pub depth: usize,
    /// What the bytes mean.
    pub value: SpanValue<'a>,
    /// The field that the bytes belong to, as its struct and index.
    pub field: Option<(Struct<'a>, usize)>,
    /// Whether child labels follow.
    pub has_children: bool,
}

/// What the bytes mean.
#[derive(Clone, Copy, Debug)]
pub enum SpanValue<'a> {
    /// The bytes have no value of their own.
    None,
    /// A numeric frame field.
    Number(i64),
    /// The value of a field.
    Value(Value<'a>),
    /// Bytes that could not be read, with the reason.
    Unreadable(&'static str),
}

/// Labels the bytes of a record. `bytes` is the whole record including its length prefix, as
/// counted by `Record::length`. `is_control` is set for a control batch. Unreadable bytes get a
/// label too.
pub fn label_bytes<'a>(
    bytes: &'a [u8],
    is_control: bool,
    schemas: &'a Schemas,
) -> Vec<LabeledSpan<'a>> {
    let mut labeler = Labeler { bytes, schemas, value_start: 0, labels: Vec::new() };
    let mut cursor = Cursor::new(bytes);
    let read = labeler.label_record(&mut cursor, is_control);
    let reason = match read {
        Ok(()) => "past the end of the frame",
        Err(_) => "the rest of the frame is unreadable",
    };
    let end = labeler.labels.iter().map(|label| label.span.end).max();
    labeler.add_leaf("(rest)", end.unwrap_or(0)..bytes.len(), 0, SpanValue::Unreadable(reason));
    labeler.labels
}

/// See [`LabeledSpan::field`].
type FieldRef<'a> = Option<(Struct<'a>, usize)>;

struct Labeler<'a> {
    bytes: &'a [u8],
    schemas: &'a Schemas,
    /// Where the value begins in the record.
    value_start: usize,
    labels: Vec<LabeledSpan<'a>>,
}

impl<'a> Labeler<'a> {
    fn add_leaf(&mut self, path: &str, span: Range<usize>, depth: usize, value: SpanValue<'a>) {
        if span.is_empty() {
            return;
        }
        self.labels.push(LabeledSpan {
            path: path.to_owned(),
            span,
            depth,
            value,
            field: None,
            has_children: false,
        });
    }

    // Kafka: DefaultRecord.
    fn label_record(&mut self, cursor: &mut Cursor<'a>, is_control: bool) -> CursorResult<()> {
        self.label_number("length", cursor, Cursor::varint)?;
        self.label_number("attributes", cursor, Cursor::i8)?;
        self.label_number("timestampDelta", cursor, Cursor::varlong)?;
        self.label_number("offsetDelta", cursor, Cursor::varint)?;
        let key_size = self.label_number("keyLength", cursor, Cursor::varint)?;
        let key = self.take_span(cursor, key_size)?;
        match self.bytes.get(key.clone()).unwrap_or_default() {
            [_, _, _, _] if is_control => {
                let mut inner = Cursor::at(self.bytes, key.start);
                self.label_number("key.version", &mut inner, Cursor::i16)?;
                self.label_number("key.type", &mut inner, Cursor::i16)?;
            }
            _ => self.add_leaf("key", key.clone(), 0, SpanValue::None),
        }
        let value_size = self.label_number("valueLength", cursor, Cursor::varint)?;
        let value = self.take_span(cursor, value_size)?;
        self.value_start = value.start;
        if is_control {
            self.label_control_value(key, value);
        } else {
            self.label_metadata_value(value);
        }
        let headers = self.label_number("headerCount", cursor, Cursor::varint)?;
        // The loop is bounded: each header consumes at least two bytes or fails.
        for n in 0..headers {
            for part in ["key", "value"] {
                let name = format!("headers[{n}].{part}");
                let size = self.label_number(&format!("{name}Length"), cursor, Cursor::varint)?;
                let block = self.take_span(cursor, size)?;
                self.add_leaf(&name, block, 0, SpanValue::None);
            }
        }
        Ok(())
    }

    fn label_number<T: Into<i64>>(
        &mut self,
        name: &str,
        cursor: &mut Cursor<'a>,
        read: impl FnOnce(&mut Cursor<'a>) -> CursorResult<T>,
    ) -> CursorResult<i64> {
        let start = cursor.position();
        let number: i64 = read(cursor)?.into();
        self.add_leaf(name, start..cursor.position(), 0, SpanValue::Number(number));
        Ok(number)
    }

    /// Consumes `size` bytes. A negative size means null and consumes nothing.
    fn take_span(
        &mut self,
        cursor: &mut Cursor<'a>,
        size: i64,
    ) -> Result<Range<usize>, CursorError> {
        let start = cursor.position();
        cursor.take(usize::try_from(size).unwrap_or(0))?;
        Ok(start..cursor.position())
    }

    fn label_control_value(&mut self, key: Range<usize>, range: Range<usize>) {
        let key = self.bytes.get(key).unwrap_or_default();
        let value = self.bytes.get(range.clone()).unwrap_or_default();
        match dynamic::decode_control(self.schemas, key, value) {
            Ok(Some(control)) => self.label_body(&control.data, control.leftover, range),
            _ => self.add_leaf("value", range, 0, SpanValue::Unreadable("unknown control record")),
        }
    }

    fn label_metadata_value(&mut self, range: Range<usize>) {
        let value = self.bytes.get(range.clone()).unwrap_or_default();
        let Ok(frame) = Frame::parse(value) else {
            self.add_leaf("value", range, 0, SpanValue::Unreadable("not a metadata record frame"));
            return;
        };
        let mut cursor = Cursor::at(self.bytes, range.start);
        for name in ["value.frameVersion", "value.apiKey", "value.version"] {
            // Cannot fail: `Frame::parse` has already read these.
            let _ = self.label_number(name, &mut cursor, Cursor::uvarint);
        }
        match dynamic::decode(self.schemas, value) {
            Ok(record) => self.label_body(&record.data, record.leftover, range),
            Err(super::ParseError::MalformedBody(..)) => {
                let read = self.label_fields_until_error(value);
                let rest = range.start.saturating_add(read.max(frame.body_start))..range.end;
                self.add_leaf(
                    "data.(rest)",
                    rest,
                    1,
                    SpanValue::Unreadable("the rest of the record is unreadable"),
                );
            }
            Err(_) => {
                let rest = range.start.saturating_add(frame.body_start)..range.end;
                self.add_leaf("data", rest, 1, SpanValue::Unreadable("unknown type or version"));
            }
        }
    }

    /// Adds the fields decoded before the error. Returns the position in the value where they end.
    fn label_fields_until_error(&mut self, value: &'a [u8]) -> usize {
        let mut seen = TopLevelFieldSpans::default();
        let _ = super::read_with_spans(value, &mut seen);
        let mut end = 0;
        for (name, span) in seen.completed_fields {
            if span.start < end {
                continue;
            }
            // The bytes between fields: list counts, struct presence bytes and tags.
            if end > 0 {
                self.add_leaf(
                    "data.(mark)",
                    self.to_record_span(end..span.start),
                    1,
                    SpanValue::None,
                );
            }
            end = span.end;
            let mut name = name.to_owned();
            if let Some(first) = name.get_mut(..1) {
                first.make_ascii_lowercase();
            }
            self.add_leaf(&format!("data.{name}"), self.to_record_span(span), 1, SpanValue::None);
        }
        end
    }

    fn label_body(&mut self, data: &Struct<'a>, leftover: &[u8], range: Range<usize>) {
        self.label_struct("data", data, data.span(), 1);
        let span = range.end.saturating_sub(leftover.len())..range.end;
        self.add_leaf("(leftover)", span, 1, SpanValue::Unreadable("left over after the record"));
    }

    /// Adds a struct's fields and the bytes between them. All spans are relative to the value.
    fn label_struct(&mut self, path: &str, data: &Struct<'a>, span: Range<usize>, depth: usize) {
        let mut parts = Vec::new();
        for view in data.fields() {
            if let (Field::Present(value), Some(range)) = (view.value, view.span) {
                let name = format!("{path}.{}", view.field.json_name);
                parts.push((range, name, value, Some((*data, view.index))));
            }
        }
        data.for_each_unknown_tag(&mut |tag, range| {
            let bytes = Value::Bytes(data.bytes(range.clone()));
            parts.push((range, format!("{path}.(unknown tag {tag})"), bytes, None));
        });
        sort_by_key(&mut parts, |part| part.0.start);
        let tags_start = data.tags_start();
        let mut position = span.start;
        for (part, name, value, field) in parts {
            self.label_field_gap(path, position..part.start, tags_start, depth);
            position = part.end;
            self.label_value(name, part, value, field, depth);
        }
        self.label_field_gap(path, position..span.end, tags_start, depth);
    }

    fn label_field_gap(&mut self, path: &str, span: Range<usize>, tags_start: usize, depth: usize) {
        let label = if span.start >= tags_start { "(tags)" } else { "(present)" };
        self.add_leaf(
            &format!("{path}.{label}"),
            self.to_record_span(span),
            depth,
            SpanValue::None,
        );
    }

    fn label_value(
        &mut self,
        path: String,
        span: Range<usize>,
        value: Value<'a>,
        field: FieldRef<'a>,
        depth: usize,
    ) {
        let has_children = match value {
            Value::Struct(_) => true,
            Value::Array(list) => !list.is_empty(),
            _ => false,
        };
        if !span.is_empty() {
            self.labels.push(LabeledSpan {
                path: path.clone(),
                span: self.to_record_span(span.clone()),
                depth,
                value: SpanValue::Value(value),
                field,
                has_children,
            });
        }
        let depth = depth.saturating_add(1);
        match value {
            Value::Struct(inner) => self.label_struct(&path, &inner, span, depth),
            Value::Array(list) if has_children => self.label_list(&path, &list, span, field, depth),
            _ => {}
        }
    }

    fn label_list(
        &mut self,
        path: &str,
        list: &List<'a>,
        span: Range<usize>,
        field: FieldRef<'a>,
        depth: usize,
    ) {
        let mut position = span.start;
        for (n, (item, part)) in list.iter().enumerate() {
            if position < part.start {
                let count = SpanValue::Number(i64::try_from(list.len()).unwrap_or(i64::MAX));
                self.add_leaf(
                    &format!("{path}.(count)"),
                    self.to_record_span(position..part.start),
                    depth,
                    count,
                );
            }
            position = part.end;
            self.label_value(format!("{path}[{n}]"), part, item, field, depth);
        }
        self.add_leaf(
            &format!("{path}.(rest)"),
            self.to_record_span(position..span.end),
            depth,
            SpanValue::None,
        );
    }

    /// Converts a span that is relative to the value.
    fn to_record_span(&self, span: Range<usize>) -> Range<usize> {
        span.start.saturating_add(self.value_start)..span.end.saturating_add(self.value_start)
    }
}

/// The fields read so far. A completed field replaces the fields nested in it.
#[derive(Default)]
struct TopLevelFieldSpans {
    completed_fields: Vec<(&'static str, Range<usize>)>,
}

impl SpanSink for TopLevelFieldSpans {
    fn field(&mut self, name: &'static str, start: usize, end: usize) {
        while self.completed_fields.pop_if(|(_, inner)| inner.start >= start).is_some() {}
        self.completed_fields.push((name, start..end));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A TopicRecord of a name and an id: length, attributes, deltas, no key, a value of 24 bytes.
    fn topic() -> Vec<u8> {
        let mut value = vec![1, 2, 0, 4, b'o', b'n', b'e'];
        value.extend([7; 16]);
        value.push(0);
        let mut record = vec![0, 0, 4, 1, 48];
        record.extend(value);
        record.push(0);
        record.insert(0, 60);
        record
    }

    fn paths(labels: &[LabeledSpan<'_>]) -> Vec<(String, Range<usize>)> {
        labels.iter().map(|p| (p.path.clone(), p.span.clone())).collect()
    }

    #[test]
    fn every_byte_of_topic_record_is_labeled() {
        let record = topic();
        let entry = |path: &str, span| (path.to_owned(), span);
        assert_eq!(
            paths(&label_bytes(&record, false, Schemas::builtin())),
            [
                entry("length", 0..1),
                entry("attributes", 1..2),
                entry("timestampDelta", 2..3),
                entry("offsetDelta", 3..4),
                entry("keyLength", 4..5),
                entry("valueLength", 5..6),
                entry("value.frameVersion", 6..7),
                entry("value.apiKey", 7..8),
                entry("value.version", 8..9),
                entry("data.name", 9..13),
                entry("data.topicId", 13..29),
                entry("data.(tags)", 29..30),
                entry("headerCount", 30..31),
            ]
        );
    }

    #[test]
    fn fields_before_decode_error_are_labeled() {
        let mut record = topic();
        // The value ends inside the id.
        record.truncate(20);
        record.push(0);
        record[0] = 40;
        record[5] = 28;
        let found = label_bytes(&record, false, Schemas::builtin());
        let tail: Vec<_> = paths(&found).split_off(9);
        assert_eq!(
            tail,
            [
                ("data.name".to_owned(), 9..13),
                ("data.(rest)".to_owned(), 13..20),
                ("headerCount".to_owned(), 20..21),
            ]
        );
    }

    #[test]
    fn invalid_frames_are_covered_without_gaps() {
        for bytes in [&[][..], &[0xff], &[8, 0, 0], &[0xff; 40]] {
            let found = label_bytes(bytes, false, Schemas::builtin());
            let end = found.iter().fold(0, |position, label| {
                assert_eq!(label.span.start, position, "{found:?}");
                label.span.end
            });
            assert_eq!(end, bytes.len(), "{found:?}");
        }
    }
}
