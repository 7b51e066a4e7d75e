//! Splits a record into labeled byte ranges, from its length prefix to its last tag. The leaf pieces cover the record
//! without gaps.

use super::dynamic::{self, List, Struct, Value};
use super::frame::Frame;
use super::value::{Field, Spans};
use crate::bytes::{Cursor, Malformed, Read};
use crate::schema::Schemas;
use std::ops::Range;

/// A run of bytes of a record.
#[derive(Clone, Debug)]
pub struct Piece<'a> {
    /// The label, such as `attributes`, `value.apiKey` or `data.endPoints[0].name`. Bytes outside any field get a word
    /// in parentheses: `(count)` for a list's length, `(tags)` before a tagged field.
    pub path: String,
    /// The byte range, relative to the start of the record.
    pub span: Range<usize>,
    /// The nesting depth: 0 for the frame.
    pub depth: usize,
    /// The decoded meaning of a piece.
    pub meaning: Meaning<'a>,
    /// The field that the bytes belong to, as its struct and index.
    pub field: Option<(Struct<'a>, usize)>,
    /// Whether child pieces follow.
    pub has_parts: bool,
}

/// The decoded meaning of a piece.
#[derive(Clone, Copy, Debug)]
pub enum Meaning<'a> {
    /// The bytes have no value of their own.
    None,
    /// A numeric frame field.
    Number(i64),
    /// The value of a field.
    Value(Value<'a>),
    /// Bytes that could not be read, with the reason.
    Unread(&'static str),
}

/// Splits a record into pieces. `bytes` is the whole record including its length prefix, as counted by
/// [`Record::length`](crate::log::Record::length). `control` is set for a control batch. Unreadable bytes become a
/// piece too.
pub fn pieces<'a>(bytes: &'a [u8], control: bool, schemas: &'a Schemas) -> Vec<Piece<'a>> {
    let mut apart = Apart { bytes, schemas, pieces: Vec::new() };
    let mut cursor = Cursor::new(bytes);
    let read = apart.frame(&mut cursor, control);
    let why = match read {
        Ok(()) => "past the end of the frame",
        Err(_) => "the rest of the frame is unreadable",
    };
    let end = apart.pieces.iter().map(|piece| piece.span.end).max();
    apart.leaf("(rest)", end.unwrap_or(0)..bytes.len(), 0, Meaning::Unread(why));
    apart.pieces
}

struct Apart<'a> {
    bytes: &'a [u8],
    schemas: &'a Schemas,
    pieces: Vec<Piece<'a>>,
}

impl<'a> Apart<'a> {
    fn leaf(&mut self, path: &str, span: Range<usize>, depth: usize, meaning: Meaning<'a>) {
        if span.is_empty() {
            return;
        }
        self.pieces.push(Piece { path: path.to_owned(), span, depth, meaning, field: None, has_parts: false });
    }

    // Kafka: DefaultRecord.
    fn frame(&mut self, c: &mut Cursor<'a>, control: bool) -> Read<()> {
        self.number("length", c, |c| c.varint().map(i64::from))?;
        self.number("attributes", c, |c| c.i8().map(i64::from))?;
        self.number("timestampDelta", c, Cursor::varlong)?;
        self.number("offsetDelta", c, |c| c.varint().map(i64::from))?;
        let key_size = self.number("keyLength", c, |c| c.varint().map(i64::from))?;
        let key = self.block(c, key_size)?;
        match self.bytes.get(key.clone()).unwrap_or_default() {
            [_, _, _, _] if control => {
                let mut inner = Cursor::at(self.bytes, key.start);
                self.number("key.version", &mut inner, |c| c.i16().map(i64::from))?;
                self.number("key.type", &mut inner, |c| c.i16().map(i64::from))?;
            }
            _ => self.leaf("key", key.clone(), 0, Meaning::None),
        }
        let value_size = self.number("valueLength", c, |c| c.varint().map(i64::from))?;
        let value = self.block(c, value_size)?;
        if control {
            self.control(key, value);
        } else {
            self.data(value);
        }
        let headers = self.number("headerCount", c, |c| c.varint().map(i64::from))?;
        // The loop is bounded: each header consumes at least two bytes or fails.
        for n in 0..headers {
            for part in ["key", "value"] {
                let name = format!("headers[{n}].{part}");
                let size = self.number(&format!("{name}Length"), c, |c| c.varint().map(i64::from))?;
                let block = self.block(c, size)?;
                self.leaf(&name, block, 0, Meaning::None);
            }
        }
        Ok(())
    }

