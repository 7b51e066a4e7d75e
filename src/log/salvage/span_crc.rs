//! CRC-32C of any byte range, in time independent of its length.
//!
//! CRCs are linear, so a range's CRC follows from the prefix CRCs at its start and end. These are
//! cached per block in one pass, after which a long range costs at most two blocks.

use crate::base::bytes::crc32c;
use crc32c::crc32c_append;
use std::ops::Range;
use std::sync::OnceLock;

/// Block size in bytes.
const BLOCK_SIZE: usize = 1 << 10;
/// Shorter ranges are checksummed directly.
const MIN_BYTES_FOR_PREFIX_CRCS: usize = 4 * BLOCK_SIZE;

/// Computes CRCs of ranges of one slice.
pub(crate) struct SpanCrc<'a> {
    bytes: &'a [u8],
    /// The prefix CRC at the start of each block, computed lazily.
    prefix_crcs: Vec<u32>,
}

impl<'a> SpanCrc<'a> {
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, prefix_crcs: vec![0] }
    }

    /// The CRC of a range; `None` if it is out of bounds.
    pub(crate) fn checksum(&mut self, range: Range<usize>) -> Option<u32> {
        let span = self.bytes.get(range.clone())?;
        if span.len() < MIN_BYTES_FOR_PREFIX_CRCS {
            return Some(crc32c(span));
        }
        let first = range.start.div_ceil(BLOCK_SIZE);
        let last = range.end / BLOCK_SIZE;
        let first_position = first.checked_mul(BLOCK_SIZE)?;
        let last_position = last.checked_mul(BLOCK_SIZE)?;
        let head = crc32c(self.bytes.get(range.start..first_position)?);
        let before = self.prefix_crc(first)?;
        let up_to = self.prefix_crc(last)?;
        let inner = append_zero_blocks(head ^ before, last.checked_sub(first)?)? ^ up_to;
        Some(crc32c_append(inner, self.bytes.get(last_position..range.end)?))
    }

    fn prefix_crc(&mut self, block: usize) -> Option<u32> {
        while self.prefix_crcs.len() <= block {
            let end = self.prefix_crcs.len().checked_mul(BLOCK_SIZE)?;
            let bytes = self.bytes.get(end.checked_sub(BLOCK_SIZE)?..end)?;
            let before = *self.prefix_crcs.last()?;
            self.prefix_crcs.push(crc32c_append(before, bytes));
        }
        self.prefix_crcs.get(block).copied()
    }
}

/// The reflected polynomial of CRC-32C.
const POLYNOMIAL: u32 = 0x82f6_3b78;
/// The polynomial 1, reflected.
const POLYNOMIAL_ONE: u32 = 1 << 31;
/// Entries in each of the two power tables. Together they cover 4 GiB.
const POWER_TABLE_SIZE: usize = 1 << 11;

/// What a CRC becomes when this many blocks of zeros follow.
fn append_zero_blocks(crc: u32, blocks: usize) -> Option<u32> {
    static POWERS: OnceLock<[Vec<u32>; 2]> = OnceLock::new();
    let [low, high] = POWERS.get_or_init(|| {
        // x to the power of the bits of a block, by squaring x.
        let mut block = POLYNOMIAL_ONE >> 1;
        for _ in 0..(BLOCK_SIZE * 8).trailing_zeros() {
            block = multiply_polynomials(block, block);
        }
        let powers = |step: u32| {
            let next = |power: &u32| Some(multiply_polynomials(*power, step));
            std::iter::successors(Some(POLYNOMIAL_ONE), next).take(POWER_TABLE_SIZE).collect()
        };
        let low: Vec<u32> = powers(block);
        let many = multiply_polynomials(low.last().copied().unwrap_or(POLYNOMIAL_ONE), block);
        [low, powers(many)]
    });
    let crc = multiply_polynomials(crc, *low.get(blocks % POWER_TABLE_SIZE)?);
    match blocks / POWER_TABLE_SIZE {
        0 => Some(crc),
        many => Some(multiply_polynomials(crc, *high.get(many)?)),
    }
}

/// Multiplies two polynomials modulo the CRC polynomial.
fn multiply_polynomials(a: u32, mut b: u32) -> u32 {
    let mut sum = 0;
    for bit in (0..32).rev() {
        if a >> bit & 1 != 0 {
            sum ^= b;
        }
        b = (b >> 1) ^ if b & 1 == 0 { 0 } else { POLYNOMIAL };
    }
    sum
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn range_crc_equals_direct_crc() {
        let mut state = 7u32;
        let bytes: Vec<u8> = (0..5 << 20)
            .map(|_| {
                state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                (state >> 24) as u8
            })
            .collect();
        let mut crcs = SpanCrc::new(&bytes);
        for range in [
            0..0,
            5..4100,
            0..bytes.len(),
            1024..8192,
            1023..8193,
            4097..bytes.len() - 1,
            // More blocks than one table has.
            3..(2049 << 10) + 17,
            700..(4100 << 10),
        ] {
            let known = crc32c(&bytes[range.clone()]);
            assert_eq!(crcs.checksum(range.clone()), Some(known), "{range:?}");
        }
        assert_eq!(crcs.checksum(0..bytes.len() + 1), None);
    }
}
