//! Terminal column widths. Escape text before measuring it: control characters have no defined width.

use std::fmt::{self, Write as _};
use unicode_width::UnicodeWidthStr as _;

/// How many terminal columns a text takes.
pub(crate) fn display_width(text: &str) -> usize {
    // Fast path: nearly all names are printable ASCII, and whole trees of them are measured.
    if text.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return text.len();
    }
    text.width()
}

/// Text padded with trailing spaces to a column width. Longer text is not truncated.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PadRight<'a>(pub &'a str, pub usize);

impl fmt::Display for PadRight<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)?;
        write_padding(f, self.0, self.1)
    }
}

/// Text padded with leading spaces, for numbers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PadLeft<'a>(pub &'a str, pub usize);

impl fmt::Display for PadLeft<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_padding(f, self.0, self.1)?;
        f.write_str(self.0)
    }
}

fn write_padding(f: &mut fmt::Formatter<'_>, text: &str, width: usize) -> fmt::Result {
    (display_width(text)..width).try_for_each(|_| f.write_char(' '))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pads_by_columns_not_by_characters() {
        assert_eq!(display_width("日本"), 4);
        assert_eq!(display_width("e\u{301}"), 1);
        assert_eq!((display_width(""), display_width(" ~")), (0, 2));
        assert_eq!(PadRight("日本", 6).to_string(), "日本  ");
        assert_eq!(PadLeft("12", 4).to_string(), "  12");
        assert_eq!(PadLeft("12345", 4).to_string(), "12345");
    }
}
