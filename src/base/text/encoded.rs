//! Bytes as text.

use base64::display::Base64Display;
use base64::engine::general_purpose::STANDARD;
use std::{fmt, io};

/// Bytes as lower-case hexadecimal without separators, as Kafka prints SCRAM salts and keys.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hex<'a>(pub &'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Formatting each byte by itself takes ten times as long.
        let digits = self.0.iter().flat_map(|byte| [byte >> 4, byte & 0xf]);
        f.write_str(&String::from_iter(digits.filter_map(|it| char::from_digit(it.into(), 16))))
    }
}

/// Bytes as standard base64 with padding, as Kafka's JSON converters print them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Base64<'a>(pub &'a [u8]);

impl fmt::Display for Base64<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Base64Display::new(self.0, &STANDARD).fmt(f)
    }
}

/// Whether a file is in UTF-16, with or without a byte order mark.
pub(crate) fn is_utf16(bytes: &[u8]) -> bool {
    matches!(
        bytes,
        [0xff, 0xfe, ..]
            | [0xfe, 0xff, ..]
            | [b'\t'..=b'~', 0, b'\t'..=b'~', 0, ..]
            | [0, b'\t'..=b'~', 0, b'\t'..=b'~', ..]
    )
}

/// Fails for a file in UTF-16, in which a parser would only find a syntax error.
pub(crate) fn reject_utf16(bytes: &[u8]) -> io::Result<()> {
    if is_utf16(bytes) {
        return Err(io::Error::other("it is in UTF-16; convert it to UTF-8"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_format_as_hex_and_base64() {
        assert_eq!(Hex(&[0x01, 0xff]).to_string(), "01ff");
        assert_eq!(Hex(&[]).to_string(), "");
        assert_eq!(Base64(&[0xff]).to_string(), "/w==");
        assert_eq!(Base64(&[0xfb, 0xef, 0xbe]).to_string(), "++++");
        assert_eq!(Base64(&[]).to_string(), "");
    }
}
