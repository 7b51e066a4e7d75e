//! Field values, borrowed from the bytes of a record: strings, lists, tagged fields.
//!
//! All values were validated when the record was decoded, so reading them again cannot fail.

use crate::base::bytes::{Cursor, CursorError, CursorErrorKind, CursorResult};
use crate::base::ids::Uuid;
use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

/// Receives field positions while a record is decoded. `()` ignores them.
pub trait SpanSink {
    /// Whether to call [`SpanSink::invalid_utf8`]. The check costs time, so it is skipped by
    /// default.
    const CHECKS_UTF8: bool = false;

    /// A field was read from a range of the value. Nested fields are reported before their parent.
    /// For a tagged field, the range covers only its value.
    #[inline(always)]
    fn field(&mut self, _name: &'static str, _start: usize, _end: usize) {}

    /// A tagged field that the schema does not know was skipped: its tag and its bytes.
    #[inline(always)]
    fn unknown_tag(&mut self, _tag: u32, _start: usize, _end: usize) {}

    /// Byte `position` of the value starts a string that is not UTF-8. Kafka decodes it with
    /// replacement characters.
    fn invalid_utf8(&mut self, _position: usize) {}
}

impl SpanSink for () {}

/// Counts unknown tagged fields and forwards all events to `inner`.
pub(super) struct UnknownTagCounter<'s, S> {
    pub(super) inner: &'s mut S,
    pub(super) unknown_count: u32,
}

impl<S: SpanSink> SpanSink for UnknownTagCounter<'_, S> {
    const CHECKS_UTF8: bool = S::CHECKS_UTF8;

    #[inline(always)]
    fn invalid_utf8(&mut self, position: usize) {
        self.inner.invalid_utf8(position);
    }

    #[inline(always)]
    fn field(&mut self, name: &'static str, start: usize, end: usize) {
        self.inner.field(name, start, end);
    }

    #[inline(always)]
    fn unknown_tag(&mut self, tag: u32, start: usize, end: usize) {
        self.unknown_count = self.unknown_count.saturating_add(1);
        self.inner.unknown_tag(tag, start, end);
    }
}

/// A type that can be decoded as a field or list item.
pub trait Decode<'a>: Sized {
    /// The encoded size in bytes, for fixed-size types.
    const SIZE: Option<usize> = None;

    /// Reads one value at the given record version.
    ///
    /// # Errors
    /// When the bytes are malformed or truncated.
    fn read<S: SpanSink>(
        cursor: &mut Cursor<'a>,
        version: i16,
        spans: &mut S,
    ) -> CursorResult<Self>;
}

macro_rules! impl_decode_fixed_size {
    ($($type:ty, $size:literal, $read:ident;)*) => {$(
        impl<'a> Decode<'a> for $type {
            const SIZE: Option<usize> = Some($size);

            #[inline(always)]
            fn read<S: SpanSink>(cursor: &mut Cursor<'a>, _: i16, _: &mut S) -> CursorResult<Self> {
                cursor.$read()
            }
        }
    )*};
}

impl_decode_fixed_size! {
    i8, 1, i8;
    i16, 2, i16;
    u16, 2, u16;
    i32, 4, i32;
    i64, 8, i64;
    f64, 8, f64;
    Uuid, 16, uuid;
}

impl<'a> Decode<'a> for bool {
    const SIZE: Option<usize> = Some(1);

    #[inline(always)]
    fn read<S: SpanSink>(cursor: &mut Cursor<'a>, _: i16, _: &mut S) -> CursorResult<Self> {
        Ok(cursor.u8()? != 0)
    }
}

/// Reads a compact length or count: an unsigned varint of the length plus one, or 0 for null.
#[inline(always)]
pub(super) fn read_compact_length(cursor: &mut Cursor<'_>) -> CursorResult<Option<u32>> {
    Ok(cursor.uvarint()?.checked_sub(1))
}

/// Implements [`Decode`] for a type by reading it as an `Option` and refusing null.
macro_rules! impl_decode_not_null {
    (#[$inline:meta] $type:ty $(, for $item:ident)?) => {
        impl<'a $(, $item: Decode<'a>)?> Decode<'a> for $type {
            #[$inline]
            fn read<S: SpanSink>(
                cursor: &mut Cursor<'a>,
                version: i16,
                spans: &mut S,
            ) -> CursorResult<Self> {
                let position = cursor.position();
                let value = <Option<Self>>::read(cursor, version, spans)?;
                value.ok_or(CursorError { position, kind: CursorErrorKind::UnexpectedNull })
            }
        }
    };
}

