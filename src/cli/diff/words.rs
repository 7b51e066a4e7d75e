//! The values of `--only` and `--ignore`.

use crate::cli::outcome::{Failure, usage};
use crate::diff::Word;

/// Parses all values of a repeatable flag.
pub(super) fn read(flag: &str, texts: &[String]) -> Result<Vec<Word>, Failure> {
    let words = texts.iter().flat_map(|text| split(text));
    words
        .filter(|word| !word.is_empty())
        .map(|word| word.parse().map_err(|error| usage(format!("{flag}: {error}"))))
        .collect()
}

/// Splits at commas, but not at those of a path's `{a,b}` and of a quoted name.
fn split(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let (mut from, mut braces, mut quoted, mut escaped) = (0, 0u32, false, false);
    for (at, c) in text.char_indices() {
        match c {
            _ if escaped => escaped = false,
            '\\' => escaped = true,
            '"' => quoted = !quoted,
            _ if quoted => {}
            '{' => braces = braces.saturating_add(1),
            '}' => braces = braces.saturating_sub(1),
            ',' if braces == 0 => {
                words.push(text.get(from..at).unwrap_or_default());
                from = at.saturating_add(1);
            }
            _ => {}
        }
    }
    words.push(text.get(from..).unwrap_or_default());
    words
}

#[cfg(test)]
mod tests {
    use super::split;

    #[test]
    fn commas_in_braces_and_quotes_stay() {
        assert_eq!(
            split("topic,/image/topics/byName/{a,b},/image/scram/*/\"x,y\",isr"),
            ["topic", "/image/topics/byName/{a,b}", "/image/scram/*/\"x,y\"", "isr"]
        );
    }
}
