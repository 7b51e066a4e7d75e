//! Schema-driven decoding of any record, field by field.
//!
//! Decoding walks the record once to validate it and find its end. Values are then read in place on
//! each access, so memory use never depends on counts in the input.

pub(crate) mod kafka_compat;
pub(crate) mod masks;
mod reader;
pub(crate) mod unknown_tags;

use super::ParseError;
use super::control::{ControlRecordError, control_schema_version, control_type};
use super::frame::Frame;
use super::owned::{Fields, OwnedValue};
use super::value::{Field, Text};
use crate::base::bytes::Cursor;
use crate::base::ids::Uuid;
use crate::record::schema::{self, DefaultValue, RecordSchema, Schemas, Type};
use reader::{Reader, Strictness, TaggedField};
use std::ops::Range;

/// A metadata record and the bytes after it.
#[derive(Clone, Copy, Debug)]
pub struct DynamicRecord<'a> {
    /// The frame it came in.
    pub frame: Frame<'a>,
    /// The schema that decoded it.
    pub schema: &'a RecordSchema,
    /// Its fields.
    pub data: Struct<'a>,
    /// Trailing bytes. Kafka rejects a record that has any.
    pub leftover: &'a [u8],
}

/// A control record that has a schema.
#[derive(Clone, Copy, Debug)]
pub struct DynamicControlRecord<'a> {
    /// Its fields.
    pub data: Struct<'a>,
    /// Trailing bytes, which Kafka ignores.
    pub leftover: &'a [u8],
}

/// Reads the value of a metadata record by schema. A null value is read as an empty one.
///
/// # Errors
/// [`ParseError`] says at which stage decoding failed. Trailing bytes are not an error here.
pub fn decode<'a>(
    schemas: &'a Schemas,
    value: &'a [u8],
) -> Result<DynamicRecord<'a>, ParseError<'a>> {
    let frame = Frame::parse(value).map_err(ParseError::Frame)?;
    let schema = schemas.metadata_for_version(frame.api_key, frame.version);
    let schema = schema.ok_or_else(|| ParseError::unknown(schemas, frame))?;
    decode_body(schema, frame, value, Strictness::Strict)
}

fn decode_body<'a>(
    schema: &'a RecordSchema,
    frame: Frame<'a>,
    value: &'a [u8],
    strictness: Strictness,
) -> Result<DynamicRecord<'a>, ParseError<'a>> {
    let mut cursor = Cursor::at(value, frame.body_start);
    let data = Reader::new(schema, frame.version, strictness)
        .read_struct(&schema.layout, &mut cursor)
        .map_err(|error| ParseError::MalformedBody(frame, error))?;
    Ok(DynamicRecord { frame, schema, data, leftover: cursor.rest() })
}

/// Decodes a record of an unknown higher version with the newest known layout. Returns `None` if
/// the body cannot be decoded or has trailing bytes.
pub(crate) fn decode_with_newest_layout<'a>(
    schemas: &'a Schemas,
    frame: Frame<'a>,
    value: &'a [u8],
) -> Option<DynamicRecord<'a>> {
    let newest = schemas
        .newest_metadata_schema(frame.api_key)
        .filter(|newest| newest.versions.highest() < frame.version)?;
    let known = Frame { version: newest.versions.highest(), ..frame };
    decode_body(newest, known, value, Strictness::Strict)
        .ok()
        .filter(|decoded| decoded.leftover.is_empty())
}

/// Reads a control record by schema; `None` for a type that has none.
///
/// # Errors
/// When the key or the value cannot be read.
pub fn decode_control<'a>(
    schemas: &'a Schemas,
    key: &[u8],
    value: &'a [u8],
) -> Result<Option<DynamicControlRecord<'a>>, ControlRecordError> {
    let type_id = control_type(key)?;
    let Some(schema) = schemas.control(type_id) else {
        return Ok(None);
    };
    let version = control_schema_version(type_id, value);
    let mut cursor = Cursor::new(value);
    let data = Reader::new(schema, version, Strictness::Strict)
        .read_struct(&schema.layout, &mut cursor)
        .map_err(|error| ControlRecordError::MalformedValue { type_id, error })?;
    Ok(Some(DynamicControlRecord { data, leftover: cursor.rest() }))
}

