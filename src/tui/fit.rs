//! Cuts and wraps text to columns. The text is already escaped.

use crate::page::Line;
use crate::text::display_width;

fn width_of(c: char) -> usize {
    if matches!(c, ' '..='~') { 1 } else { display_width(c.encode_utf8(&mut [0; 4])) }
}

/// How many bytes of a text fit into this many columns. Never half a wide character.
fn prefix(text: &str, columns: usize) -> usize {
    // No character has more columns than bytes.
    if text.len() <= columns {
        return text.len();
    }
    // One byte more is looked at, because a combining mark may follow.
    if text.get(..=columns).is_some_and(str::is_ascii) {
        return columns;
    }
    let mut used = 0usize;
    for (at, c) in text.char_indices() {
        used = used.saturating_add(width_of(c));
        if used > columns {
            return at;
        }
    }
    text.len()
}

/// Drops the first `columns` columns.
pub(super) fn behind(text: &str, columns: usize) -> &str {
    text.get(prefix(text, columns)..).unwrap_or_default()
}

/// A text of at most this many columns: the whole, or its start with `…`.
pub(super) fn cut(text: &str, columns: usize) -> String {
    if prefix(text, columns) == text.len() {
        return text.to_owned();
    }
    if columns == 0 {
        return String::new();
    }
    let mut out = text.get(..prefix(text, columns.saturating_sub(1))).unwrap_or_default().to_owned();
    out.push('…');
    out
}

/// A text of at most this many columns: the whole, or `…` and its end.
pub(super) fn cut_start(text: &str, columns: usize) -> String {
    if prefix(text, columns) == text.len() {
        return text.to_owned();
    }
    if columns == 0 {
        return String::new();
    }
    let mut used = 1usize;
    let mut from = text.len();
    for (at, c) in text.char_indices().rev() {
        used = used.saturating_add(width_of(c));
        if used > columns {
            break;
        }
        from = at;
    }
    format!("…{}", text.get(from..).unwrap_or_default())
}

/// Wraps text to `columns` (at least 2, for a wide character). A word longer than a line breaks after punctuation if
/// possible.
pub(super) fn wrap(text: &str, columns: usize) -> Vec<&str> {
    let columns = columns.max(2);
    let mut lines = Vec::new();
    let mut rest = text;
    loop {
        let fits = prefix(rest, columns);
        if fits >= rest.len() {
            lines.push(rest);
            return lines;
        }
        let (line, next) = match blank_before(rest, fits, columns) {
            Some(blank) => (blank, blank.saturating_add(1)),
            None => {
                let end = inside_word(rest, fits);
                (end, end)
            }
        };
        lines.push(rest.get(..line).unwrap_or_default());
        rest = rest.get(next..).unwrap_or_default();
        if rest.is_empty() {
            return lines;
        }
    }
}

/// The space to break at, given that `fits` bytes fit. None if the next word must be broken anyway and the line would
/// be half empty.
fn blank_before(rest: &str, fits: usize, columns: usize) -> Option<usize> {
    // A space just past the limit also ends the line.
    let seen = rest.get(..=fits).or_else(|| rest.get(..fits))?;
    let blank = seen.rfind(' ').filter(|at| *at > 0)?;
    let word = rest.get(blank.saturating_add(1)..)?;
    let fitting = prefix(word, columns);
    let (line, more) = word.split_at_checked(fitting)?;
    let is_whole = more.is_empty() || more.starts_with(' ') || line.contains(' ');
    (is_whole || blank >= fits / 2).then_some(blank)
}

/// Where to break a long word: after the last punctuation, unless that is too early.
fn inside_word(rest: &str, fits: usize) -> usize {
    if fits == 0 {
        return rest.chars().next().map_or(rest.len(), char::len_utf8);
    }
    let head = rest.get(..fits).unwrap_or_default();
    // Prefer path and list separators to punctuation inside names.
    let behind = |signs: &[char]| {
        let sign = head.rfind(signs)?;
        Some(sign.saturating_add(1)).filter(|at| *at > fits / 2)
    };
    let outer = behind(&[',', ';', '/', '&', '?']);
    let inner = || behind(&['.', ':', '=', '-', '_']);
    outer.or_else(inner).unwrap_or(fits)
}

/// Wraps a line that is still too wide, so that no part of a path or command is lost.
pub(super) fn folded(line: Line, width: usize) -> Vec<Line> {
    let Line { pieces, leads_to } = line;
    let label = pieces.first().filter(|_| pieces.len() > 1).map_or(0, |(_, label)| display_width(label));
    let indent = if label > width / 2 { 0 } else { label };
    let mut lines = vec![Vec::new()];
    let mut left = width;
    for (tone, text) in pieces {
        for (n, part) in wrap(&text, left).into_iter().enumerate() {
            if n > 0 {
                lines.push(vec![(None, " ".repeat(indent))]);
                left = width.saturating_sub(indent);
            }
            left = left.saturating_sub(display_width(part));
            lines.last_mut().into_iter().for_each(|line| line.push((tone, part.to_owned())));
        }
    }
    lines.into_iter().map(|pieces| Line { pieces, leads_to: leads_to.clone() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wide_characters_are_never_halved() {
        assert_eq!(cut("日本語", 6), "日本語");
        assert_eq!(cut("日本語", 5), "日本…");
        assert_eq!(cut("日本語", 4), "日…");
        assert_eq!(cut("日本語", 1), "…");
        assert_eq!(cut("日本語", 0), "");
        assert_eq!(cut_start("日本語", 5), "…本語");
        assert_eq!(cut_start("日本語", 4), "…語");
        assert_eq!(cut("abc", 3), "abc");
    }

    #[test]
    fn folds_at_blanks_else_anywhere() {
        assert_eq!(wrap("one two three", 8), ["one two", "three"]);
        assert_eq!(wrap("one two three", 7), ["one two", "three"]);
        // A word that fits on a line is not broken, however early the line ends by that.
        assert_eq!(wrap("a 12345678 b", 8), ["a", "12345678", "b"]);
        assert_eq!(wrap("a 123456789", 8), ["a 123456", "789"]);
        assert_eq!(wrap("org.apache.kafka.Some", 13), ["org.apache.", "kafka.Some"]);
        assert_eq!(wrap("data/kafka-4.4.0/logs", 18), ["data/kafka-4.4.0/", "logs"]);
        assert_eq!(wrap("abcdefgh", 3), ["abc", "def", "gh"]);
        assert_eq!(wrap("日本語", 3), ["日", "本", "語"]);
        assert_eq!(wrap("日本語", 0), ["日", "本", "語"]);
        assert_eq!(wrap("", 5), [""]);
    }
}
