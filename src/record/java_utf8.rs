//! UTF-8 as Java's `new String(bytes, UTF_8)` decodes it. It replaces malformed input as Rust does, except that an
//! encoded surrogate becomes one replacement character, not three, and that a sequence truncated by the end of input
//! becomes one if it is a valid prefix of a character or surrogate.

/// Decodes bytes that are not all UTF-8.
pub(super) fn decode(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len());
    let mut rest = bytes;
    while let Some(valid) = rest.utf8_chunks().next().map(|chunk| chunk.valid()) {
        out.push_str(valid);
        rest = rest.get(valid.len()..).unwrap_or_default();
        if !rest.is_empty() {
            out.push(char::REPLACEMENT_CHARACTER);
            rest = rest.get(malformed_length(rest)..).unwrap_or_default();
        }
    }
    out
}

/// The length of the invalid sequence at the start, which becomes one replacement character.
fn malformed_length(bytes: &[u8]) -> usize {
    let is_continuation = |index: usize| bytes.get(index).is_some_and(|b| b & 0xc0 == 0x80);
    let second = bytes.get(1).copied();
    match (bytes.first().copied(), second) {
        // An overlong or out-of-range sequence is already invalid at its second byte.
        (Some(0xe0), Some(0x80..=0x9f)) => 1,
        (Some(0xf0), Some(0x80..=0x8f)) | (Some(0xf4), Some(0x90..=0xbf)) => 1,
        (Some(0xe0..=0xef), _) if !is_continuation(1) => 1,
        // A complete three-byte sequence can only be invalid here if it is a surrogate.
        (Some(0xe0..=0xef), _) if is_continuation(2) => 3,
        (Some(0xe0..=0xef), _) => 2,
        (Some(0xf0..=0xf4), _) if !is_continuation(1) => 1,
        (Some(0xf0..=0xf4), _) if !is_continuation(2) => 2,
        (Some(0xf0..=0xf4), _) => 3,
        _ => 1,
    }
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
