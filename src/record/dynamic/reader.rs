//! Walks a record's bytes according to its schema.

use super::{List, Struct, Value};
use crate::bytes::{Cursor, Fault, Malformed, Read};
use crate::record::value::{MAX_STRING, Text};
use crate::schema::{self, Record, Type};
use std::ops::Range;

/// What counts as well-formed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::record) enum Rules {
    /// All declared sizes must match.
    Strict,
    /// What Kafka's generated readers accept: known tagged fields are read by type whatever their size.
    Kafka,
}

/// A tagged field.
pub(super) struct Tagged {
    pub(super) tag: u32,
    pub(super) span: Range<usize>,
    /// Whether the schema has it.
    pub(super) is_known: bool,
}

/// Reads and validates the values of one record version.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reader {
    pub(super) version: i16,
    pub(super) highest: i16,
    pub(super) rules: Rules,
}

impl Reader {
    pub(super) fn new(schema: &Record, version: i16, rules: Rules) -> Self {
        // Kafka: a version that is negative as a short behaves like version 0.
        Self { version: version.max(0), highest: schema.versions.highest(), rules }
    }

    /// Reads a compact length or count: an unsigned varint of the length plus one, or 0 for null.
    pub(super) fn compact_length(self, cursor: &mut Cursor<'_>) -> Read<Option<u32>> {
        let length = crate::record::value::compact_length(cursor)?;
        // Kafka: a length that is negative as an int is null too.
        Ok(length.filter(|&n| self.rules == Rules::Strict || i32::try_from(n).is_ok()))
    }

