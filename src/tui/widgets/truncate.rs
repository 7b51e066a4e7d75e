//! Truncates text to a width. The text is already escaped.

use crate::base::text::display_width;

fn char_width(c: char) -> usize {
    if matches!(c, ' '..='~') { 1 } else { display_width(c.encode_utf8(&mut [0; 4])) }
}

/// How many bytes of these characters fit into some columns.
fn fitting_len(chars: impl Iterator<Item = char>, columns: usize) -> usize {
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
        _ if fitting_len(text.chars(), columns) == text.len() => text.to_owned(),
        0 => String::new(),
        _ => format!("{}…", &text[..fitting_len(text.chars(), columns - 1)]),
    }
}

/// The text if it fits into some columns, else `…` and its end.
pub(crate) fn truncate_start(text: &str, columns: usize) -> String {
    match columns {
        _ if fitting_len(text.chars(), columns) == text.len() => text.to_owned(),
        0 => String::new(),
        _ => format!("…{}", &text[text.len() - fitting_len(text.chars().rev(), columns - 1)..]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wide_characters_are_never_halved() {
        assert_eq!(truncate_end("日本語", 6), "日本語");
        assert_eq!(truncate_end("日本語", 5), "日本…");
        assert_eq!(truncate_end("日本語", 4), "日…");
        assert_eq!(truncate_end("日本語", 1), "…");
        assert_eq!(truncate_end("日本語", 0), "");
        assert_eq!(truncate_start("日本語", 5), "…本語");
        assert_eq!(truncate_start("日本語", 4), "…語");
        assert_eq!(truncate_end("abc", 3), "abc");
    }
}