impl_decode_not_null! { #[inline] &'a [u8] }
impl_decode_not_null! { #[inline] Text<'a> }
impl_decode_not_null! { #[inline(always)] Array<'a, T>, for T }

impl<'a> Decode<'a> for Option<&'a [u8]> {
    #[inline]
    fn read<S: SpanSink>(cursor: &mut Cursor<'a>, _: i16, _: &mut S) -> CursorResult<Self> {
        let Some(length) = read_compact_length(cursor)? else {
            return Ok(None);
        };
        cursor.take(length as usize).map(Some)
    }
}

/// A string field: bytes that ought to be UTF-8.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Text<'a>(pub(super) &'a [u8]);

impl<'a> Text<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    /// The raw bytes.
    pub(crate) fn bytes(self) -> &'a [u8] {
        self.0
    }

    /// Whether the bytes are UTF-8.
    pub(crate) fn is_valid_utf8(self) -> bool {
        std::str::from_utf8(self.0).is_ok()
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0.is_empty()
    }

    /// The string as Kafka sees it: invalid UTF-8 is replaced exactly as Java replaces it.
    pub fn to_str(self) -> Cow<'a, str> {
        match std::str::from_utf8(self.0) {
            Ok(text) => Cow::Borrowed(text),
            Err(_) => Cow::Owned(super::java_utf8::decode(self.0)),
        }
    }
}

impl fmt::Debug for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.to_str())
    }
}

impl fmt::Display for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.to_str())
    }
}

impl PartialEq<str> for Text<'_> {
    fn eq(&self, other: &str) -> bool {
        self.0 == other.as_bytes()
    }
}

impl PartialEq<&str> for Text<'_> {
    fn eq(&self, other: &&str) -> bool {
        self.0 == other.as_bytes()
    }
}

/// The longest string that Kafka reads, in bytes.
pub(crate) const MAX_STRING_BYTES: u32 = 0x7fff;

impl<'a> Decode<'a> for Option<Text<'a>> {
    #[inline]
    fn read<S: SpanSink>(cursor: &mut Cursor<'a>, _: i16, spans: &mut S) -> CursorResult<Self> {
        let position = cursor.position();
        let Some(length) = read_compact_length(cursor)? else {
            return Ok(None);
        };
        if length > MAX_STRING_BYTES {
            return Err(CursorError { position, kind: CursorErrorKind::StringTooLong });
        }
        let text = Text(cursor.take(length as usize)?);
        if S::CHECKS_UTF8 && !text.is_valid_utf8() {
            spans.invalid_utf8(position);
        }
        Ok(Some(text))
    }
}

/// A list field, read from its bytes again each time it is walked.
#[derive(Clone, Copy)]
pub struct Array<'a, T> {
    bytes: &'a [u8],
    len: u32,
    version: i16,
    items: PhantomData<fn() -> T>,
}

impl<T> Default for Array<'_, T> {
    fn default() -> Self {
        Self::EMPTY
    }
}

impl<T> Array<'_, T> {
    pub(crate) const EMPTY: Self = Self { bytes: &[], len: 0, version: 0, items: PhantomData };

    /// The number of items.
    pub fn len(&self) -> usize {
        self.len as usize
    }

    /// Whether it has no items.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }
}

impl<'a, T: Decode<'a>> Array<'a, T> {
    /// The items in order.
    #[inline]
    pub fn iter(&self) -> ArrayIter<'a, T> {
        ArrayIter {
            cursor: Cursor::new(self.bytes),
            remaining: self.len,
            version: self.version,
            items: PhantomData,
        }
    }

    /// The item at an index; in constant time for numbers and ids.
    #[inline]
    pub(crate) fn get(&self, index: usize) -> Option<T> {
        if index >= self.len() {
            return None;
        }
        let Some(size) = T::SIZE else {
            return self.iter().nth(index);
        };
        let mut cursor = Cursor::at(self.bytes, index.saturating_mul(size));
        T::read(&mut cursor, self.version, &mut ()).ok()
    }

    /// The first item, if there is one.
    #[inline]
    pub fn first(&self) -> Option<T> {
        self.get(0)
    }

    /// Whether an item is in the list. Takes linear time.
    pub fn contains(&self, item: &T) -> bool
    where
        T: PartialEq,
    {
        self.iter().any(|i| i == *item)
    }

    #[cfg(test)]
    pub(crate) fn to_vec(&self) -> Vec<T> {
        self.iter().collect()
    }
}

impl<'a, T: Decode<'a>> Decode<'a> for Option<Array<'a, T>> {
    #[inline(always)]
    fn read<S: SpanSink>(
        cursor: &mut Cursor<'a>,
        version: i16,
        spans: &mut S,
    ) -> CursorResult<Self> {
        let position = cursor.position();
        let Some(len) = read_compact_length(cursor)? else {
            return Ok(None);
        };
        let bytes = if let Some(size) = T::SIZE {
            let wanted = u64::from(len).saturating_mul(size as u64);
            cursor.take(usize::try_from(wanted).unwrap_or(usize::MAX))?
        } else {
            // Every item takes at least one byte, so the remaining input bounds the loop.
            cursor.require_remaining(len.into(), position)?;
            let start = cursor.position();
            for _ in 0..len {
                T::read(cursor, version, spans)?;
            }
            cursor.bytes_since(start)
        };
        Ok(Some(Array { bytes, len, version, items: PhantomData }))
    }
}