    /// Reads a struct and moves past it.
    pub(super) fn structure<'a>(
        self,
        layout: &'a schema::Struct,
        cursor: &mut Cursor<'a>,
        value: &'a [u8],
    ) -> Read<Struct<'a>> {
        let start = cursor.position();
        for field in &layout.fields {
            if field.versions.contains(self.version) && !field.is_tagged(self.version) {
                self.field(field, cursor, value)?;
            }
        }
        let tags_at = cursor.position();
        self.tags(layout, cursor, value, true, &mut |_| {})?;
        let end = cursor.position();
        Ok(Struct { layout, reader: self, value, start, tags_at, end })
    }

    /// Walks a section of tagged fields. If `check` is set, also validates their values.
    pub(super) fn tags<'a>(
        self,
        layout: &'a schema::Struct,
        cursor: &mut Cursor<'a>,
        value: &'a [u8],
        check: bool,
        visit: &mut dyn FnMut(Tagged),
    ) -> Read<()> {
        let at = cursor.position();
        let count = cursor.uvarint()?;
        let least = u64::from(count).saturating_mul(2);
        if least > cursor.left() as u64 {
            let what = Fault::Short { wanted: least, left: cursor.left() as u64 };
            return Err(Malformed { at, what });
        }
        for _ in 0..count {
            let tag = cursor.uvarint()?;
            let size = cursor.uvarint()?;
            let start = cursor.position();
            let known = layout.tagged(tag);
            if known.is_none() || self.rules == Rules::Strict {
                cursor.take(size as usize)?;
            }
            let Some((_, field)) = known else {
                visit(Tagged { tag, span: start..cursor.position(), is_known: false });
                continue;
            };
            if !field.is_tagged(self.version) {
                return Err(Malformed { at: start, what: Fault::TagNotInVersion(tag) });
            }
            if self.rules == Rules::Kafka {
                self.field(field, cursor, value)?;
            } else if check {
                self.whole(field, tag, &mut Cursor::at(cursor.since(0), start), value)?;
            }
            visit(Tagged { tag, span: start..cursor.position(), is_known: true });
        }
        Ok(())
    }

    /// Checks a tagged value, which must fill its size.
    fn whole<'a>(self, field: &'a schema::Field, tag: u32, cursor: &mut Cursor<'a>, value: &'a [u8]) -> Read<()> {
        let (at, size) = (cursor.position(), cursor.left());
        let wrong = |used: u64| {
            let size = u32::try_from(size).unwrap_or(u32::MAX);
            Malformed { at, what: Fault::TagSize { tag, size, used } }
        };
        match self.field(field, cursor, value) {
            Ok(_) if cursor.left() == 0 => Ok(()),
            Ok(_) => Err(wrong(size.saturating_sub(cursor.left()) as u64)),
            Err(Malformed { what: Fault::Short { wanted, left }, .. }) => {
                Err(wrong((size as u64).saturating_sub(left).saturating_add(wanted)))
            }
            Err(fault) => Err(fault),
        }
    }

    pub(super) fn field<'a>(
        self,
        field: &'a schema::Field,
        cursor: &mut Cursor<'a>,
        value: &'a [u8],
    ) -> Read<Value<'a>> {
        let at = cursor.position();
        // Kafka: a nullable struct is preceded by a byte that is negative for null.
        if matches!(field.kind, Type::Struct(_)) && field.nullable.contains(self.version) && cursor.i8()? < 0 {
            return Ok(Value::Null);
        }
        match self.value(&field.kind, cursor, value)? {
            Value::Null if !field.nullable.contains(self.version) => Err(Malformed { at, what: Fault::Null }),
            read => Ok(read),
        }
    }

    /// Reads a value and moves past it.
    pub(super) fn value<'a>(self, kind: &'a Type, cursor: &mut Cursor<'a>, value: &'a [u8]) -> Read<Value<'a>> {
        Ok(match kind {
            Type::Bool => Value::Bool(cursor.u8()? != 0),
            Type::Int8 => Value::Int(cursor.i8()?.into()),
            Type::Int16 => Value::Int(cursor.i16()?.into()),
            Type::Uint16 => Value::Uint16(cursor.u16()?),
            Type::Int32 => Value::Int(cursor.i32()?.into()),
            Type::Uint32 => Value::Int(u32::from_be_bytes(cursor.i32()?.to_be_bytes()).into()),
            Type::Int64 => Value::Int(cursor.i64()?),
            Type::Float64 => Value::Float(cursor.f64()?),
            Type::Uuid => Value::Uuid(cursor.uuid()?),
            Type::String => self.text(cursor)?,
            Type::Bytes => self.bytes(cursor)?,
            Type::Array(item) => self.list(item, cursor, value)?.map_or(Value::Null, Value::Array),
            Type::Struct(layout) => self.nested(layout, cursor, value)?,
        })
    }

    fn text<'a>(self, cursor: &mut Cursor<'a>) -> Read<Value<'a>> {
        let at = cursor.position();
        let Some(length) = self.compact_length(cursor)? else {
            return Ok(Value::Null);
        };
        if length > MAX_STRING {
            return Err(Malformed { at, what: Fault::LongString(length) });
        }
        Ok(Value::Text(Text::new(cursor.take(length as usize)?)))
    }

    fn bytes<'a>(self, cursor: &mut Cursor<'a>) -> Read<Value<'a>> {
        let Some(length) = self.compact_length(cursor)? else {
            return Ok(Value::Null);
        };
        Ok(Value::Bytes(cursor.take(length as usize)?))
    }

    pub(super) fn list<'a>(self, item: &'a Type, cursor: &mut Cursor<'a>, value: &'a [u8]) -> Read<Option<List<'a>>> {
        let at = cursor.position();
        let Some(len) = self.compact_length(cursor)? else {
            return Ok(None);
        };
        let start = cursor.position();
        match fixed_size(item) {
            Some(size) => _ = cursor.take((len as usize).saturating_mul(size))?,
            None => self.items(len, at, item, cursor, value)?,
        }
        Ok(Some(List { item, reader: self, value, start, len }))
    }

    /// Moves past the items of a list that begins at `at`, checking each.
    fn items<'a>(self, len: u32, at: usize, item: &'a Type, cursor: &mut Cursor<'a>, value: &'a [u8]) -> Read<()> {
        // Every item takes at least one byte, so the remaining input bounds the loop.
        if len as usize > cursor.left() {
            let what = Fault::Short { wanted: len.into(), left: cursor.left() as u64 };
            return Err(Malformed { at, what });
        }
        for _ in 0..len {
            self.item(item, cursor, value)?;
        }
        Ok(())
    }

    fn nested<'a>(self, layout: &'a schema::Struct, cursor: &mut Cursor<'a>, value: &'a [u8]) -> Read<Value<'a>> {
        // Kafka: only nested structs refuse a version that their schema does not know.
        if self.version > self.highest {
            return Err(cursor.fault(Fault::Version(self.version)));
        }
        self.structure(layout, cursor, value).map(Value::Struct)
    }

    pub(super) fn item<'a>(self, kind: &'a Type, cursor: &mut Cursor<'a>, value: &'a [u8]) -> Read<Value<'a>> {
        let at = cursor.position();
        match self.value(kind, cursor, value)? {
            Value::Null => Err(Malformed { at, what: Fault::Null }),
            read => Ok(read),
        }
    }
}

/// The encoded size in bytes, for fixed-size types.
fn fixed_size(kind: &Type) -> Option<usize> {
    match kind {
        Type::Bool | Type::Int8 => Some(1),
        Type::Int16 | Type::Uint16 => Some(2),
        Type::Int32 | Type::Uint32 => Some(4),
        Type::Int64 | Type::Float64 => Some(8),
        Type::Uuid => Some(16),
        Type::String | Type::Bytes | Type::Array(_) | Type::Struct(_) => None,
    }
}
