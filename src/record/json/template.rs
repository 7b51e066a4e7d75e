//! A fast path that writes high-volume records as JSON in one walk over their bytes.
//!
//! A template is a schema narrowed to one version, with its keys and defaults ready as text. Only
//! records that consist of numbers and ids have one, so a template never handles a secret. It gives
//! up on anything unusual and leaves that to [`JsonWriter`], which writes the same text; the fuzz
//! target `record` compares the two.

use super::JsonWriter;
use crate::base::bytes::Cursor;
use crate::record::schema::{Field, RecordSchema, Schemas, Type};
use crate::record::{Frame, dynamic};
use std::sync::LazyLock;

/// How to write one version of one built-in record type.
#[derive(Debug)]
pub struct JsonTemplate {
    /// The schema that it was made from.
    pub schema: &'static RecordSchema,
    /// The record version that it writes.
    pub version: i16,
    field_templates: Vec<FieldTemplate>,
}

/// One field.
#[derive(Debug)]
struct FieldTemplate {
    /// `,"leaderEpoch":` and its length. A copy of fixed size is faster than an exact one.
    padded_key_and_len: ([u8; 32], usize),
    item_type: Scalar,
    is_list: bool,
    /// For a tagged field, its tag and its default as JSON.
    tag_and_default: Option<(usize, String)>,
}

#[derive(Clone, Copy, Debug)]
enum Scalar {
    Int8,
    Int32,
    Int64,
    Uuid,
}

type ValuesByTag<'a> = [Option<&'a [u8]>; 16];

impl JsonTemplate {
    /// The template for the type and version in a frame, if there is one.
    #[inline]
    pub fn for_frame(frame: &Frame<'_>) -> Option<&'static Self> {
        static TEMPLATES: LazyLock<Vec<Vec<Option<JsonTemplate>>>> = LazyLock::new(|| {
            let schemas = Schemas::builtin();
            let versions = |key| {
                let highest =
                    schemas.builtin_metadata(key).map_or(-1, |schema| schema.versions.highest());
                (0..=highest)
                    .map(|version| {
                        JsonTemplate::new(schemas.metadata_for_version(key, version)?, version)
                    })
                    .collect()
            };
            (0..=schemas.all_builtin_metadata().last().map_or(0, |schema| schema.type_id))
                .map(versions)
                .collect()
        });
        TEMPLATES.get(frame.api_key as usize)?.get(frame.version as usize)?.as_ref()
    }

    fn new(schema: &'static RecordSchema, version: i16) -> Option<Self> {
        let fields = schema.layout.fields_in_version(version);
        Some(Self {
            schema,
            version,
            field_templates: fields
                .map(|field| FieldTemplate::new(field, version))
                .collect::<Option<_>>()?,
        })
    }

    /// Appends the fields in the body of a record as [`JsonWriter::write_fields`] does, and returns
    /// a bit for each tag that it has. Appends nothing and returns `None` for a body that is
    /// damaged, long, or not as Kafka writes it.
    pub fn try_write_returning_tags(&self, body: &[u8], out: &mut String) -> Option<u32> {
        let mut text = [0; 640];
        let (mut length, mut rest) = self.write_fields(body, &mut None, &mut text)?;
        let mut tags = 0u32;
        // Tagged fields come last on the wire but not in the JSON, so rewrite the text if there are
        // any.
        if let count @ 1.. = rest.uvarint().ok()? {
            let mut tagged: ValuesByTag<'_> = Default::default();
            for _ in 0..count {
                let tag = rest.uvarint().ok()?;
                let size = rest.uvarint().ok()?;
                if tagged.get_mut(tag as usize)?.replace(rest.take(size as usize).ok()?).is_some() {
                    return None;
                }
                tags |= 1 << tag;
            }
            (length, _) = self.write_fields(body, &mut Some(&mut tagged), &mut text)?;
            if tagged.iter().any(Option::is_some) {
                return None;
            }
        }
        // The brace takes the place of the first comma.
        text[0] = b'{';
        // UTF-8 is checked much faster in whole words.
        let text = str::from_utf8(text.get(..=length | 15)?).ok()?;
        if rest.remaining() != 0 {
            return None;
        }
        out.push_str(text.get(..length.max(1))?);
        out.push('}');
        Some(tags)
    }

    /// Writes the fields and takes the known ones out of `tagged`. Returns the length of the text
    /// and where the tags begin.
    fn write_fields<'a>(
        &self,
        body: &'a [u8],
        tagged: &mut Option<&mut ValuesByTag<'a>>,
        text: &mut [u8],
    ) -> Option<(usize, Cursor<'a>)> {
        let mut out = FixedBuffer { text, length: 0 };
        let mut cursor = Cursor::new(body);
        for template in &self.field_templates {
            let Some((tag, default)) = &template.tag_and_default else {
                template.write(&mut cursor, &mut out)?;
                continue;
            };
            if let Some(value) = tagged.as_mut().and_then(|tagged| tagged.get_mut(*tag)?.take()) {
                let mut value = Cursor::new(value);
                let start = out.length.saturating_add(template.padded_key_and_len.1);
                template.write(&mut value, &mut out)?;
                // Kafka never writes tagged defaults, and our two JSON forms treat them
                // differently.
                if value.remaining() > 0 || out.text.get(start..out.length)? == default.as_bytes() {
                    return None;
                }
            }
        }
        Some((out.length, cursor))
    }
}

