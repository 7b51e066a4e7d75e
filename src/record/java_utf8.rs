//! UTF-8 as Java's `new String(bytes, UTF_8)` decodes it. It replaces malformed input as Rust does,
//! except that an encoded surrogate becomes one replacement character, not three, and that a
//! sequence truncated by the end of input becomes one if it is a valid prefix of a character or
//! surrogate.

/// Decodes bytes that are not all UTF-8.
pub(super) fn decode(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len());
    let mut rest = bytes;
    while let Some(chunk) = rest.utf8_chunks().next() {
        out.push_str(chunk.valid());
        rest = rest.get(chunk.valid().len()..).unwrap_or_default();
        let malformed_length = match rest {
            [] => break,
            // An encoded surrogate, whole or truncated.
            [0xed, 0xa0..=0xbf, 0x80..=0xbf, ..] => 3,
            [0xed, 0xa0..=0xbf, ..] => 2,
            _ => chunk.invalid().len(),
        };
        out.push(char::REPLACEMENT_CHARACTER);
        rest = rest.get(malformed_length..).unwrap_or_default();
    }
    out
}

#[cfg(test)]
mod tests {
    use super::decode;

    // What JDK 17 gives for these bytes.
    #[test]
    fn malformed_input_is_replaced_as_java_does() {
        for (bytes, text) in [
            (&b"a\xffb"[..], "a\u{fffd}b"),
            (b"\xc3", "\u{fffd}"),
            (b"\xc3(", "\u{fffd}("),
            (b"\xc0\x80", "\u{fffd}\u{fffd}"),
            (b"\xed\xa0\x80x", "\u{fffd}x"),
            (b"\xed\xa0", "\u{fffd}"),
            (b"\xe0\x80\x80", "\u{fffd}\u{fffd}\u{fffd}"),
            (b"\xe2\x82", "\u{fffd}"),
            (b"\xe2\x82A", "\u{fffd}A"),
            (b"\xf0\x9f\x98", "\u{fffd}"),
            (b"\xf0\x9f\x98A", "\u{fffd}A"),
            (b"\xf0\x80\x80\x80", "\u{fffd}\u{fffd}\u{fffd}\u{fffd}"),
            (b"\xf5\x80\x80\x80", "\u{fffd}\u{fffd}\u{fffd}\u{fffd}"),
        ] {
            assert_eq!(decode(bytes), text, "{bytes:x?}");
        }
    }
}
