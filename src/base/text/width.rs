//! Terminal column widths. Escape text before measuring it: control characters have no defined
//! width.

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

fn char_width(c: char) -> usize {
    if matches!(c, ' '..='~') { 1 } else { display_width(c.encode_utf8(&mut [0; 4])) }
}

/// How many bytes of these characters fit into some columns.
fn bytes_that_fit(chars: impl Iterator<Item = char>, columns: usize) -> usize {
    let mut used = 0;
    let fitting = chars.take_while(|c| {
        used += char_width(*c);
        used <= columns
    });
    fitting.map(char::len_utf8).sum()
}

/// The text if it fits into some columns, else its start and `…`.
pub(crate) fn truncate_end(text: &str, columns: usize) -> String {
    match columns {
        _ if bytes_that_fit(text.chars(), columns) == text.len() => text.to_owned(),
        0 => String::new(),
        _ => format!("{}…", &text[..bytes_that_fit(text.chars(), columns - 1)]),
    }
}

/// The text if it fits into some columns, else `…` and its end.
pub(crate) fn truncate_start(text: &str, columns: usize) -> String {
    match columns {
        _ if bytes_that_fit(text.chars(), columns) == text.len() => text.to_owned(),
        0 => String::new(),
        _ => format!("…{}", &text[text.len() - bytes_that_fit(text.chars().rev(), columns - 1)..]),
    }
}

/// The text if it fits into some columns, else its start, `…` and its end. Long names tend to
/// differ at both.
pub(crate) fn truncate_middle(text: &str, columns: usize) -> String {
    if columns == 0 || bytes_that_fit(text.chars(), columns) == text.len() {
        return truncate_end(text, columns);
    }
    let start = &text[..bytes_that_fit(text.chars(), (columns - 1) / 2)];
    let end_bytes = bytes_that_fit(text.chars().rev(), columns - 1 - display_width(start));
    format!("{start}…{}", &text[text.len() - end_bytes..])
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

    #[test]
    fn wide_characters_are_never_halved() {
        assert_eq!(truncate_end("日本語", 6), "日本語");
        assert_eq!(truncate_end("日本語", 5), "日本…");
        assert_eq!(truncate_end("日本語", 4), "日…");
        assert_eq!(truncate_end("日本語", 1), "…");
        assert_eq!(truncate_end("日本語", 0), "");
        assert_eq!(truncate_start("日本語", 5), "…本語");
        assert_eq!(truncate_start("日本語", 4), "…語");
        assert_eq!(truncate_middle("日本語版", 6), "日…版");
        assert_eq!(truncate_middle("orders-1", 6), "or…s-1");
        assert_eq!(truncate_middle("orders-1", 8), "orders-1");
        assert_eq!(truncate_end("abc", 3), "abc");
        assert_eq!(truncate_end("orders-1", 6), "order…");
    }
}
