//! A bounds-checked cursor over untrusted bytes: no read panics or goes past the end.
//!
//! The format mixes two kinds of varint: record frames use signed (zigzag) ones, metadata frames
//! and flexible fields unsigned ones.

#![deny(clippy::indexing_slicing, clippy::arithmetic_side_effects)]

use crate::base::ids::Uuid;

/// A decoding error and its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("{kind}")]
pub struct CursorError {
    /// The cursor position at which the invalid value starts.
    pub position: usize,
    /// What is wrong with it.
    pub kind: CursorErrorKind,
}

/// The kind of decoding error. Its message quotes no length: after a wrong one, a secret may be
/// taken for the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum CursorErrorKind {
    /// More bytes are needed than remain.
    #[error("the bytes end inside a field")]
    UnexpectedEnd {
        /// The bytes needed.
        wanted: u64,
        /// The bytes that remain.
        left: u64,
    },
    /// A varint with more bytes than its type allows.
    #[error("varint longer than its type")]
    VarintTooLong,
    /// A length below the valid range.
    #[error("invalid length")]
    BadLength,
    /// Null in a non-nullable field.
    #[error("null in a non-nullable field")]
    UnexpectedNull,
    /// A string longer than 32767 bytes.
    #[error("a string exceeds the limit of 32767 bytes")]
    StringTooLong,
    /// A tagged field whose value does not match its declared size.
    #[error("tagged field {tag} does not have the size that it declares")]
    TagSizeMismatch {
        /// The field's tag.
        tag: u32,
        /// The declared size in bytes.
        size: u32,
        /// The bytes that its value took.
        used: u64,
    },
    /// A tagged field that this record version does not have.
    #[error("tagged field {0} does not exist in this record version")]
    TagNotInVersion(u32),
    /// An unknown version of a nested struct.
    #[error("version {0} is unknown")]
    UnknownVersion(i16),
}

/// The result of a read.
pub(crate) type CursorResult<T> = Result<T, CursorError>;

/// A position in a slice. Copy it to look ahead.
#[derive(Clone, Copy, Debug)]
pub struct Cursor<'a> {
    bytes: &'a [u8],
    /// The unread suffix of `bytes`.
    rest: &'a [u8],
}

/// Defines a method named after each number type. The slice pattern is for debug builds, where each
/// call costs.
macro_rules! read_big_endian {
    ($($number:ident [$($byte:ident)+]),*) => {$(
        #[doc = concat!("A big-endian `", stringify!($number), "`.")]
        /// Fails when too few bytes remain.
        #[inline]
        pub(crate) fn $number(&mut self) -> CursorResult<$number> {
            let &[$($byte,)+ ref rest @ ..] = self.rest else {
                return Err(self.unexpected_end(size_of::<$number>() as u64));
            };
            self.rest = rest;
            Ok($number::from_be_bytes([$($byte),+]))
        }
    )*};
}

impl<'a> Cursor<'a> {
    /// A cursor at the start of a slice.
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, rest: bytes }
    }

    /// A cursor at `at`, clamped to the end of the slice.
    #[inline]
    pub(crate) fn at(bytes: &'a [u8], at: usize) -> Self {
        Self { bytes, rest: bytes.get(at..).unwrap_or_default() }
    }

    /// The whole slice, read or not.
    pub(crate) fn bytes(&self) -> &'a [u8] {
        self.bytes
    }

    /// The current byte position, from the start of the slice.
    #[inline]
    pub(crate) fn position(&self) -> usize {
        self.bytes.len().saturating_sub(self.rest.len())
    }

    /// How many bytes remain.
    pub(crate) fn remaining(&self) -> usize {
        self.rest.len()
    }

    /// The bytes that remain.
    pub(crate) fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// The bytes from `start` up to the current position.
    #[inline]
    pub(crate) fn bytes_since(&self, start: usize) -> &'a [u8] {
        self.bytes.get(start..self.position()).unwrap_or_default()
    }

    /// The next `n` bytes.
    #[inline]
    pub(crate) fn take(&mut self, n: usize) -> CursorResult<&'a [u8]> {
        let Some((taken, rest)) = self.rest.split_at_checked(n) else {
            return Err(self.unexpected_end(n as u64));
        };
        self.rest = rest;
        Ok(taken)
    }

    /// Checks that `wanted` bytes remain for the items whose count is at `count_position`. This
    /// bounds loops over them.
    #[inline(always)]
    pub(crate) fn require_remaining(&self, wanted: u64, count_position: usize) -> CursorResult<()> {
        if wanted > self.remaining() as u64 {
            return Err(CursorError { position: count_position, ..self.unexpected_end(wanted) });
        }
        Ok(())
    }

    /// Creates an error at the current position.
    #[inline]
    pub(crate) fn error(&self, kind: CursorErrorKind) -> CursorError {
        CursorError { position: self.position(), kind }
    }

    #[inline]
    pub(crate) fn unexpected_end(&self, wanted: u64) -> CursorError {
        self.error(CursorErrorKind::UnexpectedEnd { wanted, left: self.remaining() as u64 })
    }

    read_big_endian!(u8 [a], i8 [a], i16 [a b], u16 [a b], i32 [a b c d], u32 [a b c d]);
    read_big_endian!(i64 [a b c d e f g h], f64 [a b c d e f g h]);

    /// A 16-byte id.
    #[inline]
    pub(crate) fn uuid(&mut self) -> CursorResult<Uuid> {
        let Some((id, rest)) = self.rest.split_first_chunk() else {
            return Err(self.unexpected_end(16));
        };
        self.rest = rest;
        Ok(Uuid(*id))
    }

    /// An unsigned varint of at most 5 bytes, 0 to 2^32-1.
    // Kafka: ByteBufferAccessor drops the bits of the fifth byte above the low four; so do we.
    #[inline(always)]
    pub(crate) fn uvarint(&mut self) -> CursorResult<u32> {
        // Nearly all take one byte. The others get a copy of the cursor, so that this one can stay
        // in registers.
        let (number, rest) = match self.rest {
            [low @ ..0x80, rest @ ..] => (u32::from(*low), rest),
            _ => Self { bytes: self.bytes, rest: self.rest }.multi_byte_uvarint()?,
        };
        self.rest = rest;
        Ok(number)
    }

    #[cold]
    fn multi_byte_uvarint(mut self) -> CursorResult<(u32, &'a [u8])> {
        let start = self.position();
        let mut value = 0u32;
        for shift in [0, 7, 14, 21, 28] {
            let byte = self.u8()?;
            value |= u32::from(byte & 0x7f).wrapping_shl(shift);
            if byte & 0x80 == 0 {
                return Ok((value, self.rest));
            }
        }
        Err(CursorError { position: start, kind: CursorErrorKind::VarintTooLong })
    }

    /// A zigzag varint of at most 5 bytes.
    #[inline]
    pub(crate) fn varint(&mut self) -> CursorResult<i32> {
        let raw = self.uvarint()?;
        Ok((raw >> 1) as i32 ^ ((raw & 1) as i32).wrapping_neg())
    }

    /// A zigzag varint of at most 10 bytes.
    #[inline]
    pub(crate) fn varlong(&mut self) -> CursorResult<i64> {
        let start = self.position();
        let mut value = 0u64;
        for shift in [0, 7, 14, 21, 28, 35, 42, 49, 56, 63] {
            let byte = self.u8()?;
            value |= u64::from(byte & 0x7f).wrapping_shl(shift);
            if byte & 0x80 == 0 {
                return Ok((value >> 1) as i64 ^ ((value & 1) as i64).wrapping_neg());
            }
        }
        Err(CursorError { position: start, kind: CursorErrorKind::VarintTooLong })
    }
}

