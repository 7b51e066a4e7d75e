//! Word wrapping that keeps shell commands ready to paste.

use crate::text::display_width;

/// Wraps at spaces. A word longer than the width gets its own line. A command in backticks stays on one line if it fits,
/// and is continued with backslashes otherwise.
pub fn wrapped(text: &str, width: usize) -> Vec<String> {
    if text.len() <= width {
        return vec![text.to_owned()];
    }
    let words: Vec<&str> = text.split(' ').collect();
    let (mut rest, mut lines) = (words.as_slice(), Vec::new());
    while let Some((unit, after)) = rest.split_at_checked(quoted_length(rest).max(1)) {
        match command(&unit.join(" "), width).as_slice() {
            [one] => push(one, width, &mut lines),
            several => lines.extend_from_slice(several),
        }
        rest = after;
    }
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}

/// Wraps a command between its arguments, never inside quotes or after an option.
pub(super) fn command(text: &str, width: usize) -> Vec<String> {
    if display_width(text) <= width {
        return vec![text.to_owned()];
    }
    let mut arguments: Vec<String> = Vec::new();
    let (mut quote, mut is_option) = (None, false);
    for word in text.split(' ') {
        match arguments.last_mut() {
            Some(last) if quote.is_some() || (is_option && !word.starts_with("--")) => last.extend([" ", word]),
            _ => arguments.push(word.to_owned()),
        }
        for mark in word.matches(['\'', '"']) {
            quote = if quote == Some(mark) { None } else { quote.or(Some(mark)) };
        }
        is_option = word.starts_with("--");
    }
    let mut lines = Vec::new();
    arguments.iter().for_each(|argument| push(argument, width.saturating_sub(2), &mut lines));
    lines.iter_mut().rev().skip(1).for_each(|line| line.push_str(" \\"));
    lines
}

fn push(word: &str, width: usize, lines: &mut Vec<String>) {
    match lines.last_mut() {
        Some(line) if line.is_empty() => line.push_str(word),
        Some(line) if display_width(line).saturating_add(display_width(word)) < width => line.extend([" ", word]),
        _ => lines.push(word.to_owned()),
    }
}

/// How many of the first words are in backticks.
fn quoted_length(words: &[&str]) -> usize {
    /// Bounds the search in text from a hostile file.
    const LONGEST: usize = 64;
    match words {
        [first, rest @ ..] if first.starts_with('`') && first.matches('`').count() == 1 => {
            rest.iter().take(LONGEST).position(|word| word.contains('`')).map_or(0, |end| end + 2)
        }
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::wrapped;

    #[test]
    fn words_wrap_and_long_ones_stay_whole() {
        assert_eq!(wrapped("ab cd ef", 5), ["ab cd", "ef"]);
        assert_eq!(wrapped("abcdefgh i", 5), ["abcdefgh", "i"]);
        assert_eq!(wrapped("", 5), [""]);
    }

    #[test]
    fn wrapped_commands_can_be_pasted() {
        assert_eq!(wrapped("then run `kraftlens info x`", 20), ["then run", "`kraftlens info x`"]);
        assert_eq!(wrapped("`kraftlens info 'a b c'`", 20), ["`kraftlens info \\", "'a b c'`"]);
    }
}
