//! Truncates text to a width. The text is already escaped.

use crate::base::text::display_width;

fn char_width(c: char) -> usize {
    if matches!(c, ' '..='~') { 1 } else { display_width(c.encode_utf8(&mut [0; 4])) }
}

/// How many bytes of a text fit into this many columns. Never half a wide character.
fn prefix_len(text: &str, columns: usize) -> usize {
    // No character has more columns than bytes.
    if text.len() <= columns {
        return text.len();
    }
    // One byte more is looked at, because a combining mark may follow.
    if text.get(..=columns).is_some_and(str::is_ascii) {
        return columns;
    }
    let mut used = 0usize;
    for (index, c) in text.char_indices() {
        used = used.saturating_add(char_width(c));
        if used > columns {
            return index;
        }
    }
    text.len()
}

/// A text of at most this many columns: the whole, or its start with `…`.
pub(crate) fn truncate_end(text: &str, columns: usize) -> String {
    if prefix_len(text, columns) == text.len() {
        return text.to_owned();
    }
    if columns == 0 {
        return String::new();
    }
    let mut out = text.get(..prefix_len(text, columns.saturating_sub(1))).unwrap_or_default().to_owned();
    out.push('…');
    out
}

/// A text of at most this many columns: the whole, or `…` and its end.
pub(crate) fn truncate_start(text: &str, columns: usize) -> String {
    if prefix_len(text, columns) == text.len() {
        return text.to_owned();
    }
    if columns == 0 {
        return String::new();
    }
    let mut used = 1usize;
    let mut from = text.len();
    for (index, c) in text.char_indices().rev() {
        used = used.saturating_add(char_width(c));
        if used > columns {
            break;
        }
        from = index;
    }
    format!("…{}", text.get(from..).unwrap_or_default())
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
