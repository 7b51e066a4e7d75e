//! The text typed at `/`. It is searched for as it was typed, except that a leading `!` negates it,
//! `|` separates alternatives, and `^` and `$` tie one to the start and the end of a value.

use itertools::Itertools as _;
use regex::{Regex, RegexBuilder};
use std::ops::Range;

/// The limit on a compiled expression, in bytes.
const COMPILED_REGEX_LIMIT: usize = 1 << 20;

/// Ignores case unless the text has an uppercase letter. The empty text matches everything.
#[derive(Clone, Debug, Default)]
pub(crate) struct Matcher {
    text: String,
    pub(crate) negated: bool,
    pub(crate) syntax: Syntax,
}

#[derive(Clone, Debug, Default)]
pub(crate) enum Syntax {
    #[default]
    Empty,
    /// A substring, and the expression that finds it.
    Literal(Regex),
    /// Alternatives, anchors, or `field = value`.
    Regex(Regex),
}

impl Matcher {
    pub(crate) fn new(text: &str) -> Self {
        let mut matcher = Self {
            text: text.to_owned(),
            negated: text.trim().starts_with('!'),
            syntax: Syntax::Empty,
        };
        let pattern = matcher.pattern();
        // While `a|b` is being typed, `a|` must not match everything.
        let alternatives = pattern.split('|').filter(|it| !it.is_empty());
        let expression = alternatives.map(alternative_regex).join("|");
        if expression.is_empty() {
            return matcher;
        }

        let is_literal = expression == regex::escape(pattern);
        let compiled = RegexBuilder::new(&expression)
            .case_insensitive(!pattern.contains(char::is_uppercase))
            .size_limit(COMPILED_REGEX_LIMIT)
            .build();
        matcher.syntax = match compiled {
            Ok(regex) if is_literal => Syntax::Literal(regex),
            Ok(regex) => Syntax::Regex(regex),
            Err(_) => Syntax::Empty,
        };
        matcher
    }

    /// The text as it was typed.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    /// The text without its `!`.
    pub(crate) fn pattern(&self) -> &str {
        let text = self.text.trim();
        text.strip_prefix('!').unwrap_or(text)
    }

    pub(crate) fn is_empty(&self) -> bool {
        matches!(self.syntax, Syntax::Empty)
    }

    /// A matcher for each word, if it is plain text with several.
    pub(crate) fn split_into_words(&self) -> Option<Vec<Self>> {
        let is_plain = matches!(self.syntax, Syntax::Literal(_)) && !self.negated;
        let words: Vec<Self> = self.pattern().split_whitespace().map(Self::new).collect();
        (is_plain && words.len() > 1).then_some(words)
    }

    /// The bytes of `text` that the pattern matches, regardless of negation.
    pub(crate) fn find(&self, text: &str) -> Option<Range<usize>> {
        match &self.syntax {
            Syntax::Empty => None,
            Syntax::Literal(regex) | Syntax::Regex(regex) => {
                regex.find(text).map(|found| found.range())
            }
        }
    }

    /// Whether a row with these cells is shown.
    pub(crate) fn accepts_row(&self, cells: impl IntoIterator<Item = impl AsRef<str>>) -> bool {
        self.is_empty()
            || cells.into_iter().any(|cell| self.find(cell.as_ref()).is_some()) != self.negated
    }
}

fn alternative_regex(text: &str) -> String {
    if let Some(regex) = field_equals_regex(text) {
        return regex;
    }

    let (start, text) = text.strip_prefix('^').map_or(("", text), |rest| ("^", rest));
    let (text, end) = text.strip_suffix('$').map_or((text, ""), |rest| (rest, "$"));
    format!("{start}{}{end}", regex::escape(text))
}

/// For `leader = 3`, an expression that finds it in rows that are only text, such as `leader=3`.
fn field_equals_regex(pattern: &str) -> Option<String> {
    let (field, value) = pattern.split_once(" = ")?;
    let is_field = !field.is_empty() && field.chars().all(|c| c.is_alphanumeric() || c == '.');
    let end = if value.ends_with(char::is_alphanumeric) { r"\b" } else { "" };
    let [field, value] = [field, value].map(regex::escape);
    is_field.then(|| format!(r"\b{field}[ =:]+{value}{end}"))
}

#[cfg(test)]
mod tests {
    use super::Matcher;

    #[test]
    fn text_is_searched_for_as_it_was_typed() {
        let names = ["orders", "Payments", "a.b", "a(b"];
        for (text, expected) in [
            ("", "orders Payments a.b a(b"),
            ("!", "orders Payments a.b a(b"),
            ("pay", "Payments"),
            ("Ord", ""),
            ("!ord", "Payments a.b a(b"),
            ("ord|pay", "orders Payments"),
            ("!ord|pay", "a.b a(b"),
            ("ord|", "orders"),
            ("^a", "a.b a(b"),
            ("s$", "orders Payments"),
            ("a.*b", ""),
            ("a.b", "a.b"),
            ("a(", "a(b"),
            ("[ab]", ""),
        ] {
            let matcher = Matcher::new(text);
            let kept: Vec<&str> =
                names.into_iter().filter(|name| matcher.accepts_row([name])).collect();
            assert_eq!(kept.join(" "), expected, "{text}");
        }
    }
}
