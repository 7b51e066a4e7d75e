//! Tagged fields at the end of a struct. Known ones are decoded into the typed record; unknown ones
//! are kept as bytes.

use super::value::{Decode, SpanSink, read_field};
use crate::base::bytes::{Cursor, CursorError, CursorErrorKind, CursorResult};
use std::fmt;

/// The tagged fields of a struct that its schema does not know.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct UnknownTags<'a> {
    /// The section after its count, known fields included.
    section_bytes: &'a [u8],
    /// Bit n is set when the schema knows tag n.
    known_mask: u32,
}

impl<'a> UnknownTags<'a> {
    /// Each tag and its bytes, in their order in the record.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &'a [u8])> + use<'a> {
        let mut cursor = Cursor::new(self.section_bytes);
        let known = self.known_mask;
        std::iter::from_fn(move || {
            let tag = cursor.uvarint().ok()?;
            let size = cursor.uvarint().ok()?;
            Some((tag, cursor.take(size as usize).ok()?))
        })
        .filter(move |(tag, _)| !is_known(known, *tag))
    }
}

impl fmt::Debug for UnknownTags<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

fn is_known(known_mask: u32, tag: u32) -> bool {
    known_mask.checked_shr(tag).is_some_and(|bits| bits & 1 == 1)
}

/// Reads the tagged fields at the end of a struct.
// Kafka: the generated readers accept tags in any order, and the last duplicate wins. We do the
// same.
pub(super) struct TagReader {
    remaining_tags: u32,
    first_tag_position: usize,
    known_mask: u32,
}

/// One tagged field, with a cursor limited to its value.
pub(super) struct Tag<'a> {
    pub(super) number: u32,
    pub(super) value: Cursor<'a>,
}

impl TagReader {
    /// Reads the section's count. `known_mask` is a bit mask of the tags in the schema.
    #[inline(always)]
    pub(super) fn new(cursor: &mut Cursor<'_>, known_mask: u32) -> CursorResult<Self> {
        let position = cursor.position();
        let remaining_tags = cursor.uvarint()?;
        // Each field takes at least two bytes: tag and size.
        cursor.require_remaining(u64::from(remaining_tags).saturating_mul(2), position)?;
        Ok(Self { remaining_tags, first_tag_position: cursor.position(), known_mask })
    }

    /// Returns the next known field, reporting unknown ones to `spans`.
    #[inline(always)]
    pub(super) fn next_known<'a, S: SpanSink>(
        &mut self,
        cursor: &mut Cursor<'a>,
        spans: &mut S,
    ) -> CursorResult<Option<Tag<'a>>> {
        while let Some(left) = self.remaining_tags.checked_sub(1) {
            self.remaining_tags = left;
            let number = cursor.uvarint()?;
            let size = cursor.uvarint()?;
            let start = cursor.position();
            cursor.take(size as usize)?;
            if is_known(self.known_mask, number) {
                return Ok(Some(Tag { number, value: Cursor::at(cursor.bytes_since(0), start) }));
            }
            spans.unknown_tag(number, start, cursor.position());
        }
        Ok(None)
    }

    /// The fields that the schema does not know.
    #[inline(always)]
    pub(super) fn into_unknown_tags<'a>(self, cursor: &Cursor<'a>) -> UnknownTags<'a> {
        UnknownTags {
            section_bytes: cursor.bytes_since(self.first_tag_position),
            known_mask: self.known_mask,
        }
    }
}

impl<'a> Tag<'a> {
    /// Reads the value, which must fill the announced size.
    // Kafka: the generated readers ignore the size of a known tag and read the value by its type.
    #[inline(always)]
    pub(super) fn read<T: Decode<'a>, S: SpanSink>(
        mut self,
        version: i16,
        spans: &mut S,
        name: &'static str,
    ) -> CursorResult<T> {
        let position = self.value.position();
        let size = self.value.remaining();
        match read_field(&mut self.value, version, spans, name) {
            Ok(value) if self.value.remaining() == 0 => Ok(value),
            result => Err(tagged_value_error(
                self.number,
                position,
                size,
                result.map(|_| self.value.remaining()),
            )),
        }
    }

    /// The error for a known tag that this version does not have.
    // Kafka: the generated readers refuse the record then.
    #[inline]
    pub(super) fn not_in_version_error(&self) -> CursorError {
        self.value.error(CursorErrorKind::TagNotInVersion(self.number))
    }
}

/// The error for a tagged value of `size` bytes at `position`, whose reading failed or left some
/// bytes unread.
#[inline(always)]
pub(super) fn tagged_value_error(
    tag: u32,
    position: usize,
    size: usize,
    unread: CursorResult<usize>,
) -> CursorError {
    let used = match unread {
        Ok(unread) => size.saturating_sub(unread) as u64,
        Err(CursorError { kind: CursorErrorKind::UnexpectedEnd { wanted, left }, .. }) => {
            (size as u64).saturating_sub(left).saturating_add(wanted)
        }
        Err(error) => return error,
    };
    let size = u32::try_from(size).unwrap_or(u32::MAX);
    CursorError { position, kind: CursorErrorKind::TagSizeMismatch { tag, size, used } }
}
