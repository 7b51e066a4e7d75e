//! What a masked bundle has in place of the hidden bytes of a record.

use super::Frame;

/// Replaces each byte of a secret: ASCII DEL, which no real value consists of.
pub(crate) const MASK_BYTE: u8 = 0x7f;

/// Replaces bytes that cannot be parsed. A run of it is not a valid length or varint, so it cannot
/// be parsed either.
pub(crate) const UNPARSABLE_BYTE: u8 = 0xff;

/// Masking replaces bytes in place, and a mask matches any byte.
pub(crate) fn eq_ignoring_masks(x: &[u8], y: &[u8]) -> bool {
    let is_mask = |byte: &u8| [MASK_BYTE, UNPARSABLE_BYTE].contains(byte);
    let frame_version =
        usize::from([x, y].iter().any(|value| value.first() == Some(&Frame::MASKED_FRAME_VERSION)));
    x.len() == y.len()
        && x.iter().zip(y).skip(frame_version).all(|(a, b)| a == b || is_mask(a) || is_mask(b))
}