    fn number(&mut self, name: &str, c: &mut Cursor<'a>, read: impl FnOnce(&mut Cursor<'a>) -> Read<i64>) -> Read<i64> {
        let start = c.position();
        let number = read(c)?;
        self.leaf(name, start..c.position(), 0, Meaning::Number(number));
        Ok(number)
    }

    /// Consumes `size` bytes. A negative size means null and consumes nothing.
    fn block(&mut self, c: &mut Cursor<'a>, size: i64) -> Result<Range<usize>, Malformed> {
        let start = c.position();
        c.take(usize::try_from(size).unwrap_or(0))?;
        Ok(start..c.position())
    }

    fn control(&mut self, key: Range<usize>, at: Range<usize>) {
        let (key, value) = (self.bytes.get(key).unwrap_or_default(), self.bytes.get(at.clone()).unwrap_or_default());
        match dynamic::decode_control(self.schemas, key, value) {
            Ok(Some(control)) => {
                self.body(&control.data, at.start);
                self.leftover(at.end.saturating_sub(control.leftover.len())..at.end);
            }
            _ => self.leaf("value", at, 0, Meaning::Unread("unknown control record")),
        }
    }

    fn data(&mut self, at: Range<usize>) {
        let value = self.bytes.get(at.clone()).unwrap_or_default();
        let Ok(frame) = Frame::parse(value) else {
            self.leaf("value", at, 0, Meaning::Unread("not a metadata record frame"));
            return;
        };
        let mut c = Cursor::at(self.bytes, at.start);
        for name in ["value.frameVersion", "value.apiKey", "value.version"] {
            // Cannot fail: `Frame::parse` has already read these.
            let _ = self.number(name, &mut c, |c| c.uvarint().map(i64::from));
        }
        match dynamic::decode(self.schemas, value) {
            Ok(record) => {
                self.body(&record.data, at.start);
                self.leftover(at.end.saturating_sub(record.leftover.len())..at.end);
            }
            Err(dynamic::Undecoded::Body(..)) => {
                let read = self.up_to_the_fault(value, at.start);
                let rest = at.start.saturating_add(read.max(frame.body_at))..at.end;
                self.leaf("data.(rest)", rest, 1, Meaning::Unread("the rest of the record is unreadable"));
            }
            Err(_) => {
                let rest = at.start.saturating_add(frame.body_at)..at.end;
                self.leaf("data", rest, 1, Meaning::Unread("unknown type or version"));
            }
        }
    }

    fn leftover(&mut self, span: Range<usize>) {
        self.leaf("(leftover)", span, 1, Meaning::Unread("left over after the record"));
    }

    /// Adds the fields decoded before the error. Returns the position in the value where they end.
    fn up_to_the_fault(&mut self, value: &'a [u8], start: usize) -> usize {
        let mut seen = Seen::default();
        let _ = super::read_with(value, &mut seen);
        let mut end = 0;
        for (name, span) in seen.whole {
            if span.start < end {
                continue;
            }
            // The bytes between fields: list counts, struct presence bytes and tags.
            if end > 0 {
                self.leaf("data.(mark)", shift(end..span.start, start), 1, Meaning::None);
            }
            end = span.end;
            let mut name = name.to_owned();
            if let Some(first) = name.get_mut(..1) {
                first.make_ascii_lowercase();
            }
            self.leaf(&format!("data.{name}"), shift(span, start), 1, Meaning::None);
        }
        end
    }

    fn body(&mut self, data: &Struct<'a>, start: usize) {
        self.structure("data", data, data.span(), start, 1);
    }

    /// Adds a struct's fields and the bytes between them. All spans are relative to the value, which begins at `start`
    /// in the record.
    fn structure(&mut self, path: &str, data: &Struct<'a>, span: Range<usize>, start: usize, depth: usize) {
        let mut parts = Vec::new();
        for view in data.fields() {
            if let (Field::Present(value), Some(at)) = (view.value, view.span) {
                let name = format!("{path}.{}", view.field.json_name);
                parts.push((at, name, value, Some((*data, view.index))));
            }
        }
        data.unknown_tags(&mut |tag, at| {
            let bytes = Value::Bytes(data.bytes(at.clone()));
            parts.push((at, format!("{path}.(unknown tag {tag})"), bytes, None));
        });
        parts.sort_by_key(|part| part.0.start);
        let tags_at = data.tags_at();
        let mut at = span.start;
        for (part, name, value, field) in parts {
            self.between(path, at..part.start, tags_at, start, depth);
            at = part.end;
            self.value(name, part, value, field, start, depth);
        }
        self.between(path, at..span.end, tags_at, start, depth);
    }

    fn between(&mut self, path: &str, span: Range<usize>, tags_at: usize, start: usize, depth: usize) {
        let word = if span.start >= tags_at { "(tags)" } else { "(present)" };
        self.leaf(&format!("{path}.{word}"), shift(span, start), depth, Meaning::None);
    }

    fn value(
        &mut self,
        path: String,
        span: Range<usize>,
        value: Value<'a>,
        field: Option<(Struct<'a>, usize)>,
        start: usize,
        depth: usize,
    ) {
        let has_parts = match value {
            Value::Struct(_) => true,
            Value::Array(list) => !list.is_empty(),
            _ => false,
        };
        if !span.is_empty() {
            self.pieces.push(Piece {
                path: path.clone(),
                span: shift(span.clone(), start),
                depth,
                meaning: Meaning::Value(value),
                field,
                has_parts,
            });
        }
        let depth = depth.saturating_add(1);
        match value {
            Value::Struct(inner) => self.structure(&path, &inner, span, start, depth),
            Value::Array(list) if has_parts => self.list(&path, &list, span, field, start, depth),
            _ => {}
        }
    }

    fn list(
        &mut self,
        path: &str,
        list: &List<'a>,
        span: Range<usize>,
        field: Option<(Struct<'a>, usize)>,
        start: usize,
        depth: usize,
    ) {
        let mut at = span.start;
        for (n, (item, part)) in list.iter().enumerate() {
            if at < part.start {
                let count = Meaning::Number(i64::try_from(list.len()).unwrap_or(i64::MAX));
                self.leaf(&format!("{path}.(count)"), shift(at..part.start, start), depth, count);
            }
            at = part.end;
            self.value(format!("{path}[{n}]"), part, item, field, start, depth);
        }
        self.leaf(&format!("{path}.(rest)"), shift(at..span.end, start), depth, Meaning::None);
    }
}

fn shift(span: Range<usize>, by: usize) -> Range<usize> {
    span.start.saturating_add(by)..span.end.saturating_add(by)
}

/// The fields read so far. A completed field replaces the fields nested in it.
#[derive(Default)]
struct Seen {
    whole: Vec<(&'static str, Range<usize>)>,
}

impl Spans for Seen {
    fn field(&mut self, name: &'static str, start: usize, end: usize) {
        while self.whole.last().is_some_and(|(_, inner)| inner.start >= start) {
            self.whole.pop();
        }
        self.whole.push((name, start..end));
    }

    fn unknown_tag(&mut self, _: u32, _: usize, _: usize) {}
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

    fn paths(pieces: &[Piece<'_>]) -> Vec<(String, Range<usize>)> {
        pieces.iter().map(|p| (p.path.clone(), p.span.clone())).collect()
    }

    #[test]
    fn every_byte_of_a_topic_record_has_its_piece() {
        let record = topic();
        let at = |path: &str, span| (path.to_owned(), span);
        assert_eq!(
            paths(&pieces(&record, false, Schemas::builtin())),
            [
                at("length", 0..1),
                at("attributes", 1..2),
                at("timestampDelta", 2..3),
                at("offsetDelta", 3..4),
                at("keyLength", 4..5),
                at("valueLength", 5..6),
                at("value.frameVersion", 6..7),
                at("value.apiKey", 7..8),
                at("value.version", 8..9),
                at("data.name", 9..13),
                at("data.topicId", 13..29),
                at("data.(tags)", 29..30),
                at("headerCount", 30..31),
            ]
        );
    }

    #[test]
    fn what_was_read_before_a_fault_is_there() {
        let mut record = topic();
        // The value ends inside the id.
        record.truncate(20);
        record.push(0);
        record[0] = 40;
        record[5] = 28;
        let found = pieces(&record, false, Schemas::builtin());
        let tail: Vec<_> = paths(&found).split_off(9);
        assert_eq!(
            tail,
            [("data.name".to_owned(), 9..13), ("data.(rest)".to_owned(), 13..20), ("headerCount".to_owned(), 20..21),]
        );
    }

    #[test]
    fn bytes_that_are_no_frame_are_one_piece() {
        for bytes in [&[][..], &[0xff], &[8, 0, 0], &[0xff; 40]] {
            let found = pieces(bytes, false, Schemas::builtin());
            let end = found.iter().fold(0, |at, piece| {
                assert_eq!(piece.span.start, at, "{found:?}");
                piece.span.end
            });
            assert_eq!(end, bytes.len(), "{found:?}");
        }
    }
}