/// A value of a field or list item.
#[derive(Clone, Copy, Debug)]
pub enum Value<'a> {
    /// Null, also an absent nested struct.
    Null,
    /// `bool`.
    Bool(bool),
    /// A signed integer of any width.
    Int(i64),
    /// An unsigned 16-bit integer.
    Uint16(u16),
    /// `float64`.
    Float(f64),
    /// `uuid`.
    Uuid(Uuid),
    /// `string`, which may be invalid UTF-8.
    Text(Text<'a>),
    /// `bytes`.
    Bytes(&'a [u8]),
    /// A list of any type.
    Array(List<'a>),
    /// A nested struct.
    Struct(Struct<'a>),
}

/// A field of a [`Struct`].
#[derive(Clone, Debug)]
pub struct FieldView<'a> {
    /// Its index in the schema's fields.
    pub index: usize,
    /// Its definition.
    pub field: &'a schema::Field,
    /// Its value and whether the record holds it.
    pub value: Field<Value<'a>>,
    /// The field's byte range in the record value, if present.
    pub span: Option<Range<usize>>,
}

/// A record or nested struct, read in place.
#[derive(Clone, Copy, Debug)]
pub struct Struct<'a> {
    layout: &'a schema::Struct,
    reader: Reader,
    record_bytes: &'a [u8],
    start: usize,
    tags_start: usize,
    end: usize,
}

/// A list, read in place.
#[derive(Clone, Copy, Debug)]
pub struct List<'a> {
    item_type: &'a Type,
    reader: Reader,
    record_bytes: &'a [u8],
    start: usize,
    len: u32,
}

impl<'a> Struct<'a> {
    /// The name of its schema: of the record, or of the nested struct.
    pub(crate) fn name(&self) -> &'a str {
        &self.layout.name
    }

    pub(crate) fn layout(&self) -> &'a schema::Struct {
        self.layout
    }

    /// The schema version used for decoding.
    pub(crate) fn version(&self) -> i16 {
        self.reader.version
    }

    /// The byte range in the record value.
    pub fn span(&self) -> Range<usize> {
        self.start..self.end
    }

    /// The position of the tagged field count in the record value.
    pub(super) fn tags_start(&self) -> usize {
        self.tags_start
    }

    /// Every field of the schema in schema order, absent ones too.
    pub fn fields(&self) -> impl Iterator<Item = FieldView<'a>> + use<'a> {
        let this = *self;
        let tags = self.known_tag_positions();
        let mut cursor = Cursor::at(self.record_bytes, self.start);
        this.layout.fields.iter().enumerate().map_while(move |(index, field)| {
            let mut tagged;
            let source = if !field.versions.contains(this.reader.version) {
                return Some(FieldView {
                    index,
                    field,
                    value: Field::NotInVersion(default_value(field)),
                    span: None,
                });
            } else if !field.is_tagged(this.reader.version) {
                &mut cursor
            } else if let Some(start @ 1..) =
                field.tag.and_then(|tag| tags.get(tag as usize).copied())
            {
                tagged = Cursor::at(this.record_bytes, start);
                &mut tagged
            } else {
                return Some(FieldView {
                    index,
                    field,
                    value: Field::Default(default_value(field)),
                    span: None,
                });
            };
            let start = source.position();
            let value = this.reader.read_field(field, source).ok()?;
            Some(FieldView {
                index,
                field,
                value: Field::Present(value),
                span: Some(start..source.position()),
            })
        })
    }

    /// Whether the record has tagged fields, known or not.
    fn has_tags(&self) -> bool {
        self.record_bytes.get(self.tags_start) != Some(&0)
    }

    /// A bit for the tag of each known tagged field that the record holds.
    pub fn known_tag_mask(&self) -> u32 {
        self.known_tag_positions()
            .iter()
            .rev()
            .fold(0, |bits, start| bits << 1 | u32::from(*start > 0))
    }

    /// A field by its schema name.
    pub(crate) fn get(&self, name: &str) -> Option<FieldView<'a>> {
        self.fields().find(|f| f.field.name == name)
    }

    /// Where the value of each known tagged field starts, by tag; 0 if absent. If a tag is
    /// repeated, the last one wins.
    fn known_tag_positions(&self) -> [usize; 32] {
        let mut tags = [0; 32];
        if self.has_tags() {
            self.walk_tags(&mut |tag| {
                if tag.is_known
                    && let Some(start) = tags.get_mut(tag.tag as usize)
                {
                    *start = tag.span.start;
                }
            });
        }
        tags
    }

    pub(crate) fn count_unknown_tags_recursive(&self) -> u32 {
        let mut count = 0u32;
        unknown_tags::for_each_unknown_tag(self, &mut |_, _, _| count = count.saturating_add(1));
        count
    }

    /// Calls `visit` with the tag and byte range (in the record value) of each unknown tagged
    /// field.
    pub fn for_each_unknown_tag(&self, visit: &mut dyn FnMut(u32, Range<usize>)) {
        self.walk_tags(&mut |tag| {
            if !tag.is_known {
                visit(tag.tag, tag.span);
            }
        });
    }

    fn walk_tags(&self, visit: &mut dyn FnMut(TaggedField)) {
        let mut cursor = Cursor::at(self.record_bytes, self.tags_start);
        // It cannot fail: the section was walked when the struct was read.
        let _ = self.reader.read_tags(self.layout, &mut cursor, false, visit);
    }

    /// The bytes of a span.
    pub fn bytes(&self, span: Range<usize>) -> &'a [u8] {
        self.record_bytes.get(span).unwrap_or_default()
    }
}

