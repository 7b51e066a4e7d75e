//! Walks a record's bytes according to its schema.

use super::{List, Struct, Value};
use crate::base::bytes::{Cursor, CursorError, CursorErrorKind, CursorResult};
use crate::record::schema::{self, RecordSchema, Type};
use crate::record::tags::tagged_value_error;
use crate::record::value::{MAX_STRING_BYTES, Text};
use std::ops::Range;

/// What counts as well-formed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Strictness {
    /// All declared sizes must match.
    Strict,
    /// What Kafka's generated readers accept: known tagged fields are read by type whatever their
    /// size.
    LenientAsKafka,
}

/// A tagged field.
pub(super) struct TaggedField {
    pub(super) tag: u32,
    pub(super) span: Range<usize>,
    /// Whether the schema has it.
    pub(super) is_known: bool,
}

/// Reads and validates the values of one record version.
#[derive(Clone, Copy, Debug)]
pub(super) struct Reader {
    pub(super) version: i16,
    pub(super) highest_known_version: i16,
    pub(super) strictness: Strictness,
}

impl Reader {
    pub(super) fn new(schema: &RecordSchema, version: i16, strictness: Strictness) -> Self {
        // Kafka: a version that is negative as a short behaves like version 0.
        Self {
            version: version.max(0),
            highest_known_version: schema.versions.highest(),
            strictness,
        }
    }

    /// Reads a compact length or count: an unsigned varint of the length plus one, or 0 for null.
    pub(super) fn read_compact_length(self, cursor: &mut Cursor<'_>) -> CursorResult<Option<u32>> {
        let length = crate::record::value::read_compact_length(cursor)?;
        // Kafka: a length that is negative as an int is null too.
        Ok(length.filter(|&n| self.strictness == Strictness::Strict || i32::try_from(n).is_ok()))
    }

    /// Reads a struct and moves past it.
    pub(super) fn read_struct<'a>(
        self,
        layout: &'a schema::Struct,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<Struct<'a>> {
        let start = cursor.position();
        for field in &layout.fields {
            if field.versions.contains(self.version) && !field.is_tagged(self.version) {
                self.read_field(field, cursor)?;
            }
        }
        let tags_start = cursor.position();
        self.read_tags(layout, cursor, true, &mut |_| {})?;
        let end = cursor.position();
        Ok(Struct { layout, reader: self, record_bytes: cursor.bytes(), start, tags_start, end })
    }