impl FieldTemplate {
    fn new(field: &Field, version: i16) -> Option<Self> {
        let (kind, is_list) = match &field.kind {
            Type::Array(item) => (&**item, true),
            kind => (kind, false),
        };
        let item_type = match kind {
            Type::Int8 => Scalar::Int8,
            Type::Int32 => Scalar::Int32,
            Type::Int64 => Scalar::Int64,
            Type::Uuid => Scalar::Uuid,
            _ => return None,
        };
        let key = (
            format!("{:32}", field.json_key_prefix).into_bytes().try_into().ok()?,
            field.json_key_prefix.len(),
        );

        let mut tag_and_default = None;
        if let Some(tag) = field.tag
            && field.is_tagged(version)
        {
            let mut default = String::new();
            JsonWriter::default().write_value(dynamic::default_value(field), &mut default);
            tag_and_default = Some((tag as usize, default));
        }
        Some(Self { padded_key_and_len: key, item_type, is_list, tag_and_default })
    }

    #[inline(always)]
    fn write(&self, cursor: &mut Cursor<'_>, out: &mut FixedBuffer<'_>) -> Option<()> {
        out.put(self.padded_key_and_len.0, self.padded_key_and_len.1)?;
        if !self.is_list {
            return out.write_scalar(self.item_type, cursor);
        }
        out.put(*b"[", 1)?;
        for n in 0..cursor.uvarint().ok()?.checked_sub(1)? {
            out.put(*b",", usize::from(n > 0))?;
            out.write_scalar(self.item_type, cursor)?;
        }
        out.put(*b"]", 1)
    }
}

/// Text in a buffer that does not grow.
struct FixedBuffer<'t> {
    text: &'t mut [u8],
    length: usize,
}

impl FixedBuffer<'_> {
    /// Returns space for `N` bytes, but advances by only `used`.
    #[inline(always)]
    fn reserve_and_advance<const N: usize>(&mut self, used: usize) -> Option<&mut [u8; N]> {
        let slot = self.text.get_mut(self.length..)?.first_chunk_mut()?;
        self.length = self.length.wrapping_add(used);
        Some(slot)
    }

    #[inline(always)]
    fn put<const N: usize>(&mut self, bytes: [u8; N], used: usize) -> Option<()> {
        self.reserve_and_advance(used).map(|slot| *slot = bytes)
    }

    #[inline(always)]
    fn write_scalar(&mut self, item: Scalar, cursor: &mut Cursor<'_>) -> Option<()> {
        let number = match item {
            Scalar::Int8 => cursor.i8().ok()?.into(),
            Scalar::Int32 => cursor.i32().ok()?.into(),
            Scalar::Int64 => cursor.i64().ok()?,
            Scalar::Uuid => {
                let [open, id @ .., close] = self.reserve_and_advance::<24>(24)?;
                *open = b'"';
                *close = b'"';
                cursor.uuid().ok()?.write_base64(id);
                return Some(());
            }
        };
        match crate::base::text::lookup_padded_digits(number) {
            Some((digits, used)) => self.put(*digits.as_bytes().first_chunk::<4>()?, used),
            None => number
                .format_into(&mut std::fmt::NumBuffer::new())
                .bytes()
                .try_for_each(|digit| self.put([digit], 1)),
        }
    }
}
