//! Finds the JSON values in the bytes of a plan, and their places.

use super::{Mistake, Place, PlanError};
use serde::de::{self, Deserialize, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::fmt;

/// No part of a plan comes near this. It bounds the memory for a file that is no plan.
const MAX_KEYS: usize = 10_000;

/// The text of a plan. Only its comments may be in another encoding than UTF-8.
pub(super) struct JsonText<'t> {
    bytes: &'t [u8],
    /// The offset that was last asked for, and its place. Entries come in order.
    last_place: Cell<(usize, Place)>,
}

impl<'t> JsonText<'t> {
    const START: (usize, Place) = (0, Place { line: 1, column: 1 });

    pub(super) fn new(bytes: &'t [u8]) -> Self {
        Self { bytes, last_place: Cell::new(Self::START) }
    }

    /// Where `part`, a slice of the text, begins.
    pub(super) fn place_of(&self, part: impl AsRef<[u8]>) -> Place {
        let offset = part.as_ref().as_ptr().addr() - self.bytes.as_ptr().addr();
        let last = self.last_place.get();
        let (start, from) = if last.0 <= offset { last } else { Self::START };

        let between = &self.bytes[start..offset];
        let place = match memchr::memrchr(b'\n', between) {
            None => Place { column: from.column + between.len(), ..from },
            Some(last_break) => Place {
                line: from.line + memchr::memchr_iter(b'\n', between).count(),
                column: between.len() - last_break,
            },
        };
        self.last_place.set((offset, place));
        place
    }

    /// The value that `rest` begins with, or `None` if the text ends inside it.
    pub(super) fn first_value(&self, rest: &'t [u8]) -> Result<Option<&'t RawValue>, PlanError> {
        let value = match <&RawValue>::deserialize(&mut serde_json::Deserializer::from_slice(rest))
        {
            Ok(value) => value,
            Err(error) if error.is_eof() => return Ok(None),
            Err(error) => return Err(self.describe_error(rest, &error)),
        };
        match serde_json::from_str::<UniqueKeys>(value.get()) {
            Ok(UniqueKeys) => Ok(Some(value)),
            Err(error) => Err(self.describe_error(rest, &error)),
        }
    }

    /// `error` counts from the start of `rest`.
    fn describe_error(&self, rest: &'t [u8], error: &serde_json::Error) -> PlanError {
        let start = self.place_of(rest);
        let earlier_lines =
            rest.split_inclusive(|byte| *byte == b'\n').take(error.line().max(1) - 1);
        let read_len = earlier_lines.map(<[u8]>::len).sum::<usize>() + error.column();
        let read = &rest[..read_len.min(rest.len())];
        if let Err(invalid) = std::str::from_utf8(read)
            && invalid.error_len().is_some()
        {
            return Mistake::new("this text is not in UTF-8")
                .with_help("save the plan as UTF-8")
                .at(self.place_of(&rest[invalid.valid_up_to()..]));
        }

        let place = self.place_of(&rest[read.len().saturating_sub(1)..]);
        if error.is_data() {
            return Mistake::new(reason_of(error))
                .with_help("give each change its own pair of braces, with each key once")
                .at(place);
        }

        let around = String::from_utf8_lossy(
            &rest[read.len().saturating_sub(80)..rest.len().min(read.len() + 3)],
        );
        let help = if around.contains(['“', '”', '„']) || rest.starts_with(b"{'") {
            "JSON needs straight double quotes (\")".to_owned()
        } else {
            format!("check the entry that begins at {start}")
        };
        Mistake::new(format!("this is not valid JSON: {}", reason_of(error)))
            .with_help(help)
            .at(place)
    }
}

/// Skips white space, commas, byte order marks, comments, and the fences of a ticket's code block.
pub(super) fn skip_filler(mut text: &[u8]) -> &[u8] {
    loop {
        text = skip_while(text.trim_ascii_start(), |c| {
            c.is_whitespace() || ",\u{feff}\x1a".contains(c)
        });
        if text.starts_with(b"```") {
            // A fence may have a language and attributes. In a chat, an entry follows on its line.
            text = skip_while(skip_while(text, |c| c == '`'), |c| {
                !is_line_break(c) && !"{[`".contains(c)
            });
        } else if text.starts_with(b"#") || text.starts_with(b"//") {
            text = skip_while(text, |c| !is_line_break(c));
        } else {
            return text;
        }
    }
}

/// Also those that only some editors show as one.
fn is_line_break(c: char) -> bool {
    matches!(c, '\n'..='\r' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

/// A byte that is not UTF-8 counts as the replacement character.
fn skip_while(mut text: &[u8], is_skipped: impl Fn(char) -> bool) -> &[u8] {
    while let Some(chunk) = text[..text.len().min(char::MAX_LEN_UTF8)].utf8_chunks().next() {
        let first = chunk.valid().chars().next();
        if !is_skipped(first.unwrap_or(char::REPLACEMENT_CHARACTER)) {
            break;
        }
        text = &text[first.map_or(1, char::len_utf8)..];
    }
    text
}

/// The elements of a list, one at a time, since a file that is no plan may have a billion. `None`
/// for any other value.
pub(super) fn elements(list: &RawValue) -> Option<impl Iterator<Item = &RawValue>> {
    let mut rest = list.get().strip_prefix('[')?;
    Some(std::iter::from_fn(move || {
        rest = rest.trim_start_matches([' ', '\t', '\r', '\n', ',']);
        let element =
            <&RawValue>::deserialize(&mut serde_json::Deserializer::from_str(rest)).ok()?;
        rest = &rest[element.get().len()..];
        Some(element)
    }))
}

/// The error without its position, which counts from the start of one value.
pub(super) fn reason_of(error: &serde_json::Error) -> String {
    let text = error.to_string();
    text.rsplit_once(" at line ").map_or(&*text, |(reason, _)| reason).to_owned()
}

/// Any JSON in which no object repeats a key. `serde_json` would keep only the last one.
struct UniqueKeys;

impl<'de> Deserialize<'de> for UniqueKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

impl<'de> Visitor<'de> for UniqueKeys {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        let mut keys = BTreeSet::new();
        while let Some(key) = map.next_key::<String>()? {
            if let Some(key) = keys.replace(key) {
                return Err(de::Error::custom(format!("the key '{key}' occurs twice")));
            }
            if keys.len() > MAX_KEYS {
                return Err(de::Error::custom("this object has too many keys for a plan"));
            }
            map.next_value::<Self>()?;
        }
        Ok(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Self, A::Error> {
        while list.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_str<E>(self, _: &str) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }
}