impl<T> PartialEq for Array<'_, T> {
    /// Within one record version, equal bytes mean equal items.
    fn eq(&self, other: &Self) -> bool {
        self.bytes == other.bytes && self.len == other.len
    }
}

impl<T> Eq for Array<'_, T> {}

impl<'a, T: Decode<'a> + fmt::Debug> fmt::Debug for Array<'a, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.iter()).finish()
    }
}

impl<'a, T: Decode<'a>> IntoIterator for Array<'a, T> {
    type Item = T;
    type IntoIter = ArrayIter<'a, T>;

    fn into_iter(self) -> ArrayIter<'a, T> {
        self.iter()
    }
}

/// The items of an [`Array`].
#[derive(Clone)]
pub struct ArrayIter<'a, T> {
    cursor: Cursor<'a>,
    remaining: u32,
    version: i16,
    items: PhantomData<fn() -> T>,
}

impl<'a, T: Decode<'a>> Iterator for ArrayIter<'a, T> {
    type Item = T;

    #[inline]
    fn next(&mut self) -> Option<T> {
        // Items of a fixed size end with their bytes.
        self.remaining = if T::SIZE.is_some() {
            self.remaining.saturating_sub(1)
        } else {
            self.remaining.checked_sub(1)?
        };
        T::read(&mut self.cursor, self.version, &mut ()).ok()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.remaining as usize, Some(self.remaining as usize))
    }
}

impl<'a, T: Decode<'a>> ExactSizeIterator for ArrayIter<'a, T> {}

/// A field that only some versions have, or a tagged one. Each state carries the effective value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Field<T> {
    /// The record's version does not have it; the schema default applies.
    NotInVersion(T),
    /// The version has it as a tagged field, and the record leaves it out, which means the schema
    /// default.
    Default(T),
    /// The record holds it. It may still equal the default.
    Present(T),
}

impl<T> Field<T> {
    /// The effective value.
    #[inline]
    pub fn value(self) -> T {
        match self {
            Self::NotInVersion(value) | Self::Default(value) | Self::Present(value) => value,
        }
    }

    /// The value, when the record holds it.
    #[inline]
    pub fn present(self) -> Option<T> {
        match self {
            Self::Present(value) => Some(value),
            _ => None,
        }
    }
}

/// Reads a field and reports its position to `spans`.
#[inline(always)]
pub(super) fn read_field<'a, T: Decode<'a>, S: SpanSink>(
    cursor: &mut Cursor<'a>,
    version: i16,
    spans: &mut S,
    name: &'static str,
) -> CursorResult<T> {
    let start = cursor.position();
    let value = T::read(cursor, version, spans)?;
    spans.field(name, start, cursor.position());
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn array(bytes: &[u8]) -> CursorResult<Option<Array<'_, i32>>> {
        Decode::read(&mut Cursor::new(bytes), 0, &mut ())
    }

    #[test]
    fn number_arrays_decode() {
        let bytes = [
            3, // two items
            0, 0, 0, 7, // 7
            0xff, 0xff, 0xff, 0xff, // -1
        ];
        let two = array(&bytes).unwrap().unwrap();
        assert_eq!(two.to_vec(), [7, -1]);
        assert_eq!((two.len(), two.get(1), two.get(2)), (2, Some(-1), None));
        assert!(two.contains(&7) && !two.contains(&0));
        assert_eq!(array(&[0]).unwrap(), None);
        assert!(array(&[1]).unwrap().unwrap().is_empty());
        // 2^32 - 2 items announced, none there
        assert!(array(&[0xff, 0xff, 0xff, 0xff, 0x0f]).is_err());
    }

    #[test]
    fn strings_are_limited_to_32767_bytes() {
        let mut bytes = vec![0x80, 0x80, 0x02]; // 32768: a length of 32767
        bytes.resize(3 + 32767, b'x');
        let text: Text<'_> = Decode::read(&mut Cursor::new(&bytes), 0, &mut ()).unwrap();
        assert_eq!(text.bytes().len(), 32767);
        bytes[0] = 0x81; // one more
        bytes.push(b'x');
        let fault = <Text<'_>>::read(&mut Cursor::new(&bytes), 0, &mut ()).unwrap_err();
        assert_eq!(fault, CursorError { position: 0, kind: CursorErrorKind::StringTooLong });
        let null = <Text<'_>>::read(&mut Cursor::new(&[0]), 0, &mut ()).unwrap_err();
        assert_eq!(null, CursorError { position: 0, kind: CursorErrorKind::UnexpectedNull });
    }
}
