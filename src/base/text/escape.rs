//! Names and values made safe for a terminal and unambiguous for the reader.

use std::borrow::Cow;
use std::fmt::{self, Write as _};

/// Text with control and invisible characters escaped: `\n`, `\r`, `\t`, `\x1b` for other ASCII
/// controls, and `\u{202e}` for other control, bidirectional, zero-width and format characters. A
/// backslash becomes `\\`, so the output is unambiguous.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Escaped<'a>(pub &'a str);

impl fmt::Display for Escaped<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if is_plain_ascii(self.0) {
            return f.write_str(self.0);
        }
        let mut rest = self.0;
        while let Some(index) = rest.find(needs_escape) {
            let (plain, tail) = rest.split_at(index);
            f.write_str(plain)?;
            let mut chars = tail.chars();
            match chars.next() {
                Some('\\') => f.write_str("\\\\")?,
                Some('\n') => f.write_str("\\n")?,
                Some('\r') => f.write_str("\\r")?,
                Some('\t') => f.write_str("\\t")?,
                Some(c) if c.is_ascii() => {
                    // The input may be all control characters, and write! takes ten times as long.
                    let digit = |n| char::from_digit(n, 16).unwrap_or('0');
                    f.write_str("\\x")?;
                    f.write_char(digit(u32::from(c) >> 4))?;
                    f.write_char(digit(u32::from(c) & 15))?;
                }
                Some(c) => write!(f, "\\u{{{:x}}}", u32::from(c))?,
                None => break,
            }
            rest = chars.as_str();
        }
        f.write_str(rest)
    }
}

/// Makes text from Kafka's files safe to print on a terminal.
///
/// Control, bidirectional and invisible characters become escapes such as `\n`, `\x1b` and
/// `\u{202e}`, and a backslash is doubled. Text without any of these is borrowed.
pub fn escape(text: &str) -> Cow<'_, str> {
    if !is_plain_ascii(text) && text.contains(needs_escape) {
        Cow::Owned(Escaped(text).to_string())
    } else {
        Cow::Borrowed(text)
    }
}

/// Fast check for printable ASCII without a backslash, which covers nearly all names.
#[inline]
pub(crate) fn is_plain_ascii(text: &str) -> bool {
    // No early exit, so that the loop vectorizes.
    text.bytes().fold(true, |plain, byte| plain & matches!(byte, b' '..=b'~') & (byte != b'\\'))
}

pub(super) fn needs_escape(c: char) -> bool {
    if c.is_ascii() { c == '\\' || c.is_ascii_control() } else { c.is_control() || is_invisible(c) }
}

/// Invisible non-ASCII characters in Unicode 16: general category Cf, the line and paragraph
/// separators, and default-ignorable ones (fillers, variation selectors, tags).
fn is_invisible(c: char) -> bool {
    matches!(c,
        '\u{ad}' | '\u{34f}'
        | '\u{600}'..='\u{605}' | '\u{61c}' | '\u{6dd}' | '\u{70f}' | '\u{890}'..='\u{891}'
        | '\u{8e2}' | '\u{115f}'..='\u{1160}' | '\u{17b4}'..='\u{17b5}' | '\u{180b}'..='\u{180f}'
        | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}'
        | '\u{3164}' | '\u{fe00}'..='\u{fe0f}' | '\u{feff}' | '\u{ffa0}' | '\u{fff0}'..='\u{fffb}'
        | '\u{110bd}' | '\u{110cd}' | '\u{13430}'..='\u{1343f}' | '\u{1bca0}'..='\u{1bca3}'
        | '\u{1d173}'..='\u{1d17a}' | '\u{e0000}'..='\u{e0fff}')
}

/// A double-quoted name for use in a sentence. Names longer than Kafka accepts are truncated, since
/// a log may contain thousands of 32,767-byte names.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Quoted<'a>(pub &'a str);

impl fmt::Display for Quoted<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        /// Topic names have at most 249.
        const MAX_CHARS: usize = 250;
        let overflow = self.0.char_indices().nth(MAX_CHARS);
        match overflow.and_then(|(index, _)| self.0.get(..index)) {
            Some(prefix) => write!(f, "{prefix:?}... ({} bytes)", self.0.len()),
            None => write!(f, "{:?}", self.0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_and_invisible_characters_are_escaped() {
        for (raw, shown) in [
            // C0, among them the ones with a short form, and DEL
            ("\0\x07\x1b[2J\x7f", "\\x00\\x07\\x1b[2J\\x7f"),
            ("a\nb\rc\td", "a\\nb\\rc\\td"),
            // C1: the one-character CSI and the next line
            ("\u{9b}31m\u{85}", "\\u{9b}31m\\u{85}"),
            // bidirectional controls
            ("\u{202a}\u{202e}", "\\u{202a}\\u{202e}"),
            ("\u{2066}\u{2069}", "\\u{2066}\\u{2069}"),
            ("\u{200e}\u{200f}\u{61c}", "\\u{200e}\\u{200f}\\u{61c}"),
            // zero width and other format characters
            ("a\u{200b}b\u{200d}\u{feff}", "a\\u{200b}b\\u{200d}\\u{feff}"),
            ("\u{ad}\u{2060}\u{fff9}", "\\u{ad}\\u{2060}\\u{fff9}"),
            ("\u{fe0f}\u{3164}", "\\u{fe0f}\\u{3164}"),
            ("\u{e0001}\u{e0041}", "\\u{e0001}\\u{e0041}"),
            // separators of lines and paragraphs
            ("\u{2028}\u{2029}", "\\u{2028}\\u{2029}"),
        ] {
            assert_eq!(Escaped(raw).to_string(), shown);
            assert_eq!(escape(raw), shown);
        }
    }

    #[test]
    fn backslash_is_doubled() {
        assert_eq!(Escaped("a\nb").to_string(), "a\\nb");
        assert_eq!(Escaped("a\\nb").to_string(), "a\\\\nb");
    }

    #[test]
    fn printable_text_is_unchanged() {
        let text = "Ärger, 日本, ½ 🦀 e\u{301} عربي \u{fffd}";
        assert_eq!(Escaped(text).to_string(), text);
        assert!(matches!(escape(text), Cow::Borrowed(_)));
    }

    #[test]
    fn names_are_truncated_above_250_characters() {
        assert_eq!(Quoted("a\"b").to_string(), r#""a\"b""#);
        let longest = "ä".repeat(250);
        assert_eq!(Quoted(&longest).to_string(), format!("\"{longest}\""));
        let overflow = format!("{longest}ä");
        let clipped = format!("\"{longest}\"... (502 bytes)");
        assert_eq!(Quoted(&overflow).to_string(), clipped);
    }
}
