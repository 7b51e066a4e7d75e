//! A fast path that writes high-volume records as JSON in one walk over their bytes.
//!
//! A plan is a schema narrowed to one version, with its keys and defaults ready as text. Only records that consist of
//! numbers and ids have one, so a plan never handles a secret. It gives up on anything unusual and leaves that to
//! [`Json`], which writes the same text; the fuzz target `record` compares the two.

use super::Frame;
use super::dynamic;
use super::json::Json;
use crate::bytes::Cursor;
use crate::schema::{Field, Record, Schemas, Type};
use std::sync::LazyLock;

/// How to write one version of one built-in record type.
#[derive(Debug)]
pub struct Plan {
    /// The schema that it was made from.
    pub schema: &'static Record,
    pub version: i16,
    steps: Vec<Step>,
}

/// One field.
#[derive(Debug)]
struct Step {
    /// `,"leaderEpoch":` and its length. A copy of fixed size is faster than an exact one.
    key: ([u8; 32], usize),
    item: Item,
    is_list: bool,
    /// For a tagged field, its tag and its default as JSON.
    tagged: Option<(usize, String)>,
}

#[derive(Clone, Copy, Debug)]
enum Item {
    Int8,
    Int32,
    Int64,
    Uuid,
}

/// The values of tagged fields by tag.
type Tagged<'a> = [Option<&'a [u8]>; 16];

impl Plan {
    /// The plan for the type and version in a frame, if there is one.
    pub fn of(frame: &Frame<'_>) -> Option<&'static Self> {
        static PLANS: LazyLock<Vec<Vec<Option<Plan>>>> = LazyLock::new(|| {
            let schemas = Schemas::builtin();
            let versions = |key| {
                let highest = schemas.built_in(key).map_or(-1, |schema| schema.versions.highest());
                (0..=highest).map(|version| Plan::new(schemas.metadata_at(key, version)?, version)).collect()
            };
            (0..=schemas.all_metadata().last().map_or(0, |schema| schema.key)).map(versions).collect()
        });
        PLANS.get(frame.api_key as usize)?.get(frame.version as usize)?.as_ref()
    }

    fn new(schema: &'static Record, version: i16) -> Option<Self> {
        let fields = schema.layout.fields.iter().filter(|field| field.versions.contains(version));
        Some(Self { schema, version, steps: fields.map(|field| Step::new(field, version)).collect::<Option<_>>()? })
    }

    /// Appends the fields in the body of a record as [`Json::fields`] does, and returns a bit for each tag that it has.
    /// Appends nothing and returns `None` for a body that is damaged, long, or not as Kafka writes it.
    pub fn write(&self, body: &[u8], out: &mut String) -> Option<u32> {
        let mut text = [0; 640];
        let (mut length, mut rest) = self.walk(body, &mut None, &mut text)?;
        let mut tags = 0u32;
        // Tagged fields come last on the wire but not in the JSON, so rewrite the text if there are any.
        if let count @ 1.. = rest.uvarint().ok()? {
            let mut tagged: Tagged<'_> = Default::default();
            for _ in 0..count {
                let (tag, size) = (rest.uvarint().ok()?, rest.uvarint().ok()?);
                if tagged.get_mut(tag as usize)?.replace(rest.take(size as usize).ok()?).is_some() {
                    return None;
                }
                tags |= 1 << tag;
            }
            (length, _) = self.walk(body, &mut Some(&mut tagged), &mut text)?;
            if tagged.iter().any(Option::is_some) {
                return None;
            }
        }
        // The brace takes the place of the first comma.
        text[0] = b'{';
        // UTF-8 is checked much faster in whole words.
        let text = str::from_utf8(text.get(..=length | 15)?).ok()?;
        out.push_str(text.get(..length.max(1)).filter(|_| rest.left() == 0)?);
        out.push('}');
        Some(tags)
    }

    /// Writes the fields and takes the known ones out of `tagged`. Returns the length of the text and where the tags begin.
    fn walk<'a>(
        &self,
        body: &'a [u8],
        tagged: &mut Option<&mut Tagged<'a>>,
        text: &mut [u8],
    ) -> Option<(usize, Cursor<'a>)> {
        let (mut out, mut from) = (Out { text, length: 0 }, Cursor::new(body));
        for step in &self.steps {
            let Some((tag, default)) = &step.tagged else {
                step.write(&mut from, &mut out)?;
                continue;
            };
            if let Some(value) = tagged.as_mut().and_then(|tagged| tagged.get_mut(*tag)?.take()) {
                let (mut value, start) = (Cursor::new(value), out.length.saturating_add(step.key.1));
                step.write(&mut value, &mut out)?;
                // Kafka never writes tagged defaults, and our two JSON forms treat them differently.
                if value.left() > 0 || out.text.get(start..out.length)? == default.as_bytes() {
                    return None;
                }
            }
        }
        Some((out.length, from))
    }
}

impl Step {
    fn new(field: &Field, version: i16) -> Option<Self> {
        let (kind, is_list) = match &field.kind {
            Type::Array(item) => (&**item, true),
            kind => (kind, false),
        };
        let item = match kind {
            Type::Int8 => Item::Int8,
            Type::Int32 => Item::Int32,
            Type::Int64 => Item::Int64,
            Type::Uuid => Item::Uuid,
            _ => return None,
        };
        let key = (format!("{:32}", field.json_key).into_bytes().try_into().ok()?, field.json_key.len());
        let tagged = field.tag.filter(|_| field.is_tagged(version)).map(|tag| {
            let mut default = String::new();
            Json::default().value(dynamic::default(field), &mut default);
            (tag as usize, default)
        });
        Some(Self { key, item, is_list, tagged })
    }

    #[inline(always)]
    fn write(&self, from: &mut Cursor<'_>, out: &mut Out<'_>) -> Option<()> {
        out.put(self.key.0, self.key.1)?;
        if !self.is_list {
            return out.item(self.item, from);
        }
        out.put(*b"[", 1)?;
        for n in 0..from.uvarint().ok()?.checked_sub(1)? {
            out.put(*b",", usize::from(n > 0))?;
            out.item(self.item, from)?;
        }
        out.put(*b"]", 1)
    }
}

/// Text in a buffer that does not grow.
struct Out<'t> {
    text: &'t mut [u8],
    length: usize,
}

impl Out<'_> {
    /// Returns space for `N` bytes, but advances by only `used`.
    #[inline(always)]
    fn next<const N: usize>(&mut self, used: usize) -> Option<&mut [u8; N]> {
        let room = self.text.get_mut(self.length..)?.first_chunk_mut()?;
        self.length = self.length.wrapping_add(used);
        Some(room)
    }

    #[inline(always)]
    fn put<const N: usize>(&mut self, bytes: [u8; N], used: usize) -> Option<()> {
        self.next(used).map(|room| *room = bytes)
    }

    #[inline(always)]
    fn item(&mut self, item: Item, from: &mut Cursor<'_>) -> Option<()> {
        let number = match item {
            Item::Int8 => from.i8().ok()?.into(),
            Item::Int32 => from.i32().ok()?.into(),
            Item::Int64 => from.i64().ok()?,
            Item::Uuid => {
                let [open, id @ .., close] = self.next::<24>(24)?;
                (*open, *close) = (b'"', b'"');
                from.uuid().ok()?.write(id);
                return Some(());
            }
        };
        match crate::text::small_number(number) {
            Some((digits, used)) => self.put(*digits.as_bytes().first_chunk::<4>()?, used),
            None => itoa::Buffer::new().format(number).bytes().try_for_each(|digit| self.put([digit], 1)),
        }
    }
}