    /// Walks a section of tagged fields. If `validate` is set, also validates their values.
    pub(super) fn read_tags<'a>(
        self,
        layout: &'a schema::Struct,
        cursor: &mut Cursor<'a>,
        validate: bool,
        visit: &mut dyn FnMut(TaggedField),
    ) -> CursorResult<()> {
        let position = cursor.position();
        let count = cursor.uvarint()?;
        cursor.require_remaining(u64::from(count).saturating_mul(2), position)?;
        for _ in 0..count {
            let tag = cursor.uvarint()?;
            let size = cursor.uvarint()?;
            let start = cursor.position();
            let known = layout.fields.iter().find(|field| field.tag == Some(tag));
            if known.is_none() || self.strictness == Strictness::Strict {
                cursor.take(size as usize)?;
            }
            let Some(field) = known else {
                visit(TaggedField { tag, span: start..cursor.position(), is_known: false });
                continue;
            };
            if !field.is_tagged(self.version) {
                return Err(CursorError {
                    position: start,
                    kind: CursorErrorKind::TagNotInVersion(tag),
                });
            }
            if self.strictness == Strictness::LenientAsKafka {
                self.read_field(field, cursor)?;
            } else if validate {
                self.check_tagged_value(field, tag, &mut Cursor::at(cursor.bytes_since(0), start))?;
            }
            visit(TaggedField { tag, span: start..cursor.position(), is_known: true });
        }
        Ok(())
    }

    /// Checks a tagged value, which must fill its size.
    fn check_tagged_value<'a>(
        self,
        field: &'a schema::Field,
        tag: u32,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<()> {
        let position = cursor.position();
        let size = cursor.remaining();
        match self.read_field(field, cursor) {
            Ok(_) if cursor.remaining() == 0 => Ok(()),
            result => {
                Err(tagged_value_error(tag, position, size, result.map(|_| cursor.remaining())))
            }
        }
    }

    pub(super) fn read_field<'a>(
        self,
        field: &'a schema::Field,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<Value<'a>> {
        if !field.nullable_versions.contains(self.version) {
            return self.read_item(&field.kind, cursor);
        }
        // Kafka: a nullable struct is preceded by a byte that is negative for null.
        if matches!(field.kind, Type::Struct(_)) && cursor.i8()? < 0 {
            return Ok(Value::Null);
        }
        self.read_value(&field.kind, cursor)
    }

    /// Reads a value and moves past it.
    pub(super) fn read_value<'a>(
        self,
        kind: &'a Type,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<Value<'a>> {
        Ok(match kind {
            Type::Bool => Value::Bool(cursor.u8()? != 0),
            Type::Int8 => Value::Int(cursor.i8()?.into()),
            Type::Int16 => Value::Int(cursor.i16()?.into()),
            Type::Uint16 => Value::Uint16(cursor.u16()?),
            Type::Int32 => Value::Int(cursor.i32()?.into()),
            Type::Uint32 => Value::Int(cursor.u32()?.into()),
            Type::Int64 => Value::Int(cursor.i64()?),
            Type::Float64 => Value::Float(cursor.f64()?),
            Type::Uuid => Value::Uuid(cursor.uuid()?),
            Type::String => self.read_text(cursor)?,
            Type::Bytes => match self.read_compact_length(cursor)? {
                Some(length) => Value::Bytes(cursor.take(length as usize)?),
                None => Value::Null,
            },
            Type::Array(item) => self.read_list(item, cursor)?,
            Type::Struct(layout) => self.read_nested(layout, cursor)?,
        })
    }

    fn read_text<'a>(self, cursor: &mut Cursor<'a>) -> CursorResult<Value<'a>> {
        let position = cursor.position();
        let Some(length) = self.read_compact_length(cursor)? else {
            return Ok(Value::Null);
        };
        if length > MAX_STRING_BYTES {
            return Err(CursorError { position, kind: CursorErrorKind::StringTooLong });
        }
        Ok(Value::Text(Text::new(cursor.take(length as usize)?)))
    }

    fn read_list<'a>(
        self,
        item_type: &'a Type,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<Value<'a>> {
        let position = cursor.position();
        let Some(len) = self.read_compact_length(cursor)? else {
            return Ok(Value::Null);
        };
        let start = cursor.position();
        if let Some(size) = fixed_size(item_type) {
            cursor.take((len as usize).saturating_mul(size))?;
        } else {
            // Every item takes at least one byte, so the remaining input bounds the loop.
            cursor.require_remaining(len.into(), position)?;
            for _ in 0..len {
                self.read_item(item_type, cursor)?;
            }
        }
        Ok(Value::Array(List { item_type, reader: self, record_bytes: cursor.bytes(), start, len }))
    }

    fn read_nested<'a>(
        self,
        layout: &'a schema::Struct,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<Value<'a>> {
        // Kafka: only nested structs refuse a version that their schema does not know.
        if self.version > self.highest_known_version {
            return Err(cursor.error(CursorErrorKind::UnknownVersion(self.version)));
        }
        self.read_struct(layout, cursor).map(Value::Struct)
    }

    pub(super) fn read_item<'a>(
        self,
        kind: &'a Type,
        cursor: &mut Cursor<'a>,
    ) -> CursorResult<Value<'a>> {
        let position = cursor.position();
        match self.read_value(kind, cursor)? {
            Value::Null => Err(CursorError { position, kind: CursorErrorKind::UnexpectedNull }),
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