/// Appends an unsigned varint.
pub(crate) fn put_uvarint(out: &mut Vec<u8>, value: impl Into<u64>) {
    let mut value = value.into();
    while value > 0x7f {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

/// Appends a zigzag varint, as records frame their lengths and deltas.
pub(crate) fn put_varlong(out: &mut Vec<u8>, value: i64) {
    put_uvarint(out, (value.wrapping_shl(1) ^ (value >> 63)) as u64);
}

/// CRC-32C (Castagnoli) of some bytes.
pub fn crc32c(bytes: &[u8]) -> u32 {
    /// Snapshot batches reach 8 MiB. Checksumming their parts in parallel also faults in their
    /// pages.
    const PARALLEL_CHUNK_SIZE: usize = 4 << 20;
    if bytes.len() <= PARALLEL_CHUNK_SIZE {
        return crc32c::crc32c(bytes);
    }
    let (first, second) = bytes.split_at(bytes.len() / 2);
    let (one, other) = rayon::join(|| crc32c(first), || crc32c(second));
    crc32c::crc32c_combine(one, other, second.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parallel_crc_equals_sequential_crc() {
        let bytes = b"thirteen byte".repeat(700_001);
        assert_eq!(crc32c(&bytes), crc32c::crc32c(&bytes));
    }

    #[test]
    fn signed_and_unsigned_varints_round_trip() {
        assert_eq!(Cursor::new(&[0xff, 0xff, 0xff, 0xff, 0x0f]).uvarint(), Ok(u32::MAX));
        assert_eq!(Cursor::new(&[0xac, 0x02]).uvarint(), Ok(300));
        assert_eq!(Cursor::new(&[0x01]).varint(), Ok(-1));
        assert_eq!(Cursor::new(&[0x1a]).varint(), Ok(13));
        let long = [0xff; 11];
        assert_eq!(
            Cursor::new(&long).varlong(),
            Err(CursorError { position: 0, kind: CursorErrorKind::VarintTooLong })
        );
        for value in [0, -1, 1, i64::MIN, i64::MAX, 1 << 40] {
            let mut out = Vec::new();
            put_varlong(&mut out, value);
            assert_eq!(Cursor::new(&out).varlong(), Ok(value));
        }
        for value in [0, 127, 128, u32::MAX] {
            let mut out = Vec::new();
            put_uvarint(&mut out, value);
            assert_eq!(Cursor::new(&out).uvarint(), Ok(value));
        }
    }

    #[test]
    fn reads_stop_at_the_end() {
        let mut cursor = Cursor::new(&[1, 2]);
        let short = CursorErrorKind::UnexpectedEnd { wanted: 4, left: 2 };
        assert_eq!(cursor.i32(), Err(CursorError { position: 0, kind: short }));
        assert_eq!(cursor.u16(), Ok(258));
        assert_eq!(cursor.remaining(), 0);
        assert!(cursor.take(1).is_err());
    }

    // The standard check value of CRC-32C.
    #[test]
    fn crc_is_castagnoli() {
        assert_eq!(crc32c(b"123456789"), 0xe306_9283);
    }
}