/// The value of an absent field.
pub(crate) fn default_value<'a>(field: &'a schema::Field) -> Value<'a> {
    match (&field.default, &field.kind) {
        (DefaultValue::Null, _) | (_, Type::Struct(_)) => Value::Null,
        (DefaultValue::Text(text), _) => Value::Text(Text::new(text.as_bytes())),
        (DefaultValue::Uuid(id), _) => Value::Uuid(*id),
        (DefaultValue::Int(n), Type::Bool) => Value::Bool(*n != 0),
        (DefaultValue::Int(n), Type::Uint16) => {
            Value::Uint16(u16::try_from(*n).unwrap_or_default())
        }
        (DefaultValue::Int(n), _) => Value::Int(*n),
        (DefaultValue::Float(n), _) => Value::Float(*n),
        (DefaultValue::Zero, Type::Bool) => Value::Bool(false),
        (DefaultValue::Zero, Type::Uint16) => Value::Uint16(0),
        (DefaultValue::Zero, Type::Float64) => Value::Float(0.0),
        (DefaultValue::Zero, Type::Uuid) => Value::Uuid(Uuid::ZERO),
        (DefaultValue::Zero, Type::String) => Value::Text(Text::default()),
        (DefaultValue::Zero, Type::Bytes) => Value::Bytes(&[]),
        (DefaultValue::Zero, Type::Array(item_type)) => {
            let reader =
                Reader { version: 0, highest_known_version: 0, strictness: Strictness::Strict };
            Value::Array(List { item_type, reader, record_bytes: &[], start: 0, len: 0 })
        }
        (DefaultValue::Zero, _) => Value::Int(0),
    }
}

impl FieldView<'_> {
    /// Whether its value is the schema default.
    pub fn is_default(&self) -> bool {
        match (self.value.value(), default_value(self.field)) {
            (Value::Null, Value::Null) => true,
            (Value::Bool(a), Value::Bool(b)) => a == b,
            (Value::Int(a), Value::Int(b)) => a == b,
            (Value::Uint16(a), Value::Uint16(b)) => a == b,
            (Value::Float(a), Value::Float(b)) => a == b,
            (Value::Uuid(a), Value::Uuid(b)) => a == b,
            (Value::Text(a), Value::Text(b)) => a == b,
            (Value::Bytes(a), Value::Bytes(b)) => a == b,
            (Value::Array(a), Value::Array(b)) => a.is_empty() && b.is_empty(),
            _ => false,
        }
    }
}

impl<'a> List<'a> {
    pub(crate) fn len(&self) -> usize {
        self.len as usize
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The items in order, with their byte ranges in the record value.
    pub fn iter(&self) -> impl Iterator<Item = (Value<'a>, Range<usize>)> + use<'a> {
        let this = *self;
        let mut cursor = Cursor::at(self.record_bytes, self.start);
        (0..self.len).map_while(move |_| {
            let start = cursor.position();
            let value = this.reader.read_item(this.item_type, &mut cursor).ok()?;
            Some((value, start..cursor.position()))
        })
    }
}

impl From<Value<'_>> for OwnedValue {
    fn from(value: Value<'_>) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Bool(b) => Self::Bool(b),
            Value::Int(n) => Self::Int(n),
            Value::Uint16(n) => Self::Int(n.into()),
            Value::Float(n) => Self::Float(n),
            Value::Uuid(id) => Self::Uuid(id),
            Value::Text(text) => Self::Text(text.bytes().to_vec()),
            Value::Bytes(bytes) => bytes.into(),
            Value::Array(list) => Self::List(list.iter().map(|(item, _)| item.into()).collect()),
            Value::Struct(inner) => Self::Struct(Fields::from(inner)),
        }
    }
}

impl From<Struct<'_>> for Fields {
    /// The fields that the record holds, and its unknown tags.
    fn from(record: Struct<'_>) -> Self {
        let mut fields = Self::default();
        for view in record.fields() {
            if let Field::Present(value) = view.value {
                fields.put(&view.field.name, value.into());
            }
        }
        record.for_each_unknown_tag(&mut |tag, span| {
            fields.raw_tags.push((tag, record.bytes(span).to_vec()))
        });
        fields
    }
}
